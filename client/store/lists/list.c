#include <stdio.h>
#include <stdlib.h>

#include "client/store/lists/changes.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "client/store/lists/window.h"
#include "client/store/lists/search_index.h"
#include "client/store/lists/words.h"

#define CONVERSATIONS_DEFAULT 100u
#define MESSAGES_DEFAULT 50u
/* What people type into a search field. */
#define SEARCH_MAX_BYTES 1000u
/* In a row's look, above the bits of any version. */
#define LOOK_REPLIES_SHIFT 48u
/* In the place of a message's state. */
#define LOOK_STORY 7u
/* Earlier messages fill no rows, so a list fetches only so many pages of them until it is moved. */
#define EARLIER_PAGES_MAX 10u

enum list_kind { LIST_CONVERSATIONS, LIST_MESSAGES, LIST_FOUND, LIST_INCOMING };

/* What a list shows: one reading of the file. */
struct view {
    struct columba_future *page; /* its memory */
    struct columba_stored_message *messages;
    struct columba_stored_conversation *conversations; /* of LIST_MESSAGES: one, of all rows */
    struct changes_row *rows;
    size_t count;
    size_t capacity;
    bool has_more;
    bool has_newer;
};

struct columba_list {
    struct list link; /* in store->lists */
    struct columba_store *store;
    enum list_kind kind;
    struct id conversation; /* zero: any */
    char *words;            /* of LIST_FOUND */
    bool is_decrypted_only; /* of LIST_INCOMING */
    bool has_requests;      /* of LIST_CONVERSATIONS: message requests, and nothing else */
    bool has_pins;          /* of LIST_MESSAGES: pinned ones, and nothing else */
    bool has_story;         /* of LIST_MESSAGES: chat/story.c */
    uint32_t earlier_pages;
    struct window window;
    uint32_t limit;
    uint64_t seen; /* the store's changes that are in the view; 0: none */
    struct view view;
    struct columba_list_change *changes;
    char *name; /* of LIST_MESSAGES: the conversation's */
    struct {
        uint64_t number; /* 0: the list is no thread */
        struct id id;    /* as last seen: the thread outlives its parent */
        bool is_sealed;
    } parent;
    struct loader loader;
    struct receipts receipts;
};

bool lists_show(const struct columba_store *store, const struct id *conversation)
{
    list_for_each(link, &store->lists)
    {
        const struct columba_list *list = container_of(link, struct columba_list, link);
        if (list->kind == LIST_MESSAGES && id_equal(&list->conversation, conversation)) {
            return true;
        }
    }
    return false;
}

void lists_stop(struct columba_store *store)
{
    list_for_each(link, &store->lists)
    {
        struct columba_list *list = container_of(link, struct columba_list, link);
        loader_end(&list->loader);
        loader_init(&list->loader, store);
        receipts_end(&list->receipts);
        receipts_init(&list->receipts, store);
        list->receipts.conversation = list->conversation;
        list->receipts.name = list->name;
    }
}

void lists_doubt(struct columba_store *store)
{
    list_for_each(link, &store->lists)
    {
        loader_restart(&container_of(link, struct columba_list, link)->loader);
    }
}

void lists_pins_changed(struct columba_store *store, const struct id *conversation)
{
    list_for_each(link, &store->lists)
    {
        struct columba_list *list = container_of(link, struct columba_list, link);
        if (list->has_pins && id_equal(&list->conversation, conversation)) {
            loader_restart(&list->loader);
        }
    }
}

void lists_heard(struct columba_store *store, const struct id *conversation)
{
    list_for_each(link, &store->lists)
    {
        struct columba_list *list = container_of(link, struct columba_list, link);
        if (list->kind == LIST_MESSAGES && id_equal(&list->conversation, conversation)) {
            receipts_heard(&list->receipts);
        }
    }
}

/* ---- a view ---- */

static void view_clear(struct view *view)
{
    columba_future_destroy(view->page);
    free(view->messages);
    free(view->conversations);
    free(view->rows);
    *view = (struct view){.count = 0};
}

/* `pointer` is the address of a pointer of any type, which strict aliasing lets only memcpy set. */
static bool array_grow(void *pointer, size_t count, size_t size)
{
    void *array;
    memcpy(&array, pointer, sizeof(array));
    void *grown = realloc(array, count * size);
    memcpy(pointer, grown != NULL ? &grown : &array, sizeof(array));
    return grown != NULL;
}

/* Room for one row more. */
static bool view_room(struct view *view, enum list_kind kind)
{
    if (view->count < view->capacity) {
        return true;
    }
    size_t capacity = view->capacity == 0 ? 32 : 2 * view->capacity;
    bool has_messages = kind != LIST_CONVERSATIONS, has_conversations = kind != LIST_MESSAGES;
    bool is_grown =
        array_grow(&view->rows, capacity, sizeof(view->rows[0])) &&
        (!has_messages || array_grow(&view->messages, capacity, sizeof(view->messages[0]))) &&
        (!has_conversations ||
         array_grow(&view->conversations, capacity, sizeof(view->conversations[0])));
    view->capacity = is_grown ? capacity : view->capacity;
    return is_grown;
}

static bool view_is_full(const struct columba_list *list, const struct view *view)
{
    return view->count >= list->limit || view->page->arena.used_bytes > LIST_MAX_BYTES;
}

static void fail_memory(struct columba_store *store)
{
    database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
}

/* ---- conversations ---- */

/* FNV-1a. */
static uint64_t look_of_text(const char *text)
{
    uint64_t look = text[0] == '\0' ? 0 : UINT64_C(0xcbf29ce484222325);
    for (; *text != '\0'; text++) {
        look = (look ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
    }
    return look;
}

static void conversations_read(struct columba_list *list, struct view *view)
{
    struct columba_store *store = list->store;
    sqlite3_stmt *next = database_ask(
        &store->database,
        CONVERSATION_SELECT " WHERE (c.last != x'' OR c.draft != '' OR message.number IS NOT NULL)"
                            " AND c.is_request = ?2"
                            " AND NOT (c.is_request AND (c.is_archived OR c.has_left))"
                            " ORDER BY c.activity DESC, c.id LIMIT ?1",
        VALUES(of_number((uint64_t)list->limit + 1), of_number(list->has_requests)));
    while (database_row(&store->database, next)) {
        view->has_more = view_is_full(list, view);
        if (view->has_more) {
            break;
        }
        if (!view_room(view, list->kind) ||
            !conversation_open(store, view->page, next, &view->conversations[view->count])) {
            fail_memory(store);
            break;
        }
        const char *typing = view->conversations[view->count].typing;
        view->rows[view->count++] = (struct changes_row){
            .key = column_number(next, POST_COLUMN_COUNT),
            .look = column_number(next, POST_COLUMN_COUNT + 3) + look_of_text(typing)};
    }
    database_enough(next);
}

/* A conversation of those shown whose newest messages were never loaded. */
static void find_unloaded(struct columba_list *list, struct want *want)
{
    struct database *database = &list->store->database;
    sqlite3_stmt *found = database_ask(
        database,
        "SELECT id FROM (SELECT id, last FROM conversation WHERE is_request = ?3"
        " AND NOT (is_request AND (is_archived OR has_left))"
        " ORDER BY activity DESC, id LIMIT ?1)"
        " AS c WHERE last > zeroblob(16) AND NOT EXISTS"
        " (SELECT 1 FROM span WHERE conversation = c.id AND high = ?2) LIMIT 1",
        VALUES(of_number(list->limit), of_id(&span_end), of_number(list->has_requests)));
    want->is_there = database_row(database, found);
    if (want->is_there) {
        want->conversation = column_id(found, 0);
    }
    database_enough(found);
}

/* The conversation of a message; all zero where it is not in the file. */
static void conversation_of(struct columba_store *store, struct columba_future *page,
                            const struct id *id, struct columba_stored_conversation *out)
{
    static const struct columba_attribute no_fields = {.name = NULL};
    static const struct columba_stored_details no_details = {.avatar = "", .fields = &no_fields};
    *out = (struct columba_stored_conversation){.id = id_out(id),
                                                .details = &no_details,
                                                .name = "",
                                                .title = "",
                                                .added_by = "",
                                                .draft = "",
                                                .typing = "",
                                                .is_encrypted = store->secure != NULL};
    sqlite3_stmt *found =
        database_ask(&store->database, CONVERSATION_SELECT " WHERE c.id = ?1", VALUES(of_id(id)));
    if (database_row(&store->database, found) && !conversation_open(store, page, found, out)) {
        fail_memory(store);
    }
    database_enough(found);
}

/* ---- messages ---- */

static bool message_add(struct columba_list *list, struct view *view, const struct post *post)
{
    const bool is_story = list->has_story && post->row.size == 0;
    if (!view_room(view, list->kind) ||
        !(is_story ? story_show : post_show)(list->store, view->page, post,
                                             &view->messages[view->count])) {
        fail_memory(list->store);
        return false;
    }
    view->rows[view->count++] = (struct changes_row){
        .key = post->number,
        .look = 2 * (8 * post->version + (is_story ? LOOK_STORY : (uint64_t)post->state))};
    const struct columba_message *shown = &view->messages[view->count - 1].message;
    view->rows[view->count - 1].look +=
        (uint64_t)(shown->reply_count + shown->reply_count_is_at_least) << LOOK_REPLIES_SHIFT;
    return true;
}

/* `older` comes next, or (all zero) nothing does: is there a hole before it? `begin` is the start
 * of the stretch without a hole that the message before was in. */
static bool hole_before(struct columba_list *list, struct id *begin, const struct id *older,
                        struct want *want)
{
    bool is_whole = id_compare(begin, older) <= 0;
    if (!is_whole && !want->is_there) {
        bool is_top = id_equal(begin, &span_end);
        *want = (struct want){.is_there = true,
                              .conversation = list->conversation,
                              .before = is_top ? (struct id){{0}} : *begin,
                              .name = list->name};
    }
    if (!is_whole) {
        *begin = span_begin(&list->store->database, &list->conversation, older);
    }
    return !is_whole;
}

static void mark_hole(struct view *view)
{
    if (view->count > 0) {
        view->messages[view->count - 1].is_hole_before = true;
        view->rows[view->count - 1].look++;
    }
}

/* ?1: the conversation, ?2: the limit, ?3: the time, ?4: a bound on the id. */
#define MESSAGES_SELECT                                                                            \
    "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1"                                   \
    " AND is_hidden = 0 AND gone_ms NOT BETWEEN 1 AND ?3"

/* When the user joined last. If the story lacks that, it was before the first text they read. */
#define JOINED_AT                                                                                  \
    " coalesce((SELECT max(s.id) FROM story AS s JOIN story_user ON event = s.number"              \
    " WHERE s.conversation = ?1 AND s.kind IN (1, 2) AND name = (SELECT user FROM owner)),"        \
    " (SELECT o.id FROM message AS o WHERE o.conversation = ?1 AND o.is_sealed AND o.form = 0"     \
    " ORDER BY o.id LIMIT 1), x'ff') "
/* A ciphertext from before then that came only as history, or a tombstone before such: post.c has
 * the forms. */
#define IS_EARLIER(row)                                                                            \
    " (" row ".incoming = 0 AND " row ".form > 0 AND " row ".id <" JOINED_AT "AND (" row           \
    ".form = 1 OR " row ".form = 2"                                                                \
    " AND EXISTS (SELECT 1 FROM conversation WHERE id = ?1 AND evidence > 0 AND encryption != 1)"  \
    " AND " row ".id < coalesce((SELECT c.id FROM message AS c WHERE c.conversation = ?1"          \
    " AND c.form = 1 AND c.incoming = 0 ORDER BY c.id DESC LIMIT 1), x''))) "
/* The same with the story, whose rows have no bytes. The newest of a run of earlier messages stands
 * for all. */
/* clang-format off */
#define STORY_SELECT(bound)                                                                        \
    "SELECT" POST_COLUMNS "," IS_EARLIER("message") "AS is_earlier FROM message"                   \
    " WHERE conversation = ?1 AND is_hidden = 0 AND gone_ms NOT BETWEEN 1 AND ?3 AND" bound        \
    " AND NOT (is_earlier AND coalesce((SELECT" IS_EARLIER("n") "FROM message AS n"                \
    " WHERE n.conversation = ?1 AND n.id > message.id AND n.is_hidden = 0"                         \
    " ORDER BY n.id LIMIT 1), 0))"                                                                 \
    " UNION ALL SELECT number + " STORY_NUMBERS_SQL ", conversation, id, 0, version, x'', 0, '',"  \
    " 0, 0, 0, 0 FROM story WHERE conversation = ?1 AND" bound
/* clang-format on */

static sqlite3_stmt *messages_query(struct columba_list *list, const char *sql,
                                    const struct id *bound)
{
    return database_ask(&list->store->database, sql,
                        VALUES(of_id(&list->conversation), of_number((uint64_t)list->limit + 1),
                               of_number(client_unix_ms(list->store->client->core)), of_id(bound)));
}

/* `newer`: as for window_edge_find. */
static struct window_edge edge_find(struct columba_list *list, struct view *view,
                                    sqlite3_stmt *newer)
{
    const struct window_edge edge =
        window_edge_find(&list->store->database, &list->window, newer, list->limit / 2);
    view->has_newer = edge.has_newer;
    return edge;
}

/* A hole above the center is filled from below: its upper end may be any number of pages away. */
static struct id messages_top(struct columba_list *list, struct view *view, struct want *want)
{
    struct id from;
    if (!window_refresh(list->store, &list->window)) {
        return span_end;
    }
    const struct window_edge edge = edge_find(
        list, view,
        messages_query(list,
                       list->has_story ? STORY_SELECT(" id > ?4") " ORDER BY 3 LIMIT ?2"
                                       : MESSAGES_SELECT " AND id > ?4 ORDER BY id LIMIT ?2",
                       &list->window.center));
    if (window_has_hole(&list->store->database, &list->window, &list->conversation, &edge, &from)) {
        view->has_newer = true;
        *want = (struct want){
            .is_there = true, .conversation = list->conversation, .name = list->name, .from = from};
    }
    return edge.top;
}

/* Years of ciphertext are not fetched for one row. The oldest page shows whether the conversation
 * began in plain text, and only then does the list go on. */
static void oldest_want(struct columba_list *list, struct want *want)
{
    const struct id first = call_id_beside((struct id){{0}}, 1);
    struct id reach;
    if (!want->is_there &&
        !span_reach(&list->store->database, &list->conversation, &first, &reach)) {
        *want = (struct want){.is_there = true,
                              .conversation = list->conversation,
                              .name = list->name,
                              .from = first};
    }
}

static void messages_read(struct columba_list *list, struct view *view, struct want *want)
{
    struct columba_store *store = list->store;
    const struct id beginning = {{0}};
    bool ends_earlier = false;
    bool is_in_earlier = false; /* the hole that is wanted lies behind such a row */
    const struct id top = messages_top(list, view, want);
    struct id begin =
        span_begin(&store->database, &list->conversation, post_is_waiting(&top) ? &span_end : &top);
    sqlite3_stmt *next =
        messages_query(list,
                       list->has_story ? STORY_SELECT(" id <= ?4") " ORDER BY 3 DESC LIMIT ?2"
                                       : MESSAGES_SELECT " AND id <= ?4 ORDER BY id DESC LIMIT ?2",
                       &top);
    while (database_row(&store->database, next)) {
        struct post post = post_read(next);
        is_in_earlier = want->is_there ? is_in_earlier : ends_earlier;
        ends_earlier = list->has_story && column_number(next, POST_COLUMN_COUNT) != 0;
        post.row.size = ends_earlier ? 0 : post.row.size;
        if (!post_is_waiting(&post.id) && hole_before(list, &begin, &post.id, want)) {
            mark_hole(view);
        }
        view->has_more = view_is_full(list, view);
        if (view->has_more || !message_add(list, view, &post)) {
            break;
        }
    }
    database_enough(next);
    is_in_earlier = is_in_earlier && want->is_there;
    if (!view->has_more && ends_earlier) {
        oldest_want(list, want);
    } else if (!view->has_more && hole_before(list, &begin, &beginning, want)) {
        mark_hole(view);
        view->has_more = true;
    }
    want->rows = id_is_zero(&want->from) ? list->limit - (uint32_t)view->count : list->limit;
    if (is_in_earlier) {
        want->rows = COLUMBA_LIST_MAX_ROWS;
        want->is_there = list->earlier_pages < EARLIER_PAGES_MAX;
        list->earlier_pages +=
            want->is_there && !id_equal(&want->before, &list->loader.want.before);
    }
}

static void pins_read(struct columba_list *list, struct view *view, struct want *want)
{
    const struct loader *loader = &list->loader;
    for (uint32_t i = 0; i < loader->pin_count && !view_is_full(list, view); i++) {
        sqlite3_stmt *found =
            messages_query(list, MESSAGES_SELECT " AND id = ?4 LIMIT ?2", &loader->pins[i]);
        if (database_row(&list->store->database, found)) {
            const struct post post = post_read(found);
            if (message_add(list, view, &post) &&
                view->messages[view->count - 1].message.is_deleted) {
                view->count--;
            }
        }
        database_enough(found);
    }
    const struct id *from = &loader->fetched_from;
    view->has_more = !id_is_zero(from);
    *want = (struct want){.is_there = view->has_more,
                          .conversation = list->conversation,
                          .before = id_equal(from, &span_end) ? (struct id){{0}} : *from,
                          .name = list->name,
                          .only_pinned = true};
}

/* False: the file no longer has it. */
static bool parent_refresh(struct columba_list *list)
{
    struct post parent;
    if (!post_of_number(list->store, list->parent.number, &parent)) {
        return false;
    }
    list->conversation = parent.conversation;
    list->parent.id = parent.id;
    list->parent.is_sealed = parent.is_sealed;
    return true;
}

/* The nodes cannot tell which encrypted messages are replies. */
static void thread_read(struct columba_list *list, struct view *view, struct want *want)
{
    struct columba_store *store = list->store;
    const struct id *parent = &list->parent.id;
    const struct id *from = &list->loader.fetched_from;
    const uint64_t limit = (uint64_t)list->limit + 1;
    struct id oldest = span_end;
    struct id top = span_end;
    (void)parent_refresh(list);
    if (window_refresh(store, &list->window)) {
        top = edge_find(list, view,
                        thread_select_newer(store, &list->conversation, parent,
                                            &list->window.center, limit))
                  .top;
    }
    sqlite3_stmt *next = thread_select(store, &list->conversation, parent, &top, limit);
    while (database_row(&store->database, next)) {
        const struct post post = post_read(next);
        view->has_more = view_is_full(list, view);
        if (view->has_more || !message_add(list, view, &post)) {
            break;
        }
        oldest = post.id;
    }
    database_enough(next);
    if (!list->parent.is_sealed && id_compare(from, view->has_more ? &oldest : parent) > 0 &&
        thread_may_lack(&store->database, &list->conversation, parent)) {
        view->has_more = true;
        *want = (struct want){.is_there = true,
                              .conversation = list->conversation,
                              .before = id_equal(from, &span_end) ? (struct id){{0}} : *from,
                              .rows = list->limit - (uint32_t)view->count,
                              .thread = *parent};
    }
}

/* ---- what was found ---- */

/* Adds the messages that a query selects, each with its conversation. */
static void matches_add(struct columba_list *list, struct view *view, sqlite3_stmt *next)
{
    struct columba_store *store = list->store;
    while (database_row(&store->database, next)) {
        struct post post = post_read(next);
        view->has_more = view_is_full(list, view);
        if (view->has_more || !message_add(list, view, &post)) {
            break;
        }
        conversation_of(store, view->page, &post.conversation,
                        &view->conversations[view->count - 1]);
    }
    database_enough(next);
}

/* The index has what the nodes gave; what the user is changing is shown otherwise. */
#define FOUND_SELECT                                                                               \
    "SELECT" POST_COLUMNS "FROM (SELECT value AS found FROM json_each(?1)"                         \
    " WHERE value NOT IN (SELECT post FROM change WHERE kind IN (?5, ?6) AND state != 6)"          \
    " UNION ALL SELECT value FROM json_each(?4)) JOIN message ON message.number = found"           \
    " WHERE is_hidden = 0 AND (?2 = x'' OR message.conversation = ?2)"                             \
    " AND gone_ms NOT BETWEEN 1 AND ?7"

/* JSON arrays of the numbers of the messages whose text matches. */
struct matches {
    char *stored;
    char *edited;
};

/* For sqlite3_free. NULL: the transaction has failed. */
static char *matches_find(struct columba_list *list,
                          void (*find)(struct database *, const char *, sqlite3_str *))
{
    struct database *database = &list->store->database;
    sqlite3_str *numbers = sqlite3_str_new(NULL);
    sqlite3_str_appendall(numbers, "[");
    find(database, list->words, numbers);
    sqlite3_str_appendall(numbers, "0]"); /* no message has that number */
    char *array = sqlite3_str_finish(numbers);
    if (array == NULL) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    return array;
}

/* ?8 is `bound`. */
static sqlite3_stmt *found_query(struct columba_list *list, const char *sql,
                                 const struct matches *matches, const struct id *bound)
{
    struct columba_store *store = list->store;
    const bool is_any = id_is_zero(&list->conversation);
    return database_ask(&store->database, sql,
                        VALUES(of_text(matches->stored),
                               of_bytes(slice_of(list->conversation.bytes, is_any ? 0 : ID_BYTES)),
                               of_number((uint64_t)list->limit + 1), of_text(matches->edited),
                               of_number(CHANGE_EDIT), of_number(CHANGE_DELETION),
                               of_number(client_unix_ms(store->client->core)), of_id(bound)));
}

static void found_read(struct columba_list *list, struct view *view)
{
    struct columba_store *store = list->store;
    struct id top = span_end;
    struct matches matches = {.stored = matches_find(list, search_index_find),
                              .edited = matches_find(list, changes_find)};
    if (matches.stored == NULL || matches.edited == NULL) {
        sqlite3_free(matches.stored);
        sqlite3_free(matches.edited);
        return;
    }
    if (window_refresh(store, &list->window)) {
        top = edge_find(list, view,
                        found_query(
                            list, FOUND_SELECT " AND message.id > ?8 ORDER BY message.id LIMIT ?3",
                            &matches, &list->window.center))
                  .top;
    }
    matches_add(list, view,
                found_query(list,
                            FOUND_SELECT " AND message.id <= ?8 ORDER BY message.id DESC LIMIT ?3",
                            &matches, &top));
    sqlite3_free(matches.stored);
    sqlite3_free(matches.edited);
}

/* A message waits for its body and its conversation's name, without which nobody can answer it. */
static void incoming_read(struct columba_list *list, struct view *view)
{
    struct columba_store *store = list->store;
    sqlite3_stmt *next = database_ask(
        &store->database,
        "SELECT" POST_COLUMNS "FROM message WHERE incoming = 1 AND countable AND NOT is_hidden"
        " AND NOT is_undecided AND gone_ms NOT BETWEEN 1 AND ?2"
        " AND (NOT ?3 OR is_sealed AND form = 0) AND (form != 1 OR NOT EXISTS"
        " (SELECT 1 FROM wanted AS w WHERE w.number = message.number AND w.state = 0))"
        " AND (SELECT name != '' FROM conversation WHERE id = message.conversation)"
        " ORDER BY message.id LIMIT ?1",
        VALUES(of_number((uint64_t)list->limit + 1), of_number(client_unix_ms(store->client->core)),
               of_number(list->is_decrypted_only)));
    matches_add(list, view, next);
}

/* Otherwise each update would pass over all plain messages that have ever come. A ciphertext stays,
 * because it may yet be decrypted. */
static void plain_acknowledge(struct columba_store *store)
{
    database_begin(&store->database, DATABASE_WRITE);
    database_do(&store->database,
                "UPDATE message SET incoming = 2"
                " WHERE incoming = 1 AND NOT is_sealed AND form = 0 AND NOT is_undecided",
                NO_VALUES);
    (void)database_end(&store->database); /* the next update tries again */
}

/* ---- update ---- */

static void view_read(struct columba_list *list, struct view *view, struct want *want)
{
    struct columba_store *store = list->store;
    view->page = future_create(store->client);
    if (list->is_decrypted_only && !store->is_read_only) {
        plain_acknowledge(store);
    }
    database_begin(&store->database, DATABASE_READ);
    if (view->page == NULL) {
        fail_memory(store);
    } else if (list->kind == LIST_CONVERSATIONS) {
        conversations_read(list, view);
        find_unloaded(list, want);
    } else if (list->kind == LIST_FOUND) {
        found_read(list, view);
    } else if (list->kind == LIST_INCOMING) {
        incoming_read(list, view);
    } else if (array_grow(&view->conversations, 1, sizeof(view->conversations[0]))) {
        conversation_of(store, view->page, &list->conversation, view->conversations);
        if (store->database.error == COLUMBA_OK && view->conversations[0].name[0] == '\0') {
            view->conversations[0].name = list->name;
            view->conversations[0].title = list->name;
        }
        if (list->has_pins) {
            pins_read(list, view, want);
        } else {
            (list->parent.number != 0 ? thread_read : messages_read)(list, view, want);
        }
    } else {
        fail_memory(store);
    }
}

size_t columba_list_update(struct columba_list *list,
                           const struct columba_list_change **out_changes)
{
    struct view now = {.count = 0};
    struct want want = {.is_there = false};
    struct columba_list_change *changes = NULL;
    size_t count = 0;
    if (out_changes != NULL) {
        *out_changes = NULL;
    }
    if (list == NULL || !library_is_own(list->store->client)) {
        return 0;
    }
    list->store->error[0] = '\0';
    if (list->seen == list->store->changes) {
        return 0;
    }
    uint64_t seen = list->store->changes;
    view_read(list, &now, &want);
    if (database_end(&list->store->database) != COLUMBA_OK ||
        !changes_make(list->view.rows, list->view.count, now.rows, now.count, &changes, &count)) {
        fail_memory(list->store); /* unless the file has said something else */
        snprintf(list->store->error, sizeof(list->store->error), "%s", list->store->database.text);
        view_clear(&now);
        return 0;
    }
    view_clear(&list->view);
    free(list->changes);
    list->view = now;
    list->changes = changes;
    list->seen = seen;
    if (want.is_there) {
        loader_wants(&list->loader, &want);
    }
    if (list->kind == LIST_MESSAGES) {
        receipts_want(&list->receipts);
    }
    if (out_changes != NULL) {
        *out_changes = changes;
    }
    return count;
}

/* ---- the interface ---- */

static uint32_t limit_of(uint32_t limit, uint32_t otherwise)
{
    uint32_t rows = limit == 0 ? otherwise : limit;
    return rows < COLUMBA_LIST_MAX_ROWS ? rows : COLUMBA_LIST_MAX_ROWS;
}

static struct columba_list *list_make(struct columba_store *store, enum list_kind kind,
                                      uint32_t limit)
{
    if (store == NULL || !library_is_own(store->client)) {
        return NULL;
    }
    struct columba_list *list = calloc(1, sizeof(*list));
    if (list == NULL) {
        snprintf(store->error, sizeof(store->error), "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    list->store = store;
    list->kind = kind;
    list->limit = limit;
    list_append(&store->lists, &list->link);
    loader_init(&list->loader, store);
    receipts_init(&list->receipts, store);
    return list;
}

/* False: it is no name, and the store's error says so. */
static bool list_conversation(struct columba_list *list, const char *conversation)
{
    struct columba_store *store = list->store;
    struct columba_future *desk = future_create(store->client);
    bool is_name = desk != NULL && call_conversation(desk, conversation, &list->conversation);
    list->name = is_name ? strdup(conversation) : NULL;
    if (list->name != NULL) {
        list->receipts.conversation = list->conversation;
        list->receipts.name = list->name;
    } else {
        snprintf(store->error, sizeof(store->error), "%s",
                 desk != NULL && desk->is_done ? desk->error.text : error_text(ERR_NO_MEMORY));
    }
    columba_future_destroy(desk);
    return list->name != NULL;
}

struct columba_list *columba_store_conversations(struct columba_store *store, uint32_t limit)
{
    return list_make(store, LIST_CONVERSATIONS, limit_of(limit, CONVERSATIONS_DEFAULT));
}

struct columba_list *columba_store_requests(struct columba_store *store, uint32_t limit)
{
    struct columba_list *list = columba_store_conversations(store, limit);
    if (list != NULL) {
        list->has_requests = true;
    }
    return list;
}

struct columba_list *columba_store_messages(struct columba_store *store, const char *conversation,
                                            uint32_t limit)
{
    struct columba_list *list = list_make(store, LIST_MESSAGES, limit_of(limit, MESSAGES_DEFAULT));
    if (list != NULL && !list_conversation(list, conversation)) {
        columba_list_destroy(list);
        return NULL;
    }
    return list;
}

struct columba_list *columba_store_story(struct columba_store *store, const char *conversation,
                                         uint32_t limit)
{
    struct columba_list *list = columba_store_messages(store, conversation, limit);
    if (list != NULL) {
        list->has_story = true;
    }
    return list;
}

struct columba_list *columba_store_pinned(struct columba_store *store, const char *conversation)
{
    struct columba_list *list = columba_store_messages(store, conversation, COLUMBA_PINS_MAX);
    if (list != NULL) {
        list->has_pins = true;
    }
    return list;
}

/* False: the store's error says why. */
static bool thread_open(struct columba_list *list)
{
    struct database *database = &list->store->database;
    database_begin(database, DATABASE_READ);
    if (!parent_refresh(list)) {
        database_fail(database, ERR_UNKNOWN_MESSAGE, "there is no message with this number");
    }
    sqlite3_stmt *row = database_ask(database, "SELECT name FROM conversation WHERE id = ?1",
                                     VALUES(of_id(&list->conversation)));
    const char *name =
        database_row(database, row) ? (const char *)sqlite3_column_text(row, 0) : NULL;
    list->name = strdup(name != NULL ? name : "");
    database_enough(row);
    if (list->name == NULL) {
        fail_memory(list->store);
    }
    list->receipts.conversation = list->conversation;
    list->receipts.name = list->name;
    if (database_end(database) != COLUMBA_OK) {
        snprintf(list->store->error, sizeof(list->store->error), "%s", database->text);
    }
    return database->error == COLUMBA_OK;
}

struct columba_list *columba_store_thread(struct columba_store *store, uint64_t number,
                                          uint32_t limit)
{
    struct columba_list *list = list_make(store, LIST_MESSAGES, limit_of(limit, MESSAGES_DEFAULT));
    if (list == NULL) {
        return NULL;
    }
    list->parent.number = number;
    if (!thread_open(list)) {
        columba_list_destroy(list);
        return NULL;
    }
    return list;
}

struct columba_list *columba_store_incoming_all(struct columba_store *store, uint32_t limit)
{
    return list_make(store, LIST_INCOMING, limit_of(limit, MESSAGES_DEFAULT));
}

struct columba_list *columba_store_incoming(struct columba_store *store, uint32_t limit)
{
    struct columba_list *list = columba_store_incoming_all(store, limit);
    if (list != NULL) {
        list->is_decrypted_only = store->is_secure;
    }
    return list;
}

struct columba_list *columba_store_search(struct columba_store *store, const char *text,
                                          const char *conversation, uint32_t limit)
{
    struct columba_list *list = list_make(store, LIST_FOUND, limit_of(limit, MESSAGES_DEFAULT));
    if (list == NULL) {
        return NULL;
    }
    list->words = words_query(slice_of(text, text == NULL ? 0 : strnlen(text, SEARCH_MAX_BYTES)));
    const char *problem = !store->is_searchable
                              ? "the store has no search index: it was created unsearchable"
                          : list->words == NULL    ? error_text(ERR_NO_MEMORY)
                          : list->words[0] == '\0' ? "there is no word to search for"
                                                   : NULL;
    if (problem != NULL) {
        snprintf(store->error, sizeof(store->error), "%s", problem);
    }
    if (problem != NULL || (conversation != NULL && !list_conversation(list, conversation))) {
        columba_list_destroy(list);
        return NULL;
    }
    return list;
}

void columba_list_destroy(struct columba_list *list)
{
    if (list == NULL) {
        return;
    }
    loader_end(&list->loader);
    receipts_end(&list->receipts);
    list_remove(&list->link);
    view_clear(&list->view);
    free(list->changes);
    free(list->words);
    free(list->name);
    if (list->store->is_closed) {
        columba_store_close(list->store);
    }
    free(list);
}

size_t columba_list_count(const struct columba_list *list)
{
    return list != NULL ? list->view.count : 0;
}

const struct columba_stored_message *columba_list_message(const struct columba_list *list,
                                                          size_t row)
{
    bool is_there = row < columba_list_count(list) && list->kind != LIST_CONVERSATIONS;
    return is_there ? &list->view.messages[row] : NULL;
}

const struct columba_stored_conversation *columba_list_conversation(const struct columba_list *list,
                                                                    size_t row)
{
    if (list != NULL && list->kind == LIST_MESSAGES) {
        return list->view.conversations;
    }
    return row < columba_list_count(list) ? &list->view.conversations[row] : NULL;
}

bool columba_list_has_more(const struct columba_list *list)
{
    return list != NULL && list->view.has_more;
}

bool columba_list_has_newer(const struct columba_list *list)
{
    return list != NULL && list->view.has_newer;
}

bool columba_list_is_loading(const struct columba_list *list)
{
    return list != NULL && list->loader.reading != NULL && list->store->follower.session != NULL;
}

static enum columba_error_code list_move(struct columba_list *list, struct window window)
{
    if (list == NULL || !library_is_own(list->store->client)) {
        return COLUMBA_ERROR_INVALID;
    }
    struct columba_store *store = list->store;
    struct post center;
    database_begin(&store->database, DATABASE_READ);
    if (list->kind == LIST_CONVERSATIONS || list->kind == LIST_INCOMING || list->has_pins) {
        database_fail(&store->database, ERR_INVALID,
                      "only a list of messages, replies or search results can be moved");
    } else if (window.number != 0) {
        const bool is_found = window.number >= STORY_NUMBERS
                                  ? story_find(&store->database, window.number, &center)
                                  : post_of_number(store, window.number, &center);
        if (is_found &&
            (list->kind == LIST_FOUND || id_equal(&center.conversation, &list->conversation))) {
            window.center = center.id;
        } else {
            database_fail(&store->database, ERR_UNKNOWN_MESSAGE,
                          "the conversation has no message with this number");
        }
    }
    const enum columba_error error = database_end(&store->database);
    snprintf(store->error, sizeof(store->error), "%s",
             error == COLUMBA_OK ? "" : store->database.text);
    if (error == COLUMBA_OK) {
        list->window = window;
        list->earlier_pages = 0;
        list->seen = 0;
    }
    return (enum columba_error_code)error;
}

enum columba_error_code columba_list_move_to(struct columba_list *list, uint64_t number)
{
    return list_move(list, (struct window){.number = number});
}

enum columba_error_code columba_list_move_to_id(struct columba_list *list,
                                                const struct columba_id *id)
{
    return list_move(list, (struct window){.center = id != NULL ? id_in(id) : (struct id){{0}}});
}

void columba_list_set_limit(struct columba_list *list, uint32_t limit)
{
    if (list != NULL && limit > 0) {
        list->limit = limit_of(limit, limit);
        list->seen = 0;
    }
}
