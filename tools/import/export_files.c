#include "tools/import/export_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <uninorm.h>
#include <unistd.h>

#include "base/assert.h"

struct export_files *export_files_create(int fd, bool is_archive)
{
    if (fd < 0) {
        return NULL;
    }
    struct export_files *files = malloc(sizeof(*files));
    if (files == NULL) {
        close(fd);
        return NULL;
    }
    *files = (struct export_files){.fd = fd, .is_archive = is_archive};
    return files;
}

void export_files_destroy(struct export_files *files)
{
    if (files == NULL) {
        return;
    }
    for (size_t i = 0; i < files->count; i++) {
        free(files->all[i].path);
    }
    free(files->all);
    close(files->fd);
    free(files);
}

bool export_files_add(struct export_files *files, const char *path, uint64_t offset, uint64_t bytes)
{
    COLUMBA_ASSERT(!files->is_sorted);
    if (files->count == UINT32_MAX) {
        return false;
    }
    if (files->count == files->capacity) {
        const size_t capacity = 2 * files->capacity + 1;
        struct export_file *grown = reallocarray(files->all, capacity, sizeof(*grown));
        if (grown == NULL) {
            return false;
        }
        files->all = grown;
        files->capacity = capacity;
    }
    char *copy = strdup(path);
    if (copy == NULL) {
        return false;
    }
    files->all[files->count] = (struct export_file){.path = copy, .offset = offset, .bytes = bytes};
    files->count++;
    return true;
}

const struct export_file *export_files_get(const struct export_files *files, uint32_t number)
{
    COLUMBA_ASSERT(number >= 1 && number <= files->count);
    return &files->all[number - 1];
}

/* Rejects "..", hidden files and absolute paths. */
static bool is_confined(const char *path)
{
    return path[0] != '\0' && path[0] != '/' && path[0] != '.' && strstr(path, "/.") == NULL &&
           strstr(path, "//") == NULL;
}

/* One part at a time, because O_NOFOLLOW applies to the last part only. -1: see errno. */
static int open_beneath(int root_fd, const char *path)
{
    char parts[PATH_MAX];
    COLUMBA_ASSERT(is_confined(path));
    (void)snprintf(parts, sizeof(parts), "%s", path);
    int fd = fcntl(root_fd, F_DUPFD_CLOEXEC, 0);
    for (char *rest = parts; fd >= 0 && rest != NULL;) {
        const char *part = strsep(&rest, "/");
        /* A pipe would block the open. */
        const int next =
            openat(fd, part, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
        const int error = errno;
        close(fd);
        errno = error;
        fd = next;
    }
    return fd;
}

static enum export_search folder_search(struct export_files *files, const char *path,
                                        uint32_t *out_number)
{
    struct stat status;
    const int fd = open_beneath(files->fd, path);
    if (fd < 0) {
        if (errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG) {
            return EXPORT_MISSING;
        }
        return errno == ELOOP ? EXPORT_OUTSIDE : EXPORT_UNREADABLE;
    }
    const bool is_regular = fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    close(fd);
    if (!is_regular) {
        return EXPORT_OUTSIDE;
    }
    if (!export_files_add(files, path, 0, (uint64_t)status.st_size)) {
        return EXPORT_NO_MEMORY;
    }
    *out_number = (uint32_t)files->count;
    return EXPORT_FOUND;
}

static int member_compare(const void *left, const void *right)
{
    const struct export_file *a = left;
    const struct export_file *b = right;
    const int order = strcmp(a->path, b->path);
    return order != 0 ? order : (a->offset > b->offset) - (a->offset < b->offset);
}

/* Finds the last member of that name, which is the one that unpacking would keep. */
struct export_file *export_files_lookup(struct export_files *files, const char *path)
{
    if (!files->is_sorted && files->count > 1) {
        qsort(files->all, files->count, sizeof(files->all[0]), member_compare);
    }
    files->is_sorted = true;
    size_t low = 0;
    for (size_t high = files->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (strcmp(files->all[middle].path, path) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low > 0 && strcmp(files->all[low - 1].path, path) == 0 ? &files->all[low - 1] : NULL;
}

static enum export_search archive_search(struct export_files *files, const char *path,
                                         uint32_t *out_number)
{
    const struct export_file *file = export_files_lookup(files, path);
    if (file == NULL || file->is_link) {
        return file == NULL ? EXPORT_MISSING : EXPORT_OUTSIDE;
    }
    *out_number = (uint32_t)(file - files->all) + 1;
    return EXPORT_FOUND;
}

static enum export_search search(struct export_files *files, const char *path, uint32_t *out_number)
{
    if (!is_confined(path)) {
        return EXPORT_OUTSIDE;
    }
    return (files->is_archive ? archive_search : folder_search)(files, path, out_number);
}

enum export_search export_files_find(struct export_files *files, const char *path,
                                     uint32_t *out_number)
{
    const enum export_search result = search(files, path, out_number);
    if (result != EXPORT_MISSING) {
        return result;
    }
    /* macOS stores the accented letters of a name decomposed. */
    uint8_t *decomposed =
        u8_normalize(UNINORM_NFD, (const uint8_t *)path, strlen(path) + 1, NULL, &(size_t){0});
    if (decomposed == NULL) {
        return errno == ENOMEM ? EXPORT_NO_MEMORY : EXPORT_MISSING;
    }
    const enum export_search again = search(files, (const char *)decomposed, out_number);
    free(decomposed);
    return again;
}

int export_files_open(const struct export_files *files, uint32_t number)
{
    const struct export_file *file = export_files_get(files, number);
    return files->is_archive ? fcntl(files->fd, F_DUPFD_CLOEXEC, 0)
                             : open_beneath(files->fd, file->path);
}
