#include "client/calls/encrypted_titles.h"

#include "base/assert.h"
#include "proto/file_rows.h"

struct text_guard *call_keys(const struct columba_future *future, const struct slice *user)
{
    list_for_each(link, &future->client->guards)
    {
        struct text_guard *keys = container_of(link, struct text_guard, link);
        if (id_is_zero(&future->delegation.user) &&
            (user == NULL || slice_equal(*user, slice_of_text(keys->user)))) {
            return keys;
        }
    }
    return NULL;
}

struct title_digests call_title_digests(const struct message_conversation *found)
{
    const struct slice given[TITLE_PARTS] = {found->title_digest, found->avatar_digest};
    struct title_digests digests = {0};
    for (size_t i = 0; i < TITLE_PARTS; i++) {
        if (given[i].size == TITLE_DIGEST_BYTES) {
            memcpy(digests.of[i], given[i].data, TITLE_DIGEST_BYTES);
        }
    }
    return digests;
}

static bool part_encrypt(struct columba_future *future, struct text_guard *keys,
                         const struct id *conversation, enum title_part part, struct slice *value)
{
    if (value->size == 0) {
        return true;
    }
    char *digest = future->digests->of[part];
    char *stored = call_allocate(future, value->size + TITLE_SUFFIX_BYTES + 1, 1);
    if (stored == NULL) {
        return false;
    }
    const enum columba_error error = keys->title_keep(keys, conversation, *value, digest);
    if (error != COLUMBA_OK) {
        future_refuse(future, error, "the key file could not save the title or the avatar");
        return false;
    }
    /* Sweeps must see which file the conversation needs. */
    const size_t size =
        part == TITLE_AVATAR && file_declaration_make(*value, stored) ? strlen(stored) : 0;
    memcpy(stored + size, TITLE_DIGEST_MARK, sizeof(TITLE_DIGEST_MARK));
    memcpy(stored + size + strlen(TITLE_DIGEST_MARK), digest, TITLE_DIGEST_BYTES);
    *value = slice_of(stored, size + TITLE_SUFFIX_BYTES);
    return true;
}

bool call_titles_encrypt(struct columba_future *future, struct text_guard *keys,
                         const struct id *conversation, struct slice *title, struct slice *avatar)
{
    future->digests = call_allocate(future, 1, sizeof(*future->digests));
    if (future->digests == NULL) {
        return false;
    }
    *future->digests = (struct title_digests){0};
    return part_encrypt(future, keys, conversation, TITLE_TEXT, title) &&
           part_encrypt(future, keys, conversation, TITLE_AVATAR, avatar);
}

static void sync_cancel(struct columba_future *future)
{
    future->left = NULL;
    columba_future_destroy(future->titles_sync);
}

static void on_synced(struct columba_future *sync, void *user)
{
    struct columba_future *future = user;
    if (sync->client != NULL) {
        future->left = NULL;
        /* The sync's time is renewed while a large group makes progress. */
        future->deadline_ms =
            sync->deadline_ms > future->deadline_ms ? sync->deadline_ms : future->deadline_ms;
        future->titles_synced(future, &sync->error);
    }
    columba_future_destroy(sync);
}

void call_titles_sync(struct columba_future *future, struct text_guard *keys, const char *name,
                      enum title_sync mode,
                      void (*next)(struct columba_future *, const struct columba_error_info *))
{
    const uint64_t now_ms = library_now(future->client);
    const struct columba_call call = {
        .timeout_ms = future->deadline_ms > now_ms ? (uint32_t)(future->deadline_ms - now_ms) : 1};
    COLUMBA_ASSERT(future->left == NULL && future->digests != NULL);
    future->titles_sync = keys->titles_sync(keys, name, future->digests, mode, &call);
    if (future->titles_sync == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    future->left = sync_cancel;
    future->titles_synced = next;
    columba_future_set_callback(future->titles_sync, on_synced, future);
}
