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

/* Controllers that share a hierarchy are mounted under their list, often with a link for each. */
static uint64_t v1_limit(const char *line, const char *mount)
{
    char folder[256] = "/";
    char list[sizeof folder + 2];
    int group = 0;
    if (sscanf(line, "%*[0-9]:%254[^:]:%n", folder + 1, &group) != 1 || group == 0) {
        return UINT64_MAX;
    }
    snprintf(list, sizeof list, ",%s,", folder + 1);
    if (strstr(list, ",memory,") == NULL) {
        return UINT64_MAX;
    }
    const uint64_t listed = lowest_limit(mount, folder, line + group, "memory.limit_in_bytes");
    const uint64_t linked = lowest_limit(mount, "/memory", line + group, "memory.limit_in_bytes");
    return MIN(listed, linked);
}

/* A line is "ID:CONTROLLERS:GROUP"; see cgroups(7). */
static uint64_t line_limit(const char *line, const char *mount)
{
    static const char v2[] = "0::";
    if (strncmp(line, v2, strlen(v2)) == 0) {
        const uint64_t killed = lowest_limit(mount, "", line + strlen(v2), "memory.max");
        const uint64_t throttled = lowest_limit(mount, "", line + strlen(v2), "memory.high");
        return MIN(killed, throttled);
    }
    return v1_limit(line, mount);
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

uint64_t machine_memory_cgroup_bytes(void)
{
    return cgroup_memory_bytes("/proc/self/cgroup", "/sys/fs/cgroup");
}

/* A cgroup is also charged for socket buffers and the page cache. A machine has other programs. */
uint64_t machine_memory_share_bytes(void)
{
    const uint64_t machine = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t cgroup = machine_memory_cgroup_bytes();
    return cgroup < machine ? cgroup / 4 * 3 : machine / 2;
}
