/*
 * Contacts: what a user takes from others (enum contact_rule), a row for each in the user's
 * partition. The row under the user's own id is for strangers, so one read by two keys tells what
 * holds for anybody (docs/internals/design/conversations.md).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CONTACT_H
#define COLUMBA_NODE_CORE_COORDINATOR_CONTACT_H

#include "node/core/machine/op.h"

struct contact {
    enum contact_rule rule; /* the other's own, else that of strangers */
    bool is_stranger;       /* nothing is set for the other by name */
    bool is_erased;         /* the row can never be set again */
    uint64_t stamp;         /* of the other's own; 0: there never was one */
    struct slice row;       /* the other's own, from contact_found */
};

/* `next` is called with op->status; on OK contact_found tells, within that step. */
void contact_read(struct core *core, struct op *op, const struct id *user, const struct id *other,
                  enum consistency level, op_next *next);
struct contact contact_found(const struct op *op, const struct id *other);
/* Has the user blocked the other by name? */
bool contact_found_block(const struct op *op, const struct id *other);
/* Was the user whose contacts were read erased (task/cleanup/erasure_mark.h)? */
bool contact_found_erasure(const struct op *op, const struct id *user);
/* What one stored row says. */
struct contact contact_of_row(struct slice row);

#endif
