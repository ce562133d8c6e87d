/* What the unit tests use of glibc. */
#ifndef COLUMBA_TESTS_PLATFORM_WINDOWS_TESTS_H
#define COLUMBA_TESTS_PLATFORM_WINDOWS_TESTS_H

#include <sodium.h>
#include <string.h>

#define explicit_bzero sodium_memzero

static inline void *memmem(const void *bytes, size_t size, const void *wanted, size_t wanted_size)
{
    for (size_t at = 0; at + wanted_size <= size; at++) {
        if (memcmp((const char *)bytes + at, wanted, wanted_size) == 0) {
            return (char *)bytes + at;
        }
    }
    return NULL;
}

#endif
