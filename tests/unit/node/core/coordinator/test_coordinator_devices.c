/* What a device that listens is told, when, and what that costs. */
#include "coordinator_world.h"

#include "node/core/replica/session/session.h"
#include "node/core/replica/session/signal.h"
#include "proto/happening.h"
#include "ring/token.h"

static struct device ben;

/* He is in a group, "club", and in a channel, "news". */
static void ben_listens(void)
{
    settings.fanout_members_max = 2;
    world_begin();
    done(N1, creating("club", "ann", "ann ben"));
    done(N1, creating("news", "ann", "ann ben cid"));
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    assert_true(ben.last->is_complete);
}

static bool ben_has(const struct message *send)
{
    device_listen(&ben);
    const struct heard *heard = device_heard(&ben, HAPPENED_MESSAGE, &send->send.message);
    assert_true(heard == NULL || heard->row == NULL ||
                slice_equal(heard->row->content, send->send.content));
    return heard != NULL;
}

static bool ben_gets(const char *name)
{
    const struct message send = done(N1, sending(name, "ann", "hello"));
    return ben_has(&send);
}

/* His next question goes to a node that knows nothing of him. */
static void ben_moves_to(uint16_t node)
{
    ben.node = node;
    ben.asked = 0;
    stage_node_restarts(world.stage, node);
}

/* He is told of one more message, and does not ask again. */
static void ben_pauses(void)
{
    done(N1, sending("club", "ann", "hold on"));
    assert_true(device_step(&ben));
}

static void time_passes_for_ben(uint64_t ms)
{
    for (uint64_t passed = 0; passed < ms; passed += SECOND) {
        stage_wait(world.stage, SECOND);
        device_listen(&ben);
    }
}

static struct id unheard; /* whose log other replicas do not tell */
static unsigned unheard_count;

static bool loses_log_reads(uint16_t node, struct effect *effect)
{
    (void)node;
    const struct message *read = request_in(effect, MESSAGE_LOG_READ);
    const bool is_lost = read != NULL && id_equal(&read->log_read.user, &unheard);
    unheard_count += is_lost;
    return !is_lost;
}

static void a_question_is_answered_with_nothing_when_its_time_is_over(void **state)
{
    (void)state;
    ben_listens();
    stage_wait(world.stage, SESSION_WAIT_MS - 1);
    assert_null(answer_to(ben.asked));
    stage_wait(world.stage, 1);
    assert_non_null(answer_to(ben.asked));
}

static void a_device_is_listed_by_its_name(void **state)
{
    (void)state;
    ben_listens();
    const struct message read = {.type = MESSAGE_DEVICES_READ, .devices_read.user = user("ben")};
    assert_text(told(N1, read)->devices.rows[0].name, "phone");
}

static void a_device_follows_a_channel_from_joining_to_leaving(void **state)
{
    (void)state;
    ben_listens();
    done(N1, creating("more", "ann", "ann cid dan"));
    assert_false(ben_gets("more"));
    done(N1, acting(ACT_ADD, "more", "ann", "ben"));
    assert_true(ben_gets("more"));
    done(N1, setting("more", "ann", (struct message_conversation_set){.title = filler(3)}));
    device_listen(&ben);
    assert_non_null(device_heard(&ben, HAPPENED_ACT, NULL));
    done(N1, acting(ACT_REMOVE, "more", "ann", "ben"));
    done(N1, acting(ACT_REMOVE, "news", "ann", "ben"));
    time_passes_for_ben(2 * CALM_MS);
    unheard = conversation("more");
    unheard_count = 0;
    world.meddle = loses_log_reads;
    for (int has_moved = 0; has_moved < 2; has_moved++) {
        assert_false(ben_gets("more"));
        time_passes_for_ben(SESSION_WAIT_MS);
        assert_int_equal(unheard_count, 0);
        ben_moves_to(N3);
    }
}

static void the_record_of_an_act_names_who_did_it_to_whom(void **state)
{
    (void)state;
    struct change_record record;
    const struct id cid = user("cid"), nobody = {{0}};
    for (uint16_t keyspace = 0; keyspace < 2; keyspace++) {
        world_begin();
        stage_keyspace(world.stage, keyspace);
        done(N1, creating("club", "ann", "ann ben"));
        ben = (struct device){.user = "ben", .node = N2};
        device_listen(&ben);
        ben_pauses(); /* both acts come in one answer */
        ben.count = 0;
        done(N1, acting(ACT_ADD, "club", "ann", "cid"));
        done(N1, setting("club", "ann", (struct message_conversation_set){.title = filler(3)}));
        device_listen(&ben);
        assert_int_equal(ben.count, 2);
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(change_record_decode(ben.heard[i].event.record, &record), COLUMBA_OK);
            assert_text(record.actor, "ann");
            assert_true(id_equal(&record.message, i == 0 ? &cid : &nobody));
        }
        world_renew();
    }
}

static void a_backlog_comes_once_and_with_its_bodies_in_answers_of_any_size(void **state)
{
    (void)state;
    static const struct {
        uint32_t limit, count, page_rows;
    } cases[] = {{1, 3 * SESSION_RECENT_MAX, 0}, {4, 10, 2}, {0, SYNC_EVENTS_MAX + 20, 0}};
    static struct message sends[SYNC_EVENTS_MAX + 20];
    for (size_t at = 0; at < 2 * COUNT_OF(cases); at++) {
        const uint32_t count = cases[at / 2].count;
        ben_listens();
        ben_pauses();
        for (uint32_t i = 0; i < count; i++) {
            sends[i] = sending(at % 2 == 0 ? "club" : "news", "ann", "hello");
            post(N1, sends[i]);
        }
        stage_wait(world.stage, 1);
        ben.limit = cases[at / 2].limit;
        world.page_rows = cases[at / 2].page_rows;
        for (uint32_t i = 0; i < count; i++) {
            assert_true(ben_has(&sends[i]));
            assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &sends[i].send.message)->row);
        }
        assert_int_equal(ben.count, 1 + count);
        world_renew();
    }
}

static bool loses_fanouts_to_n2(uint16_t node, struct effect *effect)
{
    return loses_fanouts(node, effect) || effect->send.node != N2;
}

static void what_its_own_replica_has_missed_a_device_gets_from_the_others(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    ben_listens();
    world.meddle = loses_fanouts_to_n2;
    const struct message sends[] = {done(N1, sending("club", "ann", "hello")),
                                    done(N1, sending("news", "ann", "hello"))};
    time_passes_for_ben(SESSION_WAIT_MS + SECOND);
    assert_true(ben_has(&sends[0]) && ben_has(&sends[1]));

    /* At once, where one of them says that there is something. */
    const struct message later = done(N1, sending("news", "ann", "later"));
    struct message news = {.type = MESSAGE_NEWS,
                           .news = {.topology_version = 1, .channel = conversation("news")}};
    for (; news.news.position < STAGE_NODES; news.news.position++) {
        stage_peer_asks(world.stage, N1, N2, &news);
    }
    assert_true(ben_has(&later));
}

static void a_message_costs_no_look_at_other_logs_and_no_write_of_the_device(void **state)
{
    (void)state;
    static const char *const names[] = {"club", "news"};
    ben_listens();
    time_passes_for_ben(SESSION_WAIT_MS);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        assert_true(ben_gets(names[i]));
        counts_reset();
        assert_true(ben_gets(names[i]));
        assert_int_equal(world.sent[MESSAGE_LOG_READ], 0);
        assert_int_equal(world.reads_of[TABLE_MEMBER], 0);
        assert_int_equal(world.writes_to[PARTITION_USER], 0);
    }
}

static void where_a_device_is_is_written_down_soon_after_it_has_moved(void **state)
{
    (void)state;
    ben_listens();
    ben_pauses();
    for (unsigned i = 0; i <= SESSION_QUEUE_MAX; i++) { /* so they come from the logs */
        done(N1, sending("club", "ann", "hello"));
        done(N1, sending("news", "ann", "hello"));
    }
    time_passes_for_ben(2 * SESSION_WAIT_MS);
    counts_reset();
    time_passes_for_ben(SESSION_SEEN_MS / 2 - SECOND);
    assert_int_equal(world.writes_to[PARTITION_USER], 0);
    ben = (struct device){.user = "ben", .node = N2, .session = 1}; /* it has lost its cursor */
    device_listen(&ben);
    assert_int_equal(ben.count, 0);
}

static void many_channels_are_compared_some_at_a_time_and_written_down_all(void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    world_begin();
    for (unsigned i = 0; i < 30; i++) {
        done(N1, creating((const char *)text_kept("%u", i).data, "", "ann ben"));
    }
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    counts_reset();
    stage_wait(world.stage, SESSION_WAIT_MS);
    assert_int_equal(world.sent[MESSAGE_LOG_READ], 2 * (1 + FOLLOWS_COMPARED));
    const struct message send = done(N1, sending("29", "ann", "hello"));
    ben = (struct device){.user = "ben"};
    ben_moves_to(N3);
    assert_true(ben_has(&send));
}

static void a_signal_that_comes_in_the_pause_is_told_after_it(void **state)
{
    (void)state;
    const struct message typing = {
        .type = MESSAGE_TYPING,
        .typing = {.conversation = conversation("club"), .from = slice_of_text("ann")}};
    ben_listens();
    stage_wait(world.stage, SECOND);
    done(N1, typing);
    assert_true(device_step(&ben));
    done(N1, typing);
    device_listen(&ben);
    assert_int_equal(ben.count, 1);
    stage_wait(world.stage, SIGNAL_PAUSE_MS);
    device_listen(&ben);
    assert_int_equal(ben.count, 2);
}

static void a_signal_for_which_an_answer_has_no_room_is_told_after_the_pause(void **state)
{
    (void)state;
    struct message typing = {.type = MESSAGE_TYPING, .typing.conversation = conversation("all")};
    world_begin();
    done(N1, creating("all", "", "ben u0 u1"));
    ben = (struct device){.user = "ben", .node = N2, .limit = 1};
    assert_true(device_step(&ben));
    stage_wait(world.stage, SECOND);
    for (unsigned i = 0; i < 2; i++) {
        typing.typing.from = text_kept("u%u", i);
        done(N1, typing);
    }
    device_listen(&ben);
    assert_int_equal(ben.count, 1);
    stage_wait(world.stage, SIGNAL_PAUSE_MS);
    device_listen(&ben);
    assert_int_equal(ben.count, 2);
}

static void who_was_removed_is_told_nothing_more_of_a_channel_before_hearing_of_it(void **state)
{
    (void)state;
    ben_listens();
    assert_true(ben_gets("news"));
    world.meddle = loses_fanouts;
    done(N3, acting(ACT_REMOVE, "news", "ann", "ben"));
    world.meddle = NULL;
    assert_false(ben_gets("news"));
    assert_false(ben_gets("news"));
}

static void a_session_that_comes_after_a_later_one_is_displaced_by_its_node(void **state)
{
    (void)state;
    struct device later = {.user = "ben", .node = N3, .session = 1};
    world_begin();
    device_listen(&later);
    stage_node_dies(world.stage, N1);
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    assert_int_equal(ben.error, ERR_DISPLACED);
}

static void a_device_that_cannot_be_served_is_told_why(void **state)
{
    (void)state;
    struct device ann = {.user = "ann", .node = N2};
    settings.sessions_max = 1;
    ben_listens();
    device_listen(&ann);
    assert_int_equal(ann.error, ERR_OVERLOADED);

    /* It comes with an older cursor, and has to be caught up anew. */
    const struct message_sync_events *before = ben.last;
    ben_pauses();
    ben.last = before;
    stage_node_dies(world.stage, N1);
    stage_node_dies(world.stage, N3);
    assert_answered(ERR_UNAVAILABLE, N2, asking(&ben));
    stage_node_returns(world.stage, N1);
    stage_reads_fail(world.stage, N2, true);
    device_listen(&ben);
    assert_int_equal(ben.error, ERR_OVERLOADED);
}

static void nobody_is_complete_without_a_quorum_of_each_log(void **state)
{
    (void)state;
    ben_listens();
    ben_moves_to(N2);
    unheard = user("ben");
    world.meddle = loses_log_reads;
    const struct message_status *status = NULL;
    while (status == NULL) {
        const struct message *answer = ask(N2, asking(&ben));
        status = answer->type == MESSAGE_STATUS ? &answer->status : NULL;
        ben.last = status == NULL ? &answer->sync_events : ben.last;
        assert_false(status == NULL && ben.last->is_complete);
    }
    assert_int_equal(status->error, ERR_UNAVAILABLE);
    assert_int_equal(status->needed, 2);
    assert_int_equal(status->received, 1);
    unheard = conversation("news");
    ben_moves_to(N2);
    time_passes_for_ben(2 * SESSION_WAIT_MS);
    assert_false(ben.last->is_complete);
    assert_int_equal(ben.error, COLUMBA_OK);
    world.meddle = NULL;
    time_passes_for_ben(2 * SESSION_WAIT_MS);
    assert_true(ben.last->is_complete);
}

static struct message_log_read last_log_read; /* of `unheard`, at `watched` */
static uint16_t watched;

static bool notes_the_first_log_read(uint16_t node, struct effect *effect)
{
    (void)node;
    const struct message *read = request_in(effect, MESSAGE_LOG_READ);
    if (read != NULL && effect->send.node == watched && id_equal(&read->log_read.user, &unheard)) {
        last_log_read = read->log_read;
        watched = NODE_NONE;
    }
    return true;
}

static void log_watch(struct id owner, uint16_t node)
{
    unheard = owner;
    watched = node;
    world.meddle = notes_the_first_log_read;
}

static void a_replica_that_was_away_is_read_from_when_the_device_was_linked(void **state)
{
    (void)state;
    for (int is_channel = 0; is_channel < 2; is_channel++) {
        settings.fanout_members_max = 1;
        world_begin();
        done(N1, creating("news", "ann", "ann ben"));
        stage_wait(world.stage, 2 * CALM_MS);
        stage_node_dies(world.stage, N3);
        ben = (struct device){.user = "ben", .node = N2};
        device_listen(&ben);
        const uint64_t linked_ms = stage_unix_ms(world.stage);
        log_watch(is_channel ? conversation("news") : user("ben"), N3);
        stage_node_returns(world.stage, N3);
        time_passes_for_ben(SESSION_WAIT_MS + SECOND);
        assert_int_equal(watched, NODE_NONE);
        assert_false(last_log_read.only_end);
        assert_in_range(last_log_read.since_ms, linked_ms - CALM_MS, linked_ms);
        world_renew();
    }
}

static void a_device_brings_its_place_in_a_channel_to_another_node(void **state)
{
    (void)state;
    ben_listens();
    done(N1, creating("more", "ann", "ann ben cid"));
    device_listen(&ben);
    assert_true(ben_gets("more"));
    ben_moves_to(N3);
    log_watch(conversation("more"), N2);
    device_listen(&ben);
    assert_int_equal(watched, NODE_NONE);
    assert_true(last_log_read.incarnation != 0 && last_log_read.after > 0);
}

static void the_last_answer_of_a_channel_that_was_left_comes_again_if_it_is_lost(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    ben_listens();
    ben_pauses();
    world.meddle = loses_fanouts_to_n2;
    const struct message last = done(N1, sending("news", "ann", "farewell"));
    world.meddle = NULL;
    done(N1, acting(ACT_REMOVE, "news", "ann", "ben"));
    const struct message_sync_events *before = NULL;
    while (device_heard(&ben, HAPPENED_MESSAGE, &last.send.message) == NULL) {
        before = ben.last;
        assert_true(device_step(&ben));
    }
    ben.last = before;
    ben.count = 0;
    assert_true(ben_has(&last));
}

static void a_device_is_refused_rather_than_left_without_a_channel(void **state)
{
    (void)state;
    settings.sessions_max = 1;
    ben_listens();
    for (unsigned channels = 2; channels <= FOLLOWS_PER_SESSION + 1; channels++) {
        assert_int_equal(ben.error, COLUMBA_OK);
        done(N1, creating((const char *)text_kept("%u", channels).data, "", "ann ben cid"));
        device_listen(&ben);
    }
    assert_int_equal(ben.error, ERR_OVERLOADED);
}

static void a_message_comes_while_ben_waits(void)
{
    ben_listens();
    trouble_begin();
    ask(N1, sending("club", "ann", "hello"));
    trouble_end();
    stage_wait(world.stage, SESSION_WAIT_MS + SECOND);
    assert_true(answer_to(ben.asked) != NULL || dropped_by_all() > 0);
}

static void messages_come_for_ben(void)
{
    ben_listens();
    const struct message hello = done(N1, sending("club", "ann", "hello"));
    const struct message edit = done(N1, changing(CHANGE_EDIT, &hello, "ann"));
    const struct message news = done(N1, sending("news", "ann", "hello"));
    trouble_begin();
    time_passes_for_ben(8 * SECOND);
    trouble_end();
    ben.asked = 0;
    time_passes_for_ben(SECOND);
    assert_true(ben_has(&hello) && ben_has(&news));
    assert_non_null(device_heard(&ben, HAPPENED_CHANGE, &edit.change.change));
}

static void ben_comes_anew(void)
{
    settings.fanout_members_max = 1;
    world_begin();
    done(N1, creating("news", "ann", "ann ben"));
    ben = (struct device){.user = "ben", .node = N2};
    ben.last = &told_despite_trouble(N2, asking(&ben))->sync_events;
    const struct message news = done(N1, sending("news", "ann", "hello"));
    ben = (struct device){.user = "ben"};
    ben_moves_to(N3);
    assert_true(ben_has(&news));
}

static void a_device_misses_nothing_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(messages_come_for_ben);
    trouble_sweep(ben_comes_anew);
    trouble_sweep(a_message_comes_while_ben_waits);
}

static void an_event_says_where_it_was_and_whether_the_user_did_it(void **state)
{
    (void)state;
    ben_listens();
    for (unsigned i = 0; i < 8; i++) {
        const bool is_own = i % 2 == 1, is_from_log = i >= 4;
        ben.count = 0;
        ben_pauses();
        const struct message send =
            done(N1, sending(i / 2 % 2 == 0 ? "club" : "news", is_own ? "ben" : "ann", "hello"));
        if (is_from_log) {
            ben_moves_to(N3);
        }
        assert_true(ben_has(&send));
        const struct heard *heard = device_heard(&ben, HAPPENED_MESSAGE, &send.send.message);
        assert_true(id_equal(&heard->event.conversation, &send.send.conversation));
        assert_non_null(heard->row);
        assert_true(i / 2 % 2 == 1 || heard->event.is_own == is_own);
    }
}

static void each_event_comes_with_its_own_message_as_that_is_now(void **state)
{
    (void)state;
    static const enum change_kind kinds[] = {CHANGE_EDIT, CHANGE_REACTION, CHANGE_DELETION,
                                             CHANGE_HIDING};
    for (unsigned round = 0; round < 4; round++) {
        struct message sends[COUNT_OF(kinds)], changes[COUNT_OF(kinds)];
        const char *name = round % 2 == 0 ? "club" : "news";
        ben_listens();
        ben_pauses();
        for (size_t i = 0; i < COUNT_OF(kinds); i++) {
            sends[i] = done(N1, sending(name, "ann", "hello"));
            changes[i] = done(N1, changing(kinds[i], &sends[i], i == 3 ? "ben" : "ann"));
        }
        const struct message over =
            done(N1, sending_content(name, "ann", (struct content){.lifetime_s = 1}));
        stage_wait(world.stage, 2 * SECOND);
        world.page_rows = round / 2;
        device_listen(&ben);
        for (size_t i = 0; i < 2; i++) {
            const struct message_history_row *row =
                device_heard(&ben, HAPPENED_CHANGE, &changes[i].change.change)->row;
            assert_true(id_equal(&row->message, &sends[i].send.message));
            assert_bytes_equal(row->content, sends[i].send.content);
            assert_bytes_equal(row->edited, i == 0 ? changes[0].change.content : filler(0));
            assert_int_equal(row->marks.size > 0, i == 1);
        }
        assert_text(
            device_heard(&ben, HAPPENED_MESSAGE, &sends[2].send.message)->row->deleted_sender,
            "ann");
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, &sends[3].send.message)->row);
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, &over.send.message)->row);
        world_renew();
    }
}

/* From the queue, and from the log. */
static void what_an_answer_has_no_bytes_for_comes_with_the_next_one(void **state)
{
    (void)state;
    struct message sends[2 * SESSION_QUEUE_MAX], edits[COUNT_OF(sends)];
    const struct content longest = {.body = filler(BODY_MAX_BYTES)};
    ben_listens();
    for (size_t i = 0; i < COUNT_OF(sends); i++) {
        sends[i] = done(N1, sending_content("club", "ann", longest));
    }
    for (size_t count = SESSION_QUEUE_MAX; count <= COUNT_OF(sends); count *= 2) {
        device_listen(&ben);
        ben_pauses();
        ben.count = 0;
        for (size_t i = 0; i < count; i++) {
            edits[i] = changing(CHANGE_EDIT, &sends[i], "ann");
            edits[i].change.content = sending_content("club", "ann", longest).send.content;
            done(N1, edits[i]);
        }
        assert_true(device_step(&ben));
        assert_int_equal(ben.count, PAGE_MAX_BYTES / (2 * sends[0].send.content.size));
        device_listen(&ben);
        assert_int_equal(ben.count, count);
        for (size_t i = 0; i < count; i++) {
            const struct heard *heard =
                device_heard(&ben, HAPPENED_CHANGE, &edits[i].change.change);
            assert_bytes_equal(heard->row->edited, edits[i].change.content);
        }
    }
}

static void a_question_ends_the_one_that_waits_and_need_not_wait_itself(void **state)
{
    (void)state;
    ben_listens();
    struct message again = asking(&ben);
    again.sync.has_waited = true;
    const uint64_t asked = post(N2, again);
    stage_wait(world.stage, 1);
    assert_int_equal(error_of(answer_to(ben.asked)), ERR_OVERLOADED);
    assert_int_equal(error_of(answer_to(asked)), COLUMBA_OK);
    stage_wait(world.stage, SESSION_IDLE_MS - SECOND);
    done(N2, inbox_of("ben"));
    assert_int_equal(counted(N2).sessions, 1);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(counted(N2).sessions, 0);
}

static unsigned requests_left;

static bool holds_the_peers_later(uint16_t node, struct effect *effect)
{
    if (node == N2 && effect->type == EFFECT_SEND && requests_left > 0 && --requests_left == 0) {
        stage_node_hold(world.stage, N1);
        stage_node_hold(world.stage, N3);
    }
    return true;
}

/* True: the first question had to wait. */
static bool ben_asks_twice(unsigned step, bool has_moved, bool is_new, uint64_t later)
{
    ben_listens();
    ben_pauses();
    const struct message sends[] = {done(N1, sending("club", "ann", "hello")),
                                    done(N1, sending("news", "ann", "hello"))};
    if (has_moved) {
        ben_moves_to(N2);
    }
    ben = is_new ? (struct device){.user = "cid", .node = N2} : ben;
    requests_left = step;
    world.meddle = holds_the_peers_later;
    while (requests_left > 0 && device_step(&ben)) {
    }
    const bool is_held = requests_left == 0;
    const uint64_t first = ben.asked;
    requests_left = 0;
    ben.asked = 0;
    ben.session += later;
    (void)device_step(&ben);
    stage_node_release(world.stage, N1);
    stage_node_release(world.stage, N3);
    if (first != 0) {
        assert_int_equal(error_of(answer_to(first)), later == 0 ? ERR_OVERLOADED : ERR_DISPLACED);
    }
    assert_true(is_new || (ben_has(&sends[0]) && ben_has(&sends[1])));
    device_listen(&ben);
    assert_true(ben.last->is_complete && ben_gets("news"));
    world_renew();
    return is_held;
}

static void a_device_that_asks_anew_at_any_moment_misses_nothing(void **state)
{
    (void)state;
    for (unsigned kind = 0; kind < 6; kind++) {
        for (unsigned step = 1; ben_asks_twice(step, kind % 3 == 1, kind % 3 == 2, kind / 3);
             step++) {
        }
    }
}

static void a_new_device_is_placed_only_where_all_its_places_are_known_and_kept(void **state)
{
    (void)state;
    struct device cid = {.user = "cid", .node = N2};
    ben_listens();
    done(N1, creating("more", "ann", "ann ben cid"));
    for (cid.session = 0; cid.session < 2; cid.session++) {
        unheard = conversation(cid.session == 0 ? "news" : "more");
        world.meddle = loses_log_reads;
        assert_answered(ERR_UNAVAILABLE, N2, asking(&cid));
    }
    world.meddle = refuses_writes;
    assert_answered(ERR_OUTCOME_UNKNOWN, N2, asking(&cid));
}

static void a_device_is_there_until_its_goodbye_is_kept(void **state)
{
    (void)state;
    const struct message read = {.type = MESSAGE_PRESENCE_READ, .presence_read.user = user("ben")};
    ben_listens();
    time_passes_for_ben(SESSION_SEEN_MS + SESSION_WAIT_MS);
    const struct message_presence *presence = &told(N1, read)->presence;
    assert_true(presence->is_online);
    assert_in_range(stage_unix_ms(world.stage) - presence->seen_ms, 0, SESSION_SEEN_MS);
    assert_true(ben_gets("club") && ben_gets("news"));
    struct message goodbye = asking(&ben);
    goodbye.sync.is_last = true;
    world.meddle = refuses_writes;
    assert_answered(ERR_OUTCOME_UNKNOWN, N2, goodbye);
    world.meddle = NULL;
    assert_done(N2, goodbye);
    assert_false(told(N1, read)->presence.is_online);
    assert_int_equal(counted(N2).sessions, 0);
}

static void a_device_is_told_since_when_something_may_be_gone(void **state)
{
    (void)state;
    settings.log_retention_ms = 20 * CALM_MS;
    ben_listens();
    time_passes_for_ben(SESSION_SEEN_MS + SESSION_WAIT_MS);
    for (uint64_t away = 0; away < 2; away++) {
        const uint64_t left_ms = stage_unix_ms(world.stage);
        stage_clocks_jump(world.stage, (int64_t)(settings.log_retention_ms / (2 - away) + SECOND));
        ben_moves_to(N3);
        assert_true(device_step(&ben));
        assert_int_equal(ben.last->has_gap, away);
        const uint64_t complete_ms = ben.last->gap_since_ms + SYNC_GAP_MARGIN_MS;
        assert_true(away == 0 || left_ms - complete_ms < SESSION_SEEN_MS);
        time_passes_for_ben(SESSION_WAIT_MS + SECOND);
        assert_false(ben.last->has_gap);
    }
    /* Nobody knows where this one has its cursor from. */
    struct device cid = {.user = "cid", .node = N2, .last = ben.last};
    assert_true(device_step(&cid) && cid.last->has_gap);
    assert_int_equal(cid.last->gap_since_ms, 0);
}

static void of_two_places_in_a_channel_the_further_one_counts(void **state)
{
    (void)state;
    ben_listens();
    done(N1, sending("news", "ann", "first"));
    assert_true(device_step(&ben));
    const struct message_sync_events *early = ben.last;
    done(N1, sending("news", "ann", "second"));
    assert_true(device_step(&ben));
    uint64_t further = 0;
    for (uint32_t i = STAGE_NODES; i < ben.last->position_count; i++) {
        const struct message_position *position = &ben.last->positions[i];
        further = position->host.bytes[0] == 1 + N2 ? position->sequence : further;
    }
    for (unsigned i = 0; i < 2; i++) { /* the one that it brings, then the one that is kept */
        ben_moves_to(N3);
        log_watch(conversation("news"), N2);
        time_passes_for_ben(SESSION_SEEN_MS + SESSION_WAIT_MS);
        assert_true(last_log_read.after >= further);
        ben.last = early;
    }
}

int test_coordinator_devices(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_question_is_answered_with_nothing_when_its_time_is_over),
        WORLD_TEST(a_device_is_listed_by_its_name),
        WORLD_TEST(a_device_follows_a_channel_from_joining_to_leaving),
        WORLD_TEST(the_record_of_an_act_names_who_did_it_to_whom),
        WORLD_TEST(a_backlog_comes_once_and_with_its_bodies_in_answers_of_any_size),
        WORLD_TEST(what_its_own_replica_has_missed_a_device_gets_from_the_others),
        WORLD_TEST(a_message_costs_no_look_at_other_logs_and_no_write_of_the_device),
        WORLD_TEST(where_a_device_is_is_written_down_soon_after_it_has_moved),
        WORLD_TEST(many_channels_are_compared_some_at_a_time_and_written_down_all),
        WORLD_TEST(a_signal_that_comes_in_the_pause_is_told_after_it),
        WORLD_TEST(a_signal_for_which_an_answer_has_no_room_is_told_after_the_pause),
        WORLD_TEST(who_was_removed_is_told_nothing_more_of_a_channel_before_hearing_of_it),
        WORLD_TEST(a_session_that_comes_after_a_later_one_is_displaced_by_its_node),
        WORLD_TEST(a_device_that_cannot_be_served_is_told_why),
        WORLD_TEST(nobody_is_complete_without_a_quorum_of_each_log),
        WORLD_TEST(a_replica_that_was_away_is_read_from_when_the_device_was_linked),
        WORLD_TEST(a_device_brings_its_place_in_a_channel_to_another_node),
        WORLD_TEST(the_last_answer_of_a_channel_that_was_left_comes_again_if_it_is_lost),
        WORLD_TEST(a_device_is_refused_rather_than_left_without_a_channel),
        WORLD_TEST(a_device_misses_nothing_whatever_goes_wrong),
        WORLD_TEST(an_event_says_where_it_was_and_whether_the_user_did_it),
        WORLD_TEST(each_event_comes_with_its_own_message_as_that_is_now),
        WORLD_TEST(what_an_answer_has_no_bytes_for_comes_with_the_next_one),
        WORLD_TEST(a_question_ends_the_one_that_waits_and_need_not_wait_itself),
        WORLD_TEST(a_device_that_asks_anew_at_any_moment_misses_nothing),
        WORLD_TEST(a_new_device_is_placed_only_where_all_its_places_are_known_and_kept),
        WORLD_TEST(a_device_is_there_until_its_goodbye_is_kept),
        WORLD_TEST(a_device_is_told_since_when_something_may_be_gone),
        WORLD_TEST(of_two_places_in_a_channel_the_further_one_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
