#include "node/core/coordinator/sync/device_row.h"

#include "base/bytes.h"
#include "base/cursor.h"
#include "base/hlc.h"
#include "node/store/row/erased.h"
#include "node/store/row/schema.h"

static void cell_show(const struct cell *cell, struct device_row *row)
{
    struct reader reader = reader_of(cell->value);
    switch (cell->column) {
    case COLUMN_POSITION_CONFIRMED:
        row->confirmed = cell->value;
        break;
    case COLUMN_POSITION_SEEN:
        row->seen_ms = reader_u64(&reader);
        (void)reader_u64(&reader); /* of two in one millisecond the later session wins */
        const uint8_t presence = reader_u8(&reader);
        row->has_lapsed = presence == DEVICE_HAS_LAPSED;
        row->is_there = presence == DEVICE_IS_THERE || row->has_lapsed;
        break;
    case COLUMN_POSITION_NAME:
        row->name = cell->value;
        row->loaded_ms = hlc_unix_ms(cell->timestamp);
        break;
    case COLUMN_POSITION_UNLINKED:
        row->unlinked_ms = reader_u64(&reader);
        break;
    case COLUMN_ERASED:
        row->unlinked_ms = 1; /* the time is not kept */
        break;
    case COLUMN_POSITION_CAUGHT_UP:
        row->caught_up_ms = reader_u64(&reader);
        break;
    default:
        break;
    }
}

bool device_row_show(const struct packed_row *packed, struct device_row *out_row)
{
    struct device_row row = {.seen_ms = 0};
    struct row_reader reader;
    struct cell cell;
    if (!id_from_slice(packed->clustering, &row.device) || !row_reader_init(&reader, packed->row)) {
        return false;
    }
    while (row_reader_next(&reader, &cell)) {
        cell_show(&cell, &row);
    }
    *out_row = row;
    return true;
}

bool device_is_linked(const struct device_row *row)
{
    return row->confirmed.size > 0 && row->unlinked_ms == 0;
}

bool device_token_find(struct slice row, struct device_token *out_token)
{
    struct cell cell;
    if (!row_find(row, COLUMN_DEVICE_PUSH, &cell)) {
        return false;
    }
    struct reader reader = reader_of(cell.value);
    struct device_token found = {.registered = cell.timestamp};
    found.user = reader_sized(&reader);
    found.device = reader_sized(&reader);
    found.token = reader_sized(&reader);
    if (reader.failed || found.token.size == 0) {
        return false;
    }
    *out_token = found;
    return true;
}
