/* File paths as the system spells them. */
#ifndef COLUMBA_CLIENT_RUNTIME_PATH_H
#define COLUMBA_CLIENT_RUNTIME_PATH_H

#include <stdbool.h>

/* What follows the last separator. */
const char *path_last(const char *path);
/* A copy that SQLite takes for a file even if it is ":memory:". NULL: no memory. */
char *path_copy(const char *path);
/* Whether the system would read this file name as something else, or change it. */
bool path_name_is_reserved(const char *name);

#endif
