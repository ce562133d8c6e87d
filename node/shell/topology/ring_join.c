#include "node/shell/topology/ring_join.h"

#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/topology/discovery.h"

/* For one answer: a change of the ring takes two commits on a quorum. */
#define ANSWER_S 15
#define PAUSE_MS 500u

struct join_request {
    const char *contacts; /* in the form of `join` */
    const char *gone;     /* whose place it takes; empty: nobody's */
    bool accepts_loss;    /* … of what only that one had */
    bool is_dry;          /* only to hear what would be */
};

static enum columba_error document_take(struct talk *talk, const json_t *json,
                                        struct ring_record *out_record)
{
    const char *hex = json_string_value(json_object_get(json, "document"));
    bool is_read = ring_record_of_text(hex, out_record) == COLUMBA_OK;
    uint64_t version = (uint64_t)json_integer_value(json_object_get(json, "version"));
    if (!is_read) {
        return talk_fail(talk, ERR_BAD_ANSWER, "its response contains no topology");
    }
    out_record->refuses = version; /* nobody has asked this node anything before */
    /* The discovery may have reached only nodes that had not heard of an earlier attempt to join.
     */
    out_record->is_of_lost = talk->config->bootstrap != BOOTSTRAP_MANUAL &&
                             json_is_true(json_object_get(json, "was_member"));
    return COLUMBA_OK;
}

/* What would move, as a sentence in talk->text. */
static enum columba_error plan_take(struct talk *talk, const json_t *json)
{
    const json_t *move = json_array_get(json_object_get(json, "moves"), 0);
    if (json_object_get(json, "seconds") == NULL) {
        return talk_fail(talk, ERR_BAD_ANSWER,
                         "it is part of the cluster already: nothing would move");
    }
    snprintf(talk->text, CONFIG_PROBLEM_BYTES,
             "nothing was changed. %s would receive %.1f%% of all data, %.1f MiB, in about "
             "%" JSON_INTEGER_FORMAT " s",
             talk->config->node_name, 100 * json_number_value(json_object_get(move, "share")),
             (double)json_integer_value(json_object_get(move, "bytes")) / MIB,
             json_integer_value(json_object_get(json, "seconds")));
    return COLUMBA_OK;
}

/* NAME HOST PORT DATACENTER RACK TOKENS [GONE] [--dry-run] */
static enum columba_error join_ask(struct talk *talk, const struct join_request *request,
                                   struct ring_record *out_record)
{
    const struct config *config = talk->config;
    const struct config_node *self = &config->nodes[config->self];
    char port[8];
    char tokens[8];
    snprintf(port, sizeof port, "%u", config->advertise_address.port);
    snprintf(tokens, sizeof tokens, "%u", (unsigned)config->num_tokens);
    struct slice arguments[10] = {slice_of_text("join"),
                                  slice_of_text(config->node_name),
                                  slice_of_text(config->advertise_address.host),
                                  slice_of_text(port),
                                  slice_of_text(self->datacenter),
                                  slice_of_text(self->rack),
                                  slice_of_text(tokens)};
    uint32_t count = 7;
    if (*request->gone != '\0') {
        arguments[count++] = slice_of_text(request->gone);
    }
    if (*request->gone != '\0' && request->accepts_loss) {
        arguments[count++] = slice_of_text("--accept-data-loss");
    }
    if (request->is_dry) {
        arguments[count++] = slice_of_text("--dry-run");
    }
    json_t *json = NULL;
    enum columba_error error = talk_ask(talk, arguments, count, &json);
    if (error == COLUMBA_OK) {
        error = request->is_dry ? plan_take(talk, json) : document_take(talk, json, out_record);
    }
    json_decref(json);
    return error;
}

/* ---- connecting ---- */

static enum columba_error contact_ask(struct talk *talk, const struct join_request *request,
                                      const struct address *address, struct ring_record *out_record)
{
    enum columba_error error = talk_connect(talk, address);
    if (error == COLUMBA_OK) {
        error = join_ask(talk, request, out_record);
    }
    talk_disconnect(talk);
    return error;
}

/* A host name may stand for several nodes. */
static enum columba_error host_ask(struct talk *talk, const struct join_request *request,
                                   const struct address *host, struct ring_record *out_record)
{
    struct address_list found;
    const char *failure = address_resolve(host, &found);
    if (failure != NULL) {
        return talk_fail(talk, ERR_NO_NODE, failure);
    }
    enum columba_error error = ERR_NO_NODE;
    for (unsigned i = 0; i < found.count && error_is_retryable(error) && !talk->has_said; i++) {
        error = contact_ask(talk, request, &found.at[i], out_record);
    }
    return error;
}

/* Each of those that are named, until one takes the node in or says why it must not be. What
 * somebody said counts for more than that others cannot be reached. */
static enum columba_error contacts_ask(struct talk *talk, const struct join_request *request,
                                       struct ring_record *out_record)
{
    char why[CONFIG_PROBLEM_BYTES] = "join names no address";
    const char *rest = request->contacts;
    bool has_said = false;
    enum columba_error error = ERR_CONFIGURATION;
    struct address address;
    enum columba_error read;
    while ((read = config_contact_next(&rest, &address, talk->text)) != ERR_NOT_FOUND) {
        char contact[ADDRESS_TEXT_BYTES];
        if (read != COLUMBA_OK) {
            return read;
        }
        address_format(&address, contact);
        talk->has_said = false;
        error = host_ask(talk, request, &address, out_record);
        if (error == COLUMBA_OK) {
            return error;
        }
        if (!has_said || !error_is_retryable(error)) {
            has_said = talk->has_said;
            snprintf(why, sizeof why, "cannot join the cluster of %.64s: %.900s", contact,
                     talk->text);
        }
        if (!error_is_retryable(error)) {
            break;
        }
    }
    talk->has_said = has_said;
    return talk_fail(talk, error, why);
}

static uint64_t monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

static enum columba_error join(const struct config *config, const struct join_request *request,
                               struct log *log, struct ring_record *out_record, char *out_text)
{
    struct talk talk = {.config = config, .text = out_text, .timeout_s = ANSWER_S};
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000};
    uint64_t until_ms = monotonic_ms() + RING_JOIN_WAIT_MS;
    char told[CONFIG_PROBLEM_BYTES] = "";
    enum columba_error error = talk_open(&talk);
    if (error != COLUMBA_OK) {
        talk_close(&talk);
        return error;
    }
    error = contacts_ask(&talk, request, out_record);
    while (error_is_retryable(error) && monotonic_ms() < until_ms) {
        if (talk.has_said) { /* it has its turn, however long what is under way takes */
            until_ms = monotonic_ms() + RING_JOIN_WAIT_MS;
        }
        if (strcmp(told, out_text) != 0) {
            log_info(log, "join", "%s; trying again%s", out_text,
                     talk.has_said ? " until the cluster accepts it" : " for a minute");
            snprintf(told, sizeof told, "%s", out_text);
        }
        nanosleep(&pause, NULL);
        error = contacts_ask(&talk, request, out_record);
    }
    talk_close(&talk);
    out_record->is_of_lost |= *request->gone != '\0';
    return error == COLUMBA_OK || error_is_retryable(error) ? error : ERR_CONFIGURATION;
}

enum columba_error ring_join_plan(const struct config *config, bool accepts_loss, char *out_text)
{
    struct ring_record none;
    const struct join_request request = {.contacts = config->join,
                                         .gone = config->replace,
                                         .accepts_loss = accepts_loss,
                                         .is_dry = true};
    struct talk talk = {.config = config, .text = out_text, .timeout_s = ANSWER_S};
    enum columba_error error = talk_open(&talk);
    if (error == COLUMBA_OK) {
        error = contacts_ask(&talk, &request, &none);
    }
    talk_close(&talk);
    return error;
}

/* ---- bootstrap: auto ---- */

static enum columba_error discovery_follow(const struct config *config,
                                           const struct discovery *discovery, bool accepts_loss,
                                           struct log *log, struct ring_record *out_record,
                                           char *out_text)
{
    struct join_request request = {
        .contacts = discovery->contacts, .gone = config->replace, .accepts_loss = accepts_loss};
    if (discovery->action == BOOTSTRAP_FOUND) {
        log_info(log, "bootstrap", "founding cluster %s: no node has seen this node with data",
                 config->cluster_name);
        return COLUMBA_OK;
    }
    if (discovery->action == BOOTSTRAP_JOIN) {
        log_info(log, "bootstrap", "joining cluster %s as a new node", config->cluster_name);
        return join(config, &request, log, out_record, out_text);
    }
    COLUMBA_ASSERT(discovery->action == BOOTSTRAP_REBUILD);
    log_warning(log, "bootstrap", "this node is a member of cluster %s, but %s is empty",
                config->cluster_name, config->data_directory);
    /* The first version has no document: founders compute it from `nodes`. */
    const bool knows_ring = discovery->answers.version == CLUSTER_TOPOLOGY_VERSION &&
                            config->self < config->founder_count;
    request.gone = config->node_name;
    const enum columba_error error =
        knows_ring ? COLUMBA_OK : join(config, &request, log, out_record, out_text);
    out_record->is_of_lost = !accepts_loss;
    return error;
}

static void wait_interrupted(int number)
{
    (void)number;
    _exit(0);
}

static enum columba_error bootstrap(const struct config *config, bool rebuilds, bool accepts_loss,
                                    struct log *log, struct ring_record *out_record, char *out_text)
{
    struct vacancy vacancy;
    struct discovery discovery = {.restored = NULL};
    enum columba_error error = vacancy_open(&vacancy, config, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    /* Nothing is written yet. Without a handler, a container's first process ignores the signal. */
    const sighandler_t handler = signal(SIGTERM, wait_interrupted);
    error = discovery_run(config, &vacancy, rebuilds || accepts_loss, log, &discovery, out_text);
    if (error == COLUMBA_OK) {
        error = discovery_follow(config, &discovery, accepts_loss, log, out_record, out_text);
    }
    out_record->restored = discovery.restored;
    signal(SIGTERM, handler);
    vacancy_close(&vacancy); /* not before a join, which may wait for a founder that asks */
    return error;
}

enum columba_error ring_join_or_read(const struct config *config, bool rebuilds, bool accepts_loss,
                                     struct log *log, struct ring_record *out_record,
                                     char *out_text)
{
    char why[NODE_FILE_TEXT_BYTES];
    char path[CONFIG_PROBLEM_BYTES];
    enum columba_error error = ring_record_read(config->data_directory, out_record, why);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "data directory %s: %s", config->data_directory,
                 why);
        return error;
    }
    snprintf(path, sizeof path, "%s/node.json", config->data_directory);
    bool is_new = access(path, F_OK) != 0;
    if (is_new && config->bootstrap != BOOTSTRAP_MANUAL) {
        return bootstrap(config, rebuilds, accepts_loss, log, out_record, out_text);
    }
    const struct join_request request = {.contacts = config->join,
                                         .gone = rebuilds ? config->node_name : config->replace,
                                         .accepts_loss = accepts_loss};
    return *config->join != '\0' && is_new ? join(config, &request, log, out_record, out_text)
                                           : COLUMBA_OK;
}
