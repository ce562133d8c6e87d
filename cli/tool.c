#include "cli/tool.h"

#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool option_set(struct tool *tool, struct columba_options *options, const char *name,
                       enum columba_error_code code, enum tool_exit *out_exit)
{
    if (code == COLUMBA_ERROR_OK) {
        return true;
    }
    /* A wrong value is the caller's; a key file that cannot be read is the machine's. */
    if (code == COLUMBA_ERROR_INVALID) {
        *out_exit = tool_wrong(tool, "%s: %s", name, columba_options_error(options));
        return false;
    }
    struct columba_error_info error = {.code = code};
    snprintf(error.text, sizeof(error.text), "%s", columba_options_error(options));
    tool_say_error(tool, name, &error);
    *out_exit = TOOL_FAILED;
    return false;
}

const char *tool_keyspace(const struct tool *tool)
{
    return tool->keyspace ? tool->keyspace : getenv("COLUMBA_KEYSPACE");
}

static bool keyspace_set(struct tool *tool, struct columba_options *options,
                         enum tool_exit *out_exit)
{
    const char *keyspace = tool_keyspace(tool);
    if (tool->is_administrator && tool->keyspace && !tool->is_about_keyspace) {
        *out_exit =
            tool_wrong(tool, "--keyspace does not apply: this command is about the whole cluster");
        return false;
    }
    const char *name = tool->keyspace ? "--keyspace" : "COLUMBA_KEYSPACE";
    return !keyspace || (tool->is_administrator && !tool->is_about_keyspace) ||
           option_set(tool, options, name, columba_options_set_keyspace(options, keyspace),
                      out_exit);
}

static bool options_fill(struct tool *tool, struct columba_options *options,
                         enum tool_exit *out_exit)
{
    const char *contact = tool->contact ? tool->contact : getenv("COLUMBA_CONTACT");
    const char *name = tool->contact ? "--contact" : "COLUMBA_CONTACT";
    /* Without contacts, the library would take COLUMBA_KEYSPACE even where it does not apply. */
    contact = contact ? contact : "127.0.0.1";
    if (!option_set(tool, options, name, columba_options_set_contacts(options, contact),
                    out_exit)) {
        return false;
    }
    if (tool_uses_gateway(tool) && tool_gateway_set(tool, options) != TOOL_DONE) {
        *out_exit = TOOL_USAGE;
        return false;
    }
    if (!keyspace_set(tool, options, out_exit)) {
        return false;
    }
    if (tool->is_administrator) {
        columba_options_set_administrator(options);
    }
    if (tool->consistency) {
        enum columba_consistency level;
        if (!columba_consistency_from_name(tool->consistency, &level)) {
            *out_exit =
                tool_wrong(tool, "--consistency: there is no level '%s'; --help lists the levels",
                           tool->consistency);
            return false;
        }
        if (!option_set(tool, options, "--consistency",
                        columba_options_set_consistency(options, level), out_exit)) {
            return false;
        }
    }
    if (tool->timeout_ms > 0 &&
        !option_set(tool, options, "--timeout",
                    columba_options_set_timeout_ms(options, tool->timeout_ms), out_exit)) {
        return false;
    }
    if (tool->identity &&
        !option_set(tool, options, "--identity",
                    columba_options_set_identity_file(options, tool->identity), out_exit)) {
        return false;
    }
    return !tool->key_file ||
           option_set(tool, options, "--key-file",
                      columba_options_set_key_file(options, tool->key_file), out_exit);
}

struct columba_options *tool_options(struct tool *tool, enum tool_exit *out_exit)
{
    struct columba_options *options = columba_options_create();
    if (!options) {
        tool_say(tool, "out of memory");
        *out_exit = TOOL_FAILED;
        return NULL;
    }
    if (!options_fill(tool, options, out_exit)) {
        columba_options_destroy(options);
        return NULL;
    }
    return options;
}

static bool client_make(struct tool *tool, enum tool_exit *out_exit)
{
    struct columba_options *options = tool_options(tool, out_exit);
    if (!options) {
        return false;
    }
    struct columba_error_info error;
    tool->client = columba_client_create(options, &error);
    columba_options_destroy(options);
    if (!tool->client) {
        tool_say_error(tool, "starting", &error);
        *out_exit = TOOL_FAILED;
        return false;
    }
    return true;
}

bool tool_connect(struct tool *tool, enum tool_exit *out_exit)
{
    tool->client = tool_shared_client(tool);
    if (tool->client == NULL && !client_make(tool, out_exit)) {
        return false;
    }
    tool_trace_attach(tool, tool->client);
    if (tool->bucket_url != NULL && !tool_bucket_read(tool, tool->bucket_url, &tool->bucket)) {
        *out_exit = TOOL_USAGE;
        return false;
    }
    return true;
}

void tool_secret_clear(struct tool_secret *secret)
{
    free(secret->key_file);
    free(secret->passphrase_file);
    explicit_bzero(secret, sizeof(*secret));
}

void tool_clear(struct tool *tool)
{
    tool_secret_clear(&tool->secret);
    columba_client_destroy(tool->client);
    poptFreeContext(tool->context);
    free(tool->contact);
    free(tool->keyspace);
    free(tool->consistency);
    free(tool->key_file);
    free(tool->identity);
    free(tool->gateway);
    free(tool->jwt_file);
    free(tool->ca_file);
    free(tool->format);
    free(tool->timeout);
    free(tool->bucket_url);
    json_decref(tool->error);
}

/* Names and texts are UTF-8, whatever the terminal's locale: in another one tables would show
 * escapes in place of letters. */
static void set_locale(void)
{
    setlocale(LC_ALL, "");
    if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0) {
        setlocale(LC_CTYPE, "C.UTF-8");
    }
}

enum tool_exit tool_dispatch(struct tool *tool, int argc, const char **argv)
{
    int left_count = 0;
    const char **left = NULL;
    enum tool_exit result = tool_parse_globals(tool, argc, argv, &left_count, &left);
    if (result == TOOL_DONE && left_count > 0) {
        const struct tool_command *command = tool_find_command(tool, left[0]);
        result = TOOL_USAGE;
        if (command) {
            tool->command = command->name;
            tool->chosen = command;
            result = command->run(tool, left_count, left);
        }
    }
    tool_print_failure(tool, result);
    if (fflush(stdout) != 0 || ferror(stdout) || tool->is_output_cut) {
        tool_say(tool, "cannot write to standard output");
        result = TOOL_FAILED;
    }
    return result;
}

enum tool_exit tool_run(struct tool *tool, int argc, const char **argv,
                        const struct tool_command *commands)
{
    /* A line in one write: unbuffered, programs that share a log mix their letters. */
    static char line[2 * BUFSIZ];
    setvbuf(stderr, line, _IOLBF, sizeof(line));
    set_locale();
    tool->commands = commands;
    const enum tool_exit result = tool_dispatch(tool, argc, argv);
    tool_clear(tool);
    return result;
}
