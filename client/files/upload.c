/*
 * An upload claims its space in the ledger. It then gathers chunks, and stores them with the write
 * that fills its buffer. No request is in flight between two calls, when nobody may dispatch.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base/assert.h"
#include "client/files/claim.h"
#include "client/files/transfer.h"

#define UNSENT_DEFAULT_S 7200U

/* ---- opening ---- */

static bool description_read(struct columba_future *check, const struct columba_upload_new *upload,
                             struct ledger_entry *entry)
{
    struct attachment *file = &entry->file;
    struct file_address address;
    if (upload->url != NULL && file_is_declaration(slice_of_text(upload->url)) &&
        file_address_read(slice_of_text(upload->url), &address)) {
        ledger_entry_address(entry, &address);
        return true;
    }
    if (upload->url != NULL) {
        const char *problem = attachment_read(upload->url, file);
        if (problem != NULL) {
            future_refuse(check, ERR_INVALID, "the file's URL: %s", problem);
        }
        return problem == NULL;
    }
    const struct columba_secure_upload about = {
        .path = "", .name = upload->name, .type = upload->type};
    struct slice from;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    if (!call_name(check, "sender", upload->from, &from) ||
        !attachment_to_send(check, &about, upload->from, file)) {
        return false;
    }
    attachment_make_new(file);
    file->about.bytes = upload->bytes;
    file->about.place =
        upload->bucket != NULL ? COLUMBA_ATTACHMENT_ENDPOINT : COLUMBA_ATTACHMENT_NODES;
    if (!attachment_write(file, url)) {
        future_refuse(check, ERR_INVALID, "the file's name is too long to be sent");
    }
    return !check->is_done;
}

static bool recipient_read(struct columba_future *check, const struct columba_upload_new *upload,
                           struct ledger_entry *entry)
{
    const struct columba_message_send send = {
        .from = entry->file.owner, .to = upload->to, .to_user = upload->to_user};
    struct slice name;
    if (upload->to_user != NULL) {
        return send_direct_name(check, &send, entry->conversation);
    }
    if (upload->to == NULL) {
        return true; /* an avatar */
    }
    if (!call_name(check, "conversation", upload->to, &name)) {
        return false;
    }
    snprintf(entry->conversation, sizeof(entry->conversation), "%s", upload->to);
    return true;
}

struct columba_transfer *columba_upload_open(struct columba_client *client,
                                             const struct columba_upload_new *given,
                                             const struct columba_call *call,
                                             struct columba_error_info *out_error)
{
    struct columba_future *check = call_begin(client, call, call_done_plain);
    struct columba_transfer *transfer = NULL;
    struct columba_upload_new upload = {0};
    struct ledger_entry entry = {0};
    if (call_is_begun(check) && call_arguments(check, given, &upload, sizeof(upload)) &&
        description_read(check, &upload, &entry) && recipient_read(check, &upload, &entry)) {
        transfer = transfer_create(check, &entry.file, upload.bucket, upload.url == NULL, call);
    }
    if (transfer != NULL) {
        entry.unsent_s = upload.unsent_s > 0 ? upload.unsent_s : UNSENT_DEFAULT_S;
        transfer->work.entry = entry;
        transfer->state = TRANSFER_NEW;
        transfer->upload.needs_member = upload.to != NULL && upload.url == NULL;
        transfer->upload.is_import = upload.url != NULL;
        if (upload.url != NULL && (file_is_declaration(slice_of_text(upload.url)) ||
                                   !pieces_are_removable(&transfer->work))) {
            transfer->chunk = attachment_chunks(entry.file.about.bytes);
            snprintf(transfer->upload.url, sizeof(transfer->upload.url), "%s", upload.url);
        }
        transfer->upload.quota_bytes = upload.url != NULL ? 0 : upload.quota_bytes;
        crypto_generichash_init(&transfer->hash, NULL, 0, sizeof(entry.file.about.hash));
    }
    transfer_check_end(check, out_error);
    return transfer;
}

/* ---- claiming space ---- */

static void step_succeed(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    const uint32_t chunks = attachment_chunks(transfer->work.entry.file.about.bytes);
    COLUMBA_ASSERT(transfer->state == TRANSFER_BROKEN);
    transfer->state = transfer->chunk == chunks ? TRANSFER_STORED : TRANSFER_WRITING;
    file_job_finish(job);
}

static void space_claim(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    transfer->work.entry.began_ms = client_unix_ms(job->client->core);
    transfer->upload.has_row = true;
    file_job_await(
        job,
        file_claim(job->client, &transfer->work.entry, transfer->upload.quota_bytes, &job->service),
        step_succeed);
}

static void on_error(struct file_job *job, const struct columba_error_info *error)
{
    struct columba_transfer *transfer = transfer_of(job);
    if (transfer->chunk == 0 && error->code == COLUMBA_ERROR_TOO_LARGE) {
        transfer->upload.has_row = false; /* the quota has refused it */
    }
    job->future->error = *error;
    future_done(job->future);
}

/* A direct conversation may not exist yet, and an imported file's sender may have left. Then any
 * request of the user's will do: it checks the login, and brings the nodes' time. */
static struct columba_future *admission_request(const struct columba_transfer *transfer)
{
    const struct ledger_entry *entry = &transfer->work.entry;
    const struct columba_members_read read = {
        .conversation = entry->conversation, .reader = entry->file.owner, .limit = 1};
    struct columba_client *client = transfer->work.job.client;
    return transfer->upload.needs_member
               ? columba_members(client, &read, &transfer->options)
               : columba_devices(client, entry->file.owner, &transfer->options);
}

struct columba_future *columba_upload_begin(struct columba_transfer *transfer)
{
    struct columba_future *future = transfer_call_begin(transfer, 1U << TRANSFER_NEW);
    if (call_is_begun(future)) {
        transfer->state = TRANSFER_BROKEN;
        transfer->work.job.on_error = on_error;
        file_job_await(&transfer->work.job, admission_request(transfer), space_claim);
    }
    return call_end(future);
}

/* ---- writing ---- */

static void object_write(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    const struct object_request put = {
        .method = HTTP_PUT, .body = transfer->piece, .bytes = transfer->piece_bytes};
    piece_object_await(&transfer->work, transfer->chunk - 1, put, step_succeed);
}

static struct columba_future *gathered_put(struct columba_transfer *transfer, uint32_t chunk)
{
    const struct attachment *file = &transfer->work.entry.file;
    const size_t slot = chunk % PIECE_WINDOW_MAX;
    const struct piece_write piece = {.chunk = chunk,
                                      .nonce = transfer->upload.nonces[slot],
                                      .sealed =
                                          slice_of(transfer->piece + (slot * CHUNK_SEALED_BYTES),
                                                   chunk_plain_bytes(file, chunk) + SEAL_BYTES)};
    return piece_row_put(transfer->work.job.client, file, &piece, &transfer->options);
}

static void rows_write(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    uint32_t *unsent = &transfer->upload.unsent;
    struct columba_future *oldest = NULL;
    while (
        !piece_window_take(&transfer->window, job->client, *unsent == transfer->chunk, &oldest)) {
        if (*unsent == transfer->chunk) {
            step_succeed(job);
            return;
        }
        if (!claim_is_fresh(job->future, &transfer->work.entry)) {
            return;
        }
        piece_window_add(&transfer->window, job->client, gathered_put(transfer, (*unsent)++));
    }
    file_job_await(job, oldest, rows_write);
}

/* False: an import has brought other bytes than its URL describes. */
static bool url_complete(struct columba_transfer *transfer)
{
    struct attachment *file = &transfer->work.entry.file;
    uint8_t hash[sizeof(file->about.hash)];
    crypto_generichash_final(&transfer->hash, hash, sizeof(hash));
    if (transfer->upload.is_import && memcmp(hash, file->about.hash, sizeof(hash)) != 0) {
        return false;
    }
    memcpy(file->about.hash, hash, sizeof(hash));
    return attachment_write(file, transfer->upload.url);
}

static void chunk_write(struct columba_transfer *transfer, struct slice plain)
{
    struct file_job *job = &transfer->work.job;
    const struct attachment *file = &transfer->work.entry.file;
    const uint32_t chunk = transfer->chunk;
    const bool is_last = chunk + 1 == attachment_chunks(file->about.bytes);
    const uint32_t slot = chunk % PIECE_WINDOW_MAX;
    memcpy(transfer->upload.nonces[slot], transfer->stream.state.nonce, NONCE_BYTES);
    if (slot == 0) {
        transfer->piece_bytes = 0;
    }
    COLUMBA_ASSERT(transfer->piece_bytes + plain.size + SEAL_BYTES <= transfer->piece_capacity);
    crypto_generichash_update(&transfer->hash, plain.data, plain.size);
    chunk_seal(&transfer->stream, plain, is_last, transfer->piece + transfer->piece_bytes);
    transfer->piece_bytes += plain.size + SEAL_BYTES;
    transfer->chunk++;
    if (is_last && !url_complete(transfer)) {
        future_refuse(job->future, ERR_INVALID, "the file does not match the hash in its URL");
    } else if (!is_last && slot + 1 < PIECE_WINDOW_MAX) {
        step_succeed(job);
    } else if (piece_is_object(file)) {
        file_job_await(job, gathered_put(transfer, chunk - slot), object_write);
    } else {
        rows_write(job);
    }
}

struct columba_future *columba_upload_write(struct columba_transfer *transfer, const void *data,
                                            size_t bytes)
{
    struct columba_future *future = transfer_call_begin(transfer, 1U << TRANSFER_WRITING);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    const struct ledger_entry *entry = &transfer->work.entry;
    const size_t expected = chunk_plain_bytes(&entry->file, transfer->chunk);
    transfer->state = TRANSFER_BROKEN;
    if (bytes != expected || (data == NULL && bytes > 0)) {
        future_refuse(future, ERR_INVALID, "this write must have %zu bytes, not %zu", expected,
                      data == NULL ? 0 : bytes);
    } else if (claim_is_fresh(future, entry)) {
        chunk_write(transfer, slice_of(data, bytes));
    }
    return call_end(future);
}

const char *columba_upload_url(const struct columba_transfer *transfer)
{
    return transfer != NULL && transfer->state == TRANSFER_STORED ? transfer->upload.url : NULL;
}

static void stored_remove(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    pieces_remove(&transfer->work, transfer->chunk, file_job_finish);
}

static void removal_schedule(struct file_job *job)
{
    const struct attachment *file = &transfer_of(job)->work.entry.file;
    file_job_await(job, ledger_schedule(job, file, client_unix_ms(job->client->core), true),
                   stored_remove);
}

/* What has failed the upload may fail the removal too. Then only the bytes that were written
 * count against the quota, and only until the next sweep. */
static void claim_shrink(struct columba_transfer *transfer)
{
    struct ledger_entry *entry = &transfer->work.entry;
    const uint64_t written_bytes = (uint64_t)transfer->chunk * CHUNK_BYTES;
    if (written_bytes < entry->file.about.bytes) {
        entry->file.about.bytes = written_bytes;
    }
    entry->unsent_s = 0;
    file_job_await(&transfer->work.job, ledger_put(&transfer->work.job, entry), removal_schedule);
}

struct columba_future *columba_upload_discard(struct columba_transfer *transfer)
{
    struct columba_future *future = transfer_call_begin(transfer, ~(1U << TRANSFER_DOWNLOAD));
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    transfer->state = TRANSFER_BROKEN;
    piece_window_clear(&transfer->window);
    /* An import may have met the file that it brings, so only a sweep can decide. */
    if (transfer->upload.has_row && !transfer->upload.is_import) {
        claim_shrink(transfer);
    } else {
        file_job_finish(&transfer->work.job);
    }
    return call_end(future);
}
