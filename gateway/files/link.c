/* link = base64url(nonce, secretbox([expires_ms u64][is_admin u8][message][user][device][name]
 *                                   [is_user u8, if it is set])) */
#include "gateway/files/link.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/wall_clock.h"
#include "gateway/methods/methods.h"

/* Gateways that find no row agree on a key here. Otherwise one could issue links for a minute with
 * a key that another's earlier write replaces. In data from before 0.4.0, the key is only here. */
#define KEY_NAME "columba file link key"
/* No user can reach this row, and exports omit it (proto/sharing.h). */
#define KEY_ROW                                                                                    \
    .table = "mls links", .partition = "k", .partition_bytes = 1, .row = "k", .row_bytes = 1
/* After a restore the cluster may get another key. */
#define KEY_KEPT_MS 60000U
#define LINK_TTL_MS 3600000U
#define LINK_PREFIX FILES_PATH "?link="
#define BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define NONCE_BYTES crypto_secretbox_NONCEBYTES
#define OVERHEAD_BYTES (NONCE_BYTES + crypto_secretbox_MACBYTES)
#define PLAIN_MAX_BYTES (8U + 2U + (1U + ID_BYTES) + 3U * (2U + COLUMBA_NAME_MAX_BYTES))

_Static_assert((OVERHEAD_BYTES + PLAIN_MAX_BYTES) / 3 * 4 + 4 < LINK_TEXT_BYTES, "a link fits");

bool link_key_is_fresh(const struct gateway *gateway)
{
    return uv_now(&gateway->loop) < gateway->files.link_key_until_ms;
}

/* A row, unlike a compare-and-set value, can be read while one of two data centres is lost. */
struct columba_future *link_key_request(const struct gateway *gateway)
{
    return columba_row_get(gateway->config->client, &(struct columba_row_read){KEY_ROW}, NULL);
}

/* The first that is written stays. */
static struct columba_future *key_write(const struct gateway *gateway, const void *key)
{
    const struct columba_row_column column = {.name = "key",
                                              .rule = COLUMBA_RULE_FIRST,
                                              .value = key,
                                              .value_bytes = crypto_secretbox_KEYBYTES};
    const struct columba_row_write write = {KEY_ROW, .columns = &column, .column_count = 1};
    return columba_row_put(gateway->config->client, &write, NULL);
}

static struct columba_future *key_propose(const struct gateway *gateway, const void *key)
{
    const struct columba_cas_change proposal = {
        .name = KEY_NAME, .value = key, .value_bytes = crypto_secretbox_KEYBYTES};
    return columba_cas(gateway->config->client, &proposal, NULL);
}

/* Where the row lacks the key, it gets the value's, or a new one if the value has no quorum. */
struct columba_future *link_key_continue(struct gateway *gateway, unsigned *step,
                                         const struct columba_future *future, struct status *status)
{
    enum { READ, PROPOSED, WRITTEN, READ_AGAIN };
    const struct columba_cas_value *value = columba_future_cas(future);
    const struct columba_row_page *page = columba_future_rows(future);
    uint8_t key[crypto_secretbox_KEYBYTES];
    struct columba_future *next = NULL;
    crypto_secretbox_keygen(key);
    if (*step == PROPOSED) {
        *status = (struct status){0};
        next = key_write(gateway,
                         value != NULL && value->value_bytes == sizeof(key) ? value->value : key);
    } else if (status->code != STATUS_OK) {
        return NULL;
    } else if (page != NULL && page->row_count > 0 &&
               page->rows->columns->value_bytes == sizeof(key)) {
        memcpy(gateway->files.link_key, page->rows->columns->value, sizeof(key));
        gateway->files.link_key_until_ms = uv_now(&gateway->loop) + KEY_KEPT_MS;
        return NULL;
    } else if (*step == READ_AGAIN) {
        status_fail(status, STATUS_UNAVAILABLE, "the key for links cannot be read yet; try again");
        return NULL;
    } else {
        next = *step == READ ? key_propose(gateway, key) : link_key_request(gateway);
    }
    (*step)++;
    if (next == NULL) {
        status_no_memory(status);
    }
    return next;
}

static void link_seal(const struct gateway *gateway, const struct file_link *link,
                      char out_text[LINK_TEXT_BYTES])
{
    uint8_t plain[PLAIN_MAX_BYTES];
    uint8_t box[OVERHEAD_BYTES + PLAIN_MAX_BYTES];
    struct writer writer = writer_of(plain, sizeof(plain));
    writer_u64(&writer, link->claims.expires_ms);
    writer_u8(&writer, link->claims.is_admin);
    writer_sized(&writer, slice_of(link->holder.message.bytes, ID_BYTES));
    writer_sized(&writer, slice_of_text(link->claims.user));
    writer_sized(&writer, slice_of_text(link->claims.device));
    writer_sized(&writer, slice_of_text(link->holder.name));
    if (link->holder.is_user) {
        writer_u8(&writer, 1);
    }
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
    const bool is_read = field_read(&reader, link->holder.message.bytes, ID_BYTES) &&
                         field_read(&reader, link->claims.user, COLUMBA_NAME_MAX_BYTES) &&
                         field_read(&reader, link->claims.device, COLUMBA_NAME_MAX_BYTES) &&
                         field_read(&reader, link->holder.name, COLUMBA_NAME_MAX_BYTES);
    link->holder.is_user = reader_left(&reader) > 0;
    return is_read;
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

struct linking {
    struct file_link link;
    unsigned key_step;
};

static struct columba_future *link_start(struct call *call, const void *input)
{
    const Columba__V1__GetFileLinkRequest *request = input;
    struct linking linking = {.link = {.claims = call->claims, .holder.is_user = *request->user}};
    struct file_link *link = &linking.link;
    const char *name = link->holder.is_user ? request->user : request->conversation;
    const uint64_t latest_ms = wall_clock_ms() + LINK_TTL_MS;
    if (link->claims.expires_ms > latest_ms) {
        link->claims.expires_ms = latest_ms;
    }
    if (*request->message_id != '\0') {
        link->holder.message = input_id(call, "message_id", request->message_id);
    }
    input_require(call, !link->holder.is_user || (!*request->conversation && !*request->message_id),
                  "set user or conversation, not both");
    input_require(call, strlen(name) <= COLUMBA_NAME_MAX_BYTES, "a name has at most 512 bytes");
    snprintf(link->holder.name, sizeof(link->holder.name), "%s", name);
    call_keep(call, &linking, sizeof(linking));
    return input_is_valid(call) ? message_file_read(call->client, &link->holder, &call->options)
                                : NULL;
}

static void on_key(struct call *call)
{
    struct linking *linking = call->state;
    struct columba_future *next =
        link_key_continue(call->gateway, &linking->key_step, call->future, &call->status);
    if (next != NULL) {
        call_then(call, next, on_key);
    } else {
        call_finish(call);
    }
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
    const struct file_link *link = &((const struct linking *)call->state)->link;
    char path[sizeof(LINK_PREFIX) + LINK_TEXT_BYTES] = LINK_PREFIX;
    link_seal(call->gateway, link, path + strlen(LINK_PREFIX));
    response->path = output_copy(call, slice_of_text(path));
    response->expires_at_ms = (int64_t)link->claims.expires_ms;
}

const struct method link_methods[] = {
    {.name = "GetFileLink",
     .repeat = REPEAT_READ,
     .start = link_start,
     .fill = link_fill,
     .done = link_done},
    {.name = NULL},
};
