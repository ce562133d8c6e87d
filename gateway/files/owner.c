/* ListFiles and DeleteFile: a user sees and frees what counts toward the quota. */
#include "gateway/methods/methods.h"

/* The nodes refuse another user's name, unless the caller is an administrator. */
static const char *owner_of(const struct call *call, const char *user)
{
    return *user != '\0' ? user : call->claims.user;
}

static struct columba_future *list_start(struct call *call, const void *input)
{
    const Columba__V1__ListFilesRequest *request = input;
    const struct columba_id *after = input_optional_id(call, "after", request->after);
    return input_is_valid(call) ? columba_files_list(call->client, owner_of(call, request->user),
                                                     after, &call->options.call)
                                : NULL;
}

static void list_fill(struct call *call, void *output)
{
    Columba__V1__ListFilesResponse *response = output;
    const struct columba_file_page *page = columba_future_files(call->future);
    response->files =
        output_list(call, &columba__v1__stored_file__descriptor, page->count, &response->n_files);
    for (size_t i = 0; i < response->n_files; i++) {
        const struct columba_file *file = &page->files[i];
        Columba__V1__StoredFile *out = response->files[i];
        out->id = output_id(call, file->id);
        out->bytes = (int64_t)file->bytes;
        out->quota_bytes = (int64_t)file->quota_bytes;
        out->uploaded_at_ms = (int64_t)file->uploaded_at_ms;
        out->conversation = output_text(call, file->conversation);
    }
    if (page->more) {
        response->next = output_id(call, page->next);
    }
    response->quota_bytes = (int64_t)call->gateway->config->storage.quota_bytes;
}

static struct columba_future *delete_start(struct call *call, const void *input)
{
    const Columba__V1__DeleteFileRequest *request = input;
    struct columba_file_deletion deletion = {.bucket =
                                                 files_bucket(&call->gateway->config->storage),
                                             .url = input_optional(request->media_url)};
    input_require(call, (deletion.url == NULL) != (*request->id == '\0'), "set id or media_url");
    if (deletion.url == NULL) {
        deletion.user = owner_of(call, request->user);
        deletion.id = input_id(call, "id", request->id);
    }
    return input_is_valid(call) ? columba_file_delete(call->client, &deletion, &call->options.call)
                                : NULL;
}

const struct method file_methods[] = {
    {.name = "ListFiles", .repeat = REPEAT_READ, .start = list_start, .fill = list_fill},
    {.name = "DeleteFile", .repeat = REPEAT_PERMANENT, .start = delete_start},
    {.name = NULL},
};
