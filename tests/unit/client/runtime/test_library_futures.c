/* Futures, callbacks and events: when they come, from which thread, and how they end. */
#include <fcntl.h>
#include <sys/wait.h>

#include "client/files/job.h"
#include "columba_uv.h"
#include "tests/unit/client/support/library_world.h"

/* --- futures, callbacks, events -------------------------------------------------------------- */

static int callbacks_seen;
static bool in_dispatch;

static void on_done(struct columba_future *future, void *user)
{
    assert_true(in_dispatch);
    assert_ptr_equal(user, &callbacks_seen);
    assert_ptr_equal(columba_future_user(future), user);
    assert_int_equal(columba_future_code(future), COLUMBA_ERROR_OK);
    callbacks_seen++;
    columba_future_destroy(future);
}

static void callbacks_run_inside_dispatch_only(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    callbacks_seen = 0;
    for (int i = 0; i < 100; i++) {
        columba_future_set_callback(send_text("hello"), on_done, &callbacks_seen);
    }
    while (callbacks_seen < 100) {
        in_dispatch = true;
        columba_dispatch(client, -1);
        in_dispatch = false;
    }
    /* Also of one that was done before the callback was set. */
    struct columba_future *early = send_text("hello");
    in_dispatch = true;
    columba_future_wait(early);
    in_dispatch = false;
    columba_future_set_callback(early, on_done, &callbacks_seen);
    assert_int_equal(callbacks_seen, 100);
    in_dispatch = true;
    columba_dispatch(client, 1000);
    in_dispatch = false;
    assert_int_equal(callbacks_seen, 101);
    end();
}

static void a_program_with_poll_misses_nothing(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    int done = 0;
    for (int i = 0; i < 50; i++) {
        struct columba_future *future = send_text("hello");
        columba_future_set_user(future, &done);
        struct columba_event event;
        bool found = false;
        while (!found) {
            struct pollfd ready = {.fd = columba_fd(client), .events = POLLIN};
            assert_int_equal(poll(&ready, 1, 5000), 1);
            columba_dispatch(client, 0);
            while (columba_event_next(client, &event)) {
                found = found || (event.type == COLUMBA_EVENT_DONE && event.future == future);
            }
        }
        assert_int_equal(columba_future_code(future), COLUMBA_ERROR_OK);
        columba_future_destroy(future);
    }
    end();
}

static void refused_calls_are_events_too(void **state)
{
    (void)state;
    begin_unconnected(FAKE_WELL, NULL);
    const struct columba_message_send send = {.from = "", .to = "garden"};
    struct columba_future *future = columba_send(client, &send, NULL);
    assert_true(columba_future_is_done(future));
    struct pollfd ready = {.fd = columba_fd(client), .events = POLLIN};
    assert_int_equal(poll(&ready, 1, 1000), 1);
    columba_dispatch(client, 0);
    struct columba_event event;
    assert_true(columba_event_next(client, &event));
    assert_ptr_equal(event.future, future);
    assert_false(columba_event_next(client, &event));
    columba_future_destroy(future);
    end();
}

static void who_sends_too_much_is_told_how_long_to_wait(void **state)
{
    (void)state;
    const struct columba_message_send send = {.from = "alice", .to = "garden", .body = ""};
    const struct columba_call call = {.timeout_ms = 5000};
    begin(FAKE_WELL, NULL);
    fake_refuse(node, (struct message_status){.error = ERR_RATE_LIMITED, .retry_after_ms = 60000});
    struct columba_future *future = columba_send(client, &send, &call);
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_RATE_LIMITED);
    assert_int_equal(columba_future_error(future)->retry_after_ms, 60000);
    columba_future_destroy(future);
    end();
}

static void node_events_tell_who_comes_and_goes(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_event event;
    assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
    assert_true(columba_event_next(client, &event));
    assert_int_equal(event.type, COLUMBA_EVENT_NODE_UP);
    assert_non_null(strstr(event.text, "127.0.0.1:"));
    node->fault = FAKE_CLOSES_ONCE;
    assert_int_equal(finish(send_text("hello")), COLUMBA_ERROR_OK);
    assert_true(columba_event_next(client, &event));
    assert_int_equal(event.type, COLUMBA_EVENT_NODE_DOWN);
    assert_non_null(strstr(event.text, "closed the connection"));
    end();
}

static void futures_may_go_at_any_time(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    columba_future_destroy(send_text("abandoned before it left"));
    struct columba_future *future = send_text("abandoned on the way");
    columba_dispatch(client, 0);
    columba_future_destroy(future);
    assert_int_equal(finish(send_text("kept")), COLUMBA_ERROR_OK);

    struct columba_future *outliving[100];
    for (int i = 0; i < 100; i++) {
        outliving[i] = i % 2 == 0 ? send_text("never done") : read_garden();
    }
    columba_client_destroy(client);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(columba_future_wait(outliving[i]), COLUMBA_ERROR_CANCELLED);
        columba_future_destroy(outliving[i]);
    }
    fake_stop(node);
}

static void a_malformed_step_of_a_sweep_is_rejected(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_sweep steps[] = {
        {.part = 1},
        {.position = "", .part = COLUMBA_SWEEP_PARTS},
        {.position = "", .user = "ann"},
        {.position = "0"},
        {.position = "00zz"},
        {.position = "05"},
        {.position = "01", .since_ms = 1},
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        steps[i].size = sizeof *steps;
        struct columba_future *step = columba_files_sweep(client, &steps[i], NULL);
        assert_int_equal(columba_future_code(step), COLUMBA_ERROR_INVALID);
        assert_null(columba_future_sweep_position(step));
        columba_future_destroy(step);
    }
    columba_client_destroy(client);
    fake_stop(node);
}

static void a_sweep_that_outlives_its_client_keeps_no_secret(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    const struct columba_bucket bucket = {
        .url = "http://127.0.0.1/b", .key_id = "k", .secret = "s"};
    struct columba_future *sweep =
        columba_files_sweep(client, &(struct columba_sweep){.bucket = &bucket}, NULL);
    const struct file_job *job = sweep->state;
    assert_string_equal(job->bucket.credentials.secret, "s");
    columba_client_destroy(client);
    assert_int_equal(columba_future_wait(sweep), COLUMBA_ERROR_CANCELLED);
    assert_null(job->bucket.credentials.secret);
    columba_future_destroy(sweep);
    fake_stop(node);
}

static void what_is_abandoned_takes_no_room_from_later_calls(void **state)
{
    (void)state;
    static char large[60000];
    begin(FAKE_WELL, NULL);
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = large, .body_bytes = sizeof(large)};
    for (size_t bytes = 0; bytes < 100 * MIB; bytes += sizeof(large)) { /* 64 may be under way */
        struct columba_future *future = columba_send(client, &send, NULL);
        assert_false(columba_future_is_done(future)); /* refused */
        columba_future_destroy(future);
    }
    end();
}

static int chain_left;

static void on_chain(struct columba_future *future, void *user)
{
    assert_int_equal(columba_future_code(future), COLUMBA_ERROR_OK);
    columba_future_destroy(future);
    if (--chain_left > 0) {
        columba_future_set_callback(send_text("next"), on_chain, user);
    }
}

static void a_callback_may_ask_for_the_next_thing(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    chain_left = 200;
    columba_future_set_callback(send_text("first"), on_chain, NULL);
    while (chain_left > 0) {
        columba_dispatch(client, -1);
    }
    assert_int_equal(node->asked[MESSAGE_SEND], 200);
    end();
}

static void on_uv_done(struct columba_future *future, void *user)
{
    struct columba_uv *adapter = user;
    assert_int_equal(columba_future_code(future), COLUMBA_ERROR_OK);
    columba_future_destroy(future);
    columba_uv_stop(adapter, NULL);
}

static void it_runs_on_a_libuv_loop(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    struct columba_uv adapter;
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(columba_uv_start(&adapter, &loop, client), 0);
    columba_future_set_callback(send_text("hello"), on_uv_done, &adapter);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    end();
}

static void on_cancelled(struct columba_future *future, void *user)
{
    ++*(int *)user;
    assert_int_equal(columba_future_code(future), COLUMBA_ERROR_CANCELLED);
    columba_future_destroy(future);
}

static void on_any(struct columba_future *future, void *user)
{
    ++*(int *)user;
    columba_future_destroy(future);
}

static void every_callback_runs_once_even_at_the_end(void **state)
{
    (void)state;
    int cancelled = 0, refused = 0;
    begin(FAKE_WELL, NULL);
    for (int i = 0; i < 10; i++) {
        columba_future_set_callback(send_text("never sent"), on_cancelled, &cancelled);
    }
    columba_future_set_callback(columba_send(client, NULL, NULL), on_any, &refused);
    struct columba_future *left = send_text("without a callback");
    assert_int_equal(cancelled, 0);
    columba_client_destroy(client);
    assert_int_equal(cancelled, 10);
    assert_int_equal(refused, 1);
    assert_int_equal(columba_future_code(left), COLUMBA_ERROR_CANCELLED);
    columba_future_destroy(left);
    client = NULL;
    end();
}

static void *wake_soon(void *argument)
{
    usleep(20000);
    columba_wake(argument);
    return NULL;
}

static void another_thread_wakes_a_dispatch(void **state)
{
    (void)state;
    pthread_t thread;
    begin(FAKE_WELL, NULL);
    while (columba_dispatch(client, 0) > 0) {
    }
    for (int i = 0; i < 3; i++) {
        assert_int_equal(pthread_create(&thread, NULL, wake_soon, client), 0);
        assert_int_equal(columba_dispatch(client, -1), 0);
        pthread_join(thread, NULL);
    }
    end();
}

static void on_log(enum columba_log_level level, const char *text, void *user)
{
    char *log = user;
    size_t used = strlen(log);
    snprintf(log + used, 1024 - used, "%d %s\n", (int)level, text);
}

static void the_log_tells_what_nobody_asked_for(void **state)
{
    (void)state;
    char contact[32], log[1024] = "";
    node = fake_start(FAKE_WELL);
    struct columba_options *options = columba_options_create();
    snprintf(contact, sizeof(contact), "127.0.0.1:%u", node->port);
    columba_options_set_contacts(options, contact);
    columba_options_set_log(options, on_log, log);
    client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
    assert_non_null(strstr(log, contact));
    end();
}

/* In the child nothing of the parent's is touched; exit codes tell how far it got. */
static void child_uses(struct columba_future *under_way, const int *called)
{
    every_call_refused_for(client);
    if (columba_future_wait(under_way) != COLUMBA_ERROR_INVALID) {
        _exit(2);
    }
    columba_future_destroy(under_way);
    if (columba_dispatch(client, -1) != -1) {
        _exit(3);
    }
    columba_client_destroy(client);
    _exit(*called == 0 ? 0 : 4);
}

static void a_child_is_refused_and_the_parent_goes_on(void **state)
{
    (void)state;
    int status, called = 0;
    begin(FAKE_WELL, NULL);
    assert_int_equal(finish(send_text("before")), COLUMBA_ERROR_OK);
    struct columba_future *under_way = send_text("meanwhile");
    struct columba_future *other = send_text("meanwhile, too");
    columba_future_set_callback(other, on_any, &called);
    pid_t child = fork();
    if (child == 0) {
        child_uses(under_way, &called);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    assert_int_equal(finish(under_way), COLUMBA_ERROR_OK);
    while (called == 0) {
        columba_dispatch(client, 1000);
    }
    assert_int_equal(finish(send_text("after")), COLUMBA_ERROR_OK);
    end();
}

static void on_note(struct columba_future *future, void *user)
{
    callbacks_seen = 10 * callbacks_seen + *(const int *)user;
    columba_future_destroy(future);
}

static void on_refused_again(struct columba_future *future, void *user)
{
    assert_int_equal(columba_dispatch(client, -1), 0);
    columba_future_set_callback(columba_send(client, NULL, NULL), on_note, user);
    columba_future_destroy(future);
}

static void callbacks_and_events_come_in_the_order_in_which_calls_were_done(void **state)
{
    (void)state;
    static int digits[] = {1, 2, 3};
    struct columba_future *futures[5];
    struct columba_event event;
    client = client_to(1, NULL);
    callbacks_seen = 0;
    columba_future_set_callback(columba_send(client, NULL, NULL), on_refused_again, &digits[2]);
    for (unsigned i = 0; i < 2; i++) {
        columba_future_set_callback(columba_send(client, NULL, NULL), on_note, &digits[i]);
    }
    columba_dispatch(client, 0);
    assert_int_equal(callbacks_seen, 12);
    assert_int_equal(poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, 0), 1);
    columba_dispatch(client, 0);
    assert_int_equal(callbacks_seen, 123);

    for (unsigned i = 0; i < 5; i++) {
        futures[i] = columba_send(client, NULL, NULL);
    }
    columba_future_wait(futures[0]);
    columba_future_destroy(futures[1]);
    columba_future_set_callback(futures[4], on_note, &digits[0]);
    columba_future_set_callback(futures[4], NULL, NULL);
    for (unsigned i = 2; i < 5; i++) {
        assert_true(columba_event_next(client, &event) && event.future == futures[i]);
        columba_future_destroy(futures[i]);
    }
    assert_false(columba_event_next(client, &event));
    struct columba_future *under_way = send_text("hello");
    assert_int_equal(columba_future_code(under_way), COLUMBA_ERROR_INTERNAL);
    assert_string_equal(columba_future_error(under_way)->text, "");
    columba_future_destroy(under_way);
    columba_client_destroy(client);
    columba_future_set_callback(futures[0], NULL, NULL);
    columba_future_destroy(futures[0]);
}

static bool is_readable(int timeout_ms)
{
    return poll(&(struct pollfd){.fd = columba_fd(client), .events = POLLIN}, 1, timeout_ms) == 1;
}

static void each_wake_makes_the_descriptor_readable_for_one_dispatch(void **state)
{
    (void)state;
    client = client_to(1, NULL);
    for (unsigned i = 0; i < 3; i++) {
        assert_false(is_readable(0));
        columba_wake(client);
        assert_true(is_readable(0));
        assert_int_equal(columba_dispatch(client, -1), 0);
    }
    struct timespec before, after;
    clock_gettime(CLOCK_MONOTONIC, &before);
    assert_int_equal(columba_dispatch(client, 5), 0);
    clock_gettime(CLOCK_MONOTONIC, &after);
    assert_true(after.tv_sec > before.tv_sec || after.tv_nsec - before.tv_nsec >= 5000000);
    columba_client_destroy(client);
}

static void on_count(struct columba_future *future, void *user)
{
    (void)future;
    ++*(int *)user;
}

static void what_was_done_outlasts_the_client_and_is_not_called_back_again(void **state)
{
    (void)state;
    int called = 0, count = 0;
    struct columba_event event;
    begin(FAKE_WELL, NULL);
    struct columba_future *futures[] = {send_text("hello"), send_text("again"), read_garden(),
                                        NULL};
    columba_future_set_callback(futures[0], on_count, &called);
    columba_future_set_user(futures[1], &count);
    assert_null(columba_future_history(futures[2]));
    while (count < 3) {
        assert_true(is_readable(60000) && !columba_future_is_done(futures[2]));
        count += columba_dispatch(client, 0);
    }
    assert_true(columba_event_next(client, &event) && event.future == NULL);
    assert_true(columba_event_next(client, &event) && event.text[0] == '\0');
    assert_ptr_equal(columba_future_user(event.future), &count);
    futures[3] = read_garden();
    end();
    assert_true(called == 1 && columba_future_history(futures[2])->count == 2);
    for (unsigned i = 0; i < 4; i++) {
        assert_string_equal(columba_future_error(futures[i])->text,
                            i < 3 ? "" : "the client was destroyed");
        columba_future_destroy(futures[i]);
    }
}

static void on_destroy_other(struct columba_future *future, void *user)
{
    columba_future_destroy(user);
    columba_future_destroy(future);
}

static void a_future_that_was_destroyed_is_not_called_back_nor_is_the_next_in_its_place(
    void **state)
{
    (void)state;
    int called = 0;
    client = client_to(1, NULL);
    for (unsigned is_end = 0; is_end < 2; is_end++) {
        struct columba_future *first = columba_send(client, NULL, NULL);
        struct columba_future *second = columba_send(client, NULL, NULL);
        columba_future_set_callback(first, on_destroy_other, second);
        columba_future_set_callback(second, on_count, &called);
        struct columba_future *third = columba_send(client, NULL, NULL);
        columba_future_set_callback(third, on_any, &called);
        columba_future_destroy(third);
        third = columba_send(client, NULL, NULL);
        if (is_end) {
            columba_client_destroy(client);
        } else {
            columba_dispatch(client, 0);
        }
        assert_int_equal(called, 0);
        columba_future_destroy(third);
    }
}

static uint64_t open_descriptors(void)
{
    uint64_t bits = 0;
    for (unsigned fd = 0; fd < 64; fd++) {
        bits |= (uint64_t)(fcntl((int)fd, F_GETFD) >= 0) << fd;
    }
    return bits;
}

static void a_client_leaves_no_descriptor_open_whatever_became_of_its_connections(void **state)
{
    (void)state;
    const uint64_t before = open_descriptors();
    begin(FAKE_CLOSES_ONCE, NULL);
    assert_int_equal(finish(send_text("hello")), COLUMBA_ERROR_OK);
    end();
    client = client_to(1, NULL);
    assert_int_equal(finish(columba_connect(client, &(struct columba_call){.timeout_ms = 2})) ==
                         COLUMBA_ERROR_OK,
                     false);
    columba_client_destroy(client);
    assert_int_equal(open_descriptors(), before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(callbacks_run_inside_dispatch_only),
        cmocka_unit_test(a_program_with_poll_misses_nothing),
        cmocka_unit_test(refused_calls_are_events_too),
        cmocka_unit_test(who_sends_too_much_is_told_how_long_to_wait),
        cmocka_unit_test(node_events_tell_who_comes_and_goes),
        cmocka_unit_test(futures_may_go_at_any_time),
        cmocka_unit_test(a_malformed_step_of_a_sweep_is_rejected),
        cmocka_unit_test(a_sweep_that_outlives_its_client_keeps_no_secret),
        cmocka_unit_test(what_is_abandoned_takes_no_room_from_later_calls),
        cmocka_unit_test(a_callback_may_ask_for_the_next_thing),
        cmocka_unit_test(it_runs_on_a_libuv_loop),
        cmocka_unit_test(every_callback_runs_once_even_at_the_end),
        cmocka_unit_test(another_thread_wakes_a_dispatch),
        cmocka_unit_test(the_log_tells_what_nobody_asked_for),
        cmocka_unit_test(a_child_is_refused_and_the_parent_goes_on),
        cmocka_unit_test(callbacks_and_events_come_in_the_order_in_which_calls_were_done),
        cmocka_unit_test(each_wake_makes_the_descriptor_readable_for_one_dispatch),
        cmocka_unit_test(what_was_done_outlasts_the_client_and_is_not_called_back_again),
        cmocka_unit_test(
            a_future_that_was_destroyed_is_not_called_back_nor_is_the_next_in_its_place),
        cmocka_unit_test(a_client_leaves_no_descriptor_open_whatever_became_of_its_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
