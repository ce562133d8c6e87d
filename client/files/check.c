#include "client/files/check.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "client/files/hold.h"

/* How long a request may take between writing its reference and arriving. */
#define PENDING_MAX_S 7200U
/* A client may make its message's id before it uploads, by a clock of its own. */
#define EARLY_MS 60000U
/* Further ones are deleted, so that a much forwarded file stays cheap to check. */
#define LACKING_KEPT 8U
/* The nodes reject a stamp that is 30 days old. */
#define STAMP_AGE_MAX_MS (UINT64_C(24) * 3600 * 1000)

static void look_continue(struct file_job *job);

static struct file_check *check_of(struct file_job *job)
{
    return container_of(job, struct file_check, work.job);
}

static uint64_t now_of(const struct file_check *check)
{
    return client_unix_ms(check->work.job.client->core);
}

/* Whatever leads to a deletion is at ALL, because a sender may have written at ONE. */
static struct columba_call call_of(const struct file_check *check)
{
    struct columba_call call = check->work.job.service;
    if (!id_is_zero(&check->closing) || check->lacking >= LACKING_KEPT) {
        call.consistency = COLUMBA_CONSISTENCY_ALL;
    }
    return call;
}

static void look_begin(struct file_job *job)
{
    struct file_check *check = check_of(job);
    check->referrer = (struct referrer){.file = file_id_of(&check->work.entry.file)};
    check->references =
        row_cursor_of(file_reference_row(&check->referrer.file, &check->referrer.reference), 0);
    check->stage = LOOK_REFERENCES;
    check->lacking = 0;
    check->was_used = false;
    look_continue(job);
}

/* ---- outcomes ---- */

static void file_reopen(struct file_job *job)
{
    struct file_check *check = check_of(job);
    if (id_is_zero(&check->closing)) {
        check->on_checked(job);
    } else {
        file_job_await(job, pieces_close(&check->work, &check->closing, false, &job->service),
                       check->on_checked);
    }
}

/* `until_ms` 0: until the nodes schedule a check. */
static void file_keep(struct file_check *check, uint64_t until_ms)
{
    struct file_job *job = &check->work.job;
    const struct ledger_entry *entry = &check->work.entry;
    if (entry->expires_ms != 0 && (until_ms == 0 || entry->expires_ms < until_ms)) {
        until_ms = entry->expires_ms;
    }
    if (until_ms == 0) {
        file_reopen(job);
        return;
    }
    /* A message that is over by this clock may not be by its node's. */
    until_ms = until_ms > now_of(check) ? until_ms : now_of(check) + 1000;
    file_job_await(job, ledger_schedule(job, &entry->file, until_ms, false), file_reopen);
}

static void file_destroy(struct file_job *job)
{
    struct file_check *check = check_of(job);
    pieces_remove(&check->work, attachment_chunks(check->work.entry.file.about.bytes),
                  check->on_checked);
}

/* A full sweep finds a reported file again. */
static void file_remove(struct file_check *check)
{
    const struct columba_call call = call_of(check);
    const struct file_id file = file_id_of(&check->work.entry.file);
    hold_find(&check->work, &file, &call, file_reopen, file_destroy);
}

static void file_release(struct file_check *check)
{
    COLUMBA_ASSERT(check->stage == LOOK_DONE);
    if (!id_is_zero(&check->closing)) {
        file_remove(check);
        return;
    }
    randombytes_buf(check->closing.bytes, ID_BYTES);
    const struct columba_call call = call_of(check);
    file_job_await(&check->work.job, pieces_close(&check->work, &check->closing, true, &call),
                   look_begin);
}

/* ---- one referrer ---- */

struct columba_future *file_check_refer(const struct file_check *check)
{
    const struct file_id key = file_id_of(&check->work.entry.file);
    const struct file_row row = file_reference_row(&key, &check->referrer.reference);
    const struct columba_row_column column = {.name = "stored"};
    const struct columba_row_write write = row_write_of(&row, &column, 1);
    return columba_row_put(check->work.job.client, &write, &check->work.job.service);
}

static void holder_keep(struct file_job *job)
{
    file_keep(check_of(job), check_of(job)->referrer.expires_ms);
}

/* With the stamp that it was read with, so that it stays if it has been written again since. */
static void reference_prune(struct file_check *check)
{
    struct file_job *job = &check->work.job;
    const struct file_row row =
        file_reference_row(&check->referrer.file, &check->referrer.reference);
    const uint64_t oldest = hlc_of_unix_ms(now_of(check) - STAMP_AGE_MAX_MS);
    struct columba_row_write write = row_write_of(&row, NULL, 0);
    write.stamp = check->stamp > oldest ? check->stamp : oldest;
    /* If the nodes find the stamp too old, the reference only costs later checks a read. */
    file_job_try_either(job, columba_row_delete(job->client, &write, &job->service),
                        COLUMBA_ERROR_INVALID, COLUMBA_ERROR_TOO_LATE, look_continue);
}

static void referrer_ask(struct file_check *check);

static void on_referrer(struct file_job *job)
{
    struct file_check *check = check_of(job);
    const uint32_t unsent_s = check->work.entry.unsent_s;
    const uint64_t pending_ms =
        hlc_unix_ms(check->stamp) +
        (unsent_s < PENDING_MAX_S ? unsent_s : PENDING_MAX_S) * UINT64_C(1000);
    const bool is_settled = check->is_stored || check->referrer.state == REFERRER_DELETED;
    /* Another user must not be able to end the time that an upload has for its first use. */
    const bool is_use =
        is_settled && id_equal(&check->referrer.reference.author, &check->referrer.file.owner);
    /* Without it, the file would pass for one that was never used, and stay. */
    const bool is_only_proof = is_use && !check->was_used;
    const bool is_surplus = check->lacking >= LACKING_KEPT && !is_only_proof;
    if (check->referrer.state == REFERRER_SEARCHING) {
        referrer_ask(check);
    } else if (check->referrer.state == REFERRER_HOLDS && check->stage != LOOK_REFERENCES) {
        file_job_await(job, file_check_refer(check), holder_keep);
    } else if (check->referrer.state == REFERRER_HOLDS) {
        holder_keep(job);
    } else if (!is_settled && now_of(check) < pending_ms) {
        file_keep(check, pending_ms);
    } else if (check->stage == LOOK_REFERENCES && is_surplus) {
        reference_prune(check);
    } else {
        check->was_used |= is_use;
        check->lacking += check->stage == LOOK_REFERENCES;
        look_continue(job);
    }
}

static void referrer_ask(struct file_check *check)
{
    const struct columba_call call = call_of(check);
    file_job_await(&check->work.job, referrer_read(check->work.job.client, &check->referrer, &call),
                   on_referrer);
}

/* ---- a look ---- */

static void on_reference(struct file_job *job)
{
    struct file_check *check = check_of(job);
    const struct columba_row_page *page = row_cursor_advance(job, &check->references);
    const struct columba_row *row = page->row_count > 0 ? &page->rows[0] : NULL;
    if (row == NULL ||
        !file_reference_decode(slice_of(row->row, row->row_bytes), &check->referrer.reference) ||
        !file_reference_counts(&check->referrer.file, !piece_is_object(&check->work.entry.file),
                               &check->referrer.reference)) {
        look_continue(job);
        return;
    }
    const struct columba_row_column *pending = row_column(row, "pending");
    const struct columba_row_column *stored = row_column(row, "stored");
    check->is_stored = stored != NULL && (pending == NULL || stored->stamp >= pending->stamp);
    check->stamp = check->is_stored ? stored->stamp : pending != NULL ? pending->stamp : 0;
    referrer_ask(check);
}

/* False: the stage does not apply to this file. */
static bool guess_make(struct file_check *check)
{
    const struct ledger_entry *entry = &check->work.entry;
    const struct id owner = check->referrer.file.owner;
    const bool is_profile = check->stage == LOOK_PROFILE;
    check->stamp = 0;
    check->is_stored = check->stage == LOOK_FIRST_MESSAGE;
    check->referrer.reference = (struct file_reference){
        .author = owner,
        .kind = is_profile                          ? REFERRER_PROFILE
                : check->stage == LOOK_CONVERSATION ? REFERRER_CONVERSATION
                                                    : REFERRER_MESSAGE,
        .subject =
            is_profile ? owner : id_of_name(ID_CONVERSATION, slice_of_text(entry->conversation))};
    if (check->stage == LOOK_FIRST_MESSAGE) {
        check->referrer.reference.message = entry->message;
        return !id_is_zero(&entry->message);
    }
    if (!entry->predates_references) {
        check->referrer.after = message_id_make(entry->began_ms - EARLY_MS, 0, &owner);
    }
    const bool is_in_doubt =
        entry->predates_references || (!entry->is_from_device && !check->was_used);
    return is_in_doubt && (is_profile || entry->conversation[0] != '\0');
}

/* Nobody has the URL of an upload that never finished. */
static void on_last_piece(struct file_job *job)
{
    if (piece_row_value(job->response, "nonce").size > 0) {
        file_keep(check_of(job), 0);
    } else {
        file_release(check_of(job));
    }
}

static void look_end(struct file_check *check)
{
    struct file_job *job = &check->work.job;
    const struct ledger_entry *entry = &check->work.entry;
    if (check->was_used || !ledger_keeps_unused(entry)) {
        file_release(check);
        return;
    }
    const struct columba_call call = call_of(check);
    const uint32_t last = attachment_chunks(entry->file.about.bytes) - 1;
    file_job_await(job, piece_nonce_get(job->client, &entry->file, last, &call), on_last_piece);
}

static void look_continue(struct file_job *job)
{
    struct file_check *check = check_of(job);
    const uint64_t overdue_ms = ledger_overdue_ms(&check->work.entry);
    if (check->stage == LOOK_REFERENCES && !check->references.is_done) {
        const struct columba_call call = call_of(check);
        file_job_await(job, row_cursor_read(job, &check->references, 1, &call), on_reference);
        return;
    }
    for (check->stage++; check->stage < LOOK_DONE; check->stage++) {
        if (check->stage == LOOK_PROFILE && !check->was_used && now_of(check) < overdue_ms) {
            file_keep(check, overdue_ms);
            return;
        }
        if (guess_make(check)) {
            referrer_ask(check);
            return;
        }
    }
    look_end(check);
}

void file_check_begin(struct file_check *check, file_step *on_checked)
{
    const uint64_t expires_ms = check->work.entry.expires_ms;
    COLUMBA_ASSERT(pieces_are_removable(&check->work));
    check->on_checked = on_checked;
    check->closing = (struct id){{0}};
    if (expires_ms != 0 && now_of(check) >= expires_ms) {
        file_remove(check);
    } else {
        look_begin(&check->work.job);
    }
}
