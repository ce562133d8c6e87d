/*
 * A download opens chunks in order until it has the wanted one. To jump, it takes the stream's
 * nonce from the wanted piece. Attachments from before 0.4.0 have none, and start at the first.
 */
#include <inttypes.h>

#include "base/assert.h"
#include "client/files/transfer.h"

static void download_continue(struct file_job *job);

static uint32_t wanted_chunk(const struct columba_transfer *transfer)
{
    return (uint32_t)(transfer->download.offset / CHUNK_BYTES);
}

/* Opens the piece's chunks up to the wanted one. */
static void piece_open(struct columba_transfer *transfer)
{
    struct file_job *job = &transfer->work.job;
    const struct attachment *file = &transfer->work.entry.file;
    const uint32_t chunks = attachment_chunks(file->about.bytes);
    COLUMBA_ASSERT(transfer->chunk <= wanted_chunk(transfer));
    do {
        const size_t at = (size_t)(transfer->chunk % piece_chunks(file)) * CHUNK_SEALED_BYTES;
        const size_t bytes = chunk_plain_bytes(file, transfer->chunk);
        if (at + bytes + SEAL_BYTES > transfer->piece_bytes ||
            !chunk_open(&transfer->stream, slice_of(transfer->piece + at, bytes + SEAL_BYTES),
                        transfer->chunk + 1 == chunks, transfer->download.plain)) {
            future_refuse(job->future, ERR_WRONG_KEY,
                          "part %" PRIu32 " of the file was altered, or does not match its URL",
                          transfer->chunk + 1);
            return;
        }
        transfer->chunk++;
        if (transfer->chunk > wanted_chunk(transfer)) {
            const size_t skipped = (size_t)(transfer->download.offset % CHUNK_BYTES);
            transfer->download.data = slice_of(transfer->download.plain + skipped, bytes - skipped);
            file_job_finish(job);
            return;
        }
    } while (transfer->chunk % piece_chunks(file) != 0);
    file_job_pause(job, 0, download_continue);
}

static void object_received(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    transfer->piece_bytes = job->object.bytes;
    piece_open(transfer);
}

static void row_received(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    const struct slice sealed = piece_row_value(job->response, "data");
    if (piece_is_object(&transfer->work.entry.file)) {
        const struct object_request get = {
            .method = HTTP_GET, .body = transfer->piece, .bytes = transfer->piece_capacity};
        piece_object_await(&transfer->work, transfer->chunk, get, object_received);
    } else if (sealed.size == 0 || sealed.size > CHUNK_SEALED_BYTES) {
        future_refuse(job->future, ERR_NOT_FOUND, "the file was removed, or never fully uploaded");
    } else {
        memcpy(transfer->piece, sealed.data, sealed.size);
        transfer->piece_bytes = sealed.size;
        piece_open(transfer);
    }
}

/* The row is read for an object too, so that the nodes can stop a user in the middle of a file. */
static void download_continue(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    if (transfer->chunk % piece_chunks(&transfer->work.entry.file) != 0) {
        piece_open(transfer);
        return;
    }
    file_job_await(job,
                   piece_window_read(&transfer->window, job->client, &transfer->work.entry.file,
                                     transfer->chunk, &transfer->options),
                   row_received);
}

/* A nonce begins with a counter from 1, so the storage cannot pass one piece off as another. */
static void nonce_received(struct file_job *job)
{
    struct columba_transfer *transfer = transfer_of(job);
    const struct attachment *file = &transfer->work.entry.file;
    const uint32_t first = wanted_chunk(transfer) - wanted_chunk(transfer) % piece_chunks(file);
    const struct slice nonce = piece_row_value(job->response, "nonce");
    uint8_t counter[sizeof(uint32_t)];
    for (unsigned i = 0; i < sizeof(counter); i++) {
        counter[i] = (uint8_t)((first + 1) >> 8 * i);
    }
    chunks_begin(&transfer->stream, file);
    if (nonce.size == NONCE_BYTES && memcmp(nonce.data, counter, sizeof(counter)) == 0) {
        memcpy(transfer->stream.state.nonce, nonce.data, NONCE_BYTES);
        transfer->chunk = first;
        row_received(job);
    } else {
        transfer->chunk = 0;
        download_continue(job);
    }
}

struct columba_future *columba_download_read(struct columba_transfer *transfer, uint64_t offset)
{
    struct columba_future *future = transfer_call_begin(transfer, 1U << TRANSFER_DOWNLOAD);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    struct piece_job *work = &transfer->work;
    transfer->download.offset = offset;
    transfer->download.data = slice_of(transfer->download.plain, 0);
    if (offset >= work->entry.file.about.bytes) {
        file_job_finish(&work->job);
    } else if (wanted_chunk(transfer) == transfer->chunk) {
        download_continue(&work->job);
    } else {
        file_job_await(&work->job,
                       piece_window_read(&transfer->window, work->job.client, &work->entry.file,
                                         wanted_chunk(transfer), &transfer->options),
                       nonce_received);
    }
    return call_end(future);
}

const void *columba_download_data(const struct columba_transfer *transfer, size_t *out_bytes)
{
    *out_bytes = transfer == NULL ? 0 : transfer->download.data.size;
    return transfer == NULL ? NULL : transfer->download.data.data;
}

struct columba_transfer *columba_download_open(struct columba_client *client, const char *url,
                                               const struct columba_bucket *bucket,
                                               const struct columba_call *call,
                                               struct columba_error_info *out_error)
{
    struct columba_future *check = call_begin(client, call, call_done_plain);
    struct columba_transfer *transfer = NULL;
    struct attachment file;
    const char *problem = attachment_read(url != NULL ? url : "", &file);
    if (call_is_begun(check) && problem != NULL) {
        future_refuse(check, ERR_INVALID, "the file's URL: %s", problem);
    } else if (call_is_begun(check)) {
        transfer = transfer_create(check, &file, bucket, true, call);
    }
    transfer_check_end(check, out_error);
    return transfer;
}
