#include "node/shell/net/budget.h"

#include <sodium.h>
#include <xxhash.h>

#include "node/core/retune.h"
#include "node/shell/node.h"
#include "proto/request.h"

/* The quota's kinds that count by the second and by the hour. */
#define WRITES QUOTA_USER
#define KIBIBYTES QUOTA_CREATED

bool budget_retune(struct node *node)
{
    struct quota_limits limits = {0};
    limits.rate[WRITES][QUOTA_REQUESTS] = node->config->identity_writes_per_s;
    limits.rate[KIBIBYTES][QUOTA_REQUESTS] = (node->config->identity_bytes_per_h + KIB - 1) / KIB;
    limits.rate[QUOTA_WRITTEN][QUOTA_REQUESTS] =
        (node->config->identity_bytes_per_month + KIB - 1) / KIB;
    return quota_retune(&node->budget.quota, memory_system(), &limits);
}

enum columba_error budget_open(struct node *node)
{
    randombytes_buf(&node->budget.seed, sizeof node->budget.seed);
    return budget_retune(node) ? COLUMBA_OK : ERR_NO_MEMORY;
}

void budget_clear(struct node *node)
{
    quota_clear(&node->budget.quota, memory_system());
}

static void refuse(struct node *node, const struct event *event, enum quota_of lacking,
                   uint32_t wait_ms)
{
    static const char *const texts[QUOTA_KINDS] = {
        [WRITES] = "this user is writing too fast (limits.identity_writes_per_s)",
        [KIBIBYTES] = "this user has written too much in an hour (limits.identity_bytes_per_h)",
        [QUOTA_WRITTEN] =
            "this user has written too much in 30 days (limits.identity_bytes_per_month)"};
    const bool never_fits = wait_ms == QUOTA_NEVER;
    const struct message refusal = {
        .type = MESSAGE_STATUS,
        .status = {.error = never_fits ? ERR_TOO_LARGE : ERR_RATE_LIMITED,
                   .text = slice_of_text(texts[lacking]),
                   .retry_after_ms = never_fits ? 0 : wait_ms}};
    node->counters.requests_over_budget++;
    connection_reply(node, event->request.request_id, &refusal);
}

/* A user whose stolen device uses up the budget must still be able to unlink it. */
static bool is_counted(enum message_type type)
{
    const struct request_kind *kind = request_kind_of(type);
    return kind != NULL && kind->class != REQUEST_CLASS_READ && type != MESSAGE_DEVICE_UNLINK;
}

bool budget_allows(struct node *node, const struct event *event)
{
    const struct id *user = &event->request.user;
    if (!quota_has_limits(&node->budget.quota) || id_is_zero(user) ||
        !is_counted(event->request.message->type)) {
        return true;
    }
    const struct request *request = requests_find(&node->requests, event->request.request_id);
    if (request == NULL) {
        return true;
    }
    const uint64_t who = XXH3_64bits_withSeed(user->bytes, ID_BYTES, node->budget.seed);
    const uint32_t kibibytes = (uint32_t)((request->ticket.bytes + KIB - 1) / KIB);
    const struct quota_cost costs[] = {
        {WRITES, who, 1}, {KIBIBYTES, who, kibibytes}, {QUOTA_WRITTEN, who, kibibytes}};
    enum quota_of lacking = WRITES;
    const uint32_t wait_ms = quota_take_all(
        &node->budget.quota, costs, sizeof costs / sizeof *costs, node_now_ms(node), &lacking);
    if (wait_ms > 0) {
        refuse(node, event, lacking, wait_ms);
    }
    return wait_ms == 0;
}
