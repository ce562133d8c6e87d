#include "node/shell/config/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "node/shell/config/units.h"

uint64_t cgroup_number(const char *folder, const char *file, unsigned word)
{
    char path[PATH_MAX];
    char line[64] = "";
    if (snprintf(path, sizeof path, "%s/%s", folder, file) >= (int)sizeof path) {
        return UINT64_MAX;
    }
    FILE *opened = fopen(path, "re");
    if (opened == NULL) {
        return UINT64_MAX;
    }
    char *rest = fgets(line, sizeof line, opened);
    (void)fclose(opened);
    const char *text = NULL;
    for (unsigned i = 0; i <= word; i++) {
        text = strsep(&rest, " \n");
    }
    uint64_t number = 0;
    return text != NULL && units_parse_number(text, &number) ? number : UINT64_MAX;
}

/* Every ancestor counts. A container may see its own group at the root, under the host's name. */
static uint64_t lowest_limit(const char *mount, const char *hierarchy, const char *group,
                             uint64_t (*limit_of)(const char *folder))
{
    uint64_t lowest = UINT64_MAX;
    for (size_t size = 0; size <= strlen(group); size++) {
        char folder[PATH_MAX];
        if ((group[size] == '/' || group[size] == '\0') &&
            snprintf(folder, sizeof folder, "%s/%s%.*s", mount, hierarchy, (int)size, group) <
                (int)sizeof folder) {
            const uint64_t limit = limit_of(folder);
            lowest = MIN(lowest, limit);
        }
    }
    return lowest;
}

/* Controllers that share a hierarchy are mounted under their list, often with a link for each. */
static uint64_t v1_limit(const struct cgroup_controller *controller, const char *line,
                         const char *mount)
{
    char hierarchy[255];
    char list[sizeof hierarchy + 2];
    char wanted[32];
    int group = 0;
    if (sscanf(line, "%*[0-9]:%254[^:]:%n", hierarchy, &group) != 1 || group == 0) {
        return UINT64_MAX;
    }
    (void)snprintf(list, sizeof list, ",%s,", hierarchy);
    (void)snprintf(wanted, sizeof wanted, ",%s,", controller->name);
    if (strstr(list, wanted) == NULL) {
        return UINT64_MAX;
    }
    const uint64_t listed = lowest_limit(mount, hierarchy, line + group, controller->v1_limit);
    const uint64_t linked =
        lowest_limit(mount, controller->name, line + group, controller->v1_limit);
    return MIN(listed, linked);
}

/* A line is "ID:CONTROLLERS:GROUP"; see cgroups(7). */
uint64_t cgroup_limit(const struct cgroup_controller *controller, const char *membership,
                      const char *mount)
{
    static const char v2[] = "0::";
    char line[PATH_MAX];
    uint64_t lowest = UINT64_MAX;
    FILE *file = fopen(membership, "re");
    if (file == NULL) {
        return lowest;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        const uint64_t limit =
            strncmp(line, v2, strlen(v2)) == 0
                ? lowest_limit(mount, "", line + strlen(v2), controller->v2_limit)
                : v1_limit(controller, line, mount);
        lowest = MIN(lowest, limit);
    }
    (void)fclose(file);
    return lowest;
}
