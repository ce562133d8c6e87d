/* The device's questions become calls of its client, and what these bring its answers. */
#include <stdio.h>

#include "client/calls/call_clear.h"
#include "client/calls/encrypted_titles.h"
#include "client/calls/mail_signal.h"
#include "client/calls/members_only.h"
#include "client/include/columba_moderation.h"
#include "client/include/columba_profile.h"
#include "client/secure/job.h"

/* Twice what a task waits for an announced commit. */
#define AMPLE_MS 6000u

/* A question has what is left of the time of the call that it is for. */
static struct columba_call call_of(struct columba_secure *secure)
{
    const struct job *job = container_of(device_task(secure->device), struct job, task);
    struct columba_call call = {.timeout_ms = secure->client->timeout_ms};
    uint64_t now_ms = library_now(secure->client);
    uint64_t deadline_ms = job->future == NULL ? UINT64_MAX : job->future->deadline_ms;
    if (deadline_ms < now_ms + call.timeout_ms) {
        call.timeout_ms = deadline_ms > now_ms ? (uint32_t)(deadline_ms - now_ms) : 1;
    }
    return call;
}

static struct columba_future *ask_call(struct columba_client *client, const struct ask *ask,
                                       const struct columba_call *call)
{
    switch (ask->type) {
    case ASK_REGISTER:
        return columba_cas_read(client, ask->of.name, call);
    case ASK_REGISTER_CHANGE:
        return columba_cas(client, &ask->of.cas, call);
    case ASK_PUT:
        return columba_row_put(client, &ask->of.write, call);
    case ASK_GET:
        return columba_row_get(client, &ask->of.read, call);
    case ASK_SCAN:
        return columba_row_scan(client, &ask->of.range, call);
    case ASK_CLEAR:
        return columba_row_delete_range(client, &ask->of.range, call);
    case ASK_CONVERSATION:
        return call_conversation_row(client, ask->of.name, call);
    case ASK_MEMBERS:
        return call_members_only(client, &ask->of.members, call);
    case ASK_ADD:
        return columba_members_add(client, &ask->of.change, call);
    case ASK_REMOVE:
        return columba_members_remove(client, &ask->of.change, call);
    case ASK_SEND:
        return send_encrypted(client, &ask->of.send, call);
    case ASK_EDIT:
        return columba_edit(client, &ask->of.edit, call);
    case ASK_REACT:
        return react_sealed(client, &ask->of.react.react, ask->of.react.sealed, call);
    case ASK_DELETE:
        return columba_delete(client, &ask->of.deletion, call);
    case ASK_INBOX:
        return columba_inbox(client, &ask->of.inbox, call);
    case ASK_BAN:
        return columba_members_ban(client, &ask->of.change, call);
    case ASK_CLEAR_CHAT:
        return call_clear_signed(client, ask->of.deletion.from, ask->of.deletion.conversation,
                                 &ask->of.deletion.message, call);
    case ASK_ENCRYPT:
        return columba_conversation_set(
            client,
            &(struct columba_conversation_change){.conversation = ask->of.change.conversation,
                                                  .by = ask->of.change.by,
                                                  .encryption = COLUMBA_ENCRYPTION_ENCRYPTED},
            call);
    case ASK_DELETE_ROW:
        return columba_row_delete(client, &ask->of.write, call);
    case ASK_SIGNAL:
        return call_mail_signal(client, ask->of.change.by, ask->of.change.conversation,
                                ask->of.change.members[0], call);
    case ASK_NOTHING:
        break;
    }
    return NULL;
}

/* Work for a thousand devices that ran out of time would begin anew, use up more of their key
 * packages, and run out again. So it has time for as long as it gets on. */
void time_renew(struct columba_secure *secure)
{
    const struct job *job = container_of(device_task(secure->device), struct job, task);
    uint64_t deadline_ms = library_now(secure->client) + secure->client->timeout_ms;
    if (job->future != NULL && job->future->deadline_ms < deadline_ms) {
        job->future->deadline_ms = deadline_ms;
    }
}

/* Plain chat at LOCAL_QUORUM goes on without a data centre, so the nodes' own words would not say
 * why this does not. */
static struct columba_error_info error_explain(const struct ask *ask,
                                               const struct columba_error_info *error)
{
    struct columba_error_info explained = *error;
    if (error->code == COLUMBA_ERROR_UNAVAILABLE &&
        (ask->type == ASK_REGISTER || ask->type == ASK_REGISTER_CHANGE ||
         ask->consistency == COLUMBA_CONSISTENCY_QUORUM)) {
        snprintf(explained.text, sizeof(explained.text),
                 "%.300s; end-to-end encryption needs a majority of all replicas, counted across "
                 "all data centres",
                 error->text);
    }
    return explained;
}

static void secure_answered(struct columba_future *future, void *user)
{
    struct columba_secure *secure = user;
    secure->asking = NULL;
    if (future->client != NULL && future->error.code == COLUMBA_ERROR_UNAVAILABLE &&
        secure->device->ask.falls_back) {
        secure->device->ask.falls_back = false;
        secure->device->ask.consistency = COLUMBA_CONSISTENCY_DEFAULT;
        secure_go(secure);
    } else if (future->client != NULL) {
        if (future->error.code == COLUMBA_ERROR_RATE_LIMITED && secure->device->ask.may_fail) {
            time_renew(secure); /* waiting for the allowance may have taken nearly all of it */
        }
        secure->device->connections = secure->client->connections_made;
        secure->device->unix_ms = client_unix_ms(secure->client->core);
        if (future->error.code == COLUMBA_ERROR_TOO_LATE) {
            struct job *job = container_of(device_task(secure->device), struct job, task);
            job->moved_to_ms = future->first.request.error.moved_to_ms;
        }
        const struct columba_error_info error =
            error_explain(&secure->device->ask, columba_future_error(future));
        device_answer(secure->device,
                      &(struct answer){.error = &error,
                                       .value = columba_future_cas(future),
                                       .rows = columba_future_rows(future),
                                       .members = columba_future_members(future),
                                       .lacks_history = future->lacks_history,
                                       .conversation = columba_future_conversation(future),
                                       .lacks_setting = columba_future_encryption(future, 0) ==
                                                        COLUMBA_ENCRYPTION_UNSET,
                                       .is_plain = columba_future_encryption(future, 0) ==
                                                   COLUMBA_ENCRYPTION_PLAIN,
                                       .digests = future->digests,
                                       .inbox = columba_future_inbox(future)});
        secure_go(secure);
    }
    columba_future_destroy(future);
}

static struct columba_future *ask_begin(struct columba_secure *secure, const struct ask *ask)
{
    if (ask->renews_time) {
        time_renew(secure);
    }
    struct columba_call call = call_of(secure);
    call.consistency = ask->consistency;
    return ask_call(secure->client, ask, &call);
}

/* ---- series ---- */

/* Without a callback it would be an event of the application's. */
static void answered_early(struct columba_future *future, void *user)
{
    (void)future;
    (void)user;
}

static void ahead_drop(struct columba_secure *secure)
{
    for (size_t i = 0; i < AHEAD_MAX; i++) {
        columba_future_destroy(secure->ahead[i]);
        secure->ahead[i] = NULL;
    }
}

static struct columba_future *series_next(struct columba_secure *secure)
{
    const struct series *series = &secure->device->series;
    if (series->at >= AHEAD_MAX) {
        time_renew(secure);
    }
    for (size_t i = series->at; i < series->count && i < series->at + AHEAD_MAX; i++) {
        struct columba_future **ahead = &secure->ahead[i % AHEAD_MAX];
        if (*ahead == NULL) {
            *ahead = ask_begin(secure, &series->asks[i]);
            columba_future_set_callback(*ahead, answered_early, NULL);
        }
    }
    struct columba_future *next = secure->ahead[series->at % AHEAD_MAX];
    secure->ahead[series->at % AHEAD_MAX] = NULL;
    return next;
}

/* ---- either ---- */

/* Else calls with a short timeout would never get past an announcement of somebody who has died. */
static uint64_t pause_ms(struct columba_secure *secure)
{
    uint64_t left_ms = call_of(secure).timeout_ms, after_ms = secure->device->ask.after_ms;
    return left_ms < AMPLE_MS ? after_ms * left_ms / AMPLE_MS : after_ms;
}

void secure_go(struct columba_secure *secure)
{
    struct device *device = secure->device;
    standing_review(secure);
    while (secure->asking == NULL && list_is_empty(&secure->pause.link)) {
        if (device->series.at == 0) {
            ahead_drop(secure); /* of a series that ended early */
        }
        if (device->ask.type == ASK_NOTHING) {
            return;
        }
        if (device->ask.after_ms > 0) {
            alarm_set(secure->client, &secure->pause, pause_ms(secure));
            return;
        }
        secure->asking =
            device->series.count > 0 ? series_next(secure) : ask_begin(secure, &device->ask);
        if (secure->asking == NULL) {
            struct columba_error_info error;
            error_fill(&error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
            device_answer(device, &(struct answer){.error = &error});
        }
        columba_future_set_callback(secure->asking, secure_answered, secure);
    }
}

static void pause_over(struct alarm *alarm)
{
    struct columba_secure *secure = container_of(alarm, struct columba_secure, pause);
    secure->device->ask.after_ms = 0;
    secure_go(secure);
}

void questions_init(struct columba_secure *secure)
{
    alarm_init(&secure->pause, pause_over);
}

void questions_clear(struct columba_secure *secure)
{
    columba_future_destroy(secure->asking);
    ahead_drop(secure);
    alarm_clear(&secure->pause);
}
