#include "tools/common/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void folder_sync_for(struct tool *tool, const char *path)
{
    char copy[PATH_MAX];
    snprintf(copy, sizeof(copy), "%s", path);
    int folder = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0 || fsync(folder) != 0) {
        tool_say(tool, "%s was written but may not survive a crash: cannot sync its folder: %s",
                 path, strerror(errno));
    }
    if (folder >= 0) {
        close(folder);
    }
}
