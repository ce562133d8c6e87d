/* Methods for encrypted files, which cross the bridge as bytes. */
#include "base/assert.h"
#include "client/bridge/internal.h"
#include "client/files/attachment.h"

static struct columba_endpoint endpoint_of(const struct input *input)
{
    return (struct columba_endpoint){.url = input->endpoint.text,
                                     .authorization = input->authorization.text};
}

static struct transfer_memory memory_of(const struct bridge_call *call)
{
    /* Without memory, the transfer would use the file's name as a path. */
    COLUMBA_ASSERT(call->file != NULL);
    return (struct transfer_memory){.data = call->file, .size = call->file_bytes};
}

static void upload_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    output_text(&call->result, "mediaUrl", columba_future_secure_file(call->future)->url);
}

static void upload_begin(struct bridge_call *call, const struct input *input)
{
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1];
    attachment_name_fit(input->name.text, name);
    const struct columba_secure_upload upload = {.size = sizeof(upload),
                                                 .path = name,
                                                 .name = name,
                                                 .type = input->type.text,
                                                 .lifetime_s = input->ttl_seconds.u32,
                                                 .endpoint = endpoint_of(input),
                                                 .conversation = input->conversation.text};
    if (call->file != NULL || bridge_call_reserve(call, 0)) {
        bridge_await(call, transfer_attach(call->bridge->secure, &upload, memory_of(call), NULL),
                     upload_render);
    }
}

static void download_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    render_attachment(&call->result, &columba_future_secure_file(call->future)->about);
    call->returns_file = true;
}

static void download_begin(struct bridge_call *call, const struct input *input)
{
    struct columba_attachment attachment;
    if (columba_attachment_of(input->media_url.text, &attachment) != COLUMBA_ERROR_OK) {
        bridge_fail(call, ERR_INVALID, "\"mediaUrl\" is not that of an encrypted attachment");
        return;
    }
    const struct columba_secure_download download = {.size = sizeof(download),
                                                     .url = input->media_url.text,
                                                     .path = attachment.name,
                                                     .endpoint = endpoint_of(input)};
    if (bridge_call_reserve(call, attachment.bytes)) {
        bridge_await(call, transfer_save(call->bridge->secure, &download, memory_of(call), NULL),
                     download_render);
    }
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
    {"upload", "name", upload_begin},
    {"download", "mediaUrl", download_begin},
    {"files", "", files_list},
    {"deleteFile", "", file_delete},
    {.name = NULL},
};
