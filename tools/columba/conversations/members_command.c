/*
 * members add|remove|ban|unban CONVERSATION USER …, members role CONVERSATION ROLE USER …:
 *     {"conversation", "done": "add"|"remove"|"ban"|"unban"|"role", "members": [name, …]}
 */
#include <stdlib.h>
#include <string.h>

#include <columba_moderation.h>

#include "tools/columba/columba_commands.h"

typedef struct columba_future *members_call(struct columba_client *client,
                                            const struct columba_members_change *change,
                                            const struct columba_call *call);

struct action {
    const char *name;
    const char *doing; /* "adding members to" */
    members_call *call;
};

static const struct action actions[] = {
    {"add", "adding members to", columba_members_add},
    {"remove", "removing members from", columba_members_remove},
    {"ban", "banning users from", columba_members_ban},
    {"unban", "lifting bans in", columba_members_unban},
    {"role", "setting a role in", columba_members_set_role},
};

bool command_role_from_name(const char *name, enum columba_role *out_role)
{
    for (int role = COLUMBA_ROLE_MEMBER; role <= (int)COLUMBA_ROLE_OWNER; role++) {
        if (strcmp(name, command_role_name((enum columba_role)role)) == 0) {
            *out_role = (enum columba_role)role;
            return true;
        }
    }
    return false;
}

const char *command_role_name(enum columba_role role)
{
    static const char *const names[] = {[COLUMBA_ROLE_MEMBER] = "member",
                                        [COLUMBA_ROLE_ADMIN] = "admin",
                                        [COLUMBA_ROLE_OWNER] = "owner"};
    bool is_known = role >= COLUMBA_ROLE_MEMBER && role <= COLUMBA_ROLE_OWNER;
    return is_known ? names[role] : "other";
}

static void print_done(struct tool *tool, const struct action *action,
                       const struct columba_members_change *change)
{
    if (!tool->is_json) {
        return;
    }
    json_t *members = json_array();
    for (size_t i = 0; i < change->member_count; i++) {
        json_array_append_new(members, json_string(change->members[i]));
    }
    tool_print_json(tool, json_pack("{s:s, s:s, s:o}", "conversation", change->conversation, "done",
                                    action->name, "members", members));
}

static enum tool_exit change(struct tool *tool, const struct action *action,
                             const struct columba_members_change *asked)
{
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future = action->call(tool->client, asked, NULL);
    bool is_done = tool_wait(tool, future, "%s %s", action->doing, asked->conversation);
    if (is_done) {
        print_done(tool, action, asked);
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run(struct tool *tool, const char *by)
{
    const struct action *action = NULL;
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        action = strcmp(tool->arguments[0], actions[i].name) == 0 ? &actions[i] : action;
    }
    if (action == NULL) {
        return tool_wrong(tool,
                          "members %s: unknown sub-command; use add, remove, ban, unban or role",
                          tool->arguments[0]);
    }
    bool is_role = strcmp(action->name, "role") == 0;
    size_t first = is_role ? 3 : 2;
    if (tool->argument_count <= first) {
        return tool_wrong(tool, "expected: members %s CONVERSATION %sUSER...", action->name,
                          is_role ? "ROLE " : "");
    }
    struct columba_members_change asked = {.by = by,
                                           .conversation = tool->arguments[1],
                                           .members = tool->arguments + first,
                                           .member_count = tool->argument_count - first};
    if (is_role && !command_role_from_name(tool->arguments[2], &asked.role)) {
        return tool_wrong(tool, "unknown role '%s': use member, admin or owner",
                          tool->arguments[2]);
    }
    return change(tool, action, &asked);
}

enum tool_exit members_command(struct tool *tool, int argc, const char **argv)
{
    char *by = NULL;
    const struct poptOption options[] = {
        {"by", 0, POPT_ARG_STRING, &by, 0, "act as this member", "USER"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, options, 1, (size_t)argc, &result)) {
        result = run(tool, by);
    }
    free(by);
    return result;
}
