/*
 * What every application needs: sign-up, end-to-end encryption and the device store. It shows the
 * direct conversation with another user, after sending a text if one is given.
 *
 *     cc app.c $(pkg-config --cflags --libs columba) -o app
 *     APP_TOKEN=… ./app ada-data ada bob "Hello"      (only the first run needs the token)
 *
 * APP_PASSPHRASE, if set, encrypts the keys and messages in the folder.
 */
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

/* Logs in with the token or, for NULL, with the saved identity. */
static struct columba_client *client_open(const char *token)
{
    struct columba_options *options = columba_options_create();
    const char *contacts = getenv("COLUMBA_CONTACT");
    if (columba_options_set_contacts(options, contacts != NULL ? contacts : "127.0.0.1") ||
        (token != NULL ? columba_options_set_identity(options, token)
                       : columba_options_set_identity_file(options, "identity"))) {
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

/* Exchanges a one-time token from the application's server for this device's identity. */
static void sign_up(const char *user, const char *token)
{
    if (token == NULL) {
        fail("sign-up", "set APP_TOKEN to a token from 'columba token'");
    }
    struct columba_client *client = client_open(token);
    struct columba_future *used = columba_token_use(client, user, NULL);
    if (columba_future_wait(used) != COLUMBA_ERROR_OK) {
        fail("sign-up", columba_future_error(used)->text);
    }
    FILE *file = fopen("identity.new", "w");
    if (file == NULL || fputs(columba_future_identity(used), file) < 0 || fflush(file) != 0 ||
        fsync(fileno(file)) != 0 || fclose(file) != 0 || rename("identity.new", "identity") != 0) {
        fail("saving the identity", strerror(errno));
    }
    columba_future_destroy(used);
    columba_client_destroy(client);
}

static struct columba_store *store_open(struct columba_client *client, const char *user,
                                        struct columba_secure **out_keys)
{
    struct columba_error_info error;
    const char *passphrase = getenv("APP_PASSPHRASE");
    const struct columba_secure_new key_file = {
        .path = "store.keys", .user = user, .device = "app", .passphrase = passphrase};
    struct columba_secure *keys = columba_secure_open(client, &key_file, &error);
    if (keys == NULL) { /* without keys, the store would send unencrypted */
        fail("keys", error.text);
    }
    const struct columba_store_new store_file = {
        .path = "store", .user = user, .device = "app", .passphrase = passphrase, .secure = keys};
    struct columba_store *store = columba_store_open(client, &store_file, &error);
    if (store == NULL) {
        fail("store", error.text);
    }
    *out_keys = keys;
    return store;
}

/* Until everything is sent and received, or the nodes cannot be reached. */
static void synchronise(struct columba_client *client, struct columba_store *store)
{
    struct columba_store_status status;
    do {
        columba_dispatch(client, -1);
        columba_store_status_get(store, &status);
    } while (status.error.code == COLUMBA_ERROR_OK &&
             (status.state != COLUMBA_STORE_LIVE || status.queued > 0));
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
    if (argc < 4 || argc > 5 || !columba_direct_name(argv[2], argv[3], conversation)) {
        fprintf(stderr, "usage: app FOLDER USER OTHER_USER [TEXT]\n");
        return 1;
    }
    umask(077);
    if ((mkdir(argv[1], 0700) != 0 && errno != EEXIST) || chdir(argv[1]) != 0) {
        fail(argv[1], strerror(errno));
    }
    if (access("identity", F_OK) != 0) {
        sign_up(argv[2], getenv("APP_TOKEN"));
    }
    struct columba_client *client = client_open(NULL);
    struct columba_secure *keys;
    struct columba_store *store = store_open(client, argv[2], &keys);
    if (argc == 5) {
        const struct columba_message_send send = {
            .to_user = argv[3], .body = argv[4], .body_bytes = strlen(argv[4])};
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
