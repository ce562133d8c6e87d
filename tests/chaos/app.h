/*
 * An application on one user's device: it talks and reads through a client of its own, one call at
 * a time as people do, while its session listens. Every answer becomes a line of the history.
 *
 * Happy path: app_open, app_listen; app_step again and again, app_dispatch when its client's
 * descriptor is readable; app_is_idle once nothing more was asked; app_close.
 *
 * A call that fails is told as it is; a send whose outcome is not known is mostly sent again, with
 * its id, as applications do.
 */
#ifndef COLUMBA_CHAOS_APP_H
#define COLUMBA_CHAOS_APP_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include <columba.h>

#include "tests/chaos/crowd.h"
#include "tests/chaos/record.h"
#include "tests/sim/random.h"

/* Messages that an application remembers having sent, to change them. */
#define APP_OWN_MAX 32u

/* What all applications write to. */
struct app_notes {
    FILE *history;
    struct record record; /* the next line */
    uint64_t calls;       /* that were answered */
};

struct app_message {
    size_t conversation; /* its place in the crowd's */
    struct columba_id id;
    char text[RECORD_TEXT_BYTES];
};

struct app {
    size_t place;
    const char *user;
    const char *device;
    struct app_notes *notes;
    struct columba_client *client;
    struct random random;

    /* The call under way, if `call` is. */
    struct columba_future *call;
    enum record_call asked;
    uint64_t asked_ms;
    struct app_message about;
    struct record_value value;
    bool is_outdone; /* it had another revision: the change is tried again */
    /* What is to be sent again. */
    bool has_doubt;
    struct app_message doubt;

    uint64_t next_ms; /* when it asks again */
    uint32_t number;  /* of its texts */
    struct app_message own[APP_OWN_MAX];
    uint32_t own_count;
    struct columba_id newest[CROWD_CONVERSATIONS]; /* that it has read */
    uint64_t revisions[CROWD_VALUES];              /* that it was told last */

    struct columba_session *session;
    struct columba_future *page; /* that the session is asked for */
    uint32_t session_number;
    uint64_t listened_ms; /* when the page was asked for */
    bool is_complete;     /* the session's backlog has come */
    uint64_t listen_ms;   /* when it asks for the next page */
};

uint64_t app_now_ms(void);

/* `place` among the crowd's applications. False: said why. */
bool app_open(struct app *app, size_t place, const char *contacts, uint64_t seed,
              struct app_notes *notes);
void app_close(struct app *app);
/* Asks something, if it is time to. */
void app_step(struct app *app);
bool app_is_idle(const struct app *app);

/* app_listen.c: keeps a session open and asks for its next page. */
void app_listen(struct app *app);
/* Ends the session in order, so that the device goes on there. */
void app_leave(struct app *app);

/* app_value.c: reads a value, or changes it by the revision that it was told last. */
struct columba_future *app_value_ask(struct app *app);
struct columba_future *app_value_read(struct app *app, uint32_t place);
void app_value_note(struct app *app, struct record *record, const struct columba_future *future);

/* app_ask.c */
struct columba_future *app_ask(struct app *app);
/* The answer's line; the future lives on. */
void app_note(struct app *app, const struct columba_future *future);
/* One row for each message of a page. */
void app_note_rows(struct record *record, const struct columba_history_page *page);
/* One row for each member. */
void app_note_marks(struct record *record, const struct columba_member_page *page);
/* One row for each conversation of an inbox. */
void app_note_inbox(struct record *record, const struct columba_inbox_page *page);

#endif
