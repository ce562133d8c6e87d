#include "tools/import/chat_columns.h"

#include <stdlib.h>

#define COLUMN_COUNT 3
/* The oldest timestamp, so that any change by the application wins over a repeated import. */
#define COLUMN_STAMP 1

static const char *const names[COLUMN_COUNT] = {"source_id", "source_type", "source_encrypted"};

struct batch {
    struct columba_record records[COLUMBA_RECORDS_MAX];
    struct batch_row {
        struct columba_field fields[COLUMN_COUNT];
        char values[COLUMN_COUNT][1 + COLUMBA_NAME_MAX_BYTES + 1];
    } rows[COLUMBA_RECORDS_MAX];
};

static const char *value_of(const struct chat_message *message, size_t column)
{
    const char *values[] = {message->source_id, message->source_type,
                            message->is_ciphertext ? "true" : NULL};
    return values[column];
}

bool chat_columns_are_due(const struct chat_message *message)
{
    return !message->has_stored_columns &&
           (message->source_id || message->source_type || message->is_ciphertext);
}

bool chat_columns_match(const struct chat_message *message, const struct columba_message *stored)
{
    bool is_match = true;
    for (size_t column = 0; is_match && column < COLUMN_COUNT; column++) {
        const char *value = value_of(message, column);
        is_match = !value;
        for (size_t i = 0; !is_match && i < stored->column_count; i++) {
            is_match = strcmp(stored->columns[i].name, names[column]) == 0 &&
                       strcmp(stored->columns[i].value, value) == 0;
        }
    }
    return is_match;
}

static size_t fields_fill(const struct chat_message *message, struct batch_row *row)
{
    size_t count = 0;
    for (size_t column = 0; column < COLUMN_COUNT; column++) {
        const char *value = value_of(message, column);
        if (value) {
            row->values[column][0] = 0; /* flags: not encrypted */
            memcpy(row->values[column] + 1, value, strlen(value) + 1);
            row->fields[count++] = (struct columba_field){.name = "columns",
                                                          .key = names[column],
                                                          .key_bytes = strlen(names[column]),
                                                          .value = row->values[column],
                                                          .value_bytes = 1 + strlen(value),
                                                          .stamp = COLUMN_STAMP};
        }
    }
    return count;
}

struct columba_future *chat_columns_write(struct columba_client *client, const char *conversation,
                                          const struct chat_message *messages, size_t count)
{
    const struct columba_id owner = columba_conversation_id(conversation);
    struct batch *batch = malloc(sizeof(*batch));
    size_t used = 0;
    if (!batch) {
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        if (chat_columns_are_due(&messages[i])) {
            batch->records[used++] =
                (struct columba_record){.type = COLUMBA_RECORD_MESSAGE,
                                        .owner = owner,
                                        .key = &messages[i].id,
                                        .key_bytes = sizeof(messages[i].id),
                                        .fields = batch->rows[i].fields,
                                        .field_count = fields_fill(&messages[i], &batch->rows[i])};
        }
    }
    struct columba_future *future = columba_merge(client, batch->records, used, NULL);
    free(batch);
    return future;
}
