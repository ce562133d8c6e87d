/* The audit log: each line says all that audit.h promises, and follows from the one before it,
 * whatever became of the file meanwhile. */
#include "tests/unit/node/shell/held_world.h"

#define ZERO_ID "-0000-0000-0000-000000000000"

static struct node *node;

static void node_begin(const char *options)
{
    configure(1, ENGINE_MEMORY, printed("audit_log: %s\n%s", at("audit"), options));
    node = start(0);
}

/* Without what every line has. */
static const char *last_line(void)
{
    char now[LOG_TIME_BYTES];
    const char *all = file_text("audit");
    const char *before = memrchr(all, '\n', strlen(all) - 1);
    json_t *line = json_loads(before == NULL ? all : before + 1, 0, NULL);
    log_time(wall_clock_ms(), now);
    assert_string_equal(shown_at(line, "node"), "node0");
    assert_like(shown_at(line, "time"), "20?\?-?\?-??T??:??:??.???Z");
    assert_true(strcmp(shown_at(line, "time"), now) <= 0);
    json_object_del(line, "node");
    json_object_del(line, "time");
    json_object_del(line, "previous");
    const char *shown = printed("%s", shown_at(line, ""));
    json_decref(line);
    return shown;
}

/* What the check says of these lines, behind its verdict. */
static const char *chain_checked(const char *lines)
{
    char *said = printed("%s", "");
    file_put("checked", lines);
    FILE *log = fopen(at("checked"), "r"), *out = fmemopen(said, PATH_MAX, "w");
    const bool is_chain = audit_chain_check(log, out);
    fclose(log);
    fclose(out);
    return printed("%s %s", is_chain ? "yes" : "no", said);
}

static void a_chain_breaks_at_every_line_that_does_not_follow(void **state)
{
    (void)state;
    const char *one = "{\"previous\":\"any\"}";
    char two[128];
    snprintf(two, sizeof two, "{\"previous\":\"%s\"}", hash_of(one));
    assert_string_equal(
        chain_checked(printed("%s\n%s", one, two)),
        printed("yes 2 lines, the chain is intact; the hash of the last line is %s\n",
                hash_of(two)));
    assert_like(chain_checked("{\"previous\":null}\n"), "yes 1 lines, the chain is intact*");
    assert_like(chain_checked("{\"previous\":7}\n"),
                "no line 1: truncated, or not an audit record*");
    assert_string_equal(chain_checked(""), "no the audit log is empty\n");
    assert_like(chain_checked(printed("%s\n%s\n%s\n{\"previous\":null}\n{\"prev", one, two, two)),
                "no line 3: hash mismatch*\n"
                "line 4: the node started a new chain here*\n"
                "line 5: truncated*\n"
                "5 lines, the chain is broken; *");
    assert_like(chain_checked(printed("%s\n{\"previous\":\"%.63s\"}", one, hash_of(one))),
                "no line 2: *");
    assert_like(chain_checked(printed("%s\n{\"previous\":null,%s", one, two + 1)), "no line 2: *");
    assert_like(chain_checked(printed("%s\n{\"previous\":\"%s0\"}", one, hash_of(one))),
                "no line 2: *");
    assert_like(chain_checked(printed("%s\n\n%s", one, two)), "no line 2: *\n3 lines, *");
    FILE *folder = fopen(place, "r"), *out = fmemopen(text, sizeof text, "w");
    assert_false(audit_chain_check(folder, out));
    fclose(folder);
    fclose(out);
    assert_string_equal(text, "line 1: cannot be read: Is a directory\n");

    struct audit_chain chain = {.last = ""};
    assert_int_equal(mkfifo(at("pipe"), 0600), 0);
    assert_false(audit_chain_resume(&chain, at("pipe"))); /* and it does not wait */
    assert_string_equal(chain.last, "");
}

static void refusal_cause(void)
{
    assert_int_equal(shell_client_ask(connected(), &(struct message){.type = MESSAGE_STATUS}).type,
                     MESSAGE_STATUS);
}

static void commands_and_refusals_say_from_where_and_what(void **state)
{
    (void)state;
    struct sockaddr_in own;
    socklen_t size = sizeof own;
    node_begin("");
    assert_int_equal(getsockname(connected()->socket, (struct sockaddr *)&own, &size), 0);
    command("hints pause");
    assert_string_equal(
        last_line(),
        printed("{act:hints,arguments:(pause),from:127.0.0.1:%u,who:null}", ntohs(own.sin_port)));
    assert_like(file_text("audit"), "*,\"previous\":null}\n");
    shell_client_command(&client, "snapshot create ../x");
    assert_like(last_line(),
                "{act:snapshot,error:INVALID,from:*,text:a name has up to *,who:null}");
    const size_t size_before = strlen(file_text("audit"));
    command("hints list"); /* it only asks */
    shell_client_command(&client, "nonsense");
    assert_int_equal(strlen(file_text("audit")), size_before);

    held_leap(LOG_LIMIT_WINDOW_MS);
    for (unsigned i = 0; i < LOG_LIMIT_LINES + 1; i++) {
        refusal_cause();
    }
    assert_like(last_line(),
                "{act:STATUS,error:NOT_SUPPORTED,from:*[0-9],text:this request is not allowed *}");
    assert_null(strstr(file_text("audit"), "left_out"));
    held_leap(LOG_LIMIT_WINDOW_MS);
    refusal_cause();
    assert_like(last_line(), "{*,left_out:1,*}");
    assert_int_equal(node->counters.requests_forbidden, 0);
    assert_like(chain_checked(file_text("audit")),
                printed("yes %u lines*", 3 + LOG_LIMIT_LINES + 1));

    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.cluster_name = slice_of_text("other");
    client_leave();
    shell_client_open(&client, cluster.nodes[0].port);
    shell_client_ask(&client, &hello);
    assert_like(last_line(), "{act:connect,error:WRONG_CLUSTER,*}");
}

static void a_command_says_whose_certificate_was_proven_and_nothing_that_steers(void **state)
{
    (void)state;
    struct channel channel = {.is_open = true,
                              .other = {.kind = CERTIFICATE_USER,
                                        .subject = {{0xa0}},
                                        .issuer = {{0xb0}},
                                        .key = {1, [31] = 2}}};
    const struct stream stream = {.channel = &channel};
    const struct slice arguments[] = {slice_of_text("a\033\377b"),
                                      slice_of_text(printed("%0256d", 1))};
    const struct message_admin order = {
        .command = slice_of("dropped", 4), .arguments = arguments, .argument_count = 2};
    node_begin("");
    assert_int_equal(mode_of("audit"), 0640);
    audit_command(node, &stream, &order);
    assert_string_equal(last_line(),
                        printed("{act:drop,arguments:(a??b,%0255d),from:?,who:null}", 0));
    channel.is_proven = true;
    audit_command(node, &stream, &order);
    assert_like(last_line(),
                printed("{*,from:?,id:a0000000" ZERO_ID ",key:01%060d02,who:user}", 0));
    channel.other.kind = CERTIFICATE_OPERATOR;
    audit_command(node, &stream, &order);
    assert_like(last_line(), "{*,from:?,id:a0000000" ZERO_ID ",who:operator}");
}

static void a_long_log_goes_on_behind_its_last_line_also_if_that_was_cut_off(void **state)
{
    (void)state;
    struct audit_chain chain = {.last = ""};
    file_put("audit", "");
    assert_int_equal(truncate(at("audit"), 2 * MIB), 0);
    FILE *file = fopen(at("audit"), "a");
    const char *last = printed("{%05000d", 1);
    fprintf(file, "\n%s", last);
    fclose(file);
    assert_true(audit_chain_resume(&chain, at("audit")));
    assert_string_equal(chain.last, hash_of(last));

    file_put("audit", "{cut");
    node_begin("");
    fault_set("write", 1, FAULT_SHORT);
    command("hints pause");
    fault_set("write", 1, ENOSPC); /* the break behind that */
    command("hints pause");
    command("hints resume");
    assert_like(chain_checked(file_text("audit")),
                "no line 1: truncated*\nline 2: truncated*audit record\n3 lines, *");
    assert_int_equal(logged("/audit cannot be written: No space left on device; *"), 2);
}

static void changes_of_members_say_who_gave_whom_what(void **state)
{
    (void)state;
    struct id users[2] = {{{0xb0}}, {{0xc0}}};
    struct act_note note = {
        .conversation = {{0x11}},
        .version = 0xabc,
        .is_new = true,
        .record = {.kind = ACT_ADD, .role = MEMBER_PLAIN, .users = users[0].bytes, .user_count = 2},
        .owner = {{0xa0}}};
    id_keyspace_set(&users[1], 3); /* certificates know none */
    node_begin("audit_members: true");
    audit_act(node, &note);
    assert_string_equal(last_line(),
                        "{act:create,by:null,conversation:11000000" ZERO_ID
                        ",members:(b0000000" ZERO_ID ",c0000000" ZERO_ID "),owner:a0000000" ZERO_ID
                        ",role:member,version:0000000000000abc}");
    note.is_new = false;
    note.actor = note.owner;
    note.owner = (struct id){{0}};
    note.record.kind = ACT_ROLE;
    note.record.role = MEMBER_ADMIN;
    audit_act(node, &note);
    assert_like(last_line(), "{act:role,by:a0000000*),role:admin,version:*}");
    note.record.kind = ACT_ADD;
    note.record.role = MEMBER_OWNER;
    note.status.error = ERR_UNAVAILABLE;
    audit_act(node, &note);
    assert_like(last_line(), "{act:add,*,error:UNAVAILABLE,may_be_applied:false,*),role:owner,*}");
    note.record.kind = ACT_REMOVE;
    note.status = (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    audit_act(node, &note);
    assert_like(last_line(),
                "{act:remove,*,error:TIMEOUT,may_be_applied:true,members:(*),version:*}");

    struct list requests; /* of somebody who has hung up */
    list_init(&requests);
    struct request *request = requests_take(&node->requests, NULL, &requests, 1, MESSAGE_SEND, 0);
    request->asker_kind = CERTIFICATE_OPERATOR;
    request->asker = (struct id){{0xd0}};
    note.request_id = requests_id(&node->requests, request);
    audit_act(node, &note);
    requests_release(&node->requests, request);
    assert_like(last_line(), "{act:remove,*,id:d0000000" ZERO_ID ",*,who:operator}");
    shell_conversation_create(connected(), "chat", "alice", "bob");
    assert_like(last_line(), "{act:create,*,from:127.0.0.1:*,who:null}");
    assert_true(list_is_empty(&node->pusher.lines));
}

static void a_log_behind_a_link_is_one_like_any_other(void **state)
{
    (void)state;
    file_put("elsewhere", "{\"previous\":null}\n");
    assert_int_equal(symlink("elsewhere", at("audit")), 0);
    node_begin("");
    held_leap(NODE_SWEEP_MAX_MS);
    command("hints pause");
    assert_like(chain_checked(file_text("elsewhere")), "yes 2 lines*");
}

static void the_chain_goes_on_over_starts_rotations_and_a_full_disk(void **state)
{
    (void)state;
    node_begin("");
    command("hints pause");
    stop(0);
    node = start(0);
    assert_int_equal(rename(at("audit"), at("first")), 0);
    fault_set("open", 1, EMFILE);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(logged("/audit cannot be written: Too many open files; *"), 1);
    command("hints resume");
    fault_set("open", 1, FAULT_DESCRIPTOR_0);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_string_equal(last_line(), "{act:rotated}");
    held_leap(NODE_SWEEP_MAX_MS);
    char *first = strdup(file_text("first"));
    assert_like(chain_checked(printed("%s%s", first, file_text("audit"))), "yes 3 lines*");
    free(first);

    file_put("audit", "{\"previous\":null}\n"); /* another file in its place */
    held_leap(NODE_SWEEP_MAX_MS);
    fault_end();
    assert_like(chain_checked(file_text("audit")), "yes 2 lines*");
    fault_set("write", 1, FAULT_SHORT);
    command("hints pause");
    assert_int_equal(logged("/audit cannot be written: No space left on device; *"), 1);
    command("hints resume");
    assert_like(chain_checked(file_text("audit")), "no line 3: truncated*audit record\n4 lines, *");
}

static void a_log_that_cannot_be_written_does_not_fill_the_other_one(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "audit_log: /dev/full");
    start(0);
    held.is_still = true;
    for (unsigned i = 0; i <= LOG_LIMIT_LINES; i++) {
        command("hints pause");
    }
    assert_int_equal(logged("ERROR audit: /dev/full cannot be written: *"), LOG_LIMIT_LINES);
}

static void refusals_and_failures_to_write_do_not_use_up_each_others_lines(void **state)
{
    (void)state;
    node_begin("");
    held.is_still = true;
    for (unsigned i = 0; i < LOG_LIMIT_LINES; i++) {
        refusal_cause();
    }
    fault_set("write", 1, EIO);
    command("hints pause");
    assert_int_equal(logged("/audit cannot be written: Input/output error; *"), 1);
}

static void *allocate_none(size_t size)
{
    (void)size;
    return NULL;
}

static void a_line_for_which_there_is_no_memory_is_told_as_lost_and_breaks_no_chain(void **state)
{
    (void)state;
    json_malloc_t allocate;
    json_free_t release;
    node_begin("");
    command("hints pause");
    json_get_alloc_funcs(&allocate, &release);
    json_set_alloc_funcs(allocate_none, release);
    refusal_cause();
    const enum columba_error error = directory_ring_set(
        &node->directory, &(struct ring_record){.document = slice_of_text("a")}, text);
    json_set_alloc_funcs(allocate, release);
    assert_int_equal(error, ERR_NO_MEMORY);
    assert_int_equal(logged("/audit cannot be written: Cannot allocate memory; *"), 1);
    command("hints resume");
    assert_like(chain_checked(file_text("audit")), "yes 2 lines*");
}

static void an_act_of_many_members_names_them_all_and_its_whole_version(void **state)
{
    (void)state;
    static struct id users[300] = {[299] = {{0xe0, [15] = 1}}};
    node_begin("audit_members: true");
    audit_act(node, &(struct act_note){.version = UINT64_C(0xfedcba9876543210),
                                       .record = {.kind = ACT_REMOVE,
                                                  .users = (const uint8_t *)users,
                                                  .user_count = 300}});
    assert_like(last_line(),
                "*,null,e0000000-0000-0000-0000-000000000001),version:fedcba9876543210}");
}

int test_shell_node_audit(void);
int test_shell_node_audit(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_chain_breaks_at_every_line_that_does_not_follow),
        TEST(commands_and_refusals_say_from_where_and_what),
        TEST(a_command_says_whose_certificate_was_proven_and_nothing_that_steers),
        TEST(a_long_log_goes_on_behind_its_last_line_also_if_that_was_cut_off),
        TEST(changes_of_members_say_who_gave_whom_what),
        TEST(a_log_behind_a_link_is_one_like_any_other),
        TEST(the_chain_goes_on_over_starts_rotations_and_a_full_disk),
        TEST(a_log_that_cannot_be_written_does_not_fill_the_other_one),
        TEST(refusals_and_failures_to_write_do_not_use_up_each_others_lines),
        TEST(a_line_for_which_there_is_no_memory_is_told_as_lost_and_breaks_no_chain),
        TEST(an_act_of_many_members_names_them_all_and_its_whole_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
