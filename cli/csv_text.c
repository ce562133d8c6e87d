#include "cli/csv_text.h"

#include <stdlib.h>
#include <unistr.h>

#include "cli/printable.h"

static bool needs_guard(struct slice text)
{
    size_t at = 0;
    while (at < text.size && text.data[at] == '\'') {
        at++;
    }
    const bool has_tab = at < text.size && text.data[at] == '\t';
    while (at < text.size && text.data[at] != 0 && strchr(" \t\r\n", text.data[at])) {
        at++;
    }
    return has_tab || (at < text.size && text.data[at] != 0 && strchr("=+-@", text.data[at]));
}

bool csv_text_is_guarded(struct slice cell)
{
    return cell.size > 0 && cell.data[0] == '\'' && needs_guard(cell);
}

/* The size of the \x1b or \u{202e} that the bytes start with; 0: neither. */
static size_t escape_read(const uint8_t *bytes, size_t size, uint32_t *out_code)
{
    char text[sizeof("\\u{10ffff}")] = "";
    if (bytes[0] != '\\') {
        return 0;
    }
    memcpy(text, bytes, size < sizeof(text) ? size : sizeof(text) - 1);
    const bool is_byte = text[1] == 'x';
    char *digits = text + (is_byte ? 2 : 3);
    const size_t count = strspn(digits, "0123456789abcdef");
    if (count < 2 || !(is_byte || (text[1] == 'u' && text[2] == '{' && digits[count] == '}'))) {
        return 0;
    }
    digits[is_byte ? 2 : count] = '\0';
    *out_code = (uint32_t)strtoul(digits, NULL, 16);
    return is_byte ? strlen("\\x1b") : strlen("\\u{}") + count;
}

void csv_text_write(struct slice text)
{
    size_t begin = 0;
    uint32_t code;
    fputs(needs_guard(text) ? "\"'" : "\"", stdout);
    for (size_t at = 0; at < text.size; at++) {
        if (text.data[at] == '"' || escape_read(text.data + at, text.size - at, &code) > 0) {
            printable_write(stdout, (const char *)text.data + begin, at - begin, "");
            fputs(text.data[at] == '"' ? "\"\"" : "\\x5c", stdout);
            begin = at + 1;
        }
    }
    printable_write(stdout, (const char *)text.data + begin, text.size - begin, "");
    putchar('"');
}

size_t csv_text_decode(uint8_t *cell, size_t size)
{
    size_t used = 0;
    for (size_t at = 0; at < size;) {
        uint32_t code = cell[at];
        const size_t escape = escape_read(cell + at, size - at, &code);
        const int length = escape > strlen("\\x1b") ? u8_uctomb(cell + used, code, 4) : 0;
        if (length <= 0) {
            cell[used] = (uint8_t)code;
        }
        used += length > 0 ? (size_t)length : 1;
        at += escape > 0 ? escape : 1;
    }
    if (csv_text_is_guarded(slice_of(cell, used))) {
        memmove(cell, cell + 1, --used);
    }
    return used;
}
