/* Where a request goes, and whom it trusts. No test here opens a socket. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/http/policy.h"

#define SERVER_PORT 1001
#define PROXY_PORT 1002

static void variable_set(const char *name, const char *value)
{
    assert_int_equal(value == NULL ? unsetenv(name) : setenv(name, value, 1), 0);
}

/* ---- proxies, with libcurl itself ---- */

static curl_socket_t socket_refuse(void *out_port, curlsocktype purpose,
                                   struct curl_sockaddr *address)
{
    (void)purpose;
    uint16_t port; /* it has the same place in both families */
    memcpy(&port, (const char *)&address->addr + offsetof(struct sockaddr_in, sin_port),
           sizeof(port));
    *(int *)out_port = ntohs(port);
    return CURL_SOCKET_BAD;
}

/* The port to which libcurl would connect; 0: none. */
static int port_for(const char *url)
{
    int port = 0;
    CURL *easy = curl_easy_init();
    struct curl_slist *names = curl_slist_append(NULL, "backend.test:1001:127.0.0.1");
    struct http_policy policy = HTTP_POLICY_LINKED(HTTP_AUTHORITIES_ENVIRONMENT);
    assert_true(http_policy_apply(&policy, easy, NULL));
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_RESOLVE, names);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, socket_refuse);
    curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, &port);
    assert_int_not_equal(curl_easy_perform(easy), CURLE_OK);
    curl_easy_cleanup(easy);
    curl_slist_free_all(names);
    return port;
}

static void the_proxy_serves_all_but_loopback_and_the_listed_hosts(void **state)
{
    (void)state;
    static const struct {
        const char *lower;
        const char *upper;
        int port;
    } lists[] = {{NULL, NULL, PROXY_PORT},
                 {"other.test", "backend.test", PROXY_PORT},
                 {"other.test,backend.test", NULL, SERVER_PORT},
                 {"", "backend.test", SERVER_PORT},
                 {"*", NULL, SERVER_PORT}};
    variable_set("http_proxy", "http://127.0.0.1:1002");
    variable_set("https_proxy", "http://127.0.0.1:1002");
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        variable_set("no_proxy", lists[i].lower);
        variable_set("NO_PROXY", lists[i].upper);
        assert_int_equal(port_for("http://backend.test:1001/"), lists[i].port);
        assert_int_equal(port_for("https://backend.test:1001/"), lists[i].port);
        assert_int_equal(port_for("http://127.0.0.1:1001/"), SERVER_PORT);
        assert_int_equal(port_for("https://127.0.0.2:1001/"), SERVER_PORT);
        assert_int_equal(port_for("http://LocalHost:1001/"), SERVER_PORT);
        assert_int_not_equal(port_for("http://[::1]:1001/"), PROXY_PORT); /* IPv6 may be off */
    }
    assert_int_equal(port_for("ftp://127.0.0.1:1001/"), 0);
}

/* ---- authorities, on made-up systems ---- */

static struct {
    const char *bundle;
    const char *folder;
    char trusted[128]; /* each source in turn */
} machine;

static CURLcode fake_get(CURL *easy, CURLINFO info, ...)
{
    (void)easy;
    va_list arguments;
    va_start(arguments, info);
    *va_arg(arguments, const char **) = info == CURLINFO_CAINFO ? machine.bundle : machine.folder;
    va_end(arguments);
    return CURLE_OK;
}

static CURLcode fake_set(CURL *easy, CURLoption option, ...)
{
    (void)easy;
    if (option != CURLOPT_CAINFO && option != CURLOPT_CAPATH) {
        return CURLE_OK;
    }
    va_list arguments;
    va_start(arguments, option);
    const char *path = va_arg(arguments, const char *);
    va_end(arguments);
    const size_t used = strlen(machine.trusted);
    (void)snprintf(machine.trusted + used, sizeof(machine.trusted) - used, "%s%s",
                   path == NULL ? "" : path, option == CURLOPT_CAINFO ? ";" : "");
    return CURLE_OK;
}

/* The sources of one request that fails with `result` every time, and the one that is left set. */
static const char *sources_tried(enum http_authorities start, const char *ca_file, CURLcode result)
{
    struct http_policy policy = {.set = fake_set, .get = fake_get, .authorities = start};
    machine.trusted[0] = '\0';
    assert_true(http_policy_apply(&policy, &machine, ca_file));
    for (unsigned retries = 1; http_policy_retry(&policy, &machine, result); retries++) {
        assert_in_range(retries, 1, HTTP_AUTHORITIES_COUNT - 1);
    }
    return machine.trusted;
}

static void each_source_of_authorities_is_tried_alone_and_once(void **state)
{
    (void)state;
    static const struct {
        const char *variable;
        const char *bundle;
        const char *folder;
        const char *tried;
    } systems[] = {{"ours", "bundle", "folder", "ours;bundle;folder;ours;"},
                   {NULL, "bundle", "folder", "bundle;folder;bundle;"},
                   {"", "bundle", NULL, "bundle;bundle;"},
                   {"ours", NULL, "folder", "ours;folder;ours;"},
                   {"ours", NULL, NULL, "ours;;ours;"}};
    for (size_t i = 0; i < sizeof(systems) / sizeof(systems[0]); i++) {
        variable_set("SSL_CERT_FILE", systems[i].variable);
        machine.bundle = systems[i].bundle;
        machine.folder = systems[i].folder;
        assert_string_equal(
            sources_tried(HTTP_AUTHORITIES_ENVIRONMENT, NULL, CURLE_PEER_FAILED_VERIFICATION),
            systems[i].tried);
    }
}

static void only_a_failed_verification_without_a_named_file_is_repeated(void **state)
{
    (void)state;
    const enum http_authorities last = HTTP_AUTHORITIES_FOLDER;
    variable_set("SSL_CERT_FILE", "ours");
    machine.bundle = "bundle";
    machine.folder = "folder";
    assert_string_equal(sources_tried(last, NULL, CURLE_SSL_CACERT_BADFILE),
                        "folder;ours;bundle;folder;");
    assert_string_equal(sources_tried(last, NULL, CURLE_OPERATION_TIMEDOUT), "folder;");
    assert_string_equal(sources_tried(last, "named", CURLE_PEER_FAILED_VERIFICATION), "named;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_proxy_serves_all_but_loopback_and_the_listed_hosts),
        cmocka_unit_test(each_source_of_authorities_is_tried_alone_and_once),
        cmocka_unit_test(only_a_failed_verification_without_a_named_file_is_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
