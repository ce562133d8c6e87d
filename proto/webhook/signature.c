#include "proto/webhook/signature.h"

#include "base/assert.h"
#include "base/wall_clock.h"
#include "proto/webhook/secret.h"

static bool header_add(struct curl_slist *headers, const char *start, const char *value)
{
    char line[128];
    (void)snprintf(line, sizeof line, "%s%s", start, value);
    return curl_slist_append(headers, line) != NULL;
}

bool webhook_sign(struct curl_slist *headers, const char *secret, const struct id *id,
                  struct slice body)
{
    uint8_t key[WEBHOOK_KEY_MAX_BYTES];
    const size_t key_bytes = webhook_secret_decode(secret, key);
    COLUMBA_ASSERT(key_bytes > 0 && headers != NULL);
    char name[ID_TEXT_BYTES];
    char seconds[24];
    char start[sizeof name + sizeof seconds + 1];
    id_to_text(id, name);
    (void)snprintf(seconds, sizeof seconds, "%llu", (unsigned long long)(wall_clock_ms() / 1000));
    (void)snprintf(start, sizeof start, "%s.%s.", name, seconds);

    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    char signature[sodium_base64_ENCODED_LEN(sizeof mac, sodium_base64_VARIANT_ORIGINAL)];
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key, key_bytes);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)start, strlen(start));
    crypto_auth_hmacsha256_update(&state, body.data, body.size);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_bin2base64(signature, sizeof signature, mac, sizeof mac, sodium_base64_VARIANT_ORIGINAL);
    return header_add(headers, "webhook-id: ", name) &&
           header_add(headers, "webhook-timestamp: ", seconds) &&
           header_add(headers, "webhook-signature: v1,", signature);
}
