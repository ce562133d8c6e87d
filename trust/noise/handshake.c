#include "trust/noise/handshake.h"

#include <sodium.h>

#include "base/assert.h"

/*
 * The patterns as the framework writes them, a letter a token:
 *
 *   e, s             a public key is sent: the fresh one, the static one
 *   E (ee), S (ss)   a secret is agreed on between the two fresh, the two static keys
 *   i (es), r (se)   … the initiator's fresh and the responder's static key, and the reverse
 *
 * Before the first message: which keys of the initiator, then of the responder, are known.
 */
struct pattern {
    const char *name;
    const char *known_of_initiator;
    const char *known_of_responder;
    const char *const steps[4];
    bool responder_begins;
};

static const struct pattern patterns[NOISE_PATTERNS] = {
    [NOISE_XX] = {"Noise_XX_25519_ChaChaPoly_BLAKE2b", "", "", {"e", "eEsi", "sr"}, false},
    [NOISE_IK] = {"Noise_IK_25519_ChaChaPoly_BLAKE2b", "", "s", {"eisS", "eEr"}, false},
    [NOISE_KK] = {"Noise_KK_25519_ChaChaPoly_BLAKE2b", "s", "s", {"eiS", "eEr"}, false},
    [NOISE_XX_FALLBACK] =
        {"Noise_XXfallback_25519_ChaChaPoly_BLAKE2b", "e", "", {"eEsi", "sr"}, true},
};

void noise_pair_init(struct noise_pair *pair, const uint8_t *secret)
{
    memcpy(pair->secret, secret, sizeof pair->secret);
    crypto_scalarmult_base(pair->public, pair->secret);
}

static struct slice key_slice(const uint8_t *key)
{
    return slice_of(key, NOISE_KEY_BYTES);
}

/* ---- what is known beforehand ---- */

static void known_mix(struct noise_handshake *handshake, const char *known, bool is_own,
                      const uint8_t *remote)
{
    for (; *known != '\0'; known++) {
        bool is_fresh = *known == 'e';
        const uint8_t *key = is_fresh ? handshake->fresh.public : handshake->own.public;
        if (!is_own) {
            uint8_t *kept = is_fresh ? handshake->remote_fresh : handshake->remote_static;
            COLUMBA_ASSERT(remote != NULL);
            memcpy(kept, remote, NOISE_KEY_BYTES);
            key = kept;
        }
        noise_mix_hash(&handshake->symmetric, key_slice(key));
    }
}

void noise_begin(struct noise_handshake *handshake, const struct noise_setup *setup)
{
    const struct pattern *pattern = &patterns[setup->pattern];
    *handshake = (struct noise_handshake){
        .own = *setup->own,
        .fresh = *setup->fresh,
        .memo = setup->memo,
        .step = pattern->steps,
        .is_initiator = setup->is_initiator,
        .is_writing = setup->is_initiator != pattern->responder_begins,
    };
    noise_symmetric_init(&handshake->symmetric, slice_of_text(pattern->name));
    noise_mix_hash(&handshake->symmetric, setup->prologue);
    known_mix(handshake, pattern->known_of_initiator, setup->is_initiator, setup->remote);
    known_mix(handshake, pattern->known_of_responder, !setup->is_initiator, setup->remote);
}

/* ---- tokens ---- */

/* False: the other key is one of those few that agree on the same secret with everybody. */
static bool secret_agree(const struct noise_handshake *handshake, char token, uint8_t *out)
{
    bool is_fresh = token == 'E' || token == (handshake->is_initiator ? 'i' : 'r');
    bool is_remote_fresh = token == 'E' || token == (handshake->is_initiator ? 'r' : 'i');
    return crypto_scalarmult(out, is_fresh ? handshake->fresh.secret : handshake->own.secret,
                             is_remote_fresh ? handshake->remote_fresh
                                             : handshake->remote_static) == 0;
}

static bool static_secret_agree(const struct noise_handshake *handshake, uint8_t *out)
{
    const struct slice keys[] = {key_slice(handshake->own.public),
                                 key_slice(handshake->remote_static)};
    const struct memo_name name = memo_name_of(MEMO_SECRET, keys, 2);
    const uint8_t *kept = memo_find(handshake->memo, &name);
    if (kept != NULL) {
        memcpy(out, kept, crypto_scalarmult_BYTES);
        return true;
    }
    if (!secret_agree(handshake, 'S', out)) {
        return false;
    }
    memo_keep(handshake->memo, &name, out);
    return true;
}

static bool secret_mix(struct noise_handshake *handshake, char token)
{
    uint8_t secret[crypto_scalarmult_BYTES];
    bool is_agreed = token == 'S' ? static_secret_agree(handshake, secret)
                                  : secret_agree(handshake, token, secret);
    if (is_agreed) {
        noise_mix_key(&handshake->symmetric, slice_of(secret, sizeof secret));
    }
    sodium_memzero(secret, sizeof secret);
    return is_agreed;
}

static size_t token_size(char token, bool is_sealed)
{
    if (token == 'e') {
        return NOISE_KEY_BYTES;
    }
    return token == 's' ? NOISE_KEY_BYTES + (is_sealed ? NOISE_TAG_BYTES : 0) : 0;
}

size_t noise_write_size(const struct noise_handshake *handshake, size_t payload_bytes)
{
    bool is_sealed = handshake->symmetric.has_key;
    size_t size = payload_bytes;
    for (const char *token = *handshake->step; *token != '\0'; token++) {
        size += token_size(*token, is_sealed);
        is_sealed = is_sealed || (*token != 'e' && *token != 's');
    }
    return size + (is_sealed ? NOISE_TAG_BYTES : 0);
}

static void step_end(struct noise_handshake *handshake)
{
    handshake->step++;
    handshake->is_writing = !handshake->is_writing;
}

bool noise_write(struct noise_handshake *handshake, struct slice payload, uint8_t *out_message)
{
    struct noise_symmetric *symmetric = &handshake->symmetric;
    uint8_t *out = out_message;
    COLUMBA_ASSERT(!noise_is_done(handshake) && handshake->is_writing);
    COLUMBA_ASSERT(noise_write_size(handshake, payload.size) <= NOISE_MESSAGE_MAX_BYTES);
    for (const char *token = *handshake->step; *token != '\0'; token++) {
        size_t size = token_size(*token, symmetric->has_key);
        if (*token == 'e') {
            memcpy(out, handshake->fresh.public, NOISE_KEY_BYTES);
            noise_mix_hash(symmetric, key_slice(out));
        } else if (*token == 's') {
            noise_seal_and_hash(symmetric, key_slice(handshake->own.public), out);
        } else if (!secret_mix(handshake, *token)) {
            return false;
        }
        out += size;
    }
    noise_seal_and_hash(symmetric, payload, out);
    step_end(handshake);
    return true;
}

static bool token_read(struct noise_handshake *handshake, char token, struct slice bytes)
{
    if (token == 'e') {
        memcpy(handshake->remote_fresh, bytes.data, NOISE_KEY_BYTES);
        noise_mix_hash(&handshake->symmetric, bytes);
        return true;
    }
    if (token == 's') {
        return noise_open_and_hash(&handshake->symmetric, bytes, handshake->remote_static);
    }
    return secret_mix(handshake, token);
}

bool noise_read(struct noise_handshake *handshake, struct slice message, uint8_t *out_payload,
                size_t *out_payload_bytes)
{
    COLUMBA_ASSERT(!noise_is_done(handshake) && !handshake->is_writing);
    if (message.size > NOISE_MESSAGE_MAX_BYTES) {
        return false;
    }
    for (const char *token = *handshake->step; *token != '\0'; token++) {
        size_t size = token_size(*token, handshake->symmetric.has_key);
        if (message.size < size || !token_read(handshake, *token, slice_of(message.data, size))) {
            return false;
        }
        message = slice_of(message.data + size, message.size - size);
    }
    size_t overhead = noise_overhead(&handshake->symmetric);
    if (message.size < overhead ||
        !noise_open_and_hash(&handshake->symmetric, message, out_payload)) {
        return false;
    }
    *out_payload_bytes = message.size - overhead;
    step_end(handshake);
    return true;
}

/* ---- the end ---- */

bool noise_is_done(const struct noise_handshake *handshake)
{
    return *handshake->step == NULL;
}

void noise_wipe(struct noise_handshake *handshake)
{
    sodium_memzero(handshake, sizeof *handshake);
}

void noise_finish(struct noise_handshake *handshake, struct noise_cipher *out_sending,
                  struct noise_cipher *out_receiving)
{
    COLUMBA_ASSERT(noise_is_done(handshake));
    if (handshake->is_initiator) {
        noise_split(&handshake->symmetric, out_sending, out_receiving);
    } else {
        noise_split(&handshake->symmetric, out_receiving, out_sending);
    }
    noise_wipe(handshake);
}
