/*
 * An archive keeps a message that the user has deleted for themselves, if no device has saved to it
 * since. The event of that may have come before the load, or never. So after each load, the store
 * goes through the user's signed hidings (secure/messages/deletion.c), conversation by
 * conversation.
 */
#include "client/secure/device.h"
#include "client/store/archive/archive_run.h"

static void page_ask(struct archive *archive);

static void hidings_end(struct archive *archive)
{
    database_do_once(run_file_begin(archive, DATABASE_WRITE),
                     "UPDATE archive SET needs_hidings = 0");
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

static void conversation_next(struct archive *archive)
{
    struct hidings *hidings = &archive->run.hidings;
    struct database *database = run_file_begin(archive, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database,
                     "SELECT number, id FROM conversation AS c WHERE number > ?1 AND EXISTS"
                     " (SELECT 1 FROM message WHERE conversation = c.id AND is_sealed)"
                     " ORDER BY number LIMIT 1",
                     VALUES(of_number(hidings->number)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        *hidings =
            (struct hidings){.number = column_number(row, 0), .conversation = column_id(row, 1)};
    }
    database_enough(row);
    if (run_file_end(archive)) {
        (is_found ? page_ask : hidings_end)(archive);
    }
}

static void signature_told(struct archive *archive, const struct columba_future *answer)
{
    const struct hidings *hidings = &archive->run.hidings;
    if (!columba_id_is_zero(&answer->message)) {
        struct database *database = run_file_begin(archive, DATABASE_WRITE);
        post_hide(archive->store, &hidings->conversation, &hidings->message, true);
        conversation_touch(database, &hidings->conversation);
        if (!run_file_end(archive)) {
            return;
        }
        store_changed(archive->store);
    }
    page_ask(archive);
}

/* The rest of the page is read again after a check, which few rows need. */
static void page_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    struct hidings *hidings = &archive->run.hidings;
    const struct id before = hidings->message;
    struct post post;
    bool is_stored = false;
    run_file_begin(archive, DATABASE_READ);
    for (size_t i = 0; i < page->row_count && !is_stored; i++) {
        is_stored = id_from_slice(slice_of(page->rows[i].row, page->rows[i].row_bytes),
                                  &hidings->message) &&
                    post_find(archive->store, &hidings->conversation, &hidings->message, &post);
    }
    if (!run_file_end(archive)) {
        return;
    }
    const bool has_advanced = id_compare(&hidings->message, &before) > 0;
    if (has_advanced && is_stored) {
        run_ask(
            archive,
            secure_hiding_check(archive->store->secure, &hidings->conversation, &hidings->message),
            signature_told);
    } else if (has_advanced && page->more) {
        page_ask(archive);
    } else {
        conversation_next(archive);
    }
}

static void page_ask(struct archive *archive)
{
    const struct hidings *hidings = &archive->run.hidings;
    uint8_t partition[COLUMBA_NAME_MAX_BYTES + 1 + ID_BYTES];
    uint8_t after[ID_BYTES + 1] = {0};
    memcpy(after, hidings->message.bytes, ID_BYTES);
    const struct columba_row_range range = {
        .table = "mls hidings",
        .partition = partition,
        .partition_bytes = owned_make(slice_of_text(archive->store->user),
                                      slice_of(hidings->conversation.bytes, ID_BYTES), partition),
        .from = after,
        .from_bytes = sizeof(after),
        .limit = PAGE_ROWS};
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
            page_told);
}

void hidings_apply(struct archive *archive)
{
    const bool is_due = archive_file_state(run_file_begin(archive, DATABASE_READ)).needs_hidings;
    archive->run.hidings.number = 0;
    if (run_file_end(archive)) {
        (is_due || archive->run.is_foreign ? conversation_next : run_next)(archive);
    }
}
