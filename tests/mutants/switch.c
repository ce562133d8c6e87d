/*
 * Says at run time which mutations are on; linked into all that cluster-scripts/mutants builds.
 * The environment has
 *
 *   MUTANTS          their numbers
 *   MUTANTS_REACHED  a file that gets a byte for each one that is come by, also from other
 *                    processes of a test, and from those that are killed
 *   MUTANTS_CPU_MS   after how much computing a process is taken to be in a loop
 *   MUTANTS_CASE     the only test of a cmocka program that runs, counted from 0; with "list" none
 *                    runs, and their names are printed
 */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define MUTANTS_MAX (1u << 20) /* as in tree.py */

/* Come by, and off: the mutated code looks here first, and spares itself the call. */
bool mutant_is_settled[MUTANTS_MAX];

static bool on[MUTANTS_MAX];
static char *reached;
static long cpu_ms;
static const char *only_case;

static void loop_watch(void)
{
    struct sigevent end = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    struct itimerspec after = {.it_value = {cpu_ms / 1000, cpu_ms % 1000 * 1000000}};
    timer_t timer;
    if (cpu_ms > 0 && timer_create(CLOCK_PROCESS_CPUTIME_ID, &end, &timer) == 0) {
        timer_settime(timer, 0, &after, NULL);
    }
}

__attribute__((constructor)) static void mutants_begin(void)
{
    const char *numbers = getenv("MUTANTS"), *path = getenv("MUTANTS_REACHED");
    for (char *end; numbers != NULL && *numbers != '\0'; numbers = end + (*end == ',')) {
        on[strtoul(numbers, &end, 10) % MUTANTS_MAX] = true;
    }
    int file = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
    if (file >= 0) {
        void *bytes = mmap(NULL, MUTANTS_MAX, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
        reached = bytes != MAP_FAILED ? bytes : NULL;
        close(file);
    }
    only_case = getenv("MUTANTS_CASE");
    const char *limit = getenv("MUTANTS_CPU_MS");
    cpu_ms = limit != NULL ? atol(limit) : 0;
    loop_watch();
    pthread_atfork(NULL, NULL, loop_watch); /* a child has none of its parent's timers */
}

bool mutant_is_on(unsigned number)
{
    if (reached != NULL) {
        reached[number] = 1;
    }
    mutant_is_settled[number] = !on[number];
    return on[number];
}

int _cmocka_run_group_tests(const char *group, const struct CMUnitTest *const tests,
                            const size_t count, CMFixtureFunction setup, CMFixtureFunction teardown)
{
    static size_t before; /* tests of the program's earlier groups */
    __typeof__(_cmocka_run_group_tests) *run = dlsym(RTLD_NEXT, "_cmocka_run_group_tests");
    if (only_case == NULL) {
        return run(group, tests, count, setup, teardown);
    }
    if (strcmp(only_case, "list") == 0) {
        for (size_t i = 0; i < count; i++) {
            printf("case %s\n", tests[i].name);
        }
        return 0;
    }
    size_t at = strtoul(only_case, NULL, 10) - before;
    before += count;
    return at < count ? run(group, tests + at, 1, setup, teardown) : 0;
}
