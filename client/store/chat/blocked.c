#include <stdio.h>

#include "client/store/internal.h"

/*
 * Whom the user has blocked. What is chosen here goes to the nodes first; then their list is read,
 * and again now and then, as no device is told that it has changed. A name that a whole reading has
 * not met is blocked no more.
 */

#define READ_EACH_MS (5u * 60u * 1000u)

static void blocked_go(struct blocked *blocked);

/* ---- in the file ---- */

static void messages_screen(struct database *database, const char *name)
{
    database_do(database,
                "UPDATE conversation SET version = version + 1 WHERE id IN"
                " (SELECT conversation FROM message WHERE sender = ?1)",
                VALUES(of_text(name)));
    database_do(database,
                "UPDATE message SET is_hidden = (is_hidden & 1) |" HIDDEN_AS_BLOCKED(
                    "message.sender", "message.conversation") "WHERE sender = ?1",
                VALUES(of_text(name)));
}

void blocked_choose(struct database *database, const char *name, bool is_blocked)
{
    database_do(database, "REPLACE INTO blocked (name, is_blocked, is_chosen) VALUES (?1, ?2, 1)",
                VALUES(of_text(name), of_number(is_blocked)));
    messages_screen(database, name);
}

bool blocked_has(struct database *database, const char *name)
{
    sqlite3_stmt *found = database_ask(
        database, "SELECT 1 FROM blocked WHERE name = ?1 AND is_blocked", VALUES(of_text(name)));
    bool has = database_row(database, found);
    database_enough(found);
    return has;
}

/* True: it is news. */
static bool name_meet(struct database *database, const char *name)
{
    bool is_new = database_do(database, "INSERT OR IGNORE INTO blocked (name) VALUES (?1)",
                              VALUES(of_text(name))) > 0;
    is_new |= database_do(database,
                          "UPDATE blocked SET is_blocked = 1 WHERE name = ?1"
                          " AND NOT is_blocked AND NOT is_chosen",
                          VALUES(of_text(name))) > 0;
    database_do(database, "UPDATE blocked SET is_met = 1 WHERE name = ?1", VALUES(of_text(name)));
    if (is_new) {
        messages_screen(database, name);
    }
    return is_new;
}

/* The first row's name. False: there is none. */
static bool name_take(struct database *database, sqlite3_stmt *rows,
                      char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    if (!database_row(database, rows)) {
        return false;
    }
    struct slice name = column_bytes(rows, 0);
    snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size, (const char *)name.data);
    return true;
}

/* True: there were some. */
static bool unmet_forget(struct database *database)
{
    static const char unmet[] = "DELETE FROM blocked WHERE NOT is_met AND NOT is_chosen"
                                " RETURNING name";
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    bool has_any = false;
    sqlite3_stmt *rows = database_ask(database, unmet, NO_VALUES);
    while (name_take(database, rows, name)) {
        messages_screen(database, name);
        has_any = true;
    }
    return has_any;
}

/* ---- at the nodes ---- */

static bool page_keep(struct blocked *blocked, const struct columba_contact_page *page)
{
    struct columba_store *store = blocked->retry.store;
    bool has_news = false;
    database_begin(&store->database, DATABASE_WRITE);
    if (columba_id_is_zero(&blocked->after)) {
        database_do(&store->database, "UPDATE blocked SET is_met = 0", NO_VALUES);
    }
    for (size_t i = 0; i < page->count; i++) {
        if (page->contacts[i].rule == COLUMBA_CONTACT_BLOCKED &&
            page->contacts[i].name[0] != '\0') {
            has_news |= name_meet(&store->database, page->contacts[i].name);
        }
    }
    has_news |= !page->more && unmet_forget(&store->database);
    if (has_news) {
        store_changed(store);
    }
    return database_end(&store->database) == COLUMBA_OK;
}

static void page_came(struct columba_future *future, void *user)
{
    struct blocked *blocked = user;
    const struct columba_contact_page *page = columba_future_contacts(future);
    bool is_gone = future->client == NULL;
    bool is_kept = !is_gone && page != NULL && page_keep(blocked, page);
    bool has_more = is_kept && page->more;
    blocked->asking = NULL;
    blocked->after = has_more ? page->next : (struct columba_id){{0}};
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    blocked->retry.failures = is_kept ? 0 : blocked->retry.failures;
    if (has_more || blocked->has_chosen) {
        blocked_go(blocked);
    } else if (is_kept) {
        alarm_set(blocked->retry.store->client, &blocked->retry.alarm, READ_EACH_MS);
    } else {
        retry_later(&blocked->retry);
    }
}

/* What the nodes refuse for good they are not asked again: their list holds then. */
static void choice_taken(struct columba_future *future, void *user)
{
    struct blocked *blocked = user;
    struct database *database = &blocked->retry.store->database;
    bool is_gone = future->client == NULL;
    bool is_over = !failure_passes(&future->error) && !future->error.outcome_unknown;
    blocked->asking = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (is_over) {
        database_begin(database, DATABASE_WRITE);
        database_do(database,
                    "UPDATE blocked SET is_chosen = 0 WHERE name = ?1 AND is_blocked = ?2",
                    VALUES(of_text(blocked->name), of_number(blocked->is_blocked)));
        is_over = database_end(database) == COLUMBA_OK;
    }
    if (is_over) {
        blocked_go(blocked);
    } else {
        retry_later(&blocked->retry);
    }
}

static bool choice_find(struct blocked *blocked)
{
    struct database *database = &blocked->retry.store->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *rows =
        database_ask(database, "SELECT name, is_blocked FROM blocked WHERE is_chosen", NO_VALUES);
    bool is_found = name_take(database, rows, blocked->name);
    blocked->is_blocked = is_found && column_number(rows, 1) != 0;
    database_enough(rows);
    return database_end(database) == COLUMBA_OK && is_found;
}

static void blocked_go(struct blocked *blocked)
{
    if (follower_defers(&blocked->retry)) {
        return;
    }
    struct columba_store *store = blocked->retry.store;
    bool is_choice = choice_find(blocked);
    alarm_clear(&blocked->retry.alarm);
    blocked->has_chosen = false;
    if (is_choice) {
        blocked->after = (struct columba_id){{0}};
        blocked->asking = columba_contact_set(
            store->client, store->user, blocked->name,
            blocked->is_blocked ? COLUMBA_CONTACT_BLOCKED : COLUMBA_CONTACT_UNSET, NULL);
    } else if (store->database.error == COLUMBA_OK) {
        const struct columba_contacts_read read = {.user = store->user, .after = blocked->after};
        blocked->asking = columba_contacts(store->client, &read, NULL);
    }
    if (blocked->asking == NULL) {
        retry_later(&blocked->retry);
    } else {
        columba_future_set_callback(blocked->asking, is_choice ? choice_taken : page_came, blocked);
    }
}

void blocked_wake(struct columba_store *store)
{
    store->blocked.has_chosen = true;
    if (store->blocked.asking == NULL) {
        blocked_go(&store->blocked);
    }
}

static void blocked_again(struct retry *retry)
{
    blocked_wake(retry->store);
}

void blocked_begin(struct columba_store *store)
{
    retry_init(&store->blocked.retry, store, blocked_again);
    blocked_go(&store->blocked);
}

void blocked_end(struct columba_store *store)
{
    columba_future_destroy(store->blocked.asking);
    alarm_clear(&store->blocked.retry.alarm);
}
