/*
 * How a message or a change of one leaves: in the clear, encrypted for devices, or not at all. It
 * is asked for each attempt, as a conversation may have become an encrypted one since the last.
 *
 * Nothing that the user has written leaves in the clear where the conversation is encrypted. And
 * nothing is sealed but what the user has written: of a message that has left in the clear the file
 * has what the nodes say, its medium too, which an edit takes along.
 */
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "client/store/row.h"

/* Not one that came encrypted, and could not be read. */
static bool came_plain(struct columba_store *store, const struct post *post)
{
    struct message_history_row row;
    return !post_row(store, post, &store->scratch, &row) || row_is_opened(&row);
}

enum way way_of(struct columba_store *store, const struct post *post, const struct change *change)
{
    if (post->is_sealed && store->secure != NULL) {
        return WAY_SEALED;
    }
    const bool has_text = change == NULL || change->value.size > 0;
    if (store->secure == NULL && has_text && encryption_is_required(store, &post->conversation)) {
        return WAY_NONE;
    }
    if (!conversation_encrypts(store, &post->conversation)) {
        return post->is_sealed ? WAY_NONE : WAY_PLAIN;
    }
    if (post_is_waiting(&post->id)) {
        return WAY_SEALED;
    }
    /* The nodes may have the message under its id: a sealed one would pass for that. */
    if (change == NULL || change->kind == CHANGE_EDIT) {
        return WAY_NONE;
    }
    if (!came_plain(store, post)) {
        return WAY_SEALED;
    }
    return change->value.size > 0 ? WAY_NONE : WAY_PLAIN;
}

const char *way_refusal(const struct change *change)
{
    return change == NULL ? "this conversation became encrypted while the message was in flight as "
                            "plaintext: if it does not appear, send it again"
                          : "this conversation is encrypted, and a change to that message would "
                            "not be: send a new message";
}
