/* Of test_secure_calls: what an application is told of users, of refusals, and beside a text. */
#include "client/runtime/library.h"
#include "client/secure/handover.h"

/* The world has these names for things of its own. */
#define person device_person
#define group_register device_group_register
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/refusal.h"
#undef person
#undef group_register

#include "tests/unit/client/support/secrecy_world.h"

static void every_call_needs_its_device_and_its_arguments(void **state)
{
    (void)state;
    struct columba_secure_refusals refusals;
    struct columba_attachment about;
    for (unsigned i = 0; i < 2; i++) {
        struct columba_secure *secure = i == 0 ? NULL : bob.secure;
        refused_as_invalid(columba_secure_send(secure, NULL, NULL));
        refused_as_invalid(columba_secure_edit(secure, NULL, NULL));
        refused_as_invalid(columba_secure_react(secure, NULL, NULL));
        refused_as_invalid(columba_secure_delete(secure, NULL, NULL));
        refused_as_invalid(columba_secure_remove(secure, NULL, NULL));
        refused_as_invalid(columba_secure_compare(secure, NULL, NULL));
        refused_as_invalid(columba_secure_attach(secure, NULL, NULL));
        refused_as_invalid(columba_secure_save(secure, NULL, NULL));
        refused_as_invalid(columba_secure_save(secure, &(struct columba_secure_download){0}, NULL));
        refused_as_invalid(columba_secure_person(secure, i == 0 ? NULL : "", NULL));
        refused_as_invalid(columba_secure_verify(secure, NULL, "1", NULL));
        refused_as_invalid(columba_secure_link(secure, NULL, "1", NULL));
        refused_as_invalid(columba_secure_unlink(secure, "", NULL));
        assert_int_equal(columba_secure_refused(secure, i == 0 ? &refusals : NULL), ERR_INVALID);
        assert_null(columba_secure_next_notice(secure));
        assert_null(columba_secure_open(i == 0 ? NULL : bob.client, NULL, NULL));
    }
    refused_as_invalid(columba_secure_reset(NULL, NULL));
    assert_null(columba_secure_session(NULL));
    assert_int_equal(columba_attachment_of(NULL, &about), ERR_INVALID);
    ENDS(columba_secure_link(bob.secure, "phone", NULL, NULL), WRONG_KEY);
    assert_null(
        columba_secure_open(bob.client, &(struct columba_secure_new){.path = folder}, NULL));
    assert_null(columba_secure_open(
        bob.client,
        &(struct columba_secure_new){
            .path = folder, .user = "carl", .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL));
}

static void a_device_serves_the_store_of_its_own_client_user_and_name_alone(void **state)
{
    (void)state;
    assert_true(secure_is_of(bob.secure, bob.client, "bob", "phone"));
    assert_false(secure_is_of(bob.secure, alice.client, "bob", "phone"));
    assert_false(secure_is_of(bob.secure, bob.client, "bobby", "phone"));
    assert_false(secure_is_of(bob.secure, bob.client, "bob", "phones"));
    assert_false(secure_is_of(bob.secure, bob.client, NULL, "phone"));
    assert_false(secure_is_of(bob.secure, bob.client, "bob", NULL));
}

/* Lives until the next call, which may be for nobody. */
static const struct columba_secure_user *seen_by(const struct person *who, const char *user)
{
    static struct columba_future *told;
    columba_future_destroy(told);
    told = who == NULL ? NULL : columba_secure_person(who->secure, user, NULL);
    assert_true(who == NULL || columba_future_wait(told) == COLUMBA_ERROR_OK);
    return who == NULL ? NULL : columba_future_secure_person(told);
}

static void a_user_is_told_with_devices_digits_and_what_is_refused(void **state)
{
    (void)state;
    char digits[ROSTER_NUMBER_BYTES], name[80] = "mls roster ";
    laptop = device_of("alice", "laptop");
    assert_false(seen_by(&laptop, NULL)->is_linked);
    const uint64_t before_ms = library_wall_ms() / 1000 * 1000;
    ENDS(columba_secure_link(alice.secure, "laptop", seen_by(&laptop, NULL)->digits, NULL), OK);
    assert_true(seen_by(&laptop, NULL)->is_linked);
    snprintf(digits, sizeof(digits), "%s", seen_by(&alice, "bob")->digits);
    const struct columba_secure_user *user = seen_by(&bob, "alice");
    assert_true(user->device_count == 2 && !user->is_verified && user->problem[0] == '\0');
    assert_string_equal(user->devices[0].name, "phone");
    assert_string_equal(user->devices[1].name, "laptop");
    assert_in_range(user->devices[1].since_ms, before_ms, library_wall_ms());
    assert_string_equal(user->digits, digits);
    ENDS(columba_secure_verify(bob.secure, "alice", digits, NULL), OK);
    assert_true(seen_by(&bob, "alice")->is_verified);
    assert_false(seen_by(&bob, NULL)->is_verified);
    ENDS(columba_secure_verify(bob.secure, "alice", NULL, NULL), OK);
    assert_false(seen_by(&bob, "alice")->is_verified);
    const struct id id = id_of_name(ID_USER, slice_of_text("alice"));
    id_to_text(&id, name + strlen(name));
    ENDS(columba_cas(bob.client,
                     &(struct columba_cas_change){
                         .name = name, .revision = 2, .value = "?", .value_bytes = 1},
                     NULL),
         OK);
    user = seen_by(&bob, "alice");
    assert_int_equal(user->device_count, 2);
    assert_string_equal(user->problem, "it is older than a list seen before");
    assert_string_equal(seen_by(&bob, NULL)->problem, "");
    seen_by(NULL, NULL);
}

static uint64_t told_s;

static uint64_t told_now_s(void *context)
{
    (void)context;
    return told_s;
}

static void each_kind_of_refusal_has_its_count_and_the_last_one_its_time(void **state)
{
    (void)state;
    struct columba_secure_refusals told;
    assert_int_equal(columba_secure_refused(bob.secure, &told), COLUMBA_OK);
    assert_int_equal(told.last_ms, 0);
    bob.secure->device->environment.now_s = told_now_s;
    for (unsigned kind = 0; kind < REFUSAL_KINDS; kind++) {
        for (unsigned i = 0; i <= kind; i++) {
            told_s = kind == 3 ? 5000 + i : 1000;
            refusal_count(bob.secure->device, kind, slice_of_text("x"), slice_of(&i, sizeof(i)));
        }
    }
    assert_int_equal(columba_secure_refused(bob.secure, &told), COLUMBA_OK);
    assert_true(told.rosters == 1 && told.packages == 2 && told.commits == 3 && told.replays == 4);
    assert_true(told.splits == 5 && told.forgeries == 6 && told.welcomes == 7 &&
                told.withheld == 8);
    assert_int_equal(told.last_ms, 5003000);
}

/* To a session as events, to a store's application one by one. */
static void news_of_devices_is_a_text_and_a_lie_is_a_problem(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct device *device = (i == 0 ? alice : bob).secure->device;
        database_begin(&device->database, DATABASE_WRITE);
        known_notice_add(device, slice_of_text("bob"), "news", false);
        known_notice_add(device, slice_of_text("carl"), "a lie", true);
        known_notice_add(device, slice_of_text("carl"), "a lie", true);
        known_notice_add(device, slice_of_text("bob"), "news", false);
        assert_int_equal(database_end(&device->database), COLUMBA_OK);
    }
    assert_null(columba_secure_next_notice(bob.secure));
    alice_says("her store has begun");
    alice_has_sent();
    bob_gets(COLUMBA_SESSION_MESSAGE);
    for (unsigned i = 0; i < 3; i++) {
        const bool is_lie = i == 1;
        const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
        const struct columba_session_event *event = bob_gets(COLUMBA_SESSION_DEVICES);
        assert_string_equal(notice->user, is_lie ? "carl" : "bob");
        assert_string_equal(notice->text, is_lie ? "a lie" : "news");
        assert_true(notice->is_problem == is_lie && event->is_own == !is_lie);
        assert_string_equal(event->by, notice->user);
        assert_string_equal(event->message.body, is_lie ? "" : "news");
        assert_int_equal(event->message.body_bytes, is_lie ? 0 : 4);
        assert_int_equal(event->message.problem, is_lie ? ERR_WRONG_KEY : COLUMBA_OK);
        assert_string_equal(event->message.problem_text, is_lie ? "a lie" : "");
        assert_non_null(event->message.envelope);
        assert_true(!*event->name && !*event->message.from && !*event->message.media_url);
    }
    assert_null(columba_secure_next_notice(alice.secure));
}

static void all_that_a_message_and_its_edit_say_is_sealed_and_comes(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(fake_unix_ms() - 5000, 1, "alice");
    const struct columba_envelope first = {.reply_to = id, .media_bytes = 7, .lifetime_s = 600};
    const struct columba_envelope second = {.mentions_everybody = true, .media_bytes = 8};
    const struct columba_id message = columba_message_id_make(fake_unix_ms() - 4000, 1, "alice");
    const struct columba_message_send send = {.to = "garden",
                                              .message = &message,
                                              .type = COLUMBA_TYPE_IMAGE,
                                              .media_url = "heron:1",
                                              .envelope = &first};
    struct columba_message_edit edit = {.conversation = "garden",
                                        .message = message,
                                        .type = COLUMBA_TYPE_IMAGE,
                                        .media_url = "heron:2",
                                        .envelope = &second};
    ENDS(columba_secure_send(alice.secure, &send, NULL), OK);
    ENDS(columba_secure_edit(alice.secure, &edit, NULL), OK);
    const struct columba_message *told = &bob_gets(COLUMBA_SESSION_MESSAGE)->message;
    assert_true(told->type == COLUMBA_TYPE_IMAGE && told->envelope->media_bytes == 7);
    assert_string_equal(told->media_url, "heron:1");
    assert_memory_equal(&told->envelope->reply_to, &id, sizeof(id));
    assert_int_equal(told->expires_at_ms, columba_message_id_unix_ms(&message) + 600000);
    told = &bob_gets(COLUMBA_SESSION_EDITED)->message;
    assert_true(told->type == COLUMBA_TYPE_IMAGE && told->edit_number == 1);
    assert_true(told->envelope->media_bytes == 8 && told->envelope->mentions_everybody);
    assert_string_equal(told->media_url, "heron:2");
    assert_true(told->edited_at_ms > columba_message_id_unix_ms(&message));
    assert_false(was_heard("heron"));
    edit.edited_at_ms = 1;
    refused_as_invalid(columba_secure_edit(alice.secure, &edit, NULL));
    edit = (struct columba_message_edit){
        .conversation = "garden", .message = message, .envelope = &first};
    refused_as_invalid(columba_secure_edit(alice.secure, &edit, NULL));
}

/* The second time a device of his has signed it. */
static void a_hiding_brings_the_id_and_whether_it_is_signed(void **state)
{
    (void)state;
    const struct columba_message_delete hiding = {
        .conversation = "garden", .message = bob_says("first"), .only_for_me = true};
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
                    id = id_of(&hiding.message);
    assert_true(bob_gets(COLUMBA_SESSION_MESSAGE)->is_own);
    for (unsigned is_signed = 0; is_signed < 2; is_signed++) {
        if (is_signed) {
            ENDS(columba_secure_delete(bob.secure, &hiding, NULL), OK);
        } else {
            pthread_mutex_lock(&node->lock);
            group_tell(HAPPENED_HIDING, &garden, &id, &id);
            pthread_mutex_unlock(&node->lock);
        }
        const struct columba_session_event *event = bob_gets(COLUMBA_SESSION_HIDDEN);
        assert_memory_equal(&event->message.id, &id, sizeof(id));
        assert_true(event->message.is_encrypted == is_signed && (event->is_own || !is_signed));
        assert_int_equal(event->message.problem, is_signed ? COLUMBA_OK : ERR_WRONG_KEY);
        assert_int_equal(event->message.problem_text[0] == '\0', is_signed);
        assert_true(!*event->by && !*event->message.media_url &&
                    !*(const char *)event->message.body);
        assert_true(event->message.from[0] == '\0' && event->message.envelope != NULL);
    }
}

static void a_secret_is_handed_on_by_any_linked_device_and_by_no_other(void **state)
{
    (void)state;
    laptop = device_of("alice", "laptop");
    ENDS(handover_give(laptop.secure, "phone", "of a stranger", NULL), NOT_ALLOWED);
    ENDS(columba_secure_link(alice.secure, "laptop", seen_by(&laptop, NULL)->digits, NULL), OK);
    seen_by(NULL, NULL);
    ENDS(handover_give(laptop.secure, "phone", "of the laptop", NULL), OK);
    columba_future_destroy(handover_take(alice.secure, NULL));
    struct columba_future *taken = handover_take(alice.secure, NULL);
    assert_int_equal(columba_future_wait(taken), COLUMBA_ERROR_OK);
    assert_string_equal(taken->secret, "of the laptop");
    columba_future_destroy(taken);
    ENDS(columba_secure_unlink(alice.secure, "laptop", NULL), OK);
    ENDS(handover_take(alice.secure, NULL), WRONG_KEY);
}

/* Whoever links and unlinks a device again and again makes as many. */
static void any_number_of_notices_comes_each_once_and_in_order(void **state)
{
    (void)state;
    struct device *device = bob.secure->device;
    char text[20];
    database_begin(&device->database, DATABASE_WRITE);
    for (unsigned i = 0; i < 1500; i++) {
        snprintf(text, sizeof(text), "%u", i);
        known_notice_add(device, slice_of_text("carl"), text, false);
    }
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
    for (unsigned i = 0; i < 1500; i++) {
        assert_int_equal(atoi(bob_gets(COLUMBA_SESSION_DEVICES)->message.body), i);
        assert_in_range(columba_future_session(page)->count, 1, 1024);
    }
    bob_says("no longer valid");
    bob_gets(COLUMBA_SESSION_MESSAGE);
}

static void sealed_told(struct task *task, const struct columba_error_info *error)
{
    assert_string_equal(error->text, "");
    job_free(container_of(task, struct job, task));
}

/* As a program would that heeds no limit of the library's. */
static void alice_seals(uint8_t kind, const struct columba_id *message, struct slice body)
{
    struct job *job = job_new(alice.secure, message_send, sealed_told);
    job->task.conversation = "garden";
    job->task.conversation_id = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    job->task.kind = kind;
    job->task.message = *message;
    job->task.change = columba_message_id_make(fake_unix_ms(), body.size, "alice");
    job->task.body = body;
    job_begin(job);
    ENDS(columba_secure_person(alice.secure, NULL, NULL), OK);
}

static void a_reaction_that_is_too_long_is_none_whoever_has_sealed_it(void **state)
{
    (void)state;
    char text[COLUMBA_REACTION_MAX_BYTES + 1];
    const struct columba_id message = bob_says("first");
    memset(text, 'a', sizeof(text));
    bob_gets(COLUMBA_SESSION_MESSAGE);
    for (size_t size = sizeof(text) - 1; size <= sizeof(text); size++) {
        struct message_history_row kept;
        struct mark_reader marks;
        struct mark mark;
        alice_seals(TEXT_REACTION, &message, slice_of(text, size));
        const struct columba_session_event *event = bob_gets(COLUMBA_SESSION_REACTION);
        assert_int_equal(event->message.reaction_count, size < sizeof(text));
        assert_true(session_row(page, event, &kept));
        mark_reader_init(&marks, kept.marks);
        assert_true(mark_next(&marks, &mark));
        assert_int_equal(mark.value.size, size % sizeof(text));
    }
}

/* Inside its seal it is encrypted once more, with a key that Bob does not have. */
static void a_message_that_opens_to_no_text_is_still_missed(void **state)
{
    (void)state;
    const struct content locked = {
        .type = COLUMBA_TYPE_TEXT,
        .is_encrypted = true,
        .sender = slice_of_text("alice"),
        .body = slice_of_text("long enough for a nonce, a text and its tag, all of them")};
    const struct content open = {.type = COLUMBA_TYPE_TEXT, .sender = locked.sender};
    struct columba_secure_refusals refusals;
    uint8_t bytes[200];
    for (unsigned i = 0; i < 4; i++) {
        const struct content *content = i == 1 ? &locked : &open;
        const struct columba_id id = columba_message_id_make(fake_unix_ms() + i, i, "alice");
        content_encode(content, bytes);
        alice_seals(TEXT_MESSAGE, &id, slice_of(bytes, content_size(content)));
        told_s = fake_unix_ms() / 1000 + i * 2 * WITHHELD_AFTER_S;
        bob.secure->device->environment.now_s = told_now_s;
        assert_int_equal(bob_gets(COLUMBA_SESSION_MESSAGE)->message.problem != COLUMBA_ERROR_OK,
                         i == 1);
    }
    assert_int_equal(columba_secure_refused(bob.secure, &refusals), COLUMBA_OK);
    assert_int_equal(refusals.withheld, 1);
}

static void assert_says(struct columba_future *future, const char *text)
{
    columba_future_wait(future);
    assert_string_equal(columba_future_error(future)->text, text);
    columba_future_destroy(future);
}

static void assert_names(struct columba_future *future, const char *what)
{
    assert_non_null(strstr(columba_future_error(future)->text, what));
    refused_as_invalid(future);
}

/* A message, an edit, a reaction or a deletion. */
static struct columba_future *bob_does(unsigned kind, const char *from,
                                       const struct columba_id *message,
                                       const struct columba_id *id)
{
    const struct columba_message_send send = {.from = from, .to = "garden", .message = id};
    const struct columba_message_edit edit = {
        .from = from, .conversation = "garden", .message = *message, .change = id};
    const struct columba_message_react react = {
        .from = from, .conversation = "garden", .message = *message, .change = id};
    const struct columba_message_delete deletion = {
        .from = from, .conversation = "garden", .message = *message, .change = id};
    const struct columba_call call = {.timeout_ms = 3000000};
    return kind == 0   ? columba_secure_send(bob.secure, &send, &call)
           : kind == 1 ? columba_secure_edit(bob.secure, &edit, &call)
           : kind == 2 ? columba_secure_react(bob.secure, &react, &call)
                       : columba_secure_delete(bob.secure, &deletion, &call);
}

static void each_text_is_its_users_and_has_the_id_and_the_time_that_it_was_given(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("first");
    static const enum columba_session_event_type types[] = {
        COLUMBA_SESSION_MESSAGE, COLUMBA_SESSION_EDITED, COLUMBA_SESSION_REACTION,
        COLUMBA_SESSION_DELETED};
    bob_gets(COLUMBA_SESSION_MESSAGE);
    for (unsigned kind = 0; kind < 4; kind++) {
        const uint64_t at_ms = fake_unix_ms() + 5000;
        const struct columba_id id = columba_message_id_make(at_ms, kind, "bob");
        assert_says(bob_does(kind, "bobby", &message, &id), "the device is bob's, not bobby's");
        refused_as_invalid(bob_does(kind, "bo", &message, &id));
        struct columba_future *future = bob_does(kind, "bob", &message, &id);
        assert_true(columba_future_wait(future) == COLUMBA_ERROR_OK &&
                    future->deadline_ms > library_now(bob.client) + 1000000);
        const struct columba_id told = columba_future_message(future);
        columba_future_destroy(future);
        const struct columba_session_event *event = bob_gets(types[kind]);
        assert_memory_equal(&told, &id, sizeof(id));
        assert_memory_equal(kind == 0 || kind == 3 ? &event->message.id : &event->change,
                            kind == 3 ? &message : &id, sizeof(id));
        assert_true(event->is_own && event->message.is_encrypted);
        assert_int_equal(event->message.edited_at_ms, kind == 1 ? at_ms : 0);
        assert_string_equal(event->message.from, "bob");
        assert_string_equal(event->by, kind == 0 || kind == 3 ? "" : "bob");
    }
}

static void every_other_call_has_the_time_that_it_was_given_and_ends_with_its_device(void **state)
{
    (void)state;
    const struct columba_call call = {.timeout_ms = 3000000};
    const struct columba_members_change change = {
        .conversation = "garden", .members = (const char *[]){"carl"}, .member_count = 1};
    struct columba_future *const all[] = {columba_secure_add(bob.secure, &change, &call),
                                          columba_secure_remove(bob.secure, &change, &call),
                                          columba_secure_compare(bob.secure, "garden", &call),
                                          columba_secure_person(bob.secure, NULL, &call),
                                          columba_secure_verify(bob.secure, "alice", NULL, &call),
                                          columba_secure_link(bob.secure, "pc", "1", &call),
                                          columba_secure_unlink(bob.secure, "pc", &call),
                                          columba_secure_reset(bob.secure, &call),
                                          handover_generation(bob.secure, &call),
                                          handover_give(bob.secure, "pc", "", &call),
                                          handover_take(bob.secure, &call)};
    columba_secure_close(bob.secure);
    bob.secure = NULL;
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        assert_true(all[i]->deadline_ms > library_now(bob.client) + 1000000 &&
                    columba_future_is_done(all[i]));
        ENDS(all[i], CANCELLED);
    }
}

static void a_call_that_is_refused_says_what_is_wrong_with_it(void **state)
{
    (void)state;
    static char text[COLUMBA_SECURE_BODY_MAX_BYTES + 5];
    char due[100];
    struct columba_error_info error;
    struct columba_message_send send = {.to = "garden", .body = text, .body_bytes = sizeof(text)};
    snprintf(due, sizeof(due), "the text has %zu bytes, and the limit is %zu", sizeof(text),
             sizeof(text) - 5);
    assert_says(columba_secure_send(bob.secure, &send, NULL), due);
    send.to_user = "alice";
    assert_names(columba_secure_send(bob.secure, &send, NULL), "needs a conversation");
    const struct columba_message_react react = {.reaction = memset(text, 'a', 999)};
    snprintf(due, sizeof(due), "the reaction has 999 bytes, and the limit is %d",
             COLUMBA_REACTION_MAX_BYTES);
    assert_says(columba_secure_react(bob.secure, &react, NULL), due);
    assert_names(columba_secure_person(bob.secure, "", NULL), "user");
    assert_names(columba_secure_verify(bob.secure, "", "1", NULL), "user");
    assert_names(columba_secure_link(bob.secure, "", "1", NULL), "device");
    assert_names(columba_secure_unlink(bob.secure, "", NULL), "device");
    assert_names(columba_secure_compare(bob.secure, "", NULL), "conversation");
    struct columba_members_change change = {.conversation = "garden",
                                            .members = (const char *[]){"carl", ""}};
    assert_names(columba_secure_add(bob.secure, &change, NULL), "`member_count` is 0");
    assert_names(columba_secure_add(
                     bob.secure, &(struct columba_members_change){.conversation = "garden"}, NULL),
                 "no members were given");
    change.member_count = 2;
    assert_names(columba_secure_add(bob.secure, &change, NULL), "member");
    assert_says(columba_secure_unlink(bob.secure, "pc", NULL), "bob has no device pc");
    assert_null(columba_secure_open(
        bob.client,
        &(struct columba_secure_new){
            .path = folder, .user = "bob", .device = "", .flags = COLUMBA_SECURE_PLAIN_FILE},
        &error));
    assert_true(error.code == COLUMBA_ERROR_INVALID && strstr(error.text, "device") != NULL);
}

static void alices_store_begins(void)
{
    for (unsigned turn = 0; !alice.secure->has_store; turn++) {
        assert_true(turn < 1200);
        columba_dispatch(alice.client, 100);
    }
}

static void a_stores_application_gets_the_longest_notice_whole(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 1] = "", text[COLUMBA_NAME_MAX_BYTES + 200] = "";
    const struct id garden = {{1}}, pond = {{2}};
    struct columba_secure_refusals refusals;
    memset(name, 'n', sizeof(name) - 1);
    memset(text, 't', sizeof(text) - 1);
    alices_store_begins();
    refusal_tell(alice.secure->device, REFUSED_WITHHELD, &garden, &garden, slice_of_text(name),
                 text);
    const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
    assert_string_equal(notice->user, name);
    assert_string_equal(notice->text, text);
    for (unsigned i = 0; i < 4; i++) {
        secure_note_second_text(alice.secure, i % 2 ? &garden : &pond, i / 2 ? &garden : &pond,
                                slice_of_text("bob"));
        notice = columba_secure_next_notice(alice.secure);
        assert_string_equal(notice->user, "bob");
        assert_string_equal(strrchr(notice->text, '.'), ". The original text is kept");
    }
    assert_true(columba_secure_refused(alice.secure, &refusals) == COLUMBA_ERROR_OK &&
                refusals.forgeries == 4);
}

int test_secure_calls_people(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_call_needs_its_device_and_its_arguments),
        TEST(a_device_serves_the_store_of_its_own_client_user_and_name_alone),
        TEST(a_user_is_told_with_devices_digits_and_what_is_refused),
        TEST(each_kind_of_refusal_has_its_count_and_the_last_one_its_time),
        TEST(news_of_devices_is_a_text_and_a_lie_is_a_problem),
        TEST(all_that_a_message_and_its_edit_say_is_sealed_and_comes),
        TEST(a_hiding_brings_the_id_and_whether_it_is_signed),
        TEST(a_secret_is_handed_on_by_any_linked_device_and_by_no_other),
        TEST(any_number_of_notices_comes_each_once_and_in_order),
        TEST(a_reaction_that_is_too_long_is_none_whoever_has_sealed_it),
        TEST(a_message_that_opens_to_no_text_is_still_missed),
        TEST(each_text_is_its_users_and_has_the_id_and_the_time_that_it_was_given),
        TEST(every_other_call_has_the_time_that_it_was_given_and_ends_with_its_device),
        TEST(a_call_that_is_refused_says_what_is_wrong_with_it),
        TEST(a_stores_application_gets_the_longest_notice_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
