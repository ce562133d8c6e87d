/*
 * A file is stored in pieces: one sealed chunk on the nodes, sixteen in an S3 object.
 *
 * Each piece has the row of its first chunk (secure/attachment.h). Its column "nonce" is that of
 * the secret stream before the piece, so that a reader can start there. The nonce is no secret:
 * it follows from the earlier chunks' tags.
 */
#ifndef COLUMBA_CLIENT_FILES_PIECES_H
#define COLUMBA_CLIENT_FILES_PIECES_H

#include "client/files/ledger.h"

#define NONCE_BYTES crypto_stream_chacha20_ietf_NONCEBYTES
#define SEAL_BYTES crypto_secretstream_xchacha20poly1305_ABYTES

/* A job that works on one file at a time. */
struct piece_job {
    struct file_job job;
    struct ledger_entry entry;
    uint32_t removal_end; /* the chunks before this one remain to be removed */
    file_step *on_removed;
};

bool piece_is_object(const struct attachment *file);
uint32_t piece_chunks(const struct attachment *file);
size_t chunk_plain_bytes(const struct attachment *file, uint32_t chunk);

/* In these, `chunk` is any of the piece. */
struct columba_future *piece_row_get(const struct piece_job *work, uint32_t chunk,
                                     const struct columba_call *call);
struct columba_future *piece_row_put(const struct piece_job *work, uint32_t chunk,
                                     const uint8_t nonce[NONCE_BYTES], struct slice sealed,
                                     const struct columba_call *call);
void piece_object_await(struct piece_job *work, uint32_t chunk, struct object_request request,
                        file_step *next);

/* Removes the pieces of the first `chunks` chunks, and then the ledger's row. */
void pieces_remove(struct piece_job *work, uint32_t chunks, file_step *next);

#endif
