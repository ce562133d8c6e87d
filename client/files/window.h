/*
 * The requests for consecutive pieces of one file that are in flight together. Their owner takes
 * them out in order, and awaits each like any other request.
 *
 * The window begins with one request, and then holds as many as the link has lately delivered in
 * half a second. A slow link therefore neither times pieces out nor holds messages up for long.
 */
#ifndef COLUMBA_CLIENT_FILES_WINDOW_H
#define COLUMBA_CLIENT_FILES_WINDOW_H

#include "client/files/pieces.h"

/* Just under 1 MiB. A piece is written only when all that lie so many before it are stored, and
 * resuming an upload relies on that. */
#define PIECE_WINDOW_MAX 16U

struct piece_request {
    struct columba_future *future;
    uint64_t made_ms;
    uint32_t load; /* requests in flight when it was made, including itself */
};

/* Zeroed, it is empty. */
struct piece_window {
    struct piece_request requests[PIECE_WINDOW_MAX]; /* the oldest first */
    uint32_t count;
    uint32_t spare;             /* how many may be in flight behind the oldest */
    uint32_t chunk;             /* of a download: the oldest request's */
    struct piece_request taken; /* until its delay is measured, which its owner's next call does */
    uint64_t target_ms;
};

/* Cancels the requests. */
void piece_window_clear(struct piece_window *window);

/* After piece_window_take has returned false. `request` is NULL without memory. */
void piece_window_add(struct piece_window *window, struct columba_client *client,
                      struct columba_future *request);
/* True: the caller must await the oldest request, which it now owns, and then call again. False:
 * another may be added or, with `is_draining`, none is left. */
bool piece_window_take(struct piece_window *window, struct columba_client *client, bool is_draining,
                       struct columba_future **out_request);

/* As piece_row_get, but it also reads ahead in a file on the nodes. */
struct columba_future *piece_window_read(struct piece_window *window, struct columba_client *client,
                                         const struct attachment *file, uint32_t chunk,
                                         const struct columba_call *call);

#endif
