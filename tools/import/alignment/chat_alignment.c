#include "tools/import/alignment/chat_alignment.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "cli/progress.h"
#include "tools/import/alignment/chat_drift.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/alignment/chat_places.h"
#include "tools/import/alignment/chat_renames.h"
#include "tools/import/chat_columns.h"
#include "tools/import/chat_options.h"
#include "tools/import/text_buffer.h"

struct alignment {
    struct tool *tool;
    struct flight *flight;
    struct chat_log *log;
    uint64_t done;
    size_t displaced;
    size_t paired;
    size_t edited;
    size_t drifted;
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
 * two. They would find a difference in a file or in mentions, which depend on the import. */
static void presence_note(const struct chat_stamp *stamp, struct chat_message *message)
{
    const struct chat_stored *stored =
        bsearch(&message->id, stamp->stored, stamp->stored_count, sizeof(*stored), stored_compare);
    if (!stored || message->is_present) {
        return;
    }
    message->is_present = true;
    const bool may_differ =
        message->may_be_uploaded || message->may_lack_mentions || message->variant_hash != 0;
    const bool is_equal =
        may_differ && stored->has_text && chat_message_has_text(message, stored->text_hash);
    message->is_stored |=
        (is_equal || message->is_paired || message->is_other_version) && !stored->has_other_key;
    message->lacks_upload =
        message->is_stored && message->file != 0 && stored->has_text && !stored->has_upload;
}

static void edit_note(const struct walk *walk, const struct chat_message *message)
{
    if (!message->is_other_version || walk->alignment->log->is_rewound) {
        return;
    }
    if (walk->alignment->edited < CHAT_PROBLEMS_SHOWN) {
        tool_warn(walk->alignment->tool,
                  "%s: line %" PRIu64 " is taken for another version of a stored message",
                  walk->conversation->name, message->line);
    }
    walk->alignment->edited++;
}

/* All that is stored at its time is known. */
static bool stamp_pass(struct walk *walk)
{
    size_t end = walk->next + 1;
    size_t displaced = 0;
    while (time_at(walk, end) == time_at(walk, walk->next)) {
        end++;
    }
    const bool follows_stored = walk->next > 0
                                    ? walk->conversation->messages[walk->next - 1].is_present
                                    : walk->conversation->from_ms != 0;
    const struct chat_stamp stamp = {.messages = &walk->conversation->messages[walk->next],
                                     .count = end - walk->next,
                                     .stored = walk->stored,
                                     .stored_count = walk->stored_count,
                                     .ends_file =
                                         walk->next > 0 && end == walk->conversation->message_count,
                                     .pairs_edits = walk->alignment->log->pairs_edits,
                                     .follows_stored = follows_stored};
    if (stamp.stored_count > 0 && !chat_places_find(&stamp, &displaced)) {
        return out_of_memory(walk->alignment);
    }
    for (size_t i = 0; stamp.stored_count > 0 && i < stamp.count; i++) {
        presence_note(&stamp, &stamp.messages[i]);
        walk->alignment->paired += stamp.messages[i].is_paired;
        edit_note(walk, &stamp.messages[i]);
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
    char *kept = arena_allocate(&alignment->log->arena, strlen(url) + 1);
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
    message->is_present = true;
    message->has_stored_columns = stored->is_deleted || chat_columns_match(message, stored);
    struct chat_message expected = *message;
    expected.lacks_parent = message->source_reply_to != NULL; /* the link depends on the file */
    if (message->may_be_uploaded) { /* an export may have the file, its name or neither */
        expected.type = stored->type;
        expected.media_url = stored->media_url;
    }
    struct columba_envelope envelope = {0};
    if (message->may_lack_mentions && message->envelope) { /* their users may have been renamed */
        envelope.reply_to = message->envelope->reply_to;
        expected.envelope = &envelope;
    }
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

bool chat_rename_note(struct chat_log *log, struct tool *tool, const char *exported,
                      const char *stored)
{
    json_t *reported = json_child(log->renames, "reported");
    if (json_object_get(reported, exported)) {
        return true;
    }
    if (json_object_size(reported) < CHAT_PROBLEMS_SHOWN) {
        tool_warn(tool, "the sender '%s' is already stored as '%s'", exported, stored);
    } else if (json_object_size(reported) == CHAT_PROBLEMS_SHOWN) {
        tool_warn(tool, "… more senders are already stored under other names");
    }
    return json_object_set_new_nocheck(reported, exported, json_true()) == 0;
}

bool chat_conversation_rename(struct chat_log *log, struct tool *tool,
                              struct chat_conversation *conversation, const char *stored)
{
    const char *kept = chat_log_keep_name(log, stored);
    if (kept == NULL ||
        json_object_set_new_nocheck(json_child(log->renames, "conversations"), conversation->name,
                                    json_string_nocheck(stored)) != 0) {
        return false;
    }
    tool_warn(tool, "'%s' is already stored as '%s', and continues there", conversation->name,
              stored);
    conversation->exported_name = conversation->name;
    conversation->name = kept;
    return true;
}

/* For a stored message of the stamp that the walk is at. */
static bool sender_adopt(struct walk *walk, const struct columba_message *stored)
{
    struct alignment *alignment = walk->alignment;
    struct chat_log *log = alignment->log;
    struct chat_message *message = chat_renamed_find(log, walk->conversation, walk->next, stored);
    if (!message) {
        return true;
    }
    const char *sender = chat_log_keep_name(log, stored->from);
    if (!sender || !chat_rename_note(log, alignment->tool, message->sender, sender) ||
        json_object_set_new_nocheck(json_child(log->renames, "senders"), message->sender,
                                    json_string_nocheck(sender)) != 0) {
        return out_of_memory(alignment);
    }
    chat_message_rename(message, sender, chat_id_hash(&stored->id));
    return true;
}

static bool page_take(struct walk *walk, const struct columba_history_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        uint64_t ts_ms = columba_message_id_unix_ms(&message->id);
        if (!stamps_pass_before(walk, ts_ms)) {
            return false;
        }
        if (time_at(walk, walk->next) == ts_ms &&
            (!stored_keep(walk, message) || !sender_adopt(walk, message))) {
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
    const struct columba_id after = chat_id_before(ts_ms);
    const struct columba_id before =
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

bool chat_align(struct chat_log *log, struct tool *tool, struct flight *flight)
{
    struct alignment alignment = {
        .tool = tool, .flight = flight, .log = log, .has_bar = !log->parts};
    if (alignment.has_bar) {
        progress_begin("stored already", log->conversation_count);
    }
    for (size_t i = 0; i < log->conversation_count && !alignment.has_failed; i++) {
        if (log->conversations[i].message_count == 0) {
            continue;
        }
        if (log->drift_ms > 0 &&
            !chat_drift_correct(log, tool, &log->conversations[i], &alignment.drifted)) {
            alignment.has_failed = true;
            break;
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
    if (log->is_rewound) {
        return !alignment.has_failed;
    }
    if (alignment.drifted > 0) {
        tool_warn(tool,
                  "%zu messages count as already stored, although this export differs in their "
                  "time by a second, or in a mention or caption",
                  alignment.drifted);
    }
    if (alignment.displaced > 0) {
        tool_say(tool,
                 "%zu messages do not fit between stored messages with the same time: they are "
                 "placed next to those, not in the file's order",
                 alignment.displaced);
    }
    if (alignment.paired > 0) {
        tool_warn(tool,
                  "%zu photos or files count as already stored, because their sender has one at "
                  "the same time that another export named differently or omitted",
                  alignment.paired);
    }
    if (alignment.edited > 0) {
        tool_warn(tool,
                  "%zu edited messages keep their stored text; to store this export's texts as "
                  "further messages, import it with --add-edits",
                  alignment.edited);
    }
    return !alignment.has_failed;
}
