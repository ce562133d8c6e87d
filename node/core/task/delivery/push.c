#include "node/core/task/delivery/push.h"

#include "base/assert.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/state.h"
#include "node/core/task/delivery/push_member.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/content.h"

/* After so many devices the other members wait for the next try: a message with more lines than the
 * shell can queue would be repeated for ever. */
#define TARGETS_AT_ONCE 8000u

/* Members whose devices are looked up side by side, of one message, at most. */
#define MEMBERS_AT_ONCE 8u

/* Nobody reads a message and puts the phone away in less time. */
#define REACTION_MS 500u

static void members_next(struct core *core, struct op *op);
static void recheck_start(struct core *core, struct op *op);

static void push_end(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(push->ended != NULL); /* it counts the take-overs */
    push->ended(core, push->was_crowded || op->status.error == ERR_OVERLOADED);
    op_end(core, op);
}

static void recheck_answer_none(struct core *core, uint64_t id, bool is_unknown)
{
    const struct push_target none = {.recheck_id = id, .is_unknown = is_unknown};
    (void)effects_push(&core->effects, &none); /* the shell has a timeout */
}

/* Any node may be asked for a recheck, also one whose data centre has yet to receive the row. */
static bool may_lag(const struct core *core, const struct push *push)
{
    const bool is_weak = level_is_weak(level_reads(core, &push->conversation)) ||
                         level_is_weak(level_writes(core, &push->conversation));
    return is_weak && push->lacks_row && !push->is_confirming;
}

static void recheck_end(struct core *core, struct op *op, bool has_failed)
{
    struct push *push = op->request;
    COLUMBA_ASSERT(push->target_count <= 1);
    if (!has_failed && may_lag(core, push)) {
        COLUMBA_ASSERT(push->target_count == 0);
        push->is_confirming = true;
        recheck_start(core, op);
        return;
    }
    if (push->target_count == 0 || has_failed) {
        recheck_answer_none(core, push->recheck.id, has_failed);
    }
    op_end(core, op);
}

/* All is done again, later. */
static void push_fail(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    if (push_is_recheck(push)) {
        recheck_end(core, op, true);
        return;
    }
    outbox_push_again(core, &push->conversation, &push->message);
    push_end(core, op);
}

/* Behind the last device comes the word that it was the last. */
static void push_complete(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(push->left_count <= op->load->count);
    if (push_is_recheck(push)) {
        recheck_end(core, op, push->has_failed || push->left_count > 0);
        return;
    }
    const struct push_target end = {.conversation = push->conversation, .message = push->message};
    if (push->has_failed || !outbox_push_leave(core, &push->conversation, &push->message,
                                               push->left, push->left_count)) {
        push_fail(core, op);
    } else if (push->target_count == 0) {
        outbox_push_done(core, &push->conversation, &push->message, true);
        push_end(core, op);
    } else if (effects_push(&core->effects, &end)) {
        push_end(core, op);
    } else {
        push_fail(core, op);
    }
}

static bool is_to_be_woken(const struct push *push, const struct id *user)
{
    bool is_among = push->among_count == 0;
    for (uint32_t i = 0; !is_among && i < push->among_count; i++) {
        is_among = id_equal(&push->among[i], user);
    }
    return is_among && !id_equal(user, &push->sender);
}

/* Each takes an operation, and one more for its read here. All pushes together have half of the
 * table for them: in a small one they would refuse each other's members, and come back together. */
static uint32_t members_at_once(const struct core *core)
{
    uint32_t part = core->ops.capacity / (4 * OUTBOX_TAKEOVERS_MAX);
    part = part > 0 ? part : 1;
    return part < MEMBERS_AT_ONCE ? part : MEMBERS_AT_ONCE;
}

/* The next few; after the last the push is complete. */
static void members_next(struct core *core, struct op *op)
{
    struct push *push = op->request;
    const struct members_load *load = op->load;
    COLUMBA_ASSERT(push->next <= load->count);
    if (push->next == load->count) {
        push_complete(core, op);
        return;
    }
    const uint32_t at_once = members_at_once(core);
    parts_begin(&push->parts, members_next);
    for (uint32_t begun = 0; begun < at_once && push->next < load->count; push->next++) {
        const struct id *user = &load->users[push->next];
        if (!is_to_be_woken(push, user)) {
            continue;
        }
        if (push->target_count >= TARGETS_AT_ONCE) {
            push_member_leave(push, user);
        } else if (push_member_begin(core, op, user)) {
            begun++;
        } else if (begun > 0) {
            break; /* when these have ended there is room */
        } else {
            push->was_crowded = true;
            push_member_leave(push, user);
        }
    }
    parts_wait(core, op, &push->parts);
}

/* Whoever was loaded is woken, but for the sender. */
static void users_loaded(struct core *core, struct op *op)
{
    struct push *push = op->request;
    COLUMBA_ASSERT(push->left == NULL);
    if (op->status.error == COLUMBA_OK) {
        push->left = arena_allocate_array(&op->arena, op->load->count + 1, sizeof(push->left[0]));
    }
    if (push->left == NULL) {
        push_fail(core, op);
    } else {
        push->lacks_row = op->load->count == 0;
        members_next(core, op);
    }
}

/* ---- whom a message wakes ---- */

/* All zero: the message is gone. */
static struct audience audience_find(const struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    return packed_reader_next(&reader, &row) ? reader_audience(&row) : (struct audience){0};
}

static void audience_read(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    if (op->status.error != COLUMBA_OK) {
        push_fail(core, op);
        return;
    }
    const struct members_choice choice = {.audience = audience_find(op)};
    if (choice.audience.stamp == 0 || choice.audience.stamp > op->load->version) {
        users_loaded(core, op);
    } else {
        members_choose(core, op, &push->conversation, &choice, users_loaded);
    }
}

/* False: nobody by name, or nothing is left of the message. */
static bool mentions_find(const struct op *op, struct slice *out_mentions)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    struct content content;
    packed_reader_init(&reader, op->read->packed);
    bool is_there = packed_reader_next(&reader, &row) &&
                    row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell) &&
                    content_decode(cell.value, &content) == COLUMBA_OK;
    if (is_there) {
        *out_mentions = content.mentions;
    }
    return is_there && content.mentions.size > 0;
}

static void mentions_read(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    struct members_choice choice = {0};
    struct slice mentions;
    if (op->status.error != COLUMBA_OK) {
        push_fail(core, op);
    } else if (!mentions_find(op, &mentions)) {
        push_complete(core, op);
    } else if (fanout_mentions_keep(op, mentions, &push->conversation, &choice.among)) {
        choice.audience = audience_find(op);
        members_choose(core, op, &push->conversation, &choice, users_loaded);
    } else {
        push_fail(core, op);
    }
}

/* False: it was deleted, erased or hidden by the user, or it has expired. */
static bool content_find(const struct core *core, const struct op *op, struct content *out_content)
{
    const struct push *push = op->request;
    const struct message_view view = {.user = push->recheck.user, .now_ms = clock_message_ms(core)};
    struct packed_reader reader;
    struct packed_row row;
    struct message_history_row shown;
    packed_reader_init(&reader, op->read->packed);
    if (!packed_reader_next(&reader, &row) || !message_row_show(&row, &view, &shown)) {
        return false;
    }
    return !shown.is_deleted && content_decode(shown.content, out_content) == COLUMBA_OK;
}

static void recheck_message_read(struct core *core, struct op *op)
{
    struct push *push = op->request;
    struct content content;
    if (op->status.error != COLUMBA_OK) {
        push_fail(core, op);
    } else if (!content_find(core, op, &content)) {
        push->lacks_row = read_first_row(op).size == 0;
        push_complete(core, op);
    } else {
        const struct members_choice one = {.among = slice_of(push->recheck.user.bytes, ID_BYTES),
                                           .audience = audience_find(op),
                                           .level = push_level(core, push)};
        push->sender = id_of_name_beside(&push->conversation, ID_USER, content.sender);
        members_choose(core, op, &push->conversation, &one, users_loaded);
    }
}

static void message_ask(struct core *core, struct op *op, op_next *next)
{
    const struct push *push = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &push->message, key + 1);
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &push->conversation);
    read_start(core, op, &partition, &query, push_level(core, push), next);
}

static void push_members_loaded(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    struct push *push = op->request;
    if (op->status.error != COLUMBA_OK) {
        push_fail(core, op);
        return;
    }
    push->conversation_name = load->name;
    push->is_urgent = load->kind == KIND_DIRECT && !load->is_channel;
    if (!load->found) {
        push->lacks_row = true;
        push_complete(core, op);
    } else if (push_is_recheck(push)) {
        message_ask(core, op, recheck_message_read);
    } else if (load->is_channel) {
        message_ask(core, op, mentions_read);
    } else if (load->version != load->first_version &&
               reader_may_predate(&push->message, load->version)) {
        message_ask(core, op, audience_read);
    } else {
        users_loaded(core, op);
    }
}

/* Those whom an earlier time left over. False: no memory. */
static bool among_keep(struct op *op, const struct outbox_users *left)
{
    struct push *push = op->request;
    struct slice ids;
    if (left == NULL) {
        return true;
    }
    COLUMBA_ASSERT(left->count > 0); /* none would stand for all members */
    if (!op_keep(op, slice_of(left->ids, left->count * sizeof(left->ids[0])), &ids)) {
        return false;
    }
    push->among = (const struct id *)(const void *)ids.data;
    push->among_count = left->count;
    return true;
}

bool push_begin(struct core *core, const struct outbox_entry *entry, push_ended *ended)
{
    COLUMBA_ASSERT(entry->kind == HAPPENED_PUSH);
    struct op *op = op_begin(core);
    struct push *push = op == NULL ? NULL : op_allocate(op, sizeof(*push));
    if (op != NULL) {
        op->request = push;
    }
    if (push == NULL || !among_keep(op, entry->left)) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    push->conversation = entry->conversation;
    push->message = entry->message;
    push->sender = entry->sender;
    push->ended = ended;
    const uint64_t made_ms = message_id_unix_ms(&entry->message);
    push->is_delayed = entry->tries > 1 || made_ms + REACTION_MS < core->unix_ms;
    push->may_wait = entry->wait == OUTBOX_WAIT_UNUSED;
    const uint64_t waited_ms = push->may_wait ? 0 : OUTBOX_CONFIRM_MS;
    push->begun_ms = clock_message_ms(core);
    push->arrived = hlc_of_unix_ms(push->begun_ms - waited_ms + 1);
    outbox_push_take(core, &push->conversation, &push->message);
    members_load(core, op, &push->conversation, level_reads(core, &push->conversation),
                 push_members_loaded);
    return true;
}

static void recheck_start(struct core *core, struct op *op)
{
    struct push *push = op->request;
    *push = (struct push){.conversation = push->recheck.conversation,
                          .message = push->recheck.message,
                          .is_delayed = true,
                          .begun_ms = clock_message_ms(core),
                          .recheck = push->recheck,
                          .is_confirming = push->is_confirming};
    members_load_none(core, op, &push->conversation, push_level(core, push), push_members_loaded);
}

void push_recheck_begin(struct core *core, const struct push_recheck *recheck)
{
    COLUMBA_ASSERT(recheck->id != 0);
    if (!cluster_has_keyspace(&core->cluster, &recheck->conversation)) {
        recheck_answer_none(core, recheck->id, false);
        return;
    }
    struct op *op = op_begin_coordinated(core);
    struct push *push = op == NULL ? NULL : op_allocate(op, sizeof(*push));
    if (push == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        recheck_answer_none(core, recheck->id, true);
        return;
    }
    push->recheck = *recheck;
    op->request = push;
    recheck_start(core, op);
}
