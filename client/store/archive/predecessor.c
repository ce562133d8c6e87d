/*
 * A store saves what it has to a new archive, but its `keep_` limits may have trimmed most of the
 * history. So the entries that the store lacks are copied from the previous archive. That happens
 * before the store adopts the new key, while it still has the previous entry keys.
 */
#include <sodium.h>

#include "base/assert.h"
#include "client/store/archive/archive_run.h"
#include "client/store/archive/opened.h"
#include "client/store/chat/chat.h"

void predecessor_remember(struct archive *archive)
{
    archive->run.predecessor = archive->run.keys.shared;
    entry_keys_fetch(archive, run_next);
}

/* The run's functions for rows go by run.keys. */
static void keys_swap(struct run *run)
{
    struct shared_keys other = run->predecessor;
    run->predecessor = run->keys.shared;
    run->keys.shared = other;
    sodium_memzero(&other, sizeof(other));
}

/* Inside a transaction. */
static bool is_trimmed(struct columba_store *store, const struct archive_entry *entry)
{
    const struct id *message = &entry->row.message;
    struct message_history_row here = {.is_deleted = false};
    return !opened_find(store, &entry->conversation, message, &here) && !here.is_deleted &&
           !archive_file_is_hidden(&store->database, &entry->conversation, message) &&
           !clear_covers(&store->database, &entry->conversation, message, true);
}

/* 0: it has no end. */
static uint32_t lifetime_left_s(const struct archive *archive, const struct columba_row *row)
{
    COLUMBA_ASSERT(row->column_count > 0);
    const uint64_t now_ms = client_unix_ms(archive->store->client->core);
    const uint64_t end_ms = row->columns[0].expires_at_ms;
    if (end_ms == 0) {
        return 0;
    }
    const uint64_t left_s = end_ms > now_ms ? (end_ms - now_ms + 999) / 1000 : 1;
    return left_s < COLUMBA_LIFETIME_MAX_S ? (uint32_t)left_s : COLUMBA_LIFETIME_MAX_S;
}

static void page_copied(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    (archive->run.cursor_bytes > 0 ? predecessor_copy : run_next)(archive);
}

/* One that does not open is the head, or was altered. False: the run has failed. */
static bool entry_copy(struct archive *archive, const struct columba_row *row)
{
    struct run *run = &archive->run;
    struct archive_entry entry;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    keys_swap(run);
    const enum columba_error error = run_entry_open(archive, row, &entry);
    keys_swap(run);
    if (error == ERR_NO_MEMORY) {
        database_fail(database, error, error_text(error));
    }
    const bool is_wanted = error == COLUMBA_OK && is_trimmed(archive->store, &entry);
    if (!run_file_end(archive)) {
        return false;
    }
    if (!is_wanted) {
        return true;
    }
    const struct id place = archive_entry_place(&run->keys, &entry);
    const struct slice sealed =
        archive_entry_seal(&run->keys, &run->keys.shared.first, &entry, &archive->arena);
    return run_ask(archive,
                   sealed.size == 0
                       ? nullptr
                       : run_put(archive, ARCHIVE_TABLE, slice_of(place.bytes, ID_BYTES), sealed,
                                 lifetime_left_s(archive, row)),
                   page_copied);
}

static void page_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct run *run = &archive->run;
    if (page->next_bytes > sizeof(run->cursor) || page->row_count > WRITES_MAX) {
        run_fail(archive, ERR_CORRUPT, "a page of the previous archive is larger than requested");
        return;
    }
    run->cursor_bytes = page->next_bytes;
    if (page->next_bytes > 0) {
        memcpy(run->cursor, page->next, page->next_bytes);
    }
    for (size_t i = 0; i < page->row_count; i++) {
        if (!entry_copy(archive, &page->rows[i])) {
            return;
        }
    }
    if (run->asking_count == 0) {
        page_copied(archive, answer);
    }
}

void predecessor_copy(struct archive *archive)
{
    struct run *run = &archive->run;
    keys_swap(run);
    struct columba_row_range range = run_range(archive, ARCHIVE_TABLE);
    keys_swap(run);
    range.limit = WRITES_MAX;
    range.cursor = run->cursor_bytes > 0 ? run->cursor : nullptr;
    range.cursor_bytes = run->cursor_bytes;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &run->call), page_told);
}
