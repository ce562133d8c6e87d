#include "tools/columbactl/availability.h"

#include <string.h>

#include "ring/consistency.h"
#include "tools/columbactl/columbactl_tables.h"

static json_int_t replicas_needed(enum consistency level, json_int_t factor)
{
    switch (level) {
    case CONSISTENCY_ONE:
    case CONSISTENCY_LOCAL_ONE:
        return 1;
    case CONSISTENCY_TWO:
        return 2;
    case CONSISTENCY_THREE:
        return 3;
    case CONSISTENCY_ALL:
        return factor;
    default:
        return consistency_quorum_of((unsigned)factor);
    }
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
                        const json_t *usable, enum consistency level)
{
    const bool is_local = level == CONSISTENCY_LOCAL_ONE || level == CONSISTENCY_LOCAL_QUORUM ||
                          level == CONSISTENCY_EACH_QUORUM;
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
        enum consistency level = CONSISTENCY_ALL; /* for a name that this release does not know */
        (void)consistency_from_name(slice_of_text(levels[i]), &level);
        found.level = levels[i];
        for (size_t j = 0; j < json_array_size(ranges); j++) {
            found.ranges +=
                !range_meets(survey, keyspace, json_array_get(ranges, j), usable, level);
        }
    }
    return found;
}
