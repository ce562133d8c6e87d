/*
 * The options of the programs.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/suggestion.h"
#include "cli/tool.h"

/* A day: longer is a slip of the hand. */
#define TIMEOUT_MAX_MS 86400000u

void tool_global_options(struct tool *tool, struct poptOption *out_table)
{
    const struct poptOption table[TOOL_GLOBAL_OPTIONS] = {
        {"contact", 0, POPT_ARG_STRING, &tool->contact, 0,
         "nodes to connect to (default: $COLUMBA_CONTACT, or 127.0.0.1)", "HOST[:PORT],..."},
        {"keyspace", 0, POPT_ARG_STRING, &tool->keyspace, 0,
         "keyspace to use (default: $COLUMBA_KEYSPACE)", "NAME"},
        {"consistency", 0, POPT_ARG_STRING, &tool->consistency, 0,
         "ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM, EACH_QUORUM", "LEVEL"},
        {"key-file", 0, POPT_ARG_STRING, &tool->key_file, 0,
         "encrypt and decrypt message bodies with the key in FILE (32 bytes or 64 hexadecimal "
         "digits)",
         "FILE"},
        {"identity", 0, POPT_ARG_STRING, &tool->identity, 0,
         "authenticate with this identity file (default: $COLUMBA_IDENTITY); without one, "
         "connections are unencrypted",
         "FILE"},
        {"gateway", 0, POPT_ARG_STRING, &tool->gateway, 0,
         "connect through this gateway (default with a JWT: $COLUMBA_GATEWAY)", "URL"},
        {"jwt-file", 0, POPT_ARG_STRING, &tool->jwt_file, 0,
         "log in there with the JWT in FILE (default: the text of $COLUMBA_JWT)", "FILE"},
        {"ca-file", 0, POPT_ARG_STRING, &tool->ca_file, 0,
         "trust these PEM certificates for the gateway", "FILE"},
        {"format", 0, POPT_ARG_STRING, &tool->format, 0,
         tool->listings ? "json prints one object; csv prints a listing as a table"
                        : "json prints one object on standard output",
         tool->listings ? "text|json|csv" : "text|json"},
        {"timeout", 0, POPT_ARG_STRING, &tool->timeout, 0,
         "time limit per request, including retries (default 10000)", "MS"},
        {"trace", 0, POPT_ARG_NONE, &tool->is_tracing, 0,
         "print each request's coordinator, replicas and times on standard error", NULL},
        {"version", 0, POPT_ARG_NONE, &tool->show_version, 0, "print the version", NULL},
        {"help", 'h', POPT_ARG_NONE, &tool->show_help, 0, "print this help", NULL},
        {"manual", 0, POPT_ARG_NONE | POPT_ARGFLAG_DOC_HIDDEN, &tool->show_manual, 0,
         "print the manual page", NULL},
        POPT_TABLEEND,
    };
    for (size_t i = 0; i < TOOL_GLOBAL_OPTIONS; i++) {
        const void *value = table[i].arg;
        if (value == &tool->is_tracing && !tool->offers_trace) {
            continue;
        }
        if (tool->offers_gateway ||
            (value != &tool->gateway && value != &tool->jwt_file && value != &tool->ca_file)) {
            *out_table = table[i];
            out_table++;
        }
    }
}

static void print_version(const struct tool *tool)
{
    printf("%s %s\n", tool->program, columba_version());
}

bool tool_number(struct tool *tool, const char *option, const char *text, uint64_t min,
                 uint64_t max, uint64_t *out_number)
{
    COLUMBA_ASSERT(min <= max);
    char *end = NULL;
    errno = 0;
    unsigned long long number = text[0] >= '0' && text[0] <= '9' ? strtoull(text, &end, 10) : 0;
    if (!end || *end || errno != 0 || number < min || number > max) {
        tool_wrong(tool, "%s must be a number from %" PRIu64 " to %" PRIu64 ", not '%s'", option,
                   min, max, text);
        return false;
    }
    *out_number = number;
    return true;
}

static enum tool_exit check_values(struct tool *tool)
{
    uint64_t timeout_ms = 0;
    tool->is_csv = tool->listings && tool->format && strcmp(tool->format, "csv") == 0;
    tool->is_json |= tool->is_csv || (tool->format && strcmp(tool->format, "json") == 0);
    tool->is_json &= !tool->format || strcmp(tool->format, "text") != 0;
    if (tool->format && !tool->is_json && strcmp(tool->format, "text") != 0) {
        return tool_wrong(tool, "--format must be %s, not '%s'",
                          tool->listings ? "text, json or csv" : "text or json", tool->format);
    }
    if (tool->timeout &&
        !tool_number(tool, "--timeout", tool->timeout, 1, TIMEOUT_MAX_MS, &timeout_ms)) {
        return TOOL_USAGE;
    }
    tool->timeout_ms = (uint32_t)timeout_ms;
    return TOOL_DONE;
}

/* Whether errors are wanted as JSON, even one in an option that stands before the wish. */
static bool asks_for_json(int argc, const char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--format=json") == 0 ||
            (strcmp(argv[i], "json") == 0 && strcmp(argv[i - 1], "--format") == 0)) {
            return true;
        }
    }
    return false;
}

static void offer_options(struct suggestion *suggestion, const struct poptOption *options)
{
    for (; options && options->longName; options++) {
        suggestion_offer(suggestion, options->longName);
    }
}

static enum tool_exit unknown_option(struct tool *tool, const char *given,
                                     const struct poptOption *own)
{
    struct poptOption globals[TOOL_GLOBAL_OPTIONS];
    char typed[SUGGESTION_BYTES + 1] = "";
    struct suggestion suggestion = {.typed = typed};
    if (strncmp(given, "--", 2) == 0) {
        snprintf(typed, sizeof(typed), "%.*s", (int)strcspn(given + 2, "="), given + 2);
    }
    tool_global_options(tool, globals);
    offer_options(&suggestion, own);
    offer_options(&suggestion, globals);
    if (suggestion.name[0]) {
        return tool_wrong(tool, "%s: unknown option; did you mean --%s?", given, suggestion.name);
    }
    return tool_wrong(tool, "%s: unknown option%s", given,
                      tool->command ? " (put -- before an argument that starts with a dash)" : "");
}

/* Runs popt over everything; TOOL_USAGE with a message for what it refuses. `empty` is the result
 * of empty_option_find. */
static enum tool_exit read_options(struct tool *tool, poptContext context,
                                   const struct poptOption *own, const char *empty)
{
    int code;
    while ((code = poptGetNextOpt(context)) > 0) {
    }
    if (code == POPT_ERROR_BADOPT) {
        return unknown_option(tool, poptBadOption(context, POPT_BADOPTION_NOALIAS), own);
    }
    if (code < -1) {
        return tool_wrong(tool, "%s: %s", poptBadOption(context, POPT_BADOPTION_NOALIAS),
                          poptStrerror(code));
    }
    return empty != NULL ? tool_wrong(tool, "--%s " OPTION_EMPTY_PROBLEM, empty)
                         : check_values(tool);
}

static bool is_own_word(const struct tool *tool, const char *word)
{
    char name[TOOL_NAME_BYTES];
    for (const char *at = NULL;
         tool->chosen && tool_subcommand_next(tool->chosen->usage, &at, name);) {
        if (strcmp(name, word) == 0) {
            return true;
        }
    }
    for (size_t i = 0; tool->commands && tool->commands[i].name; i++) {
        if (strcmp(tool->commands[i].name, word) == 0) {
            return true;
        }
    }
    return false;
}

/* For nodetool, -h names the host. A script must not take the help for the command's
 * success. False: said. */
static bool help_check(struct tool *tool, int argc, const char **argv)
{
    for (int i = 1; tool->show_help && i + 1 < argc; i++) {
        const char *word = argv[i + 1];
        if (strcmp(argv[i], "-h") == 0 && word[0] != '-' && !is_own_word(tool, word)) {
            tool_wrong(tool, "-h prints the help and takes no value; to name a node, use %s %s",
                       tool->is_administrator ? "--contact or --node" : "--contact", word);
            return false;
        }
    }
    return true;
}

static void repeat_warn(void *tool, const char *name)
{
    tool_warn(tool, REPEATED_OPTION_WARNING, name);
}

static size_t count_arguments(const char **arguments)
{
    size_t count = 0;
    while (arguments && arguments[count]) {
        count++;
    }
    return count;
}

enum tool_exit tool_parse_globals(struct tool *tool, int argc, const char **argv, int *out_argc,
                                  const char ***out_argv)
{
    struct poptOption options[TOOL_GLOBAL_OPTIONS];
    tool_global_options(tool, options);
    tool->is_json = asks_for_json(argc, argv);
    poptContext context =
        poptGetContext(tool->program, argc, argv, options, POPT_CONTEXT_POSIXMEHARDER);
    enum tool_exit result = read_options(
        tool, context, NULL, empty_option_find(argc, argv, options, POPT_CONTEXT_POSIXMEHARDER));
    int left_count = (int)count_arguments(poptGetArgs(context));
    *out_argc = 0;
    if (result != TOOL_DONE) {
        /* said */
    } else if (!help_check(tool, argc, argv)) {
        result = TOOL_USAGE;
    } else if (tool->show_version) {
        print_version(tool);
    } else if (tool->show_help) {
        tool_help_program(tool, options);
    } else if (tool->show_manual) {
        tool_manual_print(tool, options);
    } else if (left_count == 0) {
        result = tool_wrong(tool, "a command is missing");
    } else {
        repeated_options_find(argc, argv, options, POPT_CONTEXT_POSIXMEHARDER, repeat_warn, tool);
        *out_argc = left_count;
        *out_argv = &argv[argc - left_count];
    }
    poptFreeContext(context);
    return result;
}

const struct tool_command *tool_find_command(struct tool *tool, const char *name)
{
    const struct tool_command *commands = tool->commands;
    struct suggestion suggestion = {.typed = name};
    for (size_t i = 0; commands[i].name; i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
        suggestion_offer(&suggestion, commands[i].name);
    }
    const char *advice = tool->advise ? tool->advise(name) : NULL;
    if (advice) {
        tool_wrong(tool, "there is no command '%s'; %s", name, advice);
    } else if (suggestion.name[0]) {
        tool_wrong(tool, "there is no command '%s'; did you mean '%s'?", name, suggestion.name);
    } else {
        tool_wrong(tool, "there is no command '%s'", name);
    }
    return NULL;
}

void tool_suggest_subcommand(const struct tool *tool)
{
    if (tool->is_json || tool->argument_count == 0) {
        return;
    }
    char name[TOOL_NAME_BYTES];
    const char *cursor = NULL;
    struct suggestion suggestion = {.typed = tool->arguments[0]};
    while (tool_subcommand_next(tool->chosen->usage, &cursor, name)) {
        suggestion_offer(&suggestion, name);
    }
    if (suggestion.distance > 0) {
        fprintf(stderr, "%s: did you mean '%s %s'?\n", tool->program, tool->command,
                suggestion.name);
    }
}

static bool argument_may_be_empty(const struct tool *tool, size_t index)
{
    for (size_t i = 0; tool->chosen != NULL && i < TOOL_EMPTY_ARGUMENTS_MAX; i++) {
        const struct tool_argument *marked = &tool->chosen->may_be_empty[i];
        if (marked->position == index + 1 &&
            (marked->word == NULL || strcmp(marked->word, tool->arguments[0]) == 0)) {
            return true;
        }
    }
    return false;
}

/* False: said. An option takes the place of its variable. */
static bool variables_check(struct tool *tool)
{
    const struct {
        const char *name;
        const char *option;
    } variables[] = {
        {"COLUMBA_CONTACT", tool->contact},
        {"COLUMBA_KEYSPACE", tool->keyspace},
        {"COLUMBA_IDENTITY", tool->identity},
        {"COLUMBA_GATEWAY", tool->gateway},
        {"COLUMBA_JWT", tool->jwt_file},
        {"COLUMBA_JWT_KEY", NULL},
        {"COLUMBA_DEVICE", NULL},
        {"COLUMBA_DEVICE_SECRET", NULL},
        {"COLUMBA_STORE_KEY_FILE", NULL},
        {"COLUMBA_PASSPHRASE_FILE", NULL},
        {"COLUMBA_PLAIN_FILES", NULL},
        {"COLUMBA_ENDPOINT_AUTHORIZATION", NULL},
    };
    for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
        const char *value = getenv(variables[i].name);
        if (variables[i].option == NULL && value != NULL && *value == '\0') {
            tool_wrong(tool, "%s is empty: give it a value, or unset it", variables[i].name);
            return false;
        }
    }
    return true;
}

static bool check_arguments(struct tool *tool, size_t arguments_min, size_t arguments_max)
{
    static const char *none[] = {NULL};
    const char **given = poptGetArgs(tool->context);
    tool->arguments = given != NULL ? given : none;
    tool->argument_count = count_arguments(tool->arguments);
    if (tool->argument_count < arguments_min) {
        tool_wrong(tool, "an argument is missing");
        return false;
    }
    if (tool->argument_count > arguments_max) {
        tool_wrong(tool, "unexpected argument '%s' (quote text that contains spaces)",
                   tool->arguments[arguments_max]);
        return false;
    }
    for (size_t i = 0; i < tool->argument_count; i++) {
        if (tool->arguments[i][0] == '\0' && !argument_may_be_empty(tool, i)) {
            tool_wrong(tool, "argument %zu is empty: give it a value", i + 1);
            return false;
        }
    }
    return true;
}

bool tool_parse(struct tool *tool, int argc, const char **argv, const struct poptOption *options,
                size_t arguments_min, size_t arguments_max, enum tool_exit *out_exit)
{
    static const struct poptOption none[] = {POPT_TABLEEND};
    struct poptOption globals[TOOL_GLOBAL_OPTIONS];
    tool_global_options(tool, globals);
    struct poptOption table[] = {
        {NULL, 0, POPT_ARG_INCLUDE_TABLE,
         (void *)(options ? (struct poptOption *)(uintptr_t)options
                          : (struct poptOption *)(uintptr_t)none),
         0, NULL, NULL},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, globals, 0, NULL, NULL},
        POPT_TABLEEND,
    };
    if (tool->visit) {
        *out_exit = TOOL_DONE;
        tool->visit(options);
        return false;
    }
    tool->context = poptGetContext(tool->program, argc, argv, table, 0);
    *out_exit = read_options(tool, tool->context, options, empty_option_find(argc, argv, table, 0));
    if (*out_exit != TOOL_DONE) {
        return false;
    }
    if (!help_check(tool, argc, argv)) {
        *out_exit = TOOL_USAGE;
        return false;
    }
    if (tool->show_version) {
        print_version(tool);
        return false;
    }
    if (tool->show_help) {
        tool_help_command(tool, options);
        return false;
    }
    repeated_options_find(argc, argv, table, 0, repeat_warn, tool);
    *out_exit = TOOL_USAGE;
    return check_arguments(tool, arguments_min, arguments_max) && variables_check(tool) &&
           (!tool->is_csv || tool_csv_choose(tool));
}
