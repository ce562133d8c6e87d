/*
 * Paths in buffers of PATH_MAX bytes. One that would be longer becomes empty: whoever opens it
 * hears that there is no such file, and never gets another one.
 */
#ifndef COLUMBA_NODE_SHELL_PATH_H
#define COLUMBA_NODE_SHELL_PATH_H

#include <limits.h>
#include <stdbool.h>

__attribute__((format(printf, 2, 3))) void path_print(char out_path[PATH_MAX], const char *format,
                                                      ...);

/* Without empty and "." segments, and so without a slash at either end. */
void path_normalize(const char *path, char out_path[PATH_MAX]);

/* Makes a folder, and those above it that are missing. False: errno and out_failed (PATH_MAX) say
 * which could not be made, and why. */
bool path_make(const char *path, char out_failed[PATH_MAX]);

#endif
