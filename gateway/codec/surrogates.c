#include "gateway/codec/surrogates.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define ESCAPE_BYTES (sizeof("\\ud83d") - 1)
#define HALF_MASK 0xfc00U
#define HIGH_HALF 0xd800U
#define LOW_HALF 0xdc00U

/* HIGH_HALF or LOW_HALF if the text starts with the escape of a surrogate. */
static unsigned long half_at(const char *text, size_t size)
{
    if (size < ESCAPE_BYTES || text[0] != '\\' || text[1] != 'u') {
        return 0;
    }
    const char digits[] = {text[2], text[3], text[4], text[5], '\0'};
    return strtoul(digits, NULL, 16) & HALF_MASK;
}

void surrogates_replace(char *json, size_t size, const char *escape)
{
    COLUMBA_ASSERT(strlen(escape) == ESCAPE_BYTES);
    for (size_t at = 0; at < size;) {
        const unsigned long half = half_at(json + at, size - at);
        const size_t next = at + ESCAPE_BYTES;
        if (half == HIGH_HALF && half_at(json + next, size - next) == LOW_HALF) {
            at = next + ESCAPE_BYTES;
        } else if (half == HIGH_HALF || half == LOW_HALF) {
            memcpy(json + at, escape, ESCAPE_BYTES);
            at = next;
        } else {
            at += json[at] == '\\' ? 2 : 1;
        }
    }
}
