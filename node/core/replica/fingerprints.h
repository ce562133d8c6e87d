/*
 * A replica's fingerprints of conversations (node/store/scan/fingerprint_scan.h). With one, it
 * confirms another replica's rows without reading its own. They live in the version cache.
 *
 * A fingerprint is given only while it describes the store:
 *   1. Every write that the core emits is added to it, and a dropped row removes it.
 *   2. It is not given with a read that began before the conversation's last write was committed.
 *   3. A scan's result is discarded under the same condition.
 *
 * The first node whose history cache misses often draws the hash key, and reads carry it to the
 * others. The oldest key wins. Sums under different keys merely differ. With a new key, a replica
 * sweeps its store once, or the beginning of a large one. Afterwards it scans a conversation when a
 * read finds no fingerprint.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_FINGERPRINTS_H
#define COLUMBA_NODE_CORE_REPLICA_FINGERPRINTS_H

#include "base/pacer.h"
#include "node/store/row/key.h"
#include "proto/message.h"

/* Keeps the work after a start independent of the store's size. */
#define FINGERPRINT_SWEEP_MAX_BYTES (UINT64_C(16384) * MIB)

struct core;

struct fingerprints {
    struct id key;          /* begins with the time it was drawn; zero: none yet */
    uint64_t keyed_batch;   /* a scan before its commit would be discarded */
    uint64_t changed_batch; /* the last one that may have changed a fingerprint */
    struct key_bytes sweep; /* where the sweep continues; size 0: it is over */
    uint64_t swept;         /* conversations */
    uint64_t swept_bytes;
    struct pacer pacer;
    bool has_key; /* every written row asks */
    bool is_scanning;
};

/* Batch numbers start again, and those that are not durable may never be committed. */
void fingerprints_restart(struct core *core);

/* For a coordinator's query; draws the key when it is due. Zero: fingerprints are not in use. */
struct id fingerprints_key_obtain(struct core *core);
/* A query with a key has arrived. */
void fingerprints_asked(struct core *core, const struct message_read *query, uint64_t token);
/* For a read that began after the batch `durable`. Only a sum confirms anything. */
uint64_t fingerprints_get(struct core *core, const struct id *conversation, uint64_t durable);
/* A row of any table is merged in the open batch, or dropped if `row` is empty. Needs a key. */
void fingerprints_write(struct core *core, struct slice key, struct slice row);

void fingerprints_tick(struct core *core);
uint64_t fingerprints_due_ms(const struct core *core);

#endif
