/* Runs a query on a copy of a partition's rows, with the result that the store gives. */
#ifndef COLUMBA_NODE_STORE_PAGE_SCAN_H
#define COLUMBA_NODE_STORE_PAGE_SCAN_H

#include "node/store/row/key.h"
#include "node/store/scan/scan.h"

/* The keys of one partition that are read and cached together: one table, or two neighbours. */
struct page_span {
    uint8_t begin[KEY_PREFIX_BYTES];
    uint8_t end[KEY_PREFIX_BYTES];
};

/* The first rows of a span, as stored and with none missing. Of messages, they are the newest. */
struct newest_rows {
    struct slice packed;
    bool is_complete; /* the span has no other rows */
};

/* False: the key's table is not cached. */
bool page_span_of(struct slice key, struct page_span *out_span);
/* Whether it reads forwards and within one span. Listed keys must all be of one table. */
bool page_scan_accepts(const struct read_query *query, struct page_span *out_span);
/* As scan_run, but the result may lie in `rows`. ERR_OVERLOADED: the query reaches beyond the rows.
 */
struct scan_result page_scan_run(struct newest_rows rows, const struct read_query *query,
                                 uint8_t *buffer);

#endif
