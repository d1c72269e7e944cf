/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Does the operations of a script.  */
#include <string.h>

#include "sim/conform/run.h"

/* The first name to try when a script wants a fresh one.  */
enum { FRESH_NAME = 7000 };

static const struct word rights[] = {
  { "send", MK_SEND },    { "receive", MK_RECEIVE }, { "send-once", MK_SEND_ONCE },
  { "set", MK_PORT_SET }, { "dead", MK_DEAD_NAME },  { "nonsense", MK_DEAD_NAME + 7 },
};
static const struct word dispositions[] = {
  { "move-receive", MK_MOVE_RECEIVE },
  { "move-send", MK_MOVE_SEND },
  { "move-send-once", MK_MOVE_SEND_ONCE },
  { "copy-send", MK_COPY_SEND },
  { "make-send", MK_MAKE_SEND },
  { "make-send-once", MK_MAKE_SEND_ONCE },
  { "none", MK_NONE },
};
static const struct word notifications[] = {
  { "no-senders", MK_NOTIFY_NO_SENDERS },
  { "dead-name", MK_NOTIFY_DEAD_NAME },
  { "port-destroyed", MK_NOTIFY_PORT_DESTROYED },
  { "msg-accepted", MK_NOTIFY_MSG_ACCEPTED },
};

/* Returns a name that the task does not have.  */
static mk_name
fresh_name (struct run *r, struct actor *a)
{
  uint32_t type;
  mk_name name = FRESH_NAME;
  while (r->backend->type (a->task, name, &type) == MK_SUCCESS)
    name++;
  return name;
}

static int
do_allocate (struct run *r, struct actor *a, char **word, bool as)
{
  int right = LOOK_UP (r, rights, word[0]), result;
  mk_name name = MK_NULL;
  if (as && r->fault == NULL && word[1] != NULL)
    name = word[2] != NULL && strcmp (word[2], "fresh") == 0 ? fresh_name (r, a)
                                                             : name_of (r, a, word[2]);
  if (r->fault != NULL)
    return 0;
  result = as ? r->backend->allocate_name (a->task, (enum mk_right)right, name)
              : r->backend->allocate (a->task, (enum mk_right)right, &name);
  if (result == MK_SUCCESS)
    bind_symbol (r, a, word[1], name);
  return result;
}

static int
do_rename (struct run *r, struct actor *a, mk_name name, char **word)
{
  mk_name to = word[1] == NULL ? fresh_name (r, a) : name_of (r, a, word[1]);
  int result = r->fault != NULL ? 0 : r->backend->rename (a->task, name, to);
  if (r->fault == NULL && result == MK_SUCCESS)
    bind_symbol (r, a, word[0], to);
  return result;
}

/* Reads `HOW q... end` into an array of rights.  Returns the last word but one.  */
static char **
read_array (struct run *r, struct actor *a, char **word, uint8_t array, struct mk_message *m)
{
  enum mk_disposition how = (enum mk_disposition)LOOK_UP (r, dispositions, *word);
  for (word++; r->fault == NULL && *word != NULL && strcmp (*word, "end") != 0; word++)
    if (m->rights < MK_MESSAGE_RIGHTS_MAX)
      m->right[m->rights++] = (struct mk_message_right){ name_of (r, a, *word), how, array };
  if (r->fault == NULL && *word == NULL)
    r->fault = "an array has no end";
  return word - 1;
}

static int
do_send (struct run *r, struct actor *a, char **word)
{
  struct mk_message m = {};
  m.remote.name = name_of (r, a, word[0]);
  m.remote.disposition = LOOK_UP (r, dispositions, word[1]);
  m.id = (int32_t)number_of (r, word[2]);
  uint8_t arrays = 0;
  for (word += 3; *word != NULL && r->fault == NULL; word += 2)
    {
      if (strcmp (*word, "array") == 0)
        {
          word = read_array (r, a, word + 1, ++arrays, &m);
          continue;
        }
      bool reply = strcmp (*word, "reply") == 0;
      word += reply;
      struct mk_message_right right = {};
      right.name = name_of (r, a, word[0]);
      right.disposition = LOOK_UP (r, dispositions, word[0] == NULL ? NULL : word[1]);
      if (reply)
        m.local = right;
      else if (m.rights < MK_MESSAGE_RIGHTS_MAX)
        m.right[m.rights++] = right;
    }
  return r->fault != NULL ? 0 : r->backend->send (a->task, &m);
}

static int
do_request (struct run *r, struct actor *a, char **word)
{
  mk_name name = name_of (r, a, word[0]), previous = MK_NULL;
  int id = LOOK_UP (r, notifications, word[1]);
  uint32_t sync = (uint32_t)number_of (r, word[1] == NULL ? NULL : word[2]);
  mk_name notify = name_of (r, a, r->fault != NULL ? NULL : word[3]);
  int how = r->fault != NULL || notify == MK_NULL ? MK_NONE : LOOK_UP (r, dispositions, word[4]);
  if (r->fault != NULL)
    return 0;
  int result
      = r->backend->request (a->task, name, id, sync, notify, (enum mk_disposition)how, &previous);
  say (r, "%s", result_text (result));
  if (result == MK_SUCCESS && previous != MK_NULL)
    say (r, " previous %s", symbol_of (r, a, previous));
  return result;
}

/* Does `insert q B.p HOW` and `extract B.p HOW q`.  */
static int
do_transfer (struct run *r, struct actor *a, char **word, bool insert)
{
  char *from_text = insert ? word[1] : word[0], *dot;
  const char *how_text = from_text == NULL ? NULL : insert ? word[2] : word[1];
  if (from_text == NULL || (dot = strchr (from_text, '.')) == NULL)
    {
      r->fault = "TASK.NAME is missing";
      return 0;
    }
  *dot = '\0';
  struct actor *from = actor_of (r, from_text);
  mk_name from_name = name_of (r, from, dot + 1), name = MK_NULL;
  int how = LOOK_UP (r, dispositions, how_text);
  if (r->fault != NULL)
    return 0;
  if (insert && strcmp (word[0], "dead") == 0)
    name = MK_DEAD;
  for (unsigned i = 0; insert && i < a->symbols; i++)
    if (strcmp (a->symbol[i].text, word[0]) == 0 && a->symbol[i].name != GONE)
      name = a->symbol[i].name;
  int result = (insert ? r->backend->insert : r->backend->extract) (
      a->task, from->task, from_name, (enum mk_disposition)how, &name);
  if (result == MK_SUCCESS)
    bind_symbol (r, a, insert ? word[0] : word[2], name);
  return result;
}

static void
do_status (struct run *r, struct actor *a, mk_name name)
{
  struct mk_receive_status s;
  int result = r->backend->status (a->task, name, &s);
  say (r, "%s", result_text (result));
  if (result == MK_SUCCESS)
    say (r, " set %s seqno %u mscount %u qlimit %u queued %u send-once %u%s%s%s",
         symbol_of (r, a, s.set), s.seqno, s.mscount, s.qlimit, s.msgcount, s.sorights,
         s.srights ? " senders" : "", s.pdrequest ? " port-destroyed-requested" : "",
         s.nsrequest ? " no-senders-requested" : "");
}

static void
do_members (struct run *r, struct actor *a, mk_name name)
{
  mk_name names[16];
  size_t count = 0;
  int result = r->backend->members (a->task, name, names, 16, &count);
  say (r, "%s", result_text (result));
  /* A port set has no order, so print its members in the order of the symbols.  */
  for (unsigned s = 0; result == MK_SUCCESS && s < a->symbols; s++)
    for (size_t i = 0; i < count && i < 16; i++)
      if (names[i] == a->symbol[s].name)
        say (r, " %s", a->symbol[s].text);
}

void
do_operation (struct run *r, struct actor *a, const char *verb, char **word)
{
  const struct conform_backend *b = r->backend;
  mk_name name = MK_NULL;
  uint32_t value = 0;
  int result = 0;
  bool named = strncmp (verb, "allocate", 8) != 0 && strcmp (verb, "insert") != 0
               && strcmp (verb, "extract") != 0;
  if (named)
    name = name_of (r, a, word[0]);
  if (r->fault != NULL)
    return;
  if (strcmp (verb, "allocate") == 0 || strcmp (verb, "allocate-as") == 0)
    result = do_allocate (r, a, word, verb[8] != '\0');
  else if (strcmp (verb, "deallocate") == 0)
    result = b->deallocate (a->task, name);
  else if (strcmp (verb, "destroy") == 0)
    result = b->destroy (a->task, name);
  else if (strcmp (verb, "mod") == 0)
    {
      int right = LOOK_UP (r, rights, word[1]);
      long delta = number_of (r, r->fault != NULL ? NULL : word[2]);
      if (r->fault == NULL)
        result = b->mod_refs (a->task, name, (enum mk_right)right, (int32_t)delta);
    }
  else if (strcmp (verb, "qlimit") == 0)
    result = b->set_qlimit (a->task, name, (uint32_t)number_of (r, word[1]));
  else if (strcmp (verb, "mscount") == 0)
    result = b->set_mscount (a->task, name, (uint32_t)number_of (r, word[1]));
  else if (strcmp (verb, "seqno") == 0)
    result = b->set_seqno (a->task, name, (uint32_t)number_of (r, word[1]));
  else if (strcmp (verb, "move") == 0)
    result = b->move_member (a->task, name, name_of (r, a, word[1]));
  else if (strcmp (verb, "rename") == 0)
    result = do_rename (r, a, name, word);
  else if (strcmp (verb, "own") == 0)
    {
      mk_name from = name_of (r, a, word[1]);
      int how = LOOK_UP (r, dispositions, r->fault != NULL ? NULL : word[2]);
      result = r->fault != NULL ? 0 : b->insert_own (a->task, name, from, (enum mk_disposition)how);
    }
  else if (strcmp (verb, "insert") == 0 || strcmp (verb, "extract") == 0)
    result = do_transfer (r, a, word, verb[0] == 'i');
  else if (strcmp (verb, "send") == 0)
    result = do_send (r, a, word);
  else if (strcmp (verb, "request") == 0)
    {
      do_request (r, a, word);
      return;
    }
  else if (strcmp (verb, "status") == 0)
    {
      do_status (r, a, name);
      return;
    }
  else if (strcmp (verb, "members") == 0)
    {
      do_members (r, a, name);
      return;
    }
  else if (strcmp (verb, "refs") == 0)
    {
      int right = LOOK_UP (r, rights, word[1]);
      result = b->get_refs (a->task, name, (enum mk_right)right, &value);
      say (r, result == MK_SUCCESS ? "%s %u" : "%s", result_text (result), value);
      return;
    }
  else if (strcmp (verb, "type") == 0)
    {
      result = b->type (a->task, name, &value);
      say (r, "%s", result_text (result));
      if (result == MK_SUCCESS)
        say_type (r, value);
      return;
    }
  else if (strcmp (verb, "receive") == 0)
    {
      struct mk_message m;
      result = b->receive (a->task, name, &m);
      say (r, "%s", result_text (result));
      if (result == MK_SUCCESS)
        say_message (r, a, &m);
      return;
    }
  else
    r->fault = "unknown operation";
  say (r, "%s", result_text (result));
}
