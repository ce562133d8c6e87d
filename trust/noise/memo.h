/*
 * A memo: what was worked out or learned before, 32 bytes under a name, in as many rows as its
 * owner gives it. Where there is no room something else is forgotten, so whoever asks has to be
 * able to do without. Values may be secret: memo_wipe before the rows are given back.
 */
#ifndef COLUMBA_NOISE_MEMO_H
#define COLUMBA_NOISE_MEMO_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define MEMO_VALUE_BYTES 32u
/* A name can lie in so many rows; nothing is forgotten before these are full. */
#define MEMO_WAYS 8u

/* Nothing that was kept for one purpose is found for another. */
enum memo_purpose {
    MEMO_SECRET = 1, /* that two static keys agree on */
    MEMO_SIGNATURE,  /* was right */
    MEMO_KEY,        /* the static one that a node has shown */
};

struct memo_name {
    uint8_t bytes[32];
};

struct memo_row {
    struct memo_name name;
    uint8_t value[MEMO_VALUE_BYTES];
};

struct memo {
    struct memo_row *rows; /* zero at first */
    uint32_t count;        /* a multiple of MEMO_WAYS */
    uint32_t replaced;
};

/* A hash of all that the value follows from. For one purpose each part has one length. */
struct memo_name memo_name_of(enum memo_purpose purpose, const struct slice *parts, size_t count);
/* Both take NULL for a memo that keeps nothing. NULL: it is not there. */
const uint8_t *memo_find(const struct memo *memo, const struct memo_name *name);
void memo_keep(struct memo *memo, const struct memo_name *name, const uint8_t *value);
void memo_wipe(struct memo *memo);

#endif
