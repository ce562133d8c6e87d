#include "node/core/coordinator/members/contact.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"
#include "node/store/row/row.h"

void contact_read(struct core *core, struct op *op, const struct id *user, const struct id *other,
                  enum consistency level, op_next *next)
{
    uint8_t buffer[2 * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    int order = id_compare(user, other);
    writer_sized(&keys, slice_of((order < 0 ? user : other)->bytes, ID_BYTES));
    if (order != 0) {
        writer_sized(&keys, slice_of((order < 0 ? other : user)->bytes, ID_BYTES));
    }
    const struct message_read query = {.table = TABLE_CONTACT,
                                       .keys = writer_done(&keys),
                                       .limit_rows = 2,
                                       .limit_bytes = PAGE_MAX_BYTES};
    struct partition partition = partition_user(&core->cluster, user);
    read_start(core, op, &partition, &query, level, next);
}

struct contact contact_of_row(struct slice row)
{
    struct cell cell;
    if (!row_find(row, COLUMN_CONTACT_RULE, &cell) || cell.value.size != 1 ||
        cell.value.data[0] > CONTACT_BLOCKED) {
        return (struct contact){.rule = CONTACT_UNSET, .is_erased = row_is_erased(row)};
    }
    return (struct contact){.rule = (enum contact_rule)cell.value.data[0], .stamp = cell.timestamp};
}

struct contact contact_found(const struct op *op, const struct id *other)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct contact own = {.rule = CONTACT_UNSET};
    enum contact_rule of_strangers = CONTACT_UNSET;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        if (slice_equal(row.clustering, slice_of(other->bytes, ID_BYTES))) {
            own = contact_of_row(row.row);
            own.row = row.row;
        } else {
            of_strangers = contact_of_row(row.row).rule;
        }
    }
    own.is_stranger = own.rule == CONTACT_UNSET;
    own.rule = own.is_stranger ? of_strangers : own.rule;
    return own;
}

bool contact_found_block(const struct op *op, const struct id *other)
{
    const struct contact contact = contact_found(op, other);
    return contact.rule == CONTACT_BLOCKED && !contact.is_stranger;
}

bool contact_found_erasure(const struct op *op, const struct id *user)
{
    struct packed_reader reader;
    struct packed_row row;
    bool is_erased = false;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        is_erased |=
            slice_equal(row.clustering, slice_of(user->bytes, ID_BYTES)) && row_is_erased(row.row);
    }
    return is_erased;
}
