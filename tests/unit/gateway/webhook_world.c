#include "tests/unit/gateway/webhook_world.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/hlc.h"
#include "proto/record.h"

#define STEP_MS 20U
#define TICK_MS 200U
#define LATENCY_MS 100U
#define PAGE_ENTRIES 500U
#define GAP UINT32_MAX /* in place of a conversation */

struct poster {
    struct poster_config config;
    struct poster_outcome outcome;
    unsigned gateway;
    bool is_calling[CONVERSATIONS];
};

/* Its address stands for the gateway's client and loop. */
struct host {
    uv_loop_t loop;
    uv_timer_t *timer;
    struct poster poster;
};

struct value {
    char name[48];
    uint64_t revision;
    char *text;
    json_t *json;
};

struct columba_future {
    struct list link;
    unsigned gateway;
    columba_callback callback;
    void *context;
    struct columba_error_info error;
    struct columba_cas_value value;
    char *text;
    struct columba_record_page page;
    char position[16];
};

struct call {
    struct list link;
    struct poster *poster;
    uint64_t tag;
    unsigned conversation;
    unsigned number;
    uint64_t ends_ms;
    bool times_out;
};

struct world world;
static struct host hosts[GATEWAYS];
static struct value values[1 + WEBHOOK_PARTS];
static struct list futures;
static struct list calls;
static unsigned calls_at_once;
static uint64_t busy_until_ms;

static unsigned gateway_of(const void *host)
{
    return (unsigned)((const struct host *)host - hosts);
}

static struct id conversation_id(unsigned conversation)
{
    struct id id = {{0}};
    bytes_put_u32_be(id.bytes, (conversation % WEBHOOK_PARTS) << 29U | (conversation + 1));
    return id;
}

/* ---- clocks ---- */

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name */
__typeof__(clock_gettime) __wrap_clock_gettime;

int __wrap_clock_gettime(clockid_t clock, struct timespec *out_time)
{
    (void)clock;
    *out_time = (struct timespec){.tv_sec = (time_t)((START_MS + world.now_ms) / 1000),
                                  .tv_nsec = (long)(world.now_ms % 1000 * 1000000)};
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

uint64_t uv_now(const uv_loop_t *loop)
{
    (void)loop;
    return world.now_ms;
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *handle)
{
    hosts[gateway_of(loop)].timer = handle;
    return 0;
}

int uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout, uint64_t repeat)
{
    (void)timeout;
    assert_int_equal(repeat, TICK_MS);
    handle->timer_cb = cb;
    return 0;
}

int uv_timer_stop(uv_timer_t *handle)
{
    handle->timer_cb = NULL;
    return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb close_cb)
{
    close_cb(handle);
}

/* ---- the cluster ---- */

static struct value *value_of(const char *name)
{
    struct value *value = values;
    while (value->name[0] != '\0' && strcmp(value->name, name) != 0) {
        value++;
    }
    (void)snprintf(value->name, sizeof value->name, "%s", name);
    return value;
}

void value_set(const char *name, const char *text)
{
    struct value *value = value_of(name);
    free(value->text);
    json_decref(value->json);
    value->revision++;
    value->text = text == NULL ? NULL : strdup(text);
    value->json = text == NULL ? NULL : json_loads(text, 0, NULL);
}

const json_t *value_get(const char *name)
{
    return value_of(name)->json;
}

static struct columba_future *future_create(struct columba_client *client)
{
    struct columba_future *future = calloc(1, sizeof(*future));
    assert_non_null(future);
    future->gateway = gateway_of(client);
    future->error.code = world.is_unavailable ? COLUMBA_ERROR_UNAVAILABLE : COLUMBA_ERROR_OK;
    list_append(&futures, &future->link);
    return future;
}

struct columba_future *columba_cas_read(struct columba_client *client, const char *name,
                                        const struct columba_call *call)
{
    (void)call;
    const struct value *value = value_of(name);
    struct columba_future *future = future_create(client);
    future->value.revision = value->revision;
    if (value->text != NULL) {
        future->text = strdup(value->text);
        future->value.value = future->text;
        future->value.value_bytes = strlen(value->text);
    }
    return future;
}

struct columba_future *columba_cas(struct columba_client *client,
                                   const struct columba_cas_change *change,
                                   const struct columba_call *call)
{
    if (!world.is_unavailable && change->revision == value_of(change->name)->revision) {
        value_set(change->name, change->value);
    }
    return columba_cas_read(client, change->name, call);
}

static void page_fill(struct columba_future *future, const struct columba_records_read *read,
                      unsigned from)
{
    const unsigned readable_end = world.is_log_hidden ? from : world.log_end;
    const unsigned end = MIN(from + PAGE_ENTRIES, readable_end);
    struct columba_record *records = calloc(end - from + 1, sizeof(*records));
    struct columba_record_page *page = &future->page;
    assert_non_null(records);
    for (unsigned i = from; i < end; i++) {
        const struct id id = conversation_id(world.log[i].conversation);
        if (record_part_of(&id, read->parts) == read->part) {
            records[page->count].key = &world.log[i];
            page->count++;
        }
    }
    (void)snprintf(future->position, sizeof future->position, "%u", end);
    future->text = (char *)records;
    page->records = records;
    page->position = future->position;
    page->more = end < readable_end;
    page->nodes_unread = world.nodes_unread;
    page->reached_ms = START_MS + (page->more ? world.log[end].logged_ms : world.now_ms);
    if (world.has_late_entry && page->count > 0) {
        world.has_late_entry = false;
        world.log_end++;
    }
}

struct columba_future *columba_changes(struct columba_client *client,
                                       const struct columba_records_read *read,
                                       const struct columba_call *call)
{
    (void)call;
    struct columba_future *future = future_create(client);
    const unsigned from =
        read->position == NULL ? world.log_end : (unsigned)strtoul(read->position, NULL, 10);
    world.pages++;
    if (from < world.log_floor) {
        future->error.code = COLUMBA_ERROR_POSITION_EXPIRED;
    } else {
        page_fill(future, read, from);
    }
    return future;
}

void columba_future_set_callback(struct columba_future *future, columba_callback callback,
                                 void *user)
{
    future->callback = callback;
    future->context = user;
}

enum columba_error_code columba_future_code(const struct columba_future *future)
{
    return future->error.code;
}

const struct columba_error_info *columba_future_error(const struct columba_future *future)
{
    return &future->error;
}

const struct columba_cas_value *columba_future_cas(const struct columba_future *future)
{
    return &future->value;
}

const struct columba_record_page *columba_future_records(const struct columba_future *future)
{
    return &future->page;
}

void columba_future_destroy(struct columba_future *future)
{
    if (future != NULL) {
        list_remove(&future->link);
        free(future->text);
        free(future);
    }
}

/* A callback may destroy any future, so each is taken from the front. */
static void futures_finish(void)
{
    struct list due;
    list_init(&due);
    list_move_all(&due, &futures);
    while (!list_is_empty(&due)) {
        struct columba_future *future = container_of(due.next, struct columba_future, link);
        list_remove(&future->link);
        if (world.is_frozen[future->gateway]) {
            list_append(&futures, &future->link);
        } else {
            future->callback(future, future->context);
        }
    }
}

/* ---- events: the body is two numbers, and padding ---- */

uint64_t events_record_types(uint32_t types)
{
    return types;
}

static struct webhook_event event_of(unsigned first, unsigned second, unsigned bytes)
{
    char *body = malloc(32 + bytes);
    assert_non_null(body);
    const size_t length = (size_t)snprintf(body, 32, "%u %u", first, second);
    memset(body + length, ' ', bytes);
    body[length + bytes] = '\0';
    return (struct webhook_event){.id = id_of_bytes(slice_of(body, length)), .body = body};
}

void events_add_record(struct event_sink *sink, const struct columba_record *record)
{
    const struct entry *entry = record->key;
    const struct id conversation = conversation_id(entry->conversation);
    const uint64_t stamp = hlc_of_unix_ms(START_MS + entry->written_ms);
    if (sink->wants(sink, &conversation) && stamp >= sink->first_stamp && !entry->is_deleted) {
        struct webhook_event event = event_of(entry->conversation, entry->number, entry->bytes);
        event.conversation = conversation;
        event.stamp = stamp;
        sink->add(sink, &event);
    }
}

void events_add_gap(struct event_sink *sink, const struct id *conversation, uint64_t from_ms,
                    uint64_t until_ms)
{
    struct webhook_event event = event_of(GAP, (unsigned)(until_ms - START_MS), 0);
    world.gap_from_ms = from_ms - START_MS;
    event.conversation = *conversation;
    sink->add(sink, &event);
}

/* ---- the backend ---- */

struct poster *poster_create(uv_loop_t *loop, const struct poster_config *config)
{
    struct poster *poster = &hosts[gateway_of(loop)].poster;
    *poster = (struct poster){.config = *config, .gateway = gateway_of(loop)};
    return poster;
}

static void call_destroy(struct call *call)
{
    if (call->conversation != GAP) {
        call->poster->is_calling[call->conversation] = false;
    }
    calls_at_once--;
    list_remove(&call->link);
    free(call);
}

void poster_destroy(struct poster *poster)
{
    list_for_each_safe(link, &calls)
    {
        struct call *call = container_of(link, struct call, link);
        if (call->poster == poster) {
            call_destroy(call);
        }
    }
}

bool poster_post(struct poster *poster, const struct id *id, const char *body, uint64_t tag)
{
    (void)id;
    struct call *call = malloc(sizeof(*call));
    char *rest = NULL;
    assert_non_null(call);
    *call = (struct call){.poster = poster, .tag = tag};
    call->conversation = (unsigned)strtoul(body, &rest, 10);
    call->number = (unsigned)strtoul(rest, NULL, 10);
    busy_until_ms =
        (world.is_serial ? MAX(busy_until_ms, world.now_ms) : world.now_ms) + LATENCY_MS;
    call->times_out = busy_until_ms > world.now_ms + TIMEOUT_MS;
    if (call->conversation != GAP) {
        struct conversation *conversation = &world.conversations[call->conversation];
        assert_false(poster->is_calling[call->conversation]);
        poster->is_calling[call->conversation] = true;
        conversation->calls++;
        conversation->called_ms = world.now_ms;
        call->times_out |= conversation->hangs;
    }
    call->ends_ms = call->times_out ? world.now_ms + TIMEOUT_MS : busy_until_ms;
    list_append(&calls, &call->link);
    calls_at_once++;
    world.calls++;
    world.calls_at_once_max = MAX(world.calls_at_once_max, calls_at_once);
    return true;
}

struct poster_outcome poster_outcome(const struct poster *poster)
{
    return poster->outcome;
}

/* Returns the problem. */
static const char *call_handle(const struct call *call)
{
    call->poster->outcome.retry_after_s = 0;
    world.timeouts += call->times_out;
    if (call->times_out || world.is_down) {
        return "no response";
    }
    if (call->conversation == GAP) {
        world.gaps++;
        world.gap_until_ms = call->number;
        return NULL;
    }
    struct conversation *conversation = &world.conversations[call->conversation];
    if (conversation->fails) {
        call->poster->outcome.retry_after_s = conversation->retry_after_s;
        return "status 429";
    }
    assert_in_range(call->number, 0, conversation->accepted);
    world.repeats += call->number < conversation->accepted;
    conversation->accepted += call->number == conversation->accepted;
    return NULL;
}

static void calls_finish(void)
{
    list_for_each_safe(link, &calls)
    {
        struct call *call = container_of(link, struct call, link);
        const struct poster *poster = call->poster;
        const uint64_t tag = call->tag;
        if (call->ends_ms <= world.now_ms && !world.is_frozen[poster->gateway]) {
            const char *problem = call_handle(call);
            call_destroy(call);
            poster->config.done(poster->config.context, tag, problem, slice_of_text(""));
        }
    }
}

/* ---- what tests do ---- */

void world_run(uint64_t for_ms)
{
    for (const uint64_t end_ms = world.now_ms + for_ms; world.now_ms < end_ms;) {
        world.now_ms += STEP_MS;
        futures_finish();
        calls_finish();
        for (unsigned i = 0; i < GATEWAYS && world.now_ms % TICK_MS == 0; i++) {
            if (world.gateways[i] != NULL && !world.is_frozen[i] &&
                hosts[i].timer->timer_cb != NULL) {
                hosts[i].timer->timer_cb(hosts[i].timer);
            }
        }
    }
}

struct entry *world_write(unsigned conversation)
{
    assert_true(world.log_end < ENTRIES_MAX);
    struct entry *entry = &world.log[world.log_end];
    *entry = (struct entry){.conversation = conversation,
                            .number = world.conversations[conversation].written,
                            .written_ms = world.now_ms,
                            .logged_ms = world.now_ms};
    world.conversations[conversation].written++;
    world.log_end++;
    return entry;
}

bool world_is_delivered(void)
{
    for (unsigned i = 0; i < CONVERSATIONS; i++) {
        if (world.conversations[i].accepted != world.conversations[i].written) {
            return false;
        }
    }
    return true;
}

void gateway_start(unsigned gateway)
{
    const struct webhook_config config = {.timeout_ms = TIMEOUT_MS,
                                          .calls_max = world.has_default_calls ? 16 : 512,
                                          .shares_parts = !world.has_default_calls};
    static struct log log = {.level = LOG_ERROR + 1};
    uv_loop_t *loop = &hosts[gateway].loop;
    assert_null(world.gateways[gateway]);
    world.gateways[gateway] = webhooks_create(&config, (struct columba_client *)loop, loop, &log);
}

void gateway_kill(unsigned gateway)
{
    webhooks_destroy(world.gateways[gateway]);
    world.gateways[gateway] = NULL;
    world.is_frozen[gateway] = false;
}

void gateway_stop(unsigned gateway)
{
    const uint64_t deadline_ms = world.now_ms + 2000;
    world.is_frozen[gateway] = false;
    while (!webhooks_drain(world.gateways[gateway])) {
        assert_true(world.now_ms < deadline_ms);
        world_run(STEP_MS);
    }
    gateway_kill(gateway);
}

int world_setup(void **state)
{
    (void)state;
    memset(&world, 0, sizeof world);
    memset(values, 0, sizeof values);
    list_init(&futures);
    list_init(&calls);
    busy_until_ms = 0;
    return 0;
}

int world_teardown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < GATEWAYS; i++) {
        gateway_kill(i);
    }
    for (unsigned i = 0; i <= WEBHOOK_PARTS; i++) {
        free(values[i].text);
        json_decref(values[i].json);
    }
    return list_is_empty(&futures) ? 0 : -1;
}
