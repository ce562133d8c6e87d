#include "node/core/task/delivery/act_overridden.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"

bool act_can_be_overridden(const struct act_record *record)
{
    return (record->kind == ACT_ADD || record->kind == ACT_REMOVE) && record->user_count > 0 &&
           record->user_count <= ACT_SUBJECTS_MAX && (record->flags & ACT_ERASES) == 0;
}

void act_overridden_read(struct core *core, struct op *op, const struct id *conversation,
                         const struct act_record *record, op_next *next)
{
    COLUMBA_ASSERT(act_can_be_overridden(record));
    uint8_t bytes[ACT_SUBJECTS_MAX * (1 + ID_BYTES)];
    struct writer keys = writer_of(bytes, sizeof(bytes));
    for (size_t i = 0; i < record->user_count; i++) {
        writer_sized(&keys, slice_of(record->users + (i * ID_BYTES), ID_BYTES));
    }
    COLUMBA_ASSERT(!keys.failed);
    const struct message_read query = {.table = TABLE_MEMBER,
                                       .keys = writer_done(&keys),
                                       .limit_rows = record->user_count,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, level_reads(core, conversation), next);
}

/* After a later act that took effect, the member has joined again, or could read for a while. */
static bool is_overridden(uint8_t kind, uint64_t version, struct slice row)
{
    const struct member_row member = member_row_read(row);
    if (kind == ACT_REMOVE) {
        return member.is_in && member.act < version;
    }
    return !member.is_in && member.act == version && !reading_includes(member.reads, version);
}

bool act_overridden_remove(struct op *op, uint64_t version, struct act_record *record)
{
    uint8_t *users = op_allocate(op, record->user_count * (size_t)ID_BYTES);
    if (users == nullptr) {
        return false;
    }
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    bool has_row = packed_reader_next(&reader, &row);
    size_t kept = 0;
    for (size_t i = 0; i < record->user_count; i++) {
        const struct slice user = slice_of(record->users + (i * ID_BYTES), ID_BYTES);
        const bool is_users = has_row && slice_equal(row.clustering, user);
        if (!is_users || !is_overridden(record->kind, version, row.row)) {
            memcpy(users + (kept * ID_BYTES), user.data, ID_BYTES);
            kept++;
        }
        has_row = is_users ? packed_reader_next(&reader, &row) : has_row;
    }
    record->users = users;
    record->user_count = (uint32_t)kept;
    return true;
}
