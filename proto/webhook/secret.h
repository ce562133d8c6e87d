/*
 * Signing keys, each written as Standard Webhooks does: `whsec_` and base64. During a rotation
 * there are several, separated by white space, and each signs every request.
 */
#ifndef COLUMBA_PROTO_WEBHOOK_SECRET_H
#define COLUMBA_PROTO_WEBHOOK_SECRET_H

#include <sodium.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define WEBHOOK_KEY_MIN_BYTES 24u
#define WEBHOOK_KEY_MAX_BYTES 64u
#define WEBHOOK_SECRETS_MAX 4U
#define WEBHOOK_SECRET_SEPARATORS " \t\r\n"
#define WEBHOOK_SECRET_FORM                                                                        \
    "whsec_ and 24 to 64 bytes in base64; make one with `echo whsec_$(openssl rand -base64 32)`"

/* Decodes the first secret, and moves `*text` past it. Returns the key's size; 0: it is invalid. */
static inline size_t webhook_secret_next(const char **text, uint8_t key[WEBHOOK_KEY_MAX_BYTES])
{
    static const char prefix[] = "whsec_";
    if (strncmp(*text, prefix, strlen(prefix)) != 0) {
        return 0;
    }
    const char *encoded = *text + strlen(prefix);
    const size_t length = strcspn(encoded, WEBHOOK_SECRET_SEPARATORS);
    size_t size = 0;
    const int failed = sodium_base642bin(key, WEBHOOK_KEY_MAX_BYTES, encoded, length, NULL, &size,
                                         NULL, sodium_base64_VARIANT_ORIGINAL);
    *text = encoded + length + strspn(encoded + length, WEBHOOK_SECRET_SEPARATORS);
    return failed == 0 && size >= WEBHOOK_KEY_MIN_BYTES ? size : 0;
}

static inline bool webhook_secrets_are_valid(const char *text)
{
    uint8_t key[WEBHOOK_KEY_MAX_BYTES];
    for (unsigned i = 0; i < WEBHOOK_SECRETS_MAX && webhook_secret_next(&text, key) > 0; i++) {
        if (*text == '\0') {
            return true;
        }
    }
    return false;
}

#endif
