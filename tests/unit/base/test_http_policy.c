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
    assert_true(http_policy_apply(curl_easy_setopt, easy, NULL));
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

/* ---- authorities ---- */

static const char *trusted_file;
static const char *trusted_folder;

static CURLcode option_note(CURL *easy, CURLoption option, ...)
{
    (void)easy;
    va_list arguments;
    va_start(arguments, option);
    if (option == CURLOPT_CAINFO || option == CURLOPT_CAPATH) {
        *(option == CURLOPT_CAINFO ? &trusted_file : &trusted_folder) =
            va_arg(arguments, const char *);
    }
    va_end(arguments);
    return CURLE_OK;
}

static void one_file_of_authorities_is_trusted(void **state)
{
    static const struct {
        const char *named;
        const char *variable;
        const char *trusted;
    } cases[] = {{"named", "variable", "named"},
                 {NULL, "variable", "variable"},
                 {NULL, "", "bundle"},
                 {NULL, NULL, "bundle"}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        trusted_file = "bundle";
        trusted_folder = "folder";
        variable_set("SSL_CERT_FILE", cases[i].variable);
        assert_true(http_policy_apply(option_note, state, cases[i].named));
        assert_string_equal(trusted_file, cases[i].trusted);
        assert_null(trusted_folder);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_proxy_serves_all_but_loopback_and_the_listed_hosts),
        cmocka_unit_test(one_file_of_authorities_is_trusted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
