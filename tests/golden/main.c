/*
 * Plays scenes (scene.h) on pure cores and compares with what they say.
 *
 *     columba-golden FILE…             compares
 *     columba-golden --update FILE…    writes the results anew
 *     columba-golden --counters FILE…  compares, and says what was never counted
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tests/golden/scene.h"
#include "tests/golden/stage.h"

static int file_write(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    if (file == NULL || fputs(text, file) == EOF || fclose(file) != 0) {
        perror(path);
        return 2;
    }
    return 0;
}

/* Prints the first line that differs. */
static int compare(const char *path, const char *expected, const char *played)
{
    unsigned number = 1;
    while (*expected != '\0' || *played != '\0') {
        size_t length = strcspn(expected, "\n");
        size_t played_length = strcspn(played, "\n");
        if (length != played_length || memcmp(expected, played, length) != 0) {
            fprintf(stderr, "%s:%u: expected %.*s\n%s:%u: played   %.*s\n", path, number,
                    (int)length, expected, path, number, (int)played_length, played);
            return 2;
        }
        expected += length + (expected[length] == '\n' ? 1 : 0);
        played += played_length + (played[played_length] == '\n' ? 1 : 0);
        number++;
    }
    return 0;
}

static int scene_run(const char *path, bool is_update)
{
    char *script = scene_read(path);
    if (script == NULL) {
        return 2;
    }
    char *played = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&played, &size);
    COLUMBA_ASSERT(out != NULL);
    int result = scene_play(path, script, out) == 0 ? 0 : 2;
    fclose(out);
    if (result == 0) {
        result = is_update ? file_write(path, played) : compare(path, script, played);
    }
    free(played);
    free(script);
    return result;
}

/* What it takes more than a scene for: time, floods, damage, devices that type. */
static bool is_beyond_scenes(const char *counter)
{
    static const char *const names[] = {
        "overloaded",      "comparisons_refused", "comparisons_held_up", "garbage",
        "signals",         "hints_unreadable",    "log_rows_trimmed",    "pushes_dropped",
        "effects_dropped", "clocks_refused",      "rows_streamed",       "bytes_streamed",
        "reserve_writes",  "rows_cleaned",        "row_purges",          "background_yield_percent",
        "calls_overtaken", "row_writes_blind"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(names[i], counter) == 0) {
            return true;
        }
    }
    return false;
}

/* An operator looks at counters when something is wrong: one that does not count misleads. */
static int counters_check(void)
{
    int result = 0;
    const struct core_counters *counted = stage_counted();
#define X(name, text)                                                                              \
    if (counted->name == 0 && !is_beyond_scenes(#name)) {                                          \
        fprintf(stderr, "no scene makes a node count %s: %s\n", #name, text);                      \
        result = 2;                                                                                \
    }
    CORE_COUNTERS(X)
#undef X
    return result;
}

int main(int argc, char **argv)
{
    bool is_update = argc > 1 && strcmp(argv[1], "--update") == 0;
    bool has_counters = argc > 1 && strcmp(argv[1], "--counters") == 0;
    int first = is_update || has_counters ? 2 : 1;
    if (argc <= first) {
        fprintf(stderr, "usage: columba-golden [--update | --counters] FILE…\n");
        return 1;
    }
    int result = 0;
    for (int i = first; i < argc; i++) {
        int one = scene_run(argv[i], is_update);
        result = one != 0 ? one : result;
    }
    return has_counters && result == 0 ? counters_check() : result;
}
