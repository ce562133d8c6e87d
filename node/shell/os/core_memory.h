/*
 * The heap, for a core. Its tables are large and entered at random, so that with ordinary pages
 * most looks at them wait for the processor to find the page: they ask for huge ones. Nothing else
 * does, for the kernel may take milliseconds to find one, and a table needs that only once.
 */
#ifndef COLUMBA_NODE_SHELL_CORE_MEMORY_H
#define COLUMBA_NODE_SHELL_CORE_MEMORY_H

#include <stdbool.h>

#include "base/limits.h"
#include "base/memory.h"

#define HUGE_PAGE_BYTES (2u * MIB)

struct core_memory {
    struct memory memory;
    bool has_tables; /* set when the core is made: what it asks for since comes and goes */
};

void core_memory_init(struct core_memory *memory);

#endif
