#include "client/files/job.h"

#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"

/* S3 asks its clients to repeat a request after a status of 5xx. */
#define OBJECT_ATTEMPTS_MAX 4U
#define OBJECT_PAUSE_MS 50U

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
        job_continue(job, &response->error);
        job->response = NULL;
    }
    columba_future_destroy(response);
}

void file_job_await(struct file_job *job, struct columba_future *request, file_step *next)
{
    COLUMBA_ASSERT(job->pending == NULL);
    job->pending = request;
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

static void on_object(void *context, const struct columba_error_info *error, size_t bytes)
{
    struct file_job *job = context;
    struct object_request *object = &job->object;
    const bool is_missing = error->code == COLUMBA_ERROR_NOT_FOUND;
    if (error->code == COLUMBA_ERROR_OK || (is_missing && object->method == HTTP_DELETE)) {
        object->bytes = bytes;
        job_continue(job, NULL);
        return;
    }
    object->failures++;
    if (error->code == COLUMBA_ERROR_UNAVAILABLE && object->failures < OBJECT_ATTEMPTS_MAX) {
        alarm_set(job->client, &job->retry, OBJECT_PAUSE_MS << object->failures);
    } else if (error->code == COLUMBA_ERROR_UNAVAILABLE || error->code == COLUMBA_ERROR_TIMEOUT ||
               (is_missing && object->method == HTTP_GET)) {
        job_continue(job, error);
    } else {
        /* FORBIDDEN, for one, would blame the user. */
        struct columba_error_info setup;
        error_fill(&setup, ERR_CONFIGURATION, "check the bucket and its key: %s", error->text);
        job_continue(job, &setup);
    }
}

static void object_send(struct alarm *alarm)
{
    struct file_job *job = container_of(alarm, struct file_job, retry);
    const struct object_request *object = &job->object;
    http_ask(job->http, object->method, object->name, object->body, object->bytes, on_object);
}

static void bucket_disconnect(struct file_job *job)
{
    http_destroy(job->http);
    job->http = NULL;
}

/* False: the future has failed. */
static bool bucket_connect(struct file_job *job)
{
    const struct columba_endpoint server = {.url = job->bucket.url};
    job->http = http_create(job->client, &server, job, &job->future->error);
    if (job->http == NULL) {
        future_done(job->future);
        return false;
    }
    if (!http_sign(job->http, job->bucket.region, job->bucket.key_id, job->bucket.secret)) {
        future_refuse(job->future, ERR_NOT_SUPPORTED, "this libcurl cannot sign requests to S3");
        return false;
    }
    return true;
}

void file_job_await_object(struct file_job *job, file_step *next)
{
    COLUMBA_ASSERT(job->bucket.url[0] != '\0');
    job->next = next;
    if (job->http != NULL || bucket_connect(job)) {
        object_send(&job->retry);
    }
}

void file_job_finish(struct file_job *job)
{
    /* Only a connection without a request in flight can serve the next call. */
    struct http *idle = job->http;
    job->http = NULL;
    future_done(job->future);
    job->http = idle;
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
    alarm_clear(&job->retry);
    bucket_disconnect(job);
}

void file_job_start(struct file_job *job, struct columba_future *future)
{
    COLUMBA_ASSERT(job->future == NULL && !future->is_done);
    job->future = future;
    future->state = job;
    future->left = file_job_stop;
}

static bool text_copy(const char *text, char out[BUCKET_TEXT_BYTES])
{
    return text != NULL && *text != '\0' && strpbrk(text, "\r\n") == NULL &&
           snprintf(out, BUCKET_TEXT_BYTES, "%s", text) < (int)BUCKET_TEXT_BYTES;
}

static const char *bucket_copy(struct file_job *job, const struct columba_bucket *given)
{
    struct columba_bucket bucket;
    const char *problem = arguments_take(given, &bucket, sizeof(bucket));
    if (problem == NULL) {
        problem = http_endpoint_problem(&(struct columba_endpoint){.url = bucket.url});
    }
    if (problem != NULL) {
        return problem;
    }
    snprintf(job->bucket.url, sizeof(job->bucket.url), "%s", bucket.url);
    const bool is_copied =
        text_copy(bucket.region != NULL ? bucket.region : "us-east-1", job->bucket.region) &&
        text_copy(bucket.key_id, job->bucket.key_id) &&
        text_copy(bucket.secret, job->bucket.secret);
    return is_copied ? NULL : "a bucket's region, key id and secret are lines of 1 to 255 bytes";
}

const char *file_job_init(struct file_job *job, struct columba_client *client, uint32_t timeout_ms,
                          const struct columba_bucket *bucket)
{
    *job = (struct file_job){
        .client = client,
        .service = {.consistency = COLUMBA_CONSISTENCY_QUORUM, .timeout_ms = timeout_ms}};
    alarm_init(&job->pause, on_pause_over);
    alarm_init(&job->retry, object_send);
    return bucket == NULL ? NULL : bucket_copy(job, bucket);
}

void file_job_clear(struct file_job *job)
{
    COLUMBA_ASSERT(job->future == NULL);
    bucket_disconnect(job);
    sodium_memzero(&job->bucket, sizeof(job->bucket));
}
