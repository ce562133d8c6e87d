/* How calls, a device's keys and its store name an encrypted title and avatar (base/details.h). */
#ifndef COLUMBA_CLIENT_RUNTIME_TITLE_DIGESTS_H
#define COLUMBA_CLIENT_RUNTIME_TITLE_DIGESTS_H

#include "base/details.h"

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

static inline bool title_digests_are_empty(const struct title_digests *digests)
{
    return digests->of[TITLE_TEXT][0] == '\0' && digests->of[TITLE_AVATAR][0] == '\0';
}

#endif
