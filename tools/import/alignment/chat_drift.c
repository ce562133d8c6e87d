#include "tools/import/alignment/chat_drift.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/alignment/chat_places.h"
#include "tools/import/whatsapp_marker.h"

/* 64 MiB, and many times the lines of one part. import_repeats.h catches what is missed. */
#define TWINS_MAX (1U << 20)
/* Stored messages that are compared with one line: keeps the work linear. */
#define SEARCHED_MAX 1000U

/* In the order in which they are tried, so that a weak likeness takes no other line's twin. */
enum likeness {
    LIKE_TEXT,
    LIKE_ESSENCE,
    LIKE_RENAMED, /* the same essence, from a sender who does not occur in the export */
    LIKE_KIND,    /* both may be files, or one is edited: chat_places.h decides */
    LIKENESS_COUNT,
};

struct twin {
    struct chat_stored stored;
    uint64_t time_ms;
    uint64_t essence_hash;
    const char *sender; /* NULL: not a user of the export */
    bool is_taken;
};

struct drift {
    const struct chat_log *log;
    struct chat_conversation *conversation;
    struct twin *twins; /* by time */
    size_t count;
    size_t capacity;
    bool *has_twin; /* of each line */
    size_t corrected;
    bool is_out_of_memory;
};

static const char *sender_find(const struct chat_conversation *conversation, const char *name)
{
    for (size_t i = 0; i < conversation->member_count; i++) {
        if (strcmp(conversation->members[i].name, name) == 0) {
            return conversation->members[i].name;
        }
    }
    return NULL;
}

static bool twin_add(void *user, const struct columba_message *stored)
{
    struct drift *drift = user;
    if (drift->count == drift->capacity) {
        const size_t capacity = drift->capacity > 0 ? drift->capacity * 2 : 64;
        struct twin *grown = reallocarray(drift->twins, capacity, sizeof(*grown));
        if (grown == NULL) {
            drift->is_out_of_memory = true;
            return false;
        }
        drift->twins = grown;
        drift->capacity = capacity;
    }
    struct twin *twin = &drift->twins[drift->count];
    *twin = (struct twin){.stored = chat_stored_of(stored),
                          .time_ms = columba_message_id_unix_ms(&stored->id),
                          .sender = sender_find(drift->conversation, stored->from)};
    if (twin->stored.has_text) {
        twin->essence_hash = whatsapp_essence_hash(stored->body);
    }
    drift->count++;
    return drift->count < TWINS_MAX;
}

static bool is_like(const struct drift *drift, const struct chat_message *line,
                    uint64_t essence_hash, const struct twin *twin, enum likeness likeness)
{
    const struct chat_stored *stored = &twin->stored;
    const bool has_essence = stored->has_text && twin->essence_hash == essence_hash;
    if (likeness == LIKE_RENAMED) {
        return twin->sender == NULL && has_essence;
    }
    if (twin->sender == NULL || strcmp(twin->sender, line->sender) != 0) {
        return false;
    }
    if (likeness == LIKE_TEXT) {
        return chat_id_hash(&stored->id) == line->hash &&
               (!stored->has_text || chat_message_has_text(line, stored->text_hash));
    }
    if (likeness == LIKE_ESSENCE) {
        return has_essence && !stored->is_file && line->type == COLUMBA_TYPE_TEXT;
    }
    return (line->may_be_medium && stored->may_be_medium) ||
           (drift->log->pairs_edits &&
            (stored->may_be_edited || whatsapp_may_be_edited(line->text)));
}

static void line_correct(struct drift *drift, struct chat_message *line, const struct twin *twin,
                         enum likeness likeness)
{
    const bool is_reworded = (likeness == LIKE_ESSENCE || likeness == LIKE_RENAMED) &&
                             !chat_message_has_text(line, twin->stored.text_hash);
    if (is_reworded) {
        line->twin_hash = chat_id_hash(&twin->stored.id);
        line->twin_text_hash = twin->stored.text_hash;
        line->may_lack_mentions = true;
    }
    drift->corrected += is_reworded || line->ts_ms != twin->time_ms;
    line->ts_ms = twin->time_ms;
}

/* Each line takes the earliest twin, so that a burst of equal messages pairs off in order. */
static void twins_find(struct drift *drift, enum likeness likeness)
{
    const uint64_t drift_ms = drift->log->drift_ms;
    size_t first = 0;
    for (size_t i = 0; i < drift->conversation->message_count; i++) {
        struct chat_message *line = &drift->conversation->messages[i];
        if (drift->has_twin[i]) {
            continue;
        }
        while (first < drift->count && drift->twins[first].time_ms + drift_ms < line->ts_ms) {
            first++;
        }
        const uint64_t essence_hash = whatsapp_essence_hash(line->text);
        for (size_t at = first; at < drift->count && at - first < SEARCHED_MAX &&
                                drift->twins[at].time_ms <= line->ts_ms + drift_ms;
             at++) {
            struct twin *twin = &drift->twins[at];
            if (!twin->is_taken && is_like(drift, line, essence_hash, twin, likeness)) {
                twin->is_taken = true;
                drift->has_twin[i] = true;
                line_correct(drift, line, twin, likeness);
                break;
            }
        }
    }
}

/* False: failed (reported). */
static bool lines_correct(struct drift *drift, struct tool *tool)
{
    drift->has_twin = calloc(drift->conversation->message_count, sizeof(bool));
    if (drift->has_twin == NULL || drift->is_out_of_memory) {
        tool_say(tool, "out of memory");
        return false;
    }
    for (enum likeness likeness = LIKE_TEXT; likeness < LIKENESS_COUNT; likeness++) {
        twins_find(drift, likeness);
    }
    if (drift->corrected > 0 && !chat_conversation_renumber(drift->conversation)) {
        tool_say(tool, "%s: too many messages have the same time to give each an id",
                 drift->conversation->name);
        return false;
    }
    return true;
}

bool chat_drift_correct(const struct chat_log *log, struct tool *tool,
                        struct chat_conversation *conversation, size_t *corrected)
{
    COLUMBA_ASSERT(log->drift_ms > 0 && conversation->message_count > 0);
    struct drift drift = {.log = log, .conversation = conversation};
    bool is_done = chat_history_visit(
        tool, conversation->name, chat_period_of(conversation, log->drift_ms), twin_add, &drift);
    if (is_done && (drift.count > 0 || drift.is_out_of_memory)) {
        is_done = lines_correct(&drift, tool);
    }
    *corrected += drift.corrected;
    free(drift.has_twin);
    free(drift.twins);
    return is_done;
}
