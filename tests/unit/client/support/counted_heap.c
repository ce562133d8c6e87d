#include "counted_heap.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unicase.h>

#include "base/assert.h"

/* Declares the original, and begins the definition of what is called in its place. */
#define IN_PLACE_OF(type, name, ...)                                                               \
    type __real_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

/* More than the longest conversation of any test has messages. */
#define BLOCKS_MAX 8192u

/* Behind a block of malloc or realloc; the address sanitizer does better without. */
#ifdef __SANITIZE_ADDRESS__
#define GUARD ""
#else
#define GUARD "\xa5guard\xa5"
#endif

unsigned heap_blocks_left;
static struct {
    void *begin;
    const char *guard;
} blocks[BLOCKS_MAX];
static size_t count;

static bool is_refused(void)
{
    return heap_blocks_left > 0 && --heap_blocks_left == 0;
}

static void *counted(void *block)
{
    if (count == BLOCKS_MAX) {
        exit(heap_leaks());
    }
    blocks[count].begin = block;
    blocks[count].guard = GUARD;
    count += block != NULL;
    return block;
}

static void *guarded(char *block, size_t size)
{
    counted(block);
    blocks[count - 1].guard = memcpy(block + size, GUARD, strlen(GUARD));
    return block;
}

static void *uncounted(void *block)
{
    for (size_t i = count; block != NULL && i-- > 0;) {
        if (blocks[i].begin == block) {
            COLUMBA_ASSERT(memcmp(blocks[i].guard, GUARD, strlen(GUARD)) == 0);
            blocks[i] = blocks[--count];
            break;
        }
    }
    return block;
}

int heap_leaks(void)
{
    return count > 0 && fprintf(stderr, "FAILED: %zu blocks were not given back\n", count) != 0;
}

IN_PLACE_OF(void, free, void *block)
{
    __real_free(uncounted(block));
}

IN_PLACE_OF(void *, malloc, size_t size)
{
    return is_refused() ? NULL : guarded(__real_malloc(size + strlen(GUARD)), size);
}

IN_PLACE_OF(void *, calloc, size_t times, size_t size)
{
    return is_refused() ? NULL : counted(__real_calloc(times, size));
}

IN_PLACE_OF(void *, realloc, void *old, size_t size)
{
    return is_refused() ? NULL
                        : guarded(__real_realloc(uncounted(old), size + strlen(GUARD)), size);
}

IN_PLACE_OF(char *, strdup, const char *text)
{
    return is_refused() ? NULL : counted(__real_strdup(text));
}

IN_PLACE_OF(char *, strndup, const char *text, size_t size)
{
    return is_refused() ? NULL : counted(__real_strndup(text, size));
}

__attribute__((format(printf, 2, 3))) int __wrap_asprintf(char **out_text, const char *format, ...);
int __wrap_asprintf(char **out_text, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int size = is_refused() ? -1 : vasprintf(out_text, format, arguments);
    va_end(arguments);
    counted(size < 0 ? NULL : *out_text);
    return size;
}

IN_PLACE_OF(uint8_t *, u8_casefold, const uint8_t *text, size_t size, const char *language,
            uninorm_t form, uint8_t *room, size_t *out_size)
{
    return is_refused() ? NULL
                        : counted(__real_u8_casefold(text, size, language, form, room, out_size));
}
