#include "client/secure/reports/proof.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/mls/group/signed.h"
#include "client/mls/wire/frame.h"
#include "proto/content.h"

/* The key, the signature, the type and a length. */
#define FIXED_BYTES (crypto_sign_PUBLICKEYBYTES + crypto_sign_BYTES + 11U)
#define TYPE_AT (crypto_sign_PUBLICKEYBYTES + crypto_sign_BYTES)

_Static_assert(sizeof(struct wrap_key) == ID_BYTES + WRAP_KEY_BYTES, "a proof has its bytes");

static struct slice proof_write(struct mls_signed parts, struct slice key, struct slice content,
                                struct arena *arena)
{
    COLUMBA_ASSERT(content.size > CONTENT_TYPE_AT && parts.frame.size > content.size);
    const size_t head_bytes = parts.frame.size - content.size;
    const size_t size = FIXED_BYTES + parts.context.size + head_bytes;
    uint8_t *bytes = arena_allocate(arena, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(bytes, size);
    writer_bytes(&writer, key);
    writer_bytes(&writer, parts.signature);
    writer_u8(&writer, content.data[CONTENT_TYPE_AT]);
    writer_sized(&writer, parts.context);
    writer_bytes(&writer, slice_of(parts.frame.data, head_bytes));
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct slice proof_make(const struct mls_outcome *outcome, struct arena *arena)
{
    const struct slice data = outcome->event->data;
    COLUMBA_ASSERT(data.size > TEXT_HEAD_BYTES);
    return proof_write(mls_outcome_signed(outcome), outcome->event->credential.signature_key,
                       slice_of(data.data + TEXT_HEAD_BYTES, data.size - TEXT_HEAD_BYTES), arena);
}

struct slice proof_make_own(const struct mls_outcome *outcome, struct slice key,
                            struct slice content, struct arena *arena)
{
    return proof_write(mls_outcome_signed_own(outcome), key, content, arena);
}

struct slice proof_add_key(struct slice proof, uint8_t type, const struct wrap_key *key,
                           struct arena *arena)
{
    COLUMBA_ASSERT(proof.size >= FIXED_BYTES);
    uint8_t *bytes = arena_allocate(arena, proof.size + sizeof(*key));
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    memcpy(bytes, proof.data, proof.size);
    memcpy(bytes + proof.size, key, sizeof(*key));
    bytes[TYPE_AT] = type;
    return slice_of(bytes, proof.size + sizeof(*key));
}

struct slice proof_signature(struct slice proof)
{
    return proof.size >= FIXED_BYTES
               ? slice_of(proof.data + crypto_sign_PUBLICKEYBYTES, crypto_sign_BYTES)
               : slice_of(NULL, 0);
}

struct slice proof_key(struct slice proof)
{
    return slice_of(proof.data, proof.size >= FIXED_BYTES ? crypto_sign_PUBLICKEYBYTES : 0);
}

/* The lengths inside the frame must agree with the claim. Otherwise a reporter could move bytes
 * between the content and its neighbours, and the signature would still hold. */
static bool frame_matches(struct slice bytes, const struct proof_claim *claim, size_t body_bytes)
{
    struct reader reader = reader_of(bytes);
    struct mls_frame frame;
    struct label label;
    if (mls_read_frame_head(&reader, &frame) != MLS_OK ||
        !label_read(frame.authenticated_data, &label)) {
        return false;
    }
    const struct slice data = mls_read_vector(&reader);
    return reader_is_done(&reader) && frame.content_type == MLS_CONTENT_APPLICATION &&
           data.size == TEXT_HEAD_BYTES + body_bytes && data.data[0] == TEXT_FORM &&
           data.data[1] == claim->kind && id_equal(&label.message, &claim->message) &&
           frame.group_id.size > ID_BYTES &&
           memcmp(frame.group_id.data, claim->conversation.bytes, ID_BYTES) == 0;
}

/* `wrap_key` NULL: the content itself was signed. */
static enum columba_error signature_verify(struct slice proof, const struct proof_claim *claim,
                                           const struct wrap_key *wrap_key, struct arena *arena)
{
    struct reader reader = reader_of(proof);
    const struct slice key = reader_bytes(&reader, crypto_sign_PUBLICKEYBYTES);
    const struct slice signature = reader_bytes(&reader, crypto_sign_BYTES);
    const uint8_t type = reader_u8(&reader);
    const struct slice context = reader_sized(&reader);
    const struct slice head = reader_bytes(&reader, reader_left(&reader));
    const uint8_t shown_type = type == CONTENT_TYPE_SYSTEM ? CONTENT_TYPE_TEXT : type;
    if (reader.failed || head.size == 0 || claim->content.size <= CONTENT_TYPE_AT ||
        claim->content.data[CONTENT_TYPE_AT] != shown_type) {
        return ERR_WRONG_KEY;
    }
    const size_t body_bytes = claim->content.size + (wrap_key != NULL ? WRAP_OVERHEAD_BYTES : 0);
    uint8_t *content = arena_allocate(arena, claim->content.size);
    uint8_t *bytes = arena_allocate(arena, head.size + body_bytes);
    if (content == NULL || bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(content, claim->content.data, claim->content.size);
    content[CONTENT_TYPE_AT] = type;
    memcpy(bytes, head.data, head.size);
    if (wrap_key != NULL) {
        wrap_write(wrap_key, slice_of(content, claim->content.size), bytes + head.size);
    } else {
        memcpy(bytes + head.size, content, body_bytes);
    }
    const struct slice frame = slice_of(bytes, head.size + body_bytes);
    if (!frame_matches(frame, claim, body_bytes)) {
        return ERR_WRONG_KEY;
    }
    const struct mls_authenticated message = {
        .wire_format = MLS_WIRE_PRIVATE_MESSAGE,
        .frame = {.sender.type = MLS_SENDER_MEMBER, .encoded = frame},
        .signature = signature};
    const enum mls_error error =
        mls_frame_verify(mls_suite_find(MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519),
                         memory_system(), &message, key, context);
    if (error == MLS_ERR_NO_MEMORY) {
        return ERR_NO_MEMORY;
    }
    return error == MLS_OK ? COLUMBA_OK : ERR_WRONG_KEY;
}

/* The length in the signed frame fits at most one of the two readings. */
enum columba_error proof_verify(struct slice proof, const struct proof_claim *claim,
                                struct arena *arena)
{
    struct wrap_key key;
    const enum columba_error error = signature_verify(proof, claim, NULL, arena);
    if (error != ERR_WRONG_KEY || claim->kind != TEXT_EDIT || proof.size < sizeof(key)) {
        return error;
    }
    proof.size -= sizeof(key);
    memcpy(&key, proof.data + proof.size, sizeof(key));
    return signature_verify(proof, claim, &key, arena);
}
