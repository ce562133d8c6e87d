/*
 * RocksDB calls this for every row it reads, flushes or compacts while the row is still a merge
 * operand, so the common case, one version alone, hands its own bytes back: no allocation, no copy.
 *
 * Failure: a version that is no row of its table, or no memory. RocksDB then reports the read, the
 * flush or the compaction as corrupt and keeps the operands: nothing is dropped, and what is left
 * on the disk can be examined.
 */
#include "node/store/rocksdb/hooks/rocksdb_merge.h"

#include <stdlib.h>

#include "base/limits.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* As many versions as come without an array from the heap. */
#define VERSIONS_ON_STACK 16u
/* A row with more operands than fit here was written without end between two compactions; groups
 * of merges hold each byte at most a few times. */
#define MERGE_ARENA_MAX_BYTES (256u * MIB)

struct operands {
    uint64_t forget_ms;    /* 0: nothing */
    struct slice existing; /* data NULL: none */
    const char *const *list;
    const size_t *sizes;
    size_t count;
};

/* The result RocksDB is copying, if it lies on the heap. RocksDB gives it back on the same thread
 * before it calls again. */
static _Thread_local char *result_on_heap;

static void value_delete(void *state, const char *value, size_t size)
{
    (void)state;
    (void)size;
    if (value != NULL && value == result_on_heap) {
        free(result_on_heap);
        result_on_heap = NULL;
    }
}

static size_t versions_fill(const struct operands *operands, struct slice *versions)
{
    size_t count = 0;
    if (operands->existing.data != NULL) {
        versions[count++] = operands->existing;
    }
    for (size_t i = 0; i < operands->count; i++) {
        versions[count++] = slice_of(operands->list[i], operands->sizes[i]);
    }
    return count;
}

static bool is_one_of(struct slice row, const struct slice *versions, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (row.data == versions[i].data) {
            return true;
        }
    }
    return false;
}

static char *result_give(struct slice row, const struct slice *versions, size_t count)
{
    if (is_one_of(row, versions, count)) {
        return (char *)(uintptr_t)row.data;
    }
    result_on_heap = malloc(row.size);
    if (result_on_heap != NULL) {
        memcpy(result_on_heap, row.data, row.size);
    }
    return result_on_heap;
}

static char *operands_merge(struct slice key, const struct operands *operands,
                            unsigned char *success, size_t *out_size)
{
    struct arena arena;
    arena_init(&arena, memory_system(), MERGE_ARENA_MAX_BYTES);
    struct slice on_stack[VERSIONS_ON_STACK];
    struct slice *versions = on_stack;
    if (operands->count + 1 > VERSIONS_ON_STACK) {
        versions = arena_allocate_array(&arena, operands->count + 1, sizeof(*versions));
    }
    struct slice row = {0};
    uint8_t left[LEFT_BYTES];
    char *result = NULL;
    if (versions != NULL) {
        size_t count = versions_fill(operands, versions);
        if (row_merge(row_key_table(key), versions, count, &arena, &row) == COLUMBA_OK) {
            /* Some of a row's versions may lack the body, and would seem over at any time. */
            if (operands->forget_ms != 0 && stored_row_is_over(key, row, operands->forget_ms)) {
                row = message_left(row, left);
            }
            result = result_give(row, versions, count);
        }
    }
    arena_clear(&arena);
    *success = result != NULL;
    *out_size = result == NULL ? 0 : row.size;
    return result;
}

static _Thread_local struct deep_rows *watching;

void rocksdb_merge_watch(struct deep_rows *rows)
{
    watching = rows;
}

static void depth_tell(struct slice key, const struct operands *operands, size_t merged_bytes)
{
    struct merged_row row = {.key = key, .bytes = merged_bytes, .versions = operands->count};
    for (size_t i = 0; i < operands->count; i++) {
        row.versions_bytes += operands->sizes[i];
    }
    deep_rows_tell(watching, &row);
}

static char *full_merge(void *state, const char *key, size_t key_size, const char *existing,
                        size_t existing_size, const char *const *list, const size_t *sizes,
                        int count, unsigned char *success, size_t *out_size)
{
    rocksdb_forget_ms *forget_ms = state;
    const struct operands operands = {.forget_ms = atomic_load(forget_ms),
                                      .existing = slice_of(existing, existing_size),
                                      .list = list,
                                      .sizes = sizes,
                                      .count = (size_t)count};
    char *row = operands_merge(slice_of(key, key_size), &operands, success, out_size);
    if (operands.count >= DEEP_VERSIONS && row != NULL && watching != NULL) {
        depth_tell(slice_of(key, key_size), &operands, *out_size);
    }
    return row;
}

static char *partial_merge(void *state, const char *key, size_t key_size, const char *const *list,
                           const size_t *sizes, int count, unsigned char *success, size_t *out_size)
{
    (void)state;
    const struct operands operands = {.list = list, .sizes = sizes, .count = (size_t)count};
    return operands_merge(slice_of(key, key_size), &operands, success, out_size);
}

static void state_destroy(void *state)
{
    (void)state;
}

static const char *merge_name(void *state)
{
    (void)state;
    return "columba.row.1";
}

rocksdb_mergeoperator_t *rocksdb_merge_create(rocksdb_forget_ms *forget_ms)
{
    return rocksdb_mergeoperator_create(forget_ms, state_destroy, full_merge, partial_merge,
                                        value_delete, merge_name);
}

/* What RocksDB copies when the filter has returned. */
static _Thread_local uint8_t filter_left[LEFT_BYTES];

/* False: the row stays. */
static unsigned char filter(void *state, int level, const char *key, size_t key_size,
                            const char *value, size_t value_size, char **new_value,
                            size_t *new_value_size, unsigned char *value_changed)
{
    rocksdb_forget_ms *forget_ms = state;
    struct slice row = slice_of(value, value_size);
    (void)level;
    if (!message_is_left(row) &&
        stored_row_is_over(slice_of(key, key_size), row, atomic_load(forget_ms))) {
        struct slice left = message_left(row, filter_left);
        *new_value = (char *)(uintptr_t)left.data;
        *new_value_size = left.size;
        *value_changed = 1;
    }
    return 0;
}

static const char *filter_name(void *state)
{
    (void)state;
    return "columba.over.2";
}

rocksdb_compactionfilter_t *rocksdb_filter_create(rocksdb_forget_ms *forget_ms)
{
    return rocksdb_compactionfilter_create(forget_ms, state_destroy, filter, filter_name);
}
