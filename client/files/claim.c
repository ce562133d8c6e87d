/*
 * With a quota, a claim sums the user's rows before and after writing its own. If only the second
 * sum is too high, uploads have raced: each withdraws, and tries again after a random pause.
 */
#include "client/files/claim.h"

#include <inttypes.h>

#include "client/files/pieces.h"

/* The pauses double, and add up to at most five seconds. */
#define ATTEMPTS_MAX 8U
#define PAUSE_MS 20U

struct claim {
    struct piece_job work;
    uint64_t quota_bytes;
    uint64_t others_bytes; /* of the user's other files */
    struct row_cursor usage;
    unsigned attempts;
    bool has_row;
};

static void usage_read(struct file_job *job);

static struct claim *claim_of(struct file_job *job)
{
    return container_of(job, struct claim, work.job);
}

static void entry_write(struct file_job *job)
{
    struct claim *claim = claim_of(job);
    claim->has_row = true;
    claim->attempts++;
    file_job_await(job, ledger_put(job, &claim->work.entry),
                   claim->quota_bytes > 0 ? usage_read : file_job_finish);
}

static void check_schedule(struct file_job *job)
{
    const struct ledger_entry *entry = &claim_of(job)->work.entry;
    const uint64_t overdue_ms = ledger_overdue_ms(entry);
    const bool is_early = entry->first_check_ms != 0 && entry->first_check_ms < overdue_ms;
    const uint64_t due_ms = is_early ? entry->first_check_ms : overdue_ms;
    file_job_await(job, ledger_schedule(job, &entry->file, due_ms, false), entry_write);
}

static void on_withdrawn(struct file_job *job)
{
    struct claim *claim = claim_of(job);
    claim->has_row = false;
    if (claim->attempts == ATTEMPTS_MAX) {
        future_refuse(job->future, ERR_OVERLOADED,
                      "too many uploads compete for the rest of the user's quota; try again");
        return;
    }
    file_job_pause(job, randombytes_uniform(PAUSE_MS << claim->attempts), usage_read);
}

static void usage_judge(struct file_job *job)
{
    const struct claim *claim = claim_of(job);
    const uint64_t needed_bytes = ledger_charge(claim->work.entry.file.about.bytes);
    if (claim->others_bytes + needed_bytes <= claim->quota_bytes) {
        (claim->has_row ? file_job_finish : check_schedule)(job);
    } else if (claim->has_row) {
        file_job_await(job, row_delete(job, ledger_row_of(&claim->work.entry)), on_withdrawn);
    } else {
        future_refuse(job->future, ERR_TOO_LARGE,
                      "the file needs %" PRIu64 " bytes, and the user has used %" PRIu64
                      " of a quota of %" PRIu64
                      ": free some with ListFiles and DeleteFile, or `columba files`",
                      needed_bytes, claim->others_bytes, claim->quota_bytes);
    }
}

static void usage_add(struct file_job *job)
{
    struct claim *claim = claim_of(job);
    const struct columba_row_page *page = row_cursor_advance(job, &claim->usage);
    struct ledger_entry entry;
    for (size_t i = 0; i < page->row_count; i++) {
        if (!ledger_row_read(&page->rows[i], &entry)) {
            continue;
        }
        if (!id_equal(&entry.file.id, &claim->work.entry.file.id)) {
            claim->others_bytes += ledger_charge(entry.file.about.bytes);
        } else if (claim->attempts == 0) {
            claim->quota_bytes = 0;
            check_schedule(job);
            return;
        }
    }
    if (claim->usage.is_done) {
        usage_judge(job);
    } else {
        file_job_await(job, row_cursor_read(job, &claim->usage, 0, &job->service), usage_add);
    }
}

static void usage_read(struct file_job *job)
{
    struct claim *claim = claim_of(job);
    claim->usage = row_cursor_of(ledger_row_of(&claim->work.entry), ID_BYTES);
    claim->others_bytes = 0;
    file_job_await(job, row_cursor_read(job, &claim->usage, 0, &job->service), usage_add);
}

struct columba_future *file_claim(struct columba_client *client, const struct ledger_entry *entry,
                                  uint64_t quota_bytes, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct claim *claim =
        call_is_begun(future) ? piece_job_begin(future, sizeof(*claim), NULL, call) : NULL;
    if (claim != NULL) {
        claim->work.entry = *entry;
        sodium_memzero(claim->work.entry.file.key, sizeof(entry->file.key));
        claim->quota_bytes = quota_bytes;
        (quota_bytes > 0 ? usage_read : check_schedule)(&claim->work.job);
    }
    return call_end(future);
}

bool claim_is_fresh(struct columba_future *future, const struct ledger_entry *entry)
{
    /* The other half keeps the last write well ahead of a sweep's removal. */
    const uint64_t allowed_ms = entry->unsent_s * UINT64_C(1000) / 2;
    if (client_unix_ms(future->client->core) > entry->began_ms + allowed_ms) {
        future_refuse(future, ERR_TIMEOUT, "the upload took more than %" PRIu64 " ms", allowed_ms);
        return false;
    }
    return true;
}
