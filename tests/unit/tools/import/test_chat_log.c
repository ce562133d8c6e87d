/*
 * Chat logs as an import sees them: what is taken, what is a bad line, and the ids that make an
 * import repeatable.
 */
#include "chat_log_file.h"

#include "tools/common/envelope.h"
#include "tools/import/line_reader.h"

static void what_a_message_says_beside_its_text_is_read(void **state)
{
    (void)state;
    struct chat_log log;
    const char *id = "01a286da-05cf-7236-a09a-123c62fb30d7";
    assert_true(read_text(
        &log,
        "{\"conversation\":\"b\",\"sender\":\"ann\",\"ts_ms\":5,\"text\":\"x\",\"reply_to\":"
        "\"01a286da-05cf-7236-a09a-123c62fb30d7\",\"mentions\":[\"bob\",\"carol\",\"bob\"],"
        "\"mentions_everybody\":true}\n"
        "{\"conversation\":\"b\",\"sender\":\"ann\",\"ts_ms\":6,\"text\":\"over\","
        "\"lifetime_s\":7}\n"
        "{\"conversation\":\"b\",\"sender\":\"ann\",\"ts_ms\":7,\"text\":\"x\",\"mentions\":5}\n"
        "{\"conversation\":\"b\",\"sender\":\"ann\",\"ts_ms\":7,\"text\":\"x\",\"media_bytes\":5}\n"
        "{\"conversation\":\"b\",\"sender\":\"ann\",\"ts_ms\":8,\"text\":\"x\"}\n"));
    assert_int_equal(log.message_count, 2);
    assert_int_equal(said.count, 2);
    assert_non_null(strstr(notes.text, "an expired message"));
    const struct columba_envelope *envelope = log.conversations[0].messages[0].envelope;
    struct columba_id reply_to;
    assert_true(columba_id_from_text(id, &reply_to));
    assert_memory_equal(&envelope->reply_to, &reply_to, sizeof(reply_to));
    assert_int_equal(envelope->mention_count, 2);
    assert_true(envelope->mentions_everybody);
    assert_null(log.conversations[0].messages[1].envelope);
    chat_log_clear(&log);
}

#define ID_ENDING(digit) "\"01a286da-05cf-7236-a09a-123c62fb30d" digit "\""
#define HASH_ENDING(digits)                                                                        \
    "{\"media_hash\":\"00112233445566778899aabbccddeeff0123456789abcdeffedcba987654321" digits "\"}"

static const char *envelope_read_text(const char *text, struct envelope_read *out_read)
{
    json_t *object = json_loads(text, 0, NULL);
    assert_non_null(object);
    const char *problem = envelope_read_json(object, out_read);
    json_decref(object);
    return problem;
}

static void an_envelope_is_written_as_it_was_read_and_is_the_same_as_no_other(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{}",
        "{\"reply_to\":" ID_ENDING("1") "}",
        "{\"reply_to\":" ID_ENDING("2") "}",
        "{\"mentions\":[" ID_ENDING("1") "]}",
        "{\"mentions\":[" ID_ENDING("1") "," ID_ENDING("2") "]}",
        "{\"mentions\":[" ID_ENDING("1") "," ID_ENDING("3") "]}",
        "{\"mentions_everybody\":true}",
        "{\"lifetime_s\":1}",
        "{\"lifetime_s\":316224000}",
        "{\"media_bytes\":1}",
        "{\"media_bytes\":4294967297}",
        "{\"reply_to\":" ID_ENDING("1") ",\"mentions\":[" ID_ENDING(
            "1") "],\"mentions_everybody\":true,\"lifetime_s\":2,\"media_bytes\":3}",
        HASH_ENDING("0"),
        HASH_ENDING("f"),
    };
    struct envelope_read one, other;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_null(envelope_read_text(texts[i], &one));
        assert_int_equal(one.is_there, i > 0);
        json_t *object = json_object();
        envelope_add_json(object, &one.envelope);
        char *written = json_dumps(object, JSON_COMPACT);
        assert_string_equal(written, texts[i]);
        free(written);
        json_decref(object);
        for (size_t k = 0; k < sizeof(texts) / sizeof(texts[0]); k++) {
            assert_null(envelope_read_text(texts[k], &other));
            assert_int_equal(envelope_is_same(&one.envelope, &other.envelope), i == k);
        }
    }
    assert_null(envelope_read_text(texts[4], &one));
    assert_null(envelope_read_text("{\"mentions_everybody\":false,\"mentions\":[" ID_ENDING(
                                       "2") "," ID_ENDING("1") "," ID_ENDING("2") "]}",
                                   &other));
    assert_true(envelope_is_same(&one.envelope, &other.envelope));
}

static void of_an_envelope_that_is_none_the_wrong_member_is_named(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{\"reply_to\":5}",     "{\"reply_to\":\"x\"}",    "{\"mentions\":\"ann\"}",
        "{\"mentions\":[5]}",   "{\"lifetime_s\":0}",      "{\"lifetime_s\":316224001}",
        "{\"lifetime_s\":-1}",  "{\"lifetime_s\":\"1h\"}", "{\"media_bytes\":0}",
        "{\"media_bytes\":-1}", "{\"media_hash\":5}",      HASH_ENDING(""),
        HASH_ENDING("g"),       HASH_ENDING("0g"),
    };
    struct envelope_read read;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        const char *problem = envelope_read_text(texts[i], &read);
        assert_non_null(problem);
        assert_memory_equal(problem, texts[i] + 1, strcspn(texts[i] + 1, ":"));
    }
    json_t *object = json_pack("{s:[]}", "mentions");
    for (int count = 1; count <= 65; count++) {
        json_array_append_new(json_object_get(object, "mentions"), json_sprintf("u%d", count));
        assert_int_equal(envelope_read_json(object, &read) == NULL, count <= 64);
        assert_true(count > 64 || read.envelope.mention_count == (size_t)count);
    }
    json_decref(object);
}

static void a_lifetime_is_a_number_of_one_unit_from_a_second_to_ten_years(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint32_t seconds; /* 0: it is none */
    } cases[] = {{"1", 1},
                 {"90s", 90},
                 {"15m", 900},
                 {"010h", 36000},
                 {"7d", 604800},
                 {"4w", 2419200},
                 {"3660d", 316224000},
                 {"3661d", 0},
                 {"316224001", 0},
                 {"4294967297", 0},
                 {"99999999999999999999", 0},
                 {"0", 0},
                 {"", 0},
                 {"h", 0},
                 {"+1", 0},
                 {"-18446744073709551615", 0},
                 {"1y", 0},
                 {"1h30m", 0},
                 {"1ms", 0}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint32_t seconds = 0;
        errno = EINVAL; /* of whatever came before */
        assert_int_equal(envelope_lifetime(cases[i].text, &seconds), cases[i].seconds > 0);
        assert_int_equal(seconds, cases[i].seconds);
    }
}

static void lines_are_grouped_by_conversation_in_the_order_of_the_file(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(&log, LINE("b", "alice", "5", "one") LINE("a", "bob", "6", "two")
                                    LINE("b", "bob", "7", "three") LINE("b", "alice", "8", "")));
    assert_int_equal(log.conversation_count, 2);
    assert_int_equal(log.message_count, 4);
    assert_string_equal(log.conversations[0].name, "b");
    assert_int_equal(log.conversations[0].message_count, 3);
    assert_string_equal(log.conversations[0].messages[1].text, "three");
    assert_string_equal(log.conversations[0].messages[1].sender, "bob");
    assert_int_equal(log.conversations[0].messages[1].ts_ms, 7);
    assert_int_equal(log.conversations[0].messages[2].text_bytes, 0);
    assert_int_equal(log.conversations[0].member_count, 2);
    assert_string_equal(log.conversations[0].members[0].name, "alice");
    assert_string_equal(log.conversations[0].members[1].name, "bob");
    assert_int_equal(log.conversations[1].member_count, 1);
    assert_int_equal(said.count, 0);
    chat_log_clear(&log);
}

static void lines_of_one_stamp_keep_the_order_of_the_file(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(&log, LINE("c", "a", "100", "one") LINE("c", "b", "100", "two")
                                    LINE("c", "b", "100", "two") LINE("c", "a", "100", "one")
                                        LINE("c", "a", "101", "x")));
    static const char *const expected[] = {"one", "two", "two", "one", "x"};
    const struct chat_message *messages = log.conversations[0].messages;
    for (size_t i = 0; i < 5; i++) {
        assert_string_equal(messages[i].text, expected[i]);
        assert_int_equal(columba_message_id_unix_ms(&messages[i].id), messages[i].ts_ms);
        assert_true(i == 0 || id_order(&messages[i - 1], &messages[i]) < 0);
    }
    assert_string_equal(notes.text, "");
    chat_log_clear(&log);
}

static void has_texts(const struct chat_log *log, const char *expected)
{
    char texts[256] = "";
    for (size_t i = 0; i < log->conversations[0].message_count; i++) {
        strcat(texts, log->conversations[0].messages[i].text);
    }
    assert_string_equal(texts, expected);
}

static void what_is_out_of_order_is_sorted_and_said(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(&log, LINE("c", "a", "100", "c") LINE("c", "b", "50", "a")
                                    LINE("c", "b", "50", "b") LINE("c", "a", "101", "e")
                                        LINE("c", "a", "100", "d")));
    has_texts(&log, "abcde");
    assert_non_null(strstr(notes.text, "2: this message is older"));
    assert_non_null(strstr(notes.text, "3 messages in 1 conversations"));
    for (size_t i = 0; i < 5; i++) {
        const struct chat_message *message = &log.conversations[0].messages[i];
        assert_int_equal(columba_message_id_unix_ms(&message->id), message->ts_ms);
    }
    chat_log_clear(&log);

    assert_true(read_text(&log, LINE("c", "a", "4294967297", "b") LINE("c", "a", "1", "a")
                                    LINE("c", "a", "4294967297", "c")));
    has_texts(&log, "abc");
    chat_log_clear(&log);
    /* Newest first: within a stamp too. */
    assert_true(read_text(&log, LINE("c", "a", "101", "e") LINE("c", "a", "100", "d")
                                    LINE("c", "a", "100", "c") LINE("c", "b", "50", "b")
                                        LINE("c", "b", "50", "a")));
    has_texts(&log, "abcde");
    chat_log_clear(&log);

    assert_true(read_text(&log, LINE("a", "a", "9", "") LINE("b", "a", "9", "")
                                    LINE("c", "a", "9", "") LINE("d", "a", "9", "")
                                        LINE("c", "a", "8", "") LINE("b", "a", "8", "")
                                            LINE("d", "a", "8", "") LINE("c", "a", "7", "")));
    assert_non_null(strstr(notes.text, "5: this message is older"));
    assert_non_null(strstr(notes.text, "0: 4 messages in 3 conversations"));
    chat_log_clear(&log);
}

static void times_that_look_like_seconds_are_said(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(
        read_text(&log, LINE("c", "a", "0", "the first day") LINE("c", "a", "1600000000", "s")));
    assert_int_equal(log.message_count, 2);
    assert_int_equal(log.conversations[0].messages[0].ts_ms, 0);
    assert_non_null(strstr(notes.text, "read as seconds, first in line 2"));
    assert_int_equal(log.messages[1].ts_ms, 1600000000000);
    chat_log_clear(&log);
    assert_true(read_text(&log, LINE("a", "a", "100000000", "") LINE("b", "a", "100000000000", "")
                                    LINE("c", "a", "100000001", "") LINE("d", "a", "1700000060", "")
                                        LINE("e", "a", "1700000060000", "")));
    assert_int_equal(log.message_count, 5);
    assert_string_equal(
        notes.text,
        "0: 2 times are too small for milliseconds and were read as seconds, first in line 3\n");
    chat_log_clear(&log);
}

static void what_a_line_says_besides_is_carried_or_told(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(
        &log,
        "{\"conversation\":\"c\",\"members\":[\"carol\",{\"name\":\"a\",\"read_up_to\":null}],"
        "\"created_at_ms\":7}\n"
        "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":9,\"text\":\"see\",\"type\":\"image\","
        "\"media_url\":\"https://x/y\",\"id\":\"m1\",\"mood\":1}\n"
        "{\"conversation\":\"c\",\"sender\":\"b\",\"ts_ms\":9,\"text_hex\":\"ff00\",\"type\":77}\n"
        "{\"conversation\":\"c\",\"sender\":\"b\",\"ts_ms\":9,\"text\":\"\",\"type\":\"song\"}\n"));
    const struct chat_conversation *conversation = &log.conversations[0];
    assert_int_equal(conversation->message_count, 2);
    assert_int_equal(conversation->created_at_ms, 7);
    assert_int_equal(conversation->messages[0].type, COLUMBA_TYPE_IMAGE);
    assert_string_equal(conversation->messages[0].media_url, "https://x/y");
    assert_int_equal(conversation->messages[1].type, 77);
    assert_int_equal(conversation->messages[1].text_bytes, 2);
    assert_memory_equal(conversation->messages[1].text, "\xff\0", 2);
    assert_int_equal(conversation->member_count, 3);
    assert_string_equal(conversation->members[0].name, "carol");
    assert_false(conversation->members[0].has_marker);
    assert_string_equal(conversation->members[1].name, "a");
    assert_true(conversation->members[1].has_marker);
    assert_true(columba_id_is_zero(&conversation->members[1].marker));
    assert_int_equal(log.bad_lines, 1);
    assert_non_null(strstr(notes.text, "\"mood\" was skipped 1 times, first in line 2"));
    chat_log_clear(&log);
}

static void a_type_is_a_number_from_1_to_255(void **state)
{
    (void)state;
    static const int types[] = {-1, 0, 1, 255, 256, 257};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        struct chat_log log;
        char text[256];
        snprintf(
            text, sizeof(text),
            "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text\":\"x\"}\n"
            "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":2,\"text\":\"y\",\"type\":%d}\n",
            types[i]);
        assert_true(read_text(&log, text));
        assert_int_equal(log.bad_lines, types[i] != 1 && types[i] != 255);
        chat_log_clear(&log);
    }
}

static void a_sender_has_left_only_if_the_members_are_said_to_be_all(void **state)
{
    (void)state;
    static const char *const values[] = {"true", "false", "null"};
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        struct chat_log log;
        char text[256];
        snprintf(text, sizeof(text),
                 "{\"conversation\":\"c\",\"members\":[\"a\"],\"members_are_all\":%s}\n"
                 "{\"conversation\":\"c\",\"sender\":\"b\",\"ts_ms\":1,\"text\":\"x\"}\n",
                 values[i]);
        assert_true(read_text(&log, text));
        assert_int_equal(log.conversations[0].member_count, 2);
        assert_false(log.conversations[0].members[0].has_left);
        assert_int_equal(log.conversations[0].members[1].has_left, i == 0);
        chat_log_clear(&log);
    }
}

/* An id of Columba's stays; another one takes part in the id that is made. */
static void ids_of_an_export_stay(void **state)
{
    (void)state;
    struct chat_log log;
    char line[256];
    char id_text[COLUMBA_ID_TEXT_BYTES];
    struct columba_id id = columba_message_id_make(1234, 77, "a");
    columba_id_to_text(&id, id_text);
    snprintf(line, sizeof(line),
             "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":9,\"text\":\"x\",\"id\":\"%s\"}\n"
             "{\"conversation\":\"c\",\"sender\":\"b\",\"ts_ms\":9,\"text\":\"x\",\"id\":\"%s\"}\n",
             id_text, id_text);
    assert_true(read_text(&log, line));
    const struct chat_message *messages = log.conversations[0].messages;
    assert_int_equal(log.message_count, 2);
    assert_string_equal(messages[1].sender, "a");
    assert_memory_equal(&messages[1].id, &id, sizeof(id));
    assert_true(messages[1].has_own_id);
    assert_false(messages[0].has_own_id); /* it was not made for b */
    chat_log_clear(&log);
}

static void names_are_in_one_form(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(&log, LINE("Cafe\xcc\x81", "zoe\xcc\x88", "1", "x")
                                    LINE("Caf\xc3\xa9", "zo\xc3\xab", "2", "y")
                                        LINE("c", "a\\u202eb", "3", "z")));
    assert_int_equal(log.conversation_count, 1);
    assert_string_equal(log.conversations[0].name, "Caf\xc3\xa9");
    assert_int_equal(log.conversations[0].member_count, 1);
    assert_int_equal(log.bad_lines, 1);
    assert_int_equal(said.lines[0], 3);
    chat_log_clear(&log);
}

static void bad_lines_are_named_and_the_rest_goes_on(void **state)
{
    (void)state;
    struct chat_log log;
    assert_true(read_text(
        &log,
        LINE("c", "a", "1",
             "good") "not json\n"
                     "[1]\n"
                     "\n" LINE("c", "", "1", "no sender") LINE("c", "a", "\"x\"", "time is text")
                         LINE("c", "a", "1700000060001",
                              "future") "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1}"
                                        "\n" LINE("c", "a\\u0000b", "1", "name with NUL")
                                            LINE("c", "a", "-1",
                                                 "before time") "{\"conversation\":\"c\""));
    static const uint64_t expected[] = {2, 3, 5, 6, 7, 8, 9, 10, 11};
    assert_int_equal(log.message_count, 1);
    assert_int_equal(log.bad_lines, 9);
    assert_int_equal(said.count, 9);
    assert_memory_equal(said.lines, expected, sizeof(expected));
    assert_non_null(strstr(said.texts[0], "not JSON"));
    assert_string_equal(said.texts[1], "not a JSON object");
    assert_non_null(strstr(said.texts[4], "future"));
    assert_non_null(strstr(said.texts[5], "\"text\" is missing"));
    chat_log_clear(&log);
}

/* One line whose text has that many bytes, and a good one after it. */
static char *long_line(size_t text_bytes)
{
    static const char head[] = "{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text\":\"";
    static const char tail[] = "\"}\n" LINE("c", "a", "2", "after");
    char *content = malloc(sizeof(head) + text_bytes + sizeof(tail));
    assert_non_null(content);
    strcpy(content, head);
    memset(content + strlen(head), 'x', text_bytes);
    strcpy(content + strlen(head) + text_bytes, tail);
    return content;
}

static void a_text_may_be_as_long_as_a_body_and_no_longer(void **state)
{
    (void)state;
    static const struct {
        size_t bytes;
        uint64_t bad_lines;
    } cases[] = {{COLUMBA_BODY_MAX_BYTES, 0},
                 {COLUMBA_BODY_MAX_BYTES + 1, 1},
                 {LINE_MAX_BYTES + 10, 1},
                 {3 * LINE_MAX_BYTES, 1}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct chat_log log;
        char *content = long_line(cases[i].bytes);
        assert_true(read_text(&log, content));
        assert_int_equal(log.bad_lines, cases[i].bad_lines);
        assert_int_equal(log.messages[log.message_count - 1].line, 2);
        assert_int_equal(log.message_count, 2 - cases[i].bad_lines);
        assert_string_equal(log.messages[log.message_count - 1].text, "after");
        chat_log_clear(&log);
        free(content);
    }
}

/* Reads what printf makes, in which a ` stands for a quotation mark. */
__attribute__((format(printf, 2, 3))) static void read_made(struct chat_log *log,
                                                            const char *format, ...)
{
    char text[4096];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    for (char *at = text; (at = strchr(at, '`')) != NULL;) {
        *at = '"';
    }
    assert_true(read_text(log, text));
}

#define IN_C "`conversation`:`c`,"
#define BY_A IN_C "`sender`:`a`,`ts_ms`:1,"
#define SAYS BY_A "`text`:`x`,"
#define NO_HEX "\"text_hex\" must be an even number of hexadecimal digits"
#define NO_TYPE                                                                                    \
    "\"type\" must be text, image, file, audio, video, system, or a number from 1 to 255"
#define NO_MEMBER "\"members\" is not a list of names, or of objects with name and read_up_to"
#define NO_MEDIUM "a media size or hash without \"media_url\""
#define HASH "`media_hash`:`000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f`"

static void each_bad_line_has_its_reason(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"`sender`:`a`", "\"conversation\" is missing"},
        {"`conversation`:`c`", "\"sender\" is missing"},
        {IN_C "`sender`:true", "\"sender\" is not a string"},
        {IN_C "`members`:[],`sender`:`a`", "\"ts_ms\" is missing"},
        {IN_C "`members`:[],`text`:`x`", "\"sender\" is missing"},
        {IN_C "`members`:[],`ts_ms`:1", "\"sender\" is missing"},
        {IN_C "`sender`:`a`,`ts_ms`:1.5", "\"ts_ms\" is not a whole number"},
        {BY_A "`text_hex`:`abc`", NO_HEX},
        {BY_A "`text_hex`:`g000`", NO_HEX},
        {BY_A "`text_hex`:`0\\u0000`", NO_HEX},
        {SAYS "`type`:true", NO_TYPE},
        {SAYS "`type`:`images`", NO_TYPE},
        {SAYS "`type`:`ima`", NO_TYPE},
        {SAYS "`media_url_hex`:`7`",
         "\"media_url_hex\" must be an even number of hexadecimal digits"},
        {BY_A "`text`:[],`text_hex`:null", "\"text\" is not a string"},
        {IN_C "`members`:[{}]", NO_MEMBER},
        {SAYS "`id`:1.5", "\"id\" must be a string or a whole number"},
        {SAYS "`problem`:`WRONG_KEY`", "the message could not be decrypted when it was exported"},
        {SAYS "`reply_to`:[1]", "\"reply_to\" is not a message id"},
        {SAYS "`media_bytes`:1", NO_MEDIUM},
        {SAYS HASH, NO_MEDIUM},
        {SAYS "`media_url`:`a\\u0000`",
         "the media URL has 2 bytes; it must have at most 2048, and no NUL"},
        {"`text`:1,`text`:2", "not JSON: duplicate object key near '\"text\"' at column 16"},
        {IN_C "`members`:`a`", "\"members\" is not a list"},
        {IN_C "`members`:[true]", NO_MEMBER},
        {IN_C "`members`:[{`name`:`a`,`read_up_to`:`x`}]", NO_MEMBER},
        {IN_C "`members`:[``]", "\"members\" has 0 bytes; it must have 1 to 512"},
        {"`conversation`:``,`members`:[`a`]",
         "\"conversation\" has 0 bytes; it must have 1 to 512"},
        {"`conversation`:`\\n`,`members`:[],`created_at_ms`:1",
         "the name in \"conversation\" contains a control character"},
        {"`conversation`:`\\n`,`sender`:`a`,`ts_ms`:1,`text`:``",
         "the name in \"conversation\" contains a control character"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct chat_log log;
        read_made(&log, "{%s}\n{" SAYS "`id`:null,`type`:null,`encrypted`:true}\n", rows[i][0]);
        assert_string_equal(said.texts[0], rows[i][1]);
        assert_true(said.count == 1 && said.lines[0] == 1 && log.bad_lines == 1);
        assert_true(log.conversation_count == 1 && log.message_count == 1);
        assert_string_equal(notes.text, "");
        chat_log_clear(&log);
    }
}

static void a_reply_by_an_id_of_the_file_is_linked_to_that_message(void **state)
{
    (void)state;
    struct chat_log log;
    read_made(&log, "{" SAYS "`id`:`1`,`reply_to`:null}\n{" SAYS "`reply_to`:`1`}\n{" SAYS
                    "`reply_to`:1}\n");
    assert_true(log.message_count == 3 && log.bad_lines == 0);
    for (size_t i = 1; i < 3; i++) {
        assert_memory_equal(&log.messages[i].envelope->reply_to, &log.messages[0].id, 16);
    }
    assert_string_equal(notes.text, "");
    chat_log_clear(&log);
}

static void names_urls_and_lifetimes_have_their_limits(void **state)
{
    (void)state;
    for (int over = 0; over < 2; over++) {
        struct chat_log log;
        read_made(&log,
                  "{`conversation`:`%0*d`,`members`:[`a`]}\n{" SAYS "`media_url`:`%0*d`}\n"
                  "{" IN_C "`sender`:`a`,`text`:``,`lifetime_s`:5000000,`ts_ms`:%llu}\n",
                  COLUMBA_NAME_MAX_BYTES + over, 0, COLUMBA_MEDIA_URL_MAX_BYTES + over, 0,
                  (unsigned long long)NOW_MS - 4999999999 - (unsigned)over);
        assert_int_equal(log.bad_lines, over ? 2 : 0);
        assert_int_equal(log.message_count, over ? 0 : 2);
        assert_true(!over || strstr(said.texts[0], "has 513 bytes; it must have 1 to 512"));
        chat_log_clear(&log);
    }
}

/* Else a file that is imported again, by a later version, is there twice. */
static void ids_are_the_same_in_every_version(void **state)
{
    (void)state;
    struct chat_log log;
    static const char *const ids[] = {
        "00000000-0001-7800-8028-809af08e3308", "00000000-0001-7801-803e-1b3fb4921819",
        "00000000-0001-7802-8029-dd8a3ff2675d", "00000000-0002-7800-803e-1b3fe6a569b0"};
    read_made(&log,
              "{" SAYS "`type`:1}\n{" SAYS "`id`:7}\n{" IN_C "`sender`:`b`,`ts_ms`:1,`text`:``}\n"
              "{" IN_C "`sender`:`a`,`ts_ms`:2,`text_hex`:`19af`,`id`:`7`}\n");
    for (size_t i = 0; i < 4; i++) {
        char id[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&log.messages[i].id, id);
        assert_string_equal(id, ids[i]);
        assert_int_equal(log.messages[i].has_foreign_id, i % 2);
    }
    assert_string_equal(log.messages[3].text, "\x19\xaf");
    chat_log_clear(&log);
}

static void many_messages_of_one_time_move_closer_and_many_names_stay_apart(void **state)
{
    (void)state;
    enum { MANY = 1100 };
    struct chat_log log;
    FILE *file = fopen(path, "w");
    for (int i = 0; i < 2 * MANY + 4; i++) {
        fprintf(file, LINE("c", "u%d", "%d", ""), i % MANY, 1 + (i > 1) + (i > 2 * MANY + 1));
    }
    assert_int_equal(fclose(file), 0);
    assert_true(read_path(&log, path));
    assert_int_equal(log.conversations[0].member_count, MANY);
    assert_int_equal(log.conversations[0].members[MANY - 1].number, MANY - 1);
    assert_int_equal(log.messages[1].place, CHAT_PLACE_FIRST + 256);
    assert_int_equal(log.messages[3].place, CHAT_PLACE_FIRST + 14); /* in a sixteenth */
    assert_int_equal(log.messages[2 * MANY + 3].place, CHAT_PLACE_FIRST + 256);
    assert_int_equal(chat_place_step(CHAT_PLACE_FIRST), 1);
    chat_log_clear(&log);
}

static void of_all_that_is_said_of_a_conversation_the_most_holds(void **state)
{
    (void)state;
    struct chat_log log;
    char id[COLUMBA_ID_TEXT_BYTES];
    const struct columba_id marker = columba_message_id_make(1, 77, "a");
    columba_id_to_text(&marker, id);
    read_made(
        &log,
        "{`conversation`:`b`,`sender`:`z`,`ts_ms`:1,`text`:``,`created_at_ms`:3,`members_are_all`:"
        "true}\n"
        "{" SAYS "`id`:`%s`,`created_at_ms`:4}\n{" SAYS "`id`:`%s`,`created_at_ms`:-1}\n"
        "{" IN_C "`members`:[`b`,`a`,{`name`:`b`,`read_up_to`:`%s`},`b`],`members_are_all`:true}\n"
        "{" IN_C "`members`:[],`created_at_ms`:5}\n{" IN_C "`members`:[],`created_at_ms`:-1}\n",
        id, id, id);
    const struct chat_conversation *b = &log.conversations[0], *c = &log.conversations[1];
    assert_true(b->created_at_ms == 3 && !b->members_are_all && !b->members[0].has_left);
    assert_true(b->owner == NULL && c->owner == c->members[1].name);
    assert_true(c->created_at_ms == 5 && c->members_are_all && c->member_count == 2);
    assert_true(!c->members[0].has_left && !c->members[0].has_marker && c->members[1].has_marker);
    assert_memory_equal(&c->members[1].marker, &marker, sizeof(marker));
    assert_true(log.message_count == 2 && c->message_count == 1 && !c->messages[0].has_foreign_id);
    assert_true(said.count == 1 && said.lines[0] == 3);
    assert_string_equal(said.texts[0], "duplicate of the id in line 2");
    chat_log_clear(&log);
}

static void of_many_kinds_that_are_left_out_the_last_are_told_together(void **state)
{
    (void)state;
    struct chat_log log;
    char keys[1024] = "";
    for (int i = 0; i < 18; i++) {
        sprintf(keys + strlen(keys), ",`%040d`:1", i);
    }
    read_made(&log, "{" SAYS "`id`:1%s}\n{" SAYS "`%040d`:1}\n", keys, 14);
    assert_non_null(strstr(notes.text, "014\" was skipped 2 times, first in line 1\n"
                                       "0: other content was skipped 3 times, first in line 1\n"));
    chat_log_clear(&log);
}

static void a_message_is_told_from_a_stored_one_by_any_of_its_parts(void **state)
{
    (void)state;
    static const char *const told[] = {NULL,
                                       "why",
                                       NULL,
                                       "deleted since",
                                       "another sender",
                                       "another time",
                                       "another text",
                                       "another text",
                                       "another type",
                                       "another media URL",
                                       "another reply, mention, lifetime or medium"};
    struct chat_log log;
    uint8_t hash[COLUMBA_MEDIA_HASH_BYTES];
    for (uint8_t i = 0; i < sizeof(hash); i++) {
        hash[i] = i;
    }
    const struct columba_id bob = columba_user_id("bob");
    const struct columba_envelope envelope = {
        .mentions = &bob, .mention_count = 1, .media_hash = hash};
    read_made(&log, "{" BY_A "`text`:`xy`,`media_url`:`u`,`mentions`:[`bob`]," HASH "}\n{" SAYS
                    "`mentions`:[`eve`]}\n");
    for (size_t i = 0; i < sizeof(told) / sizeof(told[0]); i++) {
        const struct columba_message got = {
            .problem = i == 1 || i == 2 ? COLUMBA_ERROR_WRONG_KEY : COLUMBA_ERROR_OK,
            .problem_text = i == 1 ? "why" : "",
            .is_deleted = i == 3,
            .from = i == 4 ? "ab" : "a",
            .created_at_ms = i == 5 ? 2 : 1,
            .body = i == 6 ? "xz" : "xy",
            .body_bytes = i == 7 ? 3 : 2,
            .type = i == 8 ? COLUMBA_TYPE_FILE : COLUMBA_TYPE_TEXT,
            .media_url = i == 9 ? "" : "u",
            .envelope = i == 10 ? &(struct columba_envelope){.lifetime_s = 0} : &envelope};
        const char *what = chat_message_difference(&log.messages[0], &got);
        const char *expected = i == 2 ? columba_error_text(got.problem) : told[i];
        assert_string_equal(what ? what : "", expected ? expected : "");
    }
    chat_log_clear(&log);
}

static void all_that_an_export_writes_is_read_without_a_remark(void **state)
{
    (void)state;
    struct chat_log log;
    read_made(&log,
              "{" IN_C
              "`members`:[`b`,true,`a`],`members_are_all`:true,`created_at_ms`:1}\r\n \t\r\n"
              "{" IN_C "`sender`:`a`,`ts_ms`:%llu,`text`:`a\\u0000b`,`type`:`secure`,`media_url`:`"
              "v`,`media_url_hex`:`75`,`media_bytes`:1," HASH
              ",`mentions`:[],`mentions_everybody`:true,`lifetime_s`:9,`reply_to`:" ID_ENDING(
                  "1") ",`id`:`%036d`,`texts`:1,`tex`:1}",
              (unsigned long long)NOW_MS, 1);
    const struct chat_message *message = &log.messages[0];
    assert_string_equal(notes.text, "0: \"texts\" was skipped 1 times, first in line 3\n"
                                    "0: \"tex\" was skipped 1 times, first in line 3\n");
    assert_true(log.bad_lines == 1 && !log.conversations[0].members[1].has_left);
    assert_true(message->text_bytes == 3 && message->type == COLUMBA_TYPE_SECURE);
    assert_true(message->has_foreign_id && !message->has_own_id);
    assert_string_equal(message->media_url, "u");
    chat_log_clear(&log);
}

static void the_time_in_an_id_decides_whether_it_is_ahead_or_over(void **state)
{
    (void)state;
    struct chat_log log;
    char ids[2][COLUMBA_ID_TEXT_BYTES];
    for (size_t i = 0; i < 2; i++) {
        const struct columba_id id =
            columba_message_id_make(i ? 1 : NOW_MS + 60001, (UINT64_C(1) << 42) - 1, "a");
        columba_id_to_text(&id, ids[i]);
    }
    read_made(&log,
              "{" SAYS "`id`:`%s`}\n{" IN_C
              "`sender`:`a`,`text`:``,`lifetime_s`:9,`id`:`%s`,`ts_ms`:%llu}",
              ids[0], ids[1], (unsigned long long)NOW_MS);
    assert_true(log.message_count == 0 && strstr(notes.text, "expired message"));
    assert_non_null(strstr(said.texts[0], "1700000060001 is in the future"));
    chat_log_clear(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_message_says_beside_its_text_is_read),
        cmocka_unit_test(an_envelope_is_written_as_it_was_read_and_is_the_same_as_no_other),
        cmocka_unit_test(of_an_envelope_that_is_none_the_wrong_member_is_named),
        cmocka_unit_test(a_lifetime_is_a_number_of_one_unit_from_a_second_to_ten_years),
        cmocka_unit_test(lines_are_grouped_by_conversation_in_the_order_of_the_file),
        cmocka_unit_test(lines_of_one_stamp_keep_the_order_of_the_file),
        cmocka_unit_test(what_is_out_of_order_is_sorted_and_said),
        cmocka_unit_test(times_that_look_like_seconds_are_said),
        cmocka_unit_test(what_a_line_says_besides_is_carried_or_told),
        cmocka_unit_test(a_type_is_a_number_from_1_to_255),
        cmocka_unit_test(a_sender_has_left_only_if_the_members_are_said_to_be_all),
        cmocka_unit_test(ids_of_an_export_stay),
        cmocka_unit_test(names_are_in_one_form),
        cmocka_unit_test(bad_lines_are_named_and_the_rest_goes_on),
        cmocka_unit_test(a_text_may_be_as_long_as_a_body_and_no_longer),
        cmocka_unit_test(each_bad_line_has_its_reason),
        cmocka_unit_test(a_reply_by_an_id_of_the_file_is_linked_to_that_message),
        cmocka_unit_test(names_urls_and_lifetimes_have_their_limits),
        cmocka_unit_test(ids_are_the_same_in_every_version),
        cmocka_unit_test(many_messages_of_one_time_move_closer_and_many_names_stay_apart),
        cmocka_unit_test(of_all_that_is_said_of_a_conversation_the_most_holds),
        cmocka_unit_test(of_many_kinds_that_are_left_out_the_last_are_told_together),
        cmocka_unit_test(a_message_is_told_from_a_stored_one_by_any_of_its_parts),
        cmocka_unit_test(all_that_an_export_writes_is_read_without_a_remark),
        cmocka_unit_test(the_time_in_an_id_decides_whether_it_is_ahead_or_over),
    };
    return cmocka_run_group_tests(tests, make_path, remove_path) + chat_log_bytes_tests();
}
