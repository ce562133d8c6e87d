#include "tools/import/chat_alignment.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "tools/import/chat_columns.h"
#include "tools/import/chat_places.h"
#include "tools/common/progress.h"

#define BITS_ALL ((UINT64_C(1) << 42) - 1)

struct alignment {
    struct tool *tool;
    struct flight *flight;
    struct arena *arena; /* the log's */
    uint64_t done;
    size_t displaced;
    bool has_bar; /* a log in parts has one bar for everything */
    bool has_failed;
};

/* Through one conversation, stamp by stamp. */
struct walk {
    struct alignment *alignment;
    struct chat_conversation *conversation;
    size_t next;                /* the first message of the stamp that it is at */
    struct chat_stored *stored; /* at that time, as far as it was read */
    size_t stored_count;
    size_t stored_capacity;
};

static bool out_of_memory(struct alignment *alignment)
{
    if (!alignment->has_failed) {
        tool_say(alignment->tool, "out of memory");
    }
    alignment->has_failed = true;
    return false;
}

/* An export's ts_ms is the sender's word, and may be another one. */
static uint64_t time_at(const struct walk *walk, size_t at)
{
    return at < walk->conversation->message_count
               ? columba_message_id_unix_ms(&walk->conversation->messages[at].id)
               : UINT64_MAX;
}

static int stored_compare(const void *id, const void *stored)
{
    return memcmp(id, &((const struct chat_stored *)stored)->id, sizeof(struct columba_id));
}

/* A message that has just taken a stored one's id is normally sent again, and the nodes compare the
 * two. They would find a difference in the URL of an upload, or in mentions that 0.3.0 left out. */
static void presence_note(const struct chat_stamp *stamp, struct chat_message *message)
{
    const struct chat_stored *stored =
        bsearch(&message->id, stamp->stored, stamp->stored_count, sizeof(*stored), stored_compare);
    if (!stored || message->is_present) {
        return;
    }
    message->is_present = true;
    message->is_stored |= (message->may_be_uploaded || message->may_lack_mentions) &&
                          stored->has_text && !stored->has_other_key &&
                          stored->text_hash == XXH3_64bits(message->text, message->text_bytes);
}

/* All that is stored at its time is known. */
static bool stamp_pass(struct walk *walk)
{
    size_t end = walk->next + 1;
    size_t displaced = 0;
    while (time_at(walk, end) == time_at(walk, walk->next)) {
        end++;
    }
    const struct chat_stamp stamp = {.messages = &walk->conversation->messages[walk->next],
                                     .count = end - walk->next,
                                     .stored = walk->stored,
                                     .stored_count = walk->stored_count,
                                     .ends_file = walk->next > 0 &&
                                                  end == walk->conversation->message_count};
    if (stamp.stored_count > 0 && !chat_places_find(&stamp, &displaced)) {
        return out_of_memory(walk->alignment);
    }
    for (size_t i = 0; stamp.stored_count > 0 && i < stamp.count; i++) {
        presence_note(&stamp, &stamp.messages[i]);
    }
    walk->alignment->displaced += displaced;
    walk->stored_count = 0;
    walk->next = end;
    return true;
}

static bool stored_keep(struct walk *walk, const struct columba_message *message)
{
    if (walk->stored_count == walk->stored_capacity) {
        size_t capacity = walk->stored_capacity * 2 + 16;
        struct chat_stored *grown = reallocarray(walk->stored, capacity, sizeof(*grown));
        if (!grown) {
            return out_of_memory(walk->alignment);
        }
        walk->stored = grown;
        walk->stored_capacity = capacity;
    }
    struct chat_stored stored = chat_stored_of(message);
    stored.has_other_key = message->problem != COLUMBA_ERROR_OK ||
                           message->is_encrypted != (walk->alignment->tool->key_file != NULL);
    walk->stored[walk->stored_count++] = stored;
    return true;
}

static bool stamps_pass_before(struct walk *walk, uint64_t ts_ms)
{
    bool is_good = true;
    while (is_good && time_at(walk, walk->next) < ts_ms) {
        is_good = stamp_pass(walk);
    }
    return is_good;
}

static int message_order(const void *id, const void *message)
{
    return memcmp(id, &((const struct chat_message *)message)->id, sizeof(struct columba_id));
}

/* The import that uploaded the file may have stopped before it tied the file to its message. */
static void upload_adopt(struct alignment *alignment, struct chat_message *message, const char *url)
{
    char *kept = arena_allocate(alignment->arena, strlen(url) + 1);
    if (!kept) {
        out_of_memory(alignment);
        return;
    }
    message->media_url = memcpy(kept, url, strlen(url) + 1);
    message->is_uploaded = true;
}

/* An export has the newest edit. Nodes would compare it with what was sent first, and cannot do
 * better: edits are sealed each for itself. And what a device has encrypted need not be under the
 * key that the import would put around it. */
static void sameness_note(const struct walk *walk, const struct columba_message *stored)
{
    const struct chat_conversation *conversation = walk->conversation;
    struct chat_message *message =
        bsearch(&stored->id, &conversation->messages[walk->next],
                conversation->message_count - walk->next, sizeof(*message), message_order);
    if (!message) {
        return;
    }
    walk->conversation->has_stored_message = true;
    message->is_present = true;
    message->has_stored_columns = stored->is_deleted || chat_columns_match(message, stored);
    struct chat_message expected = *message;
    expected.lacks_parent = message->source_reply_to != NULL; /* the link depends on the file */
    /* Nodes report a message that is stored without the key's encryption. */
    message->is_stored = chat_message_difference(&expected, stored) == NULL &&
                         (stored->edit_number > 0 || stored->type == COLUMBA_TYPE_SECURE ||
                          stored->is_encrypted == (walk->alignment->tool->key_file != NULL));
    if (!message->is_stored || message->file == 0 || stored->edit_number > 0) {
        return;
    }
    message->lacks_upload = !chat_url_is_of_upload(stored->media_url);
    if (!message->lacks_upload) {
        upload_adopt(walk->alignment, message, stored->media_url);
    }
}

static bool page_take(struct walk *walk, const struct columba_history_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        uint64_t ts_ms = columba_message_id_unix_ms(&message->id);
        if (!stamps_pass_before(walk, ts_ms) ||
            (time_at(walk, walk->next) == ts_ms && !stored_keep(walk, message))) {
            return false;
        }
        sameness_note(walk, message);
    }
    return stamps_pass_before(walk,
                              page->more ? columba_message_id_unix_ms(&page->next) : UINT64_MAX);
}

static void walk_end(struct walk *walk)
{
    if (walk->alignment->has_bar) {
        progress_set(++walk->alignment->done);
    }
    free(walk->stored);
    free(walk);
}

static void page_landed(struct flight *flight, struct columba_future *future, void *job);

/* From the stamp that it is at to the file's last; `read_to`: NULL, or how far it has read. */
static void page_ask(struct walk *walk, const struct columba_id *read_to)
{
    struct flight *flight = walk->alignment->flight;
    uint64_t ts_ms = time_at(walk, walk->next);
    struct columba_id after = columba_message_id_make(ts_ms > 0 ? ts_ms - 1 : 0, BITS_ALL, "-");
    struct columba_id before =
        columba_message_id_make(time_at(walk, walk->conversation->message_count - 1) + 1, 0, "-");
    struct columba_history_read read = {.conversation = walk->conversation->name,
                                        .after = ts_ms > 0 ? &after : NULL,
                                        .before = &before,
                                        .limit = COLUMBA_PAGE_MAX_ROWS,
                                        .oldest_first = true};
    if (read_to && (!read.after || memcmp(read_to, read.after, sizeof(*read_to)) > 0)) {
        read.after = read_to;
    }
    if (!flight_submit(flight, columba_history(flight->client, &read, NULL), 0, page_landed,
                       walk)) {
        out_of_memory(walk->alignment);
        walk_end(walk);
    }
}

static void page_landed(struct flight *flight, struct columba_future *future, void *job)
{
    struct walk *walk = job;
    struct alignment *alignment = walk->alignment;
    enum columba_error_code code = columba_future_code(future);
    (void)flight;
    if (code == COLUMBA_ERROR_OK) {
        const struct columba_history_page *page = columba_future_history(future);
        walk->conversation->exists = true;
        if (page_take(walk, page) && walk->next < walk->conversation->message_count) {
            page_ask(walk, &page->next);
            return;
        }
    } else if (code != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        if (!alignment->has_failed) {
            tool_say_error(alignment->tool, "checking for messages that are already stored",
                           columba_future_error(future));
        }
        alignment->has_failed = true;
    }
    walk_end(walk);
}

/* 0.1.0 names Slack's direct conversations "ann, ben", in the export's order. Where that one
 * exists, the history continues there. False: failed (said). */
static bool legacy_name_adopt(struct chat_log *log, struct tool *tool,
                              struct chat_conversation *conversation)
{
    const char *other = NULL;
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        other = member->has_left || member->name == conversation->owner ? other : member->name;
    }
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    int size = other ? snprintf(name, sizeof(name), "%s, %s", conversation->owner, other) : 0;
    if (size <= 0 || (size_t)size >= sizeof(name)) {
        return true;
    }
    struct columba_future *future = columba_conversation_get(tool->client, name, NULL);
    bool is_absent = future && columba_future_wait(future) == COLUMBA_ERROR_UNKNOWN_CONVERSATION;
    bool exists = !is_absent && tool_wait(tool, future, "looking for %s", name);
    columba_future_destroy(future);
    if (!exists) {
        return is_absent;
    }
    char *kept = arena_allocate(&log->arena, (size_t)size + 1);
    if (!kept) {
        tool_say(tool, "out of memory");
        return false;
    }
    conversation->name = memcpy(kept, name, (size_t)size + 1);
    return true;
}

static bool legacy_names_adopt(struct chat_log *log, struct tool *tool)
{
    for (size_t i = 0; i < log->conversation_count; i++) {
        struct chat_conversation *conversation = &log->conversations[i];
        bool is_slack_direct = conversation->members_are_all && conversation->owner &&
                               strcmp(log->format, "slack") == 0 &&
                               strncmp(conversation->name, "direct:", strlen("direct:")) == 0;
        if (is_slack_direct && !legacy_name_adopt(log, tool, conversation)) {
            return false;
        }
    }
    return true;
}

bool chat_align(struct chat_log *log, struct tool *tool, struct flight *flight)
{
    struct alignment alignment = {
        .tool = tool, .flight = flight, .arena = &log->arena, .has_bar = !log->parts};
    if (!legacy_names_adopt(log, tool)) {
        return false;
    }
    if (alignment.has_bar) {
        progress_begin("stored already", log->conversation_count);
    }
    for (size_t i = 0; i < log->conversation_count && !alignment.has_failed; i++) {
        if (log->conversations[i].message_count == 0) {
            continue;
        }
        struct walk *walk = malloc(sizeof(*walk));
        if (!walk) {
            out_of_memory(&alignment);
            break;
        }
        *walk = (struct walk){.alignment = &alignment, .conversation = &log->conversations[i]};
        page_ask(walk, NULL);
        flight_wait_for_room(flight);
    }
    flight_wait_for_all(flight);
    progress_hide();
    if (!chat_log_link_replies(log)) {
        out_of_memory(&alignment);
    }
    for (size_t i = 0; i < log->conversation_count; i++) {
        chat_conversation_order(&log->conversations[i]);
    }
    if (alignment.displaced > 0) {
        tool_say(tool,
                 "%zu messages do not fit between stored messages with the same time: they are "
                 "placed next to those, not in the file's order",
                 alignment.displaced);
    }
    return !alignment.has_failed;
}
