/*
 * What all clients' requests have in common: beginning an operation for one, and refusing it.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_BEGIN_H
#define COLUMBA_NODE_CORE_REQUEST_BEGIN_H

#include "node/core/machine/op.h"

/* With `state_size` zeroed bytes for the request's own state, in op->request. NULL: refused already
 * (OVERLOADED, NO_MEMORY, or a consistency level that is none). A user's request runs at the
 * keyspace's level if it names a lower one. */
struct op *request_begin(struct core *core, const struct event *event, uint32_t consistency,
                         size_t state_size);
/* Who reads: who is named, else whom the client speaks for. Zero: an administrator. */
struct id request_reader(const struct event *event, const struct id *named);
/* Before there is an operation. `text` may be NULL. */
void request_reject(struct core *core, const struct event *event, enum columba_error error,
                    const char *text);

/* Counts what `user` sends with it. False: it is more than the node takes from one user, and the
 * request is refused already (RATE_LIMITED, with the time to wait). */
bool request_within_quota(struct core *core, const struct event *event, const struct id *user,
                          size_t bytes);

/* Is the id's time too far ahead of this node's clock? */
bool request_id_is_ahead(const struct core *core, const struct id *message);

/* A user or a device by id, and by name if that is given: do they belong together? */
bool request_is_named(enum id_kind kind, const struct id *id, struct slice name);
struct message_member;
/* Is each one's name a name? */
bool request_names_members(const struct message_member *members, uint32_t count);

#endif
