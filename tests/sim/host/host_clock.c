/*
 * The host's wall clock: true time, off by what it was set to and by how it drifts since. As the
 * daemon does, it is told to gossip, and the core hears whether it may be trusted.
 */
#include "tests/sim/host/host.h"

#include "base/hlc.h"

#define MILLION 1000000

uint64_t host_unix_ms(const struct host *host)
{
    uint64_t now_us = world_now_us(host->world);
    int64_t drifted_ms = (int64_t)(now_us - host->clock_set_us) / (int64_t)MICROSECONDS_PER_MS *
                         host->drift_ppm / MILLION;
    int64_t off_ms = host->skew_ms + drifted_ms;
    return (uint64_t)((int64_t)(UNIX_EPOCH_MS + now_us / MICROSECONDS_PER_MS) + off_ms);
}

int64_t host_clock_off_ms(const struct host *host)
{
    return (int64_t)(host_unix_ms(host) - UNIX_EPOCH_MS -
                     world_now_us(host->world) / MICROSECONDS_PER_MS);
}

uint64_t host_told_unix_ms(const struct host *host)
{
    uint64_t offset_ms = (uint64_t)gossip_clock(host->gossip).offset_ms;
    return host_unix_ms(host) - (gossip_clock(host->gossip).is_wrong ? offset_ms : 0);
}

void host_clock_set(struct host *host, int64_t skew_ms, int64_t drift_ppm)
{
    host->skew_ms = skew_ms;
    host->drift_ppm = drift_ppm;
    host->clock_set_us = world_now_us(host->world);
    trace_note(&host->world->trace, "host %u: the clock is %lld ms off, and drifts by %lld ppm",
               host->index, (long long)skew_ms, (long long)drift_ppm);
}

static bool is_far_off(const struct host *host, uint64_t unix_ms)
{
    const uint64_t true_ms = UNIX_EPOCH_MS + world_now_us(host->world) / MICROSECONDS_PER_MS;
    const uint64_t off_ms = unix_ms > true_ms ? unix_ms - true_ms : true_ms - unix_ms;
    return !host->world->has_wild_clocks && off_ms >= HOST_CLOCK_FAR_MS;
}

void host_clock_check_frame(const struct host *host, const struct message *message, uint64_t clock)
{
    const bool tells_time =
        message->type == MESSAGE_WELCOME && (message->welcome.features & WELCOME_LACKS_TIME) == 0;
    if ((clock != 0 && is_far_off(host, hlc_unix_ms(hlc_of_frame(clock)))) ||
        (tells_time && is_far_off(host, message->welcome.unix_ms))) {
        findings_add(&host->world->findings,
                     "host %u: a %s has the time of a clock that is %lld ms off", host->index,
                     message_type_name(message->type), (long long)host_clock_off_ms(host));
    }
}

void host_clock_tell(struct host *host)
{
    gossip_wall(host->gossip, host_monotonic_ms(host), host_unix_ms(host));
}

void host_clock_judge(struct host *host)
{
    struct gossip_clock clock = gossip_clock(host->gossip);
    if (clock.knows_time) {
        host_links_time_push(host);
    }
    const bool is_wrong = clock.is_wrong || clock.is_disputed;
    if (is_wrong == host->is_clock_wrong && clock.agrees == host->clock_agrees &&
        clock.is_confirmed == host->is_clock_confirmed && clock.knows_time == host->knows_time) {
        return;
    }
    host->knows_time = clock.knows_time;
    host->is_clock_confirmed = clock.is_confirmed;
    host->clock_agrees = clock.agrees;
    struct event event = {.type = EVENT_CLOCK};
    event.clock_judged.is_trusted = !is_wrong;
    event.clock_judged.lacks_majority = !clock.is_confirmed;
    event.clock_judged.is_disputed = !clock.agrees;
    event.clock_judged.confirmed_base_ms = clock.confirmed_base_ms;
    event.clock_judged.text = slice_of_text("this node's clock is wrong");
    host->is_clock_wrong = is_wrong;
    trace_note(&host->world->trace, "host %u: the clock is %s, %lld ms from the others'",
               host->index,
               clock.is_wrong       ? "wrong"
               : clock.is_disputed  ? "disputed"
               : clock.is_confirmed ? "confirmed"
                                    : "not confirmed",
               (long long)clock.offset_ms);
    core_step(host->core, &event);
    host_effects_drain(host);
}
