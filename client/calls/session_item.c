#include "client/calls/session_item.h"

bool session_row_keep(struct columba_future *future, const struct message_history_row *row,
                      struct message_history_row *out)
{
    struct slice *const parts[] = {&out->content, &out->edited, &out->deleted_sender, &out->marks,
                                   &out->totals};
    *out = *row;
    for (size_t i = 0; !future->is_done && i < sizeof(parts) / sizeof(parts[0]); i++) {
        parts[i]->data = call_copy(future, *parts[i]);
    }
    return !future->is_done;
}

bool session_item_row_set(struct columba_future *future, struct session_item *item,
                          const struct message_history_row *row)
{
    struct message_history_row *kept = call_allocate(future, 1, sizeof(*kept));
    item->row = kept;
    return kept != NULL && session_row_keep(future, row, kept);
}
