#include "node/shell/storage/corruption.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "node/shell/node.h"
#include "node/shell/storage/node_file.h"

#define FILE_NAME "/corruption"
#define PATH_BYTES (DIRECTORY_PATH_BYTES + sizeof FILE_NAME)

void corruption_note(struct node *node, uint64_t uncounted)
{
    char path[PATH_BYTES];
    node->earlier.shell.damage += uncounted;
    node->counters.corruption_time = wall_clock_ms() / 1000;
    snprintf(path, sizeof path, "%s" FILE_NAME, node->directory.path);
    const int file = file_make(path);
    if (file >= 0) { /* otherwise only the next start lacks the time */
        close(file);
    }
}

void corruption_recall(struct node *node)
{
    char path[PATH_BYTES];
    struct stat file;
    snprintf(path, sizeof path, "%s" FILE_NAME, node->directory.path);
    if (stat(path, &file) == 0 && file.st_mtime > 0) {
        node->counters.corruption_time = (uint64_t)file.st_mtime;
    }
}
