/* What a newcomer gets of a group's history, and what it does not. test_device_model has the rest.
 */
#include "tests/unit/client/model/model_device.h"
#include "tests/unit/client/model/scene.h"

enum : unsigned { ANN, BEN, CAT };

static struct device *ann, *ben, *cat;

static void devices_close(void)
{
    FOR_EACH_DEVICE(device)
    {
        device_close(device, DEVICE_GONE);
    }
}

static uint64_t queue(const struct device *device, const char *text, uint32_t lifetime_s)
{
    uint64_t number;
    const struct columba_envelope envelope = {.lifetime_s = lifetime_s};
    const struct columba_message_send send = {
        .to = "club", .body = text, .body_bytes = strlen(text), .envelope = &envelope};
    assert_int_equal(columba_store_send(device->store, &send, &number), COLUMBA_ERROR_OK);
    return number;
}

static uint64_t say(const struct device *device, const char *text)
{
    const uint64_t number = queue(device, text, 0);
    world_pass(SECOND_MS);
    return number;
}

static void choose(const struct device *device, bool is_allowed)
{
    device_choose_sharing(device, "club", is_allowed);
    world_pass(SECOND_MS);
}

/* Of Ann and Ben. Cat has a device. */
static void club_create(void)
{
    devices.folder = scene_folder;
    ann = device_install(ANN, nullptr);
    ben = device_install(BEN, nullptr);
    cat = device_install(CAT, nullptr);
    const struct columba_conversation_new create = {
        .name = "club", .by = "ann", .members = user_names, .member_count = 2};
    world_call("creating", columba_conversation_create(ann->client, &create, nullptr));
    say(ann, "private");
}

static void cat_joins(void)
{
    const struct columba_members_change change = {
        .by = "ann", .conversation = "club", .members = &user_names[CAT], .member_count = 1};
    world_call("adding", columba_members_add(ann->client, &change, nullptr));
    world_pass(SECOND_MS);
}

static uint32_t share(const struct device *device, uint32_t limit)
{
    struct columba_future *future = device_share(device, "club", CAT, limit);
    assert_string_equal(world_await(future)->text, "");
    const uint32_t count = columba_future_shared(future);
    columba_future_destroy(future);
    world_pass(5 * SECOND_MS);
    return count;
}

/* The readable texts, oldest first, without those about sharing. */
static const char *history_of(const struct device *device)
{
    static char text[200];
    struct columba_list *list = columba_store_messages(device->store, "club", 0);
    size_t size = 0;
    columba_list_update(list, nullptr);
    world_pass(20 * SECOND_MS);
    columba_list_update(list, nullptr);
    text[0] = '\0';
    for (size_t i = columba_list_count(list); i-- > 0;) {
        const struct columba_message *message = &columba_list_message(list, i)->message;
        if (message->body_bytes > 0 && strcmp(message->body, SHARING_TEXT) != 0) {
            assert_true(message->is_encrypted);
            size += (size_t)snprintf(text + size, sizeof text - size, "%s:%s|", message->from,
                                     (const char *)message->body);
        }
    }
    columba_list_destroy(list);
    return text;
}

static size_t count_of(struct columba_list *list)
{
    columba_list_update(list, nullptr);
    const size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
}

static size_t found_count(const struct device *device, const char *word)
{
    return count_of(columba_store_search(device->store, word, nullptr, 1000));
}

static void only_what_was_written_while_allowed_is_shared(void)
{
    club_create();
    choose(ann, true);
    say(ben, "one");
    choose(ben, false);
    assert_false(device_allows_sharing(ann, "club"));
    say(ann, "aside");
    choose(ann, true);
    say(ann, "two");
    cat_joins();
    say(ann, "hello");
    assert_string_equal(history_of(cat), "ann:hello|");
    assert_true(device_allows_sharing(cat, "club"));
    assert_int_equal(share(ben, 100), 5);
    assert_string_equal(history_of(cat), "ben:one|ann:two|ann:hello|");
    assert_int_equal(found_count(ann, SHARING_TEXT), 4);
    assert_int_equal(count_of(columba_store_incoming(cat->store, 0)), 2);
}

static void a_newcomer_can_forbid_what_it_has_not_seen_allowed(void)
{
    club_create();
    choose(ann, true);
    choose(ann, false);
    choose(ann, true);
    cat_joins();
    choose(cat, false);
    world_pass(MINUTE_MS);
    assert_false(device_allows_sharing(ann, "club"));
}

static void a_failed_choice_allows_nothing(void)
{
    club_create();
    device_choose_sharing(cat, "club", true);
    assert_true(device_allows_sharing(cat, "club"));
    world_pass(MINUTE_MS);
    assert_int_equal(device_status(cat).failed, 1);
    cat_joins();
    say(cat, "hello");
    assert_string_equal(history_of(ann), "ann:private|cat:hello|");
    assert_false(device_allows_sharing(ann, "club") || device_allows_sharing(cat, "club"));
}

static void nothing_is_shared_that_was_written_while_forbidden(void)
{
    club_create();
    choose(ann, true);
    const uint64_t number = say(ben, "draft");
    say(ben, "open");
    choose(ann, false);
    assert_int_equal(columba_store_edit(ben->store, number, "secret", 6), COLUMBA_ERROR_OK);
    world_pass(SECOND_MS);
    choose(ann, true);
    device_choose_sharing(ann, "club", false);
    assert_true(device_allows_sharing(ben, "club"));
    stepped_pass(5);
    say(ben, "unaware");
    choose(ann, true);
    cat_joins();
    share(ann, 100);
    assert_string_equal(history_of(cat), "ben:open|");
}

static void forbidding_wins_over_a_queued_or_unseen_choice(void)
{
    club_create();
    device_choose_sharing(ann, "club", true);
    choose(ann, false);
    assert_false(device_allows_sharing(ann, "club") || device_allows_sharing(ben, "club"));
    device_choose_sharing(ben, "club", true);
    stepped_pass(SECOND_MS); /* no device runs */
    choose(ann, false);
    assert_false(device_allows_sharing(ann, "club") || device_allows_sharing(ben, "club"));
}

static void an_edit_tells_a_sharer_of_a_choice_that_was_deleted(void)
{
    club_create();
    choose(ann, true);
    const uint64_t number = say(ann, "draft");
    device_close(ben, DEVICE_OFFLINE);
    choose(ann, false);
    assert_int_equal(columba_store_edit(ann->store, number, "secret", 6), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(ann->store, number + 1, false), COLUMBA_ERROR_OK);
    world_pass(SECOND_MS);
    choose(ann, true);
    say(ann, "open");
    device_open(ben);
    cat_joins();
    share(ben, 100);
    assert_string_equal(history_of(cat), "ann:open|");
}

static void a_device_that_is_not_in_the_group_can_add_a_member(void)
{
    club_create();
    choose(ann, true);
    device_close(ben, DEVICE_OFFLINE);
    device_close(ann, DEVICE_GONE);
    ann = device_install(ANN, nullptr);
    world_call("resetting", columba_secure_reset(ann->secure, nullptr));
    const struct columba_members_change change = {
        .conversation = "club", .members = &user_names[CAT], .member_count = 1};
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    say(ann, "hello");
    assert_string_equal(history_of(cat), "ann:hello|");
}

static void the_newest_messages_are_shared_in_many_parts(void)
{
    static char large[30000] = "large";
    memset(large + 5, ' ', sizeof large - 6);
    club_create();
    choose(ann, true);
    say(ann, "oldest");
    for (unsigned i = 0; i < 400; i++) {
        queue(ann, i % 100 < 3 ? large : "small", 0);
    }
    world_pass(MINUTE_MS);
    cat_joins();
    assert_int_equal(share(ben, 400), 400);
    assert_int_equal(found_count(cat, "large"), 12);
    assert_int_equal(found_count(cat, "small"), 388);
    assert_int_equal(found_count(cat, "oldest"), 0);
}

static void changes_apply_before_and_after_the_newcomer_has_loaded(void)
{
    uint64_t numbers[5];
    club_create();
    choose(ann, true);
    for (size_t i = 0; i < 5; i++) {
        numbers[i] = say(ann, "draft");
    }
    queue(ann, "brief", 100);
    queue(ann, "short", 300);
    assert_int_equal(columba_store_edit(ann->store, numbers[0], "first", 5), COLUMBA_ERROR_OK);
    device_close(cat, DEVICE_OFFLINE);
    cat_joins();
    share(ben, 100);
    assert_int_equal(columba_store_edit(ann->store, numbers[1], "second", 6), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(ann->store, numbers[2], false), COLUMBA_ERROR_OK);
    world_pass(2 * MINUTE_MS);
    device_open(cat);
    assert_string_equal(history_of(cat), "ann:first|ann:second|ann:draft|ann:draft|ann:short|");
    assert_int_equal(columba_store_edit(ann->store, numbers[3], "third", 5), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(ann->store, numbers[4], false), COLUMBA_ERROR_OK);
    world_pass(5 * MINUTE_MS);
    assert_string_equal(history_of(cat), "ann:first|ann:second|ann:third|");
    assert_int_equal(found_count(cat, "draft") + found_count(cat, "short"), 0);
}

static void an_author_may_have_left_and_reset(void)
{
    club_create();
    choose(ann, true);
    say(ben, "farewell");
    const struct columba_members_change change = {
        .by = "ben", .conversation = "club", .members = &user_names[BEN], .member_count = 1};
    world_call("leaving", columba_members_remove(ben->client, &change, nullptr));
    device_close(ben, DEVICE_GONE);
    world_call("resetting", columba_secure_reset(device_install(BEN, nullptr)->secure, nullptr));
    cat_joins();
    share(ann, 100);
    assert_string_equal(history_of(cat), "ben:farewell|");
}

static void what_cannot_be_shared_is_refused_and_tells_nobody(void)
{
    club_create();
    cat_joins();
    assert_int_equal(code_of(device_share(ann, "club", CAT, 10)), COLUMBA_ERROR_NOT_ALLOWED);
    choose(ann, true);
    assert_int_equal(code_of(device_share(ann, "club", USERS, 10)), COLUMBA_ERROR_NOT_A_MEMBER);
    assert_int_equal(code_of(device_share(ann, "club", ANN, 10)), COLUMBA_ERROR_INVALID);
    assert_int_equal(code_of(device_share(ann, "club", CAT, 0)), COLUMBA_ERROR_INVALID);
    assert_int_equal(code_of(device_share(ann, "club", CAT, COLUMBA_SHARE_MAX_MESSAGES + 1)),
                     COLUMBA_ERROR_INVALID);
    assert_int_equal(code_of(columba_store_share_history(ann->store, nullptr)),
                     COLUMBA_ERROR_INVALID);
    const struct columba_members_change guest = {
        .by = "ann", .conversation = "club", .members = &user_names[USERS], .member_count = 1};
    world_call("adding", columba_members_add(ann->client, &guest, nullptr));
    assert_int_equal(code_of(device_share(ann, "club", USERS, 10)), COLUMBA_ERROR_STALE_MEMBERS);
    struct columba_conversation_change change = {
        .by = "ann", .conversation = "club", .history = COLUMBA_HISTORY_FROM_JOINING};
    world_call("setting", columba_conversation_set(ann->client, &change, nullptr));
    const struct columba_members_change cat_leaves = {
        .by = "ann", .conversation = "club", .members = &user_names[CAT], .member_count = 1};
    world_call("removing", columba_members_remove(ann->client, &cat_leaves, nullptr));
    cat_joins();
    change.history = COLUMBA_HISTORY_FROM_START;
    world_call("setting", columba_conversation_set(ann->client, &change, nullptr));
    assert_int_equal(code_of(device_share(ann, "club", CAT, 10)), COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(found_count(ben, SHARING_TEXT), 1);
    world_call("removing", columba_members_remove(ann->client, &cat_leaves, nullptr));
    cat_joins();
    assert_int_equal(share(ann, 10), 1);
}

static void closing_cancels_a_share(void)
{
    club_create();
    choose(ann, true);
    cat_joins();
    struct columba_future *future = device_share(ann, "club", CAT, 10);
    world_pass(0);
    columba_store_close(ann->store);
    ann->store = nullptr;
    assert_int_equal(code_of(future), COLUMBA_ERROR_CANCELLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(only_what_was_written_while_allowed_is_shared),
        SCENE(a_newcomer_can_forbid_what_it_has_not_seen_allowed),
        SCENE(a_failed_choice_allows_nothing),
        SCENE(nothing_is_shared_that_was_written_while_forbidden),
        SCENE(forbidding_wins_over_a_queued_or_unseen_choice),
        SCENE(an_edit_tells_a_sharer_of_a_choice_that_was_deleted),
        SCENE(a_device_that_is_not_in_the_group_can_add_a_member),
        SCENE(the_newest_messages_are_shared_in_many_parts),
        SCENE(changes_apply_before_and_after_the_newcomer_has_loaded),
        SCENE(an_author_may_have_left_and_reset),
        SCENE(what_cannot_be_shared_is_refused_and_tells_nobody),
        SCENE(closing_cancels_a_share),
    };
    scene_cleanup = devices_close;
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
