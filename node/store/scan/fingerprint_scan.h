/*
 * A conversation's fingerprint: the sum of a keyed hash of each cell in its own row, its members
 * and its messages. Merging ignores order, so equal sums mean equal rows, apart from expired text.
 * The reverse does not hold, because a sum that follows the writes also has repeated and
 * overwritten cells.
 *
 * Members' watermarks are left out, since every reader overwrites one. Members choose the contents
 * of rows, so the hash is SipHash-2-4 under a key that only nodes know.
 */
#ifndef COLUMBA_NODE_STORE_FINGERPRINT_SCAN_H
#define COLUMBA_NODE_STORE_FINGERPRINT_SCAN_H

#include "node/store/row/key.h"
#include "node/store/scan/scan.h"

#define FINGERPRINT_UNKNOWN UINT64_C(0)
#define FINGERPRINT_TOO_LONG UINT64_C(1)
/* Every sum has this bit. */
#define FINGERPRINT_EMPTY (UINT64_C(1) << 63)

#define FINGERPRINT_SCAN_CONVERSATIONS 512u
/* A conversation is hashed in one scan, which holds a reader thread. */
#define FINGERPRINT_CONVERSATION_MAX_BYTES (UINT64_C(4) * MIB)

/* The bytes of a scan's result. They never leave the process. */
struct fingerprint_chunk {
    uint64_t bytes_read;
    struct key_bytes next; /* where to continue; size 0: the range is complete */
    uint32_t count;
    struct scanned_conversation {
        struct id id;
        uint64_t membership_version;
        uint64_t fingerprint;
    } conversations[FINGERPRINT_SCAN_CONVERSATIONS];
};

static inline bool fingerprint_is_sum(uint64_t fingerprint)
{
    return fingerprint >= FINGERPRINT_EMPTY;
}

static inline bool fingerprint_covers_table(uint32_t table)
{
    return table >= TABLE_CONVERSATION && table <= TABLE_MESSAGE;
}

/* `row` is whole or a fragment. False: it has only watermarks. */
bool fingerprint_covers_row(uint8_t table, struct slice row);
uint64_t fingerprint_add_row(uint64_t sum, const struct id *hash_key, struct slice key,
                             struct slice row);

/* The range must not cut a conversation. After limit_bytes, the scan ends at the next one. */
struct scan_result fingerprint_scan_run(struct engine *engine, const struct read_query *query,
                                        enum engine_tier tier, uint8_t *buffer);

#endif
