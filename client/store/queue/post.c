#include <stdlib.h>

#include "base/bytes.h"
#include "client/secure/attachments/cache.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "client/store/resend/sharing.h"
#include "client/store/resend/wanted.h"
#include "client/store/row.h"
#include "client/store/lists/search_index.h"
#include "proto/content.h"
#include "proto/file_rows.h"

/* ---- ids of messages that have not left ---- */

#define WAITING_BYTES 8u

struct id post_waiting_id(uint64_t number)
{
    struct id id;
    memset(id.bytes, 0xff, WAITING_BYTES);
    bytes_put_u64_be(id.bytes + WAITING_BYTES, number);
    return id;
}

bool post_is_waiting(const struct id *id)
{
    return bytes_get_u64_be(id->bytes) == UINT64_MAX;
}

/* ---- reading ---- */

enum columba_message_state column_state(sqlite3_stmt *statement, int column)
{
    uint64_t state = column_number(statement, column);
    return state < COLUMBA_MESSAGE_FAILED ? (enum columba_message_state)state
                                          : COLUMBA_MESSAGE_FAILED;
}

struct post post_read(sqlite3_stmt *statement)
{
    return (struct post){.number = column_number(statement, 0),
                         .conversation = column_id(statement, 1),
                         .id = column_id(statement, 2),
                         .state = column_state(statement, 3),
                         .version = column_number(statement, 4),
                         .row = column_bytes(statement, 5),
                         .failure = (enum columba_error_code)column_number(statement, 6),
                         .failure_text = column_bytes(statement, 7),
                         .gone_ms = column_number(statement, 8),
                         .is_countable = column_number(statement, 9) != 0,
                         .is_sealed = column_number(statement, 10) != 0};
}

bool post_take(struct database *database, sqlite3_stmt *statement, struct arena *arena,
               struct post *out_post)
{
    if (!database_row(database, statement)) {
        return false;
    }
    *out_post = post_read(statement);
    bool is_kept = arena_copy(arena, out_post->row, &out_post->row) == 0 &&
                   arena_copy(arena, out_post->failure_text, &out_post->failure_text) == 0;
    database_enough(statement);
    if (!is_kept) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    return is_kept;
}

bool post_row(struct columba_store *store, const struct post *post, struct arena *arena,
              struct message_history_row *out_row)
{
    enum columba_error error = row_parse(post->row, arena, out_row);
    if (error == ERR_NO_MEMORY) {
        database_fail(&store->database, error, error_text(error));
    }
    return error == COLUMBA_OK;
}

bool post_is_over(const struct columba_store *store, const struct post *post)
{
    return post->gone_ms > 0 && post->gone_ms <= client_unix_ms(store->client->core);
}

/* One that waits is read under an id that fits its sender, and shown without. */
static struct id id_to_open(const struct columba_store *store, const struct post *post,
                            const struct message_history_row *row)
{
    struct content content;
    if (!post_is_waiting(&post->id) || content_decode(row->content, &content) != COLUMBA_OK) {
        return post->id;
    }
    return message_id_make(content.created_at_ms, 0, &store->user_id);
}

/* What is encrypted for devices has a text if this one has read it. */
static void sealed_show(const struct columba_store *store, const struct post *post,
                        const struct message_history_row *row, struct columba_message *message)
{
    if (message->type == COLUMBA_TYPE_SECURE && message->problem == COLUMBA_ERROR_OK) {
        /* The type may be that of an edit, which the nodes can add to a plain message. */
        message->is_encrypted = secrecy_of(row, false) == SECRECY_ENCRYPTED;
        message->media_url = ""; /* it stands outside the ciphertext */
        message->body = "";
        message->body_bytes = 0;
        message->problem = COLUMBA_ERROR_WRONG_KEY;
        message->problem_text =
            "encrypted: it is older than this device's store, or this device has no key for it";
    } else if (store->is_secure) {
        call_message_vouch(message, post->is_sealed);
    }
}

bool post_open(struct columba_store *store, struct columba_future *page, const struct post *post,
               struct columba_stored_message *out)
{
    struct message_history_row row = {.is_undecided = true};
    arena_reset(&store->opening);
    (void)post_row(store, post, &store->opening, &row); /* what does not parse has a problem */
    row.message = id_to_open(store, post, &row);
    *out = (struct columba_stored_message){.number = post->number,
                                           .state = post->state,
                                           .is_moderated = row.is_deleted && row.is_moderated,
                                           .failure = post->failure,
                                           .failure_text = call_copy(page, post->failure_text)};
    if (out->failure_text == NULL ||
        !call_message_fill(page, &post->conversation, &row, &out->message)) {
        return false;
    }
    sealed_show(store, post, &row, &out->message);
    if (post_is_waiting(&post->id)) {
        out->message.id = (struct columba_id){{0}};
    } else if (post->is_sealed) { /* the content of a moved message has its first id's time */
        out->message.created_at_ms = message_id_unix_ms(&post->id);
    }
    return true;
}

bool post_show(struct columba_store *store, struct columba_future *page, const struct post *post,
               struct columba_stored_message *out)
{
    if (!post_open(store, page, post, out)) {
        return false;
    }
    thread_count(store, post, &out->message);
    if (store->is_secure) {
        wanted_show(&store->database, out);
    }
    return changes_show(store, page, out);
}

/* ---- words, for the search ---- */

/* False: its body is sealed with an application key that this client lacks. */
static bool words_put(struct columba_store *store, const struct post *post)
{
    struct columba_stored_message opened;
    bool lacks_key = false;
    struct columba_future *page = future_create(store->client);
    if (page == NULL || !post_open(store, page, post, &opened)) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else {
        const struct columba_message *message = &opened.message;
        search_index_put(&store->database, post->number,
                         slice_of(message->body, message->body_bytes));
        lacks_key =
            message->problem == COLUMBA_ERROR_WRONG_KEY && message->type != COLUMBA_TYPE_SECURE;
    }
    columba_future_destroy(page);
    return !lacks_key;
}

static void unindexed_remove(struct database *database, uint64_t number)
{
    database_do(database, "DELETE FROM unindexed WHERE number = ?1", VALUES(of_number(number)));
}

static void words_update(struct columba_store *store, const struct post *post)
{
    if (!store->is_searchable) {
        return;
    }
    if (words_put(store, post)) {
        unindexed_remove(&store->database, post->number);
    } else {
        database_do(&store->database, "INSERT OR IGNORE INTO unindexed VALUES (?1)",
                    VALUES(of_number(post->number)));
    }
}

static bool unindexed_take(struct columba_store *store, uint64_t after, struct post *out_post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE number ="
                                  " (SELECT min(number) FROM unindexed WHERE number > ?1)",
                                  VALUES(of_number(after))),
                     &store->scratch, out_post);
}

void posts_index(struct columba_store *store)
{
    for (struct post post = {.number = 0}; unindexed_take(store, post.number, &post);) {
        if (words_put(store, &post)) {
            unindexed_remove(&store->database, post.number);
        }
    }
}

/* ---- writing ---- */

static bool is_own(const struct columba_store *store, const struct message_history_row *row)
{
    struct content content;
    struct slice sender = row->deleted_sender;
    if (!row->is_deleted) {
        if (content_decode(row->content, &content) != COLUMBA_OK) {
            return message_id_is_of_sender(&row->message, &store->user_id);
        }
        sender = content.sender;
    }
    return slice_equal(sender, slice_of_text(store->user));
}

/* Empty: it is not known. */
static struct value sender_of(const struct message_history_row *row)
{
    struct content content;
    struct value sender = {.type = VALUE_TEXT, .bytes = row->deleted_sender};
    if (!row->is_deleted && content_decode(row->content, &content) == COLUMBA_OK) {
        sender.bytes = content.sender;
    }
    return sender;
}

enum secrecy secrecy_of(const struct message_history_row *row, bool is_sealed)
{
    struct content content;
    if (is_sealed) {
        return SECRECY_ENCRYPTED;
    }
    if (content_decode(row->content, &content) != COLUMBA_OK) {
        return SECRECY_NOTHING_SAID;
    }
    return content.type == COLUMBA_TYPE_SECURE ? SECRECY_ENCRYPTED : SECRECY_PLAIN;
}

static struct slice encoded(struct columba_store *store, const struct message_history_row *row)
{
    struct slice bytes = row_encode(row, &store->scratch);
    if (bytes.size == 0) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    return bytes;
}

static uint64_t gone_ms(const struct message_history_row *row)
{
    return row->is_deleted || post_is_waiting(&row->message) ? 0 : call_expiry(row);
}

/* The column `form`. */
enum post_form { POST_READABLE, POST_CIPHERTEXT, POST_TOMBSTONE };

static enum post_form form_of(const struct message_history_row *row, bool is_sealed)
{
    if (row->is_deleted) {
        return is_sealed ? POST_READABLE : POST_TOMBSTONE;
    }
    /* An opened reaction leaves only the outline of its message's ciphertext. */
    if (is_sealed && row->edited.size == 0 && secrecy_of(row, false) == SECRECY_ENCRYPTED) {
        return POST_CIPHERTEXT;
    }
    return encryption_of_content(row->content) == ENCRYPTION_END_TO_END ? POST_CIPHERTEXT
                                                                        : POST_READABLE;
}

static void post_classify(struct database *database, const struct post *post,
                          const struct message_history_row *row)
{
    const enum post_form form = form_of(row, post->is_sealed);
    struct file_address address;
    struct value file = {.type = VALUE_NULL};
    if (!row->is_deleted &&
        file_address_read(file_url_of_content(row->edited.size > 0 ? row->edited : row->content),
                          &address)) {
        file = of_bytes(slice_of(&address.key, sizeof(address.key)));
    }
    database_do(database,
                "UPDATE message SET form = ?2, file = ?3"
                " WHERE number = ?1 AND (form, file) IS NOT (?2, ?3)",
                VALUES(of_number(post->number), of_number(form), file));
    const bool is_unsent = post->state == COLUMBA_MESSAGE_QUEUED ||
                           post->state == COLUMBA_MESSAGE_SENDING ||
                           post->state == COLUMBA_MESSAGE_FAILED;
    if (!is_unsent && (post->is_sealed || form == POST_CIPHERTEXT)) {
        encryption_note_evidence(database, &post->conversation,
                                 post->is_sealed ? EVIDENCE_DECRYPTED : EVIDENCE_CIPHERTEXT);
    }
}

void posts_classify(struct columba_store *store)
{
    struct database *database = &store->database;
    struct message_history_row row;
    if (database_do(database, "UPDATE owner SET has_forms = 1 WHERE NOT has_forms", NO_VALUES) ==
        0) {
        return;
    }
    sqlite3_stmt *next =
        database_ask(database, "SELECT" POST_COLUMNS "FROM message ORDER BY number", NO_VALUES);
    while (database_row(database, next)) {
        const struct post post = post_read(next);
        arena_reset(&store->scratch);
        if (post_row(store, &post, &store->scratch, &row)) {
            post_classify(database, &post, &row);
        }
    }
    database_enough(next);
}

/* The session's events are asked for at any age, so that both sides learn of a loss. */
static void ciphertext_want(struct columba_store *store, const struct post *post,
                            const struct message_history_row *row)
{
    const uint64_t now_ms = client_unix_ms(store->client->core);
    if (message_id_unix_ms(&post->id) + RESEND_WINDOW_MS > now_ms) {
        wanted_add(store, post->number, row->edit_number);
    }
}

static void post_insert(struct columba_store *store, const struct id *conversation,
                        const struct message_history_row *row, bool is_sealed)
{
    bool own = is_own(store, row);
    struct id parent;
    struct post post = {.conversation = *conversation,
                        .id = row->message,
                        .state = own ? COLUMBA_MESSAGE_STORED : COLUMBA_MESSAGE_RECEIVED,
                        .row = encoded(store, row),
                        .is_sealed = is_sealed};
    database_do(&store->database,
                "INSERT INTO message (conversation, id, state, countable, row, gone_ms, is_sealed,"
                " sender, is_undecided, reply_to, is_hidden) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7,"
                " ?8, ?9, ?10," HIDDEN_AS_BLOCKED("?8", "?1") ")",
                VALUES(of_id(conversation), of_id(&row->message), of_number(post.state),
                       of_number(!own && !row->is_deleted), of_bytes(post.row),
                       of_number(gone_ms(row)), of_number(is_sealed), sender_of(row),
                       of_number(row->is_undecided), thread_parent(row, &parent)));
    post.number = (uint64_t)sqlite3_last_insert_rowid(store->database.handle);
    post_classify(&store->database, &post, row);
    sharing_note(store, &post, row);
    if (form_of(row, is_sealed) == POST_CIPHERTEXT) {
        ciphertext_want(store, &post, row);
    }
    conversation_heard(store, conversation, secrecy_of(row, is_sealed));
    words_update(store, &post);
}

static bool post_update(struct columba_store *store, const struct post *post,
                        const struct message_history_row *row, bool is_sealed)
{
    struct post now = *post;
    struct id parent;
    now.id = row->message;
    now.row = encoded(store, row);
    now.is_sealed = is_sealed;
    if (slice_equal(now.row, post->row) && id_equal(&now.id, &post->id) &&
        is_sealed == post->is_sealed) {
        return false;
    }
    database_do(&store->database,
                "UPDATE message SET row = ?2, countable = ?3, id = ?4, gone_ms = ?5,"
                " is_sealed = ?6, version = version + 1, sender = ?7, is_undecided = ?8,"
                " reply_to = coalesce((SELECT id FROM message AS p WHERE ?10"
                " AND p.number = message.parent), ?9),"
                " is_hidden = (is_hidden & 1) |" HIDDEN_AS_BLOCKED(
                    "?7", "message.conversation") "WHERE number = ?1",
                VALUES(of_number(post->number), of_bytes(now.row),
                       of_number(!is_own(store, row) && !row->is_deleted), of_id(&now.id),
                       of_number(gone_ms(row)), of_number(is_sealed), sender_of(row),
                       of_number(row->is_undecided), thread_parent(row, &parent),
                       of_number(post_is_waiting(&now.id))));
    post_classify(&store->database, &now, row);
    sharing_note(store, &now, row);
    if (form_of(row, is_sealed) == POST_CIPHERTEXT) {
        ciphertext_want(store, &now, row);
    } else if (store->is_secure) {
        wanted_settle(&store->database, now.number, row);
    }
    conversation_heard(store, &post->conversation, secrecy_of(row, is_sealed));
    words_update(store, &now);
    return true;
}

bool post_find(struct columba_store *store, const struct id *conversation, const struct id *id,
               struct post *out_post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS
                                  "FROM message WHERE conversation = ?1 AND id = ?2",
                                  VALUES(of_id(conversation), of_id(id))),
                     &store->scratch, out_post);
}

struct slice post_proof(struct columba_store *store, const struct id *conversation,
                        const struct id *id, struct arena *arena)
{
    struct post post;
    struct message_history_row row;
    sqlite3_stmt *statement = database_ask(
        &store->database, "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1 AND id = ?2",
        VALUES(of_id(conversation), of_id(id)));
    if (!post_take(&store->database, statement, arena, &post) || !post.is_sealed ||
        !post_row(store, &post, arena, &row)) {
        return slice_of(NULL, 0);
    }
    return row.proof;
}

/* A text that is written here gets its retention when it leaves, with each attempt. */
static void retention_take(struct message_history_row *row, uint32_t retention_s)
{
    if (!row->is_deleted && retention_s > 0 &&
        (row->lifetime_s == 0 || retention_s < row->lifetime_s)) {
        row->lifetime_s = retention_s;
    }
}

/* A deletion that nobody has signed gives way to the text, and to nothing else that is opened. */
static bool deletion_stands(const struct post *post, const struct message_history_row *row,
                            bool is_opened)
{
    return !row->is_deleted && (post->is_sealed || !is_opened || !row_is_opened(row));
}

/* An id has only 32 bits of its sender: whoever chooses their name finds one that it fits too.
 * Beside a mere reaction the sender is the nodes' word, and accuses nobody. */
static bool is_anothers(const struct message_history_row *opened,
                        const struct message_history_row *row)
{
    const bool is_signed = row_is_opened(row) || row->edited.size > 0;
    return is_signed && row_is_opened(opened) &&
           !slice_equal(sender_of(opened).bytes, sender_of(row).bytes);
}

/* It takes the id of a lost message, so that the nodes accept the deletion (forgotten.c). */
static bool is_placeholder(const struct message_history_row *row)
{
    struct content content;
    return content_decode(row->content, &content) == COLUMBA_OK && content.body.size == 0 &&
           content.media_url.size == 0;
}

/* What this device has opened, against what it had opened before. False: nothing of it counts. */
static bool opened_fits(struct columba_store *store, const struct post *post,
                        const struct message_history_row *older,
                        const struct message_history_row *row)
{
    const struct slice sender = sender_of(row).bytes;
    const bool is_foreign = sender.size > 0 && is_anothers(older, row);
    /* A message that was deleted in flight comes back without its text (unsent.c). */
    const bool has_second_text =
        row_contradicts(older, row) && !is_placeholder(row) &&
        !(is_own(store, row) && changes_removal(&store->database, post->number).deletes);
    if (store->secure != NULL && (is_foreign || has_second_text)) {
        secure_note_second_text(store->secure, &post->conversation, &row->message, sender);
    }
    return !is_foreign;
}

bool post_put(struct columba_store *store, const struct id *conversation,
              const struct message_history_row *row, enum row_origin origin)
{
    struct post post;
    bool is_opened = origin == ROW_OPENED;
    if (post_is_waiting(&row->message)) {
        return false; /* no node has such an id: it would write what this device then sends */
    }
    if (!post_find(store, conversation, &row->message, &post)) {
        if (clear_covers(&store->database, conversation, &row->message, is_opened)) {
            return false;
        }
        post_insert(store, conversation, row, is_opened);
        return true;
    }
    changes_told(&store->database, post.number);
    bool is_sealed = post.is_sealed || is_opened;
    struct message_history_row older, merged = *row;
    if (post_row(store, &post, &store->scratch, &older)) {
        if (older.is_deleted && deletion_stands(&post, row, is_opened)) {
            return false;
        }
        if (is_opened && post.is_sealed && !opened_fits(store, &post, &older, row)) {
            return false;
        }
        if (!is_sealed) {
            merged = row_merge_told(&older, row);
        } else if (row->is_deleted && secure_allows_moderation(store->secure)) {
            merged = (struct message_history_row){.message = row->message,
                                                  .is_deleted = true,
                                                  .is_moderated = row->is_moderated,
                                                  .deleted_sender = row->deleted_sender};
        } else if ((!post.is_sealed && !row_distrust(&older, row, &store->scratch, &older)) ||
                   !row_merge_opened(&older, row, is_opened, &store->scratch, &merged)) {
            database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
            return false;
        }
    }
    if (is_opened && row_is_opened(row) && is_own(store, row)) {
        retention_take(&merged, row->lifetime_s);
    }
    bool is_changed = post_update(store, &post, &merged, is_sealed);
    if (!is_opened && !merged.is_deleted && row->edit_number > merged.edit_number && is_sealed &&
        encryption_of_content(row->edited) == ENCRYPTION_END_TO_END) {
        wanted_add(store, post.number, row->edit_number);
    }
    /* A plain row is the nodes' now, and must never be sent. A sealed one stays ours, and has
     * arrived only if its text comes back: else the next message would not name it. */
    const bool has_arrived = !post.is_sealed || (is_opened && row_is_opened(row));
    if (has_arrived &&
        (post.state == COLUMBA_MESSAGE_QUEUED || post.state == COLUMBA_MESSAGE_SENDING ||
         post.state == COLUMBA_MESSAGE_FAILED)) {
        post_state(store, post.number, COLUMBA_MESSAGE_STORED, NULL);
    }
    return is_changed;
}

uint64_t post_queue(struct columba_store *store, const struct id *conversation,
                    struct slice content)
{
    struct post post = {.conversation = *conversation,
                        .state = COLUMBA_MESSAGE_QUEUED,
                        .is_sealed = conversation_encrypts(store, conversation)};
    arena_reset(&store->scratch);
    database_do(&store->database,
                "INSERT INTO message (conversation, id, state, countable, row)"
                " VALUES (?1, x'', ?2, 0, x'')",
                VALUES(of_id(conversation), of_number(post.state)));
    post.number = (uint64_t)sqlite3_last_insert_rowid(store->database.handle);
    struct id id = post_waiting_id(post.number);
    post_rewrite(store, &post, &id, content);
    return post.number;
}

void post_rewrite(struct columba_store *store, const struct post *post, const struct id *id,
                  struct slice content)
{
    post_update(store, post, &(struct message_history_row){.message = *id, .content = content},
                post->is_sealed);
}

void post_remove(struct columba_store *store, const struct post *post)
{
    if (post->state == COLUMBA_MESSAGE_QUEUED || post->state == COLUMBA_MESSAGE_SENDING ||
        post->state == COLUMBA_MESSAGE_FAILED) {
        cache_cancel_deferred(&store->database, post->number);
    }
    database_do(&store->database, "DELETE FROM message WHERE number = ?1",
                VALUES(of_number(post->number)));
    database_do(&store->database, "DELETE FROM change WHERE post = ?1",
                VALUES(of_number(post->number)));
}

/* Into the scratch memory. */
bool post_of_number(struct columba_store *store, uint64_t number, struct post *out_post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE number = ?1",
                                  VALUES(of_number(number))),
                     &store->scratch, out_post);
}

void post_retain(struct columba_store *store, uint64_t number, uint32_t retention_s)
{
    struct message_history_row row;
    struct post post;
    if (retention_s > 0 && post_of_number(store, number, &post) &&
        post_row(store, &post, &store->scratch, &row)) {
        retention_take(&row, retention_s);
        post_update(store, &post, &row, post.is_sealed);
    }
}

void post_leave(struct columba_store *store, const struct post *post)
{
    if (post->is_countable) {
        conversation_uncount(&store->database, &post->conversation, &post->id);
    }
    post_remove(store, post);
}

/* A hiding comes back from the nodes: it keeps its turn. */
void post_unsave(struct database *database, const struct id *conversation, const struct id *id,
                 bool is_hidden)
{
    database_do(database,
                "REPLACE INTO unsaved (conversation, id, is_hidden) SELECT ?1, ?2, ?3 FROM archive"
                " WHERE NOT (?3 AND EXISTS (SELECT 1 FROM unsaved"
                " WHERE conversation = ?1 AND id = ?2 AND is_hidden))",
                VALUES(of_id(conversation), of_id(id), of_number(is_hidden)));
}

void post_erase(struct columba_store *store, const struct post *post)
{
    const struct message_history_row tombstone = {
        .message = post->id, .is_deleted = true, .deleted_sender = slice_of_text(ERASED_SENDER)};
    post_update(store, post, &tombstone, post->is_sealed);
}

void post_delete(struct columba_store *store, uint64_t number)
{
    struct post post;
    if (post_of_number(store, number, &post)) {
        struct message_history_row row;
        uint8_t name[COLUMBA_NAME_MAX_BYTES]; /* post_put resets the scratch memory */
        struct slice sender = slice_of_text(store->user);
        if (post.state == COLUMBA_MESSAGE_RECEIVED &&
            post_row(store, &post, &store->scratch, &row)) {
            struct writer copy = writer_of(name, sizeof(name));
            writer_bytes(&copy, sender_of(&row).bytes);
            sender = writer_done(&copy);
        }
        if (post.is_countable) { /* the deletion's event will be no news, and uncount nothing */
            conversation_uncount(&store->database, &post.conversation, &post.id);
        }
        post_put(store, &post.conversation,
                 &(struct message_history_row){
                     .message = post.id, .is_deleted = true, .deleted_sender = sender},
                 post.is_sealed ? ROW_OPENED : ROW_OF_NODES);
    }
}

bool post_hide(struct columba_store *store, const struct id *conversation, const struct id *id,
               bool is_signed)
{
    struct post post;
    if (is_signed) {
        post_unsave(&store->database, conversation, id, true);
    }
    /* No node has a message that waits. */
    bool is_here = !post_is_waiting(id) && post_find(store, conversation, id, &post);
    if (is_here && (is_signed || !post.is_sealed) &&
        !changes_defer_hiding(&store->database, &post)) {
        post_leave(store, &post);
    }
    return is_here;
}

void post_forget(struct columba_store *store, uint64_t number)
{
    struct post post;
    if (post_of_number(store, number, &post)) {
        post_hide(store, &post.conversation, &post.id, post.is_sealed);
    }
}

void post_state(struct columba_store *store, uint64_t number, enum columba_message_state state,
                const struct columba_error_info *failure)
{
    database_do(&store->database,
                "UPDATE message SET state = ?2, failure = ?3, failure_text = ?4,"
                " version = version + 1 WHERE number = ?1 AND state NOT IN (0, 3)",
                VALUES(of_number(number), of_number(state),
                       of_number(failure != NULL ? failure->code : 0),
                       of_text(failure != NULL ? failure->text : "")));
}
