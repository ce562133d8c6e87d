/* Who reads an encrypted group's title and avatar (client/secure/groups/title.h). */
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "columba_files.h"
#include "columba_row.h"
#include "tests/unit/client/model/model_device.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/directory.h"

enum : unsigned { ANN, BEN, CAT };

/* Less than the time after which a device asks for a title by typing. */
constexpr uint64_t SOON_MS = 2 * SECOND_MS;
#define FIRST "canary one|data:canary"
#define SECOND "canary two|data:canary"

static struct device *ann;
static struct device *ben;

static void club_create(void)
{
    const struct columba_conversation_new create = {.name = "club",
                                                    .by = "ann",
                                                    .members = user_names,
                                                    .member_count = 2,
                                                    .title = "canary one",
                                                    .avatar = "data:canary"};
    world_call("creating", columba_conversation_create(ann->client, &create, nullptr));
}

static enum columba_error_code club_set(struct columba_client *client,
                                        struct columba_conversation_change change)
{
    change.conversation = change.conversation != nullptr ? change.conversation : "club";
    change.by = change.by != nullptr ? change.by : "ann";
    struct columba_future *future = columba_conversation_set(client, &change, nullptr);
    const enum columba_error_code code = world_await(future)->code;
    columba_future_destroy(future);
    return code;
}

#define SET(client, ...) club_set(client, (struct columba_conversation_change){__VA_ARGS__})

static struct columba_members_change cat_change(void)
{
    return (struct columba_members_change){
        .by = "ann", .conversation = "club", .members = &user_names[CAT], .member_count = 1};
}

static void say(const struct device *device)
{
    const struct columba_message_send send = {.to = "club", .body = "hello", .body_bytes = 5};
    assert_int_equal(columba_store_send(device->store, &send, nullptr), COLUMBA_ERROR_OK);
    world_pass(10 * SECOND_MS);
    assert_int_equal(device_status(device).queued + device_status(device).failed, 0);
}

/* "TITLE|AVATAR" in the store, after so long. */
static const char *shown(const struct device *device, uint64_t after_ms)
{
    world_pass(after_ms);
    struct columba_list *list = columba_store_messages(device->store, "club", 1);
    columba_list_update(list, nullptr);
    const struct columba_stored_conversation *club = columba_list_conversation(list, 0);
    const char *text = text_of("%s|%s", club->title, club->details->avatar);
    columba_list_destroy(list);
    return text;
}

/* The same from columba_conversation_get. */
static const char *fetched(struct columba_client *client, const char *name)
{
    struct columba_future *future = columba_conversation_get(client, name, nullptr);
    assert_int_equal(world_await(future)->code, COLUMBA_ERROR_OK);
    const struct columba_conversation *club = columba_future_conversation(future);
    const char *text = text_of("%s|%s", club->title, club->avatar);
    columba_future_destroy(future);
    return text;
}

static int file_search(const char *path, const struct stat *about, int type)
{
    FILE *file = type == FTW_F && S_ISREG(about->st_mode) ? fopen(path, "rbe") : nullptr;
    if (file == nullptr) {
        return 0;
    }
    char *bytes = malloc((size_t)about->st_size + 1);
    const size_t size = fread(bytes, 1, (size_t)about->st_size, file);
    const bool is_found = memmem(bytes, size, "canary", strlen("canary")) != nullptr;
    free(bytes);
    fclose(file);
    return is_found;
}

/* The devices' files, which lie beside the node's, are encrypted. */
static bool node_has_canary(void)
{
    return ftw(devices.folder, file_search, 16) == 1;
}

static void members_read_it_before_any_message_and_others_get_nothing(void)
{
    club_create();
    device_close(ann, DEVICE_OFFLINE);
    assert_string_equal(shown(ben, SOON_MS), FIRST);
    assert_string_equal(fetched(ben->client, "club"), FIRST);
    struct columba_client *keyless = world_connect("ben");
    assert_string_equal(fetched(keyless, "club"), "|");
    const struct columba_inbox_read read = {.user = "ben", .with_titles = true};
    struct columba_future *inbox = columba_inbox(keyless, &read, nullptr);
    assert_int_equal(world_await(inbox)->code, COLUMBA_ERROR_OK);
    assert_int_equal(columba_future_inbox(inbox)->count, 1);
    assert_string_equal(columba_future_inbox(inbox)->entries[0].title, "club");
    assert_false(node_has_canary());
}

static void a_renaming_is_in_the_story_once_and_keeps_the_avatar(void)
{
    club_create();
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(SET(ann->client, .title = "canary two"), COLUMBA_ERROR_OK);
        assert_string_equal(shown(ben, SOON_MS), SECOND);
    }
    struct columba_list *story = columba_store_story(ben->store, "club", 0);
    columba_list_update(story, nullptr);
    assert_string_equal(columba_list_message(story, 0)->story->title, "canary two");
    assert_int_equal(columba_list_message(story, 1)->story->kind, COLUMBA_STORY_CREATED);
    assert_int_equal(SET(ann->client, .title = ""), COLUMBA_ERROR_OK);
    assert_string_equal(shown(ben, SOON_MS), "club|data:canary");
    assert_false(node_has_canary());
}

static void a_backends_title_is_shown(void)
{
    club_create();
    assert_int_equal(SET(world_connect(nullptr), .title = "canary two"), COLUMBA_ERROR_OK);
    assert_string_equal(shown(ben, SOON_MS), SECOND);
    assert_true(node_has_canary());
}

static void a_newcomer_reads_it_although_all_others_have_gone(void)
{
    struct device *cat = device_install(CAT, nullptr);
    const struct columba_members_change change = cat_change();
    club_create();
    device_close(ben, DEVICE_OFFLINE);
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    device_close(ann, DEVICE_OFFLINE);
    assert_string_equal(shown(cat, SOON_MS), FIRST);
    assert_false(node_has_canary());
}

static void a_backends_newcomer_reads_it_without_any_message(void)
{
    struct device *cat = device_install(CAT, nullptr);
    const struct columba_members_change change = cat_change();
    club_create();
    device_close(ann, DEVICE_OFFLINE);
    world_call("adding", columba_members_add(world_connect(nullptr), &change, nullptr));
    assert_string_equal(shown(cat, 20 * SECOND_MS), FIRST);
}

static void a_device_that_joins_by_itself_reads_it_when_a_member_returns(void)
{
    const struct columba_members_change change = cat_change();
    club_create();
    device_close(ann, DEVICE_OFFLINE);
    device_close(ben, DEVICE_OFFLINE);
    struct device *cat = device_install(CAT, nullptr);
    world_call("adding", columba_members_add(world_connect(nullptr), &change, nullptr));
    say(cat);
    assert_string_equal(shown(cat, 0), "club|");
    device_close(cat, DEVICE_OFFLINE);
    device_open(ann);
    world_pass(SOON_MS);
    device_close(ann, DEVICE_OFFLINE);
    device_open(cat);
    assert_string_equal(shown(cat, SOON_MS), FIRST);
}

static void a_linked_device_reads_it(void)
{
    club_create();
    world_pass(SOON_MS);
    device_close(ann, DEVICE_OFFLINE);
    struct device *laptop = device_install(BEN, nullptr);
    struct columba_future *own = columba_secure_person(laptop->secure, nullptr, nullptr);
    assert_int_equal(world_await(own)->code, COLUMBA_ERROR_OK);
    world_call("linking", columba_secure_link(ben->secure, laptop->name,
                                              columba_future_secure_person(own)->digits, nullptr));
    world_pass(SOON_MS);
    device_close(ben, DEVICE_OFFLINE);
    assert_string_equal(shown(laptop, 20 * SECOND_MS), FIRST);
}

static void a_recovered_device_reads_it(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    club_create();
    world_call("creating an archive", columba_archive_create(ben->store, nullptr));
    assert_int_equal(columba_archive_key(ben->store, key), COLUMBA_ERROR_OK);
    say(ann);
    device_close(ben, DEVICE_GONE);
    ben = device_install(BEN, nullptr);
    world_call("recovering", columba_archive_join(ben->store, key, nullptr));
    world_call("resetting", columba_secure_reset(ben->secure, nullptr));
    assert_string_equal(shown(ben, 30 * SECOND_MS), FIRST);
}

/* The copy cannot follow the commit that the device itself has made since. */
static void a_device_that_rejoins_reads_it(void)
{
    const struct columba_members_change change = cat_change();
    device_close(device_install(CAT, nullptr), DEVICE_OFFLINE);
    club_create();
    device_close(ann, DEVICE_OFFLINE);
    device_copy_files(ann);
    device_open(ann);
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    assert_int_equal(SET(ann->client, .title = "canary two"), COLUMBA_ERROR_OK);
    say(ann);
    device_close(ann, DEVICE_OFFLINE);
    device_restore_files(ann);
    device_open(ann);
    assert_string_equal(shown(ann, MINUTE_MS), SECOND);
}

static void a_device_that_was_offline_reads_it_from_an_earlier_epoch(void)
{
    const struct columba_members_change change = cat_change();
    device_close(device_install(CAT, nullptr), DEVICE_OFFLINE);
    device_close(ben, DEVICE_OFFLINE);
    club_create();
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    world_call("removing", columba_secure_remove(ann->secure, &change, nullptr));
    say(ann);
    device_close(ann, DEVICE_OFFLINE);
    device_open(ben);
    assert_string_equal(shown(ben, SOON_MS), FIRST);
}

/* A backend removes Cat, so her device is in the group until the renaming. It then lists her again,
 * as lying nodes could, and she gets the digest and the row. */
static void a_removed_member_cannot_decrypt_a_later_title(void)
{
    struct device *cat = device_install(CAT, nullptr);
    struct columba_client *backend = world_connect(nullptr);
    const struct columba_members_change change = cat_change();
    club_create();
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    assert_string_equal(shown(cat, SOON_MS), FIRST);
    device_close(cat, DEVICE_OFFLINE);
    world_call("removing", columba_members_remove(backend, &change, nullptr));
    assert_int_equal(SET(ann->client, .title = "canary two"), COLUMBA_ERROR_OK);
    assert_string_equal(shown(ben, SOON_MS), SECOND);
    device_close(ann, DEVICE_OFFLINE);
    device_close(ben, DEVICE_OFFLINE);
    world_call("adding", columba_members_add(backend, &change, nullptr));
    device_open(cat);
    assert_string_equal(shown(cat, MINUTE_MS), FIRST);
    assert_string_equal(fetched(cat->client, "club"), "|data:canary");
}

/* Ben's rejected renaming leaves a row under the group's key, which he copies over the others. */
static void an_ordinary_member_can_neither_set_nor_forge_it(void)
{
    struct device *cat = device_install(CAT, nullptr);
    const struct columba_members_change change = cat_change();
    const struct columba_id id = columba_conversation_id("club");
    const struct columba_row_range range = {
        .table = "mls titles", .partition = id.bytes, .partition_bytes = sizeof id.bytes};
    char forged[100] = "";
    club_create();
    assert_int_equal(SET(cat->client, .by = "cat", .title = "mine"), COLUMBA_ERROR_NOT_A_MEMBER);
    device_close(cat, DEVICE_OFFLINE);
    world_call("adding", columba_secure_add(ann->secure, &change, nullptr));
    device_close(ann, DEVICE_OFFLINE);
    memset(forged, 'x', sizeof forged - 1); /* its row is the longest */
    assert_int_equal(SET(ben->client, .by = "ben", .title = forged), COLUMBA_ERROR_NOT_ALLOWED);
    device_close(ben, DEVICE_OFFLINE);

    struct columba_client *client = world_connect("ben");
    struct columba_future *scan = columba_row_scan(client, &range, nullptr);
    assert_int_equal(world_await(scan)->code, COLUMBA_ERROR_OK);
    const struct columba_row_page *page = columba_future_rows(scan);
    struct columba_row_column box = {.name = "box"};
    assert_int_equal(page->row_count, 3);
    for (size_t i = 0; i < page->row_count; i++) {
        if (page->rows[i].columns[0].value_bytes > box.value_bytes) {
            box.value = page->rows[i].columns[0].value;
            box.value_bytes = page->rows[i].columns[0].value_bytes;
        }
    }
    for (size_t i = 0; i < page->row_count; i++) {
        const struct columba_row_write write = {.table = range.table,
                                                .partition = range.partition,
                                                .partition_bytes = range.partition_bytes,
                                                .row = page->rows[i].row,
                                                .row_bytes = page->rows[i].row_bytes,
                                                .columns = &box,
                                                .column_count = 1};
        world_call("overwriting", columba_row_put(client, &write, nullptr));
    }
    device_open(cat);
    assert_string_equal(shown(cat, SOON_MS), "club|");
    assert_string_equal(fetched(cat->client, "club"), "|");
    device_open(ann);
    assert_int_equal(SET(ann->client, .may_add = COLUMBA_WHO_ADMINS), COLUMBA_ERROR_OK);
    assert_string_equal(shown(cat, 20 * SECOND_MS), FIRST);
}

static void only_the_application_makes_a_title_plain(void)
{
    struct columba_client *backend = world_connect(nullptr);
    struct columba_conversation_new create = {.name = "club", .by = "ann"};
    world_call("creating", columba_conversation_create(backend, &create, nullptr));
    assert_int_equal(SET(ann->client, .title = "canary one"), COLUMBA_ERROR_OK);
    assert_string_equal(fetched(backend, "club"), "|");
    create.name = "lobby";
    create.encryption = COLUMBA_ENCRYPTION_PLAIN;
    world_call("creating", columba_conversation_create(backend, &create, nullptr));
    assert_int_equal(SET(ann->client, .conversation = "lobby", .title = "canary two"),
                     COLUMBA_ERROR_NOT_ALLOWED);
    assert_false(node_has_canary());
    assert_int_equal(SET(ann->client, .conversation = "lobby", .title = "Lobby",
                         .encryption = COLUMBA_ENCRYPTION_PLAIN),
                     COLUMBA_ERROR_OK);
    assert_string_equal(fetched(backend, "lobby"), "Lobby|");
}

static void a_device_without_a_store_reads_the_longest_ones(void)
{
    static char title[COLUMBA_NAME_MAX_BYTES + 1];
    static char avatar[COLUMBA_AVATAR_MAX_BYTES + 1];
    memset(title, 't', sizeof title - 1);
    memset(avatar, 'a', sizeof avatar - 1);
    columba_store_close(ben->store);
    club_create();
    assert_int_equal(SET(ann->client, .title = title, .avatar = avatar), COLUMBA_ERROR_OK);
    struct columba_future *future = columba_conversation_get(ben->client, "club", nullptr);
    assert_int_equal(world_await(future)->code, COLUMBA_ERROR_OK);
    assert_string_equal(columba_future_conversation(future)->title, title);
    assert_string_equal(columba_future_conversation(future)->avatar, avatar);
}

static void an_uploaded_avatar_keeps_its_file_and_hides_its_key(void)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/picture", devices.folder);
    FILE *file = fopen(path, "we");
    fputs("a heron", file);
    fclose(file);
    club_create();
    const struct columba_secure_upload upload = {
        .path = path, .name = "canary.jpg", .conversation = "club"};
    struct columba_future *put = columba_secure_attach(ann->secure, &upload, nullptr);
    assert_int_equal(world_await(put)->code, COLUMBA_ERROR_OK);
    const char *url = columba_future_secure_file(put)->url;
    assert_int_equal(SET(ann->client, .avatar = url), COLUMBA_ERROR_OK);
    assert_string_equal(strchr(shown(ben, SOON_MS), '|') + 1, url);
    assert_string_equal(fetched(world_connect("ben"), "club"), "|");
    assert_false(node_has_canary());
    struct columba_client *backend = world_connect(nullptr);
    const struct columba_sweep sweep = {.user = "ann"};
    const struct columba_secure_download save = {.url = url, .path = path};
    world_call("sweeping", columba_files_sweep(backend, &sweep, nullptr));
    assert_int_equal(unlink(path), 0);
    world_call("downloading", columba_secure_save(ben->secure, &save, nullptr));
    assert_int_equal(SET(ann->client, .avatar = ""), COLUMBA_ERROR_OK);
    world_call("sweeping", columba_files_sweep(backend, &sweep, nullptr));
    const struct columba_sweep check = {.user = "ann", .url = url, .conversation = "club"};
    assert_int_equal(world_await(columba_files_sweep(backend, &check, nullptr))->code,
                     COLUMBA_ERROR_NOT_FOUND);
}

/* A world needs a process of its own. */
static void scene_run(void **state)
{
    void (*const *scene)(void) = *state;
    char *folder = directory_create();
    int status = -1;
    fflush(nullptr);
    const pid_t child = fork();
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        devices.folder = folder;
        world_open(1, folder, false);
        ann = device_install(ANN, nullptr);
        ben = device_install(BEN, nullptr);
        world_pass(SOON_MS);
        (*scene)();
        _Exit(EXIT_SUCCESS);
    }
    waitpid(child, &status, 0);
    directory_destroy(folder);
    assert_int_equal(status, 0);
}

#define SCENE(function)                                                                            \
    {                                                                                              \
        .name = #function, .test_func = scene_run, .initial_state = &(void (*)(void))              \
        {                                                                                          \
            function                                                                               \
        }                                                                                          \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(members_read_it_before_any_message_and_others_get_nothing),
        SCENE(a_renaming_is_in_the_story_once_and_keeps_the_avatar),
        SCENE(a_backends_title_is_shown),
        SCENE(a_newcomer_reads_it_although_all_others_have_gone),
        SCENE(a_backends_newcomer_reads_it_without_any_message),
        SCENE(a_device_that_joins_by_itself_reads_it_when_a_member_returns),
        SCENE(a_linked_device_reads_it),
        SCENE(a_recovered_device_reads_it),
        SCENE(a_device_that_rejoins_reads_it),
        SCENE(a_device_that_was_offline_reads_it_from_an_earlier_epoch),
        SCENE(a_removed_member_cannot_decrypt_a_later_title),
        SCENE(an_ordinary_member_can_neither_set_nor_forge_it),
        SCENE(only_the_application_makes_a_title_plain),
        SCENE(a_device_without_a_store_reads_the_longest_ones),
        SCENE(an_uploaded_avatar_keeps_its_file_and_hides_its_key),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
