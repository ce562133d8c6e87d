#include "node/core/machine/peer_status.h"

enum columba_error peer_refusal(const struct message *message, enum columba_error otherwise)
{
    bool is_refusal = message->type == MESSAGE_STATUS && message->status.error != COLUMBA_OK;
    return is_refusal ? message->status.error : otherwise;
}

struct message_written peer_written(const struct message *message)
{
    if (message->type == MESSAGE_WRITTEN) {
        return message->written;
    }
    /* It may have stored what it was given all the same. */
    return (struct message_written){.error = peer_refusal(message, ERR_OUTCOME_UNKNOWN)};
}

void status_explain_excluded(struct message_status *status, uint16_t usable)
{
    status->received = (uint32_t)__builtin_popcount(usable);
    status->text = slice_of_text("not enough replicas can serve this request: one that is up but "
                                 "rebuilding or failing does not count as alive");
}
