/* What a user does with their devices. Each call is a sequence of the lower functions. */
#include <ctype.h>

#include "base/assert.h"
#include "client/app/app.h"
#include "client/runtime/sequence.h"
#include "client/secure/device_lists/standing.h"
#include "client/store/archive/archive_run.h"

#define CODE_DIGITS 30U

/* In its future's memory. */
struct app_call {
    struct sequence sequence;
    struct columba_app *app;
    bool signs_out;
    const char *device;
};

static struct app_call *call_of(struct sequence *sequence)
{
    return container_of(sequence, struct app_call, sequence);
}

static const struct columba_app_parts *parts_of(struct sequence *sequence)
{
    return &call_of(sequence)->app->parts;
}

static void sequence_finish(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    call_of(sequence)->app->is_signed_out |= call_of(sequence)->signs_out;
    future_done(sequence->future);
}

/* NULL: the future is refused, or there is none. */
static struct sequence *sequence_begin(struct columba_app *app, struct columba_future **out_future)
{
    struct columba_future *future =
        call_begin_own(app == nullptr ? nullptr : app->parts.client, nullptr);
    *out_future = future;
    struct app_call *call =
        call_is_begun(future) ? call_allocate(future, 1, sizeof(*call)) : nullptr;
    if (call == nullptr) {
        return nullptr;
    }
    COLUMBA_ASSERT(app != nullptr); /* no call begins without a client */
    *call = (struct app_call){.app = app};
    sequence_init(&call->sequence, future, &app->sequences);
    return &call->sequence;
}

static struct columba_archive_status archive_of(struct sequence *sequence)
{
    struct columba_archive_status status = {};
    columba_archive_status_get(parts_of(sequence)->store, &status);
    return status;
}

/* ---- approving ---- */

static void history_share(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    sequence_await(
        sequence,
        columba_archive_share(parts_of(sequence)->store, call_of(sequence)->device, nullptr),
        sequence_finish);
}

static void key_discard(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    sequence_await(sequence, columba_archive_forget_key(parts_of(sequence)->store, nullptr),
                   history_share);
}

/* History travels through an archive, and the link has shared the user's. Where there is none, one
 * without a recovery key serves. A store that has lost its archive must not replace that. */
static void device_linked(struct sequence *sequence, const struct columba_future *last)
{
    const struct columba_archive_status archive = archive_of(sequence);
    if (archive.has_archive) {
        sequence_finish(sequence, last);
    } else if (lost_store_had_archive(parts_of(sequence)->store)) {
        sequence_fail(sequence, &archive.error);
    } else {
        sequence_await(sequence, columba_archive_create(parts_of(sequence)->store, nullptr),
                       key_discard);
    }
}

/* Where the last thirty digits begin, which may have blanks between them. NULL: there are fewer. */
static const char *digits_find(const char *code)
{
    const char *at = code + strlen(code);
    for (unsigned count = 0; count < CODE_DIGITS; count += isdigit((unsigned char)*at) != 0) {
        if (at == code || !(isdigit((unsigned char)at[-1]) || isspace((unsigned char)at[-1]))) {
            return nullptr;
        }
        at--;
    }
    return at;
}

/* What stands before the digits and a blank, without the blanks around it. Empty: nothing does. */
static struct slice name_find(const char *code, const char *digits)
{
    if (digits == nullptr || digits == code || !isspace((unsigned char)digits[-1])) {
        return slice_of(nullptr, 0);
    }
    const char *end = digits;
    while (end > code && isspace((unsigned char)end[-1])) {
        end--;
    }
    while (code < end && isspace((unsigned char)code[0])) {
        code++;
    }
    return slice_of(code, (size_t)(end - code));
}

struct columba_future *columba_app_approve(struct columba_app *app, const char *code)
{
    struct columba_future *future;
    struct sequence *sequence = sequence_begin(app, &future);
    if (sequence == nullptr) {
        return call_end(future);
    }
    const char *digits = code == nullptr ? nullptr : digits_find(code);
    const struct slice name = name_find(code, digits);
    if (name.size == 0) {
        future_refuse(future, ERR_INVALID,
                      "give the whole code that the new device shows: its name and thirty digits");
        return call_end(future);
    }
    call_of(sequence)->device = call_copy(future, name);
    if (call_of(sequence)->device != nullptr) {
        sequence_await(
            sequence,
            columba_secure_link(app->parts.keys, call_of(sequence)->device, digits, nullptr),
            device_linked);
    }
    return call_end(future);
}

/* ---- backing up and recovering ---- */

static void history_save(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    sequence_await(sequence, columba_archive_sync(parts_of(sequence)->store, nullptr),
                   sequence_finish);
}

/* The user gets the key only once it can recover something. */
struct columba_future *columba_app_back_up(struct columba_app *app)
{
    struct columba_future *future;
    struct sequence *sequence = sequence_begin(app, &future);
    if (sequence != nullptr) {
        sequence_await(sequence, columba_archive_create(app->parts.store, nullptr), history_save);
    }
    return call_end(future);
}

/* The reset comes last, so that a call which is repeated after a failure still does all. */
static void standing_told(struct sequence *sequence, const struct columba_future *last)
{
    if (columba_future_secure_person(last)->is_linked) {
        sequence_finish(sequence, last);
    } else {
        sequence_await(sequence, columba_secure_reset(parts_of(sequence)->keys, nullptr),
                       sequence_finish);
    }
}

/* Only a key that has proved right may remove the user's other devices. */
static void history_loaded(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    sequence_await(sequence, columba_secure_person(parts_of(sequence)->keys, nullptr, nullptr),
                   standing_told);
}

struct columba_future *columba_app_recover(struct columba_app *app, const char *recovery_key)
{
    struct columba_future *future;
    struct sequence *sequence = sequence_begin(app, &future);
    if (sequence != nullptr && recovery_key == nullptr) {
        future_refuse(future, ERR_INVALID,
                      "give the recovery key, or begin without history by columba_secure_reset");
    } else if (sequence != nullptr) {
        sequence_await(sequence, columba_archive_join(app->parts.store, recovery_key, nullptr),
                       history_loaded);
    }
    return call_end(future);
}

/* ---- removing and signing out ---- */

/* Another device has removed this one, which is all that signing out asks for. */
static bool is_out_already(struct sequence *sequence, const struct columba_future *last)
{
    return call_of(sequence)->signs_out && last->error.code == COLUMBA_ERROR_UNLINKED;
}

static void session_ended(struct sequence *sequence, const struct columba_future *last)
{
    const enum columba_error_code code = last->error.code;
    if (code == COLUMBA_ERROR_OK || is_out_already(sequence, last) ||
        (call_of(sequence)->signs_out && code == COLUMBA_ERROR_NOT_FOUND)) {
        sequence_finish(sequence, last);
    } else {
        sequence_fail(sequence, &last->error);
    }
}

/* A device that was never linked is in no conversation, but the nodes must still bar it. */
static void keys_unlinked(struct sequence *sequence, const struct columba_future *last)
{
    const struct columba_app_parts *parts = parts_of(sequence);
    const enum columba_error_code code = last->error.code;
    const bool is_self = strcmp(call_of(sequence)->device, parts->device) == 0;
    const bool was_never_linked =
        code == COLUMBA_ERROR_NOT_FOUND || (code == COLUMBA_ERROR_NOT_ALLOWED && is_self);
    /* The nodes would bar the device that has the name. */
    const bool is_namesake = is_self && secure_standing(parts->keys) == STANDING_NAME_TAKEN;
    if (code == COLUMBA_ERROR_OK || is_out_already(sequence, last) ||
        (was_never_linked && is_namesake)) {
        sequence_finish(sequence, last);
    } else if (was_never_linked) {
        sequence->handles_failure = true;
        sequence_await(
            sequence,
            columba_device_unlink(parts->client, parts->user, call_of(sequence)->device, nullptr),
            session_ended);
    } else {
        sequence_fail(sequence, &last->error);
    }
}

static void keys_unlink(struct sequence *sequence, const struct columba_future *last)
{
    (void)last;
    sequence->handles_failure = true;
    sequence_await(
        sequence,
        columba_secure_unlink(parts_of(sequence)->keys, call_of(sequence)->device, nullptr),
        keys_unlinked);
}

struct columba_future *columba_app_remove(struct columba_app *app, const char *device)
{
    struct columba_future *future;
    struct sequence *sequence = sequence_begin(app, &future);
    struct slice name;
    if (sequence != nullptr && call_name(future, "device", device, &name)) {
        call_of(sequence)->device = call_copy(future, name);
        if (call_of(sequence)->device != nullptr) {
            keys_unlink(sequence, nullptr);
        }
    }
    return call_end(future);
}

static void history_saved(struct sequence *sequence, const struct columba_future *last)
{
    if (last->error.code == COLUMBA_ERROR_OK) {
        keys_unlink(sequence, last);
    } else if (is_out_already(sequence, last)) {
        sequence_finish(sequence, last);
    } else {
        sequence_fail(sequence, &last->error);
    }
}

static void sign_out_ended(struct sequence *sequence)
{
    struct columba_app *app = call_of(sequence)->app;
    app->is_leaving = app->is_signed_out;
}

struct columba_future *columba_app_sign_out(struct columba_app *app)
{
    struct columba_future *future;
    struct sequence *sequence = sequence_begin(app, &future);
    if (sequence == nullptr) {
        return call_end(future);
    }
    struct columba_store_status status;
    columba_store_status_get(app->parts.store, &status);
    call_of(sequence)->signs_out = app->is_leaving = true;
    sequence->ended = sign_out_ended;
    call_of(sequence)->device = app->parts.device;
    if (status.state == COLUMBA_STORE_STOPPED && status.error.code == COLUMBA_ERROR_UNLINKED) {
        sequence_finish(sequence, nullptr);
    } else if (status.queued > 0) {
        future_refuse(future, ERR_IN_USE,
                      "%u messages or changes have not left yet: wait for them, or cancel them",
                      status.queued);
    } else if (status.state != COLUMBA_STORE_NEEDS_LINK && archive_of(sequence).has_archive) {
        sequence->handles_failure = true;
        sequence_await(sequence, columba_archive_sync(app->parts.store, nullptr), history_saved);
    } else {
        keys_unlink(sequence, nullptr);
    }
    return call_end(future);
}
