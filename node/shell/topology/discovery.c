#include "node/shell/topology/discovery.h"

#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/net/peer.h"
#include "node/shell/ring/cluster.h"

#define TIMEOUT_S 3u
#define PAUSE_MS 500u
/* A founding or a rebuild cannot be undone, so the answers must allow it this often in a row. By
 * then every running member has tried to connect, and gossip has spread who is rebuilding. */
#define CONFIRMING_ROUNDS (PEER_BACKOFF_MAX_MS / PAUSE_MS + 2u)
#define ROUNDS_PER_LOG (60000u / PAUSE_MS)

struct round {
    struct talk *talk;
    struct discovery discovery;
    /* Addresses that were asked. Those beyond the lists' capacity may be asked again. */
    struct address_list answered;
    struct address_list silent;
    char awaited[CONFIG_PROBLEM_BYTES]; /* the first node that did not answer, and why */
};

static bool welcome_lists(const struct message_welcome *welcome, const char *name)
{
    for (uint32_t i = 0; i < welcome->node_count; i++) {
        const struct message_node *node = &welcome->nodes[i];
        if (node->state != MEMBER_LEFT && slice_equal(node->name, slice_of_text(name))) {
            return true;
        }
    }
    return false;
}

/* A founder computes the first ring from its own list, and would store a wrong one. */
static bool founders_differ(const struct config *config, const struct message_welcome *welcome)
{
    if (welcome->topology_version > CLUSTER_TOPOLOGY_VERSION || !config->has_nodes) {
        return false;
    }
    bool differs = welcome->node_count != config->founder_count;
    for (uint32_t i = 0; i < config->founder_count && !differs; i++) {
        differs = !welcome_lists(welcome, config->nodes[i].name);
    }
    return differs;
}

static enum bootstrap_standing standing_ask(struct round *round)
{
    struct talk *talk = round->talk;
    const bool is_member = welcome_lists(&talk->answer.welcome, talk->config->node_name);
    if (is_member && founders_differ(talk->config, &talk->answer.welcome)) {
        (void)talk_fail(talk, ERR_CONFIGURATION,
                        "its cluster was founded with another list: restore the original `nodes`");
        return STANDING_SILENT;
    }
    const struct slice arguments[] = {slice_of_text("join"), slice_of_text(talk->config->node_name),
                                      slice_of_text("--standing")};
    json_t *json = NULL;
    (void)talk_ask(talk, arguments, 3, &json); /* a failure leaves no standing */
    const json_int_t standing = json_integer_value(json_object_get(json, "standing"));
    if (round->discovery.restored == NULL) {
        round->discovery.restored = json_incref(json_object_get(json, "restored"));
    }
    json_decref(json);
    const bool is_known = standing >= STANDING_AWAITED && standing <= STANDING_OUTSIDER;
    return is_known ? (enum bootstrap_standing)standing : STANDING_SILENT;
}

/* An outdated DNS record can lead to another node, which cannot answer for this founder. */
static bool is_other_node(const struct talk *talk, const char *founder)
{
    if (founder == NULL || !talk->is_sealed) {
        return false;
    }
    const struct id expected = id_of_name(ID_HOST, slice_of_text(founder));
    return !id_equal(&talk->channel.other.subject, &expected);
}

static void contact_add(struct discovery *discovery, const struct address *address)
{
    char text[ADDRESS_TEXT_BYTES];
    address_format(address, text);
    const size_t used = strlen(discovery->contacts);
    const size_t size = strlen(text);
    if (used + size + 1 < sizeof discovery->contacts) {
        discovery->contacts[used] = ',';
        memcpy(discovery->contacts + used + 1, text, size + 1);
    }
}

/* Returns whether the node answered. */
static bool address_ask(struct round *round, const struct address *address, const char *founder)
{
    struct talk *talk = round->talk;
    enum bootstrap_standing standing = STANDING_SILENT;
    uint64_t version = 0;
    talk->has_said = false;
    const enum columba_error error = talk_connect(talk, address);
    if (is_other_node(talk, founder)) {
        (void)talk_fail(talk, ERR_NO_NODE, "another node has that address");
    } else if (error == VACANCY_ERROR && talk->has_said) {
        standing = STANDING_EMPTY;
    } else if (error == COLUMBA_OK && talk->answer.welcome.topology_version > 0) {
        version = talk->answer.welcome.topology_version;
        standing = standing_ask(round);
        contact_add(&round->discovery, address);
    } else {
        address_list_add(&round->silent, address);
    }
    talk_disconnect(talk);
    if (standing != STANDING_SILENT) {
        bootstrap_note(&round->discovery.answers, standing, version);
        address_list_add(&round->answered, address);
    }
    return standing != STANDING_SILENT;
}

static void silence_note(struct round *round, const struct address *host, const char *why)
{
    if (!round->discovery.answers.is_incomplete) {
        char address[ADDRESS_TEXT_BYTES];
        address_format(host, address);
        snprintf(round->awaited, sizeof round->awaited, "%s to answer (%.900s)", address, why);
    }
    bootstrap_note(&round->discovery.answers, STANDING_SILENT, 0);
}

/* All addresses of a founder's name are one node. */
static void founder_ask(struct round *round, const struct config_node *founder)
{
    struct address_list found;
    const char *failure = address_resolve(&founder->address, &found);
    for (unsigned i = 0; failure == NULL && i < found.count; i++) {
        if (address_ask(round, &found.at[i], founder->name)) {
            return;
        }
    }
    silence_note(round, &founder->address, failure != NULL ? failure : round->talk->text);
}

/* `join` often resolves to founders. A silent address of a founder that answered at another one has
 * not counted as silence yet, and may be another node's. */
static bool is_counted(const struct round *round, const struct address *address)
{
    if (address_list_has(&round->answered, address)) {
        return true;
    }
    return round->discovery.answers.is_incomplete && address_list_has(&round->silent, address);
}

/* A name in `join` may stand for several nodes. Its second address family repeats them. */
static void contact_ask(struct round *round, const struct address *host)
{
    struct address_list found;
    const char *failure = address_resolve(host, &found);
    if (failure != NULL) {
        silence_note(round, host, failure);
        return;
    }
    for (unsigned i = 0; i < found.count && found.at[i].is_ipv6 == found.at[0].is_ipv6; i++) {
        if (is_counted(round, &found.at[i])) {
            continue;
        }
        if (!address_ask(round, &found.at[i], NULL)) {
            silence_note(round, &found.at[i], round->talk->text);
        }
    }
}

static enum columba_error round_run(struct round *round)
{
    const struct config *config = round->talk->config;
    for (uint32_t i = 0; i < config->founder_count; i++) {
        if (i != config->self) {
            founder_ask(round, &config->nodes[i]);
        }
    }
    struct address host;
    const char *rest = config->join;
    enum columba_error error;
    while ((error = config_contact_next(&rest, &host, round->talk->text)) == COLUMBA_OK) {
        contact_ask(round, &host);
    }
    return error == ERR_NOT_FOUND ? COLUMBA_OK : error;
}

static const char *wait_reason(const struct round *round, bool is_missed)
{
    const struct bootstrap_survey *answers = &round->discovery.answers;
    if (answers->is_needed) {
        return "its data directory or the other replicas: it is a member, and the nodes that are "
               "up may lack writes that it acknowledged. Mount its volume and restart it, or start "
               "the other nodes. Only if both are permanently lost, start it once with --rebuild, "
               "which gives up those writes";
    }
    if (answers->is_member) {
        return "another node to confirm that a rebuild is safe";
    }
    if (answers->is_incomplete) {
        return round->awaited;
    }
    return is_missed ? "its cluster, which exists on nodes that the configuration does not name: "
                       "add their addresses to `join`"
                     : "a node that belongs to a cluster";
}

enum columba_error discovery_run(const struct config *config, const struct vacancy *vacancy,
                                 bool is_forced, struct log *log, struct discovery *out_discovery,
                                 char *out_text)
{
    COLUMBA_ASSERT(config->bootstrap != BOOTSTRAP_MANUAL);
    struct talk talk = {.config = config, .text = out_text, .timeout_s = TIMEOUT_S};
    const bool is_founder =
        config->bootstrap == BOOTSTRAP_AUTO && config->self < config->founder_count;
    char logged[CONFIG_PROBLEM_BYTES] = "";
    enum bootstrap_action previous = BOOTSTRAP_WAIT;
    uint64_t confirmations = 0;
    enum columba_error error = talk_open(&talk);
    for (uint64_t count = 0; error == COLUMBA_OK; count++) {
        struct round round = {.talk = &talk};
        error = round_run(&round);
        const bool is_missed = vacancy->is_missed;
        const enum bootstrap_action action =
            bootstrap_decide(&round.discovery.answers, is_founder && !is_missed, is_forced);
        confirmations = action == previous && action != BOOTSTRAP_WAIT ? confirmations + 1 : 0;
        previous = action;
        if (error != COLUMBA_OK || action == BOOTSTRAP_JOIN || confirmations == CONFIRMING_ROUNDS) {
            *out_discovery = round.discovery;
            out_discovery->action = action;
            break;
        }
        json_decref(round.discovery.restored);
        const char *reason = wait_reason(&round, is_missed);
        if (action == BOOTSTRAP_WAIT &&
            (strcmp(logged, reason) != 0 || count % ROUNDS_PER_LOG == 0)) {
            log_info(log, "bootstrap", "this node has no data, and waits for %s", reason);
            snprintf(logged, sizeof logged, "%s", reason);
        }
        usleep(PAUSE_MS * 1000u);
    }
    talk_close(&talk);
    return error;
}
