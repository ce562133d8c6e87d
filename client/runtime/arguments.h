/* Argument structs begin with `size`, which is 0 or the struct's own size. */
#ifndef COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H
#define COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H

#include <stddef.h>

/* Copies a program's arguments, a struct of `size` bytes. NULL, or why they are rejected. */
const char *arguments_take(const void *given, void *out, size_t size);

#endif
