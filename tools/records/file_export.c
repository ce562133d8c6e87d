#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "proto/change.h"
#include "tools/records/file_lines.h"

#define DOING "exporting a file"
#define OBJECT_CHUNKS 16U

/* ---- noting ---- */

void file_export_note(struct file_export *files, const char *url, const char *user,
                      const char *conversation, const struct columba_id *message)
{
    struct file_address file;
    char id[COLUMBA_ID_TEXT_BYTES];
    if (!file_address_read(slice_of_text(url), &file)) {
        return;
    }
    if (message != NULL) {
        columba_id_to_text(message, id);
    }
    json_t *line =
        json_pack("{s:s, s:s*, s:s*, s:o, s:o}", "record", "file", "conversation", conversation,
                  "id", message != NULL ? id : NULL, "sender",
                  tool_json_text(user != NULL ? user : file.owner), "url", tool_json_text(url));
    if (files->noted == NULL) {
        files->noted = tmpfile();
    }
    if (files->noted == NULL || json_dumpf(line, files->noted, JSON_COMPACT) != 0) {
        files->error = line == NULL ? ENOMEM : errno;
    }
    json_decref(line);
}

static struct slice field_of(const struct columba_record *record, const char *name)
{
    for (size_t i = 0; i < record->field_count; i++) {
        if (strcmp(record->fields[i].name, name) == 0) {
            return slice_of(record->fields[i].value, record->fields[i].value_bytes);
        }
    }
    return slice_of("", 0);
}

/* An older device's edit keeps a file without declaring it. */
static struct slice declaration_of(const struct columba_record *record)
{
    struct edit edit;
    const struct slice edited = edit_decode(field_of(record, "edit"), &edit) == COLUMBA_OK
                                    ? file_url_of_content(edit.content)
                                    : slice_of("", 0);
    return edited.size > 0 ? edited : file_url_of_content(field_of(record, "content"));
}

static void text_copy(struct slice text, char *out, size_t size)
{
    snprintf(out, size, "%.*s", (int)text.size, text.size > 0 ? (const char *)text.data : "");
}

void file_export_note_record(struct file_export *files, const struct columba_record *record)
{
    const struct columba_message *message = record->message;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1];
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    if (record->type == COLUMBA_RECORD_PROFILE) {
        text_copy(field_of(record, "avatar"), url, sizeof(url));
        text_copy(field_of(record, "name"), user, sizeof(user));
        file_export_note(files, url, user, NULL, NULL);
    } else if (record->type == COLUMBA_RECORD_CONVERSATION && record->conversation != NULL) {
        text_copy(field_of(record, "avatar"), url, sizeof(url));
        file_export_note(files, url, NULL, record->conversation, NULL);
    } else if (message != NULL && record->conversation != NULL && !message->is_deleted) {
        text_copy(message->type == COLUMBA_TYPE_SECURE ? declaration_of(record)
                                                       : slice_of_text(message->media_url),
                  url, sizeof(url));
        file_export_note(files, url, message->from, record->conversation, &message->id);
    }
}

/* ---- writing ---- */

static struct columba_future *row_get(struct tool *tool, const struct file_row *row)
{
    const struct columba_row_read read = {.table = row->table,
                                          .partition = row->partition,
                                          .partition_bytes = row->partition_bytes,
                                          .row = row->key,
                                          .row_bytes = row->key_bytes};
    return columba_row_get(tool->client, &read, NULL);
}

struct columba_future *file_piece_get(struct tool *tool, const struct file_address *file,
                                      uint64_t offset)
{
    const uint32_t chunk = (uint32_t)(offset / COLUMBA_FILE_CHUNK_BYTES);
    const struct file_row row = file_chunk_row(
        file->owner, &file->key.file, file->is_on_nodes ? chunk : chunk - chunk % OBJECT_CHUNKS);
    return row_get(tool, &row);
}

static struct columba_error_info error_take(struct columba_future *future)
{
    (void)columba_future_wait(future);
    return *columba_future_error(future);
}

/* `data` NULL: the line has no bytes. */
static void line_write(struct file_export *files, json_t *line, uint64_t offset, struct slice data,
                       FILE *out)
{
    char text[sodium_base64_ENCODED_LEN(FILE_LINE_MAX_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    COLUMBA_ASSERT(data.size <= FILE_LINE_MAX_BYTES);
    sodium_bin2base64(text, sizeof(text), data.data != NULL ? data.data : (const uint8_t *)"",
                      data.size, sodium_base64_VARIANT_ORIGINAL);
    if (json_object_set_new(line, "offset", json_integer((json_int_t)offset)) != 0 ||
        (data.data != NULL && json_object_set_new(line, "base64", json_string(text)) != 0)) {
        files->error = ENOMEM;
        return;
    }
    tool_json_line(out, line);
    files->lines++;
}

static struct slice sealed_of(const struct columba_row_page *page)
{
    for (size_t i = 0; page != NULL && page->row_count > 0 && i < page->rows->column_count; i++) {
        const struct columba_row_column *column = &page->rows->columns[i];
        if (strcmp(column->name, "data") == 0 && column->value_bytes <= FILE_LINE_MAX_BYTES) {
            return slice_of(column->value, column->value_bytes);
        }
    }
    return slice_of(NULL, 0);
}

/* Without `download` they stay sealed. */
static struct columba_error_info chunks_write(struct file_export *files, struct tool *tool,
                                              const struct file_address *file,
                                              struct columba_transfer *download, json_t *line,
                                              FILE *out)
{
    struct columba_error_info error;
    uint64_t offset = 0;
    do {
        struct columba_future *future = download != NULL ? columba_download_read(download, offset)
                                                         : file_piece_get(tool, file, offset);
        error = error_take(future);
        struct slice data = sealed_of(columba_future_rows(future));
        if (download != NULL) {
            data.data = columba_download_data(download, &data.size);
        }
        if (error.code == COLUMBA_ERROR_OK && data.data == NULL) {
            error = (struct columba_error_info){.code = COLUMBA_ERROR_NOT_FOUND,
                                                .text = "the file has expired or was removed"};
        } else if (error.code == COLUMBA_ERROR_OK) {
            line_write(files, line, offset, data, out);
        }
        columba_future_destroy(future);
        offset += COLUMBA_FILE_CHUNK_BYTES;
    } while (error.code == COLUMBA_ERROR_OK && offset < file->bytes && !ferror(out));
    return error;
}

/* Without its key, only the last piece's size shows that a URL does not lie about the file's. */
static struct columba_error_info end_check(struct tool *tool, const struct file_address *file)
{
    const uint64_t last = file->bytes > 0 ? file->bytes - 1 : 0;
    const uint64_t last_bytes =
        file->bytes - last / COLUMBA_FILE_CHUNK_BYTES * COLUMBA_FILE_CHUNK_BYTES;
    struct columba_future *future = file_piece_get(tool, file, file->is_on_nodes ? last : 0);
    struct columba_error_info error = error_take(future);
    const struct columba_row_page *page = columba_future_rows(future);
    if (page != NULL &&
        (file->is_on_nodes
             ? sealed_of(page).size != last_bytes + FILE_LINE_MAX_BYTES - COLUMBA_FILE_CHUNK_BYTES
             : page->row_count == 0)) {
        error = (struct columba_error_info){
            .code = COLUMBA_ERROR_NOT_FOUND,
            .text = "it was removed, or is at an endpoint of its sender's"};
    }
    columba_future_destroy(future);
    return error;
}

/* An export reads the bucket with the operator's rights, and an old client can send any URL. So,
 * as at the gateway, only a reference shows that somebody else may have the owner's file. */
static struct columba_error_info reference_check(struct tool *tool, const struct file_address *file,
                                                 const json_t *line)
{
    const char *conversation = json_string_value(json_object_get(line, "conversation"));
    const char *message = json_string_value(json_object_get(line, "id"));
    const char *sender = json_string_value(json_object_get(line, "sender"));
    const struct id user = id_of_name(ID_USER, slice_of_text(sender != NULL ? sender : ""));
    struct file_reference reference = {.author = file_reference_author(&file->key, false, &user),
                                       .kind = REFERRER_PROFILE,
                                       .subject = user};
    COLUMBA_ASSERT(!file->is_on_nodes);
    if (conversation != NULL) {
        reference.kind = message != NULL ? REFERRER_MESSAGE : REFERRER_CONVERSATION;
        reference.subject = id_of_name(ID_CONVERSATION, slice_of_text(conversation));
    }
    /* A conversation does not say who set its avatar. */
    if (reference.kind != REFERRER_CONVERSATION && id_equal(&user, &file->key.owner)) {
        return (struct columba_error_info){.code = COLUMBA_ERROR_OK};
    }
    if (message != NULL) {
        const bool is_id = id_from_text(message, &reference.message);
        COLUMBA_ASSERT(is_id);
    }
    const struct file_row row = file_reference_row(&file->key, &reference);
    struct columba_future *future = row_get(tool, &row);
    struct columba_error_info error = error_take(future);
    const struct columba_row_page *page = columba_future_rows(future);
    if (page != NULL && page->row_count == 0) {
        error = (struct columba_error_info){.code = COLUMBA_ERROR_NOT_FOUND,
                                            .text = "it was removed, or is another user's"};
    }
    columba_future_destroy(future);
    return error;
}

/* Users write URLs, so one that leads to no file must not stop an export. */
static bool is_no_file(enum columba_error_code code)
{
    return code == COLUMBA_ERROR_NOT_FOUND || code == COLUMBA_ERROR_WRONG_KEY ||
           code == COLUMBA_ERROR_INVALID || code == COLUMBA_ERROR_TOO_LARGE;
}

static bool file_write(struct file_export *files, struct tool *tool, json_t *line, FILE *out)
{
    struct file_address file;
    const char *url = json_string_value(json_object_get(line, "url"));
    if (!file_address_read(slice_of_text(url), &file)) {
        return true; /* it was not UTF-8 */
    }
    const bool is_sealed = file_is_declaration(slice_of_text(url));
    const bool stays = !file.is_on_nodes && (is_sealed || tool_bucket(tool) == NULL);
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    struct columba_transfer *download = NULL;
    if (!file.is_on_nodes && !is_sealed) {
        error = reference_check(tool, &file, line);
    }
    if (error.code == COLUMBA_ERROR_OK && (is_sealed || stays)) {
        error = end_check(tool, &file);
    } else if (error.code == COLUMBA_ERROR_OK) {
        download = columba_download_open(tool->client, url, tool_bucket(tool), NULL, &error);
    }
    if (error.code == COLUMBA_ERROR_OK && stays) {
        line_write(files, line, 0, slice_of(NULL, 0), out);
        files->elsewhere++;
    } else if (error.code == COLUMBA_ERROR_OK) {
        error = chunks_write(files, tool, &file, download, line, out);
    }
    columba_transfer_close(download);
    const char *id = json_string_value(json_object_get(line, "id"));
    if (is_no_file(error.code)) {
        tool_warn(tool, "skipped the file of %s%s: %s", id != NULL ? "message " : "an avatar",
                  id != NULL ? id : "", error.text);
    } else if (error.code != COLUMBA_ERROR_OK) {
        tool_say_error(tool, DOING, &error);
        return false;
    }
    return true;
}

bool file_export_write(struct file_export *files, struct tool *tool, FILE *out)
{
    const off_t end = files->noted != NULL ? ftello(files->noted) : 0;
    bool is_good = true;
    if (end != 0 && fseeko(files->noted, 0, SEEK_SET) != 0) {
        files->error = errno;
    }
    while (is_good && files->error == 0 && end > 0 && ftello(files->noted) < end) {
        json_t *line = json_loadf(files->noted, JSON_DISABLE_EOF_CHECK, NULL);
        if (line == NULL) {
            files->error = EIO;
        } else {
            is_good = file_write(files, tool, line, out);
        }
        json_decref(line);
    }
    if (files->elsewhere > 0) {
        tool_warn(tool,
                  "%" PRIu64 " files stay in S3: give --file-bucket to export their bytes too",
                  files->elsewhere);
    }
    if (files->error != 0) {
        tool_say(tool, "cannot keep the list of files in /tmp: %s", strerror(files->error));
    }
    return is_good && files->error == 0;
}

void file_export_clear(struct file_export *files)
{
    if (files->noted != NULL) {
        (void)fclose(files->noted);
        files->noted = NULL;
    }
}
