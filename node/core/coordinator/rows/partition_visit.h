/*
 * A visit to one partition during a walk over tables (request/tables/table_walk.c). It reads a few
 * pages of rows, and finds one, counts them, or deletes them.
 *
 *   a page of rows -> the PARTITION row -> (deletions are written) -> the next page, or the end
 *
 * The PARTITION row is read after the page. If it shows that this truncation has not finished
 * with the partition, the page is therefore older than any write that followed the truncation, and
 * a late copy of the request deletes nothing new.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_PARTITION_VISIT_H
#define COLUMBA_NODE_CORE_COORDINATOR_PARTITION_VISIT_H

#include "node/core/machine/parts.h"
#include "proto/tables/table_name.h"

enum visit_purpose { VISIT_FINDS, VISIT_COUNTS, VISIT_TRUNCATES, VISIT_DROPS };

/* The same for all visits of a walk. */
struct visit_order {
    enum visit_purpose purpose;
    enum partition_selection selection;
    struct slice tables;
    enum consistency level;
    uint64_t stamp;  /* of the deletions */
    uint64_t due_ms; /* no further page is read after it */
};

/* In the walk's arena. */
struct visit_result {
    struct partition_entry entry; /* the walk sets its id, with the keyspace */
    struct slice after;           /* the last row that is done; the walk may set it */
    bool is_shown;
    struct message_status status; /* without a text */
};

/* Begins a part of the walk, which updates `result` after each page. */
void partition_visit_begin(struct core *core, struct op *walk, struct parts *parts,
                           const struct visit_order *order, struct visit_result *result);

/* Whether it has Columba's own rows, as far as its id tells. */
bool partition_is_reserved(const struct id *partition);
/* The name of a WIDE row's first column, live or not, which tells the rest. Empty: it has none. */
struct slice partition_first_column(struct slice row);

#endif
