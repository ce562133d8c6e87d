/* Says something in a conversation:  ./hello alice garden "Hello from C" */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <columba.h>

int main(int argc, char **argv)
{
    if (argc != 4) {
        fprintf(stderr, "usage: hello USER CONVERSATION TEXT\n");
        return 1;
    }
    struct columba_options *options = columba_options_create();
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
        columba_options_destroy(options);
        return 1;
    }
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);

    const struct columba_message_send hello = {
        .from = argv[1], .to = argv[2], .body = argv[3], .body_bytes = strlen(argv[3])};
    struct columba_future *sent = columba_send(client, &hello, NULL);
    if (columba_future_wait(sent) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(sent)->text);
    }
    int status = columba_future_code(sent) == COLUMBA_ERROR_OK ? 0 : 2;
    columba_future_destroy(sent);
    columba_client_destroy(client);
    return status;
}
