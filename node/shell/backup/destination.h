/*
 * Where backups are stored: a directory, or s3://BUCKET/PREFIX with the same layout. The path
 * decides, and `s3` may be NULL for a directory. Failures set errno.
 */
#ifndef COLUMBA_NODE_SHELL_DESTINATION_H
#define COLUMBA_NODE_SHELL_DESTINATION_H

#include <jansson.h>
#include <sodium.h>

#include "base/error.h"
#include "node/shell/backup/s3_request.h"

#define FILE_HASH_BYTES crypto_generichash_BYTES
/* In hexadecimal, with its final NUL. */
#define FILE_HASH_TEXT_BYTES (2u * FILE_HASH_BYTES + 1u)

struct stored_file {
    uint64_t bytes;
    char version[S3_TEXT_BYTES]; /* changes when the file is written: its time, or its ETag */
    bool is_archived;            /* so it cannot be read */
    bool expires_early;          /* a lifecycle rule deletes it over a day before a new copy */
};

/* The text for errno. */
const char *destination_problem(const struct s3 *s3);
bool destination_has_failed(const struct s3 *s3);

/* The names that do not begin with a dot, or NULL. */
json_t *destination_list(struct s3 *s3, const char *folder);
bool destination_stat(struct s3 *s3, const char *path, struct stored_file *out_file);
/* What a copy of the file does not share with it: {"file": its inode or its object's URL, "born":
 * when it was created, if that is known}, both as text. NULL: errno. */
json_t *destination_file_identity(struct s3 *s3, const char *path);
bool destination_remove(struct s3 *s3, const char *path);
/* Makes the removals in the folder durable. */
bool destination_sync(const char *folder);

/* NULL: out_problem says why. */
json_t *destination_json_read(struct s3 *s3, const char *path, json_error_t *out_problem);
/* Atomically and durably. out_text: NODE_FILE_TEXT_BYTES. */
enum columba_error destination_json_write(struct s3 *s3, const char *folder, const char *name,
                                          const json_t *json, char *out_text);

/* EIO if the file ends before these bytes do. */
bool destination_read(struct s3 *s3, const char *path, uint64_t offset, size_t size,
                      uint8_t *out_bytes);

/* Hashes a file, and writes it to `copy` unless that is -1. `step` is told of every part and may
 * end it: ERR_CANCELLED. ERR_NO_MEMORY; ERR_IO: errno. */
typedef bool (*hash_step)(void *context, uint64_t bytes);
enum columba_error file_hash(int file, int copy, hash_step step, void *context,
                             char out_hash[FILE_HASH_TEXT_BYTES]);
enum columba_error destination_hash(struct s3 *s3, const char *path, int copy, hash_step step,
                                    void *context, char out_hash[FILE_HASH_TEXT_BYTES]);

#endif
