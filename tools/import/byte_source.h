/*
 * The bytes of a file or of standard input ("-"), plain or gzip (any number of members, one behind
 * the other).
 *
 * The end of the compressed data is the end of the file: what follows it and is no gzip member is
 * an error that says how much is not read. A byte order mark at the start of the text is passed
 * over; text in UTF-16, UTF-32 or the encoding of the settings is converted to UTF-8.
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
    bool is_member;                        /* of an archive */
    bool is_copy;                          /* it is not at `path`, but in this range of `fd` */
    int fd;
    uint64_t offset;
    uint64_t size;
};

struct byte_source {
    struct input_file file; /* its range shrinks as it is read */
    int fd;
    bool is_compressed;
    bool has_begun;
    bool may_be_padded; /* with zeros after the compressed data, as tar pads its output */
    bool at_end;        /* of the file */
    uint8_t *input;
    size_t input_begin; /* of what was read and not yet used */
    size_t input_end;
    z_stream inflater;
    uint64_t packed_bytes;
    uint64_t unpacked_bytes;
    const char *encoding; /* NULL: no conversion */
    iconv_t converter;
    char text[4096]; /* decompressed, not yet converted */
    size_t text_begin;
    size_t text_end;
    char problem[BYTE_SOURCE_PROBLEM_BYTES];
};

/* False: the reason stands in `problem`. Either way byte_source_close lets everything go. */
bool byte_source_open_file(struct byte_source *source, const struct input_file *file);
void byte_source_close(struct byte_source *source);
/* Up to `size` bytes, which must hold a character (4); 0 at the end; -1: failed, the reason stands
 * in `problem`. */
ssize_t byte_source_read(struct byte_source *source, void *out_bytes, size_t size);
/* Reads the start of a file. -1: failed, see `out_problem` (BYTE_SOURCE_PROBLEM_BYTES). */
ssize_t byte_source_head(const struct input_file *file, char *out_bytes, size_t size,
                         char *out_problem);
/* Reads a gzip file to its end, where its checksum is. Other files pass. */
bool byte_source_verify(const struct input_file *file, char *out_problem);
/* How many bytes compressed data of this size may expand to. */
uint64_t byte_source_expansion_max(const struct input_settings *settings, uint64_t packed_bytes);

#endif
