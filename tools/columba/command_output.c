/*
 * How the commands print ids, times, texts and JSON.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/import/chat_reading.h"
#include "tools/columba/columba_commands.h"

/* Longer than any key of our own objects. */
#define KEY_BYTES 64

bool command_message_id(struct tool *tool, const char *option, const char *text,
                        struct columba_id *out_id)
{
    if (columba_id_from_text(text, out_id)) {
        return true;
    }
    tool_wrong(tool, "%s: '%s' is not a message id (8-4-4-4-12 hexadecimal digits)", option, text);
    return false;
}

json_t *command_id_json(const struct columba_id *id)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    if (columba_id_is_zero(id)) {
        return json_null();
    }
    columba_id_to_text(id, text);
    return json_string(text);
}

json_t *command_time_json(uint64_t unix_ms)
{
    return unix_ms <= INT64_MAX ? json_integer((json_int_t)unix_ms) : json_real((double)unix_ms);
}

void command_time_text(uint64_t unix_ms, char *out_text)
{
    time_t seconds = (time_t)(unix_ms / 1000);
    struct tm parts;
    if (unix_ms > COLUMBA_TIME_MAX_MS || !gmtime_r(&seconds, &parts) ||
        strftime(out_text, COMMAND_TIME_BYTES, "%Y-%m-%d %H:%M:%SZ", &parts) == 0) {
        snprintf(out_text, COMMAND_TIME_BYTES, "%" PRIu64 " ms", unix_ms);
    }
}

void command_add_named_bytes(json_t *object, const char *name, const void *bytes, size_t count)
{
    json_t *text = json_stringn(bytes, count);
    json_object_set_new(object, name, text ? text : json_null());
    if (!text && count > 0) {
        char hex_name[KEY_BYTES];
        snprintf(hex_name, sizeof(hex_name), "%s_hex", name);
        char *hex = calloc(count + 1, 2);
        if (hex) {
            sodium_bin2hex(hex, 2 * count + 1, bytes, count);
        }
        json_object_set_new(object, hex_name, json_stringn(hex, 2 * count));
        free(hex);
    }
}

void command_add_bytes(json_t *object, const void *bytes, size_t count)
{
    command_add_named_bytes(object, "text", bytes, count);
}

void command_add_media_url(json_t *object, const struct columba_message *message)
{
    if (message->media_url[0]) {
        command_add_named_bytes(object, "media_url", message->media_url,
                                strlen(message->media_url));
    }
}

void command_add_body(json_t *object, const struct columba_message *message)
{
    command_add_bytes(object, message->body, message->body_bytes);
}

const char *command_no_text(const json_t *message)
{
    const char *type = json_string_value(json_object_get(message, "type"));
    bool is_secure = type && strcmp(type, chat_type_name(COLUMBA_TYPE_SECURE)) == 0;
    return is_secure ? "[end-to-end encrypted]" : "[not text: --format json shows the bytes]";
}
