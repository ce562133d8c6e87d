#include "client/database/replacement.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "client/runtime/host.h"
#include "client/runtime/path.h"
#include "client/database/file_key.h"

bool replacement_init(struct replacement *replacement, const char *target)
{
    replacement->target = target;
    replacement->file = -1;
    if (snprintf(replacement->path, PATH_MAX, "%s-new", target) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return false;
    }
    unlink(replacement->path); /* of an attempt that was broken off */
    replacement->file = open(replacement->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return replacement->file >= 0;
}

bool replacement_write(struct replacement *replacement, struct slice bytes)
{
    for (size_t done = 0; done < bytes.size;) {
        ssize_t written = write(replacement->file, bytes.data + done, bytes.size - done);
        if (written < 0) {
            return false;
        }
        done += (size_t)written;
    }
    return true;
}

bool replacement_commit(struct replacement *replacement)
{
    char path[PATH_MAX];
    strcpy(path, replacement->path);
    path[path_last(path) - path] = '\0';
    int folder = open(path[0] != '\0' ? path : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return false;
    }
    bool is_done = host_file_sync(replacement->file) &&
                   rename(replacement->path, replacement->target) == 0 && host_file_sync(folder);
    close(folder);
    return is_done;
}

void replacement_clear(struct replacement *replacement)
{
    if (replacement->file >= 0) {
        close(replacement->file);
        unlink(replacement->path);
    }
}

void replacement_remove_stale(const char *target)
{
    char path[PATH_MAX];
    uint8_t header[FILE_HEADER_BYTES];
    if (snprintf(path, PATH_MAX, "%s-new-lock", target) >= PATH_MAX || access(path, F_OK) == 0) {
        return;
    }
    snprintf(path, PATH_MAX, "%s-new", target);
    const int file = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (file < 0) {
        return;
    }
    if (read(file, header, sizeof(header)) == sizeof(header) &&
        file_is_sealed(slice_of(header, sizeof(header)))) {
        unlink(path);
    }
    close(file);
}
