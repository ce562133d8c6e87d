#include "node/store/engine/damage.h"

#include <sodium.h>
#include <stdio.h>

#define KEY_SHOWN_BYTES 32u

static void key_text(struct slice key, char out_text[2 * KEY_SHOWN_BYTES + 1])
{
    sodium_bin2hex(out_text, 2 * KEY_SHOWN_BYTES + 1, key.data,
                   key.size < KEY_SHOWN_BYTES ? key.size : KEY_SHOWN_BYTES);
}

void damage_say(const char *said, struct slice begin, struct slice end, bool is_encrypted,
                char out_text[DAMAGE_TEXT_MAX_BYTES])
{
    char first[2 * KEY_SHOWN_BYTES + 1];
    char last[2 * KEY_SHOWN_BYTES + 1];
    if (is_encrypted) {
        snprintf(out_text, DAMAGE_TEXT_MAX_BYTES, "%.300s", said);
        return;
    }
    key_text(begin, first);
    key_text(end, last);
    snprintf(out_text, DAMAGE_TEXT_MAX_BYTES, "%.300s (keys %s to %s)", said, first, last);
}
