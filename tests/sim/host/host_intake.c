/* What a host refuses: the limits that the daemon has as well (intake.h), by the same code. */
#include "tests/sim/host/host.h"

#include <stdlib.h>

#include "base/assert.h"

/* A request that is under way, until its answer leaves. */
struct taken {
    struct list node;
    uint64_t connection;
    uint64_t request_id;
    struct intake_ticket ticket;
    struct fair_ticket share;
};

void host_intake_start(struct host *host)
{
    COLUMBA_ASSERT(list_is_empty(&host->taken));
    intake_init(&host->intake, &host->world->plan.intake);
    fair_queue_init(&host->intake.fair, &host->intake.limits.fair, memory_system());
}

void host_intake_stop(struct host *host)
{
    list_for_each_safe(node, &host->taken)
    {
        list_remove(node);
        free(container_of(node, struct taken, node));
    }
    list_for_each_safe(node, &host->intake.fair.waiters)
    {
        free(container_of(node, struct host_delayed, waiter.of_queue));
    }
    fair_queue_clear(&host->intake.fair);
}

static void taken_remember(struct host *host, uint64_t connection, uint64_t request_id,
                           const struct intake_ticket *ticket, const struct fair_ticket *share)
{
    struct taken *taken = malloc(sizeof *taken);
    COLUMBA_ASSERT(taken != NULL);
    *taken = (struct taken){
        .connection = connection, .request_id = request_id, .ticket = *ticket, .share = *share};
    list_append(&host->taken, &taken->node);
}

static void refuse(struct host *host, uint64_t connection, const struct frame *frame,
                   const char *text)
{
    struct message status = {.type = MESSAGE_STATUS,
                             .status = {.error = ERR_OVERLOADED, .text = slice_of_text(text)}};
    host_frame_send(host, connection, frame->request_id, &status);
}

static bool limits_pass(struct host *host, struct host_link *link, const struct frame *frame,
                        struct fair_ticket *share)
{
    struct intake_ticket ticket;
    const char *text;
    link->asker.side = link->node == NODE_NONE ? INTAKE_CLIENTS : INTAKE_NODES;
    enum columba_error error =
        intake_take(&host->intake, &link->asker, (enum message_type)frame->type,
                    frame->payload_bytes, &ticket, &text);
    if (error == COLUMBA_OK) {
        taken_remember(host, link->connection, frame->request_id, &ticket, share);
        return true;
    }
    fair_queue_finish(&host->intake.fair, share, NULL, host_monotonic_ms(host));
    refuse(host, link->connection, frame, text);
    return false;
}

bool host_intake_take(struct host *host, struct host_link *link, const struct frame *frame,
                      struct slice payload)
{
    if (message_is_told(frame->type)) {
        return true;
    }
    const struct fair_request request = {.connection = link->connection,
                                         .type = (enum message_type)frame->type,
                                         .bytes = frame->payload_bytes};
    struct fair_ticket share;
    const enum fair_verdict verdict =
        fair_queue_arrive(&host->intake.fair, &request, host_monotonic_ms(host), &share);
    if (verdict == FAIR_START) {
        return limits_pass(host, link, frame, &share);
    }
    if (verdict == FAIR_REJECT) {
        refuse(host, link->connection, frame, FAIR_REJECTION);
        return false;
    }
    struct host_delayed *delayed = malloc(sizeof *delayed + payload.size);
    COLUMBA_ASSERT(delayed != NULL);
    *delayed = (struct host_delayed){.connection = link->connection, .frame = *frame};
    memcpy(delayed->payload, payload.data, payload.size);
    fair_queue_wait(&host->intake.fair, &delayed->waiter, &share);
    trace_note(&host->world->trace, "host %u delays a request", host->index);
    return false;
}

struct host_delayed *host_intake_next(struct host *host)
{
    const uint64_t now_ms = host_monotonic_ms(host);
    struct fair_waiter *waiter;
    enum fair_verdict verdict;
    while ((waiter = fair_queue_next(&host->intake.fair, now_ms, &verdict)) != NULL) {
        struct host_delayed *delayed = container_of(waiter, struct host_delayed, waiter);
        struct host_link *link = host_link_find(host, delayed->connection);
        if (verdict == FAIR_REJECT) {
            refuse(host, delayed->connection, &delayed->frame, FAIR_REJECTION);
        } else if (link == NULL) {
            fair_queue_finish(&host->intake.fair, &waiter->ticket, NULL, now_ms);
        } else if (limits_pass(host, link, &delayed->frame, &waiter->ticket)) {
            return delayed;
        }
        free(delayed);
    }
    return NULL;
}

void host_intake_answered(struct host *host, uint64_t connection, uint64_t request_id,
                          const struct message *response)
{
    list_for_each(node, &host->taken)
    {
        struct taken *taken = container_of(node, struct taken, node);
        if (taken->connection == connection && taken->request_id == request_id) {
            struct host_link *link = host_link_find(host, connection);
            intake_give_back(&host->intake, link == NULL ? NULL : &link->asker, &taken->ticket);
            fair_queue_finish(&host->intake.fair, &taken->share, response, host_monotonic_ms(host));
            list_remove(node);
            free(taken);
            return;
        }
    }
}
