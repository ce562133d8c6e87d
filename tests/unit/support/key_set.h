/* Rows in the order of their keys, and their summaries: what a replica has, without a store. */
#ifndef COLUMBA_TEST_KEY_SET_H
#define COLUMBA_TEST_KEY_SET_H

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/task/repair/reconcile.h"

/* As many as those of messages. */
#define SET_KEY_BYTES 41u

struct set_row {
    uint8_t key[SET_KEY_BYTES];
    uint64_t value;
};

struct key_set {
    struct set_row *rows;
    uint32_t count;
    uint32_t capacity;
    uint32_t limit; /* rows looked at for one summary */
};

static inline int set_row_compare(const void *a, const void *b)
{
    return memcmp(((const struct set_row *)a)->key, ((const struct set_row *)b)->key,
                  SET_KEY_BYTES);
}

/* Numbers far apart and close together make keys so. */
static inline void set_add(struct key_set *set, uint64_t number, uint64_t value)
{
    if (set->count == set->capacity) {
        set->capacity = 64 + 2 * set->capacity;
        set->rows = realloc(set->rows, set->capacity * sizeof *set->rows);
        COLUMBA_ASSERT(set->rows != NULL);
    }
    struct set_row *row = &set->rows[set->count++];
    *row = (struct set_row){.value = value};
    bytes_put_u64_be(row->key, number);
    bytes_put_u64_be(row->key + 8, number * 7);
}

static inline void set_sort(struct key_set *set)
{
    if (set->count > 0) {
        qsort(set->rows, set->count, sizeof *set->rows, set_row_compare);
    }
}

static inline struct slice set_summary(const struct key_set *set,
                                       const struct reconcile_question *question, uint8_t *buffer)
{
    struct summary_maker maker;
    struct writer writer = writer_of(buffer, SUMMARY_MAX_BYTES);
    summary_begin(&maker, 42, question->has_bounds ? &question->bounds : NULL);
    uint32_t low = 0;
    uint32_t high = set->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        struct slice key = slice_of(set->rows[middle].key, SET_KEY_BYTES);
        if (slice_compare(key, question->begin) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (uint32_t i = low; i < set->count; i++) {
        struct slice key = slice_of(set->rows[i].key, SET_KEY_BYTES);
        if (slice_compare(key, question->end) >= 0) {
            break;
        }
        if (maker.rows == set->limit) {
            summary_stop(&maker, key);
            break;
        }
        summary_add(&maker, key, slice_of(&set->rows[i].value, sizeof set->rows[i].value));
    }
    summary_write(&maker, &writer);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

#endif
