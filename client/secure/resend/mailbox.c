#include "client/secure/resend/mailbox.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/name.h"

#define REQUEST_CONTEXT "columba resend request 1"
#define FORMAT ((uint8_t)1)
#define VARINT_BYTES ((size_t)10)
#define REQUEST_MAX_BYTES                                                                          \
    ((size_t)(1 + RESEND_SECRET_BYTES + sizeof(uint64_t) + 1 + VARINT_BYTES +                      \
              COLUMBA_NAME_MAX_BYTES))
#define SIGNED_MAX_BYTES                                                                           \
    ((size_t)(sizeof(REQUEST_CONTEXT) + VARINT_BYTES + COLUMBA_NAME_MAX_BYTES +                    \
              MAILBOX_KEY_BYTES + REQUEST_MAX_BYTES))
#define BOX_HEAD_BYTES ((size_t)(1 + ROSTER_KEY_BYTES + crypto_box_NONCEBYTES))

static_assert(MAIL_BOX_BYTES == BOX_HEAD_BYTES + crypto_box_MACBYTES);
static_assert(RESEND_SECRET_BYTES == crypto_box_SECRETKEYBYTES);
static_assert(RESEND_SECRET_BYTES == crypto_box_PUBLICKEYBYTES);

void mail_place_write(const struct mail_place *place, uint8_t out_key[MAILBOX_KEY_BYTES])
{
    struct writer key = writer_of(out_key, MAILBOX_KEY_BYTES);
    writer_id(&key, &place->conversation);
    writer_id(&key, &place->message);
    writer_bytes(&key, slice_of(place->asker, sizeof(place->asker)));
    writer_u8(&key, (uint8_t)place->kind);
    COLUMBA_ASSERT(writer_done(&key).size == MAILBOX_KEY_BYTES);
}

bool mail_place_read(struct slice key, struct mail_place *out_place)
{
    struct reader reader = reader_of(key);
    out_place->conversation = reader_id(&reader);
    out_place->message = reader_id(&reader);
    const struct slice asker = reader_bytes(&reader, ROSTER_KEY_BYTES);
    const uint8_t kind = reader_u8(&reader);
    if (!reader_is_done(&reader) || (kind != MAIL_REQUEST && kind != MAIL_ANSWER)) {
        return false;
    }
    memcpy(out_place->asker, asker.data, asker.size);
    out_place->kind = (enum mail_kind)kind;
    return true;
}

/* The caller wipes it. */
static void signing_key_derive(const struct device *device, uint8_t out[crypto_sign_SECRETKEYBYTES])
{
    uint8_t public[crypto_sign_PUBLICKEYBYTES];
    crypto_sign_seed_keypair(public, out, mls_identity_seed(device->identity).data);
}

/* ---- requests ---- */

static struct slice signed_make(const char *addressee, const struct mail_place *place,
                                struct slice body, uint8_t room[SIGNED_MAX_BYTES])
{
    uint8_t key[MAILBOX_KEY_BYTES];
    mail_place_write(place, key);
    struct writer writer = writer_of(room, SIGNED_MAX_BYTES);
    writer_bytes(&writer, slice_of(REQUEST_CONTEXT, sizeof(REQUEST_CONTEXT)));
    writer_sized(&writer, slice_of_text(addressee));
    writer_bytes(&writer, slice_of(key, sizeof(key)));
    writer_bytes(&writer, body);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

struct slice resend_request_write(const struct device *device, const char *addressee,
                                  const struct resend_request *request, struct arena *arena)
{
    uint8_t room[SIGNED_MAX_BYTES];
    uint8_t signing[crypto_sign_SECRETKEYBYTES];
    uint8_t *bytes = arena_allocate(arena, REQUEST_MAX_BYTES + crypto_sign_BYTES);
    if (bytes == nullptr) {
        return slice_of(nullptr, 0);
    }
    struct writer writer = writer_of(bytes, REQUEST_MAX_BYTES);
    writer_u8(&writer, FORMAT);
    writer_bytes(&writer, slice_of(request->fresh_key, sizeof(request->fresh_key)));
    writer_u64(&writer, request->edit_number);
    writer_u8(&writer, request->has_text);
    writer_sized(&writer, slice_of_text(request->user));
    COLUMBA_ASSERT(!writer.failed);
    const struct slice body = writer_done(&writer);
    const struct slice text = signed_make(addressee, &request->place, body, room);
    signing_key_derive(device, signing);
    crypto_sign_detached(bytes + body.size, nullptr, text.data, text.size, signing);
    sodium_memzero(signing, sizeof(signing));
    return slice_of(bytes, body.size + crypto_sign_BYTES);
}

bool resend_request_read(const struct device *device, const struct mail_place *place,
                         struct slice value, struct resend_request *out_request)
{
    uint8_t room[SIGNED_MAX_BYTES];
    struct reader reader = reader_of(value);
    const uint8_t format = reader_u8(&reader);
    const struct slice fresh_key = reader_bytes(&reader, RESEND_SECRET_BYTES);
    *out_request = (struct resend_request){.place = *place, .edit_number = reader_u64(&reader)};
    out_request->has_text = reader_u8(&reader) != 0;
    const struct slice user = reader_sized(&reader);
    const struct slice signature = reader_bytes(&reader, crypto_sign_BYTES);
    if (!reader_is_done(&reader) || format != FORMAT || user.size > COLUMBA_NAME_MAX_BYTES ||
        name_problem(user) != nullptr) {
        return false;
    }
    COLUMBA_ASSERT(fresh_key.data != nullptr && user.data != nullptr && signature.data != nullptr);
    memcpy(out_request->fresh_key, fresh_key.data, fresh_key.size);
    memcpy(out_request->user, user.data, user.size);
    const struct slice body = slice_of(value.data, value.size - signature.size);
    const struct slice text = signed_make(device->user, place, body, room);
    return crypto_sign_verify_detached(signature.data, text.data, text.size, place->asker) == 0;
}

/* ---- boxes and copies ---- */

struct slice mail_box_seal(const struct device *device, const uint8_t *recipient,
                           struct slice plain, struct arena *arena)
{
    uint8_t signing[crypto_sign_SECRETKEYBYTES];
    uint8_t secret[crypto_box_SECRETKEYBYTES];
    uint8_t *bytes = arena_allocate(arena, MAIL_BOX_BYTES + plain.size);
    if (bytes == nullptr) {
        return slice_of(nullptr, 0);
    }
    uint8_t *nonce = bytes + 1 + ROSTER_KEY_BYTES;
    bytes[0] = FORMAT;
    memcpy(bytes + 1, mls_identity_signature_key(device->identity).data, ROSTER_KEY_BYTES);
    randombytes_buf(nonce, crypto_box_NONCEBYTES);
    signing_key_derive(device, signing);
    crypto_sign_ed25519_sk_to_curve25519(secret, signing);
    const int result =
        crypto_box_easy(bytes + BOX_HEAD_BYTES, plain.data, plain.size, nonce, recipient, secret);
    sodium_memzero(signing, sizeof(signing));
    sodium_memzero(secret, sizeof(secret));
    return slice_of(bytes, result == 0 ? MAIL_BOX_BYTES + plain.size : 0);
}

const uint8_t *mail_box_sender(struct slice box)
{
    COLUMBA_ASSERT(box.size > MAIL_BOX_BYTES);
    return box.data + 1;
}

enum columba_error mail_box_open(struct slice box, const uint8_t secret[RESEND_SECRET_BYTES],
                                 struct arena *arena, struct slice *out_plain)
{
    uint8_t sender[crypto_box_PUBLICKEYBYTES];
    if (box.size <= MAIL_BOX_BYTES || box.data[0] != FORMAT ||
        crypto_sign_ed25519_pk_to_curve25519(sender, mail_box_sender(box)) != 0) {
        return ERR_WRONG_KEY;
    }
    uint8_t *plain = arena_allocate(arena, box.size - MAIL_BOX_BYTES);
    if (plain == nullptr) {
        return ERR_NO_MEMORY;
    }
    *out_plain = slice_of(plain, box.size - MAIL_BOX_BYTES);
    return crypto_box_open_easy(plain, box.data + BOX_HEAD_BYTES, box.size - BOX_HEAD_BYTES,
                                box.data + 1 + ROSTER_KEY_BYTES, sender, secret) == 0
               ? COLUMBA_OK
               : ERR_WRONG_KEY;
}

void mail_copy_write(struct writer *writer, const struct message_history_row *copy)
{
    writer_u32(writer, copy->lifetime_s);
    writer_u64(writer, copy->edit_number);
    writer_sized(writer, copy->content);
    writer_sized(writer, copy->proof);
    writer_sized(writer, copy->edited);
    writer_sized(writer, copy->edit_proof);
}

struct message_history_row mail_copy_read(struct reader *reader)
{
    struct message_history_row copy = {.lifetime_s = reader_u32(reader)};
    copy.edit_number = reader_u64(reader);
    copy.content = reader_sized(reader);
    copy.proof = reader_sized(reader);
    copy.edited = reader_sized(reader);
    copy.edit_proof = reader_sized(reader);
    return copy;
}

/* ---- answers ---- */

static size_t plain_max_bytes(const struct message_history_row *row)
{
    return 1 + sizeof(uint32_t) + sizeof(uint64_t) + (4 * VARINT_BYTES) + row->content.size +
           row->proof.size + row->edited.size + row->edit_proof.size;
}

bool resend_answer_fits(const struct resend_answer *answer)
{
    return MAIL_BOX_BYTES + plain_max_bytes(&answer->row) <= COLUMBA_ROW_VALUE_MAX_BYTES;
}

struct slice resend_answer_write(const struct device *device, const struct resend_request *request,
                                 const struct resend_answer *answer, struct arena *arena)
{
    const size_t room = plain_max_bytes(&answer->row);
    COLUMBA_ASSERT(answer->verdict <= RESEND_TOO_OLD && resend_answer_fits(answer));
    uint8_t *plain = arena_allocate(arena, room);
    if (plain == nullptr) {
        return slice_of(nullptr, 0);
    }
    struct writer writer = writer_of(plain, room);
    writer_u8(&writer, (uint8_t)answer->verdict);
    mail_copy_write(&writer, &answer->row);
    COLUMBA_ASSERT(!writer.failed);
    return mail_box_seal(device, request->fresh_key, writer_done(&writer), arena);
}

enum columba_error resend_answer_read(struct slice value, const uint8_t secret[RESEND_SECRET_BYTES],
                                      struct arena *arena, struct resend_answer *out_answer)
{
    struct slice plain;
    const enum columba_error error = mail_box_open(value, secret, arena, &plain);
    if (error != COLUMBA_OK) {
        return error;
    }
    struct reader reader = reader_of(plain);
    const uint8_t verdict = reader_u8(&reader);
    const struct message_history_row row = mail_copy_read(&reader);
    if (!reader_is_done(&reader) || verdict < RESEND_COPY || verdict > RESEND_TOO_OLD) {
        return ERR_WRONG_KEY;
    }
    *out_answer = (struct resend_answer){.verdict = (enum resend_verdict)verdict, .row = row};
    memcpy(out_answer->sender_key, mail_box_sender(value), ROSTER_KEY_BYTES);
    return COLUMBA_OK;
}
