/*
 * overload send SECONDS   keeps far more 4 KiB messages in flight than a cluster admits, with reads
 *                         of old pages among them, and prints the number of each acknowledged one
 * overload read           prints the number of each message that is stored intact
 *
 * The user ann must be in the conversations load0 to load15.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <columba.h>

enum { BODY_BYTES = 4096, CONVERSATIONS = 16, IN_FLIGHT = 49152, CONNECTIONS = 8, READ_EVERY = 64 };

static struct call {
    struct columba_future *future;
    uint64_t number;
} calls[IN_FLIGHT];

static const char *conversation_of(uint64_t number)
{
    static char name[16];
    (void)snprintf(name, sizeof name, "load%u", (unsigned)(number % CONVERSATIONS));
    return name;
}

static const char *body_of(uint64_t number)
{
    static char body[BODY_BYTES];
    memset(body, 'a' + (int)(number % 26), sizeof body);
    body[snprintf(body, sizeof body, "%" PRIu64, number)] = ' ';
    return body;
}

static struct columba_future *call_start(struct columba_client *client, uint64_t number,
                                         time_t start)
{
    if (number % READ_EVERY == 0) {
        const uint64_t elapsed_ms = 1000 * (uint64_t)(time(NULL) - start) + 1;
        const struct columba_history_read read = {
            .conversation = conversation_of(number / READ_EVERY),
            .at_ms = 1000 * (uint64_t)start + number * 7919 % elapsed_ms};
        return columba_history(client, &read, NULL);
    }
    const struct columba_message_send send = {.from = "ann",
                                              .to = conversation_of(number),
                                              .body = body_of(number),
                                              .body_bytes = BODY_BYTES};
    return columba_send(client, &send, NULL);
}

static void call_finish(struct call *call)
{
    if (columba_future_code(call->future) == COLUMBA_ERROR_OK && call->number % READ_EVERY != 0) {
        printf("%" PRIu64 "\n", call->number);
    }
    columba_future_destroy(call->future);
    call->future = NULL;
}

static void flood(struct columba_client *client, long seconds)
{
    const time_t start = time(NULL);
    uint64_t number = 0;
    for (bool is_busy = true; is_busy; columba_dispatch(client, 10)) {
        const bool sends = time(NULL) < start + seconds;
        is_busy = sends;
        for (struct call *call = calls; call < calls + IN_FLIGHT; call++) {
            if (call->future != NULL && columba_future_is_done(call->future)) {
                call_finish(call);
            }
            if (call->future == NULL && sends) {
                call->number = ++number;
                call->future = call_start(client, number, start);
            }
            is_busy = is_busy || call->future != NULL;
        }
    }
}

static void page_print(const struct columba_history_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        const uint64_t number = strtoull(message->body, NULL, 10);
        if (message->body_bytes == BODY_BYTES &&
            memcmp(message->body, body_of(number), BODY_BYTES) == 0) {
            printf("%" PRIu64 "\n", number);
        }
    }
}

static bool conversation_read(struct columba_client *client, const char *name)
{
    const struct columba_call patient = {.size = sizeof patient, .timeout_ms = 120000};
    struct columba_history_read read = {.conversation = name, .limit = 100};
    struct columba_id next;
    for (bool has_more = true; has_more; read.before = &next) {
        struct columba_future *future = columba_history(client, &read, &patient);
        if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
            (void)fprintf(stderr, "%s: %s\n", name, columba_future_error(future)->text);
            columba_future_destroy(future);
            return false;
        }
        const struct columba_history_page *page = columba_future_history(future);
        page_print(page);
        has_more = page->more;
        next = page->next;
        columba_future_destroy(future);
    }
    return true;
}

int main(int argc, char **argv)
{
    const bool sends = argc == 3 && strcmp(argv[1], "send") == 0;
    struct columba_options *options = columba_options_create();
    columba_options_set_contacts(options, getenv("COLUMBA_CONTACT"));
    columba_options_set_connections_per_node(options, sends ? CONNECTIONS : 1);
    columba_options_set_requests_max(options, 2 * IN_FLIGHT);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    bool is_good = client != NULL;
    if (is_good && sends) {
        flood(client, strtol(argv[2], NULL, 10));
    }
    for (unsigned i = 0; is_good && !sends && i < CONVERSATIONS; i++) {
        is_good = conversation_read(client, conversation_of(i));
    }
    columba_client_destroy(client);
    return is_good ? 0 : 2;
}
