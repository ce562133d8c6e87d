/*
 * A node that answers as it is told to, a file of the test's, and what a program says to them.
 */
#ifndef COLUMBA_TESTS_UNIT_PROGRAMS_WORLD_H
#define COLUMBA_TESTS_UNIT_PROGRAMS_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/wait.h>

#include "tests/unit/client/support/fake_node.h"

#define OUTPUT_BYTES 16384

static struct fake_node *node;
static char file[64];
static char output[OUTPUT_BYTES];

/* The node's thread works only while a program runs, which no thread sanitizer can know: passing
 * through its lock puts what either thread did before in order. */
static inline void node_meet(void)
{
    pthread_mutex_lock(&node->lock);
    pthread_mutex_unlock(&node->lock);
}

/* Runs `columba ARGUMENTS`, or with "ctl" `columbactl`, against the node; both streams are in
 * `output`. The exit code. */
static inline int run(const char *which, const char *arguments)
{
    char command[2048];
    snprintf(command, sizeof(command), "%s%s --contact 127.0.0.1:%u %s 2>&1",
             getenv("COLUMBA_PROGRAM"), which, node->port, arguments);
    node_meet();
    FILE *pipe = popen(command, "r");
    assert_non_null(pipe);
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    int status = pclose(pipe);
    node_meet();
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

static inline void said(const char *text)
{
    if (!strstr(output, text)) {
        fail_msg("'%s' is not in: %s", text, output);
    }
}

static inline int begin(void **state)
{
    (void)state;
    snprintf(file, sizeof(file), "/tmp/columba-programs-XXXXXX");
    int fd = mkstemp(file);
    node = fake_prepare(FAKE_WELL);
    for (uint32_t i = 0; i < 3; i++) {
        snprintf(node->inbox_names[i], sizeof(node->inbox_names[i]), "%c", "abc"[i]);
    }
    node->inbox_count = 3; /* whose names it knows */
    fake_begin(node);
    return fd < 0 ? -1 : close(fd);
}

static inline int end(void **state)
{
    (void)state;
    fake_stop(node);
    return unlink(file);
}

#define PROGRAM_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)

int programs_ctl_tests(void);
int programs_pages_tests(void);

#endif
