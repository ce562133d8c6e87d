/* Reporting a message by its number in the store. */
#include "client/include/columba_report.h"
#include "client/secure/reports/evidence.h"
#include "client/store/internal.h"
#include "proto/content.h"

struct reported {
    struct message_history_row row;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
};

/* `out` is zeroed. */
static void name_copy(struct slice name, char out[COLUMBA_NAME_MAX_BYTES + 1])
{
    struct writer writer = writer_of((uint8_t *)out, COLUMBA_NAME_MAX_BYTES);
    writer_bytes(&writer, name);
}

/* Inside a transaction. False: there is no such message. */
static bool message_read(struct columba_store *store, uint64_t number, struct reported *reported)
{
    struct post post;
    struct content content;
    if (!post_of_number(store, number, &post) || post_is_over(store, &post)) {
        return false;
    }
    if (!post_row(store, &post, &store->scratch, &reported->row)) {
        return false;
    }
    const bool has_content = content_decode(reported->row.content, &content) == COLUMBA_OK;
    name_copy(has_content ? content.sender : reported->row.deleted_sender, reported->sender);
    sqlite3_stmt *name =
        database_ask(&store->database, "SELECT name FROM conversation WHERE id = ?1",
                     VALUES(of_id(&post.conversation)));
    if (database_row(&store->database, name)) {
        name_copy(column_bytes(name, 0), reported->conversation);
    }
    database_enough(name);
    return true;
}

static struct columba_future *evidence_take(struct columba_store *store, uint64_t number,
                                            struct reported *reported)
{
    struct columba_future *future = call_begin_own(store == NULL ? NULL : store->client, NULL);
    if (store == NULL || !call_is_begun(future)) {
        return call_end(future);
    }
    database_begin(&store->database, DATABASE_READ);
    const bool is_found = message_read(store, number, reported);
    if (database_end(&store->database) != COLUMBA_OK) {
        future_refuse(future, store->database.error, "%s", store->database.text);
    } else if (!is_found) {
        future_refuse(future, ERR_NOT_FOUND, "the store has no message with this number");
    } else if (post_is_waiting(&reported->row.message)) {
        future_refuse(future, ERR_INVALID, "the message has not been sent yet");
    } else {
        evidence_deliver(future, store->secure, &reported->row);
    }
    return call_end(future);
}

struct columba_future *columba_store_evidence(struct columba_store *store, uint64_t number)
{
    struct reported reported = {0};
    return evidence_take(store, number, &reported);
}

struct columba_future *columba_store_report(struct columba_store *store, uint64_t number,
                                            const char *reason, const char *evidence,
                                            const struct columba_call *call)
{
    struct reported reported = {0};
    struct columba_future *taken = evidence_take(store, number, &reported);
    if (store == NULL || columba_future_evidence(taken) == NULL) {
        return taken;
    }
    const struct columba_report_new report = {
        .from = store->user,
        .conversation = reported.conversation,
        .message = id_out(&reported.row.message),
        .user = reported.sender[0] != '\0' ? reported.sender : NULL,
        .reason = reason,
        .evidence = evidence != NULL ? evidence : columba_future_evidence(taken)};
    struct columba_future *future = columba_report(store->client, &report, call);
    columba_future_destroy(taken);
    return future;
}
