/*
 * The ring that a restored cluster begins with: the configuration's nodes, with the keyspaces of
 * the newest ring that the backup has shown so far.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_RING_H
#define COLUMBA_NODE_SHELL_RESTORE_RING_H

#include <jansson.h>

#include "base/log.h"
#include "node/shell/backup/bar_ledger.h"
#include "node/shell/storage/ring_record.h"
#include "node/store/engine/engine.h"
#include "ring/topology.h"

/* Set the first three fields. */
struct restore_ring {
    const struct topology *configured;
    struct log *log;
    const struct bar_ledger *ledger;
    struct ring_record old;    /* the newest that the backup has shown */
    struct ring_record record; /* to begin with; empty: the configuration's */
    struct topology *topology; /* of `record` */
};

/* Of the row that holds the ring. */
uint64_t restore_ring_token(void);
/* `members` are those of a backup_set. */
enum columba_error restore_ring_read_manifests(struct restore_ring *ring, const json_t *members);
/* A journal may have brought a newer ring than any manifest knows. */
enum columba_error restore_ring_read_stores(struct restore_ring *ring,
                                            struct engine *const *engines, size_t count);
/* Valid until the next read. */
const struct topology *restore_ring_topology(const struct restore_ring *ring);
void restore_ring_clear(struct restore_ring *ring);

#endif
