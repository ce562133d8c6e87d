/*
 * What an upload (attach.c) and a download (save.c) share. Each handles one chunk in a turn of the
 * dispatch, so that messages go on meanwhile. With a store, the chunks of files on the nodes also
 * go to its cache, and come from there.
 *
 * Both end with an error where something fails, and go on when they are called again. Whatever ends
 * the future ends the transfer, which is gone then: whoever has refused returns.
 */
#ifndef COLUMBA_CLIENT_SECURE_ATTACHMENTS_TRANSFER_H
#define COLUMBA_CLIENT_SECURE_ATTACHMENTS_TRANSFER_H

#include "client/files/window.h"
#include "client/secure/attachments/endpoint.h"
#include "client/secure/job.h"

#define MARK_BYTES 16U

struct transfer {
    struct list link; /* in secure->transfers */
    struct columba_secure *secure;
    struct columba_future *future;
    struct columba_future *asking; /* a node; NULL: nobody is asked */
    struct piece_window window;    /* the other chunks in flight */
    struct alarm turn;
    void (*step)(struct transfer *transfer);
    struct attachment attachment;
    uint32_t lifetime_s;       /* the caller's, which keeps even a file that is never sent */
    uint32_t retention_s;      /* of the conversation that the upload names */
    struct ledger_entry entry; /* of an upload to the nodes */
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
    struct {        /* attach: the search for `there` on the nodes */
        uint32_t lowest;
        uint32_t count;
    } found;
    uint32_t finished; /* chunks that are stored or saved; it never falls */
    bool drops_part;   /* transfer_drop_part_unless_resumable */
    uint8_t bytes[CHUNK_BYTES];
    uint8_t seal[CHUNK_SEALED_BYTES];
};

struct transfer_progress {
    uint64_t bytes;
    uint64_t total_bytes;
};

/* These two take a future of transfer_attach or transfer_save that is not done. */
struct transfer_progress transfer_progress(const struct columba_future *future);
/* Of a download: its part file stays only after a retryable error, or if the device is suspended
 * or closed. Destroying the future removes it. */
void transfer_drop_part_unless_resumable(struct columba_future *future);

/* NULL: the future is refused. */
struct transfer *transfer_new(struct columba_secure *secure, struct columba_future *future);
void transfer_next(struct transfer *transfer, void (*step)(struct transfer *));
void transfer_fail(struct transfer *transfer, const struct columba_error_info *error);
void transfer_done(struct transfer *transfer);
void transfer_ask(struct transfer *transfer, struct columba_future *asking,
                  columba_callback answered);
void transfer_refuse_file(struct transfer *transfer, const char *path);
/* False: no memory, and the transfer is over. */
bool transfer_text_set(struct transfer *transfer, char **out, const char *one, const char *between,
                       const char *other);
/* If the file's place is one. False: the transfer is over. */
bool transfer_endpoint_open(struct transfer *transfer, const struct columba_endpoint *server,
                            endpoint_done done);
uint32_t transfer_chunks(const struct transfer *transfer);
bool transfer_is_at_last(const struct transfer *transfer);
size_t transfer_plain_bytes(const struct transfer *transfer);
struct database *transfer_cache(const struct transfer *transfer);
/* On to the next chunk. All before it are stored or saved, except the last `in_flight`. */
void transfer_advance(struct transfer *transfer, uint32_t in_flight);
void transfer_rewind(struct transfer *transfer);
bool transfer_write_at(int file, const uint8_t *bytes, size_t size, uint64_t at);
bool transfer_plain_read(struct transfer *transfer);
/* The file has its name only once it is whole. One that is saved takes no other one's place; under
 * the id of one that is attached lies nothing but the same, of an attempt that was all but done. */
bool transfer_part_keep(struct transfer *transfer, int file, const char *path);
/* True: the node has answered, and all is well. */
bool transfer_is_answered(struct columba_future *asked, struct transfer *transfer);
/* False: the transfer is over. */
bool transfer_stored_name(struct transfer *transfer);

#endif
