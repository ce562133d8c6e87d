#include "bench/secure.h"

#include <stdlib.h>
#include <string.h>

#include "base/histogram.h"
#include "bench/fleet.h"
#include "bench/load.h"
#include "bench/node_cpu.h"

/* Each has four descriptors open. */
#define RACERS_MAX 100u
/* With the race within the epochs that a device follows without reading. */
#define ADDS 5u

/* X(field, default, from, to, text) */
#define SECURE_NUMBERS(X)                                                                          \
    X(messages, 1000, 1, 1000000, "talk: messages to exchange (default 1000)")                     \
    X(members, 1000, 2, 3900, "group, race: members, with one device each (default 1000)")         \
    X(racers, 50, 1, RACERS_MAX, "race: members who add someone at the same time (default 50)")    \
    X(conversations, 2000, 2, 100000, "link: conversations of the user (default 2000)")

struct run {
    struct fleet fleet;
#define X(field, standard, from, to, text) uint64_t field;
    SECURE_NUMBERS(X)
#undef X
    bool has_members; /* their devices are made */
    json_t *figures;
};

static void figure(struct run *run, const char *key, double value, const char *text)
{
    json_object_set_new(run->figures, key, json_real(value));
    if (!run->fleet.has_failed && !run->fleet.tool->is_json) {
        printf("%10.1f %s\n", value, text);
        fflush(stdout);
    }
}

static double ms_since(uint64_t began_us)
{
    return (double)(load_now_us() - began_us) / 1e3;
}

static double cpu_ms_since(uint64_t began_us)
{
    return (double)(node_cpu_own_us() - began_us) / 1e3;
}

static double quantile_ms(const struct histogram *histogram, double share)
{
    return (double)histogram_quantile(histogram, share) / 1e3;
}

static void phone_open(struct run *run, struct fleet_device *device, enum fleet_side side,
                       const char *kind, size_t number)
{
    const struct fleet_name user = fleet_name(&run->fleet, kind, number);
    fleet_open(&run->fleet, device, side, user.text, "phone");
}

/* ---- between two ---- */

/* One after the other, each no sooner than `apart_us` after the one before. */
static void talk_round(struct run *run, struct fleet_device *pair, const char *conversation,
                       uint64_t apart_us, struct histogram *out_latencies)
{
    struct fleet *fleet = &run->fleet;
    histogram_clear(out_latencies);
    memset(fleet->cpu_ns, 0, sizeof(fleet->cpu_ns));
    for (uint64_t i = 0; i < run->messages && !fleet->has_failed; i++) {
        uint64_t began_us = load_now_us(), texts = pair[1].texts;
        fleet_send(&pair[0], conversation);
        fleet_await(&pair[1], texts + 1);
        histogram_add(out_latencies, pair[1].read_us - began_us);
        while (load_now_us() < began_us + apart_us) {
            fleet_turn(fleet, 1);
        }
    }
}

static void talk_run(struct run *run)
{
    struct fleet *fleet = &run->fleet;
    const struct fleet_name talk = fleet_name(fleet, "talk", 0);
    const double count = (double)run->messages;
    struct fleet_device pair[2];
    struct histogram latencies;
    phone_open(run, &pair[0], FLEET_SENDERS, "talker", 0);
    phone_open(run, &pair[1], FLEET_READERS, "talker", 1);
    fleet_conversation(fleet, talk.text, "talker", 2);
    fleet_listen(&pair[1]);
    fleet_send(&pair[0], talk.text);
    fleet_await(&pair[1], 1);
    uint64_t began_us = load_now_us();
    talk_round(run, pair, talk.text, 0, &latencies);
    double each_ms = ms_since(began_us) / count;
    figure(run, "talk_per_s", 1e3 / each_ms, "messages/s between two devices, one at a time");
    figure(run, "talk_sender_cpu_us", (double)fleet->cpu_ns[FLEET_SENDERS] / 1e3 / count,
           "µs of CPU to send one, including the kernel");
    figure(run, "talk_reader_cpu_us", (double)fleet->cpu_ns[FLEET_READERS] / 1e3 / count,
           "µs of CPU to read it");
    talk_round(run, pair, talk.text, (uint64_t)(4e3 * each_ms), &latencies);
    figure(run, "talk_p50_ms", quantile_ms(&latencies, 0.5),
           "ms from call to plaintext at a quarter of that rate, p50");
    figure(run, "talk_p99_ms", quantile_ms(&latencies, 0.99), "ms, p99");
    fleet_close(&pair[0]);
    fleet_close(&pair[1]);
}

/* ---- a large group ---- */

static void group_make(struct run *run, const char *conversation)
{
    for (size_t i = 0; !run->has_members && i < run->members && !run->fleet.has_failed; i++) {
        struct fleet_device device;
        phone_open(run, &device, FLEET_READERS, "member", i);
        fleet_close(&device);
    }
    run->has_members = true;
    fleet_conversation(&run->fleet, conversation, "member", run->members);
}

static struct columba_future *add_begin(struct fleet_device *by, const char *conversation,
                                        const char *kind, size_t number)
{
    const struct fleet_name user = fleet_name(by->fleet, kind, number);
    const char *const members[] = {user.text};
    const struct columba_members_change change = {
        .conversation = conversation, .members = members, .member_count = 1};
    return columba_secure_add(by->secure, &change, NULL);
}

/* A device takes its welcome with the first message that it gets. */
static void adds_measure(struct run *run, struct fleet_device *owner, const char *conversation)
{
    struct histogram added = {0}, joined = {0}, read = {0}, cpu = {0};
    for (size_t i = 0; i < ADDS && !run->fleet.has_failed; i++) {
        struct fleet_device newcomer;
        phone_open(run, &newcomer, FLEET_READERS, "newcomer", i);
        fleet_listen(&newcomer);
        uint64_t began_us = load_now_us(), cpu_us = node_cpu_own_us();
        fleet_finish(&run->fleet, add_begin(owner, conversation, "newcomer", i), "adding");
        uint64_t add_us = load_now_us() - began_us;
        fleet_send(owner, conversation);
        uint64_t sent_us = load_now_us();
        fleet_await(&newcomer, 1);
        histogram_add(&added, add_us);
        histogram_add(&joined,
                      add_us + (newcomer.read_us > sent_us ? newcomer.read_us - sent_us : 0));
        histogram_add(&read, newcomer.read_us - began_us);
        histogram_add(&cpu, node_cpu_own_us() - cpu_us);
        fleet_close(&newcomer);
    }
    figure(run, "add_ms", quantile_ms(&added, 0.5), "ms to add one member, p50");
    figure(run, "add_read_ms", quantile_ms(&read, 0.5),
           "ms from that call until the newcomer has joined and read a message");
    figure(run, "add_join_ms", quantile_ms(&joined, 0.5), "ms excluding the send of that message");
    figure(run, "add_cpu_ms", quantile_ms(&cpu, 0.5), "ms of CPU, both devices");
}

static void group_run(struct run *run)
{
    const struct fleet_name group = fleet_name(&run->fleet, "group", 0);
    struct fleet_device owner;
    group_make(run, group.text);
    phone_open(run, &owner, FLEET_SENDERS, "member", 0);
    uint64_t began_us = load_now_us(), cpu_us = node_cpu_own_us();
    fleet_send(&owner, group.text);
    figure(run, "group_ms", ms_since(began_us),
           "ms for the first message, which creates the group");
    figure(run, "group_cpu_ms", cpu_ms_since(cpu_us), "ms of CPU");
    adds_measure(run, &owner, group.text);
    fleet_close(&owner);
}

static double nodes_cpu_ms(struct fleet *fleet)
{
    struct node_cpu cpu = {0};
    fleet->has_failed =
        fleet->has_failed || !node_cpu_take(&cpu, fleet->clients.each[0], fleet->tool->program);
    double ms = (double)cpu.nodes_us / 1e3;
    node_cpu_clear(&cpu);
    return ms;
}

/* A racer adds its guest. The guest sends, which is refused unless it is in the group. */
static struct columba_future *race_begin(struct fleet_device *device, const char *race,
                                         size_t number)
{
    return device->side == FLEET_SENDERS ? add_begin(device, race, "guest", number)
                                         : fleet_send_begin(device, race);
}

/* A race can take more epochs than a device keeps keys of: then it reads and repeats. It opens a
 * new session for that, whose first page does not wait for news. */
static void race_finish(struct run *run, struct fleet_device *device, const char *race,
                        size_t number, struct columba_future *call)
{
    const enum fleet_side side = device->side;
    const bool is_racer = side == FLEET_SENDERS;
    for (size_t i = 0; i < run->racers && fleet_settle(&run->fleet, call) &&
                       columba_future_error(call)->code == COLUMBA_ERROR_STALE_MEMBERS;
         i++) {
        columba_future_destroy(call);
        fleet_close(device);
        phone_open(run, device, side, is_racer ? "member" : "guest", number);
        fleet_catch_up(device);
        call = race_begin(device, race, number);
    }
    fleet_finish(&run->fleet, call, is_racer ? "adding in a race" : "sending");
}

static void race_run(struct run *run)
{
    struct fleet *fleet = &run->fleet;
    const struct fleet_name race = fleet_name(fleet, "race", 0);
    const size_t count = run->racers < run->members ? run->racers : run->members;
    struct fleet_device racers[RACERS_MAX], guests[RACERS_MAX];
    struct columba_future *adds[RACERS_MAX];
    group_make(run, race.text);
    for (size_t i = 0; i < count; i++) {
        phone_open(run, &racers[i], FLEET_SENDERS, "member", i);
        fleet_send(&racers[i], race.text);
        phone_open(run, &guests[i], FLEET_READERS, "guest", i);
    }
    double nodes_ms = nodes_cpu_ms(fleet);
    uint64_t began_us = load_now_us(), cpu_us = node_cpu_own_us();
    for (size_t i = 0; i < count; i++) {
        adds[i] = race_begin(&racers[i], race.text, i);
    }
    for (size_t i = 0; i < count; i++) {
        race_finish(run, &racers[i], race.text, i, adds[i]);
    }
    figure(run, "race_ms", ms_since(began_us), "ms until all racers have added their guests");
    figure(run, "race_cpu_ms", cpu_ms_since(cpu_us), "ms of CPU, all of them on one thread");
    figure(run, "race_nodes_cpu_ms", nodes_cpu_ms(fleet) - nodes_ms, "ms of CPU, all nodes");
    for (size_t i = 0; i < count; i++) {
        race_finish(run, &guests[i], race.text, i, race_begin(&guests[i], race.text, i));
        fleet_close(&guests[i]);
        fleet_close(&racers[i]);
    }
}

/* ---- linking ---- */

static struct columba_future *link_begin(struct fleet_device *phone, struct fleet_device *laptop)
{
    struct columba_future *own = columba_secure_person(laptop->secure, NULL, NULL), *link = NULL;
    if (fleet_wait(phone->fleet, own, "requesting a device's link digits")) {
        link = columba_secure_link(phone->secure, "laptop",
                                   columba_future_secure_person(own)->digits, NULL);
    }
    columba_future_destroy(own);
    return link;
}

/* The phone's program ends as soon as the laptop has read a message, and begins again. */
static void link_measure(struct run *run, struct fleet_device *phone, struct fleet_device *laptop)
{
    const struct fleet_name last = fleet_name(&run->fleet, "chat", run->conversations - 1);
    uint64_t began_us = load_now_us(), cpu_us = node_cpu_own_us();
    struct columba_future *link = link_begin(phone, laptop);
    fleet_send(phone, last.text);
    fleet_await(laptop, 1);
    figure(run, "link_read_ms", ms_since(began_us), "ms until a linked device reads a message");
    columba_future_destroy(link);
    fleet_close(phone);
    phone_open(run, phone, FLEET_SENDERS, "linker", 0);
    fleet_finish(&run->fleet, link_begin(phone, laptop), "linking");
    figure(run, "link_ms", ms_since(began_us),
           "ms until the device is in all groups, with one interruption");
    figure(run, "link_cpu_ms", cpu_ms_since(cpu_us), "ms of CPU");
}

static void link_run(struct run *run)
{
    struct fleet *fleet = &run->fleet;
    const struct fleet_name user = fleet_name(fleet, "linker", 0);
    struct fleet_device phone, laptop;
    phone_open(run, &phone, FLEET_READERS, "linker", 1);
    fleet_close(&phone);
    phone_open(run, &phone, FLEET_SENDERS, "linker", 0);
    for (size_t i = 0; i < run->conversations && !fleet->has_failed; i++) {
        const struct fleet_name chat = fleet_name(fleet, "chat", i);
        fleet_conversation(fleet, chat.text, "linker", 2);
        fleet_send(&phone, chat.text);
    }
    fleet_open(fleet, &laptop, FLEET_READERS, user.text, "laptop");
    fleet_listen(&laptop);
    link_measure(run, &phone, &laptop);
    fleet_close(&phone);
    for (size_t i = 0; i < run->conversations && !fleet->has_failed; i++) {
        const struct fleet_name chat = fleet_name(fleet, "chat", i);
        fleet_send(&laptop, chat.text); /* refused unless it is in the group */
    }
    fleet_close(&laptop);
}

/* ---- the command ---- */

static const struct {
    const char *name;
    void (*run)(struct run *run);
} scenes[] = {{"talk", talk_run}, {"group", group_run}, {"race", race_run}, {"link", link_run}};

static enum tool_exit scenes_run(struct tool *tool, struct run *run)
{
    bool is_known = false;
    for (size_t i = 0; i < sizeof(scenes) / sizeof(scenes[0]); i++) {
        if (tool->argument_count == 0 || strcmp(tool->arguments[0], scenes[i].name) == 0) {
            is_known = true;
            scenes[i].run(run);
        }
        if (run->fleet.has_failed) {
            return TOOL_FAILED;
        }
    }
    if (!is_known) {
        return tool_wrong(tool, "unknown benchmark '%s': use talk, group, race or link",
                          tool->arguments[0]);
    }
    if (tool->is_json) {
        tool_print_json(tool, json_incref(run->figures));
    }
    return TOOL_DONE;
}

enum tool_exit secure_bench_command(struct tool *tool, int argc, const char **argv)
{
    struct run run = {.figures = json_pack("{s:s}", "mode", "secure")};
    char *directory = NULL;
#define X(field, standard, from, to, text) char *field = NULL;
    SECURE_NUMBERS(X)
#undef X
    const struct poptOption table[] = {
        {"directory", 0, POPT_ARG_STRING, &directory, 0,
         "folder for the devices' temporary files (default: the current one)", "DIR"},
#define X(field, standard, from, to, text) {#field, 0, POPT_ARG_STRING, &field, 0, text, "N"},
        SECURE_NUMBERS(X)
#undef X
            POPT_TABLEEND,
    };
    enum tool_exit result;
    bool is_good = tool_parse(tool, argc, argv, table, 0, 1, &result);
    result = is_good ? TOOL_USAGE : result;
#define X(field, standard, from, to, text)                                                         \
    run.field = standard;                                                                          \
    is_good = is_good && (!field || tool_number(tool, "--" #field, field, from, to, &run.field));  \
    free(field);
    SECURE_NUMBERS(X)
#undef X
    if (is_good) {
        result = fleet_init(&run.fleet, tool, directory ? directory : ".") ? scenes_run(tool, &run)
                                                                           : TOOL_FAILED;
        fleet_clear(&run.fleet);
    }
    json_decref(run.figures);
    free(directory);
    return result;
}
