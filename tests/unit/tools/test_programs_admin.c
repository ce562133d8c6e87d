/*
 * Part of test_programs: whom columbactl asks, how long it waits, and what it makes of odd answers.
 * One node answers for all.
 */
#include "commands_world.h"

#include <limits.h>
#include <sys/stat.h>

static char questions[4096]; /* "NODE:COMMAND WORD…|" */
static char answer_due[2048];
static const char *answers; /* "…|" each, the last one again and again; "!|": UNAVAILABLE */

__typeof__(columba_admin) __real_columba_admin, __wrap_columba_admin;
struct columba_future *__wrap_columba_admin(struct columba_client *asker, const char *whom,
                                            const char *what, const char *const *words,
                                            size_t count, const struct columba_call *call)
{
    FILE *out = fmemopen(questions, sizeof(questions), "a");
    fprintf(out, "%s:%s", whom ? whom : "", what);
    for (size_t i = 0; i < count; i++) {
        fprintf(out, " %s", words[i]);
    }
    if (call != NULL) {
        fprintf(out, " (%u ms)", call->timeout_ms);
    }
    fputc('|', out);
    fclose(out);
    const size_t size = strcspn(answers, "|");
    pthread_mutex_lock(&node->lock);
    for (size_t i = 0; i < size; i++) {
        answer_due[i] = answers[i] == '`' ? '"' : answers[i];
    }
    answer_due[size] = '\0';
    pthread_mutex_unlock(&node->lock);
    answers += answers[size + 1] ? size + 1 : 0;
    return __real_columba_admin(asker, NULL, what, words, count, NULL);
}

static bool due_answer(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    (void)fake;
    *answer =
        (struct message){.type = MESSAGE_ADMIN_REPLY, .admin_reply = {slice_of_text(answer_due)}};
    if (answer_due[0] == '!') {
        *answer = (struct message){
            .type = MESSAGE_STATUS,
            .status = {.error = ERR_UNAVAILABLE, .text = slice_of_text(answer_due + 1)}};
    }
    if (request->type == MESSAGE_REGISTER_READ) { /* doctor: there are no webhooks */
        *answer = (struct message){.type = MESSAGE_REGISTER_STATE};
        return true;
    }
    return request->type == MESSAGE_ADMIN;
}

static int answered(const char *words, const char *with)
{
    node->script = due_answer;
    questions[0] = '\0';
    answers = with;
    inside.now_ms = 0;
    return ctl_command("%s", words);
}

static void contacts_double(void)
{
    char contacts[64];
    snprintf(contacts, sizeof(contacts), "127.0.0.1:%u,127.0.0.1:%u", node->port, node->port);
    setenv("COLUMBA_CONTACT", contacts, 1);
}

#define NO "!|"
#define EARLY "!b does not work by that yet|"
#define BOTH "{`nodes`:[{`name`:`a`,`state`:`up`},{`name`:`b`,`state`:`up`}]}|"
#define RUNS "{`state`:`running`}|"
#define DONE "{`task`:`1`,`state`:`done`,`backups`:[{}]}|"
#define HERE(name) "{`name`:`" name "`,`there`:true,`state`:`normal`,`refuses`:7}"
#define RING(changing)                                                                             \
    "{`node`:`me`,`version`:7,`waits_for`:null,`changing`:" changing                               \
    ",`nodes`:[" HERE("g") "," HERE("h") "]}|"
#define REST RING("false")
#define BUSY RING("true")
#define THRICE(text) text text text

static void each_question_goes_to_the_node_that_it_is_about(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"repair -n b", DONE RUNS DONE,
         "b:repair|b:tasks show 1|b:tasks show 1|b:repair progress|"},
        {"repair -n b -d", DONE, "b:repair|"},
        {"repair -d --range 1:2 --table t", BOTH DONE,
         ":status|a:repair 1:2 --table t|b:repair 1:2 --table t|"},
        {"removenode a --accept-data-loss", REST, ":removenode a --accept-data-loss|"},
        {"tasks list -n b", DONE, "b:tasks list|"},
        {"flush -n b", DONE, "b:flush|"},
        {"compact -n b", DONE, "b:compact|b:tasks show 1|"},
        {"repair", BOTH DONE,
         ":status|a:repair|a:tasks show 1|a:repair progress|b:repair|b:tasks show 1|b:repair "
         "progress|"},
        {"repair status", BOTH DONE, ":status|a:repair status|b:repair status|"},
        {"hints list", BOTH DONE, ":status|a:hints list|b:hints list|"},
        {"verify", BOTH DONE,
         ":status|a:verify|a:tasks show 1|a:verify result|b:verify|b:tasks show 1|b:verify "
         "result|"},
        {"snapshot list", BOTH DONE, ":status|a:snapshot list|b:snapshot list|"},
        {"snapshot delete x", BOTH DONE,
         ":status|a:snapshot delete x|b:snapshot delete x|a:tasks show 1|b:tasks show 1|"},
        {"backup verify x -n b", DONE, "b:backup verify x|b:tasks show 1|b:backup result|"},
        {"decommission -n b", REST, "b:topology show|g:topology show (2000 ms)|g:decommission me|"},
        {"decommission -n b", REST NO REST,
         "b:topology show|g:topology show (2000 ms)|b:decommission|"},
        {"decommission -n b", NO REST, "b:topology show|b:decommission|"},
        {"decommission a --dry-run", REST, ":decommission a --dry-run|"},
        {"removenode a -n b", NO BUSY REST,
         "b:removenode a|b:topology show|b:topology agreed (10000 ms)|b:removenode a|"},
        {"topology abort x -n b", "{`newest`:7}|" EARLY REST,
         "b:topology agreed (2000 ms)|b:topology abort 7 x|b:topology abort 7 x|"},
        {"topology show", "!is being read|" REST,
         ":topology agreed (2000 ms)|:topology agreed (2000 ms)|"},
        {"topology show", NO REST, ":topology agreed (2000 ms)|:topology show|"},
        {"keyspace alter k --retention 1d", REST,
         ":keyspace alter k retention 1d|:topology show (10000 ms)|:keyspace describe k|"},
        {"keyspace drop k --yes-drop k", NO BUSY REST,
         ":keyspace drop k|:topology show|:topology agreed (10000 ms)|:keyspace drop k|:topology "
         "show (10000 ms)|"},
    };
    contacts_double();
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(answered(rows[i][0], rows[i][1]), 0, "");
        assert_string_equal(questions, rows[i][2]);
    }
}

/* Such a one has a place where clients have none. */
static void columbactl_alone_comes_as_an_administrator(void **state)
{
    (void)state;
    for (int is_ctl = 0; is_ctl < 2; is_ctl++) {
        struct frame frame;
        struct message hello;
        struct arena arena;
        uint8_t bytes[512];
        LOCKED(node->heard_bytes = 0);
        ended(is_ctl ? answered("status", REST) : command("ping"), 0, "");
        LOCKED(memcpy(bytes, node->heard, sizeof(bytes)));
        arena_init(&arena, memory_system(), DECODE_ARENA_MAX_BYTES);
        assert_int_equal(frame_header_decode(bytes, &frame), COLUMBA_OK);
        const struct slice payload = slice_of(bytes + FRAME_HEADER_BYTES, frame.payload_bytes);
        assert_int_equal(codec_decode(frame.type, payload, &arena, &hello), COLUMBA_OK);
        assert_int_equal(hello.hello.role, is_ctl ? ROLE_ADMINISTRATOR : ROLE_CLIENT);
        arena_clear(&arena);
    }
}

static void what_takes_long_has_its_time_unless_another_is_given(void **state)
{
    (void)state;
    static const struct {
        const char *words, *answers;
        uint32_t minutes;
    } rows[] = {
        {"status", REST, 0},
        {"keyspace list", REST, 0},
        {"drain", DONE, 60},
        {"tasks wait 1", DONE, 60},
        {"topology wait", REST, 60},
        {"verify -n b", DONE, 10},
        {"backup verify", DONE, 10},
        {"keyspace create k", REST, 2},
        {"keyspace drop k --yes-drop k", REST, 2},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(answered(rows[i].words, rows[i].answers), 0, "");
        assert_int_equal(inside.timeout_ms, rows[i].minutes * 60000);
        ended(ctl_command("%s --timeout 77000", rows[i].words), 0, "");
        assert_int_equal(inside.timeout_ms, 77000);
        questions[0] = '\0';
        ended(ctl_command("%s --contact a:b", rows[i].words), 1, "--contact: ");
        ended(ctl_command("%s --identity nothing", rows[i].words), 2, "--identity: ");
        ended(ctl_command("%s --help", rows[i].words), 0, "lists the global options");
        ended(ctl_command("%s a b", rows[i].words), 1, "usage: ");
        assert_string_equal(questions, "");
    }
    ended(ctl_command("keys init --help"), 0, "--overlap");
    ended(ctl_command("keys"), 1, "an argument is missing");
    ended(ctl_command("keyspace"), 1, "an argument is missing");
    ended(ctl_command("snapshot"), 1, "an argument is missing");
    ended(ctl_command("snapshot create a b"), 1, "unexpected argument");
    ended(ctl_command("--manual"), 0, ".TH columbactl 8 ");
}

static void nodes_get_a_pause_between_questions_and_patience_has_its_end(void **state)
{
    (void)state;
    static const struct {
        const char *words, *answers;
        int code;
        uint64_t paused_ms;
    } rows[] = {
        {"tasks wait 1", RUNS THRICE(RUNS RUNS) DONE, 0, 15 + 31 + 62 + 125 + 250 + 500 + 500},
        {"tasks wait 1 --timeout 20000", RUNS, 2, 21483},
        {"verify --timeout 20000", BOTH DONE RUNS, 2, 21483},
        {"snapshot create --timeout 20000", BOTH DONE DONE RUNS, 2, 21483},
        {"status --watch", REST REST NO, 2, 4000},
        {"topology wait", BUSY NO REST, 0, 400},
        {"topology wait --timeout 20000", BUSY, 2, 21000},
        {"topology wait", "{`changing`:false,`waits_for`:null,`nodes`:[{`rebuilding`:true}]}|" REST,
         0, 200},
        {"topology abort", REST EARLY, 2, 1800},
        {"removenode a", NO, 2, 1800},
        {"removenode a", NO BUSY THRICE(THRICE(BUSY)) REST, 0, 1800},
        {"removenode a --timeout 20000", NO BUSY, 2, 21000},
        {"removenode a", THRICE(THRICE(NO REST)) NO REST, 2, 1800},
        /* Once it has waited for its turn, refusals are counted anew. */
        {"removenode a", THRICE(THRICE(NO REST)) NO BUSY REST NO REST, 0, 2000},
        {"keyspace create k", NO, 2, 1800},
        {"keyspace create k", REST REST NO, 2, 0},
        {"keyspace create k",
         REST "{`version`:7,`nodes`:[" HERE("g") ",{`there`:true,`refuses`:6}]}|" REST, 0, 200},
        {"keyspace alter k --replication dc1=2 --timeout 20000", BUSY, 2, 21000},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(answered(rows[i].words, rows[i].answers), rows[i].code, "");
        assert_int_equal(inside.now_ms, rows[i].paused_ms);
    }
}

#define DEEP "[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]"
#define DOWN "{`nodes`:[{`name`:`a`,`state`:`down`},{`name`:`b\\u001b`,`state`:`up`}]}|"
#define TIMES                                                                                      \
    "{`node`:{`name`:`n`},`cluster`:`c\\``,`latencies`:{`send`:{},`read`:{`count`:3,`up_to_us`:"   \
    "{`1000`:1,`2000`:2}}}}|"
#define LONG THRICE(THRICE(THRICE("xxxxxxxx")))

static void all_of_an_answer_is_shown_or_the_command_fails(void **state)
{
    (void)state;
    static const struct {
        const char *words, *answers;
        int code;
        const char *shown;
    } rows[] = {
        {"info", TIMES, 0, "\n  read  "},
        {"metrics", TIMES, 0, "{node=`n`,of=`read`,le=`0.002`} 2\n"},
        {"metrics", TIMES, 0, ",cluster=`c\\``,"},
        {"netstats", "{`tasks`:[{},{`kind`:`gain`}]}|", 0, "\ngain: 0 ?\n"},
        {"netstats",
         "{`tasks`:[{`unit`:`" LONG "`,`waits_for`:`b`,`left_s`:1},"
         "{`unit`:`" LONG "`,`state`:`running`}]}|",
         0, "x\n0 repair segments"},
        {"tasks show 1 -n b", "{`waits_for`:`b`,`left_s`:4}|", 0, "waiting for b, 4 s left"},

        {"status", "{`nodes`:[{`state`:`up`,`leaving`:true,`rebuilding`:true}]}|", 0, "\nUL "},
        {"status", "{`nodes`:[{`state`:`up`,`joining`:false,`disk_full`:false}]}|", 0, "\nUN "},
        {"status", "{`nodes`:[{`clock_offset_ms`:1,`clock_wrong`:false}]}|", 0, "nodes'\n"},
        {"datakeys -n b", "{`keys`:{`k`:{`writes`:false}}}|", 0, "k  no longer needed"},
        {"keyspace list", "{`keyspaces`:[{`default`:false,`own_replication`:true}]}|", 0,
         "own rep"},
        {"keyspace list", "{`keyspaces`:[{`name`:`a\\u202e`}]}|", 0, "a\\u{202e}"},
        {"keyspace list", "{`keyspaces`:[{`replication`:{`" LONG "`:1,`b`:2}}]}|", 0, " b=2 "},
        {"keyspace list", "{`keyspaces`:[{`read_consistency`:`a\\u202e`}]}|", 0, "a\\u{202e}"},
        {"keyspace list", "{`a`:" DEEP "}|", 2, "cannot display"},
        {"tasks list", BOTH "{`tasks`:[{`text`:`a\\u202e`}]}|", 0, "a\\u{202e}"},
        {"tasks list", BOTH "{`a`:" DEEP "}|", 2, "cannot display"},
        {"datakeys -n b", "{`keys`:{`k`:{}},`unread`:`x: why`}|", 0,
         "k  perhaps needed by a backup\nSome backups cannot be read, so keep every key: x: why\n"},
        {"keyspace list", NO, 2, "keyspace list: UNAVAILABLE"},
        {"version", "[1]|", 2, "not a JSON object"},
        {"version", "no|", 2, "not a JSON object"},
        {"version", "{`a`:[" DEEP ",1],`b`:1}|", 2, "cannot display"},
        {"version", THRICE(THRICE("{`a`:{`a`:")) "1" THRICE(THRICE("}}")) "|", 2, "cannot display"},
        {"tasks wait 1 -n b", "{`state`:`done`,`a`:" DEEP "}|", 2, "cannot display"},
        {"topology wait", "{`changing`:false,`waits_for`:null,`a`:" DEEP "}|", 2, "cannot display"},
        {"compact -n b", DONE "{`id`:`1`,`state`:`failed`}|", 2, ": b: task 1 failed\n"},
        {"verify", DOWN DONE, 2, "b\\x1b: 0 rows"},
        {"backup", DOWN DONE, 2, "b\\x1b: done"},
        {"datakeys", DOWN DONE, 2, "b\\x1b:\n"},
        {"snapshot list", DOWN "{`snapshots`:[{}]}|", 2, "b\\x1b: ?"},
        {"snapshot list", BOTH DONE NO, 2, "snapshot on b: "},
        {"datakeys", BOTH DONE NO, 2, "datakeys on b: "},
        {"verify", BOTH DONE DONE DONE NO, 2, "verify on b: "},
        {"backup", BOTH DONE NO DONE, 2, "a: done\n"},
        {"verify -n b", DONE DONE NO, 2, "verify on b: "},
        {"verify -n b --format json", DONE DONE "{`damaged`:2}|", 2, "[{`damaged`:2,`node`:`b`}]"},
        {"verify --format json", NO, 2, "{`error`:{`code`:`UNAVAILABLE`"},
        {"verify -n b --format json", "{}|", 2, "{`nodes`:[]}"},
        {"backup verify --format json", "{}|", 2, "{`error`:{`code`:`FAILED`"},
        {"drain", DONE, 1, "acts on one node"},
        {"tasks show 1", DONE, 1, "acts on one node"},
        {"forgetdirectory list", DONE, 1, "acts on one node"},
        {"repair --range 1:2 --keyspace k", DONE, 1, "--keyspace does not apply"},
        {"topology --dry-run", DONE, 1, "applies only to abort"},
        {"topology wait --dry-run", DONE, 1, "applies only to abort"},
        {"topology history a", DONE, 1, "'a': use show"},
        {"keyspace list --dry-run", DONE, 1, "applies only to create"},
        {"keyspace describe k --retention 1d", DONE, 1, "apply only to create"},
        {"keyspace drop kk --yes-drop k", DONE, 1, "permanently deletes"},
        {"keyspace drop", DONE, 1, "the keyspace name is missing"},
        {"backup --keep 1000001", DONE, 1, "must be a number"},
        {"keys rotate --key 00", DONE, 1, "only to a named identity"},
        {"keys init --signer s", DONE, 1, "when creating an identity"},
        {"keys node n --overlap 1", DONE, 1, "rotating the cluster key"},
        {"keys data a b", DONE, 1, "neither a kind"},
        {"tasks wait 1", DONE, 1, "acts on one node"},
        {"keyspace alter k", DONE, 1, "nothing to change"},
    };
    contacts_double();
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(answered(rows[i].words, rows[i].answers), rows[i].code, rows[i].shown);
    }
    for (unsigned k = 1; fault_is_due("open_memstream", k, ENOMEM); k++) {
        const int code = answered("version", "{`version`:`\\u001b`,`a`:[`b`,1]}|");
        const bool has_failed = fault_end() != NULL;
        ended(code, has_failed ? 2 : 0, has_failed ? "cannot display" : "\\x1b");
    }
    fault_set("calloc", 1, ENOMEM);
    ended(answered("backup -n b", DONE), 2, "");
}

#define RINGS(version, ...)                                                                        \
    "{`node`:`me`,`version`:" #version ",`changing`:true,`nodes`:[" __VA_ARGS__ "]}|"
#define THREE                                                                                      \
    "{`nodes`:[{`name`:`a`,`state`:`up`,`joining`:true},{`name`:`b`,`state`:`up`,`disk_full`:"     \
    "true},{`name`:`c`,`state`:`suspect`}]}|"
#define TASK(id) "{`task`:`" #id "`}|"

static void every_node_of_an_answer_counts_for_what_is_asked_next(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"backup -l x", THREE TASK(7) TASK(8) TASK(9) DONE,
         ":status|a:backup make  x 0|b:backup make  x 0|c:backup make  x 0|a:tasks show 7|b:tasks "
         "show 8|c:tasks show 9|"},
        {"backup -n b -t d", DONE, "b:backup make d 1970-01-01T00-00-00Z 0|b:tasks show 1|"},
        {"backup -n b --snapshot " THRICE(THRICE("1234567")), DONE,
         "b:backup snapshot snapshot-" THRICE(THRICE("1234567")) " " THRICE(
             THRICE("1234567")) "|b:tasks show 1|"},
        {"tasks list", THREE DONE, ":status|a:tasks list|b:tasks list|c:tasks list|"},
        {"repair -d --keyspace k", BOTH DONE, ":status|a:repair keyspace k|b:repair keyspace k|"},
        {"repair -dwn b", DONE, "b:repair|b:tasks show 1|b:repair progress|"},
        {"hints wait -n b", DONE, "b:hints wait|"},
        {"tasks abort 1 -n b", DONE, "b:tasks abort 1|"},
        {"describering -n b --keyspace k", DONE, "b:ring k|"},
        {"move a 3 -n b",
         RINGS(7, "{`name`:`e`,`there`:true,`state`:`joining`},{`name`:`f`,`there`:false,`state`:`"
                  "normal`}," HERE("g")),
         "b:topology show|g:topology show (2000 ms)|g:move a 3|"},
        {"move a 3 -n b", RINGS(7, ""), "b:topology show|b:move a 3|"},
        {"decommission a", REST, ":topology show|g:topology show (2000 ms)|g:decommission a|"},
        {"alter replication dc1=2", NO BUSY REST,
         ":alter replication dc1=2|:topology show|:topology agreed (10000 ms)|:alter replication "
         "dc1=2|"},
        {"removenode a b c d e f g h i j k l m n --dry-run --accept-data-loss", REST,
         ":removenode a b c d e f g h i j k l m n --accept-data-loss --dry-run|"},
        {"removenode a", NO RINGS(7, HERE("g") ",{`there`:false}") BUSY REST,
         ":removenode a|:topology show|:topology show|:topology agreed (10000 ms)|:removenode a|"},
        {"removenode a", NO "{`changing`:false,`waits_for`:null,`nodes`:[{`there`:false}]}|",
         ":removenode a|:topology show|:removenode a|"},
        {"topology wait -n b", "{`waits_for`:null}|{`changing`:false}|" REST,
         THRICE("b:topology agreed (10000 ms)|") "g:topology show (2000 ms)|h:topology show (2000 "
                                                 "ms)|"},
        {"topology wait", REST BUSY REST,
         ":topology agreed (10000 ms)|g:topology show (2000 ms)|"
         ":topology agreed (10000 ms)|g:topology show (2000 ms)|h:topology show (2000 ms)|"},
        {"keyspace create k", RINGS(1, "") NO REST,
         ":keyspace create k|:topology show (10000 ms)|:topology show (10000 ms)|:keyspace "
         "describe k|"},
        {"keyspace drop k --yes-drop k", RINGS(4294967296, "") REST RINGS(4294967296, ""),
         ":keyspace drop k|:topology show (10000 ms)|:topology show (10000 ms)|"},
        {"keyspace alter k --consistency LOCAL_QUORUM --dry-run", DONE,
         ":keyspace alter k consistency read=LOCAL_QUORUM,write=LOCAL_QUORUM --dry-run|"},
    };
    contacts_double();
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        ended(answered(rows[i][0], rows[i][1]), 0, "");
        assert_string_equal(questions, rows[i][2]);
    }
    ended(answered("status -wn b --format json", "{}|{}|" NO), 2, "{}\n{}\n");
    assert_string_equal(questions, THRICE("b:status|"));
    ended(answered("keyspace alter k --replication dc1=2 --timeout 20000", BUSY), 2,
          "has not finished");
    assert_true(!inside.out[0] && !strstr(questions, "describe"));
}

static void whichever_question_is_refused_that_is_said_once_and_the_other_nodes_are_asked(
    void **state)
{
    (void)state;
    static const struct {
        const char *words;
        size_t questions_each;
    } rows[] = {{"verify", 3},          {"repair", 3},        {"backup", 2},
                {"snapshot create", 2}, {"snapshot list", 1}, {"hints list", 1}};
    contacts_double();
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (size_t k = 0; k <= 3 * rows[i].questions_each; k++) {
            const bool fails = k < 3 * rows[i].questions_each;
            char words[64], given[1024] = THREE;
            for (size_t n = 0; n <= k + 1; n++) {
                strcat(given, n == k ? NO : DONE);
            }
            snprintf(words, sizeof(words), "%s --format json", rows[i].words);
            ended(answered(words, given), fails ? 2 : 0, fails ? "UNAVAILABLE" : "`node`:`c`}]}\n");
            assert_true(inside.out[0] == '{' && times_in(inside.out, "\n") == 1);
            assert_int_equal(times_in(inside.out, "`node`"), 3 - fails);
            assert_int_equal(times_in(inside.err, "\n"), fails);
        }
    }
}

#define BIG ":5000000001"

static void numbers_are_shown_whole_however_large(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"info", "{`start_count`" BIG ",`counters`:{`c`" BIG "},`engine`:{`commits`" BIG
                 ",`rows_written`" BIG ",`keys_estimate`" BIG "},`latencies`:{`l`:{`count`" BIG
                 ",`max_us`" BIG "}},`uptime_ms`" BIG "000}|"},
        {"metrics",
         "{`rss_bytes`" BIG ",`latencies`:{`l`:{`sum_us`" BIG "000000,`up_to_us`:{`1`" BIG "}}}}|"},
        {"status", "{`nodes`:[{`hints`" BIG ",`tokens`" BIG ",`clock_offset_ms`" BIG "000}]}|"},
        {"gossipinfo", "{`nodes`:[{`incarnation`" BIG "}]}|"},
        {"repair -d", "{`differences`" BIG ",`repairs`" BIG ",`held_up`" BIG "}|"},
        {"tasks list",
         "{`done`" BIG ",`total`" BIG ",`left_s`" BIG ",`found`" BIG ",`mended`" BIG "}|"},
        {"netstats", "{`streamed_rows`" BIG ",`comparisons_left`" BIG "}|"},
        {"topology", "{`version`" BIG ",`nodes`:[]}|"},
        {"keyspace describe k", "{`retention_s`" BIG "}|"},
        {"verify -n b", DONE DONE "{`rows`" BIG ",`damaged`" BIG "}|"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        answered(rows[i][0], rows[i][1]);
        assert_int_equal(times_in(inside.out, &BIG[1]), times_in(rows[i][1], BIG));
    }
}

#define ALIKE                                                                                      \
    "{`nodes`:[{`name`:`n`,`rack`:`r1`,`datacenter`:`dc1`,`state`:`up`,`rebuilding`:true},{`name`" \
    ":`nn`,`rack`:`r2`,`datacenter`:`dc10`,`joining`:true},"                                       \
    "{`name`:`nnn`,`rack`:`r3`,`datacenter`:`dc10`,`state`:`up`,`leaving`:true}],`ranges`:[{`"     \
    "node`:`nnn`},{`node`:`nn`},{`node`:`n`}]}|"

static void what_is_rare_in_an_answer_is_shown_as_what_it_is(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"ring", ALIKE,
         "\n?       r3   Up     Leaving ?    ?        ?\n?       r2   Down   Joining "},
        {"status", ALIKE, " r1   n\n\nDatacenter: dc10\n================\n"},
        {"status", "{`nodes`:[{`clock_offset_ms`:-1099,`hints`:2}]}|",
         " 1.0 s behind the other nodes'\n\n?: this node holds 2 hints"},
        {"describering", "{`ranges`:[{`token`:`5`}]}|", " 5                    5 \n"},
        {"directories", "{`directories`:[{`made_ms`:5000000000999}]}|", " 2128-06-11 08:53:20Z"},
        {"hints list", "{`paused`:false,`nodes`:[{`bytes`:1048575}]}|",
         " 1024.0 KiB 1970-01-01 00:00:00Z\n$"},
        {"repair status", "{`ranges`:[{`replicas`:[`" LONG "`,`b`]}]}|", LONG " b "},
        {"repair -d", "{`left`:2,`held_up`:2}|", "stale replicas\n2 are waiting for"},
        {"tasks list",
         "{`state`:`aborting`,`unit`:`u`,`total`:0,`left_s`:0,`mended`:1,`text`:`" LONG "`}|",
         " 0 of 0 u, 0 s left " LONG},
        {"tasks list", "{`state`:`running`,`unit`:`thousandths`,`done`:5,`per_s`:0.9}|",
         " 0.5%, 0.1%/s "},
        {"datakeys", "{`keys`:{`plains`:{`store_bytes`:4294967296},`w`:{`writes`:true}}}|",
         "plains  KEY MISSING; 4.0 GiB of the store\nw  new files; "},
        {"keyspace describe k", "{`default`:true,`own_replication`:true,`retention_s`:1}|",
         " 1s        default"},
        {"keyspace list", "{`keyspaces`:[{`replication`:{`a`:1}},{`own_replication`:false}]}|",
         "\n?                 ?    ?     no expiry \n"},
        {"topology",
         RINGS(7, "{`there`:true,`version`:8,`refuses`:8,`settled`:8,`rebuilding`:false}"),
         " done\n$"},
        {"topology",
         RINGS(7, "{`there`:true,`version`:7,`refuses`:7,`settled`:7,`rebuilding`:true}"),
         " rebuilding"},
        {"topology", RINGS(7, "{`there`:true,`rebuilding`:true},{}"),
         "older ring version\n?    ?       ?     unreachable"},
        {"topology history", "{`history`:[{`text`:`t`}]}|", "version 0: t\n$"},
        {"metrics", "{`shell`:{`" THRICE(THRICE("123456789")) "`:0.5}}|",
         "789_total{node=`?`} 0.5\n"},
        {"metrics", "{`latencies`:{`l`:{`up_to_us`:{`125`:1,`12500000`:2}}}}|",
         "le=`0.000125`} 1\ncolumba_latency_seconds_bucket{node=`?`,of=`l`,le=`12.5`} 2\n"},
        {"gossipinfo", "{`nodes`:[{},{`values`:{`a`:`1`,`b\\n`:`\\n`,`c\\n`:`3`}}]}|",
         "  a:1\n  b\\x0a:\\x0a\n  c\\x0a:3\n$"},
        {"backup verify",
         "{}|" DONE DONE "{`backups`:[{`damaged`:2,`lacks`:[`a`]},{`lacks`:[`b`]},{}]}|",
         "?: INCOMPLETE; missing a; 2 corrupt files\n?: INCOMPLETE; missing b\n?: complete\n$"},
        {"verify -n b", DONE DONE "{`places`:[`p`]}|", "no corruption found\n$"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const int code = answered(rows[i][0], rows[i][1]);
        strcat(inside.out, "$");
        ended(code, 0, rows[i][2]);
        assert_string_equal(inside.err, "");
        assert_true(times_in(inside.out, "Datacenter") <= 2 && times_in(inside.out, " r1") <= 1 &&
                    times_in(inside.out, " r2") <= 1);
    }
}

/* ---- keys ---- */

static void a_file_of_keys_is_made_or_it_is_said_why_not(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"keys init", "cluster.key"}, {"keys node n", "n.node"},  {"keys data", "data.keys"},
        {"keys rotate node n", NULL}, {"keys rotate data", NULL}, {"keys rotate --overlap 0", NULL},
        {"enrol e.key", "e.key"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const char *made = rows[i][1];
        for (unsigned k = 1; fault_is_due("open write fsync rename scandir", k, EIO); k++) {
            if (made != NULL) {
                unlink(made);
                unlink("cluster.identity");
            }
            const int code = (rows[i][0][0] == 'e' ? command : ctl_command)("%s", rows[i][0]);
            const bool has_failed = fault_end() != NULL;
            const bool is_warning = strstr(inside.err, "survive a crash") != NULL;
            ended(code, has_failed && !is_warning ? 2 : 0, has_failed ? "Input/output error" : "");
            assert_true(!made || (access(made, F_OK) == 0) == (code == 0));
            assert_true(!made || (inside.out[0] != '\0') == (code == 0));
        }
    }
}

static void keys_are_where_the_option_says_and_a_path_is_never_cut(void **state)
{
    (void)state;
    assert_int_equal(mkdir("k", 0700), 0);
    ended(ctl_command("keys init --in k"), 0, "k/cluster.key\n");
    ended(ctl_command("keys data --in k"), 0, "k/data.keys\n");
    ended(ctl_command("keys rotate data --in k"), 0, "k/data.keys\n");
    ended(ctl_command("keys node n --in k"), 0, "k/n.node\n");
    ended(ctl_command("keys revoke node n --in k"), 0, "k/cluster.revoked\n");
    assert_string_equal(inside.err, "");
    ended(ctl_command("keys rotate node n --days 2 --signer k/cluster.key --in k"), 0, "");
    ended(ctl_command("keys list --in k --format json"), 0, "`expires_ms`:1");
    ended(ctl_command("keys service 'a b' --in k"), 1, "without spaces");
    ended(ctl_command("keys operator o --key %064d --in k", 7), 0, "k/o.operator\n");

    char folder[PATH_MAX] = "k";
    memset(folder + 1, '/', PATH_MAX - sizeof("k/n.node"));
    ended(ctl_command("keys node m --in %s", folder), 2, "");
    assert_int_equal(times_in(inside.err, "\n"), 1);
    ended(ctl_command("keys rotate node n --signer k/cluster.key --in %s", folder), 2, "");
    ended(ctl_command("keys node mm --signer k/cluster.key --in %s", folder), 2, "");
    assert_true(access("k/n.node", F_OK) == 0 && access("k/mm.nod", F_OK) != 0);
}

static void a_new_certificate_keeps_the_key_wherever_it_stands_and_nothing_else(void **state)
{
    (void)state;
    char text[4096] = "";
    ended(ctl_command("keys init"), 0, "");
    ended(command("enrol key"), 0, "");
    ended(ctl_command("keys user ada --key %.64s", inside.out), 0, "");
    FILE *file = fopen("key", "r");
    assert_true(fread(text, 1, sizeof(text) - 1, file) > 0 && fclose(file) == 0);
    file_add("edited", "# my key is here\n%s\nno line of an identity\n", text);
    ended(command("enrol edited ada.user"), 0, "edited\n");
}

/* Who has such a file is shut out when the key before counts no more. */
static void a_new_key_of_the_cluster_that_leaves_somebody_out_is_no_success(void **state)
{
    (void)state;
    ended(ctl_command("keys init"), 0, "");
    ended(ctl_command("keys node n"), 0, "");
    assert_int_equal(mkdir("unreadable.node", 0700), 0);
    ended(ctl_command("keys rotate"), 2, "");
    assert_string_equal(inside.err,
                        "columbactl: ./unreadable.node: Is a directory\n"
                        "columbactl: the key has not been rotated yet: run the command again\n");
    assert_int_equal(rmdir("unreadable.node"), 0);
    file_add("damaged.user", "nonsense");
    ended(ctl_command("keys rotate --format json"), 2,
          "{`files`:[`./n.node`,`./cluster.identity`],");
    assert_non_null(strstr(inside.err, "the key was rotated, but 1 files are unchanged"));
    ended(ctl_command("keys rotate"), 2, "the key was rotated recently");
}

#define MEMBER(name, dc) "{`name`:`" name "`,`datacenter`:`" dc "`,`state`:`up`,`connected`:true}"
#define EAST MEMBER("a", "east") "," MEMBER("b", "east") "," MEMBER("c", "east")
#define WEST MEMBER("d", "west") "," MEMBER("e", "west")

/* One object serves as every response of every node. A key in `more` replaces an earlier one. */
static int surveyed(const char *words, const char *level, const char *more)
{
    static char answer[sizeof answer_due];
    snprintf(answer, sizeof answer,
             "{`mode`:`normal`,`changing`:false,`nodes`:[" EAST "," WEST "],"
             "`ranges`:[{`replicas`:[`a`,`b`,`c`,`d`,`e`]}],`keyspaces`:[{`name`:`k`,"
             "`replication`:{`east`:3,`west`:2,`idle`:0},`write_consistency`:`ONE`,"
             "`read_consistency`:`%s`}]%s}|",
             level, more);
    return answered(words, answer);
}

static void ok_to_stop_goes_by_the_levels_and_data_centres(void **state)
{
    (void)state;
    ended(surveyed("ok-to-stop a b a", "QUORUM", ""), 0, "OK to stop");
    ended(surveyed("ok-to-stop a b d", "ONE", ""), 2, "at QUORUM in 1 of 1");
    ended(surveyed("ok-to-stop a", "ALL", ""), 2, "at ALL");
    ended(surveyed("ok-to-stop a", "LOCAL_QUORUM", ""), 0, "OK to stop");
    ended(surveyed("ok-to-stop a b", "LOCAL_QUORUM", ""), 2, "at LOCAL_QUORUM");
    ended(surveyed("ok-to-stop d", "EACH_QUORUM", ""), 2, "at EACH_QUORUM");
    ended(surveyed("ok-to-stop d", "LOCAL_ONE", ""), 0, "OK to stop");
    ended(surveyed("ok-to-stop d e", "LOCAL_ONE", ""), 2, "at LOCAL_ONE");
    ended(surveyed("ok-to-stop a", "ONE", ",`changing`:true"), 2, "the ring is changing");
    ended(surveyed("ok-to-stop a", "ONE", ",`engine`:{`commit_age_ms`:9000}"), 2, "stalled");
    ended(surveyed("ok-to-stop a", "ONE", ",`ranges`:[]"), 2, "has no ranges");
    ended(surveyed("ok-to-stop a", "ONE", ",`node`:{`disk_full`:true}"), 2, "b has a full disk");
    ended(surveyed("ok-to-stop a", "ONE", ",`nodes`:[" EAST ",{`name`:`d`,`state`:`up`}]"), 2,
          "d is not connected");
}

static void doctor_names_each_fault_and_fails_unless_it_is_advice(void **state)
{
    (void)state;
    static const char *const faults[][2] = {
        {",`nodes`:[" EAST ",{`name`:`d`,`state`:`up`}]", "d is running, but a cannot reach it"},
        {",`node`:{`disk_full`:true}", "e rejects writes"},
        {",`engine`:{`disk_free_bytes`:9,`disk_total_bytes`:100}", "only 9 bytes"},
        {",`engine`:{`commit_age_ms`:9000}", "stalled disk"},
        {",`engine`:{`commit_median_us`:310000}", "commits take 310 ms"},
        {",`node`:{`clock_wrong`:true,`clock_offset_ms`:9000}", "critical  a rejects clients"},
        {",`node`:{`clock_offset_ms`:-2000}", "off by -2.0 s"},
        {",`shell`:{`certificate_expiry`:1}", "certificate that expires"},
        {",`counters`:{`hints`:20000}", "20000 hints"},
        {",`risk`:{`repair_age_ms`:259200000}", "unrepaired for 3.0 days"},
        {",`risk`:{`backup_age_ms`:259200000}", "backed up 3.0 days ago"},
        {",`uptime_ms`:259200000,`risk`:{`backup_age_ms`:1}", "a verification for 3.0 days"},
        {",`risk`:{`upgrade_pending`:1}", "upgrade is not finished"},
        {",`changing`:true,`waits_for`:`d`", "the ring is changing: d"},
    };
    for (size_t i = 0; i < COUNT_OF(faults); i++) {
        ended(surveyed("doctor", "ONE", faults[i][0]), 2, faults[i][1]);
    }
    ended(surveyed("doctor", "ALL", ""), 0, "No problems found.");
    ended(surveyed("doctor --format json", "ALL", ",`risk`:{`backup_age_ms`:null}"), 0,
          "no_backup");
}

#define RACKED(name, dc, rack)                                                                     \
    "{`name`:`" name "`,`datacenter`:`" dc "`,`rack`:`" rack "`,`state`:`up`,`connected`:true}"
/* West's racks have the names of east's. */
#define RACKS(a, b, c)                                                                             \
    ",`nodes`:[" RACKED("a", "east", a) "," RACKED("b", "east", b) "," RACKED(                     \
        "c", "east", c) "," RACKED("d", "west", "r1") "," RACKED("e", "west", "r2") "]"
#define IN_EAST                                                                                    \
    ",`keyspaces`:[{`name`:`k`,`replication`:{`east`:3},`write_consistency`:`ONE`,"                \
    "`read_consistency`:`ONE`}],`ranges`:[{`replicas`:[`a`,`b`,`c`]}]"

static void doctor_names_the_rack_or_node_that_a_keyspace_cannot_lose(void **state)
{
    (void)state;
    ended(surveyed("doctor", "ONE", RACKS("r1", "r2", "r2") IN_EAST), 0,
          "keyspace k cannot meet QUORUM if rack r2 of east fails");
    assert_int_equal(times_in(inside.out, "advice"), 1);
    ended(surveyed("doctor", "LOCAL_QUORUM", RACKS("r1", "r2", "r2")), 0,
          "keyspace k cannot meet LOCAL_QUORUM if one node fails, such as d");
    assert_int_equal(times_in(inside.out, "advice"), 1);
    static const char *const sound[] = {RACKS("r1", "r2", "r3") IN_EAST,
                                        RACKS("r1", "r1", "r1") IN_EAST, RACKS("r1", "r2", "r2")};
    for (size_t i = 0; i < COUNT_OF(sound); i++) {
        ended(surveyed("doctor", "QUORUM", sound[i]), 0, "No problems found.");
        assert_int_equal(times_in(inside.out, "advice"), 0);
    }
}

int commands_admin_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(each_question_goes_to_the_node_that_it_is_about),
        COMMANDS_TEST(columbactl_alone_comes_as_an_administrator),
        COMMANDS_TEST(what_takes_long_has_its_time_unless_another_is_given),
        COMMANDS_TEST(nodes_get_a_pause_between_questions_and_patience_has_its_end),
        COMMANDS_TEST(all_of_an_answer_is_shown_or_the_command_fails),
        COMMANDS_TEST(every_node_of_an_answer_counts_for_what_is_asked_next),
        COMMANDS_TEST(
            whichever_question_is_refused_that_is_said_once_and_the_other_nodes_are_asked),
        COMMANDS_TEST(ok_to_stop_goes_by_the_levels_and_data_centres),
        COMMANDS_TEST(doctor_names_each_fault_and_fails_unless_it_is_advice),
        COMMANDS_TEST(doctor_names_the_rack_or_node_that_a_keyspace_cannot_lose),
        COMMANDS_TEST(numbers_are_shown_whole_however_large),
        COMMANDS_TEST(what_is_rare_in_an_answer_is_shown_as_what_it_is),
        COMMANDS_TEST(a_file_of_keys_is_made_or_it_is_said_why_not),
        COMMANDS_TEST(keys_are_where_the_option_says_and_a_path_is_never_cut),
        COMMANDS_TEST(a_new_certificate_keeps_the_key_wherever_it_stands_and_nothing_else),
        COMMANDS_TEST(a_new_key_of_the_cluster_that_leaves_somebody_out_is_no_success),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
