/*
 * Files on their way: columba_secure_attach and _save. One chunk after the other, each in a turn of
 * the dispatch, so that messages go on meanwhile.
 *
 *   attach   the file is hashed; it gets a key, which stays the same until it is all there, or has
 *            one from an attempt before; then it is sealed, and what is not there yet is stored
 *   save     into a part beside its path, behind what is there of an attempt before; then it is
 *            hashed, and gets its name
 *
 * With a store, the chunks of files on the nodes also go to its cache, and come from there. An
 * attach that cannot reach the nodes then fills only the cache, and the store uploads the file
 * later.
 *
 * Both end with an error where something fails, and go on when they are called again. Whatever ends
 * the future ends the transfer, which is gone then: whoever has refused returns.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/files/claim.h"
#include "client/files/pieces.h"
#include "client/runtime/file_lock.h"
#include "client/runtime/path.h"
#include "client/secure/attachments/cache.h"
#include "client/secure/attachments/endpoint.h"
#include "client/secure/file.h"
#include "client/secure/job.h"

/* Read in one turn. */
#define TURN_CHUNKS 16u
#define CHUNK_ROW_BYTES (ID_BYTES + 4u)
#define MARK_BYTES 16u
/* How long an attach that could be deferred waits for a connection. */
#define CONNECT_WAIT_MS 2000u
/* A device may queue the message, and then be offline for days. */
#define UNSENT_DEFAULT_S (7u * 24u * 3600u)

struct transfer {
    struct list link; /* in secure->transfers */
    struct columba_secure *secure;
    struct columba_future *future;
    struct columba_future *asking; /* a node; NULL: nobody is asked */
    struct alarm turn;
    void (*step)(struct transfer *transfer);
    struct attachment attachment;
    uint32_t lifetime_s;
    uint32_t own_lifetime_s;   /* the caller's, which keeps even a file that is never sent */
    struct ledger_entry entry; /* of an upload to the nodes */
    bool is_in_ledger;         /* nodes before 0.4.0 let no device into it */
    bool is_resumed;
    bool may_defer;
    bool is_from_cache;                /* it was deferred before */
    struct columba_error_info offline; /* why it is being deferred; OK: it is not */
    uint8_t nonce[NONCE_BYTES];        /* before the chunk in `seal` */
    char *path;                        /* of the file in the clear */
    char *part;                /* … or of that in the directory, as long as it is not whole */
    char *directory;           /* NULL: it is in none */
    char *stored;              /* its file there */
    struct endpoint *endpoint; /* NULL: it is at none */
    char *url;                 /* the endpoint's */
    int plain;                 /* -1: not open */
    int sealed;
    struct transfer_memory memory; /* in place of `plain` and its part */
    struct chunks chunks;
    crypto_generichash_state hash;
    uint8_t (*marks)[MARK_BYTES]; /* attach: the hash up to each chunk, when it got its key */
    uint32_t chunk;
    uint32_t there; /* so many are there from an attempt before */
    uint8_t bytes[CHUNK_BYTES];
    uint8_t seal[CHUNK_SEALED_BYTES];
};

/* ---- begin, end ---- */

static void transfer_free(struct transfer *transfer)
{
    list_remove(&transfer->link);
    alarm_clear(&transfer->turn);
    columba_future_destroy(transfer->asking);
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
    future->left = NULL;
    transfer_free(transfer);
}

void transfers_end(struct columba_secure *secure)
{
    while (!list_is_empty(&secure->transfers)) {
        struct transfer *transfer = container_of(secure->transfers.next, struct transfer, link);
        future_refuse(transfer->future, ERR_CANCELLED, "the device was closed"); /* and it goes */
    }
}

static void turn_ring(struct alarm *alarm)
{
    struct transfer *transfer = container_of(alarm, struct transfer, turn);
    struct columba_future *future = transfer->future;
    transfer->step(transfer);
    call_end(future);
}

static void transfer_next(struct transfer *transfer, void (*step)(struct transfer *))
{
    transfer->step = step;
    alarm_set(transfer->secure->client, &transfer->turn, 0);
}

/* NULL: the future is refused. */
static struct transfer *transfer_new(struct columba_secure *secure, struct columba_future *future)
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

static void transfer_fail(struct transfer *transfer, const struct columba_error_info *error)
{
    transfer->future->error = *error;
    future_done(transfer->future);
}

static void file_refuse(struct transfer *transfer, const char *path)
{
    enum columba_error error = error_is_full_disk(errno) ? ERR_DISK_FULL
                               : errno == ENOENT         ? ERR_NOT_FOUND
                                                         : ERR_IO;
    future_refuse(transfer->future, error, "%s: %s", path, strerror(errno));
}

/* False: no memory, and the transfer is over. */
static bool text_set(struct transfer *transfer, char **out, const char *one, const char *between,
                     const char *other)
{
    if (asprintf(out, "%s%s%s", one, between, other) >= 0) {
        return true;
    }
    *out = NULL;
    future_refuse(transfer->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    return false;
}

/* If the file's place is one. False: the transfer is over. */
static bool endpoint_open(struct transfer *transfer, const struct columba_endpoint *server,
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
    return text_set(transfer, &transfer->url, server->url, "", "");
}

/* ---- chunks ---- */

static uint32_t chunk_count(const struct transfer *transfer)
{
    return attachment_chunks(transfer->attachment.about.bytes);
}

static bool is_last(const struct transfer *transfer)
{
    return transfer->chunk + 1 == chunk_count(transfer);
}

static size_t plain_size(const struct transfer *transfer)
{
    return chunk_plain_bytes(&transfer->attachment, transfer->chunk);
}

static struct database *cache_of(const struct transfer *transfer)
{
    return transfer->attachment.about.place == COLUMBA_ATTACHMENT_NODES ? transfer->secure->cache
                                                                        : NULL;
}

static void stream_begin(struct transfer *transfer)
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

static bool write_at(int file, const uint8_t *bytes, size_t size, uint64_t at)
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

static bool plain_read(struct transfer *transfer)
{
    const uint64_t at = (uint64_t)transfer->chunk * CHUNK_BYTES;
    if (transfer->memory.data == NULL) {
        return read_at(transfer->plain, transfer->bytes, plain_size(transfer), at);
    }
    memcpy(transfer->bytes, transfer->memory.data + at, plain_size(transfer));
    return true;
}

static bool plain_write(struct transfer *transfer)
{
    const uint64_t at = (uint64_t)transfer->chunk * CHUNK_BYTES;
    if (transfer->memory.data == NULL) {
        return write_at(transfer->plain, transfer->bytes, plain_size(transfer), at);
    }
    COLUMBA_ASSERT(at + plain_size(transfer) <= transfer->memory.size);
    memcpy(transfer->memory.data + at, transfer->bytes, plain_size(transfer));
    return true;
}

static bool hash_is_right(struct transfer *transfer)
{
    uint8_t hash[sizeof(transfer->attachment.about.hash)];
    crypto_generichash_final(&transfer->hash, hash, sizeof(hash));
    return memcmp(hash, transfer->attachment.about.hash, sizeof(hash)) == 0;
}

/* The file has its name only once it is whole. One that is saved takes no other one's place; under
 * the id of one that is attached lies nothing but the same, of an attempt that was all but done. */
static bool part_keep(struct transfer *transfer, int file, const char *path)
{
    if (host_file_sync(file) &&
        (file == transfer->plain ? host_file_rename_new(transfer->part, path)
                                 : rename(transfer->part, path) == 0)) {
        return true;
    }
    file_refuse(transfer, path);
    return false;
}

static void transfer_done(struct transfer *transfer)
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

/* True: the node has answered, and all is well. */
static bool is_answered(struct columba_future *asked, struct transfer *transfer)
{
    transfer->asking = NULL;
    if (asked->error.code != COLUMBA_ERROR_OK) {
        transfer_fail(transfer, &asked->error);
        return false;
    }
    return true;
}

/* The same for an attach. After an error that may pass, one that can be deferred goes on with
 * `offline` instead of failing. */
static bool is_online(struct columba_future *asked, struct transfer *transfer,
                      void (*offline)(struct transfer *))
{
    const struct columba_error_info *error = &asked->error;
    const bool may_pass =
        error->retryable || error->outcome_unknown || error->code == COLUMBA_ERROR_UNTRUSTED;
    if (!transfer->may_defer || !may_pass) {
        return is_answered(asked, transfer);
    }
    transfer->asking = NULL;
    transfer->offline = asked->error;
    transfer_next(transfer, offline);
    return false;
}

static bool is_deferring(const struct transfer *transfer)
{
    return transfer->offline.code != COLUMBA_ERROR_OK;
}

static void transfer_ask(struct transfer *transfer, struct columba_future *asking,
                         columba_callback answered)
{
    transfer->asking = asking;
    if (asking == NULL) {
        future_refuse(transfer->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    columba_future_set_callback(asking, answered, transfer);
}

/* ---- attach ---- */

static void attach_step(struct transfer *transfer);

/* Takes the chunk that was read into the hash. */
static void chunk_mark(struct transfer *transfer, uint8_t out_mark[MARK_BYTES])
{
    uint8_t hash[sizeof(transfer->attachment.about.hash)];
    crypto_generichash_update(&transfer->hash, transfer->bytes, plain_size(transfer));
    crypto_generichash_state so_far = transfer->hash;
    crypto_generichash_final(&so_far, hash, sizeof(hash));
    memcpy(out_mark, hash, MARK_BYTES);
}

/* Before it is sealed: two texts at one place of a key's stream would give each other away. */
static bool chunk_is_as_hashed(struct transfer *transfer)
{
    uint8_t mark[MARK_BYTES];
    chunk_mark(transfer, mark);
    return memcmp(mark, transfer->marks[transfer->chunk], MARK_BYTES) == 0;
}

static void attach_stored(struct transfer *transfer)
{
    transfer->chunk++;
    transfer_next(transfer, attach_step);
}

static void chunk_stored(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_stored)) {
        attach_stored(transfer);
    }
    columba_future_destroy(asked);
}

static void endpoint_took(void *user, const struct columba_error_info *error, struct slice chunk)
{
    (void)chunk;
    if (error != NULL) {
        transfer_fail(user, error);
    } else {
        attach_stored(user);
    }
}

static void chunk_put(struct transfer *transfer, size_t size)
{
    const struct piece_write piece = {.chunk = transfer->chunk,
                                      .nonce = transfer->is_in_ledger ? transfer->nonce : NULL,
                                      .sealed = slice_of(transfer->seal, size),
                                      .lifetime_s = transfer->lifetime_s};
    if (!transfer->is_in_ledger || claim_is_fresh(transfer->future, &transfer->entry)) {
        transfer_ask(transfer,
                     piece_row_put(transfer->secure->client, &transfer->attachment, &piece, NULL),
                     chunk_stored);
    }
}

static void chunk_store(struct transfer *transfer, size_t size)
{
    if (transfer->chunk < transfer->there || is_deferring(transfer)) {
        attach_stored(transfer);
    } else if (transfer->endpoint != NULL) {
        endpoint_put(transfer->endpoint, transfer->chunk, slice_of(transfer->seal, size));
    } else if (transfer->directory == NULL) {
        chunk_put(transfer, size);
    } else if (write_at(transfer->sealed, transfer->seal, size,
                        (uint64_t)transfer->chunk * CHUNK_SEALED_BYTES)) {
        attach_stored(transfer);
    } else {
        file_refuse(transfer, transfer->part);
    }
}

static void attach_end(struct transfer *transfer)
{
    struct device *device = transfer->secure->device;
    struct database *cache = transfer->secure->cache;
    struct deferred_upload later = {.lifetime_s = transfer->own_lifetime_s};
    memcpy(later.conversation, transfer->entry.conversation, sizeof(later.conversation));
    const bool is_recorded =
        !is_deferring(transfer) &&
        cache_mark_uploaded(cache_of(transfer), &transfer->attachment, later.lifetime_s);
    if (is_deferring(transfer) && !cache_defer(cache, &transfer->attachment, &later)) {
        transfer_fail(transfer, &transfer->offline);
    } else if (transfer->is_from_cache && !is_recorded) {
        future_refuse(transfer->future, ERR_IO, "the store cannot record the upload");
    } else if (transfer->directory == NULL ||
               part_keep(transfer, transfer->sealed, transfer->stored)) {
        if (file_upload_done(device, &transfer->attachment.id) != COLUMBA_OK) {
            future_refuse(transfer->future, device->database.error, "%s", device->database.text);
        } else {
            transfer_done(transfer);
        }
    }
}

/* Opening it brings the stream to the next chunk's nonce. */
static void cached_step(struct transfer *transfer)
{
    const struct database *store = transfer->secure->cache;
    const size_t size =
        cache_get(transfer->secure->cache, &transfer->attachment, transfer->chunk, transfer->seal);
    if (chunk_open(&transfer->chunks, slice_of(transfer->seal, size), is_last(transfer),
                   transfer->bytes)) {
        chunk_store(transfer, size);
    } else if (store == NULL || store->error != COLUMBA_OK) {
        future_refuse(transfer->future, ERR_IO, "the store cannot read the queued file");
    } else {
        future_refuse(transfer->future, ERR_NOT_FOUND,
                      "the store no longer has the queued file: attach it again");
    }
}

static void attach_step(struct transfer *transfer)
{
    if (transfer->chunk == chunk_count(transfer)) {
        attach_end(transfer);
        return;
    }
    memcpy(transfer->nonce, transfer->chunks.state.nonce, NONCE_BYTES);
    if (transfer->is_from_cache) {
        cached_step(transfer);
        return;
    }
    if (!plain_read(transfer) || !chunk_is_as_hashed(transfer)) {
        future_refuse(transfer->future, ERR_INVALID, "%s changed while it was being sent",
                      transfer->path);
        return;
    }
    size_t size = plain_size(transfer);
    chunk_seal(&transfer->chunks, slice_of(transfer->bytes, size), is_last(transfer),
               transfer->seal);
    cache_put(cache_of(transfer), &transfer->attachment, transfer->chunk,
              slice_of(transfer->seal, size + SEAL_BYTES));
    chunk_store(transfer, size + SEAL_BYTES);
}

/* The last row that there is of it: they were stored one after the other. */
static void rows_told(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_step)) {
        const struct columba_row_page *page = columba_future_rows(asked);
        bool is_there = page->row_count > 0 && page->rows[0].row_bytes == CHUNK_ROW_BYTES &&
                        (row_column(page->rows, "nonce") != NULL) == transfer->is_in_ledger;
        transfer->there =
            is_there ? bytes_get_u32_be((const uint8_t *)page->rows[0].row + ID_BYTES) + 1 : 0;
        transfer_next(transfer, attach_step);
    }
    columba_future_destroy(asked);
}

static void rows_ask(struct transfer *transfer)
{
    const struct attachment *file = &transfer->attachment;
    const struct file_row from = file_chunk_row(file->owner, &file->id, 0);
    const struct file_row to = file_chunk_row(file->owner, &file->id, UINT32_MAX);
    const struct columba_row_range range = {.table = from.table,
                                            .partition = from.partition,
                                            .partition_bytes = from.partition_bytes,
                                            .from = from.key,
                                            .from_bytes = from.key_bytes,
                                            .to = to.key,
                                            .to_bytes = to.key_bytes,
                                            .backwards = true,
                                            .limit = 1};
    transfer_ask(transfer, columba_row_scan(transfer->secure->client, &range, NULL), rows_told);
}

static void space_claimed(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL) {
        transfer->is_in_ledger = asked->error.code != COLUMBA_ERROR_FORBIDDEN;
        transfer->asking = NULL;
        if (!transfer->is_in_ledger || is_online(asked, transfer, attach_step)) {
            transfer_next(transfer, transfer->is_resumed ? rows_ask : attach_step);
        }
    }
    columba_future_destroy(asked);
}

/* The connection has brought the nodes' time, and the gateway's limits. */
static void node_reached(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_step)) {
        struct columba_client *client = asked->client;
        struct ledger_entry *entry = &transfer->entry;
        entry->file = transfer->attachment;
        entry->is_from_device = true;
        entry->began_ms = client_unix_ms(client->core);
        entry->unsent_s = client->file_unsent_s > 0 ? client->file_unsent_s : UNSENT_DEFAULT_S;
        if (transfer->lifetime_s > 0) {
            entry->expires_ms = entry->began_ms + transfer->lifetime_s * UINT64_C(1000);
        }
        if (transfer->own_lifetime_s > entry->unsent_s) {
            entry->unsent_s = transfer->own_lifetime_s;
        }
        transfer_ask(transfer, file_claim(client, entry, client->file_quota_bytes, NULL),
                     space_claimed);
    }
    columba_future_destroy(asked);
}

/* False: the transfer is over. */
static bool stored_name(struct transfer *transfer)
{
    char id[2 * ID_BYTES + 1];
    sodium_bin2hex(id, sizeof(id), transfer->attachment.id.bytes, ID_BYTES);
    return text_set(transfer, &transfer->stored, transfer->directory, "/", id);
}

static void directory_open(struct transfer *transfer)
{
    struct stat about;
    if (!stored_name(transfer) ||
        !text_set(transfer, &transfer->part, transfer->stored, "", ".part")) {
        return;
    }
    transfer->sealed = open(transfer->part, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (transfer->sealed < 0 || fstat(transfer->sealed, &about) != 0) {
        file_refuse(transfer, transfer->part);
        return;
    }
    transfer->there = (uint32_t)((uint64_t)about.st_size / CHUNK_SEALED_BYTES);
    transfer_next(transfer, attach_step);
}

/* A part's lifetime runs from when it is stored. So a file that has one goes on behind no attempt
 * before, and shares its parts with no other. */
static bool is_passing(const struct transfer *transfer)
{
    return transfer->attachment.about.place == COLUMBA_ATTACHMENT_NODES && transfer->lifetime_s > 0;
}

/* It is known what it is: where an attempt before has got is looked for. */
static void attach_hashed(struct transfer *transfer)
{
    struct device *device = transfer->secure->device;
    crypto_generichash_final(&transfer->hash, transfer->attachment.about.hash,
                             sizeof(transfer->attachment.about.hash));
    bool is_new = true;
    const char *place = transfer->url != NULL ? transfer->url : transfer->directory;
    if (is_passing(transfer)) {
        attachment_make_new(&transfer->attachment);
    } else if (file_upload(device, &transfer->attachment, place, &is_new) != COLUMBA_OK) {
        future_refuse(transfer->future, device->database.error, "%s", device->database.text);
        return;
    }
    stream_begin(transfer);
    /* If it does not fit, cache_defer finds out. */
    (void)cache_use(cache_of(transfer), &transfer->attachment, transfer->secure->cache_opened);
    if (transfer->directory != NULL) {
        directory_open(transfer);
    } else if (is_deferring(transfer)) {
        transfer_next(transfer, attach_step);
    } else if (transfer->endpoint == NULL) {
        transfer->is_resumed = !is_new;
        transfer_ask(transfer, columba_connect(transfer->secure->client, NULL), node_reached);
    } else {
        if (!is_new) {
            endpoint_resume(transfer->endpoint);
        }
        transfer_next(transfer, attach_step);
    }
}

static void hash_step(struct transfer *transfer)
{
    for (unsigned i = 0; i < TURN_CHUNKS; i++) {
        if (transfer->chunk == chunk_count(transfer)) {
            attach_hashed(transfer);
            return;
        }
        if (!plain_read(transfer)) {
            future_refuse(transfer->future, ERR_IO, "%s cannot be read", transfer->path);
            return;
        }
        chunk_mark(transfer, transfer->marks[transfer->chunk]);
        transfer->chunk++;
    }
    transfer_next(transfer, hash_step);
}

/* A file with a TTL starts again, so that all of its chunks last as long. */
static void cached_begin(struct transfer *transfer)
{
    transfer->is_resumed = !is_passing(transfer);
    transfer_ask(transfer, columba_connect(transfer->secure->client, NULL), node_reached);
}

static void retention_told(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, hash_step)) {
        const uint32_t retention_s = columba_future_conversation(asked)->retention_s;
        if (retention_s > 0 && (transfer->lifetime_s == 0 || retention_s < transfer->lifetime_s)) {
            transfer->lifetime_s = retention_s;
        }
        transfer_next(transfer, transfer->is_from_cache ? cached_begin : hash_step);
    }
    columba_future_destroy(asked);
}

static void retention_ask(struct transfer *transfer, const char *conversation)
{
    struct columba_client *client = transfer->secure->client;
    const bool is_brief = transfer->may_defer && !client_is_connected(client->core);
    const struct columba_call call = {.timeout_ms = is_brief ? CONNECT_WAIT_MS : 0};
    transfer_ask(transfer, columba_conversation_get(client, conversation, &call), retention_told);
}

/* False: the transfer is over. */
static bool plain_open(struct transfer *transfer)
{
    struct columba_future *future = transfer->future;
    struct stat about = {.st_mode = S_IFREG, .st_size = (off_t)transfer->memory.size};
    if (transfer->memory.data == NULL) {
        transfer->plain = open(transfer->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        if (transfer->plain < 0 || fstat(transfer->plain, &about) != 0) {
            file_refuse(transfer, transfer->path);
            return false;
        }
    }
    transfer->attachment.about.bytes = (uint64_t)about.st_size;
    if (!S_ISREG(about.st_mode)) {
        future_refuse(future, ERR_INVALID, "%s is not a regular file", transfer->path);
    } else if (transfer->attachment.about.place == COLUMBA_ATTACHMENT_NODES &&
               about.st_size > COLUMBA_ATTACHMENT_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE,
                      "%s has %" PRIu64
                      " bytes, and the nodes accept at most %u: use a directory or an endpoint",
                      transfer->path, (uint64_t)about.st_size, COLUMBA_ATTACHMENT_MAX_BYTES);
    } else if ((transfer->marks = calloc(chunk_count(transfer), MARK_BYTES)) == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    }
    return !future->is_done;
}

struct columba_future *transfer_attach(struct columba_secure *secure,
                                       const struct columba_secure_upload *given,
                                       struct transfer_memory memory,
                                       const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_secure_upload attach;
    struct attachment attachment = {.owner = ""};
    if (!call_is_begun(future) || !call_arguments(future, given, &attach, sizeof(attach))) {
        return call_end(future);
    }
    if (attach.path == NULL) {
        future_refuse(future, ERR_INVALID, "no file path was given");
        return call_end(future);
    }
    struct transfer *transfer =
        attachment_to_send(future, &attach, secure->device->user, &attachment)
            ? transfer_new(secure, future)
            : NULL;
    if (transfer == NULL) {
        return call_end(future);
    }
    transfer->attachment = attachment;
    transfer->memory = memory;
    transfer->lifetime_s = transfer->own_lifetime_s = attach.lifetime_s;
    snprintf(transfer->entry.conversation, sizeof(transfer->entry.conversation), "%s",
             attach.conversation != NULL ? attach.conversation : "");
    if (text_set(transfer, &transfer->path, attach.path, "", "") &&
        (attach.directory == NULL ||
         text_set(transfer, &transfer->directory, attach.directory, "", "")) &&
        endpoint_open(transfer, &attach.endpoint, endpoint_took) && plain_open(transfer)) {
        stream_begin(transfer);
        if (attach.conversation != NULL && attachment.about.place == COLUMBA_ATTACHMENT_NODES) {
            transfer->may_defer = secure->cache != NULL;
            retention_ask(transfer, attach.conversation);
        } else {
            transfer_next(transfer, hash_step);
        }
    }
    return call_end(future);
}

struct columba_future *columba_secure_attach(struct columba_secure *secure,
                                             const struct columba_secure_upload *given,
                                             const struct columba_call *call)
{
    return transfer_attach(secure, given, (struct transfer_memory){.data = NULL}, call);
}

void transfers_cache_in(struct columba_secure *secure, struct database *store)
{
    if (secure != NULL) {
        secure->cache = store;
        secure->cache_opened = cache_last_use(store);
    }
}

struct columba_future *transfer_attach_deferred(struct columba_secure *secure, const char *url)
{
    struct attachment attachment;
    struct deferred_upload upload;
    if (attachment_read(url, &attachment) != NULL ||
        attachment.about.place != COLUMBA_ATTACHMENT_NODES ||
        !cache_is_deferred(secure->cache, &attachment, &upload)) {
        return NULL;
    }
    struct columba_future *future = call_begin_own(secure->client, NULL);
    struct transfer *transfer = call_is_begun(future) ? transfer_new(secure, future) : NULL;
    if (transfer != NULL && text_set(transfer, &transfer->path, attachment.about.name, "", "")) {
        transfer->attachment = attachment;
        transfer->is_from_cache = true;
        transfer->lifetime_s = transfer->own_lifetime_s = upload.lifetime_s;
        memcpy(transfer->entry.conversation, upload.conversation, sizeof(upload.conversation));
        stream_begin(transfer);
        retention_ask(transfer, upload.conversation);
    }
    return call_end(future);
}

/* ---- save ---- */

static void save_step(struct transfer *transfer);

static void part_remove(const struct transfer *transfer)
{
    if (transfer->part != NULL) {
        unlink(transfer->part);
    }
}

static void save_end(struct transfer *transfer)
{
    if (!hash_is_right(transfer)) {
        part_remove(transfer);
        future_refuse(transfer->future, ERR_WRONG_KEY,
                      "the received file does not match the hash in the message");
    } else if (transfer->memory.data != NULL) {
        transfer_done(transfer);
    } else if (ftruncate(transfer->plain, (off_t)transfer->attachment.about.bytes) != 0) {
        file_refuse(transfer, transfer->part);
    } else if (part_keep(transfer, transfer->plain, transfer->path)) {
        transfer_done(transfer);
    }
}

/* What an attempt before has left may be damaged. */
static void save_anew(struct transfer *transfer)
{
    transfer->there = 0;
    stream_begin(transfer);
    if (ftruncate(transfer->plain, 0) != 0) {
        file_refuse(transfer, transfer->part);
    } else {
        transfer_next(transfer, save_step);
    }
}

static void chunk_take(struct transfer *transfer, struct slice sealed)
{
    size_t size = plain_size(transfer);
    bool is_right = sealed.size == size + crypto_secretstream_xchacha20poly1305_ABYTES &&
                    chunk_open(&transfer->chunks, sealed, is_last(transfer), transfer->bytes);
    if (!is_right && transfer->there > 0) {
        save_anew(transfer);
        return;
    }
    if (!is_right) {
        part_remove(transfer);
        future_refuse(transfer->future, ERR_WRONG_KEY,
                      "part %" PRIu32 " of %" PRIu32
                      " was altered, truncated or swapped, or the message gives a wrong file size",
                      transfer->chunk + 1, chunk_count(transfer));
        return;
    }
    if (sealed.data != transfer->seal) { /* it has come from the nodes */
        cache_put(cache_of(transfer), &transfer->attachment, transfer->chunk, sealed);
    }
    if (!plain_write(transfer)) {
        file_refuse(transfer, transfer->part);
        return;
    }
    crypto_generichash_update(&transfer->hash, transfer->bytes, size);
    transfer->chunk++;
    transfer_next(transfer, save_step);
}

static void chunk_came(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_answered(asked, transfer)) {
        const struct slice data = piece_row_value(asked, "data");
        if (data.size > 0) {
            chunk_take(transfer, data);
        } else {
            future_refuse(
                transfer->future, ERR_NOT_FOUND,
                "the nodes do not have part %" PRIu32 " of %" PRIu32
                " of the file: the upload is incomplete, or the file has expired or was removed",
                transfer->chunk + 1, chunk_count(transfer));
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
    const size_t size = cache_get(cache_of(transfer), file, transfer->chunk, transfer->seal);
    if (size > 0) {
        chunk_take(transfer, slice_of(transfer->seal, size));
    } else {
        transfer_ask(transfer, piece_row_get(transfer->secure->client, file, transfer->chunk, NULL),
                     chunk_came);
    }
}

static void save_step(struct transfer *transfer)
{
    if (transfer->chunk == chunk_count(transfer)) {
        save_end(transfer);
    } else if (transfer->chunk < transfer->there) {
        /* Sealing it again makes the same of the stream as opening it did. */
        size_t size = plain_size(transfer);
        if (!plain_read(transfer)) {
            file_refuse(transfer, transfer->part);
            return;
        }
        crypto_generichash_update(&transfer->hash, transfer->bytes, size);
        chunk_seal(&transfer->chunks, slice_of(transfer->bytes, size), is_last(transfer),
                   transfer->seal);
        transfer->chunk++;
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
        file_refuse(transfer, transfer->part);
        return;
    }
    /* The hash is of what this call has written. */
    if (flock(transfer->plain, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        future_refuse(transfer->future, ERR_IN_USE, "%s is being saved already", transfer->path);
        return;
    }
    uint64_t there = (uint64_t)about.st_size / CHUNK_BYTES;
    uint32_t most = chunk_count(transfer) - 1;
    transfer->there = there < most ? (uint32_t)there : most;
    stream_begin(transfer);
    transfer_next(transfer, save_step);
}

/* False: the transfer is over. */
static bool part_name(struct transfer *transfer, const char *url)
{
    char name[PART_NAME_BYTES], folder[PATH_MAX];
    const char *last = path_last(transfer->path);
    attachment_part_name(url, last, name);
    snprintf(folder, sizeof(folder), "%.*s", (int)(last - transfer->path), transfer->path);
    return text_set(transfer, &transfer->part, folder, "", name);
}

/* False: the transfer is over. */
static bool save_begin(struct transfer *transfer, const struct columba_secure_download *save)
{
    const char *name = transfer->attachment.about.name;
    struct stat about;
    bool is_named = save->path != NULL
                        ? text_set(transfer, &transfer->path, save->path, "", "")
                        : text_set(transfer, &transfer->path,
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
        return endpoint_open(transfer, &save->endpoint, endpoint_gave);
    }
    if (!text_set(transfer, &transfer->directory, save->directory, "", "") ||
        !stored_name(transfer)) {
        return false;
    }
    /* Others write there: a pipe would be waited for. */
    transfer->sealed = open(transfer->stored, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (transfer->sealed < 0) {
        file_refuse(transfer, transfer->stored);
        return false;
    }
    return true;
}

static void memory_save_begin(struct transfer *transfer, const struct columba_secure_download *save)
{
    COLUMBA_ASSERT(transfer->memory.size == transfer->attachment.about.bytes);
    COLUMBA_ASSERT(save->path != NULL && save->directory == NULL);
    if (text_set(transfer, &transfer->path, save->path, "", "") &&
        endpoint_open(transfer, &save->endpoint, endpoint_gave)) {
        stream_begin(transfer);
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
        struct transfer *transfer = transfer_new(secure, future);
        if (transfer != NULL) {
            transfer->attachment = attachment;
            transfer->memory = memory;
            (void)cache_use(cache_of(transfer), &attachment, secure->cache_opened);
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
