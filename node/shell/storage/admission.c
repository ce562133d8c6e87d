#include "node/shell/storage/admission.h"

#include <inttypes.h>

#include "base/assert.h"
#include "node/shell/node.h"
#include "node/upgrade/raise.h"
#include "ring/predecessor.h"

/* One that the others had taken before: it has what it acknowledged, or some of it. */
static const char taken_advice[] =
    "Do not empty it. `columbactl --contact %s directories` shows which directory is on record. If "
    "the node has run on that one, start it there again. To return to this one, start the node "
    "once with --rebuild, after `columbactl forgetdirectory %s` on each node that rejects it";

static const char lost_advice[] =
    "Restore the original directory. If that is permanently lost, empty this one and start the "
    "node once with --rebuild, which streams the data from other replicas";

static const char late_advice[] =
    "It is dated earlier than the directory on record: check this machine's clock, then empty the "
    "directory and start the node with --rebuild again";

/* Sent with ERR_WIPED, and recognised by the rejected node. */
static const char unrestored_reason[] = "it was not restored from the same backup as this node";
static const char predecessor_reason[] =
    "its data directory is that of an earlier node of this name, which has left the cluster";

static void old_tell(const struct node *node, const char *who, char *out_text)
{
    snprintf(out_text, CONFIG_PROBLEM_BYTES,
             "%s rejects this node: data directory %s is an older copy of the one that node %s "
             "had, so later acknowledged writes are missing. %s. If the other nodes were restored "
             "from old copies too, start each once with --accept-data-loss instead",
             who, node->directory.path, node->config->node_name, lost_advice);
}

enum columba_error admission_open(struct node *node, bool accepts_loss, char *out_text)
{
    enum columba_error error = progress_open(node, accepts_loss, out_text);
    if (error == COLUMBA_OK && node->progress.is_old) {
        old_tell(node, "the cluster", out_text);
        return ERR_OLDER_COPY;
    }
    return error;
}

static void wiped_tell(const struct node *node, char *out_text)
{
    const struct directory *directory = &node->directory;
    const struct topology_node *peer = &node->topology->nodes[node->wiped_says];
    char advice[680];
    char address[ADDRESS_TEXT_BYTES];
    if (node->progress.is_old) {
        old_tell(node, (const char *)peer->name.data, out_text);
        return;
    }
    if (directory->is_superseded) {
        snprintf(
            out_text, CONFIG_PROBLEM_BYTES,
            "%s rejects this node: data directory %s is that of an earlier node %s, which has left "
            "the cluster. Another node has joined under that name since. Keep this one stopped",
            (const char *)peer->name.data, directory->path, node->config->node_name);
        return;
    }
    if (directory->is_unrestored) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "%s rejects this node: data directory %s was not restored from the same backup. "
                 "Empty it and run the same --restore as on that node",
                 (const char *)peer->name.data, directory->path);
        return;
    }
    if (directory->is_admitted) {
        address_format(node_address(node, node->wiped_says), address);
        snprintf(advice, sizeof advice, taken_advice, address, node->config->node_name);
    } else {
        snprintf(advice, sizeof advice, "%s",
                 directory->identity.accepts_loss ? late_advice : lost_advice);
    }
    snprintf(out_text, CONFIG_PROBLEM_BYTES,
             "%s rejects this node: data directory %s is not the one that node %s had, so "
             "acknowledged writes are missing and reads could miss them. %s",
             (const char *)peer->name.data, directory->path, node->config->node_name, advice);
}

static bool all_are_asked(const struct node *node)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (i != node->self && !node->peers[i].is_asked) {
            return false;
        }
    }
    return true;
}

static enum columba_error peer_formats_check(const struct node *node, char *out_text)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        char why[CONFIG_PROBLEM_BYTES];
        const uint32_t protocol = node->peers[i].chosen_protocol;
        if (protocol != 0 && raise_peer_check(protocol, why, sizeof why) != COLUMBA_OK) {
            snprintf(out_text, CONFIG_PROBLEM_BYTES, "cannot run beside %.64s: %.500s",
                     (const char *)node->topology->nodes[i].name.data, why);
            return ERR_OLDER_FORMAT;
        }
    }
    return COLUMBA_OK;
}

enum columba_error admission_ask(struct node *node, char *out_text)
{
    COLUMBA_ASSERT(!node->listener.is_open);
    uint64_t until_ns = uv_hrtime() + ADMISSION_WAIT_MS * UINT64_C(1000000);
    while (node->mode == NODE_NORMAL && !node->is_wiped && !all_are_asked(node) &&
           uv_hrtime() < until_ns) {
        uv_run(&node->loop, UV_RUN_ONCE);
    }
    if (node->is_wiped) {
        wiped_tell(node, out_text);
        return node->progress.is_old ? ERR_OLDER_COPY : ERR_WIPED;
    }
    if (node->mode != NODE_NORMAL) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "stopped before it was ready");
        return ERR_CANCELLED;
    }
    if (peer_formats_check(node, out_text) != COLUMBA_OK) {
        return ERR_OLDER_FORMAT;
    }
    turn_begin(node);
    return directory_admit(&node->directory, out_text);
}

void admission_refused(struct node *node, uint16_t peer)
{
    char text[CONFIG_PROBLEM_BYTES];
    if (node->is_wiped) {
        return;
    }
    node->is_wiped = true;
    node->wiped_says = peer;
    if (!node->listener.is_open) {
        return;
    }
    wiped_tell(node, text);
    log_error(node->log, "wiped", "%s", text);
    node->has_failed = true;
    node->end(node);
}

/* Only when this node's time says the same. One that counts somewhere keeps its date: two clocks
 * that are behind would put it before the directory whose place it took. */
static void date_correct(struct node *node)
{
    struct directory *directory = &node->directory;
    const uint64_t unix_ms = clock_watch_unix_ms(node);
    char text[CONFIG_PROBLEM_BYTES];
    if (!data_identity_is_ahead(&directory->identity.id, unix_ms) || progress_has_witness(node)) {
        return;
    }
    if (directory_date(directory, unix_ms, text) != COLUMBA_OK) {
        log_warning(node->log, "directory_dated", "%s", text);
        return;
    }
    log_info(node->log, "directory_dated",
             "%s was created while this node's clock was ahead: its creation time is reset to now",
             directory->path);
}

void admission_answered(struct node *node, uint16_t peer, const struct message_status *status)
{
    if (status->error == ERR_CLOCK_AHEAD) {
        date_correct(node);
    } else if (status->error == ERR_WIPED) {
        node->directory.is_unrestored = slice_equal(status->text, slice_of_text(unrestored_reason));
        node->directory.is_superseded =
            slice_equal(status->text, slice_of_text(predecessor_reason));
        admission_refused(node, peer);
    } else if (status->error == ERR_OLDER_COPY) {
        node->progress.is_old = node->progress.is_unsaved = true;
        admission_refused(node, peer);
    }
}

/* It may greet again and again, and whoever is at its address can. */
static void refusal_warn(struct node *node, const char *name, const char *why)
{
    uint64_t left_out;
    if (log_limit_allows(&node->wiped_told, node_now_ms(node), &left_out)) {
        log_warning(node->log, "peer_wiped",
                    "%s is excluded from quorums: %s (%llu more like it were not logged)", name,
                    why, (unsigned long long)left_out);
    }
}

static enum columba_error verdict_error(enum identity_verdict verdict, const char **out_why)
{
    switch (verdict) {
    case IDENTITY_WIPED:
        *out_why = "its data directory is not the one it had, so acknowledged writes are missing";
        return ERR_WIPED;
    case IDENTITY_AHEAD:
        *out_why = "its data directory is dated in the future: it is accepted once the clocks "
                   "agree or that time has passed. Check both clocks";
        return ERR_CLOCK_AHEAD;
    case IDENTITY_TAKEN:
        *out_why = "a peer presents a new data directory while the node is still connected with "
                   "its old one";
        return ERR_IN_USE;
    case IDENTITY_KNOWN:
    case IDENTITY_FIRST:
    case IDENTITY_REPLACED:
        break;
    }
    return COLUMBA_OK;
}

enum columba_error admission_check(struct node *node, uint16_t index,
                                   const struct data_identity *told, uint64_t ring_version,
                                   const char **out_why)
{
    const struct topology_node *peer = &node->topology->nodes[index];
    const char *name = (const char *)peer->name.data;
    const struct peer *connection = &node->peers[index];
    const struct identity_witness witness = {.unix_ms = clock_watch_unix_ms(node),
                                             .is_connected = connection->state == PEER_READY &&
                                                             connection->is_alive};
    enum identity_verdict verdict;
    const bool is_predecessor = predecessor_matches(node->topology, &peer->host_id, ring_version);
    if (is_predecessor || directory_misses_restore(&node->directory, &peer->host_id, told)) {
        *out_why = is_predecessor ? predecessor_reason : unrestored_reason;
        node->counters.peers_wiped++;
        refusal_warn(node, name, *out_why);
        return ERR_WIPED;
    }
    if (directory_meet(&node->directory, &peer->host_id, told, &witness, &verdict) != COLUMBA_OK) {
        log_error(node->log, "peer_not_remembered",
                  "cannot record in %s which data directory %s has, so that node is excluded from "
                  "quorums: check the disk",
                  node->directory.path, name);
        *out_why = "this node cannot record the other node's data directory";
        return ERR_IO;
    }
    if (verdict == IDENTITY_REPLACED) {
        log_warning(node->log, "peer_replaced",
                    "%s has replaced its lost data directory: writes that it had acknowledged are "
                    "missing there",
                    name);
    }
    enum columba_error error = verdict_error(verdict, out_why);
    if (error != COLUMBA_OK) {
        node->counters.peers_wiped += error == ERR_WIPED;
        refusal_warn(node, name, *out_why);
    } else {
        progress_meet(node, index, &told->id, verdict != IDENTITY_KNOWN);
    }
    return error;
}

enum columba_error admission_check_progress(struct node *node, uint16_t index, uint64_t told,
                                            uint64_t heard, const char **out_why)
{
    if (told >= heard) {
        return COLUMBA_OK;
    }
    node->counters.peers_wiped++;
    *out_why = "its data directory is an older copy, so acknowledged writes are missing";
    refusal_warn(node, (const char *)node->topology->nodes[index].name.data, *out_why);
    return ERR_OLDER_COPY;
}
