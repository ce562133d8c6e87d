#include "bench/push.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/progress.h"

#define NAME_BYTES 128
/* Sessions that are being opened at once. */
#define OPENING_MAX 256u
#define OPENING_US UINT64_C(120000000)
#define ARRIVAL_US UINT64_C(30000000)
#define ENDING_TURNS_MAX 1000u

struct push_device {
    struct push *push;
    struct columba_session *session;
    bool is_complete;
    bool is_served;
};

/* Begins every body. */
struct stamp {
    uint64_t sent_us;
    uint64_t number;
};

static void device_ask(struct push_device *device);

static bool is_measured(const struct load *load, uint64_t at_us)
{
    return at_us >= load->measure_from_us && at_us < load->measure_to_us;
}

static void event_take(struct push_device *device, const struct columba_session_event *event)
{
    struct push *push = device->push;
    struct stamp stamp;
    const struct columba_message *message = &event->message;
    if (event->type != COLUMBA_SESSION_MESSAGE || message->body_bytes < sizeof(stamp)) {
        return;
    }
    memcpy(&stamp, message->body, sizeof(stamp));
    push->came++;
    push->served += !device->is_served;
    device->is_served = true;
    if (is_measured(push->load, stamp.sent_us)) {
        histogram_add(&push->latencies, load_now_us() - stamp.sent_us);
    }
}

static void page_done(struct columba_future *future, void *user)
{
    struct push_device *device = user;
    struct push *push = device->push;
    push->asking--;
    const struct columba_session_page *page = columba_future_session(future);
    for (size_t i = 0; page && i < page->count; i++) {
        event_take(device, &page->events[i]);
    }
    if (page && page->is_complete && !device->is_complete) {
        device->is_complete = true;
        push->complete++;
    }
    enum columba_error_code code = columba_future_code(future);
    columba_future_destroy(future);
    push->trouble += code != COLUMBA_ERROR_OK;
    if (code != COLUMBA_ERROR_CANCELLED) {
        device_ask(device);
    }
}

static void device_ask(struct push_device *device)
{
    struct columba_future *next = columba_session_next(device->session, NULL);
    if (next) {
        device->push->asking++;
        columba_future_set_callback(next, page_done, device);
    }
}

static bool device_open(struct push *push, uint32_t number)
{
    const struct workload *workload = push->workload;
    struct push_device *device = &push->devices[number];
    struct columba_error_info error;
    char user[NAME_BYTES];
    snprintf(user, sizeof(user), "%s-%u-%u", workload->prefix, push->is_of_one ? 0 : number,
             push->is_of_one ? number + 1 : 1);
    *device = (struct push_device){.push = push};
    device->session = columba_session_open(
        clients_of_device(&push->clients, number),
        &(struct columba_session_new){.user = user, .device = "bench"}, &error);
    if (!device->session) {
        tool_say_error(workload->tool, "listening", &error);
        return false;
    }
    device_ask(device);
    return true;
}

/* Of all nodes together; 0: not known (said). */
static uint64_t nodes_memory(const struct push *push)
{
    const struct workload *workload = push->workload;
    struct node_cpu nodes;
    uint64_t bytes = 0;
    if (node_cpu_find(&nodes, workload->client, workload->tool->program)) {
        node_cpu_ask(&nodes, workload->client);
        bytes = node_cpu_finish(&nodes) ? nodes.nodes_rss_bytes : 0;
    }
    node_cpu_clear(&nodes);
    return bytes;
}

static bool devices_open(struct push *push)
{
    const struct workload *workload = push->workload;
    uint64_t end_us = load_now_us() + OPENING_US;
    progress_begin("devices", push->device_count);
    for (uint32_t opened = 0; push->complete < push->device_count;) {
        while (opened < push->device_count && opened - push->complete < OPENING_MAX) {
            if (!device_open(push, opened++)) {
                return false;
            }
        }
        clients_dispatch(&push->clients, 100);
        progress_set(push->complete);
        if (load_now_us() > end_us) {
            progress_end();
            tool_say(workload->tool, "only %u of %u devices had caught up after two minutes",
                     push->complete, push->device_count);
            return false;
        }
    }
    progress_end();
    return true;
}

bool push_begin(struct push *push)
{
    struct tool *tool = push->workload->tool;
    push->devices = calloc(push->device_count + 1, sizeof(*push->devices));
    if (!push->devices) {
        tool_say(tool, "out of memory");
        return false;
    }
    if (!clients_open(&push->clients, tool, push->device_count / CLIENTS_DEVICES_EACH + 1)) {
        return false;
    }
    uint64_t before = nodes_memory(push);
    bool is_good = devices_open(push);
    push->device_bytes = ((double)nodes_memory(push) - (double)before) / (push->device_count + 1.0);
    return is_good;
}

struct columba_future *push_send(struct load *load, void *context, uint64_t number,
                                 uint32_t *out_kind)
{
    struct push *push = context;
    const struct workload *workload = push->workload;
    static uint8_t body[COLUMBA_BODY_MAX_BYTES];
    char name[NAME_BYTES];
    char sender[NAME_BYTES];
    /* One after the other, in an order that jumps. */
    uint32_t conversation = (uint32_t)(number * 7919u % workload->conversations);
    const struct stamp stamp = {.sent_us = load_now_us(), .number = number};
    (void)load;
    snprintf(name, sizeof(name), "%s-%u", workload->prefix, conversation);
    snprintf(sender, sizeof(sender), "%s-%u-0", workload->prefix, conversation);
    memcpy(body, &stamp, sizeof(stamp));
    *out_kind = WORKLOAD_SEND;
    return columba_send(
        workload->client,
        &(struct columba_message_send){
            .from = sender, .to = name, .body = body, .body_bytes = workload->body_bytes},
        NULL);
}

bool push_is_newest(const struct push *push, const struct columba_message *message)
{
    struct stamp stamp;
    if (message->body_bytes < sizeof(stamp)) {
        return false;
    }
    memcpy(&stamp, message->body, sizeof(stamp));
    return stamp.number + 1 == push->load->issued;
}

uint64_t push_finish(struct push *push)
{
    return push_await(push, push->load->total * (push->is_of_one ? push->device_count : 1));
}

uint64_t push_await(struct push *push, uint64_t due)
{
    uint64_t end_us = load_now_us() + ARRIVAL_US;
    while (push->came < due && load_now_us() < end_us) {
        clients_dispatch(&push->clients, 100);
    }
    return push->came < due ? due - push->came : 0;
}

void push_clear(struct push *push)
{
    for (uint32_t i = 0; push->devices && i < push->device_count; i++) {
        columba_session_destroy(push->devices[i].session);
    }
    /* Their last pages are told as cancelled, to devices that have to be there. */
    for (uint32_t i = 0; push->asking > 0 && i < ENDING_TURNS_MAX; i++) {
        clients_dispatch(&push->clients, 1);
    }
    clients_close(&push->clients);
    free(push->devices);
}
