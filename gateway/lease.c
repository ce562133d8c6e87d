#include "gateway/lease.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define RENEW_MS 1000U
#define EXPIRE_MS 10000U
#define WARNING_PAUSE_MS 60000U

/* Shorter than the lease, and than the gateway's drain. */
static const struct columba_call call = {.timeout_ms = 5000};

static void failure_note(struct lease *lease, const char *problem)
{
    lease->has_failed = true;
    if (uv_now(lease->loop) >= lease->warn_after_ms) {
        lease->warn_after_ms = uv_now(lease->loop) + WARNING_PAUSE_MS;
        log_warning(lease->log, lease->kind->failure_event, "cannot use the value %s: %s",
                    lease->name, problem);
    }
}

uint64_t lease_number(const json_t *json, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(json, key));
}

static void value_apply(struct lease *lease, const struct columba_cas_value *value)
{
    json_t *json = json_loadb(value->value, value->value_bytes, 0, NULL);
    const uint64_t format = lease_number(json, "format");
    const bool was_successor = lease->successor == lease->self;
    if (value->revision != lease->revision) {
        lease->revision = value->revision;
        lease->expires_ms = uv_now(lease->loop) + EXPIRE_MS;
    }
    lease->holder = lease_number(json, "holder");
    lease->successor = lease_number(json, "successor");
    lease->is_known = value->value == NULL || (format > 0 && format <= lease->kind->format);
    lease->is_held = lease->holder == lease->self;
    lease->is_free =
        lease->is_known && (lease->holder == 0 || uv_now(lease->loop) >= lease->expires_ms);
    if (!lease->is_known) {
        failure_note(lease, "its format is unknown; upgrade this gateway, or remove the value");
    } else if (!lease->is_held || was_successor) {
        lease->kind->load(lease, json);
    }
    json_decref(json);
}

static void on_value(struct columba_future *future, void *context)
{
    struct lease *lease = context;
    lease->future = NULL;
    lease->has_failed = false;
    if (columba_future_code(future) == COLUMBA_ERROR_OK) {
        value_apply(lease, columba_future_cas(future));
    } else {
        failure_note(lease, columba_future_error(future)->text);
    }
    columba_future_destroy(future);
    if (lease->kind->on_response != NULL) {
        lease->kind->on_response(lease);
    }
}

static void value_write(struct lease *lease, uint64_t holder, uint64_t successor)
{
    COLUMBA_ASSERT(lease->future == NULL);
    json_t *json = json_pack("{s:i, s:I, s:I}", "format", (int)lease->kind->format, "holder",
                             (json_int_t)holder, "successor", (json_int_t)successor);
    const bool is_whole = json_object_update_new(json, lease->kind->save(lease)) == 0;
    char *text = is_whole ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (text != NULL) {
        const struct columba_cas_change change = {.name = lease->name,
                                                  .revision = lease->revision,
                                                  .value = text,
                                                  .value_bytes = strlen(text)};
        lease->future = columba_cas(lease->client, &change, &call);
        columba_future_set_callback(lease->future, on_value, lease);
    }
    free(text);
}

void lease_read(struct lease *lease)
{
    COLUMBA_ASSERT(lease->future == NULL);
    lease->is_free = false;
    lease->future = columba_cas_read(lease->client, lease->name, &call);
    columba_future_set_callback(lease->future, on_value, lease);
}

void lease_tick(struct lease *lease)
{
    if (lease->is_standby) {
        lease->is_free = false;
    }
    if (lease->future != NULL || (uv_now(lease->loop) < lease->due_ms && !lease->is_free)) {
        return;
    }
    lease->due_ms = uv_now(lease->loop) + RENEW_MS;
    if (lease->is_held || lease->is_free) {
        lease->is_free = false;
        value_write(lease, lease->self, lease->is_held ? lease->successor : 0);
    } else {
        lease_read(lease);
    }
}

void lease_request(struct lease *lease)
{
    COLUMBA_ASSERT(!lease->is_held && lease->holder != 0);
    lease->successor = lease->self;
    value_write(lease, lease->holder, lease->self);
}

bool lease_is_current(const struct lease *lease)
{
    return lease->is_held && uv_now(lease->loop) < lease->expires_ms;
}

bool lease_release(struct lease *lease)
{
    if (lease->future == NULL && lease->is_held) {
        lease->is_held = false;
        value_write(lease, lease->successor, 0);
    }
    return lease->future == NULL;
}

void lease_init(struct lease *lease)
{
    lease->self = (uint64_t)randombytes_random() + 1;
    lease->kind->load(lease, NULL);
}

void lease_clear(struct lease *lease)
{
    columba_future_destroy(lease->future);
}
