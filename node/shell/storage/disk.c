#include "node/shell/storage/disk.h"

#include <sys/param.h>

#include "node/shell/node.h"
#include "node/shell/storage/corruption.h"
#include "node/shell/storage/storage.h"
#include "node/store/files/disk_space.h"

static void change_tell(struct node *node)
{
    if (node->disk.is_full) {
        struct engine_stats stats = {0};
        node->engine->table->stats(node->engine, &stats);
        log_error(node->log, "disk_full",
                  "disk full: %s has %llu MiB free, too little for disk_reserve, memtables and "
                  "compaction. The node rejects writes but still serves reads; free space to "
                  "resume writes",
                  node->directory.path, (unsigned long long)(stats.disk_free_bytes / MIB));
    } else {
        log_info(node->log, "disk_has_room",
                 "the disk of %s has free space again: writes are accepted", node->directory.path);
    }
}

/* What the disk has not got yet, and what may come before the next look. */
static uint64_t coming_bytes(const struct node *node)
{
    const struct committer *committer = &node->committer;
    uint64_t handed = committer->is_busy ? committer->handed_bytes : 0;
    return DISK_COPIES * (node->intake.batch_bytes + handed + DISK_LOOK_BYTES);
}

static void room_look(struct node *node)
{
    bool is_full = node->engine->table->is_full(node->engine, coming_bytes(node));
    node->disk.taken_bytes = 0;
    struct engine_stats stats = {.disk_reserve = RESERVE_NONE};
    if (is_full) {
        node->engine->table->stats(node->engine, &stats);
    }
    const bool has_changed = is_full != node->disk.is_full;
    if (!has_changed && stats.disk_reserve == node->disk.reserve) {
        return;
    }
    node->disk.is_full = is_full;
    node->disk.reserve = stats.disk_reserve;
    node->counters.disk_full = is_full;
    turn_event(node, &(struct event){.type = EVENT_DISK,
                                     .disk = {.is_full = is_full, .reserve = stats.disk_reserve}});
    if (has_changed) {
        change_tell(node);
        gossiper_status_set(node);
    }
}

struct disk_usage disk_usage_of(const struct node *node)
{
    if (node->config->engine == ENGINE_MEMORY) {
        return (struct disk_usage){0};
    }
    struct engine_stats stats;
    node->engine->table->stats(node->engine, &stats);
    const struct disk_space disk = {.directory = node->directory.store_path};
    return (struct disk_usage){
        .total_bytes = disk_space_total(&disk),
        .free_bytes = stats.disk_free_bytes,
        .writable_bytes =
            node->disk.is_full ? 0 : MIN(stats.disk_writable_bytes, stats.disk_free_bytes)};
}

static void kept_logs_look(struct node *node, uint64_t lost)
{
    if (lost > node->disk.kept_logs_lost) {
        log_error(node->log, "damaged_journal",
                  "a commit log kept for backups in %s is corrupt. It was removed with all older "
                  "ones (%llu files): no rows are lost, but the next backup may have no journal. "
                  "Check the disk",
                  node->directory.store_path,
                  (unsigned long long)(lost - node->disk.kept_logs_lost));
        corruption_note(node, 0);
        node->disk.kept_logs_lost = lost;
    }
}

static void damage_look(struct node *node)
{
    struct engine_damage damage;
    struct disk *disk = &node->disk;
    node->engine->table->damage(node->engine, &damage);
    node->counters.damage = damage.count;
    if (damage.count > 0 || (node->verified != NULL && node->verified->result.damaged > 0)) {
        node->counters.corruption_time = node->turn.unix_ms / 1000; /* it is still there */
    }
    kept_logs_look(node, damage.kept_logs_lost);
    if (damage.count == disk->damage_told || node_now_ms(node) < disk->damage_due_ms) {
        return;
    }
    log_error(node->log, "damaged_data",
              "data corruption in %s (detected %llu times since the start, %llu of them new): %s. "
              "Corrupt data is never served: reads use other replicas, and unreadable local "
              "bookkeeping is skipped. Check the disk",
              node->directory.store_path, (unsigned long long)damage.count,
              (unsigned long long)(damage.count - disk->damage_told), damage.text);
    corruption_note(node, 0);
    disk->damage_told = damage.count;
    disk->damage_due_ms = node_now_ms(node) + DISK_DAMAGE_TOLD_MS;
}

static void look_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    turn_begin(node);
    room_look(node);
    damage_look(node);
    storage_busy_set(node->engine, node->turn.pace.load_permille > PACE_FREE_PERMILLE,
                     node->turn.pace.reads_per_s > PACE_FREE_READS_PER_S);
    node->engine->table->forget(node->engine, core_forget_ms(node->core));
}

void disk_watch(struct node *node)
{
    uv_timer_init(&node->loop, &node->disk.timer);
    node->disk.timer.data = node;
    node->disk.is_open = true;
    corruption_recall(node);
    uv_timer_start(&node->disk.timer, look_fired, DISK_LOOK_MS, DISK_LOOK_MS);
    room_look(node);
}

void disk_written(struct node *node, size_t bytes)
{
    node->disk.taken_bytes += bytes;
    if (node->disk.taken_bytes >= DISK_LOOK_BYTES) {
        room_look(node);
    }
}

void disk_close(struct node *node)
{
    if (node->disk.is_open) {
        node->disk.is_open = false;
        uv_close((uv_handle_t *)&node->disk.timer, NULL);
    }
}
