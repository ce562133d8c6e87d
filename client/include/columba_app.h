/*
 * One device of one user, as an application needs it: it logs in, encrypts end to end, keeps its
 * messages in a folder, and queues while it is offline.
 *
 *     struct columba_app *app = columba_app_open(
 *         &(struct columba_app_new){.gateway = url, .jwt = jwt, .folder = "data",
 *                                   .passphrase = secret}, &error);
 *     columba_app_send_to(app, "bob", "Hello");
 *     for (const struct columba_news *news; (news = columba_app_next(app, -1));) {
 *         if (news->kind == COLUMBA_NEWS_MESSAGE) printf("%s: %s\n", news->from, news->text);
 *     }
 *     columba_app_close(app);
 *
 * docs/reference/library/app.md has the contracts.
 */
#ifndef COLUMBA_APP_H
#define COLUMBA_APP_H

#include "columba_gateway.h"
#include "columba_secure.h"
#include "columba_store.h"

#ifdef __cplusplus
extern "C" {
#endif

struct columba_app;

/* A new folder may do without a store key and a passphrase. Whoever can read it then has all. */
#define COLUMBA_APP_PLAIN_FILES 1
/* As columba_secure_new.allows_moderation. */
#define COLUMBA_APP_ALLOWS_MODERATION 2
/* As COLUMBA_STORE_TRUSTS_PLAIN. */
#define COLUMBA_APP_TRUSTS_PLAIN 4

struct columba_app_new {
    size_t size;        /* 0, or sizeof */
    const char *folder; /* it is created if its parent exists */
    const char *gateway;
    const char *jwt;
    /* In place of those two. With none of the three, the environment names the cluster. */
    struct columba_client *client;
    const char *user;   /* NULL: the one in the JWT */
    const char *device; /* NULL: the name in the JWT, or else the folder's own */
    /* What encrypts the folder's files, as in columba_store_new. A new one needs one of them. */
    const uint8_t *store_key;
    const char *passphrase;
    uint64_t flags; /* COLUMBA_APP_… */
};

/* Works offline. NULL on failure, with the reason in out_error (which may be NULL). */
COLUMBA_API struct columba_app *columba_app_open(const struct columba_app_new *open,
                                                 struct columba_error_info *out_error);
/* Queued messages leave after the next opening. Takes NULL. */
COLUMBA_API void columba_app_close(struct columba_app *app);

/* For the functions of the other headers. They belong to the app. */
struct columba_app_parts {
    struct columba_client *client;
    struct columba_secure *keys;
    struct columba_store *store;
    const char *user;
    const char *device;
};

/* NULL for NULL. */
COLUMBA_API const struct columba_app_parts *columba_app_parts_get(const struct columba_app *app);

/* --- messages --------------------------------------------------------------------------------- */

/* These queue a text, as columba_store_send does. columba_store_error explains a failure. */
COLUMBA_API enum columba_error_code columba_app_send(struct columba_app *app,
                                                     const char *conversation, const char *text);
COLUMBA_API enum columba_error_code columba_app_send_to(struct columba_app *app, const char *user,
                                                        const char *text);

enum columba_news_kind {
    COLUMBA_NEWS_MESSAGE = 1, /* another user's, decrypted */
    COLUMBA_NEWS_SEND_FAILED, /* `text` says why */
    COLUMBA_NEWS_MEMBERS,     /* or the conversation's details, changed by `from` */
    COLUMBA_NEWS_NOTICE,      /* for the user to read, about the devices of `from` */
    COLUMBA_NEWS_CHANGED,     /* lists may show something else */
    COLUMBA_NEWS_SYNCED,      /* all has come, and all has left that can */
    COLUMBA_NEWS_OFFLINE,     /* `text` says why; it keeps trying */
    COLUMBA_NEWS_NEEDS_TOKEN, /* call columba_client_set_jwt */
    COLUMBA_NEWS_NEEDS_LINK,  /* `text` is the code for columba_app_approve on another device */
    COLUMBA_NEWS_STOPPED,     /* `text` says why; no news follows */
};

/* What a kind does not have is "", 0 or NULL. */
struct columba_news {
    enum columba_news_kind kind;
    const char *conversation;
    const char *from;
    const char *text;
    uint64_t number;                             /* of the message in the store */
    const struct columba_message *message;       /* of MESSAGE */
    const struct columba_membership *membership; /* of MEMBERS */
};

/* Does the device's work for up to timeout_ms (-1: no limit), until there is news, which lives
 * until the next call. That call, or closing, acknowledges a message: after a crash it comes again.
 * NULL: no news. */
COLUMBA_API const struct columba_news *columba_app_next(struct columba_app *app, int timeout_ms);

/* --- the user's devices ----------------------------------------------------------------------- */

/* Links the device that shows this code, and gives it the user's history. */
COLUMBA_API struct columba_future *columba_app_approve(struct columba_app *app, const char *code);
/* Saves the history under a new recovery key, which columba_archive_key then returns once. */
COLUMBA_API struct columba_future *columba_app_back_up(struct columba_app *app);
/* Loads the history. A device that is not linked then becomes the user's only one. */
COLUMBA_API struct columba_future *columba_app_recover(struct columba_app *app,
                                                       const char *recovery_key);
/* Ends the keys and the session of one of the user's devices, whether or not it was linked. */
COLUMBA_API struct columba_future *columba_app_remove(struct columba_app *app, const char *device);
/* Saves to the archive and removes this device. columba_app_close then erases its files. */
COLUMBA_API struct columba_future *columba_app_sign_out(struct columba_app *app);

#ifdef __cplusplus
}
#endif

#endif
