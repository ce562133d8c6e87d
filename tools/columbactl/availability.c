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

/* The nodes that are left: those in `usable`, without the failure domain of `failed`. */
struct survivors {
    const json_t *usable;
    const json_t *failed; /* a node of the survey; NULL: none */
    enum failure_domain domain;
};

static bool has_same(const json_t *node, const json_t *other, const char *key)
{
    return strcmp(show_text(node, key), show_text(other, key)) == 0;
}

static bool has_failed(const struct survivors *survivors, const json_t *node)
{
    if (survivors->failed == NULL || survivors->domain == FAILURE_OF_NODE) {
        return node == survivors->failed;
    }
    return has_same(node, survivors->failed, "datacenter") &&
           has_same(node, survivors->failed, "rack");
}

static json_int_t replicas_usable(const struct survey *survey, const json_t *range,
                                  const struct survivors *survivors, const char *datacenter)
{
    const json_t *replicas = json_object_get(range, "replicas");
    json_int_t count = 0;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const char *name = json_string_value(json_array_get(replicas, i));
        const json_t *node = json_object_get(survey->nodes, name);
        count += json_object_get(survivors->usable, name) != NULL && !has_failed(survivors, node) &&
                 strcmp(show_text(node, "datacenter"), datacenter) == 0;
    }
    return count;
}

static bool range_meets(const struct survey *survey, const json_t *keyspace, const json_t *range,
                        const struct survivors *survivors, enum consistency level)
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
        const json_int_t count = replicas_usable(survey, range, survivors, datacenter);
        if (is_local && factor > 0 && count < replicas_needed(level, factor)) {
            return false;
        }
        total_factor += factor;
        total_usable += count;
    }
    return is_local || total_usable >= replicas_needed(level, total_factor);
}

#define LEVEL_COUNT 3u

static const char *level_name(const json_t *keyspace, size_t index)
{
    const char *const names[LEVEL_COUNT] = {show_text(keyspace, "write_consistency"),
                                            show_text(keyspace, "read_consistency"), "QUORUM"};
    return names[index];
}

static enum consistency level_of(const char *name)
{
    enum consistency level = CONSISTENCY_ALL; /* for a name that this release does not know */
    (void)consistency_from_name(slice_of_text(name), &level);
    return level;
}

struct shortfall availability_check(const struct survey *survey, const json_t *keyspace,
                                    const json_t *usable)
{
    const struct survivors survivors = {.usable = usable};
    const json_t *ranges = json_object_get(keyspace, "ranges");
    struct shortfall found = {0};
    for (size_t i = 0; found.ranges == 0 && i < LEVEL_COUNT; i++) {
        found.level = level_name(keyspace, i);
        const enum consistency level = level_of(found.level);
        for (size_t j = 0; j < json_array_size(ranges); j++) {
            found.ranges +=
                !range_meets(survey, keyspace, json_array_get(ranges, j), &survivors, level);
        }
    }
    return found;
}

static void range_weak_points_add(const struct survey *survey, const json_t *keyspace,
                                  const json_t *range, enum failure_domain domain, json_t *found)
{
    const json_t *replicas = json_object_get(range, "replicas");
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        const char *name = json_string_value(json_array_get(replicas, i));
        const struct survivors survivors = {.usable = survey->nodes,
                                            .failed = json_object_get(survey->nodes, name),
                                            .domain = domain};
        for (size_t j = 0; j < LEVEL_COUNT && json_object_get(found, name) == NULL; j++) {
            const char *level = level_name(keyspace, j);
            if (!range_meets(survey, keyspace, range, &survivors, level_of(level))) {
                json_object_set_new(found, name, json_string(level));
            }
        }
    }
}

json_t *availability_weak_points(const struct survey *survey, const json_t *keyspace,
                                 enum failure_domain domain)
{
    const json_t *ranges = json_object_get(keyspace, "ranges");
    json_t *found = json_object();
    for (size_t i = 0; i < json_array_size(ranges); i++) {
        range_weak_points_add(survey, keyspace, json_array_get(ranges, i), domain, found);
    }
    return found;
}
