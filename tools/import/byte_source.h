/*
 * The text of a file or of standard input ("-"), plain or gzip, as valid UTF-8.
 *
 * A byte order mark declares the encoding. Without one it is that of the settings, or else UTF-8.
 * Bytes that do not decode are an error, and so is gzip data that is corrupt, truncated, or
 * followed by other data. So is UTF-8 under another encoding of the settings, which would decode
 * to other text.
 */
#ifndef COLUMBA_CLIENT_TOOLS_BYTE_SOURCE_H
#define COLUMBA_CLIENT_TOOLS_BYTE_SOURCE_H

#include <iconv.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <zlib.h>

#define BYTE_SOURCE_PROBLEM_BYTES 256

/* Chat logs compress about tenfold. */
#define BYTE_SOURCE_EXPANSION_DEFAULT 200u
#define BYTE_SOURCE_EXPANSION_FREE_BYTES (64u << 20)
#define BYTE_SOURCE_EXPANDS                                                                        \
    "it expands too much (by default 200 times, plus 64 MiB); if you trust it, raise "             \
    "--max-expansion"

struct input_settings {
    const char *encoding;     /* of text without a byte order mark, for iconv; NULL: UTF-8 */
    uint64_t expansion_max;   /* 0: the default */
    uint64_t media_max_bytes; /* of a photo or file that is brought along; 0: none is */
};

struct input_file {
    const char *path;
    const struct input_settings *settings; /* NULL: the defaults */
    bool is_copy;   /* it is not at `path`, but all of `fd`, for one reader at a time */
    bool is_member; /* of an archive: a copy that is only this range of `fd` */
    int fd;
    uint64_t offset;
    uint64_t size;
};

struct byte_source {
    struct input_file file; /* a member's range shrinks as it is read */
    gzFile stream;          /* NULL for a member */
    int fd;                 /* the stream's */
    bool is_sample;         /* bytes that do not decode are skipped */
    const char *encoding;   /* NULL until `converter` is open */
    bool has_mark;
    iconv_t converter;
    /* Under another encoding of the settings: whether the bytes so far are UTF-8 too. */
    bool may_be_utf8;
    bool has_multibyte;
    uint8_t partial[4]; /* of the last character */
    uint8_t partial_bytes;
    uint64_t line_feeds;
    uint64_t carriage_returns;
    char bytes[16U << 10]; /* decompressed, not yet decoded */
    size_t begin;
    size_t end;
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
};

/* False: the reason stands in `problem`. Either way byte_source_close lets everything go. */
bool byte_source_open_file(struct byte_source *source, const struct input_file *file);
void byte_source_close(struct byte_source *source);
/* Up to `size` bytes, which must hold a character (4); 0 at the end; -1: failed, the reason stands
 * in `problem`. */
ssize_t byte_source_read(struct byte_source *source, void *out_bytes, size_t size);
/* The start of a file's text, only to recognise its format: what does not decode is left out.
 * -1: failed, see `out_problem` (BYTE_SOURCE_PROBLEM_BYTES). */
ssize_t byte_source_head(const struct input_file *file, char *out_bytes, size_t size,
                         char *out_problem);
/* The same for its bytes, which are decompressed but not decoded. */
ssize_t byte_source_head_raw(const struct input_file *file, char *out_bytes, size_t size,
                             char *out_problem);
/* Reads a gzip file to its end, where its checksum is. Other files pass. */
bool byte_source_verify(const struct input_file *file, char *out_problem);
/* How many bytes compressed data of this size may expand to. */
uint64_t byte_source_expansion_max(const struct input_settings *settings, uint64_t packed_bytes);

#endif
