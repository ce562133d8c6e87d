/*
 * Where a list begins that is centered on a message. The list is read downward from that edge, as
 * any other is from the newest message, so a window costs the same anywhere in a conversation.
 */
#ifndef COLUMBA_CLIENT_STORE_WINDOW_H
#define COLUMBA_CLIENT_STORE_WINDOW_H

#include "client/store/internal.h"

/* Texts that a list holds; a list of very long messages is shorter than its limit. */
#define LIST_MAX_BYTES (5U * MIB)

/* All zero: the list shows the newest rows. */
struct window {
    uint64_t number;  /* of the center, whose id changes when it is sent; 0: only the id is known */
    struct id center; /* as last seen: the window outlives its message */
};

struct window_edge {
    struct id top; /* no row is newer; span_end: no bound */
    bool has_newer;
};

/* All inside a transaction. */

/* Brings `center` up to date. False: the list is no window. */
bool window_refresh(struct columba_store *store, struct window *window);
/* `newer` selects POST_COLUMNS of what the list would show above the center, oldest first. */
struct window_edge window_edge_find(struct database *database, const struct window *window,
                                    sqlite3_stmt *newer, uint32_t rows);
/* Whether messages may be missing from the center up to the edge, and from which id on. */
bool window_has_hole(struct database *database, const struct window *window,
                     const struct id *conversation, const struct window_edge *edge,
                     struct id *out_from);

#endif
