#include "tools/columba/import_export/import_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <columba_files.h>

#include "base/assert.h"
#include "base/list.h"
#include "proto/file_rows.h"
#include "tools/import/chat_names.h"

/* Each has one chunk in flight, so several are needed to keep the nodes' disks busy. */
#define UPLOADS_MAX 16U

struct upload {
    struct import_files *files;
    const struct chat_conversation *conversation;
    struct chat_message *message;
    const struct export_file *file;
    struct columba_transfer *transfer;
    int fd;
    uint64_t sent_bytes;
    bool is_of_outsider;
    uint8_t chunk[COLUMBA_FILE_CHUNK_BYTES];
};

void import_files_init(struct import_files *files, struct tool *tool, struct chat_log *log)
{
    *files = (struct import_files){
        .tool = tool,
        .log = log,
        .flight = {.client = tool->client, .calls_max = UPLOADS_MAX, .bytes_max = SIZE_MAX}};
}

bool import_file_is_due(const struct chat_message *message)
{
    return message->file != 0 && !message->is_present && !message->is_uploaded;
}

bool import_file_is_stored(const struct chat_message *message)
{
    struct file_address file;
    return message->media_url != NULL &&
           file_address_read(slice_of_text(message->media_url), &file);
}

static void failure_report(struct import_files *files, const char *path, const char *reason)
{
    if (!files->has_failed) {
        tool_say(files->tool, "cannot store the file %s: %s (--without-files skips all files)",
                 path, reason);
    }
    files->has_failed = true;
}

/* `failure`: NULL, or why it has failed. */
static void upload_end(struct upload *upload, const char *failure)
{
    if (failure != NULL) {
        failure_report(upload->files, upload->file->path, failure);
    }
    columba_transfer_close(upload->transfer);
    if (upload->fd >= 0) {
        close(upload->fd);
    }
    free(upload);
}

static void step_landed(struct flight *flight, struct columba_future *future, void *job);

static void step_submit(struct upload *upload, struct columba_future *future)
{
    if (!flight_submit(&upload->files->flight, future, 0, step_landed, upload)) {
        upload_end(upload, "out of memory");
    }
}

static void url_keep(struct upload *upload, const char *url)
{
    char *kept = arena_allocate(&upload->files->log->arena, strlen(url) + 1);
    if (kept == NULL) {
        upload_end(upload, "out of memory");
        return;
    }
    upload->message->media_url = memcpy(kept, url, strlen(url) + 1);
    upload->message->is_uploaded = true;
    upload->files->uploaded++;
    upload_end(upload, NULL);
}

static void chunk_send(struct upload *upload)
{
    COLUMBA_ASSERT(upload->sent_bytes <= upload->file->bytes);
    const uint64_t left = upload->file->bytes - upload->sent_bytes;
    const size_t bytes = left < sizeof(upload->chunk) ? (size_t)left : sizeof(upload->chunk);
    const ssize_t got =
        pread(upload->fd, upload->chunk, bytes, (off_t)(upload->file->offset + upload->sent_bytes));
    if (got != (ssize_t)bytes) {
        upload_end(upload, got < 0 ? strerror(errno) : "it has become shorter");
        return;
    }
    upload->sent_bytes += bytes;
    step_submit(upload, columba_upload_write(upload->transfer, upload->chunk, bytes));
}

/* An upload that names its conversation needs a member, and this sender may have left. */
static void transfer_begin(struct upload *upload)
{
    const char *slash = strrchr(upload->file->path, '/');
    struct columba_error_info error;
    struct columba_upload_new about = {.from = upload->message->sender,
                                       .name = slash != NULL ? slash + 1 : upload->file->path,
                                       .type = chat_media_type_of_file(upload->file->path),
                                       .bytes = upload->file->bytes};
    about.to = upload->is_of_outsider ? NULL : upload->conversation->name;
    about.bucket = tool_bucket(upload->files->tool);
    struct columba_client *client = upload->files->tool->client;
    upload->transfer = columba_upload_open(client, &about, NULL, &error);
    if (upload->transfer == NULL && error.code == COLUMBA_ERROR_INVALID) {
        about.name = "file"; /* its own has characters that no file name may have */
        upload->transfer = columba_upload_open(client, &about, NULL, &error);
    }
    if (upload->transfer == NULL) {
        upload_end(upload, error.text);
    } else {
        step_submit(upload, columba_upload_begin(upload->transfer));
    }
}

static void step_landed(struct flight *flight, struct columba_future *future, void *job)
{
    struct upload *upload = job;
    const enum columba_error_code code = columba_future_code(future);
    (void)flight;
    if (code == COLUMBA_ERROR_NOT_A_MEMBER && !upload->is_of_outsider) {
        COLUMBA_ASSERT(upload->sent_bytes == 0);
        upload->is_of_outsider = true;
        columba_transfer_close(upload->transfer);
        transfer_begin(upload);
    } else if (code != COLUMBA_ERROR_OK) {
        upload_end(upload, columba_future_error(future)->text);
    } else if (columba_upload_url(upload->transfer) != NULL) {
        url_keep(upload, columba_upload_url(upload->transfer));
    } else {
        chunk_send(upload);
    }
}

static void upload_begin(struct import_files *files, const struct chat_conversation *conversation,
                         struct chat_message *message)
{
    const struct export_file *file = export_files_get(files->log->files, message->file);
    struct upload *upload = calloc(1, sizeof(*upload));
    if (upload == NULL) {
        failure_report(files, file->path, "out of memory");
        return;
    }
    upload->files = files;
    upload->conversation = conversation;
    upload->message = message;
    upload->file = file;
    upload->fd = export_files_open(files->log->files, message->file);
    if (upload->fd < 0) {
        upload_end(upload, strerror(errno));
    } else {
        transfer_begin(upload);
    }
}

bool import_files_upload(struct import_files *files, const struct chat_conversation *conversation,
                         struct chat_message *messages, size_t count)
{
    bool has_begun = false;
    for (size_t i = 0; i < count && !files->has_failed; i++) {
        if (import_file_is_due(&messages[i])) {
            has_begun = true;
            upload_begin(files, conversation, &messages[i]);
            flight_wait_for_room(&files->flight);
        }
    }
    if (has_begun) {
        flight_wait_for_all(&files->flight);
    }
    return !files->has_failed;
}

/* A URL contains its file's key, so the error names the message. */
static void tie_fail(struct import_files *files, const struct chat_message *message,
                     const char *reason)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    if (!files->has_failed) {
        columba_id_to_text(&message->id, id);
        tool_say(files->tool, "cannot record that message %s uses its file: %s", id, reason);
    }
    files->has_failed = true;
}

static void tie_landed(struct flight *flight, struct columba_future *future, void *job)
{
    const struct chat_message *message = job;
    struct import_files *files = container_of(flight, struct import_files, flight);
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        tie_fail(files, message, columba_future_error(future)->text);
    }
}

void import_files_tie(struct import_files *files, const struct chat_conversation *conversation,
                      const struct chat_message *messages, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct chat_message *message = &messages[i];
        if (!import_file_is_stored(message)) {
            continue;
        }
        const struct columba_sweep tie = {.bucket = tool_bucket(files->tool),
                                          .user = message->sender,
                                          .url = message->media_url,
                                          .conversation = conversation->name,
                                          .message = message->id};
        if (!flight_submit(&files->flight, columba_files_sweep(files->tool->client, &tie, NULL), 0,
                           tie_landed, (void *)message)) {
            tie_fail(files, message, "out of memory");
        }
        flight_wait_for_room(&files->flight);
    }
}
