#include "node/core/replica/log/log_rows.h"

#include "node/core/replica/log/user_log.h"
#include "proto/message_replica.h"

void log_rows_begin(struct log_rows_reader *reader, struct slice packed)
{
    *reader =
        (struct log_rows_reader){.rows = reader_of(packed), .row = reader_of(slice_of(NULL, 0))};
}

/* Returns the Unix seconds at which the row was folded. */
static uint32_t head_read(struct reader *row)
{
    const uint8_t format = reader_u8(row);
    const uint32_t folded_s = reader_u32(row);
    row->failed = row->failed || format != USER_LOG_ROW_FORMAT;
    return folded_s;
}

uint64_t log_row_unix_ms(struct slice value)
{
    struct reader row = reader_of(value);
    uint64_t folded_s = head_read(&row);
    return row.failed ? 0 : folded_s * 1000;
}

static struct log_rows_event event_read(struct reader *row)
{
    struct log_rows_event event = {.kind = reader_u8(row)};
    event.flags = reader_u8(row);
    event.conversation = reader_id(row);
    event.message = reader_id(row);
    return event;
}

bool log_row_events(struct slice value, struct slice *out_events)
{
    struct reader row = reader_of(value);
    (void)head_read(&row);
    *out_events = slice_of(row.at, reader_left(&row));
    return !row.failed && out_events->size % LOG_EVENT_BYTES == 0;
}

bool log_row_is_of_channel(struct slice value, const struct id *owner)
{
    struct reader row = reader_of(value);
    (void)head_read(&row);
    struct log_rows_event event = event_read(&row);
    return !row.failed && id_equal(&event.conversation, owner);
}

static bool row_begin(struct log_rows_reader *reader)
{
    reader->sequence = reader_u64(&reader->rows);
    reader->row = reader_of(reader_sized(&reader->rows));
    reader->place = 0;
    (void)head_read(&reader->row);
    reader->failed = reader->rows.failed || reader->row.failed;
    return !reader->failed;
}

bool log_rows_next(struct log_rows_reader *reader, struct log_rows_event *out_event)
{
    while (!reader->failed && reader_left(&reader->row) == 0) {
        if (reader_left(&reader->rows) == 0 || !row_begin(reader)) {
            return false;
        }
    }
    struct log_rows_event event = event_read(&reader->row);
    event.sequence = reader->sequence;
    event.place = reader->place++;
    reader->failed = reader->failed || reader->row.failed;
    *out_event = event;
    return !reader->failed;
}

bool log_rows_are_valid(struct slice packed, uint64_t after, uint64_t up_to)
{
    struct log_rows_reader reader;
    struct log_rows_event event;
    uint64_t newest = after;
    log_rows_begin(&reader, packed);
    while (log_rows_next(&reader, &event)) {
        bool is_new_row = event.place == 0;
        if (event.sequence > up_to || (is_new_row && event.sequence <= newest)) {
            return false;
        }
        newest = event.sequence;
    }
    return !reader.failed;
}
