/*
 * Text arrives as it was written, and in the conversation that it was written in.
 */
#include "chat_files.h"

#define IRC_LINE(day, text) "2024-05-0" day " 00:00 <a> " text "\n"

static void folder_read(const char *name)
{
    if (!read_log(NULL, name, (struct chat_log_options){.timezone = "UTC"})) {
        fail_msg("%s: %s", name, said);
    }
}

/* "member -outsider ", of the first conversation. */
static void members_are(const char *expected)
{
    char found[256] = "";
    for (size_t i = 0; i < chat.conversations[0].member_count; i++) {
        const struct chat_member *member = &chat.conversations[0].members[i];
        const size_t used = strlen(found);
        snprintf(found + used, sizeof(found) - used, "%s%s ", member->has_left ? "-" : "",
                 member->name);
    }
    assert_string_equal(found, expected);
}

static void slack_keeps_angle_brackets_that_are_no_reference(void **state)
{
    (void)state;
#define STAYS(text) {text, "00:00:00 slack: " text "|"}
    ROWS("slack", "[{`ts`:`" MAY_1 "`,`text`:`%s`}]", STAYS("if a < b and c > d"),
         STAYS("<b>bold</b> <!DOCTYPE html> <!-- no -->"), STAYS("Either<A|B> <std::string>"),
         STAYS("x <a||b> y"), STAYS("map<string:int> a<b:c>d <xsl:template> <#fff>"),
         {"1 < 2, says <@U1> in <https://a.example|this> <mailto:a@b.example>",
          "00:00:00 slack: 1 < 2, says @U1 in this (https://a.example) mailto:a@b.example|"},
         {"<!date^1^{date} at {time}|noon>", "00:00:00 slack: @noon|"});
}

static void a_garbled_slack_folder_stops_the_import(void **state)
{
    (void)state;
    write_file("s/channels.json", "[{`name`:`café`,`members`:[`a`]}]");
    write_file("s/café/2024-05-01.json", "[{`ts`:`1`,`user`:`b`,`text`:`linux`}]");
    write_file("s/cafe\u0301/2024-05-03.json", "[{`ts`:`3`,`user`:`a`,`text`:`mac`}]");
    folder_read("s");
    assert_int_equal(chat.conversation_count, 1);
    has(0, "café", "b@1:linux|a@3:mac|");
    members_are("a -b ");
    write_file("s/caf├⌐/2024-05-04.json", "[{`ts`:`4`,`user`:`b`,`text`:`dos`}]");
    assert_false(read_log(NULL, "s", (struct chat_log_options){0}));
    assert_true(was_said("may be garbled"));
}

static void an_iphones_notice_names_its_sender_with_or_without_a_tilde(void **state)
{
    (void)state;
    static const char *const notices[] = {"~\u202fb: \u200eb left", "~ b: \u200e~ b left",
                                          "~ b: \u200eb hat die Gruppe verlassen.",
                                          "~ b: \u200ea removed b", "a: \u200ea removed b"};
    for (size_t i = 0; i < sizeof(notices) / sizeof(notices[0]); i++) {
        char content[256];
        snprintf(content, sizeof(content),
                 "[1.5.24, 9:00:00] a: x\n[1.5.24, 9:01:00] ~ b: y\n[1.5.24, 9:02:00] %s\n",
                 notices[i]);
        read_text("whatsapp", "log", content);
        assert_int_equal(chat.message_count, 2);
        members_are("a -~ b ");
    }
}

static void a_chinese_iphone_has_no_space_before_a_file(void **state)
{
    (void)state;
    write_file("w/_chat.txt", "\u200e[2024/5/1 09:00:00] 李:<附件：00000001-AUDIO.opus>\n"
                              "[2024/5/1 09:00:01] a: b:<c>\n");
    write_file("w/00000001-AUDIO.opus", "x");
    folder_read("w");
    assert_string_equal(outcome(),
                        "[w] 09:00:00 李:  {audio 00000001-AUDIO.opus}|09:00:01 a: b:<c>|");
}

static void hexchats_status_lines_make_no_members(void **state)
{
    (void)state;
    read_text("irc", "log",
              "**** BEGIN LOGGING AT Wed May  1 09:00:00 2024\n"
              "May 01 09:00:00 *\tLooking up irc.example\n"
              "May 01 09:00:00 *\t*** Checking Ident\n"
              "May 01 09:00:00 *\t- Welcome\n"
              "May 01 09:00:00 *\tChanServ gives voice to a\n"
              "May 01 09:00:00 *\tChanServ sets ban on *!*@host\n"
              "May 01 09:00:00 *\t[b] (~b@host): Bea\n"
              "May 01 09:00:00 *\t[b] @#a #c\n"
              "May 01 09:00:00 *\t[b] irc.example :A server\n"
              "May 01 09:00:00 *\t[b] idle 00:00:05, signon: Wed May  1 08:00:00\n"
              "May 01 09:00:00 *\t[b] is logged in as b\n"
              "May 01 09:00:00 *\t[b] End of WHOIS list.\n"
              "May 01 09:00:00 *\tCannot join #c (You are banned).\n"
              "May 01 09:00:01 *\tVerbindung getrennt\n"
              "May 01 09:00:02 *\ta gives voice to the poor\n"
              "May 01 09:00:03 <a>\tx\n");
    has(0, "log",
        "Verbindung@1714554001:/me getrennt|a@1714554002:/me gives voice to the poor|"
        "a@1714554003:x|");
    members_are("-Verbindung a ");
    assert_true(was_said("skipped 12 times"));
}

static void irc_folders_by_year_and_month_are_one_channel(void **state)
{
    (void)state;
    write_file("y/#a/2023/2023-12-31.log", "00:00 <a> x\n");
    write_file("y/#a/2024/05/01.log", IRC_LINE("1", "y"));
    write_file("y/#a/2024-05/20240502.log", "00:00 <a> z\n");
    folder_read("y");
    assert_int_equal(chat.conversation_count, 1);
    has(0, "#a", "a@1703980800:x|a@" MAY_1 ":y|a@1714608000:z|");
}

static void rotated_irc_files_are_one_channel_and_versions_are_not(void **state)
{
    (void)state;
    write_file("r/#a.2.log", IRC_LINE("1", "x"));
    write_file("r/#a.1.log", IRC_LINE("2", "y"));
    write_file("r/#a.log", IRC_LINE("3", "z"));
    write_file("r/#a.12.log", IRC_LINE("1", "other"));
    folder_read("r");
    has(0, "#a", "a@" MAY_1 ":x|a@1714608000:y|a@1714694400:z|");
    has(1, "#a.12", "a@" MAY_1 ":other|");
    write_file("gap/#b.2.log", IRC_LINE("1", "x"));
    write_file("gap/#b.log", IRC_LINE("3", "z"));
    write_file("gap/#v3.2.log", IRC_LINE("1", "x"));
    write_file("gap/#v3.log", IRC_LINE("3", "z"));
    folder_read("gap");
    has(0, "#b", "a@" MAY_1 ":x|a@1714694400:z|");
    assert_int_equal(chat.conversation_count, 3);
}

static void a_folder_without_a_log_names_what_it_has(void **state)
{
    (void)state;
    write_file("n/2024-05-01", "00:00 <a> x\n");
    assert_false(read_log("irc", "n", (struct chat_log_options){0}));
    assert_true(was_said("such as 2024-05-01: in a folder or archive, a log's name must end"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slack_keeps_angle_brackets_that_are_no_reference),
        cmocka_unit_test(a_garbled_slack_folder_stops_the_import),
        cmocka_unit_test(an_iphones_notice_names_its_sender_with_or_without_a_tilde),
        cmocka_unit_test(a_chinese_iphone_has_no_space_before_a_file),
        cmocka_unit_test(hexchats_status_lines_make_no_members),
        cmocka_unit_test(irc_folders_by_year_and_month_are_one_channel),
        cmocka_unit_test(rotated_irc_files_are_one_channel_and_versions_are_not),
        cmocka_unit_test(a_folder_without_a_log_names_what_it_has),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
