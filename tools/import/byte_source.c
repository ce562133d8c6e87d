#include "tools/import/byte_source.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include <unistr.h>

#include "base/assert.h"

/* gzread ends silently where no gzip member follows, and drops what it has read ahead. With less
 * than the smallest member in its buffer, the rest stays in the file, where end_check finds it. */
#define TEXT_READ_AHEAD_BYTES 16U
/* Archives and full exports mark their own end. */
#define VERIFY_READ_AHEAD_BYTES (64U << 10)

__attribute__((format(printf, 2, 3))) static bool fail(struct byte_source *source,
                                                       const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(source->problem, sizeof(source->problem), format, arguments);
    va_end(arguments);
    return false;
}

/* ---- bytes ---- */

static bool stream_open(struct byte_source *source, const struct input_file *file,
                        unsigned read_ahead_bytes)
{
    *source = (struct byte_source){.file = *file};
    if (file->is_member) {
        return true;
    }
    if (file->is_copy) {
        source->fd = lseek(file->fd, 0, SEEK_SET) == 0 ? dup(file->fd) : -1;
    } else {
        source->fd = strcmp(file->path, "-") == 0 ? dup(STDIN_FILENO)
                                                  : open(file->path, O_RDONLY | O_CLOEXEC);
    }
    if (source->fd < 0) {
        return fail(source, "%s", strerror(errno));
    }
    source->stream = gzdopen(source->fd, "r");
    if (!source->stream) {
        close(source->fd);
        return fail(source, "out of memory");
    }
    gzbuffer(source->stream, read_ahead_bytes);
    return true;
}

bool byte_source_open_file(struct byte_source *source, const struct input_file *file)
{
    return stream_open(source, file, TEXT_READ_AHEAD_BYTES);
}

void byte_source_close(struct byte_source *source)
{
    if (source->stream) {
        gzclose(source->stream);
    }
    if (source->encoding) {
        iconv_close(source->converter);
    }
    *source = (struct byte_source){0};
}

uint64_t byte_source_expansion_max(const struct input_settings *settings, uint64_t packed_bytes)
{
    bool is_set = settings && settings->expansion_max > 0;
    return BYTE_SOURCE_EXPANSION_FREE_BYTES +
           packed_bytes * (is_set ? settings->expansion_max : BYTE_SOURCE_EXPANSION_DEFAULT);
}

static ssize_t member_read(struct byte_source *source, char *out_bytes, size_t size)
{
    struct input_file *file = &source->file;
    const ssize_t got = pread(file->fd, out_bytes, size < file->size ? size : (size_t)file->size,
                              (off_t)file->offset);
    if (got < 0) {
        fail(source, "%s", strerror(errno));
        return -1;
    }
    file->offset += (uint64_t)got;
    file->size -= (uint64_t)got;
    return got;
}

/* Only zeros may follow gzip data, because tar pads its output with them. */
static bool end_check(struct byte_source *source)
{
    static const char zeros[4096];
    char rest[sizeof(zeros)];
    ssize_t got;
    while ((got = read(source->fd, rest, sizeof(rest))) > 0) {
        if (memcmp(rest, zeros, (size_t)got) != 0) {
            return fail(source, "the bytes after the end of the gzip data would be ignored: remove "
                                "them, or compress them too");
        }
    }
    return got == 0 || fail(source, "%s", strerror(errno));
}

static bool stream_check(struct byte_source *source)
{
    int code;
    const char *text = gzerror(source->stream, &code);
    if (code == Z_BUF_ERROR) {
        return fail(source, "the compressed file is truncated");
    }
    if (code != Z_OK) {
        const char *reason = strstr(text, ": "); /* after zlib's name for the descriptor */
        return fail(source, "%s%s", code == Z_DATA_ERROR ? "the compressed data is corrupt: " : "",
                    reason ? reason + 2 : text);
    }
    /* A pipe has no offset. Whoever keeps what it reads from one copies the pipe to a file first.
     */
    const z_off_t packed_bytes = gzoffset(source->stream);
    return packed_bytes < 0 ||
           (uint64_t)gztell(source->stream) <=
               byte_source_expansion_max(source->file.settings, (uint64_t)packed_bytes) ||
           fail(source, BYTE_SOURCE_EXPANDS);
}

/* Fewer than `size` only at the end. */
static ssize_t bytes_read(struct byte_source *source, char *out_bytes, size_t size)
{
    if (source->file.is_member) {
        return member_read(source, out_bytes, size);
    }
    const int got = gzread(source->stream, out_bytes, (unsigned)size);
    const bool is_sound =
        stream_check(source) && (got > 0 || gzdirect(source->stream) || end_check(source));
    return is_sound ? got : -1;
}

/* ---- text ---- */

static void utf8_watch(struct byte_source *source, const char *bytes, size_t size)
{
    for (size_t i = 0; i < size && source->may_be_utf8; i++) {
        ucs4_t character;
        COLUMBA_ASSERT(source->partial_bytes < sizeof(source->partial));
        source->partial[source->partial_bytes++] = (uint8_t)bytes[i];
        const int length = u8_mbtoucr(&character, source->partial, source->partial_bytes);
        source->may_be_utf8 = length != -1; /* -2: incomplete */
        source->has_multibyte |= length > 1;
        source->partial_bytes = length > 0 ? 0 : source->partial_bytes;
    }
}

/* Returns how many bytes were added. */
static ssize_t bytes_fill(struct byte_source *source)
{
    source->end -= source->begin;
    memmove(source->bytes, source->bytes + source->begin, source->end);
    source->begin = 0;
    const ssize_t got =
        bytes_read(source, source->bytes + source->end, sizeof(source->bytes) - source->end);
    if (got > 0) {
        utf8_watch(source, source->bytes + source->end, (size_t)got);
        source->end += (size_t)got;
    }
    return got;
}

/* Skips a byte order mark, and returns what it declares. NULL: there is none. */
static const char *mark_take(struct byte_source *source)
{
    static const struct {
        const char *bytes;
        size_t size;
        const char *encoding;
    } marks[] = {{"\xef\xbb\xbf", 3, "UTF-8"},
                 {"\xff\xfe\0\0", 4, "UTF-32LE"},
                 {"\0\0\xfe\xff", 4, "UTF-32BE"},
                 {"\xff\xfe", 2, "UTF-16LE"},
                 {"\xfe\xff", 2, "UTF-16BE"}};
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (source->end >= marks[i].size &&
            memcmp(source->bytes, marks[i].bytes, marks[i].size) == 0) {
            source->begin = marks[i].size;
            return marks[i].encoding;
        }
    }
    return NULL;
}

/* UTF-16 in Latin or Cyrillic letters is valid UTF-8 too, and would be stored as other text. It
 * shows by a NUL in its second character. NULL: it does not. */
static const char *utf16_suspected(const struct byte_source *source)
{
    if (source->end < 4 || !source->bytes[2] == !source->bytes[3]) {
        return NULL;
    }
    return source->bytes[2] ? "UTF-16LE" : "UTF-16BE";
}

static bool text_begin(struct byte_source *source)
{
    if (bytes_fill(source) < 0) {
        return false;
    }
    if (source->file.is_member && source->end >= 2 && memcmp(source->bytes, "\x1f\x8b", 2) == 0) {
        /* The limits on expansion would multiply. */
        return fail(source, "a compressed file inside an archive: unpack the archive first");
    }
    const char *encoding = mark_take(source);
    source->has_mark = encoding != nullptr;
    if (!encoding && source->file.settings && source->file.settings->encoding) {
        encoding = source->file.settings->encoding;
        source->may_be_utf8 = !source->is_sample && strcasecmp(encoding, "UTF-8") != 0 &&
                              strcasecmp(encoding, "UTF8") != 0;
        utf8_watch(source, source->bytes, source->end);
    }
    if (!encoding) {
        encoding = utf16_suspected(source);
        if (encoding && !source->is_sample) {
            return fail(source, "line 1 starts with NUL bytes, as UTF-16 does: pass --encoding %s",
                        encoding);
        }
    }
    encoding = encoding ? encoding : "UTF-8";
    source->converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)source->converter == -1) {
        return fail(source, "--encoding: unknown encoding '%s'; iconv --list shows the known ones",
                    encoding);
    }
    source->encoding = encoding;
    return true;
}

static ssize_t undecodable_report(struct byte_source *source)
{
    const uint64_t line = 1 + (source->line_feeds ? source->line_feeds : source->carriage_returns);
    const char *advice =
        "name the file's encoding with --encoding, such as CP1252, or correct the line";
    if (source->has_mark) {
        advice = "the file's byte order mark declares that encoding, so correct the line";
    } else if (!source->file.settings) {
        advice = "the file is corrupt";
    }
    fail(source, "line %" PRIu64 " is not valid %s: %s", line, source->encoding, advice);
    return -1;
}

/* glibc's iconv lets code points above U+10FFFF through. */
static ssize_t text_accept(struct byte_source *source, const uint8_t *text, size_t size)
{
    const uint8_t *invalid = source->is_sample ? NULL : u8_check(text, size);
    for (const uint8_t *at = text; at < (invalid ? invalid : text + size); at++) {
        source->line_feeds += *at == '\n';
        source->carriage_returns += *at == '\r';
    }
    return invalid ? undecodable_report(source) : (ssize_t)size;
}

ssize_t byte_source_read(struct byte_source *source, void *out_bytes, size_t size)
{
    COLUMBA_ASSERT(size >= 4);
    if (source->problem[0] || (!source->encoding && !text_begin(source))) {
        return -1;
    }
    char *out = out_bytes;
    size_t unused = size;
    while (true) {
        char *in = source->bytes + source->begin;
        size_t left = source->end - source->begin;
        const bool is_invalid =
            iconv(source->converter, &in, &left, &out, &unused) == (size_t)-1 && errno != EINVAL;
        source->begin = source->end - left;
        if (unused < size) {
            break;
        }
        const ssize_t got = is_invalid ? 0 : bytes_fill(source);
        if (got < 0) {
            return -1;
        }
        if (got == 0 && left == 0 && source->may_be_utf8 && source->has_multibyte &&
            source->partial_bytes == 0) {
            fail(source,
                 "the file is valid UTF-8, which %.40s would garble: import it separately, without "
                 "--encoding, or convert it with iconv",
                 source->encoding);
            return -1;
        }
        if (got == 0 && left == 0) {
            /* CP1258 and others hold a letter back, in case an accent follows. */
            iconv(source->converter, NULL, NULL, &out, &unused);
            break;
        }
        if (got == 0 && !source->is_sample) {
            return undecodable_report(source);
        }
        source->begin += got == 0;
    }
    return text_accept(source, out_bytes, size - unused);
}

/* ---- whole files ---- */

static ssize_t source_finish(struct byte_source *source, ssize_t result, char *out_problem)
{
    memcpy(out_problem, source->problem, sizeof(source->problem));
    byte_source_close(source);
    return result;
}

bool byte_source_verify(const struct input_file *file, char *out_problem)
{
    struct byte_source source;
    ssize_t got = stream_open(&source, file, VERIFY_READ_AHEAD_BYTES) ? 1 : -1;
    while (got > 0) {
        got = bytes_read(&source, source.bytes, sizeof(source.bytes));
        got = got > 0 && (!source.stream || gzdirect(source.stream)) ? 0 : got;
    }
    return source_finish(&source, got, out_problem) == 0;
}

ssize_t byte_source_head(const struct input_file *file, char *out_bytes, size_t size,
                         char *out_problem)
{
    struct byte_source source;
    size_t used = 0;
    ssize_t got = byte_source_open_file(&source, file) ? 1 : -1;
    source.is_sample = true;
    while (got > 0 && size - used >= 4) {
        got = byte_source_read(&source, out_bytes + used, size - used);
        used += got > 0 ? (size_t)got : 0;
    }
    return source_finish(&source, got < 0 ? -1 : (ssize_t)used, out_problem);
}

ssize_t byte_source_head_raw(const struct input_file *file, char *out_bytes, size_t size,
                             char *out_problem)
{
    struct byte_source source;
    const ssize_t got =
        byte_source_open_file(&source, file) ? bytes_read(&source, out_bytes, size) : -1;
    return source_finish(&source, got, out_problem);
}
