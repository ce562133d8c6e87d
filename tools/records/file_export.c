#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include <columba_secure.h>

#include "base/assert.h"
#include "tools/records/file_lines.h"

/* A forwarded file lives and goes with its owner's message. `url` is a valid attachment's. */
static bool is_owner(const char *url, const char *user)
{
    const char *at = strstr(url, "&owner=");
    COLUMBA_ASSERT(at != NULL);
    for (at += strlen("&owner="); *user != '\0'; user++) {
        char escape[sizeof("%FF")];
        snprintf(escape, sizeof(escape), "%%%02X", (unsigned char)*user);
        if (strncmp(at, escape, strlen(escape)) == 0) {
            at += strlen(escape);
        } else if (*at == *user && *at != '%' && *at != '&') {
            at++;
        } else {
            return false;
        }
    }
    return *at == '&';
}

void file_export_note(struct file_export *files, const char *conversation,
                      const struct columba_message *message)
{
    struct columba_attachment about;
    char id[COLUMBA_ID_TEXT_BYTES];
    if (columba_attachment_of(message->media_url, &about) != COLUMBA_ERROR_OK ||
        !is_owner(message->media_url, message->from)) {
        return;
    }
    if (about.place != COLUMBA_ATTACHMENT_NODES) {
        files->elsewhere++;
        return;
    }
    columba_id_to_text(&message->id, id);
    json_t *line =
        json_pack("{s:s, s:s, s:s, s:s, s:o}", "record", "file", "conversation", conversation, "id",
                  id, "sender", message->from, "url", tool_json_text(message->media_url));
    if (files->noted == NULL) {
        files->noted = tmpfile();
    }
    if (files->noted == NULL || json_dumpf(line, files->noted, JSON_COMPACT) != 0) {
        files->error = line == NULL ? ENOMEM : errno;
    }
    json_decref(line);
}

/* Users write URLs, so one that leads to no file must not stop an export. */
static bool is_no_file(enum columba_error_code code)
{
    return code == COLUMBA_ERROR_NOT_FOUND || code == COLUMBA_ERROR_WRONG_KEY ||
           code == COLUMBA_ERROR_INVALID || code == COLUMBA_ERROR_TOO_LARGE;
}

static struct columba_error_info chunks_write(struct file_export *files,
                                              struct columba_transfer *download, json_t *line,
                                              FILE *out)
{
    char text[sodium_base64_ENCODED_LEN(COLUMBA_FILE_CHUNK_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    size_t bytes = COLUMBA_FILE_CHUNK_BYTES;
    for (uint64_t offset = 0; bytes == COLUMBA_FILE_CHUNK_BYTES && !ferror(out); offset += bytes) {
        struct columba_future *future = columba_download_read(download, offset);
        (void)columba_future_wait(future);
        const struct columba_error_info error = *columba_future_error(future);
        columba_future_destroy(future);
        const uint8_t *data = columba_download_data(download, &bytes);
        if (error.code != COLUMBA_ERROR_OK || (bytes == 0 && offset > 0)) {
            return error;
        }
        sodium_bin2base64(text, sizeof(text), data, bytes, sodium_base64_VARIANT_ORIGINAL);
        if (json_object_set_new(line, "offset", json_integer((json_int_t)offset)) != 0 ||
            json_object_set_new(line, "base64", json_string(text)) != 0) {
            files->error = ENOMEM;
            break;
        }
        tool_json_line(out, line);
        files->lines++;
    }
    return (struct columba_error_info){.code = COLUMBA_ERROR_OK};
}

static bool file_write(struct file_export *files, struct tool *tool, json_t *line, FILE *out)
{
    struct columba_error_info error;
    const char *url = json_string_value(json_object_get(line, "url"));
    struct columba_transfer *download =
        columba_download_open(tool->client, url, NULL, NULL, &error);
    if (download != NULL) {
        error = chunks_write(files, download, line, out);
    }
    columba_transfer_close(download);
    if (is_no_file(error.code)) {
        tool_warn(tool, "skipped the file of message %s: %s",
                  json_string_value(json_object_get(line, "id")), error.text);
    } else if (error.code != COLUMBA_ERROR_OK) {
        tool_say_error(tool, "exporting a file", &error);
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
        tool_warn(tool, "%" PRIu64 " files are in S3 or elsewhere: only their URLs were exported",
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
