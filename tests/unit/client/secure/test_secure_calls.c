/* The calls of columba_secure.h and the events of a device's session, as an application without a
 * store has them; and what a store asks of the device beside. */
#include "client/runtime/library.h"
#include "client/secure/handover.h"

/* The world has these names for things of its own. */
#define person device_person
#define group_register device_group_register
#include "client/secure/job.h"
#undef person
#undef group_register

#include "tests/unit/client/support/secrecy_world.h"

static char logged[1000];
static unsigned log_count;

static void log_note(enum columba_log_level level, const char *text, void *about)
{
    (void)level;
    if (strstr(text, about) != NULL) {
        snprintf(logged, sizeof(logged), "%s", text);
        log_count++;
    }
}

static void log_watch(struct columba_client *whose, const char *about)
{
    whose->log = log_note;
    whose->log_user = (void *)about;
    log_count = 0;
}

static struct id garden_id(void)
{
    return id_of_name(ID_CONVERSATION, slice_of_text("garden"));
}

static void script_set(fake_script *script)
{
    pthread_mutex_lock(&node->lock);
    node->script = script;
    pthread_mutex_unlock(&node->lock);
}

static void alice_reacts(const struct columba_id *message, const char *reaction)
{
    const struct columba_message_react react = {
        .conversation = "garden", .message = *message, .reaction = reaction};
    ENDS(columba_secure_react(alice.secure, &react, NULL), OK);
}

/* The node tells the event of this number once more, to a session that has not had it. */
static void node_repeats(size_t number)
{
    columba_future_destroy(page);
    page = NULL;
    ENDS(columba_session_close(bob.session, NULL), OK);
    person_close(&bob);
    bob = person_of("bob");
    bob.session = columba_secure_session(bob.secure);
    log_watch(bob.client, "cannot be read");
    pthread_mutex_lock(&node->lock);
    group_events[group_event_count++] = group_events[number];
    pthread_mutex_unlock(&node->lock);
}

/* ---- arguments ---- */

static void a_device_needs_a_path_and_says_when_all_is_well(void **state)
{
    (void)state;
    char path[96];
    log_watch(bob.client, "cannot");
    snprintf(path, sizeof(path), "%s/carl.keys", folder);
    const char *const paths[] = {NULL, "", path};
    for (size_t i = 0; i < 3; i++) {
        struct columba_error_info error = {.code = COLUMBA_ERROR_TIMEOUT};
        const struct columba_secure_new open = {
            .path = paths[i], .user = "carl", .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE};
        struct columba_secure *carl = columba_secure_open(bob.client, &open, &error);
        assert_int_equal(error.code, paths[i] == path ? COLUMBA_OK : ERR_INVALID);
        assert_int_equal(carl != NULL, paths[i] == path);
        assert_true(carl == NULL ||
                    finish(columba_secure_person(carl, NULL, NULL)) == COLUMBA_ERROR_OK);
        columba_secure_close(carl);
    }
    assert_int_equal(log_count, 0);
}

static void what_cannot_be_encrypted_is_refused(void **state)
{
    (void)state;
    static char text[COLUMBA_SECURE_BODY_MAX_BYTES + 1];
    struct columba_message_send send = {.to = "garden", .body = text, .body_bytes = sizeof(text)};
    memset(text, 'a', sizeof(text));
    ENDS(columba_secure_send(bob.secure, &send, NULL), TOO_LARGE);
    send.body_bytes--;
    ENDS(columba_secure_send(bob.secure, &send, NULL), OK);
    send.created_at_ms = 1;
    refused_as_invalid(columba_secure_send(bob.secure, &send, NULL));
    send = (struct columba_message_send){.to_user = "alice"};
    refused_as_invalid(columba_secure_send(bob.secure, &send, NULL));
    struct columba_message_react react = {
        .conversation = "garden", .message = bob_says("hello"), .reaction = text};
    text[COLUMBA_REACTION_MAX_BYTES + 1] = '\0';
    ENDS(columba_secure_react(bob.secure, &react, NULL), TOO_LARGE);
    react.reaction++;
    ENDS(columba_secure_react(bob.secure, &react, NULL), OK);
}

static char members_changed[100];

static bool members_noted(struct fake_node *whose, const struct message *request,
                          struct message *answer)
{
    const struct message_members_change *change = &request->members_change;
    for (uint32_t i = 0; request->type == MESSAGE_MEMBERS_CHANGE && i < change->member_count; i++) {
        sprintf(strchr(members_changed, '\0'), "%.*s:%u ", (int)change->members[i].name.size,
                (const char *)change->members[i].name.data, change->role);
    }
    return group_answer(whose, request, answer);
}

/* The arguments are the caller's again as soon as the call returns. */
static void members_are_added_and_removed_as_they_were_named(void **state)
{
    (void)state;
    char name[] = "carl";
    const char *names[] = {name, "dave"};
    struct columba_members_change change = {
        .conversation = "garden", .members = names, .role = COLUMBA_ROLE_ADMIN};
    script_set(members_noted);
    refused_as_invalid(columba_secure_add(bob.secure, &change, NULL));
    change.member_count = 2;
    refused_as_invalid(columba_secure_add(NULL, &change, NULL));
    refused_as_invalid(columba_secure_add(bob.secure, NULL, NULL));
    change.by = "alice";
    refused_as_invalid(columba_secure_add(bob.secure, &change, NULL));
    change.by = "bob";
    struct columba_future *person = columba_secure_person(bob.secure, name, NULL);
    struct columba_future *added = columba_secure_add(bob.secure, &change, NULL);
    name[0] = 'k';
    ENDS(added, OK);
    assert_string_equal(columba_future_secure_person(person)->user, "carl");
    assert_string_equal(columba_future_secure_person(person)->digits, "");
    columba_future_destroy(person);
    assert_string_equal(members_changed, "carl:2 dave:2 ");
}

static void members_compare_the_digits_of_their_group(void **state)
{
    (void)state;
    struct columba_future *none = columba_secure_compare(bob.secure, "garden", NULL);
    assert_int_equal(columba_future_wait(none), COLUMBA_ERROR_NOT_ALLOWED);
    assert_null(columba_future_secure_group(none));
    columba_future_destroy(none);
    bob_says("hello");
    columba_future_destroy(columba_secure_person(bob.secure, "alice", NULL));
    columba_future_destroy(columba_secure_compare(bob.secure, "garden", NULL));
    struct columba_future *both[] = {columba_secure_compare(alice.secure, "garden", NULL),
                                     columba_secure_compare(bob.secure, "garden", NULL)};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(columba_future_wait(both[i]), COLUMBA_ERROR_OK);
        const struct columba_secure_group *group = columba_future_secure_group(both[i]);
        assert_true(group->epoch == 1 && group->device_count == 2 && strlen(group->digits) == 35);
        assert_string_equal(group->digits, columba_future_secure_group(both[0])->digits);
    }
    columba_future_destroy(both[0]);
    columba_future_destroy(both[1]);
}

/* ---- events ---- */

static void each_event_brings_what_is_new_and_nothing_else(void **state)
{
    (void)state;
    const struct columba_id message = alice_sends("first");
    const struct columba_id change = columba_message_id_make(fake_unix_ms() + 5000, 1, "alice");
    const struct columba_message_edit edit = {.conversation = "garden",
                                              .message = message,
                                              .body = "second",
                                              .body_bytes = 6,
                                              .change = &change};
    ENDS(columba_secure_edit(alice.secure, &edit, NULL), OK);
    alice_reacts(&message, "yes");
    const struct columba_session_event *event = bob_gets(COLUMBA_SESSION_MESSAGE);
    assert_string_equal(event->message.body, "first");
    assert_true(event->message.edit_number == 0 && event->message.reaction_count == 0);
    event = bob_gets(COLUMBA_SESSION_EDITED);
    assert_string_equal(event->message.body, "second");
    assert_memory_equal(&event->change, &change, sizeof(change));
    assert_int_equal(event->message.created_at_ms, columba_message_id_unix_ms(&message));
    event = bob_gets(COLUMBA_SESSION_REACTION);
    assert_true(event->message.type == COLUMBA_TYPE_TEXT && event->message.body_bytes == 0);
    assert_string_equal(event->message.body, "");
    assert_int_equal(event->message.edit_number, 0);
    assert_int_equal(event->message.reaction_count, 1);
    assert_string_equal(event->message.reactions[0].text, "yes");
    const struct columba_id reacting = columba_user_id("alice");
    assert_memory_equal(&event->message.reactions[0].user, &reacting, sizeof(reacting));
    assert_true(event->message.reactions[0].is_encrypted && !event->is_own);
    node_repeats(1);
    alice_reacts(&message, NULL);
    event = bob_gets(COLUMBA_SESSION_REACTION);
    assert_true(event->message.is_encrypted && event->message.reaction_count == 0);
    const struct columba_message_column column = {
        .from = "alice", .conversation = "garden", .message = message, .name = "seen"};
    ENDS(columba_set_column(alice.client, &column, NULL), OK);
    event = bob_gets(COLUMBA_SESSION_COLUMN);
    assert_true(event->message.problem == COLUMBA_ERROR_WRONG_KEY &&
                event->message.body_bytes == 0);
    assert_non_null(strstr(event->message.problem_text, "delivered only once"));
}

static void a_text_that_does_not_open_says_why_and_is_logged(void **state)
{
    (void)state;
    char id[COLUMBA_ID_TEXT_BYTES];
    alice_sends("first");
    assert_string_equal(bob_gets(COLUMBA_SESSION_MESSAGE)->message.body, "first");
    node_repeats(0);
    assert_non_null(
        strstr(bob_gets(COLUMBA_SESSION_MESSAGE)->message.problem_text, "already delivered"));
    assert_int_equal(log_count, 0);
    const struct columba_id message = alice_sends("second");
    const struct content noise = {
        .type = COLUMBA_TYPE_SECURE, .sender = slice_of_text("alice"), .body = slice_of_text("?")};
    fake_alter(node, 1, &noise);
    const struct columba_message *refused = &bob_gets(COLUMBA_SESSION_MESSAGE)->message;
    assert_true(refused->problem == COLUMBA_ERROR_WRONG_KEY && refused->body_bytes == 0);
    columba_id_to_text(&message, id);
    assert_true(log_count == 1 && strstr(logged, id) != NULL);
    assert_true(refused->problem_text[0] != '\0' && strstr(logged, refused->problem_text) != NULL);
}

static void a_reaction_in_the_clear_to_an_encrypted_message_is_refused_and_counted(void **state)
{
    (void)state;
    struct columba_secure_refusals refusals;
    const struct columba_message_react react = {.from = "carl",
                                                .conversation = "garden",
                                                .message = alice_sends("first"),
                                                .reaction = "no"};
    bob_gets(COLUMBA_SESSION_MESSAGE);
    for (unsigned count = 1; count <= 2; count++) {
        ENDS(columba_react(alice.client, &react, NULL), OK);
        const struct columba_message *refused = &bob_gets(COLUMBA_SESSION_REACTION)->message;
        assert_int_equal(refused->reaction_count, 0);
        assert_non_null(strstr(refused->problem_text, "this change is not"));
        assert_int_equal(columba_secure_refused(bob.secure, &refusals), COLUMBA_ERROR_OK);
        assert_int_equal(refusals.forgeries, count);
    }
}

static bool rows_refused(struct fake_node *whose, const struct message *request,
                         struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
    return request->type == MESSAGE_WIDE_READ || group_answer(whose, request, answer);
}

static void a_page_fails_and_comes_again_where_the_nodes_cannot_be_asked(void **state)
{
    (void)state;
    alice_sends("first");
    script_set(rows_refused);
    ENDS(columba_session_next(bob.session, NULL), FORBIDDEN);
    script_set(group_answer);
    assert_string_equal(bob_gets(COLUMBA_SESSION_MESSAGE)->message.body, "first");
}

static uint64_t later_s(void *context)
{
    (void)context;
    return (uint64_t)time(NULL) + 2 * WITHHELD_AFTER_S;
}

/* A text in the clear stands in the place of one, and of another only a reaction comes. */
static void a_session_tells_once_of_the_message_that_was_withheld_and_of_no_other(void **state)
{
    (void)state;
    const struct content plain = {.type = COLUMBA_TYPE_TEXT, .sender = slice_of_text("alice")};
    struct columba_secure_refusals refusals;
    alice_sends("zero");
    alice_sends("one");
    alice_sends("two");
    const struct columba_id three = alice_sends("three");
    fake_alter(node, 1, &plain);
    pthread_mutex_lock(&node->lock);
    group_event_count--;
    pthread_mutex_unlock(&node->lock);
    alice_sends("four");
    for (unsigned i = 0; i < 4; i++) {
        bob_gets(COLUMBA_SESSION_MESSAGE);
    }
    alice_reacts(&three, "yes");
    bob_gets(COLUMBA_SESSION_REACTION);
    bob.secure->device->environment.now_s = later_s;
    alice_sends("five");
    bob_gets(COLUMBA_SESSION_MESSAGE);
    assert_non_null(strstr(bob_gets(COLUMBA_SESSION_DEVICES)->message.problem_text, "in garden"));
    for (unsigned i = 0; i < 2; i++) {
        alice_sends("more");
        bob_gets(COLUMBA_SESSION_MESSAGE);
    }
    assert_int_equal(columba_secure_refused(bob.secure, &refusals), COLUMBA_ERROR_OK);
    assert_int_equal(refusals.withheld, 2);
}

/* The third comes last, on the third page. */
static void nothing_is_missed_or_taken_as_read_before_the_last_page(void **state)
{
    (void)state;
    struct columba_secure_refusals refusals;
    for (unsigned i = 0; i < 2 * GROUP_PAGE_EVENTS + 1; i++) {
        alice_sends("one of seven");
    }
    pthread_mutex_lock(&node->lock);
    const struct group_event late = group_events[2];
    memmove(&group_events[2], &group_events[3], 4 * sizeof(late));
    group_events[6] = late;
    pthread_mutex_unlock(&node->lock);
    for (unsigned i = 0; i < 7; i++) {
        assert_true(bob.secure->device->is_behind);
        bob_gets(COLUMBA_SESSION_MESSAGE);
        bob.secure->device->environment.now_s = later_s;
    }
    assert_false(bob.secure->device->is_behind);
    assert_int_equal(columba_secure_refused(bob.secure, &refusals), COLUMBA_ERROR_OK);
    assert_int_equal(refusals.withheld, 0);
}

/* ---- errands ---- */

static void a_device_that_cannot_publish_says_so_once_and_tries_again(void **state)
{
    (void)state;
    char path[96];
    snprintf(path, sizeof(path), "%s/carl.keys", folder);
    log_watch(bob.client, "other members cannot add this device");
    script_set(rows_refused);
    struct columba_secure *carl = columba_secure_open(
        bob.client,
        &(struct columba_secure_new){
            .path = path, .user = "carl", .device = "pc", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    ENDS(columba_secure_person(carl, NULL, NULL), OK);
    assert_int_equal(log_count, 1);
    script_set(group_answer);
    for (unsigned turn = 0; !carl->is_published; turn++) {
        assert_true(turn < 300);
        columba_dispatch(bob.client, 100);
    }
    assert_in_range(carl->publishing.due_ms - library_now(bob.client), 10 * 60000, 15 * 60000);
    assert_int_equal(log_count, 1);
    columba_secure_close(carl);
}

/* Whoever has announced it is dead. The waits are cut to the call's time. */
static void a_call_gets_past_an_announced_commit(void **state)
{
    (void)state;
    const char *const names[] = {"alice"};
    const struct columba_members_change change = {
        .conversation = "garden", .members = names, .member_count = 1};
    const struct id garden = garden_id();
    char name[100], id[ID_TEXT_BYTES];
    bob_says("first");
    id_to_text(&garden, id);
    snprintf(name, sizeof(name), "mls epoch %s 1", id);
    const struct columba_cas_change announcement = {
        .name = name, .value = ANNOUNCEMENT, .value_bytes = strlen(ANNOUNCEMENT)};
    ENDS(columba_cas(alice.client, &announcement, NULL), OK);
    const uint64_t begun_ms = library_now(bob.client);
    enum columba_error_code code = COLUMBA_ERROR_TIMEOUT;
    for (struct columba_call call = {.timeout_ms = 1000}; code == COLUMBA_ERROR_TIMEOUT;
         call.timeout_ms *= 4) {
        code = finish(columba_secure_remove(bob.secure, &change, &call));
    }
    assert_int_equal(code, COLUMBA_ERROR_OK);
    assert_true(library_now(bob.client) - begun_ms >= 100);
}

/* ---- for a store ---- */

static struct message_history_row row_of(const struct columba_id *message)
{
    const struct id id = id_of(message);
    pthread_mutex_lock(&node->lock);
    const struct message_history_row row = fake_history_row(fake_row_of(node, &id));
    pthread_mutex_unlock(&node->lock);
    return row;
}

static void assert_says(struct slice bytes, const char *text)
{
    struct content content;
    assert_int_equal(content_decode(bytes, &content), COLUMBA_OK);
    assert_true(slice_equal(content.body, slice_of_text(text)));
}

static void a_message_that_no_page_has_brought_is_opened_by_itself(void **state)
{
    (void)state;
    const struct id garden = garden_id();
    const struct columba_id message = alice_sends("by itself");
    struct message_history_row row = row_of(&message);
    struct slice content = slice_of(NULL, 0);
    log_watch(bob.client, "cannot be read");
    script_set(rows_refused);
    ENDS(secure_open_content(bob.secure, &garden, &row, &content), FORBIDDEN);
    script_set(group_answer);
    struct columba_future *opened = secure_open_content(bob.secure, &garden, &row, &content);
    assert_int_equal(columba_future_wait(opened), COLUMBA_ERROR_OK);
    assert_says(content, "by itself");
    assert_int_equal(opened->retention_s, 86400);
    columba_future_destroy(opened);
    row.message.bytes[0] ^= 1;
    columba_future_destroy(secure_open_content(bob.secure, &garden, &row, &content));
    ENDS(secure_open_content(bob.secure, &garden, &row, &content), OK);
    assert_true(content.size == 0 && log_count == 1);
}

static void a_row_is_our_own_if_we_have_written_both_its_texts(void **state)
{
    (void)state;
    const struct id garden = garden_id();
    const struct columba_id message = bob_says("first");
    struct message_history_row row = row_of(&message), own;
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    assert_true(secure_own_row(bob.secure, &garden, &row, &arena, &own));
    bob_edits(&message, "second");
    bob_reacts(&message);
    row = row_of(&message);
    assert_true(secure_own_row(bob.secure, &garden, &row, &arena, &own));
    assert_says(own.content, "first");
    assert_says(own.edited, "second");
    assert_int_equal(own.marks.size, 0);
    row.edited = row.content;
    assert_false(secure_own_row(bob.secure, &garden, &row, &arena, &own));
    arena_clear(&arena);
}

/* Else its store would send in the clear. */
static void a_file_that_cannot_be_read_is_taken_to_have_the_group(void **state)
{
    (void)state;
    const struct id garden = garden_id();
    struct database *database = &bob.secure->device->database;
    assert_false(secure_has_group(bob.secure, &garden));
    database_begin(database, DATABASE_WRITE);
    database_do_once(database, "DROP TABLE groups");
    assert_int_equal(database_end(database), COLUMBA_OK);
    assert_true(secure_has_group(bob.secure, &garden));
}

static void a_second_text_is_told_with_its_messages_id(void **state)
{
    (void)state;
    const struct id garden = garden_id(), message = {{0xab, 0xcd}};
    char id[ID_TEXT_BYTES];
    id_to_text(&message, id);
    alice_still_sees("");
    secure_note_second_text(alice.secure, &garden, &message, slice_of_text("bob"));
    const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
    assert_true(notice != NULL && notice->is_problem && strstr(notice->text, id) != NULL);
    assert_null(columba_secure_next_notice(alice.secure));
}

static void box_put(struct slice key, const void *box, size_t size)
{
    const struct columba_row_column column = {.name = "box", .value = box, .value_bytes = size};
    const struct columba_row_write write = {.table = "mls history keys",
                                            .partition = "alice",
                                            .partition_bytes = 5,
                                            .row = key.data,
                                            .row_bytes = key.size,
                                            .columns = &column,
                                            .column_count = 1};
    ENDS(columba_row_put(alice.client, &write, NULL), OK);
}

/* Of the box that was written last, which lives for a day. */
static void nonce_note(uint8_t out[24])
{
    struct wide_column box = {0};
    pthread_mutex_lock(&node->lock);
    for (size_t i = 0; i < group_value_count; i++) {
        struct reader reader = reader_of(slice_of(group_values[i].bytes, group_values[i].size));
        if (group_values[i].key_bytes == ROSTER_KEY_BYTES && wide_column_next(&reader, &box)) {
            memcpy(out, box.value.data, 24);
        }
    }
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(box.expires_ms, 24 * 3600 * 1000);
}

static void a_secret_is_handed_to_a_linked_device_alone(void **state)
{
    (void)state;
    char text[HANDOVER_MAX_BYTES + 1] = "";
    uint8_t nonces[2][24], rubbish[4 * HANDOVER_MAX_BYTES] = {0};
    laptop = device_of("alice", "laptop");
    ENDS(handover_give(alice.secure, "laptop", "", NULL), NOT_FOUND);
    ENDS(handover_take(laptop.secure, NULL), NOT_ALLOWED);
    person_close(&laptop);
    laptop_is_linked();
    ENDS(handover_take(laptop.secure, NULL), NOT_FOUND);
    for (size_t i = 0; i < 3; i++) {
        memset(text, 's', i == 0 ? 0 : HANDOVER_MAX_BYTES);
        ENDS(handover_give(alice.secure, "laptop", text, NULL), OK);
        nonce_note(nonces[i % 2]);
        struct columba_future *taken = handover_take(laptop.secure, NULL);
        assert_int_equal(columba_future_wait(taken), COLUMBA_ERROR_OK);
        assert_string_equal(taken->secret, text);
        columba_future_destroy(taken);
    }
    for (size_t at = 0; at < 24; at += 8) {
        assert_memory_not_equal(nonces[0] + at, nonces[1] + at, 8);
    }
    for (size_t size = 1; size <= sizeof(rubbish); size *= 8) {
        box_put(mls_identity_signature_key(laptop.secure->device->identity), rubbish, size);
        ENDS(handover_take(laptop.secure, NULL), WRONG_KEY);
    }
}

static uint64_t generation(void)
{
    struct columba_future *told = handover_generation(alice.secure, NULL);
    assert_int_equal(columba_future_wait(told), COLUMBA_ERROR_OK);
    const uint64_t stamp = told->stamp;
    columba_future_destroy(told);
    return stamp;
}

static void the_generation_changes_when_a_device_is_put_out_and_only_then(void **state)
{
    (void)state;
    const uint64_t first = generation();
    laptop_is_linked();
    assert_int_equal(generation(), first);
    assert_in_range(first >> 16, library_wall_ms() - 3600000, library_wall_ms());
    alice.secure->device->environment.now_s = later_s;
    ENDS(columba_secure_unlink(alice.secure, "laptop", NULL), OK);
    const uint64_t second = generation();
    assert_int_equal(second, first + 1); /* as devices of other versions count */
    ENDS(columba_secure_reset(alice.secure, NULL), OK);
    assert_true(generation() > second && (generation() & 0xffff) == 0);
}

/* ---- groups that follow by themselves ---- */

static size_t devices_in(const char *conversation)
{
    struct columba_future *told = columba_secure_compare(alice.secure, conversation, NULL);
    assert_int_equal(columba_future_wait(told), COLUMBA_ERROR_OK);
    const size_t count = columba_future_secure_group(told)->device_count;
    columba_future_destroy(told);
    return count;
}

static void all_groups_follow_a_link_and_an_unlink_at_once(void **state)
{
    (void)state;
    pthread_mutex_lock(&node->lock);
    strcpy(node->inbox_names[1], "pond");
    node->inbox[node->inbox_count++].conversation =
        id_of_name(ID_CONVERSATION, slice_of_text("pond"));
    pthread_mutex_unlock(&node->lock);
    alice_sends("first");
    ENDS(columba_secure_send(alice.secure, &(struct columba_message_send){.to = "pond"}, NULL), OK);
    laptop_is_linked();
    assert_true(devices_in("garden") == 3 && devices_in("pond") == 3);
    ENDS(columba_secure_unlink(alice.secure, "laptop", NULL), OK);
    assert_true(devices_in("garden") == 2 && devices_in("pond") == 2);
}

static bool writes_refused(struct fake_node *whose, const struct message *request,
                           struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
    return request->type == MESSAGE_WIDE_WRITE || group_answer(whose, request, answer);
}

static void a_link_that_was_broken_off_goes_on_with_the_next_start(void **state)
{
    (void)state;
    alice_sends("first");
    laptop = device_of("alice", "laptop");
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    script_set(writes_refused);
    ENDS(columba_secure_link(alice.secure, "laptop", columba_future_secure_person(own)->digits,
                             NULL),
         OK);
    columba_future_destroy(own);
    script_set(group_answer);
    assert_int_equal(devices_in("garden"), 2);
    person_close(&alice);
    alice = person_of("alice");
    assert_int_equal(devices_in("garden"), 3);
}

static void a_text_asks_each_question_once_and_more_behind_a_new_connection(void **state)
{
    (void)state;
    person_close(&alice); /* she asks nothing meanwhile */
    bob_says("first");
    bob_says("second");
    for (unsigned turn = 0; turn < 2; turn++) {
        node->asked[MESSAGE_CONVERSATION_GET] = node->asked[MESSAGE_WIDE_READ] = 0;
        node->fault = turn == 0 ? FAKE_WELL : FAKE_CLOSES_ONCE;
        bob_says("more");
        assert_true(turn > 0 || node->asked[MESSAGE_CONVERSATION_GET] == 1);
        assert_int_equal(node->asked[MESSAGE_WIDE_READ], turn); /* whether commits were lost */
    }
}

/* ---- reactions among others ---- */

static void of_the_marks_on_a_message_that_of_the_events_user_is_opened(void **state)
{
    (void)state;
    const struct columba_id message = alice_sends("first");
    const struct message_change carls = {
        .kind = CHANGE_REACTION, .actor = slice_of_text("carl"), .content = slice_of("\0no", 3)};
    alice_reacts(&message, "yes");
    pthread_mutex_lock(&node->lock);
    struct fake_row *row = &node->rows[0];
    const struct fake_row before = *row;
    row->marks_size = 0;
    fake_mark(row, &carls);
    memcpy(row->marks + row->marks_size, before.marks, before.marks_size);
    row->marks_size += before.marks_size;
    pthread_mutex_unlock(&node->lock);
    bob_gets(COLUMBA_SESSION_MESSAGE);
    const struct columba_message *told = &bob_gets(COLUMBA_SESSION_REACTION)->message;
    assert_int_equal(told->reaction_count, 1);
    assert_string_equal(told->reactions[0].text, "yes");
}

static void an_encrypted_reaction_to_a_plain_message_is_refused(void **state)
{
    (void)state;
    bob_says_plainly("in the clear");
    const struct columba_id message = bob_gets(COLUMBA_SESSION_MESSAGE)->message.id;
    alice_reacts(&message, "yes");
    assert_non_null(
        strstr(bob_gets(COLUMBA_SESSION_REACTION)->message.problem_text, "its message is not"));
}

/* ---- time ---- */

/* Whether it came to have the client's time in place of its own shorter one. */
static bool has_outlasted(struct columba_future *future)
{
    const uint64_t deadline_ms = future->deadline_ms;
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_OK);
    const bool is_later = future->deadline_ms > deadline_ms;
    columba_future_destroy(future);
    return is_later;
}

static void a_text_keeps_to_its_timeout_and_each_group_of_a_link_has_its_own(void **state)
{
    (void)state;
    const struct columba_call call = {.timeout_ms = 60000};
    const struct columba_message_send send = {.to = "garden"};
    alice_sends("first");
    assert_false(has_outlasted(columba_secure_send(alice.secure, &send, &call)));
    laptop = device_of("alice", "laptop");
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    assert_true(has_outlasted(columba_secure_link(
        alice.secure, "laptop", columba_future_secure_person(own)->digits, &call)));
    columba_future_destroy(own);
}

static void an_unlink_looks_for_conversations_within_its_timeout(void **state)
{
    (void)state;
    const struct columba_call call = {.timeout_ms = 60000};
    laptop = device_of("alice", "laptop");
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    ENDS(columba_secure_link(alice.secure, "laptop", columba_future_secure_person(own)->digits,
                             NULL),
         OK);
    columba_future_destroy(own);
    struct columba_future *unlinking = columba_secure_unlink(alice.secure, "laptop", &call);
    while (alice.secure->device->ask.type != ASK_INBOX) {
        assert_false(columba_future_is_done(unlinking));
        columba_dispatch(alice.client, 0);
    }
    assert_in_range(alice.secure->asking->deadline_ms, 1,
                    library_now(alice.client) + call.timeout_ms);
    ENDS(unlinking, OK);
}

/* Their rosters are asked for in one series. */
static void a_call_for_more_than_32_users_has_time_as_long_as_it_gets_on(void **state)
{
    (void)state;
    char many_names[AHEAD_MAX + 1][8];
    const char *names[AHEAD_MAX + 1];
    const struct columba_call call = {.timeout_ms = 60000};
    struct columba_members_change change = {.conversation = "garden", .members = names};
    for (unsigned i = 0; i <= AHEAD_MAX; i++) {
        snprintf(many_names[i], sizeof(many_names[i]), "user %u", i);
        names[i] = many_names[i];
    }
    bob_says("first");
    for (change.member_count = 32; change.member_count <= 33; change.member_count++) {
        assert_int_equal(has_outlasted(columba_secure_add(bob.secure, &change, &call)),
                         change.member_count > 32);
    }
}

static void an_unlink_goes_on_when_nobody_waits_for_it(void **state)
{
    (void)state;
    alice_sends("first");
    laptop_is_linked();
    columba_future_destroy(columba_secure_unlink(alice.secure, "laptop", NULL));
    for (unsigned turn = 0; devices_in("garden") > 2; turn++) {
        assert_true(turn < 20);
    }
}

static _Atomic unsigned quorum_reads;

static bool quorums_noted(struct fake_node *whose, const struct message *request,
                          struct message *answer)
{
    quorum_reads += request->type == MESSAGE_WIDE_READ &&
                    request->wide_read.consistency == COLUMBA_CONSISTENCY_QUORUM;
    return group_answer(whose, request, answer);
}

static void whether_commits_were_lost_is_asked_of_a_quorum(void **state)
{
    (void)state;
    bob_says("first");
    script_set(quorums_noted);
    bob_says("second");
    assert_int_equal(quorum_reads, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_device_needs_a_path_and_says_when_all_is_well),
        TEST(what_cannot_be_encrypted_is_refused),
        TEST(members_are_added_and_removed_as_they_were_named),
        TEST(members_compare_the_digits_of_their_group),
        TEST(each_event_brings_what_is_new_and_nothing_else),
        TEST(a_text_that_does_not_open_says_why_and_is_logged),
        TEST(a_reaction_in_the_clear_to_an_encrypted_message_is_refused_and_counted),
        TEST(a_page_fails_and_comes_again_where_the_nodes_cannot_be_asked),
        TEST(a_session_tells_once_of_the_message_that_was_withheld_and_of_no_other),
        TEST(a_device_that_cannot_publish_says_so_once_and_tries_again),
        TEST(a_call_gets_past_an_announced_commit),
        TEST(a_message_that_no_page_has_brought_is_opened_by_itself),
        TEST(a_row_is_our_own_if_we_have_written_both_its_texts),
        TEST(a_second_text_is_told_with_its_messages_id),
        TEST(a_secret_is_handed_to_a_linked_device_alone),
        TEST(the_generation_changes_when_a_device_is_put_out_and_only_then),
        TEST(all_groups_follow_a_link_and_an_unlink_at_once),
        TEST(a_link_that_was_broken_off_goes_on_with_the_next_start),
        TEST(a_text_asks_each_question_once_and_more_behind_a_new_connection),
        TEST(of_the_marks_on_a_message_that_of_the_events_user_is_opened),
        TEST(an_encrypted_reaction_to_a_plain_message_is_refused),
        TEST(a_text_keeps_to_its_timeout_and_each_group_of_a_link_has_its_own),
        TEST(an_unlink_looks_for_conversations_within_its_timeout),
        TEST(a_call_for_more_than_32_users_has_time_as_long_as_it_gets_on),
        TEST(an_unlink_goes_on_when_nobody_waits_for_it),
        TEST(whether_commits_were_lost_is_asked_of_a_quorum),
        TEST(nothing_is_missed_or_taken_as_read_before_the_last_page),
        TEST(a_file_that_cannot_be_read_is_taken_to_have_the_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_secure_calls_people() +
           test_secure_calls_pages();
}
