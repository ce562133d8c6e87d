/*
 * Part of test_chat_formats: logs that are made here at random, or large, and are read back.
 */
#include "chat_files.h"

#include <zlib.h>

#include "base/random.h"

static char content[400000];
static size_t used;

__attribute__((format(printf, 1, 2))) static void put(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    used += (size_t)vsnprintf(content + used, sizeof(content) - used, format, arguments);
    va_end(arguments);
    assert_true(used < sizeof(content));
}

static void read_put(const char *format)
{
    used = 0;
    write_file("log", content);
    if (!read_log(format, "log", (struct chat_log_options){.timezone = "given"})) {
        fail_msg("%s%.200s", said, content);
    }
}

static void put_time(const char *form, time_t seconds)
{
    used += strftime(content + used, sizeof(content) - used, form, localtime(&seconds));
}

/* From `first` on, `step` and up to as much again apart. */
static void times_come_back(const char *const form[4], time_t first, uint32_t step)
{
    time_t times[60];
    struct random random;
    random_init(&random, (uint64_t)first);
    put_time(form[1], first);
    for (size_t i = 0; i < 60; i++) {
        times[i] = i == 0 ? first : times[i - 1] + step + random_below(&random, step);
        put("%s", i > 0 && form[3][0] ? "," : "");
        put_time(form[2], times[i]);
    }
    put("%s", form[3]);
    read_put(form[0]);
    assert_true(chat.message_count == 60 && !was_said("order"));
    for (size_t i = 0; i < 60; i++) {
        assert_int_equal(chat.messages[i].ts_ms, times[i] * 1000);
    }
}

static void any_local_time_comes_back_as_the_moment_that_it_was(void **state)
{
    (void)state;
    static const char *const forms[][4] = {
        {"irc", "--- Log opened %a %b %d %T %Y\n", "%T <a> x\n", ""},
        {"irc", "**** BEGIN LOGGING AT %c\n", "%b %e %T <a> x\n", ""},
        {"irc", "", "--- Day changed %a %b %d %Y\n[%T] <a> x\n", ""},
        {"irc", "", "%F %T\ta\tx\n", ""},
        {"whatsapp", "", "%b %-d, %Y, %-I:%M:%S %p - a: x\n", ""},
        {"whatsapp", "", "[%d.%m.%Y, %T] a: x\n", ""},
        {"telegram", "{`messages`:[", "{`from`:`a`,`date`:`%FT%T`}", "]}"}};
    /* Each with a moment at which its clocks were set back; the last by half an hour. */
    static const struct {
        const char *name;
        time_t set_back;
    } zones[] = {{"America/New_York", 1699164000},
                 {"Europe/London", 1698541200},
                 {"Australia/Lord_Howe", 1712415600}};
    for (size_t z = 0; z < 3; z++) {
        setenv("TZ", zones[z].name, 1);
        tzset();
        for (size_t f = 0; f < sizeof(forms) / sizeof(forms[0]); f++) {
            times_come_back(forms[f], zones[z].set_back - 9000, 200);
            times_come_back(forms[f], z ? 1677000000 : 1708500000, 20000); /* February's end */
            times_come_back(forms[f], 1703000000, f == 0 ? 20000 : 500000);
        }
    }
    setenv("TZ", "UTC", 1);
    tzset();
}

enum { TALKS = 300, LINES = 1500 };
static struct line {
    unsigned talk, sender;
    uint64_t ts_ms;
} lines[LINES];

/* It names u(300 - c), who owns it, and u0, who has read nothing. */
static void members_are_right(const struct chat_conversation *in, unsigned c)
{
    bool is_member[TALKS + 1] = {true};
    is_member[TALKS - c] = true;
    for (size_t i = 0; i < LINES; i++) {
        is_member[lines[i].sender] |= lines[i].talk == c;
    }
    for (size_t i = 0; i < in->member_count; i++) {
        const struct chat_member *member = &in->members[i];
        const unsigned user = (unsigned)atoi(member->name + 1);
        assert_true(is_member[user] && (i == 0 || member[-1].number < member->number));
        assert_ptr_equal(chat.senders.names[member->number], member->name);
        assert_int_equal(member->has_left, c % 2 && user != 0 && user != TALKS - c);
        assert_int_equal(member->has_marker, user == 0);
        assert_int_equal(member->name == in->owner, user == TALKS - c);
        is_member[user] = false;
    }
    assert_null(memchr(is_member, true, sizeof(is_member)));
}

static void of_many_conversations_each_has_its_own_messages_members_and_age(void **state)
{
    (void)state;
    struct random random;
    size_t count = 0;
    random_init(&random, 1);
    for (unsigned i = 0; i < LINES; i++) { /* times rise in each at first, then go any way */
        const uint64_t age = i < 2 * TALKS ? 2 - i / TALKS : random_below(&random, 4);
        lines[i] = (struct line){i < 2 * TALKS ? i % TALKS : random_below(&random, TALKS),
                                 random_below(&random, i % 3 ? TALKS : 3), NOW_MS - (age << 32)};
        put("{`conversation`:`c%u`,`sender`:`u%u`,`ts_ms`:%" PRIu64 ",`text`:`%u`}\n",
            lines[i].talk, lines[i].sender, lines[i].ts_ms, i);
    }
    for (unsigned c = TALKS; c-- > 0;) {
        put("{`conversation`:`c%u`,`members`:[{`name`:`u%u`},{`name`:`u0`,`read_up_to`:null}],"
            "`members_are_all`:%s,`created_at_ms`:%" PRIu64 "}\n",
            c, TALKS - c, c % 2 ? "true" : "1", NOW_MS - c);
    }
    read_put("jsonl");
    assert_int_equal(chat.conversation_count, TALKS);
    for (unsigned c = 0; c < TALKS; c++) {
        const struct chat_conversation *in = &chat.conversations[c];
        assert_true(atoi(in->name + 1) == (int)c && in->created_at_ms == NOW_MS - c);
        members_are_right(in, c);
        for (size_t i = 0; i < in->message_count; i++, count++) {
            const struct chat_message *one = &in->messages[i];
            const struct line *line = &lines[one->line - 1];
            const bool is_next = i > 0 && one[-1].ts_ms == one->ts_ms;
            assert_true(line == &lines[atoi(one->text)] && line->talk == c &&
                        line->ts_ms == one->ts_ms);
            assert_int_equal(atoi(one->sender + 1), line->sender);
            assert_true(i == 0 ||
                        (is_next ? one[-1].line < one->line : one[-1].ts_ms < one->ts_ms));
            assert_int_equal(one->place, is_next ? one[-1].place + 256 : CHAT_PLACE_FIRST);
            assert_int_equal(chat_id_bits(&one->id),
                             (uint64_t)one->place << CHAT_HASH_BITS | one->hash);
        }
    }
    assert_int_equal(count, LINES);
}

static void a_log_that_runs_backwards_is_turned_round_whatever_its_length(void **state)
{
    (void)state;
    for (unsigned count = 3; count < 9; count++) {
        for (unsigned i = count; i-- > 0;) {
            put("{`conversation`:`c`,`sender`:`a`,`ts_ms`:%d,`text`:``}\n", i > 0);
        }
        read_put("jsonl");
        for (unsigned i = 0; i < count; i++) {
            assert_int_equal(chat.messages[i].line, count - i);
        }
    }
}

static void any_bytes_come_through_hexadecimal_digits_and_a_large_compressed_file(void **state)
{
    (void)state;
    static uint8_t bytes[3][60000];
    char path[512];
    struct random random;
    random_init(&random, 1);
    for (size_t line = 0; line < 3; line++) {
        put("{\"conversation\":\"c\",\"sender\":\"a\",\"ts_ms\":1,\"text\":\"no\",\"text_hex\":\"");
        for (size_t i = 0; i < sizeof(bytes[0]); i++) {
            bytes[line][i] = (uint8_t)random_below(&random, 256);
            content[used++] = "0123456789abcdef"[bytes[line][i] / 16];
            content[used++] = "0123456789abcdef"[bytes[line][i] % 16];
        }
        put("\"}\n");
    }
    snprintf(path, sizeof(path), "%s/packed", folder);
    gzFile file = gzopen(path, "wb1h");
    assert_true(gzputs(file, content) > 0 && gzclose(file) == Z_OK);
    used = 0;
    assert_true(read_log("jsonl", "packed", (struct chat_log_options){0}) &&
                chat.message_count == 3);
    for (size_t line = 0; line < 3; line++) {
        assert_int_equal(chat.messages[line].text_bytes, sizeof(bytes[0]));
        assert_memory_equal(chat.messages[line].text, bytes[line], sizeof(bytes[0]));
    }
    file = gzopen(path, "abT");
    assert_true(gzwrite(file, content, 300000) > 0 && gzclose(file) == Z_OK);
    assert_false(read_log("jsonl", "packed", (struct chat_log_options){0}));
    assert_true(was_said("f 0 the bytes after the end"));
}

static void names_and_paths_may_be_long_in_every_format(void **state)
{
    (void)state;
    char path[400];
    put("2024-5-1 0:00 - %0509d: x", 1);
    read_put("whatsapp");
    assert_int_equal(strlen(chat.messages[0].sender), 509);
    put("{`name`:`%0401d`,`id`:-1001234567890123,`messages`:[{`date_unixtime`:`1`,`from`:`%0400d`,"
        "`from_id`:`%0100d`},{`date_unixtime`:`2`,`from_id`:5000000000},{`date_unixtime`:`3`,`from`"
        ":`%0500d`}]}",
        1, 2, 3, 4);
    read_put("telegram");
    assert_string_equal(chat.conversations[0].name + 399, "0 (-1001234567890123)");
    assert_string_equal(chat.messages[0].sender + 500, "03)");
    assert_string_equal(chat.messages[1].sender, "user5000000000");
    assert_string_equal(chat.messages[2].sender + 499, "4");
    snprintf(path, sizeof(path), "%0250d/users.json", 1);
    snprintf(content, sizeof(content), "[{`id`:`U`,`name`:`%0500d`}]", 2);
    write_file(path, content);
    strcpy(path + 251, "channels.json");
    write_file(path, "[{`name`:`idle`,`members`:[`U`]}]");
    sprintf(path + 251, "%0100d/1.json", 3);
    write_file(path, "[{`ts`:`1`,`user`:`U`,`text`:`<@U>`}]");
    path[250] = '\0';
    assert_true(read_log("slack", path, (struct chat_log_options){0}) && !said[0]);
    assert_string_equal(chat.conversations[1].name + 99, "3");
    assert_true(chat.messages[0].text_bytes == 501 && !chat.conversations[0].members->has_marker);
    assert_ptr_equal(chat.conversations[0].owner, chat.messages[0].sender);
    strcat(path, ".log");
    read_text("irc", path, "2024-05-01 00:00 <a> x");
    assert_string_equal(chat.conversations[0].name + 249, "1");
}

static void a_number_that_was_its_id_counts_with_all_its_digits(void **state)
{
    (void)state;
    put("{`messages`:[{`id`:-9007199254740993001,`date_unixtime`:`1`,`from`:`ann`}]}");
    read_put("telegram");
    const uint32_t hash = chat.messages[0].hash;
    static const char *const rows[][2] = {{"ann", "-9007199254740993001"},
                                          {"ann", "`-9007199254740993001`"},
                                          {"ann", "-9007199254740993002"},
                                          {"anne", "-9007199254740993001"}};
    for (size_t i = 0; i < 4; i++) {
        put("{`conversation`:`c`,`sender`:`%s`,`ts_ms`:1,`text`:``,`id`:%s}", rows[i][0],
            rows[i][1]);
        read_put("jsonl");
        assert_int_equal(chat.messages[0].hash == hash, i < 2);
    }
}

static const char *outcome_of(const char *format, const char *text)
{
    put("%s", text);
    read_put(format);
    return outcome();
}

#define BY_A "{`conversation`:`log`,`sender`:`a`,`ts_ms`:" MAY_1 "000,"

/* Lines, messages that were taken and bad lines all have different numbers here. */
static void what_is_said_names_its_own_line_and_nothing_stays_of_the_line_before(void **state)
{
    (void)state;
    assert_string_equal(
        outcome_of(
            "irc",
            "\n\n2024-05-01 00:00 * abc waves\n00:01\t+b\tx y\n00:02\t *\t@c has left\n*** x\n"
            "00:03 <d> é\n00:04 <d> a longer é one\n00:05 -@e:#f- \n00:06\tg h\tx\n"
            "00:07 <\x01> x\n\b\n2024-02-30 00:08 <a> x\n2024-05-01T00:09Z <a> a > b\r\n(00:10Z) "
            "<a>\t\tx"),
        "00:00:00 abc: /me waves|"
        "00:01:00 b: x y|"
        "00:02:00 c: /me has left|"
        "00:03:00 d: é|"
        "00:04:00 d: a longer é one|"
        "00:05:00 e: |"
        "00:09:00 a: a > b|"
        "00:10:00 a: \tx|"
        "b 11 the name in `sender` contains a control character\n"
        "b 12 longer than 2 MiB, too long for a message\n"
        "b 13 invalid date\n"
        "n 0 an event (a join, a part, a mode) was skipped 2 times, first in line 6\n");
    assert_string_equal(
        outcome_of(
            "whatsapp",
            "\r\n\u200e\nx\n1/5/24 0:00 - a: PTT-1.opus (x)\nand\n1/5/24 0:01 - b: x <y>\n"
            "13/5/24 0:02 - c left\nfor good\n13/13/24 0:03 - a: x\n"
            "1/5/24 0:05:06 am - a:  x\n1/5/24 0:07 - : x\n1/5/24 0:08 - a `b` `c: d` e\n"
            "1/5/24 0:09 - a: <attached: >\n1/5/24 0:10 - a: VID-. (x)\n13/5/99 0:11 - a: x"),
        "00:00:00 a: PTT-1.opus (x)\n"
        "and {audio PTT-1.opus}|00:01:00 b: x <y>|00:05:06 a:  x|00:09:00 a: <attached: > {file "
        "-}|00:10:00 a: VID-. (x) {file VID-.}|b 3 not the start of a WhatsApp message\n"
        "b 9 invalid date\n"
        "b 15 the time 4082314260000 is in the future (milliseconds are expected)\n"
        "n 0 a WhatsApp system line was skipped 3 times, first in line 7\n");
}

static void so_it_is_with_the_messages_of_telegram_and_slack(void **state)
{
    (void)state;
    assert_string_equal(
        outcome_of(
            "telegram",
            "{`name`:`all`,`id`:9,`chats`:{`list`:[{`name`:`x`,`names`:`y`,`id`:1,`ids`:2,`"
            "messages`:[1,2,"
            "{`date_unixtime`:`" MAY_1 "`,`from`:`a`,`text`:[`long `,`one`],`photo`:`p`}]},"
            "{`type`:`saved_messages`,`name`:`mine`,`messages_count`:3,`messages`:["
            "{`date_unixtime`:`" MAY_1 "`,`type`:`services`,`from`:`b`,`actor`:`c`,`poll`:null},3,"
            "{`date_unixtime`:`" MAY_1 "`,`from`:`b`,`file`:`f.png`,`media_type`:`voice_message`},"
            "{`date_unixtime`:`" MAY_1 "`,`from`:`b`,`photo`:`(not here)`,`text`:`x`,`poll`:1},"
            "{`date_unixtime`:`4294967297`,`from`:`b`},{`date_unixtime`:`1`}],`chats`:1}]}}"),
        "[x (1)] 00:00:00 a: long one {image p}|"
        "[mine] 00:00:00 b: |"
        "00:00:00 b:  {audio f.png}|"
        "00:00:00 b: x {image -}|"
        "b 1 not a message with a date\n"
        "b 2 not a message with a date\n"
        "b 5 not a message with a date\n"
        "b 8 the time 4294967297000 is in the future (milliseconds are expected)\n"
        "b 9 `sender` has 0 bytes; it must have 1 to 512\n"
        "n 0 `poll` was skipped 2 times, first in message 4\n");
    assert_string_equal(
        outcome_of("slack",
                   "[{`ts`:`4294967297`},{`ts`:`" MAY_1
                   ".9999`,`text`:`a > b <#C|> <!a|b@> &lt;u&gt;`,"
                   "`files`:[{`name`:`a.png`,`url_private`:`u.mp4`}],`file`:{`permalink`:`p`}},"
                   "{`ts`:`1714521601.`,`subtype`:`bot_messages`,`reactions`:0,`thread_ts`:`1`},"
                   "{`ts`:`1714521602,5`,`user`:``,`username`:`n`,`files`:[{},{`permalink`:`p`}]},"
                   "{`ts`:`1714521603`,`text`:`<uv|u>`,`files`:[]},{`ts`:`1000000`}]"),
        "1970-01-12 13:46:40 slack: |00:00:00.999 slack: a > b #C @b@ <u> {image u.mp4}|00:00:01 "
        "slack:  {system -}|00:00:02 n: |00:00:03 slack: u (uv)|b 1 the time 4294967297000 is in "
        "the future (milliseconds are expected)\n"
        "n 0 `reactions` was skipped 1 times, first in message 3\n"
        "n 0 a second file of a message was skipped 1 times, first in message 4\n"
        "n 0 " NO_PARENT " was skipped 1 times, first in message 3\n"
        "n 6 this message is older than an earlier one in its conversation\n"
        "n 0 1 messages in 1 conversations were out of time order and have been sorted (--sort "
        "hides this note)\n");
}

static void so_it_is_with_json_lines(void **state)
{
    (void)state;
    assert_string_equal(
        outcome_of(
            "jsonl",
            "\n{\n" BY_A "`text`:`x`,`type`:`system`,`media_url`:`u`,`members`:[`b`]}\n" BY_A
            "`text`:`y`,`members`:1,`media_url`:null,`media_url_hex`:null,`type`:null}\n" BY_A
            "`text`:`z`,`media_url`:``,`type`:`text`,`b`:1,`a`:1}\n" BY_A
            "`text`:`x`,`lifetime_s`:1}\n" BY_A "`text`:`x`,`media_bytes`:1,`lifetime_s`:0}\n" BY_A
            "`text_hex`:`00fg`}\n" BY_A "`text`:`x`,`reply_to`:true,`mentions`:1}\n" BY_A
            "`text`:`x`,`type`:4294967297}\n" BY_A "`text`:`x`} x\n" BY_A
            "`text_hex`:``,`id`:``,`a`:1}\n"
            "{`conversation`:`e\\u0301\\n`,`members`:[`a`]}\n{`conversation`:`log`,`members`:[`\\n`"
            "]}\n" BY_A "`text`:`x`,`media_url`:`u`,`media_bytes`:1.5}\n{`conversation`:true}"),
        "00:00:00 a: x {system u}|"
        "00:00:00 a: y|"
        "00:00:00 a: z|"
        "00:00:00 a: |"
        "b 2 not JSON: string or '}' expected near end of file at column 1\n"
        "b 4 `members` is not a list\n"
        "b 7 `lifetime_s` must be a number of seconds, up to ten years\n"
        "b 8 `text_hex` must be an even number of hexadecimal digits\n"
        "b 9 `reply_to` is not a message id\n"
        "b 10 `type` must be text, image, file, audio, video, system, or a number from 1 to "
        "255\n"
        "b 11 not JSON: end of file expected near 'x' at column 70\n"
        "b 13 the name in `conversation` contains a control character\n"
        "b 14 the name in `members` contains a control character\n"
        "b 15 `media_bytes` is not a valid size\n"
        "b 16 `conversation` is not a string\n"
        "n 0 `b` was skipped 1 times, first in line 5\n"
        "n 0 `a` was skipped 2 times, first in line 5\n"
        "n 0 an expired message was skipped 1 times, first in line 6\n");
}

static void slack_is_read_in_the_order_of_its_names_and_tells_where_it_is_damaged(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 14; i++) {
        char path[32];
        snprintf(path, sizeof(path), "many/%u/%u.json", i < 7 ? 0 : i * 3 % 7, i * 3 % 7);
        snprintf(content, sizeof(content), "[{`ts`:`%u`}]", i * 3 % 7);
        write_file(path, content);
    }
    write_file("many/channels.json", "[{`name`:`0`,`members`:[``,`U`]}]");
    write_file("many/0/.json", "no");
    write_file("many/0/other-json", "no");
    write_file("many/5/7.json", "[{`ts`:`x`}]");
    write_file("many/6/7.json", "[\n\n   x");
    assert_true(read_log("slack", "many", (struct chat_log_options){0}));
    assert_true(chat.bad_lines == 3 && !was_said("order") && was_said(" in line 3\n"));
    assert_true(was_said("b 0 5/7.json: message 13 of") &&
                was_said("b 0 channels.json: \"members\" has 0 bytes"));
    for (int c = 0; c < 7; c++) {
        assert_int_equal(atoi(chat.conversations[c].name), c);
    }
    assert_int_equal(chat.conversations[0].member_count, 2);
    assert_false(read_log("slack", "none.zip", (struct chat_log_options){0}));
    assert_string_equal(said, "f 0 No such file or directory\n");
    assert_false(read_log("slacks", "many", (struct chat_log_options){0}));
    assert_string_equal(said, "f 0 there is no format 'slacks'\n");
}

static void what_is_at_a_limit_is_told_from_what_is_beyond_it(void **state)
{
    (void)state;
    for (int over = 0; over < 2; over++) {
        put("1/1/24 0:00 - a: x\n1/1/24%*s xyz 0:01 - b: y", 145 + over, "");
        read_put("whatsapp");
        assert_int_equal(chat.bad_lines, !over);
        put("[1/1/24 0:00] ga: \u200eEncrypted.\n[1/1/24 0:01] g%c: \u200eCall", 'a' + over);
        read_put("whatsapp");
        assert_int_equal(chat.message_count, over);
        /* In its one form this letter has six bytes. */
        put("{`conversation`:`%0*d\u0958`,`members`:[`a`]}", 506 + over, 0);
        read_put("jsonl");
        assert_true(over ? chat.bad_lines == 1 : strlen(chat.conversations[0].name) == 512);
    }
    put(BY_A "`text`:`%070000d`}", 0);
    read_put("jsonl");
    assert_string_equal(said, "b 1 the text has 70000 bytes; the limit is 65472\n");
    put("{`messages`:[{`date_unixtime`:`1`,`from`:`a`,`text`:[`a\\u0000b`,``,`c`]}]}");
    read_put("telegram");
    assert_memory_equal(chat.messages[0].text, "a\0bc", 5);
    assert_string_equal(outcome_of("whatsapp", "013/5/24 0:00 - a: x"),
                        "2024-05-13 00:00:00 a: x|");
}

static void a_line_that_is_there_again_names_the_first_and_takes_no_other_along(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        char text[COLUMBA_ID_TEXT_BYTES];
        const struct columba_id id = columba_message_id_make(5, i == 0 ? 2 : i == 4 ? 0 : 1, "a");
        columba_id_to_text(&id, text);
        put(BY_A "`text`:`%u`,`id`:`%s`}\n", i % 4 ? 1 : i, text);
    }
    assert_string_equal(outcome_of("jsonl", ""),
                        "00:00:00 a: 4|00:00:00 a: 1|00:00:00 a: 0|"
                        "b 3 duplicate of the id in line 2\nb 4 duplicate of the id in line 2\n");
    assert_int_equal(chat.message_count, 3);
}

int chat_made_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_local_time_comes_back_as_the_moment_that_it_was),
        cmocka_unit_test(of_many_conversations_each_has_its_own_messages_members_and_age),
        cmocka_unit_test(a_log_that_runs_backwards_is_turned_round_whatever_its_length),
        cmocka_unit_test(any_bytes_come_through_hexadecimal_digits_and_a_large_compressed_file),
        cmocka_unit_test(names_and_paths_may_be_long_in_every_format),
        cmocka_unit_test(a_number_that_was_its_id_counts_with_all_its_digits),
        cmocka_unit_test(what_is_said_names_its_own_line_and_nothing_stays_of_the_line_before),
        cmocka_unit_test(so_it_is_with_the_messages_of_telegram_and_slack),
        cmocka_unit_test(so_it_is_with_json_lines),
        cmocka_unit_test(slack_is_read_in_the_order_of_its_names_and_tells_where_it_is_damaged),
        cmocka_unit_test(what_is_at_a_limit_is_told_from_what_is_beyond_it),
        cmocka_unit_test(a_line_that_is_there_again_names_the_first_and_takes_no_other_along),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
