#include "client/files/job.h"

#include "base/assert.h"

static void job_continue(struct file_job *job, const struct columba_error_info *error)
{
    struct columba_future *future = job->future;
    COLUMBA_ASSERT(future != NULL);
    if (job->has_deadline && library_now(job->client) >= future->deadline_ms) {
        future_refuse(future, ERR_TIMEOUT, "the call timed out before its last step");
    } else if (error == NULL || error->code == COLUMBA_ERROR_OK) {
        job->next(job);
    } else if (job->on_error != NULL) {
        job->on_error(job, error);
    } else {
        future->error = *error;
        future_done(future);
    }
}

static void on_response(struct columba_future *response, void *context)
{
    struct file_job *job = context;
    if (response->client != NULL) {
        job->pending = NULL;
        job->response = response;
        job_continue(job, response->error.code == job->harmless ||
                                  response->error.code == job->also_harmless
                              ? NULL
                              : &response->error);
        job->response = NULL;
    }
    columba_future_destroy(response);
}

void file_job_await(struct file_job *job, struct columba_future *request, file_step *next)
{
    file_job_try(job, request, COLUMBA_ERROR_OK, next);
}

void file_job_try(struct file_job *job, struct columba_future *request,
                  enum columba_error_code harmless, file_step *next)
{
    file_job_try_either(job, request, harmless, harmless, next);
}

void file_job_try_either(struct file_job *job, struct columba_future *request,
                         enum columba_error_code harmless, enum columba_error_code also_harmless,
                         file_step *next)
{
    COLUMBA_ASSERT(job->pending == NULL);
    job->pending = request;
    job->harmless = harmless;
    job->also_harmless = also_harmless;
    job->next = next;
    if (request == NULL) {
        future_refuse(job->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
    } else {
        columba_future_set_callback(request, on_response, job);
    }
}

static void on_pause_over(struct alarm *alarm)
{
    job_continue(container_of(alarm, struct file_job, pause), NULL);
}

void file_job_pause(struct file_job *job, uint32_t pause_ms, file_step *next)
{
    job->next = next;
    alarm_set(job->client, &job->pause, pause_ms);
}

static void on_object(struct bucket *bucket, const struct columba_error_info *error)
{
    job_continue(container_of(bucket, struct file_job, bucket), error);
}

void file_job_await_object(struct file_job *job, file_step *next)
{
    job->next = next;
    bucket_send(&job->bucket, &job->object, on_object);
}

void file_job_finish(struct file_job *job)
{
    future_done(job->future);
}

void file_job_stop(struct columba_future *future)
{
    struct file_job *job = future->state;
    COLUMBA_ASSERT(job->future == future);
    future->left = NULL;
    job->future = NULL;
    columba_future_destroy(job->pending);
    job->pending = NULL;
    alarm_clear(&job->pause);
    bucket_cancel(&job->bucket);
}

void file_job_start(struct file_job *job, struct columba_future *future)
{
    COLUMBA_ASSERT(job->future == NULL && !future->is_done);
    job->future = future;
    future->state = job;
    future->left = file_job_stop;
}

const char *file_job_init(struct file_job *job, struct columba_client *client, uint32_t timeout_ms,
                          const struct columba_bucket *bucket)
{
    *job = (struct file_job){.client = client, .service = {.timeout_ms = timeout_ms}};
    alarm_init(&job->pause, on_pause_over);
    return bucket_init(&job->bucket, client, bucket);
}

void file_job_clear(struct file_job *job)
{
    COLUMBA_ASSERT(job->future == NULL);
    bucket_clear(&job->bucket);
}
