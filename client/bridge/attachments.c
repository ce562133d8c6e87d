/* Methods for encrypted files, which cross the bridge as bytes or as paths. */
#include "base/assert.h"
#include "client/bridge/internal.h"
#include "client/files/attachment.h"
#include "client/runtime/path.h"
#include "client/secure/attachments/transfer.h"

static struct columba_endpoint endpoint_of(const struct input *input)
{
    return (struct columba_endpoint){.url = input->endpoint.text,
                                     .authorization = input->authorization.text};
}

/* Without memory, the transfer uses the file at its path. */
static struct transfer_memory memory_of(const struct bridge_call *call)
{
    COLUMBA_ASSERT((call->file == NULL) == call->input.path.is_set);
    return (struct transfer_memory){.data = call->file, .size = call->file_bytes};
}

static void progress_note(struct bridge_call *call, struct transfer_progress now)
{
    struct bridge_progress *progress = &call->progress;
    if (now.bytes != progress->bytes || now.total_bytes != progress->total_bytes) {
        progress->bytes = now.bytes;
        progress->total_bytes = now.total_bytes;
        progress->is_due = true;
    }
}

bool bridge_progress_is_due(struct bridge_call *call)
{
    if (!call->progress.is_wanted || call->error.code != COLUMBA_ERROR_OK) {
        return false;
    }
    if (call_is_begun(call->future)) {
        progress_note(call, transfer_progress(call->future));
    }
    return call->progress.is_due;
}

static void transfer_await(struct bridge_call *call, struct columba_future *future,
                           bridge_step next)
{
    /* The first event is due even for an empty file. */
    call->progress.is_wanted = call->input.progress.flag;
    call->progress.is_due = call_is_begun(future);
    bridge_await(call, future, next);
}

static const struct columba_secure_file *transfer_result(struct bridge_call *call)
{
    const struct columba_secure_file *file = columba_future_secure_file(call->future);
    progress_note(call, (struct transfer_progress){file->about.bytes, file->about.bytes});
    return file;
}

/* False: the call has failed. */
static bool path_check(struct bridge_call *call)
{
    const struct input_field *path = &call->input.path;
    if (path->is_set && call->file != NULL) {
        bridge_fail(call, ERR_INVALID, "give either \"path\" or bytes");
    } else if (path->is_set && path_last(path->text)[0] == '\0') {
        bridge_fail(call, ERR_INVALID, "\"path\" must end with the name of a file");
    }
    return call->error.code == COLUMBA_ERROR_OK;
}

static void upload_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_text(&call->result, "mediaUrl", transfer_result(call)->url);
}

static void upload_begin(struct bridge_call *call, const struct input *input)
{
    const char *path = input->path.text;
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1];
    if (!path_check(call) || (path == NULL && !input_require(&call->input, "name", &call->error))) {
        return;
    }
    attachment_name_fit(input->name.is_set ? input->name.text : path_last(path), name);
    const struct columba_secure_upload upload = {.path = path != NULL ? path : name,
                                                 .name = name,
                                                 .type = input->type.text,
                                                 .lifetime_s = input->ttl_seconds.u32,
                                                 .endpoint = endpoint_of(input),
                                                 .conversation = input->conversation.text};
    if (path != NULL || call->file != NULL || bridge_call_reserve(call, 0)) {
        transfer_await(call, transfer_attach(call->bridge->secure, &upload, memory_of(call), NULL),
                       upload_render);
    }
}

static void download_render(struct bridge_call *call, const struct input *input)
{
    render_attachment(&call->result, &transfer_result(call)->about);
    call->returns_file = !input->path.is_set;
}

static void download_begin(struct bridge_call *call, const struct input *input)
{
    const char *path = input->path.text;
    struct columba_attachment attachment;
    if (columba_attachment_of(input->media_url.text, &attachment) != COLUMBA_ERROR_OK) {
        bridge_fail(call, ERR_INVALID, "\"mediaUrl\" is not that of an encrypted attachment");
        return;
    }
    if (!path_check(call) || (path == NULL && !bridge_call_reserve(call, attachment.bytes))) {
        return;
    }
    const struct columba_secure_download download = {.url = input->media_url.text,
                                                     .path = path != NULL ? path : attachment.name,
                                                     .endpoint = endpoint_of(input)};
    struct columba_future *future =
        transfer_save(call->bridge->secure, &download, memory_of(call), NULL);
    if (call_is_begun(future)) {
        transfer_drop_part_unless_resumable(future);
    }
    transfer_await(call, future, download_render);
}

static void file_render(struct output *output, const struct columba_file *file)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(&file->id, id);
    output_open(output, NULL, '{');
    output_text(output, "id", id);
    output_number(output, "bytes", file->bytes);
    output_number(output, "quotaBytes", file->quota_bytes);
    output_number(output, "uploadedAtMs", file->uploaded_at_ms);
    output_text(output, "conversation", file->conversation);
    output_close(output, '}');
}

static void files_list(struct bridge_call *call, const struct input *input)
{
    const struct columba_file_page *page = columba_future_files(call->future);
    struct columba_client *client = call->bridge->client;
    (void)input;
    if (page == NULL) {
        output_open(&call->result, "files", '[');
    }
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        file_render(&call->result, &page->files[i]);
    }
    if (page == NULL || page->more) {
        bridge_await(
            call,
            columba_files_list(client, call->bridge->user, page != NULL ? &page->next : NULL, NULL),
            files_list);
    } else {
        output_close(&call->result, ']');
        output_number(&call->result, "quotaBytes", client->file_quota_bytes);
    }
}

static void file_delete(struct bridge_call *call, const struct input *input)
{
    const struct columba_file_deletion deletion = {
        .user = call->bridge->user, .id = input->id.id, .url = input->media_url.text};
    if (input->id.is_set == input->media_url.is_set) {
        bridge_fail(call, ERR_INVALID, "give either \"id\" or \"mediaUrl\"");
    } else {
        bridge_await(call, columba_file_delete(call->bridge->client, &deletion, NULL), NULL);
    }
}

const struct bridge_method bridge_attachments[] = {
    {"upload", "", upload_begin},
    {"download", "mediaUrl", download_begin},
    {"files", "", files_list},
    {"deleteFile", "", file_delete},
    {.name = NULL},
};
