/* For the files of test_secure_mishaps: each place in the library that can fail does so once, the
 * first time that it is reached from anywhere. So what is repeated comes to an end. */
#ifndef COLUMBA_TESTS_UNIT_MISHAP_H
#define COLUMBA_TESTS_UNIT_MISHAP_H

#include <stdbool.h>

enum mishap {
    MISHAP_NONE,
    MISHAP_MEMORY, /* of the heap, or of an arena */
    MISHAP_JOB,    /* of the heap, for a job */
    MISHAP_FILE,   /* a transaction's end */
    MISHAP_SYNC,   /* the wait for the disk after many */
};

/* One such is to happen in this thread; it is NONE once it has. */
extern _Thread_local enum mishap mishap_due;

int test_secure_mishaps_calls(void);

#endif
