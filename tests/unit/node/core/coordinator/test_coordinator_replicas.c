/* Replicas that hold other bodies, are late or say what cannot be; and what is kept for them. */
#include "coordinator_world.h"

#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"

#define CLUB conversation("club")

static void club_begin(void)
{
    world_begin();
    done(N1, creating("club", "ann", "ben"));
}

/* ---- bodies that differ ---- */

/* A letter for the body that each replica has; capitals are long over, and `-` is none. */
static void bodies_begin(const char *bodies)
{
    settings.hint_window_ms = 0;
    settings.takeover_delay_ms = 10 * SECOND;
    club_begin();
    struct message send = sending("club", "ann", "");
    for (uint16_t node = N1; node <= N3; node++) {
        const struct content content = {.body = slice_of(bodies + node, 1),
                                        .created_at_ms = 1,
                                        .lifetime_s = bodies[node] < 'a'};
        send.send.content = sending_content("club", "ann", content).send.content;
        if (bodies[node] != '-') {
            done_alone(node, send);
        }
    }
    stage_clocks_jump(world.stage, 2 * settings.forget_after_ms);
}

/* `?`: it is undecided. */
static char body_in(const struct message *answer)
{
    struct content content;
    if (answer->history.row_count == 0 || answer->history.rows->is_undecided) {
        return answer->history.row_count == 0 ? '-' : '?';
    }
    assert_int_equal(content_decode(answer->history.rows->content, &content), COLUMBA_OK);
    return (char)content.body.data[0];
}

static const char *story; /* bodies, and the one that stays */

static void bodies_are_read(void)
{
    const struct message read = at_level(CONSISTENCY_ALL, history_of("club"));
    bodies_begin(story);
    const char first = body_in(told_despite_trouble(N1, read));
    assert_int_equal(first == '?' ? body_in(told(N1, read)) : first, story[4]);
    for (uint16_t node = N1; node <= N3; node++) {
        assert_int_equal(body_in(told(node, at_level(CONSISTENCY_ONE, read))), story[4]);
    }
}

static void each_replica_ends_with_the_body_of_two_or_else_of_the_first_or_else_the_least(
    void **state)
{
    (void)state;
    static const char *const stories[] = {"ba- b", "-ba b", "b-a b", "cab a", "AAb -",
                                          "bAA -", "Abb b", "A-b b", "A-- -"};
    for (size_t i = 0; i < COUNT_OF(stories); i++) {
        story = stories[i];
        bodies_are_read();
        assert_int_equal(counted(N1).settled, i + 1 < COUNT_OF(stories));
        world_renew();
    }
}

static void the_same_body_stays_whatever_goes_wrong(void **state)
{
    (void)state;
    story = "ba- b";
    trouble_sweep(bodies_are_read);
    story = "bAA -";
    trouble_sweep(bodies_are_read);
}

static void a_body_that_was_settled_is_given_to_a_replica_that_has_none(void **state)
{
    (void)state;
    bodies_begin("a--");
    const struct message_history_row *row =
        told(N1, at_level(CONSISTENCY_ONE, history_of("club")))->history.rows;
    const struct cell settled = {.column = COLUMN_MESSAGE_CONTENT,
                                 .timestamp = CONTENT_SETTLED,
                                 .value = sending("club", "ann", "b").send.content};
    cell_put(N2, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, row->message, settled);
    assert_int_equal(body_in(told(N1, at_level(CONSISTENCY_ALL, history_of("club")))), 'b');
    assert_int_equal(body_in(told(N3, at_level(CONSISTENCY_ONE, history_of("club")))), 'b');
    assert_int_equal(counted(N1).read_repairs, 2);
}

static void a_message_that_is_undecided_is_nobodys_and_holds_up_no_page(void **state)
{
    (void)state;
    bodies_begin("ba-");
    stage_node_dies(world.stage, N3);
    struct message read = history_of("club");
    read.history_read.without_deleted = true;
    assert_int_equal(body_in(told(N1, read)), '?');
    read.history_read.sender = user("ann");
    assert_int_equal(body_in(told(N1, read)), '-');
}

static bool n3_takes_nothing(uint16_t node, struct effect *effect)
{
    return request_in(effect, MESSAGE_WRITE) == NULL || effect->send.node != N3 ||
           peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_DISK_FULL));
}

static void nobody_waits_for_a_decision_by_a_replica_that_refuses(void **state)
{
    (void)state;
    for (unsigned can_read = 0; can_read <= 1; can_read++) {
        bodies_begin("ba-");
        stage_tell(world.stage, N1,
                   &(struct event){.type = EVENT_PEER, .peer = {.node = N3, .alive = true}});
        stage_reads_fail(world.stage, N3, !can_read);
        world.meddle = n3_takes_nothing;
        counts_reset();
        const uint64_t asked = post(N1, history_of("club"));
        stage_wait(world.stage, 1);
        assert_int_equal(error_of(answer_to(asked)), COLUMBA_OK);
        assert_int_equal(body_in(answer_to(asked)), '?');
        assert_int_equal(world.sent[MESSAGE_WRITE], can_read);
        world_renew();
    }
}

static bool has_ever_another_body(uint16_t node, struct effect *effect)
{
    return request_in(effect, MESSAGE_WRITE) == NULL ||
           peer_says(node, effect, REQUEST(WRITTEN, .written.error = ERR_ID_CONFLICT));
}

static void a_read_whose_repairs_keep_meeting_another_body_gives_up(void **state)
{
    (void)state;
    bodies_begin("a--");
    world.meddle = has_ever_another_body;
    assert_answered(ERR_UNAVAILABLE, N1, history_of("club"));
}

/* ---- reads ---- */

static bool tells_of_the_last_version(uint16_t node, struct effect *effect)
{
    const struct message *read = request_in(effect, MESSAGE_READ);
    const struct cell version = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                                 .value = filler(8)};
    const struct message_rows digest = {.digest = filler(16)},
                              rows = {.packed = packed_of(TABLE_CONVERSATION, filler(0), version),
                                      .row_count = 1};
    return read == NULL ||
           peer_says(node, effect,
                     REQUEST(ROWS, .rows = (read->read.flags & READ_DIGEST) != 0 ? digest : rows));
}

static void members_of_the_far_future_are_believed_from_no_peer(void **state)
{
    (void)state;
    club_begin();
    world.meddle = tells_of_the_last_version;
    assert_answered(ERR_BAD_ANSWER, N2, sending("club", "ann", "hello"));
    assert_int_equal(counted(N2).read_repairs, 0);
}

static void several_wait_for_the_next_read(void)
{
    uint64_t asked[4];
    struct message read = history_of("club");
    club_begin();
    read.history_read.after = done(N1, sending("club", "ann", "a")).send.message;
    done(N1, sending("club", "ann", "b"));
    read.history_read.before = done(N1, sending("club", "ann", "c")).send.message;
    stage_node_hold(world.stage, N2);
    stage_node_hold(world.stage, N3);
    for (size_t i = 0; i < COUNT_OF(asked); i++) {
        asked[i] = post(N1, read);
        stage_wait(world.stage, 1);
    }
    assert_int_equal(counted(N1).reads_shared, COUNT_OF(asked) - 1);
    trouble_begin();
    stage_node_release(world.stage, N2);
    stage_node_release(world.stage, N3);
    for (size_t i = 0; i < COUNT_OF(asked); i++) {
        const struct message *answer = await(asked[i]);
        assert_true(answer != NULL || dropped_by_all() > 0);
        assert_true(error_of(answer) != COLUMBA_OK ||
                    (answer->history.row_count == 1 && body_in(answer) == 'b'));
    }
}

static void all_who_wait_for_the_next_read_of_a_page_are_answered_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(several_wait_for_the_next_read);
}

static void a_read_that_times_out_is_counted_and_so_is_whom_it_asked_besides(void **state)
{
    (void)state;
    club_begin();
    isolate(N1, true);
    assert_answered(ERR_TIMEOUT, N1, history_of("club"));
    const struct core_counters counters = counted(N1);
    assert_true(counters.timeouts == 1 && counters.speculative_reads == 1 &&
                counters.unavailable == 0);
}

/* A bit for each node that served it. */
static unsigned replicas_read(uint16_t coordinator, enum consistency level)
{
    uint64_t before[N3 + 1];
    unsigned served = 0;
    for (uint16_t node = N1; node <= N3; node++) {
        before[node] = counted(node).replica_reads;
    }
    assert_int_equal(told(coordinator, at_level(level, history_of("club")))->history.row_count, 1);
    for (uint16_t node = N1; node <= N3; node++) {
        served |= (counted(node).replica_reads > before[node] ? 1u : 0u) << node;
    }
    return served;
}

static void with_full_caches_every_coordinator_reads_the_same_quorum(void **state)
{
    (void)state;
    settings.conversations_cached_max = 1;
    club_begin();
    const struct message send = sending("club", "ann", "a");
    for (uint16_t node = N1; node <= N3; node++) {
        done(node, send);
    }
    const unsigned quorum = replicas_read(N1, CONSISTENCY_QUORUM);
    assert_int_equal(__builtin_popcount(quorum), 2);
    for (uint16_t node = N1; node <= N3; node++) {
        assert_int_equal(replicas_read(node, CONSISTENCY_QUORUM), quorum);
        assert_int_equal(replicas_read(node, CONSISTENCY_ONE), 1u << node);
    }
}

static void with_full_caches_any_replica_takes_over_what_only_it_has(void **state)
{
    (void)state;
    for (uint16_t node = N1; node <= N3; node++) {
        settings.conversations_cached_max = 1;
        settings.hint_window_ms = 0;
        settings.repair_bytes_per_s = 0;
        club_begin();
        done(node, sending("club", "ann", "a"));
        world.meddle = refuses_writes;
        assert_int_not_equal(error_of(await(post(node, sending("club", "ann", "b")))), COLUMBA_OK);
        world.meddle = NULL;
        stage_wait(world.stage, CALM_MS);
        assert_int_equal(counted(node).outbox_entries, 0);
        assert_int_equal(body_in(told(N1, history_of("club"))), 'b');
        world_renew();
    }
}

static void each_list_of_an_inbox_has_what_any_replica_knows_of_it(void **state)
{
    (void)state;
    settings.hint_window_ms = 0;
    world_begin();
    for (uint16_t i = 0; i < 6; i++) {
        done(N1, creating(name_of(i), "", "ann ben"));
        done(N1, sending(name_of(i), "ann", "hello"));
        struct message pin = done(
            N1, REQUEST(INBOX_SET, .inbox_set = {user("ben"), conversation(name_of(i)),
                                                 INBOX_CHOICE_PINNED, .is_pinned = i % 2 == 0}));
        pin.inbox_set.is_pinned = i % 2 == 1;
        done_alone((uint16_t)(i % STAGE_NODES), pin);
    }
    const struct message_inbox *pinned =
        &told(N1, REQUEST(INBOX_READ,
                          .inbox_read = {user("ben"), .consistency = CONSISTENCY_ALL, .list = 3}))
             ->inbox;
    assert_int_equal(pinned->row_count, 3);
    assert_true(row_in(pinned, "u1") && row_in(pinned, "u3") && row_in(pinned, "u5"));
}

static void a_channel_is_counted_though_only_one_replica_knows_that_it_is_followed(void **state)
{
    (void)state;
    for (uint16_t node = N1; node <= N3; node++) {
        settings.fanout_members_max = 1;
        settings.hint_window_ms = 0;
        club_begin();
        world.meddle = loses_fanouts;
        done(node, acting(ACT_ADD, "club", "", "cid"));
        world.meddle = NULL;
        done(N1, sending("club", "ann", "hello"));
        assert_int_equal(told(N2, at_level(CONSISTENCY_ALL, inbox_of("cid")))->inbox.rows->unread,
                         1);
        world_renew();
    }
}

static void a_rule_of_a_later_release_or_a_row_without_one_is_no_rule(void **state)
{
    (void)state;
    static const uint8_t later = CONTACT_BLOCKED + 1, blocked = CONTACT_BLOCKED;
    const struct cell cells[] = {{.column = COLUMN_CONTACT_RULE, .value = slice_of(&later, 1)},
                                 {.column = COLUMN_CONTACT_NAME, .value = slice_of(&blocked, 1)}};
    for (size_t i = 0; i < COUNT_OF(cells); i++) {
        assert_int_equal(contact_of_row(row_build(&world.arena, &cells[i], 1)).rule, CONTACT_UNSET);
    }
}

/* ---- fan-outs ---- */

static enum columba_error late_word;

/* N2 has answered by then. */
static bool n3_is_late(uint16_t node, struct effect *effect)
{
    static struct effect asked;
    if (!loses_fanouts(node, effect) && effect->send.node == N3) {
        asked = *effect;
        return false;
    }
    if (request_in(effect, MESSAGE_OUTBOX_DONE) != NULL && effect->send.node == N3) {
        peer_says(node, &asked, REQUEST(WRITTEN, .written.error = late_word));
    }
    return true;
}

static void a_replica_that_refuses_an_event_late_is_given_it_later(void **state)
{
    (void)state;
    club_begin();
    for (uint32_t refuses = 0; refuses <= 1; refuses++) {
        late_word = refuses ? ERR_OVERLOADED : COLUMBA_OK;
        world.meddle = n3_is_late;
        done(N1, mentioning("club", "ann", "ben"));
        assert_int_equal(counted(N1).operations, 0);
        assert_int_equal(counted(N1).hints_kept, refuses);
        world_mend();
        assert_int_equal(told(N3, at_level(CONSISTENCY_ONE, inbox_of("ben")))->inbox.rows->mentions,
                         refuses);
    }
}

static unsigned woken_by[STAGE_NODES];

static bool counts_who_wakes(uint16_t node, struct effect *effect)
{
    woken_by[node] += effect->type == EFFECT_PUSH && effect->push.token.size > 0;
    return true;
}

static void waking_begin(void)
{
    settings.wakes_devices = true;
    settings.fanout_members_max = 2;
    club_begin();
    done(N1, REQUEST(DEVICE_SET, .device_set = {TEXT("ben"), TEXT("phone"),
                                                .push_token = filler(PUSH_TOKEN_MAX_BYTES)}));
    memset(woken_by, 0, sizeof woken_by);
    world.meddle = counts_who_wakes;
}

static void
only_a_new_message_is_kept_to_wake_devices_and_in_a_channel_only_one_that_names_somebody(
    void **state)
{
    (void)state;
    waking_begin();
    const struct message hello = sending("club", "ann", "hello");
    const struct {
        struct message request;
        bool wakes;
    } cases[] = {{hello, true},
                 {changing(CHANGE_EDIT, &hello, "ann"), false},
                 {changing(CHANGE_DELETION, &hello, "ann"), false},
                 {acting(ACT_ADD, "club", "ann", "cid"), false},
                 {sending("club", "ann", "to all"), false},
                 {mentioning("club", "ann", "ben"), true}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        woken_by[N1] = 0;
        stage_disk_stalls(world.stage, N1, true);
        done(N1, cases[i].request);
        stage_wait(world.stage, SECOND);
        assert_int_equal(counted(N2).outbox_entries, cases[i].wakes); /* until that is durable */
        stage_disk_stalls(world.stage, N1, false);
        stage_wait(world.stage, CALM_MS);
        assert_int_equal(woken_by[N1], cases[i].wakes);
    }
}

static void a_node_that_parts_leaves_the_waking_for_a_new_message_to_who_takes_it_over(void **state)
{
    (void)state;
    waking_begin();
    struct topology_node *nodes =
        (void *)(uintptr_t)stage_core(world.stage, N1)->cluster.topology->nodes;
    nodes[N1].state = nodes[N2].state = nodes[N3].state = MEMBER_PARTING;
    done(N1, sending("club", "ann", "hello"));
    assert_int_equal(unread_of("ben", "club"), 1);
    assert_int_equal(counted(N2).outbox_entries, 1);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(woken_by[N1] + woken_by[N2] + woken_by[N3], 1);
}

static bool n1_writes_alone(uint16_t node, struct effect *effect)
{
    return node != N1 || request_in(effect, MESSAGE_WRITE) == NULL;
}

static void who_came_into_a_channel_is_told_though_the_first_quorum_that_is_asked_lacks_the_act(
    void **state)
{
    (void)state;
    settings.fanout_members_max = 1;
    settings.hint_window_ms = 0;
    club_begin();
    world.meddle = n1_writes_alone;
    assert_answered(ERR_TIMEOUT, N1, acting(ACT_ADD, "club", "", "cid"));
    stage_reads_fail(world.stage, N1, true);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(counted(N1).outbox_entries, 1);
    world_mend();
    stage_wait(world.stage, 2 * CALM_MS);
    done(N2, sending("club", "ann", "hello"));
    assert_int_equal(unread_of("cid", "club"), 1);
}

/* ---- hints ---- */

static struct hinted hinted_for(uint16_t node)
{
    struct hinted hinted;
    core_hinted_get(stage_core(world.stage, N1), node, &hinted);
    return hinted;
}

static void token_set(void)
{
    done(N1, REQUEST(DEVICE_SET,
                     .device_set = {TEXT("ben"), TEXT("phone"), .consistency = CONSISTENCY_ONE}));
}

/* Two for N3, and one for N2. */
static void hints_begin(void)
{
    world_begin();
    for (uint16_t node = N3; node >= N2; node--) {
        stage_node_dies(world.stage, node);
        token_set();
    }
}

static void a_node_with_hints_starts(void)
{
    hints_begin();
    const struct hinted before[] = {hinted_for(N1), hinted_for(N2), hinted_for(N3)};
    assert_true(before[N3].messages == 2 && before[N3].since_ms < before[N2].since_ms);
    trouble_begin();
    stage_node_restarts(world.stage, N1);
    trouble_end();
    stage_wait(world.stage, 5 * SECOND);
    const struct hinted after[] = {hinted_for(N1), hinted_for(N2), hinted_for(N3)};
    assert_memory_equal(after, before, sizeof before);
    world_mend();
    assert_int_equal(counted(N1).hints_delivered, 3);
}

static void a_start_finds_what_is_kept_for_each_node_whatever_goes_wrong(void **state)
{
    (void)state;
    trouble_sweep(a_node_with_hints_starts);
}

static bool fails_to_read_the_counts(uint16_t node, struct effect *effect)
{
    if (effect->type == EFFECT_READ) {
        const struct read_query *query = &effect->read.query;
        stage_reads_fail(world.stage, node,
                         query->space == SPACE_LOCAL && query->begin.data[0] == LOCAL_HINTED);
    }
    return true;
}

static void hints_that_are_kept_before_the_older_ones_are_counted_add_to_those(void **state)
{
    (void)state;
    hints_begin();
    const uint64_t since_ms = hinted_for(N3).since_ms;
    world.meddle = fails_to_read_the_counts;
    stage_node_restarts(world.stage, N1);
    token_set();
    world.meddle = NULL;
    stage_reads_fail(world.stage, N1, false);
    stage_wait(world.stage, 5 * SECOND);
    assert_true(hinted_for(N3).messages == 3 && hinted_for(N3).since_ms == since_ms);
    world_mend();
    assert_int_equal(counted(N1).hints_delivered, 3 + 2);
    stage_node_restarts(world.stage, N1);
    assert_int_equal(hinted_for(N3).since_ms + hinted_for(N3).messages, 0);
}

static bool tears_the_counts(uint16_t node, struct effect *effect)
{
    (void)node;
    if (effect->type == EFFECT_PUT && effect->write.key.data[0] == LOCAL_HINTED) {
        effect->write.value.size--;
    }
    return true;
}

static void a_count_of_hints_that_is_torn_is_none(void **state)
{
    (void)state;
    world.meddle = tears_the_counts;
    hints_begin();
    stage_node_restarts(world.stage, N1);
    assert_int_equal(counted(N1).hints, 0);
    world_mend();
    assert_int_equal(counted(N1).hints_delivered, 3);
}

static void hints_that_are_given_up_before_they_are_on_the_disk_go_too_and_their_window_with_them(
    void **state)
{
    (void)state;
    settings.hint_window_ms = CALM_MS;
    club_begin();
    stage_node_dies(world.stage, N3);
    stage_disk_stalls(world.stage, N1, true);
    token_set();
    stage_wait(world.stage, settings.write_timeout_ms);
    stage_hints(world.stage, N1, false, true);
    assert_int_equal(hinted_for(N3).since_ms, 0);
    stage_disk_stalls(world.stage, N1, false);
    stage_wait(world.stage, 2 * CALM_MS);
    token_set();
    world_mend();
    assert_int_equal(counted(N1).hints_delivered, 1);
}

static void a_hint_is_taken_though_the_members_have_changed_since(void **state)
{
    (void)state;
    club_begin();
    stage_node_dies(world.stage, N3);
    done(N1, sending("club", "ann", "a"));
    stage_hints(world.stage, N1, true, false);
    stage_node_returns(world.stage, N3);
    done(N2, acting(ACT_ADD, "club", "", "cid"));
    stage_hints(world.stage, N1, false, false);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(body_in(told(N3, at_level(CONSISTENCY_ONE, history_of("club")))), 'a');
    assert_int_equal(counted(N3).takeovers, 0);
}

static void a_start_delivers_its_hints_at_once(void **state)
{
    (void)state;
    world_begin();
    stage_node_full(world.stage, N3, true);
    token_set();
    stage_node_full(world.stage, N3, false);
    stage_node_restarts(world.stage, N1);
    assert_int_equal(counted(N1).hints_delivered, 1);
}

/* ---- a disk that does not keep up ---- */

static void batch_fill(uint16_t node)
{
    struct batch *batch = &stage_core(world.stage, node)->batch;
    stage_disk_stalls(world.stage, node, true);
    batch->has_writes = true;
    while (batch_has_room(batch)) {
        batch_wait(batch, &(struct waiter){.kind = WAITER_OP, .to.op = UINT32_MAX});
    }
}

static void a_node_on_whose_disk_too_much_waits_wakes_nobody_and_lets_no_unlinked_device_in(
    void **state)
{
    (void)state;
    const struct message sync = asking(&(struct device){.user = "ann"});
    waking_begin();
    done(N2, sync);
    stage_disk_stalls(world.stage, N1, true);
    done(N2, REQUEST(DEVICE_UNLINK, .device_unlink = {sync.sync.user, sync.sync.device}));
    batch_fill(N1);
    assert_answered(ERR_OVERLOADED, N1, sync);
    done(N1, sending("club", "ann", "hello"));
    assert_int_equal(counted(N1).pushes_dropped, 1);
}

static void devices_are_woken_by_another_node_where_the_coordinators_disk_fails(void **state)
{
    (void)state;
    waking_begin();
    stage_disk_stalls(world.stage, N1, true);
    done(N1, sending("club", "ann", "hello"));
    stage_commits_fail(world.stage, N1);
    stage_disk_stalls(world.stage, N1, false);
    stage_node_restarts(world.stage, N1);
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(woken_by[N2] + woken_by[N3], 1);
}

static void a_device_that_was_unlinked_is_not_woken_by_a_later_token(void **state)
{
    (void)state;
    const struct message sync = asking(&(struct device){.user = "ben"});
    waking_begin();
    done(N2, sync);
    done(N2, REQUEST(DEVICE_UNLINK, .device_unlink = {sync.sync.user, sync.sync.device}));
    done(N1,
         REQUEST(DEVICE_SET, .device_set = {TEXT("ben"), TEXT("phone"), .push_token = filler(1)}));
    done(N1, sending("club", "ann", "hello"));
    stage_wait(world.stage, CALM_MS);
    assert_int_equal(woken_by[N1], 0);
}

static void a_message_is_over_for_all_where_one_replica_has_its_body_and_another_its_time(
    void **state)
{
    (void)state;
    struct kept room;
    bodies_begin("a--");
    const struct message_history_row *row =
        told(N1, at_level(CONSISTENCY_ONE, history_of("club")))->history.rows;
    cell_put(N2, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, row->message,
             kept_cell(row->content, 1, &room));
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(body_in(told(N3, at_level(CONSISTENCY_ALL, history_of("club")))), '-');
        assert_int_equal(counted(N3).digest_mismatches, 1);
    }
}

int test_coordinator_replicas(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(each_replica_ends_with_the_body_of_two_or_else_of_the_first_or_else_the_least),
        WORLD_TEST(the_same_body_stays_whatever_goes_wrong),
        WORLD_TEST(a_body_that_was_settled_is_given_to_a_replica_that_has_none),
        WORLD_TEST(a_message_that_is_undecided_is_nobodys_and_holds_up_no_page),
        WORLD_TEST(nobody_waits_for_a_decision_by_a_replica_that_refuses),
        WORLD_TEST(a_read_whose_repairs_keep_meeting_another_body_gives_up),
        WORLD_TEST(members_of_the_far_future_are_believed_from_no_peer),
        WORLD_TEST(all_who_wait_for_the_next_read_of_a_page_are_answered_whatever_goes_wrong),
        WORLD_TEST(a_read_that_times_out_is_counted_and_so_is_whom_it_asked_besides),
        WORLD_TEST(each_list_of_an_inbox_has_what_any_replica_knows_of_it),
        WORLD_TEST(a_channel_is_counted_though_only_one_replica_knows_that_it_is_followed),
        WORLD_TEST(a_rule_of_a_later_release_or_a_row_without_one_is_no_rule),
        WORLD_TEST(a_replica_that_refuses_an_event_late_is_given_it_later),
        WORLD_TEST(
            only_a_new_message_is_kept_to_wake_devices_and_in_a_channel_only_one_that_names_somebody),
        WORLD_TEST(a_node_that_parts_leaves_the_waking_for_a_new_message_to_who_takes_it_over),
        WORLD_TEST(
            who_came_into_a_channel_is_told_though_the_first_quorum_that_is_asked_lacks_the_act),
        WORLD_TEST(a_start_finds_what_is_kept_for_each_node_whatever_goes_wrong),
        WORLD_TEST(hints_that_are_kept_before_the_older_ones_are_counted_add_to_those),
        WORLD_TEST(a_count_of_hints_that_is_torn_is_none),
        WORLD_TEST(
            hints_that_are_given_up_before_they_are_on_the_disk_go_too_and_their_window_with_them),
        WORLD_TEST(a_hint_is_taken_though_the_members_have_changed_since),
        WORLD_TEST(with_full_caches_every_coordinator_reads_the_same_quorum),
        WORLD_TEST(with_full_caches_any_replica_takes_over_what_only_it_has),
        WORLD_TEST(a_start_delivers_its_hints_at_once),
        WORLD_TEST(a_node_on_whose_disk_too_much_waits_wakes_nobody_and_lets_no_unlinked_device_in),
        WORLD_TEST(devices_are_woken_by_another_node_where_the_coordinators_disk_fails),
        WORLD_TEST(a_device_that_was_unlinked_is_not_woken_by_a_later_token),
        WORLD_TEST(a_message_is_over_for_all_where_one_replica_has_its_body_and_another_its_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
