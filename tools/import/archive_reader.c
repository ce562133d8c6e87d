#include "tools/import/archive_reader.h"

#include <archive.h>
#include <archive_entry.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uniconv.h>
#include <unistd.h>

#include "base/utf8.h"

#define BLOCK_BYTES (64u << 10)

/* NULL: no memory. */
static struct archive *archive_create(void)
{
    struct archive *archive = archive_read_new();
    if (archive) {
        archive_read_support_filter_bzip2(archive);
        archive_read_support_filter_xz(archive);
        archive_read_support_filter_zstd(archive);
        archive_read_support_format_7zip(archive);
        archive_read_support_format_tar(archive);
        archive_read_support_format_raw(archive);
    }
    return archive;
}

/* The head of an archive may well fail to read, so anything counts that is not plain. A log that
 * starts with a hole looks like an empty tar. */
bool archive_is_recognised(const char *head, size_t size)
{
    struct archive *archive = size > 0 ? archive_create() : NULL;
    struct archive_entry *entry;
    bool is_plain = !archive;
    if (archive && archive_read_support_format_zip_streamable(archive) == ARCHIVE_OK &&
        archive_read_open_memory(archive, head, size) == ARCHIVE_OK &&
        archive_filter_code(archive, 0) == ARCHIVE_FILTER_NONE) {
        archive_read_next_header(archive, &entry);
        is_plain = archive_format(archive) == ARCHIVE_FORMAT_RAW || head[0] == '\0';
    }
    archive_read_free(archive);
    return !is_plain;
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
    reader->bytes_max = byte_source_expansion_max(settings, (uint64_t)lseek(fd, 0, SEEK_END));
    lseek(fd, 0, SEEK_SET);
    reader->utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    struct archive *archive = reader->archive = archive_create();
    if (!archive) {
        return fail(reader, "out of memory");
    }
    archive_read_support_filter_gzip(archive);
    /* The streaming zip reader would accept a download that broke off between two members. */
    archive_read_support_format_zip_seekable(archive);
    /* Otherwise it stops at any block of zeros, and before the checksum of xz, zstd or bzip2. */
    archive_read_set_format_option(archive, "tar", "read_concatenated_archives", "1");
    reader->encoding = settings->encoding;
    return archive_read_open_fd(archive, fd, BLOCK_BYTES) == ARCHIVE_OK ||
           fail(reader, archive_error_string(archive));
}

void archive_reader_close(struct archive_reader *reader)
{
    archive_read_free(reader->archive);
    free(reader->name);
    if (reader->utf8) {
        freelocale(reader->utf8);
    }
}

static bool has_format(const struct archive_reader *reader, int format)
{
    return (archive_format(reader->archive) & ARCHIVE_FORMAT_BASE_MASK) == format;
}

/* For a name that is not UTF-8. The zip format prescribes CP437 for those. NULL: failed. */
static const char *name_convert(struct archive_reader *reader, const char *name)
{
    const char *encoding = reader->encoding                         ? reader->encoding
                           : has_format(reader, ARCHIVE_FORMAT_ZIP) ? "CP437"
                                                                    : "UTF-8";
    free(reader->name);
    reader->name = (char *)u8_strconv_from_encoding(name, encoding, iconveh_error);
    if (!reader->name) {
        snprintf(reader->problem, sizeof(reader->problem),
                 "the name '%.100s' is not valid %.20s: pass --encoding, or unpack the archive",
                 name, encoding);
    }
    return reader->name;
}

static const char *entry_name(struct archive_reader *reader, struct archive_entry *entry)
{
    const char *name = archive_entry_pathname(entry);
    if (has_format(reader, ARCHIVE_FORMAT_RAW)) {
        if (archive_filter_code(reader->archive, 0) == ARCHIVE_FILTER_NONE) {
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
        archive_filter_bytes(reader->archive, 0) == archive_read_header_position(reader->archive)) {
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
           (status = archive_read_next_header(reader->archive, &entry)) != ARCHIVE_EOF) {
        if (status != ARCHIVE_OK && status != ARCHIVE_WARN) {
            fail(reader, archive_error_string(reader->archive));
        } else if (bytes_count(reader, &reader->declared_bytes,
                               (uint64_t)archive_entry_size(entry) + ARCHIVE_HEAD_BYTES)) {
            reader->is_link =
                archive_entry_filetype(entry) == AE_IFLNK || archive_entry_hardlink(entry);
            if (reader->is_link || archive_entry_filetype(entry) == AE_IFREG) {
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
    ssize_t got = archive_read_data(reader->archive, out_bytes, size);
    bool is_ok = got >= 0 ? bytes_count(reader, &reader->read_bytes, (uint64_t)got)
                          : fail(reader, archive_error_string(reader->archive));
    return is_ok ? got : -1;
}
