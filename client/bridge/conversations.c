/* Methods for conversations and their members, which the nodes answer. */
#include "client/bridge/internal.h"
#include "client/include/columba_report.h"
#include "client/include/columba_moderation.h"

static const char *receipt_name(enum columba_receipt_status status)
{
    return status == COLUMBA_RECEIPT_READ        ? "read"
           : status == COLUMBA_RECEIPT_DELIVERED ? "delivered"
                                                 : "sent";
}

/* The names of a setting's values 1 and 2. */
static const char *const who_names[] = {"all", "admins"};
static const char *const history_names[] = {"all", "sinceJoining"};
static const char *const encryption_names[] = {"plain", "encrypted"};

/* 0: it is absent, or the call has failed. */
static unsigned setting_parse(struct bridge_call *call, const char *key, const char *text,
                              const char *const names[2])
{
    if (text == NULL) {
        return 0;
    }
    for (unsigned i = 0; i < 2; i++) {
        if (strcmp(text, names[i]) == 0) {
            return i + 1;
        }
    }
    error_fill(&call->error, ERR_INVALID, "\"%s\" must be %s or %s", key, names[0], names[1]);
    return 0;
}

static void conversation_update(struct bridge_call *call, const struct input *input)
{
    const struct input_field *retention = &input->retention_seconds;
    const bool is_forever = retention->is_set && retention->u32 == 0;
    const struct columba_conversation_change change = {
        .by = call->bridge->user,
        .conversation = input->conversation.text,
        .title = input->title.text,
        .avatar = input->avatar.text,
        .fields = input->fields.attributes,
        .may_send = setting_parse(call, "maySend", input->may_send.text, who_names),
        .may_add = setting_parse(call, "mayAdd", input->may_add.text, who_names),
        .history = setting_parse(call, "history", input->history.text, history_names),
        .encryption = setting_parse(call, "encryption", input->encryption.text, encryption_names),
        .retention_s = is_forever ? COLUMBA_RETENTION_FOREVER : retention->u32};
    if (call->error.code == COLUMBA_ERROR_OK) {
        bridge_await(call, columba_conversation_set(call->bridge->client, &change, NULL), NULL);
    }
}

static void settings_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_conversation *found = columba_future_conversation(call->future);
    output_text(&call->result, "maySend", who_names[found->may_send == COLUMBA_WHO_ADMINS]);
    output_text(&call->result, "mayAdd", who_names[found->may_add == COLUMBA_WHO_ADMINS]);
    output_text(&call->result, "history",
                history_names[found->history == COLUMBA_HISTORY_FROM_JOINING]);
    output_number(&call->result, "retentionSeconds", found->retention_s);
    output_bool(&call->result, "channel", found->is_channel);
    render_encryption(&call->result, columba_future_encryption(call->future, 0));
}

static void settings_get(struct bridge_call *call, const struct input *input)
{
    bridge_await(call,
                 columba_conversation_get(call->bridge->client, input->conversation.text, NULL),
                 settings_render);
}

static void pin_change(struct bridge_call *call, bool is_pinned)
{
    const struct columba_message_pin pin = {.from = call->bridge->user,
                                            .conversation = call->input.conversation.text,
                                            .message = call->input.id.id,
                                            .is_taken_down = !is_pinned};
    bridge_await(call, columba_pin(call->bridge->client, &pin, NULL), NULL);
}

static void message_pin(struct bridge_call *call, const struct input *input)
{
    (void)input;
    pin_change(call, true);
}

static void message_unpin(struct bridge_call *call, const struct input *input)
{
    (void)input;
    pin_change(call, false);
}

static void evidence_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_text(&call->result, "evidence", columba_future_evidence(call->future));
}

static void evidence_take(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_store_evidence(call->bridge->store, input->number.u64),
                 evidence_render);
}

static void report_file(struct bridge_call *call, const struct input *input)
{
    const struct columba_bridge *bridge = call->bridge;
    const struct columba_report_new report = {.from = bridge->user,
                                              .conversation = input->conversation.text,
                                              .message = input->id.id,
                                              .user = input->user.text,
                                              .reason = input->reason.text,
                                              .evidence = input->evidence.text};
    struct columba_future *future = input->number.is_set
                                        ? columba_store_report(bridge->store, input->number.u64,
                                                               report.reason, report.evidence, NULL)
                                        : columba_report(bridge->client, &report, NULL);
    bridge_await(call, future, NULL);
}

static struct columba_conversation_new creation_of(struct bridge_call *call,
                                                   const struct input *input)
{
    return (struct columba_conversation_new){
        .by = call->bridge->user,
        .name = input->conversation.text,
        .title = input->title.text,
        .avatar = input->avatar.text,
        .fields = input->fields.attributes,
        .encryption = setting_parse(call, "encryption", input->encryption.text, encryption_names),
        .members = input->members.names,
        .member_count = input->members.count};
}

static void name_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_text(&call->result, "conversation", columba_future_conversation_name(call->future));
}

static void creation_submit(struct bridge_call *call, const struct columba_conversation_new *create)
{
    if (call->error.code == COLUMBA_ERROR_OK) {
        bridge_await(call, columba_conversation_create(call->bridge->client, create, NULL),
                     create->may_join || create->generates_name ? name_render : NULL);
    }
}

static void conversation_create(struct bridge_call *call, const struct input *input)
{
    const struct columba_conversation_new create = creation_of(call, input);
    creation_submit(call, &create);
}

static void conversation_create_or_join(struct bridge_call *call, const struct input *input)
{
    struct columba_conversation_new create = creation_of(call, input);
    create.may_join = true;
    creation_submit(call, &create);
}

static void conversation_create_unnamed(struct bridge_call *call, const struct input *input)
{
    struct columba_conversation_new create = creation_of(call, input);
    create.generates_name = true;
    creation_submit(call, &create);
}

static struct columba_future *members_request(const struct bridge_call *call,
                                              const struct columba_id *after)
{
    const struct columba_members_read read = {.conversation = call->input.conversation.text,
                                              .reader = call->bridge->user,
                                              .after = after};
    return columba_members(call->bridge->client, &read, NULL);
}

static void members_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_member_page *page = columba_future_members(call->future);
    for (size_t i = 0; i < page->count; i++) {
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "user", page->members[i].name);
        output_text(&call->result, "role", render_role_name(page->members[i].role));
        output_close(&call->result, '}');
    }
    if (page->more && page->count > 0) {
        bridge_await(call, members_request(call, &page->members[page->count - 1].user),
                     members_render);
    } else {
        output_close(&call->result, ']');
    }
}

static void members_list(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_open(&call->result, "members", '[');
    bridge_await(call, members_request(call, NULL), members_render);
}

static struct columba_members_change change_of(const char *by, const struct input *input)
{
    return (struct columba_members_change){.by = by,
                                           .conversation = input->conversation.text,
                                           .members = input->members.names,
                                           .member_count = input->members.count};
}

/* A change of the encrypted group would create one, and so end a conversation's plain messages. */
static bool is_plain(struct bridge_call *call)
{
    struct columba_list *list =
        columba_store_messages(call->bridge->store, call->input.conversation.text, 1);
    columba_list_update(list, NULL);
    const struct columba_stored_conversation *conversation = columba_list_conversation(list, 0);
    const bool is_known_plain = conversation != NULL && !conversation->is_encrypted;
    columba_list_destroy(list);
    return is_known_plain;
}

static void members_add(struct bridge_call *call, const struct input *input)
{
    const struct columba_members_change change = change_of(call->bridge->user, input);
    bridge_await(call,
                 is_plain(call) ? columba_members_add(call->bridge->client, &change, NULL)
                                : columba_secure_add(call->bridge->secure, &change, NULL),
                 NULL);
}

static void members_remove(struct bridge_call *call, const struct input *input)
{
    const struct columba_members_change change = change_of(call->bridge->user, input);
    bridge_await(call,
                 is_plain(call) ? columba_members_remove(call->bridge->client, &change, NULL)
                                : columba_secure_remove(call->bridge->secure, &change, NULL),
                 NULL);
}

static void members_ban(struct bridge_call *call, const struct input *input)
{
    const struct columba_members_change change = change_of(call->bridge->user, input);
    bridge_await(call,
                 is_plain(call) ? columba_members_ban(call->bridge->client, &change, NULL)
                                : columba_secure_ban(call->bridge->secure, &change, NULL),
                 NULL);
}

/* A device cannot take itself out of an encrypted group: whoever sends next does. */
static void conversation_leave(struct bridge_call *call, const struct input *input)
{
    const char *user = call->bridge->user;
    const struct columba_members_change change = {
        .by = user, .conversation = input->conversation.text, .members = &user, .member_count = 1};
    bridge_await(call, columba_members_remove(call->bridge->client, &change, NULL), NULL);
}

static void members_unban(struct bridge_call *call, const struct input *input)
{
    const struct columba_members_change change = change_of(call->bridge->user, input);
    bridge_await(call, columba_members_unban(call->bridge->client, &change, NULL), NULL);
}

/* Runs first without a page, and then once for each. */
static void bans_list(struct bridge_call *call, const struct input *input)
{
    const struct columba_ban_page *page = columba_future_bans(call->future);
    const struct columba_members_read read = {.conversation = input->conversation.text,
                                              .reader = call->bridge->user,
                                              .after = page != NULL ? &page->next : NULL};
    if (page == NULL) {
        output_open(&call->result, "users", '[');
    }
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        output_text(&call->result, NULL, page->users[i]);
    }
    if (page == NULL || page->more) {
        bridge_await(call, columba_bans(call->bridge->client, &read, NULL), bans_list);
    } else {
        output_close(&call->result, ']');
    }
}

static void role_set(struct bridge_call *call, const struct input *input)
{
    struct columba_members_change change = change_of(call->bridge->user, input);
    for (change.role = COLUMBA_ROLE_MEMBER; change.role <= COLUMBA_ROLE_OWNER; change.role++) {
        if (strcmp(input->role.text, render_role_name(change.role)) == 0) {
            bridge_await(call, columba_members_set_role(call->bridge->client, &change, NULL), NULL);
            return;
        }
    }
    bridge_fail(call, ERR_INVALID, "\"role\" must be member, admin or owner");
}

static void typing_send(struct bridge_call *call, const struct input *input)
{
    const struct columba_bridge *bridge = call->bridge;
    bridge_await(call, columba_typing(bridge->client, bridge->user, input->conversation.text, NULL),
                 NULL);
}

static void receipts_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_receipt_list *list = columba_future_receipts(call->future);
    output_open(&call->result, "receipts", '[');
    for (size_t i = 0; i < list->count; i++) {
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "user", list->receipts[i].name);
        output_text(&call->result, "status", receipt_name(list->receipts[i].status));
        output_close(&call->result, '}');
    }
    output_close(&call->result, ']');
}

static void receipts_list(struct bridge_call *call, const struct input *input)
{
    bridge_await(
        call, columba_receipts(call->bridge->client, input->conversation.text, &input->id.id, NULL),
        receipts_render);
}

const struct bridge_method bridge_conversations[] = {
    {"createConversation", "conversation members", conversation_create},
    {"createOrJoinConversation", "conversation members", conversation_create_or_join},
    {"createUnnamedConversation", "members", conversation_create_unnamed},
    {"updateConversation", "conversation", conversation_update},
    {"settings", "conversation", settings_get},
    {"pin", "conversation id", message_pin},
    {"unpin", "conversation id", message_unpin},
    {"leave", "conversation", conversation_leave},
    {"members", "conversation", members_list},
    {"addMembers", "conversation members", members_add},
    {"removeMembers", "conversation members", members_remove},
    {"ban", "conversation members", members_ban},
    {"unban", "conversation members", members_unban},
    {"bans", "conversation", bans_list},
    {"setRole", "conversation members role", role_set},
    {"typing", "conversation", typing_send},
    {"receipts", "conversation id", receipts_list},
    {"evidence", "number", evidence_take},
    {"report", "", report_file},
    {.name = NULL},
};
