/*
 * CONVERSATION_GET: what a conversation is. A client that speaks for one user is told so only of
 * those that the user is in, or was; and nothing that may have changed since it left.
 */
#include "base/assert.h"
#include "base/details.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/change.h"
#include "proto/pair.h"

struct asked {
    struct id conversation;
    struct id user; /* zero: an administrator */
    bool only_row;
    struct id member; /* whose role and addition are wanted; zero: none */
    uint8_t role;
    struct slice added_by;
};

static void conversation_reply(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    const struct asked *asked = op->request;
    COLUMBA_ASSERT(load != NULL);
    struct message *message = effects_message(&core->effects, MESSAGE_CONVERSATION);
    if (message != NULL) {
        message->conversation = (struct message_conversation){
            .conversation = load->conversation,
            .name = load->name,
            .kind = load->kind,
            .created_at_ms = load->created_at_ms,
            .membership_version = load->version,
            .is_channel = load->is_channel,
            .title = load->title,
            .avatar = load->avatar,
            .fields = load->fields,
            .history = load->history,
            .may_send = load->may_send,
            .may_add = load->may_add,
            .encryption = load->encryption,
            .added_by = asked->added_by,
            .role = asked->role,
            .retention_s = members_retention(core, &load->conversation, load->retention_s)};
        message->conversation.title_digest = title_digest_take(&message->conversation.title);
        message->conversation.avatar_digest = title_digest_take(&message->conversation.avatar);
    }
    op_reply(core, op, message);
    op_end(core, op);
}

static void row_ask(struct core *core, struct op *op, enum table table, const struct id *id,
                    op_next *next)
{
    const struct asked *asked = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, id->bytes, ID_BYTES);
    const struct message_read query = {.table = table,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, &asked->conversation);
    read_start(core, op, &partition, &query, level_for_reading(core, op, &asked->conversation),
               next);
}

static void addition_read(struct core *core, struct op *op)
{
    struct asked *asked = op->request;
    struct change_record record;
    struct cell cell;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (row_find(read_first_row(op), COLUMN_CHANGE_RECORD, &cell) &&
        change_record_decode(cell.value, &record) == COLUMBA_OK && record.kind == ACT_CHANGE_KIND) {
        const struct id actor = id_of_name_beside(&asked->conversation, ID_USER, record.actor);
        asked->added_by = id_equal(&actor, &asked->member) ? slice_of(NULL, 0) : record.actor;
    }
    conversation_reply(core, op);
}

/* Members choose the name and the title, but not the record of who added whom. */
static void addition_ask(struct core *core, struct op *op)
{
    struct asked *asked = op->request;
    const struct member_row member = member_row_read(read_first_row(op));
    const struct id act = act_id_of_version(member.act);
    asked->role = member.is_in ? member.role : MEMBER_PLAIN;
    row_ask(core, op, TABLE_CHANGE, &act, addition_read);
}

/* Earlier values are not kept. The rules of a conversation apply only to its members, so a former
 * one gets the defaults. Its devices need the encryption setting to judge what they read. */
static void later_changes_hide(struct members_load *load, uint64_t left)
{
    load->title.size = load->title_version < left ? load->title.size : 0;
    load->avatar.size = load->avatar_version < left ? load->avatar.size : 0;
    load->fields.size = load->fields_version < left ? load->fields.size : 0;
    load->version = load->version < left ? load->version : left;
    load->is_channel = load->is_channel && load->channel_since < left;
    load->history = HISTORY_FROM_START;
    load->may_send = ALL_MEMBERS_MAY;
    load->may_add = ALL_MEMBERS_MAY;
    load->retention_s = 0;
}

static void times_loaded(struct core *core, struct op *op)
{
    const struct asked *asked = op->request;
    struct reader_times times;
    uint64_t from, until;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (!reader_times_take(op, &op->load->conversation, &times)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (reading_span(times.windows, &from, &until) && until != UINT64_MAX) {
        later_changes_hide(op->load, until);
    }
    (id_is_zero(&asked->member) ? conversation_reply : addition_ask)(core, op);
}

static void member_read(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? addition_ask : op_finish)(core, op);
}

static void member_ask(struct core *core, struct op *op)
{
    struct asked *asked = op->request;
    if (pair_is_named(op->load->name)) {
        asked->role = MEMBER_PLAIN;
        conversation_reply(core, op);
    } else {
        row_ask(core, op, TABLE_MEMBER, &asked->member, member_read);
    }
}

/* By cached members that are as new as what was read. Nobody leaves a direct conversation. */
static bool is_surely_member(struct core *core, const struct members_load *load,
                             const struct id *user)
{
    const struct members *members = members_cache_get(&core->members, &load->conversation);
    return pair_is_named(load->name) ||
           (members != NULL && members->version >= load->version && members_include(members, user));
}

/* The user's times are read after the title: an act that came before that one is found. */
static void conversation_loaded(struct core *core, struct op *op)
{
    const struct asked *asked = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!op->load->found || op->load->is_erased) {
        op_refuse(core, op, ERR_UNKNOWN_CONVERSATION, NULL);
    } else if (!id_is_zero(&asked->user) && !is_surely_member(core, op->load, &asked->user)) {
        reader_times_load(core, op, &asked->conversation, &asked->user, times_loaded);
    } else if (!id_is_zero(&asked->member)) {
        member_ask(core, op);
    } else {
        conversation_reply(core, op);
    }
}

static void conversation_load(struct core *core, struct op *op)
{
    const struct asked *asked = op->request;
    (asked->only_row ? members_load_none : members_load)(
        core, op, &asked->conversation, level_for_reading(core, op, &asked->conversation),
        conversation_loaded);
}

static void conversation_admitted(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        conversation_load(core, op);
    }
}

void request_conversation_get(struct core *core, const struct event *event)
{
    const struct message_conversation_get *request = &event->request.message->conversation_get;
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct asked));
    if (op == NULL) {
        return;
    }
    /* A user learns this only about themselves. */
    const bool is_own = !id_is_zero(&request->member) && !id_is_zero(&event->request.user);
    *(struct asked *)op->request =
        (struct asked){.conversation = request->conversation,
                       .user = event->request.user,
                       .member = is_own ? event->request.user : request->member,
                       .only_row = request->only_row};
    if (id_is_zero(&event->request.user)) {
        conversation_load(core, op);
    } else {
        admission_begin(core, op, &request->conversation, &event->request.user, ADMIT_MARKING,
                        conversation_admitted);
    }
}
