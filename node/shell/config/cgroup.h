/* The limits of a process's cgroups, v1 or v2. UINT64_MAX stands for none. */
#ifndef COLUMBA_NODE_SHELL_CGROUP_H
#define COLUMBA_NODE_SHELL_CGROUP_H

#include <stdint.h>

#define CGROUP_MEMBERSHIP "/proc/self/cgroup"
#define CGROUP_MOUNT "/sys/fs/cgroup"

struct cgroup_controller {
    const char *name;
    /* The limit of the group in this folder. */
    uint64_t (*v1_limit)(const char *folder);
    uint64_t (*v2_limit)(const char *folder);
};

/* The lowest limit of the groups listed in the file `membership` and of their ancestors, in the
 * hierarchy at `mount`. */
uint64_t cgroup_limit(const struct cgroup_controller *controller, const char *membership,
                      const char *mount);
/* A word of the file's first line, counted from 0. UINT64_MAX: it is missing, "max" or negative. */
uint64_t cgroup_number(const char *folder, const char *file, unsigned word);

#endif
