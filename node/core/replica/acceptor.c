#include "node/core/replica/acceptor.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "ring/document.h"

/* A ballot that this node judges. */
struct judging {
    struct message_ballot ballot;
    struct answer_to to;
    struct row_key key;
    struct latch_claim latch;
    struct message_vote vote;
};

static void vote_send(struct core *core, const struct answer_to *to,
                      const struct message_vote *vote)
{
    COLUMBA_ASSERT(vote->error == COLUMBA_OK || !vote->is_granted);
    struct message *message = effects_message(&core->effects, MESSAGE_VOTE);
    if (message != NULL) {
        message->vote = *vote;
    }
    mail_answer(core, to, message);
}

static void judging_end(struct core *core, struct op *op, enum columba_error error)
{
    struct judging *judging = op->request;
    COLUMBA_ASSERT(judging->ballot.step != BALLOT_READ || !judging->vote.is_granted);
    if (error != COLUMBA_OK) {
        judging->vote = (struct message_vote){.error = error};
    }
    vote_send(core, &judging->to, &judging->vote);
    latch_release(core, &judging->latch);
    op_end(core, op);
}

static void judging_durable(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(((const struct judging *)op->request)->vote.is_granted);
    judging_end(core, op, op->status.error == COLUMBA_OK ? COLUMBA_OK : ERR_SHUTTING_DOWN);
}

/* ---- the row ---- */

static void vote_fill(struct message_vote *vote, struct slice row, uint64_t forgotten)
{
    COLUMBA_ASSERT(vote->promised == 0 && vote->accepted == 0); /* it is judged once */
    struct cell cell;
    if (row_find(row, COLUMN_REGISTER_PROMISED, &cell)) {
        COLUMBA_ASSERT(cell.value.size == 8); /* the schema's */
        vote->promised = bytes_get_u64_be(cell.value.data);
    }
    if (row_find(row, COLUMN_REGISTER_STATE, &cell)) {
        vote->accepted = cell.timestamp;
        vote->state = cell.value;
    }
    /* A state that came from another replica. */
    vote->promised = vote->promised < vote->accepted ? vote->accepted : vote->promised;
    vote->promised = vote->promised < forgotten ? forgotten : vote->promised;
}

/* Into the open batch. */
static bool ballot_note(struct core *core, struct op *op)
{
    const struct judging *judging = op->request;
    const struct message_ballot *ballot = &judging->ballot;
    COLUMBA_ASSERT(ballot->step != BALLOT_READ);
    COLUMBA_ASSERT(ballot->number > 0); /* 0 stands for none */
    uint8_t number[8];
    bytes_put_u64_be(number, ballot->number);
    const struct cell promised = {.column = COLUMN_REGISTER_PROMISED,
                                  .value = slice_of(number, sizeof(number))};
    const struct cell state = {
        .column = COLUMN_REGISTER_STATE, .timestamp = ballot->number, .value = ballot->state};
    size_t size = 1 + cell_size(&promised) + cell_size(&state);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        return false;
    }
    struct row_writer row;
    row_writer_init(&row, buffer, size);
    row_writer_cell(&row, &promised);
    if (ballot->step == BALLOT_ACCEPT) {
        row_writer_cell(&row, &state);
    }
    struct key_bytes key = row_key_encode(&judging->key);
    return batch_write(core, EFFECT_MERGE, key_slice(&key), row_writer_done(&row));
}

/* ---- judging ---- */

static bool is_granted(const struct message_ballot *ballot, const struct message_vote *vote)
{
    COLUMBA_ASSERT(ballot->step != BALLOT_READ); /* a question asks for nothing */
    if (ballot->step == BALLOT_PREPARE) {
        return ballot->number > vote->promised;
    }
    return ballot->number >= vote->promised && ballot->number > vote->accepted;
}

static void row_ask(struct core *core, struct op *op);

/* A promise that the next one in line would break is not worth a sync. The vote then names that. */
static bool is_outbid(struct judging *judging)
{
    if (judging->ballot.step != BALLOT_PREPARE) {
        return false;
    }
    list_for_each(link, &judging->latch.waiting)
    {
        const struct latch_claim *claim = container_of(link, struct latch_claim, link);
        const struct judging *later = claim->op->request;
        if (claim->next == row_ask && later->ballot.step == BALLOT_PREPARE &&
            later->ballot.number > judging->ballot.number) {
            judging->vote.promised = later->ballot.number;
            return true;
        }
    }
    return false;
}

static void ballot_judge(struct core *core, struct op *op, struct slice row)
{
    struct judging *judging = op->request;
    struct message_vote *vote = &judging->vote;
    vote_fill(vote, row, core->ballots_from);
    if (judging->ballot.step == BALLOT_ACCEPT) {
        vote->state = slice_of(NULL, 0); /* the asker has one */
    }
    if (judging->ballot.step == BALLOT_READ || !is_granted(&judging->ballot, vote) ||
        is_outbid(judging)) {
        judging_end(core, op, COLUMBA_OK);
        return;
    }
    /* Meanwhile whoever knows no newer replicas may not be answered any more. */
    if (!cluster_takes(&core->cluster, judging->ballot.topology_version)) {
        judging_end(core, op, ERR_STALE_TOPOLOGY);
        return;
    }
    /* The row's bytes are gone with this step. */
    if (!batch_has_room(&core->batch) || !op_keep(op, vote->state, &vote->state) ||
        !ballot_note(core, op)) {
        judging_end(core, op, ERR_OVERLOADED);
        return;
    }
    vote->is_granted = true;
    vote->promised = judging->ballot.number;
    if (judging->ballot.step == BALLOT_ACCEPT) {
        vote->accepted = judging->ballot.number;
    }
    batch_wait_op(&core->batch, op, judging_durable);
}

static void row_read(struct core *core, struct op *op, const struct event *event)
{
    struct packed_reader reader;
    struct packed_row row = {.row = slice_of(NULL, 0)};
    if (event->read_done.error != COLUMBA_OK) {
        judging_end(core, op, event->read_done.error);
        return;
    }
    packed_reader_init(&reader, event->read_done.packed);
    packed_reader_next(&reader, &row);
    ballot_judge(core, op, row.row);
}

static void row_ask(struct core *core, struct op *op)
{
    const struct judging *judging = op->request;
    op->read_done = row_read;
    if (!effects_read_row(&core->effects, op_reference(op), &judging->key)) {
        judging_end(core, op, ERR_NO_MEMORY);
    }
}

/* ---- what may be asked ---- */

static bool ballot_is_valid(const struct message_ballot *ballot)
{
    switch (ballot->step) {
    case BALLOT_READ:
        return ballot->number == 0 && ballot->state.size == 0;
    case BALLOT_PREPARE:
        return ballot->number > 0 && ballot->number < BALLOT_END && ballot->state.size == 0;
    case BALLOT_ACCEPT:
        return ballot->number > 0 && ballot->number < BALLOT_END && ballot->state.size > 0 &&
               ballot->state.size <= REGISTER_STATE_MAX_BYTES;
    default:
        return false;
    }
}

static enum columba_error ballot_check(const struct core *core, const struct message_ballot *ballot,
                                       const struct partition *partition)
{
    if (core->mode == NODE_FAILED) {
        return ERR_SHUTTING_DOWN;
    }
    enum columba_error error = partition_check(&core->cluster, partition, ballot->topology_version);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (core->is_rebuilding) {
        return ERR_UNAVAILABLE; /* what it promised and accepted is not known to it */
    }
    if (!ballot_is_valid(ballot)) {
        return ERR_INVALID;
    }
    static const struct id ring = DOCUMENT_REGISTER;
    if (id_equal(&ballot->partition, &ring) && core_disk_allows(core, RESERVE_FOR_RING)) {
        return COLUMBA_OK;
    }
    return ballot->step != BALLOT_READ && core->disk_is_full ? ERR_DISK_FULL : COLUMBA_OK;
}

static bool judging_begin(struct core *core, const struct message_ballot *ballot,
                          const struct partition *partition, const struct answer_to *to)
{
    struct op *op = op_begin(core);
    struct judging *judging = op == NULL ? NULL : op_allocate(op, sizeof(*judging));
    if (judging != NULL) {
        op->request = judging;
        judging->ballot = *ballot;
        judging->to = *to;
        judging->key = (struct row_key){
            .token = partition->token, .partition = partition->id, .table = TABLE_REGISTER};
        bool is_kept = op_keep(op, ballot->state, &judging->ballot.state);
        if (is_kept && latch_take(core, &judging->latch, op, &partition->id, row_ask)) {
            return true;
        }
    }
    if (op != NULL) {
        op_end(core, op);
    }
    return false;
}

void replica_ballot(struct core *core, const struct message_ballot *ballot,
                    const struct answer_to *to)
{
    struct partition partition =
        partition_of(&core->cluster, ballot->partition_kind, &ballot->partition);
    enum columba_error error = ballot_check(core, ballot, &partition);
    if (error == COLUMBA_OK && !judging_begin(core, ballot, &partition, to)) {
        error = ERR_OVERLOADED;
    }
    if (error != COLUMBA_OK) {
        vote_send(core, to, &(struct message_vote){.error = error});
    }
}
