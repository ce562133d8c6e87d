/*
 * send --from USER --to CONVERSATION | --to-user USER [--id ID] [--keep-id] [--reply-to ID]
 *      [--mention USER …] [--mention-everybody] [--expires TIME] [--type TYPE] [--media-url URL]
 * TEXT:
 *      {"id", "conversation", "from", "ts_ms"}
 *
 * TEXT "-" is standard input, without the line break at its end; after -- it is a dash.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/slice.h"
#include "tools/import/chat_reading.h"
#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"

struct send_options {
    char *from;
    char *to;
    char *to_user;
    char *id;
    int keeps_id;
    char *reply_to;
    char **mentions;
    int mentions_everybody;
    char *expires;
    char *type_name;
    char *media_url;
    char *file;
    char *file_type;
    uint8_t type;
    struct columba_envelope envelope;
};

static void print_sent(struct tool *tool, const struct send_options *options,
                       const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(id, text);
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s, s:s, s:I}", "id", text, "conversation",
                                        options->to, "from", options->from, "ts_ms",
                                        (json_int_t)columba_message_id_unix_ms(id)));
    } else {
        printf("%s\n", text);
    }
}

static bool file_attach(struct tool *tool, struct send_options *options)
{
    const struct columba_upload_new upload = {.from = options->from,
                                              .to = options->to_user ? NULL : options->to,
                                              .to_user = options->to_user,
                                              .type = options->file_type};
    options->type = options->type != 0 ? options->type : COLUMBA_TYPE_FILE;
    options->media_url = command_upload(tool, options->file, upload);
    return options->media_url != NULL;
}

static enum tool_exit send_text(struct tool *tool, struct send_options *options,
                                const struct columba_id *id, struct slice body)
{
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    if (options->file && !file_attach(tool, options)) {
        return TOOL_FAILED;
    }
    const struct columba_message_send send = {.size = sizeof(send),
                                              .move_after_ms =
                                                  options->keeps_id ? COLUMBA_MOVE_NEVER : 0,
                                              .from = options->from,
                                              .to = options->to_user ? NULL : options->to,
                                              .to_user = options->to_user,
                                              .body = body.size > 0 ? body.data : NULL,
                                              .body_bytes = body.size,
                                              .type = options->type,
                                              .media_url = options->media_url,
                                              .message = id,
                                              .envelope = &options->envelope};
    struct columba_future *sent = columba_send(tool->client, &send, NULL);
    bool is_sent = tool_wait(tool, sent, "sending to %s", options->to);
    if (is_sent) {
        struct columba_id message = columba_future_message(sent);
        struct send_options shown = *options;
        if (options->to_user) {
            shown.to = (char *)columba_future_conversation_name(sent);
        }
        print_sent(tool, &shown, &message);
    } else if (sent && columba_future_error(sent)->outcome_unknown) {
        struct columba_id message = columba_future_message(sent);
        char text[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&message, text);
        tool_say(tool,
                 "the message may have been sent; repeat the command with --id %s to "
                 "send it exactly once",
                 text);
        if (options->file) {
            tool_warn(tool, "in place of --file, pass --type %s --media-url '%s'",
                      chat_type_name(options->type), options->media_url);
        }
    }
    columba_future_destroy(sent);
    return is_sent ? TOOL_DONE : TOOL_FAILED;
}

/* Standard input into `buffer`, which holds one byte more than a body may have. False: said. */
static bool read_input(struct tool *tool, char *buffer, struct slice *out_body)
{
    size_t size = fread(buffer, 1, COLUMBA_BODY_MAX_BYTES + 2, stdin);
    if (ferror(stdin)) {
        tool_say(tool, "cannot read standard input: %s", strerror(errno));
        return false;
    }
    COLUMBA_ASSERT(size <= COLUMBA_BODY_MAX_BYTES + 2);
    if (size > 0 && buffer[size - 1] == '\n') {
        size--;
    }
    *out_body = slice_of(buffer, size);
    return true;
}

/* TOOL_DONE: good; else said. */
static enum tool_exit envelope_make(struct tool *tool, struct send_options *options,
                                    struct columba_id *mentions)
{
    struct columba_envelope *envelope = &options->envelope;
    if (options->reply_to &&
        !command_message_id(tool, "--reply-to", options->reply_to, &envelope->reply_to)) {
        return TOOL_USAGE;
    }
    if (options->expires && !envelope_lifetime(options->expires, &envelope->lifetime_s)) {
        return tool_wrong(tool,
                          "--expires: invalid duration '%s'; use 1 s to ten years (90s, 24h, 7d)",
                          options->expires);
    }
    for (size_t i = 0; options->mentions && options->mentions[i]; i++) {
        if (i == COLUMBA_MENTIONS_MAX) {
            return tool_wrong(tool, "--mention: at most %d users; use --mention-everybody for more",
                              COLUMBA_MENTIONS_MAX);
        }
        mentions[i] = columba_user_id(options->mentions[i]);
        envelope->mention_count++;
    }
    envelope->mentions = envelope->mention_count > 0 ? mentions : NULL;
    envelope->mentions_everybody = options->mentions_everybody != 0;
    return TOOL_DONE;
}

static enum tool_exit check_and_send(struct tool *tool, struct send_options *options,
                                     bool is_literal)
{
    if (!options->from || (!options->to && !options->to_user)) {
        return tool_wrong(tool, "%s is missing", options->from ? "--to" : "--from");
    }
    if (options->to && options->to_user) {
        return tool_wrong(tool, "pass --to or --to-user, not both");
    }
    if (options->file ? options->media_url || options->id : options->file_type != NULL) {
        return tool_wrong(tool, "%s",
                          options->file ? "--file goes with neither --media-url nor --id"
                                        : "--file-type applies only with --file");
    }
    options->type = options->type_name ? chat_type_of_name(options->type_name) : 0;
    if (options->type_name && options->type == 0) {
        return tool_wrong(
            tool, "--type: unknown type '%s'; use text, image, file, audio, video or system",
            options->type_name);
    }
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    if (options->to_user) {
        /* Where they cannot be two, the library says why. */
        bool is_pair = columba_direct_name(options->from, options->to_user, direct);
        options->to = strdup(is_pair ? direct : options->to_user);
    }
    if (!options->to) {
        tool_say(tool, "out of memory");
        return TOOL_FAILED;
    }
    char buffer[COLUMBA_BODY_MAX_BYTES + 2];
    struct slice body = slice_of_text(tool->arguments[0]);
    if (!is_literal && strcmp(tool->arguments[0], "-") == 0 && !read_input(tool, buffer, &body)) {
        return TOOL_FAILED;
    }
    if (body.size > COLUMBA_BODY_MAX_BYTES) {
        tool_say(tool, "the text has %s%zu bytes; the limit is %d (64 KiB once encrypted)",
                 body.data == (const uint8_t *)buffer ? "at least " : "", body.size,
                 COLUMBA_BODY_MAX_BYTES);
        return TOOL_FAILED;
    }
    struct columba_id id;
    struct columba_id mentions[COLUMBA_MENTIONS_MAX];
    if (envelope_make(tool, options, mentions) != TOOL_DONE) {
        return TOOL_USAGE;
    }
    if (options->id && !command_message_id(tool, "--id", options->id, &id)) {
        return TOOL_USAGE;
    }
    return send_text(tool, options, options->id ? &id : NULL, body);
}

enum tool_exit send_command(struct tool *tool, int argc, const char **argv)
{
    struct send_options options = {0};
    const struct poptOption table[] = {
        {"from", 0, POPT_ARG_STRING, &options.from, 0, "the sender", "USER"},
        {"to", 0, POPT_ARG_STRING, &options.to, 0, "the conversation", "CONVERSATION"},
        {"to-user", 0, POPT_ARG_STRING, &options.to_user, 0,
         "send to the direct conversation with this user", "USER"},
        {"id", 0, POPT_ARG_STRING, &options.id, 0,
         "retry the earlier attempt that had this message id", "ID"},
        {"keep-id", 0, POPT_ARG_NONE, &options.keeps_id, 0,
         "keep the id even behind newer messages, where it may count as read", NULL},
        {"reply-to", 0, POPT_ARG_STRING, &options.reply_to, 0, "the message to reply to", "ID"},
        {"mention", 0, POPT_ARG_ARGV, &options.mentions, 0, "mention this user; repeatable",
         "USER"},
        {"mention-everybody", 0, POPT_ARG_NONE, &options.mentions_everybody, 0,
         "mention all members", NULL},
        {"expires", 0, POPT_ARG_STRING, &options.expires, 0,
         "TTL of the message: 90s, 15m, 24h, 7d", "TIME"},
        {"type", 0, POPT_ARG_STRING, &options.type_name, 0,
         "text, image, file, audio, video or system", "TYPE"},
        {"media-url", 0, POPT_ARG_STRING, &options.media_url, 0, "URL of the attached media",
         "URL"},
        {"file", 0, POPT_ARG_STRING, &options.file, 0,
         "upload and attach a file; needs a service identity", "FILE"},
        {"file-type", 0, POPT_ARG_STRING, &options.file_type, 0,
         "the file's media type, such as image/jpeg", "TYPE"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        bool is_literal = argc > 2 && strcmp(argv[argc - 2], "--") == 0;
        result = check_and_send(tool, &options, is_literal);
    }
    free(options.from);
    free(options.to);
    free(options.to_user);
    free(options.id);
    free(options.reply_to);
    free(options.expires);
    free(options.type_name);
    free(options.media_url);
    free(options.file);
    free(options.file_type);
    for (size_t i = 0; options.mentions && options.mentions[i]; i++) {
        free(options.mentions[i]);
    }
    free((void *)options.mentions);
    return result;
}
