/*
 * What a job needs to go on in a later start of the node: a file in the data directory, one for
 * each kind of task, for of these kinds one is under way at a time.
 *
 *   KIND.task   {"format": 1, "task": id, "crashes": n, "state": the job's own}
 *
 * It is written as if the process were about to crash, and put right if it ends in order. So a job
 * that is itself what ends the node is given up after JOB_CRASHES_MAX starts.
 */
#ifndef COLUMBA_NODE_SHELL_JOB_NOTE_H
#define COLUMBA_NODE_SHELL_JOB_NOTE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define JOB_NOTE_FORMAT 1
#define JOB_CRASHES_MAX 5

struct job_note {
    const char *directory;
    const char *kind;
    uint64_t task;
    json_int_t crashes; /* before this start */
    json_t *state;      /* the latest, owned; NULL: none */
    uint64_t due_ms;    /* of the next write */
};

/* What an earlier start left for the task. False: nothing that can be read, or it is given up. */
bool job_note_read(struct job_note *note);
/* Takes the state, which is on the disk at once the first time, and then once a second at most, or
 * less often if it is large. One that cannot be written leaves the one before: more is done again,
 * or the task fails. */
void job_note_set(struct job_note *note, json_t *state, uint64_t now_ms);
/* The job is over in this start. With `goes_on` the latest state stays, else the file goes. */
void job_note_close(struct job_note *note, bool goes_on);

#endif
