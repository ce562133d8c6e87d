#include "base/bytes.h"
#include "client/store/internal.h"
#include "client/store/lists/search_index.h"

/*
 * What leaves the file by itself: messages whose time is over, at that time, and the oldest ones
 * where there is more than the application wants to keep. Afterwards the index for the search
 * catches up.
 *
 * It is done in small steps, so that no dispatch takes long. What has still to be sent or archived
 * stays, and so do the newest message of each conversation and what a list shows. Where something
 * was taken out, nothing is taken as whole any more: shown again, it is fetched again.
 */

#define STEP_MESSAGES 100u
/* From a change to the next look, between two steps, and between two looks at the bounds. */
#define LOOK_MS 250u
#define STEP_MS 5u
#define BOUNDS_MS 10000u
#define EXPIRY_MAX_MS (24u * 3600u * 1000u)
/* Messages that expire one after the other would otherwise have their part rebuilt each time. */
#define REBUILD_MS 60000u

static uint64_t now_ms(const struct columba_store *store)
{
    return client_unix_ms(store->client->core);
}

/* ---- messages whose time is over ---- */

static bool expired_take(struct columba_store *store, struct post *out_post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE gone_ms > 0"
                                  " AND gone_ms <= ?1 AND state NOT IN (1, 2) LIMIT 1",
                                  VALUES(of_number(now_ms(store)))),
                     &store->scratch, out_post);
}

static unsigned expired_remove(struct columba_store *store)
{
    struct post post;
    unsigned count = 0;
    while (count < STEP_MESSAGES && expired_take(store, &post)) {
        post_leave(store, &post);
        conversation_touch(&store->database, &post.conversation);
        count++;
    }
    return count;
}

/* What is on its way stays until it is answered, but lists leave it out from its time on. Of those
 * whose time has come since the last look, up to `until_ms`. */
static unsigned expired_hide(struct columba_store *store, uint64_t until_ms)
{
    unsigned count = 0;
    sqlite3_stmt *next =
        database_ask(&store->database,
                     "SELECT conversation FROM message WHERE gone_ms > 0"
                     " AND gone_ms > ?1 AND gone_ms <= ?2 AND state IN (1, 2)",
                     VALUES(of_number(store->trim.hidden_ms), of_number(until_ms)));
    for (; database_row(&store->database, next); count++) {
        const struct id conversation = column_id(next, 0);
        conversation_touch(&store->database, &conversation);
    }
    return count;
}

/* ---- more than is to be kept ---- */

static bool removable_take(struct columba_store *store, const struct id *conversation,
                           const struct id *up_to, struct post *out_post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1"
                                  " AND id <= ?2 AND state IN (0, 3) AND NOT EXISTS"
                                  " (SELECT 1 FROM change WHERE post = message.number)"
                                  " AND NOT EXISTS (SELECT 1 FROM unsaved AS u"
                                  " WHERE u.conversation = ?1 AND u.id = message.id)"
                                  " ORDER BY id LIMIT 1",
                                  VALUES(of_id(conversation), of_id(up_to))),
                     &store->scratch, out_post);
}

/* The oldest messages of a conversation, at most so many as a step takes, before `end`. */
static unsigned oldest_remove(struct columba_store *store, const struct id *conversation,
                              const struct id *end)
{
    struct database *database = &store->database;
    struct post post;
    struct id last = {{0}};
    unsigned count = 0;
    sqlite3_stmt *found = database_ask(
        database,
        "SELECT max(id) FROM (SELECT id FROM message WHERE conversation = ?1 AND id < ?2"
        " AND state IN (0, 3) ORDER BY id LIMIT ?3)",
        VALUES(of_id(conversation), of_id(end), of_number(STEP_MESSAGES)));
    if (database_row(database, found)) {
        last = column_id(found, 0);
    }
    database_enough(found);
    /* What the nodes do not have stays, and says nothing of how far their conversation goes. */
    if (id_is_zero(&last)) {
        return 0;
    }
    conversation_count_to(database, conversation, &last);
    while (removable_take(store, conversation, &last, &post)) {
        post_remove(store, &post);
        count++;
    }
    if (count > 0) {
        span_cut(database, conversation, &last);
        conversation_touch(database, conversation);
    }
    return count;
}

/* Each row is a conversation and the id before which its messages may go. */
static unsigned bound_keep(struct columba_store *store, const char *sql, const struct value *values)
{
    struct database *database = &store->database;
    unsigned count = 0;
    sqlite3_stmt *next = database_ask(database, sql, values);
    while (count == 0 && database_row(database, next)) {
        struct id conversation = column_id(next, 0), end = column_id(next, 1);
        if (!lists_show(store, &conversation)) {
            count = oldest_remove(store, &conversation, &end);
        }
    }
    database_enough(next);
    return count;
}

static uint64_t bytes_used(struct database *database)
{
    uint64_t bytes = 0;
    sqlite3_stmt *used = database_ask(database,
                                      "SELECT (page_count - freelist_count) * page_size FROM"
                                      " pragma_page_count, pragma_freelist_count, pragma_page_size",
                                      NO_VALUES);
    if (database_row(database, used)) {
        bytes = column_number(used, 0);
    }
    database_enough(used);
    return bytes;
}

static struct id first_id_at(uint64_t unix_ms)
{
    struct id id = {{0}};
    bytes_put_u64_be(id.bytes, unix_ms << 16);
    return id;
}

static unsigned bounds_keep(struct columba_store *store)
{
    const struct trim *trim = &store->trim;
    unsigned count = 0;
    if (trim->keep_messages > 0) {
        count += bound_keep(store,
                            "SELECT conversation, (SELECT id FROM message AS m WHERE m.conversation"
                            " = message.conversation ORDER BY id DESC LIMIT 1 OFFSET ?1 - 1)"
                            " FROM message GROUP BY conversation HAVING count(*) > ?1",
                            VALUES(of_number(trim->keep_messages)));
    }
    if (trim->keep_ms > 0 && trim->keep_ms < now_ms(store)) {
        struct id end = first_id_at(now_ms(store) - trim->keep_ms);
        count += bound_keep(store,
                            "SELECT conversation, min(max(id), ?1) FROM message"
                            " GROUP BY conversation HAVING min(id) < min(max(id), ?1)",
                            VALUES(of_id(&end)));
    }
    if (trim->keep_bytes > 0 && bytes_used(&store->database) > trim->keep_bytes) {
        count += bound_keep(store,
                            "SELECT conversation, max(id) FROM message GROUP BY conversation"
                            " HAVING count(*) > 1 ORDER BY min(id)",
                            NO_VALUES);
    }
    return count;
}

/* ---- when ---- */

static uint64_t next_expiry_ms(struct columba_store *store, uint64_t hidden_ms)
{
    uint64_t left_ms = EXPIRY_MAX_MS;
    sqlite3_stmt *next = database_ask(
        &store->database,
        "SELECT gone_ms FROM message WHERE gone_ms > 0 AND (gone_ms > ?1 OR state NOT IN (1, 2))"
        " ORDER BY gone_ms LIMIT 1",
        VALUES(of_number(hidden_ms)));
    if (database_row(&store->database, next)) {
        uint64_t at_ms = column_number(next, 0), now = now_ms(store);
        left_ms = at_ms > now ? at_ms - now : 0;
    }
    database_enough(next);
    return left_ms < EXPIRY_MAX_MS ? left_ms : EXPIRY_MAX_MS;
}

/* 0: now. */
static uint64_t due_in_ms(const struct columba_store *store, uint64_t last_ms, uint64_t every_ms)
{
    uint64_t since_ms = library_now(store->client) - last_ms;
    return last_ms == 0 || since_ms >= every_ms ? 0 : every_ms - since_ms;
}

/* How soon the next step is due. */
static uint64_t index_step(struct columba_store *store)
{
    struct database *database = &store->database;
    const uint64_t rebuild_ms = due_in_ms(store, store->trim.rebuilt_ms, REBUILD_MS);
    if (search_index_extend(database)) {
        return STEP_MS;
    }
    if (!search_index_has_gap(database)) {
        return UINT64_MAX;
    }
    if (rebuild_ms > 0) {
        return rebuild_ms;
    }
    search_index_rebuild(database);
    if (!search_index_has_gap(database)) {
        store->trim.rebuilt_ms = library_now(store->client);
    }
    return STEP_MS;
}

/* What has to go; how soon the next is due. */
static uint64_t messages_trim(struct columba_store *store)
{
    struct trim *trim = &store->trim;
    database_begin(&store->database, DATABASE_WRITE);
    const uint64_t hidden_ms = now_ms(store);
    unsigned count = expired_remove(store) + expired_hide(store, hidden_ms);
    uint64_t bounds_ms = due_in_ms(store, trim->bounded_ms, BOUNDS_MS);
    if (bounds_ms == 0) {
        unsigned above = bounds_keep(store);
        trim->bounded_ms = above > 0 ? 0 : library_now(store->client);
        count += above;
    }
    uint64_t after_ms = count > 0 ? STEP_MS : next_expiry_ms(store, hidden_ms);
    if (bounds_ms > 0 && after_ms > bounds_ms) {
        after_ms = bounds_ms; /* this change may have been the last one */
    }
    if (count == 0 && store->is_searchable) {
        const uint64_t index_ms = index_step(store);
        after_ms = after_ms < index_ms ? after_ms : index_ms;
    }
    if (database_end(&store->database) != COLUMBA_OK) {
        return BOUNDS_MS;
    }
    trim->hidden_ms = hidden_ms;
    if (count > 0) {
        store_changed(store);
    }
    return after_ms;
}

static void trim_ring(struct alarm *alarm)
{
    struct columba_store *store = container_of(alarm, struct columba_store, trim.alarm);
    alarm_set(store->client, alarm, messages_trim(store));
}

void trim_look(struct columba_store *store)
{
    if (!store->is_read_only && !store->database.is_released &&
        store->trim.alarm.due_ms > library_now(store->client) + LOOK_MS) {
        alarm_set(store->client, &store->trim.alarm, LOOK_MS);
    }
}

void trim_init(struct columba_store *store, const struct columba_store_new *open)
{
    struct trim *trim = &store->trim;
    trim->keep_messages = open->keep_messages;
    trim->keep_ms = open->keep_days * UINT64_C(86400000);
    trim->keep_bytes = open->keep_bytes;
}

void trim_begin(struct columba_store *store)
{
    struct trim *trim = &store->trim;
    alarm_init(&trim->alarm, trim_ring);
    alarm_set(store->client, &trim->alarm, 0);
}

void trim_end(struct columba_store *store)
{
    struct database *database = &store->database;
    alarm_clear(&store->trim.alarm);
    if (!library_is_own(store->client)) {
        return;
    }
    /* Closing does this only if no reader has the file open. */
    (void)database_log_empty(database);
}
