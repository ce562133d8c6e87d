#include "node/core/coordinator/members/fanout.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/done.h"
#include "node/core/coordinator/hints.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/blocks.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/peer_status.h"
#include "node/core/machine/tail.h"
#include "node/core/state.h"
#include "proto/change.h"
#include "proto/content.h"

/* A node, alive or not, and the members that live on it. */
struct target {
    uint16_t node;
    bool is_awaited;
    bool has_it;
    const uint32_t *members; /* positions in fanout.users */
    uint32_t member_count;
};

struct fanout {
    struct fanout_order order;
    const struct id *users;
    uint8_t *missing; /* for each user, how many replicas more a quorum needs */
    uint32_t user_count;
    bool is_local;          /* a quorum is one of this data centre */
    uint32_t unmet;         /* users below the quorum */
    uint32_t awaited;       /* targets */
    struct target *targets; /* ascending by node */
    uint32_t target_count;
    uint32_t served; /* targets that have it */
    struct id *told; /* of a channel's message: its log, and those who are told by themselves */
    uint32_t told_count;
    fanout_done *done;
    struct tail tail;
    struct blocks *blocks; /* of a signal's sender */
    bool defers_block_check;
};

/* Where devices are served within a data centre (cluster_device_level), its nodes' word counts, and
 * what others miss is kept for them. Else one that cannot be reached would fill the outboxes here.
 */
static bool is_local(const struct core *core, const struct id *conversation)
{
    return cluster_device_level(&core->cluster, conversation) != CONSISTENCY_QUORUM;
}

static bool is_counted(const struct core *core, const struct fanout *fanout, uint16_t node)
{
    const struct cluster *cluster = &core->cluster;
    return !fanout->is_local || cluster_datacenter_of(cluster, node) == cluster_datacenter(cluster);
}

/* A member is reached when a quorum has the event, whatever the level of the send: an inbox is
 * read at one. */
static uint8_t quorum(const struct core *core, const struct fanout *fanout,
                      const struct replica_set *replicas)
{
    const struct topology *topology = core->cluster.topology;
    if (fanout->is_local) {
        uint8_t own = cluster_datacenter(&core->cluster);
        return (uint8_t)consistency_quorum_in(topology, replicas, own);
    }
    return (uint8_t)consistency_quorum(topology, replicas);
}

static bool is_signal(const struct fanout_order *order)
{
    return happening_about(order->kind) == ABOUT_SIGNAL;
}

static void outboxes_tell(struct core *core, const struct fanout_order *order)
{
    COLUMBA_ASSERT(!is_signal(order)); /* no outbox knows it */
    const struct id *message =
        id_is_zero(&order->outbox_message) ? &order->message : &order->outbox_message;
    done_tell(core, &(struct message_outbox_entry){.conversation = order->conversation,
                                                   .message = *message});
}

/* ---- what a node is asked ---- */

static struct target *target_of(const struct fanout *fanout, uint16_t node)
{
    uint32_t low = 0;
    for (uint32_t high = fanout->target_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (fanout->targets[middle].node < node) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    bool found = low < fanout->target_count && fanout->targets[low].node == node;
    return found ? &fanout->targets[low] : NULL;
}

static bool is_mentioned(const struct fanout_order *order, const struct id *user)
{
    const struct content said = {.mentions = order->mentions,
                                 .mentions_everybody = order->mentions_everybody};
    return content_mentions(&said, user);
}

/* What a deletion carries says only who was. */
static bool mentions_nobody(const struct fanout_order *order)
{
    return order->kind != HAPPENED_MESSAGE ||
           (order->mentions.size == 0 && !order->mentions_everybody);
}

/* The target's members who are mentioned, or those who are not; returns how many. */
static uint32_t users_pick(const struct fanout *fanout, const struct target *target, bool mentioned,
                           struct id *out_users)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < target->member_count; i++) {
        const struct id *user = &fanout->users[target->members[i]];
        if (is_mentioned(&fanout->order, user) == mentioned) {
            out_users[count++] = *user;
        }
    }
    return count;
}

/* First those who are mentioned: returns how many. */
static uint32_t users_place(const struct fanout *fanout, const struct target *target,
                            struct id *out_users)
{
    if (mentions_nobody(&fanout->order)) { /* as nearly every message */
        for (uint32_t i = 0; i < target->member_count; i++) {
            out_users[i] = fanout->users[target->members[i]];
        }
        return 0;
    }
    uint32_t mentioned = users_pick(fanout, target, true, out_users);
    uint32_t others = users_pick(fanout, target, false, out_users + mentioned);
    COLUMBA_ASSERT(mentioned + others == target->member_count);
    return mentioned;
}

/* NULL: no memory. */
static struct message *target_message(struct core *core, const struct fanout *fanout,
                                      const struct target *target)
{
    struct message *message = effects_message(&core->effects, MESSAGE_FANOUT);
    struct id *users = effects_allocate(&core->effects, target->member_count * sizeof(struct id));
    COLUMBA_ASSERT(target->member_count > 0);
    if (message == NULL || users == NULL) {
        return NULL;
    }
    uint32_t mentioned = users_place(fanout, target, users);
    message->fanout = (struct message_fanout){
        .topology_version = core->cluster.topology->version,
        .conversation = fanout->order.conversation,
        .message = fanout->order.message,
        .sender = fanout->order.sender,
        .kind = fanout->order.kind,
        .users = users,
        .user_count = target->member_count,
        .mentioned_count = mentioned,
        .lifetime_s = fanout->order.lifetime_s,
        .subjects = fanout->order.subjects,
        .subject_count = fanout->order.subject_count,
        .subject_kind = fanout->order.subject_kind,
        .is_channel = fanout->order.is_channel,
        .members_version = fanout->order.is_channel ? fanout->order.newest_act : 0};
    return message;
}

/* ---- replicas that miss it ---- */

static void late_heard(struct core *core, struct tail *tail, uint16_t node,
                       const struct message *message)
{
    struct fanout *fanout = container_of(tail, struct fanout, tail);
    struct target *target = target_of(fanout, node);
    (void)core;
    if (target != NULL && target->is_awaited) {
        COLUMBA_ASSERT(tail->awaited > 0);
        target->is_awaited = false;
        target->has_it = peer_written(message).error == COLUMBA_OK;
        fanout->served += target->has_it ? 1 : 0;
        tail->awaited--;
    }
}

static void missed(struct core *core, struct op *op, struct tail *tail)
{
    const struct fanout *fanout = container_of(tail, struct fanout, tail);
    (void)op;
    for (uint32_t i = 0; fanout->served < fanout->target_count && i < fanout->target_count; i++) {
        const struct target *target = &fanout->targets[i];
        if (!target->has_it) {
            hints_keep(core, target->node, target_message(core, fanout, target));
        }
    }
}

/* What did not reach a quorum of everybody is fanned out again: the outboxes keep it. */
static void tail_begin(struct op *op)
{
    struct fanout *fanout = op->fanout;
    COLUMBA_ASSERT(fanout->awaited <= fanout->target_count && fanout->unmet == 0);
    fanout->tail.awaited = (uint16_t)fanout->awaited;
    fanout->tail.heard = late_heard;
    fanout->tail.over = missed;
    tail_add(op, &fanout->tail);
}

/* ---- the end ---- */

static void fanout_end(struct core *core, struct op *op, bool reached_all)
{
    const struct fanout *fanout = op->fanout;
    if (reached_all && !is_signal(&fanout->order) && !fanout->order.has_more_parts) {
        outboxes_tell(core, &fanout->order);
    }
    if (fanout->done != NULL) {
        fanout->done(core, op, reached_all);
    }
    op_end(core, op);
}

static void push_noted(struct core *core, struct op *op)
{
    fanout_end(core, op, op->status.error == COLUMBA_OK);
}

/* Of a message: only an outbox's take-over waits to hear how it ended. */
static bool is_takeover(const struct fanout *fanout)
{
    return fanout->done != NULL;
}

/* Devices are to be woken: that is noted, durably, before the message's outboxes forget it. */
static bool push_note(struct core *core, struct op *op)
{
    const struct fanout_order *order = &op->fanout->order;
    COLUMBA_ASSERT(op->fanout->unmet == 0); /* else the message's outboxes keep it */
    bool wakes = !order->is_channel || order->mentions.size > 0;
    if (!core->config.wakes_devices || order->kind != HAPPENED_MESSAGE || !wakes) {
        return false;
    }
    /* Nobody waits for what a node notes after it was ready to leave. A new message is in its
     * replicas' outboxes, and stays there for them to take over. */
    if (cluster_is_parting(&core->cluster) && !is_takeover(op->fanout)) {
        fanout_end(core, op, false);
        return true;
    }
    if (!batch_has_room(&core->batch) ||
        !outbox_push_add(core, &order->conversation, &order->message, &order->sender)) {
        core->counters.pushes_dropped++;
        return false;
    }
    batch_wait_op(&core->batch, op, push_noted);
    return true;
}

static void fanout_finish(struct core *core, struct op *op, bool reached_all)
{
    struct fanout *fanout = op->fanout;
    if (reached_all && fanout->served < fanout->target_count) {
        tail_begin(op);
    }
    op_deadline_clear(op);
    COLUMBA_ASSERT(!reached_all || fanout->unmet == 0);
    op_phase_next(op);
    if (is_signal(&fanout->order)) {
        core->counters.signals++;
    } else if (!reached_all) {
        core->counters.fanouts_failed++;
    } else {
        core->counters.fanouts++;
        if (push_note(core, op)) {
            return;
        }
    }
    fanout_end(core, op, reached_all);
}

static void fanout_timed_out(struct core *core, struct op *op)
{
    fanout_finish(core, op, false);
}

static void target_acked(const struct core *core, struct fanout *fanout, struct target *target)
{
    COLUMBA_ASSERT(target->member_count <= fanout->user_count);
    COLUMBA_ASSERT(fanout->served < fanout->target_count);
    target->has_it = true;
    fanout->served++;
    uint32_t counted = is_counted(core, fanout, target->node) ? target->member_count : 0;
    for (uint32_t i = 0; i < counted; i++) {
        uint8_t *missing = &fanout->missing[target->members[i]];
        if (*missing > 0 && --*missing == 0) {
            COLUMBA_ASSERT(fanout->unmet > 0);
            fanout->unmet--;
        }
    }
}

static void fanout_answered(struct core *core, struct op *op, uint16_t node,
                            const struct message *message)
{
    struct fanout *fanout = op->fanout;
    struct target *target = target_of(fanout, node);
    if (target == NULL || !target->is_awaited) {
        return;
    }
    COLUMBA_ASSERT(fanout->awaited > 0);
    target->is_awaited = false;
    fanout->awaited--;
    const enum columba_error error = peer_written(message).error;
    if (error == COLUMBA_OK) {
        target_acked(core, fanout, target);
    } else {
        op->status.error = error;
    }
    if (fanout->unmet == 0) {
        fanout_finish(core, op, true);
    } else if (fanout->awaited == 0) {
        fanout_finish(core, op, false); /* nobody is left who could make it a quorum */
    }
}

/* Groups the members by the nodes that hold them: a counting sort over the members' replicas. */
struct grouping {
    const struct replica_set **replicas; /* of each member */
    uint32_t *by_node;                   /* how many members, then where its next one goes */
    uint32_t total;
};

static uint16_t grouping_node(const struct core *core, const struct grouping *grouping,
                              uint32_t user, unsigned replica)
{
    return core->cluster.handles[grouping->replicas[user]->node[replica]];
}

static bool members_count(struct core *core, struct fanout *fanout, struct grouping *out_grouping)
{
    COLUMBA_ASSERT(fanout->user_count > 0 && fanout->target_count == 0);
    uint16_t nodes = core->cluster.peer_count;
    struct grouping grouping = {
        .replicas =
            effects_allocate(&core->effects, fanout->user_count * sizeof(*grouping.replicas)),
        .by_node = effects_allocate(&core->effects, nodes * sizeof(*grouping.by_node))};
    if (grouping.replicas == NULL || grouping.by_node == NULL) {
        return false;
    }
    memset(grouping.by_node, 0, nodes * sizeof(*grouping.by_node));
    for (uint32_t i = 0; i < fanout->user_count; i++) {
        grouping.replicas[i] = partition_user_replicas(&core->cluster, &fanout->users[i]);
        grouping.total += grouping.replicas[i]->count;
        fanout->missing[i] = quorum(core, fanout, grouping.replicas[i]);
        for (unsigned r = 0; r < grouping.replicas[i]->count; r++) {
            grouping.by_node[grouping_node(core, &grouping, i, r)]++;
        }
    }
    for (uint16_t node = 0; node < nodes; node++) {
        fanout->target_count += grouping.by_node[node] > 0 ? 1 : 0;
    }
    *out_grouping = grouping;
    return true;
}

static void members_place(const struct core *core, struct fanout *fanout,
                          const struct grouping *grouping, uint32_t *members)
{
    uint32_t begin = 0;
    struct target *target = fanout->targets;
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        uint32_t count = grouping->by_node[node];
        if (count > 0) {
            *target++ =
                (struct target){.node = node, .members = members + begin, .member_count = count};
        }
        grouping->by_node[node] = begin;
        begin += count;
    }
    COLUMBA_ASSERT(target == fanout->targets + fanout->target_count && begin == grouping->total);
    for (uint32_t i = 0; i < fanout->user_count; i++) {
        for (unsigned r = 0; r < grouping->replicas[i]->count; r++) {
            members[grouping->by_node[grouping_node(core, grouping, i, r)]++] = i;
        }
    }
}

static bool targets_make(struct core *core, struct op *op)
{
    struct fanout *fanout = op->fanout;
    struct grouping grouping;
    if (!members_count(core, fanout, &grouping)) {
        return false;
    }
    uint32_t *members = arena_allocate_array(&op->arena, grouping.total + 1, sizeof(*members));
    fanout->targets =
        arena_allocate_array(&op->arena, fanout->target_count + 1, sizeof(*fanout->targets));
    if (members == NULL || fanout->targets == NULL) {
        return false;
    }
    members_place(core, fanout, &grouping, members);
    return true;
}

static void target_ask(struct core *core, struct op *op, struct target *target)
{
    struct message *message = target_message(core, op->fanout, target);
    COLUMBA_ASSERT(!target->is_awaited &&
                   !is_signal(&op->fanout->order)); /* which nobody answers */
    target->is_awaited = true;
    op->fanout->awaited++;
    /* Without memory for it the deadline ends it, and the outbox keeps it. */
    mail_ask(core, target->node, op_reference(op), message);
}

/* Nobody answers, and a node that does not listen passes over it. */
static void target_tell(struct core *core, struct op *op, struct target *target)
{
    const struct fanout *fanout = op->fanout;
    COLUMBA_ASSERT(is_signal(&fanout->order) && target->member_count > 0);
    struct message *message = effects_message(&core->effects, MESSAGE_TELL);
    struct id *users = effects_allocate(&core->effects, target->member_count * sizeof(struct id));
    if (message == NULL || users == NULL) {
        return;
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < target->member_count; i++) {
        const struct id *user = &fanout->users[target->members[i]];
        if (fanout->order.users != NULL || !id_equal(user, &fanout->order.sender)) {
            users[count++] = *user;
        }
    }
    if (count == 0) {
        return;
    }
    message->tell = (struct message_tell){.topology_version = core->cluster.topology->version,
                                          .kind = fanout->order.kind,
                                          .conversation = fanout->order.conversation,
                                          .message = fanout->order.message,
                                          .from = fanout->order.from,
                                          .users = users,
                                          .user_count = count,
                                          .needs_block_check = fanout->defers_block_check};
    mail_ask(core, target->node, 0, message);
}

static bool users_keep(struct op *op, const struct id *ids, uint32_t count)
{
    struct fanout *fanout = op->fanout;
    struct slice users;
    COLUMBA_ASSERT(count > 0 && fanout->users == NULL);
    fanout->user_count = fanout->unmet = count;
    fanout->missing = op_allocate(op, count);
    if (fanout->missing == NULL || !op_keep(op, slice_of(ids, count * sizeof(*ids)), &users)) {
        return false;
    }
    fanout->users = (const struct id *)(const void *)users.data;
    return true;
}

static void targets_alive(struct core *core, struct op *op,
                          void (*ask)(struct core *core, struct op *op, struct target *target))
{
    for (uint32_t i = 0; i < op->fanout->target_count; i++) {
        struct target *target = &op->fanout->targets[i];
        if (cluster_is_alive(&core->cluster, target->node)) {
            ask(core, op, target);
        }
    }
}

static void fanout_to(struct core *core, struct op *op, const struct id *users, uint32_t count)
{
    struct fanout *fanout = op->fanout;
    COLUMBA_ASSERT(fanout->awaited == 0 && fanout->target_count == 0);
    if (count == 0) {
        fanout_finish(core, op, true);
        return;
    }
    if (!users_keep(op, users, count) || !targets_make(core, op)) {
        fanout_finish(core, op, false);
        return;
    }
    if (is_signal(&fanout->order)) {
        targets_alive(core, op, target_tell);
        fanout_finish(core, op, false);
        return;
    }
    op->answered = fanout_answered;
    op_deadline_set(core, op, DEADLINE_WRITE, fanout_timed_out);
    targets_alive(core, op, target_ask);
    if (fanout->awaited == 0) {
        fanout_finish(core, op, false);
    }
}

static void signal_screen(struct core *core, struct op *op)
{
    struct fanout *fanout = op->fanout;
    if (!blocks_find(core, op, fanout->blocks, signal_screen)) {
        return;
    }
    for (uint32_t i = 0; op->status.error == COLUMBA_OK && i < fanout->blocks->count; i++) {
        if (!fanout->blocks->found[i]) {
            fanout->told[fanout->told_count] = fanout->told[i];
            fanout->told_count++;
        }
    }
    fanout_to(core, op, fanout->told, fanout->told_count);
}

/* To the node of the recipient's session (sync/receipt_screen.h). With more recipients, one read
 * here is cheaper. With a local level, that node's read might miss a block made in this data
 * centre. */
static bool may_defer_block_check(const struct core *core, const struct op *op,
                                  const struct id *users, uint32_t count)
{
    const struct fanout_order *order = &op->fanout->order;
    if (order->kind == HAPPENED_TYPING || core->config.ignores_contacts) {
        return false;
    }
    if (count != 2 || level_is_weak(level_for_loading(core, op, &order->sender))) {
        return false;
    }
    return id_equal(&users[0], &order->sender) || id_equal(&users[1], &order->sender);
}

/* A signal skips those whom its sender has blocked. A pair's admission has seen to that. */
static void group_to(struct core *core, struct op *op, const struct id *users, uint32_t count)
{
    struct fanout *fanout = op->fanout;
    if (!is_signal(&fanout->order) || count == 0 || op->admission->is_pair) {
        fanout_to(core, op, users, count);
        return;
    }
    if (may_defer_block_check(core, op, users, count)) {
        fanout->defers_block_check = true;
        fanout_to(core, op, users, count);
        return;
    }
    fanout->blocks = op_allocate(op, sizeof(*fanout->blocks));
    fanout->told = op_allocate(op, count * sizeof(*users));
    if (fanout->blocks == NULL || fanout->told == NULL) {
        fanout_finish(core, op, false);
        return;
    }
    memcpy(fanout->told, users, count * sizeof(*users));
    *fanout->blocks = (struct blocks){.direction = BLOCKS_BY_USER,
                                      .user = fanout->order.sender,
                                      .others = fanout->told,
                                      .count = count};
    signal_screen(core, op);
}

static void chosen_loaded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        fanout_finish(core, op, false);
        return;
    }
    fanout_to(core, op, op->load->users, op->load->count);
}

static bool told_includes(const struct fanout *fanout, const struct id *user)
{
    for (uint32_t i = 0; i < fanout->told_count; i++) {
        if (id_equal(&fanout->told[i], user)) {
            return true;
        }
    }
    return false;
}

static void mentioned_loaded(struct core *core, struct op *op)
{
    struct fanout *fanout = op->fanout;
    const struct members_load *load = op->load;
    if (op->status.error != COLUMBA_OK) {
        fanout_finish(core, op, false);
        return;
    }
    COLUMBA_ASSERT(load->count <= fanout->order.mentions.size / ID_BYTES); /* the room */
    for (uint32_t i = 0; i < load->count; i++) {
        if (!told_includes(fanout, &load->users[i])) {
            fanout->told[fanout->told_count++] = load->users[i];
        }
    }
    fanout_to(core, op, fanout->told, fanout->told_count);
}

/* To the channel's own log; to those of its members whom the message mentions by name, for whom it
 * is as a message to a group; and to some who may have been told of it when this was one. */
static void channel_to(struct core *core, struct op *op, const struct id *users, uint32_t count)
{
    struct fanout *fanout = op->fanout;
    const struct slice mentions = fanout->order.mentions;
    COLUMBA_ASSERT(fanout->told == NULL && fanout->order.is_channel);
    fanout->told = op_allocate(op, (count + 1) * sizeof(*fanout->told) + mentions.size);
    if (fanout->told == NULL) {
        fanout_finish(core, op, false);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        fanout->told[i] = users[i];
    }
    fanout->told[count] = fanout->order.conversation;
    fanout->told_count = count + 1;
    if (mentions.size == 0) {
        fanout_to(core, op, fanout->told, fanout->told_count);
        return;
    }
    /* Who came after it was sent is not meant: a take-over may be late. */
    const uint64_t sent = fanout->order.stamp != 0 ? fanout->order.stamp : fanout->order.latest;
    const struct members_choice choice = {.among = mentions, .before = sent};
    members_choose(core, op, &fanout->order.conversation, &choice, mentioned_loaded);
}

static void before_loaded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        fanout_finish(core, op, false);
        return;
    }
    channel_to(core, op, op->load->users, op->load->count);
}

/* Whoever is told of a message is shown it, so a change of members since then matters. */
static bool is_overtaken(const struct fanout_order *order, uint64_t members_version)
{
    return order->audience.stamp != 0 && order->audience.stamp < members_version;
}

static void members_loaded(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    if (op->status.error != COLUMBA_OK || !load->found ||
        (load->is_channel && is_signal(&op->fanout->order))) {
        fanout_finish(core, op, false);
        return;
    }
    struct members_choice choice = {0};
    if (load->version != load->first_version && is_overtaken(&op->fanout->order, load->version)) {
        choice.audience = op->fanout->order.audience;
        choice.with_former = !choice.audience.is_estimate;
    }
    if (!load->is_channel && choice.audience.stamp != 0) {
        members_choose(core, op, &load->conversation, &choice, chosen_loaded);
        return;
    }
    if (!load->is_channel) {
        group_to(core, op, load->users, load->count);
        return;
    }
    op->fanout->order.is_channel = true;
    op->fanout->order.newest_act = load->version;
    /* What was sent before it was one went to a group. Whoever was in that follows the channel, so
     * what was judged by a clock that was behind, or in between, reaches everybody too. */
    choice.before = load->channel_since;
    if (choice.before == 0) {
        channel_to(core, op, load->users, load->count);
    } else if (op->fanout->order.stamp > choice.before) {
        channel_to(core, op, NULL, 0);
    } else {
        members_choose(core, op, &load->conversation, &choice,
                       op->fanout->order.stamp == 0 ? before_loaded : chosen_loaded);
    }
}

static bool fanout_make(const struct core *core, struct op *op, const struct fanout_order *order,
                        fanout_done *at_end)
{
    COLUMBA_ASSERT(op->fanout == NULL);
    op->fanout = op_allocate(op, sizeof(*op->fanout));
    if (op->fanout == NULL) {
        return false;
    }
    op->fanout->order = *order;
    op->fanout->done = at_end;
    op->fanout->is_local = is_local(core, &order->conversation);
    return true;
}

/* The quorum that answered may be one that the act has not reached: nobody whom it brought in
 * would be told. Where the range has moved, what is not found now never will be. */
static bool is_act_to_come(const struct core *core, const struct members_load *load)
{
    const struct partition partition = partition_conversation(&core->cluster, &load->conversation);
    return load->version < load->choice.only && partition_is_here(&core->cluster, &partition);
}

/* Whom the act brought in has joined; to the others it has become a channel. */
static void channel_members_loaded(struct core *core, struct op *op)
{
    struct fanout_order *order = &op->fanout->order;
    const struct members_load *load = op->load;
    if (op->status.error != COLUMBA_OK || is_act_to_come(core, load)) {
        fanout_finish(core, op, false);
        return;
    }
    order->is_channel = true;
    order->subjects = load->brought;
    order->subject_count = load->brought_count;
    order->subject_kind = HAPPENED_JOINED;
    chosen_loaded(core, op);
}

/* To the members of an act; the version stands in the place of a message. */
static void channel_begin(struct core *core, struct op *op)
{
    const struct fanout_order *order = &op->fanout->order;
    struct members_choice choice = {.only = bytes_get_u64_be(order->message.bytes)};
    members_choose(core, op, &order->conversation, &choice, channel_members_loaded);
}

bool fanout_mentions_keep(struct op *op, struct slice mentions, const struct id *conversation,
                          struct slice *out_mentions)
{
    struct id *users = mentions.size == 0 ? NULL : op_allocate(op, mentions.size);
    if (users == NULL) {
        return mentions.size == 0;
    }
    memcpy(users, mentions.data, mentions.size);
    for (size_t i = 0; i < mentions.size / sizeof(*users); i++) {
        id_keyspace_set(&users[i], id_keyspace(conversation));
    }
    *out_mentions = slice_of(users, mentions.size);
    return true;
}

bool fanout_order_of_message(struct fanout_order *order, struct op *op,
                             const struct content *content, uint32_t lifetime_s)
{
    order->mentions_everybody = content->mentions_everybody;
    order->lifetime_s = lifetime_s;
    return fanout_mentions_keep(op, content->mentions, &order->conversation, &order->mentions);
}

void fanout_order_of_change(struct fanout_order *order, const struct change_record *record,
                            const struct id *change)
{
    struct id id = *change; /* may be the order's own */
    bool is_of_message = record->kind == CHANGE_DELETION || record->kind == CHANGE_HIDING;
    order->kind = record->kind == CHANGE_DELETION ? HAPPENED_DELETION
                  : record->kind == CHANGE_HIDING ? HAPPENED_HIDING
                                                  : HAPPENED_CHANGE;
    order->message = is_of_message ? record->message : id;
    order->outbox_message = id;
}

void fanout_begin(struct core *core, struct op *op, const struct fanout_order *order,
                  fanout_done *at_end)
{
    COLUMBA_ASSERT(order->users == NULL || order->subject_count <= order->user_count);
    COLUMBA_ASSERT(op->connection == 0); /* whoever asked was answered */
    if (!fanout_make(core, op, order, at_end)) {
        core->counters.fanouts_failed++;
        if (at_end != NULL) {
            at_end(core, op, false);
        }
        op_end(core, op);
        return;
    }
    if (order->kind == HAPPENED_CHANNEL && order->users == NULL) {
        channel_begin(core, op);
        return;
    }
    if (order->kind == HAPPENED_HIDING) {
        fanout_to(core, op, &order->sender, 1);
        return;
    }
    if (order->users != NULL) {
        fanout_to(core, op, order->users, order->user_count);
        return;
    }
    if (order->is_channel) {
        channel_to(core, op, NULL, 0);
        return;
    }
    const struct members *members = members_cache_get(&core->members, &order->conversation);
    bool is_fresh =
        members != NULL && !members->is_channel && members->version >= order->membership_version;
    if (is_fresh && !is_overtaken(order, members->version)) {
        group_to(core, op, members->users, members->count);
        return;
    }
    members_load(core, op, &order->conversation, level_reads(core, &order->conversation),
                 members_loaded);
}
