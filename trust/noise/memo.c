#include "trust/noise/memo.h"

#include <sodium.h>

#include "base/bytes.h"

struct memo_name memo_name_of(enum memo_purpose purpose, const struct slice *parts, size_t count)
{
    const uint8_t first = (uint8_t)purpose;
    struct memo_name name;
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof name.bytes);
    crypto_generichash_update(&state, &first, 1);
    for (size_t i = 0; i < count; i++) {
        crypto_generichash_update(&state, parts[i].data, parts[i].size);
    }
    crypto_generichash_final(&state, name.bytes, sizeof name.bytes);
    return name;
}

static struct memo_row *ways_of(const struct memo *memo, const struct memo_name *name)
{
    return &memo->rows[bytes_get_u64_be(name->bytes) % (memo->count / MEMO_WAYS) * MEMO_WAYS];
}

static struct memo_row *row_find(struct memo_row *ways, const struct memo_name *name)
{
    for (unsigned i = 0; i < MEMO_WAYS; i++) {
        if (memcmp(&ways[i].name, name, sizeof *name) == 0) {
            return &ways[i];
        }
    }
    return NULL;
}

const uint8_t *memo_find(const struct memo *memo, const struct memo_name *name)
{
    const struct memo_row *row = memo == NULL ? NULL : row_find(ways_of(memo, name), name);
    return row == NULL ? NULL : row->value;
}

void memo_keep(struct memo *memo, const struct memo_name *name, const uint8_t *value)
{
    static const struct memo_name unused;
    if (memo == NULL) {
        return;
    }
    struct memo_row *ways = ways_of(memo, name);
    struct memo_row *row = row_find(ways, name);
    if (row == NULL) {
        row = row_find(ways, &unused);
    }
    if (row == NULL) {
        row = &ways[memo->replaced++ % MEMO_WAYS];
    }
    row->name = *name;
    memcpy(row->value, value, sizeof row->value);
}

void memo_wipe(struct memo *memo)
{
    if (memo->rows != NULL) {
        sodium_memzero(memo->rows, memo->count * sizeof *memo->rows);
    }
}
