#include "node/shell/backup/s3_objects.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/s3/signature.h"
#include "node/shell/backup/s3_xml.h"
#include "node/shell/os/path.h"

/* What a cut connection costs, and an upload holds in memory. S3's minimum is 5 MiB. */
#define PART_MIN_BYTES ((uint64_t)8 * MIB)
#define PARTS_MAX 10000u /* S3's limit */
/* If the response to the completion is lost, its retry finds no upload any more. */
#define UPLOADS_MAX 3u
/* Ends a listing that goes in circles. A page has up to 1,000 names. */
#define PAGES_MAX 100000u

/* ---- listing ---- */

struct listing {
    char bucket[PATH_MAX];
    char prefix[PATH_MAX];
    char token[S3_XML_TEXT_BYTES];
    bool is_complete;
    json_t *names;
};

static bool name_add(struct listing *listing, const char *key)
{
    if (strncmp(key, listing->prefix, strlen(listing->prefix)) != 0) {
        return false;
    }
    const char *name = key + strlen(listing->prefix);
    const size_t size = strcspn(name, "/");
    return size == 0 || *name == '.' ||
           json_array_append_new(listing->names, json_stringn(name, size)) == 0;
}

static bool listing_visit(void *context, const char *path, const char *text)
{
    struct listing *listing = context;
    if (strcmp(path, "/ListBucketResult/IsTruncated") == 0) {
        listing->is_complete = strcmp(text, "false") == 0;
    } else if (strcmp(path, "/ListBucketResult/NextContinuationToken") == 0) {
        snprintf(listing->token, sizeof listing->token, "%s", text);
    } else if (strcmp(path, "/ListBucketResult/Contents/Key") == 0 ||
               strcmp(path, "/ListBucketResult/CommonPrefixes/Prefix") == 0) {
        return name_add(listing, text);
    }
    return true;
}

static bool page_read(struct s3 *s3, struct listing *listing)
{
    char token[PATH_MAX];
    char prefix[PATH_MAX];
    char query[PATH_MAX] = "";
    struct s3_request request = {.method = "GET", .path = listing->bucket, .query = query};
    if (s3_escape(listing->token, "", token, sizeof token) &&
        s3_escape(listing->prefix, "", prefix, sizeof prefix)) {
        path_print(query, "%s%s%sdelimiter=%%2F&list-type=2&prefix=%s",
                   *token != '\0' ? "continuation-token=" : "", token, *token != '\0' ? "&" : "",
                   prefix);
    }
    if (*query == '\0') {
        return s3_fail(s3, "the path is too long");
    }
    /* An empty folder is an empty listing, so "not found" comes from something that is not S3. */
    if (!s3_request_run(s3, &request) && errno != ENOENT) {
        return false;
    }
    *listing->token = '\0';
    const bool is_valid = s3_xml_each(request.response, listing_visit, listing);
    free(request.response);
    return (is_valid && (listing->is_complete || *listing->token != '\0')) ||
           s3_fail(s3, "the response is not an S3 listing; check backup_s3_endpoint");
}

bool s3_list(struct s3 *s3, const char *folder, json_t *names)
{
    struct listing listing = {.names = names};
    char path[PATH_MAX];
    COLUMBA_ASSERT(path_is_s3(folder));
    path_normalize(folder + strlen(S3_SCHEME), path);
    const size_t bucket_bytes = strcspn(path, "/");
    path_print(listing.bucket, S3_SCHEME "%.*s", (int)bucket_bytes, path);
    if (path[bucket_bytes] != '\0') {
        path_print(listing.prefix, "%s/", path + bucket_bytes + 1);
    }
    for (unsigned i = 0; i < PAGES_MAX && !listing.is_complete; i++) {
        if (!page_read(s3, &listing)) {
            return false;
        }
    }
    return listing.is_complete || s3_fail(s3, "the listing does not end");
}

/* ---- uploading ---- */

struct upload {
    struct s3 *s3;
    const char *path;
    int file;
    uint64_t bytes;
    uint64_t part_bytes;
    uint8_t *buffer;
    char query[PATH_MAX]; /* uploadId=… */
};

static bool request_send(struct s3 *s3, struct s3_request *request)
{
    const bool is_done = s3_request_run(s3, request);
    free(request->response);
    return is_done;
}

bool s3_send(struct s3 *s3, const char *method, const char *path, struct slice body)
{
    return request_send(s3, &(struct s3_request){.method = method, .path = path, .body = body});
}

static bool part_send(const struct upload *upload, uint64_t offset, struct s3_request *request)
{
    COLUMBA_ASSERT(offset <= upload->bytes);
    const uint64_t left = upload->bytes - offset;
    const size_t size = left < upload->part_bytes ? left : upload->part_bytes;
    errno = EIO; /* of a short read */
    if (pread(upload->file, upload->buffer, size, (off_t)offset) != (ssize_t)size) {
        return false;
    }
    request->method = "PUT";
    request->path = upload->path;
    request->body = slice_of(upload->buffer, size);
    return request_send(upload->s3, request);
}

static bool multipart_begin(struct upload *upload)
{
    char id[S3_XML_TEXT_BYTES];
    char escaped[PATH_MAX];
    struct s3_request request = {.method = "POST", .path = upload->path, .query = "uploads="};
    if (!s3_request_run(upload->s3, &request)) {
        return false;
    }
    *upload->query = '\0';
    if (s3_xml_find(request.response, "/InitiateMultipartUploadResult/UploadId", id) &&
        s3_escape(id, "", escaped, sizeof escaped) && strlen(escaped) < PATH_MAX / 2) {
        path_print(upload->query, "uploadId=%s", escaped);
    }
    free(request.response);
    return *upload->query != '\0' || s3_fail(upload->s3, "the store returned no upload id");
}

static bool parts_send(const struct upload *upload, FILE *receipts)
{
    fputs("<CompleteMultipartUpload>", receipts);
    for (unsigned i = 0; i * upload->part_bytes < upload->bytes; i++) {
        char query[PATH_MAX];
        struct s3_request request = {.query = query};
        COLUMBA_ASSERT(i < PARTS_MAX);
        path_print(query, "partNumber=%u&%s", i + 1, upload->query);
        if (!part_send(upload, i * upload->part_bytes, &request)) {
            return false;
        }
        fprintf(receipts, "<Part><PartNumber>%u</PartNumber><ETag>%s</ETag></Part>", i + 1,
                request.head.etag);
    }
    fputs("</CompleteMultipartUpload>", receipts);
    return fflush(receipts) == 0 && !ferror(receipts);
}

static bool multipart_run(struct upload *upload)
{
    char *text = NULL;
    size_t size = 0;
    FILE *receipts = open_memstream(&text, &size);
    if (receipts == NULL) {
        return false;
    }
    bool is_done = multipart_begin(upload) && parts_send(upload, receipts);
    if (is_done) {
        is_done = request_send(upload->s3, &(struct s3_request){.method = "POST",
                                                                .path = upload->path,
                                                                .query = upload->query,
                                                                .body = slice_of(text, size)});
    }
    const int error = errno;
    fclose(receipts);
    free(text);
    errno = error;
    return is_done;
}

bool s3_upload(struct s3 *s3, const char *path, int file, uint64_t bytes)
{
    const uint64_t share = bytes / PARTS_MAX + 1;
    struct upload upload = {.s3 = s3,
                            .path = path,
                            .file = file,
                            .bytes = bytes,
                            .part_bytes = share > PART_MIN_BYTES ? share : PART_MIN_BYTES};
    bool is_done = false;
    upload.buffer = malloc(upload.part_bytes);
    for (unsigned i = 0; upload.buffer != NULL && i < UPLOADS_MAX; i++) {
        is_done = bytes <= upload.part_bytes ? part_send(&upload, 0, &(struct s3_request){0})
                                             : multipart_run(&upload);
        if (is_done || errno != ENOENT) {
            break;
        }
    }
    free(upload.buffer);
    return is_done;
}
