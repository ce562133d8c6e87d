/*
 * push-token USER DEVICE [TOKEN]: how a device is woken when nobody listens for its user.
 *
 *   {"user", "device", "token"}      the token is null: it is not woken
 */
#include "tools/columba/columba_commands.h"

enum tool_exit push_token_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption table[] = {POPT_TABLEEND};
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, table, 2, 3, &result) || !tool_connect(tool, &result)) {
        return result;
    }
    const char *user = tool->arguments[0], *device = tool->arguments[1];
    const char *token = tool->arguments[2];
    struct columba_future *future =
        columba_device_set_push(tool->client, user, device, token, NULL);
    bool is_good = tool_wait(tool, future, "setting the push token of %s", device);
    columba_future_destroy(future);
    if (is_good && tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:s, s:s, s:s?}", "user", user, "device", device, "token", token));
    }
    return is_good ? TOOL_DONE : TOOL_FAILED;
}
