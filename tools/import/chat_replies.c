/*
 * Turns replies that name their parent by its id in the source system into replies by Columba's id.
 */
#include <stdlib.h>

#include "tools/import/chat_draft.h"
#include "tools/import/disk_table.h"

struct parent {
    const char *source_id;
    struct columba_id id;
};

static int parent_compare(const void *left, const void *right)
{
    return strcmp(((const struct parent *)left)->source_id,
                  ((const struct parent *)right)->source_id);
}

static size_t parents_sort(const struct chat_conversation *conversation, struct parent *parents)
{
    size_t count = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        if (message->source_id) {
            parents[count++] = (struct parent){message->source_id, message->id};
        }
    }
    qsort(parents, count, sizeof(*parents), parent_compare);
    return count;
}

static void conversation_link(struct chat_log *log, struct chat_conversation *conversation,
                              struct parent *parents)
{
    size_t count = parents_sort(conversation, parents);
    for (size_t i = 0; i < conversation->message_count; i++) {
        struct chat_message *message = &conversation->messages[i];
        struct parent wanted = {.source_id = message->source_reply_to};
        if (!wanted.source_id) {
            continue;
        }
        const struct parent *found =
            bsearch(&wanted, parents, count, sizeof(wanted), parent_compare);
        if (!found && log->earlier_ids &&
            disk_table_find(log->earlier_ids, slice_of_text(wanted.source_id))) {
            memcpy(&wanted.id, log->earlier_ids->value.data, sizeof(wanted.id));
            found = &wanted;
        }
        /* A later parent could be in a later part, and results must not depend on the parts. */
        message->lacks_parent = !found || columba_message_id_unix_ms(&found->id) >
                                              columba_message_id_unix_ms(&message->id);
        if (!message->lacks_parent) {
            ((struct columba_envelope *)message->envelope)->reply_to = found->id;
        }
    }
}

bool chat_log_link_replies(struct chat_log *log)
{
    if (!log->has_replies) {
        return true;
    }
    struct parent *parents = calloc(log->message_count + 1, sizeof(*parents));
    if (!parents) {
        return false;
    }
    for (size_t i = 0; i < log->conversation_count; i++) {
        conversation_link(log, &log->conversations[i], parents);
    }
    free(parents);
    return true;
}

bool chat_replies_prepare(struct chat_reading *reading)
{
    const struct chat_log *log = reading->log;
    if (!chat_log_link_replies(reading->log)) {
        return chat_reading_fail(reading, "out of memory");
    }
    for (size_t c = 0; log->has_replies && c < log->conversation_count; c++) {
        for (size_t i = 0; i < log->conversations[c].message_count; i++) {
            const struct chat_message *message = &log->conversations[c].messages[i];
            if (message->lacks_parent) {
                chat_reading_leave_out(reading, message->line,
                                       "a reply's link to a message outside the file");
            }
        }
    }
    return true;
}
