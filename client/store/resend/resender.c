#include "client/store/resend/resender.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/secure/job.h"
#include "client/store/archive/archive_file.h"
#include "client/store/archive/opened.h"
#include "client/store/resend/sharing.h"
#include "client/store/resend/wanted.h"
#include "client/store/row.h"
#include "proto/content.h"

/* An archive or a catch-up may be about to bring the texts, but must not hold them up for ever. */
#define ARCHIVE_WAIT_MS ((uint64_t)60000)
#define ARCHIVE_POLL_MS ((uint64_t)1000)
#define PAGE_ROWS ((uint32_t)64)
/* Rounds that are repeated for a row that should soon succeed: about a minute. */
#define PATIENCE_ROUNDS ((uint32_t)8)

/* One pass over the mailbox and the due requests. */
struct resend_round {
    struct columba_future *page; /* of the mailbox */
    size_t next_row;
    bool has_failed; /* the round is repeated later */
    /* Of the row, or the batch, that is in flight. */
    struct mail_place place;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    struct resend_answer answer;
    struct wanted_batch batch;
    struct arena arena;
};

static void row_next(struct resender *resender);
static void batch_next(struct resender *resender);

static uint64_t now_ms_of(const struct columba_store *store)
{
    return client_unix_ms(store->client->core);
}

static void round_drop(struct resender *resender)
{
    struct resend_round *round = resender->round;
    columba_future_destroy(resender->asking);
    resender->asking = nullptr;
    if (round != nullptr) {
        columba_future_destroy(round->page);
        arena_clear(&round->arena);
        free(round);
        resender->round = nullptr;
    }
}

static void round_fail(struct resender *resender)
{
    round_drop(resender);
    resender->has_mail = true;
    retry_later(&resender->retry);
}

static void request_wait(struct resender *resender, struct columba_future *future,
                         columba_callback callback)
{
    COLUMBA_ASSERT(resender->asking == nullptr);
    resender->asking = future;
    if (future == nullptr) {
        round_fail(resender);
    } else {
        columba_future_set_callback(future, callback, resender);
    }
}

/* Destroys the future. False: the client has gone. A failure that passes spoils the round, but does
 * not hold up its other rows. */
static bool request_end(struct resender *resender, struct columba_future *future)
{
    const bool is_gone = future->client == nullptr;
    resender->round->has_failed |= failure_passes(&future->error);
    resender->asking = nullptr;
    columba_future_destroy(future);
    return !is_gone;
}

static void notice_tell(const struct resender *resender, const char *user, const char *what,
                        const char *conversation, const char *why)
{
    char text[COLUMBA_NAME_MAX_BYTES + 300];
    (void)snprintf(text, sizeof(text), "%s in %s: %s", what, conversation, why);
    secure_notice_add(resender->retry.store->secure, user, text);
    store_changed(resender->retry.store);
}

static const char *refusal_text(enum resend_verdict verdict)
{
    return verdict == RESEND_TOO_OLD ? "it is over 14 days old"
                                     : "the device that sent it is gone, or no longer has it";
}

static bool asker_is_us(const struct resender *resender)
{
    return slice_equal(slice_of(resender->round->place.asker, ROSTER_KEY_BYTES),
                       mls_identity_signature_key(resender->retry.store->secure->device->identity));
}

static void row_removed(struct columba_future *future, void *user)
{
    if (request_end(user, future)) {
        row_next(user);
    }
}

/* The row that was read last. Returns true, as a request is then in flight. */
static bool row_remove(struct resender *resender)
{
    const struct columba_store *store = resender->retry.store;
    const struct resend_round *round = resender->round;
    const struct columba_row *row = &columba_future_rows(round->page)->rows[round->next_row - 1];
    const struct columba_row_write write = {.table = SHARING_RESENDS,
                                            .partition = store->user,
                                            .partition_bytes = strlen(store->user),
                                            .row = row->row,
                                            .row_bytes = row->row_bytes};
    request_wait(resender, columba_row_delete(store->client, &write, nullptr), row_removed);
    return true;
}

/* Inside a transaction: the row's message, in the scratch memory, and the conversation's name. */
static bool message_find(struct resender *resender, struct post *out_post,
                         struct message_history_row *out_row)
{
    struct columba_store *store = resender->retry.store;
    struct resend_round *round = resender->round;
    sqlite3_stmt *row = database_ask(&store->database,
                                     "SELECT name FROM conversation WHERE id = ?1 AND NOT has_left",
                                     VALUES(of_id(&round->place.conversation)));
    (void)snprintf(round->conversation, sizeof(round->conversation), "%s",
                   database_row(&store->database, row) ? (const char *)sqlite3_column_text(row, 0)
                                                       : "");
    database_enough(row);
    return post_find(store, &round->place.conversation, &round->place.message, out_post) &&
           post_row(store, out_post, &store->scratch, out_row);
}

/* ---- another device's request ---- */

/* A receipt is a position, so one for a later message covers this one too. */
static void debt_note(struct resender *resender, bool is_owed)
{
    struct columba_store *store = resender->retry.store;
    const struct mail_place *place = &resender->round->place;
    if (strcmp(resender->round->user, store->user) == 0) {
        return;
    }
    database_begin(&store->database, DATABASE_WRITE);
    if (database_do(
            &store->database,
            "UPDATE message SET is_owed = ?3, version = version + 1"
            " WHERE conversation = ?1 AND id = ?2 AND is_owed != ?3",
            VALUES(of_id(&place->conversation), of_id(&place->message), of_number(is_owed))) > 0) {
        store_changed(store);
    }
    resender->round->has_failed |= database_end(&store->database) != COLUMBA_OK;
}

static void approval_await(struct resender *resender)
{
    struct columba_store *store = resender->retry.store;
    struct resend_round *round = resender->round;
    struct database *database = &store->database;
    const struct value *values =
        VALUES(of_bytes(slice_of(round->place.asker, ROSTER_KEY_BYTES)), of_text(round->user),
               of_number(message_id_unix_ms(&round->place.message)));
    database_begin(database, DATABASE_WRITE);
    database_do(database, "DELETE FROM approval WHERE held_ms < ?1",
                VALUES(of_number(now_ms_of(store) - (RESEND_REQUEST_LIFETIME_S * 1000ULL))));
    if (database_do(database,
                    "UPDATE approval SET held_ms = max(held_ms, ?3) WHERE key = ?1 AND user = ?2",
                    values) == 0) {
        database_do(database, "INSERT INTO approval (key, user, held_ms) VALUES (?1, ?2, ?3)",
                    values);
        notice_tell(resender, round->user, "has a new device, which asks for your earlier messages",
                    round->conversation,
                    "it gets those of the last 14 days, in all conversations, only if you approve");
    }
    round->has_failed |= database_end(database) != COLUMBA_OK;
}

static void request_judged(struct columba_future *future, void *user)
{
    struct resender *resender = user;
    const struct resend_round *round = resender->round;
    const enum resend_verdict verdict = (enum resend_verdict)future->stamp;
    const bool is_done = future->error.code == COLUMBA_ERROR_OK;
    if (!request_end(resender, future)) {
        return;
    }
    if (is_done && verdict != RESEND_NOT_OWED && verdict != RESEND_UNANSWERED) {
        debt_note(resender, verdict != RESEND_COPY);
    }
    if (is_done && verdict == RESEND_NEEDS_APPROVAL) {
        approval_await(resender);
    } else if (is_done && verdict == RESEND_NEEDS_ADMISSION) { /* admission.c is at it */
        resender->round->has_failed |= resender->retry.failures < PATIENCE_ROUNDS;
    } else if (is_done && (verdict == RESEND_GONE || verdict == RESEND_TOO_OLD) &&
               !asker_is_us(resender)) {
        notice_tell(resender, round->user,
                    "has a device that lacks a message of yours, which cannot be sent again,",
                    round->conversation, refusal_text(verdict));
    }
    row_next(resender);
}

enum approval { APPROVAL_UNKNOWN, APPROVAL_AWAITED, APPROVAL_GIVEN };

/* A key that was no reader of one message was none of the earlier ones either. */
static enum approval approval_of(struct database *database, const struct resend_request *request)
{
    sqlite3_stmt *row = database_ask(
        database, "SELECT is_given, held_ms FROM approval WHERE key = ?1 AND user = ?2",
        VALUES(of_bytes(slice_of(request->place.asker, ROSTER_KEY_BYTES)), of_text(request->user)));
    const bool is_found = database_row(database, row);
    const bool is_given = is_found && column_number(row, 0) != 0;
    const bool is_held = is_found && !request->has_text &&
                         message_id_unix_ms(&request->place.message) <= column_number(row, 1);
    database_enough(row);
    if (is_given) {
        return APPROVAL_GIVEN;
    }
    return is_held ? APPROVAL_AWAITED : APPROVAL_UNKNOWN;
}

/* A message that the store lacks may be known to another device of the user, or not have come yet.
 * Anybody can write rows that never expire, so all others are removed. */
static bool is_hopeless(const struct resender *resender)
{
    const struct columba_store *store = resender->retry.store;
    const struct inbox *inbox = &store->inbox;
    const uint64_t sent_ms = message_id_unix_ms(&resender->round->place.message);
    const uint64_t span_ms = RESEND_WINDOW_MS + (RESEND_REQUEST_LIFETIME_S * 1000ULL);
    const bool knows_all = inbox->reading == nullptr && !inbox->is_old && !inbox->has_cursor;
    return (resender->round->conversation[0] == '\0' && knows_all) ||
           sent_ms + span_ms < now_ms_of(store) || sent_ms > now_ms_of(store) + span_ms;
}

/* False: nothing is in flight for it. */
static bool request_begin(struct resender *resender, struct slice value)
{
    struct columba_store *store = resender->retry.store;
    struct resend_round *round = resender->round;
    struct resend_request request;
    struct message_history_row row;
    struct post post;
    if (!resend_request_read(store->secure->device, &round->place, value, &request)) {
        return row_remove(resender);
    }
    memcpy(round->user, request.user, sizeof(round->user));
    database_begin(&store->database, DATABASE_READ);
    const enum approval approval = approval_of(&store->database, &request);
    const bool is_found = message_find(resender, &post, &row);
    const bool is_withdrawn = is_found && (row.is_deleted || post_is_over(store, &post) ||
                                           changes_removal(&store->database, post.number).deletes);
    if (database_end(&store->database) != COLUMBA_OK) {
        round->has_failed = true;
        return false;
    }
    if (is_withdrawn || (!is_found && is_hopeless(resender))) {
        return row_remove(resender);
    }
    if (approval == APPROVAL_AWAITED) {
        debt_note(resender, true);
    }
    if (approval == APPROVAL_AWAITED || round->conversation[0] == '\0') {
        return false;
    }
    const bool has_text =
        is_found && post.is_sealed && post.state != COLUMBA_MESSAGE_RECEIVED && row_is_opened(&row);
    request_wait(resender,
                 resend_answer(store->secure, round->conversation, &request,
                               has_text ? &row : nullptr, approval == APPROVAL_GIVEN),
                 request_judged);
    return true;
}

/* ---- an answer for this device ---- */

/* Inside a transaction. The message may have been deleted while the answer was checked. */
static void answer_apply(struct resender *resender)
{
    struct columba_store *store = resender->retry.store;
    const struct resend_round *round = resender->round;
    const struct mail_place *place = &round->place;
    struct message_history_row copy = round->answer.row;
    struct message_history_row stored;
    struct post post;
    if (!message_find(resender, &post, &stored) || stored.is_deleted) {
        return;
    }
    if (round->answer.verdict == RESEND_NOT_OWED) {
        wanted_give_up(&store->database, post.number, WANTED_FAILED); /* nothing is lost */
    } else if (round->answer.verdict != RESEND_COPY) {
        wanted_give_up(&store->database, post.number, WANTED_FAILED);
        notice_tell(resender, round->user, "cannot send a message again that this device lacks",
                    round->conversation, refusal_text(round->answer.verdict));
    } else if (copy.content.size == 0) {
        opened_change_put(store,
                          &(struct wrapped_change){.kind = TEXT_EDIT,
                                                   .conversation = place->conversation,
                                                   .message = place->message,
                                                   .sender = slice_of_text(round->user),
                                                   .body = copy.edited,
                                                   .proof = copy.edit_proof},
                          copy.edit_number);
    } else {
        copy.message = place->message;
        if (!post.is_sealed || !row_is_opened(&stored)) {
            wanted_hasten(&store->database, post.number); /* for an edit that did not fit */
        }
        database_do(&store->database, /* no session has delivered it to the application */
                    "UPDATE message SET incoming = 1 WHERE number = ?1 AND incoming = 0"
                    " AND (SELECT was_unread FROM wanted WHERE number = ?1)",
                    VALUES(of_number(post.number)));
        opened_copy_put(store, &place->conversation, &stored, copy,
                        secure_allows_moderation(store->secure));
    }
    conversation_touch(&store->database, &place->conversation);
    store_changed(store);
}

static void answer_verified(struct columba_future *future, void *user)
{
    struct resender *resender = user;
    struct columba_store *store = resender->retry.store;
    const bool is_done = future->error.code == COLUMBA_ERROR_OK;
    const bool is_good = is_done && future->stamp != 0;
    if (!request_end(resender, future)) {
        return;
    }
    if (is_good) {
        database_begin(&store->database, DATABASE_MAKE_SURE);
        answer_apply(resender);
        if (database_end(&store->database) != COLUMBA_OK) {
            store_file_trouble(store);
            round_fail(resender);
            return;
        }
        markers_release(store);
    }
    if (!is_done || !row_remove(resender)) {
        row_next(resender);
    }
}

/* False: nothing is in flight for it. */
static bool answer_begin(struct resender *resender, struct slice value)
{
    struct columba_store *store = resender->retry.store;
    struct resend_round *round = resender->round;
    uint8_t secret[RESEND_SECRET_BYTES];
    struct message_history_row row;
    struct content content;
    struct post post;
    if (!asker_is_us(resender)) {
        return !secure_lists_key(store->secure, slice_of(round->place.asker, ROSTER_KEY_BYTES)) &&
               row_remove(resender);
    }
    database_begin(&store->database, DATABASE_READ);
    const bool is_wanted = message_find(resender, &post, &row) &&
                           content_decode(row.content, &content) == COLUMBA_OK &&
                           wanted_secret(&store->database, post.number, secret);
    enum columba_error error = database_end(&store->database);
    arena_reset(&round->arena);
    if (error == COLUMBA_OK) {
        error = is_wanted ? resend_answer_read(value, secret, &round->arena, &round->answer)
                          : ERR_WRONG_KEY;
    }
    sodium_memzero(secret, sizeof(secret));
    if (error == COLUMBA_OK) {
        (void)snprintf(round->user, sizeof(round->user), "%.*s", (int)content.sender.size,
                       (const char *)content.sender.data);
        request_wait(resender,
                     resend_verify(store->secure, &round->place, round->user, &round->answer),
                     answer_verified);
        return true;
    }
    round->has_failed |= error != ERR_WRONG_KEY;
    return error == ERR_WRONG_KEY && row_remove(resender);
}

/* ---- the mailbox ---- */

static void page_came(struct columba_future *future, void *user)
{
    struct resender *resender = user;
    resender->asking = nullptr;
    columba_future_destroy(resender->round->page);
    resender->round->page = future;
    resender->round->next_row = 0;
    if (future->client == nullptr) {
        return;
    }
    if (future->error.code == COLUMBA_ERROR_OK) {
        row_next(resender);
    } else { /* nodes of 0.6.0 refuse the table */
        (failure_passes(&future->error) ? round_fail : batch_next)(resender);
    }
}

static void page_ask(struct resender *resender, const void *cursor, size_t cursor_bytes)
{
    const struct columba_store *store = resender->retry.store;
    const struct columba_row_range range = {.table = SHARING_RESENDS,
                                            .partition = store->user,
                                            .partition_bytes = strlen(store->user),
                                            .cursor = cursor,
                                            .cursor_bytes = cursor_bytes,
                                            .limit = PAGE_ROWS};
    request_wait(resender, columba_row_scan(store->client, &range, nullptr), page_came);
}

bool store_is_caught_up(const struct columba_store *store)
{
    return store->follower.is_complete && store->reconcile.is_done && !store->is_stopped &&
           secure_standing(store->secure) == STANDING_LINKED;
}

static void row_next(struct resender *resender)
{
    struct resend_round *round = resender->round;
    const struct columba_row_page *page = columba_future_rows(round->page);
    if (!store_is_caught_up(resender->retry.store)) {
        round_fail(resender);
        return;
    }
    while (round->next_row < page->row_count) {
        const struct columba_row *row = &page->rows[round->next_row++];
        const bool is_mail = mail_place_read(slice_of(row->row, row->row_bytes), &round->place);
        if (is_mail ? (round->place.kind == MAIL_REQUEST ? request_begin : answer_begin)(
                          resender, column_of(row, MAILBOX_COLUMN))
                    : row_remove(resender)) {
            return;
        }
    }
    if (page->more) {
        page_ask(resender, page->next, page->next_bytes);
    } else if (round->has_failed && resender->retry.failures < PATIENCE_ROUNDS) {
        round_fail(resender); /* before a request is given up whose answer may be there */
    } else {
        batch_next(resender);
    }
}

/* ---- this device's requests ---- */

static void batch_asked(struct columba_future *future, void *user)
{
    struct resender *resender = user;
    struct columba_store *store = resender->retry.store;
    const struct wanted_batch *batch = &resender->round->batch;
    const bool has_left = future->error.code == COLUMBA_ERROR_NOT_A_MEMBER;
    const uint64_t not_owed = future->stamp;
    if (!request_end(resender, future)) {
        return;
    }
    database_begin(&store->database, DATABASE_WRITE);
    for (size_t i = 0; i < batch->count; i++) {
        if (has_left || (not_owed >> i & 1) != 0) {
            wanted_give_up(&store->database, batch->numbers[i],
                           has_left && batch->wants[i].was_delivered ? WANTED_FAILED
                                                                     : WANTED_NOT_OWED);
            store_changed(store);
        }
    }
    (database_end(&store->database) == COLUMBA_OK ? batch_next : round_fail)(resender);
}

/* Inside a transaction: how long until a request is to be written. UINT64_MAX: there is none. */
static uint64_t request_delay_ms(struct columba_store *store)
{
    const uint64_t due_ms = wanted_next_due_ms(&store->database);
    const uint64_t now_ms = now_ms_of(store);
    if (due_ms == 0 || due_ms > now_ms) {
        return due_ms == 0 ? UINT64_MAX : due_ms - now_ms;
    }
    const struct archive_state archive = archive_file_state(&store->database);
    const bool is_busy = archive.is_loading || archive.recovery == RECOVERY_BEGUN ||
                         archive_file_last_checkpoint(&store->database) != 0;
    return is_busy && due_ms + ARCHIVE_WAIT_MS > now_ms ? ARCHIVE_POLL_MS : 0;
}

static void round_end(struct resender *resender)
{
    if (resender->round->has_failed) {
        round_fail(resender);
        return;
    }
    round_drop(resender);
    resender->retry.failures = 0;
    resender_wake(resender->retry.store);
}

static void batch_next(struct resender *resender)
{
    struct columba_store *store = resender->retry.store;
    struct wanted_batch *batch = &resender->round->batch;
    do {
        batch->count = 0;
        database_begin(&store->database, DATABASE_WRITE);
        if (request_delay_ms(store) == 0) {
            wanted_take(store, now_ms_of(store), batch);
        }
        if (batch->count > 0 && batch->is_overdue) {
            notice_tell(resender, batch->sender,
                        "has not sent a message again that this device lacks", batch->conversation,
                        "no device has answered in 14 days");
        }
        if (database_end(&store->database) != COLUMBA_OK) {
            round_fail(resender);
            return;
        }
    } while (batch->count > 0 &&
             (batch->is_overdue || batch->conversation[0] == '\0' || batch->sender[0] == '\0'));
    if (batch->count == 0) {
        round_end(resender);
        return;
    }
    request_wait(
        resender,
        resend_ask(store->secure, batch->conversation, batch->sender, batch->wants, batch->count),
        batch_asked);
}

/* ---- rounds ---- */

/* The mailbox comes first, as an answer may be there whose signal was lost. A device that has never
 * encrypted a text, and waits for none, has no mail. */
static void round_begin(struct retry *retry)
{
    struct resender *resender = container_of(retry, struct resender, retry);
    struct columba_store *store = retry->store;
    if (resender->round != nullptr || !store_is_caught_up(store)) {
        return;
    }
    database_begin(&store->database, DATABASE_READ);
    const uint64_t delay_ms = request_delay_ms(store);
    if (database_end(&store->database) != COLUMBA_OK) {
        retry_later(retry);
        return;
    }
    resender->has_mail &= delay_ms != UINT64_MAX || secure_has_sent(store->secure);
    resender->is_idle = !resender->has_mail && delay_ms > 0;
    if (resender->is_idle) {
        if (delay_ms != UINT64_MAX) {
            alarm_set(store->client, &retry->alarm, delay_ms);
        }
        return;
    }
    resender->round = calloc(1, sizeof(*resender->round));
    if (resender->round == nullptr) {
        retry_later(retry);
        return;
    }
    arena_init(&resender->round->arena, memory_wiped(), STORE_ARENA_MAX_BYTES);
    resender->has_mail = false;
    page_ask(resender, nullptr, 0);
}

void resender_wake(struct columba_store *store)
{
    store->resender.is_idle = false;
    resender_resume(store);
}

void resender_resume(struct columba_store *store)
{
    struct resender *resender = &store->resender;
    const bool backs_off =
        resender->retry.failures > 0 && !list_is_empty(&resender->retry.alarm.link);
    if (resender->is_begun && !resender->is_idle && resender->round == nullptr && !backs_off) {
        alarm_set(store->client, &resender->retry.alarm, 0);
    }
    recipient_resume(store);
}

/* The inbox and the settings lead to the backfill, and that to requests. */
bool resender_is_busy(struct columba_store *store)
{
    const struct resender *resender = &store->resender;
    if (store->inbox.reading != nullptr || store->titles.reading != nullptr ||
        store->backfill.is_woken || store->backfill.loader.reading != nullptr ||
        !list_is_empty(&store->backfill.retry.alarm.link) || resender->round != nullptr ||
        (resender->has_mail && !resender->is_idle)) {
        return true;
    }
    database_begin(&store->database, DATABASE_READ);
    const bool has_unasked = wanted_has_unasked(&store->database);
    return database_end(&store->database) == COLUMBA_OK && has_unasked;
}

void resender_note_mail(struct columba_store *store)
{
    store->resender.has_mail = true;
    resender_wake(store);
}

bool resender_approve(struct columba_store *store, const char *user)
{
    resender_note_mail(store);
    return database_do(&store->database, "UPDATE approval SET is_given = 1 WHERE user = ?1",
                       VALUES(of_text(user))) > 0;
}

void resender_begin(struct columba_store *store)
{
    retry_init(&store->resender.retry, store, round_begin);
    store->resender.is_begun = store->secure != nullptr;
}

void resender_end(struct columba_store *store)
{
    round_drop(&store->resender);
    alarm_clear(&store->resender.retry.alarm);
    store->resender.is_begun = false;
}
