#include "tools/columba/import_export/import_profiles.h"

#include <string.h>

#include "base/assert.h"

/* With the longest names and avatars, a batch stays below the 768 KiB of a merge. */
#define BATCH_PROFILES 200U
/* The oldest timestamp, so that any change by the user wins over a repeated import. */
#define PROFILE_STAMP 1U

struct batch {
    struct columba_record records[BATCH_PROFILES];
    struct columba_field fields[BATCH_PROFILES][2];
    size_t count;
};

static void batch_add(struct batch *batch, const char *user, json_t *profile)
{
    struct columba_field *fields = batch->fields[batch->count];
    size_t count = 0;
    const char *name;
    const json_t *value;
    COLUMBA_ASSERT(batch->count < BATCH_PROFILES && json_object_size(profile) <= 2);
    json_object_foreach(profile, name, value)
    {
        fields[count] = (struct columba_field){.name = name,
                                               .value = json_string_value(value),
                                               .value_bytes = json_string_length(value),
                                               .stamp = PROFILE_STAMP};
        count++;
    }
    batch->records[batch->count] = (struct columba_record){.type = COLUMBA_RECORD_PROFILE,
                                                           .owner = columba_user_id(user),
                                                           .fields = fields,
                                                           .field_count = count};
    batch->count++;
}

bool import_profiles(struct tool *tool, const struct chat_log *log, uint64_t *out_count)
{
    struct batch batch = {.count = 0};
    uint64_t merged = 0;
    const char *user;
    json_t *profile;
    json_object_foreach(log->profiles, user, profile)
    {
        batch_add(&batch, user, profile);
        if (batch.count < BATCH_PROFILES &&
            merged + batch.count < json_object_size(log->profiles)) {
            continue;
        }
        struct columba_future *future =
            columba_merge(tool->client, batch.records, batch.count, NULL);
        const bool is_merged = tool_wait(tool, future, "importing profiles");
        columba_future_destroy(future);
        if (!is_merged) {
            return false;
        }
        merged += batch.count;
        batch.count = 0;
    }
    *out_count = merged;
    return true;
}
