/*
 * Who can read an imported conversation: nobody becomes a member on a guess.
 */
#include "chat_files.h"

#define TABLE "ts,text,conversation_id,from,to\n"
#define ROW MAY_1 ",x,"
#define B_LEFT "1.5.24 9:00 - a: x\n1.5.24 9:01 - b: x\n1.5.24 9:02 - b left\n"
#define THREE_WROTE "1.5.24 9:00 - a: x\n1.5.24 9:00 - b: x\n1.5.24 9:00 - c: x\n1.5.24 9:01 - "

/* "conversation: member -outsider;" */
static void members_are(const char *name, struct chat_log_options options, const char *expected)
{
    char found[1024] = "";
    FILE *out = fmemopen(found, sizeof(found), "w");
    assert_true(read_log(NULL, name, options));
    for (size_t c = 0; c < chat.conversation_count; c++) {
        const struct chat_conversation *conversation = &chat.conversations[c];
        fprintf(out, "%s:", conversation->name);
        for (size_t i = 0; i < conversation->member_count; i++) {
            const struct chat_member *member = &conversation->members[i];
            fprintf(out, " %s%s", member->has_left ? "-" : "", member->name);
        }
        fputc(';', out);
    }
    fclose(out);
    assert_string_equal(found, expected);
}

static void text_gives(const char *content, const char *expected)
{
    write_file("log", content);
    members_are("log", (struct chat_log_options){0}, expected);
}

static void a_certain_notice_of_joining_settles_a_doubtful_line(void **state)
{
    (void)state;
    const struct chat_log_options certain = {.membership.must_be_certain = true};
#define C_JOINED "1.5.24 9:00 - a: x\n1.5.24 9:01 - c joined using this group's invite link\n"
#define C_MAY_WRITE "1.5.24 9:05 - a: x\n1.5.24 9:05 - c: x\n"
    write_file("log", C_JOINED C_MAY_WRITE);
    members_are("log", certain, "log: a c;");
    write_file("log", C_JOINED);
    members_are("log", certain, "log: a;");
    write_file("log", C_JOINED "1.5.24 9:02 - c left\n" C_MAY_WRITE);
    assert_false(read_log(NULL, "log", certain));
    write_file("log", "1.5.24 9:00 - a: x\n1.5.24 9:00 - a added c\n" C_MAY_WRITE);
    assert_false(read_log(NULL, "log", certain));
}

static void an_irc_bots_events_make_no_members(void **state)
{
    (void)state;
    text_gives("[2024-05-01 09:00:00] a: x\n[2024-05-01 09:01:00] b, quitting. (Quit: Bye.)\n"
               "[2024-05-01 09:02:00] c (work): y (z)\n",
               "log: a c (work);");
    write_file("log", "[2024-05-01 09:00:00] a: x\n[2024-05-01 09:01:00] *** Joins: b (b@host)\n");
    assert_false(read_log(NULL, "log", (struct chat_log_options){0}));
    assert_true(was_said("--format irc"));
}

static void a_null_is_neither_a_user_nor_a_conversation(void **state)
{
    (void)state;
    text_gives(TABLE ROW "NULL,a,b\n" ROW "`None`,c,d\n" ROW "g,a,NA\n" ROW ",a,a",
               "direct:a,b: a b;direct:c,d: c d;g: a;notes:a: a;");
    text_gives(TABLE ROW "NULL,a,b", "direct:a,b: a b;");
    members_are("log", (struct chat_log_options){.conversation = "all"}, "direct:a,b: a b;");
    text_gives(TABLE ROW "NA,a,\n" ROW "g,nan,", "");
    assert_true(chat.bad_lines == 2 && was_said("--null"));
    members_are("log", (struct chat_log_options){.csv.nulls = ""}, "NA: a;g: nan;");
}

static void a_placeholder_or_a_medium_does_not_join_private_chats(void **state)
{
    (void)state;
    write_file("log", TABLE ROW "0,a,b\n" ROW "0,a,c");
    assert_false(read_log(NULL, "log", (struct chat_log_options){0}));
    members_are("log", (struct chat_log_options){.csv.nulls = "0"},
                "direct:a,b: a b;direct:a,c: a c;");
    write_file("log", "ts,text,channel,from,to\n" ROW "web,a,b\n" ROW "web,c,d");
    assert_false(read_log(NULL, "log", (struct chat_log_options){0}));
    char *columns[] = {"conversation_id=", NULL};
    members_are("log", (struct chat_log_options){.csv.columns = columns},
                "direct:a,b: a b;direct:c,d: c d;");
    columns[0] = "conversation_id=channel";
    members_are("log", (struct chat_log_options){.csv.columns = columns}, "web: a b c d;");
    text_gives(TABLE ROW "0,a,b\n" ROW "0,b,a", "0: a b;");
}

static void numbers_name_the_right_users(void **state)
{
    (void)state;
    text_gives(TABLE ROW ",1,2.0\n" ROW ",2,1.0\n" ROW "3.0,1,3.0", "direct:1,2: 1 2;3: 1;");
    text_gives(TABLE ROW "2.0,a,\n" ROW "2.1,1e18,", "2.0: a;2.1: 1e18;");
    text_gives(TABLE ROW "1.5E+17,a,\n" ROW "g,`1,5e+17`,\n" ROW "g,a,12345678901234568.0", "");
    assert_int_equal(chat.bad_lines, 3);
}

static void whatsapp_leaves_out_who_was_quoted_or_has_gone(void **state)
{
    (void)state;
    text_gives("1.5.24 9:00 - a: see\n[1.5.24 9:00] b: x", "log: a;");
    text_gives("1.5.24 9:00 - a: see\n1.5.24 8:00 - b: x\n1.5.24 8:01 - c: y\n1.5.24 8:02 - a: z",
               "log: a -b -c;");
    members_are("log", (struct chat_log_options){.memory_bytes = 1}, "log: a -b -c;");
    text_gives("[1.5.24 9:00] a: x\r\n[1.5.24 9:00] a: see\n[1.5.24 9:00] b: y\r\n", "log: a -b;");
    text_gives("[1.5.24 9:00] a: x\n[1.5.24 9:00] b: y\n[1.5.24 9:00] b: \u200eb left",
               "log: a -b;");
    text_gives("1.5.24 9:00 - a: x\n1.5.24 9:00 - b: x\n1.5.24 9:00 - c: x\n1.5.24 9:00 - d: x\n"
               "1.5.24 9:01 - a removed b, c and d.\n1.5.24 9:02 - You added c and e\n1.5.24 9:02 "
               "- d: a left",
               "log: a -b c d;");
    text_gives(THREE_WROTE "a hat b und c entfernt", "log: a -b -c;");
    text_gives(THREE_WROTE "a eliminó a b y c", "log: a -b -c;");
    text_gives(THREE_WROTE "a removeu b e c", "log: a -b -c;");
    text_gives(THREE_WROTE "b wurde entfernt", "log: a -b c;");
    text_gives(THREE_WROTE "b foi removido(a)", "log: a -b c;");
    text_gives(THREE_WROTE "b left\n1.5.24 9:02 - a: see\n1.5.24 8:00 - a added b", "log: a -b c;");
}

static void whatsapp_asks_about_a_line_of_the_same_minute(void **state)
{
    (void)state;
    static const char *const undecided[] = {
        "1.5.24 9:00 - a: see\n1.5.24 9:00 - b: x\n1.5.24 9:01 - a: secret",
        "[1.5.24 9:00] a: see\n[1.5.24 9:00] b: x",
        B_LEFT "1.5.24 9:03 - a: see\n1.5.24 9:03 - b: x",
        B_LEFT "1.5.24 9:03 - a: see\n1.5.24 9:03 - a added b",
    };
    static const char *const certain[] = {
        "1.5.24 9:00 - a: x\n1.5.24 9:00 - b: x\n1.5.24 9:01 - b: x\n1.5.24 9:01 - a: x",
        "[1.5.24 9:00] a: x\r\n[1.5.24 9:00] b: x\r\n",
        "[1.5.24 9:00:05] a: x\n[1.5.24 9:00:05] b: x",
        B_LEFT "1.5.24 9:02 - a added b",
    };
    char *b[] = {"b", NULL};
    const struct chat_log_options strict = {.membership = {true, NULL, NULL}};
    const struct chat_log_options with_b = {.membership = {true, b, NULL}};
    const struct chat_log_options without_b = {.membership = {true, NULL, b}};
    for (size_t i = 0; i < sizeof(certain) / sizeof(certain[0]); i++) {
        write_file("log", undecided[i]);
        assert_false(read_log(NULL, "log", strict));
        assert_true(was_said("whether 'b' is a member") && was_said("--not-member NAME"));
        members_are("log", with_b, "log: a b;");
        members_are("log", without_b, "log: a -b;");
        write_file("log", certain[i]);
        members_are("log", strict, "log: a b;");
        members_are("log", without_b, "log: a -b;");
    }
    write_file("log", B_LEFT);
    assert_false(read_log(NULL, "log", with_b));
    write_file("log", "1.5.24 9:00 - B: x");
    assert_false(read_log(NULL, "log", without_b));
    write_file("log", TABLE ROW "g,b,");
    assert_false(read_log(NULL, "log", without_b));
    assert_true(was_said("only to WhatsApp"));
}

static void whatsapp_admits_a_sender_out_of_order_when_told(void **state)
{
    (void)state;
    char *b[] = {"b", NULL};
    const struct chat_log_options with_b = {.membership = {true, b, NULL}};
    const char *late = "1.5.24 9:01 - a: x\n1.5.24 9:00 - b: x";
    text_gives(late, "log: a -b;");
    members_are("log", with_b, "log: a b;");
    write_file("log", "1.5.24 9:01 - a: x\n1.5.24 9:00 - b: x\n1.5.24 9:02 - b left");
    assert_false(read_log(NULL, "log", with_b));
    write_file("both/one.txt", late);
    write_file("both/two.txt", "1.5.24 9:00 - a: x\n1.5.24 9:00 - b: x");
    members_are("both", with_b, "one: a -b;two: a b;");
}

static void whatsapp_asks_about_both_sides_of_a_break_in_the_order(void **state)
{
    (void)state;
    static const char *const broken[] = {
        "1.5.24 9:00 - a: see\n1.5.24 23:00 - b: x\n1.5.24 9:05 - c: secret",
        "1.5.24 9:00 - a: see\n1.5.24 9:30 - b: x\n1.5.24 9:31 - b: y\n1.5.24 9:05 - c: x\n"
        "1.5.24 9:06 - c: y",
        "[1.5.24 9:00:00] a: see\n[1.5.24 9:00:30] b: x\n[1.5.24 9:00:10] c: x",
        B_LEFT "1.5.24 9:03 - a: see\n1.5.24 9:30 - b: x\n1.5.24 9:05 - c: x",
    };
    char *b[] = {"b", NULL};
    char *c[] = {"c", NULL};
    const struct chat_log_options strict = {.membership = {true, NULL, NULL}};
    for (size_t i = 0; i < sizeof(broken) / sizeof(broken[0]); i++) {
        write_file("log", broken[i]);
        assert_false(read_log(NULL, "log", strict));
        assert_true(was_said("whether 'b' is") && was_said("whether 'c' is"));
        members_are("log", (struct chat_log_options){.membership = {true, c, b}}, "log: a -b c;");
        members_are("log", (struct chat_log_options){.membership = {true, b, c}}, "log: a b -c;");
    }
    write_file("log", B_LEFT "1.5.24 9:03 - a: see\n1.5.24 9:30 - a added b\n1.5.24 9:05 - a: x");
    assert_false(read_log(NULL, "log", strict));
    assert_true(was_said("whether 'b' is"));
    write_file("log", "1.5.24 9:00 - a: x\n1.5.24 9:01 - b: x\n1.5.24 9:30 - b: x\n"
                      "1.5.24 9:05 - c: x\n1.5.24 9:31 - c: x");
    members_are("log", strict, "log: a b c;");
}

static void slack_has_its_listed_members_or_else_those_who_stayed(void **state)
{
    (void)state;
    const char *day = "[{`ts`:`1`,`user`:`A`},{`ts`:`2`,`user`:`B`},{`ts`:`3`,`username`:`bot`},"
                      "{`ts`:`4`,`user`:`X`,`user_profile`:{`name`:`guest`}},"
                      "{`ts`:`5`,`user`:`A`,`subtype`:`channel_leave`}]";
    write_file("slack/users.json", "[{`id`:`A`,`name`:`a`},{`id`:`B`,`name`:`b`}]");
    write_file("slack/channels.json", "[{`name`:`listed`,`members`:[`A`]}]");
    write_file("slack/listed/2024-05-01.json", day);
    write_file("slack/unlisted/2024-05-01.json", day);
    members_are("slack", (struct chat_log_options){0},
                "listed: a -b -bot -guest;unlisted: -a b -bot -guest;");
}

static void telegram_leaves_out_who_was_removed(void **state)
{
    (void)state;
    text_gives("{`name`:`g`,`messages`:[{`id`:1,`date_unixtime`:`1`,`from`:`b`,`from_id`:`u2`,"
               "`file`:`(File not included.)`,`file_name`:`plan.pdf`},"
               "{`id`:2,`date_unixtime`:`2`,`type`:`service`,`actor`:`a`,`actor_id`:`u1`,"
               "`action`:`remove_members`,`members`:[null,`b`]}]}",
               "g: -b (u2) a (u1);");
    assert_string_equal(chat.messages[0].media_url, "plan.pdf");
}

static void two_peoples_chats_with_a_third_stay_apart(void **state)
{
    (void)state;
    write_file("phones/a/WhatsApp Chat with c.txt", "1.5.24 9:00 - a: x");
    write_file("phones/b/WhatsApp Chat with c.txt", "1.5.24 9:00 - b: x");
    assert_false(read_log(NULL, "phones", (struct chat_log_options){0}));
    members_are("phones", (struct chat_log_options){.conversation = "c"}, "c: a b;");
    write_file("irc/a/2023/c.log", "2023-05-01 09:00 <a> x");
    write_file("irc/a/c.log-20240502", "2024-05-01 09:00 <c> x");
    write_file("irc/a/c.old", "2024-05-01 09:00 <d> x");
    members_are("irc", (struct chat_log_options){0}, "c: a c;");
    assert_true(was_said("skipped, such as a/c.old"));
    write_file("irc/b/c.log.1", "2024-05-01 09:00 <b> x");
    assert_false(read_log(NULL, "irc", (struct chat_log_options){0}));
    assert_true(was_said("--conversation"));
}

static void two_exports_in_one_folder_do_not_add_up_their_members(void **state)
{
    (void)state;
    write_file("pair/a.txt", B_LEFT "1.5.24 9:03 - a: secret");
    write_file("pair/b.txt", "1.5.24 9:00 - a: x\n1.5.24 9:01 - b: x");
    members_are("pair", (struct chat_log_options){.conversation = "c"}, "c: a -b;");
    write_file("pair/b.txt", B_LEFT "1.5.24 9:03 - a: secret\n1.5.24 9:04 - b: back");
    members_are("pair", (struct chat_log_options){.conversation = "c"}, "c: a b;");

    write_file("twice/a/c/2024-05-01.json", "[{`ts`:`1`,`user`:`a`}]");
    write_file("twice/a/channels.json", "[{`id`:`C1`,`name`:`c`,`members`:[`a`,`b`]}]");
    write_file("twice/b/channels.json", "[{`id`:`C1`,`name`:`c`,`members`:[`b`,`a`]}]");
    members_are("twice", (struct chat_log_options){0}, "c: a b;");
    write_file("twice/b/channels.json", "[{`id`:`C1`,`name`:`c`,`members`:[`a`]}]");
    assert_false(read_log(NULL, "twice", (struct chat_log_options){0}));
    write_file("twice/b/channels.json", "[{`id`:`C2`,`name`:`c`,`members`:[`a`,`b`]}]");
    assert_false(read_log(NULL, "twice", (struct chat_log_options){0}));
    assert_true(was_said("import each export alone"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_certain_notice_of_joining_settles_a_doubtful_line),
        cmocka_unit_test(an_irc_bots_events_make_no_members),
        cmocka_unit_test(a_null_is_neither_a_user_nor_a_conversation),
        cmocka_unit_test(a_placeholder_or_a_medium_does_not_join_private_chats),
        cmocka_unit_test(numbers_name_the_right_users),
        cmocka_unit_test(whatsapp_leaves_out_who_was_quoted_or_has_gone),
        cmocka_unit_test(whatsapp_asks_about_a_line_of_the_same_minute),
        cmocka_unit_test(whatsapp_admits_a_sender_out_of_order_when_told),
        cmocka_unit_test(whatsapp_asks_about_both_sides_of_a_break_in_the_order),
        cmocka_unit_test(slack_has_its_listed_members_or_else_those_who_stayed),
        cmocka_unit_test(telegram_leaves_out_who_was_removed),
        cmocka_unit_test(two_peoples_chats_with_a_third_stay_apart),
        cmocka_unit_test(two_exports_in_one_folder_do_not_add_up_their_members),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
