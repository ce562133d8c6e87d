/*
 * export CONVERSATION … [--user USER] [--output FILE]
 * export --all [--output FILE]: tools/records/full_export.h
 *
 * JSON Lines, as import reads them. For each conversation one line with its members and what they
 * have read, then a line for each message, oldest first, with the id it has:
 *
 *   {"conversation", "created_at_ms", "members": [{"name", "read_up_to": id or null}, …],
 *    "members_are_all": true, "kind", and where they are set "title" and "history": "joining"}
 *   {"conversation", "id", "sender", "ts_ms", "text" or "text_hex", "type", "media_url", and what
 *    envelope.h says}
 *
 * With --user everything is read as that user. Who has left is not told the members: the list is
 * empty then, so that an import makes nobody one. The user's profile (details.h, with "record":
 * "profile") and files (file_lines.h) come last.
 *
 * Reactions, columns and other files are left out, and counted. Pages are written as they come. A
 * message that cannot be opened is left out and counted, and the export has failed then: it is not
 * all there. Lines that cannot be taken back then end with {"error": …}, by which an import knows.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/progress.h"
#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"
#include "tools/import/chat_options.h"
#include "tools/import/chat_reading.h"
#include "tools/records/file_lines.h"
#include "tools/records/full_export.h"

struct export
{
    struct tool *tool;
    const char *reader; /* NULL: whoever the identity is */
    FILE *out;
    bool owes_left_line; /* the reader has left this conversation, whose line is not written yet */
    int is_full;         /* --all */
    char beside[PATH_MAX]; /* where it is written until it is whole; empty: in its place */
    struct file_export files;
    uint64_t messages;
    uint64_t conversations;
    uint64_t problems;
    uint64_t unsealed;
    uint64_t left_out;     /* reactions and columns */
    uint64_t attachments;  /* in the file store, of which a chat log has only the URL */
    uint64_t from_joining; /* conversations with that rule of history */
};

static void write_line(struct export *export, json_t *object)
{
    tool_json_line(export->out, object);
    json_decref(object);
}

/* Without members or messages, the line would make an import create an empty conversation. */
static void write_left_line(struct export *export, const char *name)
{
    if (export->owes_left_line) {
        export->owes_left_line = false;
        export->conversations++;
        write_line(export, json_pack("{s:s, s:[], s:b}", "conversation", name, "members",
                                     "members_are_all", true));
    }
}

/* Only where the conversation's retention ends the message before its own TTL does. */
static void add_retention(json_t *object, const struct columba_message *message)
{
    uint64_t ttl_s = (message->expires_at_ms - columba_message_id_unix_ms(&message->id)) / 1000;
    if (message->expires_at_ms != 0 && ttl_s != message->envelope->lifetime_s) {
        json_object_set_new(object, "retention_s", json_integer((json_int_t)ttl_s));
    }
}

static void write_message(struct export *export, const char *conversation,
                          const struct columba_message *message)
{
    if (message->is_deleted) {
        return; /* nothing is left of it */
    }
    if (message->problem != COLUMBA_ERROR_OK) {
        if (export->problems++ < CHAT_PROBLEMS_SHOWN) {
            char id[COLUMBA_ID_TEXT_BYTES];
            columba_id_to_text(&message->id, id);
            tool_say(export->tool, "%s: skipped message %s: %s", conversation, id,
                     message->problem_text);
        }
        return;
    }
    export->unsealed += export->tool->key_file && !message->is_encrypted;
    export->left_out += message->reaction_count + message->column_count;
    json_t *object = json_pack("{s:s, s:o, s:s, s:o}", "conversation", conversation, "id",
                               command_id_json(&message->id), "sender", message->from, "ts_ms",
                               command_time_json(message->created_at_ms));
    command_add_body(object, message);
    if (json_is_null(json_object_get(object, "text"))) {
        json_object_del(object, "text");
    }
    const char *type = chat_type_name(message->type);
    if (message->type != COLUMBA_TYPE_TEXT) {
        json_object_set_new(object, "type", type ? json_string(type) : json_integer(message->type));
    }
    command_add_media_url(object, message);
    envelope_add_json(object, message->envelope);
    add_retention(object, message);
    write_left_line(export, conversation);
    write_line(export, object);
    if (export->reader && strcmp(export->reader, message->from) == 0) {
        file_export_note(&export->files, message->media_url, message->from, conversation,
                         &message->id);
    } else if (chat_url_is_of_upload(message->media_url)) {
        export->attachments++;
    }
    export->messages++;
    progress_set(export->messages);
}

/* An import makes the first one the owner. */
static bool add_member(struct tool *tool, void *user, const struct columba_member *member)
{
    (void)tool;
    size_t at = member->role == COLUMBA_ROLE_OWNER ? 0 : json_array_size(user);
    return json_array_insert_new(user, at,
                                 json_pack("{s:s, s:o}", "name", member->name, "read_up_to",
                                           command_id_json(&member->read_up_to))) == 0;
}

static bool ends_with(struct columba_future *future, enum columba_error_code code)
{
    bool does = columba_future_wait(future) == code;
    columba_future_destroy(future);
    return does;
}

/* Whatever else goes wrong here is said by the calls that follow. */
static bool reader_has_left(const struct export *export, const char *name)
{
    if (!export->reader) {
        return false;
    }
    struct columba_client *client = export->tool->client;
    const struct columba_members_read members = {
        .conversation = name, .limit = 1, .reader = export->reader};
    const struct columba_history_read history = {
        .conversation = name, .limit = 1, .reader = export->reader};
    return ends_with(columba_members(client, &members, NULL), COLUMBA_ERROR_NOT_A_MEMBER) &&
           ends_with(columba_history(client, &history, NULL), COLUMBA_ERROR_OK);
}

static json_t *with_settings(json_t *object, const struct columba_conversation *conversation)
{
    if (conversation->kind != COLUMBA_KIND_BY_MEMBERS) {
        json_object_set_new(object, "kind", json_string(chat_kind_name(conversation->kind)));
    }
    if (conversation->title[0]) {
        json_object_set_new(object, "title", tool_json_text(conversation->title));
    }
    if (conversation->history == COLUMBA_HISTORY_FROM_JOINING) {
        json_object_set_new(object, "history",
                            json_string(command_history_name(conversation->history)));
    }
    return details_add_json(object, conversation->avatar, conversation->fields);
}

static bool write_conversation(struct export *export, const char *name)
{
    struct tool *tool = export->tool;
    export->owes_left_line = reader_has_left(export, name);
    if (export->owes_left_line) {
        return true;
    }
    struct columba_future *got = columba_conversation_get(tool->client, name, NULL);
    json_t *members = json_array();
    bool is_good = tool_wait(tool, got, "reading conversation %s", name) &&
                   command_each_member(tool, name, export->reader, add_member, members);
    if (is_good) {
        const struct columba_conversation *conversation = columba_future_conversation(got);
        json_t *object = json_pack("{s:s, s:o, s:O, s:b}", "conversation", name, "created_at_ms",
                                   command_time_json(conversation->created_at_ms), "members",
                                   members, "members_are_all", true);
        write_line(export, with_settings(object, conversation));
        export->conversations++;
        export->from_joining += conversation->history == COLUMBA_HISTORY_FROM_JOINING;
    }
    json_decref(members);
    columba_future_destroy(got);
    return is_good;
}

static bool write_messages(struct export *export, const char *name)
{
    struct columba_id after;
    bool has_after = false;
    bool more = true;
    while (more) {
        const struct columba_history_read read = {.conversation = name,
                                                  .after = has_after ? &after : NULL,
                                                  .limit = COLUMBA_PAGE_MAX_ROWS,
                                                  .reader = export->reader,
                                                  .oldest_first = true};
        struct columba_future *future = columba_history(export->tool->client, &read, NULL);
        bool is_read = tool_wait(export->tool, future, "reading %s", name);
        const struct columba_history_page *page = is_read ? columba_future_history(future) : NULL;
        for (size_t i = 0; page && i < page->count; i++) {
            write_message(export, name, &page->messages[i]);
        }
        more = page && page->more;
        has_after = true;
        after = page ? page->next : after;
        columba_future_destroy(future);
        if (!page || ferror(export->out)) {
            return false;
        }
    }
    return true;
}

/* A conversation that was named before is in the file already. */
static bool is_named(const struct export *export, size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(export->tool->arguments[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static bool export_one(struct export *export, size_t named, const char *name)
{
    if (is_named(export, named, name)) {
        return true;
    }
    if (!write_conversation(export, name)) {
        return false;
    }
    if (named < export->tool->argument_count) {
        write_left_line(export, name);
    }
    return write_messages(export, name);
}

static enum tool_exit finish(struct export *export, bool is_good)
{
    struct tool *tool = export->tool;
    progress_end();
    if (fflush(export->out) != 0 || ferror(export->out)) {
        tool_say(tool, "cannot write the output: %s", strerror(errno));
        return TOOL_FAILED;
    }
    if (export->problems > 0) {
        tool_say(tool, "skipped %" PRIu64 " messages that could not be decrypted: check --key-file",
                 export->problems);
    }
    if (export->left_out > 0) {
        tool_say(tool, "%" PRIu64 " reactions and columns were not exported", export->left_out);
    }
    if (export->attachments > 0) {
        tool_say(tool,
                 "%" PRIu64 " files were not exported, and their URLs work only in this keyspace; "
                 "export --all includes files",
                 export->attachments);
    }
    if (export->unsealed > 0) {
        tool_say(tool, "%" PRIu64 " messages are stored unencrypted although a key is set",
                 export->unsealed);
    }
    if (export->from_joining > 0) {
        tool_say(
            tool,
            "%" PRIu64
            " conversations have --history joining, but the export omits when each member joined: "
            "if an import re-creates them, their members can read all exported messages",
            export->from_joining);
    }
    return is_good && export->problems == 0 ? TOOL_DONE : TOOL_FAILED;
}

/* Whatever --format says: a pipe loses the exit code, and the lines are JSON anyway. */
static void write_failure(struct export *export)
{
    if (!isatty(fileno(export->out))) {
        write_line(export, tool_failure_json(export->tool));
        export->tool->has_printed = export->out == stdout;
    }
}

static bool write_profile(struct export *export, const char *user)
{
    struct columba_future *future = columba_profiles(export->tool->client, &user, 1, NULL);
    const bool is_good = tool_wait(export->tool, future, "reading the profile of %s", user);
    const struct columba_profile_list *list = columba_future_profiles(future);
    json_t *profile = list != NULL ? profile_to_json(list->profiles) : NULL;
    if (json_object_size(profile) > 1) {
        json_object_set_new(profile, "record", json_string("profile"));
        tool_json_line(export->out, profile);
        file_export_note(&export->files, list->profiles->avatar, user, NULL, NULL);
    }
    json_decref(profile);
    columba_future_destroy(future);
    return is_good;
}

static enum tool_exit export_all(struct export *export, const char *user)
{
    struct tool *tool = export->tool;
    struct command_names names = {0};
    bool is_good = !user || command_conversations_of(tool, user, true, &names);
    progress_begin("export", 0);
    for (size_t i = 0; is_good && i < tool->argument_count; i++) {
        is_good = export_one(export, i, tool->arguments[i]);
    }
    for (size_t i = 0; is_good && i < names.count; i++) {
        is_good = export_one(export, tool->argument_count, names.names[i]);
    }
    if (is_good && user) {
        is_good =
            write_profile(export, user) && file_export_write(&export->files, tool, export->out);
    }
    file_export_clear(&export->files);
    command_names_clear(&names);
    return finish(export, is_good);
}

static enum tool_exit export_keyspace(struct export *export)
{
    struct record_counts counts = {0};
    progress_begin("export", 0);
    bool is_good = full_export_write(export->tool, export->out, &counts);
    progress_end();
    export->messages = counts.messages;
    export->conversations = counts.conversations;
    return is_good ? finish(export, true) : TOOL_FAILED;
}

/* What a signal that ends the program takes away; a handler has no other way to know. */
static const char *volatile unfinished;

static void interrupted(int number)
{
    if (unfinished) {
        unlink(unfinished);
    }
    raise(number);
}

/* mkstemp, of a file that no signal leaves behind which could be caught. */
static int unfinished_create(char *path)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = interrupted, .sa_flags = (int)SA_RESETHAND};
    unfinished = path;
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        struct sigaction before;
        /* What nohup has had ignored stays so. */
        if (sigaction(numbers[i], NULL, &before) == 0 && before.sa_handler != SIG_IGN) {
            sigaction(numbers[i], &action, NULL);
        }
    }
    return mkstemp(path);
}

static mode_t usual_mode(void)
{
    mode_t mask = umask(0077);
    umask(mask);
    return 0666 & ~mask;
}

/* A part of an export looks like a whole one, and a file that is there may be the last that went
 * well: so the name is given at the end. Links, pipes and devices are written as they are. */
static FILE *output_open(struct export *export, const char *path)
{
    struct stat about;
    if (lstat(path, &about) != 0) {
        about.st_mode = usual_mode();
    } else if (!S_ISREG(about.st_mode)) {
        return fopen(path, "w");
    } else if (access(path, W_OK) != 0) {
        return NULL;
    }
    snprintf(export->beside, sizeof(export->beside), "%s.XXXXXX", path);
    int file = unfinished_create(export->beside);
    FILE *out = file >= 0 && fchmod(file, about.st_mode & 0777) == 0 ? fdopen(file, "w") : NULL;
    if (file >= 0 && !out) {
        close(file);
        unlink(export->beside);
    }
    return out;
}

static enum tool_exit output_close(struct export *export, const char *path, enum tool_exit result)
{
    bool replaces = export->beside[0] != '\0';
    bool is_written = !replaces || fsync(fileno(export->out)) == 0;
    is_written = fclose(export->out) == 0 && is_written;
    if (result == TOOL_DONE && (!is_written || (replaces && rename(export->beside, path) != 0))) {
        tool_say(export->tool, "%s: %s", path, strerror(errno));
        result = TOOL_FAILED;
    }
    if (replaces && result != TOOL_DONE) {
        unlink(export->beside);
        tool_say(export->tool, "%s is %s", path,
                 access(path, F_OK) == 0 ? "unchanged" : "not written");
    }
    return result;
}

static enum tool_exit run(struct export *export, const char *user, const char *path)
{
    struct tool *tool = export->tool;
    enum tool_exit result;
    if (export->is_full && (tool->argument_count > 0 || user)) {
        return tool_wrong(tool, "--all exports the whole keyspace: omit conversations and --user");
    }
    if (tool->argument_count == 0 && !user && !export->is_full) {
        return tool_wrong(tool, "nothing to export: name conversations or pass --user USER");
    }
    if (export->is_full && tool->timeout_ms == 0) {
        tool->timeout_ms = FULL_EXPORT_TIMEOUT_MS;
    }
    if (!tool_connect(tool, &result)) {
        if (!path) {
            write_failure(export);
        }
        return result;
    }
    export->out = path ? output_open(export, path) : export->out;
    if (!export->out) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        return TOOL_FAILED;
    }
    result = export->is_full ? export_keyspace(export) : export_all(export, user);
    if (result != TOOL_DONE) {
        write_failure(export);
    }
    if (path) {
        result = output_close(export, path, result);
    }
    if (path && result == TOOL_DONE && tool->is_json) {
        tool_print_json(tool, json_pack("{s:I, s:I}", "messages", (json_int_t) export->messages,
                                        "conversations", (json_int_t) export->conversations));
    } else if (path && result == TOOL_DONE) {
        printf("%" PRIu64 " messages in %" PRIu64 " conversations\n", export->messages,
               export->conversations);
    }
    return result;
}

enum tool_exit export_command(struct tool *tool, int argc, const char **argv)
{
    char *user = NULL;
    char *path = NULL;
    struct export export = {.tool = tool, .out = stdout};
    const struct poptOption table[] = {
        {"user", 0, POPT_ARG_STRING, &user, 0,
         "export all of this user's conversations, limited to what the user may read", "USER"},
        {"all", 0, POPT_ARG_NONE, &export.is_full, 0, "export the whole keyspace without loss",
         NULL},
        {"output", 'o', POPT_ARG_STRING, &path, 0,
         "output file (default: standard output); a regular file appears only when it is complete",
         "FILE"},
        TOOL_BUCKET_OPTION(tool),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 0, (size_t)argc, &result)) {
        export.reader = user;
        result = run(&export, user, path);
    }
    unfinished = NULL;
    free(user);
    free(path);
    return result;
}
