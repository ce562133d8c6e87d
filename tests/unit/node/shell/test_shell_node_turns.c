/* Between a node and its core: what the configuration tells it, which messages reach it, and what
 * comes of its effects. The test asks for those in the core's place. */
#include <inttypes.h>

#include "node/shell/maintenance/job.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/codec.h"
#include "proto/request.h"
#include "tests/unit/node/shell/held_world.h"
#include "tests/unit/support/message_samples.h"

#define READS (4 * TURN_OUTCOMES_FIRST)

static struct node *node;

/* ---- the configuration ---- */

static void options_tell_apart(struct config *config)
{
    uint64_t next = 300; /* no two are alike, nor as by default */
#define SET_NUMBER(member) config->member = next++;
#define SET_DURATION(member) config->member = 100000 + next++;
#define SET_BYTES(member) config->member = 4 * CONFIG_GIB + next++;
#define SET_TEXT(member)
#define SET_CHOICE(member)
#define X(kind, member, ...) SET_##kind(member)
    CONFIG_TABLE(X)
#undef X
    uint64_t *const great[] = {&config->outbox_entries_max,
                               &config->conversations_cached_max,
                               &config->requests_max,
                               &config->peer_requests_max,
                               &config->connection_requests_max,
                               &config->reads_queued_max,
                               &config->sessions_max,
                               &config->operations_max};
    for (size_t i = 0; i < LENGTH_OF(great); i++) {
        *great[i] += 65536;
    }
    config->num_tokens = 1;
    config->replication_factor = 2;
    config->reader_threads = 3;
    config->probe_interval_ms = 1000;
    config->log_retention_ms += 100 * CONFIG_DAY_MS;
}

static void every_option_reaches_the_part_that_it_is_for(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "push_url: http://127.0.0.1:9/\ncommit_sync: periodic");
    struct config *config = config_of(0);
    options_tell_apart(config);
    node = start(0);
    const struct core_config *core = core_config_of(node->core);
    const struct intake_limits *intake = &node->intake.limits;
    const struct intake_side_limits *clients = &intake->sides[INTAKE_CLIENTS];
    const struct intake_side_limits *nodes = &intake->sides[INTAKE_NODES];
#define SAME(part, member) assert_int_equal((part)->member, config->member)
    SAME(core, write_timeout_ms);
    SAME(core, read_timeout_ms);
    SAME(core, speculative_read_ms);
    SAME(core, fanout_members_max);
    SAME(core, operations_max);
    SAME(core, operations_bytes_max);
    SAME(core, outbox_entries_max);
    SAME(core, conversations_cached_max);
    SAME(core, takeover_delay_ms);
    SAME(core, hint_window_ms);
    SAME(core, hint_bytes_max);
    SAME(core, hints_bytes_max);
    SAME(core, hint_bytes_per_s);
    SAME(core, log_retention_ms);
    SAME(core, repair_bytes_per_s);
    SAME(core, repair_pause_ms);
    SAME(core, sessions_max);
    SAME(&node->streams.options, input_max_bytes);
    SAME(&node->streams.options, frame_timeout_ms);
    SAME(&node->streams.options, output_timeout_ms);
    const uint64_t pairs[][2] = {
        {core->quotas.rate[QUOTA_USER][QUOTA_REQUESTS], config->user_sends_per_s},
        {core->quotas.rate[QUOTA_USER][QUOTA_BYTES], config->user_bytes_per_s},
        {core->quotas.rate[QUOTA_CONNECTION][QUOTA_REQUESTS], config->connection_requests_per_s},
        {core->quotas.rate[QUOTA_CONVERSATION][QUOTA_REQUESTS], config->conversation_sends_per_s},
        {core->quotas.rate[QUOTA_MEMBER][QUOTA_REQUESTS], config->member_sends_per_min},
        {core->quotas.rate[QUOTA_CREATED][QUOTA_REQUESTS], config->user_conversations_per_h},
        {core->quotas.rate[QUOTA_INVITED][QUOTA_REQUESTS], config->user_invitations_per_h},
        {core->quotas.rate[QUOTA_CLAIMED][QUOTA_REQUESTS], config->user_claims_per_h},
        {core->quotas.rate[QUOTA_CLAIMED_FROM][QUOTA_REQUESTS], config->device_claims_per_day},
        {core->log_incarnation, log_incarnation_of(&node->directory.identity)},
        {core->wakes_devices, true},
        {node->core_memory.has_tables, true},
        {core->notes_acts || core->is_unsettled || core->is_rebuilding, false},
        {intake->batch_bytes, config->batch_max_bytes},
        {intake->reads, config->reads_queued_max},
        {clients->connections, config->connections_max},
        {clients->asker_requests, config->connection_requests_max},
        {clients->requests, config->requests_max},
        {clients->request_bytes, config->request_bytes_max},
        {clients->asker_unsent_bytes, config->connection_output_bytes},
        {clients->asker_unsent_max_bytes, config->connection_output_max_bytes},
        {clients->unsent_bytes, config->output_max_bytes},
        {nodes->connections, 2 * INTAKE_CONNECTIONS_OF_NODE},
        {nodes->asker_requests, config->peer_requests_max},
        {nodes->requests, config->requests_max},
        {nodes->request_bytes, config->request_bytes_max},
        {nodes->asker_unsent_bytes, config->connection_output_bytes},
        {nodes->asker_unsent_max_bytes, config->peer_output_max_bytes},
        {nodes->unsent_bytes, config->peers_output_max_bytes},
        {node->requests.capacity,
         clients->requests + nodes->requests + intake->sides[INTAKE_ADMINISTRATION].requests},
        {node->request_patience_ms,
         2 * (config->write_timeout_ms + config->read_timeout_ms) + NODE_REQUEST_PATIENCE_MS},
        {node->committer.options.sync_each, false},
        {node->committer.options.sync_interval_ms, config->commit_sync_interval_ms},
        {node->readers.thread_count, config->reader_threads},
        {node->readers.is_background, false},
        {node->background_readers.is_background, true},
        {uv_timer_get_repeat(&node->sweep), NODE_SWEEP_MAX_MS}};
    for (size_t i = 0; i < LENGTH_OF(pairs); i++) {
        assert_string_equal(printed("%zu: %" PRIu64, i, pairs[i][0]),
                            printed("%zu: %" PRIu64, i, pairs[i][1]));
    }
}

static void a_node_gossips_with_all_of_its_address(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    assert_true(address_parse("[fd12:3456:789a:bcde:f123:4567:89ab:cdef]",
                              &config_of(0)->nodes[0].address));
    report = gossiper_report(start(0));
    assert_like(shown_at(report, "nodes/0/address"),
                "?fd12:3456:789a:bcde:f123:4567:89ab:cdef?:7411");
}

static void commits_wait_for_the_disk_unless_that_is_periodic_and_the_node_is_whole(void **state)
{
    (void)state;
    configure(2, ENGINE_ROCKSDB, "commit_sync: periodic");
    for (unsigned rebuilds = 0; rebuilds < 2; rebuilds++) {
        node = start_with(0, (struct node_options){.rebuilds = rebuilds});
        command("flush"); /* its task is written */
        UNTIL(node->counters.commits > 0);
        assert_int_equal(node->committer.syncs, rebuilds);
        stop(0);
    }
    config_of(0)->commit_sync = COMMIT_SYNC_BATCH;
    assert_true(start(0)->committer.options.sync_each);
}

/* ---- messages ---- */

static struct event given;
static unsigned given_count;

static void request_hear(const struct event *event)
{
    if (event->type == EVENT_REQUEST && event->request.connection != CONNECTION_OWN) {
        given = *event;
        given_count++;
    }
}

/* Sends it, and a ping behind it. Returns the error of what is said to it before the pong. */
static enum columba_error refusal_of(const struct message *message, uint64_t id, uint64_t clock)
{
    static uint8_t bytes[64 * KIB];
    const struct message ping = {.type = MESSAGE_PING, .ping.token = 5000000000};
    struct codec_encoding encoding;
    struct message answer;
    enum columba_error error = COLUMBA_OK;
    size_t size = 0;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(codec_prepare(i == 0 ? message : &ping, &encoding), COLUMBA_OK);
        codec_encode(&encoding, i == 0 ? id : OWN_ID, clock, bytes + size);
        size += FRAME_HEADER_BYTES + encoding.payload_bytes;
    }
    shell_client_write(&client, bytes, size);
    for (uint64_t answered = 0; answered != OWN_ID;) {
        assert_true(shell_client_receive(&client, &answer, &answered));
        assert_true(answered != id || message->type != MESSAGE_PING); /* it is an answer itself */
        error = answered == id && answer.type == MESSAGE_STATUS ? answer.status.error : error;
    }
    assert_true(answer.ping.answer && answer.ping.token == ping.ping.token);
    return error;
}

static bool is_for_core(enum message_type type, enum peer_role role)
{
    static const char of_nodes[] =
        " READ_BATCH"
        " WRITE READ FANOUT LOG_READ LOGS_READ LISTENING COMPARE COLLECT"
        " ACTIVITY LAST_SEEN"
        " KEYS_READ BALLOT OUTBOX_DONE TELL NEWS RELAYED DEAD_RUN REPAIR_NOTE ";
    return role == ROLE_NODE ? strstr(of_nodes, printed(" %s ", message_type_name(type))) != NULL
                             : role == ROLE_CLIENT && request_kind_of(type) != NULL;
}

static void an_address_that_only_begins_like_a_nodes_is_a_strangers(void **state)
{
    (void)state;
    const struct message hello = shell_hello(ROLE_NODE, 1);
    union address_socket to;
    configure(2, ENGINE_MEMORY, "");
    start(0);
    const int caller = shell_socket_bound(INADDR_LOOPBACK + 10, 0);
    address_to_socket(&config_of(0)->listen_address, &to);
    assert_int_equal(connect(caller, &to.any, sizeof to.ipv4), 0);
    shell_client_adopt(&client, caller);
    shell_client_ask(&client, &hello);
    assert_int_equal(
        logged(
            "127.0.0.11:* as the node with host id *: the node connected from an address other *"),
        1);
}

static void each_message_reaches_the_core_from_those_who_may_send_it_and_no_others(void **state)
{
    (void)state;
    static const enum peer_role roles[] = {ROLE_CLIENT, ROLE_ADMINISTRATOR, ROLE_NODE};
    uint64_t name = 0, unexpected = 0;
    configure(2, ENGINE_MEMORY, "");
    node = start(0);
    held.stepped = request_hear;
    for (size_t k = 0; k < LENGTH_OF(roles); k++) {
        const struct message hello = shell_hello(roles[k], 1);
        shell_client_open(&client, cluster.nodes[0].port);
        assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
        for (size_t i = 0; i < SAMPLE_COUNT; i++) {
            const enum message_type type = sample_messages[i].type;
            given_count = 0;
            if (type == MESSAGE_HELLO && roles[k] == ROLE_NODE) { /* it may repeat its handshake */
                assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
                assert_int_equal(given_count, 0);
                continue;
            }
            const enum columba_error error =
                refusal_of(&sample_messages[i], UINT64_MAX - i, 5000000000 + i);
            assert_string_equal(
                printed("%s %u", message_type_name(type), given_count),
                printed("%s %d", message_type_name(type), is_for_core(type, roles[k])));
            if (given_count == 1) {
                assert_int_equal(given.clock, 5000000000 + i);
                assert_int_equal(given.request.node,
                                 roles[k] == ROLE_NODE ? !node->self : NODE_NONE);
                assert_int_equal(given.request.request_id == 0, message_is_told(type));
                assert_true(given.request.connection != name && id_is_zero(&given.request.user));
            } else if (type != MESSAGE_PING && (type != MESSAGE_ADMIN || roles[k] == ROLE_NODE)) {
                assert_int_equal(error, ERR_NOT_SUPPORTED);
                unexpected++;
            }
            assert_int_equal(node->counters.frames_unexpected, unexpected);
        }
        name = given.request.connection;
        client_leave();
    }
}

/* ---- effects ---- */

static char outcomes[READS * 32]; /* of the test's effects, as the core is told */

static void outcome_hear(const struct event *event)
{
    if (event->type == EVENT_READ_DONE && event->read_done.read_id >= OWN_ID) {
        const struct slice rows = event->read_done.packed;
        strcat(outcomes, printed("%" PRIu64 ":", event->read_done.read_id - OWN_ID));
        strcat(outcomes, event->read_done.error != COLUMBA_OK
                             ? printed("%s ", error_name(event->read_done.error))
                             : printed("%u%s%c ", event->read_done.row_count,
                                       event->read_done.more ? "+" : "",
                                       rows.size == 0 ? '-' : rows.data[rows.size - 1]));
    }
}

/* Returns what the core has heard of them within the turn. */
static const char *carried_out(const struct effect *effects, unsigned count)
{
    outcomes[0] = '\0';
    held.effects = effects;
    held.effect_count = count;
    turn_begin(node);
    turn_end(node);
    return outcomes;
}

static struct slice key_of(unsigned number)
{
    static struct key_bytes keys[5];
    keys[number] = local_sequence_key(LOCAL_RUNS, OWN_ID + number);
    return key_slice(&keys[number]);
}

static struct effect read_of(unsigned number, unsigned first, uint32_t rows)
{
    return (struct effect){.type = EFFECT_READ,
                           .read = {.read_id = OWN_ID + number,
                                    .query = {.space = SPACE_LOCAL,
                                              .begin = key_of(first),
                                              .end = key_of(4),
                                              .limit_rows = rows,
                                              .limit_bytes = KIB}}};
}

/* The rows 0 to 2 are "a" to "c". */
static void rows_begin(void)
{
    struct effect writes[5] = {[4] = {.type = EFFECT_REMOVE, .write = {.key = key_of(3)}}};
    for (unsigned i = 0; i < 4; i++) {
        writes[i] =
            (struct effect){.type = EFFECT_PUT, .write = {key_of(i), slice_of(&"abcd"[i], 1)}};
    }
    configure(1, ENGINE_MEMORY, "");
    node = start(0);
    held.stepped = outcome_hear;
    carried_out(writes, 5);
    chat_begin(); /* they are committed with it */
    held.is_still = true;
    threads_wait();
}

static void reads_from_memory_are_answered_within_the_turn_in_their_order(void **state)
{
    (void)state;
    static struct effect reads[READS];
    static char expected[sizeof outcomes];
    rows_begin();
    expected[0] = '\0';
    for (unsigned i = 0; i < READS; i++) {
        reads[i] = read_of(i, i % 4, 2);
        strcat(expected, printed("%u:%s ", i, (const char *[]){"2+b", "2c", "1c", "0-"}[i % 4]));
    }
    assert_string_equal(carried_out(reads, READS), expected);
    assert_string_equal(carried_out(reads, READS), expected);
    for (unsigned i = 0; i < 3; i++) {
        reads[i] = read_of(i, i, 1);
    }
    assert_string_equal(carried_out(reads, 3), "0:1+a 1:1+b 2:1c ");
}

static void await_outcomes(const char *expected)
{
    threads_wait();
    assert_string_equal(outcomes, expected);
}

static void other_reads_are_answered_later_or_refused_and_say_what_went_wrong(void **state)
{
    (void)state;
    rows_begin();
    struct effect reads[] = {read_of(0, 0, 2), read_of(1, 1, 9)};
    for (unsigned i = 0; i < 2; i++) { /* each may need all the room */
        struct read_query *query = &reads[i].read.query;
        query->limit_bytes = TURN_SCRATCH_BYTES;
        query->limit_bytes -= (uint32_t)(scan_buffer_bytes(query) - TURN_SCRATCH_BYTES);
    }
    assert_string_equal(carried_out(reads, 2), "0:2+b ");
    await_outcomes("0:2+b 1:2c ");
    reads[0] = reads[1] = read_of(0, 0, 2);
    reads[1].read.query.space = SPACE_ROWS;
    reads[1].read.query.finds_garbage = true; /* a long one */
    assert_string_equal(carried_out(reads + 1, 1), "");
    await_outcomes("0:0- ");
    reads[1] = read_of(0, 0, 2);
    reads[1].read.query.is_bulk = true;
    assert_string_equal(carried_out(reads + 1, 1), "");
    await_outcomes("0:2+b ");

    held.scan_error = ERR_IO;
    assert_string_equal(carried_out(reads, 1), "0:IO ");
    held.is_on_disk = true;
    assert_string_equal(carried_out(reads, 1), "");
    await_outcomes("0:IO ");
    held.scan_error = COLUMBA_OK;
    assert_string_equal(carried_out(reads, 1), "");
    await_outcomes("0:2+b ");

    const uint64_t refused = node->counters.reads_refused;
    fault_set("malloc calloc", 1, ENOMEM);
    assert_string_equal(carried_out(reads, 1), "0:NO_MEMORY ");
    assert_int_equal(node->intake.reads, 0);
    node->intake.limits.reads = 0;
    assert_string_equal(carried_out(reads, 1), "0:OVERLOADED ");
    assert_int_equal(node->counters.reads_refused, refused + 2);
    held.is_on_disk = false;
}

static void a_request_that_nothing_answers_is_given_up_in_its_time(void **state)
{
    (void)state;
    const struct id user = {{1}};
    const struct message hello = shell_hello(ROLE_NODE, 1);
    const struct message fanout = {
        .type = MESSAGE_FANOUT,
        .fanout = {.users = &user, .user_count = 1, .topology_version = 1, .sender = user}};
    configure(2, ENGINE_MEMORY, "");
    node = start(0);
    shell_client_open(&client, cluster.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    held.stops_commits = held.is_still = true;
    shell_client_send(&client, &fanout, 1);
    shell_client_send(&client, &fanout, 2);
    UNTIL(node->requests.count == 2);
    held_leap(node->request_patience_ms);
    assert_int_equal(node->counters.requests_abandoned, 0);
    held_leap(NODE_SWEEP_MAX_MS);
    assert_int_equal(node->counters.requests_abandoned, 2);
    struct message answer;
    assert_true(shell_client_receive(&client, &answer, NULL));
    assert_true(answer.status.error == ERR_OUTCOME_UNKNOWN && node->requests.count == 0);
}

static void a_request_is_answered_once_and_only_to_one_who_is_there(void **state)
{
    (void)state;
    const struct message forbidden = {.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
    uint8_t content[256];
    configure(1, ENGINE_MEMORY, printed("audit_log: %s", at("audit")));
    node = start(0);
    chat_begin();
    held.stepped = request_hear;
    held.stops_commits = held.is_still = true;
    const struct message send = shell_send_make("chat", "alice", "hello", content);
    shell_client_send(&client, &send, 1);
    client_leave();
    UNTIL(list_is_empty(&node->connections.all));
    assert_int_equal(requests_find(&node->requests, given.request.request_id)->asker_kind,
                     CERTIFICATE_NONE);
    for (unsigned i = 1; i <= 2; i++) {
        connection_reply(node, given.request.request_id, &forbidden);
        assert_int_equal(node->counters.replies_dropped, i);
        assert_int_equal(node->requests.count + node->intake.sides[INTAKE_CLIENTS].requests, 0);
    }
    assert_null(strstr(file_text("audit"), "FORBIDDEN"));
}

static void a_side_that_has_no_place_left_is_refused_and_the_core_hears_nothing(void **state)
{
    (void)state;
    const struct id user = {{1}};
    const struct {
        enum peer_role role;
        enum intake_side side;
        struct message asked;
    } sides[] = {
        {ROLE_CLIENT, INTAKE_CLIENTS, {MESSAGE_HISTORY_READ, .history_read.conversation = user}},
        {ROLE_NODE, INTAKE_NODES, {MESSAGE_COMPARE, .compare.topology_version = 1}},
        {ROLE_ADMINISTRATOR,
         INTAKE_ADMINISTRATION,
         {MESSAGE_ADMIN, .admin.command = slice_of_text("drain")}}};
    configure(2, ENGINE_MEMORY, "");
    node = start(0);
    held.stepped = request_hear;
    given_count = 0;
    for (size_t i = 0; i < LENGTH_OF(sides); i++) {
        const struct message hello = shell_hello(sides[i].role, 1);
        struct intake_side_limits *limits = &node->intake.limits.sides[sides[i].side];
        shell_client_open(&client, cluster.nodes[0].port);
        assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
        limits->requests = limits->connections = 0;
        assert_int_equal(refusal_of(&sides[i].asked, 5, 0), ERR_OVERLOADED);
        assert_int_equal(node->counters.requests_refused, i + 1);
        client_leave();
        shell_client_open(&client, cluster.nodes[0].port);
        assert_int_equal(shell_client_ask(&client, &hello).status.error, ERR_OVERLOADED);
        assert_false(shell_client_receive(&client, &(struct message){0}, NULL));
        assert_int_equal(node->counters.connections_refused, i + 1);
        client_leave();
    }
    assert_true(given_count == 0 && node->counters.frames_unexpected == 0 &&
                node->mode == NODE_NORMAL);
}

static void a_read_whose_outcome_finds_no_memory_is_made_later_or_told_as_lost(void **state)
{
    (void)state;
    static struct effect reads[TURN_OUTCOMES_FIRST + 1];
    rows_begin();
    for (unsigned i = 0; i < LENGTH_OF(reads); i++) {
        reads[i] = read_of(i, 2, 1);
    }
    fault_set("realloc", 1, ENOMEM);
    assert_like(carried_out(reads, LENGTH_OF(reads)), "0:1c * 63:1c ");
    threads_wait();
    assert_like(outcomes, "0:1c * 63:1c 64:1c ");
    reads[TURN_OUTCOMES_FIRST].read.query.limit_bytes = TURN_SCRATCH_BYTES;
    node->intake.limits.reads = 0;
    fault_set("realloc", 1, ENOMEM);
    assert_like(carried_out(reads, LENGTH_OF(reads)), "0:1c * 63:1c ");
    assert_int_equal(logged("ERROR read_lost: *"), 1);
}

static void a_row_is_merged_and_dropped_and_its_key_counts_as_written(void **state)
{
    (void)state;
    const struct key_bytes key =
        row_key_encode(&(struct row_key){.table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
    const struct slice row = slice_of((const uint8_t[]){ROW_FORMAT}, 1);
    const struct effect writes[] = {{EFFECT_MERGE, .write = {key_slice(&key), row}},
                                    {EFFECT_DROP, .write.key = key_slice(&key)}};
    const struct event nothing = {.type = EVENT_DISK};
    struct arena arena;
    struct slice found;
    rows_begin();
    held.is_still = false;
    arena_init(&arena, memory_system(), MIB);
    for (unsigned i = 0; i < 2; i++) {
        turn_event(node, &nothing);
        const uint64_t waiting = node->intake.batch_bytes, taken = node->disk.taken_bytes;
        held.effects = &writes[i];
        held.effect_count = 1;
        turn_event(node, &nothing);
        assert_int_equal(node->intake.batch_bytes - waiting, key.size + 1u - i);
        assert_int_equal(node->disk.taken_bytes - taken, key.size + 1u - i);
        assert_int_equal(message_send("it is committed with this"), COLUMBA_OK);
        assert_int_equal(node->engine->table->get(node->engine, SPACE_ROWS, TIER_ALL,
                                                  key_slice(&key), &arena, &found),
                         i == 0 ? COLUMBA_OK : ERR_NOT_FOUND);
    }
    arena_clear(&arena);
}

static unsigned commits_told;

static void commit_hear(const struct event *event)
{
    if (event->type == EVENT_COMMITTED) {
        assert_int_not_equal(event->committed.batch, 0);
        commits_told += event->committed.error == COLUMBA_OK;
    }
}

static void a_periodic_sync_that_fails_stops_the_node_and_is_no_commit(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "commit_sync: periodic\ncommit_sync_interval: 50ms");
    commits_told = 0;
    held.stepped = commit_hear;
    held.sync_error = ERR_IO;
    node = start(0);
    turn_begin(node);
    assert_non_null(task_begin(core_tasks(node->core), TASK_SNAPSHOT, node->turn.unix_ms));
    UNTIL(has_ended(0));
    assert_int_equal(logged("ERROR commit_failed: writing to *"), 1);
    assert_true(node->has_failed);
    assert_int_equal(node->counters.commits, commits_told);
}

static void gossip_is_not_starved_by_turns_between_which_no_timer_fires(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "");
    node = start(0);
    const uint64_t sent = node->counters.gossip_sent;
    held.nodes[0] = NULL;
    held_leap(5000);
    held.nodes[0] = node;
    carried_out(NULL, 0);
    assert_true(node->counters.gossip_sent > sent);
    assert_int_equal(node_now_ms(node) + uv_timer_get_due_in(&node->gossiper.timer),
                     gossip_next_deadline(node->gossiper.gossip));
    held.nodes[0] = NULL;
    held_leap(5000);
    held.nodes[0] = node;
    turn_begin(node);
    gossiper_hurry(node); /* what is overdue is due at once */
    assert_int_equal(uv_timer_get_due_in(&node->gossiper.timer), 0);
}

static void a_commit_that_fails_is_no_commit_to_the_core(void **state)
{
    (void)state;
    rows_begin();
    commits_told = 0;
    held.stepped = commit_hear;
    held.commit_error = ERR_IO;
    turn_begin(node);
    assert_non_null(task_begin(core_tasks(node->core), TASK_SNAPSHOT, node->turn.unix_ms));
    UNTIL(has_ended(0));
    assert_int_equal(commits_told, 0);
}

static void all_writes_of_an_event_count_and_only_once(void **state)
{
    (void)state;
    static const uint8_t value[70000];
    rows_begin();
    const struct effect write = {EFFECT_PUT, .write = {key_of(0), slice_of(value, sizeof value)}};
    const struct event nothing = {.type = EVENT_DISK};
    turn_event(node, &nothing);
    node->disk.taken_bytes = 0;
    held.effects = (const struct effect[]){write, write};
    held.effect_count = 2;
    turn_event(node, &nothing);
    turn_event(node, &nothing);
    assert_int_equal(node->disk.taken_bytes, 2 * (key_of(0).size + sizeof value));
}

static void who_is_no_user_is_none_in_any_keyspace(void **state)
{
    (void)state;
    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.keyspace = slice_of_text("other");
    configure(1, ENGINE_MEMORY, "");
    start(0);
    keyspace_add();
    held.stepped = request_hear;
    shell_client_open(&client, cluster.nodes[0].port);
    shell_client_ask(&client, &hello);
    chat_begin();
    assert_true(given.request.keyspace == 1 && id_is_zero(&given.request.user));
    assert_string_equal(shown_at(command("version"), "engine"), "memory");
}

int test_shell_node_turns(void);
int test_shell_node_turns(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_option_reaches_the_part_that_it_is_for),
        TEST(a_node_gossips_with_all_of_its_address),
        TEST(commits_wait_for_the_disk_unless_that_is_periodic_and_the_node_is_whole),
        TEST(an_address_that_only_begins_like_a_nodes_is_a_strangers),
        TEST(each_message_reaches_the_core_from_those_who_may_send_it_and_no_others),
        TEST(reads_from_memory_are_answered_within_the_turn_in_their_order),
        TEST(other_reads_are_answered_later_or_refused_and_say_what_went_wrong),
        TEST(a_request_that_nothing_answers_is_given_up_in_its_time),
        TEST(a_request_is_answered_once_and_only_to_one_who_is_there),
        TEST(a_side_that_has_no_place_left_is_refused_and_the_core_hears_nothing),
        TEST(a_read_whose_outcome_finds_no_memory_is_made_later_or_told_as_lost),
        TEST(a_row_is_merged_and_dropped_and_its_key_counts_as_written),
        TEST(a_periodic_sync_that_fails_stops_the_node_and_is_no_commit),
        TEST(gossip_is_not_starved_by_turns_between_which_no_timer_fires),
        TEST(a_commit_that_fails_is_no_commit_to_the_core),
        TEST(all_writes_of_an_event_count_and_only_once),
        TEST(who_is_no_user_is_none_in_any_keyspace),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
