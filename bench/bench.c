/*
 * columba-bench: what a cluster can do, and what it costs.
 *
 * Without options each mode measures the setting of the performance page for 30 s: 1,000 1:1
 * conversations, bodies of 256 B, as fast as it goes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/backlog.h"
#include "bench/channel.h"
#include "bench/chat.h"
#include "bench/counter.h"
#include "bench/floor.h"
#include "bench/idle.h"
#include "bench/ledger.h"
#include "bench/mls.h"
#include "bench/population.h"
#include "bench/push.h"
#include "bench/reconnect.h"
#include "bench/report.h"
#include "bench/rows.h"
#include "bench/secure.h"
#include "bench/stalled.h"
#include "bench/workload.h"
#include "cli/tool.h"

#define CONVERSATIONS_DEFAULT 1000
#define CONVERSATIONS_MAX 10000000
#define MEMBERS_DEFAULT 2
#define MEMBERS_MAX 1000
#define BODY_DEFAULT_BYTES 256
#define SECONDS_DEFAULT 30.0
#define WARMUP_DEFAULT_S 3.0
#define IN_FLIGHT_DEFAULT 512
#define IN_FLIGHT_MAX 65536
#define PAGE_DEFAULT_ROWS 50
#define MESSAGES_DEFAULT 60
#define INBOX_CONVERSATIONS_DEFAULT 5000
#define SCREEN_DEFAULT_ROWS 20
#define CONNECTIONS_IDLE_DEFAULT 10000
#define CONNECTIONS_STALLED_DEFAULT 12000
#define PUSH_DEFAULT_PER_S 1000.0
#define FOLLOWERS_DEFAULT 100000
#define LIVE_DEFAULT 2000
#define CHANNEL_DEFAULT_PER_S 1.0
#define GROUP_DEFAULT_MEMBERS 1000
#define CHAT_CONVERSATIONS_DEFAULT 1000000
#define BACKLOG_DEFAULT 10000
#define BACKLOG_CONVERSATIONS 10

/* Whole numbers: X(field, option, from, to, text) */
#define BENCH_NUMBERS(X)                                                                           \
    X(conversations, "conversations", 1, CONVERSATIONS_MAX,                                        \
      "number of conversations (default 1000)")                                                    \
    X(members, "members", 1, MEMBERS_MAX, "members per conversation (default 2)")                  \
    X(body_bytes, "body", 1, COLUMBA_BODY_MAX_BYTES, "bytes per message body (default 256)")       \
    X(page_rows, "page", 1, COLUMBA_PAGE_MAX_ROWS, "messages per page (default 50)")               \
    X(messages, "messages", 1, 100000000, "messages per conversation to read from (default 60)")   \
    X(read_percent, "reads", 0, 100, "percentage of requests that are reads (default 50)")         \
    X(followers, "followers", 2, 10000000, "followers of the channel (default 100000)")            \
    X(live, "live", 0, 30000, "connected followers or members (default 2000)")                     \
    X(requests, "requests", 1, UINT32_MAX, "stop measuring after this many requests")              \
    X(in_flight, "in-flight", 1, IN_FLIGHT_MAX,                                                    \
      "maximum requests in flight (default 512; 16384 with --rate)")                               \
    X(connections, "connections", 1, 60000,                                                        \
      "connections per node (default 1; 10000 for idle, 12000 for stalled)")

struct options {
#define X(field, option, from, to, text)                                                           \
    uint64_t field;                                                                                \
    char *field##_given;
    BENCH_NUMBERS(X)
#undef X
    double rate;
    double seconds;
    double warmup;
    int is_without_cpu;
    int is_prepared;
    char *prefix;
    char *directory;
    char *stop_file;
    char *ledger;
    char *only;
};

static struct options defaults(void)
{
    return (struct options){.conversations = CONVERSATIONS_DEFAULT,
                            .members = MEMBERS_DEFAULT,
                            .body_bytes = BODY_DEFAULT_BYTES,
                            .page_rows = PAGE_DEFAULT_ROWS,
                            .messages = MESSAGES_DEFAULT,
                            .read_percent = 50,
                            .followers = FOLLOWERS_DEFAULT,
                            .live = LIVE_DEFAULT,
                            .in_flight = IN_FLIGHT_DEFAULT,
                            .seconds = SECONDS_DEFAULT,
                            .warmup = WARMUP_DEFAULT_S};
}

static void options_clear(struct options *options)
{
#define X(field, option, from, to, text) free(options->field##_given);
    BENCH_NUMBERS(X)
#undef X
    free(options->prefix);
    free(options->directory);
    free(options->stop_file);
    free(options->ledger);
    free(options->only);
}

static bool are_good(struct tool *tool, struct options *options)
{
    if (!(options->seconds > 0) || options->warmup < 0 || options->rate < 0) {
        tool_wrong(tool, "--seconds must be above 0; --warmup and --rate must not be negative");
        return false;
    }
#define X(field, option, from, to, text)                                                           \
    if (options->field##_given &&                                                                  \
        !tool_number(tool, "--" option, options->field##_given, from, to, &options->field)) {      \
        return false;                                                                              \
    }
    BENCH_NUMBERS(X)
#undef X
    return true;
}

/* False: *out_exit says how to end. Either way options_clear. */
static bool parse(struct tool *tool, int argc, const char **argv, struct options *options,
                  enum tool_exit *out_exit)
{
    const struct poptOption table[] = {
        {"seconds", 0, POPT_ARG_DOUBLE, &options->seconds, 0, "seconds to measure (default 30)",
         "N"},
        {"warmup", 0, POPT_ARG_DOUBLE, &options->warmup, 0,
         "seconds of warm-up before measuring (default 3)", "N"},
        {"rate", 0, POPT_ARG_DOUBLE, &options->rate, 0,
         "requests per second (default 0: as many as possible)", "N"},
#define X(field, option, from, to, text)                                                           \
    {option, 0, POPT_ARG_STRING, &options->field##_given, 0, text, "N"},
        BENCH_NUMBERS(X)
#undef X
            {"prefix", 0, POPT_ARG_STRING, &options->prefix, 0,
             "prefix of generated names (default bench)", "NAME"},
        {"prepared", 0, POPT_ARG_NONE, &options->is_prepared, 0,
         "chat, send, read: start at once, on the conversations of an earlier run", NULL},
        {"until", 0, POPT_ARG_STRING, &options->stop_file, 0,
         "stop measuring once this file exists", "FILE"},
        {"ledger", 0, POPT_ARG_STRING, &options->ledger, 0,
         "chat: append the acknowledged sends to this file; verify: read them from it", "FILE"},
        {"only", 0, POPT_ARG_STRING, &options->only, 0,
         "chat: make only one kind of request: send, newest, older, inbox or mark", "KIND"},
        {"without-cpu", 0, POPT_ARG_NONE, &options->is_without_cpu, 0,
         "do not ask nodes for their CPU time, so that a node may be killed during the run", NULL},
        {"directory", 0, POPT_ARG_STRING, &options->directory, 0,
         "floor: folder for its temporary databases (default: the current one)", "DIR"},
        POPT_TABLEEND,
    };
    if (!tool_parse(tool, argc, argv, table, 0, 0, out_exit)) {
        return false;
    }
    *out_exit = TOOL_USAGE;
    return are_good(tool, options);
}

/* A client for that many calls at once. */
static bool connect_client(struct tool *tool, const struct options *options,
                           enum tool_exit *out_exit)
{
    struct columba_options *client = tool_options(tool, out_exit);
    if (!client) {
        return false;
    }
    *out_exit = TOOL_USAGE;
    /* A page around something is two requests. */
    if (columba_options_set_requests_max(client, 2 * (uint32_t)options->in_flight + 256) !=
            COLUMBA_ERROR_OK ||
        (options->connections && columba_options_set_connections_per_node(
                                     client, (uint32_t)options->connections) != COLUMBA_ERROR_OK)) {
        tool_say(tool, "%s", columba_options_error(client));
        columba_options_destroy(client);
        return false;
    }
    struct columba_error_info error;
    tool->client = columba_client_create(client, &error);
    columba_options_destroy(client);
    if (!tool->client) {
        tool_say_error(tool, "starting", &error);
        *out_exit = TOOL_FAILED;
    }
    return tool->client != NULL;
}

static struct load_options load_options_of(const struct options *options)
{
    return (struct load_options){.rate_per_s = options->rate,
                                 .warmup_s = options->warmup,
                                 .seconds = options->seconds,
                                 .is_without_cpu = options->is_without_cpu != 0,
                                 .in_flight_max = (uint32_t)options->in_flight,
                                 .requests_max = options->requests,
                                 .stop_file = options->stop_file};
}

static enum tool_exit measure(struct tool *tool, const struct options *options,
                              struct workload *workload, struct load *load)
{
    bool is_send = strcmp(tool->command, "send") == 0;
    bool is_read = strcmp(tool->command, "read") == 0;
    bool is_around = strcmp(tool->command, "around") == 0;
    bool is_inbox = workload->has_reader;
    if (!workload_init(workload) ||
        (!options->is_prepared && !workload_prepare(workload, !is_send))) {
        return TOOL_FAILED;
    }
    *load = (struct load){
        .client = tool->client,
        .options = load_options_of(options),
        .issue = is_send     ? workload_send
                 : is_read   ? workload_read
                 : is_around ? workload_around
                 : is_inbox  ? workload_inbox
                             : workload_mixed,
        .context = workload,
        .program = tool->program,
        .label = tool->command,
    };
    if (!load_run(load)) {
        return TOOL_FAILED;
    }
    struct report report = report_of_load(tool->command, load);
    report_print(&report, load, tool->is_json);
    tool->has_printed = true;
    return load->errors == 0 ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run_with(struct tool *tool, int argc, const char **argv,
                               struct options options, bool has_reader)
{
    enum tool_exit result;
    if (!parse(tool, argc, argv, &options, &result)) {
        options_clear(&options);
        return result;
    }
    /* An open loop must be able to fall behind by a good second before calls wait to be issued. */
    if (options.rate > 0 && options.in_flight == IN_FLIGHT_DEFAULT) {
        options.in_flight = 16384;
    }
    result = TOOL_USAGE;
    struct load *load = calloc(1, sizeof(*load));
    struct workload workload = {.tool = tool,
                                .prefix = options.prefix ? options.prefix
                                          : has_reader   ? "inbox"
                                                         : "bench",
                                .has_reader = has_reader,
                                .conversations = (uint32_t)options.conversations,
                                .members = (uint32_t)options.members,
                                .body_bytes = (uint32_t)options.body_bytes,
                                .page_rows = (uint32_t)options.page_rows,
                                .messages = (uint32_t)options.messages,
                                .read_percent = (uint32_t)options.read_percent,
                                .random = load_now_us() | 1u};
    if (load && connect_client(tool, &options, &result)) {
        workload.client = tool->client;
        result = measure(tool, &options, &workload, load);
        load_clear(load);
    }
    workload_clear(&workload);
    free(load);
    options_clear(&options);
    return result;
}

static bool push_prepare(const struct options *options, struct push *push)
{
    return workload_init(push->workload) &&
           (push->is_channel ? channel_make(push->workload, (uint32_t)options->followers)
                             : workload_prepare(push->workload, false)) &&
           push_begin(push);
}

/* Latencies are those of the devices, if there are any; the sends' own are printed by `send`. */
static enum tool_exit push_measure(struct tool *tool, const struct options *options,
                                   struct push *push)
{
    struct load *load = push->load;
    uint64_t inbox_us = 0;
    if (!push_prepare(options, push)) {
        return TOOL_FAILED;
    }
    *load = (struct load){.client = tool->client,
                          .others = &push->clients,
                          .options = load_options_of(options),
                          .issue = push_send,
                          .context = push,
                          .program = tool->program,
                          .label = tool->command};
    if (!load_run(load)) {
        return TOOL_FAILED;
    }
    uint64_t missing = push_finish(push);
    bool shows =
        !push->is_channel || channel_inbox_shows(push, (uint32_t)options->followers - 1, &inbox_us);
    const struct report sends = report_of_load(tool->command, load);
    load->latencies[0] = push->device_count > 0 ? push->latencies : load->latencies[0];
    struct report report = report_of_load(tool->command, load);
    report.errors += missing + (shows ? 0 : 1);
    report.devices = push->device_count;
    report.served = push->served;
    report.device_bytes = push->device_bytes;
    report.sent_p50_us = sends.p50_us;
    report.sent_p99_us = sends.p99_us;
    report_print(&report, NULL, tool->is_json);
    if (push->is_channel && !tool->is_json) {
        printf("  a follower's inbox shows the newest message after %.1f ms\n",
               (double)inbox_us / 1e3);
    }
    tool->has_printed = true;
    if (missing > 0) {
        tool_say(tool, "%llu acknowledged messages were never delivered",
                 (unsigned long long)missing);
    }
    return report.errors == 0 ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit push_with(struct tool *tool, int argc, const char **argv,
                                struct options options)
{
    enum tool_exit result;
    if (!parse(tool, argc, argv, &options, &result)) {
        options_clear(&options);
        return result;
    }
    bool is_channel = strcmp(tool->command, "channel") == 0;
    bool is_group = strcmp(tool->command, "group") == 0;
    bool is_of_one = is_channel || is_group;
    double rate_default = is_of_one ? CHANNEL_DEFAULT_PER_S : PUSH_DEFAULT_PER_S;
    uint64_t members = is_channel ? options.followers : options.members;
    if (is_of_one && options.live >= members) {
        options.live = members - 1; /* one sends */
    }
    bool is_all = is_channel && options.live == 0 && options.rate == 0;
    options.rate = options.rate > 0 || is_all ? options.rate : rate_default;
    options.in_flight = is_all ? options.in_flight : 16384;
    options.conversations = is_of_one ? 1 : options.conversations;
    const uint32_t devices = (uint32_t)(is_of_one ? options.live : options.conversations);
    struct load *load = calloc(1, sizeof(*load));
    struct push *push = calloc(1, sizeof(*push));
    struct workload workload = {.tool = tool,
                                .prefix = options.prefix ? options.prefix : tool->command,
                                .conversations = (uint32_t)options.conversations,
                                .members = (uint32_t)(options.members > 1 ? options.members : 2),
                                .body_bytes =
                                    (uint32_t)(options.body_bytes > 16 ? options.body_bytes : 16),
                                .random = load_now_us() | 1u};
    result = TOOL_FAILED;
    if (load && push && connect_client(tool, &options, &result)) {
        workload.client = tool->client;
        *push = (struct push){.workload = &workload,
                              .load = load,
                              .device_count = devices,
                              .is_of_one = is_of_one,
                              .is_channel = is_channel};
        result = push_measure(tool, &options, push);
        push_clear(push);
        load_clear(load);
    }
    workload_clear(&workload);
    free(push);
    free(load);
    options_clear(&options);
    return result;
}

static enum tool_exit run_push(struct tool *tool, int argc, const char **argv)
{
    return push_with(tool, argc, argv, defaults());
}

static enum tool_exit run_group(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    options.members = GROUP_DEFAULT_MEMBERS;
    return push_with(tool, argc, argv, options);
}

static enum tool_exit run_sync(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    enum tool_exit result;
    options.conversations = BACKLOG_CONVERSATIONS;
    options.messages = BACKLOG_DEFAULT;
    if (!parse(tool, argc, argv, &options, &result)) {
        options_clear(&options);
        return result;
    }
    struct workload workload = {.tool = tool,
                                .prefix = options.prefix ? options.prefix : "sync",
                                .has_reader = true,
                                .conversations = (uint32_t)options.conversations,
                                .members = 1,
                                .body_bytes = (uint32_t)options.body_bytes,
                                .random = load_now_us() | 1u};
    struct report report;
    if (connect_client(tool, &options, &result)) {
        workload.client = tool->client;
        result = TOOL_FAILED;
        if (backlog_run(&workload, (uint32_t)options.messages, &report)) {
            report_print(&report, NULL, tool->is_json);
            tool->has_printed = true;
            result = TOOL_DONE;
        }
    }
    workload_clear(&workload);
    options_clear(&options);
    return result;
}

static enum tool_exit chat_with(struct tool *tool, const struct options *options)
{
    enum tool_exit result;
    if (options->conversations < POPULATION_LONG_ONE_IN || options->body_bytes < 16) {
        return tool_wrong(tool, "chat needs at least --conversations %u and --body 16",
                          POPULATION_LONG_ONE_IN);
    }
    enum chat_kind kind = CHAT_MIX;
    if (options->only != NULL && !chat_kind_parse(options->only, &kind)) {
        return tool_wrong(tool, "--only must be send, newest, older, inbox or mark");
    }
    if (!connect_client(tool, options, &result)) {
        return result;
    }
    struct workload workload = {.tool = tool,
                                .client = tool->client,
                                .prefix = options->prefix ? options->prefix : "chat",
                                .conversations = (uint32_t)options->conversations,
                                .body_bytes = (uint32_t)options->body_bytes,
                                .page_rows = (uint32_t)options->page_rows,
                                .random = load_now_us() | 1u};
    const struct load_options load = load_options_of(options);
    const uint64_t devices =
        options->live < options->conversations ? options->live : options->conversations;
    const bool is_good = workload_init(&workload) &&
                         (options->is_prepared || chat_prepare(&workload)) &&
                         chat_measure(&workload, &load, (uint32_t)devices, kind, options->ledger);
    workload_clear(&workload);
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run_chat(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    enum tool_exit result;
    options.conversations = CHAT_CONVERSATIONS_DEFAULT;
    if (parse(tool, argc, argv, &options, &result)) {
        result = chat_with(tool, &options);
    }
    options_clear(&options);
    return result;
}

static enum tool_exit verify_with(struct tool *tool, const struct options *options)
{
    enum tool_exit result;
    if (options->ledger == NULL) {
        return tool_wrong(tool, "verify needs --ledger FILE");
    }
    if (!connect_client(tool, options, &result)) {
        return result;
    }
    const struct load_options load = load_options_of(options);
    return ledger_verify(tool, options->ledger, &load) ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run_verify(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    enum tool_exit result;
    if (parse(tool, argc, argv, &options, &result)) {
        result = verify_with(tool, &options);
    }
    options_clear(&options);
    return result;
}

static enum tool_exit run_load(struct tool *tool, int argc, const char **argv)
{
    return run_with(tool, argc, argv, defaults(), false);
}

static enum tool_exit run_inbox(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    options.conversations = INBOX_CONVERSATIONS_DEFAULT;
    options.members = 1;
    options.page_rows = SCREEN_DEFAULT_ROWS;
    options.in_flight = 1;
    return run_with(tool, argc, argv, options, true);
}

static enum tool_exit run_floor(struct tool *tool, int argc, const char **argv)
{
    struct options options = defaults();
    enum tool_exit result;
    if (!parse(tool, argc, argv, &options, &result)) {
        options_clear(&options);
        return result;
    }
    struct bench_floor_options floor;
    struct bench_floor_result found = {0};
    bench_floor_defaults(&floor);
    floor.directory = options.directory ? options.directory : ".";
    floor.seconds = options.seconds;
    floor.body_bytes = (uint32_t)options.body_bytes;
    floor.conversations = (uint32_t)options.conversations;
    if (bench_floor(&floor, &found) != 0) {
        tool_say(tool, "floor: %s", found.text);
        result = TOOL_FAILED;
    } else {
        result = TOOL_DONE;
        report_print(&(struct report){.mode = "floor",
                                      .ops_per_s = found.ops_per_s,
                                      .p50_us = found.p50_us,
                                      .p99_us = found.p99_us,
                                      .p999_us = found.p999_us,
                                      .max_us = found.max_us,
                                      .node_cpu_us_per_op = found.node_cpu_us_per_op,
                                      .ops = found.ops,
                                      .seconds = options.seconds},
                     NULL, tool->is_json);
        tool->has_printed = true;
    }
    options_clear(&options);
    return result;
}

static enum tool_exit run_crowd(struct tool *tool, int argc, const char **argv,
                                uint32_t connections,
                                bool (*run)(struct tool *tool, uint32_t connections))
{
    struct options options = defaults();
    enum tool_exit result;
    options.connections = connections;
    bool is_ready = parse(tool, argc, argv, &options, &result) && tool_connect(tool, &result);
    options_clear(&options);
    if (!is_ready) {
        return result;
    }
    return run(tool, (uint32_t)options.connections) ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run_idle(struct tool *tool, int argc, const char **argv)
{
    return run_crowd(tool, argc, argv, CONNECTIONS_IDLE_DEFAULT, idle_run);
}

static enum tool_exit run_stalled(struct tool *tool, int argc, const char **argv)
{
    return run_crowd(tool, argc, argv, CONNECTIONS_STALLED_DEFAULT, stalled_run);
}

static enum tool_exit run_connecting(struct tool *tool, int argc, const char **argv,
                                     bool (*run)(struct tool *tool, double seconds))
{
    struct options options = defaults();
    enum tool_exit result;
    if (parse(tool, argc, argv, &options, &result) && tool_connect(tool, &result)) {
        result = run(tool, options.seconds) ? TOOL_DONE : TOOL_FAILED;
    }
    options_clear(&options);
    return result;
}

static enum tool_exit run_reconnect(struct tool *tool, int argc, const char **argv)
{
    return run_connecting(tool, argc, argv, reconnect_run);
}

static enum tool_exit run_return(struct tool *tool, int argc, const char **argv)
{
    return run_connecting(tool, argc, argv, reconnect_again_run);
}

static enum tool_exit run_mls(struct tool *tool, int argc, const char **argv)
{
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, NULL, 0, BENCH_MLS_SIZES_MAX, &result)) {
        return result;
    }
    if (tool->is_json) {
        return tool_wrong(tool, "mls has no JSON output: omit --format json");
    }
    return bench_mls(&bench_mls_full, (int)tool->argument_count, tool->arguments) == 0 ? TOOL_DONE
                                                                                       : TOOL_USAGE;
}

static const struct tool_command commands[] = {
    {
        .heading = "Throughput and latency",
        .name = "chat",
        .run = run_chat,
        .summary = "run the mixed workload of a chat service",
        .usage = "[--conversations N] [--live N] [OPTION...]",
        .text =
            "Creates conversations with history (default: a million, which takes minutes). Then it "
            "measures sends, pages, inbox loads and read markers together, while devices listen.",
        .examples = "columba-bench chat --conversations 10000 --seconds 10",
    },
    {
        .name = "send",
        .run = run_load,
        .summary = "send messages",
        .usage = "[OPTION...]",
        .text = "Measures messages sent per second, each durable on a quorum of replicas.",
        .examples = "columba-bench send --seconds 10\n"
                    "columba-bench send --rate 5000 --members 10",
    },
    {
        .name = "read",
        .run = run_load,
        .summary = "read the newest page of conversations",
        .usage = "[OPTION...]",
        .text = "Measures reads per second of a conversation's newest page.",
        .examples = "columba-bench read --seconds 10 --page 20",
    },
    {
        .name = "around",
        .run = run_load,
        .summary = "read pages around random messages",
        .usage = "[OPTION...]",
        .text = "Measures reads per second of a page around a random message of a conversation.",
        .examples = "columba-bench around --messages 500 --conversations 100",
    },
    {
        .name = "mixed",
        .run = run_load,
        .summary = "send and read at the same time",
        .usage = "[--reads N] [OPTION...]",
        .text = "Measures a mix of sends and reads. --reads sets the percentage of reads.",
        .examples = "columba-bench mixed --reads 90",
    },
    {
        .name = "inbox",
        .run = run_inbox,
        .summary = "load the first screen of a large inbox",
        .usage = "[OPTION...]",
        .text = "Measures the time to load 20 of a user's 5000 conversations with their last "
                "messages, one request at a time.",
        .examples = "columba-bench inbox --seconds 10",
    },
    {
        .name = "rows",
        .run = rows_command,
        .summary = "write, read and scan application rows",
        .usage = "[OPTION...]",
        .text = "Measures puts, gets and scans per second on an application table.",
        .examples = "columba-bench rows --seconds 5",
    },
    {
        .name = "counter",
        .run = counter_command,
        .summary = "increment a contended value by compare-and-set",
        .usage = "[OPTION...]",
        .text = "Runs many clients that each add 1 to the same value by compare-and-set, and "
                "checks the total.",
        .examples = "columba-bench counter",
    },
    {
        .heading = "Delivery to devices",
        .name = "push",
        .run = run_push,
        .summary = "deliver messages to one device per conversation",
        .usage = "[OPTION...]",
        .text = "Measures the time from a send to its arrival at a connected device. The default "
                "rate is 1000 messages per second.",
        .examples = "columba-bench push --seconds 10",
    },
    {
        .name = "group",
        .run = run_group,
        .summary = "deliver messages to the members of a group",
        .usage = "[--members N] [--live N] [OPTION...]",
        .text = "Measures the time from a send to its arrival at each connected member of one "
                "group (default: 1000 members). --live sets how many are connected.",
        .examples = "columba-bench group --members 200 --live 50",
    },
    {
        .name = "channel",
        .run = run_push,
        .summary = "deliver messages to the followers of a channel",
        .usage = "[--followers N] [--live N] [OPTION...]",
        .text = "Creates a channel (a very large conversation), then measures the time from a send "
                "to its arrival at each connected follower.",
        .examples = "columba-bench channel --followers 5000 --live 100",
    },
    {
        .name = "sync",
        .run = run_sync,
        .summary = "catch up a device that was offline",
        .usage = "[--messages N] [OPTION...]",
        .text = "Measures how fast a device catches up on the messages that it missed (default: "
                "10000).",
        .examples = "columba-bench sync --messages 2000",
    },
    {
        .heading = "Connections",
        .name = "idle",
        .run = run_idle,
        .summary = "measure node memory per idle connection",
        .usage = "[--connections N] [OPTION...]",
        .text = "Opens idle client connections and measures the node's memory for each.",
        .examples = "columba-bench idle --connections 500",
    },
    {
        .name = "stalled",
        .run = run_stalled,
        .summary = "measure node memory with clients that never read",
        .usage = "[--connections N] [OPTION...]",
        .text = "Measures a node's memory while each client requests eight large pages and reads "
                "none of them.",
        .examples = "columba-bench stalled --connections 500",
    },
    {
        .name = "reconnect",
        .run = run_reconnect,
        .summary = "connect with a full handshake",
        .usage = "[OPTION...]",
        .text = "Measures how many new clients per second connect, complete the handshake and "
                "disconnect.",
        .examples = "columba-bench reconnect --seconds 5",
    },
    {
        .name = "return",
        .run = run_return,
        .summary = "reconnect as a returning client",
        .usage = "[OPTION...]",
        .text = "Like 'reconnect', but for clients that have connected to the node before.",
        .examples = "columba-bench return --seconds 5",
    },
    {
        .heading = "Encryption",
        .name = "secure",
        .run = secure_bench_command,
        .summary = "use end-to-end encrypted conversations",
        .usage = "[OPTION...]\n"
                 "talk|group|race|link [OPTION...]",
        .text = "'talk' exchanges messages between two devices. 'group' adds a member to a group "
                "of 1000. 'race' has 50 members each add someone at the same time. 'link' links a "
                "new device to 2000 conversations. The default is all four.",
        .examples = "columba-bench secure talk",
    },
    {
        .name = "mls",
        .run = run_mls,
        .summary = "measure MLS group operations, without a cluster",
        .usage = "[MEMBERS...]",
        .text = "Measures MLS operations on one core, for groups of the given sizes.",
        .examples = "columba-bench mls 100",
    },
    {
        .heading = "Other",
        .name = "floor",
        .run = run_floor,
        .summary = "write to RocksDB directly, as a baseline",
        .usage = "[--directory DIR] [OPTION...]",
        .text = "Writes the twelve rows of each send straight to RocksDB, without a cluster. The "
                "result is a baseline for 'send'.",
        .examples = "columba-bench floor --seconds 1",
    },
    {
        .name = "verify",
        .run = run_verify,
        .summary = "check that no acknowledged message is lost",
        .usage = "--ledger FILE [--rate N] [OPTION...]",
        .text = "Reads back each message that 'chat --ledger' recorded, and compares its body. A "
                "message that has expired counts as lost.",
        .examples = "columba-bench verify --ledger sends.txt",
    },
    TOOL_COMPLETION_ROW("columba-bench"),
    {.name = NULL},
};

int main(int argc, char **argv)
{
    static const struct tool_manual manual = {
        .section = "1",
        .purpose = "measure a Columba cluster under load",
        .description = "Generates load at a given rate, or as fast as possible, and prints "
                       "throughput, latencies and the nodes\\(aq CPU time per operation.",
    };
    struct tool tool = {.program = "columba-bench", .manual = &manual};
    return (int)tool_run(&tool, argc, (const char **)(void *)argv, commands);
}
