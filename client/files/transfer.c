#include "client/files/transfer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"

_Static_assert(OBJECT_CHUNKS == PIECE_WINDOW_MAX, "one buffer holds an object or a window");

/* call_begin has checked the options. */
static void options_copy(struct columba_transfer *transfer, const struct columba_call *call)
{
    struct columba_call *options = &transfer->options;
    *options = call != NULL ? *call : (struct columba_call){.size = 0};
    options->made_at_ms = 0; /* a transfer writes one row several times */
    if (options->as_user != NULL) {
        snprintf(transfer->as_user, sizeof(transfer->as_user), "%s", options->as_user);
        options->as_user = transfer->as_user;
    }
    if (options->as_device != NULL) {
        snprintf(transfer->as_device, sizeof(transfer->as_device), "%s", options->as_device);
        options->as_device = transfer->as_device;
    }
}

static bool file_check(struct columba_future *check, const struct attachment *file, bool has_bucket)
{
    const uint64_t max_bytes =
        piece_is_object(file) ? COLUMBA_FILE_MAX_BYTES : COLUMBA_ATTACHMENT_MAX_BYTES;
    if (file->about.place == COLUMBA_ATTACHMENT_DIRECTORY) {
        future_refuse(check, ERR_INVALID, "the file is stored in a directory of its sender's");
    } else if (piece_is_object(file) && !has_bucket) {
        future_refuse(check, ERR_CONFIGURATION, "the file is not on the nodes: give its bucket");
    } else if (file->about.bytes > max_bytes) {
        future_refuse(
            check, ERR_TOO_LARGE, "the file has %" PRIu64 " bytes, and the limit %s is %" PRIu64,
            file->about.bytes, piece_is_object(file) ? "in S3" : "on the nodes", max_bytes);
    }
    return !check->is_done;
}

struct columba_transfer *transfer_create(struct columba_future *check,
                                         const struct attachment *file,
                                         const struct columba_bucket *bucket, bool needs_bucket,
                                         const struct columba_call *call)
{
    if (!file_check(check, file, bucket != NULL || !needs_bucket)) {
        return NULL;
    }
    const uint32_t chunks = attachment_chunks(file->about.bytes);
    const size_t capacity =
        (size_t)(chunks < PIECE_WINDOW_MAX ? chunks : PIECE_WINDOW_MAX) * CHUNK_SEALED_BYTES;
    struct columba_transfer *transfer = sodium_malloc(sizeof(*transfer));
    uint8_t *piece = malloc(capacity);
    if (transfer == NULL || piece == NULL) {
        sodium_free(transfer);
        free(piece);
        future_refuse(check, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    memset(transfer, 0, sizeof(*transfer));
    transfer->piece = piece;
    transfer->piece_capacity = capacity;
    transfer->work.entry.file = *file;
    chunks_begin(&transfer->stream, file);
    options_copy(transfer, call);
    check->client->dependents++;
    const char *problem =
        file_job_init(&transfer->work.job, check->client, transfer->options.timeout_ms, bucket);
    if (problem != NULL) {
        columba_transfer_close(transfer);
        future_refuse(check, ERR_INVALID, "%s", problem);
        return NULL;
    }
    return transfer;
}

void transfer_check_end(struct columba_future *check, struct columba_error_info *out_error)
{
    if (out_error != NULL && check == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (out_error != NULL && check->is_done) {
        *out_error = check->error;
    }
    columba_future_destroy(check);
}

struct columba_future *transfer_call_begin(struct columba_transfer *transfer, unsigned states)
{
    if (transfer == NULL) {
        return call_begin(NULL, NULL, call_done_plain);
    }
    struct file_job *job = &transfer->work.job;
    struct columba_future *future = call_begin(job->client, NULL, call_done_plain);
    if (!call_is_begun(future)) {
        return future;
    }
    if (job->future != NULL) {
        future_refuse(future, ERR_IN_USE, "the transfer has a call in flight: wait for it");
    } else if ((states & 1U << transfer->state) == 0) {
        future_refuse(future, ERR_INVALID,
                      "the call is out of order: begin an upload once, write until it is "
                      "complete or fails, and read only downloads");
    } else {
        file_job_start(job, future);
    }
    return future;
}

void columba_transfer_close(struct columba_transfer *transfer)
{
    if (transfer == NULL) {
        return;
    }
    struct columba_client *client = transfer->work.job.client;
    struct columba_future *future = transfer->work.job.future;
    if (future != NULL) {
        future_refuse(future, ERR_CANCELLED, "the transfer was closed");
        call_end(future);
    }
    piece_window_clear(&transfer->window);
    file_job_clear(&transfer->work.job);
    free(transfer->piece);
    sodium_free(transfer);
    library_release(client);
}
