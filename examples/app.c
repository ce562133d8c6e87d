/*
 * What every application needs: a login, end-to-end encryption and the device store. It shows the
 * direct conversation with another user, after sending a text if one is given.
 *
 *     cc app.c $(pkg-config --cflags --libs columba) -o app
 *     COLUMBA_GATEWAY=https://… APP_JWT=… APP_PASSPHRASE=… ./app ada-data bob "Hello"
 *
 * The JWT names the user. A new folder is a new device, and names itself unless the JWT does. The
 * passphrase encrypts the folder's keys and messages.
 */
#include <columba_gateway.h>
#include <columba_secure.h>
#include <columba_store.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static _Noreturn void fail(const char *step, const char *reason)
{
    fprintf(stderr, "%s: %s\n", step, reason);
    _exit(2); /* the store needs no shutdown */
}

static const char *setting(const char *name)
{
    const char *value = getenv(name);
    if (value == NULL) {
        fail(name, "set this environment variable");
    }
    return value;
}

static struct columba_client *client_open(void)
{
    struct columba_options *options = columba_options_create();
    if (columba_options_set_gateway(options, setting("COLUMBA_GATEWAY")) ||
        columba_options_set_jwt(options, setting("APP_JWT"))) {
        fail("options", columba_options_error(options));
    }
    struct columba_error_info error;
    struct columba_client *client = columba_client_create(options, &error);
    columba_options_destroy(options);
    if (client == NULL) {
        fail("client", error.text);
    }
    return client;
}

static struct columba_store *store_open(struct columba_client *client,
                                        struct columba_secure **out_keys)
{
    struct columba_error_info error;
    const char *passphrase = setting("APP_PASSPHRASE");
    const char *user = columba_client_user(client);
    const struct columba_secure_new key_file = {
        .path = "store.keys", .user = user, .passphrase = passphrase};
    struct columba_secure *keys = columba_secure_open(client, &key_file, &error);
    if (keys == NULL) {
        fail("keys", error.text);
    }
    const struct columba_store_new store_file = {
        .path = "store", .user = user, .passphrase = passphrase, .secure = keys};
    struct columba_store *store = columba_store_open(client, &store_file, &error);
    if (store == NULL) {
        fail("store", error.text);
    }
    *out_keys = keys;
    return store;
}

/* The store encrypts in any case. The setting makes the nodes reject other programs' plain text. */
static void require_encryption(struct columba_client *client, const char *conversation,
                               const char *other)
{
    const struct columba_conversation_new create = {.name = conversation,
                                                    .by = columba_client_user(client),
                                                    .members = &other,
                                                    .member_count = 1,
                                                    .encryption = COLUMBA_ENCRYPTION_ENCRYPTED};
    struct columba_future *created = columba_conversation_create(client, &create, NULL);
    if (columba_future_wait(created) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_future_error(created)->text);
    }
    columba_future_destroy(created);
}

/* Until all is sent that can be, and all is received. An error ends it too: the nodes cannot be
 * reached, or this device must be linked first. */
static void synchronise(struct columba_client *client, struct columba_store *store)
{
    struct columba_store_status status;
    do {
        columba_dispatch(client, -1);
        columba_store_status_get(store, &status);
    } while (status.error.code == COLUMBA_ERROR_OK &&
             (status.state != COLUMBA_STORE_LIVE || status.queued > status.waiting));
    if (status.error.code != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", status.error.text);
    }
}

/* Another user's text must not control the terminal. */
static void print_text(const unsigned char *text)
{
    for (; *text != '\0'; text++) {
        const bool is_c1 = text[0] == 0xc2 && text[1] >= 0x80 && text[1] < 0xa0;
        text += is_c1;
        putchar(is_c1 || *text < ' ' ? ' ' : *text);
    }
}

static void show(struct columba_store *store, const char *conversation)
{
    struct columba_list *list = columba_store_messages(store, conversation, 20);
    columba_list_update(list, NULL);
    for (size_t row = columba_list_count(list); row-- > 0;) {
        const struct columba_stored_message *stored = columba_list_message(list, row);
        const struct columba_message *message = &stored->message;
        printf("%s: ", message->from);
        print_text(message->problem == COLUMBA_ERROR_OK ? message->body : message->problem_text);
        if (stored->state == COLUMBA_MESSAGE_FAILED) {
            printf(" (failed: %s)", stored->failure_text);
        } else if (stored->failure == COLUMBA_ERROR_STALE_MEMBERS) {
            printf(" (waiting: %s)", stored->failure_text);
        } else if (stored->state == COLUMBA_MESSAGE_QUEUED ||
                   stored->state == COLUMBA_MESSAGE_SENDING) {
            printf(" (queued)");
        } else if (!message->is_encrypted) {
            printf(" (not encrypted)");
        }
        putchar('\n');
    }
    columba_list_destroy(list);
}

int main(int argc, char **argv)
{
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    if (argc < 3 || argc > 4) {
        fprintf(stderr, "usage: app FOLDER OTHER_USER [TEXT]\n");
        return 1;
    }
    umask(077);
    if ((mkdir(argv[1], 0700) != 0 && errno != EEXIST) || chdir(argv[1]) != 0) {
        fail(argv[1], strerror(errno));
    }
    struct columba_client *client = client_open();
    if (!columba_direct_name(columba_client_user(client), argv[2], conversation)) {
        fail(argv[2], "give the name of another user");
    }
    struct columba_secure *keys;
    struct columba_store *store = store_open(client, &keys);
    if (argc == 4) {
        require_encryption(client, conversation, argv[2]);
        const struct columba_message_send send = {
            .to_user = argv[2], .body = argv[3], .body_bytes = strlen(argv[3])};
        if (columba_store_send(store, &send, NULL) != COLUMBA_ERROR_OK) {
            fail("send", columba_store_error(store));
        }
    }
    synchronise(client, store);
    show(store, conversation);
    for (const struct columba_secure_notice *notice; (notice = columba_secure_next_notice(keys));) {
        printf("notice about %s: %s\n", notice->user, notice->text);
    }
    columba_store_close(store);
    columba_secure_close(keys);
    columba_client_destroy(client);
    return 0;
}
