#include <sodium.h>
#include <string.h>

#include <columba_secure.h>

#include "tools/records/file_lines.h"

#define DOING "importing a file"

static bool step_wait(struct tool *tool, struct columba_future *future)
{
    const bool is_done = tool_wait(tool, future, DOING);
    columba_future_destroy(future);
    return is_done;
}

/* An old export must not bring back the file of a deleted or erased message. False: reported. */
static bool message_check(struct tool *tool, const struct columba_sweep *file, bool *out_has_file)
{
    const struct columba_id conversation = columba_conversation_id(file->conversation);
    struct columba_future *future =
        columba_fetch_one(tool->client, &conversation, &file->message, NULL);
    const enum columba_error_code code = columba_future_wait(future);
    const struct columba_history_page *page = columba_future_history(future);
    const bool is_known = code == COLUMBA_ERROR_UNKNOWN_MESSAGE ||
                          code == COLUMBA_ERROR_UNKNOWN_CONVERSATION ||
                          tool_wait(tool, future, DOING);
    *out_has_file = page != NULL && strcmp(page->messages[0].media_url, file->url) == 0;
    columba_future_destroy(future);
    return is_known;
}

/* Chunks are written in order, so the last one tells. */
static bool is_stored(struct tool *tool, const char *url)
{
    struct columba_attachment about;
    if (columba_attachment_of(url, &about) != COLUMBA_ERROR_OK || about.bytes == 0) {
        return false;
    }
    struct columba_transfer *download = columba_download_open(tool->client, url, NULL, NULL, NULL);
    struct columba_future *future = columba_download_read(download, about.bytes - 1);
    const bool is_there = columba_future_wait(future) == COLUMBA_ERROR_OK;
    columba_future_destroy(future);
    columba_transfer_close(download);
    return is_there;
}

/* The sweep ties the file to its message before any byte is stored, so a stored file is tied. */
static bool upload_begin(struct file_import *files, struct tool *tool,
                         const struct columba_sweep *file)
{
    const struct columba_upload_new upload = {.to = file->conversation, .url = file->url};
    struct columba_error_info error;
    bool has_file = false;
    if (!message_check(tool, file, &has_file)) {
        return false;
    }
    if (!has_file || is_stored(tool, file->url)) {
        return true;
    }
    files->upload = columba_upload_open(tool->client, &upload, NULL, &error);
    if (files->upload == NULL) {
        tool_say_error(tool, DOING, &error);
        return false;
    }
    return step_wait(tool, columba_upload_begin(files->upload)) &&
           step_wait(tool, columba_files_sweep(tool->client, file, NULL));
}

/* A user who wrote a false hash into a URL must not stop the import of the other files. */
static bool chunk_upload(struct file_import *files, struct tool *tool, const char *id,
                         const uint8_t *chunk, size_t bytes)
{
    struct columba_future *future = columba_upload_write(files->upload, chunk, bytes);
    if (future == NULL || columba_future_wait(future) != COLUMBA_ERROR_INVALID) {
        return step_wait(tool, future);
    }
    tool_warn(tool, "skipped the file of message %s: %s", id, columba_future_error(future)->text);
    files->skipped++;
    columba_future_destroy(future);
    file_import_clear(files);
    return true;
}

bool file_line_is(const json_t *line)
{
    const char *type = json_string_value(json_object_get(line, "record"));
    return type != NULL && strcmp(type, "file") == 0;
}

const char *file_import_add(struct file_import *files, struct tool *tool, json_t *line)
{
    uint8_t chunk[COLUMBA_FILE_CHUNK_BYTES];
    struct columba_sweep file = {.size = sizeof(file)};
    const char *id = NULL;
    const char *text = NULL;
    json_int_t offset = 0;
    size_t bytes = 0;
    if (json_unpack(line, "{s:s, s:s, s:s, s:s, s:I, s:s}", "conversation", &file.conversation,
                    "id", &id, "sender", &file.user, "url", &file.url, "offset", &offset, "base64",
                    &text) != 0 ||
        !columba_id_from_text(id, &file.message) ||
        sodium_base642bin(chunk, sizeof(chunk), text, strlen(text), NULL, &bytes, NULL,
                          sodium_base64_VARIANT_ORIGINAL) != 0) {
        return "a file needs a valid conversation, id, sender, url, offset and base64";
    }
    if (offset != 0 && (uint64_t)offset != files->offset) {
        return "a file's lines are missing or out of order";
    }
    files->offset = (uint64_t)offset + bytes;
    if (offset == 0) {
        file_import_clear(files);
    }
    const bool is_begun = offset != 0 || tool->client == NULL || upload_begin(files, tool, &file);
    return is_begun && (files->upload == NULL || chunk_upload(files, tool, id, chunk, bytes))
               ? NULL
               : "the file was not stored: repeat the import";
}

void file_import_clear(struct file_import *files)
{
    columba_transfer_close(files->upload);
    files->upload = NULL;
}
