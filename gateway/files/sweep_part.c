#include "gateway/files/sweep_part.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/wall_clock.h"

/* Only a full sweep finds a file whose scheduled check was lost. */
#define FULL_SWEEP_EACH_MS (UINT64_C(24) * 3600 * 1000)
/* A later time is from a wrong clock, and would stop the sweeps until then. */
#define AHEAD_MAX_MS 60000U

static uint64_t time_load(const json_t *json, const char *key)
{
    const uint64_t time_ms = lease_number(json, key);
    return time_ms > wall_clock_ms() + AHEAD_MAX_MS ? 0 : time_ms;
}

static void pass_load(struct sweep_pass *pass, const json_t *json)
{
    const char *position = json_string_value(json_object_get(json, "position"));
    pass->swept_ms = time_load(json, "swept_ms");
    pass->began_ms = time_load(json, "began_ms");
    pass->has_failed = json_is_true(json_object_get(json, "failed"));
    (void)snprintf(pass->position, sizeof(pass->position), "%s", position == NULL ? "" : position);
}

void sweep_part_load(struct lease *lease, const json_t *json)
{
    struct sweep_part *part = container_of(lease, struct sweep_part, lease);
    pass_load(&part->regular, json_object_get(json, "regular"));
    pass_load(&part->full, json_object_get(json, "full"));
    part->wanted_ms = time_load(json, "wanted_ms");
}

static json_t *pass_save(const struct sweep_pass *pass)
{
    return json_pack("{s:I, s:I, s:b, s:s}", "swept_ms", (json_int_t)pass->swept_ms, "began_ms",
                     (json_int_t)pass->began_ms, "failed", pass->has_failed, "position",
                     pass->position);
}

json_t *sweep_part_save(struct lease *lease)
{
    const struct sweep_part *part = container_of(lease, struct sweep_part, lease);
    return json_pack("{s:o, s:o, s:I}", "regular", pass_save(&part->regular), "full",
                     pass_save(&part->full), "wanted_ms", (json_int_t)part->wanted_ms);
}

static void pass_plan(struct sweep_pass *pass, uint64_t due_ms)
{
    const uint64_t now_ms = wall_clock_ms();
    if (pass->began_ms == 0 && now_ms >= due_ms) {
        *pass = (struct sweep_pass){.swept_ms = pass->swept_ms, .began_ms = now_ms};
    }
}

void sweep_part_plan(struct sweep_part *part, uint64_t pause_ms, uint64_t wanted_ms)
{
    part->wanted_ms = MAX(part->wanted_ms, wanted_ms);
    const bool is_wanted = part->full.swept_ms < part->wanted_ms;
    pass_plan(&part->regular, part->regular.swept_ms + pause_ms);
    pass_plan(&part->full, is_wanted ? part->wanted_ms : part->full.swept_ms + FULL_SWEEP_EACH_MS);
}

bool sweep_part_is_in_progress(const struct sweep_part *part)
{
    return part->regular.began_ms != 0 || part->full.began_ms != 0;
}

void sweep_pass_advance(struct sweep_pass *pass, const char *position, bool has_failed)
{
    COLUMBA_ASSERT(pass->began_ms != 0);
    pass->has_failed |= has_failed;
    if (position[0] == '\0') {
        *pass = (struct sweep_pass){.swept_ms = pass->has_failed ? pass->swept_ms : pass->began_ms};
    } else {
        (void)snprintf(pass->position, sizeof(pass->position), "%s", position);
    }
}
