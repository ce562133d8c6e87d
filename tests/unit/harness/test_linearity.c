/* The checker of linearizability: on histories made by hand, against trying every order, and on
 * those of Knossos, whose data/cas-register is looked for as knossos/cas-register among the
 * vectors. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/sim/model/linearity.h"
#include "tests/sim/random.h"

#define SMALL_STEPS 7u
#define SMALL_HISTORIES 3000u
#define PROCESSES_MAX 4096u

static bool holds(struct linearity *history)
{
    bool is_linearizable = linearity_find_break(history) == NULL;
    linearity_clear(history);
    return is_linearizable;
}

static void a_read_does_not_go_back(void **state)
{
    (void)state;
    struct linearity history = {0};
    linearity_add_change(&history, 1, 9, 0, 7);
    linearity_add_seen(&history, 2, 3, 1, 7);
    linearity_add_seen(&history, 3, 4, 0, 0);
    assert_null(linearity_find_break(&history));
    linearity_add_seen(&history, 4, 5, 0, 0);
    assert_int_equal(linearity_find_break(&history)->end, 5);
    linearity_clear(&history);
}

static void one_of_two_changes_gets_a_revision(void **state)
{
    (void)state;
    struct linearity history = {0};
    linearity_add_change(&history, 1, LINEARITY_NEVER, 0, 7);
    linearity_add_change(&history, 1, 9, 0, 8);
    assert_null(linearity_find_break(&history));
    linearity_add_seen(&history, 2, 3, 1, 7);
    assert_false(holds(&history));
}

/* ---- every order ---- */

static bool some_order_fits(const struct linearity_step *steps, unsigned left, uint64_t value)
{
    uint64_t until = LINEARITY_NEVER;
    for (unsigned i = 0; i < SMALL_STEPS; i++) {
        until = (left >> i & 1) != 0 && steps[i].end < until ? steps[i].end : until;
    }
    bool fits = until == LINEARITY_NEVER;
    for (unsigned i = 0; i < SMALL_STEPS && !fits; i++) {
        const struct linearity_step *step = &steps[i];
        fits = (left >> i & 1) != 0 && step->begin <= until &&
               (value & step->mask) == step->found &&
               some_order_fits(steps, left & ~(1u << i), step->writes ? step->written : value);
    }
    return fits;
}

static void it_says_what_trying_every_order_says(void **state)
{
    (void)state;
    struct random random;
    unsigned good = 0;
    random_stream(&random, 1, 0);
    for (unsigned n = 0; n < SMALL_HISTORIES; n++) {
        struct linearity history = {0};
        for (unsigned i = 0; i < SMALL_STEPS; i++) {
            struct linearity_step step = {.begin = random_under(&random, 8)};
            step.end = random_chance(&random, 150) ? LINEARITY_NEVER
                                                   : step.begin + random_under(&random, 5);
            step.mask = random_chance(&random, 600) ? UINT64_MAX : 0;
            step.found = random_under(&random, 3) & step.mask;
            step.writes = step.mask == 0 || random_chance(&random, 400);
            step.written = random_under(&random, 3);
            linearity_add(&history, step);
        }
        const bool fits = some_order_fits(history.steps, (1u << SMALL_STEPS) - 1, 0);
        assert_int_equal(holds(&history), fits);
        good += fits;
    }
    assert_in_range(good, SMALL_HISTORIES / 5, SMALL_HISTORIES * 4 / 5);
}

/* ---- Knossos ---- */

/* What follows the key in one of its events: {:process 4, :type :ok, :f :cas, :value [2 3]} */
static const char *field(const char *event, const char *key)
{
    const char *found = strstr(event, key);
    assert_non_null(found);
    return found + strlen(key);
}

static bool field_is(const char *event, const char *key, const char *word)
{
    return strncmp(field(event, key), word, strlen(word)) == 0;
}

/* A read of nil has seen nothing. */
static struct linearity_step step_of(const char *event, uint64_t begin)
{
    struct linearity_step step = {.begin = begin, .end = LINEARITY_NEVER};
    const char *value = field(event, ":value ");
    step.writes = !field_is(event, ":f ", ":read");
    if (field_is(event, ":f ", ":cas")) {
        char *second;
        step.mask = UINT64_MAX;
        step.found = strtoull(value + 1, &second, 10);
        step.written = strtoull(second, NULL, 10);
    } else if (step.writes) {
        step.written = strtoull(value, NULL, 10);
    } else if (!field_is(event, ":value ", "nil")) {
        step.mask = UINT64_MAX;
        step.found = strtoull(value, NULL, 10);
    }
    return step;
}

/* `open`: what each process has asked, and not been answered; begin 0: nothing. */
static void event_take(struct linearity *history, struct linearity_step *open, const char *event,
                       uint64_t now)
{
    if (field_is(event, ":process ", ":nemesis")) {
        return;
    }
    const unsigned long process = strtoul(field(event, ":process "), NULL, 10);
    assert_in_range(process, 0, PROCESSES_MAX - 1);
    if (field_is(event, ":type ", ":invoke")) {
        assert_int_equal(open[process].begin, 0);
        open[process] = step_of(event, now);
    } else if (field_is(event, ":type ", ":ok")) {
        struct linearity_step step = step_of(event, open[process].begin);
        step.end = now;
        linearity_add(history, step);
        open[process].begin = 0;
    } else if (field_is(event, ":type ", ":fail")) {
        open[process].begin = 0;
    }
}

static bool file_holds(const char *path)
{
    static struct linearity_step open[PROCESSES_MAX];
    struct linearity history = {0};
    char *event = NULL;
    size_t size = 0;
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    memset(open, 0, sizeof open);
    for (uint64_t now = 1; getdelim(&event, &size, '}', file) > 0; now++) {
        if (strstr(event, ":process ") != NULL) {
            event_take(&history, open, event, now);
        }
    }
    free(event);
    fclose(file);
    for (size_t i = 0; i < PROCESSES_MAX; i++) {
        if (open[i].begin != 0 && open[i].writes) {
            linearity_add(&history, open[i]);
        }
    }
    return holds(&history);
}

static void files_are(const char *kind, bool is_good)
{
    const char *chosen = getenv("COLUMBA_VECTORS");
    char pattern[4096];
    glob_t files;
    snprintf(pattern, sizeof pattern, "%s/knossos/cas-register/%s/*.edn",
             chosen != NULL ? chosen : LINEARITY_PUBLISHED, kind);
    if (glob(pattern, 0, NULL, &files) != 0) {
        print_message("skipped: there is no %s (set COLUMBA_VECTORS)\n", pattern);
        skip();
    }
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (file_holds(files.gl_pathv[i]) != is_good) {
            fail_msg("%s is not found to be %s", files.gl_pathv[i], kind);
        }
    }
    print_message("%zu %s histories\n", files.gl_pathc, kind);
    globfree(&files);
}

static void it_says_what_knossos_says(void **state)
{
    (void)state;
    files_are("good", true);
    files_are("bad", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_read_does_not_go_back),
        cmocka_unit_test(one_of_two_changes_gets_a_revision),
        cmocka_unit_test(it_says_what_trying_every_order_says),
        cmocka_unit_test(it_says_what_knossos_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
