#include "base/utf8.h"

#include <string.h>
#include <unistr.h>

size_t utf8_length(struct slice text)
{
    uint32_t character;
    return utf8_character(text, &character);
}

bool utf8_is_valid(struct slice text)
{
    return text.size == 0 || u8_check(text.data, text.size) == NULL;
}

size_t utf8_character(struct slice text, uint32_t *out_character)
{
    ucs4_t character;
    const int length = text.size > 0 ? u8_mbtoucr(&character, text.data, text.size) : 0;
    if (length <= 0) {
        return 0;
    }
    *out_character = character;
    return (size_t)length;
}

bool utf8_is_shown(uint32_t character)
{
    bool is_control = character < 0x20 || (character >= 0x7f && character < 0xa0);
    bool is_override = (character >= 0x202a && character <= 0x202e) ||
                       (character >= 0x2066 && character <= 0x2069);
    bool is_separator = character == 0x2028 || character == 0x2029;
    bool is_hidden = (character >= 0xfff9 && character <= 0xfffb) ||
                     (character >= 0xe0000 && character <= 0xe007f);
    return !is_control && !is_override && !is_separator && !is_hidden;
}

void utf8_hide(char *text)
{
    struct slice rest = slice_of_text(text);
    char *out = text;
    while (rest.size > 0) {
        uint32_t character = 0;
        size_t length = utf8_character(rest, &character);
        bool is_shown = length > 0 && utf8_is_shown(character);
        length = length > 0 ? length : 1;
        if (is_shown) {
            memmove(out, rest.data, length);
            out += length;
        } else {
            *out++ = '?';
        }
        rest = slice_of(rest.data + length, rest.size - length);
    }
    *out = '\0';
}

size_t utf8_byte_order_mark_size(const void *text, size_t size)
{
    static const char mark[] = "\xEF\xBB\xBF";
    const size_t mark_size = sizeof(mark) - 1;
    return size >= mark_size && memcmp(text, mark, mark_size) == 0 ? mark_size : 0;
}
