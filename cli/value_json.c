#include "cli/value_json.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/utf8.h"
#include "proto/change.h"
#include "proto/content.h"

#define EXACT_NUMBER_MAX (UINT64_C(1) << 53)

json_t *number_to_json(uint64_t number)
{
    return number <= EXACT_NUMBER_MAX ? json_integer((json_int_t)number)
                                      : json_sprintf("%" PRIu64, number);
}

bool number_from_json(const json_t *json, uint64_t *out_number)
{
    const char *text = json_string_value(json);
    if (text == NULL) {
        *out_number = (uint64_t)json_integer_value(json);
        return json == NULL || (json_is_integer(json) && json_integer_value(json) >= 0);
    }
    errno = 0;
    *out_number = strtoull(text, NULL, 10);
    return errno == 0 && text[0] != '\0' && strspn(text, "0123456789") == json_string_length(json);
}

/* 0: not a number. */
static size_t number_width(enum record_form form)
{
    return form == FORM_U8 ? 1 : form == FORM_U32 ? 4 : form == FORM_U64 ? 8 : 0;
}

/* ---- to JSON ---- */

static json_t *hex_to_json(const char *name, struct slice value)
{
    char *hex = malloc(2 * value.size + 1);
    json_t *json = hex == NULL
                       ? NULL
                       : json_pack("{s:s}", name,
                                   sodium_bin2hex(hex, 2 * value.size + 1, value.data, value.size));
    free(hex);
    return json;
}

static json_t *bytes_to_json(struct slice value)
{
    return utf8_is_valid(value)
               ? json_stringn(value.size > 0 ? (const char *)value.data : "", value.size)
               : hex_to_json("hex", value);
}

static json_t *id_to_json(const uint8_t *bytes)
{
    struct id id;
    char text[ID_TEXT_BYTES];
    memcpy(id.bytes, bytes, ID_BYTES);
    id_to_text(&id, text);
    return json_string(text);
}

static json_t *ids_to_json(struct slice ids)
{
    json_t *array = json_array();
    for (size_t at = 0; at < ids.size; at += ID_BYTES) {
        if (json_array_append_new(array, id_to_json(ids.data + at)) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static int number_add(json_t *object, const char *name, uint64_t number)
{
    return number == 0 ? 0 : json_object_set_new(object, name, number_to_json(number));
}

static json_t *content_to_json(const struct content *content, uint64_t edit_number)
{
    json_t *json = json_pack("{s:o, s:o, s:i, s:o}", "sender", bytes_to_json(content->sender),
                             "ts_ms", number_to_json(content->created_at_ms), "type", content->type,
                             "text", bytes_to_json(content->body));
    if (json == NULL || number_add(json, "number", edit_number) ||
        number_add(json, "epoch", content->epoch) ||
        number_add(json, "lifetime_s", content->lifetime_s) ||
        number_add(json, "media_bytes", content->media_bytes) ||
        (content->is_encrypted && json_object_set_new(json, "is_encrypted", json_true())) ||
        (content->media_url.size > 0 &&
         json_object_set_new(json, "media_url", bytes_to_json(content->media_url))) ||
        (content->media_hash.size > 0 &&
         json_object_set_new(json, "media_hash", hex_to_json("hex", content->media_hash))) ||
        (!id_is_zero(&content->reply_to) &&
         json_object_set_new(json, "reply_to", id_to_json(content->reply_to.bytes))) ||
        (content->mentions.size > 0 &&
         json_object_set_new(json, "mentions", ids_to_json(content->mentions))) ||
        (content->mentions_everybody &&
         json_object_set_new(json, "mentions_everybody", json_true()))) {
        json_decref(json);
        return NULL;
    }
    return json;
}

static json_t *message_to_json(enum record_form form, struct slice value)
{
    struct edit edit = {.content = value};
    struct content content;
    return (form == FORM_CONTENT || edit_decode(value, &edit) == COLUMBA_OK) &&
                   content_decode(edit.content, &content) == COLUMBA_OK
               ? content_to_json(&content, edit.number)
               : hex_to_json("hex", value);
}

/* The first byte says what the rest is. Raw bytes cannot be told from a binary value here, so
 * "hex" is the value alone. */
static json_t *flagged_to_json(enum record_form form, struct slice value)
{
    if (value.size == 0 || (form == FORM_REMOVABLE && value.data[0] != 0)) {
        return json_null();
    }
    const struct slice rest = slice_of(value.data + 1, value.size - 1);
    return value.data[0] == 0 ? bytes_to_json(rest) : hex_to_json("encrypted", rest);
}

json_t *value_to_json(enum record_form form, struct slice value)
{
    uint8_t number[sizeof(uint64_t)] = {0};
    if (value.size > 0 && value.size == number_width(form)) {
        memcpy(number + sizeof(number) - value.size, value.data, value.size);
        return number_to_json(bytes_get_u64_be(number));
    }
    switch (form) {
    case FORM_BYTES:
        return bytes_to_json(value);
    case FORM_BOOL:
        return json_boolean(value.size > 0 && value.data[0] != 0);
    case FORM_ID:
    case FORM_SCOPED_ID:
        return value.size == ID_BYTES ? id_to_json(value.data) : json_null();
    case FORM_IDS:
        return value.size % ID_BYTES == 0 ? ids_to_json(value) : hex_to_json("hex", value);
    case FORM_CONTENT:
    case FORM_EDIT:
        return message_to_json(form, value);
    case FORM_MARK:
    case FORM_REMOVABLE:
        return flagged_to_json(form, value);
    default:
        return hex_to_json("hex", value);
    }
}

/* ---- from JSON ---- */

static uint8_t *value_allocate(struct arena *arena, size_t size, struct slice *out_value)
{
    uint8_t *bytes = arena_allocate(arena, size + 1);
    *out_value = slice_of(bytes, size);
    return bytes;
}

static bool hex_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    const size_t digits = json_string_length(json);
    uint8_t *bytes = value_allocate(arena, digits / 2, out_value);
    return bytes != NULL && json_is_string(json) &&
           sodium_hex2bin(bytes, digits / 2, json_string_value(json), digits, NULL, NULL, NULL) ==
               0;
}

/* Absent bytes are empty. */
static bool bytes_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    if (json != NULL && !json_is_string(json)) {
        return hex_from_json(json_object_get(json, "hex"), arena, out_value);
    }
    uint8_t *bytes = value_allocate(arena, json_string_length(json), out_value);
    if (bytes != NULL && json != NULL) {
        memcpy(bytes, json_string_value(json), out_value->size);
    }
    return bytes != NULL;
}

static bool id_from_json(const json_t *json, void *out_id)
{
    return json_string_length(json) == ID_TEXT_BYTES - 1 &&
           id_from_text(json_string_value(json), out_id);
}

static bool ids_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    uint8_t *bytes = value_allocate(arena, json_array_size(json) * ID_BYTES, out_value);
    bool is_valid = bytes != NULL && (json == NULL || json_is_array(json));
    for (size_t i = 0; is_valid && i < json_array_size(json); i++) {
        is_valid = id_from_json(json_array_get(json, i), bytes + i * ID_BYTES);
    }
    return is_valid;
}

static bool content_from_json(const json_t *json, struct arena *arena, struct content *content)
{
    const json_t *reply_to = json_object_get(json, "reply_to");
    uint64_t type = 0;
    uint64_t lifetime_s = 0;
    const bool is_valid =
        json_object_get(json, "text") != NULL &&
        bytes_from_json(json_object_get(json, "sender"), arena, &content->sender) &&
        bytes_from_json(json_object_get(json, "text"), arena, &content->body) &&
        bytes_from_json(json_object_get(json, "media_url"), arena, &content->media_url) &&
        bytes_from_json(json_object_get(json, "media_hash"), arena, &content->media_hash) &&
        ids_from_json(json_object_get(json, "mentions"), arena, &content->mentions) &&
        number_from_json(json_object_get(json, "ts_ms"), &content->created_at_ms) &&
        number_from_json(json_object_get(json, "epoch"), &content->epoch) &&
        number_from_json(json_object_get(json, "media_bytes"), &content->media_bytes) &&
        number_from_json(json_object_get(json, "type"), &type) &&
        number_from_json(json_object_get(json, "lifetime_s"), &lifetime_s) &&
        (reply_to == NULL || id_from_json(reply_to, &content->reply_to));
    content->type = (uint8_t)type;
    content->lifetime_s = (uint32_t)lifetime_s;
    content->is_encrypted = json_is_true(json_object_get(json, "is_encrypted"));
    content->mentions_everybody = json_is_true(json_object_get(json, "mentions_everybody"));
    return is_valid && type <= UINT8_MAX && lifetime_s <= CONTENT_LIFETIME_MAX_S &&
           content->mentions.size / ID_BYTES <= CONTENT_MENTIONS_MAX;
}

static bool message_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    struct content content = {0};
    uint8_t *bytes = content_from_json(json, arena, &content)
                         ? value_allocate(arena, content_size(&content), out_value)
                         : NULL;
    if (bytes == NULL) {
        return false;
    }
    content_encode(&content, bytes);
    return content_decode(*out_value, &content) == COLUMBA_OK;
}

static bool edit_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    struct edit edit;
    if (!number_from_json(json_object_get(json, "number"), &edit.number) || edit.number == 0 ||
        !message_from_json(json, arena, &edit.content)) {
        return false;
    }
    uint8_t *bytes = value_allocate(arena, edit_size(&edit), out_value);
    if (bytes != NULL) {
        edit_encode(&edit, bytes);
    }
    return bytes != NULL;
}

static bool flagged_from_json(enum record_form form, const json_t *json, struct arena *arena,
                              struct slice *out_value)
{
    const json_t *encrypted = form == FORM_MARK ? json_object_get(json, "encrypted") : NULL;
    struct slice rest;
    if (json_is_null(json)) {
        *out_value = slice_of("\1", form == FORM_REMOVABLE ? 1 : 0);
        return true;
    }
    const bool is_valid = encrypted != NULL ? hex_from_json(encrypted, arena, &rest)
                                            : bytes_from_json(json, arena, &rest);
    uint8_t *bytes = is_valid ? value_allocate(arena, 1 + rest.size, out_value) : NULL;
    if (bytes != NULL) {
        bytes[0] = encrypted != NULL ? MARK_SEALED : 0;
        memcpy(bytes + 1, rest.data, rest.size);
    }
    return bytes != NULL;
}

static bool fixed_number_from_json(size_t width, const json_t *json, struct arena *arena,
                                   struct slice *out_value)
{
    uint64_t number;
    uint8_t *bytes = value_allocate(arena, width, out_value);
    if (bytes == NULL || !number_from_json(json, &number)) {
        return false;
    }
    for (size_t i = width; i-- > 0; number >>= 8) {
        bytes[i] = (uint8_t)number;
    }
    return number == 0;
}

static bool optional_id_from_json(const json_t *json, struct arena *arena, struct slice *out_value)
{
    uint8_t *bytes = value_allocate(arena, json_is_null(json) ? 0 : ID_BYTES, out_value);
    return bytes != NULL && (json_is_null(json) || id_from_json(json, bytes));
}

bool value_from_json(enum record_form form, const json_t *json, struct arena *arena,
                     struct slice *out_value)
{
    if (json == NULL) {
        return false;
    }
    if (form == FORM_MARK || form == FORM_REMOVABLE) {
        return flagged_from_json(form, json, arena, out_value);
    }
    if (form == FORM_BYTES || json_object_get(json, "hex") != NULL) {
        return bytes_from_json(json, arena, out_value);
    }
    switch (form) {
    case FORM_BOOL:
        *out_value = slice_of(json_is_true(json) ? "\1" : "", 1);
        return json_is_boolean(json);
    case FORM_ID:
    case FORM_SCOPED_ID:
        return optional_id_from_json(json, arena, out_value);
    case FORM_IDS:
        return ids_from_json(json, arena, out_value);
    case FORM_CONTENT:
        return message_from_json(json, arena, out_value);
    case FORM_EDIT:
        return edit_from_json(json, arena, out_value);
    default:
        return number_width(form) > 0 &&
               fixed_number_from_json(number_width(form), json, arena, out_value);
    }
}
