/*
 * profile show USER …: {"profiles": [as in details.h, …]}
 * profile set USER OPTION …: {"user"}
 */
#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

struct profile_options {
    char *name;
    char *presence;
    struct details_options details;
};

static void profile_print(const struct columba_profile *profile)
{
    printf("user     ");
    printable_put(stdout, profile->user);
    putchar('\n');
    if (profile->display_name[0] != '\0') {
        printf("name     ");
        printable_put(stdout, profile->display_name);
        putchar('\n');
    }
    details_print(profile->avatar, profile->fields);
    printf("%s%s", profile->hides_presence ? "presence hidden\n" : "",
           profile->is_suspended ? "account  suspended\n" : "");
}

static bool profiles_show(struct tool *tool)
{
    struct columba_future *future =
        columba_profiles(tool->client, tool->arguments + 1, tool->argument_count - 1, NULL);
    const bool is_read = tool_wait(tool, future, "reading profiles");
    const struct columba_profile_list *list = columba_future_profiles(future);
    json_t *profiles = json_array();
    for (size_t i = 0; is_read && i < list->count; i++) {
        if (tool->is_json) {
            json_array_append_new(profiles, profile_to_json(&list->profiles[i]));
        } else {
            profile_print(&list->profiles[i]);
        }
    }
    if (is_read && tool->is_json) {
        tool_print_json(tool, json_pack("{s:O}", "profiles", profiles));
    }
    json_decref(profiles);
    columba_future_destroy(future);
    return is_read;
}

static bool profile_set(struct tool *tool, const struct profile_options *options)
{
    const struct columba_profile_change change = {
        .user = tool->arguments[1],
        .display_name = options->name,
        .avatar = options->details.avatar,
        .fields = options->details.fields,
        .sets_presence = options->presence != NULL,
        .hides_presence = options->presence != NULL && strcmp(options->presence, "hidden") == 0};
    struct columba_future *future = columba_profile_set(tool->client, &change, NULL);
    const bool is_set = tool_wait(tool, future, "setting the profile of %s", change.user);
    if (is_set && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s}", "user", change.user));
    }
    columba_future_destroy(future);
    return is_set;
}

static enum tool_exit profile_run(struct tool *tool, const struct profile_options *options)
{
    const bool has_changes = options->name != NULL || options->presence != NULL ||
                             options->details.avatar != NULL || options->details.fields != NULL;
    enum tool_exit result;
    if (strcmp(tool->arguments[0], has_changes ? "set" : "show") != 0 ||
        (has_changes && tool->argument_count > 2)) {
        return tool_wrong(tool, "expected show USER..., or set USER with --name, --avatar, "
                                "--field or --presence");
    }
    if (options->presence != NULL && strcmp(options->presence, "hidden") != 0 &&
        strcmp(options->presence, "shown") != 0) {
        return tool_wrong(tool, "--presence %s: must be hidden or shown", options->presence);
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const bool is_done = has_changes ? profile_set(tool, options) : profiles_show(tool);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit profile_command(struct tool *tool, int argc, const char **argv)
{
    struct profile_options options = {0};
    const struct poptOption table[] = {
        {"name", 0, POPT_ARG_STRING, &options.name, OPTION_MAY_BE_EMPTY,
         "set the display name; '' removes it", "NAME"},
        details_avatar_option(&options.details),
        details_field_option(&options.details),
        {"presence", 0, POPT_ARG_STRING, &options.presence, 0,
         "whether other users see the user online: hidden or shown", "STATE"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 2, SIZE_MAX, &result)) {
        result = details_parse(tool, &options.details) ? profile_run(tool, &options) : TOOL_USAGE;
    }
    free(options.name);
    free(options.presence);
    details_clear(&options.details);
    return result;
}
