#include "tools/import/table/chat_state.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "base/assert.h"
#include "tools/import/table/inbox_table.h"

/* An application may read its clock once for each table, or round one of the times to seconds. */
#define INBOX_TIME_SLACK_MS 2000U

struct chat_timeline_entry {
    struct columba_id id;
    uint64_t sender; /* a hash, because the parts of a log number their senders differently */
    uint8_t status;
};

static uint64_t user_hash(const char *name)
{
    return XXH3_64bits(name, strlen(name));
}

static bool is_pending(uint8_t status)
{
    return status == COLUMBA_RECEIPT_SENT || status == COLUMBA_RECEIPT_DELIVERED;
}

bool chat_timeline_add(struct chat_timeline *timeline, const struct chat_conversation *part)
{
    if (part->from_ms == 0) {
        timeline->count = 0;
        timeline->read_count = 0;
    }
    const size_t needed = timeline->count + part->message_count;
    if (needed > timeline->capacity) {
        const size_t capacity = needed + needed / 2;
        void *grown = reallocarray(timeline->entries, capacity, sizeof(*timeline->entries));
        if (grown == NULL) {
            return false;
        }
        timeline->entries = grown;
        timeline->capacity = capacity;
    }
    for (size_t i = 0; i < part->message_count; i++) {
        const struct chat_message *message = &part->messages[i];
        if (timeline->read_count == timeline->count && !is_pending(message->status)) {
            timeline->read_count++;
        }
        timeline->entries[timeline->count] = (struct chat_timeline_entry){
            .id = message->id, .sender = user_hash(message->sender), .status = message->status};
        timeline->count++;
    }
    COLUMBA_ASSERT(timeline->read_count <= timeline->count);
    return true;
}

void chat_timeline_clear(struct chat_timeline *timeline)
{
    free(timeline->entries);
    *timeline = (struct chat_timeline){0};
}

static void count_apply(const struct chat_timeline *timeline, struct inbox_row row,
                        struct chat_state *state)
{
    size_t at = timeline->count;
    while (at > 0 && row.last_ms > 0 &&
           columba_message_id_unix_ms(&timeline->entries[at - 1].id) >
               row.last_ms + INBOX_TIME_SLACK_MS) {
        at--;
    }
    state->counted_end = at;
    for (uint64_t left = row.unread; left > 0 && at > 0; at--) {
        left -= timeline->entries[at - 1].sender != state->user;
    }
    state->counted_from = at;
    state->has_count = true;
}

static bool is_unread(const struct chat_timeline *timeline, const struct chat_state *state,
                      size_t at)
{
    const struct chat_timeline_entry *entry = &timeline->entries[at];
    if (entry->sender == state->user) {
        return false;
    }
    if (at < state->counted_end) {
        return at >= state->counted_from;
    }
    return state->has_count ? entry->status != COLUMBA_RECEIPT_READ : is_pending(entry->status);
}

static struct columba_id id_before(const struct chat_timeline *timeline, size_t at)
{
    COLUMBA_ASSERT(at <= timeline->count);
    return at > 0 ? timeline->entries[at - 1].id : (struct columba_id){{0}};
}

bool chat_state_find(const struct chat_timeline *timeline, const struct chat_log *log,
                     const char *conversation, const char *user, struct chat_state *out_state)
{
    struct chat_state state = {.user = user_hash(user)};
    struct inbox_row row;
    if (log->inbox != NULL && inbox_table_find(log->inbox, conversation, user, &row)) {
        count_apply(timeline, row, &state);
    }
    if (log->inbox != NULL && log->inbox->problem != NULL) {
        return false;
    }
    size_t at = state.has_count ? state.counted_from : timeline->read_count;
    while (at < timeline->count && !is_unread(timeline, &state, at)) {
        at++;
    }
    state.first_unread = at;
    state.has_unread = at < timeline->count;
    state.read_up_to = id_before(timeline, at);
    while (at < timeline->count && (!is_unread(timeline, &state, at) ||
                                    timeline->entries[at].status >= COLUMBA_RECEIPT_DELIVERED)) {
        at++;
    }
    state.delivered_up_to = id_before(timeline, at);
    *out_state = state;
    return true;
}

void chat_state_unread(const struct chat_timeline *timeline, const struct chat_state *state,
                       struct chat_unread *out_unread)
{
    COLUMBA_ASSERT(state->first_unread <= timeline->count);
    size_t free_count = UNREAD_IDS_MAX;
    out_unread->uncounted_up_to = (struct columba_id){{0}};
    out_unread->skips_read = false;
    for (size_t end = timeline->count; end > state->first_unread; end--) {
        const struct chat_timeline_entry *entry = &timeline->entries[end - 1];
        if (!is_unread(timeline, state, end - 1)) {
            out_unread->skips_read |= entry->sender != state->user;
        } else if (free_count > 0) {
            free_count--;
            out_unread->space[free_count] = entry->id;
        } else {
            out_unread->uncounted_up_to = entry->id;
            break;
        }
    }
    out_unread->ids = out_unread->space + free_count;
    out_unread->count = UNREAD_IDS_MAX - free_count;
}
