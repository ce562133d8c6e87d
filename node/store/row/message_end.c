#include "node/store/row/message_end.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/id.h"
#include "node/store/row/key.h"

static const uint8_t passed[] = {ROW_FORMAT};
static const struct slice none = {0};

static void body_name(struct slice content, uint8_t out_name[SUBKEY_BODY_BYTES])
{
    const struct id id = id_of_bytes(content);
    memcpy(out_name, id.bytes, SUBKEY_BODY_BYTES);
}

struct cell kept_cell(struct slice content, uint32_t lifetime_s, struct kept *room)
{
    body_name(content, room->body);
    bytes_put_u32_be(room->seconds, ~lifetime_s);
    return (struct cell){.column = COLUMN_MESSAGE_KEPT,
                         .subkey = slice_of(room->body, sizeof(room->body)),
                         .value = slice_of(room->seconds, sizeof(room->seconds))};
}

static bool is_about(const struct cell *kept, const uint8_t name[SUBKEY_BODY_BYTES])
{
    return slice_equal(kept->subkey, slice_of(name, SUBKEY_BODY_BYTES));
}

static const uint8_t lost[] = {0xff, 0xff, 0xff, 0xff}; /* KEPT_LOST */

static bool is_lost(const struct cell *kept)
{
    return slice_equal(kept->value, slice_of(lost, sizeof(lost)));
}

/* At least one, for none would be for ever. */
static uint32_t seconds_of(const struct cell *kept)
{
    return is_lost(kept) ? 1 : ~bytes_get_u32_be(kept->value.data);
}

uint32_t kept_decode(struct slice content, const struct cell *kept)
{
    uint8_t name[SUBKEY_BODY_BYTES];
    body_name(content, name);
    return is_about(kept, name) ? seconds_of(kept) : 0;
}

#define X(table, name, number, rule, least, most, subkey)                                          \
    _Static_assert(TABLE_##table != TABLE_MESSAGE || (number) <= COLUMN_MESSAGE_SETTER,            \
                   "a later column would hide the TTL from may_have_kept");
SCHEMA_COLUMNS(X)
#undef X

static bool may_end_with(struct slice row, uint8_t column, uint8_t value_bytes)
{
    /* column, flags, stamp, size, sub-key, size, value */
    const size_t cell_bytes = 1 + 1 + 8 + 1 + SUBKEY_BODY_BYTES + 1 + (size_t)value_bytes;
    if (row.size <= cell_bytes) {
        return false;
    }
    const uint8_t *cell = row.data + row.size - cell_bytes;
    return cell[0] == column && cell[1] == 1 && cell[10] == SUBKEY_BODY_BYTES &&
           cell[11 + SUBKEY_BODY_BYTES] == value_bytes;
}

/* Only SETTER can follow KEPT, and each has cells of one size. Most rows have neither, and are told
 * by a look at their last bytes. */
static bool may_have_kept(struct slice row)
{
    return may_end_with(row, COLUMN_MESSAGE_KEPT, sizeof(uint32_t)) ||
           may_end_with(row, COLUMN_MESSAGE_SETTER, ID_BYTES);
}

/* The cell of KEPT about this content; false: there is none. */
static bool kept_find(struct slice row, struct slice content, struct cell *out_kept)
{
    struct row_reader reader;
    struct cell cell;
    uint8_t name[SUBKEY_BODY_BYTES];
    bool is_read = row_reader_init(&reader, row);
    body_name(content, name);
    while (is_read && row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MESSAGE_KEPT && is_about(&cell, name)) {
            *out_kept = cell;
            return true;
        }
    }
    return false;
}

/* The cells of KEPT alone; where one body is the message's all others are told to have lost. */
static struct slice kept_copy(struct slice row, struct slice its_body, uint8_t *buffer)
{
    struct row_reader reader;
    struct row_writer writer;
    struct cell cell;
    uint32_t bodies = 0;
    bool is_read = row_reader_init(&reader, row);
    row_writer_init(&writer, buffer, LEFT_BYTES);
    while (is_read && bodies < LEFT_BODIES_MAX && row_reader_next(&reader, &cell)) {
        if (cell.column != COLUMN_MESSAGE_KEPT) {
            continue;
        }
        if (its_body.size > 0 && !slice_equal(cell.subkey, its_body)) {
            cell.value = slice_of(lost, sizeof(lost));
        }
        row_writer_cell(&writer, &cell);
        bodies++;
    }
    COLUMBA_ASSERT(!writer.writer.failed);
    return row_writer_done(&writer);
}

uint32_t kept_of(struct slice row)
{
    struct cell kept, content;
    bool has_one = may_have_kept(row) && row_find(row, COLUMN_MESSAGE_CONTENT, &content) &&
                   kept_find(row, content.value, &kept);
    return has_one ? seconds_of(&kept) : 0;
}

/* Without a body: it was forgotten, whatever was written to it since. The row's last bytes may be
 * a value of a member's choice, so the cell itself has to be there. */
static bool is_without_body(struct slice row)
{
    struct cell cell;
    return may_have_kept(row) && !row_find(row, COLUMN_MESSAGE_CONTENT, &cell) &&
           row_find(row, COLUMN_MESSAGE_KEPT, &cell);
}

enum message_end message_end_of(const struct id *message, struct slice row, uint64_t unix_ms)
{
    struct cell cell;
    if (row_find(row, COLUMN_MESSAGE_DELETED, &cell)) {
        return MESSAGE_IS_DELETED;
    }
    uint32_t kept_s = kept_of(row);
    bool is_over = kept_s > 0 && message_id_unix_ms(message) + kept_s * UINT64_C(1000) <= unix_ms;
    return is_over || is_without_body(row) ? MESSAGE_IS_OVER : MESSAGE_LASTS;
}

bool stored_row_is_over(struct slice key, struct slice row, uint64_t unix_ms)
{
    struct row_key decoded;
    if (row_key_table(key) != TABLE_MESSAGE || !may_have_kept(row) ||
        !row_key_decode(key, &decoded)) {
        return false;
    }
    struct id message = clustering_to_id(TABLE_MESSAGE, decoded.clustering);
    return message_end_of(&message, row, unix_ms) == MESSAGE_IS_OVER;
}

bool packed_row_is_over(const struct packed_row *row, uint64_t unix_ms)
{
    if (row->table != TABLE_MESSAGE || !may_have_kept(row->row)) {
        return false;
    }
    COLUMBA_ASSERT(row->clustering.size == ID_BYTES);
    const struct id message = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
    return message_end_of(&message, row->row, unix_ms) == MESSAGE_IS_OVER;
}

bool stored_row_is_mortal(struct slice key, struct slice row)
{
    return row_key_table(key) == TABLE_MESSAGE && may_have_kept(row) && !message_is_left(row);
}

/* Where its body was settled to be the message's, the others that it tells of were not. */
struct slice message_left(struct slice row, uint8_t *buffer)
{
    struct cell content, own;
    if (message_is_left(row)) {
        return row;
    }
    bool is_known = row_find(row, COLUMN_MESSAGE_CONTENT, &content) &&
                    content.timestamp == CONTENT_SETTLED && kept_find(row, content.value, &own) &&
                    !is_lost(&own);
    return kept_copy(row, is_known ? own.subkey : none, buffer);
}

struct slice message_bodies(struct slice row, uint8_t *buffer)
{
    return kept_copy(row, none, buffer);
}

/* Cells come by their columns, and that of KEPT is the highest. */
bool message_is_left(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    return may_have_kept(row) && row_reader_init(&reader, row) && row_reader_next(&reader, &cell) &&
           cell.column == COLUMN_MESSAGE_KEPT;
}

bool message_left_had(struct slice row, struct slice content)
{
    struct cell kept;
    return message_is_left(row) && kept_find(row, content, &kept) && !is_lost(&kept);
}

struct slice message_row_passed(void)
{
    return slice_of(passed, sizeof(passed));
}

bool message_row_is_passed(struct slice row)
{
    return slice_equal(row, message_row_passed());
}
