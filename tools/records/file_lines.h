/*
 * Files in an export. They follow all other lines, so that an import meets their messages first:
 *
 *   {"record": "file", "conversation", "id", "sender", "url", "offset", "base64"}
 *
 * A file has a line for each chunk. Its lines end early if it was deleted during the export.
 */
#ifndef COLUMBA_TOOLS_RECORDS_FILE_LINES_H
#define COLUMBA_TOOLS_RECORDS_FILE_LINES_H

#include <columba_files.h>

#include "tools/common/tool.h"

/* Starts as zero. */
struct file_export {
    FILE *noted; /* temporary, so that memory stays bounded */
    int error;   /* errno */
    uint64_t lines;
    uint64_t elsewhere; /* files that are not on the nodes */
};

/* Notes the message's file, if its sender has uploaded one to the nodes. */
void file_export_note(struct file_export *files, const char *conversation,
                      const struct columba_message *message);
/* False: reported. */
bool file_export_write(struct file_export *files, struct tool *tool, FILE *out);
void file_export_clear(struct file_export *files);

/* Starts as zero. */
struct file_import {
    struct columba_transfer *upload; /* NULL: the current file is not needed */
    uint64_t offset;                 /* of its next line */
    uint64_t skipped;                /* files that do not match their URL */
};

bool file_line_is(const json_t *line);
/* Without tool->client it only checks the line. NULL, or what is wrong. */
const char *file_import_add(struct file_import *files, struct tool *tool, json_t *line);
void file_import_clear(struct file_import *files);

#endif
