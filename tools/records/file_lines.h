/*
 * Files in an export. They follow all other lines, so that an import meets what refers to them
 * first:
 *
 *   {"record": "file", "conversation", "id", "sender", "url", "offset", "base64"}
 *
 * A file has a line for each chunk, and has them again for each reference. Its lines end early if
 * it was deleted during the export. An avatar has no "id", and a user's no "conversation" either.
 *
 * The URL of an encrypted message's file is its declaration (proto/file_rows.h), and its chunks
 * stay sealed. A file that was left in its bucket has one line, without "base64".
 */
#ifndef COLUMBA_TOOLS_RECORDS_FILE_LINES_H
#define COLUMBA_TOOLS_RECORDS_FILE_LINES_H

#include <columba_files.h>

#include "cli/tool.h"
#include "proto/file_rows.h"

/* With its seal. */
#define FILE_LINE_MAX_BYTES (COLUMBA_FILE_CHUNK_BYTES + 17U)

/* Starts as zero. */
struct file_export {
    FILE *noted; /* temporary, so that memory stays bounded */
    int error;   /* errno */
    uint64_t lines;
    uint64_t elsewhere; /* files whose bytes are not exported */
};

/* These note a file, if there is one. `conversation` and `message` may be NULL. */
void file_export_note(struct file_export *files, const char *url, const char *user,
                      const char *conversation, const struct columba_id *message);
void file_export_note_record(struct file_export *files, const struct columba_record *record);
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

/* file_export.c: reads the row of the piece that has this byte. */
struct columba_future *file_piece_get(struct tool *tool, const struct file_address *file,
                                      uint64_t offset);

#endif
