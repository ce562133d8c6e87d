/*
 * Reads zip, 7z and tar archives, and single files compressed with xz, zstd or bzip2.
 *
 * Reading fails once the contents exceed byte_source_expansion_max.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ARCHIVE_READER_H
#define COLUMBA_CLIENT_TOOLS_ARCHIVE_READER_H

#include <locale.h>

#include "tools/import/byte_source.h"

/* A tar header. */
#define ARCHIVE_HEAD_BYTES 512
#define ARCHIVE_NO_NAME "(an unreadable name)"

struct archive_reader {
    struct archive *archive;
    locale_t utf8;
    const char *encoding; /* of names that are not UTF-8; may be NULL */
    char *name;           /* the current one, if it was converted */
    bool is_link;         /* the current file, which then has no bytes */
    uint64_t bytes_max;
    uint64_t declared_bytes;
    uint64_t read_bytes;
    char problem[BYTE_SOURCE_PROBLEM_BYTES]; /* empty until something fails */
};

/* By a file's first bytes, after gzip. */
bool archive_is_recognised(const char *head, size_t size);
/* `reader` starts as zero. Borrows `fd`, a regular file. Call archive_reader_close either way. */
bool archive_reader_open(struct archive_reader *reader, int fd,
                         const struct input_settings *settings);
void archive_reader_close(struct archive_reader *reader);
/* The name of the next file or link, "" for a single compressed one. NULL: the end, or failure. */
const char *archive_reader_next(struct archive_reader *reader);
/* Bytes of that file. 0: its end; -1: failure. */
ssize_t archive_reader_read(struct archive_reader *reader, void *out_bytes, size_t size);

#endif
