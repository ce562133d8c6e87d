#include "gateway/files/message_file.h"

#include "base/assert.h"
#include "gateway/http/http.h"

#define OWNER_PARAMETER "&owner="

bool message_file_of(const struct columba_message *message, struct columba_attachment *out_about)
{
    char owner[COLUMBA_NAME_MAX_BYTES + 1];
    const char *text = strstr(message->media_url, OWNER_PARAMETER);
    if (text == NULL) {
        return false;
    }
    text += strlen(OWNER_PARAMETER);
    return http_unescape(slice_of(text, strcspn(text, "&")), owner, sizeof(owner)) &&
           strcmp(owner, message->from) == 0 &&
           columba_attachment_of(message->media_url, out_about) == COLUMBA_ERROR_OK;
}

static struct columba_id id_add(struct columba_id id, int step)
{
    for (size_t i = sizeof(id.bytes); i > 0; i--) {
        const int sum = id.bytes[i - 1] + step;
        id.bytes[i - 1] = (uint8_t)sum;
        if (sum >= 0 && sum <= UINT8_MAX) {
            break;
        }
    }
    return id;
}

struct columba_future *message_file_read(struct columba_client *client, const char *conversation,
                                         struct columba_id message,
                                         const struct columba_call_as *options)
{
    const struct columba_id after = id_add(message, -1);
    const struct columba_id before = id_add(message, 1);
    const struct columba_history_read read = {.conversation = conversation,
                                              .reader = options->as_user,
                                              .after = &after,
                                              .before = &before,
                                              .limit = 1};
    return columba_history(client, &read, &options->call);
}

const struct columba_message *message_file_find(const struct columba_future *future,
                                                struct columba_attachment *out_about,
                                                struct status *status)
{
    const struct columba_history_page *page = columba_future_history(future);
    COLUMBA_ASSERT(page != NULL);
    if (page->count > 0 && message_file_of(&page->messages[0], out_about)) {
        return &page->messages[0];
    }
    status_fail(status, STATUS_NOT_FOUND,
                "there is no such message, or it has no file that its sender uploaded");
    return NULL;
}
