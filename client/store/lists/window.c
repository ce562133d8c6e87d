#include "client/store/lists/window.h"

#include "base/assert.h"

/* Rows take more memory than file, and the center must still fit behind the newer ones. */
#define NEWER_MAX_BYTES (LIST_MAX_BYTES / 4U)

bool window_refresh(struct columba_store *store, struct window *window)
{
    struct post center;
    if (window->number != 0 && post_of_number(store, window->number, &center)) {
        window->center = center.id;
    }
    return !id_is_zero(&window->center);
}

struct window_edge window_edge_find(struct database *database, const struct window *window,
                                    sqlite3_stmt *newer, uint32_t rows)
{
    COLUMBA_ASSERT(!id_is_zero(&window->center));
    struct window_edge edge = {.top = window->center};
    size_t bytes = 0;
    for (uint32_t count = 0; database_row(database, newer); count++) {
        edge.has_newer = count == rows || bytes > NEWER_MAX_BYTES;
        if (edge.has_newer) {
            break;
        }
        const struct post post = post_read(newer);
        edge.top = post.id;
        bytes += post.row.size;
    }
    database_enough(newer);
    if (!edge.has_newer) {
        edge.top = span_end;
    }
    return edge;
}

bool window_has_hole(struct database *database, const struct window *window,
                     const struct id *conversation, const struct window_edge *edge,
                     struct id *out_from)
{
    COLUMBA_ASSERT(id_compare(&window->center, &edge->top) <= 0);
    struct id known = window->center;
    if (post_is_waiting(&window->center)) {
        return false;
    }
    if (span_reach(database, conversation, &window->center, &known) &&
        id_compare(&known, &edge->top) >= 0) {
        return false;
    }
    *out_from = known;
    return true;
}
