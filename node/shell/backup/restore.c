#include "node/shell/os/path.h"
#include "node/shell/backup/restore.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/cursor.h"
#include "base/log.h"
#include "node/core/coordinator/register_state.h"
#include "node/core/core.h"
#include "node/core/machine/recovery.h"
#include "node/core/replica/log/user_log.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/storage/directory.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/restore_plan.h"
#include "node/shell/backup/restore_source.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/storage/ring_record.h"
#include "node/shell/storage/storage.h"
#include "node/shell/os/tree.h"
#include "node/store/engine/id_bound.h"
#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "node/store/scan/union.h"
#include "node/store/engine/change_log.h"
#include "ring/document.h"
#include "ring/factors.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "trust/identity.h"

#define BATCH_BYTES (4u * MIB)
/* How far it is, is told so often. */
#define TOLD_BYTES (UINT64_C(1) << 30)

struct open_part {
    struct restore_source source;
    size_t member; /* its index in the set */
};

struct restore {
    const struct restore_options *options;
    char *text; /* out_text */
    struct cluster cluster;
    struct backup_set set;
    struct erasure_ledger erasures; /* since the backup */
    struct arena erased_row;
    struct directory directory;
    struct ring_record ring;   /* that it is to begin with; empty: the configuration's */
    struct topology *topology; /* … and what that says */
    char root[PATH_MAX];       /* DIRECTORY, from / on */
    char linked[PATH_MAX];     /* DATA/restoring: a folder for each open part */
    struct restore_plan plan;
    struct read_ahead reader;
    struct open_part *sources;
    struct engine **engines; /* of the sources that one scan reads */
    size_t source_count;
    size_t merged_count;         /* members that were opened, or are not needed */
    json_int_t format;           /* of all parts, because nodes may skip different ones */
    bool is_stepwise;            /* one source at a time, so that damage has a name */
    bool must_repeat;            /* what was written so far is void */
    struct ring_record old_ring; /* the newest that the backup has shown */
    uint64_t moment_ms;          /* the same on all nodes that restore the same thing */
    struct s3 s3;
    struct engine *target;
    struct engine_batch *batch;
    uint64_t sequence; /* of the local rows taken last */
    uint64_t ids_bound_ms;
    uint64_t rows;
    uint64_t bytes;
    enum columba_error error; /* of a commit, within a scan */
};

__attribute__((format(printf, 3, 4))) static enum columba_error restore_fail(
    struct restore *restore, enum columba_error error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(restore->text, CONFIG_PROBLEM_BYTES, format, arguments);
    va_end(arguments);
    return error;
}

static enum columba_error io_fail(struct restore *restore, const char *what, const char *path)
{
    return restore_fail(restore, error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO,
                        "cannot %s %.400s: %s", what, path, destination_problem(&restore->s3));
}

/* ---- the backup ---- */

static enum columba_error cluster_check(struct restore *restore, const json_t *member)
{
    const json_t *record = json_object_get(json_object_get(member, "manifest"), "record");
    const char *cluster = json_string_value(json_object_get(record, "cluster"));
    const char *keyspace = json_string_value(json_object_get(record, "keyspace"));
    const struct config *config = restore->options->config;
    if (cluster == NULL || strcmp(cluster, config->cluster_name) != 0) {
        return restore_fail(
            restore, ERR_WRONG_CLUSTER,
            "%.300s is a backup of cluster %.100s, but this node belongs to %.100s (cluster_name)",
            restore->root, cluster == NULL ? "?" : cluster, config->cluster_name);
    }
    if (keyspace == NULL || strcmp(keyspace, config->keyspace_name) != 0) {
        return restore_fail(restore, ERR_CONFIGURATION,
                            "%.300s is a backup of keyspace %.100s, but the configuration says "
                            "%.100s (keyspace.name)",
                            restore->root, keyspace == NULL ? "?" : keyspace,
                            config->keyspace_name);
    }
    return COLUMBA_OK;
}

/* Backups of 0.2.0 and earlier do not name their key. */
static enum columba_error key_check(struct restore *restore, const json_t *member)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    char own[2 * SIGNING_PUBLIC_BYTES + 1];
    struct identity identity;
    const char *path = restore->options->config->identity;
    const char *key =
        json_string_value(json_object_get(json_object_get(member, "manifest"), "cluster_key"));
    if (key == NULL || *path == '\0' || restore->options->accepts_new_key) {
        return COLUMBA_OK;
    }
    if (identity_load(path, &identity, problem) != COLUMBA_OK) {
        return restore_fail(restore, ERR_CONFIGURATION, "identity %s", problem);
    }
    sodium_bin2hex(own, sizeof own, identity.cluster.name, sizeof identity.cluster.name);
    identity_wipe(&identity);
    return strcmp(key, own) == 0 ? COLUMBA_OK
                                 : restore_fail(restore, ERR_WRONG_CLUSTER,
                                                "the backup's cluster key is %.16s, but %.400s has "
                                                "%.16s, which would lock out every "
                                                "existing identity and device. Reuse the old keys "
                                                "with `columbactl init --keys`; if they "
                                                "are lost, add --accept-new-key",
                                                key, path, own);
}

static enum columba_error members_check(struct restore *restore)
{
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; i < json_array_size(restore->set.members) && error == COLUMBA_OK; i++) {
        const json_t *member = json_array_get(restore->set.members, i);
        error = cluster_check(restore, member);
        error = error == COLUMBA_OK ? key_check(restore, member) : error;
    }
    return error;
}

/* The text says what is wrong with the member. Returns `error` if it is indispensable. */
static enum columba_error member_skip(struct restore *restore, size_t index,
                                      enum columba_error error)
{
    const struct restore_options *options = restore->options;
    const bool is_chosen = options->label != NULL || options->until_ms != 0;
    if (!backup_set_drop(&restore->set, index) ||
        (restore->set.short_keyspace != NULL && !is_chosen)) {
        log_warning(options->log, "restoring",
                    "the sound parts of this backup are not a quorum of every keyspace: choose a "
                    "backup with --label");
        return error;
    }
    log_warning(options->log, "restoring",
                "skipping one node's part, as the others are a quorum: %s", restore->text);
    if (restore->set.short_keyspace != NULL) {
        log_warning(options->log, "restoring",
                    "keyspace %s has too few replicas for that: some of its rows may be missing",
                    json_string_value(restore->set.short_keyspace));
    }
    return COLUMBA_OK;
}

static struct row_key ring_row(void)
{
    struct row_key row = {.partition = DOCUMENT_REGISTER, .table = TABLE_REGISTER};
    row.token = token_of_partition(PARTITION_REGISTER, &row.partition);
    return row;
}

/* Every node reads the ring's row from the same parts, and so finds the same keyspaces. A change of
 * the ring may have moved the row anywhere. */
static bool holds_ring(const struct restore_plan *plan, const json_t *member, uint64_t token)
{
    return plan->spans_rings || restore_plan_holds(plan, member, token);
}

static bool is_needed(const struct restore *restore, const json_t *member)
{
    if (restore_plan_needs(&restore->plan, member)) {
        return true;
    }
    return !restore->options->rebuilds && holds_ring(&restore->plan, member, ring_row().token);
}

static enum columba_error member_open(struct restore *restore, const json_t *member)
{
    char store[PATH_MAX];
    struct open_part *part = &restore->sources[restore->source_count];
    *part = (struct open_part){.member = restore->merged_count};
    part->source = (struct restore_source){.options = restore->options,
                                           .s3 = &restore->s3,
                                           .reader = &restore->reader,
                                           .member = member,
                                           .text = restore->text};
    path_print(store, "%s/%zu", restore->linked, restore->source_count);
    if (!tree_remove(store)) {
        return io_fail(restore, "remove", store);
    }
    const enum columba_error error = restore_source_open(&part->source, store);
    if (error == COLUMBA_OK) {
        restore->source_count++;
        restore->merged_count++;
    }
    return part->source.is_damaged ? member_skip(restore, part->member, error) : error;
}

/* As many as half the memory holds. A row is written once for each such group that has it. */
static enum columba_error sources_open(struct restore *restore)
{
    const uint64_t limit_bytes =
        restore->is_stepwise ? 0 : restore->options->config->memory_limit_bytes / 2;
    uint64_t bytes = 0;
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK && restore->merged_count < json_array_size(restore->set.members)) {
        const json_t *member = json_array_get(restore->set.members, restore->merged_count);
        if (!is_needed(restore, member)) {
            restore->merged_count++;
            continue;
        }
        bytes += restore_source_memory_bytes(member);
        if (restore->source_count > 0 && bytes >= limit_bytes) {
            break;
        }
        error = member_open(restore, member);
    }
    return error;
}

/* Fills `engines` with the sources that hold the token, and returns their number. */
static size_t engines_select(const struct restore *restore, uint64_t token,
                             bool (*holds)(const struct restore_plan *, const json_t *, uint64_t))
{
    size_t count = 0;
    for (size_t i = 0; i < restore->source_count; i++) {
        if (holds(&restore->plan, restore->sources[i].source.member, token)) {
            restore->engines[count] = restore->sources[i].source.engine;
            count++;
        }
    }
    return count;
}

static void sources_close(struct restore *restore)
{
    for (size_t i = 0; i < restore->source_count; i++) {
        restore_source_close(&restore->sources[i].source);
    }
    restore->source_count = 0;
}

/* ---- writing ---- */

static void batch_write(struct restore *restore, bool is_last)
{
    struct engine *target = restore->target;
    size_t bytes = target->table->batch_bytes(restore->batch);
    if (restore->error != COLUMBA_OK || (bytes < BATCH_BYTES && !is_last)) {
        return;
    }
    uint64_t told = restore->bytes / TOLD_BYTES;
    restore->bytes += bytes;
    restore->error = target->table->is_full(target, bytes)
                         ? ERR_DISK_FULL
                         : target->table->commit(target, restore->batch, is_last);
    target->table->batch_clear(restore->batch);
    if (restore->bytes / TOLD_BYTES > told) {
        log_info(restore->options->log, "restoring", "%" PRIu64 " rows, %" PRIu64 " GiB",
                 restore->rows, restore->bytes / TOLD_BYTES);
    }
}

static const struct topology *new_ring(const struct restore *restore)
{
    return restore->topology != NULL ? restore->topology : restore->cluster.topology;
}

/* Who was in the old cluster's ring: a new one begins with its configuration, and its nodes would
 * find that they have left. One node of a cluster that goes on is told by the others anyway. */
static bool is_old_ring(const struct restore *restore, struct slice key)
{
    static const struct id ring = DOCUMENT_REGISTER;
    struct row_key row;
    return !restore->options->rebuilds && row_key_decode(key, &row) &&
           id_equal(&row.partition, &ring);
}

static void tombstone_write(struct restore *restore, const struct row_key *row)
{
    const struct ring_range range = placement_range_at(new_ring(restore), row->token);
    if (replica_set_position(range.replicas, restore->cluster.self) >= 0) {
        const struct key_bytes key = row_key_encode(row);
        restore->target->table->batch_merge(restore->batch, key_slice(&key), row_erased());
        batch_write(restore, false);
    }
}

static bool row_restore(void *context, struct slice key, struct slice row)
{
    struct restore *restore = context;
    restore->error = erasure_ledger_apply(&restore->erasures, key, &row, &restore->erased_row);
    if (!is_old_ring(restore, key)) {
        restore->target->table->batch_merge(restore->batch, key, row);
        restore->rows++;
        batch_write(restore, false);
    }
    return restore->error == COLUMBA_OK;
}

/* So that a later import cannot bring back what was written between the backup and the erasure. */
static void erasures_mark(struct restore *restore)
{
    const struct topology *topology = new_ring(restore);
    size_t unmarked = 0;
    for (size_t i = 0; i < restore->erasures.count; i++) {
        struct row_key keys[ERASURE_MARKS_MAX];
        const size_t count = erasure_marks(&restore->erasures.all[i], keys);
        unmarked += count > 0 && !placement_is_used(topology, keys[0].token);
        for (size_t mark = 0; mark < count && placement_is_used(topology, keys[mark].token);
             mark++) {
            tombstone_write(restore, &keys[mark]);
        }
    }
    if (unmarked > 0) {
        log_warning(restore->options->log, "restoring",
                    "%zu erasures belong to keyspaces that this backup lacks: if you create those "
                    "again, repeat the erasures before you import into them",
                    unmarked);
    }
}

static enum columba_error rows_restore(struct restore *restore, const struct restore_range *range)
{
    const struct key_bytes begin = tokens_begin_key(range->first);
    const struct key_bytes end = tokens_end_key(range->last);
    const struct union_scan scan = {.engines = restore->engines,
                                    .count =
                                        engines_select(restore, range->first, restore_plan_holds),
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = row_restore,
                                    .context = restore};
    arena_init(&restore->erased_row, memory_system(), BATCH_BYTES);
    enum columba_error error = union_run(memory_system(), &scan);
    arena_clear(&restore->erased_row);
    return error == COLUMBA_OK ? restore->error : error;
}

/* ---- bookkeeping ---- */

static void inbox_erase(struct restore *restore, const struct id *user,
                        const struct id *conversation)
{
    static const uint8_t tables[] = {TABLE_INBOX, TABLE_FOLLOWED};
    struct row_key key = {.token = token_of_partition(PARTITION_USER, user), .partition = *user};
    memcpy(key.clustering, conversation->bytes, ID_BYTES);
    for (size_t i = 0; i < sizeof tables; i++) {
        key.table = tables[i];
        key.clustering_size = (uint8_t)table_clustering_bytes(key.table);
        tombstone_write(restore, &key);
    }
}

/* The backup may hold an erased inbox row only as pending events (user_log.h), which would create
 * it. */
static void arrivals_erase(struct restore *restore, struct slice row)
{
    const struct erasures erasures = {restore->erasures.all, restore->erasures.count};
    struct reader reader = reader_of(row);
    if (erasures.count == 0 || reader_u8(&reader) != USER_LOG_FORMAT) {
        return;
    }
    while (reader_left(&reader) > 0 && !reader.failed) {
        const uint8_t kind = reader_u8(&reader);
        const struct id conversation = reader_id(&reader);
        const bool is_erased = erasure_scope_of(&erasures, &conversation) != 0;
        (void)reader_id(&reader); /* the message */
        if ((kind & ARRIVAL_HAS_LIFETIME) != 0) {
            (void)reader_u32(&reader);
        }
        for (uint16_t left = reader_u16(&reader); left > 0; left--) {
            (void)reader_u8(&reader); /* the flags */
            const struct id user = reader_id(&reader);
            if (!reader.failed && (is_erased || erasure_scope_of(&erasures, &user) != 0)) {
                inbox_erase(restore, &user, &conversation);
            }
        }
    }
}

/* The key under which the row goes on; size 0: it does not. Events under way of users that are not
 * this node's cost some room, and nobody reads them. */
static struct key_bytes local_key_of(struct restore *restore, struct slice key)
{
    uint64_t sequence;
    struct id user;
    uint64_t next = restore->sequence + 1;
    if (local_sequence_key_decode(LOCAL_OUTBOX, key, &sequence)) {
        return local_sequence_key(LOCAL_OUTBOX, next);
    }
    if (local_sequence_key_decode(LOCAL_ARRIVAL, key, &sequence)) {
        return local_sequence_key(LOCAL_ARRIVAL, next);
    }
    if (local_log_key_decode(key, &user, &sequence)) {
        return local_log_key(bytes_get_u64_be(key.data + 1), &user, next);
    }
    return (struct key_bytes){0};
}

static bool local_restore(void *context, struct slice key, struct slice value)
{
    struct restore *restore = context;
    struct key_bytes next = local_key_of(restore, key);
    if (next.size > 0) {
        if (key.data[0] == LOCAL_ARRIVAL) {
            arrivals_erase(restore, value);
        }
        restore->sequence++;
        restore->target->table->batch_put(restore->batch, key_slice(&next), value);
        batch_write(restore, false);
    }
    return restore->error == COLUMBA_OK;
}

/* The rows of the table whose keys go on with a token or sequence in the range. */
static enum columba_error locals_scan(struct restore *restore, struct engine *source,
                                      enum local_table table, const struct restore_range *range)
{
    uint8_t begin[1 + sizeof(uint64_t)] = {(uint8_t)table};
    uint8_t end[sizeof begin] = {(uint8_t)(range->last == UINT64_MAX ? table + 1 : table)};
    bytes_put_u64_be(begin + 1, range->first);
    bytes_put_u64_be(end + 1, range->last + 1);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(begin, sizeof begin),
                                     .end = slice_of(end, sizeof end),
                                     .visit = local_restore,
                                     .context = restore};
    const enum columba_error error = source->table->scan(source, &scan);
    return error == COLUMBA_OK ? restore->error : error;
}

/* Of one old node, as if this one had started with it. */
static enum columba_error locals_restore(struct restore *restore, const struct open_part *part)
{
    static const struct restore_range all = {0, UINT64_MAX};
    const struct restore_plan *plan = &restore->plan;
    uint64_t bound_ms = 0;
    struct engine *source = part->source.engine;
    if (!restore_plan_needs(plan, part->source.member)) {
        return COLUMBA_OK;
    }
    restore->sequence = (uint64_t)(part->member + 1) << SEQUENCE_COUNT_BITS;
    enum columba_error error = locals_scan(restore, source, LOCAL_OUTBOX, &all);
    for (size_t i = 0; i < plan->count && error == COLUMBA_OK; i++) {
        if (restore_plan_holds(plan, part->source.member, plan->ranges[i].first)) {
            error = locals_scan(restore, source, LOCAL_LOG, &plan->ranges[i]);
        }
    }
    if (error == COLUMBA_OK) {
        error = locals_scan(restore, source, LOCAL_ARRIVAL, &all);
    }
    if (error == COLUMBA_OK) {
        error = id_bound_get(source, memory_system(), &bound_ms);
    }
    if (bound_ms > restore->ids_bound_ms) {
        restore->ids_bound_ms = bound_ms;
    }
    return error == COLUMBA_OK ? restore->error : error;
}

static void ids_bound_write(struct restore *restore)
{
    uint8_t row[ID_BOUND_BYTES];
    const struct key_bytes key = id_bound_key();
    id_bound_encode(restore->ids_bound_ms, row);
    restore->target->table->batch_put(restore->batch, key_slice(&key), slice_of(row, sizeof row));
}

/* As after a plain rebuild, the change log counts as complete, so consumers keep their positions.
 * What the backup brought is in the other replicas' logs. */
static void change_floor_write(struct restore *restore)
{
    uint8_t row[CHANGE_FLOOR_BYTES];
    const struct key_bytes key = change_floor_key();
    restore->target->table->batch_put(restore->batch, key_slice(&key), change_floor_encode(0, row));
}

static enum columba_error store_fill(struct restore *restore)
{
    struct engine *target = restore->target;
    restore->batch = target->table->batch_create(target);
    if (restore->batch == NULL) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; i < restore->plan.count && error == COLUMBA_OK; i++) {
        error = rows_restore(restore, &restore->plan.ranges[i]);
    }
    erasures_mark(restore);
    for (size_t i = 0; i < restore->source_count && error == COLUMBA_OK; i++) {
        error = locals_restore(restore, &restore->sources[i]);
    }
    if (restore->options->rebuilds && restore->options->config->change_retention_ms != 0) {
        change_floor_write(restore);
    }
    if (error == COLUMBA_OK) {
        ids_bound_write(restore);
        batch_write(restore, true);
        error = restore->error;
    }
    target->table->batch_destroy(restore->batch);
    return error == COLUMBA_OK ? target->table->flush(target) : error;
}

/* ---- keyspaces ---- */

/* What the nodes had agreed on about the ring; empty: it was still the configuration's. */
static enum columba_error ring_find(const struct restore *restore, struct ring_record *newest)
{
    size_t i;
    const json_t *member;
    json_array_foreach(restore->set.members, i, member)
    {
        struct ring_record record;
        const json_t *file = json_object_get(json_object_get(member, "manifest"), "record");
        const enum columba_error error = ring_record_take(file, &record);
        if (error != COLUMBA_OK) {
            return error;
        }
        if (document_version(record.document) > document_version(newest->document)) {
            ring_record_clear(newest);
            *newest = record;
        } else {
            ring_record_clear(&record);
        }
    }
    return COLUMBA_OK;
}

/* Factors of its own a keyspace keeps where the new cluster has the nodes for them. NULL: no
 * memory. */
static struct topology_keyspace *keyspaces_fit(const struct restore *restore,
                                               const struct topology_spec *old, struct arena *arena)
{
    struct topology_keyspace *others =
        arena_allocate_array(arena, old->other_count + 1u, sizeof(*others));
    for (uint32_t i = 0; others != NULL && i < old->other_count; i++) {
        struct topology_problem problem;
        others[i] = old->others[i];
        if (factors_check_new(restore->cluster.topology, others[i].factors, others[i].factor_count,
                              &problem) != COLUMBA_OK) {
            log_warning(restore->options->log, "replication",
                        "keyspace %.*s gets the cluster's replication instead of its own (%s); "
                        "change it with `columbactl keyspace alter`",
                        (int)others[i].name.size, (const char *)others[i].name.data, problem.text);
            others[i].factor_count = 0;
        }
    }
    return others;
}

/* The ring that the nodes begin with: the configuration's, with the keyspaces of the backup, for
 * rows know theirs by number. All nodes make the same of it. */
static enum columba_error ring_write(struct restore *restore, struct slice was, struct arena *arena)
{
    struct topology_spec old, spec;
    uint8_t *bytes = arena_allocate(arena, DOCUMENT_MAX_BYTES);
    enum columba_error error = document_decode(was, arena, &old);
    if (error == COLUMBA_OK) {
        error = document_of(restore->cluster.topology, arena, &spec);
    }
    if (error != COLUMBA_OK || bytes == NULL) {
        return error == COLUMBA_OK ? ERR_NO_MEMORY : error;
    }
    if (old.keyspace_last == 0 && old.keyspace.retention_s == 0) {
        return COLUMBA_OK;
    }
    spec.keyspace.retention_s = old.keyspace.retention_s;
    spec.others = keyspaces_fit(restore, &old, arena);
    spec.other_count = old.other_count;
    spec.keyspace_last = old.keyspace_last;
    struct writer writer = writer_of(bytes, DOCUMENT_MAX_BYTES);
    if (spec.others == NULL || !document_encode(&spec, &writer)) {
        return spec.others == NULL ? ERR_NO_MEMORY : ERR_TOO_LARGE;
    }
    error = topology_create(memory_system(), &spec, &restore->topology, NULL);
    return error != COLUMBA_OK ? error : ring_record_make(writer_done(&writer), &restore->ring);
}

struct newest_ring {
    struct ring_record record;
    enum columba_error error;
};

/* A journal may have brought a newer ring than any manifest knows. */
static bool register_visit(void *context, struct slice key, struct slice row)
{
    struct newest_ring *newest = context;
    struct register_state state;
    struct cell cell;
    (void)key;
    if (row_find(row, COLUMN_REGISTER_STATE, &cell) && register_state_read(cell.value, &state) &&
        document_version(state.value) > document_version(newest->record.document)) {
        ring_record_clear(&newest->record);
        newest->error = ring_record_make(state.value, &newest->record);
    }
    return false;
}

static enum columba_error register_read(const struct restore *restore, struct newest_ring *newest)
{
    const struct row_key row = ring_row();
    const struct key_bytes begin = row_key_encode(&row);
    struct key_bytes end = begin;
    end.bytes[end.size++] = 0;
    const struct union_scan scan = {.engines = restore->engines,
                                    .count = engines_select(restore, row.token, holds_ring),
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = register_visit,
                                    .context = newest};
    enum columba_error error = union_run(memory_system(), &scan);
    return error == COLUMBA_OK ? newest->error : error;
}

/* From the open sources, or from the manifests while there are none. */
static enum columba_error keyspaces_restore(struct restore *restore)
{
    if (restore->options->rebuilds) {
        return COLUMBA_OK; /* the other nodes know the keyspaces */
    }
    struct newest_ring newest = {.error = COLUMBA_OK};
    struct arena arena;
    arena_init(&arena, memory_system(), CLUSTER_DOCUMENT_ARENA_BYTES);
    enum columba_error error = restore->source_count == 0 ? ring_find(restore, &newest.record)
                                                          : register_read(restore, &newest);
    if (error == COLUMBA_OK &&
        document_version(newest.record.document) > document_version(restore->old_ring.document)) {
        ring_record_clear(&restore->old_ring);
        restore->old_ring = newest.record;
        newest.record = (struct ring_record){0};
        ring_record_clear(&restore->ring);
        topology_destroy(restore->topology);
        restore->topology = NULL;
        error = ring_write(restore, restore->old_ring.document, &arena);
        /* The plan was made for an older ring. */
        restore->must_repeat = error == COLUMBA_OK && restore->source_count > 0;
    }
    arena_clear(&arena);
    ring_record_clear(&newest.record);
    return error == COLUMBA_OK
               ? error
               : restore_fail(restore, error, "cannot restore the backup's keyspaces: %s",
                              error_text(error));
}

/* ---- the data directory ---- */

/* The newest of any part, since rows of all parts are merged. */
static json_int_t backup_format(const struct restore *restore)
{
    json_int_t newest = CLUSTER_FORMAT_MIN;
    for (size_t i = 0; i < json_array_size(restore->set.members); i++) {
        const json_t *member = json_array_get(restore->set.members, i);
        const json_t *manifest = json_object_get(member, "manifest");
        const json_int_t rows = json_integer_value(json_object_get(manifest, "data_format"));
        const json_int_t journals = json_integer_value(json_object_get(member, "journals_format"));
        newest = rows > newest ? rows : newest;
        newest = journals > newest ? journals : newest;
    }
    return newest;
}

static enum columba_error directory_begin(struct restore *restore)
{
    const struct config *config = restore->options->config;
    /* With data it would not join, but be a cluster of its own. */
    if (config->self >= config->founder_count) {
        return restore_fail(
            restore, ERR_CONFIGURATION, "%s",
            restore->options->rebuilds
                ? "this node joined its cluster after the founding, and a restore would start it "
                  "as a "
                  "cluster of its own: start it with --rebuild and without --restore"
                : "nodes cannot join while a cluster is restored: list them all in the same "
                  "`nodes` on each");
    }
    if (config->engine == ENGINE_MEMORY) {
        return restore_fail(restore, ERR_CONFIGURATION,
                            "cannot restore with engine: memory, which keeps nothing on disk");
    }
    if (restore->format > CLUSTER_FORMAT_MAX) {
        return restore_fail(
            restore, ERR_NEWER_FORMAT,
            "the backup has format %lld; this is columba " COLUMBA_VERSION
            ", which reads up to format %u: restore it with the release that took it",
            (long long)restore->format, CLUSTER_FORMAT_MAX);
    }
    const struct directory_options options = {.config = config,
                                              .cluster = &restore->cluster,
                                              .rebuilds = restore->options->rebuilds,
                                              .restores = true};
    enum columba_error error = directory_open(&restore->directory, &options, restore->text);
    path_print(restore->linked, "%s/" DIRECTORY_RESTORING, config->data_directory);
    return error;
}

/* The cluster keeps the backup's format, so the release that took the backup can still run it. */
static enum columba_error formats_restore(struct restore *restore)
{
    struct formats formats = formats_oldest(CLUSTER_FORMAT_MAX);
    formats.origin = formats.stored = (uint16_t)restore->format;
    if (restore->erasures.count > 0 && formats.stored < RECORDS_SINCE) {
        formats.stored = RECORDS_SINCE; /* 0.1.0 cannot read erased rows */
    }
    return directory_formats_set(&restore->directory, &formats, restore->text);
}

static enum columba_error origin_record(struct restore *restore)
{
    return directory_restored(&restore->directory, &restore->cluster, restore->moment_ms,
                              lineage_ancestors(restore->set.members), restore->text);
}

/* The old nodes' starts were this one's. */
static enum columba_error directory_end(struct restore *restore)
{
    enum columba_error error =
        directory_age(&restore->directory, restore->merged_count + 1, restore->text);
    /* A single node learns the format from its cluster: the backup's might finalize an upgrade. */
    if (error == COLUMBA_OK && !restore->options->rebuilds) {
        error = formats_restore(restore);
        error = error == COLUMBA_OK ? origin_record(restore) : error;
    }
    return error != COLUMBA_OK || restore->ring.document.size == 0
               ? error
               : directory_ring_set(&restore->directory, &restore->ring, restore->text);
}

static enum columba_error sources_merge(struct restore *restore)
{
    enum columba_error error = keyspaces_restore(restore);
    if (restore->must_repeat) {
        return ERR_CANCELLED;
    }
    if (error == COLUMBA_OK && restore->target == NULL) {
        error = storage_open_to_fill(restore->options->config, restore->directory.store_path,
                                     &restore->target, restore->text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    error = store_fill(restore);
    if (error != COLUMBA_OK) {
        char said[ENGINE_TEXT_MAX_BYTES];
        restore->target->table->failure(restore->target, said);
        restore_fail(restore, error, "cannot write the restored data: %s%s%.400s",
                     error_text(error), *said != '\0' ? ": " : "", said);
    }
    return error;
}

/* Finds the part that caused the merge's `error`. Also needed after a merge without one, because a
 * scan of local rows passes over corruption. */
static enum columba_error damage_isolate(struct restore *restore, enum columba_error error)
{
    for (size_t i = 0; i < restore->source_count; i++) {
        struct open_part *part = &restore->sources[i];
        const enum columba_error cause = restore_source_check(&part->source);
        if (cause != COLUMBA_OK) {
            restore->must_repeat =
                part->source.is_damaged && member_skip(restore, part->member, cause) == COLUMBA_OK;
            return cause;
        }
    }
    /* A table that was corrupt before it was backed up has the right hash. */
    if (error == ERR_CORRUPT && restore->source_count > 0) {
        restore->must_repeat =
            restore->source_count > 1 ||
            member_skip(restore, restore->sources[0].member, error) == COLUMBA_OK;
        restore->is_stepwise = true;
    }
    return error;
}

static enum columba_error plan_make(struct restore *restore)
{
    const enum columba_error error = keyspaces_restore(restore);
    if (error != COLUMBA_OK) {
        return error;
    }
    const bool is_made =
        restore_plan_init(&restore->plan, &restore->set, restore->old_ring.document,
                          new_ring(restore), restore->cluster.self);
    return is_made ? COLUMBA_OK : restore_fail(restore, ERR_NO_MEMORY, "out of memory");
}

static enum columba_error members_merge(struct restore *restore)
{
    const json_t *members = restore->set.members;
    restore->sources = calloc(json_array_size(members), sizeof *restore->sources);
    restore->engines = calloc(json_array_size(members), sizeof *restore->engines);
    enum columba_error error = restore->sources == NULL || restore->engines == NULL
                                   ? restore_fail(restore, ERR_NO_MEMORY, "out of memory")
                                   : plan_make(restore);
    while (error == COLUMBA_OK && restore->merged_count < json_array_size(members)) {
        error = sources_open(restore);
        if (error == COLUMBA_OK) {
            error = sources_merge(restore);
            error = damage_isolate(restore, error);
        }
        sources_close(restore);
    }
    restore_plan_clear(&restore->plan);
    free(restore->engines);
    free(restore->sources);
    return error;
}

static enum columba_error target_make(struct restore *restore)
{
    enum columba_error error = members_merge(restore);
    if (error == COLUMBA_OK) {
        error = directory_end(restore);
    }
    if (error == COLUMBA_OK) {
        error = directory_store_check(&restore->directory, restore->target, restore->text);
    }
    if (restore->target != NULL) {
        restore->target->table->close(restore->target);
        restore->target = NULL;
    }
    return error;
}

/* False: some of the store is left, so the folder that marks it as incomplete must stay. */
static bool directory_undo(struct restore *restore)
{
    char path[PATH_MAX];
    path_print(path, "%s/node.json", restore->directory.path);
    (void)unlink(path);
    return tree_remove(restore->directory.store_path);
}

static enum columba_error data_make(struct restore *restore)
{
    enum columba_error error = directory_begin(restore);
    if (error != COLUMBA_OK) {
        return error;
    }
    error = target_make(restore);
    const bool is_incomplete = error != COLUMBA_OK && !directory_undo(restore);
    const bool is_marked = is_incomplete || !tree_remove(restore->linked);
    if (is_marked && error == COLUMBA_OK) {
        error = io_fail(restore, "remove", restore->linked);
    }
    directory_close(&restore->directory);
    return error;
}

/* It ends, because each repeat is the first stepwise one, or has a member less or a newer ring. */
static enum columba_error data_make_repeatedly(struct restore *restore)
{
    enum columba_error error;
    restore->format = backup_format(restore);
    read_ahead_init(&restore->reader, restore->options->config);
    do {
        restore->must_repeat = false;
        restore->merged_count = 0;
        restore->rows = 0;
        restore->bytes = 0;
        restore->error = COLUMBA_OK;
        error = data_make(restore);
    } while (restore->must_repeat);
    read_ahead_clear(&restore->reader);
    return error;
}

/* ---- which backup ---- */

/* The others forget in the end that a row was removed (core/task/garbage.h), and would take it
 * back from a node that has it from before. */
static enum columba_error age_check(struct restore *restore)
{
    struct core_config core;
    core_config_defaults(&core);
    const uint64_t most_ms = core.records_kept_ms / 2;
    const json_t *manifest = json_object_get(json_array_get(restore->set.members, 0), "manifest");
    if (manifest_number(manifest, "taken_ms") + most_ms >= (uint64_t)time(NULL) * 1000) {
        return COLUMBA_OK;
    }
    return restore_fail(restore, ERR_INVALID,
                        "this backup is more than %u days old and could resurrect deleted rows on "
                        "other nodes: start the node with --rebuild and without --restore",
                        (unsigned)(most_ms / CONFIG_DAY_MS));
}

/* Which one it is, and what speaks against it. */
static void choice_tell(const struct restore *restore)
{
    const json_t *manifest = json_object_get(json_array_get(restore->set.members, 0), "manifest");
    time_t taken = (time_t)(json_integer_value(json_object_get(manifest, "taken_ms")) / 1000);
    struct tm utc;
    char when[32];
    size_t i;
    const json_t *name;
    strftime(when, sizeof when, "%Y-%m-%d %H:%M:%SZ", gmtime_r(&taken, &utc));
    log_info(restore->options->log, "restoring", "backup %s of %s%s",
             json_string_value(json_object_get(manifest, "label")), when,
             restore->options->until_ms != 0 ? ", rolled forward from journals" : "");
    if (*restore->text != '\0') {
        log_warning(restore->options->log, "restoring", "%s", restore->text);
    }
    if (*restore->options->config->identity != '\0' &&
        json_object_get(manifest, "cluster_key") == NULL) {
        log_warning(
            restore->options->log, "restoring",
            "this backup does not name its cluster key: check that existing identities still work");
    }
    if (restore->set.newer != NULL) {
        log_warning(restore->options->log, "restoring",
                    "skipping the newer backup %s: it is missing too many nodes",
                    json_string_value(restore->set.newer));
    }
    const char *keyspace = json_string_value(restore->set.short_keyspace);
    json_array_foreach(restore->set.lacks, i, name)
    {
        log_warning(restore->options->log, "restoring", "this backup is missing node %s%s",
                    json_string_value(name),
                    keyspace == NULL ? "; the other nodes hold every write acknowledged by a quorum"
                                     : "");
    }
    if (keyspace != NULL) {
        log_warning(restore->options->log, "restoring",
                    "keyspace %s has too few replicas to cover the missing nodes: some of its rows "
                    "may be missing",
                    keyspace);
    }
}

/* The time before which the part has everything. That of an undated snapshot is not known. */
static uint64_t complete_until_ms(const json_t *manifest)
{
    const bool is_undated =
        json_string_length(json_object_get(manifest, "store")) == 0 &&
        json_object_get(json_object_get(manifest, "record"), SNAPSHOT_TIME) == NULL;
    return is_undated ? 0 : manifest_number(manifest, "taken_ms");
}

/* A snapshot's backup, like one made with --to, is in a folder below the one with the ledger. The
 * root itself is the result if it was copied away from there. */
static void ledger_locate(const struct restore *restore, char out_folder[PATH_MAX])
{
    char below[PATH_MAX];
    const json_t *manifest = json_object_get(json_array_get(restore->set.members, 0), "manifest");
    const char *folder = json_string_value(json_object_get(manifest, "subfolder"));
    path_print(below, "/%s%s", folder != NULL ? "" : "snapshot-",
               folder != NULL ? folder : json_string_value(json_object_get(manifest, "label")));
    path_print(out_folder, "%s", restore->root);
    const size_t size = strlen(out_folder);
    if (size > strlen(below) && strcmp(out_folder + size - strlen(below), below) == 0) {
        out_folder[size - strlen(below)] = '\0';
    }
}

/* Only those that the backup may lack: the name may have been used again since an earlier one. */
static enum columba_error erasures_load(struct restore *restore)
{
    char above[PATH_MAX];
    ledger_locate(restore, above);
    const char *folders[] = {restore->root, strcmp(above, restore->root) != 0 ? above : "",
                             restore->options->config->backup_directory};
    uint64_t since_ms = UINT64_MAX;
    size_t i;
    const json_t *member;
    json_array_foreach(restore->set.members, i, member)
    {
        uint64_t taken_ms = complete_until_ms(json_object_get(member, "manifest"));
        since_ms = taken_ms < since_ms ? taken_ms : since_ms;
    }
    since_ms = restore->options->until_ms != 0 ? restore->options->until_ms : since_ms;
    for (i = 0; i < sizeof folders / sizeof *folders; i++) {
        if (*folders[i] != '\0' &&
            !erasure_ledger_load(&restore->erasures, &restore->s3, folders[i], since_ms)) {
            return io_fail(restore, "read the erasures in", folders[i]);
        }
    }
    if (restore->erasures.count > 0) {
        log_info(restore->options->log, "restoring", "omitting what was erased since this backup");
    }
    return COLUMBA_OK;
}

enum columba_error restore_run(const struct restore_options *options, char *out_text)
{
    struct restore restore = {.options = options,
                              .text = out_text,
                              .directory = {.lock = -1},
                              .s3 = {.config = options->config}};
    if (path_is_s3(options->backup)) {
        char path[PATH_MAX];
        path_normalize(options->backup + strlen(S3_SCHEME), path);
        path_print(restore.root, S3_SCHEME "%s", path);
    } else if (realpath(options->backup, restore.root) == NULL) {
        return io_fail(&restore, "read", options->backup);
    }
    enum columba_error error =
        options->until_ms != 0
            ? backup_set_until(&restore.s3, restore.root, options->until_ms, &restore.set, out_text)
            : backup_set_find(&restore.s3, restore.root, options->label, &restore.set, out_text);
    if (error != COLUMBA_OK) {
        s3_clear(&restore.s3);
        return error;
    }
    choice_tell(&restore);
    const json_t *first = json_object_get(json_array_get(restore.set.members, 0), "manifest");
    restore.moment_ms =
        options->until_ms != 0 ? options->until_ms : manifest_number(first, "taken_ms");
    error = members_check(&restore);
    if (error == COLUMBA_OK && options->rebuilds) {
        error = age_check(&restore);
    }
    if (error == COLUMBA_OK) {
        error = erasures_load(&restore);
    }
    if (error == COLUMBA_OK) {
        error = cluster_init(&restore.cluster, options->config, slice_of(NULL, 0), out_text);
    }
    if (error == COLUMBA_OK) {
        error = data_make_repeatedly(&restore);
        cluster_clear(&restore.cluster);
    }
    erasure_ledger_clear(&restore.erasures);
    backup_set_clear(&restore.set);
    ring_record_clear(&restore.ring);
    ring_record_clear(&restore.old_ring);
    s3_clear(&restore.s3);
    topology_destroy(restore.topology);
    if (error == COLUMBA_OK) {
        log_info(options->log, "restored",
                 "%" PRIu64 " rows, %" PRIu64 " bytes: start this node now", restore.rows,
                 restore.bytes);
    }
    return error;
}
