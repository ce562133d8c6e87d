/*
 * From a send to the device: for each conversation a device of its second member listens, or
 * devices of many members of one, and every body says when it was sent. Measured from the call to
 * the page that has the message, with the generator's own work in between; what was acknowledged
 * and never came is an error.
 */
#ifndef COLUMBA_BENCH_PUSH_H
#define COLUMBA_BENCH_PUSH_H

#include "base/histogram.h"
#include "bench/workload.h"

struct push_device;

struct push {
    struct workload *workload;
    struct load *load;
    struct push_device *devices;
    struct clients clients; /* the devices' */
    uint32_t device_count;
    bool is_of_one;      /* all are in the one conversation, and each is to get each message */
    bool is_channel;     /* … which is a channel */
    uint32_t complete;   /* of them, have said so */
    uint32_t asking;     /* pages under way */
    uint64_t came;       /* messages */
    uint32_t served;     /* devices that were told of one */
    double device_bytes; /* of the nodes' memory, for each */
    uint64_t trouble;    /* pages that failed; they are asked for again */
    struct histogram latencies;
};

/* Opens the sessions, and waits until all are complete. False: said. */
bool push_begin(struct push *push);
/* A load_issue function; the context is the push. */
struct columba_future *push_send(struct load *load, void *context, uint64_t number,
                                 uint32_t *out_kind);
/* Was no message sent after this one? */
bool push_is_newest(const struct push *push, const struct columba_message *message);
/* After the load: waits for what is still on its way. How many acknowledged messages never came. */
uint64_t push_finish(struct push *push);
/* The same, for a load that counts the deliveries that are due itself. */
uint64_t push_await(struct push *push, uint64_t due);
void push_clear(struct push *push);

#endif
