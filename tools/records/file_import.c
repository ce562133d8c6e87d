#include <sodium.h>
#include <string.h>

#include "tools/records/file_lines.h"

#define DOING "importing a file"

struct file_line {
    struct columba_sweep reference;
    struct file_address file;
    uint64_t offset;
    uint8_t chunk[FILE_LINE_MAX_BYTES];
    size_t bytes;
    bool is_sealed;
    bool is_in_bucket; /* and not in the export */
};

static bool step_wait(struct tool *tool, struct columba_future *future)
{
    const bool is_done = tool_wait(tool, future, DOING);
    columba_future_destroy(future);
    return is_done;
}

/* An old export must not bring back the file of a deleted or erased message. False: reported. */
static bool message_check(struct tool *tool, const struct file_line *line, bool *out_has_file)
{
    const struct columba_sweep *reference = &line->reference;
    const struct columba_id conversation = columba_conversation_id(reference->conversation);
    struct columba_future *future =
        columba_fetch_one(tool->client, &conversation, &reference->message, NULL);
    const enum columba_error_code code = columba_future_wait(future);
    const struct columba_history_page *page = columba_future_history(future);
    const bool is_known = code == COLUMBA_ERROR_UNKNOWN_MESSAGE ||
                          code == COLUMBA_ERROR_UNKNOWN_CONVERSATION ||
                          tool_wait(tool, future, DOING);
    *out_has_file = page != NULL && !page->messages[0].is_deleted &&
                    (line->is_sealed || strcmp(page->messages[0].media_url, reference->url) == 0);
    columba_future_destroy(future);
    return is_known;
}

/* Pieces are written in order, so the last one tells. */
static bool is_stored(struct tool *tool, const struct file_line *line)
{
    const bool is_first = line->is_in_bucket || line->file.bytes == 0;
    struct columba_future *future =
        file_piece_get(tool, &line->file, is_first ? 0 : line->file.bytes - 1);
    const bool is_there = columba_future_wait(future) == COLUMBA_ERROR_OK &&
                          columba_future_rows(future)->row_count > 0;
    columba_future_destroy(future);
    return is_there;
}

/* It also removes the file again if nothing has it any more. */
static bool reference_add(struct tool *tool, const struct file_line *line)
{
    return step_wait(tool, columba_files_sweep(tool->client, &line->reference, NULL));
}

static bool upload_begin(struct file_import *files, struct tool *tool, const struct file_line *line)
{
    const struct columba_upload_new upload = {.to = line->reference.conversation,
                                              .url = line->reference.url,
                                              .bucket =
                                                  line->is_in_bucket ? NULL : tool_bucket(tool)};
    struct columba_error_info error;
    bool has_file = true;
    if (!line->reference.is_avatar && !message_check(tool, line, &has_file)) {
        return false;
    }
    if (!has_file) {
        return true;
    }
    if (is_stored(tool, line)) {
        return reference_add(tool, line);
    }
    if (!line->file.is_on_nodes && !line->is_in_bucket && upload.bucket == NULL) {
        tool_say(tool, "the export holds files that belong in S3: give --file-bucket");
        return false;
    }
    files->upload = columba_upload_open(tool->client, &upload, NULL, &error);
    if (files->upload == NULL) {
        tool_say_error(tool, DOING, &error);
        return false;
    }
    return step_wait(tool, columba_upload_begin(files->upload));
}

/* Without the key the nonce is not known, so a reader of this file starts at its first byte. */
static struct columba_future *piece_put(struct tool *tool, const struct file_line *line)
{
    static const uint8_t nonce[crypto_stream_chacha20_ietf_NONCEBYTES];
    const struct columba_row_column columns[] = {
        {.name = "nonce", .value = nonce, .value_bytes = sizeof(nonce)},
        {.name = "data", .value = line->chunk, .value_bytes = line->bytes}};
    const struct file_row row = file_chunk_row(line->file.owner, &line->file.key.file,
                                               (uint32_t)(line->offset / COLUMBA_FILE_CHUNK_BYTES));
    const struct columba_row_write write = {.table = row.table,
                                            .partition = row.partition,
                                            .partition_bytes = row.partition_bytes,
                                            .row = row.key,
                                            .row_bytes = row.key_bytes,
                                            .columns = columns,
                                            .column_count = line->is_in_bucket ? 1 : 2};
    return columba_row_put(tool->client, &write, NULL);
}

/* A user who wrote a false hash into a URL must not stop the import of the other files. */
static bool chunk_upload(struct file_import *files, struct tool *tool, const struct file_line *line)
{
    struct columba_future *future =
        line->is_sealed || line->is_in_bucket
            ? piece_put(tool, line)
            : columba_upload_write(files->upload, line->chunk, line->bytes);
    if (future == NULL || columba_future_wait(future) != COLUMBA_ERROR_INVALID) {
        const bool is_last = line->is_in_bucket || files->offset >= line->file.bytes;
        return step_wait(tool, future) && (!is_last || reference_add(tool, line));
    }
    tool_warn(tool, "skipped a file of %s: %s", line->file.owner,
              columba_future_error(future)->text);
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

static bool line_read(json_t *json, struct file_line *line)
{
    struct columba_sweep *reference = &line->reference;
    const char *id = NULL;
    const char *text = NULL;
    json_int_t offset = 0;
    if (json_unpack(json, "{s?s, s?s, s:s, s:s, s:I, s?s}", "conversation",
                    &reference->conversation, "id", &id, "sender", &reference->user, "url",
                    &reference->url, "offset", &offset, "base64", &text) != 0 ||
        !file_address_read(slice_of_text(reference->url), &line->file)) {
        return false;
    }
    reference->is_avatar = id == NULL;
    line->offset = (uint64_t)offset;
    line->is_sealed = file_is_declaration(slice_of_text(reference->url));
    line->is_in_bucket = text == NULL;
    if (id != NULL &&
        (reference->conversation == NULL || !columba_id_from_text(id, &reference->message))) {
        return false;
    }
    return text == NULL
               ? !line->file.is_on_nodes
               : sodium_base642bin(line->chunk, sizeof(line->chunk), text, strlen(text), NULL,
                                   &line->bytes, NULL, sodium_base64_VARIANT_ORIGINAL) == 0;
}

const char *file_import_add(struct file_import *files, struct tool *tool, json_t *json)
{
    struct file_line line = {.reference.size = sizeof(line.reference)};
    if (!line_read(json, &line)) {
        return "a file needs a valid conversation, id, sender, url, offset and base64";
    }
    if (line.offset != 0 && line.offset != files->offset) {
        return "a file's lines are missing or out of order";
    }
    files->offset = line.offset + COLUMBA_FILE_CHUNK_BYTES;
    if (line.offset == 0) {
        file_import_clear(files);
    }
    const bool is_begun =
        line.offset != 0 || tool->client == NULL || upload_begin(files, tool, &line);
    return is_begun && (files->upload == NULL || chunk_upload(files, tool, &line))
               ? NULL
               : "the file was not stored: repeat the import";
}

void file_import_clear(struct file_import *files)
{
    columba_transfer_close(files->upload);
    files->upload = NULL;
}
