/* The syntax of host names, for the configuration and for the tool that writes it. */
#ifndef COLUMBA_BASE_HOST_NAME_H
#define COLUMBA_BASE_HOST_NAME_H

#include <stdbool.h>
#include <string.h>

/* RFC 1035, section 2.3.4. */
#define HOST_NAME_MAX_BYTES 253u
#define HOST_LABEL_MAX_BYTES 63u

/* RFC 1123, with the underscores that container names have and an optional final dot. The last
 * label is not a number, so that a mistyped IP address is not looked up. */
static inline bool host_name_is_valid(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    for (const char *label = name;;) {
        const size_t size = strspn(label, allowed);
        const char *end = label + size;
        if (size == 0 || size > HOST_LABEL_MAX_BYTES || label[0] == '-' || end[-1] == '-' ||
            (*end != '.' && *end != '\0')) {
            return false;
        }
        if (end[0] == '\0' || end[1] == '\0') {
            return strspn(label, "0123456789") < size && strlen(name) <= HOST_NAME_MAX_BYTES;
        }
        label = end + 1;
    }
}

#endif
