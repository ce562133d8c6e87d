/*
 * Reads a list of rows from any partitions with ordinary coordinated reads, so the results are
 * merged, repaired and monotonic. Rows are visited in the list's order.
 *
 * A key of a conversation's partition is preceded by the conversation's own row, as context. With
 * `with_messages`, a MARK or TALLY key is also preceded by its message's. With `with_names`, a WIDE
 * key is preceded by its PARTITION row.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROW_FETCH_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROW_FETCH_H

#include "base/slots.h"
#include "node/core/machine/parts.h"

/* Reads in flight for one request. */
#define FETCH_READS_MAX 32u

struct fetch_key {
    struct slice key;
    uint32_t conversation;   /* index of the conversation's row; its own if it has none */
    uint32_t message;        /* of a MARK or TALLY row: index of its message's */
    uint64_t imported_at_ms; /* set by the change stream; 0: not imported */
    bool is_context;
    bool has_ended; /* of a message, set by the visitor */
};

struct fetch_read {
    uint32_t end; /* index after its last key */
    struct message_status status;
    struct slice packed;
    bool more;
};

/* op->request begins with it. */
struct row_fetch {
    struct fetch_key *keys;
    uint32_t count;
    uint32_t wanted; /* of them, not context */
    uint32_t limit;  /* of `wanted` */
    uint32_t visited;
    struct slots slots;
    enum consistency level;
    bool with_messages;
    bool is_of_records; /* READ_AS_SWEPT */
    bool with_names;
    uint32_t first;  /* index of the key that was added first */
    uint64_t due_ms; /* after it, a fetch with progress starts no more reads; 0: never */
    /* The row of keys[visited], empty if there is none. False ends the fetch before this key. */
    bool (*visit)(struct core *core, struct op *op, struct slice row);
    op_next *done; /* with op->status; `visited` also counts after a failure */
    struct parts parts;
    struct fetch_read reads[FETCH_READS_MAX];
    uint32_t read_count;
};

/* False: no memory. */
bool row_fetch_init(struct op *op, uint32_t limit);
/* Copies a valid key unless the list has it. `wanted` must be below `limit`. NULL: no memory. */
struct fetch_key *row_fetch_add(struct op *op, struct slice key);
/* NULL: the list lacks the key. */
struct fetch_key *row_fetch_find(const struct row_fetch *fetch, struct slice key);
/* Whether the key was added and has been visited. */
bool row_fetch_has_visited(const struct row_fetch *fetch, struct slice key);
static inline bool row_fetch_has_progress(const struct row_fetch *fetch)
{
    return fetch->visited > fetch->first;
}
void row_fetch_run(struct core *core, struct op *op);

#endif
