#include "node/shell/restore/restore_choice.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"
#include "base/log.h"
#include "node/core/core.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/restore/restore_ledger.h"
#include "trust/identity.h"

__attribute__((format(printf, 3, 4))) static enum columba_error choice_fail(
    struct restore_choice *choice, enum columba_error error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(choice->text, CONFIG_PROBLEM_BYTES, format, arguments);
    va_end(arguments);
    return error;
}

static enum columba_error io_fail(struct restore_choice *choice, const char *what, const char *path)
{
    return choice_fail(choice, error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO,
                       "cannot %s %.400s: %s", what, path, destination_problem(choice->s3));
}

static enum columba_error cluster_check(struct restore_choice *choice, const json_t *member)
{
    const json_t *record = json_object_get(json_object_get(member, "manifest"), "record");
    const char *cluster = json_string_value(json_object_get(record, "cluster"));
    const char *keyspace = json_string_value(json_object_get(record, "keyspace"));
    const struct config *config = choice->options->config;
    if (cluster == NULL || strcmp(cluster, config->cluster_name) != 0) {
        return choice_fail(
            choice, ERR_WRONG_CLUSTER,
            "%.300s is a backup of cluster %.100s, but this node belongs to %.100s (cluster_name)",
            choice->root, cluster == NULL ? "?" : cluster, config->cluster_name);
    }
    if (keyspace == NULL || strcmp(keyspace, config->keyspace_name) != 0) {
        return choice_fail(choice, ERR_CONFIGURATION,
                           "%.300s is a backup of keyspace %.100s, but the configuration says "
                           "%.100s (keyspace.name)",
                           choice->root, keyspace == NULL ? "?" : keyspace, config->keyspace_name);
    }
    return COLUMBA_OK;
}

/* Backups of 0.2.0 and earlier do not name their key. */
static enum columba_error key_check(struct restore_choice *choice, const json_t *member)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    char own[2 * SIGNING_PUBLIC_BYTES + 1];
    struct identity identity;
    const char *path = choice->options->config->identity;
    const char *key =
        json_string_value(json_object_get(json_object_get(member, "manifest"), "cluster_key"));
    if (key == NULL || *path == '\0' || choice->options->accepts_new_key) {
        return COLUMBA_OK;
    }
    if (identity_load(path, &identity, problem) != COLUMBA_OK) {
        return choice_fail(choice, ERR_CONFIGURATION, "identity %s", problem);
    }
    sodium_bin2hex(own, sizeof own, identity.cluster.name, sizeof identity.cluster.name);
    identity_wipe(&identity);
    return strcmp(key, own) == 0 ? COLUMBA_OK
                                 : choice_fail(choice, ERR_WRONG_CLUSTER,
                                               "the backup's cluster key is %.16s, but %.400s has "
                                               "%.16s, which would lock out every "
                                               "existing identity and device. Reuse the old keys "
                                               "with `columbactl init --keys`; if they "
                                               "are lost, add --accept-new-key",
                                               key, path, own);
}

static enum columba_error members_check(struct restore_choice *choice)
{
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; i < json_array_size(choice->set.members) && error == COLUMBA_OK; i++) {
        const json_t *member = json_array_get(choice->set.members, i);
        error = cluster_check(choice, member);
        error = error == COLUMBA_OK ? key_check(choice, member) : error;
    }
    return error;
}

/* The newest of any part, since rows of all parts are merged. */
static json_int_t backup_format(const struct restore_choice *choice)
{
    json_int_t newest = STORED_FORMAT_MIN;
    for (size_t i = 0; i < json_array_size(choice->set.members); i++) {
        const json_t *member = json_array_get(choice->set.members, i);
        const json_t *manifest = json_object_get(member, "manifest");
        const json_int_t rows = json_integer_value(json_object_get(manifest, "data_format"));
        const json_int_t journals = json_integer_value(json_object_get(member, "journals_format"));
        newest = rows > newest ? rows : newest;
        newest = journals > newest ? journals : newest;
    }
    return newest;
}

/* The others forget in the end that a row was removed (core/task/garbage.h), and would take it
 * back from a node that has it from before. */
static enum columba_error age_check(struct restore_choice *choice)
{
    struct core_config core;
    core_config_defaults(&core);
    const uint64_t most_ms = core.records_kept_ms / 2;
    const json_t *manifest = json_object_get(json_array_get(choice->set.members, 0), "manifest");
    if (manifest_number(manifest, "taken_ms") + most_ms >= (uint64_t)time(NULL) * 1000) {
        return COLUMBA_OK;
    }
    return choice_fail(choice, ERR_INVALID,
                       "this backup is more than %u days old and could resurrect deleted rows on "
                       "other nodes: start the node with --rebuild and without --restore",
                       (unsigned)(most_ms / CONFIG_DAY_MS));
}

/* Which one it is, and what speaks against it. */
static void choice_tell(const struct restore_choice *choice)
{
    const json_t *manifest = json_object_get(json_array_get(choice->set.members, 0), "manifest");
    time_t taken = (time_t)(json_integer_value(json_object_get(manifest, "taken_ms")) / 1000);
    struct tm utc;
    char when[32];
    size_t i;
    const json_t *name;
    strftime(when, sizeof when, "%Y-%m-%d %H:%M:%SZ", gmtime_r(&taken, &utc));
    log_info(choice->options->log, "restoring", "backup %s of %s%s",
             json_string_value(json_object_get(manifest, "label")), when,
             choice->options->until_ms != 0 ? ", rolled forward from journals" : "");
    if (*choice->text != '\0') {
        log_warning(choice->options->log, "restoring", "%s", choice->text);
    }
    if (*choice->options->config->identity != '\0' &&
        json_object_get(manifest, "cluster_key") == NULL) {
        log_warning(
            choice->options->log, "restoring",
            "this backup does not name its cluster key: check that existing identities still work");
    }
    if (choice->set.newer != NULL) {
        log_warning(choice->options->log, "restoring",
                    "skipping the newer backup %s: it is missing too many nodes",
                    json_string_value(choice->set.newer));
    }
    const char *keyspace = json_string_value(choice->set.short_keyspace);
    json_array_foreach(choice->set.lacks, i, name)
    {
        log_warning(choice->options->log, "restoring", "this backup is missing node %s%s",
                    json_string_value(name),
                    keyspace == NULL ? "; the other nodes hold every write acknowledged by a quorum"
                                     : "");
    }
    if (keyspace != NULL) {
        log_warning(choice->options->log, "restoring",
                    "keyspace %s has too few replicas to cover the missing nodes: some of its rows "
                    "may be missing",
                    keyspace);
    }
}

static enum columba_error set_find(struct restore_choice *choice)
{
    const struct restore_options *options = choice->options;
    if (path_is_s3(options->backup)) {
        char path[PATH_MAX];
        path_normalize(options->backup + strlen(S3_SCHEME), path);
        path_print(choice->root, S3_SCHEME "%s", path);
    } else if (realpath(options->backup, choice->root) == NULL) {
        return io_fail(choice, "read", options->backup);
    }
    if (options->until_ms != 0) {
        return backup_set_until(choice->s3, choice->root, options->until_ms, &choice->set,
                                choice->text);
    }
    return backup_set_find(choice->s3, choice->root, options->label, &choice->set, choice->text);
}

enum columba_error restore_choice_make(struct restore_choice *choice)
{
    const struct restore_options *options = choice->options;
    enum columba_error error = set_find(choice);
    if (error != COLUMBA_OK) {
        return error;
    }
    COLUMBA_ASSERT(json_array_size(choice->set.members) > 0);
    choice_tell(choice);
    const json_t *first = json_object_get(json_array_get(choice->set.members, 0), "manifest");
    choice->moment_ms =
        options->until_ms != 0 ? options->until_ms : manifest_number(first, "taken_ms");
    choice->format = backup_format(choice);
    error = members_check(choice);
    if (error == COLUMBA_OK && options->rebuilds) {
        error = age_check(choice);
    }
    return error == COLUMBA_OK ? restore_ledger_load(choice) : error;
}

enum columba_error restore_choice_skip(struct restore_choice *choice, size_t index,
                                       enum columba_error error)
{
    const struct restore_options *options = choice->options;
    const bool is_chosen = options->label != NULL || options->until_ms != 0;
    if (!backup_set_drop(&choice->set, index) ||
        (choice->set.short_keyspace != NULL && !is_chosen)) {
        log_warning(options->log, "restoring",
                    "the sound parts of this backup are not a quorum of every keyspace: choose a "
                    "backup with --label");
        return error;
    }
    log_warning(options->log, "restoring",
                "skipping one node's part, as the others are a quorum: %s", choice->text);
    if (choice->set.short_keyspace != NULL) {
        log_warning(options->log, "restoring",
                    "keyspace %s has too few replicas for that: some of its rows may be missing",
                    json_string_value(choice->set.short_keyspace));
    }
    return COLUMBA_OK;
}

void restore_choice_clear(struct restore_choice *choice)
{
    erasure_ledger_clear(&choice->erasures);
    bar_ledger_clear(&choice->bars);
    backup_set_clear(&choice->set);
}
