#include "node/shell/config/config_legacy.h"

#include <time.h>

#include "base/log.h"
#include "node/shell/config/option.h"

#define FIRST_FANOUT_MEMBERS_MAX 8192u

/* clang-format off */
static const bool is_of_first_release[CONFIG_OPTION_COUNT] = {
    [CONFIG_cluster_name] = true, [CONFIG_node_name] = true, [CONFIG_listen] = true,
    [CONFIG_insecure_listen] = true, [CONFIG_data_directory] = true, [CONFIG_datacenter] = true,
    [CONFIG_rack] = true, [CONFIG_num_tokens] = true, [CONFIG_engine] = true,
    [CONFIG_keyspace_name] = true, [CONFIG_replication_factor] = true,
    [CONFIG_read_consistency] = true, [CONFIG_write_consistency] = true,
    [CONFIG_commit_sync] = true, [CONFIG_commit_sync_interval_ms] = true,
    [CONFIG_write_timeout_ms] = true, [CONFIG_read_timeout_ms] = true,
    [CONFIG_speculative_read_ms] = true, [CONFIG_takeover_delay_ms] = true,
    [CONFIG_probe_interval_ms] = true, [CONFIG_handshake_timeout_ms] = true,
    [CONFIG_frame_timeout_ms] = true, [CONFIG_drain_timeout_ms] = true,
    [CONFIG_memtable_bytes] = true, [CONFIG_block_cache_bytes] = true,
    [CONFIG_background_bytes_per_s] = true, [CONFIG_background_threads] = true,
    [CONFIG_reader_threads] = true, [CONFIG_fanout_members_max] = true,
    [CONFIG_connections_max] = true, [CONFIG_connection_requests_max] = true,
    [CONFIG_peer_requests_max] = true, [CONFIG_requests_max] = true,
    [CONFIG_connection_output_bytes] = true, [CONFIG_connection_output_max_bytes] = true,
    [CONFIG_peer_output_max_bytes] = true, [CONFIG_input_max_bytes] = true,
    [CONFIG_batch_max_bytes] = true, [CONFIG_reads_queued_max] = true,
    [CONFIG_operations_max] = true, [CONFIG_outbox_entries_max] = true,
    [CONFIG_conversations_cached_max] = true, [CONFIG_engine_open_files_max] = true,
    [CONFIG_log_level] = true, [CONFIG_log_format] = true,
};
/* clang-format on */

bool config_legacy_value(struct config *config, unsigned option, const char *value)
{
    struct option wider = options[option];
    wider.max = FIRST_FANOUT_MEMBERS_MAX;
    if (option != CONFIG_fanout_members_max || option_set(&wider, config, value) != COLUMBA_OK) {
        return false;
    }
    config->fanout_members_max = FANOUT_GROUP_MAX;
    config->is_fanout_lowered = true;
    return true;
}

static void line_write(struct log *log, const char *line, size_t size)
{
    (void)log;
    fwrite(line, 1, size, stderr);
}

static uint64_t now_unix_ms(struct log *log)
{
    (void)log;
    return (uint64_t)time(NULL) * 1000;
}

/* The node's log does not exist yet, but a reader of JSON lines must get nothing else. */
static void warn(const struct config *config, const char *path, const char *text)
{
    struct log json = {.format = LOG_JSON, .write = line_write, .now_unix_ms = now_unix_ms};
    if (config->log_format == LOG_JSON) {
        log_warning(&json, "old_configuration", "%s: %s", path, text);
    } else {
        fprintf(stderr, "columbad: warning: %s: %s\n", path, text);
    }
}

bool config_legacy_file(const struct config_load *load)
{
    /* Whoever wrote a later key knew of identities, and may only have forgotten to give one. */
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        if (load->config->lines[i] != 0 && !is_of_first_release[i]) {
            return false;
        }
    }
    return load->is_file && !load->config->insecure_listen;
}

enum columba_error config_legacy_accept(struct config_load *load)
{
    struct config *config = load->config;
    _Static_assert(FANOUT_GROUP_MAX == 7000, "the warning says so");
    if (load->is_file && config->is_fanout_lowered) {
        warn(config, load->name, "fanout_members_max is lowered to its maximum, 7000");
    }
    if (config_legacy_file(load) && address_is_loopback(&config->listen_address)) {
        config->insecure_listen = true;
        warn(config, load->name,
             "this node has no identity, so every local user can read and write all data. Set "
             "`identity`, or confirm this with `insecure_listen: true`");
    }
    return COLUMBA_OK;
}
