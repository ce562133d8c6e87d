/*
 * What all responses about one table must agree on, while batches race with truncations and drops.
 *
 * A batch writes or deletes a pair of rows. A put gives both its number under each rule: `a` by
 * LAST, `f` by FIRST and `m` by GREATEST. Batches and clears are numbered in the order of their
 * timestamps. At QUORUM
 *
 *   - a row shows only what a batch has put there that was not rejected;
 *   - nothing that was acknowledged before a finished clear ever shows again;
 *   - nothing from before an acknowledged deletion ever shows again;
 *   - both rows of an acknowledged batch show it or something later, unless a clear may have come
 *     after it;
 *   - a listing counts the rows of each acknowledged put that nothing later may have deleted;
 *   - in the end, both rows of a pair are alike.
 */
#ifndef COLUMBA_SIM_TABLE_HISTORY_H
#define COLUMBA_SIM_TABLE_HISTORY_H

#include "base/cursor.h"
#include "proto/message.h"

#define TABLE_PARTITIONS 3U
#define TABLE_PAIRS 2U
#define TABLE_CALLS_MAX 4096U

enum table_call_kind { TABLE_PUT, TABLE_DELETE, TABLE_CLEAR };

/* Times are counts of events. */
struct table_call {
    enum table_call_kind kind;
    uint8_t partition;
    uint8_t pair;
    bool is_rejected;
    bool was_repeated; /* a clear that took several requests, of which one may still write */
    uint64_t stamp;
    uint64_t began;
    uint64_t acknowledged; /* 0: not yet */
};

struct table_history {
    uint64_t now;
    uint32_t count; /* they are numbered from 1 on */
    struct table_call calls[TABLE_CALLS_MAX + 1];
};

struct table_read {
    uint8_t partition;
    uint64_t began;
    bool is_final; /* at ALL, after all faults */
};

uint64_t table_history_tick(struct table_history *history);
/* Gives it a timestamp of about that time, and returns its number. */
uint32_t table_history_begin(struct table_history *history, struct table_call call,
                             uint64_t unix_ms);
/* The rows of a batch, as a WIDE_WRITE carries them. */
void table_history_batch(const struct table_history *history, uint32_t number, struct writer *rows);
/* NULL, or what is wrong with a page that has the whole partition. */
const char *table_history_page(const struct table_history *history, const struct table_read *read,
                               const struct message_wide_page *page);
/* The same for the entries of a whole listing that began then. */
const char *table_history_listing(const struct table_history *history, uint64_t began,
                                  struct slice entries);

#endif
