#include <stdio.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"

/*
 * The user's conversations as the nodes list them, with what is unread. The file counts by itself:
 * up to `last` as the nodes said, what came later from the messages.
 *
 * A conversation's entry is read again at once where only the nodes know: if it is new, or the user
 * has chosen something on another device. Each time the session has caught up, the store reads the
 * newest entries, and those that may have changed since the last time.
 *
 * It reads all entries for a new file, after a gap, and if too many have changed. An import sends
 * no events, so it also does when one of the newest is unknown, and once a day.
 */

#define PAGE_ROWS 500u
#define NEWEST_ROWS 20U
#define CHECK_MS (24U * 3600U * 1000U)
/* Single entries take a round trip each. All are read in place of more than this many, plus one in
 * twenty. */
#define SINGLES_MIN 8U
/* A device can get an event from one replica before a quorum has it. Fan-out and its failover take
 * seconds, so after this long every page has it. */
#define FANOUT_MAX_MS (10u * 60u * 1000u)

/* The column `staleness`. It is written with the event that causes it, so a restart loses none. */
enum staleness {
    STALE_LATER = 1, /* to be read once the session has next caught up */
    STALE_NOW = 2,   /* to be read by a request that has yet to be made */
    STALE_ASKED = 4, /* the request in flight, or any later one, will do */
};

static void inbox_go(struct inbox *inbox);

static void staleness_change(struct database *database, const struct id *conversation,
                             unsigned added, unsigned removed)
{
    database_do(database, "UPDATE conversation SET staleness = staleness & ~?3 | ?2 WHERE id = ?1",
                VALUES(of_id(conversation), of_number(added), of_number(removed)));
}

/* All entries are to be read, also after a restart. */
static void listing_forget(struct columba_store *store)
{
    store->inbox.is_old = true;
    database_do(&store->database, "UPDATE owner SET listed_ms = 0", NO_VALUES);
}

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
    staleness_change(database, &conversation, 0, STALE_ASKED);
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
        inbox_read_one(store, &conversation);
    }
    if (entry->cleared_up_to != NULL) {
        const struct id up_to = id_in(entry->cleared_up_to);
        clear_apply(store, &conversation, &up_to, CLEAR_UNCHECKED);
    }
}

static bool is_unknown(struct database *database, const struct columba_inbox_entry *entry)
{
    const struct id conversation = id_in(&entry->conversation);
    sqlite3_stmt *found =
        database_ask(database, "SELECT 1 FROM conversation WHERE id = ?1 AND last != x''",
                     VALUES(of_id(&conversation)));
    const bool is_found = database_row(database, found);
    database_enough(found);
    return !is_found;
}

static enum columba_error page_keep(struct columba_store *store,
                                    const struct columba_future *future)
{
    struct inbox *inbox = &store->inbox;
    struct database *database = &store->database;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    database_begin(database, DATABASE_WRITE);
    if (inbox->scope == INBOX_ONE) { /* the nodes may have no entry */
        staleness_change(database, &inbox->one, 0, STALE_ASKED);
    }
    for (size_t i = 0; i < page->count; i++) {
        if (inbox->scope == INBOX_NEWEST && page->more && is_unknown(database, &page->entries[i])) {
            listing_forget(store);
        }
        entry_keep(store, &page->entries[i], inbox_left_version(future, i));
    }
    if (inbox->scope != INBOX_ONE && !page->more && !inbox->is_old) {
        database_do(database,
                    "UPDATE conversation SET staleness = staleness & ~4 WHERE staleness > 1",
                    NO_VALUES);
        database_do(database, "UPDATE owner SET listed_ms = ?1",
                    VALUES(of_number(client_unix_ms(store->client->core))));
    }
    return database_end(database);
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

/* What the request was for stays to be read. */
static void request_failed(struct inbox *inbox)
{
    inbox->is_old |= inbox->scope == INBOX_ALL;
    inbox->has_caught_up |= inbox->scope == INBOX_NEWEST;
    retry_later(&inbox->retry);
}

static void page_came(struct columba_future *future, void *user)
{
    struct inbox *inbox = user;
    struct columba_store *store = inbox->retry.store;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    bool is_gone = future->client == NULL;
    bool is_kept = page != NULL && !inbox->race.is_lost && page_keep(store, future) == COLUMBA_OK;
    inbox->reading = NULL;
    /* The request for one entry may be at fault, by the name that the file has. */
    inbox->is_old |= page == NULL && !is_gone && !failure_passes(&future->error);
    if (is_kept) {
        inbox->has_cursor = inbox->scope == INBOX_ALL && page->more;
        inbox->cursor = page->next;
        clearings_check(store, page);
    }
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (!is_kept) {
        request_failed(inbox);
        return;
    }
    inbox->retry.failures = 0;
    store_changed(store);
    titles_wake(store);
    inbox_go(inbox);
}

/* No event reports anything of an unfollowed channel, or that the last unread message has expired.
 * An id begins with its time. */
static void catch_up_note(struct columba_store *store)
{
    struct database *database = &store->database;
    const uint64_t listed_ms = database_number(database, "SELECT listed_ms FROM owner");
    const uint64_t now_ms = client_unix_ms(store->client->core);
    store->inbox.is_old |= listed_ms == 0 || now_ms - listed_ms > CHECK_MS;
    database_do(database,
                "UPDATE conversation SET staleness = 2 WHERE staleness & 1 OR is_channel"
                " OR unread AND retention_s AND hex(last) BETWEEN"
                " printf('%012X', ?1 - retention_s * 1000)"
                " AND printf('%012X', ?2 - retention_s * 1000)",
                VALUES(of_number(listed_ms), of_number(now_ms)));
}

/* The stale conversation with the latest activity. */
static enum inbox_scope stale_choose(struct inbox *inbox, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    struct database *database = &inbox->retry.store->database;
    enum inbox_scope scope = INBOX_NOTHING;
    sqlite3_stmt *stale = database_ask(
        database,
        "SELECT id, name, max(activity), count(*) > ?1 + (SELECT count(*) / 20 FROM conversation)"
        " FROM conversation WHERE staleness > 1",
        VALUES(of_number(SINGLES_MIN)));
    if (database_row(database, stale) && sqlite3_column_type(stale, 0) != SQLITE_NULL) {
        const struct slice name = column_bytes(stale, 1);
        inbox->one = column_id(stale, 0);
        snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size,
                 (const char *)name.data);
        const bool is_usable = name.size > 0 && !id_is_zero(&inbox->one);
        scope = is_usable && column_number(stale, 3) == 0 ? INBOX_ONE : INBOX_ALL;
    }
    database_enough(stale);
    return scope;
}

/* Sets `scope`, and with INBOX_ONE the name. False: the file fails. */
static bool reading_begin(struct inbox *inbox, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    struct columba_store *store = inbox->retry.store;
    struct database *database = &store->database;
    database_begin(database, DATABASE_WRITE);
    if (inbox->has_caught_up) {
        catch_up_note(store);
    }
    database_do(database,
                "UPDATE conversation SET staleness = staleness & 1 | 4 WHERE staleness > 1",
                NO_VALUES);
    inbox->scope = inbox->is_old          ? INBOX_ALL
                   : inbox->has_caught_up ? INBOX_NEWEST
                                          : stale_choose(inbox, out_name);
    if (inbox->scope == INBOX_ALL) {
        listing_forget(store);
    }
    if (database_end(database) != COLUMBA_OK) {
        return false;
    }
    inbox->is_old = inbox->has_caught_up = inbox->has_cursor = false;
    return true;
}

/* The next page; else what is to be read anew. */
static void inbox_go(struct inbox *inbox)
{
    struct columba_store *store = inbox->retry.store;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "";
    const bool begins = inbox->is_old || !inbox->has_cursor;
    if (begins && !store->follower.is_complete) {
        return; /* until inbox_catch_up, as the events to come would make it stale again */
    }
    if (begins && !reading_begin(inbox, name)) {
        retry_later(&inbox->retry);
        return;
    }
    if (inbox->scope == INBOX_NOTHING) {
        return;
    }
    COLUMBA_ASSERT(inbox->scope == INBOX_ALL || !inbox->has_cursor);
    const struct columba_inbox_read read = {
        .user = store->user,
        .cursor = inbox->has_cursor ? &inbox->cursor : NULL,
        .limit = inbox->scope == INBOX_NEWEST ? NEWEST_ROWS : PAGE_ROWS,
        .conversation = inbox->scope == INBOX_ONE ? name : NULL};
    race_begin(&inbox->race, &store->races, NULL);
    inbox->reading = columba_inbox(store->client, &read, NULL);
    if (inbox->reading == NULL) {
        request_failed(inbox);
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

void inbox_catch_up(struct columba_store *store)
{
    store->inbox.has_caught_up = true;
    inbox_again(&store->inbox.retry);
}

/* Soon, for it is called while the file is written. */
static void inbox_wake(struct columba_store *store)
{
    if (store->inbox.reading == NULL) {
        alarm_set(store->client, &store->inbox.retry.alarm, 0);
    }
}

void inbox_read_all(struct columba_store *store)
{
    listing_forget(store);
    inbox_wake(store);
}

void inbox_read_later(struct columba_store *store, const struct id *conversation)
{
    staleness_change(&store->database, conversation, STALE_LATER, 0);
}

void inbox_read_one(struct columba_store *store, const struct id *conversation)
{
    staleness_change(&store->database, conversation, STALE_NOW, 0);
    inbox_wake(store);
}

void inbox_end(struct columba_store *store)
{
    columba_future_destroy(store->inbox.reading);
    alarm_clear(&store->inbox.retry.alarm);
    race_end(&store->inbox.race);
}
