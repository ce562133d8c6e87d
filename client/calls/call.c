#include <inttypes.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hlc.h"
#include "base/name.h"
#include "client/calls/references/file_reference.h"
#include "client/runtime/held_files.h"
#include "client/runtime/library.h"
#include "ring/consistency.h"
#include "proto/content.h"

/* What a message takes beside its texts; for the count of bytes under way. */
#define CALL_OVERHEAD_BYTES 256u

static bool delegation_set(struct columba_future *future, const struct columba_call *call)
{
    struct slice name;
    if (call->as_user == NULL && call->as_device == NULL) {
        return true;
    }
    if (!call_name(future, "user in as_user", call->as_user, &name)) {
        return false;
    }
    future->delegation.user = id_of_name(ID_USER, name);
    if (call->as_device == NULL) {
        return true;
    }
    if (!call_name(future, "device in as_device", call->as_device, &name)) {
        return false;
    }
    future->delegation.device = id_of_name(ID_DEVICE, name);
    return true;
}

static bool made_at_set(struct columba_future *future, uint64_t made_at_ms)
{
    const struct client *core = future->client->core;
    if (made_at_ms > (uint64_t)COLUMBA_TIME_MAX_MS) {
        future_refuse(future, ERR_INVALID,
                      "made_at_ms is after the year 9999; give milliseconds since 1970");
        return false;
    }
    /* Nodes ignore such a time, so the call would not be safe to repeat. */
    if (client_time_is_known(core) && made_at_ms > client_unix_ms(core) + CLOCK_AHEAD_MAX_MS) {
        future_refuse(future, ERR_CLOCK_AHEAD,
                      "the call's time is %" PRIu64 " s ahead of the cluster's; correct your clock",
                      (made_at_ms - client_unix_ms(core)) / 1000);
        return false;
    }
    future->made_at_ms = made_at_ms;
    return true;
}

struct id call_id_bound(const struct columba_future *future)
{
    struct id bound = {{0}};
    if (future->made_at_ms != 0) {
        /* An id begins with 48 bits of milliseconds, as a timestamp does. */
        bytes_put_u64_be(bound.bytes, hlc_of_unix_ms(future->made_at_ms + 1));
    }
    return bound;
}

struct columba_future *call_begin(struct columba_client *client, const struct columba_call *call,
                                  part_done step)
{
    struct columba_future *future = future_create(client);
    if (future == NULL) {
        return NULL;
    }
    future->step = step;
    const char *refusal = library_refusal(client);
    if (refusal != NULL) {
        future_refuse(future, ERR_INVALID, "%s", refusal);
        return future;
    }
    struct columba_call own = {.size = 0};
    if (call != NULL && !call_arguments(future, call, &own, sizeof(own))) {
        return call_end(future);
    }
    enum consistency known;
    if (own.consistency != COLUMBA_CONSISTENCY_DEFAULT &&
        (!consistency_from_number((uint32_t)own.consistency, &known) ||
         known == CONSISTENCY_SERIAL)) {
        future_refuse(future, ERR_INVALID, "there is no consistency level %d",
                      (int)own.consistency);
        return call_end(future);
    }
    future->deadline_ms =
        library_now(client) + (own.timeout_ms > 0 ? own.timeout_ms : client->timeout_ms);
    future->consistency = own.consistency != 0 ? (uint32_t)own.consistency : client->consistency;
    if (!made_at_set(future, own.made_at_ms)) {
        return call_end(future);
    }
    return delegation_set(future, &own) ? future : call_end(future);
}

struct columba_future *call_begin_own(struct columba_client *client,
                                      const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future) && held_files_are_released(client)) {
        future_refuse(future, ERR_IN_USE, RELEASED_TEXT);
        return call_end(future);
    }
    if (!call_is_begun(future) || id_is_zero(&future->delegation.user)) {
        return future;
    }
    future_refuse(
        future, ERR_INVALID,
        "as_user does not apply to end-to-end encryption: connect with the user's identity");
    return call_end(future);
}

bool call_accept(struct columba_future *future, const char *problem)
{
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
    }
    return problem == NULL;
}

bool call_time(struct columba_future *future, uint64_t created_at_ms)
{
    if (created_at_ms > (uint64_t)COLUMBA_TIME_MAX_MS) {
        future_refuse(future, ERR_INVALID,
                      "created_at is after the year 9999; give milliseconds since 1970");
        return false;
    }
    return true;
}

bool call_name(struct columba_future *future, const char *what, const char *name,
               struct slice *out_name)
{
    size_t size = name == NULL ? 0 : strnlen(name, COLUMBA_NAME_MAX_BYTES + 1);
    if (size > COLUMBA_NAME_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "the name of the %s has more than %u bytes", what,
                      COLUMBA_NAME_MAX_BYTES);
        return false;
    }
    const char *problem = name_problem(slice_of(name, size));
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "the name of the %s %s", what, problem);
        return false;
    }
    *out_name = slice_of(name, size);
    return true;
}

bool call_conversation(struct columba_future *future, const char *name, struct id *out_id)
{
    struct slice conversation;
    if (!call_name(future, "conversation", name, &conversation)) {
        return false;
    }
    *out_id = id_of_name(ID_CONVERSATION, conversation);
    return true;
}

static bool is_guarded(const struct columba_future *future)
{
    list_for_each(link, &future->client->guards)
    {
        struct text_guard *guard = container_of(link, struct text_guard, link);
        if (guard->encrypts(guard, future->plain.user, &future->plain.conversation)) {
            return true;
        }
    }
    return false;
}

bool call_may_be_plain(struct columba_future *future, struct slice user,
                       const struct id *conversation)
{
    const void *name = call_copy(future, user);
    if (name == NULL) {
        return false;
    }
    future->plain = (struct plain_text){slice_of(name, user.size), *conversation};
    if (is_guarded(future)) {
        future_refuse(future, ERR_NOT_ALLOWED,
                      "this conversation is end-to-end encrypted, and this call would send "
                      "plaintext: use the calls in columba_secure.h");
        return false;
    }
    return true;
}

bool call_may_go_on(struct columba_future *future)
{
    static const struct client_error given_up = {
        .code = ERR_NOT_ALLOWED,
        .outcome_unknown = true,
        .text = "this conversation is now end-to-end encrypted, so the plaintext is not sent "
                "again; the nodes may already have it"};
    if (future->plain.user.size == 0 || !is_guarded(future)) {
        return true;
    }
    future_fail(future, &given_up);
    return false;
}

/* Callers may ask for several blocks before they look at any. */
static void refuse_no_memory(struct columba_future *future)
{
    if (!future->is_done) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    }
}

void *call_copy(struct columba_future *future, struct slice bytes)
{
    uint8_t *copy = arena_allocate(&future->arena, bytes.size + 1);
    if (copy == NULL) {
        refuse_no_memory(future);
        return NULL;
    }
    if (bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    copy[bytes.size] = '\0';
    return copy;
}

bool call_user(struct columba_future *future, const char *what, const char *name,
               struct slice *out_name)
{
    struct slice given;
    if (name == NULL) {
        *out_name = slice_of(NULL, 0);
        return true;
    }
    if (!call_name(future, what, name, &given)) {
        return false;
    }
    *out_name = slice_of(call_copy(future, given), given.size);
    return out_name->data != NULL;
}

bool call_reader(struct columba_future *future, const char *name, struct id *out_reader)
{
    struct slice reader;
    if (name == NULL) {
        *out_reader = (struct id){{0}};
        return true;
    }
    if (!call_name(future, "reader", name, &reader)) {
        return false;
    }
    *out_reader = id_of_name(ID_USER, reader);
    return true;
}

bool call_members(struct columba_future *future, const char *const *names, size_t count,
                  const struct message_member **out_members)
{
    if (count > COLUMBA_MEMBERS_MAX) {
        future_refuse(future, ERR_TOO_LARGE,
                      "a call takes at most %u members; repeat the call for more",
                      COLUMBA_MEMBERS_MAX);
        return false;
    }
    struct message_member *members = call_allocate(future, count, sizeof(members[0]));
    for (size_t i = 0; members != NULL && i < count; i++) {
        /* NULL among them is no name. */
        if (!call_user(future, "member", names[i] == NULL ? "" : names[i], &members[i].name)) {
            return false;
        }
    }
    *out_members = members;
    return members != NULL;
}

void *call_allocate(struct columba_future *future, size_t count, size_t size)
{
    void *block = arena_allocate_array(&future->arena, count, size);
    if (block == NULL) {
        refuse_no_memory(future);
    }
    return block;
}

struct id call_id_beside(struct id id, int step)
{
    for (unsigned i = ID_BYTES; i-- > 0;) {
        int sum = id.bytes[i] + step;
        id.bytes[i] = (uint8_t)sum;
        if (sum >= 0 && sum <= UINT8_MAX) {
            break;
        }
    }
    return id;
}

void call_route(struct part *part, enum partition_kind kind, const struct id *partition)
{
    part->request.has_partition = true;
    part->request.partition_kind = kind;
    part->request.partition = *partition;
}

static bool call_has_room(struct columba_future *future)
{
    struct columba_client *client = future->client;
    if (future->session != NULL) {
        return true; /* one for each session, and it may wait for days */
    }
    size_t bytes = future->arena.used_bytes + CALL_OVERHEAD_BYTES;
    if (future->bytes == 0 && client->call_bytes + bytes > CALL_BYTES_MAX) {
        future_refuse(future, ERR_OVERLOADED,
                      "%zu MiB of calls are in flight; wait for some to finish",
                      client->call_bytes >> 20);
        return false;
    }
    if (future->bytes == 0) {
        future->bytes = bytes;
        client->call_bytes += bytes;
    }
    return true;
}

void call_submit(struct columba_future *future, struct part *part)
{
    struct columba_client *client = future->client;
    uint64_t now_ms = library_now(client);
    if (future->is_done || !call_has_room(future)) {
        return;
    }
    if (now_ms >= future->deadline_ms) {
        future_refuse(future, ERR_TIMEOUT, "the call timed out before its last step");
        return;
    }
    if (part == &future->first && file_reference_begin(future)) {
        return;
    }
    part->future = future;
    part->is_under_way = true;
    part->request.timeout_ms = (uint32_t)(future->deadline_ms - now_ms);
    part->request.made_at_ms = future->made_at_ms;
    client_submit(client->core, &part->request);
}

struct columba_future *call_end(struct columba_future *future)
{
    if (future != NULL && library_is_own(future->client)) {
        library_effects(future->client);
        library_wake(future->client);
    }
    return future;
}

bool call_part_ok(struct part *part)
{
    if (part->request.error.code == COLUMBA_OK) {
        return true;
    }
    future_fail(part->future, &part->request.error);
    return false;
}

bool call_history_goes_on(struct part *part, const struct message_history *page)
{
    if (page->row_count > 0 || !page->more) {
        return false;
    }
    part->request.message.history_read.before = page->next;
    call_submit(part->future, part);
    return true;
}

void call_parts_begin(struct columba_future *future, uint32_t count, part_done step,
                      void (*next)(struct columba_future *future, struct part *part))
{
    future->more = call_allocate(future, count, sizeof(future->more[0]));
    if (future->more == NULL) {
        return;
    }
    future->more_count = count;
    future->step = step;
    for (uint32_t i = 0; i < count; i++) {
        future->more[i].is_under_way = false;
    }
    for (uint32_t i = 0; i < count && !future->is_done; i++) {
        next(future, &future->more[i]);
    }
}

void call_done_plain(struct part *part, const struct message *answer)
{
    (void)answer;
    if (call_part_ok(part)) {
        future_done(part->future);
    }
}

/* --- contents -------------------------------------------------------------------------------- */

bool call_content_check(struct columba_future *future, const struct call_content *content,
                        struct slice *out_from)
{
    if (!call_name(future, "sender", content->from, out_from) ||
        !call_time(future, content->created_at_ms)) {
        return false;
    }
    if (content->body_bytes > COLUMBA_BODY_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE,
                      "the body has %zu bytes, and the limit is %u: split it, or store it "
                      "elsewhere and send its URL",
                      content->body_bytes, COLUMBA_BODY_MAX_BYTES);
        return false;
    }
    if (content->media_url != NULL && strlen(content->media_url) > COLUMBA_MEDIA_URL_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "a media URL has at most %u bytes",
                      COLUMBA_MEDIA_URL_MAX_BYTES);
        return false;
    }
    return call_envelope_check(future, content->envelope, content->media_url, content->use);
}

static bool body_seal(struct columba_future *future, const struct seal_place *place,
                      struct content *content)
{
    size_t size = content->body.size + SEAL_OVERHEAD_BYTES;
    uint8_t *sealed = call_allocate(future, size, 1);
    if (sealed == NULL) {
        return false;
    }
    content->is_encrypted = true;
    seal_body(future->client->key, place, content->body, sealed);
    content->body = slice_of(sealed, size);
    return true;
}

bool call_content_put(struct columba_future *future, const struct content *content,
                      struct slice *out_bytes)
{
    size_t size = content_size(content);
    uint8_t *bytes = call_allocate(future, size, 1);
    if (bytes == NULL) {
        return false;
    }
    content_encode(content, bytes);
    *out_bytes = slice_of(bytes, size);
    return true;
}

bool call_content_encode(struct columba_future *future, const struct call_content *from,
                         struct slice *out_bytes)
{
    struct content content = {
        .type = from->type != 0 ? from->type : COLUMBA_TYPE_TEXT,
        .created_at_ms =
            from->created_at_ms != 0 ? from->created_at_ms : message_id_unix_ms(&from->message),
        .epoch = from->epoch,
        .body = slice_of(from->body, from->body_bytes),
        .media_url = slice_of_text(from->media_url != NULL ? from->media_url : ""),
    };
    const struct seal_place place = {&from->conversation_id, &from->message, &content, from->use};
    bool is_sealed = future->client->key != NULL && !from->is_plain;
    return call_content_check(future, from, &content.sender) &&
           call_envelope_put(future, from->envelope, &content) &&
           (!is_sealed || body_seal(future, &place, &content)) &&
           call_content_put(future, &content, out_bytes);
}

bool call_content_seal(struct columba_future *future, const struct id *conversation,
                       const struct id *message, enum seal_use use, struct content *content,
                       struct slice *out_bytes)
{
    const struct seal_place place = {conversation, message, content, use};
    return (future->client->key == NULL || body_seal(future, &place, content)) &&
           call_content_put(future, content, out_bytes);
}

/* --- ids ------------------------------------------------------------------------------------- */

static void time_told(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    (void)answer;
    if (!call_part_ok(part)) {
        return;
    }
    if (!client_time_is_known(future->client->core)) {
        future_refuse(future, ERR_UNAVAILABLE, CLIENT_NO_TIME_TEXT);
        return;
    }
    future->step = future->timed_step;
    future->timed(future);
}

void call_when_timed(struct columba_future *future, void (*timed)(struct columba_future *future))
{
    if (client_time_is_known(future->client->core)) {
        timed(future);
        return;
    }
    future->timed = timed;
    future->timed_step = future->step;
    future->step = time_told;
    future->first.request =
        (struct client_request){.node = CLIENT_NODE_ANY, .wait_for_connection = true};
    call_submit(future, &future->first);
}
