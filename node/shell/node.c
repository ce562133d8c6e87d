#include "node/shell/node.h"

#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>
#include <sys/param.h>

#include "node/shell/config/memory_plan.h"
#include "base/assert.h"
#include "base/id_buckets.h"
#include "base/wall_clock.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/retune.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/thread_backfill.h"
#include "node/core/task/repair/scrub.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/cleanup/cover_sweep.h"
#include "node/core/task/repair/hint_replay.h"
#include "node/core/warm_state.h"
#include "node/shell/admin/admin.h"
#include "node/shell/admin/admin_erase.h"
#include "node/shell/maintenance/reclaim.h"
#include "node/shell/net/handshake.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/maintenance/resuming.h"
#include "node/shell/os/memory_watch.h"
#include "node/shell/os/open_files.h"
#include "node/shell/storage/corruption.h"
#include "node/shell/storage/local_formats.h"
#include "node/shell/topology/ring_join.h"
#include "node/shell/topology/upgrade_watch.h"
#include "node/shell/storage/storage.h"
#include "node/store/files/data_format.h"
#include "node/store/engine/id_bound.h"
#include "proto/request.h"

static uint64_t random_seed(void)
{
    uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed) {
        seed = uv_hrtime();
    }
    return seed;
}

/* ---- ending ---- */

/* Threads end before the handles by which they wake the loop. */
static void node_close(struct node *node)
{
    if (node->mode == NODE_STOPPING || !node->has_handles) {
        return;
    }
    sm_move(&node->mode, node_mode_moves, NODE_STOPPING);
    jobs_abort(node);
    listener_close(node);
    handshake_queue_close(node);
    carryover_close(node);
    gossiper_close(node);
    peers_stop(node);
    connections_close(node);
    stream_threads_stop(&node->streams);
    committer_stop(&node->committer);
    readers_stop(&node->readers);
    readers_stop(&node->background_readers);
    drain_close(node);
    ring_watch_close(node);
    ring_proposal_close(node);
    disk_close(node);
    pusher_close(node);
    checker_close(node);
    turn_close(node);
    uv_close((uv_handle_t *)&node->sweep, NULL);
    uv_close((uv_handle_t *)&node->stop, NULL);
    for (unsigned i = 0; node->has_signals && i < NODE_SIGNALS; i++) {
        uv_close((uv_handle_t *)&node->signals[i], NULL);
    }
}

/* A commit or sync failed. */
static void commit_failed(struct node *node, enum columba_error error)
{
    char said[ENGINE_TEXT_MAX_BYTES];
    node->engine->table->failure(node->engine, said);
    if (error == ERR_CORRUPT && mending_is_possible(node)) {
        log_error(node->log, "commit_failed",
                  "data corruption in %s: writes are impossible until it is recovered: %s",
                  node->directory.store_path, said);
        node->mending.is_due = true;
        node_close(node);
        return;
    }
    log_error(node->log, "commit_failed",
              "writing to %s failed: %s. The node stops, because a retry could hide a lost write; "
              "acknowledged writes are safe. Check the disk (free space, kernel log), then start "
              "the node again",
              node->directory.store_path, *said != '\0' ? said : error_text(error));
    node->has_failed = true;
    node_close(node);
}

/* Clients give up at UNAVAILABLE, and retry STARTING until their deadline. The core cannot tell: it
 * is created anew with each ring version and forgets which peers had only just stopped. */
static bool is_worth_retrying(struct node *node, uint64_t request_id, const struct message *message)
{
    if (message->type != MESSAGE_STATUS || message->status.error != ERR_UNAVAILABLE ||
        !ring_is_reloading(node)) {
        return false;
    }
    const struct request *request = requests_find(&node->requests, request_id);
    return request != NULL && request_kind_of(request->type) != NULL;
}

static void core_replied(struct node *node, uint64_t request_id, const struct message *message)
{
    if (request_id == RING_REQUEST_ID) {
        ring_answered(node, message);
    } else if (is_worth_retrying(node, request_id, message)) {
        struct message later = {.type = MESSAGE_STATUS, .status = message->status};
        later.status.error = ERR_STARTING;
        connection_reply(node, request_id, &later);
    } else {
        connection_reply(node, request_id, message);
    }
}

static const struct turn_table turn_table = {
    .admits = budget_allows,
    .reply = core_replied,
    .send = peer_send,
    .push = pusher_add,
    .check = checker_start,
    .note = audit_act,
    .begun = clock_watch_turn,
    .before_end = gossiper_turn,
    .written = disk_written,
    .merged = bar_recorder_note,
    .committed = bar_recorder_poll,
    .resume = connections_resume,
    .commit_failed = commit_failed,
};

static void clocks_compared(struct node *node)
{
    clock_watch_judge(node);
    handshake_time_push(node);
}

static const struct gossiper_table gossiper_table = {
    .address_heard = peer_gossiped_at,
    .alive_changed = peer_alive_set,
    .clock_due = clock_watch_tell,
    .clocks_compared = clocks_compared,
    .state_changed = upgrade_look,
};

static const struct drain_table drain_table = {
    .answer = admin_answer_drained,
    .detach = carryover_detach,
    .end = node_close,
};

/* ---- starting ---- */

static struct core_config config_for_core(struct node *node)
{
    const struct config *config = node->config;
    struct core_config made;
    core_config_defaults(&made);
    made.self = node->self;
    made.start_count = node->directory.start_count;
    made.ids_bound_ms = node->ids_bound_ms;
    made.is_rebuilding = node->directory.is_rebuilding;
    made.is_unsettled =
        node->ring.record.document.size > 0 && node->ring.record.settled < node->topology->version;
    made.log_incarnation = log_incarnation_of(&node->directory.identity);
    made.write_timeout_ms = (uint32_t)config->write_timeout_ms;
    made.read_timeout_ms = (uint32_t)config->read_timeout_ms;
    made.speculative_read_ms = (uint32_t)config->speculative_read_ms;
    made.fanout_members_max = (uint32_t)config->fanout_members_max;
    made.operations_max = (uint32_t)config->operations_max;
    made.history_cache_bytes = config->history_cache_bytes;
    made.log_events_grown_max = memory_plan_log_events(config);
    made.operations_bytes_max = config->operations_bytes_max;
    made.outbox_entries_max = (uint32_t)config->outbox_entries_max;
    made.conversations_cached_max = (uint32_t)config->conversations_cached_max;
    made.conversations_borrowed_max = memory_plan_conversations_borrowed(config);
    /* A node is a replica of several times as many conversations as it coordinates. */
    made.versions_cached = MAX(made.versions_cached, 3 * made.conversations_cached_max);
    made.fingerprint_bytes_per_s = config->fingerprint_bytes_per_s;
    made.stream_bytes_per_s = config->stream_bytes_per_s;
    made.ingest_table_bytes = MIN(config->memtable_bytes, INGEST_TABLE_MAX_BYTES);
    made.takeover_delay_ms = (uint32_t)config->takeover_delay_ms;
    made.quotas =
        (struct quota_limits){{[QUOTA_USER] = {config->user_sends_per_s, config->user_bytes_per_s},
                               [QUOTA_CONNECTION] = {config->connection_requests_per_s, 0},
                               [QUOTA_CONVERSATION] = {config->conversation_sends_per_s, 0},
                               [QUOTA_MEMBER] = {config->member_sends_per_min, 0},
                               [QUOTA_CREATED] = {config->user_conversations_per_h, 0},
                               [QUOTA_INVITED] = {config->user_invitations_per_h, 0},
                               [QUOTA_CLAIMED] = {config->user_claims_per_h, 0},
                               [QUOTA_CLAIMED_FROM] = {config->device_claims_per_day, 0},
                               [QUOTA_REPORTED] = {config->user_reports_per_h, 0}}};
    made.quotas_sparing_backends =
        (config->is_auto[CONFIG_user_conversations_per_h] ? 1U << QUOTA_CREATED : 0) |
        (config->is_auto[CONFIG_user_invitations_per_h] ? 1U << QUOTA_INVITED : 0);
    made.hint_window_ms = config->hint_window_ms;
    made.hint_bytes_max = config->hint_bytes_max;
    made.hints_bytes_max = config->hints_bytes_max;
    made.hint_bytes_per_s = config->hint_bytes_per_s;
    made.scrub_interval_ms = config->scrub_interval_ms;
    made.log_retention_ms = config->log_retention_ms;
    made.repair_bytes_per_s = config->repair_bytes_per_s;
    made.repair_pause_ms = (uint32_t)config->repair_pause_ms;
    if (made.log_retention_ms / 10 < made.trim_round_ms) {
        made.trim_round_ms = (uint32_t)(made.log_retention_ms / 10);
    }
    made.sessions_max = (uint32_t)config->sessions_max;
    made.compares_clocks = node->cluster.topology->node_count > 1;
    made.checks = *config->send_check_url == '\0' ? 0 : UINT8_MAX; /* every kind */
    made.wakes_devices = *config->push_command != '\0' || *config->push_url != '\0';
    made.pushes_each_device = config->push_silences != 0;
    made.notes_acts = config->audit_members != 0;
    made.rounds_first_token = token_draw(node->topology, random_next(&node->random));
    made.seed = random_next(&node->random);
    randombytes_buf(&made.fingerprint_secret, sizeof made.fingerprint_secret);
    return made;
}

/* Without it nobody knows which ids the store may hold. */
static enum columba_error ids_bound_read(struct node *node, char *out_text)
{
    enum columba_error error = id_bound_get(node->engine, memory_system(), &node->ids_bound_ms);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "%s: cannot read the stored message ids: %s. " DATA_LOSS_ADVICE,
                 node->directory.path, error_text(error));
    }
    return error;
}

static enum columba_error change_log_prepare(struct node *node, struct core_config *core,
                                             char *out_text)
{
    core->change_retention_ms = node->config->change_retention_ms;
    enum columba_error error = change_log_open(node->engine, core->change_retention_ms != 0,
                                               core->start_count, &core->change_log);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s: cannot write the change log: %s",
                 node->directory.path, error_text(error));
    }
    return error;
}

/* One that is damaged is mended, as far as it can be read at all. */
static enum columba_error store_open(struct node *node, bool mends, char *out_text)
{
    const char *path = node->directory.store_path;
    enum columba_error error = ERR_CORRUPT;
    (void)snapshot_of_task_remove(node->directory.path, DIRECTORY_VERIFIED);
    if (mends) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "%s is corrupt. If it cannot be recovered, empty the data directory and start the "
                 "node once with --rebuild",
                 path);
    } else {
        error = storage_open(node->config, path, &node->engine, out_text);
    }
    if (error == COLUMBA_OK && mending_is_possible(node) &&
        mending_probe(node->engine) == ERR_CORRUPT) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s: cannot read the data needed to start", path);
        node->engine->table->close(node->engine);
        node->engine = NULL;
        error = ERR_CORRUPT;
    }
    if (error != ERR_CORRUPT || !mending_is_possible(node)) {
        return error;
    }
    log_error(node->log, "damaged_data", "%s", out_text);
    corruption_note(node, 1);
    (void)snapshot_of_task_remove(node->directory.path,
                                  DIRECTORY_BACKUP); /* it has the same tables */
    error = mending_run(node, out_text);
    return error == COLUMBA_OK ? storage_open(node->config, path, &node->engine, out_text) : error;
}

/* A compaction that begins with the opening may meet damage before this start's mark is written. */
static enum columba_error store_claim(struct node *node, char *out_text)
{
    char failure[ENGINE_TEXT_MAX_BYTES];
    enum columba_error error = directory_store_check(&node->directory, node->engine, out_text);
    node->engine->table->failure(node->engine, failure);
    if (error != ERR_CORRUPT || failure[0] == '\0' || !mending_is_possible(node)) {
        return error;
    }
    node->engine->table->close(node->engine);
    node->engine = NULL;
    error = store_open(node, true, out_text);
    return error == COLUMBA_OK ? directory_store_check(&node->directory, node->engine, out_text)
                               : error;
}

/* An emptied node that knows no other would finish at once, and serve as an empty cluster beside
 * the one that it was part of.
 */
static enum columba_error rebuild_sources_check(const struct node *node, char *out_text)
{
    char record[PATH_MAX];
    snprintf(record, sizeof record, "%s/node.json", node->config->data_directory);
    if (node->cluster.topology->node_count > 1 || access(record, F_OK) == 0) {
        return COLUMBA_OK;
    }
    snprintf(out_text, CONFIG_PROBLEM_BYTES,
             "--rebuild needs other nodes, and the configuration names none. Set `join` to the "
             "addresses of running nodes. If this is the only node, restore a backup, or start it "
             "without --rebuild on an empty data directory");
    return ERR_CONFIGURATION;
}

static enum columba_error repair_open(struct node *node, bool accepts_loss, char *out_text)
{
    const struct scrub_start start = {.may_be_old_copy = accepts_loss,
                                      .syncs_periodically =
                                          node->config->commit_sync != COMMIT_SYNC_BATCH};
    const enum columba_error error = scrub_load(node->core, node->engine, start);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "%s: cannot load the progress of repair: %s. Check the disk", node->directory.path,
                 error_text(error));
    }
    return error;
}

static enum columba_error core_open(struct node *node, const struct node_options *options,
                                    char *out_text)
{
    struct core_config core_config = config_for_core(node);
    enum columba_error error = change_log_prepare(node, &core_config, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    core_memory_init(&node->core_memory);
    node->core = core_create(&node->core_memory.memory, &core_config, node->topology);
    node->core_memory.has_tables = true;
    if (node->core == NULL) {
        return ERR_NO_MEMORY;
    }
    core_format_set(node->core, node->directory.formats.active);
    thread_backfill_start(node->core);
    cover_sweep_start(node->core);
    if (options->handover != NULL && options->handover->are_hints_paused) {
        node->are_hints_paused = true;
        hint_replay_pause(node->core);
    }
    if (options->handover != NULL) {
        node->clock_watch.is_confirmed = options->handover->is_clock_confirmed;
        node->clock_watch.base_ms = options->handover->clock_base_ms;
    }
    /* A rebuild follows the recovery of a corrupt store, which loses rows. */
    if (!core_config.is_rebuilding) {
        warm_state_give(options->warm, node->core);
    }
    error = tasks_load(core_tasks(node->core), node->engine, wall_clock_ms());
    if (error == COLUMBA_OK) {
        error = erase_batch_load(node->core, node->engine);
    }
    if (error == COLUMBA_OK) {
        error = repair_open(node, options->accepts_data_loss, out_text);
    }
    return error;
}

static enum columba_error state_open(struct node *node, const struct node_options *options,
                                     char *out_text)
{
    enum columba_error error = directory_format_check(node->config->data_directory, out_text);
    if (error == COLUMBA_OK) {
        error = ring_join_or_read(node->config, options->rebuilds, options->accepts_data_loss,
                                  node->log, &node->ring.record, out_text);
    }
    if (error == COLUMBA_OK) {
        error = cluster_init(&node->cluster, node->config, node->ring.record.document, out_text);
    }
    if (error == COLUMBA_OK && options->rebuilds) {
        error = rebuild_sources_check(node, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    node->topology = node->cluster.topology;
    node->self = node->cluster.self;
    error = passport_open(node, out_text);
    if (error == COLUMBA_OK) {
        error = audit_open(node, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    if (options->accepts_data_loss || options->rebuilds) {
        audit_local(node, "start", options->accepts_data_loss ? "--accept-data-loss" : "--rebuild");
    }
    const bool keeps_store = options->absences != NULL && options->engine != NULL;
    const struct directory_options directory = {.config = node->config,
                                                .cluster = &node->cluster,
                                                .accepts_loss = options->accepts_data_loss,
                                                .rebuilds = options->rebuilds ||
                                                            node->ring.record.is_of_lost,
                                                .keeps_store = keeps_store,
                                                .ring = &node->ring.record};
    error = directory_open(&node->directory, &directory, out_text);
    if (error == COLUMBA_OK && node->directory.is_rebuilding &&
        node->config->repair_bytes_per_s == 0) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "%s must be rebuilt from the other nodes, but repair_rate is 0, which disables "
                 "repair. Set a rate above 0",
                 node->directory.path);
        error = ERR_CONFIGURATION;
    }
    if (error == COLUMBA_OK) {
        error = address_book_open(node);
    }
    if (error == COLUMBA_OK) {
        error = admission_open(node, options->accepts_data_loss, out_text);
    }
    if (error == COLUMBA_OK && node->engine == NULL) {
        error = store_open(node, options->mends, out_text);
    }
    if (error == COLUMBA_OK) {
        error = store_claim(node, out_text);
    }
    if (error == COLUMBA_OK) {
        error = ids_bound_read(node, out_text);
    }
    if (error == COLUMBA_OK && !node->directory.is_volatile) {
        error = local_formats_check(node->engine, node->directory.start_count, out_text,
                                    CONFIG_PROBLEM_BYTES);
    }
    if (error == COLUMBA_OK) {
        error = core_open(node, options, out_text);
    }
    return error != COLUMBA_OK ? error : greeting_prepare(node);
}

/* Once the core says so, the next start need not begin again. */
static void rebuild_end(struct node *node)
{
    char text[CONFIG_PROBLEM_BYTES];
    if (!node->directory.is_rebuilding || core_is_rebuilding(node->core)) {
        return;
    }
    log_info(node->log, "rebuilt", "rebuild finished: this node counts toward quorums again");
    gossiper_status_set(node);
    if (directory_rebuilt(&node->directory, text) != COLUMBA_OK) {
        log_warning(node->log, "rebuilt", "%s; the next start will repeat the rebuild", text);
    }
}

static void links_review(struct node *node)
{
    connections_review(node);
    peers_review(node);
}

/* Whoever counts no more while connected goes at once. */
static void passports_look(struct node *node)
{
    gossip_keys_poll(node);
    if (passport_look(node)) {
        audit_local(node, "reload", "keys");
        links_review(node);
        gossip_keys_rotate(node);
    }
    gossiper_rekey(node);
}

static void sweep_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    turn_begin(node);
    reload_signal_poll(node);
    memory_watch_poll(node);
    stream_sweep(&node->streams);
    listener_look(node);
    address_book_save(node);
    handshake_addresses_push(node);
    connections_sweep(node);
    passports_look(node);
    audit_look(node);
    hints_look(node);
    progress_look(node);
    repair_look(node);
    mending_look(node);
    ring_names_reclaim(node);
    ring_proposal_look(node);
    ring_look(node);
    erase_poll(node);
    bar_recorder_poll(node);
    reclaim_poll(node);
    kept_logs_poll(node);
    jobs_look(node);
    rebuild_end(node);
    upgrade_look(node);
    ready_look(node);
}

/* One that is ending already, for a newer ring, was not asked before. */
static void stop_begin(struct node *node)
{
    bool was_asked = node->is_stopped;
    node->is_stopped = true;
    turn_begin(node);
    if (was_asked || !node->drain.is_stop) {
        drain_stop(node);
    }
}

static void stop_asked(uv_async_t *async)
{
    stop_begin(async->data);
}

static void signal_arrived(uv_signal_t *handle, int signal_number)
{
    struct node *node = handle->data;
    log_info(node->log, "signal", "%s: stopping", strsignal(signal_number));
    stop_begin(node);
}

static uint64_t sweep_interval_ms(const struct config *config)
{
    uint64_t shortest = config->handshake_timeout_ms;
    shortest = config->frame_timeout_ms < shortest ? config->frame_timeout_ms : shortest;
    shortest = config->output_timeout_ms < shortest ? config->output_timeout_ms : shortest;
    uint64_t interval = shortest / 4 + 1;
    return interval < NODE_SWEEP_MAX_MS ? interval : NODE_SWEEP_MAX_MS;
}

static void signals_open(struct node *node)
{
    static const int numbers[NODE_SIGNALS] = {SIGTERM, SIGINT};
    for (unsigned i = 0; i < NODE_SIGNALS; i++) {
        uv_signal_init(&node->loop, &node->signals[i]);
        node->signals[i].data = node;
        uv_signal_start(&node->signals[i], signal_arrived, numbers[i]);
    }
    node->has_signals = true;
}

static enum columba_error handles_open(struct node *node, const struct node_options *options)
{
    uint64_t interval_ms = sweep_interval_ms(node->config);
    if (uv_loop_init(&node->loop) != 0) {
        return ERR_NO_MEMORY;
    }
    if (turn_init(node, &turn_table) != COLUMBA_OK) {
        uv_loop_close(&node->loop);
        return ERR_NO_MEMORY;
    }
    node->has_handles = true;
    uv_async_init(&node->loop, &node->stop, stop_asked);
    drain_init(node, &drain_table);
    handshake_queue_open(node);
    carryover_open(node, options->detached);
    ring_proposal_open(node);
    uv_timer_init(&node->loop, &node->sweep);
    node->sweep.data = node->stop.data = node;
    ring_watch_open(node, options->absences);
    pusher_open(node);
    uv_timer_start(&node->sweep, sweep_fired, interval_ms, interval_ms);
    if (options->handles_signals) {
        signals_open(node);
    }
    return COLUMBA_OK;
}

static enum columba_error threads_start(struct node *node)
{
    const struct config *config = node->config;
    struct committer_options commits = {
        .engine = node->engine,
        .sync_each = config->commit_sync == COMMIT_SYNC_BATCH,
        .sync_interval_ms = config->commit_sync_interval_ms,
        .done = &node->turn.committed,
    };
    struct readers_options reads = {
        .engine = node->engine,
        .threads = (unsigned)config->reader_threads,
        .done = &node->turn.read_done,
    };
    struct readers_options background = reads;
    background.threads = MIN(reads.threads, BACKGROUND_READER_THREADS_MAX);
    background.done = &node->turn.background_read_done;
    background.is_background = true;
    enum columba_error error = committer_start(&node->committer, &commits);
    if (error == COLUMBA_OK) {
        error = readers_start(&node->readers, &reads);
    }
    if (error == COLUMBA_OK) {
        error = readers_start(&node->background_readers, &background);
    }
    if (error == COLUMBA_OK) {
        error = stream_threads_start(&node->streams, (unsigned)config->io_threads);
    }
    return error;
}

static struct intake_limits intake_limits_of(const struct node *node)
{
    const struct config *config = node->config;
    struct intake_limits limits = {
        .batch_bytes = config->batch_max_bytes,
        .reads = (uint32_t)config->reads_queued_max,
        .fair = {.allowance_bytes = FAIR_ALLOWANCE_BYTES,
                 .window_min_bytes = FAIR_WINDOW_MIN_BYTES,
                 .delegated_requests = ((uint32_t)config->connection_requests_max + 3) / 4,
                 .waiting_bytes = memory_plan_waiting_bytes(config->request_bytes_max)},
    };
    limits.sides[INTAKE_CLIENTS] = (struct intake_side_limits){
        .connections = (uint32_t)node->connections_max,
        .asker_requests = (uint32_t)config->connection_requests_max,
        .requests = (uint32_t)config->requests_max,
        .request_bytes = config->request_bytes_max,
        .asker_unsent_bytes = config->connection_output_bytes,
        .asker_unsent_max_bytes = config->connection_output_max_bytes,
        .unsent_bytes = config->output_max_bytes,
    };
    limits.sides[INTAKE_ADMINISTRATION] = limits.sides[INTAKE_CLIENTS];
    limits.sides[INTAKE_ADMINISTRATION].connections = INTAKE_ADMINISTRATION_CONNECTIONS;
    limits.sides[INTAKE_ADMINISTRATION].requests = INTAKE_ADMINISTRATION_REQUESTS;
    limits.sides[INTAKE_ADMINISTRATION].unsent_bytes = NODE_ADMINISTRATION_OUTPUT_BYTES;
    limits.sides[INTAKE_NODES] = (struct intake_side_limits){
        .connections = INTAKE_CONNECTIONS_OF_NODE * node->topology->node_count,
        .asker_requests = (uint32_t)config->peer_requests_max,
        .requests = (uint32_t)config->requests_max,
        .request_bytes = config->request_bytes_max,
        .asker_unsent_bytes = config->connection_output_bytes,
        .asker_unsent_max_bytes = config->peer_output_max_bytes,
        .unsent_bytes = config->peers_output_max_bytes,
    };
    return limits;
}

static void stream_begin_turn(void *node)
{
    turn_begin(node);
}

static uint64_t stream_stamp(void *node)
{
    return node_clock(node);
}

static enum columba_error buffers_make(struct node *node)
{
    const struct config *config = node->config;
    struct stream_options streams = {
        .loop = &node->loop,
        .counters = &node->counters,
        .intake = &node->intake,
        .identity = passport_of(node),
        .now_ns = &node->turn.now_ns,
        .unix_ms = &node->turn.unix_ms,
        .input_max_bytes = config->input_max_bytes,
        .frame_timeout_ms = config->frame_timeout_ms,
        .output_timeout_ms = config->output_timeout_ms,
        .begin = stream_begin_turn,
        .clock = stream_stamp,
        .context = node,
    };
    arena_init(&node->decode_arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    const struct intake_limits limits = intake_limits_of(node);
    intake_init(&node->intake, &limits);
    fair_queue_init(&node->intake.fair, &node->intake.limits.fair, memory_system());
    enum columba_error error = stream_shared_init(&node->streams, &streams);
    if (error == COLUMBA_OK) {
        error = requests_init(&node->requests,
                              2 * (uint32_t)config->requests_max + INTAKE_ADMINISTRATION_REQUESTS);
    }
    return error == COLUMBA_OK ? budget_open(node) : error;
}

/* What is opened beside clients' connections: the engine's files, connections to and from nodes, of
 * administrators, and of those that have not said who they are. */
static uint64_t open_files_other(const struct node *node)
{
    uint64_t of_node = 1 + INTAKE_CONNECTIONS_OF_NODE;
    uint64_t checks =
        *node->config->send_check_url == '\0' ? 0 : node->config->send_check_calls_max;
    return node->config->engine_open_files_max + OPEN_FILES_OTHER + checks +
           IO_THREAD_OPEN_FILES * node->config->io_threads + of_node * node->topology->node_count +
           INTAKE_ADMINISTRATION_CONNECTIONS + INTAKE_GREETINGS_SPARE;
}

static enum columba_error limits_set(struct node *node, char *out_text)
{
    uint64_t wanted = node->config->connections_max;
    uint64_t other = open_files_other(node);
    uint64_t limit = open_files_raise();
    uint64_t possible = limit > other ? limit - other : 0;
    node->open_files_max = limit;
    node->connections_max = possible < wanted ? possible : wanted;
    if (possible >= wanted) {
        return COLUMBA_OK;
    }
    if (possible < OPEN_FILES_CONNECTIONS_MIN) {
        open_files_refuse(out_text, limit, wanted, other);
        return ERR_CONFIGURATION;
    }
    open_files_warn(node->log, limit, wanted, other);
    return COLUMBA_OK;
}

static bool config_apply(struct node *node)
{
    const struct config *config = node->config;
    const struct core_config core_config = config_for_core(node);
    char ignored[CONFIG_PROBLEM_BYTES]; /* connections_max is what the open files allow */
    if (!core_retune(node->core, &core_config) || !budget_retune(node)) {
        return false;
    }
    (void)limits_set(node, ignored);
    node->intake.limits = intake_limits_of(node);
    node->streams.options.frame_timeout_ms = config->frame_timeout_ms;
    node->streams.options.output_timeout_ms = config->output_timeout_ms;
    uv_timer_set_repeat(&node->sweep, sweep_interval_ms(config));
    const uint64_t patience_ms =
        2 * (config->write_timeout_ms + config->read_timeout_ms) + NODE_REQUEST_PATIENCE_MS;
    if (patience_ms > node->request_patience_ms) { /* requests in flight had the old timeouts */
        node->request_patience_ms = patience_ms;
    }
    storage_retune(config, node->engine);
    node->log->level = (enum log_level)config->log_level;
    return true;
}

static void factors_warn(const struct node *node)
{
    char text[CONFIG_PROBLEM_BYTES];
    for (uint8_t i = 0; i < node->topology->datacenter_count; i++) {
        if (cluster_lacks_nodes(&node->cluster, i, text)) {
            log_warning(node->log, "replication", "%s", text);
        }
    }
    if (cluster_keeps_one_copy(&node->cluster, text)) {
        log_warning(node->log, "replication", "%s", text);
    }
    if (cluster_overrules(&node->cluster, node->config, text)) {
        log_info(node->log, "replication", "%s", text);
    }
}

/* Nobody may take this node for a replica before the others have been asked about its data. */
static enum columba_error network_open(struct node *node, char *out_text)
{
    turn_begin(node);
    turn_event(node, &(struct event){.type = EVENT_STARTED});
    disk_watch(node);
    enum columba_error error = gossip_keys_open(node);
    if (error == COLUMBA_OK) {
        error = peers_open(node);
    }
    if (error == COLUMBA_OK) {
        carryover_attach_outgoing(node);
        peers_start(node);
    }
    if (error == COLUMBA_OK && !node->directory.is_admitted) {
        error = admission_ask(node, out_text);
    }
    if (error == COLUMBA_OK) {
        error = listener_open(node, out_text);
    }
    if (error == COLUMBA_OK) {
        error = gossiper_open(node, &gossiper_table, out_text);
    }
    return error;
}

/* Whoever starts a node with a directory that replaces a lost one should see what that means. */
static void loss_tell(const struct node *node, bool accepts_loss)
{
    const struct directory *directory = &node->directory;
    if (directory->is_volatile) {
        return;
    }
    if (accepts_loss && directory->is_admitted) {
        log_warning(node->log, "accept_data_loss",
                    "--accept-data-loss: %s is not empty. If it is an older copy, it now counts "
                    "toward quorums without the later writes: run `columbactl repair`",
                    directory->path);
    } else if (directory->is_rebuilding) {
        log_warning(node->log, "rebuild",
                    "rebuilding %s from the other nodes; until finished, this node receives writes "
                    "but is excluded from quorums. `columbactl tasks list` shows the progress",
                    directory->path);
    } else if (directory->identity.accepts_loss && !directory->is_admitted) {
        log_warning(node->log, "accept_data_loss",
                    "%s replaces a lost data directory: writes that this node had acknowledged now "
                    "exist only on other nodes",
                    directory->path);
    }
}

static enum columba_error node_open(struct node *node, const struct node_options *options,
                                    char *out_text)
{
    snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
    enum columba_error error = state_open(node, options, out_text);
    if (error == COLUMBA_OK) {
        loss_tell(node, options->accepts_data_loss);
        factors_warn(node);
        error = limits_set(node, out_text);
    }
    if (error == COLUMBA_OK) {
        error = buffers_make(node);
    }
    if (error == COLUMBA_OK) {
        error = handles_open(node, options);
    }
    if (error == COLUMBA_OK) {
        error = threads_start(node);
    }
    if (error == COLUMBA_OK) {
        error = network_open(node, out_text);
    }
    ready_watch_open(node,
                     options->readiness); /* not before: the loop runs while peers are asked */
    if (error == COLUMBA_OK) {
        carryover_start(node);
    }
    return error;
}

enum columba_error node_create(const struct node_options *options, struct node **out_node,
                               char *out_text)
{
    struct node *node = calloc(1, sizeof *node);
    if (node == NULL) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
        return ERR_NO_MEMORY;
    }
    node->config = options->config;
    node->log = options->log;
    node->reload = options->reload;
    node->reload.apply = config_apply;
    node->end = node_close;
    node->review = links_review;
    node->welcomed = ring_welcomed;
    node->progress.send = peer_send;
    node->gossip_keys.send = peer_send;
    node->engine = options->engine;
    node->runner = options->runner;
    node->request_patience_ms =
        2 * (options->config->write_timeout_ms + options->config->read_timeout_ms) +
        (options->request_patience_ms != 0 ? options->request_patience_ms
                                           : NODE_REQUEST_PATIENCE_MS);
    node->directory.lock = -1;
    node->audit.file = -1;
    random_init(&node->random, random_seed());
    node->started_ns = uv_hrtime();
    if (options->handover != NULL) {
        node->earlier = options->handover->totals;
        node->latencies = options->handover->latencies;
    }
    list_init(&node->jobs);
    list_init(&node->connections.all);
    list_init(&node->connections.greeting);
    list_init(&node->connections.nodes);
    id_buckets_init(node->connections.users, CONNECTION_USER_BUCKETS);
    list_init(&node->connections.resumable);
    node->connections.greeted = handshake_hello;
    node->connections.foretold = handshake_foretold;
    node->connections.asked = admin_handle;
    signal(SIGPIPE, SIG_IGN);
    enum columba_error error = node_open(node, options, out_text);
    if (error != COLUMBA_OK) {
        node_destroy(node);
        return error;
    }
    *out_node = node;
    return COLUMBA_OK;
}

/* ---- running and stopping ---- */

static void ready_tell(const struct node *node)
{
    char address[ADDRESS_TEXT_BYTES];
    address_format(&node->config->listen_address, address);
    log_info(node->log, "ready",
             "%s: node %s of cluster %s listens on %s, %u nodes, start %llu of %s", NODE_SOFTWARE,
             node->config->node_name, node->config->cluster_name, address,
             node->topology->node_count, (unsigned long long)node->directory.start_count,
             node->config->data_directory);
}

enum columba_error node_run(struct node *node)
{
    upgrade_look(node); /* a new cluster of one node needs no gossip */
    ready_tell(node);
    resuming_start(node);
    uv_run(&node->loop, UV_RUN_DEFAULT);
    if (!node->has_failed) {
        log_info(node->log, "stopped", "stopped");
    }
    return node->has_failed ? ERR_IO : COLUMBA_OK;
}

bool node_needs_mending(const struct node *node)
{
    return node->mending.is_due && !node->is_stopped;
}

bool node_goes_on(const struct node *node)
{
    return node->ring.is_due && !node->is_stopped && !node->has_failed;
}

/* Flushing and opening it would keep the node away five times as long, and empty its caches. One
 * in memory would be lost. */
struct engine *node_engine_leave(struct node *node)
{
    struct engine *engine = node->engine;
    COLUMBA_ASSERT(node->mode == NODE_STOPPING); /* no thread uses it any more */
    if (!node_goes_on(node) || node_needs_mending(node)) {
        return NULL;
    }
    node->engine = NULL;
    return engine;
}

void node_stop(struct node *node)
{
    uv_async_send(&node->stop);
}

static void loop_end(struct node *node)
{
    if (!node->has_handles) {
        return;
    }
    node_close(node);
    uv_run(&node->loop, UV_RUN_DEFAULT);
    int failed = uv_loop_close(&node->loop);
    COLUMBA_ASSERT(failed == 0);
}

void node_destroy(struct node *node)
{
    if (node == NULL) {
        return;
    }
    loop_end(node);
    progress_close(node);
    address_book_close(node);
    pusher_clear(node);
    committer_stop(&node->committer);
    readers_stop(&node->readers);
    readers_stop(&node->background_readers);
    peers_clear(node);
    gossiper_clear(node);
    gossip_keys_clear(node);
    ring_watch_clear(node);
    ring_proposal_clear(node);
    turn_clear(node);
    requests_clear(&node->requests);
    fair_queue_clear(&node->intake.fair);
    budget_clear(node);
    if (node->streams.dirty.next != NULL) {
        arena_clear(&node->decode_arena);
    }
    stream_shared_clear(&node->streams);
    core_destroy(node->core);
    if (node->engine != NULL) {
        node->engine->table->close(node->engine);
    }
    directory_close(&node->directory);
    cluster_clear(&node->cluster);
    greeting_clear(node);
    free(node->verified);
    json_decref(node->backups_checked);
    passport_clear(node);
    audit_close(node);
    free(node);
}
