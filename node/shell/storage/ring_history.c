#include "node/shell/storage/ring_history.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/shell/storage/directory.h"

/* A sentence has 256 bytes at most (struct topology_problem). */
#define LINE_BYTES 1024

static FILE *file_open(const char *directory, const char *mode)
{
    char path[DIRECTORY_PATH_BYTES + sizeof "/" RING_HISTORY_FILE];
    snprintf(path, sizeof path, "%s/" RING_HISTORY_FILE, directory);
    return fopen(path, mode);
}

/* A line that was cut off in writing must not take the next one with it. */
static bool line_begin(FILE *file)
{
    const bool is_cut = fseek(file, -1, SEEK_END) == 0 && fgetc(file) != '\n';
    return fseek(file, 0, SEEK_END) == 0 && (!is_cut || fputc('\n', file) != EOF);
}

bool ring_history_add(const char *directory, uint64_t version, uint64_t unix_ms, const char *text)
{
    FILE *file = file_open(directory, "a+e");
    json_t *entry = json_pack("{s:I, s:I, s:s}", "version", (json_int_t)version, "unix_ms",
                              (json_int_t)unix_ms, "text", text);
    bool is_written = file != NULL && entry != NULL && line_begin(file) &&
                      json_dumpf(entry, file, JSON_COMPACT) == 0 && fputc('\n', file) != EOF;
    json_decref(entry);
    return file != NULL && fclose(file) == 0 && is_written;
}

json_t *ring_history_tell(const char *directory)
{
    char line[LINE_BYTES];
    json_t *entries = json_array();
    FILE *file = file_open(directory, "re");
    while (file != NULL && fgets(line, sizeof line, file) != NULL) {
        json_t *entry = json_loads(line, 0, NULL); /* one that was cut off in writing is none */
        if (entry != NULL) {
            json_array_append_new(entries, entry);
        }
        if (json_array_size(entries) > RING_HISTORY_MAX) {
            json_array_remove(entries, 0);
        }
    }
    if (file != NULL) {
        fclose(file);
    }
    return json_pack("{s:o}", "history", entries);
}
