/*
 * download URL: the file's bytes, on standard output
 * The upload of `send --file`.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/columba/columba_commands.h"

static bool upload_wait(struct tool *tool, struct columba_future *future, const char *path)
{
    const bool is_done = tool_wait(tool, future, "uploading %s", path);
    columba_future_destroy(future);
    return is_done;
}

static bool chunks_upload(struct tool *tool, struct columba_transfer *transfer, FILE *file,
                          const char *path)
{
    char chunk[COLUMBA_FILE_CHUNK_BYTES];
    bool is_good = upload_wait(tool, columba_upload_begin(transfer), path);
    while (is_good && columba_upload_url(transfer) == NULL) {
        const size_t bytes = feof(file) ? 0 : fread(chunk, 1, sizeof(chunk), file);
        if (ferror(file)) {
            tool_say(tool, "%s: %s", path, strerror(errno));
            return false;
        }
        is_good = upload_wait(tool, columba_upload_write(transfer, chunk, bytes), path);
    }
    return is_good;
}

char *command_upload(struct tool *tool, const char *path, struct columba_upload_new upload)
{
    struct columba_error_info error;
    struct stat about;
    char *url = NULL;
    const bool exists = stat(path, &about) == 0;
    if (exists && !S_ISREG(about.st_mode)) {
        tool_say(tool, "%s is not a regular file", path);
        return NULL;
    }
    FILE *file = exists ? fopen(path, "rbe") : NULL;
    if (file == NULL) {
        tool_say(tool, "%s: %s", path, strerror(errno));
        return NULL;
    }
    const char *slash = strrchr(path, '/');
    upload.name = slash != NULL ? slash + 1 : path;
    upload.bytes = (uint64_t)about.st_size;
    struct columba_transfer *transfer = columba_upload_open(tool->client, &upload, NULL, &error);
    if (transfer == NULL) {
        tool_say_error(tool, "uploading", &error);
    } else if (chunks_upload(tool, transfer, file, path)) {
        url = strdup(columba_upload_url(transfer));
        if (url == NULL) {
            tool_say(tool, "out of memory");
        }
    } else {
        (void)upload_wait(tool, columba_upload_discard(transfer), path);
    }
    columba_transfer_close(transfer);
    (void)fclose(file);
    return url;
}

static bool chunks_print(struct tool *tool, struct columba_transfer *transfer)
{
    uint64_t offset = 0;
    size_t bytes = 0;
    do {
        struct columba_future *future = columba_download_read(transfer, offset);
        const bool is_read = tool_wait(tool, future, "downloading the file");
        columba_future_destroy(future);
        const void *data = columba_download_data(transfer, &bytes);
        if (!is_read || (bytes > 0 && fwrite(data, 1, bytes, stdout) != bytes)) {
            return false;
        }
        tool->has_printed = true;
        offset += bytes;
    } while (bytes > 0);
    return true;
}

enum tool_exit download_command(struct tool *tool, int argc, const char **argv)
{
    struct columba_error_info error;
    enum tool_exit result;
    const struct poptOption options[] = {TOOL_BUCKET_OPTION(tool), POPT_TABLEEND};
    if (!tool_parse(tool, argc, argv, options, 1, 1, &result) || !tool_connect(tool, &result)) {
        return result;
    }
    if (isatty(STDOUT_FILENO)) {
        return tool_wrong(tool, "a file could control the terminal: redirect the output");
    }
    struct columba_transfer *transfer =
        columba_download_open(tool->client, tool->arguments[0], tool_bucket(tool), NULL, &error);
    if (transfer == NULL) {
        tool_say_error(tool, "downloading the file", &error);
    }
    const bool is_done = transfer != NULL && chunks_print(tool, transfer);
    columba_transfer_close(transfer);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
