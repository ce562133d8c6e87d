/* What one user can pile up, by requests that are each allowed, keeps nobody from being served. */
#include "coordinator_world.h"

#include "node/core/state.h"

static struct device ben;

static void ben_listens(void)
{
    device_listen(&ben);
    assert_string_equal(error_name(ben.error), "OK");
}

static void ben_begins(void)
{
    settings.fanout_members_max = 3;
    world_begin();
    ben = (struct device){.user = "ben", .node = N2};
    ben_listens();
}

static bool ben_has(const struct message *send)
{
    return device_heard(&ben, HAPPENED_MESSAGE, &send->send.message) != NULL;
}

static void ben_closes(void)
{
    struct message last = asking(&ben);
    last.sync.is_last = true;
    done(ben.node, last);
    ben.session++;
    ben.asked = 0;
}

static struct message asking_as(const char *name, unsigned device)
{
    struct message request = asking(&(struct device){.user = name});
    request.sync.name = TEXT(name_of(device));
    request.sync.device = id_of_name(ID_DEVICE, request.sync.name);
    return request;
}

static void a_backlog_is_told_that_is_larger_than_a_nodes_memory(void **state)
{
    (void)state;
    enum { COUNT = 120 };
    for (unsigned groups = 1; groups <= 12; groups += 11) {
        settings.operations_bytes_max = 12 * MIB;
        ben_begins();
        ben_closes();
        for (unsigned i = 0; i < groups; i++) {
            done(N1, creating(name_of(i), "eve", "eve ben"));
        }
        for (unsigned i = 0; i < COUNT; i++) {
            const struct content content = {.body = filler(i < groups ? 1 : BODY_MAX_BYTES)};
            done(N1, sending_content(name_of(i % groups), "eve", content));
            told(N2, inbox_of("ben")); /* it is folded: the log has them in this order */
        }
        unsigned bodies = 0;
        while (bodies < COUNT) {
            assert_true(device_step(&ben));
            /* Pages are well filled, but for the last. */
            assert_true(ben.last->row_count >= (groups == 1 ? 10 : 2) ||
                        bodies + ben.last->row_count == COUNT);
            bodies += ben.last->row_count;
        }
        world_renew();
    }
}

static void members_are_gone_through_that_are_more_than_a_nodes_memory(void **state)
{
    (void)state;
    enum { COUNT = 12000 };
    settings.operations_bytes_max = 5 * MIB;
    ben_begins();
    done(N1, creating("news", "ann", "ann ben"));
    for (unsigned i = 0; i < COUNT; i += 200) {
        static char names[200 * NAME_MAX_BYTES + 1];
        for (unsigned k = 0; k < 200; k++) {
            sprintf(names + k * NAME_MAX_BYTES, " %0*u", (int)NAME_MAX_BYTES - 1, i + k);
        }
        done(N1, acting(ACT_ADD, "news", "", names + 1));
    }
    assert_done(N1, acting(ACT_REMOVE, "news", "ann", "ann"));
}

static void devices_are_listed_behind_pages_of_unlinked_ones(void **state)
{
    (void)state;
    world_begin();
    for (unsigned i = 0; i < 12; i++) {
        const struct message sync = done(N1, asking_as("ben", i));
        if (i % 4 != 0) {
            done(N1, REQUEST(DEVICE_UNLINK,
                             .device_unlink = {.user = user("ben"), .device = sync.sync.device}));
        }
    }
    for (world.page_rows = 1; world.page_rows < 4; world.page_rows++) {
        const struct message_devices *devices =
            &told(N2, REQUEST(DEVICES_READ, .devices_read.user = user("ben")))->devices;
        assert_int_equal(devices->row_count, 3);
        assert_false(devices->more);
        for (uint32_t i = 0; i < 3; i++) {
            const struct id named = id_of_name(ID_DEVICE, devices->rows[i].name);
            assert_true(id_equal(&named, &devices->rows[i].device));
        }
        assert_true(told(N2, REQUEST(PRESENCE_READ, .presence_read.user = user("ben")))
                        ->presence.is_online);
    }
}

static void a_list_of_devices_says_if_it_has_no_room_for_all(void **state)
{
    (void)state;
    world_begin();
    for (unsigned count = 1; count <= PAGE_MAX_ROWS + 1; count++) {
        struct message visit = asking_as("ben", count);
        visit.sync.is_last = visit.sync.has_cursor = true;
        done(N1, visit);
        if (count >= PAGE_MAX_ROWS) {
            const struct message_devices *devices =
                &told(N2, REQUEST(DEVICES_READ, .devices_read.user = user("ben")))->devices;
            assert_int_equal(devices->row_count, PAGE_MAX_ROWS);
            assert_int_equal(devices->more, count > PAGE_MAX_ROWS);
        }
    }
}

static void one_users_devices_leave_others_room_to_follow_channels(void **state)
{
    (void)state;
    enum { CHANNELS = 32 };
    settings.sessions_max = 3 * SESSIONS_OF_USER_MAX;
    ben_begins();
    for (unsigned i = 0; i < CHANNELS; i++) {
        done(N1, creating(name_of(i), "eve", "eve ann cid dan"));
    }
    unsigned served = 0;
    while (error_of(ask(N2, asking_as("eve", served))) == COLUMBA_OK) {
        served++;
    }
    assert_done(N2, asking_as("ann", 0));
    assert_int_equal(served * CHANNELS, settings.sessions_max * FOLLOWS_PER_SESSION / 2);
}

static void channels_that_were_left_make_room_within_a_session(void **state)
{
    (void)state;
    settings.followed_max = 2;
    ben_begins();
    done(N1, creating("news", "ann", "ann ben cid dan"));
    for (unsigned i = 0; i < 3; i++) {
        done(N1, creating(name_of(i), "eve", "eve ben cid dan"));
        const struct message sends[] = {done(N1, sending(name_of(i), "eve", "hello")),
                                        done(N1, sending("news", "ann", "hello"))};
        ben_listens();
        assert_true(ben_has(&sends[0]) && ben_has(&sends[1]));
        done(N1, acting(ACT_REMOVE, name_of(i), "eve", "ben"));
        ben_listens();
    }
    assert_false(ben.last->has_unfollowed);
}

static struct message said_amid_silence(const char *text)
{
    stage_wait(world.stage, CALM_MS);
    const struct message send = done(N1, sending("news", "ann", text));
    stage_wait(world.stage, CALM_MS);
    return send;
}

/* Whether the device had heard of the first stay or not, and if it goes again half-way. */
static void who_is_back_in_a_channel_is_told_of_the_stay_before(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 8; round++) {
        ben_begins();
        done(N1, creating("news", "ann", "ann eve cid dan"));
        const bool has_history = round >= 4;
        if (!has_history) {
            done(N1, setting("news", "ann",
                             (struct message_conversation_set){.history = HISTORY_FROM_JOINING}));
        }
        const struct message before = said_amid_silence("before");
        done(N1, acting(ACT_ADD, "news", "ann", "ben"));
        if (round % 2 == 0) {
            ben_listens();
        }
        ben_closes();
        const struct message first = said_amid_silence("first"), next = said_amid_silence("next");
        done(N1, acting(ACT_REMOVE, "news", "ann", "ben"));
        const struct message between = said_amid_silence("between");
        done(N1, changing(CHANGE_REACTION, &first, "ann"));
        done(N1, acting(ACT_ADD, "news", "ann", "ben"));
        const struct message again = said_amid_silence("again");
        ben.limit = 1;
        while (!ben_has(&first)) {
            assert_true(device_step(&ben));
        }
        if (round % 4 >= 2) {
            ben_closes();
        }
        ben_listens();
        assert_true(ben_has(&next) && ben_has(&again));
        assert_false(ben_has(&before));
        assert_int_equal(ben_has(&between), has_history);
        assert_int_equal(device_heard(&ben, HAPPENED_CHANGE, NULL) != NULL, has_history);
        world_renew();
    }
}

int test_coordinator_excess(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_backlog_is_told_that_is_larger_than_a_nodes_memory),
        WORLD_TEST(members_are_gone_through_that_are_more_than_a_nodes_memory),
        WORLD_TEST(devices_are_listed_behind_pages_of_unlinked_ones),
        WORLD_TEST(a_list_of_devices_says_if_it_has_no_room_for_all),
        WORLD_TEST(one_users_devices_leave_others_room_to_follow_channels),
        WORLD_TEST(channels_that_were_left_make_room_within_a_session),
        WORLD_TEST(who_is_back_in_a_channel_is_told_of_the_stay_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
