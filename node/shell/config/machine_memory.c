#include "node/shell/config/machine_memory.h"

#include <sys/param.h>
#include <unistd.h>

#include "node/shell/config/cgroup.h"

static uint64_t v1_limit(const char *folder)
{
    return cgroup_number(folder, "memory.limit_in_bytes", 0);
}

static uint64_t v2_limit(const char *folder)
{
    const uint64_t killed = cgroup_number(folder, "memory.max", 0);
    const uint64_t throttled = cgroup_number(folder, "memory.high", 0);
    return MIN(killed, throttled);
}

uint64_t cgroup_memory_bytes(const char *membership, const char *mount)
{
    static const struct cgroup_controller memory = {"memory", v1_limit, v2_limit};
    return cgroup_limit(&memory, membership, mount);
}

uint64_t machine_memory_cgroup_bytes(void)
{
    return cgroup_memory_bytes(CGROUP_MEMBERSHIP, CGROUP_MOUNT);
}

/* A cgroup is also charged for socket buffers and the page cache. A machine has other programs. */
uint64_t machine_memory_share_bytes(void)
{
    const uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t cgroup = machine_memory_cgroup_bytes();
    return cgroup < machine ? cgroup / 4 * 3 : machine / 2;
}
