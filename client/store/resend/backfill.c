#include "client/store/resend/backfill.h"

#include "base/assert.h"
#include "client/secure/resend/resend.h"

#define PAGE_ROWS ((uint32_t)300)

/* Inside a transaction: the first conversation from `next` on that lacks such messages. */
static struct want want_find(struct columba_store *store)
{
    const uint64_t now_ms = client_unix_ms(store->client->core);
    const struct id oldest = message_id_make(now_ms - RESEND_WINDOW_MS, 0, &store->user_id);
    sqlite3_stmt *row =
        database_ask(&store->database,
                     "SELECT c.id, s.low FROM conversation AS c"
                     " LEFT JOIN span AS s ON s.conversation = c.id AND s.high = ?3"
                     " WHERE c.id >= ?1 AND unread > 0 AND last > ?2 AND NOT has_left"
                     " AND (encryption = ?4 OR secrecy = ?5) AND ifnull(s.low > max(marker, ?2), 1)"
                     " AND unread > (SELECT count(*) FROM message AS m WHERE m.conversation = c.id"
                     " AND m.id > marker AND m.id <= last AND countable = 1) ORDER BY c.id LIMIT 1",
                     VALUES(of_id(&store->backfill.next), of_id(&oldest), of_id(&span_end),
                            of_number(ENCRYPTION_END_TO_END), of_number(SECRECY_ENCRYPTED)));
    struct want want = {.is_there = database_row(&store->database, row), .rows = PAGE_ROWS};
    if (want.is_there) {
        want.conversation = column_id(row, 0);
        if (sqlite3_column_type(row, 1) != SQLITE_NULL) {
            want.before = column_id(row, 1);
        }
    }
    database_enough(row);
    return want;
}

static void backfill_go(struct retry *retry)
{
    struct backfill *backfill = container_of(retry, struct backfill, retry);
    struct columba_store *store = retry->store;
    COLUMBA_ASSERT(store->secure != nullptr);
    if (backfill->loader.reading != nullptr) {
        return;
    }
    database_begin(&store->database, DATABASE_READ);
    const struct want want = want_find(store);
    if (database_end(&store->database) != COLUMBA_OK) {
        retry_later(retry);
    } else if (want.is_there) {
        backfill->next = backfill->is_woken ? (struct id){{0}} : want.conversation;
        backfill->is_woken = false;
        loader_wants(&backfill->loader, &want);
    } else if (backfill->is_woken) {
        backfill->next = (struct id){{0}};
        backfill->is_woken = false;
        alarm_set(store->client, &retry->alarm, 0);
    }
}

/* A conversation that the nodes refuse must not hold up the others. */
static bool page_finished(struct loader *loader, const struct columba_error_info *error)
{
    struct backfill *backfill = container_of(loader, struct backfill, loader);
    if (error->code != COLUMBA_ERROR_OK && failure_passes(error)) {
        return false;
    }
    if (error->code != COLUMBA_ERROR_OK) {
        backfill->next = call_id_beside(loader->want.conversation, 1);
    }
    alarm_set(backfill->retry.store->client, &backfill->retry.alarm, 0);
    return true;
}

void backfill_wake(struct columba_store *store)
{
    if (store->secure != nullptr) {
        store->backfill.is_woken = true;
        alarm_set(store->client, &store->backfill.retry.alarm, 0);
    }
}

void backfill_begin(struct columba_store *store)
{
    retry_init(&store->backfill.retry, store, backfill_go);
    loader_init(&store->backfill.loader, store);
    store->backfill.loader.finished = page_finished;
}

void backfill_end(struct columba_store *store)
{
    loader_end(&store->backfill.loader);
    alarm_clear(&store->backfill.retry.alarm);
}
