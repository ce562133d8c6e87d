/*
 * A message as the nodes gave it: kept as the bytes of the wire, so that what it holds (and
 * whatever later versions add) needs no columns of its own, and a sealed body stays sealed in the
 * file.
 */
#ifndef COLUMBA_CLIENT_STORE_ROW_H
#define COLUMBA_CLIENT_STORE_ROW_H

#include <stdbool.h>

#include "base/arena.h"
#include "proto/message.h"

/* Empty: no memory. */
struct slice row_encode(const struct message_history_row *row, struct arena *arena);
/* Views into the arena. ERR_NO_MEMORY; any other error: it is no row. */
enum columba_error row_parse(struct slice bytes, struct arena *arena,
                             struct message_history_row *out_row);

/* Two versions of one message, whichever came first: a deletion beats everything, a later edit an
 * earlier one, and what is known what is not. `newer` is the one that came later. */
struct message_history_row row_merge_told(const struct message_history_row *older,
                                          const struct message_history_row *newer);

/* The same, of a message that is encrypted for devices: what this one has opened stays, whatever
 * the nodes show of it, or its sender seals under the same id. `is_opened`: this device has opened
 * what `newer` has, which is not all of it. False: no memory. */
bool row_merge_opened(const struct message_history_row *older,
                      const struct message_history_row *newer, bool is_opened, struct arena *arena,
                      struct message_history_row *out_row);

/* What stays of a row that only the nodes vouch for, when this device opens something of that
 * message for the first time: no text, edit or reaction of theirs may pass for opened then.
 * False: no memory. */
bool row_distrust(const struct message_history_row *told, const struct message_history_row *opened,
                  struct arena *arena, struct message_history_row *out_row);

/* Whether it has its text, or is deleted. */
bool row_is_opened(const struct message_history_row *row);
/* Both have a text as it was sent, and not the same. */
bool row_contradicts(const struct message_history_row *one,
                     const struct message_history_row *other);

#endif
