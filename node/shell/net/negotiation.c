#include "node/shell/net/negotiation.h"

#include "node/shell/node.h"

static bool is_from_node(const struct message_hello *hello)
{
    return hello->role == ROLE_NODE || hello->role == ROLE_NEWCOMER;
}

static struct protocol_range spoken_with(const struct node *node, const struct message_hello *hello)
{
    return is_from_node(hello) ? upgrade_node_protocols(&node->directory.formats)
                               : upgrade_client_protocols(&node->directory.formats);
}

uint32_t negotiation_answer(const struct node *node, const struct message_hello *hello)
{
    const struct protocol_range offered = {hello->protocol_min, hello->protocol_max};
    return upgrade_protocol_choose(&node->directory.formats, spoken_with(node, hello), offered);
}

static const char *advice_for(const struct message_hello *hello, struct protocol_range spoken)
{
    if (hello->protocol_max < spoken.min) {
        return is_from_node(hello) ? NEGOTIATION_TOO_OLD : "upgrade the client";
    }
    return hello->protocol_min <= PROTOCOL_VERSION_MAX && hello->protocol_min > spoken.max
               ? "run `columbactl upgrade finalize`"
               : "upgrade this node";
}

void negotiation_explain(const struct node *node, const struct message_hello *hello, char *out_text,
                         size_t size)
{
    const struct protocol_range spoken = spoken_with(node, hello);
    snprintf(out_text, size,
             "this node supports protocol versions %u to %u, the handshake offers %u to %u: %s",
             spoken.min, spoken.max, hello->protocol_min, hello->protocol_max,
             advice_for(hello, spoken));
}

void negotiation_failure_log(struct node *node, const struct message_hello *hello, const char *text)
{
    uint64_t left_out;
    const uint16_t index = topology_node_by_host(node->topology, &hello->host_id);
    if (hello->role == ROLE_NODE && index != TOPOLOGY_NODE_NONE &&
        log_limit_allows(&node->upgrade_failures, node_now_ms(node), &left_out)) {
        log_warning(node->log, "upgrade", "rejected a connection from %s: %s",
                    (const char *)node->topology->nodes[index].name.data, text);
    }
}

const char *negotiation_accept(struct node *node, uint32_t protocol, uint32_t peer_protocol_max)
{
    const struct protocol_range spoken = upgrade_node_protocols(&node->directory.formats);
    if (!upgrade_admits(&node->directory.formats, peer_protocol_max)) {
        return NEGOTIATION_TOO_OLD;
    }
    /* A lower version than the active format's is fine: the handshake began before it rose. */
    if (protocol < PROTOCOL_VERSION_MIN || protocol > spoken.max) {
        return "the other node chose a protocol version that was not offered";
    }
    return negotiation_formats_set(node, upgrade_connected(node->directory.formats, protocol))
               ? NULL
               : "the cluster's format cannot be written to the data directory: check the disk";
}

static void change_log(struct node *node, const struct formats *before)
{
    const struct formats *now = &node->directory.formats;
    if (now->active > before->active) {
        log_info(node->log, "upgrade", "cluster format %u is active", now->active);
    } else if (now->stored > before->stored) {
        log_info(node->log, "upgrade",
                 "the data directory has format %u, which becomes active once all nodes have it",
                 now->stored);
    }
}

bool negotiation_formats_set(struct node *node, struct formats formats)
{
    char text[CONFIG_PROBLEM_BYTES];
    uint64_t left_out;
    const struct formats before = node->directory.formats;
    if (formats_equal(&before, &formats)) {
        return true;
    }
    if (directory_formats_set(&node->directory, &formats, text) != COLUMBA_OK) {
        if (log_limit_allows(&node->upgrade_failures, node_now_ms(node), &left_out)) {
            log_error(node->log, "upgrade", "%s; the upgrade waits for this node", text);
        }
        return false;
    }
    core_format_set(node->core, formats.active);
    change_log(node, &before);
    gossiper_formats_set(node);
    if (formats.active > before.active) {
        node->review(node); /* an old release may have joined while the others finalized */
    }
    return true;
}
