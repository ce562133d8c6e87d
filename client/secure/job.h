/*
 * A device on a client, and its tasks as calls of columba_secure.h: secure.c carries them out,
 * person.c has those that are about users and their devices.
 */
#ifndef COLUMBA_CLIENT_SECURE_JOB_H
#define COLUMBA_CLIENT_SECURE_JOB_H

#include "client/include/columba_secure.h"
#include "client/runtime/held_files.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/database/scrub.h"

/* Questions of a series that are on their way at once: enough to share the nodes' writes to disk,
 * few of those that a connection takes. */
#define AHEAD_MAX 32u

struct columba_secure {
    struct columba_client *client;
    struct device *device;
    struct columba_session *session;
    struct session_opener opener;
    struct text_guard guard;
    bool has_store;                      /* the session is a columba_store's */
    uint64_t pages;                      /* begun: a future's address may be another one's later */
    size_t event;                        /* of the opener's page that is being opened */
    bool has_read;                       /* it has texts */
    bool has_given;                      /* one that had texts was handed out */
    struct columba_secure_notice notice; /* columba_secure_next_notice */
    char notice_user[COLUMBA_NAME_MAX_BYTES + 1];
    char notice_text[COLUMBA_NAME_MAX_BYTES + 400];
    struct columba_future *asking;           /* the device's question */
    struct columba_future *ahead[AHEAD_MAX]; /* those behind it, by their index; NULL: not asked */
    struct alarm pause;                      /* ask.after_ms */
    struct alarm publishing;
    struct {
        enum standing reviewed;
        struct alarm poll;
        bool is_polling;
        uint64_t since_ms;  /* it has been waiting to be linked */
        struct alarm *bell; /* the store's */
    } standing;
    struct columba_future *sweeping; /* admission.c: a page of the inbox */
    uint64_t sweep_due_ms;
    uint64_t welcome_due_ms; /* when typing may next cause a look for a welcome */
    struct scrub scrub;
    struct held_file held;
    bool has_tried_to_publish;
    bool is_published;
    bool is_shared;      /* secure_open_shared */
    uint32_t dependents; /* open stores: the last of all to be closed frees it */
    struct list jobs;
    struct list transfers;  /* of files */
    struct database *cache; /* the store's, while that is open: attachments/cache.h */
    uint64_t cache_opened;  /* its cache_last_use when it was opened */
    struct alarm *uploader; /* the store's: transfers_cache_in */
};

/* A task with all that it needs, whatever becomes of its future. */
struct job {
    struct task task;
    struct list link;
    struct columba_secure *secure;
    struct columba_future *future; /* NULL: nobody waits for it */
    uint64_t page;        /* of a message: the session's page that it came with, by its number */
    struct slice *opened; /* of secure_open_content */
    void *context;        /* of job_call; valid only while there is a future */
    bool is_begun;
    const char *linked;   /* the device with which a link shares the archive; NULL: none */
    bool ends_session;    /* of the device that is unlinked */
    task_step replace;    /* the user's device list, once the other devices' sessions have ended */
    uint32_t ended_count; /* of those sessions */
    uint32_t moves;       /* of a late message */
    uint64_t moved_to_ms; /* from the last TOO_LATE */
    struct arena arena;

    /* admission.c and person.c: */
    struct alarm later;                /* when the task begins, or begins again */
    struct columba_future *asking;     /* whether the user is a member; person.c: the archive */
    struct columba_error_info refusal; /* that the task has ended with */
    uint32_t pauses;
};

/* NULL: no memory. */
struct job *job_new(struct columba_secure *secure, task_step step,
                    void (*done)(struct task *, const struct columba_error_info *));
void job_free(struct job *job);
/* With a NUL behind it, in the job's memory; NULL: there is none. */
void *job_copy(struct job *job, struct slice bytes);
void job_begin(struct job *job);
/* The future ends with the job, or is left by it. */
void job_wait(struct columba_future *future, struct job *job);
/* The job is over, and its future too. */
void job_end(struct job *job, const struct columba_error_info *error);
/* The job is not, and neither is the future: for want of memory, as one sentence. */
void job_refuse(struct job *job, struct columba_future *future);

/* Publishes the key packages now, instead of at the next interval. */
void secure_publish(struct columba_secure *secure);

/* handover.c: a call that is one job, and the `done` that just ends it. */
struct columba_future *job_call(struct columba_secure *secure, task_step step,
                                void (*done)(struct task *, const struct columba_error_info *),
                                void *context, const struct columba_call *call);
void job_finish(struct task *task, const struct columba_error_info *error);

/* question.c: */
/* As ask.renews_time. */
void time_renew(struct columba_secure *secure);
void questions_init(struct columba_secure *secure);
void questions_clear(struct columba_secure *secure);
/* Asks what the device wants to know, unless that is on its way. */
void secure_go(struct columba_secure *secure);

/* admission.c. True: the task has failed because the device is not in the group, and the job ends
 * later, when the nodes have said whether its user is a member. */
bool admission_ask(struct job *job, const struct columba_error_info *error);
/* A page of the session: there may be devices to be added. Nobody waits. */
void admission_hear(struct columba_secure *secure, const struct columba_session_event *events,
                    size_t count, bool is_complete);

/* transfer.c: their futures are cancelled. */
void transfers_end(struct columba_secure *secure);

/* person.c: brings all groups up to the user's devices, if these may have changed. Nobody waits. */
void person_update(struct columba_secure *secure);

#endif
