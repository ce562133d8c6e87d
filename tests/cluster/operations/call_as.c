/*
 * call-as USER DEVICE VERB OBJECT...: makes each call with as_user on one client, and prints the
 * names of the results. A USER or DEVICE of "-" is NULL. With the verb `as`, the user changes;
 * `zeroed-as` does that without the macro.
 */
#include <columba.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BURST 200
#define POLLS_MAX 300

static enum columba_error_code result_of(struct columba_future *future)
{
    const enum columba_error_code code = columba_future_wait(future);
    columba_future_destroy(future);
    return code;
}

static enum columba_error_code burst(struct columba_client *client, const char *from,
                                     const struct columba_call_as *call)
{
    const struct columba_message_send send = {
        .from = from, .to = "club", .body = "x", .body_bytes = 1};
    struct columba_future *futures[BURST];
    enum columba_error_code worst = COLUMBA_ERROR_OK;
    for (int i = 0; i < BURST; i++) {
        futures[i] = columba_send(client, &send, &call->call);
    }
    for (int i = 0; i < BURST; i++) {
        const enum columba_error_code code = result_of(futures[i]);
        worst = code == COLUMBA_ERROR_OK ? worst : code;
    }
    return worst;
}

static enum columba_error_code run(struct columba_client *client, const char *verb,
                                   const char *object, const struct columba_call_as *call)
{
    const struct columba_history_read read = {.conversation = object};
    if (strcmp(verb, "send-from") == 0) {
        return burst(client, object, call);
    }
    if (strcmp(verb, "unlink") == 0) {
        return result_of(columba_device_unlink(client, call->call.as_user, object, &call->call));
    }
    if (strcmp(verb, "sync") == 0) {
        const struct columba_session_new open = {.user = object, .device = call->call.as_device};
        struct columba_session *session = columba_session_open(client, &open, NULL);
        const enum columba_error_code code = result_of(columba_session_next(session, &call->call));
        columba_session_destroy(session);
        return code;
    }
    enum columba_error_code code = result_of(columba_history(client, &read, &call->call));
    for (int i = 0;
         strcmp(verb, "read-until-error") == 0 && code == COLUMBA_ERROR_OK && i < POLLS_MAX; i++) {
        usleep(100000);
        code = result_of(columba_history(client, &read, &call->call));
    }
    return code;
}

static const char *name_of(const char *argument)
{
    return strcmp(argument, "-") == 0 ? NULL : argument;
}

int main(int argc, char **argv)
{
    struct columba_options *options = columba_options_create();
    if (columba_options_read_environment(options) != COLUMBA_ERROR_OK) {
        puts(columba_options_error(options));
        columba_options_destroy(options);
        return 0;
    }
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    struct columba_call_as call = COLUMBA_CALL_AS(name_of(argv[1]), name_of(argv[2]));
    for (int i = 3; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], "as") == 0) {
            call.call.as_user = name_of(argv[i + 1]);
        } else if (strcmp(argv[i], "zeroed-as") == 0) {
            call = (struct columba_call_as){.call = {.as_user = argv[i + 1]}};
        } else {
            puts(columba_error_name(run(client, argv[i], argv[i + 1], &call)));
        }
    }
    columba_client_destroy(client);
    return 0;
}
