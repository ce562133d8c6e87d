/* What the tasks of resend.h and bundle.h share. */
#ifndef COLUMBA_CLIENT_SECURE_RESEND_ERRAND_H
#define COLUMBA_CLIENT_SECURE_RESEND_ERRAND_H

#include "client/secure/job.h"
#include "client/secure/resend/bundle.h"

/* A task's arguments and result, in its job's memory. The task's `from` is the other user. */
struct errand {
    struct resend_want wants[RESEND_BATCH_MAX];
    size_t want_count;
    struct resend_request request;
    struct resend_answer answer;
    bool is_stored; /* answer.row is the store's message */
    bool is_approved;
    struct bundle_place bundle;
    struct slice part;
    struct bundle_part *opened; /* these two are in the task's memory */
    struct parcel *parcels;
    uint64_t result; /* future->stamp */
};

/* `name`: the conversation's, or "". */
struct columba_future *errand_call(struct columba_secure *secure, task_step step,
                                   const struct errand *errand, const char *name, const char *user);
struct errand *errand_of(struct device *device);

/* Reads one user's row of the member list. */
void errand_member_ask(struct device *device, const char *user, answer_step told);
/* NULL: the user is no member. */
const struct columba_member *errand_member(const struct answer *answer, const char *user);
/* Puts a row into a user's mailbox, or without a value removes it. The task may have failed. */
struct ask errand_mail(struct device *device, const char *user, const struct mail_place *place,
                       struct slice value, uint32_t lifetime_s);
/* asker.c: whether the task's `from` has signed the copy as the task's message. False too where the
 * task has failed. */
bool errand_copy_is_proven(struct device *device, const struct message_history_row *copy);
/* Tells the other user's devices to read their mailbox, and finishes the task. */
void errand_signal(struct device *device);

#endif
