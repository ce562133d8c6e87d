/* The host's disk: what is kept on it, and that it is full. */
#include "tests/sim/host/host.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/store/row/key.h"
#include "node/store/scan/salvage.h"

/* As often as the daemon looks. */
#define DISK_LOOK_US 200000u
#define ROTTEN_PERMILLE 20u
#define COMPACTION_US 7000000u

static struct host_disk *disk_make(const struct host *host, bool accepts_loss)
{
    struct host_disk *disk = calloc(1, sizeof *disk);
    COLUMBA_ASSERT(disk != NULL);
    counted_memory_init(&disk->memory);
    disk->engine = engine_memory_open(&disk->memory.memory);
    COLUMBA_ASSERT(disk->engine != NULL);
    disk->gathering = disk->engine->table->batch_create(disk->engine);
    disk->committing = disk->engine->table->batch_create(disk->engine);
    COLUMBA_ASSERT(disk->gathering != NULL && disk->committing != NULL);
    host_directory_make(host, disk, accepts_loss);
    disk->ring = disk->refuses = disk->settled = 1;
    return disk;
}

static void disk_destroy(struct host *host, struct host_disk *disk)
{
    if (disk == NULL) {
        return;
    }
    const struct engine_table *table = disk->engine->table;
    host_log_clear(disk);
    table->batch_destroy(disk->gathering);
    table->batch_destroy(disk->committing);
    table->close(disk->engine);
    if (disk->memory.blocks != 0) {
        findings_add(&host->world->findings, "host %u: the engine leaks %llu blocks, %llu B",
                     host->index, (unsigned long long)disk->memory.blocks,
                     (unsigned long long)disk->memory.bytes);
    }
    free(disk);
}

/* The batches change places when one is committed; which is which means nothing while down. */
static void disk_mount(struct host *host, struct host_disk *disk)
{
    host_warm_state_drop(host);
    host->disk = disk;
    host->engine = disk->engine;
    host->gathering = disk->gathering;
    host->committing = disk->committing;
}

void host_disk_create(struct host *host)
{
    disk_mount(host, disk_make(host, false));
    host->disk->is_admitted = true; /* the cluster is new */
}

void host_disk_destroy(struct host *host)
{
    disk_destroy(host, host->disk);
    disk_destroy(host, host->lost_disk);
    disk_destroy(host, host->backup);
}

void host_disk_take(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->lost_disk == NULL);
    trace_note(&host->world->trace, "host %u: the disk is empty", host->index);
    host->lost_disk = host->disk;
    disk_mount(host, disk_make(host, false));
}

void host_disk_replace(struct host *host, bool is_rebuilt)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->lost_disk == NULL);
    trace_note(&host->world->trace, "host %u: the disk is empty, on purpose", host->index);
    disk_destroy(host, host->disk);
    disk_mount(host, disk_make(host, true));
    host->disk->is_rebuilding = is_rebuilt;
}

void host_disk_return(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->lost_disk != NULL);
    trace_note(&host->world->trace, "host %u: the disk is back", host->index);
    disk_destroy(host, host->disk);
    disk_mount(host, host->lost_disk);
    engine_memory_set_full(host->engine, false);
    host->lost_disk = NULL;
}

/* Backups, and rot. */

static void loss_ignore(void *context, const char *text)
{
    (void)context;
    (void)text;
}

static struct host_disk *disk_copy(const struct host *host)
{
    struct host_disk *copy = disk_make(host, true);
    struct salvaged salvaged;
    const struct salvage salvage = {
        .damaged = host->engine, .fresh = copy->engine, .lost = loss_ignore};
    enum columba_error error = salvage_run(&salvage, &salvaged);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    copy->start_count = host->disk->start_count;
    copy->is_rebuilding = true;
    return copy;
}

void host_disk_back_up(struct host *host)
{
    COLUMBA_ASSERT(host->backup == NULL);
    trace_note(&host->world->trace, "host %u: a backup is made", host->index);
    host->backup = disk_copy(host);
}

void host_disk_restore(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->lost_disk == NULL && host->backup != NULL);
    trace_note(&host->world->trace, "host %u: the backup is restored", host->index);
    host_directory_make(host, host->backup, true);
    disk_destroy(host, host->disk);
    disk_mount(host, host->backup);
    host->backup = NULL;
}

struct rot {
    struct host *host;
    enum engine_space space;
};

/* What a node cannot start without, its shell makes anew (node/shell/maintenance/mending.c). */
static bool row_rot(void *context, struct slice key, struct slice value)
{
    const struct rot *rot = context;
    (void)value;
    bool is_the_shells = rot->space == SPACE_LOCAL && key.data[0] == LOCAL_META;
    if (!is_the_shells && random_chance(&rot->host->random, ROTTEN_PERMILLE)) {
        engine_memory_damage(rot->host->engine, rot->space, key);
    }
    return true;
}

void host_disk_rot(struct host *host, enum engine_space space)
{
    static const uint8_t begin[1] = {0};
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(begin, sizeof begin),
                                     .end = key_slice(&end),
                                     .visit = row_rot,
                                     .context = &(struct rot){.host = host, .space = space}};
    trace_note(&host->world->trace, "host %u: bits flip on the disk", host->index);
    enum columba_error error = host->engine->table->scan(host->engine, &scan);
    COLUMBA_ASSERT(error == COLUMBA_OK);
}

void host_disk_salvage(struct host *host)
{
    COLUMBA_ASSERT(host->state == HOST_DOWN && host->lost_disk == NULL);
    trace_note(&host->world->trace, "host %u: the store is written anew", host->index);
    struct host_disk *copy = disk_copy(host);
    copy->identity = host->disk->identity;
    copy->is_admitted = host->disk->is_admitted;
    memcpy(copy->known, host->disk->known, sizeof copy->known);
    disk_destroy(host, host->disk);
    disk_mount(host, copy);
}

/* What a core takes as a replica, but for writes that name the reserve while there is one. */
static uint64_t applied(const struct host *host)
{
    struct core_counters counters;
    core_counters_get(host->core, &counters);
    const uint64_t allowed = host->reserve >= RESERVE_FOR_REMOVAL ? counters.reserve_writes : 0;
    return counters.replica_writes + counters.log_events - allowed;
}

static void check_refusals(struct host *host)
{
    uint64_t taken = applied(host) - host->applied_while_full;
    if (taken > 0) {
        findings_add(&host->world->findings, "host %u took %llu writes while its disk was full",
                     host->index, (unsigned long long)taken);
    }
    host->applied_while_full += taken;
}

/* The store forgets what it may, each host at a time of its own. */
static void disk_compact(struct host *host)
{
    uint64_t now_us = world_now_us(host->world);
    if (now_us < host->compacted_us + COMPACTION_US + host->index * DISK_LOOK_US) {
        return;
    }
    host->compacted_us = now_us;
    host->engine->table->forget(host->engine, core_forget_ms(host->core));
    (void)host->engine->table->compact(host->engine, NULL);
}

void host_disk_look(struct host *host)
{
    uint64_t now_us = world_now_us(host->world);
    disk_compact(host);
    bool is_full = host->engine->table->is_full(host->engine, 0);
    if (host->is_disk_full) {
        check_refusals(host);
    }
    if (now_us < host->disk_looked_us + DISK_LOOK_US || is_full == host->is_disk_full) {
        return;
    }
    trace_note(&host->world->trace, "host %u: the disk %s", host->index,
               is_full ? "is full" : "has room again");
    host->disk_looked_us = now_us;
    host->is_disk_full = is_full;
    struct engine_stats stats;
    host->engine->table->stats(host->engine, &stats);
    host->reserve = stats.disk_reserve;
    core_step(host->core, &(struct event){.type = EVENT_DISK,
                                          .disk = {.is_full = is_full, .reserve = host->reserve}});
    host_effects_drain(host);
    host->applied_while_full = applied(host);
}
