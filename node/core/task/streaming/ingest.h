/*
 * A rebuilding node writes its rows straight into sorted tables of the store's last level, so that
 * each is written once. That works only while nothing else is written ahead of the stream. Every
 * merge that leaves the core is therefore sorted by its key:
 *
 *   before `stored`            an ordinary write
 *   from there to `appended`   it lies in the open table, and waits until that has ended
 *   from there to `requested`  it waits, in key order, until streaming's front has passed it
 *   beyond that                discarded, because the sources will supply the row
 *
 * A row that waits is neither visible nor durable, although its write is acknowledged. That is safe
 * under three rules:
 *
 *   1. The node accepts only hints and its own repairs, which no consistency level counts.
 *   2. Streaming's checkpoint is never beyond `stored`, so a crash repeats what it loses.
 *   3. Streaming ends only when the last table is durable.
 *
 * A row that finds no room becomes an ordinary write, which costs only compaction.
 */
#ifndef COLUMBA_NODE_CORE_TASK_INGEST_H
#define COLUMBA_NODE_CORE_TASK_INGEST_H

#include "base/cluster_format.h"
#include "base/list.h"
#include "node/core/effect.h"
#include "node/store/row/key.h"

struct core;
struct staged_row;

enum ingest_state {
    INGEST_UNUSED,
    INGEST_CLOSED,
    INGEST_OPEN,
    INGEST_ENDING_TABLE, /* these two last only while a step's effects are taken */
    INGEST_RELEASING,    /* the rows that have waited for that */
};

struct ingest {
    uint8_t state; /* enum ingest_state */
    bool is_last_table;
    struct key_bytes stored;
    struct key_bytes appended; /* streaming's front */
    uint64_t requested;        /* a token */
    bool has_requested;
    struct list sorted;       /* struct staged_row, from `appended` on */
    struct list late;         /* … and those before it */
    struct list *finger;      /* in `sorted`, the place of the last insertion */
    struct staged_row *given; /* the last effect points into it */
    uint64_t staged_bytes;
    uint64_t table_bytes;
    uint64_t last_batch; /* with the end of the last table */
};

static inline bool ingest_is_open(const struct ingest *ingest)
{
    return ingest->state >= INGEST_OPEN;
}

/* The store has all rows before `front`. */
void ingest_open(struct core *core, const struct key_bytes *front);
/* A source is asked for rows up to this token. */
void ingest_request(struct ingest *ingest, uint64_t token);
/* All rows before `front` have arrived. True: the open batch stores them. */
bool ingest_advance(struct core *core, const struct key_bytes *front, bool ends_table);
/* The open batch stores all rows. */
void ingest_close(struct core *core);
bool ingest_is_durable(const struct core *core);
void ingest_clear(struct core *core);

/* In place of effects_next: the effects that are not held back, and the writes that are due. */
bool ingest_effect_next(struct core *core, struct effect *out_effect);

#endif
