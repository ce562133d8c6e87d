#include "node/shell/net/waitlist.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/shell/node.h"

static enum fair_verdict entry_add(struct connection *connection, const struct frame *frame,
                                   struct slice payload, const struct delegation *as,
                                   struct fair_ticket *ticket)
{
    struct node *node = connection->node;
    struct waitlist_entry *entry = malloc(sizeof *entry + payload.size);
    if (entry == NULL) {
        fair_queue_finish(&node->intake.fair, ticket, NULL, node_now_ms(node));
        return FAIR_REJECT;
    }
    *entry = (struct waitlist_entry){.connection = connection, .as = *as, .frame = *frame};
    if (payload.size > 0) {
        memcpy(entry->payload, payload.data, payload.size);
    }
    fair_queue_wait(&node->intake.fair, &entry->waiter, ticket);
    list_append(&connection->waitlist.entries, &entry->link);
    connection->waitlist.count++;
    node->counters.requests_delayed++;
    return FAIR_WAIT;
}

enum fair_verdict waitlist_admit(struct connection *connection, const struct frame *frame,
                                 struct slice payload, const struct delegation *as,
                                 struct fair_ticket *out_ticket)
{
    COLUMBA_ASSERT(payload.size == frame->payload_bytes);
    struct node *node = connection->node;
    const bool is_delegated = !id_is_zero(&as->user);
    const struct fair_request request = {
        .user = is_delegated ? &as->user : passport_holder(&connection->stream),
        .connection = connection->name,
        .type = (enum message_type)frame->type,
        .bytes = frame->payload_bytes,
        .is_delegated = is_delegated,
    };
    connection->waitlist.is_shared |= is_delegated;
    const enum fair_verdict verdict =
        fair_queue_arrive(&node->intake.fair, &request, node_now_ms(node), out_ticket);
    return verdict == FAIR_WAIT ? entry_add(connection, frame, payload, as, out_ticket) : verdict;
}

struct waitlist_entry *waitlist_next(struct fair_queue *queue, uint64_t now_ms,
                                     enum fair_verdict *out_verdict)
{
    struct fair_waiter *waiter = fair_queue_next(queue, now_ms, out_verdict);
    if (waiter == NULL) {
        return NULL;
    }
    struct waitlist_entry *entry = container_of(waiter, struct waitlist_entry, waiter);
    COLUMBA_ASSERT(entry->connection->waitlist.count > 0);
    entry->connection->waitlist.count--;
    list_remove(&entry->link);
    return entry;
}

bool waitlist_is_full(const struct connection *connection)
{
    const struct waitlist *waitlist = &connection->waitlist;
    if (waitlist->count == 0 || waitlist->is_shared) {
        return false;
    }
    const struct intake *intake = &connection->node->intake;
    const struct waitlist_entry *first =
        container_of(waitlist->entries.next, struct waitlist_entry, link);
    return waitlist->count + connection->asker.requests >=
               intake->limits.sides[INTAKE_CLIENTS].asker_requests ||
           fair_queue_is_long(&intake->fair, &first->waiter);
}

void waitlist_clear(struct connection *connection)
{
    list_for_each_safe(at, &connection->waitlist.entries)
    {
        struct waitlist_entry *entry = container_of(at, struct waitlist_entry, link);
        fair_queue_cancel(&connection->node->intake.fair, &entry->waiter);
        free(entry);
    }
    list_init(&connection->waitlist.entries);
    connection->waitlist.count = 0;
}
