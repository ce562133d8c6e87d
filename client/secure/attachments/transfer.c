#include "client/secure/attachments/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/runtime/file_lock.h"
#include "client/runtime/host.h"
#include "client/secure/attachments/cache.h"

/* ---- begin, end ---- */

static void transfer_free(struct transfer *transfer)
{
    list_remove(&transfer->link);
    alarm_clear(&transfer->turn);
    columba_future_destroy(transfer->asking);
    piece_window_clear(&transfer->window);
    if (transfer->plain >= 0) {
        file_lock_close(transfer->plain, library_is_own(transfer->secure->client));
    }
    if (transfer->sealed >= 0) {
        close(transfer->sealed);
    }
    free(transfer->path);
    free(transfer->part);
    free(transfer->directory);
    free(transfer->stored);
    free(transfer->url);
    free(transfer->marks);
    endpoint_destroy(transfer->endpoint);
    sodium_memzero(transfer, sizeof(*transfer));
    free(transfer);
}

/* The future has ended, or nobody waits for it any more. */
static void transfer_left(struct columba_future *future)
{
    struct transfer *transfer = future->state;
    const bool is_resumable =
        future->error.retryable || future->error.code == COLUMBA_ERROR_CANCELLED;
    future->left = NULL;
    if (transfer->drops_part && future->result_kind != RESULT_FILE && !is_resumable) {
        unlink(transfer->part);
    }
    transfer_free(transfer);
}

void transfer_drop_part_unless_resumable(struct columba_future *future)
{
    struct transfer *transfer = future->state;
    COLUMBA_ASSERT(future->left == transfer_left);
    transfer->drops_part = transfer->part != NULL;
}

struct transfer_progress transfer_progress(const struct columba_future *future)
{
    const struct transfer *transfer = future->state;
    COLUMBA_ASSERT(future->left == transfer_left);
    const uint64_t bytes = (uint64_t)transfer->finished * CHUNK_BYTES;
    const uint64_t total_bytes = transfer->attachment.about.bytes;
    return (struct transfer_progress){.bytes = bytes < total_bytes ? bytes : total_bytes,
                                      .total_bytes = total_bytes};
}

void transfers_end(struct columba_secure *secure)
{
    while (!list_is_empty(&secure->transfers)) {
        struct transfer *transfer = container_of(secure->transfers.next, struct transfer, link);
        /* and it goes */
        future_refuse(transfer->future, ERR_CANCELLED, "the device was closed or suspended");
    }
}

void transfers_cache_in(struct columba_secure *secure, struct database *store,
                        struct alarm *uploader)
{
    if (secure != NULL) {
        secure->cache = store;
        secure->uploader = uploader;
        secure->cache_opened = cache_last_use(store);
    }
}

static void turn_ring(struct alarm *alarm)
{
    struct transfer *transfer = container_of(alarm, struct transfer, turn);
    struct columba_future *future = transfer->future;
    transfer->step(transfer);
    call_end(future);
}

void transfer_next(struct transfer *transfer, void (*step)(struct transfer *))
{
    transfer->step = step;
    alarm_set(transfer->secure->client, &transfer->turn, 0);
}

struct transfer *transfer_new(struct columba_secure *secure, struct columba_future *future)
{
    struct transfer *transfer = calloc(1, sizeof(*transfer));
    if (transfer == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    transfer->secure = secure;
    transfer->future = future;
    transfer->plain = transfer->sealed = -1;
    alarm_init(&transfer->turn, turn_ring);
    list_append(&secure->transfers, &transfer->link);
    future->state = transfer;
    future->left = transfer_left;
    return transfer;
}

void transfer_fail(struct transfer *transfer, const struct columba_error_info *error)
{
    transfer->future->error = *error;
    future_done(transfer->future);
}

void transfer_refuse_file(struct transfer *transfer, const char *path)
{
    enum columba_error error = error_is_full_disk(errno) ? ERR_DISK_FULL
                               : errno == ENOENT         ? ERR_NOT_FOUND
                                                         : ERR_IO;
    future_refuse(transfer->future, error, "%s: %s", path, strerror(errno));
}

bool transfer_text_set(struct transfer *transfer, char **out, const char *one, const char *between,
                       const char *other)
{
    if (asprintf(out, "%s%s%s", one, between, other) >= 0) {
        return true;
    }
    *out = NULL;
    future_refuse(transfer->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    return false;
}

bool transfer_endpoint_open(struct transfer *transfer, const struct columba_endpoint *server,
                            endpoint_done done)
{
    struct columba_error_info error;
    if (transfer->attachment.about.place != COLUMBA_ATTACHMENT_ENDPOINT) {
        return true;
    }
    transfer->endpoint = endpoint_create(transfer->secure->client, server, &transfer->attachment,
                                         done, transfer, &error);
    if (transfer->endpoint == NULL) {
        transfer_fail(transfer, &error);
        return false;
    }
    return transfer_text_set(transfer, &transfer->url, server->url, "", "");
}

/* ---- chunks ---- */

uint32_t transfer_chunks(const struct transfer *transfer)
{
    return attachment_chunks(transfer->attachment.about.bytes);
}

bool transfer_is_at_last(const struct transfer *transfer)
{
    return transfer->chunk + 1 == transfer_chunks(transfer);
}

size_t transfer_plain_bytes(const struct transfer *transfer)
{
    return chunk_plain_bytes(&transfer->attachment, transfer->chunk);
}

struct database *transfer_cache(const struct transfer *transfer)
{
    return transfer->attachment.about.place == COLUMBA_ATTACHMENT_NODES ? transfer->secure->cache
                                                                        : NULL;
}

void transfer_advance(struct transfer *transfer, uint32_t in_flight)
{
    transfer->chunk++;
    COLUMBA_ASSERT(in_flight <= transfer->chunk);
    if (transfer->finished < transfer->chunk - in_flight) {
        transfer->finished = transfer->chunk - in_flight;
    }
}

void transfer_rewind(struct transfer *transfer)
{
    transfer->chunk = 0;
    chunks_begin(&transfer->chunks, &transfer->attachment);
    crypto_generichash_init(&transfer->hash, NULL, 0, sizeof(transfer->attachment.about.hash));
}

/* False: it is not there as a whole. */
static bool read_at(int file, uint8_t *out, size_t size, uint64_t at)
{
    size_t done = 0;
    while (done < size) {
        ssize_t got = pread(file, out + done, size - done, (off_t)(at + done));
        if (got == 0 || (got < 0 && errno != EINTR)) {
            return false;
        }
        done += got > 0 ? (size_t)got : 0;
    }
    return true;
}

bool transfer_write_at(int file, const uint8_t *bytes, size_t size, uint64_t at)
{
    size_t done = 0;
    while (done < size) {
        ssize_t written = pwrite(file, bytes + done, size - done, (off_t)(at + done));
        if (written < 0 && errno != EINTR) {
            return false;
        }
        done += written > 0 ? (size_t)written : 0;
    }
    return true;
}

bool transfer_plain_read(struct transfer *transfer)
{
    const uint64_t at = (uint64_t)transfer->chunk * CHUNK_BYTES;
    if (transfer->memory.data == NULL) {
        return read_at(transfer->plain, transfer->bytes, transfer_plain_bytes(transfer), at);
    }
    memcpy(transfer->bytes, transfer->memory.data + at, transfer_plain_bytes(transfer));
    return true;
}

bool transfer_stored_name(struct transfer *transfer)
{
    char id[2 * ID_BYTES + 1];
    sodium_bin2hex(id, sizeof(id), transfer->attachment.id.bytes, ID_BYTES);
    return transfer_text_set(transfer, &transfer->stored, transfer->directory, "/", id);
}

bool transfer_part_keep(struct transfer *transfer, int file, const char *path)
{
    if (host_file_sync(file) && rename(transfer->part, path) == 0) {
        return true;
    }
    transfer_refuse_file(transfer, path);
    return false;
}

void transfer_done(struct transfer *transfer)
{
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    struct columba_future *future = transfer->future;
    struct columba_secure_file *file = &future->result.file;
    if (!attachment_write(&transfer->attachment, url)) {
        future_refuse(future, ERR_TOO_LARGE, "the file's name is too long to be sent");
        return;
    }
    *file = (struct columba_secure_file){.about = transfer->attachment.about};
    file->url = call_copy(future, slice_of_text(url));
    file->path = file->url == NULL ? NULL : call_copy(future, slice_of_text(transfer->path));
    if (file->path != NULL) {
        future->result_kind = RESULT_FILE;
        future_done(future);
    }
}

/* ---- the nodes ---- */

bool transfer_is_answered(struct columba_future *asked, struct transfer *transfer)
{
    transfer->asking = NULL;
    if (asked->error.code != COLUMBA_ERROR_OK) {
        transfer_fail(transfer, &asked->error);
        return false;
    }
    return true;
}

void transfer_ask(struct transfer *transfer, struct columba_future *asking,
                  columba_callback answered)
{
    transfer->asking = asking;
    if (asking == NULL) {
        future_refuse(transfer->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    columba_future_set_callback(asking, answered, transfer);
}
