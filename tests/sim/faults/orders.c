#include "tests/sim/faults/orders.h"

#include "node/core/machine/tasks.h"
#include "tests/sim/host/host.h"

#define ORDER_MEAN_US 4000000u

static struct event repair_draw(struct random *random)
{
    struct event order = {.type = EVENT_REPAIR};
    if (random_chance(random, 500)) {
        order.repair.after = random_next(random);
        order.repair.up_to = random_next(random);
    }
    if (random_chance(random, 700)) {
        order.repair.tables = random_next(random);
    }
    return order;
}

static void order_step(struct host *host, const struct event *order)
{
    core_now(host->core, host_monotonic_ms(host), host_unix_ms(host));
    core_step(host->core, order);
    host_effects_drain(host);
    host_turn_soon(host);
}

static void order_give(struct host *host, struct random *random)
{
    struct task *repair = task_running(core_tasks(host->core), TASK_REPAIR);
    struct event order = {.type = EVENT_HINTS, .hints.gives_up = true};
    if (repair != NULL && random_chance(random, 500)) {
        trace_note(&host->world->trace, "host %u: its repair is aborted", host->index);
        repair->is_aborted = true;
        return;
    }
    if (random_chance(random, 600)) {
        order = repair_draw(random);
    }
    trace_note(&host->world->trace, "host %u: %s", host->index,
               order.type == EVENT_HINTS ? "its hints are dropped" : "a repair is ordered");
    order_step(host, &order);
}

static void order_due(void *context, uint64_t end_us)
{
    struct world *world = context;
    struct random *random = &world->orders;
    if (world_now_us(world) >= end_us) {
        return;
    }
    struct host *host = world->hosts[random_under(random, world->plan.node_count)];
    if (host->state == HOST_UP) {
        order_give(host, random);
    }
    schedule_after(&world->schedule, random_exponential(random, ORDER_MEAN_US), order_due, world,
                   end_us);
}

void orders_start(struct world *world, uint64_t for_us)
{
    if (world_has(world, EXTRA_HEALING) && world->plan.climate == CLIMATE_FOUL) {
        schedule_after(&world->schedule, ORDER_MEAN_US, order_due, world,
                       world_now_us(world) + for_us);
    }
}
