#include "node/shell/config/machine_cores.h"

#include <sched.h>
#include <stdbool.h>
#include <sys/param.h>

#include "node/shell/config/cgroup.h"

static uint64_t cores_of(uint64_t quota_us, uint64_t period_us)
{
    const bool has_quota = quota_us != UINT64_MAX && period_us != UINT64_MAX && period_us > 0;
    return has_quota ? quota_us / period_us : UINT64_MAX;
}

static uint64_t v1_limit(const char *folder)
{
    return cores_of(cgroup_number(folder, "cpu.cfs_quota_us", 0),
                    cgroup_number(folder, "cpu.cfs_period_us", 0));
}

static uint64_t v2_limit(const char *folder)
{
    return cores_of(cgroup_number(folder, "cpu.max", 0), cgroup_number(folder, "cpu.max", 1));
}

uint64_t cgroup_cores(const char *membership, const char *mount)
{
    static const struct cgroup_controller cpu = {"cpu", v1_limit, v2_limit};
    return cgroup_limit(&cpu, membership, mount);
}

uint64_t machine_cores(void)
{
    cpu_set_t allowed;
    /* It fails if the machine has more cores than the set can hold. */
    const uint64_t affinity = sched_getaffinity(0, sizeof allowed, &allowed) == 0
                                  ? (uint64_t)CPU_COUNT(&allowed)
                                  : CPU_SETSIZE;
    const uint64_t quota = cgroup_cores(CGROUP_MEMBERSHIP, CGROUP_MOUNT);
    return MAX(MIN(affinity, quota), 1);
}
