#include "node/shell/restore/restore.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/log.h"
#include "proto/message_records.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/restore/restore_choice.h"
#include "node/shell/restore/restore_locals.h"
#include "node/shell/restore/restore_plan.h"
#include "node/shell/restore/restore_ring.h"
#include "node/shell/restore/restore_source.h"
#include "node/shell/restore/restore_target.h"
#include "node/shell/os/path.h"
#include "node/shell/os/tree.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/storage/directory.h"
#include "node/shell/storage/storage.h"
#include "node/upgrade/raise.h"
#include "ring/document.h"

struct open_part {
    struct restore_source source;
    size_t member; /* its index in the set */
};

struct restore {
    const struct restore_options *options;
    char *text; /* out_text */
    struct s3 s3;
    struct restore_choice choice;
    struct cluster cluster;
    struct restore_ring ring;
    struct directory directory;
    char linked[PATH_MAX]; /* DATA/restoring: a folder for each open part */
    struct restore_plan plan;
    struct read_ahead reader;
    struct open_part *sources;
    struct engine **engines; /* of the sources that one scan reads */
    size_t source_count;
    size_t merged_count; /* members that were opened, or are not needed */
    bool is_stepwise;    /* one source at a time, so that damage has a name */
    bool must_repeat;    /* what was written so far is void */
    struct restore_target target;
    struct restore_locals locals;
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
    return !restore->options->rebuilds && holds_ring(&restore->plan, member, restore_ring_token());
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
    return part->source.is_damaged ? restore_choice_skip(&restore->choice, part->member, error)
                                   : error;
}

/* As many as half the memory holds. A row is written once for each such group that has it. */
static enum columba_error sources_open(struct restore *restore)
{
    const uint64_t limit_bytes =
        restore->is_stepwise ? 0 : restore->options->config->memory_limit_bytes / 2;
    uint64_t bytes = 0;
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK &&
           restore->merged_count < json_array_size(restore->choice.set.members)) {
        const json_t *member = json_array_get(restore->choice.set.members, restore->merged_count);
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

/* ---- merging ---- */

static enum columba_error store_fill(struct restore *restore)
{
    enum columba_error error = restore_target_begin(&restore->target);
    if (error != COLUMBA_OK) {
        return error;
    }
    for (size_t i = 0; i < restore->plan.count && error == COLUMBA_OK; i++) {
        const struct restore_range *range = &restore->plan.ranges[i];
        const size_t count = engines_select(restore, range->first, restore_plan_holds);
        error = restore_target_merge(&restore->target, range, restore->engines, count);
    }
    restore_target_mark_erasures(&restore->target);
    restore_target_repeat_bars(&restore->target);
    for (size_t i = 0; i < restore->source_count && error == COLUMBA_OK; i++) {
        const struct open_part *part = &restore->sources[i];
        error = restore_locals_copy(&restore->locals, &part->source, part->member + 1);
    }
    if (error == COLUMBA_OK) {
        restore_locals_finish(&restore->locals);
    }
    return restore_target_end(&restore->target, error);
}

/* From the open sources, or from the manifests while there are none. */
static enum columba_error keyspaces_restore(struct restore *restore)
{
    if (restore->options->rebuilds) {
        return COLUMBA_OK; /* the other nodes know the keyspaces */
    }
    struct restore_ring *ring = &restore->ring;
    enum columba_error error;
    if (restore->source_count == 0) {
        error = restore_ring_read_manifests(ring, restore->choice.set.members);
    } else {
        const uint64_t planned = document_version(ring->old.document);
        const size_t count = engines_select(restore, restore_ring_token(), holds_ring);
        error = restore_ring_read_stores(ring, restore->engines, count);
        restore->must_repeat =
            error == COLUMBA_OK && document_version(ring->old.document) > planned;
    }
    return error == COLUMBA_OK
               ? error
               : restore_fail(restore, error, "cannot restore the backup's keyspaces: %s",
                              error_text(error));
}

/* ---- the data directory ---- */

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
    if (restore->choice.format > CLUSTER_FORMAT_MAX) {
        return restore_fail(
            restore, ERR_NEWER_FORMAT,
            "the backup has format %lld; this is columba " COLUMBA_VERSION
            ", which reads up to format %u: restore it with the release that took it",
            (long long)restore->choice.format, CLUSTER_FORMAT_MAX);
    }
    const struct directory_options options = {.config = config,
                                              .cluster = &restore->cluster,
                                              .rebuilds = restore->options->rebuilds,
                                              .restores = true};
    enum columba_error error = directory_open(&restore->directory, &options, restore->text);
    path_print(restore->linked, "%s/" DIRECTORY_RESTORING, config->data_directory);
    return error;
}

static enum columba_error formats_restore(struct restore *restore)
{
    const struct formats formats = raise_backup((uint16_t)restore->choice.format);
    return directory_formats_set(&restore->directory, &formats, restore->text);
}

static enum columba_error origin_record(struct restore *restore)
{
    return directory_restored(&restore->directory, &restore->cluster, restore->choice.moment_ms,
                              lineage_ancestors(restore->choice.set.members), restore->text);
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
    return error != COLUMBA_OK || restore->ring.record.document.size == 0
               ? error
               : directory_ring_set(&restore->directory, &restore->ring.record, restore->text);
}

static enum columba_error sources_merge(struct restore *restore)
{
    enum columba_error error = keyspaces_restore(restore);
    if (restore->must_repeat) {
        return ERR_CANCELLED;
    }
    if (error == COLUMBA_OK && restore->target.engine == NULL) {
        error = storage_open_to_fill(restore->options->config, restore->directory.store_path,
                                     &restore->target.engine, restore->text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    error = store_fill(restore);
    if (error != COLUMBA_OK) {
        char said[ENGINE_TEXT_MAX_BYTES];
        restore->target.engine->table->failure(restore->target.engine, said);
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
                part->source.is_damaged &&
                restore_choice_skip(&restore->choice, part->member, cause) == COLUMBA_OK;
            return cause;
        }
    }
    /* A table that was corrupt before it was backed up has the right hash. */
    if (error == ERR_CORRUPT && restore->source_count > 0) {
        restore->must_repeat =
            restore->source_count > 1 ||
            restore_choice_skip(&restore->choice, restore->sources[0].member, error) == COLUMBA_OK;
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
        restore_plan_init(&restore->plan, &restore->choice.set, restore->ring.old.document,
                          restore_ring_topology(&restore->ring), restore->cluster.self);
    return is_made ? COLUMBA_OK : restore_fail(restore, ERR_NO_MEMORY, "out of memory");
}

static enum columba_error members_merge(struct restore *restore)
{
    const json_t *members = restore->choice.set.members;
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
        error = directory_store_check(&restore->directory, restore->target.engine, restore->text);
    }
    if (restore->target.engine != NULL) {
        restore->target.engine->table->close(restore->target.engine);
        restore->target.engine = NULL;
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
    restore->locals = (struct restore_locals){.target = &restore->target, .plan = &restore->plan};
    read_ahead_init(&restore->reader, restore->options->config);
    do {
        restore->must_repeat = false;
        restore->merged_count = 0;
        restore->target = (struct restore_target){.options = restore->options,
                                                  .erasures = &restore->choice.erasures,
                                                  .bars = &restore->choice.bars,
                                                  .ring = &restore->ring,
                                                  .self = restore->cluster.self};
        error = data_make(restore);
    } while (restore->must_repeat);
    read_ahead_clear(&restore->reader);
    return error;
}

enum columba_error restore_run(const struct restore_options *options, char *out_text)
{
    struct restore restore = {.options = options,
                              .text = out_text,
                              .directory = {.lock = -1},
                              .s3 = {.config = options->config}};
    restore.choice =
        (struct restore_choice){.options = options, .s3 = &restore.s3, .text = out_text};
    enum columba_error error = restore_choice_make(&restore.choice);
    if (error == COLUMBA_OK) {
        error = cluster_init(&restore.cluster, options->config, slice_of(NULL, 0), out_text);
    }
    if (error == COLUMBA_OK) {
        restore.ring = (struct restore_ring){.configured = restore.cluster.topology,
                                             .log = options->log,
                                             .ledger = &restore.choice.bars};
        error = data_make_repeatedly(&restore);
        restore_ring_clear(&restore.ring);
        cluster_clear(&restore.cluster);
    }
    restore_choice_clear(&restore.choice);
    s3_clear(&restore.s3);
    if (error == COLUMBA_OK) {
        log_info(options->log, "restored",
                 "%" PRIu64 " rows, %" PRIu64 " bytes: start this node now", restore.target.rows,
                 restore.target.bytes);
    }
    if (error == COLUMBA_OK && !options->rebuilds && *options->config->backup_directory != '\0') {
        log_warning(options->log, "restored",
                    "if this cluster replaces the old one, run 'columbactl backup --take-over' "
                    "once it is up: until then it cannot back up to the old destination");
    }
    return error;
}
