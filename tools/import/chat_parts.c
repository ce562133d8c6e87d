/*
 * Reads a chat log, and hands it out in parts if it exceeds options->memory_bytes.
 *
 * The spool is sorted by conversation, and a part is filled with whole conversations. One that is
 * too large for that is sorted again, by time, and split between two timestamps. Ids depend only on
 * the messages of one conversation and timestamp, so they do not depend on where parts end.
 */
#include <endian.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/import/chat_format.h"
#include "tools/import/chat_spool.h"

/* The conversation that is being split. */
struct split {
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    struct chat_log outline;    /* its members and settings, which every part shares */
    struct disk_table messages; /* by time */
    struct disk_table ids;      /* of earlier parts, by source id: for replies */
    uint64_t next_ms;           /* where the next part starts */
    bool has_replies;
    /* The order of times in the file: */
    uint64_t previous_ms;
    uint64_t newest_ms;
    bool has_risen;
    size_t unordered;
    uint64_t unordered_line;
};

struct chat_parts {
    struct chat_log_options options;
    struct chat_reading reading;
    struct split split;
};

static void log_free(struct chat_log *log)
{
    chat_drafts_reset(&(struct chat_reading){.log = log});
}

static void split_clear(struct split *split)
{
    log_free(&split->outline);
    disk_table_clear(&split->messages);
    disk_table_clear(&split->ids);
    *split = (struct split){.previous_ms = UINT64_MAX};
}

static uint64_t id_time_ms(const struct chat_message *message)
{
    return message->has_own_id ? columba_message_id_unix_ms(&message->id) : message->ts_ms;
}

static bool is_at(const struct disk_table *records, const char *conversation)
{
    return records->has_row && strcmp((const char *)records->key.data, conversation) == 0;
}

static void split_add(struct split *split, const struct chat_message *message, struct slice record)
{
    const uint64_t key = htobe64(id_time_ms(message));
    disk_table_add(&split->messages, slice_of(&key, sizeof(key)), record);
    split->has_replies |= message->source_reply_to != NULL;
    split->has_risen |= message->ts_ms > split->previous_ms;
    split->previous_ms = message->ts_ms;
    if (message->ts_ms >= split->newest_ms) {
        split->newest_ms = message->ts_ms;
    } else if (split->unordered++ == 0) {
        split->unordered_line = message->line;
    }
}

/* A file can name a member on every line, but the outline must stay small. */
static bool outline_add(struct chat_reading *outline, struct name_index *seen, const char *name,
                        struct chat_record *record)
{
    if (record->kind == RECORD_CREATED) {
        return chat_record_restore(record, name, outline);
    }
    char key[COLUMBA_NAME_MAX_BYTES + 2];
    uint32_t known = seen->count;
    uint32_t number;
    key[0] = (char)('0' + record->member.is_named + record->member.has_marker +
                    4 * record->member.is_outsider);
    memcpy(key + 1, record->user, strlen(record->user) + 1);
    if (!name_index_add(seen, key, &number)) {
        return chat_reading_fail(outline, "out of memory");
    }
    return number < known || chat_draft_add_member(outline, name, record->user, record->member);
}

/* Moves the spool's current conversation to the split. */
static bool split_begin(struct chat_parts *parts)
{
    struct disk_table *records = &parts->reading.spool->records;
    struct split *split = &parts->split;
    struct chat_reading outline = {.log = &split->outline, .options = &parts->options};
    struct name_index seen;
    bool is_ok = true;
    memcpy(split->name, records->key.data, records->key.size);
    chat_drafts_reset(&outline);
    name_index_init(&seen, &split->outline.arena);
    for (; is_ok && is_at(records, split->name); disk_table_next(records)) {
        struct chat_record record;
        chat_record_decode(records->value, &record);
        if (record.kind == RECORD_MESSAGE) {
            split_add(split, &record.message, records->value);
        }
        is_ok = outline_add(&outline, &seen, split->name, &record);
    }
    is_ok = is_ok && chat_drafts_assemble(&outline);
    name_index_clear(&seen);
    chat_drafts_clear(&outline);
    chat_reading_unordered(&parts->reading, split->unordered, split->unordered_line);
    bool is_newest_first = split->unordered > 0 && !split->has_risen;
    disk_table_sort(&split->messages, is_newest_first ? TIES_REVERSED : TIES_AS_ADDED);
    return is_ok;
}

static bool split_restore(struct split *split, struct chat_reading *reading)
{
    size_t surplus = 0;
    for (; split->messages.has_row; disk_table_next(&split->messages)) {
        struct chat_record record;
        chat_record_decode(split->messages.value, &record);
        /* A stored message must fall into the part that has its line, whichever time it has. */
        bool is_new_time =
            id_time_ms(&record.message) > split->next_ms + 2 * reading->log->drift_ms;
        split->next_ms = id_time_ms(&record.message);
        /* A surplus beyond the ids of one timestamp makes the part fail anyway. */
        if (reading->draft_count > 0 &&
            chat_drafts_bytes(reading) > reading->options->memory_bytes &&
            (is_new_time || surplus++ > CHAT_PLACE_FIRST)) {
            break;
        }
        if (!chat_record_restore(&record, split->name, reading)) {
            return false;
        }
    }
    return chat_spool_check(reading, &split->messages);
}

static bool split_load(struct split *split, struct chat_reading *reading)
{
    struct chat_conversation part = split->outline.conversations[0];
    part.from_ms = split->next_ms > 0 ? split->next_ms - reading->log->drift_ms : 0;
    /* The empty draft makes the conversation exist even if it has no messages. */
    if (!chat_draft_add_created(reading, split->name, (struct chat_draft_created){0}) ||
        !split_restore(split, reading) || !chat_drafts_assemble(reading)) {
        return false;
    }
    part.until_ms = split->messages.has_row ? split->next_ms - reading->log->drift_ms : 0;
    part.messages = reading->log->messages;
    part.message_count = reading->log->message_count;
    reading->log->conversations[0] = part;
    return true;
}

static void split_remember_ids(struct split *split, const struct chat_log *log)
{
    for (size_t i = 0; split->has_replies && i < log->message_count; i++) {
        const struct chat_message *message = &log->messages[i];
        if (message->source_id) {
            disk_table_add(&split->ids, slice_of_text(message->source_id),
                           slice_of(&message->id, sizeof(message->id)));
        }
    }
}

static bool next_conversation_fits(const struct chat_reading *reading)
{
    const char *name = (const char *)reading->spool->records.key.data;
    return chat_drafts_bytes(reading) + chat_spool_conversation_bytes(reading->spool, name) <=
           reading->options->memory_bytes;
}

static bool conversations_load(struct chat_reading *reading)
{
    struct disk_table *records = &reading->spool->records;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    while (records->has_row && next_conversation_fits(reading)) {
        memcpy(name, records->key.data, records->key.size);
        for (; is_at(records, name); disk_table_next(records)) {
            struct chat_record record;
            chat_record_decode(records->value, &record);
            if (!chat_record_restore(&record, name, reading)) {
                return false;
            }
        }
    }
    return chat_drafts_assemble(reading);
}

static bool part_load(struct chat_parts *parts)
{
    struct chat_reading *reading = &parts->reading;
    struct disk_table *records = &reading->spool->records;
    struct split *split = &parts->split;
    bool is_loaded;
    if (split->messages.has_row) {
        split_remember_ids(split, reading->log);
        chat_drafts_reset(reading);
        is_loaded = split_load(split, reading);
    } else {
        split_clear(split);
        chat_drafts_reset(reading);
        is_loaded = !records->has_row || next_conversation_fits(reading)
                        ? conversations_load(reading)
                        : split_begin(parts) && split_load(split, reading);
    }
    reading->log->earlier_ids = split->ids.database ? &split->ids : NULL;
    return is_loaded && chat_spool_check(reading, records) && chat_replies_prepare(reading) &&
           chat_spool_check(reading, &split->ids);
}

/* Takes the reading over. */
static bool parts_begin(struct chat_reading *reading)
{
    struct chat_parts *parts = calloc(1, sizeof(*parts));
    if (!parts) {
        return chat_reading_fail(reading, "out of memory");
    }
    chat_reading_summarize(reading);
    parts->options = *reading->options;
    parts->reading = *reading;
    parts->reading.options = &parts->options;
    reading->log->parts = parts;
    disk_table_sort(&reading->spool->records, TIES_AS_ADDED);
    return part_load(parts);
}

static void reading_clear(struct chat_reading *reading)
{
    chat_spool_destroy(reading->spool);
    chat_drafts_clear(reading);
}

bool chat_log_read(struct chat_log *log, const struct chat_log_options *options)
{
    *log = (struct chat_log){.unit = "line", .renames = json_object()};
    struct chat_reading reading = {.log = log, .options = options};
    chat_drafts_reset(&reading);
    bool is_read = chat_format_read(&reading);
    if (is_read && reading.spool) {
        is_read = chat_spool_flush(&reading) && parts_begin(&reading);
    } else if (is_read && chat_drafts_assemble(&reading) && chat_replies_prepare(&reading)) {
        chat_reading_summarize(&reading);
    } else {
        is_read = false;
    }
    if (!log->parts) {
        reading_clear(&reading);
    }
    return is_read;
}

bool chat_log_next(struct chat_log *log)
{
    struct chat_parts *parts = log->parts;
    if (!parts || log->has_failed) {
        return false;
    }
    if (!parts->split.messages.has_row && !parts->reading.spool->records.has_row) {
        chat_reading_summarize(&parts->reading);
        return false;
    }
    log->has_failed = !part_load(parts);
    return !log->has_failed;
}

bool chat_log_rewind(struct chat_log *log)
{
    COLUMBA_ASSERT(log->parts && !log->has_failed);
    log->is_rewound = true;
    disk_table_rewind(&log->parts->reading.spool->records);
    log->has_failed = !part_load(log->parts);
    return !log->has_failed;
}

size_t chat_log_new_conversations(const struct chat_log *log)
{
    bool continues = log->conversation_count == 1 && log->conversations[0].from_ms > 0;
    return continues ? 0 : log->conversation_count;
}

void chat_log_clear(struct chat_log *log)
{
    if (log->parts) {
        split_clear(&log->parts->split);
        reading_clear(&log->parts->reading);
        free(log->parts);
    }
    log_free(log);
    if (log->inbox) {
        disk_table_clear(log->inbox);
        free(log->inbox);
    }
    export_files_destroy(log->files);
    json_decref(log->profiles);
    json_decref(log->users);
    json_decref(log->renames);
    json_decref(log->presence);
    *log = (struct chat_log){0};
}
