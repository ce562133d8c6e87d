/* Pages: of replicas that differ, of disks that end them early, for many who ask at once. */
#include "coordinator_world.h"

#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "proto/happening.h"
#include "proto/wide.h"

/* What one replica has been given alone stays with it. */
static void world_apart_begin(void)
{
    settings.hint_window_ms = 0;
    settings.takeover_delay_ms = 10 * SECOND;
    world_begin();
}

/* ---- who is asked, and what ---- */

static struct message_read last_read;
static unsigned asked_nodes;

static bool notes_reads(uint16_t node, struct effect *effect)
{
    (void)node;
    if (request_in(effect, MESSAGE_READ) != NULL) {
        last_read = effect->send.message->read;
        asked_nodes |= 1u << effect->send.node;
    }
    return true;
}

static void club_begin(void)
{
    world_apart_begin();
    done(N1, creating("club", "ann", "ann ben"));
}

static void a_replica_to_which_there_is_no_connection_is_asked_last(void **state)
{
    (void)state;
    club_begin();
    done(N1, sending("club", "ann", "hello"));
    world.meddle = notes_reads;
    for (uint16_t away = N2; away <= N3; away++) {
        struct event event = {.type = EVENT_PEER, .peer = {.node = away, .alive = true}};
        stage_tell(world.stage, N1, &event);
        for (uint32_t limit = 1; limit <= 3; limit++) { /* the others take turns */
            struct message read = history_of("club");
            read.history_read.limit = limit;
            post(N1, read);
        }
        asked_nodes = 0;
        stage_wait(world.stage, 1);
        assert_int_equal(asked_nodes, 1u << (N2 + N3 - away));
        event.peer.connected = true;
        stage_tell(world.stage, N1, &event);
    }
}

/* Reads that differ in their limit are not shared, and the other replicas take turns. */
static unsigned replicas_asked_by_some_reads(void)
{
    for (uint32_t limit = 1; limit <= 8; limit++) {
        struct message read = history_of("club");
        read.history_read.limit = limit;
        post(N1, read);
    }
    asked_nodes = 0;
    stage_wait(world.stage, 1);
    const unsigned asked = asked_nodes;
    stage_wait(world.stage, settings.speculative_read_ms + 1);
    return asked;
}

static void a_frozen_replica_is_avoided_and_reported_until_it_recovers(void **state)
{
    (void)state;
    const unsigned both = 1u << N2 | 1u << N3;
    club_begin();
    done(N1, sending("club", "ann", "hello"));
    world.meddle = notes_reads;
    stage_node_hold(world.stage, N2);
    for (unsigned round = 0; round < 3; round++) {
        assert_false(core_peer_is_slow(stage_core(world.stage, N1), N2));
        assert_int_equal(replicas_asked_by_some_reads(), both);
        assert_int_equal(replicas_asked_by_some_reads(), 1u << N3);
        stage_wait(world.stage, SLOW_REPLICA_AVOID_MS);
    }
    assert_true(core_peer_is_slow(stage_core(world.stage, N1), N2));
    assert_false(core_peer_is_slow(stage_core(world.stage, N1), N3));
    stage_node_release(world.stage, N2);
    stage_wait(world.stage, SLOW_REPLICA_AVOID_MS);
    assert_int_equal(replicas_asked_by_some_reads(), both);
    assert_int_equal(replicas_asked_by_some_reads(), both);
    assert_false(core_peer_is_slow(stage_core(world.stage, N1), N2));
}

static void who_asks_for_a_conversations_row_has_no_member_read(void **state)
{
    (void)state;
    club_begin();
    world.meddle = notes_reads;
    done(N1, (struct message){
                 .type = MESSAGE_CONVERSATION_GET,
                 .conversation_get = {.conversation = conversation("club"), .only_row = true}});
    assert_int_equal(last_read.table_last, 0);
    assert_int_equal(last_read.limit_rows, 1);
}

static void no_two_digests_are_asked_for_under_one_key(void **state)
{
    (void)state;
    club_begin();
    world.meddle = notes_reads;
    done(N1, history_of("club"));
    const uint64_t key = last_read.digest_key;
    done(N1, history_of("club"));
    assert_int_not_equal(last_read.digest_key, key);
}

/* One may have forgotten what has been over for long, and another not yet. */
static void replicas_are_told_by_which_time_messages_are_over(void **state)
{
    (void)state;
    struct message read = history_of("club");
    club_begin();
    done(N1, sending("club", "ann", "hello"));
    world.meddle = notes_reads;
    done(N1, read);
    assert_in_range(stage_unix_ms(world.stage) - last_read.unix_ms, SECOND,
                    settings.forget_after_ms);
    read.history_read.without_deleted = true;
    done(N1, read);
    assert_in_range(stage_unix_ms(world.stage) - last_read.unix_ms, 0, SECOND);
}

/* ---- replicas that differ ---- */

static struct message row_putting(const struct id *partition, struct slice key)
{
    const struct wide_column column = {.kind = WIDE_LAST, .name = key};
    struct writer columns = writer_of(arena_allocate(&world.arena, 64), 64);
    wide_column_write(&columns, &column);
    return (struct message){
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = *partition, .key = key, .columns = writer_done(&columns)}};
}

static void pages_of_rows_have_all_that_any_replica_has(void **state)
{
    (void)state;
    world_apart_begin();
    for (unsigned round = 0; round < 16 * 3; round++) {
        const struct id partition = id_of_name(ID_WIDE, text_kept("%u", round));
        struct message read = {.type = MESSAGE_WIDE_READ,
                               .wide_read = {.partition = partition, .limit = 1 + round / 16}};
        for (unsigned row = 0; row < 4; row++) {
            done_alone(round >> row & 1, row_putting(&partition, text_kept("%u", row)));
        }
        unsigned seen = 0;
        for (bool more = true; more;) {
            const struct message_wide_page *page =
                &told(N3, at_level(CONSISTENCY_ALL, read))->wide_page;
            assert_true(page->row_count <= read.wide_read.limit);
            for (uint32_t i = 0; i < page->row_count; i++) {
                assert_bytes_equal(page->rows[i].key, text_kept("%u", seen++));
            }
            read.wide_read.from = text_kept("%u", seen);
            more = page->more;
        }
        assert_int_equal(seen, 4);
    }
}

/* `ids`: oldest first. */
static void assert_history_is(struct message read, const struct id *ids, unsigned count)
{
    struct message_history_read *asked = &read.history_read;
    unsigned seen = 0;
    for (bool more = true; more;) {
        const struct message_history *page = &told_despite_trouble(N3, read)->history;
        for (uint32_t i = 0; i < page->row_count; i++, seen++) {
            assert_true(seen < count);
            assert_true(id_equal(&page->rows[i].message,
                                 &ids[asked->oldest_first ? seen : count - 1 - seen]));
        }
        *(asked->oldest_first ? &asked->after : &asked->before) = page->next;
        more = page->more;
    }
    assert_int_equal(seen, count);
}

/* Each message is on one replica, or on all, of which one may have deleted it. */
static void living_messages_are_scattered(uint64_t seed)
{
    struct random random = {seed};
    struct message read = at_level(CONSISTENCY_ALL, history_of("club"));
    struct id living[8];
    unsigned count = 0;
    club_begin();
    for (unsigned i = 0; i < COUNT_OF(living); i++) {
        const uint16_t node = (uint16_t)random_below(&random, STAGE_NODES);
        const struct message send = sending("club", "ann", "hello");
        const uint32_t fate = random_below(&random, 3);
        (fate == 0 ? done_alone : done)(node, send);
        if (fate == 1) {
            done_alone(node, changing(CHANGE_DELETION, &send, "ann"));
        } else {
            living[count++] = send.send.message;
        }
    }
    read.history_read.without_deleted = true;
    read.history_read.oldest_first = seed % 2 == 1;
    read.history_read.limit = 1 + (uint32_t)(seed / 2 % 4);
    assert_history_is(read, living, count);
}

static void pages_of_living_messages_have_all_that_no_replica_has_deleted(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 24; seed++) {
        living_messages_are_scattered(seed);
        world_renew();
    }
}

static void living_messages_are_read(void)
{
    struct message read = at_level(CONSISTENCY_ALL, history_of("club"));
    read.history_read.without_deleted = true;
    club_begin();
    const struct id ids[] = {done(N1, sending("club", "ann", "one")).send.message,
                             done_alone(N3, sending("club", "ann", "two")).send.message};
    assert_history_is(read, ids, COUNT_OF(ids));
}

static void a_page_of_living_messages_is_whole_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(living_messages_are_read);
}

/* The nth conversation's newest message; the higher `age`, the older. */
static struct message_inbox_import_row activity(unsigned number, unsigned age)
{
    const struct id ann = user("ann");
    return (struct message_inbox_import_row){
        .user = user("ben"),
        .conversation = id_of_name(ID_CONVERSATION, text_kept("%u", number)),
        .last = message_id_make(UINT64_C(1700000000000) - age, number, &ann)};
}

static struct message importing(const struct message_inbox_import_row *rows, uint32_t count)
{
    return (struct message){.type = MESSAGE_INBOX_IMPORT,
                            .inbox_import = {.rows = rows, .row_count = count}};
}

/* Each once, in their order, behind a channel with one message. */
static void assert_inbox_is(uint32_t limit, unsigned count)
{
    struct message read = at_level(CONSISTENCY_ALL, inbox_of("ben"));
    read.inbox_read.limit = limit;
    unsigned seen = 0;
    for (bool more = true; more;) {
        const struct message_inbox *page = &told_despite_trouble(N3, read)->inbox;
        assert_in_range(page->row_count, page->more ? 1 : 0, limit);
        for (uint32_t i = 0; i < page->row_count; i++, seen++) {
            const struct message_inbox_row *row = &page->rows[i];
            const struct message_inbox_import_row expected = activity(seen - 1, seen - 1);
            assert_true(seen > 0 ? id_equal(&row->last, &expected.last) : row->unread == 1);
            read.inbox_read.after = row->conversation;
            read.inbox_read.after_last = row->last;
        }
        more = page->more;
    }
    assert_int_equal(seen, 1 + count);
}

static void inbox_begin(void)
{
    settings.fanout_members_max = 1;
    club_begin();
    done(N1, sending("club", "ann", "hello"));
}

/* One replica knows a conversation's newest message, another one an older one. */
static void an_inbox_is_in_the_order_of_the_newest_that_any_replica_knows(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 24; seed++) {
        struct random random = {seed};
        inbox_begin();
        for (unsigned i = 0; i < 7; i++) {
            const struct message_inbox_import_row rows[] = {
                activity(i, i + random_below(&random, 10)), activity(i, i)};
            for (unsigned row = 0; row < COUNT_OF(rows); row++) {
                done_alone((uint16_t)random_below(&random, STAGE_NODES), importing(&rows[row], 1));
            }
        }
        world.page_rows = seed % 2 == 0 ? 0 : 2;
        assert_inbox_is(1 + (uint32_t)(seed / 2 % 6), 7);
        world_renew();
    }
}

static void inboxes_that_differ_are_read(void)
{
    const struct message_inbox_import_row rows[] = {activity(0, 0), activity(1, 1)};
    settings.hint_window_ms = 0;
    world_begin();
    done_alone(N1, importing(&rows[0], 1));
    done_alone(N3, importing(&rows[1], 1));
    const struct message read = at_level(CONSISTENCY_ALL, inbox_of("ben"));
    assert_int_equal(told_despite_trouble(N3, read)->inbox.row_count, 2);
}

static void an_inbox_is_whole_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(inboxes_that_differ_are_read);
}

/* Two replicas have every other one. */
static void pages_may_differ_in_more_rows_than_one_read_names(void **state)
{
    (void)state;
    enum { HALF = WRITE_MAX_ROWS / 2 + 10 };
    static struct message_inbox_import_row conversations[2][HALF];
    static struct message_history_row messages[2][HALF];
    static struct id ids[1 + 2 * HALF];
    struct message read = at_level(CONSISTENCY_ALL, history_of("old"));
    inbox_begin();
    done(N1, creating("old", "", "ann"));
    for (unsigned i = 0; i < 2 * HALF; i++) {
        const struct message send = sending("old", "ann", "hello");
        conversations[i % 2][i / 2] = activity(i, i);
        ids[i] = activity(0, 2 * HALF - i).last;
        messages[i % 2][i / 2] =
            (struct message_history_row){.message = ids[i], .content = send.send.content};
    }
    for (uint16_t node = N1; node <= N2; node++) {
        done_alone(node, importing(conversations[node], HALF));
        done_alone(node, (struct message){.type = MESSAGE_HISTORY_IMPORT,
                                          .history_import = {.conversation = conversation("old"),
                                                             .rows = messages[node],
                                                             .row_count = HALF}});
    }
    assert_inbox_is(PAGE_MAX_ROWS, 2 * HALF);
    read.history_read.without_deleted = true;
    read.history_read.limit = PAGE_MAX_ROWS;
    assert_history_is(read, ids, 2 * HALF);
}

static void an_inbox_is_put_together_from_several_reads(void **state)
{
    (void)state;
    struct message_inbox_import_row rows[5];
    world_apart_begin();
    for (unsigned i = 0; i < COUNT_OF(rows); i++) {
        rows[i] = activity(i, i);
    }
    done_alone(N1, importing(rows, COUNT_OF(rows)));
    world.page_rows = 2;
    assert_int_equal(told(N1, inbox_of("ben"))->inbox.row_count, COUNT_OF(rows));
}

/* ---- replicas that are slow, or wrong ---- */

static const char *fates; /* of the next requests: Held, Lost, or neither */

static bool follows_fates(uint16_t node, struct effect *effect)
{
    (void)node;
    const char fate = effect->type == EFFECT_SEND && *fates != '\0' ? *fates++ : '.';
    if (fate == 'H') {
        stage_node_hold(world.stage, effect->send.node);
    }
    return fate != 'L';
}

/* One is late with its digest, or with its rows, and then falls silent. */
static void who_was_asked_in_vain_is_asked_anew_in_the_next_round(void **state)
{
    (void)state;
    static const char *const cases[] = {"HLL", ".HLL"};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        club_begin();
        done_alone(N1, sending("club", "ann", "hello"));
        fates = cases[i];
        world.meddle = follows_fates;
        const uint64_t asked = post(N1, history_of("club"));
        stage_wait(world.stage, 1);
        stage_wait(world.stage, settings.speculative_read_ms);
        stage_node_release(world.stage, N2);
        stage_node_release(world.stage, N3);
        assert_int_equal(await(asked)->type, MESSAGE_HISTORY);
        assert_string_equal(fates, "");
        world_renew();
    }
}

/* Two replicas have one each, and the third decides. */
static struct message two_bodies_begin(void)
{
    const struct event asked_last = {.type = EVENT_PEER, .peer = {.node = N3, .alive = true}};
    club_begin();
    stage_tell(world.stage, N1, &asked_last);
    struct message send = done_alone(N1, sending("club", "ann", "one"));
    send.send.content = sending("club", "ann", "another").send.content;
    return done_alone(N2, send);
}

static void assert_undecided_after(unsigned pauses)
{
    const uint64_t asked = post(N1, history_of("club"));
    stage_wait(world.stage, 1);
    stage_wait(world.stage, pauses * settings.speculative_read_ms - 1);
    assert_null(answer_to(asked));
    stage_wait(world.stage, 1);
    assert_true(answer_to(asked)->history.rows[0].is_undecided);
}

static bool loses_what_n3_is_given(uint16_t node, struct effect *effect)
{
    (void)node;
    return request_in(effect, MESSAGE_WRITE) == NULL || effect->send.node != N3;
}

static bool n3_takes_and_forgets(uint16_t node, struct effect *effect)
{
    return loses_what_n3_is_given(node, effect) ||
           peer_says(node, effect, (struct message){.type = MESSAGE_WRITTEN});
}

static void a_page_does_not_wait_long_for_the_replica_that_would_decide(void **state)
{
    (void)state;
    two_bodies_begin();
    world.meddle = loses_what_n3_is_given;
    assert_undecided_after(4);
    world.meddle = n3_takes_and_forgets;
    counts_reset();
    assert_true(told(N1, history_of("club"))->history.rows[0].is_undecided);
    assert_int_equal(world.sent[MESSAGE_WRITE], 1 + READ_ROUNDS_MAX);
}

static void a_message_is_not_changed_while_its_body_is_undecided(void **state)
{
    (void)state;
    const struct message send = two_bodies_begin();
    world.meddle = n3_takes_and_forgets;
    assert_answered(ERR_UNAVAILABLE, N1, changing(CHANGE_REACTION, &send, "ben"));
    stage_node_dies(world.stage, N3); /* nobody is waited for */
    const uint64_t asked = post(N1, changing(CHANGE_REACTION, &send, "ben"));
    stage_wait(world.stage, 1);
    assert_int_equal(error_of(answer_to(asked)), ERR_UNAVAILABLE);
}

static void a_message_whose_body_is_undecided_holds_up_no_device(void **state)
{
    (void)state;
    struct device ben = {.user = "ben", .node = N1};
    club_begin();
    assert_true(device_step(&ben));
    stage_node_dies(world.stage, N3);
    struct message send = done_alone(N2, sending("club", "ann", "one"));
    send.send.content = sending("club", "ann", "another").send.content;
    stage_node_hold(world.stage, N2);
    done(N1, at_level(CONSISTENCY_ONE, send));
    stage_node_release(world.stage, N2);
    device_listen(&ben);
    assert_true(device_heard(&ben, HAPPENED_MESSAGE, &send.send.message)->row->is_undecided);
}

static struct {
    enum table table;
    bool by_keys;
    unsigned times;
    struct message_rows rows;
} lie;

/* Its digests fit nothing. */
static bool peers_lie(uint16_t node, struct effect *effect)
{
    const struct message *asked = request_in(effect, MESSAGE_READ);
    if (asked == NULL || asked->read.table != lie.table || lie.times == 0 ||
        (asked->read.keys.size > 0) != lie.by_keys) {
        return true;
    }
    struct message answer = {.type = MESSAGE_ROWS, .rows.digest = filler(16)};
    if ((asked->read.flags & READ_DIGEST) == 0) {
        answer.rows = lie.rows;
        lie.rows.more = lie.rows.more && --lie.times > 1;
    }
    return peer_says(node, effect, answer);
}

static void lies_begin(enum table table, bool by_keys, struct message_rows rows)
{
    lie.table = table;
    lie.by_keys = by_keys;
    lie.times = UINT32_MAX;
    lie.rows = rows;
    world.meddle = peers_lie;
    counts_reset();
}

static void an_inbox_whose_rows_keep_moving_is_asked_for_some_times_and_no_more(void **state)
{
    (void)state;
    const struct message_inbox_import_row there = activity(1, 1), moved = activity(0, 0);
    const struct cell last = {.column = COLUMN_INBOX_LAST,
                              .value = slice_of(moved.last.bytes, ID_BYTES)};
    uint8_t bytes[128];
    struct writer packed = writer_of(bytes, sizeof bytes);
    packed_row_write(&packed,
                     &(struct packed_row){.table = TABLE_INBOX,
                                          .clustering = slice_of(&moved.conversation, ID_BYTES),
                                          .row = row_build(&world.arena, &last, 1)});
    world_begin();
    done(N1, importing(&there, 1));
    lies_begin(TABLE_INBOX, false,
               (struct message_rows){.packed = writer_done(&packed), .row_count = 1, .more = true});
    assert_answered(ERR_OVERLOADED, N1, inbox_of("ben"));
    assert_int_equal(counted(N1).digest_mismatches, 8);
    lie.times = 2; /* the second time its page is the last */
    assert_int_equal(told(N1, inbox_of("ben"))->inbox.row_count, 1);
}

static void a_page_that_says_more_and_not_where_keeps_nobody_asking(void **state)
{
    (void)state;
    const struct message_rows endless = {.more = true};
    const struct message_inbox_import_row row = activity(0, 0);
    struct message living = history_of("club");
    struct device ben = {.user = "ben", .node = N1};
    living.history_read.without_deleted = true;
    inbox_begin();
    done_alone(N1, importing(&row, 1));
    done_alone(N1, sending("club", "ann", "hello"));
    lies_begin(TABLE_INBOX, true, endless);
    assert_answered(ERR_BAD_ANSWER, N1, inbox_of("ben"));
    lies_begin(TABLE_MESSAGE, true, endless);
    assert_answered(ERR_BAD_ANSWER, N1, living);
    assert_non_null(ask(N1, inbox_of("ben")));
    lies_begin(TABLE_FOLLOWED, false, endless);
    assert_non_null(ask(N1, asking(&ben)));
    for (int by_keys = 1; by_keys >= 0; by_keys--) {
        lies_begin(TABLE_MEMBER, by_keys, endless);
        assert_non_null(ask(N1, acting(ACT_REMOVE, "club", "ann", "ann")));
    }
}

/* ---- many at once ---- */

static void three_ask_for_pages(void)
{
    static const uint32_t limits[] = {2, 3, 2, 2};
    uint64_t asked[COUNT_OF(limits)];
    club_begin();
    for (unsigned i = 0; i < 3; i++) {
        done(N1, sending("club", "ann", "hello"));
    }
    trouble_begin();
    for (unsigned i = 0; i < COUNT_OF(limits); i++) {
        struct message read = history_of("club");
        read.history_read.limit = limits[i];
        asked[i] = post(N1, read);
    }
    for (unsigned i = 0; i < COUNT_OF(limits); i++) {
        const struct message *answer = await(asked[i]);
        if (error_of(answer) == COLUMBA_OK) {
            assert_int_equal(answer->history.row_count, limits[i]);
            assert_true(answer->history.more || limits[i] == 3);
        }
    }
}

static void who_shares_a_read_gets_the_page_asked_for_or_is_told_why_not(void **state)
{
    (void)state;
    trouble_sweep(three_ask_for_pages);
}

/* ---- what is shown ---- */

static struct message pins_of_ben(void)
{
    struct message read = history_of("club");
    read.history_read.only_pinned = true;
    read.history_read.reader = user("ben");
    return read;
}

static void pins_are_found_behind_pages_of_such_as_were_taken_back(void **state)
{
    (void)state;
    struct id pinned[2];
    world_begin();
    done(N1, creating("club", "ann", "ann"));
    done(N1, acting(ACT_ADD, "club", "ann", "ben"));
    for (unsigned i = 0; i < 8; i++) {
        const struct message send = done(N1, sending("club", "ann", "hello"));
        done(N1, changing(CHANGE_PIN, &send, "ann"));
        if (i % 4 == 0) {
            pinned[i / 4] = send.send.message;
        } else {
            done(N1, changing(CHANGE_UNPIN, &send, "ann"));
        }
    }
    world.page_rows = 2;
    assert_history_is(pins_of_ben(), pinned, COUNT_OF(pinned));
}

static void a_pin_is_read(void)
{
    club_begin();
    const struct message send = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_PIN, &send, "ann"));
    assert_history_is(pins_of_ben(), &send.send.message, 1);
}

static void no_pin_is_left_out_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_pin_is_read);
}

static void a_preview_has_no_marks_and_says_whose_message_was_deleted(void **state)
{
    (void)state;
    struct message read = inbox_of("ben");
    read.inbox_read.with_previews = true;
    club_begin();
    const struct message send = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_REACTION, &send, "ben"));
    const struct message_history_row *preview = told(N2, read)->inbox.previews;
    assert_bytes_equal(preview->content, send.send.content);
    assert_int_equal(preview->marks.size, 0);
    done(N1, changing(CHANGE_DELETION, &send, "ann"));
    assert_text(told(N2, read)->inbox.previews->deleted_sender, "ann");
}

static void who_has_left_sees_the_edits_of_before_and_no_later_reaction(void **state)
{
    (void)state;
    struct message read = history_of("club");
    read.history_read.reader = user("ben");
    club_begin();
    const struct message send = done(N1, sending("club", "ann", "hello"));
    done(N1, changing(CHANGE_EDIT, &send, "ann"));
    done(N1, changing(CHANGE_EDIT, &send, "ann"));
    done(N1, acting(ACT_REMOVE, "club", "ben", "ben"));
    done(N1, changing(CHANGE_REACTION, &send, "ann"));
    const struct message_history *page = &told(N2, read)->history;
    assert_int_equal(page->row_count, 1);
    assert_int_equal(page->rows[0].edit_number, 2);
    assert_int_equal(page->rows[0].marks.size, 0);
}

static void the_body_of_two_replicas_stays_and_the_third_is_given_it(void **state)
{
    (void)state;
    for (uint16_t loser = N1; loser <= N3; loser++) {
        club_begin();
        struct message send = done_alone(loser, sending("club", "ann", "a lesser one"));

        send.send.content = sending("club", "ann", "the one of a quorum").send.content;
        done_alone((uint16_t)((loser + 1u) % STAGE_NODES), send);
        done_alone((uint16_t)((loser + 2u) % STAGE_NODES), send);
        for (uint16_t node = N1; node <= N3; node++) {
            const struct message read =
                at_level(node == N1 ? CONSISTENCY_ALL : CONSISTENCY_ONE, history_of("club"));
            const struct message_history_row *row = told(node, read)->history.rows;
            assert_bytes_equal(row->content, send.send.content);
        }
        world_renew();
    }
}

static void an_undecided_message_holds_up_neither_pins_nor_previews_nor_marks(void **state)
{
    (void)state;
    struct message inbox = inbox_of("ben");
    inbox.inbox_read.with_previews = true;
    club_begin();
    stage_node_dies(world.stage, N2);
    struct message send = done(N1, sending("club", "ann", "one"));
    done(N1, changing(CHANGE_PIN, &send, "ann"));
    stage_node_returns(world.stage, N2);
    send.send.content = sending("club", "ann", "another").send.content;
    done_alone(N2, send);
    stage_node_dies(world.stage, N3);
    assert_done(N1, pins_of_ben());
    assert_true(told(N1, inbox)->inbox.previews[0].is_undecided);
    assert_done(N1, ((struct message){.type = MESSAGE_MARK_READ,
                                      .mark_read = {.user = user("ben"),
                                                    .conversation = send.send.conversation,
                                                    .up_to = send.send.message}}));
}

static void a_message_that_one_replica_knows_to_be_deleted_needs_no_decision(void **state)
{
    (void)state;
    club_begin();
    struct message send = done_alone(N1, sending("club", "ann", "one"));
    send.send.content = sending("club", "ann", "another").send.content;
    done_alone(N2, send);
    done_alone(N3, send);
    done_alone(N3, changing(CHANGE_DELETION, &send, "ann"));
    assert_true(
        told(N1, at_level(CONSISTENCY_ALL, history_of("club")))->history.rows[0].is_deleted);
    assert_int_equal(counted(N1).settled, 0);
}

/* Each replica has every third one, and as many as a page takes. */
static void a_merged_page_is_no_longer_than_any_other(void **state)
{
    (void)state;
    struct id ids[STAGE_NODES * (PAGE_MAX_BYTES / BODY_MAX_BYTES - 1)];
    const struct content longest = {.body = filler(BODY_MAX_BYTES)};
    club_begin();
    for (unsigned i = 0; i < COUNT_OF(ids); i++) {
        const struct message send = sending_content("club", "ann", longest);
        ids[i] = done_alone((uint16_t)(i % STAGE_NODES), send).send.message;
    }
    assert_history_is(at_level(CONSISTENCY_ALL, history_of("club")), ids, COUNT_OF(ids));
}

static void a_page_of_rows_that_says_more_and_not_where_stops_no_node(void **state)
{
    (void)state;
    const struct id partition = id_of_name(ID_WIDE, filler(1));
    world_begin();
    const uint64_t stamp = hlc_of_unix_ms(stage_unix_ms(world.stage));
    const struct message requests[] = {
        {.type = MESSAGE_WIDE_READ, .wide_read.partition = partition},
        {.type = MESSAGE_WIDE_CLEAR, .wide_clear = {partition, .stamp = stamp}}};
    lies_begin(TABLE_WIDE, false, (struct message_rows){.more = true});
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_answered(ERR_BAD_ANSWER, N1, requests[i]);
    }
}

static void a_change_waits_longer_than_a_page_for_the_replica_that_would_decide(void **state)
{
    (void)state;
    const struct message send = two_bodies_begin();
    stage_node_hold(world.stage, N3);
    const uint64_t asked = post(N1, changing(CHANGE_REACTION, &send, "ben"));
    stage_wait(world.stage, 1);
    stage_wait(world.stage, 15 * settings.speculative_read_ms);
    stage_node_release(world.stage, N3);
    assert_int_equal(error_of(answer_to(asked)), COLUMBA_OK);
}

int test_coordinator_reads(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_replica_to_which_there_is_no_connection_is_asked_last),
        WORLD_TEST(a_frozen_replica_is_avoided_and_reported_until_it_recovers),
        WORLD_TEST(who_asks_for_a_conversations_row_has_no_member_read),
        WORLD_TEST(no_two_digests_are_asked_for_under_one_key),
        WORLD_TEST(replicas_are_told_by_which_time_messages_are_over),
        WORLD_TEST(pages_of_rows_have_all_that_any_replica_has),
        WORLD_TEST(pages_of_living_messages_have_all_that_no_replica_has_deleted),
        WORLD_TEST(a_page_of_living_messages_is_whole_whatever_goes_wrong),
        WORLD_TEST(an_inbox_is_in_the_order_of_the_newest_that_any_replica_knows),
        WORLD_TEST(an_inbox_is_whole_whatever_goes_wrong),
        WORLD_TEST(pages_may_differ_in_more_rows_than_one_read_names),
        WORLD_TEST(an_inbox_is_put_together_from_several_reads),
        WORLD_TEST(who_was_asked_in_vain_is_asked_anew_in_the_next_round),
        WORLD_TEST(a_page_does_not_wait_long_for_the_replica_that_would_decide),
        WORLD_TEST(a_message_is_not_changed_while_its_body_is_undecided),
        WORLD_TEST(a_message_whose_body_is_undecided_holds_up_no_device),
        WORLD_TEST(an_inbox_whose_rows_keep_moving_is_asked_for_some_times_and_no_more),
        WORLD_TEST(a_page_that_says_more_and_not_where_keeps_nobody_asking),
        WORLD_TEST(who_shares_a_read_gets_the_page_asked_for_or_is_told_why_not),
        WORLD_TEST(pins_are_found_behind_pages_of_such_as_were_taken_back),
        WORLD_TEST(no_pin_is_left_out_whatever_goes_wrong),
        WORLD_TEST(a_preview_has_no_marks_and_says_whose_message_was_deleted),
        WORLD_TEST(who_has_left_sees_the_edits_of_before_and_no_later_reaction),
        WORLD_TEST(the_body_of_two_replicas_stays_and_the_third_is_given_it),
        WORLD_TEST(an_undecided_message_holds_up_neither_pins_nor_previews_nor_marks),
        WORLD_TEST(a_message_that_one_replica_knows_to_be_deleted_needs_no_decision),
        WORLD_TEST(a_merged_page_is_no_longer_than_any_other),
        WORLD_TEST(a_page_of_rows_that_says_more_and_not_where_stops_no_node),
        WORLD_TEST(a_change_waits_longer_than_a_page_for_the_replica_that_would_decide),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
