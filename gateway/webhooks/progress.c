#include "gateway/webhooks/progress.h"

#include "base/wall_clock.h"
#include "proto/health.h"

#define PROGRESS_FORMAT 1

enum progress_state progress_stored_state(const struct progress *progress)
{
    const bool has_position = progress->position[0] != '\0';
    if (progress->gap_from_ms != 0) {
        return has_position ? PROGRESS_GAP_CLOSED : PROGRESS_GAP_OPEN;
    }
    return has_position ? PROGRESS_FOLLOWING : PROGRESS_NEW;
}

/* NULL: there is no value, and the stream begins now. */
static void progress_load(struct lease *lease, const json_t *json)
{
    struct progress *progress = lease->context;
    const char *position = json_string_value(json_object_get(json, "position"));
    (void)snprintf(progress->position, sizeof(progress->position), "%s",
                   position == NULL ? "" : position);
    progress->caught_up_ms = json == NULL ? wall_clock_ms() : lease_number(json, "caught_up_ms");
    progress->floor_ms = lease_number(json, "floor_ms");
    progress->gap_from_ms = lease_number(json, "gap_from_ms");
    progress->gap_until_ms = lease_number(json, "gap_until_ms");
    progress->state = (uint8_t)progress_stored_state(progress);
}

static json_t *progress_save(struct lease *lease)
{
    const struct progress *progress = lease->context;
    return json_pack("{s:s, s:I, s:I, s:I, s:I}", "position", progress->position, "caught_up_ms",
                     (json_int_t)progress->caught_up_ms, "floor_ms", (json_int_t)progress->floor_ms,
                     "gap_from_ms", (json_int_t)progress->gap_from_ms, "gap_until_ms",
                     (json_int_t)progress->gap_until_ms);
}

static void on_acquired(struct lease *lease)
{
    log_info(lease->log, "webhook_sender", "this gateway now sends the webhooks");
}

void progress_lease_init(struct lease *lease, struct progress *progress,
                         struct columba_client *client, uv_loop_t *loop, struct log *log)
{
    static const struct lease_kind kind = {.format = PROGRESS_FORMAT,
                                           .failure_event = "webhook_failed",
                                           .load = progress_load,
                                           .save = progress_save,
                                           .on_acquired = on_acquired};
    *lease = (struct lease){.kind = &kind,
                            .name = HEALTH_WEBHOOK_VALUE,
                            .context = progress,
                            .client = client,
                            .loop = loop,
                            .log = log};
    lease_init(lease);
}
