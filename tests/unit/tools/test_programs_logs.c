/*
 * Part of test_programs: what import, verify and export ask the nodes for, and how much at once.
 */
#include "commands_world.h"

#include <glob.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "tools/common/flight.h"

static struct heard {
    uint32_t refused_type; /* for the conversation b */
    bool forgets;          /* messages, which it would else have twice when they come again */
    char calls[1024];
} heard;

__attribute__((format(printf, 1, 2))) static void note(const char *format, ...)
{
    const size_t used = strlen(heard.calls);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(heard.calls + used, sizeof(heard.calls) - used, format, arguments);
    va_end(arguments);
}

static unsigned ms_of(const struct id *message)
{
    return (unsigned)(bytes_get_u64_be(message->bytes) >> 16);
}

/* Notes what is written: "a(members)", "a+messages", "a:last/marker"; c is a channel, "c*". */
static bool writes_note(struct fake_node *fake, const struct message *request,
                        struct message *answer)
{
    char name = '\0';
    if (request->type == MESSAGE_CONVERSATION_CREATE) {
        const struct message_conversation_create *create = &request->conversation_create;
        note("%c(", name = (char)create->name.data[0]);
        for (uint32_t i = 0; i < create->member_count; i++) {
            note("%c", create->members[i].name.data[0]);
        }
        note(") ");
    } else if (request->type == MESSAGE_CONVERSATION_GET) {
        const struct id *id = &request->conversation_get.conversation;
        name = (char)fake_name(fake, id).data[0];
        *answer = (struct message){.type = MESSAGE_CONVERSATION,
                                   .conversation = {.conversation = *id,
                                                    .name = fake_name(fake, id),
                                                    .is_channel = name == 'c'}};
    } else if (request->type == MESSAGE_HISTORY_IMPORT) {
        name = (char)fake_name(fake, &request->history_import.conversation).data[0];
        note("%c+%u ", name, request->history_import.row_count);
        *answer = (struct message){.type = MESSAGE_STATUS};
    } else if (request->type == MESSAGE_MEMBERS_READ &&
               is_conversation(&request->members_read.conversation,
                               "c")) { /* none whom an import would stop for */
        *answer = (struct message){.type = MESSAGE_MEMBERS};
        return true;
    } else if (request->type == MESSAGE_HISTORY_READ &&
               !id_is_zero(&request->history_read.reader) && request->history_read.limit == 1 &&
               is_conversation(&request->history_read.conversation, "c")) {
        return refuse(answer, ERR_NOT_A_MEMBER); /* an import asks so for former members */
    } else if (request->type == MESSAGE_INBOX_IMPORT) {
        for (uint32_t i = 0; i < request->inbox_import.row_count; i++) {
            const struct message_inbox_import_row *row = &request->inbox_import.rows[i];
            note("%c%s:%u/%u ", name = (char)fake_name(fake, &row->conversation).data[0],
                 row->is_channel ? "*" : "", ms_of(&row->last), ms_of(&row->marker));
        }
    }
    if (name == 'b' && request->type == heard.refused_type) {
        return refuse(answer, ERR_NOT_ALLOWED);
    }
    return request->type == MESSAGE_CONVERSATION_GET ||
           (request->type == MESSAGE_HISTORY_IMPORT && heard.forgets);
}

static void hearing_begin(uint32_t refused_type)
{
    LOCKED(heard = (struct heard){.refused_type = refused_type, .forgets = refused_type != 0});
    if (node->script != writes_note) {
        conversation_name("a");
        conversation_name("b");
        conversation_name("c");
    }
    node->script = writes_note;
}

static void was_written(const char *calls)
{
    struct heard seen;
    LOCKED(seen = heard);
    if (strncmp(seen.calls, calls, strlen(calls)) != 0) {
        fail_msg("'%s' does not begin with '%s'", seen.calls, calls);
    }
}

static void a_conversation_that_fails_takes_no_other_with_it(void **state)
{
    (void)state;
    static const struct {
        uint32_t refused;
        const char *calls;
    } rows[] = {
        {MESSAGE_CONVERSATION_CREATE, "a(x) b(x) c(x) a+2 c+2 a:2/2 c*:5/4 "},
        {MESSAGE_CONVERSATION_GET, "a(x) b(x) c(x) a+2 c+2 a:2/2 c*:5/4 "},
        {MESSAGE_HISTORY_IMPORT, "a(x) b(x) c(x) a+2 b+1 c+2 a:2/2 c*:5/4 "},
    };
    for (unsigned i = 0; i < 5; i++) {
        log_add((char[]){"aabcc"[i], '\0'}, i == 3 ? "gone" : "x", 1 + i, "");
    }
    file_add("log", "{`conversation`:`c`,`members_are_all`:true,`members`:[{`name`:`x`,"
                    "`read_up_to`:`00000000-0004-7000-8000-000000000001`}]}\n");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        hearing_begin(rows[i].refused);
        node->asked[MESSAGE_CONVERSATION_GET] = 0;
        ended(command("import log --format jsonl"), 2, "");
        assert_string_equal(inside.err, "columba: importing b: NOT_ALLOWED: not now\n");
        assert_string_equal(inside.out, "5 messages in 3 conversations with 3 members; 0 bad "
                                        "lines, 1 conversations failed\n");
        was_written(rows[i].calls);
        assert_int_equal(node->asked[MESSAGE_CONVERSATION_GET], i == 0 ? 2 : 3);
    }
    assert_int_equal(inside.timeout_ms, 30000);
}

static void inboxes_that_are_refused_fail_the_conversations_of_that_call(void **state)
{
    (void)state;
    log_add("garden", "x", 1, "");
    for (unsigned i = 0; i < 498; i++) {
        file_add("log", "{`conversation`:`a`,`members`:[`u%u`]}\n", i);
    }
    log_add("a", "x", 1, "");
    log_add("c", "x", 2, "");
    log_add("b", "x", 3, "");
    hearing_begin(MESSAGE_INBOX_IMPORT);
    ended(command("import log"), 2, "2 conversations failed");
    assert_string_equal(inside.err, "columba: importing c: NOT_ALLOWED: not now\n");
}

static void a_call_has_500_messages_or_a_quarter_of_a_megabyte(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 501; i++) {
        log_add("a", "x", i, "");
    }
    for (unsigned i = 0; i < 10; i++) { /* of 64 KiB as they are counted, and one byte more */
        file_add("log",
                 "{`conversation`:`%c`,`sender`:`x`,`ts_ms`:%u,`media_url`:`u`,"
                 "`media_bytes`:1,`text`:`%0*d`}\n",
                 "bc"[i / 5], 1000 + i, 65536 - 1282 + (i >= 5), 0);
    }
    hearing_begin(0);
    ended(command("import log"), 0, "511 messages");
    was_written("a(x) b(x) c(x) a+500 a+1 b+4 b+1 c+3 c+2 ");
}

static void landed(struct flight *flight, struct columba_future *future, void *job)
{
    (void)flight;
    *(unsigned *)job += columba_future_code(future) == COLUMBA_ERROR_OK;
}

static void calls_wait_for_room_when_there_are_as_many_or_as_large_ones_as_may_be(void **state)
{
    (void)state;
    struct flight flight = {.client = patient_client(NULL), .calls_max = 3, .bytes_max = 100};
    static const size_t rows[][3] = {{2, 49, false}, {3, 1, true}, {2, 50, true}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        unsigned count = 0;
        for (size_t k = 0; k < rows[i][0]; k++) {
            assert_true(flight_submit(&flight, columba_ping(flight.client, NULL, NULL), rows[i][1],
                                      landed, &count));
        }
        flight_wait_for_room(&flight);
        assert_int_equal(count > 0, rows[i][2]);
        flight_wait_for_all(&flight);
        assert_true(count == rows[i][0] && flight.calls == 0 && flight.bytes == 0);
    }
    assert_false(flight_submit(&flight, NULL, 1, landed, NULL));
    assert_true(flight.calls == 0 && flight.bytes == 0);
    columba_client_destroy(flight.client);
}

static _Atomic unsigned spared;

/* Lesser refusals come after it. */
static bool cluster_break(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    return request->type == heard.refused_type && fake->asked[request->type] > spared
               ? refuse(answer,
                        fake->asked[request->type] == spared + 1 ? ERR_WRONG_CLUSTER : ERR_INVALID)
               : group_answer(fake, request, answer);
}

static void after_a_failure_of_the_cluster_only_what_was_under_way_is_asked(void **state)
{
    (void)state;
    static const struct {
        const char *words;
        uint32_t refused;
        unsigned spared, most;
    } rows[] = {
        {"import", MESSAGE_HISTORY_READ, 0, 32},
        {"import", MESSAGE_CONVERSATION_CREATE, 0, 32},
        {"import", MESSAGE_CONVERSATION_GET, 0, 32},
        {"import", MESSAGE_HISTORY_IMPORT, 0, 32},
        {"verify", MESSAGE_HISTORY_READ, 70, 16},
        {"import --live", MESSAGE_CONVERSATION_CREATE, 0, 65},
        {"import --live", MESSAGE_HISTORY_READ, 0, 65},
        {"import --live", MESSAGE_SEND, 0, 65},
    };
    for (unsigned i = 0; i < 70; i++) {
        char name[8];
        snprintf(name, sizeof(name), "c%u", i);
        conversation_name(name);
        log_add(name, "x", 1, "");
    }
    node->script = cluster_break;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        node_settle();
        LOCKED(heard.refused_type = rows[i].refused);
        spared = rows[i].spared;
        node->asked[rows[i].refused] = 0;
        ended(command("%s log", rows[i].words), 2, "WRONG_CLUSTER");
        assert_in_range(node->asked[rows[i].refused] - spared, 1, rows[i].most);
        assert_int_equal(node->asked[MESSAGE_INBOX_IMPORT], 0);
    }
}

/* Pages of two; notes "after-before" of each. */
static bool pages_note(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    if (request->type != MESSAGE_HISTORY_READ) {
        return writes_note(fake, request, answer);
    }
    struct message_history_read read = request->history_read;
    read.limit = read.limit == 1 ? 1 : 2;
    note("%u-%u ", ms_of(&read.after), ms_of(&read.before));
    *answer = fake_history(fake, &read);
    return true;
}

static void only_the_times_of_a_log_are_looked_at_and_what_was_edited_is_not_sent(void **state)
{
    (void)state;
    static const unsigned stored[] = {0, 0, 0, 10, 11, 12, 13, 50, 60, 90};
    for (size_t i = 0; i < COUNT_OF(stored); i++) {
        log_add("a", "x", stored[i], (char[]){(char)('a' + i), '\0'});
    }
    hearing_begin(0);
    ended(command("import log"), 0, "");
    for (size_t i = 3; i <= 7; i += 4) {
        char id[ID_TEXT_BYTES];
        LOCKED(id_to_text(&node->rows[i].message, id));
        ended(command("edit --from x --to a --message %s %c", id, (char)('a' + i)), 0, "");
    }
    assert_int_equal(unlink("log"), 0);
    file_add("log", "{`conversation`:`b`,`members`:[`x`]}\n");
    log_add("a", "x", 0, "c");
    log_add("a", "x", 50, "h");
    log_add("a", "x", 55, "new");
    hearing_begin(0);
    node->script = pages_note;
    ended(command("verify log"), 2, "3 messages, 1 missing, 8 extra, 0 different");
    LOCKED(heard = (struct heard){.forgets = true});
    ended(command("import log --overlap add"), 0, "");
    was_written("0-56 0-56 49-56 b(x) a(x) a+1 a+1 a:55/55 ");

    /* In an export the time in the id counts, whatever the sender has said. */
    char id[COLUMBA_ID_TEXT_BYTES];
    const struct columba_id own = columba_message_id_make(70, 1, "x");
    columba_id_to_text(&own, id);
    file_add("copy", "{`conversation`:`a`,`sender`:`x`,`ts_ms`:5,`text`:``,`id`:`%s`}\n", id);
    LOCKED(heard = (struct heard){0});
    ended(command("import copy"), 0, "");
    was_written("69-71 a(x) a+1 a:70/70 ");
    ended(command("export a"), 0, "`sender`:`x`,`ts_ms`:5,");
    ended(command("verify copy"), 2, "0 missing, 10 extra, 0 different");
}

static void lines_of_one_time_are_verified_in_any_order(void **state)
{
    (void)state;
    hearing_begin(0);
    for (unsigned i = 0; i < 8; i++) {
        log_add(i % 4 < 2 ? "a" : "b", "x", 1, (char[]){"pqpqqpqp"[i], '\0'});
        if (i == 3) {
            ended(command("import log"), 0, "");
            assert_int_equal(unlink("log"), 0);
        }
    }
    ended(command("verify log"), 0, "4 messages, 0 missing, 0 extra, 0 different");
    log_add("a", "x", 2, "r");
    ended(command("verify log"), 2, "5 messages, 1 missing, 0 extra, 0 different\n");
}

static void a_dry_run_lists_all_conversations_and_steers_no_terminal(void **state)
{
    (void)state;
    assert_int_equal(unsetenv("COLUMBA_CONTACT"), 0);
    for (unsigned i = 1; i <= 21; i++) {
        file_add("log", "{`conversation`:`c%u\U000e0041`,`members`:[`x`]}\n", i);
    }
    ended(command("import log --dry-run"), 0, "\n  c21\\u{e0041}\n    can read: x\n");
    ended(command("import log --dry-run --format json"), 0,
          "`c20\\udb40\\udc41`],`readers`:[{`conversation`:`c1\\uDB40");
    file_add("day.json", "[{`ts`:`1714521659`},{`ts`:`1714521661`}]");
    ended(command("import day.json --format slack --dry-run"), 2, "day.json: message 2: the time");
    assert_non_null(strstr(inside.out, "1 messages"));
    file_add("#a_2024-04-01.log", "12:00 <x> y\n");
    ended(command("import '#a_2024-04-01.log' --format irc --timezone UTC --dry-run"), 0, "  #a\n");
    assert_int_equal(node->asked[MESSAGE_HELLO], 0);
}

static void only_these_are_there(const char *pattern, size_t count)
{
    glob_t found = {0};
    glob(pattern, 0, NULL, &found);
    assert_int_equal(found.gl_pathc, count);
    globfree(&found);
}

static void an_export_that_cannot_be_written_ends_at_once_and_leaves_nothing(void **state)
{
    (void)state;
    file_add("log", "{`conversation`:`a`,`sender`:`x`,`ts_ms`:1,`text`:`%020000d`}\n", 0);
    hearing_begin(0);
    ended(command("import log"), 0, "");
    for (unsigned k = 1; k <= 4; k++) {
        fault_set("access fdopen fsync rename", k, EACCES);
        ended(command("export b -o log"), 2, "log: Permission denied");
        assert_string_equal(inside.out, "");
        only_these_are_there("log*", 1);
        ended(command("verify log"), 0, "1 messages");
    }
    struct rlimit before;
    getrlimit(RLIMIT_FSIZE, &before);
    signal(SIGXFSZ, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* as by nohup */
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){1000, before.rlim_max});
    node->asked[MESSAGE_HISTORY_READ] = 0;
    const int code = command("export a b -o copy");
    setrlimit(RLIMIT_FSIZE, &before);
    ended(code, 2, "cannot write the output");
    assert_int_equal(node->asked[MESSAGE_HISTORY_READ], 1);
    only_these_are_there("copy*", 0);
    assert_true(signal(SIGHUP, SIG_DFL) == SIG_IGN);
}

static void an_export_that_breaks_off_ends_with_its_error(void **state)
{
    (void)state;
    hearing_begin(MESSAGE_CONVERSATION_GET);
    ended(command("export a b c --format json"), 2, "`members`:[{`name`:`alice`");
    assert_int_equal(times_in(inside.out, "\n"), 2);
    assert_int_equal(times_in(inside.out, "}\n{`error`:{`code`:`NOT_ALLOWED`"), 1);
    ended(command("export a b -o copy --format json"), 2, "{`error`:{`code`:`NOT_ALLOWED`");
    /* Who is refused the members for another reason has not left. */
    node->refused_type = MESSAGE_MEMBERS_READ;
    LOCKED(heard.refused_type = 0);
    fake_refuse(node, (struct message_status){.error = ERR_INVALID});
    ended(command("export a --user x"), 2, "reading the members of a");
}

static void a_conversation_that_cannot_be_looked_for_is_not_made_without_its_settings(void **state)
{
    (void)state;
    file_add(
        "log",
        "{`conversation`:`b`,`members`:[`x`],`title`:`T`}\n{`conversation`:`a`,`members`:[`x`]}\n");
    hearing_begin(MESSAGE_CONVERSATION_GET);
    ended(command("import log"), 2, "importing b: NOT_ALLOWED");
    was_written("a(x) ");
}

static void a_bar_makes_way_for_what_is_said_and_for_the_result(void **state)
{
    (void)state;
    log_add("a", "x", 1, "");
    log_add("b", "x", 2, "");
    hearing_begin(MESSAGE_HISTORY_IMPORT);
    inside.is_terminal = true;
    ended(command("import log"), 2, "/s\033[K\r\033[Kcolumba: importing b: ");
    assert_string_equal(inside.err + strlen(inside.err) - 4, "\r\033[K");
    hearing_begin(0);
    ended(command("import log"), 0, "");
    ended(command("export a"), 0, "\rexport 1 ");
    assert_string_equal(inside.err + strlen(inside.err) - 4, "\r\033[K");
}

static bool b_refuse(struct fake_node *fake, const struct message *request, struct message *answer)
{
    const struct message_history_read *read = &request->history_read;
    return request->type == MESSAGE_HISTORY_READ && id_is_zero(&read->before) &&
                   is_conversation(&read->conversation, "b")
               ? refuse(answer, ERR_NOT_ALLOWED)
               : pages_note(fake, request, answer);
}

/* No two of them are equal. */
static void each_count_of_a_verification_is_its_own(void **state)
{
    (void)state;
    hearing_begin(0);
    for (unsigned i = 0; i < 11; i++) {
        log_add("a", "x", 10 + 2 * i, "");
    }
    ended(command("import log"), 0, "");
    assert_int_equal(unlink("log"), 0);
    for (unsigned i = 0; i < 7; i++) {
        log_add("b", "x", 1, "");
    }
    for (unsigned i = 0; i < 10; i++) { /* six that are there, then four between the others */
        file_add("log", "{`conversation`:`a`,`sender`:`x`,`ts_ms`:%u,`text`:``,`type`:%d}\n",
                 i < 6 ? 10 + 2 * i : 23, 1 + (i < 3));
    }
    file_add("log", "{}");
    file_add("key", "%064d", 1);
    node->script = b_refuse;
    ended(command("verify log --key-file key --format json"), 2,
          "{`messages`:17,`missing`:4,`extra`:5,`different`:3,`conversations`:2,`bad_lines`:1,`"
          "unsealed`:6,`unchecked`:7}\n");
    assert_non_null(strstr(inside.err, "`6 messages are stored unencrypted"));
    ended(command("verify log"), 2, "17 messages, 4 missing, 5 extra, 3 different, 7 unchecked\n");
    assert_int_equal(times_in(inside.err, "00000000-0017-7"), 4);
    assert_int_equal(times_in(inside.err, "\n"), 4 + 5 + 3 + 2);
    assert_int_equal(unlink("log"), 0);
    log_add("b", "x", 1, "");
    ended(command("verify log"), 2, "0 different, 1 unchecked\n");
}

static void a_conversation_that_fails_is_named_whole_and_is_sent_nothing_more(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    snprintf(name, sizeof(name), "%0*d", COLUMBA_NAME_MAX_BYTES, 7);
    log_add(name, "x", 1, "");
    node->script = cluster_break;
    for (spared = 0; spared < 2; spared++) {
        LOCKED(heard.refused_type = spared ? MESSAGE_HISTORY_READ : MESSAGE_CONVERSATION_CREATE);
        node->asked[MESSAGE_HISTORY_READ] = 0;
        ended(command("%s log", spared ? "verify" : "import"), 2, "007: WRONG_CLUSTER");
        assert_true(spared || (!inside.out[0] && node->asked[MESSAGE_CONVERSATION_GET] == 0));
    }
}

static void every_member_who_is_there_gets_a_row_whatever_stands_before(void **state)
{
    (void)state;
    file_add("log", "{`conversation`:`garden`,`members`:[`p`]}\n");
    log_add("c", "gone", 7, "");
    log_add("c", "q", 9, "");
    log_add("a", "q", 3, "");
    file_add("log", "{`conversation`:`c`,`members_are_all`:true,`members`:[`r`,{`name`:`q`,`read_"
                    "up_to`:null},`p`]}\n");
    hearing_begin(0);
    node->differing = 300;
    ended(command("import log --format json"), 2,
          "`members`:5,`bad_lines`:0,`failed`:0,`differing`:600}");
    assert_true(strstr(inside.err, "`importing a: 300 messages") &&
                strstr(inside.err, "`600 messages"));
    was_written("g(p) c(rpq) a(q) c+2 a+1 c*:9/9 c*:9/0 c*:9/9 a:3/3 ");
    file_add("day", "2024-04-01 12:00 <x> y\n");
    node->differing = 0;
    ended(command("import day --format json --format irc --conversation a --timeout 77000"), 0,
          "`differing`:0,`names`:[`a`]}");
    assert_int_equal(inside.timeout_ms, 77000);
    ended(command("import day --format irc --format jsonl --dry-run --timezone "
                  "America/Argentina/Buenos_Aires"),
          2, "day: line 1: ");
    assert_null(strstr(inside.err, "choose the format with --format"));
}

/* Pages of two, and a message is stored once. */
static bool once_store(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    const struct message_history_import *import = &request->history_import;
    if (request->type != MESSAGE_HISTORY_IMPORT) {
        return pages_note(fake, request, answer);
    }
    for (uint32_t i = 0; i < import->row_count; i++) {
        *answer = group_sent(fake, &(struct message_send){.conversation = import->conversation,
                                                          .message = import->rows[i].message,
                                                          .content = import->rows[i].content});
    }
    return true;
}

static void a_log_meets_any_part_of_it_that_came_before_across_pages(void **state)
{
    (void)state;
    static const unsigned parts[] = {0x002, 0x800, 0xaaa, 0x555, 0xdb6, 0x0f0, 0xe0e, 0xffe};
    hearing_begin(0);
    node->script = once_store;
    for (unsigned is_whole = 0; is_whole < 2; is_whole++) {
        unlink("log");
        for (unsigned c = 0; c < COUNT_OF(parts); c++) {
            const char name[] = {(char)('k' + c), '\0'};
            conversation_name(name);
            for (unsigned i = 0; i < 12; i++) {
                if (is_whole || (parts[c] >> i & 1)) {
                    log_add(name, name, (unsigned)("011112222599"[i] - '0'),
                            (char[]){'t', (char)('a' + i), '\0'});
                }
            }
        }
        ended(command("import log"), 0, "");
    }
    ended(command("verify log"), 0, "96 messages, 0 missing, 0 extra");
    ended(command("export k l m n o p q r -o copy"), 0, "96 messages in 8 conversations");
    ended(command("export k l m n o p q r"), 0, "");
    const char *at = inside.out;
    for (unsigned i = 0; i < 96; i++) {
        assert_int_equal(*(at = strstr(at, "`text`:`t") + 9), 'a' + i % 12);
    }
}

static void an_export_counts_what_it_leaves_out_in_all_conversations_and_goes_on(void **state)
{
    (void)state;
    struct stat about;
    char id[COLUMBA_ID_TEXT_BYTES];
    hearing_begin(0);
    file_add("key", "%064d", 1);
    for (unsigned i = 0; i < 6; i++) {
        ended(
            command("send --from x --to %c %s m%u", "aab"[i % 3], i < 2 ? "--key-file key" : "", i),
            0, "");
        snprintf(id, sizeof(id), "%.36s", inside.out);
        ended(command("%s --from x --to %c --message %s", i == 3 ? "delete" : "react y",
                      "aab"[i % 3], id),
              0, "");
    }
    ended(command("export a b c b"), 2, "columba: skipped 2 messages that could not be decrypted");
    assert_true(times_in(inside.out, "`text`:`m") == 3 && times_in(inside.out, "`members`") == 3);
    assert_true(strstr(inside.err, "columba: 3 reactions") && !strstr(inside.err, "unsealed"));
    const mode_t usual = umask(0);
    ended(command("export c a --user x --key-file key -o copy"), 0,
          "5 messages in 4 conversations\n");
    assert_int_equal(umask(usual), 0);
    assert_non_null(strstr(
        inside.err, "5 reactions and columns were not exported\ncolumba: 3 messages are stored"));
    assert_true(stat("copy", &about) == 0 && (about.st_mode & 07777) == 0666 &&
                chmod("copy", 02751) == 0);
    ended(command("export c -o copy"), 0, "");
    assert_true(stat("copy", &about) == 0 && (about.st_mode & 07777) == 0751);
    fault_set("fsync rename", 0, 0);
    assert_int_equal(symlink("copy", "link"), 0);
    ended(command("export a -o link"), 2, "");
    assert_true(!strstr(inside.err, "link is") && !fault_calls_made()[0] &&
                access("link", F_OK) == 0);
}

static bool inboxes_break(struct fake_node *fake, const struct message *request,
                          struct message *answer)
{
    return request->type == MESSAGE_INBOX_IMPORT ? refuse(answer, ERR_WRONG_CLUSTER)
                                                 : once_store(fake, request, answer);
}

static void no_bar_stays_and_each_is_full_though_a_message_was_not_to_be_sent(void **state)
{
    (void)state;
    char id[ID_TEXT_BYTES];
    for (unsigned i = 0; i < 3; i++) {
        log_add("a", "x", 1 + i, "same");
    }
    hearing_begin(0);
    node->script = once_store;
    ended(command("import log"), 0, "");
    for (unsigned i = 0; i < 2; i++) {
        LOCKED(id_to_text(&node->rows[i].message, id));
        ended(command("edit --from x --to a --message %s same", id), 0, "");
    }
    log_add("a", "x", 4, "new");
    inside.is_terminal = true;
    node->asked[MESSAGE_HISTORY_IMPORT] = 0;
    ended(command("import log"), 0, "#] 4/4 ");
    assert_int_equal(node->asked[MESSAGE_HISTORY_IMPORT], 1);
    ended(command("verify log"), 0, "#] 4/4 ");
    assert_string_equal(inside.err + strlen(inside.err) - 4, "\r\033[K");
    node->script = inboxes_break;
    ended(command("import log"), 2, "the import stopped early");
    assert_string_equal(inside.out, "");
}

static void of_many_differences_and_bad_lines_the_rest_is_counted(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 300; i++) {
        log_add("garden", "x", 1, "");
        file_add("log", "%s", i < 290 ? "{}\n" : "");
    }
    ended(command("verify log"), 2, "300 messages, 300 missing,");
    assert_true(strstr(inside.err, "log: … 270 more bad lines\n") &&
                strstr(inside.err, "… 280 more differences\n"));
    assert_int_equal(times_in(inside.err, "\n"), 2 * 21);
    ended(command("import log --dry-run --format json"), 2,
          "`members`:1,`bad_lines`:290,`failed`:0,");
}

static void a_last_stamp_comes_first_and_one_line_without_room_is_said(void **state)
{
    (void)state;
    hearing_begin(0);
    node->script = once_store;
    for (unsigned i = 0; i < 2; i++) { /* in b at the very first place */
        char id[COLUMBA_ID_TEXT_BYTES];
        const struct columba_id own =
            columba_message_id_make(7 + i, i ? 0 : UINT64_C(1) << 41, "x");
        columba_id_to_text(&own, id);
        file_add("old", "{`conversation`:`%c`,`sender`:`x`,`ts_ms`:7,`text`:`old`,`id`:`%s`}\n",
                 "ab"[i], id);
        log_add(i ? "b" : "a", "x", 1 + i, "before");
        log_add(i ? "b" : "a", "x", 7 + i, "new");
    }
    ended(command("import old"), 0, "");
    ended(command("import log"), 0, "columba: 1 messages do not fit");
    for (unsigned i = 0; i < 2; i++) {
        ended(command("export %c", "ab"[i]), 0, "`new`");
        assert_int_equal(strstr(inside.out, "`old`") < strstr(inside.out, "`new`"), i);
    }
}

int commands_logs_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(a_conversation_that_fails_takes_no_other_with_it),
        COMMANDS_TEST(inboxes_that_are_refused_fail_the_conversations_of_that_call),
        COMMANDS_TEST(a_call_has_500_messages_or_a_quarter_of_a_megabyte),
        COMMANDS_TEST(calls_wait_for_room_when_there_are_as_many_or_as_large_ones_as_may_be),
        COMMANDS_TEST(after_a_failure_of_the_cluster_only_what_was_under_way_is_asked),
        COMMANDS_TEST(only_the_times_of_a_log_are_looked_at_and_what_was_edited_is_not_sent),
        COMMANDS_TEST(lines_of_one_time_are_verified_in_any_order),
        COMMANDS_TEST(a_dry_run_lists_all_conversations_and_steers_no_terminal),
        COMMANDS_TEST(an_export_that_cannot_be_written_ends_at_once_and_leaves_nothing),
        COMMANDS_TEST(an_export_that_breaks_off_ends_with_its_error),
        COMMANDS_TEST(a_conversation_that_cannot_be_looked_for_is_not_made_without_its_settings),
        COMMANDS_TEST(a_bar_makes_way_for_what_is_said_and_for_the_result),
        COMMANDS_TEST(each_count_of_a_verification_is_its_own),
        COMMANDS_TEST(a_conversation_that_fails_is_named_whole_and_is_sent_nothing_more),
        COMMANDS_TEST(every_member_who_is_there_gets_a_row_whatever_stands_before),
        COMMANDS_TEST(a_log_meets_any_part_of_it_that_came_before_across_pages),
        COMMANDS_TEST(an_export_counts_what_it_leaves_out_in_all_conversations_and_goes_on),
        COMMANDS_TEST(no_bar_stays_and_each_is_full_though_a_message_was_not_to_be_sent),
        COMMANDS_TEST(of_many_differences_and_bad_lines_the_rest_is_counted),
        COMMANDS_TEST(a_last_stamp_comes_first_and_one_line_without_room_is_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
