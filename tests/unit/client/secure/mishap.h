/* For the files of test_secure_mishaps: each place in the library that can fail does so once, the
 * first time that it is reached from anywhere. So what is repeated comes to an end. */
#ifndef COLUMBA_TESTS_UNIT_MISHAP_H
#define COLUMBA_TESTS_UNIT_MISHAP_H

#include <stdbool.h>
#include <stddef.h>

#include "tests/unit/support/wrap.h"

enum mishap {
    MISHAP_NONE,
    MISHAP_MEMORY, /* of the heap, or of an arena */
    MISHAP_JOB,    /* of the heap, for a job */
    MISHAP_CALL,   /* of futures, jobs and tasks, and not of connections */
    MISHAP_FILE,   /* a statement, or a transaction's end */
    MISHAP_SYNC,   /* the wait for the disk after many */
};

/* One such is to happen in this thread; it is NONE once it has. */
extern _Thread_local enum mishap mishap_due;
extern unsigned mishaps;
/* The statement that has failed last, or whose transaction has. */
extern char mishap_sql[200];
/* Statements that have this in them fail each time; NULL: none. */
extern const char *failing_sql;
/* Is in no memory that is freed; NULL: anything may be. */
extern const char *mishap_secret;

/* For a test's own places; true counts as a mishap. */
bool mishap_is_first(const void *place, size_t size);
/* All places can fail again. */
void mishaps_begin(void);
/* All that was allocated since was freed. */
void mishaps_end(void);

int test_secure_mishaps_calls(void);

#endif
