#include "node/shell/net/passport.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/wall_clock.h"
#include "node/shell/node.h"
#include "proto/sharing.h"
#include "trust/enrolment.h"

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

static const struct id *self_of(const struct node *node)
{
    return &node->topology->nodes[node->self].host_id;
}

static const char *identity_problem(const struct id *self, const struct identity *identity)
{
    const struct credentials_judge judge = {.cluster = &identity->cluster,
                                            .now_ms = wall_clock_ms()};
    struct certificate shown;
    enum certificate_flaw flaw = credentials_check(identity_credentials(identity), &judge, &shown);
    if (!identity->has_key || !identity->has_gossip) {
        return "not a node identity: create one with `columbactl keys node`";
    }
    if (flaw != CERTIFICATE_FLAWLESS) {
        return certificate_flaw_text(flaw);
    }
    if (shown.kind != CERTIFICATE_NODE || !id_equal(&shown.subject, self)) {
        return "issued for a name other than this node's node_name";
    }
    return NULL;
}

/* A file that is wrong stays so until it changes. One that could not be read is tried again. */
static void file_note(enum columba_error error, const struct stat *file, struct stat *seen)
{
    if (error != ERR_IO && error != ERR_NO_MEMORY) {
        *seen = *file;
    }
}

/* Writes what is wrong into out_text (CONFIG_PROBLEM_BYTES), and the identity stays as it is. */
static enum columba_error identity_read(struct passport *passport, const char *path,
                                        const struct id *self, char *out_text)
{
    char said[IDENTITY_PROBLEM_BYTES];
    struct identity *next = &passport->identities[!passport->current];
    struct stat status;
    if (stat(path, &status) != 0) {
        status = (struct stat){0};
    }
    const enum columba_error error = identity_load(path, next, said);
    file_note(error, &status, &passport->identity_file);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "identity %s", said);
        return ERR_CONFIGURATION;
    }
    const char *problem = identity_problem(self, next);
    if (problem != NULL) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "identity %s: %s", path, problem);
        return ERR_CONFIGURATION;
    }
    passport->current = !passport->current;
    return COLUMBA_OK;
}

const struct identity *passport_of(const struct node *node)
{
    const struct passport *passport = &node->passport;
    return *node->config->identity == '\0' ? NULL : &passport->identities[passport->current];
}

void passport_gossip_keys(const struct node *node, const uint8_t **out_key,
                          const uint8_t **out_other)
{
    const struct identity *identity = passport_of(node);
    uint64_t until_ms = identity->cluster.before_until_ms;
    uint64_t now_ms = wall_clock_ms();
    /* Who has not been told of the new key yet has but the old one. */
    bool is_old = now_ms < until_ms;
    bool takes_old = until_ms != 0 && now_ms < until_ms + PASSPORT_GOSSIPED_MS;
    *out_key = is_old ? identity->gossiped : identity->gossip;
    *out_other = is_old || !takes_old ? identity->gossip : identity->gossiped;
}

/* ---- files that change ---- */

/* One that is away for a moment is being replaced. */
static bool file_has_changed(const char *path, const struct stat *before)
{
    struct stat now;
    return *path != '\0' && stat(path, &now) == 0 &&
           (now.st_ino != before->st_ino || now.st_size != before->st_size ||
            now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
            now.st_mtim.tv_nsec != before->st_mtim.tv_nsec);
}

static bool identity_look(struct node *node)
{
    char problem[CONFIG_PROBLEM_BYTES];
    if (!file_has_changed(node->config->identity, &node->passport.identity_file)) {
        return false;
    }
    if (identity_read(&node->passport, node->config->identity, self_of(node), problem) !=
        COLUMBA_OK) {
        log_error(node->log, "identity", "%s; the node keeps its current identity", problem);
        return false;
    }
    node->streams.options.identity = passport_of(node);
    memo_wipe(&node->streams.memo);
    log_info(node->log, "identity", "%s: reloaded", node->config->identity);
    return true;
}

/* A node whose certificate has expired cannot start, and no other node connects to it. */
static void expiry_look(struct node *node, bool is_renewed)
{
    const struct identity *identity = passport_of(node);
    const uint64_t now_ms = wall_clock_ms();
    struct certificate own;
    if (identity == NULL || !certificate_view(identity->credentials, &own)) {
        return;
    }
    node->counters.certificate_expiry = own.expires_ms / 1000;
    if (own.expires_ms == 0 || own.expires_ms > now_ms + PASSPORT_WARNING_DAYS * DAY_MS ||
        (!is_renewed && node->passport.looked_ms / DAY_MS == now_ms / DAY_MS)) {
        return;
    }
    const uint64_t left_ms = own.expires_ms > now_ms ? own.expires_ms - now_ms : 0;
    log_warning(node->log, "certificate_expiry",
                "the certificate in %s has %.1f days left: renew it with `columbactl keys rotate "
                "node %s`",
                node->config->identity, (double)left_ms / (double)DAY_MS, node->config->node_name);
}

/* The cluster's key from before has just ended. */
static bool authority_look(struct node *node)
{
    const struct identity *identity = passport_of(node);
    uint64_t before_ms = node->passport.looked_ms;
    node->passport.looked_ms = wall_clock_ms();
    if (identity == NULL || before_ms >= identity->cluster.before_until_ms ||
        node->passport.looked_ms < identity->cluster.before_until_ms) {
        return false;
    }
    log_info(node->log, "identity",
             "the previous cluster key is no longer trusted: every identity now needs a "
             "certificate signed by the new key");
    return true;
}

/* ---- those who are revoked ---- */

/* Writes what is wrong into out_problem (REVOKED_PROBLEM_BYTES), and the list stays as it is. */
static enum columba_error revoked_take(struct passport *passport, FILE *file, char *out_problem)
{
    char *text = malloc(PASSPORT_REVOKED_BYTES + 1);
    enum columba_error error = ERR_NO_MEMORY;
    if (passport->revoked == NULL) {
        passport->revoked = calloc(1, sizeof *passport->revoked);
    }
    snprintf(out_problem, REVOKED_PROBLEM_BYTES, "%s", error_text(error));
    if (text != NULL && passport->revoked != NULL) {
        size_t size = fread(text, 1, PASSPORT_REVOKED_BYTES + 1, file);
        error = ferror(file) ? ERR_IO : ERR_INVALID;
        snprintf(out_problem, REVOKED_PROBLEM_BYTES, "it cannot be read, or is over 1 MiB");
        if (!ferror(file) && size <= PASSPORT_REVOKED_BYTES) {
            error = revoked_parse(slice_of(text, size), passport->revoked, out_problem);
        }
    }
    if (error == COLUMBA_OK) {
        revoked_nodes_of(passport->revoked, &passport->revoked_nodes);
    }
    free(text);
    return error;
}

static enum columba_error revoked_read(struct passport *passport, const char *path,
                                       char *out_problem)
{
    struct stat status;
    FILE *file = fopen(path, "re");
    if (file == NULL || fstat(fileno(file), &status) != 0) {
        snprintf(out_problem, REVOKED_PROBLEM_BYTES, "%s", strerror(errno));
        if (file != NULL) {
            fclose(file);
        }
        return ERR_IO;
    }
    enum columba_error error = revoked_take(passport, file, out_problem);
    fclose(file);
    file_note(error, &status, &passport->revoked_file);
    return error;
}

static bool revoked_look(struct node *node)
{
    char problem[REVOKED_PROBLEM_BYTES];
    if (!file_has_changed(node->config->revoked_path, &node->passport.revoked_file)) {
        return false;
    }
    const struct revoked_nodes before = node->passport.revoked_nodes;
    if (revoked_read(&node->passport, node->config->revoked_path, problem) != COLUMBA_OK) {
        log_error(node->log, "revoked", "%s: %s; identities revoked earlier stay revoked",
                  node->config->revoked_path, problem);
        return false;
    }
    if (!slice_equal(revoked_nodes_bytes(&before),
                     revoked_nodes_bytes(&node->passport.revoked_nodes))) {
        node->addresses.version++; /* so that every client gets a new WELCOME */
    }
    log_info(node->log, "revoked", "%s: reloaded, %u lines", node->config->revoked_path,
             node->passport.revoked->count);
    return true;
}

bool passport_look(struct node *node)
{
    bool is_renewed = identity_look(node);
    expiry_look(node, is_renewed);
    bool is_over = authority_look(node);
    return revoked_look(node) || is_renewed || is_over;
}

static bool is_revoked(const struct node *node, const struct certificate *certificate)
{
    const struct revoked *revoked = node->passport.revoked;
    return revoked != NULL && revoked_includes(revoked, certificate);
}

/* ---- beginning and end ---- */

static enum columba_error files_read(struct passport *passport, const struct config *config,
                                     const struct id *self, char *out_text)
{
    char problem[REVOKED_PROBLEM_BYTES];
    if (*config->identity == '\0') {
        return COLUMBA_OK;
    }
    if (sodium_init() < 0) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "cannot initialise libsodium");
        return ERR_INTERNAL;
    }
    enum columba_error error = identity_read(passport, config->identity, self, out_text);
    struct stat status;
    const bool has_list =
        *config->revoked != '\0' || lstat(config->revoked_path, &status) == 0 || errno != ENOENT;
    if (error == COLUMBA_OK && has_list &&
        revoked_read(passport, config->revoked_path, problem) != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "revoked %s: %s", config->revoked_path, problem);
        error = ERR_CONFIGURATION;
    }
    return error;
}

static void files_forget(struct passport *passport)
{
    identity_wipe(&passport->identities[0]);
    identity_wipe(&passport->identities[1]);
    free(passport->revoked);
}

enum columba_error passport_open(struct node *node, char *out_text)
{
    return files_read(&node->passport, node->config, self_of(node), out_text);
}

enum columba_error passport_check(const struct config *config, const struct id *self,
                                  char *out_text)
{
    struct passport passport = {.revoked = NULL};
    enum columba_error error = files_read(&passport, config, self, out_text);
    files_forget(&passport);
    return error;
}

void passport_clear(struct node *node)
{
    files_forget(&node->passport);
}

/* ---- others ---- */

/* The cluster's key may have been changed since it was shown. */
static bool is_outlived(const struct node *node, const struct certificate *certificate)
{
    return certificate->kind != CERTIFICATE_NONE &&
           !authority_counts(&passport_of(node)->cluster, certificate->authority, wall_clock_ms());
}

bool passport_shows(const struct node *node, const struct stream *stream, const struct id *host)
{
    const struct channel *channel = stream->channel;
    return channel == NULL ||
           (channel->other.kind == CERTIFICATE_NODE && id_equal(&channel->other.subject, host) &&
            !is_revoked(node, &channel->other) && !is_outlived(node, &channel->other));
}

bool passport_is_own(const struct node *node, const struct stream *stream)
{
    return stream->channel != NULL &&
           passport_shows(node, stream, &node->topology->nodes[node->self].host_id);
}

static bool is_client(enum certificate_kind kind)
{
    return kind == CERTIFICATE_USER || kind == CERTIFICATE_SERVICE ||
           kind == CERTIFICATE_OPERATOR || kind == CERTIFICATE_TOKEN;
}

static bool is_administrator(enum certificate_kind kind)
{
    return kind == CERTIFICATE_OPERATOR || kind == CERTIFICATE_MONITOR ||
           kind == CERTIFICATE_BACKUP;
}

/* The role is a number from the other side. Every one needs a certificate, also one that means
 * nothing here: who gives it is served as a client. */
static const char *role_flaw(enum peer_role role, enum certificate_kind kind)
{
    switch (role) {
    case ROLE_NODE:
    case ROLE_NEWCOMER:
        return kind == CERTIFICATE_NODE
                   ? NULL
                   : "connecting as a node needs an identity from `columbactl keys node`";
    case ROLE_ADMINISTRATOR:
        return is_administrator(kind) ? NULL
                                      : "only operators administer nodes: use an identity "
                                        "from `columbactl keys operator`";
    default:
        return is_client(kind) ? NULL
                               : "this node serves users, services and operators: use an identity "
                                 "from `columbactl keys user`, `service` or `operator`";
    }
}

const char *passport_flaw(const struct node *node, const struct stream *stream, enum peer_role role)
{
    const struct channel *channel = stream->channel;
    if (channel == NULL) {
        return NULL;
    }
    if (channel->flaw != CERTIFICATE_FLAWLESS) {
        return certificate_flaw_text(channel->flaw);
    }
    if (is_revoked(node, &channel->other)) {
        return "the certificate was revoked: have a new one issued";
    }
    if (is_outlived(node, &channel->other)) {
        return certificate_flaw_text(CERTIFICATE_OUTLIVED);
    }
    const bool is_sweeper = role == ROLE_CLIENT && passport_is_own(node, stream);
    return is_sweeper ? NULL : role_flaw(role, channel->other.kind);
}

/* While a node of the last release may still be a member, or return as one. */
static bool admits_unscoped(const struct node *node)
{
    const struct formats *formats = &node->directory.formats;
    return formats->active < DEFAULT_SCOPE_SINCE && formats->origin < DEFAULT_SCOPE_SINCE;
}

static void unscoped_warn(struct node *node, const struct certificate *certificate,
                          struct slice keyspace)
{
    char id[ID_TEXT_BYTES];
    uint64_t left_out;
    if (log_limit_allows(&node->passport.scope_lines, node_now_ms(node), &left_out)) {
        id_to_text(&certificate->subject, id);
        log_warning(node->log, "identity",
                    "the %s %s uses keyspace %.*s, but it or its issuer names no keyspace, and "
                    "will be rejected once the upgrade is finalized: issue it with --keyspace",
                    certificate_kind_name(certificate->kind), id, (int)keyspace.size,
                    (const char *)keyspace.data);
    }
}

const char *passport_keyspace_flaw(struct node *node, const struct stream *stream,
                                   struct slice keyspace)
{
    if (stream->channel == NULL || passport_is_own(node, stream)) {
        return NULL;
    }
    const struct certificate *certificate = &stream->channel->other;
    const struct topology_keyspace *found = topology_keyspace_by_name(node->topology, keyspace);
    const bool opens =
        certificate_opens(certificate, keyspace, found != NULL && found->number == 0);
    if (!opens && !certificate_opens(certificate, keyspace, true)) {
        return "the certificate is limited to another keyspace: connect with that keyspace's name "
               "(--keyspace)";
    }
    if (!opens && !admits_unscoped(node)) {
        return "the certificate, or its issuer's, is valid only in the default keyspace: have one "
               "issued with --keyspace";
    }
    if (found != NULL && certificate_is_from(certificate, 0, found->created_ms)) {
        return "the certificate, or its issuer's, is older than this keyspace, and may be for a "
               "dropped one of the same name: have a new one issued";
    }
    if (found != NULL && found->reused_ms != 0 &&
        certificate_is_from(certificate, found->reused_ms,
                            found->reclaimed_ms != 0 ? found->reclaimed_ms : UINT64_MAX)) {
        return "this keyspace was restored, and the certificate, or its issuer's, is from the time "
               "when another one had its name: have a new one issued";
    }
    if (!opens && found != NULL) {
        unscoped_warn(node, certificate, keyspace);
    }
    return NULL;
}

bool passport_has_ended(const struct node *node, const struct stream *stream)
{
    const struct channel *channel = stream->channel;
    return channel != NULL &&
           (is_client(channel->other.kind) || is_administrator(channel->other.kind)) &&
           certificate_has_ended(&channel->other, node->turn.unix_ms);
}

bool passport_may(const struct stream *stream, const struct message *request)
{
    const struct channel *channel = stream->channel;
    if (channel == NULL) {
        return true;
    }
    if (channel->other.kind != CERTIFICATE_TOKEN) {
        return is_client(channel->other.kind);
    }
    /* What was taken stays in the register: at a later revision it could be taken again. */
    if (request->type != MESSAGE_REGISTER_CHANGE) {
        return false;
    }
    const struct message_register_change *change = &request->register_change;
    struct id ready = sharing_token_id(channel->other.key);
    id_keyspace_set(&ready, id_keyspace(&change->id));
    return change->takes && change->revision == ENROLMENT_REVISION && id_equal(&change->id, &ready);
}

struct id passport_user(const struct stream *stream)
{
    const struct channel *channel = stream->channel;
    bool is_user = channel != NULL && channel->other.kind == CERTIFICATE_USER;
    return is_user ? channel->other.subject : (struct id){{0}};
}

const struct id *passport_holder(const struct stream *stream)
{
    const struct channel *channel = stream->channel;
    bool is_users = channel != NULL && (channel->other.kind == CERTIFICATE_USER ||
                                        channel->other.kind == CERTIFICATE_TOKEN);
    return is_users ? &channel->other.subject : NULL;
}
