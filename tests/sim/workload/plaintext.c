#include "tests/sim/workload/plaintext.h"

#include <string.h>

#include "node/store/row/key.h"
#include "tests/sim/host/host.h"

void plaintext_look(struct world *world, struct slice bytes, const char *where)
{
    if (bytes.size > 0 && memmem(bytes.data, bytes.size, WORLD_CANARY, strlen(WORLD_CANARY))) {
        findings_add(&world->findings, "the text of an encrypted message is in %s", where);
    }
}

static bool visit(void *context, struct slice key, struct slice value)
{
    plaintext_look(context, key, "a key on a host's disk");
    plaintext_look(context, value, "a value on a host's disk");
    return true;
}

void plaintext_look_at_hosts(struct world *world)
{
    static const uint8_t begin[1] = {0};
    static const uint8_t end[KEY_MAX_BYTES] = {[0 ... KEY_MAX_BYTES - 1] = 0xff};
    static const enum engine_space spaces[] = {SPACE_ROWS, SPACE_LOCAL};
    for (uint16_t i = 0; i < world->plan.node_count; i++) {
        struct engine *engine = world->hosts[i]->engine;
        for (size_t k = 0; k < sizeof spaces / sizeof spaces[0]; k++) {
            struct engine_scan scan = {.space = spaces[k],
                                       .tier = TIER_ALL,
                                       .begin = slice_of(begin, sizeof begin),
                                       .end = slice_of(end, sizeof end),
                                       .visit = visit,
                                       .context = world};
            if (engine->table->scan(engine, &scan) != COLUMBA_OK) {
                findings_add(&world->findings, "host %u: its disk cannot be read", i);
            }
        }
    }
}
