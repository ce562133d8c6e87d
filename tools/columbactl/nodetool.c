#include "tools/columbactl/nodetool.h"

#include <stddef.h>
#include <string.h>

#define USE(command) "use 'columbactl " command "'"
#define RELOAD "edit the configuration file, then " USE("reload")
#define TABLE_SHOW "use 'columba table show TABLE'"

static const struct {
    const char *command;
    const char *advice;
} equivalents[] = {
    {"assassinate", USE("removenode NAME")},
    {"cfstats", TABLE_SHOW},
    {"cleanup", "nodes clean up by themselves after a ring change"},
    {"clearsnapshot", USE("snapshot delete NAME")},
    {"compactionstats", USE("tasks list")},
    {"listpendinghints", USE("hints list")},
    {"listsnapshots", USE("snapshot list")},
    {"pausehandoff", USE("hints pause")},
    {"proxyhistograms", USE("info")},
    {"rebuild", "to fill a new data centre, " USE("alter replication DC=N")},
    {"reloadssl", "a node reloads its identity when the file changes"},
    {"resumehandoff", USE("hints resume")},
    {"scrub", "a node recovers from corruption by itself; to look for it, " USE("verify")},
    {"setcompactionthroughput", RELOAD},
    {"setlogginglevel", RELOAD},
    {"settimeout", RELOAD},
    {"stop", USE("tasks abort ID")},
    {"tablestats", TABLE_SHOW},
    {"toppartitions", USE("top")},
    {"tpstats", USE("info")},
    {"truncatehints", USE("hints truncate")},
};

const char *nodetool_advice(const char *command)
{
    for (size_t i = 0; i < sizeof(equivalents) / sizeof(equivalents[0]); i++) {
        if (strcmp(equivalents[i].command, command) == 0) {
            return equivalents[i].advice;
        }
    }
    return NULL;
}
