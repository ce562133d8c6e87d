/*
 * One call of the C library that goes wrong, or goes right in a rare way. A program that has
 * call_faults.c is linked with --wrap for each of them (cmake/columba.cmake), so it meets our
 * own code only, and only on the thread that asked for it. Nothing waits for the disk to sync.
 *
 *     for (unsigned k = 1; fault_is_due(DISK_CALLS, k, EIO); k++) {
 *         error = work();
 *         const char *call = fault_end();
 *     }
 */
#ifndef COLUMBA_TESTS_UNIT_CALL_FAULTS_H
#define COLUMBA_TESTS_UNIT_CALL_FAULTS_H

#include <stdbool.h>

#define DISK_CALLS "open read write pwrite ftruncate fsync rename renameat2 mkdir symlink"
#define MEMORY_CALLS "malloc calloc"

/* In place of an errno. */
enum {
    FAULT_SHORT = -1,        /* write, pwrite take half; a stream in memory has an error */
    FAULT_NOTHING = -2,      /* write takes nothing, and gives no reason */
    FAULT_DESCRIPTOR_0 = -3, /* open gives it, as where a daemon has no standard input */
};

/* The k-th from now of these calls, with spaces between their names. */
void fault_set(const char *calls, unsigned k, int error);
/* The same, in a loop from k = 1: false once a round has ended without meeting its fault. */
bool fault_is_due(const char *calls, unsigned k, int error);
/* The call that met it; NULL: none did. Descriptor 0 must have been closed again. */
const char *fault_end(void);
/* Those of the calls that were made since fault_set (k = 0: none fails), each with a space. */
const char *fault_calls_made(void);
/* What those of fsync were for: the names of folders, and of files with "=" and their sizes. */
const char *fault_synced(void);
/* For calls that a test stands in for by itself. True: errno is set. */
bool fault_comes(const char *call);

/* What statvfs tells of every disk, on any thread; -1: the truth. */
extern _Atomic long long fault_free_bytes;

#endif
