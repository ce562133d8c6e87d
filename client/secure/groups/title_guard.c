/* The hooks of struct text_guard through which a client's calls reach encrypted titles. */
#include "base/details.h"
#include "base/name.h"
#include "client/secure/copy.h"
#include "client/secure/groups/title.h"
#include "client/secure/job.h"

static enum columba_error guard_title_keep(struct text_guard *guard, const struct id *conversation,
                                           struct slice text, char *out_digest)
{
    return title_create(container_of(guard, struct columba_secure, guard)->device, conversation,
                        text, out_digest);
}

/* The nodes could not validate the text, so one that breaks their rules counts as empty. */
static const char *guard_title_find(struct text_guard *guard, const struct id *conversation,
                                    const struct title_digests *digests, enum title_part part,
                                    struct arena *arena)
{
    const struct slice value = title_load(container_of(guard, struct columba_secure, guard)->device,
                                          conversation, digests->of[part], arena);
    if (value.size == 0) {
        return NULL;
    }
    const char *text = (const char *)value.data + TITLE_SALT_BYTES;
    return (part == TITLE_TEXT ? title_problem : avatar_problem)(slice_of_text(text)) == NULL ? text
                                                                                              : "";
}

static void titles_synced(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (job->future != NULL) {
        job->future->stamp = task->has_more;
    }
    job_end(job, error);
}

static struct columba_future *guard_titles_sync(struct text_guard *guard, const char *conversation,
                                                const struct title_digests *digests,
                                                enum title_sync mode,
                                                const struct columba_call *call)
{
    struct columba_secure *secure = container_of(guard, struct columba_secure, guard);
    struct columba_future *future = call_begin_own(secure->client, call);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    struct job *job = job_new(secure, titles_sync, titles_synced);
    const char *name = job == NULL ? NULL : job_copy(job, slice_of_text(conversation));
    if (name == NULL) {
        job_refuse(job, future);
        return call_end(future);
    }
    job->task.conversation = name;
    job->task.conversation_id = id_of_name(ID_CONVERSATION, slice_of_text(name));
    job->task.digests = *digests;
    job->task.title_sync = mode;
    job_wait(future, job);
    job_begin(job);
    return call_end(future);
}

struct text_guard *secure_offer_titles(struct columba_secure *secure)
{
    secure->guard.title_keep = guard_title_keep;
    secure->guard.title_find = guard_title_find;
    secure->guard.titles_sync = guard_titles_sync;
    return &secure->guard;
}
