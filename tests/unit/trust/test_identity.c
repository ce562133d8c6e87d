/* Identity files: what is written is read again, and what is wrong with one is said. */
#include <unistd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/support/channel_line.h"

static struct identity cluster;

static int setup(void **state)
{
    (void)state;
    cluster = trust_cluster(1);
    return sodium_init() < 0 ? -1 : 0;
}

static void what_is_written_is_read(void **state)
{
    (void)state;
    const struct identity issuer = trust_somebody(&cluster, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity next = trust_next(&cluster, 9000);
    const struct identity next_issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity sudden = trust_next(&cluster, 0);
    struct identity anybody;
    certify_public(&next, &anybody);
    const struct identity all[] = {cluster,
                                   anybody,
                                   trust_somebody(&sudden, CERTIFICATE_NODE, "node1", 0),
                                   issuer,
                                   trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0),
                                   trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 9000),
                                   next,
                                   trust_next(&next, 0),
                                   trust_somebody(&next, CERTIFICATE_NODE, "node1", 9000),
                                   trust_somebody(&next_issuer, CERTIFICATE_USER, "ada", 0)};
    for (unsigned i = 0; i < sizeof all / sizeof all[0]; i++) {
        char text[IDENTITY_FILE_MAX_BYTES], problem[IDENTITY_PROBLEM_BYTES];
        struct identity read;
        identity_format(&all[i], "somebody", text);
        assert_int_equal(identity_parse(slice_of_text(text), &read, problem), COLUMBA_OK);
        assert_memory_equal(&read, &all[i], sizeof read);
        identity_wipe(&read);
        assert_true(sodium_is_zero((const uint8_t *)&read, sizeof read));
    }
}

static void the_clusters_key_is_enough(void **state)
{
    (void)state;
    char text[IDENTITY_FILE_MAX_BYTES], problem[IDENTITY_PROBLEM_BYTES];
    struct identity anybody, read;
    certify_public(&cluster, &anybody);
    identity_format(&anybody, "whom to trust", text);
    assert_int_equal(strlen(text), strlen("# whom to trust\ncluster \n") + 64);
    assert_int_equal(identity_parse(slice_of_text(text), &read, problem), COLUMBA_OK);
    assert_false(read.has_key);
    assert_int_equal(read.credentials_bytes, 0);
}

static void problem_is(const char *text, const char *expected)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity read = {.credentials_bytes = 7};
    assert_int_equal(identity_parse(slice_of_text(text), &read, problem), ERR_INVALID);
    assert_int_equal(read.credentials_bytes, 7); /* who reads it anew keeps what he had */
    if (strstr(problem, expected) == NULL) {
        fail_msg("'%s' is not in '%s'", expected, problem);
    }
}

#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

static void what_is_wrong_is_said(void **state)
{
    (void)state;
    problem_is("", "`cluster` is missing");
    problem_is("cluster 00", "line 1: too few");
    problem_is("cluster " KEY "\nx", "line 2: unknown line");
    problem_is("clusters " KEY, "line 1: unknown line");
    problem_is("signer " KEY, "`cluster` is missing");
    problem_is("cluster\n", "line 1: too few");
    problem_is("# for people\n\ncluster " KEY "00\n", "line 3: too few or too many");
    problem_is("cluster " KEY "\ncluster " KEY, "line 2: duplicate entry");
    problem_is("-----BEGIN PRIVATE KEY-----", "line 1: unknown line");
    problem_is("cluster " KEY "\nkey " KEY, "no certificate");
    char text[IDENTITY_FILE_MAX_BYTES];
    struct identity ada = trust_somebody(&cluster, CERTIFICATE_USER, "ada", 0);
    ada.pair.secret[1]++;
    identity_format(&ada, "", text);
    problem_is(text, "for another key");
    ada.pair.secret[1]--;
    ada.credentials[CERTIFICATE_KEY_AT + NOISE_KEY_BYTES - 1] ^= 1;
    identity_format(&ada, "", text);
    problem_is(text, "for another key");
}

static void a_file_that_is_no_identity_is_named(void **state)
{
    (void)state;
    static const struct {
        const char *path, *problem;
        enum columba_error error;
    } cases[] = {
        {"/dev/null/x", "/dev/null/x: Not a directory", ERR_IO},
        {"/", "/: Is a directory", ERR_IO},
        {"/dev/null", "/dev/null: the line `cluster` is missing: is this a Columba identity file?",
         ERR_INVALID},
    };
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO); /* as in a daemon: the file's descriptor is 0 */
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char problem[IDENTITY_PROBLEM_BYTES] = "";
        struct identity read;
        assert_int_equal(identity_load(cases[i].path, &read, problem), cases[i].error);
        assert_string_equal(problem, cases[i].problem);
        assert_int_equal(close(STDIN_FILENO), -1);
    }
    dup2(input, STDIN_FILENO);
    close(input);
}

/* As stores of secrets hand it over. */
static void one_may_come_through_a_link_and_with_the_line_ends_of_windows(void **state)
{
    (void)state;
    static const char text[] = "# whom to trust\r\ncluster \t" KEY "\r\n";
    char path[32], problem[IDENTITY_PROBLEM_BYTES];
    struct identity read;
    int ends[2];
    assert_true(pipe(ends) == 0 && write(ends[1], text, strlen(text)) > 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", ends[0]);
    assert_int_equal(identity_load(path, &read, problem), COLUMBA_OK);
    assert_int_equal(read.cluster.key[31], 31);
    assert_true(close(ends[0]) == 0 && close(ends[1]) == 0);
}

static void a_line_that_is_missing_is_missed(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, 9000);
    const struct identity issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity node = trust_somebody(&next, CERTIFICATE_NODE, "node1", 0);
    const struct identity ada = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    const struct {
        const struct identity *of;
        const char *line, *problem;
    } cases[] = {{&node, "\nsigner ", "a previous key (`before`), but no signer"},
                 {&node, "\ngossiped ", "but no gossip key for it"},
                 {&ada, "\ncertificate ", "an issuer, but no certificate"},
                 {&ada, "\nissuer ", "an authority, but no issuer"},
                 {&ada, "\nkey ", "a certificate, but no private key"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[IDENTITY_FILE_MAX_BYTES];
        identity_format(cases[i].of, "", text);
        strstr(text, cases[i].line)[1] = '#';
        problem_is(text, cases[i].problem);
    }
    problem_is("cluster " KEY "x\nkey\n", "line 1: too few or too many");
}

static void a_certificate_for_a_key_that_is_elsewhere_is_no_identity_by_itself(void **state)
{
    (void)state;
    const uint8_t key[NOISE_KEY_BYTES] = {1, [31] = 2};
    const struct certify_wish wish = {
        .kind = CERTIFICATE_USER, .name = slice_of_text("ada"), .key = key};
    char text[IDENTITY_FILE_MAX_BYTES], path[32], problem[IDENTITY_PROBLEM_BYTES];
    struct identity ada, read;
    assert_true(certify(&cluster, &wish, key, &ada));
    identity_format(&ada, "", text);
    FILE *file = tmpfile();
    assert_true(fputs(text, file) >= 0 && fflush(file) == 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    assert_int_equal(identity_load(path, &read, problem), ERR_INVALID);
    assert_int_equal(identity_load_certified(path, &read, problem), COLUMBA_OK);
    assert_memory_equal(read.credentials + CERTIFICATE_KEY_AT, key, sizeof key);
    fclose(file);
}

/* The form is kept by files on many machines. */
static void each_line_has_its_word_and_its_bytes(void **state)
{
    (void)state;
    static const struct {
        const char *word;
        size_t size;
        const char *end;
    } lines[] = {
        {"cluster", 32, "01"},      {"signer", 32, "01"},  {"before", 40, "020102030405060708"},
        {"certificate", 130, "03"}, {"issuer", 130, "04"}, {"authority", 130, "05"},
        {"key", 32, "06"},          {"gossip", 32, "07"},  {"gossiped", 32, "08"},
        {"signing", 64, "09"}};
    struct identity read, all = {.cluster = {.name[31] = 1,
                                             .key[31] = 1,
                                             .before[31] = 2,
                                             .before_until_ms = 0x0102030405060708},
                                 .credentials = {[129] = 3, [259] = 4, [389] = 5},
                                 .credentials_bytes = 390,
                                 .pair.secret[31] = 6,
                                 .gossip[31] = 7,
                                 .gossiped[31] = 8,
                                 .signing[63] = 9,
                                 .has_key = true,
                                 .has_gossip = true,
                                 .has_signing = true};
    char text[IDENTITY_FILE_MAX_BYTES], line[IDENTITY_FILE_MAX_BYTES] = "";
    identity_format(&all, memset(line, 'c', sizeof line - 1), text);
    assert_int_equal(strcspn(text, "\n"), 1002);
    const char *at = text + 1003;
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++, at += strlen(line)) {
        snprintf(line, sizeof line, "%s %0*d%s\n", lines[i].word,
                 (int)(2 * lines[i].size - strlen(lines[i].end)), 0, lines[i].end);
        assert_memory_equal(at, line, strlen(line));
    }
    assert_string_equal(at, "");
    all.has_key = false;
    for (unsigned i = 0; i < 2; i++) {
        identity_format(&all, "", text);
        assert_int_equal(identity_parse(slice_of_text(text), &read, line), COLUMBA_OK);
        assert_memory_equal(&read.cluster, &all.cluster, sizeof all.cluster);
        all.cluster = (struct authority){.key[31] = 1};
    }
}

static void a_long_path_leaves_room_for_what_is_wrong(void **state)
{
    (void)state;
    char path[1000] = "", problem[IDENTITY_PROBLEM_BYTES];
    struct identity read;
    assert_int_equal(identity_load(strcat(memset(path, '/', 900), "dev/null"), &read, problem),
                     ERR_INVALID);
    assert_string_equal(problem + 199,
                        "/: the line `cluster` is missing: is this a Columba identity file?");
}

static void a_file_is_read_to_the_last_byte_that_it_may_have(void **state)
{
    (void)state;
    char path[32], problem[IDENTITY_PROBLEM_BYTES];
    struct identity read;
    FILE *file = tmpfile();
    assert_true(fprintf(file, "#%4095s", "\ncluster " KEY) == IDENTITY_FILE_MAX_BYTES &&
                fflush(file) == 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(file));
    assert_int_equal(identity_load(path, &read, problem), COLUMBA_OK);
    fclose(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_written_is_read),
        cmocka_unit_test(the_clusters_key_is_enough),
        cmocka_unit_test(what_is_wrong_is_said),
        cmocka_unit_test(a_file_that_is_no_identity_is_named),
        cmocka_unit_test(one_may_come_through_a_link_and_with_the_line_ends_of_windows),
        cmocka_unit_test(a_line_that_is_missing_is_missed),
        cmocka_unit_test(a_certificate_for_a_key_that_is_elsewhere_is_no_identity_by_itself),
        cmocka_unit_test(each_line_has_its_word_and_its_bytes),
        cmocka_unit_test(a_long_path_leaves_room_for_what_is_wrong),
        cmocka_unit_test(a_file_is_read_to_the_last_byte_that_it_may_have),
    };
    const int failed = cmocka_run_group_tests(tests, setup, NULL);
    return failed + test_identity_wiping();
}
