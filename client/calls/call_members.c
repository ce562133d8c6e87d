/*
 * Members come, go, or have another role: in several requests, one after the other, where there are
 * more than one request takes. And what is set for all of them.
 */
#include "base/name.h"
#include "client/calls/details.h"
#include "client/calls/encrypted_titles.h"
#include "client/runtime/library.h"
#include "proto/act.h"
#include "proto/pair.h"

#define CHANGE_MEMBERS_MAX_BYTES (WRITE_MAX_BYTES / 2)

struct change_state {
    struct message_members_change request;
    const struct message_member *members;
    size_t member_count;
    size_t member_next;
};

static uint32_t change_chunk(const struct change_state *state)
{
    size_t bytes = 0;
    uint32_t count = 0;
    while (count < ACT_SUBJECTS_MAX && state->member_next + count < state->member_count) {
        bytes += state->members[state->member_next + count].name.size;
        if (bytes > CHANGE_MEMBERS_MAX_BYTES) {
            break;
        }
        count++;
    }
    return count;
}

static void change_next(struct columba_future *future)
{
    struct change_state *state = future->state;
    struct part *part = &future->first;
    state->request.members = state->members + state->member_next;
    state->request.member_count = change_chunk(state);
    state->member_next += state->request.member_count;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_MEMBERS_CHANGE, .members_change = state->request};
    call_route(part, PARTITION_CONVERSATION, &state->request.conversation);
    call_submit(future, part);
}

static void change_done(struct part *part, const struct message *answer)
{
    (void)answer;
    struct columba_future *future = part->future;
    const struct change_state *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    if (state->member_next < state->member_count) {
        change_next(future);
    } else {
        future_done(future);
    }
}

static void change_submit(struct columba_future *future,
                          const struct columba_members_change *change, uint32_t kind)
{
    struct change_state *state = arena_allocate_zero(&future->arena, sizeof(*state));
    struct id conversation;
    if (state == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    if (!call_conversation(future, change->conversation, &conversation) ||
        !call_user(future, "acting user", change->by, &state->request.by) ||
        !call_members(future, change->members, change->member_count, &state->members)) {
        return;
    }
    bool is_role = change->role >= COLUMBA_ROLE_MEMBER && change->role <= COLUMBA_ROLE_OWNER;
    if (!is_role && (kind == ACT_ROLE || (int)change->role != 0)) {
        future_refuse(future, ERR_INVALID, "there is no role %d", (int)change->role);
        return;
    }
    if (change->member_count == 0) {
        future_refuse(future, ERR_INVALID, "no members were given");
        return;
    }
    state->member_count = change->member_count;
    state->request.conversation = conversation;
    state->request.kind = kind;
    state->request.role = (uint32_t)change->role;
    state->request.consistency = future->consistency;
    future->state = state;
    change_next(future);
}

static struct columba_future *members_change(struct columba_client *client,
                                             const struct columba_members_change *change,
                                             uint32_t kind, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, change_done);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_members_change own;
    if (call_arguments(future, change, &own, sizeof(own))) {
        change_submit(future, &own, kind);
    }
    return call_end(future);
}

struct columba_future *columba_members_add(struct columba_client *client,
                                           const struct columba_members_change *change,
                                           const struct columba_call *call)
{
    return members_change(client, change, ACT_ADD, call);
}

struct columba_future *columba_members_remove(struct columba_client *client,
                                              const struct columba_members_change *change,
                                              const struct columba_call *call)
{
    return members_change(client, change, ACT_REMOVE, call);
}

struct columba_future *columba_members_set_role(struct columba_client *client,
                                                const struct columba_members_change *change,
                                                const struct columba_call *call)
{
    return members_change(client, change, ACT_ROLE, call);
}

struct columba_future *columba_members_ban(struct columba_client *client,
                                           const struct columba_members_change *change,
                                           const struct columba_call *call)
{
    return members_change(client, change, BAN_SET, call);
}

struct columba_future *columba_members_unban(struct columba_client *client,
                                             const struct columba_members_change *change,
                                             const struct columba_call *call)
{
    return members_change(client, change, BAN_LIFT, call);
}

/* --- what is set for all -----------------------------------------------------------------------
 */

static bool settings_check(struct columba_future *future,
                           const struct columba_conversation_change *change)
{
    bool is_known = (int)change->history >= 0 && change->history <= COLUMBA_HISTORY_FROM_JOINING &&
                    (int)change->may_send >= 0 && change->may_send <= COLUMBA_WHO_ADMINS &&
                    (int)change->may_add >= 0 && change->may_add <= COLUMBA_WHO_ADMINS;
    if (!is_known) {
        future_refuse(future, ERR_INVALID, "history, may_send or may_add has an invalid value");
        return false;
    }
    bool is_kept = change->retention_s <= COLUMBA_LIFETIME_MAX_S ||
                   change->retention_s == COLUMBA_RETENTION_FOREVER;
    if (!is_kept) {
        future_refuse(
            future, ERR_INVALID,
            "a retention of %u s is above the limit of %u (ten years); unlimited is allowed too",
            change->retention_s, COLUMBA_LIFETIME_MAX_S);
    }
    return is_kept;
}

static void set_done(struct part *part, const struct message *answer)
{
    const struct message_conversation_set *request = &part->request.message.conversation_set;
    if (part->request.error.code == COLUMBA_OK) {
        call_encryption_note(part->future, request->by, &request->conversation,
                             request->encryption);
    }
    call_done_plain(part, answer);
}

static void set_synced(struct columba_future *future, const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_OK) {
        call_submit(future, &future->first);
    } else {
        future->error = *error;
        future_done(future);
    }
}

/* The keys that encrypt the change's title and avatar, wherever they would encrypt a message.
 * NULL: none. Devices show no title in a direct conversation. */
static struct text_guard *set_keys(const struct columba_future *future, const char *name,
                                   const struct message_conversation_set *request)
{
    struct text_guard *keys = call_keys(future, &request->by);
    if (keys == NULL || request->title.size + request->avatar.size == 0 ||
        request->encryption == ENCRYPTION_PLAIN || pair_is_named(slice_of_text(name))) {
        return NULL;
    }
    const bool encrypts = request->encryption == ENCRYPTION_END_TO_END || keys->policy == NULL ||
                          keys->policy->encrypts(keys->policy, &request->conversation);
    return encrypts ? keys : NULL;
}

static void set_submit(struct columba_future *future,
                       const struct columba_conversation_change *change)
{
    struct id conversation;
    struct message_conversation_set request = {.sets_title = change->title != NULL,
                                               .sets_avatar = change->avatar != NULL,
                                               .sets_fields = change->fields != NULL,
                                               .history = (uint32_t)change->history,
                                               .may_send = (uint32_t)change->may_send,
                                               .may_add = (uint32_t)change->may_add,
                                               .retention_s = change->retention_s,
                                               .encryption = (uint32_t)change->encryption,
                                               .consistency = future->consistency};
    if (!call_conversation(future, change->conversation, &conversation) ||
        !settings_check(future, change) || !call_encryption_check(future, change->encryption) ||
        !call_user(future, "acting user", change->by, &request.by) ||
        !call_title(future, "title", change->title, &request.title) ||
        !call_avatar(future, change->avatar, &request.avatar) ||
        !call_fields(future, change->fields, &request.fields)) {
        return;
    }
    request.conversation = conversation;
    struct text_guard *keys = set_keys(future, change->conversation, &request);
    if (keys != NULL &&
        !call_titles_encrypt(future, keys, &conversation, &request.title, &request.avatar)) {
        return;
    }
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
    future->first.request.message =
        (struct message){.type = MESSAGE_CONVERSATION_SET, .conversation_set = request};
    call_route(&future->first, PARTITION_CONVERSATION, &request.conversation);
    if (keys != NULL) {
        /* The group gets the title first, so that whoever sees its digest can read it. */
        call_titles_sync(future, keys, change->conversation,
                         request.encryption == ENCRYPTION_END_TO_END ? TITLE_SYNC_ENCRYPTING
                                                                     : TITLE_SYNC_NEW,
                         set_synced);
    } else {
        call_submit(future, &future->first);
    }
}

struct columba_future *columba_conversation_set(struct columba_client *client,
                                                const struct columba_conversation_change *change,
                                                const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, set_done);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_conversation_change own;
    if (call_arguments(future, change, &own, sizeof(own))) {
        set_submit(future, &own);
    }
    return call_end(future);
}

bool columba_direct_name(const char *user, const char *other,
                         char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    struct slice a = slice_of_text(user == NULL ? "" : user);
    struct slice b = slice_of_text(other == NULL ? "" : other);
    if (out_name == NULL || name_problem(a) != NULL || name_problem(b) != NULL ||
        slice_equal(a, b)) {
        return false;
    }
    out_name[pair_name(a, b, (uint8_t *)out_name)] = '\0';
    return true;
}
