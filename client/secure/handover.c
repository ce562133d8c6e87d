/*
 * A secret from one of a user's devices to another: a row by the receiver's key, with a nonce and a
 * crypto_box between the keys that the roster has for both. So the nodes neither read one nor make
 * one.
 */
#include "client/secure/handover.h"

#include <sodium.h>
#include <stdio.h>

#include "base/hlc.h"
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"

#define TABLE "mls history keys"
#define COLUMN "box"
#define BOX_BYTES (crypto_box_NONCEBYTES + crypto_box_MACBYTES)
/* Time to walk to the other device; who steals one later finds nothing. */
#define LIFETIME_S (24u * 3600u)
/* A link writes its offer once it has added the device to every group. */
#define LINK_CALL_MS (10u * 60u * 1000u)

static void secret_derive(const struct device *device, uint8_t *out)
{
    uint8_t public[crypto_sign_PUBLICKEYBYTES], signing[crypto_sign_SECRETKEYBYTES];
    crypto_sign_seed_keypair(public, signing, mls_identity_seed(device->identity).data);
    crypto_sign_ed25519_sk_to_curve25519(out, signing);
    sodium_memzero(signing, sizeof(signing));
}

void handover_secret(const struct columba_secure *secure, uint8_t *out)
{
    secret_derive(secure->device, out);
}

/* Of our key and another device's, both as X25519. */
static bool shared_derive(const struct device *device, struct slice other, uint8_t *out)
{
    uint8_t public[crypto_box_PUBLICKEYBYTES], secret[crypto_box_SECRETKEYBYTES];
    secret_derive(device, secret);
    bool is_good = crypto_sign_ed25519_pk_to_curve25519(public, other.data) == 0 &&
                   crypto_box_beforenm(out, public, secret) == 0;
    sodium_memzero(secret, sizeof(secret));
    return is_good;
}

/* NULL: nobody waits any more. */
static struct columba_future *future_of(struct device *device)
{
    return container_of(device_task(device), struct job, task)->future;
}

/* False: the task has failed. */
static bool linked_read(struct device *device, struct known *out)
{
    if (!device->is_listed) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_LISTED_TEXT);
        return false;
    }
    return known_read(device, slice_of_text(device->user), out);
}

/* ---- generation ---- */

/* When it began last, which only grows, and how many have come since that are not in any more. */
static uint64_t generation_of(const struct roster *roster)
{
    struct roster_act act;
    uint64_t begun_ms = 0, came = 0;
    for (struct roster_walk walk = {.rest = roster->bytes}; roster_next_change(&walk, &act);) {
        begun_ms = act.kind == ROSTER_BEGIN ? act.at_ms : begun_ms;
        came = act.kind == ROSTER_BEGIN ? 1 : came + (act.kind == ROSTER_ADD);
    }
    return begun_ms << 16 | (came - roster->device_count);
}

static void devices_fill(struct device *device, const struct roster *roster)
{
    struct own_devices *out = container_of(device_task(device), struct job, task)->context;
    if (out == NULL) {
        return;
    }
    out->count = 0;
    out->generation = generation_of(roster);
    out->is_listed = device->is_listed;
    memcpy(out->hash, roster->hash, sizeof(out->hash));
    for (size_t i = 0; i < roster->device_count; i++) {
        uint8_t *key = out->keys[out->count];
        if (crypto_sign_ed25519_pk_to_curve25519(key, roster->devices[i].key.data) != 0) {
            continue;
        }
        snprintf(out->names[out->count], sizeof(out->names[0]), "%.*s",
                 (int)roster->devices[i].name.size, (const char *)roster->devices[i].name.data);
        out->count++;
        if (slice_equal(roster->devices[i].name, slice_of_text(out->name))) {
            memcpy(out->named_key, key, sizeof(out->named_key));
        }
    }
}

static void generation_entered(struct device *device)
{
    struct known own;
    if (known_read(device, slice_of_text(device->user), &own)) {
        if (future_of(device) != NULL) {
            future_of(device)->stamp = generation_of(&own.roster);
            devices_fill(device, &own.roster);
        }
        task_finish(device);
    }
}

static void generation_begin(struct device *device)
{
    people_enter(device, generation_entered);
}

/* ---- giving ---- */

/* In the task's memory, which is wiped. */
struct parcel {
    uint8_t shared[crypto_box_BEFORENMBYTES];
    uint8_t bytes[BOX_BYTES + HANDOVER_MAX_BYTES];
    struct columba_row_column column;
};

/* The receiver's key, and the slot if the task has one. Empty: the task has failed. */
static struct slice row_of(struct device *device, struct slice key)
{
    const struct id *slot = &device_task(device)->conversation_id;
    uint8_t *row = task_allocate(device, key.size + ID_BYTES);
    if (row == NULL) {
        return slice_of(NULL, 0);
    }
    memcpy(row, key.data, key.size);
    memcpy(row + key.size, slot->bytes, ID_BYTES);
    return slice_of(row, key.size + (id_is_zero(slot) ? 0 : ID_BYTES));
}

static void given(struct device *device, const struct answer *answer)
{
    (void)answer;
    task_finish(device);
}

static void give_entered(struct device *device)
{
    const struct task *task = device_task(device);
    struct parcel *parcel = task_allocate(device, sizeof(*parcel));
    struct known own;
    if (parcel == NULL || !linked_read(device, &own)) {
        return;
    }
    const struct roster_act *to = roster_find(&own.roster, slice_of_text(task->members[0]));
    if (to == NULL || !shared_derive(device, to->key, parcel->shared)) {
        task_fail(device, ERR_NOT_FOUND, "%s has no device %s: link it first", device->user,
                  task->members[0]);
        return;
    }
    const struct slice row = row_of(device, to->key);
    if (row.size == 0) {
        return;
    }
    const uint32_t lifetime_s = id_is_zero(&task->conversation_id) ? LIFETIME_S : 0;
    randombytes_buf(parcel->bytes, crypto_box_NONCEBYTES);
    crypto_box_easy_afternm(parcel->bytes + crypto_box_NONCEBYTES, task->body.data, task->body.size,
                            parcel->bytes, parcel->shared);
    parcel->column = (struct columba_row_column){.name = COLUMN,
                                                 .value = parcel->bytes,
                                                 .value_bytes = BOX_BYTES + task->body.size,
                                                 .lifetime_s = lifetime_s};
    device_ask(device,
               &(struct ask){.type = ASK_PUT,
                             .of.write = {.table = TABLE,
                                          .partition = device->user,
                                          .partition_bytes = strlen(device->user),
                                          .row = row.data,
                                          .row_bytes = row.size,
                                          .columns = &parcel->column,
                                          .column_count = 1}},
               given);
}

static void give_begin(struct device *device)
{
    people_enter(device, give_entered);
}

/* ---- taking ---- */

static bool box_open_from(const struct device *device, struct slice sender, struct slice box,
                          struct parcel *out)
{
    return box.size >= BOX_BYTES && box.size <= sizeof(out->bytes) &&
           shared_derive(device, sender, out->shared) &&
           crypto_box_open_easy_afternm(out->bytes, box.data + crypto_box_NONCEBYTES,
                                        box.size - crypto_box_NONCEBYTES, box.data,
                                        out->shared) == 0;
}

static bool box_open(const struct device *device, const struct roster *own, struct slice box,
                     struct parcel *out)
{
    for (size_t i = 0; i < own->device_count; i++) {
        if (box_open_from(device, own->devices[i].key, box, out)) {
            return true;
        }
    }
    return false;
}

static void secret_return(struct device *device, const struct parcel *parcel)
{
    struct columba_future *future = future_of(device);
    if (future != NULL &&
        (future->secret = call_allocate(future, 1, sizeof(parcel->bytes))) != NULL) {
        memcpy(future->secret, parcel->bytes, sizeof(parcel->bytes));
    }
    task_finish(device);
}

static void box_told(struct device *device, const struct answer *answer)
{
    struct slice box = column_of(first_row(answer), COLUMN);
    struct parcel *parcel = task_allocate(device, sizeof(*parcel));
    struct known own;
    if (parcel == NULL || !linked_read(device, &own)) {
        return;
    }
    if (box.size == 0) {
        task_fail(device, ERR_NOT_FOUND,
                  "no device has shared the archive with this one in the last day: share it again, "
                  "or give the recovery key");
    } else if (!box_open(device, &own.roster, box, parcel)) {
        task_fail(device, ERR_WRONG_KEY,
                  "the archive key on the nodes is not from a device of %s: share it again",
                  device->user);
    } else {
        secret_return(device, parcel);
    }
}

static void box_ask(struct device *device, answer_step heard)
{
    struct slice key = row_of(device, mls_identity_signature_key(device->identity));
    if (key.size == 0) {
        return;
    }
    device_ask(device,
               &(struct ask){.type = ASK_GET,
                             .of.read = {.table = TABLE,
                                         .partition = device->user,
                                         .partition_bytes = strlen(device->user),
                                         .row = key.data,
                                         .row_bytes = key.size}},
               heard);
}

static void take_entered(struct device *device)
{
    box_ask(device, box_told);
}

static void take_begin(struct device *device)
{
    people_enter(device, take_entered);
}

/* ---- taking unasked ---- */

/* The act that has linked this device; NULL unless that is recent. Otherwise whoever steals one
 * device could make the user's others save to an archive of the thief's. */
static const struct roster_act *recent_link(const struct device *device, const struct roster *own)
{
    const struct slice key = mls_identity_signature_key(device->identity);
    for (size_t i = 0; i < own->device_count; i++) {
        const struct roster_act *act = &own->devices[i];
        if (act->kind == ROSTER_ADD && slice_equal(act->key, key) &&
            device->environment.now_s(NULL) < (act->at_ms / 1000) + LIFETIME_S) {
            return act;
        }
    }
    return NULL;
}

/* An old phone may sign out right after linking the new one. One that another device has removed
 * may be stolen. */
static bool has_signed_out(const struct roster *own, struct slice key)
{
    struct roster_act act;
    bool has = false;
    for (struct slice rest = own->bytes; roster_next_act(&rest, &act);) {
        if (slice_equal(act.key, key)) {
            has = act.kind == ROSTER_REMOVE && slice_equal(act.by, key);
        }
    }
    return has;
}

/* The time is the nodes' word. Without their help, a thief would need the device by then. */
static bool is_part_of_link(const struct columba_row *row, const struct roster_act *link)
{
    return row != NULL && row->column_count == 1 &&
           hlc_unix_ms(row->columns[0].stamp) < link->at_ms + LINK_CALL_MS;
}

static void offer_await(struct device *device)
{
    if (future_of(device) != NULL) {
        future_of(device)->stamp = 1;
    }
    task_finish(device);
}

static void offer_told(struct device *device, const struct answer *answer)
{
    const struct slice box = column_of(first_row(answer), COLUMN);
    struct parcel *parcel = task_allocate(device, sizeof(*parcel));
    struct known own;
    if (parcel == NULL || !linked_read(device, &own)) {
        return;
    }
    const struct roster_act *link = recent_link(device, &own.roster);
    const bool trusts_linker = link != NULL && (is_part_of_link(first_row(answer), link) ||
                                                has_signed_out(&own.roster, link->by));
    if ((link != NULL && box_open(device, &own.roster, box, parcel)) ||
        (trusts_linker && box_open_from(device, link->by, box, parcel))) {
        secret_return(device, parcel);
    } else {
        offer_await(device);
    }
}

/* False: no offer can be there now, and the task is over. */
static bool offer_is_possible(struct device *device)
{
    struct known own;
    if (!device->is_listed) {
        offer_await(device);
    } else if (known_read(device, slice_of_text(device->user), &own) &&
               recent_link(device, &own.roster) == NULL) {
        task_finish(device);
    }
    return !device->is_over;
}

static void offer_entered(struct device *device)
{
    if (offer_is_possible(device)) {
        box_ask(device, offer_told);
    }
}

/* A device that has been listed for long makes no request. */
static void offer_begin(struct device *device)
{
    if (!device->is_listed || offer_is_possible(device)) {
        people_enter(device, offer_entered);
    }
}

/* ---- calls ---- */

void job_finish(struct task *task, const struct columba_error_info *error)
{
    job_end(container_of(task, struct job, task), error);
}

struct columba_future *job_call(struct columba_secure *secure, task_step step,
                                void (*done)(struct task *, const struct columba_error_info *),
                                void *context, const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure->client, call);
    if (call_is_begun(future)) {
        struct job *job = job_new(secure, step, done);
        if (job != NULL) {
            job->context = context;
            job_wait(future, job);
            job_begin(job);
        } else {
            job_refuse(job, future);
        }
    }
    return call_end(future);
}

static bool job_fill(struct job *job, const char *device, const char *text)
{
    const char *name = job_copy(job, slice_of_text(device));
    size_t size = strnlen(text, HANDOVER_MAX_BYTES);
    job->task.members = job_copy(job, slice_of(&name, sizeof(name)));
    job->task.body = slice_of(job_copy(job, slice_of(text, size)), size);
    return name != NULL && job->task.members != NULL && job->task.body.data != NULL;
}

static struct columba_future *handover_call(struct columba_secure *secure, task_step step,
                                            const struct id *slot, const char *device,
                                            const char *text, const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure->client, call);
    if (call_is_begun(future)) {
        struct job *job = job_new(secure, step, job_finish);
        if (job != NULL && job_fill(job, device, text)) {
            job->task.conversation_id = *slot;
            job_wait(future, job);
            job_begin(job);
        } else {
            job_refuse(job, future);
        }
    }
    return call_end(future);
}

struct columba_future *handover_generation(struct columba_secure *secure,
                                           const struct columba_call *call)
{
    return handover_devices(secure, NULL, call);
}

struct columba_future *handover_devices(struct columba_secure *secure, struct own_devices *out,
                                        const struct columba_call *call)
{
    return job_call(secure, generation_begin, job_finish, out, call);
}

struct columba_future *handover_give(struct columba_secure *secure, const char *device,
                                     const char *text, const struct columba_call *call)
{
    return handover_call(secure, give_begin, &(struct id){{0}}, device, text, call);
}

struct columba_future *handover_take(struct columba_secure *secure, const struct columba_call *call)
{
    return handover_call(secure, take_begin, &(struct id){{0}}, "", "", call);
}

struct columba_future *handover_take_offer(struct columba_secure *secure,
                                           const struct columba_call *call)
{
    return handover_call(secure, offer_begin, &(struct id){{0}}, "", "", call);
}

struct columba_future *handover_give_in(struct columba_secure *secure, const struct id *slot,
                                        const char *device, const char *text,
                                        const struct columba_call *call)
{
    return handover_call(secure, give_begin, slot, device, text, call);
}

struct columba_future *handover_take_from(struct columba_secure *secure, const struct id *slot,
                                          const struct columba_call *call)
{
    return handover_call(secure, take_begin, slot, "", "", call);
}
