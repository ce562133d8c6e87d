#include "node/core/coordinator/records/user_bars.h"

#include "base/assert.h"
#include "node/core/machine/suspension.h"
#include "node/store/row/row.h"
#include "proto/device_keys.h"
#include "ring/token.h"

/* A public key and a device. */
constexpr size_t BINDING_KEY_BYTES = KEY_PREFIX_BYTES + DEVICE_KEYS_PIN_BYTES - 1 + ID_BYTES;

static struct key_bytes key_make(const struct id *user, struct slice clustering)
{
    struct row_key key = {.partition = device_keys_partition(user),
                          .table = TABLE_WIDE,
                          .clustering_size = (uint8_t)clustering.size};
    key.token = token_of_partition(PARTITION_WIDE, &key.partition);
    memcpy(key.clustering, clustering.data, clustering.size);
    return row_key_encode(&key);
}

static void cell_set(struct small_row *row, const struct cell *cell)
{
    struct row_writer writer;
    row_writer_init(&writer, row->bytes, sizeof row->bytes);
    row_writer_cell(&writer, cell);
    COLUMBA_ASSERT(!writer.writer.failed);
    row->size = (uint8_t)row_writer_done(&writer).size;
}

bool bar_companion_make(struct slice key, struct slice row, struct small_row *out_companion)
{
    struct cell cell;
    struct row_key decoded;
    if (row_key_table(key) != TABLE_POSITION || !row_key_decode(key, &decoded)) {
        return false;
    }
    if (row_marks_erased_user(decoded.clustering, row)) {
        const uint8_t mark = WIDE_IS_SET;
        out_companion->key = key_make(&decoded.partition, device_keys_suspension());
        cell_set(out_companion, &(struct cell){.column = COLUMN_WIDE_LAST,
                                               .subkey = slice_of_text(DEVICE_KEYS_ERASED_COLUMN),
                                               .timestamp = 1,
                                               .value = slice_of(&mark, 1)});
        return true;
    }
    if (row_find(row, COLUMN_POSITION_SUSPENDED, &cell)) {
        const uint8_t mark = cell.value.data[0] != 0 ? WIDE_IS_SET : WIDE_IS_REMOVED;
        out_companion->key = key_make(&decoded.partition, device_keys_suspension());
        cell_set(out_companion, &(struct cell){.column = COLUMN_WIDE_LAST,
                                               .subkey = slice_of_text("suspended"),
                                               .timestamp = cell.timestamp,
                                               .value = slice_of(&mark, 1)});
        return true;
    }
    if (row_find(row, COLUMN_POSITION_UNLINKED, &cell)) {
        decoded.table = TABLE_DEVICE;
        out_companion->key = row_key_encode(&decoded);
        cell_set(out_companion,
                 &(struct cell){.column = COLUMN_DEVICE_PUSH, .timestamp = UINT64_MAX});
        return true;
    }
    return false;
}

static bool id_column_find(struct slice row, const char *name, struct cell *out_cell)
{
    struct row_reader reader;
    const bool is_row = row_reader_init(&reader, row);
    /* Such a row has two cells, and every write of an application's row comes by here. */
    for (unsigned i = 0; is_row && i < 2 && row_reader_next(&reader, out_cell); i++) {
        if (out_cell->column == COLUMN_WIDE_LAST &&
            slice_equal(out_cell->subkey, slice_of_text(name))) {
            return out_cell->value.size == 1 + ID_BYTES && out_cell->value.data[0] == WIDE_IS_SET;
        }
    }
    return false;
}

/* An application's row cannot pass, because no table has the name that this partition hashes. */
static bool user_find(struct slice key, struct slice row, struct id *out_user)
{
    struct cell cell;
    struct id user;
    if (key.size > BINDING_KEY_BYTES || row_key_table(key) != TABLE_WIDE ||
        !id_column_find(row, DEVICE_KEYS_USER_COLUMN, &cell)) {
        return false;
    }
    memcpy(user.bytes, cell.value.data + 1, ID_BYTES);
    const struct id partition = row_key_partition(key);
    struct id expected = device_keys_partition(&user);
    id_keyspace_set(&expected, id_keyspace(&partition));
    if (!id_equal(&expected, &partition)) {
        return false;
    }
    id_keyspace_set(&user, id_keyspace(&partition));
    *out_user = user;
    return true;
}

/* A session binds a key to its device. An unlink binds one only to device zero. */
bool key_row_is_of_unlink(struct slice key, struct slice row)
{
    static const uint8_t no_device[ID_BYTES];
    struct id user;
    const bool is_of_session = key.size == BINDING_KEY_BYTES &&
                               memcmp(key.data + key.size - ID_BYTES, no_device, ID_BYTES) != 0;
    return !is_of_session && user_find(key, row, &user);
}

bool key_row_move(struct slice key, struct slice row, struct small_row *out_moved)
{
    struct id user;
    struct cell device;
    struct cell owner;
    struct row_writer writer;
    uint8_t value[1 + ID_BYTES] = {WIDE_IS_SET};
    if (!user_find(key, row, &user) || !id_column_find(row, DEVICE_KEYS_COLUMN, &device) ||
        !id_column_find(row, DEVICE_KEYS_USER_COLUMN, &owner)) {
        return false;
    }
    memcpy(value + 1, user.bytes, ID_BYTES);
    owner.value = slice_of(value, sizeof value);
    out_moved->key =
        key_make(&user, slice_of(key.data + KEY_PREFIX_BYTES, key.size - KEY_PREFIX_BYTES));
    row_writer_init(&writer, out_moved->bytes, sizeof out_moved->bytes);
    row_writer_cell(&writer, &device);
    row_writer_cell(&writer, &owner);
    COLUMBA_ASSERT(!writer.writer.failed);
    out_moved->size = (uint8_t)row_writer_done(&writer).size;
    return true;
}
