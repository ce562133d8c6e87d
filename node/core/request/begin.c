#include "node/core/request/begin.h"

#include "base/assert.h"
#include "base/name.h"
#include "base/bytes.h"
#include "node/core/coordinator/levels.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "proto/request.h"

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

/* Orders levels by the replicas that they need. Of two that need as many, the one that says more
 * about which replicas those are is higher. */
static unsigned level_rank(const struct topology *topology, uint8_t datacenter,
                           enum consistency level)
{
    const unsigned quorum = consistency_quorum_of(topology->factor_total);
    const struct {
        enum consistency level;
        unsigned replicas;
    } levels[] = {
        {CONSISTENCY_ONE, 1},
        {CONSISTENCY_LOCAL_ONE, 1},
        {CONSISTENCY_TWO, 2},
        {CONSISTENCY_THREE, 3},
        {CONSISTENCY_LOCAL_QUORUM, consistency_quorum_of(topology->datacenters[datacenter].factor)},
        {CONSISTENCY_QUORUM, quorum},
        {CONSISTENCY_EACH_QUORUM, quorum},
        {CONSISTENCY_ALL, REPLICAS_MAX},
    };
    const unsigned count = sizeof levels / sizeof *levels;
    unsigned at = 0;
    while (levels[at].level != level) {
        at++;
        COLUMBA_ASSERT(at < count);
    }
    return levels[at].replicas * count + at;
}

/* A user may raise the keyspace's level, but not lower it: a stale replica takes a removed user for
 * a member. A write's level also serves the reads that admit it (level_for_loading), so it is no
 * lower than the keyspace's reads either. 0: the keyspace's levels. */
static uint32_t level_of_user(const struct core *core, const struct event *event, uint32_t named)
{
    if (named == 0) {
        return 0;
    }
    const struct id *user = &event->request.user;
    const struct topology *topology = topology_of_keyspace(
        core->cluster.topology, cluster_keyspace(&core->cluster, user)->number);
    const uint8_t datacenter = cluster_datacenter(&core->cluster);
    const struct request_kind *kind = request_kind_of(event->request.message->type);
    const enum consistency reads = level_reads(core, user);
    const enum consistency least =
        kind->class == REQUEST_CLASS_READ ? reads : level_writes(core, user);
    const unsigned rank = level_rank(topology, datacenter, (enum consistency)named);
    if (rank < level_rank(topology, datacenter, least)) {
        return 0;
    }
    return rank < level_rank(topology, datacenter, reads) ? reads : named;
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
    const bool is_users = !id_is_zero(&event->request.user);
    op->consistency = (uint8_t)(is_users ? level_of_user(core, event, consistency) : consistency);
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
