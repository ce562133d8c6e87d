#include "proto/change.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"

#define CHANGE_FORMAT 1u
#define EDIT_HISTORY_FORMAT 2u

size_t change_record_size(const struct change_record *record)
{
    return 2 + ID_BYTES + varint_size(record->actor.size) + record->actor.size;
}

void change_record_encode(const struct change_record *record, uint8_t *out_bytes)
{
    size_t size = change_record_size(record);
    struct writer writer = writer_of(out_bytes, size);
    writer_u8(&writer, CHANGE_FORMAT);
    writer_u8(&writer, record->kind);
    writer_id(&writer, &record->message);
    writer_sized(&writer, record->actor);
    COLUMBA_ASSERT(writer_done(&writer).size == size);
}

enum columba_error change_record_decode(struct slice bytes, struct change_record *out_record)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    struct change_record record = {.kind = reader_u8(&reader)};
    record.message = reader_id(&reader);
    record.actor = reader_sized(&reader);
    if (!reader_is_done(&reader) || format != CHANGE_FORMAT || record.kind == 0 ||
        name_problem(record.actor) != NULL) {
        return ERR_MALFORMED;
    }
    *out_record = record;
    return COLUMBA_OK;
}

size_t edit_size(const struct edit *edit)
{
    return 1 + varint_size(edit->number) + edit->content.size;
}

void edit_encode(const struct edit *edit, uint8_t *out_bytes)
{
    size_t size = edit_size(edit);
    struct writer writer = writer_of(out_bytes, size);
    writer_u8(&writer, CHANGE_FORMAT);
    writer_varint(&writer, edit->number);
    writer_bytes(&writer, edit->content);
    COLUMBA_ASSERT(writer_done(&writer).size == size);
}

static enum columba_error plain_edit_decode(struct slice bytes, struct edit *out_edit)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    struct edit edit = {.number = reader_varint(&reader)};
    if (reader.failed || format != CHANGE_FORMAT || edit.number == 0) {
        return ERR_MALFORMED;
    }
    edit.content = slice_of(reader.at, reader_left(&reader));
    *out_edit = edit;
    return COLUMBA_OK;
}

enum columba_error edit_decode(struct slice bytes, struct edit *out_edit)
{
    return plain_edit_decode(edit_history_decode(bytes).latest, out_edit);
}

struct edit_history edit_history_decode(struct slice bytes)
{
    struct reader reader = reader_of(bytes);
    const uint8_t format = reader_u8(&reader);
    const uint8_t lacks_some = reader_u8(&reader);
    const struct slice earlier = reader_sized(&reader);
    if (format == EDIT_HISTORY_FORMAT && lacks_some <= 1 && !reader.failed) {
        return (struct edit_history){.latest = slice_of(reader.at, reader_left(&reader)),
                                     .earlier = earlier,
                                     .lacks_some = lacks_some != 0};
    }
    struct edit edit;
    const bool is_later = plain_edit_decode(bytes, &edit) == COLUMBA_OK && edit.number > 1;
    return (struct edit_history){.latest = bytes, .lacks_some = is_later};
}

bool edit_history_next(struct reader *earlier, uint64_t *out_timestamp, struct slice *out_edit)
{
    const uint64_t timestamp = reader_u64(earlier);
    const struct slice edit = reader_sized(earlier);
    if (earlier->failed) {
        return false;
    }
    *out_timestamp = timestamp;
    *out_edit = edit;
    return true;
}

void edit_history_write(struct writer *writer, const struct edit_history *stored,
                        uint64_t replaced_timestamp, const struct edit *edit)
{
    const size_t capacity = (size_t)(writer->end - writer->at);
    const size_t least = EDIT_HISTORY_OVERHEAD_BYTES + edit_size(edit);
    const size_t room = capacity > least ? capacity - least : 0;
    const bool is_wanted = replaced_timestamp != 0;
    const bool is_kept = is_wanted && stored->latest.size <= room;
    const size_t kept_bytes = is_kept ? stored->latest.size : 0;

    /* Without the replaced edit, an older one would pass for the last that its readers saw. */
    struct slice earlier = is_wanted && !is_kept ? slice_of(NULL, 0) : stored->earlier;
    while (earlier.size + kept_bytes > room) {
        struct reader reader = reader_of(earlier);
        uint64_t timestamp;
        struct slice oldest;
        const bool is_read = edit_history_next(&reader, &timestamp, &oldest);
        earlier = slice_of(reader.at, is_read ? reader_left(&reader) : 0);
    }
    const bool lacks_some =
        stored->lacks_some || is_wanted != is_kept || earlier.size != stored->earlier.size;
    const size_t added = is_kept ? sizeof(uint64_t) + varint_size(kept_bytes) + kept_bytes : 0;
    if (capacity >= least) {
        writer_u8(writer, EDIT_HISTORY_FORMAT);
        writer_u8(writer, lacks_some ? 1 : 0);
        writer_varint(writer, earlier.size + added);
        writer_bytes(writer, earlier);
    }
    if (is_kept) {
        writer_u64(writer, replaced_timestamp);
        writer_sized(writer, stored->latest);
    }
    writer_u8(writer, CHANGE_FORMAT);
    writer_varint(writer, edit->number);
    writer_bytes(writer, edit->content);
}

void mark_reader_init(struct mark_reader *marks, struct slice bytes)
{
    marks->reader = reader_of(bytes);
}

void mark_write(const struct mark *mark, struct writer *writer)
{
    writer_u8(writer, mark->kind);
    writer_u8(writer, 1);
    writer_u64(writer, 0);
    writer_sized(writer, mark->key);
    writer_varint(writer, mark->value.size == 0 ? 0 : 1 + mark->value.size);
    if (mark->value.size > 0) {
        writer_u8(writer, mark->is_sealed ? MARK_SEALED : 0);
        writer_bytes(writer, mark->value);
    }
}

bool mark_next(struct mark_reader *marks, struct mark *out_mark)
{
    struct reader *reader = &marks->reader;
    if (reader->failed || reader->at == reader->end) {
        return false;
    }
    struct mark mark = {.kind = reader_u8(reader)};
    uint8_t flags = reader_u8(reader);
    (void)reader_u64(reader);
    mark.key = reader_sized(reader);
    struct slice stored = reader_sized(reader);
    bool is_known = mark.kind == MARK_REACTION || mark.kind == MARK_COLUMN;
    bool is_valid = flags == 1 && is_known && mark.key.size > 0 &&
                    (mark.kind != MARK_REACTION || mark.key.size == ID_BYTES) &&
                    (stored.size == 0 || (stored.data[0] & ~MARK_SEALED) == 0);
    if (reader->failed || !is_valid) {
        reader->failed = true;
        return false;
    }
    if (stored.size > 0) {
        mark.is_sealed = (stored.data[0] & MARK_SEALED) != 0;
        mark.value = slice_of(stored.data + 1, stored.size - 1);
    }
    *out_mark = mark;
    return true;
}

bool mark_reader_failed(const struct mark_reader *marks)
{
    return marks->reader.failed;
}
