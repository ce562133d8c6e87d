/*
 * Scans: a query against one space of an engine, and its result as bytes.
 */
#ifndef COLUMBA_NODE_STORE_SCAN_H
#define COLUMBA_NODE_STORE_SCAN_H

#include "base/error.h"
#include "base/id.h"
#include "node/store/engine/engine.h"
#include "node/store/row/garbage_row.h"

/* What a scan of messages passes over. */
enum scan_passes {
    PASSES_NOTHING = 0,
    PASSES_OVER, /* messages that are over */
    PASSES_DEAD, /* … and those that were deleted */
};

/*
 * A range of keys; or, if `keys` is not empty, just these: [key sized]*, read one by one.
 *
 * With `passes` it is a range of messages, and `run_min` or more in a row that are passed over
 * are told by their first and last one, as rows that were passed (node/store/row/message_end.h).
 * The scan ends after SCAN_LOOKS_MAX rows, if it passes over the last of them with a single such
 * row.
 */
struct read_query {
    enum engine_space space;
    struct slice begin;
    struct slice end;
    struct slice keys;
    bool backwards;
    bool is_cached_by_caller;
    bool loads_no_page; /* into the history cache, on a miss */
    bool is_background; /* no client waits for it */
    bool is_bulk;       /* one page of many, for which clients may wait */
    bool has_bounds;    /* with `summary_key` */
    uint32_t limit_rows;
    uint32_t limit_bytes;
    uint8_t passes;   /* enum scan_passes */
    uint32_t run_min; /* with `passes` …; at least 2 */
    /* Of messages that were over by then what is left of them is shown, or they are passed over; 0:
     * as they are stored. */
    uint64_t unix_ms;
    /* The result are the keys of rows that may go, but for the newest message of each conversation:
     * [key sized]*, at most SCAN_GARBAGE_MAX; limit_rows is of the rows that are looked at. Where a
     * limit ended it the last key is the first one that was not looked at. */
    bool finds_garbage;
    bool finds_all; /* … of all rows, whatever they are, and up to limit_rows of them */
    struct garbage_times garbage;
    bool lists_keys; /* of `tables` (node/store/scan/key_scan.h) */
    uint8_t listing; /* with it: enum key_listing, for which `keys` are names of tables */
    bool uses_index; /* … of a listing by tables: the table index is complete (table_index.h) */
    /* Reads nothing, but waits for the disk as a read does: engine_table.tables_drop. The result is
     * its row_count. */
    bool drops_tables;
    bool is_chunk; /* the result is one (node/store/scan/chunk.h) */
    /* Not 0: the result is the range's summary under this key (node/store/scan/summary.h), and the
     * limits are of the rows that are looked at. With bounds `keys` are those of its parts;
     * without, it has parts of its own. */
    uint64_t summary_key;
    uint64_t tables;           /* with it: of these alone (table_bit); 0: of all */
    struct id fingerprint_key; /* not zero: the result is a chunk of fingerprint_scan.h */
};

#define SCAN_GARBAGE_MAX 256u
/* A millisecond. */
#define SCAN_LOOKS_MAX 1024u

/* It goes through many rows: nothing for the core's own thread. */
static inline bool read_query_is_long(const struct read_query *query)
{
    return query->summary_key != 0 || query->finds_garbage || query->is_chunk ||
           query->lists_keys || query->is_background || query->is_bulk;
}

/* Whether a result of so many rows takes another. `bytes` include that row and its key. */
static inline bool read_query_has_room(const struct read_query *query, uint32_t rows, size_t bytes)
{
    return rows < query->limit_rows && (rows == 0 || bytes + 16 <= query->limit_bytes);
}

/* A query that outlives the bytes it points to: how many they are, and moves them to a place of
 * that size. */
size_t read_query_bytes(const struct read_query *query);
void read_query_move(struct read_query *query, uint8_t *place);

/*
 * Runs a query against an engine, as both shells do: appends the visited rows to `buffer`, for
 * SPACE_ROWS as packed rows (node/store/row/row.h), for SPACE_LOCAL as [key sized][value sized]
 * pairs. `buffer` has room for scan_buffer_bytes(query). ERR_OVERLOADED: not all of it was in
 * memory under TIER_MEMORY; the buffer's content is then void. May run on any thread.
 */
struct scan_result {
    enum columba_error error;
    struct slice packed;
    uint32_t row_count;
    uint32_t looked; /* rows that were visited */
    bool more;
};
size_t scan_buffer_bytes(const struct read_query *query);
struct scan_result scan_run(struct engine *engine, const struct read_query *query,
                            enum engine_tier tier, uint8_t *buffer);

#endif
