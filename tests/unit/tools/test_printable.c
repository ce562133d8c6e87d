/*
 * What reaches a terminal: names and texts stay readable, and nothing in them steers it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pty.h>
#include <qrencode.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/printable.h"
#include "cli/progress.h"
#include "cli/tool.h"
#include "tools/columba/encryption/qr_code.h"

static void shows(const char *text, const char *expected)
{
    char *shown = printable_copy(text);
    assert_non_null(shown);
    assert_string_equal(shown, expected);
    free(shown);
}

static void writing_of_any_people_stays_as_it_is(void **state)
{
    (void)state;
    shows("", "");
    shows("hello\tthere", "hello\tthere");
    shows("Grüße, 你好, שלום, 👩‍🚀", "Grüße, 你好, שלום, 👩‍🚀");
    shows("back\\slash", "back\\slash");
}

static void no_byte_steers_the_terminal(void **state)
{
    (void)state;
    shows("\x1b[31mred\x07", "\\x1b[31mred\\x07");
    shows("a\x7f", "a\\x7f");
    shows("a\r\nforged line", "a\\x0d\\x0aforged line");
    shows("c1 \xc2\x9b"
          "31m",
          "c1 \\u{9b}31m");
    shows("raw c1 \x9b"
          "31m",
          "raw c1 \\x9b31m");
    shows("cut \xe2\x82", "cut \\xe2\\x82");
    for (int byte = 1; byte < 256; byte++) {
        const char text[] = {(char)byte, '\0'};
        char *shown = printable_copy(text);
        assert_non_null(shown);
        assert_true(strcmp(shown, "\t") == 0 || strpbrk(shown, "\n\r\x1b") == NULL);
        assert_true(byte < 0x7f || strlen(shown) == 4);
        free(shown);
    }
}

static void letters_stand_in_the_order_they_are_in(void **state)
{
    (void)state;
    shows("exe\u202egpj", "exe\\u{202e}gpj");
    shows("\u2066x\u2069", "\\u{2066}x\\u{2069}");
    shows("a\u2028"
          "b",
          "a\\u{2028}b");
    shows("tag \U000e0041", "tag \\u{e0041}");
}

static char *written(const char *text, size_t size, const char *indent)
{
    char *copy = NULL;
    size_t copy_bytes = 0;
    FILE *out = open_memstream(&copy, &copy_bytes);
    assert_non_null(out);
    printable_write(out, text, size, indent);
    assert_int_equal(fclose(out), 0);
    return copy;
}

static void lines_of_a_text_are_indented_and_a_nul_is_seen(void **state)
{
    (void)state;
    char *shown = written("one\ntwo", 7, "    ");
    assert_string_equal(shown, "one\n    two");
    free(shown);
    shown = written("\r\x1b\n\xff", 4, " ");
    assert_string_equal(shown, "\\x0d\\x1b\n \\xff");
    free(shown);
    shown = written("alice\0evil", 10, NULL);
    assert_string_equal(shown, "alice\\x00evil");
    free(shown);
}

static void json_stays_json(void **state)
{
    (void)state;
    char *copy = NULL;
    size_t copy_bytes = 0;
    FILE *out = open_memstream(&copy, &copy_bytes);
    assert_non_null(out);
    printable_json(out, "{\"a\":\"\x7f é \u202e \xc2\x9b \U000e0041\"}");
    printable_json(out, "\n\t\xff.");
    assert_int_equal(fclose(out), 0);
    assert_string_equal(copy, "{\"a\":\"\\u007f é \\u202e \\u009b \\udb40\\udc41\"}\n\t\\ufffd.");
    free(copy);
}

/* What a terminal is sent, up to a mark behind it. */
static void qr_code_shown(const char *text, char *out_shown, size_t room)
{
    int reader, writer;
    size_t size = 0;
    assert_int_equal(openpty(&reader, &writer, NULL, NULL, NULL), 0);
    FILE *terminal = fdopen(writer, "w");
    qr_code_print(terminal, text);
    assert_true(fputc('.', terminal) == '.' && fflush(terminal) == 0);
    do {
        assert_true(size < room && read(reader, &out_shown[size], 1) == 1);
    } while (out_shown[size++] != '.');
    out_shown[size - 1] = '\0';
    assert_true(fclose(terminal) == 0 && close(reader) == 0);
}

/* Light on black, two modules to a character, with a margin of two. */
static void a_qr_code_has_the_digits_and_nothing_between_them(void **state)
{
    (void)state;
    char shown[4096], expected[4096], *at = expected;
    bool is_dark[26][25] = {{false}};
    QRcode *code = QRcode_encodeString("0123456789", 0, QR_ECLEVEL_M, QR_MODE_8, 1);
    assert_int_equal(code->width, 21);
    for (int i = 0; i < 21 * 21; i++) {
        is_dark[2 + i / 21][2 + i % 21] = code->data[i] & 1;
    }
    QRcode_free(code);
    for (int y = 0; y < 26; y += 2) {
        at = stpcpy(at, "\033[40;97m");
        for (int x = 0; x < 25; x++) {
            bool below = is_dark[y + 1][x];
            at = stpcpy(at, is_dark[y][x] ? (below ? " " : "▄") : (below ? "▀" : "█"));
        }
        at = stpcpy(at, "\033[0m\r\n");
    }
    qr_code_shown("01234 /:56789", shown, sizeof(shown));
    assert_string_equal(shown, expected);
    char digits[102];
    snprintf(digits, sizeof(digits), "%0101d", 11); /* a hundred count */
    qr_code_shown(digits, expected, sizeof(expected));
    for (size_t count = 100; count >= 99; count--) {
        digits[count] = '\0';
        qr_code_shown(digits, shown, sizeof(shown));
        assert_int_equal(strcmp(shown, expected) == 0, count == 100);
    }
    qr_code_shown("no digits", shown, sizeof(shown));
    assert_string_equal(shown, "");
}

static void no_text_of_the_manual_steers_roff(void **state)
{
    (void)state;
    const struct poptOption options[] = {
        {"hidden", 0, POPT_ARG_STRING | POPT_ARGFLAG_DOC_HIDDEN, NULL, 0, "not shown", NULL},
        {"a-b", 0, POPT_ARG_STRING, NULL, 0, ".keys\\n .it's", "'X'"},
        POPT_TABLEEND};
    char page[256] = "";
    FILE *kept = stdout;
    stdout = fmemopen(page, sizeof(page), "w");
    tool_manual_options(options);
    fclose(stdout);
    stdout = kept;
    assert_string_equal(page, ".TP\n\\fB\\-\\-a\\-b\\fR \\fI\\&'X'\\fR\n\\&.keys\\en .it's\n");
}

static long clock_ms = 5000;

int __wrap_clock_gettime(clockid_t clock, struct timespec *out);
int __wrap_clock_gettime(clockid_t clock, struct timespec *out)
{
    (void)clock;
    *out = (struct timespec){.tv_sec = clock_ms / 1000, .tv_nsec = clock_ms % 1000 * 1000000};
    return 0;
}

static void progress_after(long passed_ms, uint64_t done)
{
    clock_ms += passed_ms;
    progress_set(done);
}

static void progress_is_drawn_ten_times_a_second_and_at_its_end_with_its_rate(void **state)
{
    (void)state;
    char shown[1024] = "";
    int reader, writer;
    const int kept = dup(STDERR_FILENO);
    assert_int_equal(openpty(&reader, &writer, NULL, NULL, NULL), 0);
    dup2(writer, STDERR_FILENO);
    progress_begin("rows", 0);
    progress_after(0, 1);
    progress_after(99, 2);
    progress_after(1, 3);
    progress_total(600);
    progress_after(1850, 390);
    progress_after(50, 600);
    progress_begin("more", 30);
    progress_after(10, 1);
    progress_after(10, 2);
    progress_hide();
    progress_hide();
    progress_after(10, 3);
    progress_after(10, 40);
    progress_begin("many", 10000000000);
    progress_after(1000, 5000000000);
    struct tool tool = {.program = "p"};
    tool_say(&tool, "said");
    tool_clear(&tool);
    progress_after(1, 0);
    progress_end();
    progress_after(1000, 600);
    dup2(kept, STDERR_FILENO);
    assert_int_equal(write(writer, ".", 1), 1);
    for (size_t size = 0; strchr(shown, '.') == NULL; size++) {
        assert_true(size + 1 < sizeof(shown) && read(reader, &shown[size], 1) == 1);
    }
    assert_string_equal(shown, "\rrows 1  0/s\033[K"
                               "\rrows 3  30/s\033[K"
                               "\rrows [###################           ] 390/600  200/s\033[K"
                               "\rrows [##############################] 600/600  300/s\033[K"
                               "\r\033[K\rmore [#                             ] 1/30  100/s\033[K"
                               "\r\033[K\rmore [###                           ] 3/30  100/s\033[K"
                               "\rmore [##############################] 40/30  1000/s\033[K"
                               "\r\033[K\rmany [###############               ] "
                               "5000000000/10000000000  5000000000/s\033[K"
                               "\r\033[Kp: said\r\n"
                               "\rmany [                              ] 0/10000000000  0/s\033[K"
                               "\r\033[K.");
    assert_true(close(kept) == 0 && close(writer) == 0 && close(reader) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writing_of_any_people_stays_as_it_is),
        cmocka_unit_test(no_byte_steers_the_terminal),
        cmocka_unit_test(letters_stand_in_the_order_they_are_in),
        cmocka_unit_test(lines_of_a_text_are_indented_and_a_nul_is_seen),
        cmocka_unit_test(json_stays_json),
        cmocka_unit_test(a_qr_code_has_the_digits_and_nothing_between_them),
        cmocka_unit_test(no_text_of_the_manual_steers_roff),
        cmocka_unit_test(progress_is_drawn_ten_times_a_second_and_at_its_end_with_its_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
