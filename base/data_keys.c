#include "base/data_keys.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"

#define CONTEXT "colfiles"
enum { SUBKEY_ID = 1, SUBKEY_SECRET = 2 };

_Static_assert(DATA_KEY_BYTES == crypto_kdf_KEYBYTES, "what is given is the key to derive from");
_Static_assert(DATA_KEY_ID_BYTES <= crypto_kdf_BYTES_MIN, "an id is a part of a subkey");

void data_key_derive(const uint8_t given[DATA_KEY_BYTES], struct data_key *out_key)
{
    uint8_t id[crypto_kdf_BYTES_MIN];
    crypto_kdf_derive_from_key(id, sizeof id, SUBKEY_ID, CONTEXT, given);
    memcpy(out_key->id, id, sizeof out_key->id);
    crypto_kdf_derive_from_key(out_key->secret, DATA_KEY_BYTES, SUBKEY_SECRET, CONTEXT, given);
}

void data_key_id_text(const uint8_t id[DATA_KEY_ID_BYTES], char out_text[DATA_KEY_ID_TEXT_BYTES])
{
    sodium_bin2hex(out_text, DATA_KEY_ID_TEXT_BYTES, id, DATA_KEY_ID_BYTES);
}

/* NULL, or what is wrong with the line. */
static const char *line_take(struct data_keys *keys, struct slice line)
{
    uint8_t given[DATA_KEY_BYTES];
    size_t size = 0;
    if (line.size > 0 && line.data[0] == '#') {
        return NULL;
    }
    bool is_hex = sodium_hex2bin(given, sizeof given, (const char *)line.data, line.size, " \t\r",
                                 &size, NULL) == 0;
    const char *problem = NULL;
    if (!is_hex || (size != 0 && size != sizeof given)) {
        problem = "is not a key: expected 64 hexadecimal digits";
    } else if (size != 0 && keys->count == DATA_KEYS_MAX) {
        problem = "exceeds the number of keys allowed: remove unused keys";
    } else if (size != 0) {
        data_key_derive(given, &keys->of[keys->count++]);
    }
    sodium_memzero(given, sizeof given);
    return problem;
}

bool data_keys_parse(struct data_keys *keys, struct slice text, char *out_problem)
{
    keys->count = 0;
    if (text.size > DATA_KEYS_TEXT_MAX_BYTES) {
        snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "it is too long for a list of keys");
        return false;
    }
    for (size_t at = 0, number = 1; at < text.size; number++) {
        const uint8_t *end = memchr(text.data + at, '\n', text.size - at);
        size_t size = end == NULL ? text.size - at : (size_t)(end - text.data) - at;
        const char *problem = line_take(keys, slice_of(text.data + at, size));
        if (problem != NULL) {
            snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES, "line %zu %s", number, problem);
            return false;
        }
        at += size + 1;
    }
    if (keys->count == 0) {
        snprintf(out_problem, DATA_KEYS_PROBLEM_BYTES,
                 "it contains no key (create one with `columbactl keys data`)");
    }
    return keys->count > 0;
}

const struct data_key *data_keys_find(const struct data_keys *keys,
                                      const uint8_t id[DATA_KEY_ID_BYTES])
{
    for (uint32_t i = 0; keys != NULL && i < keys->count; i++) {
        if (memcmp(keys->of[i].id, id, DATA_KEY_ID_BYTES) == 0) {
            return &keys->of[i];
        }
    }
    return NULL;
}

const struct data_key *data_keys_newest(const struct data_keys *keys)
{
    COLUMBA_ASSERT(keys->count > 0);
    return &keys->of[keys->count - 1];
}
