/*
 * Every file of an export is a log, belongs to a message, or is reported.
 */
#include "chat_files.h"

#define IOS "[21.6.24, 8:00:00] ann: "
#define ANDROID "21.6.24, 8:00 - ann: "
#define LATER "\n21.6.24, 8:01 - ann: "
#define OTHER_CHAT "20.6.24, 7:00 - zed: private\n"
#define TELEGRAM(type, messages)                                                                   \
    "{`name`:`Choir`,`type`:`" type "`,`id`:3,`messages`:[" messages "]}"
#define BY(name, user, id)                                                                         \
    "{`id`:" id ",`date_unixtime`:`" id "`,`from`:`" name "`,`from_id`:`" user "`,"

static char export[32];

/* Each export gets a folder of its own. */
static void export_begin(void)
{
    static unsigned count;
    count++;
    snprintf(export, sizeof(export), "export%u", count);
}

static void add(const char *name, const char *content)
{
    char path[256];
    snprintf(path, sizeof(path), "%s/%s", export, name);
    write_file(path, content);
}

static bool export_read(void)
{
    return read_log(NULL, export, (struct chat_log_options){.timezone = "UTC"});
}

static void message_is(size_t at, const char *text, const char *file)
{
    assert_true(at < chat.message_count);
    assert_string_equal(chat.messages[at].text, text);
    assert_string_equal(chat.messages[at].media_url ? chat.messages[at].media_url : "", file);
    assert_int_equal(chat.messages[at].type == COLUMBA_TYPE_TEXT, file[0] == '\0');
}

static void a_marker_is_recognised_by_its_file_in_any_language(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {IOS "\u200e<attached: 00000007-a.jpg>", "", "00000007-a.jpg"},
        {IOS "view \u200e< pièce jointe : 00000007-a.jpg >", "view", "00000007-a.jpg"},
        {IOS "two\nlines\n\u200e<Anhang: 00000007-a b.pdf>", "two\nlines", "00000007-a b.pdf"},
        {IOS "\u200f<מצורף: \u202a00000007-a.jpg\u202c>", "", "00000007-a.jpg"},
        {IOS "\u200e<添付：00000007-a.jpg>", "", "00000007-a.jpg"},
        {"[21.6.24, 8:00:00] ann:\u200e<附檔：00000007-a.jpg>", "", "00000007-a.jpg"},
        {IOS "\u200e<00000007-a b.pdf eklendi>", "", "00000007-a b.pdf"},
        {IOS "a.pdf • 3 pages <attached: 00000007-a.pdf>", "a.pdf • 3 pages", "00000007-a.pdf"},
        {IOS "2016-a.jpg <\u200eangehängt>", "", "2016-a.jpg"},
        {ANDROID "IMG-7.jpg (file attached)\nview\nfrom here", "view\nfrom here", "IMG-7.jpg"},
        {ANDROID "9f3c.jpg (soubor byl přiložen)", "", "9f3c.jpg"},
        {ANDROID "\u200fplan (2).v1.pdf (קובץ מצורף)", "", "plan (2).v1.pdf"},
        {ANDROID "IMG-7.jpg（文件附件）", "", "IMG-7.jpg"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        export_begin();
        add("chat.txt", rows[i][0]);
        assert_true(export_read() && chat.message_count == 1);
        const struct columba_id id_without_file = chat.messages[0].id;
        const char *body = strstr(rows[i][0], "ann:") + strlen("ann:");
        assert_string_equal(chat.messages[0].text, body + (body[0] == ' '));
        add(rows[i][2], "bytes");
        assert_true(export_read());
        message_is(0, rows[i][1], rows[i][2]);
        assert_string_equal(said, "");
        assert_memory_equal(&chat.messages[0].id, &id_without_file, sizeof(id_without_file));
    }
}

static void words_that_somebody_typed_after_a_name_stay(void **state)
{
    (void)state;
    export_begin();
    add("chat.txt", ANDROID "plan.pdf (Datei angehängt)" LATER "plan.pdf (die alte)" LATER
                            "<siehe plan.pdf>" LATER "other.pdf (Datei angehängt)");
    add("plan.pdf", "bytes");
    assert_true(export_read());
    message_is(0, "", "plan.pdf");
    message_is(1, "plan.pdf (die alte)", "");
    message_is(2, "<siehe plan.pdf>", "");
    message_is(3, "other.pdf (Datei angehängt)", "");
}

static void typed_words_stay_also_before_the_first_marker(void **state)
{
    (void)state;
    static const char *const others[] = {"zed.pdf", "zed.txt"};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        char log[512];
        snprintf(log, sizeof(log),
                 ANDROID "plan.pdf (die neue)" LATER "plan.pdf (die neue)" LATER
                         "plan.pdf (Datei angehängt)" LATER "%s (Datei angehängt)",
                 others[i]);
        export_begin();
        add("chat.txt", log);
        add("plan.pdf", "bytes");
        add(others[i], OTHER_CHAT);
        assert_true(export_read() && chat.conversation_count == 1);
        message_is(0, "plan.pdf (die neue)", "");
        message_is(2, "", "plan.pdf");
        message_is(3, "", others[i]);
    }
}

static void an_attachment_of_telegram_is_never_a_log(void **state)
{
    (void)state;
    static const char *const attachments[][2] = {
        {"WhatsApp Chat with zed.txt", OTHER_CHAT},
        {"result.json", "{`tests`:4}"},
        {"backup.json", TELEGRAM("private_group", BY("zed", "user9", "1") "`text`:`private`}")},
    };
    static const char *const folders[] = {"files", "chats/chat_01/files"};
    for (size_t i = 0; i < 2 * sizeof(attachments) / sizeof(attachments[0]); i++) {
        char path[128];
        char log[512];
        snprintf(path, sizeof(path), "%s/%s", folders[i % 2], attachments[i / 2][0]);
        snprintf(log, sizeof(log),
                 TELEGRAM("private_group", BY("ann", "user1", "2") "`file`:`%s`}"), path);
        export_begin();
        add("result.json", log);
        add(path, attachments[i / 2][1]);
        assert_true(export_read() && chat.conversation_count == 1);
        has(0, "Choir (3)", "ann (user1)@2:|");
        assert_string_equal(said, "");
        add("result.json", "");
        assert_false(export_read());
    }
}

static void an_attachment_of_whatsapp_is_never_a_log(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {IOS "\u200e<attached: 00000002-WhatsApp Chat with zed.txt>",
         "00000002-WhatsApp Chat with zed.txt", OTHER_CHAT},
        {ANDROID "_chat.txt (file attached)", "_chat.txt", OTHER_CHAT},
        {ANDROID "budget.csv (archivo adjunto)", "budget.csv", "a,b\n1,2\n"},
        {ANDROID "WhatsApp tips.txt (file attached)", "WhatsApp tips.txt", "none\n"},
        {ANDROID "channels.json (file attached)", "channels.json", "[]"},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        export_begin();
        add("choir.txt", rows[i][0]);
        add(rows[i][1], rows[i][2]);
        assert_true(export_read() && chat.message_count == 1 && chat.bad_lines == 0);
        message_is(0, "", rows[i][1]);
        assert_int_equal(was_said("not read as a chat"), i == 1);
    }
}

static void two_logs_that_name_each_other_are_refused(void **state)
{
    (void)state;
    export_begin();
    add("one.txt", ANDROID "two.txt (file attached)");
    add("two.txt", ANDROID "one.txt (file attached)");
    assert_false(export_read());
    assert_true(was_said("one.txt: cannot tell whether it is a chat or an attachment"));
}

static void an_upload_of_slack_is_never_a_log(void **state)
{
    (void)state;
    export_begin();
    add("channels.json", "[]");
    add("choir/2024-05-01.json", "[{`ts`:`1`,`user`:`ann`}]");
    add("__uploads/F1/2023.json", "[{`ts`:`1`,`user`:`zed`}]");
    add("__uploads/F2/_chat.txt", OTHER_CHAT);
    assert_true(export_read() && chat.conversation_count == 1);
    has(0, "choir", "ann@1:|");
    assert_int_equal(chat.unused_files, 2);
}

static void what_was_not_used_is_reported(void **state)
{
    (void)state;
    export_begin();
    add("result.json",
        "{`contacts`:{`list`:[]},`messages`:[" BY(
            "ann", "user1",
            "1") "`file`:`files/a.zip`,"
                 "`thumbnail`:`files/"
                 "a.jpg`,`via_bot`:`@b`,`text`:[{`type`:`mention`,`text`:`@c`}]}]} {}");
    static const char *const files[] = {"files/a.zip",  "files/a.jpg", "files/b.json",
                                        "photos/c.jpg", "d.txt",       "e.zip",
                                        ".DS_Store"};
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        add(files[i], "bytes");
    }
    assert_true(export_read());
    assert_string_equal(
        said, "n 0 result.json: the section \"contacts\" was skipped\n"
              "b 0 result.json: text follows the document in line 1\n"
              "n 0 1 archives inside it were skipped: import each one that holds messages, such as "
              "e.zip\n"
              "n 0 1 text files are not in the telegram format and were skipped, such as d.txt\n"
              "n 0 2 files belong to no imported message and were skipped, such as files/b.json, "
              "photos/c.jpg\n"
              "n 0 the user behind an @name was skipped 1 times, first in message 1\n"
              "n 0 \"thumbnail\" was skipped 1 times, first in message 1\n"
              "n 0 another field, such as \"via_bot\", was skipped 1 times, first in message 1\n");
    assert_int_equal(chat.unused_files, 4);
}

static void mention_is(size_t at, const char *user)
{
    const struct columba_id id = columba_user_id(user);
    assert_non_null(chat.messages[at].envelope);
    assert_int_equal(chat.messages[at].envelope->mention_count, 1);
    assert_memory_equal(chat.messages[at].envelope->mentions, &id, sizeof(id));
}

static void mentions_name_their_users(void **state)
{
    (void)state;
    read_text(NULL, "log", IOS "@\u2068Ben\u00a0Voss\u2069 and @cy");
    mention_is(0, "Ben Voss");
    read_text(
        NULL, "log",
        TELEGRAM("private_group",
                 BY("ann", "user1", "1") "`text`:[{`type`:`mention_name`,`text`:`B`,`user_id`:2},"
                                         "{`type`:`mention_name`,`text`:`C`,`user_id`:4}]}," BY(
                                             "Ben Voss", "user2", "2") "`text`:``}"));
    mention_is(0, "Ben Voss (user2)");
    assert_true(was_said("a mention of a user who never writes was skipped 1 times"));
}

static void a_chat_of_telegram_has_its_kind_title_and_photo(void **state)
{
    (void)state;
#define PHOTO                                                                                      \
    "{`type`:`service`,`date_unixtime`:`1`,`actor`:`a`,`action`:`edit_group_photo`,`photo`:`p."    \
    "jpg`}"
    read_text(NULL, "log", TELEGRAM("public_supergroup", PHOTO));
    assert_int_equal(chat.conversations[0].settings.kind, COLUMBA_KIND_GROUP);
    assert_string_equal(chat.conversations[0].settings.title, "Choir");
    message_is(0, "edit_group_photo", "p.jpg");
    read_text(NULL, "log", TELEGRAM("private_channel", PHOTO));
    assert_int_equal(chat.conversations[0].settings.kind, COLUMBA_KIND_BROADCAST);
    read_text(NULL, "log", TELEGRAM("personal_chat", PHOTO));
    assert_int_equal(chat.conversations[0].settings.kind, COLUMBA_KIND_BY_MEMBERS);
    assert_null(chat.conversations[0].settings.title);
    read_text(NULL, "log", "{`id`:3,`messages`:[" PHOTO "],`name`:`Choir`}");
    assert_true(was_said("\"name\" that follows its \"messages\" was skipped"));
}

static void a_folder_of_slack_may_have_its_channels_id(void **state)
{
    (void)state;
    export_begin();
    add("channels.json", "[{`id`:`C7`,`name`:`хор`,`members`:[`ann`,`ben`]}]");
    add("C7/2024-05-01.json", "[{`ts`:`1`,`user`:`ann`,`files`:[{`mode`:`tombstone`}]}]");
    for (size_t memory_bytes = 0; memory_bytes < 2; memory_bytes++) { /* also sorted on disk */
        assert_true(
            read_log(NULL, export, (struct chat_log_options){.memory_bytes = memory_bytes}));
        has(0, "хор", "ann@1:|");
        assert_int_equal(chat.conversations[0].member_count, 2);
        assert_int_equal(chat.conversations[0].settings.kind, COLUMBA_KIND_GROUP);
        assert_int_equal(chat.messages[0].type, COLUMBA_TYPE_FILE);
    }
}

static void overlapping_exports_in_one_folder_give_each_message_once(void **state)
{
    (void)state;
    export_begin();
    add("may/result.json", TELEGRAM("private_group", BY("ann", "user1", "1") "`text`:`a`}"));
    add("oct/result.json", TELEGRAM("private_group", BY("Ann V", "user1", "1") "`text`:`a`}," BY(
                                                         "Ann V", "user1", "2") "`text`:`a`}"));
    assert_true(export_read());
    has(0, "Choir (3)", "ann (user1)@1:a|ann (user1)@2:a|");
    export_begin();
    add("a.txt", ANDROID "ok\n" ANDROID "ok");
    add("b.txt", ANDROID "ok\n" ANDROID "ok\n" ANDROID "ok");
    assert_true(read_log(NULL, export, (struct chat_log_options){.conversation = "choir"}));
    assert_int_equal(chat.message_count, 3);
    assert_true(was_said("a message that another file has too was skipped 2 times"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_marker_is_recognised_by_its_file_in_any_language),
        cmocka_unit_test(words_that_somebody_typed_after_a_name_stay),
        cmocka_unit_test(typed_words_stay_also_before_the_first_marker),
        cmocka_unit_test(an_attachment_of_telegram_is_never_a_log),
        cmocka_unit_test(an_attachment_of_whatsapp_is_never_a_log),
        cmocka_unit_test(two_logs_that_name_each_other_are_refused),
        cmocka_unit_test(an_upload_of_slack_is_never_a_log),
        cmocka_unit_test(what_was_not_used_is_reported),
        cmocka_unit_test(mentions_name_their_users),
        cmocka_unit_test(a_chat_of_telegram_has_its_kind_title_and_photo),
        cmocka_unit_test(a_folder_of_slack_may_have_its_channels_id),
        cmocka_unit_test(overlapping_exports_in_one_folder_give_each_message_once),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
