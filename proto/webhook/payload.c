#include "proto/webhook/payload.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "base/utf8.h"

json_t *payload_set(json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        json_decref(object);
        return NULL;
    }
    return object;
}

json_t *payload_text(struct slice bytes)
{
    const struct slice replacement = slice_of_text("\xef\xbf\xbd");
    const size_t capacity = bytes.size * replacement.size + 1;
    uint8_t *buffer = calloc(1, capacity);
    if (buffer == NULL) {
        return NULL;
    }
    struct writer text = writer_of(buffer, capacity);
    for (size_t at = 0; at < bytes.size;) {
        const size_t length = utf8_length(slice_of(bytes.data + at, bytes.size - at));
        writer_bytes(&text, length == 0 ? replacement : slice_of(bytes.data + at, length));
        at += length == 0 ? 1 : length;
    }
    COLUMBA_ASSERT(!text.failed);
    json_t *json = json_stringn((const char *)buffer, writer_done(&text).size);
    free(buffer);
    return json;
}

json_t *payload_id(const struct id *id)
{
    char text[ID_TEXT_BYTES];
    id_to_text(id, text);
    return json_string(text);
}

json_t *payload_time(uint64_t unix_ms)
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm parts = {0};
    char text[32] = "";
    gmtime_r(&seconds, &parts);
    (void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &parts);
    return json_sprintf("%s.%03uZ", text, (unsigned)(unix_ms % 1000));
}

/* A sender can label readable text as end-to-end encrypted, and a plain client would show it. */
static bool is_encrypted(const struct content *content)
{
    return content->is_encrypted ||
           (content->type == CONTENT_TYPE_END_TO_END && !utf8_is_valid(content->body));
}

static json_t *base64_of(struct slice bytes)
{
    const size_t size = sodium_base64_encoded_len(bytes.size, sodium_base64_VARIANT_ORIGINAL);
    char *text = malloc(size);
    if (text == NULL) {
        return NULL;
    }
    sodium_bin2base64(text, size, bytes.data, bytes.size, sodium_base64_VARIANT_ORIGINAL);
    json_t *json = json_string(text);
    free(text);
    return json;
}

static json_t *mentions_of(struct slice mentions)
{
    json_t *ids = json_array();
    for (struct reader reader = reader_of(mentions); reader_left(&reader) >= ID_BYTES;) {
        const struct id user = reader_id(&reader);
        if (json_array_append_new(ids, payload_id(&user)) != 0) {
            json_decref(ids);
            return NULL;
        }
    }
    return ids;
}

static json_t *envelope_add(json_t *data, const struct content *content)
{
    const struct id sender = id_of_name(ID_USER, content->sender);
    const bool is_reply = !id_is_zero(&content->reply_to);
    data = payload_set(data, "sender", payload_text(content->sender));
    data = payload_set(data, "sender_id", payload_id(&sender));
    data = payload_set(data, "created_at", payload_time(content->created_at_ms));
    data = payload_set(data, "content_type", json_integer(content->type));
    data = payload_set(data, "media_url", payload_text(content->media_url));
    data = payload_set(data, "reply_to", is_reply ? payload_id(&content->reply_to) : json_null());
    data = payload_set(data, "mentioned_user_ids", mentions_of(content->mentions));
    data = payload_set(data, "mentions_everybody", json_boolean(content->mentions_everybody));
    if (content->media_bytes != 0) {
        /* The sender chose it, and jansson's integers are signed. */
        const uint64_t bytes = content->media_bytes < INT64_MAX ? content->media_bytes : INT64_MAX;
        data = payload_set(data, "media_bytes", json_integer((json_int_t)bytes));
    }
    if (content->media_hash.size != 0) {
        data = payload_set(data, "media_hash", base64_of(content->media_hash));
    }
    if (content->lifetime_s != 0) {
        data = payload_set(data, "lifetime_s", json_integer(content->lifetime_s));
    }
    return data;
}

json_t *payload_message(struct slice conversation, const struct id *id,
                        const struct content *content)
{
    json_t *data = json_pack("{s:o, s:o, s:b}", "conversation", payload_text(conversation), "id",
                             payload_id(id), "is_encrypted", is_encrypted(content));
    data = envelope_add(data, content);
    if (is_encrypted(content)) {
        return data;
    }
    if (!utf8_is_valid(content->body)) {
        data = payload_set(data, "body_base64", base64_of(content->body));
    }
    return payload_set(data, "text", payload_text(content->body));
}

char *payload_encode(const char *type, uint64_t unix_ms, json_t *data)
{
    json_t *json = json_pack("{s:s, s:o, s:o}", "type", type, "timestamp", payload_time(unix_ms),
                             "data", data);
    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    return text;
}
