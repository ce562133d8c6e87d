/* The device store's threads, cleared chats and membership events. */
#ifndef COLUMBA_CLIENT_STORE_CHAT_CHAT_H
#define COLUMBA_CLIENT_STORE_CHAT_CHAT_H

#include "client/store/internal.h"

/* ---- thread.c, inside a transaction ---- */

/* For a message's column `reply_to`. The value points to `out_parent`. */
struct value thread_parent(const struct message_history_row *row, struct id *out_parent);
/* Fills that column after a migration. Resets the scratch memory. */
void threads_index(struct columba_store *store);
/* POST_COLUMNS of the replies up to `top`, newest first. The ids must outlive the statement. */
sqlite3_stmt *thread_select(struct columba_store *store, const struct id *conversation,
                            const struct id *parent, const struct id *top, uint64_t limit);
/* The same, of those behind `after`, oldest first. */
sqlite3_stmt *thread_select_newer(struct columba_store *store, const struct id *conversation,
                                  const struct id *parent, const struct id *after, uint64_t limit);
void thread_count(struct columba_store *store, const struct post *parent,
                  struct columba_message *message);
/* Whether the nodes may have replies that the file lacks. */
bool thread_may_lack(struct database *database, const struct id *conversation,
                     const struct id *parent);

/* ---- clear.c ---- */

enum clear_source {
    CLEAR_OWN,       /* this store's user, just now */
    CLEAR_SIGNED,    /* one of the user's devices */
    CLEAR_UNSIGNED,  /* only the nodes */
    CLEAR_UNCHECKED, /* the nodes; there may be a signature */
};

/* Inside a transaction: */
void clear_apply(struct columba_store *store, const struct id *conversation, const struct id *up_to,
                 enum clear_source source);
/* The newest message that the nodes are known to have; zero: none. */
struct id clear_newest(struct database *database, const struct id *conversation);
/* Whether a message has to stay out of the file. */
bool clear_covers(struct database *database, const struct id *conversation, const struct id *id,
                  bool is_decrypted);

/* Between transactions. False: the sender's conversation needs no request now, or the file fails.
 * The request is NULL without memory. */
bool clear_request(struct sender *sender, struct columba_future **out_request);
/* False: it has to be repeated. */
bool clear_finish(struct sender *sender, const struct columba_future *request);

/* ---- membership.c ---- */

/* After the page is in the file. */
void memberships_keep(struct columba_store *store, const struct columba_session_page *page);
void memberships_clear(struct columba_store *store);

#endif
