#include "tools/import/chat_spool.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/cursor.h"

/* The fields of a message before these are pointers, which are written as what they point to. */
#define SCALARS_OFFSET offsetof(struct chat_message, ts_ms)
#define SCALARS_BYTES (sizeof(struct chat_message) - SCALARS_OFFSET)

static size_t counter_of(const char *conversation)
{
    return XXH3_64bits(conversation, strlen(conversation)) % CHAT_SPOOL_COUNTERS;
}

uint64_t chat_spool_conversation_bytes(const struct chat_spool *spool, const char *conversation)
{
    return spool->conversation_bytes[counter_of(conversation)];
}

/* A record is a sequence of fields, each with its size. NULL is written as size 0. */
static void put(struct text_buffer *record, const void *bytes, size_t size)
{
    uint8_t prefix[10];
    struct writer writer = writer_of(prefix, sizeof(prefix));
    size = bytes ? size : 0;
    writer_varint(&writer, size);
    text_buffer_append(record, writer_done(&writer));
    text_buffer_append(record, slice_of(bytes, size));
}

static void put_text(struct text_buffer *record, const char *text)
{
    put(record, text, text ? strlen(text) + 1 : 0);
}

static const void *get(struct reader *reader)
{
    struct slice field = reader_sized(reader);
    return field.size > 0 ? field.data : NULL;
}

/* Copies, because fields are not aligned. */
static void *get_struct(struct reader *reader, void *out_struct)
{
    struct slice field = reader_sized(reader);
    return field.size > 0 ? memcpy(out_struct, field.data, field.size) : NULL;
}

static void message_encode(struct text_buffer *record, const struct chat_message *message)
{
    const struct columba_envelope *envelope = message->envelope;
    put(record, (const char *)message + SCALARS_OFFSET, SCALARS_BYTES);
    put(record, message->text, message->text_bytes);
    put_text(record, message->media_url);
    put_text(record, message->source_id);
    put_text(record, message->source_reply_to);
    put_text(record, message->source_type);
    put(record, envelope, sizeof(*envelope));
    if (envelope) {
        put(record, envelope->mentions, envelope->mention_count * sizeof(envelope->mentions[0]));
        put(record, envelope->media_hash, COLUMBA_MEDIA_HASH_BYTES);
    }
}

static void message_decode(struct reader *reader, struct chat_record *record)
{
    struct chat_message *message = &record->message;
    get_struct(reader, (char *)message + SCALARS_OFFSET);
    message->sender = record->user;
    message->text = get(reader);
    message->media_url = get(reader);
    message->source_id = get(reader);
    message->source_reply_to = get(reader);
    message->source_type = get(reader);
    message->envelope = get_struct(reader, &record->envelope);
    if (message->envelope) {
        record->envelope.mentions = get(reader);
        record->envelope.media_hash = get(reader);
    }
}

void chat_record_decode(struct slice bytes, struct chat_record *out_record)
{
    struct reader reader = reader_of(bytes);
    *out_record = (struct chat_record){.kind = reader_u8(&reader)};
    out_record->user = get(&reader);
    if (out_record->kind == RECORD_MESSAGE) {
        message_decode(&reader, out_record);
    } else if (out_record->kind == RECORD_MEMBER) {
        get_struct(&reader, &out_record->member);
    } else {
        get_struct(&reader, &out_record->created);
        out_record->created.settings.title = get(&reader);
        out_record->created.settings.source = get(&reader);
    }
    COLUMBA_ASSERT(reader_is_done(&reader));
}

bool chat_record_restore(const struct chat_record *record, const char *conversation,
                         struct chat_reading *reading)
{
    if (record->kind == RECORD_MESSAGE) {
        return chat_draft_add(reading, conversation, &record->message);
    }
    return record->kind == RECORD_MEMBER
               ? chat_draft_add_member(reading, conversation, record->user, record->member)
               : chat_draft_add_created(reading, conversation, record->created);
}

static void record_begin(struct chat_spool *spool, uint8_t kind, const char *user)
{
    spool->record.size = 0;
    text_buffer_append(&spool->record, slice_of(&kind, 1));
    put_text(&spool->record, user);
}

static void record_end(struct chat_spool *spool, const char *conversation)
{
    spool->conversation_bytes[counter_of(conversation)] += spool->record.size + CHAT_DRAFT_BYTES;
    disk_table_add(&spool->records, slice_of(conversation, strlen(conversation) + 1),
                   slice_of(spool->record.bytes, spool->record.size));
}

static void drafts_write(struct chat_spool *spool, const struct chat_reading *reading)
{
    const char **conversations = reading->log->names.names;
    for (size_t i = 0; i < reading->draft_count; i++) {
        const struct chat_draft *draft = &reading->drafts[i];
        record_begin(spool, RECORD_MESSAGE, draft->message.sender);
        message_encode(&spool->record, &draft->message);
        record_end(spool, conversations[draft->conversation]);
    }
    for (size_t i = 0; i < reading->member_count; i++) {
        const struct chat_draft_member *member = &reading->members[i];
        record_begin(spool, RECORD_MEMBER, reading->log->senders.names[member->member]);
        put(&spool->record, member, sizeof(*member));
        record_end(spool, conversations[member->conversation]);
    }
    for (size_t i = 0; i < reading->created_count; i++) {
        const struct chat_draft_created *created = &reading->created[i];
        record_begin(spool, RECORD_CREATED, NULL);
        put(&spool->record, created, sizeof(*created));
        put_text(&spool->record, created->settings.title);
        put_text(&spool->record, created->settings.source);
        record_end(spool, conversations[created->conversation]);
    }
}

bool chat_spool_check(struct chat_reading *reading, const struct disk_table *table)
{
    return !table->problem ||
           chat_reading_fail(reading,
                             "cannot sort on disk: %s; set TMPDIR to a folder with more free space",
                             table->problem);
}

bool chat_spool_flush(struct chat_reading *reading)
{
    if (!reading->spool) {
        reading->spool = calloc(1, sizeof(*reading->spool));
    }
    if (reading->spool) {
        drafts_write(reading->spool, reading);
    }
    if (!reading->spool || reading->spool->record.is_out_of_memory) {
        return chat_reading_fail(reading, "out of memory");
    }
    chat_drafts_reset(reading);
    return chat_spool_check(reading, &reading->spool->records);
}

void chat_spool_destroy(struct chat_spool *spool)
{
    if (spool) {
        disk_table_clear(&spool->records);
        free(spool->record.bytes);
        free(spool);
    }
}
