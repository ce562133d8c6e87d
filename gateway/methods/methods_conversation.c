/* Conversations, their settings and their members. */
#include <columba_moderation.h>
#include <columba_profile.h>

#include "gateway/methods/call_time.h"
#include "gateway/methods/methods.h"
#include "proto/pair.h"

static struct columba_future *create_start(struct call *call, const void *input)
{
    const Columba__V1__CreateConversationRequest *request = input;
    const struct columba_conversation_new create = {
        .by = call->options.call.as_user,
        .name =
            request->generate_name ? input_optional(request->conversation) : request->conversation,
        .generates_name = request->generate_name,
        .may_join = request->join,
        .members = input_names(request->members, request->n_members),
        .member_count = request->n_members,
        .kind = (enum columba_kind)request->kind,
        .encryption = (enum columba_encryption)request->encryption,
        .title = input_optional(request->title),
        .avatar = input_optional(request->avatar),
        .fields = input_attributes(call, request->fields, request->n_fields, false),
    };
    /* Only a creation that can change an existing conversation could undo a later call. */
    if (!request->join && !pair_is_named(slice_of_text(request->conversation))) {
        call_time_forget_arrival(call);
    }
    return input_is_valid(call)
               ? columba_conversation_create(call->client, &create, &call->options.call)
               : NULL;
}

static void create_fill(struct call *call, void *output)
{
    Columba__V1__CreateConversationResponse *response = output;
    response->conversation = output_text(call, columba_future_conversation_name(call->future));
}

static struct columba_future *get_start(struct call *call, const void *input)
{
    const Columba__V1__GetConversationRequest *request = input;
    return columba_conversation_get(call->client, request->conversation, &call->options.call);
}

static void conversation_fill(struct call *call, const struct columba_conversation *conversation,
                              size_t index, Columba__V1__GetConversationResponse *response)
{
    response->conversation = output_text(call, conversation->name);
    response->title = output_text(call, conversation->title);
    response->kind = (Columba__V1__ConversationKind)conversation->kind;
    response->created_at_ms = (int64_t)conversation->created_at_ms;
    response->channel = conversation->is_channel;
    response->history_from = (Columba__V1__HistoryFrom)conversation->history;
    response->may_send = (Columba__V1__Permission)conversation->may_send;
    response->may_add = (Columba__V1__Permission)conversation->may_add;
    response->encryption = (Columba__V1__Encryption)columba_future_encryption(call->future, index);
    response->retention_seconds = conversation->retention_s;
    response->avatar = output_text(call, conversation->avatar);
    response->fields = output_attributes(call, conversation->fields, &response->n_fields);
}

static void get_fill(struct call *call, void *output)
{
    conversation_fill(call, columba_future_conversation(call->future), 0, output);
}

static struct columba_future *batch_start(struct call *call, const void *input)
{
    const Columba__V1__GetConversationsRequest *request = input;
    return columba_conversations(call->client,
                                 input_names(request->conversations, request->n_conversations),
                                 request->n_conversations, &call->options.call);
}

static void batch_fill(struct call *call, void *output)
{
    Columba__V1__GetConversationsResponse *response = output;
    const struct columba_conversation_list *list = columba_future_conversations(call->future);
    response->conversations = output_list(call, &columba__v1__get_conversation_response__descriptor,
                                          list->count, &response->n_conversations);
    for (size_t i = 0; i < response->n_conversations; i++) {
        conversation_fill(call, &list->conversations[i], i, response->conversations[i]);
    }
}

static struct columba_future *update_start(struct call *call, const void *input)
{
    const Columba__V1__UpdateConversationRequest *request = input;
    const uint32_t retention_s =
        request->retention_seconds == 0 ? COLUMBA_RETENTION_FOREVER : request->retention_seconds;
    const struct columba_conversation_change change = {
        .by = call->options.call.as_user,
        .conversation = request->conversation,
        .title = request->new_title_case != 0 ? request->title : NULL,
        .history = (enum columba_history_from)request->history_from,
        .may_send = (enum columba_who)request->may_send,
        .may_add = (enum columba_who)request->may_add,
        .encryption = (enum columba_encryption)request->encryption,
        .retention_s = request->new_retention_case != 0 ? retention_s : 0,
        .avatar = request->new_avatar_case != 0 ? request->avatar : NULL,
        .fields = input_attributes(call, request->fields, request->n_fields, request->clear_fields),
    };
    return input_is_valid(call)
               ? columba_conversation_set(call->client, &change, &call->options.call)
               : NULL;
}

static struct columba_future *members_start(struct call *call, const void *input)
{
    const Columba__V1__ListMembersRequest *request = input;
    const struct columba_members_read read = {
        .reader = call->options.call.as_user,
        .conversation = request->conversation,
        .after = input_optional_id(call, "after", request->after),
        .limit = request->limit,
    };
    return input_is_valid(call) ? columba_members(call->client, &read, &call->options.call) : NULL;
}

static void members_fill(struct call *call, void *output)
{
    Columba__V1__ListMembersResponse *response = output;
    const struct columba_member_page *page = columba_future_members(call->future);
    response->members =
        output_list(call, &columba__v1__member__descriptor, page->count, &response->n_members);
    for (size_t i = 0; i < response->n_members; i++) {
        const struct columba_member *member = &page->members[i];
        Columba__V1__Member *out = response->members[i];
        out->user = output_text(call, member->name);
        out->user_id = output_id(call, member->user);
        out->role = (Columba__V1__Role)member->role;
        out->joined_at_ms = (int64_t)member->joined_at_ms;
        out->delivered_up_to = output_id(call, member->delivered_up_to);
        out->read_up_to = output_id(call, member->read_up_to);
        response->next = page->more ? out->user_id : "";
    }
}

static struct columba_members_change change_of(const struct call *call, const char *conversation,
                                               char *const *members, size_t count)
{
    return (struct columba_members_change){
        .by = call->options.call.as_user,
        .conversation = conversation,
        .members = input_names(members, count),
        .member_count = count,
    };
}

static struct columba_future *add_start(struct call *call, const void *input)
{
    const Columba__V1__AddMembersRequest *request = input;
    struct columba_members_change change =
        change_of(call, request->conversation, request->members, request->n_members);
    change.role = (enum columba_role)request->role;
    return columba_members_add(call->client, &change, &call->options.call);
}

static struct columba_future *remove_start(struct call *call, const void *input)
{
    const Columba__V1__RemoveMembersRequest *request = input;
    const struct columba_members_change change =
        change_of(call, request->conversation, request->members, request->n_members);
    return columba_members_remove(call->client, &change, &call->options.call);
}

static struct columba_future *role_start(struct call *call, const void *input)
{
    const Columba__V1__SetRoleRequest *request = input;
    struct columba_members_change change =
        change_of(call, request->conversation, request->members, request->n_members);
    change.role = (enum columba_role)request->role;
    return columba_members_set_role(call->client, &change, &call->options.call);
}

static struct columba_future *ban_start(struct call *call, const void *input)
{
    const Columba__V1__BanMembersRequest *request = input;
    const struct columba_members_change change =
        change_of(call, request->conversation, request->members, request->n_members);
    return columba_members_ban(call->client, &change, &call->options.call);
}

static struct columba_future *unban_start(struct call *call, const void *input)
{
    const Columba__V1__UnbanMembersRequest *request = input;
    const struct columba_members_change change =
        change_of(call, request->conversation, request->members, request->n_members);
    return columba_members_unban(call->client, &change, &call->options.call);
}

static struct columba_future *bans_start(struct call *call, const void *input)
{
    const Columba__V1__ListBansRequest *request = input;
    const struct columba_members_read read = {
        .reader = call->options.call.as_user,
        .conversation = request->conversation,
        .after = input_optional_id(call, "after", request->after),
    };
    return input_is_valid(call) ? columba_bans(call->client, &read, &call->options.call) : NULL;
}

static void bans_fill(struct call *call, void *output)
{
    Columba__V1__ListBansResponse *response = output;
    const struct columba_ban_page *page = columba_future_bans(call->future);
    response->users = output_texts(call, page->users, page->count, &response->n_users);
    if (page->more) {
        response->next = output_id(call, page->next);
    }
}

const struct method conversation_methods[] = {
    {.name = "CreateConversation",
     .repeat = REPEAT_CALL_TIME,
     .start = create_start,
     .fill = create_fill},
    {.name = "GetConversation", .repeat = REPEAT_READ, .start = get_start, .fill = get_fill},
    {.name = "GetConversations", .repeat = REPEAT_READ, .start = batch_start, .fill = batch_fill},
    {.name = "UpdateConversation", .repeat = REPEAT_CALL_TIME, .start = update_start},
    {.name = "ListMembers", .repeat = REPEAT_READ, .start = members_start, .fill = members_fill},
    {.name = "AddMembers", .repeat = REPEAT_CALL_TIME, .start = add_start},
    {.name = "RemoveMembers", .repeat = REPEAT_CALL_TIME, .start = remove_start},
    {.name = "SetRole", .repeat = REPEAT_CALL_TIME, .start = role_start},
    {.name = "BanMembers", .repeat = REPEAT_CALL_TIME, .start = ban_start},
    {.name = "UnbanMembers", .repeat = REPEAT_CALL_TIME, .start = unban_start},
    {.name = "ListBans", .repeat = REPEAT_READ, .start = bans_start, .fill = bans_fill},
    {.name = NULL},
};
