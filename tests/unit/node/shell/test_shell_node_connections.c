/* A request's way through a node that is held: its connection, the turns, the threads that read and
 * commit, and the pace of all that under load. */
#include <netinet/tcp.h>
#include <poll.h>

#include "node/shell/monitor/strain.h"
#include "node/store/engine/write_pressure.h"
#include "node/store/row/key.h"
#include "tests/unit/support/trust_cast.h"

#include "tests/unit/node/shell/held_world.h"
#include "tests/unit/support/shell_sealed.h"

static struct node *node;

static void node_begin(const char *options)
{
    configure(1, ENGINE_MEMORY, options);
    node = start(0);
    chat_begin();
}

static void message_give(const char *body)
{
    static uint8_t content[BODY_MAX_BYTES + KIB];
    const struct message send = shell_send_make("chat", "alice", body, content);
    shell_client_send(connected(), &send, 77);
}

static struct message answer_take(void)
{
    struct message answer;
    assert_true(shell_client_receive(&client, &answer, NULL));
    return answer;
}

static void assert_is_sent_away(struct shell_client *user, enum columba_error error)
{
    struct message answer;
    uint64_t id;
    assert_true(shell_client_receive(user, &answer, &id) && id == 0); /* it answers no request */
    assert_int_equal(answer.status.error, error);
    assert_false(shell_client_receive(user, &answer, NULL));
    shell_client_close(user);
}

static const char *long_text(size_t size)
{
    static char body[BODY_MAX_BYTES];
    memset(body, 'x', size);
    body[size] = '\0';
    return body;
}

static struct message history_read(void)
{
    return (struct message){
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("chat")),
                         .limit = 100}};
}

static struct connection *newest_connection(void)
{
    return container_of(node->connections.all.previous, struct connection, link);
}

/* ---- connections ---- */

static int option_of(int level, int name)
{
    int socket, value = 0;
    socklen_t size = sizeof value;
    assert_int_equal(uv_fileno((uv_handle_t *)&newest_connection()->stream.tcp, &socket), 0);
    assert_int_equal(getsockopt(socket, level, name, &value, &size), 0);
    return value;
}

static void a_connection_has_its_options_and_from_its_coming_its_time_to_greet(void **state)
{
    (void)state;
    node_begin("handshake_timeout: 10s");
    assert_true(option_of(IPPROTO_TCP, TCP_NODELAY));
    assert_int_equal(option_of(IPPROTO_TCP, TCP_NOTSENT_LOWAT), LISTENER_UNSENT_BYTES);
    assert_true(option_of(SOL_SOCKET, SO_KEEPALIVE));
    assert_int_equal(option_of(IPPROTO_TCP, TCP_KEEPIDLE), NODE_KEEPALIVE_SECONDS);

    struct shell_client silent;
    held_leap(0);
    held.is_still = true;
    held_leap(20);
    shell_client_open(&silent, cluster.nodes[0].port);
    held_leap(1);
    UNTIL(node->counters.connections_accepted == 2);
    assert_int_equal(newest_connection()->stream.deadline_ms, uv_hrtime() / 1000000 + 10000);
    assert_int_equal(node->intake.greetings, 1);
    assert_int_equal(newest_connection()->stream.side, INTAKE_CLIENTS);
    held_pass(10000 + 2 * NODE_SWEEP_MAX_MS);
    assert_int_equal(node->counters.handshakes_timed_out, 1); /* not he who has greeted */
    assert_is_sent_away(&silent, ERR_TIMEOUT);
    UNTIL(node->intake.greetings == 0);
}

static void a_connection_that_comes_without_memory_is_taken_later_and_so_are_others(void **state)
{
    (void)state;
    struct shell_client first;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    configure(1, ENGINE_MEMORY, "");
    node = start(0);
    held.is_still = true;
    threads_wait();
    shell_client_open(&first, cluster.nodes[0].port);
    for (uint64_t since = 0; node->counters.accept_errors == 0; held_wait(&since)) {
        fault_set("malloc", 1, ENOMEM);
        held_turn();
        fault_end();
    }
    assert_int_equal(node->counters.connections_accepted, 0);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(node->counters.connections_accepted, 1);
    assert_int_equal(shell_client_ask(&first, &hello).type, MESSAGE_WELCOME);
    shell_client_close(&first);
    connected();
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(node->counters.accept_errors, 1);
}

static void of_those_who_do_not_greet_the_oldest_make_room(void **state)
{
    (void)state;
    struct pollfd silent[8 + INTAKE_GREETINGS_SPARE + 1];
    node_begin("limits: {connections_max: 8}"); /* one has greeted */
    held.is_still = true;
    for (size_t i = 0; i < LENGTH_OF(silent); i++) {
        struct shell_client one;
        shell_client_open(&one, cluster.nodes[0].port);
        silent[i] = (struct pollfd){.fd = dup(one.socket), .events = POLLIN};
        shell_client_close(&one);
    }
    UNTIL(node->counters.connections_accepted == 1 + LENGTH_OF(silent) &&
          poll(silent, LENGTH_OF(silent), 0) >= 2);
    assert_int_equal(node->counters.connections_refused, 2);
    for (size_t i = 0; i < LENGTH_OF(silent); i++) {
        assert_int_equal(silent[i].revents != 0, i < 2);
        close(silent[i].fd);
    }
}

static void deadlines_are_looked_at_four_times_in_the_shortest(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    uint64_t *const timeouts[] = {&config_of(0)->handshake_timeout_ms,
                                  &config_of(0)->frame_timeout_ms,
                                  &config_of(0)->output_timeout_ms};
    for (size_t i = 0; i < LENGTH_OF(timeouts); i++) {
        *timeouts[i] = 400 >> i;
        assert_in_range(uv_timer_get_repeat(&start(0)->sweep), 100u >> i, (100u >> i) + 1);
        stop(0);
    }
}

static void what_is_no_request_is_counted_by_its_kind(void **state)
{
    (void)state;
    static uint8_t frame[FRAME_HEADER_BYTES + 2000], many[2000];
    for (size_t i = 0; i < sizeof many; i += 2) {
        many[i] = 2 << 3 | 2; /* an empty argument */
    }
    node_begin("");
    const struct {
        bool greets;
        uint8_t type;
        struct slice payload;
        enum columba_error error;
        uint64_t *counter;
    } cases[] = {
        {true, 255, slice_of(many, 0), ERR_NOT_SUPPORTED, &node->counters.frames_unexpected},
        {false, 255, slice_of(many, 0), ERR_MALFORMED, &node->counters.frames_malformed},
        {false, MESSAGE_PING, slice_of(many, 0), ERR_INVALID, &node->counters.frames_unexpected},
        {true, MESSAGE_PING, slice_of(many, 1), ERR_MALFORMED, &node->counters.frames_malformed},
        {true, MESSAGE_ADMIN, slice_of(many, 2000), ERR_TOO_LARGE,
         &node->counters.frames_too_large}};
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        client_leave();
        (cases[i].greets ? shell_client_connect : shell_client_open)(&client,
                                                                     cluster.nodes[0].port);
        node->counters.frames_malformed = *cases[i].counter = 0;
        shell_frame_header(frame, cases[i].type, cases[i].payload);
        shell_client_write(&client, frame, FRAME_HEADER_BYTES + cases[i].payload.size);
        struct message answer;
        uint64_t id;
        assert_true(shell_client_receive(&client, &answer, &id) && id == 7);
        assert_int_equal(answer.status.error, cases[i].error);
        assert_int_equal(*cases[i].counter, 1);
        assert_int_equal(node->counters.frames_malformed, cases[i].error == ERR_MALFORMED);
        assert_int_equal(newest_connection()->stream.state == STREAM_OPEN, i == 0);
    }
    client_leave();
    held.is_still = node->ring.keeper.is_out = true; /* it has left, and is not drained yet */
    assert_int_equal(message_send("late"), ERR_SHUTTING_DOWN);
    held.is_still = node->ring.keeper.is_out = false;
    command("drain");
    assert_int_equal(message_send("late"), ERR_SHUTTING_DOWN);
    assert_int_equal(node->counters.requests_draining, 2);
    node_stop(node);
}

static void the_answer_of_one_who_has_hung_up_is_dropped_and_its_place_is_free(void **state)
{
    (void)state;
    node_begin("limits: {requests: 2}");
    held.stops_commits = true;
    message_give("one");
    message_give("two");
    assert_int_equal(message_send("three"), ERR_OVERLOADED);
    assert_int_equal(node->counters.requests_refused, 1);
    client_leave();
    UNTIL(list_is_empty(&node->connections.all));
    connected();
    held.stops_commits = false;
    UNTIL(node->counters.replies_dropped == 2);
    assert_int_equal(message_send("four"), COLUMBA_OK);
}

static void one_who_has_too_much_under_way_is_read_from_when_it_is_answered(void **state)
{
    (void)state;
    uint64_t id = 0;
    struct message answer;
    node_begin("limits: {connection_requests: 8}");
    held.stops_commits = true;
    for (unsigned i = 0; i < 8; i++) {
        message_give("one");
    }
    shell_client_send(&client, &(struct message){.type = MESSAGE_PING}, 78);
    UNTIL(node->counters.reads_paused == 1);
    held_pass(100);
    assert_int_equal(poll(&(struct pollfd){.fd = client.socket, .events = POLLIN}, 1, 0), 0);
    held.stops_commits = false;
    unsigned pongs = 0;
    for (unsigned i = 0; i < 9; i++) {
        assert_true(shell_client_receive(&client, &answer, &id));
        assert_true(id == 77 || i >= 8 / 4); /* some way below the limit */
        pongs += id == 78;
    }
    assert_int_equal(pongs, 1);
}

static void answer_make(size_t size)
{
    static const uint8_t json[FRAME_PAYLOAD_MAX_BYTES];
    connection_answer(newest_connection(), 5,
                      &(struct message){.type = MESSAGE_ADMIN_REPLY,
                                        .admin_reply = {.json = slice_of(json, size)}});
}

static void an_answer_that_cannot_leave_becomes_one_that_says_why(void **state)
{
    (void)state;
    node_begin("");
    struct intake_side_limits *limits = &node->intake.limits.sides[INTAKE_CLIENTS];
    answer_make(FRAME_PAYLOAD_MAX_BYTES);
    assert_true(stream_unsent_bytes(&newest_connection()->stream) > 0); /* until the turn ends */
    turn_begin(node);
    struct message_status status = answer_take().status;
    assert_int_equal(status.error, ERR_TOO_LARGE);
    assert_true(slice_equal(status.text,
                            slice_of_text("the response could not be sent; request less data")));

    limits->unsent_bytes = 2 * INTAKE_SMALL_ANSWER_BYTES;
    answer_make(2 * INTAKE_SMALL_ANSWER_BYTES);
    assert_int_equal(stream_unsent_bytes(&newest_connection()->stream), 0); /* memory is short */
    status = answer_take().status;
    assert_int_equal(status.error, ERR_OVERLOADED);
    assert_non_null(memmem(status.text.data, status.text.size, "limits.output_max", 17));
    assert_int_equal(node->counters.answers_refused, 1);

    limits->unsent_bytes = MIB;
    limits->asker_unsent_max_bytes = 100;
    answer_make(100);
    assert_int_equal(node->counters.output_overruns, 1);
    assert_false(shell_client_receive(&client, &(struct message){0}, NULL));
    limits->asker_unsent_max_bytes = MIB;
    client_leave();
    assert_int_equal(number_at(command("info"), "shell/output_overruns"), 1);
}

static void one_who_is_slow_to_take_is_read_from_again_when_he_has(void **state)
{
    (void)state;
    node_begin("limits: {connection_output: 64KiB}");
    held.stops_commits = held.is_still = true;
    message_give("its answer is not waited for");
    UNTIL(node->requests.count == 1);
    for (unsigned i = 0; i < 8; i++) {
        answer_make(MIB - KIB);
    }
    shell_client_send(&client, &(struct message){.type = MESSAGE_PING}, 1);
    shell_client_send(&client, &(struct message){.type = MESSAGE_PING}, 2);
    UNTIL(node->counters.reads_paused > 0);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(answer_take().type, i < 8 ? MESSAGE_ADMIN_REPLY : MESSAGE_PING);
    }
}

static void each_side_has_limits_of_its_own(void **state)
{
    (void)state;
    node_begin("");
    const struct intake_side_limits *limits = &node->intake.limits.sides[INTAKE_ADMINISTRATION];
    assert_int_equal(limits->connections, INTAKE_ADMINISTRATION_CONNECTIONS);
    assert_int_equal(limits->requests, INTAKE_ADMINISTRATION_REQUESTS);
    assert_int_equal(limits->unsent_bytes, NODE_ADMINISTRATION_OUTPUT_BYTES);
    client_leave();
    shell_client_connect_as(&client, cluster.nodes[0].port, ROLE_ADMINISTRATOR);
    answer_make(100);
    assert_true(node->intake.sides[INTAKE_ADMINISTRATION].unsent_bytes > 0);
}

static void a_node_that_joins_may_ask_for_that_and_nothing_else(void **state)
{
    (void)state;
    static const char *const others[] = {"topology join node6",  "topology join",   "topology",
                                         "topology abort node5", "move join node5", "status"};
    const struct identity newcomer = sealed_node("node5");
    const struct message hello = shell_hello(ROLE_NEWCOMER, 5);
    configure(1, ENGINE_MEMORY, printed("identity: %s", at("identity")));
    sealed_node_make("node0", at("identity"));
    start(0);
    shell_client_open_plainly(&client, cluster.nodes[0].port);
    client.sealed = sealed_begin(client.socket, &newcomer);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    for (size_t i = 0; i < LENGTH_OF(others); i++) {
        assert_int_equal(shell_client_command(&client, others[i]).status.error, ERR_NOT_SUPPORTED);
    }
    assert_int_equal(shell_client_command(&client, "topology join node5 --standing").type,
                     MESSAGE_ADMIN_REPLY);
    assert_int_equal(shell_client_command(&client, "topology join node5").status.error,
                     ERR_INVALID);
}

static void user_connect(struct shell_client *user, const char *name, const char *keyspace,
                         uint64_t until_ms)
{
    const struct identity signer = trust_cluster(1);
    const struct identity identity = trust_user_in(&signer, name, keyspace, until_ms);
    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.keyspace = slice_of_text(keyspace);
    shell_client_open_plainly(user, cluster.nodes[0].port);
    user->sealed = sealed_begin(user->socket, &identity);
    assert_int_equal(shell_client_ask(user, &hello).type, MESSAGE_WELCOME);
}

static void a_users_connection_is_in_its_keyspace_until_it_gives_way_or_has_had_its_time(
    void **state)
{
    (void)state;
    struct shell_client first, second;
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("chat"),
                                                           .members = members,
                                                           .member_count = 2,
                                                           .by = members[0].name}};
    struct message read = history_read();
    read.history_read.reader = id_of_name(ID_USER, members[0].name);
    configure(1, ENGINE_MEMORY,
              printed("identity: %s\naudit_log: %s\nlimits: {user_connections: 2}", at("identity"),
                      at("audit")));
    sealed_node_make("node0", at("identity"));
    start(0);
    node = keyspace_add();
    user_connect(&first, "alice", "", 0);
    user_connect(&second, "alice", "other", wall_clock_ms() + 3600000);
    assert_int_equal(shell_client_ask(&second, &create).status.error, COLUMBA_OK);
    assert_int_equal(shell_client_ask(&second, &read).type, MESSAGE_HISTORY);
    assert_int_equal(shell_client_ask(&first, &read).type, MESSAGE_STATUS);
    shell_client_command(&first, "status");
    assert_like(file_text("audit"), "*\"who\":\"user\",\"id\":\"*\",\"key\":\"*\",\"act\":*");
    connections_review(node); /* nothing speaks against any */
    user_connect(&client, "alice", "", 0);
    assert_is_sent_away(&first, ERR_OVERLOADED);
    assert_int_equal(shell_client_ask(&second, &read).type, MESSAGE_HISTORY);
    held_leap(2 * CONFIG_DAY_MS);
    assert_is_sent_away(&second, ERR_UNTRUSTED);
    assert_int_equal(shell_client_ask(&client, &(struct message){.type = MESSAGE_PING}).type,
                     MESSAGE_PING);
}

static unsigned told_count;

static void told_hear(const struct event *event)
{
    told_count +=
        event->type == EVENT_REQUEST && event->request.message->type == MESSAGE_OUTBOX_DONE;
}

static void what_another_node_tells_reaches_the_core(void **state)
{
    (void)state;
    const struct message_outbox_entry entry = {.conversation = {{1}}, .message = {{2}}};
    const struct message done = {.type = MESSAGE_OUTBOX_DONE,
                                 .outbox_done = {.entries = &entry, .entry_count = 1}};
    configure(2, ENGINE_MEMORY, "");
    start_both();
    told_count = 0;
    held.stepped = told_hear;
    turn_begin(held.nodes[1]);
    assert_int_equal(peer_send(held.nodes[1], held.nodes[0]->self, 0, &done), COLUMBA_OK);
    UNTIL(told_count == 1);
    assert_int_equal(connections_of_node(held.nodes[0], held.nodes[1]->self), 1);
    assert_int_equal(connections_of_node(held.nodes[0], held.nodes[0]->self), 0);
}

static void a_stopping_node_says_goodbye_before_it_closes(void **state)
{
    (void)state;
    struct shell_client second;
    node_begin("");
    shell_client_connect(&second, cluster.nodes[0].port);
    node_stop(node);
    assert_false(shell_client_receive(&client, &(struct message){0}, NULL));
    assert_false(shell_client_receive(&second, &(struct message){0}, NULL));
    shell_client_close(&second);
    assert_int_not_equal(node->mode, NODE_STOPPING);
}

/* ---- turns ---- */

static void the_cores_timeouts_come_without_any_other_event(void **state)
{
    (void)state;
    node_begin("write_timeout: 70ms");
    for (unsigned round = 0; round < 2; round++) {
        held.stops_commits = true;
        held.is_still = true;
        message_give("stuck");
        UNTIL(node->requests.count == 1);
        held_leap(69);
        assert_int_equal(node->requests.count, 1);
        held_leap(2);
        assert_int_equal(node->requests.count, 0);
        assert_int_not_equal(answer_take().status.error, COLUMBA_OK);
        held.stops_commits = false;
        held.is_still = false;
        assert_int_equal(message_send("on again"), COLUMBA_OK);
    }
}

static void what_is_not_in_memory_is_read_by_other_threads_and_is_the_same(void **state)
{
    (void)state;
    const struct message read = history_read();
    node_begin("limits: {reads_queued: 1}");
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(message_send(long_text(60000)), COLUMBA_OK);
    }
    held_pass(200);
    const struct shell_counters before = node->counters;
    for (unsigned i = 0; i < 60; i++) { /* more than there is room for at once */
        assert_int_equal(shell_client_ask(&client, &read).history.row_count, 4);
    }
    assert_true(node->counters.reads_memory >= before.reads_memory + 60);
    assert_true(node->counters.reads_disk < before.reads_disk + 5);
    node->intake.limits.reads = 100;
    held.is_on_disk = true;
    const uint64_t from_disk = node->counters.reads_disk;
    assert_int_equal(shell_client_ask(&client, &read).history.row_count, 4);
    assert_true(node->counters.reads_disk > from_disk);
    UNTIL(node->intake.reads == 0);
    assert_int_equal(node->readers.finished_bytes, 0);
    node->intake.limits.reads = 0;
    assert_int_equal(shell_client_ask(&client, &read).type, MESSAGE_STATUS);
    assert_true(node->counters.reads_refused > before.reads_refused);
}

static void reads_of_one_turn_each_get_their_own_rows(void **state)
{
    (void)state;
    char room[SHELL_ROOM_BYTES];
    uint8_t content[256];
    node_begin("");
    shell_rooms_create(&client, 4);
    for (unsigned i = 0; i < 4; i++) {
        const struct message send = shell_send_make(shell_room(i, room), "alice", room, content);
        assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    }
    assert_int_equal(setsockopt(client.socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)),
                     0);
    for (unsigned on_disk = 0; on_disk < 2; on_disk++) {
        held.is_on_disk = on_disk;
        for (unsigned i = 0; i < 4; i++) {
            struct message read = history_read();
            read.history_read.conversation =
                id_of_name(ID_CONVERSATION, slice_of_text(shell_room(i, room)));
            shell_client_send(&client, &read, i);
        }
        for (unsigned i = 0; i < 4; i++) {
            struct message answer;
            uint64_t id;
            assert_true(shell_client_receive(&client, &answer, &id));
            assert_int_equal(answer.history.row_count, 1);
            const struct slice said = answer.history.rows[0].content;
            assert_non_null(memmem(said.data, said.size, shell_room((unsigned)id, room), 6));
        }
    }
}

static bool row_count(void *count, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    ++*(unsigned *)count;
    return true;
}

static unsigned outbox_rows(void)
{
    unsigned count = 0;
    const struct key_bytes first = local_sequence_key(LOCAL_OUTBOX, 0);
    const struct key_bytes last = local_sequence_key(LOCAL_OUTBOX, UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&first),
                                     .end = key_slice(&last),
                                     .visit = row_count,
                                     .context = &count};
    assert_int_equal(node->engine->table->scan(node->engine, &scan), COLUMBA_OK);
    return count;
}

static void quiet_wait(void)
{
    UNTIL((held_leap(10),
           outbox_rows() == 0 && !node->committer.is_busy && !core_has_writes(node->core)));
}

static void what_waits_for_the_disk_is_counted_until_it_is_there(void **state)
{
    (void)state;
    node_begin("");
    quiet_wait();
    held.stops_commits = true;
    message_give(long_text(30000));
    UNTIL(node->committer.is_busy);
    message_give(long_text(20000));
    held_pass(DISK_LOOK_MS);
    assert_true(held.coming_bytes >= DISK_COPIES * (DISK_LOOK_BYTES + 50000));
    held.stops_commits = false;
    answer_take();
    answer_take();
    quiet_wait();
    assert_int_equal(node->counters.commit_rows, held.rows);
    assert_int_equal(number_at(command("info"), "shell/batch_bytes"), 0);
    assert_in_range(number_at(report, "latencies/commit/max_us"), DISK_LOOK_MS * 900, 30000000);
    assert_true(number_at(report, "shell/turns") > 0);
    assert_true(number_at(report, "threads_cpu_us/commit") > 0);
}

/* Whether a batch that has gathered during a commit waits beyond its end. */
static bool commit_waits(uint64_t more_bytes)
{
    quiet_wait();
    held_leap(PACE_COMMIT_MAX_NS / 1000000);
    held.is_still = true;
    held.stops_commits = true;
    message_give("first");
    UNTIL(node->committer.is_busy);
    const uint64_t commits = node->counters.commits, frames = node->counters.frames_received;
    intake_write(&node->intake, more_bytes);
    message_give("second");
    UNTIL(node->counters.frames_received > frames);
    held.stops_commits = false;
    UNTIL(node->counters.commits > commits);
    const bool waits = !node->committer.is_busy && node->counters.commits == commits + 1;
    assert_int_equal(uv_is_active((uv_handle_t *)&node->turn.hand), waits);
    if (waits) {
        held_leap(PACE_COMMIT_MAX_NS / 1000000 - 1);
        assert_false(node->committer.is_busy);
        held_leap(1);
        assert_true(node->committer.is_busy || node->counters.commits > commits + 1);
    }
    held.is_still = false;
    answer_take();
    answer_take();
    return waits;
}

static void only_a_busy_node_rests_between_turns_and_lets_small_batches_grow(void **state)
{
    (void)state;
    node_begin("");
    held_pass(1000);
    held.rested_ns = 0;
    assert_false(commit_waits(0));
    assert_int_equal(held.rested_ns, 0);

    held.cpu_permille = 900;
    held_pass(1000);
    assert_in_range(node->counters.load_permille, 850, 1000);
    held.rested_ns = 0;
    held_turn();
    assert_int_equal(held.rested_ns, PACE_TURN_MAX_NS);
    held.rested_ns = 0;
    node->turn.rested_ns -= 1000; /* what the turn itself has taken is rest enough */
    held_turn();
    assert_int_equal(held.rested_ns, PACE_TURN_MAX_NS - 1000);
    assert_true(commit_waits(0));
    assert_false(commit_waits(PACE_BATCH_BYTES));

    held.cpu_permille = 0; /* the commit thread's time counts as well, and is told apart */
    const uint64_t used_us = number_at(command("info"), "threads_cpu_us/core");
    held_pass(1000);
    assert_int_equal(number_at(command("info"), "threads_cpu_us/core"), used_us);
    held.stops_commits = true;
    for (unsigned i = 0; i < 40; i++) {
        pthread_mutex_lock(&node->committer.mutex);
        node->committer.cpu_us += 25 * 900;
        pthread_mutex_unlock(&node->committer.mutex);
        held_leap(25);
    }
    assert_in_range(node->counters.load_permille, 500, 1000);
}

static void a_connection_to_which_nothing_can_be_said_ends(void **state)
{
    (void)state;
    node_begin("");
    for (unsigned refuses = 0; refuses < 2; refuses++) {
        client_leave();
        connected();
        threads_wait();
        buffer_pool_clear(&node->streams.buffers);
        fault_set("malloc", 1, ENOMEM);
        if (refuses) {
            connection_refuse(newest_connection(), 1, ERR_INVALID, "");
        } else {
            answer_make(FRAME_PAYLOAD_MAX_BYTES);
        }
        assert_non_null(fault_end());
        assert_int_equal(newest_connection()->stream.state, STREAM_CLOSED);
    }
    assert_int_equal(node->counters.output_overruns + node->counters.answers_refused, 0);
}

static void what_was_kept_back_for_unsent_answers_is_answered_in_the_turn_in_which_they_leave(
    void **state)
{
    (void)state;
    uint8_t pings[5][FRAME_HEADER_BYTES];
    node_begin("");
    quiet_wait();
    held.is_still = true;
    node->intake.limits.sides[INTAKE_CLIENTS].asker_unsent_bytes = 0;
    for (size_t i = 0; i < LENGTH_OF(pings); i++) {
        shell_frame_header(pings[i], MESSAGE_PING, slice_of_text(""));
    }
    const uint64_t sent = node->counters.frames_sent;
    shell_client_write(&client, pings, sizeof pings);
    UNTIL(node->counters.frames_sent > sent);
    assert_int_equal(node->counters.frames_sent, sent + LENGTH_OF(pings));
    assert_int_equal(node->counters.bytes_queued, 0);
}

static void while_memory_is_short_one_who_takes_nothing_is_not_read_from_within_his_own_limit(
    void **state)
{
    (void)state;
    node_begin("limits: {connection_output: 32MiB}");
    turn_begin(node);
    for (unsigned i = 0; i < 8; i++) {
        answer_make(MIB - KIB);
    }
    held.is_still = true;
    held_turn();
    node->intake.limits.sides[INTAKE_CLIENTS].unsent_bytes = MIB;
    shell_client_send(&client, &(struct message){.type = MESSAGE_PING}, 1);
    UNTIL(node->counters.reads_paused == 1);
    assert_true(newest_connection()->stream.is_paused);
}

static void node_begin_with_held_commit(void)
{
    node_begin("");
    quiet_wait();
    held_leap(100);
    threads_wait();
    memset(&node->latencies, 0, sizeof node->latencies);
    held.stops_commits = held.is_still = true;
    message_give("slow");
    UNTIL(node->requests.count == 1 && node->committer.is_busy);
}

static void a_request_counts_from_its_coming_to_its_answer_and_a_commit_from_its_handing(
    void **state)
{
    (void)state;
    node_begin_with_held_commit();
    held_leap(123);
    held.stops_commits = false;
    answer_take();
    assert_int_equal(node->latencies.of[LATENCY_SEND].sum, 123000);
    assert_int_equal(node->latencies.of[LATENCY_COMMIT].max, 123000);
}

static void a_late_core_thread_does_not_lengthen_a_commit(void **state)
{
    (void)state;
    node_begin_with_held_commit();
    held_leap(7);
    assert_int_equal(committer_elapsed_ns(&node->committer), 7000000);
    held.stops_commits = false;
    struct pollfd committed = {.fd = node->turn.committed.fd, .events = POLLIN};
    assert_int_equal(poll(&committed, 1, 20000), 1);
    held_leap(500);
    answer_take();
    assert_int_equal(node->latencies.of[LATENCY_COMMIT].max, 7000);
}

static void write_pressure_limits_the_batch_until_it_falls(void **state)
{
    (void)state;
    node_begin_with_held_commit();
    held.write_pressure = 900;
    for (unsigned sent = 2; node->counters.batch_overflows == 0; sent++) {
        assert_in_range(sent, 2, 25);
        message_give(long_text(60000 + sent));
        UNTIL(node->requests.count + node->counters.batch_overflows == sent);
    }
    assert_int_equal(answer_take().status.error, ERR_OVERLOADED);
    assert_in_range(node->intake.batch_bytes, MIB, MIB + 128 * KIB);
    held.write_pressure = 0;
    const unsigned waiting = node->requests.count;
    message_give("admitted");
    UNTIL(node->requests.count == waiting + 1);
    assert_int_equal(node->counters.batch_overflows, 1);
}

static void a_write_stop_shows_at_once_and_a_burst_does_not(void **state)
{
    (void)state;
    struct strain strain = {0};
    node_begin("");
    held.write_pressure = 800;
    strain_tick(&strain, node);
    assert_float_equal(strain.write_pressure, 0.05, 0.001);
    held.write_pressure = WRITE_PRESSURE_MAX;
    strain_tick(&strain, node);
    assert_float_equal(strain.write_pressure, 1, 0.001);
}

static void a_busy_node_that_is_drained_neither_rests_nor_lets_batches_grow(void **state)
{
    (void)state;
    node_begin("");
    held.cpu_permille = 900;
    held_pass(1000);
    quiet_wait();
    held_leap(PACE_COMMIT_MAX_NS / 1000000);
    held.stops_commits = held.is_still = true;
    message_give("first");
    message_give("second");
    UNTIL(node->requests.count == 2);
    node_stop(node);
    UNTIL(node->mode == NODE_DRAINING);
    held.rested_ns = 0;
    held.stops_commits = false;
    UNTIL(node->requests.count == 0); /* though no time passes */
    assert_int_equal(held.rested_ns, 0);
}

static void a_message_for_which_there_is_no_memory_is_too_large_and_not_malformed(void **state)
{
    (void)state;
    node_begin("");
    node->decode_arena.cap_bytes = 0;
    assert_int_equal(shell_client_command(&client, "hints list").status.error, ERR_TOO_LARGE);
}

static void one_that_is_closed_as_it_is_to_be_read_from_again_is_forgotten(void **state)
{
    (void)state;
    node_begin("");
    quiet_wait();
    held.is_still = true;
    turn_end(node);
    const uint64_t turns = node->counters.turns;
    turn_end(node); /* nothing has happened */
    assert_int_equal(node->counters.turns, turns);
    struct stream *stream = &newest_connection()->stream;
    stream_pause(stream);
    stream->table->drained(stream);
    assert_false(list_is_empty(&node->connections.resumable));
    stream_close(stream);
    UNTIL(list_is_empty(&node->connections.all));
    assert_true(list_is_empty(&node->connections.resumable));
}

int test_shell_node_connections(void);
int test_shell_node_connections(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_connection_has_its_options_and_from_its_coming_its_time_to_greet),
        TEST(a_connection_that_comes_without_memory_is_taken_later_and_so_are_others),
        TEST(of_those_who_do_not_greet_the_oldest_make_room),
        TEST(deadlines_are_looked_at_four_times_in_the_shortest),
        TEST(what_is_no_request_is_counted_by_its_kind),
        TEST(the_answer_of_one_who_has_hung_up_is_dropped_and_its_place_is_free),
        TEST(one_who_has_too_much_under_way_is_read_from_when_it_is_answered),
        TEST(an_answer_that_cannot_leave_becomes_one_that_says_why),
        TEST(one_who_is_slow_to_take_is_read_from_again_when_he_has),
        TEST(each_side_has_limits_of_its_own),
        TEST(a_node_that_joins_may_ask_for_that_and_nothing_else),
        TEST(a_users_connection_is_in_its_keyspace_until_it_gives_way_or_has_had_its_time),
        TEST(the_cores_timeouts_come_without_any_other_event),
        TEST(what_is_not_in_memory_is_read_by_other_threads_and_is_the_same),
        TEST(reads_of_one_turn_each_get_their_own_rows),
        TEST(what_another_node_tells_reaches_the_core),
        TEST(a_stopping_node_says_goodbye_before_it_closes),
        TEST(what_waits_for_the_disk_is_counted_until_it_is_there),
        TEST(only_a_busy_node_rests_between_turns_and_lets_small_batches_grow),
        TEST(a_connection_to_which_nothing_can_be_said_ends),
        TEST(what_was_kept_back_for_unsent_answers_is_answered_in_the_turn_in_which_they_leave),
        TEST(while_memory_is_short_one_who_takes_nothing_is_not_read_from_within_his_own_limit),
        TEST(a_request_counts_from_its_coming_to_its_answer_and_a_commit_from_its_handing),
        TEST(a_late_core_thread_does_not_lengthen_a_commit),
        TEST(write_pressure_limits_the_batch_until_it_falls),
        TEST(a_write_stop_shows_at_once_and_a_burst_does_not),
        TEST(a_busy_node_that_is_drained_neither_rests_nor_lets_batches_grow),
        TEST(a_message_for_which_there_is_no_memory_is_too_large_and_not_malformed),
        TEST(one_that_is_closed_as_it_is_to_be_read_from_again_is_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
