/*
 * libcolumba_files: uploading, listing and removing files.
 *
 * Upload a file, and use its URL as a `media_url` or an avatar. The file stays while a message, a
 * profile or a conversation refers to it, like an encrypted attachment (columba_secure.h). Uploads
 * and sweeps need a service identity. Include this header in addition to columba.h.
 */
#ifndef COLUMBA_FILES_H
#define COLUMBA_FILES_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- files: uploads, downloads and their removal ---------------------------------------------- */

#define COLUMBA_FILE_CHUNK_BYTES 65000
/* In S3. On the nodes the limit is COLUMBA_ATTACHMENT_MAX_BYTES. */
#define COLUMBA_FILE_MAX_BYTES 2147483648

struct columba_bucket {
    size_t size;        /* 0, or sizeof */
    const char *url;    /* https://HOST/BUCKET[/PREFIX] */
    const char *region; /* NULL: us-east-1 */
    const char *key_id;
    const char *secret;
    const char *session_token; /* of a temporary key */
    /* In place of the key: a file in the format of AWS's tools, which is read for each request. */
    const char *credentials_file;
    const char *ca_file; /* PEM: trust only these authorities. NULL: the system's */
};

struct columba_upload_new {
    size_t size; /* 0, or sizeof */
    const char *from;
    const char *to;      /* the conversation, of which `from` must be a member */
    const char *to_user; /* in place of `to`; an avatar needs neither */
    const char *name;
    const char *type; /* NULL: application/octet-stream */
    uint64_t bytes;
    const struct columba_bucket *bucket; /* NULL: on the nodes */
    uint64_t quota_bytes;                /* for all files of `from`; 0: no limit */
    /* The file is removed if it is not sent in this time, of which the upload may take half.
     * 0: two hours. */
    uint32_t unsent_s;
    /* For imports: the URL that the file had, in place of `from`, `name`, `type` and `bytes`. If
     * it has no key, or is in S3 and `bucket` is NULL, beginning only enters it in the ledger. */
    const char *url;
};

/* One upload or download. It takes one call at a time. */
struct columba_transfer;

/* Both contact no node. `call` applies to each request of the transfer. NULL, and `out_error` (may
 * be NULL) says why: INVALID, TOO_LARGE, CONFIGURATION (the file is in S3, and `bucket` is NULL).
 */
COLUMBA_API struct columba_transfer *columba_upload_open(struct columba_client *client,
                                                         const struct columba_upload_new *upload,
                                                         const struct columba_call *call,
                                                         struct columba_error_info *out_error);
COLUMBA_API struct columba_transfer *columba_download_open(struct columba_client *client,
                                                           const char *url,
                                                           const struct columba_bucket *bucket,
                                                           const struct columba_call *call,
                                                           struct columba_error_info *out_error);
/* Cancels the call in flight. Accepts NULL. */
COLUMBA_API void columba_transfer_close(struct columba_transfer *transfer);

/* First: checks the membership and claims the space. NOT_A_MEMBER, TOO_LARGE (the quota). */
COLUMBA_API struct columba_future *columba_upload_begin(struct columba_transfer *transfer);
/* Then, at least once: the next COLUMBA_FILE_CHUNK_BYTES, or the rest. */
COLUMBA_API struct columba_future *columba_upload_write(struct columba_transfer *transfer,
                                                        const void *data, size_t bytes);
/* NULL until the last write is done. The transfer owns the text. */
COLUMBA_API const char *columba_upload_url(const struct columba_transfer *transfer);
/* Removes what was stored, and frees its space. It is the only call left after a failure. */
COLUMBA_API struct columba_future *columba_upload_discard(struct columba_transfer *transfer);

/* Reads from `offset` to the end of its chunk. NOT_FOUND, WRONG_KEY (the file was altered). */
COLUMBA_API struct columba_future *columba_download_read(struct columba_transfer *transfer,
                                                         uint64_t offset);
/* What was read, until the next read. At the file's end it has no bytes. */
COLUMBA_API const void *columba_download_data(const struct columba_transfer *transfer,
                                              size_t *out_bytes);

#define COLUMBA_SWEEP_PARTS 16
/* With its zero byte. */
#define COLUMBA_SWEEP_POSITION_BYTES 512

struct columba_sweep {
    size_t size;                         /* 0, or sizeof */
    const struct columba_bucket *bucket; /* NULL: files in S3 stay */
    const char *user;                    /* only this user's files; NULL: everybody's */
    /* Only this file, which `user` has sent or imported as `message` of `conversation`. NULL: all.
     * A zero `message` only checks that the file is there: NOT_FOUND. */
    const char *url;
    const char *conversation;
    struct columba_id message;
    /* Of everybody's files, only those that may have lost a reference since
     * this Unix time, at which the last successful sweep began. 0: every file. */
    uint64_t since_ms;
    bool is_avatar; /* `url` is that of `conversation`, or without one that of `user` */
    /* Only one step of the sweep of one part of everybody's files: "" for the first, and then
     * columba_future_sweep_position, with the same `since_ms`. NULL: all steps of all parts. */
    const char *position;
    uint32_t part; /* below COLUMBA_SWEEP_PARTS */
};

/* Removes the files that nothing refers to, unless they wait for their first use. It continues
 * after a file that fails, and reports the first. Without `url` it has no overall time limit. */
COLUMBA_API struct columba_future *columba_files_sweep(struct columba_client *client,
                                                       const struct columba_sweep *sweep,
                                                       const struct columba_call *call);
/* Where the next step begins, even if a file has failed. "": the part is finished. NULL: the step
 * was not made. The future owns the text. */
COLUMBA_API const char *columba_future_sweep_position(const struct columba_future *future);

struct columba_file {
    struct columba_id id;
    uint64_t bytes;
    uint64_t quota_bytes; /* what it counts toward the quota */
    uint64_t uploaded_at_ms;
    const char *conversation; /* that its upload named; "": none */
};

struct columba_file_page {
    const struct columba_file *files;
    size_t count;
    bool more;
    struct columba_id next; /* with `more`: the next page's `after` */
};

/* The files that count toward the user's quota, by id. `after` may be NULL. For that user or a
 * backend (FORBIDDEN). */
COLUMBA_API struct columba_future *columba_files_list(struct columba_client *client,
                                                      const char *user,
                                                      const struct columba_id *after,
                                                      const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_file_page *columba_future_files(
    const struct columba_future *future);

struct columba_file_deletion {
    size_t size;      /* 0, or sizeof */
    const char *user; /* the owner; may be NULL with `url` */
    struct columba_id id;
    const char *url;                     /* in place of `id` */
    const struct columba_bucket *bucket; /* NULL: a file in S3 goes with the next sweep */
};

/* Removes a file, even if messages refer to it. For its owner or a backend (FORBIDDEN). */
COLUMBA_API struct columba_future *columba_file_delete(struct columba_client *client,
                                                       const struct columba_file_deletion *deletion,
                                                       const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
