#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "client/runtime/login.h"
#include "base/name.h"
#include "client/runtime/device_name.h"
#include "client/runtime/file_lock.h"
#include "client/runtime/path.h"
#include "client/runtime/sequence.h"
#include "client/secure/device_lists/standing.h"
#include "client/store/chat/chat.h"
#include "client/store/chat/reconcile.h"
#include "client/store/resend/backfill.h"
#include "client/store/resend/resender.h"
#include "client/store/resend/sharing.h"
#include "client/database/beside.h"
#include "client/store/follower.h"
#include "client/store/internal.h"
#include "client/store/peek.h"
#include "client/store/queue/waiting.h"
#include "client/store/schema.h"

/* ---- the file ---- */

static bool name_check(const char *what, const char *name, struct columba_error_info *out_error)
{
    size_t size = name == NULL ? 0 : strnlen(name, COLUMBA_NAME_MAX_BYTES + 1);
    const char *problem =
        size > COLUMBA_NAME_MAX_BYTES ? "is too long" : name_problem(slice_of(name, size));
    if (problem != NULL) {
        error_fill(out_error, ERR_INVALID, "the name of the %s %s", what, problem);
    }
    return problem == NULL;
}

static enum columba_error error_of_errno(void)
{
    return error_is_full_disk(errno) ? ERR_DISK_FULL : errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
}

static bool file_make(const struct columba_store *store, struct columba_error_info *out_error)
{
    if (!database_file_ready(store->path, !store->is_read_only && !store->held.is_released)) {
        error_fill(out_error, error_of_errno(), "%s: %s", store->path, strerror(errno));
        return false;
    }
    return true;
}

/* A file of its own, for SQLite locks the other one in ways that end with any descriptor of it. */
static bool file_lock(struct columba_store *store, struct columba_error_info *out_error)
{
    if (store->is_read_only) {
        return true;
    }
    store->lock = database_lock_open(store->path, &store->has_made_lock);
    bool is_locked = store->lock >= 0 && flock(store->lock, LOCK_EX | LOCK_NB) == 0;
    if (!is_locked && store->lock >= 0 && errno == EWOULDBLOCK) {
        error_fill(out_error, ERR_IN_USE,
                   "%s: another process has this store open; stop it, or open the store read-only",
                   store->path);
    } else if (!is_locked) {
        error_fill(out_error, error_of_errno(), "%s-lock: %s", store->path, strerror(errno));
    }
    return is_locked;
}

/* `secret` is NULL for a released file, whose key is known. `out_seed` may be NULL. */
static bool database_ready(struct columba_store *store, const struct file_secret *secret,
                           uint8_t *out_seed, struct columba_error_info *out_error)
{
    struct schema_owner owner = {.user = store->user,
                                 .device = store->device,
                                 .is_searchable = store->is_searchable,
                                 .is_secure = store->secure != NULL};
    const bool is_open =
        secret == NULL ? database_reopen(&store->database, store->is_read_only)
                       : database_open(&store->database, store->path, store->is_read_only, secret);
    const bool is_copy =
        is_open && store->is_read_only && migration_copy(&store->database, &schema_format);
    if (store->database.error == COLUMBA_OK) {
        const bool writes = is_copy || !store->is_read_only;
        database_begin(&store->database, writes ? DATABASE_MAKE_SURE : DATABASE_READ);
        if (store->adopts_name) {
            schema_adopt_name(&store->database, &store->device);
            owner.device = store->device;
        }
        if (schema_open(&store->database, store->is_read_only, &owner) && !store->is_read_only) {
            database_bind(&store->database, library_cluster_key(store->client));
            if (out_seed != NULL) {
                schema_seed(&store->database, out_seed);
            }
        }
        store->is_secure = owner.is_secure;
        store->is_searchable = owner.is_searchable;
        if (writes) {
            posts_index(store);
            threads_index(store);
            posts_classify(store);
        }
        database_end(&store->database);
    }
    if (store->database.error != COLUMBA_OK) {
        database_leave_untouched(&store->database, store->has_made_lock);
        error_fill(out_error, store->database.error, "%s", store->database.text);
        return false;
    }
    return true;
}

static void store_ring(struct alarm *alarm)
{
    struct columba_store *store = container_of(alarm, struct columba_store, bell);
    if (store->callback != NULL) {
        store->callback(store, store->callback_user);
    }
}

static struct columba_store *store_make(struct columba_client *client,
                                        const struct columba_store_new *open)
{
    struct columba_store *store = calloc(1, sizeof(*store));
    if (store == NULL) {
        return NULL;
    }
    store->client = client;
    store->secure = open->is_read_only ? NULL : open->secure;
    store->borrower = open->is_read_only ? open->secure : NULL;
    store->leaves_plain = open->leaves_plain;
    store->trusts_plain = (open->flags & COLUMBA_STORE_TRUSTS_PLAIN) != 0;
    store->lock = -1;
    store->is_searchable = !open->is_unsearchable;
    store->is_read_only = open->is_read_only;
    store->path = path_copy(open->path);
    store->user = strdup(open->user);
    store->adopts_name = open->device == NULL && !open->is_read_only;
    store->device = store->adopts_name ? device_name_create()
                                       : strdup(open->device != NULL ? open->device : "");
    store->user_id = id_of_name(ID_USER, slice_of_text(open->user));
    store->changes = 1;
    arena_init(&store->scratch, memory_system(), STORE_ARENA_MAX_BYTES);
    arena_init(&store->opening, memory_system(), STORE_ARENA_MAX_BYTES);
    list_init(&store->retries);
    list_init(&store->lists);
    list_init(&store->races);
    alarm_init(&store->bell, store_ring);
    typing_begin(store);
    store->archive = archive_create(store);
    return store;
}

static void store_free(struct columba_store *store)
{
    archive_destroy(store->archive);
    memberships_clear(store);
    if (library_is_own(store->client)) { /* else it is the parent's */
        database_close(&store->database);
    }
    if (store->lock >= 0) {
        file_lock_close(store->lock, library_is_own(store->client));
    }
    arena_clear(&store->scratch);
    arena_clear(&store->opening);
    free(store->path);
    free(store->user);
    free(store->device);
    free(store);
}

/* ---- suspend and resume ---- */

static void work_begin(struct columba_store *store)
{
    encryption_begin(store);
    if (!store->is_read_only) {
        secure_watch_standing(store->secure, &store->bell);
        store->text_policy.archive_offer = archive_offer;
        store->text_policy.archive_offer_accept = archive_offer_accept;
        store->text_policy.catch_up = follower_confirm;
        archive_begin(store->archive);
        scrub_begin(&store->scrub, store->client, &store->database);
        trim_begin(store);
        titles_begin(store);
        inbox_begin(store);
        follower_begin(store);
        senders_begin(store);
        markers_begin(store);
        choices_begin(store);
        blocked_begin(store);
        undecided_begin(store);
        reconcile_begin(store);
        resender_begin(store);
        backfill_begin(store);
        recipient_begin(store);
        list_init(&store->shares);
    }
}

static void work_end(struct columba_store *store)
{
    if (!store->is_read_only) {
        sequences_cancel(&store->shares);
        secure_watch_standing(store->secure, NULL);
        follower_end(store);
        inbox_end(store);
        senders_end(store);
        markers_end(store);
        choices_end(store);
        blocked_end(store);
        undecided_end(store);
        reconcile_end(store);
        resender_end(store);
        backfill_end(store);
        recipient_end(store);
        titles_end(store);
        scrub_end(&store->scrub);
        trim_end(store);
        archive_end(store->archive);
    }
    encryption_end(store);
}

/* Another process may change all that the parts have read from the file. */
static void work_forget(struct columba_store *store)
{
    while (!list_is_empty(&store->retries)) {
        list_remove(store->retries.next);
    }
    lists_stop(store);
    store->follower = (struct follower){0};
    memset(store->senders, 0, sizeof(store->senders));
    store->uploader = (struct uploader){0};
    store->markers = (struct markers){0};
    store->choices = (struct choices){0};
    store->blocked = (struct blocked){0};
    store->undecided = (struct undecided){0};
    store->reconcile = (struct reconcile){0};
    store->titles = (struct titles){0};
    store->inbox = (struct inbox){0};
}

static void file_release(struct columba_store *store)
{
    database_release(&store->database);
    if (store->lock >= 0) {
        file_lock_close(store->lock, true);
        store->lock = -1;
    }
}

static void store_release(struct held_file *held)
{
    struct columba_store *store = container_of(held, struct columba_store, held);
    work_end(store);
    work_forget(store);
    file_release(store);
}

static bool store_bind(struct held_file *held, struct slice cluster,
                       struct columba_error_info *out_error)
{
    struct columba_store *store = container_of(held, struct columba_store, held);
    return store->is_read_only || database_bind_now(&store->database, cluster, out_error);
}

static bool store_take(struct held_file *held, struct columba_error_info *out_error)
{
    struct columba_store *store = container_of(held, struct columba_store, held);
    if (!file_make(store, out_error) || !file_lock(store, out_error) ||
        !database_ready(store, NULL, NULL, out_error)) {
        file_release(store);
        return false;
    }
    store->is_stopped = false;
    store->trouble = (struct columba_error_info){.code = COLUMBA_ERROR_OK};
    work_begin(store);
    store_changed(store);
    return true;
}

/* ---- open and close ---- */

#define KNOWN_FLAGS                                                                                \
    ((uint64_t)(COLUMBA_STORE_TRUSTS_PLAIN | COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE))

/* With keys, their file has answered both questions. */
static bool creation_check(const struct columba_store_new *open,
                           struct columba_error_info *out_error)
{
    if (open->is_read_only || open->secure != NULL || !database_file_is_new(open->path)) {
        return true;
    }
    if ((open->flags & COLUMBA_STORE_WITHOUT_KEYS) == 0) {
        error_fill(out_error, ERR_INVALID,
                   "a new store needs the device's keys as `secure`; to send what the nodes can "
                   "read, set the flag COLUMBA_STORE_WITHOUT_KEYS");
        return false;
    }
    if (open->store_key == NULL && open->passphrase == NULL &&
        (open->flags & COLUMBA_STORE_PLAIN_FILE) == 0) {
        error_fill(out_error, ERR_INVALID, FILE_SECRET_MISSING_TEXT);
        return false;
    }
    return true;
}

static bool arguments_check(const struct columba_client *client,
                            const struct columba_store_new *open,
                            struct columba_error_info *out_error)
{
    if (held_files_are_released(client)) {
        error_fill(out_error, ERR_IN_USE, RELEASED_TEXT);
        return false;
    }
    if (open->path == NULL || open->path[0] == '\0') {
        error_fill(out_error, ERR_INVALID, "a store needs a path, a user and a device");
        return false;
    }
    if (open->secure != NULL && !secure_is_of(open->secure, client, open->user, open->device)) {
        error_fill(out_error, ERR_INVALID, "the keys belong to another user or device");
        return false;
    }
    if (open->secure != NULL && secure_is_sealed(open->secure) && open->store_key == NULL &&
        open->passphrase == NULL) {
        error_fill(
            out_error, ERR_INVALID,
            "the device's key file is encrypted: give its store a store key or a passphrase too");
        return false;
    }
    return name_check("user", open->user, out_error) &&
           (open->device == NULL || name_check("device", open->device, out_error)) &&
           creation_check(open, out_error);
}

struct columba_store *columba_store_open(struct columba_client *client,
                                         const struct columba_store_new *given,
                                         struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct columba_store_new open;
    const char *refusal = library_refusal(client);
    refusal = refusal != NULL ? refusal : arguments_take(given, &open, sizeof(open));
    if (refusal == NULL && (open.flags & ~KNOWN_FLAGS) != 0) {
        refusal = "flags has a bit that this version of the library does not know";
    }
    if (refusal != NULL) {
        error_fill(error, ERR_INVALID, "%s", refusal);
        return NULL;
    }
    if (open.device == NULL && !open.is_read_only) {
        open.device =
            open.secure != NULL ? secure_device_name(open.secure) : device_name_of(client, NULL);
    }
    if (!arguments_check(client, &open, error) ||
        !login_check_owner(client->login, open.user, open.device, error)) {
        return NULL;
    }
    struct columba_store *store = store_make(client, &open);
    uint8_t seed[SCHEMA_SEED_BYTES] = {0};
    if (store == NULL || store->path == NULL || store->user == NULL || store->device == NULL ||
        store->archive == NULL) {
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (file_make(store, error) && file_lock(store, error) &&
               database_ready(store, &(struct file_secret){open.store_key, open.passphrase},
                              client->login != NULL ? seed : NULL, error)) {
        error_fill(error, COLUMBA_OK, "%s", "");
        client->dependents++;
        if (!open.is_read_only) { /* a reader sends nothing, and need not name a device */
            login_set_owner(client->login, open.user, store->device, LOGIN_STORE,
                            slice_of(seed, sizeof(seed)));
        }
        sodium_memzero(seed, sizeof(seed));
        secure_retain(open.secure);
        store->held =
            (struct held_file){.release = store_release, .take = store_take, .bind = store_bind};
        list_append(&client->held_files, &store->held.link);
        trim_init(store, &open);
        work_begin(store);
        return store;
    }
    if (store != NULL) {
        store_free(store);
    }
    return NULL;
}

void columba_store_close(struct columba_store *store)
{
    if (store == NULL) {
        return;
    }
    store->is_closed = true;
    store->callback = NULL;
    if (!list_is_empty(&store->lists)) {
        return;
    }
    struct columba_client *client = store->client;
    struct columba_secure *secure = store->is_read_only ? store->borrower : store->secure;
    if (!store->held.is_released) {
        work_end(store);
    }
    list_remove(&store->held.link);
    alarm_clear(&store->bell);
    alarm_clear(&store->typing.alarm);
    store_free(store);
    columba_secure_close(secure);
    library_release(client);
}

struct columba_store *store_peek_open(struct columba_client *client,
                                      const struct columba_store_new *open,
                                      struct columba_error_info *out_error)
{
    struct columba_store *store = store_make(client, open);
    const struct file_secret secret = {open->store_key, open->passphrase};
    if (store == NULL || store->path == NULL || store->user == NULL || store->device == NULL ||
        store->archive == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else if (!database_open_beside(&store->database, store->path, &secret)) {
        error_fill(out_error, store->database.error, "%s", store->database.text);
    } else {
        store->is_read_only = true;
        database_release(&store->database);
        return store;
    }
    store_peek_close(store);
    return NULL;
}

void store_peek_close(struct columba_store *store)
{
    if (store != NULL) {
        store_free(store);
    }
}

/* ---- status ---- */

static enum columba_store_state state_of(const struct columba_store *store)
{
    if (store->is_stopped) {
        return COLUMBA_STORE_STOPPED;
    }
    if (store->follower.session == NULL) {
        return COLUMBA_STORE_OFFLINE;
    }
    const enum standing standing = secure_standing(store->secure);
    if (standing == STANDING_NAME_TAKEN) {
        return COLUMBA_STORE_NEEDS_LINK; /* it may not catch up */
    }
    if (!store->follower.is_complete) {
        return COLUMBA_STORE_CATCHING_UP;
    }
    return standing == STANDING_UNLINKED ? COLUMBA_STORE_NEEDS_LINK : COLUMBA_STORE_LIVE;
}

static uint32_t messages_count(struct columba_store *store, const char *sql)
{
    sqlite3_stmt *count = database_ask(&store->database, sql, NO_VALUES);
    uint32_t number = database_row(&store->database, count) ? (uint32_t)column_number(count, 0) : 0;
    database_enough(count);
    return number;
}

void columba_store_status_get(struct columba_store *store, struct columba_store_status *out_status)
{
    if (store == NULL || out_status == NULL || !library_is_own(store->client)) {
        return;
    }
    database_begin(&store->database, DATABASE_READ);
    *out_status = (struct columba_store_status){
        .state = state_of(store),
        .queued =
            messages_count(store, "SELECT (SELECT count(*) FROM message WHERE state IN (1, 2))"
                                  " + (SELECT count(*) FROM conversation"
                                  " WHERE clear_work > 0 AND clear_work & 1)"
                                  " + (SELECT count(*) FROM change WHERE state IN (1, 2))"),
        .failed = messages_count(store, "SELECT (SELECT count(*) FROM message WHERE state = 6)"
                                        " + (SELECT count(*) FROM change WHERE state = 6)"),
        .error = store->trouble,
        .waiting = waiting_count(store)};
    if (database_end(&store->database) == ERR_CORRUPT) {
        out_status->state = COLUMBA_STORE_STOPPED;
        error_fill(&out_status->error, ERR_CORRUPT, "%s", store->database.text);
    } else if (store->held.is_released) {
        error_fill(&out_status->error, ERR_IN_USE, RELEASED_TEXT);
    } else if (out_status->state == COLUMBA_STORE_NEEDS_LINK &&
               out_status->error.code == COLUMBA_ERROR_OK) {
        const bool is_taken = secure_standing(store->secure) == STANDING_NAME_TAKEN;
        error_fill(&out_status->error, ERR_NOT_ALLOWED, "%s",
                   is_taken ? NAME_TAKEN_TEXT : NOT_LISTED_TEXT);
    }
}

const char *columba_store_error(const struct columba_store *store)
{
    return store != NULL ? store->error : "the store is NULL";
}

const char *columba_store_device(const struct columba_store *store)
{
    return store != NULL ? store->device : "";
}

void columba_store_set_callback(struct columba_store *store, columba_store_callback callback,
                                void *user)
{
    if (store != NULL) {
        store->callback = callback;
        store->callback_user = user;
    }
}
