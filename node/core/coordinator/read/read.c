#include "node/core/coordinator/read/read.h"

#include "base/assert.h"
#include "base/hash.h"
#include "base/sm.h"
#include "node/core/coordinator/peer_answer.h"
#include "node/core/coordinator/read/read_agreement.h"
#include "node/core/coordinator/read/read_merge.h"
#include "node/core/coordinator/read/read_preference.h"
#include "node/core/coordinator/read/read_covers.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/peer_status.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "node/store/scan/fingerprint_scan.h"

static const uint16_t moves[] = {[READ_ASKING] = SM_TO(READ_ASKING_IN_FULL) | SM_TO(READ_DONE),
                                 [READ_ASKING_IN_FULL] = SM_TO(READ_REPAIRING) | SM_TO(READ_DONE),
                                 [READ_REPAIRING] = SM_TO(READ_REPAIRING) |
                                                    SM_TO(READ_ASKING_IN_FULL) | SM_TO(READ_DONE),
                                 [READ_DONE] = 0};

/* So many times speculative_read_ms a silent replica is waited for that could decide which of two
 * bodies stays: a page is rather shown without the message, than late; where it is the message
 * itself that counts, longer. */
#define DECISION_PATIENCE 4u
#define DECISION_PATIENCE_STRICT 20u
/* After so many times speculative_read_ms a silent replica is raced, however slow the others are.
 */
#define RACE_PATIENCE 5u
/* Cache hits lower the mean, so on a saturated node an ordinary disk read takes twice as long. */
#define RACE_MEAN_FACTOR 4u

static uint16_t bit_of(unsigned position)
{
    return (uint16_t)(1u << position);
}

static void read_end(struct core *core, struct op *op, enum columba_error error, uint16_t received)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(error != COLUMBA_OK || consistency_is_met(&read->plan, received));
    if (error == COLUMBA_OK && read->covers.size > 0) {
        error = read_covers_apply(read, &core->effects.arena);
    }
    sm_move(&read->state, moves, READ_DONE);
    op_deadline_clear(op);
    list_remove(&read->awaiting);
    op_phase_next(op);
    op->status = (struct message_status){.error = error,
                                         .needed = read->plan.needed,
                                         .received = (unsigned)__builtin_popcount(received)};
    if (error == ERR_TIMEOUT) {
        core->counters.timeouts++;
    } else if (error == ERR_UNAVAILABLE) {
        const uint16_t up = partition_alive(&core->cluster, &read->partition);
        if ((up & read->failed) != 0) {
            status_explain_excluded(&op->status, (uint16_t)(up & ~read->failed));
        }
    }
    read->done(core, op);
}

static void read_fail(struct core *core, struct op *op, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    const struct coordinated_read *read = op->read;
    read_end(core, op, error, read->state == READ_REPAIRING ? read->current : read->answered);
}

static void read_timed_out(struct core *core, struct op *op)
{
    read_fail(core, op, ERR_TIMEOUT);
}

static void read_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message);

/* Whole rows or a digest from one replica. */
static void read_ask(struct core *core, struct op *op, unsigned position, bool digest)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT((read->awaited & bit_of(position)) == 0); /* one question at a time */
    op->answered = read_answered;
    read->asked |= bit_of(position);
    read->awaited |= bit_of(position);
    read->digests &= (uint16_t)~bit_of(position);
    if (digest) {
        read->digests |= bit_of(position);
    }
    if (read->batch != NULL && read_batch_add(core, read->batch, op, position)) {
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_READ);
    if (message == NULL) {
        return;
    }
    message->read = read->query;
    if (digest) {
        message->read.flags |= READ_DIGEST;
    }
    if ((read->may_decline & bit_of(position)) != 0) {
        message->read.flags |= READ_NO_WAIT;
    }
    mail_ask(core, partition_node(&core->cluster, &read->partition, position), op_reference(op),
             message);
}

/* A silent replica is raced a little later. */
static void read_watch(struct core *core, struct coordinated_read *read)
{
    COLUMBA_ASSERT(read->state != READ_DONE); /* its memory may go, and the list with it */
    list_remove(&read->awaiting);
    read->speculate_at_ms = core->now_ms + core->config.speculative_read_ms;
    list_append(&core->speculation, &read->awaiting);
}

static void read_begin_asking(struct core *core, struct op *op, uint16_t alive)
{
    uint8_t preference[REPLICAS_MAX];
    struct coordinated_read *read = op->read;
    unsigned count = read_preference(core, op, preference);
    uint16_t chosen = consistency_choose(&read->plan, alive, preference, count);
    COLUMBA_ASSERT(chosen != 0 && (chosen & ~alive) == 0);
    op_deadline_set(core, op, DEADLINE_READ, read_timed_out);
    read_watch(core, read);
    retry_budget_earn(&core->read_pace);
    read->chosen = chosen;
    read->begun_ms = core->now_ms;
    if ((read->query.flags & READ_FOLD) != 0 && chosen != alive) {
        read->may_decline = chosen;
    }
    bool digest = false;
    for (unsigned i = 0; i < count; i++) {
        if ((chosen & bit_of(preference[i])) != 0) {
            if (!digest && fingerprint_suffices(core, read, preference[i])) {
                read->query.flags |= READ_FINGERPRINT_SUFFICES;
            }
            read_ask(core, op, preference[i], digest);
            digest = (read->query.flags & READ_FROM_ALL) == 0; /* those differ, as is known */
        }
    }
}

/* The position of the replica that would be asked next; -1: there is none left. */
static int read_another(const struct core *core, const struct coordinated_read *read)
{
    return __builtin_ffs(partition_alive(&core->cluster, &read->partition) & ~read->asked) - 1;
}

/* One more replica, for its whole rows. False: there is none left. */
static bool read_ask_another(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->read->state != READ_DONE);
    const int another = read_another(core, op->read);
    if (another < 0) {
        return false;
    }
    core->counters.speculative_reads++;
    read_ask(core, op, (unsigned)another, false);
    return true;
}

/* Where all replicas are slow they have too much to do, and a race would only add to it. It is not
 * put off into the second half of the read's time. */
static bool race_is_early(const struct core *core, const struct coordinated_read *read)
{
    const int another = read_another(core, read);
    const uint64_t waited_ms = core->now_ms - read->begun_ms;
    const uint64_t step_ms = core->config.speculative_read_ms;
    if (another < 0 || waited_ms >= RACE_PATIENCE * step_ms ||
        waited_ms + step_ms > core->config.read_timeout_ms / 2) {
        return false;
    }
    const uint16_t node = partition_node(&core->cluster, &read->partition, (unsigned)another);
    return waited_ms < RACE_MEAN_FACTOR * core->cluster.peers[node].read_ms;
}

/* False: no replica is left. */
static bool read_race(struct core *core, struct coordinated_read *read)
{
    const int another = read_another(core, read);
    if (another < 0) {
        return false;
    }
    slow_replicas_note(core, read, (unsigned)another);
    if (retry_budget_take(&core->read_pace)) {
        if (op_is_traced(read->op)) {
            trace_speculation(core, read->op);
        }
        read_ask_another(core, read->op);
    }
    return true;
}

static void read_stalls(struct core *core, struct op *op);

void read_speculate(struct core *core)
{
    while (!list_is_empty(&core->speculation)) {
        struct coordinated_read *read =
            container_of(core->speculation.next, struct coordinated_read, awaiting);
        COLUMBA_ASSERT(read->op->state == OP_RUNNING && read->op->read == read);
        if (read->speculate_at_ms > core->now_ms) {
            return;
        }
        list_remove(&read->awaiting);
        if (!read->ballots && (race_is_early(core, read) || read_race(core, read))) {
            read_watch(core, read);
        } else {
            read_stalls(core, read->op);
        }
    }
}

uint64_t read_next_due_ms(const struct core *core)
{
    if (list_is_empty(&core->speculation)) {
        return UINT64_MAX;
    }
    return container_of(core->speculation.next, struct coordinated_read, awaiting)->speculate_at_ms;
}

static void answer_take(struct coordinated_read *read, unsigned position,
                        const struct message_rows *rows)
{
    struct read_answer *answer = &read->answers[position];
    COLUMBA_ASSERT((read->answered & bit_of(position)) == 0);
    *answer = (struct read_answer){.present = true,
                                   .is_digest = (read->digests & bit_of(position)) != 0,
                                   .more = rows->more,
                                   .row_count = rows->row_count,
                                   .packed = rows->packed,
                                   .fingerprint = rows->fingerprint,
                                   .covers = rows->covers,
                                   .dead_until = rows->dead_until,
                                   .mark = rows->mark,
                                   .latest = rows->latest};
    answer->skipped_read = answer->is_digest && rows->digest.size == 0;
    if (answer->is_digest && !answer->skipped_read) {
        COLUMBA_ASSERT(rows->digest.size == sizeof(answer->digest)); /* peer_rows_check */
        memcpy(answer->digest, rows->digest.data, sizeof(answer->digest));
    }
    read->answered |= bit_of(position);
    COLUMBA_ASSERT((read->answered & ~read->asked) == 0);
    read->has_channels = read->has_channels || rows->has_channels;
}

/* True: all replicas must be asked again, so that each forgets its fingerprint. A repeated write
 * would otherwise keep their sums apart for ever. */
static bool mismatch_note(struct core *core, struct coordinated_read *read)
{
    const uint64_t expected = answer_with_rows(read)->fingerprint;
    bool is_unconfirmed = false;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const struct read_answer *answer = &read->answers[i];
        is_unconfirmed |=
            answer->present && answer->skipped_read && answer->fingerprint != expected;
    }
    core->counters.fingerprint_retries += is_unconfirmed;
    core->counters.digest_mismatches += !is_unconfirmed;
    if (!is_unconfirmed || expected == FINGERPRINT_UNKNOWN) {
        return false;
    }
    read->query.flags |= READ_FINGERPRINTS_DIFFERED;
    return true;
}

/* Second round: whole rows from everybody who answered with a digest, or from all. False: those who
 * answered with whole rows are enough, and nobody needs to be waited for. */
static bool read_in_full(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    const bool asks_all = mismatch_note(core, read);
    read->may_decline = 0;
    sm_move(&read->state, moves, READ_ASKING_IN_FULL);
    op_phase_next(op);
    uint16_t again = 0;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        if (read->answers[i].present && (read->answers[i].is_digest || asks_all)) {
            read->answers[i].present = false;
            again |= bit_of(i);
        }
    }
    read->answered &= (uint16_t)~again;
    read->asked = read->answered;
    read->awaited = 0;
    if (consistency_is_met(&read->plan, read->answered)) {
        return false;
    }
    read_watch(core, read);
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        if ((again & bit_of(i)) != 0) {
            read_ask(core, op, i, false);
        }
    }
    return true;
}

static void read_repaired_enough(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->read->state == READ_REPAIRING);
    if (consistency_is_met(&op->read->plan, op->read->current)) {
        read_end(core, op, COLUMBA_OK, op->read->current);
    }
}

static void repair_send(struct core *core, struct op *op, unsigned position, struct slice packed)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(packed.size > 0 && read->answers[position].present);
    COLUMBA_ASSERT(read->state == READ_REPAIRING);
    op->answered = read_answered;
    read->repaired |= bit_of(position);
    read->awaited |= bit_of(position);
    const uint16_t node = partition_node(&core->cluster, &read->partition, position);
    const struct message_write write = {.packed = packed,
                                        .is_repair = true,
                                        .is_hint = node == core->config.self &&
                                                   (read->query.flags & READ_FROM_ALL) != 0,
                                        .reserve = read->reserve};
    mail_ask(core, node, op_reference(op), write_message(core, &read->partition, &write));
}

static void read_merge_answers(struct core *core, struct op *op);

/* Somebody goes on sending bodies, or a replica takes none. */
static void read_give_up(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    if (!read->ballots || !read->shows_undecided) {
        read_fail(core, op, ERR_UNAVAILABLE);
        return;
    }
    read->is_last_round = true;
    read_merge_answers(core, op);
}

/* Whole rows from everybody, anew: somebody has voted meanwhile. */
static void read_again(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(read->state == READ_REPAIRING); /* somebody was given something */
    if (++read->rounds > READ_ROUNDS_MAX) {
        read_give_up(core, op);
        return;
    }
    sm_move(&read->state, moves, READ_ASKING_IN_FULL);
    op_phase_next(op);
    uint16_t alive = partition_alive(&core->cluster, &read->partition);
    read->asked = read->awaited = read->answered = read->failed = 0;
    read->repaired = read->current = 0;
    read->ballots = false;
    read_watch(core, read);
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        read->answers[i].present = false;
        if ((alive & bit_of(i)) != 0) {
            read_ask(core, op, i, false);
        }
    }
}

/* Bodies of one id differ, and the answers do not tell which one a quorum holds. True: answers are
 * under way that may; false: nobody who can be reached could say more. */
static bool read_decides(struct core *core, struct op *op, const struct read_merged *merged)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(merged->undecided > 0);
    if (read->is_last_round) {
        return false;
    }
    bool asked_more = false;
    while (read_ask_another(core, op)) {
        asked_more = true;
    }
    if (asked_more || (read->awaited & (uint16_t)~read->repaired) != 0) {
        read->waits_to_decide = true; /* who has not answered may decide it */
        read_watch(core, read);
        return true;
    }
    sm_move(&read->state, moves, READ_REPAIRING);
    op_phase_next(op);
    read->current = read->repaired = read->awaited = 0;
    read->ballots = true;
    read_watch(core, read);
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        if (merged->ballots[i].size > 0) {
            repair_send(core, op, i, merged->ballots[i]);
        }
    }
    return read->awaited != 0;
}

/* Also again, when one more replica has answered meanwhile: what it lacks or has is seen to. One
 * whose answer was under way may be asked anew. */
static void read_repair(struct core *core, struct op *op, const struct read_merged *merged)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(merged->undecided == 0 || read->shows_undecided);
    sm_move(&read->state, moves, READ_REPAIRING);
    op_phase_next(op);
    read->current = read->repaired = read->awaited = 0;
    read->asked = read->answered | read->failed;
    read->ballots = false;
    read_watch(core, read);
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        if (!read->answers[i].present) {
            continue;
        }
        if (merged->repairs[i].size > 0) {
            repair_send(core, op, i, merged->repairs[i]);
        } else {
            read->current |= bit_of(i);
        }
    }
    read_repaired_enough(core, op);
}

static void read_merge_answers(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    if ((read->query.flags & READ_BY_ACTIVITY) != 0 || read->query.passes != 0) {
        read->differs = true;
        read_end(core, op, COLUMBA_OK, read->answered);
        return;
    }
    COLUMBA_ASSERT(consistency_is_met(&read->plan, read->answered));
    struct read_merged merged;
    read->waits_to_decide = false;
    unsigned quorum = consistency_quorum_settled(core->cluster.topology, read->partition.replicas);
    enum columba_error error = read_merge(read, quorum, &op->arena, &merged);
    if (error != COLUMBA_OK) {
        read_fail(core, op, error);
        return;
    }
    if (merged.undecided > 0 && read_decides(core, op, &merged)) {
        return;
    }
    if (merged.undecided > 0 && !read->shows_undecided) {
        /* The one that could decide is down. */
        read_end(core, op, ERR_UNAVAILABLE, partition_alive(&core->cluster, &read->partition));
        return;
    }
    core->counters.settled += merged.settled;
    core->counters.read_repairs += merged.repair_rows;
    read->repaired_rows += merged.repair_rows;
    read->packed = merged.packed;
    read->covers = merged.covers;
    read->was_merged = true;
    read->row_count = merged.row_count;
    read->more = merged.more;
    read_repair(core, op, &merged);
}

static bool read_try_deliver(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(read->state != READ_REPAIRING); /* it would be taken for current */
    const struct read_answer *rows = answer_with_rows(read);
    if (rows != NULL && !id_is_zero(&read->query.fingerprint_key)) {
        fingerprint_lack_note(core, read, rows);
    }
    if (rows == NULL || !answers_agree(read, rows)) {
        return false;
    }
    read->packed = rows->packed;
    read->covers = rows->covers;
    read->row_count = rows->row_count;
    read->more = rows->more;
    read_end(core, op, COLUMBA_OK, read->answered);
    return true;
}

static void read_disagree(struct core *core, struct op *op)
{
    if (answer_with_rows(op->read) == NULL) {
        return; /* only digests so far: the one asked for whole rows is slow */
    }
    if (op->read->state != READ_ASKING || !read_in_full(core, op)) {
        read_merge_answers(core, op);
    }
}

/* Once all have answered: did somebody vote? */
static void ballots_end(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(read->ballots && read->state == READ_REPAIRING);
    if (read->awaited != 0) {
        return;
    }
    if (read->current != 0) {
        read_again(core, op);
    } else {
        read_give_up(core, op);
    }
}

/* Nobody is left who could be asked in place of those who are silent. Where a level's replicas have
 * answered and only bodies that differ are to be decided, it goes on after a while as if the silent
 * ones were down. */
static void read_stalls(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    COLUMBA_ASSERT(list_is_empty(&read->awaiting));
    unsigned patience = read->shows_undecided ? DECISION_PATIENCE : DECISION_PATIENCE_STRICT;
    if (!read->ballots && !read->waits_to_decide) {
        return;
    }
    if (++read->stalls < patience) {
        read_watch(core, read);
        return;
    }
    read->stalls = 0;
    read->awaited = 0;
    if (read->ballots) {
        ballots_end(core, op);
    } else {
        read_merge_answers(core, op);
    }
}

/* Only as a last resort: a single full replica would otherwise spend its reserve on all that it
 * misses. False: the read has to fail. */
static bool read_again_from_reserve(struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    if (read->reserve != RESERVE_NONE || (read->query.flags & READ_FROM_ALL) != 0) {
        return false;
    }
    read->reserve = op->reserve != RESERVE_NONE ? op->reserve : RESERVE_FOR_READS;
    read_again(core, op);
    return true;
}

static void replica_failed(struct core *core, struct op *op, unsigned position,
                           enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    struct coordinated_read *read = op->read;
    read->failed |= bit_of(position);
    bool is_repair = (read->repaired & bit_of(position)) != 0;
    if (is_repair && error == ERR_ID_CONFLICT) {
        read_again(core, op); /* it has met another body since */
        return;
    }
    if (is_repair && read->ballots) {
        ballots_end(core, op); /* it takes none now */
        return;
    }
    uint16_t possible =
        (uint16_t)(partition_alive(&core->cluster, &read->partition) & ~read->failed);
    if (!consistency_is_possible(&read->plan, possible, NULL, NULL)) {
        if (!is_repair || error != ERR_DISK_FULL || !read_again_from_reserve(core, op)) {
            read_fail(core, op, error);
        }
        return;
    }
    if (!read_ask_another(core, op) && read->state == READ_ASKING_IN_FULL && read->awaited == 0 &&
        consistency_is_met(&read->plan, read->answered)) {
        read_merge_answers(core, op); /* nobody else will decide it */
    }
}

/* The replica is reloading its pending events. It has not failed: if the read turns out to need it,
 * as when the whole cluster starts, it is asked again and then responds when it can. */
static void replica_declined(struct core *core, struct op *op, unsigned position)
{
    struct coordinated_read *read = op->read;
    const uint16_t bit = bit_of(position);
    COLUMBA_ASSERT(read->state == READ_ASKING);
    uint16_t spare = partition_alive(&core->cluster, &read->partition) & ~read->asked;
    for (unsigned i = 0; i < read->plan.group_count; i++) {
        if ((read->plan.groups[i].members & bit) != 0) {
            spare &= read->plan.groups[i].members;
        }
    }
    read->may_decline &= (uint16_t)~bit;
    read->chosen &= (uint16_t)~bit;
    read->asked &= (uint16_t)~bit;
    read_ask(core, op, spare != 0 ? (unsigned)__builtin_ctz(spare) : position, false);
}

/* What has to wait for other answers must not point into this event's bytes. */
static bool answer_keep(struct op *op, unsigned position)
{
    struct read_answer *answer = &op->read->answers[position];
    COLUMBA_ASSERT(answer->present);
    return (answer->is_digest || op_keep(op, answer->packed, &answer->packed)) &&
           (answer->covers.size == 0 || op_keep(op, answer->covers, &answer->covers)) &&
           (answer->dead_until.size == 0 || op_keep(op, answer->dead_until, &answer->dead_until));
}

static void rows_answered(struct core *core, struct op *op, unsigned position,
                          const struct message_rows *rows)
{
    struct coordinated_read *read = op->read;
    answer_take(read, position, rows);
    bool is_met = consistency_is_met(&read->plan, read->answered);
    bool is_repairing = read->state == READ_REPAIRING;
    if (is_met && !is_repairing && read_try_deliver(core, op)) {
        return;
    }
    if (!answer_keep(op, position)) {
        read_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    if (is_met) {
        read_disagree(core, op);
    }
}

/* Rows of another node are what was asked for, and such as replicas take: else what they say would
 * be written to the others. */
static enum columba_error rows_check(const struct core *core, const struct message *message,
                                     const struct message_read *query, bool is_own)
{
    struct packed_reader reader;
    struct packed_row row;
    enum columba_error error = peer_rows_check(message, query, is_own);
    if (error != COLUMBA_OK || is_own || query->table != TABLE_CONVERSATION) {
        return error;
    }
    packed_reader_init(&reader, message->rows.packed);
    while (packed_reader_next(&reader, &row)) {
        if (clock_doubts_row(core, &row)) {
            return ERR_BAD_ANSWER;
        }
    }
    return COLUMBA_OK;
}

static void read_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    struct coordinated_read *read = op->read;
    int position = partition_position(&core->cluster, &read->partition, node);
    uint16_t bit = position < 0 ? 0 : bit_of((unsigned)position);
    if ((read->awaited & bit) == 0) {
        return; /* never asked, or it has answered already */
    }
    read->awaited &= (uint16_t)~bit;
    if ((read->may_decline & bit) != 0 && message->type == MESSAGE_ROWS &&
        message->rows.error == ERR_STARTING) {
        replica_declined(core, op, (unsigned)position);
        return;
    }
    if (read->state == READ_ASKING && (read->chosen & bit) != 0) {
        struct peer *peer = &core->cluster.peers[node];
        peer->read_ms = (7 * peer->read_ms + core->now_ms - read->begun_ms) / 8;
    }
    bool is_repair = (read->repaired & bit) != 0;
    struct message_read query = read->query;
    query.flags |= (read->digests & bit) != 0 ? READ_DIGEST : 0;
    enum columba_error error = is_repair
                                   ? peer_written(message).error
                                   : rows_check(core, message, &query, node == core->config.self);
    if (error == ERR_DISK_FULL && is_repair && !read->ballots &&
        (query.flags & READ_FROM_ALL) != 0 && node != core->config.self) {
        read->leaves_behind = true; /* it has had its say, and no client is shown the result */
        error = COLUMBA_OK;
    }
    if (error != COLUMBA_OK) {
        replica_failed(core, op, (unsigned)position, error);
    } else if (is_repair && read->ballots) {
        read->current |= bit;
        ballots_end(core, op);
    } else if (is_repair) {
        read->current |= bit;
        read_repaired_enough(core, op);
    } else {
        rows_answered(core, op, (unsigned)position, &message->rows);
    }
}

/* Another one for each read, and not to be guessed: else a member could send two bodies of one
 * digest to two replicas, and they would stay apart. */
static uint64_t digest_key(struct core *core)
{
    uint64_t count = ++core->digest_keys;
    return XXH3_64bits_withSeed(&count, sizeof(count), core->config.seed);
}

/* The operation may outlive the slices the query came with. */
static bool read_query_keep(struct core *core, struct op *op, const struct message_read *query)
{
    struct coordinated_read *read = op->read;
    read->query = *query;
    read->query.flags &= ~(READ_SHOWS_UNDECIDED | READ_IGNORES_WATERMARKS | READ_AS_SWEPT);
    read->query.topology_version = core->cluster.topology->version;
    read->query.partition_kind = read->partition.kind;
    read->query.partition = read->partition.id;
    read->query.digest_key = digest_key(core);
    if (fingerprint_covers_query(query)) {
        read->query.fingerprint_key = fingerprints_key_obtain(core);
    }
    if (query->table == TABLE_MESSAGE && query->passes == 0) {
        read->query.unix_ms = clock_over_for_all_ms(core);
    }
    return op_keep_bounds(op, &read->query);
}

static bool read_make(struct core *core, struct op *op, const struct partition *partition,
                      const struct message_read *query)
{
    unsigned answers = partition->replicas->count + (op->hands_on ? 1u : 0u);
    size_t size = sizeof(*op->read) + answers * sizeof(op->read->answers[0]);
    op->read = op_allocate(op, size);
    if (op->read == NULL) {
        return false;
    }
    op->read->op = op;
    op->read->shows_undecided = (query->flags & READ_SHOWS_UNDECIDED) != 0;
    op->read->is_as_swept = (query->flags & READ_AS_SWEPT) != 0;
    op->read->partition = *partition;
    list_init(&op->read->awaiting);
    if (!read_query_keep(core, op, query)) {
        op->read = NULL;
    }
    return op->read != NULL;
}

/* This node is asked besides those that the level needs, like one that is being given the range:
 * what only it has is written to them, and it has no say in which of two bodies stays. False: no
 * memory. */
static bool read_former_too(const struct core *core, struct op *op)
{
    struct coordinated_read *read = op->read;
    int former = partition_former_position(&core->cluster, &read->partition);
    if (former < 0 || read->plan.group_count == DATACENTERS_MAX) {
        return true;
    }
    struct replica_set *replicas = op_allocate(op, sizeof(*replicas));
    if (replicas == NULL) {
        return false;
    }
    *replicas = *read->partition.replicas;
    read->plan.groups[read->plan.group_count++] =
        (struct consistency_group){.members = bit_of(replicas->count), .needed = 1};
    read->plan.needed++;
    replicas->node[replicas->count] = replicas->node[former];
    replicas->count++;
    replicas->former = 0;
    read->partition.replicas = replicas;
    return true;
}

/* A partition's only replica is a quorum, but by a wrong clock it would hide live messages or show
 * expired ones. A client that names ONE accepts that. */
static bool expiry_is_unknown(const struct core *core, struct op *op, enum consistency level)
{
    if (op->connection == 0 || op->connection == CONNECTION_OWN || level == CONSISTENCY_ONE ||
        level == CONSISTENCY_LOCAL_ONE || !clock_lacks_witness(core)) {
        return false;
    }
    op->status.text = slice_of_text(
        "too few nodes are up to confirm this node's clock: start more nodes, or read at ONE");
    return true;
}

void read_start_batched(struct core *core, struct op *op, const struct partition *partition,
                        const struct message_read *query, enum consistency level,
                        struct read_batch *batch, op_next *done)
{
    COLUMBA_ASSERT(op->read == NULL || op->read->state == READ_DONE); /* the one before is over */
    COLUMBA_ASSERT(query->table != 0 && query->limit_bytes > 0 &&
                   query->limit_bytes <= PAGE_MAX_BYTES);
    COLUMBA_ASSERT(query->limit_rows > 0 && query->limit_rows <= PAGE_MAX_ROWS);
    COLUMBA_ASSERT(query->keys.size <= READ_KEYS_MAX_BYTES); /* else no replica takes it */
    COLUMBA_ASSERT((query->flags & READ_DIGEST) == 0);       /* read_ask says who sends one */
    core->counters.reads++;
    op_stage_enter(core, op, STAGE_READ);
    op->status = (struct message_status){.error = COLUMBA_OK};
    if (!read_make(core, op, partition, query)) {
        op->status.error = ERR_NO_MEMORY;
        done(core, op);
        return;
    }
    struct coordinated_read *read = op->read;
    read->done = done;
    consistency_plan_init(&read->plan, core->cluster.topology, partition->replicas, level,
                          cluster_datacenter(&core->cluster));
    if (op->hands_on && !read_former_too(core, op)) {
        sm_move(&read->state, moves, READ_DONE);
        op->status.error = ERR_NO_MEMORY;
        done(core, op);
        return;
    }
    uint16_t alive = partition_alive(&core->cluster, &read->partition);
    if ((query->flags & READ_FROM_ALL) != 0) {
        uint8_t all = (uint8_t)__builtin_popcount(alive);
        read->plan = (struct consistency_plan){
            .group_count = 1, .needed = all, .groups = {{.members = alive, .needed = all}}};
    }
    if (op_is_traced(op)) {
        trace_plan(core, op, TRACE_READ, read->partition.replicas, level, read->plan.needed);
    }
    if (!consistency_is_possible(&read->plan, alive, &op->status.needed, &op->status.received) ||
        expiry_is_unknown(core, op, level)) {
        core->counters.unavailable++;
        sm_move(&read->state, moves, READ_DONE);
        op->status.error = ERR_UNAVAILABLE;
        done(core, op);
        return;
    }
    if (batch != NULL) {
        batch->digest_key = batch->digest_key != 0 ? batch->digest_key : read->query.digest_key;
        read->query.digest_key = batch->digest_key;
    }
    read->batch = batch;
    read_begin_asking(core, op, alive);
    read->batch = NULL;
}

void read_start(struct core *core, struct op *op, const struct partition *partition,
                const struct message_read *query, enum consistency level, op_next *done)
{
    read_start_batched(core, op, partition, query, level, NULL, done);
}
