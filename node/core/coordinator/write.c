#include "node/core/coordinator/write.h"

#include "base/assert.h"
#include "node/core/coordinator/hints.h"
#include "node/core/machine/doubts.h"
#include "node/core/machine/peer_status.h"
#include "node/core/replica/hint_entry.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* ---- replicas that miss it ---- */

static void late_heard(struct core *core, struct tail *tail, uint16_t node,
                       const struct message *message)
{
    struct coordinated_write *write = container_of(tail, struct coordinated_write, tail);
    int position = partition_position(&core->cluster, &write->partition, node);
    uint16_t bit = (uint16_t)(position < 0 ? 0u : 1u << position);
    if ((write->awaited & bit) == 0) {
        return;
    }
    COLUMBA_ASSERT(tail->awaited > 0);
    write->awaited &= (uint16_t)~bit;
    tail->awaited--;
    enum columba_error error = peer_written(message).error;
    write->acked |= error == COLUMBA_OK ? bit : 0;
    write->conflicts |= error == ERR_ID_CONFLICT ? bit : 0;
}

/* As what others hold already (a replica that found its time to be ahead would keep all later hints
 * waiting for that). */
static void missed(struct core *core, struct op *op, struct tail *tail)
{
    const struct coordinated_write *write = container_of(tail, struct coordinated_write, tail);
    /* A read settles what differs. */
    uint16_t missing = partition_all(&write->partition) & ~(write->acked | write->conflicts);
    (void)op;
    if (write->acked == 0 || write->conflicts != 0) {
        doubts_add_partition(core, &write->partition);
    }
    if (missing == 0 || write->acked == 0) {
        return; /* what nobody has must not show up later */
    }
    struct message hint = {.type = MESSAGE_WRITE, .write = write->message->write};
    hint.write.has_outbox = hint_entry_is_kept(&hint.write, write->has_failed);
    hint.write.membership_version = 0;
    hint.write.is_repair = true;
    hint.write.reserve = RESERVE_NONE;
    for (unsigned i = 0; i < write->partition.replicas->count; i++) {
        if ((missing & 1u << i) != 0) {
            hints_keep(core, partition_node(&core->cluster, &write->partition, i), &hint);
        }
    }
}

/* Only of what somebody has, or may yet take: a failure that was told as a definite one must not
 * show up later. Bodies that differ, and what newer members may not have sent, are left to reads.
 */
static bool is_spread(const struct coordinated_write *write, enum columba_error error)
{
    return (write->acked | write->awaited) != 0 &&
           write->acked != partition_all(&write->partition) &&
           (error == COLUMBA_OK || error == ERR_TIMEOUT || error == ERR_OUTCOME_UNKNOWN);
}

/* A write that is not spread may still be on some replicas and not on others. */
static bool may_be_uneven(const struct coordinated_write *write)
{
    const bool may_exist = (write->acked | write->awaited) != 0 || write->may_be_applied;
    return may_exist && write->acked != partition_all(&write->partition);
}

static void tail_begin(struct core *core, struct op *op, enum columba_error error)
{
    struct coordinated_write *write = op->write;
    if (is_spread(write, error)) {
        write->tail.awaited = (uint16_t)__builtin_popcount(write->awaited);
        write->has_failed = error != COLUMBA_OK;
        write->tail.heard = late_heard;
        write->tail.over = missed;
        tail_add(op, &write->tail);
    } else if (may_be_uneven(write)) {
        doubts_add_partition(core, &write->partition);
    }
}

/* ---- the level ---- */

static void write_finish(struct core *core, struct op *op, enum columba_error error)
{
    const struct coordinated_write *write = op->write;
    COLUMBA_ASSERT(error != COLUMBA_OK || consistency_is_met(&write->plan, write->acked));
    tail_begin(core, op, error);
    op_deadline_clear(op);
    op_phase_next(op);
    op->status = (struct message_status){
        .error = error,
        .needed = write->plan.needed,
        .received = (uint32_t)__builtin_popcount(write->acked),
        .outcome_unknown =
            error == ERR_TIMEOUT || error == ERR_OUTCOME_UNKNOWN ||
            ((error == ERR_ID_CONFLICT || (error != COLUMBA_OK && error == write->verdict)) &&
             (write->acked != 0 || write->may_be_applied || write->awaited != 0)),
    };
    if (error == ERR_TIMEOUT) {
        core->counters.timeouts++;
    } else if (error == ERR_UNAVAILABLE) { /* every replica that is up has rejected it */
        status_explain_excluded(&op->status, write->acked);
    }
    write->done(core, op);
}

/* What one replica accepted before its purge fence survives the purge. The others then get it as a
 * hint, and a retry succeeds. */
static enum columba_error verdict_of(const struct coordinated_write *write)
{
    const bool may_exist = (write->acked | write->awaited) != 0 || write->may_be_applied;
    return write->verdict == ERR_TOO_LATE && may_exist ? ERR_OUTCOME_UNKNOWN : write->verdict;
}

static void write_timed_out(struct core *core, struct op *op)
{
    enum columba_error verdict = verdict_of(op->write);
    write_finish(core, op, verdict != COLUMBA_OK ? verdict : ERR_TIMEOUT);
}

/* The level cannot be met any more. */
static void write_fail(struct core *core, struct op *op)
{
    const struct coordinated_write *write = op->write;
    COLUMBA_ASSERT(!consistency_is_met(&write->plan, write->acked));
    uint16_t all = partition_all(&write->partition);
    if (!consistency_is_possible(&write->plan, (uint16_t)(all & ~write->conflicts), NULL, NULL)) {
        write_finish(core, op, ERR_ID_CONFLICT);
        return;
    }
    if (write->verdict != COLUMBA_OK) {
        write_finish(core, op, verdict_of(write));
        return;
    }
    bool all_refused = write->acked == 0 && (write->failed & all) == all && !write->may_be_applied;
    write_finish(core, op, all_refused ? write->replica_error : ERR_OUTCOME_UNKNOWN);
}

/* Ends it where the level cannot be met any more. Whoever may be no member any more, or finds a row
 * full, is told for sure whether it was taken, so all who were asked are heard. */
static void write_look(struct core *core, struct op *op)
{
    const struct coordinated_write *write = op->write;
    bool is_heard = write->verdict == COLUMBA_OK || write->awaited == 0;
    if (is_heard && !consistency_is_possible(&write->plan, (uint16_t)~write->failed, NULL, NULL)) {
        write_fail(core, op);
    }
}

static void write_refused(struct core *core, struct op *op, uint16_t bit, enum columba_error error)
{
    struct coordinated_write *write = op->write;
    COLUMBA_ASSERT(error != COLUMBA_OK && bit != 0);
    write->failed |= bit;
    write->conflicts |= error == ERR_ID_CONFLICT ? bit : 0;
    if (error == ERR_STALE_MEMBERS || error == ERR_TOO_LARGE || error == ERR_TOO_LATE ||
        error == ERR_NOT_FOUND) {
        write->verdict = error;
    }
    write->replica_error = error;
    write->may_be_applied = write->may_be_applied || error == ERR_OUTCOME_UNKNOWN ||
                            error == ERR_BAD_ANSWER || error == ERR_DISCONNECTED;
    write_look(core, op);
}

static void write_answered(struct core *core, struct op *op, uint16_t node,
                           const struct message *message)
{
    struct coordinated_write *write = op->write;
    int position = partition_position(&core->cluster, &write->partition, node);
    uint16_t bit = (uint16_t)(position < 0 ? 0u : 1u << position);
    if ((write->awaited & bit) == 0) {
        return; /* never asked, or it has answered already */
    }
    COLUMBA_ASSERT(((write->acked | write->failed) & bit) == 0);
    write->awaited &= (uint16_t)~bit;
    struct message_written written = peer_written(message);
    if (written.error != COLUMBA_OK) {
        write_refused(core, op, bit, written.error);
        return;
    }
    write->acked |= bit;
    write->was_stored = write->was_stored || written.was_stored;
    if (written.newer_stamp > write->newer_stamp) {
        write->newer_stamp = written.newer_stamp;
    }
    if (written.membership_version > write->membership_version) {
        write->membership_version = written.membership_version;
    }
    if (consistency_is_met(&write->plan, write->acked)) {
        write_finish(core, op, COLUMBA_OK);
    } else {
        write_look(core, op);
    }
}

static void message_fill(const struct core *core, const struct partition *partition,
                         const struct message_write *write, struct message *out_message)
{
    out_message->type = MESSAGE_WRITE;
    out_message->write = *write;
    out_message->write.topology_version = core->cluster.topology->version;
    out_message->write.partition_kind = partition->kind;
    out_message->write.partition = partition->id;
}

struct message *write_message(struct core *core, const struct partition *partition,
                              const struct message_write *write)
{
    COLUMBA_ASSERT(write->packed.size > 0);
    struct message *message = effects_message(&core->effects, MESSAGE_WRITE);
    if (message != NULL) {
        message_fill(core, partition, write, message);
    }
    return message;
}

/* It outlives the step: somebody may miss it. */
static struct message *message_keep(struct core *core, struct op *op,
                                    const struct partition *partition,
                                    const struct message_write *write)
{
    struct message *message = arena_allocate(&op->arena, sizeof(*message));
    if (message == NULL) {
        return NULL;
    }
    message_fill(core, partition, write, message);
    message->write.reserve = op->reserve;
    return op_keep(op, write->packed, &message->write.packed) ? message : NULL;
}

/* ---- other data centres ---- */

static uint8_t datacenter_at(const struct core *core, const struct partition *partition, unsigned i)
{
    return core->cluster.topology->nodes[partition->replicas->node[i]].datacenter;
}

/* The positions of `among` in that data centre whose nodes can be reached. */
static uint16_t positions_in(const struct core *core, const struct partition *partition,
                             uint16_t among, uint8_t datacenter)
{
    unsigned positions = 0;
    for (unsigned i = 0; i < partition->replicas->count; i++) {
        uint16_t node = partition_node(&core->cluster, partition, i);
        bool is_there = datacenter_at(core, partition, i) == datacenter &&
                        core->cluster.peers[node].state == PEER_UP;
        positions |= is_there ? among & 1u << i : 0u;
    }
    return (uint16_t)positions;
}

/* Operations take turns. */
static unsigned relay_choose(const struct op *op, unsigned positions)
{
    for (unsigned turn = op->index % (unsigned)__builtin_popcount(positions); turn > 0; turn--) {
        positions &= positions - 1;
    }
    return (unsigned)__builtin_ctz(positions);
}

/* To one of them, which hands it on to the others (replica/relay.h). False: no memory. */
static bool relay_ask(struct core *core, struct op *op, const struct message *message,
                      uint16_t positions)
{
    const struct partition *partition = &op->write->partition;
    struct message *copy = effects_message(&core->effects, MESSAGE_WRITE);
    struct id *others = effects_allocate(&core->effects, REPLICAS_MAX * sizeof(*others));
    const uint16_t relay = partition_node(&core->cluster, partition, relay_choose(op, positions));
    if (copy == NULL || others == NULL) {
        return false;
    }
    copy->write = message->write;
    copy->write.relay = others;
    for (unsigned i = 0; i < partition->replicas->count; i++) {
        uint16_t node = partition_node(&core->cluster, partition, i);
        if ((positions >> i & 1u) == 0 || node == relay) {
            continue;
        }
        if (!answer_expect(op, node, relay)) {
            return false;
        }
        others[copy->write.relay_count++] = *cluster_host_id(&core->cluster, node);
    }
    mail_ask(core, relay, op_reference(op), copy);
    return true;
}

/* Where the level is met without the other data centres, each of them is sent it once. Else each
 * replica is asked, so that one that falls silent holds up nobody. Returns those that are left. */
static uint16_t relays_ask(struct core *core, struct op *op, const struct message *message,
                           uint16_t alive)
{
    const struct partition *partition = &op->write->partition;
    const struct topology *topology = core->cluster.topology;
    if (topology->datacenter_count == 1) {
        return alive;
    }
    uint8_t own = cluster_datacenter(&core->cluster);
    uint16_t near = positions_in(core, partition, alive, own);
    if (!consistency_is_possible(&op->write->plan, near, NULL, NULL)) {
        return alive;
    }
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        uint16_t there = i == own ? 0 : positions_in(core, partition, alive, i);
        if (__builtin_popcount(there) > 1 && relay_ask(core, op, message, there)) {
            alive &= (uint16_t)~there;
        }
    }
    return alive;
}

static void write_ask(struct core *core, struct op *op, const struct message *message,
                      uint16_t alive)
{
    struct coordinated_write *write = op->write;
    COLUMBA_ASSERT((alive & ~partition_all(&write->partition)) == 0);
    write->awaited = alive;
    write->failed = (uint16_t)~alive;
    op->answered = write_answered;
    op_deadline_set(core, op, DEADLINE_WRITE, write_timed_out);
    alive = relays_ask(core, op, message, alive);
    for (unsigned i = 0; i < write->partition.replicas->count; i++) {
        if ((alive & 1u << i) != 0) {
            mail_ask(core, partition_node(&core->cluster, &write->partition, i), op_reference(op),
                     message);
        }
    }
}

static void fail_at_once(struct core *core, struct op *op, enum columba_error error, op_next *done)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    op_phase_next(op);
    op->status.error = error;
    if (error == ERR_UNAVAILABLE) {
        core->counters.unavailable++;
    }
    done(core, op);
}

void write_start(struct core *core, struct op *op, const struct partition *partition,
                 const struct message_write *content, enum consistency level, op_next *done)
{
    COLUMBA_ASSERT(content->packed.size > 0 && (!content->has_outbox || content->outbox_kind != 0));
    core->counters.writes++;
    op_stage_enter(core, op, STAGE_WRITE);
    op->status = (struct message_status){.error = COLUMBA_OK};
    struct coordinated_write *write = op_allocate(op, sizeof(*write));
    struct message *message = message_keep(core, op, partition, content);
    if (write == NULL || message == NULL) {
        fail_at_once(core, op, ERR_NO_MEMORY, done);
        return;
    }
    op->write = write;
    write->partition = *partition;
    write->message = message;
    write->done = done;
    consistency_plan_init(&write->plan, core->cluster.topology, partition->replicas, level,
                          cluster_datacenter(&core->cluster));
    if (partition->replicas->after != 0) {
        consistency_plan_outlast(&write->plan, partition->replicas);
    }
    if (op_is_traced(op)) {
        trace_plan(core, op, TRACE_WRITE, partition->replicas, level, write->plan.needed);
    }
    uint16_t alive = partition_alive(&core->cluster, partition);
    if (!consistency_is_possible(&write->plan, alive, &op->status.needed, &op->status.received)) {
        fail_at_once(core, op, ERR_UNAVAILABLE, done);
        return;
    }
    write_ask(core, op, message, alive);
}

/* Fewer replicas than a quorum may all be behind: then the members are read anew. */
uint64_t write_membership_version(const struct core *core, const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    unsigned acked = (unsigned)__builtin_popcount(op->write->acked);
    bool is_quorum =
        acked >= consistency_quorum(core->cluster.topology, op->write->partition.replicas);
    return is_quorum ? op->write->membership_version : MEMBERSHIP_VERSION_UNREAD;
}
