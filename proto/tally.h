/*
 * A tally: how often each reaction was given.
 *
 *   ([count varint][text sized])*      most frequent first
 *
 * A last entry with an empty text counts the rest: encrypted reactions, and those beyond the
 * TALLY_TEXTS_MAX most frequent.
 */
#ifndef COLUMBA_PROTO_TALLY_H
#define COLUMBA_PROTO_TALLY_H

#include "base/cursor.h"
#include "base/limits.h"

/* Texts that are told apart while counting. A frequent one is among the first that are met. */
#define TALLY_CANDIDATES_MAX (4u * TALLY_TEXTS_MAX)

/* Begins as zeros. */
struct tally {
    struct tally_entry {
        uint64_t count;
        uint8_t size;
        uint8_t text[REACTION_MAX_BYTES];
    } entries[TALLY_CANDIDATES_MAX];
    uint32_t entry_count;
    uint64_t rest;
};

/* One stored reaction (a mark, change.h). A removed one counts for nothing. */
void tally_add_mark(struct tally *tally, struct slice mark);
void tally_add_encoded(struct tally *tally, struct slice encoded);
/* Writes at most TALLY_MAX_BYTES, and reorders the entries. */
void tally_encode(struct tally *tally, struct writer *writer);
/* False at the end, and where the bytes are malformed. A count is never 0. */
bool tally_next(struct reader *reader, struct slice *out_text, uint64_t *out_count);

#endif
