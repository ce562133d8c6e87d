/*
 * secure send USER CONVERSATION TEXT [--reply-to ID]: {"id", "conversation", "from", "ts_ms"}
 * secure edit|react|delete|clear …: secure_change.c
 * secure send … --attach FILE, secure save …: secure_file.c
 * secure add|remove|ban USER CONVERSATION MEMBER …: {"conversation", "done", "members": [name, …]}
 * secure talk USER CONVERSATION: sends the lines of standard input, and prints what comes as
 *     `listen` does, until both have ended
 * secure devices|verify|link|unlink|reset …: secure_person.c
 *
 * [--device DEVICE] [--keys FILE]
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/columba/encryption/secure_device.h"

struct talk {
    struct tool *tool;
    struct columba_secure *secure;
    const char *user;
    const char *conversation;
    char line[COLUMBA_SECURE_BODY_MAX_BYTES + 1];
    size_t line_bytes;
    bool has_ended; /* standard input */
    bool has_failed;
};

static void left_out_warn(struct tool *tool, struct columba_secure *secure,
                          const char *conversation)
{
    struct columba_future *compared = columba_secure_compare(secure, conversation, NULL);
    columba_future_wait(compared);
    const struct columba_secure_group *group = columba_future_secure_group(compared);
    if (group != NULL && group->waiting_count > 0) {
        tool_say(tool,
                 "%s%s cannot read this message without an encrypting device: see columba secure "
                 "compare",
                 group->waiting[0], group->waiting_count > 1 ? " and others" : "");
    }
    columba_future_destroy(compared);
}

static bool line_send(struct talk *talk, size_t bytes)
{
    const struct columba_message_send send = {.size = sizeof(send),
                                              .to = talk->conversation,
                                              .body = bytes > 0 ? talk->line : NULL,
                                              .body_bytes = bytes};
    struct columba_future *sent = columba_secure_send(talk->secure, &send, NULL);
    bool is_sent = tool_wait(talk->tool, sent, "sending to %s", talk->conversation);
    if (is_sent) {
        left_out_warn(talk->tool, talk->secure, talk->conversation);
    }
    columba_future_destroy(sent);
    return is_sent;
}

/* Whole lines go out; one that is too long is cut where it has to be. */
static void input_take(struct talk *talk)
{
    ssize_t got = read(STDIN_FILENO, talk->line + talk->line_bytes,
                       sizeof(talk->line) - 1 - talk->line_bytes);
    if (got < 0) {
        tool_say(talk->tool, "cannot read standard input: %s", strerror(errno));
        talk->has_failed = true;
    }
    talk->has_ended = got <= 0;
    talk->line_bytes += got > 0 ? (size_t)got : 0;
    const char *end = memchr(talk->line, '\n', talk->line_bytes);
    while (end || (talk->line_bytes > 0 &&
                   (talk->has_ended || talk->line_bytes == sizeof(talk->line) - 1))) {
        size_t bytes = end ? (size_t)(end - talk->line) : talk->line_bytes;
        if (bytes > 0 && !line_send(talk, bytes)) {
            talk->has_failed = true;
        }
        size_t used = bytes + (end ? 1 : 0);
        memmove(talk->line, talk->line + used, talk->line_bytes - used);
        talk->line_bytes -= used;
        end = memchr(talk->line, '\n', talk->line_bytes);
    }
}

static void either_wait(const struct talk *talk)
{
    struct pollfd ready[] = {{.fd = columba_fd(talk->tool->client), .events = POLLIN},
                             {.fd = STDIN_FILENO, .events = POLLIN}};
    poll(ready, 2, -1);
}

static bool input_is_ready(void)
{
    struct pollfd ready = {.fd = STDIN_FILENO, .events = POLLIN};
    return poll(&ready, 1, 0) > 0;
}

/* False: it is over. */
static bool page_take(struct talk *talk)
{
    struct columba_future *next = columba_session_next(columba_secure_session(talk->secure), NULL);
    while (!columba_future_is_done(next) && !talk->has_ended) {
        either_wait(talk);
        columba_dispatch(talk->tool->client, 0);
        if (input_is_ready()) {
            input_take(talk);
        }
    }
    bool is_good = true;
    if (!columba_future_is_done(next)) {
        is_good = false;
    } else if (columba_future_code(next) != COLUMBA_ERROR_OK) {
        tool_say_error(talk->tool, "listening", columba_future_error(next));
        is_good = columba_future_error(next)->retryable;
        talk->has_failed = talk->has_failed || !is_good;
        usleep(is_good ? 500000 : 0);
    } else {
        is_good = command_print_page(talk->tool, columba_future_session(next), talk->user, true);
    }
    columba_future_destroy(next);
    return is_good;
}

static bool talk_run(struct tool *tool, struct columba_secure *secure)
{
    struct talk *talk = calloc(1, sizeof(*talk));
    if (!talk) {
        tool_say(tool, "out of memory");
        return false;
    }
    talk->tool = tool;
    talk->secure = secure;
    talk->user = tool->arguments[1];
    talk->conversation = tool->arguments[2];
    while (page_take(talk)) {
    }
    bool is_good = !talk->has_failed;
    free(talk);
    return is_good;
}

struct secure_options {
    char *device;
    char *keys;
    char *reply_to;
    char *attach;
    char *type;
    char *media_url;
    int for_me;
    struct file_place place;
    struct columba_envelope envelope; /* of what is sent */
};

/* "image/jpeg" is an image. */
static uint8_t type_of(const char *type)
{
    static const struct {
        const char *begin;
        uint8_t type;
    } types[] = {{"image/", COLUMBA_TYPE_IMAGE},
                 {"audio/", COLUMBA_TYPE_AUDIO},
                 {"video/", COLUMBA_TYPE_VIDEO}};
    for (size_t i = 0; type && i < sizeof(types) / sizeof(types[0]); i++) {
        if (strncmp(type, types[i].begin, strlen(types[i].begin)) == 0) {
            return types[i].type;
        }
    }
    return COLUMBA_TYPE_FILE;
}

static bool send_run(struct tool *tool, struct columba_secure *secure,
                     const struct secure_options *options)
{
    const char *const *arguments = tool->arguments;
    struct columba_envelope envelope = options->envelope;
    struct columba_message_send send = {.size = sizeof(send),
                                        .to = arguments[2],
                                        .body = arguments[3],
                                        .body_bytes = strlen(arguments[3]),
                                        .envelope = &envelope};
    struct columba_future *put = NULL;
    struct columba_attachment forwarded;
    send.media_url = options->media_url;
    if (columba_attachment_of(send.media_url, &forwarded) == COLUMBA_ERROR_OK) {
        send.type = type_of(forwarded.type);
    }
    if (options->attach) {
        if (!secure_attach(tool, secure, options->attach, options->type, &options->place, &put)) {
            columba_future_destroy(put);
            return false;
        }
        const struct columba_secure_file *file = columba_future_secure_file(put);
        send.type = type_of(options->type);
        send.media_url = file->url;
        envelope.media_bytes = file->about.bytes;
        envelope.media_hash = file->about.hash;
    }
    struct columba_future *sent = columba_secure_send(secure, &send, NULL);
    bool is_sent = tool_wait(tool, sent, "sending to %s", arguments[2]);
    struct columba_id id = columba_future_message(sent);
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&id, text);
    if (is_sent && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s, s:s, s:I}", "id", text, "conversation",
                                        arguments[2], "from", arguments[1], "ts_ms",
                                        (json_int_t)columba_message_id_unix_ms(&id)));
    } else if (is_sent) {
        printf("%s\n", text);
    }
    if (is_sent) {
        left_out_warn(tool, secure, arguments[2]);
    }
    columba_future_destroy(sent);
    columba_future_destroy(put);
    return is_sent;
}

static bool save_run(struct tool *tool, struct columba_secure *secure,
                     const struct secure_options *options)
{
    return secure_save(tool, secure, &options->place);
}

static bool edit_run(struct tool *tool, struct columba_secure *secure,
                     const struct secure_options *options)
{
    return secure_edit_run(tool, secure, options->media_url);
}

static bool delete_run(struct tool *tool, struct columba_secure *secure,
                       const struct secure_options *options)
{
    return secure_delete_run(tool, secure, options->for_me != 0);
}

static bool members_run(struct tool *tool, struct columba_secure *secure)
{
    bool is_ban = strcmp(tool->arguments[0], "ban") == 0;
    bool is_removal = strcmp(tool->arguments[0], "remove") == 0;
    const struct columba_members_change change = {.conversation = tool->arguments[2],
                                                  .members = tool->arguments + 3,
                                                  .member_count = tool->argument_count - 3};
    struct columba_future *changed = is_ban       ? columba_secure_ban(secure, &change, NULL)
                                     : is_removal ? columba_secure_remove(secure, &change, NULL)
                                                  : columba_secure_add(secure, &change, NULL);
    bool is_changed = tool_wait(tool, changed, "changing the members of %s", change.conversation);
    if (is_changed && tool->is_json) {
        json_t *members = json_array();
        for (size_t i = 0; i < change.member_count; i++) {
            json_array_append_new(members, json_string(change.members[i]));
        }
        tool_print_json(tool, json_pack("{s:s, s:s, s:o}", "conversation", change.conversation,
                                        "done", tool->arguments[0], "members", members));
    }
    columba_future_destroy(changed);
    return is_changed;
}

static const struct action {
    const char *name;
    size_t arguments_min;
    size_t arguments_max;
    bool (*run)(struct tool *tool, struct columba_secure *secure);
    /* In its place, where options say how. */
    bool (*run_so)(struct tool *tool, struct columba_secure *secure,
                   const struct secure_options *options);
} actions[] = {
    {"send", 4, 4, NULL, send_run},
    {"save", 3, 4, NULL, save_run},
    {"edit", 5, 5, NULL, edit_run},
    {"react", 5, 5, secure_react_run, NULL},
    {"delete", 4, 4, NULL, delete_run},
    {"talk", 3, 3, talk_run, NULL},
    {"add", 4, SIZE_MAX, members_run, NULL},
    {"remove", 4, SIZE_MAX, members_run, NULL},
    {"ban", 4, SIZE_MAX, members_run, NULL},
    {"clear", 4, 4, secure_clear_run, NULL},
    {"devices", 2, 3, secure_devices_run, NULL},
    {"verify", 3, SIZE_MAX, secure_verify_run, NULL},
    {"compare", 3, 3, secure_compare_run, NULL},
    {"refused", 2, 2, secure_refused_run, NULL},
    {"link", 4, SIZE_MAX, secure_link_run, NULL},
    {"unlink", 3, 3, secure_unlink_run, NULL},
    {"unlink-all", 2, 2, secure_unlink_all_run, NULL},
    {"reset", 2, 2, secure_reset_run, NULL},
};

static const struct action *action_find(const struct tool *tool)
{
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (strcmp(tool->arguments[0], actions[i].name) == 0 &&
            tool->argument_count >= actions[i].arguments_min &&
            tool->argument_count <= actions[i].arguments_max) {
            return &actions[i];
        }
    }
    return NULL;
}

/* Before the device is made, which may be its user's first. False: said. */
static bool usage_check(struct tool *tool, const struct action *action,
                        struct secure_options *options)
{
    const struct file_place *place = &options->place;
    bool has_place = place->directory || place->endpoint || place->ca_file;
    bool is_change = action->run_so == edit_run || action->run == secure_react_run ||
                     action->run_so == delete_run || action->run == secure_clear_run;
    struct columba_id message;
    const char *problem = NULL;
    if ((options->reply_to || options->attach) && action->run_so != send_run) {
        problem = "--reply-to and --attach apply only to send";
    } else if (options->for_me && action->run_so != delete_run) {
        problem = "--for-me applies only to delete";
    } else if (options->media_url && action->run_so != edit_run &&
               (action->run_so != send_run || options->attach)) {
        problem = "--media-url applies only to edit, or to send in place of --attach";
    } else if (options->type && !options->attach) {
        problem = "--type applies only with --attach";
    } else if (has_place && !options->attach && action->run_so != save_run) {
        problem = "--directory, --endpoint and --endpoint-ca apply only with --attach and to save";
    }
    if (problem) {
        tool_wrong(tool, "%s", problem);
        return false;
    }
    if (is_change) {
        return command_message_id(tool, "ID", tool->arguments[3], &message);
    }
    return !options->reply_to ||
           command_message_id(tool, "--reply-to", options->reply_to, &options->envelope.reply_to);
}

static bool device_has_keys(struct tool *tool, const char *device)
{
    char *store = command_store_path(tool, tool->arguments[1], device, false);
    char *keys = NULL;
    const bool has_keys =
        store && asprintf(&keys, "%s.keys", store) >= 0 && access(keys, F_OK) == 0;
    free(store);
    free(keys);
    return has_keys;
}

/* A reset permanently unlinks every other device. A new default device would thus unlink that
 * of `chat` and `archive`. False: said. */
static bool survivor_choose(struct tool *tool, struct secure_options *options)
{
    const char *own = tool_device(tool, SECURE_DEVICE_DEFAULT);
    char *chat = options->device || options->keys ? NULL : command_device(tool);
    if (!chat || strcmp(chat, own) == 0 || !device_has_keys(tool, chat)) {
        free(chat);
        return true;
    }
    options->device = chat;
    if (device_has_keys(tool, own)) {
        tool_say(tool,
                 "say which device stays: --device '%s' is that of 'chat', and '%s' the other",
                 chat, own);
        return false;
    }
    return true;
}

static enum tool_exit action_run(struct tool *tool, struct secure_options *options)
{
    const struct action *action = action_find(tool);
    enum tool_exit result;
    if (!action) {
        return tool_wrong(tool, "'%s': unknown sub-command or wrong number of arguments",
                          tool->arguments[0]);
    }
    if (!usage_check(tool, action, options)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    if (action->run == secure_reset_run && !survivor_choose(tool, options)) {
        return TOOL_FAILED;
    }
    struct columba_secure *secure =
        command_secure(tool, tool->arguments[1], options->device, options->keys);
    bool is_done = secure != NULL;
    if (secure && (action->run == secure_link_run || action->run == secure_unlink_run)) {
        is_done = command_is_linked(tool, secure, options->device, ADVISE_ANOTHER_DEVICE);
    } else if (secure && action->run != secure_reset_run && action->run != secure_unlink_all_run) {
        command_is_linked(tool, secure, options->device, ADVISE_LINKING);
    }
    struct columba_store *store = NULL;
    if (is_done && (action->run_so == edit_run || action->run == secure_react_run)) {
        store = command_lending_store(tool, secure, options->device, options->keys);
    } else if (is_done && action->run == secure_link_run) {
        is_done = command_archive_store(tool, secure, options->device, options->keys, &store);
    }
    if (is_done) {
        is_done = action->run ? action->run(tool, secure) : action->run_so(tool, secure, options);
    }
    columba_store_close(store);
    columba_secure_close(secure);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit secure_command(struct tool *tool, int argc, const char **argv)
{
    struct secure_options options = {.device = NULL};
    const struct poptOption table[] = {
        {"device", 'd', POPT_ARG_STRING, &options.device, 0,
         "device name (default '" SECURE_DEVICE_DEFAULT "')", "DEVICE"},
        {"keys", 0, POPT_ARG_STRING, &options.keys, 0, "the device's key file", "FILE"},
        {"reply-to", 0, POPT_ARG_STRING, &options.reply_to, 0, "send: the message to reply to",
         "ID"},
        {"attach", 0, POPT_ARG_STRING, &options.attach, 0, "send: a file to attach", "FILE"},
        {"type", 0, POPT_ARG_STRING, &options.type, 0,
         "the attachment's media type, such as image/jpeg", "TYPE"},
        {"media-url", 0, POPT_ARG_STRING, &options.media_url, OPTION_MAY_BE_EMPTY,
         "send: a file to forward; edit: replace the attachment, or remove it with ''", "URL"},
        {"for-me", 0, POPT_ARG_NONE, &options.for_me, 0, "delete: only on USER's own devices",
         NULL},
        {"directory", 0, POPT_ARG_STRING, &options.place.directory, 0,
         "keep encrypted attachments in this folder instead of on the nodes", "DIRECTORY"},
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        PLAIN_FILES_OPTION(tool),
        {"endpoint", 0, POPT_ARG_STRING, &options.place.endpoint, 0,
         "keep encrypted attachments on this HTTP server, which is sent "
         "$COLUMBA_ENDPOINT_AUTHORIZATION",
         "URL"},
        {"endpoint-ca", 0, POPT_ARG_STRING, &options.place.ca_file, 0,
         "CA certificate of that server (default: the system's CAs)", "FILE"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 2, SIZE_MAX, &result)) {
        result = action_run(tool, &options);
    }
    free(options.device);
    free(options.keys);
    free(options.reply_to);
    free(options.attach);
    free(options.type);
    free(options.media_url);
    free(options.place.directory);
    free(options.place.endpoint);
    free(options.place.ca_file);
    return result;
}
