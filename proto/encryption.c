#include "proto/encryption.h"

#include "base/utf8.h"
#include "proto/change.h"
#include "proto/file_rows.h"

/* The protocol version with which every MLSMessage begins (RFC 9420, 6). */
static const uint8_t mls_mark[] = {MARK_SEALED, 0, 1};

enum encryption encryption_of_content(struct slice content)
{
    struct content decoded;
    if (content_decode(content, &decoded) != COLUMBA_OK) {
        return ENCRYPTION_PLAIN;
    }
    const bool is_ciphertext =
        decoded.type == CONTENT_TYPE_END_TO_END && !utf8_is_valid(decoded.body);
    /* Any other URL opens its file. */
    const bool hides_file = decoded.media_url.size == 0 || file_is_declaration(decoded.media_url);
    return is_ciphertext && hides_file ? ENCRYPTION_END_TO_END : ENCRYPTION_PLAIN;
}

enum encryption encryption_of_mark(struct slice mark)
{
    if (mark.size == 0) {
        return ENCRYPTION_UNSET;
    }
    const bool is_mls =
        mark.size > sizeof(mls_mark) && memcmp(mark.data, mls_mark, sizeof(mls_mark)) == 0;
    return is_mls ? ENCRYPTION_END_TO_END : ENCRYPTION_PLAIN;
}

const char *encryption_problem(enum encryption setting, enum encryption kind)
{
    if (setting == ENCRYPTION_UNSET || kind == ENCRYPTION_UNSET || setting == kind) {
        return NULL;
    }
    return setting == ENCRYPTION_PLAIN
               ? "this conversation is set to plain, and takes nothing end-to-end encrypted: allow "
                 "plain messages on the device and write again"
               : "this conversation is set to encrypted, and takes no plain text or file: write "
                 "from a device with keys";
}
