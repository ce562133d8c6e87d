/*
 * cas NAME [VALUE | --remove] [--revision N]: a value that changes by compare-and-set.
 *
 *   {"name", "revision", "text" or "text_hex", "changed"}     the text is null: there is no value
 *
 * Exit 2 if the value did not have the revision: what it has is printed all the same.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"

struct wanted {
    const char *name;
    const char *text; /* NULL: none */
    uint64_t revision;
    bool is_change;
};

static struct columba_future *wanted_ask(struct tool *tool, const struct wanted *wanted)
{
    if (!wanted->is_change) {
        return columba_cas_read(tool->client, wanted->name, NULL);
    }
    const struct columba_cas_change change = {.name = wanted->name,
                                              .revision = wanted->revision,
                                              .value = wanted->text,
                                              .value_bytes =
                                                  wanted->text ? strlen(wanted->text) : 0};
    return columba_cas(tool->client, &change, NULL);
}

static void value_print(struct tool *tool, const struct wanted *wanted,
                        const struct columba_cas_value *value)
{
    if (tool->is_json) {
        json_t *object = json_pack("{s:s, s:I, s:b}", "name", wanted->name, "revision",
                                   (json_int_t)value->revision, "changed", value->was_changed);
        command_add_bytes(object, value->value, value->value_bytes);
        tool_print_json(tool, object);
        return;
    }
    if (wanted->is_change && !value->was_changed) {
        fprintf(stderr, "columba: not changed: it has revision %" PRIu64 ", not %" PRIu64 "\n",
                value->revision, wanted->revision);
    }
    printf("%" PRIu64 "\t", value->revision);
    if (value->value) {
        printable_write(stdout, value->value, value->value_bytes, NULL);
    }
    putchar('\n');
}

static enum tool_exit cas(struct tool *tool, const struct wanted *wanted)
{
    struct columba_future *future = wanted_ask(tool, wanted);
    enum tool_exit result = TOOL_FAILED;
    if (tool_wait(tool, future, "value %s", wanted->name)) {
        const struct columba_cas_value *value = columba_future_cas(future);
        value_print(tool, wanted, value);
        result = wanted->is_change && !value->was_changed ? TOOL_FAILED : TOOL_DONE;
    }
    columba_future_destroy(future);
    return result;
}

enum tool_exit cas_command(struct tool *tool, int argc, const char **argv)
{
    char *revision = NULL;
    int is_removal = 0;
    const struct poptOption table[] = {
        {"revision", 'r', POPT_ARG_STRING, &revision, 0,
         "change the value only if it has this revision (0: never written)", "N"},
        {"remove", 0, POPT_ARG_NONE, &is_removal, 0, "remove the value", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 2, &result)) {
        struct wanted wanted = {.name = tool->arguments[0], .text = tool->arguments[1]};
        wanted.is_change = wanted.text || is_removal;
        result = TOOL_USAGE;
        if (wanted.text && is_removal) {
            result = tool_wrong(tool, "pass a value or --remove, not both");
        } else if (wanted.is_change != (revision != NULL)) {
            result = tool_wrong(
                tool,
                wanted.is_change
                    ? "a change needs --revision N: 'columba cas NAME' shows the current revision"
                    : "--revision applies only to a change: pass a value or --remove");
        } else if ((!revision ||
                    tool_number(tool, "--revision", revision, 0, INT64_MAX, &wanted.revision)) &&
                   tool_connect(tool, &result)) {
            result = cas(tool, &wanted);
        }
    }
    free(revision);
    return result;
}
