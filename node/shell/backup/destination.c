#include "node/shell/backup/destination.h"

#include <curl/curl.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "node/shell/backup/s3_objects.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/node_file.h"

#define PART_BYTES ((size_t)1 * MIB)
/* Lifecycle rules count in days. */
#define DAY_S 86400

bool destination_has_failed(const struct s3 *s3)
{
    return s3 != NULL && s3->has_failed;
}

const char *destination_problem(const struct s3 *s3)
{
    if (destination_has_failed(s3)) {
        return s3->problem;
    }
    if (errno == ENOMEDIUM && s3 != NULL && s3->has_archived) {
        return "the object is archived: restore it in the bucket";
    }
    return errno == ENOMEM ? "out of memory" : strerror(errno);
}

/* ---- names ---- */

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static bool directory_list(const char *folder, json_t *names)
{
    struct dirent **entries;
    const int count = scandir(folder, &entries, is_visible, alphasort);
    if (count < 0) {
        return false;
    }
    for (int i = 0; i < count; i++) {
        (void)json_array_append_new(names, json_string_nocheck(entries[i]->d_name));
        free(entries[i]);
    }
    free(entries);
    errno = ENOMEM;
    return json_array_size(names) == (size_t)count;
}

json_t *destination_list(struct s3 *s3, const char *folder)
{
    json_t *names = json_array();
    if (path_is_s3(folder) ? s3_list(s3, folder, names) : directory_list(folder, names)) {
        return names;
    }
    json_decref(names);
    return NULL;
}

static bool object_stat(struct s3 *s3, const char *path, struct stored_file *out_file)
{
    struct s3_request request = {.method = "HEAD", .path = path};
    if (!s3_request_run(s3, &request)) {
        return false;
    }
    free(request.response);
    *out_file = (struct stored_file){.bytes = request.content_bytes,
                                     .is_archived = request.head.is_archived,
                                     .expires_early = request.head.is_expiring &&
                                                      curl_getdate(request.head.modified, NULL) <
                                                          time(NULL) - DAY_S};
    memcpy(out_file->version, request.head.etag, sizeof out_file->version);
    return true;
}

bool destination_stat(struct s3 *s3, const char *path, struct stored_file *out_file)
{
    struct stat status;
    if (path_is_s3(path)) {
        return object_stat(s3, path, out_file);
    }
    if (stat(path, &status) != 0) {
        return false;
    }
    *out_file = (struct stored_file){.bytes = (uint64_t)status.st_size};
    snprintf(out_file->version, sizeof out_file->version, "%lld.%09ld",
             (long long)status.st_mtim.tv_sec, status.st_mtim.tv_nsec);
    return true;
}

static json_t *object_identity(struct s3 *s3, const char *path)
{
    char normal[PATH_MAX];
    struct s3_request request = {.method = "HEAD", .path = path};
    if (!s3_request_run(s3, &request)) {
        return NULL;
    }
    free(request.response);
    path_normalize(path + strlen(S3_SCHEME), normal);
    const long long born_s = curl_getdate(request.head.modified, NULL);
    errno = ENOMEM;
    return json_pack("{s:s+, s:o*}", "file", S3_SCHEME, normal, "born",
                     born_s < 0 ? NULL : json_sprintf("%lld", born_s));
}

json_t *destination_file_identity(struct s3 *s3, const char *path)
{
    struct statx status;
    if (path_is_s3(path)) {
        return object_identity(s3, path);
    }
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &status) != 0) {
        return NULL;
    }
    json_t *born = (status.stx_mask & STATX_BTIME) == 0
                       ? NULL
                       : json_sprintf("%lld.%09u", (long long)status.stx_btime.tv_sec,
                                      status.stx_btime.tv_nsec);
    errno = ENOMEM;
    return json_pack("{s:o, s:o*}", "file",
                     json_sprintf("%llu", (unsigned long long)status.stx_ino), "born", born);
}

bool destination_remove(struct s3 *s3, const char *path)
{
    return path_is_s3(path) ? s3_send(s3, "DELETE", path, slice_of(NULL, 0)) : unlink(path) == 0;
}

bool destination_sync(const char *folder)
{
    return path_is_s3(folder) || folder_sync(folder);
}

/* ---- JSON ---- */

json_t *destination_json_read(struct s3 *s3, const char *path, json_error_t *out_problem)
{
    struct s3_request request = {.method = "GET", .path = path};
    errno = 0;
    if (!path_is_s3(path)) {
        return json_load_file(path, JSON_REJECT_DUPLICATES, out_problem);
    }
    if (!s3_request_run(s3, &request)) {
        snprintf(out_problem->text, sizeof out_problem->text, "%.150s", destination_problem(s3));
        return NULL;
    }
    errno = 0;
    json_t *json = json_loadb(request.response == NULL ? "" : request.response,
                              request.response_bytes, JSON_REJECT_DUPLICATES, out_problem);
    free(request.response);
    return json;
}

enum columba_error destination_json_write(struct s3 *s3, const char *folder, const char *name,
                                          const json_t *json, char *out_text)
{
    char path[PATH_MAX];
    if (!path_is_s3(folder)) {
        return json_file_write(folder, name, json, out_text);
    }
    path_print(path, "%s/%s", folder, name);
    char *text = json_dumps(json, JSON_COMPACT);
    const bool is_written = text != NULL && s3_send(s3, "PUT", path, slice_of_text(text));
    if (!is_written) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "cannot write %.80s: %.150s", name,
                 destination_problem(s3));
    }
    free(text);
    return is_written ? COLUMBA_OK : ERR_IO;
}

/* ---- contents ---- */

struct unfilled {
    uint8_t *bytes;
    size_t size;
};

static bool unfilled_add(void *context, struct slice bytes)
{
    struct unfilled *rest = context;
    const size_t size = bytes.size < rest->size ? bytes.size : rest->size;
    memcpy(rest->bytes, bytes.data, size);
    rest->bytes += size;
    rest->size -= size;
    return true;
}

static bool file_read(const char *path, uint64_t offset, struct unfilled *rest)
{
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    ssize_t size = 0;
    while (rest->size > 0) {
        size = pread(file, rest->bytes, rest->size, (off_t)offset);
        if (size <= 0) {
            break;
        }
        offset += (size_t)size;
        rest->bytes += size;
        rest->size -= (size_t)size;
    }
    close(file);
    return size >= 0;
}

bool destination_read(struct s3 *s3, const char *path, uint64_t offset, size_t size,
                      uint8_t *out_bytes)
{
    COLUMBA_ASSERT(size > 0);
    struct unfilled rest = {.size = size};
    rest.bytes = out_bytes;
    struct s3_request request = {.method = "GET",
                                 .path = path,
                                 .sink = unfilled_add,
                                 .context = &rest,
                                 .begin = offset,
                                 .end = offset + size};
    const bool is_read =
        path_is_s3(path) ? s3_request_run(s3, &request) : file_read(path, offset, &rest);
    if (is_read && rest.size > 0) {
        errno = EIO;
        return false;
    }
    return is_read;
}

struct hashing {
    crypto_generichash_state state;
    hash_step step;
    void *context;
    int copy;
    bool is_cancelled;
};

static bool hashing_add(void *context, struct slice bytes)
{
    struct hashing *hashing = context;
    for (size_t at = 0; hashing->copy >= 0 && at < bytes.size;) {
        errno = EIO; /* of a write that takes nothing */
        const ssize_t written = write(hashing->copy, bytes.data + at, bytes.size - at);
        if (written <= 0) {
            return false;
        }
        at += (size_t)written;
    }
    crypto_generichash_update(&hashing->state, bytes.data, bytes.size);
    hashing->is_cancelled = !hashing->step(hashing->context, bytes.size);
    errno = ECANCELED;
    return !hashing->is_cancelled;
}

static enum columba_error hashing_end(struct hashing *hashing, bool is_read,
                                      char out_hash[FILE_HASH_TEXT_BYTES])
{
    uint8_t hash[FILE_HASH_BYTES];
    if (!is_read) {
        return hashing->is_cancelled ? ERR_CANCELLED : ERR_IO;
    }
    crypto_generichash_final(&hashing->state, hash, sizeof hash);
    sodium_bin2hex(out_hash, FILE_HASH_TEXT_BYTES, hash, sizeof hash);
    return COLUMBA_OK;
}

enum columba_error file_hash(int file, int copy, hash_step step, void *context,
                             char out_hash[FILE_HASH_TEXT_BYTES])
{
    struct hashing hashing = {.step = step, .context = context, .copy = copy};
    uint8_t *part = malloc(PART_BYTES);
    if (part == NULL) {
        return ERR_NO_MEMORY;
    }
    crypto_generichash_init(&hashing.state, NULL, 0, FILE_HASH_BYTES);
    bool is_read = true;
    for (ssize_t size = 1; is_read && size > 0;) {
        size = read(file, part, PART_BYTES);
        is_read = size >= 0 && hashing_add(&hashing, slice_of(part, (size_t)size));
        if (is_read && copy >= 0) {
            /* One fsync of a whole table would hold up the commits on the same disk. */
            (void)sync_file_range(copy, 0, 0, SYNC_FILE_RANGE_WRITE);
        }
    }
    free(part);
    return hashing_end(&hashing, is_read, out_hash);
}

enum columba_error destination_hash(struct s3 *s3, const char *path, int copy, hash_step step,
                                    void *context, char out_hash[FILE_HASH_TEXT_BYTES])
{
    if (path_is_s3(path)) {
        struct hashing hashing = {.step = step, .context = context, .copy = copy};
        struct s3_request request = {
            .method = "GET", .path = path, .sink = hashing_add, .context = &hashing};
        crypto_generichash_init(&hashing.state, NULL, 0, FILE_HASH_BYTES);
        const bool is_read = s3_request_run(s3, &request);
        return hashing_end(&hashing, is_read, out_hash);
    }
    const int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return ERR_IO;
    }
    const enum columba_error error = file_hash(file, copy, step, context, out_hash);
    close(file);
    return error;
}
