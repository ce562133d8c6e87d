#include "node/shell/config/machine_memory.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/shell/config/units.h"

/* UINT64_MAX: the file is missing, or says "max". */
static uint64_t limit_read(const char *path)
{
    char text[32] = "";
    uint64_t bytes;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return UINT64_MAX;
    }
    const bool is_read = fgets(text, sizeof text, file) != NULL;
    (void)fclose(file);
    text[strcspn(text, "\n")] = '\0';
    return is_read && units_parse_number(text, &bytes) ? bytes : UINT64_MAX;
}

/* Every ancestor counts. A container may see its own group at the root, under the host's name. */
static uint64_t lowest_limit(const char *mount, const char *controller, const char *group,
                             const char *file)
{
    uint64_t lowest = UINT64_MAX;
    for (size_t size = 0; size <= strlen(group); size++) {
        char path[PATH_MAX];
        if ((group[size] == '/' || group[size] == '\0') &&
            snprintf(path, sizeof path, "%s%s%.*s/%s", mount, controller, (int)size, group, file) <
                (int)sizeof path) {
            const uint64_t bytes = limit_read(path);
            lowest = MIN(lowest, bytes);
        }
    }
    return lowest;
}

/* A line is "ID:CONTROLLERS:GROUP"; see cgroups(7). */
static uint64_t line_limit(const char *line, const char *mount)
{
    static const char v1[] = ":memory:";
    static const char v2[] = "0::";
    if (strncmp(line, v2, strlen(v2)) == 0) {
        const uint64_t killed = lowest_limit(mount, "", line + strlen(v2), "memory.max");
        const uint64_t throttled = lowest_limit(mount, "", line + strlen(v2), "memory.high");
        return MIN(killed, throttled);
    }
    const char *found = strstr(line, v1);
    return found == NULL
               ? UINT64_MAX
               : lowest_limit(mount, "/memory", found + strlen(v1), "memory.limit_in_bytes");
}

uint64_t cgroup_memory_bytes(const char *membership, const char *mount)
{
    char line[PATH_MAX];
    uint64_t lowest = UINT64_MAX;
    FILE *file = fopen(membership, "re");
    if (file == NULL) {
        return lowest;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        const uint64_t bytes = line_limit(line, mount);
        lowest = MIN(lowest, bytes);
    }
    (void)fclose(file);
    return lowest;
}

/* A cgroup is also charged for socket buffers and the page cache. A machine has other programs. */
uint64_t machine_memory_share_bytes(void)
{
    const uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t cgroup = cgroup_memory_bytes("/proc/self/cgroup", "/sys/fs/cgroup");
    return cgroup < machine ? cgroup / 4 * 3 : machine / 2;
}
