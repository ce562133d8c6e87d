/* A node from its start to its end: what it says of itself, what keeps it from starting, and what
 * it does about a disk that is full or rots. */
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

#include "node/shell/os/open_files.h"
#include "node/shell/storage/storage.h"
#include "node/shell/storage/store_mark.h"
#include "node/shell/os/tree.h"
#include "node/store/engine/id_bound.h"
#include "tests/unit/node/shell/held_world.h"

static const struct node_options plainly;

static const char *noted(unsigned index, const char *way)
{
    json_t *record = json_load_file(at(printed("node%u/node.json", index)), 0, NULL);
    const char *shown = printed("%s", shown_at(record, way));
    json_decref(record);
    return shown;
}

/* ---- starting and ending ---- */

static void a_start_is_told_and_goes_on_from_the_one_before(void **state)
{
    (void)state;
    configure(1, ENGINE_ROCKSDB, "log_retention: 2s");
    const struct core_config first = *core_config_of(start(0)->core);
    assert_int_equal(logged(printed("ready: columba *: node node0 of cluster test listens on "
                                    "127.0.0.1:%u, 1 nodes, start 1 of */node0",
                                    cluster.nodes[0].port)),
                     1);
    assert_int_equal(first.trim_round_ms, 200);
    assert_false(first.compares_clocks || first.wakes_devices);
    assert_string_equal(noted(0, "is_admitted"), "true");
    assert_true(held.nodes[0]->directory.is_admitted);
    const uint64_t sent_ms = wall_clock_ms();
    chat_begin();
    stop(0);

    const struct core_config *second = core_config_of(start(0)->core);
    assert_int_equal(second->start_count, 2);
    assert_true(second->ids_bound_ms >= sent_ms);
    assert_int_not_equal(second->seed, first.seed);
    held_leap(7000);
    assert_in_range(number_at(command("info"), "uptime_ms"), 7000, 30000);
    assert_int_equal(logged("WARN*"), 0);
}

static void each_of_two_signals_stops_it_in_order(void **state)
{
    (void)state;
    static const int numbers[] = {SIGTERM, SIGINT};
    held_end();
    configure(1, ENGINE_MEMORY, "");
    signal(SIGPIPE, SIG_DFL);
    for (size_t i = 0; i < LENGTH_OF(numbers); i++) {
        assert_int_equal(created(0, (struct node_options){.handles_signals = true}), COLUMBA_OK);
        raise(SIGPIPE);
        raise(numbers[i]);
        assert_int_equal(node_run(held.nodes[0]), COLUMBA_OK);
        held.nodes[0]->ring.is_due = true; /* not even then */
        assert_false(node_goes_on(held.nodes[0]));
        assert_int_equal(logged(printed("signal: %s: stopping", strsignal(numbers[i]))), 1);
        assert_int_equal(logged("stopped: stopped"), i + 1);
        stop(0);
    }
}

static void start_sweep(const char *calls, int fault)
{
    for (unsigned k = 1; fault_is_due(calls, k, fault); k++) {
        const size_t open_before = files_open();
        const enum columba_error error = created(0, plainly);
        node_destroy(held.nodes[0]);
        held.nodes[0] = NULL;
        const char *call = fault_end();
        if (call == NULL) {
            assert_int_equal(error, COLUMBA_OK);
        } else if (error == COLUMBA_OK) {
            fail_msg("%s failed (%u), and nobody was told", call, k);
        } else {
            failure_keep(error);
        }
        assert_int_equal(files_open(), open_before);
        assert_true(tree_remove(at("node0")));
    }
}

static void a_start_that_fails_anywhere_says_why_and_leaves_nothing_open(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, printed("audit_log: %s", at("node0.audit")));
    start(0); /* what libuv opens once for the process */
    stop(0);
    assert_true(tree_remove(at("node0")));
    start_sweep("open pwrite ftruncate rename get", EIO);
    start_sweep("mkdir", EROFS);
    start_sweep("pthread_create batch_create", ENOMEM);
    assert_like(failures,
                "CONFIGURATION: audit_log /node0.audit: Input/output error\n"
                "IO: data directory /node0: cannot open /node0/lock: Input/output error\n"
                "IO: data directory /node0: cannot write /node0/lock: Input/output error\n"
                "IO: data directory /node0: cannot write node.json: Input/output error\n"
                "IO: /node0: cannot read the stored message ids: an input or output "
                "operation failed. Acknowledged writes are missing*\n"
                "*" /* the folders above */
                "IO: data directory /node0: cannot create /node0: Read-only file system\n"
                "IO: data directory /node0: cannot create /node0/store: Read-only file system\n"
                "NO_MEMORY: out of memory\n");
    for (unsigned k = 1; k <= 2; k++) { /* the audit log, and the lock */
        fault_set("open", k, FAULT_DESCRIPTOR_0);
        start(0);
        command("hints pause");
        stop(0);
        fault_end();
        assert_like(file_text("node0.audit"), "*pause*");
        unlink(at("node0.audit"));
    }
    config_of(0)->audit_log = "";
    config_of(0)->data_directory = "/dev/null/node0";
    const size_t open_before = files_open();
    assert_int_equal(created(0, plainly), ERR_IO);
    assert_int_equal(files_open(), open_before);
}

static void a_store_stays_open_only_for_a_node_that_goes_on_with_it_as_it_is(void **state)
{
    (void)state;
    static struct node node;
    struct engine engine;
    bool *const reasons[] = {&node.is_stopped, &node.has_failed, &node.mending.is_due};
    node = (struct node){.mode = NODE_STOPPING, .engine = &engine};
    assert_false(node_goes_on(&node));
    assert_null(node_engine_leave(&node));
    node.ring.is_due = true;
    for (size_t i = 0; i < LENGTH_OF(reasons); i++) {
        *reasons[i] = true;
        assert_int_equal(node_goes_on(&node), i >= 2);
        assert_null(node_engine_leave(&node));
        *reasons[i] = false;
    }
    node.directory.is_volatile = true; /* opened anew, it would be empty */
    assert_ptr_equal(node_engine_leave(&node), &engine);
    assert_null(node.engine);
}

static void a_port_that_cannot_be_had_is_named(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    const int other = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[0].port);
    assert_int_equal(listen(other, 1), 0);
    assert_int_equal(created(0, plainly), ERR_IN_USE);
    assert_like(text,
                printed("cannot listen on 127.0.0.1:%u: * in use: is another node running there?",
                        cluster.nodes[0].port));
    close(other);
    union address_socket own;
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);
    address_to_socket(&config_of(0)->listen_address, &own);
    assert_int_equal(bind(udp, &own.any, sizeof own.ipv4), 0);
    assert_int_equal(created(0, plainly), ERR_IN_USE);
    assert_string_equal(text, printed("cannot listen on 127.0.0.1:%u (UDP): address already in use",
                                      cluster.nodes[0].port));
    close(udp);
    assert_true(address_parse("[fe80::1]:7411", &config_of(0)->listen_address)); /* on no link */
    assert_int_equal(created(0, plainly), ERR_IO);
    assert_like(text, "cannot listen on ?fe80::1?:7411: *[a-z]");
}

static void open_files_that_are_too_few_are_told_with_what_would_do(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "limits: {connections_max: 100}");
    const uint64_t limit = open_files_raise();
    uint64_t *of_engine = &config_of(0)->engine_open_files_max;
    *of_engine = limit;
    assert_int_equal(created(0, plainly), ERR_CONFIGURATION);
    assert_like(text, "the limit of open files is *, and * are needed before the first client *");
    assert_like(text, "* for 100 connections *");
    const uint64_t others = strtoull(strstr(text, ", and ") + 6, NULL, 10) - limit;
    /* To and from the one node, of administrators, and of who has not greeted yet. */
    assert_int_equal(others, OPEN_FILES_OTHER + 1 + INTAKE_CONNECTIONS_OF_NODE +
                                 INTAKE_ADMINISTRATION_CONNECTIONS + INTAKE_GREETINGS_SPARE);
    *of_engine = limit - others - OPEN_FILES_CONNECTIONS_MIN + 1;
    assert_int_equal(created(0, plainly), ERR_CONFIGURATION);
    --*of_engine;
    assert_int_equal(start(0)->intake.limits.sides[INTAKE_CLIENTS].connections,
                     OPEN_FILES_CONNECTIONS_MIN);
    assert_int_equal(number_at(command("info"), "open_files_max"), limit);
    assert_int_equal(logged(printed("too low for 100 connections *; only %u will be accepted*",
                                    OPEN_FILES_CONNECTIONS_MIN)),
                     1);
    stop(0);
    *of_engine = limit - others - 100;
    start(0);
    assert_int_equal(logged("open_files: *"), 1);
}

static void replicas_that_are_not_what_one_may_think_are_told(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "");
    config_of(0)->factors[0].factor = 1;
    config_of(1)->factors[0].factor = 3;
    for (unsigned i = 0; i < 2; i++) {
        assert_true(core_config_of(start(i)->core)->compares_clocks);
        assert_int_equal(logged("WARN*replication: *"), i + 1);
        stop(i);
    }
}

static void a_configuration_that_the_ring_overrules_is_told(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    start(0);
    keyspace_add();
    stop(0);
    config_of(0)->has_replication = true;
    config_of(0)->factors[0].factor = 2;
    start(0);
    assert_int_equal(logged("keeps 1 replicas in the agreed topology; the configured 2 *"), 1);
}

static void want_of_memory_is_named(void **state)
{
    (void)state;
    static struct config_problem problem;
    const char *lack = printed("*%s", error_text(ERR_NO_MEMORY));
    struct config config = {.engine = ENGINE_MEMORY};
    struct engine *engine = NULL;
    for (unsigned k = 1; fault_is_due(MEMORY_CALLS, k, ENOMEM); k++) {
        const enum columba_error error = storage_open(&config, "", &engine, text);
        assert_int_equal(error, fault_end() == NULL ? COLUMBA_OK : ERR_NO_MEMORY);
        assert_like(text, lack);
    }
    engine->table->close(engine);
    static const char *const firsts[] = {"num_tokens: 1", "nodes: [a]",
                                         "keyspace: {replication: {a: 1}}"};
    for (size_t i = 0; i < LENGTH_OF(firsts); i++) {
        fault_set(MEMORY_CALLS, 1, ENOMEM);
        assert_int_equal(config_parse(&config, "c", slice_of_text(firsts[i]), &problem),
                         ERR_NO_MEMORY);
        assert_like(problem.text, lack);
    }
    fault_set(MEMORY_CALLS, 1, ENOMEM);
    assert_int_equal(config_load(&config, "file", &problem), ERR_NO_MEMORY);
    assert_like(problem.text, printed("file: %s", lack));
}

/* ---- data that are lost ---- */

static void another_nodes_new_directory_is_told_whether_it_is_taken_or_not(void **state)
{
    (void)state;
    const char *why = NULL;
    char id[ID_TEXT_BYTES];
    configure(2, ENGINE_MEMORY, "");
    struct node *node = start(0);
    const uint16_t other = node->self == 0;
    struct data_identity told = {.id = shell_directory_id("node1", 0)};
    assert_int_equal(admission_check(node, other, &told, 1, &why), COLUMBA_OK);
    told.id = shell_directory_id("node1", 1);
    assert_int_equal(admission_check(node, other, &told, 1, &why), ERR_WIPED);
    assert_int_equal(logged("peer_wiped: node1 is excluded from quorums: its data directory *"), 1);
    assert_int_equal(logged("peer_replaced*"), 0);
    told.accepts_loss = true;
    assert_int_equal(admission_check(node, other, &told, 1, &why), COLUMBA_OK);
    assert_int_equal(logged("peer_replaced: node1 has replaced its lost data directory*"), 1);
    id_to_text(&told.id, id);
    assert_string_equal(shown_at(command("directories"), "directories/0/directory_id"), id);
    assert_int_equal(json_array_size(member_at(report, "directories")), 1);
    id_to_text(&node->topology->nodes[other].host_id, id);
    assert_like(shown_at(report, "directories"),
                printed("({directory_id:*,host_id:%s,made_ms:%llu,name:node1})", id,
                        (unsigned long long)message_id_unix_ms(&told.id)));
}

static void a_directory_that_is_not_the_one_it_had_is_refused_until_that_is_accepted(void **state)
{
    (void)state;
    const struct node_options accepting = {.accepts_data_loss = true};
    struct shell_node *witness = &cluster.nodes[1];
    held_end();
    configure(2, ENGINE_ROCKSDB, "");
    shell_node_start(witness);
    start(0);
    stop(0);
    assert_int_equal(rename(at("node0"), at("first")), 0);
    assert_int_equal(created(0, plainly), ERR_WIPED);
    assert_like(text, "node1 rejects this node: data directory */node0 is not the one that node "
                      "node0 had, *. Restore the original directory*");
    assert_int_equal(logged("WARN*data_loss*"), 0);
    start_with(0, accepting);
    assert_int_equal(logged("/node0 replaces a lost data directory*"), 1);
    stop(0);
    start(0);
    stop(0);
    assert_int_equal(logged("accept_data_loss: *"), 1);

    assert_true(tree_remove(at("node0")));
    assert_int_equal(rename(at("first"), at("node0")), 0);
    assert_int_equal(created(0, accepting), COLUMBA_OK);
    assert_int_equal(logged("--accept-data-loss: */node0 is not empty. *"), 1);
    assert_int_equal(node_run(held.nodes[0]), ERR_IO);
    assert_int_equal(
        logged(printed("ERROR*wiped: node1 rejects this node: *Do not empty it. `columbactl "
                       "--contact 127.0.0.1:%u directories` *`columbactl forgetdirectory node0`*",
                       witness->port)),
        1);
}

static void a_node_that_is_stopped_while_it_asks_the_others_does_not_start(void **state)
{
    (void)state;
    held_end();
    configure(2, ENGINE_MEMORY, "");
    const int silent = shell_socket_bound(INADDR_LOOPBACK, cluster.nodes[1].port);
    assert_int_equal(listen(silent, 1), 0);
    assert_int_equal(fcntl(silent, F_SETOWN, getpid()), 0);
    assert_int_equal(fcntl(silent, F_SETSIG, SIGTERM), 0); /* as soon as it is called */
    assert_int_equal(fcntl(silent, F_SETFL, O_ASYNC), 0);
    assert_int_equal(created(0, (struct node_options){.handles_signals = true}), ERR_CANCELLED);
    assert_int_equal(fcntl(silent, F_SETFL, 0), 0);
    close(silent);
    assert_string_equal(text, "stopped before it was ready");
    assert_string_equal(noted(0, "is_admitted"), "false");
}

static void rebuilt_wait(void)
{
    for (unsigned ms = 0; held.nodes[0]->directory.is_rebuilding; ms += 25) {
        assert_true(ms < 600000);
        held_leap(25);
        usleep(200);
    }
}

static void a_rebuild_outlasts_a_start_and_ends_when_all_is_there(void **state)
{
    (void)state;
    configure(2, ENGINE_ROCKSDB, "num_tokens: 1");
    start(1);
    stop(1);
    start_with(0, (struct node_options){.rebuilds = true});
    stop(0);
    const uint64_t rate = config_of(0)->repair_bytes_per_s;
    config_of(0)->repair_bytes_per_s = 0;
    assert_int_equal(created(0, plainly), ERR_CONFIGURATION);
    assert_like(text, "*/node0 must be rebuilt from the other nodes, but repair_rate is 0*");
    config_of(0)->repair_bytes_per_s = rate;
    assert_true(core_is_rebuilding(start(0)->core));
    assert_int_equal(logged("/node0 from the other nodes; *"), 2);
    config_of(1)->repair_bytes_per_s = 0; /* of one that is whole, that is its own matter */
    start(1);
    rebuilt_wait();
    assert_int_equal(logged("rebuilt: rebuild finished*"), 1);
    assert_int_equal(logged("WARN*rebuilt: *"), 0);
    assert_string_equal(noted(0, "is_rebuilding"), "false");
    UNTIL(is_seen(1, 0) && !gossiper_is_rebuilding(held.nodes[1], held.nodes[0]->self));

    stop(0);
    start_with(0, (struct node_options){.rebuilds = true});
    folder_put("node0/node.json.new");
    rebuilt_wait();
    assert_int_equal(logged("cannot write node.json: *; the next start will repeat the rebuild"),
                     1);
}

/* ---- the disk ---- */

static void a_full_disk_is_told_once_and_so_is_room(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "");
    start_both();
    chat_begin();
    for (unsigned round = 0; round < 2; round++) {
        held.is_full = round == 0;
        held_pass(3 * DISK_LOOK_MS);
        assert_int_equal(logged("ERROR*disk_full: disk full: */node0 has * MiB free*"), 1);
        assert_int_equal(logged("the disk of */node0 has free space again*"), round);
        assert_int_equal(number_at(command("info"), "shell/disk_full"), held.is_full);
        command("status");
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(json_is_true(member_at(report, printed("nodes/%u/disk_full", i))),
                             held.is_full);
        }
        assert_int_equal(message_send("is there room?") == COLUMBA_OK, !held.is_full);
    }
}

static void the_room_is_looked_at_whenever_much_was_written(void **state)
{
    (void)state;
    static char body[32 * KIB];
    memset(body, 'x', sizeof body - 1);
    configure(1, ENGINE_MEMORY, "");
    struct node *node = start(0);
    held.room_looks = 0;
    for (unsigned looks = 0; looks < 2; looks++) {
        disk_written(node, DISK_LOOK_BYTES - (looks == 0 ? node->disk.taken_bytes : 0) - 1);
        assert_int_equal(held.room_looks, looks);
        disk_written(node, 1);
        assert_int_equal(held.room_looks, looks + 1);
    }
    chat_begin();
    held.stops_commits = true;
    const uint64_t received = node->counters.frames_received, ms = node_now_ms(node);
    const unsigned looks = held.room_looks, count = 3 * DISK_LOOK_BYTES / 2 / sizeof body;
    for (unsigned i = 1; i <= count; i++) {
        static uint8_t content[sizeof body + KIB];
        const struct message send = shell_send_make("chat", "alice", body, content);
        shell_client_send(connected(), &send, i);
        UNTIL(node->counters.frames_received == received + i);
    }
    held.stops_commits = false;
    for (unsigned i = 0; i < count; i++) {
        struct message answer;
        assert_true(shell_client_receive(connected(), &answer, NULL));
        assert_int_equal(answer.status.error, COLUMBA_OK);
    }
    const uint64_t by_time = (node_now_ms(node) - ms) / DISK_LOOK_MS + 1;
    assert_in_range(held.room_looks - looks, 1, 6 + by_time);
}

static void damage_is_told_at_once_and_then_once_a_minute(void **state)
{
    (void)state;
    configure(1, ENGINE_ROCKSDB, "");
    start(0);
    held.damage = (struct engine_damage){.count = 2, .text = "block 7"};
    held_leap(DISK_LOOK_MS);
    assert_int_equal(logged("(detected 2 times since the start, 2 of them new): block 7*"), 1);
    held.damage.count = 5;
    held.damage.kept_logs_lost = 3;
    held_leap(DISK_DAMAGE_TOLD_MS - DISK_LOOK_MS);
    assert_int_equal(logged("damaged_data: *"), 1);
    held.damage.kept_logs_lost = 4;
    held_leap(DISK_LOOK_MS);
    assert_int_equal(logged("(detected 5 times since the start, 3 of them new)*"), 1);
    held_leap(2 * DISK_DAMAGE_TOLD_MS);
    assert_int_equal(logged("damaged_data: *"), 2);
    assert_int_equal(logged("damaged_journal: *"), 2);
    assert_int_equal(logged("with all older ones (3 files)*"), 1);
    assert_int_equal(logged("with all older ones (1 files)*"), 1);
    assert_int_equal(number_at(command("info"), "shell/damage"), 5); /* nobody else has its data */
    fault_free_bytes = 7000LL * MIB;
    held.is_full = true;
    held_leap(DISK_LOOK_MS);
    assert_int_equal(logged("disk_full: disk full: */node0 has 7000 MiB free*"), 1);
}

static void only_a_commit_that_fails_for_damage_is_mended_and_only_beside_others(void **state)
{
    (void)state;
    static const struct {
        enum columba_error error;
        uint64_t repair_bytes_per_s;
        bool mends;
    } cases[] = {{ERR_CORRUPT, MIB, true}, {ERR_IO, MIB, false}, {ERR_CORRUPT, 0, false}};
    configure(2, ENGINE_ROCKSDB, "");
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        config_of(0)->repair_bytes_per_s = cases[i].repair_bytes_per_s;
        held.commit_error = COLUMBA_OK;
        struct node *node = start(0);
        connected();
        log_forget();
        held.commit_error = cases[i].error;
        shell_client_send(
            &client,
            &(struct message){.type = MESSAGE_ADMIN, .admin = {.command = slice_of_text("flush")}},
            1);
        UNTIL(has_ended(0));
        assert_int_equal(node_needs_mending(node), cases[i].mends);
        assert_int_equal(logged("writes are impossible until it is recovered*"), cases[i].mends);
        assert_int_equal(logged("The node stops, because a retry could hide a lost write; "
                                "acknowledged writes are safe*"),
                         !cases[i].mends);
        assert_int_equal(
            logged(printed("writing to */node0/store failed: %s. *", error_text(cases[i].error))),
            !cases[i].mends);
        assert_int_equal(node_run(node), cases[i].mends ? COLUMBA_OK : ERR_IO);
        assert_int_equal(logged("stopped: stopped"), cases[i].mends);
        stop(0);
    }
}

static void a_damaged_node_stops_in_its_turn_when_there_is_room_and_the_others_are_up(void **state)
{
    (void)state;
    configure(2, ENGINE_ROCKSDB, "num_tokens: 1");
    config_of(1)->engine = ENGINE_MEMORY;
    config_of(0)->probe_interval_ms = config_of(1)->probe_interval_ms = 500;
    start_both();
    struct node *node = held.nodes[0];
    held.damage.count = 1;
    fault_free_bytes = 0;
    held_pass((node->self + 1u) * MENDING_TURN_MS - 100);
    assert_int_equal(logged("mending*"), 0);
    held_pass(4 * NODE_SWEEP_MAX_MS);
    assert_int_equal(logged("mending_waits: */store is corrupt, and recovery needs * MiB*"), 1);
    stop(1);
    fault_free_bytes = -1;
    held_pass(2 * NODE_SWEEP_MAX_MS);
    assert_false(node_needs_mending(node));
    start(1);
    meet();
    held_pass(NODE_SWEEP_MAX_MS);
    assert_true(node_needs_mending(node));
    UNTIL(has_ended(0));
    assert_int_equal(logged("mending: data corruption in */node0/store: stopping to salvage*"), 1);
    assert_int_equal(logged("mending_waits: *"), 1);
}

static void room_make(void)
{
    assert_int_equal(logged("mending_waits: *"), 1);
    fault_free_bytes = -1;
}

static void a_store_is_written_anew_with_all_that_can_be_read(void **state)
{
    (void)state;
    configure(2, ENGINE_ROCKSDB, "");
    config_of(1)->engine = ENGINE_MEMORY;
    start_both();
    chat_begin();
    stop(0);
    const uint64_t bound_ms = core_config_of(start(0)->core)->ids_bound_ms;
    stop(0);
    held_leap(1234);
    const char *identity = strdup(file_text("node0/store/IDENTITY"));
    file_put("node0/" DIRECTORY_BACKUP "/CURRENT", ""); /* they keep the damaged tables */
    file_put("node0/" DIRECTORY_VERIFIED "/CURRENT", "");
    fault_set("renameat2", 1, EIO);
    assert_int_equal(created(0, (struct node_options){.mends = true}), ERR_IO);
    assert_like(text, "cannot rename */node0/mended to */node0/store: Input/output error");
    assert_string_equal(file_text("node0/store/IDENTITY"), identity);
    assert_string_equal(names_in("node0"), "corruption lock node.json progress.json store ");

    log_forget();
    fault_free_bytes = 0;
    held.slept = room_make;
    struct node *node = start_with(0, (struct node_options){.mends = true});
    assert_string_not_equal(file_text("node0/store/IDENTITY"), identity);
    free((char *)(uintptr_t)identity);
    assert_false(is_there("node0/mended"));
    assert_int_equal(logged("ERROR*damaged_data: */node0/store is corrupt*"), 1);
    assert_int_equal(logged("mended: [1-9]* rows were salvaged into a new store; 0 corrupt *"), 1);
    assert_int_equal(core_config_of(node->core)->ids_bound_ms, bound_ms);
    assert_string_equal(noted(0, "is_rebuilding"), "true");
}

static void what_a_start_needs_is_made_anew_if_it_has_rotted(void **state)
{
    (void)state;
    configure(2, ENGINE_ROCKSDB, "");
    start(0);
    stop(0);
    rot("node0/store/*.sst", 10);
    config_of(0)->repair_bytes_per_s = 0;
    assert_int_equal(created(0, plainly), ERR_CORRUPT);
    assert_int_equal(logged("mended: *"), 0);
    config_of(0)->repair_bytes_per_s = MIB;
    const struct core_config *config = core_config_of(start(0)->core);
    assert_int_equal(logged("/node0/store: cannot read the data needed to start"), 1);
    assert_true(logged("could not be salvaged: *") > 0);
    assert_true(config->is_rebuilding);
    assert_in_range(config->ids_bound_ms - wall_clock_ms(), CLOCK_AHEAD_MAX_MS, 60000);
    stop(0);
    assert_true(tree_remove(at("node0/store"))); /* that is no rot: somebody has to look */
    assert_int_equal(created(0, plainly), ERR_CORRUPT);
    assert_like(text, "*its store has been emptied*");
}

static void a_long_configuration_is_read_whole_or_says_that_memory_was_lacking(void **state)
{
    (void)state;
    static char yaml[64 * KIB];
    struct config_problem problem;
    struct config config;
    int used = sprintf(yaml, "node_name: %064d\ndata_directory: d\nnodes:\n", 1);
    for (int i = 1; i <= 200; i++) {
        used +=
            sprintf(yaml + used, "- {name: %064d, rack: %064d, address: 127.0.0.%d}\n", i, i, i);
    }
    for (unsigned i = 0; i < 2; i++) {
        used +=
            sprintf(yaml + used, "%s: %04096d\n", i == 0 ? "push_command" : "data_key_command", 1);
    }
    for (unsigned k = 1; fault_is_due(MEMORY_CALLS, k, ENOMEM); k++) {
        const enum columba_error error = config_parse(&config, "c", slice_of_text(yaml), &problem);
        assert_int_equal(error, fault_end() == NULL ? COLUMBA_OK : ERR_NO_MEMORY);
    }
    config_clear(&config);
}

static void a_node_is_refused_once_however_many_refuse_it(void **state)
{
    (void)state;
    configure(2, ENGINE_MEMORY, "");
    struct node *node = start(0);
    admission_refused(node, !node->self);
    admission_refused(node, node->self);
    assert_true(logged("ERROR wiped: node1 *") == 1 && node->wiped_says == !node->self);
    drain_stop(node); /* it has ended already */
    UNTIL(has_ended(0));
}

int test_shell_node_audit(void);
int test_shell_node_connections(void);
int test_shell_node_crowd(void);
int test_shell_node_passports(void);
int test_shell_node_peers(void);
int test_shell_node_disk(void);
int test_shell_node_fairness(void);
int test_shell_node_pushes(void);
int test_shell_node_streams(void);
int test_shell_node_tasks(void);
int test_shell_node_turns(void);

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_start_is_told_and_goes_on_from_the_one_before),
        TEST(each_of_two_signals_stops_it_in_order),
        TEST(a_start_that_fails_anywhere_says_why_and_leaves_nothing_open),
        TEST(a_store_stays_open_only_for_a_node_that_goes_on_with_it_as_it_is),
        TEST(a_port_that_cannot_be_had_is_named),
        TEST(open_files_that_are_too_few_are_told_with_what_would_do),
        TEST(replicas_that_are_not_what_one_may_think_are_told),
        TEST(a_configuration_that_the_ring_overrules_is_told),
        TEST(want_of_memory_is_named),
        TEST(another_nodes_new_directory_is_told_whether_it_is_taken_or_not),
        TEST(a_directory_that_is_not_the_one_it_had_is_refused_until_that_is_accepted),
        TEST(a_node_that_is_stopped_while_it_asks_the_others_does_not_start),
        TEST(a_rebuild_outlasts_a_start_and_ends_when_all_is_there),
        TEST(a_full_disk_is_told_once_and_so_is_room),
        TEST(the_room_is_looked_at_whenever_much_was_written),
        TEST(damage_is_told_at_once_and_then_once_a_minute),
        TEST(only_a_commit_that_fails_for_damage_is_mended_and_only_beside_others),
        TEST(a_damaged_node_stops_in_its_turn_when_there_is_room_and_the_others_are_up),
        TEST(a_store_is_written_anew_with_all_that_can_be_read),
        TEST(what_a_start_needs_is_made_anew_if_it_has_rotted),
        TEST(a_long_configuration_is_read_whole_or_says_that_memory_was_lacking),
        TEST(a_node_is_refused_once_however_many_refuse_it),
    };
    setenv("no_proxy", "*", 1);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL) + test_shell_node_disk() +
                       test_shell_node_fairness();
    return failed + test_shell_node_audit() + test_shell_node_connections() +
           test_shell_node_pushes() + test_shell_node_streams() + test_shell_node_tasks() +
           test_shell_node_passports() + test_shell_node_peers() + test_shell_node_turns() +
           test_shell_node_crowd();
}
