#include "bench/idle.h"

#include <stdio.h>
#include <unistd.h>

#include "bench/bare.h"

/* The allocator of the node gives back what the handshakes used only after a moment. */
#define SETTLE_SECONDS 2u

static json_int_t resident_bytes(const struct bare_crowd *crowd)
{
    json_t *info = bare_crowd_info(crowd);
    json_int_t bytes = json_integer_value(json_object_get(info, "rss_bytes"));
    json_decref(info);
    return bytes;
}

static void print(const struct tool *tool, uint32_t count, json_int_t before, json_int_t after)
{
    double each = (double)(after - before) / (double)count;
    if (tool->is_json) {
        json_t *object = json_pack("{s:s, s:i, s:I, s:I, s:f}", "mode", "idle", "connections",
                                   (int)count, "rss_before_bytes", before, "rss_after_bytes", after,
                                   "bytes_per_connection", each);
        json_dumpf(object, stdout, JSON_COMPACT | JSON_REAL_PRECISION(9));
        putchar('\n');
        json_decref(object);
        return;
    }
    printf("idle: %u connections, %.2f KiB of the node's memory each (%.1f MiB before, %.1f MiB "
           "after)\n",
           count, each / 1024, (double)before / 1048576, (double)after / 1048576);
}

bool idle_run(struct tool *tool, uint32_t connections)
{
    struct bare_crowd crowd;
    json_int_t before = bare_crowd_init(&crowd, tool) ? resident_bytes(&crowd) : 0;
    json_int_t after = 0;
    if (before > 0 && bare_crowd_open(&crowd, connections, 0)) {
        sleep(SETTLE_SECONDS);
        after = resident_bytes(&crowd);
    }
    if (after > 0) {
        print(tool, connections, before, after);
    }
    bare_crowd_close(&crowd);
    return after > 0;
}
