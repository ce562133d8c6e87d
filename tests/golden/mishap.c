#include "tests/golden/mishap.h"

#include <execinfo.h>
#include <xxhash.h>

#include "base/arena.h"
#include "base/limits.h"
#include "tests/golden/stage.h"

/* Who allocates is mostly a helper, or the helper of one. */
#define CALLERS_MAX 5

/* What the linker calls in place of a function, and the function itself. */
#define WRAPPED(type, name, ...)                                                                   \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

static mishap_choice *chooses;
static const struct core *cores[STAGE_NODES];
static uint64_t blocks_out;
static unsigned arenas_entered; /* an arena's own chunk is no second place */

void mishaps_choose(mishap_choice *choice)
{
    chooses = choice;
}

const struct core *mishap_core(uint16_t node)
{
    return cores[node];
}

uint64_t mishap_blocks_out(void)
{
    return blocks_out;
}

static bool memory_fails(void)
{
    void *callers[CALLERS_MAX] = {NULL};
    return chooses != NULL && backtrace(callers, CALLERS_MAX) > 0 &&
           chooses("no memory", XXH3_64bits(callers, sizeof callers));
}

static void *block_allocate(struct memory *memory, size_t size)
{
    (void)memory;
    if (arenas_entered == 0 && memory_fails()) {
        return NULL;
    }
    blocks_out++;
    void *block = memory_allocate(memory_system(), size);
    /* Nothing is zero by luck; but to fill the large tables takes too long. */
    return block == NULL || size > 2 * ARENA_CHUNK_BYTES ? block : memset(block, 0xa5, size);
}

static void block_release(struct memory *memory, void *block)
{
    (void)memory;
    blocks_out--;
    memory_release(memory_system(), block);
}

WRAPPED(struct core *, core_create, struct memory *memory, const struct core_config *config,
        const struct topology *topology)
{
    static struct memory counted = {block_allocate, block_release};
    mishap_choice *choice = chooses;
    (void)memory;
    chooses = NULL; /* the stage cannot do without a core */
    struct core *core = __real_core_create(&counted, config, topology);
    chooses = choice;
    cores[config->self] = core;
    return core;
}

/* It counts on the chunk that the arena of effects keeps. */
WRAPPED(uint64_t, core_batch_close, struct core *core)
{
    mishap_choice *choice = chooses;
    chooses = NULL;
    uint64_t batch = __real_core_batch_close(core);
    chooses = choice;
    return batch;
}

/* Any block of an arena may be the one for which a chunk is lacking. The stage's own arenas have
 * the system's memory. */
#define ARENA_CALL(failure, call)                                                                  \
    if (arena->memory != memory_system() && memory_fails()) {                                      \
        return failure;                                                                            \
    }                                                                                              \
    arenas_entered++;                                                                              \
    __typeof__(call) result = call;                                                                \
    arenas_entered--;                                                                              \
    return result

WRAPPED(void *, arena_allocate, struct arena *arena, size_t size)
{
    ARENA_CALL(NULL, __real_arena_allocate(arena, size));
}

WRAPPED(void *, arena_allocate_zero, struct arena *arena, size_t size)
{
    ARENA_CALL(NULL, __real_arena_allocate_zero(arena, size));
}

WRAPPED(void *, arena_allocate_array, struct arena *arena, size_t count, size_t size)
{
    ARENA_CALL(NULL, __real_arena_allocate_array(arena, count, size));
}

WRAPPED(int, arena_copy, struct arena *arena, struct slice bytes, struct slice *out_copy)
{
    ARENA_CALL(-1, __real_arena_copy(arena, bytes, out_copy));
}

static bool happens(const char *what, const struct core *core, uint64_t kind)
{
    const uint64_t place[] = {(uintptr_t)what, core_config_of(core)->self, kind};
    return chooses != NULL && chooses(what, XXH3_64bits(place, sizeof place));
}

/* The table of the first row tells reads apart well enough. */
static uint64_t read_kind(const struct event *done)
{
    return done->read_done.packed.size == 0 ? 0 : 1u + done->read_done.packed.data[0];
}

WRAPPED(void, core_step, struct core *core, const struct event *event)
{
    struct event failed = {.type = EVENT_READ_DONE};
    if (event->type == EVENT_READ_DONE && happens("a read fails", core, read_kind(event))) {
        failed.read_done.read_id = event->read_done.read_id;
        failed.read_done.error = ERR_IO;
        event = &failed;
    }
    bool is_lost = (event->type == EVENT_REQUEST && event->request.node != NODE_NONE &&
                    happens("a request is lost", core, event->request.message->type)) ||
                   (event->type == EVENT_ANSWER &&
                    happens("an answer is lost", core, event->answer.message->type));
    if (!is_lost) {
        __real_core_step(core, event);
    }
}
