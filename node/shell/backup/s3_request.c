#include "node/shell/backup/s3_request.h"

#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/backup/s3_credentials.h"
#include "node/shell/backup/s3_xml.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"

/* Pauses double, and add up to between 25 and 50 seconds. */
#define ATTEMPTS_MAX 10u
#define PAUSE_US 50000u
#define CONNECT_TIMEOUT_S 10L
#define STALL_TIMEOUT_S 60L
/* The manifest of a store with 200,000 tables fits. */
#define RESPONSE_MAX_BYTES ((size_t)64 * MIB)
/* The first release that signs the payload hash given in a header. */
#define CURL_VERSION_MIN 0x075700
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

enum outcome { OUTCOME_DONE, OUTCOME_MISSING, OUTCOME_RETRY, OUTCOME_FAILED };

struct transfer {
    struct s3 *s3;
    struct s3_request *request;
    size_t sent;
    uint64_t delivered; /* to the sink, in all attempts */
    uint64_t received;  /* in this attempt */
    int local_errno;
};

bool s3_escape(const char *text, const char *kept, char out_text[PATH_MAX])
{
    size_t size = 0;
    *out_text = '\0';
    for (; *text != '\0' && size + sizeof "%00" <= PATH_MAX; text++) {
        const bool is_plain = strchr(LETTERS "-_.~", *text) != NULL || strchr(kept, *text) != NULL;
        size += (size_t)snprintf(out_text + size, sizeof "%00", is_plain ? "%c" : "%%%02X",
                                 (unsigned char)*text);
    }
    return *text == '\0';
}

static bool session_end(struct s3 *s3)
{
    s3->has_failed = true;
    errno = s3->is_cancelled ? ECANCELED : ECOMM;
    return false;
}

bool s3_fail(struct s3 *s3, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(s3->problem, sizeof s3->problem, format, arguments);
    va_end(arguments);
    return session_end(s3);
}

void s3_clear(struct s3 *s3)
{
    curl_easy_cleanup(s3->curl);
    s3->curl = NULL;
}

/* ---- libcurl's callbacks ---- */

static bool session_continues(struct s3 *s3, uint64_t bytes)
{
    if (s3->pace != NULL && !s3->pace(s3->context, bytes)) {
        s3->is_cancelled = true;
    }
    return !s3->is_cancelled;
}

static long status_of(const struct s3 *s3)
{
    long status = 0;
    curl_easy_getinfo(s3->curl, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static size_t body_send(char *out_bytes, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    const struct slice body = transfer->request->body;
    const size_t left = body.size - transfer->sent;
    const size_t bytes = left < size * count ? left : size * count;
    if (bytes > 0) {
        memcpy(out_bytes, body.data + transfer->sent, bytes);
    }
    transfer->sent += bytes;
    return session_continues(transfer->s3, bytes) ? bytes : CURL_READFUNC_ABORT;
}

static bool response_append(struct s3_request *request, struct slice bytes)
{
    const size_t size = request->response_bytes + bytes.size;
    char *grown = size > RESPONSE_MAX_BYTES ? NULL : realloc(request->response, size + 1);
    if (grown == NULL) {
        errno = size > RESPONSE_MAX_BYTES ? EFBIG : ENOMEM;
        return false;
    }
    memcpy(grown + request->response_bytes, bytes.data, bytes.size);
    grown[size] = '\0';
    request->response = grown;
    request->response_bytes = size;
    return true;
}

/* A server that ignores the range starts again at the first byte. */
static bool sink_deliver(struct transfer *transfer, struct slice bytes)
{
    const uint64_t repeated =
        status_of(transfer->s3) == 206 ? 0 : transfer->delivered - transfer->received;
    transfer->received += bytes.size;
    if (repeated >= bytes.size) {
        return true;
    }
    transfer->delivered += bytes.size - repeated;
    return transfer->request->sink(transfer->request->context,
                                   slice_of(bytes.data + repeated, bytes.size - repeated));
}

static size_t body_receive(char *data, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    const struct slice bytes = slice_of(data, size * count);
    const bool is_taken = transfer->request->sink != NULL && status_of(transfer->s3) / 100 == 2
                              ? sink_deliver(transfer, bytes)
                              : response_append(transfer->request, bytes);
    transfer->local_errno = is_taken ? 0 : errno;
    return is_taken ? bytes.size : 0;
}

static size_t header_receive(char *data, size_t size, size_t count, void *context)
{
    struct s3_request *request = context;
    char line[S3_TEXT_BYTES];
    snprintf(line, sizeof line, "%.*s", (int)(size * count), data);
    if (strncasecmp(line, "etag:", strlen("etag:")) == 0) {
        const char *value = line + strlen("etag:");
        value += strspn(value, " \t");
        snprintf(request->etag, sizeof request->etag, "%.*s",
                 (int)strspn(value, LETTERS "\"-_./+=:"), value);
    }
    return size * count;
}

static int progress_tick(void *s3, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
                         curl_off_t up)
{
    (void)down_total;
    (void)down;
    (void)up_total;
    (void)up;
    return !session_continues(s3, 0);
}

/* ---- one attempt ---- */

static bool url_set(struct s3 *s3, const struct s3_request *request)
{
    char path[PATH_MAX];
    char escaped[PATH_MAX];
    char url[PATH_MAX] = "";
    const char *endpoint = s3->config->backup_s3_endpoint;
    const bool has_query = request->query != NULL;
    COLUMBA_ASSERT(path_is_s3(request->path));
    path_normalize(request->path + strlen(S3_SCHEME), path);
    if (*path != '\0' && s3_escape(path, "/", escaped)) {
        path_print(url, "%s%s%s%s%s", endpoint, endpoint[strlen(endpoint) - 1] == '/' ? "" : "/",
                   escaped, has_query ? "?" : "", has_query ? request->query : "");
    }
    return (*url != '\0' && curl_easy_setopt(s3->curl, CURLOPT_URL, url) == CURLE_OK) ||
           s3_fail(s3, "the path has no bucket or is too long");
}

static void options_set(struct transfer *transfer)
{
    CURL *curl = transfer->s3->curl;
    const char *method = transfer->request->method;
    if (strcmp(method, "HEAD") == 0) {
        curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
    } else if (strcmp(method, "PUT") == 0 || strcmp(method, "POST") == 0) {
        curl_easy_setopt(curl, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(curl, CURLOPT_INFILESIZE_LARGE, (curl_off_t)transfer->request->body.size);
    }
    if (transfer->delivered > 0) {
        char range[32];
        snprintf(range, sizeof range, "%" PRIu64 "-", transfer->delivered);
        curl_easy_setopt(curl, CURLOPT_RANGE, range);
    }
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, CONNECT_TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, STALL_TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_READFUNCTION, body_send);
    curl_easy_setopt(curl, CURLOPT_READDATA, transfer);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, body_receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, header_receive);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, transfer->request);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, progress_tick);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, transfer->s3);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
}

/* The store rejects a body that does not match the signed hash. NULL: no memory. */
static struct curl_slist *headers_create(struct slice body, const char *token)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof hash + 1];
    char line[S3_CREDENTIALS_MAX_BYTES + 32];
    crypto_hash_sha256(hash, body.data, body.size);
    sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
    snprintf(line, sizeof line, "x-amz-content-sha256: %s", hex);
    struct curl_slist *headers = curl_slist_append(NULL, line);
    if (headers == NULL || token == NULL) {
        return headers;
    }
    snprintf(line, sizeof line, "x-amz-security-token: %s", token);
    if (curl_slist_append(headers, line) == NULL) {
        curl_slist_free_all(headers);
        return NULL;
    }
    return headers;
}

static CURLcode signed_perform(struct transfer *transfer, const struct s3_credentials *credentials)
{
    CURL *curl = transfer->s3->curl;
    char scope[S3_TEXT_BYTES];
    snprintf(scope, sizeof scope, "aws:amz:%s:s3", transfer->s3->config->backup_s3_region);
    struct curl_slist *headers = headers_create(transfer->request->body, credentials->token);
    const bool is_set =
        headers != NULL && curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, transfer->request->method) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, scope) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_USERNAME, credentials->id) == CURLE_OK &&
        curl_easy_setopt(curl, CURLOPT_PASSWORD, credentials->secret) == CURLE_OK;
    const CURLcode code = is_set ? curl_easy_perform(curl) : CURLE_OUT_OF_MEMORY;
    curl_slist_free_all(headers);
    return code;
}

static enum outcome response_classify(struct s3 *s3, const struct s3_request *request)
{
    char code[S3_XML_TEXT_BYTES] = "";
    const long status = status_of(s3);
    /* Completing a multipart upload can fail after the status 200 was sent. */
    if (status / 100 != 2 || strcmp(request->method, "POST") == 0) {
        (void)s3_xml_find(request->response, "/Error/Code", code);
    }
    if (status / 100 == 2 && *code == '\0') {
        return OUTCOME_DONE;
    }
    code[strspn(code, LETTERS)] = '\0';
    const bool is_missing = status == 404 && strcmp(code, "NoSuchBucket") != 0;
    const bool is_passing = status >= 500 || status == 200 || status == 408 || status == 429 ||
                            strcmp(code, "RequestTimeout") == 0;
    snprintf(s3->problem, sizeof s3->problem, "HTTP %ld %.48s%s", status, code,
             is_missing || is_passing ? "" : "; check the bucket and the backup_s3 options");
    if (is_missing) {
        return OUTCOME_MISSING;
    }
    return is_passing ? OUTCOME_RETRY : OUTCOME_FAILED;
}

static void response_clear(struct s3_request *request)
{
    free(request->response);
    request->response = NULL;
    request->response_bytes = 0;
    *request->etag = '\0';
}

/* The credentials are read each time, because temporary ones may expire during a backup. */
static enum outcome transfer_attempt(struct transfer *transfer)
{
    struct s3 *s3 = transfer->s3;
    struct s3_credentials credentials;
    transfer->sent = 0;
    transfer->received = 0;
    response_clear(transfer->request);
    curl_easy_reset(s3->curl);
    options_set(transfer);
    if (!url_set(s3, transfer->request)) {
        return OUTCOME_FAILED;
    }
    const char *problem = s3_credentials_read(&credentials, s3->config->backup_s3_credentials);
    const CURLcode code = problem == NULL ? signed_perform(transfer, &credentials) : CURLE_OK;
    sodium_memzero(&credentials, sizeof credentials);
    if (problem != NULL) {
        snprintf(s3->problem, sizeof s3->problem, "backup_s3_credentials: %s", problem);
        return OUTCOME_FAILED;
    }
    if (code == CURLE_OK) {
        return response_classify(s3, transfer->request);
    }
    snprintf(s3->problem, sizeof s3->problem, "backup_s3_endpoint: %s", curl_easy_strerror(code));
    const bool is_final = transfer->local_errno != 0 || code == CURLE_URL_MALFORMAT ||
                          code == CURLE_PEER_FAILED_VERIFICATION;
    return is_final ? OUTCOME_FAILED : OUTCOME_RETRY;
}

/* ---- retries ---- */

/* False: cancelled. */
static bool backoff_wait(struct s3 *s3, unsigned failures)
{
    COLUMBA_ASSERT(failures > 0 && failures < ATTEMPTS_MAX);
    const unsigned pause_us = PAUSE_US + randombytes_uniform(PAUSE_US);
    for (unsigned i = 0; i < 1u << (failures - 1) && session_continues(s3, 0); i++) {
        usleep(pause_us);
    }
    return !s3->is_cancelled;
}

static enum outcome transfer_run(struct transfer *transfer)
{
    enum outcome outcome;
    unsigned failures = 0;
    do {
        const uint64_t delivered = transfer->delivered;
        outcome = transfer_attempt(transfer);
        failures = transfer->delivered > delivered ? 1 : failures + 1;
    } while (outcome == OUTCOME_RETRY && failures < ATTEMPTS_MAX &&
             backoff_wait(transfer->s3, failures));
    return outcome;
}

static bool session_open(struct s3 *s3)
{
    if (*s3->config->backup_s3_endpoint == '\0') {
        return s3_fail(s3, "set backup_s3_endpoint and backup_s3_credentials");
    }
    if (curl_version_info(CURLVERSION_NOW)->version_num < CURL_VERSION_MIN) {
        return s3_fail(s3, "S3 needs libcurl 7.87 or later");
    }
    s3->curl = curl_easy_init();
    return s3->curl != NULL || s3_fail(s3, "out of memory");
}

bool s3_request_run(struct s3 *s3, struct s3_request *request)
{
    struct transfer transfer = {.s3 = s3, .request = request};
    if (s3->has_failed || (s3->curl == NULL && !session_open(s3))) {
        return session_end(s3);
    }
    const enum outcome outcome = transfer_run(&transfer);
    if (outcome == OUTCOME_DONE) {
        curl_off_t bytes = 0;
        curl_easy_getinfo(s3->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &bytes);
        request->content_bytes = bytes < 0 ? 0 : (uint64_t)bytes;
        return true;
    }
    response_clear(request);
    errno = outcome == OUTCOME_MISSING ? ENOENT : transfer.local_errno;
    return errno == 0 ? session_end(s3) : false;
}
