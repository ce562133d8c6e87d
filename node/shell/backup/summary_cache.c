#include "node/shell/backup/summary_cache.h"

#include <stdbool.h>

/* Returns a new reference, or NULL. */
typedef json_t *value_map(json_t *shared, json_t *value);

static json_t *value_share(json_t *shared, json_t *value)
{
    size_t index = 0;
    while (index < json_array_size(shared) && !json_equal(json_array_get(shared, index), value)) {
        index++;
    }
    if (index == json_array_size(shared) && json_array_append(shared, value) != 0) {
        return NULL;
    }
    return json_pack("[I]", (json_int_t)index);
}

static json_t *value_resolve(json_t *shared, json_t *value)
{
    const json_int_t index = json_integer_value(json_array_get(value, 0));
    return json_incref(json_array_get(shared, (size_t)index));
}

static json_t *summary_map(json_t *summary, json_t *shared, value_map *map)
{
    json_t *copy = json_object();
    json_t *record = json_object();
    bool is_done = json_object_update(copy, summary) == 0;
    const char *key;
    json_t *value;
    json_object_foreach(json_object_get(summary, "record"), key, value)
    {
        const bool is_shared = json_is_array(value) || json_is_object(value);
        json_t *mapped = is_shared ? map(shared, value) : json_incref(value);
        is_done &= json_object_set_new(record, key, mapped) == 0;
    }
    is_done &= json_object_set_new(copy, "record", record) == 0;
    if (!is_done) {
        json_decref(copy);
        return NULL;
    }
    return copy;
}

json_t *summary_cache_create(const json_t *summaries)
{
    json_t *cache = json_pack("{s:{}, s:[]}", "summaries", "shared");
    for (size_t i = 0; i < json_array_size(summaries); i++) {
        json_t *summary = json_array_get(summaries, i);
        /* One that is left out costs only the reading of its manifest. */
        (void)json_object_set_new(
            json_object_get(cache, "summaries"),
            json_string_value(json_object_get(summary, "name")),
            summary_map(summary, json_object_get(cache, "shared"), value_share));
    }
    return cache;
}

json_t *summary_cache_get(const json_t *cache, const char *name)
{
    json_t *summary = json_object_get(json_object_get(cache, "summaries"), name);
    return summary == NULL ? NULL
                           : summary_map(summary, json_object_get(cache, "shared"), value_resolve);
}
