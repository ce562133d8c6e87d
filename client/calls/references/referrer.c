#include "client/calls/references/referrer.h"

#include "base/assert.h"
#include "proto/content.h"

#define SEARCH_PAGE_MESSAGES 200U

static bool url_holds(struct slice url, const struct file_id *file)
{
    struct file_address address;
    return file_address_read(url, &address) && memcmp(&address.key, file, sizeof(*file)) == 0;
}

/* Also true where that cannot be known. A device before 0.4.0 keeps a file through an edit
 * without declaring it. */
static bool message_holds(const struct message_history_row *row, const struct file_id *file)
{
    struct content content;
    const bool is_edited = row->edited.size > 0;
    if (row->is_deleted || row->is_undecided ||
        content_decode(is_edited ? row->edited : row->content, &content) != COLUMBA_OK) {
        return !row->is_deleted;
    }
    return url_holds(content.media_url, file) ||
           (is_edited && content.type == COLUMBA_TYPE_SECURE && content.media_url.size == 0);
}

static void messages_take(struct referrer *referrer, const struct message_history *page)
{
    const bool is_search = id_is_zero(&referrer->reference.message);
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_history_row *row = &page->rows[i];
        const bool is_candidate = !is_search || row->is_undecided ||
                                  url_holds(file_url_of_content(row->content), &referrer->file) ||
                                  url_holds(file_url_of_content(row->edited), &referrer->file);
        if (is_candidate && message_holds(row, &referrer->file)) {
            referrer->state = REFERRER_HOLDS;
            referrer->reference.message = row->message;
            referrer->expires_ms = call_expiry(row);
            return;
        }
        if (!is_search && row->is_deleted) {
            referrer->state = REFERRER_DELETED;
        }
    }
    if (is_search && page->more) {
        referrer->state = REFERRER_SEARCHING;
        referrer->after = page->next;
    }
}

bool referrer_take(struct referrer *referrer, struct part *part, const struct message *answer)
{
    referrer->state = REFERRER_LACKS;
    referrer->expires_ms = 0;
    if (part->request.error.code == ERR_UNKNOWN_CONVERSATION) {
        return true;
    }
    if (!call_part_ok(part)) {
        return false;
    }
    if (referrer->reference.kind == REFERRER_MESSAGE) {
        messages_take(referrer, &answer->history);
    } else if (url_holds(referrer->reference.kind == REFERRER_PROFILE ? answer->profile.avatar
                                                                      : answer->conversation.avatar,
                         &referrer->file)) {
        referrer->state = REFERRER_HOLDS;
    }
    return true;
}

static struct message request_of(const struct referrer *referrer, uint32_t consistency)
{
    const struct file_reference *reference = &referrer->reference;
    if (reference->kind == REFERRER_PROFILE) {
        return (struct message){
            .type = MESSAGE_PROFILE_READ,
            .profile_read = {.user = reference->subject, .consistency = consistency}};
    }
    if (reference->kind == REFERRER_CONVERSATION) {
        return (struct message){
            .type = MESSAGE_CONVERSATION_GET,
            .conversation_get = {.conversation = reference->subject, .consistency = consistency}};
    }
    COLUMBA_ASSERT(reference->kind == REFERRER_MESSAGE);
    struct message_history_read read = {.conversation = reference->subject,
                                        .reader = referrer->reader,
                                        .oldest_first = true,
                                        .consistency = consistency};
    if (id_is_zero(&reference->message)) {
        read.after = referrer->after;
        read.sender = referrer->file.owner;
        read.limit = SEARCH_PAGE_MESSAGES;
    } else {
        read.after = call_id_beside(reference->message, -1);
        read.before = call_id_beside(reference->message, 1);
    }
    return (struct message){.type = MESSAGE_HISTORY_READ, .history_read = read};
}

void referrer_submit(struct columba_future *future, const struct referrer *referrer)
{
    const bool is_user = referrer->reference.kind == REFERRER_PROFILE;
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY, .message = request_of(referrer, future->consistency)};
    call_route(&future->first, is_user ? PARTITION_USER : PARTITION_CONVERSATION,
               &referrer->reference.subject);
    call_submit(future, &future->first);
}

static void on_answer(struct part *part, const struct message *answer)
{
    if (referrer_take(part->future->state, part, answer)) {
        future_done(part->future);
    }
}

struct columba_future *referrer_read(struct columba_client *client, struct referrer *referrer,
                                     const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, on_answer);
    if (call_is_begun(future)) {
        future->state = referrer;
        referrer_submit(future, referrer);
    }
    return call_end(future);
}
