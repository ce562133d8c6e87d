/*
 * Messages sort by id, so a new id must exceed those that its sender knows of. The clock sees to
 * that, except for ids of the current millisecond and from faster clocks. Those are remembered for
 * each conversation, so that one fast sender does not move the ids of all others.
 */
#include "base/assert.h"
#include "client/core/internal.h"
#include "proto/happening.h"

/* Two devices of one user may answer the same message, so the step above it is random. A thousand
 * steps fit into a millisecond. */
#define STEP_MAX (UINT64_C(1) << 32)

static void message_note(struct client *client, const struct id *conversation,
                         const struct id *message)
{
    const uint64_t now_ms = nodes_clock_unix_ms(&client->clock, client->now_ms);
    /* The median of the nodes' clocks may step back by as much as they differ. */
    const uint64_t from_ms = now_ms > CLOCK_AHEAD_MAX_MS ? now_ms - CLOCK_AHEAD_MAX_MS : 0;
    leads_note(&client->leads, leads_key(conversation), message, from_ms, now_ms + LEAD_MAX_MS);
}

void seen_note(struct client *client, const struct message *request, const struct message *answer)
{
    if (request->type == MESSAGE_SEND) {
        message_note(client, &request->send.conversation, &request->send.message);
    } else if (answer->type == MESSAGE_HISTORY) {
        for (uint32_t i = 0; i < answer->history.row_count; i++) {
            message_note(client, &request->history_read.conversation,
                         &answer->history.rows[i].message);
        }
    } else if (answer->type == MESSAGE_INBOX) {
        for (uint32_t i = 0; i < answer->inbox.row_count; i++) {
            message_note(client, &answer->inbox.rows[i].conversation, &answer->inbox.rows[i].last);
        }
    } else if (answer->type == MESSAGE_SYNC_EVENTS) {
        for (uint32_t i = 0; i < answer->sync_events.event_count; i++) {
            const struct message_sync_event *event = &answer->sync_events.events[i];
            if (event->kind == HAPPENED_MESSAGE) {
                message_note(client, &event->conversation, &event->message);
            }
        }
    }
}

struct id seen_pass(struct client *client, const struct id *conversation, const struct id *reply_to,
                    const struct id *fresh, const struct id *sender)
{
    COLUMBA_ASSERT(message_id_is_valid(fresh));
    const uint64_t latest_ms = message_id_unix_ms(fresh) + CLOCK_AHEAD_MAX_MS;
    const struct id causes[] = {leads_find(&client->leads, leads_key(conversation)), *reply_to};
    struct id id = *fresh;
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        /* The nodes would reject an id that is further ahead. */
        if (id_compare(&causes[i], &id) >= 0 && message_id_is_valid(&causes[i]) &&
            message_id_unix_ms(&causes[i]) < latest_ms) {
            id = message_id_after(&causes[i], 1 + client_random(client) % STEP_MAX, sender);
        }
    }
    message_note(client, conversation, &id);
    return id;
}
