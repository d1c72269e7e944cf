/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QUIC by ngtcp2 and GnuTLS.  Both ends know one key, so they need no certificates.

   QUIC runs twice, as TLS does: with AES, and with ChaCha20.  GnuTLS would take five times
   as long with that cipher, so ngtcp2 gets the code that the link and TLS use: OpenSSL's.  */
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <ngtcp2/ngtcp2.h>
#include <ngtcp2/ngtcp2_crypto.h>
#include <ngtcp2/ngtcp2_crypto_gnutls.h>
#include <openssl/evp.h>
#include <string.h>
#include <sys/socket.h>

#include "core/link/cipher.h"
#include "testbed/bench/transports/transport.h"

#define WINDOW_BYTES (UINT64_C (16) << 20)
#define ID_BYTES 8u

struct end
{
  struct datagram_end datagrams; /* must come first */
  ngtcp2_conn *connection;       /* NULL: the client has not come yet */
  ngtcp2_crypto_conn_ref reference;
  gnutls_session_t tls;
  int64_t stream;   /* to send on; -1: not open yet */
  uint64_t sent;    /* bytes of it */
  size_t burst;     /* bytes of the datagrams since the last pause */
  uint8_t *message; /* MESSAGE_BYTES, and one datagram more */
};

/* Both ends are at one address, because the connected sockets know theirs.  */
static struct sockaddr_in address = { .sin_family = AF_INET };
static const ngtcp2_path path = { .local = { (ngtcp2_sockaddr *)&address, sizeof address },
                                  .remote = { (ngtcp2_sockaddr *)&address, sizeof address } };

static void
fill (uint8_t *out, size_t bytes, const ngtcp2_rand_ctx *unused)
{
  gnutls_rnd (GNUTLS_RND_NONCE, out, bytes);
}

static void
new_id (ngtcp2_cid *id)
{
  id->datalen = ID_BYTES;
  fill (id->data, ID_BYTES, NULL);
}

static int
another_id (ngtcp2_conn *connection, ngtcp2_cid *id, uint8_t *token, size_t bytes, void *user)
{
  new_id (id);
  fill (token, NGTCP2_STATELESS_RESET_TOKENLEN, NULL);
  return 0;
}

static int
take_data (ngtcp2_conn *connection, uint32_t flags, int64_t stream, uint64_t offset,
           const uint8_t *data, size_t bytes, void *user, void *stream_user)
{
  struct end *e = user;
  memcpy (e->message + offset % MESSAGE_BYTES, data, bytes);
  e->datagrams.left -= bytes;
  ngtcp2_conn_extend_max_stream_offset (connection, stream, bytes);
  ngtcp2_conn_extend_max_offset (connection, bytes);
  return 0;
}

static bool cipher_is_openssl;

/* Encrypts or decrypts BYTES with OpenSSL's ChaCha20-Poly1305, as TLS does here.  TAG is written,
   or checked.  The key does not change the time, so it is fixed.  */
static bool
run_openssl (bool encrypts, uint8_t *to, const uint8_t *from, size_t bytes, uint8_t *tag,
             const uint8_t *ad, size_t ad_bytes, const uint8_t *nonce)
{
  static const uint8_t key[LINK_CIPHER_KEY_BYTES];
  static EVP_CIPHER_CTX *context;
  int length;

  if (!context
      && (!(context = EVP_CIPHER_CTX_new ())
          || !EVP_CipherInit_ex (context, EVP_chacha20_poly1305 (), NULL, NULL, NULL, encrypts)))
    fail ("OpenSSL does not know the cipher");
  return EVP_CipherInit_ex (context, NULL, NULL, key, nonce, encrypts)
         && EVP_CipherUpdate (context, NULL, &length, ad, (int)ad_bytes)
         && EVP_CipherUpdate (context, to, &length, from, (int)bytes)
         && (encrypts || EVP_CIPHER_CTX_ctrl (context, EVP_CTRL_AEAD_SET_TAG, LINK_TAG_BYTES, tag))
         && EVP_CipherFinal_ex (context, to + length, &length)
         && (!encrypts
             || EVP_CIPHER_CTX_ctrl (context, EVP_CTRL_AEAD_GET_TAG, LINK_TAG_BYTES, tag));
}

static int
seal_packet (uint8_t *to, const ngtcp2_crypto_aead *aead, const ngtcp2_crypto_aead_ctx *context,
             const uint8_t *from, size_t bytes, const uint8_t *nonce, size_t nonce_bytes,
             const uint8_t *ad, size_t ad_bytes)
{
  if (!cipher_is_openssl)
    return ngtcp2_crypto_encrypt_cb (to, aead, context, from, bytes, nonce, nonce_bytes, ad,
                                     ad_bytes);
  return run_openssl (true, to, from, bytes, to + bytes, ad, ad_bytes, nonce)
             ? 0
             : NGTCP2_ERR_CALLBACK_FAILURE;
}

static int
open_packet (uint8_t *to, const ngtcp2_crypto_aead *aead, const ngtcp2_crypto_aead_ctx *context,
             const uint8_t *from, size_t bytes, const uint8_t *nonce, size_t nonce_bytes,
             const uint8_t *ad, size_t ad_bytes)
{
  uint8_t tag[LINK_TAG_BYTES];

  if (!cipher_is_openssl)
    return ngtcp2_crypto_decrypt_cb (to, aead, context, from, bytes, nonce, nonce_bytes, ad,
                                     ad_bytes);
  bytes -= sizeof tag;
  memcpy (tag, from + bytes, sizeof tag);
  return run_openssl (false, to, from, bytes, tag, ad, ad_bytes, nonce) ? 0 : NGTCP2_ERR_DECRYPT;
}

static const ngtcp2_callbacks callbacks = {
  .client_initial = ngtcp2_crypto_client_initial_cb,
  .recv_client_initial = ngtcp2_crypto_recv_client_initial_cb,
  .recv_crypto_data = ngtcp2_crypto_recv_crypto_data_cb,
  .encrypt = seal_packet,
  .decrypt = open_packet,
  .hp_mask = ngtcp2_crypto_hp_mask_cb,
  .recv_stream_data = take_data,
  .recv_retry = ngtcp2_crypto_recv_retry_cb,
  .rand = fill,
  .get_new_connection_id = another_id,
  .update_key = ngtcp2_crypto_update_key_cb,
  .delete_crypto_aead_ctx = ngtcp2_crypto_delete_crypto_aead_ctx_cb,
  .delete_crypto_cipher_ctx = ngtcp2_crypto_delete_crypto_cipher_ctx_cb,
  .get_path_challenge_data = ngtcp2_crypto_get_path_challenge_data_cb,
  .version_negotiation = ngtcp2_crypto_version_negotiation_cb,
};

static ngtcp2_conn *
connection_of (ngtcp2_crypto_conn_ref *reference)
{
  return ((struct end *)reference->user_data)->connection;
}

static int
server_key (gnutls_session_t session, const char *name, gnutls_datum_t *key)
{
  key->size = 32;
  key->data = gnutls_calloc (1, key->size);
  return key->data ? 0 : -1;
}

static void
begin_tls (struct end *e, bool client)
{
  static unsigned char zeros[32];
  const gnutls_datum_t key = { zeros, sizeof zeros };
  gnutls_psk_client_credentials_t client_keys;
  gnutls_psk_server_credentials_t server_keys;

  if (gnutls_init (&e->tls, client ? GNUTLS_CLIENT : GNUTLS_SERVER) != 0
      || gnutls_priority_set_direct (e->tls,
                                     "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM"
                                     ":+ECDHE-PSK:%DISABLE_TLS13_COMPAT_MODE",
                                     NULL)
             != 0)
    fail ("GnuTLS does not know the cipher");
  if (client)
    {
      gnutls_psk_allocate_client_credentials (&client_keys);
      gnutls_psk_set_client_credentials (client_keys, "bench", &key, GNUTLS_PSK_KEY_RAW);
      gnutls_credentials_set (e->tls, GNUTLS_CRD_PSK, client_keys);
      ngtcp2_crypto_gnutls_configure_client_session (e->tls);
    }
  else
    {
      gnutls_psk_allocate_server_credentials (&server_keys);
      gnutls_psk_set_server_credentials_function (server_keys, server_key);
      gnutls_credentials_set (e->tls, GNUTLS_CRD_PSK, server_keys);
      ngtcp2_crypto_gnutls_configure_server_session (e->tls);
    }
  e->reference = (ngtcp2_crypto_conn_ref){ connection_of, e };
  gnutls_session_set_ptr (e->tls, &e->reference);
}

/* Makes the connection of the client, or of the server that received INITIAL.  */
static void
begin (struct end *e, const ngtcp2_pkt_hd *initial)
{
  ngtcp2_settings settings;
  ngtcp2_transport_params limits;
  ngtcp2_cid own, peer;
  int status;

  ngtcp2_settings_default (&settings);
  settings.initial_ts = now_ns ();
  settings.max_tx_udp_payload_size = DATAGRAM_BYTES;
  settings.no_tx_udp_payload_size_shaping = 1;
  settings.no_pmtud = 1;
  ngtcp2_transport_params_default (&limits);
  limits.initial_max_streams_uni = 1;
  limits.initial_max_stream_data_uni = limits.initial_max_data = WINDOW_BYTES;
  begin_tls (e, !initial);
  new_id (&own);
  new_id (&peer);
  if (initial)
    {
      limits.original_dcid = initial->dcid;
#if NGTCP2_VERSION_NUM >= 0x010000
      limits.original_dcid_present = 1;
#endif
      status = ngtcp2_conn_server_new (&e->connection, &initial->scid, &own, &path,
                                       initial->version, &callbacks, &settings, &limits, NULL, e);
    }
  else
    status = ngtcp2_conn_client_new (&e->connection, &peer, &own, &path, NGTCP2_PROTO_VER_V1,
                                     &callbacks, &settings, &limits, NULL, e);
  if (status != 0)
    fail (ngtcp2_strerror (status));
  ngtcp2_conn_set_tls_native_handle (e->connection, e->tls);
}

static void
input (struct datagram_end *datagrams, uint8_t *datagram, size_t bytes)
{
  struct end *e = (struct end *)datagrams;
  ngtcp2_pkt_hd initial;

  if (!e->connection)
    {
      if (ngtcp2_accept (&initial, datagram, bytes) != 0)
        fail ("the first datagram is not QUIC's");
      begin (e, &initial);
    }
  int status = ngtcp2_conn_read_pkt (e->connection, &path, NULL, datagram, bytes, now_ns ());
  if (status != 0)
    fail (ngtcp2_strerror (status));
}

static size_t
output (struct datagram_end *datagrams, uint8_t *datagram)
{
  struct end *e = (struct end *)datagrams;
  ngtcp2_ssize taken = -1, bytes = 0;

  if (!e->connection)
    return 0;
  if (!e->burst || e->burst + DATAGRAM_BYTES <= ngtcp2_conn_get_send_quantum (e->connection))
    {
      ngtcp2_vec part = { e->message + e->sent % MESSAGE_BYTES, DATAGRAM_BYTES };
      if (part.len > datagrams->left)
        part.len = datagrams->left;
      bool data = e->stream >= 0 && part.len;
      bytes = ngtcp2_conn_writev_stream (e->connection, NULL, NULL, datagram, DATAGRAM_BYTES,
                                         &taken, 0, data ? e->stream : -1, &part, data, now_ns ());
      if (bytes == NGTCP2_ERR_STREAM_DATA_BLOCKED)
        bytes = ngtcp2_conn_write_pkt (e->connection, NULL, NULL, datagram, DATAGRAM_BYTES,
                                       now_ns ());
    }
  if (bytes < 0)
    fail (ngtcp2_strerror ((int)bytes));
  if (taken > 0)
    {
      e->sent += (uint64_t)taken;
      datagrams->left -= (uint64_t)taken;
    }
  e->burst += (size_t)bytes;
  if (bytes == 0 && e->burst)
    {
      ngtcp2_conn_update_pkt_tx_time (e->connection, now_ns ());
      e->burst = 0;
    }
  return (size_t)bytes;
}

static void
turn (struct datagram_end *datagrams)
{
  struct end *e = (struct end *)datagrams;
  uint64_t now = now_ns ();

  if (!e->connection)
    return;
  if (now >= ngtcp2_conn_get_expiry (e->connection)
      && ngtcp2_conn_handle_expiry (e->connection, now) != 0)
    fail ("the QUIC connection timed out");
  if (e->stream < 0 && !ngtcp2_conn_is_server (e->connection))
    ngtcp2_conn_open_uni_stream (e->connection, &e->stream, NULL);
}

static uint64_t
deadline (struct datagram_end *datagrams)
{
  struct end *e = (struct end *)datagrams;
  return e->connection ? ngtcp2_conn_get_expiry (e->connection) : UINT64_MAX;
}

static void
run (int socket, bool sender, uint64_t bytes)
{
  static uint8_t message[MESSAGE_BYTES + DATAGRAM_BYTES];
  struct end e
      = { .datagrams = { input, output, turn, deadline, bytes }, .stream = -1, .message = message };

  memset (message, 'x', sizeof message);
  if (sender)
    begin (&e, NULL);
  run_datagrams (socket, sender, &e.datagrams);
}

static void
run_with_openssl (int socket, bool sender, uint64_t bytes)
{
  cipher_is_openssl = true;
  run (socket, sender, bytes);
}

const struct transport by_quic = { "quic", "QUIC with ChaCha20", SOCK_DGRAM, run_with_openssl };
const struct transport by_quic_aes = { "quic_aes", "QUIC with AES", SOCK_DGRAM, run };
