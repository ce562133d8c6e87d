#include "tools/import/byte_source.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"

#define INPUT_BYTES (128u << 10)
/* RFC 1952: the largest window, and gzip's header. */
#define GZIP_WINDOW_BITS (15 + 16)

__attribute__((format(printf, 2, 3))) static bool fail(struct byte_source *source,
                                                       const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(source->problem, sizeof(source->problem), format, arguments);
    va_end(arguments);
    return false;
}

bool byte_source_open_file(struct byte_source *source, const struct input_file *file)
{
    const char *path = file->path;
    *source = (struct byte_source){.file = *file, .fd = -1};
    if (!file->is_copy) {
        source->fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    }
    if (!file->is_copy && source->fd < 0) {
        return fail(source, "%s", strerror(errno));
    }
    source->input = malloc(INPUT_BYTES);
    return source->input ? true : fail(source, "out of memory");
}

void byte_source_close(struct byte_source *source)
{
    if (source->is_compressed) {
        inflateEnd(&source->inflater);
    }
    if (source->fd >= 0) {
        close(source->fd);
    }
    if (source->encoding) {
        iconv_close(source->converter);
    }
    free(source->input);
    *source = (struct byte_source){.fd = -1};
}

uint64_t byte_source_expansion_max(const struct input_settings *settings, uint64_t packed_bytes)
{
    bool is_set = settings && settings->expansion_max > 0;
    return BYTE_SOURCE_EXPANSION_FREE_BYTES +
           packed_bytes * (is_set ? settings->expansion_max : BYTE_SOURCE_EXPANSION_DEFAULT);
}

static ssize_t read_file(struct byte_source *source, void *out_bytes, size_t size)
{
    struct input_file *file = &source->file;
    if (!file->is_copy) {
        return read(source->fd, out_bytes, size);
    }
    ssize_t got = pread(file->fd, out_bytes, size < file->size ? size : (size_t)file->size,
                        (off_t)file->offset);
    if (got > 0) {
        file->offset += (uint64_t)got;
        file->size -= (uint64_t)got;
    }
    return got;
}

/* Reads until at least `least` bytes are there or the file ends. */
static bool fill(struct byte_source *source, size_t least)
{
    COLUMBA_ASSERT(least <= INPUT_BYTES);
    size_t left = source->input_end - source->input_begin;
    memmove(source->input, source->input + source->input_begin, left);
    source->input_begin = 0;
    source->input_end = left;
    while (source->input_end < least && !source->at_end) {
        ssize_t got =
            read_file(source, source->input + source->input_end, INPUT_BYTES - source->input_end);
        if (got < 0 && errno != EINTR) {
            return fail(source, "%s", strerror(errno));
        }
        source->at_end = got == 0;
        source->input_end += got > 0 ? (size_t)got : 0;
    }
    return true;
}

static size_t available(const struct byte_source *source)
{
    return source->input_end - source->input_begin;
}

static bool begins_with(const struct byte_source *source, const char *bytes, size_t size)
{
    return available(source) >= size &&
           memcmp(source->input + source->input_begin, bytes, size) == 0;
}

static bool is_gzip(const struct byte_source *source)
{
    return begins_with(source, "\x1f\x8b", 2);
}

/* Says how much stands behind the compressed data. */
static bool count_rest(struct byte_source *source)
{
    uint64_t rest = 0;
    do {
        rest += available(source);
        source->input_begin = source->input_end;
        if (!fill(source, 1)) {
            return false;
        }
    } while (available(source) > 0);
    return fail(
        source,
        "%" PRIu64
        " bytes after the end of the gzip data would be ignored: remove them, or compress them too",
        rest);
}

static bool padding_skip(struct byte_source *source)
{
    while (source->may_be_padded && begins_with(source, "", 1)) {
        source->input_begin++;
        if (available(source) < 2 && !fill(source, 2)) {
            return false;
        }
    }
    return true;
}

static ssize_t read_compressed(struct byte_source *source, void *out_bytes, size_t size)
{
    z_stream *inflater = &source->inflater;
    inflater->next_out = out_bytes;
    inflater->avail_out = (uInt)size;
    while (inflater->avail_out == (uInt)size) {
        if (available(source) < 2 && !fill(source, 2)) {
            return -1;
        }
        inflater->next_in = source->input + source->input_begin;
        inflater->avail_in = (uInt)available(source);
        int code = inflate(inflater, Z_NO_FLUSH);
        source->packed_bytes += available(source) - inflater->avail_in;
        source->unpacked_bytes += size - inflater->avail_out;
        if (source->unpacked_bytes >
            byte_source_expansion_max(source->file.settings, source->packed_bytes)) {
            fail(source, BYTE_SOURCE_EXPANDS);
            return -1;
        }
        source->input_begin = source->input_end - inflater->avail_in;
        if (code == Z_STREAM_END) {
            if (!fill(source, 2) || !padding_skip(source)) {
                return -1;
            }
            if (available(source) == 0) {
                inflater->next_in = NULL;
                ssize_t got = (ssize_t)(size - inflater->avail_out);
                source->at_end = true;
                inflateEnd(inflater);
                source->is_compressed = false;
                return got;
            }
            if (!is_gzip(source)) {
                return count_rest(source) ? 0 : -1;
            }
            inflateReset(inflater);
        } else if (code == Z_BUF_ERROR && source->at_end) {
            fail(source, "the compressed file is truncated");
            return -1;
        } else if (code != Z_OK && code != Z_BUF_ERROR) {
            fail(source, "the compressed data is corrupt: %s",
                 inflater->msg ? inflater->msg : zError(code));
            return -1;
        }
    }
    return (ssize_t)(size - inflater->avail_out);
}

static ssize_t read_plain(struct byte_source *source, void *out_bytes, size_t size)
{
    if (available(source) == 0 && !fill(source, 1)) {
        return -1;
    }
    size_t taken = available(source) < size ? available(source) : size;
    memcpy(out_bytes, source->input + source->input_begin, taken);
    source->input_begin += taken;
    return (ssize_t)taken;
}

static bool begin(struct byte_source *source)
{
    source->has_begun = true;
    if (!fill(source, 4)) {
        return false;
    }
    if (!is_gzip(source)) {
        return true;
    }
    if (source->file.is_member) { /* the limits on expansion would multiply */
        return fail(source, "a compressed file inside an archive: unpack the archive first");
    }
    if (inflateInit2(&source->inflater, GZIP_WINDOW_BITS) != Z_OK) {
        return fail(source, "out of memory");
    }
    source->is_compressed = true;
    return true;
}

static ssize_t read_some(struct byte_source *source, void *out_bytes, size_t size)
{
    return source->is_compressed ? read_compressed(source, out_bytes, size)
                                 : read_plain(source, out_bytes, size);
}

/* Returns how many bytes were added to `text`. */
static ssize_t text_fill(struct byte_source *source)
{
    source->text_end -= source->text_begin;
    memmove(source->text, source->text + source->text_begin, source->text_end);
    source->text_begin = 0;
    ssize_t got =
        read_some(source, source->text + source->text_end, sizeof(source->text) - source->text_end);
    source->text_end += got > 0 ? (size_t)got : 0;
    return got;
}

/* Skips a byte order mark. Without one, two ASCII characters show UTF-16. */
static const char *encoding_detect(struct byte_source *source)
{
    static const struct {
        const char *bytes;
        size_t size;
        const char *encoding;
    } marks[] = {{"\xef\xbb\xbf", 3, NULL},
                 {"\xff\xfe\0\0", 4, "UTF-32LE"},
                 {"\0\0\xfe\xff", 4, "UTF-32BE"},
                 {"\xff\xfe", 2, "UTF-16LE"},
                 {"\xfe\xff", 2, "UTF-16BE"}};
    const char *text = source->text;
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (source->text_end >= marks[i].size && memcmp(text, marks[i].bytes, marks[i].size) == 0) {
            source->text_begin = marks[i].size;
            return marks[i].encoding;
        }
    }
    if (source->text_end >= 4 && !text[0] == !text[2] && !text[1] == !text[3] &&
        !text[0] != !text[1]) {
        return text[0] ? "UTF-16LE" : "UTF-16BE";
    }
    return source->file.settings ? source->file.settings->encoding : NULL;
}

static bool text_begin(struct byte_source *source)
{
    ssize_t got = 1;
    while (got > 0 && source->text_end < 4) {
        got = text_fill(source);
    }
    const char *encoding = encoding_detect(source);
    if (encoding) {
        source->converter = iconv_open("UTF-8", encoding);
        if ((intptr_t)source->converter == -1) {
            return fail(source, "unknown encoding '%s'; iconv --list shows the known ones",
                        encoding);
        }
    }
    source->encoding = encoding;
    return got >= 0;
}

static ssize_t read_converted(struct byte_source *source, char *out_bytes, size_t size)
{
    while (true) {
        char *text = source->text + source->text_begin;
        size_t left = source->text_end - source->text_begin;
        size_t unused = size;
        bool is_invalid =
            iconv(source->converter, &text, &left, &out_bytes, &unused) == (size_t)-1 &&
            errno != EINVAL;
        source->text_begin = source->text_end - left;
        if (unused < size) {
            return (ssize_t)(size - unused);
        }
        ssize_t got = is_invalid ? 0 : text_fill(source);
        if (got == 0 && left > 0) {
            fail(source, "the text is not valid %s, or is truncated", source->encoding);
            return -1;
        }
        if (got <= 0) {
            return got;
        }
    }
}

ssize_t byte_source_read(struct byte_source *source, void *out_bytes, size_t size)
{
    COLUMBA_ASSERT(size >= 4);
    if (!source->has_begun && !(begin(source) && text_begin(source))) {
        return -1;
    }
    if (source->encoding) {
        return read_converted(source, out_bytes, size);
    }
    size_t left = source->text_end - source->text_begin;
    size_t taken = left < size ? left : size;
    memcpy(out_bytes, source->text + source->text_begin, taken);
    source->text_begin += taken;
    return taken > 0 ? (ssize_t)taken : read_some(source, out_bytes, size);
}

bool byte_source_verify(const struct input_file *file, char *out_problem)
{
    struct byte_source source;
    bool is_sound = byte_source_open_file(&source, file) && begin(&source);
    source.may_be_padded = true;
    while (is_sound && source.is_compressed) {
        is_sound = read_compressed(&source, source.text, sizeof(source.text)) >= 0;
    }
    memcpy(out_problem, source.problem, sizeof(source.problem));
    byte_source_close(&source);
    return is_sound;
}

ssize_t byte_source_head(const struct input_file *file, char *out_bytes, size_t size,
                         char *out_problem)
{
    struct byte_source source;
    size_t used = 0;
    ssize_t got = byte_source_open_file(&source, file) ? 1 : -1;
    source.may_be_padded = true;
    while (got > 0 && size - used >= 4) {
        got = byte_source_read(&source, out_bytes + used, size - used);
        used += got > 0 ? (size_t)got : 0;
    }
    memcpy(out_problem, source.problem, sizeof(source.problem));
    byte_source_close(&source);
    return got < 0 ? -1 : (ssize_t)used;
}
