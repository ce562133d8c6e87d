/*
 * Marks say who and what was erased in a keyspace. A tombstone protects only a row that existed,
 * but an import can bring rows that this keyspace never had, so imports look up the marks.
 *
 * All marks of a keyspace are in one partition, so that a request needs one read for a thousand
 * subjects. They are tombstones of devices, of a user that no valid name denotes: every release
 * that can erase stores, repairs and backs them up. An export has them as erased unlinks of that
 * user, so a copy of the keyspace knows what was erased.
 *
 * An erased user's name has more marks, so that nobody uses it and loses data to a late erasure.
 * Each is where a check already reads, so it costs no further read:
 *
 *   a tombstone on the rule for strangers (members/contact.h)   additions to conversations
 *   a tombstone among the devices (machine/suspension.h)        sessions, delegated requests
 *   a column among the user's keys (proto/device_keys.h)        connections with an identity
 *
 * For the same reason, a conversation that never existed gets the row of an erased one.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASURE_MARK_H
#define COLUMBA_NODE_CORE_TASK_ERASURE_MARK_H

#include "node/core/coordinator/records/user_bars.h"
#include "node/core/machine/op.h"
#include "node/core/task/cleanup/erasure.h"

/* Erasing a user with their messages also leaves the mark of ERASE_USER. */
#define ERASURE_MARKS_MAX 5u

/* Returns how many marks the erasure leaves. Those of one partition are adjacent and ascend. */
size_t erasure_marks(const struct erasure *erasure, struct small_row out_marks[ERASURE_MARKS_MAX]);
bool erasure_mark_is_of_name(const struct row_key *key, struct slice row);
/* At QUORUM. `next` is called with op->status. */
void erasure_marks_write(struct core *core, struct op *op, const struct erasure *erasure,
                         op_next *next);

/* Finds which of a request's possible erasures have happened. It lives in the operation's arena. */
struct erasure_lookup {
    struct erasures found; /* once erasure_lookup_run has returned true */
    struct erasure *candidates;
    size_t capacity;
    size_t count;
    size_t requested; /* candidates whose marks have been requested */
    size_t checked;
    uint16_t keyspace;
};

/* False: no memory. */
bool erasure_lookup_init(struct op *op, struct erasure_lookup *lookup, uint16_t keyspace,
                         size_t capacity);
void erasure_lookup_add(struct erasure_lookup *lookup, struct id subject, enum erasure_scope scope);
/* True: `found` is complete. False: the operation has failed and is finished, or `again` will be
 * called and must call this again. */
bool erasure_lookup_run(struct core *core, struct op *op, struct erasure_lookup *lookup,
                        op_next *again);
bool erasure_lookup_has(const struct erasure_lookup *lookup, struct id subject);

#endif
