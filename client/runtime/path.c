#include "client/runtime/path.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#ifdef _WIN32
#define IS_WINDOWS true
#else
#define IS_WINDOWS false
#endif

static bool is_separator(char character)
{
    return character == '/' || (IS_WINDOWS && character == '\\');
}

static bool has_drive(const char *path)
{
    return IS_WINDOWS && path[0] != '\0' && path[1] == ':';
}

const char *path_last(const char *path)
{
    const char *last = has_drive(path) ? path + 2 : path;
    for (const char *at = last; *at != '\0'; at++) {
        last = is_separator(*at) ? at + 1 : last;
    }
    return last;
}

char *path_copy(const char *path)
{
    const bool has_root = is_separator(path[0]) || has_drive(path);
    char *copy;
    return asprintf(&copy, "%s%s", has_root ? "" : "./", path) < 0 ? NULL : copy;
}

/* An extension makes no difference: "nul.txt" is the device too. */
static bool is_windows_device(const char *name)
{
    static const char *const devices[] = {"con",  "prn",  "aux",  "nul",  "conin$", "conout$",
                                          "com¹", "com²", "com³", "lpt¹", "lpt²",   "lpt³"};
    size_t size = strcspn(name, ".");
    while (size > 0 && name[size - 1] == ' ') {
        size--;
    }
    for (size_t i = 0; i < sizeof(devices) / sizeof(devices[0]); i++) {
        if (size == strlen(devices[i]) && strncasecmp(name, devices[i], size) == 0) {
            return true;
        }
    }
    const bool is_port = strncasecmp(name, "com", 3) == 0 || strncasecmp(name, "lpt", 3) == 0;
    return is_port && size == 4 && name[3] >= '0' && name[3] <= '9';
}

bool path_name_is_reserved(const char *name)
{
    if (!IS_WINDOWS || name[0] == '\0') {
        return false;
    }
    /* A colon names a stream inside another file, and trailing dots and spaces are dropped. */
    const char last = name[strlen(name) - 1];
    return strpbrk(name, "<>:\"|?*") != NULL || last == '.' || last == ' ' ||
           is_windows_device(name);
}
