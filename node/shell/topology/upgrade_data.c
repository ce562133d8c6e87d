#include "node/shell/topology/upgrade_data.h"

#include <stdio.h>

#include "node/shell/storage/directory.h"
#include "node/shell/topology/talk.h"
#include "node/upgrade/raise.h"

constexpr unsigned PEER_TIMEOUT_S = 3;

/* An unreachable peer counts as stopped. One that accepts the connection but does not respond may
 * be a frozen node of an older format, so it is an error. */
static enum columba_error address_check(struct talk *talk, const struct address *address)
{
    talk->has_said = false;
    const enum columba_error error = talk_connect(talk, address);
    talk_disconnect(talk);
    const bool is_harmless = error == ERR_NO_NODE || (talk->has_said && error == ERR_UNAVAILABLE);
    return is_harmless ? COLUMBA_OK : error;
}

static enum columba_error peer_check(struct talk *talk, const char *name,
                                     const struct address *host, char *out_text)
{
    struct address_list found;
    if (address_resolve(host, &found) != nullptr) {
        return COLUMBA_OK; /* a stopped pod has no address */
    }
    enum columba_error error = COLUMBA_OK;
    for (unsigned i = 0; i < found.count && error == COLUMBA_OK; i++) {
        error = address_check(talk, &found.at[i]);
    }
    if (error != COLUMBA_OK) {
        char address[ADDRESS_TEXT_BYTES];
        address_format(host, address);
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "nothing was changed, because %.64s (%s) is not stopped: %.500s", name, address,
                 talk->text);
    }
    return error;
}

/* The configuration may list a node at another address than the ring does. */
static enum columba_error peers_check(const struct config *config, const struct cluster *cluster,
                                      char *out_text)
{
    char why[CONFIG_PROBLEM_BYTES] = "";
    struct talk talk = {.config = config, .text = why, .timeout_s = PEER_TIMEOUT_S};
    enum columba_error error = talk_open(&talk);
    snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s", why);
    for (uint16_t i = 0; i < cluster->topology->node_count && error == COLUMBA_OK; i++) {
        const char *name = (const char *)cluster->topology->nodes[i].name.data;
        if (i != cluster->self) {
            error = peer_check(&talk, name, &cluster->addresses[i], out_text);
        }
    }
    for (uint32_t i = 0; i < config->node_count && error == COLUMBA_OK; i++) {
        const struct config_node *node = &config->nodes[i];
        const uint16_t index = topology_node_by_name(cluster->topology, slice_of_text(node->name));
        if (index != TOPOLOGY_NODE_NONE && index != cluster->self &&
            !address_equal(&node->address, &cluster->addresses[index])) {
            error = peer_check(&talk, node->name, &node->address, out_text);
        }
    }
    talk_close(&talk);
    return error;
}

static enum columba_error directory_raise(struct directory *directory,
                                          const struct directory_options *options, char *out_text)
{
    const struct formats before = directory->formats;
    const struct formats raised = raise_formats(before);
    if (formats_equal(&before, &raised)) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%.900s needs no upgrade", directory->path);
        return COLUMBA_OK;
    }
    enum columba_error error = peers_check(options->config, options->cluster, out_text);
    if (error == COLUMBA_OK) {
        error = directory_formats_set(directory, &raised, out_text);
    }
    if (error == COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "upgraded %.900s from format %u to %u",
                 directory->path, before.active, raised.active);
    }
    return error;
}

static enum columba_error ring_upgrade(const struct config *config, const struct ring_record *ring,
                                       char *out_text)
{
    struct cluster cluster;
    enum columba_error error = cluster_init(&cluster, config, ring->document, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    const struct directory_options options = {.config = config, .cluster = &cluster, .ring = ring};
    struct directory directory;
    error = directory_open_stopped(&directory, &options, out_text);
    if (error == COLUMBA_OK) {
        error = directory_raise(&directory, &options, out_text);
        directory_close(&directory);
    }
    cluster_clear(&cluster);
    return error;
}

enum columba_error upgrade_data(const struct config *config, char *out_text)
{
    struct ring_record ring = {};
    enum columba_error error = ring_record_read(config->data_directory, &ring, out_text);
    if (error == COLUMBA_OK) {
        error = ring_upgrade(config, &ring, out_text);
    }
    ring_record_clear(&ring);
    return error;
}
