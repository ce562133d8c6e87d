#include "node/core/request/fragment.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/column_setter.h"
#include "node/store/row/message_end.h"
#include "proto/content.h"
#include "proto/change.h"

/* Beside the content: row and cell headers, lengths, key. */
#define ROW_ENVELOPE_BYTES 64u

static void row_pack(struct writer *packed, enum table table, const struct id *clustering,
                     struct slice row)
{
    COLUMBA_ASSERT(row.size > 0 && table_clustering_bytes((uint8_t)table) == ID_BYTES);
    uint8_t bytes[ID_BYTES];
    clustering_of_id(table, clustering, bytes);
    packed_row_write(packed, &(struct packed_row){.table = (uint8_t)table,
                                                  .clustering = slice_of(bytes, ID_BYTES),
                                                  .row = row});
}

/* Empty: no memory. */
static struct slice cells_row(struct core *core, const struct cell *cells, unsigned count)
{
    COLUMBA_ASSERT(count > 0);
    size_t size = 1;
    for (unsigned i = 0; i < count; i++) {
        size += cell_size(&cells[i]);
    }
    uint8_t *bytes = effects_allocate(&core->effects, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct row_writer row;
    row_writer_init(&row, bytes, size);
    for (unsigned i = 0; i < count; i++) {
        row_writer_cell(&row, &cells[i]);
    }
    COLUMBA_ASSERT(!row.writer.failed); /* the cells are in order */
    return row_writer_done(&row);
}

static struct slice cell_row(struct core *core, const struct cell *cell)
{
    return cells_row(core, cell, 1);
}

struct slice fragment_message(struct core *core, const struct id *message, struct slice content,
                              const struct admission *admission, uint64_t *stamp)
{
    COLUMBA_ASSERT(content.size > 0); /* a row without would pass for one that is undecided */
    uint32_t lifetime_s = lifetime_shorter(content_lifetime(content), admission->retention_s);
    struct kept kept;
    *stamp = *stamp != 0 ? *stamp : clock_stamp_above(core, admission->membership_version);
    struct cell cells[2] = {
        {.column = COLUMN_MESSAGE_CONTENT, .timestamp = *stamp, .value = content}};
    if (lifetime_s > 0) {
        cells[1] = kept_cell(content, lifetime_s, &kept);
    }
    struct slice row = cells_row(core, cells, lifetime_s > 0 ? 2 : 1);
    uint8_t *bytes = effects_allocate(&core->effects, row.size + ROW_ENVELOPE_BYTES);
    if (row.size == 0 || bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, row.size + ROW_ENVELOPE_BYTES);
    row_pack(&packed, TABLE_MESSAGE, message, row);
    COLUMBA_ASSERT(!packed.failed && cells[0].timestamp != CONTENT_SETTLED);
    return writer_done(&packed);
}

/* A tombstone's value is the sender, and the record has who deletes. */
static struct cell moderation_mark(struct cell cell, const struct cell *record)
{
    struct change_record change;
    if (cell.column == COLUMN_MESSAGE_DELETED &&
        change_record_decode(record->value, &change) == COLUMBA_OK) {
        cell.timestamp = tombstone_stamp(cell.timestamp, !slice_equal(change.actor, cell.value));
    }
    return cell;
}

static struct slice changed_row(struct core *core, const struct cell *cell,
                                const struct cell *record)
{
    struct change_record change;
    struct column_setter setter;
    struct cell cells[2] = {moderation_mark(*cell, record)};
    const bool has_setter = cell->column == COLUMN_MESSAGE_APPLICATION && cell->value.size > 0 &&
                            core->format >= COLUMN_SETTERS_SINCE &&
                            change_record_decode(record->value, &change) == COLUMBA_OK;
    if (has_setter) {
        setter.user = id_of_name(ID_USER, change.actor);
        cells[1] = column_setter_cell(cell, &setter);
    }
    return cells_row(core, cells, has_setter ? 2 : 1);
}

struct slice fragment_change(struct core *core, const struct id *message, const struct cell *cell,
                             const struct id *change, const struct cell *record,
                             struct slice mentions)
{
    COLUMBA_ASSERT(cell->timestamp == record->timestamp); /* a retry finds the one by the other */
    struct slice row = changed_row(core, cell, record);
    const struct cell record_cells[] = {
        *record,
        {.column = COLUMN_CHANGE_MENTIONS, .timestamp = record->timestamp, .value = mentions}};
    struct slice record_row = cells_row(core, record_cells, mentions.size > 0 ? 2 : 1);
    struct cell pin = {
        .column = COLUMN_PIN_PINNED, .timestamp = cell->timestamp, .value = cell->value};
    bool is_pin = cell->column == COLUMN_MESSAGE_PINNED;
    struct slice pin_row = is_pin ? cell_row(core, &pin) : slice_of(NULL, 0);
    size_t size = row.size + record_row.size + pin_row.size + 3 * (size_t)ROW_ENVELOPE_BYTES;
    uint8_t *bytes = effects_allocate(&core->effects, size);
    if (row.size == 0 || record_row.size == 0 || (is_pin && pin_row.size == 0) || bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, size);
    row_pack(&packed, TABLE_MESSAGE, message, row);
    row_pack(&packed, TABLE_CHANGE, change, record_row);
    if (is_pin) {
        row_pack(&packed, TABLE_PIN, message, pin_row);
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

struct slice fragment_small(struct core *core, enum table table, const struct id *clustering,
                            const struct cell *cells, unsigned count)
{
    COLUMBA_ASSERT(table_clustering_bytes((uint8_t)table) == ID_BYTES);
    struct slice row = cells_row(core, cells, count);
    uint8_t *buffer = effects_allocate(&core->effects, row.size + ROW_ENVELOPE_BYTES);
    if (row.size == 0 || buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(buffer, row.size + ROW_ENVELOPE_BYTES);
    packed_row_write(&packed,
                     &(struct packed_row){.table = (uint8_t)table,
                                          .clustering = slice_of(clustering->bytes, ID_BYTES),
                                          .row = row});
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

void fragment_write(struct core *core, struct op *op, const struct partition *partition,
                    const struct small_write *small, op_next *done)
{
    const struct packed_row row = {(uint8_t)small->table, small->clustering,
                                   cells_row(core, small->cells, small->count)};
    uint8_t *space = effects_allocate(&core->effects, packed_row_size(&row));
    if (row.row.size == 0 || space == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct writer out = writer_of(space, packed_row_size(&row));
    packed_row_write(&out, &row);
    const struct message_write write = {.packed = writer_done(&out),
                                        .outbox_kind = small->event_kind,
                                        .outbox_message = small->event_message};
    write_start(core, op, partition, &write, level_for_writing(core, op, &partition->id), done);
}
