/*
 * A small encrypted chat: one device of one user. Each run does one command, and then prints the
 * news until the device is up to date.
 *
 *     cc app.c $(pkg-config --cflags --libs columba) -o app
 *     COLUMBA_GATEWAY=https://… APP_JWT=… APP_PASSPHRASE=… ./app ada-data tell bob "Hello"
 *
 * The JWT names the user. A new folder is a new device. The passphrase encrypts the folder.
 */
#include <columba_app.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char usage[] = "usage: app FOLDER [COMMAND]\n"
                            "  tell USER TEXT    send GROUP TEXT    show CONVERSATION\n"
                            "  group NAME USER   add GROUP USER\n"
                            "  allow-sharing GROUP                  share GROUP USER\n"
                            "  approve CODE      back-up            recover KEY\n"
                            "  remove DEVICE     sign-out\n";

static struct columba_app *app;
static const struct columba_app_parts *parts;

[[noreturn]] static void fail(const char *reason)
{
    fprintf(stderr, "%s\n", reason);
    columba_app_close(app);
    exit(2);
}

static void await(struct columba_future *future)
{
    columba_future_wait(future);
    const struct columba_error_info error = *columba_future_error(future);
    columba_future_destroy(future);
    if (error.code != COLUMBA_ERROR_OK) {
        fail(error.text);
    }
}

static void queued(enum columba_error_code code)
{
    if (code != COLUMBA_ERROR_OK) {
        fail(columba_store_error(parts->store));
    }
}

/* Another user's text must not control the terminal. */
static void print(const char *from, const void *bytes, const char *note)
{
    printf("%s: ", from);
    for (const unsigned char *text = bytes; *text != '\0'; text++) {
        const bool is_c1 = text[0] == 0xc2 && text[1] >= 0x80 && text[1] < 0xa0;
        text += is_c1;
        putchar(is_c1 || *text < ' ' ? ' ' : *text);
    }
    printf("%s\n", note);
}

/* A real application stays in this loop. False: the device cannot work now. */
static bool synchronise(void)
{
    for (const struct columba_news *news; (news = columba_app_next(app, -1)) != NULL;) {
        switch (news->kind) {
        case COLUMBA_NEWS_MESSAGE:
            print(news->from, news->text, "");
            break;
        case COLUMBA_NEWS_NOTICE:
            print(news->from, news->text, " (notice)");
            break;
        case COLUMBA_NEWS_SEND_FAILED:
            print(news->conversation, news->text, " (not sent)");
            break;
        case COLUMBA_NEWS_SYNCED:
            return true;
        case COLUMBA_NEWS_NEEDS_LINK:
            printf("Link this device. On your other one, approve: %s\n", news->text);
            return false;
        case COLUMBA_NEWS_OFFLINE:
        case COLUMBA_NEWS_STOPPED:
            fprintf(stderr, "%s\n", news->text);
            return false;
        default:
            break;
        }
    }
    return false;
}

static const char *note_of(const struct columba_stored_message *stored)
{
    switch (stored->state) {
    case COLUMBA_MESSAGE_FAILED:
        return " (not sent)";
    case COLUMBA_MESSAGE_QUEUED:
    case COLUMBA_MESSAGE_SENDING:
        return " (queued)";
    default:
        return stored->message.is_encrypted ? "" : " (not encrypted)";
    }
}

static void show(const char *conversation)
{
    struct columba_list *list = columba_store_messages(parts->store, conversation, 20);
    if (list == NULL) {
        fail(columba_store_error(parts->store));
    }
    for (columba_list_update(list, NULL); columba_list_is_loading(list);) {
        columba_dispatch(parts->client, -1);
        columba_list_update(list, NULL);
    }
    for (size_t row = columba_list_count(list); row-- > 0;) {
        const struct columba_stored_message *stored = columba_list_message(list, row);
        const struct columba_message *message = &stored->message;
        const bool is_readable = message->problem == COLUMBA_ERROR_OK;
        print(message->from, is_readable ? message->body : message->problem_text, note_of(stored));
        if (stored->failure != COLUMBA_ERROR_OK) {
            print("  because", stored->failure_text, "");
        }
    }
    columba_list_destroy(list);
}

static void back_up(void)
{
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    await(columba_app_back_up(app));
    queued(columba_archive_key(parts->store, key));
    printf("Write down your recovery key: %s\n", key);
}

/* False: the words are no command. */
static bool run(int count, const char *const *words)
{
    const char *command = words[0];
    if (count == 3 && strcmp(command, "tell") == 0) {
        queued(columba_app_send_to(app, words[1], words[2]));
    } else if (count == 3 && strcmp(command, "send") == 0) {
        queued(columba_app_send(app, words[1], words[2]));
    } else if (count == 3 && strcmp(command, "group") == 0) {
        const struct columba_conversation_new group = {
            .name = words[1], .by = parts->user, .members = &words[2], .member_count = 1};
        await(columba_conversation_create(parts->client, &group, NULL));
    } else if (count == 3 && strcmp(command, "add") == 0) {
        const struct columba_members_change change = {
            .conversation = words[1], .members = &words[2], .member_count = 1};
        await(columba_secure_add(parts->keys, &change, NULL));
    } else if (count == 2 && strcmp(command, "allow-sharing") == 0) {
        queued(columba_store_allow_sharing(parts->store, words[1], true, NULL));
    } else if (count == 3 && strcmp(command, "share") == 0) {
        const struct columba_history_share share = {
            .conversation = words[1], .user = words[2], .limit = 500};
        await(columba_store_share_history(parts->store, &share));
    } else if (count == 2 && strcmp(command, "show") == 0) {
        show(words[1]);
    } else if (count == 2 && strcmp(command, "approve") == 0) {
        await(columba_app_approve(app, words[1]));
    } else if (count == 2 && strcmp(command, "recover") == 0) {
        await(columba_app_recover(app, words[1]));
    } else if (count == 2 && strcmp(command, "remove") == 0) {
        await(columba_app_remove(app, words[1]));
    } else if (count == 1 && strcmp(command, "back-up") == 0) {
        back_up();
    } else if (count == 1 && strcmp(command, "sign-out") == 0) {
        await(columba_app_sign_out(app));
    } else {
        return false;
    }
    return true;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        fail(usage);
    }
    struct columba_error_info error;
    app = columba_app_open(&(struct columba_app_new){.folder = argv[1],
                                                     .gateway = getenv("COLUMBA_GATEWAY"),
                                                     .jwt = getenv("APP_JWT"),
                                                     .passphrase = getenv("APP_PASSPHRASE")},
                           &error);
    if (app == NULL) {
        fail(error.text);
    }
    parts = columba_app_parts_get(app);
    const bool is_online = synchronise();
    if (argc > 2 && !run(argc - 2, (const char *const *)argv + 2)) {
        fail(usage);
    }
    struct columba_store_status status;
    columba_store_status_get(parts->store, &status);
    if (is_online && status.queued > status.waiting) {
        synchronise();
    }
    columba_app_close(app);
    return 0;
}
