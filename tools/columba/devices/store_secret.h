/*
 * What a device's files are sealed with, on the command line: a key in a file, or a passphrase from
 * a file or the terminal. Never an argument, which every user of the machine can see.
 */
#ifndef COLUMBA_CLIENT_TOOLS_STORE_SECRET_H
#define COLUMBA_CLIENT_TOOLS_STORE_SECRET_H

#include <columba_store.h>

#include "cli/tool.h"

/* For the table of a command that opens such files. */
#define STORE_KEY_OPTION(tool)                                                                     \
    {                                                                                              \
        "store-key-file", 0, POPT_ARG_STRING, &(tool)->secret.key_file, 0,                         \
            "file with the key that encrypts this device's files (default: "                       \
            "$COLUMBA_STORE_KEY_FILE)",                                                            \
            "FILE"                                                                                 \
    }
#define PASSPHRASE_OPTION(tool)                                                                    \
    {                                                                                              \
        "passphrase-file", 0, POPT_ARG_STRING, &(tool)->secret.passphrase_file, 0,                 \
            "file with their passphrase instead (default: $COLUMBA_PASSPHRASE_FILE, or prompt)",   \
            "FILE"                                                                                 \
    }
/* For a command that can create them. */
#define PLAIN_FILES_OPTION(tool)                                                                   \
    {                                                                                              \
        "plain-files", 0, POPT_ARG_NONE, &(tool)->secret.allows_plain_files, 0,                    \
            "create them unencrypted (default: if $COLUMBA_PLAIN_FILES is 1)", NULL                \
    }

/* Reads the file that it names, if any. False: said. */
bool secret_read(struct tool *tool, struct tool_secret *secret);
/* A passphrase, without echo. False: there is no terminal, or nothing was typed. */
bool secret_ask(struct tool_secret *secret, const char *prompt);
/* The same for a new one, which is typed twice. False: said, with `missing` if there was none. */
bool secret_ask_new(struct tool *tool, struct tool_secret *secret, const char *missing);

/* tool->secret, as options or variables say. False: said. */
bool store_secret_read(struct tool *tool);
/* Before `path` is opened: a new file needs a secret, which this may ask for, or the user's word
 * that it needs none. False: said. */
bool store_secret_require(struct tool *tool, const char *path);
/* After an open that failed: true if it lacked a passphrase, and one was typed now. */
bool store_secret_ask(struct tool *tool, const struct columba_error_info *error);
/* columba_store_open with tool->secret, which was read. */
struct columba_store *store_secret_open(struct tool *tool, const struct columba_store_new *open,
                                        struct columba_error_info *out_error);

#endif
