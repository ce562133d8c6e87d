#include "node/store/scan/key_scan.h"

#include "base/cursor.h"
#include "node/store/row/key.h"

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

static bool key_visit(void *context, struct slice key, struct slice value)
{
    (void)value;
    struct key_scan *scan = context;
    struct scan_result *result = &scan->result;
    struct slice clustering;
    if (!row_key_clustering(key, &clustering)) {
        result->error = ERR_CORRUPT;
        return false;
    }
    if (result->row_count == scan->query->limit_rows || result->looked == ROWS_EXAMINED_MAX) {
        writer_sized(&scan->out, key);
        result->more = true;
        return false;
    }
    result->looked++;
    if ((scan->query->tables & table_bit(row_key_table(key))) == 0) {
        return table_skip(scan, key);
    }
    writer_sized(&scan->out, key);
    result->row_count++;
    return true;
}

size_t key_scan_bytes(const struct read_query *query)
{
    return ((size_t)query->limit_rows + 1) * (2 + KEY_MAX_BYTES);
}

struct scan_result key_scan_run(struct engine *engine, const struct read_query *query,
                                enum engine_tier tier, uint8_t *buffer)
{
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
    scan.result.packed = writer_done(&scan.out);
    return scan.result;
}
