/* What a device is told of the channels of its user. */
#include "coordinator_world.h"

#include "node/core/state.h"
#include "proto/happening.h"

static struct device ben;

/* In a channel, "news". He is told of a message, and does not ask again. */
static void ben_pauses(void)
{
    settings.fanout_members_max = 2;
    settings.hint_window_ms = 0;
    world_begin();
    done(N1, creating("news", "ann", "ann ben cid"));
    ben = (struct device){.user = "ben", .node = N2};
    device_listen(&ben);
    done(N1, sending("news", "ann", "hold on"));
    assert_true(device_step(&ben));
    ben.count = 0;
}

static void ben_says_goodbye(void)
{
    struct message goodbye = asking(&ben);
    goodbye.sync.is_last = true;
    done(ben.node, goodbye);
    ben.session++;
    ben.asked = 0;
}

static bool loses_fanouts_to_n2(uint16_t node, struct effect *effect)
{
    return loses_fanouts(node, effect) || effect->send.node != N2;
}

/* They cannot be read, or are too large for one answer. */
static void a_channel_that_was_left_is_not_done_with_before_its_last_messages_are_told(void **state)
{
    (void)state;
    for (unsigned are_large = 0; are_large <= 1; are_large++) {
        struct message last;
        ben_pauses();
        const struct content content = {.body = filler(are_large ? BODY_MAX_BYTES : 1)};
        world.meddle = loses_fanouts_to_n2;
        for (unsigned i = 0; i < PAGE_MAX_BYTES / BODY_MAX_BYTES; i++) {
            last = done(N1, sending_content("news", "ann", content));
        }
        world.meddle = NULL;
        done(N1, acting(ACT_REMOVE, "news", "ann", "ben"));
        if (!are_large) {
            reads_refuse(TABLE_MESSAGE);
        }
        while (device_heard(&ben, HAPPENED_MESSAGE, NULL) == NULL && device_step(&ben)) {
        }
        assert_int_equal(ben.error, are_large ? COLUMBA_OK : ERR_IO);
        assert_null(device_heard(&ben, HAPPENED_MESSAGE, &last.send.message));
        world.meddle = NULL;
        ben_says_goodbye();
        device_listen(&ben);
        assert_non_null(device_heard(&ben, HAPPENED_MESSAGE, &last.send.message));
        world_renew();
    }
}

int test_coordinator_following(void)
{
    const struct CMUnitTest tests[] = {
        WORLD_TEST(a_channel_that_was_left_is_not_done_with_before_its_last_messages_are_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
