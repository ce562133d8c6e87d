#include "base/arena.h"

#include <stdalign.h>
#include <stdbool.h>

#include "base/limits.h"

/*
 * To AddressSanitizer a chunk is one block, in which anything may be read. So it is told what is
 * handed out; there is a gap behind each block, and what nobody has written is not zero by luck.
 */
#ifdef COLUMBA_SANITIZED_ADDRESSES
#include <sanitizer/asan_interface.h>
#define GAP_BYTES 16u
#define BYTES_FORBID(bytes, size) __asan_poison_memory_region(bytes, size)
#define BYTES_ALLOW(bytes, size) __asan_unpoison_memory_region(bytes, size)
/* Larger blocks are room to spare, whose pages cost when touched. */
#define SPOILED_MAX_BYTES 65536u
#define BYTES_SPOIL(bytes, size)                                                                   \
    memset(bytes, 0xa5, (size) < SPOILED_MAX_BYTES ? (size) : SPOILED_MAX_BYTES)
#else
#define GAP_BYTES 0u
#define BYTES_FORBID(bytes, size) ((void)(size))
#define BYTES_ALLOW(bytes, size) ((void)(size))
#define BYTES_SPOIL(bytes, size) ((void)(size))
#endif

struct arena_chunk {
    struct arena_chunk *older;
    size_t size;
    alignas(max_align_t) uint8_t bytes[];
};

static size_t align_up(size_t size)
{
    const size_t alignment = alignof(max_align_t);
    return (size + alignment - 1) & ~(alignment - 1);
}

void arena_init(struct arena *arena, struct memory *memory, size_t cap_bytes)
{
    *arena = (struct arena){.memory = memory, .cap_bytes = cap_bytes};
}

static void chunk_enter(struct arena *arena, struct arena_chunk *chunk)
{
    arena->newest = chunk;
    arena->free_begin = chunk->bytes;
    arena->free_end = chunk->bytes + chunk->size;
    BYTES_FORBID(chunk->bytes, chunk->size);
}

static void chunk_release(struct arena *arena, struct arena_chunk *chunk)
{
    BYTES_ALLOW(chunk->bytes, chunk->size); /* its source may give it to somebody else */
    memory_release(arena->memory, chunk);
}

static void chunks_release(struct arena *arena, struct arena_chunk *chunk)
{
    while (chunk != NULL) {
        struct arena_chunk *older = chunk->older;
        chunk_release(arena, chunk);
        chunk = older;
    }
}

void arena_clear(struct arena *arena)
{
    chunks_release(arena, arena->newest);
    arena_init(arena, arena->memory, arena->cap_bytes);
}

void arena_reset(struct arena *arena)
{
    struct arena_chunk *kept = arena->newest;
    while (kept != NULL && kept->size != ARENA_CHUNK_BYTES) {
        struct arena_chunk *older = kept->older;
        chunk_release(arena, kept);
        kept = older;
    }
    if (kept == NULL) {
        arena_init(arena, arena->memory, arena->cap_bytes);
        return;
    }
    chunks_release(arena, kept->older);
    kept->older = NULL;
    chunk_enter(arena, kept);
    arena->used_bytes = 0;
}

static int chunk_add(struct arena *arena, size_t need)
{
    size_t size = need > ARENA_CHUNK_BYTES ? need : ARENA_CHUNK_BYTES;
    struct arena_chunk *chunk = memory_allocate(arena->memory, sizeof(*chunk) + size);
    if (chunk == NULL) {
        return -1;
    }
    chunk->size = size;
    chunk->older = arena->newest;
    chunk_enter(arena, chunk);
    return 0;
}

static void *block_take(struct arena *arena, size_t size, size_t need)
{
    void *block = arena->free_begin;
    arena->free_begin += need;
    arena->free_begin += arena->free_begin != arena->free_end ? GAP_BYTES : 0;
    arena->used_bytes += need;
    BYTES_ALLOW(block, size);
    BYTES_SPOIL(block, size);
    return block;
}

/* Rare, and apart: so the rest needs no registers of its own. */
__attribute__((noinline)) static void *block_take_new(struct arena *arena, size_t size, size_t need)
{
    return chunk_add(arena, need) == 0 ? block_take(arena, size, need) : NULL;
}

void *arena_allocate(struct arena *arena, size_t size)
{
    size_t need = align_up(size == 0 ? 1 : size); /* 0: too large for a number */
    if (need - 1 >= arena->cap_bytes - arena->used_bytes) {
        return NULL;
    }
    bool is_there = (size_t)(arena->free_end - arena->free_begin) >= need;
    return is_there ? block_take(arena, size, need) : block_take_new(arena, size, need);
}

void *arena_allocate_zero(struct arena *arena, size_t size)
{
    void *block = arena_allocate(arena, size);
    if (block != NULL) {
        memset(block, 0, size);
    }
    return block;
}

void *arena_allocate_array(struct arena *arena, size_t count, size_t size)
{
    if (size != 0 && count > SIZE_MAX / size) {
        return NULL;
    }
    return arena_allocate(arena, count * size);
}

int arena_copy(struct arena *arena, struct slice bytes, struct slice *out_copy)
{
    uint8_t *copy = arena_allocate(arena, bytes.size);
    if (copy == NULL) {
        return -1;
    }
    if (bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    *out_copy = slice_of(copy, bytes.size);
    return 0;
}
