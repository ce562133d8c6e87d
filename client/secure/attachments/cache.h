/*
 * The chunks of files on the nodes, as a device store keeps them: so that a file that was seen once
 * opens offline, and one that is uploaded offline can wait for its message's turn.
 *
 * They stay sealed. They go with the last message that has the file (store/schema.c), or
 * when the space is needed. All functions accept a NULL database.
 */
#ifndef COLUMBA_CLIENT_SECURE_ATTACHMENTS_CACHE_H
#define COLUMBA_CLIENT_SECURE_ATTACHMENTS_CACHE_H

#include "client/files/ledger.h"
#include "client/database/database.h"

/* Rises with every cache_use. */
uint64_t cache_last_use(struct database *store);
/* Makes space for the file, and marks it as the last to be evicted. The files of unsent messages
 * stay. So do deferred uploads that were used after `opened`, a cache_last_use: their messages may
 * yet be written. False: it does not fit beside these, or the store fails. */
bool cache_use(struct database *store, const struct attachment *file, uint64_t opened);
/* A failure only leaves the chunk out. */
void cache_put(struct database *store, const struct attachment *file, uint32_t chunk,
               struct slice sealed);
/* Returns the chunk's size; 0: it is not there. */
size_t cache_get(struct database *store, const struct attachment *file, uint32_t chunk,
                 uint8_t out[CHUNK_SEALED_BYTES]);

struct deferred_upload {
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    uint32_t lifetime_s;
};

/* Durably records that the file has yet to be uploaded. False: some of its chunks are missing, or
 * the store fails. */
bool cache_defer(struct database *store, const struct attachment *file,
                 const struct deferred_upload *upload);
bool cache_is_deferred(struct database *store, const struct attachment *file,
                       struct deferred_upload *out_upload);
/* Finds a deferred file of `owner` whose URL is anywhere in the message with this number, or for 0,
 * in no unsent message. It comes without its key. False: there is none, or the store fails. */
bool cache_find_deferred(struct database *store, const char *owner, uint64_t message,
                         struct attachment *out_file);
/* Inside a transaction, before an unsent message is removed: its files are not to be uploaded. */
void cache_cancel_deferred(struct database *store, uint64_t message);
/* False: the store fails. */
bool cache_mark_uploaded(struct database *store, const struct attachment *file,
                         uint32_t lifetime_s);
/* For a file that the nodes no longer have. False: chunks are missing, the store fails, or a sent
 * message has the file, so that it was meant to go. */
bool cache_defer_again(struct database *store, const struct attachment *file,
                       const struct id *conversation);

#endif
