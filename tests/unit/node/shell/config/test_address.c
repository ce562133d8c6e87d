/* Addresses as operators write them: each means one place, however it is written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/shell/config/address.h"

static struct address parsed(const char *text)
{
    struct address address;
    if (!address_parse(text, &address)) {
        fail_msg("refused: %s", text);
    }
    return address;
}

static void what_is_written_is_told_in_one_way(void **state)
{
    (void)state;
    static const char *const texts[][2] = {{"127.0.0.1", "127.0.0.1:7411"},
                                           {"10.1.2.3:80", "10.1.2.3:80"},
                                           {"1.2.3.4:65535", "1.2.3.4:65535"},
                                           {"::1", "[::1]:7411"},
                                           {"[::1]", "[::1]:7411"},
                                           {"[FE80:0::1]:7500", "[fe80::1]:7500"},
                                           {"0.0.0.0:1", "0.0.0.0:1"},
                                           {"[::]:9", "[::]:9"}};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        char text[ADDRESS_TEXT_BYTES];
        union address_socket socket;
        struct address back, address = parsed(texts[i][0]);
        address_format(&address, text);
        assert_string_equal(text, texts[i][1]);
        address_to_socket(&address, &socket);
        assert_true(address_of_socket(&socket.any, &back));
        assert_true(address_equal(&address, &back));
    }
}

static void what_names_no_place_is_refused(void **state)
{
    (void)state;
    static const char *const texts[] = {"",         "localhost", "1.2.3",    "1.2.3.4:0",
                                        "1.2.3.4:", "1.2.3.4:x", "[::1",     "1.2.3.4:65536",
                                        "[::1]x",   ":80",       "[1.2.3.4", "1.2.3.4:80:80"};
    struct address address = {.port = 5};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        if (address_parse(texts[i], &address)) {
            fail_msg("taken: %s", texts[i]);
        }
    }
    char host[4 * ADDRESS_HOST_BYTES] = "";
    for (size_t i = 0; i < sizeof host - 1; i++) {
        host[i] = i == 1 ? 'x' : '1';
        assert_false(address_parse(host, &address));
    }
    assert_int_equal(address.port, 5);
    const struct sockaddr other = {.sa_family = AF_UNIX};
    assert_false(address_of_socket(&other, &address));
}

static void host_names_are_checked_and_written_in_lower_case(void **state)
{
    (void)state;
    static const char *const good[][2] = {{"DB-1.Example", "db-1.example:7411"},
                                          {"app_db_1:9", "app_db_1:9"},
                                          {"127.example.:9", "127.example.:9"}};
    static const char *const bad[] = {".",   "a..b",       "-a",  "a-.b", "a b", "[a]:1",
                                      "a:0", "10.0.0.256", "a/b", "a..",  "7411"};
    struct address address;
    char text[ADDRESS_TEXT_BYTES] = "";
    for (size_t i = 0; i <= HOST_NAME_MAX_BYTES; i++) {
        text[i] = i % 64 == 63 ? '.' : 'a';
        assert_int_equal(address_parse_host(text, &address), i < HOST_NAME_MAX_BYTES);
    }
    memcpy(text + HOST_LABEL_MAX_BYTES, "a", 2);
    assert_false(address_parse_host(text, &address));
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        assert_true(address_parse_host(good[i][0], &address));
        assert_true(address.is_name && !address_is_loopback(&address));
        address_format(&address, text);
        assert_string_equal(text, good[i][1]);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_false(address_parse_host(bad[i], &address));
    }
}

static void places_differ_by_host_and_port(void **state)
{
    (void)state;
    const struct address one = parsed("10.0.0.1:1"), other_port = parsed("10.0.0.1:2"),
                         other_host = parsed("10.0.0.2:1");
    assert_false(address_equal(&one, &other_port));
    assert_false(address_equal(&one, &other_host));
}

/* Who is reached there may do without identities; who is nowhere cannot be connected to. */
static void this_machine_and_every_machine_are_known(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_loopback, is_wildcard;
    } places[] = {{"127.0.0.1", true, false}, {"127.9.9.9", true, false},  {"::1", true, false},
                  {"10.0.0.1", false, false}, {"1.127.0.0", false, false}, {"::2", false, false},
                  {"12.7.0.1", false, false}, {"128.0.0.1", false, false}, {"::12", false, false},
                  {"0.0.0.0", false, true},   {"::", false, true}};
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        struct address address = parsed(places[i].text);
        assert_int_equal(address_is_loopback(&address), places[i].is_loopback);
        assert_int_equal(address_is_wildcard(&address), places[i].is_wildcard);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_written_is_told_in_one_way),
        cmocka_unit_test(what_names_no_place_is_refused),
        cmocka_unit_test(host_names_are_checked_and_written_in_lower_case),
        cmocka_unit_test(places_differ_by_host_and_port),
        cmocka_unit_test(this_machine_and_every_machine_are_known),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
