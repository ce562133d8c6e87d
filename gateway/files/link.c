/* link = base64url(nonce, secretbox([expires_ms u64][is_admin
 * u8][message][user][device][conversation])) */
#include "gateway/files/link.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/wall_clock.h"
#include "gateway/files/message_file.h"
#include "gateway/methods/methods.h"

#define KEY_NAME "columba file link key"
/* After a restore the cluster may get another key. */
#define KEY_KEPT_MS 60000U
#define LINK_TTL_MS 3600000U
#define LINK_PREFIX FILES_PATH "?link="
#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define NONCE_BYTES crypto_secretbox_NONCEBYTES
#define OVERHEAD_BYTES (NONCE_BYTES + crypto_secretbox_MACBYTES)
#define PLAIN_MAX_BYTES (8U + 1U + (1U + ID_BYTES) + 3U * (2U + COLUMBA_NAME_MAX_BYTES))

_Static_assert((OVERHEAD_BYTES + PLAIN_MAX_BYTES) / 3 * 4 + 4 < LINK_TEXT_BYTES, "a link fits");

bool link_key_is_fresh(const struct gateway *gateway)
{
    return uv_now(&gateway->loop) < gateway->files.link_key_until_ms;
}

/* Only the first proposal wins, and every later one is answered with it. */
struct columba_future *link_key_request(const struct gateway *gateway)
{
    uint8_t key[crypto_secretbox_KEYBYTES];
    crypto_secretbox_keygen(key);
    const struct columba_cas_change proposal = {
        .name = KEY_NAME, .value = key, .value_bytes = sizeof(key)};
    return columba_cas(gateway->config->client, &proposal, NULL);
}

bool link_key_accept(struct gateway *gateway, const struct columba_future *future,
                     struct status *status)
{
    const struct columba_cas_value *key = columba_future_cas(future);
    if (key->value_bytes != sizeof(gateway->files.link_key)) {
        return status_fail(status, STATUS_INTERNAL,
                           "the value \"" KEY_NAME "\" was changed: set it to 32 random bytes");
    }
    memcpy(gateway->files.link_key, key->value, key->value_bytes);
    gateway->files.link_key_until_ms = uv_now(&gateway->loop) + KEY_KEPT_MS;
    return true;
}

static void link_seal(const struct gateway *gateway, const struct file_link *link,
                      char out_text[LINK_TEXT_BYTES])
{
    uint8_t plain[PLAIN_MAX_BYTES];
    uint8_t box[OVERHEAD_BYTES + PLAIN_MAX_BYTES];
    struct writer writer = writer_of(plain, sizeof(plain));
    writer_u64(&writer, link->claims.expires_ms);
    writer_u8(&writer, link->claims.is_admin);
    writer_sized(&writer, slice_of(link->message.bytes, ID_BYTES));
    writer_sized(&writer, slice_of_text(link->claims.user));
    writer_sized(&writer, slice_of_text(link->claims.device));
    writer_sized(&writer, slice_of_text(link->conversation));
    COLUMBA_ASSERT(!writer.failed && gateway->files.link_key_until_ms > 0);
    const size_t bytes = writer_done(&writer).size;
    randombytes_buf(box, NONCE_BYTES);
    crypto_secretbox_easy(box + NONCE_BYTES, plain, bytes, box, gateway->files.link_key);
    sodium_bin2base64(out_text, LINK_TEXT_BYTES, box, OVERHEAD_BYTES + bytes, BASE64);
}

static bool field_read(struct reader *reader, void *out, size_t max_bytes)
{
    const struct slice field = reader_sized(reader);
    if (reader->failed || field.size > max_bytes) {
        return false;
    }
    memcpy(out, field.data, field.size);
    return true;
}

static bool link_decode(struct slice plain, struct file_link *link)
{
    struct reader reader = reader_of(plain);
    link->claims.expires_ms = reader_u64(&reader);
    link->claims.is_admin = reader_u8(&reader) != 0;
    return field_read(&reader, link->message.bytes, ID_BYTES) &&
           field_read(&reader, link->claims.user, COLUMBA_NAME_MAX_BYTES) &&
           field_read(&reader, link->claims.device, COLUMBA_NAME_MAX_BYTES) &&
           field_read(&reader, link->conversation, COLUMBA_NAME_MAX_BYTES);
}

bool link_open(const struct gateway *gateway, const char *text, struct file_link *out_link,
               struct status *status)
{
    uint8_t plain[PLAIN_MAX_BYTES];
    uint8_t box[OVERHEAD_BYTES + PLAIN_MAX_BYTES];
    struct file_link link = {0};
    size_t bytes = 0;
    COLUMBA_ASSERT(gateway->files.link_key_until_ms > 0);
    if (sodium_base642bin(box, sizeof(box), text, strlen(text), NULL, &bytes, NULL, BASE64) != 0 ||
        bytes < OVERHEAD_BYTES ||
        crypto_secretbox_open_easy(plain, box + NONCE_BYTES, bytes - NONCE_BYTES, box,
                                   gateway->files.link_key) != 0 ||
        !link_decode(slice_of(plain, bytes - OVERHEAD_BYTES), &link) ||
        link.claims.expires_ms <= wall_clock_ms()) {
        return status_fail(status, STATUS_UNAUTHENTICATED,
                           "the link is not valid, or has expired: get one with GetFileLink");
    }
    *out_link = link;
    return true;
}

/* ---- GetFileLink ---- */

static struct columba_future *link_start(struct call *call, const void *input)
{
    const Columba__V1__GetFileLinkRequest *request = input;
    struct file_link link = {.claims = call->claims,
                             .message = input_id(call, "message_id", request->message_id)};
    const uint64_t latest_ms = wall_clock_ms() + LINK_TTL_MS;
    if (link.claims.expires_ms > latest_ms) {
        link.claims.expires_ms = latest_ms;
    }
    snprintf(link.conversation, sizeof(link.conversation), "%s", request->conversation);
    call_keep(call, &link, sizeof(link));
    return input_is_valid(call) ? message_file_read(call->client, request->conversation,
                                                    link.message, &call->options)
                                : NULL;
}

static void on_key(struct call *call)
{
    if (call->status.code == STATUS_OK) {
        link_key_accept(call->gateway, call->future, &call->status);
    }
    call_finish(call);
}

static void link_done(struct call *call)
{
    struct columba_attachment about;
    if (call->status.code == STATUS_OK &&
        message_file_find(call->future, &about, &call->status) != NULL &&
        !link_key_is_fresh(call->gateway)) {
        call_then(call, link_key_request(call->gateway), on_key);
    } else {
        call_finish(call);
    }
}

static void link_fill(struct call *call, void *output)
{
    Columba__V1__GetFileLinkResponse *response = output;
    const struct file_link *link = call->state;
    char path[sizeof(LINK_PREFIX) + LINK_TEXT_BYTES] = LINK_PREFIX;
    link_seal(call->gateway, link, path + strlen(LINK_PREFIX));
    response->path = output_copy(call, slice_of_text(path));
    response->expires_at_ms = (int64_t)link->claims.expires_ms;
}

const struct method link_methods[] = {
    {.name = "GetFileLink", .start = link_start, .fill = link_fill, .done = link_done},
    {.name = NULL},
};
