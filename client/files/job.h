/*
 * A chain of requests that ends one future. A step starts one request and names the next step, or
 * ends the job. Whatever ends the future also cancels the request in flight.
 */
#ifndef COLUMBA_CLIENT_FILES_JOB_H
#define COLUMBA_CLIENT_FILES_JOB_H

#include "client/files/bucket.h"

struct file_job;
typedef void file_step(struct file_job *job);

struct file_job {
    struct columba_client *client;
    struct columba_future *future; /* NULL: idle */
    struct columba_call service;   /* at the default level, and on no user's behalf */
    bool has_deadline;             /* the future's; otherwise only each request has one */
    /* Runs in place of the next step. NULL: the future fails. */
    void (*on_error)(struct file_job *job, const struct columba_error_info *error);
    const struct columba_future *response; /* during the step that follows file_job_await */

    file_step *next;
    struct columba_future *pending;
    enum columba_error_code harmless; /* of the pending request */
    enum columba_error_code also_harmless;
    struct alarm pause;
    struct object_request object;
    struct bucket bucket;
};

/* `bucket` may be NULL. Returns NULL, or what is wrong with it. */
const char *file_job_init(struct file_job *job, struct columba_client *client, uint32_t timeout_ms,
                          const struct columba_bucket *bucket);
/* The job must be idle. */
void file_job_clear(struct file_job *job);
void file_job_start(struct file_job *job, struct columba_future *future);
/* What file_job_start makes the future's `left`. */
void file_job_stop(struct columba_future *future);

/* Takes the request, which is NULL without memory. */
void file_job_await(struct file_job *job, struct columba_future *request, file_step *next);
/* The next step also follows this error. */
void file_job_try(struct file_job *job, struct columba_future *request,
                  enum columba_error_code harmless, file_step *next);
void file_job_try_either(struct file_job *job, struct columba_future *request,
                         enum columba_error_code harmless, enum columba_error_code also_harmless,
                         file_step *next);
/* Sends job->object to the bucket. */
void file_job_await_object(struct file_job *job, file_step *next);
void file_job_pause(struct file_job *job, uint32_t pause_ms, file_step *next);
void file_job_finish(struct file_job *job);

#endif
