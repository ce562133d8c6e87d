#include "tools/common/envelope.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

static json_t *id_json(const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(id, text);
    return json_string(text);
}

static json_t *hash_json(const uint8_t *hash)
{
    char text[2 * COLUMBA_MEDIA_HASH_BYTES + 1];
    return json_string(sodium_bin2hex(text, sizeof(text), hash, COLUMBA_MEDIA_HASH_BYTES));
}

static json_t *mentions_json(const struct columba_envelope *envelope)
{
    json_t *mentions = json_array();
    for (size_t i = 0; i < envelope->mention_count; i++) {
        json_array_append_new(mentions, id_json(&envelope->mentions[i]));
    }
    return mentions;
}

void envelope_add_json(json_t *object, const struct columba_envelope *envelope)
{
    if (!columba_id_is_zero(&envelope->reply_to)) {
        json_object_set_new(object, "reply_to", id_json(&envelope->reply_to));
    }
    if (envelope->mention_count > 0) {
        json_object_set_new(object, "mentions", mentions_json(envelope));
    }
    if (envelope->mentions_everybody) {
        json_object_set_new(object, "mentions_everybody", json_true());
    }
    if (envelope->lifetime_s > 0) {
        json_object_set_new(object, "lifetime_s", json_integer(envelope->lifetime_s));
    }
    if (envelope->media_bytes > 0) {
        json_object_set_new(object, "media_bytes", json_integer((json_int_t)envelope->media_bytes));
    }
    if (envelope->media_hash) {
        json_object_set_new(object, "media_hash", hash_json(envelope->media_hash));
    }
}

static const char *read_reply(const json_t *value, struct columba_envelope *envelope)
{
    bool is_id = json_is_string(value) &&
                 columba_id_from_text(json_string_value(value), &envelope->reply_to);
    return !value || is_id ? NULL : "\"reply_to\" is not a message id";
}

static int id_order(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct columba_id));
}

/* Ids of users, or their names; each once, ascending. */
static const char *read_mentions(const json_t *value, struct envelope_read *read)
{
    size_t count = 0;
    size_t i;
    const json_t *mention;
    if (value && (!json_is_array(value) || json_array_size(value) > COLUMBA_MENTIONS_MAX)) {
        return "\"mentions\" must be a list of up to 64 users";
    }
    json_array_foreach(value, i, mention)
    {
        if (!json_is_string(mention)) {
            return "\"mentions\" has an entry that is neither a user name nor an id";
        }
        if (!columba_id_from_text(json_string_value(mention), &read->mentions[i])) {
            read->mentions[i] = columba_user_id(json_string_value(mention));
        }
    }
    qsort(read->mentions, json_array_size(value), sizeof(read->mentions[0]), id_order);
    for (i = 0; i < json_array_size(value); i++) {
        if (count == 0 || id_order(&read->mentions[i], &read->mentions[count - 1]) != 0) {
            read->mentions[count++] = read->mentions[i];
        }
    }
    read->envelope.mentions = count > 0 ? read->mentions : NULL;
    read->envelope.mention_count = count;
    return NULL;
}

static const char *read_hash(const json_t *value, struct envelope_read *read)
{
    const char *text = json_string_value(value);
    if (!value) {
        return NULL;
    }
    bool is_hash = text && json_string_length(value) == 2 * COLUMBA_MEDIA_HASH_BYTES &&
                   sodium_hex2bin(read->media_hash, COLUMBA_MEDIA_HASH_BYTES, text,
                                  json_string_length(value), NULL, NULL, NULL) == 0;
    read->envelope.media_hash = read->media_hash;
    return is_hash ? NULL : "\"media_hash\" is not 64 hexadecimal digits";
}

static const char *read_numbers(const json_t *object, struct columba_envelope *envelope)
{
    const json_t *lifetime = json_object_get(object, "lifetime_s");
    const json_t *bytes = json_object_get(object, "media_bytes");
    json_int_t seconds = json_integer_value(lifetime);
    if (lifetime && (seconds <= 0 || seconds > COLUMBA_LIFETIME_MAX_S)) {
        return "\"lifetime_s\" must be a number of seconds, up to ten years";
    }
    if (bytes && json_integer_value(bytes) <= 0) {
        return "\"media_bytes\" is not a valid size";
    }
    envelope->lifetime_s = (uint32_t)seconds;
    envelope->media_bytes = (uint64_t)json_integer_value(bytes);
    envelope->mentions_everybody = json_is_true(json_object_get(object, "mentions_everybody"));
    return NULL;
}

const char *envelope_read_json(const json_t *object, struct envelope_read *out_read)
{
    memset(out_read, 0, sizeof(*out_read));
    struct columba_envelope *envelope = &out_read->envelope;
    const char *problem = read_reply(json_object_get(object, "reply_to"), envelope);
    problem = problem ? problem : read_mentions(json_object_get(object, "mentions"), out_read);
    problem = problem ? problem : read_hash(json_object_get(object, "media_hash"), out_read);
    problem = problem ? problem : read_numbers(object, envelope);
    out_read->is_there = !columba_id_is_zero(&envelope->reply_to) || envelope->mention_count > 0 ||
                         envelope->mentions_everybody || envelope->lifetime_s > 0 ||
                         envelope->media_bytes > 0 || envelope->media_hash;
    return problem;
}

bool envelope_is_same(const struct columba_envelope *a, const struct columba_envelope *b)
{
    bool same_hash =
        !a->media_hash == !b->media_hash &&
        (!a->media_hash || memcmp(a->media_hash, b->media_hash, COLUMBA_MEDIA_HASH_BYTES) == 0);
    bool same_mentions =
        a->mention_count == b->mention_count &&
        (a->mention_count == 0 ||
         memcmp(a->mentions, b->mentions, a->mention_count * sizeof(a->mentions[0])) == 0);
    return same_hash && same_mentions && id_order(&a->reply_to, &b->reply_to) == 0 &&
           a->mentions_everybody == b->mentions_everybody && a->lifetime_s == b->lifetime_s &&
           a->media_bytes == b->media_bytes;
}

bool envelope_lifetime(const char *text, uint32_t *out_s)
{
    static const struct {
        const char *unit;
        uint32_t seconds;
    } units[] = {{"", 1}, {"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}, {"w", 7 * 86400}};
    char *end;
    errno = 0;
    unsigned long long number = strtoull(text, &end, 10);
    if (end == text || text[0] == '-' || text[0] == '+' || errno != 0 || number == 0) {
        return false;
    }
    for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
        if (strcmp(end, units[i].unit) == 0) {
            if (number > COLUMBA_LIFETIME_MAX_S / units[i].seconds) {
                return false;
            }
            *out_s = (uint32_t)(number * units[i].seconds);
            return true;
        }
    }
    return false;
}
