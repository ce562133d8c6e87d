/*
 * Who gets a message again, and who does not (docs/internals/design/resending.md). Each scene has a
 * process and a node of its own. A modified client is a store whose tables the test has changed.
 */
#include <limits.h>
#include <sqlite3.h>

#include "columba_secure.h"
#include "columba_store.h"
#include "tests/unit/client/model/scene.h"

constexpr uint64_t DAY_MS = UINT64_C(24) * 60 * MINUTE_MS;
/* Less than the pause before a request is repeated, so a lost signal fails the scene. */
constexpr uint64_t EXCHANGE_MS = 5 * SECOND_MS;

struct phone {
    const char *user;
    const char *name;
    struct columba_client *client;
    struct columba_secure *secure;
    struct columba_store *store;
};

static struct phone ann = {.user = "ann", .name = "phone"};
static struct phone ben = {.user = "ben", .name = "phone"};
static struct phone cat = {.user = "cat", .name = "phone"};
static struct phone other = {.name = "other"};

static const char *path_of(const struct phone *phone, const char *file)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s-%s.%s", scene_folder, phone->user, phone->name, file);
    return path;
}

static void phone_open(struct phone *phone)
{
    phone->client = world_connect(phone->user);
    const struct columba_secure_new keys = {.path = path_of(phone, "keys"),
                                            .user = phone->user,
                                            .device = phone->name,
                                            .flags = COLUMBA_SECURE_PLAIN_FILE};
    phone->secure = columba_secure_open(phone->client, &keys, nullptr);
    const struct columba_store_new store = {
        .path = path_of(phone, "store"), .user = phone->user, .secure = phone->secure};
    phone->store = columba_store_open(phone->client, &store, nullptr);
    assert_non_null(phone->store);
    world_pass(2 * SECOND_MS);
}

static void phone_close(struct phone *phone)
{
    if (phone->client != nullptr) {
        columba_store_close(phone->store);
        columba_secure_close(phone->secure);
        world_disconnect(phone->client);
        phone->client = nullptr;
    }
}

/* The keys stay, and have been used up. */
static void store_lose(struct phone *phone)
{
    phone_close(phone);
    assert_int_equal(unlink(path_of(phone, "store")), 0);
    phone_open(phone);
}

static void other_reset(struct phone *lost)
{
    phone_close(lost);
    other.user = lost->user;
    phone_open(&other);
    world_call("resetting", columba_secure_reset(other.secure, nullptr));
}

static void other_link(const struct phone *by)
{
    other.user = by->user;
    phone_open(&other);
    struct columba_future *own = columba_secure_person(other.secure, nullptr, nullptr);
    assert_int_equal(world_await(own)->code, COLUMBA_ERROR_OK);
    world_call("linking", columba_secure_link(by->secure, other.name,
                                              columba_future_secure_person(own)->digits, nullptr));
    columba_future_destroy(own);
    world_pass(10 * SECOND_MS);
}

static void group_create(size_t member_count)
{
    static const char *const members[] = {"ann", "ben", "cat"};
    const struct columba_conversation_new create = {
        .name = "club", .by = "ann", .members = members, .member_count = member_count};
    world_call("creating", columba_conversation_create(ann.client, &create, nullptr));
    world_pass(SECOND_MS);
}

static void member_change(const char *user, bool adds)
{
    const struct columba_members_change change = {
        .by = "ann", .conversation = "club", .members = &user, .member_count = 1};
    world_call("changing the members",
               (adds ? columba_secure_add : columba_secure_remove)(ann.secure, &change, nullptr));
}

static uint64_t say(const struct phone *phone, const char *text)
{
    uint64_t number;
    const struct columba_message_send send = {
        .to = "club", .body = text, .body_bytes = strlen(text)};
    assert_int_equal(columba_store_send(phone->store, &send, &number), COLUMBA_ERROR_OK);
    world_pass(2 * SECOND_MS);
    return number;
}

static void edit(const struct phone *phone, uint64_t number, const char *text)
{
    assert_int_equal(columba_store_edit(phone->store, number, text, strlen(text)),
                     COLUMBA_ERROR_OK);
    world_pass(2 * SECOND_MS);
}

/* The beginnings of the texts, oldest first, after the chat has been open for a while. */
static const char *shown(const struct phone *phone)
{
    static const char *const marks[] = {"", "(waiting)", "(failed)"};
    static char text[400];
    struct columba_list *list = columba_store_messages(phone->store, "club", 0);
    size_t size = 0;
    columba_list_update(list, nullptr);
    world_pass(EXCHANGE_MS);
    columba_list_update(list, nullptr);
    text[0] = '\0';
    for (size_t i = columba_list_count(list); i-- > 0;) {
        const struct columba_stored_message *row = columba_list_message(list, i);
        const char *body = row->message.problem != COLUMBA_ERROR_OK ? "?" : row->message.body;
        size += (size_t)snprintf(text + size, sizeof text - size, "%.8s%s|",
                                 row->message.is_deleted ? "deleted" : body, marks[row->resend]);
    }
    columba_list_destroy(list);
    return text;
}

static size_t incoming_count(const struct phone *phone)
{
    struct columba_list *list = columba_store_incoming_all(phone->store, 0);
    columba_list_update(list, nullptr);
    const size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
}

/* Takes all notices, and counts those that contain the words. */
static unsigned notice_count(const struct phone *phone, const char *words)
{
    unsigned count = 0;
    for (const struct columba_secure_notice *notice;
         (notice = columba_secure_next_notice(phone->secure)) != nullptr;) {
        count += strstr(notice->text, words) != nullptr;
    }
    return count;
}

static void store_modify(struct phone *phone, const char *sql)
{
    sqlite3 *database;
    phone_close(phone);
    assert_int_equal(sqlite3_open(path_of(phone, "store"), &database), SQLITE_OK);
    assert_int_equal(sqlite3_exec(database, sql, nullptr, nullptr, nullptr), SQLITE_OK);
    assert_true(sqlite3_changes(database) > 0);
    assert_int_equal(sqlite3_close(database), SQLITE_OK);
    phone_open(phone);
}

static void ask_for_everything(struct phone *phone)
{
    store_modify(phone, "UPDATE message SET incoming = 1;"
                        "UPDATE wanted SET state = 0, due_ms = 0, secret = randomblob(32)");
}

/* Ben changes a text, marks one as shareable, and changes an edit. */
static void a_sharer_can_forge_nothing(void)
{
    phone_open(&ann);
    phone_open(&ben);
    phone_open(&cat);
    group_create(2);
    say(&ann, "private");
    assert_int_equal(columba_store_allow_sharing(ann.store, "club", true, "on"), COLUMBA_ERROR_OK);
    say(&ann, "pay 1111");
    edit(&ann, say(&ann, "at noon"), "at dusk");
    say(&ann, "true");
    member_change("cat", true);
    store_modify(
        &ben, "UPDATE message SET row = CAST(replace(replace(row, '1111', '6666'), 'dusk',"
              " 'dawn') AS BLOB);"
              "UPDATE message SET row = CAST(substr(row, 1, at - 1) || x'02' || substr(row, at + 1)"
              " AS BLOB) FROM (SELECT number AS n, instr(row, x'0003616e6e07') AS at FROM message)"
              " WHERE number = n AND at > 0");
    assert_string_equal(shown(&ben), "private|on|pay 6666|at dawn|true|");
    const struct columba_history_share share = {
        .conversation = "club", .user = "cat", .limit = 10, .text = "here"};
    struct columba_future *future = columba_store_share_history(ben.store, &share);
    assert_int_equal(world_await(future)->code, COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_shared(future), 5);
    columba_future_destroy(future);
    assert_string_equal(shown(&cat), "?|on|?|?|true|here|");
}

static void days_pass(unsigned count)
{
    phone_close(&ann);
    phone_close(&ben);
    stepped.nodes[0].is_frozen = true;
    stepped_pass(count * DAY_MS);
    stepped.nodes[0].is_frozen = false;
    world_pass(MINUTE_MS);
}

static void pair_begin(void)
{
    phone_open(&ann);
    phone_open(&ben);
    group_create(2);
}

/* ---- those who were readers ---- */

static void a_reader_gets_the_last_edit_and_no_deleted_text(void)
{
    pair_begin();
    edit(&ann, say(&ann, "pay 1111"), "pay 2222");
    assert_int_equal(columba_store_delete(ann.store, say(&ann, "secret"), false), COLUMBA_ERROR_OK);
    say(&ann, "thanks");
    store_lose(&ben);
    assert_string_equal(shown(&ben), "pay 2222|deleted|thanks|");
    assert_int_equal(notice_count(&ann, "") + notice_count(&ben, ""), 0);
}

static void a_wrapped_edit_is_sent_again(void)
{
    pair_begin();
    phone_open(&cat);
    const uint64_t number = say(&ann, "pay 1111");
    member_change("cat", true);
    edit(&ann, number, "pay 2222");
    store_lose(&ben);
    assert_string_equal(shown(&ben), "pay 2222|");
}

static void the_longest_text_and_its_edit_take_two_answers(void)
{
    static char text[COLUMBA_SECURE_BODY_MAX_BYTES + 1];
    pair_begin();
    memset(text, 'a', sizeof text - 1);
    const uint64_t number = say(&ann, text);
    memset(text, 'b', sizeof text - 1);
    edit(&ann, number, text);
    store_lose(&ben);
    assert_string_equal(shown(&ben), "bbbbbbbb|");
}

static void a_sender_answers_when_it_returns(void)
{
    pair_begin();
    say(&ann, "hello");
    phone_close(&ann);
    store_lose(&ben);
    assert_string_equal(shown(&ben), "?(waiting)|");
    store_modify(&ben, "UPDATE message SET incoming = 1");
    assert_int_equal(incoming_count(&ben), 0); /* a bot would acknowledge it, and lose the text */
    phone_close(&ben);
    phone_open(&ann);
    phone_close(&ann);
    phone_open(&ben);
    assert_string_equal(shown(&ben), "hello|");
    assert_int_equal(incoming_count(&ben), 1);
}

static void a_first_device_gets_what_its_user_was_sent(void)
{
    phone_open(&ann);
    phone_open(&ben);
    group_create(3);
    say(&ann, "welcome");
    phone_open(&cat);
    assert_string_equal(shown(&cat), "welcome|");
}

static void a_first_device_asks_before_the_chat_is_opened(void)
{
    phone_open(&ann);
    phone_open(&ben);
    group_create(3);
    say(&ann, "one");
    say(&ben, "two");
    phone_open(&cat);
    world_pass(EXCHANGE_MS);
    assert_int_equal(incoming_count(&cat), 2);
    phone_close(&ann);
    phone_close(&ben);
    assert_string_equal(shown(&cat), "one|two|");
}

static void a_users_own_device_answers_too(void)
{
    pair_begin();
    other_link(&ann);
    say(&ann, "hello");
    store_lose(&other);
    assert_string_equal(shown(&other), "hello|");
}

static void a_late_upload_needs_no_request(void)
{
    static char text[UPLOAD_BYTES + 1];
    pair_begin();
    phone_open(&cat);
    say(&ben, "first");
    memset(text, 'x', sizeof text - 1);
    world_delay_upload(ben.client);
    say(&ben, text);
    assert_true(world_has_delayed_upload());
    for (unsigned i = 0; i < 10; i++) {
        member_change("cat", i % 2 == 0);
    }
    phone_close(&ann);
    world_pass(SECOND_MS);
    world_deliver_upload();
    world_pass(EXCHANGE_MS);
    phone_close(&ben);
    phone_open(&ann);
    assert_string_equal(shown(&ann), "first|xxxxxxxx|");
}

/* ---- those who were not ---- */

static void a_newcomer_gets_nothing_even_if_it_asks(void)
{
    pair_begin();
    phone_open(&cat);
    say(&ann, "before");
    member_change("cat", true);
    say(&ann, "after");
    assert_string_equal(shown(&cat), "?|after|");
    ask_for_everything(&cat);
    assert_string_equal(shown(&cat), "?(failed)|after|");
    assert_int_equal(notice_count(&ann, "approve"), 0);
}

static void a_member_who_returns_gets_nothing_from_between(void)
{
    pair_begin();
    phone_open(&cat);
    member_change("cat", true);
    say(&ann, "first");
    member_change("cat", false);
    say(&ann, "between");
    member_change("cat", true);
    say(&ann, "last");
    assert_string_equal(shown(&cat), "first|?|last|");
    ask_for_everything(&cat);
    assert_string_equal(shown(&cat), "first|?(failed)|last|");
}

static void a_device_that_was_linked_later_does_not_ask(void)
{
    pair_begin();
    say(&ann, "before");
    other_link(&ben);
    assert_string_equal(shown(&other), "?|");
    assert_int_equal(notice_count(&ann, "approve"), 0);
}

static void a_reset_needs_the_senders_approval(void)
{
    pair_begin();
    say(&ann, "one");
    say(&ann, "two");
    assert_int_equal(columba_store_resend(ann.store, "ben"), COLUMBA_ERROR_NOT_FOUND);
    other_reset(&ben);
    world_pass(MINUTE_MS);
    assert_string_equal(shown(&other), "?(waiting)|?(waiting)|");
    world_pass(2 * MINUTE_MS);
    assert_int_equal(notice_count(&ann, "only if you approve"), 1);
    assert_int_equal(columba_store_resend(ann.store, "cat"), COLUMBA_ERROR_NOT_FOUND);
    assert_string_equal(shown(&other), "?(waiting)|?(waiting)|");
    assert_int_equal(columba_store_resend(ann.store, "ben"), COLUMBA_ERROR_OK);
    assert_string_equal(shown(&other), "one|two|");
}

/* Of the user's message at that index, newest first. */
static enum columba_message_state state_at(const struct phone *phone, size_t index)
{
    struct columba_list *list = columba_store_messages(phone->store, "club", 0);
    columba_list_update(list, nullptr);
    world_pass(2 * EXCHANGE_MS);
    columba_list_update(list, nullptr);
    const enum columba_message_state state = columba_list_message(list, index)->state;
    columba_list_destroy(list);
    return state;
}

static void a_later_receipt_does_not_cover_a_text_that_is_owed(void)
{
    pair_begin();
    say(&ann, "one");
    phone_close(&ben);
    say(&ann, "two");
    other_reset(&ben);
    world_pass(MINUTE_MS);
    say(&ann, "three");
    assert_string_equal(shown(&other), "?(waiting)|?(waiting)|three|");
    assert_int_equal(columba_store_mark_read(other.store, "club", nullptr), COLUMBA_ERROR_OK);
    assert_int_equal(state_at(&ann, 0), COLUMBA_MESSAGE_DELIVERED);
    assert_int_equal(state_at(&ann, 1), COLUMBA_MESSAGE_STORED);
    assert_int_equal(columba_store_resend(ann.store, "ben"), COLUMBA_ERROR_OK);
    assert_int_equal(state_at(&ann, 1), COLUMBA_MESSAGE_READ);
    assert_int_equal(state_at(&ann, 0), COLUMBA_MESSAGE_READ);
    assert_int_equal(incoming_count(&other), 3); /* although they were marked as read before */
}

static void a_text_without_its_proof_is_not_shown(void)
{
    pair_begin();
    say(&ann, "pay 1111");
    store_modify(&ann, "UPDATE message SET row = CAST(replace(row, 'pay 1', 'pay 9') AS BLOB)");
    assert_string_equal(shown(&ann), "pay 9111|");
    store_lose(&ben);
    assert_string_equal(shown(&ben), "?(waiting)|");
}

static size_t mail_count(const struct phone *phone)
{
    const struct columba_row_range range = {
        .table = "mls resends", .partition = phone->user, .partition_bytes = strlen(phone->user)};
    struct columba_future *page = columba_row_scan(phone->client, &range, nullptr);
    assert_int_equal(world_await(page)->code, COLUMBA_ERROR_OK);
    const size_t count = columba_future_rows(page)->row_count;
    columba_future_destroy(page);
    return count;
}

static void a_mailbox_is_private_and_a_strangers_rows_are_removed(void)
{
    uint8_t key[65] = {};
    pair_begin();
    say(&ann, "hello");
    phone_open(&cat);
    const struct columba_conversation_new den = {.name = "den", .by = "cat"};
    const struct columba_id id = columba_conversation_id("den");
    const struct columba_row_column column = {.name = "value", .value = "junk", .value_bytes = 4};
    const struct columba_row_write write = {.table = "mls resends",
                                            .partition = "ann",
                                            .partition_bytes = 3,
                                            .row = key,
                                            .row_bytes = sizeof key,
                                            .columns = &column,
                                            .column_count = 1};
    world_call("creating", columba_conversation_create(cat.client, &den, nullptr));
    memcpy(key, id.bytes, sizeof id.bytes);
    for (key[64] = 0; key[64] < 3; key[64]++) {
        world_call("writing", columba_row_put(cat.client, &write, nullptr));
    }
    const struct columba_row_range range = {
        .table = "mls resends", .partition = "ann", .partition_bytes = 3};
    struct columba_future *page = columba_row_scan(cat.client, &range, nullptr);
    assert_int_equal(world_await(page)->code, COLUMBA_ERROR_FORBIDDEN);
    columba_future_destroy(page);
    assert_int_equal(mail_count(&ann), 3);
    phone_close(&ann);
    phone_open(&ann);
    assert_int_equal(mail_count(&ann), 0);
}

/* ---- both sides are told ---- */

static void a_sender_that_has_lost_the_text_says_so(void)
{
    pair_begin();
    say(&ann, "hello");
    store_lose(&ann);
    store_lose(&ben);
    assert_string_equal(shown(&ben), "?(failed)|");
    assert_int_equal(notice_count(&ben, "no longer has it"), 1);
    assert_int_equal(notice_count(&ann, "cannot be sent again"), 1);
}

static void after_two_weeks_both_sides_give_up(void)
{
    pair_begin();
    say(&ann, "hello");
    phone_close(&ann);
    store_lose(&ben);
    assert_string_equal(shown(&ben), "?(waiting)|");
    days_pass(15);
    phone_open(&ben);
    assert_string_equal(shown(&ben), "?(failed)|");
    assert_int_equal(notice_count(&ben, "no device has answered"), 1);
    phone_open(&ann);
    assert_string_equal(shown(&ben), "?(failed)|");
    assert_int_equal(notice_count(&ann, "over 14 days old"), 1);
}

static void phones_close(void)
{
    struct phone *const phones[] = {&ann, &ben, &cat, &other};
    for (size_t i = 0; i < sizeof phones / sizeof phones[0]; i++) {
        phone_close(phones[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(a_sharer_can_forge_nothing),
        SCENE(a_reader_gets_the_last_edit_and_no_deleted_text),
        SCENE(a_wrapped_edit_is_sent_again),
        SCENE(the_longest_text_and_its_edit_take_two_answers),
        SCENE(a_sender_answers_when_it_returns),
        SCENE(a_first_device_gets_what_its_user_was_sent),
        SCENE(a_first_device_asks_before_the_chat_is_opened),
        SCENE(a_users_own_device_answers_too),
        SCENE(a_late_upload_needs_no_request),
        SCENE(a_newcomer_gets_nothing_even_if_it_asks),
        SCENE(a_member_who_returns_gets_nothing_from_between),
        SCENE(a_device_that_was_linked_later_does_not_ask),
        SCENE(a_reset_needs_the_senders_approval),
        SCENE(a_later_receipt_does_not_cover_a_text_that_is_owed),
        SCENE(a_text_without_its_proof_is_not_shown),
        SCENE(a_mailbox_is_private_and_a_strangers_rows_are_removed),
        SCENE(a_sender_that_has_lost_the_text_says_so),
        SCENE(after_two_weeks_both_sides_give_up),
    };
    scene_cleanup = phones_close;
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
