/*
 * A conversation's story: who joined, left or renamed it, as far as this device was notified. Each
 * event has the id that a message of its time would have, so that lists can merge the two.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "client/store/chat/chat.h"

/* For each conversation; the oldest go first. */
#define EVENTS_MAX 1000U

static bool concerns_actor(const struct columba_session_event *event)
{
    for (size_t i = 0; i < event->membership->user_count; i++) {
        if (strcmp(event->membership->users[i], event->by) == 0) {
            return true;
        }
    }
    return false;
}

/* The kind is part of the id, because one change can both rename and encrypt. */
static struct id event_id(const struct columba_store *store, uint64_t version,
                          enum columba_story_kind kind)
{
    const uint64_t at_ms = hlc_unix_ms(version);
    return message_id_make(at_ms, ((version - hlc_of_unix_ms(at_ms)) << 8U) | kind,
                           &store->user_id);
}

static void event_insert(struct columba_store *store, const struct columba_session_event *event,
                         enum columba_story_kind kind)
{
    struct database *database = &store->database;
    const struct columba_membership *membership = event->membership;
    const struct id conversation = id_in(&event->conversation);
    const struct id id = event_id(store, membership->version, kind);
    if (clear_covers(database, &conversation, &id, false) ||
        database_do(database,
                    "INSERT OR IGNORE INTO story (conversation, id, kind, actor, total)"
                    " VALUES (?1, ?2, ?3, ?4, ?5)",
                    VALUES(of_id(&conversation), of_id(&id), of_number(kind), of_text(event->by),
                           of_number(membership->total))) <= 0) {
        return;
    }
    const uint64_t number = (uint64_t)sqlite3_last_insert_rowid(database->handle);
    for (size_t i = 0; i < membership->user_count; i++) {
        database_do(database, "INSERT OR IGNORE INTO story_user (event, name) VALUES (?1, ?2)",
                    VALUES(of_number(number), of_text(membership->users[i])));
    }
    database_do(database,
                "DELETE FROM story WHERE conversation = ?1 AND id <= (SELECT id FROM story"
                " WHERE conversation = ?1 ORDER BY id DESC LIMIT 1 OFFSET ?2)",
                VALUES(of_id(&conversation), of_number(EVENTS_MAX)));
}

void story_keep(struct columba_store *store, const struct columba_session_event *event)
{
    const struct columba_membership *membership = event->membership;
    COLUMBA_ASSERT(membership != NULL);
    if (hlc_unix_ms(membership->version) > TIME_MAX_MS) {
        return;
    }
    if (membership->kind == COLUMBA_MEMBERSHIP_ADDED) {
        event_insert(store, event,
                     concerns_actor(event) ? COLUMBA_STORY_CREATED : COLUMBA_STORY_JOINED);
    } else if (membership->kind == COLUMBA_MEMBERSHIP_REMOVED) {
        event_insert(store, event, COLUMBA_STORY_LEFT);
    }
    if ((membership->flags & COLUMBA_MEMBERSHIP_RENAMES) != 0) {
        event_insert(store, event, COLUMBA_STORY_RENAMED);
    }
    if ((membership->flags & COLUMBA_MEMBERSHIP_ENCRYPTS) != 0) {
        const struct id conversation = id_in(&event->conversation);
        event_insert(store, event, COLUMBA_STORY_ENCRYPTED);
        encryption_note_setting(store, &conversation, ENCRYPTION_END_TO_END);
    }
}

bool story_note_title(struct columba_store *store, const struct id *conversation, uint64_t version,
                      struct slice title)
{
    if (hlc_unix_ms(version) > TIME_MAX_MS) {
        return false;
    }
    const struct id id = event_id(store, version, COLUMBA_STORY_RENAMED);
    const struct value text = {.type = VALUE_TEXT, .bytes = title};
    return database_do(&store->database,
                       "UPDATE story SET title = ?3, version = version + 1"
                       " WHERE conversation = ?1 AND id = ?2 AND title != ?3",
                       VALUES(of_id(conversation), of_id(&id), text)) > 0;
}

static void users_load(struct database *database, struct columba_future *page, uint64_t number,
                       struct columba_story *story)
{
    const size_t capacity =
        story->total < COLUMBA_MEMBERSHIP_USERS_MAX ? story->total : COLUMBA_MEMBERSHIP_USERS_MAX;
    const char **users = call_allocate(page, capacity + 1, sizeof(*users));
    sqlite3_stmt *next = database_ask(database, "SELECT name FROM story_user WHERE event = ?1",
                                      VALUES(of_number(number)));
    while (users != NULL && story->user_count < capacity && database_row(database, next)) {
        users[story->user_count] = call_copy(page, column_bytes(next, 0));
        story->user_count++;
    }
    database_enough(next);
    story->users = users;
}

bool story_show(struct columba_store *store, struct columba_future *page, const struct post *post,
                struct columba_stored_message *out)
{
    struct columba_story *story = call_allocate(page, 1, sizeof(*story));
    if (story == NULL) {
        return false;
    }
    *story = (struct columba_story){.kind = COLUMBA_STORY_EARLIER, .title = ""};
    *out =
        (struct columba_stored_message){.number = post->number,
                                        .failure_text = "",
                                        .story = story,
                                        .message = {.id = id_out(&post->id),
                                                    .created_at_ms = message_id_unix_ms(&post->id),
                                                    .type = COLUMBA_TYPE_SYSTEM,
                                                    .from = "",
                                                    .body = "",
                                                    .media_url = "",
                                                    .problem_text = "",
                                                    .envelope = &call_no_envelope}};
    if (post->number < STORY_NUMBERS) {
        return true;
    }
    const uint64_t number = post->number - STORY_NUMBERS;
    sqlite3_stmt *row = database_ask(
        &store->database, "SELECT kind, actor, total, title FROM story WHERE number = ?1",
        VALUES(of_number(number)));
    if (database_row(&store->database, row)) {
        story->kind = (enum columba_story_kind)column_number(row, 0);
        out->message.from = call_copy(page, column_bytes(row, 1));
        story->total = (size_t)column_number(row, 2);
        story->title = call_copy(page, column_bytes(row, 3));
    }
    database_enough(row);
    users_load(&store->database, page, number, story);
    return !page->is_done;
}

bool story_find(struct database *database, uint64_t number, struct post *out_post)
{
    COLUMBA_ASSERT(number >= STORY_NUMBERS);
    sqlite3_stmt *row =
        database_ask(database, "SELECT conversation, id FROM story WHERE number = ?1",
                     VALUES(of_number(number - STORY_NUMBERS)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        *out_post = (struct post){
            .number = number, .conversation = column_id(row, 0), .id = column_id(row, 1)};
    }
    database_enough(row);
    return is_found;
}
