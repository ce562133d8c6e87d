/* Of test_secure_calls: pages that are given up or have odd rows, and the time of questions. */
#include "client/runtime/library.h"
#include "client/secure/handover.h"
/* The world has these names for things of its own. */
#define person device_person
#define group_register device_group_register
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"
#undef person
#undef group_register

#include "tests/unit/client/support/secrecy_world.h"

/* ---- pages ---- */

/* While its first text waits for the welcome. */
static void bob_gives_a_page_up(void)
{
    struct columba_future *asked = columba_session_next(bob.session, NULL);
    while (bob.secure->opener.page == NULL) {
        assert_false(columba_future_is_done(asked));
        columba_dispatch(bob.client, 100);
    }
    columba_future_destroy(asked);
}

static void a_page_that_was_given_up_comes_again_whole(void **state)
{
    (void)state;
    alice_sends("first");
    alice_sends("second");
    bob_gives_a_page_up();
    assert_string_equal(bob_hears(), "message first");
    assert_string_equal(bob_hears(), "message second");
}

static void a_text_that_is_opened_for_a_page_that_was_given_up_is_confirmed_with_no_other(
    void **state)
{
    (void)state;
    alice_sends("first");
    bob_gives_a_page_up();
    ENDS(columba_secure_person(bob.secure, NULL, NULL), OK);
    assert_int_equal(file_texts_given(bob.secure->device), COLUMBA_OK);
    assert_string_equal(bob_hears(), "message first");
}

/* Her mark is a column's under her id, then not sealed, then sealed and no message of MLS. */
static void a_reaction_is_opened_from_its_users_sealed_mark_alone(void **state)
{
    (void)state;
    const struct columba_message_react react = {
        .conversation = "garden", .message = alice_sends("first"), .reaction = "yes"};
    bob_gets(COLUMBA_SESSION_MESSAGE);
    for (unsigned lie = 0; lie < 3; lie++) {
        struct mark_reader reader;
        struct mark mark = {0};
        ENDS(columba_secure_react(alice.secure, &react, NULL), OK);
        pthread_mutex_lock(&node->lock);
        uint8_t *marks = node->rows[0].marks;
        mark_reader_init(&reader, slice_of(marks, node->rows[0].marks_size));
        mark_next(&reader, &mark);
        marks[lie == 0 ? 0 : mark.value.data - marks + (lie == 1 ? -1 : 1)] =
            lie == 0 ? MARK_COLUMN : 0;
        pthread_mutex_unlock(&node->lock);
        assert_non_null(
            strstr(bob_gets(COLUMBA_SESSION_REACTION)->message.problem_text, "this change is not"));
    }
}

static void a_reaction_comes_though_its_message_is_rubbish_by_now(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("first");
    bob_gets(COLUMBA_SESSION_MESSAGE);
    bob_reacts(&message);
    free(node_swaps(&message, (struct bytes){calloc(1, 1), 1}).data);
    const struct columba_session_event *event = bob_gets(COLUMBA_SESSION_REACTION);
    assert_true(event->is_own && event->message.reaction_count == 1);
    assert_string_equal(event->message.reactions[0].text, "yes");
}

/* The nodes may take back what was plain, and their word stays theirs. */
static void a_plain_message_is_deleted_and_hidden_without_a_signature(void **state)
{
    (void)state;
    bob_says_plainly("in the clear");
    struct columba_message_delete deletion = {.from = "bob",
                                              .conversation = "garden",
                                              .message =
                                                  bob_gets(COLUMBA_SESSION_MESSAGE)->message.id};
    for (unsigned for_all = 0; for_all < 2; for_all++) {
        deletion.only_for_me = !for_all;
        ENDS(columba_delete(bob.client, &deletion, NULL), OK);
        const struct columba_session_event *event =
            bob_gets(for_all ? COLUMBA_SESSION_DELETED : COLUMBA_SESSION_HIDDEN);
        assert_true(event->is_own && !event->message.is_encrypted);
        assert_int_equal(event->message.problem, COLUMBA_ERROR_OK);
        assert_int_equal(session_row_origin(page, event), ROW_OF_NODES);
    }
}

static void file_alter(struct device *device, const char *sql)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do_once(&device->database, sql);
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
}

static void a_stores_session_that_cannot_begin_leaves_the_device_its_own(void **state)
{
    (void)state;
    struct columba_error_info error;
    struct columba_secure_refusals refusals;
    assert_null(secure_session_begin(bob.secure, slice_of_text("no cursor"), &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    file_alter(bob.secure->device, "ALTER TABLE texts RENAME TO away; DROP TABLE refusals");
    assert_null(secure_session_begin(bob.secure, slice_of(NULL, 0), &error));
    assert_true(error.code == COLUMBA_ERROR_INTERNAL && strstr(error.text, "texts") != NULL);
    assert_int_equal(columba_secure_refused(bob.secure, &refusals), COLUMBA_ERROR_INTERNAL);
    assert_true(columba_secure_session(bob.secure) == bob.session && !bob.secure->has_store);
}

/* Its file may not have had it when the application had. */
static void a_store_hears_of_a_change_each_time_that_the_nodes_tell_it(void **state)
{
    (void)state;
    struct columba_error_info error;
    const struct columba_id message = bob_says("first");
    bob_edits(&message, "second");
    assert_string_equal(bob_hears(), "message first");
    assert_string_equal(bob_hears(), "edited second");
    assert_int_equal(file_texts_given(bob.secure->device), COLUMBA_OK);
    bob.session = secure_session_begin(bob.secure, slice_of(NULL, 0), &error);
    bob_gets(COLUMBA_SESSION_MESSAGE);
    assert_non_null(
        strstr(bob_gets(COLUMBA_SESSION_EDITED)->message.problem_text, "already delivered"));
}

/* ---- questions ---- */

static struct ask question;
static enum columba_error_code answered;

static void question_told(struct device *device, const struct answer *answer)
{
    answered = answer->error->code;
    task_finish(device);
}

static void question_ask(struct device *device)
{
    device_ask(device, &question, question_told);
}

static void question_done(struct task *task, const struct columba_error_info *error)
{
    job_end(container_of(task, struct job, task), error);
}

static struct columba_future *bob_asks(struct ask ask, uint32_t timeout_ms)
{
    struct columba_future *future =
        call_begin(bob.client, &(struct columba_call){.timeout_ms = timeout_ms}, call_done_plain);
    struct job *job = job_new(bob.secure, question_ask, question_done);
    question = ask;
    job_wait(future, job);
    job_begin(job);
    return call_end(future);
}

static void a_sweep_takes_its_rows_away(void **state)
{
    (void)state;
    const struct columba_row_column column = {.name = "data", .value = "x", .value_bytes = 1};
    const struct columba_row_range range = {
        .table = "parts", .partition = "p", .partition_bytes = 1};
    const struct columba_row_write write = {.table = "parts",
                                            .partition = "p",
                                            .partition_bytes = 1,
                                            .row = "r",
                                            .row_bytes = 1,
                                            .columns = &column,
                                            .column_count = 1};
    ENDS(bob_asks((struct ask){.type = ASK_PUT, .of.write = write}, 0), OK);
    ENDS(bob_asks((struct ask){.type = ASK_CLEAR, .of.range = range}, 0), OK);
    struct columba_future *left = columba_row_scan(bob.client, &range, NULL);
    assert_int_equal(columba_future_wait(left), COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_rows(left)->row_count, 0);
    columba_future_destroy(left);
}

static void a_pause_is_whole_where_there_is_time_and_outlasts_other_calls_but_not_its_device(
    void **state)
{
    (void)state;
    const uint64_t before_ms = library_now(bob.client);
    struct columba_future *paused =
        bob_asks((struct ask){.type = ASK_REGISTER, .after_ms = 50000, .of.name = "r"}, 0);
    assert_in_range(bob.secure->pause.due_ms, before_ms + 50000, library_now(bob.client) + 50001);
    const uint64_t due_ms = bob.secure->pause.due_ms;
    clock_catches_up(&bob);
    struct columba_future *behind = columba_secure_person(bob.secure, NULL, NULL);
    assert_true(bob.secure->pause.due_ms == due_ms && bob.secure->asking == NULL);
    columba_secure_close(bob.secure);
    bob.secure = NULL;
    ENDS(paused, CANCELLED);
    ENDS(behind, CANCELLED);
    assert_true(list_is_empty(&bob.client->alarms) && list_is_empty(&bob.client->guards));
}

/* The client gives a question up when it has waited for the allowance in vain. */
static void a_question_has_its_calls_time_which_is_renewed_where_it_says_so_or_goes_on_unallowed(
    void **state)
{
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        const struct ask ask = {.type = ASK_REGISTER,
                                .of.name = "r",
                                .renews_time = i == 0 || i == 4,
                                .may_fail = i == 1 || i == 2};
        const uint64_t before_ms = library_now(bob.client);
        struct columba_future *future = bob_asks(ask, i == 4 ? 600000 : 30000);
        assert_in_range(
            bob.secure->asking->deadline_ms, before_ms + (ask.renews_time ? 120000 : 30000),
            2 * library_now(bob.client) - before_ms + (ask.renews_time ? 120000 : 30000));
        future_refuse(bob.secure->asking, i == 2 ? ERR_FORBIDDEN : ERR_RATE_LIMITED, "no");
        call_end(future);
        assert_int_equal(columba_future_wait(future), ask.may_fail ? COLUMBA_OK : ERR_RATE_LIMITED);
        assert_int_equal((future->deadline_ms - before_ms) / 120000, i == 4 ? 5 : i < 2);
        columba_future_destroy(future);
    }
    assert_int_equal(answered, COLUMBA_ERROR_FORBIDDEN);
}

/* ---- errands ---- */

static void warning_count(enum columba_log_level level, const char *text, void *count)
{
    *(unsigned *)count +=
        level == COLUMBA_LOG_WARNING && strstr(text, "conversations yet: not now") != NULL;
}

static void each_time_that_publishing_begins_to_fail_is_told_once(void **state)
{
    (void)state;
    static const unsigned due[] = {1, 1, 1, 2};
    static unsigned warnings;
    bob.client->log = warning_count;
    bob.client->log_user = &warnings;
    for (unsigned turn = 0; turn < 4; turn++) {
        alarm_clear(&bob.secure->publishing);
        bob.secure->publishing.ring(&bob.secure->publishing);
        if (turn != 2) {
            future_refuse(bob.secure->asking, ERR_FORBIDDEN, "not now");
        }
        while (!list_is_empty(&bob.secure->jobs)) {
            columba_dispatch(bob.client, 10);
        }
        assert_int_equal(warnings, due[turn]);
    }
}

/* It stands before the one that gives. */
static void a_device_with_a_key_that_is_none_gets_no_secret_and_is_in_nobodys_way(void **state)
{
    (void)state;
    static const uint8_t no_key[ROSTER_KEY_BYTES];
    uint8_t grown[3 * ROSTER_ACT_MAX_BYTES];
    char name[80] = "mls roster ";
    struct known own;
    const struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    const struct roster_step step = {.kind = ROSTER_ADD,
                                     .key = slice_of(no_key, sizeof(no_key)),
                                     .name = slice_of_text("odd"),
                                     .seed = mls_identity_seed(alice.secure->device->identity)};
    assert_true(known_read(alice.secure->device, slice_of_text("alice"), &own));
    id_to_text(&user, name + strlen(name));
    const struct columba_cas_change change = {.name = name,
                                              .revision = 1,
                                              .value = grown,
                                              .value_bytes =
                                                  roster_grow(&own.roster, &step, grown)};
    ENDS(columba_cas(alice.client, &change, NULL), OK);
    laptop_is_linked();
    columba_future_destroy(handover_generation(laptop.secure, NULL));
    ENDS(handover_give(laptop.secure, "odd", "secret", NULL), NOT_FOUND);
    ENDS(handover_give(laptop.secure, "phone", "secret", NULL), OK);
    ENDS(handover_take(alice.secure, NULL), OK);
}

/* The message is in it with its sender, its time and its lifetime alone. */
static void the_row_of_a_change_that_was_opened_has_that_change_and_no_other(void **state)
{
    (void)state;
    const struct columba_id message = columba_message_id_make(fake_unix_ms() - 4000, 1, "bob");
    const struct columba_message_send send = {.to = "garden",
                                              .message = &message,
                                              .envelope =
                                                  &(struct columba_envelope){.lifetime_s = 70000}};
    ENDS(columba_secure_send(bob.secure, &send, NULL), OK);
    bob_edits(&message, "second");
    bob_reacts(&message);
    static const enum columba_session_event_type types[] = {
        COLUMBA_SESSION_MESSAGE, COLUMBA_SESSION_EDITED, COLUMBA_SESSION_REACTION};
    for (unsigned kind = 0; kind < 3; kind++) {
        const struct columba_session_event *event = bob_gets(types[kind]);
        struct message_history_row row;
        struct content content;
        assert_true(session_row(page, event, &row) &&
                    session_row_origin(page, event) == ROW_OPENED);
        assert_int_equal(content_decode(row.content, &content), COLUMBA_OK);
        assert_int_equal(content.type, kind == 0 ? COLUMBA_TYPE_TEXT : COLUMBA_TYPE_SECURE);
        assert_true(content.body.size == 0 && content.lifetime_s == 70000 &&
                    slice_equal(content.sender, slice_of_text("bob")));
        assert_int_equal(content.created_at_ms, columba_message_id_unix_ms(&message));
        assert_true((row.edited.size > 0) == (kind == 1) && row.edit_number == (kind == 1) &&
                    (row.marks.size > 0) == (kind == 2));
    }
}

static void info_count(enum columba_log_level level, const char *text, void *count)
{
    *(unsigned *)count += level == COLUMBA_LOG_INFO && strstr(text, "cannot be read") != NULL;
}

/* The message is noise, and a plain edit and a column follow. */
static void nothing_of_what_is_not_opened_is_shown(void **state)
{
    (void)state;
    static unsigned infos;
    const struct columba_id id = alice_sends("first");
    const struct columba_message_edit edit = {
        .from = "alice",
        .conversation = "garden",
        .message = id,
        .media_url = "", /* so the library does not look first */
        .envelope = &(struct columba_envelope){.mention_count = 0},
        .body = "plain",
        .body_bytes = 5};
    const struct columba_message_column column = {
        .from = "alice", .conversation = "garden", .message = id, .name = "seen"};
    bob.client->log = info_count;
    bob.client->log_user = &infos;
    fake_alter(node, 0,
               &(struct content){.type = COLUMBA_TYPE_SECURE,
                                 .sender = slice_of_text("alice"),
                                 .body = slice_of_text("noise")});
    ENDS(columba_edit(bob.client, &edit, NULL), OK);
    ENDS(columba_set_column(bob.client, &column, NULL), OK);
    static const enum columba_session_event_type types[] = {
        COLUMBA_SESSION_MESSAGE, COLUMBA_SESSION_EDITED, COLUMBA_SESSION_COLUMN};
    for (unsigned i = 0; i < 3; i++) {
        const struct columba_session_event *event = bob_gets(types[i]);
        assert_string_equal(event->message.body, "");
        assert_true(event->message.body_bytes == 0 &&
                    event->message.problem == COLUMBA_ERROR_WRONG_KEY &&
                    !event->message.is_encrypted);
        assert_int_equal(session_row_origin(page, event), i == 1 ? ROW_REFUSED : ROW_OF_NODES);
    }
    assert_int_equal(infos, 1);
}

static void a_pause_shrinks_with_the_time_that_its_call_has_left(void **state)
{
    (void)state;
    const uint64_t before_ms = library_now(bob.client);
    struct columba_future *paused =
        bob_asks((struct ask){.type = ASK_REGISTER, .after_ms = 6000000, .of.name = "r"}, 3000);
    const uint64_t slack_ms = 1000 * (library_now(bob.client) - before_ms + 1);
    assert_in_range(bob.secure->pause.due_ms + slack_ms, before_ms + 3000000,
                    before_ms + 3000000 + 2 * slack_ms);
    columba_future_destroy(paused);
}

static void a_message_that_is_opened_by_itself_is_awaited_no_more(void **state)
{
    (void)state;
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    struct database *file = &bob.secure->device->database;
    struct slice content;
    alice_sends("first");
    pthread_mutex_lock(&node->lock);
    const struct message_history_row row = fake_history_row(node->rows);
    pthread_mutex_unlock(&node->lock);
    for (int opens = 0; opens < 2; opens++) {
        struct message_history_row told = row;
        told.content.size *= (size_t)opens;
        ENDS(secure_open_content(bob.secure, &garden, &told, &content), OK);
        database_begin(file, DATABASE_WRITE);
        assert_int_equal(
            database_do(
                file,
                "DELETE FROM awaited WHERE conversation = ?1 AND message = ?2 AND user ISNULL",
                VALUES(of_id(&garden), of_id(&row.message))),
            opens);
        assert_int_equal(database_end(file), COLUMBA_OK);
    }
}

static void a_group_that_has_to_be_read_first_keeps_no_other_from_a_linked_device(void **state)
{
    (void)state;
    pthread_mutex_lock(&node->lock);
    strcpy(node->inbox_names[1], "pond");
    node->inbox[node->inbox_count++].conversation =
        id_of_name(ID_CONVERSATION, slice_of_text("pond"));
    pthread_mutex_unlock(&node->lock);
    person_close(&alice);
    alice = person_of("alice"); /* without a store, which would read */
    alice_sends("first");
    file_alter(alice.secure->device, "UPDATE groups SET read_epoch = 1 - 8");
    ENDS(columba_secure_send(alice.secure, &(struct columba_message_send){.to = "pond"}, NULL), OK);
    laptop_is_linked();
    ENDS(columba_secure_compare(laptop.secure, "garden", NULL), NOT_ALLOWED);
    ENDS(columba_secure_compare(laptop.secure, "pond", NULL), OK);
}

int test_secure_calls_pages(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_page_that_was_given_up_comes_again_whole),
        TEST(a_text_that_is_opened_for_a_page_that_was_given_up_is_confirmed_with_no_other),
        TEST(a_reaction_is_opened_from_its_users_sealed_mark_alone),
        TEST(a_reaction_comes_though_its_message_is_rubbish_by_now),
        TEST(a_plain_message_is_deleted_and_hidden_without_a_signature),
        TEST(a_stores_session_that_cannot_begin_leaves_the_device_its_own),
        TEST(a_store_hears_of_a_change_each_time_that_the_nodes_tell_it),
        TEST(a_sweep_takes_its_rows_away),
        TEST(a_pause_is_whole_where_there_is_time_and_outlasts_other_calls_but_not_its_device),
        TEST(a_question_has_its_calls_time_which_is_renewed_where_it_says_so_or_goes_on_unallowed),
        TEST(each_time_that_publishing_begins_to_fail_is_told_once),
        TEST(a_device_with_a_key_that_is_none_gets_no_secret_and_is_in_nobodys_way),
        TEST(the_row_of_a_change_that_was_opened_has_that_change_and_no_other),
        TEST(nothing_of_what_is_not_opened_is_shown),
        TEST(a_pause_shrinks_with_the_time_that_its_call_has_left),
        TEST(a_message_that_is_opened_by_itself_is_awaited_no_more),
        TEST(a_group_that_has_to_be_read_first_keeps_no_other_from_a_linked_device),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
