/*
 * A member whose device is not in the group gets in without waiting for another member's message.
 *
 * The outsider's send signals that its user is typing, which the nodes accept only from a member,
 * and tries again for a few seconds. From then on it may join by itself (enter.c), unless the group
 * has devices of an older version or was restored. Such a group depends on the signal. Any device
 * that hears a user type whose devices are not all in the group compares the group with the
 * members, as it would before a send. The signal is only a reason to look: who is added follows
 * from the member list and the signed device lists alone.
 *
 * Signals reach only devices that are online. So a device that had to leave a member out also looks
 * again by itself, when its session has caught up and then every few minutes.
 */
#include <sodium.h>

#include "client/secure/file.h"
#include "client/secure/job.h"

/* The outsider's pauses double from here: 3.1 s in all. */
#define PAUSE_FIRST_MS 100u
#define PAUSES_MAX 5u
/* What a call needs of its time for another attempt; with less it would end as a TIMEOUT. */
#define ATTEMPT_MS 1000u
/* Devices that hear the same signal start at random moments, so that few do the same work. */
#define SPREAD_PER_DEVICE_MS 30u
#define SPREAD_MAX_MS 20000u
#define SWEEP_EACH_MS (UINT64_C(5) * 60u * 1000u)
#define WELCOME_EACH_MS (60u * 1000u)

/* ---- the outsider ---- */

static void attempt_again(struct alarm *alarm)
{
    struct job *job = container_of(alarm, struct job, later);
    if (job->future == NULL) {
        job_free(job);
    } else {
        job_begin(job);
    }
}

static void outsider_wait(struct job *job)
{
    struct columba_client *client = job->secure->client;
    const uint64_t pause_ms = (uint64_t)PAUSE_FIRST_MS << job->pauses;
    struct columba_error_info error;
    if (job->future != NULL && job->pauses < PAUSES_MAX &&
        library_now(client) + pause_ms + ATTEMPT_MS < job->future->deadline_ms) {
        job->pauses++;
        job->task.join = JOIN_ALLOWED;
        alarm_init(&job->later, attempt_again);
        alarm_set(client, &job->later, pause_ms);
        return;
    }
    error_fill(&error, ERR_STALE_MEMBERS, "%s",
               "this device is not in the encrypted conversation yet: another member's device "
               "adds it when it is online. Send again later; a device store does so by itself");
    job_end(job, &error);
}

static bool wants_in(const struct job *job)
{
    return job->task.begin == message_send && job->refusal.code == COLUMBA_ERROR_NOT_ALLOWED;
}

static void membership_told(struct columba_future *future, void *user)
{
    struct job *job = user;
    const struct columba_error_info error = future->error, refusal = job->refusal;
    const bool is_gone = future->client == NULL;
    job->asking = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (error.code == COLUMBA_ERROR_OK && wants_in(job)) {
        outsider_wait(job);
    } else {
        job_end(job, wants_in(job) || error.code == COLUMBA_ERROR_NOT_A_MEMBER ? &error : &refusal);
    }
}

static bool is_outsiders(const struct device *device, const struct columba_error_info *error)
{
    const bool was_removed = strcmp(error->text, READ_FIRST_TEXT) == 0 && device->group != NULL &&
                             !group_is_ours(device);
    return was_removed || strcmp(error->text, NOT_IN_TEXT) == 0;
}

bool admission_ask(struct job *job, const struct columba_error_info *error)
{
    struct columba_client *client = job->secure->client;
    const struct device *device = job->secure->device;
    const struct columba_members_read first = {
        .conversation = job->task.conversation, .limit = 1, .reader = device->user};
    if (job->future == NULL || !is_outsiders(device, error)) {
        return false;
    }
    job->refusal = *error;
    job->asking = wants_in(job) ? columba_typing(client, device->user, first.conversation, NULL)
                                : columba_members(client, &first, NULL);
    if (job->asking == NULL) {
        return false;
    }
    columba_future_set_callback(job->asking, membership_told, job);
    return true;
}

/* ---- those who are in ---- */

static void look_begin(struct alarm *alarm)
{
    job_begin(container_of(alarm, struct job, later));
}

/* After a failure the next signal, sweep or send tries again. */
static void looked(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (error->code != COLUMBA_ERROR_OK || task->begin != members_notice || !task->has_more) {
        job_free(job);
        return;
    }
    const uint32_t devices = mls_group_member_count(job->secure->device->group->mls);
    const uint32_t spread_ms = devices * SPREAD_PER_DEVICE_MS;
    task->begin = members_admit;
    alarm_set(job->secure->client, &job->later,
              randombytes_uniform(spread_ms < SPREAD_MAX_MS ? spread_ms : SPREAD_MAX_MS));
}

static bool is_looking(const struct columba_secure *secure, const struct id *conversation,
                       const char *user)
{
    list_for_each(link, &secure->jobs)
    {
        const struct task *task = &container_of(link, struct job, link)->task;
        if (task->done == looked && id_equal(&task->conversation_id, conversation) &&
            strcmp(task->from, user) == 0) {
            return true;
        }
    }
    return false;
}

/* Without a group, the conversation is most likely a plain one. */
static bool may_look(struct columba_secure *secure, const struct id *conversation)
{
    const uint64_t now_ms = library_now(secure->client);
    if (file_group_number(secure->device, conversation) > 0) {
        return true;
    }
    if (now_ms < secure->welcome_due_ms) {
        return false;
    }
    secure->welcome_due_ms = now_ms + WELCOME_EACH_MS;
    return true;
}

/* `user`: who is typing, or "". */
static void look_plan(struct columba_secure *secure, task_step step, const char *conversation,
                      const char *user)
{
    const struct id id = id_of_name(ID_CONVERSATION, slice_of_text(conversation));
    if (!may_look(secure, &id) || is_looking(secure, &id, user)) {
        return;
    }
    struct job *job = job_new(secure, step, looked);
    if (job == NULL) {
        return;
    }
    job->task.conversation_id = id;
    job->task.conversation = job_copy(job, slice_of_text(conversation));
    job->task.from = job_copy(job, slice_of_text(user));
    if (job->task.conversation == NULL || job->task.from == NULL) {
        job_free(job);
        return;
    }
    alarm_init(&job->later, look_begin);
    alarm_set(secure->client, &job->later, 0);
}

static void sweep_ask(struct columba_secure *secure, const struct columba_inbox_cursor *cursor);

/* The key file has only the ids of conversations, and the inbox their names. */
static void sweep_told(struct columba_future *future, void *user)
{
    struct columba_secure *secure = user;
    const struct columba_inbox_page *page =
        future->client == NULL ? NULL : columba_future_inbox(future);
    secure->sweeping = NULL;
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        const struct id id = id_in(&page->entries[i].conversation);
        if (!page->entries[i].has_left && file_awaits_member(secure->device, &id)) {
            look_plan(secure, members_admit, page->entries[i].name, "");
        }
    }
    if (page != NULL && page->more) {
        sweep_ask(secure, &page->next);
    }
    columba_future_destroy(future);
}

static void sweep_ask(struct columba_secure *secure, const struct columba_inbox_cursor *cursor)
{
    const struct columba_inbox_read read = {
        .user = secure->device->user, .cursor = cursor, .limit = COLUMBA_INBOX_MAX_ROWS};
    secure->sweeping = columba_inbox(secure->client, &read, NULL);
    columba_future_set_callback(secure->sweeping, sweep_told, secure);
}

void admission_hear(struct columba_secure *secure, const struct columba_session_event *events,
                    size_t count, bool is_complete)
{
    for (size_t i = 0; i < count; i++) {
        if (events[i].type == COLUMBA_SESSION_TYPING && events[i].by[0] != '\0') {
            look_plan(secure, members_notice, events[i].name, events[i].by);
        }
    }
    const uint64_t now_ms = library_now(secure->client);
    if (is_complete && secure->sweeping == NULL && now_ms >= secure->sweep_due_ms) {
        secure->sweep_due_ms = now_ms + SWEEP_EACH_MS;
        if (file_awaits_member(secure->device, NULL)) {
            sweep_ask(secure, NULL);
        }
    }
}
