/* Certificates that were revoked: those from before, and what their issuers have signed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <sys/mman.h>
#include <unistd.h>

#include "tests/unit/support/trust_cast.h"
#include "trust/revoked.h"

static struct revoked revoked;
static struct identity cluster, issuer;

static int setup(void **state)
{
    (void)state;
    cluster = trust_cluster(1);
    issuer = trust_somebody(&cluster, CERTIFICATE_ISSUER, "back end", 0);
    return sodium_init() < 0 ? -1 : 0;
}

static void list_is(const char *text)
{
    char problem[REVOKED_PROBLEM_BYTES];
    if (revoked_parse(slice_of_text(text), &revoked, problem) != COLUMBA_OK) {
        fail_msg("%s", problem);
    }
}

static bool is_revoked(const struct identity *identity)
{
    const struct credentials_judge judge = {.cluster = &cluster.cluster};
    struct certificate shown;
    assert_int_equal(credentials_check(identity_credentials(identity), &judge, &shown),
                     CERTIFICATE_FLAWLESS);
    return revoked_includes(&revoked, &shown);
}

static void what_was_made_before_counts_no_more(void **state)
{
    (void)state;
    struct identity ops = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    struct identity user = trust_somebody(&cluster, CERTIFICATE_USER, "ops", 0);
    list_is("# stolen\noperator ops 1001\n");
    assert_true(is_revoked(&ops));
    assert_false(is_revoked(&user));
    list_is("operator ops 1000\n"); /* made at that time, or later */
    assert_false(is_revoked(&ops));
    list_is("");
    assert_false(is_revoked(&ops));
}

static void with_an_issuer_go_its_users(void **state)
{
    (void)state;
    struct identity ada = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    struct identity bob = trust_somebody(&cluster, CERTIFICATE_USER, "bob", 0);
    list_is("issuer back end 2000");
    assert_true(is_revoked(&ada));
    assert_false(is_revoked(&bob));
    /* By the time of the issuer's own certificate, whenever it has signed. */
    struct certificate shown = {
        .kind = CERTIFICATE_USER,
        .issued_ms = 3000,
        .is_issued = true,
        .issuer = certificate_subject(CERTIFICATE_ISSUER, slice_of_text("back end")),
        .issuer_issued_ms = 1999};
    assert_true(revoked_includes(&revoked, &shown));
    shown.issuer_issued_ms++;
    assert_false(revoked_includes(&revoked, &shown));
}

/* Anybody can have another's public key certified for himself, and then be revoked. */
static void a_key_is_revoked_for_whom_the_line_names(void **state)
{
    (void)state;
    char text[128], key[2 * NOISE_KEY_BYTES + 1];
    struct identity phone = trust_keyed(&issuer, CERTIFICATE_USER, "ada", 0, 1);
    struct identity laptop = trust_keyed(&issuer, CERTIFICATE_USER, "ada", 0, 2);
    sodium_bin2hex(key, sizeof key, phone.pair.public, NOISE_KEY_BYTES);
    snprintf(text, sizeof text, "user ada 2000:%s", key);
    list_is(text);
    assert_true(is_revoked(&phone));
    assert_false(is_revoked(&laptop));
    snprintf(text, sizeof text, "user eve 2000:%s", key);
    list_is(text);
    assert_false(is_revoked(&phone));
    key[sizeof key - 2] = key[sizeof key - 2] == '0' ? '1' : '0';
    snprintf(text, sizeof text, "user ada 2000:%s", key);
    list_is(text);
    assert_false(is_revoked(&phone));
}

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

static void a_wrong_line_changes_nothing(void **state)
{
    (void)state;
    static const char *const wrong[] = {"ops",
                                        "operator",
                                        "operator ops",
                                        "king ops 1000",
                                        "operator  1000",
                                        "operator ops 10x",
                                        "operator ops ",
                                        "operator ops -5",
                                        "operator 99999",
                                        "operator ops 5:",
                                        "operator ops 5:8f2c",
                                        "operator ops /",
                                        ("operator ops 5:" KEY "x"),
                                        ("operator ops 5:" KEY "00"),
                                        ("issuer back end 5:" KEY)};
    char problem[REVOKED_PROBLEM_BYTES];
    struct identity ops = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    list_is("operator ops 2000");
    for (unsigned i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        char text[128];
        snprintf(text, sizeof text, "user ada 5\n%s\n", wrong[i]);
        assert_int_equal(revoked_parse(slice_of_text(text), &revoked, problem), ERR_INVALID);
        assert_string_equal(problem, "line 2 is not KIND NAME TIME");
        assert_true(is_revoked(&ops));
    }
}

static void nothing_before_a_list_of_one_word_is_read(void **state)
{
    (void)state;
    char problem[REVOKED_PROBLEM_BYTES];
    const size_t page = (size_t)getpagesize();
    char *pages = mmap(NULL, 2 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_int_equal(mprotect(pages + page, page, PROT_READ | PROT_WRITE), 0);
    const struct slice list = slice_of_text(strcpy(pages + page, "user"));
    assert_int_equal(revoked_parse(list, &revoked, problem), ERR_INVALID);
    munmap(pages, 2 * page);
}

static void more_lines_than_there_may_be_are_refused(void **state)
{
    (void)state;
    static const char line[] = "user ada 5\n";
    const size_t size = (REVOKED_MAX + 1) * (sizeof line - 1);
    char *text = malloc(size);
    char problem[REVOKED_PROBLEM_BYTES] = "";
    assert_non_null(text);
    for (size_t at = 0; at < size; at += sizeof line - 1) {
        memcpy(text + at, line, sizeof line - 1);
    }
    struct slice whole = slice_of((const uint8_t *)text, size);
    assert_int_equal(revoked_parse(whole, &revoked, problem), ERR_INVALID);
    assert_string_equal(problem, "more than 10000 lines");
    whole.size--; /* the last one counts without its end */
    assert_int_equal(revoked_parse(whole, &revoked, problem), ERR_INVALID);
    whole.size -= sizeof line - 2;
    assert_int_equal(revoked_parse(whole, &revoked, problem), COLUMBA_OK);
    free(text);
}

static void empty_lines_and_short_names_are_taken_but_no_time_that_wraps(void **state)
{
    (void)state;
    char problem[REVOKED_PROBLEM_BYTES];
    const struct identity user = trust_somebody(&cluster, CERTIFICATE_USER, "a", 0);
    list_is("\nuser a 2000\n\n");
    assert_true(is_revoked(&user));
    assert_int_equal(revoked_parse(slice_of_text("user a 18446744073709551616"), &revoked, problem),
                     ERR_INVALID);
}

static void every_line_counts_by_itself(void **state)
{
    (void)state;
    char problem[REVOKED_PROBLEM_BYTES];
    list_is("user ada 5:" KEY "\n#user bob 9\n\nnode n 1 1790123456789\nissuer by 7\nuser a:b 10");
    assert_int_equal(revoked_parse(slice_of_text("#\n\nuser a :" KEY), &revoked, problem),
                     ERR_INVALID);
    assert_string_equal(problem, "line 3 is not KIND NAME TIME");
    assert_int_equal(revoked_parse(slice_of_text("x"), &revoked, problem), ERR_INVALID);
    assert_int_equal(revoked.count, 4);
    struct certificate shown = {.kind = CERTIFICATE_NODE,
                                .subject = id_of_name(ID_HOST, slice_of_text("n 1")),
                                .issued_ms = 1790123456788,
                                .issuer = id_of_name(ID_USER, slice_of_text("by"))};
    assert_true(revoked_includes(&revoked, &shown));
    shown.issued_ms++;
    assert_false(revoked_includes(&revoked, &shown));
    shown.is_issued = true;
    assert_true(revoked_includes(&revoked, &shown));
    shown = (struct certificate){.kind = CERTIFICATE_USER,
                                 .subject = id_of_name(ID_USER, slice_of_text("a:b"))};
    assert_true(revoked_includes(&revoked, &shown));
}

static bool is_among(const struct revoked_nodes *nodes, const char *name, uint64_t issued_ms)
{
    const struct certificate node = {.kind = CERTIFICATE_NODE,
                                     .subject =
                                         certificate_subject(CERTIFICATE_NODE, slice_of_text(name)),
                                     .issued_ms = issued_ms};
    return revoked_nodes_include(nodes, &node);
}

static void a_client_keeps_the_union_of_the_newest_revoked_nodes(void **state)
{
    (void)state;
    static struct revoked_nodes told, known;
    list_is("node one 50\nuser two 50\nnode one 70\n");
    revoked_nodes_of(&revoked, &told);
    assert_int_equal(told.count, 1);
    revoked_nodes_merge(&known, revoked_nodes_bytes(&told));
    list_is("node one 10\nnode three 90\n");
    revoked_nodes_of(&revoked, &told);
    revoked_nodes_merge(&known, revoked_nodes_bytes(&told));
    assert_true(is_among(&known, "one", 69) && is_among(&known, "three", 0));
    assert_false(is_among(&known, "one", 70) || is_among(&known, "two", 0));
    for (unsigned i = 1; i < REVOKED_NODES_MAX; i++) {
        char line[32];
        snprintf(line, sizeof line, "node n%u 80", i);
        list_is(line);
        revoked_nodes_of(&revoked, &told);
        revoked_nodes_merge(&known, revoked_nodes_bytes(&told));
    }
    assert_int_equal(known.count, REVOKED_NODES_MAX);
    assert_true(is_among(&known, "three", 0) && is_among(&known, "n255", 0));
    assert_false(is_among(&known, "one", 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_made_before_counts_no_more),
        cmocka_unit_test(with_an_issuer_go_its_users),
        cmocka_unit_test(a_key_is_revoked_for_whom_the_line_names),
        cmocka_unit_test(a_wrong_line_changes_nothing),
        cmocka_unit_test(nothing_before_a_list_of_one_word_is_read),
        cmocka_unit_test(more_lines_than_there_may_be_are_refused),
        cmocka_unit_test(empty_lines_and_short_names_are_taken_but_no_time_that_wraps),
        cmocka_unit_test(every_line_counts_by_itself),
        cmocka_unit_test(a_client_keeps_the_union_of_the_newest_revoked_nodes),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
