#include "node/shell/file_sweeper.h"

#include <columba_files.h>
#include <columba_gateway.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/wall_clock.h"
#include "node/shell/node.h"

constexpr uint64_t DAY_MS = UINT64_C(24) * 3600 * 1000;
constexpr uint64_t NS_PER_MS = 1000000;
/* However many files there are, a node sweeps for at most a quarter of its time. */
constexpr uint64_t REST_FACTOR = 3;
/* The longest that a step in flight delays the node's end. */
constexpr int STOP_CHECK_MS = 20;

/* When the last successful sweeps of a keyspace began, in Unix time. */
struct swept {
    uint64_t regular_ms;
    uint64_t full_ms;
};

struct file_sweeper {
    const struct topology *topology;
    uint16_t self;
    struct log *log;
    uint64_t interval_ms;
    char *identity_path;
    uv_thread_t thread;
    uv_mutex_t lock;
    uv_cond_t stopping;
    bool is_stopping;
    struct swept swept[]; /* by the topology's index */
};

/* False: the sweeper is stopping. */
static bool rest(struct file_sweeper *sweeper, uint64_t duration_ms)
{
    uv_mutex_lock(&sweeper->lock);
    if (!sweeper->is_stopping && duration_ms > 0) {
        (void)uv_cond_timedwait(&sweeper->stopping, &sweeper->lock, duration_ms * NS_PER_MS);
    }
    const bool goes_on = !sweeper->is_stopping;
    uv_mutex_unlock(&sweeper->lock);
    return goes_on;
}

/* The identity is read for each sweep, because it can be renewed while the node runs. */
static struct columba_client *client_open(const struct file_sweeper *sweeper, const char *keyspace,
                                          struct columba_error_info *out_error)
{
    const struct topology_node *self = &sweeper->topology->nodes[sweeper->self];
    const char *host = (const char *)self->address.data;
    char contact[COLUMBA_NAME_MAX_BYTES];
    (void)snprintf(contact, sizeof(contact), strchr(host, ':') != nullptr ? "[%s]:%u" : "%s:%u",
                   host, self->port);
    struct columba_options *options = columba_options_create();
    const char *identity = sweeper->identity_path;
    struct columba_client *client = nullptr;
    if (columba_options_set_contacts(options, contact) == COLUMBA_ERROR_OK &&
        columba_options_set_single_address(options) == COLUMBA_ERROR_OK &&
        columba_options_set_keyspace(options, keyspace) == COLUMBA_ERROR_OK &&
        (*identity == '\0' ||
         columba_options_set_identity_file(options, identity) == COLUMBA_ERROR_OK)) {
        client = columba_client_create(options, out_error);
    } else {
        out_error->code = COLUMBA_ERROR_INVALID;
        (void)snprintf(out_error->text, sizeof(out_error->text), "%s",
                       columba_options_error(options));
    }
    columba_options_destroy(options);
    return client;
}

/* It goes on behind a file that fails, and leaves that error. False: it has not reached the end. */
static bool part_sweep(struct file_sweeper *sweeper, struct columba_client *client, uint32_t part,
                       uint64_t since_ms, struct columba_error_info *error)
{
    char position[COLUMBA_SWEEP_POSITION_BYTES] = "";
    const struct columba_sweep step = {.since_ms = since_ms, .position = position, .part = part};
    bool has_advanced;
    do {
        const uint64_t began_ns = uv_hrtime();
        struct columba_future *future = columba_files_sweep(client, &step, nullptr);
        while (!columba_future_is_done(future) && rest(sweeper, 0)) {
            columba_dispatch(client, STOP_CHECK_MS);
        }
        const char *next = columba_future_sweep_position(future);
        if (columba_future_is_done(future) && columba_future_code(future) != COLUMBA_ERROR_OK) {
            *error = *columba_future_error(future);
        }
        has_advanced = next != nullptr;
        (void)snprintf(position, sizeof(position), "%s", has_advanced ? next : "");
        columba_future_destroy(future);
        has_advanced &= rest(sweeper, REST_FACTOR * (uv_hrtime() - began_ns) / NS_PER_MS);
    } while (has_advanced && position[0] != '\0');
    return has_advanced;
}

/* Each node's day begins at a time of its own, so a restart neither repeats nor starts a full
 * sweep, and the nodes do not all make theirs at once. */
static uint64_t day_of(const struct file_sweeper *sweeper, uint64_t unix_ms)
{
    const struct id *host = &sweeper->topology->nodes[sweeper->self].host_id;
    return (unix_ms + bytes_get_u64_be(host->bytes) % DAY_MS) / DAY_MS;
}

static void keyspace_sweep(struct file_sweeper *sweeper, uint16_t index)
{
    const char *keyspace = (const char *)sweeper->topology->keyspaces[index].name.data;
    struct swept *swept = &sweeper->swept[index];
    const uint64_t began_ms = wall_clock_ms();
    const bool is_full = day_of(sweeper, began_ms) != day_of(sweeper, swept->full_ms);
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    struct columba_client *client = client_open(sweeper, keyspace, &error);
    bool is_whole = client != nullptr;
    for (uint32_t part = sweeper->self; is_whole && part < COLUMBA_SWEEP_PARTS;
         part += sweeper->topology->node_count) {
        is_whole = part_sweep(sweeper, client, part, is_full ? 0 : swept->regular_ms, &error);
    }
    columba_client_destroy(client);
    /* Otherwise one file that fails would have every file read again at each interval. */
    if (is_whole && is_full) {
        swept->full_ms = began_ms;
    }
    if (is_whole && error.code == COLUMBA_ERROR_OK) {
        swept->regular_ms = began_ms;
    } else if (rest(sweeper, 0)) {
        log_warning(sweeper->log, "sweep_failed",
                    "some files of keyspace %s stay until a later sweep: %s", keyspace, error.text);
    }
}

static void sweeper_run(void *context)
{
    struct file_sweeper *sweeper = context;
    while (rest(sweeper, sweeper->interval_ms)) {
        for (uint16_t i = 0; i < sweeper->topology->keyspace_count && rest(sweeper, 0); i++) {
            keyspace_sweep(sweeper, i);
        }
    }
}

static void sweeper_free(struct file_sweeper *sweeper)
{
    uv_cond_destroy(&sweeper->stopping);
    uv_mutex_destroy(&sweeper->lock);
    free(sweeper->identity_path);
    free(sweeper);
}

static struct file_sweeper *sweeper_create(const struct node *node)
{
    const uint16_t keyspaces = node->topology->keyspace_count;
    struct file_sweeper *sweeper = calloc(1, sizeof(*sweeper) + keyspaces * sizeof(struct swept));
    if (sweeper == nullptr) {
        return nullptr;
    }
    sweeper->topology = node->topology;
    sweeper->self = node->self;
    sweeper->log = node->log;
    sweeper->interval_ms = node->config->file_sweep_interval_ms;
    sweeper->identity_path = strdup(node->config->identity);
    for (uint16_t i = 0; i < keyspaces; i++) {
        sweeper->swept[i] = (struct swept){.regular_ms = 1, .full_ms = wall_clock_ms()};
    }
    const bool has_lock = uv_mutex_init(&sweeper->lock) == 0;
    const bool has_condition = uv_cond_init(&sweeper->stopping) == 0;
    COLUMBA_ASSERT(has_lock && has_condition); /* neither takes a resource on Linux */
    return sweeper;
}

struct file_sweeper *file_sweeper_start(const struct node *node)
{
    if (node->config->file_sweep_interval_ms == 0 || node->self >= COLUMBA_SWEEP_PARTS) {
        return nullptr;
    }
    COLUMBA_ASSERT(node->self < node->topology->node_count);
    struct file_sweeper *sweeper = sweeper_create(node);
    if (sweeper != nullptr && sweeper->identity_path != nullptr &&
        uv_thread_create(&sweeper->thread, sweeper_run, sweeper) == 0) {
        return sweeper;
    }
    log_warning(node->log, "sweep_failed", "this node sweeps no files: out of memory or threads");
    if (sweeper != nullptr) {
        sweeper_free(sweeper);
    }
    return nullptr;
}

void file_sweeper_stop(struct file_sweeper *sweeper)
{
    if (sweeper == nullptr) {
        return;
    }
    uv_mutex_lock(&sweeper->lock);
    sweeper->is_stopping = true;
    uv_cond_signal(&sweeper->stopping);
    uv_mutex_unlock(&sweeper->lock);
    (void)uv_thread_join(&sweeper->thread);
    sweeper_free(sweeper);
}
