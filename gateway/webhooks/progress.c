#include "gateway/webhooks/progress.h"

#include "base/wall_clock.h"
#include "gateway/lease.h"

void progress_copy(struct progress *progress, const struct progress *from)
{
    json_incref(from->position);
    json_decref(progress->position);
    *progress = *from;
}

void progress_decode(struct progress *progress, const json_t *json)
{
    json_t *position = json_object_get(json, "position");
    const struct progress stored = {
        .position = json_string_length(position) > 0 ? position : NULL,
        .caught_up_ms = json == NULL ? wall_clock_ms() : lease_number(json, "caught_up_ms"),
        .floor_ms = lease_number(json, "floor_ms"),
        .gap_from_ms = lease_number(json, "gap_from_ms"),
        .gap_until_ms = lease_number(json, "gap_until_ms")};
    progress_copy(progress, &stored);
}

void progress_clear(struct progress *progress)
{
    json_decref(progress->position);
    progress->position = NULL;
}

json_t *progress_encode(const struct progress *progress)
{
    const char *position = progress->position == NULL ? "" : json_string_value(progress->position);
    return json_pack("{s:s, s:I, s:I, s:I, s:I}", "position", position, "caught_up_ms",
                     (json_int_t)progress->caught_up_ms, "floor_ms", (json_int_t)progress->floor_ms,
                     "gap_from_ms", (json_int_t)progress->gap_from_ms, "gap_until_ms",
                     (json_int_t)progress->gap_until_ms);
}
