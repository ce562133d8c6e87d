#include "node/core/coordinator/levels.h"

#include "base/assert.h"
#include "node/core/state.h"

enum consistency level_reads(const struct core *core, const struct id *partition)
{
    return cluster_keyspace(&core->cluster, partition)->read_consistency;
}

enum consistency level_writes(const struct core *core, const struct id *partition)
{
    return cluster_keyspace(&core->cluster, partition)->write_consistency;
}

enum consistency level_for_reading(const struct core *core, const struct op *op,
                                   const struct id *partition)
{
    COLUMBA_ASSERT(op->consistency != CONSISTENCY_SERIAL); /* request_begin */
    return op->consistency == 0 ? level_reads(core, partition) : (enum consistency)op->consistency;
}

enum consistency level_for_writing(const struct core *core, const struct op *op,
                                   const struct id *partition)
{
    COLUMBA_ASSERT(op->consistency != CONSISTENCY_SERIAL); /* request_begin */
    return op->consistency == 0 ? level_writes(core, partition) : (enum consistency)op->consistency;
}

bool level_is_weak(uint32_t level)
{
    return level == CONSISTENCY_ONE || level == CONSISTENCY_LOCAL_ONE ||
           level == CONSISTENCY_LOCAL_QUORUM;
}

enum consistency level_for_loading(const struct core *core, const struct op *op,
                                   const struct id *partition)
{
    return level_is_weak(op->consistency) ? (enum consistency)op->consistency
                                          : level_reads(core, partition);
}
