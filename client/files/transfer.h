/* What uploads and downloads share: the handle, its buffers, and one call at a time. */
#ifndef COLUMBA_CLIENT_FILES_TRANSFER_H
#define COLUMBA_CLIENT_FILES_TRANSFER_H

#include "client/files/window.h"

/* An upload is BROKEN during each call, and leaves that state only if the call succeeds. */
enum transfer_state {
    TRANSFER_DOWNLOAD,
    TRANSFER_NEW,
    TRANSFER_WRITING,
    TRANSFER_STORED,
    TRANSFER_BROKEN,
};

struct columba_transfer {
    crypto_generichash_state hash;
    struct piece_job work;
    struct columba_call options;
    struct piece_window window;
    uint8_t *piece; /* an upload to the nodes gathers a window of pieces here */
    size_t piece_capacity;
    size_t piece_bytes;
    struct {
        bool needs_member;
        bool is_import;
        bool has_row; /* in the ledger, perhaps */
        uint64_t quota_bytes;
        uint32_t unsent; /* the first chunk in `piece` that is not in a request yet */
        uint8_t nonces[PIECE_WINDOW_MAX][NONCE_BYTES]; /* before each chunk in `piece` */
        char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    } upload;
    struct {
        uint64_t offset;
        struct slice data;
        uint8_t plain[CHUNK_BYTES];
    } download;
    enum transfer_state state;
    uint32_t chunk; /* the stream's next */
    struct chunks stream;
    char as_user[COLUMBA_NAME_MAX_BYTES + 1];
    char as_device[COLUMBA_NAME_MAX_BYTES + 1];
};

static inline struct columba_transfer *transfer_of(struct file_job *job)
{
    return container_of(job, struct columba_transfer, work.job);
}

/* `check` is a future from call_begin that only collects the errors of the arguments. NULL: it
 * has one. */
struct columba_transfer *transfer_create(struct columba_future *check,
                                         const struct attachment *file,
                                         const struct columba_bucket *bucket, bool needs_bucket,
                                         const struct columba_call *call);
/* Destroys `check`, and reports its error. */
void transfer_check_end(struct columba_future *check, struct columba_error_info *out_error);
/* As call_begin. `states` has the bit of each state that allows the call. */
struct columba_future *transfer_call_begin(struct columba_transfer *transfer, unsigned states);

#endif
