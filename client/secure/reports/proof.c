#include "client/secure/reports/proof.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/mls/group/signed.h"
#include "client/mls/wire/frame.h"
#include "proto/content.h"

/* The key, the signature, the type and a length. */
#define FIXED_BYTES (crypto_sign_PUBLICKEYBYTES + crypto_sign_BYTES + 11U)

struct slice proof_make(const struct mls_outcome *outcome, struct arena *arena)
{
    const struct mls_signed parts = mls_outcome_signed(outcome);
    const struct slice data = outcome->event->data;
    COLUMBA_ASSERT(data.size > TEXT_HEAD_BYTES + CONTENT_TYPE_AT && parts.frame.size > data.size);
    const size_t head_bytes = parts.frame.size - data.size + TEXT_HEAD_BYTES;
    const size_t size = FIXED_BYTES + parts.context.size + head_bytes;
    uint8_t *bytes = arena_allocate(arena, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(bytes, size);
    writer_bytes(&writer, outcome->event->credential.signature_key);
    writer_bytes(&writer, parts.signature);
    writer_u8(&writer, data.data[TEXT_HEAD_BYTES + CONTENT_TYPE_AT]);
    writer_sized(&writer, parts.context);
    writer_bytes(&writer, slice_of(parts.frame.data, head_bytes));
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct slice proof_key(struct slice proof)
{
    return slice_of(proof.data, proof.size >= FIXED_BYTES ? crypto_sign_PUBLICKEYBYTES : 0);
}

/* The lengths inside the frame must agree with the claim. Otherwise a reporter could move bytes
 * between the content and its neighbours, and the signature would still hold. */
static bool frame_matches(struct slice bytes, const struct proof_claim *claim)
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
           data.size == TEXT_HEAD_BYTES + claim->content.size && data.data[0] == TEXT_FORM &&
           data.data[1] == claim->kind && id_equal(&label.message, &claim->message) &&
           frame.group_id.size > ID_BYTES &&
           memcmp(frame.group_id.data, claim->conversation.bytes, ID_BYTES) == 0;
}

enum columba_error proof_verify(struct slice proof, const struct proof_claim *claim,
                                struct arena *arena)
{
    struct reader reader = reader_of(proof);
    const struct slice key = reader_bytes(&reader, crypto_sign_PUBLICKEYBYTES);
    const struct slice signature = reader_bytes(&reader, crypto_sign_BYTES);
    const uint8_t type = reader_u8(&reader);
    const struct slice context = reader_sized(&reader);
    const struct slice head = reader_bytes(&reader, reader_left(&reader));
    const uint8_t shown_type = type == CONTENT_TYPE_SYSTEM ? CONTENT_TYPE_TEXT : type;
    if (reader.failed || claim->content.size <= CONTENT_TYPE_AT ||
        claim->content.data[CONTENT_TYPE_AT] != shown_type) {
        return ERR_WRONG_KEY;
    }
    uint8_t *bytes = arena_allocate(arena, head.size + claim->content.size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct writer frame = writer_of(bytes, head.size + claim->content.size);
    writer_bytes(&frame, head);
    writer_bytes(&frame, claim->content);
    bytes[head.size + CONTENT_TYPE_AT] = type;
    if (!frame_matches(writer_done(&frame), claim)) {
        return ERR_WRONG_KEY;
    }
    const struct mls_authenticated message = {
        .wire_format = MLS_WIRE_PRIVATE_MESSAGE,
        .frame = {.sender.type = MLS_SENDER_MEMBER, .encoded = writer_done(&frame)},
        .signature = signature};
    const enum mls_error error =
        mls_frame_verify(mls_suite_find(MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519),
                         memory_system(), &message, key, context);
    if (error == MLS_ERR_NO_MEMORY) {
        return ERR_NO_MEMORY;
    }
    return error == MLS_OK ? COLUMBA_OK : ERR_WRONG_KEY;
}
