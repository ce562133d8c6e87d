/* The users of whose coming and going a session tells, and how each was when it was asked last. */
#ifndef COLUMBA_CLIENT_WATCHED_H
#define COLUMBA_CLIENT_WATCHED_H

#include "client/runtime/library.h"

struct watched_user {
    struct id user;
    char *name;
    uint64_t asked_ms; /* 0: not yet */
    uint64_t seen_ms;
    bool is_known;
    bool is_online;
    bool is_told; /* the application was, that … */
    bool was_online;
};

struct watched {
    struct watched_user users[COLUMBA_WATCHED_MAX];
    uint32_t count;
};

/* As columba_session_watch and _unwatch. */
enum columba_error_code watched_add(struct watched *watched, const char *name);
enum columba_error_code watched_remove(struct watched *watched, const char *name);
void watched_clear(struct watched *watched);

bool watched_user_is_due(const struct watched_user *user, uint64_t now_ms);
/* Makes the question of the part, which is still to be submitted. */
void watched_user_ask(struct watched_user *user, uint64_t now_ms, struct part *part);
void watched_user_hear(struct watched_user *user, const struct message_presence *presence);
/* What was heard last is not what the application was told. */
bool watched_user_is_news(const struct watched_user *user);
/* The application has all that was heard. */
void watched_told(struct watched *watched);

#endif
