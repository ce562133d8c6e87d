#include "node/core/task/streaming/pairwise.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/sm.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/mail.h"
#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/core/task/repair/before_22/rounds.h"
#include "node/core/task/repair/mend.h"
#include "node/core/task/repair/reconcile.h"
#include "node/store/row/key.h"

#define SCRUB_MS (UINT64_C(7) * 24 * 3600 * 1000)
/* A round this old no longer yields. Purging waits for rounds, and on a node of terabytes that is
 * always busy, remnants would pile up faster than they are compared. */
#define OVERDUE_S (UINT64_C(7) * 24 * 3600)
/* Summing a byte up costs a small part of what bringing it does. */
#define REBUILD_SUMS_FACTOR 4u
/* While the ring or an operator waits. */
#define AWAITED_PAUSE_MS 1000u
/* Differences that a read does not find are writes that were under way, or somebody who makes them
 * up: after so many in a row the range is left for later. */
#define IN_VAIN_MAX 64u
/* So many answers' rows are mended at the same time: then a commit is waited for by several. */
#define MENDS_MAX 16u

static const uint16_t moves[] = {
    [COMPARISON_NONE] =
        SM_TO(COMPARISON_NONE) | SM_TO(COMPARISON_HELD_UP) | SM_TO(COMPARISON_READY),
    [COMPARISON_HELD_UP] =
        SM_TO(COMPARISON_NONE) | SM_TO(COMPARISON_HELD_UP) | SM_TO(COMPARISON_READY),
    [COMPARISON_READY] = SM_TO(COMPARISON_ASKING) | SM_TO(COMPARISON_FOUND) |
                         SM_TO(COMPARISON_FINISHING) | SM_TO(COMPARISON_NONE),
    [COMPARISON_ASKING] = SM_TO(COMPARISON_READY),
    [COMPARISON_FOUND] = SM_TO(COMPARISON_READY) | SM_TO(COMPARISON_NONE),
    [COMPARISON_FINISHING] = SM_TO(COMPARISON_NONE),
};

static bool compares_pairs(const struct core *core)
{
    return !core->repair.uses_scrub || repair_is_awaited(core);
}

/* ---- what is to be compared ---- */

/* Nothing is known of what was written before. Who lacks everything waits no longer than others may
 * count what it acknowledged before it lost that: else a message could reach another replica behind
 * its comparison, and be acknowledged with this one among those that have it. */
static void repair_begin(struct core *core)
{
    struct repair *repair = &core->repair;
    repair->from_ms = core->now_ms + (core->is_rebuilding ? core->config.write_timeout_ms : 0);
    repair_map_change(&repair->map, NULL, core->unix_ms);
    repair->node = (uint16_t)(core->config.rounds_first_token % repair->map.peer_count);
    repair->take_ms = core->now_ms + core->config.repair_pause_ms;
    repair->due_ms = core->is_rebuilding ? repair->from_ms : repair->take_ms;
    repair->scrub_ms = core->now_ms + SCRUB_MS / CHANGES_PIECES;
}

void repair_order(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables)
{
    if (core->repair.take_ms == 0) {
        repair_begin(core);
    }
    repair_order_begin(core, after, up_to, tables);
}

void repair_anew(struct core *core)
{
    struct repair *repair = &core->repair;
    if (repair->take_ms == 0) {
        repair_begin(core);
    }
    repair_map_restart(&repair->map, core->unix_ms);
    repair->outcome = OUTCOME_BROKEN; /* of the comparison that is under way */
    repair->due_ms = core->now_ms;
}

/* Whether the node has all that this one has is another question: that is asked in a while, behind
 * what is still lacking here. */
void repair_given(struct core *core, uint16_t node, const struct changes *pieces)
{
    repair_map_given(&core->repair.map, node, pieces, &core->changes);
    core->repair.take_ms = core->now_ms + core->config.repair_pause_ms;
}

void repair_reached(struct core *core, uint16_t node)
{
    struct repair *repair = &core->repair;
    if (repair->state == COMPARISON_HELD_UP && repair_map_due(&repair->map, node) > 0) {
        repair->due_ms = core->now_ms;
    }
}

uint32_t repair_left(const struct core *core)
{
    const struct repair *repair = &core->repair;
    if (!compares_pairs(core)) {
        return 0;
    }
    uint32_t left = repair_is_comparing(repair) ? 1 : 0;
    for (uint16_t node = 0; node < repair->map.peer_count; node++) {
        left += repair_map_due(&repair->map, node);
    }
    return left;
}

uint32_t repair_held_up(const struct core *core)
{
    if (!compares_pairs(core)) {
        return 0;
    }
    uint32_t left = 0;
    for (uint16_t node = 0; node < core->repair.map.peer_count; node++) {
        bool is_up = core->cluster.peers[node].state == PEER_UP;
        left += is_up ? 0 : repair_map_due(&core->repair.map, node);
    }
    return left;
}

/* What is being compared is done with first, so that it comes to an end where much is written. */
static bool changes_choose(struct core *core, struct changes *out_chosen)
{
    const struct repair *repair = &core->repair;
    struct changes busy;
    uint64_t any = 0;
    repair_map_under_way(&repair->map, &core->cluster, &busy);
    for (uint32_t piece = piece_of(repair->stretch.first);
         repair_is_comparing(repair) && piece <= piece_of(repair->stretch.last); piece++) {
        changes_set(&busy, piece);
    }
    for (unsigned i = 0; i < CHANGES_PIECES / 64; i++) {
        out_chosen->bits[i] = core->changes.bits[i] & ~busy.bits[i];
        core->changes.bits[i] &= busy.bits[i];
        any |= out_chosen->bits[i];
    }
    return any != 0;
}

/* What was written since then is compared with every node that has some of it. */
static void changes_take(struct core *core)
{
    struct changes chosen;
    struct repair *repair = &core->repair;
    while (core->now_ms >= repair->scrub_ms) { /* several may have come due in one pause */
        repair->scrub_ms += SCRUB_MS / CHANGES_PIECES;
        changes_set(&core->changes, repair->scrubbed++ % CHANGES_PIECES);
    }
    repair->take_ms = core->now_ms + core->config.repair_pause_ms;
    if (changes_choose(core, &chosen)) {
        repair_map_change(&repair->map, &chosen, core->unix_ms);
        repair->taken_batch = core->batch.open;
        repair->due_ms = core->now_ms < repair->due_ms ? core->now_ms : repair->due_ms;
    }
}

/* ---- which range is next ---- */

/* What a node missed a moment ago it is given as it was written; then there is less to compare.
 * One whose disk is full takes nothing, but can give what is lacking here. */
static bool waits_for_hints(const struct core *core, uint16_t node)
{
    const struct hints *hints = &core->hints;
    return hints->targets[node].kept.messages > 0 && !hints->are_paused &&
           !(hints->targets[node].is_full && repair_is_awaited(core));
}

/* The next node that can be asked, this one again last; false: nothing is due. */
static bool node_next(struct core *core)
{
    struct repair *repair = &core->repair;
    for (uint16_t i = repair->wraps ? 0 : 1; i <= repair->map.peer_count; i++) {
        uint16_t node = (uint16_t)((repair->node + i) % repair->map.peer_count);
        if (core->cluster.peers[node].state == PEER_UP && repair_map_due(&repair->map, node) > 0 &&
            !waits_for_hints(core, node)) {
            repair->node = node;
            return true;
        }
    }
    return false;
}

static void comparison_begin(struct core *core)
{
    struct repair *repair = &core->repair;
    COLUMBA_ASSERT(repair->stretch.first <= repair->stretch.last);
    const struct key_bytes begin = tokens_begin_key(repair->stretch.first);
    const struct key_bytes end = tokens_end_key(repair->stretch.last);
    reconcile_begin(repair->reconcile, key_slice(&begin), key_slice(&end));
    repair->reconcile->is_of_some_tables = repair->stretch.tables != 0;
    sm_move(&repair->state, moves, COMPARISON_READY);
    repair->outcome = OUTCOME_ALIKE;
    repair->in_vain = 0;
    repair->hash_key = repair_hash_key(core);
    repair->unix_ms = clock_over_for_all_ms(core);
    core->counters.comparisons++;
}

/* What the first pass with a node leaves out stays due, and comes next. */
static uint64_t pass_begin(struct core *core)
{
    struct repair_peer *peer = &core->repair.map.peers[core->repair.node];
    const uint64_t piece = peer->was_visited ? 0 : piece_of(core->config.rounds_first_token);
    peer->was_visited = true;
    core->repair.wraps = piece != 0;
    return piece << CHANGES_SHIFT;
}

/* False: nothing is to be compared now. */
static bool comparison_next(struct core *core)
{
    struct repair *repair = &core->repair;
    uint64_t token = repair->stretch.last + 1; /* 0: the ring is gone through with this node */
    while (token == 0 ||
           !repair_map_take(&repair->map, &core->cluster, repair->node, token, &repair->stretch)) {
        if (!node_next(core)) {
            repair->stretch.last = UINT64_MAX;
            return false;
        }
        token = pass_begin(core);
        if (repair_map_take(&repair->map, &core->cluster, repair->node, token, &repair->stretch)) {
            break;
        }
        token = 0;
    }
    comparison_begin(core);
    return true;
}

/* ---- one step after the other ---- */

static uint64_t comparison_rate(const struct core *core)
{
    const uint64_t ceiling = repair_rate(core);
    if (round_is_older(core, OVERDUE_S)) {
        return ceiling;
    }
    if (repair_is_awaited(core)) {
        return background_rate(core, BACKGROUND_AWAITED_REPAIR, ceiling);
    }
    const bool is_late = core->repair.order.task != 0 || round_is_older(core, REPAIR_YIELD_MAX_S);
    return background_rate(core, is_late ? BACKGROUND_LATE_REPAIR : BACKGROUND_REPAIR, ceiling);
}

/* By the bytes that were looked at. */
static void pause_take(struct core *core, uint64_t bytes)
{
    struct repair *repair = &core->repair;
    uint64_t rate = comparison_rate(core);
    const bool is_due = repair->due_ms == UINT64_MAX || repair->due_ms < core->now_ms;
    const uint64_t from_ms = is_due ? core->now_ms : repair->due_ms;
    pacer_move(&repair->pacer, from_ms);
    pacer_charge(&repair->pacer, from_ms, bytes, MAX(rate, 1));
    repair->due_ms = pacer_due_ms(&repair->pacer);
}

static void step_end(struct core *core, uint64_t bytes)
{
    COLUMBA_ASSERT(core->repair.state == COMPARISON_ASKING);
    sm_move(&core->repair.state, moves, COMPARISON_READY);
    pause_take(core, repair_is_awaited(core) ? bytes / REBUILD_SUMS_FACTOR : bytes);
}

/* Before what could not be compared is tried again. */
static uint64_t pause_ms(const struct core *core)
{
    uint64_t most =
        repair_is_awaited(core) || core->repair.order.task != 0 ? AWAITED_PAUSE_MS : UINT64_MAX;
    return core->config.repair_pause_ms < most ? core->config.repair_pause_ms : most;
}

/* The range is compared again, later. */
static void comparison_fail(struct core *core)
{
    struct repair *repair = &core->repair;
    COLUMBA_ASSERT(repair_is_comparing(repair));
    repair_map_return(&repair->map, repair->node, &repair->stretch);
    /* Only now may a node be left half-way: the piece in which the stretch ends is due again. */
    if (core->cluster.peers[repair->node].state != PEER_UP) {
        repair->stretch.last = UINT64_MAX;
    }
    sm_move(&repair->state, moves, COMPARISON_NONE);
    repair->due_ms = core->now_ms + pause_ms(core);
}

static void summary_take(struct core *core, struct op *op, enum columba_error error,
                         struct slice summary)
{
    struct repair *repair = &core->repair;
    uint64_t bytes = summary.size < 4 ? 0 : bytes_get_u32_be(summary.data);
    op_end(core, op);
    step_end(core, bytes < ROW_MAX_BYTES + COMPARE_BYTES_MAX ? bytes : COMPARE_BYTES_MAX);
    if (error == COLUMBA_OK) {
        error = reconcile_answer(repair->reconcile, summary);
    }
    if (error == ERR_BAD_ANSWER) {
        core->counters.comparisons_refused++;
    }
    if (error != COLUMBA_OK) {
        comparison_fail(core);
    } else if (repair->reconcile->found_count > 0) {
        sm_move(&repair->state, moves, COMPARISON_FOUND);
    }
}

static void ours_summed_up(struct core *core, struct op *op, const struct event *event)
{
    summary_take(core, op, event->read_done.error, event->read_done.packed);
}

static void theirs_summed_up(struct core *core, struct op *op, uint16_t node,
                             const struct message *message)
{
    enum columba_error error = ERR_BAD_ANSWER;
    if (message->type == MESSAGE_COMPARED) {
        error = message->compared.error;
        core->repair.map.peers[node].was_rebuilding |= message->compared.is_rebuilding;
    } else if (message->type == MESSAGE_STATUS && message->status.error != COLUMBA_OK) {
        error = message->status.error;
    }
    op_deadline_clear(op);
    summary_take(core, op, error,
                 error == COLUMBA_OK ? message->compared.summary : slice_of(NULL, 0));
}

static void question_timed_out(struct core *core, struct op *op)
{
    summary_take(core, op, ERR_TIMEOUT, slice_of(NULL, 0));
}

static bool question_send(struct core *core, struct op *op,
                          const struct reconcile_question *question)
{
    const struct repair *repair = &core->repair;
    COLUMBA_ASSERT(repair->node != core->cluster.self);
    const struct message_compare compare = {.topology_version = core->cluster.topology->version,
                                            .begin = question->begin,
                                            .end = question->end,
                                            .is_bounded = question->has_bounds,
                                            .bounds = question->bounds,
                                            .hash_key = repair->hash_key,
                                            .unix_ms = repair->unix_ms,
                                            .lost = repair_lost_name(core),
                                            .tables = repair->stretch.tables};
    if (!question->is_for_them) {
        struct read_query query = compare_query(core, &compare);
        op->read_done = ours_summed_up;
        return effects_read(&core->effects, op_reference(op), &query);
    }
    struct message *message = effects_message(&core->effects, MESSAGE_COMPARE);
    if (message == NULL) {
        return false;
    }
    message->compare = compare;
    op->answered = theirs_summed_up;
    op_deadline_set(core, op, DEADLINE_READ, question_timed_out);
    mail_ask(core, repair->node, op_reference(op), message);
    return true;
}

/* False: no room for it now. */
static bool question_ask(struct core *core, const struct reconcile_question *question)
{
    struct op *op = op_begin_coordinated(core);
    bool is_asked = op != NULL && question_send(core, op, question);
    if (op != NULL && !is_asked) {
        op_end(core, op);
    }
    return is_asked;
}

/* ---- rows that differ ---- */

static void rows_mended(struct core *core, const struct mended *mended)
{
    struct repair *repair = &core->repair;
    COLUMBA_ASSERT(repair->mends > 0);
    core->counters.comparison_repairs += mended->repaired;
    core->counters.comparisons_refused += mended->refused;
    repair->in_vain = mended->repaired > 0 ? 0 : repair->in_vain + mended->in_vain;
    if (mended->failed + mended->refused > 0) {
        repair->outcome = OUTCOME_BROKEN;
    } else if (mended->leaves_behind && repair->outcome == OUTCOME_ALIKE) {
        repair->outcome = OUTCOME_LEFT_BEHIND;
    }
    repair->mends--;
    pause_take(core, mended->bytes);
    if (repair_is_comparing(repair) && repair->state != COMPARISON_ASKING &&
        repair->in_vain > IN_VAIN_MAX) {
        comparison_fail(core);
    }
}

static bool rows_mend(struct core *core)
{
    struct repair *repair = &core->repair;
    const struct reconcile *reconcile = repair->reconcile;
    COLUMBA_ASSERT(repair->state == COMPARISON_FOUND && reconcile->found_count > 0);
    sm_move(&repair->state, moves, COMPARISON_READY);
    core->counters.comparison_differences += reconcile->found_count;
    repair->mends++; /* they may be at once */
    bool is_begun = mend_begin(core, reconcile->found, reconcile->found_count, 0, rows_mended);
    repair->mends -= is_begun ? 0 : 1;
    return is_begun;
}

/* ---- one comparison after the other ---- */

/* What was found is mended while more is looked for. False: that has failed. */
static bool found_pass(struct core *core)
{
    struct repair *repair = &core->repair;
    if (repair->state != COMPARISON_FOUND) {
        return true;
    }
    COLUMBA_ASSERT(repair->mends < MENDS_MAX);
    /* They are read from those that are alive: without the node there is nothing that differs. */
    bool is_begun = cluster_is_alive(&core->cluster, repair->node) && rows_mend(core);
    if (!is_begun) {
        comparison_fail(core);
    }
    return is_begun;
}

/* A comparison without further questions is over when all it found is mended. False: it waits for
 * that, or some could not be. */
static bool comparison_pass(struct core *core)
{
    struct repair *repair = &core->repair;
    const struct repair_news news = {.written = &core->changes, .unix_ms = core->unix_ms};
    if (repair->state == COMPARISON_READY && reconcile_is_over(repair->reconcile)) {
        sm_move(&repair->state, moves, COMPARISON_FINISHING);
    }
    if (repair->state != COMPARISON_FINISHING) {
        return true;
    }
    if (repair->mends > 0) {
        return false;
    }
    if (repair->outcome == OUTCOME_BROKEN) {
        comparison_fail(core);
        return false;
    }
    sm_move(&repair->state, moves, COMPARISON_NONE);
    if (repair->outcome == OUTCOME_LEFT_BEHIND) {
        repair_map_again(&repair->map, repair->node, &repair->stretch);
        repair->due_ms = core->now_ms + pause_ms(core);
    }
    repair_map_alike(&repair->map, &core->cluster, repair->node, &repair->stretch, &news);
    return repair->outcome == OUTCOME_ALIKE;
}

/* False: nothing is to be compared now. What is due is so with nodes that are away. */
static bool comparison_go_on(struct core *core)
{
    struct repair *repair = &core->repair;
    if (repair_is_comparing(repair) || comparison_next(core)) {
        return true;
    }
    const bool is_held_up = repair_left(core) > 0;
    sm_move(&repair->state, moves, is_held_up ? COMPARISON_HELD_UP : COMPARISON_NONE);
    repair->due_ms = is_held_up ? core->now_ms + pause_ms(core) : UINT64_MAX;
    return false;
}

static bool is_waiting(const struct repair *repair)
{
    return repair->state == COMPARISON_ASKING ||
           (repair->state == COMPARISON_FOUND && repair->mends == MENDS_MAX) ||
           (repair->state == COMPARISON_FINISHING && repair->mends > 0);
}

static void repair_step(struct core *core)
{
    struct repair *repair = &core->repair;
    COLUMBA_ASSERT(!is_waiting(repair));
    struct reconcile_question question;
    if (!found_pass(core) || !comparison_pass(core) || !comparison_go_on(core)) {
        return;
    }
    const bool has_question = reconcile_next(repair->reconcile, &question);
    COLUMBA_ASSERT(has_question);
    sm_move(&repair->state, moves, COMPARISON_ASKING);
    if (!question_ask(core, &question)) {
        sm_move(&repair->state, moves, COMPARISON_READY);
        comparison_fail(core);
    }
}

/* Rows that are being streamed would be found to differ, and come a second time. Rows that
 * wait for the disk would not be found, and their pieces be done with. */
static uint64_t step_due_ms(const struct core *core)
{
    const struct repair *repair = &core->repair;
    if (is_waiting(repair) || core->streaming.is_under_way ||
        !core_is_durable(core, repair->taken_batch) || !compares_pairs(core)) {
        return UINT64_MAX;
    }
    return repair->due_ms > repair->from_ms ? repair->due_ms : repair->from_ms;
}

void repair_tick(struct core *core)
{
    struct repair *repair = &core->repair;
    /* When it is right again, too: an order may have begun rounds by the wrong one. */
    if (core->clock_is_wrong != repair->is_in_doubt) {
        repair_map_doubt(&repair->map);
    }
    repair->is_in_doubt = core->clock_is_wrong;
    if (!repair_is_allowed(core)) {
        repair_order_rest(core);
        return;
    }
    if (repair->take_ms == 0) {
        repair_begin(core);
    }
    if (core->now_ms >= repair->take_ms && compares_pairs(core)) {
        changes_take(core);
    }
    repair_order_look(core);
    if (core->now_ms >= step_due_ms(core)) {
        repair_step(core);
    }
}

uint64_t repair_next_due_ms(const struct core *core)
{
    /* What is due and cannot be done would leave the node no rest. */
    return repair_is_allowed(core) ? step_due_ms(core) : UINT64_MAX;
}
