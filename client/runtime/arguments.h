/*
 * Argument structs begin with `size`, which is 0 or the struct's own size. It tells a struct
 * columba_call_as from the struct columba_call at its start.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H
#define COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H

#include <stddef.h>

/* The `size` of a plain struct columba_call that the library makes for a step of its own work.
 * columba_options_require_call_as rejects only a program's plain calls. No struct has this size. */
#define CALL_SIZE_INTERNAL ((size_t)0x7FFFFFFF)

/* Copies a program's arguments, a struct of `size` bytes. NULL, or why they are rejected. */
const char *arguments_take(const void *given, void *out, size_t size);

#endif
