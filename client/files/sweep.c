/*
 * A sweep checks one file after the other (check.h), so it never has more than one request in
 * flight. It takes the files from the scheduled checks that are due, and a full sweep then from the
 * whole ledger. A scheduled check is deleted once it is done.
 *
 * A part is one shard of the checks and a few of the ledger, and a step is one page of one of
 * them. Its position is [stage u8][the cursor's key] in hexadecimal: stage 0 is the checks.
 */
#include <stdio.h>

#include "base/assert.h"
#include "client/files/check.h"
#include "client/files/hold.h"

#define PAGE_ITEMS 64U
/* A check may be written after its time, or by a node whose clock is behind. */
#define LATE_MS 300000U
#define PART_LEDGER_SHARDS (FILE_LEDGER_SHARDS / COLUMBA_SWEEP_PARTS)

_Static_assert(COLUMBA_SWEEP_PARTS == FILE_CHECK_SHARDS, "a part has one shard of the checks");
_Static_assert(FILE_LEDGER_SHARDS % COLUMBA_SWEEP_PARTS == 0, "the parts cover the ledger");
_Static_assert(2 * (1 + COLUMBA_ROW_KEY_MAX_BYTES) < COLUMBA_SWEEP_POSITION_BYTES,
               "any position fits");

struct item {
    struct file_id file;
    struct file_row row; /* the scheduled check, or the entry */
    bool deletes;
};

struct sweep {
    struct file_check check;
    struct row_cursor rows;
    unsigned shards_left; /* after the cursor's */
    bool is_of_checks;    /* the cursor is */
    uint64_t since_ms;
    struct item page[PAGE_ITEMS];
    size_t page_count;
    struct item item;
    struct row_cursor entry;
    struct file_reference reference; /* that the caller reports; its kind is 0 without one */
    struct columba_error_info first_error;
    bool is_step;
    uint8_t part;
    uint8_t position[1 + COLUMBA_ROW_KEY_MAX_BYTES];
    size_t position_bytes;
};

static void item_next(struct file_job *job);

static struct sweep *sweep_of(struct file_job *job)
{
    return container_of(job, struct sweep, check.work.job);
}

/* ---- one file ---- */

static void item_done(struct file_job *job)
{
    const struct sweep *sweep = sweep_of(job);
    if (sweep->is_of_checks) {
        file_job_await(job, row_delete(job, sweep->item.row), item_next);
    } else {
        item_next(job);
    }
}

static void file_delete(struct file_job *job)
{
    struct piece_job *work = &sweep_of(job)->check.work;
    pieces_remove(work, attachment_chunks(work->entry.file.about.bytes), item_done);
}

/* The check stays for a later full sweep. It is written again, because a report outlasts its TTL.
 */
static void deletion_postpone(struct file_job *job)
{
    const struct sweep *sweep = sweep_of(job);
    const uint64_t due_ms = bytes_get_u64_be(sweep->item.row.key);
    file_job_await(job, ledger_schedule(job, &sweep->check.work.entry.file, due_ms, true),
                   item_next);
}

/* A resumed upload or an import may have brought the same id back since. */
static bool is_deleted(const struct sweep *sweep)
{
    return sweep->item.deletes &&
           sweep->check.work.entry.began_ms <= bytes_get_u64_be(sweep->item.row.key);
}

static void entry_check(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    if (!pieces_are_removable(&sweep->check.work)) {
        item_next(job); /* a sweep with the bucket finds its check */
    } else if (is_deleted(sweep)) {
        hold_find(&sweep->check.work, &sweep->item.file, &job->service, deletion_postpone,
                  file_delete);
    } else {
        file_check_begin(&sweep->check, item_done);
    }
}

/* Its owner has removed the rest, and may not remove others' references. The holds go with them. */
static void references_remove(struct file_job *job)
{
    file_job_await(job, references_clear(job, &sweep_of(job)->item.file), item_done);
}

static void on_entry(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    const struct columba_row_page *page = row_cursor_advance(job, &sweep->entry);
    const bool is_found =
        page->row_count > 0 && ledger_row_read(&page->rows[0], &sweep->check.work.entry);
    if (is_found && sweep->reference.kind != 0) {
        sweep->check.referrer.reference = sweep->reference;
        file_job_await(job, file_check_refer(&sweep->check), entry_check);
    } else if (is_found) {
        entry_check(job);
    } else if (sweep->item.deletes) {
        hold_find(&sweep->check.work, &sweep->item.file, &job->service, item_next,
                  references_remove);
    } else {
        item_done(job);
    }
}

/* ---- all of them ---- */

static void on_page(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    const struct columba_row_page *page = row_cursor_advance(job, &sweep->rows);
    COLUMBA_ASSERT(sweep->page_count == 0);
    for (size_t i = 0; i < page->row_count && i < PAGE_ITEMS; i++) {
        const struct slice key = slice_of(page->rows[i].row, page->rows[i].row_bytes);
        struct item item = {.row = sweep->rows.first};
        struct id author;
        if (!sweep->is_of_checks && key.size >= sizeof(item.file)) {
            memcpy(&item.file, key.data, sizeof(item.file));
        } else if (sweep->is_of_checks && file_check_decode(key, &item.file, &author)) {
            memcpy(item.row.key, key.data, key.size);
            item.row.key_bytes = key.size;
            item.deletes = id_equal(&author, &item.file.owner) &&
                           slice_equal(row_value(&page->rows[i], "deletes"), slice_of("\1", 1));
        } else {
            continue;
        }
        sweep->page[sweep->page_count] = item;
        sweep->page_count++;
    }
    item_next(job);
}

/* Sweeps that are often interrupted still reach every shard, because each begins at a random one.
 */
static void ledger_begin(struct sweep *sweep)
{
    struct file_id any = {0};
    randombytes_buf(any.owner.bytes, 1);
    sweep->rows = row_cursor_of(file_ledger_row(&any, false), 0);
    sweep->shards_left = FILE_LEDGER_SHARDS - 1;
    sweep->is_of_checks = false;
}

static void checks_begin(struct sweep *sweep)
{
    const uint64_t now_ms = client_unix_ms(sweep->check.work.job.client->core);
    const uint64_t since_ms = sweep->since_ms < now_ms ? sweep->since_ms : now_ms;
    const struct id nobody = {{0}};
    struct file_id any = {0};
    randombytes_buf(any.file.bytes, 1);
    sweep->rows = row_cursor_of(
        file_check_row(&any, since_ms > LATE_MS ? since_ms - LATE_MS : 0, &nobody), sizeof(now_ms));
    bytes_put_u64_be(sweep->rows.last.key, now_ms);
    sweep->shards_left = FILE_CHECK_SHARDS - 1;
    sweep->is_of_checks = true;
}

static void step_seek(struct sweep *sweep)
{
    const unsigned stage = sweep->position[0];
    COLUMBA_ASSERT(stage <= PART_LEDGER_SHARDS);
    if (stage > 0) {
        ledger_begin(sweep);
    }
    sweep->rows.first.partition[0] =
        (uint8_t)(stage == 0 ? sweep->part : sweep->part * PART_LEDGER_SHARDS + stage - 1);
    sweep->rows.next_bytes = sweep->position_bytes > 0 ? sweep->position_bytes - 1 : 0;
    memcpy(sweep->rows.next, sweep->position + 1, sweep->rows.next_bytes);
}

static void step_end(struct sweep *sweep)
{
    struct columba_future *future = sweep->check.work.job.future;
    char *text = call_allocate(future, COLUMBA_SWEEP_POSITION_BYTES, 1);
    if (text == NULL) {
        return;
    }
    size_t bytes = 0;
    if (!sweep->rows.is_done) {
        memcpy(sweep->position + 1, sweep->rows.next, sweep->rows.next_bytes);
        bytes = 1 + sweep->rows.next_bytes;
    } else if (sweep->since_ms == 0 && sweep->position[0] < PART_LEDGER_SHARDS) {
        sweep->position[0]++;
        bytes = 1;
    }
    sodium_bin2hex(text, COLUMBA_SWEEP_POSITION_BYTES, sweep->position, bytes);
    future->result_kind = RESULT_SWEEP_POSITION;
    future->result.sweep_position = text;
    future->error = sweep->first_error;
    future_done(future);
}

static void on_connected(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    checks_begin(sweep);
    if (sweep->is_step) {
        step_seek(sweep);
    }
    file_job_await(job, row_cursor_read(job, &sweep->rows, PAGE_ITEMS, &job->service), on_page);
}

static void shard_next(struct sweep *sweep)
{
    struct row_cursor *rows = &sweep->rows;
    const unsigned shards = sweep->is_of_checks ? FILE_CHECK_SHARDS : FILE_LEDGER_SHARDS;
    COLUMBA_ASSERT(sweep->shards_left > 0);
    sweep->shards_left--;
    rows->first.partition[0] = (uint8_t)((rows->first.partition[0] + 1U) % shards);
    rows->next_bytes = 0;
    rows->is_done = false;
}

static void item_next(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    if (sweep->page_count > 0) {
        sweep->page_count--;
        sweep->item = sweep->page[sweep->page_count];
        sweep->entry =
            row_cursor_of(file_ledger_row(&sweep->item.file, false), sizeof(struct file_id));
        file_job_await(job, row_cursor_read(job, &sweep->entry, 1, &job->service), on_entry);
        return;
    }
    if (sweep->is_step) {
        step_end(sweep);
        return;
    }
    if (sweep->rows.is_done && sweep->shards_left > 0) {
        shard_next(sweep);
    } else if (sweep->rows.is_done && sweep->is_of_checks && sweep->since_ms == 0) {
        ledger_begin(sweep);
    }
    if (sweep->rows.is_done) {
        job->future->error = sweep->first_error;
        future_done(job->future);
    } else {
        file_job_await(job, row_cursor_read(job, &sweep->rows, PAGE_ITEMS, &job->service), on_page);
    }
}

static void on_error(struct file_job *job, const struct columba_error_info *error)
{
    struct sweep *sweep = sweep_of(job);
    if (sweep->first_error.code == COLUMBA_ERROR_OK) {
        sweep->first_error = *error;
    }
    if (job->next == on_page || job->next == on_connected) {
        /* The other shards would most likely each wait for the same timeout. */
        job->future->error = sweep->first_error;
        future_done(job->future);
    } else {
        item_next(job);
    }
}

/* ---- the call ---- */

static void on_first_piece(struct file_job *job)
{
    if (columba_future_rows(job->response)->row_count > 0) {
        file_job_finish(job);
    } else {
        future_refuse(job->future, ERR_NOT_FOUND,
                      "the file has expired or was removed: upload it again");
    }
}

static void file_probe(struct piece_job *work, const struct file_address *file)
{
    ledger_entry_address(&work->entry, file);
    work->job.on_error = NULL;
    if (pieces_are_removable(work)) {
        file_job_await(&work->job,
                       piece_row_get(work->job.client, &work->entry.file, 0, &work->job.service),
                       on_first_piece);
    } else {
        file_job_finish(&work->job); /* it may be at a device's own endpoint */
    }
}

static void file_begin(struct sweep *sweep, const struct columba_sweep *scope,
                       const struct id *user)
{
    struct file_job *job = &sweep->check.work.job;
    struct file_address file;
    struct columba_attachment about;
    struct file_reference reference = {
        .kind = REFERRER_PROFILE, .subject = *user, .message = id_in(&scope->message)};
    if (scope->conversation != NULL || !scope->is_avatar) {
        reference.kind = scope->is_avatar ? REFERRER_CONVERSATION : REFERRER_MESSAGE;
        if (!call_conversation(job->future, scope->conversation, &reference.subject)) {
            return;
        }
    }
    const bool has_rows = file_address_read(slice_of_text(scope->url), &file);
    const bool has_message = !id_is_zero(&reference.message);
    job->has_deadline = true;
    if ((!has_rows && columba_attachment_of(scope->url, &about) != COLUMBA_ERROR_OK) ||
        (has_message && (scope->is_avatar || !message_id_is_valid(&reference.message)))) {
        future_refuse(job->future, ERR_INVALID,
                      "to sweep one file, give its URL and its message's id");
    } else if (!has_rows) {
        file_job_finish(job);
    } else if (!has_message && !scope->is_avatar) {
        file_probe(&sweep->check.work, &file);
    } else {
        reference.author = file_reference_author(&file.key, file.is_on_nodes, user);
        sweep->reference = reference;
        sweep->page[0].file = file.key;
        sweep->page_count = 1;
        sweep->rows.is_done = true;
        item_next(job);
    }
}

/* Returns NULL, or what is wrong with the step. */
static const char *step_parse(struct sweep *sweep, const struct columba_sweep *scope)
{
    if (scope->position == NULL) {
        return scope->part == 0 ? NULL : "a part of a sweep needs a position: begin with \"\"";
    }
    if (scope->user != NULL || scope->url != NULL) {
        return "a sweep with a position is of everybody's files: give no user or URL";
    }
    if (scope->part >= COLUMBA_SWEEP_PARTS) {
        return "the part of a sweep must be below COLUMBA_SWEEP_PARTS";
    }
    const int failure = sodium_hex2bin(sweep->position, sizeof(sweep->position), scope->position,
                                       strlen(scope->position), NULL, &sweep->position_bytes, NULL);
    if (failure != 0 || sweep->position[0] > (scope->since_ms == 0 ? PART_LEDGER_SHARDS : 0)) {
        return "the position is not from this sweep: begin again with \"\"";
    }
    sweep->is_step = true;
    sweep->part = (uint8_t)scope->part;
    return NULL;
}

static void sweep_begin(struct sweep *sweep, const struct columba_sweep *scope)
{
    struct file_job *job = &sweep->check.work.job;
    struct slice name;
    job->on_error = on_error;
    sweep->since_ms = scope->since_ms;
    const char *problem = step_parse(sweep, scope);
    if (problem != NULL) {
        future_refuse(job->future, ERR_INVALID, "%s", problem);
        return;
    }
    if (scope->user == NULL && scope->url == NULL) {
        file_job_await(job, columba_connect(job->client, &job->service), on_connected);
        return;
    }
    if (!call_name(job->future, "user", scope->user, &name)) {
        return;
    }
    const struct file_id all = {.owner = id_of_name(ID_USER, name)};
    if (scope->url != NULL) {
        file_begin(sweep, scope, &all.owner);
    } else {
        sweep->rows = row_cursor_of(file_ledger_row(&all, false), ID_BYTES);
        item_next(job);
    }
}

struct columba_future *columba_files_sweep(struct columba_client *client,
                                           const struct columba_sweep *given,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_sweep scope;
    if (call_is_begun(future) && !id_is_zero(&future->delegation.user)) {
        future_refuse(future, ERR_FORBIDDEN, "sweeping needs a service identity, and no as_user");
    } else if (call_is_begun(future) && call_arguments(future, given, &scope, sizeof(scope))) {
        struct sweep *sweep = piece_job_begin(future, sizeof(*sweep), scope.bucket, call);
        if (sweep != NULL) {
            sweep_begin(sweep, &scope);
        }
    }
    return call_end(future);
}

const char *columba_future_sweep_position(const struct columba_future *future)
{
    const bool has_position = future != NULL && future->result_kind == RESULT_SWEEP_POSITION;
    return has_position ? future->result.sweep_position : NULL;
}
