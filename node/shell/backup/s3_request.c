#include "node/shell/backup/s3_request.h"

#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/http/policy.h"
#include "base/s3/role.h"
#include "base/s3/signature.h"
#include "base/wall_clock.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"

/* Pauses double, and add up to between 25 and 50 seconds. */
#define ATTEMPTS_MAX 10u
/* How soon a cancellation ends a pause. */
#define PAUSE_STEP_MS 50U
#define CONNECT_TIMEOUT_S 10L
#define STALL_TIMEOUT_S 60L
/* The manifest of a store with 200,000 tables fits. */
#define RESPONSE_MAX_BYTES ((size_t)64 * MIB)

struct transfer {
    struct s3 *s3;
    struct s3_request *request;
    size_t sent;
    uint64_t delivered; /* the offset of the next byte for the sink */
    uint64_t received;  /* in this attempt */
    unsigned failures;  /* in a row */
    int local_errno;
};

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
    if (s3->role != NULL) {
        sodium_memzero(s3->role, sizeof *s3->role);
    }
    free(s3->role);
    s3->role = NULL;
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
    struct s3_request *request = transfer->request;
    const bool is_content =
        strcmp(request->method, "GET") == 0 && status_of(transfer->s3) / 100 == 2;
    if (!is_content) {
        s3_response_add_body(&request->head, bytes);
    }
    const bool is_taken = is_content && request->sink != NULL ? sink_deliver(transfer, bytes)
                                                              : response_append(request, bytes);
    transfer->local_errno = is_taken ? 0 : errno;
    return is_taken ? bytes.size : 0;
}

static size_t header_receive(char *data, size_t size, size_t count, void *context)
{
    struct s3_request *request = context;
    s3_response_add_header(&request->head, slice_of(data, size * count));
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

static bool url_set(struct s3 *s3, const struct s3_request *request, char url[PATH_MAX])
{
    char path[PATH_MAX];
    char escaped[PATH_MAX];
    const char *endpoint = s3->config->backup_s3_endpoint;
    const bool has_query = request->query != NULL;
    COLUMBA_ASSERT(path_is_s3(request->path));
    *url = '\0';
    path_normalize(request->path + strlen(S3_SCHEME), path);
    if (*path != '\0' && s3_escape(path, "/", escaped, sizeof escaped)) {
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
    char range[48];
    if (transfer->delivered < transfer->request->end) {
        snprintf(range, sizeof range, "%" PRIu64 "-%" PRIu64, transfer->delivered,
                 transfer->request->end - 1);
        curl_easy_setopt(curl, CURLOPT_RANGE, range);
    } else if (transfer->delivered > 0) {
        snprintf(range, sizeof range, "%" PRIu64 "-", transfer->delivered);
        curl_easy_setopt(curl, CURLOPT_RANGE, range);
    }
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

static CURLcode policy_perform(struct s3 *s3)
{
    if (!http_policy_apply(curl_easy_setopt, s3->curl, NULL) ||
        !http_policy_bypass_proxy(curl_easy_setopt, s3->curl)) {
        return CURLE_OUT_OF_MEMORY;
    }
    return curl_easy_perform(s3->curl);
}

static CURLcode signed_perform(struct transfer *transfer, const char *url,
                               const struct s3_credentials *credentials)
{
    CURL *curl = transfer->s3->curl;
    const struct s3_request *request = transfer->request;
    const struct s3_signer signer = {.credentials = credentials,
                                     .region = transfer->s3->config->backup_s3_region,
                                     .now_ms = wall_clock_ms(),
                                     .signs_body = true};
    struct s3_headers headers;
    struct curl_slist list[S3_HEADERS_MAX];
    const bool is_signed = s3_sign(&signer, request->method, url, request->body, &headers);
    for (size_t i = 0; i < headers.count; i++) {
        list[i] =
            (struct curl_slist){headers.lines[i], i + 1 < headers.count ? &list[i + 1] : NULL};
    }
    const bool is_set = is_signed && curl_easy_setopt(curl, CURLOPT_HTTPHEADER, list) == CURLE_OK &&
                        curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method) == CURLE_OK;
    const CURLcode code = is_set ? policy_perform(transfer->s3) : CURLE_OUT_OF_MEMORY;
    sodium_memzero(&headers, sizeof headers);
    return code;
}

static enum s3_outcome response_judge(struct s3 *s3, struct s3_response *head)
{
    head->status = status_of(s3);
    const enum s3_outcome outcome = s3_response_judge(head, s3->problem);
    if (s3->role != NULL) {
        s3_role_observe(s3->role, head);
    }
    s3->has_archived |= head->is_archived || outcome == S3_ARCHIVED;
    s3->has_expiring |= head->is_expiring;
    s3->has_versions |= head->is_delete_marker;
    return outcome;
}

static void response_clear(struct s3_request *request)
{
    free(request->response);
    request->response = NULL;
    request->response_bytes = 0;
    request->head = (struct s3_response){0};
}

static size_t keys_receive(char *data, size_t size, size_t count, void *context)
{
    struct s3_role_fetch *fetch = context;
    const size_t used = strlen(fetch->body);
    if (size * count >= sizeof fetch->body - used) {
        return 0;
    }
    memcpy(fetch->body + used, data, size * count);
    s3_response_add_body(&fetch->head, slice_of(data, size * count));
    return size * count;
}

static enum s3_outcome role_fetch(struct s3 *s3, struct s3_role_fetch *fetch, char *out_problem)
{
    struct s3_request request = {.method = "GET"};
    struct transfer transfer = {.s3 = s3, .request = &request};
    struct curl_slist headers[] = {{fetch->header, &headers[1]}, {"Expect:", NULL}};
    if (!s3_role_fetch_init(fetch, s3_environment, s3->config->backup_s3_region, out_problem)) {
        return S3_FAILED;
    }
    curl_easy_reset(s3->curl);
    options_set(&transfer);
    curl_easy_setopt(s3->curl, CURLOPT_URL, fetch->url);
    curl_easy_setopt(s3->curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(s3->curl, CURLOPT_TIMEOUT, CONNECT_TIMEOUT_S);
    curl_easy_setopt(s3->curl, CURLOPT_WRITEFUNCTION, keys_receive);
    curl_easy_setopt(s3->curl, CURLOPT_WRITEDATA, fetch);
    if (*fetch->form != '\0') {
        curl_easy_setopt(s3->curl, CURLOPT_POSTFIELDS, fetch->form);
    }
    const CURLcode code = policy_perform(s3);
    fetch->head.status = status_of(s3);
    curl_easy_reset(s3->curl); /* it points into this frame */
    if (code == CURLE_OK) {
        return s3_role_accept(s3->role, fetch, wall_clock_ms(), out_problem);
    }
    snprintf(out_problem, S3_TEXT_BYTES, "%s: %s%s", fetch->source, curl_easy_strerror(code),
             http_policy_advice(code));
    return code == CURLE_PEER_FAILED_VERIFICATION ? S3_FAILED : S3_RETRY;
}

/* S3_DONE: the role has keys to sign with. */
static enum s3_outcome role_renew(struct s3 *s3)
{
    struct s3_role_fetch fetch;
    char problem[S3_TEXT_BYTES];
    if (!s3_role_claim_renewal(s3->role, wall_clock_ms())) {
        return S3_DONE;
    }
    const enum s3_outcome outcome = role_fetch(s3, &fetch, problem);
    sodium_memzero(&fetch, sizeof fetch);
    if (outcome == S3_DONE || s3_role_is_valid(s3->role, wall_clock_ms())) {
        return S3_DONE;
    }
    snprintf(s3->problem, sizeof s3->problem, "%s", problem);
    return outcome;
}

static const char *credentials_load(const struct s3 *s3, struct s3_credentials *credentials)
{
    if (s3->role == NULL) {
        return s3_credentials_read(credentials, s3->config->backup_s3_credentials);
    }
    const struct s3_credentials *held = &s3->role->credentials;
    return s3_credentials_copy(credentials, held->id, held->secret, held->token);
}

static enum s3_outcome transfer_attempt(struct transfer *transfer)
{
    struct s3 *s3 = transfer->s3;
    struct s3_credentials credentials;
    char url[PATH_MAX];
    transfer->sent = 0;
    transfer->received = 0;
    response_clear(transfer->request);
    const enum s3_outcome renewal = s3->role != NULL ? role_renew(s3) : S3_DONE;
    if (renewal != S3_DONE) {
        return transfer->failures + 1 < S3_CREDENTIALS_ATTEMPTS_MAX ? S3_RETRY : renewal;
    }
    curl_easy_reset(s3->curl);
    options_set(transfer);
    if (!url_set(s3, transfer->request, url)) {
        return S3_FAILED;
    }
    const char *problem = credentials_load(s3, &credentials);
    const CURLcode code = problem == NULL ? signed_perform(transfer, url, &credentials) : CURLE_OK;
    sodium_memzero(&credentials, sizeof credentials);
    if (problem != NULL) {
        snprintf(s3->problem, sizeof s3->problem, "backup_s3_credentials: %s", problem);
        return transfer->failures + 1 < S3_CREDENTIALS_ATTEMPTS_MAX ? S3_RETRY : S3_FAILED;
    }
    if (code == CURLE_OK) {
        return response_judge(s3, &transfer->request->head);
    }
    snprintf(s3->problem, sizeof s3->problem, "backup_s3_endpoint: %s%s", curl_easy_strerror(code),
             http_policy_advice(code));
    const bool is_final = transfer->local_errno != 0 || code == CURLE_URL_MALFORMAT ||
                          code == CURLE_PEER_FAILED_VERIFICATION;
    return is_final ? S3_FAILED : S3_RETRY;
}

/* ---- retries ---- */

/* False: cancelled. */
static bool backoff_wait(struct s3 *s3, unsigned failures)
{
    COLUMBA_ASSERT(failures > 0 && failures < ATTEMPTS_MAX);
    const uint32_t pause_ms = s3_retry_pause_ms(failures);
    for (uint32_t ms = 0; ms < pause_ms && session_continues(s3, 0); ms += PAUSE_STEP_MS) {
        usleep(PAUSE_STEP_MS * 1000);
    }
    return !s3->is_cancelled;
}

static enum s3_outcome transfer_run(struct transfer *transfer)
{
    enum s3_outcome outcome;
    do {
        const uint64_t delivered = transfer->delivered;
        outcome = transfer_attempt(transfer);
        transfer->failures = transfer->delivered > delivered ? 1 : transfer->failures + 1;
    } while (outcome == S3_RETRY && transfer->failures < ATTEMPTS_MAX &&
             backoff_wait(transfer->s3, transfer->failures));
    return outcome;
}

static bool session_open(struct s3 *s3)
{
    if (*s3->config->backup_s3_endpoint == '\0') {
        return s3_fail(s3, "set backup_s3_endpoint and backup_s3_credentials");
    }
    if (*s3->config->backup_s3_credentials == '\0') {
        s3->role = calloc(1, sizeof *s3->role);
        if (s3->role == NULL) {
            return s3_fail(s3, "out of memory");
        }
    }
    s3->curl = curl_easy_init();
    return s3->curl != NULL || s3_fail(s3, "out of memory");
}

bool s3_request_run(struct s3 *s3, struct s3_request *request)
{
    struct transfer transfer = {.s3 = s3, .request = request, .delivered = request->begin};
    if (s3->has_failed || (s3->curl == NULL && !session_open(s3))) {
        return session_end(s3);
    }
    const enum s3_outcome outcome = transfer_run(&transfer);
    if (outcome == S3_DONE) {
        curl_off_t bytes = 0;
        curl_easy_getinfo(s3->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &bytes);
        request->content_bytes = bytes < 0 ? 0 : (uint64_t)bytes;
        return true;
    }
    response_clear(request);
    errno = outcome == S3_MISSING    ? ENOENT
            : outcome == S3_ARCHIVED ? ENOMEDIUM
                                     : transfer.local_errno;
    return errno == 0 ? session_end(s3) : false;
}
