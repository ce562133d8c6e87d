/*
 * chat USER [--device DEVICE] [--store FILE] [--secure | --plain] [--no-mouse]
 *
 * A terminal chat (tools/chat): here are its options, and the loop that waits for keys and nodes
 * at once.
 */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/chat/chat.h"
#include "tools/chat/terminal.h"
#include "tools/columba/encryption/secure_device.h"

#define TICK_MS 1000
/* What is on its way when somebody ends the program has so long to arrive. */
#define LAST_SENDS_MS 5000

static volatile sig_atomic_t is_interrupted;

static void interrupted(int signal)
{
    (void)signal;
    is_interrupted = 1;
}

/* What was written is in the store, or a notice says why not. */
static void act_on_message(struct chat *chat, const struct screen_action *action)
{
    struct columba_store *store = chat->store;
    const struct columba_envelope reply = {.reply_to = action->replied};
    const struct columba_message_send send = {.to = action->talk->name,
                                              .body = action->text,
                                              .body_bytes = action->text ? strlen(action->text) : 0,
                                              .envelope = &reply};
    enum columba_error_code code = COLUMBA_ERROR_OK;
    switch (action->type) {
    case SCREEN_DO_SEND:
        code = columba_store_send(store, &send, NULL);
        chat->typing_told_ms = 0; /* whoever got it takes the person for silent */
        break;
    case SCREEN_DO_EDIT:
        code = columba_store_edit(store, action->number, send.body, send.body_bytes);
        break;
    case SCREEN_DO_REACT:
        code = columba_store_react(store, action->number, action->text);
        break;
    case SCREEN_DO_DELETE:
    case SCREEN_DO_HIDE:
        code = columba_store_delete(store, action->number, action->type == SCREEN_DO_HIDE);
        break;
    case SCREEN_DO_RETRY:
        code = columba_store_retry(store, action->number);
        break;
    default:
        break;
    }
    if (code != COLUMBA_ERROR_OK) {
        screen_notice(chat->screen, true, "%s", columba_store_error(store));
    }
    free(action->text);
}

static void choose(struct chat *chat, const struct screen_action *action)
{
    const struct talk *talk = action->talk;
    const struct columba_inbox_choice choice = {.conversation = talk->name,
                                                .set = (uint32_t)action->number,
                                                .is_archived = talk->is_archived,
                                                .is_pinned = talk->is_pinned,
                                                .is_marked_unread = talk->is_marked_unread,
                                                .muted_until_ms = talk->muted_until_ms};
    if (columba_store_choose(chat->store, &choice) != COLUMBA_ERROR_OK) {
        screen_notice(chat->screen, true, "%s", columba_store_error(chat->store));
    }
}

/* False: it is to end. */
static bool act(struct chat *chat, const struct screen_action *action)
{
    switch (action->type) {
    case SCREEN_DO_LOAD:
        chat_show(chat, action->talk);
        chat_load_members(chat, action->talk);
        break;
    case SCREEN_DO_OLDER:
        chat_show_older(chat);
        break;
    case SCREEN_DO_READ:
        columba_store_mark_read(chat->store, action->talk->name, &action->talk->read_up_to);
        break;
    case SCREEN_DO_READ_ALL:
        columba_store_mark_read(chat->store, action->talk->name, NULL);
        break;
    case SCREEN_DO_TELL:
        chat_tell_receipts(chat, action->talk, &action->replied);
        break;
    case SCREEN_DO_CHOOSE:
        choose(chat, action);
        break;
    case SCREEN_DO_BLOCK:
        chat_block(chat, action->talk, action->text);
        free(action->text);
        break;
    case SCREEN_DO_RING:
        terminal_ring();
        break;
    case SCREEN_DO_CREATE:
        chat_create(chat, action->text, action->members);
        free(action->members);
        break;
    case SCREEN_DO_TYPING:
        chat_tell_typing(chat, action->talk);
        break;
    case SCREEN_DO_QUIT:
        return false;
    default:
        act_on_message(chat, action);
        break;
    }
    return true;
}

/* Waits for keys and news, at most until the next tick. False: the terminal has gone. */
static bool wait_for_news(struct chat *chat)
{
    bool has_to_act = chat->screen->action_count > 0; /* what has come asks for more */
    struct pollfd ready[] = {{.fd = STDIN_FILENO, .events = POLLIN},
                             {.fd = columba_fd(chat->client), .events = POLLIN}};
    int count = poll(ready, 2, has_to_act ? 0 : TICK_MS);
    if (is_interrupted || (count > 0 && ready[0].revents & (POLLHUP | POLLERR | POLLNVAL))) {
        return false;
    }
    terminal_read(chat->screen);
    columba_dispatch(chat->client, 0);
    return true;
}

/* Of the devices of people: whoever talks with them has to know. */
static void tell_notices(struct chat *chat)
{
    const struct columba_secure_notice *notice = columba_secure_next_notice(chat->secure);
    if (notice) {
        screen_notice(chat->screen, notice->is_problem, notice->is_problem ? "%s: %s" : "%s %s",
                      notice->user, notice->text);
    }
}

/* Once: an archive that takes nothing more must not be relied on. */
static void tell_archive(struct chat *chat, enum columba_error_code *told)
{
    struct columba_archive_status status;
    columba_archive_status_get(chat->store, &status);
    if (status.error.code != *told && status.error.code != COLUMBA_ERROR_OK &&
        !status.error.retryable) {
        screen_notice(chat->screen, true, "%s", status.error.text);
    }
    *told = status.error.code;
}

static void chat_run(struct chat *chat)
{
    enum columba_error_code archive_told = COLUMBA_ERROR_OK;
    uint64_t ticked_ms = chat_now_ms();
    bool goes_on = true;
    if (chat->is_unlinked) {
        screen_notice(chat->screen, true,
                      "this device is not linked and cannot decrypt: ^C shows how to link it");
    }
    while (goes_on) {
        struct screen_action action;
        while (goes_on && screen_next_action(chat->screen, &action)) {
            goes_on = act(chat, &action);
        }
        chat_update(chat);
        if (chat_now_ms() >= ticked_ms + TICK_MS) {
            ticked_ms = chat_now_ms();
            chat_keep_draft(chat);
            tell_notices(chat);
            tell_archive(chat, &archive_told);
        }
        terminal_show(screen_draw(chat->screen, chat_now_ms()));
        terminal_title(screen_unread(chat->screen));
        goes_on = goes_on && wait_for_news(chat);
    }
    chat_keep_draft(chat);
}

/* What was written last is on its way. Says what has still to leave. */
static void chat_end(struct tool *tool, struct chat *chat)
{
    struct columba_store_status status;
    uint64_t deadline = chat_now_ms() + LAST_SENDS_MS;
    columba_store_status_get(chat->store, &status);
    while (status.queued > 0 && status.state != COLUMBA_STORE_OFFLINE && chat_now_ms() < deadline) {
        columba_dispatch(chat->client, 100);
        columba_store_status_get(chat->store, &status);
    }
    if (status.queued > 0) {
        tool_say(tool, "%u not sent yet: they will be sent when you open this chat again",
                 status.queued);
    }
}

/* Nothing may come back to what is gone. */
static void chat_clear(struct chat *chat)
{
    chat_forget_requests(chat);
    chat_forget_view(chat);
    columba_store_close(chat->store);
    columba_secure_close(chat->secure);
    screen_destroy(chat->screen);
}

struct chat_options {
    char *device;
    char *path;
    int is_secure;
    int is_plain;
    int has_no_mouse;
};

/* The keys lie beside the store. A device that is not linked yet is told so, and can talk where
 * nothing is encrypted. False: said. */
static bool keys_open(struct tool *tool, struct chat *chat, const struct chat_options *options)
{
    char *keys = NULL;
    if (asprintf(&keys, "%s.keys", options->path) < 0) {
        tool_say(tool, "out of memory");
        return false;
    }
    chat->secure = command_secure(tool, chat->user, options->device, keys);
    free(keys);
    chat->is_unlinked =
        chat->secure && !command_is_linked(tool, chat->secure, options->device, ADVISE_LINKING);
    return chat->secure && !(chat->is_unlinked && options->is_secure);
}

static bool chat_open(struct tool *tool, struct chat *chat, const struct chat_options *options)
{
    struct columba_error_info error;
    if (!store_secret_read(tool) || !(options->is_plain ? store_secret_require(tool, options->path)
                                                        : keys_open(tool, chat, options))) {
        return false;
    }
    const struct columba_store_new open = {.size = sizeof(open),
                                           .path = options->path,
                                           .user = chat->user,
                                           .device = options->device,
                                           .secure = chat->secure,
                                           .flags = options->is_plain ? COLUMBA_STORE_WITHOUT_KEYS
                                                    : options->is_secure
                                                        ? 0
                                                        : COLUMBA_STORE_TRUSTS_PLAIN};
    chat->store = store_secret_open(tool, &open, &error);
    chat->talks = columba_store_conversations(chat->store, 0);
    chat->asking = columba_store_requests(chat->store, 0);
    chat->screen = screen_create(chat->user);
    if (!chat->store) {
        tool_say_error(tool, "opening the device store", &error);
        if (error.code == COLUMBA_ERROR_IN_USE) {
            tool_say(tool, "to run a second chat at the same time, give it its own --device");
        }
    }
    return chat->talks && chat->asking && chat->screen;
}

static void let_signals_end_it(void)
{
    const struct sigaction action = {.sa_handler = interrupted};
    is_interrupted = 0;
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
}

static enum tool_exit no_terminal(struct tool *tool)
{
    const char *kind = getenv("TERM");
    if (isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && kind) {
        return tool_wrong(tool, "unknown terminal type TERM=%s: try TERM=xterm", kind);
    }
    return tool_wrong(tool, "chat needs a terminal; in scripts use send, history and listen");
}

static enum tool_exit chat(struct tool *tool, const struct chat_options *options)
{
    struct chat chat = {.client = tool->client, .user = tool->arguments[0]};
    enum tool_exit result = TOOL_FAILED;
    if (options->is_secure && options->is_plain) {
        result = tool_wrong(tool, "pass --secure or --plain, not both");
    } else if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO)) {
        result = no_terminal(tool); /* before it becomes its user's first device */
    } else if (!options->path || !options->device) {
        tool_say(tool, "no folder for the device store: set HOME or pass --store FILE");
    } else if (chat_open(tool, &chat, options)) {
        let_signals_end_it();
        if (terminal_open(chat.screen, !options->has_no_mouse)) {
            chat_run(&chat);
            terminal_close();
            chat_end(tool, &chat);
            result = TOOL_DONE;
        } else {
            result = no_terminal(tool);
        }
    }
    chat_clear(&chat);
    return result;
}

enum tool_exit chat_command(struct tool *tool, int argc, const char **argv)
{
    enum tool_exit result;
    struct chat_options options = {.device = NULL};
    const struct poptOption table[] = {
        {"device", 'd', POPT_ARG_STRING, &options.device, 0,
         "device name; needed for a second chat of the same user on one machine", "DEVICE"},
        {"store", 0, POPT_ARG_STRING, &options.path, 0,
         "device store (default: in your data folder)", "FILE"},
        {"secure", 0, POPT_ARG_NONE, &options.is_secure, 0,
         "encrypt everything you send, even in conversations that are set to plain", NULL},
        {"plain", 0, POPT_ARG_NONE, &options.is_plain, 0,
         "use no keys: send unencrypted and do not decrypt", NULL},
        {"no-mouse", 0, POPT_ARG_NONE, &options.has_no_mouse, 0,
         "leave the mouse to the terminal, for selecting text", NULL},
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        PLAIN_FILES_OPTION(tool),
        POPT_TABLEEND,
    };
    if (tool_parse(tool, argc, argv, table, 1, 1, &result) && tool_connect(tool, &result)) {
        options.device = options.device ? options.device : command_device(tool);
        if (!options.path && options.device) {
            options.path = command_store_path(tool, tool->arguments[0], options.device, true);
        }
        result = chat(tool, &options);
    }
    free(options.device);
    free(options.path);
    return result;
}
