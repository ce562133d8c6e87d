/* suspend USER [--lift]: {"user", "is_suspended"} */
#include <columba_moderation.h>

#include "tools/columba/columba_commands.h"

enum tool_exit suspend_command(struct tool *tool, int argc, const char **argv)
{
    int lifts = 0;
    const struct poptOption table[] = {
        {"lift", 0, POPT_ARG_NONE, &lifts, 0, "end the suspension", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, table, 1, 1, &result) || !tool_connect(tool, &result)) {
        return result;
    }
    const char *user = tool->arguments[0];
    struct columba_future *future = columba_user_suspend(tool->client, user, !lifts, NULL);
    const bool is_done =
        tool_wait(tool, future, "%s %s", lifts ? "lifting the suspension of" : "suspending", user);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:b}", "user", user, "is_suspended", !lifts));
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
