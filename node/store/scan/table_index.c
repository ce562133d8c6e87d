#include "node/store/scan/table_index.h"

#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/partition_row.h"
#include "node/store/scan/key_scan.h"

constexpr size_t TABLE_BYTES = 1 + sizeof(XXH128_canonical_t);
constexpr size_t PLACE_BYTES = KEY_PREFIX_BYTES - 1; /* a token and a partition */
constexpr size_t ENTRY_BYTES = TABLE_BYTES + PLACE_BYTES;
constexpr size_t LISTED_BYTES = 1 + KEY_PREFIX_BYTES; /* a sized key of the result */
/* Each takes two seeks. Together they are a few milliseconds of a reader thread. */
constexpr uint32_t TABLES_EXAMINED_MAX = 2048;

struct table_prefix {
    uint8_t bytes[TABLE_BYTES];
};

static struct table_prefix prefix_of(struct slice table)
{
    struct table_prefix prefix = {{LOCAL_PARTITIONS}};
    XXH128_canonical_t hash;
    XXH128_canonicalFromHash(&hash, XXH3_128bits(table.data, table.size));
    memcpy(prefix.bytes + 1, hash.digest, sizeof(hash.digest));
    return prefix;
}

/* `place` is a row's key, or the start of one. */
static struct key_bytes entry_of(const struct table_prefix *table, struct slice place)
{
    const size_t size = MIN(place.size, PLACE_BYTES);
    struct key_bytes entry = {.size = (uint8_t)(TABLE_BYTES + size)};
    memcpy(entry.bytes, table->bytes, TABLE_BYTES);
    memcpy(entry.bytes + TABLE_BYTES, place.data, size);
    return entry;
}

static struct key_bytes entries_end(const struct table_prefix *table)
{
    struct key_bytes end = {.size = ENTRY_BYTES + 1};
    memset(end.bytes, UINT8_MAX, end.size);
    memcpy(end.bytes, table->bytes, TABLE_BYTES);
    return end;
}

bool table_index_key(struct slice key, struct slice row, struct key_bytes *out_entry)
{
    if (row_key_table(key) != TABLE_PARTITION) {
        return false;
    }
    const struct slice name = partition_row_decode(row).name;
    const uint8_t *end = name.size > 0 ? memchr(name.data, 0, name.size) : nullptr;
    if (end != nullptr) {
        const struct table_prefix table = prefix_of(slice_of(name.data, (size_t)(end - name.data)));
        *out_entry = entry_of(&table, key);
    }
    return end != nullptr;
}

bool table_index_token(struct slice entry, uint64_t *out_token)
{
    if (entry.size != ENTRY_BYTES || entry.data[0] != LOCAL_PARTITIONS) {
        return false;
    }
    *out_token = bytes_get_u64_be(entry.data + TABLE_BYTES);
    return true;
}

struct index_scan {
    struct engine *engine;
    const struct read_query *query;
    enum engine_tier tier;
    uint8_t *listed; /* the lowest keys so far, ascending; one beyond the limit shows `more` */
    uint32_t count;
    uint32_t looked;
    struct table_prefix table;
    bool has_table;
};

/* False: the list is full of lower keys. */
static bool key_insert(struct index_scan *scan, const uint8_t key[KEY_PREFIX_BYTES])
{
    const uint32_t capacity = scan->query->limit_rows + 1;
    uint32_t at = scan->count;
    int order = 1;
    for (; at > 0; at--) {
        order = memcmp(scan->listed + ((at - 1) * LISTED_BYTES) + 1, key, KEY_PREFIX_BYTES);
        if (order <= 0) {
            break;
        }
    }
    if (order == 0 || at == capacity) {
        return at < capacity;
    }
    scan->count = MIN(scan->count + 1, capacity);
    uint8_t *place = scan->listed + (at * LISTED_BYTES);
    memmove(place + LISTED_BYTES, place, (scan->count - 1 - at) * LISTED_BYTES);
    place[0] = KEY_PREFIX_BYTES;
    memcpy(place + 1, key, KEY_PREFIX_BYTES);
    return true;
}

static bool entry_visit(void *context, struct slice entry, struct slice value)
{
    struct index_scan *scan = context;
    uint8_t bytes[KEY_PREFIX_BYTES];
    const struct slice key = slice_of(bytes, sizeof(bytes));
    (void)value;
    scan->looked++;
    if (entry.size != ENTRY_BYTES) {
        return true;
    }
    memcpy(bytes, entry.data + TABLE_BYTES, PLACE_BYTES);
    bytes[PLACE_BYTES] = TABLE_PARTITION;
    if (slice_compare(key, scan->query->begin) < 0) {
        return true;
    }
    return slice_compare(key, scan->query->end) < 0 && key_insert(scan, bytes);
}

static enum columba_error entries_scan(struct index_scan *scan, const struct key_bytes *begin,
                                       const struct key_bytes *end, engine_visit visit)
{
    const struct engine_scan range = {.space = SPACE_LOCAL,
                                      .tier = scan->tier,
                                      .begin = key_slice(begin),
                                      .end = key_slice(end),
                                      .visit = visit,
                                      .context = scan};
    return scan->engine->table->scan(scan->engine, &range);
}

static enum columba_error table_list(struct index_scan *scan)
{
    const struct key_bytes begin = entry_of(&scan->table, scan->query->begin);
    const struct key_bytes end = entries_end(&scan->table);
    return entries_scan(scan, &begin, &end, entry_visit);
}

static bool table_visit(void *context, struct slice entry, struct slice value)
{
    struct index_scan *scan = context;
    (void)value;
    scan->looked++;
    scan->has_table = entry.size == ENTRY_BYTES;
    if (scan->has_table) {
        memcpy(scan->table.bytes, entry.data, TABLE_BYTES);
    }
    return !scan->has_table;
}

static bool table_is_named(const struct index_scan *scan)
{
    for (struct reader names = reader_of(scan->query->keys); reader_left(&names) > 0;) {
        const struct table_prefix named = prefix_of(reader_sized(&names));
        if (memcmp(named.bytes, scan->table.bytes, TABLE_BYTES) == 0) {
            return true;
        }
    }
    return false;
}

static enum columba_error other_tables_list(struct index_scan *scan)
{
    struct key_bytes begin = {.size = 1, .bytes = {LOCAL_PARTITIONS}};
    const struct key_bytes end = {.size = 1, .bytes = {LOCAL_PARTITIONS + 1}};
    for (uint32_t tables = 0; tables < TABLES_EXAMINED_MAX; tables++) {
        scan->has_table = false;
        enum columba_error error = entries_scan(scan, &begin, &end, table_visit);
        if (error == COLUMBA_OK && scan->has_table && !table_is_named(scan)) {
            error = table_list(scan);
        }
        if (error != COLUMBA_OK || !scan->has_table) {
            return error;
        }
        begin = entries_end(&scan->table);
    }
    return ERR_TOO_LARGE;
}

static enum columba_error named_tables_list(struct index_scan *scan)
{
    enum columba_error error = COLUMBA_OK;
    struct reader names = reader_of(scan->query->keys);
    while (error == COLUMBA_OK && reader_left(&names) > 0) {
        scan->table = prefix_of(reader_sized(&names));
        error = table_list(scan);
    }
    return error;
}

struct scan_result table_index_scan(struct engine *engine, const struct read_query *query,
                                    enum engine_tier tier, uint8_t *buffer)
{
    COLUMBA_ASSERT(query->listing == LISTING_OF_TABLES ||
                   query->listing == LISTING_OF_OTHER_TABLES);
    static_assert(LISTED_BYTES <= KEY_MAX_BYTES, "they fit into key_scan_bytes");
    struct index_scan scan = {.engine = engine, .query = query, .tier = tier};
    scan.listed = buffer;
    const enum columba_error error =
        query->listing == LISTING_OF_TABLES ? named_tables_list(&scan) : other_tables_list(&scan);
    if (error != COLUMBA_OK) {
        return (struct scan_result){.error = error};
    }
    return (struct scan_result){.packed = slice_of(buffer, scan.count * LISTED_BYTES),
                                .row_count = MIN(scan.count, query->limit_rows),
                                .looked = scan.looked,
                                .more = scan.count > query->limit_rows};
}
