#include "node/store/rocksdb/compaction/rocksdb_compact.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

/* Half a minute in all. The next attempt then reports the full disk. */
#define TRASH_POLL_NS 20000000
#define TRASH_POLLS_MAX 1500u
/* Each halves the step, down to one table. */
#define RETRIES_MAX 3u
/* Longer than it takes the node to look at the free space again. */
#define QUIET_POLLS 15u

struct compacting {
    const struct rocksdb_setup *setup;
    const struct engine_compact_watch *watch;
    const struct upkeep_range *range; /* NULL: all keys */
    uint64_t before_bytes;            /* that earlier ones have written */
    uint64_t all_bytes;
    bool is_stopped;
};

static bool goes_on(void *context)
{
    struct compacting *compacting = context;
    const struct engine_compact_watch *watch = compacting->watch;
    const struct upkeep_use use = rocksdb_upkeep_use(compacting->setup->upkeep);
    const uint64_t bytes = use.asked_bytes - compacting->before_bytes;
    if (compacting->all_bytes < bytes + use.claimed_bytes) {
        compacting->all_bytes = bytes + use.claimed_bytes;
    }
    compacting->is_stopped |=
        watch != NULL && !watch->written(watch->context, bytes, compacting->all_bytes);
    return !compacting->is_stopped;
}

/* Automatic compactions and their trash hold space for a while. */
static void room_await(struct compacting *compacting)
{
    for (unsigned i = 0, quiet = 0;
         i < TRASH_POLLS_MAX && quiet < QUIET_POLLS && goes_on(compacting); i++) {
        const struct upkeep_use use = rocksdb_upkeep_use(compacting->setup->upkeep);
        quiet = use.claimed_bytes + use.trash_bytes == 0 ? quiet + 1 : 0;
        nanosleep(&(struct timespec){.tv_nsec = TRASH_POLL_NS}, NULL);
    }
}

static void step_set(rocksdb_t *database, rocksdb_column_family_handle_t *family, uint64_t bytes)
{
    char value[sizeof "18446744073709551615"];
    char *errptr = NULL;
    (void)snprintf(value, sizeof value, "%" PRIu64, bytes);
    rocksdb_set_options_cf(database, family, 1, (const char *[]){"max_compaction_bytes"},
                           (const char *[]){value}, &errptr);
    rocksdb_free(errptr); /* it takes effect even if the options file cannot be written */
}

static enum columba_error family_try(struct compacting *compacting, rocksdb_t *database,
                                     rocksdb_column_family_handle_t *family)
{
    char *errptr = NULL;
    rocksdb_upkeep_compact(database, family, compacting->setup->rewrite, compacting->range, goes_on,
                           compacting, &errptr);
    return rocksdb_status_take(errptr, NULL);
}

static enum columba_error family_compact(struct compacting *compacting, rocksdb_t *database,
                                         rocksdb_column_family_handle_t *family)
{
    enum columba_error error = family_try(compacting, database, family);
    if (error != ERR_DISK_FULL) {
        return error;
    }
    const uint64_t step_bytes = rocksdb_options_get_max_compaction_bytes(compacting->setup->rows);
    for (unsigned retry = 1; retry <= RETRIES_MAX && error == ERR_DISK_FULL; retry++) {
        step_set(database, family, step_bytes >> retry);
        room_await(compacting);
        error = family_try(compacting, database, family);
    }
    step_set(database, family, step_bytes);
    return error;
}

enum columba_error rocksdb_compact(rocksdb_t *database, const struct rocksdb_setup *setup,
                                   rocksdb_column_family_handle_t *const *families, unsigned count,
                                   const struct engine_range *range,
                                   const struct engine_compact_watch *watch)
{
    const struct upkeep_use use = rocksdb_upkeep_use(setup->upkeep);
    struct compacting compacting = {.setup = setup,
                                    .watch = watch,
                                    .before_bytes = use.asked_bytes,
                                    .all_bytes = use.table_bytes};
    struct upkeep_range keys;
    if (range != NULL) {
        keys = (struct upkeep_range){(const char *)range->begin.data, range->begin.size,
                                     (const char *)range->end.data, range->end.size,
                                     !range->is_likely_empty};
        compacting.range = &keys;
        families += range->space;
        count = 1;
    }
    for (unsigned i = 0; i < count; i++) {
        const enum columba_error error = family_compact(&compacting, database, families[i]);
        if (error != COLUMBA_OK) {
            return compacting.is_stopped && error == ERR_OVERLOADED ? ERR_CANCELLED : error;
        }
    }
    if (watch != NULL) {
        const uint64_t bytes =
            rocksdb_upkeep_use(setup->upkeep).asked_bytes - compacting.before_bytes;
        (void)watch->written(watch->context, bytes, bytes);
    }
    return COLUMBA_OK;
}
