/*
 * When a message ends, as far as the store has to know: by a deletion for everyone, or because the
 * time is over for which it is kept (column KEPT).
 *
 * A cell of KEPT is about one body: its sub-key says which, its value for how many seconds that is
 * to be read, from the time in the message's id, with their bits inverted. By its merge rule the
 * shortest time stays that any attempt to send this body met. Another body under the id, which a
 * replica may have taken before it heard of the one that stays, has a cell of its own; once it is
 * known not to be the message's, that one says so (KEPT_LOST). The sub-key tells bodies apart that
 * differ by chance, not those that were made to have the same (docs/internals/design/messages.md).
 *
 * Of a message that is over only these cells are left: the row still says which body this replica
 * had taken, so it is as good a vote as the body itself (core/coordinator/settle.h), and a copy
 * that comes late is over as it comes.
 */
#ifndef COLUMBA_NODE_STORE_MESSAGE_END_H
#define COLUMBA_NODE_STORE_MESSAGE_END_H

#include "node/store/row/row.h"

struct kept {
    uint8_t body[SUBKEY_BODY_BYTES];
    uint8_t seconds[4];
};
#define KEPT_LOST 0u /* for no time at all */
/* The cell of this content; it points into `room`. */
struct cell kept_cell(struct slice content, uint32_t lifetime_s, struct kept *room);
/* For how long a cell of KEPT keeps this content; 0: it is about another one. */
uint32_t kept_decode(struct slice content, const struct cell *kept);
/* The same of a row and the content in it; 0: for ever. */
uint32_t kept_of(struct slice row);

enum message_end {
    MESSAGE_LASTS,
    MESSAGE_IS_OVER, /* … by then */
    MESSAGE_IS_DELETED,
};
enum message_end message_end_of(const struct id *message, struct slice row, uint64_t unix_ms);

/* The same of a stored row, by its key; false for rows of other tables. */
bool stored_row_is_over(struct slice key, struct slice row, uint64_t unix_ms);
bool packed_row_is_over(const struct packed_row *row, uint64_t unix_ms);
/* False: it never will be, as it is; or there is nothing more to forget of it. */
bool stored_row_is_mortal(struct slice key, struct slice row);

/* So many bodies are told of in what is left of a row: each replica takes one. */
#define LEFT_BODIES_MAX REPLICAS_MAX
#define LEFT_BYTES (1u + LEFT_BODIES_MAX * (1u + 1u + 8u + 1u + SUBKEY_BODY_BYTES + 1u + 4u))
/* What is left of the row of a message that is over: `row` itself, or in `buffer` (LEFT_BYTES). */
struct slice message_left(struct slice row, uint8_t *buffer);
/* What any row tells of bodies and their times, alone. */
struct slice message_bodies(struct slice row, uint8_t *buffer);
/* Is nothing else left? */
bool message_is_left(struct slice row);
/* … and was this its content? */
bool message_left_had(struct slice row, struct slice content);

/* Stands for messages that a scan has passed over: a row without cells. */
struct slice message_row_passed(void);
bool message_row_is_passed(struct slice row);

#endif
