#include "node/shell/os/path.h"
#include "node/shell/backup/restore.h"

#include <errno.h>
#include <fcntl.h>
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
#include "base/log.h"
#include "node/core/coordinator/register_state.h"
#include "node/core/core.h"
#include "node/core/machine/recovery.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/storage/directory.h"
#include "node/shell/backup/journal.h"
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
#include "node/store/files/store_files.h"
#include "ring/document.h"
#include "ring/factors.h"
#include "ring/placement.h"
#include "ring/token.h"

#define BATCH_BYTES (4u * MIB)
/* How far it is, is told so often. */
#define TOLD_BYTES (UINT64_C(1) << 30)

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
    char linked[PATH_MAX];     /* DATA/restoring: a folder of links for each old node's store */
    struct engine **sources;
    size_t source_count;
    struct engine *target;
    struct engine_batch *batch;
    struct ring_range range; /* of the row before */
    bool has_range;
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
                        "cannot %s %.400s: %s", what, path, strerror(errno));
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

static bool go_on(void *context, uint64_t bytes)
{
    (void)context;
    (void)bytes;
    return true;
}

/* `copy` as of file_hash. */
static enum columba_error file_compare(struct restore *restore, const char *path, const char *hash,
                                       int copy)
{
    char is[FILE_HASH_TEXT_BYTES];
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return io_fail(restore, "read", path);
    }
    enum columba_error error = file_hash(file, copy, go_on, NULL, is);
    close(file);
    if (error != COLUMBA_OK) {
        return io_fail(restore, copy < 0 ? "read" : "copy", path);
    }
    return strcmp(is, hash) == 0 ? COLUMBA_OK
                                 : restore_fail(restore, ERR_CORRUPT,
                                                "%.400s was altered after it was written", path);
}

/* Returns its hash. */
static const char *file_locate(const json_t *member, const json_t *file, char out_path[PATH_MAX])
{
    const char *hash = json_string_value(json_object_get(file, "hash"));
    path_print(out_path, "%s/files/%s", json_string_value(json_object_get(member, "folder")), hash);
    return hash;
}

/* Only tables are never written to by a store that is opened: through a link the backup would be.
 */
static enum columba_error file_place(struct restore *restore, const json_t *member,
                                     const json_t *file, const char *store)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    const char *name = json_string_value(json_object_get(file, "name"));
    const char *hash = file_locate(member, file, from);
    path_print(to, "%s/%s", store, name);
    if (store_file_is_table(name)) {
        return symlink(from, to) == 0 ? file_compare(restore, from, hash, -1)
                                      : io_fail(restore, "create", to);
    }
    int copy = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    if (copy < 0) {
        return io_fail(restore, "create", to);
    }
    enum columba_error error = file_compare(restore, from, hash, copy);
    close(copy);
    return error;
}

/* A store as it was. */
static enum columba_error member_place(struct restore *restore, const json_t *member,
                                       const char *store)
{
    const json_t *manifest = json_object_get(member, "manifest");
    const json_t *journal = manifest_file(manifest, JOURNAL_NAME);
    enum columba_error error =
        mkdir(store, 0750) == 0 ? COLUMBA_OK : io_fail(restore, "create", store);
    size_t i;
    const json_t *file;
    json_array_foreach(json_object_get(manifest, "files"), i, file)
    {
        if (error == COLUMBA_OK && file != journal) {
            error = file_place(restore, member, file, store);
        }
    }
    return error;
}

static enum columba_error journal_apply(struct restore *restore, const json_t *member,
                                        const json_t *journal, struct engine *engine)
{
    char path[PATH_MAX];
    struct journal opened;
    const char *hash = file_locate(member, journal, path);
    enum columba_error error = file_compare(restore, path, hash, -1);
    if (error == COLUMBA_OK) {
        error = file_cipher_open(&opened.cipher, restore->options->config->data_keys, path,
                                 restore->text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    opened.file = fopen(path, "re");
    if (opened.file == NULL) {
        return io_fail(restore, "read", path);
    }
    error = journal_replay(&opened, engine, restore->options->until_ms);
    fclose(opened.file);
    error = error == COLUMBA_OK ? engine->table->flush(engine) : error;
    return error == COLUMBA_OK
               ? error
               : restore_fail(restore, error, "the journal %.400s cannot be applied: %s", path,
                              error_text(error));
}

/* As if the old node had been killed at that moment. */
static enum columba_error member_roll(struct restore *restore, const json_t *member,
                                      const char *store)
{
    struct engine *engine;
    size_t i;
    const json_t *journal;
    enum columba_error error =
        storage_open_to_fill(restore->options->config, store, &engine, restore->text);
    if (error != COLUMBA_OK) {
        return error;
    }
    json_array_foreach(json_object_get(member, "journals"), i, journal)
    {
        error = error == COLUMBA_OK ? journal_apply(restore, member, journal, engine) : error;
    }
    engine->table->close(engine);
    return error;
}

static enum columba_error member_open(struct restore *restore, const json_t *member)
{
    char store[PATH_MAX];
    char said[ENGINE_TEXT_MAX_BYTES];
    size_t number = restore->source_count;
    path_print(store, "%s/%zu", restore->linked, number);
    enum columba_error error = cluster_check(restore, member);
    if (error == COLUMBA_OK) {
        error = member_place(restore, member, store);
    }
    if (error == COLUMBA_OK && restore->options->until_ms != 0) {
        error = member_roll(restore, member, store);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    error = storage_open_to_read(store, restore->options->config->data_keys, READING_TO_COPY,
                                 &restore->sources[number], said);
    if (error != COLUMBA_OK) {
        return restore_fail(restore, error, "the backup in %.300s cannot be opened: %.400s",
                            json_string_value(json_object_get(member, "folder")), said);
    }
    restore->source_count++;
    return COLUMBA_OK;
}

static enum columba_error sources_open(struct restore *restore)
{
    size_t i;
    const json_t *member;
    enum columba_error error = COLUMBA_OK;
    restore->sources = calloc(json_array_size(restore->set.members), sizeof *restore->sources);
    if (restore->sources == NULL) {
        return restore_fail(restore, ERR_NO_MEMORY, "out of memory");
    }
    json_array_foreach(restore->set.members, i, member)
    {
        error = error == COLUMBA_OK ? member_open(restore, member) : error;
    }
    return error;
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

static bool is_ours(struct restore *restore, uint64_t token)
{
    const struct topology *topology =
        restore->topology != NULL ? restore->topology : restore->cluster.topology;
    const struct ring_range *range = &restore->range;
    if (!restore->has_range || !token_range_contains(range->after, range->up_to, token)) {
        restore->range = placement_range_at(topology, token);
        restore->has_range = true;
    }
    return replica_set_position(range->replicas, restore->cluster.self) >= 0;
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

/* The backup may hold the row only as pending events, which would recreate it. */
static void inbox_erase(struct restore *restore, struct key_bytes key)
{
    if (is_ours(restore, bytes_get_u64_be(key.bytes))) {
        restore->target->table->batch_merge(restore->batch, key_slice(&key), row_erased());
        batch_write(restore, false);
    }
}

static bool row_restore(void *context, struct slice key, struct slice row)
{
    struct restore *restore = context;
    restore->error = erasure_ledger_apply(&restore->erasures, key, &row, &restore->erased_row);
    if (row_key_table(key) == TABLE_MEMBER && row_is_erased(row)) {
        inbox_erase(restore, membership_key_in(TABLE_INBOX, key));
        inbox_erase(restore, membership_key_in(TABLE_FOLLOWED, key));
    }
    if (!is_old_ring(restore, key) && is_ours(restore, bytes_get_u64_be(key.data))) {
        restore->target->table->batch_merge(restore->batch, key, row);
        restore->rows++;
        batch_write(restore, false);
    }
    return restore->error == COLUMBA_OK;
}

static enum columba_error rows_restore(struct restore *restore)
{
    static const uint8_t begin[8] = {0};
    uint8_t end[KEY_MAX_BYTES];
    memset(end, 0xff, sizeof end);
    const struct union_scan scan = {.engines = restore->sources,
                                    .count = restore->source_count,
                                    .begin = slice_of(begin, sizeof begin),
                                    .end = slice_of(end, sizeof end),
                                    .visit = row_restore,
                                    .context = restore};
    arena_init(&restore->erased_row, memory_system(), BATCH_BYTES);
    enum columba_error error = union_run(memory_system(), &scan);
    arena_clear(&restore->erased_row);
    return error == COLUMBA_OK ? restore->error : error;
}

/* ---- bookkeeping ---- */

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
        uint64_t token = bytes_get_u64_be(key.data + 1);
        if (is_ours(restore, token)) {
            return local_log_key(token, &user, next);
        }
    }
    return (struct key_bytes){0};
}

static bool local_restore(void *context, struct slice key, struct slice value)
{
    struct restore *restore = context;
    struct key_bytes next = local_key_of(restore, key);
    if (next.size > 0) {
        restore->sequence++;
        restore->target->table->batch_put(restore->batch, key_slice(&next), value);
        batch_write(restore, false);
    }
    return restore->error == COLUMBA_OK;
}

/* Of one old node, as if this one had started with it. */
static enum columba_error locals_restore(struct restore *restore, size_t number)
{
    static const uint8_t begin[1] = {0};
    uint8_t end[KEY_MAX_BYTES];
    uint64_t bound_ms = 0;
    memset(end, 0xff, sizeof end);
    struct engine *source = restore->sources[number];
    restore->sequence = (uint64_t)(number + 1) << SEQUENCE_COUNT_BITS;
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(begin, sizeof begin),
                                     .end = slice_of(end, sizeof end),
                                     .visit = local_restore,
                                     .context = restore};
    enum columba_error error = source->table->scan(source, &scan);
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

static enum columba_error store_fill(struct restore *restore)
{
    struct engine *target = restore->target;
    restore->batch = target->table->batch_create(target);
    if (restore->batch == NULL) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = rows_restore(restore);
    for (size_t i = 0; i < restore->source_count && error == COLUMBA_OK; i++) {
        error = locals_restore(restore, i);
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
    struct row_key row = {.partition = DOCUMENT_REGISTER, .table = TABLE_REGISTER};
    row.token = token_of_partition(PARTITION_REGISTER, &row.partition);
    const struct key_bytes begin = row_key_encode(&row);
    struct key_bytes end = begin;
    end.bytes[end.size++] = 0;
    const struct union_scan scan = {.engines = restore->sources,
                                    .count = restore->source_count,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = register_visit,
                                    .context = newest};
    enum columba_error error = union_run(memory_system(), &scan);
    return error == COLUMBA_OK ? newest->error : error;
}

static enum columba_error keyspaces_restore(struct restore *restore)
{
    struct newest_ring newest = {.error = COLUMBA_OK};
    struct arena arena;
    arena_init(&arena, memory_system(), CLUSTER_DOCUMENT_ARENA_BYTES);
    enum columba_error error = ring_find(restore, &newest.record);
    if (error == COLUMBA_OK) {
        error = register_read(restore, &newest);
    }
    if (error == COLUMBA_OK && newest.record.document.size > 0) {
        error = ring_write(restore, newest.record.document, &arena);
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
    if (*config->join != '\0' && !config->has_nodes) {
        return restore_fail(
            restore, ERR_CONFIGURATION, "%s",
            restore->options->rebuilds
                ? "this node joined its cluster with `join`, and a restore would start it as a "
                  "cluster of its own: start it with --rebuild and without --restore"
                : "nodes cannot join while a cluster is restored: replace `join` with the same "
                  "`nodes` list on each");
    }
    if (config->engine == ENGINE_MEMORY) {
        return restore_fail(restore, ERR_CONFIGURATION,
                            "cannot restore with engine: memory, which keeps nothing on disk");
    }
    if (backup_format(restore) > CLUSTER_FORMAT_MAX) {
        return restore_fail(
            restore, ERR_NEWER_FORMAT,
            "the backup has format %lld; this is columba " COLUMBA_VERSION
            ", which reads up to format %u: restore it with the release that took it",
            (long long)backup_format(restore), CLUSTER_FORMAT_MAX);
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
    formats.origin = formats.stored = (uint16_t)backup_format(restore);
    if (restore->erasures.count > 0 && formats.stored < RECORDS_SINCE) {
        formats.stored = RECORDS_SINCE; /* 0.1.0 cannot read erased rows */
    }
    return directory_formats_set(&restore->directory, &formats, restore->text);
}

/* The old nodes' starts were this one's. */
static enum columba_error directory_end(struct restore *restore)
{
    enum columba_error error =
        directory_age(&restore->directory, restore->source_count + 1, restore->text);
    if (error == COLUMBA_OK) {
        error = formats_restore(restore);
    }
    return error != COLUMBA_OK || restore->ring.document.size == 0
               ? error
               : directory_ring_set(&restore->directory, &restore->ring, restore->text);
}

static enum columba_error target_make(struct restore *restore)
{
    struct directory *directory = &restore->directory;
    enum columba_error error = storage_open_to_fill(restore->options->config, directory->store_path,
                                                    &restore->target, restore->text);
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
    if (error == COLUMBA_OK) {
        error = directory_end(restore);
    }
    if (error == COLUMBA_OK) {
        error = directory_store_check(directory, restore->target, restore->text);
    }
    restore->target->table->close(restore->target);
    return error;
}

static void directory_undo(struct restore *restore)
{
    char path[PATH_MAX];
    path_print(path, "%s/node.json", restore->directory.path);
    (void)tree_remove(restore->directory.store_path);
    (void)unlink(path);
}

static enum columba_error data_make(struct restore *restore)
{
    enum columba_error error = directory_begin(restore);
    if (error != COLUMBA_OK) {
        return error;
    }
    error = sources_open(restore);
    if (error == COLUMBA_OK && !restore->options->rebuilds) { /* else the other nodes know them */
        error = keyspaces_restore(restore);
    }
    if (error == COLUMBA_OK) {
        error = target_make(restore);
    }
    for (size_t i = 0; i < restore->source_count; i++) {
        restore->sources[i]->table->close(restore->sources[i]);
    }
    free(restore->sources);
    if (error != COLUMBA_OK) {
        directory_undo(restore);
    }
    if (!tree_remove(restore->linked) && error == COLUMBA_OK) {
        error = io_fail(restore, "remove", restore->linked);
    }
    directory_close(&restore->directory);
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

/* Only those that the backup may lack: the name may have been used again since an earlier one. */
static enum columba_error erasures_load(struct restore *restore)
{
    const char *folders[] = {restore->root, restore->options->config->backup_directory};
    uint64_t since_ms = UINT64_MAX;
    size_t i;
    const json_t *member;
    json_array_foreach(restore->set.members, i, member)
    {
        uint64_t taken_ms = manifest_number(json_object_get(member, "manifest"), "taken_ms");
        since_ms = taken_ms < since_ms ? taken_ms : since_ms;
    }
    since_ms = restore->options->until_ms != 0 ? restore->options->until_ms : since_ms;
    for (i = 0; i < sizeof folders / sizeof *folders; i++) {
        if (*folders[i] != '\0' && !erasure_ledger_load(&restore->erasures, folders[i], since_ms)) {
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
    struct restore restore = {.options = options, .text = out_text, .directory = {.lock = -1}};
    if (realpath(options->backup, restore.root) == NULL) {
        return io_fail(&restore, "read", options->backup);
    }
    enum columba_error error =
        options->until_ms != 0
            ? backup_set_until(restore.root, options->until_ms, &restore.set, out_text)
            : backup_set_find(restore.root, options->label, &restore.set, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    choice_tell(&restore);
    error = options->rebuilds ? age_check(&restore) : COLUMBA_OK;
    if (error == COLUMBA_OK) {
        error = erasures_load(&restore);
    }
    if (error == COLUMBA_OK) {
        error = cluster_init(&restore.cluster, options->config, slice_of(NULL, 0), out_text);
    }
    if (error == COLUMBA_OK) {
        error = data_make(&restore);
        cluster_clear(&restore.cluster);
    }
    erasure_ledger_clear(&restore.erasures);
    backup_set_clear(&restore.set);
    ring_record_clear(&restore.ring);
    topology_destroy(restore.topology);
    if (error == COLUMBA_OK) {
        log_info(options->log, "restored",
                 "%" PRIu64 " rows, %" PRIu64 " bytes: start this node now", restore.rows,
                 restore.bytes);
    }
    return error;
}
