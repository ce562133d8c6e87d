/* Releasing a lock that was taken with flock(2). */
#ifndef COLUMBA_CLIENT_RUNTIME_FILE_LOCK_H
#define COLUMBA_CLIENT_RUNTIME_FILE_LOCK_H

#include <stdbool.h>
#include <sys/file.h>
#include <unistd.h>

/* A forked child shares the lock, so closing alone would keep it until the child exits. For the
 * same reason only the process that opened the file, its owner, may unlock it. */
static inline void file_lock_close(int descriptor, bool is_owner)
{
    if (is_owner) {
        (void)flock(descriptor, LOCK_UN);
    }
    close(descriptor);
}

#endif
