/* What the files of columba_app.h share. */
#ifndef COLUMBA_CLIENT_APP_APP_H
#define COLUMBA_CLIENT_APP_APP_H

#include <limits.h>

#include "client/include/columba_app.h"
#include "client/runtime/library.h"

/* A device's files in its folder. The Python package uses the same names. */
#define APP_STORE_NAME "store"
#define APP_KEYS_NAME "store.keys"

/* What columba_app_next has told, and what its last news refers to. */
struct news_desk {
    struct columba_news news;
    struct columba_list *incoming;
    uint64_t unacknowledged;     /* a message's number; 0: none */
    enum columba_news_kind mode; /* SYNCED, OFFLINE, NEEDS_LINK or STOPPED; 0: at work */
    uint64_t changes;            /* the store's count */
    uint32_t failed_count;
    uint64_t failed_number; /* failures were told up to this message */
    bool needs_token;
    bool has_started; /* see start_is_over */
    struct alarm patience;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char text[COLUMBA_NAME_MAX_BYTES + COLUMBA_ERROR_TEXT_BYTES];
};

struct columba_app {
    struct columba_app_parts parts;
    bool owns_client;
    bool is_leaving; /* a sign-out is in flight, or has succeeded */
    bool is_signed_out;
    char *folder;
    struct news_desk desk;
    struct list sequences; /* devices.c: the calls in flight */
};

/* The arguments for a folder's two files. `keys.path` and `store.path` point into the struct. */
struct app_files {
    struct columba_secure_new keys;
    struct columba_store_new store;
    char keys_path[PATH_MAX];
    char store_path[PATH_MAX];
};

/* app.c. False: the folder's name is too long. */
bool app_files_describe(const struct columba_app_new *open, struct app_files *out_files,
                        struct columba_error_info *out_error);

/* news.c */
void news_begin(struct columba_app *app);
/* news.c, before the store closes. */
void news_end(struct columba_app *app);

#endif
