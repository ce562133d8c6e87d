/* One long-lived client that sends to many conversations. It prints a line for each call, idles
 * while the file `pause` exists, and ends when the file `stop` does. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <columba.h>

/* Enough for every node to be the preferred coordinator of some. */
#define CONVERSATIONS 24u

static void report(struct columba_future *future, const char *success)
{
    if (columba_future_wait(future) == COLUMBA_ERROR_OK) {
        puts(success);
    } else {
        printf("failed: %s\n", columba_future_error(future)->text);
    }
    columba_future_destroy(future);
}

int main(void)
{
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, getenv("COLUMBA_CONTACT"));
    columba_options_set_timeout_ms(options, 60000);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    setvbuf(stdout, NULL, _IOLBF, 0);
    for (unsigned i = 0; client != NULL && access("stop", F_OK) != 0; i++) {
        char name[16];
        snprintf(name, sizeof name, "room%u", i % CONVERSATIONS + 1);
        const struct columba_message_send message = {
            .from = "ann", .to = name, .body = "hello", .body_bytes = 5};
        if (access("pause", F_OK) == 0) {
            puts("paused");
        } else {
            report(columba_send(client, &message, NULL), "sent");
        }
        usleep(5000);
    }
    columba_client_destroy(client);
    return 0;
}
