/*
 * http.h over libcurl. All requests of a client run in one multi handle, the pool, because that is
 * where libcurl keeps idle connections and the certificate authorities that it has parsed.
 */
#include "client/runtime/http.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/http/policy.h"
#include "base/s3/role.h"
#include "base/s3/signature.h"
#include "client/platform/native/curl.h"

#define NAME_ROOM_BYTES 64u
/* Slower than this for the time of a call is stalled. */
#define SLOWEST_BYTES_PER_S 1000L
/* What a server may say beside what was asked for: a page about an error. */
#define CHATTER_MAX_BYTES (64u * KIB)
/* Where libcurl names no time at which it wants a turn. */
#define TURN_MS 1000L
/* The alarm of an idle pool stays set only to watch the sockets that libcurl is still closing. */
#define IDLE_TURN_MS (3600L * 1000)
#define OWN_HEADERS 3U

struct http_pool {
    struct columba_client *client;
    struct curl curl;
    CURLM *multi;
    struct poller sockets; /* libcurl's, within the client's */
    struct alarm turn;
    struct list waiting;
    struct list running;
    unsigned running_count;
    unsigned http_count;
    struct s3_role role;
};

struct http {
    struct http_pool *pool;
    CURL *easy;
    struct curl_slist headers[OWN_HEADERS + S3_HEADERS_MAX];
    char authorization[HTTP_AUTHORIZATION_MAX_BYTES + sizeof("Authorization: ")];
    struct s3_headers signature;
    char url[HTTP_URL_MAX_BYTES + NAME_ROOM_BYTES];
    size_t name_at;
    void *user;

    /* The request under way: */
    struct list link; /* in the pool */
    enum http_method method;
    uint8_t *body;
    size_t room;
    size_t came;
    bool is_prepared;
    bool is_running;
    struct s3_response *s3_response; /* NULL: it is not for S3 */
    http_done done;
};

static const char *const method_names[] = {
    [HTTP_HEAD] = "HEAD", [HTTP_GET] = "GET", [HTTP_PUT] = "PUT", [HTTP_DELETE] = "DELETE"};

/* ---- libcurl ---- */

static int socket_watch(CURL *easy, curl_socket_t fd, int what, void *user, void *of_socket)
{
    struct http_pool *pool = user;
    (void)easy;
    (void)of_socket;
    curl_socket_watch(&pool->sockets, fd, what);
    return 0;
}

static long status_of(const struct http *http)
{
    long status = 0;
    http->pool->curl.easy_getinfo(http->easy, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static size_t header_take(char *bytes, size_t one, size_t size, void *user)
{
    const struct http *http = user;
    (void)one;
    s3_response_add_header(http->s3_response, slice_of(bytes, size));
    return size;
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
    } else if (http->s3_response != NULL) {
        s3_response_add_body(http->s3_response, slice_of(bytes, size));
    }
    http->came += size;
    return size;
}

/* ---- the pool ---- */

static void request_withdraw(struct http *http)
{
    struct http_pool *pool = http->pool;
    list_remove(&http->link);
    if (!http->is_running) {
        return;
    }
    http->is_running = false;
    pool->running_count--;
    /* A child of fork would end its parent's connections. */
    if (library_is_own(pool->client)) {
        pool->curl.multi_remove_handle(pool->multi, http->easy);
        alarm_set(pool->client, &pool->turn, 0);
    }
}

static void failure_describe(const struct http *http, CURLcode result,
                             struct columba_error_info *out_error)
{
    const enum columba_error code =
        result == CURLE_WRITE_ERROR          ? ERR_BAD_ANSWER
        : result == CURLE_OPERATION_TIMEDOUT ? ERR_TIMEOUT
        : result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE
            ? ERR_UNTRUSTED
            : ERR_UNAVAILABLE;
    const char *text = result == CURLE_WRITE_ERROR ? "the response is too long"
                                                   : http->pool->curl.easy_strerror(result);
    if (http->s3_response != NULL) {
        error_fill(out_error, code, "%s", text);
    } else {
        error_fill(out_error, code, "%.160s: %s", http->url, text);
    }
}

static void request_end(struct http *http, CURLcode result)
{
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    curl_off_t said = 0;
    if (result != CURLE_OK) {
        failure_describe(http, result, &error);
    } else if (http->s3_response != NULL) {
        http->s3_response->status = status_of(http);
    } else {
        http_status_judge(http->method, status_of(http), http->url, &error);
    }
    http->pool->curl.easy_getinfo(http->easy, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &said);
    request_withdraw(http);
    http->done(http->user, &error,
               http->method == HTTP_HEAD && said > 0 ? (size_t)said : http->came);
}

/* libcurl's own queue would count the wait for a connection as a stall. */
static void waiting_start(struct http_pool *pool)
{
    while (!list_is_empty(&pool->waiting) && pool->running_count < HTTP_CONNECTIONS_MAX) {
        struct http *http = container_of(pool->waiting.next, struct http, link);
        if (!http->is_prepared ||
            pool->curl.multi_add_handle(pool->multi, http->easy) != CURLM_OK) {
            request_end(http, CURLE_OUT_OF_MEMORY);
            continue;
        }
        list_remove(&http->link);
        list_append(&pool->running, &http->link);
        http->is_running = true;
        pool->running_count++;
    }
}

static struct http *running_find(struct http_pool *pool, const CURL *easy)
{
    struct list *link = pool->running.next;
    while (link != &pool->running && container_of(link, struct http, link)->easy != easy) {
        link = link->next;
    }
    COLUMBA_ASSERT(link != &pool->running);
    return container_of(link, struct http, link);
}

static void turn_ring(struct alarm *alarm)
{
    struct http_pool *pool = container_of(alarm, struct http_pool, turn);
    const CURLMsg *ended;
    long due_ms = -1;
    int ignored;
    waiting_start(pool);
    curl_sockets_serve(&pool->curl, pool->multi, &pool->sockets);
    while ((ended = pool->curl.multi_info_read(pool->multi, &ignored)) != NULL) {
        request_end(running_find(pool, ended->easy_handle), ended->data.result);
    }
    waiting_start(pool);
    pool->curl.multi_timeout(pool->multi, &due_ms);
    if (due_ms < 0) {
        due_ms = pool->running_count > 0 ? TURN_MS : IDLE_TURN_MS;
    }
    alarm_set(pool->client, alarm, (uint64_t)due_ms);
}

#define MULTI_SET(option, value)                                                                   \
    (pool->curl.multi_setopt(pool->multi, CURLMOPT_##option, value) == CURLM_OK)

static bool multi_make(struct http_pool *pool)
{
    pool->multi = pool->curl.multi_init();
    return pool->multi != NULL && MULTI_SET(SOCKETFUNCTION, socket_watch) &&
           MULTI_SET(SOCKETDATA, pool) && MULTI_SET(MAXCONNECTS, (long)HTTP_CONNECTIONS_MAX);
}

static void libcurl_blame(struct columba_error_info *out_error)
{
    error_fill(out_error, ERR_NOT_SUPPORTED,
               "endpoints need libcurl 7.87 or later (" CURL_FILE "): install it");
}

static bool pool_create(struct columba_client *client, struct columba_error_info *out_error)
{
    struct http_pool *pool = calloc(1, sizeof(*pool));
    if (pool == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return false;
    }
    client->http_pool = pool;
    pool->client = client;
    pool->sockets = POLLER_CLOSED;
    alarm_init(&pool->turn, turn_ring);
    list_init(&pool->waiting);
    list_init(&pool->running);
    if (!poller_open_inner(&pool->sockets) || !alarm_watch(client, &pool->turn, &pool->sockets)) {
        error_fill(out_error, ERR_IO, "cannot create file descriptors: %s", strerror(errno));
    } else if (!curl_load(&pool->curl) || !multi_make(pool)) {
        libcurl_blame(out_error);
    } else {
        return true;
    }
    http_pool_close(client);
    return false;
}

void http_pool_close(struct columba_client *client)
{
    struct http_pool *pool = client->http_pool;
    if (pool == NULL || pool->http_count > 0) {
        return;
    }
    client->http_pool = NULL;
    alarm_clear(&pool->turn);
    if (pool->multi != NULL && library_is_own(client)) {
        pool->curl.multi_cleanup(pool->multi);
    }
    poller_close(&pool->sockets);
    sodium_memzero(&pool->role, sizeof(pool->role));
    free(pool);
}

/* ---- a request ---- */

#define SET(option, value)                                                                         \
    (http->pool->curl.easy_setopt(http->easy, CURLOPT_##option, value) == CURLE_OK)

/* libcurl does not send a header without a value. */
static void headers_link(struct http *http)
{
    char *const own[OWN_HEADERS] = {"Content-Type: application/octet-stream",
                                    "Expect:", http->authorization};
    const size_t own_count = http->signature.count > 0 ? OWN_HEADERS - 1 : OWN_HEADERS;
    const size_t count = own_count + http->signature.count;
    for (size_t i = 0; i < count; i++) {
        http->headers[i].data = i < own_count ? own[i] : http->signature.lines[i - own_count];
        http->headers[i].next = i + 1 < count ? &http->headers[i + 1] : NULL;
    }
}

void http_ask(struct http *http, enum http_method method, const char *name, uint8_t *body,
              size_t body_bytes, http_done done)
{
    const bool is_custom = method == HTTP_PUT || method == HTTP_DELETE;
    COLUMBA_ASSERT(list_is_empty(&http->link));
    snprintf(http->url + http->name_at, NAME_ROOM_BYTES, "/%s", name);
    http->method = method;
    http->body = body;
    http->room = body_bytes;
    http->came = 0;
    http->done = done;
    http->is_prepared =
        SET(URL, http->url) && SET(HTTPGET, 1L) && SET(NOBODY, (long)(method == HTTP_HEAD)) &&
        SET(CUSTOMREQUEST, is_custom ? method_names[method] : NULL) &&
        (method != HTTP_PUT || (SET(POSTFIELDSIZE, (long)body_bytes) && SET(POSTFIELDS, body)));
    list_append(&http->pool->waiting, &http->link);
    alarm_set(http->pool->client, &http->pool->turn, 0);
}

void http_ask_s3(struct http *http, enum http_method method, const char *name, uint8_t *body,
                 size_t body_bytes, const struct s3_signer *signer,
                 struct s3_response *out_response, http_done done)
{
    const struct slice sent = slice_of(body, method == HTTP_PUT ? body_bytes : 0);
    http_ask(http, method, name, body, body_bytes, done);
    *out_response = (struct s3_response){0};
    http->s3_response = out_response;
    const bool is_signed = s3_sign(signer, method_names[method], http->url, sent, &http->signature);
    headers_link(http);
    http->is_prepared &= is_signed &&
                         http_policy_bypass_proxy(http->pool->curl.easy_setopt, http->easy) &&
                         SET(HEADERFUNCTION, header_take) && SET(HEADERDATA, http);
}

void http_ask_role(struct http *http, struct s3_role_fetch *fetch, http_done done)
{
    http_ask(http, HTTP_GET, "", (uint8_t *)fetch->body, sizeof(fetch->body) - 1, done);
    http->s3_response = &fetch->head;
    http->headers[0] = (struct curl_slist){fetch->header, &http->headers[1]};
    http->headers[1] = (struct curl_slist){"Expect:", NULL};
    http->is_prepared &= SET(URL, fetch->url);
    http->is_prepared &= http_policy_bypass_proxy(http->pool->curl.easy_setopt, http->easy);
    if (*fetch->form != '\0') {
        http->is_prepared &= SET(POSTFIELDSIZE, (long)strlen(fetch->form));
        http->is_prepared &= SET(POSTFIELDS, fetch->form);
    }
}

struct s3_role *http_role(struct http *http)
{
    return &http->pool->role;
}

/* ---- create, destroy ---- */

static bool easy_make(struct http *http, const struct columba_endpoint *server)
{
    const struct curl *curl = &http->pool->curl;
    const long timeout_ms = (long)http->pool->client->timeout_ms;
    snprintf(http->authorization, sizeof(http->authorization), "Authorization: %s",
             server->authorization != NULL ? server->authorization : "");
    headers_link(http);
    http->easy = curl->easy_init();
    return http->easy != NULL &&
           http_policy_apply(curl->easy_setopt, http->easy, server->ca_file) &&
           SET(HTTPHEADER, http->headers) && SET(WRITEFUNCTION, body_take) &&
           SET(WRITEDATA, http) &&
           SET(QUICK_EXIT, 1L) /* who gives up does not wait for a name server */ &&
           SET(CONNECTTIMEOUT_MS, timeout_ms) && SET(LOW_SPEED_LIMIT, SLOWEST_BYTES_PER_S) &&
           SET(LOW_SPEED_TIME, (timeout_ms + 999) / 1000);
}

struct http *http_create(struct columba_client *client, const struct columba_endpoint *server,
                         void *user, struct columba_error_info *out_error)
{
    const char *problem = http_endpoint_problem(server);
    if (problem != NULL) {
        error_fill(out_error, ERR_INVALID, "%s", problem);
        return NULL;
    }
    if (client->http_pool == NULL && !pool_create(client, out_error)) {
        return NULL;
    }
    struct http *http = calloc(1, sizeof(*http));
    if (http == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    http->pool = client->http_pool;
    http->pool->http_count++;
    http->user = user;
    list_init(&http->link);
    http->name_at = (size_t)snprintf(http->url, sizeof(http->url), "%s", server->url);
    http->name_at -= http->url[http->name_at - 1] == '/';
    if (!easy_make(http, server)) {
        libcurl_blame(out_error);
        http_destroy(http);
        return NULL;
    }
    return http;
}

void http_destroy(struct http *http)
{
    if (http == NULL) {
        return;
    }
    request_withdraw(http);
    http->pool->http_count--;
    if (http->easy != NULL && library_is_own(http->pool->client)) {
        http->pool->curl.easy_cleanup(http->easy);
    }
    sodium_memzero(http, sizeof(*http));
    free(http);
}
