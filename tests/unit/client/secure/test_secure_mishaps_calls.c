/* Of test_secure_mishaps: calls and pages of columba_secure.h that find no memory, or whose file
 * fails. They say so, and can be repeated. */
#include "client/runtime/library.h"
#include "client/secure/handover.h"

/* The world has these names for things of its own. */
#define person device_person
#define group_register device_group_register
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"
#undef person
#undef group_register

#include "mishap.h"
#include "tests/unit/client/support/secrecy_world.h"

static int begin_counting(void **state)
{
    mishaps_begin();
    return begin_both(state);
}

static int end_counting(void **state)
{
    const int result = end_both(state);
    mishaps_end();
    return result;
}

#undef TEST
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_counting, end_counting)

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
            bob.client,
            &(struct columba_secure_new){
                .path = path, .user = "carl", .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE},
            &error);
        mishap_due = MISHAP_NONE;
        assert_true(error.code == (carl == NULL ? COLUMBA_ERROR_NO_MEMORY : COLUMBA_ERROR_OK) ||
                    strstr(error.text, strerror(ENOMEM)) != NULL);
        columba_secure_close(carl);
    }
}

static void bob_is_told(const char *text)
{
    struct device *device = bob.secure->device;
    database_begin(&device->database, DATABASE_WRITE);
    known_notice_add(device, slice_of_text("alice"), text, false);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

/* Returns the texts of the first that does not fail, and has any. */
static const char *page_after(enum mishap kind, enum columba_error_code code)
{
    static char texts[200];
    texts[0] = '\0';
    for (unsigned turn = 0; texts[0] == '\0'; turn++) {
        struct columba_future *asked = columba_session_next(bob.session, NULL);
        assert_true(turn < 1000);
        while (!columba_future_is_done(asked)) { /* also behind what it can do without */
            mishap_due = kind;
            columba_dispatch(bob.client, 100);
        }
        const enum columba_error_code ended = columba_future_wait(asked);
        mishap_due = MISHAP_NONE;
        if (ended != COLUMBA_ERROR_OK) {
            assert_int_equal(ended == COLUMBA_ERROR_TOO_LARGE ? COLUMBA_ERROR_NO_MEMORY : ended,
                             code);
            assert_non_null(strstr(columba_future_error(asked)->text,
                                   code == COLUMBA_ERROR_IO ? ".keys: " : " "));
        }
        for (size_t i = 0; ended == COLUMBA_ERROR_OK && i < columba_future_session(asked)->count;
             i++) {
            const struct columba_session_event *event = &columba_future_session(asked)->events[i];
            const struct columba_message *told = &event->message;
            sprintf(strchr(texts, '\0'), "%s%.20s%.9s|", told->is_encrypted ? "*" : "",
                    told->reaction_count > 0 ? told->reactions[0].text : (const char *)told->body,
                    told->problem_text);
        }
        columba_future_destroy(asked);
        assert_true(list_is_empty(&bob.secure->jobs));
    }
    return texts;
}

static void pages_fail(enum mishap kind, enum columba_error_code code)
{
    const struct columba_id id = alice_sends("hello");
    const struct columba_message_edit edit = {
        .conversation = "garden", .message = id, .body = "hullo", .body_bytes = 5};
    const struct columba_message_react react = {
        .conversation = "garden", .message = id, .reaction = "yes"};
    const struct columba_message_delete deletion = {.conversation = "garden", .message = id};
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
                    message = id_of(&id);
    ENDS(columba_secure_edit(alice.secure, &edit, NULL), OK);
    ENDS(columba_secure_react(alice.secure, &react, NULL), OK);
    bob_is_told("news");
    bob_is_told("more");
    assert_string_equal(page_after(kind, code), "*hello|*hullo|*yes|news|more|");
    assert_true(mishaps > 0);
    pthread_mutex_lock(&node->lock);
    group_tell(HAPPENED_HIDING, &garden, &message, &message);
    pthread_mutex_unlock(&node->lock);
    ENDS(columba_secure_delete(alice.secure, &deletion, NULL), OK);
    alice_sends("altered");
    fake_alter(node, 1,
               &(struct content){.type = COLUMBA_TYPE_SECURE, .sender = slice_of_text("alice")});
    assert_string_equal(page_after(kind, code), "the nodes|*|the encod|");
}

static void a_page_that_finds_no_memory_comes_again(void **state)
{
    (void)state;
    pages_fail(MISHAP_CALL, COLUMBA_ERROR_NO_MEMORY);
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
        bob.client,
        &(struct columba_secure_new){
            .path = path, .user = "carl", .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    assert_int_equal(mishap_due, MISHAP_NONE);
    ENDS(columba_session_next(columba_secure_session(carl), NULL), OK);
    columba_secure_close(carl);
}

static void a_page_that_was_not_handed_out_is_not_confirmed_with_the_one_before(void **state)
{
    (void)state;
    alice_sends("first");
    assert_string_equal(page_after(MISHAP_NONE, COLUMBA_ERROR_OK), "*first|");
    alice_sends("second");
    failing_sql = "WHERE state = 1";
    mishap_due = MISHAP_SYNC;
    ENDS(columba_session_next(bob.session, NULL), IO);
    failing_sql = NULL;
    assert_string_equal(page_after(MISHAP_NONE, COLUMBA_ERROR_OK), "*second|");

    /* The one before cannot be confirmed; then this one is not synced, nor taken back. */
    alice_sends("third");
    for (unsigned i = 0; i < 3; i++) {
        failing_sql = i == 0 ? "SET state = 2" : "SET state = 0";
        mishap_due = i == 1 ? MISHAP_SYNC : MISHAP_NONE;
        ENDS(columba_session_next(bob.session, NULL), IO);
    }
    failing_sql = NULL;
    assert_string_equal(page_after(MISHAP_NONE, COLUMBA_ERROR_OK), "*third|");
}

/* ---- whole calls ---- */

static struct columba_secure_upload upload;
static struct columba_secure_download download;

static struct columba_future *whole_call_of(unsigned number)
{
    static const struct columba_message_send send = {
        .to = "garden", .body = "hello", .body_bytes = 5};
    switch (number) {
    case 0:
        return columba_secure_send(bob.secure, &send, NULL);
    case 1:
        return columba_secure_compare(bob.secure, "garden", NULL);
    case 2:
        return columba_secure_person(bob.secure, "alice", NULL);
    case 3:
        return columba_secure_verify(bob.secure, "alice", "12345", NULL);
    case 4:
        return handover_give(bob.secure, "phone", "secret", NULL);
    case 5:
        return handover_take(bob.secure, NULL);
    case 6:
        return handover_generation(bob.secure, NULL);
    case 7:
        return columba_secure_attach(bob.secure, &upload, NULL);
    default:
        return columba_secure_save(bob.secure, &download, NULL);
    }
}

/* Until nothing fails any more: that one's future. The first two can do without some things. */
static struct columba_future *insist(enum mishap kind, unsigned number)
{
    for (;;) {
        assert_true(number < 8 || unlink(download.path) == 0 || errno == ENOENT);
        mishap_due = kind;
        struct columba_future *future = whole_call_of(number);
        const enum columba_error_code code =
            future == NULL ? COLUMBA_ERROR_NO_MEMORY : columba_future_wait(future);
        const bool has_happened = mishap_due == MISHAP_NONE;
        mishap_due = MISHAP_NONE;
        assert_true(list_is_empty(&bob.secure->jobs) && list_is_empty(&bob.secure->transfers));
        if (!has_happened) {
            assert_int_equal(code, number == 3 ? ERR_WRONG_KEY : COLUMBA_OK);
            return future;
        }
        if (code != COLUMBA_ERROR_TOO_LARGE && (number > 1 || code != COLUMBA_ERROR_OK)) {
            assert_int_equal(code, kind == MISHAP_FILE ? ERR_IO : ERR_NO_MEMORY);
            assert_non_null(strstr(columba_future_error(future)->text,
                                   kind == MISHAP_FILE ? ".keys: " : "memory"));
        }
        columba_future_destroy(future);
    }
}

static void calls_fail(enum mishap kind)
{
    char plain[96], saved[96];
    alice_closes();
    bob_says("first");
    for (unsigned number = 0; number < 7; number++) {
        columba_future_destroy(insist(kind, number));
    }
    snprintf(plain, sizeof(plain), "%s/heron", folder);
    snprintf(saved, sizeof(saved), "%s/saved", folder);
    FILE *file = fopen(plain, "w");
    assert_true(fputs(mishap_secret = "a heron", file) >= 0 && fclose(file) == 0);
    for (unsigned i = 0; i < 2; i++) {
        upload = (struct columba_secure_upload){.path = plain, .directory = i == 0 ? NULL : folder};
        struct columba_future *put = insist(kind, 7);
        download = (struct columba_secure_download){.url = columba_future_secure_file(put)->url,
                                                    .path = saved,
                                                    .directory = upload.directory};
        columba_future_destroy(insist(kind, 8));
        columba_future_destroy(put);
    }
}

static void wherever_a_call_finds_no_memory_it_says_so_and_leaves_nothing(void **state)
{
    (void)state;
    calls_fail(MISHAP_CALL);
}

static void wherever_the_file_fails_a_call_says_so_and_leaves_nothing(void **state)
{
    (void)state;
    calls_fail(MISHAP_FILE);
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
        TEST(a_page_that_was_not_handed_out_is_not_confirmed_with_the_one_before),
        TEST(wherever_a_call_finds_no_memory_it_says_so_and_leaves_nothing),
        TEST(wherever_the_file_fails_a_call_says_so_and_leaves_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
