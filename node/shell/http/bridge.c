#include "node/shell/http/bridge.h"

#include "base/assert.h"
#include "node/shell/node.h"

#define SECOND_NS UINT64_C(1000000000)
#define FETCH_TIMEOUT_NS (2 * SECOND_NS)
#define STALL_NS (30 * SECOND_NS)
#define HEARTBEAT_MS 5000U

void bridge_init(struct bridge *bridge)
{
    *bridge = (struct bridge){0};
    const bool is_ready = uv_mutex_init(&bridge->mutex) == 0 && uv_cond_init(&bridge->changed) == 0;
    COLUMBA_ASSERT(is_ready); /* neither allocates on Linux */
}

void bridge_clear(struct bridge *bridge)
{
    uv_cond_destroy(&bridge->changed);
    uv_mutex_destroy(&bridge->mutex);
}

/* The report is built outside the lock, so that the HTTP thread can time out meanwhile. */
static void wake_fired(uv_async_t *wake)
{
    struct bridge *bridge = container_of(wake, struct bridge, wake);
    json_t *report = NULL;
    uv_mutex_lock(&bridge->mutex);
    bridge_builder *builder = bridge->wanted;
    uv_mutex_unlock(&bridge->mutex);
    if (builder == NULL) {
        return;
    }
    if (bridge->node->mode != NODE_STOPPING) {
        turn_begin(bridge->node);
        report = builder(bridge->node);
    }
    uv_mutex_lock(&bridge->mutex);
    if (bridge->wanted == builder) {
        bridge->wanted = NULL;
        bridge->report = report;
        report = NULL;
    }
    uv_mutex_unlock(&bridge->mutex);
    uv_cond_signal(&bridge->changed);
    json_decref(report);
}

static void node_publish(struct bridge *bridge, struct node *node)
{
    uv_mutex_lock(&bridge->mutex);
    bridge->node = node;
    bridge->heartbeat_ns = uv_hrtime();
    uv_mutex_unlock(&bridge->mutex);
}

static void heartbeat_fired(uv_timer_t *timer)
{
    struct bridge *bridge = container_of(timer, struct bridge, heartbeat);
    node_publish(bridge, bridge->node);
}

void bridge_attach(struct bridge *bridge, struct node *node)
{
    uv_async_init(&node->loop, &bridge->wake, wake_fired);
    uv_timer_init(&node->loop, &bridge->heartbeat);
    uv_timer_start(&bridge->heartbeat, heartbeat_fired, HEARTBEAT_MS, HEARTBEAT_MS);
    /* So that node_run can end. */
    uv_unref((uv_handle_t *)&bridge->wake);
    uv_unref((uv_handle_t *)&bridge->heartbeat);
    node_publish(bridge, node);
}

void bridge_detach(struct bridge *bridge)
{
    node_publish(bridge, NULL);
    uv_cond_signal(&bridge->changed);
    uv_close((uv_handle_t *)&bridge->wake, NULL);
    uv_close((uv_handle_t *)&bridge->heartbeat, NULL);
}

json_t *bridge_fetch(struct bridge *bridge, bridge_builder *builder)
{
    uv_mutex_lock(&bridge->mutex);
    bridge->wanted = builder;
    for (int timed_out = 0; bridge->node != NULL && bridge->wanted != NULL && timed_out == 0;) {
        uv_async_send(&bridge->wake);
        timed_out = uv_cond_timedwait(&bridge->changed, &bridge->mutex, FETCH_TIMEOUT_NS);
    }
    json_t *report = bridge->report;
    bridge->report = NULL;
    bridge->wanted = NULL;
    uv_mutex_unlock(&bridge->mutex);
    return report;
}

bool bridge_is_stalled(struct bridge *bridge)
{
    uv_mutex_lock(&bridge->mutex);
    const bool is_stalled = bridge->node != NULL && uv_hrtime() - bridge->heartbeat_ns > STALL_NS;
    uv_mutex_unlock(&bridge->mutex);
    return is_stalled;
}
