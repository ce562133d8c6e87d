#include "node/store/files/file_header.h"

#include <sodium.h>
#include <string.h>
#include <xxhash.h>

#include "base/bytes.h"

#define FORMAT 1u

static const uint8_t magic[] = {0x89, 'C', 'o', 'l', 'u', 'm', 'b', 'a'};

enum {
    FORMAT_AT = sizeof magic,
    KEY_ID_AT = FORMAT_AT + 1,
    NONCE_AT = KEY_ID_AT + DATA_KEY_ID_BYTES,
    CHECKSUM_AT = NONCE_AT + FILE_NONCE_BYTES,
    PADDING_AT = CHECKSUM_AT + sizeof(uint64_t),
};

static uint64_t checksum_of(const uint8_t *bytes)
{
    return XXH3_64bits(bytes + FORMAT_AT, CHECKSUM_AT - FORMAT_AT);
}

void file_header_encode(const struct file_header *header, uint8_t out_bytes[FILE_HEADER_BYTES])
{
    memset(out_bytes, 0, FILE_HEADER_BYTES);
    memcpy(out_bytes, magic, sizeof magic);
    out_bytes[FORMAT_AT] = FORMAT;
    memcpy(out_bytes + KEY_ID_AT, header->key_id, DATA_KEY_ID_BYTES);
    memcpy(out_bytes + NONCE_AT, header->nonce, FILE_NONCE_BYTES);
    bytes_put_u64_be(out_bytes + CHECKSUM_AT, checksum_of(out_bytes));
}

/* Magic and checksum each show that it is a header, should the other have rotted. */
static enum file_kind kind_of(struct slice begin)
{
    bool has_magic =
        begin.size == 0 ||
        memcmp(begin.data, magic, begin.size < FORMAT_AT ? begin.size : FORMAT_AT) == 0;
    bool has_checksum = begin.size >= FILE_HEADER_BYTES &&
                        bytes_get_u64_be(begin.data + CHECKSUM_AT) == checksum_of(begin.data);
    if (!has_magic && !has_checksum) {
        return FILE_PLAIN;
    }
    if (begin.size <= FILE_HEADER_BYTES) {
        return FILE_EMPTY;
    }
    if (!has_magic || !has_checksum) {
        return FILE_DAMAGED;
    }
    return begin.data[FORMAT_AT] == FORMAT ? FILE_ENCRYPTED : FILE_NEWER;
}

struct file_header file_header_decode(struct slice begin)
{
    struct file_header header = {.kind = kind_of(begin)};
    if (header.kind == FILE_ENCRYPTED) {
        memcpy(header.key_id, begin.data + KEY_ID_AT, DATA_KEY_ID_BYTES);
        memcpy(header.nonce, begin.data + NONCE_AT, FILE_NONCE_BYTES);
        header.has_bad_padding =
            !sodium_is_zero(begin.data + PADDING_AT, FILE_HEADER_BYTES - PADDING_AT);
    }
    return header;
}
