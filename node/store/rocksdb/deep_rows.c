#include "node/store/rocksdb/deep_rows.h"

#include <string.h>

/* A large row with small changes waits for more of them: writing it anew costs at most so many
 * times what they did. */
#define REWRITE_FACTOR_MAX 4u

void deep_rows_init(struct deep_rows *rows)
{
    *rows = (struct deep_rows){.mutex = PTHREAD_MUTEX_INITIALIZER};
}

void deep_rows_clear(struct deep_rows *rows)
{
    pthread_mutex_destroy(&rows->mutex);
}

static bool is_noted(const struct deep_rows *rows, struct slice key)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        if (slice_equal(key_slice(&rows->keys[i]), key)) {
            return true;
        }
    }
    return false;
}

void deep_rows_tell(struct deep_rows *rows, const struct merged_row *row)
{
    if (row->versions < DEEP_VERSIONS || row->bytes > REWRITE_FACTOR_MAX * row->versions_bytes ||
        row->key.size > KEY_MAX_BYTES) {
        return;
    }
    pthread_mutex_lock(&rows->mutex);
    if (rows->count < DEEP_ROWS_MAX && !is_noted(rows, row->key)) {
        struct key_bytes *key = &rows->keys[rows->count++];
        key->size = (uint8_t)row->key.size;
        memcpy(key->bytes, row->key.data, row->key.size);
    }
    pthread_mutex_unlock(&rows->mutex);
}

bool deep_rows_has_any(struct deep_rows *rows)
{
    pthread_mutex_lock(&rows->mutex);
    bool has_any = rows->count > 0;
    pthread_mutex_unlock(&rows->mutex);
    return has_any;
}

bool deep_rows_take(struct deep_rows *rows, struct key_bytes *out_key)
{
    pthread_mutex_lock(&rows->mutex);
    bool has_one = rows->count > 0;
    if (has_one) {
        *out_key = rows->keys[--rows->count];
    }
    pthread_mutex_unlock(&rows->mutex);
    return has_one;
}
