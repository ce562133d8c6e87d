/* The key in `push_secret`, written as Standard Webhooks does: `whsec_` and base64. */
#ifndef COLUMBA_NODE_SHELL_PUSH_SECRET_H
#define COLUMBA_NODE_SHELL_PUSH_SECRET_H

#include <sodium.h>
#include <stdint.h>
#include <string.h>

#define PUSH_KEY_MIN_BYTES 24u
#define PUSH_KEY_MAX_BYTES 64u

/* Returns the key's size; 0: the text is not a valid secret. */
static inline size_t push_secret_decode(const char *text, uint8_t key[PUSH_KEY_MAX_BYTES])
{
    static const char prefix[] = "whsec_";
    size_t size = 0;
    if (strncmp(text, prefix, strlen(prefix)) != 0) {
        return 0;
    }
    text += strlen(prefix);
    const int failed = sodium_base642bin(key, PUSH_KEY_MAX_BYTES, text, strlen(text), NULL, &size,
                                         NULL, sodium_base64_VARIANT_ORIGINAL);
    return failed == 0 && size >= PUSH_KEY_MIN_BYTES ? size : 0;
}

#endif
