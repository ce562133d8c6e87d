/* The life of a stream: its making, the looks at its deadlines, its orderly end. */
#include "node/shell/net/stream.h"

#include <stdlib.h>
#include <sys/socket.h>

#include "node/shell/net/stream_parts.h"

static bool memo_make(struct memo *memo, uint32_t count)
{
    *memo = (struct memo){.rows = calloc(count, sizeof *memo->rows), .count = count};
    return memo->rows != NULL;
}

static void memo_free(struct memo *memo)
{
    memo_wipe(memo);
    free(memo->rows);
    *memo = (struct memo){0};
}

enum columba_error stream_shared_init(struct stream_shared *shared,
                                      const struct stream_options *options)
{
    *shared = (struct stream_shared){.options = *options};
    list_init(&shared->dirty);
    list_init(&shared->watched);
    list_init(&shared->stalled);
    shared->read_buffer = malloc(STREAM_COPIED_BYTES + STREAM_READ_BYTES);
    bool has_memos = options->identity == NULL || (memo_make(&shared->memo, STREAM_MEMO_ROWS) &&
                                                   memo_make(&shared->met, STREAM_MET_ROWS));
    return shared->read_buffer != NULL && has_memos ? COLUMBA_OK : ERR_NO_MEMORY;
}

void stream_shared_clear(struct stream_shared *shared)
{
    if (shared->dirty.next == NULL) {
        return;
    }
    free(shared->read_buffer);
    memo_free(&shared->memo);
    memo_free(&shared->met);
    buffer_pool_clear(&shared->buffers);
    io_threads_clear(&shared->threads);
    shared->read_buffer = NULL;
}

enum columba_error stream_init(struct stream *stream, struct stream_shared *shared,
                               const struct stream_table *table, enum intake_side side)
{
    *stream = (struct stream){.table = table, .shared = shared, .side = side};
    list_init(&stream->dirty);
    list_init(&stream->watched);
    list_init(&stream->stalled);
    return uv_tcp_init(shared->options.loop, &stream->tcp) == 0 ? COLUMBA_OK : ERR_NO_MEMORY;
}

bool stream_start(struct stream *stream, const struct id *called)
{
    if (stream->shared->options.identity != NULL && !stream_channel_begin(stream, called)) {
        return false;
    }
    stream_reading_start(stream);
    return true;
}

/* ---- deadlines ---- */

static void deadline_passed(struct stream *stream)
{
    if (stream->state != STREAM_OPEN) {
        stream_close(stream);
        return;
    }
    bool is_handshake = stream->has_handshake_deadline;
    stream_handshake_deadline(stream, 0);
    if (is_handshake) {
        stream_counters(stream)->handshakes_timed_out++;
        stream->table->broken(stream, ERR_TIMEOUT, "handshake timeout: no HELLO in time");
    } else {
        stream_counters(stream)->frames_timed_out++;
        stream->table->broken(stream, ERR_TIMEOUT,
                              "frame timeout: the frame did not arrive completely in time");
    }
}

/* What has arrived or left while this node itself was busy is looked at before a stream is called
 * late: only the second look counts. */
static bool is_late_again(bool *is_late)
{
    bool was_late = *is_late;
    *is_late = true;
    return was_late;
}

/* The owner of a stream that ends may end others, so a sweep keeps its place in the list by a link
 * of its own. Returns what the place was moved past; NULL: it was the last, and is unlinked. */
static struct list *place_advance(struct list *head, struct list *place)
{
    struct list *passed = place->next;
    list_remove(place);
    if (passed == head) {
        return NULL;
    }
    list_insert_after(passed, place);
    return passed;
}

static void watched_sweep(struct stream_shared *shared, uint64_t now_ms)
{
    list_prepend(&shared->watched, &shared->swept);
    for (struct list *at; (at = place_advance(&shared->watched, &shared->swept)) != NULL;) {
        struct stream *stream = container_of(at, struct stream, watched);
        if (stream->deadline_ms <= now_ms && is_late_again(&stream->is_overdue)) {
            deadline_passed(stream);
        }
    }
}

/* What nobody takes goes from the system's memory as well: the connection is reset. */
static void stalled_end(struct stream *stream)
{
    struct linger at_once = {.l_onoff = 1, .l_linger = 0};
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&stream->tcp, &fd) == 0) {
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    }
    stream_fail(stream, UV_ETIMEDOUT);
}

/* Whether it has to go, and is counted as what. */
static uint64_t *stall_verdict(struct stream *stream, uint64_t stalled_for_ms, bool is_short)
{
    const struct stream_options *options = &stream->shared->options;
    if (stalled_for_ms >= options->output_timeout_ms) {
        return is_late_again(&stream->is_stalled_for_long) ? &options->counters->outputs_timed_out
                                                           : NULL;
    }
    bool makes_room = is_short && stream->side == INTAKE_CLIENTS &&
                      intake_is_half_full(options->intake, INTAKE_CLIENTS);
    return makes_room ? &options->counters->outputs_cut_off : NULL;
}

static void stalled_sweep(struct stream_shared *shared, uint64_t now_ms)
{
    uint64_t shortest_ms = shared->options.output_timeout_ms < INTAKE_STALL_MS
                               ? shared->options.output_timeout_ms
                               : INTAKE_STALL_MS;
    bool is_short = intake_is_short(shared->options.intake, INTAKE_CLIENTS);
    list_prepend(&shared->stalled, &shared->swept);
    for (struct list *at; (at = place_advance(&shared->stalled, &shared->swept)) != NULL;) {
        struct stream *stream = container_of(at, struct stream, stalled);
        if (stream->stalled_ms + shortest_ms > now_ms) {
            list_remove(&shared->swept);
            return; /* the rest has waited less */
        }
        uint64_t *counter = stall_verdict(stream, now_ms - stream->stalled_ms, is_short);
        if (counter != NULL) {
            (*counter)++;
            stalled_end(stream);
        }
    }
}

void stream_sweep(struct stream_shared *shared)
{
    uint64_t now_ms = *shared->options.now_ns / 1000000u;
    watched_sweep(shared, now_ms);
    stalled_sweep(shared, now_ms);
}

/* ---- the end ---- */

void stream_finish(struct stream *stream)
{
    if (stream->state != STREAM_OPEN) {
        return;
    }
    stream_move(stream, STREAM_FLUSHING);
    stream_reading_stop(stream);
    stream->has_handshake_deadline = false;
    stream_deadline_set(stream, stream_now_ms(stream) + STREAM_LINGER_MS);
    if (list_is_empty(&stream->dirty)) {
        list_append(&stream->shared->dirty, &stream->dirty);
    }
}
