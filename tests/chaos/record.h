/*
 * One line of a run's history: what an application asked of the cluster, what it was answered, and
 * when; or what the nemesis did. A history is JSON Lines, in the order in which calls ended.
 *
 *     {"call":"send","begin_ms":120,"end_ms":123,"outcome":"done","user":"ann","device":"phone",
 *      "conversation":"garden","message":"0198…","text":"ann phone 17"}
 *
 * What does not apply is left out. The rows of a call are what it showed.
 */
#ifndef COLUMBA_CHAOS_RECORD_H
#define COLUMBA_CHAOS_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <columba.h>

#define RECORD_NAME_BYTES 32u
#define RECORD_TEXT_BYTES 128u
#define RECORD_ROWS_MAX COLUMBA_PAGE_MAX_ROWS

#define RECORD_CALLS(X)                                                                            \
    X(SEND, "send") /* message, text */                                                            \
    X(EDIT, "edit") /* message, text: the new one */                                               \
    X(DELETE, "delete")                                                                            \
    X(READ, "read")   /* rows: the conversation's messages from `message` on, newest first */      \
    X(MARK, "mark")   /* as read, up to `message` */                                               \
    X(INBOX, "inbox") /* rows: conversations */                                                    \
    X(VALUE, "value") /* value: it is read, or changed by compare-and-set */                       \
    X(MARKS, "marks") /* rows: members, read up to `marker`, delivered up to `message` */          \
    X(TOLD, "told")   /* rows: messages that a session handed to the device */                     \
    X(GAP, "gap")     /* a session said that something may be missing */                           \
    X(KEPT, "kept")   /* the end: rows as of READ, a part of everything that is there */           \
    X(COUNT, "count") /* the end: rows as of INBOX */                                              \
    X(END, "end")     /* all of the end was written */                                             \
    X(FAULT, "fault") /* text: what the nemesis did */

enum record_call {
#define X(name, text) RECORD_##name,
    RECORD_CALLS(X)
#undef X
};

/* Refused: for certain without an effect. Unknown: it may have one, now or later. */
enum record_outcome { RECORD_DONE, RECORD_REFUSED, RECORD_UNKNOWN };

struct record_row {
    char conversation[RECORD_NAME_BYTES];
    struct columba_id message; /* of an inbox: the newest one */
    struct columba_id marker;
    char user[RECORD_NAME_BYTES]; /* its sender */
    char text[RECORD_TEXT_BYTES];
    uint32_t unread;
    bool is_deleted;
};

struct record_value {
    uint32_t place;    /* among the crowd's */
    uint32_t given;    /* 0: it is read */
    uint64_t expected; /* the revision that it is to have for that */
    /* The answer. */
    uint64_t revision;
    uint32_t found;
    bool was_changed;
};

struct record {
    enum record_call call;
    enum record_outcome outcome;
    uint64_t begin_ms;
    uint64_t end_ms;
    char user[RECORD_NAME_BYTES];
    char device[RECORD_NAME_BYTES];
    uint32_t session; /* the device's n-th */
    char conversation[RECORD_NAME_BYTES];
    struct columba_id message;
    char text[RECORD_TEXT_BYTES];
    char error[RECORD_NAME_BYTES]; /* "TIMEOUT" */
    struct record_value value;
    size_t row_count;
    struct record_row rows[RECORD_ROWS_MAX];
};

const char *record_call_name(enum record_call call);
/* Empty, but for what it is of. Rows are not cleared. */
void record_begin(struct record *record, enum record_call call);
/* A new row at the end, empty; NULL when there are RECORD_ROWS_MAX. */
struct record_row *record_add_row(struct record *record);
/* Cut to what there is room for. */
void record_set(char *field, size_t size, const char *text);

/* One whole line with one write, so that several processes may add to a history. */
bool record_write(const struct record *record, FILE *history);

enum record_read { RECORD_READ_GOOD, RECORD_READ_END, RECORD_READ_MALFORMED };
/* The next line. */
enum record_read record_read(struct record *record, FILE *history);

#endif
