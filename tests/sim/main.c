/*
 * columba-sim: whole clusters in one thread on virtual time, from one seed.
 *
 * Each seed is a run (world.h). A seed that finds something is printed with what it found and the
 * command that replays it. Exit codes: 0 nothing found, 1 usage, 2 found something.
 */
#include <inttypes.h>
#include <malloc.h>
#include <popt.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>
#include <sodium.h>

#include "proto/request.h"
#include "tests/sim/shrink.h"
#include "tests/sim/world.h"

enum { EXIT_USAGE = 1, EXIT_FOUND = 2 };

struct arguments {
    long long seed;
    int seeds;
    int nodes;
    double minutes;
    int trace;
    int check_determinism;
    int check_requests;
    int stop_at_first;
    char *format;
    char *with;
    char *without;
    uint64_t extras;
    int shrink;
    char *kept;
    struct fault_list *faults; /* with one of these two */
};

struct totals {
    uint64_t seeds;
    uint64_t failed;
    uint64_t sends_acknowledged;
    uint64_t reads;
    uint64_t crashes;
    uint64_t orphaned;
    uint64_t takeovers;
    struct hedge_counts hedges;
    struct ring_counts ring;
    uint64_t trace_events;
    uint64_t virtual_us;
    uint64_t first_failed;
    uint64_t request_types;
};

static bool is_json(const struct arguments *arguments)
{
    return arguments->format != NULL && strcmp(arguments->format, "json") == 0;
}

static const struct {
    const char *name;
    bool is_default;
    const char *help;
} extras[EXTRA_COUNT] = {
#define X(name, text, is_default, help) {text, is_default, help},
    WORLD_EXTRAS(X)
#undef X
};

/* Sets or clears what the list names. */
static bool extras_parse(const char *names, bool is_set, uint64_t *extras_set)
{
    while (names != NULL && *names != '\0') {
        size_t size = strcspn(names, ",");
        uint32_t i = 0;
        while (i < EXTRA_COUNT &&
               (strlen(extras[i].name) != size || memcmp(extras[i].name, names, size) != 0)) {
            i++;
        }
        if (i == EXTRA_COUNT) {
            fprintf(stderr, "columba-sim: there is no fault named %.*s\n", (int)size, names);
            return false;
        }
        *extras_set = is_set ? *extras_set | UINT64_C(1) << i : *extras_set & ~(UINT64_C(1) << i);
        names += size + (names[size] == ',');
    }
    return true;
}

static bool extras_choose(struct arguments *arguments)
{
    for (uint32_t i = 0; i < EXTRA_COUNT; i++) {
        arguments->extras |= extras[i].is_default ? UINT64_C(1) << i : 0;
    }
    return extras_parse(arguments->with, true, &arguments->extras) &&
           extras_parse(arguments->without, false, &arguments->extras);
}

/* False: it was said what is wrong. */
static bool outages_check(const struct arguments *arguments)
{
    const bool has_ring = (arguments->extras >> EXTRA_RING & 1) != 0;
    const bool has_room = arguments->nodes == 0 || arguments->nodes > (int)OUTAGES_MORE_HOSTS;
    if ((arguments->extras >> EXTRA_OUTAGES & 1) == 0 || (has_ring && has_room)) {
        return true;
    }
    fprintf(stderr, "columba-sim: outages need --with ring and more than %u nodes\n",
            OUTAGES_MORE_HOSTS);
    return false;
}

/* popt prints a table's description above its options. */
static const char *extras_help(void)
{
    static char text[8192];
    size_t size =
        (size_t)snprintf(text, sizeof text, "Names for --with and --without (*: default):");
    for (uint32_t i = 0; i < EXTRA_COUNT && size < sizeof text; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, "\n %c %-14s %s",
                                 extras[i].is_default ? '*' : ' ', extras[i].name, extras[i].help);
    }
    return text;
}

static bool parse(int argc, const char **argv, struct arguments *out_arguments)
{
    struct arguments *a = out_arguments;
    struct poptOption none[] = {POPT_TABLEEND};
    struct poptOption options[] = {
        {"seed", 's', POPT_ARG_LONGLONG, &a->seed, 0, "First seed", "S"},
        {"seeds", 'n', POPT_ARG_INT, &a->seeds, 0, "How many seeds, one after the other", "N"},
        {"nodes", 0, POPT_ARG_INT, &a->nodes, 0, "Nodes of the cluster (the seed decides)", "N"},
        {"minutes", 0, POPT_ARG_DOUBLE, &a->minutes, 0, "Virtual minutes of faults and load (1)",
         "M"},
        {"with", 0, POPT_ARG_STRING, &a->with, 0, "Extra faults, by name, with commas", "NAMES"},
        {"without", 0, POPT_ARG_STRING, &a->without, 0, "Faults to leave out", "NAMES"},
        {"shrink", 0, POPT_ARG_NONE, &a->shrink, 0,
         "Find few faults with which the seed still fails", NULL},
        {"faults", 0, POPT_ARG_STRING, &a->kept, 0,
         "Only these of the seed's faults, as --shrink names them", "NUMBERS"},
        {"trace", 0, POPT_ARG_NONE, &a->trace, 0, "Print every event", NULL},
        {"check-determinism", 0, POPT_ARG_NONE, &a->check_determinism, 0,
         "Run each seed twice and compare the traces", NULL},
        {"check-requests", 0, POPT_ARG_NONE, &a->check_requests, 0,
         "Fail unless the seeds make every kind of client request", NULL},
        {"stop", 0, POPT_ARG_NONE, &a->stop_at_first, 0, "Stop at the first seed that fails", NULL},
        {"format", 0, POPT_ARG_STRING, &a->format, 0, "Output: text or json", "FORMAT"},
        {NULL, 0, POPT_ARG_INCLUDE_TABLE, none, 0, extras_help(), NULL},
        POPT_AUTOHELP POPT_TABLEEND,
    };
    poptContext context = poptGetContext("columba-sim", argc, argv, options, 0);
    int code = poptGetNextOpt(context);
    bool is_good = code == -1 && poptPeekArg(context) == NULL && a->seeds >= 1 && a->seed >= 0 &&
                   a->nodes >= 0 && a->nodes <= (int)HOSTS_MAX && a->minutes >= 0 &&
                   (a->format == NULL || is_json(a) || strcmp(a->format, "text") == 0);
    if (code < -1) {
        fprintf(stderr, "columba-sim: %s: %s\n", poptBadOption(context, POPT_BADOPTION_NOALIAS),
                poptStrerror(code));
    } else if (!is_good) {
        fprintf(stderr, "columba-sim: a value is out of range; see --help\n");
    }
    poptFreeContext(context);
    return is_good && extras_choose(a) && outages_check(a);
}

static void print_findings(const struct arguments *arguments, uint64_t seed,
                           const struct findings *findings)
{
    fprintf(stderr, "seed %" PRIu64 ": %" PRIu64 " found\n", seed, findings->count);
    for (uint64_t i = 0; i < findings->count && i < FINDINGS_KEPT; i++) {
        fprintf(stderr, "  %s\n", findings->text[i]);
    }
    fprintf(stderr, "replay: columba-sim --seed %" PRIu64, seed);
    if (arguments->nodes != 0) {
        fprintf(stderr, " --nodes %d", arguments->nodes);
    }
    if (arguments->minutes > 0) {
        fprintf(stderr, " --minutes %g", arguments->minutes);
    }
    if (arguments->with != NULL) {
        fprintf(stderr, " --with %s", arguments->with);
    }
    if (arguments->without != NULL) {
        fprintf(stderr, " --without %s", arguments->without);
    }
    if (arguments->faults != NULL) {
        fprintf(stderr, " --faults ");
        shrink_numbers_print(arguments->faults, stderr);
    }
    fprintf(stderr, " --trace\n");
}

static char last_words[48];

static void crash_tell(int number)
{
    ssize_t written = write(STDERR_FILENO, last_words, strlen(last_words));
    (void)written;
    raise(number);
}

/* A run of thousands that crashes says in which one. Sanitizers have more to say of bad addresses.
 */
static void crash_watch(uint64_t seed)
{
    const struct sigaction once = {.sa_handler = crash_tell, .sa_flags = (int)SA_RESETHAND};
    snprintf(last_words, sizeof last_words, "seed %" PRIu64 ": it crashes\n", seed);
    sigaction(SIGABRT, &once, NULL);
#ifndef COLUMBA_SANITIZED
    sigaction(SIGSEGV, &once, NULL);
#endif
}

static void run_seed(const struct arguments *arguments, uint64_t seed,
                     struct world_result *out_result)
{
    struct world_options options = {
        .seed = seed,
        .nodes = (uint32_t)arguments->nodes,
        .minutes = arguments->minutes,
        .extras = arguments->extras,
        .lines = arguments->trace ? stdout : NULL,
        .faults = arguments->faults,
    };
    world_run(&options, out_result);
    if (!arguments->check_determinism) {
        return;
    }
    struct world_result again;
    options.lines = NULL;
    world_run(&options, &again);
    if (again.trace_hash != out_result->trace_hash) {
        struct findings *findings = &out_result->findings;
        uint64_t place = findings->count++;
        if (place < FINDINGS_KEPT) {
            snprintf(findings->text[place], FINDING_MAX_BYTES,
                     "the same seed gave two traces: %016" PRIx64 " and %016" PRIx64,
                     out_result->trace_hash, again.trace_hash);
        }
    }
}

static bool seed_fails(const void *context, struct fault_list *list)
{
    struct arguments quiet = *(const struct arguments *)context;
    struct world_result result;
    quiet.trace = quiet.check_determinism = 0;
    quiet.faults = list;
    run_seed(&quiet, (uint64_t)quiet.seed, &result);
    return result.findings.count > 0;
}

static void print_faults(const struct fault_list *list)
{
    for (uint32_t i = 0; i < list->count; i++) {
        const struct listed_fault *fault = &list->faults[i];
        if (!fault->is_left_out) {
            fprintf(stderr, "  fault %u: %s, at %.3f s of the whole run\n", i + 1, fault->name,
                    (double)fault->at_us / MICROSECONDS_PER_SECOND);
        }
    }
}

/* False: it was said what is wrong. */
static bool faults_choose(struct arguments *arguments)
{
    bool fails;
    if (!arguments->shrink && arguments->kept == NULL) {
        return true;
    }
    if (arguments->seeds > 1 || (arguments->shrink && arguments->kept != NULL)) {
        fprintf(stderr, "columba-sim: either --shrink or --faults, and for one seed\n");
        return false;
    }
    struct fault_list *list = arguments->faults = shrink_list_create(seed_fails, arguments, &fails);
    if (arguments->kept != NULL && !shrink_numbers_keep(list, arguments->kept)) {
        fprintf(stderr, "columba-sim: --faults takes numbers from 1 to %u with commas, or none\n",
                list->count);
        return false;
    }
    if (arguments->shrink && fails) {
        fprintf(stderr, "shrinking %u faults; these are needed:\n", list->count);
        shrink_run(list, seed_fails, arguments);
        print_faults(list);
    }
    return true;
}

static void totals_add(struct totals *totals, uint64_t seed, const struct world_result *result)
{
    totals->seeds++;
    if (result->findings.count > 0 && totals->failed++ == 0) {
        totals->first_failed = seed;
    }
    totals->sends_acknowledged += result->sends_acknowledged;
    totals->reads += result->reads;
    totals->crashes += result->crashes;
    totals->orphaned += result->orphaned;
    totals->takeovers += result->takeovers;
    totals->hedges.sends += result->hedges.sends;
    totals->hedges.acknowledged += result->hedges.acknowledged;
    totals->hedges.rejected += result->hedges.rejected;
    totals->ring.together += result->ring.together;
    totals->ring.taken_back += result->ring.taken_back;
    totals->ring.gone_on += result->ring.gone_on;
    totals->trace_events += result->trace_events;
    totals->virtual_us += result->virtual_us;
    totals->request_types |= result->request_types;
}

static bool requests_are_all_made(const struct totals *totals)
{
    bool are_made = true;
    for (uint32_t type = 0; type < 64; type++) {
        if (request_kind_of(type) != NULL && (totals->request_types >> type & 1u) == 0) {
            fprintf(stderr, "no seed makes the request %s\n", message_type_name(type));
            are_made = false;
        }
    }
    return are_made;
}

static void print_progress(const struct arguments *arguments, const struct totals *totals)
{
    if (isatty(STDERR_FILENO) && !arguments->trace) {
        fprintf(stderr, "\r%" PRIu64 " of %d seeds, %" PRIu64 " failed ", totals->seeds,
                arguments->seeds, totals->failed);
        if (totals->seeds == (uint64_t)arguments->seeds) {
            fprintf(stderr, "\n");
        }
    }
}

static void print_json(const struct totals *totals, const struct world_result *last)
{
    char hash[17];
    snprintf(hash, sizeof hash, "%016" PRIx64, last->trace_hash);
    json_t *object =
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:f, s:s}", "seeds",
                  (json_int_t)totals->seeds, "failed", (json_int_t)totals->failed,
                  "sends_acknowledged", (json_int_t)totals->sends_acknowledged, "reads",
                  (json_int_t)totals->reads, "crashes", (json_int_t)totals->crashes, "orphaned",
                  (json_int_t)totals->orphaned, "takeovers", (json_int_t)totals->takeovers,
                  "events", (json_int_t)totals->trace_events, "virtual_seconds",
                  (double)totals->virtual_us / MICROSECONDS_PER_SECOND, "trace_hash", hash);
    if (totals->failed > 0) {
        json_object_set_new(object, "first_failed", json_integer((json_int_t)totals->first_failed));
    }
    json_object_set_new(object, "ring",
                        json_pack("{s:I, s:I, s:I}", "together", (json_int_t)totals->ring.together,
                                  "taken_back", (json_int_t)totals->ring.taken_back, "gone_on",
                                  (json_int_t)totals->ring.gone_on));
    json_object_set_new(object, "hedged_sends", json_integer((json_int_t)totals->hedges.sends));
    json_dumpf(object, stdout, JSON_COMPACT);
    printf("\n");
    json_decref(object);
}

static void arguments_clear(struct arguments *arguments)
{
    free(arguments->format);
    free(arguments->with);
    free(arguments->without);
    free(arguments->kept);
    shrink_list_destroy(arguments->faults);
}

static void print_text(const struct totals *totals, const struct world_result *last)
{
    printf("%" PRIu64 " seeds, %" PRIu64 " failed; %.0f virtual s, %" PRIu64 " events, %" PRIu64
           " sends acknowledged, %" PRIu64 " reads, %" PRIu64 " crashes, %" PRIu64
           " coordinators struck after an acknowledgement, %" PRIu64 " takeovers\n",
           totals->seeds, totals->failed, (double)totals->virtual_us / MICROSECONDS_PER_SECOND,
           totals->trace_events, totals->sends_acknowledged, totals->reads, totals->crashes,
           totals->orphaned, totals->takeovers);
    if (totals->ring.together + totals->ring.taken_back > 0) {
        printf("the ring: %" PRIu64 " changes of several at once, %" PRIu64 " taken back, %" PRIu64
               " begun again for the others\n",
               totals->ring.together, totals->ring.taken_back, totals->ring.gone_on);
    }
    if (totals->hedges.sends > 0) {
        printf("hedged: %" PRIu64 " sends, %" PRIu64 " acknowledged, %" PRIu64
               " rejected by the backend\n",
               totals->hedges.sends, totals->hedges.acknowledged, totals->hedges.rejected);
    }
    printf("trace %016" PRIx64 "\n", last->trace_hash);
}

/* Each start of a host takes megabytes, which the kernel would clear and map anew every time. */
static void memory_keep(void)
{
    mallopt(M_MMAP_THRESHOLD, 32 * 1024 * 1024);
    mallopt(M_TRIM_THRESHOLD, 1024 * 1024 * 1024);
}

int main(int argc, const char **argv)
{
    struct arguments arguments = {.seed = 1, .seeds = 1};
    memory_keep();
    if (sodium_init() < 0) {
        fprintf(stderr, "columba-sim: libsodium does not start\n");
        return EXIT_FOUND;
    }
    if (!parse(argc, argv, &arguments) || !faults_choose(&arguments)) {
        arguments_clear(&arguments);
        return EXIT_USAGE;
    }
    struct totals totals = {0};
    struct world_result result;
    for (int i = 0; i < arguments.seeds; i++) {
        uint64_t seed = (uint64_t)arguments.seed + (uint64_t)i;
        crash_watch(seed);
        run_seed(&arguments, seed, &result);
        totals_add(&totals, seed, &result);
        print_progress(&arguments, &totals);
        if (result.findings.count > 0) {
            print_findings(&arguments, seed, &result.findings);
        }
        if (totals.failed > 0 && arguments.stop_at_first) {
            break;
        }
    }
    if (is_json(&arguments)) {
        print_json(&totals, &result);
    } else {
        print_text(&totals, &result);
    }
    const bool lacks_request = arguments.check_requests && !requests_are_all_made(&totals);
    arguments_clear(&arguments);
    return totals.failed > 0 || lacks_request ? EXIT_FOUND : 0;
}
