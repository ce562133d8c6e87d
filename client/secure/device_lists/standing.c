#include "client/secure/device_lists/standing.h"

#include "base/assert.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/job.h"

/* The pause is a tenth of the time waited so far, so a device that is never linked costs little. */
#define POLL_MIN_MS 500U
#define POLL_MAX_MS 60000U
#define POLL_SHARE 10U

static bool awaits_link(enum standing standing)
{
    return standing == STANDING_UNLINKED || standing == STANDING_NAME_TAKEN;
}

enum standing secure_standing(const struct columba_secure *secure)
{
    if (secure == NULL) {
        return STANDING_UNKNOWN;
    }
    const enum standing standing = secure->device->standing;
    return standing == STANDING_NAME_TAKEN && !secure->has_tried_to_publish ? STANDING_UNKNOWN
                                                                            : standing;
}

void secure_watch_standing(struct columba_secure *secure, struct alarm *bell)
{
    if (secure != NULL) {
        secure->standing.bell = bell;
    }
}

static void bell_ring(const struct columba_secure *secure)
{
    if (secure->standing.bell != NULL) {
        alarm_set(secure->client, secure->standing.bell, 0);
    }
}

/* ---- polling ---- */

static void poll_plan(struct columba_secure *secure)
{
    if (!awaits_link(secure->device->standing)) {
        alarm_clear(&secure->standing.poll);
        return;
    }
    uint64_t pause_ms = (library_now(secure->client) - secure->standing.since_ms) / POLL_SHARE;
    pause_ms = pause_ms < POLL_MAX_MS ? pause_ms : POLL_MAX_MS;
    alarm_set(secure->client, &secure->standing.poll,
              pause_ms > POLL_MIN_MS ? pause_ms : POLL_MIN_MS);
}

static void list_read(struct device *device)
{
    people_look(device, (const char *const *)&device->user, 1, task_finish);
}

static void polled(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    (void)error; /* the next poll repeats it */
    job->secure->standing.is_polling = false;
    poll_plan(job->secure);
    job_free(job);
}

static void poll_begin(struct alarm *alarm)
{
    struct columba_secure *secure = container_of(alarm, struct columba_secure, standing.poll);
    if (secure->standing.is_polling) {
        return;
    }
    struct job *job =
        client_is_connected(secure->client->core) ? job_new(secure, list_read, polled) : NULL;
    if (job == NULL) {
        poll_plan(secure);
        return;
    }
    secure->standing.is_polling = true;
    job_begin(job);
}

void standing_hasten(struct columba_secure *secure)
{
    secure->standing.since_ms = library_now(secure->client);
    poll_plan(secure);
}

/* ---- the session ---- */

static bool owns_session(const struct columba_secure *secure)
{
    const enum standing standing = secure->device->standing;
    return standing != STANDING_UNKNOWN && standing != STANDING_NAME_TAKEN;
}

/* A store's request waits until the device is linked, and its status says so. */
static void session_refuse_if_taken(struct columba_secure *secure)
{
    struct columba_error_info error;
    if (secure_standing(secure) == STANDING_NAME_TAKEN && !secure->has_store) {
        error_fill(&error, ERR_NOT_ALLOWED, NAME_TAKEN_TEXT);
        session_unadmitted(&secure->opener, &error);
    }
}

bool standing_admits(struct session_opener *opener)
{
    struct columba_secure *secure = container_of(opener, struct columba_secure, opener);
    session_refuse_if_taken(secure);
    return owns_session(secure);
}

void standing_published(struct columba_secure *secure, const struct columba_error_info *error)
{
    if (secure->device->standing == STANDING_UNKNOWN) {
        COLUMBA_ASSERT(error->code != COLUMBA_ERROR_OK);
        session_unadmitted(&secure->opener, error);
    } else if (secure->device->standing == STANDING_NAME_TAKEN) {
        session_refuse_if_taken(secure);
        bell_ring(secure);
    }
}

void standing_review(struct columba_secure *secure)
{
    const enum standing before = secure->standing.reviewed;
    if (secure->device->standing == before) {
        return;
    }
    secure->standing.reviewed = secure->device->standing;
    standing_hasten(secure);
    bell_ring(secure);
    if (owns_session(secure)) {
        session_admitted(&secure->opener);
    }
    /* Its packages move between the rows of its name and the row of its key. */
    if (before == STANDING_NAME_TAKEN ||
        (secure->device->standing == STANDING_NAME_TAKEN && secure->is_published)) {
        secure_publish(secure);
    }
}

void standing_begin(struct columba_secure *secure)
{
    const bool is_linked = known_lists_us(secure->device);
    secure->device->standing = is_linked ? STANDING_LINKED : STANDING_UNKNOWN;
    secure->standing.reviewed = secure->device->standing;
    secure->standing.is_polling = false;
    alarm_init(&secure->standing.poll, poll_begin);
}

void standing_end(struct columba_secure *secure)
{
    alarm_clear(&secure->standing.poll);
}
