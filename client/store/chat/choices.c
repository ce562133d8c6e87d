#include "client/store/chat/chat.h"
#include "client/store/internal.h"

/*
 * What the user has chosen for conversations (muted, archived, pinned, marked as unread, drafts)
 * and the cluster does not know yet: one conversation after the other, each as often as it takes.
 * What is chosen while it is on its way is told anew.
 *
 * Nothing seals a draft for devices: that of an encrypted conversation stays here, and the nodes
 * are told that there is none. So it is with one that is longer than they take.
 */

/* Somebody who writes a draft is not followed letter by letter. */
#define DRAFT_MS 1500u

static void choices_go(struct choices *choices);

static void choice_taken(struct columba_future *future, void *user)
{
    struct choices *choices = user;
    struct columba_store *store = choices->retry.store;
    struct columba_error_info error = future->error;
    bool is_gone = future->client == NULL;
    choices->sending = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (error.code != COLUMBA_ERROR_OK && (failure_passes(&error) || error.outcome_unknown)) {
        retry_later(&choices->retry);
        return;
    }
    races_report(&store->races, &(struct race_change){.kind = RACE_SETTINGS,
                                                      .conversation = choices->conversation});
    /* What the cluster refuses for good it is not asked again. */
    database_begin(&store->database, DATABASE_WRITE);
    database_do(&store->database,
                "UPDATE conversation SET chosen = 0 WHERE id = ?1 AND choice = ?2",
                VALUES(of_id(&choices->conversation), of_number(choices->choice)));
    inbox_read_later(store, &choices->conversation); /* no event follows a refusal */
    if (database_end(&store->database) != COLUMBA_OK) {
        store_file_trouble(store);
        retry_later(&choices->retry);
        return;
    }
    choices->retry.failures = 0;
    choices_go(choices);
}

static struct columba_future *choice_send(struct choices *choices, sqlite3_stmt *row)
{
    struct columba_store *store = choices->retry.store;
    choices->conversation = column_id(row, 0);
    choices->choice = column_number(row, 3);
    const char *draft = column_bytes(row, 8).size > DRAFT_MAX_BYTES ||
                                conversation_encrypts(store, &choices->conversation) ||
                                encryption_is_required(store, &choices->conversation)
                            ? ""
                            : (const char *)sqlite3_column_text(row, 8);
    const struct columba_inbox_choice choice = {.user = store->user,
                                                .conversation =
                                                    (const char *)sqlite3_column_text(row, 1),
                                                .set = (uint32_t)column_number(row, 2),
                                                .muted_until_ms = column_number(row, 4),
                                                .is_archived = column_number(row, 5) != 0,
                                                .is_pinned = column_number(row, 6) != 0,
                                                .is_marked_unread = column_number(row, 7) != 0,
                                                .draft = draft};
    return columba_inbox_set(store->client, &choice, NULL);
}

static void choices_go(struct choices *choices)
{
    if (follower_defers(&choices->retry)) {
        return;
    }
    struct columba_store *store = choices->retry.store;
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *next =
        database_ask(&store->database,
                     "SELECT id, name, chosen, choice, muted_until, is_archived, is_pinned,"
                     " is_marked_unread, draft FROM conversation WHERE chosen != 0 AND name != ''"
                     " LIMIT 1",
                     NO_VALUES);
    bool is_found = database_row(&store->database, next);
    choices->sending = is_found ? choice_send(choices, next) : NULL;
    database_enough(next);
    const bool is_read = database_end(&store->database) == COLUMBA_OK;
    if (choices->sending != NULL) {
        columba_future_set_callback(choices->sending, choice_taken, choices);
    } else if (is_found || !is_read) {
        retry_later(&choices->retry);
    }
}

static void choices_again(struct retry *retry)
{
    struct choices *choices = container_of(retry, struct choices, retry);
    if (choices->sending == NULL) {
        choices_go(choices);
    }
}

void choices_wake(struct columba_store *store, bool is_draft)
{
    struct choices *choices = &store->choices;
    bool is_waiting = !list_is_empty(&choices->retry.alarm.link);
    if (choices->sending == NULL && !(is_waiting && is_draft)) {
        alarm_set(store->client, &choices->retry.alarm, is_draft ? DRAFT_MS : 0);
    }
}

void choices_begin(struct columba_store *store)
{
    retry_init(&store->choices.retry, store, choices_again);
    choices_go(&store->choices);
}

void choices_end(struct columba_store *store)
{
    columba_future_destroy(store->choices.sending);
    alarm_clear(&store->choices.retry.alarm);
}
