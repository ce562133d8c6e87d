/* Rings in which not every node has everything: one replica of each row, or one that is joining. */
#include "coordinator_world.h"

#include "ring/topology.h"
#include "node/core/state.h"

#define CLUB conversation("club")
#define USERS 9u

static void one_replica(struct topology_node_spec *nodes, struct topology_factor_spec *factor)
{
    (void)nodes;
    factor->factor = 1;
}

static uint16_t home_of(enum partition_kind kind, struct id id)
{
    return partition_of(&stage_core(world.stage, N1)->cluster, kind, &id).replicas->node[0];
}

static struct device devices[USERS];

/* Each of a club's members listens where he lives. */
static void scattered_begin(void)
{
    world.shape = one_replica;
    world_begin();
    done(N1, creating("club", "", crowd(USERS)));
    for (unsigned i = 0; i < USERS; i++) {
        devices[i] =
            (struct device){.user = name_of(i), .node = home_of(PARTITION_USER, user(name_of(i)))};
        device_listen(&devices[i]);
    }
}

static void mentions_and_signals_reach_just_whom_they_are_for_wherever_he_lives(void **state)
{
    (void)state;
    scattered_begin();
    done(N1, creating("alone", "u0", ""));
    for (unsigned i = 1; i < USERS; i++) {
        const uint16_t node = (uint16_t)(i % STAGE_NODES);
        stage_wait(world.stage, SECOND);
        done(node, mentioning("club", "u0", name_of(i)));
        done(node, REQUEST(TYPING, .typing = {.conversation = CLUB, .from = TEXT(name_of(i))}));
        done(node, REQUEST(TYPING,
                           .typing = {.conversation = conversation("alone"), .from = TEXT("u0")}));
        for (unsigned k = 1; k < USERS; k++) {
            const struct message_inbox_row *row = told(N1, inbox_of(name_of(k)))->inbox.rows;
            assert_true(row->unread == i && row->mentions == (k <= i));
            devices[k].count = 0;
            device_listen(&devices[k]);
            assert_int_equal(devices[k].count, k == i ? 1 : 2);
        }
    }
}

static void a_channel_is_heard_once_on_nodes_that_have_no_log_of_it(void **state)
{
    (void)state;
    settings.fanout_members_max = 2;
    scattered_begin();
    for (unsigned round = 1; round <= 4; round++) {
        const struct message send = done(N1, sending("club", "u0", "hello"));
        for (unsigned k = 0; k < USERS; k++) {
            device_listen(&devices[k]);
            assert_int_equal(devices[k].count, round);
            assert_bytes_equal(devices[k].heard[round - 1].row->content, send.send.content);
        }
        stage_wait(world.stage, SESSION_WAIT_MS);
    }
}

static void a_message_for_whose_members_no_node_is_there_waits_in_the_outbox(void **state)
{
    (void)state;
    scattered_begin();
    const uint16_t home = home_of(PARTITION_CONVERSATION, conversation("notes"));
    struct device *away = devices;
    while (away->node == home) {
        away++;
    }
    done(home, creating("notes", "", away->user));
    stage_node_dies(world.stage, away->node);
    const struct message send = done(home, sending("notes", away->user, "hello"));
    assert_true(counted(home).fanouts_failed == 1 && counted(home).outbox_entries == 1);
    world_mend();
    device_listen(away);
    assert_non_null(device_heard(away, HAPPENED_MESSAGE, &send.send.message));
}

/* ---- N3 joins, and is to have everything in the place of N2 ---- */

static void third_joins(struct topology_node_spec *nodes, struct topology_factor_spec *factor)
{
    static const uint64_t tokens[] = {[N1] = 2, [N2] = 3, [N3] = 1};
    for (uint16_t node = N1; node <= N3; node++) {
        nodes[node].tokens = &tokens[node];
    }
    factor->factor = 2;
    nodes[N3].state = MEMBER_JOINING;
    nodes[N3].since = 1;
}

static void joining_begin(void)
{
    world.shape = third_joins;
    world_begin();
    done(N1, creating("club", "ann", "ben"));
}

static void a_node_that_joins_is_given_all_that_the_other_replicas_are(void **state)
{
    (void)state;
    joining_begin();
    counts_reset();
    done(N1, sending("club", "ann", "hello"));
    done(N1, REQUEST(REGISTER_READ, .register_read.id = CLUB));
    assert_true(world.sent[MESSAGE_WRITE] == 2 && world.sent[MESSAGE_FANOUT] == 2);
    assert_true(world.sent[MESSAGE_BALLOT] == 2 && world.sent[MESSAGE_OUTBOX_DONE] == 2);
    stage_node_dies(world.stage, N3);
    done(N1, at_level(CONSISTENCY_ONE, ruling(CONTACT_ASKS, "ben", "")));
    assert_int_equal(counted(N1).hints, 1);
}

static void body_put(uint16_t node, const struct message *send, const char *text, uint64_t stamp)
{
    cell_put(node, PARTITION_CONVERSATION, CLUB, TABLE_MESSAGE, send->send.message,
             (struct cell){
                 .column = COLUMN_MESSAGE_CONTENT,
                 .timestamp = stamp,
                 .value = sending_content("club", "ann",
                                          (struct content){.created_at_ms = 1, .body = TEXT(text)})
                              .send.content});
}

static void what_only_a_joining_node_has_is_found_by_a_read_that_asks_it(void **state)
{
    (void)state;
    joining_begin();
    for (uint32_t living = 0; living <= 1; living++) {
        const struct message send = sending("club", "ann", "");
        body_put(N3, &send, "hello", 2);
        cell_put(N3, PARTITION_USER, user("cid"), TABLE_INBOX, conversation(name_of(living)),
                 (struct cell){.column = COLUMN_INBOX_LAST,
                               .value = slice_of(&send.send.message, ID_BYTES)});
        const struct message read =
            REQUEST(HISTORY_READ, .history_read = {CLUB, .without_deleted = living});
        assert_int_equal(told(N1, at_level(CONSISTENCY_ALL, read))->history.row_count, 1 + living);
        assert_int_equal(told(N1, at_level(CONSISTENCY_ALL, inbox_of("cid")))->inbox.row_count,
                         1 + living);
    }
}

static void a_joining_node_has_no_say_in_which_body_stays_and_is_given_that(void **state)
{
    (void)state;
    static const char *const stories[] = {"abb a", "bba b", "b-a b"};
    joining_begin();
    for (size_t i = 0; i < COUNT_OF(stories); i++) {
        const struct message send = sending("club", "ann", "");
        struct content content;
        for (uint16_t node = N1; node <= N3; node++) {
            if (stories[i][node] != '-') {
                body_put(node, &send, (char[]){stories[i][node], 0}, 9u - node);
            }
        }
        for (unsigned again = 0; again <= 1; again++) {
            const struct message_history_row *row =
                told(N1, at_level(CONSISTENCY_ALL, history_of("club")))->history.rows;
            assert_int_equal(content_decode(row->content, &content), COLUMBA_OK);
            assert_text(content.body, stories[i] + 4);
            assert_int_equal(counted(N1).digest_mismatches, i + 1);
        }
    }
}

int test_coordinator_rings(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(mentions_and_signals_reach_just_whom_they_are_for_wherever_he_lives),
        WORLD_TEST(a_channel_is_heard_once_on_nodes_that_have_no_log_of_it),
        WORLD_TEST(a_message_for_whose_members_no_node_is_there_waits_in_the_outbox),
        WORLD_TEST(a_node_that_joins_is_given_all_that_the_other_replicas_are),
        WORLD_TEST(what_only_a_joining_node_has_is_found_by_a_read_that_asks_it),
        WORLD_TEST(a_joining_node_has_no_say_in_which_body_stays_and_is_given_that),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
