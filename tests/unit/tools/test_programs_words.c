/*
 * Part of test_programs: which options go together, and corners of what commands ask and show.
 */
#include "commands_world.h"

#include "tools/columba/columba_commands.h"

/* Each option with a + for the forms that take it. A key that is not there ends those. */
static void options_fit(const char *const *forms, const char *const (*options)[2], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; options[i][1][k] != '\0'; k++) {
            const bool fits = options[i][1][k] == '+';
            ended(command("%s %s --key-file nothing", forms[k], options[i][0]), fits ? 2 : 1,
                  fits ? "--key-file: IO" : "usage: ");
        }
    }
}

static void each_option_of_row_is_refused_where_it_would_be_passed_over(void **state)
{
    (void)state;
    static const char *const forms[] = {"row put t p r a=1", "row get t p r", "row scan t p",
                                        "row delete t p r", "row delete t p --all"};
    static const char *const options[][2] = {
        {"--if a=1", "+--+-"},    {"--if-no a", "+--+-"},      {"--if-present", "+--+-"},
        {"--if-absent", "+--+-"}, {"--set a=1", "+--+-"},      {"--stamp 1", "+--+-"},
        {"--first b=1", "+----"}, {"--greatest b=1", "+----"}, {"--stdin b", "+----"},
        {"--expires 1", "+----"}, {"--replace", "+----"},      {"--limit 1", "--+--"},
        {"--cursor a", "--+--"},  {"--backwards", "--+--"},    {"--from a", "--+-+"},
        {"--to a", "--+-+"},      {"--all", "--+-+"},          {"--for-good", "---+-"},
        {"--serial", "-+---"}};
    options_fit(forms, options, COUNT_OF(options));
}

static void so_are_those_of_conversation_and_of_changes(void **state)
{
    (void)state;
    static const char *const forms[] = {
        "conversation create c a", "conversation title c t", "conversation set c --may-add all",
        "conversation show c",     "conversation members c", "conversation list a"};
    static const char *const options[][2] = {
        {"--by a", "+++---"},          {"--as a", "----+-"},         {"--member a", "+-----"},
        {"--history start", "-++---"}, {"--may-send all", "-++---"}, {"--retention 1d", "-++---"}};
    options_fit(forms, options, COUNT_OF(options));
    options_fit((const char *[]){"conversation leave c --by a"},
                (const char *const[][2]){{"--as a", "-"}, {"--may-add all", "-"}}, 2);
#define OF " --from a --to c --message " SOME_ID
    static const char *const changes[] = {"edit x" OF, "react x" OF, "column remove x" OF,
                                          "delete" OF, "pin" OF};
    static const char *const theirs[][2] = {
        {"--for-me", "---+-"}, {"--unsigned", "---+-"}, {"--remove", "----+"}};
    options_fit(changes, theirs, COUNT_OF(theirs));
}

static void so_are_those_of_secure_and_archive(void **state)
{
    (void)state;
    static const char *const forms[] = {"secure send a c x", "secure save a u",
                                        ("secure delete a c " SOME_ID), "secure talk a c",
                                        "secure remove a c b d"};
    static const char *const options[][2] = {{"--reply-to " SOME_ID, "+----"},
                                             {"--attach f", "+----"},
                                             {"--for-me", "--+--"},
                                             {"--directory d", "-+---"},
                                             {"--endpoint e --endpoint-ca f", "-+---"}};
    options_fit(forms, options, COUNT_OF(options));
    static const char *const archives[] = {
        "archive create a", "archive key a",     "archive sync a",  "archive share a b",
        "archive join a",   "archive recover a", "archive delete a"};
    options_fit(archives, (const char *const[][2]){{"--recovery-key-file f", "----+++"}}, 1);
}

static void the_error_for_programs_is_the_last_one_with_a_code(void **state)
{
    (void)state;
    file_add("log", "{`conversation`:`a`,`sender`:`x`,`ts_ms`:1,`text`:``,`mood`:1}\n");
    ended(command("import log --format json --consistency SOME"), 1, "{`error`:{`code`:`USAGE`");
    fake_refuse(node, (struct message_status){
                          .error = ERR_ID_CONFLICT, .needed = 2, .text = slice_of_text("no")});
    ended(command("import log --format json"), 2, "{`error`:{`code`:`ID_CONFLICT`");
    assert_non_null(strstr(inside.err, "ID_CONFLICT: no`}"));
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER, .needed = 1});
    ended(command("row put t p r a=1"), 2, "(1 replicas needed, 0 answered); add members");
    assert_null(strstr(inside.err, "may have been applied"));
    ended(command("ping 'a\033' -n 2"), 2, "a\\x1b: 0 of 2 answered\n");
    ended(
        command("seal --help"), 0,
        "\n  --new-passphrase-file FILE\n                            file with the new passphrase");
    ended(command("--help --format json"), 0, "usage: ");
    assert_null(strstr(inside.out, "`error`"));
    setenv("COLUMBA_IDENTITY", "nothing", 1);
    const int code = command("import log --live");
    unsetenv("COLUMBA_IDENTITY");
    ended(code, 2, "starting: IO");
}

static void all_columns_and_reactions_of_a_message_are_shown(void **state)
{
    (void)state;
    char of[128];
    node->script = NULL;
    ended(command("send --from alice --to garden --mention bob --expires 1h x"), 0, "");
    snprintf(of, sizeof(of), "--from alice --to garden --message %.36s", inside.out);
    ended(command("column set a 1 %s", of), 0, "");
    ended(command("column set b 2 %s", of), 0, "");
    ended(command("history garden --format json"), 0,
          "`columns`:[{`name`:`a`,`value`:`1`},{`name`:`b`,`value`:`2`}]");
    ended(command("history garden"), 0, "alice: (mentions 1, TTL 3600 s) x\n");
    ended(command("export garden"), 0, "2 reactions and columns were not exported");
    ended(command("edit y %s", of), 0, "");
    ended(command("react z %s", of), 0, "");
    file_add("key", "%064d", 1);
    ended(command("send --from alice --to garden --key-file key x"), 0, "");
    ended(command("export garden"), 2, "skipped 1 messages that could not be decrypted");
    ended(command("delete %s", of), 0, "");
    ended(command("export garden --key-file key"), 0, "");
    assert_string_equal(inside.err, "");
}

static bool strangers_refuse(struct fake_node *fake, const struct message *request,
                             struct message *answer)
{
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id *reader = request->type == MESSAGE_HISTORY_READ ? &request->history_read.reader
                              : request->type == MESSAGE_MEMBERS_READ
                                  ? &request->members_read.reader
                              : request->type == MESSAGE_INBOX_READ ? &request->inbox_read.user
                                                                    : &alice;
    (void)fake;
    return !id_equal(reader, &alice) && refuse(answer, ERR_FORBIDDEN);
}

/* As an identity that speaks for one user has to. */
static void what_a_command_looks_up_by_the_way_it_reads_as_its_user(void **state)
{
    (void)state;
    char id[ID_TEXT_BYTES];
    file_add("log", "{`conversation`:`garden`,`sender`:`alice`,`ts_ms`:1,`text`:``,`type`:7}\n");
    log_add("garden", "alice", 2, "plain");
    ended(command("import log"), 0, "");
    LOCKED(id_to_text(&node->rows[0].message, id), node->has_gap = true);
    node->script = strangers_refuse;
    ended(command("delete --from alice --to garden --message %s", id), 2,
          "is end-to-end encrypted");
    assert_int_equal(node->asked[MESSAGE_CHANGE], 0);
    ended(command("export --user alice"), 0, "`plain`");
    conversation_name("b");
    ended(command("sync alice -d phone"), 0, "read the conversations' histories of garden, b\n");
}

static bool roles_tell(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    static struct message_member_row rows[2];
    (void)fake;
    for (uint32_t i = 0; i < 2; i++) {
        const struct slice name = slice_of_text(i ? "bob" : "alice");
        rows[i] = (struct message_member_row){.user = id_of_name(ID_USER, name),
                                              .name = name,
                                              .role = i ? COLUMBA_ROLE_ADMIN : COLUMBA_ROLE_OWNER};
    }
    *answer = (struct message){.type = MESSAGE_MEMBERS, .members = {.rows = rows, .row_count = 2}};
    return request->type == MESSAGE_MEMBERS_READ;
}

static void no_admin_stands_before_the_owner_in_an_export(void **state)
{
    (void)state;
    node->script = roles_tell;
    ended(command("export garden"), 0, "`members`:[{`name`:`alice`");
}

static void each_setting_is_enough_by_itself_also_an_empty_one(void **state)
{
    (void)state;
    static const struct {
        const char *option;
        uint32_t set;
    } rows[] = {{"--draft ''", COLUMBA_INBOX_SET_DRAFT},
                {"--muted no", COLUMBA_INBOX_SET_MUTED},
                {"--pinned no", COLUMBA_INBOX_SET_PINNED},
                {"--archived no", COLUMBA_INBOX_SET_ARCHIVED},
                {"--accept", COLUMBA_INBOX_SET_ACCEPTED}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        uint32_t set;
        ended(command("inbox-set --user alice --conversation garden %s", rows[i].option), 0, "");
        LOCKED(set = node->last_choice.choices);
        assert_int_equal(set, rows[i].set);
    }
    ended(command("conversation title garden ''"), 0, "");
    assert_int_equal(node->asked[MESSAGE_CONVERSATION_SET], 1);
    ended(command("send --to-user bob x"), 1, "--from is missing");
    inside.input = "unread";
    ended(command("send --from alice --to garden -- -x"), 0, "");
    ended(command("history garden"), 0, "alice: -x\n");
}

static _Atomic uint32_t limit_asked;

static bool limit_note(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    (void)fake;
    limit_asked = request->type == MESSAGE_INBOX_READ ? request->inbox_read.limit
                                                      : request->history_read.limit;
    return refuse(answer, ERR_INVALID);
}

static void no_more_rows_are_asked_for_than_are_wanted(void **state)
{
    (void)state;
    static const struct {
        const char *words;
        uint32_t limit;
    } rows[] = {{"inbox alice --limit 3", 3},
                {"inbox alice", COLUMBA_PREVIEWS_MAX},
                {"history garden -n 5000", COLUMBA_PAGE_MAX_ROWS},
                {"import log", COLUMBA_PAGE_MAX_ROWS}};
    log_add("garden", "alice", 1, "");
    node->script = limit_note;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(command("%s", rows[i].words), 2, "not now");
        assert_int_equal(limit_asked, rows[i].limit);
    }
}

static const char *event_shown(struct columba_session_event event, bool is_json, bool has_keys)
{
    static const struct columba_envelope none;
    struct tool tool = {.is_json = is_json};
    FILE *kept = stdout;
    event.name = "c";
    event.by = event.by ? event.by : "";
    event.message.from = "bob";
    event.message.media_url = "";
    event.message.envelope = &none;
    stdout = fmemopen(inside.out, INSIDE_BYTES, "w");
    const bool is_printed = command_print_page(
        &tool, &(struct columba_session_page){.events = &event, .count = 1}, "alice", has_keys);
    fclose(stdout);
    stdout = kept;
    assert_true(is_printed && tool.has_printed);
    return inside.out;
}

static void rare_events_have_their_lines(void **state)
{
    (void)state;
    static const struct {
        struct columba_session_event event;
        const char *line;
    } rows[] = {
        {{.type = COLUMBA_SESSION_ONLINE, .by = "eve"}, "c  [online by eve] \n"},
        {{.type = COLUMBA_SESSION_OFFLINE, .by = "eve"}, "c  [offline by eve] \n"},
        {{.type = COLUMBA_SESSION_OTHER}, "c  [other] \n"},
        {{.type = COLUMBA_SESSION_DEVICES, .by = "eve", .message = {.body = "has \033"}},
         "[devices] eve has \\x1b\n"},
        {{.type = COLUMBA_SESSION_DELETED,
          .at_ms = 5000,
          .message = {.is_deleted = true, .created_at_ms = 2000, .edited_at_ms = 3000}},
         "1970-01-01 00:00:02Z  c  bob: [deleted]\n"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_string_equal(event_shown(rows[i].event, false, true), rows[i].line);
    }
    assert_non_null(strstr(event_shown(rows[4].event, true, false), "\"ts_ms\":2000,"));
}

static void a_row_has_all_that_was_given_for_it(void **state)
{
    (void)state;
    char elements[1024] = "";
    for (int i = 10; i < 50; i++) {
        sprintf(elements + strlen(elements), " --set a=%d", i);
    }
    ended(command("row put t p s%s", elements), 0, "");
    ended(command("row get t p s"), 0, " 48, 49\n");
    inside.input = "in";
    ended(command("row put t p r --stdin a --expires 1h"), 0, "");
    ended(command("row get t p r --format json"), 0, "`text`:`in`,`expires_at_ms`:");
    ended(command("row put --hex t 00 0001 --first a=00 --first b=62 --first c=63 --first d=64 "
                  "--first e=65 --first f=66 --greatest g=ff00000000000000 --format json"),
          0, "`partition`:`\\u0000`,`partition_hex`:`00`,`row`:`\\u0000\\u0001`,");
    ended(command("row get --hex t 00 0001"), 0, " \\x00 b c d e f 0xff00000000000000\n");
    ended(command("row put --hex t 00 000102 a=61"), 0, "");
    ended(command("row scan --hex t 00 --from 00 --to 000102 --format json"), 0, "`rows`:[{");
    assert_int_equal(times_in(inside.out, "`row`"), 1);
    ended(command("row scan --hex t 00 --cursor 0001 --format json"), 0,
          "\\u0002`,`row_hex`:`000102`,`columns`");
    assert_int_equal(times_in(inside.out, "`row`"), 1);
    ended(command("row delete --hex t 00 --from 000102 --to 01"), 0, "");
    ended(command("row get --hex t 00 0001"), 0, "");
    ended(command("row get --hex t 00 000102"), 2, "there is no such row");
    ended(command("row delete --hex t 00 --from 00 --to 000102"), 0, "");
    ended(command("row get --hex t 00 0001"), 2, "there is no such row");
}

int commands_words_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(each_option_of_row_is_refused_where_it_would_be_passed_over),
        COMMANDS_TEST(so_are_those_of_conversation_and_of_changes),
        COMMANDS_TEST(so_are_those_of_secure_and_archive),
        COMMANDS_TEST(the_error_for_programs_is_the_last_one_with_a_code),
        COMMANDS_TEST(all_columns_and_reactions_of_a_message_are_shown),
        COMMANDS_TEST(what_a_command_looks_up_by_the_way_it_reads_as_its_user),
        COMMANDS_TEST(no_admin_stands_before_the_owner_in_an_export),
        COMMANDS_TEST(each_setting_is_enough_by_itself_also_an_empty_one),
        COMMANDS_TEST(no_more_rows_are_asked_for_than_are_wanted),
        COMMANDS_TEST(rare_events_have_their_lines),
        COMMANDS_TEST(a_row_has_all_that_was_given_for_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
