#include "tests/unit/support/leftovers.h"

#include <dirent.h>
#include <fcntl.h>
#include <link.h>
#include <malloc.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECRETS_MAX 8u
/* The lowest one that is free is given out, so one that is left is among the first. */
#define DESCRIPTORS 256

static _Thread_local uint8_t secrets[SECRETS_MAX][LEFTOVERS_SECRET_BYTES];
static _Thread_local unsigned secret_count, secrets_found;
static _Atomic long blocks;

void leftovers_accept(void)
{
    blocks = 0;
}

void leftovers_secret_add(const void *secret)
{
    if (secret_count == SECRETS_MAX) {
        abort();
    }
    memcpy(secrets[secret_count++], secret, LEFTOVERS_SECRET_BYTES);
}

unsigned leftovers_secrets_found(void)
{
    const unsigned found = secrets_found;
    secret_count = secrets_found = 0;
    return found;
}

/* ---- memory ---- */

#if defined(__GLIBC__) && !defined(COLUMBA_SANITIZED)

/* In front of the C library's, for all libraries. */
#define IN_FRONT __attribute__((visibility("default"), noinline))
/* Of a large block most pages are never touched, and cost nothing. */
#define SPOILT_BYTES 4096u
#define CODES_MAX 8u

__typeof__(malloc) __libc_malloc;
__typeof__(calloc) __libc_calloc;
__typeof__(realloc) __libc_realloc;
__typeof__(free) __libc_free;

/* Whose blocks count: other libraries keep some for good. */
static struct code {
    uintptr_t begin, size;
} codes[CODES_MAX];
static unsigned code_count;
static _Thread_local bool is_listing;

static int code_add(struct dl_phdr_info *object, size_t size, void *context)
{
    (void)size;
    (void)context;
    const char *name = object->dlpi_name;
    bool counts = *name == '\0' || strstr(name, "/libjansson") || strstr(name, "/libyaml");
    for (const char *const *part = leftovers_libraries; part != NULL && *part != NULL; part++) {
        counts |= strstr(name, *part) != NULL;
    }
    for (unsigned i = 0; counts && i < object->dlpi_phnum && code_count < CODES_MAX; i++) {
        const ElfW(Phdr) *part = &object->dlpi_phdr[i];
        if (part->p_type == PT_LOAD && (part->p_flags & PF_X) != 0) {
            codes[code_count++] = (struct code){object->dlpi_addr + part->p_vaddr, part->p_memsz};
        }
    }
    return 0;
}

__attribute__((constructor)) static void codes_find(void)
{
    dl_iterate_phdr(code_add, NULL);
}

static bool counts(const void *caller, size_t size)
{
    bool is_ours = is_listing;
    for (unsigned i = 0; i < code_count; i++) {
        is_ours |= (uintptr_t)caller - codes[i].begin < codes[i].size;
    }
    return is_ours && size < SIZE_MAX / 2;
}

/* A block that counts ends with a word more, which follows from its address. */
#define MARK(block) ((uintptr_t)(block)*0x9e3779b1u + 1)

static uintptr_t *last_word(void *block)
{
    return (uintptr_t *)block + malloc_usable_size(block) / sizeof(uintptr_t) - 1;
}

static void *marked(void *block)
{
    if (block != NULL) {
        *last_word(block) = MARK(block);
        blocks++;
    }
    return block;
}

/* False: it had no mark. */
static bool unmark(void *block)
{
    if (block == NULL || *last_word(block) != MARK(block)) {
        return false;
    }
    *last_word(block) = 0;
    blocks--;
    return true;
}

static void *spoilt(void *block, size_t size)
{
    return block == NULL ? NULL : memset(block, 0xa5, size < SPOILT_BYTES ? size : SPOILT_BYTES);
}

IN_FRONT void *malloc(size_t size)
{
    return counts(__builtin_return_address(0), size)
               ? marked(spoilt(__libc_malloc(size + sizeof(uintptr_t)), size))
               : __libc_malloc(size);
}

IN_FRONT void *calloc(size_t count, size_t size)
{
    size_t all;
    return !__builtin_mul_overflow(count, size, &all) && counts(__builtin_return_address(0), all)
               ? marked(__libc_calloc(1, all + sizeof(uintptr_t)))
               : __libc_calloc(count, size);
}

IN_FRONT void *realloc(void *block, size_t size)
{
    (void)unmark(block);
    return size > 0 && counts(__builtin_return_address(0), size)
               ? marked(__libc_realloc(block, size + sizeof(uintptr_t)))
               : __libc_realloc(block, size);
}

IN_FRONT void free(void *block)
{
    if (unmark(block)) {
        const size_t size = malloc_usable_size(block);
        for (unsigned i = 0; i < secret_count; i++) {
            secrets_found += memmem(block, size, secrets[i], LEFTOVERS_SECRET_BYTES) != NULL;
        }
        spoilt(block, size);
    }
    __libc_free(block);
}

IN_FRONT int scandir(const char *path, struct dirent ***out_entries,
                     int (*is_wanted)(const struct dirent *),
                     int (*order)(const struct dirent **, const struct dirent **))
{
    is_listing = true;
    const int count = scandirat(AT_FDCWD, path, out_entries, is_wanted, order);
    is_listing = false;
    return count;
}

/* Texts that the C library makes for its caller, where a program has asked for more to count. */
IN_FRONT int(asprintf)(char **out_text, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    is_listing = leftovers_libraries != NULL && counts(__builtin_return_address(0), 0);
    const int size = vasprintf(out_text, format, arguments);
    is_listing = false;
    va_end(arguments);
    return size;
}

__typeof__(fclose) _IO_fclose;

/* A stream in memory gives its text the final size here. */
IN_FRONT int fclose(FILE *stream)
{
    is_listing = leftovers_libraries != NULL && counts(__builtin_return_address(0), 0);
    const int failed = _IO_fclose(stream);
    is_listing = false;
    return failed;
}

#endif

/* ---- descriptors ---- */

static bool was_open[DESCRIPTORS];

/* libuv keeps a pipe for signals, and a local socket claims a test's ports. */
static bool is_open(int descriptor)
{
    struct stat found;
    int family = 0;
    getsockopt(descriptor, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
    return fstat(descriptor, &found) == 0 && !S_ISFIFO(found.st_mode) && family != AF_UNIX;
}

static void leftovers_look(void)
{
    bool has_any = blocks != 0;
    if (has_any) {
        fprintf(stderr, "%ld blocks were not freed: a build with sanitizers says which\n", blocks);
    }
    for (int i = STDERR_FILENO + 1; i < DESCRIPTORS; i++) {
        char link[32], name[256] = "";
        snprintf(link, sizeof link, "/proc/self/fd/%d", i);
        if (!was_open[i] && readlink(link, name, sizeof name - 1) > 0 && is_open(i)) {
            fprintf(stderr, "%s was not closed\n", name);
            has_any = true;
        }
    }
    if (has_any) {
        fflush(NULL);
        _Exit(1);
    }
}

__attribute__((constructor)) static void leftovers_begin(void)
{
    for (int i = 0; i < DESCRIPTORS; i++) {
        was_open[i] = fcntl(i, F_GETFD) >= 0;
    }
    atexit(leftovers_look);
}
