#include "proto/jwt/backend_jwt.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/utf8.h"

#define BASE64URL sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define HEADER "{\"alg\":\"HS256\",\"typ\":\"JWT\"}"
/* RFC 7518, section 3.2. */
#define SECRET_MIN_BYTES 32U
#define SECRET_ADVICE "make one with: head -c 32 /dev/urandom | base64"

static bool has_text(struct slice bytes, const char *text)
{
    const size_t size = strlen(text);
    for (size_t at = 0; at + size <= bytes.size; at++) {
        if (memcmp(bytes.data + at, text, size) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_public_key(struct slice file)
{
    static const char *const marks[] = {"-----BEGIN", "\"kty\"", "ssh-rsa ", "ssh-ed25519 ",
                                        "ecdsa-sha2-"};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (has_text(file, marks[i])) {
            return true;
        }
    }
    return false;
}

const char *backend_jwt_secret_read(struct slice file, struct slice *out_secret)
{
    const size_t mark_size = utf8_byte_order_mark_size(file.data, file.size);
    if (mark_size > 0) {
        file = slice_of(file.data + mark_size, file.size - mark_size);
    }
    while (file.size > 0 &&
           (file.data[file.size - 1] == '\n' || file.data[file.size - 1] == '\r')) {
        file.size--;
    }
    /* Anyone could sign with a public key that is taken for a secret. */
    if (is_public_key(file)) {
        return BACKEND_JWT_PUBLIC_KEY;
    }
    if (file.size < SECRET_MIN_BYTES) {
        return "HS256 needs a secret of at least 32 bytes; " SECRET_ADVICE;
    }
    /* Trimming would change some binary secrets, and only those. */
    if (memchr(file.data, 0, file.size) != NULL || !utf8_is_valid(file)) {
        return "the secret must be UTF-8 text; " SECRET_ADVICE;
    }
    *out_secret = file;
    return NULL;
}

static void part_append(char *jwt, struct slice part)
{
    size_t used = strlen(jwt);
    if (used > 0) {
        jwt[used] = '.';
        used++;
    }
    COLUMBA_ASSERT(used + sodium_base64_encoded_len(part.size, BASE64URL) <= BACKEND_JWT_MAX_BYTES);
    sodium_bin2base64(jwt + used, BACKEND_JWT_MAX_BYTES - used, part.data, part.size, BASE64URL);
}

void backend_jwt_sign(struct slice secret, struct slice payload,
                      char out_jwt[BACKEND_JWT_MAX_BYTES])
{
    COLUMBA_ASSERT(secret.size >= SECRET_MIN_BYTES);
    COLUMBA_ASSERT(payload.size > 0 && payload.size <= BACKEND_JWT_PAYLOAD_MAX_BYTES);
    out_jwt[0] = '\0';
    part_append(out_jwt, slice_of_text(HEADER));
    part_append(out_jwt, payload);

    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, secret.data, secret.size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)out_jwt, strlen(out_jwt));
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_memzero(&state, sizeof(state));
    part_append(out_jwt, slice_of(mac, sizeof(mac)));
}
