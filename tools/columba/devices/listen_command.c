/*
 * listen USER [--device DEVICE] [--secure [--keys FILE]]
 * sync USER [--device DEVICE] [--secure [--keys FILE]]
 *
 *   a line for each event as it comes, under --format json an object a line:
 *   {"event", "conversation", "conversation_id", "id", "sender", "ts_ms", "text", "own", "deleted",
 *   "encrypted", "by"}, and "media_url" and what envelope.h has where it is said; of a reaction
 * "reaction", null if it was taken back; where there is no message, without the fields that are
 * one's; of a gap also "conversations", the names of those where something came since; of a
 * change of members "change", "users" and "total"
 *
 * `listen` goes on until it is interrupted; `sync` ends when everything that was there has come.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/encryption/secure_device.h"
#include "tools/common/envelope.h"

#define DEVICE_DEFAULT "columba"
/* Between two questions that failed. */
#define AGAIN_MS 500

static struct columba_client *volatile listening;
static volatile sig_atomic_t is_interrupted;

static void interrupted(int signal)
{
    (void)signal;
    is_interrupted = 1;
    if (listening != NULL) {
        columba_wake(listening);
    }
}

static const char *event_name(enum columba_session_event_type type)
{
    switch (type) {
    case COLUMBA_SESSION_MESSAGE:
        return "message";
    case COLUMBA_SESSION_DELETED:
        return "deleted";
    case COLUMBA_SESSION_EDITED:
        return "edited";
    case COLUMBA_SESSION_REACTION:
        return "reaction";
    case COLUMBA_SESSION_COLUMN:
        return "column";
    case COLUMBA_SESSION_MARKER:
        return "read up to";
    case COLUMBA_SESSION_CHANNEL:
        return "is a channel now";
    case COLUMBA_SESSION_TYPING:
        return "typing";
    case COLUMBA_SESSION_GAP:
        return "gap";
    case COLUMBA_SESSION_UNFOLLOWED:
        return "more channels than are followed";
    case COLUMBA_SESSION_ONLINE:
        return "online";
    case COLUMBA_SESSION_OFFLINE:
        return "offline";
    case COLUMBA_SESSION_HIDDEN:
        return "deleted for oneself";
    case COLUMBA_SESSION_CHOSEN:
        return "chosen";
    case COLUMBA_SESSION_PINNED:
        return "pinned";
    case COLUMBA_SESSION_UNPINNED:
        return "unpinned";
    case COLUMBA_SESSION_MEMBERS:
        return "members";
    case COLUMBA_SESSION_JOINED:
        return "joined";
    case COLUMBA_SESSION_LEFT:
        return "left";
    case COLUMBA_SESSION_DELIVERED:
        return "delivered";
    case COLUMBA_SESSION_READ:
        return "read";
    case COLUMBA_SESSION_DEVICES:
        return "devices";
    case COLUMBA_SESSION_CLEARED:
        return "cleared up to";
    case COLUMBA_SESSION_OTHER:
        break;
    }
    return "other";
}

static const char *membership_name(const struct columba_membership *membership)
{
    static const char *const names[] = {"other", "added", "removed", "role", "settings"};
    return names[membership->kind <= COLUMBA_MEMBERSHIP_SETTINGS ? membership->kind : 0];
}

static void membership_json(json_t *object, const struct columba_membership *membership)
{
    json_t *users = json_array();
    for (size_t i = 0; i < membership->user_count; i++) {
        json_array_append_new(users, tool_json_text(membership->users[i]));
    }
    json_object_set_new(object, "change", json_string(membership_name(membership)));
    json_object_set_new(object, "users", users);
    json_object_set_new(object, "total", json_integer((json_int_t)membership->total));
}

static void print_membership(const struct columba_membership *membership)
{
    printf("%s", membership_name(membership));
    for (size_t i = 0; i < membership->user_count; i++) {
        printf(i == 0 ? ": " : ", ");
        printable_put(stdout, membership->users[i]);
    }
    if (membership->total > membership->user_count) {
        printf(" (%zu in all)", membership->total);
    }
}

static bool has_message(const struct columba_session_event *event)
{
    return event->type <= COLUMBA_SESSION_COLUMN || event->type == COLUMBA_SESSION_PINNED ||
           event->type == COLUMBA_SESSION_UNPINNED;
}

static void message_json(json_t *object, const struct columba_message *message)
{
    json_object_set_new(object, "sender", json_string(message->from));
    json_object_set_new(object, "ts_ms", command_time_json(message->created_at_ms));
    if (message->is_deleted) {
        json_object_set_new(object, "text", json_null());
    } else {
        command_add_body(object, message);
    }
    json_object_set_new(object, "deleted", json_boolean(message->is_deleted));
    json_object_set_new(object, "encrypted", json_boolean(message->is_encrypted));
    command_add_media_url(object, message);
    envelope_add_json(object, message->envelope);
    if (message->problem != COLUMBA_ERROR_OK) {
        json_object_set_new(object, "problem", json_string(message->problem_text));
    }
}

/* That of whom the event is by. */
static void reaction_json(json_t *object, const struct columba_session_event *event)
{
    struct columba_id user = columba_user_id(event->by);
    json_object_set_new(object, "reaction", json_null());
    for (size_t i = 0; i < event->message.reaction_count; i++) {
        const struct columba_reaction *reaction = &event->message.reactions[i];
        if (memcmp(&reaction->user, &user, sizeof(user)) == 0) {
            command_add_named_bytes(object, "reaction", reaction->text, strlen(reaction->text));
        }
    }
}

/* How they have changed, or what the nodes have tried. */
static void devices_json(json_t *object, const struct columba_message *message)
{
    if (message->problem != COLUMBA_ERROR_OK) {
        json_object_set_new(object, "problem", json_string(message->problem_text));
    } else {
        json_object_set_new(object, "text", json_string(message->body));
    }
}

/* `conversations`: of a gap, where something may be missing. */
static void print_json(const struct columba_session_event *event, json_t *conversations)
{
    json_t *object = json_object();
    json_object_set_new(object, "event", json_string(event_name(event->type)));
    json_object_set_new(object, "conversation",
                        event->name[0] ? json_string(event->name) : json_null());
    json_object_set_new(object, "conversation_id", command_id_json(&event->conversation));
    json_object_set_new(object, "id", command_id_json(&event->message.id));
    json_object_set_new(object, "own", json_boolean(event->is_own));
    if (has_message(event)) {
        message_json(object, &event->message);
    }
    if (event->type == COLUMBA_SESSION_REACTION) {
        reaction_json(object, event);
    }
    if (event->type == COLUMBA_SESSION_HIDDEN && event->message.problem != COLUMBA_ERROR_OK) {
        json_object_set_new(object, "problem", json_string(event->message.problem_text));
    }
    if (event->type == COLUMBA_SESSION_DEVICES) {
        devices_json(object, &event->message);
    }
    if (event->membership != NULL) {
        membership_json(object, event->membership);
    }
    if (event->by[0]) {
        json_object_set_new(object, "by", json_string(event->by));
    }
    if (event->at_ms != 0) {
        json_object_set_new(object, "at_ms", command_time_json(event->at_ms));
    }
    if (conversations) {
        json_object_set(object, "conversations", conversations);
    }
    tool_json_line(stdout, object);
    json_decref(object);
}

static void print_reactions(const struct columba_message *message)
{
    for (size_t i = 0; i < message->reaction_count; i++) {
        printf(i == 0 ? "  {" : " ");
        printable_put(stdout, message->reactions[i].text);
    }
    printf(message->reaction_count > 0 ? "}" : "");
}

/* A file that was sent encrypted is saved by its URL. */
static void print_file(const struct columba_message *message)
{
    struct columba_attachment file;
    if (columba_attachment_of(message->media_url, &file) == COLUMBA_ERROR_OK) {
        printf("  [");
        printable_put(stdout, file.name);
        printf(", %" PRIu64 " bytes: columba secure save USER '", file.bytes);
        printable_put(stdout, message->media_url);
        printf("']");
    }
}

/* `has_keys`: who reads expects encrypted texts, and the nodes may have written any other. */
static void print_message(const struct tool *tool, const struct columba_message *message,
                          bool has_keys)
{
    if (has_keys && !message->is_encrypted && message->problem == COLUMBA_ERROR_OK &&
        !message->is_deleted) {
        printf("[not encrypted] ");
    }
    printable_put(stdout, message->from);
    printf(": ");
    if (message->problem != COLUMBA_ERROR_OK) {
        printf("[%s]", message->problem_text);
    } else if (message->is_deleted) {
        printf("[deleted]");
    } else if (message->type == COLUMBA_TYPE_SECURE) {
        printf("[end-to-end encrypted: read it with --secure]");
    } else {
        printf(tool->key_file && !has_keys && !message->is_encrypted ? "[not encrypted] " : "");
        printable_write(stdout, message->body, message->body_bytes, "    ");
        print_file(message);
        print_reactions(message);
    }
}

/* Nobody knows what is missing after a gap, but where something came since it began: the names of
 * those conversations, newest first. Without an answer fewer. */
static json_t *gap_conversations(struct tool *tool, const char *user, uint64_t since_ms)
{
    json_t *names = json_array();
    struct columba_inbox_cursor cursor;
    struct columba_inbox_read read = {.user = user, .limit = COLUMBA_INBOX_MAX_ROWS};
    bool goes_on = true;
    while (goes_on) {
        struct columba_future *future = columba_inbox(tool->client, &read, NULL);
        bool is_read = tool_wait(tool, future, "checking for missed events");
        const struct columba_inbox_page *page = is_read ? columba_future_inbox(future) : NULL;
        goes_on = page && page->more;
        for (size_t i = 0; page && i < page->count; i++) {
            const struct columba_inbox_entry *entry = &page->entries[i];
            bool is_since = columba_message_id_unix_ms(&entry->last) >= since_ms;
            if (is_since && entry->name[0]) {
                json_array_append_new(names, json_string(entry->name));
            }
            goes_on = goes_on && is_since;
        }
        if (goes_on) {
            cursor = page->next;
            read.cursor = &cursor;
        }
        columba_future_destroy(future);
    }
    return names;
}

static void print_gap(const struct columba_session_event *event, const json_t *conversations)
{
    char time[COMMAND_TIME_BYTES] = "an unknown time";
    if (event->at_ms != 0) {
        command_time_text(event->at_ms, time);
    }
    printf("[gap] events since %s may be missing: read the conversations' histories", time);
    for (size_t i = 0; i < json_array_size(conversations); i++) {
        printf(i == 0 ? " of " : ", ");
        printable_put(stdout, json_string_value(json_array_get(conversations, i)));
    }
    putchar('\n');
}

static void print_devices(const struct columba_session_event *event)
{
    printf("[%s] ", event_name(event->type));
    printable_put(stdout, event->by);
    printf(event->message.problem != COLUMBA_ERROR_OK ? ": " : " ");
    printable_put(stdout, event->message.problem != COLUMBA_ERROR_OK ? event->message.problem_text
                                                                     : event->message.body);
    putchar('\n');
}

/* A message as in `history`; of all else the kind comes first. */
static void print_text(const struct tool *tool, const struct columba_session_event *event,
                       bool has_keys)
{
    const struct columba_message *message = &event->message;
    char time[COMMAND_TIME_BYTES];
    char id[COLUMBA_ID_TEXT_BYTES];
    if (has_message(event)) {
        command_time_text(message->created_at_ms, time);
        printf("%s  ", time);
    }
    columba_id_to_text(&event->conversation, id);
    printable_put(stdout, event->name[0] ? event->name : id);
    printf("  ");
    if (event->type != COLUMBA_SESSION_MESSAGE && event->type != COLUMBA_SESSION_DELETED) {
        printf("[%s", event_name(event->type));
        printf(event->by[0] ? " by " : "");
        printable_put(stdout, event->by);
        printf("] ");
    }
    if (has_message(event)) {
        print_message(tool, message, has_keys);
    } else if (event->type == COLUMBA_SESSION_MEMBERS && event->membership != NULL) {
        print_membership(event->membership);
    } else if (event->type == COLUMBA_SESSION_MARKER || event->type == COLUMBA_SESSION_CLEARED ||
               event->type == COLUMBA_SESSION_HIDDEN) {
        columba_id_to_text(&message->id, id);
        printf(message->problem != COLUMBA_ERROR_OK ? "%s: %s" : "%s", id, message->problem_text);
    }
    putchar('\n');
}

bool command_print_page(struct tool *tool, const struct columba_session_page *page,
                        const char *user, bool has_keys)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_session_event *event = &page->events[i];
        bool is_gap = event->type == COLUMBA_SESSION_GAP;
        json_t *conversations = is_gap ? gap_conversations(tool, user, event->at_ms) : NULL;
        if (tool->is_json) {
            print_json(event, conversations);
        } else if (is_gap) {
            print_gap(event, conversations);
        } else if (event->type == COLUMBA_SESSION_DEVICES) {
            print_devices(event);
        } else if (event->type == COLUMBA_SESSION_UNFOLLOWED) {
            printf("[%s] see the inbox for the others\n", event_name(event->type));
        } else {
            print_text(tool, event, has_keys);
        }
        json_decref(conversations);
        tool->has_printed = true;
    }
    /* A write that failed on the way may have left nothing to flush. tool_run says it. */
    return fflush(stdout) == 0 && !ferror(stdout);
}

/* Waits; an interrupt ends it. */
static bool page_wait(struct tool *tool, const struct columba_future *next)
{
    while (!columba_future_is_done(next) && !is_interrupted) {
        columba_dispatch(tool->client, -1);
    }
    return columba_future_is_done(next);
}

/* Of a device with keys the session is the keys' owner's. */
struct listener {
    char *device;
    char *keys;
    int is_secure;
    struct columba_secure *secure;
    struct columba_session *session;
};

enum step { STEP_ON, STEP_COMPLETE, STEP_AGAIN, STEP_FAILED };

static enum step page_take(struct tool *tool, const struct listener *listener, const char *user)
{
    struct columba_future *next = columba_session_next(listener->session, NULL);
    enum step step = STEP_FAILED;
    if (!page_wait(tool, next)) {
        step = STEP_ON;
    } else if (columba_future_code(next) != COLUMBA_ERROR_OK) {
        const struct columba_error_info *error = columba_future_error(next);
        char doing[64];
        snprintf(doing, sizeof(doing), "listening for %.40s", user);
        tool_say_error(tool, doing, error);
        if (error->code == COLUMBA_ERROR_UNLINKED) {
            tool_say(tool,
                     "to start over, pass a --device name that this user has not used before");
        }
        bool passes = error->retryable || error->code == COLUMBA_ERROR_NO_NODE;
        step = passes ? STEP_AGAIN : STEP_FAILED;
    } else if (command_print_page(tool, columba_future_session(next), user, listener->is_secure)) {
        step = columba_future_session(next)->is_complete ? STEP_COMPLETE : STEP_ON;
    }
    columba_future_destroy(next);
    return step;
}

/* What was printed is not to come again. */
static bool session_end(struct tool *tool, struct columba_session *session, const char *user)
{
    struct columba_future *closed = columba_session_close(session, NULL);
    bool is_closed = tool_wait(tool, closed, "ending the session of %s", user);
    columba_future_destroy(closed);
    return is_closed;
}

static bool listen_run(struct tool *tool, const struct listener *listener, const char *user,
                       bool ends_when_complete)
{
    while (!is_interrupted) {
        enum step step = page_take(tool, listener, user);
        if (step == STEP_FAILED || (step == STEP_AGAIN && ends_when_complete)) {
            return false;
        }
        if (step == STEP_AGAIN && !is_interrupted) {
            columba_dispatch(tool->client, AGAIN_MS);
            usleep(AGAIN_MS * 1000);
        }
        if (step == STEP_COMPLETE && ends_when_complete) {
            break;
        }
    }
    return session_end(tool, listener->session, user);
}

static bool listener_open(struct tool *tool, struct listener *listener, const char *user,
                          enum tool_exit *out_exit)
{
    struct columba_error_info error;
    *out_exit = TOOL_FAILED;
    if (listener->is_secure) {
        listener->secure = command_secure(tool, user, listener->device, listener->keys);
        listener->session = columba_secure_session(listener->secure);
        if (listener->secure) {
            command_is_linked(tool, listener->secure, listener->device, ADVISE_LINKING);
        }
        return listener->session != NULL;
    }
    if (listener->keys || tool->secret.key_file || tool->secret.passphrase_file) {
        *out_exit = tool_wrong(
            tool, "--keys, --store-key-file and --passphrase-file apply only with --secure");
        return false;
    }
    const struct columba_session_new open = {
        .user = user,
        .device = listener->device ? listener->device : tool_device(tool, DEVICE_DEFAULT)};
    listener->session = columba_session_open(tool->client, &open, &error);
    if (!listener->session) {
        tool_say_error(tool, "listening", &error);
        *out_exit = error.code == COLUMBA_ERROR_INVALID ? TOOL_USAGE : TOOL_FAILED;
    }
    return listener->session != NULL;
}

static void listener_close(struct listener *listener)
{
    if (listener->secure) {
        columba_secure_close(listener->secure);
    } else {
        columba_session_destroy(listener->session);
    }
    free(listener->device);
    free(listener->keys);
}

static enum tool_exit session_command(struct tool *tool, int argc, const char **argv,
                                      bool ends_when_complete)
{
    enum tool_exit result;
    struct listener listener = {.device = NULL};
    const struct poptOption table[] = {
        {"device", 'd', POPT_ARG_STRING, &listener.device, 0,
         "device name; each device receives every event (default " DEVICE_DEFAULT ")", "DEVICE"},
        {"secure", 0, POPT_ARG_NONE, &listener.is_secure, 0,
         "decrypt end-to-end encrypted messages (default device '" SECURE_DEVICE_DEFAULT "')",
         NULL},
        {"keys", 0, POPT_ARG_STRING, &listener.keys, 0, "the device's key file", "FILE"},
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        PLAIN_FILES_OPTION(tool),
        POPT_TABLEEND,
    };
    if (tool_parse(tool, argc, argv, table, 1, 1, &result) && tool_connect(tool, &result) &&
        listener_open(tool, &listener, tool->arguments[0], &result)) {
        listening = tool->client;
        is_interrupted = 0;
        const struct sigaction action = {.sa_handler = interrupted};
        sigaction(SIGINT, &action, NULL);
        sigaction(SIGTERM, &action, NULL);
        bool is_good = listen_run(tool, &listener, tool->arguments[0], ends_when_complete);
        listening = NULL;
        result = is_good ? TOOL_DONE : TOOL_FAILED;
    }
    listener_close(&listener);
    return result;
}

enum tool_exit listen_command(struct tool *tool, int argc, const char **argv)
{
    return session_command(tool, argc, argv, false);
}

enum tool_exit sync_command(struct tool *tool, int argc, const char **argv)
{
    return session_command(tool, argc, argv, true);
}
