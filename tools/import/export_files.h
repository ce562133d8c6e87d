/*
 * The photos and other files that lie in an export, beside its chat logs.
 *
 * A log names them by relative paths, which its senders may have chosen. Such a path therefore
 * never leaves the export: it has no part that starts with a period, and no link is followed. An
 * archive's members are ranges of input.h's temporary file, and their names never reach the file
 * system.
 */
#ifndef COLUMBA_TOOLS_IMPORT_EXPORT_FILES_H
#define COLUMBA_TOOLS_IMPORT_EXPORT_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct export_file {
    char *path;      /* below the export's root */
    uint64_t offset; /* of an archive's member, in the temporary file */
    uint64_t bytes;
    bool is_link; /* in an archive, which has no bytes for it */
    /* What chat_inventory.h has found: */
    bool is_used; /* as a log, or by a message */
    bool is_attachment;
    bool is_whatsapp_log; /* so it is never uploaded */
    bool shares_folder;   /* with a log that is not read, but has files there */
};

struct export_files {
    struct export_file *all;
    size_t count;
    size_t capacity;
    int fd; /* the folder, or the archive's temporary file */
    bool is_archive;
    bool is_sorted;
};

enum export_search {
    EXPORT_FOUND,
    EXPORT_MISSING,
    EXPORT_OUTSIDE, /* or a link, or no regular file */
    EXPORT_UNREADABLE,
    EXPORT_NO_MEMORY,
};

/* Takes `fd` over. NULL: it is negative, or there is no memory. */
struct export_files *export_files_create(int fd, bool is_archive);
/* Accepts NULL. */
void export_files_destroy(struct export_files *files);
/* Lists a file, before the first lookup. False: no memory. */
bool export_files_add(struct export_files *files, const char *path, uint64_t offset,
                      uint64_t bytes);
/* The listed file of this path. NULL: there is none. */
struct export_file *export_files_lookup(struct export_files *files, const char *path);
/* For an upload. An archive has been listed, and a folder is not. `out_number` counts from 1. */
enum export_search export_files_find(struct export_files *files, const char *path,
                                     uint32_t *out_number);
const struct export_file *export_files_get(const struct export_files *files, uint32_t number);
/* A descriptor for pread, from the file's `offset` on. The caller closes it. -1: see errno. */
int export_files_open(const struct export_files *files, uint32_t number);

#endif
