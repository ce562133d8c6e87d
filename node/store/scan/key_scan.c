#include "node/store/scan/key_scan.h"

#include "base/cursor.h"
#include "node/store/row/key.h"
#include "node/store/row/partition_row.h"
#include "node/store/scan/table_index.h"

/* Stepping over this many rows costs about as much as a seek. */
#define SKIPS_BEFORE_SEEK 16u
/* A few milliseconds of a reader thread. */
#define ROWS_EXAMINED_MAX 8192u

struct key_scan {
    const struct read_query *query;
    struct writer out;
    struct scan_result result;
    uint32_t skipped;
    struct key_bytes next_table; /* the first key after the table that is being skipped */
    struct key_bytes unnamed;    /* the PARTITION key that the last WIDE rows await; may be empty */
};

static bool table_skip(struct key_scan *scan, struct slice key)
{
    struct key_bytes next = {.size = KEY_PREFIX_BYTES};
    memcpy(next.bytes, key.data, KEY_PREFIX_BYTES);
    next.bytes[KEY_PREFIX_BYTES - 1]++;
    bool is_same = slice_equal(key_slice(&next), key_slice(&scan->next_table));
    scan->skipped = is_same ? scan->skipped + 1 : 1;
    scan->next_table = next;
    return scan->skipped < SKIPS_BEFORE_SEEK;
}

static void key_list(struct key_scan *scan, struct slice key)
{
    writer_sized(&scan->out, key);
    scan->result.row_count++;
}

/* A partition is known to be unnamed once the scan has left it. */
static void unnamed_flush(struct key_scan *scan, struct slice next)
{
    const size_t partition_bytes = KEY_PREFIX_BYTES - 1;
    if (scan->unnamed.size > 0 &&
        (next.size == 0 || memcmp(next.data, scan->unnamed.bytes, partition_bytes) != 0)) {
        key_list(scan, key_slice(&scan->unnamed));
        scan->unnamed.size = 0;
    }
}

static bool partition_visit(struct key_scan *scan, struct slice key, struct slice value)
{
    const struct read_query *query = scan->query;
    if (row_key_table(key) == TABLE_WIDE && query->listing == LISTING_UNNAMED) {
        memcpy(scan->unnamed.bytes, key.data, KEY_PREFIX_BYTES);
        scan->unnamed.bytes[KEY_PREFIX_BYTES - 1] = TABLE_PARTITION;
        scan->unnamed.size = KEY_PREFIX_BYTES;
    }
    if (row_key_table(key) != TABLE_PARTITION) {
        return table_skip(scan, key);
    }
    scan->unnamed.size = 0;
    if (query->listing != LISTING_UNNAMED &&
        partition_row_is_of(value, query->keys) == (query->listing == LISTING_OF_TABLES)) {
        key_list(scan, key);
    }
    return true;
}

static bool key_visit(void *context, struct slice key, struct slice value)
{
    struct key_scan *scan = context;
    struct scan_result *result = &scan->result;
    struct slice clustering;
    if (!row_key_clustering(key, &clustering)) {
        result->error = ERR_CORRUPT;
        return false;
    }
    unnamed_flush(scan, key);
    if (result->row_count == scan->query->limit_rows || result->looked == ROWS_EXAMINED_MAX) {
        writer_sized(&scan->out, key);
        result->more = true;
        return false;
    }
    result->looked++;
    if (scan->query->listing != LISTING_ROWS) {
        return partition_visit(scan, key, value);
    }
    if ((scan->query->tables & table_bit(row_key_table(key))) == 0) {
        return table_skip(scan, key);
    }
    key_list(scan, key);
    return true;
}

size_t key_scan_bytes(const struct read_query *query)
{
    return ((size_t)query->limit_rows + 1) * (2 + KEY_MAX_BYTES);
}

struct scan_result key_scan_run(struct engine *engine, const struct read_query *query,
                                enum engine_tier tier, uint8_t *buffer)
{
    if (query->uses_index) {
        const struct scan_result indexed = table_index_scan(engine, query, tier, buffer);
        if (indexed.error != ERR_TOO_LARGE) {
            return indexed;
        }
    }
    struct key_scan scan = {.query = query, .out = writer_of(buffer, key_scan_bytes(query))};
    struct engine_scan range = {.space = SPACE_ROWS,
                                .tier = tier,
                                .begin = query->begin,
                                .end = query->end,
                                .visit = key_visit,
                                .context = &scan};
    struct key_bytes resume;
    do {
        scan.skipped = 0;
        enum columba_error error = engine->table->scan(engine, &range);
        if (error != COLUMBA_OK) {
            return (struct scan_result){.error = error};
        }
        resume = scan.next_table;
        range.begin = key_slice(&resume);
    } while (scan.skipped == SKIPS_BEFORE_SEEK && slice_compare(range.begin, range.end) < 0);
    if (!scan.result.more) {
        unnamed_flush(&scan, slice_of(NULL, 0));
    }
    scan.result.packed = writer_done(&scan.out);
    return scan.result;
}
