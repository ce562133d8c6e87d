#include "client/store/internal.h"

/*
 * How far the other members have got, for the marks on the user's own messages. It is asked for
 * while a conversation is shown and something of the user's in it is unread: when a member has said
 * to have got or read something, and now and then, for that may have been lost. A member who has
 * read is taken to have received; marks never fall.
 */

#define AGAIN_MS 5000u
/* The node reads a contact rule for each member, so a large group is polled less often. */
#define AGAIN_PER_MEMBER_MS 50u
/* Members of a group often say so together. */
#define HEARD_MS 100u

struct watermarks {
    struct id delivered;
    struct id seen;
    size_t count;
};

static struct id lower(const struct id *a, const struct id *b)
{
    return id_compare(a, b) < 0 ? *a : *b;
}

static struct watermarks watermarks_of(const struct columba_member_page *page,
                                       const struct id *user_id)
{
    struct watermarks all = {.delivered = span_end, .seen = span_end};
    for (size_t i = 0; i < page->count; i++) {
        struct id member = id_in(&page->members[i].user);
        struct id delivered = id_in(&page->members[i].delivered_up_to);
        struct id seen = id_in(&page->members[i].read_up_to);
        if (id_equal(&member, user_id)) {
            continue;
        }
        delivered = id_compare(&seen, &delivered) > 0 ? seen : delivered;
        all.delivered = lower(&all.delivered, &delivered);
        all.seen = lower(&all.seen, &seen);
        all.count++;
    }
    return all;
}

static void watermarks_keep(struct receipts *receipts, const struct watermarks *all)
{
    struct columba_store *store = receipts->retry.store;
    database_begin(&store->database, DATABASE_WRITE);
    int changed = database_do(
        &store->database,
        "UPDATE conversation SET delivered = max(delivered, ?2), seen = max(seen, ?3),"
        " version = version + 1 WHERE id = ?1 AND (delivered < ?2 OR seen < ?3)",
        VALUES(of_id(&receipts->conversation), of_id(&all->delivered), of_id(&all->seen)));
    if (database_end(&store->database) == COLUMBA_OK && changed > 0) {
        store_changed(store);
    }
}

static void members_came(struct columba_future *future, void *user)
{
    struct receipts *receipts = user;
    struct columba_store *store = receipts->retry.store;
    const struct columba_member_page *page = columba_future_members(future);
    bool is_gone = future->client == NULL, is_read = page != NULL;
    uint32_t again_ms = receipts->has_heard ? HEARD_MS : AGAIN_MS;
    if (is_read && page->count > AGAIN_MS / AGAIN_PER_MEMBER_MS) {
        again_ms = (uint32_t)page->count * AGAIN_PER_MEMBER_MS;
    }
    receipts->reading = NULL;
    /* Of more members than a page has, nobody waits for the last one to read. */
    if (!is_gone && is_read && !page->more) {
        struct watermarks all = watermarks_of(page, &store->user_id);
        if (all.count > 0) {
            watermarks_keep(receipts, &all);
        }
    }
    columba_future_destroy(future);
    if (!is_gone && is_read) {
        receipts->retry.failures = 0;
        alarm_set(store->client, &receipts->retry.alarm, again_ms);
    } else if (!is_gone) {
        retry_later(&receipts->retry);
    }
}

/* Where the file does not say, it may be. */
static bool is_awaited(struct receipts *receipts)
{
    struct database *database = &receipts->retry.store->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *found =
        database_ask(database,
                     "SELECT 1 FROM conversation AS c JOIN message AS m ON m.conversation = c.id"
                     " WHERE c.id = ?1 AND m.id > c.seen AND m.state = 3 LIMIT 1",
                     VALUES(of_id(&receipts->conversation)));
    bool is_found = database_row(database, found);
    database_enough(found);
    return database_end(database) != COLUMBA_OK || is_found;
}

static void receipts_again(struct retry *retry)
{
    receipts_want(container_of(retry, struct receipts, retry));
}

void receipts_init(struct receipts *receipts, struct columba_store *store)
{
    *receipts = (struct receipts){.reading = NULL};
    retry_init(&receipts->retry, store, receipts_again);
}

void receipts_want(struct receipts *receipts)
{
    struct columba_store *store = receipts->retry.store;
    const struct columba_members_read read = {.conversation = receipts->name,
                                              .reader = store->user};
    bool is_waiting = receipts->reading != NULL || !list_is_empty(&receipts->retry.alarm.link);
    if (store->is_read_only || store->follower.session == NULL || is_waiting ||
        !is_awaited(receipts)) {
        return;
    }
    receipts->has_heard = false;
    receipts->reading = columba_members(store->client, &read, NULL);
    if (receipts->reading == NULL) {
        retry_later(&receipts->retry);
        return;
    }
    columba_future_set_callback(receipts->reading, members_came, receipts);
}

void receipts_heard(struct receipts *receipts)
{
    receipts->has_heard = true;
    if (receipts->reading == NULL) {
        alarm_set(receipts->retry.store->client, &receipts->retry.alarm, HEARD_MS);
    }
}

void receipts_end(struct receipts *receipts)
{
    columba_future_destroy(receipts->reading);
    alarm_clear(&receipts->retry.alarm);
    list_remove(&receipts->retry.link);
}
