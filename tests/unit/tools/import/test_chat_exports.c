/*
 * Exports as phones and programs deliver them, all read without naming the format.
 */
#include "chat_files.h"

#include <iconv.h>

static void whatsapp_tells_messages_from_notices_pasted_lines_and_files(void **state)
{
    (void)state;
    ROWS(NULL, "%s",
         {"2024. 5. 1. 오후 7:45 - a: x\r2024. 5. 1. 오후 7:46 - \u200e: y\r\r",
          "19:45:00 a: x|19:46:00 (no name): y|"},
         {"1.5.24\u00a09:00\u00a0-\u00a0a:\u00a0x", "09:00:00 a: x|"},
         {"[1.5.24 9:00] a: \u200eEncrypted.\n[1.5.24 9:00] a: \u200ePOLL:\nx\n\u200eOPTION: y",
          "09:00:00 a: \u200ePOLL:\nx\n\u200eOPTION: y|" ONCE("a WhatsApp system line", "line")},
         {"01.05.24 7:45:10: a: x - y", "07:45:10 a: x - y|"},
         {"[1.5.24 9:00] a: see\r\n[1.5.24 9:01] a: x\n[1.5.24 8:00] b: y\r\n",
          "09:00:00 a: see|09:01:00 a: x\n[1.5.24 8:00] b: y|"},
         {"1.5.24 9:00 - a: x\n2.5.24 at 10:00 - lunch", "09:00:00 a: x\n2.5.24 at 10:00 - lunch|"},
         {"[1.5.24 9:00] a: x\n[1.5.24 9:00] Bo: \u200ea added Bo",
          "09:00:00 a: x|n 0 a WhatsApp system line was skipped 1 times, first in line 2\n"},
         {"[1.5.24 9:00] a: \u200e< pièce jointe : 1.jpg >",
          "09:00:00 a: \u200e< pièce jointe : 1.jpg > {image 1.jpg}|"},
         {"1.5.24 9:00 - a: b c.pdf (Datei angehängt)\nb c",
          "09:00:00 a: b c.pdf (Datei angehängt)\nb c {file b c.pdf}|"},
         {"1.5.24 9:00 - a: see example.org (new)", "09:00:00 a: see example.org (new)|"},
         {"1.5.24 9:00 - Zo\xeb: x", NOT_UTF8("1")},
         {"1/9/24 9:00 - Encrypted.\n2/5/24 9:00 - a: x\n3/5/24 9:00 - a: y", AMBIGUOUS},
         {"24/04/15 9:00 - a: x\n24/04/16 9:00 - a: y", AMBIGUOUS},
         {"24/04/30 9:00 - a: x\n24/05/01 9:00 - a: y", AMBIGUOUS});
}

static void irc_has_colours_zones_and_a_file_for_each_day(void **state)
{
    (void)state;
    ROWS(NULL, "%s",
         {"[09:00] <a> \00304,12red\003 \002bold\017 \0034,x", "09:00:00 a: red bold ,x|"},
         {"Session Ident: #a\n[1:00 PM] <a > x", "13:00:00 a: x|"},
         {"[11:00] <a> x\n[12:30] <a> y\n[11:50] <a> z",
          "11:00:00 a: x|11:50:00 a: z|12:30:00 a: y|n 3 this message is older than an earlier one "
          "in its conversation\nn 0 1 messages in 1 conversations were out of time order and have "
          "been sorted (--sort hides this note)\n"},
         {"[12:30] <a> x\n[09:00] <a> y\n[12:05] <a> z",
          "12:30:00 a: x|21:00:00 a: y|2024-05-02 00:05:00 a: z|n 0 the clock has twelve hours and "
          "no AM or PM: the lines keep their order, but their times may be half a day off\n"},
         {"[2024-05-01T09:00:00+02:00] <a> x", "07:00:00 a: x|"},
         {"[00:00] --- Fri May  3 2024\n[09:00] <a> x", "2024-05-03 09:00:00 a: x|"});
    write_file("znc/#a/2024-05-01.log", "[00:00:00] <a> x\n");
    write_file("znc/net_#a_20240502.log", "[00:00:00] <a> y\n");
    assert_true(read_log(NULL, "znc", (struct chat_log_options){0}));
    has(0, "#a", "a@" MAY_1 ":x|a@1714608000:y|");
}

static void slack_bots_have_their_texts(void **state)
{
    (void)state;
    ROWS(NULL, "[{`ts`:`" MAY_1 "`,%s}]",
         {"`text`:`x`,`attachments`:[{`title`:`t`,`fallback`:`no`,`fields`:[{`value`:`v`}]},{`"
          "fallback`:`f`},{`from_url`:`u`,`text`:`no`}]",
          "00:00:00 slack: x\nt\nv\nf|"},
         {"`text`:`This content can't be displayed.`,`blocks`:[{`text`:{`text`:`a &amp; b`}}]",
          "00:00:00 slack: a & b|"},
         {"`text`:`*x*`,`blocks`:[{`type`:`rich_text`,`elements`:[{`text`:`x`}]}]",
          "00:00:00 slack: *x*|"},
         {"`comment`:{`user`:`U`}", "00:00:00 U: |"},
         {"`subtype`:`message_changed`", ONCE("the record of an edit or a deletion", "message")});
}

static void workspaces_of_an_organisation_stay_apart(void **state)
{
    (void)state;
    write_file("grid/org_users.json", "[{`id`:`U`,`name`:`a`}]");
    write_file("grid/teams/east/channels.json", "[{`id`:`C`,`name`:`all`,`members`:[`U`]}]");
    write_file("grid/teams/east/all/2024-05-01.json", "[{`ts`:`1`,`user`:`U`,`text`:`<#C|>`}]");
    write_file("grid/teams/east/all/._2024-05-01.json", "resource fork");
    write_file("grid/teams/west/all/2024-05-01.json", "[{`ts`:`1`,`user`:`U`,`text`:`y`}]");
    write_file("grid/teams/west/all/canvas.json", "[{}]");
    assert_true(read_log(NULL, "grid/", (struct chat_log_options){0}));
    has(0, "east/all", "a@1:#all|");
    has(1, "west/all", "a@1:y|");
    assert_true(chat.bad_lines == 0 && was_said("such as teams/west/all/canvas.json"));
}

static void telegram_keeps_details_and_replies(void **state)
{
    (void)state;
    write_file("tg/files/channels.json", "[]");
    write_file("tg/result.json",
               "{`name`:`g`,`messages`:[{`id`:1,`type`:`unsupported`},"
               "{`id`:2,`type`:`service`,`date_unixtime`:`1`,`actor`:`a`,`action`:`invite`,`"
               "members`:[`b`,null,`c`]},"
               "{`id`:3,`date_unixtime`:`2`,`from`:`a`,`sticker_emoji`:`🌱`},"
               "{`id`:4,`date_unixtime`:`3`,`from`:`b`,`text`:`\\x0C}`,`reply_to_message_id`:3}]}");
    assert_true(read_log(NULL, "tg", (struct chat_log_options){0}) && chat.bad_lines == 0);
    has(0, "g", "a@1:invite: b, c|a@2:🌱|b@3:\f}|");
    assert_memory_equal(&chat.messages[2].envelope->reply_to, &chat.messages[1].id, 16);
}

static void json_lines_may_come_from_any_script(void **state)
{
    (void)state;
    ROWS(NULL, "{`conversation`:`log`,%s}",
         {"`sender`:7,`ts_ms`:`" MAY_1 "000`,`text`:null", "00:00:00 7: |"},
         {"`sender`:9223372036854775807,`ts_ms`:" MAY_1 "000.0,`text`:`\\ud83c\\udf31 \\\\x41`",
          "00:00:00 9223372036854775807: 🌱 \\x41|"},
         {"`sender`:18446744073709551615",
          "b 1 not JSON: too big integer near '18446744073709551615' at column 51\n"},
         {"`text`:`\\ud83c`",
          "b 1 not JSON: invalid Unicode '\\uD83C' near '`\\ud83c`' at column 37\n"},
         {"`sender`:`a`,`ts_ms`:1,`text`:``,`retention_s`:5", ONCE("an expired message", "line")});
}

static void text_in_other_encodings_is_converted_across_buffers(void **state)
{
    (void)state;
    static const char *const encodings[] = {"UTF-16", "UTF-16BE", "UTF-32", "GB18030"};
    static char text[20000];
    static char encoded[4 * sizeof(text)];
    char path[512];
    int head = sprintf(text, "1.5.24 0:00 - a: ");
    for (int used = head; used < 19000;) {
        used += sprintf(text + used, "я🌱");
    }
    snprintf(path, sizeof(path), "%s/log", folder);
    for (size_t i = 0; i < 4; i++) {
        iconv_t converter = iconv_open(encodings[i], "UTF-8");
        size_t unused = sizeof(encoded);
        iconv(converter, &(char *){text}, &(size_t){strlen(text)}, &(char *){encoded}, &unused);
        iconv_close(converter);
        FILE *file = fopen(path, "w");
        fwrite(encoded, 1, sizeof(encoded) - unused, file);
        fclose(file);
        assert_true(read_log(
            NULL, "log",
            (struct chat_log_options){.input.encoding = i % 2 == 1 ? encodings[i] : NULL}));
        assert_string_equal(chat.messages[0].text, text + head);
    }
}

static bool is_read_as(const char *encoding, const char *first, const char *last)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/log", folder);
    FILE *file = fopen(path, "w");
    /* The first text lies across the end of the first buffer. */
    fprintf(file, "1.5.24 0:00 - a: %*s%s\n1.5.24 0:01 - a: %s\n", 16366, "x", first, last);
    fclose(file);
    return read_log(NULL, "log", (struct chat_log_options){.input.encoding = encoding});
}

static void utf8_is_not_garbled_by_the_encoding_of_other_files(void **state)
{
    (void)state;
    assert_false(is_read_as("CP1252", "€", "plain"));
    assert_true(is_read_as("utf-8", "€", "Grüße"));
    assert_string_equal(chat.messages[1].text, "Grüße");
    assert_true(is_read_as("CP1252", "plain", "plain"));
    /* Some text of another encoding is valid UTF-8 by chance. */
    assert_true(is_read_as("CP1252", "\xdf\x93", "caf\xe9"));
    assert_string_equal(chat.messages[1].text, "café");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whatsapp_tells_messages_from_notices_pasted_lines_and_files),
        cmocka_unit_test(irc_has_colours_zones_and_a_file_for_each_day),
        cmocka_unit_test(slack_bots_have_their_texts),
        cmocka_unit_test(workspaces_of_an_organisation_stay_apart),
        cmocka_unit_test(telegram_keeps_details_and_replies),
        cmocka_unit_test(json_lines_may_come_from_any_script),
        cmocka_unit_test(text_in_other_encodings_is_converted_across_buffers),
        cmocka_unit_test(utf8_is_not_garbled_by_the_encoding_of_other_files),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
