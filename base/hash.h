/*
 * XXH3 for what is long: frames, bodies, pages. The same values as by xxhash.h, but with the widest
 * vectors that the processor has, where the library can choose; its plain calls use SSE2 alone.
 */
#ifndef COLUMBA_BASE_HASH_H
#define COLUMBA_BASE_HASH_H

#include <xxhash.h>

#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif

#endif
