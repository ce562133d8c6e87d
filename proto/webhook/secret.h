/* A signing key, written as Standard Webhooks does: `whsec_` and base64. */
#ifndef COLUMBA_PROTO_WEBHOOK_SECRET_H
#define COLUMBA_PROTO_WEBHOOK_SECRET_H

#include <sodium.h>
#include <stdint.h>
#include <string.h>

#define WEBHOOK_KEY_MIN_BYTES 24u
#define WEBHOOK_KEY_MAX_BYTES 64u
#define WEBHOOK_SECRET_FORM                                                                        \
    "whsec_ and 24 to 64 bytes in base64; make one with `echo whsec_$(openssl rand -base64 32)`"

/* Returns the key's size; 0: the text is not a valid secret. */
static inline size_t webhook_secret_decode(const char *text, uint8_t key[WEBHOOK_KEY_MAX_BYTES])
{
    static const char prefix[] = "whsec_";
    size_t size = 0;
    if (strncmp(text, prefix, strlen(prefix)) != 0) {
        return 0;
    }
    text += strlen(prefix);
    const int failed = sodium_base642bin(key, WEBHOOK_KEY_MAX_BYTES, text, strlen(text), NULL,
                                         &size, NULL, sodium_base64_VARIANT_ORIGINAL);
    return failed == 0 && size >= WEBHOOK_KEY_MIN_BYTES ? size : 0;
}

#endif
