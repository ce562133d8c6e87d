#include "node/shell/os/memory_watch.h"

#include <inttypes.h>
#include <malloc.h>
#include <sys/prctl.h>

#include "node/shell/config/memory_plan.h"
#include "node/shell/config/option.h"
#include "node/shell/node.h"

/* Of the limit. The gaps leave room for one second's growth, and prevent flapping. */
#define TRIM_PERCENT 75u
#define RESUME_PERCENT 85u
#define THROTTLE_PERCENT 90u

void memory_watch_start(const struct config *config, struct log *log)
{
    const uint64_t ceiling = memory_plan_ceiling_bytes(config);
    if (ceiling > config->memory_limit_bytes) {
        log_warning(log, "memory_limit",
                    "explicit sizes let this node use %" PRIu64 " MiB, but memory_limit is %" PRIu64
                    " MiB. Raise it, or set memtable_size, both cache sizes and the memory sizes "
                    "under `limits` to auto",
                    ceiling / KIB / KIB, config->memory_limit_bytes / KIB / KIB);
    }
}

static uint64_t resident_percent(const struct config *config)
{
    size_t bytes = 0;
    (void)uv_resident_set_memory(&bytes);
    return (uint64_t)bytes * 100 / memory_plan_ceiling_bytes(config);
}

/* The kernel would fill the holes that trimming leaves in huge pages. A node that was started
 * without huge pages never gets them. */
static void huge_pages_suspend(bool suspends)
{
    static _Atomic bool is_suspended; /* like the setting, it outlives a reload of the ring */
    const bool is_off = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) != 0;
    if (suspends ? !is_off : is_suspended) {
        (void)prctl(PR_SET_THP_DISABLE, (unsigned long)suspends, 0UL, 0UL, 0UL);
        is_suspended = suspends;
    }
}

void memory_watch_poll(struct node *node)
{
    uint64_t percent = resident_percent(node->config);
#ifdef __GLIBC__
    if (percent >= TRIM_PERCENT && malloc_trim(0) != 0) {
        percent = resident_percent(node->config);
    }
#endif
    huge_pages_suspend(percent >= TRIM_PERCENT);
    uint64_t *admitted = &node->intake.limits.sides[INTAKE_CLIENTS].request_bytes;
    const uint64_t least = options[CONFIG_request_bytes_max].min;
    if (percent >= THROTTLE_PERCENT && *admitted > least) {
        *admitted = least;
        log_warning(node->log, "memory_short",
                    "%" PRIu64 "%% of memory_limit is in use: the node admits fewer client "
                    "requests. Raise memory_limit, or lower limits.connections_max",
                    percent);
    } else if (percent < RESUME_PERCENT && *admitted < node->config->request_bytes_max) {
        *admitted = node->config->request_bytes_max;
        log_info(node->log, "memory_recovered", "the node admits all client requests again");
    }
    node->intake.limits.fair.waiting_bytes = memory_plan_waiting_bytes(*admitted);
}
