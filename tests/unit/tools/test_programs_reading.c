/*
 * Part of test_programs: all that is shown of messages, events, inboxes and rows.
 */
#include "commands_world.h"

#include "tools/columba/columba_commands.h"
#include "proto/wide.h"

/* An inbox has an entry for each message of the node, the newest first. */
static bool previews_tell(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    static struct message_inbox_row rows[8];
    static struct message_history_row previews[COUNT_OF(rows)];
    const uint32_t count = (uint32_t)fake->row_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct fake_row *row = &fake->rows[count - 1 - i];
        previews[i] = fake_history_row(row);
        rows[i] = (struct message_inbox_row){row->conversation, row->message, .has_unread = true};
    }
    *answer =
        (struct message){.type = MESSAGE_INBOX, .inbox = {rows, count, false, previews, count}};
    return request->type == MESSAGE_INBOX_READ;
}

/* Whoever runs the nodes may have written it. */
static void who_has_a_key_is_told_what_was_not_sealed_wherever_it_is_shown(void **state)
{
    (void)state;
    static const char *const commands[] = {"history garden", "sync alice", "inbox alice"};
    file_add("key", "%064d", 1);
    log_add("garden", "bob", 1, "open");
    log_add("garden", "bob", 2, "deleted");
    log_add("garden", "bob", 3, "damaged");
    ended(command("import log"), 0, "");
    ended(command("send --from bob --to garden --key-file key secret"), 0, "");
    LOCKED(strcpy(node->rows[1].deleted_sender, "bob"), node->rows[2].size = 1);
    for (size_t i = 0; i < 4; i++) {
        LOCKED(node->told[node->told_count++] = node->rows[i].message);
    }
    node->script = previews_tell;
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        ended(command("%s --key-file key", commands[i]), 0, " bob: [not encrypted] open\n");
        ended(0, 0, " bob: secret\n");
        ended(0, 0, " bob: [deleted]\n");
        ended(0, 0, " : [the stored message is malformed]\n");
        ended(command("%s", commands[i]), 0, " bob: open\n");
    }
}

/* ---- with answers that lie ready ---- */

/* Requests of one type get these, and then the last one again. Of requests only numbers and ids are
 * kept. */
static struct {
    enum message_type type;
    const struct message *answers;
    size_t answer_count, count;
    struct message requests[8];
} play;

static bool answers_play(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    (void)fake;
    if (request->type != play.type) {
        return false;
    }
    *answer = play.answers[play.count < play.answer_count ? play.count : play.answer_count - 1];
    play.requests[play.count++ % COUNT_OF(play.requests)] = *request;
    return true;
}

static void answers_set(enum message_type type, const struct message *answers, size_t count)
{
    LOCKED(play.type = type, play.answers = answers, play.answer_count = count, play.count = 0);
    node->script = answers_play;
}

/* There were so many. */
static const struct message *requests_of(size_t expected)
{
    size_t count;
    LOCKED(count = play.count);
    assert_int_equal(count, expected);
    return play.requests;
}

#define S(text) slice_of(text, sizeof(text) - 1)
#define GARDEN id_of_name(ID_CONVERSATION, S("garden"))
#define ID(digit) "0" #digit "000000-0000-0000-0000-000000000000"

static void printed(int code, const char *out)
{
    ended(code, 0, "");
    assert_string_equal(inside.out, out);
    assert_string_equal(inside.err, "");
}

static void each_page_is_asked_for_what_is_still_lacking(void **state)
{
    (void)state;
    uint8_t bytes[32];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    wide_column_write(&writer,
                      &(struct wide_column){.kind = WIDE_LAST, .name = S("c"), .value = S("v")});
    const struct slice column = writer_done(&writer);
    const struct message_wide_row rows[] = {
        {S("a\0a"), column}, {S("a\0b"), column}, {S("\xff"), column}};
    const struct message_history_row messages[] = {{.message = {{3}}},
                                                   {.message = {{2}}},
                                                   {.message = {{1}}}},
                                     none = {0};
    const struct message_inbox_row entries[] = {
        {GARDEN, .last = {{3}}}, {GARDEN, .last = {{2}}}, {GARDEN, .last = {{1}}}};
    struct message pages[3][3];
    for (size_t i = 0; i < 3; i++) {
        pages[0][i] = (struct message){.type = MESSAGE_WIDE_PAGE,
                                       .wide_page = {&rows[i], 1, true, .next = rows[i].key}};
        pages[1][i] = (struct message){
            .type = MESSAGE_HISTORY,
            .history = {&messages[i], 1, .more = true, .next = messages[i].message}};
        pages[2][i] =
            (struct message){.type = MESSAGE_INBOX, .inbox = {&entries[i], 1, true, &none, 1}};
    }
    answers_set(MESSAGE_WIDE_READ, pages[0], 3);
    ended(command("row scan t p c --to \xff\xff --limit 3 --format json"), 0,
          "`more`:true,`next`:null,`next_hex`:`ff`}\n");
    assert_string_equal(inside.err, "");
    for (size_t i = 0; i < 3; i++) {
        const struct message_wide_read *read = &requests_of(3)[i].wide_read;
        assert_true(read->limit == 3 - i && read->from.size == (i > 0 ? 4 : 0) &&
                    read->to.size == 2 && read->names.size == 2);
    }
    answers_set(MESSAGE_HISTORY_READ, pages[1], 3);
    ended(command("history garden --pinned -n 3"), 0, ID(1));
    for (size_t i = 0; i < 3; i++) {
        const struct message_history_read *read = &requests_of(3)[i].history_read;
        assert_true(read->limit == 3 - i && read->only_pinned && !read->without_deleted);
    }
    answers_set(MESSAGE_INBOX_READ, pages[2], 3);
    ended(command("inbox alice --requests --limit 3"), 0, ID(1));
    for (size_t i = 0; i < 3; i++) {
        const struct message_inbox_read *read = &requests_of(3)[i].inbox_read;
        assert_true(read->limit == 3 - i && read->list == COLUMBA_INBOX_REQUESTS);
    }

    /* Half of a list is not shown as if it were all. */
    static const char *const commands[] = {"row scan t p --limit 4294967297", "history garden",
                                           "inbox alice --limit 4294967297"};
    static const enum message_type types[] = {MESSAGE_WIDE_READ, MESSAGE_HISTORY_READ,
                                              MESSAGE_INBOX_READ};
    for (size_t i = 0; i < 3; i++) {
        refuse(&pages[i][1], ERR_FORBIDDEN);
        answers_set(types[i], pages[i], 3);
        ended(command("%s", commands[i]), 2, "not now");
        assert_true(requests_of(2) && !inside.out[0]);
        assert_true(i == 1 || (i == 0 ? play.requests->wide_read.limit
                                      : play.requests->inbox_read.limit) > 1);
    }
}

static void a_message_has_each_of_its_fields_in_json(void **state)
{
    (void)state;
    static const struct columba_envelope envelope = {.lifetime_s = 70000};
    static const struct columba_reaction reactions[] = {
        {{{3}}, "\xff", .is_encrypted = true}, {{{4}}, "", .problem = COLUMBA_ERROR_WRONG_KEY}};
    static const struct columba_column columns[] = {
        {"a", "", 0, .problem = COLUMBA_ERROR_WRONG_KEY}, {"b", "x\0y!", 3, .is_encrypted = true}};
    struct columba_message message = {.id = {{1}},
                                      .from = "bob",
                                      .body = "hi!",
                                      .body_bytes = 2,
                                      .media_url = "",
                                      .created_at_ms = 5000000001,
                                      .type = COLUMBA_TYPE_AUDIO,
                                      .edit_number = 70001,
                                      .edited_at_ms = 5000000002,
                                      .reactions = reactions,
                                      .columns = columns,
                                      .envelope = &envelope,
                                      .pinned_by = {{2}}};
    static const char *const marks[] = {
        "`reactions`:[{`user`:`" ID(3) "`,`text`:null,`text_hex`:`ff`},{`user`:`" ID(
            4) "`,`text`:null}]",
        "`columns`:[{`name`:`a`,`value`:null},{`name`:`b`,`value`:`x\\u0000y`}]"};
    for (size_t i = 0; i < 2; i++) {
        message.reaction_count = 2 - 2 * i;
        message.column_count = 2 * i;
        file_add(
            "expected",
            "{`id`:`%s`,`sender`:`bob`,`ts_ms`:5000000001,`text`:`hi`,`edits`:70001,`edited_ts_ms`:"
            "5000000002,%s,`lifetime_s`:70000,`type`:`audio`,`pinned_by`:`%s`,`encrypted`:false}",
            ID(1), marks[i], ID(2));
        json_t *shown = command_message_json(&message),
               *expected = json_load_file("expected", JSON_ALLOW_NUL, NULL);
        assert_true(json_equal(shown, expected) && unlink("expected") == 0);
        json_decref(shown);
        json_decref(expected);
    }
}

static void all_that_is_said_of_an_entry_of_an_inbox_stands_together(void **state)
{
    (void)state;
    const struct message_inbox_row rows[] = {
        {GARDEN,
         {{[3] = 3}},
         {{7}},
         70000,
         true,
         true,
         .mentions = 300,
         .is_marked_unread = true,
         .is_request = true,
         .muted_until_ms = 1,
         .draft = S("\0a\0\xff")},
        {GARDEN, {{[3] = 2}}, .has_unread = true, .has_left = true, .is_request = true},
        {GARDEN, {{[3] = 1}}, .is_request = true, .mentions = 1}};
    static const struct message_history_row none[3];
    answers_set(MESSAGE_INBOX_READ,
                &(struct message){.type = MESSAGE_INBOX, .inbox = {rows, 3, false, none, 3}}, 1);
    ended(command("inbox alice"), 0,
          "\ngarden       70000+*, request @300 1970-01-01 00:03:16Z 00000003-");
    ended(0, 0, "\ngarden                     0, left 1970-01-01 00:02:11Z 00000002-");
    ended(0, 0, "\ngarden            channel, request 1970-01-01 00:01:05Z 00000001-");
    ended(command("inbox alice --format json"), 0,
          "`last_ts_ms`:196608,`marker`:`" ID(7) "`,`unread`:70000,");
    ended(0, 0,
          "`mentions`:300,`message`:null,`request`:true,`marked_unread`:true,`muted_until_ms`:1,`"
          "draft`:null,`draft_hex`:`6100ff`}");
}

static void a_preview_is_long_enough_and_says_what_is_no_text(void **state)
{
    (void)state;
    char text[400];
    snprintf(text, sizeof(text), "%0390d", 7);
    log_add("garden", "bob", 1, text);
    for (unsigned type = 6; type <= COLUMBA_TYPE_SECURE; type++) {
        file_add("log",
                 "{`conversation`:`garden`,`sender`:`eve`,`ts_ms`:%u,`text_hex`:`ff`,`type`:%u}\n",
                 type, type);
    }
    ended(command("import log"), 0, "");
    node->script = previews_tell;
    ended(command("inbox alice"), 0, text);
    ended(0, 0, " eve: [end-to-end encrypted]\n");
    ended(0, 0, " eve: [not text: --format json shows the bytes]\n");
}

static void an_event_says_what_keeps_its_text_from_being_shown(void **state)
{
    (void)state;
    static const struct columba_envelope none;
    struct columba_reaction reactions[] = {{columba_user_id("eve"), .text = "a"},
                                           {columba_user_id("eve"), .text = "b"},
                                           {.text = "c"}};
    reactions[1].user.bytes[15]++;
#define WRONG .problem = COLUMBA_ERROR_WRONG_KEY, .problem_text = "no"
    struct {
        struct columba_session_event event;
        const char *text, *json;
    } rows[] = {
        {{COLUMBA_SESSION_MESSAGE, .message = {WRONG, .type = COLUMBA_TYPE_SECURE}},
         "0  bob: [no]\n",
         "\"conversation\":null,\"conversation_id\":\"" ID(9)},
        {{COLUMBA_SESSION_MESSAGE, .message = {.type = COLUMBA_TYPE_SECURE, .is_encrypted = true}},
         "0  bob: [end-to-end encrypted: read it with --secure]\n",
         "\"encrypted\":true,\"by\""},
        {{COLUMBA_SESSION_REACTION, .message = {.reactions = reactions, .reaction_count = 3}},
         "[reaction by eve] [not encrypted] bob:   {a b c}\n",
         "\"reaction\":\"a\","},
        {{COLUMBA_SESSION_HIDDEN, .message = {WRONG, .id = {{1}}}},
         ID(1) ": no\n",
         "false,\"problem\":\"no\","},
        {{COLUMBA_SESSION_HIDDEN, .message = {.id = {{1}}, .problem_text = ""}},
         ID(1) "\n",
         "\"own\":false,\"by\""},
        {{COLUMBA_SESSION_DEVICES, .message = {WRONG}},
         "[devices] eve: no\n",
         "false,\"problem\":\"no\",\"by\""},
        {{COLUMBA_SESSION_OFFLINE, .at_ms = 5000000001},
         "[offline by eve] \n",
         "\"at_ms\":5000000001}"}};
    for (size_t i = 0; i < 2 * COUNT_OF(rows); i++) {
        struct columba_session_event *event = &rows[i / 2].event;
        struct tool tool = {.is_json = i % 2, .key_file = (char[]){"key"}};
        FILE *kept = stdout;
        event->message.body = event->name = event->message.media_url = "";
        event->conversation.bytes[0] = 9;
        event->by = "eve";
        event->message.from = "bob";
        event->message.envelope = &none;
        stdout = fmemopen(inside.out, INSIDE_BYTES, "w");
        const bool is_printed = command_print_page(
            &tool, &(struct columba_session_page){.events = event, .count = 1}, "alice", true);
        fclose(stdout);
        stdout = kept;
        ended(is_printed, true, tool.is_json ? rows[i / 2].json : rows[i / 2].text);
    }
}

static void a_listener_pauses_after_what_passes_and_ends_with_what_does_not(void **state)
{
    (void)state;
    struct message answers[2];
    refuse(&answers[0], ERR_UNAVAILABLE);
    refuse(&answers[1], ERR_FORBIDDEN);
    answers_set(MESSAGE_SYNC, answers, 2);
    const uint64_t began_ms = fake_unix_ms();
    assert_int_equal(command("listen alice"), 2);
    assert_string_equal(inside.err, "columba: listening for alice: UNAVAILABLE: not now\n"
                                    "columba: listening for alice: FORBIDDEN: not now\n");
    assert_true(fake_unix_ms() - began_ms >= 500);
}

static bool gap_tell(struct fake_node *fake, const struct message *request, struct message *answer)
{
    if (request->type != MESSAGE_SYNC) {
        return answers_play(fake, request, answer);
    }
    *answer = fake_sync(fake, &request->sync);
    answer->sync_events.has_gap = true;
    answer->sync_events.gap_since_ms = UINT64_C(2) << 40;
    return true;
}

static void behind_a_gap_the_inbox_is_read_only_as_far_as_the_gap_goes(void **state)
{
    (void)state;
    const struct message_inbox_row rows[] = {{GARDEN, .last = {{2}}}, {GARDEN, .last = {{1}}}};
    const struct message pages[] = {{.type = MESSAGE_INBOX, .inbox = {rows, 2, .more = true}},
                                    {.type = MESSAGE_INBOX}};
    answers_set(MESSAGE_INBOX_READ, pages, 2);
    node->script = gap_tell;
    ended(command("sync alice"), 0, "read the conversations' histories of garden\n");
    const struct message_inbox_read *read = &requests_of(1)->inbox_read;
    assert_true(read->limit == COLUMBA_INBOX_MAX_ROWS && read->list == COLUMBA_INBOX_ALL);
}

static const struct message taken = {.type = MESSAGE_STATUS};

static void what_is_chosen_for_an_inbox_reaches_the_node_each_thing_by_itself(void **state)
{
    (void)state;
    static const char *const words[] = {"no", "yes"};
    for (size_t i = 0; i < 3; i++) {
        answers_set(MESSAGE_INBOX_SET, &taken, 1);
        printed(command("inbox-set --user alice --conversation garden --accept --draft x --muted "
                        "3000d --archived %s --pinned %s --marked-unread %s --consistency TWO",
                        words[i == 0], words[i == 1], words[i == 2]),
                "");
        const struct message_inbox_set *set = &requests_of(1)->inbox_set;
        assert_true(set->choices == INBOX_CHOICES_ALL && set->is_archived == (i == 0) &&
                    set->is_pinned == (i == 1) && set->is_marked_unread == (i == 2) &&
                    set->consistency == COLUMBA_CONSISTENCY_TWO);
        assert_int_equal(set->muted_until_ms, inside.now_ms + UINT64_C(3000) * 86400000);
    }
    static const char *const wrong[] = {"--muted 12345", "--muted 678",      "--muted ''",
                                        "--muted eve",   "--muted everyone", "--pinned y",
                                        "--pinned yes!", "--pinned ''"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        ended(command("inbox-set --user alice --conversation garden --accept %s", wrong[i]), 1,
              "usage: ");
    }
    requests_of(1);
}

static void a_setting_that_is_wrong_keeps_the_right_ones_from_being_set(void **state)
{
    (void)state;
    static const char *const wrong[] = {"history", "may-send", "may-add", "retention"};
    answers_set(MESSAGE_CONVERSATION_SET, &taken, 1);
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        ended(command("conversation title garden Yard --%s x", wrong[i]), 1, "x: must be ");
    }
    printed(command("conversation set garden --may-send all --may-add all"), "");
    printed(command("conversation set garden --history start --may-send all"), "");
    const struct message *sets = requests_of(2);
    assert_true(sets[0].conversation_set.history == 0 && sets[1].conversation_set.may_add == 0 &&
                sets[1].conversation_set.retention_s == 0);
    assert_string_equal(command_history_name(0), "other");
    assert_string_equal(command_who_name(0), "other");
    assert_string_equal(command_role_name(0), "other");
}

static void a_message_has_the_time_of_its_id_and_all_whom_it_mentions(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(5000000001, 0, "alice");
    static const char *const names[] = {"bob", "cid", "dan"};
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&id, text);
    inside.input = "x\r\n";
    ended(command("send --id %s --format json --from alice --to garden --mention bob --mention cid "
                  "--mention dan --mention-everybody -",
                  text),
          0, "`ts_ms`:5000000001}\n");
    ended(command("history garden --format json"), 0, "`text`:`x\\r`,");
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct columba_id user = columba_user_id(names[i]);
        columba_id_to_text(&user, text);
        ended(0, 0, text);
    }
    ended(command("history garden --at 253402300799999 -n 1000"), 0,
          "alice: (mentions everybody) x\\x0d\n");
}

static void each_ping_goes_to_its_node_and_all_that_are_lost_are_counted(void **state)
{
    (void)state;
    struct message answers[5] = {{.type = MESSAGE_PING, .ping.answer = true}};
    refuse(&answers[1], ERR_FORBIDDEN);
    answers[2] = answers[0];
    answers[3] = answers[1];
    refuse(&answers[4], ERR_INVALID);
    answers_set(MESSAGE_PING, answers, 5);
    ended(command("ping node1 -n 4 --format json"), 2, "{`node`:`node1`,`count`:4,`lost`:3,");
    ended(0, 0, "`error`:{`code`:`INVALID`,`text`:`not now`,`doing`:`ping node1`");
    char least[32], mean[32], most[32];
    assert_int_equal(sscanf(strstr(inside.out, "`min_ms`"),
                            "`min_ms`:%31[^,],`mean_ms`:%31[^,],`max_ms`:%31[^,]", least, mean,
                            most),
                     3);
    assert_true(atof(least) > 0 && strcmp(least, mean) == 0 && strcmp(least, most) == 0);
    requests_of(5);
}

static void a_column_is_shown_with_its_own_times_and_under_its_own_name(void **state)
{
    (void)state;
    const struct wide_column columns[] = {
        {WIDE_LAST, false, UINT64_C(5000000001) << 16 | 9, 5000000002, S("n"), S("a")},
        {WIDE_FIRST, false, 0, 0, S("n"), S("8 bytes!")},
        {WIDE_GREATEST, false, 0, 0, S("n"), S("\0\0\0\1\0\0\0\0")},
        {WIDE_ELEMENT, false, 0, 0, S("n"), S("d")}};
    uint8_t bytes[256];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    for (size_t i = 0; i < COUNT_OF(columns); i++) {
        wide_column_write(&writer, &columns[i]);
    }
    const struct message_wide_row row = {S("r"), writer_done(&writer)};
    answers_set(MESSAGE_WIDE_CHANGE,
                &(struct message){.type = MESSAGE_WIDE_PAGE, .wide_page = {&row, .row_count = 1}},
                1);
    ended(command("row delete t p r --if-no n"), 2, "ROW n\nr   a, 8 bytes!, 4294967296, d\n");
    ended(command("row put t p r n=1 --if n= --replace --format json"), 2,
          "`put_ts_ms`:5000000001,`expires_at_ms`:5000000002},{`name`:`n`,`rule`:`first`,`text`:`8 "
          "bytes!`},");
    ended(0, 0, "`changed`:false}\n");
    assert_string_equal(inside.err, "");
    for (size_t i = 0; i < 2; i++) {
        const struct message_wide_change *change = &requests_of(2)[i].wide_change;
        assert_true(change->presence == COLUMBA_ROW_EITHER && change->removal == WIDE_REMOVES_ROW &&
                    (change->has.size > 0) == (i == 1) && (change->lacks.size > 0) == (i == 0));
    }
}

static void hexadecimal_digits_are_all_sixteen_in_either_case_and_no_others(void **state)
{
    (void)state;
    printed(command("row put --hex t 70 72 a=0123456789abcdefABCDEF b= --set c=41"), "");
    printed(command("row get t p r"),
            "ROW a                        b c\nr   0x0123456789abcdefabcdef   A\n");
    for (const char *other = "/:@G`g!\xe1"; *other; other++) {
        ended(command("row get --hex t 70 '72%c0'", *other), 1, "pairs of hexadecimal digits");
    }
    ended(command("row get --hex t 70 0073 --format json"), 2,
          "`row`:`\\u0000s`,`row_hex`:`0073`,`columns`:[]}");
    /* One mistake is told, and nothing is read or written after it. */
    static const char *const wrong[] = {"a b=1",
                                        "--first a --set b=1",
                                        "--greatest a=x --greatest b=y",
                                        "a=1 --stamp x --expires x",
                                        "a --stamp x",
                                        "a=1 --if a --if-no b=1"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++) {
        ended(command("row put t p r %s --stdin c", wrong[i]), 1, "usage: ");
        assert_int_equal(times_in(inside.err, "usage: "), 1);
    }
    assert_int_equal(node->asked[MESSAGE_WIDE_WRITE] + node->asked[MESSAGE_WIDE_CHANGE], 1);
}

static void no_advice_is_given_where_it_is_known_that_nothing_was_done(void **state)
{
    (void)state;
    static const char *const commands[] = {"row put t p r a=1", "row put t p r a=1 --if-absent",
                                           "send --from alice --to garden x"};
    fake_refuse(node, (struct message_status){.error = ERR_UNAVAILABLE});
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        ended(command("%s", commands[i]), 2, "UNAVAILABLE");
        assert_int_equal(times_in(inside.err, "\n"), 1);
    }
}

static bool next_second_await(struct fake_node *fake, const struct message *request,
                              struct message *answer)
{
    struct timespec now;
    (void)answer;
    if (request->type == MESSAGE_PING && fake->asked[MESSAGE_PING] == 2) {
        clock_gettime(CLOCK_MONOTONIC, &now);
        usleep((useconds_t)(1001000 - now.tv_nsec / 1000));
    }
    return false;
}

static void a_ping_is_timed_across_the_turn_of_a_second(void **state)
{
    (void)state;
    const uint64_t began_ms = fake_unix_ms();
    node->script = next_second_await;
    ended(command("ping"), 0, "1 of 1 answered; ");
    const double ms = atof(strchr(inside.out, ';') + strlen("; min"));
    assert_true(ms >= 1 && ms <= (double)(fake_unix_ms() - began_ms + 1));
}

int commands_reading_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(who_has_a_key_is_told_what_was_not_sealed_wherever_it_is_shown),
        COMMANDS_TEST(each_page_is_asked_for_what_is_still_lacking),
        COMMANDS_TEST(a_message_has_each_of_its_fields_in_json),
        COMMANDS_TEST(all_that_is_said_of_an_entry_of_an_inbox_stands_together),
        COMMANDS_TEST(a_preview_is_long_enough_and_says_what_is_no_text),
        COMMANDS_TEST(an_event_says_what_keeps_its_text_from_being_shown),
        COMMANDS_TEST(a_listener_pauses_after_what_passes_and_ends_with_what_does_not),
        COMMANDS_TEST(behind_a_gap_the_inbox_is_read_only_as_far_as_the_gap_goes),
        COMMANDS_TEST(what_is_chosen_for_an_inbox_reaches_the_node_each_thing_by_itself),
        COMMANDS_TEST(a_setting_that_is_wrong_keeps_the_right_ones_from_being_set),
        COMMANDS_TEST(a_message_has_the_time_of_its_id_and_all_whom_it_mentions),
        COMMANDS_TEST(each_ping_goes_to_its_node_and_all_that_are_lost_are_counted),
        COMMANDS_TEST(a_column_is_shown_with_its_own_times_and_under_its_own_name),
        COMMANDS_TEST(hexadecimal_digits_are_all_sixteen_in_either_case_and_no_others),
        COMMANDS_TEST(no_advice_is_given_where_it_is_known_that_nothing_was_done),
        COMMANDS_TEST(a_ping_is_timed_across_the_turn_of_a_second),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
