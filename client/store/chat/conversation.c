#include "base/details.h"
#include "client/calls/details.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "proto/pair.h"

void conversation_know(struct database *database, const struct id *conversation, const char *name)
{
    database_do(database, "INSERT OR IGNORE INTO conversation (id, name) VALUES (?1, ?2)",
                VALUES(of_id(conversation), of_text(name)));
    if (name[0] != '\0') {
        database_do(database,
                    "UPDATE conversation SET name = ?2, version = version + 1"
                    " WHERE id = ?1 AND name = ''",
                    VALUES(of_id(conversation), of_text(name)));
    }
}

void conversation_tell(struct database *database, const struct id *conversation, const char *name)
{
    conversation_know(database, conversation, name);
    database_do(database,
                "UPDATE conversation SET last = zeroblob(16) WHERE id = ?1 AND last = x''",
                VALUES(of_id(conversation)));
}

void conversation_leave(struct database *database, const struct id *conversation, bool has_left,
                        uint64_t version)
{
    database_do(database,
                "UPDATE conversation SET has_left = ?2, left_version = ?3"
                " WHERE id = ?1 AND left_version <= ?3",
                VALUES(of_id(conversation), of_number(has_left), of_number(version)));
}

void conversation_expire_left_version(struct database *database, const struct id *conversation,
                                      uint64_t limit)
{
    database_do(database,
                "UPDATE conversation SET left_version = 0 WHERE id = ?1 AND left_version < ?2",
                VALUES(of_id(conversation), of_number(limit)));
}

bool conversation_is_listed(struct database *database, const struct id *conversation)
{
    sqlite3_stmt *found =
        database_ask(database, "SELECT 1 FROM conversation WHERE id = ?1 AND last > zeroblob(16)",
                     VALUES(of_id(conversation)));
    bool is_listed = database_row(database, found);
    database_enough(found);
    return is_listed;
}

bool conversation_is_past(struct database *database, const struct id *conversation,
                          const struct id *message)
{
    sqlite3_stmt *found =
        database_ask(database, "SELECT 1 FROM conversation WHERE id = ?1 AND activity > ?2",
                     VALUES(of_id(conversation), of_id(message)));
    const bool is_past = database_row(database, found);
    database_enough(found);
    return is_past;
}

bool conversation_is_counted_at(struct database *database, const struct id *conversation,
                                const struct id *message)
{
    sqlite3_stmt *found = database_ask(database,
                                       "SELECT 1 FROM conversation WHERE id = ?1 AND marker < last"
                                       " AND ?2 BETWEEN marker AND last",
                                       VALUES(of_id(conversation), of_id(message)));
    bool is_counted = database_row(database, found);
    database_enough(found);
    return is_counted;
}

void conversation_touch(struct database *database, const struct id *conversation)
{
    database_do(database,
                "UPDATE conversation SET version = version + 1, activity = max(last, coalesce("
                "(SELECT max(id) FROM message WHERE conversation = ?1), x'')) WHERE id = ?1",
                VALUES(of_id(conversation)));
}

/* `unread` counts up to `last`, as the nodes said; what came later is counted from the messages. */
void conversation_mark(struct database *database, const struct id *conversation,
                       const struct id *up_to)
{
    database_do(database,
                "UPDATE conversation SET marker = ?2, version = version + 1, is_at_least = 0,"
                " unread = (SELECT count(*) FROM message WHERE conversation = ?1 AND id > ?2"
                " AND id <= last AND countable = 1) WHERE id = ?1 AND marker < ?2",
                VALUES(of_id(conversation), of_id(up_to)));
}

bool conversation_uncount(struct database *database, const struct id *conversation,
                          const struct id *message)
{
    return database_do(database,
                       "UPDATE conversation SET unread = unread - 1 WHERE id = ?1 AND unread > 0"
                       " AND marker < ?2 AND last >= ?2",
                       VALUES(of_id(conversation), of_id(message))) > 0;
}

void conversation_count_to(struct database *database, const struct id *conversation,
                           const struct id *last)
{
    database_do(database,
                "UPDATE conversation SET last = ?2, unread = unread + (SELECT count(*) FROM message"
                " AS m WHERE m.conversation = ?1 AND m.id > max(marker, last) AND m.id <= ?2"
                " AND m.countable = 1 AND m.is_hidden = 0) WHERE id = ?1 AND last < ?2",
                VALUES(of_id(conversation), of_id(last)));
}

void conversation_choose(struct database *database, const struct id *conversation,
                         const struct columba_inbox_choice *choice)
{
    database_do(database,
                "UPDATE conversation SET version = version + 1,"
                " muted_until = CASE WHEN ?2 & 1 THEN ?3 ELSE muted_until END,"
                " is_archived = CASE WHEN ?2 & 2 THEN ?4 ELSE is_archived END,"
                " is_pinned = CASE WHEN ?2 & 4 THEN ?5 ELSE is_pinned END,"
                " is_marked_unread = CASE WHEN ?2 & 8 THEN ?6 ELSE is_marked_unread END,"
                " draft = CASE WHEN ?2 & 16 THEN ?7 ELSE draft END,"
                " is_request = is_request AND NOT ?2 & 32 WHERE id = ?1",
                VALUES(of_id(conversation), of_number(choice->set),
                       of_number(choice->muted_until_ms), of_number(choice->is_archived),
                       of_number(choice->is_pinned), of_number(choice->is_marked_unread),
                       of_text(choice->draft != NULL ? choice->draft : "")));
}

/* What people call it. With a direct conversation's title the other user could pose as anybody. */
static struct slice title_of(const struct columba_store *store, struct slice name,
                             struct slice title, struct slice begun)
{
    struct slice other = direct_other(store, name, begun);
    return title.size > 0 && !pair_is_named(name) ? title : other.size > 0 ? other : name;
}

/* A direct conversation has no avatar, for the same reason. NULL: no memory. */
static const struct columba_stored_details *details_open(struct columba_future *page,
                                                         sqlite3_stmt *statement,
                                                         enum columba_encryption encryption)
{
    const int at = POST_COLUMN_COUNT;
    const bool is_direct = pair_is_named(column_bytes(statement, at + 2));
    const struct slice stored = column_bytes(statement, at + 22);
    const struct slice fields = fields_problem(stored) == NULL ? stored : slice_of(NULL, 0);
    struct columba_stored_details *details = call_allocate(page, 1, sizeof(*details));
    if (details == NULL) {
        return NULL;
    }
    *details = (struct columba_stored_details){
        .avatar = is_direct ? "" : call_copy(page, column_bytes(statement, at + 21)),
        .membership_version = column_number(statement, at + 23),
        .encryption = encryption};
    details->fields = page->is_done ? NULL : call_fields_get(page, fields);
    return details->fields != NULL ? details : NULL;
}

bool conversation_open(struct columba_store *store, struct columba_future *page,
                       sqlite3_stmt *statement, struct columba_stored_conversation *out)
{
    const int at = POST_COLUMN_COUNT;
    struct id id = column_id(statement, at + 1), marker = column_id(statement, at + 4);
    struct id newest_id = column_id(statement, at + 9);
    *out = (struct columba_stored_conversation){
        .id = id_out(&id),
        .name = call_copy(page, column_bytes(statement, at + 2)),
        .marker = id_out(&marker),
        .unread_is_at_least = column_number(statement, at + 5) != 0,
        .has_unread = column_number(statement, at + 6) == 0,
        .draft = page->is_done ? NULL : call_copy(page, column_bytes(statement, at + 7)),
        .unread = (uint32_t)column_number(statement, at + 8),
        .active_ms = id_is_zero(&newest_id) ? 0 : message_id_unix_ms(&newest_id),
        .muted_until_ms = column_number(statement, at + 10),
        .is_archived = column_number(statement, at + 11) != 0,
        .is_pinned = column_number(statement, at + 12) != 0,
        .is_marked_unread = column_number(statement, at + 13) != 0,
        .has_left = column_number(statement, at + 16) != 0,
        .is_request = column_number(statement, at + 17) != 0,
        .role = (enum columba_role)column_number(statement, at + 20),
        .is_encrypted = conversation_encrypts(store, &id),
        .allows_sharing = column_number(statement, at + 24) != 0};
    struct slice title =
        title_of(store, column_bytes(statement, at + 2), column_bytes(statement, at + 14),
                 column_bytes(statement, at + 15));
    out->title = page->is_done ? NULL : call_copy(page, title);
    out->added_by = page->is_done ? NULL : call_copy(page, column_bytes(statement, at + 19));
    out->details =
        page->is_done ? NULL : details_open(page, statement, encryption_to_show(store, &id));
    out->typing = page->is_done ? NULL : typing_names(store, page, &id);
    if (out->name == NULL || out->title == NULL || out->draft == NULL || out->typing == NULL) {
        return false;
    }
    struct post post = post_read(statement);
    if (sqlite3_column_type(statement, 0) == SQLITE_NULL || post_is_over(store, &post)) {
        return true;
    }
    struct columba_stored_message *newest = call_allocate(page, 1, sizeof(*newest));
    out->newest = newest;
    if (newest == NULL || !post_show(store, page, &post, newest)) {
        return false;
    }
    if (post_is_waiting(&post.id)) {
        out->active_ms = newest->message.created_at_ms;
    }
    return true;
}
