/* Of test_request_bounds: which devices are woken. */
#include "request_bounds.h"

static void device_set(const char *device, const char *token)
{
    struct message set = {.type = MESSAGE_DEVICE_SET};
    set.device_set.user = slice_of_text("ben");
    set.device_set.device = slice_of_text(device);
    set.device_set.push_token = slice_of_text(token);
    stage_ask(stage, 0, &set);
}

/* How often ben's device is woken for a message. */
static unsigned times_woken(const char *device)
{
    char woken[64];
    const struct message_member members[] = {{.name = slice_of_text("ben")}};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("club");
    create.conversation_create.members = members;
    create.conversation_create.member_count = 1;
    stage_ask(stage, 0, &create);
    listen_from_here();
    message_send(10);
    snprintf(woken, sizeof woken, "wakes the %s of ben", device);
    return times_said(woken);
}

/* Somebody else may have it by now. */
static void an_unlinked_device_is_woken_no_more(void **state)
{
    (void)state;
    struct message sync = {.type = MESSAGE_SYNC};
    sync.sync.user = id_of_name(ID_USER, slice_of_text("ben"));
    sync.sync.device = id_of_name(ID_DEVICE, slice_of_text("phone"));
    sync.sync.session = 1;
    device_set("phone", "token");
    stage_ask(stage, 0, &sync);
    stage_wait(stage, 2 * SESSION_IDLE_MS);
    assert_int_equal(times_woken("phone"), 1);
    struct message unlink = {.type = MESSAGE_DEVICE_UNLINK};
    unlink.device_unlink.user = sync.sync.user;
    unlink.device_unlink.device = sync.sync.device;
    listen_from_here();
    stage_ask(stage, 0, &unlink);
    assert_int_equal(times_said("client: STATUS OK"), 1);
    assert_int_equal(times_woken("phone"), 0);
    device_set("phone", "token"); /* as an application does whenever it starts */
    assert_int_equal(times_woken("phone"), 0);
}

/* Rows stay: those of a user who has a new phone each year must not hide the newest. */
static void devices_without_a_token_hide_none(void **state)
{
    (void)state;
    enum { OLD = 40 };
    char last[16] = "phone 0", name[16];
    for (unsigned i = 0; i <= OLD; i++) {
        snprintf(name, sizeof name, "phone %u", i);
        struct id id = id_of_name(ID_DEVICE, slice_of_text(name));
        struct id last_id = id_of_name(ID_DEVICE, slice_of_text(last));
        if (id_compare(&id, &last_id) > 0) {
            memcpy(last, name, sizeof last);
        }
        device_set(name, "token");
        device_set(name, "");
    }
    device_set(last, "token");
    assert_int_equal(times_woken(last), 1);
}

static void a_user_is_not_woken_while_suspended(void **state)
{
    (void)state;
    struct message suspend = {.type = MESSAGE_USER_SUSPEND};
    suspend.user_suspend.user = slice_of_text("ben");
    suspend.user_suspend.is_suspended = true;
    device_set("phone", "token");
    stage_ask(stage, 0, &suspend);
    assert_int_equal(times_woken("phone"), 0);
    suspend.user_suspend.is_suspended = false;
    stage_ask(stage, 0, &suspend);
    assert_int_equal(times_woken("phone"), 1);
}

int test_request_bounds_pushes(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_unlinked_device_is_woken_no_more),
        TEST(devices_without_a_token_hide_none),
        TEST(a_user_is_not_woken_while_suspended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
