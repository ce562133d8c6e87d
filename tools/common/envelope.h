/*
 * What a message says beside its text, as JSON members:
 *
 *   "reply_to": id        "mentions": [id, …]        "mentions_everybody": true
 *   "lifetime_s": N       "media_bytes": N           "media_hash": hexadecimal
 *
 * each only where it is said. Read back, a mention may also be a user's name.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ENVELOPE_H
#define COLUMBA_CLIENT_TOOLS_ENVELOPE_H

#include <jansson.h>
#include <stdbool.h>

#include <columba.h>

void envelope_add_json(json_t *object, const struct columba_envelope *envelope);

/* An envelope as it is read, with what it points to. */
struct envelope_read {
    struct columba_envelope envelope;
    struct columba_id mentions[COLUMBA_MENTIONS_MAX];
    uint8_t media_hash[COLUMBA_MEDIA_HASH_BYTES];
    bool is_there; /* it says anything */
};
/* NULL, or what is wrong. */
const char *envelope_read_json(const json_t *object, struct envelope_read *out_read);
/* Do they say the same? Mentions in any order are not the same: libcolumba returns them ascending,
 * and so does envelope_read_json. */
bool envelope_is_same(const struct columba_envelope *a, const struct columba_envelope *b);

/* "90" (seconds), "90s", "15m", "24h", "7d", "4w": a lifetime. False: it is none, or too long. */
bool envelope_lifetime(const char *text, uint32_t *out_s);

#endif
