/*
 * columbactl against a node that answers as it is told to.
 */
#include "programs_world.h"

#define RED "\"\\u001b[31m\""
/* An answer to every question of columbactl, with what steers a terminal in each of its texts. */
static const char hostile_json[] =
    "{\"cluster\":" RED ",\"version\":" RED ",\"nodes\":[{\"name\":" RED ",\"address\":" RED
    ",\"datacenter\":" RED ",\"rack\":" RED ",\"values\":{" RED ":" RED "}}],\"ranges\":[{"
    "\"token\":" RED ",\"node\":" RED "}],\"directories\":[{\"name\":" RED "}],\"versions\":{" RED
    ":[" RED "]},\"datacenters\":[{\"name\":" RED "}],\"keyspace\":{\"name\":" RED "}}";

/* Gossip carries them from whoever can send a packet: keys, versions, whole texts. */
static void what_nodes_tell_of_each_other_steers_no_terminal(void **state)
{
    (void)state;
    static const char *const commands[] = {"status",     "ring",        "info",
                                           "gossipinfo", "directories", "describecluster"};
    node->admin_json = hostile_json;
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        assert_int_equal(run("ctl", commands[i]), 0);
        said("[31m");
        assert_null(strchr(output, '\x1b'));
    }
    assert_int_equal(run("ctl", "--format json status"), 0);
    said("[31m");
    assert_null(strchr(output, '\x1b'));
}

/* As nodetool does: a node that is merely stopped is not leaving. */
static void status_says_who_joins_and_who_leaves(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        const char *shown;
    } nodes[] = {
        {"'state':'up'", "\nUN "},
        {"'state':'left'", "\nDN "},
        {"'state':'up','joining':true", "\nUJ "},
        {"'state':'up','leaving':true", "\nUL "},
        {"'state':'down','leaving':true", "\nDL "},
        {"'state':'up','joining':true,'clock_wrong':true", "\nUA "},
    };
    for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++) {
        char json[256];
        snprintf(json, sizeof(json), "{'nodes':[{'datacenter':'dc1',%s}]}", nodes[i].json);
        for (char *quote = json; (quote = strchr(quote, '\'')) != NULL;) {
            *quote = '"';
        }
        node->admin_json = json;
        assert_int_equal(run("ctl", "status"), 0);
        said(nodes[i].shown);
    }
}

static void tasks_are_told_in_the_units_of_people(void **state)
{
    (void)state;
    node->admin_json =
        "{\"tasks\":[{\"id\":\"1.1\",\"state\":\"running\",\"unit\":\"bytes\",\"done\":1572864,"
        "\"total\":3145728,\"per_s\":524288.0,\"left_s\":3},"
        "{\"id\":\"1.2\",\"state\":\"done\",\"unit\":\"thousandths\",\"done\":1000,\"total\":1000},"
        "{\"id\":\"1.3\",\"state\":\"running\",\"unit\":\"pieces\",\"done\":812,\"total\":4096,"
        "\"per_s\":120.4}]}";
    assert_int_equal(run("ctl", "tasks list"), 0);
    said("1.5 MiB of 3.0 MiB, 512.0 KiB/s, 3 s left");
    said("100.0%");
    said("812 of 4096 pieces, 120/s");
    assert_null(strstr(output, "thousandths"));
}

static bool task_go_on(struct fake_node *fake, const struct message *request,
                       struct message *answer)
{
    static const char *const before[] = {"{\"state\":\"running\"}", "{\"state\":\"aborting\"}"};
    unsigned asked = fake->asked[MESSAGE_ADMIN];
    if (request->type != MESSAGE_ADMIN || asked > 2) {
        return false;
    }
    *answer = (struct message){.type = MESSAGE_ADMIN_REPLY,
                               .admin_reply = {.json = slice_of_text(before[asked - 1])}};
    return true;
}

static void a_task_is_waited_for_to_its_end_and_only_done_is_good(void **state)
{
    (void)state;
    static const char *const ends[] = {"done", "failed", "aborted"};
    static char json[64];
    node->script = task_go_on;
    node->admin_json = json;
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        snprintf(json, sizeof(json), "{\"id\":\"1.1\",\"state\":\"%s\"}", ends[i]);
        node->asked[MESSAGE_ADMIN] = 0;
        assert_int_equal(run("ctl", "tasks wait 1.1"), i == 0 ? 0 : 2);
        said(ends[i]);
    }
}

static void metrics_are_those_of_prometheus(void **state)
{
    (void)state;
    node->admin_json =
        "{\"node\":{\"name\":\"a\\\"b\"},\"nodes\":{\"live\":2,\"down\":1},"
        "\"counters\":{\"sends\":9007199254740991,\"hints\":5},"
        "\"texts\":{\"sends\":\"messages\",\"hints\":\"kept (now)\"},"
        "\"latencies\":{\"send\":{\"count\":3,\"sum_us\":2500000,\"up_to_us\":{\"2500\":1}}}}";
    assert_int_equal(run("ctl", "metrics"), 0);
    said("\ncolumba_nodes_down{node=\"a\\\"b\"} 1\n");
    said("\n# TYPE columba_sends_total counter\ncolumba_sends_total{node=\"a\\\"b\"} "
         "9007199254740991\n");
    said("\n# TYPE columba_hints gauge\ncolumba_hints{node=\"a\\\"b\"} 5\n");
    said("columba_latency_seconds_bucket{node=\"a\\\"b\",of=\"send\",le=\"0.0025\"} 1\n");
    said("columba_latency_seconds_bucket{node=\"a\\\"b\",of=\"send\",le=\"+Inf\"} 3\n");
    said("columba_latency_seconds_sum{node=\"a\\\"b\",of=\"send\"} 2.5\n");
}

/* Adds the question to `file`; which one it is. */
static unsigned question_note(const struct message_admin *admin)
{
    unsigned count = 0;
    FILE *asked = fopen(file, "a+");
    fwrite(admin->command.data, 1, admin->command.size, asked);
    for (uint32_t i = 0; i < admin->argument_count; i++) {
        const struct slice word = admin->arguments[i];
        fprintf(asked, " %.*s", word.size ? (int)word.size : 2,
                word.size ? (const char *)word.data : "''");
    }
    fputc('\n', asked);
    rewind(asked);
    for (int byte; (byte = getc(asked)) != EOF;) {
        count += byte == '\n';
    }
    fclose(asked);
    return count;
}

/* By the line of that number in `file`.answers, or the last: JSON, or an error's name and text. */
static bool transcript_answer(struct fake_node *fake, const struct message *request,
                              struct message *answer)
{
    static const enum columba_error errors[] = {ERR_INVALID, ERR_NOT_FOUND, ERR_IN_USE,
                                                ERR_UNAVAILABLE, ERR_UNKNOWN_KEYSPACE};
    static char line[OUTPUT_BYTES];
    char path[sizeof(file) + 16];
    (void)fake;
    if (request->type != MESSAGE_ADMIN) {
        return false;
    }
    snprintf(path, sizeof(path), "%s.answers", file);
    FILE *answers = fopen(path, "r");
    for (unsigned n = question_note(&request->admin);
         n > 0 && fgets(line, sizeof(line), answers);) {
        n--;
    }
    fclose(answers);
    line[strcspn(line, "\n")] = '\0';
    *answer = (struct message){.type = MESSAGE_ADMIN_REPLY, .admin_reply = {slice_of_text(line)}};
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        const size_t size = strlen(error_name(errors[i]));
        if (strncmp(line, error_name(errors[i]), size) == 0) {
            *answer = (struct message){
                .type = MESSAGE_STATUS,
                .status = {.error = errors[i], .text = slice_of_text(line + size + 1)}};
        }
    }
    return true;
}

/* Of tests/transcripts/scripted. With COLUMBA_UPDATE=--update it is written anew. */
static void transcript_play(const char *name)
{
    char command[512];
    snprintf(command, sizeof(command),
             "export SCRIPT=%s SCRIPTED_NODE=127.0.0.1:%u; trap 'rm -f $SCRIPT.answers' EXIT; "
             "cd \"$COLUMBA_TRANSCRIPTS\" && ./run $COLUMBA_UPDATE scripted/%s.t",
             file, node->port, name);
    node->script = transcript_answer;
    node_meet();
    int status = system(command);
    node_meet();
    assert_int_equal(status, 0);
}

static void all_that_nodes_tell_is_shown(void **state)
{
    (void)state;
    transcript_play("nodes");
}

static void tasks_are_begun_and_their_ends_told(void **state)
{
    (void)state;
    transcript_play("tasks");
}

static void changes_of_the_ring_wait_for_their_turn(void **state)
{
    (void)state;
    transcript_play("topology");
}

static void a_change_that_cannot_be_is_given_up(void **state)
{
    (void)state;
    transcript_play("patience");
}

int programs_ctl_tests(void)
{
    const struct CMUnitTest tests[] = {
        PROGRAM_TEST(what_nodes_tell_of_each_other_steers_no_terminal),
        PROGRAM_TEST(status_says_who_joins_and_who_leaves),
        PROGRAM_TEST(tasks_are_told_in_the_units_of_people),
        PROGRAM_TEST(a_task_is_waited_for_to_its_end_and_only_done_is_good),
        PROGRAM_TEST(metrics_are_those_of_prometheus),
        PROGRAM_TEST(all_that_nodes_tell_is_shown),
        PROGRAM_TEST(tasks_are_begun_and_their_ends_told),
        PROGRAM_TEST(changes_of_the_ring_wait_for_their_turn),
        PROGRAM_TEST(a_change_that_cannot_be_is_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
