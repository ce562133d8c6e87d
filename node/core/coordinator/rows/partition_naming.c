#include "node/core/coordinator/rows/partition_naming.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/store/row/partition_row.h"
#include "proto/tables/table_name.h"

/* In the time for which a name is kept without a write. */
#define DAYS_KEPT 60U

/* When the current day began. It is the same on all coordinators, so replicas rarely differ. */
static uint64_t day_stamp(const struct core *core)
{
    const uint64_t day_ms = core->config.records_kept_ms / DAYS_KEPT + 1;
    return hlc_of_unix_ms(core->unix_ms - core->unix_ms % day_ms) + 1;
}

struct slice partition_naming_row(const struct core *core, struct slice name, uint64_t stamp,
                                  struct arena *arena)
{
    COLUMBA_ASSERT(stamp != 0 && name.size <= PARTITION_NAME_MAX_BYTES);
    const struct partition_row row = {.name = name, .name_stamp = day_stamp(core), .since = stamp};
    uint8_t *buffer = arena_allocate(arena, PARTITION_ROW_HEAD_BYTES + name.size);
    return buffer == NULL ? slice_of(NULL, 0) : partition_row_encode(&row, buffer);
}

static bool row_append(struct op *op, struct slice row, struct slice *packed)
{
    const struct packed_row added = {.table = TABLE_PARTITION, .row = row};
    const size_t size = packed->size + packed_row_size(&added);
    uint8_t *buffer = arena_allocate(&op->arena, size);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    writer_bytes(&writer, *packed);
    packed_row_write(&writer, &added);
    COLUMBA_ASSERT(!writer.failed);
    *packed = writer_done(&writer);
    return true;
}

bool partition_naming_add(struct core *core, struct op *op, const struct partition_naming *naming,
                          struct slice *packed, uint64_t *out_mark)
{
    *out_mark = 0;
    if (naming->name.size == 0) {
        return true;
    }
    const uint64_t mark = XXH3_64bits_withSeed(naming->partition.bytes, ID_BYTES, day_stamp(core));
    const bool is_stored = core->named_partitions.marks[mark % NAMED_PARTITIONS_SLOTS] == mark;
    if ((is_stored && !naming->is_forced) ||
        !partition_name_is_of(naming->name, &naming->partition)) {
        return true;
    }
    const struct slice row = partition_naming_row(core, naming->name, naming->stamp, &op->arena);
    *out_mark = mark;
    return row.size > 0 && row_append(op, row, packed);
}

/* A later write at a stronger level must not rely on a name that only one replica has. */
void partition_naming_confirm(struct core *core, const struct op *op, uint64_t mark)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    if (mark != 0 &&
        (__builtin_popcount(op->write->acked) > 1 || op->write->partition.replicas->count == 1)) {
        core->named_partitions.marks[mark % NAMED_PARTITIONS_SLOTS] = mark;
    }
}
