#include "client/calls/details.h"
#include "client/calls/session_item.h"
#include "proto/act.h"
#include "proto/happening.h"

bool session_row_keep(struct columba_future *future, const struct message_history_row *row,
                      struct message_history_row *out)
{
    struct slice *const parts[] = {&out->content, &out->edited, &out->deleted_sender, &out->marks,
                                   &out->totals,  &out->proof,  &out->edit_proof};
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

_Static_assert(COLUMBA_MEMBERSHIP_RENAMES == ACT_RENAMES &&
                   COLUMBA_MEMBERSHIP_ENCRYPTS == ACT_ENCRYPTS &&
                   COLUMBA_MEMBERSHIP_ERASES == ACT_ERASES,
               "the nodes' values");

const struct columba_membership *session_membership_make(struct columba_future *future,
                                                         const struct message_sync_event *event)
{
    if (happening_about(event->kind) != ABOUT_RECORD ||
        event->act_kind < COLUMBA_MEMBERSHIP_ADDED ||
        event->act_kind > COLUMBA_MEMBERSHIP_SETTINGS) {
        return NULL;
    }
    struct columba_membership *made = call_allocate(future, 1, sizeof(*made));
    if (made != NULL) {
        *made = (struct columba_membership){.kind = (enum columba_membership_kind)event->act_kind,
                                            .version = act_version_of_id(&event->message),
                                            .flags = event->act_flags,
                                            .total = event->user_total};
        made->users = call_names_get(future, event->user_names, &made->user_count);
    }
    return made;
}
