/*
 * keys init, keys KIND NAME, keys revoke KIND NAME, keys rotate KIND NAME: {"file": path} of what
 * was made
 * keys data, keys rotate data: columbactl_data_keys.h
 * keys list: columbactl_identities.c
 * keys rotate: {"files": [path, …], "both_until_ms": n | null}, those that were made anew
 */
#include "tools/columbactl/columbactl_keys.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/name.h"
#include "base/wall_clock.h"
#include "tools/columbactl/columbactl_data_keys.h"
#include "tools/columbactl/columbactl_identities.h"
#include "tools/columbactl/columbactl_rotate.h"
#include "tools/common/folder.h"
#include "tools/columbactl/identity_file.h"
#include "trust/certify.h"
#include "trust/revoked.h"

#define DAYS_MAX 36500u
#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)
/* As long as most certificates of devices should live. */
#define OVERLAP_DAYS "30"

struct keys {
    char *directory;
    char *signer;
    char *days;
    char *key;
    char *overlap;
    int all_keyspaces;
};

static enum tool_exit path_print(struct tool *tool, const char *path)
{
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:o}", "file", tool_json_text(path)));
    } else {
        printf("%s\n", path);
    }
    return TOOL_DONE;
}

/* ---- what is made ---- */

static enum tool_exit cluster_make(struct tool *tool, const struct keys *keys)
{
    char path[PATH_MAX];
    uint8_t seed[CERTIFY_SEED_BYTES];
    struct identity cluster;
    randombytes_buf(seed, sizeof seed);
    certify_cluster(seed, &cluster);
    bool is_made = identity_file_write_cluster(tool, keys->directory, &cluster, false);
    sodium_memzero(seed, sizeof seed);
    identity_wipe(&cluster);
    return is_made && identity_file_path(tool, keys->directory, "cluster", "key", path)
               ? path_print(tool, path)
               : TOOL_FAILED;
}

static bool signer_read(struct tool *tool, const struct keys *keys, struct identity *out_signer)
{
    char path[PATH_MAX], problem[IDENTITY_PROBLEM_BYTES];
    if (keys->signer == NULL &&
        !identity_file_path(tool, keys->directory, "cluster", "key", path)) {
        return false;
    }
    if (identity_load(keys->signer == NULL ? path : keys->signer, out_signer, problem) !=
        COLUMBA_OK) {
        tool_say(tool, "%s%s", problem,
                 keys->signer == NULL ? " (create the cluster key with 'keys init')" : "");
        return false;
    }
    return true;
}

/* Whoever has the secret to it keeps it. */
static bool key_read(struct tool *tool, enum certificate_kind kind, const char *digits,
                     uint8_t *out_key)
{
    size_t got = 0;
    if (kind == CERTIFICATE_ISSUER || kind == CERTIFICATE_NODE) {
        tool_wrong(tool, "--key does not apply: the %s's key is always generated here",
                   certificate_kind_name(kind));
        return false;
    }
    if (sodium_hex2bin(out_key, NOISE_KEY_BYTES, digits, strlen(digits), NULL, &got, NULL) != 0 ||
        got != NOISE_KEY_BYTES) {
        tool_wrong(tool,
                   "--key must be the 64 hexadecimal digits that 'columba enrol FILE' prints");
        return false;
    }
    return true;
}

/* Fills in the days and the scope, where they are 0, from the certificate in this file.
 * False: reported. A read error must not turn into a certificate without its limits. */
static bool limits_inherit(struct tool *tool, const char *path, uint64_t *days, uint64_t *scope)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity old;
    struct certificate own;
    const enum columba_error error = identity_load_certified(path, &old, problem);
    if (error == ERR_IO) {
        tool_say(tool, "%s. Make it readable, or delete it and create the identity again", problem);
        return false;
    }
    if (error == COLUMBA_OK && certificate_view(old.credentials, &own)) {
        *scope = *scope == 0 ? own.scope : *scope;
        if (*days == 0 && own.expires_ms > own.issued_ms) {
            const uint64_t issued_for = (own.expires_ms - own.issued_ms) / DAY_MS;
            *days = issued_for == 0 ? 1 : issued_for;
        }
    }
    identity_wipe(&old);
    return true;
}

static bool takes_scope(enum certificate_kind kind)
{
    return kind == CERTIFICATE_SERVICE || kind == CERTIFICATE_USER || kind == CERTIFICATE_ISSUER;
}

/* The keyspace to limit the identity to; NULL: the default one. A rotation has a default of its
 * own, the old certificate's, which a variable must not change under a running program. */
static const char *scope_name(const struct tool *tool, enum certificate_kind kind, bool replaces)
{
    return tool->keyspace != NULL || replaces || !takes_scope(kind) ? tool->keyspace
                                                                    : tool_keyspace(tool);
}

/* `replaces`: one who is there gets a new key, and without `days` for as long as before. */
static enum tool_exit somebody_make(struct tool *tool, const struct keys *keys,
                                    enum certificate_kind kind, const char *name, uint64_t days,
                                    bool replaces)
{
    char path[PATH_MAX];
    uint8_t seed[CERTIFY_SEED_BYTES];
    uint8_t key[NOISE_KEY_BYTES];
    struct identity signer, made;
    if (keys->key != NULL && !key_read(tool, kind, keys->key, key)) {
        return TOOL_USAGE;
    }
    if (!identity_file_path(tool, keys->directory, name, certificate_kind_name(kind), path) ||
        !signer_read(tool, keys, &signer)) {
        return TOOL_FAILED;
    }
    if (replaces && access(path, F_OK) != 0) {
        tool_say(tool, "%s: %s: create it first with 'keys %s %s'", path, strerror(errno),
                 certificate_kind_name(kind), name);
        identity_wipe(&signer);
        return TOOL_FAILED;
    }
    const char *keyspace = keys->all_keyspaces ? NULL : scope_name(tool, kind, replaces);
    uint64_t scope = keys->all_keyspaces ? CERTIFICATE_SCOPE_ALL
                     : keyspace == NULL  ? 0
                                         : certificate_scope(slice_of_text(keyspace));
    if (keyspace != NULL && tool->keyspace == NULL) {
        tool_warn(tool, "limiting the identity to keyspace %s, which COLUMBA_KEYSPACE names",
                  keyspace);
    }
    if (replaces && !limits_inherit(tool, path, &days, &scope)) {
        identity_wipe(&signer);
        return TOOL_FAILED;
    }
    const uint64_t now_ms = wall_clock_ms();
    const struct certify_wish wish = {.kind = kind,
                                      .key = keys->key == NULL ? NULL : key,
                                      .name = slice_of_text(name),
                                      .scope = scope,
                                      .issued_ms = now_ms,
                                      .expires_ms = days == 0 ? 0 : now_ms + days * DAY_MS};
    randombytes_buf(seed, sizeof seed);
    enum tool_exit result = TOOL_FAILED;
    if (certify(&signer, &wish, seed, &made)) {
        if (identity_file_write_somebody(tool, path, kind, name, &made, replaces)) {
            result = path_print(tool, path);
        }
        identity_wipe(&made);
    } else {
        tool_say(tool,
                 "that key cannot sign for a %s: the cluster key (cluster.key) signs any identity, "
                 "an issuer only users%s",
                 certificate_kind_name(kind), scope == 0 ? "" : " of its own keyspace");
    }
    sodium_memzero(seed, sizeof seed);
    identity_wipe(&signer);
    return result;
}

/* ---- the command ---- */

/* Names become files. Users are people, and may have a space in theirs. */
static bool name_is_file(const char *name, enum certificate_kind kind)
{
    return *name != '\0' && *name != '.' && strpbrk(name, "/\n") == NULL &&
           (kind == CERTIFICATE_USER || strpbrk(name, " \t") == NULL);
}

/* The identity may be in use far from here; but mostly a name that nobody here has is mistyped. */
static void stranger_warn(struct tool *tool, const struct keys *keys, enum certificate_kind kind)
{
    char path[PATH_MAX];
    if (name_is_file(tool->arguments[2], kind) &&
        identity_file_path(tool, keys->directory, tool->arguments[2], certificate_kind_name(kind),
                           path) &&
        access(path, F_OK) != 0) {
        tool_say(tool, "%s does not exist: check the name. It was revoked anyway", path);
    }
}

/* Nodes take no list that is longer: those that run would keep the old one, and none would start.
 */
static bool list_is_full(const char *path, bool *out_is_line_open)
{
    FILE *file = fopen(path, "r");
    unsigned lines = 0;
    *out_is_line_open = false;
    if (file == NULL) {
        return false;
    }
    for (int byte; (byte = getc(file)) != EOF;) {
        lines += !*out_is_line_open;
        *out_is_line_open = byte != '\n';
    }
    fclose(file);
    return lines >= REVOKED_MAX;
}

static bool holds_keys(struct tool *tool, const char *directory)
{
    static const char *const endings[] = {"key", "revoked"};
    char path[PATH_MAX];
    bool holds = false;
    for (size_t i = 0; i < sizeof(endings) / sizeof(*endings) && !holds; i++) {
        holds = identity_file_path(tool, directory, "cluster", endings[i], path) &&
                access(path, F_OK) == 0;
    }
    return holds;
}

/* A line more in the list that nodes are given (trust/revoked.h). */
static enum tool_exit somebody_revoke(struct tool *tool, const struct keys *keys,
                                      enum certificate_kind kind)
{
    char path[PATH_MAX];
    uint8_t key[NOISE_KEY_BYTES];
    const bool has_key = keys->key != NULL;
    if (has_key && !key_read(tool, kind, keys->key, key)) {
        return TOOL_USAGE;
    }
    if (!identity_file_path(tool, keys->directory, "cluster", "revoked", path)) {
        return TOOL_FAILED;
    }
    if (keys->directory == NULL && !holds_keys(tool, NULL)) { /* no node would read the list */
        return tool_wrong(tool, "this folder has no cluster.key or cluster.revoked: name the "
                                "folder of the keys with --in");
    }
    bool is_line_open; /* an editor has left the last one without its end */
    if (list_is_full(path, &is_line_open)) {
        tool_say(tool,
                 "%s has %u lines, the most that nodes accept: delete entries whose certificates "
                 "have expired, or revoke an issuer instead of its users",
                 path, REVOKED_MAX);
        return TOOL_FAILED;
    }
    FILE *file = fopen(path, "a");
    bool is_written = file != NULL && fprintf(file, "%s%s %s %llu%s%s\n", is_line_open ? "\n" : "",
                                              certificate_kind_name(kind), tool->arguments[2],
                                              (unsigned long long)wall_clock_ms(),
                                              has_key ? ":" : "", has_key ? keys->key : "") > 0;
    is_written = is_written && fflush(file) == 0 && fsync(fileno(file)) == 0;
    if (file == NULL || fclose(file) != 0 || !is_written) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        return TOOL_FAILED;
    }
    folder_sync_for(tool, path);
    stranger_warn(tool, keys, kind);
    return path_print(tool, path);
}

static enum tool_exit cluster_rotate(struct tool *tool, const struct keys *keys)
{
    uint64_t days;
    const char *overlap = keys->overlap == NULL ? OVERLAP_DAYS : keys->overlap;
    if (!tool_number(tool, "--overlap", overlap, 0, DAYS_MAX, &days)) {
        return TOOL_USAGE;
    }
    uint64_t now = wall_clock_ms();
    return rotate_run(tool, keys->directory, now, days == 0 ? 0 : now + days * DAY_MS);
}

/* One that would do nothing, though somebody relies on it; NULL: none. */
static const char *option_astray(const struct tool *tool, const struct keys *keys, bool revokes,
                                 bool rotates)
{
    const bool has_name = tool->argument_count > (revokes || rotates ? 2u : 1u);
    if (keys->overlap != NULL && !(rotates && tool->argument_count == 1)) {
        return "--overlap applies only to rotating the cluster key; any other old key stays valid "
               "until it is revoked";
    }
    if ((keys->days != NULL || keys->signer != NULL) && (!has_name || revokes)) {
        return "--days and --signer apply only when creating an identity";
    }
    if (tool->keyspace != NULL && keys->all_keyspaces) {
        return "give either --keyspace or --all-keyspaces";
    }
    if ((tool->keyspace != NULL || keys->all_keyspaces) &&
        (!has_name || revokes ||
         !takes_scope(certificate_kind_find(slice_of_text(tool->arguments[rotates ? 1 : 0]))))) {
        return keys->all_keyspaces
                   ? "--all-keyspaces applies only when creating a service, user or issuer"
                   : "--keyspace applies only when creating a service, user or issuer";
    }
    return keys->key != NULL && !has_name ? "--key applies only to a named identity" : NULL;
}

static enum tool_exit keys_make(struct tool *tool, const struct keys *keys)
{
    const char *word = tool->arguments[0];
    bool revokes = strcmp(word, "revoke") == 0;
    bool rotates = strcmp(word, "rotate") == 0;
    size_t place = revokes || rotates ? 1 : 0; /* of the kind; then comes the name */
    uint64_t days = 0;
    const char *astray = option_astray(tool, keys, revokes, rotates);
    if (astray != NULL) {
        return tool_wrong(tool, "%s", astray);
    }
    if (tool->argument_count == 1 && strcmp(word, "init") == 0) {
        return cluster_make(tool, keys);
    }
    if (tool->argument_count == 1 && strcmp(word, "list") == 0) {
        return identities_run(tool, keys->directory);
    }
    if (tool->argument_count == 1 && rotates) {
        return cluster_rotate(tool, keys);
    }
    if (tool->argument_count == 1 && revokes) {
        return tool_wrong(
            tool, "expected: keys revoke node|operator|service|user|issuer|monitor|backup NAME");
    }
    if (tool->argument_count == place + 1 && !revokes &&
        strcmp(tool->arguments[place], "data") == 0) {
        return data_key_make(tool, keys->directory, rotates);
    }
    enum certificate_kind kind = certificate_kind_find(slice_of_text(tool->arguments[place]));
    if (kind == CERTIFICATE_NONE) {
        return tool_wrong(tool,
                          "'%s' is neither a kind of identity (node, operator, service, user, "
                          "issuer, monitor, backup) nor init, list, data, rotate or revoke",
                          tool->arguments[place]);
    }
    const char *name = tool->argument_count == place + 2 ? tool->arguments[place + 1] : "";
    /* Tokens and gateways certify users under any name, without a file. */
    const bool revokes_user =
        revokes && kind == CERTIFICATE_USER && name_problem(slice_of_text(name)) == NULL;
    if (!revokes_user && !name_is_file(name, kind)) {
        return tool_wrong(tool,
                          "expected one NAME without spaces or / that does not start with a dot");
    }
    if (kind == CERTIFICATE_BACKUP && strchr(name, '.') != NULL) {
        return tool_wrong(tool, "the name of a backup identity cannot contain a dot");
    }
    if (keys->days != NULL && !tool_number(tool, "--days", keys->days, 1, DAYS_MAX, &days)) {
        return TOOL_USAGE;
    }
    return revokes ? somebody_revoke(tool, keys, kind)
                   : somebody_make(tool, keys, kind, name, days, rotates);
}

enum tool_exit keys_run(struct tool *tool, int argc, const char **argv)
{
    struct keys keys = {0};
    const struct poptOption table[] = {
        {"in", 0, POPT_ARG_STRING, &keys.directory, 0,
         "folder of the key files (default: the current one)", "DIR"},
        {"signer", 0, POPT_ARG_STRING, &keys.signer, 0,
         "sign with this key; an issuer can sign users (default: DIR/cluster.key)", "FILE"},
        {"days", 0, POPT_ARG_STRING, &keys.days, 0,
         "days until the identity expires (default: never)", "N"},
        {"key", 0, POPT_ARG_STRING, &keys.key, 0,
         "certify this public key from 'columba enrol'; with revoke, revoke only that device",
         "PUBLIC"},
        {"all-keyspaces", 0, POPT_ARG_NONE, &keys.all_keyspaces, 0,
         "make a service, user or issuer valid in every keyspace, also in future ones", NULL},
        {"overlap", 0, POPT_ARG_STRING, &keys.overlap, 0,
         "rotate: days for which identities signed by the old cluster key stay valid "
         "(default " OVERLAP_DAYS "); use 0 if the key was stolen",
         "N"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 3, &result)) {
        result = sodium_init() < 0 ? TOOL_FAILED : keys_make(tool, &keys);
    }
    free(keys.directory);
    free(keys.signer);
    free(keys.days);
    free(keys.key);
    free(keys.overlap);
    return result;
}
