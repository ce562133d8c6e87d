#include "client/store/peek.h"

#include "client/store/chat/chat.h"
#include "client/database/beside.h"
#include "client/store/internal.h"
#include "client/store/schema.h"

static void conversation_peek(struct columba_store *store, struct columba_future *memory,
                              const struct id *conversation, struct peek *peek)
{
    sqlite3_stmt *row = database_ask(
        &store->database,
        "SELECT name, title FROM conversation WHERE id = ?1 AND name != '' AND is_titled",
        VALUES(of_id(conversation)));
    if (database_row(&store->database, row)) {
        peek->name = call_copy(memory, column_bytes(row, 0));
        peek->title = peek->name == NULL ? NULL : call_copy(memory, column_bytes(row, 1));
    }
    database_enough(row);
    peek->is_encrypted = conversation_encrypts(store, conversation);
}

static bool is_hidden(struct database *database, const struct id *conversation,
                      const struct columba_message *message)
{
    const struct id id = id_in(&message->id);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT 1 FROM message WHERE conversation = ?1 AND id = ?2 AND is_hidden"
                     " UNION ALL SELECT 1 WHERE" HIDDEN_AS_BLOCKED("?3", "?1"),
                     VALUES(of_id(conversation), of_id(&id), of_text(message->from)));
    const bool has_row = database_row(database, row);
    database_enough(row);
    return has_row || clear_covers(database, conversation, &id, false);
}

static void message_peek(struct columba_store *store, struct columba_future *memory,
                         const struct id *conversation, const struct columba_message *message,
                         struct peek *peek)
{
    const struct id id = id_in(&message->id);
    struct post post;
    peek->is_unwanted = is_hidden(&store->database, conversation, message);
    if (post_is_waiting(&id) || !post_find(store, conversation, &id, &post)) {
        return;
    }
    struct columba_stored_message *stored = call_allocate(memory, 1, sizeof(*stored));
    if (stored == NULL || !post_show(store, memory, &post, stored)) {
        return;
    }
    if (stored->message.is_deleted || post_is_over(store, &post)) {
        peek->is_unwanted = true;
    } else if (stored->message.problem == COLUMBA_ERROR_OK) {
        peek->stored = stored;
    }
}

/* False: it has failed, or the device has yet to migrate the file. A reader would have to copy all
 * of it to do so. */
static bool is_current(struct columba_store *store)
{
    struct database *database = &store->database;
    struct schema_owner owner = {.user = store->user, .device = store->device};
    if (!migration_check(database, &schema_format) ||
        database_number(database, "PRAGMA user_version") < schema_format.newest) {
        return false;
    }
    const bool is_open = schema_open(database, true, &owner);
    store->is_secure = owner.is_secure;
    return is_open;
}

bool store_peek(struct columba_store *store, struct columba_future *memory,
                const struct id *conversation, const struct columba_message *message,
                struct peek *out_peek, struct columba_error_info *out_error)
{
    struct database *database = &store->database;
    struct peek peek = {.is_encrypted = true};
    if (database_reopen_beside(database)) {
        database_begin(database, DATABASE_READ);
        if (is_current(store)) {
            conversation_peek(store, memory, conversation, &peek);
            if (!memory->is_done) {
                message_peek(store, memory, conversation, message, &peek);
            }
        }
        if (memory->is_done) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
        database_end(database);
        database_release(database);
    }
    if (database->error != COLUMBA_OK) {
        error_fill(out_error, database->error, "%s", database->text);
        return false;
    }
    *out_peek = peek;
    return true;
}
