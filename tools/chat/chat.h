/*
 * A person's chat in a terminal: the screen (tools/screen) says what is to be done, the device's
 * store (columba_store.h) does it and says what is new, and the terminal shows it. One thread,
 * inside columba_dispatch. What has to do with conversations as a whole asks the nodes: request.c.
 */
#ifndef COLUMBA_CLIENT_CHAT_CHAT_H
#define COLUMBA_CLIENT_CHAT_CHAT_H

#include <columba_secure.h>
#include <columba_store.h>

#include "tools/screen/screen.h"

struct request;

struct chat {
    struct columba_client *client;
    struct columba_store *store;
    struct columba_secure *secure; /* the store's keys; NULL: nothing is encrypted */
    bool is_unlinked;              /* as it was when the chat began */
    const char *user;
    struct screen *screen;
    struct columba_list *talks;  /* the conversations */
    struct columba_list *asking; /* the message requests */
    struct columba_list *posts;  /* the messages of `shown`; NULL: none is open */
    struct columba_list *hits;   /* those that have `searched`; NULL: nothing is searched for */
    char *searched;
    struct talk *shown;
    uint32_t talk_limit;
    bool looks_at_all;   /* once: what is pinned may have been quiet for long */
    uint32_t post_limit; /* of `posts` */
    char *draft;         /* of `shown`, as it was kept last */
    size_t posts_loaded; /* when more of them were asked for */
    enum columba_store_state state;
    uint64_t typing_told_ms;
    struct request *requests; /* under way */
};

/* ---- message.c ---- */
uint64_t chat_now_ms(void);
void chat_put_message(struct chat *chat, struct talk *talk,
                      const struct columba_stored_message *stored);
/* "bob: hello", of a longer one the part with the word that is wanted ("": its beginning). The
 * caller's, to free; NULL: no memory. */
char *chat_line_of(const struct chat *chat, const struct columba_stored_conversation *conversation,
                   const struct columba_message *message, const char *wanted);

/* ---- talk.c ---- */
/* On the screen, called as the store calls it. NULL: it has no name yet, or no memory. */
struct talk *chat_talk(struct chat *chat, const struct columba_stored_conversation *stored);
/* The others' names, between commas. */
void chat_know_members(struct talk *talk, const char *names);

/* ---- view.c ---- */
/* What the store has that the screen does not show yet. */
void chat_update(struct chat *chat);
/* The conversation that was opened. */
void chat_show(struct chat *chat, struct talk *talk);
/* Messages before those that are shown. */
void chat_show_older(struct chat *chat);
/* What is being written is kept, and what was written on another device is taken over. */
void chat_keep_draft(struct chat *chat);
/* Blocks a user; NULL: who has written the message request `talk`. */
void chat_block(struct chat *chat, const struct talk *talk, const char *user);
void chat_forget_view(struct chat *chat);

/* ---- request.c ---- */
void chat_load_members(struct chat *chat, struct talk *talk);
/* `others`: names between commas. Takes `name`, which is "" for the direct one with the one other.
 */
void chat_create(struct chat *chat, char *name, char *others);
/* Who has got and read a message of the user's. */
void chat_tell_receipts(struct chat *chat, struct talk *talk, const struct columba_id *message);
void chat_tell_typing(struct chat *chat, struct talk *talk);
void chat_forget_requests(struct chat *chat);

#endif
