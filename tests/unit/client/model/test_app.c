/* A device's life through columba_app.h alone. Each scene has a process and a node of its own. */
#include <dirent.h>
#include <limits.h>

#include "columba_app.h"
#include "tests/unit/client/model/scene.h"

struct phone {
    const char *user;
    const char *name; /* of its folder */
    struct columba_client *client;
    struct columba_app *app;
};

static struct phone ann = {.user = "ann", .name = "ann"};
static struct phone ben = {.user = "ben", .name = "ben"};
static struct phone tablet = {.user = "ben", .name = "tablet"};
static const uint8_t store_key[COLUMBA_KEY_BYTES] = {1};

static const char *folder_of(const struct phone *phone)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", scene_folder, phone->name);
    return path;
}

static const struct columba_app_parts *parts_of(const struct phone *phone)
{
    return columba_app_parts_get(phone->app);
}

static void phone_start(struct phone *phone)
{
    struct columba_error_info error;
    phone->client = world_connect(phone->user);
    phone->app = columba_app_open(&(struct columba_app_new){.folder = folder_of(phone),
                                                            .client = phone->client,
                                                            .user = phone->user,
                                                            .store_key = store_key},
                                  &error);
    assert_string_equal(error.text, "");
}

static void phone_open(struct phone *phone)
{
    phone_start(phone);
    world_pass(2 * SECOND_MS);
}

static void phone_close(struct phone *phone)
{
    if (phone->app != nullptr) {
        columba_app_close(phone->app);
        world_disconnect(phone->client);
        phone->app = nullptr;
    }
}

static void phones_close(void)
{
    phone_close(&ann);
    phone_close(&ben);
    phone_close(&tablet);
}

/* The next news of this kind, after some seconds; nullptr: none. Others are passed over. */
static const struct columba_news *news_of(const struct phone *phone, enum columba_news_kind kind)
{
    world_pass(5 * SECOND_MS);
    const struct columba_news *news = columba_app_next(phone->app, 0);
    while (news != nullptr && news->kind != kind) {
        news = columba_app_next(phone->app, 0);
    }
    return news;
}

static const char *text_in(const struct phone *phone, enum columba_news_kind kind)
{
    const struct columba_news *news = news_of(phone, kind);
    return news == nullptr ? "(none)" : news->text;
}

/* The texts of ann's and ben's direct conversation, oldest first. */
static const char *history_of(const struct phone *phone)
{
    static char text[200];
    struct columba_list *list = columba_store_messages(parts_of(phone)->store, "direct:ann,ben", 0);
    size_t size = 0;
    columba_list_update(list, nullptr);
    world_pass(20 * SECOND_MS);
    columba_list_update(list, nullptr);
    text[0] = '\0';
    for (size_t i = columba_list_count(list); i-- > 0;) {
        const struct columba_message *message = &columba_list_message(list, i)->message;
        const char *body = message->problem == COLUMBA_ERROR_OK ? message->body : "?";
        size += (size_t)snprintf(text + size, sizeof text - size, "%s|", body);
    }
    columba_list_destroy(list);
    return text;
}

static size_t device_count(const struct phone *phone)
{
    struct columba_future *future = columba_secure_person(parts_of(phone)->keys, "ben", nullptr);
    assert_int_equal(world_await(future)->code, COLUMBA_ERROR_OK);
    const size_t count = columba_future_secure_person(future)->device_count;
    columba_future_destroy(future);
    return count;
}

static size_t file_count(const struct phone *phone)
{
    size_t count = 0;
    DIR *folder = opendir(folder_of(phone));
    for (const struct dirent *entry; (entry = readdir(folder)) != nullptr;) {
        count += entry->d_name[0] != '.';
    }
    closedir(folder);
    return count;
}

static void chat_begin(void)
{
    phone_open(&ann);
    phone_open(&ben);
    assert_int_equal(columba_app_send_to(ann.app, "ben", "one"), COLUMBA_ERROR_OK);
    world_pass(2 * SECOND_MS);
}

static void tablet_approve(void)
{
    phone_open(&tablet);
    world_call("approving",
               columba_app_approve(ben.app, text_in(&tablet, COLUMBA_NEWS_NEEDS_LINK)));
}

/* ---- messages ---- */

static void a_message_is_encrypted_and_can_be_answered(void)
{
    chat_begin();
    const struct columba_news *news = news_of(&ben, COLUMBA_NEWS_MESSAGE);
    assert_string_equal(news->text, "one");
    assert_string_equal(news->from, "ann");
    assert_true(news->message->is_encrypted);
    assert_int_equal(columba_app_send(ben.app, news->conversation, "two"), COLUMBA_ERROR_OK);
    assert_string_equal(text_in(&ann, COLUMBA_NEWS_MESSAGE), "two");
    assert_string_equal(text_in(&ben, COLUMBA_NEWS_MESSAGE), "(none)");
}

static size_t unacknowledged_count(const struct phone *phone)
{
    struct columba_list *list = columba_store_incoming(parts_of(phone)->store, 0);
    columba_list_update(list, nullptr);
    const size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
}

static void a_message_is_acknowledged_only_once_it_was_handled(void)
{
    chat_begin();
    assert_int_equal(columba_app_send_to(ann.app, "ben", "two"), COLUMBA_ERROR_OK);
    assert_string_equal(text_in(&ben, COLUMBA_NEWS_MESSAGE), "one");
    assert_int_equal(unacknowledged_count(&ben), 2);
    phone_close(&ben);
    phone_open(&ben);
    assert_string_equal(text_in(&ben, COLUMBA_NEWS_MESSAGE), "two");
}

static void each_send_is_followed_by_synced_or_its_failure(void)
{
    chat_begin();
    assert_non_null(news_of(&ann, COLUMBA_NEWS_SYNCED));
    assert_null(news_of(&ann, COLUMBA_NEWS_SYNCED));
    assert_int_equal(columba_app_send(ann.app, "nowhere", "lost"), COLUMBA_ERROR_OK);
    assert_string_equal(news_of(&ann, COLUMBA_NEWS_SEND_FAILED)->conversation, "nowhere");
    assert_non_null(news_of(&ann, COLUMBA_NEWS_SYNCED));
    assert_null(news_of(&ann, COLUMBA_NEWS_SEND_FAILED));
    assert_int_equal(columba_app_send(ann.app, "nowhere", nullptr), COLUMBA_ERROR_INVALID);
}

static void a_group_tells_of_its_members(void)
{
    phone_open(&ann);
    phone_open(&ben);
    const struct columba_conversation_new club = {
        .name = "club", .by = "ann", .members = &ben.user, .member_count = 1};
    world_call("creating", columba_conversation_create(parts_of(&ann)->client, &club, nullptr));
    const struct columba_news *news = news_of(&ben, COLUMBA_NEWS_MEMBERS);
    assert_string_equal(news->conversation, "club");
    assert_string_equal(news->from, "ann");
}

/* ---- devices ---- */

static void an_approved_device_has_the_history_without_a_backup(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    chat_begin();
    tablet_approve();
    phone_close(&ann);
    assert_string_equal(history_of(&tablet), "one|");
    assert_non_null(news_of(&tablet, COLUMBA_NEWS_SYNCED));
    assert_int_equal(columba_archive_key(parts_of(&ben)->store, key), COLUMBA_ERROR_NOT_FOUND);
}

/* Returns how many messages came before the first SYNCED. */
static unsigned start_await(struct phone *phone)
{
    unsigned count = 0;
    phone_start(phone);
    for (const struct columba_news *news = nullptr;
         news == nullptr || news->kind != COLUMBA_NEWS_SYNCED; world_pass(1)) {
        news = columba_app_next(phone->app, 0);
        count += news != nullptr && news->kind == COLUMBA_NEWS_MESSAGE;
    }
    return count;
}

static void programs_that_end_at_synced_exchange_a_late_copy(void)
{
    static const char *const members[] = {"ben", "cat"};
    phone_open(&ann);
    phone_open(&ben);
    const struct columba_conversation_new club = {
        .name = "club", .by = "ann", .members = members, .member_count = 2};
    world_call("creating", columba_conversation_create(parts_of(&ann)->client, &club, nullptr));
    assert_int_equal(columba_app_send(ann.app, "club", "one"), COLUMBA_ERROR_OK);
    world_pass(2 * SECOND_MS);
    phones_close();
    tablet.user = "cat";
    unsigned count = 0;
    for (unsigned run = 0; run < 3; run++) {
        count += start_await(&tablet);
        phone_close(&tablet);
        start_await(&ann);
        phone_close(&ann);
    }
    assert_int_equal(count, 1);
}

static void a_pasted_code_may_have_other_blanks(void)
{
    char code[COLUMBA_NAME_MAX_BYTES + 50];
    chat_begin();
    phone_open(&tablet);
    snprintf(code, sizeof code, "  %s\r\n", text_in(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    *strchr(code + 2, ' ') = '\n';
    *strrchr(code, ' ') = '\t';
    world_call("approving", columba_app_approve(ben.app, code));
    assert_int_equal(device_count(&ann), 2);
}

static void a_sign_out_shows_no_code_and_needs_no_first_sync(void)
{
    chat_begin();
    tablet_approve();
    world_pass(20 * SECOND_MS);
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    snprintf(name, sizeof name, "%s", parts_of(&tablet)->device);
    phone_close(&tablet);
    world_call("removing", columba_app_remove(ben.app, name));
    phone_start(&tablet);
    struct phone *const phones[] = {&tablet, &ben};
    for (size_t i = 0; i < 2; i++) {
        struct columba_future *future = columba_app_sign_out(phones[i]->app);
        for (; !columba_future_is_done(future); world_pass(1)) {
            const struct columba_news *news = columba_app_next(phones[i]->app, 0);
            assert_true(news == nullptr || news->kind != COLUMBA_NEWS_NEEDS_LINK);
        }
        assert_int_equal(code_of(future), COLUMBA_ERROR_OK);
    }
}

static void a_later_offer_of_a_removed_device_is_ignored(void)
{
    struct columba_archive_status archive;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    chat_begin();
    phone_open(&tablet);
    char code[COLUMBA_NAME_MAX_BYTES + 40];
    snprintf(code, sizeof code, "%s", text_in(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    snprintf(name, sizeof name, "%s", parts_of(&tablet)->device);
    phone_close(&tablet);
    world_call("approving", columba_app_approve(ben.app, code));
    phone_close(&ann);
    ann = (struct phone){.user = "ben", .name = "laptop"};
    phone_open(&ann);
    world_call("approving", columba_app_approve(ben.app, text_in(&ann, COLUMBA_NEWS_NEEDS_LINK)));
    world_pass(11 * MINUTE_MS);
    world_call("the thief's offer", columba_archive_share(parts_of(&ben)->store, name, nullptr));
    world_call("removing", columba_app_remove(ann.app, parts_of(&ben)->device));
    start_await(&tablet);
    columba_archive_status_get(parts_of(&tablet)->store, &archive);
    assert_false(archive.has_archive);
}

static void a_lost_key_file_is_named(void)
{
    struct columba_error_info error;
    char path[PATH_MAX + 20];
    phone_open(&ann);
    phone_close(&ann);
    snprintf(path, sizeof path, "%s/store.keys", folder_of(&ann));
    assert_int_equal(unlink(path), 0);
    struct columba_client *client = world_connect("ann");
    const struct columba_app_new open = {
        .folder = folder_of(&ann), .client = client, .user = "ann", .store_key = store_key};
    assert_null(columba_app_open(&open, &error));
    assert_non_null(strstr(error.text, "no store.keys"));
    assert_int_not_equal(access(path, F_OK), 0);
    world_disconnect(client);
}

static void the_first_synced_waits_for_the_history(void)
{
    chat_begin();
    phone_open(&tablet);
    char code[COLUMBA_NAME_MAX_BYTES + 40];
    snprintf(code, sizeof code, "%s", text_in(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    phone_close(&tablet);
    world_call("approving", columba_app_approve(ben.app, code));
    start_await(&tablet);
    struct columba_list *found = columba_store_search(parts_of(&tablet)->store, "one", nullptr, 0);
    columba_list_update(found, nullptr);
    assert_int_equal(columba_list_count(found), 1);
    columba_list_destroy(found);
}

static void a_wrong_code_links_nothing(void)
{
    char code[COLUMBA_NAME_MAX_BYTES + 40];
    chat_begin();
    phone_open(&tablet);
    snprintf(code, sizeof code, "%s", text_in(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    const char *const malformed[] = {nullptr, "", "tablet", "tablet 12345", strchr(code, ' ')};
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        assert_int_equal(code_of(columba_app_approve(ben.app, malformed[i])),
                         COLUMBA_ERROR_INVALID);
    }
    code[strlen(code) - 1] ^= 1;
    assert_int_equal(code_of(columba_app_approve(ben.app, code)), COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(device_count(&ann), 1);
}

static void only_the_right_key_recovers_and_replaces_the_lost_device(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    chat_begin();
    world_call("backing up", columba_app_back_up(ben.app));
    assert_int_equal(columba_archive_key(parts_of(&ben)->store, key), COLUMBA_ERROR_OK);
    phone_close(&ben);
    assert_int_equal(columba_app_send_to(ann.app, "ben", "two"), COLUMBA_ERROR_OK);
    phone_open(&tablet);
    assert_int_equal(code_of(columba_app_recover(tablet.app, nullptr)), COLUMBA_ERROR_INVALID);
    assert_int_not_equal(code_of(columba_app_recover(tablet.app, "0")), COLUMBA_ERROR_OK);
    assert_non_null(news_of(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    world_call("recovering", columba_app_recover(tablet.app, key));
    assert_int_equal(columba_app_send_to(ann.app, "ben", "three"), COLUMBA_ERROR_OK);
    assert_string_equal(history_of(&tablet), "one|two|three|");
    phone_open(&ben);
    assert_non_null(news_of(&ben, COLUMBA_NEWS_STOPPED));
}

static void synced_follows_a_recovery_at_once(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    chat_begin();
    world_call("backing up", columba_app_back_up(ben.app));
    assert_int_equal(columba_archive_key(parts_of(&ben)->store, key), COLUMBA_ERROR_OK);
    phone_close(&ben);
    phone_open(&tablet);
    assert_non_null(news_of(&tablet, COLUMBA_NEWS_NEEDS_LINK));
    world_call("recovering", columba_app_recover(tablet.app, key));
    const uint64_t start_ms = world_now_ms();
    for (const struct columba_news *news = nullptr;
         news == nullptr || news->kind != COLUMBA_NEWS_SYNCED; world_pass(10)) {
        news = columba_app_next(tablet.app, 0);
    }
    assert_in_range(world_now_ms() - start_ms, 0, 2 * SECOND_MS);
}

static void a_reset_stops_the_lost_device(void)
{
    chat_begin();
    phone_close(&ben);
    phone_open(&tablet);
    world_call("resetting", columba_secure_reset(parts_of(&tablet)->keys, nullptr));
    phone_open(&ben);
    assert_non_null(news_of(&ben, COLUMBA_NEWS_STOPPED));
    assert_int_equal(code_of(columba_secure_reset(parts_of(&ben)->keys, nullptr)),
                     COLUMBA_ERROR_UNLINKED);
    assert_int_equal(columba_app_send_to(ann.app, "ben", "two"), COLUMBA_ERROR_OK);
    assert_string_equal(text_in(&tablet, COLUMBA_NEWS_MESSAGE), "two");
}

static struct {
    struct columba_id ids[100];
    unsigned count;
} doomed;

static void doomed_delete(struct columba_future *previous, void *user)
{
    columba_future_destroy(previous);
    if (doomed.count > 0) {
        const struct columba_message_delete deletion = {
            .conversation = "direct:ann,ben", .from = "ann", .message = doomed.ids[--doomed.count]};
        columba_future_set_callback(columba_secure_delete(parts_of(&ann)->keys, &deletion, nullptr),
                                    doomed_delete, user);
    }
}

/* Ann deletes one old message after the other, all through the recovery. */
static void a_deletion_during_a_recovery_holds(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    phone_open(&ann);
    phone_open(&ben);
    while (doomed.count < sizeof doomed.ids / sizeof doomed.ids[0]) {
        assert_int_equal(columba_app_send_to(ann.app, "ben", "secret"), COLUMBA_ERROR_OK);
        doomed.ids[doomed.count++] = news_of(&ben, COLUMBA_NEWS_MESSAGE)->message->id;
    }
    world_call("backing up", columba_app_back_up(ben.app));
    assert_int_equal(columba_archive_key(parts_of(&ben)->store, key), COLUMBA_ERROR_OK);
    phones_close();
    world_pass(25 * 60 * MINUTE_MS);
    phone_open(&ann);
    phone_start(&tablet);
    struct columba_future *recovery = columba_app_recover(tablet.app, key);
    doomed_delete(nullptr, nullptr);
    world_call("recovering", recovery);
    world_pass(20 * MINUTE_MS);
    struct columba_list *found =
        columba_store_search(parts_of(&tablet)->store, "secret", nullptr, 0);
    columba_list_update(found, nullptr);
    assert_int_equal(columba_list_count(found), 0);
    columba_list_destroy(found);
}

static void a_linked_device_recovers_without_removing_the_others(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    chat_begin();
    world_call("backing up", columba_app_back_up(ben.app));
    assert_int_equal(columba_archive_key(parts_of(&ben)->store, key), COLUMBA_ERROR_OK);
    tablet_approve();
    world_pass(20 * SECOND_MS);
    world_call("recovering", columba_app_recover(tablet.app, key));
    assert_int_equal(device_count(&ann), 2);
}

static void a_removed_device_stops_and_can_erase_itself(void)
{
    chat_begin();
    tablet_approve();
    world_pass(20 * SECOND_MS);
    world_call("removing", columba_app_remove(ben.app, parts_of(&tablet)->device));
    assert_non_null(news_of(&tablet, COLUMBA_NEWS_STOPPED));
    assert_null(columba_app_next(tablet.app, -1));
    world_call("signing out", columba_app_sign_out(tablet.app));
    phone_close(&tablet);
    assert_int_equal(file_count(&tablet), 0);
}

static void signing_out_loses_no_queued_message(void)
{
    chat_begin();
    tablet_approve();
    assert_int_equal(columba_app_send_to(ben.app, "ann", "bye"), COLUMBA_ERROR_OK);
    assert_int_equal(code_of(columba_app_sign_out(ben.app)), COLUMBA_ERROR_IN_USE);
    phone_close(&ben);
    assert_int_not_equal(file_count(&ben), 0);
    phone_open(&ben);
    world_call("signing out", columba_app_sign_out(ben.app));
    phone_close(&ben);
    assert_int_equal(file_count(&ben), 0);
    assert_int_equal(device_count(&ann), 1);
    assert_string_equal(history_of(&tablet), "one|bye|");
}

static void closing_cancels_a_call(void)
{
    chat_begin();
    struct columba_future *future = columba_app_sign_out(ben.app);
    phone_close(&ben);
    assert_int_equal(columba_future_error(future)->code, COLUMBA_ERROR_CANCELLED);
    columba_future_destroy(future);
    assert_int_not_equal(file_count(&ben), 0);
}

static void opening_says_what_is_missing(void)
{
    const char *folder = folder_of(&ann);
    struct columba_client *client = world_connect("ann");
    const struct {
        struct columba_app_new open;
        const char *words;
    } cases[] = {
        {{.client = client, .user = "ann", .store_key = store_key}, "folder"},
        {{.folder = folder, .client = client, .store_key = store_key}, "user's name"},
        {{.folder = folder, .client = client, .user = "ann"}, "passphrase"},
        {{.folder = folder, .client = client, .jwt = "a.b.c"}, "not both"},
        {{.folder = folder, .jwt = "a.b.c"}, "gateway"},
        {{.folder = folder, .client = client, .user = "ann", .flags = 64}, "flags"},
        {{.folder = "/proc/none/ann", .client = client, .user = "ann"}, "/proc/none/ann"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct columba_error_info error;
        assert_null(columba_app_open(&cases[i].open, &error));
        assert_non_null(strstr(error.text, cases[i].words));
    }
    world_disconnect(client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(a_message_is_encrypted_and_can_be_answered),
        SCENE(a_message_is_acknowledged_only_once_it_was_handled),
        SCENE(each_send_is_followed_by_synced_or_its_failure),
        SCENE(a_group_tells_of_its_members),
        SCENE(an_approved_device_has_the_history_without_a_backup),
        SCENE(programs_that_end_at_synced_exchange_a_late_copy),
        SCENE(a_pasted_code_may_have_other_blanks),
        SCENE(a_sign_out_shows_no_code_and_needs_no_first_sync),
        SCENE(a_later_offer_of_a_removed_device_is_ignored),
        SCENE(a_lost_key_file_is_named),
        SCENE(the_first_synced_waits_for_the_history),
        SCENE(a_wrong_code_links_nothing),
        SCENE(only_the_right_key_recovers_and_replaces_the_lost_device),
        SCENE(synced_follows_a_recovery_at_once),
        SCENE(a_reset_stops_the_lost_device),
        SCENE(a_deletion_during_a_recovery_holds),
        SCENE(a_linked_device_recovers_without_removing_the_others),
        SCENE(a_removed_device_stops_and_can_erase_itself),
        SCENE(signing_out_loses_no_queued_message),
        SCENE(closing_cancels_a_call),
        SCENE(opening_says_what_is_missing),
    };
    scene_cleanup = phones_close;
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
