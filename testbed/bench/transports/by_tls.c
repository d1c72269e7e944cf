/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TLS 1.3 by OpenSSL over TCP, once with ChaCha20 and once with AES.  Both ends know one
   key, so they need no certificates.  */
#include <openssl/ssl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "testbed/bench/transports/transport.h"

static const unsigned char shared_key[32] = { 1 };

static unsigned
client_key (SSL *ssl, const char *hint, char *name, unsigned name_bytes, unsigned char *key,
            unsigned key_bytes)
{
  strcpy (name, "bench");
  memcpy (key, shared_key, sizeof shared_key);
  return sizeof shared_key;
}

static unsigned
server_key (SSL *ssl, const char *name, unsigned char *key, unsigned key_bytes)
{
  memcpy (key, shared_key, sizeof shared_key);
  return sizeof shared_key;
}

static SSL *
begin (int socket, const char *cipher)
{
  SSL_CTX *context = SSL_CTX_new (TLS_method ());
  SSL *ssl;

  if (!context || !SSL_CTX_set_min_proto_version (context, TLS1_3_VERSION)
      || !SSL_CTX_set_ciphersuites (context, cipher))
    fail ("OpenSSL does not know the cipher");
  SSL_CTX_set_psk_client_callback (context, client_key);
  SSL_CTX_set_psk_server_callback (context, server_key);
  if (!(ssl = SSL_new (context)) || !SSL_set_fd (ssl, socket))
    fail ("cannot make a TLS connection");
  return ssl;
}

static void
run (int socket, bool sender, uint64_t bytes, const char *cipher)
{
  static char message[MESSAGE_BYTES];
  SSL *ssl = begin (socket, cipher);
  int done;

  memset (message, 'x', sizeof message);
  if ((sender ? SSL_connect (ssl) : SSL_accept (ssl)) != 1)
    fail ("TLS does not connect");
  for (; bytes; bytes -= (uint64_t)done)
    if ((done = sender ? SSL_write (ssl, message, sizeof message)
                       : SSL_read (ssl, message, sizeof message))
        <= 0)
      fail ("TLS moves no bytes");
  while (sender)
    pause ();
}

static void
run_chacha (int socket, bool sender, uint64_t bytes)
{
  run (socket, sender, bytes, "TLS_CHACHA20_POLY1305_SHA256");
}

static void
run_aes (int socket, bool sender, uint64_t bytes)
{
  run (socket, sender, bytes, "TLS_AES_128_GCM_SHA256");
}

const struct transport by_tls = { "tls", "TLS 1.3 with ChaCha20", SOCK_STREAM, run_chacha };
const struct transport by_tls_aes = { "tls_aes", "TLS 1.3 with AES", SOCK_STREAM, run_aes };
