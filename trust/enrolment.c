#include "trust/enrolment.h"

#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/cursor.h"

#define FORM 1u
#define HAS_SIGNER 128u
#define SEAL_CONTEXT "columba token 1"
#define BEGIN_BYTES (sizeof ENROLMENT_BEGIN - 1)

static const char spaces[] = " \t\r\n";

bool identity_is_token(const struct identity *identity)
{
    struct certificate own;
    return identity->credentials_bytes > 0 && certificate_view(identity->credentials, &own) &&
           own.kind == CERTIFICATE_TOKEN;
}

/* ---- as a text ---- */

void enrolment_format(const struct identity *token, char *out_text)
{
    uint8_t bytes[ENROLMENT_BYTES_MAX];
    const struct authority *cluster = &token->cluster;
    bool has_signer = memcmp(cluster->name, cluster->key, sizeof cluster->key) != 0;
    struct writer writer = writer_of(bytes, sizeof bytes);
    COLUMBA_ASSERT(identity_is_token(token) && token->has_key);
    writer_u8(&writer, FORM);
    writer_u8(&writer, (uint8_t)((has_signer ? HAS_SIGNER : 0) |
                                 token->credentials_bytes / CERTIFICATE_BYTES));
    writer_bytes(&writer, slice_of(cluster->name, sizeof cluster->name));
    writer_bytes(&writer, slice_of(cluster->key, has_signer ? sizeof cluster->key : 0));
    writer_bytes(&writer, slice_of(token->pair.secret, sizeof token->pair.secret));
    writer_bytes(&writer, identity_credentials(token));
    COLUMBA_ASSERT(!writer.failed);
    memcpy(out_text, ENROLMENT_BEGIN, BEGIN_BYTES);
    sodium_bin2base64(out_text + BEGIN_BYTES, ENROLMENT_TEXT_BYTES - BEGIN_BYTES, bytes,
                      writer_done(&writer).size, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    sodium_memzero(bytes, sizeof bytes);
}

static struct slice space_skip(struct slice text)
{
    while (text.size > 0 && memchr(spaces, text.data[0], sizeof spaces - 1) != NULL) {
        text = slice_of(text.data + 1, text.size - 1);
    }
    return text;
}

bool enrolment_is_meant(struct slice text)
{
    text = space_skip(text);
    return text.size >= BEGIN_BYTES && memcmp(text.data, ENROLMENT_BEGIN, BEGIN_BYTES) == 0;
}

static void key_read(struct reader *reader, uint8_t *out_key)
{
    struct slice key = reader_bytes(reader, NOISE_KEY_BYTES);
    if (!reader->failed) {
        memcpy(out_key, key.data, NOISE_KEY_BYTES);
    }
}

/* NULL, or what is wrong. */
static const char *bytes_read(struct slice bytes, struct identity *token)
{
    struct reader reader = reader_of(bytes);
    uint8_t form = reader_u8(&reader);
    uint8_t certificates = reader_u8(&reader);
    bool has_signer = (certificates & HAS_SIGNER) != 0;
    if (!reader.failed && form != FORM) {
        return "it is from a newer version";
    }
    key_read(&reader, token->cluster.name);
    memcpy(token->cluster.key, token->cluster.name, sizeof token->cluster.key);
    if (has_signer) {
        key_read(&reader, token->cluster.key);
    }
    key_read(&reader, token->pair.secret);
    struct slice credentials = reader_bytes(&reader, reader_left(&reader));
    if (reader.failed || credentials.size == 0 || credentials.size > CREDENTIALS_MAX_BYTES ||
        credentials.size != (certificates & ~HAS_SIGNER) * CERTIFICATE_BYTES) {
        return "it is incomplete";
    }
    memcpy(token->credentials, credentials.data, credentials.size);
    token->credentials_bytes = credentials.size;
    token->has_key = true;
    crypto_scalarmult_base(token->pair.public, token->pair.secret);
    return identity_is_token(token) &&
                   memcmp(token->pair.public, token->credentials + CERTIFICATE_KEY_AT,
                          NOISE_KEY_BYTES) == 0
               ? NULL
               : "its parts do not match";
}

enum columba_error enrolment_parse(struct slice text, struct identity *out_token, char *out_problem)
{
    uint8_t bytes[ENROLMENT_BYTES_MAX];
    struct identity token = {0};
    size_t size = 0;
    const char *problem = "a token begins with " ENROLMENT_BEGIN;
    if (enrolment_is_meant(text)) {
        text = space_skip(text);
        text = slice_of(text.data + BEGIN_BYTES, text.size - BEGIN_BYTES);
        bool is_read =
            sodium_base642bin(bytes, sizeof bytes, (const char *)text.data, text.size, spaces,
                              &size, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0;
        problem = is_read ? bytes_read(slice_of(bytes, size), &token) : "it is incomplete";
    }
    if (problem == NULL) {
        *out_token = token;
    } else {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "the token cannot be read: %s", problem);
    }
    sodium_memzero(bytes, sizeof bytes);
    identity_wipe(&token);
    return problem == NULL ? COLUMBA_OK : ERR_INVALID;
}

/* ---- what lies ready ---- */

/* Each key seals one text only, so the nonce may be the same for all. */
static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

static void seal_key_make(const struct identity *token, uint8_t *out_key)
{
    crypto_generichash(out_key, NOISE_KEY_BYTES, (const uint8_t *)SEAL_CONTEXT,
                       sizeof SEAL_CONTEXT - 1, token->pair.secret, sizeof token->pair.secret);
}

void enrolment_seal(const struct identity *token, struct slice text, uint8_t *out)
{
    uint8_t key[NOISE_KEY_BYTES];
    seal_key_make(token, key);
    crypto_aead_xchacha20poly1305_ietf_encrypt(out, NULL, text.data, text.size, NULL, 0, NULL,
                                               nonce, key);
    sodium_memzero(key, sizeof key);
}

bool enrolment_open(const struct identity *token, struct slice sealed, uint8_t *out)
{
    uint8_t key[NOISE_KEY_BYTES];
    seal_key_make(token, key);
    bool is_open = sealed.size >= ENROLMENT_SEAL_BYTES &&
                   crypto_aead_xchacha20poly1305_ietf_decrypt(
                       out, NULL, NULL, sealed.data, sealed.size, NULL, 0, nonce, key) == 0;
    sodium_memzero(key, sizeof key);
    return is_open;
}
