#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "client/runtime/login.h"
#include "client/runtime/revocations.h"
#include "ring/consistency.h"

static enum columba_error_code option_wrong(struct columba_options *options,
                                            enum columba_error code, const char *text)
{
    if (options != NULL) {
        snprintf(options->error, sizeof(options->error), "%s", text);
    }
    return (enum columba_error_code)code;
}

struct columba_options *columba_options_create(void)
{
    struct columba_options *options = calloc(1, sizeof(*options));
    if (options == NULL) {
        return NULL;
    }
    struct client_config defaults;
    client_config_defaults(&defaults);
    options->timeout_ms = defaults.timeout_ms;
    options->connections_per_node = defaults.connections_per_node;
    options->requests_max = defaults.requests_max;
    if (columba_options_set_contacts(options, "127.0.0.1") != COLUMBA_ERROR_OK) {
        columba_options_destroy(options);
        return NULL;
    }
    options->has_own_contacts = false;
    return options;
}

void columba_options_destroy(struct columba_options *options)
{
    if (options == NULL) {
        return;
    }
    sodium_free(options->key); /* wipes */
    sodium_free(options->identity);
    free(options->revoked);
    login_options_destroy(options->login);
    free(options->contact_text);
    free(options);
}

const char *columba_options_error(const struct columba_options *options)
{
    return options != NULL ? options->error : "the options are NULL";
}

enum columba_error_code columba_options_set_contacts(struct columba_options *options,
                                                     const char *contacts)
{
    struct client_contact parsed[CLIENT_CONTACTS_MAX];
    uint32_t count = 0;
    if (options == NULL || contacts == NULL) {
        return option_wrong(options, ERR_INVALID, "no contacts were given (NULL)");
    }
    char *text = strdup(contacts);
    if (text == NULL) {
        return option_wrong(options, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    const char *wrong = contacts_parse(text, parsed, &count);
    if (wrong != NULL) {
        free(text);
        snprintf(options->error, sizeof(options->error), "contacts \"%s\": %s", contacts, wrong);
        return COLUMBA_ERROR_INVALID;
    }
    free(options->contact_text);
    options->contact_text = text;
    options->contact_count = count;
    options->has_own_contacts = true;
    memcpy(options->contacts, parsed, count * sizeof(parsed[0]));
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_consistency(struct columba_options *options,
                                                        enum columba_consistency level)
{
    enum consistency known;
    bool is_level =
        level == COLUMBA_CONSISTENCY_DEFAULT ||
        (consistency_from_number((uint32_t)level, &known) && known != CONSISTENCY_SERIAL);
    if (!is_level || options == NULL) {
        return option_wrong(options, ERR_INVALID, "there is no such consistency level");
    }
    options->consistency = level;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_timeout_ms(struct columba_options *options,
                                                       uint32_t timeout_ms)
{
    if (timeout_ms == 0 || options == NULL) {
        return option_wrong(options, ERR_INVALID, "a timeout must be at least 1 ms");
    }
    options->timeout_ms = timeout_ms;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_cluster_name(struct columba_options *options,
                                                         const char *name)
{
    if (options == NULL || name == NULL || strlen(name) > COLUMBA_NAME_MAX_BYTES) {
        return option_wrong(options, ERR_INVALID, "a cluster's name has at most 512 bytes");
    }
    if (name[0] == '\0') {
        return option_wrong(options, ERR_INVALID,
                            "the cluster's name is empty: set none to accept any cluster");
    }
    snprintf(options->cluster_name, sizeof(options->cluster_name), "%s", name);
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_keyspace(struct columba_options *options,
                                                     const char *name)
{
    if (options == NULL || name == NULL || strlen(name) > COLUMBA_KEYSPACE_MAX_BYTES) {
        return option_wrong(options, ERR_INVALID, "a keyspace's name has at most 64 bytes");
    }
    if (name[0] == '\0') {
        return option_wrong(options, ERR_INVALID,
                            "the keyspace's name is empty: set none for the default keyspace");
    }
    snprintf(options->keyspace, sizeof(options->keyspace), "%s", name);
    return COLUMBA_ERROR_OK;
}

static enum columba_error_code variable_read(
    struct columba_options *options, const char *name,
    enum columba_error_code (*set)(struct columba_options *options, const char *value))
{
    const char *value = process_variable(name);
    if (value == NULL) {
        return COLUMBA_ERROR_OK;
    }
    const enum columba_error_code code = set(options, value);
    if (code != COLUMBA_ERROR_OK) {
        char text[sizeof(options->error)];
        snprintf(text, sizeof(text), "%.24s: %.480s", name, options->error);
        memcpy(options->error, text, strlen(text) + 1);
    }
    return code;
}

enum columba_error_code columba_options_read_environment(struct columba_options *options)
{
    if (options == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    const enum columba_error_code code =
        variable_read(options, "COLUMBA_CONTACT", columba_options_set_contacts);
    return code != COLUMBA_ERROR_OK
               ? code
               : variable_read(options, "COLUMBA_KEYSPACE", columba_options_set_keyspace);
}

/* The identity comes from the environment, so the cluster and keyspace that it is for do too. */
enum columba_error_code options_locate(struct columba_options *options)
{
    COLUMBA_ASSERT(!options->has_own_contacts);
    enum columba_error_code code =
        variable_read(options, "COLUMBA_CONTACT", columba_options_set_contacts);
    if (code == COLUMBA_ERROR_OK && options->keyspace[0] == '\0') {
        code = variable_read(options, "COLUMBA_KEYSPACE", columba_options_set_keyspace);
    }
    return code;
}

enum columba_error_code columba_options_set_connections_per_node(struct columba_options *options,
                                                                 uint32_t count)
{
    if (options == NULL || count == 0 || count > CLIENT_CONNECTIONS_PER_NODE_MAX) {
        return option_wrong(options, ERR_INVALID, "connections per node must be 1 to 8");
    }
    options->connections_per_node = count;
    return COLUMBA_ERROR_OK;
}

/* A shorter one would take a distant node for a frozen one. */
#define HEARTBEAT_MIN_MS 250u
#define HEARTBEAT_MAX_MS 600000u

enum columba_error_code columba_options_set_heartbeat_ms(struct columba_options *options,
                                                         uint32_t heartbeat_ms)
{
    if (options == NULL || heartbeat_ms < HEARTBEAT_MIN_MS || heartbeat_ms > HEARTBEAT_MAX_MS) {
        return option_wrong(options, ERR_INVALID, "the heartbeat must be 250 to 600,000 ms");
    }
    options->heartbeat_ms = heartbeat_ms;
    return COLUMBA_ERROR_OK;
}

/* Their futures take a few KiB each. */
#define REQUESTS_LIMIT (1u << 20)

enum columba_error_code columba_options_set_requests_max(struct columba_options *options,
                                                         uint32_t count)
{
    if (options == NULL || count == 0 || count > REQUESTS_LIMIT) {
        return option_wrong(options, ERR_INVALID, "calls in flight must be 1 to 1,048,576");
    }
    options->requests_max = count;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_administrator(struct columba_options *options)
{
    if (options == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    options->is_administrator = true;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_key(struct columba_options *options, const uint8_t *key)
{
    if (options == NULL || key == NULL) {
        return option_wrong(options, ERR_INVALID, "no key was given (NULL)");
    }
    if (sodium_init() < 0) {
        return option_wrong(options, ERR_INTERNAL, "cannot initialise libsodium");
    }
    struct seal_key *locked = options->key;
    if (locked == NULL) {
        locked = sodium_malloc(sizeof(*locked));
    }
    if (locked == NULL) {
        return option_wrong(options, ERR_NO_MEMORY,
                            "cannot allocate locked memory for the key (see ulimit -l)");
    }
    seal_key_init(locked, key);
    options->key = locked;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_key_file(struct columba_options *options,
                                                     const char *path)
{
    uint8_t key[SEAL_APPLICATION_KEY_BYTES];
    if (options == NULL || path == NULL) {
        return option_wrong(options, ERR_INVALID, "no key file was given (NULL)");
    }
    enum columba_error error = key_file_read(path, key, options->error, sizeof(options->error));
    if (error != COLUMBA_OK) {
        return (enum columba_error_code)error;
    }
    enum columba_error_code set = columba_options_set_key(options, key);
    sodium_memzero(key, sizeof(key));
    return set;
}

struct identity *identity_copy(const struct identity *identity)
{
    struct identity *copy = sodium_malloc(sizeof(*copy));
    if (copy != NULL) {
        *copy = *identity;
    }
    return copy;
}

struct slice library_cluster_key(const struct columba_client *client)
{
    return client->identity == NULL ||
                   sodium_is_zero(client->identity->cluster.name, SIGNING_PUBLIC_BYTES)
               ? slice_of(NULL, 0)
               : slice_of(client->identity->cluster.name, SIGNING_PUBLIC_BYTES);
}

static enum columba_error_code identity_set(struct columba_options *options,
                                            struct identity *identity)
{
    struct identity *locked = identity_copy(identity);
    identity_wipe(identity);
    if (locked == NULL) {
        return option_wrong(options, ERR_NO_MEMORY,
                            "cannot allocate locked memory for the identity (see ulimit -l)");
    }
    sodium_free(options->identity);
    options->identity = locked;
    return COLUMBA_ERROR_OK;
}

enum columba_error_code columba_options_set_identity(struct columba_options *options,
                                                     const char *text)
{
    struct identity identity;
    char problem[IDENTITY_PROBLEM_BYTES];
    if (options == NULL || text == NULL) {
        return option_wrong(options, ERR_INVALID, "no identity was given (NULL)");
    }
    if (sodium_init() < 0) {
        return option_wrong(options, ERR_INTERNAL, "cannot initialise libsodium");
    }
    struct slice given = slice_of_text(text);
    enum columba_error error = enrolment_is_meant(given)
                                   ? enrolment_parse(given, &identity, problem)
                                   : identity_parse(given, &identity, problem);
    return error != COLUMBA_OK ? option_wrong(options, error, problem)
                               : identity_set(options, &identity);
}

enum columba_error_code columba_options_set_identity_file(struct columba_options *options,
                                                          const char *path)
{
    struct identity identity;
    char problem[IDENTITY_PROBLEM_BYTES];
    if (options == NULL || path == NULL) {
        return option_wrong(options, ERR_INVALID, "no identity was given (NULL)");
    }
    if (sodium_init() < 0) {
        return option_wrong(options, ERR_INTERNAL, "cannot initialise libsodium");
    }
    enum columba_error error = identity_load(path, &identity, problem);
    error = error != COLUMBA_OK ? error : revocations_load(&options->revoked, path, problem);
    if (error != COLUMBA_OK) {
        identity_wipe(&identity);
        return option_wrong(options, error, problem);
    }
    return identity_set(options, &identity);
}

enum columba_error_code columba_options_set_log(struct columba_options *options,
                                                columba_log_callback callback, void *user)
{
    if (options == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    options->log = callback;
    options->log_user = user;
    return COLUMBA_ERROR_OK;
}
