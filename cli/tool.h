/*
 * What the programs of the command line share: the global options, the client made from them,
 * exit codes and messages.
 *
 * Data go to standard output, messages to standard error. Exit codes: 0 done, 1 usage, 2 failed.
 * Under --format json standard output gets exactly one object, {"error": {…}} where there is no
 * result, and every message is an object on a line of its own.
 *
 * Happy path: tool_run chooses the command; it calls tool_parse for its own options, tool_connect,
 * waits for futures with tool_wait, and prints.
 */
#ifndef COLUMBA_CLI_TOOL_H
#define COLUMBA_CLI_TOOL_H

#include <jansson.h>
#include <popt.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <columba.h>
#include <columba_files.h>

#include "base/repeated_options.h"

enum tool_exit { TOOL_DONE = 0, TOOL_USAGE = 1, TOOL_FAILED = 2 };

/* What a program's manual page says beside its commands and options. */
struct tool_manual {
    const char *section;     /* "1" */
    const char *purpose;     /* for NAME: "the client on the command line" */
    const char *description; /* roff */
    const char *more;        /* roff: further sections; NULL: none */
};

/* What a device's files are sealed with: store_secret.h. */
struct tool_secret {
    char *key_file;
    char *passphrase_file;
    int allows_plain_files;
    const uint8_t *key;     /* NULL, or `bytes` */
    const char *passphrase; /* NULL, or `text` */
    uint8_t bytes[COLUMBA_KEY_BYTES];
    char text[1024];
};

/* A command that takes --format csv. */
struct tool_listing {
    const char *command; /* NULL: the end of the table */
    const char *word;    /* its sub-command; NULL: it has at most one argument */
    const char *member;  /* the list in its JSON result */
};

struct tool {
    const char *program;                             /* "columba" */
    const char *command;                             /* "history"; NULL before one was chosen */
    const struct tool_command *commands;             /* ends with a row without a name */
    const struct tool_command *chosen;               /* the row of `command` */
    void (*visit)(const struct poptOption *options); /* see tool_options_visit */
    const struct tool_manual *manual;
    const struct tool_listing *listings; /* NULL: the program has no --format csv */
    const struct tool_listing *listing;  /* with is_csv, after tool_parse */
    /* What to do in place of another program's command, or NULL. May be NULL itself. */
    const char *(*advise)(const char *command);
    const struct tool *shell; /* that runs this command; NULL: it runs by itself */
    char *contact;
    char *keyspace;
    char *consistency;
    char *key_file;
    char *identity;
    char *gateway;
    char *jwt_file;
    char *ca_file;
    char *format;
    char *timeout;
    uint32_t timeout_ms;  /* 0: the library's */
    int64_t wait_until_s; /* Unix time at which --timeout ends all waits; 0: none has begun */
    int is_tracing;
    int show_version;
    int show_help;
    int show_manual;
    bool is_json;           /* the command hands its result to tool_print_json … */
    bool is_csv;            /* … which prints its list as a table; messages are text */
    bool is_output_cut;     /* for lack of memory */
    bool offers_gateway;    /* has --gateway and its companions */
    bool offers_trace;      /* has --trace */
    bool is_administrator;  /* asks columba_admin only … */
    bool is_about_keyspace; /* … and takes --keyspace all the same */
    bool was_misused;       /* tool_wrong has said so */
    bool has_printed;       /* the one object */
    json_t *error;          /* what failed last, for the one object */
    poptContext context;    /* owns the positional arguments */
    const char **arguments; /* never NULL, once they are parsed */
    size_t argument_count;
    struct columba_client *client;
    struct tool_secret secret;
    char *bucket_url; /* of TOOL_BUCKET_OPTION */
    struct columba_bucket bucket;
};

struct tool_argument {
    const char *word; /* the sub-command; NULL: the command has none */
    size_t position;  /* from 1, counting the sub-command */
};

#define TOOL_EMPTY_ARGUMENTS_MAX 3

/* A row of a program's command table. Help, manual page, completion, suggestions and
 * docs/reference/commands.md are all made from these rows. Texts are ASCII. */
struct tool_command {
    const char *heading; /* starts a new group in --help; NULL: the same group */
    const char *name;
    enum tool_exit (*run)(struct tool *tool, int argc, const char **argv);
    const char *summary; /* one line of at most 61 columns */
    /* One form a line. Lower-case words that start a form ("add|remove ...") are sub-commands. */
    const char *usage;
    const char *text;     /* one paragraph a line; it is wrapped when printed */
    const char *examples; /* shell lines of at most 78 columns */
    /* Any other empty argument is a usage error. For options, see OPTION_MAY_BE_EMPTY. */
    struct tool_argument may_be_empty[TOOL_EMPTY_ARGUMENTS_MAX];
};

/* The row of the `completion` command, which every program has. */
#define TOOL_COMPLETION_ROW(program)                                                               \
    {                                                                                              \
        .name = "completion", .run = tool_completion_command,                                      \
        .summary = "print a completion script for bash or zsh", .usage = "bash|zsh",               \
        .text =                                                                                    \
            "Prints a script that completes commands, sub-commands and options. Installing "       \
            "Columba puts these scripts where the shells find them; from a build tree, source "    \
            "the output.",                                                                         \
        .examples = program " completion bash >" program ".bash"                                   \
    }
enum tool_exit tool_completion_command(struct tool *tool, int argc, const char **argv);

/* A whole program of commands: globals, the command, its run function, everything let go. */
enum tool_exit tool_run(struct tool *tool, int argc, const char **argv,
                        const struct tool_command *commands);
/* The part of tool_run that reads the options, runs the command and ends its output. */
enum tool_exit tool_dispatch(struct tool *tool, int argc, const char **argv);
/* tool_within.c: runs one command, with the shell's global options as its defaults. */
enum tool_exit tool_run_within(const struct tool *shell, int argc, const char **argv);
/* The shell's client. NULL: there is no shell, or the command's options need another client. */
struct columba_client *tool_shared_client(const struct tool *tool);
/* Makes tool->client. False: said why; *out_exit says how to end. */
bool tool_connect(struct tool *tool, enum tool_exit *out_exit);
/* The options of a client as the globals say, for programs that need more of it. */
struct columba_options *tool_options(struct tool *tool, enum tool_exit *out_exit);
void tool_clear(struct tool *tool);
void tool_secret_clear(struct tool_secret *secret);
/* What --keyspace or its variable says; NULL: nothing. */
const char *tool_keyspace(const struct tool *tool);

/* tool_trace.c: with --trace, prints the traces of a client that does not outlive `tool`. */
void tool_trace_attach(struct tool *tool, struct columba_client *client);

/* tool_bucket.c. It needs tool->client. False: said. */
bool tool_bucket_read(struct tool *tool, const char *url, struct columba_bucket *bucket);
/* For a command's own options. After tool_connect, tool_bucket has the bucket, or NULL. */
#define TOOL_BUCKET_OPTION(tool)                                                                   \
    {                                                                                              \
        "file-bucket", 0, POPT_ARG_STRING, &(tool)->bucket_url, 0,                                 \
            "the gateway's S3 bucket for files, with a key in the same AWS_ variables", "URL"      \
    }
static inline const struct columba_bucket *tool_bucket(const struct tool *tool)
{
    return tool->bucket.url != NULL ? &tool->bucket : NULL;
}

/* tool_gateway.c */
bool tool_uses_gateway(const struct tool *tool);
enum tool_exit tool_gateway_set(struct tool *tool, struct columba_options *options);
/* After tool_connect: the device that the JWT names, if there is one. */
const char *tool_device(const struct tool *tool, const char *otherwise);

/* ---- options: tool_option.c --------------------------------------------------------------------
 */

/* The options before the command's name. TOOL_DONE: go on with *out_argc, *out_argv, the command
 * first; anything else, or *out_argc 0: the program ends with it (help and version were printed).
 */
enum tool_exit tool_parse_globals(struct tool *tool, int argc, const char **argv, int *out_argc,
                                  const char ***out_argv);
/* Fills a table of this many rows with the options that every command takes. */
#define TOOL_GLOBAL_OPTIONS 15
void tool_global_options(struct tool *tool, struct poptOption *out_table);
/* Finds the command of that name; NULL, with a message that suggests the nearest one. */
const struct tool_command *tool_find_command(struct tool *tool, const char *name);
/* Prints "did you mean" if the first argument is a mistyped sub-command. */
void tool_suggest_subcommand(const struct tool *tool);
/* The command's own options (`options` may be NULL), the global ones among them; what is left are
 * tool->arguments. False: it was wrong (TOOL_USAGE, said), or help was asked for and printed. */
bool tool_parse(struct tool *tool, int argc, const char **argv, const struct poptOption *options,
                size_t arguments_min, size_t arguments_max, enum tool_exit *out_exit);
/* An option's value as a decimal number from `min` to `max`. False: said. */
bool tool_number(struct tool *tool, const char *option, const char *text, uint64_t min,
                 uint64_t max, uint64_t *out_number);

/* ---- messages: tool_message.c ------------------------------------------------------------------
 */

/* Waits; true for OK, else the error is said with `doing` before it ("sending to garden"). */
__attribute__((format(printf, 3, 4))) bool tool_wait(struct tool *tool,
                                                     struct columba_future *future,
                                                     const char *doing, ...);
/* "columba: …" and a line break, on standard error; clears a progress bar first. */
__attribute__((format(printf, 2, 3))) void tool_say(struct tool *tool, const char *format, ...);
/* The same, with the command's usage in a second line; returns TOOL_USAGE. */
__attribute__((format(printf, 2, 3))) enum tool_exit tool_wrong(struct tool *tool,
                                                                const char *format, ...);
/* Like tool_say, but never reported as the command's error. */
__attribute__((format(printf, 2, 3))) void tool_warn(struct tool *tool, const char *format, ...);
void tool_say_error(struct tool *tool, const char *doing, const struct columba_error_info *error);
/* A sentence or a path as JSON, whatever its bytes are: as a terminal shows it, if not UTF-8. */
json_t *tool_json_text(const char *text);
/* An object on a line of its own, as a terminal may have it; all of our JSON goes this way. */
void tool_json_line(FILE *out, const json_t *object);
/* Prints the one object of --format json on a line and lets it go. */
void tool_print_json(struct tool *tool, json_t *object);
/* At the end: the error in place of a result, where none was printed. */
void tool_print_failure(struct tool *tool, enum tool_exit result);
/* {"error": …} of what has failed; the caller owns it. */
json_t *tool_failure_json(struct tool *tool);

/* ---- --format csv: tool_csv.c ---- */

/* Sets tool->listing. False, and said: the command is not a listing. */
bool tool_csv_choose(struct tool *tool);
/* `unnamed` is the heading of the member "", and of items that are not objects. An empty list
 * prints nothing. */
void tool_csv_print(struct tool *tool, const json_t *list, const char *unnamed);

/* ---- help: tool_help.c, tool_manual.c ---- */

void tool_help_program(const struct tool *tool, const struct poptOption *globals);
void tool_help_command(const struct tool *tool, const struct poptOption *options);
/* The forms of the chosen command. */
void tool_help_usage(const struct tool *tool, FILE *out);
/* Calls `visit` with a command's own options (possibly NULL). They are local to its run function,
 * which is therefore called; tool_parse hands them over and makes it return. */
void tool_options_visit(const struct tool *tool, const struct tool_command *command,
                        void (*visit)(const struct poptOption *options));
/* Steps through the sub-commands in `usage`; *cursor starts as NULL. False after the last one. */
#define TOOL_NAME_BYTES 32
bool tool_subcommand_next(const char *usage, const char **cursor, char *out_name);
/* Prints the program's manual page, made of the tables that --help prints. */
void tool_manual_print(const struct tool *tool, const struct poptOption *globals);
/* The options of one command, in the page. */
void tool_manual_options(const struct poptOption *options);

#endif
