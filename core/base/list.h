/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Doubly linked lists.  Their nodes lie inside the records that they join.  */
#ifndef DR_LIST_H
#define DR_LIST_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the record of type TYPE whose member MEMBER is NODE.  */
#define CONTAINER(node, type, member) ((type *)((char *)(node) - offsetof (type, member)))

struct list
{
  struct list *prev, *next;
};

static inline void
list_init (struct list *l)
{
  l->prev = l->next = l;
}
static inline bool
list_empty (const struct list *l)
{
  return l->next == l;
}
static inline bool
list_linked (const struct list *l)
{
  return l->next && l->next != l;
}
static inline void
list_append (struct list *l, struct list *node)
{
  node->prev = l->prev;
  node->next = l;
  l->prev->next = node;
  l->prev = node;
}
/* Moves all nodes of FROM to the end of L.  */
static inline void
list_append_all (struct list *l, struct list *from)
{
  if (list_empty (from))
    return;
  from->next->prev = l->prev;
  from->prev->next = l;
  l->prev->next = from->next;
  l->prev = from->prev;
  list_init (from);
}
/* Does nothing if the node is in no list.  */
static inline void
list_remove (struct list *node)
{
  if (!node->next)
    return;
  node->prev->next = node->next;
  node->next->prev = node->prev;
  node->prev = node->next = NULL;
}
#define LIST_EACH(item, head, type, member)                                                       \
  for (type *item = CONTAINER ((head)->next, type, member), *item##_next;                         \
       &item->member != (head) && (item##_next = CONTAINER (item->member.next, type, member), 1); \
       item = item##_next)

#endif
