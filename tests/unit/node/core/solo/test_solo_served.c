/*
 * What exactly a replica shows and takes, also where something comes between two of its steps.
 */
#include "solo.h"

#include "node/core/state.h"
#include "node/store/row/activity.h"
#include "node/store/scan/chunk.h"
#include "node/store/row/message_end.h"
#include "node/core/replica/compare.h"
#include "proto/happening.h"
#include "node/core/replica/log/log_rows.h"

#define ANN user_of("ann")
#define CLUB conversation_of("club")

static void disk_is(bool is_full)
{
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = is_full});
}

static const struct message *answer_after_all(uint64_t asked)
{
    solo.holds_commits = false;
    solo_play();
    assert_non_null(solo_answer(asked));
    return solo_answer(asked);
}

/* ---- pages of an inbox ---- */

/* Conversations from 1, the later the newer; every tenth is pinned. */
static void inbox_fill(unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        const struct slice id = id_bytes(id_of_number(i));
        const struct cell cells[] = {
            {.column = COLUMN_INBOX_LAST, .value = id},
            {.column = COLUMN_INBOX_PINNED, .timestamp = 1, .value = TEXT("\1")}};
        for (unsigned k = 0; k <= (i % 10 == 0); k++) {
            solo_post(PEER, write_of(PARTITION_USER, ANN, packed_of(TABLE_INBOX, id, cells[k])));
        }
    }
    solo_play();
}

static struct message *page_behind(unsigned after, uint32_t list, uint32_t rows)
{
    struct writer place = writer_with(ACTIVITY_PLACE_BYTES);
    writer_bytes(&place, id_bytes(id_of_number(after)));
    writer_bytes(&place, id_bytes(id_of_number(after)));
    return message_kept(
        MESSAGE(READ, .read = {0, PARTITION_USER, ANN, TABLE_INBOX, .begin = writer_done(&place),
                               .limit_rows = rows, .limit_bytes = PAGE_MAX_BYTES,
                               .flags = READ_FOLD | READ_BY_ACTIVITY, .list = list}));
}

/* Their numbers, and "+" if there are more. */
static void assert_page(const struct message *answer, const char *numbers)
{
    char text[64] = "";
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    assert_int_equal(error_of(answer), COLUMBA_OK);
    for (packed_reader_init(&reader, answer->rows.packed); packed_reader_next(&reader, &row);
         count++) {
        snprintf(text + strlen(text), 8, "%u ",
                 (unsigned)bytes_get_u16_be(row.clustering.data + ID_BYTES - 2));
    }
    assert_string_equal(strcat(text, answer->rows.more ? "+" : ""), numbers);
    assert_int_equal(answer->rows.row_count, count);
}

static void a_page_of_an_inbox_reads_no_more_than_it_must_and_is_right_or_refused(void **state)
{
    (void)state;
    const struct {
        const struct message *read;
        const char *page;
        unsigned rows_read; /* beside that of the places */
    } cases[] = {{page_behind(99, ACTIVITY_ALL, 2), "35 34 +", 3},
                 {page_behind(4, ACTIVITY_ALL, 2), "3 2 +", 3},
                 {page_behind(3, ACTIVITY_ALL, 2), "2 1 ", 35},
                 {page_behind(30, ACTIVITY_PINNED, 1), "20 +", 29},
                 {page_behind(30, ACTIVITY_PINNED, 2), "20 10 ", 29 + 35}};
    unsigned *const failing[] = {&solo.failing_allocation, &solo.failing_read};
    inbox_fill(35);
    for (size_t i = 0; i < 2 * COUNT_OF(cases); i++) {
        for (unsigned at = 1; *failing[i % 2] == 0; at++) {
            const uint64_t dropped = solo_counters().effects_dropped;
            *failing[i % 2] = at;
            solo.rows_read = 0;
            const uint64_t asked = solo_post(PEER, cases[i / 2].read);
            solo_play();
            if (*failing[i % 2] > 0 || (solo_counters().effects_dropped == dropped &&
                                        error_of(solo_answer(asked)) == COLUMBA_OK)) {
                assert_page(solo_answer(asked), cases[i / 2].page);
            }
        }
        *failing[i % 2] = 0;
        assert_int_equal(solo.rows_read, 1 + cases[i / 2].rows_read);
    }
}

static void a_page_of_an_inbox_is_behind_its_place_though_nothing_is_to_be_folded(void **state)
{
    (void)state;
    struct message *read = page_behind(30, ACTIVITY_PINNED, 2);
    read->read.flags = READ_BY_ACTIVITY;
    inbox_fill(35);
    assert_page(peer_asks(read), "20 10 ");
}

static void a_page_of_an_inbox_does_not_deny_channels_that_could_not_be_read(void **state)
{
    (void)state;
    const struct message *read = page_behind(99, ACTIVITY_ALL, 2);
    inbox_fill(1);
    assert_false(peer_asks(read)->rows.has_channels);
    assert_peer_asked(fanout_of(ANN, HAPPENED_CHANNEL, CLUB, CLUB), COLUMBA_OK);
    assert_true(peer_asks(read)->rows.has_channels);
    solo.failing_read = 1;
    const struct message_rows *rows = &peer_asks(read)->rows;
    assert_true(rows->error == ERR_IO || rows->has_channels);
}

static void a_short_cached_inbox_reports_its_channels(void **state)
{
    solo.config.history_cache_bytes = MIB;
    solo_start();
    a_page_of_an_inbox_does_not_deny_channels_that_could_not_be_read(state);
}

/* ---- other reads ---- */

static void a_read_keeps_its_bounds_over_a_fold_and_its_digest_is_of_those_rows_by_its_key(
    void **state)
{
    (void)state;
    struct writer keys = writer_with(KIB);
    writer_sized(&keys, id_bytes(id_of_number(2)));
    writer_sized(&keys, id_bytes(id_of_number(4)));
    const struct {
        struct message_read read;
        const char *page;
    } cases[] = {{{.begin = id_bytes(id_of_number(2)), .limit_bytes = KIB}, "2 3 4 +"},
                 {{.end = id_bytes(id_of_number(3)), .limit_bytes = KIB}, "1 2 "},
                 {{.keys = writer_done(&keys), .limit_bytes = KIB}, "2 4 "},
                 {{.flags = READ_BACKWARDS, .limit_bytes = 1}, "6 +"}};
    inbox_fill(6);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct message *read = MESSAGE(READ, .read = cases[i].read);
        read->read.partition_kind = PARTITION_USER;
        read->read.partition = ANN;
        read->read.table = TABLE_INBOX;
        read->read.limit_rows = 3;
        read->read.flags |= READ_FOLD;
        assert_peer_asked(fanout_of(ANN, HAPPENED_ACT, CLUB, CLUB), COLUMBA_OK);
        const struct message *whole = peer_asks(read);
        assert_page(whole, cases[i].page);

        read->read.flags |= READ_DIGEST;
        const struct message_rows *digest = &peer_asks(read)->rows;
        assert_true(digest->packed.size == 0 && digest->more == whole->rows.more);
        read->read.digest_key++;
        assert_false(slice_equal(peer_asks(read)->rows.digest, digest->digest));
    }
}

static void a_comparison_keeps_its_bounds_over_a_fold_and_a_chunk_is_half_of_a_summary(void **state)
{
    (void)state;
    const struct id ann = ANN;
    const uint64_t token = token_of_partition(PARTITION_USER, &ann);
    struct writer bounds = writer_with(KIB);
    writer_sized(&bounds, u64_bytes(token));
    struct message *compare =
        MESSAGE(COMPARE, .compare = {0, u64_bytes(token - 1), u64_bytes(token + 1), true,
                                     writer_done(&bounds), .hash_key = 1, .unix_ms = 7, .lost = 1});
    inbox_fill(3);
    const struct slice summary = peer_asks(compare)->compared.summary;
    solo.holds_commits = true; /* nothing is folded a second time */
    assert_bytes_equal(peer_asks(compare)->compared.summary, summary);
    compare->compare.hash_key++;
    assert_false(slice_equal(peer_asks(compare)->compared.summary, summary));
    compare->compare.bounds.size--;
    assert_peer_asked(compare, ERR_INVALID);

    for (unsigned i = 0; i < 4; i++) {
        const uint32_t rows[] = {5, 3, 4 * CHUNK_ROWS_MAX, CHUNK_ROWS_MAX};
        solo.core->config.compare_rows_max = rows[i & 2];
        compare->compare.wants_rows = i % 2 == 1;
        const struct read_query query = compare_query(solo.core, &compare->compare);
        assert_true(query.limit_rows == rows[i] && query.unix_ms == 7);
        assert_int_equal(query.limit_bytes, i % 2 == 1 ? CHUNK_BYTES_MAX : COMPARE_BYTES_MAX);
    }
}

static void a_vote_says_how_the_register_stands_afterwards(void **state)
{
    (void)state;
    const struct {
        uint32_t step;
        uint64_t number, promised, accepted;
        const char *state;
    } steps[] = {{BALLOT_PREPARE, 3, 3, 0, ""},    {BALLOT_ACCEPT, 4, 4, 4, ""},
                 {BALLOT_PREPARE, 6, 6, 4, "one"}, {BALLOT_ACCEPT, 5, 6, 4, ""},
                 {BALLOT_PREPARE, 5, 6, 4, "one"}, {BALLOT_READ, 0, 6, 4, "one"}};
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        const struct message_vote *vote =
            &peer_asks(
                 MESSAGE(BALLOT,
                         .ballot = {0, PARTITION_REGISTER, CLUB, steps[i].step, steps[i].number,
                                    steps[i].step == BALLOT_ACCEPT ? TEXT("one") : NOTHING}))
                 ->vote;
        assert_int_equal(vote->is_granted, i < 3);
        assert_true(vote->promised == steps[i].promised && vote->accepted == steps[i].accepted);
        assert_text(vote->state, steps[i].state);
    }
}

/* ---- writes ---- */

static struct message *city_put(struct id partition)
{
    const struct cell city = {.column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city")};
    return write_of(PARTITION_WIDE, partition, packed_of(TABLE_WIDE, TEXT("home"), city));
}

static struct message *version_put(uint64_t version)
{
    const struct cell cell = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                              .value = u64_bytes(version)};
    return write_of(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_CONVERSATION, NOTHING, cell));
}

static void a_write_that_waited_for_a_read_is_judged_anew(void **state)
{
    (void)state;
    const uint64_t version = solo.topology->version;
    struct message *const writes[] = {
        message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "old"),
        message_write_of(CLUB, id_at(solo.unix_ms + 15 * SECOND_MS, "ann"), "new"), city_put(CLUB)};
    writes[1]->write.membership_version = 1;
    assert_peer_asked(writes[0], COLUMBA_OK);
    solo_start();
    for (size_t i = 0; i < 2 * COUNT_OF(writes); i++) {
        disk_is(false);
        core_versions_set(solo.core, version - 1, version);
        writes[i / 2]->write.topology_version = version - i % 2;
        const uint64_t asked = solo_post(PEER, writes[i / 2]);
        core_versions_set(solo.core, version, version);
        disk_is(i % 2 == 0);
        assert_int_equal(error_of(answer_after_all(asked)),
                         i % 2 == 0 ? ERR_DISK_FULL : ERR_STALE_TOPOLOGY);
    }
    assert_int_equal(solo_counters().replica_writes, 0);
}

static void who_takes_the_last_room_for_waiting_is_answered_and_holds_up_nobody(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms, "ann");
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
    solo_start();
    solo_batch_fill();
    solo.core->batch.waiters.count--;
    const uint64_t asked = solo_post(PEER, city_put(CLUB));
    solo_play();
    assert_int_equal(error_of(answer_after_all(asked)), COLUMBA_OK);
    assert_peer_asked(city_put(CLUB), COLUMBA_OK);

    const uint64_t rival = solo_post(PEER, message_write_of(CLUB, hello, "another"));
    solo_post(PEER, message_write_of(CLUB, id_at(solo.unix_ms + 15 * SECOND_MS, "ann"), "new"));
    solo_batch_fill();
    solo_play();
    assert_int_equal(error_of(solo_answer(rival)), ERR_ID_CONFLICT);
    assert_int_equal(solo_counters().id_conflicts, 1);
}

static void rows_of_one_key_in_two_partitions_do_not_wait_for_each_other_and_a_repair_for_none(
    void **state)
{
    (void)state;
    struct message *repair = city_put(CLUB);
    repair->write.is_repair = true;
    solo.holds_commits = true;
    solo_post(PEER, city_put(CLUB));
    solo_post(PEER, city_put(ANN));
    solo_post(PEER, repair);
    solo_play();
    assert_int_equal(solo_counters().replica_writes, 3);
}

static void a_version_of_members_is_believed_as_far_as_any_clock_may_have_gone(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        const bool is_right = i < 2;
        solo_step(&(struct event){.type = EVENT_CLOCK, .clock_judged.is_trusted = is_right});
        struct message *write = version_put(hlc_of_unix_ms(
            (is_right ? solo.unix_ms + VERSION_AHEAD_MAX_MS : VERSION_LATEST_MS) + i % 2));
        write->write.is_repair = true;
        assert_peer_asked(write, i % 2 == 0 ? COLUMBA_OK : ERR_CLOCK_AHEAD);
        const struct id ahead = id_at(solo.unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS + i % 2, "ann");
        assert_peer_asked(message_write_of(CLUB, ahead, "hello"),
                          i == 1 ? ERR_CLOCK_AHEAD : COLUMBA_OK);
    }
}

static void the_version_of_members_is_read_once_and_follows_what_is_written(void **state)
{
    (void)state;
    const struct cell title = {
        .column = COLUMN_CONVERSATION_TITLE, .timestamp = 1, .value = letters(8)};
    assert_peer_asked(
        write_of(PARTITION_CONVERSATION, CLUB, packed_of(TABLE_CONVERSATION, NOTHING, title)),
        COLUMBA_OK);
    const uint64_t written[] = {0, 5, 7, 6}, known[] = {0, 5, 7, 7};
    for (size_t i = 0; i < COUNT_OF(written); i++) {
        struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
        write->write.has_outbox = true;
        if (i > 0) {
            assert_peer_asked(version_put(written[i]), COLUMBA_OK);
        }
        solo.reads = 0;
        assert_int_equal(peer_asks(write)->written.membership_version, known[i]);
        assert_int_equal(solo.reads, i < 2);
    }
}

static void each_message_of_a_fragment_is_held_against_the_store_and_remembered(void **state)
{
    (void)state;
    enum { COUNT = 3 };
    struct id ids[COUNT];
    for (unsigned round = 0; round <= 2 * COUNT; round++) {
        struct writer rows = writer_with(KIB);
        for (unsigned i = 0; i < COUNT; i++) {
            ids[i] = round == 0 ? id_at(solo.unix_ms - 2 * i - 1, "ann") : ids[i];
            const bool differs = round > 0 && round % COUNT == i;
            writer_bytes(
                &rows,
                message_write_of(CLUB, id_at(solo.unix_ms - 2 * i, "ann"), "new")->write.packed);
            writer_bytes(&rows,
                         message_write_of(CLUB, ids[i], differs ? "hallo" : "hello")->write.packed);
        }
        if (round > COUNT) {
            solo_start();
        }
        assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&rows)),
                          round == 0 ? COLUMBA_OK : ERR_ID_CONFLICT);
        assert_int_equal(solo_counters().looks, round > COUNT ? 2 * COUNT : 0);
    }
}

static void a_mark_is_an_event_only_if_its_row_names_a_conversation(void **state)
{
    (void)state;
    const struct cell name = {.column = COLUMN_USER_NAME, .timestamp = 1, .value = TEXT("ann")};
    struct message *write = write_of(PARTITION_USER, ANN, packed_of(TABLE_USER, NOTHING, name));
    write->write.outbox_kind = HAPPENED_MARKER;
    assert_peer_asked(write, COLUMBA_OK);
    assert_int_equal(solo_counters().log_events, 0);
}

static void whatever_allocation_fails_a_write_is_handed_on_as_it_came_or_not_at_all(void **state)
{
    (void)state;
    static const struct message written = {.type = MESSAGE_WRITTEN};
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        solo_reopen(4, 4);
        solo_start();
        solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = 3, .alive = true}});
        struct message *write = version_put(5);
        write->write.relay = (struct id[]){solo_host(3), solo_host(2)};
        write->write.relay_count = 2;
        solo.failing_allocation = at;
        solo_post(PEER, write);
        const struct said *sent = solo_sent(MESSAGE_WRITE);
        if (sent != NULL) {
            assert_bytes_equal(sent->message.write.packed, write->write.packed);
            assert_int_equal(sent->message.write.relay_count, 0);
            solo_step(
                &(struct event){.type = EVENT_ANSWER, .answer = {2, sent->request_id, &written}});
            assert_int_equal(solo_counters().operations, 0);
        }
    }
    assert_int_equal(solo_sent_count(MESSAGE_RELAYED), 1);
}

static void a_mark_of_the_far_future_is_found_in_any_cell_of_any_row_and_only_a_mark(void **state)
{
    (void)state;
    const struct slice now = id_bytes(id_at(solo.unix_ms, "ann")),
                       ahead = id_bytes(id_at(solo.unix_ms + DAY_MS, "ann"));
    for (unsigned at = 0; at < 6; at++) {
        struct writer rows = writer_with(KIB);
        for (unsigned i = 0; i < 2; i++) {
            struct cell cells[] = {{.column = COLUMN_MEMBER_NAME, .timestamp = 1, .value = now},
                                   {.column = COLUMN_MEMBER_DELIVERED_UP_TO, .value = now},
                                   {.column = COLUMN_MEMBER_READ_UP_TO, .value = now}};
            cells[at % 3].value = at / 3 == i ? ahead : now;
            packed_row_write(
                &rows, &(struct packed_row){.table = TABLE_MEMBER,
                                            .clustering = id_bytes(id_of_number(i)),
                                            .row = row_build(&solo.arena, cells, COUNT_OF(cells))});
        }
        assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&rows)),
                          at % 3 == 0 ? COLUMBA_OK : ERR_CLOCK_AHEAD);
    }
}

static void what_is_left_of_a_message_takes_its_own_body_again_and_no_other(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms - DAY_MS, "ann");
    struct kept room;
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB,
                               packed_of(TABLE_MESSAGE, message_key(hello),
                                         kept_cell(text_of("ann", "hello"), 1, &room))),
                      COLUMBA_OK);
    assert_peer_asked(message_write_of(CLUB, hello, "hallo"), ERR_ID_CONFLICT);
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
}

static void what_is_left_of_a_message_is_no_rival_of_its_body(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms - DAY_MS, "ann");
    struct kept room;
    const struct slice left =
        packed_of(TABLE_MESSAGE, message_key(hello), kept_cell(text_of("ann", "hello"), 1, &room));
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, left), COLUMBA_OK);
}

static void each_user_of_a_fan_out_has_what_it_is_to_them_also_after_a_start(void **state)
{
    (void)state;
    const struct id users[] = {id_of_number(1), id_of_number(2), id_of_number(3), id_of_number(4)};
    const uint8_t flags[] = {EVENT_MENTIONS, EVENT_IS_OWN, EVENT_MENTIONS, 0};
    for (unsigned is_ahead = 0; is_ahead <= 1; is_ahead++) {
        solo_reopen(0, 1);
        solo_start();
        assert_peer_asked(
            MESSAGE(FANOUT,
                    .fanout = {0, CLUB, ANN, users[1], HAPPENED_ACT, users, 4, .mentioned_count = 3,
                               .subjects = users + 2, .subject_count = 2,
                               .subject_kind = HAPPENED_LEFT, .is_channel = true,
                               .members_version =
                                   hlc_of_unix_ms(solo.unix_ms + CLOCK_WRONG_MS + is_ahead)}),
            COLUMBA_OK);
        solo_start();
        for (size_t i = 0; i < COUNT_OF(users); i++) {
            struct log_rows_reader reader;
            struct log_rows_event event;
            log_rows_begin(&reader,
                           peer_asks(MESSAGE(LOG_READ, .log_read.user = users[i]))->log.packed);
            assert_true(log_rows_next(&reader, &event));
            assert_int_equal(event.kind, i < 2 ? HAPPENED_ACT : HAPPENED_LEFT);
            assert_int_equal(event.flags,
                             flags[i] | EVENT_OF_CHANNEL | (is_ahead ? EVENT_IS_TIMELESS : 0));
        }
    }
}

static void only_what_a_quorum_has_may_be_told_to_a_device_before_it_is_durable_here(void **state)
{
    (void)state;
    const uint32_t kinds[] = {HAPPENED_MESSAGE, HAPPENED_CHANGE, HAPPENED_ACT, HAPPENED_HIDING};
    const struct id ann = ANN;
    const struct cell marker = {.column = COLUMN_INBOX_MARKER, .value = id_bytes(id_of_number(1))};
    struct message *mark =
        write_of(PARTITION_USER, ann, packed_of(TABLE_INBOX, id_bytes(CLUB), marker));
    mark->write.outbox_kind = HAPPENED_MARKER;
    for (size_t i = 0; i <= COUNT_OF(kinds); i++) {
        struct session *session = session_create(solo.core, &ann, &ann, 1);
        solo_post(PEER, i < COUNT_OF(kinds) ? fanout_of(ann, kinds[i], CLUB, CLUB) : mark);
        assert_int_equal(session_ready_events(solo.core, session), i < 2);
        assert_int_equal(session->queue[0].is_own, i == COUNT_OF(kinds));
        session_remove(solo.core, session, ERR_DISPLACED);
    }
}

static void of_two_bodies_that_are_looked_up_at_once_the_first_is_taken(void **state)
{
    (void)state;
    const struct id old = id_at(solo.unix_ms - DAY_MS, "ann");
    assert_peer_asked(message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "new"), COLUMBA_OK);
    solo_start();
    const uint64_t first = solo_post(PEER, message_write_of(CLUB, old, "hello"));
    assert_peer_asked(message_write_of(CLUB, old, "hallo"), ERR_ID_CONFLICT);
    assert_int_equal(error_of(solo_answer(first)), COLUMBA_OK);
}

static void a_row_into_which_something_is_on_its_way_stays_and_those_beside_it_go(void **state)
{
    (void)state;
    const struct cell removal = {.column = COLUMN_WIDE_DELETED,
                                 .timestamp = hlc_of_unix_ms(solo.unix_ms - DAY_MS)};
    struct message *collect =
        MESSAGE(COLLECT, .collect = {0, CLUB, TEXT("\4home\4hall"), solo.unix_ms, TABLE_WIDE});
    struct message *repair = city_put(CLUB);
    repair->write.is_repair = true;
    solo_post(PEER, write_of(PARTITION_WIDE, CLUB, packed_of(TABLE_WIDE, TEXT("home"), removal)));
    solo_post(PEER, write_of(PARTITION_WIDE, CLUB, packed_of(TABLE_WIDE, TEXT("hall"), removal)));
    solo_play();
    solo_post(PEER, repair);
    assert_peer_asked(collect, COLUMBA_OK);
    assert_int_equal(solo_counters().garbage, 1);

    struct writer keys = writer_with(2 * COLLECT_MAX * ID_BYTES);
    for (unsigned i = 0; i < COLLECT_MAX; i++) {
        writer_sized(&keys, id_bytes(id_of_number(i)));
    }
    collect->collect.ids = writer_done(&keys); /* not too many, but too long */
    assert_peer_asked(collect, ERR_INVALID);
}

static void registers_and_looks_of_two_partitions_do_not_wait_for_each_other(void **state)
{
    (void)state;
    const struct id partitions[] = {CLUB, ANN};
    assert_peer_asked(message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "new"), COLUMBA_OK);
    solo_start();
    solo.holds_commits = true;
    solo.reads = 0;
    for (unsigned i = 0; i < COUNT_OF(partitions); i++) {
        solo_post(PEER, message_write_of(partitions[i], id_at(1, "ann"), "old"));
        solo_post(PEER, MESSAGE(BALLOT, .ballot = {0, PARTITION_REGISTER, id_of_number(1 + i),
                                                   BALLOT_PREPARE, .number = 1}));
    }
    assert_int_equal(solo_counters().looks, 2);
    solo_play();
    assert_int_equal(solo.reads, 4);
}

static void nothing_is_taken_whose_row_could_not_be_looked_at(void **state)
{
    (void)state;
    const struct id hello = id_at(solo.unix_ms, "ann");
    assert_peer_asked(message_write_of(CLUB, hello, "hello"), COLUMBA_OK);
    solo_start();
    solo.failing_read = 1;
    assert_peer_asked(city_put(CLUB), ERR_IO);
    for (unsigned at = 1; solo.failing_allocation == 0; at++) {
        solo.failing_allocation = at;
        solo_post(PEER, message_write_of(CLUB, hello, "hallo"));
        solo_play();
    }
    assert_int_equal(solo_counters().replica_writes, 0);
}

static void a_body_is_judged_behind_one_that_is_settled_and_behind_a_page_of_long_ones(void **state)
{
    (void)state;
    enum { COUNT = 2 + PAGE_MAX_BYTES / BODY_MAX_BYTES };
    const struct cell settled = {.column = COLUMN_MESSAGE_CONTENT, .value = text_of("ann", "hi")};
    struct writer rows = writer_with(4 * KIB);
    for (unsigned i = 1; i <= COUNT; i++) {
        const struct id id = id_at(solo.unix_ms - i, "ann");
        assert_peer_asked(message_write_of(CLUB, id, (const char *)letters(BODY_MAX_BYTES).data),
                          COLUMBA_OK);
        writer_bytes(&rows, i < COUNT ? packed_of(TABLE_MESSAGE, message_key(id), settled)
                                      : message_write_of(CLUB, id, "hi")->write.packed);
    }
    solo_start();
    assert_peer_asked(write_of(PARTITION_CONVERSATION, CLUB, writer_done(&rows)), ERR_ID_CONFLICT);
    assert_int_equal(solo_counters().looks, COUNT);
}

static void members_change_meanwhile(void)
{
    solo_post(PEER, version_put(7));
}

static void a_version_of_members_that_was_read_while_the_next_was_on_its_way_is_not_remembered(
    void **state)
{
    (void)state;
    struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
    write->write.has_outbox = true;
    assert_peer_asked(version_put(5), COLUMBA_OK);
    solo.while_committing = members_change_meanwhile;
    assert_int_equal(peer_asks(write)->written.membership_version, 5);
    assert_int_equal(peer_asks(write)->written.membership_version, 7);
}

static void a_page_of_an_inbox_keeps_to_its_bytes(void **state)
{
    (void)state;
    struct message *read = page_behind(99, ACTIVITY_ALL, 3);
    inbox_fill(6);
    read->read.limit_bytes = 1;
    assert_page(peer_asks(read), "6 +");
}

static void a_range_of_tables_ends_in_the_last_one_and_its_bounds_may_be_the_longest(void **state)
{
    (void)state;
    inbox_fill(4);
    struct message *read =
        MESSAGE(READ, .read = {0, PARTITION_USER, ANN, TABLE_DEVICE, TABLE_INBOX,
                               letters(KEY_CLUSTERING_MAX_BYTES), id_bytes(id_of_number(3)),
                               .limit_rows = 9, .limit_bytes = KIB});
    assert_page(peer_asks(read), "1 2 ");
    read->read.end = read->read.begin;
    assert_page(peer_asks(read), "1 2 3 4 ");
}

static void a_comparison_has_no_empty_part_and_no_parts_where_it_wants_rows(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 6; i++) {
        struct writer bounds = writer_with(KIB);
        writer_sized(&bounds, u64_bytes(1 + i % 3));
        assert_peer_asked(
            MESSAGE(COMPARE, .compare = {0, u64_bytes(1), u64_bytes(3), true, writer_done(&bounds),
                                         .hash_key = 1, .wants_rows = i >= 3}),
            i == 1 ? COLUMBA_OK : ERR_INVALID);
    }
}

static void a_collection_is_acknowledged_only_if_all_went_whatever_comes_into_another_partition(
    void **state)
{
    (void)state;
    const struct cell removal = {.column = COLUMN_WIDE_DELETED,
                                 .timestamp = hlc_of_unix_ms(solo.unix_ms - DAY_MS)};
    struct message *repair = city_put(ANN);
    repair->write.is_repair = true;
    for (unsigned at = 1, left = 0; left == 0; at++) {
        const uint64_t before = solo_counters().garbage;
        assert_peer_asked(
            write_of(PARTITION_WIDE, CLUB, packed_of(TABLE_WIDE, TEXT("home"), removal)),
            COLUMBA_OK);
        assert_peer_asked(
            write_of(PARTITION_WIDE, CLUB, packed_of(TABLE_WIDE, TEXT("hall"), removal)),
            COLUMBA_OK);
        solo_post(PEER, repair);
        solo.failing_allocation = at;
        const uint64_t asked = solo_post(
            PEER,
            MESSAGE(COLLECT, .collect = {0, CLUB, TEXT("\4home\4hall"), solo.unix_ms, TABLE_WIDE}));
        solo_play();
        left = solo.failing_allocation;
        solo.failing_allocation = 0;
        assert_int_equal(solo_answer(asked) == NULL || error_of(solo_answer(asked)) == COLUMBA_OK,
                         solo_counters().garbage == before + 2);
    }
}

static void a_vote_that_could_not_be_made_durable_tells_nothing_but_that(void **state)
{
    (void)state;
    solo.commits_fail = true;
    const struct message_vote *vote =
        &peer_asks(MESSAGE(BALLOT,
                           .ballot = {0, PARTITION_REGISTER, CLUB, BALLOT_ACCEPT, 4, TEXT("one")}))
             ->vote;
    assert_true(vote->error == ERR_SHUTTING_DOWN && vote->promised == 0 && vote->accepted == 0);
}

static void what_was_on_its_way_when_a_row_was_asked_for_counts_though_it_is_durable_by_the_answer(
    void **state)
{
    (void)state;
    const struct cell removal = {.column = COLUMN_WIDE_DELETED,
                                 .timestamp = hlc_of_unix_ms(DAY_MS)};
    struct message *write = message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "hello");
    write->write.membership_version = 5;
    solo_post(PEER, version_put(5));
    solo_post(PEER, write);
    solo_post(PEER, write_of(PARTITION_WIDE, CLUB, packed_of(TABLE_WIDE, TEXT("a"), removal)));
    solo_post(PEER, MESSAGE(COLLECT, .collect = {0, CLUB, TEXT("\1a"), solo.unix_ms, TABLE_WIDE}));
    solo.holds_reads = true;
    solo_play();
    solo.holds_reads = false;
    solo_play();
    assert_int_equal(solo_counters().garbage, 0);
    assert_int_equal(version_cache_get(&solo.core->versions, &write->write.partition), 0);
}

static void the_most_messages_go_with_one_collection_however_long_they_were(void **state)
{
    (void)state;
    struct id ids[COLLECT_MAX];
    const struct id club = conversation_make("club", "ann", NULL);
    for (size_t i = COUNT_OF(ids); i-- > 0;) {
        ids[i] = send_content(
            club,
            (struct content){.sender = TEXT("ann"), .body = letters(4 * KIB), .lifetime_s = 1});
    }
    assert_peer_asked(MESSAGE(COLLECT, .collect = {0, club, slice_of(ids, sizeof ids),
                                                   solo.unix_ms + DAY_MS, TABLE_MESSAGE}),
                      COLUMBA_OK);
    assert_int_equal(solo_counters().garbage, COLLECT_MAX);
}

static void a_long_page_counts_its_rows_and_a_list_is_filled_from_all_places_that_are_known(
    void **state)
{
    (void)state;
    inbox_fill(300);
    struct message *read = page_behind(999, ACTIVITY_PINNED, 12);
    solo.rows_read = 0;
    assert_page(peer_asks(read), "300 290 280 270 260 250 240 230 220 210 200 190 +");
    assert_int_equal(solo.rows_read, 1 + NEWEST_PLACES_MAX);
    read->read.flags = 0;
    read->read.begin = NOTHING;
    read->read.limit_rows = 299;
    assert_int_equal(peer_asks(read)->rows.row_count, 299);
}

static void each_message_of_a_fragment_that_was_looked_up_is_known_while_it_waits_for_the_disk(
    void **state)
{
    (void)state;
    const struct id ids[] = {id_at(2, "ann"), id_at(1, "ann")};
    struct writer rows = writer_with(KIB);
    assert_peer_asked(message_write_of(CLUB, id_at(solo.unix_ms, "ann"), "new"), COLUMBA_OK);
    solo_start();
    for (size_t i = 0; i < COUNT_OF(ids); i++) {
        writer_bytes(&rows, message_write_of(CLUB, ids[i], "hello")->write.packed);
    }
    solo_post(PEER, write_of(PARTITION_CONVERSATION, CLUB, writer_done(&rows)));
    assert_peer_asked(message_write_of(CLUB, ids[1], "hallo"), ERR_ID_CONFLICT);
}

int test_solo_served(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_page_of_an_inbox_reads_no_more_than_it_must_and_is_right_or_refused),
        TEST(a_page_of_an_inbox_is_behind_its_place_though_nothing_is_to_be_folded),
        TEST(a_page_of_an_inbox_does_not_deny_channels_that_could_not_be_read),
        TEST(a_read_keeps_its_bounds_over_a_fold_and_its_digest_is_of_those_rows_by_its_key),
        TEST(a_comparison_keeps_its_bounds_over_a_fold_and_a_chunk_is_half_of_a_summary),
        TEST(a_vote_says_how_the_register_stands_afterwards),
        TEST(a_write_that_waited_for_a_read_is_judged_anew),
        TEST(who_takes_the_last_room_for_waiting_is_answered_and_holds_up_nobody),
        TEST(rows_of_one_key_in_two_partitions_do_not_wait_for_each_other_and_a_repair_for_none),
        TEST(a_version_of_members_is_believed_as_far_as_any_clock_may_have_gone),
        TEST(the_version_of_members_is_read_once_and_follows_what_is_written),
        TEST(each_message_of_a_fragment_is_held_against_the_store_and_remembered),
        TEST(a_mark_is_an_event_only_if_its_row_names_a_conversation),
        TEST(whatever_allocation_fails_a_write_is_handed_on_as_it_came_or_not_at_all),
        TEST(a_mark_of_the_far_future_is_found_in_any_cell_of_any_row_and_only_a_mark),
        TEST(what_is_left_of_a_message_takes_its_own_body_again_and_no_other),
        TEST(what_is_left_of_a_message_is_no_rival_of_its_body),
        TEST(each_user_of_a_fan_out_has_what_it_is_to_them_also_after_a_start),
        TEST(only_what_a_quorum_has_may_be_told_to_a_device_before_it_is_durable_here),
        TEST(of_two_bodies_that_are_looked_up_at_once_the_first_is_taken),
        TEST(a_row_into_which_something_is_on_its_way_stays_and_those_beside_it_go),
        TEST(registers_and_looks_of_two_partitions_do_not_wait_for_each_other),
        TEST(nothing_is_taken_whose_row_could_not_be_looked_at),
        TEST(a_body_is_judged_behind_one_that_is_settled_and_behind_a_page_of_long_ones),
        TEST(a_version_of_members_that_was_read_while_the_next_was_on_its_way_is_not_remembered),
        TEST(a_short_cached_inbox_reports_its_channels),
        TEST(a_page_of_an_inbox_keeps_to_its_bytes),
        TEST(a_range_of_tables_ends_in_the_last_one_and_its_bounds_may_be_the_longest),
        TEST(a_comparison_has_no_empty_part_and_no_parts_where_it_wants_rows),
        TEST(a_collection_is_acknowledged_only_if_all_went_whatever_comes_into_another_partition),
        TEST(a_vote_that_could_not_be_made_durable_tells_nothing_but_that),
        TEST(
            what_was_on_its_way_when_a_row_was_asked_for_counts_though_it_is_durable_by_the_answer),
        TEST(the_most_messages_go_with_one_collection_however_long_they_were),
        TEST(a_long_page_counts_its_rows_and_a_list_is_filled_from_all_places_that_are_known),
        TEST(each_message_of_a_fragment_that_was_looked_up_is_known_while_it_waits_for_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
