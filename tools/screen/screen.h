/*
 * A terminal chat without a terminal: keys, clicks and news go in, a picture and what is to be done
 * come out.
 *
 *     screen_type(screen, slice_of_text("hello"));
 *     screen_press(screen, SCREEN_ENTER);
 *     while (screen_next_action(screen, &action)) …            SCREEN_SEND, "hello"
 *     … picture = screen_draw(screen, now_ms) …
 *
 * A wide screen has the conversations on the left and the one that is open beside them, a narrow
 * one (SCREEN_WIDE_COLUMNS) shows one or the other. Nothing here reads a clock or waits; texts are
 * drawn as sign.h has them, so that none of them steers the terminal.
 */
#ifndef COLUMBA_CLIENT_SCREEN_SCREEN_H
#define COLUMBA_CLIENT_SCREEN_SCREEN_H

#include "tools/screen/lines.h"
#include "tools/screen/picture.h"
#include "tools/screen/talk.h"

#define SCREEN_WIDE_COLUMNS 60
/* Of them a key, or what has come, asks for that many at most. */
#define SCREEN_ACTIONS_MAX 16
#define SCREEN_ACTIONS_EACH 4
#define SCREEN_HITS_MAX 50u

enum screen_key {
    SCREEN_UP = 1,
    SCREEN_DOWN,
    SCREEN_LEFT,
    SCREEN_RIGHT,
    SCREEN_WORD_LEFT,
    SCREEN_WORD_RIGHT,
    SCREEN_HOME,
    SCREEN_END,
    SCREEN_PAGE_UP,
    SCREEN_PAGE_DOWN,
    SCREEN_DELETE_LEFT,
    SCREEN_DELETE_RIGHT,
    SCREEN_DELETE_WORD,
    SCREEN_DELETE_LINE,
    SCREEN_DELETE_REST,
    SCREEN_ENTER,
    SCREEN_BREAK, /* a line break in the message */
    SCREEN_ESCAPE,
    SCREEN_TAB, /* the next conversation with unread messages */
    SCREEN_PREVIOUS,
    SCREEN_NEXT,
    SCREEN_HELP,
    SCREEN_NEW,
    SCREEN_FIND,
    SCREEN_MENU, /* of the conversation that is open, or chosen in the list */
    SCREEN_QUIT,
};

enum screen_mode {
    SCREEN_IN_TALK = 0,
    SCREEN_IN_LIST, /* what is typed chooses among the conversations */
    SCREEN_IN_HELP,
    SCREEN_IN_FIND,
    SCREEN_IN_MEMBERS, /* of a new conversation */
    SCREEN_IN_NAME,
    SCREEN_IN_CREATION, /* until it is there; what is typed meanwhile is written in it */
    SCREEN_IN_CHOICE,   /* a letter says what is done with the chosen message */
    SCREEN_IN_REACTION, /* to it */
    SCREEN_IN_DELETION, /* of it: for whom? */
};

/* What a letter chooses for a conversation, over any mode. */
enum screen_menu {
    SCREEN_NO_MENU = 0,
    SCREEN_MENU_TALK,
    SCREEN_MENU_MUTE, /* for how long? */
};

enum screen_action_type {
    SCREEN_DO_SEND = 1, /* `text` to `talk`, in reply to `replied` */
    SCREEN_DO_LOAD,     /* the newest messages of `talk` */
    SCREEN_DO_OLDER,    /* those before its first one */
    SCREEN_DO_READ,     /* up to talk->read_up_to */
    SCREEN_DO_READ_ALL, /* up to its newest message */
    SCREEN_DO_CREATE,   /* the conversation `text` with `members`, separated by commas; "": the
                           direct one with the one member */
    SCREEN_DO_TYPING,   /* somebody writes in `talk` */
    SCREEN_DO_EDIT,     /* the message `number` has the text `text` */
    SCREEN_DO_REACT,    /* to it with `text`; "": no more */
    SCREEN_DO_DELETE,   /* it, for everyone */
    SCREEN_DO_HIDE,     /* it, for this user only */
    SCREEN_DO_RETRY,    /* it has failed: once more */
    SCREEN_DO_TELL,     /* who has got and read the message `replied` */
    SCREEN_DO_CHOOSE,   /* the COLUMBA_INBOX_SET_… in `number` are now as `talk` has them */
    SCREEN_DO_BLOCK,    /* the user `text`; NULL: who has written the request `talk` */
    SCREEN_DO_RING,     /* something has come, and nobody looks */
    SCREEN_DO_QUIT,
};

struct screen_action {
    enum screen_action_type type;
    struct talk *talk;
    char *text; /* the taker's, to free */
    char *members;
    uint64_t number;
    struct columba_id replied; /* zero: to nothing */
};

/* A message that has what is looked for; it stands in the list, below the conversations. */
struct hit {
    struct talk *talk;
    uint64_t number;
    uint64_t at_ms;
    char *text; /* "bob: hello" */
};

struct screen {
    char *user;
    struct talk **talks; /* pinned ones, others, requests, archived ones; each newest first */
    size_t talk_count;
    struct talk *open;   /* NULL: none */
    struct talk *chosen; /* in the list */
    bool has_chosen;     /* the person has; until then it is the first one */
    uint64_t chosen_hit; /* the number of its message that is chosen there; 0: itself */
    struct hit hits[SCREEN_HITS_MAX];
    size_t hit_count;
    enum screen_mode mode;
    enum screen_menu menu;
    struct draft question;    /* what is typed outside of a conversation */
    char *new_members;        /* of a conversation that has no name yet */
    char *wanted;             /* what is searched for */
    unsigned pages_to_search; /* more of the history for it */
    struct columba_id found;
    struct columba_id searched; /* from this message on nothing else has it; zero: not known */
    uint64_t goal;      /* the number of the message that is searched for instead; 0: none */
    uint64_t post;      /* the number of the message that is chosen; 0: none */
    char notice[256];   /* "": none */
    char standing[256]; /* a notice that stays until it is over; "": none */
    bool is_offline;    /* it is that no node answers */
    bool is_trouble;
    bool is_away; /* the person looks at another window: nothing is read */
    int rows;
    int columns;
    size_t list_top;    /* the first one shown */
    bool is_list_loose; /* what is chosen may be out of sight */
    uint64_t drawn_ms;  /* the time that was drawn last */
    struct lines lines; /* of `open` */
    int lines_columns;
    bool is_lines_old;
    struct picture picture;
    struct screen_action actions[SCREEN_ACTIONS_MAX];
    size_t action_count;
};

/* NULL: no memory. */
struct screen *screen_create(const char *user);
void screen_destroy(struct screen *screen);

void screen_resize(struct screen *screen, int rows, int columns);
/* Whether the person looks at this terminal; taken for granted until it is said otherwise. */
void screen_look(struct screen *screen, bool is_here);
void screen_press(struct screen *screen, enum screen_key key);
/* What is typed next is pasted, letter by letter: none of them is to choose anything. */
void screen_begin_paste(struct screen *screen);
/* Typed or pasted. */
void screen_type(struct screen *screen, struct slice text);
void screen_click(struct screen *screen, int row, int column);
/* Negative: up. */
void screen_wheel(struct screen *screen, int row, int column, int lines);
/* The other button: what can be chosen for a conversation in the list. */
void screen_click_menu(struct screen *screen, int row, int column);

/* The conversation of that name, made if it is new. NULL: no memory. */
struct talk *screen_talk(struct screen *screen, const char *name);
void screen_open(struct screen *screen, struct talk *talk);
/* What SCREEN_DO_CREATE asked for is there. NULL: it is not, and a notice says why. */
void screen_created(struct screen *screen, struct talk *talk);
/* After a conversation, or its place among the others, has changed. */
void screen_changed(struct screen *screen, struct talk *talk);
/* Its unread messages; whoever does not look is told of new ones. */
void screen_count(struct screen *screen, struct talk *talk, uint32_t unread);
/* Of all conversations that are neither muted, archived nor requests. */
unsigned screen_unread(const struct screen *screen);
/* What is looked for in all messages, "": nothing; and those that have it, newest first. */
const char *screen_search(const struct screen *screen);
void screen_begin_hits(struct screen *screen);
void screen_put_hit(struct screen *screen, struct talk *talk, uint64_t number, uint64_t at_ms,
                    const char *text);
/* A page of history is in; `has_older`: there is more before it. */
void screen_loaded(struct screen *screen, struct talk *talk, bool has_older);
/* What holds until it is said otherwise: "" for nothing. */
void screen_stand(struct screen *screen, const char *text, bool is_offline);
__attribute__((format(printf, 3, 4))) void screen_notice(struct screen *screen, bool is_trouble,
                                                         const char *format, ...);

/* False: what was asked for is to be done before the next key, or that one's action may be lost. */
bool screen_has_room(const struct screen *screen);
/* False: nothing is to be done. */
bool screen_next_action(struct screen *screen, struct screen_action *out_action);
/* What is to be shown. It belongs to the screen. */
const struct picture *screen_draw(struct screen *screen, uint64_t now_ms);

#endif
