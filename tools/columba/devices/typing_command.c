/*
 * typing --from USER --to CONVERSATION: {"from", "conversation"}
 */
#include <stdio.h>
#include <stdlib.h>

#include "tools/columba/columba_commands.h"

static enum tool_exit typing_tell(struct tool *tool, const char *from, const char *to)
{
    enum tool_exit result;
    if (!from || !to) {
        return tool_wrong(tool, "%s is missing", from ? "--to" : "--from");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *told = columba_typing(tool->client, from, to, NULL);
    bool is_done = tool_wait(tool, told, "notifying %s", to);
    columba_future_destroy(told);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "from", from, "conversation", to));
    }
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit typing_command(struct tool *tool, int argc, const char **argv)
{
    char *from = NULL;
    char *to = NULL;
    const struct poptOption table[] = {
        {"from", 0, POPT_ARG_STRING, &from, 0, "the user who is typing", "USER"},
        {"to", 0, POPT_ARG_STRING, &to, 0, "the conversation", "CONVERSATION"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 0, 0, &result)) {
        result = typing_tell(tool, from, to);
    }
    free(from);
    free(to);
    return result;
}
