#include "tools/import/archive_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/utf8.h"

#define BLOCK_BYTES (64u << 10)

#define ARCHIVE_FUNCTIONS(X)                                                                       \
    X(read_new)                                                                                    \
    X(read_free)                                                                                   \
    X(read_support_filter_gzip)                                                                    \
    X(read_support_filter_bzip2)                                                                   \
    X(read_support_filter_xz)                                                                      \
    X(read_support_filter_zstd)                                                                    \
    X(read_support_format_zip_seekable)                                                            \
    X(read_support_format_7zip)                                                                    \
    X(read_support_format_tar)                                                                     \
    X(read_support_format_raw)                                                                     \
    X(read_set_format_option)                                                                      \
    X(read_header_position)                                                                        \
    X(filter_bytes)                                                                                \
    X(entry_hardlink)                                                                              \
    X(read_open_fd)                                                                                \
    X(read_next_header)                                                                            \
    X(read_data)                                                                                   \
    X(format)                                                                                      \
    X(filter_code)                                                                                 \
    X(error_string)                                                                                \
    X(entry_pathname)                                                                              \
    X(entry_filetype)                                                                              \
    X(entry_size)

static struct {
#define X(name) __typeof__(archive_##name) *(name);
    ARCHIVE_FUNCTIONS(X)
#undef X
} library;

static bool library_load(void)
{
    void *handle = dlopen("libarchive.so.13", RTLD_NOW);
    void *symbol = handle;
#define X(name)                                                                                    \
    symbol = symbol ? dlsym(handle, "archive_" #name) : NULL;                                      \
    memcpy(&library.name, &symbol, sizeof(symbol));
    ARCHIVE_FUNCTIONS(X)
#undef X
    return symbol != NULL;
}

bool archive_is_recognised(const char *head, size_t size)
{
    static const struct {
        size_t offset;
        size_t size;
        const char *bytes;
    } magics[] = {{0, 4, "PK\3\4"},    {0, 4, "PK\5\6"},           {0, 4, "7z\xbc\xaf"},
                  {0, 5, "\3757zXZ"},  {0, 4, "\x28\xb5\x2f\xfd"}, {4, 6, "1AY&SY"},
                  {257, 6, "ustar\0"}, {257, 8, "ustar  \0"}};
    for (size_t i = 0; i < sizeof(magics) / sizeof(magics[0]); i++) {
        if (size >= magics[i].offset + magics[i].size &&
            memcmp(head + magics[i].offset, magics[i].bytes, magics[i].size) == 0) {
            return true;
        }
    }
    /* RFC 8878, section 3.1.2: a skippable frame, with which pzstd starts. */
    return size >= 4 && (head[0] & 0xf0) == 0x50 && memcmp(head + 1, "\x2a\x4d\x18", 3) == 0;
}

static bool fail(struct archive_reader *reader, const char *reason)
{
    reason = reason ? reason : "it is corrupt or truncated";
    snprintf(reader->problem, sizeof(reader->problem), "cannot unpack the archive: %.*s",
             (int)strcspn(reason, "\n"), reason);
    return false;
}

static bool bytes_count(struct archive_reader *reader, uint64_t *total, uint64_t more)
{
    if (more > reader->bytes_max - *total) {
        return fail(reader, BYTE_SOURCE_EXPANDS);
    }
    *total += more;
    return true;
}

bool archive_reader_open(struct archive_reader *reader, int fd,
                         const struct input_settings *settings)
{
    if (!library_load()) {
        return fail(reader, "install libarchive13, or unpack it yourself");
    }
    reader->bytes_max = byte_source_expansion_max(settings, (uint64_t)lseek(fd, 0, SEEK_END));
    lseek(fd, 0, SEEK_SET);
    reader->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    struct archive *archive = reader->archive = library.read_new();
    if (!archive) {
        return fail(reader, "out of memory");
    }
    library.read_support_filter_gzip(archive);
    library.read_support_filter_bzip2(archive);
    library.read_support_filter_xz(archive);
    library.read_support_filter_zstd(archive);
    /* The streaming zip reader would accept a download that broke off between two members. */
    library.read_support_format_zip_seekable(archive);
    library.read_support_format_7zip(archive);
    library.read_support_format_tar(archive);
    library.read_support_format_raw(archive);
    /* Otherwise it stops at any block of zeros, and before the checksum of xz, zstd or bzip2. */
    library.read_set_format_option(archive, "tar", "read_concatenated_archives", "1");
    reader->encoding = settings->encoding;
    return library.read_open_fd(archive, fd, BLOCK_BYTES) == ARCHIVE_OK ||
           fail(reader, library.error_string(archive));
}

void archive_reader_close(struct archive_reader *reader)
{
    if (reader->archive) {
        library.read_free(reader->archive);
    }
    if (reader->utf8) {
        freelocale(reader->utf8);
    }
}

static bool has_format(const struct archive_reader *reader, int format)
{
    return (library.format(reader->archive) & ARCHIVE_FORMAT_BASE_MASK) == format;
}

/* Returns the name itself if it is not in that encoding either. */
static const char *name_convert(struct archive_reader *reader, const char *name)
{
    const char *usual = has_format(reader, ARCHIVE_FORMAT_ZIP) ? "CP437" : "CP1252";
    iconv_t converter = iconv_open("UTF-8", reader->encoding ? reader->encoding : usual);
    if ((intptr_t)converter == -1) {
        return name;
    }
    char *in = (char *)name;
    char *out = reader->name;
    size_t in_bytes = strlen(name);
    size_t out_bytes = sizeof(reader->name) - 1;
    const bool is_converted = iconv(converter, &in, &in_bytes, &out, &out_bytes) != (size_t)-1;
    *out = '\0';
    iconv_close(converter);
    return is_converted ? reader->name : name;
}

static const char *entry_name(struct archive_reader *reader, struct archive_entry *entry)
{
    const char *name = library.entry_pathname(entry);
    if (has_format(reader, ARCHIVE_FORMAT_RAW)) {
        if (library.filter_code(reader->archive, 0) == ARCHIVE_FILTER_NONE) {
            fail(reader, NULL);
            return NULL;
        }
        return "";
    }
    if (!name || !name[0]) {
        return ARCHIVE_NO_NAME;
    }
    return utf8_is_valid(slice_of_text(name)) ? name : name_convert(reader, name);
}

/* libarchive accepts a tar that breaks off between two members, without its blocks of zeros. */
static void end_check(struct archive_reader *reader)
{
    if (has_format(reader, ARCHIVE_FORMAT_TAR) &&
        library.filter_bytes(reader->archive, 0) == library.read_header_position(reader->archive)) {
        fail(reader, "it is truncated");
    }
}

const char *archive_reader_next(struct archive_reader *reader)
{
    /* libarchive converts names to the thread's locale, and drops those that it cannot. */
    locale_t previous = uselocale(reader->utf8);
    const char *name = NULL;
    struct archive_entry *entry;
    int status = ARCHIVE_OK;
    while (!name && !reader->problem[0] &&
           (status = library.read_next_header(reader->archive, &entry)) != ARCHIVE_EOF) {
        if (status != ARCHIVE_OK && status != ARCHIVE_WARN) {
            fail(reader, library.error_string(reader->archive));
        } else if (bytes_count(reader, &reader->declared_bytes,
                               (uint64_t)library.entry_size(entry) + ARCHIVE_HEAD_BYTES)) {
            reader->is_link =
                library.entry_filetype(entry) == AE_IFLNK || library.entry_hardlink(entry);
            if (reader->is_link || library.entry_filetype(entry) == AE_IFREG) {
                name = entry_name(reader, entry);
            }
        }
    }
    if (status == ARCHIVE_EOF) {
        end_check(reader);
    }
    uselocale(previous);
    return name;
}

ssize_t archive_reader_read(struct archive_reader *reader, void *out_bytes, size_t size)
{
    ssize_t got = library.read_data(reader->archive, out_bytes, size);
    bool is_ok = got >= 0 ? bytes_count(reader, &reader->read_bytes, (uint64_t)got)
                          : fail(reader, library.error_string(reader->archive));
    return is_ok ? got : -1;
}
