#include "gateway/files/message_file.h"

#include <columba_profile.h>

#include "base/assert.h"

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

struct columba_future *message_file_read(struct columba_client *client,
                                         const struct file_holder *holder,
                                         const struct columba_call_as *options)
{
    if (holder->is_user) {
        return columba_profiles(client, (const char *[]){holder->name}, 1, &options->call);
    }
    if (columba_id_is_zero(&holder->message)) {
        return columba_conversation_get(client, holder->name, &options->call);
    }
    const struct columba_id after = id_add(holder->message, -1);
    const struct columba_id before = id_add(holder->message, 1);
    const struct columba_history_read read = {.conversation = holder->name,
                                              .reader = options->call.as_user,
                                              .after = &after,
                                              .before = &before,
                                              .limit = 1};
    return columba_history(client, &read, &options->call);
}

const char *message_file_find(const struct columba_future *future,
                              struct columba_attachment *out_about, struct status *status)
{
    const struct columba_history_page *page = columba_future_history(future);
    const struct columba_profile_list *profiles = columba_future_profiles(future);
    const struct columba_conversation *conversation = columba_future_conversation(future);
    COLUMBA_ASSERT(page != NULL || profiles != NULL || conversation != NULL);
    const char *url = profiles != NULL       ? profiles->profiles[0].avatar
                      : conversation != NULL ? conversation->avatar
                      : page->count > 0      ? page->messages[0].media_url
                                             : NULL;
    if (columba_attachment_of(url, out_about) == COLUMBA_ERROR_OK) {
        return url;
    }
    status_fail(status, STATUS_NOT_FOUND, "%s",
                page != NULL ? "there is no such message, or it has no uploaded file"
                             : "there is no uploaded avatar");
    return NULL;
}

bool message_file_needs_reference(const struct columba_future *future,
                                  const struct file_holder *holder, const char *url,
                                  struct file_row *out_row)
{
    const struct columba_history_page *page = columba_future_history(future);
    const char *user = page != NULL ? page->messages[0].from : holder->is_user ? holder->name : "";
    const struct id author = id_of_name(ID_USER, slice_of_text(user));
    struct file_address file;
    if (!file_address_read(slice_of_text(url), &file) || id_equal(&author, &file.key.owner)) {
        return false;
    }
    struct file_reference reference = {
        .author = file_reference_author(&file.key, file.is_on_nodes, &author),
        .kind = page != NULL      ? REFERRER_MESSAGE
                : holder->is_user ? REFERRER_PROFILE
                                  : REFERRER_CONVERSATION,
        .subject =
            holder->is_user ? author : id_of_name(ID_CONVERSATION, slice_of_text(holder->name))};
    memcpy(reference.message.bytes, holder->message.bytes, ID_BYTES);
    *out_row = file_reference_row(&file.key, &reference);
    /* On the nodes, the row's key has whoever set the avatar, which a conversation does not say. */
    return reference.kind != REFERRER_CONVERSATION || !file.is_on_nodes;
}
