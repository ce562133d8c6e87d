/* What an owner can do about the quota: list their files, and delete one whatever refers to it. */
#include "client/files/hold.h"

#define LIST_PAGE_FILES 200U

struct listing {
    struct piece_job work;
    struct row_cursor entries;
    bool respects_holds; /* a service deletes on the owner's behalf */
    bool has_entry;
};

/* False: the future has failed. */
static bool entries_find(struct columba_future *future, const char *user, struct listing *listing,
                         const struct id *file)
{
    struct slice name;
    if (!call_name(future, "user", user, &name)) {
        return false;
    }
    const struct file_id key = {id_of_name(ID_USER, name), *file};
    listing->entries = row_cursor_of(file_ledger_row(&key, false), sizeof(key));
    return true;
}

/* ---- listing ---- */

static void on_page(struct file_job *job)
{
    struct columba_future *future = job->future;
    const struct columba_row_page *page = columba_future_rows(job->response);
    struct columba_file *files = call_allocate(future, page->row_count + 1, sizeof(*files));
    struct columba_file_page result = {.files = files, .more = page->more};
    struct ledger_entry entry;
    for (size_t i = 0; i < page->row_count && !future->is_done; i++) {
        if (ledger_row_read(&page->rows[i], &entry)) {
            files[result.count] = (struct columba_file){
                .id = id_out(&entry.file.id),
                .bytes = entry.file.about.bytes,
                .quota_bytes = ledger_charge(entry.file.about.bytes),
                .uploaded_at_ms = entry.began_ms,
                .conversation = call_copy(future, slice_of_text(entry.conversation))};
            result.count++;
        }
    }
    if (future->is_done) {
        return;
    }
    if (page->next_bytes >= sizeof(struct file_id)) {
        memcpy(result.next.bytes, (const uint8_t *)page->next + ID_BYTES, ID_BYTES);
    }
    future->result_kind = RESULT_FILES;
    future->result.files = result;
    file_job_finish(job);
}

struct columba_future *columba_files_list(struct columba_client *client, const char *user,
                                          const struct columba_id *after,
                                          const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct listing *listing =
        call_is_begun(future) ? piece_job_begin(future, sizeof(*listing), NULL, call) : NULL;
    const struct id first = after != NULL ? call_id_beside(id_in(after), 1) : (struct id){{0}};
    if (listing != NULL && entries_find(future, user, listing, &first)) {
        struct file_job *job = &listing->work.job;
        listing->entries.last.key_bytes = ID_BYTES;
        file_job_await(job, row_cursor_read(job, &listing->entries, LIST_PAGE_FILES, call),
                       on_page);
    }
    return call_end(future);
}

const struct columba_file_page *columba_future_files(const struct columba_future *future)
{
    const bool has_page =
        columba_future_code(future) == COLUMBA_ERROR_OK && future->result_kind == RESULT_FILES;
    return has_page ? &future->result.files : NULL;
}

/* ---- deleting ---- */

/* A user may remove neither others' references nor a service's entry. The next sweep does. */
static void on_removal_error(struct file_job *job, const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_FORBIDDEN) {
        job->next(job);
    } else {
        job->future->error = *error;
        future_done(job->future);
    }
}

static void removal_begin(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    job->on_error = on_removal_error;
    if (pieces_are_removable(work)) {
        pieces_remove(work, attachment_chunks(work->entry.file.about.bytes), file_job_finish);
    } else {
        file_job_finish(job);
    }
}

/* A sweep finds the chunks by the ledger entry, which a device need not have written. */
static void removal_postpone(struct file_job *job)
{
    const struct listing *listing = container_of(job, struct listing, work.job);
    if (listing->has_entry) {
        file_job_finish(job);
    } else {
        file_job_await(job, ledger_put(job, &listing->work.entry), file_job_finish);
    }
}

/* A reported file is left to the sweeps. The nodes see to that if the caller is a device. */
static void on_closed(struct file_job *job)
{
    struct listing *listing = container_of(job, struct listing, work.job);
    if (listing->respects_holds) {
        const struct file_id file = file_id_of(&listing->work.entry.file);
        hold_find(&listing->work, &file, &job->service, removal_postpone, removal_begin);
    } else {
        removal_begin(job);
    }
}

static void on_scheduled(struct file_job *job)
{
    const struct piece_job *work = container_of(job, struct piece_job, job);
    file_job_await(job, pieces_close(work, &work->entry.file.id, true, &job->service), on_closed);
}

/* Without an entry, only a URL says what there is to remove: an attachment from before 0.4.0. */
static void on_entry(struct file_job *job)
{
    struct piece_job *work = container_of(job, struct piece_job, job);
    const struct columba_row_page *page = columba_future_rows(job->response);
    const bool is_found = page->row_count > 0 && ledger_row_read(&page->rows[0], &work->entry);
    struct listing *listing = container_of(work, struct listing, work);
    listing->has_entry = is_found;
    listing->respects_holds = !id_is_zero(&job->future->delegation.user);
    if (is_found || (work->entry.file.owner[0] != '\0' && !piece_is_object(&work->entry.file))) {
        file_job_await(
            job, ledger_schedule(job, &work->entry.file, client_unix_ms(job->client->core), true),
            on_scheduled);
    } else {
        file_job_finish(job);
    }
}

static void deletion_begin(struct listing *listing, const struct columba_file_deletion *deletion,
                           const struct columba_call *call)
{
    struct file_job *job = &listing->work.job;
    struct file_address file = {.key.file = id_in(&deletion->id)};
    const char *user = deletion->user;
    if (deletion->url != NULL) {
        if (!file_address_read(slice_of_text(deletion->url), &file) ||
            (file.is_on_nodes && file.bytes > COLUMBA_ATTACHMENT_MAX_BYTES)) {
            future_refuse(job->future, ERR_INVALID, "the URL is not that of a stored file");
            return;
        }
        if (user != NULL && strcmp(user, file.owner) != 0) {
            future_refuse(job->future, ERR_FORBIDDEN, "the file belongs to another user");
            return;
        }
        ledger_entry_address(&listing->work.entry, &file);
        user = file.owner;
    }
    if (entries_find(job->future, user, listing, &file.key.file)) {
        /* Only this request is on the caller's behalf. It checks the login and the owner. */
        file_job_await(job, row_cursor_read(job, &listing->entries, 1, call), on_entry);
    }
}

struct columba_future *columba_file_delete(struct columba_client *client,
                                           const struct columba_file_deletion *given,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_file_deletion deletion;
    if (call_is_begun(future) && call_arguments(future, given, &deletion, sizeof(deletion))) {
        struct listing *listing = piece_job_begin(future, sizeof(*listing), deletion.bucket, call);
        if (listing != NULL) {
            deletion_begin(listing, &deletion, call);
        }
    }
    return call_end(future);
}
