/*
 * One person's device in a conversation that is encrypted from device to device: it prints what has
 * come since it ran last, and sends a text if one is given. Its keys are in FILE.
 *
 *     cc secure.c $(pkg-config --cflags --libs columba) -o secure
 *     export APP_PASSPHRASE=…                                    # encrypts FILE
 *     COLUMBA_IDENTITY=bob.user ./secure bob.keys bob garden     # now others can write to him
 *     COLUMBA_IDENTITY=ann.user ./secure ann.keys ann garden "Are the plums ripe?"
 *     COLUMBA_IDENTITY=bob.user ./secure bob.keys bob garden "Come and see"
 */
#include <columba_secure.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Waits for a call, and says why it has failed. */
static bool has_succeeded(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(future)->text);
    }
    return columba_future_code(future) == COLUMBA_ERROR_OK;
}

static bool finish(struct columba_future *future)
{
    bool is_done = has_succeeded(future);
    columba_future_destroy(future);
    return is_done;
}

/* A text is opened once: an application stores what it shows, or has columba_store.h do so. */
static void show(const struct columba_session_event *event)
{
    const struct columba_message *message = &event->message;
    const char *text = message->problem == COLUMBA_ERROR_OK ? message->body : message->problem_text;
    if (event->type == COLUMBA_SESSION_DEVICES) { /* people have to know who reads along */
        printf("[%s: %s]\n", event->by, text);
    } else if (event->type == COLUMBA_SESSION_MESSAGE && !event->is_own) {
        const char *mark = message->problem != COLUMBA_ERROR_OK ? " (not decrypted)"
                           : message->is_encrypted              ? ""
                                                                : " (not encrypted)";
        printf("%s%s: %s\n", message->from, mark, text);
    }
}

static bool read_all(struct columba_session *session)
{
    const struct columba_call soon = {.timeout_ms = 5000};
    for (bool is_complete = false; !is_complete;) {
        struct columba_future *next = columba_session_next(session, &soon);
        if (!has_succeeded(next)) {
            columba_future_destroy(next);
            return false;
        }
        const struct columba_session_page *page = columba_future_session(next);
        for (size_t i = 0; i < page->count; i++) {
            show(&page->events[i]);
        }
        is_complete = page->is_complete;
        columba_future_destroy(next);
    }
    return finish(columba_session_close(session, NULL));
}

/* Keys are the library's affair: it lets the devices of all members in before it seals the text. */
static bool say(struct columba_secure *device, const char *conversation, const char *text)
{
    const struct columba_message_send send = {
        .to = conversation, .body = text, .body_bytes = strlen(text)};
    return finish(columba_secure_send(device, &send, NULL));
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        fprintf(stderr, "usage: secure FILE USER CONVERSATION [TEXT]\n");
        return 1;
    }
    struct columba_options *options = columba_options_create();
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
        columba_options_destroy(options);
        return 1;
    }
    struct columba_error_info error;
    struct columba_client *client = columba_client_create(options, &error);
    columba_options_destroy(options);

    const struct columba_secure_new open = {
        .path = argv[1], .user = argv[2], .passphrase = getenv("APP_PASSPHRASE")};
    struct columba_secure *device = client ? columba_secure_open(client, &open, &error) : NULL;
    if (device == NULL) {
        fprintf(stderr, "%s\n", error.text);
    }
    bool is_done = device != NULL && read_all(columba_secure_session(device)) &&
                   (argc == 4 || say(device, argv[3], argv[4]));
    columba_secure_close(device);
    columba_client_destroy(client);
    return is_done ? 0 : 2;
}
