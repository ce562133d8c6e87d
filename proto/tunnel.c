#include "proto/tunnel.h"

#include "base/assert.h"
#include "base/cursor.h"

#define SIZE_BYTES 2U

bool tunnel_secret_is_valid(const char *secret)
{
    size_t size = 0;
    while (secret[size] > ' ' && secret[size] <= '~') {
        size++;
    }
    return secret[size] == '\0' && size >= TUNNEL_SECRET_MIN_BYTES &&
           size <= TUNNEL_SECRET_MAX_BYTES;
}

bool tunnel_record_is_partial(struct slice bytes)
{
    if (bytes.size < SIZE_BYTES) {
        return true;
    }
    const size_t size = SIZE_BYTES + bytes_get_u16_be(bytes.data);
    return bytes.size < size && size <= TUNNEL_RECORD_MAX_BYTES;
}

static struct writer record_begin(uint8_t *out)
{
    struct writer writer = writer_of(out + SIZE_BYTES, TUNNEL_RECORD_MAX_BYTES - SIZE_BYTES);
    writer_u8(&writer, TUNNEL_VERSION);
    return writer;
}

static size_t record_end(const struct writer *writer, uint8_t *out)
{
    COLUMBA_ASSERT(!writer->failed);
    const size_t size = writer_done(writer).size;
    bytes_put_u16_be(out, (uint16_t)size);
    return SIZE_BYTES + size;
}

static void text_write(struct writer *writer, const char *text)
{
    writer_bytes(writer, slice_of(text, strlen(text) + 1));
}

size_t tunnel_login_encode(const struct tunnel_login *login, uint8_t *out)
{
    struct writer writer = record_begin(out);
    text_write(&writer, login->jwt);
    text_write(&writer, login->request);
    if (login->device != NULL) {
        text_write(&writer, login->device);
        text_write(&writer, login->secret);
        text_write(&writer, login->former_secret);
    }
    return record_end(&writer, out);
}

size_t tunnel_reply_encode(const struct tunnel_reply *reply, uint8_t *out)
{
    struct writer writer = record_begin(out);
    writer_u8(&writer, (uint8_t)reply->error);
    writer_u32(&writer, reply->lifetime_ms);
    writer_u8(&writer, reply->ends_with_jwt);
    text_write(&writer, reply->keyspace);
    text_write(&writer, reply->text);
    if (reply->file_quota_bytes != 0 || reply->file_unsent_s != 0) {
        writer_u64(&writer, reply->file_quota_bytes);
        writer_u32(&writer, reply->file_unsent_s);
    }
    return record_end(&writer, out);
}

static struct reader record_open(struct slice bytes)
{
    struct reader reader = reader_of(bytes);
    const size_t size = SIZE_BYTES + reader_u16(&reader);
    const uint8_t version = reader_u8(&reader);
    reader.failed |=
        size != bytes.size || size > TUNNEL_RECORD_MAX_BYTES || version != TUNNEL_VERSION;
    return reader;
}

static const char *text_read(struct reader *reader)
{
    const uint8_t *text = reader_take(reader, 1);
    for (const uint8_t *at = text; at != NULL && *at != 0;) {
        at = reader_take(reader, 1);
    }
    return (const char *)text;
}

bool tunnel_login_decode(struct slice bytes, struct tunnel_login *out_login)
{
    struct reader reader = record_open(bytes);
    struct tunnel_login login = {.device = "", .secret = "", .former_secret = ""};
    login.jwt = text_read(&reader);
    login.request = text_read(&reader);
    if (reader_left(&reader) > 0) {
        login.device = text_read(&reader);
        login.secret = text_read(&reader);
        login.former_secret = text_read(&reader);
    }
    if (!reader.failed) {
        *out_login = login;
    }
    return !reader.failed;
}

bool tunnel_reply_decode(struct slice bytes, struct tunnel_reply *out_reply)
{
    struct reader reader = record_open(bytes);
    struct tunnel_reply reply = {0};
    reply.error = error_from_number(reader_u8(&reader));
    reply.lifetime_ms = reader_u32(&reader);
    reply.ends_with_jwt = reader_u8(&reader) != 0;
    reply.keyspace = text_read(&reader);
    reply.text = text_read(&reader);
    if (reader_left(&reader) >= sizeof(uint64_t) + sizeof(uint32_t)) {
        reply.file_quota_bytes = reader_u64(&reader);
        reply.file_unsent_s = reader_u32(&reader);
    }
    if (!reader.failed) {
        *out_reply = reply;
    }
    return !reader.failed;
}
