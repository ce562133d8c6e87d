/*
 * A message of format 1:
 *
 *   [1][flags u8: 1 sealed][type u8][created_at_ms u64][epoch varint]
 *   [sender sized][body sized][media url sized]
 *
 * Not content_decode, which applies today's limits on names and times.
 */
#include "base/bytes.h"
#include "node/upgrade/convert/convert.h"

#define OLD_CONTENT_FORMAT 1u
#define OLD_CONTENT_SEALED 1u

static bool content_read(struct slice bytes, struct content *out)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    uint8_t flags = reader_u8(&reader);
    *out = (struct content){.is_encrypted = flags == OLD_CONTENT_SEALED};
    out->type = reader_u8(&reader);
    out->created_at_ms = reader_u64(&reader);
    out->epoch = reader_varint(&reader);
    out->sender = reader_sized(&reader);
    out->body = reader_sized(&reader);
    out->media_url = reader_sized(&reader);
    size_t overhead = out->is_encrypted ? SEAL_OVERHEAD_BYTES : 0;
    return reader_is_done(&reader) && format == OLD_CONTENT_FORMAT && flags <= OLD_CONTENT_SEALED &&
           out->sender.size > 0 && out->sender.size <= NAME_MAX_BYTES &&
           out->body.size <= COLUMBA_BODY_MAX_BYTES + overhead &&
           out->media_url.size <= COLUMBA_MEDIA_URL_MAX_BYTES;
}

const char *message_open(const struct convert *convert, const struct id *conversation,
                         const struct id *id, struct slice content, struct old_message *out)
{
    out->writer = 0;
    if (!content_read(content, &out->content)) {
        return "it is malformed";
    }
    if (!out->content.is_encrypted) {
        return NULL;
    }
    const struct seal_place place = {conversation, id, &out->content, SEAL_USE_BODY};
    struct slice sealed = out->content.body;
    for (out->writer = 1; out->writer < convert->writer_count; out->writer++) {
        enum seal_result result =
            seal_open(&convert->writers[out->writer].key, &place, sealed, out->opened);
        if (result == SEAL_OPENED) {
            out->content.body = slice_of(out->opened, sealed.size - SEAL_OVERHEAD_BYTES);
            return NULL;
        }
        if (result != SEAL_OTHER_KEY) {
            return seal_result_text(result);
        }
    }
    return "it is encrypted with an application key that no --key-file holds";
}

struct columba_id message_id_new(const struct id *old, const char *sender)
{
    /* RFC 9562's rand_a (12 bits), and the 30 bits of rand_b in front of the sender's check. */
    uint64_t high = bytes_get_u64_be(old->bytes) & 0xfffu;
    uint64_t low = bytes_get_u32_be(old->bytes + 8) & 0x3fffffffu;
    return columba_message_id_make(message_id_unix_ms(old), high << 30 | low, sender);
}
