#include "tools/common/printed_key.h"

#include <sodium.h>
#include <string.h>

#include "base/utf8.h"

bool printed_key_is_text(const void *key, size_t size)
{
    struct slice rest = slice_of(key, size);
    if (size > 0 && (rest.data[0] == ' ' || rest.data[size - 1] == ' ')) {
        return false;
    }
    while (rest.size > 0) {
        uint32_t character = 0;
        const size_t length = utf8_character(rest, &character);
        if (length == 0 || !utf8_is_shown(character)) {
            return false;
        }
        rest = slice_of(rest.data + length, rest.size - length);
    }
    return true;
}

size_t printed_key_decode(const char *text, uint8_t *out_key, size_t max_bytes)
{
    size_t size = 0;
    if (strncmp(text, "0x", 2) != 0 ||
        sodium_hex2bin(out_key, max_bytes, text + 2, strlen(text + 2), NULL, &size, NULL) != 0) {
        return 0;
    }
    return printed_key_is_text(out_key, size) ? 0 : size;
}
