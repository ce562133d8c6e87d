#include "tools/import/alignment/chat_renames.h"

#include <xxhash.h>

#include "base/assert.h"
#include "tools/import/text_buffer.h"
#include "tools/import/whatsapp_marker.h"

/* Messages of one time that are searched for each stored one: keeps the work linear. */
#define SEARCHED_MAX 1000U

struct slice chat_telegram_id(const char *name)
{
    static const char *const kinds[] = {"user", "channel", "chat", "-", ""};
    const char *open = strrchr(name, '(');
    const char *id = open != NULL ? open + 1 : name;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        const size_t kind_bytes = strlen(kinds[i]);
        if (strncmp(id, kinds[i], kind_bytes) != 0) {
            continue;
        }
        const size_t size = kind_bytes + strspn(id + kind_bytes, "0123456789");
        if (size > kind_bytes && strcmp(id + size, open != NULL ? ")" : "") == 0) {
            return slice_of(id, size);
        }
    }
    return slice_of(name, 0);
}

static bool is_format(const struct chat_log *log, const char *format)
{
    return strcmp(log->format, format) == 0;
}

bool chat_source_id_matches(const struct chat_log *log, const struct chat_message *message,
                            const struct columba_message *stored)
{
    if (message->source_id == NULL || message->ts_ms != columba_message_id_unix_ms(&stored->id)) {
        return false;
    }
    if (is_format(log, "telegram")) {
        const struct slice user = chat_telegram_id(message->sender);
        if (user.size == 0 || !slice_equal(user, chat_telegram_id(stored->from))) {
            return false;
        }
    }
    return chat_hash(slice_of_text(message->source_id), stored->from) == chat_id_hash(&stored->id);
}

static bool has_sender(const struct chat_conversation *conversation, const char *name)
{
    for (size_t i = 0; i < conversation->member_count; i++) {
        if (strcmp(conversation->members[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

/* An erased sender's name is replaced, and no longer fits the id. */
static bool has_its_sender(const struct columba_message *stored)
{
    const struct columba_id id = columba_message_id_make(columba_message_id_unix_ms(&stored->id),
                                                         chat_id_bits(&stored->id), stored->from);
    return memcmp(&id, &stored->id, sizeof(id)) == 0;
}

struct chat_message *chat_renamed_find(const struct chat_log *log,
                                       const struct chat_conversation *conversation, size_t first,
                                       const struct columba_message *stored)
{
    const bool is_by_text = is_format(log, "whatsapp");
    const uint64_t ts_ms = columba_message_id_unix_ms(&stored->id);
    if (!is_by_text && !is_format(log, "telegram") && !is_format(log, "slack")) {
        return NULL;
    }
    if (is_by_text && (stored->is_deleted || stored->problem != COLUMBA_ERROR_OK)) {
        return NULL;
    }
    const uint64_t text_hash = is_by_text ? XXH3_64bits(stored->body, stored->body_bytes) : 0;
    for (size_t i = first; i < conversation->message_count && i - first < SEARCHED_MAX &&
                           conversation->messages[i].ts_ms == ts_ms;
         i++) {
        struct chat_message *message = &conversation->messages[i];
        if (message->is_present || message->is_renamed ||
            strcmp(message->sender, stored->from) == 0) {
            continue;
        }
        if (is_by_text ? chat_message_has_text(message, text_hash)
                       : chat_source_id_matches(log, message, stored)) {
            const bool is_other = is_by_text && has_sender(conversation, stored->from);
            return is_other || !has_its_sender(stored) ? NULL : message;
        }
    }
    return NULL;
}

void chat_message_rename(struct chat_message *message, const char *sender, uint32_t hash)
{
    COLUMBA_ASSERT(!message->is_present);
    message->sender = sender;
    message->hash = hash;
    message->is_renamed = true;
    chat_message_make_id(message);
}

/* Under whichever sender. The messages of the stored one's time start at `first`. */
static const struct chat_message *message_find(const struct chat_log *log,
                                               const struct chat_conversation *conversation,
                                               size_t first, const struct columba_message *stored)
{
    const uint64_t ts_ms = columba_message_id_unix_ms(&stored->id);
    const uint64_t text_hash = XXH3_64bits(stored->body, stored->body_bytes);
    for (size_t i = first; i < conversation->message_count && i - first < SEARCHED_MAX &&
                           conversation->messages[i].ts_ms <= ts_ms + log->drift_ms;
         i++) {
        const struct chat_message *message = &conversation->messages[i];
        if (chat_message_has_text(message, text_hash) &&
            (message->source_id == NULL || chat_source_id_matches(log, message, stored))) {
            return message;
        }
    }
    return NULL;
}

/* Notices and markers read alike in every chat. */
static bool is_distinctive(const struct chat_log *log, const struct columba_message *stored)
{
    if (stored->is_deleted || stored->problem != COLUMBA_ERROR_OK || stored->edit_number > 0) {
        return false;
    }
    return is_format(log, "slack")
               ? stored->type != COLUMBA_TYPE_SYSTEM
               : stored->type == COLUMBA_TYPE_TEXT && !whatsapp_may_be_medium(stored->body);
}

/* The export's texts between the page's first and last message. */
static size_t texts_within(const struct chat_conversation *conversation,
                           const struct columba_history_page *page)
{
    COLUMBA_ASSERT(page->count > 0);
    const uint64_t first_ms = columba_message_id_unix_ms(&page->messages[0].id);
    const uint64_t last_ms = columba_message_id_unix_ms(&page->messages[page->count - 1].id);
    size_t count = 0;
    for (size_t i = 0; i < conversation->message_count && conversation->messages[i].ts_ms < last_ms;
         i++) {
        const struct chat_message *message = &conversation->messages[i];
        count += message->ts_ms >= first_ms && message->type == COLUMBA_TYPE_TEXT &&
                 !message->may_be_medium;
    }
    return count;
}

struct shared_messages {
    size_t count;
    const char *last_sender;
    const struct chat_message *last_named; /* whose sender has the same name in both */
    bool has_two_senders;
    bool has_answer; /* two such senders have written different texts */
};

static void shared_add(struct shared_messages *shared, const struct chat_message *message,
                       const char *stored_sender)
{
    shared->count++;
    shared->has_two_senders |=
        shared->last_sender != NULL && strcmp(shared->last_sender, stored_sender) != 0;
    shared->last_sender = stored_sender;
    if (strcmp(message->sender, stored_sender) == 0) {
        const struct chat_message *last = shared->last_named;
        shared->has_answer |= last != NULL && strcmp(last->sender, message->sender) != 0 &&
                              strcmp(last->text, message->text) != 0;
        shared->last_named = message;
    }
}

enum chat_overlap chat_overlap_of(const struct chat_log *log,
                                  const struct chat_conversation *conversation,
                                  const struct columba_history_page *page)
{
    size_t compared = 0;
    struct shared_messages shared = {0};
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *stored = &page->messages[i];
        const uint64_t ts_ms = columba_message_id_unix_ms(&stored->id);
        const size_t first =
            chat_message_at(conversation, ts_ms > log->drift_ms ? ts_ms - log->drift_ms : 0);
        if (first == conversation->message_count || !is_distinctive(log, stored)) {
            continue;
        }
        compared++;
        const struct chat_message *message = message_find(log, conversation, first, stored);
        if (message != NULL) {
            shared_add(&shared, message, stored->from);
        }
    }
    if (2 * shared.count <= compared) { /* WhatsApp's minutes often coincide */
        return shared.count > 0 && is_format(log, "slack") ? OVERLAP_SOME : OVERLAP_NONE;
    }
    if (2 * shared.count <= texts_within(conversation, page)) {
        return OVERLAP_SOME;
    }
    const bool is_long = shared.has_two_senders && shared.count >= CHAT_DIALOGUE_MIN;
    return shared.has_answer || is_long ? OVERLAP_DIALOGUE : OVERLAP_MOST;
}

const char *chat_log_keep_name(struct chat_log *log, const char *name)
{
    json_t *kept = json_child(log->renames, "kept");
    if (json_object_get(kept, name) == NULL) {
        json_object_set_new_nocheck(kept, name, json_string_nocheck(name));
    }
    return json_string_value(json_object_get(kept, name));
}
