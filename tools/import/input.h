/*
 * The files behind a path: one file, a pipe, a folder or an archive. Each can be read any number of
 * times, which detecting formats and date order needs.
 *
 * A pipe's bytes and an archive's members are copied into one nameless temporary file. Member names
 * never reach the file system, and nothing is left behind if the process is killed.
 */
#ifndef COLUMBA_CLIENT_TOOLS_INPUT_H
#define COLUMBA_CLIENT_TOOLS_INPUT_H

#include "tools/import/byte_source.h"
#include "tools/import/export_files.h"

/* Bound the memory of the list. Slack writes one file per channel and day. */
#define INPUT_FILES_MAX 1000000u
#define INPUT_NAMES_MAX_BYTES (96u << 20)
/* What logrotate appends to a name, as a pattern. */
#define INPUT_ROTATED "?([.-][0-9]*([0-9-]))"

struct input {
    struct input_file *files; /* sorted by path; without hidden files and media */
    size_t count;
    size_t capacity;
    size_t names_bytes;
    bool is_collection; /* a folder or an archive */
    struct input_settings settings;
    size_t root_bytes; /* of the path that was opened */
    /* All files of a collection. An archive's have their bytes only with media_max_bytes. */
    struct export_files *listing;
    int scratch_fd;
    uint64_t scratch_bytes;
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
};

/* False: see `problem`. Call input_close either way. */
bool input_open(struct input *input, const char *path, struct input_settings settings);
void input_close(struct input *input);

/* Below the collection's root. */
const char *input_relative_path(const struct input *input, const char *path);
/* The listing's entry for one of a collection's `files`. */
struct export_file *input_entry(const struct input *input, const struct input_file *file);
/* The entry for a path from the log's folder. NULL: there is none, or this is no collection. */
struct export_file *input_find_beside(const struct input *input, const struct input_file *log,
                                      const char *path);
/* Whether a file is named as logs are. */
bool input_may_hold_messages(const char *path);
/* The last component of the file's path. */
const char *input_file_name(const struct input_file *file);
/* Whether that matches an extended shell pattern, ignoring letter case and a final ".gz". */
bool input_file_matches(const struct input_file *file, const char *pattern);

#endif
