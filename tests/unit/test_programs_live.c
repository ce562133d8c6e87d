/*
 * Part of test_programs: the verdict of import --live on what no true node does. It runs in this
 * process, so that its wait for stragglers takes no time.
 */
#include "programs_world.h"

#include "client/tools/live_import.h"

/* Once the device has confirmed all, each look at the clock is a minute later. */
static _Atomic bool is_all_told;

time_t __real_time(time_t *out);
time_t __wrap_time(time_t *out);
time_t __wrap_time(time_t *out)
{
    static _Thread_local time_t ahead_s;
    ahead_s += is_all_told ? 60 : 0;
    return __real_time(out) + (is_all_told ? ahead_s : 0);
}

/* The second time in another conversation, or the library would know it again. Inboxes are empty.
 */
static bool tells_twice(struct fake_node *fake, const struct message *request,
                        struct message *answer)
{
    static struct message_sync_event events[2];
    if (request->type == MESSAGE_SEND && fake->told_count == 0) {
        fake->told[0] = fake->told[1] = request->send.message;
        fake->told_count = 2;
    }
    if (request->type != MESSAGE_SYNC) {
        *answer = (struct message){.type = MESSAGE_INBOX};
        return request->type == MESSAGE_INBOX_READ;
    }
    *answer = fake_sync(fake, &request->sync);
    answer->sync_events.events = memcpy(events, answer->sync_events.events, sizeof(events));
    events[1].conversation = id_of_name(ID_CONVERSATION, slice_of_text("b"));
    is_all_told = fake->confirmed == 2;
    return true;
}

/* Of `file`; what it prints is in `output`. */
static enum tool_exit replay(void)
{
    char contact[32];
    struct chat_log log = {0};
    struct tool tool = {.program = "columba", .contact = contact};
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    assert_true(
        chat_log_read(&log, &(struct chat_log_options){.path = file, .now_ms = fake_unix_ms()}));
    FILE *kept = stdout;
    stdout = fmemopen(output, sizeof(output), "w");
    const enum tool_exit result = live_import(&tool, &log, &(struct live_options){0});
    fclose(stdout);
    stdout = kept;
    json_decref(tool.error);
    chat_log_clear(&log);
    return result;
}

static void a_message_that_comes_twice_in_one_session_fails_a_replay(void **state)
{
    (void)state;
    FILE *log = fopen(file, "w");
    fputs("{\"conversation\":\"a\",\"sender\":\"ann\",\"ts_ms\":1714521600000,\"text\":\"x\"}\n",
          log);
    assert_int_equal(fclose(log), 0);
    pthread_mutex_lock(&node->lock);
    node->script = tells_twice;
    pthread_mutex_unlock(&node->lock);
    const enum tool_exit result = replay();
    said("0 were missing there, 0 too many, 1 came twice; 0 unread counts are wrong");
    assert_int_equal(result, TOOL_FAILED);
}

int programs_live_tests(void)
{
    const struct CMUnitTest tests[] = {
        PROGRAM_TEST(a_message_that_comes_twice_in_one_session_fails_a_replay),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    is_all_told = false;
    return failed;
}
