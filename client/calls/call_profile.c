/*
 * Setting a profile, and reading profiles or conversations in batches. Each name of a batch is a
 * request of its own, which goes straight to one of its replicas.
 */
#include "base/assert.h"
#include "client/calls/details.h"

/* Well below what a node lets one connection have in flight. */
#define BATCH_REQUESTS_MAX 32U

static void set_submit(struct columba_future *future, const struct columba_profile_change *change)
{
    struct message_profile_set set = {.hides_presence = change->hides_presence,
                                      .sets_display_name = change->display_name != NULL,
                                      .sets_avatar = change->avatar != NULL,
                                      .sets_fields = change->fields != NULL,
                                      .sets_presence =
                                          change->sets_presence || change->hides_presence,
                                      .consistency = future->consistency};
    if (!call_user(future, "user", change->user != NULL ? change->user : "", &set.user) ||
        !call_title(future, "display name", change->display_name, &set.display_name) ||
        !call_avatar(future, change->avatar, &set.avatar) ||
        !call_fields(future, change->fields, &set.fields)) {
        return;
    }
    const struct id user = id_of_name(ID_USER, set.user);
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY, .message = {.type = MESSAGE_PROFILE_SET, .profile_set = set}};
    call_route(&future->first, PARTITION_USER, &user);
    call_submit(future, &future->first);
}

struct columba_future *columba_profile_set(struct columba_client *client,
                                           const struct columba_profile_change *change,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_profile_change own;
    if (call_is_begun(future) && call_arguments(future, change, &own, sizeof(own))) {
        set_submit(future, &own);
    }
    return call_end(future);
}

/* ---- batches ---- */

struct batch {
    enum id_kind kind;
    uint32_t count;
    uint32_t requested;
    uint32_t received;
    struct slice names[COLUMBA_BATCH_MAX];
    uint8_t encryptions[COLUMBA_BATCH_MAX];
    union {
        struct columba_profile profiles[COLUMBA_BATCH_MAX];
        struct columba_conversation conversations[COLUMBA_BATCH_MAX]; /* no name: omitted */
    };
};

static void batch_finish(struct columba_future *future)
{
    struct batch *batch = future->state;
    if (batch->kind == ID_USER) {
        future->result_kind = RESULT_PROFILES;
        future->result.profiles =
            (struct columba_profile_list){.profiles = batch->profiles, .count = batch->count};
        future_done(future);
        return;
    }
    size_t kept = 0;
    for (uint32_t i = 0; i < batch->count; i++) {
        if (batch->conversations[i].name != NULL) {
            batch->conversations[kept] = batch->conversations[i];
            batch->encryptions[kept] = batch->encryptions[i];
            kept++;
        }
    }
    future->encryptions = batch->encryptions;
    future->result_kind = RESULT_CONVERSATIONS;
    future->result.conversations =
        (struct columba_conversation_list){.conversations = batch->conversations, .count = kept};
    future_done(future);
}

static void batch_request(struct columba_future *future, struct part *part)
{
    struct batch *batch = future->state;
    if (batch->requested == batch->count) {
        return;
    }
    part->index = batch->requested;
    batch->requested++;
    const struct id id = id_of_name(batch->kind, batch->names[part->index]);
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    if (batch->kind == ID_USER) {
        part->request.message =
            (struct message){.type = MESSAGE_PROFILE_READ,
                             .profile_read = {.user = id, .consistency = future->consistency}};
    } else {
        part->request.message = (struct message){
            .type = MESSAGE_CONVERSATION_GET,
            .conversation_get = {
                .conversation = id, .consistency = future->consistency, .only_row = true}};
    }
    call_route(part, batch->kind == ID_USER ? PARTITION_USER : PARTITION_CONVERSATION, &id);
    call_submit(future, part);
}

static bool profile_take(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct batch *batch = future->state;
    if (!call_part_ok(part)) {
        return false;
    }
    struct columba_profile *profile = &batch->profiles[part->index];
    profile->user = (const char *)batch->names[part->index].data;
    profile->display_name = call_copy(future, answer->profile.display_name);
    profile->avatar = call_copy(future, answer->profile.avatar);
    profile->fields = call_fields_get(future, answer->profile.fields);
    profile->hides_presence = answer->profile.hides_presence;
    profile->is_suspended = answer->profile.is_suspended;
    return !future->is_done;
}

static bool conversation_take(struct part *part, const struct message *answer)
{
    struct batch *batch = part->future->state;
    const enum columba_error error = part->request.error.code;
    if (error == COLUMBA_OK) {
        batch->encryptions[part->index] = (uint8_t)answer->conversation.encryption;
    }
    return error == ERR_UNKNOWN_CONVERSATION || error == ERR_NOT_A_MEMBER ||
           (call_part_ok(part) && call_conversation_fill(part->future, &answer->conversation,
                                                         &batch->conversations[part->index]));
}

static void batch_received(struct part *part, const struct message *answer)
{
    struct batch *batch = part->future->state;
    COLUMBA_ASSERT(batch->received < batch->requested);
    if (!(batch->kind == ID_USER ? profile_take : conversation_take)(part, answer)) {
        return;
    }
    batch->received++;
    if (batch->received == batch->count) {
        batch_finish(part->future);
    } else {
        batch_request(part->future, part);
    }
}

static void batch_submit(struct columba_future *future, enum id_kind kind, const char *const *names,
                         size_t count)
{
    if (count > COLUMBA_BATCH_MAX) {
        future_refuse(future, ERR_TOO_LARGE, "%zu names were given: read at most %d at a time",
                      count, COLUMBA_BATCH_MAX);
        return;
    }
    struct batch *batch = call_allocate(future, 1, sizeof(*batch));
    if (batch == NULL) {
        return;
    }
    memset(batch, 0, sizeof(*batch));
    batch->kind = kind;
    batch->count = (uint32_t)count;
    future->state = batch;
    for (size_t i = 0; i < count; i++) {
        const char *name = names[i] != NULL ? names[i] : "";
        if (!call_user(future, kind == ID_USER ? "user" : "conversation", name, &batch->names[i])) {
            return;
        }
    }
    if (count == 0) {
        batch_finish(future);
    } else {
        call_parts_begin(future, count < BATCH_REQUESTS_MAX ? batch->count : BATCH_REQUESTS_MAX,
                         batch_received, batch_request);
    }
}

struct columba_future *columba_profiles(struct columba_client *client, const char *const *users,
                                        size_t count, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, batch_received);
    if (call_is_begun(future) &&
        call_accept(future, list_problem(users, count, COLUMBA_BATCH_MAX))) {
        batch_submit(future, ID_USER, users, count);
    }
    return call_end(future);
}

struct columba_future *columba_conversations(struct columba_client *client,
                                             const char *const *names, size_t count,
                                             const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, batch_received);
    if (call_is_begun(future) &&
        call_accept(future, list_problem(names, count, COLUMBA_BATCH_MAX))) {
        batch_submit(future, ID_CONVERSATION, names, count);
    }
    return call_end(future);
}
