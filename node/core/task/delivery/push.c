#include "node/core/task/delivery/push.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/machine/parts.h"
#include "node/core/machine/suspension.h"
#include "node/core/state.h"
#include "node/core/task/delivery/badge.h"
#include "node/core/task/delivery/seen.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/content.h"
#include "proto/pair.h"

/* Devices of one user that have a token; others are not woken. */
#define DEVICES_MAX 1000u

/* After so many devices the other members wait for the next try: a message with more lines than the
 * shell can queue would be repeated for ever. */
#define TARGETS_AT_ONCE 8000u

/* Members whose devices are looked up side by side, of one message, at most. */
#define MEMBERS_AT_ONCE 8u

/* Nobody reads a message and puts the phone away in less time. */
#define REACTION_MS 500u

struct push {
    struct id conversation;
    struct id message;
    struct id sender;
    struct slice conversation_name;
    struct slice sender_name; /* read for the first member who is woken */
    struct parts parts;
    uint32_t next;          /* of the members */
    const struct id *among; /* whom an earlier time left over; none: it is for all members */
    uint32_t among_count;
    struct id *left; /* members whose devices cannot be read now: later again */
    uint32_t left_count;
    uint32_t target_count; /* devices that are being woken */
    bool is_delayed;       /* it may have been read or deleted since */
    bool may_wait;         /* for confirmations */
    bool has_failed;       /* no memory to say whom to wake */
    bool was_crowded;
    bool is_urgent;
    uint64_t arrived; /* seen.h */
    uint64_t begun_ms;
    push_ended *ended;
    struct push_recheck recheck; /* id 0: it is for an entry of the outbox */
    bool lacks_row;     /* of the conversation, the message, the member or the device's token */
    bool is_confirming; /* that lack, in every data centre */
};

struct push_device {
    struct list link;
    struct id id;
    struct push_target target;
};

/* A member: an operation of its own. */
struct push_member {
    struct part part;
    struct id user;
    struct list devices; /* those that are still to be woken */
    uint32_t target_count;
    struct id position; /* up to which the member has read */
    uint64_t badge_ms;
    uint32_t awaited; /* replicas that are asked for confirmations */
    bool listens;     /* on a device that has not confirmed the message */
};

static void members_next(struct core *core, struct op *op);
static void recheck_start(struct core *core, struct op *op);

static void push_end(struct core *core, struct op *op)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(push->ended != NULL); /* it counts the take-overs */
    push->ended(core, push->was_crowded || op->status.error == ERR_OVERLOADED);
    op_end(core, op);
}

static bool is_recheck(const struct push *push)
{
    return push->recheck.id != 0;
}

static void recheck_answer_none(struct core *core, uint64_t id, bool is_unknown)
{
    const struct push_target none = {.recheck_id = id, .is_unknown = is_unknown};
    (void)effects_push(&core->effects, &none); /* the shell has a timeout */
}

/* For the rows whose lack ends a push. */
static enum consistency level_of(const struct core *core, const struct push *push)
{
    return push->is_confirming ? CONSISTENCY_EACH_QUORUM : level_reads(core, &push->conversation);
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
    if (is_recheck(push)) {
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
    if (is_recheck(push)) {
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

static void member_leave(struct push *push, const struct id *user)
{
    COLUMBA_ASSERT(push->left != NULL);             /* users_loaded */
    COLUMBA_ASSERT(push->left_count <= push->next); /* each of them once */
    push->left[push->left_count++] = *user;
}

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

/* What cannot be read may say that the member is not to be woken: it is read again later. */
static void member_put_off(struct core *core, const struct op *op, struct op *part)
{
    const struct push_member *member = part->request;
    struct push *push = op->request;
    push->was_crowded = push->was_crowded || part->status.error == ERR_OVERLOADED;
    member_leave(push, &member->user);
    part_end(core, part);
}

/* ---- what a notification says ---- */

static void targets_hand(struct core *core, struct push *push, struct push_member *member,
                         uint32_t badge)
{
    COLUMBA_ASSERT(member->target_count > 0 && member->target_count <= DEVICES_MAX);
    push->target_count += member->target_count;
    list_for_each(link, &member->devices)
    {
        struct push_target *target = &container_of(link, struct push_device, link)->target;
        target->sender = push->sender_name;
        target->badge = badge;
        target->badge_ms = member->badge_ms;
        push->has_failed = push->has_failed || !effects_push(&core->effects, target);
        core->counters.pushes += is_recheck(push) ? 0 : 1;
    }
}

/* The push that the part works for. NULL: that has ended or the read has failed; the part is over.
 */
static struct op *whole_after_read(struct core *core, struct op *part)
{
    struct op *op = part_whole(core, part);
    if (op == NULL) {
        part_end(core, part);
    } else if (part->status.error != COLUMBA_OK) {
        member_put_off(core, op, part);
        return NULL;
    }
    return op;
}

static void badge_known(struct core *core, struct op *part)
{
    const struct op *op = whole_after_read(core, part);
    if (op != NULL) {
        targets_hand(core, op->request, part->request, badge_count(core, part));
        part_end(core, part);
    }
}

static void badge_ask(struct core *core, struct op *part)
{
    struct push_member *member = part->request;
    member->badge_ms = clock_message_ms(core);
    badge_read(core, part, &member->user, badge_known);
}

static void sender_name_read(struct core *core, struct op *part)
{
    struct op *op = whole_after_read(core, part);
    struct packed_row row;
    struct cell name;
    if (op == NULL) {
        return;
    }
    struct push *push = op->request;
    const bool is_named = choice_find(part, &row) && row_find(row.row, COLUMN_MEMBER_NAME, &name);
    if (is_named && !op_keep(op, name.value, &push->sender_name)) {
        member_put_off(core, op, part);
    } else {
        badge_ask(core, part);
    }
}

static void member_wake(struct core *core, struct op *part, const struct push *push)
{
    if (push->sender_name.size > 0) {
        badge_ask(core, part);
        return;
    }
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, push->sender.bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_MEMBER,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &push->conversation);
    read_start(core, part, &partition, &query, level_reads(core, &push->conversation),
               sender_name_read);
}

/* ---- does the member want to hear of it? ---- */

static bool is_muted(const struct core *core, const struct op *part)
{
    struct packed_row row;
    struct cell cell;
    return part->status.error == COLUMBA_OK && choice_find(part, &row) &&
           row_find(row.row, COLUMN_INBOX_MUTED_UNTIL, &cell) && cell.value.size == 8 &&
           bytes_get_u64_be(cell.value.data) > clock_message_ms(core);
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
        member_wake(core, part, push);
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

/* Zero: the member has none, or the push has not waited. */
static struct id position_of(const struct op *part, const struct push *push)
{
    struct id position = {{0}};
    struct cell cell;
    if (push->is_delayed && row_find(read_first_row(part), COLUMN_INBOX_MARKER, &cell)) {
        (void)id_from_slice(cell.value, &position);
    }
    return position;
}

static bool is_obsolete(const struct op *part, const struct push *push)
{
    struct cell deleted;
    if (!push->is_delayed || part->status.error != COLUMBA_OK) {
        return false;
    }
    const struct id position = position_of(part, push);
    return id_equal(&position, &push->message) ||
           (row_find(read_first_row(part), COLUMN_INBOX_DELETED, &deleted) &&
            ids_include(deleted.value, &push->message));
}

static void seen_known(struct core *core, struct op *part)
{
    const struct push_member *member = part->request;
    const struct op *op = whole_after_read(core, part);
    if (op == NULL) {
        return;
    }
    const struct push *push = op->request;
    if (seen_confirms(part, &member->user, &push->message, &member->position, push->arrived,
                      push->begun_ms)) {
        part_end(core, part);
    } else {
        member_wake(core, part, push);
    }
}

/* What has just come is in the row only when it is folded, which costs more and is seldom needed.
 */
static void choice_read(struct core *core, struct op *part)
{
    struct push_member *member = part->request;
    const struct op *op = part_whole(core, part);
    const struct push *push = op == NULL ? NULL : op->request;
    if (push == NULL || is_request(part) || is_obsolete(part, push)) {
        part_end(core, part);
        return;
    }
    if (part->status.error != COLUMBA_OK && (push->is_delayed || !core->config.ignores_contacts)) {
        member_put_off(core, op, part);
        return;
    }
    member->position = position_of(part, push);
    if (is_muted(core, part)) {
        inbox_ask(core, part, push, READ_FOLD, mention_read);
    } else if (id_compare(&member->position, &push->message) > 0) {
        seen_read(core, part, &push->conversation, &push->message, &member->position, seen_known);
    } else {
        member_wake(core, part, push);
    }
}

/* A deletion is in the row only when it is folded, which the badge then need not do. */
static void choice_ask(struct core *core, struct op *part, const struct push *push)
{
    inbox_ask(core, part, push, push->is_delayed ? READ_FOLD : 0, choice_read);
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
        choice_ask(core, part, op->request);
    }
}

/* In a pair's conversation who is blocked has sent nothing, but a recheck may follow a block. */
static void wishes_ask(struct core *core, const struct op *op, struct op *part)
{
    const struct push *push = op->request;
    COLUMBA_ASSERT(((const struct push_member *)part->request)->target_count > 0);
    const struct id *user = &((const struct push_member *)part->request)->user;
    if (core->config.ignores_contacts || (pair_is_named(op->load->name) && !is_recheck(push))) {
        choice_ask(core, part, push);
    } else {
        contact_read(core, part, user, &push->sender, level_reads(core, user), sender_known);
    }
}

static void suspension_known(struct core *core, struct op *part)
{
    const struct op *op = whole_after_read(core, part);
    if (op != NULL && suspension_is_set(read_first_row(part))) {
        part_end(core, part);
    } else if (op != NULL) {
        wishes_ask(core, op, part);
    }
}

/* ---- has a device confirmed it? ---- */

static void confirmations_known(struct core *core, struct op *part)
{
    const struct push_member *member = part->request;
    const struct op *op = part_whole(core, part);
    op_deadline_clear(part);
    op_phase_next(part);
    if (op == NULL || member->target_count == 0) {
        part_end(core, part);
        return;
    }
    const struct push *push = op->request;
    if (member->listens && push->may_wait) {
        outbox_push_wait(core, &push->conversation, &push->message);
        member_put_off(core, op, part);
    } else {
        read_user_row(core, part, &member->user, TABLE_POSITION, &suspension_device,
                      level_reads(core, &member->user), suspension_known);
    }
}

static void devices_spare(const struct core *core, struct push_member *member,
                          struct slice confirmed)
{
    const bool spares_all = !core->config.pushes_each_device && confirmed.size >= ID_BYTES;
    list_for_each_safe(link, &member->devices)
    {
        if (spares_all ||
            ids_include(confirmed, &container_of(link, struct push_device, link)->id)) {
            list_remove(link);
            member->target_count--;
        }
    }
}

static void listening_answered(struct core *core, struct op *part, uint16_t node,
                               const struct message *message)
{
    struct push_member *member = part->request;
    (void)node;
    if (message->type == MESSAGE_LISTENING && id_equal(&message->listening.user, &member->user)) {
        member->listens = member->listens || message->listening.listens;
        devices_spare(core, member, message->listening.confirmed);
    }
    COLUMBA_ASSERT(member->awaited > 0);
    member->awaited--;
    if (member->awaited == 0 || member->target_count == 0) {
        confirmations_known(core, part);
    }
}

/* A session is on a replica of its user. One that does not answer has none that can be used. */
static void listeners_ask(struct core *core, struct op *part, const struct push *push)
{
    struct push_member *member = part->request;
    COLUMBA_ASSERT(member->target_count > 0);
    struct partition user = partition_user(&core->cluster, &member->user);
    part->answered = listening_answered;
    member->awaited = 0;
    op_deadline_set(core, part, DEADLINE_READ, confirmations_known);
    for (unsigned i = 0; i < user.replicas->count; i++) {
        uint16_t node = partition_node(&core->cluster, &user, i);
        struct message *message = effects_message(&core->effects, MESSAGE_LISTENING);
        if (message != NULL && cluster_is_alive(&core->cluster, node)) {
            message->listening.user = member->user;
            message->listening.conversation = push->conversation;
            message->listening.message = push->message;
            mail_ask(core, node, op_reference(part), message);
            member->awaited++;
        }
    }
}

/* ---- the devices of a member ---- */

/* False: no memory. */
static bool device_take(const struct op *op, struct op *part, const struct packed_row *row)
{
    const struct push *push = op->request;
    struct push_member *member = part->request;
    struct device_token found;
    const bool is_asked_for =
        !is_recheck(push) ||
        slice_equal(row->clustering, slice_of(push->recheck.device.bytes, ID_BYTES));
    if (!is_asked_for || !device_token_find(row->row, &found) ||
        member->target_count == DEVICES_MAX) {
        return true;
    }
    struct push_device *device = op_allocate(part, sizeof(*device));
    if (device == NULL) {
        return false;
    }
    (void)id_from_slice(row->clustering, &device->id);
    device->target = (struct push_target){.conversation = push->conversation,
                                          .conversation_name = push->conversation_name,
                                          .message = push->message,
                                          .is_urgent = push->is_urgent,
                                          .registered = found.registered,
                                          .recheck_id = push->recheck.id};
    list_append(&member->devices, &device->link);
    member->target_count++;
    return op_keep(part, found.user, &device->target.user) &&
           op_keep(part, found.device, &device->target.device) &&
           op_keep(part, found.token, &device->target.token);
}

static void devices_ask(struct core *core, struct op *part, const struct push *push,
                        struct slice after);

static void devices_read(struct core *core, struct op *part)
{
    const struct push_member *member = part->request;
    const struct op *op = whole_after_read(core, part);
    struct packed_reader reader;
    struct packed_row row;
    struct slice last = {0};
    if (op == NULL) {
        return;
    }
    packed_reader_init(&reader, part->read->packed);
    while (packed_reader_next(&reader, &row)) {
        last = row.clustering;
        if (!device_take(op, part, &row)) {
            member_put_off(core, op, part);
            return;
        }
    }
    struct push *push = op->request;
    if (part->read->more && last.size == ID_BYTES && member->target_count < DEVICES_MAX) {
        devices_ask(core, part, push, last);
    } else if (member->target_count == 0) {
        push->lacks_row = true;
        part_end(core, part);
    } else {
        listeners_ask(core, part, push);
    }
}

/* `after`: a device's id; empty: from the first. Unlinked devices keep their rows. */
static void devices_ask(struct core *core, struct op *part, const struct push *push,
                        struct slice after)
{
    const struct push_member *member = part->request;
    struct partition partition = partition_user(&core->cluster, &member->user);
    uint8_t begin[ID_BYTES + 1] = {0};
    struct message_read query = {
        .table = TABLE_DEVICE, .limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES};
    if (after.size > 0) {
        memcpy(begin, after.data, ID_BYTES);
        query.begin = slice_of(begin, sizeof(begin));
    }
    read_start(core, part, &partition, &query, level_of(core, push), devices_read);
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
    struct push_member *member = part->request;
    member->user = *user;
    list_init(&member->devices);
    devices_ask(core, part, push, slice_of(NULL, 0));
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
        if (push->target_count >= TARGETS_AT_ONCE) {
            member_leave(push, user);
        } else if (member_begin(core, op, user)) {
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
                                           .level = level_of(core, push)};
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
    read_start(core, op, &partition, &query, level_of(core, push), next);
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
    } else if (is_recheck(push)) {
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
    members_load_none(core, op, &push->conversation, level_of(core, push), push_members_loaded);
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
