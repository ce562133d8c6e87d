#include "node/core/coordinator/members/act.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "base/sort.h"
#include "node/core/coordinator/members/act_check.h"
#include "node/core/coordinator/members/act_rows.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/members/act_tell.h"
#include "node/core/coordinator/members/direct_blocks.h"
#include "node/core/coordinator/members/heir.h"
#include "node/core/coordinator/members/invitation.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/rejoin.h"
#include "node/core/coordinator/members/version_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/rows/file_check.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"
#include "proto/pair.h"

/* An act is judged so often by members that are newer than those before. */
#define ACT_TRIES_MAX 5u
/* So long after an attempt that some replicas took somebody may still ask for the same again. */
#define ACT_REPEATED_MS (10u * 60u * 1000u)
/* The newest messages by id, among which the highest stamp is looked for. */
#define LAST_SENT_ROWS 32u

/* Versions count in steps of as many as there can be nodes, and each node has a place of its own
 * between two: so no two acts have one version, whatever the clocks say. */
#define VERSION_STEP NODES_MAX
_Static_assert((VERSION_STEP & (VERSION_STEP - 1)) == 0, "the place of a node is in the low bits");

/* Where the newest version lies ahead of the clocks, these do not keep two attempts of one node
 * apart, of which the first lies on a replica that nobody reaches now: it would be taken for the
 * second, and nobody told of it. So it counts on by as many steps as chance will have it. */
#define STEPS_AHEAD_MAX 1024u

static uint64_t steps_above(const struct core *core, uint64_t seen, uint64_t stamp)
{
    if (stamp >= seen) {
        return 1;
    }
    return 1 + XXH3_64bits_withSeed(&stamp, sizeof(stamp), core->config.seed) % STEPS_AHEAD_MAX;
}

/* Above what was seen, and above all that this node's clock ever said. Above what the fastest clock
 * says, too: an attempt by that one may lie on a replica that nobody reaches now, and must not undo
 * this act when it comes through. 0: there is none above what a replica told. */
static uint64_t version_above(struct core *core, uint64_t seen)
{
    const struct cluster *cluster = &core->cluster;
    const uint64_t before_start = clock_stamp_before_start(core);
    seen = seen > before_start ? seen : before_start;
    uint64_t stamp = clock_stamp_fastest(core);
    uint64_t above = stamp > seen ? stamp : seen;
    uint64_t steps = steps_above(core, seen, stamp);
    if (above / VERSION_STEP > UINT64_MAX / VERSION_STEP - steps) {
        return 0;
    }
    uint64_t version =
        (above / VERSION_STEP + steps) * VERSION_STEP + cluster->peers[cluster->self].position;
    COLUMBA_ASSERT(version > seen && version > stamp);
    if (stamp >= seen) {
        core->hlc.last = version; /* what is sent from here on is stamped above it */
    }
    return version;
}

/* ---- written, and told ---- */

/* Whoever comes into a channel is told so, and follows it from then on. An act that made it one is
 * told to all its members: what they are told is found out with them (coordinator/fanout.c). */
static void channel_tell(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->version != 0);   /* 0 would stand for all members */
    COLUMBA_ASSERT(op->connection == 0); /* answered first */
    struct fanout_order order = {.kind = HAPPENED_CHANNEL,
                                 .conversation = act->conversation,
                                 .message = act_id_of_version(act->version),
                                 .sender = act->actor};
    struct id *users =
        act->was_channel ? op_allocate(op, (act->subject_count + 1) * sizeof(*users)) : NULL;
    for (uint32_t i = 0; users != NULL && i < act->subject_count; i++) {
        if (act_changes(act, &act->subjects[i])) {
            users[order.user_count++] = act->subjects[i].user;
        }
    }
    if (users != NULL) {
        order.kind = HAPPENED_JOINED;
        order.is_channel = true;
        order.users = users;
    }
    fanout_begin(core, op, &order, NULL);
}

static void turn_end(struct core *core, struct op *op)
{
    op->ending = NULL;
    latch_release(core, &op->act->turn);
}

/* What has waited for long is refused as it was: its asker may have asked for the opposite since.
 */
static void turn_begin(struct core *core, struct op *op)
{
    op->ending = turn_end;
    if (core->now_ms > op->act->waits_until_ms) {
        op_finish(core, op);
    } else {
        act_begin(core, op);
    }
}

/* False: too many wait. */
static bool turn_await(struct core *core, struct op *op)
{
    /* Not the conversation's own latch, which this node's replica takes for what it writes. */
    struct id latch = op->act->conversation;
    latch.bytes[0] ^= 0xffu;
    op->act->waits_until_ms = core->now_ms + core->config.write_timeout_ms;
    return latch_take(core, &op->act->turn, op, &latch, turn_begin);
}

/* Others changed the members since they were read: it is judged anew. False: often enough, or
 * nobody waits for it any more. */
static bool act_again(struct core *core, struct op *op)
{
    struct act *act = op->act;
    COLUMBA_ASSERT(op->status.error == ERR_STALE_MEMBERS);
    const bool is_awaited = op->connection != 0 || (act->only_confirms && op->ending != NULL);
    if (!is_awaited || ++act->tries > ACT_TRIES_MAX) {
        return false;
    }
    op->may_be_applied = op->may_be_applied || op->status.outcome_unknown;
    act->rows_after = (struct id){{0}};
    act->is_empty = false;
    act->blocked_member_stamp = 0;
    act->direct = NULL;
    act->absent = NULL;
    act->heir = (struct act_subject){.name = {0}};
    if (op->ending == NULL) {
        return turn_await(core, op);
    }
    act_begin(core, op);
    return true;
}

static void write_ended(struct core *core, struct op *op)
{
    members_cache_drop(&core->members, &op->act->conversation);
    if (op->status.error != COLUMBA_OK) {
        (void)act_note(core, op, op->status); /* else it stands there as one that was made */
    }
}

/* False: it failed, and the operation is over, or it is made anew. */
static bool act_answer(struct core *core, struct op *op)
{
    op->act->is_stored = op->status.error == COLUMBA_OK;
    enum columba_error error = op->status.error;
    COLUMBA_ASSERT(op->act->version != 0); /* act_write refuses it else */
    write_ended(core, op);
    if (error == ERR_STALE_MEMBERS && act_again(core, op)) {
        return false;
    }
    if (op->ending == turn_end) {
        turn_end(core, op);
    }
    op_reply_status(core, op);
    if (error != COLUMBA_OK) {
        /* What some replicas may have stored is in their outboxes. */
        op_end(core, op);
    }
    return error == COLUMBA_OK;
}

static void channel_written(struct core *core, struct op *op)
{
    if (act_answer(core, op)) {
        rejoin_catch_up(core, op, channel_tell);
    }
}

/* Replicas do not judge by 0. By 1, which is below every version, they refuse to make anew what a
 * rival has made since it was looked for. */
static uint64_t version_judged_on(const struct op *op)
{
    return !op->load->found && !pair_is_named(op->act->name) ? 1 : op->load->version;
}

static void act_write(struct core *core, struct op *op, const struct act_outcome *outcome,
                      uint8_t outbox_kind, enum consistency level, op_next *done)
{
    struct act *act = op->act;
    if (act->version == 0) {
        op_refuse(core, op, ERR_CORRUPT, "the conversation has run out of membership versions");
        return;
    }
    struct message_write write = {.packed = act_pack(core, op, outcome),
                                  .is_import = act_is_of_the_past(act),
                                  .has_outbox = outbox_kind != 0,
                                  .outbox_kind = outbox_kind,
                                  .outbox_message = act_id_of_version(act->version),
                                  .outbox_sender = act->actor,
                                  .membership_version = version_judged_on(op)};
    COLUMBA_ASSERT(act->version > op->load->version);
    COLUMBA_ASSERT(outcome->is_channel || !outcome->becomes_channel);
    /* Whoever takes it over reads its record. */
    COLUMBA_ASSERT((outbox_kind == HAPPENED_ACT) == act->is_told);
    if (write.packed.size == 0 ||
        !act_note(core, op, (struct message_status){.error = COLUMBA_OK})) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    write_start(core, op, &partition, &write, level, done);
}

static void record_tell(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(op->connection == 0); /* answered first */
    if (!act->is_told) {
        op_end(core, op);
        return;
    }
    struct act_record record;
    if (!act_record_make(op, act, &record)) {
        op_end(core, op); /* it stays in the outboxes */
        return;
    }
    act_tell(core, op, &act->conversation, act->version, &record, NULL);
}

static void group_tell(struct core *core, struct op *op)
{
    rejoin_catch_up(core, op, record_tell);
}

/* Others added members at the same time, and together they made it too large for a group. */
static void size_read(struct core *core, struct op *op)
{
    struct act *act = op->act;
    const struct members_load *load = op->load;
    COLUMBA_ASSERT(act->kind == ACT_ADD); /* nothing else makes a group larger */
    if (op->status.error != COLUMBA_OK || !load->is_channel || load->channel_since != 0) {
        group_tell(core, op);
        return;
    }
    struct act_outcome outcome = {.becomes_channel = true, .is_channel = true};
    act->subject_count = 0;
    act->is_told = false;
    act->was_channel = false;
    act->version = version_above(core, load->version);
    act_write(core, op, &outcome, HAPPENED_CHANNEL, level_writes(core, &act->conversation),
              channel_written);
}

static void owner_look(struct core *core, struct op *op);

static void heir_written(struct core *core, struct op *op)
{
    struct act *act = op->act;
    write_ended(core, op);
    if (op->status.error == ERR_STALE_MEMBERS && ++act->tries <= ACT_TRIES_MAX) {
        act->subject_count = 0;
        act->is_told = false; /* what a replica took of it is in its outbox */
        owner_look(core, op);
    } else {
        act->owner_known(core, op);
    }
}

/* Two owners who left at the same time counted on each other: the conversation is handed on by an
 * act of its own. */
static void owner_looked(struct core *core, struct op *op)
{
    struct act *act = op->act;
    if (op->status.error != COLUMBA_OK || act->has_owner || id_is_zero(&act->heir.user)) {
        act->owner_known(core, op);
        return;
    }
    uint64_t seen = op->load->version > act->version ? op->load->version : act->version;
    act->kind = ACT_ROLE;
    act->is_erasure = false;
    act->role = MEMBER_OWNER;
    act->by = slice_of(NULL, 0);
    act->subjects[0] = act->heir; /* in the place of who gave it up */
    act->subject_count = 1;
    act->heir = (struct act_subject){.name = {0}};
    act->is_told = true;
    act->version = version_above(core, seen);
    const struct act_outcome outcome = {.is_channel = op->load->is_channel};
    act_write(core, op, &outcome, HAPPENED_ACT, level_writes(core, &act->conversation),
              heir_written);
}

static void owner_version_read(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK) {
        heir_look(core, op, owner_looked);
    } else {
        op->act->owner_known(core, op);
    }
}

/* The version first: no replica takes what is judged by the one from before the write. */
static void owner_look(struct core *core, struct op *op)
{
    const struct id *conversation = &op->act->conversation;
    COLUMBA_ASSERT(op->connection == 0 && op->act->takes_owner);
    members_load(core, op, conversation, level_reads(core, conversation), owner_version_read);
}

void act_owner_seek(struct core *core, struct op *op, const struct id *conversation, op_next *next)
{
    struct act *act = op_allocate(op, sizeof(*act));
    struct act_subject *heir = op_allocate(op, sizeof(*heir));
    if (act == NULL || heir == NULL) {
        op->status.error = ERR_NO_MEMORY;
        next(core, op);
        return;
    }
    *act = (struct act){
        .conversation = *conversation, .subjects = heir, .takes_owner = true, .owner_known = next};
    op->act = act;
    owner_look(core, op);
}

/* Where that could not be found out the act stays in the outboxes: who takes it over looks. */
static void tell_if_owned(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? group_tell : op_end)(core, op);
}

/* Who adds near the limit, and who takes an owner away, looks again after the write. */
static void group_written(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    uint32_t known = op->load->count + act->subject_count;
    if (!act_answer(core, op)) {
        return;
    }
    if (act->takes_owner) {
        owner_look(core, op);
    } else if (act->kind == ACT_ADD && known > core->config.fanout_members_max / 2) {
        members_load(core, op, &act->conversation, level_reads(core, &act->conversation),
                     size_read);
    } else {
        group_tell(core, op);
    }
}

static void act_written(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op->act->written(core, op);
        return;
    }
    direct_blocks_update(core, op, act_begin);
}

/* An earlier attempt may have ended between its write and the second look at the blocks. */
static void act_finish_unwritten(struct core *core, struct op *op)
{
    op->act->written = op_finish;
    direct_blocks_update(core, op, act_begin);
}

/* ---- what it makes of the conversation ---- */

static uint32_t members_after(const struct act *act, const struct members_load *load)
{
    uint32_t count = load->count;
    for (uint32_t i = 0; act->kind == ACT_ADD && i < act->subject_count; i++) {
        count += act_changes(act, &act->subjects[i]) ? 1 : 0;
    }
    return count;
}

static uint8_t kind_by_members(const struct core *core, uint32_t count)
{
    if (count > core->config.fanout_members_max) {
        return KIND_BROADCAST;
    }
    return count <= 2 ? KIND_DIRECT : KIND_GROUP;
}

static struct act_outcome outcome_of(const struct core *core, const struct act *act,
                                     const struct members_load *load)
{
    uint32_t count = members_after(act, load);
    struct act_outcome outcome = {.is_new = !load->found};
    if (outcome.is_new) {
        outcome.kind = act->conversation_kind != 0 ? (uint8_t)act->conversation_kind
                                                   : kind_by_members(core, count);
    }
    /* Whoever takes the place of a user who has left does not inherit that user's block. */
    const bool drops_block = load->has_blocked && act->blocked_member_stamp == 0;
    const bool outgrows = count > 2 || (drops_block && count > load->count);
    if ((outcome.is_new ? outcome.kind : load->kind) == KIND_DIRECT && outgrows) {
        outcome.kind = KIND_GROUP;
    }
    outcome.is_channel = load->is_channel || outcome.kind == KIND_BROADCAST ||
                         count > core->config.fanout_members_max;
    outcome.becomes_channel = outcome.is_channel && load->channel_since == 0;
    return outcome;
}

static uint64_t newest_seen(const struct act *act, const struct members_load *load)
{
    uint64_t newest = load->version > act->last_sent ? load->version : act->last_sent;
    newest = act->call.stamp > newest ? act->call.stamp : newest;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        uint64_t its = act->subjects[i].was.newest;
        newest = its > newest ? its : newest;
    }
    return newest;
}

static void promise_written(struct core *core, struct op *op)
{
    struct act *act = op->act;
    members_cache_drop(&core->members, &act->conversation);
    op->status.outcome_unknown = false; /* nothing of the act is written */
    if (op->status.error == COLUMBA_OK) {
        op->load->version = act->version - VERSION_STEP;
        act->promised(core, op);
    } else if (op->status.error != ERR_STALE_MEMBERS || !act_again(core, op)) {
        op_finish(core, op);
    }
}

/* Gives the act its version, after a promise where it needs one. The version is exactly one step
 * above the promise, so that acts are in the order of their promises. */
static void version_take(struct core *core, struct op *op, op_next *next)
{
    struct act *act = op->act;
    const uint64_t promise = version_above(core, newest_seen(act, op->load));
    act->version = promise;
    if (!act->needs_promise || !op->load->found || promise == 0 ||
        promise > UINT64_MAX - VERSION_STEP) {
        next(core, op);
        return;
    }
    uint8_t *bytes = op_allocate(op, VERSION_ROW_BYTES);
    if (bytes == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    act->version = promise + VERSION_STEP;
    act->promised = next;
    if (core->hlc.last == promise) {
        core->hlc.last = act->version;
    }
    struct writer packed = writer_of(bytes, VERSION_ROW_BYTES);
    version_row_write(&packed, promise);
    struct message_write write = {.packed = writer_done(&packed),
                                  .membership_version = op->load->version};
    const struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &act->conversation),
                promise_written);
}

static void change_write(struct core *core, struct op *op)
{
    struct act *act = op->act;
    COLUMBA_ASSERT(op->load->found || act->creates);
    struct act_outcome outcome = outcome_of(core, act, op->load);
    bool tells_channel = outcome.is_channel && act->kind == ACT_ADD;
    /* What is made by nobody in person, an import say, is told by its first message. */
    act->is_told = !tells_channel && !(outcome.is_new && act->by.size == 0);
    act->is_told = act->is_told && !act_only_bans(act);
    act->takes_owner = act->takes_owner || heir_is_needed(act);
    act->was_channel = outcome.is_new || !outcome.becomes_channel;
    act->reads_from = op->load->history == HISTORY_FROM_JOINING ? act->version : 0;
    act->written = tells_channel ? channel_written : group_written;
    act_write(core, op, &outcome,
              tells_channel  ? HAPPENED_CHANNEL
              : act->is_told ? HAPPENED_ACT
                             : 0,
              level_for_writing(core, op, &act->conversation), act_written);
}

static void act_carry_out(struct core *core, struct op *op)
{
    version_take(core, op, change_write);
}

/* ---- judged ---- */

/* The last owner hands the conversation on by leaving it, not by giving up the role. */
static void heir_known(struct core *core, struct op *op)
{
    struct act *act = op->act;
    COLUMBA_ASSERT(heir_is_needed(act));
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (act->kind == ACT_ROLE && !act->has_owner) {
        const struct act_verdict last = {
            .error = ERR_NOT_ALLOWED,
            .text = "the last owner cannot step down: make another member an owner first"};
        act_refuse(core, op, &last);
    } else {
        if (act->has_owner) {
            act->heir = (struct act_subject){.name = {0}};
        }
        act_carry_out(core, op);
    }
}

/* It was an attempt that a minority took, perhaps, and came through since: coordinators that loaded
 * the members in between know a later version and not this. Or it came through by this very read,
 * while another act, which was judged without it, is on its way to the others. */
static bool may_be_missed(const struct core *core, const struct act *act,
                          const struct members_load *load)
{
    uint64_t newest = 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        uint64_t its = act->subjects[i].was.newest;
        newest = its > newest ? its : newest;
    }
    return (newest < load->version || load->differs) &&
           hlc_unix_ms(newest) + ACT_REPEATED_MS > core->unix_ms;
}

static void version_written(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK && op->act->absent != NULL) {
        const struct act_verdict verdict = act_judge(op->act);
        write_ended(core, op);
        act_refuse(core, op, &verdict);
        return;
    }
    if (!act_answer(core, op)) {
        return;
    }
    if (op->act->takes_owner) {
        owner_look(core, op);
    } else {
        op_end(core, op);
    }
}

static void confirmation_write(struct core *core, struct op *op)
{
    struct act *act = op->act;
    const struct act_outcome outcome = {.is_channel = op->load->is_channel};
    act->is_told = false;
    act->written = version_written;
    act_write(core, op, &outcome, 0, level_for_writing(core, op, &act->conversation), act_written);
}

/* Nothing but traces and a version, above which everybody reads the members anew. */
static void act_confirm(struct core *core, struct op *op)
{
    version_take(core, op, confirmation_write);
}

static void last_sent_read(struct core *core, struct op *op)
{
    struct act *act = op->act;
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        /* Half of what replicas accept of a version: their clocks differ from this one. */
        if (row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp > act->last_sent &&
            hlc_unix_ms(cell.timestamp) < core->unix_ms + VERSION_AHEAD_MAX_MS / 2) {
            act->last_sent = cell.timestamp;
        }
    }
    act_carry_out(core, op);
}

/* A new member reads what is stamped above the act's version. Hybrid clocks order the two only
 * while they are within seconds of each other, so the version goes above the newest messages. */
static void last_sent_ask(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    if (act->kind != ACT_ADD || op->load->history != HISTORY_FROM_JOINING) {
        act_carry_out(core, op);
        return;
    }
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .limit_rows = LAST_SENT_ROWS,
                                       .limit_bytes = PAGE_MAX_BYTES,
                                       .flags = READ_SHOWS_UNDECIDED};
    struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &act->conversation),
               last_sent_read);
}

static void blocks_known(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? last_sent_ask : op_finish)(core, op);
}

static void blocks_ask(struct core *core, struct op *op)
{
    direct_blocks_read(core, op, blocks_known);
}

/* Of a channel not all members are loaded, so this is only a reason to look. An actor is a member.
 */
static bool may_be_empty(const struct act *act, const struct members_load *load)
{
    return act->kind == ACT_ADD && act->by.size == 0 && !act->is_pair && load->count == 0;
}

/* The first user named becomes the owner of an empty conversation, as of a new one. */
static void emptiness_known(struct core *core, struct op *op)
{
    struct act *act = op->act;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    act->is_empty = id_is_zero(&act->heir.user);
    act->heir = (struct act_subject){.name = {0}};
    const struct act_subject *owner = act_subject_find(act, &act->owner);
    for (uint32_t i = 0; i < act->subject_count; i++) {
        act->is_empty = act->is_empty && !act->subjects[i].was.is_in;
        if (owner == NULL || !act_changes(act, owner)) {
            owner = &act->subjects[i]; /* an import does not bring back a user who left */
            act->owner = owner->user;
        }
    }
    invitations_check(core, op, blocks_ask);
}

static void change_decide(struct core *core, struct op *op)
{
    if (op->act->is_erasure && (op->act->is_pair || !op->act->subjects[0].was.is_in)) {
        op->act->kind = ACT_SET; /* nobody can be removed, but devices have the messages */
    }
    struct act_verdict verdict = act_judge(op->act);
    op->act->is_prompt = op->act->call.stamp != 0 && !call_is_held_up(core, &op->act->call);
    op->act->absent = verdict.error == ERR_NOT_A_MEMBER ? verdict.about : NULL;
    if (op->act->absent != NULL && act_needs_trace(op->act)) {
        act_confirm(core, op);
    } else if (verdict.error != COLUMBA_OK) {
        act_refuse(core, op, &verdict);
    } else if (!call_order_check(core, op, &op->act->call, act_replaced(op))) {
        op_finish(core, op);
    } else if (!verdict.changes && (act_needs_trace(op->act) || op->act->takes_owner ||
                                    may_be_missed(core, op->act, op->load))) {
        act_confirm(core, op);
    } else if (!verdict.changes) {
        act_finish_unwritten(core, op);
    } else if (heir_is_needed(op->act)) {
        heir_look(core, op, heir_known);
    } else if (may_be_empty(op->act, op->load)) {
        heir_look(core, op, emptiness_known);
    } else if (op->act->kind == ACT_SET) {
        act_check(core, op, act_carry_out);
    } else {
        invitations_check(core, op, blocks_ask);
    }
}

static void act_decide(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->load->found);
    switch (op->act->creates ? creation_match(core, op) : CREATION_JOINS) {
    case CREATION_IS_RETRY:
        op->act->subject_count = 0; /* whoever was removed since stays out */
        act_finish_unwritten(core, op);
        break;
    case CREATION_JOINS:
        change_decide(core, op);
        break;
    case CREATION_CONFLICTS:
        creation_refuse(core, op);
        break;
    }
}

/* ---- the rows of those whom it concerns ---- */

static bool member_keep(struct op *op, struct slice row, struct member_row *out)
{
    struct member_row member = member_row_read(row);
    struct slice name, reads;
    if (!op_keep(op, member.name, &name) || !op_keep(op, member.reads, &reads)) {
        return false;
    }
    member.name = name;
    member.reads = reads;
    *out = member;
    return op_keep(op, member.banned_name, &out->banned_name);
}

static bool row_take(struct op *op, const struct packed_row *row)
{
    struct act *act = op->act;
    struct id user;
    if (!id_from_slice(row->clustering, &user)) {
        return true;
    }
    struct act_subject *subject = act_subject_find(act, &user);
    bool kept = subject == NULL || member_keep(op, row->row, &subject->was);
    if (id_equal(&user, &act->actor)) {
        kept = kept && member_keep(op, row->row, &act->actor_was);
    }
    COLUMBA_ASSERT(id_compare(&act->rows_after, &user) < 0); /* each page gets further */
    act->rows_after = user;
    return kept;
}

static void rows_ask(struct core *core, struct op *op);

static void rows_read(struct core *core, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    bool kept = true;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    op->load->differs = op->load->differs || members_differ(op->read);
    packed_reader_init(&reader, op->read->packed);
    while (kept && packed_reader_next(&reader, &row)) {
        kept = row_take(op, &row);
    }
    if (!kept) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (op->read->more && op->read->row_count > 0) {
        rows_ask(core, op);
    } else {
        act_decide(core, op);
    }
}

static void key_put(const struct act *act, struct writer *keys, const struct id *user)
{
    if (id_compare(user, &act->rows_after) > 0) {
        writer_sized(keys, slice_of(user->bytes, ID_BYTES));
    }
}

/* The keys of the subjects and of the actor, ascending, behind the last row that was read; there
 * may be none. False: no memory. */
static bool keys_make(struct core *core, const struct act *act, struct slice *out_keys)
{
    size_t room = (act->subject_count + 1) * (size_t)(ID_BYTES + 1);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    if (buffer == NULL) {
        return false;
    }
    struct writer keys = writer_of(buffer, room);
    bool has_actor = act->by.size == 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        const struct id *user = &act->subjects[i].user;
        int order = has_actor ? -1 : id_compare(user, &act->actor);
        if (order > 0) {
            key_put(act, &keys, &act->actor);
        }
        has_actor = has_actor || order >= 0;
        key_put(act, &keys, user);
    }
    if (!has_actor) {
        key_put(act, &keys, &act->actor);
    }
    COLUMBA_ASSERT(!keys.failed);
    *out_keys = writer_done(&keys);
    return true;
}

static void rows_ask(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    struct message_read query = {
        .table = TABLE_MEMBER, .limit_rows = act->subject_count + 1, .limit_bytes = PAGE_MAX_BYTES};
    if (!keys_make(core, act, &query.keys)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (query.keys.size == 0) {
        act_decide(core, op);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &act->conversation);
    read_start(core, op, &partition, &query, level_for_loading(core, op, &act->conversation),
               rows_read);
}

/* ---- the beginning ---- */

/* Who has lost may be among the winner's members: that is known when these are written. */
static void name_claimed(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK) {
        act_carry_out(core, op);
    } else if (op->status.error != ERR_STALE_MEMBERS || !act_again(core, op)) {
        op_finish(core, op);
    }
}

/* Last, so that who is refused for something else takes no name. */
static void name_claim(struct core *core, struct op *op)
{
    creation_claim(core, op, name_claimed);
}

static void first_blocks_known(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        act_check(core, op, op->act->creation.claims_name ? name_claim : act_carry_out);
    }
}

static void creation_check(struct core *core, struct op *op)
{
    direct_blocks_read(core, op, first_blocks_known);
}

static void creation_begin(struct core *core, struct op *op)
{
    invitations_check(core, op, creation_check);
}

static void conversation_loaded(struct core *core, struct op *op)
{
    struct act *act = op->act;
    if (op->status.error != COLUMBA_OK || (act->only_confirms && !op->load->found)) {
        op_finish(core, op);
    } else if (act->only_confirms) {
        act_confirm(core, op);
    } else if (op->load->is_erased) {
        op_refuse(core, op, ERR_UNKNOWN_CONVERSATION,
                  "the conversation was erased, and its name cannot be used again");
    } else if (op->load->found) {
        act->is_pair = pair_is_named(op->load->name);
        act->may_add = op->load->may_add;
        act->encryption = op->load->encryption;
        act->has_other_title = !slice_equal(op->load->title, act->settings.title);
        act->has_blocked = op->load->has_blocked;
        if (act->kind == ACT_SET && act->settings.has_avatar) {
            file_check_schedule(core, &act->conversation, op->load->avatar, act->settings.avatar);
        }
        rows_ask(core, op);
    } else if (act->creates) {
        creation_check_predecessor(core, op, creation_begin);
    } else {
        op_refuse(core, op, ERR_UNKNOWN_CONVERSATION, NULL);
    }
}

void act_begin(struct core *core, struct op *op)
{
    struct act *act = op->act;
    COLUMBA_ASSERT(act != NULL && act->subject_count <= ACT_SUBJECTS_MAX);
    act->owner_known = tell_if_owned;
    members_load(core, op, &act->conversation, level_for_loading(core, op, &act->conversation),
                 conversation_loaded);
}

static int subject_compare(const void *a, const void *b)
{
    return id_compare(&((const struct act_subject *)a)->user,
                      &((const struct act_subject *)b)->user);
}

/* Whoever is named twice is one member. */
static void subjects_sort(struct act *act)
{
    sort_heap(act->subjects, act->subject_count, sizeof(*act->subjects), subject_compare);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        if (kept == 0 || !id_equal(&act->subjects[kept - 1].user, &act->subjects[i].user)) {
            act->subjects[kept++] = act->subjects[i];
        }
    }
    act->subject_count = kept;
    COLUMBA_ASSERT(kept < 2 ||
                   id_compare(&act->subjects[0].user, &act->subjects[kept - 1].user) < 0);
}

/* A backend's call without a time claims no place among other calls, and an import undoes none. */
void act_call_keep(const struct core *core, struct act *act, const struct event *event)
{
    act->call = call_time_of(core, event);
    act->needs_promise =
        (act->call.stamp != 0 || !id_is_zero(&event->request.user)) && !act_is_of_the_past(act);
}

bool act_actor_keep(struct op *op, struct act *act, struct slice by)
{
    if (by.size > 0) {
        act->actor = id_of_name_beside(&act->conversation, ID_USER, by);
    }
    return op_keep(op, by, &act->by);
}

bool act_subjects_keep(struct op *op, struct act *act, const struct message_member *members,
                       uint32_t count)
{
    COLUMBA_ASSERT(count <= ACT_SUBJECTS_MAX); /* their rows fit one write */
    act->subjects = arena_allocate_array(&op->arena, count + 1, sizeof(*act->subjects));
    act->subject_count = count;
    for (uint32_t i = 0; act->subjects != NULL && i < count; i++) {
        struct act_subject *subject = &act->subjects[i];
        *subject = (struct act_subject){
            .user = id_of_name_beside(&act->conversation, ID_USER, members[i].name)};
        if (!op_keep(op, members[i].name, &subject->name)) {
            return false;
        }
    }
    if (act->subjects != NULL) {
        subjects_sort(act);
    }
    return act->subjects != NULL;
}
