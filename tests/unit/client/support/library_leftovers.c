/* The library leaves nothing behind, also of what it has asked its resolver for. */
#include <stddef.h>

#include "tests/unit/support/leftovers.h"

const char *const leftovers_libraries[] = {"/libcolumba.", "/libcares.", NULL};
