#include "node/shell/os/path.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

void path_print(char out_path[PATH_MAX], const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(out_path, PATH_MAX, format, arguments);
    va_end(arguments);
    if (size < 0 || size >= PATH_MAX) {
        out_path[0] = '\0';
    }
}

void path_normalize(const char *path, char out_path[PATH_MAX])
{
    char copy[PATH_MAX];
    char *rest = copy;
    size_t size = 0;
    path_print(copy, "%s", path);
    *out_path = '\0';
    while (rest != NULL) {
        const char *segment = strsep(&rest, "/");
        if (*segment != '\0' && strcmp(segment, ".") != 0) {
            size += (size_t)snprintf(out_path + size, PATH_MAX - size, "%s%s", size > 0 ? "/" : "",
                                     segment);
        }
    }
}

bool path_make(const char *path, char out_failed[PATH_MAX])
{
    path_print(out_failed, "%s", path);
    for (char *at = out_failed + 1;; at++) {
        if (*at != '/' && *at != '\0') {
            continue;
        }
        char separator = *at;
        *at = '\0';
        if (mkdir(out_failed, 0750) != 0 && errno != EEXIST) {
            return false;
        }
        if (separator == '\0') {
            return true;
        }
        *at = separator;
    }
}
