/* A directory of a test's own, gone afterwards with all it holds. */
#ifndef COLUMBA_TESTS_UNIT_DIRECTORY_H
#define COLUMBA_TESTS_UNIT_DIRECTORY_H

#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static inline const char *directory_temporary(void)
{
    const char *chosen = getenv("TMPDIR");
    return chosen == NULL ? "/tmp" : chosen;
}

/* For paths in buffers of 64 bytes. */
static inline const char *directory_temporary_short(void)
{
    return strlen(directory_temporary()) <= 32 ? directory_temporary() : "/tmp";
}

static inline char *directory_create(void)
{
    char *path = NULL;
    if (asprintf(&path, "%s/columba-test-XXXXXX", directory_temporary()) < 0) {
        abort();
    }
    if (mkdtemp(path) == NULL) {
        perror(path);
        abort();
    }
    return path;
}

static inline int directory_remove_entry(const char *path, const struct stat *status, int type,
                                         struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

static inline void directory_destroy(char *path)
{
    if (nftw(path, directory_remove_entry, 16, FTW_DEPTH | FTW_PHYS) != 0) {
        perror(path);
        abort();
    }
    free(path);
}

/*
 * Of this process. Not by opendir(): libuv closes descriptors by a bare system call, which the
 * thread sanitizer does not see, and a directory under the same number would be a race to it.
 */
static inline size_t files_open(void)
{
    struct dirent64 **names = NULL; /* by the name that call_faults.c does not stand in front of */
    const int count = scandir64("/proc/self/fd", &names, NULL, NULL);
    if (count < 0) {
        abort();
    }
    for (int i = 0; i < count; i++) {
        free(names[i]);
    }
    free(names);
    return (size_t)count;
}

#endif
