/*
 * A conversation kept on this device: shown at once, also without a node in reach, and followed
 * from then on. A text that is given is sent now, or the next time that a node can be reached.
 * Nothing is encrypted here: app.c is the start for an application.
 *
 *     cc store.c $(pkg-config --cflags --libs columba) -o store
 *     ./store alice.columba alice garden "Hello from C"
 */
#include <columba_store.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const marks[] = {"",        " (queued)", " (sending)", " (sent)", " (delivered)",
                                    " (read)", " (failed)"};

/* Oldest first, as a terminal scrolls; what a window would change, a terminal prints anew. */
static void show(struct columba_list *garden)
{
    const struct columba_list_change *changes;
    if (columba_list_update(garden, &changes) == 0) {
        return;
    }
    printf("--\n");
    for (size_t row = columba_list_count(garden); row-- > 0;) {
        const struct columba_stored_message *message = columba_list_message(garden, row);
        printf("%s%s: %s%s\n", message->is_hole_before ? "…\n" : "", message->message.from,
               (const char *)message->message.body, marks[message->state]);
    }
}

/* Without a text to be sent it goes on for ever. */
static bool is_over(struct columba_store *store, const char *text)
{
    struct columba_store_status status;
    columba_store_status_get(store, &status);
    if (status.error.code != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", status.error.text);
    }
    return text != NULL && (status.queued == 0 || status.error.code != COLUMBA_ERROR_OK);
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        fprintf(stderr, "usage: store FILE USER CONVERSATION [TEXT]\n");
        return 1;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    struct columba_options *options = columba_options_create();
    const char *text = argc > 4 ? argv[4] : NULL;
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
        columba_options_destroy(options);
        return 1;
    }
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    struct columba_client *client = columba_client_create(options, &error);
    const struct columba_store_new open = {.path = argv[1],
                                           .user = argv[2],
                                           .flags = COLUMBA_STORE_WITHOUT_KEYS |
                                                    COLUMBA_STORE_PLAIN_FILE};
    struct columba_store *store = columba_store_open(client, &open, &error);
    struct columba_list *garden = columba_store_messages(store, argv[3], 20);
    if (text != NULL && garden != NULL) {
        const struct columba_message_send send = {
            .to = argv[3], .body = text, .body_bytes = strlen(text)};
        columba_store_send(store, &send, NULL);
        fprintf(stderr, "%s", columba_store_error(store));
    }
    while (garden != NULL && !is_over(store, text)) {
        show(garden);
        columba_dispatch(client, -1);
    }
    show(garden);
    fprintf(stderr, "%s", store == NULL ? error.text : columba_store_error(store));
    columba_list_destroy(garden);
    columba_store_close(store);
    columba_client_destroy(client);
    columba_options_destroy(options);
    return garden == NULL ? 2 : 0;
}
