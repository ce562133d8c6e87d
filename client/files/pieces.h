/*
 * A file is stored in pieces: one sealed chunk on the nodes, sixteen in an S3 object.
 *
 * Each piece has the row of its first chunk (proto/file_rows.h). Its column "nonce" is that of
 * the secret stream before the piece, so that a reader can start there. The nonce is no secret:
 * it follows from the earlier chunks' tags. Only files that are in the ledger have that column.
 */
#ifndef COLUMBA_CLIENT_FILES_PIECES_H
#define COLUMBA_CLIENT_FILES_PIECES_H

#include "client/files/ledger.h"

#define NONCE_BYTES crypto_stream_chacha20_ietf_NONCEBYTES
#define SEAL_BYTES crypto_secretstream_xchacha20poly1305_ABYTES
/* Just under 1 MiB, which bounds a transfer's memory. */
#define OBJECT_CHUNKS 16U

/* A job that works on one file at a time. */
struct piece_job {
    struct file_job job;
    struct ledger_entry entry;
    uint32_t removal_end; /* the chunks before this one remain to be removed */
    file_step *on_removed;
    struct { /* hold.h */
        struct row_cursor holds;
        struct row_cursor report;
        struct columba_call call;
        file_step *if_held;
        file_step *if_free;
    } hold;
};

/* Starts the future's job, in a zeroed struct of `size` bytes that begins with a piece_job and
 * lives in the future. NULL: the future has failed. */
void *piece_job_begin(struct columba_future *future, size_t size,
                      const struct columba_bucket *bucket, const struct columba_call *call);

bool piece_is_object(const struct attachment *file);
uint32_t piece_chunks(const struct attachment *file);
size_t chunk_plain_bytes(const struct attachment *file, uint32_t chunk);

/* In these, `chunk` is any of the piece. */
struct columba_future *piece_row_get(struct columba_client *client, const struct attachment *file,
                                     uint32_t chunk, const struct columba_call *call);
/* The same without the piece's bytes. Only a file in the ledger then has a row. */
struct columba_future *piece_nonce_get(struct columba_client *client, const struct attachment *file,
                                       uint32_t chunk, const struct columba_call *call);
struct piece_write {
    uint32_t chunk;
    const uint8_t *nonce; /* NULL: the file is not in the ledger */
    struct slice sealed;
    uint32_t lifetime_s;
};
struct columba_future *piece_row_put(struct columba_client *client, const struct attachment *file,
                                     const struct piece_write *piece,
                                     const struct columba_call *call);
void piece_object_await(struct piece_job *work, uint32_t chunk, struct object_request request,
                        file_step *next);
/* Of a file's response to piece_row_get. */
struct slice piece_row_value(const struct columba_future *response, const char *name);

/* Without a bucket, a job cannot remove what is in one. */
bool pieces_are_removable(const struct piece_job *work);
/* Adds an element to the file's closing row, or takes it back. */
struct columba_future *pieces_close(const struct piece_job *work, const struct id *element,
                                    bool is_closing, const struct columba_call *call);
/* Removes the pieces of the first `chunks` chunks, the references, and then the ledger's row. */
void pieces_remove(struct piece_job *work, uint32_t chunks, file_step *next);

#endif
