#include "node/shell/config/config_reload.h"

#include <string.h>

#include "node/shell/config/option.h"

/* Numbers and choices that size no table and that only the core thread reads. */
static const bool reloadable[CONFIG_OPTION_COUNT] = {
    [CONFIG_log_level] = true,
    [CONFIG_slow_request_ms] = true,
    [CONFIG_write_timeout_ms] = true,
    [CONFIG_read_timeout_ms] = true,
    [CONFIG_speculative_read_ms] = true,
    [CONFIG_handshake_timeout_ms] = true,
    [CONFIG_frame_timeout_ms] = true,
    [CONFIG_output_timeout_ms] = true,
    [CONFIG_drain_timeout_ms] = true,
    [CONFIG_send_check_allows_outage] = true,
    [CONFIG_stream_bytes_per_s] = true,
    [CONFIG_erasure_delay_ms] = true,
    [CONFIG_hint_window_ms] = true,
    [CONFIG_hint_bytes_max] = true,
    [CONFIG_hints_bytes_max] = true,
    [CONFIG_hint_bytes_per_s] = true,
    [CONFIG_background_bytes_per_s] = true,
    [CONFIG_scrub_interval_ms] = true,
    [CONFIG_repair_bytes_per_s] = true,
    [CONFIG_fingerprint_bytes_per_s] = true,
    [CONFIG_connections_max] = true,
    [CONFIG_user_connections_max] = true,
    [CONFIG_connection_requests_max] = true,
    [CONFIG_connection_requests_per_s] = true,
    [CONFIG_user_sends_per_s] = true,
    [CONFIG_user_bytes_per_s] = true,
    [CONFIG_conversation_sends_per_s] = true,
    [CONFIG_member_sends_per_min] = true,
    [CONFIG_user_conversations_per_h] = true,
    [CONFIG_user_invitations_per_h] = true,
    [CONFIG_user_reports_per_h] = true,
    [CONFIG_user_claims_per_h] = true,
    [CONFIG_device_claims_per_day] = true,
    [CONFIG_identity_writes_per_s] = true,
    [CONFIG_identity_bytes_per_h] = true,
    [CONFIG_identity_bytes_per_month] = true,
    [CONFIG_peer_requests_max] = true,
    [CONFIG_connection_output_bytes] = true,
    [CONFIG_connection_output_max_bytes] = true,
    [CONFIG_reads_queued_max] = true,
};

bool config_is_reloadable(enum config_option option)
{
    return reloadable[option];
}

enum config_change config_change_of(const struct config *running, const struct config *wanted,
                                    enum config_option option)
{
    char before[OPTION_TEXT_BYTES];
    char after[OPTION_TEXT_BYTES];
    option_format(&options[option], running, before);
    option_format(&options[option], wanted, after);
    /* A limit that is `auto` counts other requests than the same number would. */
    const bool changes_meaning =
        reloadable[option] && running->is_auto[option] != wanted->is_auto[option];
    if ((strcmp(before, after) == 0 && !changes_meaning) ||
        (running->is_auto[option] && wanted->is_auto[option])) {
        return CONFIG_UNCHANGED;
    }
    /* Rebuilds and streaming in progress rely on repair staying enabled. */
    const bool toggles_repair =
        option == CONFIG_repair_bytes_per_s &&
        (running->repair_bytes_per_s == 0 || wanted->repair_bytes_per_s == 0);
    return reloadable[option] && !toggles_repair ? CONFIG_RELOADABLE : CONFIG_NEEDS_RESTART;
}

static bool node_differs(const struct config_node *a, const struct config_node *b)
{
    return strcmp(a->name, b->name) != 0 || strcmp(a->address.host, b->address.host) != 0 ||
           a->address.port != b->address.port || strcmp(a->datacenter, b->datacenter) != 0 ||
           strcmp(a->rack, b->rack) != 0;
}

bool config_nodes_differ(const struct config *running, const struct config *wanted)
{
    bool differs = running->node_count != wanted->node_count;
    for (uint32_t i = 0; !differs && i < running->node_count; i++) {
        differs = node_differs(&running->nodes[i], &wanted->nodes[i]);
    }
    return differs && (running->has_nodes || wanted->has_nodes);
}

bool config_replication_differs(const struct config *running, const struct config *wanted)
{
    bool differs = running->factor_count != wanted->factor_count;
    for (uint32_t i = 0; !differs && i < running->factor_count; i++) {
        differs = running->factors[i].factor != wanted->factors[i].factor ||
                  strcmp(running->factors[i].datacenter, wanted->factors[i].datacenter) != 0;
    }
    return differs && running->replication_factor == wanted->replication_factor;
}

void config_adopt(struct config *running, const struct config *wanted)
{
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        if (config_change_of(running, wanted, (enum config_option)i) == CONFIG_RELOADABLE) {
            option_number_set(&options[i], running, option_number(&options[i], wanted));
            running->is_auto[i] = wanted->is_auto[i];
        }
    }
}
