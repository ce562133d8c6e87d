/*
 * A file that is sent with a message: what the message says of it, and how it is sealed.
 *
 * The message's URL says all that a reader needs, and is sealed with it:
 *
 *   columba-file:PLACE/ID?key=…&hash=…&bytes=N&owner=USER&name=…&type=…
 *
 *   PLACE   "nodes": in rows (pieces.h); "directory": the chunks
 *           one after the other in a file whose name is the ID; "endpoint": endpoint.h
 *   hash    BLAKE2b-256 of the whole file
 *
 * The file is one stream of libsodium's (crypto_secretstream_xchacha20poly1305) in chunks of
 * CHUNK_BYTES, the last of which says that it is the last one: chunks that are altered, left out,
 * put elsewhere or of another file do not open. Each file has a key of its own, so its header can
 * be all zeros, and whoever has the key can make the same chunks again: an attempt that was broken
 * off goes on where it was.
 */
#ifndef COLUMBA_CLIENT_FILES_ATTACHMENT_H
#define COLUMBA_CLIENT_FILES_ATTACHMENT_H

#include <sodium.h>

#include "base/id.h"
#include "client/include/columba_secure.h"

/* With its seal a row's value. */
#define CHUNK_BYTES 65000u
#define CHUNK_SEALED_BYTES (CHUNK_BYTES + crypto_secretstream_xchacha20poly1305_ABYTES)

struct attachment {
    struct id id;
    uint8_t key[crypto_secretstream_xchacha20poly1305_KEYBYTES];
    char owner[COLUMBA_NAME_MAX_BYTES + 1];
    struct columba_attachment about;
};

/* False: it is longer than a URL may be. */
bool attachment_write(const struct attachment *attachment,
                      char out[COLUMBA_MEDIA_URL_MAX_BYTES + 1]);
/* NULL, or what is wrong. */
const char *attachment_read(const char *url, struct attachment *out);

/* Shortens a name that has too many bytes, and keeps its extension. Backslashes and control
 * characters, which macOS allows and readers reject, become underscores. */
void attachment_name_fit(const char *name, char out[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1]);
/* What the readers are told, as far as the call says it. False: the future is refused. */
bool attachment_to_send(struct columba_future *future, const struct columba_secure_upload *attach,
                        const char *owner, struct attachment *out);
/* What the message says, which comes from others. The same. */
bool attachment_to_save(struct columba_future *future, const struct columba_secure_download *save,
                        struct attachment *out);
#define PART_NAME_BYTES (sizeof("columba-.part") + 2u * ID_BYTES)
/* Of the file that is to get `name`, as long as it is not whole. */
void attachment_part_name(const char *url, const char *name, char out[PART_NAME_BYTES]);

/* At least one: of an empty file the last one, which is empty. */
uint32_t attachment_chunks(uint64_t bytes);

struct chunks {
    crypto_secretstream_xchacha20poly1305_state state;
};
void chunks_begin(struct chunks *chunks, const struct attachment *attachment);
/* Writes plain.size and ABYTES more. */
void chunk_seal(struct chunks *chunks, struct slice plain, bool is_last, uint8_t *out);
/* Writes ABYTES less. False: it is not this chunk as it was sealed, or not the last one, or is. */
bool chunk_open(struct chunks *chunks, struct slice sealed, bool is_last, uint8_t *out);

/* Gives it an id and a key of its own. */
void attachment_make_new(struct attachment *attachment);

/*
 * secure/attachments: those whose plain text is in memory, and never on disk. These are
 * columba_secure_attach and columba_secure_save, but `path` is only a label for errors, and a
 * download has no `directory`. The memory must live until the future is done or destroyed.
 */
struct transfer_memory {
    uint8_t *data; /* NULL: the plain text is the file at `path` */
    size_t size;   /* for a download, what columba_attachment_of says */
};

struct columba_future *transfer_attach(struct columba_secure *secure,
                                       const struct columba_secure_upload *given,
                                       struct transfer_memory memory,
                                       const struct columba_call *call);
/* For a store. It lends the device its file as a cache, or takes it back with NULL. `uploader`
 * rings after a file was attached offline. */
struct alarm;
struct database;
void transfers_cache_in(struct columba_secure *secure, struct database *store,
                        struct alarm *uploader);
/* Uploads a file that was attached offline. Its key may be zero. NULL: it is no such file. */
struct columba_future *transfer_attach_deferred(struct columba_secure *secure,
                                                const struct attachment *file);
/* After a failure the memory may hold a part of the file, which must not be used. */
struct columba_future *transfer_save(struct columba_secure *secure,
                                     const struct columba_secure_download *given,
                                     struct transfer_memory memory,
                                     const struct columba_call *call);

#endif
