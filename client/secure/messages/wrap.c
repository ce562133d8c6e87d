#include "client/secure/messages/wrap.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "client/secure/messages/envelope.h"
#include "client/secure/reports/proof.h"
#include "proto/content.h"

#define FORMAT 128U
#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define NONCE_AT (1U + ID_BYTES)
#define HEAD_BYTES (NONCE_AT + NONCE_BYTES)

_Static_assert(FORMAT != CONTENT_FORMAT, "the first byte tells a wrap from a content");
_Static_assert(WRAP_OVERHEAD_BYTES == HEAD_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES,
               "the header describes the layout");

/* The label's NUL is hashed, so that no label is a prefix of another. */
static void derive(struct slice key, const char *label, struct slice input, uint8_t *out,
                   size_t size)
{
    crypto_generichash_state state;
    COLUMBA_ASSERT(key.size >= WRAP_KEY_BYTES && key.size <= crypto_generichash_KEYBYTES_MAX);
    crypto_generichash_init(&state, key.data, key.size, size);
    crypto_generichash_update(&state, (const uint8_t *)label, strlen(label) + 1);
    crypto_generichash_update(&state, input.data, input.size);
    crypto_generichash_final(&state, out, size);
    sodium_memzero(&state, sizeof(state));
}

bool wrap_secret_derive(struct slice proof, uint8_t *out_secret)
{
    const struct slice signature = proof_signature(proof);
    if (signature.size == 0) {
        return false;
    }
    derive(signature, "columba message secret", slice_of("", 0), out_secret, WRAP_KEY_BYTES);
    return true;
}

static void key_derive(const uint8_t *secret, uint8_t kind, const struct id *conversation,
                       const struct id *message, struct wrap_key *key)
{
    const struct id ids[] = {*conversation, *message, key->change};
    derive(slice_of(secret, WRAP_KEY_BYTES),
           kind == TEXT_EDIT ? "columba edit key" : "columba reaction key",
           slice_of(ids, sizeof(ids)), key->bytes, WRAP_KEY_BYTES);
}

static void cipher_key_derive(const struct wrap_key *key, uint8_t *out)
{
    derive(slice_of(key->bytes, WRAP_KEY_BYTES), "columba wrap cipher", slice_of("", 0), out,
           WRAP_KEY_BYTES);
}

static void nonce_derive(const struct wrap_key *key, struct slice content, uint8_t *out)
{
    derive(slice_of(key->bytes, WRAP_KEY_BYTES), "columba wrap nonce", content, out, NONCE_BYTES);
}

bool wrap_is(uint8_t kind, struct slice bytes)
{
    const bool size_fits = kind == TEXT_REACTION
                               ? bytes.size == WRAP_OVERHEAD_BYTES + COLUMBA_REACTION_MAX_BYTES
                               : bytes.size > WRAP_OVERHEAD_BYTES;
    return kind != TEXT_MESSAGE && size_fits && bytes.data[0] == FORMAT;
}

void wrap_write(const struct wrap_key *key, struct slice content, uint8_t *out)
{
    uint8_t cipher_key[WRAP_KEY_BYTES];
    COLUMBA_ASSERT(content.size > 0);
    out[0] = FORMAT;
    memcpy(out + 1, key->change.bytes, ID_BYTES);
    nonce_derive(key, content, out + NONCE_AT);
    cipher_key_derive(key, cipher_key);
    crypto_aead_xchacha20poly1305_ietf_encrypt(out + HEAD_BYTES, NULL, content.data, content.size,
                                               out, NONCE_AT, NULL, out + NONCE_AT, cipher_key);
    sodium_memzero(cipher_key, sizeof(cipher_key));
}

/* With any other nonce, a sender could make an edit that is shown but cannot be reported. */
static bool wrap_read(const struct wrap_key *key, struct slice wrap, uint8_t *out)
{
    uint8_t cipher_key[WRAP_KEY_BYTES];
    uint8_t nonce[NONCE_BYTES];
    cipher_key_derive(key, cipher_key);
    const int result = crypto_aead_xchacha20poly1305_ietf_decrypt(
        out, NULL, NULL, wrap.data + HEAD_BYTES, wrap.size - HEAD_BYTES, wrap.data, NONCE_AT,
        wrap.data + NONCE_AT, cipher_key);
    sodium_memzero(cipher_key, sizeof(cipher_key));
    if (result != 0) {
        return false;
    }
    nonce_derive(key, slice_of(out, wrap.size - WRAP_OVERHEAD_BYTES), nonce);
    return sodium_memcmp(nonce, wrap.data + NONCE_AT, NONCE_BYTES) == 0;
}

static enum columba_error content_accept(struct wrapped_change *change, struct slice bytes,
                                         const struct wrap_key *key, struct arena *arena)
{
    struct content content;
    if (change->kind == TEXT_REACTION) {
        change->body = slice_of(bytes.data, strnlen((const char *)bytes.data, bytes.size));
        return COLUMBA_OK;
    }
    if (content_decode(bytes, &content) != COLUMBA_OK ||
        !slice_equal(content.sender, change->sender)) {
        return ERR_WRONG_KEY;
    }
    change->body = bytes;
    change->proof = proof_add_key(change->proof, content.type, key, arena);
    return change->proof.size > 0 ? COLUMBA_OK : ERR_NO_MEMORY;
}

enum columba_error wrap_open(struct wrapped_change *change, const uint8_t *secret,
                             struct arena *arena)
{
    COLUMBA_ASSERT(wrap_is(change->kind, change->body));
    const size_t size = change->body.size - WRAP_OVERHEAD_BYTES;
    uint8_t *bytes = arena_allocate(arena, size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct wrap_key key;
    enum columba_error error = ERR_WRONG_KEY;
    memcpy(key.change.bytes, change->body.data + 1, ID_BYTES);
    key_derive(secret, change->kind, &change->conversation, &change->message, &key);
    if (wrap_read(&key, change->body, bytes)) {
        error = content_accept(change, slice_of(bytes, size), &key, arena);
    }
    sodium_memzero(&key, sizeof(key));
    return error;
}

/* ---- tasks ---- */

/* Each attempt to send has a row, and perhaps another signature. The copy that a session has
 * brought back is the one that the others have read. */
static bool secret_of_file(struct device *device, const struct id *message, uint8_t *out_secret)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT secret FROM texts WHERE conversation = ?1 AND message = ?2 AND length(secret) = ?3"
        " ORDER BY state DESC, epoch DESC LIMIT 1",
        VALUES(of_id(&device->conversation), of_id(message), of_number(WRAP_KEY_BYTES)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        memcpy(out_secret, column_bytes(row, 0).data, WRAP_KEY_BYTES);
    }
    database_enough(row);
    return task_file_end(device) && is_found;
}

/* A store has the proofs of old and of archived messages, which the key file lacks. */
bool wrap_secret_find(struct device *device, const struct id *message, uint8_t *out_secret)
{
    struct slice proof = slice_of(NULL, 0);
    struct text_policy *policy = device->policy;
    const enum columba_error error =
        policy == NULL
            ? COLUMBA_OK
            : policy->proof_find(policy, &device->conversation, message, &device->arena, &proof);
    if (error != COLUMBA_OK) {
        task_fail(device, error, "could not read the changed message from the store: %s",
                  error_text(error));
        return false;
    }
    return wrap_secret_derive(proof, out_secret) || secret_of_file(device, message, out_secret);
}

struct slice wrap_task_seal(struct device *device)
{
    struct task *task = device_task(device);
    COLUMBA_ASSERT(task->kind != TEXT_MESSAGE);
    const struct id message = id_in(&task->message);
    uint8_t padded[COLUMBA_REACTION_MAX_BYTES] = {0};
    const struct slice content =
        task->kind == TEXT_EDIT ? task->body : slice_of(padded, sizeof(padded));
    const size_t size = content.size + WRAP_OVERHEAD_BYTES;
    uint8_t *bytes = task_allocate(device, size);
    struct wrap_key *key = bytes == NULL ? NULL : task_allocate(device, sizeof(*key));
    if (key == NULL) {
        return slice_of(NULL, 0);
    }
    uint8_t secret[WRAP_KEY_BYTES];
    const bool has_secret = wrap_secret_find(device, &message, secret);
    if (device->is_over) {
        return slice_of(NULL, 0);
    }
    /* Unwrapped, the newcomer would read the change. Under any other key, nobody would. */
    if (!has_secret) {
        task_fail(device, ERR_WRONG_KEY,
                  "a member who joined after the message could read this change, because this "
                  "device lacks the message's key: use another device, or send a new message");
        return slice_of(NULL, 0);
    }
    key->change = id_in(&task->change);
    key_derive(secret, task->kind, &device->conversation, &message, key);
    device->wrap_key = key;
    if (task->kind == TEXT_REACTION) {
        COLUMBA_ASSERT(task->body.size > 0 && task->body.size <= sizeof(padded));
        memcpy(padded, task->body.data, task->body.size);
    }
    wrap_write(key, content, bytes);
    sodium_memzero(padded, sizeof(padded));
    sodium_memzero(secret, sizeof(secret));
    return slice_of(bytes, size);
}

bool wrap_task_open(struct device *device)
{
    struct task *task = device_task(device);
    COLUMBA_ASSERT(task->kind != TEXT_MESSAGE);
    struct wrapped_change change = {.kind = task->kind,
                                    .conversation = device->conversation,
                                    .message = id_in(&task->message),
                                    .sender = slice_of_text(task->from),
                                    .body = task->body,
                                    .proof = task->proof};
    uint8_t secret[WRAP_KEY_BYTES];
    const bool has_secret = wrap_secret_find(device, &change.message, secret);
    if (device->is_over) {
        return false;
    }
    const enum columba_error error =
        has_secret ? wrap_open(&change, secret, &device->arena) : ERR_WRONG_KEY;
    sodium_memzero(secret, sizeof(secret));
    if (error == ERR_NO_MEMORY) {
        task_fail(device, error, "%s", error_text(error));
        return false;
    }
    if (error != COLUMBA_OK) {
        task->problem = error;
        task->problem_text = "this device lacks the key that came with the changed message";
        task->wrap = task->body;
        task->body = slice_of(NULL, 0);
        return true;
    }
    task->body = change.body;
    task->proof = change.proof;
    if (task->kind == TEXT_REACTION) {
        return true;
    }
    database_begin(&device->database, DATABASE_WRITE);
    envelope_keep(device, task, task->body);
    return task_file_end(device);
}
