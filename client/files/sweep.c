/*
 * A sweep takes the ledger's entries one at a time, so it never has more than one request in
 * flight. Any number of sweeps may run at once, because a message that has gone never returns.
 *
 *   message known    it is read; the file goes unless the message still has it
 *   message unknown  the owner's messages since the upload are searched; the entry gets the first
 *                    that has the file, and without one an overdue file goes
 */
#include <stdio.h>

#include "base/assert.h"
#include "client/files/pieces.h"

#define PAGE_ENTRIES 64U
/* A client may make its message's id before it uploads, by a clock of its own. */
#define EARLY_MS 60000U

struct sweep {
    struct piece_job work;
    struct ledger_range range;
    unsigned shards_left; /* with the range's */
    struct ledger_entry page[PAGE_ENTRIES];
    size_t page_count;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1]; /* as the caller says, or "" */
    struct id message;
    bool is_final; /* the read is at ALL, and the file goes if it finds nothing */
    struct columba_error_info first_error;
};

static void entry_next(struct file_job *job);
static void messages_received(struct file_job *job);

static struct sweep *sweep_of(struct file_job *job)
{
    return container_of(job, struct sweep, work.job);
}

static void messages_read(struct sweep *sweep, struct columba_id after)
{
    struct file_job *job = &sweep->work.job;
    const struct ledger_entry *entry = &sweep->work.entry;
    const bool is_search = id_is_zero(&entry->message);
    const struct id behind = call_id_beside(entry->message, 1);
    const struct columba_id before = id_out(&behind);
    const struct columba_history_read read = {.conversation = entry->conversation,
                                              .after = &after,
                                              .before = is_search ? NULL : &before,
                                              .from = is_search ? entry->file.owner : NULL,
                                              .oldest_first = true};
    struct columba_call call = job->service;
    if (sweep->is_final) {
        call.consistency = COLUMBA_CONSISTENCY_ALL;
    }
    file_job_await(job, columba_history(job->client, &read, &call), messages_received);
}

static void message_read(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    COLUMBA_ASSERT(!id_is_zero(&sweep->work.entry.message));
    const struct id after = call_id_beside(sweep->work.entry.message, -1);
    messages_read(sweep, id_out(&after));
}

static bool is_removable(const struct file_job *job, const struct ledger_entry *entry)
{
    return !piece_is_object(&entry->file) || job->bucket.url[0] != '\0';
}

static void file_remove(struct sweep *sweep)
{
    if (!is_removable(&sweep->work.job, &sweep->work.entry)) {
        entry_next(&sweep->work.job);
        return;
    }
    pieces_remove(&sweep->work, attachment_chunks(sweep->work.entry.file.about.bytes), entry_next);
}

static void message_missing(struct sweep *sweep)
{
    if (sweep->is_final) {
        file_remove(sweep);
    } else if (id_is_zero(&sweep->work.entry.message)) {
        entry_next(&sweep->work.job);
    } else {
        sweep->is_final = true;
        message_read(&sweep->work.job);
    }
}

static bool has_file(const struct columba_message *message, const struct attachment *file)
{
    struct attachment named;
    return attachment_read(message->media_url, &named) == NULL && id_equal(&named.id, &file->id);
}

static void messages_received(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    struct ledger_entry *entry = &sweep->work.entry;
    const struct columba_history_page *page = columba_future_history(job->response);
    const bool is_search = id_is_zero(&entry->message);
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        if (is_search && has_file(message, &entry->file)) {
            entry->message = id_in(&message->id);
            file_job_await(job, ledger_put(job, entry), entry_next);
            return;
        }
        if (message->problem == COLUMBA_ERROR_UNDECIDED || has_file(message, &entry->file)) {
            entry_next(job);
            return;
        }
        if (!is_search && message->is_deleted) {
            file_remove(sweep);
            return;
        }
    }
    if (page->more) {
        messages_read(sweep, page->next);
    } else {
        message_missing(sweep);
    }
}

static bool is_overdue(const struct file_job *job, const struct ledger_entry *entry)
{
    return client_unix_ms(job->client->core) > entry->began_ms + entry->unsent_s * UINT64_C(1000);
}

static void entry_check(struct sweep *sweep)
{
    struct file_job *job = &sweep->work.job;
    struct ledger_entry *entry = &sweep->work.entry;
    sweep->is_final = false;
    if (!id_is_zero(&entry->message)) {
        message_read(job);
    } else if (!id_is_zero(&sweep->message)) {
        entry->message = sweep->message;
        memcpy(entry->conversation, sweep->conversation, sizeof(entry->conversation));
        file_job_await(job, ledger_put(job, entry), message_read);
    } else {
        sweep->is_final = is_overdue(job, entry);
        messages_read(sweep,
                      columba_message_id_make(entry->began_ms - EARLY_MS, 0, entry->file.owner));
    }
}

static void shard_next(struct sweep *sweep)
{
    COLUMBA_ASSERT(sweep->shards_left > 0);
    sweep->shards_left--;
    sweep->range = (struct ledger_range){.shard = (sweep->range.shard + 1U) % LEDGER_SHARDS};
}

static void page_received(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    const struct columba_row_page *page = columba_future_rows(job->response);
    COLUMBA_ASSERT(sweep->page_count == 0);
    for (size_t i = 0; i < page->row_count && i < PAGE_ENTRIES; i++) {
        struct ledger_entry *entry = &sweep->page[sweep->page_count];
        if (ledger_row_read(&page->rows[i], entry) &&
            (is_removable(job, entry) || !id_is_zero(&sweep->message))) {
            sweep->page_count++;
        }
    }
    if (!ledger_range_advance(&sweep->range, page)) {
        shard_next(sweep);
    }
    entry_next(job);
}

static void entry_next(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    if (sweep->page_count > 0) {
        sweep->page_count--;
        sweep->work.entry = sweep->page[sweep->page_count];
        entry_check(sweep);
    } else if (sweep->shards_left > 0) {
        file_job_await(job, ledger_scan(job, &sweep->range, PAGE_ENTRIES), page_received);
    } else {
        job->future->error = sweep->first_error;
        future_done(job->future);
    }
}

static void on_error(struct file_job *job, const struct columba_error_info *error)
{
    struct sweep *sweep = sweep_of(job);
    if (error->code == COLUMBA_ERROR_UNKNOWN_CONVERSATION && job->next == messages_received) {
        message_missing(sweep);
        return;
    }
    if (sweep->first_error.code == COLUMBA_ERROR_OK) {
        sweep->first_error = *error;
    }
    if (job->next == page_received) {
        sweep->shards_left = 0; /* the others would most likely each wait for the same timeout */
    }
    entry_next(job);
}

static void unsent_finish(struct file_job *job, bool is_stored)
{
    if (is_stored) {
        file_job_finish(job);
    } else {
        future_refuse(job->future, ERR_NOT_FOUND,
                      "the file has expired or was removed: upload it again");
    }
}

static void unsent_piece_received(struct file_job *job)
{
    unsent_finish(job, columba_future_rows(job->response)->row_count > 0);
}

static void unsent_entry_received(struct file_job *job)
{
    struct sweep *sweep = sweep_of(job);
    struct ledger_entry *entry = &sweep->work.entry;
    const struct columba_row_page *page = columba_future_rows(job->response);
    if (page->row_count == 0 || !ledger_row_read(&page->rows[0], entry)) {
        /* A device's attachment has no entry, and may be stored out of this client's reach. */
        if (entry->file.about.place == COLUMBA_ATTACHMENT_DIRECTORY || !is_removable(job, entry)) {
            file_job_finish(job);
        } else {
            file_job_await(job, piece_row_get(&sweep->work, 0, &job->service),
                           unsent_piece_received);
        }
    } else if (id_is_zero(&entry->message) && is_overdue(job, entry)) {
        unsent_finish(job, false);
    } else if (strcmp(entry->conversation, sweep->conversation) == 0) {
        file_job_finish(job); /* also if it has a message, because the send may be a retry */
    } else if (id_is_zero(&entry->message)) {
        /* If the sender dies after the send, a sweep must know where to search. */
        memcpy(entry->conversation, sweep->conversation, sizeof(entry->conversation));
        file_job_await(job, ledger_put(job, entry), file_job_finish);
    } else {
        future_refuse(job->future, ERR_INVALID,
                      "the file belongs to a message in another conversation: upload it again");
    }
}

static void unsent_check(struct sweep *sweep, const char *sender)
{
    struct file_job *job = &sweep->work.job;
    job->on_error = NULL;
    if (strcmp(sweep->work.entry.file.owner, sender) == 0) {
        file_job_await(job, ledger_scan(job, &sweep->range, 1), unsent_entry_received);
    } else {
        file_job_finish(job); /* another user's URL is only text */
    }
}

static void sweep_stop(struct columba_future *future)
{
    file_job_stop(future);
    file_job_clear(future->state);
}

/* False: the future is refused. */
static bool scope_read(struct sweep *sweep, const struct columba_sweep *scope)
{
    struct columba_future *future = sweep->work.job.future;
    struct attachment file;
    struct slice name;
    if (scope->user == NULL && scope->url == NULL) {
        /* Sweeps that are often interrupted still reach every shard. */
        sweep->range.shard = (uint8_t)randombytes_uniform(LEDGER_SHARDS);
        sweep->shards_left = LEDGER_SHARDS;
        return true;
    }
    if (!call_name(future, "user", scope->user, &name)) {
        return false;
    }
    sweep->shards_left = 1;
    if (scope->url == NULL) {
        sweep->range = ledger_range_of(scope->user, NULL);
        return true;
    }
    sweep->message = id_in(&scope->message);
    if (attachment_read(scope->url, &file) != NULL ||
        !(id_is_zero(&sweep->message) || message_id_is_valid(&sweep->message))) {
        future_refuse(future, ERR_INVALID, "to sweep one file, give its URL and its message's id");
        return false;
    }
    if (!call_name(future, "conversation", scope->conversation, &name)) {
        return false;
    }
    snprintf(sweep->conversation, sizeof(sweep->conversation), "%s", scope->conversation);
    sweep->range = ledger_range_of(scope->user, &file.id);
    sweep->work.entry.file = file;
    sweep->work.job.has_deadline = true;
    return true;
}

struct columba_future *columba_files_sweep(struct columba_client *client,
                                           const struct columba_sweep *given,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_sweep scope;
    if (!call_is_begun(future) || !call_arguments(future, given, &scope, sizeof(scope))) {
        return call_end(future);
    }
    struct sweep *sweep = call_allocate(future, 1, sizeof(*sweep));
    if (sweep == NULL) {
        return call_end(future);
    }
    memset(sweep, 0, sizeof(*sweep));
    struct file_job *job = &sweep->work.job;
    const char *problem =
        file_job_init(job, client, call != NULL ? call->timeout_ms : 0, scope.bucket);
    file_job_start(job, future);
    future->left = sweep_stop;
    job->on_error = on_error;
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
    } else if (scope_read(sweep, &scope)) {
        if (scope.url != NULL && id_is_zero(&sweep->message)) {
            unsent_check(sweep, scope.user);
        } else {
            entry_next(job);
        }
    }
    return call_end(future);
}
