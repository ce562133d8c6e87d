#include "node/core/task/delivery/push_member.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/machine/suspension.h"
#include "node/core/state.h"
#include "node/core/task/delivery/badge.h"
#include "node/core/task/delivery/seen.h"
#include "node/store/row/row.h"
#include "proto/pair.h"

/* Devices of one user that have a token; others are not woken. */
#define DEVICES_MAX 1000U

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

enum consistency push_level(const struct core *core, const struct push *push)
{
    return push->is_confirming ? CONSISTENCY_EACH_QUORUM : level_reads(core, &push->conversation);
}

void push_member_leave(struct push *push, const struct id *user)
{
    COLUMBA_ASSERT(push->left != NULL);             /* push.c, users_loaded */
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
    push_member_leave(push, &member->user);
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
        core->counters.pushes += push_is_recheck(push) ? 0 : 1;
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
    if (core->config.ignores_contacts ||
        (pair_is_named(op->load->name) && !push_is_recheck(push))) {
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
        !push_is_recheck(push) ||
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
    read_start(core, part, &partition, &query, push_level(core, push), devices_read);
}

bool push_member_begin(struct core *core, struct op *op, const struct id *user)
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
