/* Requests to an endpoint: what is sent, and what each answer of the server means. */
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "client/runtime/http.h"

#include "client/runtime/library.h"
#include "tests/unit/support/leftovers.h"
#include "tests/unit/client/support/library_canned.h"

/* In front of the C library's. Where it is not 0, libcurl's time; it hardly moves by itself. */
static _Atomic uint64_t curl_us;

__attribute__((visibility("default"))) int clock_gettime(clockid_t which, struct timespec *out)
{
    if (curl_us == 0 || (which != CLOCK_MONOTONIC && which != CLOCK_MONOTONIC_RAW)) {
        return (int)syscall(SYS_clock_gettime, which, out);
    }
    const uint64_t us = curl_us++;
    *out = (struct timespec){(time_t)(us / 1000000), (long)(us % 1000000) * 1000};
    return 0;
}

/* --- a server that says one thing to each request --------------------------------------------- */

static struct fake_node *listening; /* for its socket */
static char request[16384];
static char url[HTTP_URL_MAX_BYTES + 2];
static struct http *http;
static struct columba_error_info told;
static size_t told_bytes;
static bool is_told;
static uint8_t body[8];

static void tell(void *user, const struct columba_error_info *error, size_t bytes)
{
    assert_ptr_equal(user, &told);
    told = *error;
    told_bytes = bytes;
    is_told = true;
}

static void server_begin(void)
{
    setenv("no_proxy", "*", 1);
    unsetenv("SSL_CERT_FILE");
    listening = fake_prepare(FAKE_WELL);
    client = client_to(1, NULL);
    snprintf(url, sizeof(url), "http://127.0.0.1:%u/files/", listening->port);
    http = http_create(client, &(struct columba_endpoint){.url = url, .authorization = "Bearer me"},
                       &told, &told);
    if (http == NULL && told.code == COLUMBA_ERROR_NOT_SUPPORTED) {
        exit(77);
    }
    assert_non_null(http);
}

static void server_end(void)
{
    http_destroy(http);
    columba_client_destroy(client);
    fake_begin(listening);
    fake_stop(listening);
}

static void dispatch_until_readable(int fd)
{
    struct pollfd ready[] = {{.fd = fd, .events = POLLIN},
                             {.fd = columba_fd(client), .events = POLLIN}};
    while (poll(ready, 2, 10000) > 0 && ready[0].revents == 0) {
        columba_dispatch(client, 0);
    }
    assert_true(ready[0].revents != 0 && !is_told);
}

/* The server has the whole request, and has said nothing yet. */
static int accepted(enum http_method method)
{
    size_t size = 0;
    dispatch_until_readable(listening->listener);
    const int fd = accept(listening->listener, NULL, NULL);
    do {
        dispatch_until_readable(fd);
        size += (size_t)read(fd, request + size, sizeof(request) - 1 - size);
        request[size] = '\0';
    } while (strstr(request, method == HTTP_PUT ? "\r\n\r\nuploaded" : "\r\n\r\n") == NULL);
    /* Nothing keeps the program busy meanwhile. */
    for (unsigned turns = 0;
         poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 0) > 0; turns++) {
        assert_in_range(turns, 0, 1000);
        columba_dispatch(client, 0);
    }
    return fd;
}

static int asked(enum http_method method)
{
    is_told = false;
    memcpy(body, "uploaded", sizeof(body));
    http_ask(http, method, "piece.0", body, sizeof(body), tell);
    return accepted(method);
}

/* Status 0: it closes the connection without a word. */
static enum columba_error_code answered(enum http_method method, int status, const char *content)
{
    const int fd = asked(method);
    if (status != 0) {
        dprintf(fd,
                "HTTP/1.1 %d So\r\nConnection: close\r\nLocation: /other\r\n"
                "Content-Length: %zu\r\n\r\n%s",
                status, strlen(content), method == HTTP_HEAD ? "" : content);
    }
    close(fd);
    /* It is heard as soon as it has come. */
    assert_int_equal(poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 10000),
                     1);
    for (unsigned turns = 0; !is_told; turns++) {
        assert_in_range(turns, 0, 100);
        columba_dispatch(client, -1);
    }
    return told.code;
}

static void what_is_put_asked_for_and_got_lies_below_the_url(void **state)
{
    (void)state;
    server_begin();
    assert_int_equal(answered(HTTP_PUT, 201, ""), COLUMBA_ERROR_OK);
    assert_ptr_equal(strstr(request, "PUT /files/piece.0 HTTP"), request);
    assert_non_null(strstr(request, "\r\nAuthorization: Bearer me\r\n"));
    assert_non_null(strstr(request, "\r\nContent-Type: application/octet-stream\r\n"));
    assert_int_equal(answered(HTTP_HEAD, 200, "more than there is room for"), COLUMBA_ERROR_OK);
    assert_true(strstr(request, "HEAD /files/piece.0 ") == request && told_bytes == 27);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(answered(HTTP_GET, 200, "12345678"), COLUMBA_ERROR_OK);
        assert_true(strstr(request, "GET /files/piece.0 ") == request && told_bytes == 8);
        assert_memory_equal(body, "12345678", 8);
    }
    assert_int_equal(answered(HTTP_GET, 200, "123456789"), COLUMBA_ERROR_BAD_ANSWER);
    assert_non_null(strstr(told.text, "response is too long"));
    assert_true(told_bytes <= sizeof(body));
    assert_int_equal(answered(HTTP_GET, 0, ""), COLUMBA_ERROR_UNAVAILABLE);
    assert_true(strstr(told.text, url) == told.text &&
                strstr(told.text, "piece.0: Server") != NULL);
    server_end();
}

static void each_status_has_its_error_and_advice(void **state)
{
    (void)state;
    static const struct {
        enum http_method method;
        int status;
        enum columba_error_code code;
        const char *words;
    } cases[] = {
        {HTTP_PUT, 200, COLUMBA_ERROR_OK, ""},
        {HTTP_GET, 499, COLUMBA_ERROR_BAD_ANSWER, "HTTP 499"},
        {HTTP_PUT, 204, COLUMBA_ERROR_OK, ""},
        {HTTP_HEAD, 204, COLUMBA_ERROR_BAD_ANSWER, "/files/piece.0: the endpoint must answer"},
        {HTTP_PUT, 202, COLUMBA_ERROR_BAD_ANSWER, "HTTP 202"},
        {HTTP_GET, 206, COLUMBA_ERROR_BAD_ANSWER, "HTTP 206"},
        {HTTP_GET, 400, COLUMBA_ERROR_BAD_ANSWER, "HTTP 400"},
        {HTTP_GET, 402, COLUMBA_ERROR_BAD_ANSWER, "HTTP 402"},
        {HTTP_PUT, 503, COLUMBA_ERROR_UNAVAILABLE, "again later"},
        {HTTP_GET, 201, COLUMBA_ERROR_BAD_ANSWER, "HTTP 201 for http://127.0.0.1:"},
        {HTTP_PUT, 302, COLUMBA_ERROR_BAD_ANSWER, "without redirects"},
        {HTTP_GET, 401, COLUMBA_ERROR_FORBIDDEN, "rejected the authorization"},
        {HTTP_GET, 403, COLUMBA_ERROR_FORBIDDEN, "rejected the authorization"},
        {HTTP_GET, 404, COLUMBA_ERROR_NOT_FOUND, "not at this endpoint"},
        {HTTP_HEAD, 410, COLUMBA_ERROR_NOT_FOUND, "not at this endpoint"},
        {HTTP_PUT, 413, COLUMBA_ERROR_TOO_LARGE, "bodies of 1 MiB"},
        {HTTP_PUT, 408, COLUMBA_ERROR_UNAVAILABLE, "again later"},
        {HTTP_PUT, 429, COLUMBA_ERROR_UNAVAILABLE, "again later"},
        {HTTP_GET, 500, COLUMBA_ERROR_UNAVAILABLE, "again later"},
    };
    server_begin();
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(answered(cases[i].method, cases[i].status,
                                  cases[i].status == 204 ? "" : "a page about it"),
                         cases[i].code);
        assert_non_null(strstr(told.text, cases[i].words));
        assert_memory_equal(body, "uploaded", sizeof(body));
    }
    server_end();
}

static enum columba_error_code made_for(const char *where, const char *authorization)
{
    http_destroy(http);
    http = NULL;
    http_pool_close(client);
    told.code = COLUMBA_ERROR_INTERNAL;
    struct http *made = http_create(
        client, &(struct columba_endpoint){.url = where, .authorization = authorization}, NULL,
        &told);
    http_destroy(made);
    http_pool_close(client);
    return made != NULL ? COLUMBA_ERROR_OK : told.code;
}

static void an_endpoint_is_a_host_a_path_and_a_line(void **state)
{
    (void)state;
    struct rlimit limit;
    server_begin();
    const char *const wrong[] = {NULL,         "ftp://example.org", "https://me@example.org",
                                 "https://",   "http:///a",         "httpx://a",
                                 "http:/xa",   "https:/xa",         "http://a?b",
                                 "http://a#b", "http://a b",        "http://a\n",
                                 "http://a\r", "http://a\t",        "http://",
                                 "https:///a"};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(made_for(wrong[i], NULL), COLUMBA_ERROR_INVALID);
        assert_non_null(strstr(told.text, "an endpoint URL"));
    }
    assert_int_equal(made_for("https://a", "me\nHost: b"), COLUMBA_ERROR_INVALID);
    assert_int_equal(made_for("https://a", "me\r"), COLUMBA_ERROR_INVALID);
    for (size_t over = 0; over < 2; over++) {
        const enum columba_error_code code = over > 0 ? COLUMBA_ERROR_INVALID : COLUMBA_ERROR_OK;
        snprintf(url, sizeof(url), "https://%s", letters(HTTP_URL_MAX_BYTES - 8 + over));
        assert_int_equal(made_for(url, NULL), code);
        assert_int_equal(made_for("https://a", letters(8192 + over)), code);
    }
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO); /* as in a daemon: its descriptor is 0 */
    struct http *made =
        http_create(client, &(struct columba_endpoint){.url = "https://a"}, NULL, &told);
    assert_int_equal(fcntl(STDIN_FILENO, F_GETFD), FD_CLOEXEC);
    http_destroy(made);
    http_pool_close(client);
    assert_int_equal(dup(input), STDIN_FILENO);
    close(input);
    getrlimit(RLIMIT_NOFILE, &limit);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max});
    const enum columba_error_code without_descriptors = made_for("https://a", NULL);
    setrlimit(RLIMIT_NOFILE, &limit);
    assert_int_equal(without_descriptors, COLUMBA_ERROR_IO);
    server_end();
}

static void a_body_may_come_in_pieces_and_without_authorization_none_is_sent(void **state)
{
    (void)state;
    server_begin();
    http_destroy(http);
    http = http_create(client, &(struct columba_endpoint){.url = url}, &told, &told);
    const int fd = asked(HTTP_GET);
    assert_null(strstr(request, "Authorization"));
    dprintf(fd, "HTTP/1.1 200 So\r\nTransfer-Encoding: chunked\r\n\r\n"
                "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");
    while (!is_told) {
        columba_dispatch(client, -1);
    }
    assert_true(told.code == COLUMBA_ERROR_OK && told_bytes == 5);
    assert_memory_equal(body, "abcdeded", 8);
    close(fd);
    server_end();
}

static uint64_t ms_until_timeout(void)
{
    uint64_t ms = 0;
    for (; !is_told && ms < 20000; ms += 100) {
        curl_us += 100000;
        alarms_hasten(client);
        columba_dispatch(client, 0);
    }
    assert_true(is_told && told.code == COLUMBA_ERROR_TIMEOUT);
    return ms;
}

static void a_server_that_stalls_or_does_not_connect_is_given_up_after_the_time_of_a_call(
    void **state)
{
    (void)state;
    struct sockaddr_storage address;
    socklen_t size = sizeof(address);
    curl_us = 1000000;
    server_begin();
    for (uint32_t timeout_ms = 500; timeout_ms < 10000; timeout_ms += 9000) {
        client->timeout_ms = timeout_ms;
        http_destroy(http);
        http = http_create(client, &(struct columba_endpoint){.url = url}, &told, &told);
        const int fd = asked(HTTP_GET);
        assert_in_range(ms_until_timeout(), timeout_ms, timeout_ms + 3000);
        close(fd);
    }
    const int first = socket(AF_INET, SOCK_STREAM, 0); /* takes the only place in its queue */
    listen(listening->listener, 0);
    getsockname(listening->listener, (struct sockaddr *)&address, &size);
    assert_int_equal(connect(first, (struct sockaddr *)&address, size), 0);
    is_told = false;
    http_ask(http, HTTP_GET, "piece.0", body, sizeof(body), tell);
    assert_in_range(ms_until_timeout(), 9000, 12500);
    close(first);
    server_end();
    curl_us = 0;
}

static void a_page_about_an_error_has_a_limit_and_a_short_body_its_own_length(void **state)
{
    (void)state;
    server_begin();
    assert_int_equal(answered(HTTP_GET, 404, letters(64 * KIB)), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(answered(HTTP_GET, 404, letters(64 * KIB + 1)), COLUMBA_ERROR_BAD_ANSWER);
    assert_int_equal(answered(HTTP_GET, 200, "abc"), COLUMBA_ERROR_OK);
    assert_int_equal(told_bytes, 3);
    const int fd = asked(HTTP_HEAD);
    dprintf(fd, "HTTP/1.1 200 So\r\n\r\n");
    while (!is_told) {
        columba_dispatch(client, -1);
    }
    assert_true(told.code == COLUMBA_ERROR_OK && told_bytes == 0);
    server_end();
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 10000),
                     1); /* it was closed */
    close(fd);
}

static void a_request_that_is_given_up_closes_its_connection_and_is_not_told(void **state)
{
    (void)state;
    server_begin();
    const int fd = asked(HTTP_GET);
    http_destroy(http);
    http = NULL;
    columba_dispatch(client, 0);
    assert_false(is_told);
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 10000), 1);
    close(fd);
    server_end();
}

static void the_longest_url_and_authorization_leave_whole_and_pieces_count_together(void **state)
{
    (void)state;
    static char line[9000];
    server_begin();
    http_destroy(http);
    strcat(url, letters(HTTP_URL_MAX_BYTES - strlen(url)));
    http =
        http_create(client, &(struct columba_endpoint){.url = url, .authorization = letters(8192)},
                    &told, &told);
    const int fd = asked(HTTP_GET);
    snprintf(line, sizeof(line), "GET %s/piece.0 ", strstr(url, "/files"));
    assert_ptr_equal(strstr(request, line), request);
    snprintf(line, sizeof(line), "\nAuthorization: %s\r", letters(8192));
    assert_non_null(strstr(request, line));
    dprintf(fd, "HTTP/1.1 200 So\r\nTransfer-Encoding: chunked\r\n\r\n"
                "5\r\nabcde\r\n4\r\nfghi\r\n0\r\n\r\n");
    while (!is_told) {
        columba_dispatch(client, -1);
    }
    assert_int_equal(told.code, COLUMBA_ERROR_BAD_ANSWER);
    close(fd);
    server_end();
}

static void requests_beyond_the_limit_wait_and_then_reuse_a_connection(void **state)
{
    (void)state;
    struct http *all[HTTP_CONNECTIONS_MAX + 1];
    int fds[HTTP_CONNECTIONS_MAX];
    server_begin();
    http_destroy(http);
    for (unsigned i = 0; i <= HTTP_CONNECTIONS_MAX; i++) {
        http = all[i] = http_create(client, &(struct columba_endpoint){.url = url}, &told, &told);
        if (i < HTTP_CONNECTIONS_MAX) {
            fds[i] = asked(HTTP_GET);
        }
    }
    http_ask(http, HTTP_GET, "late", body, sizeof(body), tell);
    columba_dispatch(client, 0);
    dprintf(fds[3], "HTTP/1.1 200 So\r\nContent-Length: 0\r\n\r\n");
    while (!is_told) {
        columba_dispatch(client, -1);
    }
    is_told = false;
    dispatch_until_readable(fds[3]);
    assert_true(read(fds[3], request, sizeof(request)) > 0);
    assert_memory_equal(request, "GET /files/late ", 16);
    assert_int_equal(poll(&(struct pollfd){.fd = listening->listener, .events = POLLIN}, 1, 0), 0);
    for (unsigned i = 0; i < HTTP_CONNECTIONS_MAX; i++) {
        http_destroy(all[i]);
        close(fds[i]);
    }
    server_end();
}

/* A request on such a connection would wait for its timeout. */
static void idle_connections_end_when_the_network_changes_or_the_program_is_suspended(void **state)
{
    (void)state;
    void (*const changes[])(struct columba_client *) = {columba_client_network_changed,
                                                        columba_client_suspend};
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        server_begin();
        struct pollfd connection = {.fd = asked(HTTP_GET), .events = POLLIN};
        columba_client_network_changed(client); /* spares what is in flight */
        dprintf(connection.fd, "HTTP/1.1 200 So\r\nContent-Length: 0\r\n\r\n");
        while (!is_told) {
            columba_dispatch(client, -1);
        }
        http_destroy(http);
        http = NULL;
        assert_int_equal(poll(&connection, 1, 0), 0);
        changes[i](client);
        assert_int_equal(poll(&connection, 1, 10000), 1);
        close(connection.fd);
        server_end();
    }
}

/* Their set of sockets is one and the same. */
static void a_child_that_lets_go_leaves_its_parent_the_request(void **state)
{
    (void)state;
    int status;
    server_begin();
    const int fd = asked(HTTP_GET);
    const pid_t child = fork();
    if (child == 0) {
        http_destroy(http);
        _exit(0);
    }
    assert_true(waitpid(child, &status, 0) == child && status == 0);
    dprintf(fd, "HTTP/1.1 200 So\r\nContent-Length: 0\r\n\r\n");
    struct epoll_event event = {0}; /* of its socket, and not of the timer */
    for (unsigned looks = 0; event.data.ptr != &client->alarms; looks++) {
        assert_true(looks < 10000 && usleep(1000) == 0);
        epoll_wait(columba_fd(client), &event, 1, 0);
    }
    for (unsigned turns = 0; !is_told; turns++) {
        assert_in_range(turns, 0, 100);
        columba_dispatch(client, -1);
    }
    assert_int_equal(told.code, COLUMBA_ERROR_OK);
    close(fd);
    server_end();
}

/* In front of two functions of libcurl. */
__typeof__(curl_easy_setopt) __real_curl_easy_setopt, __wrap_curl_easy_setopt;
__typeof__(curl_multi_info_read) __real_curl_multi_info_read, __wrap_curl_multi_info_read;
static unsigned refused_option; /* counts down; 0: none */
static unsigned guards;         /* options that no server can tell, a bit for each */
static CURLcode made_up;

CURLcode __wrap_curl_easy_setopt(CURL *easy, CURLoption option, ...)
{
    va_list arguments;
    va_start(arguments, option);
    const long value = va_arg(arguments, long); /* or a pointer, which is as wide */
    va_end(arguments);
    assert_false((option == CURLOPT_SSL_VERIFYHOST || option == CURLOPT_SSL_VERIFYPEER) &&
                 value == 0);
    guards |= (option == CURLOPT_NOSIGNAL && value == 1 ? 1u : 0) |
              (option == CURLOPT_QUICK_EXIT && value == 1 ? 2u : 0) |
              (option == CURLOPT_LOW_SPEED_LIMIT && value == 1000 ? 4u : 0) |
              (option == CURLOPT_CAPATH && value == 0 ? 8u : 0) |
              (option == CURLOPT_CAPATH && value != 0 ? 16U : 0);
    return refused_option > 0 && --refused_option == 0
               ? CURLE_UNKNOWN_OPTION
               : __real_curl_easy_setopt(easy, option, value);
}

CURLMsg *__wrap_curl_multi_info_read(CURLM *multi, int *out_left)
{
    CURLMsg *ended = __real_curl_multi_info_read(multi, out_left);
    if (ended != NULL && made_up != CURLE_OK) {
        ended->data.result = made_up;
    }
    return ended;
}

static void no_authorization_is_left_in_memory(void **state)
{
    (void)state;
    static const char authorization[] = "Bearer of a secret that is long enough";
    server_begin();
    leftovers_secret_add(authorization);
    assert_int_equal(made_for("https://a", authorization), COLUMBA_ERROR_OK);
    assert_int_equal(leftovers_secrets_found(), 0);
    server_end();
}

/* Who names an authority trusts no other one. */
static void nothing_is_asked_unless_libcurl_has_taken_every_option(void **state)
{
    (void)state;
    guards = 0;
    server_begin();
    assert_int_equal(guards & 7, 7);
    guards = 0;
    for (unsigned nth = 1; refused_option == 0; nth++) {
        refused_option = nth;
        is_told = false;
        struct http *made = http_create(
            client, &(struct columba_endpoint){.url = url, .ca_file = "ours"}, &told, &told);
        assert_int_equal(made == NULL, refused_option == 0);
        if (made != NULL) {
            http_ask(made, HTTP_PUT, "piece.0", body, sizeof(body), tell);
            assert_false(is_told);
            if (refused_option == 0) {
                columba_dispatch(client, 0);
                assert_true(is_told && told.code == COLUMBA_ERROR_UNAVAILABLE);
            }
        }
        http_destroy(made);
    }
    refused_option = 0;
    assert_int_equal(guards, 15);
    server_end();
}

static void a_failed_verification_ends_the_request(void **state)
{
    (void)state;
    server_begin();
    made_up = CURLE_PEER_FAILED_VERIFICATION;
    close(asked(HTTP_GET));
    while (!is_told) {
        columba_dispatch(client, -1);
    }
    assert_int_equal(told.code, COLUMBA_ERROR_UNTRUSTED);
    made_up = CURLE_OK;
    server_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_put_asked_for_and_got_lies_below_the_url),
        cmocka_unit_test(each_status_has_its_error_and_advice),
        cmocka_unit_test(an_endpoint_is_a_host_a_path_and_a_line),

        cmocka_unit_test(a_body_may_come_in_pieces_and_without_authorization_none_is_sent),
        cmocka_unit_test(
            a_server_that_stalls_or_does_not_connect_is_given_up_after_the_time_of_a_call),
        cmocka_unit_test(a_page_about_an_error_has_a_limit_and_a_short_body_its_own_length),
        cmocka_unit_test(a_request_that_is_given_up_closes_its_connection_and_is_not_told),
        cmocka_unit_test(the_longest_url_and_authorization_leave_whole_and_pieces_count_together),
        cmocka_unit_test(requests_beyond_the_limit_wait_and_then_reuse_a_connection),
        cmocka_unit_test(idle_connections_end_when_the_network_changes_or_the_program_is_suspended),
        cmocka_unit_test(a_child_that_lets_go_leaves_its_parent_the_request),
        cmocka_unit_test(no_authorization_is_left_in_memory),
        cmocka_unit_test(nothing_is_asked_unless_libcurl_has_taken_every_option),
        cmocka_unit_test(a_failed_verification_ends_the_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
