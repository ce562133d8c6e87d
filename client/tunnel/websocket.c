/*
 * runtime/websocket.h over a libcurl connection. All work happens in an alarm that watches
 * libcurl's sockets. The core bounds the time of each phase.
 */
#include "client/runtime/websocket.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/http/policy.h"
#include "client/platform/native/curl.h"
#include "client/tunnel/websocket_frames.h"

/* One TLS record. Also the limit for the headers of the server's response. */
#define BUFFER_BYTES 16384U
/* Where libcurl names no time at which it wants a turn. */
#define TURN_MS 1000L
/* An alarm watches its sockets only while it is set. */
#define NEVER_MS UINT32_MAX
#define NONCE_BYTES 16U

enum phase { PHASE_CONNECTING, PHASE_UPGRADING, PHASE_OPEN };

struct websocket {
    struct columba_client *client;
    struct socket *socket;
    struct curl curl;
    CURLM *multi;
    CURL *easy;
    struct poller sockets;
    struct alarm turn;
    struct websocket_frames frames;
    enum phase phase;
    int fd;
    bool wants_write;
    char problem[CURL_ERROR_SIZE]; /* empty: none */
    char curl_problem[CURL_ERROR_SIZE];
    size_t head_bytes;
    char head[BUFFER_BYTES];
    /* One frame, which stays in place: TLS libraries need a write repeated unchanged. */
    struct slice unsent;
    uint8_t out[BUFFER_BYTES];
};

const char *websocket_problem(const struct websocket *websocket)
{
    return websocket->problem[0] != '\0' ? websocket->problem : NULL;
}

static void fail(struct websocket *websocket, const char *problem)
{
    if (websocket_problem(websocket) == NULL) {
        snprintf(websocket->problem, sizeof(websocket->problem), "%s", problem);
    }
    alarm_set(websocket->client, &websocket->turn, 0);
}

static void result_check(struct websocket *websocket, CURLcode result)
{
    if (result != CURLE_OK && result != CURLE_AGAIN) {
        fail(websocket, websocket->curl_problem[0] != '\0' ? websocket->curl_problem
                                                           : websocket->curl.easy_strerror(result));
    }
}

static ssize_t no_progress(const struct websocket *websocket)
{
    errno = websocket_problem(websocket) != NULL ? ECONNRESET : EAGAIN;
    return -1;
}

/* ---- out ---- */

static void out_flush(struct websocket *websocket)
{
    struct slice *unsent = &websocket->unsent;
    CURLcode result = CURLE_OK;
    while (unsent->size > 0 && result == CURLE_OK) {
        size_t sent = 0;
        result = websocket->curl.easy_send(websocket->easy, unsent->data, unsent->size, &sent);
        *unsent = slice_of(unsent->data + sent, unsent->size - sent);
    }
    result_check(websocket, result);
    if (websocket->wants_write != (unsent->size > 0)) {
        websocket->wants_write = unsent->size > 0;
        poller_change(&websocket->sockets, websocket->fd,
                      POLLER_READ | (websocket->wants_write ? POLLER_WRITE : 0U), NULL);
    }
}

static void frame_send(struct websocket *websocket, enum wslay_opcode opcode, struct slice payload)
{
    COLUMBA_ASSERT(websocket->phase == PHASE_OPEN && websocket->unsent.size == 0);
    const size_t size =
        websocket_frames_encode(&websocket->frames, opcode, payload, websocket->out);
    websocket->unsent = slice_of(websocket->out, size);
    out_flush(websocket);
}

ssize_t websocket_send(struct websocket *websocket, const void *bytes, size_t size)
{
    if (websocket->unsent.size > 0 || websocket_problem(websocket) != NULL) {
        return no_progress(websocket);
    }
    const size_t capacity = sizeof(websocket->out) - WEBSOCKET_HEADER_MAX_BYTES;
    const size_t taken = size < capacity ? size : capacity;
    frame_send(websocket, WSLAY_BINARY_FRAME, slice_of(bytes, taken));
    return (ssize_t)taken;
}

/* ---- in ---- */

static size_t raw_receive(struct websocket *websocket, void *out, size_t capacity)
{
    size_t size = 0;
    const CURLcode result = websocket->curl.easy_recv(websocket->easy, out, capacity, &size);
    result_check(websocket, result);
    if (result == CURLE_OK && size == 0) {
        fail(websocket, "the gateway closed the connection");
    }
    return size;
}

ssize_t websocket_receive(struct websocket *websocket, void *out_bytes, size_t size)
{
    size_t got = websocket_problem(websocket) == NULL ? raw_receive(websocket, out_bytes, size) : 0;
    if (got == 0) {
        return no_progress(websocket);
    }
    /* TLS may hold more bytes, which no socket would report. */
    alarm_set(websocket->client, &websocket->turn, 0);
    const enum websocket_state state = websocket_frames_decode(&websocket->frames, out_bytes, &got);
    if (state != WEBSOCKET_OPEN) {
        fail(websocket, state == WEBSOCKET_CLOSED ? "the gateway closed the tunnel"
                                                  : "the server sent an invalid WebSocket frame");
    }
    return got > 0 ? (ssize_t)got : no_progress(websocket);
}

/* ---- opening ---- */

static void request_prepare(struct websocket *websocket, const char *url)
{
    uint8_t nonce[NONCE_BYTES];
    char key[sodium_base64_ENCODED_LEN(NONCE_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    randombytes_buf(nonce, sizeof(nonce));
    sodium_bin2base64(key, sizeof(key), nonce, sizeof(nonce), sodium_base64_VARIANT_ORIGINAL);
    const char *host = url + strcspn(url, ":") + strlen("://");
    const size_t host_bytes = strcspn(host, "/");
    snprintf((char *)websocket->out, sizeof(websocket->out),
             "GET %s HTTP/1.1\r\nHost: %.*s\r\nUser-Agent: libcolumba/" COLUMBA_VERSION "\r\n"
             "Upgrade: websocket\r\nConnection: Upgrade\r\n"
             "Sec-WebSocket-Key: %s\r\nSec-WebSocket-Version: 13\r\n\r\n",
             host + host_bytes, (int)host_bytes, host, key);
    websocket->unsent = slice_of_text((const char *)websocket->out);
}

/* Sec-WebSocket-Accept is not checked: it needs SHA-1, which libsodium lacks, and the login's reply
 * shows what the server is. */
static void response_judge(struct websocket *websocket)
{
    const char *head = websocket->head;
    const long status =
        strncmp(head, "HTTP/1.", 7) == 0 ? strtol(head + strlen("HTTP/1.1"), NULL, 10) : 0;
    if (status == 101) {
        websocket->phase = PHASE_OPEN;
        return;
    }
    char problem[sizeof(websocket->problem)];
    snprintf(problem, sizeof(problem), WEBSOCKET_REFUSAL_FORMAT, status,
             websocket_refusal_advice(status));
    fail(websocket, problem);
}

/* Byte by byte, so that frames behind the headers stay in the connection. */
static void response_read(struct websocket *websocket)
{
    while (websocket->head_bytes < sizeof(websocket->head) - 1) {
        if (raw_receive(websocket, websocket->head + websocket->head_bytes, 1) == 0) {
            return;
        }
        websocket->head_bytes++;
        if (websocket->head_bytes >= 4 &&
            memcmp(websocket->head + websocket->head_bytes - 4, "\r\n\r\n", 4) == 0) {
            response_judge(websocket);
            return;
        }
    }
    fail(websocket, "the server's response is not HTTP, or has more than 16 KiB of headers");
}

static void connect_step(struct websocket *websocket)
{
    const struct curl *curl = &websocket->curl;
    int ignored;
    curl_sockets_serve(curl, websocket->multi, &websocket->sockets);
    const CURLMsg *ended = curl->multi_info_read(websocket->multi, &ignored);
    if (ended == NULL) {
        long due_ms = -1;
        curl->multi_timeout(websocket->multi, &due_ms);
        alarm_set(websocket->client, &websocket->turn, (uint64_t)(due_ms < 0 ? TURN_MS : due_ms));
        return;
    }
    result_check(websocket, ended->data.result);
    curl_socket_t fd = CURL_SOCKET_BAD;
    curl->easy_getinfo(websocket->easy, CURLINFO_ACTIVESOCKET, &fd);
    if (fd == CURL_SOCKET_BAD || websocket_problem(websocket) != NULL) {
        fail(websocket, "the gateway closed the connection");
        return;
    }
    websocket->fd = (int)fd;
    websocket->phase = PHASE_UPGRADING;
    curl_socket_watch(&websocket->sockets, fd, CURL_POLL_IN);
}

static void turn_rung(struct alarm *alarm)
{
    struct websocket *websocket = container_of(alarm, struct websocket, turn);
    struct websocket_frames *frames = &websocket->frames;
    alarm_set(websocket->client, alarm, NEVER_MS);
    if (websocket->phase == PHASE_CONNECTING) {
        connect_step(websocket);
    }
    if (websocket->phase != PHASE_CONNECTING) {
        out_flush(websocket);
    }
    if (websocket->phase == PHASE_UPGRADING) {
        response_read(websocket);
    }
    if (frames->owes_pong && websocket->unsent.size == 0) {
        frames->owes_pong = false;
        frame_send(websocket, WSLAY_PONG, slice_of(frames->ping, frames->ping_bytes));
    }
    if (websocket->phase == PHASE_OPEN || websocket_problem(websocket) != NULL) {
        socket_ready(websocket->client, websocket->socket, POLLER_READ | POLLER_WRITE);
    }
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *user, void *of_socket)
{
    struct websocket *websocket = user;
    (void)easy;
    (void)of_socket;
    curl_socket_watch(&websocket->sockets, fd, what);
    return 0;
}

#define SET(option, value) (curl->easy_setopt(websocket->easy, CURLOPT_##option, value) == CURLE_OK)

/* The easy handle stays in the multi handle, because removing it would close the connection. */
static bool handles_make(struct websocket *websocket, const struct websocket_target *target)
{
    const struct curl *curl = &websocket->curl;
    websocket->easy = curl->easy_init();
    websocket->multi = websocket->easy == NULL ? NULL : curl->multi_init();
    return websocket->multi != NULL &&
           curl->multi_setopt(websocket->multi, CURLMOPT_SOCKETFUNCTION, on_socket) == CURLM_OK &&
           curl->multi_setopt(websocket->multi, CURLMOPT_SOCKETDATA, websocket) == CURLM_OK &&
           SET(URL, target->url) && SET(CONNECT_ONLY, 1L) && SET(HTTPPROXYTUNNEL, 1L) &&
           SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) && SET(QUICK_EXIT, 1L) &&
           SET(ERRORBUFFER, websocket->curl_problem) &&
           http_policy_apply(curl->easy_setopt, websocket->easy, target->ca_file) &&
           curl->multi_add_handle(websocket->multi, websocket->easy) == CURLM_OK;
}

struct websocket *websocket_open(struct columba_client *client,
                                 const struct websocket_target *target, struct socket *socket,
                                 struct columba_error_info *out_error)
{
    struct websocket *websocket = calloc(1, sizeof(*websocket));
    if (websocket == NULL || !websocket_frames_init(&websocket->frames, true)) {
        free(websocket);
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    websocket->client = client;
    websocket->socket = socket;
    websocket->sockets = POLLER_CLOSED;
    alarm_init(&websocket->turn, turn_rung);
    if (!poller_open_inner(&websocket->sockets) ||
        !alarm_watch(client, &websocket->turn, &websocket->sockets)) {
        error_fill(out_error, ERR_IO, "cannot create file descriptors: %s", strerror(errno));
    } else if (!curl_load(&websocket->curl) || !handles_make(websocket, target)) {
        error_fill(out_error, ERR_NOT_SUPPORTED,
                   "a gateway needs libcurl 7.87 or later (" CURL_FILE "): install it");
    } else {
        request_prepare(websocket, target->url);
        alarm_set(client, &websocket->turn, 0);
        return websocket;
    }
    websocket_close(websocket);
    return NULL;
}

void websocket_close(struct websocket *websocket)
{
    alarm_clear(&websocket->turn);
    /* A child of fork would end its parent's connection. */
    if (websocket->easy != NULL && library_is_own(websocket->client)) {
        if (websocket->phase != PHASE_CONNECTING) {
            poller_remove(&websocket->sockets, websocket->fd);
        }
        websocket->curl.multi_remove_handle(websocket->multi, websocket->easy);
        websocket->curl.easy_cleanup(websocket->easy);
        websocket->curl.multi_cleanup(websocket->multi);
    }
    poller_close(&websocket->sockets);
    websocket_frames_clear(&websocket->frames);
    free(websocket);
}
