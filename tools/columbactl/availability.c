#include "tools/columbactl/availability.h"

#include <string.h>

#include "tools/columbactl/columbactl_tables.h"

/* A level that this release does not know counts as ALL. */
static json_int_t replicas_needed(const char *level, json_int_t factor)
{
    static const char *const counts[] = {"ONE", "TWO", "THREE"};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        if (strstr(level, counts[i]) != NULL) {
            return (json_int_t)i + 1;
        }
    }
    return strstr(level, "QUORUM") != NULL ? factor / 2 + 1 : factor;
}

static json_int_t replicas_usable(const struct survey *survey, const json_t *range,
                                  const json_t *usable, const char *datacenter)
{
    const json_t *replicas = json_object_get(range, "replicas");
    json_int_t count = 0;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const char *name = json_string_value(json_array_get(replicas, i));
        const json_t *node = json_object_get(survey->nodes, name);
        count += json_object_get(usable, name) != NULL &&
                 strcmp(show_text(node, "datacenter"), datacenter) == 0;
    }
    return count;
}

static bool range_meets(const struct survey *survey, const json_t *keyspace, const json_t *range,
                        const json_t *usable, const char *level)
{
    const bool is_local = strstr(level, "LOCAL_") != NULL || strstr(level, "EACH_") != NULL;
    json_int_t total_factor = 0;
    json_int_t total_usable = 0;
    const char *datacenter;
    const json_t *value;
    json_object_foreach(json_object_get(keyspace, "replication"), datacenter, value)
    {
        const json_int_t factor = json_integer_value(value);
        const json_int_t count = replicas_usable(survey, range, usable, datacenter);
        if (is_local && factor > 0 && count < replicas_needed(level, factor)) {
            return false;
        }
        total_factor += factor;
        total_usable += count;
    }
    return is_local || total_usable >= replicas_needed(level, total_factor);
}

struct shortfall availability_check(const struct survey *survey, const json_t *keyspace,
                                    const json_t *usable)
{
    const char *const levels[] = {show_text(keyspace, "write_consistency"),
                                  show_text(keyspace, "read_consistency"), "QUORUM"};
    const json_t *ranges = json_object_get(keyspace, "ranges");
    struct shortfall found = {0};
    for (size_t i = 0; found.ranges == 0 && i < sizeof levels / sizeof *levels; i++) {
        found.level = levels[i];
        for (size_t j = 0; j < json_array_size(ranges); j++) {
            found.ranges +=
                !range_meets(survey, keyspace, json_array_get(ranges, j), usable, levels[i]);
        }
    }
    return found;
}
