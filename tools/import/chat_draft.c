#include "tools/import/chat_draft.h"

#include <stdlib.h>

#include "base/memory.h"

/* Copies into the log's arena, and remembers a failure. */
struct copier {
    struct arena *arena;
    bool has_failed;
};

/* With a NUL after the bytes. */
static void *copy_bytes(struct copier *copier, const void *bytes, size_t size)
{
    char *copy = arena_allocate(copier->arena, size + 1);
    if (!copy) {
        copier->has_failed = true;
        return NULL;
    }
    copy[size] = '\0';
    return size > 0 ? memcpy(copy, bytes, size) : copy;
}

static const char *copy_text(struct copier *copier, const char *text)
{
    return text ? copy_bytes(copier, text, strlen(text)) : NULL;
}

static const struct columba_envelope *copy_envelope(struct copier *copier,
                                                    struct columba_envelope envelope)
{
    const size_t bytes = envelope.mention_count * sizeof(envelope.mentions[0]);
    envelope.mentions = bytes > 0 ? copy_bytes(copier, envelope.mentions, bytes) : NULL;
    if (envelope.media_hash) {
        envelope.media_hash = copy_bytes(copier, envelope.media_hash, COLUMBA_MEDIA_HASH_BYTES);
    }
    return copy_bytes(copier, &envelope, sizeof(envelope));
}

/* Makes space for one more item. If that fails, the array stays full. */
static void *grow(void *items, size_t count, size_t *capacity, size_t item_bytes)
{
    size_t more = *capacity ? *capacity * 2 : 256;
    void *grown = count < *capacity ? NULL : reallocarray(items, more, item_bytes);
    *capacity = grown ? more : *capacity;
    return grown ? grown : items;
}

bool chat_draft_add(struct chat_reading *reading, const char *conversation,
                    const struct chat_message *message)
{
    struct chat_log *log = reading->log;
    struct copier copier = {.arena = &log->arena};
    struct chat_draft draft = {.message = *message};
    struct chat_message *copy = &draft.message;
    copy->text = copy_bytes(&copier, message->text, message->text_bytes);
    copy->media_url = copy_text(&copier, message->media_url);
    copy->source_id = copy_text(&copier, message->source_id);
    copy->source_reply_to = copy_text(&copier, message->source_reply_to);
    copy->source_type = copy_text(&copier, message->source_type);
    copy->envelope = message->envelope ? copy_envelope(&copier, *message->envelope) : NULL;
    reading->drafts =
        grow(reading->drafts, reading->draft_count, &reading->draft_capacity, sizeof(draft));
    if (copier.has_failed || reading->draft_count == reading->draft_capacity ||
        !name_index_add(&log->names, conversation, &draft.conversation) ||
        !name_index_add(&log->senders, message->sender, &copy->sender_number)) {
        return chat_reading_fail(reading, "out of memory");
    }
    copy->sender = log->senders.names[copy->sender_number];
    reading->drafts[reading->draft_count++] = draft;
    return true;
}

bool chat_draft_add_member(struct chat_reading *reading, const char *conversation, const char *user,
                           struct chat_draft_member member)
{
    reading->members =
        grow(reading->members, reading->member_count, &reading->member_capacity, sizeof(member));
    if (reading->member_count == reading->member_capacity ||
        !name_index_add(&reading->log->names, conversation, &member.conversation) ||
        !name_index_add(&reading->log->senders, user, &member.member)) {
        return chat_reading_fail(reading, "out of memory");
    }
    reading->members[reading->member_count++] = member;
    return true;
}

static bool has_only_time(const struct chat_draft_created *created)
{
    return created->created_at_ms > 0 && !created->members_are_all && !created->settings.kind &&
           !created->settings.history && !created->settings.title;
}

bool chat_draft_add_created(struct chat_reading *reading, const char *conversation,
                            struct chat_draft_created created)
{
    struct copier copier = {.arena = &reading->log->arena};
    created.settings.title = copy_text(&copier, created.settings.title);
    created.settings.source = copy_text(&copier, created.settings.source);
    reading->created =
        grow(reading->created, reading->created_count, &reading->created_capacity, sizeof(created));
    if (copier.has_failed || reading->created_count == reading->created_capacity ||
        !name_index_add(&reading->log->names, conversation, &created.conversation)) {
        return chat_reading_fail(reading, "out of memory");
    }
    /* A file can have "created_at_ms" on every line of a conversation. */
    struct chat_draft_created *next = &reading->created[reading->created_count];
    if (reading->created_count > 0 && next[-1].conversation == created.conversation &&
        has_only_time(&created)) {
        next[-1].created_at_ms = created.created_at_ms;
    } else {
        reading->created[reading->created_count++] = created;
    }
    return true;
}

size_t chat_drafts_bytes(const struct chat_reading *reading)
{
    size_t count = reading->draft_count + reading->member_count + reading->created_count;
    return reading->log->arena.used_bytes + count * CHAT_DRAFT_BYTES +
           reading->log->names.count * sizeof(struct chat_conversation);
}

void chat_drafts_reset(struct chat_reading *reading)
{
    struct chat_log *log = reading->log;
    name_index_clear(&log->names);
    name_index_clear(&log->senders);
    arena_clear(&log->arena);
    free(log->conversations);
    free(log->messages);
    free(log->members);
    log->conversations = NULL;
    log->messages = NULL;
    log->members = NULL;
    log->conversation_count = log->message_count = 0;
    reading->draft_count = reading->member_count = reading->created_count = 0;
    arena_init(&log->arena, memory_system(), SIZE_MAX);
    name_index_init(&log->names, &log->arena);
    name_index_init(&log->senders, &log->arena);
}

void chat_drafts_clear(struct chat_reading *reading)
{
    free(reading->drafts);
    free(reading->members);
    free(reading->created);
}
