#include "tools/import/alignment/chat_history.h"

#include <string.h>

#include "base/assert.h"

struct columba_id chat_id_before(uint64_t time_ms)
{
    enum { SENDER_AT = 12 };
    const uint64_t bits = ((uint64_t)CHAT_PLACES_MAX << CHAT_HASH_BITS) - 1;
    struct columba_id id = columba_message_id_make(time_ms > 0 ? time_ms - 1 : 0, bits, "-");
    memset(id.bytes + SENDER_AT, 0xff, sizeof(id.bytes) - SENDER_AT);
    return id;
}

struct chat_period chat_period_of(const struct chat_conversation *conversation, uint64_t margin_ms)
{
    COLUMBA_ASSERT(conversation->message_count > 0);
    const struct chat_message *last = &conversation->messages[conversation->message_count - 1];
    const uint64_t first_ms = columba_message_id_unix_ms(&conversation->messages[0].id);
    struct chat_period period = {.from_ms = conversation->from_ms,
                                 .until_ms = columba_message_id_unix_ms(&last->id) + margin_ms + 1};
    if (first_ms > period.from_ms + margin_ms) {
        period.from_ms = first_ms - margin_ms;
    }
    if (conversation->until_ms > 0 && conversation->until_ms < period.until_ms) {
        period.until_ms = conversation->until_ms;
    }
    return period;
}

struct columba_future *chat_answer_wait(struct tool *tool, struct columba_future *future,
                                        const char *conversation, bool *has_failed)
{
    if (future == NULL || columba_future_wait(future) != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        if (tool_wait(tool, future, "looking for %s", conversation)) {
            return future;
        }
        *has_failed = true;
    }
    columba_future_destroy(future);
    return NULL;
}

bool chat_existence_find(struct tool *tool, struct chat_conversation *conversation)
{
    const char *name = conversation->name;
    bool has_failed = false;
    if (conversation->message_count == 0 && !conversation->exists) {
        struct columba_future *future = chat_answer_wait(
            tool, columba_conversation_get(tool->client, name, NULL), name, &has_failed);
        conversation->exists = future != NULL;
        columba_future_destroy(future);
    }
    return !has_failed;
}

bool chat_history_visit(struct tool *tool, const char *conversation, struct chat_period period,
                        chat_history_visitor visit, void *user)
{
    struct columba_id after = chat_id_before(period.from_ms);
    const struct columba_id before = chat_id_before(period.until_ms);
    struct columba_history_read read = {.conversation = conversation,
                                        .after = period.from_ms > 0 ? &after : NULL,
                                        .before = period.until_ms > 0 ? &before : NULL,
                                        .limit = COLUMBA_PAGE_MAX_ROWS,
                                        .oldest_first = true};
    for (bool goes_on = true; goes_on;) {
        bool has_failed = false;
        struct columba_future *future = chat_answer_wait(
            tool, columba_history(tool->client, &read, NULL), conversation, &has_failed);
        if (future == NULL) {
            return !has_failed;
        }
        const struct columba_history_page *page = columba_future_history(future);
        for (size_t i = 0; goes_on && i < page->count; i++) {
            goes_on = visit(user, &page->messages[i]);
        }
        goes_on = goes_on && page->more;
        after = page->next;
        read.after = &after;
        columba_future_destroy(future);
    }
    return true;
}
