#include "node/core/task/repair/hint_replay.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/coordinator/hints.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/doubts.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/peer_status.h"
#include "node/core/replica/hint_entry.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "proto/codec.h"
#include "ring/token.h"

struct replay_row {
    uint64_t sequence;
    uint64_t unix_ms; /* 0: it cannot be read */
    uint32_t bytes;
    uint32_t messages;
};

/* A page; its bytes lie in the operation's arena. */
struct replay {
    uint16_t node;
    uint64_t last; /* the node's newest row when it was read … */
    bool sees_all; /* … and whether that was durable */
    bool is_read;
    bool gives_up;        /* its rows just go */
    struct reader rows;   /* that are not begun */
    struct reader frames; /* of the row that is being sent */
    struct replay_row begun[HINT_PAGE_ROWS];
    uint32_t begun_count;
    uint32_t failed_from; /* rows before this one have not failed */
    uint32_t under_way;
    bool has_failed;
};

/* One message of it that is under way, an operation of its own. */
struct replayed {
    op_ref replay;
    uint32_t row;
    /* Its tokens lie between these. */
    uint64_t first;
    uint64_t last;
};

static struct hint_target *target_of(struct core *core, const struct replay *replay)
{
    return &core->hints.targets[replay->node];
}

/* ---- the end of a page ---- */

/* Those in front of the first that failed, or was not sent to its end. */
static uint32_t rows_done(const struct replay *replay)
{
    COLUMBA_ASSERT(replay->begun_count > 0 || reader_left(&replay->frames) == 0);
    uint32_t whole = replay->begun_count - (reader_left(&replay->frames) > 0 ? 1 : 0);
    return whole < replay->failed_from ? whole : replay->failed_from;
}

static void rows_remove(struct core *core, const struct replay *replay)
{
    struct hint_target *target = target_of(core, replay);
    uint32_t done = rows_done(replay);
    const struct id *host = cluster_host_id(&core->cluster, replay->node);
    for (uint32_t i = 0; i < done; i++) {
        const struct replay_row *row = &replay->begun[i];
        struct key_bytes key = local_hint_key(host, row->sequence);
        /* Without memory it stays, and is sent again after the next start. */
        batch_write(core, EFFECT_REMOVE, key_slice(&key), slice_of(NULL, 0));
        target->from = row->sequence + 1;
        if (row->sequence > target->given_up) { /* else it does not count any more */
            hints_settle(core, replay->node, row->messages, row->bytes);
            target->kept.since_ms = row->unix_ms != 0 ? row->unix_ms : target->kept.since_ms;
        }
    }
}

static uint64_t pause_ms(const struct hint_target *target)
{
    uint64_t pause = (uint64_t)HINT_PAUSE_MS << (target->failures < 10 ? target->failures : 10);
    return pause < HINT_PAUSE_MAX_MS ? pause : HINT_PAUSE_MAX_MS;
}

static void replay_end(struct core *core, struct op *op)
{
    const struct replay *replay = op->request;
    struct hint_target *target = target_of(core, replay);
    COLUMBA_ASSERT(replay->under_way == 0 && core->hints.replays > 0);
    COLUMBA_ASSERT(target->replay == op_reference(op));
    rows_remove(core, replay);
    slow_start_extend(core, replay->node);
    target->replay = 0;
    core->hints.replays--;
    if (replay->has_failed) {
        target->pacer = pacer_at(core->now_ms + pause_ms(target));
        target->failures =
            (uint8_t)(target->failures < UINT8_MAX ? target->failures + 1 : UINT8_MAX);
    } else {
        target->failures = 0;
    }
    if (replay->gives_up && !replay->has_failed && replay->begun_count == 0) {
        target->from = target->given_up + 1;
    } else if (!replay->has_failed && replay->begun_count == 0) {
        target->pacer = pacer_at(core->now_ms + HINT_PAUSE_MS);
        if (replay->sees_all) {
            hints_emptied(core, replay->node, replay->last);
        }
    }
    core->hints.due_ms = core->now_ms; /* another node may have waited for its turn */
    op_end(core, op);
}

/* ---- its messages ---- */

/* False: the page has no more. */
static bool row_begin(struct core *core, struct replay *replay)
{
    while (reader_left(&replay->rows) > 0) {
        struct slice key = reader_sized(&replay->rows);
        struct slice value = reader_sized(&replay->rows);
        struct replay_row row = {.bytes = (uint32_t)value.size};
        if (replay->rows.failed || !local_hint_key_decode(key, &row.sequence)) {
            break;
        }
        struct reader frames = reader_of(value);
        bool is_known = reader_u8(&frames) == HINT_ROW_FORMAT;
        row.unix_ms = is_known ? reader_u64(&frames) : 0;
        COLUMBA_ASSERT(replay->begun_count < HINT_PAGE_ROWS);
        replay->begun[replay->begun_count++] = row;
        if (replay->gives_up) {
            continue;
        }
        if (is_known && !frames.failed) {
            replay->frames = frames;
            return true;
        }
        core->counters.hints_unreadable++;
        doubts_add_missed(core, replay->node, NULL);
    }
    return false;
}

/* From where it is torn the rest of a row says nothing. */
static bool frame_next(struct reader *frames, struct frame *out_frame, struct slice *out_payload)
{
    struct slice header = reader_bytes(frames, FRAME_HEADER_BYTES);
    if (frames->failed || frame_header_decode(header.data, out_frame) != COLUMBA_OK) {
        return false;
    }
    *out_payload = reader_bytes(frames, out_frame->payload_bytes);
    return !frames->failed && frame_is_intact(header.data, *out_payload);
}

/* ---- what is still the node's own: the ring may have changed since ---- */

static bool is_its_own(const struct core *core, uint16_t node, uint32_t kind, const struct id *id)
{
    struct partition partition = partition_of(&core->cluster, kind, id);
    return cluster_has_keyspace(&core->cluster, id) &&
           partition_position(&core->cluster, &partition, node) >= 0;
}

/* Of the users those whose logs it still keeps: it would refuse all for one that it does not. */
static bool users_keep(struct core *core, uint16_t node, struct message_fanout *fanout)
{
    const uint32_t all = fanout->user_count;
    uint32_t count = 0, mentioned = 0;
    struct id *users = effects_allocate(&core->effects, (all + 1u) * sizeof(*users));
    for (uint32_t i = 0; users != NULL && i < all; i++) {
        if (is_its_own(core, node, PARTITION_USER, &fanout->users[i])) {
            mentioned += i < fanout->mentioned_count ? 1 : 0;
            users[count++] = fanout->users[i];
        }
    }
    fanout->users = users;
    fanout->user_count = count;
    fanout->mentioned_count = mentioned;
    return users != NULL;
}

/* False: no memory. `out_is_wanted`: something of it is the node's own. */
static bool message_renew(struct core *core, uint16_t node, struct message *message,
                          bool *out_is_wanted)
{
    COLUMBA_ASSERT(message->type == MESSAGE_WRITE || message->type == MESSAGE_FANOUT);
    if (message->type == MESSAGE_WRITE) {
        struct message_write *write = &message->write;
        write->has_outbox = hint_entry_is_sent(write, core->cluster.topology->version);
        write->topology_version = core->cluster.topology->version;
        write->is_hint = true;
        *out_is_wanted = is_its_own(core, node, write->partition_kind, &write->partition);
        return true;
    }
    message->fanout.topology_version = core->cluster.topology->version;
    message->fanout.is_hint = true;
    bool is_kept = users_keep(core, node, &message->fanout);
    *out_is_wanted = message->fanout.user_count > 0;
    return is_kept;
}

/* What has removed its rows since may be forgotten (task/garbage.h): they would come back. */
static bool is_outlived(const struct core *core, const struct replay_row *row)
{
    return core->unix_ms > row->unix_ms + core->config.hint_life_ms;
}

/* The row that is being sent stays, and is begun again later. */
static void row_fail(struct replay *replay)
{
    COLUMBA_ASSERT(replay->begun_count > 0);
    uint32_t row = replay->begun_count - 1;
    replay->has_failed = true;
    replay->failed_from = row < replay->failed_from ? row : replay->failed_from;
}

/* The next message of the page, in the effects' memory; NULL: there is none, or it has to wait
 * (has_failed). */
static struct message *message_next(struct core *core, struct replay *replay, uint32_t *out_bytes)
{
    struct frame frame;
    struct slice payload;
    while (reader_left(&replay->frames) > 0 || row_begin(core, replay)) {
        if (reader_left(&replay->frames) == 0) {
            continue;
        }
        struct message *message = effects_message(&core->effects, MESSAGE_WRITE);
        if (message == NULL) {
            replay->has_failed = true;
            return NULL;
        }
        bool is_whole =
            frame_next(&replay->frames, &frame, &payload) &&
            codec_decode(frame.type, payload, &core->effects.arena, message) == COLUMBA_OK &&
            (message->type == MESSAGE_WRITE || message->type == MESSAGE_FANOUT);
        if (is_whole) {
            COLUMBA_ASSERT(replay->begun_count > 0);
            struct replay_row *row = &replay->begun[replay->begun_count - 1];
            row->messages++;
            if (is_outlived(core, row) && !clock_has_settled(core)) {
                row_fail(replay);
                return NULL;
            }
            if (is_outlived(core, row)) {
                core->counters.hints_dropped++;
                doubts_add_missed(core, replay->node, message);
                continue;
            }
            *out_bytes = FRAME_HEADER_BYTES + frame.payload_bytes;
            bool is_wanted;
            if (!message_renew(core, replay->node, message, &is_wanted)) {
                row_fail(replay);
                return NULL;
            }
            if (is_wanted) {
                return message;
            }
            continue;
        }
        core->counters.hints_unreadable++;
        doubts_add_missed(core, replay->node, NULL);
        replay->frames = reader_of(slice_of(NULL, 0));
    }
    return NULL;
}

/* It will never take it: then it has another, or the rest is a read's to settle. */
static bool is_refused_for_good(enum columba_error error)
{
    return error == ERR_ID_CONFLICT || error == ERR_MALFORMED || error == ERR_INVALID ||
           error == ERR_TOO_LARGE || error == ERR_NOT_SUPPORTED || error == ERR_NOT_A_REPLICA;
}

static void replay_go_on(struct core *core, struct op *op);

static void replayed_end(struct core *core, struct op *op, enum columba_error error)
{
    const struct replayed *replayed = op->request;
    struct op *page = op_find(core, replayed->replay);
    COLUMBA_ASSERT(page != NULL && core->hints.sent > 0);
    struct replay *replay = page->request;
    COLUMBA_ASSERT(replay->under_way > 0 && replayed->row < replay->begun_count);
    bool is_done = error == COLUMBA_OK || is_refused_for_good(error);
    if (error == COLUMBA_OK) {
        core->counters.hints_delivered++;
    } else if (is_done) {
        core->counters.hints_refused++;
        doubts_add(core, replay->node, replayed->first, replayed->last);
    } else {
        replay->has_failed = true;
        replay->failed_from =
            replayed->row < replay->failed_from ? replayed->row : replay->failed_from;
    }
    target_of(core, replay)->is_full = error == ERR_DISK_FULL;
    core->hints.sent--;
    replay->under_way--;
    op_deadline_clear(op);
    op_end(core, op);
    replay_go_on(core, page);
}

static void replayed_answered(struct core *core, struct op *op, uint16_t node,
                              const struct message *message)
{
    (void)node;
    replayed_end(core, op, peer_written(message).error);
}

static void replayed_timed_out(struct core *core, struct op *op)
{
    replayed_end(core, op, ERR_TIMEOUT);
}

/* The message is gone when its response arrives, and a fan-out has too many tokens to keep. */
static void tokens_bound(const struct message *message, struct replayed *replayed)
{
    if (message->type == MESSAGE_WRITE) {
        replayed->first = replayed->last =
            token_of_partition(message->write.partition_kind, &message->write.partition);
        return;
    }
    COLUMBA_ASSERT(message->type == MESSAGE_FANOUT);
    for (uint32_t i = 0; i < message->fanout.user_count; i++) {
        const uint64_t token = token_of_partition(PARTITION_USER, &message->fanout.users[i]);
        replayed->first = i == 0 || token < replayed->first ? token : replayed->first;
        replayed->last = token > replayed->last ? token : replayed->last;
    }
}

/* False: no room among the operations. */
static bool message_send(struct core *core, struct op *page, const struct message *message)
{
    struct replay *replay = page->request;
    COLUMBA_ASSERT(replay->begun_count > 0 && !replay->gives_up);
    struct op *op = op_begin_coordinated(core);
    struct replayed *replayed = op == NULL ? NULL : op_allocate(op, sizeof(*replayed));
    if (replayed == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    *replayed = (struct replayed){.replay = op_reference(page), .row = replay->begun_count - 1};
    tokens_bound(message, replayed);
    op->request = replayed;
    op->answered = replayed_answered;
    op_deadline_set(core, op, DEADLINE_WRITE, replayed_timed_out);
    core->hints.sent++;
    replay->under_way++;
    mail_ask(core, replay->node, op_reference(op), message);
    return true;
}

static bool may_send(const struct core *core, const struct replay *replay)
{
    const struct hint_target *target = &core->hints.targets[replay->node];
    uint32_t window = HINT_WINDOW >> (target->failures < 6 ? target->failures : 6);
    return !replay->has_failed && replay->under_way < window &&
           pacer_paid_ms(&target->pacer) <= core->now_ms + HINT_BURST_MS;
}

static void pace(const struct core *core, struct hint_target *target, uint32_t bytes)
{
    const uint64_t rate = background_rate(core, BACKGROUND_HINTS, core->config.hint_bytes_per_s);
    pacer_charge(&target->pacer, core->now_ms, bytes, rate);
}

/* Ends it, too, when all that was sent is answered and no more will be. */
static void replay_go_on(struct core *core, struct op *op)
{
    struct replay *replay = op->request;
    COLUMBA_ASSERT(replay->is_read);
    COLUMBA_ASSERT(core->hints.sent >= replay->under_way);
    struct hint_target *target = target_of(core, replay);
    bool is_over = core->hints.are_paused && !replay->gives_up;
    while (!is_over && may_send(core, replay)) {
        uint32_t bytes;
        struct message *message = message_next(core, replay, &bytes);
        if (message == NULL) {
            is_over = true;
        } else if (message_send(core, op, message)) {
            pace(core, target, bytes);
        } else {
            row_fail(replay);
        }
    }
    if (replay->under_way == 0 && (is_over || replay->has_failed)) {
        replay_end(core, op);
    } else if (pacer_paid_ms(&target->pacer) > core->now_ms) {
        hints_due_set(core, replay->node, target->pacer);
    }
}

/* ---- the page ---- */

static void page_read(struct core *core, struct op *op, const struct event *event)
{
    struct replay *replay = op->request;
    COLUMBA_ASSERT(!replay->is_read && replay->under_way == 0);
    struct slice packed;
    if (event->read_done.error != COLUMBA_OK || !op_keep(op, event->read_done.packed, &packed)) {
        replay->has_failed = true;
        replay_end(core, op);
        return;
    }
    replay->rows = reader_of(packed);
    replay->is_read = true;
    replay_go_on(core, op);
}

static bool is_given_up(const struct hint_target *target)
{
    return target->from <= target->given_up;
}

static bool page_query(struct core *core, struct op *op, uint16_t node)
{
    const struct hint_target *target = &core->hints.targets[node];
    const struct id *host = cluster_host_id(&core->cluster, node);
    struct key_bytes begin = local_hint_key(host, target->from);
    struct key_bytes end =
        local_hint_key(host, is_given_up(target) ? target->given_up + 1 : UINT64_MAX);
    return effects_read(&core->effects, op_reference(op),
                        &(struct read_query){.space = SPACE_LOCAL,
                                             .begin = key_slice(&begin),
                                             .end = key_slice(&end),
                                             .limit_rows = HINT_PAGE_ROWS,
                                             .limit_bytes = HINT_ROW_MAX_BYTES + KEY_MAX_BYTES});
}

static void replay_begin(struct core *core, uint16_t node)
{
    struct hint_target *target = &core->hints.targets[node];
    struct op *op = op_begin_coordinated(core);
    struct replay *replay = op == NULL ? NULL : op_allocate(op, sizeof(*replay));
    if (replay == NULL || !page_query(core, op, node)) {
        hints_due_set(core, node, pacer_at(core->now_ms + HINT_PAUSE_MS));
        if (op != NULL) {
            op_end(core, op);
        }
        return;
    }
    *replay = (struct replay){.node = node,
                              .last = target->last,
                              .sees_all = hints_are_durable(core, node),
                              .gives_up = is_given_up(target),
                              .rows = reader_of(slice_of(NULL, 0)),
                              .frames = reader_of(slice_of(NULL, 0)),
                              .failed_from = UINT32_MAX};
    op->request = replay;
    op->read_done = page_read;
    COLUMBA_ASSERT(target->is_pending && target->replay == 0);
    target->replay = op_reference(op);
    core->hints.replays++;
}

/* ---- time ---- */

static bool may_begin(const struct core *core, uint16_t node)
{
    bool is_wanted = core->cluster.peers[node].state == PEER_UP && !core->hints.are_paused;
    return (is_wanted || is_given_up(&core->hints.targets[node])) &&
           core->hints.replays < HINT_REPLAYS_MAX;
}

static void target_look(struct core *core, uint16_t node)
{
    const struct hint_target *target = &core->hints.targets[node];
    struct op *op = target->replay == 0 ? NULL : op_find(core, target->replay);
    COLUMBA_ASSERT((op == NULL) == (target->replay == 0));
    if (pacer_paid_ms(&target->pacer) > core->now_ms) {
        hints_due_set(core, node, target->pacer);
    } else if (op != NULL && ((const struct replay *)op->request)->is_read) {
        replay_go_on(core, op);
    } else if (op == NULL && may_begin(core, node)) {
        replay_begin(core, node);
    }
}

void hint_replay_reached(struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->hints.target_count);
    struct hint_target *target = &core->hints.targets[node];
    /* After a shorter absence, the spare replica has the colder caches. */
    if (target->kept.messages > 0 && core->unix_ms >= target->kept.since_ms + HINT_PAUSE_MS) {
        slow_start_begin(core, node);
    }
    if (target->is_pending && target->replay == 0) {
        target->failures = 0;
        hints_due_set(core, node, pacer_at(core->now_ms));
    }
}

void hint_replay_tick(struct core *core)
{
    struct hints *hints = &core->hints;
    if (!hints->are_known) {
        hints_recover(core);
        return;
    }
    if (hints->pending == 0 || core->now_ms < hints->due_ms || core->mode != NODE_SERVING) {
        return;
    }
    hints->due_ms = UINT64_MAX;
    for (uint16_t node = 0; node < hints->target_count; node++) {
        if (hints->targets[node].is_pending) {
            target_look(core, node);
        }
    }
}

uint64_t hint_replay_next_due_ms(const struct core *core)
{
    if (core->mode != NODE_SERVING) {
        return UINT64_MAX;
    }
    return core->hints.pending == 0 ? UINT64_MAX : core->hints.due_ms;
}

void hint_replay_pause(struct core *core)
{
    COLUMBA_ASSERT(core->hints.replays == 0);
    core->hints.are_paused = true;
}
