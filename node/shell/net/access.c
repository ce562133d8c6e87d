#include "node/shell/net/access.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "proto/device_keys.h"
#include "proto/request.h"
#include "proto/wide.h"

/* More than a check names. */
#define CHECK_ROWS 16u
/* Devices per connection whose last check is cached. A collision only costs another check. */
#define LEASES_MAX 32768u

struct device_lease {
    struct delegation holder;
    uint64_t until_ms;
};

static struct device_lease *lease_slot(const struct access *access, const struct delegation *holder)
{
    return &access->leases[XXH3_64bits(holder, sizeof *holder) % LEASES_MAX];
}

static bool lease_is_valid(const struct access *access, const struct access_caller *caller)
{
    if (access->leases == NULL) {
        return false;
    }
    const struct device_lease *lease = lease_slot(access, caller->delegation);
    return caller->now_ms < lease->until_ms &&
           memcmp(&lease->holder, caller->delegation, sizeof lease->holder) == 0;
}

static void lease_renew(struct access *access, const struct delegation *holder, uint64_t now_ms)
{
    if (access->leases == NULL) {
        access->leases = calloc(LEASES_MAX, sizeof *access->leases);
    }
    if (access->leases != NULL) {
        *lease_slot(access, holder) = (struct device_lease){*holder, now_ms + ACCESS_LEASE_MS};
    }
}

void access_clear(struct access *access)
{
    free(access->leases);
}

static bool delegated_task_init(const struct access *access, const struct access_caller *caller,
                                const struct message *request, struct access_task *out_task)
{
    const struct delegation *as = caller->delegation;
    const bool unlinks =
        request->type == MESSAGE_DEVICE_UNLINK && !id_is_zero(&request->device_unlink.device);
    const bool checks = unlinks || !lease_is_valid(access, caller);
    if (!checks || !request_may(request, &as->user)) {
        return false;
    }
    *out_task = (struct access_task){
        .step = ACCESS_DEVICE,
        .after_check = unlinks ? ACCESS_LIST : ACCESS_DONE,
        .delegation = *as,
        .is_session = request->type == MESSAGE_SYNC,
        .is_own_session =
            request->type == MESSAGE_SYNC && id_equal(&request->sync.device, &as->device),
        .user = as->user,
        .device = unlinks ? request->device_unlink.device : as->device,
    };
    return true;
}

/* A pinned key is never bound: its device is checked instead. */
static void pin_follow(const struct access *access, struct access_task *task)
{
    task->step = ACCESS_PINNED;
    task->pinned = access->pinned;
    task->after_check = task->after_check == ACCESS_BIND ? ACCESS_DONE : task->after_check;
}

bool access_task_init(const struct access *access, const struct access_caller *caller,
                      const struct message *request, struct access_task *out_task)
{
    if (!id_is_zero(&caller->delegation->user)) {
        return delegated_task_init(access, caller, request, out_task);
    }
    if (caller->certificate == NULL) {
        return false;
    }
    const bool is_user = caller->certificate->kind == CERTIFICATE_USER;
    if (caller->certificate->kind == CERTIFICATE_TOKEN || !id_is_zero(&access->unlinked)) {
        return false;
    }
    struct id user = caller->certificate->subject;
    struct id device = {{0}};
    enum access_step step = ACCESS_DONE;
    id_keyspace_set(&user, caller->keyspace);
    if (is_user && !request_may(request, &user)) {
        return false; /* the core refuses it */
    }
    if (request->type == MESSAGE_DEVICE_UNLINK) {
        user = request->device_unlink.user;
        device = request->device_unlink.device;
        step = ACCESS_LIST;
    } else if (request->type == MESSAGE_SYNC && is_user && id_is_zero(&access->pinned) &&
               (!id_equal(&request->sync.device, &access->bound) ||
                caller->now_ms >= access->bound_until_ms)) {
        device = request->sync.device;
        step = ACCESS_BIND;
    }
    step = id_is_zero(&device) ? ACCESS_DONE : step; /* no device has that id */
    if (step == ACCESS_DONE && (!is_user || caller->now_ms < access->checked_until_ms)) {
        return false;
    }
    *out_task = (struct access_task){.step = is_user ? ACCESS_CHECK : step,
                                     .after_check = step,
                                     .is_session = request->type == MESSAGE_SYNC,
                                     .user = user,
                                     .device = device,
                                     .issued_ms = caller->certificate->issued_ms,
                                     .is_of_user_key = is_user};
    memcpy(out_task->own, caller->certificate->key, NOISE_KEY_BYTES);
    if (!id_is_zero(&access->pinned)) {
        pin_follow(access, out_task);
    }
    return true;
}

void access_task_clear(struct access_task *task)
{
    free(task->linked);
}

/* Removing another device's push token is no impersonation, and an unlink could do the same. */
static bool speaks_for_other(const struct message *request, const struct id *device)
{
    if (request->type == MESSAGE_DEVICE_SET && request->device_set.push_token.size > 0) {
        const struct id named = id_of_name(ID_DEVICE, request->device_set.device);
        return !id_equal(&named, device);
    }
    return request->type == MESSAGE_SYNC && !id_equal(&request->sync.device, device);
}

enum columba_error access_refusal(const struct access *access, const struct message *request)
{
    if (id_is_zero(&access->unlinked)) {
        const bool is_other_device =
            !id_is_zero(&access->pinned) && speaks_for_other(request, &access->pinned);
        return is_other_device ? ERR_FORBIDDEN : COLUMBA_OK;
    }
    return request->type == MESSAGE_SYNC && id_equal(&request->sync.device, &access->unlinked)
               ? ERR_UNLINKED
               : ERR_UNTRUSTED;
}

/* ---- questions ---- */

static struct message rows_read(const struct access_task *task, struct slice from)
{
    return (struct message){.type = MESSAGE_WIDE_READ,
                            .wide_read = {.partition = device_keys_partition(&task->user),
                                          .from = from,
                                          .consistency = task->level}};
}

static struct message own_rows_read(struct access_task *task)
{
    struct message read = rows_read(task, slice_of(NULL, 0));
    struct writer keys = writer_of(task->row_key, sizeof task->row_key);
    uint8_t key[ACCESS_ROW_KEY_BYTES] = {0};
    memcpy(key, task->own, NOISE_KEY_BYTES);
    writer_sized(&keys, device_keys_suspension());
    writer_sized(&keys, device_keys_fence());
    writer_sized(&keys, slice_of(key, NOISE_KEY_BYTES));
    writer_sized(&keys, slice_of(key, DEVICE_KEYS_PIN_BYTES));
    if (task->after_check == ACCESS_BIND) {
        memcpy(key + NOISE_KEY_BYTES, task->device.bytes, ID_BYTES);
        writer_sized(&keys, slice_of(key, sizeof key));
    }
    COLUMBA_ASSERT(!keys.failed);
    read.wide_read.keys = writer_done(&keys);
    read.wide_read.limit = CHECK_ROWS;
    return read;
}

/* The first of the key's bindings. */
static struct message binding_read(struct access_task *task)
{
    uint8_t *from = task->row_key;
    uint8_t *to = from + ACCESS_ROW_KEY_BYTES;
    memcpy(from, task->own, NOISE_KEY_BYTES);
    memset(from + NOISE_KEY_BYTES, 0, ID_BYTES);
    memcpy(to, task->own, NOISE_KEY_BYTES);
    memset(to + NOISE_KEY_BYTES, UINT8_MAX, ID_BYTES + 1);
    struct message read = rows_read(task, slice_of(from, ACCESS_ROW_KEY_BYTES));
    read.wide_read.to = slice_of(to, ACCESS_ROW_KEY_BYTES + 1);
    read.wide_read.limit = 1;
    return read;
}

static struct slice binding_key(struct access_task *task, const struct id *device)
{
    memcpy(task->row_key, task->own, NOISE_KEY_BYTES);
    memcpy(task->row_key + NOISE_KEY_BYTES, device->bytes, ID_BYTES);
    return slice_of(task->row_key, ACCESS_ROW_KEY_BYTES);
}

static struct message row_write(struct access_task *task, struct slice key)
{
    struct wide_column column = {.kind = WIDE_LAST,
                                 .expires_ms =
                                     task->step == ACCESS_REPIN ? DEVICE_KEYS_PIN_TTL_MS : 0,
                                 .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                 .value = slice_of(task->device.bytes, ID_BYTES)};
    struct writer columns = writer_of(task->columns, sizeof task->columns);
    wide_column_write(&columns, &column);
    column.name = slice_of_text(DEVICE_KEYS_USER_COLUMN);
    column.value = slice_of(task->user.bytes, ID_BYTES);
    wide_column_write(&columns, &column);
    COLUMBA_ASSERT(!columns.failed);
    return (struct message){.type = MESSAGE_WIDE_WRITE,
                            .wide_write = {.partition = device_keys_partition(&task->user),
                                           .key = key,
                                           .columns = writer_done(&columns),
                                           .consistency = task->level}};
}

/* Without a device, an id that no device has: the read then checks only for a suspension. */
static struct id delegated_caller(const struct access_task *task)
{
    return id_is_zero(&task->delegation.device) ? task->user : task->delegation.device;
}

struct message access_question(struct access_task *task)
{
    switch (task->step) {
    case ACCESS_CHECK:
        return own_rows_read(task);
    case ACCESS_DEVICE:
        return (struct message){
            .type = MESSAGE_DEVICES_READ,
            .devices_read = {.user = task->user, .caller = delegated_caller(task)}};
    case ACCESS_PINNED:
        return (struct message){.type = MESSAGE_DEVICES_READ,
                                .devices_read = {.user = task->user, .caller = task->pinned}};
    case ACCESS_BIND:
        return row_write(task, binding_key(task, &task->device));
    case ACCESS_SEEK:
        return binding_read(task);
    case ACCESS_REPIN:
        return row_write(task, slice_of(task->repinned, DEVICE_KEYS_PIN_BYTES));
    case ACCESS_SPARE:
        return row_write(task, binding_key(task, &(struct id){{0}}));
    case ACCESS_FENCE:
        return row_write(task, device_keys_fence());
    case ACCESS_LIST:
        return (struct message){.type = MESSAGE_DEVICES_READ, .devices_read = {.user = task->user}};
    case ACCESS_SCAN:
        return rows_read(task, slice_of(task->from, task->from_bytes));
    default:
        COLUMBA_ASSERT(task->step == ACCESS_BAR);
        return row_write(task, slice_of(task->barred, NOISE_KEY_BYTES));
    }
}

/* ---- answers ---- */

static bool binds(const struct message_wide_row *row, const struct id *device)
{
    return row->key.size == ACCESS_ROW_KEY_BYTES &&
           memcmp(row->key.data + NOISE_KEY_BYTES, device->bytes, ID_BYTES) == 0;
}

static void bound_note(struct access *access, struct access_task *task, uint64_t until_ms)
{
    access->bound = task->device;
    access->bound_until_ms = until_ms;
    task->step = ACCESS_DONE;
}

/* Sets task->fenced if the page has a fence that is not older than the key. */
static bool fence_applies(struct access_task *task, const struct message_wide_page *page)
{
    if (page->row_count == 0 || !slice_equal(page->rows[0].key, device_keys_fence())) {
        return false;
    }
    struct reader columns = reader_of(page->rows[0].columns);
    struct wide_column column;
    return wide_column_next(&columns, &column) && task->issued_ms <= hlc_unix_ms(column.stamp) &&
           id_from_slice(column.value, &task->fenced);
}

static void own_rows_take(struct access *access, struct access_task *task,
                          const struct message_wide_page *page, uint64_t now_ms)
{
    access->checked_until_ms = now_ms + ACCESS_LEASE_MS;
    task->step = task->after_check;
    for (uint32_t i = 0; i < page->row_count; i++) {
        const struct message_wide_row *row = &page->rows[i];
        struct reader columns = reader_of(row->columns);
        struct wide_column column;
        if (row->key.size == NOISE_KEY_BYTES && wide_column_next(&columns, &column) &&
            id_from_slice(column.value, &access->unlinked)) {
            task->step = ACCESS_DONE;
        } else if (row->key.size == DEVICE_KEYS_PIN_BYTES && wide_column_next(&columns, &column) &&
                   id_from_slice(column.value, &access->pinned) && id_is_zero(&access->unlinked)) {
            access->checked_until_ms = 0;
            pin_follow(access, task);
        } else if (task->step == ACCESS_BIND && binds(row, &task->device)) {
            bound_note(access, task, UINT64_MAX);
            access->passes_fences = true;
        }
    }
    if (!access->passes_fences && id_is_zero(&access->pinned) && id_is_zero(&access->unlinked) &&
        fence_applies(task, page)) {
        access->checked_until_ms = 0;
        task->step = ACCESS_SEEK;
    }
}

static void binding_take(struct access *access, struct access_task *task,
                         const struct message_wide_page *page, uint64_t now_ms)
{
    if (page->row_count == 0) {
        access->unlinked = task->fenced;
        task->step = ACCESS_DONE;
        return;
    }
    access->passes_fences = true;
    access->checked_until_ms = now_ms + ACCESS_LEASE_MS;
    task->step = task->after_check;
}

static bool shows_suspension(const struct message_wide_page *page)
{
    return page->row_count > 0 && slice_equal(page->rows[0].key, device_keys_suspension());
}

static bool shows_erasure(const struct access_task *task, const struct message *answer)
{
    if (task->step == ACCESS_DEVICE || task->step == ACCESS_PINNED) {
        return answer->type == MESSAGE_STATUS && answer->status.error == ERR_NOT_ALLOWED;
    }
    if (task->step != ACCESS_CHECK || answer->type != MESSAGE_WIDE_PAGE ||
        !shows_suspension(&answer->wide_page)) {
        return false;
    }
    struct reader columns = reader_of(answer->wide_page.rows[0].columns);
    struct wide_column column;
    bool is_erased = false;
    while (wide_column_next(&columns, &column)) {
        is_erased |= slice_equal(column.name, slice_of_text(DEVICE_KEYS_ERASED_COLUMN));
    }
    return is_erased;
}

static enum columba_error pinned_checked(struct access *access, struct access_task *task,
                                         enum columba_error error, uint64_t now_ms)
{
    if (error == ERR_UNLINKED) {
        access->unlinked = access->pinned;
        task->step = ACCESS_DONE;
    } else if (error == COLUMBA_OK) {
        access->checked_until_ms = now_ms + ACCESS_LEASE_MS;
        task->step = task->after_check;
    } else {
        return error;
    }
    return COLUMBA_OK;
}

static enum columba_error linked_take(struct access_task *task,
                                      const struct message_devices *devices)
{
    task->linked = calloc(devices->row_count + 1, sizeof *task->linked);
    if (task->linked == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < devices->row_count; i++) {
        if (!id_equal(&devices->rows[i].device, &task->device)) {
            task->linked[task->linked_count++] = devices->rows[i].device;
        }
    }
    task->needs_fence = task->linked_count < devices->row_count || devices->more;
    task->step = ACCESS_SCAN;
    return COLUMBA_OK;
}

/* Opening a session under another device's name does not make a key that device's only one. */
static bool is_only_key(const struct message_wide_page *page, const uint8_t *key,
                        const struct id *device)
{
    bool is_bound = false;
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (!binds(&page->rows[i], device)) {
            continue;
        }
        if (memcmp(page->rows[i].key.data, key, NOISE_KEY_BYTES) != 0) {
            return false;
        }
        is_bound = true;
    }
    return is_bound;
}

static bool is_spared(const struct access_task *task, const struct message_wide_page *page,
                      const uint8_t *key)
{
    bool is_needed = memcmp(key, task->own, NOISE_KEY_BYTES) == 0;
    for (uint32_t i = 0; i < task->linked_count && !is_needed; i++) {
        is_needed = is_only_key(page, key, &task->linked[i]);
    }
    return is_needed;
}

static bool pins(const struct message_wide_row *row, const struct id *device)
{
    struct reader columns = reader_of(row->columns);
    struct wide_column column;
    return row->key.size == DEVICE_KEYS_PIN_BYTES && wide_column_next(&columns, &column) &&
           slice_equal(column.value, slice_of(device->bytes, ID_BYTES));
}

/* By a bound key, by a pinned one, or through a gateway with a secret. */
static bool tells_how_device_connects(const struct message_wide_row *row, const struct id *device)
{
    return binds(row, device) || pins(row, device) ||
           slice_equal(row->key, slice_of(device->bytes, ID_BYTES));
}

static enum access_step step_after_scan(const struct access_task *task)
{
    if (!task->needs_fence) {
        return ACCESS_DONE;
    }
    return task->is_of_user_key && id_is_zero(&task->pinned) ? ACCESS_SPARE : ACCESS_FENCE;
}

static void scan_take(struct access_task *task, const struct message_wide_page *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        const uint8_t *key = page->rows[i].key.data;
        task->needs_fence &= !tells_how_device_connects(&page->rows[i], &task->device);
        if (pins(&page->rows[i], &task->device) &&
            memcmp(key, task->repinned, DEVICE_KEYS_PIN_BYTES) > 0) {
            memcpy(task->repinned, key, DEVICE_KEYS_PIN_BYTES);
            task->step = ACCESS_REPIN;
            return;
        }
        if (binds(&page->rows[i], &task->device) &&
            memcmp(key, task->barred, NOISE_KEY_BYTES) > 0 && !is_spared(task, page, key)) {
            memcpy(task->barred, key, NOISE_KEY_BYTES);
            task->step = ACCESS_BAR;
            return;
        }
    }
    if (!page->more || page->next.size >= sizeof task->from) {
        task->step = step_after_scan(task);
        return;
    }
    memcpy(task->from, page->next.data, page->next.size);
    task->from[page->next.size] = 0;
    task->from_bytes = page->next.size + 1;
}

enum columba_error access_answered(struct access *access, struct access_task *task,
                                   const struct message *answer, uint64_t now_ms)
{
    const enum columba_error error =
        answer->type == MESSAGE_STATUS ? answer->status.error : COLUMBA_OK;
    if (task->step == ACCESS_BIND) { /* a device is served while nothing can be written */
        bound_note(access, task, error == COLUMBA_OK ? UINT64_MAX : now_ms + ACCESS_LEASE_MS);
        return COLUMBA_OK;
    }
    if (shows_erasure(task, answer)) { /* a device stops and removes its copy after UNLINKED */
        return task->is_session ? ERR_UNLINKED : ERR_NOT_ALLOWED;
    }
    if (task->step == ACCESS_PINNED) {
        return pinned_checked(access, task, error, now_ms);
    }
    if (error == ERR_UNLINKED && !task->is_own_session) {
        return ERR_UNTRUSTED;
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    if (task->step == ACCESS_DEVICE) {
        lease_renew(access, &task->delegation, now_ms);
        task->step = task->after_check;
        return COLUMBA_OK;
    }
    if (task->step == ACCESS_LIST) {
        COLUMBA_ASSERT(answer->type == MESSAGE_DEVICES);
        return linked_take(task, &answer->devices);
    }
    if (task->step == ACCESS_BAR || task->step == ACCESS_REPIN) {
        task->step = ACCESS_SCAN;
        return COLUMBA_OK;
    }
    if (task->step == ACCESS_SPARE || task->step == ACCESS_FENCE) {
        task->step = task->step == ACCESS_SPARE ? ACCESS_FENCE : ACCESS_DONE;
        return COLUMBA_OK;
    }
    COLUMBA_ASSERT(answer->type == MESSAGE_WIDE_PAGE);
    if (task->step == ACCESS_CHECK) {
        if (shows_suspension(&answer->wide_page)) {
            return ERR_SUSPENDED;
        }
        own_rows_take(access, task, &answer->wide_page, now_ms);
    } else if (task->step == ACCESS_SEEK) {
        binding_take(access, task, &answer->wide_page, now_ms);
    } else {
        scan_take(task, &answer->wide_page);
    }
    return COLUMBA_OK;
}
