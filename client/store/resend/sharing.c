#include "client/store/resend/sharing.h"

#include "client/secure/resend/bundle.h"
#include "client/store/row.h"
#include "proto/content.h"

static uint64_t choice_of(struct database *database, const struct id *conversation)
{
    sqlite3_stmt *row = database_ask(database, "SELECT sharing FROM conversation WHERE id = ?1",
                                     VALUES(of_id(conversation)));
    const uint64_t choice = database_row(database, row) ? column_number(row, 0) : 0;
    database_enough(row);
    return choice;
}

bool sharing_is_allowed(struct database *database, const struct id *conversation)
{
    return choice_of(database, conversation) % 2 == 1;
}

struct slice sharing_mark(struct columba_store *store, const struct id *conversation,
                          enum sharing_act act, struct slice content, struct arena *arena)
{
    struct database *database = &store->database;
    uint64_t choice = choice_of(database, conversation);
    if (act == SHARING_ALLOW || act == SHARING_FORBID) {
        /* By the clock, it also replaces earlier choices that this device has not seen. */
        const uint64_t now_s = client_unix_ms(store->client->core) / 1000;
        choice = (2 * (now_s > choice / 2 ? now_s : (choice / 2) + 1)) + (act == SHARING_ALLOW);
    }
    struct content marked;
    if (choice == 0 || content_decode(content, &marked) != COLUMBA_OK) {
        return content;
    }
    if (store->secure == nullptr || !conversation_encrypts(store, conversation)) {
        if (act != SHARING_NO_ACT) {
            database_fail(database, ERR_NOT_ALLOWED,
                          "this device does not encrypt the conversation, so the setting `history` "
                          "decides what new members read");
        }
        return content;
    }
    marked.epoch = (2 * choice) + (act == SHARING_ANNOUNCE ? MARK_ANNOUNCES : 0);
    uint8_t *bytes = arena_allocate(arena, content_size(&marked));
    if (bytes == nullptr) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return content;
    }
    content_encode(&marked, bytes);
    return slice_of(bytes, content_size(&marked));
}

void sharing_note(struct columba_store *store, const struct post *post,
                  const struct message_history_row *row)
{
    struct content content;
    if (!post->is_sealed || row->is_deleted ||
        content_decode(row->content, &content) != COLUMBA_OK ||
        content.type == COLUMBA_TYPE_SECURE || content.epoch == 0) {
        return;
    }
    /* Bounded, so that no member can make a choice that no other can exceed. */
    const uint64_t choice = content.epoch / 2;
    if (choice <= client_unix_ms(store->client->core)) {
        database_do(&store->database,
                    "UPDATE conversation SET sharing = ?2, version = version + 1"
                    " WHERE id = ?1 AND sharing < ?2",
                    VALUES(of_id(&post->conversation), of_number(choice)));
    }
    if ((content.epoch & MARK_ANNOUNCES) != 0 && content_mentions(&content, &store->user_id) &&
        database_do(&store->database,
                    "INSERT OR IGNORE INTO bundle (number, until_ms) VALUES (?1, ?2)",
                    VALUES(of_number(post->number),
                           of_number(message_id_unix_ms(&post->id) + BUNDLE_PATIENCE_MS))) > 0) {
        store->recipient.is_idle = false;
        store->recipient.retry.failures = 0;
        recipient_resume(store);
    }
}
