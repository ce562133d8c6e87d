/* Valid C and C++ against the headers of 3381cf42, in ways that a renaming macro would break. */
struct columba_message_send;
struct columba_client;
static int rejected(struct columba_client *client, const struct columba_message_send *send);

#include <columba.h>

typedef struct columba_message_send columba_message_send;
typedef struct columba_conversation_new columba_conversation_new;
typedef struct columba_future *sender(struct columba_client *, const columba_message_send *,
                                      const struct columba_call *);

static int is_invalid(struct columba_future *future)
{
    enum columba_error_code code = columba_future_wait(future);
    columba_future_destroy(future);
    return code == COLUMBA_ERROR_INVALID;
}

static int rejected(struct columba_client *client, const struct columba_message_send *send)
{
    sender *by_pointer = &columba_send;
    const struct columba_call call = {0, COLUMBA_CONSISTENCY_ONE, 1000};
    return is_invalid(by_pointer(client, send, &call)) &&
           is_invalid(columba_send(client, send, &call)) &&
           is_invalid(columba_send(client, NULL, NULL));
}

/* Positions keep their meaning when a struct grows, and the manual announces this warning. */
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"

int main(void)
{
    const columba_message_send nameless = {0, "", "garden", "", 0, 0, NULL, NULL, 0, NULL, NULL};
    const columba_conversation_new unnamed = {0, "", NULL, 0, COLUMBA_KIND_GROUP, 0, NULL};
    struct columba_options *options = columba_options_create();
    struct columba_client *client = columba_client_create(options, NULL);
    int is_good = rejected(client, &nameless) &&
                  is_invalid(columba_conversation_create(client, &unnamed, NULL));
    columba_client_destroy(client);
    columba_options_destroy(options);
    return is_good ? 0 : 1;
}
