/*
 * What is not this node's own any more is removed, once nobody asks for it (the shell knows when:
 * core_settle).
 *
 *   the outbox is worked off of those ranges, for which their rows are needed
 *   users' logs are folded   else their events would become rows when those are gone
 *   hints                    for hosts that have left
 *   rows                     of ranges that it is no replica of, and where no keyspace is any more
 *   the table index          loses the entries of those rows, if there were any
 *
 * It goes through all of them, so whatever an earlier change, or a crash in the midst of this, left
 * there goes as well.
 *
 * Where neighbouring ranges have more than a page of rows, the store first deletes the tables that
 * lie within them. Only the rest gets tombstones. Deleting a table can uncover older rows, which is
 * one more reason why no range returns before this is done.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CLEAN_H
#define COLUMBA_NODE_CORE_TASK_CLEAN_H

#include <stdbool.h>
#include <stdint.h>

#include "node/store/row/key.h"

/* Each page waits for a read and a commit, which take tens of milliseconds on a busy node. */
#define CLEAN_PAGE_ROWS 2048u

struct core;

struct clean {
    bool is_begun;
    bool is_done;
    bool is_running;         /* a page of keys is read, or being removed; or logs are folded */
    bool are_folding;        /* users' logs, to where they ended when it began … */
    bool are_folded;         /* … and it is over */
    bool are_tables_dropped; /* of the ranges that are looked at */
    bool are_caches_stale;   /* cache_sweep.h */
    bool are_rows_gone;
    bool is_index_stale; /* index_sweep.h */
    uint32_t cache_bucket;
    uint64_t rest_until_ms; /* 0: it does not rest */
    uint64_t last; /* token of the ranges that are looked at, once their tables are dropped */
    uint64_t patient_until_ms; /* with the outbox; 0: no more need */
    uint64_t look_ms;          /* … at which it looks again then */
    uint32_t log_end;          /* position in the tail of users' logs */
    uint16_t left;             /* the host among those that have left whose hints are looked at */
    uint64_t token;            /* of the range that is looked at */
    struct key_bytes from; /* all in front of it is gone; empty: the range's, or host's, begin */
    uint64_t removed;      /* rows */
};

void clean_begin(struct core *core);
void clean_tick(struct core *core);
uint64_t clean_next_due_ms(const struct core *core);

#endif
