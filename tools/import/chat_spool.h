/*
 * The drafts of a log that does not fit in memory, as records on disk, keyed by conversation name.
 * Only the process that wrote a record reads it, so records hold structs as they are.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_SPOOL_H
#define COLUMBA_CLIENT_TOOLS_CHAT_SPOOL_H

#include "tools/import/chat_draft.h"
#include "tools/import/disk_table.h"

/* Few enough conversations share a counter up to terabytes of input. */
#define CHAT_SPOOL_COUNTERS (1u << 18)

struct chat_spool {
    struct disk_table records;
    struct text_buffer record;
    /* By hash of the name: an upper bound for the memory that a conversation needs. */
    uint64_t conversation_bytes[CHAT_SPOOL_COUNTERS];
};

/* Points into the bytes that it was decoded from, and into itself. */
struct chat_record {
    enum { RECORD_MESSAGE, RECORD_MEMBER, RECORD_CREATED } kind;
    const char *user; /* the sender or the member */
    struct chat_message message;
    struct columba_envelope envelope;
    struct chat_draft_member member;
    struct chat_draft_created created;
};

/* Moves all drafts to reading->spool, which it creates if necessary. False: failed (reported). */
bool chat_spool_flush(struct chat_reading *reading);
void chat_spool_destroy(struct chat_spool *spool);
uint64_t chat_spool_conversation_bytes(const struct chat_spool *spool, const char *conversation);
/* Whether the table is sound; reports it if not. */
bool chat_spool_check(struct chat_reading *reading, const struct disk_table *table);

void chat_record_decode(struct slice bytes, struct chat_record *out_record);
/* Makes it a draft again. False: out of memory (reported). */
bool chat_record_restore(const struct chat_record *record, const char *conversation,
                         struct chat_reading *reading);

#endif
