#include "node/core/request/begin.h"

#include "base/assert.h"
#include "base/name.h"
#include "base/bytes.h"
#include "node/core/coordinator/levels.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

void request_reject(struct core *core, const struct event *event, enum columba_error error,
                    const char *text)
{
    core_refuse(core, event->request.connection, event->request.request_id, error, text);
}

struct id request_reader(const struct event *event, const struct id *named)
{
    return id_is_zero(named) ? event->request.user : *named;
}

static bool consistency_is_valid(uint32_t consistency)
{
    enum consistency level;
    return consistency == 0 ||
           (consistency_from_number(consistency, &level) && level != CONSISTENCY_SERIAL);
}

struct op *request_begin(struct core *core, const struct event *event, uint32_t consistency,
                         size_t state_size)
{
    if (!consistency_is_valid(consistency)) {
        request_reject(core, event, ERR_INVALID,
                       "the consistency level is not one of ONE, TWO, THREE, QUORUM, ALL, "
                       "LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM");
        return NULL;
    }
    COLUMBA_ASSERT(event->request.connection != 0);
    COLUMBA_ASSERT(event->request.node == NODE_NONE); /* clients alone come here */
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        core->counters.overloaded++;
        core_reply_status(core, event->request.connection, event->request.request_id,
                          &(struct message_status){.error = ERR_OVERLOADED});
        return NULL;
    }
    op->connection = event->request.connection;
    op->request_id = event->request.request_id;
    op->consistency = (uint8_t)consistency;
    if (event->request.is_traced) {
        op_trace_begin(op);
    }
    if (state_size > 0) {
        op->request = op_allocate(op, state_size);
        if (op->request == NULL) {
            op_refuse(core, op, ERR_NO_MEMORY, NULL);
            return NULL;
        }
    }
    return op;
}

struct op *request_act_begin(struct core *core, const struct event *event, uint32_t consistency)
{
    bool is_overruled = !id_is_zero(&event->request.user) && level_is_weak(consistency);
    return request_begin(core, event, is_overruled ? 0 : consistency, 0);
}

bool request_within_quota(struct core *core, const struct event *event, const struct id *user,
                          size_t bytes)
{
    COLUMBA_ASSERT(bytes <= UINT32_MAX); /* of one frame */
    if (!quota_has_limits(&core->quota)) {
        return true;
    }
    uint32_t wait_ms = quota_take(&core->quota, QUOTA_USER, bytes_get_u64_be(user->bytes),
                                  (uint32_t)bytes, core->now_ms);
    if (wait_ms > 0) {
        core_refuse_for(
            core, event->request.connection, event->request.request_id, wait_ms,
            "this user is sending too fast (limits.user_sends_per_s, limits.user_bytes_per_s)");
    }
    return wait_ms == 0;
}

bool request_id_is_ahead(const struct core *core, const struct id *message)
{
    return message_id_unix_ms(message) > core->unix_ms + CLOCK_AHEAD_MAX_MS;
}

bool request_is_named(enum id_kind kind, const struct id *id, struct slice name)
{
    if (name.size == 0) {
        return true;
    }
    if (name_problem(name) != NULL) {
        return false;
    }
    struct id named = id_of_name_beside(id, kind, name);
    return id_equal(&named, id);
}

bool request_names_members(const struct message_member *members, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (name_problem(members[i].name) != NULL) {
            return false;
        }
    }
    return true;
}
