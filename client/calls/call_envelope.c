/* What a message says beside its text: from the caller into a content, and back. */
#include <string.h>

#include "base/sort.h"
#include "client/runtime/library.h"

_Static_assert(COLUMBA_MENTIONS_MAX == CONTENT_MENTIONS_MAX, "as documented");
_Static_assert(COLUMBA_MEDIA_HASH_BYTES == CONTENT_MEDIA_HASH_BYTES, "as documented");
_Static_assert(COLUMBA_LIFETIME_MAX_S == CONTENT_LIFETIME_MAX_S, "as documented");
_Static_assert(sizeof(struct columba_id) == ID_BYTES, "ids are copied as they are");

const struct columba_envelope call_no_envelope;

static bool reply_check(struct columba_future *future, const struct columba_envelope *envelope,
                        enum seal_use use)
{
    struct id reply_to = id_in(&envelope->reply_to);
    if (use == SEAL_USE_EDIT && (!id_is_zero(&reply_to) || envelope->lifetime_s > 0)) {
        future_refuse(future, ERR_INVALID, "an edit cannot change a message's reply target or TTL");
        return false;
    }
    if (!id_is_zero(&reply_to) && !message_id_is_valid(&reply_to)) {
        future_refuse(future, ERR_INVALID,
                      "the id of the message replied to is not a version 7 UUID");
        return false;
    }
    return true;
}

bool call_envelope_check(struct columba_future *future, const struct columba_envelope *envelope,
                         const char *media_url, enum seal_use use)
{
    if (envelope == NULL) {
        return true;
    }
    bool has_url = media_url != NULL && media_url[0] != '\0';
    if (envelope->mention_count > COLUMBA_MENTIONS_MAX) {
        future_refuse(future, ERR_TOO_LARGE,
                      "a message can mention at most %u users by name; mention everybody instead",
                      COLUMBA_MENTIONS_MAX);
    } else if (!has_url && (envelope->media_bytes > 0 || envelope->media_hash != NULL)) {
        future_refuse(future, ERR_INVALID, "a media size or hash needs a media URL");
    } else if (envelope->lifetime_s > COLUMBA_LIFETIME_MAX_S) {
        future_refuse(future, ERR_INVALID,
                      "a TTL of %u s is above the limit of %u (ten years); 0 means no expiry",
                      envelope->lifetime_s, COLUMBA_LIFETIME_MAX_S);
    } else {
        return reply_check(future, envelope, use);
    }
    return false;
}

static int id_order(const void *a, const void *b)
{
    return memcmp(a, b, ID_BYTES);
}

/* Ascending, each once: however they were given, the same message has the same bytes. */
static struct slice mentions_put(struct columba_future *future,
                                 const struct columba_envelope *envelope)
{
    if (envelope->mention_count == 0) {
        return slice_of(NULL, 0);
    }
    struct id *ids = call_allocate(future, envelope->mention_count, sizeof(ids[0]));
    if (ids == NULL) {
        return slice_of(NULL, 0);
    }
    memcpy(ids, envelope->mentions, envelope->mention_count * sizeof(ids[0]));
    sort_heap(ids, envelope->mention_count, sizeof(ids[0]), id_order);
    size_t count = 1;
    for (size_t i = 1; i < envelope->mention_count; i++) {
        if (!id_equal(&ids[i], &ids[count - 1])) {
            ids[count++] = ids[i];
        }
    }
    return slice_of(ids, count * sizeof(ids[0]));
}

bool call_envelope_put(struct columba_future *future, const struct columba_envelope *envelope,
                       struct content *content)
{
    if (envelope == NULL) {
        return true;
    }
    content->reply_to = id_in(&envelope->reply_to);
    content->mentions = mentions_put(future, envelope);
    content->mentions_everybody = envelope->mentions_everybody;
    content->media_bytes = envelope->media_bytes;
    if (envelope->media_hash != NULL) {
        content->media_hash = slice_of(envelope->media_hash, COLUMBA_MEDIA_HASH_BYTES);
    }
    content->lifetime_s = envelope->lifetime_s;
    return !future->is_done;
}

const struct columba_envelope *call_envelope_get(struct columba_future *future,
                                                 const struct content *sent,
                                                 const struct content *shown)
{
    if (!content_has_extras(sent) && !content_has_extras(shown)) {
        return &call_no_envelope;
    }
    struct columba_envelope *envelope = call_allocate(future, 1, sizeof(*envelope));
    void *mentions = call_copy(future, shown->mentions);
    uint8_t *hash = call_copy(future, shown->media_hash);
    if (envelope == NULL || mentions == NULL || hash == NULL) {
        return NULL;
    }
    *envelope = (struct columba_envelope){
        .reply_to = id_out(&sent->reply_to),
        .lifetime_s = sent->lifetime_s,
        .mentions = shown->mentions.size > 0 ? mentions : NULL,
        .mention_count = shown->mentions.size / ID_BYTES,
        .mentions_everybody = shown->mentions_everybody,
        .media_bytes = shown->media_bytes,
        .media_hash = shown->media_hash.size > 0 ? hash : NULL,
    };
    return envelope;
}
