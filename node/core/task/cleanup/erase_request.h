/*
 * The shell's requests to the erasure queue (erasure_queue.h). Each reads the queue's head, and a
 * submission then continues:
 *
 *   queued -> marked -> hidden -> the head is read again -> receipt -> answered -> large groups
 *      ^------------------------------' the batch has closed
 *
 * A receipt therefore names a batch that closed after the subject was queued and hidden, so every
 * node's pass has the subject. A submission that fails after its first step is still swept.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_REQUEST_H
#define COLUMBA_NODE_CORE_TASK_ERASE_REQUEST_H

#include "node/core/task/cleanup/erase_hide.h"
#include "node/core/task/cleanup/erasure_queue.h"

/* Every node holds a batch in memory, at 17 bytes a subject, and sorts it in one step. */
#define ERASE_BATCH_SUBJECTS_MAX 250000U

enum erase_request_kind { ERASE_SUBMIT, ERASE_STATUS, ERASE_HURRY, ERASE_PROGRESS };

enum erase_request_step {
    ERASE_READING,
    ERASE_QUEUEING,
    ERASE_MARKING,
    ERASE_HIDING,
    ERASE_RECEIPTING,
    ERASE_ENDING,
    ERASE_ANSWERED, /* from the end of a tick until the shell releases it */
    ERASE_RELEASED,
};

struct erase_request {
    enum erase_request_kind kind;
    struct erasure order;  /* SUBMIT, STATUS */
    uint32_t before_batch; /* HURRY: the open batch skips its delay if it is an earlier one */
    bool requires_data;    /* SUBMIT: it gets no receipt unless hiding finds data or tombstones */
    uint64_t asker;        /* the shell's */

    uint8_t step;             /* enum erase_request_step */
    enum columba_error error; /* TOO_LARGE: the batch is full. NOT_FOUND: requires_data */
    struct erase_head head;
    uint32_t queued_batch;
    uint32_t failures; /* in a row */
    struct erase_hide hide;
};

/* `order` may be NULL where the kind needs none. NULL: too many requests, or no memory. */
struct erase_request *erase_request_start(struct core *core, enum erase_request_kind kind,
                                          const struct erasure *order);
/* Of an answered one, which a later tick frees. */
void erase_request_release(struct erase_request *request);

void erase_requests_tick(struct core *core);
uint64_t erase_requests_due_ms(const struct core *core);
void erase_requests_clear(struct core *core);

#endif
