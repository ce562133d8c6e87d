/* Opening and closing a device, and its plainest sends. */
#include "client/app/app.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/runtime/host.h"
#include "client/runtime/sequence.h"
#include "client/secure/copy.h"
#include "client/store/internal.h"

#define KNOWN_FLAGS                                                                                \
    ((uint64_t)(COLUMBA_APP_PLAIN_FILES | COLUMBA_APP_ALLOWS_MODERATION | COLUMBA_APP_TRUSTS_PLAIN))

bool app_files_describe(const struct columba_app_new *open, struct app_files *out_files,
                        struct columba_error_info *out_error)
{
    if (snprintf(out_files->store_path, PATH_MAX, "%s/" APP_STORE_NAME, open->folder) >= PATH_MAX ||
        snprintf(out_files->keys_path, PATH_MAX, "%s/" APP_KEYS_NAME, open->folder) >= PATH_MAX) {
        error_fill(out_error, ERR_INVALID, "the folder's path is too long");
        return false;
    }
    out_files->keys = (struct columba_secure_new){
        .path = out_files->keys_path,
        .user = open->user,
        .device = open->device,
        .store_key = open->store_key,
        .passphrase = open->passphrase,
        .allows_moderation = (open->flags & COLUMBA_APP_ALLOWS_MODERATION) != 0,
        .flags = (open->flags & COLUMBA_APP_PLAIN_FILES) != 0 ? COLUMBA_SECURE_PLAIN_FILE : 0};
    out_files->store = (struct columba_store_new){
        .path = out_files->store_path,
        .user = open->user,
        .device = open->device,
        .store_key = open->store_key,
        .passphrase = open->passphrase,
        .flags = (open->flags & COLUMBA_APP_TRUSTS_PLAIN) != 0 ? COLUMBA_STORE_TRUSTS_PLAIN : 0};
    return true;
}

static const char *open_problem(const struct columba_app_new *open)
{
    if (open->folder == nullptr || open->folder[0] == '\0') {
        return "give the folder in which the device keeps its keys and messages";
    }
    if (open->client != nullptr && (open->gateway != nullptr || open->jwt != nullptr)) {
        return "give a client, or a gateway and a JWT, but not both";
    }
    if (open->jwt != nullptr && open->gateway == nullptr) {
        return "a JWT needs the URL of a gateway";
    }
    return (open->flags & ~KNOWN_FLAGS) != 0
               ? "flags has a bit that this version of the library does not know"
               : nullptr;
}

static void token_request(struct columba_client *client, void *user)
{
    struct columba_app *app = user;
    (void)client;
    app->desk.needs_token = true;
}

static bool client_open(struct columba_app *app, const struct columba_app_new *open,
                        struct columba_error_info *out_error)
{
    app->parts.client = open->client;
    if (open->client != nullptr) {
        return true;
    }
    struct columba_options *options = columba_options_create();
    if (options == nullptr) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return false;
    }
    enum columba_error_code code = COLUMBA_ERROR_OK;
    if (open->gateway != nullptr) {
        code = columba_options_set_gateway(options, open->gateway);
    }
    if (code == COLUMBA_ERROR_OK && open->jwt != nullptr) {
        code = columba_options_set_jwt(options, open->jwt);
    }
    if (code == COLUMBA_ERROR_OK) {
        app->parts.client = columba_client_create(options, out_error);
    } else {
        error_fill(out_error, (enum columba_error)code, "%s", columba_options_error(options));
    }
    columba_options_destroy(options);
    app->owns_client = app->parts.client != nullptr;
    if (app->owns_client) {
        columba_client_set_jwt_callback(app->parts.client, token_request, app);
    }
    return app->owns_client;
}

/* A store that has never had keys may get them, under its name. One that has lost them may not. */
static bool keyless_store_adopt(struct columba_client *client, struct app_files *files,
                                const char *folder, char out_name[COLUMBA_NAME_MAX_BYTES + 1],
                                struct columba_error_info *out_error)
{
    struct columba_store *store = columba_store_open(client, &files->store, out_error);
    if (store == nullptr && out_error->code == COLUMBA_ERROR_INVALID) {
        error_fill(out_error, ERR_WRONG_STORE,
                   "%s has a store but no " APP_KEYS_NAME
                   ": restore that file, or open a new folder and link or recover there",
                   folder);
    }
    if (store == nullptr) {
        return false;
    }
    (void)snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%s", store->device);
    files->keys.device = files->store.device = out_name;
    columba_store_close(store);
    return true;
}

static bool files_open(struct columba_app *app, struct columba_app_new *open,
                       struct columba_error_info *out_error)
{
    struct columba_app_parts *parts = &app->parts;
    struct app_files files;
    if (open->user == nullptr && columba_client_user(parts->client)[0] == '\0') {
        error_fill(out_error, ERR_INVALID, "give the user's name, or a JWT that has it");
        return false;
    }
    open->user = open->user != nullptr ? open->user : columba_client_user(parts->client);
    if (!app_files_describe(open, &files, out_error)) {
        return false;
    }
    if (!host_folder_create(open->folder) && errno != EEXIST) {
        error_fill(out_error, ERR_IO, "could not create the folder %s: %s", open->folder,
                   strerror(errno));
        return false;
    }
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    if (access(files.store_path, F_OK) == 0 && access(files.keys_path, F_OK) != 0 &&
        !keyless_store_adopt(parts->client, &files, open->folder, name, out_error)) {
        return false;
    }
    /* Shared, so that a notification extension can read along. */
    parts->keys = files.store.secure = secure_open_shared(parts->client, &files.keys, out_error);
    if (parts->keys != nullptr) {
        parts->store = columba_store_open(parts->client, &files.store, out_error);
    }
    if (parts->store == nullptr) {
        return false;
    }
    parts->user = parts->store->user;
    parts->device = parts->store->device;
    return true;
}

struct columba_app *columba_app_open(const struct columba_app_new *given,
                                     struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != nullptr ? out_error : &ignored;
    struct columba_app_new open;
    const char *problem = arguments_take(given, &open, sizeof(open));
    problem = problem != nullptr ? problem : open_problem(&open);
    if (problem != nullptr) {
        error_fill(error, ERR_INVALID, "%s", problem);
        return nullptr;
    }
    struct columba_app *app = calloc(1, sizeof(*app));
    char *folder = strdup(open.folder);
    if (app == nullptr || folder == nullptr) {
        free(app);
        free(folder);
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return nullptr;
    }
    app->folder = folder;
    list_init(&app->sequences);
    news_begin(app);
    if (!client_open(app, &open, error) || !files_open(app, &open, error)) {
        columba_app_close(app);
        return nullptr;
    }
    return app;
}

/* The store goes first, because one that has lost its keys does not open for another sign-out. */
static void files_erase(const char *folder)
{
    static const char *const names[] = {APP_STORE_NAME, APP_KEYS_NAME};
    static const char *const suffixes[] = {"-wal", "-shm", "", "-lock"};
    char path[PATH_MAX + sizeof("-lock")];
    for (size_t name = 0; name < sizeof(names) / sizeof(names[0]); name++) {
        for (size_t suffix = 0; suffix < sizeof(suffixes) / sizeof(suffixes[0]); suffix++) {
            const int size =
                snprintf(path, sizeof(path), "%s/%s%s", folder, names[name], suffixes[suffix]);
            COLUMBA_ASSERT(size > 0 && (size_t)size < sizeof(path)); /* app_files_describe */
            (void)unlink(path);
        }
    }
}

void columba_app_close(struct columba_app *app)
{
    if (app == nullptr) {
        return;
    }
    sequences_cancel(&app->sequences);
    news_end(app);
    columba_store_close(app->parts.store);
    columba_secure_close(app->parts.keys);
    if (app->owns_client) {
        columba_client_set_jwt_callback(app->parts.client, nullptr, nullptr);
        columba_client_destroy(app->parts.client);
    }
    if (app->is_signed_out) {
        files_erase(app->folder);
    }
    free(app->folder);
    free(app);
}

const struct columba_app_parts *columba_app_parts_get(const struct columba_app *app)
{
    return app == nullptr ? nullptr : &app->parts;
}

static enum columba_error_code text_send(struct columba_app *app, const char *conversation,
                                         const char *user, const char *text)
{
    const struct columba_message_send send = {.to = conversation,
                                              .to_user = user,
                                              .body = text,
                                              .body_bytes = text == nullptr ? 0 : strlen(text)};
    if (app == nullptr) {
        return COLUMBA_ERROR_INVALID;
    }
    const enum columba_error_code code =
        columba_store_send(app->parts.store, text == nullptr ? nullptr : &send, nullptr);
    /* So that a program can wait for SYNCED, OFFLINE or NEEDS_LINK after each send. */
    if (code == COLUMBA_ERROR_OK && app->desk.mode != COLUMBA_NEWS_STOPPED) {
        app->desk.mode = 0;
    }
    return code;
}

enum columba_error_code columba_app_send(struct columba_app *app, const char *conversation,
                                         const char *text)
{
    return text_send(app, conversation, nullptr, text);
}

enum columba_error_code columba_app_send_to(struct columba_app *app, const char *user,
                                            const char *text)
{
    return text_send(app, nullptr, user, text);
}
