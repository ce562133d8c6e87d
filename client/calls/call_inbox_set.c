#include <string.h>

#include "client/runtime/library.h"
#include "proto/change.h"

/* A mark: the text, sealed if there is a key; empty for none. False: no memory. */
static bool draft_make(struct columba_future *future, const char *text,
                       struct message_inbox_set *set)
{
    const struct slice draft = slice_of_text(text);
    const struct seal_key *key = future->client->key;
    if (draft.size == 0) {
        return true;
    }
    uint8_t *bytes = call_allocate(future, 1 + draft.size + SEAL_OVERHEAD_BYTES, 1);
    if (bytes == NULL) {
        return false;
    }
    if (key == NULL) {
        bytes[0] = 0;
        memcpy(bytes + 1, draft.data, draft.size);
        set->draft = slice_of(bytes, 1 + draft.size);
        return true;
    }
    const struct content none = {.type = 0};
    const struct seal_place place = {&set->conversation, &set->user, &none, SEAL_USE_DRAFT};
    bytes[0] = MARK_SEALED;
    seal_body(key, &place, draft, bytes + 1);
    set->draft = slice_of(bytes, 1 + draft.size + SEAL_OVERHEAD_BYTES);
    return true;
}

static bool choice_is_valid(struct columba_future *future,
                            const struct columba_inbox_choice *choice)
{
    if (choice->set == 0 || choice->set > INBOX_CHOICES_ALL) {
        future_refuse(future, ERR_INVALID, "no setting was given, or an unknown one");
        return false;
    }
    if (choice->draft != NULL && strnlen(choice->draft, DRAFT_MAX_BYTES + 1) > DRAFT_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "a draft has at most %u bytes", DRAFT_MAX_BYTES);
        return false;
    }
    return true;
}

static void choice_submit(struct columba_future *future, const struct columba_inbox_choice *choice)
{
    struct slice user;
    struct id conversation;
    if (!call_name(future, "user", choice->user, &user) ||
        !call_conversation(future, choice->conversation, &conversation) ||
        !choice_is_valid(future, choice)) {
        return;
    }
    struct message_inbox_set set = {.user = id_of_name(ID_USER, user),
                                    .conversation = conversation,
                                    .choices = choice->set,
                                    .muted_until_ms = choice->muted_until_ms,
                                    .is_archived = choice->is_archived,
                                    .is_pinned = choice->is_pinned,
                                    .is_marked_unread = choice->is_marked_unread,
                                    .consistency = future->consistency};
    const bool has_draft = (choice->set & COLUMBA_INBOX_SET_DRAFT) != 0 && choice->draft != NULL;
    if (!draft_make(future, has_draft ? choice->draft : "", &set) ||
        (set.draft.size > 0 && !call_may_be_plain(future, user, &conversation))) {
        return;
    }
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_INBOX_SET, .inbox_set = set};
    call_route(part, PARTITION_USER, &set.user);
    call_submit(future, part);
}

struct columba_future *columba_inbox_set(struct columba_client *client,
                                         const struct columba_inbox_choice *choice,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct columba_inbox_choice own;
    if (!call_is_begun(future)) {
        return future;
    }
    if (call_arguments(future, choice, &own, sizeof(own))) {
        choice_submit(future, &own);
    }
    return call_end(future);
}
