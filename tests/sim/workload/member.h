/*
 * A member's device: a program on a handset, with its keys and its store in sealed files, of which
 * a copy may be made at any moment and be put back.
 */
#ifndef COLUMBA_SIM_MEMBER_H
#define COLUMBA_SIM_MEMBER_H

#include "client/include/columba_store.h"
#include "client/secure/job.h"
#include "tests/sim/workload/handset.h"

#define MEMBER_PATH_BYTES 128u

struct member {
    struct handset handset;
    const char *user;
    const char *name;
    char path[MEMBER_PATH_BYTES];  /* with which its files' paths begin */
    struct columba_secure *secure; /* NULL: the program does not run */
    struct columba_store *store;
    struct columba_future *call; /* one at a time, beside what the store does; NULL: none */
    bool has_backup;
};

void member_start(struct member *member);
/* The program ends wherever it is. */
void member_stop(struct member *member);
/* While it runs or not. No file may have a text in the clear. */
void member_back_up(struct member *member);
/* While it does not run. */
void member_restore(struct member *member);
void member_remove_files(struct member *member);

/* Its session has ended for good: a program opens its store anew then. */
bool member_is_displaced(struct member *member);
/* All has come, and others can let it in. */
bool member_is_ready(struct member *member);
/* Nothing waits to be sent. */
bool member_has_sent_all(struct member *member);
/* The call, if it has ended: the caller's, to destroy. */
struct columba_future *member_answer(struct member *member);

#endif
