/*
 * The native devices of bench/browser: columba-bench-device URL JWT PATH MODE COUNT
 *
 *   encrypted   sends COUNT messages to the conversation "secret"
 *   plain       sends COUNT messages to "plain-0", "plain-1" …
 *   long        the same, to the conversation "long", for bench/scrolling
 *   read        catches up, prints the milliseconds, and checks that COUNT messages are readable
 */
#include <columba_gateway.h>
#include <columba_secure.h>
#include <columba_store.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define CONVERSATIONS 100u
#define IN_FLIGHT 128u

static const uint8_t store_key[COLUMBA_KEY_BYTES] = {1};

static void require(bool is_met, const char *problem)
{
    if (!is_met) {
        fprintf(stderr, "columba-bench-device: %s\n", problem);
        exit(2);
    }
}

static double now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static struct columba_secure *keys_open(struct columba_client *client, const char *path)
{
    char keys_path[4096];
    snprintf(keys_path, sizeof(keys_path), "%s.keys", path);
    const struct columba_secure_new open = {.path = keys_path,
                                            .user = columba_client_user(client),
                                            .device = columba_client_device(client),
                                            .store_key = store_key};
    struct columba_error_info error;
    struct columba_secure *secure = columba_secure_open(client, &open, &error);
    require(secure != NULL, error.text);
    return secure;
}

/* `to` NULL: to each plain conversation in turn. */
static struct columba_future *message_send(struct columba_client *client,
                                           struct columba_secure *secure, const char *to,
                                           size_t number)
{
    char plain[32];
    char text[128];
    snprintf(plain, sizeof(plain), "plain-%zu", number % CONVERSATIONS);
    snprintf(text, sizeof(text), "Shall we meet at the garden gate at noon? I have ticket %zu.",
             number);
    const struct columba_message_send send = {.from = columba_client_user(client),
                                              .to = to != NULL ? to : plain,
                                              .body = text,
                                              .body_bytes = strlen(text)};
    return secure != NULL ? columba_secure_send(secure, &send, NULL)
                          : columba_send(client, &send, NULL);
}

static void messages_send(struct columba_client *client, struct columba_secure *secure,
                          const char *to, size_t count)
{
    struct columba_future *futures[IN_FLIGHT] = {NULL};
    const size_t window = secure != NULL ? 1 : IN_FLIGHT; /* a device encrypts one at a time */
    for (size_t i = 0; i < count + window; i++) {
        struct columba_future **slot = &futures[i % window];
        if (*slot != NULL) {
            const bool is_sent = columba_future_wait(*slot) == COLUMBA_ERROR_OK;
            require(is_sent, columba_future_error(*slot)->text);
            columba_future_destroy(*slot);
        }
        *slot = i < count ? message_send(client, secure, to, i) : NULL;
    }
}

static size_t readable_count(struct columba_store *store)
{
    struct columba_list *list = columba_store_messages(store, "secret", COLUMBA_LIST_MAX_ROWS);
    columba_list_update(list, NULL);
    size_t count = 0;
    for (size_t i = 0; i < columba_list_count(list); i++) {
        const struct columba_message *message = &columba_list_message(list, i)->message;
        count += message->is_encrypted && message->problem == COLUMBA_ERROR_OK;
    }
    columba_list_destroy(list);
    return count;
}

static void catch_up(struct columba_client *client, const char *path, size_t count)
{
    const double start_ms = now_ms();
    const struct columba_store_new open = {.path = path,
                                           .user = columba_client_user(client),
                                           .device = columba_client_device(client),
                                           .secure = keys_open(client, path),
                                           .store_key = store_key};
    struct columba_store_status status = {.state = COLUMBA_STORE_OFFLINE};
    struct columba_store *store = columba_store_open(client, &open, &status.error);
    require(store != NULL, status.error.text);
    while (status.state != COLUMBA_STORE_LIVE) {
        columba_dispatch(client, -1);
        columba_store_status_get(store, &status);
        require(status.error.code == COLUMBA_ERROR_OK, status.error.text);
    }
    printf("%.0f\n", now_ms() - start_ms);
    require(readable_count(store) == count, "messages are missing or unreadable");
    columba_store_close(store);
    columba_secure_close(open.secure);
}

int main(int argc, char **argv)
{
    require(argc == 6, "run bench/browser instead");
    const char *path = argv[3];
    const char *mode = argv[4];
    const size_t count = strtoul(argv[5], NULL, 10);
    struct columba_options *options = columba_options_create();
    require(columba_options_set_gateway(options, argv[1]) == COLUMBA_ERROR_OK, "invalid URL");
    require(columba_options_set_jwt(options, argv[2]) == COLUMBA_ERROR_OK, "invalid JWT");
    struct columba_error_info error;
    struct columba_client *client = columba_client_create(options, &error);
    require(client != NULL, error.text);
    if (strcmp(mode, "read") == 0) {
        catch_up(client, path, count);
    } else if (strcmp(mode, "encrypted") == 0) {
        struct columba_secure *secure = keys_open(client, path);
        messages_send(client, secure, "secret", count);
        columba_secure_close(secure);
    } else {
        messages_send(client, NULL, strcmp(mode, "long") == 0 ? "long" : NULL, count);
    }
    columba_client_destroy(client);
    columba_options_destroy(options);
    return 0;
}
