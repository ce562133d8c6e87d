#include "tools/columba/encryption/chat_device.h"

#include <stdio.h>
#include <stdlib.h>

bool chat_device_open(struct tool *tool, struct chat_device *device, const char *user)
{
    struct columba_error_info error;
    char *keys;
    device->name = device->name ? device->name : command_device(tool);
    if (!device->path && device->name) {
        device->path = command_store_path(tool, user, device->name, true);
    }
    if (!device->path || !device->name || asprintf(&keys, "%s.keys", device->path) < 0) {
        tool_say(tool, "no folder for the device store: set HOME or pass --store FILE");
        return false;
    }
    device->secure = command_secure(tool, user, device->name, keys);
    free(keys);
    if (!device->secure) {
        return false;
    }
    const struct columba_store_new open = {
        .path = device->path, .user = user, .device = device->name, .secure = device->secure};
    device->store = store_secret_open(tool, &open, &error);
    if (!device->store) {
        tool_say_error(tool, "opening the device store", &error);
    }
    return device->store != nullptr;
}

bool chat_device_catch_up(struct tool *tool, const struct chat_device *device)
{
    struct columba_store_status status;
    do {
        columba_dispatch(tool->client, 100);
        columba_store_status_get(device->store, &status);
    } while (status.state != COLUMBA_STORE_LIVE && status.error.code == COLUMBA_ERROR_OK);
    /* A recovery begins on a device that is not linked. */
    const bool is_ready =
        status.state == COLUMBA_STORE_LIVE || status.state == COLUMBA_STORE_NEEDS_LINK;
    if (!is_ready) {
        tool_say_error(tool, "fetching new messages", &status.error);
    }
    return is_ready;
}

void chat_device_close(struct chat_device *device)
{
    columba_store_close(device->store);
    columba_secure_close(device->secure);
    free(device->name);
    free(device->path);
}
