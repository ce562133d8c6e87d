/* Whose device is whose: the calls of columba_secure.h about users. */
#include <stdio.h>

#include "client/calls/call_device.h"
#include "client/secure/job.h"
#include "client/secure/refusal.h"

/* Each wait lets a group advance by MLS_PAST_EPOCHS_MAX. */
#define BACKLOG_WAIT_MS 200u
#define BACKLOG_WAITS_MAX 50u

/* A name, of a user or a device, and digits, if there are any. NULL: the future is refused. */
static struct job *person_job(struct columba_secure *secure, struct columba_future *future,
                              task_step step,
                              void (*done)(struct task *, const struct columba_error_info *),
                              const char *what, const char *name, const char *digits)
{
    struct slice kept;
    if (!call_name(future, what, name, &kept)) {
        return NULL;
    }
    struct job *job = job_new(secure, step, done);
    const char **names = job == NULL ? NULL : job_copy(job, slice_of(&name, sizeof(name)));
    if (names != NULL) {
        names[0] = job_copy(job, kept);
        job->task.members = names;
        job->task.member_count = 1;
        job->task.digits = digits == NULL ? NULL : job_copy(job, slice_of_text(digits));
    }
    if (names == NULL || names[0] == NULL || (digits != NULL && job->task.digits == NULL)) {
        job_refuse(job, future);
        return NULL;
    }
    job_wait(future, job);
    return job;
}

static struct columba_future *person_call(struct columba_secure *secure, task_step step,
                                          void (*done)(struct task *,
                                                       const struct columba_error_info *),
                                          const char *what, const char *name, const char *digits,
                                          const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    if (call_is_begun(future)) {
        struct job *job = person_job(secure, future, step, done, what, name, digits);
        if (job != NULL) {
            job_begin(job);
        }
    }
    return call_end(future);
}

/* ---- looking ---- */

static const struct columba_secure_device *devices_copy(struct columba_future *future,
                                                        const struct roster *roster)
{
    struct columba_secure_device *devices =
        call_allocate(future, roster->device_count + 1, sizeof(devices[0]));
    for (size_t i = 0; devices != NULL && i < roster->device_count; i++) {
        devices[i] =
            (struct columba_secure_device){.name = call_copy(future, roster->devices[i].name),
                                           .since_ms = roster->devices[i].at_ms};
        if (devices[i].name == NULL) {
            return NULL;
        }
    }
    return devices;
}

/* False: no memory, and the future has failed. */
static bool person_fill(struct columba_future *future, const struct task *task,
                        const char *own_name)
{
    const struct person *person = task->person;
    struct columba_secure_user *out = &future->result.person;
    *out = (struct columba_secure_user){.device_count = person->known.roster.device_count,
                                        .is_verified = person->known.is_verified,
                                        .is_linked = person->includes_us};
    return (out->user = call_copy(future, slice_of_text(task->members[0]))) != NULL &&
           (out->digits = call_copy(future, slice_of_text(person->number))) != NULL &&
           (out->problem = call_copy(
                future, slice_of_text(person->problem == NULL ? "" : person->problem))) != NULL &&
           (out->own_name = call_copy(future, slice_of_text(own_name))) != NULL &&
           (out->devices = devices_copy(future, &person->known.roster)) != NULL;
}

static void person_told(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    struct columba_future *future = job->future;
    if (future == NULL || error->code != COLUMBA_ERROR_OK ||
        person_fill(future, task, job->secure->device->name)) {
        if (future != NULL && error->code == COLUMBA_ERROR_OK) {
            future->result_kind = RESULT_PERSON;
            standing_hasten(job->secure);
        }
        job_end(job, error);
    } else {
        job_free(job);
    }
}

struct columba_future *columba_secure_person(struct columba_secure *secure, const char *user,
                                             const struct columba_call *call)
{
    const char *whom = user != NULL || secure == NULL ? user : secure->device->user;
    return person_call(secure, people_tell, person_told, "user", whom, NULL, call);
}

static void person_done(struct task *task, const struct columba_error_info *error)
{
    job_end(container_of(task, struct job, task), error);
}

struct columba_future *columba_secure_verify(struct columba_secure *secure, const char *user,
                                             const char *digits, const struct columba_call *call)
{
    return person_call(secure, people_verify, person_done, "user", user, digits, call);
}

enum columba_error_code columba_secure_refused(struct columba_secure *secure,
                                               struct columba_secure_refusals *out_refusals)
{
    struct refusals read;
    if (secure == NULL || out_refusals == NULL || !library_is_own(secure->client)) {
        return COLUMBA_ERROR_INVALID;
    }
    enum columba_error error = refusals_read(secure->device, &read);
    *out_refusals = (struct columba_secure_refusals){.rosters = read.counts[REFUSED_ROSTER],
                                                     .packages = read.counts[REFUSED_PACKAGE],
                                                     .commits = read.counts[REFUSED_COMMIT],
                                                     .replays = read.counts[REFUSED_REPLAY],
                                                     .splits = read.counts[REFUSED_SPLIT],
                                                     .forgeries = read.counts[REFUSED_FORGERY],
                                                     .welcomes = read.counts[REFUSED_WELCOME],
                                                     .withheld = read.counts[REFUSED_WITHHELD],
                                                     .last_ms = read.last_s * 1000};
    return (enum columba_error_code)error;
}

/* ---- the user's own devices ---- */

static void groups_update(struct job *job);

/* NULL: no store is open that could have an archive. */
static struct text_policy *archive_keeper(const struct job *job)
{
    struct text_policy *policy = job->secure->guard.policy;
    return policy != NULL && policy->archive_offer != NULL ? policy : NULL;
}

static void archive_offered(struct columba_future *offer, void *user)
{
    struct job *job = user;
    struct columba_error_info error = offer->error;
    /* These two: the archive was deleted, or has stopped. So there is no backup to continue. */
    if (error.code == COLUMBA_ERROR_WRONG_KEY || error.code == COLUMBA_ERROR_NOT_ALLOWED) {
        error_fill(&error, COLUMBA_OK, "%s", "");
    } else if (error.code != COLUMBA_ERROR_OK) {
        snprintf(error.text, sizeof(error.text),
                 "the device is linked, but lacks the archive: link it again (%.300s)",
                 offer->error.text);
    }
    job_end(job, &error);
}

/* The question replaces the job's last one. */
static void job_ask(struct job *job, struct columba_future *question, columba_callback answered)
{
    columba_future_destroy(job->asking);
    job->asking = question;
    if (question != NULL) {
        columba_future_set_callback(question, answered, job);
        return;
    }
    struct columba_error_info error;
    error_fill(&error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    job_end(job, &error);
}

/* NOT_FOUND: it has never had a session, or that was ended before. */
static void session_ended(struct columba_future *ending, void *user)
{
    struct job *job = user;
    struct columba_error_info error = ending->error;
    if (error.code == COLUMBA_ERROR_NOT_FOUND) {
        error_fill(&error, COLUMBA_OK, "%s", "");
    } else if (error.code != COLUMBA_ERROR_OK) {
        snprintf(error.text, sizeof(error.text),
                 "the device gets no more keys, but keeps its session: unlink it again (%.300s)",
                 ending->error.text);
    }
    job_end(job, &error);
}

/* Last, because it can bar the identity in use. */
static void session_end(struct job *job)
{
    const struct columba_secure *secure = job->secure;
    job_ask(job,
            columba_device_unlink(secure->client, secure->device->user, job->task.members[0], NULL),
            session_ended);
}

/* Last, so that the archive has every message that the new device cannot decrypt. */
static void groups_updated(struct job *job)
{
    if (job->ends_session) {
        session_end(job);
        return;
    }
    struct text_policy *keeper = job->linked != NULL ? archive_keeper(job) : NULL;
    job->asking = keeper != NULL ? keeper->archive_offer(keeper, job->linked) : NULL;
    if (job->asking != NULL) {
        columba_future_set_callback(job->asking, archive_offered, job);
    } else {
        job_end(job, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
    }
}

static void update_resume(struct alarm *alarm)
{
    groups_update(container_of(alarm, struct job, later));
}

/* A group that has changed too often since it was read waits until it was, and an idle session
 * would take many seconds to confirm that. The user may give this device up right after a link. */
static bool backlog_wait(struct job *job)
{
    struct device *device = job->secure->device;
    if (!device->is_behind || device->policy == NULL || device->policy->catch_up == NULL ||
        device->updated == 0 || job->pauses == BACKLOG_WAITS_MAX) {
        return false;
    }
    job->pauses++;
    device->updated--;
    device->policy->catch_up(device->policy);
    alarm_init(&job->later, update_resume);
    alarm_set(job->secure->client, &job->later, BACKLOG_WAIT_MS);
    return true;
}

/* What the nodes do not do now, they are asked for later: with the next key packages, by each of
 * the user's devices. */
static void group_updated(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (error->code == COLUMBA_ERROR_STALE_MEMBERS && backlog_wait(job)) {
        return;
    }
    bool goes_on = error->code == COLUMBA_ERROR_OK ? task->has_more
                                                   : error->code == COLUMBA_ERROR_STALE_MEMBERS;
    if (goes_on) {
        groups_update(job);
        return;
    }
    job->secure->device->updated = 0;
    groups_updated(job);
}

/* One after the other, with what else the device has to do in between, and each in the time of a
 * call of its own. */
static void groups_update(struct job *job)
{
    struct columba_client *client = job->secure->client;
    if (job->future != NULL) {
        job->future->deadline_ms = library_now(client) + client->timeout_ms;
    }
    job->task.begin = members_update;
    job->task.shut_out = NULL;
    job->task.done = group_updated;
    device_do(job->secure->device, &job->task);
}

static void roster_changed(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (error->code == COLUMBA_ERROR_OK) {
        groups_update(job);
    } else {
        job_end(job, error);
    }
}

/* Others are told first: they may send before this device has come to their group, or in one that
 * it has not joined. */
static void roster_shrunk(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (error->code == COLUMBA_ERROR_OK) {
        task->begin = alerts_write;
        task->done = roster_changed;
        device_do(job->secure->device, task);
    } else {
        job_end(job, error);
    }
}

void person_update(struct columba_secure *secure)
{
    struct job *job = job_new(secure, members_update, group_updated);
    if (job != NULL) {
        job_begin(job);
    }
}

/* No error of the archive may keep a stolen device from being removed. */
static void offer_accepted(struct columba_future *accepting, void *user)
{
    struct job *job = user;
    if (accepting->client == NULL) {
        job_end(job, &accepting->error);
        return;
    }
    columba_future_destroy(accepting);
    job->asking = NULL;
    job_begin(job);
}

enum list_change { LIST_LINK, LIST_LINK_WITHOUT_ARCHIVE, LIST_UNLINK };

/* A new device first joins the archive that it was offered. Afterwards the offer's sender may be
 * removed, or the next device would get no archive. */
static struct columba_future *list_change(struct columba_secure *secure, enum list_change change,
                                          const char *device, const char *digits,
                                          const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    struct job *job =
        change == LIST_UNLINK
            ? person_job(secure, future, people_unlink, roster_shrunk, "device", device, NULL)
            : person_job(secure, future, people_link, roster_changed, "device", device,
                         digits == NULL ? "" : digits);
    if (job == NULL) {
        return call_end(future);
    }
    struct text_policy *keeper = archive_keeper(job);
    job->ends_session = change == LIST_UNLINK;
    job->linked = change == LIST_LINK ? job->task.members[0] : NULL;
    job->asking = keeper != NULL ? keeper->archive_offer_accept(keeper) : NULL;
    if (job->asking != NULL) {
        columba_future_set_callback(job->asking, offer_accepted, job);
    } else {
        job_begin(job);
    }
    return call_end(future);
}

struct columba_future *columba_secure_link(struct columba_secure *secure, const char *device,
                                           const char *digits, const struct columba_call *call)
{
    return list_change(secure, LIST_LINK, device, digits, call);
}

struct columba_future *columba_secure_link_without_archive(struct columba_secure *secure,
                                                           const char *device, const char *digits,
                                                           const struct columba_call *call)
{
    return list_change(secure, LIST_LINK_WITHOUT_ARCHIVE, device, digits, call);
}

struct columba_future *columba_secure_unlink(struct columba_secure *secure, const char *device,
                                             const struct columba_call *call)
{
    return list_change(secure, LIST_UNLINK, device, NULL, call);
}

/* ---- replacing all devices ---- */

static void sessions_listed(struct columba_future *listing, void *user);

/* NOT_FOUND: another device has ended the same session. */
static void sessions_list(struct columba_future *previous, void *user)
{
    struct job *job = user;
    const struct columba_secure *secure = job->secure;
    const struct columba_error_info error = previous->error;
    if (error.code != COLUMBA_ERROR_OK && error.code != COLUMBA_ERROR_NOT_FOUND) {
        job_end(job, &error);
        return;
    }
    job_ask(job, columba_devices(secure->client, secure->device->user, NULL), sessions_listed);
}

/* The sessions end first: a lost device that kept its own could reset the list in turn. */
static void sessions_listed(struct columba_future *listing, void *user)
{
    struct job *job = user;
    const struct columba_secure *secure = job->secure;
    const struct columba_error_info error = listing->error;
    const struct columba_device_list *list = columba_future_devices(listing);
    if (list == NULL) {
        job_end(job, &error);
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        const char *name = list->devices[i].name;
        /* Dishonest nodes could name devices for ever. */
        if (strcmp(name, secure->device->name) != 0 && job->ended_count++ < COLUMBA_PAGE_MAX_ROWS) {
            job_ask(job, columba_device_unlink(secure->client, secure->device->user, name, NULL),
                    sessions_list);
            return;
        }
    }
    columba_future_destroy(listing);
    job->asking = NULL;
    job->task.begin = job->replace;
    job->task.done = roster_shrunk;
    job_begin(job);
}

/* A removed device keeps its access if it shares its identity. It must not end the sessions of the
 * devices that remain. */
static void reset_checked(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    const struct device *device = job->secure->device;
    if (error->code != COLUMBA_ERROR_OK) {
        job_end(job, error);
        return;
    }
    job_ask(job, call_device_check(job->secure->client, device->user, device->name), sessions_list);
}

static struct columba_future *list_replace(struct columba_secure *secure, task_step replace,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct job *job = call_is_begun(future)
                          ? person_job(secure, future, people_reset_check, reset_checked, "device",
                                       secure->device->name, NULL)
                          : NULL;
    if (job != NULL) {
        job->replace = replace;
        job_begin(job);
    }
    return call_end(future);
}

struct columba_future *columba_secure_reset(struct columba_secure *secure,
                                            const struct columba_call *call)
{
    return list_replace(secure, people_reset, call);
}

struct columba_future *columba_secure_unlink_all(struct columba_secure *secure,
                                                 const struct columba_call *call)
{
    return list_replace(secure, people_unlink_all, call);
}
