/*
 * columba-chaos: the applications of a cluster under faults, and the judge of what they saw.
 * tests/cluster/chaos runs it together with the nodes and the nemesis.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/collect.h"
#include "tests/chaos/verdict.h"
#include "tests/chaos/work.h"

enum { EXIT_USAGE = 1, EXIT_FAILED = 2 };

/* Applications send about five for each change of a value that is done. */
#define MESSAGES_PER_CHANGE 20u

static int usage(void)
{
    fputs("usage: columba-chaos work HISTORY CONTACTS SEED   applications, until SIGTERM\n"
          "       columba-chaos collect HISTORY CONTACTS     what is there in the end\n"
          "       columba-chaos check HISTORY [LEAST]        2: a fault, or fewer than LEAST\n"
          "                                                  messages acknowledged\n",
          stderr);
    return EXIT_USAGE;
}

static int check(FILE *history, uint64_t least)
{
    static struct verdict verdict;
    bool is_good = verdict_reach(&verdict, history, stdout);
    if (verdict.acknowledged < least) {
        printf("no result: fewer than %llu messages were acknowledged\n",
               (unsigned long long)least);
        is_good = false;
    }
    if (verdict.changes < least / MESSAGES_PER_CHANGE) {
        printf("no result: values were changed fewer than %llu times\n",
               (unsigned long long)(least / MESSAGES_PER_CHANGE));
        is_good = false;
    }
    verdict_clear(&verdict);
    return is_good ? EXIT_SUCCESS : EXIT_FAILED;
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        return usage();
    }
    bool is_check = strcmp(argv[1], "check") == 0;
    FILE *history = fopen(argv[2], is_check ? "r" : "a");
    int result = EXIT_USAGE;
    if (!history) {
        perror(argv[2]);
        return EXIT_FAILED;
    }
    if (is_check && argc <= 4) {
        result = check(history, argc == 4 ? strtoull(argv[3], NULL, 10) : 0);
    } else if (strcmp(argv[1], "work") == 0 && argc == 5) {
        result = work_run(argv[3], strtoull(argv[4], NULL, 10), history) ? 0 : EXIT_FAILED;
    } else if (strcmp(argv[1], "collect") == 0 && argc == 4) {
        result = collect_run(argv[3], history) ? 0 : EXIT_FAILED;
    } else {
        usage();
    }
    fclose(history);
    return result;
}
