/*
 * A conversation as far as it is known here: its messages by id, and what somebody is writing.
 * Texts and names are as they came; only drawing makes them harmless (sign.h).
 */
#ifndef COLUMBA_CLIENT_SCREEN_TALK_H
#define COLUMBA_CLIENT_SCREEN_TALK_H

#include <columba.h>

#include "tools/screen/draft.h"

/* Of a conversation that is left, the newest messages stay. */
#define TALK_POSTS_KEPT 200u

enum post_state {
    POST_STORED = 0, /* on a quorum of nodes; everything that others wrote */
    POST_DELIVERED,  /* to all the others */
    POST_READ,       /* by all the others */
    POST_QUEUED,     /* no node has seen it */
    POST_SENDING,
    POST_FAILED, /* `remark` says why */
};

/* What is given is copied. */
struct post {
    struct columba_id id;
    uint64_t number; /* stays the same when the id changes; 0: nothing can be done with it */
    const char *from;
    const char *text;
    size_t text_bytes;
    const char *remark;    /* below the text, or in its place; NULL: nothing */
    const char *reactions; /* "👍 ❤"; NULL: none */
    const char *reply;     /* what it replies to: "bob: Who?"; NULL: nothing */
    uint64_t at_ms;
    enum post_state state;
    bool is_own;
    bool is_edited;
    bool is_deleted;
    bool is_exposed; /* not encrypted, in a conversation that is */
    bool is_remark_trouble;
};

struct talk {
    char *name;
    char *title;    /* what it is called here; NULL: by its name */
    char *preview;  /* NULL: not known */
    char *members;  /* "bob, carol"; NULL: not known */
    char *added_by; /* who added the user; NULL or "": not known */
    uint64_t at_ms;
    uint32_t unread;
    bool is_group; /* its members choose its title, so it must not look like a person */
    bool may_moderate;
    bool is_counted;   /* false: a channel, whose unread messages are not */
    bool is_request;   /* a stranger's, and not accepted */
    bool is_encrypted; /* what is written there is */
    /* What the user has chosen for it. */
    bool is_pinned;
    bool is_archived;
    bool is_marked_unread;
    uint64_t muted_until_ms;
    struct post *posts;
    size_t count;
    size_t capacity;
    bool has_older;  /* than the first of `posts` */
    bool is_loading; /* a page of history is on its way */
    bool is_loaded;  /* a first one has come */
    struct columba_id read_up_to;
    struct columba_id new_after; /* "new messages" stands after it; zero: nowhere */
    /* The last message shown, and how many of its lines are not; zero: the newest one. */
    struct columba_id bottom;
    size_t bottom_cut;
    char *writer; /* who is writing, until then; NULL: nobody */
    uint64_t writes_until_ms;
    struct draft draft;
    uint64_t editing;          /* the message whose text the draft is; 0: it is a new one */
    struct draft aside;        /* then: what had been written before */
    struct columba_id replied; /* the message that the draft replies to; zero: none */
    char *reply;               /* then: "bob: Who?" */
};

struct talk *talk_create(const char *name);
void talk_destroy(struct talk *talk);
/* A message that is there already gets its new content. False: no memory, nothing changed. */
bool talk_put(struct talk *talk, const struct post *post);
/* NULL: there is none. */
struct post *talk_post(const struct talk *talk, uint64_t number);
struct post *talk_find(const struct talk *talk, const struct columba_id *id);

void talk_set_title(struct talk *talk, const char *title);
void talk_set_added_by(struct talk *talk, const char *user);
const char *talk_title(const struct talk *talk);
void talk_set_preview(struct talk *talk, const char *text);
void talk_set_members(struct talk *talk, const char *names);
/* What the draft replies to; NULL: nothing. */
void talk_set_reply(struct talk *talk, const struct post *post);
/* The draft becomes the text of that message; NULL: what it was before. */
void talk_edit(struct talk *talk, const struct post *post);
/* NULL: nobody writes any more. */
void talk_set_writer(struct talk *talk, const char *name, uint64_t until_ms);
/* Forgets all but the newest `kept` messages. */
void talk_trim(struct talk *talk, size_t kept);

#endif
