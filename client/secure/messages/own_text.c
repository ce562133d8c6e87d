/*
 * What a device has sent and no session has brought back to it: the nodes tell a device what comes
 * from its first session on, and it may have sent before. Its file still has these texts.
 */
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "proto/content.h"

/* The content that was sealed as `sealed`, in the arena. Empty: the file has none. */
static struct slice text_find(struct device *device, const struct id *conversation,
                              const struct id *message, uint8_t kind, struct slice sealed,
                              struct arena *arena, uint32_t *out_retention_s)
{
    struct content content;
    struct slice text = slice_of(NULL, 0);
    if (content_decode(sealed, &content) == COLUMBA_OK && content.type == COLUMBA_TYPE_SECURE &&
        slice_equal(content.sender, slice_of_text(device->user))) {
        text = file_own_text(device, conversation, message, kind, content.body, arena,
                             out_retention_s);
    }
    /* The nodes may show one of our reactions in its place. */
    return content_decode(text, &content) == COLUMBA_OK ? text : slice_of(NULL, 0);
}

bool secure_own_row(struct columba_secure *secure, const struct id *conversation,
                    const struct message_history_row *row, struct arena *arena,
                    struct message_history_row *out_row)
{
    if (row->is_deleted) {
        return false; /* a text that the nodes put beside a deletion is no signature of it */
    }
    *out_row = *row;
    out_row->marks = slice_of(NULL, 0);
    out_row->totals = slice_of(NULL, 0);
    out_row->content = text_find(secure->device, conversation, &row->message, TEXT_MESSAGE,
                                 row->content, arena, &out_row->lifetime_s);
    struct content sealed;
    if (out_row->content.size > 0 && content_decode(row->content, &sealed) == COLUMBA_OK) {
        out_row->proof =
            file_own_proof(secure->device, conversation, &row->message, sealed.body, arena);
    }
    out_row->edited =
        text_find(secure->device, conversation, &row->message, TEXT_EDIT, row->edited, arena, NULL);
    if (out_row->edited.size > 0 && content_decode(row->edited, &sealed) == COLUMBA_OK) {
        out_row->edit_proof =
            file_own_proof(secure->device, conversation, &row->message, sealed.body, arena);
    }
    return out_row->content.size > 0 && (row->edited.size == 0 || out_row->edited.size > 0);
}
