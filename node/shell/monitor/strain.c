#include "node/shell/monitor/strain.h"

#include "base/assert.h"
#include "node/shell/node.h"
#include "node/shell/storage/storage.h"
#include "node/store/engine/write_pressure.h"

#define SMOOTHING 16

void strain_tick(struct strain *strain, const struct node *node)
{
    const uint64_t cpu_ns = turn_cpu_ns();
    const uint64_t now_ns = node->turn.now_ns;
    COLUMBA_ASSERT(node->engine != NULL);
    if (strain->sampled_ns != 0 && now_ns > strain->sampled_ns && cpu_ns >= strain->cpu_ns) {
        const double load =
            (double)(cpu_ns - strain->cpu_ns) / (double)(now_ns - strain->sampled_ns);
        strain->core_load += (load - strain->core_load) / SMOOTHING;
    }
    const double pressure = (double)storage_pressure(node->engine) / WRITE_PRESSURE_MAX;
    strain->write_pressure += (pressure - strain->write_pressure) / SMOOTHING;
    strain->sampled_ns = now_ns;
    strain->cpu_ns = cpu_ns;
}
