#include "base/s3/signature.h"

#include <md5.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/assert.h"

#define UNRESERVED "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~"
#define ALGORITHM "AWS4-HMAC-SHA256"
#define HASH_BYTES crypto_hash_sha256_BYTES
#define HASH_TEXT_BYTES (2 * HASH_BYTES + 1)
#define DAY_BYTES 8U

struct signing {
    const struct s3_signer *signer;
    struct s3_headers *headers;
    bool is_too_long;
    crypto_hash_sha256_state canonical; /* of the canonical request */
    char names[128];                    /* of the signed headers */
    char time[sizeof "20130524T000000Z"];
    char scope[512];
};

bool s3_escape(const char *text, const char *kept, char *out_text, size_t size)
{
    size_t used = 0;
    *out_text = '\0';
    for (; *text != '\0' && used + sizeof "%00" <= size; text++) {
        const bool is_plain = strchr(UNRESERVED, *text) != NULL || strchr(kept, *text) != NULL;
        used += (size_t)snprintf(out_text + used, sizeof "%00", is_plain ? "%c" : "%%%02X",
                                 (unsigned char)*text);
    }
    return *text == '\0';
}

/* ---- the canonical request ---- */

static void canonical_add(struct signing *signing, struct slice text, char end)
{
    crypto_hash_sha256_update(&signing->canonical, text.data, text.size);
    crypto_hash_sha256_update(&signing->canonical, (const uint8_t *)&end, 1);
}

static void header_add(struct signing *signing, const char *name, struct slice value)
{
    struct s3_headers *headers = signing->headers;
    char *line = headers->text + headers->text_bytes;
    const size_t size = strlen(name) + sizeof ": " + value.size;
    COLUMBA_ASSERT(headers->count < S3_HEADERS_MAX);
    if (size > sizeof headers->text - headers->text_bytes) {
        signing->is_too_long = true;
        return;
    }
    snprintf(line, size, "%s: %.*s", name, (int)value.size, (const char *)value.data);
    headers->lines[headers->count++] = line;
    headers->text_bytes += size;
}

/* In the order of their names. */
static void signed_header_add(struct signing *signing, const char *name, struct slice value)
{
    const size_t used = strlen(signing->names);
    snprintf(signing->names + used, sizeof signing->names - used, "%s%s", used > 0 ? ";" : "",
             name);
    canonical_add(signing, slice_of_text(name), ':');
    canonical_add(signing, value, '\n');
    header_add(signing, name, value);
}

/* A bucket with Object Lock rejects a PUT without it. */
static void checksum_add(struct signing *signing, struct slice body)
{
    uint8_t digest[MD5_DIGEST_LENGTH];
    char text[sodium_base64_ENCODED_LEN(MD5_DIGEST_LENGTH, sodium_base64_VARIANT_ORIGINAL)];
    MD5_CTX state;
    MD5Init(&state);
    MD5Update(&state, body.data, body.size);
    MD5Final(digest, &state);
    sodium_bin2base64(text, sizeof text, digest, sizeof digest, sodium_base64_VARIANT_ORIGINAL);
    signed_header_add(signing, "content-md5", slice_of_text(text));
}

/* Returns the host, without a default port, which a proxy in between might drop. */
static struct slice target_add(struct signing *signing, const char *url)
{
    const char *host = url + strcspn(url, "/") + 2;
    const char *path = host + strcspn(host, "/");
    const char *query = path + strcspn(path, "?");
    const char *port = strncmp(url, "https:", strlen("https:")) == 0 ? ":443" : ":80";
    COLUMBA_ASSERT(*path == '/');
    canonical_add(signing, slice_of(path, (size_t)(query - path)), '\n');
    canonical_add(signing, slice_of_text(*query == '?' ? query + 1 : ""), '\n');
    const size_t host_bytes = (size_t)(path - host);
    const bool has_default_port =
        host_bytes > strlen(port) && memcmp(path - strlen(port), port, strlen(port)) == 0;
    return slice_of(host, host_bytes - (has_default_port ? strlen(port) : 0));
}

static void request_add(struct signing *signing, const char *method, const char *url,
                        struct slice body)
{
    const char *token = signing->signer->credentials->token;
    char body_hash[HASH_TEXT_BYTES] = "UNSIGNED-PAYLOAD";
    if (signing->signer->signs_body) {
        uint8_t hash[HASH_BYTES];
        crypto_hash_sha256(hash, body.data, body.size);
        sodium_bin2hex(body_hash, sizeof body_hash, hash, sizeof hash);
    }
    canonical_add(signing, slice_of_text(method), '\n');
    const struct slice host = target_add(signing, url);
    if (strcmp(method, "PUT") == 0) {
        checksum_add(signing, body);
    }
    signed_header_add(signing, "host", host);
    signed_header_add(signing, "x-amz-content-sha256", slice_of_text(body_hash));
    signed_header_add(signing, "x-amz-date", slice_of_text(signing->time));
    if (token != NULL) {
        signed_header_add(signing, "x-amz-security-token", slice_of_text(token));
    }
    canonical_add(signing, slice_of_text(""), '\n');
    canonical_add(signing, slice_of_text(signing->names), '\n');
    crypto_hash_sha256_update(&signing->canonical, (const uint8_t *)body_hash, strlen(body_hash));
}

/* ---- the signature ---- */

/* `out_code` may be the key's bytes. */
static void hmac(struct slice key, struct slice message, uint8_t out_code[HASH_BYTES])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key.data, key.size);
    crypto_auth_hmacsha256_update(&state, message.data, message.size);
    crypto_auth_hmacsha256_final(&state, out_code);
    sodium_memzero(&state, sizeof state);
}

static void key_derive(const struct signing *signing, uint8_t out_key[HASH_BYTES])
{
    const char *const steps[] = {signing->signer->region, "s3", "aws4_request"};
    char secret[sizeof "AWS4" + S3_CREDENTIALS_MAX_BYTES];
    snprintf(secret, sizeof secret, "AWS4%s", signing->signer->credentials->secret);
    hmac(slice_of_text(secret), slice_of(signing->time, DAY_BYTES), out_key);
    sodium_memzero(secret, strlen(secret));
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        hmac(slice_of(out_key, HASH_BYTES), slice_of_text(steps[i]), out_key);
    }
}

static void authorization_add(struct signing *signing)
{
    uint8_t hash[HASH_BYTES];
    char digits[HASH_TEXT_BYTES];
    char text[S3_CREDENTIALS_MAX_BYTES + 2 * sizeof signing->scope];
    crypto_hash_sha256_final(&signing->canonical, hash);
    sodium_bin2hex(digits, sizeof digits, hash, sizeof hash);
    snprintf(text, sizeof text, ALGORITHM "\n%s\n%s\n%s", signing->time, signing->scope, digits);
    key_derive(signing, hash);
    hmac(slice_of(hash, sizeof hash), slice_of_text(text), hash);
    sodium_bin2hex(digits, sizeof digits, hash, sizeof hash);
    snprintf(text, sizeof text, ALGORITHM " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
             signing->signer->credentials->id, signing->scope, signing->names, digits);
    header_add(signing, "authorization", slice_of_text(text));
}

static void scope_set(struct signing *signing)
{
    const time_t now_s = (time_t)(signing->signer->now_ms / 1000);
    struct tm parts = {0};
#ifdef _WIN32
    gmtime_s(&parts, &now_s);
#else
    gmtime_r(&now_s, &parts);
#endif
    (void)strftime(signing->time, sizeof signing->time, "%Y%m%dT%H%M%SZ", &parts);
    const int size = snprintf(signing->scope, sizeof signing->scope, "%.*s/%s/s3/aws4_request",
                              (int)DAY_BYTES, signing->time, signing->signer->region);
    signing->is_too_long = size >= (int)sizeof signing->scope;
}

bool s3_sign(const struct s3_signer *signer, const char *method, const char *url, struct slice body,
             struct s3_headers *out_headers)
{
    struct signing signing = {.signer = signer, .headers = out_headers};
    COLUMBA_ASSERT(signer->credentials->id != NULL && signer->credentials->secret != NULL);
    out_headers->count = 0;
    out_headers->text_bytes = 0;
    crypto_hash_sha256_init(&signing.canonical);
    scope_set(&signing);
    request_add(&signing, method, url, body);
    authorization_add(&signing);
    sodium_memzero(&signing.canonical, sizeof signing.canonical);
    return !signing.is_too_long;
}
