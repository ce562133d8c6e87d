#include "node/shell/os/core_memory.h"

#include <stdlib.h>
#include <sys/mman.h>

#include "base/list.h"

static void *block_allocate(struct memory *memory, size_t size)
{
    void *table;
    if (container_of(memory, struct core_memory, memory)->has_tables || size < HUGE_PAGE_BYTES) {
        return malloc(size);
    }
    if (posix_memalign(&table, HUGE_PAGE_BYTES, size) != 0) {
        return NULL;
    }
    (void)madvise(table, size, MADV_HUGEPAGE); /* a kernel may have none */
    return table;
}

static void block_release(struct memory *memory, void *block)
{
    (void)memory;
    free(block);
}

void core_memory_init(struct core_memory *memory)
{
    *memory =
        (struct core_memory){.memory = {.allocate = block_allocate, .release = block_release}};
}
