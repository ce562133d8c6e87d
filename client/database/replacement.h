/*
 * A file that takes another one's place whole or not at all: it is written as PATH-new, and
 * renamed. Whoever makes one has the lock of PATH. False: errno says why.
 */
#ifndef COLUMBA_CLIENT_DATABASE_REPLACEMENT_H
#define COLUMBA_CLIENT_DATABASE_REPLACEMENT_H

#include <limits.h>
#include <stdbool.h>

#include "base/slice.h"

struct replacement {
    const char *target;
    char path[PATH_MAX];
    int file; /* -1: none */
};

bool replacement_init(struct replacement *replacement, const char *target);
bool replacement_write(struct replacement *replacement, struct slice bytes);
/* It is on the disk, under the target's name. */
bool replacement_commit(struct replacement *replacement);
/* Removes what was not committed; also after an init that failed. */
void replacement_clear(struct replacement *replacement);
/* Removes the sealed copy that a crash has left beside `target`: it has that day's keys and texts.
 * A PATH-new that is not sealed, or has a lock, is a file of the application's. */
void replacement_remove_stale(const char *target);

#endif
