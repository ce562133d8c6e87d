#include "node/core/request/table.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/state.h"

/* Clients' requests have numbers below this (proto/message.h). */
#define REQUEST_NUMBERS 64u

typedef void request_handler(struct core *core, const struct event *event);

static request_handler *const handlers[REQUEST_NUMBERS] = {
#define X(name, member, answer, may, whom, class, repeat) [MESSAGE_##name] = request_##member,
    CLIENT_REQUESTS(X)
#undef X
};

/* Connections have numbers that are never used again. Those of a user are one, or it would have a
 * new share with each. */
static uint64_t asker_of(const struct core *core, const struct event *event)
{
    const struct id *user = &event->request.user;
    return id_is_zero(user) ? event->request.connection
                            : XXH3_64bits_withSeed(user->bytes, ID_BYTES, core->config.seed);
}

void request_from_client(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->type == EVENT_REQUEST && event->request.node == NODE_NONE);
    unsigned type = event->request.message->type;
    if (type >= REQUEST_NUMBERS || handlers[type] == NULL) {
        core_refuse(core, event->request.connection, event->request.request_id, ERR_NOT_SUPPORTED,
                    NULL);
        return;
    }
    const struct id *user = &event->request.user;
    if (!id_is_zero(user) && !request_may(event->request.message, user)) {
        core_refuse(core, event->request.connection, event->request.request_id, ERR_FORBIDDEN,
                    "this is a user identity: it speaks for this user only");
        return;
    }
    if (clock_refuses(core, event)) {
        return;
    }
    uint32_t wait_ms =
        !quota_has_limits(&core->quota)
            ? 0
            : quota_take(&core->quota, QUOTA_CONNECTION, asker_of(core, event), 0, core->now_ms);
    if (wait_ms > 0) {
        core_refuse_for(core, event->request.connection, event->request.request_id, wait_ms,
                        "too many requests on this connection (limits.connection_requests_per_s)");
        return;
    }
    handlers[type](core, event);
}
