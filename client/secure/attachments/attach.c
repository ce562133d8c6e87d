/*
 * columba_secure_attach. The file is hashed and gets a key, or keeps that of an unfinished attempt.
 * It is then encrypted, and the chunks that are missing are stored.
 *
 * With a store, an upload that cannot reach the nodes fills only the cache, and the store uploads
 * the file later.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/calls/encrypted_titles.h"
#include "client/files/claim.h"
#include "client/secure/attachments/cache.h"
#include "client/secure/attachments/transfer.h"
#include "client/secure/file.h"

/* Read in one turn. */
#define TURN_CHUNKS 16U
#define CHUNK_ROW_BYTES (ID_BYTES + 4U)
/* How long an attach that could be deferred waits for a connection. */
#define CONNECT_WAIT_MS 2000U
/* Time for the application to queue the message, whose sender then uploads the deferred file. */
#define MESSAGE_WAIT_MS 1000U
/* Time to upload and send a file, however short its conversation's retention is. */
#define UNSENT_MIN_S 7200U
/* Exactly a week would keep the file for ever. */
#define UNSENT_DEFAULT_S (FILE_UNSENT_UNSET_S + 1U)

static void attach_step(struct transfer *transfer);
static void window_await(struct transfer *transfer);
static void rows_ask(struct transfer *transfer);

/* As transfer_is_answered. After an error that may pass, an upload that can be deferred goes on
 * with `offline` instead of failing. */
static bool is_online(struct columba_future *asked, struct transfer *transfer,
                      void (*offline)(struct transfer *))
{
    const struct columba_error_info *error = &asked->error;
    const bool may_pass =
        error->retryable || error->outcome_unknown || error->code == COLUMBA_ERROR_UNTRUSTED;
    if (!transfer->may_defer || !may_pass) {
        return transfer_is_answered(asked, transfer);
    }
    transfer->asking = NULL;
    piece_window_clear(&transfer->window);
    transfer->offline = asked->error;
    transfer_next(transfer, offline);
    return false;
}

static bool is_deferring(const struct transfer *transfer)
{
    return transfer->offline.code != COLUMBA_ERROR_OK;
}

/* Takes the chunk that was read into the hash. */
static void chunk_mark(struct transfer *transfer, uint8_t out_mark[MARK_BYTES])
{
    uint8_t hash[sizeof(transfer->attachment.about.hash)];
    crypto_generichash_update(&transfer->hash, transfer->bytes, transfer_plain_bytes(transfer));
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
    transfer_advance(transfer, transfer->window.count);
    transfer_next(transfer, attach_step);
}

static void chunk_stored(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_stored)) {
        window_await(transfer);
    }
    columba_future_destroy(asked);
}

/* Until the next chunk may be written or, behind the last, until all are stored. */
static void window_await(struct transfer *transfer)
{
    struct columba_future *oldest = NULL;
    if (piece_window_take(&transfer->window, transfer->secure->client,
                          transfer_is_at_last(transfer), &oldest)) {
        transfer_ask(transfer, oldest, chunk_stored);
    } else {
        attach_stored(transfer);
    }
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
                                      .nonce = transfer->nonce,
                                      .sealed = slice_of(transfer->seal, size),
                                      .lifetime_s = transfer->lifetime_s};
    if (claim_is_fresh(transfer->future, &transfer->entry)) {
        struct columba_client *client = transfer->secure->client;
        piece_window_add(&transfer->window, client,
                         piece_row_put(client, &transfer->attachment, &piece, NULL));
        window_await(transfer);
    }
}

static void chunk_store(struct transfer *transfer, size_t size)
{
    if (transfer->chunk < transfer->there || is_deferring(transfer)) {
        attach_stored(transfer);
        return;
    }
    if (transfer->endpoint != NULL) {
        endpoint_put(transfer->endpoint, transfer->chunk, slice_of(transfer->seal, size));
    } else if (transfer->directory == NULL) {
        chunk_put(transfer, size);
    } else if (transfer_write_at(transfer->sealed, transfer->seal, size,
                                 (uint64_t)transfer->chunk * CHUNK_SEALED_BYTES)) {
        attach_stored(transfer);
    } else {
        transfer_refuse_file(transfer, transfer->part);
    }
}

static void attach_end(struct transfer *transfer)
{
    COLUMBA_ASSERT(transfer->window.count == 0);
    struct device *device = transfer->secure->device;
    struct database *cache = transfer->secure->cache;
    struct deferred_upload later = {.lifetime_s = transfer->lifetime_s};
    memcpy(later.conversation, transfer->entry.conversation, sizeof(later.conversation));
    if (is_deferring(transfer) && cache != NULL) {
        alarm_set(transfer->secure->client, transfer->secure->uploader, MESSAGE_WAIT_MS);
    }
    const bool is_recorded =
        !is_deferring(transfer) &&
        cache_mark_uploaded(transfer_cache(transfer), &transfer->attachment, later.lifetime_s);
    if (is_deferring(transfer) && !cache_defer(cache, &transfer->attachment, &later)) {
        transfer_fail(transfer, &transfer->offline);
    } else if (transfer->is_from_cache && !is_recorded) {
        future_refuse(transfer->future, ERR_IO, "the store cannot record the upload");
    } else if (transfer->directory == NULL ||
               transfer_part_keep(transfer, transfer->sealed, transfer->stored)) {
        if (file_upload_done(device, &transfer->attachment.id) != COLUMBA_OK) {
            future_refuse(transfer->future, device->database.error, "%s", device->database.text);
        } else {
            transfer_done(transfer);
        }
    }
}

/* Opening it brings the stream to the next chunk's nonce. Without the key that stays
 * unknown, so readers of this file start at its first byte. */
static void cached_step(struct transfer *transfer)
{
    const struct database *store = transfer->secure->cache;
    const size_t size =
        cache_get(transfer->secure->cache, &transfer->attachment, transfer->chunk, transfer->seal);
    if (size > 0 && sodium_is_zero(transfer->attachment.key, sizeof(transfer->attachment.key))) {
        memset(transfer->nonce, 0, NONCE_BYTES);
        chunk_store(transfer, size);
    } else if (chunk_open(&transfer->chunks, slice_of(transfer->seal, size),
                          transfer_is_at_last(transfer), transfer->bytes)) {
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
    if (transfer->chunk == transfer_chunks(transfer)) {
        attach_end(transfer);
        return;
    }
    memcpy(transfer->nonce, transfer->chunks.state.nonce, NONCE_BYTES);
    if (transfer->is_from_cache) {
        cached_step(transfer);
        return;
    }
    if (!transfer_plain_read(transfer) || !chunk_is_as_hashed(transfer)) {
        future_refuse(transfer->future, ERR_INVALID, "%s changed while it was being sent",
                      transfer->path);
        return;
    }
    size_t size = transfer_plain_bytes(transfer);
    chunk_seal(&transfer->chunks, slice_of(transfer->bytes, size), transfer_is_at_last(transfer),
               transfer->seal);
    cache_put(transfer_cache(transfer), &transfer->attachment, transfer->chunk,
              slice_of(transfer->seal, size + SEAL_BYTES));
    chunk_store(transfer, size + SEAL_BYTES);
}

/* Takes the next stored chunks, from the last downwards. False: there are none. */
static bool rows_note(struct transfer *transfer, const struct columba_row_page *page)
{
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row *row = &page->rows[i];
        if (row->row_bytes != CHUNK_ROW_BYTES || row_column(row, "nonce") == NULL) {
            return false;
        }
        const uint32_t chunk = bytes_get_u32_be((const uint8_t *)row->row + ID_BYTES);
        if (chunk + 1 != transfer->found.lowest) {
            transfer->there = chunk + 1;
        }
        transfer->found.lowest = chunk;
        transfer->found.count++;
    }
    return page->row_count > 0;
}

/* The upload resumes at the first missing chunk. That is within a window of the last stored one. */
static void rows_told(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_step)) {
        const bool has_rows = rows_note(transfer, columba_future_rows(asked));
        const bool goes_on =
            has_rows && transfer->found.lowest > 0 && transfer->found.count < PIECE_WINDOW_MAX;
        transfer->there = has_rows ? transfer->there : 0;
        transfer_next(transfer, goes_on ? rows_ask : attach_step);
    }
    columba_future_destroy(asked);
}

static void rows_ask(struct transfer *transfer)
{
    const struct attachment *file = &transfer->attachment;
    const struct file_row from = file_chunk_row(file->owner, &file->id, 0);
    const struct file_row to = file_chunk_row(file->owner, &file->id, transfer->found.lowest);
    static const char *const nonce = "nonce";
    const struct columba_row_range range = {.table = from.table,
                                            .partition = from.partition,
                                            .partition_bytes = from.partition_bytes,
                                            .from = from.key,
                                            .from_bytes = from.key_bytes,
                                            .to = to.key,
                                            .to_bytes = to.key_bytes,
                                            .backwards = true,
                                            .limit = PIECE_WINDOW_MAX - transfer->found.count,
                                            .columns = &nonce,
                                            .column_count = 1};
    transfer_ask(transfer, columba_row_scan(transfer->secure->client, &range, NULL), rows_told);
}

static void space_claimed(struct columba_future *asked, void *user)
{
    struct transfer *transfer = user;
    if (asked->client != NULL && is_online(asked, transfer, attach_step)) {
        transfer->found.lowest = UINT32_MAX;
        transfer_next(transfer, transfer->is_resumed ? rows_ask : attach_step);
    }
    columba_future_destroy(asked);
}

/* The retention is no TTL, because the file may be sent elsewhere too. It only tells the sweeps
 * when the first message may have expired, and how long an unused file is worth keeping. */
static void retention_apply(struct ledger_entry *entry, uint32_t retention_s)
{
    const uint32_t wait_s = retention_s > UNSENT_MIN_S ? retention_s : UNSENT_MIN_S;
    COLUMBA_ASSERT(retention_s > 0);
    entry->first_check_ms = entry->began_ms + (retention_s * UINT64_C(1000));
    if (ledger_keeps_unused(entry) || wait_s < entry->unsent_s) {
        entry->unsent_s = wait_s == FILE_UNSENT_UNSET_S ? wait_s + 1 : wait_s;
    }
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
        if (transfer->retention_s > 0) {
            retention_apply(entry, transfer->retention_s);
        }
        if (transfer->lifetime_s > 0) {
            entry->expires_ms = entry->began_ms + transfer->lifetime_s * UINT64_C(1000);
        }
        if (transfer->lifetime_s > entry->unsent_s) {
            entry->unsent_s = transfer->lifetime_s;
        }
        transfer_ask(transfer, file_claim(client, entry, client->file_quota_bytes, NULL),
                     space_claimed);
    }
    columba_future_destroy(asked);
}

static void directory_open(struct transfer *transfer)
{
    struct stat about;
    if (!transfer_stored_name(transfer) ||
        !transfer_text_set(transfer, &transfer->part, transfer->stored, "", ".part")) {
        return;
    }
    transfer->sealed = open(transfer->part, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (transfer->sealed < 0 || fstat(transfer->sealed, &about) != 0) {
        transfer_refuse_file(transfer, transfer->part);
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
    transfer_rewind(transfer);
    /* If it does not fit, cache_defer finds out. */
    (void)cache_use(transfer_cache(transfer), &transfer->attachment,
                    transfer->secure->cache_opened);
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
        if (transfer->chunk == transfer_chunks(transfer)) {
            attach_hashed(transfer);
            return;
        }
        if (!transfer_plain_read(transfer)) {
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
        transfer->retention_s = columba_future_conversation(asked)->retention_s;
        transfer_next(transfer, transfer->is_from_cache ? cached_begin : hash_step);
    }
    columba_future_destroy(asked);
}

static void retention_ask(struct transfer *transfer, const char *conversation)
{
    struct columba_client *client = transfer->secure->client;
    const bool is_brief = transfer->may_defer && !client_is_connected(client->core);
    const struct columba_call call = {.timeout_ms = is_brief ? CONNECT_WAIT_MS : 0};
    transfer_ask(transfer, call_conversation_row(client, conversation, &call), retention_told);
}

/* False: the transfer is over. */
static bool plain_open(struct transfer *transfer)
{
    struct columba_future *future = transfer->future;
    struct stat about = {.st_mode = S_IFREG, .st_size = (off_t)transfer->memory.size};
    if (transfer->memory.data == NULL) {
        transfer->plain = open(transfer->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        if (transfer->plain < 0 || fstat(transfer->plain, &about) != 0) {
            transfer_refuse_file(transfer, transfer->path);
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
                      " bytes, and the nodes accept at most %u: send a smaller file, or use a "
                      "directory or an endpoint",
                      transfer->path, (uint64_t)about.st_size, COLUMBA_ATTACHMENT_MAX_BYTES);
    } else if ((transfer->marks = calloc(transfer_chunks(transfer), MARK_BYTES)) == NULL) {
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
    COLUMBA_ASSERT(secure != NULL);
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
    transfer->lifetime_s = attach.lifetime_s;
    snprintf(transfer->entry.conversation, sizeof(transfer->entry.conversation), "%s",
             attach.conversation != NULL ? attach.conversation : "");
    if (transfer_text_set(transfer, &transfer->path, attach.path, "", "") &&
        (attach.directory == NULL ||
         transfer_text_set(transfer, &transfer->directory, attach.directory, "", "")) &&
        transfer_endpoint_open(transfer, &attach.endpoint, endpoint_took) && plain_open(transfer)) {
        transfer_rewind(transfer);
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

struct columba_future *transfer_attach_deferred(struct columba_secure *secure,
                                                const struct attachment *file)
{
    struct deferred_upload upload;
    if (file->about.place != COLUMBA_ATTACHMENT_NODES ||
        !cache_is_deferred(secure->cache, file, &upload)) {
        return NULL;
    }
    struct columba_future *future = call_begin_own(secure->client, NULL);
    struct transfer *transfer = call_is_begun(future) ? transfer_new(secure, future) : NULL;
    if (transfer != NULL &&
        transfer_text_set(transfer, &transfer->path, file->about.name, "", "")) {
        transfer->attachment = *file;
        transfer->is_from_cache = true;
        transfer->lifetime_s = upload.lifetime_s;
        memcpy(transfer->entry.conversation, upload.conversation, sizeof(upload.conversation));
        transfer_rewind(transfer);
        retention_ask(transfer, upload.conversation);
    }
    return call_end(future);
}
