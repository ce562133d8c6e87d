#include "node/core/machine/clock.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "proto/request.h"

bool clock_may_stamp(const struct core *core)
{
    return !core->clock_is_wrong && !core->clock_lacks_majority;
}

/* False: its stamp leads too far. */
static bool node_follow(struct core *core, uint16_t node, uint64_t clock)
{
    const uint64_t stamp = hlc_of_frame(clock);
    if (!hlc_follow(&core->hlc, stamp, core->unix_ms, CLOCK_NODE_DRAG_MAX_MS)) {
        return false;
    }
    if (clock & HLC_IS_LED) {
        /* The other half is for the frame's time on the way. */
        fastest_clock_bound(&core->fastest_clock, core->now_ms, node,
                            hlc_unix_ms(stamp) - HLC_LED_MS / 2);
    } else if (hlc_is_wall(stamp)) {
        /* Not what others followed: it would be the fastest long after that clock was put right. */
        fastest_clock_hear(&core->fastest_clock, core->now_ms, node, hlc_unix_ms(stamp));
    }
    return true;
}

void clock_follow(struct core *core, const struct event *event)
{
    if (event->clock == 0) {
        return;
    }
    COLUMBA_ASSERT(event->type == EVENT_REQUEST || event->type == EVENT_ANSWER);
    const uint16_t node = event->type == EVENT_ANSWER ? event->answer.node : event->request.node;
    const bool is_followed = node == NODE_NONE ? hlc_follow(&core->hlc, event->clock, core->unix_ms,
                                                            CLOCK_CLIENT_DRAG_MAX_MS)
                                               : node_follow(core, node, event->clock);
    core->counters.clocks_refused += !is_followed;
}

uint64_t clock_stamp_above(struct core *core, uint64_t seen)
{
    uint64_t stamp = clock_stamp_fastest(core);
    if (stamp > seen) {
        return stamp;
    }
    return seen == UINT64_MAX ? seen : seen + 1;
}

uint64_t clock_stamp_fastest(struct core *core)
{
    uint64_t fastest_ms = fastest_clock_unix_ms(&core->fastest_clock, core->now_ms);
    (void)hlc_follow(&core->hlc, hlc_of_unix_ms(fastest_ms), core->unix_ms, CLOCK_NODE_DRAG_MAX_MS);
    return hlc_next(&core->hlc, core->unix_ms);
}

bool clock_is_behind(const struct core *core, uint64_t stamp)
{
    const uint64_t fastest_ms = fastest_clock_unix_ms(&core->fastest_clock, core->now_ms);
    const uint64_t stamp_ms = hlc_unix_ms(stamp);
    if (stamp_ms > core->unix_ms + CLOCK_WRONG_MS) {
        return true;
    }
    return stamp_ms > core->unix_ms + CLOCK_ESTIMATE_MS &&
           stamp_ms > fastest_ms + CLOCK_ESTIMATE_MS;
}

uint64_t clock_message_ms(const struct core *core)
{
    uint64_t heard_ms = hlc_unix_ms(core->hlc.last);
    return heard_ms > core->unix_ms ? heard_ms : core->unix_ms;
}

bool clock_is_alone(const struct core *core)
{
    return core->cluster.topology->node_count == 1;
}

/* A node that is alone hears from nobody that its clock was set back while it was down. Its store
 * knows: what it holds is from later. */
static bool clock_is_behind_store(const struct core *core)
{
    return clock_is_alone(core) && clock_message_ms(core) <= core->config.ids_bound_ms;
}

uint64_t clock_stamp_before_start(const struct core *core)
{
    const uint64_t bound_ms = core->config.ids_bound_ms;
    const uint64_t lead_max_ms = CLOCK_AHEAD_MAX_MS + CLOCK_NODE_DRAG_MAX_MS;
    const bool is_plausible = bound_ms <= core->unix_ms + lead_max_ms;
    return clock_is_behind_store(core) && is_plausible ? hlc_of_unix_ms(bound_ms + 1) : 0;
}

/* Most clocks were set back together, so none is called wrong. What is written now would look older
 * than what came before it. From before the start, only the stored ids tell. */
static bool clock_went_back(const struct core *core)
{
    return clock_message_ms(core) + CLOCK_WRONG_MS < core->clock_watch.latest_ms ||
           clock_message_ms(core) + RECENT_LEASE_MS < core->config.ids_bound_ms;
}

uint64_t clock_known_ms(const struct core *core)
{
    bool is_unknown = !clock_may_stamp(core) || core->clock_is_unconfirmed ||
                      clock_is_behind_store(core) || clock_went_back(core);
    return is_unknown ? 0 : clock_message_ms(core);
}

uint64_t clock_over_for_all_ms(const struct core *core)
{
    uint64_t now_ms = clock_message_ms(core);
    uint64_t least_ms = core->config.forget_after_ms / 2;
    return clock_may_stamp(core) && now_ms > least_ms ? now_ms - least_ms : 0;
}

bool clock_doubts_row(const struct core *core, const struct packed_row *row)
{
    struct cell cell;
    if (row->table != TABLE_CONVERSATION ||
        !row_find(row->row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell) ||
        cell.value.size != 8) {
        return false;
    }
    uint64_t latest_ms =
        clock_may_stamp(core) ? core->unix_ms + VERSION_AHEAD_MAX_MS : VERSION_LATEST_MS;
    return hlc_unix_ms(bytes_get_u64_be(cell.value.data)) > latest_ms;
}

static bool is_jump(uint64_t one_ms, uint64_t other_ms)
{
    return (one_ms > other_ms ? one_ms - other_ms : other_ms - one_ms) > CLOCK_WRONG_MS;
}

/* Did the wall clock go on as the monotonic one, in the period that is being proved? */
static bool clock_is_steady(const struct core *core)
{
    const struct clock_record *watch = &core->clock_watch;
    COLUMBA_ASSERT(watch->since_ms != 0 && core->now_ms >= watch->since_ms);
    return !is_jump(watch->unix_ms + (core->now_ms - watch->since_ms), core->unix_ms);
}

/* Not the same watch: that one begins anew with each period, this one with a jump only. So a drift
 * adds up here, and a clock stays settled from one period to the next. */
static void jumps_watch(struct core *core)
{
    struct clock_record *watch = &core->clock_watch;
    uint64_t ahead_ms = core->unix_ms - core->now_ms;
    if (!clock_may_stamp(core) || is_jump(ahead_ms, watch->ahead_ms)) {
        watch->ahead_ms = ahead_ms;
        watch->steady_ms = core->now_ms;
    }
}

bool clock_has_settled(const struct core *core)
{
    COLUMBA_ASSERT(core->now_ms >= core->clock_watch.steady_ms);
    return clock_may_stamp(core) && core->now_ms - core->clock_watch.steady_ms >= CLOCK_SETTLES_MS;
}

void clock_set(struct core *core, uint64_t wall_ms)
{
    const int64_t base_ms = clock_may_stamp(core) ? 0 : core->clock_watch.confirmed_base_ms;
    core->clock_watch.wall_ms = wall_ms;
    core->unix_ms = base_ms != 0 ? (uint64_t)base_ms + core->now_ms : wall_ms;
}

void clock_prove(struct core *core)
{
    struct clock_record *watch = &core->clock_watch;
    jumps_watch(core);
    bool is_watched = watch->since_ms != 0 && clock_may_stamp(core) && clock_is_steady(core);
    if (is_watched && core->now_ms - watch->since_ms >= CLOCK_WRONG_MS &&
        core->unix_ms > watch->latest_ms) {
        watch->latest_ms = core->unix_ms;
    }
    if (is_watched && core->now_ms - watch->since_ms < core->config.forget_after_ms) {
        return;
    }
    if (is_watched && watch->unix_ms > watch->proved_ms) {
        watch->proved_ms = watch->unix_ms;
    }
    watch->since_ms = clock_may_stamp(core) ? core->now_ms : 0;
    watch->unix_ms = core->unix_ms;
}

static void text_keep(struct core *core, struct slice text)
{
    size_t size = text.size < sizeof core->clock_text ? text.size : sizeof core->clock_text - 1;
    if (size > 0) {
        memcpy(core->clock_text, text.data, size);
    }
    core->clock_text[size] = '\0';
}

void clock_judged(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->type == EVENT_CLOCK); /* whose member of the union is read */
    core->clock_is_unconfirmed = event->clock_judged.is_disputed;
    core->clock_lacks_majority = event->clock_judged.lacks_majority;
    core->clock_is_wrong = !event->clock_judged.is_trusted;
    core->clock_watch.confirmed_base_ms = event->clock_judged.confirmed_base_ms;
    clock_set(core, core->clock_watch.wall_ms);
    if (core->clock_is_wrong) {
        text_keep(core, event->clock_judged.text);
    } else {
        /* Stamps from the time when it was ahead would drag the others. */
        hlc_settle(&core->hlc, core->unix_ms, CLOCK_NODE_DRAG_MAX_MS);
    }
}

static bool has_live_peer(const struct core *core)
{
    const struct cluster *cluster = &core->cluster;
    for (uint16_t i = 0; i < cluster->topology->node_count; i++) {
        const uint16_t node = cluster->handles[i];
        if (node != cluster->self && cluster->peers[node].state != PEER_DOWN) {
            return true;
        }
    }
    return false;
}

bool clock_lacks_witness(const struct core *core)
{
    return !clock_may_stamp(core) && !clock_is_alone(core) && !has_live_peer(core);
}

/* With a peer, the answers that confirm the clock are usually on their way, so the client retries.
 * A read stamps nothing, but judges TTLs: it waits only for the first comparison. */
static enum columba_error unconfirmed_error(const struct core *core, uint32_t type)
{
    const struct request_kind *kind = request_kind_of(type);
    const bool only_reads = kind == NULL || kind->repeat == REQUEST_REPEAT_READS;
    if (!has_live_peer(core)) {
        return only_reads ? COLUMBA_OK : ERR_UNAVAILABLE;
    }
    return only_reads && !core->clock_is_unconfirmed ? COLUMBA_OK : ERR_STARTING;
}

bool clock_refuses(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->type == EVENT_REQUEST);
    COLUMBA_ASSERT(event->request.node == NODE_NONE); /* a replica needs no clock */
    /* The node itself asks for the ring's register, and all others may be waiting for that. */
    if (clock_may_stamp(core) || event->request.connection == CONNECTION_OWN) {
        return false;
    }
    if (!core->clock_is_wrong) {
        const enum columba_error error = unconfirmed_error(core, event->request.message->type);
        if (error != COLUMBA_OK) {
            core_refuse(core, event->request.connection, event->request.request_id, error,
                        "too few nodes are up to confirm this node's clock: start more nodes");
        }
        return error != COLUMBA_OK;
    }
    core->counters.clock_wrong++;
    core_refuse(core, event->request.connection, event->request.request_id, ERR_CLOCK_WRONG,
                core->clock_text);
    return true;
}

/* A majority of the ring, or of this node's data centre so that it can survive the others. */
uint32_t core_clock_quorum(const struct core *core)
{
    const struct topology *topology = core->cluster.topology;
    const struct id *host = cluster_host_id(&core->cluster, core->cluster.self);
    const struct topology_node *self = &topology->nodes[topology_node_by_host(topology, host)];
    uint32_t all = 0;
    uint32_t local = 0;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        if (node == self || node->state == MEMBER_NORMAL || node->state == MEMBER_LEAVING) {
            all++;
            local += node->datacenter == self->datacenter;
        }
    }
    COLUMBA_ASSERT(local >= 1 && local <= all);
    /* Beside other nodes, no clock confirms itself. */
    return (local == 1 && all > 1 ? 2 : local) / 2 + 1;
}

uint64_t core_clock(struct core *core)
{
    if (!clock_may_stamp(core)) {
        return 0;
    }
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    return hlc_unix_ms(stamp) > core->unix_ms + HLC_LED_MS ? stamp | HLC_IS_LED : stamp;
}

uint64_t core_forget_ms(const struct core *core)
{
    return core->clock_watch.proved_ms;
}
