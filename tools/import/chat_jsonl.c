/*
 * Chat logs as JSON Lines: one object a line, as `columba export` writes them.
 */
#include <inttypes.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "tools/import/chat_format.h"
#include "tools/common/envelope.h"
#include "tools/import/line_reader.h"

/* "encrypted" is what `history` tells besides; it follows from the key. */
static const char *const known_keys[] = {"conversation",
                                         "sender",
                                         "ts_ms",
                                         "text",
                                         "text_hex",
                                         "id",
                                         "type",
                                         "media_url",
                                         "members",
                                         "encrypted",
                                         "problem",
                                         "created_at_ms",
                                         "reply_to",
                                         "mentions",
                                         "mentions_everybody",
                                         "lifetime_s",
                                         "media_bytes",
                                         "media_hash",
                                         "members_are_all",
                                         "retention_s",
                                         "media_url_hex"};

static struct slice slice_of_json(const json_t *text)
{
    return slice_of(json_string_value(text), json_string_length(text));
}

/* A text of the object. False: missing or no text (said). */
static bool take_text(struct chat_reading *reading, uint64_t line, const json_t *object,
                      const char *key, struct slice *out_text)
{
    const json_t *value = json_object_get(object, key);
    if (!json_is_string(value)) {
        chat_reading_bad(reading, line, "\"%s\" is %s", key, value ? "not a string" : "missing");
        return false;
    }
    *out_text = slice_of_json(value);
    return true;
}

/* Scripts and databases also write it as 1710515040000.0 or "1710515040000". */
static bool take_time(struct chat_reading *reading, uint64_t line, const json_t *object,
                      int64_t *out_ms)
{
    const json_t *value = json_object_get(object, "ts_ms");
    const char *text = json_string_value(value);
    double real = json_real_value(value);
    if (json_is_integer(value)) {
        *out_ms = json_integer_value(value);
    } else if (text && text[0] && !text[strspn(text, "0123456789")]) {
        *out_ms = strtoll(text, NULL, 10);
    } else if (real > 0 && real < (double)COLUMBA_TIME_MAX_MS && real == (double)(int64_t)real) {
        *out_ms = (int64_t)real;
    } else {
        chat_reading_bad(reading, line, "\"ts_ms\" is %s",
                         value ? "not a whole number" : "missing");
        return false;
    }
    return true;
}

static bool take_retention(struct chat_reading *reading, const json_t *object,
                           struct chat_entry *entry)
{
    const json_t *value = json_object_get(object, "retention_s");
    json_int_t seconds = json_integer_value(value);
    if (value && (!json_is_integer(value) || seconds < 0 || seconds > COLUMBA_LIFETIME_MAX_S)) {
        chat_reading_bad(reading, entry->line,
                         "\"retention_s\" must be a number of seconds, up to ten years");
        return false;
    }
    entry->retention_s = (uint32_t)seconds;
    return true;
}

/* Ids from a database are often numbers, and the text of a photo is null. */
static void normalize(json_t *object)
{
    static const char *const ids[] = {"conversation", "sender", "id", "reply_to"};
    json_t *members = json_object_get(object, "members");
    const json_t *value;
    size_t at;
    for (size_t i = 0; i < sizeof(ids) / sizeof(ids[0]); i++) {
        value = json_object_get(object, ids[i]);
        if (json_is_integer(value)) {
            json_object_set_new(object, ids[i],
                                json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value)));
        }
    }
    json_array_foreach(members, at, value)
    {
        if (json_is_integer(value)) {
            json_array_set_new(members, at,
                               json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value)));
        }
    }
    if (json_is_null(json_object_get(object, "text"))) {
        json_object_set_new(object, "text", json_string(""));
    }
}

/* A name, or a number for what has none. */
static bool take_type(struct chat_reading *reading, uint64_t line, const json_t *object,
                      uint8_t *out_type)
{
    const json_t *value = json_object_get(object, "type");
    *out_type = COLUMBA_TYPE_TEXT;
    if (json_is_integer(value) && json_integer_value(value) > 0 &&
        json_integer_value(value) <= UINT8_MAX) {
        *out_type = (uint8_t)json_integer_value(value);
    } else if (json_is_string(value)) {
        *out_type = chat_type_of_name(json_string_value(value));
    } else if (value && !json_is_null(value)) {
        *out_type = 0;
    }
    if (*out_type == 0) {
        chat_reading_bad(
            reading, line,
            "\"type\" must be text, image, file, audio, video, system, or a number from 1 to 255");
    }
    return *out_type != 0;
}

static bool take_id(struct chat_reading *reading, uint64_t line, const json_t *object,
                    struct slice *out_id)
{
    const json_t *value = json_object_get(object, "id");
    *out_id = slice_of("", 0);
    if (json_is_string(value)) {
        *out_id = slice_of_json(value);
    } else if (value && !json_is_null(value)) {
        chat_reading_bad(reading, line, "\"id\" must be a string or a whole number");
        return false;
    }
    return true;
}

/* The bytes of a text of digits, in `*out_bytes`, which the caller frees. */
static bool take_hex(struct chat_reading *reading, uint64_t line, const json_t *object,
                     const char *key, uint8_t **out_bytes, struct slice *out_text)
{
    const json_t *hex = json_object_get(object, key);
    size_t size = json_string_length(hex) / 2;
    const char *digits = json_string_value(hex);
    uint8_t *bytes = malloc(size + 1);
    const bool is_good = bytes && sodium_hex2bin(bytes, size, digits, json_string_length(hex), NULL,
                                                 NULL, NULL) == 0;
    if (!is_good) {
        chat_reading_bad(reading, line, "\"%s\" must be an even number of hexadecimal digits", key);
    }
    *out_bytes = bytes;
    *out_text = slice_of(bytes, size);
    return is_good;
}

static bool take_body(struct chat_reading *reading, uint64_t line, const json_t *object,
                      uint8_t **out_bytes, struct slice *out_text)
{
    return json_is_string(json_object_get(object, "text_hex"))
               ? take_hex(reading, line, object, "text_hex", out_bytes, out_text)
               : take_text(reading, line, object, "text", out_text);
}

static bool take_url(struct chat_reading *reading, uint64_t line, const json_t *object,
                     uint8_t **out_bytes, struct slice *out_url)
{
    const json_t *url = json_object_get(object, "media_url");
    if (json_is_string(url)) {
        *out_url = slice_of_json(url);
    }
    return !json_is_string(json_object_get(object, "media_url_hex")) ||
           take_hex(reading, line, object, "media_url_hex", out_bytes, out_url);
}

/* A member is a name, or {"name", "read_up_to": id or null}. */
static bool take_member(struct chat_reading *reading, uint64_t line, struct slice conversation,
                        const json_t *member)
{
    const json_t *name = json_is_object(member) ? json_object_get(member, "name") : member;
    const json_t *read = json_is_object(member) ? json_object_get(member, "read_up_to") : NULL;
    struct columba_id marker = {{0}};
    if (!json_is_string(name) ||
        (json_is_string(read) && !columba_id_from_text(json_string_value(read), &marker))) {
        chat_reading_bad(reading, line,
                         "\"members\" is not a list of names, or of objects with name and "
                         "read_up_to");
        return true;
    }
    return chat_reading_member(reading, conversation, slice_of_json(name), read ? &marker : NULL,
                               line);
}

static bool take_members(struct chat_reading *reading, uint64_t line, struct slice conversation,
                         const json_t *members)
{
    size_t i;
    const json_t *member;
    if (!json_is_array(members)) {
        chat_reading_bad(reading, line, "\"members\" is not a list");
        return true;
    }
    json_array_foreach(members, i, member)
    {
        if (!take_member(reading, line, conversation, member)) {
            return false;
        }
    }
    return true;
}

static bool has_word(const json_t *object, const char *key, const char *word)
{
    return slice_equal(slice_of_json(json_object_get(object, key)), slice_of_text(word));
}

static struct chat_heading heading_of(const json_t *object)
{
    json_int_t created_ms = json_integer_value(json_object_get(object, "created_at_ms"));
    struct chat_heading heading = {.created_at_ms = created_ms > 0 ? (uint64_t)created_ms : 0};
    if (!json_object_get(object, "members")) {
        return heading; /* a message's title or kind is not its conversation's */
    }
    heading.members_are_all = json_is_true(json_object_get(object, "members_are_all"));
    heading.title = slice_of_json(json_object_get(object, "title"));
    for (enum columba_kind kind = COLUMBA_KIND_DIRECT; kind <= COLUMBA_KIND_BROADCAST; kind++) {
        if (has_word(object, "kind", chat_kind_name(kind))) {
            heading.kind = kind;
        }
    }
    if (has_word(object, "history", "joining")) {
        heading.history = COLUMBA_HISTORY_FROM_JOINING;
    }
    return heading;
}

static bool is_known_key(const char *key)
{
    for (size_t i = 0; i < sizeof(known_keys) / sizeof(known_keys[0]); i++) {
        if (strcmp(key, known_keys[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_deleted(json_t *object)
{
    const char *key;
    const json_t *value;
    json_object_foreach(object, key, value)
    {
        const bool is_set =
            json_is_true(value) || json_number_value(value) != 0 || json_object_size(value) > 0;
        const struct slice text =
            json_is_string(value) ? slice_of_json(value) : slice_of_text(is_set ? "true" : "");
        if (!is_known_key(key) && chat_column_marks_deleted(slice_of_text(key), text)) {
            return true;
        }
    }
    return false;
}

static void tell_unknown(struct chat_reading *reading, uint64_t line, json_t *object,
                         const struct chat_heading *heading)
{
    const char *key;
    const json_t *value;
    json_object_foreach(object, key, value)
    {
        bool is_known = (heading->kind && strcmp(key, "kind") == 0) ||
                        (heading->history && strcmp(key, "history") == 0) ||
                        (heading->title.size > 0 && strcmp(key, "title") == 0);
        if (!is_known && !is_known_key(key)) {
            char what[CHAT_LEFT_OUT_BYTES];
            snprintf(what, sizeof(what), "\"%s\"", key);
            chat_reading_leave_out(reading, line, what);
        }
    }
}

/* Takes a "reply_to" that names an "id" of another system out of the object. The caller owns it. */
static json_t *foreign_reply_of(json_t *object)
{
    json_t *value = json_object_get(object, "reply_to");
    struct columba_id id;
    bool is_foreign =
        json_is_string(value) &&
        (!columba_id_from_text(json_string_value(value), &id) || id.bytes[6] >> 4 != 7);
    json_t *foreign = is_foreign ? json_incref(value) : NULL;
    if (is_foreign || json_is_null(value)) {
        json_object_del(object, "reply_to");
    }
    return foreign;
}

static bool take_envelope(struct chat_reading *reading, const json_t *object,
                          struct envelope_read *beside, struct chat_entry *entry)
{
    const char *problem = envelope_read_json(object, beside);
    if (!problem && !entry->media_url.size &&
        (beside->envelope.media_hash || beside->envelope.media_bytes > 0)) {
        problem = "a media size or hash without \"media_url\"";
    }
    if (problem) {
        chat_reading_bad(reading, entry->line, "%s", problem);
    }
    entry->envelope = beside->is_there ? &beside->envelope : NULL;
    return !problem;
}

static bool take_message(struct chat_reading *reading, uint64_t line, json_t *object,
                         struct slice conversation)
{
    struct chat_entry entry = {.conversation = conversation, .line = line, .may_be_seconds = true};
    struct envelope_read beside;
    uint8_t *bytes = NULL;
    uint8_t *url = NULL;
    if (json_object_get(object, "problem")) {
        chat_reading_bad(reading, line, "the message could not be decrypted when it was exported");
        return true;
    }
    json_t *parent = foreign_reply_of(object);
    entry.reply_to = slice_of_json(parent);
    bool is_good = take_url(reading, line, object, &url, &entry.media_url) &&
                   take_envelope(reading, object, &beside, &entry) &&
                   take_text(reading, line, object, "sender", &entry.sender) &&
                   take_time(reading, line, object, &entry.ts_ms) &&
                   take_body(reading, line, object, &bytes, &entry.text) &&
                   take_type(reading, line, object, &entry.type) &&
                   take_id(reading, line, object, &entry.id) &&
                   take_retention(reading, object, &entry);
    bool goes_on = !is_good || chat_reading_take(reading, &entry);
    free(bytes);
    free(url);
    json_decref(parent);
    return goes_on;
}

/* False: failed (said). */
static bool take_object(struct chat_reading *reading, uint64_t line, json_t *object)
{
    struct slice conversation;
    const json_t *members = json_object_get(object, "members");
    if (json_object_get(object, "columba_export")) {
        return chat_reading_fail(reading, "this is from 'export --all': unpack it and pass "
                                          "--format records to 'import'; 'verify' cannot check it");
    }
    if (json_object_get(object, "error") && !json_object_get(object, "conversation")) {
        chat_reading_bad(reading, line,
                         "this file is from a failed export and is incomplete: export again");
        return true;
    }
    if (!json_object_get(object, "ts_ms") &&
        (has_word(object, "record", "profile") || has_word(object, "record", "file"))) {
        chat_reading_leave_out(reading, line, "profiles and files");
        return true;
    }
    if (!take_text(reading, line, object, "conversation", &conversation)) {
        return true;
    }
    const struct chat_heading heading = heading_of(object);
    tell_unknown(reading, line, object, &heading);
    if (members && !take_members(reading, line, conversation, members)) {
        return false;
    }
    bool has_heading = heading.created_at_ms > 0 || heading.members_are_all || heading.kind ||
                       heading.history || heading.title.size > 0;
    if (has_heading && !chat_reading_created(reading, conversation, &heading, line)) {
        return false;
    }
    bool is_message = json_object_get(object, "sender") || json_object_get(object, "text") ||
                      json_object_get(object, "ts_ms") || !members;
    if (is_message && is_deleted(object)) {
        chat_reading_leave_out(reading, line, CHAT_DELETED_ROW);
        return true;
    }
    return !is_message || take_message(reading, line, object, conversation);
}

/* A whole document where lines are expected: the shapes that other programs export. */
static bool is_document(struct chat_reading *reading, uint64_t line, const char *bytes)
{
    const char *text = bytes + strspn(bytes, " \t\r");
    bool is_open = text[0] == '{' && text[1 + strspn(text + 1, " \t\r")] == '\0';
    if (line != 1 || (text[0] != '[' && !is_open)) {
        return false;
    }
    chat_reading_fail(reading, "this is one JSON document, not JSON Lines: use --format telegram "
                               "or slack for their exports, or convert it with jq -c '.[]'");
    return true;
}

/* False: failed (said). */
static bool take_line(struct chat_reading *reading, uint64_t line, const char *bytes, size_t size)
{
    json_error_t error;
    json_t *object = json_loadb(bytes, size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    bool goes_on = true;
    if (json_is_object(object)) {
        normalize(object);
        goes_on = take_object(reading, line, object);
    } else if (object) {
        chat_reading_bad(reading, line, "not a JSON object");
    } else {
        chat_reading_bad(reading, line, "not JSON: %s at column %d", error.text, error.column);
    }
    json_decref(object);
    return goes_on;
}

static bool read_lines(struct chat_reading *reading, struct line_reader *lines)
{
    while (true) {
        char *line;
        size_t size;
        switch (line_reader_next(lines, &line, &size)) {
        case LINE_OK:
            if (strspn(line, " \t\r") == size) {
                break;
            }
            if (is_document(reading, lines->number, line) ||
                !take_line(reading, lines->number, line, size)) {
                return false;
            }
            break;
        case LINE_TOO_LONG:
            chat_reading_bad(reading, lines->number, "longer than 2 MiB, too long for a message");
            break;
        case LINE_END:
            return true;
        case LINE_FAILED:
            return chat_reading_fail(reading, "%s", lines->source.problem);
        }
    }
}

bool chat_jsonl_read(struct chat_reading *reading)
{
    struct line_reader lines;
    bool is_read = line_reader_open_file(&lines, reading->file) == 0
                       ? read_lines(reading, &lines)
                       : chat_reading_fail(reading, "%s", lines.source.problem);
    line_reader_close(&lines);
    return is_read;
}
