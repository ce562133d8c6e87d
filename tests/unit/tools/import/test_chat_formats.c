/*
 * Chat logs as other programs write them: what is read of each, and what is said about the rest.
 */
#include "base/limits.h"
#include "chat_files.h"

#include <errno.h>

#include "tests/unit/support/call_faults.h"

/* ---- WhatsApp ----------------------------------------------------------------------------------
 */

static void both_kinds_of_whatsapp_files_are_read(void **state)
{
    (void)state;
    read_text("whatsapp", "WhatsApp Chat with Ben.txt",
              "31/12/2023, 23:58 - Messages and calls are end-to-end encrypted.\n"
              "31/12/2023, 23:59 - Ann: first\n"
              "second: line\n"
              "\n"
              "01/01/2024, 00:00 - Ben: IMG-20240101-WA0001.jpg (file attached)\n"
              "01/01/2024, 00:01 - Ben: at 12:30 - ok?\n");
    has(0, "Ben",
        "Ann@1704067140:first\nsecond: line\n|"
        "Ben@1704067200:IMG-20240101-WA0001.jpg (file attached)|Ben@1704067260:at 12:30 - ok?|");
    assert_string_equal(chat.conversations[0].messages[1].media_url, "IMG-20240101-WA0001.jpg");
    assert_int_equal(chat.conversations[0].messages[1].type, COLUMBA_TYPE_IMAGE);
    assert_true(was_said("a WhatsApp system line was skipped 1 times"));

    read_text("whatsapp", "WhatsApp Chat - Cy/_chat.txt",
              "\ufeff[31.12.23, 23:59:01] Ann: one\r\n"
              "\u200e[31.12.23, 23:59:02] \u202a+49 171\u00a0000\u202c: \u200e<attached: "
              "2-AUDIO.opus>\r\n");
    has(0, "Cy", "Ann@1704067141:one|+49 171 000@1704067142:\u200e<attached: 2-AUDIO.opus>|");
    assert_int_equal(chat.conversations[0].messages[1].type, COLUMBA_TYPE_AUDIO);
}

static void the_order_of_day_and_month_follows_from_the_file(void **state)
{
    (void)state;
    read_text("whatsapp", "us.txt",
              "1/2/24, 1:05\u202fPM - Ann: a\n"
              "1/13/24, 12:00 AM - Ann: b\n");
    has(0, "us", "Ann@1704200700:a|Ann@1705104000:b|");
    write_file("us2.txt", "1/2/24, 1:05 p. m. - Ann: a\n");
    assert_false(read_log("whatsapp", "us2.txt", (struct chat_log_options){0}));
    assert_string_equal(said, AMBIGUOUS);
    assert_true(read_log("whatsapp", "us2.txt", (struct chat_log_options){.date_order = DATE_MDY}));
    has(0, "us2", "Ann@1704200700:a|");
    read_text("whatsapp", "eu.txt",
              "30.1.2024, 08:00 - Ann: a\n"
              "1.2.2024, 08:00 - Ann: b\n");
    has(0, "eu", "Ann@1706601600:a|Ann@1706774400:b|");
    read_text("whatsapp", "order.txt", /* only so do the times rise */
              "1/2/2024, 08:00 - Ann: a\n"
              "2/1/2024, 08:00 - Ann: b\n"
              "3/1/2024, 08:00 - Ann: c\n");
    has(0, "order", "Ann@1704182400:a|Ann@1706774400:b|Ann@1709280000:c|");
    read_text("whatsapp", "iso.txt", "[2024-02-01, 08:00:00] Ann: a\n");
    has(0, "iso", "Ann@1706774400:a|");
    read_text("whatsapp", "fi.txt", "[1.2.2024 klo 8.00.05] Ann: a\n");
    has(0, "fi", "Ann@1706774405:a|");
}

#define NO_BEGIN "b 1 not the start of a WhatsApp message\n"

static void stamps_of_whatsapp_are_read_in_all_their_forms_and_no_others(void **state)
{
    (void)state;
    ROWS("whatsapp", "%s a: x\n", {"2024/05/01 23:59:59 -", "23:59:59 a: x|"},
         {" \u200f\u00a0\ufeff[2024.5.1., 1.02] \u200e", "01:02:00 a: x|"},
         {"2024-5-1 11:02 a.m. -", "11:02:00 a: x|"}, {"2024-5-1 12:02am -", "00:02:00 a: x|"},
         {"2024-5-1 11:02 pm -", "23:02:00 a: x|"}, {"2024-5-1 12:02 PM -", "12:02:00 a: x|"},
         {"5/5/26 1:02 -", "2026-05-05 01:02:00 a: x|"},
         {"\u202a2024-5-1 \u202c1:02 -", "01:02:00 a: x|"},
         {"2024-5-1 0:02 pm -", "12:02:00 a: x|"}, {"2024-5-1 1:02]", NO_BEGIN},
         {"2024-5-1 1:02: -", NO_BEGIN}, {"2024\n2024-5-1 1:02 -", "01:02:00 a: x|" NO_BEGIN},
         {"2024-2-30 1:02 - b: y\n2024-5-1 1:02 -", "01:02:00 a: x|b 1 invalid date\n"},
         {"2/1/24 1:02 am - b: y\n1/2/24 1:02 am -",
          "2024-01-02 01:02:00 b: y|2024-02-01 01:02:00 a: x|"},
         {"3/3/24 1:02 - b: y\n4/5/24 1:02 am -", AMBIGUOUS},
         {"3/3/24 1:02 - b: y\n4/4/24 1:02 - c: z\n2024-5-1 1:02 -",
          "2024-03-03 01:02:00 b: y|2024-04-04 01:02:00 c: z|01:02:00 a: x|"},
         {"2024-5-1 13:02 pm -", NO_BEGIN}, {"2024-5-1 1:02 xm -", NO_BEGIN},
         {"2024-5-1 1:02 px -", NO_BEGIN}, {"2024-5-1 24:00 -", NO_BEGIN},
         {"2024-5-1 1:60 -", NO_BEGIN}, {"2024-5-1 1:02:60 -", NO_BEGIN},
         {"2024-5-1 1:02.03 -", NO_BEGIN}, {"2024-5-1 001:02 -", NO_BEGIN},
         {"2024-5-1 1h02 -", NO_BEGIN}, {"2024-5-1 1: -", NO_BEGIN}, {"2024-5-1 :02 -", NO_BEGIN},
         {"2024-5/1 1:02 -", NO_BEGIN}, {"2024_5_1 1:02 -", NO_BEGIN},
         {"[2024-5-1 1:02 -", NO_BEGIN}, {"2024-5-1 1:02 +", NO_BEGIN},
         {"2024-2-30 1:02 -", "b 1 invalid date\n"},
         {"1969-12-31 23:59:59 -", "b 1 the time is before 1970 (-1000 ms) and cannot be stored\n"},
         {"1/2/24 1:02 am - b: y\n3/3/24 1:02 -", AMBIGUOUS},
         {"13/1/24 1:02 am -", "2024-01-13 01:02:00 a: x|"},
         {"\b\n2024-5-1 1:02 -", "01:02:00 a: x|b 1 " TOO_LONG});
}

static void a_message_of_whatsapp_may_be_empty_or_tell_of_a_file(void **state)
{
    (void)state;
    ROWS("whatsapp", "2024-5-1 0:00 - %s\n", {"a:", "00:00:00 a: |"}, {"a: b:", "00:00:00 a: b:|"},
         {"a:\nb", "00:00:00 a: \nb|"}, {"a:b: c", "00:00:00 a:b: c|"},
         {"a: b\r\n c\r\n\r\nd", "00:00:00 a: b\n c\n\nd|"},
         {"a: see <attached: b.png\nc>", "00:00:00 a: see <attached: b.png\nc> {image b.png}|"},
         {"a: IMG-1.jpg\nb (y)", "00:00:00 a: IMG-1.jpg\nb (y)|"}, {"a\xff: x", NOT_UTF8("1")},
         {"a: <attached: b c.MOV> d", "00:00:00 a: <attached: b c.MOV> d {video b c.MOV}|"},
         {"a: \u200eDOC-1.x (y)", "00:00:00 a: \u200eDOC-1.x (y) {file DOC-1.x}|"},
         {"a: <attached b.jpg>", "00:00:00 a: <attached b.jpg>|"},
         {"a: IMG-1.jpg y", "00:00:00 a: IMG-1.jpg y|"},
         {"a: IMG_1.jpg (y)", "00:00:00 a: IMG_1.jpg (y)|"},
         {"a: img-1.jpg (y)", "00:00:00 a: img-1.jpg (y)|"},
         {"a: IMG-1 (y.)", "00:00:00 a: IMG-1 (y.)|"}, {"a: A.B- (y)", "00:00:00 a: A.B- (y)|"});
    assert_true(read_log("whatsapp", "log", (struct chat_log_options){0}));
    assert_true(was_said("the file's times have no zone and are read as UTC"));
}

static void what_whatsapp_says_itself_has_no_sender(void **state)
{
    (void)state;
#define OWN ONCE("a WhatsApp system line", "line")
    ROWS("whatsapp", "2024-5-1 0:00 - %s\n", {"a changed the subject from `x` to `b: c`", OWN},
         {"a hat den Betreff zu „b: c“ geändert", OWN}, {"a a créé le groupe « b: c »", OWN},
         {"a `b` c: `x`", "00:00:00 a `b` c: `x`|"}, {"a 6`: x", "00:00:00 a 6`: x|"},
         {"a: 6`", "00:00:00 a: 6`|"}, {"a “b: c”", OWN}, {"a「b: c」", OWN}, {":", OWN});
    ROWS("whatsapp", "%s\n",
         {"[2024-5-1 0:00] g: \u200eEncrypted.\n[2024-5-1 0:01] a: \u200eLocation: x",
          "00:01:00 a: \u200eLocation: x|" OWN},
         {"[2024-5-1 0:00] a: \u200eEncrypted.\n[2024-5-1 0:01] a: x\n[2024-5-1 0:02] a: \u200eAt: "
          "http://x",
          "00:01:00 a: x|00:02:00 a: \u200eAt: http://x|" OWN},
         {"[2024-5-1 0:00] a: x\n[2024-5-1 0:01] a: \u200eCall",
          "00:00:00 a: x|00:01:00 a: \u200eCall|"},
         {"[2024-5-1 0:00] g: \u200eEncrypted.\n[2024-5-1 0:01] gus: \u200eCall",
          "00:01:00 gus: \u200eCall|" OWN},
         {"\u200e[2024-5-1 0:00] a: \u200eimage omitted", "00:00:00 a: \u200eimage omitted|"},
         {"[2024-5-1 0:00] a: \u200e<attached: b>", "00:00:00 a: \u200e<attached: b> {file b}|"});
    read_text("whatsapp", "log",
              "[2024-5-1 0:00] g: \u200eEncrypted.\n[2024-5-1 0:01] g: \u200ea added b\n");
    assert_int_equal(chat.message_count, 0);
}

static void a_stamp_that_is_not_understood_is_no_part_of_the_message_before(void **state)
{
    (void)state;
#define LOST(line) "b " line " not the start of a WhatsApp message\n"
    ROWS(
        "whatsapp", "2024-5-1 0:00 - a: x\n%s\n2024-5-1 0:01 - a: y\nz\n",
        {"1.5.24, 10:00 xyz. - b: c\nd", "00:00:00 a: x|00:01:00 a: y\nz|" LOST("2") LOST("3")},
        {"2024/5/1 某某10:00 - b: c", "00:00:00 a: x|00:01:00 a: y\nz|" LOST("2")},
        {"[2024/5/1 某某10.00.01] b: c", "00:00:00 a: x|00:01:00 a: y\nz|" LOST("2")},
        {"1.5.24 from 10:00 - 12:00", "00:00:00 a: x\n1.5.24 from 10:00 - 12:00|00:01:00 a: y\nz|"},
        {"1.5.24 a.1 2.b 345 - b: c", "00:00:00 a: x\n1.5.24 a.1 2.b 345 - b: c|00:01:00 a: y\nz|"},
        {"1.5.24 at 10:00 we shall meet at the old harbour - b: c",
         "00:00:00 a: x\n1.5.24 at 10:00 we shall meet at the old harbour - b: c|00:01:00 a: "
         "y\nz|"},
        {"\u200e[1.5.24 xyz 10:00] b: c", "00:00:00 a: x|00:01:00 a: y\nz|" LOST("2")},
        {"2024-5-1 0:00 - b: \b\nc", "00:00:00 a: x|00:01:00 a: y\nz|b 2 " TOO_LONG LOST("3")},
        {"1.5.24 - b: 10:00", "00:00:00 a: x\n1.5.24 - b: 10:00|00:01:00 a: y\nz|"});
}

static void a_message_of_many_lines_may_be_as_long_as_a_body_and_is_never_cut(void **state)
{
    (void)state;
    static char content[COLUMBA_BODY_MAX_BYTES + 2048];
    static const size_t more[] = {0, 1, 1024};
    for (size_t i = 0; i < sizeof(more) / sizeof(more[0]); i++) {
        int head = sprintf(content, "2024-5-1 0:00 - %0500d: ", 0);
        size_t size = COLUMBA_BODY_MAX_BYTES + more[i];
        for (size_t at = 0; at < size; at++) {
            content[(size_t)head + at] = at % 100 == 50 ? '\n' : 'x';
        }
        read_text("whatsapp", "long", content);
        assert_int_equal(chat.bad_lines, i > 0);
        assert_true(i > 0 || chat.messages[0].text_bytes == size);
    }
}

static void a_long_chat_of_whatsapp_is_read_to_its_end(void **state)
{
    (void)state;
    static char content[1100 * 32];
    for (int i = 0, used = 0; i < 1100; i++) {
        used += sprintf(content + used, "2024-5-1 0:00 - a: %d\n", i);
    }
    read_text("whatsapp", "log", content);
    assert_int_equal(chat.message_count, 1100);
    assert_string_equal(chat.messages[1099].text, "1099");
}

/* ---- Telegram ----------------------------------------------------------------------------------
 */

/* As long as a line may be. */
static void a_line_of_blanks_is_passed_over(void **state)
{
    (void)state;
    enum { BLANKS = 2000000 };
    char *content = malloc(BLANKS + 100);
    assert_non_null(content);
    memset(content, ' ', BLANKS);
    strcpy(content + BLANKS, "\n31/01/2024, 08:00 - Ann: a\n");
    read_text("whatsapp", "blank.txt", content);
    has(0, "blank", "Ann@1706688000:a|");
    free(content);
}

static void a_chat_of_telegram(void **state)
{
    (void)state;
    read_text(
        "telegram", "result.json",
        "{\n \"name\": \"Garden\",\n \"type\": \"private_group\",\n \"id\": 99,\n \"messages\": [\n"
        "  {\"id\": 1, \"type\": \"service\", \"date\": \"2024-05-01T00:00:00\", "
        "\"date_unixtime\": "
        "\"" MAY_1
        "\", \"actor\": \"Ann\", \"actor_id\": \"user1\", \"action\": \"create_group\"},\n"
        "  {\"id\": 2, \"type\": \"message\", \"date\": \"2024-05-01T00:00:01\", \"from\": "
        "\"Ann\", "
        "\"from_id\": \"user1\", \"text\": [\"see \", {\"type\": \"link\", \"text\": "
        "\"http://x\"}, "
        "\"!\"]},\n"
        "  {\"id\": 3, \"type\": \"message\", \"date\": \"2024-05-01T00:00:01\", \"from\": "
        "\"Ann\", "
        "\"from_id\": \"user2\", \"photo\": \"photos/1.jpg\", \"text\": \"\", \"reactions\": []},\n"
        "  {\"id\": 4, \"type\": \"message\", \"date\": \"2024-05-01T00:00:02\", \"from\": null, "
        "\"from_id\": \"user3\", \"file\": \"(File not included.)\", \"media_type\": "
        "\"voice_message\", \"text\": \"gone\"}\n ]\n}\n");
    has(0, "Garden (99)",
        "Ann (user1)@" MAY_1 ":create_group|Ann (user1)@1714521601:see http://x!|"
        "Ann (user2)@1714521601:|user3@1714521602:gone|");
    const struct chat_message *messages = chat.conversations[0].messages;
    assert_int_equal(messages[0].type, COLUMBA_TYPE_SYSTEM);
    assert_string_equal(messages[2].media_url, "photos/1.jpg");
    assert_int_equal(messages[2].type, COLUMBA_TYPE_IMAGE);
    assert_int_equal(messages[3].type, COLUMBA_TYPE_AUDIO);
    assert_null(messages[3].media_url);
    assert_true(was_said("\"reactions\" was skipped 1 times, first in message 3"));
    assert_int_equal(chat.bad_lines, 0);
}

#define SMALL(id, text)                                                                            \
    "{\"id\": " id ", \"type\": \"message\", \"date_unixtime\": \"" MAY_1                          \
    "\", \"from\": \"Ann\", \"from_id\": \"user1\", \"text\": \"" text "\"}"

static void all_chats_of_telegram(void **state)
{
    (void)state;
    /* clang-format off */
    read_text("telegram", "all.json",
        "{`about`: `x`, `personal_information`: {`user_id`: 1, `list`: [1, 2]}, `list`: [3],"
        "`chats`: {`about`: `y`, `chats`: 1, `list`: ["
        "{`name`: `A`, `type`: `personal_chat`, `id`: 1, `messages`: [" SMALL("1", "one") "]},"
        "{`type`: `saved_messages`, `id`: 2, `x`: `y`, `messages`: [" SMALL("1", "two") "]},"
        "{`name`: `A`, `type`: `personal_chat`, `id`: 3, `list`: [4], `messages`: []},"
        "{`name`: `A`, `id`: 4, `x`: 5, `messages`: [" SMALL("1", "three") "]}]},"
        "`left_chats`: {`list`: [{`name`: `Ann`, `messages`: [" SMALL("1", "four") "]}]}}");
    /* clang-format on */
    has(3, "Ann", "Ann (user1)@" MAY_1 ":four|");
    has(0, "A (1)", "Ann (user1)@" MAY_1 ":one|");
    has(1, "Saved Messages (2)", "Ann (user1)@" MAY_1 ":two|");
    has(2, "A (4)", "Ann (user1)@" MAY_1 ":three|");
    assert_true(read_log("telegram", "all.json", (struct chat_log_options){.conversation = "B"}));
    has(0, "B (1)", "Ann (user1)@" MAY_1 ":one|");
}

#define NO_DATE "b 1 not a message with a date\n"
#define TELEGRAM_FRAME "{`name`:`log`,`messages`:[{`from`:`a`,`date`:`2024-05-01T01:02:03`,%s}]}"

static void messages_of_telegram_have_times_and_media(void **state)
{
    (void)state;
    ROWS("telegram", TELEGRAM_FRAME, {"`text`:[1,`x`,{},{`text`:`y`}]", "01:02:03 a: xy|"},
         {"`date_unixtime`:`1714521607`", "00:00:07 a: |"},
         {"`date_unixtime`:`1714521607s`", NO_DATE},
         {"`date_unixtime`:`18446745788231152`", NO_DATE},
         {"`date_unixtime`:`-18446742359187951`", NO_DATE}, {"`date`:`2024-05-01T01:02`", NO_DATE},
         {"`date`:`2024-04-31T01:02:03`", NO_DATE}, {"`date`:`2024-05-01T24:00:00`", NO_DATE},
         {"`date`:`2024-05-02T-1:59:59`", NO_DATE},
         {"`file`:`f`,`media_type`:`audio_file`", "01:02:03 a:  {audio f}|"},
         {"`file`:`f`,`media_type`:`video_message`", "01:02:03 a:  {video f}|"},
         {"`file`:`f`,`media_type`:`animation`", "01:02:03 a:  {video f}|"},
         {"`file`:`f.tgs`,`media_type`:`sticker`", "01:02:03 a:  {image f.tgs}|"},
         {"`file`:`f.png`", "01:02:03 a:  {image f.png}|"},
         {"`from_id`:7", "01:02:03 a (user7): |"},
         {"`type`:`service`,`actor_id`:8,`from_id`:7,`text`:`x`", "01:02:03 user8:  {system -}|"},
         {"`from`:` b\\u200e `", "01:02:03 b: |"},
         {"`photo`:`p`,`file`:`f`", "01:02:03 a:  {image p}|"},
         {"`media_type`:`sticker`", "01:02:03 a: |"},
         {"`file`:`f (1).ogg`", "01:02:03 a:  {audio f (1).ogg}|"},
         {"`file`:`f.pdf`", "01:02:03 a:  {file f.pdf}|"},
         {"`type`:`service`,`actor_id`:`v`,`action`:`pin`,`photo`:`p`",
          "01:02:03 v: pin {system -}|"},
         {"`poll`:1,`location_information`:1,`contact_information`:1,`forwarded_from`:1,"
          "`reply_to_message_id`:1,`inline_bot_buttons`:1",
          "01:02:03 a: |" ONCE("`poll`", "message") ONCE("`location_information`", "message")
              ONCE("`contact_information`", "message") ONCE("`forwarded_from`", "message")
                  ONCE("`inline_bot_buttons`", "message") ONCE(NO_PARENT, "message")});
    read_text("telegram", "log", "{`messages`:[" SMALL("1", "a\\u0000b") "]}");
    assert_true(chat.message_count == 1 && chat.messages[0].text_bytes == 3);
}

static void a_chat_of_telegram_has_a_name_in_any_case(void **state)
{
    (void)state;
    ROWS("telegram", "{%s`messages`\t:\r\n[" SMALL("1", "x") "],`n`:1}",
         {"", "[telegram] 00:00:00 Ann (user1): x|"},
         {"`name`:null,`type`:null,`id`:`7`,", "[telegram] 00:00:00 Ann (user1): x|"},
         {"`id`:7\b,`type`:`personal_chat`,", "[7] 00:00:00 Ann (user1): x|"});
    assert_true(read_log("telegram", "log", (struct chat_log_options){.conversation = "yard"}));
    has(0, "yard", "Ann (user1)@" MAY_1 ":x|");
    char content[1024];
    snprintf(content, sizeof(content),
             "{`name`:`%0399d€€`,`id`:7,`messages`:[" SMALL("1", "x") "]}", 0);
    read_text("telegram", "log", content);
    assert_string_equal(chat.conversations[0].name + 398, "0 (7)");
}

#define BROKEN "f 0 the JSON document is invalid or truncated\n"
#define DAMAGED "f 0 the JSON document is invalid: "

static void what_is_no_export_of_telegram_is_refused(void **state)
{
    (void)state;
    ROWS(
        "telegram", "%s", {"", BROKEN}, {"[]", BROKEN}, {"{`a` 1}", BROKEN}, {"{1 :1}", BROKEN},
        {"{`a`:1 `b`:2}", BROKEN}, {"{`messages`: ", BROKEN}, {"{`messages`:[", BROKEN},
        {"{`messages`:[1 2]}", NO_DATE BROKEN}, {"{`messages`:[1]}", NO_DATE},
        {"{`chats`:{`list`:{}}}", BROKEN}, {"{`chats`:{`list`:[1]}}", BROKEN},
        {"{`messages`:[{]}", DAMAGED "string or '}' expected near ']'\n"},
        {"{`a`:`b``c`:1}", BROKEN}, {"{`a``b`}", BROKEN}, {"{`messages`:1]}", BROKEN},
        {"{`messages`:[{`a`", DAMAGED "':' expected near end of file\n"},
        {"{`chats`:{`list`:[{} {}]}}", BROKEN}, {"{`chats`:{`list`:[{},", BROKEN},
        {"{`chats`:[]}", BROKEN}, {"{,", DAMAGED "unexpected token near end of file\n"},
        {"{`a`:0.00000000000000000000000000000000000000000000000000000000000000000000001}", BROKEN},
        {"{`a`:nil}", DAMAGED "invalid token near 'nil'\n"},
        {"{}", "f 0 not a Telegram export: it has no `messages`\n"},
        {"PK\x03\x04", "f 0 cannot unpack the archive: it is corrupt or truncated\n"});
}

/* ---- Slack -------------------------------------------------------------------------------------
 */

static void a_folder_of_slack(void **state)
{
    (void)state;
    write_file("slack/users.json",
               "[{\"id\":\"U1\",\"name\":\"ann\"},{\"id\":\"U2\",\"name\":\"ben\"},"
               "{\"id\":\"U3\",\"name\":\"carol\"}]");
    write_file("slack/channels.json",
               "[{\"id\":\"C1\",\"name\":\"general\",\"members\":[\"U1\",\"U2\",\"U3\"]}]");
    write_file("slack/dms.json", "[{\"id\":\"D1\",\"members\":[\"U1\",\"U2\"]}]");
    write_file(
        "slack/general/2024-05-02.json",
        "[{\"type\":\"message\",\"user\":\"U2\",\"ts\":\"1714608000.000100\",\"text\":\"next\","
        "\"thread_ts\":\"1714521601.123456\"}]");
    write_file(
        "slack/general/2024-05-01.json",
        "[{\"type\":\"message\",\"subtype\":\"channel_join\",\"user\":\"U1\",\"ts\":\"1714521600."
        "000200\",\"text\":\"<@U1> has joined\"},"
        "{\"type\":\"message\",\"user\":\"U1\",\"ts\":\"1714521601.123456\",\"text\":\"1 &lt; 2 "
        "&amp; <#C1|general> <https://x|X> <https://y> <!here>\",\"reactions\":[{}]},"
        "{\"type\":\"message\",\"user\":\"U9\",\"ts\":\"1714521602.000000\",\"text\":\"\","
        "\"files\":[{"
        "\"name\":\"a.png\",\"url_private\":\"https://f/a.png\"},{}]},"
        "{\"type\":\"message\",\"subtype\":\"bot_message\",\"username\":\"robot\",\"ts\":"
        "\"1714521603.000000\",\"text\":\"beep\"},{\"type\":\"message\"}]");
    write_file(
        "slack/D1/2024-05-01.json",
        "[{\"type\":\"message\",\"user\":\"U2\",\"ts\":\"1714521600.000100\",\"text\":\"psst\"}]");
    assert_true(read_log("slack", "slack", (struct chat_log_options){0}));
    has(1, "direct:ann,ben", "ben@" MAY_1 ":psst|");
    has(0, "general",
        "ann@" MAY_1 ":@ann has joined|"
        "ann@1714521601:1 < 2 & #general X (https://x) https://y @here|U9@1714521602:|"
        "robot@1714521603:beep|ben@1714608000:next|");
    const struct chat_conversation *general = &chat.conversations[0];
    assert_int_equal(general->messages[0].type, COLUMBA_TYPE_SYSTEM);
    assert_int_equal(general->messages[1].ts_ms, UINT64_C(1714521601123));
    assert_int_equal(general->messages[2].type, COLUMBA_TYPE_IMAGE);
    assert_string_equal(general->messages[2].media_url, "https://f/a.png");
    assert_int_equal(general->member_count, 5); /* carol, who only reads, among them */
    assert_int_equal(chat.bad_lines, 1);
    assert_true(was_said("a second file of a message was skipped 1 times"));
    assert_memory_equal(&general->messages[4].envelope->reply_to, &general->messages[1].id, 16);
    assert_true(was_said("\"reactions\" was skipped 1 times"));
}

static void what_is_no_folder_of_slack_is_refused(void **state)
{
    (void)state;
    assert_false(read_log("slack", "nowhere", (struct chat_log_options){0}));
    write_file("empty/users.json", "[]");
    assert_false(read_log("slack", "empty", (struct chat_log_options){0}));
    assert_true(was_said("not a Slack export"));
    write_file("export.Zip", "PK\3\4");
    assert_false(read_log("slack", "export.Zip", (struct chat_log_options){0}));
    assert_true(was_said("cannot unpack"));
    write_file("broken/general/2024-05-01.json", "[{]");
    assert_false(read_log("slack", "broken", (struct chat_log_options){0}));
    assert_true(was_said("2024-05-01.json: the JSON document is invalid"));
}

#define SLACK_FRAME "[{`ts`:`" MAY_1 "`,%s}]"

static void a_day_of_slack_has_senders_references_and_files(void **state)
{
    (void)state;
    ROWS("slack", SLACK_FRAME,
         {"`ts`:`" MAY_1 ".5`,`user`:`U`,`username`:`n`", "00:00:00.500 U: |"},
         {"`username`:`n`,`bot_profile`:{`name`:`p`}", "00:00:00 n: |"},
         {"`bot_profile`:{`name`:`p`},`bot_id`:`B`", "00:00:00 p: |"},
         {"`bot_id`:`B`", "00:00:00 B: |"},
         {"`ts`:`" MAY_1 ".07`,`username`:` n\\u200e`", "00:00:00.070 n: |"},
         {"`user`:`\\u200eU`,`x`:`\\u0000`", "00:00:00 U: |"},
         {"`text`:`<u|a|b> <u|ux> <>`", "00:00:00 slack: a|b (u) ux (u) <>|"},
         {"`files`:[{},{},{}]", "00:00:00 slack: |n 0 a second file of a message was skipped 2 "
                                "times, first in message 1\n"},
         {"`files`:null,`file`:{`permalink`:`p`}", "00:00:00 slack:  {file p}|"},
         {"`ts`:`0`", "1970-01-01 00:00:00 slack: |"},
         {"`text`:`<#C1> <!t^1|@team> <!t|all> <u|u> <@U|x> &gt;&amp;lt; &am <`",
          "00:00:00 slack: #C1 @team @all u @U >&lt; &am <|"},
         {"`text`:`<http://x?a&amp;b> <u|&lt;&gt;>`", "00:00:00 slack: http://x?a&b <> (u)|"},
         {"`subtype`:`file_share`,`file`:{`name`:`a.mp3`,`permalink`:`p`}",
          "00:00:00 slack:  {audio p}|"},
         {"`files`:[{`url_private`:`u`,`permalink`:`p`}]", "00:00:00 slack:  {file u}|"},
         {"`subtype`:`pinned_item`,`file`:{`permalink`:`p`}", "00:00:00 slack:  {system p}|"},
         {"`subtype`:`bot_message`,`files`:[{`name`:`a.png`}]", "00:00:00 slack: |"},
         {"`subtype`:`thread_broadcast`", "00:00:00 slack: |"},
         {"`subtype`:`file_comment`", "00:00:00 slack: |"},
         {"`subtype`:`me_message`", "00:00:00 slack: |"},
         {"`subtype`:`reply_broadcast`", "00:00:00 slack: |"},
         {"`attachments`:[]", "00:00:00 slack: |"},
         {"`ts`:`1900000000`",
          "b 1 the time 1900000000000 is in the future (milliseconds are expected)\n"});
    write_file("log", "[{`ts`:`-1`},{`ts`:`99999999999999999`},3]");
    assert_true(read_log("slack", "log", (struct chat_log_options){0}));
    assert_int_equal(chat.bad_lines, 3);
    assert_true(was_said("b 0 message 1 of the export has no \"ts\"") && was_said("message 2 of"));
}

static void slack_write(void)
{
    write_file(
        "team/users.json",
        "[{`id`:`U1`,`real_name`:`Ann A`},{`id`:`U2`},{`id`:`U3`,`name`:`c`,`real_name`:`C`}]");
    write_file("team/groups.json",
               "[{`name`:`g`,`members`:[`U1`,`U2`]},{`name`:`idle`,`members`:[`U1`]},"
               "{`name`:`quiet`,`members`:[`U1`,`U2`]},{`name`:`void`}]");
    write_file("team/mpims.json", "[{`id`:`M`,`members`:[`U3`,`U1`,`U2`]},{`id`:`N`}]");
    static const char *const days[] = {"team/M/1.json",     "team/N/1.json",   "team/g/1.json",
                                       "team/other/1.json", "team/idle/1.txt", "team/.git/1.json"};
    for (size_t i = 0; i < sizeof(days) / sizeof(days[0]); i++) {
        write_file(days[i], "[{`ts`:`" MAY_1 "`,`user`:`U3`,`text`:`<@U1>`}]");
    }
}

static void what_has_days_or_members_in_slack_is_a_conversation(void **state)
{
    (void)state;
    slack_write();
    assert_true(read_log("slack", "team", (struct chat_log_options){0}));
    assert_string_equal(
        outcome(),
        "[g] 00:00:00 c: @Ann A|[idle] [quiet] [c, Ann A, U2] 00:00:00 c: @Ann A|"
        "[N] 00:00:00 c: @Ann A|[other] 00:00:00 c: @Ann A|"
        "n 0 1 text files are not in the slack format and were skipped, such as idle/1.txt\n");
    assert_true(chat.conversations[1].member_count == 1 && chat.conversations[2].member_count == 2);
    assert_int_equal(chat.conversations[0].member_count, 3);
    assert_string_equal(chat.conversations[0].members[0].name, "Ann A");
    write_file("odd/g/1.json", "{}");
    assert_false(read_log("slack", "odd", (struct chat_log_options){0}));
    assert_true(was_said("b 0 g/1.json: not a JSON list, as a Slack export would have"));
}

static void who_made_a_channel_of_slack_owns_it_unless_they_have_left(void **state)
{
    (void)state;
    write_file("made/channels.json", "[{`name`:`a`,`creator`:`U2`,`members`:[`U1`,`U2`]},"
                                     "{`name`:`b`,`creator`:`U3`,`members`:[`U1`,`U2`]}]");
    write_file("made/a/1.json", "[{`ts`:`" MAY_1 "`,`user`:`U1`,`text`:`x`}]");
    assert_true(read_log("slack", "made", (struct chat_log_options){0}));
    assert_string_equal(chat.conversations[0].owner, "U2");
    assert_string_equal(chat.conversations[1].owner, "U1");
    assert_true(chat.conversations[0].member_count == 2 && chat.conversations[1].member_count == 2);
}

static void a_link_of_telegram_keeps_its_address(void **state)
{
    (void)state;
    read_text("telegram", "log",
              "{`messages`:[{`type`:`message`,`date_unixtime`:`" MAY_1 "`,`from`:`Ann`,`text`:"
              "[`see `,{`type`:`text_link`,`text`:`this`,`href`:`https://example.org`},`!`]}]}");
    has(0, "telegram", "Ann@" MAY_1 ":see this (https://example.org)!|");
}

static void a_folder_of_slack_that_cannot_be_read_is_not_passed_over(void **state)
{
    (void)state;
    slack_write();
    for (unsigned k = 1; fault_is_due("scandir", k, EACCES); k++) {
        bool is_read = read_log("slack", "team", (struct chat_log_options){0});
        assert_int_equal(is_read, fault_end() == NULL);
        assert_true(is_read || (was_said("f 0 ") && was_said("Permission denied")));
    }
}

static void odd_lists_and_files_of_slack_cost_no_message(void **state)
{
    (void)state;
    char dms[1024];
    snprintf(dms, sizeof(dms), "[{`id`:`D`,`members`:[`%0300d`,`%0300d`,7]}]", 1, 2);
    write_file("rare/dms.json", dms);
    write_file("rare/users.json", "{");
    write_file("rare/channels.json", "[{`name`:`\\u200eidle`,`members`:[`U`]}]");
    write_file("rare/D/2024-05-01.json", "[{},{`ts`:`1`}]");
    write_file("rare/D/2024-05-02.json", "no");
    write_file("rare/D/2024-05-03.json", "[{`ts`:`2`}]");
    write_file("rare/D/2024-05-03.json.bak", "[{`ts`:`3`}]");
    assert_true(read_log("slack", "rare", (struct chat_log_options){0}));
    assert_true(chat.message_count == 2 && chat.bad_lines == 3 &&
                was_said("users.json: not a JSON list"));
    assert_string_equal(chat.conversations[1].name + 299, "1, ?");
    assert_int_equal(chat.conversations[1].member_count, 4);
    assert_string_equal(chat.conversations[0].name, "idle");
    assert_true(read_log("slack", "rare/D/2024-05-03.json", (struct chat_log_options){0}));
    has(0, "D", "slack@2:|");
    assert_false(read_log("slack", "rare/D/./2024-05-03.json", (struct chat_log_options){0}));
    assert_false(read_log("csv", "rare", (struct chat_log_options){0}));
}

/* ---- all ---------------------------------------------------------------------------------------
 */

static void a_time_without_a_zone_is_of_the_zone_that_is_set(void **state)
{
    (void)state;
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    read_text("whatsapp", "zone.txt",
              "[2024-07-01, 08:00:00] Ann: a\n[2024-12-01, 08:00:00] Ann: b\n");
    has(0, "zone", "Ann@1719813600:a|Ann@1733036400:b|");
    /* The hour that is there twice. */
    static const char *const logs[][2] = {
        {"whatsapp", "25/10/2020, 02:50 - a: 1\n25/10/2020, 02:50 - a: 2\n25/10/2020, 02:10 - a: "
                     "3\n25/10/2020, 02:55 - a: 4\n"},
        {"irc", "2020-10-25 02:50 <a> 1\n02:50 <a> 2\n02:10 <a> 3\n02:55 <a> 4\n"},
#define AT(time, text)                                                                             \
    "{`from`:`a`,`date`:`2020-10-25T" time ":00`,`id`:" text ",`text`:`" text "`}"
        {"telegram", "{`name`:`zone`,`messages`:[" AT("02:50", "1") "," AT("02:50", "2") "," AT(
                         "02:10", "3") "," AT("02:55", "4") "]}"}};
    for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++) {
        read_text(logs[i][0], "zone", logs[i][1]);
        has(0, "zone", "a@1603587000:1|a@1603587000:2|a@1603588200:3|a@1603590900:4|");
    }
    /* Each chat begins anew. The hours around a change are there once, in whatever order. */
    read_text("telegram", "zone",
              "{`chats`:{`list`:[{`id`:1,`messages`:[" AT(
                  "03:10", "1") "]},{`id`:2,`messages`:[" AT("02:50", "2") "]}]}}");
    has(1, "2", "a@1603587000:2|");
    read_text("irc", "zone", "2020-10-25 03:10 <a> 3\n01:50 <a> 2\n2020-03-29 03:10 <a> 1\n");
    has(0, "zone", "a@1585444200:1|a@1603583400:2|a@1603591800:3|");
    setenv("TZ", "UTC", 1);
    tzset();
}

static void what_is_too_long_for_a_link_or_a_file_stays_text(void **state)
{
    (void)state;
    char content[2048];
    for (int over = 0; over < 2; over++) {
        snprintf(content, sizeof(content), "[{`ts`:`1`,`text`:`<u|%0*d>`}]", 1021 + over, 0);
        read_text("slack", "log", content);
        assert_int_equal(chat.messages[0].text[0], over ? 'u' : '0');
        assert_int_equal(chat.messages[0].text_bytes, over ? 1024 : 1025);
        snprintf(content, sizeof(content), "2024-5-1 0:00 - a: <attached: %0*d>", 255 + over, 0);
        read_text("whatsapp", "log", content);
        assert_int_equal(chat.messages[0].type, over ? COLUMBA_TYPE_TEXT : COLUMBA_TYPE_FILE);
    }
}

static void the_kind_of_a_file_follows_from_its_ending(void **state)
{
    (void)state;
    static const char *const kinds[][8] = {
        {"image", "a.b.JPG", ".jpeg", ".png", ".gif", ".webp", ".heic"},
        {"video", ".mp4", ".mov", ".3gp", ".webm"},
        {"audio", ".opus", ".ogg", ".m4a", ".mp3", ".aac", ".amr", ".wav"},
        {"file", "png", ".png.x", ".pngs"}};
    for (size_t i = 0; i < 4 * 8; i++) {
        const char *name = i % 8 > 0 ? kinds[i / 8][i % 8] : NULL;
        assert_true(!name || chat_type_of_file(name) == chat_type_of_name(kinds[i / 8][0]));
    }
}

/* Which tells a message again when it was edited between two exports. */
static void the_id_that_a_message_had_makes_its_id_here_and_not_its_text(void **state)
{
    (void)state;
    static const char *const files[][4] = {
        {"slack", "[{`ts`:`1.0001`,`text`:`x`}]", "[{`ts`:`1.0001`,`text`:`y`}]",
         "[{`ts`:`1.0002`,`text`:`x`}]"},
        {"telegram", "{`messages`:[" SMALL("1", "x") "]}", "{`messages`:[" SMALL("1", "y") "]}",
         "{`messages`:[" SMALL("2", "x") "]}"}};
    for (size_t i = 0; i < 2; i++) {
        struct columba_id ids[3];
        for (size_t k = 0; k < 3; k++) {
            read_text(files[i][0], "log", files[i][1 + k]);
            ids[k] = chat.messages[0].id;
        }
        assert_memory_equal(&ids[0], &ids[1], sizeof(ids[0]));
        assert_memory_not_equal(&ids[0], &ids[2], sizeof(ids[0]));
    }
}

void *__wrap_reallocarray(void *old, size_t count, size_t size);
void *__wrap_reallocarray(void *old, size_t count, size_t size)
{
    return realloc(old, count * size);
}

static void a_log_is_read_whole_or_it_is_said_why_not(void **state)
{
    (void)state;
    static const char *const logs[][3] = {
        {"jsonl", "log",
         "{`conversation`:`c`,`members`:[`a`],`created_at_ms`:1}\n{`conversation`:`d`,"
         "`sender`:`b`,`ts_ms`:1,`text`:`x`,`media_url`:`u`,`mentions`:[`a`]}\n"},
        {"jsonl", "log", "{`conversation`:`c`,`members`:[],`created_at_ms`:1}"},
        {"irc", "log", "2024-05-01 00:00 <a> é\n00:01 <b> x\n"},
        {"whatsapp", "log", "2024-5-1 0:00 - a: x\ny\n"},
        {"telegram", "log",
         "{`chats`:{`list`:[{`messages`:[" SMALL("1", "x") ",{`from`:`b`,`date_unixtime`:`" MAY_1
                                                           "`,`text`:[`y`]}]}]}}"},
        {"slack", "team", NULL},
        {"slack", "days", NULL},
        {"slack", "days/a/1.json", NULL}};
    static const struct {
        const char *calls;
        int error;
        const char *reason;
    } faults[] = {{"malloc calloc realloc open_memstream", ENOMEM, " out of memory\n"},
                  {"open", EIO, "f 0 Input/output error\n"}};
    const struct chat_log_options options = {.timezone = "UTC"};
    slack_write();
    write_file("days/a/1.json", "[{`ts`:`1`},{`ts`:`2`}]");
    write_file("days/a/2.json", "[{`ts`:`3`}]");
    write_file("days/groups.json", "[{`name`:`idle`,`members`:[`U1`]}]");
    for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++) {
        char whole[1024];
        write_file("log", logs[i][2] ? logs[i][2] : "");
        assert_true(read_log(logs[i][0], logs[i][1], options));
        strcpy(whole, outcome());
        for (size_t f = 0; f < (logs[i][2] ? 2 : 1); f++) {
            for (unsigned k = 1; fault_is_due(faults[f].calls, k, faults[f].error); k++) {
                bool is_read = read_log(logs[i][0], logs[i][1], options);
                assert_int_equal(is_read, !fault_end());
                assert_true(is_read ? strcmp(outcome(), whole) == 0 : was_said(faults[f].reason));
            }
        }
    }
}

/* Wherever the memory that it has is used up. */
static void no_part_of_a_message_is_lost_for_lack_of_memory(void **state)
{
    (void)state;
    static char content[ARENA_CHUNK_BYTES + 256];
    for (int size = ARENA_CHUNK_BYTES - 320; size < (int)ARENA_CHUNK_BYTES; size += 16) {
        snprintf(content, sizeof(content),
                 "{`conversation`:`c`,`sender`:`a`,`ts_ms`:1,`text`:`%0*d`,`media_url`:`u`,`"
                 "mentions`:[`a`]}",
                 size, 0);
        write_file("log", content);
        for (unsigned k = 1; fault_is_due("malloc", k, ENOMEM); k++) {
            const bool is_read = read_log("jsonl", "log", (struct chat_log_options){0});
            assert_int_equal(is_read, fault_end() == NULL);
        }
    }
}

static void a_line_that_is_too_long_may_be_the_last(void **state)
{
    (void)state;
    ROWS("jsonl", "%s", {"\n\bx", "b 2 " TOO_LONG});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_kinds_of_whatsapp_files_are_read),
        cmocka_unit_test(the_order_of_day_and_month_follows_from_the_file),
        cmocka_unit_test(a_line_of_blanks_is_passed_over),
        cmocka_unit_test(a_chat_of_telegram),
        cmocka_unit_test(all_chats_of_telegram),
        cmocka_unit_test(what_is_no_export_of_telegram_is_refused),
        cmocka_unit_test(a_folder_of_slack),
        cmocka_unit_test(what_is_no_folder_of_slack_is_refused),
        cmocka_unit_test(a_time_without_a_zone_is_of_the_zone_that_is_set),
        cmocka_unit_test(stamps_of_whatsapp_are_read_in_all_their_forms_and_no_others),
        cmocka_unit_test(a_message_of_whatsapp_may_be_empty_or_tell_of_a_file),
        cmocka_unit_test(what_whatsapp_says_itself_has_no_sender),
        cmocka_unit_test(a_stamp_that_is_not_understood_is_no_part_of_the_message_before),
        cmocka_unit_test(a_message_of_many_lines_may_be_as_long_as_a_body_and_is_never_cut),
        cmocka_unit_test(messages_of_telegram_have_times_and_media),
        cmocka_unit_test(a_chat_of_telegram_has_a_name_in_any_case),
        cmocka_unit_test(a_day_of_slack_has_senders_references_and_files),
        cmocka_unit_test(what_has_days_or_members_in_slack_is_a_conversation),
        cmocka_unit_test(who_made_a_channel_of_slack_owns_it_unless_they_have_left),
        cmocka_unit_test(a_link_of_telegram_keeps_its_address),
        cmocka_unit_test(a_folder_of_slack_that_cannot_be_read_is_not_passed_over),
        cmocka_unit_test(what_is_too_long_for_a_link_or_a_file_stays_text),
        cmocka_unit_test(the_kind_of_a_file_follows_from_its_ending),
        cmocka_unit_test(the_id_that_a_message_had_makes_its_id_here_and_not_its_text),
        cmocka_unit_test(a_log_is_read_whole_or_it_is_said_why_not),
        cmocka_unit_test(odd_lists_and_files_of_slack_cost_no_message),
        cmocka_unit_test(a_long_chat_of_whatsapp_is_read_to_its_end),
        cmocka_unit_test(no_part_of_a_message_is_lost_for_lack_of_memory),
        cmocka_unit_test(a_line_that_is_too_long_may_be_the_last),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder) + chat_irc_tests() +
           chat_made_tests();
}
