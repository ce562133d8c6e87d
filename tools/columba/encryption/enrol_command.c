/*
 * enrol FILE: {"file", "public_key"}
 * enrol FILE CERTIFIED: {"file"}
 * enrol FILE --token TOKEN: {"file"}
 * token USER --issuer FILE: {"token", "user", "public_key"}
 *
 * An identity whose key never leaves this device: FILE is begun with a key, and finished with what
 * somebody has certified for it, or replaced by a newer certificate. No node is asked. With a token
 * the nodes hand out one that lies ready (columba_identity.h).
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/columba/columba_commands.h"
#include "tools/common/folder.h"

/* A day: who gets a token is there. */
#define MINUTES_MAX 1440u
#define DAYS_MAX 36500u

static bool text_write(struct tool *tool, const char *path, const char *text)
{
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    ssize_t size = (ssize_t)strlen(text);
    errno = file >= 0 ? ENOSPC : errno; /* a short write sets none */
    bool is_written = file >= 0 && write(file, text, (size_t)size) == size && fsync(file) == 0;
    if (!is_written) {
        tool_say(tool, "%s: %s%s", path, strerror(errno),
                 errno == EEXIST
                     ? ": the key may be in use; to add its certificate, run: enrol FILE CERTIFIED"
                     : "");
    }
    if (file >= 0) {
        close(file);
    }
    if (file >= 0 && !is_written) {
        unlink(path);
    }
    return is_written;
}

/* A new file that is to stay. */
static bool text_keep(struct tool *tool, const char *path, const char *text)
{
    bool is_written = text_write(tool, path, text);
    if (is_written) {
        folder_sync_for(tool, path);
    }
    return is_written;
}

static bool text_read(struct tool *tool, const char *path, char *text)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    if (!file) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        return false;
    }
    size_t got = fread(text, 1, COLUMBA_IDENTITY_TEXT_BYTES - 1, file);
    bool is_whole = feof(file) != 0;
    text[got] = '\0';
    if (file != stdin) {
        fclose(file);
    }
    if (!is_whole || strlen(text) != got) {
        tool_say(tool, "%s: not an identity file, or too long for one", path);
        return false;
    }
    return true;
}

static bool key_make(struct tool *tool, const char *path)
{
    char secret[COLUMBA_IDENTITY_SECRET_BYTES], public[COLUMBA_IDENTITY_PUBLIC_BYTES];
    if (columba_identity_key(secret, public) != COLUMBA_ERROR_OK) {
        tool_say(tool, "cannot create a key: no source of randomness");
        return false;
    }
    bool is_written = text_keep(tool, path, secret);
    explicit_bzero(secret, sizeof(secret));
    if (is_written && tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:o, s:s}", "file", tool_json_text(path), "public_key", public));
    } else if (is_written) {
        printf("%s\n", public);
    }
    return is_written;
}

/* Whatever was certified has to fit the key. */
static bool identity_is_whole(struct tool *tool, const char *text)
{
    struct columba_options *options = columba_options_create();
    bool is_whole = columba_options_set_identity(options, text) == COLUMBA_ERROR_OK;
    if (!is_whole) {
        tool_say(tool, "the key and the certificate do not form a valid identity: %s",
                 options ? columba_options_error(options) : "out of memory");
    }
    columba_options_destroy(options);
    return is_whole;
}

/* The key of the file goes behind the certificate: what else is in it is an earlier one. */
static bool key_append(struct tool *tool, const char *path, char *text)
{
    char kept[COLUMBA_IDENTITY_TEXT_BYTES];
    size_t used = strlen(text);
    if (!text_read(tool, path, kept)) {
        return false;
    }
    const char *line = strncmp(kept, "key ", 4) == 0 ? kept : strstr(kept, "\nkey ");
    const char *key = line && *line == '\n' ? line + 1 : line;
    size_t room = COLUMBA_IDENTITY_TEXT_BYTES - used;
    bool fits =
        key && snprintf(text + used, room, "\n%.*s\n", (int)strcspn(key, "\n"), key) < (int)room;
    explicit_bzero(kept, sizeof(kept));
    if (key && !fits) {
        tool_say(tool, "the certificate file is too long for an identity");
    } else if (!fits) {
        tool_say(tool, "%s: the file contains no key: create one with 'enrol %s'", path, path);
    }
    return fits;
}

/* The old file stays until the new one is whole. */
static bool identity_finish(struct tool *tool, const char *path, const char *certified)
{
    char text[COLUMBA_IDENTITY_TEXT_BYTES] = "";
    char *next = NULL;
    bool is_whole = text_read(tool, certified, text) && key_append(tool, path, text) &&
                    identity_is_whole(tool, text) && asprintf(&next, "%s.new", path) > 0;
    if (is_whole) {
        unlink(next); /* of a program that ended here */
    }
    bool is_finished = is_whole && text_write(tool, next, text);
    if (is_finished && rename(next, path) != 0) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        is_finished = false;
    }
    if (is_finished) {
        folder_sync_for(tool, path);
    } else if (is_whole) {
        unlink(next); /* the key is in it */
    }
    explicit_bzero(text, sizeof(text));
    free(next);
    if (is_finished && tool->is_json) {
        tool_print_json(tool, json_pack("{s:o}", "file", tool_json_text(path)));
    } else if (is_finished) {
        printf("%s\n", path);
    }
    return is_finished;
}

/* ---- with a token ---- */

static bool identity_take(struct tool *tool, const char *user, char *out_text)
{
    struct columba_future *future = columba_token_use(tool->client, user, NULL);
    bool is_done = tool_wait(tool, future, "redeeming the token");
    if (is_done) {
        snprintf(out_text, COLUMBA_IDENTITY_TEXT_BYTES, "%s", columba_future_identity(future));
    }
    columba_future_destroy(future);
    return is_done;
}

/* A client that is nobody but the token. */
static bool token_connect(struct tool *tool, const char *token, enum tool_exit *out_exit)
{
    struct columba_error_info error;
    struct columba_options *options = tool_options(tool, out_exit);
    if (!options) {
        return false;
    }
    if (columba_options_set_identity(options, token) != COLUMBA_ERROR_OK) {
        *out_exit = tool_wrong(tool, "--token: %s", columba_options_error(options));
    } else if (!(tool->client = columba_client_create(options, &error))) {
        tool_say_error(tool, "starting", &error);
        *out_exit = TOOL_FAILED;
    }
    columba_options_destroy(options);
    tool_trace_attach(tool, tool->client);
    return tool->client != NULL;
}

/* The file is there before the token is used up. */
static enum tool_exit token_use(struct tool *tool, const char *path, const char *token,
                                const char *user)
{
    char text[COLUMBA_IDENTITY_TEXT_BYTES];
    enum tool_exit result;
    if (strcmp(token, "-") == 0) {
        if (!text_read(tool, token, text)) {
            return TOOL_FAILED;
        }
        token = text;
    }
    if (!strstr(token, "columba-token-")) {
        return tool_wrong(tool, "--token: a token begins with columba-token-");
    }
    if (!token_connect(tool, token, &result)) {
        explicit_bzero(text, sizeof(text));
        return result;
    }
    if (!text_write(tool, path, "")) {
        return TOOL_FAILED;
    }
    unlink(path);
    bool is_done = identity_take(tool, user, text) && text_keep(tool, path, text);
    explicit_bzero(text, sizeof(text));
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:o}", "file", tool_json_text(path)));
    } else if (is_done) {
        printf("%s\n", path);
    }
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit token_make(struct tool *tool, const char *issuer, uint64_t minutes,
                                 uint64_t days)
{
    const char *user = tool->arguments[0];
    char text[COLUMBA_IDENTITY_TEXT_BYTES];
    enum tool_exit result = TOOL_FAILED;
    if (!text_read(tool, issuer, text) || !tool_connect(tool, &result)) {
        return result;
    }
    const struct columba_token_wish wish = {
        .issuer = text, .user = user, .minutes = (uint32_t)minutes, .days = (uint32_t)days};
    struct columba_future *made = columba_token(tool->client, &wish, NULL);
    explicit_bzero(text, sizeof(text));
    bool is_done = tool_wait(tool, made, "creating a token");
    if (is_done && tool->is_json) {
        tool_print_json(tool,
                        json_pack("{s:s, s:s, s:s}", "token", columba_future_identity(made), "user",
                                  user, "public_key", columba_future_public_key(made)));
    } else if (is_done) {
        printf("%s\n", columba_future_identity(made));
    }
    columba_future_destroy(made);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* ---- the commands ---- */

enum tool_exit token_command(struct tool *tool, int argc, const char **argv)
{
    char *issuer = NULL, *minutes_text = NULL, *days_text = NULL;
    const struct poptOption table[] = {
        {"issuer", 0, POPT_ARG_STRING, &issuer, 0,
         "the issuer's identity, from 'columbactl keys issuer'", "FILE"},
        {"minutes", 0, POPT_ARG_STRING, &minutes_text, 0,
         "minutes until the token expires (default 15)", "N"},
        {"days", 0, POPT_ARG_STRING, &days_text, 0,
         "days until the identity expires (default: never)", "N"},
        POPT_TABLEEND,
    };
    uint64_t minutes = 0, days = 0;
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        result = TOOL_USAGE;
        if (!issuer) {
            tool_wrong(tool, "--issuer FILE is missing");
        } else if ((!minutes_text ||
                    tool_number(tool, "--minutes", minutes_text, 1, MINUTES_MAX, &minutes)) &&
                   (!days_text || tool_number(tool, "--days", days_text, 1, DAYS_MAX, &days))) {
            result = token_make(tool, issuer, minutes, days);
        }
    }
    free(issuer);
    free(minutes_text);
    free(days_text);
    return result;
}

enum tool_exit enrol_command(struct tool *tool, int argc, const char **argv)
{
    char *token = NULL, *user = NULL;
    const struct poptOption table[] = {
        {"token", 0, POPT_ARG_STRING, &token, 0,
         "a token from 'columba token'; - reads it from standard input", "TOKEN"},
        {"user", 0, POPT_ARG_STRING, &user, 0, "accept the token only if it is for this user",
         "USER"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 2, &result)) {
        const char *path = tool->arguments[0];
        if (token && tool->argument_count == 2) {
            result = tool_wrong(tool, "pass CERTIFIED or --token, not both");
        } else if (user && !token) {
            result = tool_wrong(tool, "--user applies only with --token");
        } else if (token) {
            result = token_use(tool, path, token, user);
        } else if (tool->argument_count == 1) {
            result = key_make(tool, path) ? TOOL_DONE : TOOL_FAILED;
        } else {
            result = identity_finish(tool, path, tool->arguments[1]) ? TOOL_DONE : TOOL_FAILED;
        }
    }
    free(token);
    free(user);
    return result;
}
