#include <stdio.h>

#include "base/hlc.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"

/*
 * The user's conversations as the nodes list them, with what is unread. They are read when a
 * session has begun and everything that was missed has come; from then on the file counts by
 * itself: up to `last` as the nodes said, what came later from the messages. A conversation for
 * which the user has chosen something on another device is read again by itself, and so is a new
 * one: only its row says whether it is a message request.
 */

#define PAGE_ROWS 500u
/* A device can get an event from one replica before a quorum has it. Fan-out and its failover take
 * seconds, so after this long every page has it. */
#define FANOUT_MAX_MS (10u * 60u * 1000u)

static void inbox_go(struct inbox *inbox);

/* What the user has chosen here, and the nodes do not know yet, stays. Nor do they write
 * drafts into an encrypted conversation, or over one that was too long for them. */
static void choice_keep(struct columba_store *store, const struct id *conversation,
                        const struct columba_inbox_entry *entry)
{
    struct database *database = &store->database;
    sqlite3_stmt *found =
        database_ask(database, "SELECT chosen, draft FROM conversation WHERE id = ?1",
                     VALUES(of_id(conversation)));
    const bool is_found = database_row(database, found);
    const bool is_too_long = is_found && column_bytes(found, 1).size > DRAFT_MAX_BYTES;
    uint32_t own = is_found ? (uint32_t)column_number(found, 0) : 0;
    database_enough(found);
    if (is_too_long || entry->draft_problem != COLUMBA_ERROR_OK ||
        conversation_encrypts(store, conversation) || encryption_is_required(store, conversation)) {
        own |= COLUMBA_INBOX_SET_DRAFT;
    }
    database_do(database, "UPDATE conversation SET is_request = ?2 WHERE id = ?1",
                VALUES(of_id(conversation),
                       of_number(entry->is_request && (own & COLUMBA_INBOX_SET_ACCEPTED) == 0)));
    own |= COLUMBA_INBOX_SET_ACCEPTED;
    conversation_choose(database, conversation,
                        &(struct columba_inbox_choice){.set = INBOX_CHOICES_ALL & ~own,
                                                       .muted_until_ms = entry->muted_until_ms,
                                                       .is_archived = entry->is_archived,
                                                       .is_pinned = entry->is_pinned,
                                                       .is_marked_unread = entry->is_marked_unread,
                                                       .draft = entry->draft});
}

/* Whether such a change, of a message from `first` to `last`, has overtaken the page. */
static bool is_overtaken(const struct columba_store *store, enum race_kind kind,
                         const struct id *conversation, struct id first, struct id last)
{
    const struct race_change change = {
        .kind = kind, .conversation = *conversation, .message = first};
    return race_has(&store->inbox.race, &change, &last);
}

/* A page that lacks an old change, which the file had before the request, is not late: the cluster
 * was restored, or the node sends no versions. It must win, because no event will say so. */
static void membership_keep(struct columba_store *store, const struct id *conversation,
                            bool has_left, uint64_t version)
{
    const struct id none = {{0}};
    const uint64_t now_ms = client_unix_ms(store->client->core);
    if (now_ms > FANOUT_MAX_MS && !is_overtaken(store, RACE_MEMBERSHIP, conversation, none, none)) {
        conversation_expire_left_version(&store->database, conversation,
                                         hlc_of_unix_ms(now_ms - FANOUT_MAX_MS));
    }
    conversation_leave(&store->database, conversation, has_left, version);
}

static void entry_keep(struct columba_store *store, const struct columba_inbox_entry *entry,
                       uint64_t left_version)
{
    struct database *database = &store->database;
    struct id conversation = id_in(&entry->conversation);
    struct id last = id_in(&entry->last), marker = id_in(&entry->marker);
    conversation_know(database, &conversation, entry->name);
    /* A marker that the nodes do not know yet is further than theirs: the messages tell then. */
    database_do(database,
                "UPDATE conversation SET last = ?2, marker = max(marker, ?3),"
                " marker_sent = max(marker_sent, ?3), is_channel = ?6, is_at_least = ?5,"
                " unread = CASE WHEN marker > ?3 THEN (SELECT count(*) FROM message WHERE"
                " conversation = ?1 AND id > marker AND id <= ?2 AND countable = 1) ELSE ?4 END"
                " WHERE id = ?1",
                VALUES(of_id(&conversation), of_id(&last), of_id(&marker), of_number(entry->unread),
                       of_number(entry->unread_is_at_least), of_number(!entry->has_unread)));
    membership_keep(store, &conversation, entry->has_left, left_version);
    conversation_touch(database, &conversation);
    const struct id none = {{0}};
    const bool has_old_settings = is_overtaken(store, RACE_SETTINGS, &conversation, none, none);
    if (!has_old_settings) {
        choice_keep(store, &conversation, entry);
    }
    /* The file has no better count than the page's, until the entry has been read again. */
    if (has_old_settings ||
        is_overtaken(store, RACE_UNREAD, &conversation, call_id_beside(marker, 1), last)) {
        inbox_read_one(store, entry->name);
    }
    if (entry->cleared_up_to != NULL) {
        const struct id up_to = id_in(entry->cleared_up_to);
        clear_apply(store, &conversation, &up_to, CLEAR_UNCHECKED);
    }
}

static enum columba_error page_keep(struct columba_store *store,
                                    const struct columba_future *future)
{
    const struct columba_inbox_page *page = columba_future_inbox(future);
    database_begin(&store->database, DATABASE_WRITE);
    for (size_t i = 0; i < page->count; i++) {
        entry_keep(store, &page->entries[i], inbox_left_version(future, i));
    }
    return database_end(&store->database);
}

/* Senders take up all the work that is due. */
static void clearings_check(struct columba_store *store, const struct columba_inbox_page *page)
{
    for (size_t i = 0; store->secure != NULL && i < page->count; i++) {
        if (page->entries[i].cleared_up_to != NULL) {
            const struct id conversation = id_in(&page->entries[i].conversation);
            senders_wake(store, &conversation);
            return;
        }
    }
}

static void page_came(struct columba_future *future, void *user)
{
    struct inbox *inbox = user;
    struct columba_store *store = inbox->retry.store;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    bool is_gone = future->client == NULL;
    bool is_kept = page != NULL && !inbox->race.is_lost && page_keep(store, future) == COLUMBA_OK;
    inbox->reading = NULL;
    if (is_kept) {
        inbox->has_cursor = page->more;
        inbox->cursor = page->next;
        clearings_check(store, page);
    }
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (!is_kept) {
        inbox->is_old = true;
        retry_later(&inbox->retry);
        return;
    }
    inbox->retry.failures = 0;
    store_changed(store);
    titles_wake(store);
    inbox_go(inbox);
}

/* The next page; else what is to be read anew. */
static void inbox_go(struct inbox *inbox)
{
    struct columba_store *store = inbox->retry.store;
    struct columba_inbox_read read = {.user = store->user, .limit = PAGE_ROWS};
    bool is_one = false;
    if (inbox->is_old) {
        inbox->has_cursor = false;
    } else if (inbox->has_cursor) {
        read.cursor = &inbox->cursor;
    } else if (inbox->one[0] != '\0') {
        read.conversation = inbox->one;
        is_one = true;
    } else {
        return;
    }
    inbox->is_old = false;
    race_begin(&inbox->race, &store->races, NULL);
    inbox->reading = columba_inbox(store->client, &read, NULL);
    if (is_one) {
        inbox->one[0] = '\0';
    }
    if (inbox->reading == NULL) {
        inbox->is_old = true;
        retry_later(&inbox->retry);
        return;
    }
    columba_future_set_callback(inbox->reading, page_came, inbox);
}

static void inbox_again(struct retry *retry)
{
    struct inbox *inbox = container_of(retry, struct inbox, retry);
    if (inbox->reading == NULL) {
        inbox_go(inbox);
    }
}

void inbox_begin(struct columba_store *store)
{
    retry_init(&store->inbox.retry, store, inbox_again);
}

void inbox_read(struct columba_store *store)
{
    store->inbox.is_old = true;
    if (store->inbox.reading == NULL) {
        inbox_go(&store->inbox);
    }
}

/* Soon, for it is called while the file is written. */
void inbox_read_one(struct columba_store *store, const char *name)
{
    struct inbox *inbox = &store->inbox;
    bool has_other = inbox->one[0] != '\0' && strcmp(inbox->one, name) != 0;
    inbox->is_old = inbox->is_old || has_other || name[0] == '\0';
    snprintf(inbox->one, sizeof(inbox->one), "%s", name);
    if (inbox->reading == NULL) {
        alarm_set(store->client, &inbox->retry.alarm, 0);
    }
}

void inbox_end(struct columba_store *store)
{
    columba_future_destroy(store->inbox.reading);
    alarm_clear(&store->inbox.retry.alarm);
    race_end(&store->inbox.race);
}
