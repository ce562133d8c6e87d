/*
 * Logs of IRC, and what the name of a file tells.
 */
#include "chat_files.h"

static void irssi_logs_tell_the_day_in_lines_of_their_own(void **state)
{
    (void)state;
    read_text("irc", "#garden.log",
              "--- Log opened Wed May 01 00:00:00 2024\n"
              "00:00 -!- ann [~a@host] has joined #garden\n"
              "00:01 <@ann> hello\n"
              "00:01 < ben> hi <there>\n"
              "00:02  * ann waves\n"
              "--- Day changed Thu May 02 2024\n"
              "00:00 <ann> next\n");
    has(0, "#garden",
        "ann@1714521660:hello|ben@1714521660:hi <there>|ann@1714521720:/me waves|"
        "ann@1714608000:next|");
    assert_true(was_said("an event (a join, a part, a mode) was skipped 1 times"));
    assert_true(was_said("read as UTC; set one with --timezone"));
    assert_int_equal(chat.bad_lines, 0);
}

static void weechat_logs_have_tabs(void **state)
{
    (void)state;
    read_text("irc", "irc.libera.#garden.weechatlog",
              "2024-05-01 00:00:01\t-->\tann (~a@host) has joined #garden\n"
              "2024-05-01 00:00:02\t@ann\thello\tthere\n"
              "2024-05-01 00:00:03\t *\tann waves\n"
              "2024-05-01 00:00:04\t--\tMode #garden [+o ann]\n"
              "2024-05-01 00:00:05\tben\t* not an action\n");
    has(0, "#garden",
        "ann@1714521602:hello\tthere|ann@1714521603:/me waves|ben@1714521605:* not an action|");
}

static void a_channels_name_keeps_all_its_hashes(void **state)
{
    (void)state;
    read_text("irc", "libera.##c#_2024-05-01.log", "[00:00:01] <ann> hello\n");
    has(0, "##c#", "ann@1714521601:hello|");
}

static void hexchat_logs_tell_the_year_once(void **state)
{
    (void)state;
    read_text("irc", "hexchat.log",
              "**** BEGIN LOGGING AT Wed May  1 00:00:00 2024\n\n"
              "May 01 00:00:01 *\tNow talking on #garden\n"
              "May 01 00:00:02 <ann>\thello\n"
              "May 01 00:00:03 *\tben has quit (bye)\n");
    has(0, "hexchat", "ann@1714521602:hello|");
}

static void bracketed_times_take_the_day_from_the_files_name_and_go_past_midnight(void **state)
{
    (void)state;
    read_text("irc", "#garden_2024-05-01.log",
              "[23:59:59] <ann> late\n"
              "[00:00:01] <ben> early\n"
              "[00:00:02] *** Joins: eve (e@host)\n"
              "[00:00:03] -ben- a notice\n"
              "[00:00:04] <éve> café\n"
              "gibberish\n");
    has(0, "#garden",
        "ann@1714607999:late|ben@1714608001:early|ben@1714608003:a notice|"
        "éve@1714608004:café|");
    assert_int_equal(chat.bad_lines, 1);
    assert_true(was_said("b 6 not an IRC log line"));
}

static void a_time_without_a_day_needs_one(void **state)
{
    (void)state;
    write_file("plain.log", "[12:00] <ann> hello\n");
    assert_false(read_log("irc", "plain.log", (struct chat_log_options){0}));
    assert_true(was_said("--date YYYY-MM-DD"));
    assert_true(read_log("irc", "plain.log",
                         (struct chat_log_options){.date = "2024-05-01", .conversation = "yard"}));
    has(0, "yard", "ann@1714564800:hello|");
}

#define EVENT ONCE("an event (a join, a part, a mode)", "line")
#define NO_DAY "b 1 invalid date\n"
#define NO_TIME "b 1 not an IRC log line: it does not start with a time\n"

static void stamps_of_irc_are_read_in_all_their_forms_and_no_others(void **state)
{
    (void)state;
    ROWS("irc", "%s <a> x\r\r\n \t\n", {"1:02", "01:02:00 a: x|"}, {"(23:59:60)", "23:59:59 a: x|"},
         {"2023-12-31T01:02:03.456Z", "2023-12-31 01:02:03 a: x|"},
         {"[Dec  3 01:02]", "2024-12-03 01:02:00 a: x|"},
         {"Apr 30 01:02", "2024-04-30 01:02:00 a: x|"},
         {"Mar 9 01:02:03.4", "2024-03-09 01:02:03 a: x|"},
         {"Nov 30 01:02", "2024-11-30 01:02:00 a: x|"}, {"24-05-01 01:02", NO_TIME},
         {"2024-5-01 01:02", NO_TIME}, {"2024-05-1 01:02", NO_TIME}, {"May 001 01:02", NO_TIME},
         {"1899-05-01 01:02", NO_DAY}, {"2024-13-01 01:02", NO_DAY}, {"2024-00-01 01:02", NO_DAY},
         {"2024-05-00 01:02", NO_DAY}, {"2024-05-32 01:02", NO_DAY}, {"24:00", NO_TIME},
         {"01:60", NO_TIME}, {"01:02:61", NO_TIME}, {"001:02", NO_TIME}, {"01:2", NO_TIME},
         {"01:02:3", NO_TIME}, {"01.02", NO_TIME}, {"[01:02", NO_TIME},
         {"2024/05-01 01:02", NO_TIME}, {"2024-05/01 01:02", NO_TIME},
         {"2024-05-01_01:02", NO_TIME}, {"Mxy 01 01:02", NO_TIME}, {"May01 01:02", NO_TIME},
         {"May x 01:02", NO_TIME}, {"May 01,01:02", NO_TIME}, {"==", NO_TIME}, {"**", NO_TIME},
         {"--- Log", NO_TIME}, {"===", EVENT}, {"***", EVENT}, {"2024-04-31 01:02", NO_DAY},
         {"\b\n01:02", "01:02:00 a: x|b 1 " TOO_LONG});
}

static void lines_of_irc_are_messages_actions_notices_or_events(void **state)
{
    (void)state;
    ROWS("irc", "00:00%s\n", {" <@+%&~!a>x é", "00:00:00 a: x é|"}, {" <a>  x", "00:00:00 a:  x|"},
         {" * a", "00:00:00 a: /me |"}, {"\t*\ta", "00:00:00 a: /me |"},
         {" -a:#b- x - y", "00:00:00 a: x - y|"}, {"\t<a>\tx", "00:00:00 a: x|"},
         {" -a-b- x", "00:00:00 a-b: x|"}, {"\t-a\tx", "00:00:00 -a: x|"},
         {"\t*\ta x", "00:00:00 a: /me x|"}, {"\t=a\tx", "00:00:00 =a: x|"}, {" <a b> x", EVENT},
         {" <> x", EVENT}, {" <a x", EVENT}, {" + a x", EVENT}, {" *a x", EVENT}, {" * ", EVENT},
         {" ab- x", EVENT}, {" - x", EVENT}, {" --- x", EVENT}, {"\t<--\tx", EVENT},
         {"\t=!=\tx", EVENT}, {"\tx", EVENT}, {" a\tx", EVENT}, {" * a has quit", EVENT},
         {" * a has quit [e]", EVENT}, {" * a has quit IRC (e)", EVENT},
         {" * a sets mode: +o b", EVENT}, {" * a has joined &d", EVENT},
         {" * a has joined (e)", EVENT}, {" * a has left &d", EVENT}, {" * a has left (e)", EVENT},
         {" * a has kicked b from &d", EVENT},
         {" * a has joined us", "00:00:00 a: /me has joined us|"},
         {" * a sets models", "00:00:00 a: /me sets models|"},
         {" * a (b@c)", "00:00:00 a: /me (b@c)|"},
         {" * a b@c has left", "00:00:00 a: /me b@c has left|"},
         {" * a (b) has left #c@d", "00:00:00 a: /me (b) has left #c@d|"},
         {" *  a\tx", "00:00:00 a: /me x|"}, {" *\ta x", "00:00:00 a: /me x|"},
         {" -a- x: y", "00:00:00 a: x: y|"}, {" <a>", "00:00:00 a: |"},
         {" <a@b!> x", "00:00:00 a@b!: x|"},
         {" <a> --- Day changed Jun 3 2024", "00:00:00 a: --- Day changed Jun 3 2024|"},
         {" <a> é\n00:01 <a> \xe8", NOT_UTF8("2")}, {" * a has joined", EVENT},
         {" * a has left", EVENT}, {" * a (b@c) has joined #d", EVENT},
         {" * a has left #d (e)", EVENT}, {" * a has quit (e)", EVENT},
         {" * a has changed the topic to: b", EVENT}, {" * a is now known as b", EVENT},
         {" * a sets mode +o b", EVENT}, {" * a has kicked b from #d", EVENT},
         {" * a gives channel operator status to b", EVENT}, {" * a has set the topic: b", EVENT},
         {" * a has left her keys", "00:00:00 a: /me has left her keys|"},
         {" * a has quit smoking", "00:00:00 a: /me has quit smoking|"},
         {" * a has kicked a ball", "00:00:00 a: /me has kicked a ball|"},
         {" * a (sadly) has left", "00:00:00 a: /me (sadly) has left|"},
         {" * a thinks b has joined", "00:00:00 a: /me thinks b has joined|"},
         {" <a\x01> x", "b 1 the name in `sender` contains a control character\n"});
}

static void the_day_of_irc_goes_on_by_marks_and_by_times_that_fall(void **state)
{
    (void)state;
    ROWS("irc", "23:00 <a> x\n%s\n01:00 <a> y\n",
         {"--- Log closed Mon Jun 03 02:00:00 2024", "23:00:00 a: x|2024-06-03 01:00:00 a: y|"},
         {"Session Start: Jan x Feb1 2020 Mar 3 Jul 4 2024",
          "23:00:00 a: x|2024-07-04 01:00:00 a: y|"},
         {"Session Close: abc 1 2020 Aug 5 2024", "23:00:00 a: x|2024-08-05 01:00:00 a: y|"},
         {"--- Log opened Mon Jun  3 02:00 2024", "23:00:00 a: x|2024-06-03 01:00:00 a: y|"},
         {"2024-06-03 00:30 -!- b", "23:00:00 a: x|2024-06-03 01:00:00 a: y|n 0 an event (a join, "
                                    "a part, a mode) was skipped 1 times, first in line 2\n"},
         {"Session Time: Sep 6 24", "23:00:00 a: x|2024-05-02 01:00:00 a: y|"},
         {"**** ENDING LOGGING AT Oct 7 2024", "23:00:00 a: x|2024-10-07 01:00:00 a: y|"},
         {"2024-12-31 13:00:01 <a> z",
          "23:00:00 a: x|2024-12-31 13:00:01 a: z|2025-01-01 01:00:00 a: y|"});
    ROWS("irc", "%s",
         {"13:00 <a> x\n01:00 <a> y\n", "01:00:00 a: y|13:00:00 a: x|n 2 this message is older "
                                        "than an earlier one in its conversation\n"
                                        "n 0 1 messages in 1 conversations were out of time order "
                                        "and have been sorted (--sort hides this note)\n"});
    ROWS("irc", "%s",
         {"Dec 31 23:59 <a> x\nJan 01 00:01 <a> y\nFeb 01 00:01 <a> z\n",
          "2024-12-31 23:59:00 a: x|2025-01-01 00:01:00 a: y|2025-02-01 00:01:00 a: z|"},
         {"Aug 31 23:59 <a> x\nJan 01 00:01 <a> y\n",
          "2024-08-31 23:59:00 a: x|2025-01-01 00:01:00 a: y|"});
}

static void the_name_of_a_file_tells_the_conversation_unless_one_is_given(void **state)
{
    (void)state;
    static const char *const names[][3] = {
        {"net.#a -._2024-05-01.LOG.gz", NULL, "#a"},
        {"#x/2024-05-01.txt", NULL, "#x"},
        {"net/y//20240501.log", NULL, "y"},
        {"z/_chat 2.txt", NULL, "z"},
        {"z/12345.txt", NULL, "12345"},
        {"z/_chat(1).txt", NULL, "z"},
        {"z/_chat-1.txt", NULL, "z"},
        {"z/19991231.log", NULL, "z"},
        {"z/_chats.txt", NULL, "_chats"},
        {"WhatsApp Chat with f.txt.gz", NULL, "f"},
        {"my WhatsApp Chat - g", NULL, "my WhatsApp Chat - g"},
        {"\u200eh .log", NULL, "h"},
        {"i",
         "a\u200e\u200f\u202a\u202c\u202b\u202c\u202d\u202c\u202e\u202c\u2067\u2069\u2068\u2069"
         "\ufeff\tb",
         "a b"},
        {"_2024-05-01.json", NULL, "_"},
        {"a2024-05-011", NULL, "a2024-05-011"},
        {"WhatsApp Chat - b.txt", NULL, "b"},
        {"WhatsApp Chat c", NULL, "WhatsApp Chat c"},
        {".log", NULL, ".log"},
        {"#d", " x#y_2024-05-01\t", "x#y_2024-05-01"},
        {"e", "\u2066a\u2007\u2013\u202fb\u2069 \u00a0", "a \u2013 b"}};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        write_file(names[i][0], "00:00 <a> x\n");
        assert_true(
            read_log("irc", names[i][0],
                     (struct chat_log_options){.conversation = names[i][1], .date = "2024-05-02"}));
        has(0, names[i][2], "a@1714608000:x|");
    }
    char name[601] = "";
    for (size_t i = 0; i < 200; i++) {
        strcat(name, "€");
    }
    assert_true(read_log("irc", "e",
                         (struct chat_log_options){.conversation = name, .date = "2024-05-02"}));
    name[COLUMBA_NAME_MAX_BYTES / 3 * 3] = '\0';
    has(0, name, "a@1714608000:x|");
}

static void a_name_that_says_nothing_needs_a_folder_that_does_or_the_option(void **state)
{
    (void)state;
    static const char *const names[] = {"a/./2024-05-01.log", "a/../_chat.txt",
                                        "2024-05-01/_chat.txt"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        write_file(names[i], "2024-05-01 00:00 <a> x\n");
        assert_false(read_log("irc", names[i], (struct chat_log_options){0}));
        assert_true(was_said("--conversation NAME"));
    }
    write_file("b/2024-05-02.log", "00:00 <a> x\n");
    assert_true(read_log("irc", "b/2024-05-02.log", (struct chat_log_options){0}));
    has(0, "b", "a@1714608000:x|");
    assert_true(
        read_log("irc", "b/2024-05-02.log", (struct chat_log_options){.conversation = "c"}));
    has(0, "c", "a@1714608000:x|");
}

static void a_nick_has_up_to_127_bytes(void **state)
{
    (void)state;
    char content[512];
    snprintf(content, sizeof(content), "2024-05-01 00:00 <%0127d> x\n00:00 <%0128d> y\n", 0, 0);
    read_text("irc", "log", content);
    assert_true(chat.message_count == 1 && strlen(chat.messages[0].sender) == 127);
}

static void a_year_and_a_day_are_not_guessed(void **state)
{
    (void)state;
    write_file("2024-05-01/a.log", "May 01 00:00 <a> x\n");
    assert_false(read_log("irc", "2024-05-01/a.log", (struct chat_log_options){0}));
    assert_true(was_said("line 1 has a time but no date"));
    read_text("irc", "log", "2024-07-01 00:00 <a> x\nJan 01 00:00 <a> y\n");
    has(0, "log", "a@1704067200:y|a@1719792000:x|");
    read_text("irc", "log", "00:00 -!- a has joined\n");
    assert_string_equal(outcome(), EVENT);
}

static void an_action_that_is_too_long_is_a_bad_line_and_not_cut(void **state)
{
    (void)state;
    static char content[COLUMBA_BODY_MAX_BYTES + 256];
    for (int over = 0; over <= 100; over += 100) {
        sprintf(content, "2024-05-01 00:00 * a %0*d\n", COLUMBA_BODY_MAX_BYTES - 4 + over, 0);
        read_text("irc", "log", content);
        assert_int_equal(chat.bad_lines, over > 0);
        assert_true(over || chat.messages[0].text_bytes == COLUMBA_BODY_MAX_BYTES);
    }
}

int chat_irc_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(irssi_logs_tell_the_day_in_lines_of_their_own),
        cmocka_unit_test(weechat_logs_have_tabs),
        cmocka_unit_test(a_channels_name_keeps_all_its_hashes),
        cmocka_unit_test(hexchat_logs_tell_the_year_once),
        cmocka_unit_test(bracketed_times_take_the_day_from_the_files_name_and_go_past_midnight),
        cmocka_unit_test(a_time_without_a_day_needs_one),
        cmocka_unit_test(stamps_of_irc_are_read_in_all_their_forms_and_no_others),
        cmocka_unit_test(lines_of_irc_are_messages_actions_notices_or_events),
        cmocka_unit_test(the_day_of_irc_goes_on_by_marks_and_by_times_that_fall),
        cmocka_unit_test(the_name_of_a_file_tells_the_conversation_unless_one_is_given),
        cmocka_unit_test(a_name_that_says_nothing_needs_a_folder_that_does_or_the_option),
        cmocka_unit_test(a_nick_has_up_to_127_bytes),
        cmocka_unit_test(a_year_and_a_day_are_not_guessed),
        cmocka_unit_test(an_action_that_is_too_long_is_a_bad_line_and_not_cut),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
