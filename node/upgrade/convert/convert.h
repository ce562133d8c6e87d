/*
 * Conversion of a cluster of data format 1. Ids, tokens and seals all changed after that format, so
 * the data goes through the client library into a new cluster:
 *
 *   old_nodes_read    every replica's rows, merged into the scratch database
 *   survey            new names, keys for sealed bodies, what would be lost; writes nothing yet
 *   load              conversations, members, messages and inboxes into the new cluster
 *   unread_check      unread counts are read back and compared
 *
 * The scratch database does not outlive the process and every write to the cluster is idempotent.
 * So a run may end at any point, and any failure simply ends the process (convert_fail).
 */
#ifndef COLUMBA_CONVERT_CONVERT_H
#define COLUMBA_CONVERT_CONVERT_H

#include <stdio.h>

#include "client/core/seal.h"
#include "client/include/columba.h"
#include "node/upgrade/convert/scratch.h"

#define CONVERT_KEYS_MAX 16u
/* Calls in flight: enough to keep the nodes busy while each waits for its disk. */
#define CONVERT_CALLS_MAX 32u

/* The seeds with which format 1 hashed names into ids. */
enum name_kind { NAME_USER = 1, NAME_CONVERSATION = 2 };

/* Messages are written by a client with the key that sealed them; the first has none. */
struct writer_client {
    struct columba_client *client;
    struct seal_key key;
};

struct convert {
    sqlite3 *scratch;
    struct writer_client writers[1 + CONVERT_KEYS_MAX];
    size_t writer_count;
    bool accepts_loss;

    /* Oldest first, as a ring. */
    struct pending_call {
        struct columba_future *future;
        char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    } calls[CONVERT_CALLS_MAX];
    size_t call_first;
    size_t call_count;
};

/* report.c */
__attribute__((format(printf, 1, 2))) void convert_say(const char *format, ...);
/* Says why, and exits with 2. */
__attribute__((format(printf, 1, 2))) _Noreturn void convert_fail(const char *format, ...);
/* Data would be lost: a failure, or with --accept-data-loss a warning. */
__attribute__((format(printf, 2, 3))) void convert_loss(const struct convert *convert,
                                                        const char *format, ...);

/* old_nodes.c */
void old_nodes_read(struct convert *convert, const char *const *directories, size_t count);

/* names.c */
/* Returns the old id. */
struct id name_add(struct convert *convert, enum name_kind kind, struct slice name);
/* Gives every name that was added its name in the new cluster. */
void names_choose(struct convert *convert);

/* message.c */
struct old_message {
    struct content content; /* its body opened; valid as long as the row and this struct */
    size_t writer;
    uint8_t opened[BODY_MAX_BYTES];
};
/* NULL, or why the message cannot be read. */
const char *message_open(const struct convert *convert, const struct id *conversation,
                         const struct id *id, struct slice content, struct old_message *out);
/* The same time and order, bound to the sender's new id. */
struct columba_id message_id_new(const struct id *old, const char *sender);

/* survey.c */
void survey(struct convert *convert);
void id_map_write(struct convert *convert, FILE *out);

/* calls.c: each takes the future over, and a call that fails ends the process. */
void calls_add(struct convert *convert, struct columba_future *future, const char *conversation);
void calls_finish(struct convert *convert);
/* Returns the future, done and OK, to the caller. */
struct columba_future *call_wait(struct columba_future *future, const char *conversation);

/* load.c */
void load(struct convert *convert);

/* unread.c */
void unread_check(struct convert *convert);

#endif
