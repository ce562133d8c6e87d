/*
 * The bytes of a chat log: plain or compressed, from a file or a pipe, broken off, or no log at
 * all.
 */
#include "chat_log_file.h"

#include <fcntl.h>
#include <sys/socket.h>

#include "tools/import/line_reader.h"

static void refused(const char *content, size_t size, const char *reason)
{
    struct chat_log log;
    write_file(content, size, false);
    assert_false(read_path(&log, path));
    assert_int_equal(said.count, 1);
    assert_int_equal(said.lines[0], 0);
    if (!strstr(said.texts[0], reason)) {
        fail_msg("'%s' is not in: %s", reason, said.texts[0]);
    }
    chat_log_clear(&log);
}

static void what_is_no_such_file_is_refused_with_the_way_out(void **state)
{
    (void)state;
    static const char array[] = "[" LINE("c", "a", "1", "x") "]";
    static const char document[] = "{\n \"items\": []\n}\n";
    refused(array, strlen(array), "--format telegram");
    refused(document, strlen(document), "--format telegram");
    refused("PK\x03\x04xxxx", 8, "unpack");
    refused(" {\t\r\n}", 6, "--format telegram");
    refused("\xfe\xff\xdc\x01", 4, "UTF-16");
    refused("\xff\xfe{\0\"\0", 5, "UTF-16LE: the file's byte order mark declares");
}

static void what_does_not_decode_names_its_line_and_the_option(void **state)
{
    (void)state;
    static const char latin[] = LINE("c", "a", "1", "x") LINE("c", "a", "2", "caf\xe9");
    refused(latin, strlen(latin),
            "line 2 is not valid UTF-8: name the file's encoding with --encoding");
    refused("\r\r\xe9\r", 4, "line 3 is not valid UTF-8");
    refused("{\0}\0", 4, "--encoding UTF-16LE");
    refused("\0{\0}", 4, "--encoding UTF-16BE");
}

static void a_huge_line_ends_the_reading(void **state)
{
    (void)state;
    struct line_reader reader;
    char *line;
    size_t size;
    assert_int_equal(line_reader_open(&reader, "/dev/zero"), 0);
    assert_int_equal(line_reader_next(&reader, &line, &size), LINE_FAILED);
    assert_non_null(strstr(reader.source.problem, "line 1 is longer than 16 MiB"));
    line_reader_close(&reader);
}

static void a_byte_order_mark_costs_nothing(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(&log, "\xef\xbb\xbf" LINE("c", "a", "1", "x") LINE("c", "a", "2", "y")));
    assert_int_equal(log.message_count, 2);
    assert_int_equal(said.count, 0);
    chat_log_clear(&log);
    assert_true(read_text(&log, "\xef\xbb\xbf"));
    assert_int_equal(log.message_count, 0);
    chat_log_clear(&log);
}

/* Appends to the file: a gzip member, or plain bytes. */
static void append(const char *content, bool is_compressed)
{
    gzFile file = gzopen(path, is_compressed ? "ab" : "abT");
    assert_non_null(file);
    assert_int_equal(gzwrite(file, content, (unsigned)strlen(content)), (int)strlen(content));
    assert_int_equal(gzclose(file), Z_OK);
}

static void all_members_of_a_compressed_file_are_read_and_nothing_else_passed_over(void **state)
{
    (void)state;
    struct chat_log log;
    const char first[] = LINE("c", "a", "1", "x");
    const char second[] = LINE("c", "a", "2", "y");
    write_file(first, strlen(first), true);
    append(second, true);
    assert_true(read_path(&log, path));
    assert_int_equal(log.message_count, 2);
    chat_log_clear(&log);

    append(second, false);
    assert_false(read_path(&log, path));
    assert_int_equal(said.count, 1);
    assert_non_null(strstr(said.texts[0], "bytes after the end"));
    chat_log_clear(&log);
}

static void the_same_file_gives_the_same_ids_plain_or_compressed(void **state)
{
    (void)state;
    struct chat_log first;
    struct chat_log second;
    const char text[] = LINE("c", "a", "1", "x") LINE("d", "a", "1", "x") LINE("c", "a", "1", "x");
    assert_true(read_text(&first, text));
    write_file(text, strlen(text), true);
    assert_true(read_path(&second, path));
    assert_int_equal(second.message_count, 3);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(id_order(&first.messages[i], &second.messages[i]), 0);
    }
    chat_log_clear(&first);
    chat_log_clear(&second);
}

static void a_file_that_is_not_there_or_breaks_off_is_said(void **state)
{
    (void)state;
    struct chat_log log;
    said.count = 0;
    assert_false(read_path(&log, "/nowhere/at/all.jsonl"));
    assert_int_equal(said.count, 1);
    assert_int_equal(said.lines[0], 0);
    assert_string_equal(said.texts[0], "No such file or directory");
    chat_log_clear(&log);
    char empty[] = "/tmp/columba-chat-log-XXXXXX";
    assert_false(read_path(&log, mkdtemp(empty)));
    rmdir(empty);
    assert_non_null(strstr(said.texts[0], "found no chat log here"));
    chat_log_clear(&log);

    const char text[] = LINE("c", "a", "1", "x");
    write_file(text, strlen(text), true);
    assert_int_equal(truncate(path, 40), 0);
    said.count = 0;
    assert_false(read_path(&log, path));
    assert_non_null(strstr(said.texts[0], "is truncated"));
    chat_log_clear(&log);
}

static bool breaks_off; /* behind them a read fails */

/* What the bytes are read as, or why not, if they come on standard input. */
static const char *read_piped(const void *bytes, size_t size)
{
    static char text[BYTE_SOURCE_PROBLEM_BYTES];
    struct byte_source source;
    int ends[2];
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    assert_int_equal(write(ends[1], bytes, size), size);
    assert_true(dup2(ends[0], STDIN_FILENO) == 0 && close(ends[0]) == 0);
    assert_true(breaks_off || shutdown(ends[1], SHUT_WR) == 0);
    assert_true(byte_source_open_file(&source, &(struct input_file){.path = "-"}));
    memset(text, '?', sizeof(text));
    size_t used = 0;
    ssize_t got;
    while ((got = byte_source_read(&source, text + used, 4)) > 0) {
        used += (size_t)got;
    }
    strcpy(got < 0 ? text : text + used, got < 0 ? source.problem : "");
    byte_source_close(&source);
    assert_true(close(ends[1]) == 0 && fcntl(STDIN_FILENO, F_GETFD) == 0);
    return text;
}

static void a_pipe_is_decompressed_and_decoded_like_a_file(void **state)
{
    (void)state;
    static const char *const plain[] = {"a", "PK\x03.", "\x1f.", "abcd\xef\xbb\xbf", "é€🌱"};
    static const char *const invalid[] = {"\xff.",           "\xfe.",     "\xef\xbb.",
                                          "abcd\xff\xfe",    "a\xe2\x82", "\xed\xa0\x80",
                                          "\xf4\x90\x80\x80"};
    char packed[128] = "";
    write_file("\xef", 1, true);
    append("\xbb", true);
    append("\xbfone two", true);
    FILE *file = fopen(path, "r");
    const size_t size = fread(packed, 1, sizeof(packed), file);
    fclose(file);
    for (size_t i = 0; i < sizeof(plain) / sizeof(plain[0]); i++) {
        assert_string_equal(read_piped(plain[i], strlen(plain[i])), plain[i]);
    }
    for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
        assert_non_null(
            strstr(read_piped(invalid[i], strlen(invalid[i])), "line 1 is not valid UTF-8"));
    }
    assert_string_equal(read_piped("\xef\xbb\xbfone", 6), "one");
    assert_string_equal(read_piped(packed, size), "one two");
    assert_string_equal(read_piped(packed, size + 40), "one two");
    packed[size + 16] = 'x';
    assert_non_null(strstr(read_piped(packed, size + 17), "bytes after the end"));
    packed[size + 16] = '\0';
    assert_string_equal(read_piped(packed, 33), "the compressed file is truncated");
    packed[size - 5] ^= 1;
    assert_string_equal(read_piped(packed, size),
                        "the compressed data is corrupt: incorrect data check");
    packed[size - 5] ^= 1;
}

static void a_read_that_fails_is_not_the_end_of_a_compressed_file(void **state)
{
    (void)state;
    char packed[128] = "";
    write_file("a", 1, true);
    append("bcdef", true);
    FILE *file = fopen(path, "r");
    const size_t size = fread(packed, 1, sizeof(packed), file);
    fclose(file);
    breaks_off = true;
    for (size_t cut = 0; cut < size + 4; cut++) {
        assert_string_equal(read_piped(packed, cut), strerror(EAGAIN));
    }
    breaks_off = false;
}

static void a_stored_message_differs_by_its_last_byte_and_by_what_it_has_more(void **state)
{
    (void)state;
    static const struct columba_envelope none, lasting = {.lifetime_s = 1};
    const struct chat_message line = {.sender = "ann", .text = "a\0b", .text_bytes = 3, .ts_ms = 1};
    for (size_t i = 0; i < 8; i++) {
        const struct columba_message got = {.from = i == 1 ? "an" : "ann",
                                            .body = i == 2 ? "a\0c" : "a\0b",
                                            .body_bytes = i == 3 ? 2 : 3,
                                            .created_at_ms = i == 4   ? 0
                                                             : i == 5 ? UINT64_C(0x100000001)
                                                                      : 1,
                                            .media_url = i == 6 ? "u" : "",
                                            .envelope = i == 7 ? &lasting : &none};
        assert_int_equal(chat_message_difference(&line, &got) != NULL, i > 0);
    }
}

static void each_message_keeps_its_own_mentions_and_hash(void **state)
{
    (void)state;
    struct chat_log log;
    FILE *file = fopen(path, "w");
    for (unsigned i = 0; i < 2; i++) {
        fprintf(file,
                "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text\":\"\",\"media_url\":"
                "\"u\","
                "\"media_hash\":\"ABCDEF%058u\",\"mentions\":[",
                i);
        for (unsigned k = 64; k-- > 0;) {
            fprintf(file, "\"00000000-0000-0000-0000-%012x\"%s", k >> i, k ? "," : "]}\n");
        }
    }
    assert_true(fclose(file) == 0 && read_path(&log, path) && log.message_count == 2);
    for (unsigned i = 0; i < 2; i++) {
        const struct columba_envelope *envelope = log.messages[i].envelope;
        assert_true(envelope->media_hash[2] == 0xef && envelope->media_hash[31] == i);
        assert_int_equal(envelope->mention_count, 64 >> i);
        for (size_t k = 0; k < envelope->mention_count; k++) {
            assert_int_equal(envelope->mentions[k].bytes[15], k);
        }
    }
    chat_log_clear(&log);
}

int chat_log_bytes_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_no_such_file_is_refused_with_the_way_out),
        cmocka_unit_test(what_does_not_decode_names_its_line_and_the_option),
        cmocka_unit_test(a_huge_line_ends_the_reading),
        cmocka_unit_test(a_byte_order_mark_costs_nothing),
        cmocka_unit_test(all_members_of_a_compressed_file_are_read_and_nothing_else_passed_over),
        cmocka_unit_test(the_same_file_gives_the_same_ids_plain_or_compressed),
        cmocka_unit_test(a_file_that_is_not_there_or_breaks_off_is_said),
        cmocka_unit_test(a_pipe_is_decompressed_and_decoded_like_a_file),
        cmocka_unit_test(a_read_that_fails_is_not_the_end_of_a_compressed_file),
        cmocka_unit_test(a_stored_message_differs_by_its_last_byte_and_by_what_it_has_more),
        cmocka_unit_test(each_message_keeps_its_own_mentions_and_hash),
    };
    return cmocka_run_group_tests(tests, make_path, remove_path);
}
