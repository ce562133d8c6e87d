#include "tests/unit/client/model/model_device.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "tests/unit/support/directory.h"

struct devices devices;
const char *const user_names[USERS + 1] = {"ann", "ben", "cat", "guest"};

static const uint8_t store_key[COLUMBA_KEY_BYTES] = {1};

struct device *device_install(unsigned user, const char *name)
{
    char folder[PATH_MAX];
    COLUMBA_ASSERT(devices.count < DEVICES_MAX);
    struct device *device = &devices.all[devices.count];
    *device = (struct device){.index = devices.count++, .user = user, .state = DEVICE_STRAY};
    if (name != nullptr) {
        snprintf(device->name, sizeof device->name, "%s", name);
    } else {
        snprintf(device->name, sizeof device->name, "phone%u", device->index);
    }
    snprintf(device->label, sizeof device->label, "%s%u", user_names[user], device->index);
    snprintf(folder, sizeof folder, "%s/%s", devices.folder, device->label);
    if (mkdir(folder, 0700) != 0) {
        story_fail("cannot create %s", folder);
    }
    device_open(device);
    return device;
}

void device_open(struct device *device)
{
    char path[PATH_MAX];
    struct columba_error_info error;
    const char *user = user_names[device->user];
    COLUMBA_ASSERT(device->client == nullptr);
    device->client = world_connect(user);
    snprintf(path, sizeof path, "%s/%s/keys", devices.folder, device->label);
    const struct columba_secure_new keys = {
        .path = path, .user = user, .device = device->name, .store_key = store_key};
    device->secure = columba_secure_open(device->client, &keys, &error);
    if (device->secure != nullptr) {
        snprintf(path, sizeof path, "%s/%s/store", devices.folder, device->label);
        const struct columba_store_new store = {.path = path,
                                                .user = user,
                                                .device = device->name,
                                                .secure = device->secure,
                                                .store_key = store_key};
        device->store = columba_store_open(device->client, &store, &error);
    }
    if (device->store == nullptr) {
        story_fail("%s does not open: %s", device->label, error.text);
    }
    world_pass(200);
}

void device_close(struct device *device, enum device_state state)
{
    if (device->client != nullptr) {
        columba_store_close(device->store);
        columba_secure_close(device->secure);
        world_disconnect(device->client);
    }
    device->store = nullptr;
    device->secure = nullptr;
    device->client = nullptr;
    device->state = state;
}

struct columba_store_status device_status(const struct device *device)
{
    struct columba_store_status status = {};
    columba_store_status_get(device->store, &status);
    return status;
}

#if COLUMBA_VERSION_MAJOR == 0 && COLUMBA_VERSION_MINOR < 7 /* tests/compat/device_model */

bool device_approve(const struct device *, unsigned)
{
    return false;
}

bool device_allows_sharing(const struct device *, const char *)
{
    return false;
}

void device_choose_sharing(const struct device *, const char *, bool)
{
    story_fail("this library cannot share");
}

struct columba_future *device_share(const struct device *, const char *, unsigned, uint32_t)
{
    story_fail("this library cannot share");
}

#else

bool device_approve(const struct device *device, unsigned user)
{
    return columba_store_resend(device->store, user_names[user]) == COLUMBA_ERROR_OK;
}

bool device_allows_sharing(const struct device *device, const char *conversation)
{
    bool allows = false;
    struct columba_list *list = columba_store_conversations(device->store, 0);
    columba_list_update(list, nullptr);
    for (size_t i = 0; i < columba_list_count(list); i++) {
        const struct columba_stored_conversation *row = columba_list_conversation(list, i);
        allows |= row->allows_sharing && strcmp(row->name, conversation) == 0;
    }
    columba_list_destroy(list);
    return allows;
}

void device_choose_sharing(const struct device *device, const char *conversation, bool is_allowed)
{
    if (columba_store_allow_sharing(device->store, conversation, is_allowed, SHARING_TEXT) !=
        COLUMBA_ERROR_OK) {
        story_fail("%s cannot choose: %s", device->label, columba_store_error(device->store));
    }
}

struct columba_future *device_share(const struct device *device, const char *conversation,
                                    unsigned user, uint32_t limit)
{
    const struct columba_history_share share = {.conversation = conversation,
                                                .user = user_names[user],
                                                .limit = limit,
                                                .text = SHARING_TEXT};
    return columba_store_share_history(device->store, &share);
}

#endif

static void file_copy(int from_folder, int to_folder, const char *name)
{
    const int from = openat(from_folder, name, O_RDONLY | O_CLOEXEC);
    const int to = openat(to_folder, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ssize_t size;
    do {
        size = sendfile(to, from, nullptr, INT_MAX);
    } while (size > 0);
    if (size < 0 || close(from) != 0 || close(to) != 0) {
        story_fail("cannot copy %s", name);
    }
}

static void folder_replace(const struct device *device, const char *from_suffix,
                           const char *to_suffix)
{
    char path[PATH_MAX];
    COLUMBA_ASSERT(device->client == nullptr);
    snprintf(path, sizeof path, "%s/%s%s", devices.folder, device->label, from_suffix);
    DIR *from = opendir(path);
    snprintf(path, sizeof path, "%s/%s%s", devices.folder, device->label, to_suffix);
    if (access(path, F_OK) == 0) {
        directory_destroy(strdup(path));
    }
    const int to = mkdir(path, 0700) == 0 ? open(path, O_DIRECTORY | O_CLOEXEC) : -1;
    if (from == nullptr || to < 0) {
        story_fail("cannot replace %s", path);
    }
    for (const struct dirent *entry; (entry = readdir(from)) != nullptr;) {
        if (entry->d_name[0] != '.') {
            file_copy(dirfd(from), to, entry->d_name);
        }
    }
    closedir(from);
    close(to);
}

void device_copy_files(const struct device *device)
{
    folder_replace(device, "", ".copy");
}

void device_restore_files(const struct device *device)
{
    folder_replace(device, ".copy", "");
}
