/*
 * devices USER: {"user", "devices": [{"device", "online", "last_seen_ms"}]}
 * devices USER unlink DEVICE: {"user", "unlinked"}
 * presence USER: {"user", "online", "last_seen_ms": null if never}
 */
#include <stdio.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

static json_t *seen_json(uint64_t unix_ms)
{
    return unix_ms == 0 ? json_null() : command_time_json(unix_ms);
}

static void seen_print(bool is_online, uint64_t unix_ms)
{
    char time[COMMAND_TIME_BYTES];
    command_time_text(unix_ms, time);
    if (is_online) {
        printf("online\n");
    } else if (unix_ms == 0) {
        printf("never seen\n");
    } else {
        printf("last seen %s\n", time);
    }
}

static void devices_print(struct tool *tool, const char *user,
                          const struct columba_device_list *list)
{
    json_t *devices = json_array();
    for (size_t i = 0; i < list->count; i++) {
        const struct columba_device *device = &list->devices[i];
        json_array_append_new(devices, json_pack("{s:s, s:b, s:o}", "device", device->name,
                                                 "online", device->is_online, "last_seen_ms",
                                                 seen_json(device->last_seen_ms)));
        if (!tool->is_json) {
            printable_put(stdout, device->name);
            printf("  ");
            seen_print(device->is_online, device->last_seen_ms);
        }
    }
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:o}", "user", user, "devices", devices));
    } else {
        json_decref(devices);
    }
}

static enum tool_exit devices_list(struct tool *tool, const char *user)
{
    struct columba_future *listed = columba_devices(tool->client, user, NULL);
    bool is_done = tool_wait(tool, listed, "reading the devices of %s", user);
    if (is_done) {
        devices_print(tool, user, columba_future_devices(listed));
    }
    columba_future_destroy(listed);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* By the register of the roster (client/secure/device.h): to ask through columba_secure.h this
 * program would have to become a device. Where the nodes do not say, there may be one. */
static bool may_have_roster(struct tool *tool, const char *user)
{
    const struct columba_id id = columba_user_id(user);
    char text[COLUMBA_ID_TEXT_BYTES], name[sizeof("mls roster ") + COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&id, text);
    snprintf(name, sizeof(name), "mls roster %s", text);
    struct columba_future *read = columba_cas_read(tool->client, name, NULL);
    columba_future_wait(read);
    const struct columba_cas_value *roster = columba_future_cas(read);
    bool may_have = roster == NULL || roster->value != NULL;
    columba_future_destroy(read);
    return may_have;
}

static enum tool_exit device_unlink(struct tool *tool, const char *user, const char *device)
{
    struct columba_future *unlinked = columba_device_unlink(tool->client, user, device, NULL);
    bool is_done = tool_wait(tool, unlinked, "unlinking %s", device);
    columba_future_destroy(unlinked);
    if (is_done && may_have_roster(tool, user)) {
        tool_say(tool,
                 "if the device is linked for encrypted conversations, it still has their keys and "
                 "can send messages and link other devices. To remove it, run on a linked device: "
                 "columba secure unlink %s '%s'",
                 user, device);
    }
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "user", user, "unlinked", device));
    }
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit devices_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption table[] = {POPT_TABLEEND};
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, table, 1, 3, &result)) {
        return result;
    }
    bool unlinks = tool->argument_count == 3 && strcmp(tool->arguments[1], "unlink") == 0;
    if (tool->argument_count != 1 && !unlinks) {
        return tool_wrong(tool, "expected USER, or USER unlink DEVICE");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    return unlinks ? device_unlink(tool, tool->arguments[0], tool->arguments[2])
                   : devices_list(tool, tool->arguments[0]);
}

enum tool_exit presence_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption table[] = {POPT_TABLEEND};
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, table, 1, 1, &result) || !tool_connect(tool, &result)) {
        return result;
    }
    const char *user = tool->arguments[0];
    struct columba_future *asked = columba_presence_get(tool->client, user, NULL);
    bool is_done = tool_wait(tool, asked, "reading the presence of %s", user);
    const struct columba_presence *presence = columba_future_presence(asked);
    if (is_done && tool->is_json) {
        tool_print_json(tool,
                        json_pack("{s:s, s:b, s:o}", "user", user, "online", presence->is_online,
                                  "last_seen_ms", seen_json(presence->last_seen_ms)));
    } else if (is_done) {
        seen_print(presence->is_online, presence->last_seen_ms);
    }
    columba_future_destroy(asked);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
