/* A held node calls the other one of its list, whose part the test plays. */
#include "proto/codec.h"
#include "tests/unit/node/shell/held_world.h"

static struct node *node;
static struct peer *peer;
static int listening;
static char told[1024]; /* to the core */

static void event_hear(const struct event *event)
{
    if (event->type == EVENT_PEER && event->peer.node == peer->index) {
        strcat(told, printed("%s%s%s ", event->peer.alive ? "alive" : "dead",
                             event->peer.connected ? ",connected" : "",
                             event->peer.has_stopped ? ",stopped" : ""));
    } else if (event->type == EVENT_ANSWER &&
               (event->answer.request_id == OWN_ID || event->answer.request_id == 0)) {
        const struct message_status *status = &event->answer.message->status;
        assert_int_equal(event->answer.node, peer->index);
        assert_int_equal(event->answer.message->type, MESSAGE_STATUS);
        strcat(told, printed("at %llu %s: %.*s. ", (unsigned long long)event->clock,
                             error_name(status->error), (int)status->text.size,
                             (const char *)status->text.data));
    }
}

static void watch_begin(void)
{
    node = held.nodes[0];
    peer = &node->peers[!node->self];
    told[0] = '\0';
    held.stepped = event_hear;
}

static void node_begin(struct node_options options)
{
    configure(2, ENGINE_MEMORY, "handshake_timeout: 2s");
    start_with(0, options);
    watch_begin();
    held.is_still = true;
    UNTIL(peer->state == PEER_WAITING);
}

static void listening_begin(void)
{
    listening = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(listening, 4), 0);
}

static void hang_up(void)
{
    client_leave();
    UNTIL(peer->state == PEER_WAITING);
}

/* Returns its greeting. */
static struct message call_take(void)
{
    struct message hello;
    hang_up();
    held_leap(uv_timer_get_due_in(&peer->retry));
    UNTIL(peer->state == PEER_GREETING);
    shell_client_adopt(&client, accept(listening, NULL, NULL));
    assert_true(shell_client_receive(&client, &hello, NULL));
    return hello;
}

static struct message welcome_of(const char *name, uint64_t later_ms, bool accepts_loss)
{
    return (struct message){.type = MESSAGE_WELCOME,
                            .welcome = {.protocol = PROTOCOL_VERSION_MIN,
                                        .protocol_max = PROTOCOL_VERSION_MAX,
                                        .host_id = id_of_name(ID_HOST, slice_of_text(name)),
                                        .directory_id = shell_directory_id(name, later_ms),
                                        .accepts_loss = accepts_loss}};
}

static void call_answer(struct message answer)
{
    call_take();
    shell_client_send(&client, &answer, 0);
    UNTIL(peer->state != PEER_GREETING);
}

static void call_welcome(void)
{
    call_answer(welcome_of("node1", 0, false));
    assert_true(peer_is_ready(node, peer->index));
}

/* ---- calling ---- */

static void a_node_greets_with_who_it_is_and_which_data_it_has(void **state)
{
    (void)state;
    node_begin((struct node_options){.accepts_data_loss = true});
    listening_begin();
    const struct message_hello hello = call_take().hello, own = shell_hello(ROLE_NODE, 0).hello;
    assert_int_equal(hello.protocol_min, PROTOCOL_VERSION_MIN);
    assert_int_equal(hello.protocol_max, PROTOCOL_VERSION_MAX);
    assert_true(hello.role == ROLE_NODE && hello.accepts_loss && hello.topology_version == 1);
    assert_true(slice_equal(hello.cluster_name, own.cluster_name));
    assert_true(slice_equal(hello.software, slice_of_text(NODE_SOFTWARE)));
    assert_true(id_equal(&hello.host_id, &own.host_id));
    assert_true(id_equal(&hello.directory_id, &node->directory.identity.id));
    assert_true(greeting_welcome(node, node->topology->keyspaces, PROTOCOL_VERSION_MAX, true)
                    .welcome.accepts_loss);
    assert_false(peer_is_ready(node, peer->index) || peer_is_ready(node, node->self));
}

static uint64_t pause_is_up_to(uint64_t longest_ms)
{
    UNTIL(peer->state == PEER_WAITING);
    const uint64_t pause_ms = uv_timer_get_due_in(&peer->retry);
    assert_in_range(pause_ms, longest_ms / 2, longest_ms);
    return pause_ms;
}

static void pauses_between_calls_grow_and_differ_until_there_is_a_sign_of_life(void **state)
{
    (void)state;
    static const uint64_t longest_ms[] = {50, 100, 200, 400, 800, 1600, 2000, 2000, 2000, 2000};
    node_begin((struct node_options){0});
    for (unsigned sign = 0; sign < 3; sign++) {
        unsigned drawn = 0;
        for (size_t i = 0; i < LENGTH_OF(longest_ms); i++) {
            const uint64_t pause_ms = pause_is_up_to(longest_ms[i]);
            drawn += pause_ms != longest_ms[i] && pause_ms != longest_ms[i] / 2;
            held_leap(pause_ms);
        }
        assert_true(drawn > 0);
        pause_is_up_to(PEER_BACKOFF_MAX_MS);
        if (sign == 0) {
            peer_greeted(node, peer->index);
        } else if (sign == 1) {
            peer_alive_set(node, peer->index, true);
        } else {
            listening_begin();
            call_welcome();
        }
        assert_int_not_equal(peer->state, PEER_WAITING);
    }
    hang_up();
    pause_is_up_to(PEER_BACKOFF_FIRST_MS);
    assert_int_equal(logged("INFO  peer_unreachable: node1 cannot be reached yet: *"), 1);
    assert_int_equal(logged("WARN  peer_lost: lost the connection to node1: end of file"), 1);
}

static void assert_is_unreachable(const char *why)
{
    UNTIL(peer->state == PEER_WAITING);
    assert_int_equal(logged(printed("node1 cannot be reached yet: %s", why)), 1);
    assert_int_equal(logged("connected to node1"), 1);
    log_forget();
    call_welcome(); /* so that the next one is told, too */
}

static void a_call_that_is_not_welcomed_ends_and_the_log_says_why(void **state)
{
    (void)state;
    char words[600];
    memset(words, 'x', sizeof words);
    const struct {
        struct message answer;
        const char *why;
    } cases[] = {
        {{.type = MESSAGE_STATUS,
          .status = {.error = ERR_IN_USE, .text = slice_of("not now or ever", 7)}},
         "it rejected the handshake: not now"},
        {{.type = MESSAGE_STATUS,
          .status = {.error = ERR_UNTRUSTED, .text = slice_of(words, sizeof words)}},
         strdupa(printed("it rejected the handshake: %.400s", words))},
        {{.type = MESSAGE_PING}, "another node answers at its address: check the list of nodes"},
        {welcome_of("node2", 0, false), "another node answers at its address: *"},
        {welcome_of("node1", 1, false), "its data directory is not the one it had, *"}};
    node_begin((struct node_options){0});
    log_forget();
    listening_begin();
    call_welcome();
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        call_answer(cases[i].answer);
        assert_is_unreachable(cases[i].why);
    }
    assert_int_equal(node->counters.peers_wiped, 1); /* no directory of another is looked at */
    call_take();
    assert_int_equal(peer->stream.deadline_ms, uv_hrtime() / 1000000 + 2000);
    held_leap(2000);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_is_unreachable("handshake timeout: no HELLO in time");

    hang_up();
    threads_wait();
    buffer_pool_clear(&node->streams.buffers);
    peer_greeted(node, peer->index);
    fault_set("malloc", 1, ENOMEM);
    close(accept(listening, NULL, NULL));
    assert_is_unreachable("out of memory");
    call_answer(welcome_of("node1", 1, true));
    assert_true(peer_is_ready(node, peer->index) && node->mode == NODE_NORMAL);
}

static void a_call_that_nothing_answers_is_given_up_and_made_again(void **state)
{
    (void)state;
    struct shell_client first;
    node_begin((struct node_options){0});
    log_forget();
    listening_begin();
    call_welcome();
    hang_up();
    assert_int_equal(listen(listening, 0), 0); /* one fills its queue: others hear nothing */
    shell_client_open_plainly(&first, cluster.nodes[1].port);
    peer_greeted(node, peer->index);
    assert_int_equal(peer->stream.deadline_ms, node_now_ms(node) + 2000);
    held_leap(1999);
    assert_int_equal(peer->state, PEER_CONNECTING);
    held_leap(NODE_SWEEP_MAX_MS);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_not_equal(peer->state, PEER_CONNECTING);
    close(accept(listening, NULL, NULL));
    shell_client_close(&first);
    assert_is_unreachable("connection timed out");
}

/* ---- what the core hears ---- */

static void the_core_hears_of_a_connection_only_while_gossip_says_that_its_node_lives(void **state)
{
    (void)state;
    node_begin((struct node_options){0});
    listening_begin();
    call_welcome();
    call_welcome();
    peer_alive_set(node, peer->index, false);
    peer_alive_set(node, node->self, true);
    assert_string_equal(told, "");
    peer_alive_set(node, peer->index, true);
    peer_alive_set(node, peer->index, true);
    call_welcome();
    peer_alive_set(node, peer->index, false);
    hang_up();
    assert_string_equal(told, "alive,connected alive alive,connected dead,connected ");
    assert_int_equal(node->counters.peer_disconnects, 3);
}

static void the_core_hears_that_a_node_has_stopped_in_order(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "");
    start_both();
    watch_begin();
    stop(1);
    UNTIL(!peer->is_alive);
    assert_like(told, "*dead*,stopped ");
}

static const char *told_of_sending(uint64_t id)
{
    const struct message ping = {.type = MESSAGE_PING, .ping = {.token = 5}};
    const struct effect send = {.type = EFFECT_SEND, .send = {peer->index, id, &ping}};
    told[0] = '\0';
    held.effects = &send;
    held.effect_count = 1;
    turn_begin(node);
    turn_end(node);
    return told;
}

static void a_request_is_answered_by_its_node_or_at_once_in_its_place(void **state)
{
    (void)state;
    struct message message;
    struct codec_encoding encoding;
    struct frame frame;
    const uint64_t id = OWN_ID;
    node_begin((struct node_options){0});
    listening_begin();
    const uint64_t dropped = node->counters.peer_dropped;
    assert_string_equal(told_of_sending(id), "at 0 UNAVAILABLE: the node is not connected. ");
    assert_string_equal(told_of_sending(0), ""); /* nobody waits for an answer */
    assert_int_equal(node->counters.peer_dropped, dropped + 2);
    call_take();
    assert_like(told_of_sending(id), "at 0 UNAVAILABLE: *");
    call_welcome();

    assert_int_equal(node_clock(node), 0); /* the played peer does not gossip */
    core_step(node->core, &(struct event){.type = EVENT_CLOCK, .clock_judged.is_trusted = true});
    const uint64_t clock = node_clock(node);
    assert_string_equal(told_of_sending(id), "");
    for (uint64_t asked = 0; asked != id;) {
        assert_true(shell_client_receive(&client, &message, &asked));
    }
    assert_int_equal(message.ping.token, 5);
    assert_int_equal(frame_header_decode(client.bytes, &frame), COLUMBA_OK);
    assert_true(clock > 0 && frame.clock >= clock);
    message = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = ERR_IO, .text = slice_of_text("so")}};
    assert_int_equal(codec_prepare(&message, &encoding), COLUMBA_OK);
    codec_encode(&encoding, id, 5000000099, client.bytes);
    shell_client_write(&client, client.bytes, FRAME_HEADER_BYTES + encoding.payload_bytes);
    UNTIL(told[0] != '\0');
    assert_string_equal(told, "at 5000000099 IO: so. ");

    node->intake.limits.sides[INTAKE_NODES].asker_unsent_max_bytes = 0;
    assert_int_equal(peer_send(node, peer->index, 0, &message), COLUMBA_OK);
    assert_string_equal(
        told_of_sending(id),
        "at 0 OVERLOADED: too much data is queued for the node (limits.peer_output_max). ");
}

/* ---- its data directory ---- */

static const char *verdict_on(uint64_t later_ms, bool accepts_loss)
{
    const struct data_identity new = {shell_directory_id("node1", later_ms), accepts_loss};
    const char *why = "";
    const enum columba_error error = admission_check(node, peer->index, &new, 1, &why);
    return printed("%s: %s", error_name(error), why);
}

static void a_new_directory_is_refused_with_its_reason_and_the_log_does_not_fill(void **state)
{
    (void)state;
    const struct id first = shell_directory_id("node1", 0);
    node_begin((struct node_options){0});
    listening_begin();
    call_welcome();
    assert_like(verdict_on(1, true), "OK: "); /* gossip does not say that it lives */
    peer_alive_set(node, peer->index, true);
    assert_like(verdict_on(2, true), "IN_USE: a peer presents a new data directory while *");
    hang_up();
    fault_set("open", 1, EIO);
    assert_like(verdict_on(2, true),
                "IO: this node cannot record the other node's data directory*");
    assert_int_equal(logged("ERROR peer_not_remembered: * in */node0 which * node1 has, *"), 1);
    const uint64_t now_ms = node->turn.unix_ms - message_id_unix_ms(&first);
    assert_like(verdict_on(now_ms + CLOCK_AHEAD_MAX_MS + 1, true),
                "CLOCK_AHEAD: its data directory is dated in the future: *");
    assert_like(verdict_on(now_ms + CLOCK_AHEAD_MAX_MS, true), "OK: ");
    assert_int_equal(logged("WARN  peer_replaced: *"), 2);
    for (unsigned i = 0; i < LOG_LIMIT_LINES; i++) {
        assert_like(verdict_on(0, false), "WIPED: its data directory is not the one it had, *");
    }
    assert_int_equal(node->counters.peers_wiped, LOG_LIMIT_LINES);
    assert_int_equal(logged("WARN  peer_wiped: node1 is excluded from quorums: *"),
                     LOG_LIMIT_LINES);
    held_leap(LOG_LIMIT_WINDOW_MS);
    verdict_on(0, false);
    assert_int_equal(logged("acknowledged writes are missing (2 more like it were not logged)"), 1);
}

static int begin(void **state)
{
    listening = -1;
    return world_begin(state);
}

static int end(void **state)
{
    if (listening >= 0) {
        close(listening);
    }
    return world_end(state);
}

static void a_write_that_fails_is_news_to_the_core_within_its_turn(void **state)
{
    (void)state;
    int own;
    node_begin((struct node_options){0});
    listening_begin();
    call_welcome();
    peer_alive_set(node, peer->index, true);
    assert_int_equal(peer->stream.side, INTAKE_NODES);
    assert_int_equal(uv_fileno((uv_handle_t *)&peer->stream.tcp, &own), 0);
    assert_int_equal(shutdown(own, SHUT_WR), 0);
    const uint64_t dropped = node->counters.peer_dropped;
    assert_string_equal(told_of_sending(OWN_ID), "alive ");
    assert_false(node->turn.has_work || peer_is_ready(node, peer->index));
    assert_int_equal(node->counters.peer_dropped, dropped);
    assert_int_equal(logged("lost the connection to node1: broken pipe"), 1);
    node->end(node); /* while that connection is being closed */
}

static void a_greeting_tells_by_which_version_of_the_ring_its_node_works(void **state)
{
    (void)state;
    struct message hello = shell_hello(ROLE_NODE, 1);
    hello.hello.topology_version = 7;
    node_begin((struct node_options){0});
    shell_client_open(&client, cluster.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    assert_int_equal(node->ring.keeper.newest, 7);
    held.is_still = false;
    held.stepped = NULL;
    node = keyspace_add();
    assert_int_equal(greeting_hello(node).hello.topology_version, 2);
    assert_false(core_config_of(node->core)->is_unsettled);
}

static void a_node_that_greets_with_another_directory_gets_no_place_and_is_not_believed(
    void **state)
{
    (void)state;
    struct message hello = shell_hello(ROLE_NODE, 1);
    hello.hello.topology_version = 7;
    node_begin((struct node_options){0});
    assert_like(verdict_on(1, false), "OK: ");
    shell_client_open(&client, cluster.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).status.error, ERR_WIPED);
    assert_true(node->intake.sides[INTAKE_NODES].connections == 0 && node->ring.keeper.newest == 1);
}

#define PEER_TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int test_shell_node_peers(void);
int test_shell_node_peers(void)
{
    const struct CMUnitTest tests[] = {
        PEER_TEST(a_node_greets_with_who_it_is_and_which_data_it_has),
        PEER_TEST(pauses_between_calls_grow_and_differ_until_there_is_a_sign_of_life),
        PEER_TEST(a_call_that_is_not_welcomed_ends_and_the_log_says_why),
        PEER_TEST(a_call_that_nothing_answers_is_given_up_and_made_again),
        PEER_TEST(the_core_hears_of_a_connection_only_while_gossip_says_that_its_node_lives),
        PEER_TEST(the_core_hears_that_a_node_has_stopped_in_order),
        PEER_TEST(a_request_is_answered_by_its_node_or_at_once_in_its_place),
        PEER_TEST(a_new_directory_is_refused_with_its_reason_and_the_log_does_not_fill),
        PEER_TEST(a_write_that_fails_is_news_to_the_core_within_its_turn),
        PEER_TEST(a_greeting_tells_by_which_version_of_the_ring_its_node_works),
        PEER_TEST(a_node_that_greets_with_another_directory_gets_no_place_and_is_not_believed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
