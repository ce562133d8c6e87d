#include "proto/content.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "base/limits.h"
#include "base/name.h"

enum content_flag {
    FLAG_ENCRYPTED = 1,
    FLAG_REPLY = 2,
    FLAG_MENTIONS = 4,
    FLAG_EVERYBODY = 8,
    FLAG_MEDIA = 16,
    FLAG_LIFETIME = 32,
    FLAGS_KNOWN = 63,
};

_Static_assert(3u + 8u + 10u + 2u + NAME_MAX_BYTES + 3u + 2u + CONTENT_MEDIA_URL_MAX_BYTES +
                       CONTENT_EXTRAS_MAX_BYTES <=
                   CONTENT_ENVELOPE_MAX_BYTES,
               "the largest envelope fits beside the largest body");

static uint8_t extras_flags(const struct content *content)
{
    unsigned flags = 0;
    flags |= id_is_zero(&content->reply_to) ? 0 : FLAG_REPLY;
    flags |= content->mentions.size == 0 ? 0 : FLAG_MENTIONS;
    flags |= content->mentions_everybody ? FLAG_EVERYBODY : 0;
    flags |= content->media_bytes == 0 && content->media_hash.size == 0 ? 0 : FLAG_MEDIA;
    flags |= content->lifetime_s == 0 ? 0 : FLAG_LIFETIME;
    return (uint8_t)flags;
}

static size_t sized_size(struct slice bytes)
{
    return varint_size(bytes.size) + bytes.size;
}

static size_t extras_size(const struct content *content)
{
    uint8_t flags = extras_flags(content);
    return ((flags & FLAG_REPLY) != 0 ? ID_BYTES : 0) +
           ((flags & FLAG_MENTIONS) != 0 ? 1 + content->mentions.size : 0) +
           ((flags & FLAG_MEDIA) != 0
                ? varint_size(content->media_bytes) + sized_size(content->media_hash)
                : 0) +
           ((flags & FLAG_LIFETIME) != 0 ? varint_size(content->lifetime_s) : 0);
}

static void parts_write(const struct content *content, struct writer *writer)
{
    uint8_t flags = extras_flags(content);
    if ((flags & FLAG_REPLY) != 0) {
        writer_id(writer, &content->reply_to);
    }
    if ((flags & FLAG_MENTIONS) != 0) {
        writer_u8(writer, (uint8_t)(content->mentions.size / ID_BYTES));
        writer_bytes(writer, content->mentions);
    }
    if ((flags & FLAG_MEDIA) != 0) {
        writer_varint(writer, content->media_bytes);
        writer_sized(writer, content->media_hash);
    }
    if ((flags & FLAG_LIFETIME) != 0) {
        writer_varint(writer, content->lifetime_s);
    }
}

bool content_has_extras(const struct content *content)
{
    return extras_flags(content) != 0;
}

void content_extras_write(const struct content *content, struct writer *writer)
{
    uint8_t flags = extras_flags(content);
    if (flags != 0) {
        writer_u8(writer, flags);
        parts_write(content, writer);
    }
}

size_t content_size(const struct content *content)
{
    return 3 + sizeof(uint64_t) + varint_size(content->epoch) + sized_size(content->sender) +
           sized_size(content->body) + sized_size(content->media_url) + extras_size(content);
}

void content_encode(const struct content *content, uint8_t *out_bytes)
{
    size_t size = content_size(content);
    struct writer writer = writer_of(out_bytes, size);
    writer_u8(&writer, CONTENT_FORMAT);
    writer_u8(&writer, extras_flags(content) | (content->is_encrypted ? FLAG_ENCRYPTED : 0));
    writer_u8(&writer, content->type);
    writer_u64(&writer, content->created_at_ms);
    writer_varint(&writer, content->epoch);
    writer_sized(&writer, content->sender);
    writer_sized(&writer, content->body);
    writer_sized(&writer, content->media_url);
    parts_write(content, &writer);
    COLUMBA_ASSERT(writer_done(&writer).size == size);
}

static enum columba_error content_limits(const struct content *content)
{
    if (content->sender.size == 0) {
        return ERR_MALFORMED;
    }
    bool too_large = content->sender.size > NAME_MAX_BYTES || content->body.size > BODY_MAX_BYTES ||
                     content->media_url.size > CONTENT_MEDIA_URL_MAX_BYTES;
    if (too_large) {
        return ERR_TOO_LARGE;
    }
    return name_problem(content->sender) == NULL ? COLUMBA_OK : ERR_INVALID;
}

static bool mentions_are_ascending(struct slice mentions)
{
    for (size_t at = ID_BYTES; at < mentions.size; at += ID_BYTES) {
        if (memcmp(mentions.data + at - ID_BYTES, mentions.data + at, ID_BYTES) >= 0) {
            return false;
        }
    }
    return true;
}

/* False: not in the one form that it has. */
static bool parts_read(struct reader *reader, uint8_t flags, struct content *content)
{
    uint64_t lifetime_s = 0;
    if ((flags & FLAG_REPLY) != 0) {
        content->reply_to = reader_id(reader);
    }
    if ((flags & FLAG_MENTIONS) != 0) {
        size_t count = reader_u8(reader);
        content->mentions = reader_bytes(reader, count * ID_BYTES);
    }
    content->mentions_everybody = (flags & FLAG_EVERYBODY) != 0;
    if ((flags & FLAG_MEDIA) != 0) {
        content->media_bytes = reader_varint(reader);
        content->media_hash = reader_sized(reader);
    }
    if ((flags & FLAG_LIFETIME) != 0) {
        lifetime_s = reader_varint(reader);
    }
    if (reader->failed || lifetime_s > CONTENT_LIFETIME_MAX_S) {
        return false;
    }
    content->lifetime_s = (uint32_t)lifetime_s;
    size_t hash = content->media_hash.size;
    return (hash == 0 || hash == CONTENT_MEDIA_HASH_BYTES) &&
           content->mentions.size <= CONTENT_MENTIONS_MAX * ID_BYTES &&
           mentions_are_ascending(content->mentions) &&
           extras_flags(content) == (flags & ~FLAG_ENCRYPTED);
}

uint32_t content_lifetime(struct slice bytes)
{
    struct content content;
    bool has_one = bytes.size > 1 && (bytes.data[1] & FLAG_LIFETIME) != 0;
    return has_one && content_decode(bytes, &content) == COLUMBA_OK ? content.lifetime_s : 0;
}

struct id content_parent(struct slice bytes)
{
    struct content reply;
    if (bytes.size < 2 || (bytes.data[1] & FLAG_REPLY) == 0 ||
        content_decode(bytes, &reply) != COLUMBA_OK) {
        return (struct id){{0}};
    }
    return reply.reply_to;
}

bool content_mentions(const struct content *content, const struct id *user)
{
    bool is_mentioned = content->mentions_everybody;
    for (size_t at = 0; !is_mentioned && at < content->mentions.size; at += ID_BYTES) {
        is_mentioned = memcmp(content->mentions.data + at, user->bytes, ID_BYTES) == 0;
    }
    return is_mentioned;
}

enum columba_error content_decode(struct slice bytes, struct content *out_content)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    uint8_t flags = reader_u8(&reader);
    struct content content = {
        .is_encrypted = (flags & FLAG_ENCRYPTED) != 0,
        .type = reader_u8(&reader),
        .created_at_ms = reader_u64(&reader),
        .epoch = reader_varint(&reader),
    };
    content.sender = reader_sized(&reader);
    content.body = reader_sized(&reader);
    content.media_url = reader_sized(&reader);
    if (format != CONTENT_FORMAT || (flags & ~FLAGS_KNOWN) != 0 ||
        !parts_read(&reader, flags, &content) || !reader_is_done(&reader)) {
        return ERR_MALFORMED;
    }
    enum columba_error error = content_limits(&content);
    if (error == COLUMBA_OK) {
        *out_content = content;
    }
    return error;
}

enum columba_error content_decode_new(struct slice bytes, struct content *out_content)
{
    struct content content;
    enum columba_error error = content_decode(bytes, &content);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (content.created_at_ms > TIME_MAX_MS) {
        return ERR_MALFORMED;
    }
    *out_content = content;
    return COLUMBA_OK;
}
