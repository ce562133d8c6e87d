#include "node/upgrade/raise.h"

#include <stdio.h>

#include "base/assert.h"

static_assert(CLUSTER_FORMAT_MAX - CLUSTER_FORMAT_MIN <= 1,
              "a rolling upgrade spans one format; older data is raised");

/* The first release that has CLUSTER_FORMAT_MIN. */
#define LAST_RELEASE "0.6.0"

static uint16_t format_raised(uint16_t format)
{
    return format < CLUSTER_FORMAT_MIN ? CLUSTER_FORMAT_MIN : format;
}

struct formats raise_formats(struct formats formats)
{
    COLUMBA_ASSERT(formats.active >= STORED_FORMAT_MIN && formats.active <= formats.stored);
    COLUMBA_ASSERT(formats.stored <= formats.supported);
    formats.stored = format_raised(formats.stored);
    formats.active = format_raised(formats.active);
    return formats;
}

struct formats raise_backup(uint16_t format)
{
    return raise_formats((struct formats){.supported = CLUSTER_FORMAT_MAX,
                                          .origin = format,
                                          .stored = format,
                                          .active = STORED_FORMAT_MIN});
}

enum columba_error raise_directory_check(const struct formats *formats, char *out_text, size_t size)
{
    if (formats->active >= CLUSTER_FORMAT_MIN) {
        return COLUMBA_OK;
    }
    snprintf(out_text, size,
             "has cluster format %u, but columba " COLUMBA_VERSION
             " needs %u. Nothing was changed. "
             "Stop all nodes and run `columbad --config FILE --upgrade-data` for each, or first "
             "upgrade the running cluster to " LAST_RELEASE " and finalize it",
             formats->active, CLUSTER_FORMAT_MIN);
    return ERR_OLDER_FORMAT;
}

enum columba_error raise_peer_check(uint32_t protocol, char *out_text, size_t size)
{
    if (protocol >= PROTOCOL_OF_FORMAT(CLUSTER_FORMAT_MIN)) {
        return COLUMBA_OK;
    }
    snprintf(out_text, size,
             "it runs in cluster format %u, but columba " COLUMBA_VERSION " needs %u. Stop all "
             "nodes and run `columbad --config FILE --upgrade-data` for each, or first upgrade the "
             "running cluster to " LAST_RELEASE " and finalize it",
             FORMAT_OF_PROTOCOL(protocol), CLUSTER_FORMAT_MIN);
    return ERR_OLDER_FORMAT;
}
