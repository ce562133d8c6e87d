#include <string.h>

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/calls/direct_peer.h"
#include "client/runtime/library.h"
#include "proto/change.h"
#include "proto/pair.h"

#define INBOX_ROWS_DEFAULT 100u

/* --- inbox ----------------------------------------------------------------------------------- */

/* An inbox page comes without names; those that are not known yet are looked up, several at a
 * time. A name that cannot be had is left empty: the page is worth more than its names. */

struct inbox_state {
    struct columba_inbox_entry *entries;
    uint64_t *left_versions; /* of `entries`, whose size is public and fixed; NULL: by_id */
    uint32_t count;
    uint32_t next; /* the first entry that was not looked at */
    /* Entries whose newest message has expired or is hidden: the one before it is looked up. */
    uint32_t *outdated;
    uint32_t outdated_count;
    uint32_t under_way;
    bool more;
    struct slice user;
    enum columba_inbox_list list;
    bool with_titles;
    struct id after;
    uint32_t limit; /* by_id: of `entries` */
};

/* --- the cursor: opaque to callers; the row behind which a node goes on ---------------------- */

#define CURSOR_CHECK_AT (2 * ID_BYTES)

/* Behind both ids stands a hash of them, the user and the list. It is against mistakes, and no
 * secret: a place in an inbox shows nothing that the first page does not lead to. */
static struct columba_inbox_cursor cursor_make(const struct inbox_state *state, const uint8_t *last,
                                               const uint8_t *conversation)
{
    struct columba_inbox_cursor cursor = {{0}};
    _Static_assert(sizeof(cursor.bytes) == CURSOR_CHECK_AT + 8, "both ids, and their check");
    memcpy(cursor.bytes, last, ID_BYTES);
    memcpy(cursor.bytes + ID_BYTES, conversation, ID_BYTES);
    uint64_t whose =
        XXH3_64bits_withSeed(state->user.data, state->user.size, (uint64_t)state->list);
    bytes_put_u64_be(cursor.bytes + CURSOR_CHECK_AT,
                     XXH3_64bits_withSeed(cursor.bytes, CURSOR_CHECK_AT, whose));
    return cursor;
}

/* False: no page of this user's list gave it. */
static bool cursor_in(const struct inbox_state *state, const struct columba_inbox_cursor *cursor,
                      struct message_inbox_read *read)
{
    const struct columba_inbox_cursor genuine =
        cursor_make(state, cursor->bytes, cursor->bytes + ID_BYTES);
    memcpy(read->after_last.bytes, cursor->bytes, ID_BYTES);
    memcpy(read->after.bytes, cursor->bytes + ID_BYTES, ID_BYTES);
    return memcmp(genuine.bytes, cursor->bytes, sizeof(genuine.bytes)) == 0;
}

static void inbox_finish(struct columba_future *future)
{
    const struct inbox_state *state = future->state;
    future->result_kind = RESULT_INBOX;
    future->result.inbox = (struct columba_inbox_page){
        .entries = state->entries, .count = state->count, .more = state->more};
    if (state->count > 0) {
        const struct columba_inbox_entry *last = &state->entries[state->count - 1];
        future->result.inbox.next = cursor_make(state, last->last.bytes, last->conversation.bytes);
    }
    future_done(future);
}

static void lookup_submit(struct columba_future *future, struct part *part, uint32_t entry,
                          uint32_t level)
{
    const struct inbox_state *state = future->state;
    struct id id = id_in(&state->entries[entry].conversation);
    part->index = entry;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){
        .type = MESSAGE_CONVERSATION_GET,
        .conversation_get = {.conversation = id, .consistency = level, .only_row = true}};
    if (state->with_titles) {
        part->request.message.conversation_get.member = id_of_name(ID_USER, state->user);
    }
    call_route(part, PARTITION_CONVERSATION, &id);
    call_submit(future, part);
}

/* `title`: as it was set, if that is known. */
static void entry_entitle(struct columba_future *future, struct columba_inbox_entry *entry,
                          struct slice name, struct slice title)
{
    const struct inbox_state *state = future->state;
    struct slice other = pair_other(name, state->user);
    if (pair_is_named(name)) {
        title.size = 0; /* the other user can set it, and so pose as anybody */
    }
    entry->name = call_copy(future, name);
    entry->title = title.size == 0 && other.size == 0
                       ? entry->name
                       : call_copy(future, title.size > 0 ? title : other);
}

/* Titles change, names do not. */
static const char *name_known(struct columba_future *future, const struct id *conversation)
{
    const struct inbox_state *state = future->state;
    const char *name = state->with_titles ? NULL : name_cache_find(future->client, conversation);
    return name != NULL && pair_hides_users(slice_of_text(name)) ? NULL : name;
}

static void preview_submit(struct columba_future *future, struct part *part, uint32_t entry)
{
    const struct inbox_state *state = future->state;
    struct id id = id_in(&state->entries[entry].conversation);
    part->index = entry;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_HISTORY_READ,
                         .history_read = {.conversation = id,
                                          .reader = id_of_name(ID_USER, state->user),
                                          .before = id_in(&state->entries[entry].last),
                                          .limit = 1,
                                          .consistency = future->consistency}};
    call_route(part, PARTITION_CONVERSATION, &id);
    call_submit(future, part);
}

/* False: no memory. */
static bool preview_fill(struct columba_future *future, const struct id *conversation,
                         const struct message_history_row *row, struct columba_inbox_entry *entry)
{
    if (id_is_zero(&row->message)) {
        return true;
    }
    struct columba_message *preview = call_allocate(future, 1, sizeof(*preview));
    entry->preview = preview;
    return preview != NULL && call_message_fill(future, conversation, row, preview);
}

/* Uses the part, which is free, for the next entry that lacks a name or a preview. */
static void lookup_next(struct columba_future *future, struct part *part)
{
    struct inbox_state *state = future->state;
    while (state->next < state->count && !future->is_done) {
        uint32_t entry = state->next++;
        struct id id = id_in(&state->entries[entry].conversation);
        const char *known = name_known(future, &id);
        if (known == NULL) {
            state->under_way++;
            const bool has_level = state->with_titles || future->consistency != 0;
            lookup_submit(future, part, entry,
                          has_level ? future->consistency : COLUMBA_CONSISTENCY_ONE);
            return;
        }
        entry_entitle(future, &state->entries[entry], slice_of_text(known), slice_of(NULL, 0));
    }
    if (state->outdated_count > 0 && !future->is_done) {
        state->under_way++;
        preview_submit(future, part, state->outdated[--state->outdated_count]);
    }
}

/* A name never changes, so one replica can tell it, unless that one missed the creation. */
static bool lookup_needs_more_replicas(const struct part *part, const struct message *answer)
{
    const struct message *asked = &part->request.message;
    return asked->type == MESSAGE_CONVERSATION_GET &&
           asked->conversation_get.consistency != part->future->consistency &&
           (answer == NULL || answer->conversation.name.size == 0);
}

static void lookup_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct inbox_state *state = future->state;
    if (lookup_needs_more_replicas(part, answer)) {
        lookup_submit(future, part, part->index, future->consistency);
        return;
    }
    state->under_way--;
    if (answer != NULL && answer->type == MESSAGE_HISTORY) {
        struct message_history_row row = {.is_deleted = false};
        if (answer->history.row_count > 0) {
            row = answer->history.rows[0];
            row.marks = slice_of(NULL, 0); /* as in the previews that nodes send */
            row.totals = slice_of(NULL, 0);
        }
        if (!preview_fill(future, &part->request.message.history_read.conversation, &row,
                          &state->entries[part->index])) {
            return;
        }
    } else if (answer != NULL && answer->type == MESSAGE_MEMBERS) {
        state->entries[part->index].title =
            call_copy(future, direct_peer_of(&answer->members, state->user));
    } else if (answer != NULL) {
        const struct message_conversation *found = &answer->conversation;
        name_cache_put(future->client, &found->conversation, found->name);
        entry_entitle(future, &state->entries[part->index], found->name, found->title);
        if (!future->is_done && found->added_by.size > 0) {
            state->entries[part->index].added_by = call_copy(future, found->added_by);
        }
        if (future->is_done) {
            return; /* no memory */
        }
        if (pair_hides_users(found->name)) {
            state->under_way++;
            direct_peer_request(future, part, id_in(&state->entries[part->index].conversation),
                                id_of_name(ID_USER, state->user));
            return;
        }
    }
    lookup_next(future, part);
    if (!future->is_done && state->under_way == 0) {
        inbox_finish(future);
    }
}

/* False: no memory. */
static bool draft_fill(struct columba_future *future, const struct message_inbox_row *row,
                       struct columba_inbox_entry *entry)
{
    const struct id *user = &future->first.request.message.inbox_read.user;
    const struct seal_key *key = future->client->key;
    const struct content none = {.type = 0};
    const struct seal_place place = {&row->conversation, user, &none, SEAL_USE_DRAFT};
    entry->draft = "";
    if (row->draft.size < 2) {
        return true;
    }
    struct slice text = slice_of(row->draft.data + 1, row->draft.size - 1);
    if ((row->draft.data[0] & MARK_SEALED) == 0) {
        entry->draft = call_copy(future, text);
        entry->draft_bytes = text.size;
        return entry->draft != NULL;
    }
    uint8_t *opened = call_allocate(future, text.size + 1, 1);
    if (opened == NULL) {
        return false;
    }
    if (key == NULL || text.size < SEAL_OVERHEAD_BYTES ||
        seal_open(key, &place, text, opened) != SEAL_OPENED) {
        entry->draft_problem = COLUMBA_ERROR_WRONG_KEY;
        return true;
    }
    entry->draft_bytes = text.size - SEAL_OVERHEAD_BYTES;
    opened[entry->draft_bytes] = '\0';
    entry->draft = (const char *)opened;
    return true;
}

/* False: no memory. */
static bool entry_fill(struct columba_future *future, const struct message_inbox *page, uint32_t i,
                       struct columba_inbox_entry *entry)
{
    const struct message_inbox_row *row = &page->rows[i];
    *entry = (struct columba_inbox_entry){.conversation = id_out(&row->conversation),
                                          .name = "",
                                          .title = "",
                                          .added_by = "",
                                          .last = id_out(&row->last),
                                          .marker = id_out(&row->marker),
                                          .unread = row->unread,
                                          .unread_is_at_least = row->unread_is_at_least,
                                          .has_unread = row->has_unread,
                                          .has_left = row->has_left,
                                          .is_request = row->is_request,
                                          .is_archived = row->is_archived,
                                          .is_pinned = row->is_pinned,
                                          .is_marked_unread = row->is_marked_unread,
                                          .muted_until_ms = row->muted_until_ms,
                                          .mentions = row->mentions};
    if (!id_is_zero(&row->cleared)) {
        entry->cleared_up_to = call_copy(future, slice_of(row->cleared.bytes, ID_BYTES));
        if (entry->cleared_up_to == NULL) {
            return false;
        }
    }
    return draft_fill(future, row, entry) &&
           (i >= page->preview_count ||
            preview_fill(future, &row->conversation, &page->previews[i], entry));
}

static bool inbox_entries(struct columba_future *future, const struct message_inbox *page)
{
    struct inbox_state *state = future->state;
    struct columba_inbox_entry *entries =
        call_allocate(future, page->row_count, sizeof(entries[0]));
    state->outdated = call_allocate(future, page->preview_count, sizeof(state->outdated[0]));
    if (entries == NULL || state->outdated == NULL) {
        return false;
    }
    state->left_versions = call_allocate(future, page->row_count, sizeof(state->left_versions[0]));
    if (state->left_versions == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < page->row_count; i++) {
        state->left_versions[i] = page->rows[i].left_version;
        if (!entry_fill(future, page, i, &entries[i])) {
            return false;
        }
        if (i < page->preview_count && entries[i].preview == NULL && page->previews[i].is_deleted) {
            state->outdated[state->outdated_count++] = i;
        }
    }
    state->entries = entries;
    state->count = page->row_count;
    state->more = page->more;
    return true;
}

uint64_t inbox_left_version(const struct columba_future *future, size_t entry)
{
    const struct inbox_state *state = future->state;
    COLUMBA_ASSERT(future->result_kind == RESULT_INBOX);
    COLUMBA_ASSERT(state->left_versions != NULL && entry < state->count);
    return state->left_versions[entry];
}

static void names_look_up(struct columba_future *future)
{
    struct inbox_state *state = future->state;
    uint32_t lookups = state->count < NAME_LOOKUPS_MAX ? state->count : NAME_LOOKUPS_MAX;
    call_parts_begin(future, lookups, lookup_done, lookup_next);
    if (!future->is_done && state->under_way == 0) {
        inbox_finish(future);
    }
}

static void inbox_done(struct part *part, const struct message *answer)
{
    if (call_part_ok(part) && inbox_entries(part->future, &answer->inbox)) {
        names_look_up(part->future);
    }
}

/* --- `after` and `by_id`: nodes page only by activity, from a newest message on --------------- */

static void read_behind(struct part *part, const struct message_inbox_row *row)
{
    struct message_inbox_read *read = &part->request.message.inbox_read;
    read->conversation = (struct id){{0}};
    read->after_last = row->last;
    read->after = row->conversation;
    call_submit(part->future, part);
}

/* The answer is the entry of `after` alone. */
static void after_found(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    if (answer->inbox.row_count == 0) {
        future_refuse(part->future, ERR_INVALID,
                      "`after` is not a conversation in this list of the user's inbox");
        return;
    }
    part->future->step = inbox_done;
    read_behind(part, &answer->inbox.rows[0]);
}

/* Keeps the lowest ids above `after`, in order. False: no memory. */
static bool entry_insert(struct columba_future *future, const struct message_inbox *page,
                         uint32_t i)
{
    struct inbox_state *state = future->state;
    const struct id *id = &page->rows[i].conversation;
    struct columba_inbox_entry *entries = state->entries;
    uint32_t at = state->count;
    int order = 1;
    while (at > 0 && (order = memcmp(id, &entries[at - 1].conversation, ID_BYTES)) < 0) {
        at--;
    }
    if (order == 0 || id_compare(id, &state->after) <= 0) {
        return true;
    }
    state->more = state->more || state->count == state->limit;
    if (at == state->limit) {
        return true;
    }
    state->count += state->count < state->limit ? 1 : 0;
    memmove(&entries[at + 1], &entries[at], (state->count - 1 - at) * sizeof(entries[0]));
    return entry_fill(future, page, i, &entries[at]);
}

static void by_id_done(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_inbox *page = &answer->inbox;
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (!entry_insert(part->future, page, i)) {
            return;
        }
    }
    if (page->more && page->row_count > 0) {
        read_behind(part, &page->rows[page->row_count - 1]);
    } else {
        names_look_up(part->future);
    }
}

/* False, and the future is refused. */
static bool order_choose(struct columba_future *future, const struct columba_inbox_read *read,
                         struct message_inbox_read *request)
{
    struct inbox_state *state = future->state;
    state->after = read->after != NULL ? id_in(read->after) : (struct id){{0}};
    if (id_is_zero(&state->after) && !read->by_id) {
        return true;
    }
    if (read->cursor != NULL || read->conversation != NULL ||
        (read->by_id && read->with_previews)) {
        future_refuse(future, ERR_INVALID,
                      "`after` and `by_id` cannot be combined with `cursor` or `conversation`, nor "
                      "`by_id` with `with_previews`");
        return false;
    }
    if (!read->by_id) {
        request->conversation = state->after;
        future->step = after_found;
        return true;
    }
    state->limit = request->limit;
    state->entries = call_allocate(future, state->limit, sizeof(state->entries[0]));
    request->limit = COLUMBA_INBOX_MAX_ROWS;
    future->step = by_id_done;
    return state->entries != NULL;
}

static void inbox_submit(struct columba_future *future, const struct columba_inbox_read *read)
{
    struct slice user;
    if (!call_name(future, "user", read->user, &user)) {
        return;
    }
    if (read->limit > COLUMBA_INBOX_MAX_ROWS) {
        future_refuse(future, ERR_TOO_LARGE, "a page of an inbox has at most %u conversations",
                      COLUMBA_INBOX_MAX_ROWS);
        return;
    }
    if ((uint32_t)read->list > COLUMBA_INBOX_REQUESTS) {
        future_refuse(future, ERR_INVALID, "unknown inbox list");
        return;
    }
    struct id conversation;
    if (read->conversation != NULL &&
        !call_conversation(future, read->conversation, &conversation)) {
        return;
    }
    struct inbox_state *state = call_allocate(future, 1, sizeof(*state));
    const void *copy = state == NULL ? NULL : call_copy(future, user);
    if (copy == NULL) {
        return;
    }
    *state = (struct inbox_state){
        .user = slice_of(copy, user.size), .list = read->list, .with_titles = read->with_titles};
    future->state = state;
    struct part *part = &future->first;
    struct id id = id_of_name(ID_USER, user);
    uint32_t limit = read->limit > 0 ? read->limit : INBOX_ROWS_DEFAULT;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_INBOX_READ,
                                             .inbox_read = {.user = id,
                                                            .limit = limit,
                                                            .consistency = future->consistency,
                                                            .list = (uint32_t)read->list,
                                                            .with_previews = read->with_previews}};
    part->request.message.inbox_read.device = call_load_device(future, id);
    if (read->conversation != NULL) {
        part->request.message.inbox_read.conversation = conversation;
    }
    if (read->cursor != NULL &&
        !cursor_in(state, read->cursor, &part->request.message.inbox_read)) {
        future_refuse(future, ERR_INVALID, "the cursor is not from a page of this user's list");
        return;
    }
    if (!order_choose(future, read, &part->request.message.inbox_read)) {
        return;
    }
    call_route(part, PARTITION_USER, &id);
    call_submit(future, part);
}

struct columba_future *columba_inbox(struct columba_client *client,
                                     const struct columba_inbox_read *read,
                                     const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, inbox_done);
    struct columba_inbox_read own;
    if (!call_is_begun(future)) {
        return future;
    }
    if (call_arguments(future, read, &own, sizeof(own))) {
        inbox_submit(future, &own);
    }
    return call_end(future);
}

/* --- mark read ------------------------------------------------------------------------------- */

struct mark_state {
    struct slice name;
    struct id user;
    struct id conversation;
};

static void mark_submit(struct columba_future *future, const struct id *up_to)
{
    const struct mark_state *state = future->state;
    struct part *part = &future->first;
    future->step = call_done_plain;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_MARK_READ,
                                             .mark_read = {.user = state->user,
                                                           .conversation = state->conversation,
                                                           .up_to = *up_to,
                                                           .consistency = future->consistency,
                                                           .name = state->name}};
    /* That node has the members and the newest message cached, and checks both. */
    call_route(part, PARTITION_CONVERSATION, &state->conversation);
    call_submit(future, part);
}

static void newest_done(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part) || call_history_goes_on(part, &answer->history)) {
        return;
    }
    if (answer->history.row_count == 0) {
        future_done(part->future); /* nothing there to be read */
        return;
    }
    struct id newest = answer->history.rows[0].message;
    mark_submit(part->future, &newest);
}

static void newest_submit(struct columba_future *future)
{
    const struct mark_state *state = future->state;
    struct part *part = &future->first;
    future->step = newest_done;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_HISTORY_READ,
                                             .history_read = {.conversation = state->conversation,
                                                              .before = call_id_bound(future),
                                                              .limit = 1,
                                                              .consistency = future->consistency}};
    call_route(part, PARTITION_CONVERSATION, &state->conversation);
    call_submit(future, part);
}

struct columba_future *columba_mark_read(struct columba_client *client, const char *user,
                                         const char *conversation, const struct columba_id *up_to,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct slice user_name;
    struct id id;
    if (!call_is_begun(future)) {
        return future;
    }
    if (!call_name(future, "user", user, &user_name) ||
        !call_conversation(future, conversation, &id)) {
        return call_end(future);
    }
    struct mark_state *state = call_allocate(future, 1, sizeof(*state));
    const void *name = state == NULL ? NULL : call_copy(future, user_name);
    if (name != NULL) {
        *state = (struct mark_state){.name = slice_of(name, user_name.size),
                                     .user = id_of_name(ID_USER, user_name),
                                     .conversation = id};
        future->state = state;
        if (up_to == NULL) {
            newest_submit(future);
        } else {
            struct id last = id_in(up_to);
            mark_submit(future, &last);
        }
    }
    return call_end(future);
}
