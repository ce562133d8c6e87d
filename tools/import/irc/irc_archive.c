#include "tools/import/irc/irc_archive.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tools/import/chat_names.h"
#include "tools/import/input.h"

/* The end of a path: a year, further numbers, and the file's extensions. */
#define CALENDAR "@(19|20)[0-9][0-9]*([-_/]+([0-9]))?(.*([!/]))"
/* Up to 999 files. Each looks for all before it. */
#define ROTATED "*.[0-9]?([0-9])?([0-9])"

/* NULL: the path does not end with a date that is spread over folders. */
static const char *calendar_find(const char *path)
{
    for (const char *part = path; strchr(part, '/') != NULL; part = strchr(part, '/') + 1) {
        if (fnmatch(CALENDAR, part, FNM_EXTMATCH) == 0) {
            return part;
        }
    }
    return NULL;
}

/* `stem` is the start of a file's name. Number 0 is the current log, which has no number. */
static bool rotation_exists(const struct chat_reading *reading, struct slice stem, long number)
{
    static const char *const endings[] = {"log",    "log.gz",     "txt",
                                          "txt.gz", "weechatlog", "weechatlog.gz"};
    char infix[sizeof(".-9223372036854775808")] = "";
    if (number > 0) {
        snprintf(infix, sizeof(infix), ".%ld", number);
    }
    for (size_t i = 0; i < sizeof(endings) / sizeof(endings[0]); i++) {
        char name[PATH_MAX];
        snprintf(name, sizeof(name), "%.*s%s.%s", (int)stem.size, (const char *)stem.data, infix,
                 endings[i]);
        if (input_find_beside(reading->input, reading->file, name) != NULL) {
            return true;
        }
    }
    return false;
}

/* "#python3.12" is a channel of its own, so the lower numbers must be there too. One file may have
 * been lost, unless the name could end with a version. */
static void rotation_strip(const struct chat_reading *reading, char *name)
{
    if (fnmatch(ROTATED, name, FNM_EXTMATCH) != 0) {
        return;
    }
    char *dot = strrchr(name, '.');
    COLUMBA_ASSERT(dot != NULL);
    const struct slice stem = slice_of(name, (size_t)(dot - name));
    const long number = strtol(dot + 1, NULL, 10);
    int gaps_left = stem.size > 0 && !isdigit(stem.data[stem.size - 1]);
    for (long lower = 1; lower < number; lower++) {
        if (!rotation_exists(reading, stem, lower) && gaps_left-- == 0) {
            return;
        }
    }
    if (rotation_exists(reading, stem, 0) ||
        (rotation_exists(reading, stem, 1) && rotation_exists(reading, stem, 2))) {
        *dot = '\0';
    }
}

bool irc_archive_name(struct chat_reading *reading, char *name)
{
    COLUMBA_ASSERT(reading->options->conversation == NULL);
    const char *path = reading->file->path;
    const char *calendar = calendar_find(path);
    if (calendar == NULL) {
        rotation_strip(reading, name);
        return true;
    }
    char folder[PATH_MAX];
    snprintf(folder, sizeof(folder), "%.*s", (int)(calendar - path), path);
    return chat_name_of_path(reading, folder, name);
}
