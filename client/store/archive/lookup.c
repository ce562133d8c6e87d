/*
 * A message that was encrypted before this device was linked can arrive after it has loaded the
 * archive. Only the user's other devices decrypt it, and their ordinary saves change no revision.
 * So the store looks up its newest unreadable messages in the archive.
 *
 * Nothing says when they are saved, or whether they ever are. The pauses therefore double, and
 * begin again with each such message.
 */
#include "client/store/archive/archive_run.h"
#include "client/store/archive/opened.h"

/* In one run. More than arrive while a device is being linked. */
#define LOOKUPS_MAX ((unsigned)32)

/* Inside a transaction. The next older one than `*number`; false: there is none. */
static bool unreadable_next(struct database *database, uint64_t *number,
                            struct archive_entry *out_entry)
{
    sqlite3_stmt *row = database_ask(database,
                                     "SELECT number, conversation, id FROM message"
                                     " WHERE form = 1 AND number < ?1"
                                     " ORDER BY number DESC LIMIT 1",
                                     VALUES(of_number(*number)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        *number = column_number(row, 0);
        *out_entry = (struct archive_entry){.conversation = column_id(row, 1),
                                            .row.message = column_id(row, 2)};
    }
    database_enough(row);
    return is_found;
}

/* Inside a transaction. 0: there is none. */
static uint64_t unreadable_newest(struct database *database)
{
    uint64_t number = INT64_MAX;
    struct archive_entry entry;
    return unreadable_next(database, &number, &entry) ? number : 0;
}

bool lookup_is_due(struct archive *archive)
{
    const uint64_t newest = unreadable_newest(&archive->store->database);
    return newest > archive->lookup.newest ||
           (newest > 0 && library_now(archive->store->client) >= archive->lookup.due_ms);
}

static void entry_ask(struct archive *archive);

static void entry_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct archive_entry entry;
    if (page->row_count > 0) {
        struct database *database = run_file_begin(archive, DATABASE_WRITE);
        const enum columba_error error = run_entry_open(archive, page->rows, &entry);
        if (error == COLUMBA_OK) {
            archive_file_load(archive->store, &entry, false, &archive->arena);
            opened_changes_release(archive->store, &entry.conversation, &entry.row.message);
        } else if (error == ERR_NO_MEMORY) {
            database_fail(database, error, error_text(error));
        }
        if (!run_file_end(archive)) {
            return;
        }
        store_changed(archive->store);
    }
    entry_ask(archive);
}

static void entry_ask(struct archive *archive)
{
    struct run *run = &archive->run;
    struct archive_entry entry;
    const bool is_found =
        unreadable_next(run_file_begin(archive, DATABASE_READ), &run->looked_up, &entry);
    if (!run_file_end(archive)) {
        return;
    }
    if (!is_found || run->lookup_count == LOOKUPS_MAX) {
        run_next(archive);
        return;
    }
    run->lookup_count++;
    const struct id place = archive_entry_place(&run->keys, &entry);
    const struct columba_row_range range = run_range(archive, ARCHIVE_TABLE);
    const struct columba_row_read read = {.table = range.table,
                                          .partition = range.partition,
                                          .partition_bytes = range.partition_bytes,
                                          .row = place.bytes,
                                          .row_bytes = ID_BYTES};
    run_ask(archive, columba_row_get(archive->store->client, &read, &run->call), entry_told);
}

void lookup_run(struct archive *archive)
{
    struct lookup *lookup = &archive->lookup;
    const uint64_t newest = unreadable_newest(run_file_begin(archive, DATABASE_READ));
    const bool is_due = lookup_is_due(archive) || (newest > 0 && archive->run.future != nullptr);
    if (!run_file_end(archive)) {
        return;
    }
    if (!is_due) {
        run_next(archive);
        return;
    }
    if (newest > lookup->newest) {
        *lookup = (struct lookup){.newest = newest, .pause_ms = LOOK_EACH_MS};
    }
    lookup->due_ms = library_now(archive->store->client) + lookup->pause_ms;
    lookup->pause_ms = lookup->pause_ms < HEAD_EACH_MS / 2 ? 2 * lookup->pause_ms : HEAD_EACH_MS;
    archive->run.looked_up = INT64_MAX;
    entry_keys_fetch(archive, entry_ask);
}
