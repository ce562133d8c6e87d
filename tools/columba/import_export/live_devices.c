#include "tools/columba/import_export/live_devices.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/progress.h"

/* That are being linked at once. */
#define OPENING_MAX 128u
/* Without one more that is complete. */
#define OPENING_SECONDS 60
/* One of so many goes away. */
#define LEAVERS_EACH 10u
/* For so much of the replay, in hundredths. */
#define AWAY_PERCENT 20u

static void device_ask(struct live_device *device);

static bool told_add(struct live_device *device, const struct columba_id *message)
{
    if (device->told_count == device->told_capacity) {
        size_t capacity = 2 * device->told_capacity + 64;
        struct live_told *told = realloc(device->told, capacity * sizeof(*told));
        if (!told) {
            return false;
        }
        device->told = told;
        device->told_capacity = capacity;
    }
    device->told[device->told_count++] =
        (struct live_told){.message = *message, .session = device->session_count};
    return true;
}

/* As an application stores a page: its messages, and where the device is with them. */
static bool page_store(struct live_device *device, const struct columba_session_page *page)
{
    for (size_t i = 0; i < page->count; i++) {
        const struct columba_session_event *event = &page->events[i];
        device->devices->events++;
        if (event->type != COLUMBA_SESSION_MESSAGE) {
            continue;
        }
        if (!told_add(device, &event->message.id)) {
            return false;
        }
        device->devices->told_of(device->devices->context, device, event);
    }
    void *cursor = realloc(device->cursor, page->cursor_bytes + 1);
    if (!cursor) {
        return false;
    }
    memcpy(cursor, page->cursor, page->cursor_bytes);
    device->cursor = cursor;
    device->cursor_bytes = page->cursor_bytes;
    device->is_complete |= page->is_complete;
    return true;
}

static void device_lose(struct live_device *device, const struct columba_error_info *error)
{
    if (!device->is_lost) {
        tool_say_error(device->devices->tool, device->user, error);
    }
    device->is_lost = true;
}

static void page_came(struct columba_future *future, void *user)
{
    struct live_device *device = user;
    const struct columba_session_page *page = columba_future_session(future);
    enum columba_error_code code = columba_future_code(future);
    device->asking = NULL;
    if (page && !page_store(device, page)) {
        device->is_lost = true;
        tool_say(device->devices->tool, "out of memory");
    } else if (code == COLUMBA_ERROR_DISPLACED || code == COLUMBA_ERROR_UNLINKED) {
        device_lose(device, columba_future_error(future));
    } else if (page) {
        device_ask(device);
    }
    columba_future_destroy(future);
}

static void device_ask(struct live_device *device)
{
    struct columba_future *next = columba_session_next(device->session, NULL);
    if (next) {
        device->asking = next;
        columba_future_set_callback(next, page_came, device);
    }
}

static bool device_begin(struct live_device *device)
{
    struct live_devices *devices = device->devices;
    struct columba_error_info error;
    const struct columba_session_new open = {.user = device->user,
                                             .device = devices->name,
                                             .cursor =
                                                 device->cursor_bytes > 0 ? device->cursor : NULL,
                                             .cursor_bytes = device->cursor_bytes};
    device->session = columba_session_open(
        clients_of_device(&devices->clients, (size_t)(device - devices->all)), &open, &error);
    if (!device->session) {
        device_lose(device, &error);
        return false;
    }
    device->session_count++;
    device->is_complete = false;
    device_ask(device);
    return true;
}

static void session_closed(struct columba_future *future, void *user)
{
    columba_future_destroy(future);
    columba_session_destroy(user);
}

/* Half of them say goodbye, and half of each have stored where they were. */
static void device_go(struct live_device *device, size_t leaver)
{
    struct columba_session *session = device->session;
    columba_future_destroy(device->asking);
    device->asking = NULL;
    device->session = NULL;
    device->devices->departures++;
    if (leaver % 4 >= 2) {
        device->cursor_bytes = 0;
    }
    struct columba_future *closed = leaver % 2 == 0 ? NULL : columba_session_close(session, NULL);
    if (closed) {
        columba_future_set_callback(closed, session_closed, session);
    } else {
        columba_session_destroy(session);
    }
}

void live_devices_come_and_go(struct live_devices *devices, uint64_t done, uint64_t total)
{
    for (size_t i = 0; i < devices->count; i += LEAVERS_EACH) {
        struct live_device *device = &devices->all[i];
        size_t leaver = i / LEAVERS_EACH;
        uint64_t from = total * (5 + leaver * 7 % 70) / 100;
        bool is_away = done >= from && done < from + total * AWAY_PERCENT / 100 && done < total;
        if (device->is_lost) {
            continue;
        }
        if (is_away && device->session) {
            device_go(device, leaver);
        } else if (!is_away && !device->session) {
            device_begin(device);
        }
    }
}

void live_devices_turn(struct live_devices *devices, int timeout_ms)
{
    clients_dispatch(&devices->clients, timeout_ms);
    for (size_t i = 0; i < devices->count; i++) {
        struct live_device *device = &devices->all[i];
        if (device->session && !device->asking && !device->is_lost) {
            device_ask(device);
        }
    }
}

bool live_devices_open(struct live_devices *devices, struct tool *tool, const char *const *users,
                       size_t user_count, size_t devices_max)
{
    devices->users_each =
        devices_max == 0 || user_count == 0 ? 1 : (user_count - 1) / devices_max + 1;
    size_t count = (user_count + devices->users_each - 1) / devices->users_each;
    devices->tool = tool;
    snprintf(devices->name, sizeof(devices->name), "replay %08x", randombytes_random());
    devices->all = calloc(count + 1, sizeof(devices->all[0]));
    if (!devices->all) {
        tool_say(tool, "out of memory");
        return false;
    }
    devices->count = count;
    for (size_t i = 0; i < count; i++) {
        devices->all[i] =
            (struct live_device){.devices = devices, .user = users[i * devices->users_each]};
    }
    return clients_open(&devices->clients, tool, count / CLIENTS_DEVICES_EACH + 1);
}

static size_t count_complete(const struct live_devices *devices, size_t begun, bool *out_any_lost)
{
    size_t complete = 0;
    *out_any_lost = false;
    for (size_t i = 0; i < begun; i++) {
        complete += devices->all[i].is_complete;
        *out_any_lost |= devices->all[i].is_lost;
    }
    return complete;
}

bool live_devices_begin(struct live_devices *devices)
{
    size_t begun = 0;
    size_t complete = 0;
    time_t latest = time(NULL);
    progress_begin("devices", devices->count);
    while (complete < devices->count) {
        while (begun < devices->count && begun - complete < OPENING_MAX) {
            if (!device_begin(&devices->all[begun++])) {
                return false;
            }
        }
        live_devices_turn(devices, 100);
        bool is_any_lost;
        size_t now_complete = count_complete(devices, begun, &is_any_lost);
        if (is_any_lost) {
            return false; /* said */
        }
        latest = now_complete > complete ? time(NULL) : latest;
        complete = now_complete;
        progress_set(complete);
        if (time(NULL) - latest > OPENING_SECONDS) {
            tool_say(devices->tool, "only %zu of %zu devices have caught up", complete,
                     devices->count);
            return false;
        }
    }
    progress_end();
    return true;
}

static int told_order(const void *left, const void *right)
{
    const struct live_told *first = left;
    const struct live_told *second = right;
    int order = memcmp(&first->message, &second->message, sizeof(first->message));
    return order != 0 ? order
                      : (first->session > second->session) - (first->session < second->session);
}

void live_devices_sort(struct live_devices *devices)
{
    for (size_t i = 0; i < devices->count; i++) {
        struct live_device *device = &devices->all[i];
        if (device->told_count > 0) {
            qsort(device->told, device->told_count, sizeof(device->told[0]), told_order);
        }
    }
}

void live_devices_leave(struct live_devices *devices)
{
    for (size_t i = 0; i < devices->count; i++) {
        struct live_device *device = &devices->all[i];
        columba_future_destroy(device->asking);
        columba_session_destroy(device->session);
        device->asking = NULL;
        device->session = NULL;
    }
}

void live_devices_close(struct live_devices *devices)
{
    live_devices_leave(devices);
    for (size_t i = 0; i < devices->count; i++) {
        struct live_device *device = &devices->all[i];
        free(device->cursor);
        free(device->told);
    }
    clients_close(&devices->clients);
    free(devices->all);
    *devices = (struct live_devices){0};
}
