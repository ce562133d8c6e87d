#include "client/files/window.h"

#include "base/assert.h"

/* How long a piece, and a message behind it, should wait at most. */
#define TARGET_MS 500U
/* For each response, so that a reader of a short range fetches little beyond it. */
#define GROWTH_MAX 3U
/* Beyond this, as in a gateway with many uploads, windows leave the rest to other calls. */
#define BUSY_CALL_BYTES (CALL_BYTES_MAX / 4)

void piece_window_clear(struct piece_window *window)
{
    for (uint32_t i = 0; i < window->count; i++) {
        columba_future_destroy(window->requests[i].future);
    }
    *window = (struct piece_window){.count = 0};
}

/* Without a callback, a request would become an event of the application's. */
static void on_early_response(struct columba_future *response, void *context)
{
    (void)response;
    (void)context;
}

void piece_window_add(struct piece_window *window, struct columba_client *client,
                      struct columba_future *request)
{
    COLUMBA_ASSERT(window->count < PIECE_WINDOW_MAX && window->taken.load == 0);
    const uint64_t now_ms = library_now(client);
    const uint64_t left_ms =
        request != NULL && request->deadline_ms > now_ms ? request->deadline_ms - now_ms : 0;
    window->target_ms = left_ms / 4 < TARGET_MS ? left_ms / 4 : TARGET_MS;
    window->requests[window->count] =
        (struct piece_request){.future = request, .made_ms = now_ms, .load = window->count + 1};
    window->count++;
    columba_future_set_callback(request, on_early_response, NULL);
}

/* The delay includes the owner's, so little is fetched ahead of a slow reader. */
static void window_resize(struct piece_window *window, uint64_t now_ms)
{
    const uint64_t delivered =
        window->taken.load * window->target_ms / (now_ms - window->taken.made_ms + 1);
    const uint32_t grown = window->spare + GROWTH_MAX;
    const uint32_t most = grown < PIECE_WINDOW_MAX ? grown : PIECE_WINDOW_MAX - 1;
    window->spare = delivered < most ? (uint32_t)delivered : most;
    window->taken.load = 0;
}

bool piece_window_take(struct piece_window *window, struct columba_client *client, bool is_draining,
                       struct columba_future **out_request)
{
    if (window->taken.load > 0) {
        window_resize(window, library_now(client));
    }
    const bool is_full = window->count > window->spare || client->call_bytes > BUSY_CALL_BYTES;
    if (window->count == 0 || !(is_full || is_draining)) {
        return false;
    }
    window->taken = window->requests[0];
    window->count--;
    memmove(window->requests, window->requests + 1, window->count * sizeof(window->taken));
    *out_request = window->taken.future;
    return true;
}

/* A reader may pause between two reads, even without dispatching. What has failed meanwhile, or
 * has little time left, must not fail the next read. */
static bool oldest_is_usable(const struct piece_window *window, uint64_t now_ms)
{
    const struct columba_future *future = window->requests[0].future;
    if (future == NULL) {
        return false;
    }
    return future->is_done ? future->error.code == COLUMBA_ERROR_OK
                           : 2 * now_ms < window->requests[0].made_ms + future->deadline_ms;
}

struct columba_future *piece_window_read(struct piece_window *window, struct columba_client *client,
                                         const struct attachment *file, uint32_t chunk,
                                         const struct columba_call *call)
{
    const uint32_t end = piece_is_object(file) ? chunk + 1 : attachment_chunks(file->about.bytes);
    struct columba_future *request = NULL;
    COLUMBA_ASSERT(chunk < end);
    if (chunk != window->chunk ||
        (window->count > 0 && !oldest_is_usable(window, library_now(client)))) {
        piece_window_clear(window);
    }
    while (!piece_window_take(window, client, chunk + window->count == end, &request)) {
        piece_window_add(window, client, piece_row_get(client, file, chunk + window->count, call));
    }
    window->chunk = chunk + 1;
    return request;
}
