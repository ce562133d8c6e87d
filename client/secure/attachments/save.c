/*
 * columba_secure_save. It writes a part file beside the target, and continues behind what an
 * earlier attempt has left there. The file gets its name once its hash is right.
 *
 * Until then the part is encrypted under the attachment's key, so one that is abandoned is of no
 * use once its message is gone. It needs no MAC, because the hash covers it.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/runtime/host.h"
#include "client/runtime/path.h"
#include "client/secure/attachments/cache.h"
#include "client/secure/attachments/transfer.h"

static void save_step(struct transfer *transfer);

/* Encrypts or decrypts transfer->bytes, as the part has them at transfer->chunk. */
static void part_cipher(struct transfer *transfer)
{
    static const uint8_t label[] = "columba part file";
    uint8_t key[crypto_stream_chacha20_ietf_KEYBYTES];
    uint8_t nonce[crypto_stream_chacha20_ietf_NONCEBYTES] = {0};
    crypto_generichash(key, sizeof(key), label, sizeof(label), transfer->attachment.key,
                       sizeof(transfer->attachment.key));
    bytes_put_u32_be(nonce, transfer->chunk);
    crypto_stream_chacha20_ietf_xor(transfer->bytes, transfer->bytes,
                                    transfer_plain_bytes(transfer), nonce, key);
    sodium_memzero(key, sizeof(key));
}

static bool plain_write(struct transfer *transfer)
{
    const uint64_t at = (uint64_t)transfer->chunk * CHUNK_BYTES;
    if (transfer->memory.data == NULL) {
        part_cipher(transfer);
        return transfer_write_at(transfer->plain, transfer->bytes, transfer_plain_bytes(transfer),
                                 at);
    }
    COLUMBA_ASSERT(at + transfer_plain_bytes(transfer) <= transfer->memory.size);
    memcpy(transfer->memory.data + at, transfer->bytes, transfer_plain_bytes(transfer));
    return true;
}

static bool hash_is_right(struct transfer *transfer)
{
    uint8_t hash[sizeof(transfer->attachment.about.hash)];
    crypto_generichash_final(&transfer->hash, hash, sizeof(hash));
    return memcmp(hash, transfer->attachment.about.hash, sizeof(hash)) == 0;
}

static void part_remove(const struct transfer *transfer)
{
    if (transfer->part != NULL) {
        unlink(transfer->part);
    }
}

/* Before the refusal, which frees the transfer. */
static void part_refuse(struct transfer *transfer, const char *path)
{
    const int cause = errno;
    part_remove(transfer);
    errno = cause;
    transfer_refuse_file(transfer, path);
}

/* In one turn, so that no cancellation leaves it half done. */
static bool part_decrypt(struct transfer *transfer)
{
    for (transfer->chunk = 0; transfer->chunk < transfer_chunks(transfer); transfer->chunk++) {
        if (!transfer_plain_read(transfer) || !plain_write(transfer)) {
            return false;
        }
    }
    return true;
}

static void save_end(struct transfer *transfer)
{
    if (!hash_is_right(transfer)) {
        part_remove(transfer);
        future_refuse(transfer->future, ERR_WRONG_KEY,
                      "the received file does not match the hash in the message");
        return;
    }
    if (transfer->memory.data != NULL) {
        transfer_done(transfer);
        return;
    }
    if (ftruncate(transfer->plain, (off_t)transfer->attachment.about.bytes) != 0) {
        transfer_refuse_file(transfer, transfer->part);
    } else if (!part_decrypt(transfer)) {
        part_refuse(transfer, transfer->part);
    } else if (!host_file_sync(transfer->plain) ||
               !host_file_rename_new(transfer->part, transfer->path)) {
        part_refuse(transfer, transfer->path);
    } else {
        transfer_done(transfer);
    }
}

/* What an attempt before has left may be damaged. */
static void save_anew(struct transfer *transfer)
{
    transfer->there = 0;
    transfer_rewind(transfer);
    if (ftruncate(transfer->plain, 0) != 0) {
        transfer_refuse_file(transfer, transfer->part);
    } else {
        transfer_next(transfer, save_step);
    }
}

static void chunk_take(struct transfer *transfer, struct slice sealed)
{
    size_t size = transfer_plain_bytes(transfer);
    bool is_right =
        sealed.size == size + crypto_secretstream_xchacha20poly1305_ABYTES &&
        chunk_open(&transfer->chunks, sealed, transfer_is_at_last(transfer), transfer->bytes);
    if (!is_right && transfer->there > 0) {
        save_anew(transfer);
        return;
    }
    if (!is_right) {
        part_remove(transfer);
        future_refuse(transfer->future, ERR_WRONG_KEY,
                      "part %" PRIu32 " of %" PRIu32
                      " was altered, truncated or swapped, or the message gives a wrong file size",
                      transfer->chunk + 1, transfer_chunks(transfer));
        return;
    }
    if (sealed.data != transfer->seal) { /* it has come from the nodes */
        cache_put(transfer_cache(transfer), &transfer->attachment, transfer->chunk, sealed);
    }
    crypto_generichash_update(&transfer->hash, transfer->bytes, size);
    if (!plain_write(transfer)) {
        transfer_refuse_file(transfer, transfer->part);
        return;
    }
    transfer_advance(transfer, 0);
    transfer_next(transfer, save_step);
}

static void chunk_came(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && transfer_is_answered(asked, transfer)) {
        const struct slice data = piece_row_value(asked, "data");
        if (data.size > 0) {
            chunk_take(transfer, data);
        } else {
            future_refuse(
                transfer->future, ERR_NOT_FOUND,
                "the nodes do not have part %" PRIu32 " of %" PRIu32
                " of the file: the upload is incomplete, or the file has expired or was removed",
                transfer->chunk + 1, transfer_chunks(transfer));
        }
    }
    columba_future_destroy(asked);
}

static void endpoint_gave(void *user, const struct columba_error_info *error, struct slice chunk)
{
    if (error != NULL) {
        transfer_fail(user, error);
    } else {
        chunk_take(user, chunk);
    }
}

static void chunk_ask(struct transfer *transfer)
{
    const struct attachment *file = &transfer->attachment;
    const size_t size = cache_get(transfer_cache(transfer), file, transfer->chunk, transfer->seal);
    if (size > 0) {
        chunk_take(transfer, slice_of(transfer->seal, size));
    } else {
        transfer_ask(transfer,
                     piece_window_read(&transfer->window, transfer->secure->client, file,
                                       transfer->chunk, NULL),
                     chunk_came);
    }
}

static void save_step(struct transfer *transfer)
{
    if (transfer->chunk == transfer_chunks(transfer)) {
        save_end(transfer);
    } else if (transfer->chunk < transfer->there) {
        /* Sealing it again makes the same of the stream as opening it did. */
        size_t size = transfer_plain_bytes(transfer);
        if (!transfer_plain_read(transfer)) {
            transfer_refuse_file(transfer, transfer->part);
            return;
        }
        part_cipher(transfer);
        crypto_generichash_update(&transfer->hash, transfer->bytes, size);
        chunk_seal(&transfer->chunks, slice_of(transfer->bytes, size),
                   transfer_is_at_last(transfer), transfer->seal);
        transfer_advance(transfer, 0);
        transfer_next(transfer, save_step);
    } else if (transfer->endpoint != NULL) {
        endpoint_get(transfer->endpoint, transfer->chunk);
    } else if (transfer->directory == NULL) {
        chunk_ask(transfer);
    } else {
        ssize_t got = pread(transfer->sealed, transfer->seal, sizeof(transfer->seal),
                            (off_t)transfer->chunk * (off_t)CHUNK_SEALED_BYTES);
        chunk_take(transfer, slice_of(transfer->seal, got > 0 ? (size_t)got : 0));
    }
}

static void part_open(struct transfer *transfer)
{
    struct stat about;
    transfer->plain = open(transfer->part, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (transfer->plain < 0 || fstat(transfer->plain, &about) != 0) {
        transfer_refuse_file(transfer, transfer->part);
        return;
    }
    /* The hash is of what this call has written. */
    if (flock(transfer->plain, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        future_refuse(transfer->future, ERR_IN_USE, "%s is being saved already", transfer->path);
        return;
    }
    uint64_t there = (uint64_t)about.st_size / CHUNK_BYTES;
    uint32_t most = transfer_chunks(transfer) - 1;
    transfer->there = there < most ? (uint32_t)there : most;
    transfer_rewind(transfer);
    transfer_next(transfer, save_step);
}

/* False: the transfer is over. */
static bool part_name(struct transfer *transfer, const char *url)
{
    char name[PART_NAME_BYTES], folder[PATH_MAX];
    const char *last = path_last(transfer->path);
    attachment_part_name(url, last, name);
    snprintf(folder, sizeof(folder), "%.*s", (int)(last - transfer->path), transfer->path);
    return transfer_text_set(transfer, &transfer->part, folder, "", name);
}

/* False: the transfer is over. */
static bool save_begin(struct transfer *transfer, const struct columba_secure_download *save)
{
    const char *name = transfer->attachment.about.name;
    struct stat about;
    bool is_named = save->path != NULL
                        ? transfer_text_set(transfer, &transfer->path, save->path, "", "")
                        : transfer_text_set(transfer, &transfer->path,
                                            save->folder != NULL ? save->folder : ".", "/", name);
    if (!is_named || !part_name(transfer, save->url)) {
        return false;
    }
    if (lstat(transfer->path, &about) == 0) {
        future_refuse(transfer->future, ERR_INVALID, "%s already exists and was not overwritten",
                      transfer->path);
        return false;
    }
    if (save->directory == NULL) {
        return transfer_endpoint_open(transfer, &save->endpoint, endpoint_gave);
    }
    if (!transfer_text_set(transfer, &transfer->directory, save->directory, "", "") ||
        !transfer_stored_name(transfer)) {
        return false;
    }
    /* Others write there: a pipe would be waited for. */
    transfer->sealed = open(transfer->stored, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (transfer->sealed < 0) {
        transfer_refuse_file(transfer, transfer->stored);
        return false;
    }
    return true;
}

static void memory_save_begin(struct transfer *transfer, const struct columba_secure_download *save)
{
    COLUMBA_ASSERT(transfer->memory.size == transfer->attachment.about.bytes);
    COLUMBA_ASSERT(save->path != NULL && save->directory == NULL);
    if (transfer_text_set(transfer, &transfer->path, save->path, "", "") &&
        transfer_endpoint_open(transfer, &save->endpoint, endpoint_gave)) {
        transfer_rewind(transfer);
        transfer_next(transfer, save_step);
    }
}

struct columba_future *transfer_save(struct columba_secure *secure,
                                     const struct columba_secure_download *given,
                                     struct transfer_memory memory, const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_secure_download save;
    struct attachment attachment;
    if (call_is_begun(future) && call_arguments(future, given, &save, sizeof(save)) &&
        attachment_to_save(future, &save, &attachment)) {
        COLUMBA_ASSERT(secure != NULL);
        struct transfer *transfer = transfer_new(secure, future);
        if (transfer != NULL) {
            transfer->attachment = attachment;
            transfer->memory = memory;
            (void)cache_use(transfer_cache(transfer), &attachment, secure->cache_opened);
            if (memory.data != NULL) {
                memory_save_begin(transfer, &save);
            } else if (save_begin(transfer, &save)) {
                part_open(transfer);
            }
        }
    }
    return call_end(future);
}

struct columba_future *columba_secure_save(struct columba_secure *secure,
                                           const struct columba_secure_download *given,
                                           const struct columba_call *call)
{
    return transfer_save(secure, given, (struct transfer_memory){.data = NULL}, call);
}
