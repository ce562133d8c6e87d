/* What holds for each kind of peers' requests. */
#include "solo.h"

#include "node/core/state.h"
#include "proto/happening.h"
#include "ring/placement.h"

enum {
    WRITE,
    REPAIR,
    FANOUT,
    PREPARE,
    ACCEPT,
    COLLECT,
    READ,
    READ_ALL,
    LOOK,
    LOG,
    LOGS,
    COMPARE,
    KINDS
};

/* Of a partition that is this node's, or is not. */
static const struct message *request_of(unsigned kind, bool is_here, uint64_t version)
{
    const struct id club = id_placed(PARTITION_CONVERSATION, is_here, 0);
    const struct id user = id_placed(PARTITION_USER, is_here, 0),
                    hello = id_at(solo.unix_ms, "ann");
    const struct id named = id_placed(PARTITION_REGISTER, is_here, 0);
    const uint64_t token = token_of_partition(PARTITION_USER, &user);
    struct message all[KINDS] = {
        [WRITE] = *message_write_of(club, hello, "hello"),
        [FANOUT] = *fanout_of(user, HAPPENED_MESSAGE, club, hello),
        [LOOK] =
            *MESSAGE(BALLOT, .ballot = {version, PARTITION_REGISTER, named, .step = BALLOT_READ}),
        [COLLECT] = *MESSAGE(COLLECT, .collect = {version, club, id_bytes(hello), .unix_ms = 1,
                                                  .table = TABLE_MESSAGE}),
        [READ] = *MESSAGE(READ, .read = {version, PARTITION_USER, user, TABLE_INBOX,
                                         .limit_rows = 1, .limit_bytes = 1}),
        [LOG] = *MESSAGE(LOG_READ, .log_read = {version, .user = user}),
        [LOGS] = *MESSAGE(LOGS_READ, .logs_read = {version, token, token, .lost = 1}),
        [COMPARE] = *MESSAGE(
            COMPARE, .compare = {version, u64_bytes(token), u64_bytes(token + 1), .hash_key = 1}),
    };
    all[WRITE].write.topology_version = all[FANOUT].fanout.topology_version = version;
    all[REPAIR] = all[WRITE];
    all[REPAIR].write.is_repair = true;
    all[PREPARE] = all[LOOK];
    all[PREPARE].ballot.step = BALLOT_PREPARE;
    all[PREPARE].ballot.number = 5;
    all[ACCEPT] = all[PREPARE];
    all[ACCEPT].ballot.step = BALLOT_ACCEPT;
    all[ACCEPT].ballot.state = TEXT("one");
    all[READ_ALL] = all[READ];
    all[READ_ALL].read.flags = READ_FROM_ALL;
    return message_kept(&all[kind]);
}

static void half_start(void)
{
    solo_reopen(2, 1);
    solo_start();
}

static void a_replica_serves_its_own_rows_by_the_rings_that_it_knows(void **state)
{
    (void)state;
    half_start();
    const uint64_t version = solo.topology->version;
    for (unsigned kind = 0; kind < KINDS; kind++) {
        core_versions_set(solo.core, version, version);
        assert_peer_asked(request_of(kind, true, version), COLUMBA_OK);
        assert_peer_asked(request_of(kind, false, version), ERR_NOT_A_REPLICA);
        assert_peer_asked(request_of(kind, true, version - 1), ERR_STALE_TOPOLOGY);
        assert_peer_asked(request_of(kind, true, version + 1), ERR_STALE_TOPOLOGY);
        /* What nobody waits for waits until both go by the same one. */
        const bool can_wait = kind == COLLECT || kind == LOGS || kind == COMPARE;
        core_versions_set(solo.core, version - 1, version + 1);
        for (uint64_t other = version - 1; other <= version + 1; other += 2) {
            assert_peer_asked(request_of(kind, true, other),
                              can_wait ? ERR_STALE_TOPOLOGY : COLUMBA_OK);
            assert_peer_asked(request_of(kind, false, other), ERR_STALE_TOPOLOGY);
        }
    }
    const uint64_t end = placement_range_at(solo.topology, 1).up_to;
    assert_peer_asked(MESSAGE(LOGS_READ, .logs_read = {.first = 1, .last = end, .lost = 1}),
                      COLUMBA_OK);
    assert_peer_asked(MESSAGE(LOGS_READ, .logs_read = {.first = 1, .last = end + 1, .lost = 1}),
                      ERR_NOT_A_REPLICA);
}

#define OF(kind) (1u << (kind))
#define WRITING (OF(WRITE) | OF(REPAIR) | OF(FANOUT) | OF(PREPARE) | OF(ACCEPT))

/* These kinds are refused so, and all others served. */
static void assert_refused(unsigned kinds, enum columba_error error)
{
    for (unsigned kind = 0; kind < KINDS; kind++) {
        assert_peer_asked(request_of(kind, true, 0), (kinds & OF(kind)) != 0 ? error : COLUMBA_OK);
    }
}

static void a_replica_in_trouble_refuses_what_it_cannot_stand_for_and_no_more(void **state)
{
    (void)state;
    half_start();
    assert_refused(0, COLUMBA_OK);
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = true});
    assert_refused(WRITING, ERR_DISK_FULL);
    solo_step(&(struct event){.type = EVENT_DISK});
    solo_step(&(struct event){.type = EVENT_CLOCK});
    assert_refused(0, COLUMBA_OK); /* to be a replica takes no clock */
    solo_operations_fill();
    assert_refused(OF(COLLECT) | OF(LOGS) | OF(COMPARE), ERR_OVERLOADED);
    solo_operations_free();

    half_start();
    assert_peer_asked(request_of(LOGS, true, 0), COLUMBA_OK);
    solo_batch_fill();
    assert_refused(WRITING | OF(COLLECT), ERR_OVERLOADED);

    half_start();
    assert_peer_asked(request_of(LOGS, true, 0), COLUMBA_OK);
    solo.commits_fail = true;
    assert_peer_asked(request_of(PREPARE, true, 0), ERR_SHUTTING_DOWN);
    assert_refused(WRITING | OF(LOOK) | OF(COLLECT), ERR_SHUTTING_DOWN);

    half_start();
    solo.core->is_rebuilding = true;
    assert_refused(OF(WRITE) | OF(PREPARE) | OF(ACCEPT) | OF(LOOK) | OF(READ) | OF(LOG),
                   ERR_UNAVAILABLE);
    assert_true(peer_asks(request_of(LOGS, true, 0))->logs.is_rebuilding);
    assert_true(peer_asks(request_of(COMPARE, true, 0))->compared.is_rebuilding);
}

static void without_any_operation_left_a_replica_refuses_what_takes_a_read(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL),
                    hello = send_text(club, "ann", "hello");
    const struct cell city = {.column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city")};
    struct op *ops[8];
    unsigned count = 0;
    solo.config.operations_max = COUNT_OF(ops);
    solo_start();
    solo_step(&(struct event){.type = EVENT_TICK});
    while (count < COUNT_OF(ops)) {
        assert_non_null(ops[count++] = op_begin(solo.core));
    }
    struct message *write =
        message_write_of(club, id_at(solo.unix_ms + 15 * SECOND_MS, "ann"), "new");
    write->write.membership_version = UINT64_MAX;
    assert_peer_asked(write, ERR_OVERLOADED);
    assert_peer_asked(message_write_of(club, hello, "hello"), ERR_OVERLOADED);
    assert_peer_asked(write_of(PARTITION_WIDE, club, packed_of(TABLE_WIDE, TEXT("a"), city)),
                      ERR_OVERLOADED);
    for (unsigned kind = PREPARE; kind < KINDS; kind++) {
        assert_peer_asked(request_of(kind, true, 0), ERR_OVERLOADED);
    }
    /* What is durable is not refused, though it is not handed on, nor the version looked up. */
    write->write.membership_version = 0;
    write->write.has_outbox = true;
    write->write.relay = &club;
    write->write.relay_count = 1;
    const struct message_written *written = &peer_asks(write)->written;
    assert_int_equal(written->error, COLUMBA_OK);
    assert_int_equal(written->membership_version, MEMBERSHIP_VERSION_UNREAD);
    while (count > 0) {
        op_end(solo.core, ops[--count]);
    }
}

static void a_question_that_can_be_none_is_refused(void **state)
{
    (void)state;
    const struct slice long_key = letters(KEY_MAX_BYTES + 1), id = letters(ID_BYTES);
    const struct slice first = u64_bytes(1), end = u64_bytes(UINT64_C(1) << 60);
#define ONE_ROW .limit_rows = 1, .limit_bytes = 1
#define OF_KIND(kind, ...) MESSAGE(READ, .read = {.partition_kind = kind, __VA_ARGS__})
#define ROWS(...) OF_KIND(PARTITION_CONVERSATION, __VA_ARGS__)
#define PAGE(...) ROWS(.table = TABLE_MESSAGE, ONE_ROW, __VA_ARGS__)
#define INBOX(...) OF_KIND(PARTITION_USER, .table = TABLE_INBOX, ONE_ROW, __VA_ARGS__)
#define VOTE(...) MESSAGE(BALLOT, .ballot = {.partition_kind = PARTITION_REGISTER, __VA_ARGS__})
    const struct slice too_many = letters((COLLECT_MAX + 1) * ID_BYTES);
    const struct slice key = slice_of("\020sixteen letters.", 1 + ID_BYTES);
    const struct message *const requests[] = {
        ROWS(.limit_rows = 1, .limit_bytes = 1),
        ROWS(.table = TABLE_MESSAGE, .limit_rows = 1),
        ROWS(.table = TABLE_MESSAGE, .limit_bytes = 1),
        ROWS(.table = TABLE_MESSAGE, .limit_rows = PAGE_MAX_ROWS + 1, .limit_bytes = 1),
        ROWS(.table = TABLE_MESSAGE, .limit_rows = 1, .limit_bytes = PAGE_MAX_BYTES + 1),
        ROWS(.table = 256 + TABLE_MESSAGE, .limit_rows = 1, .limit_bytes = 1),
        PAGE(.table_last = TABLE_MESSAGE - 1),
        PAGE(.begin = letters(KEY_CLUSTERING_MAX_BYTES + 1)),
        PAGE(.end = letters(KEY_CLUSTERING_MAX_BYTES + 1)),
        PAGE(.keys = id),
        PAGE(.passes = PASSES_DEAD + 1),
        PAGE(.passes = PASSES_DEAD, .table_last = TABLE_MESSAGE),
        PAGE(.passes = PASSES_DEAD, .keys = key),
        PAGE(.passes = PASSES_DEAD, .begin = letters(ID_BYTES - 1)),
        PAGE(.passes = PASSES_DEAD, .end = letters(ID_BYTES + 2)),
        INBOX(.flags = READ_BY_ACTIVITY | READ_BACKWARDS),
        INBOX(.flags = READ_BY_ACTIVITY, .table_last = TABLE_INBOX),
        INBOX(.flags = READ_BY_ACTIVITY, .begin = id),
        INBOX(.flags = READ_BY_ACTIVITY, .end = id),
        INBOX(.flags = READ_BY_ACTIVITY, .keys = key),
        INBOX(.flags = READ_BY_ACTIVITY, .list = 6),
        VOTE(.step = BALLOT_ACCEPT + 1, .number = 1, .state = id),
        VOTE(.step = BALLOT_PREPARE, .number = 1, .state = id),
        VOTE(.step = BALLOT_ACCEPT, .number = 1),
        VOTE(.step = BALLOT_ACCEPT, .state = id),
        VOTE(.step = BALLOT_ACCEPT, .number = 1, .state = letters(REGISTER_STATE_MAX_BYTES + 1)),
        MESSAGE(COLLECT, .collect = {.ids = id, .table = TABLE_MESSAGE}),
        MESSAGE(COLLECT, .collect = {.ids = id, .unix_ms = 1, .table = TABLE_MEMBER}),
        MESSAGE(COLLECT, .collect = {.ids = key, .unix_ms = 1, .table = TABLE_CHANGE}),
        MESSAGE(COLLECT, .collect = {.ids = too_many, .unix_ms = 1, .table = TABLE_MESSAGE}),
        MESSAGE(LOGS_READ, .logs_read = {.lost = 1, .after = id}),
        MESSAGE(COMPARE, .compare = {.begin = first, .end = end}),
        MESSAGE(COMPARE, .compare = {.begin = first, .end = long_key, .hash_key = 1}),
        MESSAGE(COMPARE, .compare = {0, first, end, .is_bounded = true, .bounds = TEXT("\1\1"),
                                     .hash_key = 1}),
    };
    const unsigned reads = solo.reads;
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_peer_asked(requests[i], ERR_INVALID);
    }
    assert_int_equal(solo.reads, reads);
    assert_true(peer_asks(VOTE(.step = BALLOT_ACCEPT, .number = 1,
                               .state = letters(REGISTER_STATE_MAX_BYTES)))
                    ->vote.is_granted);
}

static void a_collection_takes_messages_that_are_over_by_its_time_and_no_others(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    static const uint32_t lives_s[] = {0, 1, 100, 1};
    struct id ids[COUNT_OF(lives_s)];
    for (size_t i = COUNT_OF(ids); i-- > 0;) {
        ids[i] =
            send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = lives_s[i]});
    }
    for (unsigned round = 1; round <= 2; round++) {
        assert_peer_asked(
            MESSAGE(COLLECT, .collect = {.conversation = club,
                                         .ids = slice_of(ids, sizeof ids),
                                         .unix_ms = solo.unix_ms + round * 60 * SECOND_MS,
                                         .table = TABLE_MESSAGE}),
            COLUMBA_OK);
        assert_int_equal(solo_counters().garbage, 1 + round);
        for (size_t i = 0; i < COUNT_OF(ids); i++) {
            const struct cell cell = stored_cell(PARTITION_CONVERSATION, club, TABLE_MESSAGE,
                                                 message_key(ids[i]), COLUMN_MESSAGE_CONTENT);
            assert_int_equal(cell.column != 0, lives_s[i] == 0 || lives_s[i] > round * 60);
        }
    }
}

static void what_came_of_a_write_that_was_handed_on_goes_to_who_asked(void **state)
{
    (void)state;
    solo_reopen(8, 8);
    solo_start();
    struct id hosts[6];
    for (uint16_t i = 0; i < COUNT_OF(hosts); i++) {
        hosts[i] = solo_host((uint16_t)(2 + i));
    }
    struct message *write = message_write_of(hosts[0], id_at(solo.unix_ms, "ann"), "hello");
    write->write.relay = hosts;
    write->write.relay_count = COUNT_OF(hosts);
    const uint64_t asked = solo_post(PEER, write), question = solo_sent(MESSAGE_WRITE)->request_id;
    /* Who says something else may have stored it all the same. */
    const struct {
        const struct message *answer;
        enum columba_error error;
    } cases[] = {{MESSAGE(WRITTEN, .written.membership_version = 7), COLUMBA_OK},
                 {MESSAGE(WRITTEN, .written.error = ERR_DISK_FULL), ERR_DISK_FULL},
                 {MESSAGE(STATUS, .status.error = ERR_OVERLOADED), ERR_OVERLOADED},
                 {MESSAGE(STATUS, .status.error = COLUMBA_OK), ERR_OUTCOME_UNKNOWN},
                 {MESSAGE(ROWS, .rows.error = ERR_IO), ERR_OUTCOME_UNKNOWN},
                 {MESSAGE(WRITTEN, .written.error = COLUMBA_OK), COLUMBA_OK}};
    for (uint16_t i = 0; i < COUNT_OF(cases); i++) {
        solo_step(&(struct event){.type = EVENT_ANSWER,
                                  .answer = {(uint16_t)(2 + i), question, cases[i].answer}});
        const struct said *said = solo_sent(MESSAGE_RELAYED);
        assert_int_equal(said->to, PEER);
        assert_int_equal(said->message.relayed.operation, asked);
        assert_id_equal(said->message.relayed.host, hosts[i]);
        assert_int_equal(said->message.relayed.error, cases[i].error);
        assert_int_equal(said->message.relayed.membership_version, i == 0 ? 7 : 0);
    }
    write->write.relay = &write->write.outbox_message; /* nobody's */
    write->write.relay_count = 1;
    assert_peer_asked(write, COLUMBA_OK);
    assert_int_equal(core_in_flight(solo.core), 0);
}

/* The refusals when its first allocation fails, its second, and so on: each once in a row. */
static void assert_without_memory(const struct message *request, const char *refusals)
{
    char told[128] = "";
    enum columba_error before = COLUMBA_OK, error = COLUMBA_OK;
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        solo_start();
        solo.failing_allocation = at;
        const uint64_t asked = solo_post(PEER, request);
        solo_play();
        error = solo_answer(asked) == NULL ? before : error_of(solo_answer(asked));
        if (error != before && error != COLUMBA_OK) {
            snprintf(told + strlen(told), sizeof told - strlen(told), "%s ", error_name(error));
            before = error;
        }
    }
    solo.failing_allocation = 0;
    assert_int_equal(error, COLUMBA_OK);
    assert_string_equal(told, refusals);
}

static void without_memory_what_cannot_be_begun_is_too_much_and_what_cannot_go_on_says_why(
    void **state)
{
    (void)state;
    const struct id ann = user_of("ann"), club = conversation_make("club", "ann", NULL),
                    hello = send_text(club, "ann", "hello");
    const struct cell city = {.column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city")};
    const struct message *requests[] = {
        message_write_of(club, hello, "hello"),
        write_of(PARTITION_WIDE, club, packed_of(TABLE_WIDE, TEXT("a"), city)),
        request_of(LOOK, true, 0),
        request_of(COLLECT, true, 0),
        MESSAGE(LOG_READ, .log_read.user = ann),
        PAGE(.partition = club, .flags = READ_DIGEST | READ_FOLD),
        PAGE(.partition = club, .keys = TEXT("\020sixteen letters.")),
        PAGE(.partition = club, .passes = PASSES_DEAD),
        INBOX(.partition = ann, .flags = READ_BY_ACTIVITY),
        request_of(LOGS, true, 0),
        request_of(COMPARE, true, 0)};
    solo_step(&(struct event){.type = EVENT_FOLD});
    solo_play();
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        const bool can_wait = requests[i]->type == MESSAGE_COLLECT ||
                              requests[i]->type == MESSAGE_LOGS_READ ||
                              requests[i]->type == MESSAGE_COMPARE;
        assert_without_memory(requests[i], can_wait ? "OVERLOADED " : "OVERLOADED NO_MEMORY ");
        solo_start();
        solo.reads_fail = true;
        solo.read_error = ERR_CORRUPT;
        assert_peer_asked(requests[i], ERR_CORRUPT);
        solo.reads_fail = false;
    }
}

static void whatever_allocation_fails_a_state_that_is_granted_is_kept_under_its_partitions_token(
    void **state)
{
    (void)state;
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        const struct id id = id_of_number(at);
        solo.failing_allocation = at;
        const uint64_t asked = solo_post(
            PEER,
            MESSAGE(BALLOT, .ballot = {0, PARTITION_USER, id, BALLOT_ACCEPT, 5, TEXT("one")}));
        solo_play();
        const bool is_refused = solo_answer(asked) != NULL && !solo_answer(asked)->vote.is_granted;
        assert_text(
            stored_cell(PARTITION_USER, id, TABLE_REGISTER, NOTHING, COLUMN_REGISTER_STATE).value,
            is_refused ? "" : "one");
    }
}

static void a_comparison_reaches_no_key_of_the_next_range(void **state)
{
    (void)state;
    half_start();
    struct writer end = writer_with(KIB);
    writer_u64(&end, placement_range_at(solo.topology, 1).up_to + 1);
    for (unsigned is_within = 0; is_within <= 1; is_within++) {
        assert_peer_asked(
            MESSAGE(COMPARE, .compare = {0, u64_bytes(1), writer_done(&end), .hash_key = 1}),
            is_within ? ERR_NOT_A_REPLICA : COLUMBA_OK);
        writer_u8(&end, 1);
    }
}

static void a_new_message_brings_no_reaction_and_a_change_may(void **state)
{
    (void)state;
    const struct cell reaction = {
        .column = COLUMN_MESSAGE_REACTION, .timestamp = 1, .subkey = letters(ID_BYTES)};
    struct message *write =
        write_of(PARTITION_CONVERSATION, user_of("club"),
                 packed_of(TABLE_MESSAGE, message_key(id_at(1, "ann")), reaction));
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_MESSAGE;
    assert_peer_asked(write, ERR_NOT_SUPPORTED);
    write->write.outbox_kind = HAPPENED_CHANGE;
    assert_peer_asked(write, COLUMBA_OK);
}

static void a_fragment_that_is_torn_or_whose_second_row_grows_too_much_leaves_nothing(void **state)
{
    (void)state;
    solo_reopen(REPLICAS_MAX, REPLICAS_MAX);
    solo_start();
    struct writer rows = writer_with(2 * WIDE_VALUE_MAX_BYTES);
    const struct cell city = {.column = COLUMN_WIDE_GREATEST,
                              .subkey = TEXT("city"),
                              .value = letters(WIDE_VALUE_MAX_BYTES)};
    writer_bytes(&rows, packed_of(TABLE_WIDE, TEXT("a"),
                                  (struct cell){.column = COLUMN_WIDE_DELETED, .timestamp = 1}));
    writer_bytes(&rows, packed_of(TABLE_WIDE, TEXT("b"), city));
    assert_peer_asked(write_of(PARTITION_WIDE, user_of("rows"), writer_done(&rows)), ERR_TOO_LARGE);
    rows.at--;
    assert_peer_asked(write_of(PARTITION_WIDE, user_of("rows"), writer_done(&rows)), ERR_MALFORMED);
    assert_int_equal(solo_counters().replica_writes, 0);
}

int test_solo_peers(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_replica_serves_its_own_rows_by_the_rings_that_it_knows),
        TEST(a_replica_in_trouble_refuses_what_it_cannot_stand_for_and_no_more),
        TEST(without_any_operation_left_a_replica_refuses_what_takes_a_read),
        TEST(a_question_that_can_be_none_is_refused),
        TEST(a_collection_takes_messages_that_are_over_by_its_time_and_no_others),
        TEST(what_came_of_a_write_that_was_handed_on_goes_to_who_asked),
        TEST(without_memory_what_cannot_be_begun_is_too_much_and_what_cannot_go_on_says_why),
        TEST(whatever_allocation_fails_a_state_that_is_granted_is_kept_under_its_partitions_token),
        TEST(a_comparison_reaches_no_key_of_the_next_range),
        TEST(a_new_message_brings_no_reaction_and_a_change_may),
        TEST(a_fragment_that_is_torn_or_whose_second_row_grows_too_much_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
