/*
 * libcolumba_store: a device's conversations, and what it has still to send, in a file.
 *
 * A program that shows a conversation and writes there, with end-to-end encryption:
 *
 *     struct columba_error_info error;
 *     struct columba_secure *keys = columba_secure_open(
 *         client, &(struct columba_secure_new){.path = "alice.keys", .user = "alice",
 *                                              .passphrase = secret}, &error);
 *     struct columba_store *store = keys == NULL ? NULL : columba_store_open(
 *         client, &(struct columba_store_new){.path = "alice.columba", .user = "alice",
 *                                             .passphrase = secret, .secure = keys}, &error);
 *     struct columba_list *garden = columba_store_messages(store, "garden", 50);
 *     columba_store_send(store, &(struct columba_message_send){.to = "garden", .body = "hello",
 *                                                              .body_bytes = 5}, NULL);
 *     for (;;) {
 *         const struct columba_list_change *changes;
 *         size_t count = columba_list_update(garden, &changes);
 *         … carry the changes out on the screen, one after the other …
 *         columba_dispatch(client, -1);
 *     }
 *
 * The store is one SQLite file, which columba_store_open makes where there is none. From then on it
 * works inside columba_dispatch, without a call: it listens as a device of its user (a
 * columba_session of its own: make no other with this device's name), keeps what comes, fetches
 * what a list shows and the file lacks, and sends what is queued. All calls here but
 * columba_dispatch answer from the file, at once, with or without a node in reach.
 *
 * What comes is stored together with how far the device has got, in one transaction, before the
 * nodes are told that it was received: whenever the program ends, nothing is lost and nothing is
 * there twice.
 *
 * What is sent is in the file when columba_store_send has returned, and goes out when a node can be
 * reached, also after the program or the machine was started anew: once, and in each conversation
 * one after the other, in the order of the calls. Its id, and with it its time, is made when it
 * leaves for the first time, by the nodes' clock; it is sealed then, and repeated as the same
 * bytes.
 *
 * Lists. What a screen shows is a list: of conversations, of a conversation's messages, of what was
 * found. A list stands still until columba_list_update brings it up to date and says what is
 * different, as insertions, removals, moves and updates with positions.
 *
 * Threads. A store and its lists belong to the thread of their client. They, the keys and the
 * client may be released in any order: each is freed with the last one that uses it.
 *
 * Processes. One process at a time has a store open; others may read along (is_read_only). After
 * fork() the store belongs to the parent: calls in the child are refused, columba_store_close frees
 * memory there and leaves the file alone.
 *
 * Cost. Each call that writes, and each page of news, waits for the disk once (one fdatasync: what
 * was accepted or confirmed outlives a power failure).
 *
 * What goes. A message whose lifetime is over leaves the file at that time, or as soon as the store
 * is opened again; also one that has failed. One that is SENDING then is no longer shown, and
 * leaves when the nodes have answered.
 *
 * Texts that were deleted are overwritten, and so are their words in the search index. An edit
 * takes a text out of the index, but the message keeps the one that it was sent with beside the
 * newest, until it is deleted or its lifetime is over: who wants a text gone deletes it.
 *
 * Secrets. The file can be read by its owner only (mode 0600). With a store key or a passphrase all
 * of it is encrypted and authenticated, its index and its log too. Without, bodies that came sealed
 * with an application key are kept sealed; the index for columba_store_search holds their words in
 * the clear, unless the store is opened with is_unsearchable.
 *
 * Conversations that are encrypted from device to device (columba_secure.h) are shown, searched and
 * written to like all others once the store is opened with the device's keys:
 *
 *     const struct columba_store_new open = {
 *         .path = "alice.columba", .user = "alice", .passphrase = secret, .secure = secure};
 *     struct columba_store *store = columba_store_open(client, &open, &error);
 *
 * A text leaves the keys' file only after it is here, and the keys that opened it are used up with
 * its first copy: whenever the program ends, none is lost and none is there twice. It is kept
 * opened here, as no key opens it a second time. What is queued is sealed when it leaves, for those
 * who can read the conversation then. What was sent before this device was let in has a problem in
 * place of a text (WRONG_KEY), until an archive brings it (columba_archive_join).
 *
 * Once a conversation is_encrypted no text leaves for it in the clear. What has never left is
 * sealed. A message that was on its way in the clear fails (NOT_ALLOWED): it turns to STORED if the
 * nodes have it, and columba_store_retry sends it encrypted, as a new message: should the first
 * turn up after all, there are two. columba_store_delete deletes it at the nodes too, _cancel only
 * here. Edits of plain messages and reactions to them fail for good.
 */
#ifndef COLUMBA_STORE_H
#define COLUMBA_STORE_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Rows of one list. */
#define COLUMBA_LIST_MAX_ROWS 10000
/* Messages and changes that wait to be sent, of all conversations. */
#define COLUMBA_QUEUE_MAX 10000

struct columba_store;
struct columba_list;
struct columba_secure; /* columba_secure.h */

/* --- store: a device's file, open and close --------------------------------------------------- */

/* With `secure`: writes without encryption where the nodes report the setting PLAIN, unless this
 * device knows the conversation as encrypted. Lying nodes can then read a new conversation. */
#define COLUMBA_STORE_TRUSTS_PLAIN 1
/* A new file may do without `secure`. The nodes can then read what the store sends. */
#define COLUMBA_STORE_WITHOUT_KEYS 2
/* A new file may do without a store key and a passphrase. Not needed with an unencrypted `secure`.
 */
#define COLUMBA_STORE_PLAIN_FILE 4

struct columba_store_new {
    size_t size;      /* 0, or sizeof */
    const char *path; /* of the file; its folder must be there */
    const char *user; /* whose conversations */
    /* NULL: the name of `secure`, of the client's JWT, or else the file's; a new file gets a random
     * one. */
    const char *device;
    /* Read along while another process has it open: nothing is fetched, sent or changed
     * (INVALID). The file must be there (NOT_FOUND); `device` may be NULL. `secure` only gets the
     * keys of the stored messages, for their edits and reactions. */
    bool is_read_only;
    /* Keep no words for columba_store_search. A file keeps to what it was made with. */
    bool is_unsearchable;
    /* What is kept at most; 0: no bound. The oldest messages go first. The newest one of each
     * conversation stays, and what a list shows, and what has still to be sent. Messages that have
     * gone come from the nodes again when they are shown; columba_store_search does not find them.
     * Those that were encrypted for this device come without a text: nothing opens them twice.
     * The file does not grow above keep_bytes for long, and does not shrink. */
    uint32_t keep_messages; /* of each conversation */
    uint32_t keep_days;
    uint64_t keep_bytes;
    /* The keys of the same user and device, on the same client: everything that is sent is
     * encrypted from device to device, and what comes so is opened. Its
     * session is the store's. A file that was opened with them once is written with them only
     * (INVALID). NULL: none, for which a new file needs COLUMBA_STORE_WITHOUT_KEYS. */
    struct columba_secure *secure;
    /* What the file is sealed with: COLUMBA_KEY_BYTES random bytes (from the system's key ring,
     * say), or a passphrase, byte for byte (Argon2id: the call blocks a moment, and takes 64 MiB).
     * Neither is kept. Both NULL: it is not sealed, which is INVALID if the file of `secure` is
     * sealed; see COLUMBA_STORE_PLAIN_FILE. A file keeps to what it was made with, until
     * columba_reseal. What was altered is CORRUPT when it is read, and stops the store. */
    const uint8_t *store_key;
    const char *passphrase;
    /* With `secure`: where all that this file has seen of a conversation was plain, as of one that
     * was imported, what is sent there is plain too. New conversations are encrypted, and so is for
     * good one in which anything was, a draft too, or of which the device has keys. The nodes can
     * make a new one look plain by forging its first message: show is_encrypted to whoever writes.
     */
    bool leaves_plain;
    uint64_t flags; /* COLUMBA_STORE_TRUSTS_PLAIN, _WITHOUT_KEYS, _PLAIN_FILE */
};

/* NULL on failure, with the reason in out_error (which may be NULL), and the file as it was:
 * INVALID (a name, a path, no keys, no secret); IO (no such folder, no right to it); DISK_FULL;
 * IN_USE (another process has it open); WRONG_STORE (another user's or device's, or no store of
 * Columba); WRONG_CLUSTER (it was used with the identity of another one, and can only be read:
 * is_read_only); NEWER_FORMAT, OLDER_FORMAT; WRONG_KEY (not what it is sealed with, or it is not
 * sealed); CORRUPT (the text says what to do); NO_MEMORY. */
COLUMBA_API struct columba_store *columba_store_open(struct columba_client *client,
                                                     const struct columba_store_new *open,
                                                     struct columba_error_info *out_error);
/* What is under way is broken off, and goes on with the next columba_store_open. While lists of the
 * store remain, the file stays open, without a callback. Takes NULL. */
COLUMBA_API void columba_store_close(struct columba_store *store);

struct columba_file_reseal {
    size_t size;              /* 0, or sizeof */
    const char *path;         /* of a store, or of a device's keys (columba_secure.h) */
    const uint8_t *store_key; /* what it is sealed with now; both NULL: nothing */
    const char *passphrase;
    const uint8_t *new_store_key; /* one of these */
    const char *new_passphrase;
};

/* Seals a file that is closed, or changes what it is sealed with. It blocks while the file is
 * copied (to PATH-new), on any thread. Whenever the program ends the file is the old or the new
 * one, and the call can be repeated: one that has the new secret is OK. The disk's free space may
 * keep what the old one had. NOT_FOUND, and columba_store_open's errors, with the reason in
 * out_error (which may be NULL). */
COLUMBA_API enum columba_error_code columba_reseal(const struct columba_file_reseal *reseal,
                                                   struct columba_error_info *out_error);

enum columba_store_state {
    COLUMBA_STORE_OFFLINE = 0, /* no node could be reached; it is tried again by itself */
    COLUMBA_STORE_CATCHING_UP, /* what came while the device was away is being fetched */
    COLUMBA_STORE_LIVE,        /* everything has come, and news come as they happen */
    /* It has ended, and `error` says why: DISPLACED (a later session of this device), UNLINKED
     * (for good: the device needs another name, and a new file),
     * FORBIDDEN (the client's identity is somebody else's), WRONG_CLUSTER (the file belongs to
     * another cluster's user), DISK_FULL, IO, CORRUPT. The file can still be read. Close it and
     * open it again once the reason is gone. */
    COLUMBA_STORE_STOPPED,
    /* In place of LIVE: the keys are not those of a linked device, as after a reinstallation, so
     * nobody encrypts for them. Call columba_secure_link on a linked device, or
     * columba_secure_reset here if all are lost; `error` says so. It then becomes LIVE by itself.
     */
    COLUMBA_STORE_NEEDS_LINK,
};

struct columba_store_status {
    enum columba_store_state state;
    uint32_t queued; /* messages and changes that have still to be sent */
    uint32_t failed; /* those that were given up: columba_store_retry or _cancel them */
    /* Of the last thing that went wrong, until it goes well again; code OK: nothing. */
    struct columba_error_info error;
    /* Of `queued`, those that wait for another user's device, such as a recipient's first one. That
     * may never come: a program that ends when it has sent all waits until queued == waiting. */
    uint32_t waiting;
};

COLUMBA_API void columba_store_status_get(struct columba_store *store,
                                          struct columba_store_status *out_status);
/* Of the call before that returned an error: one sentence. Lives until the next call. */
COLUMBA_API const char *columba_store_error(const struct columba_store *store);
/* The name of its device, which the store may have chosen itself. "" for NULL. */
COLUMBA_API const char *columba_store_device(const struct columba_store *store);

typedef void (*columba_store_callback)(struct columba_store *store, void *user);

/* Runs inside columba_dispatch after something has changed that a list or the status shows; it may
 * call anything that a future's callback may, but columba_store_close. One for a store; NULL: none.
 * A program without one looks at its lists after each columba_dispatch. */
COLUMBA_API void columba_store_set_callback(struct columba_store *store,
                                            columba_store_callback callback, void *user);

/* The oldest change of members or details that was not taken yet, or NULL. Only `type`,
 * `conversation`, `name`, `by`, `is_own` and `membership` are set, until the next call. The newest
 * 64 wait, in memory. */
COLUMBA_API const struct columba_session_event *columba_store_next_membership(
    struct columba_store *store);

/* --- queue: what is on its way out ------------------------------------------------------------ */

/* Accepts a message: it is in the file when this has returned OK, and will be sent. `from` is NULL
 * or the store's user; `message` and created_at_ms are left out. With `to_user` the direct
 * conversation (columba_direct_name) is shown at once, and made when the message leaves.
 * *out_number (which may be NULL) is its number. INVALID, TOO_LARGE: as columba_send; OVERLOADED:
 * COLUMBA_QUEUE_MAX messages are waiting; DISK_FULL, IO, CORRUPT: it was not accepted. */
COLUMBA_API enum columba_error_code columba_store_send(struct columba_store *store,
                                                       const struct columba_message_send *send,
                                                       uint64_t *out_number);
/* The same, in reply to the message `number`, which may still be queued: the envelope's reply_to is
 * set once that has an id. If it is cancelled before, the reply is sent as an ordinary message.
 * UNKNOWN_MESSAGE: the conversation has no message with this number. */
COLUMBA_API enum columba_error_code columba_store_reply(struct columba_store *store,
                                                        uint64_t number,
                                                        const struct columba_message_send *send,
                                                        uint64_t *out_number);

/* Changes of messages, by their numbers in this file. Each is in the file when the call has
 * returned OK, is shown at once (columba_stored_message.change says how far it is), and goes out in
 * one line with the conversation's messages, once: a change never leaves before the message that it
 * is about. One that has not left gives way to a later one of its kind.
 *
 * UNKNOWN_MESSAGE: none of this number; NOT_THE_SENDER, MESSAGE_DELETED; NOT_ALLOWED: an edit of or
 * a reaction to a plain message where the conversation is_encrypted; TOO_LARGE; OVERLOADED,
 * DISK_FULL, IO, CORRUPT: as columba_store_send's. What the nodes refuse has failed. */

/* Another text for one of the user's messages; its medium and mentions stay. One that has not left,
 * or has failed, leaves with the new text only. */
COLUMBA_API enum columba_error_code columba_store_edit(struct columba_store *store, uint64_t number,
                                                       const void *body, size_t body_bytes);
/* One of the user's messages, or as an admin or owner anybody's, for everyone; or any message, only
 * for the user. One that is nowhere but here is as if it had not been written. Of one that is
 * SENDING and deleted for everyone, the text is not sent again. */
COLUMBA_API enum columba_error_code columba_store_delete(struct columba_store *store,
                                                         uint64_t number, bool only_for_me);
/* The user's one reaction to a message; NULL or "": none any more. */
COLUMBA_API enum columba_error_code columba_store_react(struct columba_store *store,
                                                        uint64_t number, const char *reaction);

/* Takes a message back that was never on its way, or that has failed without being stored: it is as
 * if it had not been written. Of a stored one, the changes that have not left or have failed.
 * NOT_QUEUED: everything has left, or there is no such message. */
COLUMBA_API enum columba_error_code columba_store_cancel(struct columba_store *store,
                                                         uint64_t number);
/* Sends what has failed once more: a message at its old place (as a new one if the
 * conversation's retention made it fail with MESSAGE_EXPIRED, or it was plain where the
 * conversation is_encrypted now), and changes of one.
 * NOT_QUEUED: nothing has failed, or the message's own lifetime is over, and it is gone. */
COLUMBA_API enum columba_error_code columba_store_retry(struct columba_store *store,
                                                        uint64_t number);

/* Approves that the user's new devices, of which a notice has told, get the messages that this one
 * sent to that user in the last 14 days. Whoever has reset the user's devices reads them, so ask
 * the person first. NOT_FOUND: no device of that user has asked. */
COLUMBA_API enum columba_error_code columba_store_resend(struct columba_store *store,
                                                         const char *user);

/* --- share: history for a new member ---------------------------------------------------------- */

/* Decides whether the messages that are written in an encrypted conversation from now on can be
 * shared with later members. It queues `text` (NULL: a sentence in English) as a message, from
 * which all members' devices adopt the choice. The latest choice holds.
 * NOT_ALLOWED: this device does not encrypt there. Other errors: as columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_allow_sharing(struct columba_store *store,
                                                                const char *conversation,
                                                                bool is_allowed, const char *text);

#define COLUMBA_SHARE_MAX_MESSAGES 100000

struct columba_history_share {
    size_t size; /* 0, or sizeof */
    const char *conversation;
    const char *user; /* another member */
    uint32_t limit;   /* the newest so many shareable messages; 1 to COLUMBA_SHARE_MAX_MESSAGES */
    const char *text; /* of the message that tells the group; NULL: a sentence in English */
};

/* Tells the group, and then leaves this store's shareable messages for the user's devices, which
 * load them by themselves within 30 days. NOT_ALLOWED: the conversation does not allow sharing, or
 * the user was added under COLUMBA_HISTORY_FROM_JOINING; NOT_A_MEMBER; STALE_MEMBERS: the user has
 * no device yet. If it fails otherwise, repeat it. */
COLUMBA_API struct columba_future *columba_store_share_history(
    struct columba_store *store, const struct columba_history_share *share);
/* How many messages a columba_store_share_history has shared; 0 for any other future. */
COLUMBA_API uint32_t columba_future_shared(const struct columba_future *future);

/* --- list: what a screen shows ---------------------------------------------------------------- */

enum columba_message_state {
    COLUMBA_MESSAGE_RECEIVED = 0, /* somebody else's */
    COLUMBA_MESSAGE_QUEUED,       /* in this file, not sent yet */
    COLUMBA_MESSAGE_SENDING,      /* on its way: it may be stored already */
    COLUMBA_MESSAGE_STORED,       /* on a quorum of its replicas: it cannot be lost */
    COLUMBA_MESSAGE_DELIVERED,    /* all other members' devices have it */
    COLUMBA_MESSAGE_READ,         /* all other members have read it */
    COLUMBA_MESSAGE_FAILED,       /* given up: `failure` */
};

enum columba_story_kind {
    COLUMBA_STORY_CREATED = 1,
    COLUMBA_STORY_JOINED = 2,
    COLUMBA_STORY_LEFT = 3, /* also: removed, or banned */
    COLUMBA_STORY_RENAMED = 4,
    COLUMBA_STORY_ENCRYPTED = 5,
    COLUMBA_STORY_EARLIER = 6, /* stands for encrypted messages that this device was never sent */
};

/* A row of columba_store_story that is no message. Its message.from did it; "": a backend. */
struct columba_story {
    enum columba_story_kind kind;
    const char *const *users; /* as in columba_membership */
    size_t user_count;
    size_t total;
    const char *title; /* of RENAMED; "": removed, or not known */
};

/* Whether the store has asked the sender's device for a text that it could not decrypt. */
enum columba_resend {
    COLUMBA_RESEND_NONE = 0,
    COLUMBA_RESEND_WAITING, /* without a `problem`, the text is there but lacks its last edit */
    COLUMBA_RESEND_FAILED,  /* a notice (columba_secure_next_notice) says why */
};

struct columba_stored_message {
    uint64_t number; /* the same for ever, in this file; never used again */
    enum columba_message_state state;
    /* There may be older messages between this one and the one behind it in the list (or, of the
     * last one, any) that are not here. While a node can be reached they are being fetched. */
    bool is_hole_before;
    /* Of an edit, a deletion or a reaction of the user's: QUEUED, SENDING, FAILED; 0: none is on
     * its way. `message` shows it unless it has failed. */
    enum columba_message_state change;
    enum columba_error_code failure; /* OK, or why it failed, or why it has not left yet */
    const char *failure_text;        /* "" for OK */
    /* As in a history. Of a message that has not left, the id is zero and the time is when it was
     * accepted, by this device's clock. */
    struct columba_message message;
    bool is_moderated; /* it was deleted by a backend or an admin, and not by its sender */
    const struct columba_story *story; /* NULL: it is a message */
    enum columba_resend resend;
};

struct columba_stored_details {
    const char *avatar; /* "": none, or a direct conversation */
    const struct columba_attribute *fields;
    uint64_t membership_version;        /* grows when the members change; 0: not known */
    enum columba_encryption encryption; /* the highest setting that this device has seen */
};

struct columba_stored_conversation {
    struct columba_id id;
    const char *name; /* "" if it is not known yet */
    uint32_t unread;
    bool unread_is_at_least;  /* there may be more than `unread` */
    bool has_unread;          /* false: a channel that cannot be read now, or is one too many */
    struct columba_id marker; /* read up to here; zero: nothing */
    const struct columba_stored_message *newest; /* NULL: none is here */
    const char *draft;                           /* "": none */
    const char *typing;                          /* who is writing now: "ann, bob"; "": nobody */
    uint64_t active_ms;                          /* the time of the newest message; 0: none yet */
    /* What the user has chosen, on any device: columba_store_choose. */
    uint64_t muted_until_ms;
    bool is_archived;
    bool is_pinned;
    bool is_marked_unread;
    bool has_left; /* the user is no member any more: nothing new comes, and nothing can be sent */
    bool is_request;   /* a message request (columba_contact.h): columba_store_requests */
    bool is_encrypted; /* what is sent there now is, from device to device; read-only: some was */
    /* What people call it: as it was set (columba_conversation_set); else of a direct conversation
     * the other user's name, if that is known, and of others their own. */
    const char *title;
    const char *added_by;                         /* as in columba_inbox_entry */
    enum columba_role role;                       /* the user's; 0: not known */
    const struct columba_stored_details *details; /* never NULL */
    bool allows_sharing;                          /* columba_store_allow_sharing */
};

/* A list of the user's conversations, but for message requests, the latest activity first; at most
 * `limit` (0: 100). NULL: no memory, or no store. */
COLUMBA_API struct columba_list *columba_store_conversations(struct columba_store *store,
                                                             uint32_t limit);
/* The same, of the message requests. One is accepted by columba_store_choose with
 * COLUMBA_INBOX_SET_ACCEPTED. One that has just come is among the others until the nodes have said
 * what it is: for a round trip. */
COLUMBA_API struct columba_list *columba_store_requests(struct columba_store *store,
                                                        uint32_t limit);
/* The newest `limit` (0: 50) messages of a conversation, newest first: those that have not left,
 * then by id. What the file lacks is fetched. NULL: no memory, or `conversation` is no name
 * (columba_store_error). */
COLUMBA_API struct columba_list *columba_store_messages(struct columba_store *store,
                                                        const char *conversation, uint32_t limit);
/* The same, with rows that say who joined, left or renamed it: columba_stored_message.story. */
COLUMBA_API struct columba_list *columba_store_story(struct columba_store *store,
                                                     const char *conversation, uint32_t limit);
/* As columba_store_messages, of the direct replies to the message `number`, without deleted ones.
 * In every list, message.reply_count counts those in the file. NULL also if there is no such
 * message. */
COLUMBA_API struct columba_list *columba_store_thread(struct columba_store *store, uint64_t number,
                                                      uint32_t limit);
/* A conversation's pinned messages, newest first. The nodes say which they are: until one has
 * answered, the list is empty and has_more. NULL: as columba_store_messages. */
COLUMBA_API struct columba_list *columba_store_pinned(struct columba_store *store,
                                                      const char *conversation);
/* Messages in this file that have all words of `text`, the last one also as the beginning of a
 * word; newest first; in one conversation, or in all (NULL). Letters' case and accents make no
 * difference. What was never on this device is not found. NULL: as above, or there are no words in
 * `text`, or the store is unsearchable. */
COLUMBA_API struct columba_list *columba_store_search(struct columba_store *store, const char *text,
                                                      const char *conversation, uint32_t limit);
/* For bots and notifications: the messages of other users that were delivered to this device and
 * are not acknowledged yet, oldest first; at most `limit` (0: 50). History that a list has fetched
 * is not among them. A store with keys lists only what it has decrypted, and acknowledges
 * unencrypted messages, which a node could have forged. NULL: no memory, or no store. */
COLUMBA_API struct columba_list *columba_store_incoming(struct columba_store *store,
                                                        uint32_t limit);
/* The same, with unencrypted messages and those that have a `problem`, once they are no longer
 * COLUMBA_RESEND_WAITING. Use only one of the two. */
COLUMBA_API struct columba_list *columba_store_incoming_all(struct columba_store *store,
                                                            uint32_t limit);
/* Removes a message from columba_store_incoming; the nodes and the read marker are not affected.
 * A number that is not in the file is no error. Errors: as columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_acknowledge(struct columba_store *store,
                                                              uint64_t number);
/* Takes NULL. */
COLUMBA_API void columba_list_destroy(struct columba_list *list);

enum columba_list_change_type {
    COLUMBA_LIST_INSERT = 1, /* a new row at `to` */
    COLUMBA_LIST_REMOVE,     /* the row at `from` */
    COLUMBA_LIST_MOVE,       /* the row at `from` is taken out, then put in at `to` */
    COLUMBA_LIST_UPDATE,     /* the row at `to` shows something else */
};

/* Positions are those at the time of the change, the changes before it carried out. */
struct columba_list_change {
    enum columba_list_change_type type;
    uint32_t from;
    uint32_t to;
};

/* Brings the list up to date; *out_changes (which may be NULL) leads from what it was to what it
 * is. Returns their number; a list is empty at first. Both, and all that the list's rows refer to,
 * live until its next update. Without memory, or if the file cannot be read, nothing changes, and
 * 0: then columba_store_error says why, and else it is empty. */
COLUMBA_API size_t columba_list_update(struct columba_list *list,
                                       const struct columba_list_change **out_changes);
COLUMBA_API size_t columba_list_count(const struct columba_list *list);
/* NULL: no such row, or a list of conversations. */
COLUMBA_API const struct columba_stored_message *columba_list_message(
    const struct columba_list *list, size_t row);
/* The conversation of a row, of each kind of list; a list of one conversation's messages has it
 * without a row too, once it was updated. NULL: no such row. */
COLUMBA_API const struct columba_stored_conversation *columba_list_conversation(
    const struct columba_list *list, size_t row);
/* There are, or may be, rows behind the last one: with a greater limit they are shown. */
COLUMBA_API bool columba_list_has_more(const struct columba_list *list);
/* From the next update on; at most COLUMBA_LIST_MAX_ROWS. For scrolling on: limit + 50. */
COLUMBA_API void columba_list_set_limit(struct columba_list *list, uint32_t limit);
/* Makes a list of messages, replies or search results a window, from the next update on: up to half
 * of its rows are newer than the message `number`, and the others are that message and older ones.
 * 0: the newest rows again. To scroll without a growing list, move it to its first or last row.
 * INVALID: another kind of list; UNKNOWN_MESSAGE: its conversation has no message of this number.
 */
COLUMBA_API enum columba_error_code columba_list_move_to(struct columba_list *list,
                                                         uint64_t number);
/* The same, by the id of a message that need not be in the file. NULL: the newest rows again. */
COLUMBA_API enum columba_error_code columba_list_move_to_id(struct columba_list *list,
                                                            const struct columba_id *id);
/* There are, or may be, rows before the first one. */
COLUMBA_API bool columba_list_has_newer(const struct columba_list *list);
/* Rows that it lacks are being fetched from a node. The store's callback runs when that ends. */
COLUMBA_API bool columba_list_is_loading(const struct columba_list *list);

/* --- read: markers, and what the user chooses ------------------------------------------------- */

/* Moves the user's read marker up to a message, or to the newest one here that the nodes have
 * (NULL): at once in this file, and in the cluster as soon as a node can be reached. It never moves
 * back. Errors: as columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_mark_read(struct columba_store *store,
                                                            const char *conversation,
                                                            const struct columba_id *up_to);
/* What the user chooses for a conversation: muted, archived, pinned, marked as unread, a draft; as
 * columba_inbox_set, whose `user` may be NULL here. At once in this file, and for all of the user's
 * devices as soon as a node can be reached. */
COLUMBA_API enum columba_error_code columba_store_choose(struct columba_store *store,
                                                         const struct columba_inbox_choice *choice);
/* The same, of a draft: what was written and not sent; "" or NULL: nothing. That of a conversation
 * that is_encrypted stays on this device, as does one above COLUMBA_DRAFT_MAX_BYTES. */
COLUMBA_API enum columba_error_code columba_store_set_draft(struct columba_store *store,
                                                            const char *conversation,
                                                            const char *text);

/* Permanently removes a conversation's messages for this user: at once from this file, and from the
 * user's other devices and archive when a node can be reached. Unsent messages stay, and a message
 * with an unsent change goes after that. Errors: as columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_clear(struct columba_store *store,
                                                        const char *conversation);

/* With `secure`: lets this device write to a conversation without encryption, as a channel of more
 * than 4,096 devices requires, or members without devices. Messages that are already queued stay
 * encrypted. It has no effect once the conversation is encrypted: see
 * is_encrypted. NOT_ALLOWED: it is set to that, or has encrypted messages. Other errors: as
 * columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_allow_plain(struct columba_store *store,
                                                              const char *conversation,
                                                              bool is_allowed);

/* Blocks a user, or makes them a stranger again (columba_contact_set): at once in this file, and at
 * the nodes as soon as one can be reached. What a blocked user has written in groups is in no list
 * and not unread, for as long as they are blocked; their reactions stay. Whom the user has blocked
 * elsewhere the store finds out when it is opened, and every five minutes. Errors: as
 * columba_store_send's. */
COLUMBA_API enum columba_error_code columba_store_block(struct columba_store *store,
                                                        const char *user, bool is_blocked);

/* --- archive: encrypted history for the user's other devices ---------------------------------- */

/* A store that has an archive saves the encrypted messages that it has opened or sent to the nodes,
 * sealed under a recovery key which they never see: by itself, every ten seconds, with their edits,
 * reactions and deletions. Whoever has the key reads them all, and also what was sent to the device
 * after it was lost (docs/how-to/encryption.md). The key stays valid when devices are removed.
 *
 * These calls need a store with the device's keys (INVALID), and go one at a time (IN_USE). They
 * take as long as they take: `call` is for each question to the nodes, whose errors are theirs, as
 * are the file's. Loading and saving that were broken off go on where they were, also after the
 * store was opened again. Futures are the caller's; closing the store ends them with CANCELLED. */

/* Eight groups of eight hexadecimal digits, and a NUL. */
#define COLUMBA_RECOVERY_KEY_TEXT_BYTES 72

/* Begins an archive with a new recovery key, to which all that the store has will be saved. It
 * takes the place of the store's earlier one, which stays on the nodes until it is deleted by its
 * key. */
COLUMBA_API struct columba_future *columba_archive_create(struct columba_store *store,
                                                          const struct columba_call *call);
/* Returns the recovery key once, for the user to write down: COLUMBA_RECOVERY_KEY_TEXT_BYTES, which
 * the caller wipes. Only memory has it, so call this after columba_archive_create and before the
 * store is closed. NOT_FOUND: the store has no archive, or does not have its key any more. */
COLUMBA_API enum columba_error_code columba_archive_key(struct columba_store *store, char *out_key);
/* Erases a recovery key that columba_archive_key has not returned, such as one that an earlier
 * release has stored. Needs no node. NOT_FOUND: no archive. */
COLUMBA_API struct columba_future *columba_archive_forget_key(struct columba_store *store,
                                                              const struct columba_call *call);
/* Done when all that the store has now is saved. NOT_FOUND: it has no archive; WRONG_KEY: that was
 * deleted; NOT_ALLOWED: it had stopped under a release before 0.5.0, because a device was removed:
 * create a new one; TOO_LARGE: a message was left out. */
COLUMBA_API struct columba_future *columba_archive_sync(struct columba_store *store,
                                                        const struct columba_call *call);
/* The same, and then leaves the archive, but never the recovery key, for another device of the
 * user, which has a day to join. NOT_FOUND also if that is not linked (columba_secure_link). */
COLUMBA_API struct columba_future *columba_archive_share(struct columba_store *store,
                                                         const char *device,
                                                         const struct columba_call *call);
/* Makes an archive the store's, and loads it: lists show the messages as they come. `recovery_key`
 * NULL: the one that was shared with this device (NOT_FOUND: none; NOT_ALLOWED: it is not linked).
 * INVALID: that is no key; WRONG_KEY: of no archive of this user; NEWER_FORMAT; CORRUPT: messages
 * that were altered are left out, the others are loaded. If the store has another archive, a
 * `recovery_key` replaces it only if a device was removed between the two, and is otherwise merged
 * into it. A shared key replaces it, unless that key is from before such a removal (IN_USE). */
COLUMBA_API struct columba_future *columba_archive_join(struct columba_store *store,
                                                        const char *recovery_key,
                                                        const struct columba_call *call);
/* Removes an archive from the nodes; NULL: the store's (NOT_FOUND). What stores have stays.
 * INVALID, WRONG_KEY: as above. After TIMEOUT, of a large one, repeat it. */
COLUMBA_API struct columba_future *columba_archive_delete(struct columba_store *store,
                                                          const char *recovery_key,
                                                          const struct columba_call *call);

struct columba_archive_status {
    bool has_archive;
    bool is_loading;
    uint64_t loaded;  /* messages, since it was joined last */
    uint64_t refused; /* … and those that were altered */
    uint64_t unsaved; /* messages that it lacks, as they are now */
    /* Of the last call, or of what the store did by itself: tell the user unless it is retryable.
     */
    struct columba_error_info error;
    bool is_current;     /* the recovery key restores all that this device has, or is sent */
    bool keeps_key;      /* columba_archive_key has yet to return it */
    bool is_recovering;  /* it keeps the other devices' snapshots, for a last round */
    bool is_key_exposed; /* a device was removed that may have kept the recovery key */
};

COLUMBA_API void columba_archive_status_get(struct columba_store *store,
                                            struct columba_archive_status *out_status);

#ifdef __cplusplus
}
#endif

#endif
