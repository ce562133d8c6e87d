/*
 * A device loads its archive once, and gets later messages from its session. No session brings what
 * another device has merged or recovered. So that device changes a row when it has saved such
 * *news*, and the others load the archive again when they see the change.
 *
 *   row     ESCROW_REVISION, the device's signature key
 *   value   a random u32
 *
 * A store's `revision` is the sum of the other devices' values before its last load.
 */
#include <sodium.h>

#include "base/bytes.h"
#include "client/secure/job.h"
#include "client/store/archive/archive_run.h"

struct revision_row {
    uint8_t kind;
    uint8_t device[ROSTER_KEY_BYTES];
};

static struct revision_row own_row(const struct archive *archive)
{
    struct revision_row row = {.kind = ESCROW_REVISION};
    const struct slice key = mls_identity_signature_key(archive->store->secure->device->identity);
    memcpy(row.device, key.data, sizeof(row.device));
    return row;
}

static void revisions_told(struct archive *archive, const struct columba_future *answer)
{
    const struct columba_row_page *page = columba_future_rows(answer);
    const struct revision_row own = own_row(archive);
    uint64_t sum = 0;
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row *row = &page->rows[i];
        const struct slice value = column_of(row, ESCROW_COLUMN);
        if (value.size == sizeof(uint32_t) &&
            !slice_equal(slice_of(row->row, row->row_bytes), slice_of(&own, sizeof(own)))) {
            sum += bytes_get_u32_be(value.data);
        }
    }
    struct database *database = run_file_begin(archive, DATABASE_WRITE);
    if (database_do(database, "UPDATE archive SET revision = ?1 WHERE revision != ?1",
                    VALUES(of_number(sum))) > 0) {
        archive_file_load_again(database);
    }
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

/* Only a device that had news has a row, so one page has them all. */
void revision_check(struct archive *archive)
{
    static const uint8_t bounds[] = {ESCROW_REVISION, ESCROW_REVISION + 1};
    struct columba_row_range range = run_range(archive, ESCROW_TABLE);
    range.from = &bounds[0];
    range.from_bytes = 1;
    range.to = &bounds[1];
    range.to_bytes = 1;
    range.limit = PAGE_ROWS;
    run_ask(archive, columba_row_scan(archive->store->client, &range, &archive->run.call),
            revisions_told);
}

static void revision_written(struct archive *archive, const struct columba_future *answer)
{
    (void)answer;
    database_do_once(run_file_begin(archive, DATABASE_WRITE), "UPDATE archive SET has_news = 0");
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

void revision_raise(struct archive *archive)
{
    const bool has_news = archive_file_state(run_file_begin(archive, DATABASE_READ)).has_news;
    if (!run_file_end(archive)) {
        return;
    }
    if (!has_news) {
        run_next(archive);
        return;
    }
    const struct revision_row row = own_row(archive);
    uint8_t value[sizeof(uint32_t)];
    randombytes_buf(value, sizeof(value));
    run_ask(archive,
            run_put(archive, ESCROW_TABLE, slice_of(&row, sizeof(row)),
                    slice_of(value, sizeof(value)), 0),
            revision_written);
}
