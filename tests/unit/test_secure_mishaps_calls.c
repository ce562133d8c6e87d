/* Of test_secure_mishaps: calls and pages of columba_secure.h that find no memory, or whose file
 * fails. They say so, and can be repeated. */
#include "client/library.h"
#include "client/secure/handover.h"

#include "mishap.h"
#include "secrecy_world.h"

static struct columba_future *call_of(unsigned number)
{
    static struct slice opened;
    static const char *const names[] = {"carl", "dave"};
    const struct columba_members_change change = {
        .conversation = "garden", .members = names, .member_count = 2};
    const struct columba_message_send send = {.to = "garden", .body = "hello", .body_bytes = 5};
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    switch (number) {
    case 0:
        return columba_secure_send(bob.secure, &send, NULL);
    case 1:
        return columba_secure_add(bob.secure, &change, NULL);
    case 2:
        return columba_secure_compare(bob.secure, "garden", NULL);
    case 3:
        return columba_secure_person(bob.secure, "alice", NULL);
    case 4:
        return handover_give(bob.secure, "phone", "secret", NULL);
    default:
        return secure_open_content(bob.secure, &garden, &(struct message_history_row){0}, &opened);
    }
}

/* They wait behind another call, so that nothing is asked of the nodes yet. */
static void a_call_that_finds_no_memory_says_so(void **state)
{
    (void)state;
    bob_says("first");
    for (unsigned number = 0; number < 6; number++) {
        for (bool has_happened = true; has_happened;) {
            struct columba_future *before = columba_secure_person(bob.secure, NULL, NULL);
            mishap_due = MISHAP_MEMORY;
            struct columba_future *future = call_of(number);
            has_happened = mishap_due == MISHAP_NONE;
            mishap_due = MISHAP_NONE;
            assert_true(future == NULL || columba_future_is_done(future) == has_happened);
            assert_int_equal(finish(future), has_happened ? ERR_NO_MEMORY : COLUMBA_OK);
            ENDS(before, OK);
        }
    }
}

static void a_device_that_finds_no_memory_is_not_opened(void **state)
{
    (void)state;
    char path[96];
    snprintf(path, sizeof(path), "%s/carl.keys", folder);
    for (struct columba_secure *carl = NULL; carl == NULL;) {
        struct columba_error_info error = {.code = COLUMBA_ERROR_TIMEOUT};
        mishap_due = MISHAP_MEMORY;
        carl = columba_secure_open(
            bob.client, &(struct columba_secure_new){.path = path, .user = "carl", .device = "pc"},
            &error);
        mishap_due = MISHAP_NONE;
        assert_int_equal(error.code, carl == NULL ? ERR_NO_MEMORY : COLUMBA_OK);
        columba_secure_close(carl);
    }
}

static void pages_fail(enum mishap kind, enum columba_error_code code)
{
    unsigned failures = 0;
    alice_says("hello");
    alice_has_sent();
    for (bool has_come = false; !has_come;) {
        struct columba_future *asked = columba_session_next(bob.session, NULL);
        mishap_due = kind;
        const enum columba_error_code ended = columba_future_wait(asked);
        mishap_due = MISHAP_NONE;
        if (ended != COLUMBA_ERROR_OK) {
            assert_int_equal(ended, code);
            assert_true(columba_future_error(asked)->text[0] != '\0' && ++failures < 1000);
        } else if (columba_future_session(asked)->count > 0) {
            assert_string_equal(columba_future_session(asked)->events[0].message.body, "hello");
            has_come = true;
        }
        columba_future_destroy(asked);
    }
    assert_true(failures > 0);
}

static void a_page_that_finds_no_memory_comes_again(void **state)
{
    (void)state;
    pages_fail(MISHAP_JOB, COLUMBA_ERROR_NO_MEMORY);
}

static void a_page_that_the_file_does_not_take_comes_again(void **state)
{
    (void)state;
    pages_fail(MISHAP_FILE, COLUMBA_ERROR_IO);
}

static void no_text_is_given_out_before_it_is_on_the_disk(void **state)
{
    (void)state;
    pages_fail(MISHAP_SYNC, COLUMBA_ERROR_IO);
}

static void a_file_for_an_endpoint_that_finds_no_memory_says_so(void **state)
{
    (void)state;
    char path[96];
    snprintf(path, sizeof(path), "%s/bob-phone.keys-lock", folder);
    const struct columba_secure_upload file = {.path = path, .endpoint.url = "http://127.0.0.1"};
    for (bool has_happened = true; has_happened;) {
        mishap_due = MISHAP_MEMORY;
        struct columba_future *put = columba_secure_attach(bob.secure, &file, NULL);
        has_happened = mishap_due == MISHAP_NONE;
        mishap_due = MISHAP_NONE;
        assert_true(!has_happened || columba_future_error(put)->code == COLUMBA_ERROR_NO_MEMORY);
        columba_future_destroy(put);
    }
}

/* Its first page waits for that. */
static void a_device_without_memory_to_publish_tries_again(void **state)
{
    (void)state;
    char path[96];
    snprintf(path, sizeof(path), "%s/carl.keys", folder);
    mishap_due = MISHAP_JOB;
    struct columba_secure *carl = columba_secure_open(
        bob.client, &(struct columba_secure_new){.path = path, .user = "carl", .device = "pc"},
        NULL);
    assert_int_equal(mishap_due, MISHAP_NONE);
    ENDS(columba_session_next(columba_secure_session(carl), NULL), OK);
    columba_secure_close(carl);
}

int test_secure_mishaps_calls(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_call_that_finds_no_memory_says_so),
        TEST(a_device_that_finds_no_memory_is_not_opened),
        TEST(a_page_that_finds_no_memory_comes_again),
        TEST(a_page_that_the_file_does_not_take_comes_again),
        TEST(no_text_is_given_out_before_it_is_on_the_disk),
        TEST(a_file_for_an_endpoint_that_finds_no_memory_says_so),
        TEST(a_device_without_memory_to_publish_tries_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
