/* Writes seeds, each into a file of its own. */
#include "tests/fuzz/seed.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/assert.h"
#include "base/cursor.h"

static const char *directory;

static void fail(const char *path)
{
    fprintf(stderr, "columba-fuzz-seeds: %s: %s\n", path, strerror(errno));
    exit(1);
}

static void folder_make(const char *path)
{
    if (mkdir(path, 0777) != 0 && errno != EEXIST) {
        fail(path);
    }
}

void seed_directory_set(const char *path)
{
    directory = path;
    folder_make(path);
}

void seed(const char *target, struct slice bytes)
{
    static unsigned number;
    char path[4096];
    int used = snprintf(path, sizeof path, "%s/%s", directory, target);
    COLUMBA_ASSERT(used > 0 && (size_t)used < sizeof path - 16);
    folder_make(path);
    snprintf(path + used, sizeof path - (size_t)used, "/%u", number++);
    FILE *file = fopen(path, "wb");
    if (file == NULL || fwrite(bytes.data, 1, bytes.size, file) != bytes.size ||
        fclose(file) != 0) {
        fail(path);
    }
}

void seed_of_kind(const char *target, uint8_t kind, struct slice bytes)
{
    static uint8_t buffer[SEED_MAX_BYTES];
    struct writer writer = writer_of(buffer, sizeof buffer);
    writer_u8(&writer, kind);
    writer_bytes(&writer, bytes);
    COLUMBA_ASSERT(!writer.failed);
    seed(target, writer_done(&writer));
}
