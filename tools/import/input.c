#include "tools/import/input.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <uninorm.h>
#include <unistd.h>

#include "base/assert.h"
#include "tools/import/archive_reader.h"

#define COPY_BYTES (64u << 10)
/* Exports are four folders deep. Many more indicate a cycle of symbolic links. */
#define DEPTH_MAX 16

static bool fail(struct input *input, const char *problem)
{
    snprintf(input->problem, sizeof(input->problem), "%s", problem);
    return false;
}

static bool fail_at(struct input *input, const char *where)
{
    snprintf(input->problem, sizeof(input->problem), "%.180s: %.60s", where, strerror(errno));
    return false;
}

const char *input_file_name(const struct input_file *file)
{
    const char *slash = strrchr(file->path, '/');
    return slash ? slash + 1 : file->path;
}

bool input_file_matches(const struct input_file *file, const char *pattern)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s", input_file_name(file));
    char *extension = strrchr(name, '.');
    if (extension && strcasecmp(extension, ".gz") == 0) {
        *extension = '\0';
    }
    return fnmatch(pattern, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

/* cqlsh numbers its files "messages.csv.1". */
bool input_may_hold_messages(const char *path)
{
    return input_file_matches(
        &(struct input_file){.path = path},
        "[!.]*.@(json|jsonl|ndjson|txt|log|weechatlog|csv|tsv|csv.[0-9]*)" INPUT_ROTATED);
}

const char *input_relative_path(const struct input *input, const char *path)
{
    path += input->root_bytes;
    return path + (path[0] == '/' && path[-1] != '/');
}

struct export_file *input_entry(const struct input *input, const struct input_file *file)
{
    struct export_file *entry =
        export_files_lookup(input->listing, input_relative_path(input, file->path));
    COLUMBA_ASSERT(entry != NULL);
    return entry;
}

struct export_file *input_find_beside(const struct input *input, const struct input_file *log,
                                      const char *path)
{
    char whole[PATH_MAX];
    uint8_t decomposed[PATH_MAX];
    size_t size = sizeof(decomposed);
    if (!input->is_collection) {
        return NULL;
    }
    const char *folder = input_relative_path(input, log->path);
    const int folder_bytes = (int)(input_file_name(log) - folder);
    if (snprintf(whole, sizeof(whole), "%.*s%s", folder_bytes, folder, path) >= PATH_MAX) {
        return NULL;
    }
    struct export_file *entry = export_files_lookup(input->listing, whole);
    if (entry) {
        return entry;
    }
    /* As export_files_find does, for names that macOS has stored. */
    uint8_t *normal =
        u8_normalize(UNINORM_NFD, (const uint8_t *)whole, strlen(whole) + 1, decomposed, &size);
    if (normal != decomposed) {
        free(normal);
        return NULL;
    }
    return export_files_lookup(input->listing, (const char *)decomposed);
}

static bool name_count(struct input *input, size_t files_before, size_t path_bytes)
{
    input->names_bytes += path_bytes;
    return (files_before < INPUT_FILES_MAX && input->names_bytes <= INPUT_NAMES_MAX_BYTES) ||
           fail(input, "too many files; the limit is a million, or 96 MiB of paths");
}

static bool file_add(struct input *input, struct input_file file)
{
    size_t path_bytes = strlen(file.path) + 1;
    if (!name_count(input, input->count, path_bytes)) {
        return false;
    }
    if (input->count == input->capacity) {
        size_t capacity = input->capacity * 2 + 1;
        struct input_file *grown = reallocarray(input->files, capacity, sizeof(*grown));
        if (!grown) {
            return fail(input, "out of memory");
        }
        input->files = grown;
        input->capacity = capacity;
    }
    char *path = malloc(path_bytes);
    if (!path) {
        return fail(input, "out of memory");
    }
    file.path = memcpy(path, file.path, path_bytes);
    file.settings = &input->settings;
    input->files[input->count++] = file;
    return true;
}

/* Takes `fd` over. */
static bool listing_create(struct input *input, int fd, bool is_archive)
{
    if (fd < 0) {
        return fail(input, strerror(errno));
    }
    input->listing = export_files_create(fd, is_archive);
    return input->listing || fail(input, "out of memory");
}

/* Logs count toward the limits when they are added to `files`. */
static bool listing_add(struct input *input, const char *path, bool is_log, uint64_t offset)
{
    const char *name = input_relative_path(input, path);
    if (!is_log && !name_count(input, input->listing->count - input->count, strlen(name) + 1)) {
        return false;
    }
    return export_files_add(input->listing, name, offset, input->scratch_bytes - offset) ||
           fail(input, "out of memory");
}

static int is_visible(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static bool folder_add(struct input *input, const char *folder, int depth)
{
    struct dirent **entries = NULL;
    errno = ELOOP;
    int count = depth < DEPTH_MAX ? scandir(folder, &entries, is_visible, NULL) : -1;
    bool is_ok = count >= 0 || fail_at(input, folder);
    const char *slash = folder[strlen(folder) - 1] == '/' ? "" : "/";
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX + sizeof(entries[i]->d_name) + 1];
        struct stat status;
        snprintf(path, sizeof(path), "%.*s%s%s", PATH_MAX, folder, slash, entries[i]->d_name);
        free(entries[i]);
        if (stat(path, &status) != 0) {
            is_ok = is_ok && fail_at(input, path);
        } else if (S_ISDIR(status.st_mode)) {
            is_ok = is_ok && folder_add(input, path, depth + 1);
        } else if (is_ok) {
            const bool is_log = S_ISREG(status.st_mode) && input_may_hold_messages(path);
            is_ok = listing_add(input, path, is_log, 0) &&
                    (!is_log || file_add(input, (struct input_file){.path = path}));
        }
    }
    free(entries);
    return is_ok;
}

/* Not /tmp, which is often in memory. */
static bool scratch_create(struct input *input)
{
    const char *folder = getenv("TMPDIR");
    char path[PATH_MAX];
    if (!folder || !folder[0]) {
        folder = access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
    }
    snprintf(path, sizeof(path), "%s/columba-import-XXXXXX", folder);
    input->scratch_bytes = 0;
    input->scratch_fd = mkostemp(path, O_CLOEXEC);
    return (input->scratch_fd >= 0 && unlink(path) == 0) ||
           fail_at(input, "cannot create a temporary file (TMPDIR sets its folder)");
}

static bool scratch_append(struct input *input, const char *bytes, ssize_t size)
{
    for (ssize_t done = 0, written; done < size; done += written) {
        written = write(input->scratch_fd, bytes + done, (size_t)(size - done));
        if (written <= 0) {
            return fail_at(input, "cannot write a temporary file (TMPDIR sets its folder)");
        }
        input->scratch_bytes += (uint64_t)written;
    }
    return true;
}

/* The scratch file from `offset` to its end. */
static struct input_file scratch_range(const struct input *input, const char *path, uint64_t offset)
{
    return (struct input_file){.path = path,
                               .is_copy = true,
                               .is_member = input->is_collection,
                               .fd = input->scratch_fd,
                               .offset = offset,
                               .size = input->scratch_bytes - offset};
}

static bool stream_copy(struct input *input, const char *path)
{
    char bytes[COPY_BYTES];
    int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail(input, strerror(errno));
    }
    bool is_ok = scratch_create(input);
    for (ssize_t got; is_ok && (got = read(fd, bytes, sizeof(bytes))) != 0;) {
        is_ok = got > 0 ? scratch_append(input, bytes, got)
                        : errno == EINTR || fail(input, strerror(errno));
    }
    close(fd);
    return is_ok;
}

/* Stops once it has copied more than `most_bytes`. */
static bool member_copy(struct input *input, struct archive_reader *archive, uint64_t most_bytes)
{
    char bytes[COPY_BYTES];
    const uint64_t offset = input->scratch_bytes;
    ssize_t got = 0;
    while (input->scratch_bytes - offset <= most_bytes &&
           (got = archive_reader_read(archive, bytes, sizeof(bytes))) > 0) {
        if (!scratch_append(input, bytes, got)) {
            return false;
        }
    }
    return got >= 0;
}

/* Any member can be a message's file, also one that is named like a log. */
static bool member_add(struct input *input, struct archive_reader *archive, const char *path)
{
    const uint64_t offset = input->scratch_bytes;
    const bool is_log = !input->is_collection || input_may_hold_messages(path);
    const bool is_kept = input->settings.media_max_bytes > 0 && !archive->is_link;
    if ((is_log || is_kept) &&
        !member_copy(input, archive, is_log ? UINT64_MAX : input->settings.media_max_bytes)) {
        return false;
    }
    if (!listing_add(input, path, is_log, offset)) {
        return false;
    }
    input->listing->all[input->listing->count - 1].is_link = archive->is_link;
    return !is_log || file_add(input, scratch_range(input, path, offset));
}

static bool members_add(struct input *input, struct archive_reader *archive, const char *path)
{
    bool is_ok = true;
    for (const char *name; is_ok && (name = archive_reader_next(archive)) != NULL;) {
        char member[PATH_MAX];
        input->is_collection = name[0] != '\0';
        name += strncmp(name, "./", 2) == 0 ? 2 : 0;
        if (snprintf(member, sizeof(member), "%s%s%s", path, name[0] ? "/" : "", name) >=
            PATH_MAX) {
            return fail(input, "a name in the archive is too long");
        }
        if (archive->is_link && input_may_hold_messages(member)) {
            snprintf(input->problem, sizeof(input->problem),
                     "%.180s is a link: unpack the archive, and import the folder", name);
            return false;
        }
        is_ok = member_add(input, archive, member);
    }
    return is_ok;
}

static bool archive_add(struct input *input, const struct input_file *file)
{
    struct archive_reader archive = {0};
    struct input_file packed = *file;
    packed.settings = &input->settings;
    if (!byte_source_verify(&packed, input->problem)) { /* libarchive ignores gzip's checksum */
        return false;
    }
    int fd = file->is_copy ? file->fd : open(file->path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail(input, strerror(errno));
    }
    input->is_collection = true;
    bool is_ok = scratch_create(input) &&
                 listing_create(input, fcntl(input->scratch_fd, F_DUPFD_CLOEXEC, 0), true) &&
                 archive_reader_open(&archive, fd, &input->settings) &&
                 members_add(input, &archive, file->path);
    if (archive.problem[0]) {
        is_ok = fail(input, archive.problem);
    }
    archive_reader_close(&archive);
    close(fd);
    return is_ok;
}

static bool file_or_archive_add(struct input *input, struct input_file file)
{
    char head[ARCHIVE_HEAD_BYTES];
    ssize_t size = byte_source_head_raw(&file, head, sizeof(head), input->problem);
    if (size < 0) {
        return false;
    }
    return archive_is_recognised(head, (size_t)size) ? archive_add(input, &file)
                                                     : file_add(input, file);
}

static int path_compare(const void *left, const void *right)
{
    return strcmp(((const struct input_file *)left)->path,
                  ((const struct input_file *)right)->path);
}

/* `tar --update` appends a file's new version, and unpacking keeps only that. */
static void old_versions_drop(struct input *input)
{
    size_t last = 0;
    for (size_t i = 1; i < input->count; i++) {
        const struct input_file file = input->files[i];
        if (path_compare(&input->files[last], &file) != 0) {
            last++;
            input->files[last] = file;
        } else if (file.offset + file.size > input->files[last].offset + input->files[last].size) {
            free((void *)input->files[last].path);
            input->files[last] = file;
        } else {
            free((void *)file.path);
        }
    }
    input->count = last + 1;
}

bool input_open(struct input *input, const char *path, struct input_settings settings)
{
    struct stat status = {0};
    *input = (struct input){.settings = settings, .root_bytes = strlen(path), .scratch_fd = -1};
    if (strcmp(path, "-") != 0 && stat(path, &status) != 0) {
        return fail(input, strerror(errno));
    }
    bool is_ok;
    if (S_ISDIR(status.st_mode)) {
        input->is_collection = true;
        is_ok = listing_create(input, open(path, O_PATH | O_DIRECTORY | O_CLOEXEC), false) &&
                folder_add(input, path, 0);
    } else if (S_ISREG(status.st_mode)) {
        is_ok = file_or_archive_add(input, (struct input_file){.path = path});
    } else {
        is_ok =
            stream_copy(input, path) && file_or_archive_add(input, scratch_range(input, path, 0));
    }
    if (input->count > 1) {
        qsort(input->files, input->count, sizeof(input->files[0]), path_compare);
        old_versions_drop(input);
    }
    return is_ok;
}

void input_close(struct input *input)
{
    for (size_t i = 0; i < input->count; i++) {
        free((void *)input->files[i].path);
    }
    free(input->files);
    export_files_destroy(input->listing);
    if (input->scratch_fd >= 0) {
        close(input->scratch_fd);
    }
}
