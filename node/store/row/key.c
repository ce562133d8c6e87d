#include "node/store/row/key.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"

#define TABLE_OFFSET (8u + ID_BYTES)
#define META_NAME_MAX_BYTES 32u

static void key_done(const struct writer *writer, struct key_bytes *key)
{
    COLUMBA_ASSERT(!writer->failed);
    key->size = (uint8_t)writer_done(writer).size;
}

/* Clusterings of the chat's own tables. So many bytes are copied whatever there is: that takes two
 * instructions, and a call of memcpy some twenty. */
#define SHORT_BYTES 32u

/* Without a cursor: every row that is written or read passes here. */
struct key_bytes row_key_encode(const struct row_key *key)
{
    COLUMBA_ASSERT(key->clustering_size <= KEY_CLUSTERING_MAX_BYTES);
    struct key_bytes encoded;
    bytes_put_u64_be(encoded.bytes, key->token);
    memcpy(encoded.bytes + 8, key->partition.bytes, ID_BYTES);
    encoded.bytes[TABLE_OFFSET] = key->table;
    memcpy(encoded.bytes + KEY_PREFIX_BYTES, key->clustering, SHORT_BYTES);
    if (key->clustering_size > SHORT_BYTES) {
        memcpy(encoded.bytes + KEY_PREFIX_BYTES + SHORT_BYTES, key->clustering + SHORT_BYTES,
               key->clustering_size - SHORT_BYTES);
    }
    encoded.size = (uint8_t)(KEY_PREFIX_BYTES + key->clustering_size);
    return encoded;
}

bool row_key_clustering(struct slice bytes, struct slice *out_clustering)
{
    if (bytes.size < KEY_PREFIX_BYTES ||
        !table_clustering_fits(row_key_table(bytes), bytes.size - KEY_PREFIX_BYTES)) {
        return false;
    }
    *out_clustering = slice_of(bytes.data + KEY_PREFIX_BYTES, bytes.size - KEY_PREFIX_BYTES);
    return true;
}

bool row_key_decode(struct slice bytes, struct row_key *out_key)
{
    struct slice clustering;
    if (!row_key_clustering(bytes, &clustering)) {
        return false;
    }
    struct reader reader = reader_of(bytes);
    *out_key = (struct row_key){.clustering_size = (uint8_t)clustering.size};
    out_key->token = reader_u64(&reader);
    out_key->partition = reader_id(&reader);
    out_key->table = reader_u8(&reader);
    memcpy(out_key->clustering, clustering.data, clustering.size);
    return true;
}

uint8_t row_key_table(struct slice bytes)
{
    return bytes.size <= TABLE_OFFSET ? 0 : bytes.data[TABLE_OFFSET];
}

uint32_t clusterings_count(uint8_t table, struct slice sized)
{
    struct reader reader = reader_of(sized);
    uint32_t count = 0;
    for (; reader_left(&reader) > 0; count++) {
        const struct slice clustering = reader_sized(&reader);
        if (reader.failed || !table_clustering_fits(table, clustering.size)) {
            return 0;
        }
    }
    return count;
}

void clustering_of_id(enum table table, const struct id *id, uint8_t out_clustering[ID_BYTES])
{
    const uint8_t flip = table == TABLE_MESSAGE || table == TABLE_PIN ? 0xff : 0;
    for (unsigned i = 0; i < ID_BYTES; i++) {
        out_clustering[i] = id->bytes[i] ^ flip;
    }
}

struct id clustering_to_id(enum table table, const uint8_t clustering[ID_BYTES])
{
    struct id same;
    memcpy(same.bytes, clustering, ID_BYTES);
    struct id id;
    clustering_of_id(table, &same, id.bytes);
    return id;
}

struct key_bytes local_sequence_key(enum local_table table, uint64_t sequence)
{
    COLUMBA_ASSERT(table == LOCAL_OUTBOX || table == LOCAL_ARRIVAL || table == LOCAL_RUNS ||
                   table == LOCAL_TASK || table == LOCAL_CHANGES || table == LOCAL_SWEEP);
    struct key_bytes encoded;
    struct writer writer = writer_of(encoded.bytes, sizeof(encoded.bytes));
    writer_u8(&writer, (uint8_t)table);
    writer_u64(&writer, sequence);
    key_done(&writer, &encoded);
    return encoded;
}

bool local_sequence_key_decode(enum local_table table, struct slice bytes, uint64_t *out_sequence)
{
    struct reader reader = reader_of(bytes);
    bool is_of_table = reader_u8(&reader) == table;
    uint64_t sequence = reader_u64(&reader);
    if (!is_of_table || !reader_is_done(&reader)) {
        return false;
    }
    *out_sequence = sequence;
    return true;
}

struct key_bytes local_log_key(uint64_t token, const struct id *user, uint64_t sequence)
{
    struct key_bytes encoded;
    struct writer writer = writer_of(encoded.bytes, sizeof(encoded.bytes));
    writer_u8(&writer, LOCAL_LOG);
    writer_u64(&writer, token);
    writer_id(&writer, user);
    writer_u64(&writer, sequence);
    key_done(&writer, &encoded);
    return encoded;
}

bool local_log_key_decode(struct slice bytes, struct id *out_user, uint64_t *out_sequence)
{
    struct reader reader = reader_of(bytes);
    bool is_log = reader_u8(&reader) == LOCAL_LOG;
    reader_u64(&reader);
    struct id user = reader_id(&reader);
    uint64_t sequence = reader_u64(&reader);
    if (!is_log || !reader_is_done(&reader)) {
        return false;
    }
    *out_user = user;
    *out_sequence = sequence;
    return true;
}

struct key_bytes local_hint_key(const struct id *host, uint64_t sequence)
{
    struct key_bytes encoded;
    struct writer writer = writer_of(encoded.bytes, sizeof(encoded.bytes));
    writer_u8(&writer, LOCAL_HINT);
    writer_id(&writer, host);
    writer_u64(&writer, sequence);
    key_done(&writer, &encoded);
    return encoded;
}

bool local_hint_key_decode(struct slice bytes, uint64_t *out_sequence)
{
    struct reader reader = reader_of(bytes);
    bool is_hint = reader_u8(&reader) == LOCAL_HINT;
    reader_id(&reader);
    uint64_t sequence = reader_u64(&reader);
    if (!is_hint || !reader_is_done(&reader)) {
        return false;
    }
    *out_sequence = sequence;
    return true;
}

struct key_bytes local_hinted_key(const struct id *host)
{
    struct key_bytes encoded;
    struct writer writer = writer_of(encoded.bytes, sizeof(encoded.bytes));
    writer_u8(&writer, LOCAL_HINTED);
    writer_id(&writer, host);
    key_done(&writer, &encoded);
    return encoded;
}

bool local_hinted_key_decode(struct slice bytes, struct id *out_host)
{
    struct reader reader = reader_of(bytes);
    bool is_hinted = reader_u8(&reader) == LOCAL_HINTED;
    struct id host = reader_id(&reader);
    if (!is_hinted || !reader_is_done(&reader)) {
        return false;
    }
    *out_host = host;
    return true;
}

struct key_bytes tokens_begin_key(uint64_t first)
{
    struct key_bytes key = {.size = sizeof(first)};
    bytes_put_u64_be(key.bytes, first);
    return key;
}

struct key_bytes tokens_end_key(uint64_t last)
{
    if (last != UINT64_MAX) {
        return tokens_begin_key(last + 1);
    }
    struct key_bytes key = {.size = KEY_MAX_BYTES};
    memset(key.bytes, 0xff, sizeof(key.bytes)); /* behind every key */
    return key;
}

uint64_t token_before_key(struct slice end)
{
    COLUMBA_ASSERT(end.size >= sizeof(uint64_t));
    uint64_t token = bytes_get_u64_be(end.data);
    return end.size == sizeof(token) && token > 0 ? token - 1 : token;
}

struct key_bytes local_meta_key(const char *name)
{
    struct slice text = slice_of_text(name);
    COLUMBA_ASSERT(text.size <= META_NAME_MAX_BYTES);
    struct key_bytes encoded;
    struct writer writer = writer_of(encoded.bytes, sizeof(encoded.bytes));
    writer_u8(&writer, LOCAL_META);
    writer_bytes(&writer, text);
    key_done(&writer, &encoded);
    return encoded;
}
