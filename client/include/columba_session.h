/*
 * libcolumba_session: what comes for a user, told to the user's devices.
 *
 * columba.h brings this part of it along: sessions, in which a device listens; devices and who is
 * there; and what wakes a device that does not listen.
 */
#ifndef COLUMBA_H
#include "columba.h" /* and, at its end, this one */
#elif !defined(COLUMBA_SESSION_H)
#define COLUMBA_SESSION_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- session: what comes for a user, told to a device ----------------------------------------- */

/* A device that listens. It is told every message that its user gets, whether it was there or not:
 * where it is, is known by its cursor, which it may keep, and by the nodes under its name. It has
 * no keys: what is encrypted from device to device is opened by columba_secure_session alone.
 *
 *     struct columba_session *session = columba_session_open(
 *         client, &(struct columba_session_new){.user = "alice", .device = "phone"}, NULL);
 *     for (;;) {
 *         struct columba_future *next = columba_session_next(session, NULL);
 *         if (columba_future_wait(next) == COLUMBA_ERROR_OK) {
 *             const struct columba_session_page *page = columba_future_session(next);
 *             … show and store page->events, and page->cursor with them …
 *         }
 *         columba_future_destroy(next);
 *     }
 *
 * Nothing is taken as received before the application has asked for the next page (or closed the
 * session): a program that ends before that gets the page again. Within a session an event comes
 * once, as long as not more than some thousands lie between; in the next session some may come
 * again (of the last seconds, or after a node has started anew), with the same message id. A later
 * session of the same device ends the earlier one, whose columba_session_next is DISPLACED. Events
 * of one conversation mostly come in the order of their ids, not always: sort by id. A message
 * whose body cannot be read now comes with the problem UNDECIDED: columba_history has it later.
 * A session belongs to its client and is destroyed before it. */
struct columba_session;

struct columba_session_new {
    size_t size; /* 0, or sizeof */
    const char *user;
    const char *device; /* a name, of one of this user's devices */
    /* A page's, from an earlier session of this device. NULL: the nodes know where the
     * device is; one that they do not know is told what comes from now on. */
    const void *cursor;
    size_t cursor_bytes;
};

/* NULL on failure, with the reason in out_error (which may be NULL): INVALID, NO_MEMORY. Asks
 * nothing yet. */
COLUMBA_API struct columba_session *columba_session_open(struct columba_client *client,
                                                         const struct columba_session_new *open,
                                                         struct columba_error_info *out_error);

/* What happened. Signals are told to devices that ask for the next page while they happen, and to
 * no others; they are not stored, may be lost, and say nothing ten seconds later. Unless it says
 * otherwise `message` is the message that it is about, as it is now:
 * of two edits the later one may come with both events. */
enum columba_session_event_type {
    COLUMBA_SESSION_MESSAGE = 1,  /* sent */
    COLUMBA_SESSION_DELETED = 2,  /* for everyone: `message` has its id and sender */
    COLUMBA_SESSION_EDITED = 3,   /* its text */
    COLUMBA_SESSION_REACTION = 4, /* set, changed or taken back by `by` */
    COLUMBA_SESSION_COLUMN = 5,   /* one of the application's columns was set or removed */
    /* The user has read up to `message`, of which only the id is there, on one of the devices. A
     * marker never moves back: of several the greatest id counts. */
    COLUMBA_SESSION_MARKER = 6,
    /* The conversation, in which the user is, is a channel now. No message. */
    COLUMBA_SESSION_CHANNEL = 7,
    /* A signal: `by` is writing. Good for ten seconds, or until a message of theirs comes. */
    COLUMBA_SESSION_TYPING = 8,
    /* The device was away for longer than the nodes keep what comes (30 days, unless they are
     * configured otherwise): what came since `at_ms` may be missing, in any conversation, before
     * the events that follow. Read the histories anew. 0: nobody knows since when, for the cursor
     * is older than what the device had confirmed, or none that the nodes know. */
    COLUMBA_SESSION_GAP = 9,
    /* `by`, who is watched, has come or gone, and was last seen at `at_ms`. */
    COLUMBA_SESSION_ONLINE = 10,
    COLUMBA_SESSION_OFFLINE = 11,
    /* The user has deleted `message`, of which only the id is there, for themselves. */
    COLUMBA_SESSION_HIDDEN = 20,
    /* The user has chosen something for the conversation (columba_inbox_set), on one of the
     * devices; columba_inbox with its name says what. No message. */
    COLUMBA_SESSION_CHOSEN = 23,
    /* The user is in more than COLUMBA_FOLLOWED_MAX channels: the session tells of so many, and of
     * the others only what is sent to the user by name. They stand in the inbox without a count
     * (has_unread), and columba_history has their messages. Once in a session. */
    COLUMBA_SESSION_UNFOLLOWED = 24,
    COLUMBA_SESSION_PINNED = 21, /* by `by` */
    COLUMBA_SESSION_UNPINNED = 22,
    /* Who is in the conversation has changed, a role, or what is set for all, by `by` ("": an
     * administrator); in `message` stands the id of the user whom it concerns, or of the first, in
     * place of a message's. Read it anew. */
    COLUMBA_SESSION_MEMBERS = 12,
    COLUMBA_SESSION_JOINED = 13, /* this user was added to the conversation */
    COLUMBA_SESSION_LEFT = 14,   /* … or is no member any more, and nothing new comes */
    /* Signals: `by` has got, or read, the messages up to `message`, of which only the id is there.
     * In conversations of more than 32 members columba_receipts tells. */
    COLUMBA_SESSION_DELIVERED = 15,
    COLUMBA_SESSION_READ = 16,
    /* Of columba_secure.h alone: the devices of `by` have changed, and `message.body` says how, in
     * words for people; or, with message.problem and problem_text, the nodes show devices that the
     * user's own have not signed, and they are refused, or a message of `by` has not come. No
     * conversation. */
    COLUMBA_SESSION_DEVICES = 25,
    /* The user has cleared, and so read, the conversation up to `message`, of which only the id is
     * there. */
    COLUMBA_SESSION_CLEARED = 26,
    /* Something that this version of the library does not know: read the conversation anew. */
    COLUMBA_SESSION_OTHER = 255,
};

#define COLUMBA_FOLLOWED_MAX 500

enum columba_membership_kind {
    COLUMBA_MEMBERSHIP_ADDED = 1,
    COLUMBA_MEMBERSHIP_REMOVED = 2, /* also: left, or banned */
    COLUMBA_MEMBERSHIP_ROLE = 3,
    COLUMBA_MEMBERSHIP_SETTINGS = 4, /* title, avatar, fields or rules; no users */
};

#define COLUMBA_MEMBERSHIP_USERS_MAX 100

#define COLUMBA_MEMBERSHIP_RENAMES 16
#define COLUMBA_MEMBERSHIP_ENCRYPTS 32
/* A user was erased with their messages. The event's message.id is that user's id. */
#define COLUMBA_MEMBERSHIP_ERASES 64

struct columba_membership {
    enum columba_membership_kind kind;
    const char *const *users; /* at most COLUMBA_MEMBERSHIP_USERS_MAX, without erased ones */
    size_t user_count;
    size_t total;     /* users affected, named or not */
    uint64_t version; /* the conversation's membership_version after it */
    uint32_t flags;   /* COLUMBA_MEMBERSHIP_RENAMES, _ENCRYPTS, _ERASES */
};

struct columba_session_event {
    enum columba_session_event_type type;
    struct columba_id conversation;
    const char *name; /* the conversation's; "" if it cannot be found out now */
    struct columba_message message;
    bool is_own;    /* done by this user */
    const char *by; /* who changed the message, or gives the signal; else "" */
    uint64_t at_ms; /* of GAP, ONLINE, OFFLINE */
    /* Of EDITED, REACTION, COLUMN, PINNED, UNPINNED: the change's id, as columba_future_change has
     * it; else zero. */
    struct columba_id change;
    /* Of MEMBERS, JOINED and LEFT: what changed, and for whom. NULL: not known. */
    const struct columba_membership *membership;
};

struct columba_session_page {
    const struct columba_session_event *events;
    size_t count; /* may be 0 */
    /* Everything that a quorum of nodes had for this user when the session began has come. */
    bool is_complete;
    const void *cursor; /* where the device is with this page */
    size_t cursor_bytes;
};

/* The next events, as soon as there are some (or after a while none); confirms the page before. It
 * has no timeout unless the call says one. When a node goes, another one is asked. One at a time
 * (INVALID). DISPLACED and UNLINKED (columba_device_unlink) end the session; NO_NODE, UNAVAILABLE
 * and other errors pass: ask again. */
COLUMBA_API struct columba_future *columba_session_next(struct columba_session *session,
                                                        const struct columba_call *call);
/* Of a columba_session_next that is done; NULL otherwise. */
COLUMBA_API const struct columba_session_page *columba_future_session(
    const struct columba_future *future);
/* Confirms the last page, and the nodes remember it; the session asks no more. */
COLUMBA_API struct columba_future *columba_session_close(struct columba_session *session,
                                                         const struct columba_call *call);
/* Without a word to the nodes. A page under way is CANCELLED. Takes NULL. */
COLUMBA_API void columba_session_destroy(struct columba_session *session);

/* From now on the session tells when this user comes or goes, and says first how it is: within half
 * a minute of what columba_presence_get would say. For one who is watched already nothing changes.
 * INVALID: no name; TOO_LARGE: more than COLUMBA_WATCHED_MAX; NO_MEMORY. */
#define COLUMBA_WATCHED_MAX 32
COLUMBA_API enum columba_error_code columba_session_watch(struct columba_session *session,
                                                          const char *user);
/* INVALID while a page is under way; NOT_FOUND. */
COLUMBA_API enum columba_error_code columba_session_unwatch(struct columba_session *session,
                                                            const char *user);

/* --- device: devices of a user, and who is there ---------------------------------------------- */

struct columba_presence {
    /* A device of the user's listens: it was heard within the last two and a half minutes, and has
     * not closed its session since. */
    bool is_online;
    uint64_t last_seen_ms; /* good to a minute; 0: never */
};

/* Anybody may ask. */
COLUMBA_API struct columba_future *columba_presence_get(struct columba_client *client,
                                                        const char *user,
                                                        const struct columba_call *call);
/* Of a columba_presence_get that is done; NULL otherwise. */
COLUMBA_API const struct columba_presence *columba_future_presence(
    const struct columba_future *future);

struct columba_device {
    const char *name;
    bool is_online; /* as columba_presence_get says */
    uint64_t last_seen_ms;
};

struct columba_device_list {
    const struct columba_device *devices;
    size_t count; /* at most COLUMBA_PAGE_MAX_ROWS */
};

/* The devices for which the nodes keep what comes for the user: each that ever opened a session,
 * and was not unlinked since. */
COLUMBA_API struct columba_future *columba_devices(struct columba_client *client, const char *user,
                                                   const struct columba_call *call);
/* Of a columba_devices that is done; NULL otherwise. */
COLUMBA_API const struct columba_device_list *columba_future_devices(
    const struct columba_future *future);

/* For good: nothing is kept for the device any more, and it is not woken, whatever token it sets.
 * Its session ends with UNLINKED, and so does each that is opened under its name later, also by a
 * device that was away. To be used again it takes another name. Its key is barred too (UNTRUSTED),
 * unless the caller or another linked device uses it. NOT_FOUND. */
COLUMBA_API struct columba_future *columba_device_unlink(struct columba_client *client,
                                                         const char *user, const char *device,
                                                         const struct columba_call *call);

/* Tells the other members' devices that `from` is writing; again every five seconds while it is so.
 * NOT_A_MEMBER, UNKNOWN_CONVERSATION. In channels nobody is told. */
COLUMBA_API struct columba_future *columba_typing(struct columba_client *client, const char *from,
                                                  const char *conversation,
                                                  const struct columba_call *call);
/* --- push: a device for whose user nobody listens is woken ------------------------------------ */

#define COLUMBA_PUSH_TOKEN_MAX_BYTES 1024

/* What the push service of the nodes' operator (push_command or push_url in columbad.yaml) knows
 * the device by: it is called with it, at least once, for every message that comes for the user
 * while no session of the user is open, and never with the message's body. In a channel that is
 * every message that mentions the user by name. It is UTF-8; bytes are written in hexadecimal or
 * base64. NULL or "": the device is not woken any more. INVALID, TOO_LARGE. */
COLUMBA_API struct columba_future *columba_device_set_push(struct columba_client *client,
                                                           const char *user, const char *device,
                                                           const char *token,
                                                           const struct columba_call *call);
/* The message that a device was woken for, by the ids that came with the push, without a session:
 * columba_future_history has a page with this one. UNKNOWN_CONVERSATION, UNKNOWN_MESSAGE. */
COLUMBA_API struct columba_future *columba_fetch_one(struct columba_client *client,
                                                     const struct columba_id *conversation,
                                                     const struct columba_id *message,
                                                     const struct columba_call *call);

#ifdef __cplusplus
}
#endif

#endif
