#include "client/store/resend/sharing.h"

#include "client/secure/device_lists/known.h"
#include "client/secure/resend/bundle.h"
#include "client/store/row.h"
#include "proto/content.h"

/* The last one that was made up to that time; 0: none. */
static uint64_t choice_at(struct database *database, const struct id *conversation,
                          uint64_t unix_ms)
{
    sqlite3_stmt *row = database_ask(
        database, "SELECT max(value) FROM choice WHERE conversation = ?1 AND value <= 2 * ?2 + 1",
        VALUES(of_id(conversation), of_number(unix_ms)));
    const uint64_t choice = database_row(database, row) ? column_number(row, 0) : 0;
    database_enough(row);
    return choice;
}

bool sharing_is_allowed(struct database *database, const struct id *conversation)
{
    sqlite3_stmt *row =
        database_ask(database, "SELECT 1 FROM conversation AS c WHERE id = ?1 AND" ALLOWS_SHARING,
                     VALUES(of_id(conversation)));
    const bool is_allowed = database_row(database, row);
    database_enough(row);
    return is_allowed;
}

/* Only a choice that is later than the one which the author knew counts. So clocks that differ
 * cannot exclude a message. */
static bool is_forbidding(uint64_t choice, uint64_t mark)
{
    return choice % 2 == 0 && choice > mark / MARK_CHOICE;
}

static bool was_forbidden_at(struct database *database, const struct id *conversation,
                             uint64_t mark, uint64_t unix_ms)
{
    return is_forbidding(choice_at(database, conversation, unix_ms), mark);
}

bool sharing_covers_row(struct database *database, const struct id *conversation,
                        const struct message_history_row *row)
{
    struct content content;
    struct content edit;
    return content_decode(row->content, &content) == COLUMBA_OK &&
           (content.epoch & MARK_SHAREABLE) != 0 &&
           !was_forbidden_at(database, conversation, content.epoch,
                             message_id_unix_ms(&row->message)) &&
           (content_decode(row->edited, &edit) != COLUMBA_OK ||
            (!is_forbidding(edit.epoch / MARK_CHOICE, content.epoch) &&
             !was_forbidden_at(database, conversation, content.epoch, edit.created_at_ms)));
}

uint64_t sharing_edit_mark(struct database *database, const struct id *conversation)
{
    return choice_at(database, conversation, TIME_MAX_MS) * MARK_CHOICE;
}

static uint64_t mark_make(struct columba_store *store, const struct id *conversation,
                          enum sharing_act act)
{
    const uint64_t last = choice_at(&store->database, conversation, TIME_MAX_MS);
    if (act == SHARING_NO_ACT || act == SHARING_ANNOUNCE) {
        return (last * MARK_CHOICE) + (act == SHARING_ANNOUNCE ? MARK_ANNOUNCES : 0) +
               (sharing_is_allowed(&store->database, conversation) ? MARK_SHAREABLE : 0);
    }
    /* By the clock, it also replaces earlier choices that this device has not seen. Forbidding
     * takes the next millisecond, to replace an own choice that is still queued. */
    (void)library_now(store->client);
    const uint64_t now_ms = client_unix_ms(store->client->core);
    const uint64_t choice = 2 * (now_ms > last / 2 ? now_ms : (last / 2) + 1);
    return act == SHARING_ALLOW ? ((choice + 1) * MARK_CHOICE) + MARK_SHAREABLE
                                : (choice + 2) * MARK_CHOICE;
}

uint64_t sharing_queue(struct columba_store *store, const struct id *conversation,
                       enum sharing_act act, struct slice content, struct arena *arena)
{
    struct database *database = &store->database;
    const uint64_t mark = mark_make(store, conversation, act);
    struct content marked;
    if (mark == 0 || content_decode(content, &marked) != COLUMBA_OK) {
        return post_queue(store, conversation, content);
    }
    if (store->secure == nullptr || !conversation_encrypts(store, conversation)) {
        if (act != SHARING_NO_ACT) {
            database_fail(database, ERR_NOT_ALLOWED,
                          "this device does not encrypt the conversation, so the setting `history` "
                          "decides what new members read");
        }
        return post_queue(store, conversation, content);
    }
    marked.epoch = mark;
    uint8_t *bytes = arena_allocate(arena, content_size(&marked));
    if (bytes == nullptr) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return 0;
    }
    content_encode(&marked, bytes);
    const uint64_t number = post_queue(store, conversation, slice_of(bytes, content_size(&marked)));
    if (act == SHARING_ALLOW) {
        database_do(database,
                    "UPDATE conversation SET allowing = ?2, version = version + 1 WHERE id = ?1",
                    VALUES(of_id(conversation), of_number(number)));
    }
    return number;
}

static void choice_adopt(struct columba_store *store, const struct post *post, uint64_t choice)
{
    struct database *database = &store->database;
    const struct value *values = VALUES(of_id(&post->conversation), of_number(choice));
    /* Bounded, so that no member can make a choice that no other can exceed. */
    if (choice > 0 && choice / 2 <= client_unix_ms(store->client->core) + KNOWN_CLOCK_ERROR_MS &&
        database_do(database, "INSERT OR IGNORE INTO choice VALUES (?1, ?2)", values) > 0) {
        database_do(database,
                    "UPDATE conversation SET allowing = 0, version = version + 1 WHERE id = ?1"
                    " AND ?2 = (SELECT max(value) FROM choice WHERE conversation = ?1)",
                    values);
    }
}

void sharing_note(struct columba_store *store, const struct post *post,
                  const struct message_history_row *row)
{
    struct content content;
    if (post->is_sealed && row->is_deleted && post->state != COLUMBA_MESSAGE_RECEIVED) {
        database_do(&store->database,
                    "UPDATE conversation SET allowing = 0, version = version + 1"
                    " WHERE id = ?1 AND allowing = ?2",
                    VALUES(of_id(&post->conversation), of_number(post->number)));
    }
    if (post->is_sealed && row->edit_proof.size > 0 &&
        content_decode(row->edited, &content) == COLUMBA_OK) {
        choice_adopt(store, post, content.epoch / MARK_CHOICE);
    }
    if (!post->is_sealed || row->is_deleted ||
        content_decode(row->content, &content) != COLUMBA_OK ||
        content.type == COLUMBA_TYPE_SECURE || content.epoch == 0) {
        return;
    }
    /* A proof comes with the echo. Later messages must not spread a choice to allow sharing whose
     * own message has failed or was cancelled. */
    const uint64_t choice = content.epoch / MARK_CHOICE;
    if (choice % 2 == 0 || row->proof.size > 0) {
        choice_adopt(store, post, choice);
    }
    if ((content.epoch & MARK_ANNOUNCES) != 0 && content_mentions(&content, &store->user_id) &&
        database_do(&store->database,
                    "INSERT OR IGNORE INTO bundle (number, until_ms) VALUES (?1, ?2)",
                    VALUES(of_number(post->number),
                           of_number(message_id_unix_ms(&post->id) + BUNDLE_PATIENCE_MS))) > 0) {
        store->recipient.is_idle = false;
        store->recipient.turn = post->number;
        store->recipient.retry.failures = 0;
        recipient_resume(store);
    }
}
