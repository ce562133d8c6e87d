#include "node/store/rocksdb/rocksdb_compact.h"

#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/rocksdb/rocksdb_upkeep.h"

struct compacting {
    const struct rocksdb_setup *setup;
    const struct engine_compact_watch *watch;
    uint64_t before_bytes; /* that earlier ones have written */
    uint64_t all_bytes;
    bool is_stopped;
};

static bool goes_on(void *context)
{
    struct compacting *compacting = context;
    const struct engine_compact_watch *watch = compacting->watch;
    const struct upkeep_use use = rocksdb_upkeep_use(compacting->setup->rows);
    const uint64_t bytes = use.asked_bytes - compacting->before_bytes;
    if (compacting->all_bytes < bytes + use.claimed_bytes) {
        compacting->all_bytes = bytes + use.claimed_bytes;
    }
    compacting->is_stopped |=
        watch != NULL && !watch->written(watch->context, bytes, compacting->all_bytes);
    return !compacting->is_stopped;
}

enum columba_error rocksdb_compact(rocksdb_t *database, const struct rocksdb_setup *setup,
                                   rocksdb_column_family_handle_t *const *families, unsigned count,
                                   const struct engine_compact_watch *watch)
{
    const struct upkeep_use use = rocksdb_upkeep_use(setup->rows);
    struct compacting compacting = {.setup = setup,
                                    .watch = watch,
                                    .before_bytes = use.asked_bytes,
                                    .all_bytes = use.table_bytes};
    for (unsigned i = 0; i < count; i++) {
        char *errptr = NULL;
        rocksdb_upkeep_compact(database, families[i], setup->compaction, goes_on, &compacting,
                               &errptr);
        const enum columba_error error = rocksdb_status_take(errptr, NULL);
        if (error != COLUMBA_OK) {
            return compacting.is_stopped && error == ERR_OVERLOADED ? ERR_CANCELLED : error;
        }
    }
    if (watch != NULL) {
        const uint64_t bytes =
            rocksdb_upkeep_use(setup->rows).asked_bytes - compacting.before_bytes;
        (void)watch->written(watch->context, bytes, bytes);
    }
    return COLUMBA_OK;
}
