/*
 * Whole nodes on real sockets, whose loops the test's own thread turns, by a clock of the test's:
 * it moves only when no node has anything to do, so minutes pass in milliseconds, and nothing
 * happens between two lines of a test. Whoever would block (a client of shell_cluster.h, a node
 * that joins) has the nodes go on meanwhile. As in columbad, a node that has ended for a newer ring
 * starts again. Stores are in memory, and outlive their nodes. What the nodes draw follows from
 * COLUMBA_TEST_SEED (0).
 */
#ifndef COLUMBA_TESTS_UNIT_STEPPED_CLUSTER_H
#define COLUMBA_TESTS_UNIT_STEPPED_CLUSTER_H

#include "tests/unit/node/shell/support/admin_answers.h"

#define STEPPED_NODES_MAX 5u
#define STEPPED_PROBE_MS 200u
#define STEPPED_PATH_BYTES 512u

struct stepped_node {
    const char *host;       /* 127.0.0.1, where it can be asked, unless a test says otherwise */
    const char *datacenter; /* dc1 */
    unsigned rack;          /* its own number */
    uint16_t port;
    int64_t ahead_ms;           /* its wall clock */
    bool is_frozen;             /* it does nothing, and its sockets stay open */
    _Atomic bool loses_commits; /* its store says that it has them */
    bool rebuilds;              /* at its next start */
    bool accepts_loss;
    struct node *node; /* NULL: it does not run */
    struct config config;
    struct engine *engine;
    struct engine *left; /* by the node that has ended, to the one that goes on in its place */
    struct keeper_absences absences;
    struct list detached;              /* connections */
    struct shell_client administrator; /* `bytes` NULL: not connected */
    struct log log;
    char *lines;
    size_t lines_bytes;
    char problem[CONFIG_PROBLEM_BYTES]; /* why it did not start */
};

struct stepped {
    struct stepped_node nodes[STEPPED_NODES_MAX];
    unsigned listed; /* so many are in the configurations' list; the others join */
    unsigned tokens; /* of each node of stepped_cluster */
    unsigned probe_ms;
    bool is_volatile; /* engine: memory; nodes open their stores themselves */
    char *directory;
    struct engine_table engines; /* of all nodes: a test may put in what it likes … */
    struct engine_table plain;   /* … and call this */
    size_t piece_bytes;          /* not 0: a node that blocks sends and receives no more at once */
    void (*meanwhile)(void);     /* whenever somebody is about to block */
    unsigned failing_allocation; /* not 0: counted down by the nodes' loops; the last one fails */
    bool has_errors;             /* else no log may have one at the end */
    jmp_buf *on_exit;            /* where it goes on when a node ends the process */
    int exit_code;
    _Atomic uint64_t slept_ms; /* by other threads, which go on at once */
    /* True: the test has taken it, and the node's core does not get it. */
    bool (*takes)(const struct event *event);
    const struct core_counters *counters; /* not NULL: what all cores say they have counted */
};
extern struct stepped stepped;

int stepped_open(void **state);
int stepped_close(void **state);
#define STEPPED_TEST(test) cmocka_unit_test_setup_teardown(test, stepped_open, stepped_close)

/* `options`: further lines of the configuration. */
void stepped_configure(unsigned index, const char *options);
/* Of one that is not listed, and asks node `contact`. */
void stepped_configure_joining(unsigned index, unsigned contact, const char *options);
enum columba_error stepped_start(unsigned index);
/* So many are listed and started, and know each other. */
void stepped_cluster(unsigned count, unsigned factor, const char *options);
/* In order. */
void stepped_stop(unsigned index);
/* Without a word to anybody. */
void stepped_kill(unsigned index);
/* Its data directory and its store are lost. */
void stepped_wipe(unsigned index);
/* Of a file in its data directory. */
const char *stepped_path(unsigned index, const char *name, char out_path[STEPPED_PATH_BYTES]);
/* In the place of the one that is there, at once. */
void stepped_file_write(const char *path, const char *text);

uint64_t stepped_now_ms(void);
/* Before any node starts; by default the wall clock begins at the real time. */
void stepped_wall_set(uint64_t unix_ms);
void stepped_pass(uint64_t ms);
#define STEPPED_UNTIL(condition)                                                                   \
    for (unsigned steps = 0; !(condition); steps++) {                                              \
        assert_true(steps < 1800);                                                                 \
        stepped_pass(50);                                                                          \
    }

/* For another thread of a node: it stands until the test lets all go on. */
void stepped_stand(void);
void stepped_release(void);

/* A command, as for shell_client_command, whose answer (admin_answers.h) is looked at later. */
void stepped_order(struct shell_client *client, unsigned index, const char *command);
/* The same on a connection that is there. */
void stepped_command_send(struct shell_client *client, const char *command);
void stepped_answer_is(struct shell_client *client, const char *expected);
/* The answer is that now … */
void expect(unsigned index, const char *command, const char *expected);
/* … or before long. */
void await(unsigned index, const char *command, const char *expected);
/* The node works by this version, and the ring waits for nothing. */
void await_rest(unsigned index, unsigned version);
/* It has just begun to. */
void await_version(unsigned index, unsigned version);
/* A number in the answer, at a path like "nodes.0.since". */
int64_t number_in(unsigned index, const char *command, const char *path);
json_t *report_of(unsigned index, const char *command);
/* How many of its lines have these words. */
unsigned logged(unsigned index, const char *words);
__attribute__((format(printf, 1, 2))) const char *text_of(const char *format, ...);

/* The files of the program. */
int test_stepped_changes(void);
int test_stepped_clients(void);
int test_stepped_copies(void);
int test_stepped_disks(void);
int test_stepped_greetings(void);
int test_stepped_jobs(void);
int test_stepped_joins(void);
int test_stepped_neighbours(void);
int test_stepped_peers(void);
int test_stepped_proposals(void);
int test_stepped_reports(void);

#endif
