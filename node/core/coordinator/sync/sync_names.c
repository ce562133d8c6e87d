#include "node/core/coordinator/sync/sync_names.h"

#include "base/assert.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/state.h"

static uint32_t named_count(const struct act_record *act)
{
    return act->user_count < SYNC_NAMES_MAX ? act->user_count : SYNC_NAMES_MAX;
}

bool sync_act_take(struct op *op, const struct id *conversation, const struct packed_row *row)
{
    struct sync *sync = op->request;
    struct act_record act;
    struct cell cell;
    struct slice users;
    if (!row_find(row->row, COLUMN_CHANGE_ACT, &cell) ||
        act_record_decode(cell.value, &act) != COLUMBA_OK) {
        return true;
    }
    if (!op_keep(op, slice_of(act.users, named_count(&act) * sizeof(struct id)), &users)) {
        return false;
    }
    for (uint32_t i = sync->wanted; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        if (item->awaits == TABLE_CHANGE && id_equal(&item->event.conversation, conversation) &&
            slice_equal(row->clustering, slice_of(item->subject.bytes, ID_BYTES))) {
            /* An erasure names nobody: former members hear of it too. */
            item->act =
                (struct act_record){.kind = act.kind,
                                    .flags = act.flags,
                                    .users = (act.flags & ACT_ERASES) != 0 ? NULL : users.data,
                                    .user_count = act.kind == ACT_SET ? 0 : act.user_count};
            item->erased = (act.flags & ACT_ERASES) != 0 && act.user_count == 1
                               ? (const struct id *)(const void *)users.data
                               : NULL;
        }
    }
    return true;
}

bool sync_names_are_due(const struct sync_item *item)
{
    return item->act.user_count > 0 && item->act.users != NULL && !item->is_hidden;
}

void sync_names_read(struct core *core, struct op *op, const struct sync_item *item, op_next *done)
{
    COLUMBA_ASSERT(sync_names_are_due(item));
    uint8_t buffer[SYNC_NAMES_MAX * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    for (size_t i = 0; i < named_count(&item->act); i++) {
        writer_sized(&keys, slice_of(item->act.users + i * ID_BYTES, ID_BYTES));
    }
    const struct message_read query = {.table = TABLE_MEMBER,
                                       .flags = READ_IGNORES_WATERMARKS,
                                       .keys = writer_done(&keys),
                                       .limit_rows = named_count(&item->act),
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition =
        partition_conversation(&core->cluster, &item->event.conversation);
    shared_read_start(core, op, &partition, &query,
                      cluster_device_level(&core->cluster, &partition.id), done);
}

bool sync_names_take(struct op *op, struct sync_item *item)
{
    uint8_t *buffer = op_allocate(op, op->read->packed.size + 1);
    if (buffer == NULL) {
        return false;
    }
    struct writer names = writer_of(buffer, op->read->packed.size + 1);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        const struct member_row member = member_row_read(row.row);
        if (member.is_known) {
            writer_sized(&names, member.name);
        }
    }
    COLUMBA_ASSERT(!names.failed);
    item->names = writer_done(&names);
    item->row_bytes = item->names.size;
    item->act.users = NULL;
    return true;
}
