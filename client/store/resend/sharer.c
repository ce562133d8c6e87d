/*
 * columba_store_share_history:
 *
 *   check the recipient -> queue the announcement -> wait for its echo -> write part after part
 *
 * The announcement comes first, so that the group learns of whatever leaves. Sending it adds the
 * recipient's devices to the group, so they get all later edits. With its echo, the store has all
 * earlier ones.
 */
#include <stdio.h>

#include "base/assert.h"
#include "client/runtime/sequence.h"
#include "client/secure/resend/bundle.h"
#include "client/store/resend/sharing.h"
#include "client/store/row.h"

#define ECHO_POLL_MS ((uint64_t)50)
/* The announcement may have to add many devices, behind other queued messages. */
#define ECHO_WAIT_MS ((uint64_t)60000)
/* Bounds one turn's work where few messages are shareable. */
#define SCAN_ROWS ((uint64_t)1000)

/* In its future's memory. */
struct share {
    struct sequence sequence;
    struct columba_store *store;
    const char *conversation;
    const char *user;
    const char *text;
    uint32_t limit;
    uint64_t announcement; /* its number */
    uint64_t echo_due_ms;
    uint64_t written_ms; /* Unix time of the announcement or the last part */
    struct bundle_place place;
    struct id before; /* the messages from here on have been looked at */
    uint32_t count;
    bool is_last;
};

static struct share *share_of(struct sequence *sequence)
{
    return container_of(sequence, struct share, sequence);
}

/* Ends a transaction. False: that has failed, or sharing is forbidden, and the call has failed. */
static bool permission_check(struct share *share)
{
    struct database *database = &share->store->database;
    const bool is_allowed = sharing_is_allowed(database, &share->place.conversation);
    if (database_end(database) != COLUMBA_OK) {
        future_refuse(share->sequence.future, database->error, "%s", database->text);
    } else if (!is_allowed) {
        future_refuse(share->sequence.future, ERR_NOT_ALLOWED,
                      "the members have not allowed sharing: allow it, for the messages that are "
                      "sent from then on");
    }
    return !share->sequence.future->is_done;
}

/* The recipient would refuse the others, or show a text that is deleted or outdated. */
static bool copy_find(struct columba_store *store, const struct post *post,
                      struct message_history_row *out_copy)
{
    arena_reset(&store->scratch);
    return post_row(store, post, &store->scratch, out_copy) && !out_copy->is_deleted &&
           sharing_covers_row(&store->database, &post->conversation, out_copy) &&
           out_copy->proof.size > 0 &&
           (out_copy->edited.size == 0 || out_copy->edit_proof.size > 0) &&
           !post_is_over(store, post) && !changes_removal(&store->database, post->number).is_wanted;
}

/* Inside a transaction. Returns the number of copies. One that fits no part is left out. */
static size_t part_fill(struct share *share, struct writer *part)
{
    struct database *database = &share->store->database;
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT" POST_COLUMNS ", is_sealed AND NOT is_hidden AND number NOT IN (SELECT number FROM"
        " wanted) FROM message WHERE conversation = ?1 AND id < ?2 ORDER BY id DESC",
        VALUES(of_id(&share->place.conversation), of_id(&share->before)));
    struct id before = share->before;
    size_t count = 0;
    for (uint64_t i = 0; i < SCAN_ROWS && count < BUNDLE_COPIES_MAX; i++) {
        share->is_last = share->count + count == share->limit || !database_row(database, row);
        if (share->is_last) {
            break;
        }
        const struct post post = post_read(row);
        struct message_history_row copy;
        if (column_number(row, POST_COLUMN_COUNT) != 0 && copy_find(share->store, &post, &copy)) {
            if (bundle_copy_append(part, &copy)) {
                count++;
            } else if (count > 0) {
                break;
            }
        }
        before = post.id;
    }
    database_enough(row);
    share->before = before;
    return count;
}

static void part_next(struct sequence *sequence, const struct columba_future *last)
{
    struct share *share = share_of(sequence);
    struct columba_store *store = share->store;
    const uint64_t now_ms = client_unix_ms(store->client->core);
    if (now_ms > share->written_ms + (BUNDLE_PATIENCE_MS / 2)) {
        future_refuse(sequence->future, ERR_TIMEOUT,
                      "this device has stood still, so the recipient may have given up: try again");
        return;
    }
    if (last != nullptr) {
        share->place.index++;
        share->written_ms = now_ms;
    }
    if (share->is_last) {
        sequence->future->result_kind = RESULT_SHARED;
        sequence->future->result.shared = share->count;
        future_done(sequence->future);
        return;
    }
    struct arena arena;
    arena_init(&arena, memory_wiped(), STORE_ARENA_MAX_BYTES);
    uint8_t *bytes = arena_allocate(&arena, BUNDLE_PART_MAX_BYTES);
    if (bytes == nullptr) {
        future_refuse(sequence->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    struct writer copies =
        writer_of(bytes + BUNDLE_HEAD_BYTES, BUNDLE_PART_MAX_BYTES - BUNDLE_HEAD_BYTES);
    database_begin(&store->database, DATABASE_READ);
    const size_t count = part_fill(share, &copies);
    share->count += (uint32_t)count;
    COLUMBA_ASSERT(share->count <= share->limit);
    bundle_head_write(&share->place, share->is_last, bytes);
    const struct slice part = slice_of(bytes, BUNDLE_HEAD_BYTES + writer_done(&copies).size);
    if (permission_check(share)) {
        if (count == 0 && !share->is_last) {
            sequence_pause(sequence, 0, part_next);
        } else {
            sequence_await(sequence, bundle_write(store->secure, share->user, &share->place, part),
                           part_next);
        }
    }
    arena_clear(&arena);
}

static void echo_await(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    struct share *share = share_of(sequence);
    struct columba_store *store = share->store;
    struct message_history_row row = {};
    struct post post = {};
    database_begin(&store->database, DATABASE_READ);
    const bool is_there = post_of_number(store, share->announcement, &post) &&
                          post_row(store, &post, &store->scratch, &row) && !row.is_deleted;
    if (!permission_check(share)) {
        return;
    }
    if (!is_there) {
        future_refuse(sequence->future, ERR_CANCELLED,
                      "the message to the group was cancelled or deleted");
    } else if (row.proof.size > 0) {
        share->place.announcement = share->before = post.id;
        share->announcement = 0;
        share->written_ms = message_id_unix_ms(&post.id);
        part_next(sequence, nullptr);
    } else if (post.state == COLUMBA_MESSAGE_FAILED) {
        future_refuse(sequence->future, (enum columba_error)post.failure, "%.*s",
                      (int)post.failure_text.size, (const char *)post.failure_text.data);
    } else if (library_now(store->client) > share->echo_due_ms) {
        future_refuse(sequence->future, ERR_TIMEOUT,
                      "the group could not be told, so nothing was shared: try again");
    } else {
        sequence_pause(sequence, ECHO_POLL_MS, echo_await);
    }
}

static void announcement_queue(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    struct share *share = share_of(sequence);
    struct columba_store *store = share->store;
    char usual[COLUMBA_NAME_MAX_BYTES + 64];
    (void)snprintf(usual, sizeof(usual), "I am sharing up to %u earlier messages with %s.",
                   share->limit, share->user);
    const char *text = share->text != nullptr ? share->text : usual;
    const struct id user = id_of_name(ID_USER, slice_of_text(share->user));
    const struct columba_id mention = id_out(&user);
    const struct columba_envelope envelope = {.mentions = &mention, .mention_count = 1};
    const struct columba_message_send send = {
        .to = share->conversation, .body = text, .body_bytes = strlen(text), .envelope = &envelope};
    database_begin(&store->database, DATABASE_READ);
    if (!permission_check(share)) {
        return;
    }
    const enum columba_error_code code =
        queue_sharing_act(store, &send, SHARING_ANNOUNCE, &share->announcement);
    if (code != COLUMBA_ERROR_OK) {
        future_refuse(sequence->future, (enum columba_error)code, "%s", store->error);
        return;
    }
    share->echo_due_ms = library_now(store->client) + ECHO_WAIT_MS;
    sequence_pause(sequence, ECHO_POLL_MS, echo_await);
}

/* A store that has just been opened may not know the members' choice yet. */
static void catch_up_await(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    struct share *share = share_of(sequence);
    const struct columba_store *store = share->store;
    if (store->follower.is_complete) {
        announcement_queue(sequence, nullptr);
    } else if (store->is_stopped) {
        sequence_fail(sequence, &store->trouble);
    } else if (library_now(store->client) > share->echo_due_ms) {
        future_refuse(sequence->future, ERR_TIMEOUT, "this device has not caught up: try again");
    } else {
        sequence_pause(sequence, ECHO_POLL_MS, catch_up_await);
    }
}

/* An announcement that has not left must not do so later, without its bundle. */
static void share_ended(struct sequence *sequence)
{
    const struct share *share = share_of(sequence);
    if (share->announcement != 0) {
        (void)columba_store_cancel(share->store, share->announcement);
    }
}

static const char *share_problem(const struct columba_store *store,
                                 const struct columba_history_share *share)
{
    if (store->secure == nullptr || store->is_read_only) {
        return "sharing needs a store that is open for writing, with the device's keys";
    }
    if (strcmp(share->user, store->user) == 0) {
        return "the user's own devices get the history when they are linked";
    }
    if (share->limit == 0 || share->limit > COLUMBA_SHARE_MAX_MESSAGES) {
        return "give the number of messages to share, from 1 to 100,000";
    }
    return share->text != nullptr && share->text[0] == '\0' ? SHARING_EMPTY_TEXT : nullptr;
}

struct columba_future *columba_store_share_history(struct columba_store *store,
                                                   const struct columba_history_share *given)
{
    struct columba_future *future =
        call_begin_own(store == nullptr ? nullptr : store->client, nullptr);
    struct columba_history_share own;
    struct id conversation;
    struct slice user;
    if (store == nullptr || !call_is_begun(future) ||
        !call_arguments(future, given, &own, sizeof(own)) ||
        !call_conversation(future, own.conversation, &conversation) ||
        !call_name(future, "user", own.user, &user) ||
        !call_accept(future, share_problem(store, &own))) {
        return call_end(future);
    }
    struct share *share = call_allocate(future, 1, sizeof(*share));
    if (share == nullptr) {
        return call_end(future);
    }
    *share = (struct share){.store = store,
                            .conversation = call_copy(future, slice_of_text(own.conversation)),
                            .user = call_copy(future, user),
                            .text = own.text != nullptr ? call_copy(future, slice_of_text(own.text))
                                                        : nullptr,
                            .limit = own.limit,
                            .echo_due_ms = library_now(store->client) + ECHO_WAIT_MS,
                            .place.conversation = conversation};
    if (!future->is_done) {
        sequence_init(&share->sequence, future, &store->shares);
        share->sequence.ended = share_ended;
        sequence_await(&share->sequence,
                       bundle_check(store->secure, share->conversation, share->user),
                       catch_up_await);
    }
    return call_end(future);
}
