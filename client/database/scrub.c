#include "client/database/scrub.h"

#include "client/database/replacement.h"

#define LOG_PAGES_MAX 1000

/* A reader or a full disk can prevent it; then it is tried again. */
static void scrub_ring(struct alarm *alarm)
{
    struct scrub *scrub = container_of(alarm, struct scrub, alarm);
    if (!database_log_empty(scrub->database)) {
        alarm_set(scrub->client, alarm, SCRUB_AFTER_MS);
    }
}

/* Takes the place of SQLite's own hook, which bounds the log in the same way. */
static int committed(void *context, sqlite3 *handle, const char *name, int pages)
{
    struct scrub *scrub = context;
    if (pages >= LOG_PAGES_MAX) {
        sqlite3_wal_checkpoint(handle, name);
    }
    if (list_is_empty(&scrub->alarm.link)) {
        alarm_set(scrub->client, &scrub->alarm, SCRUB_AFTER_MS);
    }
    return SQLITE_OK;
}

void scrub_begin(struct scrub *scrub, struct columba_client *client, struct database *database)
{
    *scrub = (struct scrub){.client = client, .database = database};
    alarm_init(&scrub->alarm, scrub_ring);
    sqlite3_wal_hook(database->handle, committed, scrub);
    scrub_ring(&scrub->alarm);
    replacement_remove_stale(database->path);
}

void scrub_end(struct scrub *scrub)
{
    alarm_clear(&scrub->alarm);
    sqlite3_wal_hook(scrub->database->handle, NULL, NULL);
}
