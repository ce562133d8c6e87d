/*
 * A terminal's device in encrypted conversations: its keys lie beside the store of `chat`, one file
 * for each device.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/encryption/qr_code.h"
#include "tools/columba/encryption/secure_device.h"

/* For a command that is copied into a shell. Without --device it would be another device's, which
 * is not linked: a chat's has not the name that `secure` takes. */
static const char *linked_name(const struct columba_secure_user *person)
{
    const char *name = person->device_count > 0 ? person->devices[0].name : NULL;
    return name && !strchr(name, '\'') ? name : "DEVICE";
}

bool command_is_linked(struct tool *tool, struct columba_secure *secure, const char *device,
                       enum link_advice advice)
{
    const char *name = device ? device : tool_device(tool, SECURE_DEVICE_DEFAULT);
    struct columba_future *told = columba_secure_person(secure, NULL, NULL);
    columba_future_wait(told);
    const struct columba_secure_user *person = columba_future_secure_person(told);
    bool is_out = person && !person->is_linked;
    if (is_out && advice == ADVISE_ANOTHER_DEVICE) {
        tool_say(tool,
                 "this needs a linked device, and '%s' is not linked. Run the command on a linked "
                 "device, with its name: --device '%s'",
                 name, linked_name(person));
    } else if (is_out) {
        tool_say(tool,
                 "this device is not linked to %s yet and cannot decrypt anything. On a linked "
                 "device, run: columba secure link %s '%s' %s --device '%s'",
                 person->user, person->user, name, person->digits, linked_name(person));
        qr_code_print(stderr, person->digits);
    }
    columba_future_destroy(told);
    return !is_out;
}

struct columba_secure *command_secure(struct tool *tool, const char *user, const char *device,
                                      const char *keys)
{
    struct columba_error_info error;
    if (!store_secret_read(tool)) {
        return NULL;
    }
    const char *name = device ? device : tool_device(tool, SECURE_DEVICE_DEFAULT);
    char *store = keys ? NULL : command_store_path(tool, user, name, true);
    char *path = NULL;
    if (!keys && (!store || asprintf(&path, "%s.keys", store) < 0)) {
        free(store);
        tool_say(tool, "no folder for this device's keys: pass --keys FILE");
        return NULL;
    }
    struct columba_secure_new open = {.path = keys ? keys : path,
                                      .user = user,
                                      .device = name,
                                      .flags = COLUMBA_SECURE_PLAIN_FILE};
    if (!store_secret_require(tool, open.path)) {
        free(store);
        free(path);
        return NULL;
    }
    struct columba_secure *secure;
    do {
        open.store_key = tool->secret.key;
        open.passphrase = tool->secret.passphrase;
        secure = columba_secure_open(tool->client, &open, &error);
    } while (!secure && store_secret_ask(tool, &error));
    if (!secure) {
        tool_say_error(tool, "opening this device's keys", &error);
        if (error.code == COLUMBA_ERROR_IN_USE) {
            tool_say(tool, "quit the program that is using this device (perhaps a chat), or give "
                           "this one its own --device");
        }
    }
    free(store);
    free(path);
    return secure;
}

/* NULL: such keys have no store. */
static char *store_path_of(const char *keys)
{
    const char *suffix = strrchr(keys, '.');
    return suffix && strcmp(suffix, ".keys") == 0 ? strndup(keys, (size_t)(suffix - keys)) : NULL;
}

/* NULL with NOT_FOUND: there is none. */
static struct columba_store *store_beside_open(struct tool *tool, struct columba_secure *secure,
                                               const char *device, const char *keys,
                                               bool is_read_only,
                                               struct columba_error_info *out_error)
{
    const char *user = tool->arguments[1];
    const char *name = device ? device : tool_device(tool, SECURE_DEVICE_DEFAULT);
    char *path = keys ? store_path_of(keys) : command_store_path(tool, user, name, false);
    if (!path) {
        *out_error = (struct columba_error_info){.code = COLUMBA_ERROR_NOT_FOUND};
        return NULL;
    }
    const struct columba_store_new open = {
        .path = path, .user = user, .device = name, .is_read_only = is_read_only, .secure = secure};
    struct columba_store *store = store_secret_open(tool, &open, out_error);
    free(path);
    return store;
}

bool command_archive_store(struct tool *tool, struct columba_secure *secure, const char *device,
                           const char *keys, struct columba_store **out_store)
{
    struct columba_error_info error;
    struct columba_archive_status status = {.has_archive = false};
    struct columba_store *store = store_beside_open(tool, secure, device, keys, true, &error);
    bool is_good = store != NULL || error.code == COLUMBA_ERROR_NOT_FOUND;
    columba_archive_status_get(store, &status);
    columba_store_close(store);
    store = NULL;
    if (status.has_archive) {
        store = store_beside_open(tool, secure, device, keys, false, &error);
        is_good = store != NULL;
    }
    if (is_good) {
        *out_store = store;
    } else {
        tool_say_error(tool, "opening the device store", &error);
    }
    return is_good;
}

struct columba_store *command_lending_store(struct tool *tool, struct columba_secure *secure,
                                            const char *device, const char *keys)
{
    struct columba_error_info error;
    struct columba_store *store = store_beside_open(tool, secure, device, keys, true, &error);
    if (!store && error.code != COLUMBA_ERROR_NOT_FOUND) {
        tool_say_error(tool, "going on without the device store", &error);
    }
    return store;
}
