#include "node/store/rocksdb/rocksdb_reader.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "node/store/rocksdb/rocksdb_gap.h"
#include "node/store/rocksdb/hooks/rocksdb_merge.h"
#include "node/store/rocksdb/rocksdb_options.h"
#include "node/store/rocksdb/hooks/rocksdb_prefetch.h"
#include "node/store/rocksdb/rocksdb_status.h"

void rocksdb_reader_init(struct rocksdb_reader *reader, bool is_encrypted)
{
    *reader = (struct rocksdb_reader){.is_encrypted = is_encrypted,
                                      .spare_mutex = PTHREAD_MUTEX_INITIALIZER,
                                      .damage_mutex = PTHREAD_MUTEX_INITIALIZER};
    deep_rows_init(&reader->deep);
}

void rocksdb_reader_clear(struct rocksdb_reader *reader)
{
    deep_rows_clear(&reader->deep);
    pthread_mutex_destroy(&reader->spare_mutex);
    pthread_mutex_destroy(&reader->damage_mutex);
}

static void damage_note(struct rocksdb_reader *reader, const char *text)
{
    pthread_mutex_lock(&reader->damage_mutex);
    reader->damage.count++;
    snprintf(reader->damage.text, sizeof(reader->damage.text), "%s", text);
    pthread_mutex_unlock(&reader->damage_mutex);
}

/* What a read of this range said, and whether it met damage. */
static enum columba_error read_done(struct rocksdb_reader *reader, char *errptr, struct slice begin,
                                    struct slice end)
{
    char said[ENGINE_TEXT_MAX_BYTES];
    enum columba_error error = rocksdb_status_take(errptr, said);
    if (error == ERR_CORRUPT) {
        char text[DAMAGE_TEXT_MAX_BYTES];
        damage_say(said, begin, end, reader->is_encrypted, text);
        damage_note(reader, text);
    }
    return error;
}

void rocksdb_reader_damage(struct rocksdb_reader *reader, struct engine_damage *out_damage)
{
    pthread_mutex_lock(&reader->damage_mutex);
    *out_damage = reader->damage;
    pthread_mutex_unlock(&reader->damage_mutex);
}

static rocksdb_readoptions_t *read_options_create(void)
{
    rocksdb_counting_stop();
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_background_purge_on_iterator_cleanup(options, 1);
    /*
     * No range is ever removed. Where RocksDB (before 8.7) looks out for them, it loses what goes
     * wrong as a scan steps from one table of a level into the next: "not in memory" or damage. The
     * scan then goes on without the rest of that level, and ends as if it had seen all.
     */
    rocksdb_readoptions_set_ignore_range_deletions(options, 1);
    return options;
}

static enum columba_error pinned_copy(rocksdb_pinnableslice_t *pinned, struct arena *arena,
                                      struct slice *out_value)
{
    size_t size;
    const char *value = rocksdb_pinnableslice_value(pinned, &size);
    bool is_copied = arena_copy(arena, slice_of(value, size), out_value) == 0;
    return is_copied ? COLUMBA_OK : ERR_NO_MEMORY;
}

static void read_begin(struct rocksdb_reader *reader, enum engine_tier tier)
{
    rocksdb_merge_watch(&reader->deep);
    if (tier == TIER_MEMORY) {
        rocksdb_prefetch_collect();
    } else {
        rocksdb_prefetch_issue();
    }
}

static enum columba_error read_end(struct rocksdb_reader *reader, enum columba_error error)
{
    rocksdb_merge_watch(NULL);
    const uint64_t blocks = rocksdb_blocks_read_take();
    if (blocks > 0) {
        atomic_fetch_add_explicit(&reader->blocks_read, blocks, memory_order_relaxed);
    }
    return rocksdb_prefetch_end() ? ERR_OVERLOADED : error;
}

static void seek_count(struct rocksdb_reader *reader)
{
    atomic_fetch_add_explicit(&reader->seeks, 1, memory_order_relaxed);
}

/* NULL: it is not there, or there is an error. */
static rocksdb_pinnableslice_t *key_pin(struct rocksdb_reader *reader, enum engine_space space,
                                        struct slice key, enum columba_error *out_error)
{
    rocksdb_readoptions_t *options = read_options_create();
    char *errptr = NULL;
    seek_count(reader);
    rocksdb_pinnableslice_t *pinned =
        rocksdb_get_pinned_cf(reader->database, options, reader->families[space],
                              (const char *)key.data, key.size, &errptr);
    rocksdb_readoptions_destroy(options);
    *out_error = read_done(reader, errptr, key, key);
    return pinned;
}

enum columba_error rocksdb_reader_get(struct rocksdb_reader *reader, enum engine_space space,
                                      enum engine_tier tier, struct slice key, struct arena *arena,
                                      struct slice *out_value)
{
    enum columba_error error;
    read_begin(reader, tier);
    rocksdb_pinnableslice_t *pinned = key_pin(reader, space, key, &error);
    error = read_end(reader, error);
    if (error == COLUMBA_OK) {
        error = pinned == NULL ? ERR_NOT_FOUND : pinned_copy(pinned, arena, out_value);
    }
    rocksdb_pinnableslice_destroy(pinned);
    return error;
}

/* Whether all keys of the range begin with the first key's prefix: the end is at most the prefix
 * that follows it. */
static bool scan_is_of_one_prefix(const struct engine_scan *scan)
{
    if (scan->begin.size < ROCKSDB_PREFIX_BYTES) {
        return false;
    }
    uint8_t following[ROCKSDB_PREFIX_BYTES];
    memcpy(following, scan->begin.data, sizeof(following));
    for (size_t i = sizeof(following); i-- > 0 && ++following[i] == 0;) {
    }
    return slice_compare(scan->end, slice_of(following, sizeof(following))) <= 0;
}

/* Such as a conversation and its members. In total order it would read a block of every file that
 * holds messages, whereas a seek for each table asks the filters first. */
static bool scan_is_of_two_tables(const struct engine_scan *scan)
{
    const size_t table_at = ROCKSDB_PREFIX_BYTES - 1;
    if (scan->space != SPACE_ROWS || scan->backwards || scan->begin.size <= table_at ||
        scan->end.size <= table_at || memcmp(scan->begin.data, scan->end.data, table_at) != 0) {
        return false;
    }
    const int last = scan->end.data[table_at] - (scan->end.size == ROCKSDB_PREFIX_BYTES ? 1 : 0);
    return last == scan->begin.data[table_at] + 1;
}

/* Seeking backwards starts at the end of the range, which has another prefix. */
static bool scan_is_by_prefix(const struct engine_scan *scan)
{
    return !scan->backwards && (scan_is_of_one_prefix(scan) || scan_is_of_two_tables(scan));
}

/* Whether there is a row that can be read. */
static bool nothing_visit(void *context, struct slice key, struct slice value)
{
    (void)context;
    (void)key;
    (void)value;
    return false;
}

static rocksdb_readoptions_t *scan_options_create(const struct engine_scan *scan,
                                                  size_t readahead_bytes)
{
    rocksdb_readoptions_t *options = read_options_create();
    rocksdb_readoptions_set_total_order_seek(options, !scan_is_by_prefix(scan));
    rocksdb_readoptions_set_prefix_same_as_start(options, scan_is_by_prefix(scan));
    rocksdb_readoptions_set_fill_cache(options, !scan->is_read_once);
    rocksdb_readoptions_set_readahead_size(options, readahead_bytes);
    rocksdb_readoptions_set_iterate_upper_bound(options, (const char *)scan->end.data,
                                                scan->end.size);
    if (scan->backwards) {
        rocksdb_readoptions_set_iterate_lower_bound(options, (const char *)scan->begin.data,
                                                    scan->begin.size);
    }
    return options;
}

static void cursor_destroy(struct rocksdb_cursor cursor)
{
    if (cursor.iterator != NULL) {
        rocksdb_iter_destroy(cursor.iterator);
        rocksdb_readoptions_destroy(cursor.options);
    }
}

static struct rocksdb_cursor spare_exchange(struct rocksdb_reader *reader, unsigned kind,
                                            struct rocksdb_cursor cursor)
{
    pthread_mutex_lock(&reader->spare_mutex);
    const struct rocksdb_cursor spare = reader->spares[kind];
    reader->spares[kind] = cursor;
    pthread_mutex_unlock(&reader->spare_mutex);
    return spare;
}

void rocksdb_reader_unpin(struct rocksdb_reader *reader)
{
    for (unsigned kind = 0; kind < CURSOR_KINDS; kind++) {
        cursor_destroy(spare_exchange(reader, kind, (struct rocksdb_cursor){0}));
    }
}

void rocksdb_reader_renew(struct rocksdb_reader *reader)
{
    atomic_fetch_add(&reader->renewals, 1);
}

static unsigned cursor_kind(const struct engine_scan *scan)
{
    return scan->tier == TIER_MEMORY ? 0 : 1 + (unsigned)scan->is_read_once;
}

/* Creating an iterator costs more than a seek, so reads share one until the next commit. */
static bool scan_shares_cursor(const struct engine_scan *scan)
{
    return scan->damaged == NULL && scan->space == SPACE_ROWS && scan_is_by_prefix(scan);
}

static struct rocksdb_cursor cursor_take(struct rocksdb_reader *reader,
                                         const struct engine_scan *scan, size_t readahead_bytes)
{
    struct rocksdb_cursor cursor = {0};
    if (scan_shares_cursor(scan)) {
        cursor = spare_exchange(reader, cursor_kind(scan), cursor);
    }
    const uint64_t sequence =
        rocksdb_get_latest_sequence_number(reader->database) + atomic_load(&reader->renewals);
    if (cursor.iterator != NULL && cursor.sequence == sequence) {
        rocksdb_readoptions_set_iterate_upper_bound(cursor.options, (const char *)scan->end.data,
                                                    scan->end.size);
        return cursor;
    }
    cursor_destroy(cursor);
    cursor.sequence = sequence;
    cursor.options = scan_options_create(scan, readahead_bytes);
    cursor.iterator =
        rocksdb_create_iterator_cf(reader->database, cursor.options, reader->families[scan->space]);
    return cursor;
}

/* The last key that was visited. */
static void visited_keep(struct key_bytes *visited, struct slice key)
{
    if (key.size <= sizeof(visited->bytes)) {
        visited->size = (uint8_t)key.size;
        memcpy(visited->bytes, key.data, key.size);
    }
}

static bool iterator_visit(rocksdb_iterator_t *iterator, const struct engine_scan *scan,
                           struct key_bytes *visited)
{
    size_t key_size;
    size_t value_size;
    const char *key = rocksdb_iter_key(iterator, &key_size);
    const char *value = rocksdb_iter_value(iterator, &value_size);
    if (visited != NULL) {
        visited_keep(visited, slice_of(key, key_size));
    }
    return scan->visit(scan->context, slice_of(key, key_size), slice_of(value, value_size));
}

static void scan_walk(rocksdb_iterator_t *iterator, const struct engine_scan *scan,
                      struct key_bytes *visited)
{
    if (scan->backwards) {
        rocksdb_iter_seek_for_prev(iterator, (const char *)scan->end.data, scan->end.size);
        while (rocksdb_iter_valid(iterator) && iterator_visit(iterator, scan, visited)) {
            rocksdb_iter_prev(iterator);
        }
    } else {
        rocksdb_iter_seek(iterator, (const char *)scan->begin.data, scan->begin.size);
        while (rocksdb_iter_valid(iterator) && iterator_visit(iterator, scan, visited)) {
            rocksdb_iter_next(iterator);
        }
    }
}

/* Only one key can be in the range: the end is the key that follows the first one. */
static bool scan_is_of_one_key(const struct engine_scan *scan)
{
    size_t size = scan->begin.size;
    return size > 0 && scan->end.size == size + 1 && scan->end.data[size] == 0 &&
           memcmp(scan->begin.data, scan->end.data, size) == 0;
}

/* Costs a fraction of what an iterator does. */
static enum columba_error key_scan(struct rocksdb_reader *reader, const struct engine_scan *scan)
{
    enum columba_error error;
    rocksdb_pinnableslice_t *pinned = key_pin(reader, scan->space, scan->begin, &error);
    if (pinned != NULL) {
        size_t size;
        const char *value = rocksdb_pinnableslice_value(pinned, &size);
        scan->visit(scan->context, scan->begin, slice_of(value, size));
    }
    rocksdb_pinnableslice_destroy(pinned);
    return error;
}

/* What RocksDB said; NULL: nothing was wrong. */
static char *range_scan(struct rocksdb_reader *reader, const struct engine_scan *scan,
                        size_t readahead_bytes, struct key_bytes *visited)
{
    struct rocksdb_cursor cursor = cursor_take(reader, scan, readahead_bytes);
    rocksdb_iterator_t *iterator = cursor.iterator;
    seek_count(reader);
    scan_walk(iterator, scan, visited);
    char *said = NULL;
    rocksdb_iter_get_error(iterator, &said);
    /* With the same iterator, so that both tables are read at the same moment. After a miss too,
     * so that the blocks of both come in one batch. */
    const bool goes_on = said == NULL || rocksdb_prefetch_has_missed();
    if (goes_on && !rocksdb_iter_valid(iterator) && scan_is_of_two_tables(scan)) {
        uint8_t second[ROCKSDB_PREFIX_BYTES];
        struct engine_scan rest = *scan;
        rest.begin = slice_of(memcpy(second, scan->begin.data, sizeof second), sizeof second);
        second[sizeof second - 1]++;
        seek_count(reader);
        scan_walk(iterator, &rest, visited);
        rocksdb_iter_get_error(iterator, &said);
    }
    /* Most seeks clear an earlier miss. The others end in ERR_OVERLOADED, and drop the cursor. */
    if ((said == NULL || rocksdb_prefetch_has_missed()) && scan_shares_cursor(scan)) {
        cursor = spare_exchange(reader, cursor_kind(scan), cursor);
    }
    cursor_destroy(cursor);
    return said;
}

struct gap {
    struct rocksdb_reader *reader;
    enum engine_space space;
    struct slice end;
};

static enum gap_probe gap_probe(void *context, struct slice key)
{
    const struct gap *gap = context;
    const struct engine_scan scan = {.space = gap->space,
                                     .tier = TIER_ALL,
                                     .begin = key,
                                     .end = gap->end,
                                     .visit = nothing_visit};
    char *said = range_scan(gap->reader, &scan, 0, NULL);
    return rocksdb_status_take(said, NULL) == COLUMBA_OK ? PROBE_READABLE : PROBE_DAMAGED;
}

/* From where the gap is searched. In the rows space a key may be of any size, and the next one is
 * the next of the longest: a shorter one would step over all that begins with it. */
static struct key_bytes gap_begin(const struct engine_scan *scan, const struct key_bytes *visited)
{
    struct key_bytes at = *visited;
    if (at.size == 0) {
        visited_keep(&at, scan->begin);
    }
    if (scan->space == SPACE_ROWS) {
        at.size = sizeof(at.bytes);
    }
    return at;
}

/* What cannot be read is noted and passed over. */
static enum columba_error passing_scan(struct rocksdb_reader *reader,
                                       const struct engine_scan *scan)
{
    struct engine_scan rest = *scan;
    struct gap gap = {.reader = reader, .space = scan->space, .end = scan->end};
    struct key_bytes at = {0};
    /* A place that the disk cannot read fails whatever reads ahead into it, again and again. */
    for (size_t readahead_bytes = reader->readahead_bytes;; readahead_bytes = 0) {
        struct key_bytes visited = {0};
        char said[ENGINE_TEXT_MAX_BYTES];
        char text[DAMAGE_TEXT_MAX_BYTES];
        enum columba_error error =
            rocksdb_status_take(range_scan(reader, &rest, readahead_bytes, &visited), said);
        if (error != ERR_CORRUPT) {
            return error;
        }
        struct key_bytes begin = gap_begin(&rest, &visited);
        at = begin;
        bool goes_on =
            scan->tier == TIER_ALL && at.size > 0 && gap_pass(&at, scan->end, gap_probe, &gap);
        damage_say(said, key_slice(&begin), goes_on ? key_slice(&at) : scan->end,
                   reader->is_encrypted, text);
        damage_note(reader, text);
        if (scan->damaged != NULL) {
            scan->damaged(scan->context, text);
        }
        if (!goes_on) {
            return scan->tier == TIER_ALL && begin.size > 0 ? COLUMBA_OK : error;
        }
        rest.begin = key_slice(&at);
    }
}

static enum columba_error any_scan(struct rocksdb_reader *reader, const struct engine_scan *scan)
{
    if (slice_compare(scan->begin, scan->end) >= 0) {
        return COLUMBA_OK;
    }
    if (scan_is_of_one_key(scan) && scan->damaged == NULL) {
        return key_scan(reader, scan);
    }
    COLUMBA_ASSERT(scan->damaged == NULL || !scan->backwards);
    if ((scan->space == SPACE_LOCAL || scan->damaged != NULL) && !scan->backwards) {
        return passing_scan(reader, scan);
    }
    char *said = range_scan(reader, scan, reader->readahead_bytes, NULL);
    return read_done(reader, said, scan->begin, scan->end);
}

enum columba_error rocksdb_reader_scan(struct rocksdb_reader *reader,
                                       const struct engine_scan *scan)
{
    read_begin(reader, scan->tier);
    return read_end(reader, any_scan(reader, scan));
}

void rocksdb_reader_flatten(struct rocksdb_reader *reader, rocksdb_writebatch_t *writes)
{
    struct key_bytes key;
    for (unsigned i = 0; i < DEEP_ROWS_MAX && deep_rows_take(&reader->deep, &key); i++) {
        enum columba_error error; /* one that cannot be read stays as it is */
        rocksdb_pinnableslice_t *pinned = key_pin(reader, SPACE_ROWS, key_slice(&key), &error);
        if (pinned != NULL) {
            size_t size;
            const char *row = rocksdb_pinnableslice_value(pinned, &size);
            rocksdb_writebatch_put_cf(writes, reader->families[SPACE_ROWS], (const char *)key.bytes,
                                      key.size, row, size);
            rocksdb_pinnableslice_destroy(pinned);
        }
    }
}
