/*
 * A check keeps one file or removes it. Any number of checks may run at once.
 *
 *   look -> something holds the file -> the next check is scheduled, if that holder has an end
 *        -> nothing does -> the file is marked as closing, at ALL -> look again, at ALL
 *                                    -> something holds it -> the mark is taken back
 *                                    -> nothing does -> the file is removed, unless it is reported
 *
 * A look stops at the first holder, because the nodes schedule a check when that one goes.
 * Until its owner has used the file, its upload holds it too: for a time, or see
 * ledger_keeps_unused.
 */
#ifndef COLUMBA_CLIENT_FILES_CHECK_H
#define COLUMBA_CLIENT_FILES_CHECK_H

#include "client/calls/references/referrer.h"
#include "client/files/pieces.h"

/* Where a look searches, in this order. A library before 0.4.0 writes no references, so the last
 * four are the places that it may have used. */
enum look_stage {
    LOOK_REFERENCES,
    LOOK_FIRST_MESSAGE,
    LOOK_PROFILE,
    LOOK_CONVERSATION,
    LOOK_MESSAGES,
    LOOK_DONE,
};

struct file_check {
    struct piece_job work;
    file_step *on_checked;
    struct id closing; /* its element in the closing row; zero: the look is the first */
    enum look_stage stage;
    struct row_cursor references;
    struct referrer referrer;
    uint64_t stamp;   /* of its reference */
    bool is_stored;   /* its request has succeeded */
    unsigned lacking; /* references that do not hold the file */
    bool was_used;    /* so that a recent upload no longer keeps it */
};

/* Of work.entry. The job's on_error gets the errors. */
void file_check_begin(struct file_check *check, file_step *on_checked);
/* Records the reference of check->referrer, whose request has succeeded. */
struct columba_future *file_check_refer(const struct file_check *check);

#endif
