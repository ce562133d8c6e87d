#include "tools/common/details.h"

#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"

struct poptOption details_avatar_option(struct details_options *options)
{
    return (struct poptOption){"avatar",
                               0,
                               POPT_ARG_STRING,
                               &options->avatar,
                               OPTION_MAY_BE_EMPTY,
                               "set the picture's URL; '' removes it",
                               "URL"};
}

struct poptOption details_field_option(struct details_options *options)
{
    return (struct poptOption){"field",
                               0,
                               POPT_ARG_ARGV,
                               &options->assignments,
                               OPTION_MAY_BE_EMPTY,
                               "replace all application fields; repeatable; '' removes them",
                               "NAME=VALUE"};
}

bool details_parse(struct tool *tool, struct details_options *options)
{
    size_t count = 0;
    for (char **next = options->assignments; next != NULL && *next != NULL; next++) {
        char *equals = strchr(*next, '=');
        options->fields = options->storage;
        if (**next == '\0') {
            continue;
        }
        if (equals == NULL) {
            tool_wrong(tool, "--field %s: expected NAME=VALUE", *next);
            return false;
        }
        if (count == COLUMBA_FIELDS_MAX) {
            tool_wrong(tool, "--field: at most %d fields", COLUMBA_FIELDS_MAX);
            return false;
        }
        *equals = '\0';
        options->storage[count] = (struct columba_attribute){*next, equals + 1};
        count++;
    }
    return true;
}

void details_clear(struct details_options *options)
{
    for (char **next = options->assignments; next != NULL && *next != NULL; next++) {
        free(*next);
    }
    free((void *)options->assignments);
    free(options->avatar);
}

json_t *details_add_json(json_t *object, const char *avatar, const struct columba_attribute *fields)
{
    if (avatar[0] != '\0') {
        json_object_set_new(object, "avatar", tool_json_text(avatar));
    }
    if (fields->name != NULL) {
        json_object_set_new(object, "fields", json_object());
    }
    for (; fields->name != NULL; fields++) {
        json_object_set_new(json_object_get(object, "fields"), fields->name,
                            tool_json_text(fields->value));
    }
    return object;
}

void details_print(const char *avatar, const struct columba_attribute *fields)
{
    if (avatar[0] != '\0') {
        printf("avatar   ");
        printable_put(stdout, avatar);
        putchar('\n');
    }
    for (; fields->name != NULL; fields++) {
        printf("field    ");
        printable_put(stdout, fields->name);
        putchar('=');
        printable_put(stdout, fields->value);
        putchar('\n');
    }
}

json_t *profile_to_json(const struct columba_profile *profile)
{
    json_t *object =
        json_pack("{s:s, s:o*, s:o*, s:o*}", "user", profile->user, "name",
                  profile->display_name[0] != '\0' ? tool_json_text(profile->display_name) : NULL,
                  "hides_presence", profile->hides_presence ? json_true() : NULL, "is_suspended",
                  profile->is_suspended ? json_true() : NULL);
    return details_add_json(object, profile->avatar, profile->fields);
}
