/* What a coordinator makes of its replicas' answers: three others have the partition. */
#include "solo.h"

#include <string.h>
#include <xxhash.h>

#include "node/core/coordinator/register_state.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "proto/wide.h"
#include "ring/consistency.h"

/* A letter for each request that the node sends: `.` silence, `o` overloaded, `?` an answer of
 * another kind, `2` the one that is hoped for, twice. Others are up to the kind of request. */
static const char *script;
static struct message (*answer_make)(char letter, const struct message *asked);
static struct id partition;

static const struct message *follows_script(const struct said *asked)
{
    static struct message answer;
    assert_int_not_equal(*script, '\0');
    const char letter = *script++;
    answer = letter == 'o'   ? *MESSAGE(STATUS, .status.error = ERR_OVERLOADED)
             : letter == '?' ? *MESSAGE(STATUS, .status.error = COLUMBA_OK)
                             : answer_make(letter, &asked->message);
    if (letter == '2') {
        solo_step(&(struct event){.type = EVENT_ANSWER,
                                  .answer = {asked->to, asked->request_id, &answer}});
    }
    return letter == '.' ? NULL : &answer;
}

static void elsewhere_begin(enum partition_kind kind,
                            struct message (*make)(char letter, const struct message *asked))
{
    solo_reopen(4, 3);
    solo_start();
    solo_step(&(struct event){.type = EVENT_HINTS, .hints.are_paused = true});
    assert_true(core_hints_are_paused(solo.core));
    partition = id_placed(kind, false, 0);
    answer_make = make;
    solo.peers = follows_script;
}

/* It comes after just so long, and when all of the script has been asked for. */
static const struct message *answer_after(uint64_t ms, const char *letters,
                                          const struct message *request)
{
    script = letters;
    const uint64_t asked = solo_post(NODE_NONE, request);
    solo_wait(ms == 0 ? 0 : ms - 1);
    assert_true(ms == 0 || solo_answer(asked) == NULL);
    solo_wait(ms == 0 ? 0 : 1);
    assert_string_equal(script, "");
    assert_non_null(solo_answer(asked));
    return solo_answer(asked);
}

/* ---- writes ---- */

static struct message written_make(char letter, const struct message *asked)
{
    static const enum columba_error errors[128] = {['l'] = ERR_TOO_LARGE,
                                                   ['s'] = ERR_STALE_MEMBERS,
                                                   ['c'] = ERR_ID_CONFLICT,
                                                   ['d'] = ERR_DISCONNECTED,
                                                   ['b'] = ERR_BAD_ANSWER};
    assert_true(asked->type == MESSAGE_WRITE || asked->type == MESSAGE_FANOUT);
    return *MESSAGE(WRITTEN, .written = {.error = errors[(uint8_t)letter],
                                         .membership_version = letter == 'N' ? 9 : 8});
}

static struct message_status outcome;
static bool has_outcome;

static void outcome_note(struct core *core, struct op *op)
{
    outcome = op->status;
    has_outcome = true;
    op_end(core, op);
}

/* As answer_after, for one write. A request would go on to purge a full row. */
static const struct message_status *outcome_after(uint64_t ms, const char *letters,
                                                  enum consistency level)
{
    const struct partition of = partition_conversation(&solo.core->cluster, &partition);
    script = letters;
    has_outcome = false;
    write_start(solo.core, op_begin_coordinated(solo.core), &of,
                &message_write_of(partition, partition, "hi")->write, level, outcome_note);
    solo_play();
    solo_wait(ms == 0 ? 0 : ms - 1);
    assert_true(ms == 0 || !has_outcome);
    solo_wait(ms == 0 ? 0 : 1);
    assert_string_equal(script, "");
    assert_true(has_outcome);
    return &outcome;
}

static void a_failed_write_says_whether_it_may_be_there_and_only_then_leaves_hints(void **state)
{
    (void)state;
    static const struct {
        const char *script;
        uint32_t needed;
        enum columba_error error;
        bool waits, is_unknown;
        uint32_t received, hints;
    } cases[] = {
        {"+++", 2, COLUMBA_OK, false, false, 2, 0},
        {"++.", 2, COLUMBA_OK, false, false, 2, 1},
        {"++o", 2, COLUMBA_OK, false, false, 2, 1},
        {"++c", 2, COLUMBA_OK, false, false, 2, 0},
        {"c++", 2, COLUMBA_OK, false, false, 2, 0},
        {"l++", 2, COLUMBA_OK, false, false, 2, 1},
        {"+2.", 1, COLUMBA_OK, false, false, 1, 1},
        {"+c+", 1, COLUMBA_OK, false, false, 1, 0},
        {"++.", 3, ERR_TIMEOUT, true, true, 2, 1},
        {"2..", 2, ERR_TIMEOUT, true, true, 1, 2},
        {"...", 2, ERR_TIMEOUT, true, true, 0, 0},
        {"+oo", 2, ERR_OUTCOME_UNKNOWN, false, true, 1, 2},
        {"oo+", 2, ERR_OUTCOME_UNKNOWN, false, true, 0, 2},
        {"ooo", 2, ERR_OUTCOME_UNKNOWN, false, true, 0, 0},
        {"ooo", 1, ERR_OVERLOADED, false, false, 0, 0},
        {"?oo", 1, ERR_OUTCOME_UNKNOWN, false, true, 0, 0},
        {"odo", 1, ERR_OUTCOME_UNKNOWN, false, true, 0, 0},
        {"oob", 1, ERR_OUTCOME_UNKNOWN, false, true, 0, 0},
        {"loo", 2, ERR_TOO_LARGE, false, false, 0, 0},
        {"lo+", 2, ERR_TOO_LARGE, false, true, 1, 0},
        {"ldo", 2, ERR_TOO_LARGE, false, true, 0, 0},
        {"ll.", 2, ERR_TOO_LARGE, true, true, 0, 0},
        {"oso", 1, ERR_STALE_MEMBERS, false, false, 0, 0},
        {"+cc", 2, ERR_ID_CONFLICT, false, true, 1, 0},
        {"ccc", 1, ERR_ID_CONFLICT, false, false, 0, 0},
    };
    static const uint32_t levels[] = {0, CONSISTENCY_ONE, CONSISTENCY_QUORUM, CONSISTENCY_ALL};
    elsewhere_begin(PARTITION_CONVERSATION, written_make);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct core_counters before = solo_counters();
        const struct message_status *status =
            outcome_after(cases[i].waits ? solo.config.write_timeout_ms : 0, cases[i].script,
                          levels[cases[i].needed]);
        assert_int_equal(status->error, cases[i].error);
        assert_int_equal(status->outcome_unknown, cases[i].is_unknown);
        assert_int_equal(status->needed, cases[i].needed);
        assert_int_equal(status->received, cases[i].received);
        solo_wait(2 * solo.config.write_timeout_ms);
        assert_int_equal(solo_counters().hints_kept - before.hints_kept, cases[i].hints);
        assert_int_equal(solo_counters().timeouts - before.timeouts, cases[i].error == ERR_TIMEOUT);
    }
}

static void newest_is_known(struct core *core, struct op *op)
{
    assert_int_equal(write_membership_version(core, op), 9);
    op_end(core, op);
}

static void the_newest_members_that_any_replica_knows_count(void **state)
{
    (void)state;
    static const char *const scripts[] = {"N+.", "+N."};
    elsewhere_begin(PARTITION_CONVERSATION, written_make);
    const struct partition of = partition_conversation(&solo.core->cluster, &partition);
    for (size_t i = 0; i < COUNT_OF(scripts); i++) {
        script = scripts[i];
        write_start(solo.core, op_begin_coordinated(solo.core), &of,
                    &message_write_of(partition, partition, "hi")->write, CONSISTENCY_QUORUM,
                    newest_is_known);
        solo_play();
        assert_string_equal(script, "");
    }
}

/* ---- fan-outs ---- */

static const struct message *fanouts_follow_script(const struct said *asked)
{
    return asked->message.type == MESSAGE_FANOUT ? follows_script(asked) : peers_alike(asked);
}

/* This node is one of three, whatever the factor. */
static void a_message_stays_in_the_outbox_until_a_quorum_of_the_factor_has_told_of_it(void **state)
{
    (void)state;
    static const struct {
        unsigned factor;
        const char *script;
        bool is_done;
    } cases[] = {{3, "+.", true},  {3, "o+", true},  {3, "oo", false},
                 {3, "??", false}, {3, "d.", false}, {5, "++", true},
                 {5, "+.", false}, {5, "2.", false}, {5, "+?", false}};
    answer_make = written_make;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        solo_reopen(3, cases[i].factor);
        solo_start();
        solo.peers = peers_alike;
        const struct id club = conversation_make("club", "ann", NULL);
        const uint64_t fanouts = solo_counters().fanouts;
        script = cases[i].script;
        solo.peers = fanouts_follow_script;
        send_text(club, "ann", "hello");
        solo.peers = peers_alike;
        assert_string_equal(script, "");
        assert_int_equal(solo_counters().fanouts - fanouts, cases[i].is_done);
        assert_int_equal(solo_counters().outbox_entries, !cases[i].is_done);
    }
}

/* ---- reads ---- */

/* `A`: one row; `B`: another one; `M`: as A, and more; `h`: as A, but for its digest's last byte.
 */
static struct message rows_make(char letter, const struct message *asked)
{
    static XXH128_canonical_t digest;
    static const uint8_t value[] = {WIDE_IS_SET};
    if (asked->type == MESSAGE_WRITE) {
        assert_true(asked->write.is_repair);
        return written_make(letter, asked);
    }
    const struct slice packed = packed_of(TABLE_WIDE, TEXT("a"),
                                          (struct cell){.column = COLUMN_WIDE_LAST,
                                                        .timestamp = letter == 'B' ? 9 : 8,
                                                        .subkey = TEXT("n"),
                                                        .value = slice_of(value, 1)});
    struct message answer = *MESSAGE(ROWS, .rows = {.row_count = 1, .more = letter == 'M'});
    XXH128_canonicalFromHash(
        &digest, XXH3_128bits_withSeed(packed.data, packed.size, asked->read.digest_key));
    digest.digest[sizeof digest.digest - 1] ^= letter == 'h';
    if ((asked->read.flags & READ_DIGEST) != 0) {
        answer.rows.digest = slice_of(digest.digest, sizeof digest.digest);
    } else {
        answer.rows.packed = packed;
    }
    return answer;
}

static void a_read_asks_whom_it_must_and_answers_when_a_quorum_has_the_newest(void **state)
{
    (void)state;
    elsewhere_begin(PARTITION_WIDE, rows_make);
    const uint64_t pause_ms = solo.config.speculative_read_ms, end_ms = solo.config.read_timeout_ms;
    const struct {
        const char *script;
        uint64_t after_ms;
        enum columba_error error;
        uint32_t received;
    } cases[] = {
        {"AA", 0, COLUMBA_OK, 2},           {"AhA", 0, COLUMBA_OK, 2},
        {"AMM", 0, COLUMBA_OK, 2},          {"MAA", 0, COLUMBA_OK, 2},
        {"ABB+", 0, COLUMBA_OK, 2},         {"BAA+", 0, COLUMBA_OK, 2},
        {"oAA", 0, COLUMBA_OK, 2},          {"A?A", 0, COLUMBA_OK, 2},
        {"AhoB+", 0, COLUMBA_OK, 2},        {"ABBoB.", 0, COLUMBA_OK, 2},
        {"A.A", pause_ms, COLUMBA_OK, 2},   {".AA", pause_ms, COLUMBA_OK, 2},
        {"AB.B+", pause_ms, COLUMBA_OK, 2}, {"ABB.B.", pause_ms, COLUMBA_OK, 2},
        {"2..", end_ms, ERR_TIMEOUT, 1},    {"ABB..", end_ms, ERR_TIMEOUT, 1},
        {"Aoo", 0, ERR_OVERLOADED, 1},      {"??.", 0, ERR_BAD_ANSWER, 0},
        {"ABBoo", 0, ERR_OVERLOADED, 1},    {"ABBcBB.", 0, COLUMBA_OK, 2},
        {"oABAcBoB", 0, COLUMBA_OK, 2},     {"oABAcoBB", 0, COLUMBA_OK, 2},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message *answer =
            answer_after(cases[i].after_ms, cases[i].script,
                         MESSAGE(WIDE_READ, .wide_read = {.partition = partition, .limit = 1}));
        assert_int_equal(error_of(answer), cases[i].error);
        if (cases[i].error != COLUMBA_OK) {
            assert_int_equal(answer->status.needed, 2);
            assert_int_equal(answer->status.received, cases[i].received);
            continue;
        }
        struct wide_column column;
        struct reader columns = reader_of(answer->wide_page.rows[0].columns);
        assert_true(wide_column_next(&columns, &column));
        assert_int_equal(column.stamp, strchr(cases[i].script, 'B') != NULL ? 9 : 8);
        assert_int_equal(answer->wide_page.more, strchr(cases[i].script, 'M') != NULL);
    }
}

static uint64_t slowness_ms;

/* `S` keeps all answers waiting. */
static struct message rows_make_slowly(char letter, const struct message *asked)
{
    solo.now_ms += letter == 'S' ? slowness_ms : 0;
    return rows_make(letter, asked);
}

static void where_all_replicas_are_slow_a_silent_one_is_raced_later(void **state)
{
    (void)state;
    static const struct {
        uint32_t timeout_ms, slowness_ms, reads, raced_after_ms;
    } cases[] = {{2000, 10, 30, 50},
                 {2000, 75, 1, 50},
                 {2000, 35, 30, 150},
                 {2000, 900, 30, 250},
                 {300, 200, 30, 150}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        elsewhere_begin(PARTITION_WIDE, rows_make_slowly);
        solo.core->config.read_timeout_ms = cases[i].timeout_ms;
        struct message *read =
            MESSAGE(WIDE_READ, .wide_read = {.partition = partition, .limit = 1});
        struct message of_all = *read;
        of_all.wide_read.consistency = CONSISTENCY_ALL;
        slowness_ms = cases[i].slowness_ms;
        for (unsigned k = 0; k < cases[i].reads; k++) {
            answer_after(0, "SAA", &of_all);
        }
        assert_int_equal(error_of(answer_after(cases[i].raced_after_ms, "A.A", read)), COLUMBA_OK);
        assert_int_equal(error_of(answer_after(0, "AoA", read)), COLUMBA_OK);
        for (unsigned k = 0; k < 36; k++) { /* they are quick again */
            answer_after(0, "AAA", &of_all);
        }
        assert_int_equal(error_of(answer_after(50, "A.A", read)), COLUMBA_OK);
    }
}

static struct id disputed;

static const struct message *peers_have_b(const struct said *asked)
{
    if (asked->message.type != MESSAGE_READ) {
        return message_kept(MESSAGE(WRITTEN, .written.error = COLUMBA_OK));
    }
    if (asked->message.read.table != TABLE_MESSAGE) {
        return peers_alike(asked);
    }
    struct message answer = rows_make('A', &asked->message); /* a digest differs in any case */
    if (answer.rows.digest.size == 0) {
        answer.rows.packed = message_write_of(partition, disputed, "b")->write.packed;
    }
    return message_kept(&answer);
}

/* Two of three nodes are no quorum of five: their body was never acknowledged. */
static void of_two_bodies_that_of_a_quorum_of_the_factor_stays_or_else_the_lesser(void **state)
{
    (void)state;
    for (unsigned factor = 3; factor <= 5; factor += 2) {
        solo_reopen(3, factor);
        solo_start();
        solo.peers = peers_alike;
        partition = conversation_make("club", "ann", NULL);
        disputed = id_at(solo.unix_ms, "ann");
        assert_peer_asked(message_write_of(partition, disputed, "a"), COLUMBA_OK);
        solo.peers = peers_have_b;
        assert_asked(MESSAGE(HISTORY_READ, .history_read.conversation = partition), COLUMBA_OK);
        const struct cell stored = stored_cell(PARTITION_CONVERSATION, partition, TABLE_MESSAGE,
                                               message_key(disputed), COLUMN_MESSAGE_CONTENT);
        assert_int_equal(stored.timestamp, CONTENT_SETTLED);
        assert_bytes_equal(stored.value, text_of("ann", factor == 3 ? "b" : "a"));
    }
}

static bool is_shared(const struct id *id, const struct message_read *query, enum consistency level)
{
    const struct partition of = partition_conversation(&solo.core->cluster, id);
    const uint64_t before = solo_counters().reads_shared;
    shared_read_start(solo.core, op_begin_coordinated(solo.core), &of, query, level, op_end);
    solo_play();
    return solo_counters().reads_shared > before;
}

static void a_read_serves_only_those_who_ask_for_just_the_same(void **state)
{
    (void)state;
    const struct message_read first = {.table = TABLE_MESSAGE, .limit_rows = 2, .limit_bytes = 99};
    struct message_read others[11];
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        others[i] = first;
    }
    others[0].table = TABLE_CHANGE;
    others[1].table_last = TABLE_CHANGE;
    others[2].limit_rows++;
    others[3].limit_bytes++;
    others[4].flags = READ_BACKWARDS;
    others[5].list = 1;
    others[6].passes = 1;
    others[7].unix_ms = 1;
    others[8].begin = others[9].end = others[10].keys = TEXT("\1a");
    elsewhere_begin(PARTITION_CONVERSATION, NULL);
    solo.peers = NULL;
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        assert_false(is_shared(&partition, &first, CONSISTENCY_QUORUM));
        assert_false(is_shared(&partition, &others[i], CONSISTENCY_QUORUM));
        assert_false(is_shared(&partition, &first, CONSISTENCY_ALL));
        assert_true(is_shared(&partition, &others[i], CONSISTENCY_QUORUM));
        assert_true(is_shared(&partition, &first, CONSISTENCY_QUORUM));
        solo_wait(2 * solo.config.read_timeout_ms);
    }
    for (unsigned i = 0; i < SHARED_READ_BUCKETS / 4; i++) { /* some of them in one */
        const struct id id = id_placed(PARTITION_CONVERSATION, false, i);
        assert_false(is_shared(&id, &first, CONSISTENCY_QUORUM));
    }
}

/* ---- registers ---- */

static uint64_t promised_far;

/* `g`: granted; `v`, `w`: … by who has revision 1, or 2; `p`: it has promised itself to somebody
 * who has not come back; `l`, `L`: … who is later, or far later; `e`: its disk fails. */
static struct message vote_make(char letter, const struct message *asked)
{
    const struct message_ballot *ballot = &asked->ballot;
    const uint64_t revision = letter == 'v' ? 1 : letter == 'w' ? 2 : 0;
    struct message_vote vote = {.is_granted = ballot->step != BALLOT_READ,
                                .promised = ballot->number};
    if (ballot->step == BALLOT_ACCEPT) {
        assert_true(ballot->number > promised_far);
        vote.accepted = ballot->number;
    } else if (revision > 0) {
        const struct register_state held = {.revision = revision, .operation_count = 1};
        vote.state = register_state_write(&held, &solo.arena);
        vote.accepted = revision;
        vote.promised = ballot->step == BALLOT_READ ? revision : ballot->number;
    }
    if (strchr("plL", letter) != NULL) {
        const uint64_t outbid_by = letter == 'L' ? UINT64_C(1) << 40 : 1;
        vote = (struct message_vote){.promised = ballot->number + outbid_by};
        promised_far = letter == 'L' ? vote.promised : promised_far;
    }
    vote.error = letter == 'e' ? ERR_IO : COLUMBA_OK;
    return *MESSAGE(VOTE, .vote = vote);
}

static void a_register_is_told_as_a_quorum_has_it_for_good(void **state)
{
    (void)state;
    static const struct {
        bool changes; /* it, if it was never written */
        const char *script;
        enum columba_error error;
        uint64_t revision;
        bool was_changed; /* or may have been */
    } cases[] = {
        {false, "vv.", COLUMBA_OK, 1, false},
        {false, "vww", COLUMBA_OK, 2, false},
        {false, "pp.gg.gg.", COLUMBA_OK, 0, false},
        {false, "vwowv.gg.", COLUMBA_OK, 2, false},
        {false, "wvovw.gg.", COLUMBA_OK, 2, false},
        {true, "gg.gg.", COLUMBA_OK, 1, true},
        {true, "gv.gg.", COLUMBA_OK, 1, false},
        {true, "lgogg.gg.gg.", COLUMBA_OK, 1, true},
        {true, "gg.gllvv.", COLUMBA_OK, 1, false},
        {true, "gg.gllww.", ERR_OUTCOME_UNKNOWN, 0, true},
        {true, "ee.", ERR_IO, 0, false},
        {true, "g??", ERR_BAD_ANSWER, 0, false},
        {true, "2..", ERR_TIMEOUT, 0, false},
        {true, "gg.2..", ERR_TIMEOUT, 0, true},
        {true, "Ll.gg.gg.gg.", COLUMBA_OK, 1, true},
    };
    elsewhere_begin(PARTITION_REGISTER, vote_make);
    promised_far = 0;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        script = cases[i].script;
        const uint64_t asked = solo_post(
            NODE_NONE,
            cases[i].changes
                ? MESSAGE(REGISTER_CHANGE, .register_change = {.id = partition, .operation = {{1}}})
                : MESSAGE(REGISTER_READ, .register_read.id = partition));
        solo_wait(solo.config.write_timeout_ms);
        const struct message *answer = solo_answer(asked);
        assert_string_equal(script, "");
        assert_int_equal(error_of(answer), cases[i].error);
        assert_int_equal(solo_counters().operations, 0);
        if (cases[i].error == COLUMBA_OK) {
            assert_int_equal(answer->register_state.revision, cases[i].revision);
            assert_int_equal(answer->register_state.was_changed, cases[i].was_changed);
        } else {
            assert_int_equal(answer->status.outcome_unknown, cases[i].was_changed);
        }
    }
}

static enum ballot_step outbid_at;

static const struct message *rival_outbids(const struct said *asked)
{
    const struct message vote =
        vote_make(asked->message.ballot.step == outbid_at ? 'l' : 'g', &asked->message);
    return message_kept(&vote);
}

static void who_is_outbid_at_either_step_tries_for_the_time_of_a_write_and_no_longer(void **state)
{
    (void)state;
    elsewhere_begin(PARTITION_REGISTER, NULL);
    promised_far = 0;
    solo.peers = rival_outbids;
    for (outbid_at = BALLOT_PREPARE; outbid_at <= BALLOT_ACCEPT; outbid_at++) {
        const uint64_t asked =
            solo_post(NODE_NONE, MESSAGE(REGISTER_CHANGE,
                                         .register_change = {.id = partition, .operation = {{1}}}));
        solo_wait(solo.config.write_timeout_ms - 1);
        assert_null(solo_answer(asked));
        solo_wait(solo.config.write_timeout_ms / 4); /* its last pause */
        assert_int_equal(error_of(solo_answer(asked)), ERR_TIMEOUT);
        assert_int_equal(solo_counters().operations, 0);
    }
}

static struct message vote_make_late(char letter, const struct message *asked)
{
    solo.now_ms += solo.config.write_timeout_ms;
    return vote_make(letter, asked);
}

/* The votes are heard before the tick that is due. */
static void who_is_outbid_when_the_time_is_over_has_timed_out(void **state)
{
    (void)state;
    elsewhere_begin(PARTITION_REGISTER, vote_make_late);
    script = "lll";
    assert_asked(MESSAGE(REGISTER_CHANGE, .register_change = {.id = partition, .operation = {{1}}}),
                 ERR_TIMEOUT);
}

static enum columba_error taking_back_ends(const char *letters)
{
    const struct message change = {.type = MESSAGE_REGISTER_CHANGE,
                                   .register_change = {.id = partition, .operation = {{1}}}};
    script = letters;
    solo_step(&(struct event){.type = EVENT_REQUEST,
                              .request = {.connection = CONNECTION_OWN,
                                          .request_id = UINT32_MAX,
                                          .node = NODE_NONE,
                                          .is_taken_back = true,
                                          .message = &change}});
    solo_wait(solo.config.write_timeout_ms);
    assert_string_equal(script, "");
    return error_of(solo_answer(UINT32_MAX));
}

/* What they hold may be the opposite, half done. */
static void who_takes_a_change_of_the_ring_back_proposes_nothing_else(void **state)
{
    (void)state;
    elsewhere_begin(PARTITION_REGISTER, vote_make);
    promised_far = 0;
    assert_int_equal(taking_back_ends("gg.gg."), COLUMBA_OK);
    assert_int_equal(taking_back_ends("gv."), ERR_UNAVAILABLE);
    /* And no ballot is numbered by a clock that is wrong. */
    solo_step(&(struct event){.type = EVENT_CLOCK});
    assert_int_equal(taking_back_ends("gg.gg."), COLUMBA_OK);
    assert_int_equal(solo_sent(MESSAGE_BALLOT)->message.ballot.number, 1);
}

static void a_ballot_that_is_granted_after_its_taking_back_was_given_up_just_ends(void **state)
{
    (void)state;
    elsewhere_begin(PARTITION_REGISTER, vote_make);
    assert_int_equal(taking_back_ends("ll.g.."), ERR_TIMEOUT);
    const struct said *asked = solo_sent(MESSAGE_BALLOT);
    const struct message vote = vote_make('g', &asked->message);
    solo_step(
        &(struct event){.type = EVENT_ANSWER, .answer = {asked->to, asked->request_id, &vote}});
    solo_play();
    assert_ptr_equal(solo_sent(MESSAGE_BALLOT), asked);
    assert_int_equal(solo_counters().operations, 0);
}

static char bodies[5]; /* by node; 0: none */
static uint16_t refuser;

/* Who has none takes the leading one, "a"; one of them only after another has. */
static const struct message *peers_vote(const struct said *asked)
{
    const struct message *request = &asked->message;
    char *body = &bodies[asked->to];
    if (request->type == MESSAGE_WRITE) {
        const bool takes = asked->to != refuser || memchr(bodies + 3, 'a', 2) != NULL;
        *body = *body == 0 && takes ? 'a' : *body;
        return message_kept(MESSAGE(WRITTEN, .written.error = takes ? COLUMBA_OK : ERR_OVERLOADED));
    }
    struct message answer = rows_make('A', request); /* a digest differs in any case */
    if (answer.rows.digest.size == 0) {
        answer.rows.row_count = *body != 0;
        answer.rows.packed =
            *body == 0 ? NOTHING
                       : packed_of(TABLE_MESSAGE, message_key(disputed),
                                   (struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                                 .timestamp = (uint64_t)*body,
                                                 .value = text_of("ann", (char[]){*body, 0})});
    }
    return message_kept(&answer);
}

static void of_five_replicas_all_that_are_given_a_body_to_decide_are_heard(void **state)
{
    (void)state;
    for (refuser = 3; refuser <= 4; refuser++) {
        solo_reopen(5, 5);
        solo_start();
        disputed = id_at(solo.unix_ms, "ann");
        memcpy(bodies, "\0ab\0", sizeof bodies);
        solo.peers = peers_vote;
        const struct message *answer =
            ask(MESSAGE(HISTORY_READ,
                        .history_read = {conversation_of("club"), .consistency = CONSISTENCY_ALL}));
        assert_int_equal(error_of(answer), COLUMBA_OK);
        assert_bytes_equal(answer->history.rows->content, text_of("ann", "a"));
        /* Digests, rows, and rows once more. */
        assert_int_equal(solo_sent_count(MESSAGE_READ), 3 * 4);
    }
}

int test_solo_answers(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_failed_write_says_whether_it_may_be_there_and_only_then_leaves_hints),
        TEST(the_newest_members_that_any_replica_knows_count),
        TEST(a_message_stays_in_the_outbox_until_a_quorum_of_the_factor_has_told_of_it),
        TEST(where_all_replicas_are_slow_a_silent_one_is_raced_later),
        TEST(a_read_asks_whom_it_must_and_answers_when_a_quorum_has_the_newest),
        TEST(of_two_bodies_that_of_a_quorum_of_the_factor_stays_or_else_the_lesser),
        TEST(a_read_serves_only_those_who_ask_for_just_the_same),
        TEST(a_register_is_told_as_a_quorum_has_it_for_good),
        TEST(who_is_outbid_at_either_step_tries_for_the_time_of_a_write_and_no_longer),
        TEST(who_is_outbid_when_the_time_is_over_has_timed_out),
        TEST(who_takes_a_change_of_the_ring_back_proposes_nothing_else),
        TEST(a_ballot_that_is_granted_after_its_taking_back_was_given_up_just_ends),
        TEST(of_five_replicas_all_that_are_given_a_body_to_decide_are_heard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
