/*
 * One side of an encrypted chat, through the public interface alone. `check` runs it on two systems
 * at once, each in a folder of its own.
 *
 *     platform_chat ADDRESS USER                     registers the device
 *     platform_chat ADDRESS USER PEER CONVERSATION   sends the file "photo", and saves the peer's
 *
 * ADDRESS is a contact, with the file "identity", or a URL, with the files "jwt" and "ca.pem".
 */
#include <columba_gateway.h>
#include <columba_secure.h>
#include <columba_store.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define PATIENCE_S 120
#define STORE_PATH "störe 鳩"
#define GREETING "Grüße aus 東京"

static struct columba_error_info error;
static struct columba_client *client;
static struct columba_endpoint endpoint;

#define REQUIRE(condition) require(condition, #condition)

static void require(bool holds, const char *what)
{
    if (!holds) {
        fprintf(stderr, "platform_chat: %s: %s\n", what, error.text);
        exit(1);
    }
}

static enum columba_error_code finish(struct columba_future *future)
{
    columba_future_wait(future);
    error = *columba_future_error(future);
    columba_future_destroy(future);
    return error.code;
}

static void client_open(const char *address)
{
    static char files[200];
    struct columba_options *options = columba_options_create();
    columba_options_set_timeout_ms(options, 30000);
    if (strstr(address, "://") == NULL) {
        columba_options_set_contacts(options, address);
        columba_options_set_identity_file(options, "identity");
    } else {
        columba_options_set_gateway(options, address);
        columba_options_set_jwt_file(options, "jwt");
        columba_options_set_ca_file(options, "ca.pem");
        snprintf(files, sizeof(files), "%s/files", address);
        endpoint = (struct columba_endpoint){.url = files, .ca_file = "ca.pem"};
    }
    require(columba_options_error(options)[0] == '\0', columba_options_error(options));
    client = columba_client_create(options, &error);
    columba_options_destroy(options);
    REQUIRE(client != NULL);
}

static void say(struct columba_store *store, const char *to, const char *text, const char *url)
{
    const struct columba_message_send send = {
        .to = to, .body = text, .body_bytes = strlen(text), .media_url = url};
    REQUIRE(columba_store_send(store, &send, NULL) == COLUMBA_ERROR_OK);
}

/* Until the message has come, and our own have left. */
static const struct columba_message *await(struct columba_store *store, struct columba_list *list,
                                           const char *from, const char *text)
{
    for (const time_t begun = time(NULL);; columba_dispatch(client, 1000)) {
        struct columba_store_status status;
        columba_store_status_get(store, &status);
        error = status.error;
        require(time(NULL) < begun + PATIENCE_S && status.failed == 0, text);
        columba_list_update(list, NULL);
        for (size_t row = 0; status.queued == 0 && row < columba_list_count(list); row++) {
            const struct columba_message *message = &columba_list_message(list, row)->message;
            if (strcmp(message->from, from) == 0 && strcmp(message->body, text) == 0) {
                REQUIRE(message->is_encrypted);
                return message;
            }
        }
    }
}

static void chat(const struct columba_store_new *open, const char *peer, const char *conversation)
{
    struct columba_store *store = columba_store_open(client, open, &error);
    REQUIRE(store != NULL);
    REQUIRE(columba_store_open(client, open, &error) == NULL && error.code == COLUMBA_ERROR_IN_USE);
    struct columba_list *list = columba_store_messages(store, conversation, 0);

    const struct columba_secure_upload upload = {
        .path = "photo", .name = "鳩.jpg", .endpoint = endpoint};
    struct columba_future *attached = columba_secure_attach(open->secure, &upload, NULL);
    if (columba_future_wait(attached) == COLUMBA_ERROR_OK) {
        say(store, conversation, GREETING, columba_future_secure_file(attached)->url);
    }
    REQUIRE(finish(attached) == COLUMBA_ERROR_OK);
    const struct columba_secure_download download = {
        .url = await(store, list, peer, GREETING)->media_url, .endpoint = endpoint};
    REQUIRE(finish(columba_secure_save(open->secure, &download, NULL)) == COLUMBA_ERROR_OK);

    say(store, conversation, "queued before suspending", NULL);
    columba_client_suspend(client);
    REQUIRE(columba_client_resume(client, &error) == COLUMBA_ERROR_OK);
    await(store, list, peer, "queued before suspending");
    columba_list_destroy(list);
    columba_store_close(store);
}

static void search_under_a_new_key(struct columba_store_new open)
{
    const struct columba_file_reseal reseal = {
        .path = open.path, .store_key = open.store_key, .new_passphrase = "correct horse"};
    REQUIRE(columba_reseal(&reseal, &error) == COLUMBA_ERROR_OK);
    open.store_key = NULL;
    open.passphrase = reseal.new_passphrase;
    struct columba_store *store = columba_store_open(client, &open, &error);
    struct columba_list *found = columba_store_search(store, "GRUSSE", NULL, 0);
    columba_list_update(found, NULL);
    REQUIRE(columba_list_count(found) == 2);
    columba_list_destroy(found);
    columba_store_close(store);
}

int main(int argc, char **argv)
{
    static const uint8_t key[32] = {1};
    require(argc == 3 || argc == 5, "usage: ADDRESS USER [PEER CONVERSATION]");
    client_open(argv[1]);
    const struct columba_secure_new keys = {
        .path = "keys", .user = argv[2], .device = "desk", .store_key = key};
    struct columba_secure *secure = columba_secure_open(client, &keys, &error);
    REQUIRE(secure != NULL);
    REQUIRE(finish(columba_secure_person(secure, NULL, NULL)) == COLUMBA_ERROR_OK);
    if (argc == 5) {
        const struct columba_store_new open = {.path = STORE_PATH,
                                               .user = argv[2],
                                               .device = "desk",
                                               .secure = secure,
                                               .store_key = key};
        chat(&open, argv[3], argv[4]);
        search_under_a_new_key(open);
    } else {
        struct columba_session *session = columba_secure_session(secure);
        REQUIRE(finish(columba_session_next(session, NULL)) == COLUMBA_ERROR_OK);
        REQUIRE(finish(columba_session_close(session, NULL)) == COLUMBA_ERROR_OK);
    }
    columba_secure_close(secure);
    columba_client_destroy(client);
    return 0;
}
