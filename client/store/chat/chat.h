/* The device store's threads, cleared chats, encryption, story and membership events. */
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

/* ---- encryption.c ---- */

void encryption_begin(struct columba_store *store);
void encryption_end(struct columba_store *store);
/* Between transactions: the conversation's queue waits until its setting has been read. */
bool encryption_is_awaited(struct columba_store *store, const struct id *conversation);

/* The column `evidence`: the most that a stored message has shown. */
enum evidence { EVIDENCE_NONE, EVIDENCE_CIPHERTEXT, EVIDENCE_DECRYPTED };

/* Inside a transaction: */
/* The setting, without a `plain` that contradicts what this device has seen. */
enum columba_encryption encryption_to_show(struct columba_store *store,
                                           const struct id *conversation);
bool encryption_is_required(struct columba_store *store, const struct id *conversation);
bool encryption_is_rejected(struct columba_store *store, const struct id *conversation);
void encryption_note_evidence(struct database *database, const struct id *conversation,
                              enum evidence evidence);
void encryption_note_setting(struct columba_store *store, const struct id *conversation,
                             uint32_t setting);
/* An encrypted send has failed, and may have founded a group. */
void encryption_note_rejection(struct columba_store *store, const struct id *conversation);

/* ---- story.c, inside a transaction ---- */

/* In lists, events are numbered from here on. JavaScript counts exactly up to twice as much. */
#define STORY_NUMBERS (UINT64_C(1) << 52)
#define STORY_NUMBERS_SQL "(1 << 52)"

void story_keep(struct columba_store *store, const struct columba_session_event *event);
/* The title at that membership version. True: a renaming has got it. */
bool story_note_title(struct columba_store *store, const struct id *conversation, uint64_t version,
                      struct slice title);
/* Of an event, or of the message that stands for the earlier ones. False: no memory. */
bool story_show(struct columba_store *store, struct columba_future *page, const struct post *post,
                struct columba_stored_message *out);
bool story_find(struct database *database, uint64_t number, struct post *out_post);

/* ---- erased.c, inside a transaction ---- */

void erased_apply(struct columba_store *store, const struct id *conversation, const struct id *user,
                  uint64_t version);

/* ---- membership.c ---- */

/* After the page is in the file. */
void memberships_keep(struct columba_store *store, const struct columba_session_page *page);
void memberships_clear(struct columba_store *store);

#endif
