#include "node/store/scan/fingerprint_scan.h"

#include <sodium.h>
#include <stddef.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/store/row/row.h"

#define TABLE_AT (KEY_PREFIX_BYTES - 1u)

_Static_assert(crypto_shorthash_siphashx24_KEYBYTES == ID_BYTES, "an id serves as the key");

bool fingerprint_covers_row(uint8_t table, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    COLUMBA_ASSERT(fingerprint_covers_table(table));
    row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (!column_is_watermark(table, cell.column)) {
            return true;
        }
    }
    return false;
}

uint64_t fingerprint_add_row(uint64_t sum, const struct id *hash_key, struct slice key,
                             struct slice row)
{
    const uint8_t table = row_key_table(key);
    uint8_t cell_key[crypto_shorthash_siphash24_KEYBYTES];
    uint8_t hash[crypto_shorthash_siphash24_BYTES];
    struct row_reader reader;
    struct cell cell;
    COLUMBA_ASSERT(fingerprint_is_sum(sum));
    COLUMBA_ASSERT(fingerprint_covers_table(table));
    crypto_shorthash_siphashx24(cell_key, key.data + TABLE_AT, key.size - TABLE_AT,
                                hash_key->bytes);
    row_reader_init(&reader, row);
    for (const uint8_t *at = reader.reader.at; row_reader_next(&reader, &cell);
         at = reader.reader.at) {
        if (!column_is_watermark(table, cell.column)) {
            crypto_shorthash_siphash24(hash, at, (size_t)(reader.reader.at - at), cell_key);
            sum += bytes_get_u64_be(hash);
        }
    }
    return sum | FINGERPRINT_EMPTY;
}

struct fingerprint_scan {
    const struct read_query *query;
    struct scanned_conversation *current; /* NULL: none has begun */
    uint64_t bytes_before_current;
    uint32_t looked;
    struct fingerprint_chunk chunk;
};

/* The next scan begins at this table of the key's partition. */
static bool scan_stop(struct fingerprint_scan *scan, struct slice key, uint8_t table)
{
    struct key_bytes *next = &scan->chunk.next;
    COLUMBA_ASSERT(key.size >= KEY_PREFIX_BYTES);
    next->size = KEY_PREFIX_BYTES;
    memcpy(next->bytes, key.data, TABLE_AT);
    next->bytes[TABLE_AT] = table;
    return false;
}

static void conversation_begin(struct fingerprint_scan *scan, struct slice key, struct slice row)
{
    struct fingerprint_chunk *chunk = &scan->chunk;
    COLUMBA_ASSERT(chunk->count < FINGERPRINT_SCAN_CONVERSATIONS);
    scan->current = &chunk->conversations[chunk->count];
    scan->bytes_before_current = chunk->bytes_read;
    chunk->count++;
    *scan->current =
        (struct scanned_conversation){.id = row_key_partition(key),
                                      .membership_version = row_membership_version(row),
                                      .fingerprint = FINGERPRINT_EMPTY};
}

static bool is_of_current(const struct fingerprint_scan *scan, struct slice key)
{
    const struct id partition = row_key_partition(key);
    return scan->current != NULL && fingerprint_covers_table(row_key_table(key)) &&
           id_equal(&partition, &scan->current->id);
}

static bool row_visit(void *context, struct slice key, struct slice row)
{
    struct fingerprint_scan *scan = context;
    struct fingerprint_chunk *chunk = &scan->chunk;
    const bool is_full = chunk->bytes_read >= scan->query->limit_bytes ||
                         chunk->count == FINGERPRINT_SCAN_CONVERSATIONS;
    if (key.size < KEY_PREFIX_BYTES) {
        return true;
    }
    if (row_key_table(key) == TABLE_CONVERSATION) {
        if (is_full) {
            return scan_stop(scan, key, TABLE_CONVERSATION);
        }
        conversation_begin(scan, key, row);
    }
    scan->looked++;
    chunk->bytes_read += key.size + row.size;
    if (!is_of_current(scan, key)) {
        return is_full ? scan_stop(scan, key, UINT8_MAX) : true;
    }
    uint64_t *sum = &scan->current->fingerprint;
    if (chunk->bytes_read - scan->bytes_before_current > FINGERPRINT_CONVERSATION_MAX_BYTES) {
        *sum = FINGERPRINT_TOO_LONG;
        return scan_stop(scan, key, UINT8_MAX);
    }
    *sum = fingerprint_add_row(*sum, &scan->query->fingerprint_key, key, row);
    return true;
}

struct scan_result fingerprint_scan_run(struct engine *engine, const struct read_query *query,
                                        enum engine_tier tier, uint8_t *buffer)
{
    COLUMBA_ASSERT(query->limit_bytes > 0); /* else it would never advance */
    struct fingerprint_scan scan = {.query = query};
    const struct engine_scan range = {.space = SPACE_ROWS,
                                      .tier = tier,
                                      .begin = query->begin,
                                      .end = query->end,
                                      .visit = row_visit,
                                      .context = &scan,
                                      .is_read_once = true};
    const enum columba_error error = engine->table->scan(engine, &range);
    if (error != COLUMBA_OK) {
        return (struct scan_result){.error = error};
    }
    const size_t size = offsetof(struct fingerprint_chunk, conversations) +
                        scan.chunk.count * sizeof scan.chunk.conversations[0];
    memcpy(buffer, &scan.chunk, size);
    return (struct scan_result){.packed = slice_of(buffer, size), .looked = scan.looked};
}
