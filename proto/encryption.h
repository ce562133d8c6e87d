/*
 * A conversation's encryption setting, and the kind of text that each value admits.
 *
 * Nodes have no keys, so they go by the form. That stops a program that sends plain text by
 * mistake, but not a member who disguises it, who could as well publish it elsewhere.
 */
#ifndef COLUMBA_PROTO_ENCRYPTION_H
#define COLUMBA_PROTO_ENCRYPTION_H

#include "base/cluster_format.h"
#include "proto/content.h"

/* On the wire and on disk. A setting only rises. */
enum encryption { ENCRYPTION_UNSET = 0, ENCRYPTION_PLAIN = 1, ENCRYPTION_END_TO_END = 2 };

/* Of a message or an edit. An application key is not end to end: the backend may have it. */
enum encryption encryption_of_content(struct slice content);
/* Of a reaction (proto/change.h). UNSET for an empty one, which every conversation admits. */
enum encryption encryption_of_mark(struct slice mark);
/* NULL, or why a conversation with this setting rejects a text of this kind. */
const char *encryption_problem(enum encryption setting, enum encryption kind);

#endif
