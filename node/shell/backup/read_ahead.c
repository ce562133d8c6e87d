#include "node/shell/backup/read_ahead.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/limits.h"

/* An object store takes longer to send this much than to begin its response. */
#define WINDOW_MAX_BYTES ((size_t)8 * MIB)
/* The kernel reads ahead in a file, so the window need only stay in the CPU's cache. */
#define LOCAL_WINDOW_MAX_BYTES ((size_t)128 * KIB)
/* A quarter of the least memory_limit. */
#define HELD_MAX_BYTES ((size_t)64 * MIB)

void read_ahead_init(struct read_ahead *reader, const struct config *config)
{
    *reader = (struct read_ahead){.mutex = PTHREAD_MUTEX_INITIALIZER, .s3.config = config};
}

static void window_clear(struct read_ahead *reader, struct read_window *window)
{
    COLUMBA_ASSERT(reader->held_bytes >= window->size);
    reader->held_bytes -= window->size;
    free(window->bytes);
    *window = (struct read_window){0};
}

/* The window that has the byte, or else one that ends before it, or else NULL. */
static struct read_window *window_find(struct read_ahead *reader, uint64_t file, uint64_t offset)
{
    struct read_window *adjacent = NULL;
    for (size_t i = 0; i < READ_WINDOWS; i++) {
        struct read_window *window = &reader->windows[i];
        if (window->file != file || offset < window->offset) {
            continue;
        }
        if (offset < window->offset + window->size) {
            return window;
        }
        if (offset == window->offset + window->size) {
            adjacent = window;
        }
    }
    return adjacent;
}

/* Evicts the least recently used windows until one of this size fits. */
static struct read_window *window_reserve(struct read_ahead *reader, size_t size)
{
    for (;;) {
        struct read_window *unused = NULL;
        struct read_window *oldest = NULL;
        for (size_t i = 0; i < READ_WINDOWS; i++) {
            struct read_window *window = &reader->windows[i];
            if (window->file == 0) {
                unused = window;
            } else if (oldest == NULL || window->used_at < oldest->used_at) {
                oldest = window;
            }
        }
        if (unused != NULL && reader->held_bytes + size <= HELD_MAX_BYTES) {
            return unused;
        }
        COLUMBA_ASSERT(oldest != NULL);
        window_clear(reader, oldest);
    }
}

/* A window that has at least the first of the bytes. NULL: errno. */
static struct read_window *window_get(struct read_ahead *reader, const struct read_file *file,
                                      uint64_t offset, size_t size)
{
    struct read_window *window = window_find(reader, file->id, offset);
    uint64_t sequence_begin = offset;
    uint8_t *used = NULL; /* the kernel would have to clear the pages of a new buffer */
    if (window != NULL) {
        if (offset < window->offset + window->size) {
            return window;
        }
        sequence_begin = window->sequence_begin;
        used = window->bytes;
        window->bytes = NULL;
        window_clear(reader, window);
    }
    size = MAX(size, (offset - sequence_begin) / 2);
    size = MIN(size, file->is_local ? LOCAL_WINDOW_MAX_BYTES : WINDOW_MAX_BYTES);
    size = MIN(size, file->bytes - offset);
    COLUMBA_ASSERT(size > 0);
    window = window_reserve(reader, size);
    uint8_t *bytes = realloc(used, size);
    if (bytes == NULL) {
        free(used);
        return NULL;
    }
    if (!destination_read(&reader->s3, file->path, offset, size, bytes)) {
        free(bytes);
        return NULL;
    }
    *window = (struct read_window){.file = file->id,
                                   .sequence_begin = sequence_begin,
                                   .offset = offset,
                                   .size = size,
                                   .bytes = bytes};
    reader->held_bytes += size;
    return window;
}

bool read_ahead_get(struct read_ahead *reader, const struct read_file *file, uint64_t offset,
                    size_t size, uint8_t *out_bytes)
{
    COLUMBA_ASSERT(file->id != 0);
    COLUMBA_ASSERT(offset + size <= file->bytes);
    reader->reads++;
    for (size_t done = 0; done < size;) {
        struct read_window *window = window_get(reader, file, offset + done, size - done);
        if (window == NULL) {
            return false;
        }
        const size_t skipped = offset + done - window->offset;
        const size_t taken = MIN(size - done, window->size - skipped);
        memcpy(out_bytes + done, window->bytes + skipped, taken);
        window->used_at = reader->reads;
        done += taken;
    }
    return true;
}

void read_ahead_clear(struct read_ahead *reader)
{
    for (size_t i = 0; i < READ_WINDOWS; i++) {
        window_clear(reader, &reader->windows[i]);
    }
    s3_clear(&reader->s3);
    pthread_mutex_destroy(&reader->mutex);
}
