/*
 * In place of an encrypted title or avatar, a conversation's row has its digest:
 *
 *   [what programs without keys get][TITLE_DIGEST_MARK][the digest in hex]
 *
 * The first part is empty, or declares the avatar's file (file_rows.h), to which the rest is one
 * more parameter. Nodes answer with the digest in a field of its own, so nobody displays it.
 */
#ifndef COLUMBA_PROTO_TITLE_DIGEST_H
#define COLUMBA_PROTO_TITLE_DIGEST_H

#include <string.h>

#include "base/slice.h"

/* U+FDD0 is a noncharacter, which Unicode reserves for such internal use. */
#define TITLE_DIGEST_MARK "&\xef\xb7\x90"
#define TITLE_DIGEST_BYTES 64U
#define TITLE_SUFFIX_BYTES (sizeof(TITLE_DIGEST_MARK) - 1 + TITLE_DIGEST_BYTES)

enum title_part { TITLE_TEXT, TITLE_AVATAR, TITLE_PARTS };

struct title_digests {
    char of[TITLE_PARTS][TITLE_DIGEST_BYTES + 1]; /* "": that part is not encrypted */
};

/* Which titles a device exchanges with its group. */
enum title_sync {
    TITLE_SYNC_READ,       /* the caller has their digests, and the device writes nothing */
    TITLE_SYNC_KNOWN,      /* the caller has their digests */
    TITLE_SYNC_CURRENT,    /* the device reads the digests */
    TITLE_SYNC_NEW,        /* the caller is about to set them … */
    TITLE_SYNC_ENCRYPTING, /* … and to make the conversation encrypted */
};

/* Cuts the mark and the digest off a stored value, and returns the digest. Empty: it has none. */
static inline struct slice title_digest_take(struct slice *value)
{
    if (value->size < TITLE_SUFFIX_BYTES ||
        memcmp(value->data + value->size - TITLE_SUFFIX_BYTES, TITLE_DIGEST_MARK,
               strlen(TITLE_DIGEST_MARK)) != 0) {
        return slice_of(NULL, 0);
    }
    value->size -= TITLE_SUFFIX_BYTES;
    return slice_of(value->data + value->size + strlen(TITLE_DIGEST_MARK), TITLE_DIGEST_BYTES);
}

static inline bool title_digests_are_empty(const struct title_digests *digests)
{
    return digests->of[TITLE_TEXT][0] == '\0' && digests->of[TITLE_AVATAR][0] == '\0';
}

#endif
