#include "node/core/task/delivery/push.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/parts.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/content.h"
#include "proto/pair.h"

/* Devices of one user that have a token; others are not woken. */
#define DEVICES_MAX 32u

/* Members whose devices are looked up side by side, of one message, at most. */
#define MEMBERS_AT_ONCE 8u

struct push {
    struct id conversation;
    struct id message;
    struct id sender;
    struct parts parts;
    uint32_t next;          /* of the members */
    const struct id *among; /* whom an earlier time left over; none: it is for all members */
    uint32_t among_count;
    struct id *left; /* members whose devices cannot be read now: later again */
    uint32_t left_count;
    bool has_targets; /* some device is being woken */
    bool has_failed;  /* no memory to say whom to wake */
    bool was_crowded;
    push_ended *ended;
};

/* A member: an operation of its own. */
struct push_member {
    struct part part;
    struct id user;
    struct push_target targets[DEVICES_MAX];
    uint32_t target_count;
    uint32_t awaited; /* replicas that are asked whether anybody listens */
};

static void members_next(struct core *core, struct op *op);

static void push_end(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(push->ended != NULL); /* it counts the take-overs */
    push->ended(core, push->was_crowded || op->status.error == ERR_OVERLOADED);
    op_end(core, op);
}

/* All is done again, later. */
static void push_fail(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    outbox_push_again(core, &push->conversation, &push->message);
    push_end(core, op);
}

/* Behind the last device comes the word that it was the last. */
static void push_complete(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(push->left_count <= op->load->count);
    const struct push_target end = {.conversation = push->conversation, .message = push->message};
    if (push->has_failed || !outbox_push_leave(core, &push->conversation, &push->message,
                                               push->left, push->left_count)) {
        push_fail(core, op);
    } else if (!push->has_targets) {
        outbox_push_done(core, &push->conversation, &push->message, true);
        push_end(core, op);
    } else if (effects_push(&core->effects, &end)) {
        push_end(core, op);
    } else {
        push_fail(core, op);
    }
}

static void member_leave(struct push *push, const struct id *user)
{
    COLUMBA_ASSERT(push->left != NULL);             /* users_loaded */
    COLUMBA_ASSERT(push->left_count <= push->next); /* each of them once */
    push->left[push->left_count++] = *user;
}

/* ---- does anybody listen? ---- */

static void targets_hand(struct core *core, struct push *push, const struct push_member *member)
{
    COLUMBA_ASSERT(member->target_count > 0 && member->target_count <= DEVICES_MAX);
    push->has_targets = true;
    for (uint32_t i = 0; i < member->target_count; i++) {
        push->has_failed = push->has_failed || !effects_push(&core->effects, &member->targets[i]);
        core->counters.pushes++;
    }
}

static void nobody_listens(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    if (op != NULL) {
        targets_hand(core, op->request, part->request);
    }
    part_end(core, part);
}

static void listening_answered(struct core *core, struct op *part, uint16_t node,
                               const struct message *message)
{
    struct push_member *member = part->request;
    (void)node;
    if (message->type == MESSAGE_LISTENING && message->listening.listens &&
        id_equal(&message->listening.user, &member->user)) {
        part_end(core, part);
        return;
    }
    COLUMBA_ASSERT(member->awaited > 0);
    if (--member->awaited == 0) {
        nobody_listens(core, part);
    }
}

/* A session is on a replica of its user. One that does not answer has none that can be used. */
static void listeners_ask(struct core *core, struct op *part)
{
    struct push_member *member = part->request;
    COLUMBA_ASSERT(member->target_count > 0);
    struct partition user = partition_user(&core->cluster, &member->user);
    part->answered = listening_answered;
    member->awaited = 0;
    op_deadline_set(core, part, DEADLINE_READ, nobody_listens);
    for (unsigned i = 0; i < user.replicas->count; i++) {
        uint16_t node = partition_node(&core->cluster, &user, i);
        struct message *message = effects_message(&core->effects, MESSAGE_LISTENING);
        if (message != NULL && cluster_is_alive(&core->cluster, node)) {
            message->listening.user = member->user;
            mail_ask(core, node, op_reference(part), message);
            member->awaited++;
        }
    }
}

/* ---- does the member want to hear of it? ---- */

static bool ids_include(struct slice ids, const struct id *wanted)
{
    bool is_there = false;
    for (size_t at = 0; !is_there && at + ID_BYTES <= ids.size; at += ID_BYTES) {
        is_there = memcmp(ids.data + at, wanted->bytes, ID_BYTES) == 0;
    }
    return is_there;
}

static bool choice_find(const struct op *part, struct packed_row *out_row)
{
    struct packed_reader reader;
    packed_reader_init(&reader, part->read->packed);
    return packed_reader_next(&reader, out_row);
}

static bool is_muted(const struct core *core, const struct op *part)
{
    struct packed_row row;
    struct cell cell;
    return part->status.error == COLUMBA_OK && choice_find(part, &row) &&
           row_find(row.row, COLUMN_INBOX_MUTED_UNTIL, &cell) && cell.value.size == 8 &&
           bytes_get_u64_be(cell.value.data) > clock_message_ms(core);
}

/* What cannot be read may say that the member is not to be woken: it is read again later. */
static void member_put_off(struct core *core, const struct op *op, struct op *part)
{
    const struct push_member *member = part->request;
    struct push *push = op->request;
    push->was_crowded = push->was_crowded || part->status.error == ERR_OVERLOADED;
    member_leave(push, &member->user);
    part_end(core, part);
}

/* A conversation that is muted wakes nobody but whom the message mentions. */
static void mention_read(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    struct packed_row row;
    struct cell cell;
    if (op == NULL) {
        part_end(core, part);
        return;
    }
    const struct push *push = op->request;
    if (part->status.error != COLUMBA_OK) {
        member_put_off(core, op, part);
    } else if (choice_find(part, &row) && !(row_find(row.row, COLUMN_INBOX_MENTIONED, &cell) &&
                                            ids_include(cell.value, &push->message))) {
        part_end(core, part);
    } else {
        listeners_ask(core, part);
    }
}

static void inbox_ask(struct core *core, struct op *part, const struct push *push, uint32_t flags,
                      op_next *next)
{
    const struct push_member *member = part->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, push->conversation.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_INBOX,
                                       .keys = slice_of(key, sizeof(key)),
                                       .flags = flags,
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    struct partition user = partition_user(&core->cluster, &member->user);
    read_start(core, part, &user, &query, level_reads(core, &member->user), next);
}

static bool is_request(const struct op *part)
{
    struct packed_row row;
    struct cell cell;
    return part->status.error == COLUMBA_OK && choice_find(part, &row) &&
           row_find(row.row, COLUMN_INBOX_REQUEST, &cell) && cell.value.size == 1 &&
           cell.value.data[0] != 0;
}

/* What has just come is in the row only when it is folded, which costs more and is seldom needed.
 */
static void choice_read(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    if (op == NULL || is_request(part)) {
        part_end(core, part);
    } else if (part->status.error != COLUMBA_OK && !core->config.ignores_contacts) {
        member_put_off(core, op, part);
    } else if (is_muted(core, part)) {
        inbox_ask(core, part, op->request, READ_FOLD, mention_read);
    } else {
        listeners_ask(core, part);
    }
}

/* By name: who blocks strangers still hears of those with whom they are in a group. */
static bool is_blocked(const struct op *part, const struct push *push)
{
    COLUMBA_ASSERT(part->status.error == COLUMBA_OK); /* what is not known is put off */
    struct contact sender = contact_found(part, &push->sender);
    return sender.rule == CONTACT_BLOCKED && !sender.is_stranger;
}

static void sender_known(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    if (op != NULL && part->status.error != COLUMBA_OK) {
        member_put_off(core, op, part);
    } else if (op == NULL || is_blocked(part, op->request)) {
        part_end(core, part);
    } else {
        inbox_ask(core, part, op->request, 0, choice_read);
    }
}

/* In a pair's conversation who is blocked has sent nothing. */
static void wishes_ask(struct core *core, const struct op *op, struct op *part)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(((const struct push_member *)part->request)->target_count > 0);
    const struct id *user = &((const struct push_member *)part->request)->user;
    if (core->config.ignores_contacts || pair_is_named(op->load->name)) {
        inbox_ask(core, part, push, 0, choice_read);
    } else {
        contact_read(core, part, user, &push->sender, level_reads(core, user), sender_known);
    }
}

/* ---- the devices of a member ---- */

static void device_take(const struct op *op, struct push_member *member, struct slice cell)
{
    const struct push *push = op->request;
    struct reader reader = reader_of(cell);
    struct push_target target = {.conversation = push->conversation,
                                 .message = push->message,
                                 .is_urgent = op->load->kind == KIND_DIRECT};
    target.user = reader_sized(&reader);
    target.device = reader_sized(&reader);
    target.token = reader_sized(&reader);
    if (!reader.failed && target.token.size > 0 && member->target_count < DEVICES_MAX) {
        member->targets[member->target_count++] = target;
    }
}

/* They lie in the page, which goes with this step. */
static bool targets_keep(struct op *part)
{
    struct push_member *member = part->request;
    COLUMBA_ASSERT(member->target_count <= DEVICES_MAX);
    for (uint32_t i = 0; i < member->target_count; i++) {
        struct push_target *target = &member->targets[i];
        if (!op_keep(part, target->user, &target->user) ||
            !op_keep(part, target->device, &target->device) ||
            !op_keep(part, target->token, &target->token)) {
            return false;
        }
    }
    return true;
}

static void devices_read(struct core *core, struct op *part)
{
    struct push_member *member = part->request;
    const struct op *op = part_whole(core, part);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    if (op == NULL) {
        part_end(core, part);
        return;
    }
    if (part->status.error != COLUMBA_OK) {
        member_put_off(core, op, part);
        return;
    }
    packed_reader_init(&reader, part->read->packed);
    while (packed_reader_next(&reader, &row)) {
        if (row_find(row.row, COLUMN_DEVICE_PUSH, &cell)) {
            device_take(op, member, cell.value);
        }
    }
    if (member->target_count == 0) {
        part_end(core, part);
    } else if (targets_keep(part)) {
        wishes_ask(core, op, part);
    } else {
        member_put_off(core, op, part);
    }
}

/* False: no room among the operations. */
static bool member_begin(struct core *core, struct op *op, const struct id *user)
{
    struct push *push = op->request;
    COLUMBA_ASSERT(!id_equal(user, &push->sender));
    struct op *part = part_begin(core, op, &push->parts, 0, sizeof(struct push_member));
    if (part == NULL) {
        return false;
    }
    ((struct push_member *)part->request)->user = *user;
    struct partition partition = partition_user(&core->cluster, user);
    const struct message_read query = {
        .table = TABLE_DEVICE, .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES};
    read_start(core, part, &partition, &query, level_reads(core, &push->conversation),
               devices_read);
    return true;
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
        if (member_begin(core, op, user)) {
            begun++;
        } else if (begun > 0) {
            break; /* when these have ended there is room */
        } else {
            push->was_crowded = true;
            member_leave(push, user);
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
        members_next(core, op);
    }
}

/* ---- whom a channel's message wakes ---- */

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
        members_choose(core, op, &push->conversation, &choice, users_loaded);
    } else {
        push_fail(core, op);
    }
}

/* It says whom it mentions. */
static void message_ask(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->load->is_channel); /* others wake all their members */
    const struct push *push = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &push->message, key + 1);
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &push->conversation);
    read_start(core, op, &partition, &query, level_reads(core, &push->conversation), mentions_read);
}

static void push_members_loaded(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    if (op->status.error != COLUMBA_OK) {
        push_fail(core, op);
    } else if (!load->found) {
        push_complete(core, op);
    } else if (load->is_channel) {
        message_ask(core, op);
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
    outbox_push_take(core, &push->conversation, &push->message);
    members_load(core, op, &push->conversation, level_reads(core, &push->conversation),
                 push_members_loaded);
    return true;
}
