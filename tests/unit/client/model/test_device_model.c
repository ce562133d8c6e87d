/*
 * Real devices go through a seeded random story (model_events.h), and must then show exactly what
 * their users may read (model_ledger.h). Each seed runs in a process of its own.
 *
 * Devices use only public calls, so tests/compat/device_model can link the last release instead.
 */
#include <getopt.h>
#include <inttypes.h>
#include <sys/wait.h>

#include "tests/unit/client/model/model_events.h"
#include "tests/unit/support/directory.h"

constexpr int EXIT_USAGE = 2;

struct run {
    struct model_plan plan;
    uint64_t seed_count;
    bool prints_all;
};

static int usage_print(const char *program)
{
    fprintf(stderr,
            "usage: %s [--seed FIRST] [--seeds COUNT] [--steps COUNT] [--story]\n"
            "       [--only EVENT]… [--without EVENT]…\n"
            "events:",
            program);
    for (unsigned kind = 0; kind < MODEL_EVENT_COUNT; kind++) {
        fprintf(stderr, " %s", model_event_names[kind]);
    }
    fputc('\n', stderr);
    return EXIT_USAGE;
}

static bool event_mark(bool marks[MODEL_EVENT_COUNT], const char *name)
{
    for (unsigned kind = 0; kind < MODEL_EVENT_COUNT; kind++) {
        if (strcmp(name, model_event_names[kind]) == 0) {
            marks[kind] = true;
            return true;
        }
    }
    return false;
}

static bool number_parse(const char *text, uint64_t max, uint64_t *out_number)
{
    char *rest;
    *out_number = strtoull(text, &rest, 10);
    return rest != text && *rest == '\0' && *out_number <= max;
}

static bool arguments_parse(int count, char **words, struct run *run)
{
    static const struct option options[] = {{"seed", required_argument, nullptr, 'f'},
                                            {"seeds", required_argument, nullptr, 'n'},
                                            {"steps", required_argument, nullptr, 's'},
                                            {"without", required_argument, nullptr, 'w'},
                                            {"only", required_argument, nullptr, 'o'},
                                            {"story", no_argument, nullptr, 'p'},
                                            {}};
    uint64_t steps = run->plan.steps;
    bool is_chosen[MODEL_EVENT_COUNT] = {};
    bool has_choice = false;
    bool is_valid = true;
    for (int key; is_valid && (key = getopt_long(count, words, "", options, nullptr)) != -1;) {
        run->prints_all |= key == 'p';
        has_choice |= key == 'o';
        is_valid = key == 'p' || (key == 'w' && event_mark(run->plan.is_off, optarg)) ||
                   (key == 'o' && event_mark(is_chosen, optarg)) ||
                   (key == 'f' && number_parse(optarg, UINT32_MAX, &run->plan.seed)) ||
                   (key == 'n' && number_parse(optarg, UINT32_MAX, &run->seed_count)) ||
                   (key == 's' && number_parse(optarg, MODEL_STEPS_MAX, &steps));
    }
    for (unsigned kind = 0; has_choice && kind < MODEL_EVENT_COUNT; kind++) {
        run->plan.is_off[kind] |= !is_chosen[kind];
    }
    run->plan.steps = (unsigned)steps;
    return is_valid && optind == count;
}

static void replay_print(const char *program, const struct model_plan *plan)
{
    printf("seed %" PRIu64 " fails. Replay: %s --seed %" PRIu64 " --seeds 1 --steps %u", plan->seed,
           program, plan->seed, plan->steps);
    for (unsigned kind = 0; kind < MODEL_EVENT_COUNT; kind++) {
        if (plan->is_off[kind]) {
            printf(" --without %s", model_event_names[kind]);
        }
    }
    printf("\n\n");
}

static bool seed_passes(const struct run *run)
{
    char *folder = directory_create();
    FILE *story = tmpfile();
    int status = -1;
    fflush(stdout);
    const pid_t child = story != nullptr ? fork() : -1;
    if (child < 0) {
        perror("cannot start a seed");
        exit(EXIT_FAILURE);
    }
    if (child == 0) {
        dup2(fileno(story), STDOUT_FILENO);
        dup2(fileno(story), STDERR_FILENO);
        model_run(&run->plan, folder);
        free(folder);
        exit(EXIT_SUCCESS);
    }
    waitpid(child, &status, 0);
    if ((status != 0 || run->prints_all) && fseek(story, 0, SEEK_SET) == 0) {
        for (int byte; (byte = fgetc(story)) != EOF;) {
            putchar(byte);
        }
    }
    fclose(story);
    directory_destroy(folder);
    return status == 0;
}

int main(int count, char **words)
{
    struct run run = {.plan = {.seed = 1, .steps = 30}, .seed_count = 8};
    uint64_t failures = 0;
    if (!arguments_parse(count, words, &run)) {
        return usage_print(words[0]);
    }
    for (uint64_t i = 0; i < run.seed_count; i++, run.plan.seed++) {
        if (!seed_passes(&run)) {
            replay_print(words[0], &run.plan);
            failures++;
        }
    }
    printf("%" PRIu64 " of %" PRIu64 " seeds fail\n", failures, run.seed_count);
    return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
