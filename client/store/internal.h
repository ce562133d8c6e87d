/*
 * What the parts of the store share.
 *
 *   store.c          open, close, status
 *   archive.c        history for other devices, with archive_file.c and archive_entry.c
 *   trim.c           what leaves the file by itself
 *   list.c           lists, with changes.c and window.c; fetches what they lack: loader.c
 *   queue.c          what the application says of messages to be sent, and of those that were
 *   follower.c       what comes for the user, into the file
 *   undecided.c      messages that came without a body, until they have one
 *   resend/          messages that could not be decrypted, and shared history
 *   inbox.c          the user's conversations, as the nodes list them
 *   sender.c         what is queued, out of it
 *   unsent.c         messages that are deleted or edited while they are being sent
 *   markers.c        what was read, to the cluster
 *   choices.c        what the user has chosen, to the cluster
 *   blocked.c        whom the user has blocked, to the cluster and from it
 *   titles.c         what conversations are called
 *   chat/            threads, cleared chats, encryption, the story and erased users
 *   retry.c          when something that failed is tried again
 *   typing.c         who is writing now
 *   direct.c         conversations of two users
 *   way.c            whether what leaves is encrypted
 *   conversation.c   conversations in the file
 *   change.c         what the user changes of messages that have left
 *   post.c           messages in the file
 *   span.c           which stretches of a conversation are here without holes
 *   receipts.c       how far the other members have got
 *   race.c           what changes while a page is in flight
 *   row.c            a message as bytes
 *   schema.c         tables; whose file it is
 *   reseal.c         a file under another secret
 *   database.c       SQLite
 *   replacement.c    a file that comes whole or not at all
 *   vault.c          what SQLite writes, sealed
 *   file_key.c       the key of a sealed file
 *
 * Each calls those below it. The parts that talk to nodes keep nothing in memory that matters: they
 * read from the file what there is to do, so the program may end at any moment.
 */
#ifndef COLUMBA_CLIENT_STORE_INTERNAL_H
#define COLUMBA_CLIENT_STORE_INTERNAL_H

#include "client/include/columba_store.h"
#include "client/runtime/held_files.h"
#include "client/runtime/library.h"
#include "client/database/database.h"
#include "client/database/scrub.h"
#include "client/store/race.h"
#include "proto/change.h"

/* A row, decoded, merged with another one and encoded again. */
#define STORE_ARENA_MAX_BYTES (2u * MIB)
/* Conversations whose messages are sent at once. */
#define SENDERS_MAX 16u

/* A session's, with room for what later versions add. */
#define CURSOR_MAX_BYTES 4096u

struct retry {
    struct alarm alarm;
    struct columba_store *store;
    struct list link; /* in store->retries */
    uint32_t failures;
    void (*again)(struct retry *retry);
};

struct follower {
    struct retry retry;
    struct columba_session *session; /* NULL: between two tries */
    struct columba_future *asking;   /* for a node, then for the next page */
    bool is_complete;
    bool is_unconfirmed;   /* the file has a cluster, which the client is not yet known to be of */
    uint64_t doubt_due_ms; /* monotonic: when untold channels are read anew; 0: all are told of */
    uint8_t cursor[CURSOR_MAX_BYTES]; /* as in the file */
    size_t cursor_bytes;
};

struct sender {
    struct retry retry;
    struct columba_store *store;
    struct columba_future *sending;
    bool is_busy;
    bool is_plain; /* `sending` is a message or a change that is not sealed for devices */
    struct id conversation;
    uint64_t number;     /* of the message */
    uint64_t reuploaded; /* the message whose file is being uploaded again; 0: none */
    uint32_t moves;      /* how often that one was given a new id because it was late */
    struct change {
        uint64_t number; /* 0: it is no change that is sent */
        uint64_t post;   /* the message's number */
        enum change_kind kind;
        struct id id; /* zero: none was made yet */
        struct slice value;
        uint64_t at_ms; /* when it was accepted */
        enum columba_message_state state;
        enum columba_error_code failure;
        struct slice failure_text;
    } change;
    struct forgotten {    /* queue/forgotten.h */
        uint64_t message; /* the numbers of what is being repeated; one is 0 */
        uint64_t change;
        bool has_recreated;
        bool has_replaced;
        uint64_t replaces; /* the message that still needs a placeholder; 0: none */
        uint32_t step;     /* that is in flight */
    } forgotten;
    uint32_t clear_work; /* of chat/clear.c, in flight */
    struct id clear_up_to;
    struct arena arena;
};

struct markers {
    struct retry retry;
    struct columba_future *sending;
    struct id conversation;
    struct id marker;
    bool is_behind; /* the nodes lack a marker */
};

struct choices {
    struct retry retry;
    struct columba_future *sending;
    struct id conversation;
    uint64_t choice; /* which one of the conversation's is on its way */
};

struct blocked {
    struct retry retry;
    struct columba_future *asking;
    bool has_chosen;         /* there may be something to be told since it was asked */
    struct columba_id after; /* of the page that is read */
    char name[COLUMBA_NAME_MAX_BYTES + 1]; /* of the choice that is on its way */
    bool is_blocked;
};

struct undecided {
    struct retry retry;
    struct columba_future *reading;
    struct columba_future *opening;
    uint64_t number; /* of the message that was asked for last */
    struct id conversation;
    struct message_history_row row; /* what is to be opened, in the memory of `reading` … */
    struct slice text;              /* … and opened, in that of `opening` */
    struct race race;
};

struct reconcile { /* chat/reconcile.h */
    struct retry retry;
    struct columba_future *asking;
    struct comparison *comparison; /* NULL: none is under way */
    bool is_done;                  /* the file need not be asked */
};

struct resender { /* resend/resender.h */
    struct retry retry;
    struct columba_future *asking;
    struct resend_round *round; /* NULL: none is under way */
    bool is_begun;
    bool has_mail; /* perhaps */
    bool is_idle;  /* until its alarm, or a wake */
};

struct titles {
    struct retry retry;
    struct columba_future *reading;
    struct id conversation;
    bool is_old; /* it has changed since it was asked for */
    /* Of that conversation, if its title or avatar is encrypted: */
    struct title_digests digests;
    uint64_t version;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    bool is_syncing; /* `reading` is the keys' */
    /* For all conversations that await a title: */
    struct alarm pause;
    uint32_t pauses;
    bool signals; /* this round of reads asks the members for what it lacks */
};

struct inbox {
    struct retry retry;
    struct columba_future *reading;
    enum inbox_scope { INBOX_NOTHING, INBOX_ONE, INBOX_NEWEST, INBOX_ALL } scope; /* of `reading` */
    struct id one;
    bool is_old;        /* it is to be read from the first page on */
    bool has_caught_up; /* the session has, since the last reading began */
    bool has_cursor;
    struct columba_inbox_cursor cursor;
    struct race race;
};

/* People who write at once, in all conversations; more are not shown. */
#define TYPING_MAX 16u

struct typing {
    struct alarm alarm;
    struct typist {
        struct id conversation;
        uint64_t until_ms; /* monotonic; 0: not any more */
        uint64_t spoke_ms; /* when their last message came; 0: none has */
        char name[COLUMBA_NAME_MAX_BYTES + 3];
    } typists[TYPING_MAX];
};

struct trim {
    struct alarm alarm;
    uint64_t bounded_ms; /* monotonic, of the last look at the bounds; 0: there is more to do */
    uint64_t rebuilt_ms; /* … and when the index for the search last lost its last gap */
    uint64_t hidden_ms;  /* by the nodes' clock: lists were told of lifetimes that end up to here */
    /* As the application says; 0: no bound. */
    uint32_t keep_messages;
    uint64_t keep_ms;
    uint64_t keep_bytes;
};

/* An application that never takes them must not grow. */
#define MEMBERSHIPS_MAX 64U

struct memberships {
    struct kept_membership *waiting[MEMBERSHIPS_MAX]; /* a ring */
    uint32_t first;
    uint32_t count;
    struct kept_membership *taken;
};

/* What a list shows and the file lacks. */
struct want {
    bool is_there;
    struct id conversation;
    struct id before; /* the hole's newer end; zero: the newest messages */
    uint32_t rows;    /* that the list lacks */
    const char *name; /* the conversation's, and the list's own; NULL: it is known */
    struct id thread; /* only the replies to this message; zero: all */
    struct id from;   /* in place of `before`: the hole's older end, from which it is filled */
    bool only_pinned;
};

/* Fetches it, a page at a time. */
struct loader {
    struct retry retry;
    struct columba_future *reading;
    struct want want;
    struct id fetched_from; /* replies or pins from here on were fetched; span_end: none */
    struct id pins[COLUMBA_PINS_MAX]; /* newest first */
    uint32_t pin_count;
    struct race race;
    /* After each page; may be NULL. True: the loader does not repeat one that has failed. */
    bool (*finished)(struct loader *loader, const struct columba_error_info *error);
};

struct columba_store {
    struct columba_client *client;
    struct columba_secure *secure; /* the application's; NULL: what is sent is not encrypted */
    struct database database;
    struct scrub scrub;
    struct held_file held;
    int lock;
    bool has_made_lock;
    bool is_read_only;
    bool is_secure; /* the file is of a device with keys, also where it is only read */
    bool is_searchable;
    bool leaves_plain;
    bool trusts_plain;
    struct text_policy text_policy;
    struct columba_secure *borrower; /* of a read-only store's proofs; `secure` is then NULL */
    char *path;
    char *user;
    char *device;
    bool adopts_name; /* that the file has, as the application gave none */
    struct id user_id;
    struct arena scratch; /* of what is being written */
    struct arena opening; /* of post_open */

    struct follower follower;
    struct uploader { /* queue/queued_file.h */
        struct retry retry;
        struct columba_future *upload;
        struct id file;
    } uploader;
    struct sender senders[SENDERS_MAX];
    struct id senders_turn;  /* the next conversation to get one is looked for from here on */
    struct waiting *waiting; /* queue/waiting.h */
    struct markers markers;
    struct choices choices;
    struct blocked blocked;
    struct undecided undecided;
    struct reconcile reconcile;
    struct resender resender;
    struct backfill { /* resend/backfill.h */
        struct retry retry;
        struct loader loader;
        struct id next; /* the conversation at which this pass goes on */
        bool is_woken;  /* another pass follows */
    } backfill;
    struct recipient { /* resend/sharing.h */
        struct retry retry;
        struct loader loader;
        struct columba_future *asking;
        struct delivery *delivery; /* NULL: none is under way */
        uint64_t turn;             /* the bundle that goes on, or else the next older one */
        bool is_begun;
        bool is_idle; /* no bundle is open */
    } recipient;
    struct list shares; /* the calls of columba_store_share_history in flight */
    struct titles titles;
    struct inbox inbox;
    struct typing typing;
    struct trim trim;
    struct memberships memberships;
    struct archive *archive;
    struct list retries;
    struct list lists;
    struct list races;

    uint64_t changes; /* counts what lists may show */
    struct alarm bell;
    columba_store_callback callback;
    void *callback_user;

    bool is_closed; /* by the application: it is freed with its last list */
    bool is_stopped;
    struct columba_error_info trouble; /* columba_store_status */
    char error[COLUMBA_ERROR_TEXT_BYTES];
};

/* ---- retry.c ---- */

void retry_init(struct retry *retry, struct columba_store *store,
                void (*again)(struct retry *retry));
/* After a while: from 0.2 s, doubled each time up to 30 s, with jitter. */
void retry_later(struct retry *retry);
/* A node has answered: everything else that waits is tried now. */
void retry_reached(struct retry *retry);
/* What lists show may have changed: the callback runs soon. */
void store_changed(struct columba_store *store);
/* For columba_store_status; `error` may be OK. */
void store_trouble(struct columba_store *store, const struct columba_error_info *error);
/* The file could not be written: says so. */
void store_file_trouble(struct columba_store *store);
/* It could: what the file had to say is over. */
void store_file_well(struct columba_store *store);

/* ---- follower.c, sender.c, markers.c, inbox.c ---- */

void follower_begin(struct columba_store *store);
void follower_end(struct columba_store *store);
/* Asked before a request, between transactions, so that nothing goes to or comes from another
 * cluster. True: it has to wait, and `retry` runs again later. */
bool follower_defers(struct retry *retry);
/* STORED, FAILED, or SENDING if the request is to be repeated. */
enum columba_message_state sender_state_after(const struct columba_error_info *error);
void senders_begin(struct columba_store *store);
void senders_end(struct columba_store *store);
/* Something was queued there. */
void senders_wake(struct columba_store *store, const struct id *conversation);
void markers_begin(struct columba_store *store);
void markers_end(struct columba_store *store);
/* A marker was moved. */
void markers_wake(struct columba_store *store);
/* Messages have come, and may be those that a marker was held back for. */
void markers_release(struct columba_store *store);
void choices_begin(struct columba_store *store);
void choices_end(struct columba_store *store);
/* Something was chosen; a draft has time. */
void choices_wake(struct columba_store *store, bool is_draft);
void inbox_begin(struct columba_store *store);
void inbox_end(struct columba_store *store);
/* The session has caught up. */
void inbox_catch_up(struct columba_store *store);
/* These three run inside a transaction. No reading begins while the session is catching up. */
void inbox_read_all(struct columba_store *store);
void inbox_read_one(struct columba_store *store, const struct id *conversation);
/* With the next inbox_catch_up. */
void inbox_read_later(struct columba_store *store, const struct id *conversation);

/* ---- undecided.c ---- */

void undecided_begin(struct columba_store *store);
void undecided_end(struct columba_store *store);
/* There may be some. */
void undecided_wake(struct columba_store *store);

/* ---- blocked.c ---- */

/* The second bit of a message's is_hidden. In the direct conversation they write nothing any more,
 * and what they wrote before stays. */
#define HIDDEN_AS_BLOCKED(sender, conversation)                                                    \
    " 2 * (EXISTS (SELECT 1 FROM blocked AS b WHERE b.name = " sender " AND b.is_blocked)"         \
    " AND NOT EXISTS (SELECT 1 FROM conversation AS d WHERE d.id = " conversation                  \
    " AND d.name GLOB 'direct:*')) "

void blocked_begin(struct columba_store *store);
void blocked_end(struct columba_store *store);
/* Something was chosen. */
void blocked_wake(struct columba_store *store);
/* Inside a transaction: */
void blocked_choose(struct database *database, const char *name, bool is_blocked);
bool blocked_has(struct database *database, const char *name);

/* ---- archive.c ---- */

/* NULL: no memory. */
struct archive *archive_create(struct columba_store *store);
void archive_destroy(struct archive *archive);
/* Its runs, while the file is open. */
void archive_begin(struct archive *archive);
void archive_end(struct archive *archive);
/* Inside a transaction: the session has missed events. */
void archive_note_gap(struct archive *archive);
/* For a store that has caught up: whether it has joined and loaded what it can. If not, it hurries.
 */
bool archive_settle(struct archive *archive);
/* The hooks of these names in struct text_policy. */
struct columba_future *archive_offer_accept(struct text_policy *policy);
struct columba_future *archive_offer(struct text_policy *policy, const char *device);

/* ---- titles.c ---- */

void titles_begin(struct columba_store *store);
void titles_end(struct columba_store *store);
/* There may be some to be asked for. */
void titles_wake(struct columba_store *store);
/* Inside a transaction: it may be another one now. */
void title_forget(struct columba_store *store, const struct id *conversation);
void titles_forget(struct columba_store *store);
/* Inside a transaction: the sender may have passed on a title that this device awaits. */
void title_note_message(struct columba_store *store, const struct id *conversation);

/* ---- trim.c ---- */

void trim_init(struct columba_store *store, const struct columba_store_new *open);
void trim_begin(struct columba_store *store);
void trim_end(struct columba_store *store);
/* Something has changed: there may be more than is to be kept. */
void trim_look(struct columba_store *store);

/* ---- list.c ---- */

/* Does a list show this conversation's messages? */
bool lists_show(const struct columba_store *store, const struct id *conversation);
/* A member of it has got or read something. */
void lists_heard(struct columba_store *store, const struct id *conversation);
/* Events were missed, so threads and pins are fetched again. */
void lists_doubt(struct columba_store *store);
/* One of its messages was pinned or unpinned. */
void lists_pins_changed(struct columba_store *store, const struct id *conversation);
/* Drops their requests; the next update of a list repeats them. */
void lists_stop(struct columba_store *store);

/* ---- span.c ---- */

/* Behind every message: a span up to here grows with what comes. */
extern const struct id span_end;
/* All messages from `low` to `high`, both included, are here. */
void span_add(struct database *database, const struct id *conversation, const struct id *low,
              const struct id *high);
/* Nothing up to `last` is here any more. */
void span_cut(struct database *database, const struct id *conversation, const struct id *last);
/* Nothing is known any more of this conversation (NULL: of any). */
void spans_forget(struct database *database, const struct id *conversation);
/* The same, of channels that stand in the inbox without a count. */
void spans_forget_untold(struct database *database, const struct id *conversation);
/* The lowest id from which on everything up to `id` is here; `id` itself if nothing is known. */
struct id span_begin(struct database *database, const struct id *conversation, const struct id *id);
/* The highest id up to which everything from `id` on is here. False: nothing is known of `id`. */
bool span_reach(struct database *database, const struct id *conversation, const struct id *id,
                struct id *out_high);

/* ---- post.c ---- */

/* Stands for an id until a message leaves: behind every real one, in the order of the numbers. */
struct id post_waiting_id(uint64_t number);
bool post_is_waiting(const struct id *id);

struct post {
    uint64_t number;
    struct id conversation;
    struct id id;
    enum columba_message_state state;
    uint64_t version; /* counts its changes */
    struct slice row; /* row.h */
    enum columba_error_code failure;
    struct slice failure_text;
    uint64_t gone_ms;  /* when its time is over; 0: never */
    bool is_countable; /* it can be unread */
    bool is_sealed;    /* encrypted for devices, and opened or written here */
};

/* The columns that post_read takes, from the first on. */
#define POST_COLUMNS                                                                               \
    " message.number, message.conversation, message.id, CASE WHEN message.state != 3 THEN"         \
    " message.state WHEN message.is_owed THEN 3"                                                   \
    " ELSE coalesce((SELECT CASE WHEN message.id <= k.seen THEN 5"                                 \
    " WHEN message.id <= k.delivered THEN 4 ELSE 3 END FROM conversation AS k"                     \
    " WHERE k.id = message.conversation), 3) END, message.version, message.row, message.failure,"  \
    " message.failure_text, message.gone_ms, message.countable, message.is_sealed "
#define POST_COLUMN_COUNT 11
/* Of a damaged file: FAILED, so that nothing is sent for it. */
enum columba_message_state column_state(sqlite3_stmt *statement, int column);
/* Views that live until the statement's next step. */
struct post post_read(sqlite3_stmt *statement);
/* The statement's one row, copied into the arena. False: there is none, or it has failed. */
bool post_take(struct database *database, sqlite3_stmt *statement, struct arena *arena,
               struct post *out_post);
/* False: it does not parse; or there is no memory, and then the transaction fails. */
bool post_row(struct columba_store *store, const struct post *post, struct arena *arena,
              struct message_history_row *out_row);
/* Its time is over. */
bool post_is_over(const struct columba_store *store, const struct post *post);
/* Gives the index the messages that it lacks: after a migration, or for want of a key. */
void posts_index(struct columba_store *store);
/* By number, into the scratch memory. */
bool post_of_number(struct columba_store *store, uint64_t number, struct post *out_post);
/* The same, by id. */
bool post_find(struct columba_store *store, const struct id *conversation, const struct id *id,
               struct post *out_post);
/* Of a message that was decrypted; empty: there is none. It leaves the scratch memory alone. */
struct slice post_proof(struct columba_store *store, const struct id *conversation,
                        const struct id *id, struct arena *arena);
/* Opens a row into the future's memory, as the nodes gave it. False: there was not enough. */
bool post_open(struct columba_store *store, struct columba_future *page, const struct post *post,
               struct columba_stored_message *out);

/* The same, as the user has changed it. */
bool post_show(struct columba_store *store, struct columba_future *page, const struct post *post,
               struct columba_stored_message *out);

/* Inside a transaction: */

/* Puts a message into the file, or what is new of it. False: nothing was. */
bool post_put(struct columba_store *store, const struct id *conversation,
              const struct message_history_row *row, enum row_origin origin);
/* What was said in a conversation, as far as this file has seen it. It only ever grows. */
enum secrecy { SECRECY_NOTHING_SAID, SECRECY_PLAIN, SECRECY_ENCRYPTED };
/* What a message shows of its conversation. */
enum secrecy secrecy_of(const struct message_history_row *row, bool is_sealed);
/* One that waits to be sent; its number. */
uint64_t post_queue(struct columba_store *store, const struct id *conversation,
                    struct slice content);
/* Another content, and where it leaves the id that it keeps. */
void post_rewrite(struct columba_store *store, const struct post *post, const struct id *id,
                  struct slice content);
/* Inside a transaction: queues a message again, without its id. */
void queue_renew(struct columba_store *store, const struct post *post);
/* Queues a message that no node has again, with another text, under this id. */
void queue_rewrite(struct columba_store *store, const struct post *post, const struct id *id,
                   struct slice body);
void post_remove(struct columba_store *store, const struct post *post);
/* The same, and it is not unread any more. */
void post_leave(struct columba_store *store, const struct post *post);
/* The archive, if there is one, has to get it anew, or to lose it. */
void post_unsave(struct database *database, const struct id *conversation, const struct id *id,
                 bool is_hidden);
/* As post_hide, by number. */
void post_forget(struct columba_store *store, uint64_t number);
/* It has left sealed with this retention; 0: with none. */
void post_retain(struct columba_store *store, uint64_t number, uint32_t retention_s);
/* Not even its sender is left of it. */
void post_erase(struct columba_store *store, const struct post *post);
/* Fills the columns `file` and `form` after a migration. */
void posts_classify(struct columba_store *store);
/* Nothing is left of it but who sent it. */
void post_delete(struct columba_store *store, uint64_t number);
/* The user has deleted it for themselves. Unless a device of the user's has signed that, what is
 * encrypted stays, here and in the archive. False: it was not in the file. */
bool post_hide(struct columba_store *store, const struct id *conversation, const struct id *id,
               bool is_signed);
/* `failure`: NULL, or why. What a quorum has stays so. */
void post_state(struct columba_store *store, uint64_t number, enum columba_message_state state,
                const struct columba_error_info *failure);

/* ---- change.c, inside a transaction ---- */

void change_queue(struct columba_store *store, const struct post *post, enum change_kind kind,
                  struct slice value);
/* The edits of a message that gets another text, however far they have come. */
void changes_forget_edits(struct database *database, uint64_t post);
/* It deletes or hides. */
bool change_removes(enum change_kind kind);
/* What the user has done to be rid of a message, whether the nodes know it yet or not. */
struct removal {
    bool is_wanted;  /* it was deleted or hidden */
    bool is_refused; /* … and that has failed */
    bool deletes;    /* for everyone, and that has not failed */
};
struct removal changes_removal(struct database *database, uint64_t post);
/* The nodes have hidden the message. True: it has to stay until its deletion is stored. */
bool changes_defer_hiding(struct database *database, const struct post *post);
/* Its deletion was stored or cancelled: a message that stayed only for that goes. */
void changes_resume_hiding(struct columba_store *store, uint64_t post);
/* The next one that leaves, if no message of the conversation goes before it. */
bool change_next(struct columba_store *store, const struct id *conversation, struct arena *arena,
                 struct change *out_change);
/* With its id. */
void change_leaves(struct database *database, const struct change *change);
void change_answered(struct columba_store *store, const struct change *change,
                     enum columba_message_state state, const struct columba_error_info *failure);
/* This one has come back, perhaps before the answer that a quorum has it. */
void change_told(struct database *database, const struct id *change);
/* The message has come as it is now: what a quorum had of its changes is in it. */
void changes_told(struct database *database, uint64_t post);
/* Those that have not left, or failed. False: there were none. */
bool changes_cancel(struct database *database, uint64_t post);
bool changes_retry(struct database *database, uint64_t post);
/* As search_index_find, for the texts that the user has edited. */
void changes_find(struct database *database, const char *query, sqlite3_str *numbers);
/* False: no memory. */
bool changes_show(struct columba_store *store, struct columba_future *page,
                  struct columba_stored_message *out);

/* ---- unsent.c, inside a transaction ---- */

/* Removes or edits a message that is SENDING, if it is known never to have left. */
void unsent_apply(struct columba_store *store, const struct id *conversation, struct arena *arena);
/* What to send for the message: `sent`, or an empty content if the user has deleted it. */
struct slice unsent_content(struct columba_store *store, const struct post *post, struct slice sent,
                            struct arena *arena);

/* ---- way.c, inside a transaction ---- */

enum way { WAY_NONE, WAY_PLAIN, WAY_SEALED };

/* Of the message now, or of a change of it, by kind and value. */
enum way way_of(struct columba_store *store, const struct post *post, const struct change *change);
/* Why there is none, with NOT_ALLOWED. */
const char *way_refusal(const struct change *change);

/* ---- conversation.c ---- */

void conversation_know(struct database *database, const struct id *conversation, const char *name);
/* The same, as the nodes say: until then only what the user has written there makes it one. */
void conversation_tell(struct database *database, const struct id *conversation, const char *name);
/* Whether the nodes' list has named it with a message. */
bool conversation_is_listed(struct database *database, const struct id *conversation);
/* Whether a newer message than this one is known. */
bool conversation_is_past(struct database *database, const struct id *conversation,
                          const struct id *message);
/* Whether the message lies in the stretch of unread ones that the nodes have counted. */
bool conversation_is_counted_at(struct database *database, const struct id *conversation,
                                const struct id *message);

/* Once it is ENCRYPTED, what is on its way there in the clear is not repeated. */
void conversation_heard(struct columba_store *store, const struct id *conversation,
                        enum secrecy secrecy);
/* Whether what is written there now is encrypted for devices. */
bool conversation_encrypts(struct columba_store *store, const struct id *conversation);
/* See columba_store_allow_plain. */
void conversation_allow_plain(struct columba_store *store, const struct id *conversation,
                              bool is_allowed);
/* The place in the list follows the newest message. */
void conversation_touch(struct database *database, const struct id *conversation);
/* Moves the read marker, if that is forward. */
void conversation_mark(struct database *database, const struct id *conversation,
                       const struct id *up_to);
/* Of the choice, what is set. */
void conversation_choose(struct database *database, const struct id *conversation,
                         const struct columba_inbox_choice *choice);
/* The user has left it, or come back, at this membership version. The higher version wins, so 0,
 * which stands for an unknown one, changes only what has no version either. */
void conversation_leave(struct database *database, const struct id *conversation, bool has_left,
                        uint64_t version);
/* Forgets that version, if it is below `limit`. */
void conversation_expire_left_version(struct database *database, const struct id *conversation,
                                      uint64_t limit);
/* One of the unread messages that the nodes counted has gone. True: the count fell. */
bool conversation_uncount(struct database *database, const struct id *conversation,
                          const struct id *message);
/* Counts what is unread up to `last`, whose messages will not be here to be counted. */
void conversation_count_to(struct database *database, const struct id *conversation,
                           const struct id *last);
/* Of the conversation `c`: the last choice, or this device's own that is still on its way. */
#define ALLOWS_SHARING                                                                             \
    " (ifnull((SELECT max(value) FROM choice WHERE conversation = c.id), 0) % 2 OR EXISTS"         \
    " (SELECT 1 FROM message AS a WHERE a.number = c.allowing AND a.state != 6))"
/* The columns behind POST_COLUMNS, of the newest message, that conversation_open takes. */
#define CONVERSATION_SELECT                                                                        \
    "SELECT" POST_COLUMNS ", c.number, c.id, c.name, c.version, c.marker, c.is_at_least,"          \
    " c.is_channel, c.draft, max(0, c.unread - (SELECT count(*) FROM message AS m WHERE"           \
    " m.conversation = c.id AND m.id > c.marker AND m.id <= c.last AND m.countable = 1"            \
    " AND m.is_hidden > 1)) + (SELECT count(*) FROM message AS m WHERE"                            \
    " m.conversation = c.id AND m.id > max(c.marker, c.last) AND m.countable = 1"                  \
    " AND m.is_hidden = 0), c.activity, c.muted_until, c.is_archived, c.is_pinned,"                \
    " c.is_marked_unread, c.title, c.other, c.has_left, c.is_request, c.secrecy,"                  \
    " c.added_by, c.role, c.avatar, c.fields, c.members_version," ALLOWS_SHARING                   \
    " FROM conversation AS c LEFT JOIN message ON message.number = (SELECT number FROM message"    \
    " AS m WHERE m.conversation = c.id AND m.is_hidden = 0 ORDER BY m.id DESC LIMIT 1)"
/* False: no memory. */
bool conversation_open(struct columba_store *store, struct columba_future *page,
                       sqlite3_stmt *statement, struct columba_stored_conversation *out);

/* ---- direct.c ---- */

/* Inside a transaction: the other user, where the name may not tell. */
void direct_know(struct database *database, const struct id *conversation, const char *other);
/* … if this is a direct conversation: somebody else has written there. */
void direct_heard(struct columba_store *store, const struct id *conversation, const char *name,
                  const char *from);
/* Of a conversation's columns `name` and `other`: the other user. Empty: it is no direct one, or
 * nobody knows. */
struct slice direct_other(const struct columba_store *store, struct slice name, struct slice known);

struct direct {
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    char other[COLUMBA_NAME_MAX_BYTES + 1];
};

/* It is one of which the nodes have not told: it has to be made before something is sent there. */
bool direct_is_new(struct columba_store *store, const struct id *conversation,
                   struct direct *out_direct);
struct columba_future *direct_make(struct columba_store *store, const struct direct *direct);
/* Inside a transaction, after NOT_A_MEMBER. If it is a direct conversation, then it was erased, and
 * queued and later messages to that user go to its successor. False: it has none. */
bool direct_erased(struct columba_store *store, const struct id *conversation);

/* ---- typing.c ---- */

void typing_begin(struct columba_store *store);
void typing_heard(struct columba_store *store, const struct id *conversation, const char *name,
                  bool is_writing);
/* "ann, bob"; "" for nobody; NULL: no memory. */
const char *typing_names(struct columba_store *store, struct columba_future *page,
                         const struct id *conversation);

/* ---- loader.c ---- */

void loader_init(struct loader *loader, struct columba_store *store);
/* Begins if nothing is under way. */
void loader_wants(struct loader *loader, const struct want *want);
/* The replies or pins that it has fetched, or is fetching, may be outdated. */
void loader_restart(struct loader *loader);
void loader_end(struct loader *loader);

/* ---- receipts.c ---- */

struct receipts {
    struct retry retry;
    struct columba_future *reading;
    struct id conversation;
    const char *name; /* the conversation's; the list's */
    bool has_heard;   /* a member has got or read something since it was asked for */
};

void receipts_init(struct receipts *receipts, struct columba_store *store);
/* Asks now and then, while something of the user's is unread. */
void receipts_want(struct receipts *receipts);
/* A member says that it has got or read something. */
void receipts_heard(struct receipts *receipts);
void receipts_end(struct receipts *receipts);

/* Whether work that failed like this stays queued: an identity that is refused can be renewed,
 * and a suspension lifted. */
static inline bool failure_passes(const struct columba_error_info *error)
{
    return error->retryable || error->code == COLUMBA_ERROR_UNTRUSTED ||
           error->code == COLUMBA_ERROR_SUSPENDED;
}

/* ---- reply.c: inside a transaction; all reset the scratch memory ---- */

/* Makes the newly queued message `number` a reply. An unknown parent fails the transaction. */
void reply_link(struct columba_store *store, const struct id *conversation, uint64_t number,
                uint64_t parent_number);
/* The parent has just got its id. */
void replies_update(struct columba_store *store, const struct post *parent);
/* The parent has a new id, and queued replies may name the old one. */
void replies_redirect(struct columba_store *store, const struct post *parent, const struct id *old);

#endif
