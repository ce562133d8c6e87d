#include "tools/screen/sign.h"

#include <string.h>
#include <unigbrk.h>
#include <unilbrk.h>
#include <wchar.h>

#include "base/assert.h"
#include "base/utf8.h"

#define REPLACEMENT "\xef\xbf\xbd"
#define JOINER 0x200du
#define SELECTOR_FIRST 0xfe00u
#define SELECTOR_LAST 0xfe0fu
#define SKIN_FIRST 0x1f3fbu
#define SKIN_LAST 0x1f3ffu
/* As much of a text as is looked at for the end of one line: wider than any terminal. */
#define LINE_MAX_BYTES 4096u
/* The longest that is taken for one character: a family, and a dozen of marks. */
#define CLUSTER_MAX_BYTES 64u

static struct slice rest_of(struct slice text, size_t from)
{
    return slice_of(text.data + from, text.size - from);
}

/* What joins signs, or chooses their form or colour, is not shown: some terminals make one sign of
 * it and the one before, others two. */
static bool is_joining(uint32_t character)
{
    return character == JOINER || (character >= SELECTOR_FIRST && character <= SELECTOR_LAST) ||
           (character >= SKIN_FIRST && character <= SKIN_LAST);
}

static struct sign replacement(size_t taken)
{
    struct sign sign = {.columns = 1, .taken = taken};
    memcpy(sign.text, REPLACEMENT, sizeof(REPLACEMENT));
    return sign;
}

/* The marks that follow; more than fit are not shown. */
static void take_marks(struct sign *sign, struct slice text, size_t bytes)
{
    int characters = 1;
    while (sign->taken < text.size) {
        uint32_t character;
        struct slice rest = rest_of(text, sign->taken);
        size_t length = utf8_character(rest, &character);
        if (length == 0 || !utf8_is_shown(character) ||
            (wcwidth((wchar_t)character) != 0 && !is_joining(character))) {
            break;
        }
        if (!is_joining(character) && characters < SIGN_CHARACTERS_MAX) {
            memcpy(sign->text + bytes, rest.data, length);
            bytes += length;
            characters++;
        }
        sign->taken += length;
    }
    sign->text[bytes] = '\0';
}

struct sign sign_next(struct slice text)
{
    COLUMBA_ASSERT(text.size > 0);
    uint32_t character;
    size_t length = utf8_character(text, &character);
    if (length == 0) {
        return replacement(1);
    }
    if (character == '\n' || character == '\t') {
        return (struct sign){.text = " ", .columns = 1, .taken = 1};
    }
    int columns = wcwidth((wchar_t)character);
    if (columns == 0) { /* a mark on nothing */
        return (struct sign){.taken = length};
    }
    if (columns < 0 || !utf8_is_shown(character)) {
        return replacement(length);
    }
    struct sign sign = {.columns = (uint8_t)columns, .taken = length};
    memcpy(sign.text, text.data, length);
    take_marks(&sign, text, length);
    return sign;
}

int sign_columns(struct slice text)
{
    int columns = 0;
    for (size_t at = 0; at < text.size;) {
        struct sign sign = sign_next(rest_of(text, at));
        columns += sign.columns;
        at += sign.taken;
    }
    return columns;
}

size_t sign_end(struct slice text, size_t from)
{
    size_t size = text.size - from < CLUSTER_MAX_BYTES ? text.size - from : CLUSTER_MAX_BYTES;
    char breaks[CLUSTER_MAX_BYTES];
    u8_grapheme_breaks(text.data + from, size, breaks);
    size_t length = 1;
    while (length < size && !breaks[length]) {
        length++;
    }
    while (from + length < text.size && (text.data[from + length] & 0xc0) == 0x80) {
        length++; /* a longer one is cut between characters */
    }
    return from + length;
}

/* From the beginning of the line: which flags a row of regional indicators makes is not to be seen
 * from its end. */
size_t sign_begin(struct slice text, size_t from)
{
    size_t at = from;
    while (at > 0 && (at == from || text.data[at - 1] != '\n')) {
        at--;
    }
    size_t begin = at;
    while (at < from) {
        begin = at;
        at = sign_end(text, at);
    }
    return begin;
}

/* How many bytes fit, a line break included; blanks at the end of a line may stand over it. */
static size_t fitting(struct slice text, int columns)
{
    size_t at = 0;
    while (at < text.size) {
        struct sign sign = sign_next(rest_of(text, at));
        if (text.data[at] == '\n') {
            return at + 1;
        }
        columns -= sign.columns;
        if (columns < 0 && text.data[at] != ' ') {
            return at;
        }
        at += sign.taken;
    }
    return at;
}

size_t sign_line(struct slice text, int columns)
{
    struct slice head =
        slice_of(text.data, text.size < LINE_MAX_BYTES ? text.size : LINE_MAX_BYTES);
    size_t end = fitting(head, columns);
    if (end == text.size || text.data[end - (end > 0)] == '\n') {
        return end;
    }
    /* Whether it may end there hangs on the character that follows. */
    size_t looked_at = head.size - end < 4 ? head.size : end + 4;
    char breaks[LINE_MAX_BYTES];
    u8_possible_linebreaks(head.data, looked_at, "UTF-8", breaks);
    for (size_t at = end; at > 0 && at < looked_at; at--) {
        if (breaks[at] == UC_BREAK_POSSIBLE) {
            return at;
        }
    }
    return end > 0 ? end : sign_next(text).taken;
}
