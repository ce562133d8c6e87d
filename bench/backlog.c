#include "bench/backlog.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/progress.h"
#include "tools/common/flight.h"

#define DEVICES 5u
#define NAME_BYTES 128
#define CALLS_MAX 256u
/* For the last fan-outs: they are not what is measured. */
#define SETTLE_SECONDS 2

struct backlog {
    struct workload *workload;
    struct flight flight;
    uint64_t failed;
    uint64_t sent;
};

static struct columba_session *session_open(const struct backlog *backlog, uint32_t device)
{
    const struct workload *workload = backlog->workload;
    struct columba_error_info error;
    char user[NAME_BYTES];
    char name[NAME_BYTES];
    snprintf(user, sizeof(user), "%s-reader", workload->prefix);
    /* Of this run alone: an earlier one's has another backlog. */
    snprintf(name, sizeof(name), "%ld-%u", (long)getpid(), device);
    struct columba_session *session = columba_session_open(
        workload->client, &(struct columba_session_new){.user = user, .device = name}, &error);
    if (!session) {
        tool_say_error(workload->tool, "listening", &error);
    }
    return session;
}

/* Pages, until `messages` have come and the device is complete. */
static bool session_catch_up(const struct backlog *backlog, struct columba_session *session,
                             uint32_t messages)
{
    uint32_t came = 0;
    bool is_complete = false;
    bool is_good = true;
    while (is_good && (came < messages || !is_complete)) {
        struct columba_future *next = columba_session_next(session, NULL);
        is_good = tool_wait(backlog->workload->tool, next, "listening");
        const struct columba_session_page *page = columba_future_session(next);
        for (size_t i = 0; page && i < page->count; i++) {
            came += page->events[i].type == COLUMBA_SESSION_MESSAGE;
        }
        is_complete = page && page->is_complete;
        columba_future_destroy(next);
    }
    return is_good;
}

static bool device_link(const struct backlog *backlog, uint32_t device)
{
    struct columba_session *session = session_open(backlog, device);
    bool is_good = session && session_catch_up(backlog, session, 0);
    if (is_good) {
        struct columba_future *closed = columba_session_close(session, NULL);
        is_good = tool_wait(backlog->workload->tool, closed, "ending a session");
        columba_future_destroy(closed);
    }
    columba_session_destroy(session);
    return is_good;
}

static void sent(struct flight *flight, struct columba_future *future, void *user)
{
    struct backlog *backlog = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK && backlog->failed++ == 0) {
        tool_say_error(backlog->workload->tool, "sending", columba_future_error(future));
    }
    progress_set(++backlog->sent);
}

static bool messages_send(struct backlog *backlog, uint32_t messages)
{
    uint32_t kind;
    progress_begin("messages", messages);
    for (uint32_t i = 0; i < messages && backlog->failed == 0; i++) {
        struct columba_future *future = workload_send(NULL, backlog->workload, i, &kind);
        if (!flight_submit(&backlog->flight, future, 0, sent, backlog)) {
            tool_say(backlog->workload->tool, "out of memory");
            backlog->failed++;
        }
        flight_wait_for_room(&backlog->flight);
    }
    flight_wait_for_all(&backlog->flight);
    progress_end();
    sleep(SETTLE_SECONDS);
    return backlog->failed == 0;
}

static bool device_measure(const struct backlog *backlog, uint32_t device, uint32_t messages,
                           struct histogram *latencies)
{
    uint64_t from_us = load_now_us();
    struct columba_session *session = session_open(backlog, device);
    bool is_good = session && session_catch_up(backlog, session, messages);
    histogram_add(latencies, load_now_us() - from_us);
    columba_session_destroy(session);
    return is_good;
}

bool backlog_run(struct workload *workload, uint32_t messages, struct report *out_report)
{
    static struct histogram latencies;
    struct backlog backlog = {
        .workload = workload,
        .flight = {.client = workload->client, .calls_max = CALLS_MAX, .bytes_max = SIZE_MAX}};
    bool is_good = workload_init(workload) && workload_prepare(workload, false);
    for (uint32_t i = 0; i < DEVICES && is_good; i++) {
        is_good = device_link(&backlog, i);
    }
    is_good = is_good && messages_send(&backlog, messages);
    uint64_t from_us = load_now_us();
    for (uint32_t i = 0; i < DEVICES && is_good; i++) {
        is_good = device_measure(&backlog, i, messages, &latencies);
    }
    double seconds = (double)(load_now_us() - from_us) / 1e6;
    *out_report = (struct report){.mode = "sync",
                                  .ops_per_s = DEVICES * (double)messages / seconds,
                                  .p50_us = (double)histogram_quantile(&latencies, 0.5),
                                  .p99_us = (double)histogram_quantile(&latencies, 0.99),
                                  .p999_us = (double)histogram_quantile(&latencies, 0.999),
                                  .max_us = (double)latencies.max,
                                  .ops = (uint64_t)DEVICES * messages,
                                  .seconds = seconds};
    return is_good;
}
