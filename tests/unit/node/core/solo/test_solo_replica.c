/* What a replica answers its peers: to writes, reads, ballots, comparisons and collections. */
#include "solo.h"

#include "node/core/coordinator/members/version_row.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"
#include "node/store/scan/summary.h"
#include "proto/happening.h"
#include "tests/unit/node/core/support/congestion.h"

#define CLUB conversation_of("club")
#define ROWS id_of_name(ID_WIDE, TEXT("rows"))
#define READ(...)                                                                                  \
    MESSAGE(READ, .read = {.limit_rows = PAGE_MAX_ROWS, .limit_bytes = PAGE_MAX_BYTES, __VA_ARGS__})

/* What was posted while reads were held. */
static enum columba_error error_after_reads(uint64_t asked)
{
    solo.holds_reads = false;
    solo_play();
    return error_of(solo_answer(asked));
}

/* ---- ballots ---- */

static struct message ballot_of(uint32_t step, uint64_t number, const char *value)
{
    return *MESSAGE(BALLOT, .ballot = {.partition_kind = PARTITION_REGISTER,
                                       .partition = ROWS,
                                       .step = step,
                                       .number = number,
                                       .state = TEXT(value)});
}

static const struct message_vote *vote_on(uint32_t step, uint64_t number, const char *value)
{
    const struct message ballot = ballot_of(step, number, value);
    return &peer_asks(&ballot)->vote;
}

static void a_ballot_is_promised_once_and_accepted_once(void **state)
{
    (void)state;
    assert_true(vote_on(BALLOT_PREPARE, 5, "")->is_granted);
    assert_false(vote_on(BALLOT_PREPARE, 5, "")->is_granted);
    assert_false(vote_on(BALLOT_ACCEPT, 4, "earlier")->is_granted);
    assert_true(vote_on(BALLOT_ACCEPT, 5, "one")->is_granted);
    assert_false(vote_on(BALLOT_ACCEPT, 5, "other")->is_granted);
    assert_text(vote_on(BALLOT_READ, 0, "")->state, "one");
    solo.failing_read = 1; /* what cannot be read is not taken to be empty */
    assert_int_equal(vote_on(BALLOT_ACCEPT, 4, "earlier")->error, ERR_IO);
}

static void a_state_from_another_replica_is_a_promise(void **state)
{
    (void)state;
    const struct cell cell = {.column = COLUMN_REGISTER_STATE, .timestamp = 9, .value = TEXT("s")};
    assert_peer_asked(write_of(PARTITION_REGISTER, ROWS, packed_of(TABLE_REGISTER, NOTHING, cell)),
                      COLUMBA_OK);
    const struct message_vote *vote = vote_on(BALLOT_PREPARE, 8, "");
    assert_false(vote->is_granted);
    assert_int_equal(vote->promised, 9);
}

static void what_is_no_ballot_is_refused(void **state)
{
    (void)state;
    assert_int_equal(vote_on(BALLOT_READ, 1, "")->error, ERR_INVALID);
    assert_int_equal(vote_on(BALLOT_READ, 0, "state")->error, ERR_INVALID);
    assert_int_equal(vote_on(BALLOT_PREPARE, 0, "")->error, ERR_INVALID);
    assert_int_equal(vote_on(BALLOT_PREPARE, BALLOT_END, "")->error, ERR_INVALID);
    assert_int_equal(vote_on(BALLOT_ACCEPT, BALLOT_END, "state")->error, ERR_INVALID);
    assert_true(vote_on(BALLOT_PREPARE, BALLOT_END - 1, "")->is_granted);
    assert_true(vote_on(BALLOT_ACCEPT, BALLOT_END - 1, "state")->is_granted);
}

static void a_ballot_by_a_ring_that_is_given_up_meanwhile_is_not_granted(void **state)
{
    (void)state;
    const uint64_t version = solo.topology->version;
    struct message ballot = ballot_of(BALLOT_PREPARE, 5, "");
    ballot.ballot.topology_version = version - 1;
    core_versions_set(solo.core, version - 1, version);
    const uint64_t asked = solo_post(PEER, &ballot);
    assert_null(solo_answer(asked));
    core_versions_set(solo.core, version, version);
    assert_int_equal(error_after_reads(asked), ERR_STALE_TOPOLOGY);
}

/* ---- writes ---- */

static struct message *city_put(const char *key, size_t bytes)
{
    const struct cell city = {
        .column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city"), .value = letters(bytes)};
    return write_of(PARTITION_WIDE, ROWS, packed_of(TABLE_WIDE, TEXT(key), city));
}

static void marks_of_the_far_future_are_refused(void **state)
{
    (void)state;
    const struct id ann = user_of("ann");
    for (unsigned over = 0; over <= 1; over++) {
        const struct slice id =
            id_bytes(id_at(solo.unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS + over, "ann"));
        const struct cell marker = {.column = COLUMN_INBOX_MARKER, .value = id};
        const struct cell read = {.column = COLUMN_MEMBER_READ_UP_TO, .value = id};
        const enum columba_error error = over ? ERR_CLOCK_AHEAD : COLUMBA_OK;
        assert_peer_asked(
            write_of(PARTITION_USER, ann, packed_of(TABLE_INBOX, id_bytes(CLUB), marker)), error);
        assert_peer_asked(
            write_of(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_MEMBER, id_bytes(ann), read)),
            error);
    }
}

static void a_kind_that_no_log_could_hold_is_refused(void **state)
{
    (void)state;
    for (uint32_t kind = ARRIVAL_HAS_LIFETIME - 1; kind <= ARRIVAL_HAS_LIFETIME; kind++) {
        const enum columba_error error = kind < ARRIVAL_HAS_LIFETIME ? COLUMBA_OK : ERR_INVALID;
        struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
        write->write.outbox_kind = kind;
        assert_peer_asked(write, error);
        struct message *fanout = fanout_of(user_of("ann"), kind, CLUB, CLUB);
        assert_peer_asked(fanout, error);
        fanout->fanout.kind = HAPPENED_ACT;
        fanout->fanout.subject_kind = kind;
        assert_peer_asked(fanout, error);
    }
}

static void what_earlier_members_admitted_is_refused_after_a_start_too(void **state)
{
    (void)state;
    conversation_make("club", "ann", NULL);
    solo_start();
    struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
    write->write.membership_version = 1;
    assert_peer_asked(write, ERR_STALE_MEMBERS);
}

/* After a start, both must read the stored version, and neither read shows the other's. */
static void of_two_membership_changes_on_one_version_only_one_is_accepted(void **state)
{
    (void)state;
    uint64_t asked[2];
    uint8_t rows[2][VERSION_ROW_BYTES];
    conversation_make("club", "ann", NULL);
    solo_start();
    const uint64_t known = hlc_of_unix_ms(solo.unix_ms + 1000);
    for (unsigned i = 0; i < 2; i++) {
        struct writer packed = writer_of(rows[i], sizeof(rows[i]));
        version_row_write(&packed, known + 1 + i);
        struct message *write = write_of(PARTITION_CONVERSATION, CLUB, writer_done(&packed));
        write->write.membership_version = known;
        asked[i] = solo_post(PEER, write);
    }
    solo_play();
    assert_int_equal(error_of(solo_answer(asked[0])), COLUMBA_OK);
    assert_int_equal(error_of(solo_answer(asked[1])), ERR_STALE_MEMBERS);
}

static void a_disk_that_fills_up_during_a_look_takes_nothing(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms, "ann");
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
    solo_start();
    solo.failing_read = 1; /* nor does one that cannot tell what it has */
    assert_peer_asked(message_write_of(CLUB, hello, "another"), ERR_IO);
    const uint64_t asked = solo_post(PEER, message_write_of(CLUB, hello, "hello"));
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = true});
    assert_int_equal(error_after_reads(asked), ERR_DISK_FULL);
}

static void as_many_messages_are_looked_up_as_can_be_remembered(void **state)
{
    (void)state;
    solo.config.recent_messages = 2;
    assert_peer_asked(message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello"), COLUMBA_OK);
    solo_start();
    struct writer both = writer_with(KIB);
    for (unsigned i = 1; i <= 2; i++) {
        writer_bytes(&both,
                     message_write_of(CLUB, id_at(solo.unix_ms - i, "ann"), "old")->write.packed);
    }
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&both)), COLUMBA_OK);
    assert_int_equal(solo_counters().looks, 2);
}

static const struct message *rival;
static uint64_t rival_asked;

static void rival_comes(void)
{
    rival_asked = solo_post(PEER, rival);
    assert_null(solo_answer(rival_asked));
}

static void another_body_that_comes_during_the_commit_is_answered_after_it(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms, "ann");
    rival = message_write_of(CLUB, hello, "another");
    solo.while_committing = rival_comes;
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
    assert_int_equal(error_of(solo_answer(rival_asked)), ERR_ID_CONFLICT);
}

static void rows_of_an_application_wait_for_nobody_but_themselves(void **state)
{
    (void)state;
    const unsigned reads = solo.reads;
    solo.holds_commits = true;
    solo_post(PEER, city_put("home", 1));
    solo_post(PEER, city_put("hall", 1));
    solo_play();
    assert_int_equal(solo.reads, reads + 4); /* the covers and the row, for each */
    solo_post(PEER, city_put("home", 2));
    solo_play();
    assert_int_equal(solo.reads, reads + 4);
}

static void who_is_one_too_many_to_wait_for_a_row_is_refused_and_leaves_nothing(void **state)
{
    (void)state;
    const struct message *const requests[] = {
        message_write_of(CLUB, id_at(solo.unix_ms - DAY_MS, "ann"), "old"), city_put("home", 1),
        MESSAGE(
            BALLOT,
            .ballot = {.partition_kind = PARTITION_REGISTER, .step = BALLOT_PREPARE, .number = 1})};
    assert_peer_asked(requests[0], COLUMBA_OK);
    solo_start(); /* it has to look the message up */
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        uint64_t last = 0;
        for (unsigned waiting = 0; waiting <= LATCH_WAITERS_MAX; waiting++) {
            last = solo_post(PEER, requests[i]);
        }
        assert_peer_asked(requests[i], ERR_OVERLOADED);
        assert_int_equal(error_of(solo_answer(last)), COLUMBA_OK);
        assert_int_equal(solo_counters().operations, 0);
    }
}

static void of_many_replicas_each_takes_a_smaller_share_of_a_row(void **state)
{
    (void)state;
    assert_peer_asked(city_put("home", WIDE_VALUE_MAX_BYTES), COLUMBA_OK);
    solo_reopen(REPLICAS_MAX, REPLICAS_MAX);
    solo_start();
    assert_peer_asked(city_put("home", WIDE_VALUE_MAX_BYTES), ERR_TOO_LARGE);
}

static void a_write_is_handed_on_to_those_who_can_take_it_and_not_for_ever(void **state)
{
    (void)state;
    solo_reopen(4, 4);
    solo_start();
    solo_peer_is(3, false);
    const struct id hosts[] = {solo_host(SELF), solo_host(PEER), solo_host(2), solo_host(3), CLUB};
    struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
    write->write.relay = hosts;
    write->write.relay_count = COUNT_OF(hosts);
    assert_peer_asked(write, COLUMBA_OK);
    assert_int_equal(solo_sent_count(MESSAGE_WRITE), 1);
    assert_int_equal(solo_sent(MESSAGE_WRITE)->to, 2);
    assert_int_equal(solo_sent_count(MESSAGE_RELAYED), 0);
    solo_wait(2 * solo.config.write_timeout_ms);
    assert_int_equal(core_in_flight(solo.core), 0);
}

/* ---- reads ---- */

static void a_read_names_tables_and_keys_that_can_be(void **state)
{
    (void)state;
    const struct id club = CLUB, ann = user_of("ann");
    struct writer keys = writer_with(2 * READ_KEYS_MAX_BYTES);
    for (unsigned i = 0; i <= WRITE_MAX_ROWS; i++) {
        writer_sized(&keys, id_bytes(id_of_number(i)));
    }
    const struct slice most = slice_of(keys.begin, READ_KEYS_MAX_BYTES);
#define OF_CLUB(...) READ(.partition_kind = PARTITION_CONVERSATION, .partition = club, __VA_ARGS__)
#define OF_ANN(...) READ(.partition_kind = PARTITION_USER, .partition = ann, __VA_ARGS__)
    const struct message *const taken[] = {
        OF_CLUB(.table = TABLE_MEMBER, .keys = most),
        OF_CLUB(.table = TABLE_MEMBER, .table_last = UINT8_MAX - 1),
        OF_CLUB(.table = TABLE_MESSAGE, .passes = PASSES_DEAD),
        OF_ANN(.table = TABLE_INBOX, .flags = READ_BY_ACTIVITY),
    };
    const struct message *const refused[] = {
        OF_CLUB(.table = TABLE_MEMBER, .keys = writer_done(&keys)),
        OF_CLUB(.table = TABLE_MEMBER, .keys = slice_of(keys.begin + 1, 1 + ID_BYTES)),
        READ(.partition_kind = PARTITION_WIDE, .partition = ROWS, .table = TABLE_WIDE,
             .keys = slice_of(keys.begin + 1, 1)),
        READ(.partition_kind = PARTITION_WIDE, .partition = ROWS, .table = TABLE_WIDE,
             .keys = TEXT("\1a\5b")),
        OF_CLUB(.table = TABLE_MEMBER, .table_last = UINT8_MAX),
        OF_CLUB(.table = TABLE_CONVERSATION, .keys = slice_of(keys.begin + 1, 1)),
        OF_CLUB(.table = TABLE_MEMBER, .passes = PASSES_DEAD),
        OF_ANN(.table = TABLE_MESSAGE, .passes = PASSES_DEAD),
        OF_CLUB(.table = TABLE_INBOX, .flags = READ_BY_ACTIVITY),
        OF_ANN(.table = TABLE_DEVICE, .flags = READ_BY_ACTIVITY),
    };
    for (size_t i = 0; i < COUNT_OF(taken); i++) {
        assert_peer_asked(taken[i], COLUMBA_OK);
    }
    for (size_t i = 0; i < COUNT_OF(refused); i++) {
        assert_peer_asked(refused[i], ERR_INVALID);
    }
}

/* ---- comparisons ---- */

static struct message comparison_of(uint64_t first, uint64_t end)
{
    return *MESSAGE(COMPARE,
                    .compare = {.begin = u64_bytes(first), .end = u64_bytes(end), .hash_key = 1});
}

static void parts_are_so_many_and_ascend_between_keys(void **state)
{
    (void)state;
    struct message compare = comparison_of(1, 1000);
    struct writer bounds = writer_with(4 * KIB);
    compare.compare.is_bounded = true;
    for (unsigned count = 1; count <= SUMMARY_PARTS_MAX; count++) {
        writer_sized(&bounds, u64_bytes(1 + count));
        compare.compare.bounds = writer_done(&bounds);
        assert_peer_asked(&compare, count < SUMMARY_PARTS_MAX ? COLUMBA_OK : ERR_INVALID);
    }
    bounds = writer_with(KIB);
    writer_sized(&bounds, u64_bytes(5));
    writer_sized(&bounds, u64_bytes(4));
    compare.compare.bounds = writer_done(&bounds);
    assert_peer_asked(&compare, ERR_INVALID);
    compare = comparison_of(1, 1000);
    compare.compare.begin.size--;
    assert_peer_asked(&compare, ERR_INVALID);
}

static void a_node_whose_clients_are_delayed_says_that_it_is_busy(void **state)
{
    (void)state;
    const struct message compare = comparison_of(1, 1000);
    assert_false(peer_asks(&compare)->compared.is_busy);
    congestion_set(solo.core, 1);
    assert_true(peer_asks(&compare)->compared.is_busy);
}

/* ---- collections ---- */

static void removal_put(const char *key)
{
    const struct cell removal = {.column = COLUMN_WIDE_DELETED,
                                 .timestamp = hlc_of_unix_ms(solo.unix_ms - DAY_MS)};
    assert_peer_asked(write_of(PARTITION_WIDE, ROWS, packed_of(TABLE_WIDE, TEXT(key), removal)),
                      COLUMBA_OK);
}

static struct message collection_of(struct slice keys)
{
    return *MESSAGE(COLLECT, .collect = {.conversation = ROWS,
                                         .ids = keys,
                                         .unix_ms = solo.unix_ms,
                                         .table = TABLE_WIDE});
}

static void rows_that_went_are_counted_and_told_when_that_is_durable(void **state)
{
    (void)state;
    const struct message collect = collection_of(TEXT("\1a\1b\1c"));
    removal_put("a");
    removal_put("b");
    solo.holds_commits = true;
    const uint64_t asked = solo_post(PEER, &collect);
    solo_play();
    assert_null(solo_answer(asked));
    solo.holds_commits = false;
    assert_int_equal(error_after_reads(asked), COLUMBA_OK);
    assert_int_equal(solo_counters().garbage, 2);
    solo.holds_commits = true;
    assert_peer_asked(&collect, COLUMBA_OK); /* nothing is to be waited for */
}

static void a_collection_names_so_many_rows_by_their_keys(void **state)
{
    (void)state;
    struct writer keys = writer_with(4 * KIB);
    for (unsigned i = 0; i <= COLLECT_MAX; i++) {
        writer_sized(&keys, u64_bytes(i));
    }
    struct message collect = collection_of(slice_of(keys.begin, COLLECT_MAX * 9));
    assert_peer_asked(&collect, COLUMBA_OK);
    const struct slice none[] = {writer_done(&keys), slice_of(keys.begin + 1, 1), TEXT("\5a")};
    for (size_t i = 0; i < COUNT_OF(none); i++) {
        collect = collection_of(none[i]);
        assert_peer_asked(&collect, ERR_INVALID);
    }
    collect = collection_of(NOTHING);
    assert_peer_asked(&collect, ERR_INVALID);
}

/* ---- a disk that does not keep up, or fails ---- */

/* Those that have a user's log folded first. */
static const struct message *folding_request(unsigned number)
{
    static struct message requests[4];
    const struct id ann = user_of("ann");
    requests[0] = *MESSAGE(LOG_READ, .log_read = {.user = ann});
    requests[1] = *READ(.partition_kind = PARTITION_USER, .partition = ann, .table = TABLE_INBOX,
                        .flags = READ_FOLD);
    requests[2] = *MESSAGE(LOGS_READ, .logs_read = {.first = 1, .last = 2, .lost = 1});
    requests[3] = comparison_of(1, 1000);
    requests[3].compare.lost = 1;
    return number < COUNT_OF(requests) ? &requests[number] : NULL;
}

static void ann_is_told(void)
{
    assert_peer_asked(fanout_of(user_of("ann"), HAPPENED_MESSAGE, CLUB, id_at(solo.unix_ms, "ben")),
                      COLUMBA_OK);
}

static void where_too_many_wait_for_the_disk_no_more_do(void **state)
{
    (void)state;
    const struct message ballot = ballot_of(BALLOT_PREPARE, 5, "");
    const struct message collect = collection_of(TEXT("\1a"));
    removal_put("a");
    ann_is_told();
    solo_batch_fill();
    assert_peer_asked(&ballot, ERR_OVERLOADED);
    assert_peer_asked(&collect, ERR_OVERLOADED);
    for (unsigned i = 0; folding_request(i) != NULL; i++) {
        assert_peer_asked(folding_request(i), ERR_OVERLOADED);
    }
}

static void what_was_folded_into_a_commit_that_fails_is_not_shown(void **state)
{
    (void)state;
    for (unsigned i = 0; folding_request(i) != NULL; i++) {
        solo.commits_fail = false;
        solo_start();
        for (unsigned user = 0; user < 300; user++) { /* more than are folded at once */
            solo_post(PEER,
                      fanout_of(id_of_name(ID_USER, u64_bytes(user)), HAPPENED_ACT, CLUB, CLUB));
        }
        ann_is_told();
        solo.commits_fail = true;
        assert_int_not_equal(error_of(peer_asks(folding_request(i))), COLUMBA_OK);
        assert_int_not_equal(error_of(peer_asks(folding_request(i))), COLUMBA_OK);
    }
}

static void logs_are_not_shown_before_they_are_read_back(void **state)
{
    (void)state;
    ann_is_told();
    for (unsigned i = 0; folding_request(i) != NULL; i++) {
        for (unsigned fails = 0; fails <= 1; fails++) {
            solo.holds_reads = true;
            solo_start();
            const uint64_t asked = solo_post(PEER, folding_request(i));
            solo.reads_fail = fails;
            assert_int_equal(error_after_reads(asked), fails ? ERR_OVERLOADED : COLUMBA_OK);
        }
    }
}

int test_solo_replica(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_ballot_is_promised_once_and_accepted_once),
        TEST(a_state_from_another_replica_is_a_promise),
        TEST(what_is_no_ballot_is_refused),
        TEST(a_ballot_by_a_ring_that_is_given_up_meanwhile_is_not_granted),
        TEST(marks_of_the_far_future_are_refused),
        TEST(a_kind_that_no_log_could_hold_is_refused),
        TEST(what_earlier_members_admitted_is_refused_after_a_start_too),
        TEST(of_two_membership_changes_on_one_version_only_one_is_accepted),
        TEST(a_disk_that_fills_up_during_a_look_takes_nothing),
        TEST(as_many_messages_are_looked_up_as_can_be_remembered),
        TEST(another_body_that_comes_during_the_commit_is_answered_after_it),
        TEST(rows_of_an_application_wait_for_nobody_but_themselves),
        TEST(who_is_one_too_many_to_wait_for_a_row_is_refused_and_leaves_nothing),
        TEST(of_many_replicas_each_takes_a_smaller_share_of_a_row),
        TEST(a_write_is_handed_on_to_those_who_can_take_it_and_not_for_ever),
        TEST(a_read_names_tables_and_keys_that_can_be),
        TEST(parts_are_so_many_and_ascend_between_keys),
        TEST(a_node_whose_clients_are_delayed_says_that_it_is_busy),
        TEST(rows_that_went_are_counted_and_told_when_that_is_durable),
        TEST(a_collection_names_so_many_rows_by_their_keys),
        TEST(where_too_many_wait_for_the_disk_no_more_do),
        TEST(what_was_folded_into_a_commit_that_fails_is_not_shown),
        TEST(logs_are_not_shown_before_they_are_read_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
