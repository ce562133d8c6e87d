#include <sodium.h>
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "client/calls/details.h"
#include "client/calls/encrypted_titles.h"
#include "client/calls/members_only.h"
#include "client/runtime/library.h"
#include "proto/act.h"
#include "proto/pair.h"

/* --- create ---------------------------------------------------------------------------------- */

/* Of one request, beside who makes it, and with this many bytes of names; a conversation with more
 * members is made in several, one after the other. */
#define CREATE_MEMBERS_MAX (ACT_SUBJECTS_MAX - 1u)
#define CREATE_MEMBERS_MAX_BYTES (WRITE_MAX_BYTES / 2)

struct create_state {
    struct slice name;
    struct id id;
    uint32_t kind;
    uint32_t encryption;
    uint64_t created_at_ms;
    struct slice by;
    struct slice title;
    struct slice avatar;
    struct slice fields;
    const struct message_member *members;
    size_t member_count;
    size_t people; /* that are named, who makes it among them: each once */
    size_t member_next;
    bool may_join;
    bool is_encrypted_by_default;
};

static int user_compare(const void *a, const void *b)
{
    return id_compare(a, b);
}

/* False: no memory. */
static bool people_count(struct columba_future *future, struct create_state *state)
{
    struct id *users = call_allocate(future, state->member_count + 1, sizeof(users[0]));
    size_t count = 0;
    for (size_t i = 0; users != NULL && i < state->member_count; i++) {
        users[count++] = id_of_name(ID_USER, state->members[i].name);
    }
    if (users != NULL && state->by.size > 0) {
        users[count++] = id_of_name(ID_USER, state->by);
    }
    sort_heap(users, count, sizeof(users[0]), user_compare);
    for (size_t i = 0; i < count; i++) {
        state->people += i == 0 || !id_equal(&users[i - 1], &users[i]) ? 1 : 0;
    }
    return users != NULL;
}

static uint32_t create_chunk(const struct create_state *state)
{
    size_t bytes = 0;
    uint32_t count = 0;
    while (count < CREATE_MEMBERS_MAX && state->member_next + count < state->member_count) {
        bytes += state->members[state->member_next + count].name.size;
        if (bytes > CREATE_MEMBERS_MAX_BYTES) {
            break;
        }
        count++;
    }
    return count;
}

/* The node judges the kind by the members it sees; where they come in several requests it is
 * judged here, by all of them. */
static uint32_t create_kind(const struct columba_client *client, const struct create_state *state)
{
    uint32_t fanout_max = client_fanout_members_max(client->core);
    if (state->kind != COLUMBA_KIND_BY_MEMBERS || state->member_count <= CREATE_MEMBERS_MAX) {
        return state->kind;
    }
    if (state->people > (fanout_max > 0 ? fanout_max : FANOUT_MEMBERS_DEFAULT)) {
        return COLUMBA_KIND_BROADCAST;
    }
    return state->people > 2 ? COLUMBA_KIND_GROUP : COLUMBA_KIND_DIRECT;
}

static void create_next(struct columba_future *future)
{
    struct create_state *state = future->state;
    struct part *part = &future->first;
    uint32_t count = create_chunk(state);
    /* After the first request, the conversation that exists is this call's. */
    const bool joins = state->may_join || state->member_next > 0;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){
        .type = MESSAGE_CONVERSATION_CREATE,
        .conversation_create = {.name = state->name,
                                .kind = create_kind(future->client, state),
                                .created_at_ms = state->created_at_ms,
                                .members = state->members + state->member_next,
                                .member_count = count,
                                .consistency = future->consistency,
                                .title = state->title,
                                .avatar = state->avatar,
                                .fields = state->fields,
                                .encryption = state->encryption,
                                .by = state->by,
                                .if_exists = joins ? IF_EXISTS_JOIN : IF_EXISTS_FAIL}};
    state->member_next += count;
    call_route(part, PARTITION_CONVERSATION, &state->id);
    call_submit(future, part);
}

/* False, and the future is refused. */
static bool create_name_set(struct columba_future *future, struct create_state *state,
                            struct slice name)
{
    future->conversation_name = call_copy(future, name);
    state->name = slice_of(future->conversation_name, name.size);
    state->id = id_of_name(ID_CONVERSATION, name);
    return future->conversation_name != NULL;
}

/* The name that follows that of an erased direct conversation. 0: there is none. */
static size_t successor_name(const struct create_state *state, uint8_t out_name[NAME_MAX_BYTES])
{
    const bool is_import = state->created_at_ms != 0 && state->by.size == 0;
    if (!pair_is_named(state->name) || is_import || state->member_count == 0) {
        return 0;
    }
    const struct slice first = state->members[0].name;
    struct slice second = state->by;
    for (size_t i = 1; i < state->member_count; i++) {
        second = slice_equal(state->members[i].name, first) ? second : state->members[i].name;
    }
    if (slice_equal(first, second)) {
        return 0;
    }
    const uint32_t next = pair_generation_of(first, second, state->name) + 1;
    return next < PAIR_GENERATIONS_MAX ? pair_generation_name(first, second, next, out_name) : 0;
}

/* The conversation exists in any case, and a store tries again to pass its title on. */
static void create_synced(struct columba_future *future, const struct columba_error_info *error)
{
    (void)error;
    future_done(future);
}

static void create_done(struct part *part, const struct message *answer)
{
    (void)answer;
    struct columba_future *future = part->future;
    struct create_state *state = future->state;
    uint8_t name[NAME_MAX_BYTES];
    const size_t size =
        part->request.error.code == ERR_UNKNOWN_CONVERSATION ? successor_name(state, name) : 0;
    if (size > 0) {
        state->member_next = 0;
        if (create_name_set(future, state, slice_of(name, size))) {
            create_next(future);
        }
        return;
    }
    /* A conversation that exists keeps its setting, since the caller has named none. */
    const bool may_exist = state->may_join || pair_is_named(state->name);
    if (part->request.error.code == ERR_NOT_ALLOWED && state->is_encrypted_by_default &&
        may_exist) {
        state->is_encrypted_by_default = false;
        state->encryption = ENCRYPTION_UNSET;
        state->member_next = 0;
        create_next(future);
        return;
    }
    if (!call_part_ok(part)) {
        return;
    }
    if (state->member_next < state->member_count) {
        create_next(future);
        return;
    }
    call_encryption_note(future, state->by, &state->id, state->encryption);
    struct text_guard *keys = future->digests != NULL ? call_keys(future, &state->by) : NULL;
    if (keys != NULL) {
        call_titles_sync(future, keys, future->conversation_name, TITLE_SYNC_CURRENT,
                         create_synced);
    } else {
        future_done(future);
    }
}

/* The kind depends on the fan-out limit, which is known once a node has been reached. */
static void create_connected(struct part *part, const struct message *answer)
{
    (void)answer;
    if (call_part_ok(part)) {
        part->future->step = create_done;
        create_next(part->future);
    }
}

static void hash_add(crypto_generichash_state *hash, struct slice text)
{
    crypto_generichash_update(hash, text.data, text.size);
    crypto_generichash_update(hash, (const uint8_t *)"", 1);
}

/* The name must not let the nodes test guesses of an encrypted title. */
static void hash_add_title(crypto_generichash_state *hash, struct text_guard *keys,
                           struct slice text)
{
    char digest[TITLE_DIGEST_BYTES + 1];
    if (keys != NULL && text.size > 0) {
        (void)keys->title_keep(keys, NULL, text, digest); /* only saving can fail */
        text = slice_of_text(digest);
    }
    hash_add(hash, text);
}

/* A caller's retry has the same time and arguments, and must get the same name. */
static struct slice name_generate(const struct columba_future *future,
                                  const struct create_state *state,
                                  char out_name[(2 * ID_BYTES) + 1])
{
    uint8_t bytes[ID_BYTES];
    if (future->made_at_ms == 0) {
        randombytes_buf(bytes, sizeof(bytes));
    } else {
        crypto_generichash_state hash;
        crypto_generichash_init(&hash, NULL, 0, sizeof(bytes));
        bytes_put_u64_be(bytes, future->made_at_ms);
        crypto_generichash_update(&hash, bytes, sizeof(future->made_at_ms));
        hash_add(&hash, state->by);
        hash_add_title(&hash, call_keys(future, &state->by), state->title);
        hash_add_title(&hash, call_keys(future, &state->by), state->avatar);
        for (size_t i = 0; i < state->member_count; i++) {
            hash_add(&hash, state->members[i].name);
        }
        hash_add(&hash, state->fields);
        crypto_generichash_final(&hash, bytes, sizeof(bytes));
    }
    return slice_of_text(sodium_bin2hex(out_name, (2 * ID_BYTES) + 1, bytes, sizeof(bytes)));
}

static void create_submit(struct columba_future *future,
                          const struct columba_conversation_new *create)
{
    struct create_state *state = arena_allocate_zero(&future->arena, sizeof(*state));
    struct slice name = {0};
    char generated[(2 * ID_BYTES) + 1];
    if (state == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    if (create->generates_name && (create->name != NULL || create->may_join)) {
        future_refuse(future, ERR_INVALID,
                      "a generated name is a new one: give no name, and do not ask to join");
        return;
    }
    if ((!create->generates_name && !call_name(future, "conversation", create->name, &name)) ||
        !call_time(future, create->created_at_ms) ||
        !call_encryption_check(future, create->encryption)) {
        return;
    }
    if ((int)create->kind < COLUMBA_KIND_BY_MEMBERS || create->kind > COLUMBA_KIND_BROADCAST) {
        future_refuse(future, ERR_INVALID, "unknown conversation kind %d", (int)create->kind);
        return;
    }
    if (!call_user(future, "creator", create->by, &state->by) ||
        !call_title(future, "title", create->title, &state->title) ||
        !call_avatar(future, create->avatar, &state->avatar) ||
        !call_fields(future, create->fields, &state->fields) ||
        !call_members(future, create->members, create->member_count, &state->members)) {
        return;
    }
    state->member_count = create->member_count;
    if (!create_name_set(future, state,
                         create->generates_name ? name_generate(future, state, generated) : name)) {
        return;
    }
    state->may_join = create->may_join;
    state->encryption = (uint32_t)create->encryption;
    if (state->encryption == ENCRYPTION_UNSET) {
        state->encryption =
            call_encryption_default(future, state->by, &state->id, state->member_count);
        state->is_encrypted_by_default = state->encryption != ENCRYPTION_UNSET;
    }
    struct text_guard *keys = call_keys(future, &state->by);
    if (keys != NULL && state->encryption == ENCRYPTION_END_TO_END &&
        state->title.size + state->avatar.size > 0 && !pair_is_named(state->name) &&
        !call_titles_encrypt(future, keys, &state->id, &state->title, &state->avatar)) {
        return;
    }
    state->kind = (uint32_t)create->kind;
    state->created_at_ms = create->created_at_ms;
    future->state = state;
    if (state->member_count > CREATE_MEMBERS_MAX && !people_count(future, state)) {
        return;
    }
    if (client_is_ready(future->client->core)) {
        create_next(future);
        return;
    }
    future->step = create_connected;
    future->first.request =
        (struct client_request){.node = CLIENT_NODE_ANY, .wait_for_connection = true};
    call_submit(future, &future->first);
}

struct columba_future *columba_conversation_create(struct columba_client *client,
                                                   const struct columba_conversation_new *create,
                                                   const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, create_done);
    if (!call_is_begun(future)) {
        return future;
    }
    struct columba_conversation_new own;
    if (call_arguments(future, create, &own, sizeof(own))) {
        create_submit(future, &own);
    }
    return call_end(future);
}

const char *columba_future_conversation_name(const struct columba_future *future)
{
    const bool has_succeeded =
        future != NULL && future->is_done && future->error.code == COLUMBA_ERROR_OK;
    return has_succeeded ? future->conversation_name : NULL;
}

/* --- get ------------------------------------------------------------------------------------- */

/* False: the future has failed. */
static bool row_take(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part) ||
        !call_conversation_fill(future, &answer->conversation, &future->result.conversation)) {
        return false;
    }
    const uint8_t encryption = (uint8_t)answer->conversation.encryption;
    future->encryptions = call_copy(future, slice_of(&encryption, 1));
    future->digests =
        future->encryptions == NULL ? NULL : call_allocate(future, 1, sizeof(*future->digests));
    if (future->digests == NULL) {
        return false;
    }
    *future->digests = call_title_digests(&answer->conversation);
    future->result_kind = RESULT_CONVERSATION;
    return true;
}

static void row_done(struct part *part, const struct message *answer)
{
    if (row_take(part, answer)) {
        future_done(part->future);
    }
}

/* False: the keys on the client lack the title or the avatar. */
static bool titles_fill(struct columba_future *future, struct text_guard *keys)
{
    struct columba_conversation *found = &future->result.conversation;
    const struct id id = id_in(&found->id);
    const char **const texts[TITLE_PARTS] = {&found->title, &found->avatar};
    bool is_whole = true;
    for (enum title_part i = 0; keys != NULL && i < TITLE_PARTS; i++) {
        if (future->digests->of[i][0] != '\0') {
            const char *text = keys->title_find(keys, &id, future->digests, i, &future->arena);
            *texts[i] = text != NULL ? text : "";
            is_whole = is_whole && text != NULL;
        }
    }
    return is_whole;
}

/* A title that cannot be decrypted is empty, as it is for a client without keys. */
static void get_synced(struct columba_future *future, const struct columba_error_info *error)
{
    (void)error;
    (void)titles_fill(future, call_keys(future, NULL));
    future_done(future);
}

static void get_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!row_take(part, answer)) {
        return;
    }
    struct text_guard *keys = call_keys(future, NULL);
    if (titles_fill(future, keys)) {
        future_done(future);
    } else {
        call_titles_sync(future, keys, future->result.conversation.name, TITLE_SYNC_READ,
                         get_synced);
    }
}

static struct columba_future *get_call(struct columba_client *client, const char *name,
                                       const struct columba_call *call, part_done done)
{
    struct columba_future *future = call_begin(client, call, done);
    struct id id;
    if (!call_is_begun(future)) {
        return future;
    }
    if (call_conversation(future, name, &id)) {
        future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
        future->first.request.message = (struct message){
            .type = MESSAGE_CONVERSATION_GET,
            .conversation_get = {.conversation = id, .consistency = future->consistency}};
        call_route(&future->first, PARTITION_CONVERSATION, &id);
        call_submit(future, &future->first);
    }
    return call_end(future);
}

struct columba_future *columba_conversation_get(struct columba_client *client, const char *name,
                                                const struct columba_call *call)
{
    return get_call(client, name, call, get_done);
}

struct columba_future *call_conversation_row(struct columba_client *client, const char *name,
                                             const struct columba_call *call)
{
    return get_call(client, name, call, row_done);
}

/* --- members --------------------------------------------------------------------------------- */

static void members_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_members *page = &answer->members;
    struct columba_member *members = call_allocate(future, page->row_count, sizeof(members[0]));
    for (uint32_t i = 0; members != NULL && i < page->row_count; i++) {
        const struct message_member_row *row = &page->rows[i];
        members[i] = (struct columba_member){.user = id_out(&row->user),
                                             .name = call_copy(future, row->name),
                                             .delivered_up_to = id_out(&row->delivered_up_to),
                                             .read_up_to = id_out(&row->read_up_to),
                                             .joined_at_ms = row->joined_at_ms,
                                             .role = (enum columba_role)row->role};
        if (members[i].name == NULL) {
            return;
        }
    }
    if (members == NULL) {
        return;
    }
    future->lacks_history = page->row_count > 0 && page->rows[0].lacks_history;
    future->result_kind = RESULT_MEMBERS;
    future->result.members = (struct columba_member_page){
        .members = members, .count = page->row_count, .more = page->more};
    future_done(future);
}

static void members_submit(struct columba_future *future, const struct columba_members_read *read,
                           bool without_receipts)
{
    struct id id;
    if (!call_conversation(future, read->conversation, &id)) {
        return;
    }
    if (read->limit > PAGE_MAX_ROWS) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %u members", PAGE_MAX_ROWS);
        return;
    }
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
    future->first.request.message =
        (struct message){.type = MESSAGE_MEMBERS_READ,
                         .members_read = {.conversation = id,
                                          .limit = read->limit,
                                          .consistency = future->consistency,
                                          .without_receipts = without_receipts}};
    if (read->after != NULL) {
        future->first.request.message.members_read.after = id_in(read->after);
    }
    if (!call_reader(future, read->reader, &future->first.request.message.members_read.reader)) {
        return;
    }
    call_route(&future->first, PARTITION_CONVERSATION, &id);
    call_submit(future, &future->first);
}

struct columba_future *call_members_only(struct columba_client *client,
                                         const struct columba_members_read *read,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, members_done);
    if (!call_is_begun(future)) {
        return future;
    }
    members_submit(future, read, true);
    return call_end(future);
}

struct columba_future *columba_members(struct columba_client *client,
                                       const struct columba_members_read *read,
                                       const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, members_done);
    struct columba_members_read own;
    if (!call_is_begun(future)) {
        return future;
    }
    if (call_arguments(future, read, &own, sizeof(own))) {
        members_submit(future, &own, false);
    }
    return call_end(future);
}
