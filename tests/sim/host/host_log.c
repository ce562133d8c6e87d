/*
 * The log on a host's disk: what is left of it when the power goes, and what the next start makes
 * of that. As RocksDB and node/store/rocksdb/durable_mark.h have it, to which
 * tests/unit/node/store/rocksdb/test_engine_log.c holds them:
 *
 *   of the commit under way, which is one record, any of the sectors have arrived:
 *     all                            it is there
 *     not its head, or not its end   a torn end: it is not there, and no part of it
 *     both, but not all between      its checksum fails, and the store does not open
 *   of commits that were synced:
 *     the last ones are gone         the log ends below the mark, and the store does not open
 *     any of them are damaged        their checksums fail, and the store does not open
 *
 * A store that does not open is written anew from what can be read, which are all records that are
 * whole, and rebuilt (node/shell/maintenance/mending.h). Where that is not possible it is left to
 * people, so there only ends are torn here.
 */
#include "tests/sim/host/host.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/store/engine/batch_memory.h"
#include "tests/sim/faults/nemesis.h"

#define SECTOR_BYTES 512u
/* Of sectors that were not synced, and of synced commits on a disk that fails. */
#define ARRIVES_PERMILLE 500u
/* Of commits that have several writes to tear apart. */
#define STRUCK_PERMILLE 15u
#define STRUCK_WRITES_MIN 3u

static bool is_mendable(const struct host *host)
{
    const struct world_plan *plan = &host->world->plan;
    return plan->replication_factor > 1 && plan->has_repair && !plan->has_ring &&
           !plan->has_centres && host->lost_disk == NULL;
}

void host_log_clear(struct host_disk *disk)
{
    while (disk->log_count > 0) {
        batch_memory_destroy(disk->log[--disk->log_count]);
    }
    free(disk->log);
    disk->log = NULL;
}

static struct engine_batch *batch_copy(const struct engine_batch *batch)
{
    struct engine_batch *copy = batch_memory_create(memory_system());
    struct batch_operation operation;
    COLUMBA_ASSERT(copy != NULL);
    for (size_t at = 0; batch_memory_next(batch, &at, &operation);) {
        batch_memory_add(copy, &operation);
    }
    return copy;
}

/* What the engine has synced stands for tables, which a damaged log takes nothing from. */
enum columba_error host_log_commit(struct host *host)
{
    struct host_disk *disk = host->disk;
    if (engine_memory_unsynced(host->engine) == 0) {
        host_log_clear(disk);
    }
    enum columba_error error =
        host->engine->table->commit(host->engine, host->committing, !host->is_log_doomed);
    if (error == COLUMBA_OK && host->is_log_doomed) {
        disk->log = realloc(disk->log, (disk->log_count + 1) * sizeof *disk->log);
        COLUMBA_ASSERT(disk->log != NULL);
        disk->log[disk->log_count++] = batch_copy(host->committing);
    }
    return error;
}

/* By chance alone the power hardly ever goes while a commit is written. */
bool host_log_is_struck(struct host *host)
{
    struct world *world = host->world;
    if (world->is_calm || !world_has(world, EXTRA_HEALING) || world->plan.buggify == 0 ||
        host->committing->count < STRUCK_WRITES_MIN ||
        !random_chance(&host->tears, STRUCK_PERMILLE)) {
        return false;
    }
    trace_note(&world->trace, "host %u: struck in the middle of a commit", host->index);
    host_crash(host, true);
    nemesis_host_fell(world->nemesis, host->index);
    return true;
}

void host_log_tear(struct host *host)
{
    const size_t begin = random_under(&host->tears, SECTOR_BYTES);
    const size_t sectors = (begin + host->committing->size) / SECTOR_BYTES + 1;
    bool has_ends = true;
    bool has_hole = false;
    for (size_t i = 0; i < sectors; i++) {
        bool has_arrived = random_chance(&host->tears, ARRIVES_PERMILLE);
        bool is_end = i == 0 || i == sectors - 1;
        has_ends = has_ends && (has_arrived || !is_end);
        has_hole = has_hole || !has_arrived;
    }
    if (has_ends && has_hole && is_mendable(host)) {
        trace_note(&host->world->trace, "host %u: its last commit has a hole", host->index);
        host->disk->is_damaged = true;
    }
}

void host_log_lose(struct host *host)
{
    struct host_disk *disk = host->disk;
    COLUMBA_ASSERT(host->is_log_doomed && is_mendable(host));
    COLUMBA_ASSERT(disk->log_count == engine_memory_unsynced(host->engine) && disk->log_count > 0);
    const bool is_cut = random_chance(&host->tears, 500);
    const uint64_t first_lost = random_under(&host->tears, disk->log_count);
    trace_note(&host->world->trace, "host %u: its log of %u commits is %s from commit %llu on",
               host->index, disk->log_count, is_cut ? "gone" : "damaged",
               (unsigned long long)first_lost + 1);
    engine_memory_crash(host->engine, (uint32_t)first_lost);
    for (uint64_t i = first_lost + 1; !is_cut && i < disk->log_count; i++) {
        if (random_chance(&host->tears, ARRIVES_PERMILLE)) {
            enum columba_error error =
                host->engine->table->commit(host->engine, disk->log[i], true);
            COLUMBA_ASSERT(error == COLUMBA_OK);
        }
    }
    host->is_log_doomed = false;
    host->committing_batch = is_cut ? 0 : host->committing_batch;
    disk->is_damaged = true;
    host_crash(host, true);
}
