#include "client/runtime/http.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/platform/native/curl.h"

#define NAME_ROOM_BYTES 64u
/* Slower than this for the time of a call is stalled. */
#define SLOWEST_BYTES_PER_S 1000L
/* What a server may say beside what was asked for: a page about an error. */
#define CHATTER_MAX_BYTES (64u * KIB)
/* Where libcurl names no time at which it wants a turn. */
#define TURN_MS 1000L

struct http {
    struct columba_client *client;
    struct curl curl;
    CURLM *multi;
    CURL *easy;
    struct poller sockets; /* libcurl's, within the client's */
    struct alarm turn;
    struct curl_slist headers[3];
    char lines[3][HTTP_AUTHORIZATION_MAX_BYTES + sizeof("Authorization: ")];
    char url[HTTP_URL_MAX_BYTES + NAME_ROOM_BYTES];
    size_t name_at;
    void *user;

    /* The request under way: */
    enum http_method method;
    uint8_t *body;
    size_t room;
    size_t came;
    bool is_begun;
    http_done done;
};

/* ---- libcurl ---- */

static int socket_watch(CURL *easy, curl_socket_t fd, int what, void *user, void *of_socket)
{
    struct http *http = user;
    (void)easy;
    (void)of_socket;
    curl_socket_watch(&http->sockets, fd, what);
    return 0;
}

static long status_of(const struct http *http)
{
    long status = 0;
    http->curl.easy_getinfo(http->easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static size_t body_take(char *bytes, size_t one, size_t size, void *user)
{
    struct http *http = user;
    bool is_wanted = http->method == HTTP_GET && status_of(http) == 200;
    (void)one;
    if (http->came + size > (is_wanted ? http->room : CHATTER_MAX_BYTES)) {
        return 0;
    }
    if (is_wanted) {
        memcpy(http->body + http->came, bytes, size);
    }
    http->came += size;
    return size;
}

/* ---- a request ---- */

static void request_end(struct http *http, CURLcode result)
{
    struct columba_error_info error;
    curl_off_t said = 0;
    if (result == CURLE_OK) {
        http_status_judge(http->method, status_of(http), http->url, &error);
    } else if (result == CURLE_WRITE_ERROR) {
        error_fill(&error, ERR_BAD_ANSWER, "%.160s: the response is too long", http->url);
    } else {
        error_fill(&error,
                   result == CURLE_OPERATION_TIMEDOUT         ? ERR_TIMEOUT
                   : result == CURLE_PEER_FAILED_VERIFICATION ? ERR_UNTRUSTED
                                                              : ERR_UNAVAILABLE,
                   "%.160s: %s", http->url, http->curl.easy_strerror(result));
    }
    http->curl.easy_getinfo(http->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &said);
    http->curl.multi_remove_handle(http->multi, http->easy);
    http->done(http->user, &error,
               http->method == HTTP_HEAD && said > 0 ? (size_t)said : http->came);
}

static void turn_ring(struct alarm *alarm)
{
    struct http *http = container_of(alarm, struct http, turn);
    long due_ms = -1;
    int ignored;
    curl_sockets_serve(&http->curl, http->multi, &http->sockets);
    const CURLMsg *ended = http->curl.multi_info_read(http->multi, &ignored);
    if (ended != NULL || !http->is_begun) {
        request_end(http, ended != NULL ? ended->data.result : CURLE_OUT_OF_MEMORY);
        return;
    }
    http->curl.multi_timeout(http->multi, &due_ms);
    alarm_set(http->client, alarm, (uint64_t)(due_ms < 0 ? TURN_MS : due_ms));
}

#define SET(option, value) (http->curl.easy_setopt(http->easy, CURLOPT_##option, value) == CURLE_OK)

void http_ask(struct http *http, enum http_method method, const char *name, uint8_t *body,
              size_t body_bytes, http_done done)
{
    static const char *const custom[] = {[HTTP_PUT] = "PUT", [HTTP_DELETE] = "DELETE"};
    snprintf(http->url + http->name_at, NAME_ROOM_BYTES, "/%s", name);
    http->method = method;
    http->body = body;
    http->room = body_bytes;
    http->came = 0;
    http->done = done;
    http->is_begun =
        SET(URL, http->url) && SET(HTTPGET, 1L) && SET(NOBODY, (long)(method == HTTP_HEAD)) &&
        SET(CUSTOMREQUEST, custom[method]) &&
        (method != HTTP_PUT || (SET(POSTFIELDSIZE, (long)body_bytes) && SET(POSTFIELDS, body))) &&
        http->curl.multi_add_handle(http->multi, http->easy) == CURLM_OK;
    alarm_set(http->client, &http->turn, 0);
}

/* ---- create, destroy ---- */

/* One without a value is not sent. */
static void header_set(struct http *http, size_t index, const char *name, const char *value)
{
    snprintf(http->lines[index], sizeof(http->lines[index]), "%s: %s", name, value ? value : "");
    http->headers[index] = (struct curl_slist){
        .data = http->lines[index], .next = index > 0 ? &http->headers[index - 1] : NULL};
}

static bool handles_make(struct http *http, const struct columba_endpoint *server)
{
    const long timeout_ms = (long)http->client->timeout_ms;
    header_set(http, 0, "Authorization", server->authorization);
    header_set(http, 1, "Content-Type", "application/octet-stream");
    header_set(http, 2, "Expect", NULL);
    http->easy = http->curl.easy_init();
    http->multi = http->easy == NULL ? NULL : http->curl.multi_init();
    return http->multi != NULL &&
           http->curl.multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, socket_watch) ==
               CURLM_OK &&
           http->curl.multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http) == CURLM_OK &&
           SET(NOSIGNAL, 1L) && SET(FOLLOWLOCATION, 0L) && SET(HTTPHEADER, &http->headers[2]) &&
           SET(WRITEFUNCTION, body_take) && SET(WRITEDATA, http) &&
           SET(QUICK_EXIT, 1L) /* who gives up does not wait for a name server */ &&
           SET(CONNECTTIMEOUT_MS, timeout_ms) && SET(LOW_SPEED_LIMIT, SLOWEST_BYTES_PER_S) &&
           SET(LOW_SPEED_TIME, (timeout_ms + 999) / 1000) &&
           (server->ca_file == NULL || curl_trust_only(&http->curl, http->easy, server->ca_file));
}

struct http *http_create(struct columba_client *client, const struct columba_endpoint *server,
                         void *user, struct columba_error_info *out_error)
{
    const char *problem = http_endpoint_problem(server);
    struct http *http = problem == NULL ? calloc(1, sizeof(*http)) : NULL;
    if (http == NULL) {
        error_fill(out_error, problem != NULL ? ERR_INVALID : ERR_NO_MEMORY, "%s",
                   problem != NULL ? problem : error_text(ERR_NO_MEMORY));
        return NULL;
    }
    http->client = client;
    http->user = user;
    http->name_at = (size_t)snprintf(http->url, sizeof(http->url), "%s", server->url);
    http->name_at -= http->url[http->name_at - 1] == '/';
    alarm_init(&http->turn, turn_ring);
    http->sockets = POLLER_CLOSED;
    if (!poller_open_inner(&http->sockets) || !alarm_watch(client, &http->turn, &http->sockets)) {
        error_fill(out_error, ERR_IO, "cannot create file descriptors: %s", strerror(errno));
    } else if (!curl_load(&http->curl) || !handles_make(http, server)) {
        error_fill(out_error, ERR_NOT_SUPPORTED,
                   "endpoints need libcurl 7.87 or later (" CURL_FILE "): install it");
    } else {
        return http;
    }
    http_destroy(http);
    return NULL;
}

/* libcurl does not sign beside an Authorization header, and would sign the empty Expect. */
bool http_sign(struct http *http, const char *region, const char *key_id, const char *secret)
{
    char scope[HTTP_URL_MAX_BYTES];
    snprintf(scope, sizeof(scope), "aws:amz:%s:s3", region);
    header_set(http, 0, "x-amz-content-sha256", "UNSIGNED-PAYLOAD");
    return SET(HTTPHEADER, &http->headers[1]) && SET(PROXY, "") && SET(AWS_SIGV4, scope) &&
           SET(USERNAME, key_id) && SET(PASSWORD, secret);
}

void http_destroy(struct http *http)
{
    if (http == NULL) {
        return;
    }
    alarm_clear(&http->turn);
    /* A child of fork would end its parent's connections. */
    if (http->easy != NULL && library_is_own(http->client)) {
        http->curl.multi_remove_handle(http->multi, http->easy);
        http->curl.easy_cleanup(http->easy);
        http->curl.multi_cleanup(http->multi);
    }
    poller_close(&http->sockets);
    sodium_memzero(http, sizeof(*http));
    free(http);
}
