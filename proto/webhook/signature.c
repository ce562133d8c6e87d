#include "proto/webhook/signature.h"

#include "base/assert.h"
#include "base/wall_clock.h"
#include "proto/webhook/secret.h"

#define SIGNATURE_TEXT_BYTES                                                                       \
    sodium_base64_ENCODED_LEN(crypto_auth_hmacsha256_BYTES, sodium_base64_VARIANT_ORIGINAL)
#define SIGNATURES_TEXT_BYTES (WEBHOOK_SECRETS_MAX * (sizeof " v1," + SIGNATURE_TEXT_BYTES))

static bool header_add(struct curl_slist *headers, const char *start, const char *value)
{
    char line[32 + SIGNATURES_TEXT_BYTES];
    (void)snprintf(line, sizeof line, "%s%s", start, value);
    return curl_slist_append(headers, line) != NULL;
}

static void signature_make(struct slice key, const char *start, struct slice body,
                           char out_text[SIGNATURE_TEXT_BYTES])
{
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key.data, key.size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)start, strlen(start));
    crypto_auth_hmacsha256_update(&state, body.data, body.size);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_bin2base64(out_text, SIGNATURE_TEXT_BYTES, mac, sizeof mac,
                      sodium_base64_VARIANT_ORIGINAL);
}

bool webhook_sign(struct curl_slist *headers, const char *secret, const struct id *id,
                  struct slice body)
{
    COLUMBA_ASSERT(*secret != '\0' && headers != NULL);
    char name[ID_TEXT_BYTES];
    char seconds[24];
    char start[sizeof name + sizeof seconds + 1];
    id_to_text(id, name);
    (void)snprintf(seconds, sizeof seconds, "%llu", (unsigned long long)(wall_clock_ms() / 1000));
    (void)snprintf(start, sizeof start, "%s.%s.", name, seconds);

    char signatures[SIGNATURES_TEXT_BYTES] = "";
    for (unsigned count = 0; *secret != '\0'; count++) {
        uint8_t key[WEBHOOK_KEY_MAX_BYTES];
        char signature[SIGNATURE_TEXT_BYTES];
        const size_t key_bytes = webhook_secret_next(&secret, key);
        COLUMBA_ASSERT(key_bytes > 0 && count < WEBHOOK_SECRETS_MAX);
        signature_make(slice_of(key, key_bytes), start, body, signature);
        const size_t used = strlen(signatures);
        (void)snprintf(signatures + used, sizeof signatures - used, " v1,%s", signature);
    }
    return header_add(headers, "webhook-id: ", name) &&
           header_add(headers, "webhook-timestamp: ", seconds) &&
           header_add(headers, "webhook-signature:", signatures);
}
