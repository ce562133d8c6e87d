#include "node/core/coordinator/rows/registers.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/id_buckets.h"
#include "node/core/coordinator/peer_answer.h"
#include "node/core/coordinator/register_state.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "ring/document.h"

/* Two coordinators that each make the other's ballots too low end up apart after some pauses. */
#define PAUSES_MAX 16u
/* Half of fewer is a single disk, whose loss could take back what was read. */
#define HALF_READ_REPLICAS_MIN 4u

/* One round; its own operation asks the replicas. Bit i stands for the partition's i-th. */
struct round {
    struct list link; /* in its bucket */
    struct op *op;
    struct partition partition;
    struct consistency_plan plan;
    bool is_taken_back; /* its only wish is such a one */
    bool may_read_half;
    struct list wishes;
    struct list waiting; /* for the next one */
    uint32_t waiting_count;
    uint64_t give_up_ms;
    uint32_t attempts;
    uint32_t pauses;
    uint64_t yields_until_ms; /* to the rival that has outbid it, if that is still at work */

    struct message_ballot ballot; /* as it was asked */
    uint16_t awaited;
    uint16_t granted;
    uint16_t settled; /* READ: those whose state is `accepted`, and that have promised no more */
    enum columba_error replica_error;
    bool is_late;      /* one has promised itself to a later ballot */
    uint64_t promised; /* the highest that was heard of, in this ballot or before */
    uint64_t accepted; /* the ballot of `state` */
    struct slice state;
};

void registers_init(struct registers *registers)
{
    id_buckets_init(registers->buckets, REGISTER_BUCKETS);
}

static struct list *bucket_of(struct core *core, const struct id *id)
{
    return id_bucket(core->registers.buckets, REGISTER_BUCKETS, id);
}

static struct round *round_of(struct core *core, const struct id *id)
{
    list_for_each(link, bucket_of(core, id))
    {
        struct round *round = container_of(link, struct round, link);
        if (id_equal(&round->partition.id, id)) {
            return round;
        }
    }
    return NULL;
}

/* ---- those who want something ---- */

static struct register_wish *wish_first(const struct list *wishes)
{
    COLUMBA_ASSERT(!list_is_empty(wishes));
    return container_of(wishes->next, struct register_wish, link);
}

static struct register_wish *wish_take(struct list *wishes)
{
    struct register_wish *wish = wish_first(wishes);
    list_remove(&wish->link);
    return wish;
}

static void wish_hand_back(struct core *core, struct register_wish *wish, enum columba_error error)
{
    op_deadline_clear(wish->op);
    wish->op->status = (struct message_status){.error = error};
    wish->done(core, wish->op);
}

static void wish_fail(struct core *core, struct register_wish *wish, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK); /* nothing was decided */
    struct op *op = wish->op;
    if (wish->done != NULL) {
        wish_hand_back(core, wish, error);
        return;
    }
    op->status = (struct message_status){.error = error};
    op_finish(core, op);
}

static void wishes_fail(struct core *core, struct list *wishes, enum columba_error error)
{
    while (!list_is_empty(wishes)) {
        wish_fail(core, wish_take(wishes), error);
    }
}

static void wishes_answer(struct core *core, struct list *wishes)
{
    while (!list_is_empty(wishes)) {
        struct register_wish *wish = wish_take(wishes);
        struct op *op = wish->op;
        if (wish->is_lost) {
            wish_fail(core, wish, ERR_OUTCOME_UNKNOWN);
            continue;
        }
        if (wish->done != NULL) {
            wish_hand_back(core, wish, COLUMBA_OK);
            continue;
        }
        struct message *message = effects_message(&core->effects, MESSAGE_REGISTER_STATE);
        if (message != NULL) {
            message->register_state = wish->told;
        }
        op_reply(core, op, message);
        op_end(core, op);
    }
}

/* The round goes on without it. */
static void wish_timed_out(struct core *core, struct op *op)
{
    struct register_wish *wish = op->request;
    list_remove(&wish->link);
    wish_fail(core, wish, ERR_TIMEOUT);
}

/* ---- a round's end ---- */

static void round_start(struct core *core, const struct partition *partition, struct list *wishes);

/* Whoever came meanwhile is next. */
static void round_end(struct core *core, struct round *round)
{
    COLUMBA_ASSERT(list_is_empty(&round->wishes));
    struct partition partition = round->partition;
    struct list waiting;
    list_init(&waiting);
    while (!list_is_empty(&round->waiting)) {
        list_append(&waiting, &wish_take(&round->waiting)->link);
    }
    list_remove(&round->link);
    op_deadline_clear(round->op);
    op_end(core, round->op);
    if (!list_is_empty(&waiting)) {
        round_start(core, &partition, &waiting);
    }
}

static void round_fail(struct core *core, struct round *round, enum columba_error error)
{
    wishes_fail(core, &round->wishes, error);
    round_end(core, round);
}

/* ---- asking ---- */

static void round_timed_out(struct core *core, struct op *op)
{
    round_fail(core, op->request, ERR_TIMEOUT);
}

static void vote_heard(struct core *core, struct op *op, uint16_t node,
                       const struct message *message);

/* Every quorum includes one of these replicas: see registers.h. */
static bool half_suffices(const struct round *round, enum ballot_step step, uint16_t replicas)
{
    return step == BALLOT_READ && round->may_read_half &&
           !consistency_is_met(&round->plan, (uint16_t)~replicas);
}

static void round_ask(struct core *core, struct round *round, enum ballot_step step,
                      uint64_t number, struct slice state)
{
    struct op *op = round->op;
    COLUMBA_ASSERT((step == BALLOT_READ) == (number == 0));
    COLUMBA_ASSERT((step == BALLOT_ACCEPT) == (state.size > 0));
    uint16_t alive = partition_alive(&core->cluster, &round->partition);
    op_phase_next(op);
    if (!consistency_is_possible(&round->plan, alive, NULL, NULL) &&
        !half_suffices(round, step, alive)) {
        core->counters.unavailable++;
        round_fail(core, round, ERR_UNAVAILABLE);
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_BALLOT);
    if (message == NULL) {
        round_fail(core, round, ERR_NO_MEMORY);
        return;
    }
    round->ballot = (struct message_ballot){.topology_version = core->cluster.topology->version,
                                            .partition_kind = round->partition.kind,
                                            .partition = round->partition.id,
                                            .step = step,
                                            .number = number,
                                            .state = state};
    round->awaited = alive;
    round->granted = round->settled = 0;
    round->is_late = false;
    round->replica_error = COLUMBA_OK;
    message->ballot = round->ballot;
    op->answered = vote_heard;
    op_deadline_set(core, op, DEADLINE_WRITE, round_timed_out);
    for (unsigned i = 0; i < round->partition.replicas->count; i++) {
        if ((alive & 1u << i) != 0) {
            mail_ask(core, partition_node(&core->cluster, &round->partition, i), op_reference(op),
                     message);
        } else {
            doubts_add_missed(core, partition_node(&core->cluster, &round->partition, i), message);
        }
    }
}

/* Above all that was heard of. Not by a wrong clock: a replica that is rebuilt takes all ballots
 * from before that to lie below the time. */
static void round_prepare(struct core *core, struct round *round)
{
    COLUMBA_ASSERT(round->promised < BALLOT_END); /* peer_vote_check */
    uint64_t number = clock_may_stamp(core) ? hlc_next(&core->hlc, core->unix_ms) : 0;
    number = number > round->promised ? number : round->promised + 1;
    round->accepted = 0;
    round->state = slice_of(NULL, 0);
    round_ask(core, round, BALLOT_PREPARE, number, slice_of(NULL, 0));
}

static void round_look(struct core *core, struct round *round)
{
    round->accepted = 0;
    round->state = slice_of(NULL, 0);
    round_ask(core, round, BALLOT_READ, 0, slice_of(NULL, 0));
}

/* The winner has mostly settled what this round wants, and a read disturbs no other ballot. */
static void pause_over(struct core *core, struct op *op)
{
    struct round *round = op->request;
    COLUMBA_ASSERT(round->pauses > 0);
    if (--round->pauses > 0) {
        op_deadline_set(core, op, DEADLINE_PAUSE, pause_over);
        return;
    }
    (round->is_taken_back ? round_prepare : round_look)(core, round);
}

static uint64_t round_random(const struct core *core, const struct round *round)
{
    const uint64_t parts[2] = {round->promised, round->attempts};
    return XXH3_64bits_withSeed(parts, sizeof(parts), core->config.seed);
}

static void round_pause(struct core *core, struct round *round)
{
    if (core->now_ms >= round->give_up_ms) {
        round_fail(core, round, ERR_TIMEOUT);
        return;
    }
    round->attempts++;
    const uint64_t random = round_random(core, round);
    uint32_t most = round->attempts < 4 ? 1u << round->attempts : PAUSES_MAX;
    op_phase_next(round->op); /* what is still heard of the ballot is late */
    round->pauses = 1 + (uint32_t)(random % most);
    op_deadline_set(core, round->op, DEADLINE_PAUSE, pause_over);
}

/* Another coordinator has a later ballot. Among many, none finishes unless the others wait. Two
 * that have chosen the same number must not wait for each other. */
static void round_yield(struct core *core, struct round *round)
{
    COLUMBA_ASSERT(round->ballot.step != BALLOT_READ);
    const uint64_t quarter_ms = core->config.write_timeout_ms / 4 + 1;
    const uint64_t until_ms = core->now_ms + quarter_ms + round_random(core, round) % quarter_ms;
    round->yields_until_ms = round->promised > round->ballot.number ? until_ms : 0;
    round_pause(core, round);
}

/* ---- what a quorum says ---- */

static void history_tell(const struct register_wish *wish, const struct register_state *state)
{
    if (wish->history != NULL) {
        wish->history->count = state->operation_count;
        memcpy(wish->history->operations, state->operations,
               state->operation_count * sizeof(state->operations[0]));
    }
}

/* One after the other. False: no memory. */
static bool wishes_apply(struct round *round, struct register_state *state)
{
    struct op *op = round->op;
    list_for_each(link, &round->wishes)
    {
        struct register_wish *wish = container_of(link, struct register_wish, link);
        if (wish->is_read) {
            wish->told = register_state_tell(state);
            history_tell(wish, state);
            continue;
        }
        uint64_t before = state->revision;
        wish->told = register_state_change(state, &wish->change);
        history_tell(wish, state);
        /* It is told to others too, who may be there for longer than this one. */
        if (state->revision != before && !op_keep(op, state->value, &state->value)) {
            return false;
        }
        wish->told.value =
            wish->change.takes && !wish->told.was_changed ? slice_of(NULL, 0) : state->value;
        wish->is_lost = wish->told.is_unsure && wish->op->may_be_applied;
        wish->op->may_be_applied = wish->op->may_be_applied || wish->told.was_changed;
    }
    return true;
}

/* Its wish may have timed out while the ballot was under way. */
static bool takes_back(const struct round *round)
{
    return !list_is_empty(&round->wishes) && wish_first(&round->wishes)->told.was_changed;
}

static void round_propose(struct core *core, struct round *round)
{
    struct register_state state;
    bool is_state = register_state_read(round->state, &state);
    COLUMBA_ASSERT(is_state); /* peer_vote_check */
    struct slice bytes = slice_of(NULL, 0);
    bool is_applied = wishes_apply(round, &state);
    if (is_applied && round->is_taken_back && !takes_back(round)) {
        round_fail(core, round, ERR_UNAVAILABLE);
        return;
    }
    if (is_applied) {
        bytes = register_state_write(&state, &round->op->arena);
    }
    if (bytes.size == 0) {
        round_fail(core, round, ERR_NO_MEMORY);
        return;
    }
    round_ask(core, round, BALLOT_ACCEPT, round->ballot.number, bytes);
}

/* A change of a revision that has passed can never be applied, so it needs no ballot. */
static bool needs_ballot(const struct round *round, const struct register_state *state)
{
    list_for_each(link, &round->wishes)
    {
        const struct register_wish *wish = container_of(link, struct register_wish, link);
        if (!wish->is_read && wish->change.revision >= state->revision) {
            return true;
        }
    }
    return false;
}

static void round_read(struct core *core, struct round *round)
{
    struct register_state state;
    bool is_state = register_state_read(round->state, &state);
    COLUMBA_ASSERT(is_state); /* peer_vote_check */
    if (needs_ballot(round, &state)) {
        round_prepare(core, round);
        return;
    }
    const uint64_t revision = state.revision;
    bool is_applied = wishes_apply(round, &state);
    COLUMBA_ASSERT(is_applied && state.revision == revision);
    wishes_answer(core, &round->wishes);
    round_end(core, round);
}

static void quorum_reached(struct core *core, struct round *round)
{
    switch ((enum ballot_step)round->ballot.step) {
    case BALLOT_READ:
        round_read(core, round);
        return;
    case BALLOT_PREPARE:
        round_propose(core, round);
        return;
    case BALLOT_ACCEPT:
        wishes_answer(core, &round->wishes);
        round_end(core, round);
        return;
    }
}

/* Nothing more can come of this ballot. */
static void quorum_missed(struct core *core, struct round *round)
{
    if (round->ballot.step == BALLOT_READ) {
        /* The rival may be dead, so time for a ballot of its own must be left. */
        const bool yields =
            round->promised > round->accepted && core->now_ms < round->yields_until_ms &&
            round->yields_until_ms + core->config.write_timeout_ms / 4 < round->give_up_ms;
        (yields ? round_pause : round_prepare)(core, round);
    } else if (round->is_late) {
        round_yield(core, round);
    } else {
        round_fail(core, round,
                   round->replica_error == COLUMBA_OK ? ERR_OUTCOME_UNKNOWN : round->replica_error);
    }
}

/* False: no memory. */
static bool vote_count(struct round *round, uint16_t bit, const struct message_vote *vote)
{
    COLUMBA_ASSERT(bit != 0 && (round->awaited & bit) == 0); /* each is counted once */
    round->promised = vote->promised > round->promised ? vote->promised : round->promised;
    round->is_late = round->is_late || !vote->is_granted;
    if (round->ballot.step == BALLOT_ACCEPT) {
        round->granted |= vote->is_granted ? bit : 0;
        return true;
    }
    if (vote->accepted > round->accepted) {
        round->settled = 0;
        round->accepted = vote->accepted;
        if (!op_keep(round->op, vote->state, &round->state)) {
            return false;
        }
    }
    bool is_settled = vote->accepted == round->accepted && vote->promised == vote->accepted;
    round->settled |= is_settled ? bit : 0;
    round->granted |= vote->is_granted ? bit : 0;
    return true;
}

static void vote_heard(struct core *core, struct op *op, uint16_t node,
                       const struct message *message)
{
    struct round *round = op->request;
    int position = partition_position(&core->cluster, &round->partition, node);
    uint16_t bit = position < 0 ? 0 : (uint16_t)(1u << position);
    if ((round->awaited & bit) == 0) {
        return; /* never asked, or it has answered already */
    }
    round->awaited &= (uint16_t)~bit;
    enum columba_error error = peer_vote_check(message, &round->ballot);
    if (error != COLUMBA_OK) {
        round->replica_error = error;
    } else if (!vote_count(round, bit, &message->vote)) {
        round_fail(core, round, ERR_NO_MEMORY);
        return;
    }
    const enum ballot_step step = (enum ballot_step)round->ballot.step;
    uint16_t agreed = step == BALLOT_READ ? round->settled : round->granted;
    if (consistency_is_met(&round->plan, agreed) || half_suffices(round, step, agreed)) {
        quorum_reached(core, round);
    } else if (!consistency_is_met(&round->plan, agreed | round->awaited) &&
               !half_suffices(round, step, agreed | round->awaited)) {
        quorum_missed(core, round);
    }
}

/* ---- a round's beginning ---- */

static void plan_make(const struct core *core, struct round *round)
{
    struct replica_set replicas = *round->partition.replicas;
    if (round->is_taken_back) { /* as if the range did not move */
        replicas.after = 0;
    }
    consistency_plan_init(&round->plan, core->cluster.topology, &replicas, CONSISTENCY_SERIAL,
                          cluster_datacenter(&core->cluster));
    static const struct id document = DOCUMENT_REGISTER;
    round->may_read_half =
        replicas.count >= HALF_READ_REPLICAS_MIN && !core->cluster.topology->is_changing &&
        !id_equal(&round->partition.id, &document) &&
        !consistency_is_met(&round->plan, partition_alive(&core->cluster, &round->partition));
}

/* A round has one trace, which the first traced request gets. */
static void round_trace(struct core *core, struct round *round, const struct op *asker)
{
    if (op_is_traced(round->op)) {
        trace_shared(core, asker, CONSISTENCY_SERIAL);
        return;
    }
    op_trace_inherit(round->op, asker);
    trace_plan(core, round->op, TRACE_CONSENSUS, round->partition.replicas, CONSISTENCY_SERIAL,
               round->plan.needed);
}

static void round_start(struct core *core, const struct partition *partition, struct list *wishes)
{
    COLUMBA_ASSERT(!list_is_empty(wishes) && round_of(core, &partition->id) == NULL);
    struct op *op = op_begin_coordinated(core);
    struct round *round = op == NULL ? NULL : op_allocate(op, sizeof(*round));
    if (round == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        core->counters.overloaded++;
        wishes_fail(core, wishes, ERR_OVERLOADED);
        return;
    }
    op->request = round;
    *round = (struct round){.op = op,
                            .partition = *partition,
                            .give_up_ms = core->now_ms + core->config.write_timeout_ms};
    list_init(&round->link);
    list_init(&round->wishes);
    list_init(&round->waiting);
    round->is_taken_back =
        wish_first(wishes)->is_taken_back && wishes->next == wishes->previous; /* it is alone */
    plan_make(core, round);
    bool has_changes = false;
    while (!list_is_empty(wishes)) {
        struct register_wish *wish = wish_take(wishes);
        has_changes = has_changes || !wish->is_read;
        if (op_is_traced(wish->op)) {
            round_trace(core, round, wish->op);
        }
        list_append(&round->wishes, &wish->link);
    }
    list_append(bucket_of(core, &partition->id), &round->link);
    (has_changes ? round_prepare : round_look)(core, round);
}

void register_ask(struct core *core, struct op *op, const struct id *id)
{
    struct register_wish *wish = op->request;
    struct round *round = round_of(core, id);
    COLUMBA_ASSERT(round == NULL || round->waiting_count <= REGISTER_WAITING_MAX);
    wish->op = op;
    list_init(&wish->link);
    op_stage_enter(core, op, STAGE_CONSENSUS);
    op_deadline_set(core, op, DEADLINE_WRITE, wish_timed_out);
    if (round == NULL) {
        struct partition partition = partition_of(&core->cluster, PARTITION_REGISTER, id);
        struct list wishes;
        list_init(&wishes);
        list_append(&wishes, &wish->link);
        round_start(core, &partition, &wishes);
    } else if (round->waiting_count == REGISTER_WAITING_MAX) {
        core->counters.overloaded++;
        wish_fail(core, wish, ERR_OVERLOADED);
    } else {
        round->waiting_count++;
        list_append(&round->waiting, &wish->link);
    }
}
