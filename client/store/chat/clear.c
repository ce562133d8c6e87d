/*
 * Cleared chats. A conversation has two marks, which only move forward:
 *
 *   cleared           as the nodes report it. It removes what they could withhold anyway.
 *   cleared_trusted   as this store or a signature says. It also removes decrypted messages, here
 *                     and from the archive, where they cannot be brought back.
 *
 * `clear_work` has the requests that are still due, which the conversation's sender makes.
 */
#include <stdio.h>

#include "base/assert.h"
#include "client/include/columba_profile.h"
#include "client/secure/handover.h"
#include "client/store/chat/chat.h"

enum clear_work { WORK_SEND = 1, WORK_CHECK = 2 };

/* A message stays while its change is unsent or has failed: the other members need that change. */
#define CLEARED                                                                                    \
    " FROM message WHERE conversation = ?1 AND state IN (0, 3)"                                    \
    " AND id <= (SELECT cleared FROM conversation WHERE id = ?1)"                                  \
    " AND (NOT is_sealed OR id <= (SELECT cleared_trusted FROM conversation WHERE id = ?1))"       \
    " AND NOT EXISTS (SELECT 1 FROM change WHERE post = message.number AND state != 3)"

static void cleared_remove(struct database *database, const struct id *conversation)
{
    const struct value *id = VALUES(of_id(conversation));
    database_do(database,
                "REPLACE INTO unsaved (conversation, id, is_hidden) SELECT ?1, id, 1" CLEARED
                " AND is_sealed AND EXISTS (SELECT 1 FROM archive)",
                id);
    database_do(database, "DELETE FROM change WHERE post IN (SELECT number" CLEARED ")", id);
    database_do(database, "DELETE" CLEARED, id);
    database_do(database,
                "DELETE FROM story WHERE conversation = ?1"
                " AND id <= (SELECT cleared FROM conversation WHERE id = ?1)",
                id);
    conversation_touch(database, conversation);
}

void clear_apply(struct columba_store *store, const struct id *conversation, const struct id *up_to,
                 enum clear_source source)
{
    struct database *database = &store->database;
    const bool checks = source == CLEAR_UNCHECKED && store->secure != NULL;
    if (id_is_zero(up_to) || post_is_waiting(up_to)) {
        return;
    }
    /* The nodes move the read position themselves, without a receipt. */
    database_do(database,
                "UPDATE conversation SET cleared = max(cleared, ?2),"
                " cleared_trusted = iif(?3, max(cleared_trusted, ?2), cleared_trusted),"
                " clear_work = clear_work | ?4 | iif(cleared < ?2, ?5, 0), last = max(last, ?2),"
                " marker_sent = iif(marker < ?2, ?2, marker_sent) WHERE id = ?1",
                VALUES(of_id(conversation), of_id(up_to),
                       of_number(source == CLEAR_OWN || source == CLEAR_SIGNED),
                       of_number(source == CLEAR_OWN ? WORK_SEND : 0),
                       of_number(checks ? WORK_CHECK : 0)));
    conversation_mark(database, conversation, up_to);
    cleared_remove(database, conversation);
}

struct id clear_newest(struct database *database, const struct id *conversation)
{
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT max(last, coalesce((SELECT id FROM message WHERE conversation = ?1"
        " AND state IN (0, 3) ORDER BY id DESC LIMIT 1), x'')) FROM conversation WHERE id = ?1",
        VALUES(of_id(conversation)));
    const struct id newest = database_row(database, row) ? column_id(row, 0) : (struct id){{0}};
    database_enough(row);
    return newest;
}

bool clear_covers(struct database *database, const struct id *conversation, const struct id *id,
                  bool is_decrypted)
{
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT 1 FROM conversation WHERE id = ?1 AND ?2 <= iif(?3, cleared_trusted, cleared)",
        VALUES(of_id(conversation), of_id(id), of_number(is_decrypted)));
    const bool covers = database_row(database, row);
    database_enough(row);
    return covers;
}

static struct columba_future *request_create(const struct sender *sender, const char *name)
{
    struct columba_store *store = sender->store;
    const struct columba_id up_to = id_out(&sender->clear_up_to);
    if (store->secure == NULL) {
        return columba_conversation_clear(store->client, store->user, name, &up_to, NULL);
    }
    return sender->clear_work == WORK_SEND
               ? columba_secure_clear(store->secure, name, &up_to, NULL)
               : secure_clearing_check(store->secure, name, &sender->clear_up_to);
}

bool clear_request(struct sender *sender, struct columba_future **out_request)
{
    struct database *database = &sender->store->database;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "";
    database_begin(database, DATABASE_READ);
    /* Changes go first, while the nodes still show their messages to this user. */
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT name, clear_work, cleared_trusted, cleared FROM conversation"
                     " WHERE id = ?1 AND clear_work > 0 AND NOT EXISTS"
                     " (SELECT 1 FROM change WHERE conversation = ?1 AND state IN (1, 2))",
                     VALUES(of_id(&sender->conversation)));
    const bool is_due = database_row(database, row);
    if (is_due) {
        const char *text = (const char *)sqlite3_column_text(row, 0);
        const bool sends = (column_number(row, 1) & WORK_SEND) != 0;
        snprintf(name, sizeof(name), "%s", text != NULL ? text : "");
        sender->clear_work = sends ? WORK_SEND : WORK_CHECK;
        sender->clear_up_to = column_id(row, sends ? 2 : 3);
    }
    database_enough(row);
    if (database_end(database) != COLUMBA_OK || !is_due) {
        return false;
    }
    *out_request = request_create(sender, name);
    return true;
}

bool clear_finish(struct sender *sender, const struct columba_future *request)
{
    struct columba_store *store = sender->store;
    const bool is_check = sender->clear_work == WORK_CHECK;
    COLUMBA_ASSERT(is_check || sender->clear_work == WORK_SEND);
    const bool is_signed = is_check && !columba_id_is_zero(&request->message);
    database_begin(&store->database, DATABASE_WRITE);
    /* If the mark has moved meanwhile, the work is due again. */
    database_do(&store->database,
                "UPDATE conversation SET clear_work = clear_work & ~?3 WHERE id = ?1"
                " AND iif(?4, cleared, cleared_trusted) <= ?2",
                VALUES(of_id(&sender->conversation), of_id(&sender->clear_up_to),
                       of_number(sender->clear_work), of_number(is_check)));
    clear_apply(store, &sender->conversation, &sender->clear_up_to,
                is_signed ? CLEAR_SIGNED : CLEAR_UNSIGNED);
    if (database_end(&store->database) != COLUMBA_OK) {
        store_file_trouble(store);
        return false;
    }
    if (request->error.code != COLUMBA_ERROR_OK && !is_check) {
        struct columba_error_info error;
        error_fill(&error, (enum columba_error)request->error.code,
                   "a chat was cleared only on this device: %s", request->error.text);
        store_trouble(store, &error);
    }
    store_changed(store);
    return true;
}
