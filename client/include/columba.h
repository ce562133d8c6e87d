/*
 * libcolumba: the client of Columba, a distributed message store for chat.
 *
 * The whole use of it:
 *
 *     struct columba_options *options = columba_options_create();
 *     columba_options_set_contacts(options, "127.0.0.1,127.0.0.2");
 *     struct columba_client *client = columba_client_create(options, NULL);
 *     columba_options_destroy(options);
 *
 *     struct columba_future *sent = columba_send(
 *         client, &(struct columba_message_send){.from = "alice", .to = "garden", .body = "hello",
 *                                        .body_bytes = 5}, NULL);
 *     if (columba_future_wait(sent) != COLUMBA_ERROR_OK) {
 *         fprintf(stderr, "%s\n", columba_future_error(sent)->text);
 *     }
 *     columba_future_destroy(sent);
 *     columba_client_destroy(client);
 *
 * Whoever runs the nodes can read what is sent so. Messages that only the members' devices read are
 * sent by columba_secure.h; no call of this header encrypts from device to device.
 *
 * Futures. Every call that asks the cluster returns a future at once and never blocks. A future is
 * done exactly once, with a result or an error; a call that was refused before anything was sent
 * (an argument out of its limits, say) returns a future that is done already. NULL comes back only
 * when memory has run out. The caller owns the future and destroys it; what a future's getters
 * return belongs to the future and lives as long as it does. Arguments are copied: they may go as
 * soon as the call has returned.
 *
 * Getting the result, in the way that suits the program:
 *   - columba_future_wait blocks until it is done;
 *   - columba_future_set_callback: the callback runs inside columba_dispatch;
 *   - columba_event_next: futures without a callback come in one queue, in the order in which
 *     they were done.
 *
 * Event loops. The library has no threads of its own. It has one file descriptor (columba_fd) that
 * is readable when there is something to do; then columba_dispatch does it. Nothing happens, and no
 * callback runs, outside columba_dispatch and columba_future_wait (which dispatches). With the
 * adapter in columba_uv.h that is all a libuv program needs; with poll it is
 *
 *     struct pollfd ready = {.fd = columba_fd(client), .events = POLLIN};
 *     poll(&ready, 1, -1);
 *     columba_dispatch(client, 0);
 *
 * Threads. A client, its options and its futures belong to one thread at a time; different clients
 * are independent of each other. columba_wake alone may be called from any thread. A callback may
 * call anything but columba_dispatch, columba_future_wait and columba_client_destroy.
 *
 * Processes. After fork() the client belongs to the parent. In the child every call on it is
 * refused at once (INVALID), nothing blocks, and columba_client_destroy frees its memory and closes
 * the child's descriptors, without a callback and without a word to the nodes. A child that wants
 * to talk to the cluster makes a client of its own.
 *
 * Retries. Every call but columba_admin and the conditional row writes is idempotent, and the
 * library repeats it on another node when a connection breaks, a node does not answer, or the error
 * is one that passes (with exponential backoff and jitter) until the call's timeout is over.
 * UNAVAILABLE (too few replicas are alive) is asked of one more node and then reported at once. An
 * idempotent call that ends in an error may be repeated by the caller: a send with the id of the
 * first attempt, so that there is one message.
 *
 * Names of users and conversations are UTF-8 in Unicode's Normalization Form C, 1 to
 * COLUMBA_NAME_MAX_BYTES bytes, without control characters, line separators and marks that override
 * the direction of text; others are refused (INVALID), by nodes too. The id of a user or
 * conversation is a cryptographic hash of its name, so nobody can make another name with it. Times
 * are Unix milliseconds. Text handed in is NUL-terminated; bodies have a length.
 *
 * Structs. Set what is not used to zero. Those that calls take begin with their size: leave it 0.
 * A release that changes a struct has a new soname. NULL where something is needed is INVALID as
 * well, never a crash; getters of NULL return NULL, 0 or INVALID.
 *
 * Lengths. A pointer and its length or count come together: one without the other is INVALID. For
 * "none" pass NULL. An empty body or value is NULL or "", with a length of 0.
 *
 * Encryption. With an application key (columba_options_set_key…) bodies are sealed before they
 * leave the process and opened after they come back: XChaCha20-Poly1305 (draft-irtf-cfrg-xchacha),
 * bound to conversation, message id, sender, type, epoch and time, so that a node can neither read
 * a body nor pass it off as another message. Sender, time, type and media URL stay readable for
 * the nodes. The same message sealed twice gives the same bytes, so a repeated send is the same
 * message; whoever can read the database may see that two stored copies are equal, nothing more.
 */
#ifndef COLUMBA_H
#define COLUMBA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "columba_error_table.h"

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define COLUMBA_API __attribute__((visibility("default")))
#else
#define COLUMBA_API
#endif

/* Of this header; columba_version_number tells the library's. */
#define COLUMBA_VERSION_MAJOR 0
#define COLUMBA_VERSION_MINOR 7
#define COLUMBA_VERSION_PATCH 0
#define COLUMBA_VERSION_NUMBER                                                                     \
    (COLUMBA_VERSION_MAJOR * 1000000 + COLUMBA_VERSION_MINOR * 1000 + COLUMBA_VERSION_PATCH)

#define COLUMBA_PORT_DEFAULT 7411
#define COLUMBA_NAME_MAX_BYTES 512
#define COLUMBA_KEYSPACE_MAX_BYTES 64
/* A body, before sealing. */
#define COLUMBA_BODY_MAX_BYTES 65472
#define COLUMBA_MEDIA_URL_MAX_BYTES 2048
/* Rows of one page, and of one import call. */
#define COLUMBA_PAGE_MAX_ROWS 1000
/* Rows of one page of an inbox. */
#define COLUMBA_INBOX_MAX_ROWS 1000
/* The last time a message may carry: the end of the year 9999. */
#define COLUMBA_TIME_MAX_MS INT64_C(253402300799999)
#define COLUMBA_IMPORT_MAX_ROWS 1000
/* An import call: for each message its body, sender and media URL, and 160 bytes (with an envelope
 * 1,280), together at most this. */
#define COLUMBA_IMPORT_MAX_BYTES 786432
/* Members given to one columba_conversation_create; columba_members_add adds more. */
#define COLUMBA_MEMBERS_MAX 100000
#define COLUMBA_KEY_BYTES 32
#define COLUMBA_REACTION_MAX_BYTES 64
#define COLUMBA_COLUMN_MAX_BYTES 4096
#define COLUMBA_COLUMN_NAME_MAX_BYTES 64

struct columba_client;
struct columba_options;
struct columba_future;

/* --- errors: codes, and what comes with them -------------------------------------------------- */

/* COLUMBA_ERROR_OK is 0. Every code, with its meaning, stands in columba_error_table.h:
 *   the cluster could not do it now: UNAVAILABLE, TIMEOUT, OVERLOADED, RATE_LIMITED,
 *     OUTCOME_UNKNOWN, SHUTTING_DOWN, STARTING, CLOCK_WRONG, NO_NODE,
 *     DISCONNECTED, UNDECIDED (of a message)
 *   it cannot be done as it is: INVALID, TOO_LARGE, UNKNOWN_CONVERSATION, NOT_A_MEMBER,
 *     CLOCK_AHEAD, ID_CONFLICT, WRONG_SENDER, NOT_FOUND, CANCELLED, UNKNOWN_MESSAGE,
 *     NOT_THE_SENDER, MESSAGE_DELETED, MESSAGE_EXPIRED, TOO_MANY_PINS, NOT_ALLOWED
 *   the other side does not speak as we do: MALFORMED, PROTOCOL_VERSION, WRONG_CLUSTER,
 *     NOT_SUPPORTED
 *   here: NO_MEMORY, WRONG_KEY, IO, INTERNAL */
enum columba_error_code {
#define COLUMBA_ERROR_ENTRY(name, number, retryable, text) COLUMBA_ERROR_##name = (number),
    COLUMBA_ERROR_TABLE(COLUMBA_ERROR_ENTRY)
#undef COLUMBA_ERROR_ENTRY
};

#define COLUMBA_ERROR_TEXT_BYTES 512

struct columba_error_info {
    enum columba_error_code code;
    /* How many replicas the consistency level needs and how many answered (for UNAVAILABLE: are
     * alive); both 0 where that does not apply. */
    uint32_t needed;
    uint32_t received;
    /* The same call may succeed later without a change. */
    bool retryable;
    /* A write that failed may have been applied all the same, now or later. */
    bool outcome_unknown;
    /* One sentence: what happened, to which thing, what to do. Empty for OK. */
    char text[COLUMBA_ERROR_TEXT_BYTES];
    /* RATE_LIMITED: the node refuses the same call for so long. The library waits and repeats it
     * where the call's timeout leaves time for that. */
    uint32_t retry_after_ms;
    /* TOO_LATE: the least `made_at_ms` with which the call can succeed. */
    uint64_t moved_to_ms;
};

/* "UNAVAILABLE"; "UNKNOWN" for a number that is no code. Static. */
COLUMBA_API const char *columba_error_name(enum columba_error_code code);
/* The table's sentence for it. Static. */
COLUMBA_API const char *columba_error_text(enum columba_error_code code);

/* "0.1.0", of the library that was loaded. */
COLUMBA_API const char *columba_version(void);
/* The same as COLUMBA_VERSION_NUMBER: 1000 for 0.1.0, 2003004 for 2.3.4. */
COLUMBA_API uint32_t columba_version_number(void);

/* --- ids: of users, conversations and messages ------------------------------------------------ */

/* 16 bytes; of messages a UUIDv7 (RFC 9562), of users and conversations a hash of the name. All
 * zero stands for "none". Message ids order by time (memcmp). */
struct columba_id {
    uint8_t bytes[16];
};

#define COLUMBA_ID_TEXT_BYTES 37

/* 8-4-4-4-12 hexadecimal digits and a NUL: COLUMBA_ID_TEXT_BYTES. */
COLUMBA_API void columba_id_to_text(const struct columba_id *id, char *out_text);
/* False, and out_id untouched, if `text` is not in that form. */
COLUMBA_API bool columba_id_from_text(const char *text, struct columba_id *out_id);
COLUMBA_API bool columba_id_is_zero(const struct columba_id *id);
COLUMBA_API struct columba_id columba_user_id(const char *name);
COLUMBA_API struct columba_id columba_conversation_id(const char *name);
COLUMBA_API uint64_t columba_message_id_unix_ms(const struct columba_id *message);
/* An id with the caller's own time and distinguishing bits (the low 42 of `bits`, which order ids
 * within a millisecond), for messages whose id must come out the same each time they are imported.
 * It only serves messages of this sender. */
COLUMBA_API struct columba_id columba_message_id_make(uint64_t unix_ms, uint64_t bits,
                                                      const char *sender);
/* A new id from this machine's clock, greater than any that this function has made for the client.
 * It needs no connection. Zero: `client` or `sender` is NULL. */
COLUMBA_API struct columba_id columba_message_id_next(struct columba_client *client,
                                                      const char *sender);

/* --- client: options, life, dispatch ---------------------------------------------------------- */

/* Numbers as in Cassandra's native protocol. DEFAULT: what the keyspace says. */
enum columba_consistency {
    COLUMBA_CONSISTENCY_DEFAULT = 0,
    COLUMBA_CONSISTENCY_ONE = 1,
    COLUMBA_CONSISTENCY_TWO = 2,
    COLUMBA_CONSISTENCY_THREE = 3,
    COLUMBA_CONSISTENCY_QUORUM = 4,
    COLUMBA_CONSISTENCY_ALL = 5,
    COLUMBA_CONSISTENCY_LOCAL_QUORUM = 6,
    COLUMBA_CONSISTENCY_EACH_QUORUM = 7,
    COLUMBA_CONSISTENCY_LOCAL_ONE = 10,
};

/* "quorum", "LOCAL_QUORUM", …, in any case. False: no such level. */
COLUMBA_API bool columba_consistency_from_name(const char *name,
                                               enum columba_consistency *out_level);
/* "QUORUM"; "DEFAULT"; "UNKNOWN". Static. */
COLUMBA_API const char *columba_consistency_name(enum columba_consistency level);

/* NULL when memory has run out. */
COLUMBA_API struct columba_options *columba_options_create(void);
/* Takes NULL. Clients made from it live on. */
COLUMBA_API void columba_options_destroy(struct columba_options *options);

/* The setters return COLUMBA_ERROR_OK, or what is wrong with the value, with a sentence in
 * columba_options_error (which lives until the next call on these options). */
COLUMBA_API const char *columba_options_error(const struct columba_options *options);

/* "HOST[:PORT],…": nodes to begin with (any of the cluster; the rest is learned from them), at
 * most 64. HOST is an IPv4 address, an IPv6 address (in brackets if a port follows), or a host
 * name, which is looked up (/etc/hosts and DNS, without blocking) when it is connected to; all its
 * addresses are tried. INVALID. A client whose options have no contacts belongs to the cluster of
 * its environment: it takes COLUMBA_CONTACT, else 127.0.0.1, and COLUMBA_KEYSPACE unless a keyspace
 * is set. */
COLUMBA_API enum columba_error_code columba_options_set_contacts(struct columba_options *options,
                                                                 const char *contacts);
/* For calls that do not name a level. */
COLUMBA_API enum columba_error_code columba_options_set_consistency(struct columba_options *options,
                                                                    enum columba_consistency level);
/* A call's time, retries included; default 10,000. 0 is INVALID. */
COLUMBA_API enum columba_error_code columba_options_set_timeout_ms(struct columba_options *options,
                                                                   uint32_t timeout_ms);
/* Only talk to nodes of this cluster (WRONG_CLUSTER otherwise). Default: any. "" is INVALID. */
COLUMBA_API enum columba_error_code columba_options_set_cluster_name(
    struct columba_options *options, const char *name);
/*
 * The keyspace in which the client works: users, conversations and rows of other ones it neither
 * sees nor reaches, though they have the same names and, to applications, the same ids. Default:
 * the cluster's default one. "" is INVALID. One that is not there is UNKNOWN_KEYSPACE, which names
 * those that are (`columbactl keyspace create` makes one).
 */
COLUMBA_API enum columba_error_code columba_options_set_keyspace(struct columba_options *options,
                                                                 const char *name);
/* Sets the contacts from COLUMBA_CONTACT and the keyspace from COLUMBA_KEYSPACE, as the commands
 * do. A variable that is unset leaves its option as it is. INVALID, also for an empty one. */
COLUMBA_API enum columba_error_code columba_options_read_environment(
    struct columba_options *options);
/* Connections to each node, 1 to 8; default 1. */
COLUMBA_API enum columba_error_code columba_options_set_connections_per_node(
    struct columba_options *options, uint32_t count);
/* Calls under way at once; more are refused with OVERLOADED. Default 16,384. */
COLUMBA_API enum columba_error_code columba_options_set_requests_max(
    struct columba_options *options, uint32_t count);
/* A session that waits for events pings its node after this much quiet, and moves to another node
 * if that goes unanswered for as long. 250 to 600,000. By default 1,250, and the quiet grows to
 * 30,000 while a client with one session is idle. */
COLUMBA_API enum columba_error_code columba_options_set_heartbeat_ms(
    struct columba_options *options, uint32_t heartbeat_ms);
/* The client is for columba_admin only (other calls: NOT_SUPPORTED), and nodes keep a few places
 * for such clients when all of the others are taken. */
COLUMBA_API enum columba_error_code columba_options_set_administrator(
    struct columba_options *options);
/* The application key: COLUMBA_KEY_BYTES bytes, copied into locked memory and wiped with it. */
COLUMBA_API enum columba_error_code columba_options_set_key(struct columba_options *options,
                                                            const uint8_t *key);
/* The key from a file that holds 64 hexadecimal digits (white space around them is passed over),
 * or exactly 32 raw bytes. `head -c 32 /dev/urandom > FILE` makes one. IO, INVALID. */
COLUMBA_API enum columba_error_code columba_options_set_key_file(struct columba_options *options,
                                                                 const char *path);

/* Whom to trust, and who the program is: the text of an identity (or a token: columba_token_use),
 * or the file that has it, made by `columbactl keys` (docs/how-to/keys.md). With one all
 * connections are encrypted as far as the nodes, and only nodes of this cluster are talked to (else
 * NO_NODE). One that holds nothing but the cluster's public key is no secret. Without one that of
 * the file that the environment variable COLUMBA_IDENTITY names counts; without that connections
 * are plain, which only clusters on one machine allow. IO, INVALID. */
COLUMBA_API enum columba_error_code columba_options_set_identity(struct columba_options *options,
                                                                 const char *text);
COLUMBA_API enum columba_error_code columba_options_set_identity_file(
    struct columba_options *options, const char *path);

enum columba_log_level { COLUMBA_LOG_INFO = 1, COLUMBA_LOG_WARNING = 2 };

/* `text` is one line without its end, and lives until the callback returns. */
typedef void (*columba_log_callback)(enum columba_log_level level, const char *text, void *user);

/* What the client does of its own accord: nodes that come and go, connections that are given up,
 * names that cannot be looked up. Runs inside columba_dispatch, columba_future_wait and calls; it
 * may not call the library. NULL: nobody listens (the default). */
COLUMBA_API enum columba_error_code columba_options_set_log(struct columba_options *options,
                                                            columba_log_callback callback,
                                                            void *user);

/* A client; it connects when the first call needs it to. NULL on failure, with
 * the reason in out_error (which may be NULL): NO_MEMORY, IO (no file descriptors left), INVALID (a
 * variable of the environment). */
COLUMBA_API struct columba_client *columba_client_create(const struct columba_options *options,
                                                         struct columba_error_info *out_error);
/* Closes the connections. Futures that are not done become done with CANCELLED. Callbacks that have
 * not run yet run now, after everything else is gone: they may look at futures and destroy them,
 * and do nothing else with the library. All futures stay valid until they are destroyed. Takes
 * NULL. */
COLUMBA_API void columba_client_destroy(struct columba_client *client);
/* Removes the callbacks of all the client's futures, so that columba_client_destroy runs none.
 * Takes NULL. */
COLUMBA_API void columba_client_drop_callbacks(struct columba_client *client);

/* The one descriptor to poll for reading. It belongs to the client. */
COLUMBA_API int columba_fd(const struct columba_client *client);
/* Does what there is to do, and runs callbacks: at once with timeout_ms 0; else waits up to
 * timeout_ms for something to do, -1 for ever. What was asked since the last dispatch leaves now,
 * in one write for each connection. Returns the number of futures that got done. -1: no client, or
 * one of another process. */
COLUMBA_API int columba_dispatch(struct columba_client *client, int timeout_ms);

/* Makes a columba_dispatch of this client that waits, or waits next, return; columba_future_wait
 * goes on until its future is done. From any thread, and from signal handlers; the one call for
 * which this holds. The client has to live until it has returned. */
COLUMBA_API void columba_wake(struct columba_client *client);

/* --- future: results, callbacks and events ---------------------------------------------------- */

typedef void (*columba_callback)(struct columba_future *future, void *user);

/* At most one; runs once, inside a dispatch, also when the future was done before, or inside
 * columba_client_destroy. */
COLUMBA_API void columba_future_set_callback(struct columba_future *future,
                                             columba_callback callback, void *user);
/* Something of the caller's to find again; NULL at first (set_callback sets it too). */
COLUMBA_API void columba_future_set_user(struct columba_future *future, void *user);
COLUMBA_API void *columba_future_user(const struct columba_future *future);

COLUMBA_API bool columba_future_is_done(const struct columba_future *future);
/* Dispatches until the future is done; returns its code. INVALID, and it is not done: from inside a
 * callback. columba_wake does not end it. */
COLUMBA_API enum columba_error_code columba_future_wait(struct columba_future *future);
/* Of a future that is done; before, INTERNAL. */
COLUMBA_API enum columba_error_code columba_future_code(const struct columba_future *future);
/* Never NULL. Code OK and an empty text where all went well or it is not done yet. */
COLUMBA_API const struct columba_error_info *columba_future_error(
    const struct columba_future *future);
/* Forgets the result. A call under way is abandoned: what it asked may or may not be carried
 * out, and no callback runs. Takes NULL. */
COLUMBA_API void columba_future_destroy(struct columba_future *future);

enum columba_event_type {
    COLUMBA_EVENT_DONE = 1,  /* `future`, which has no callback, is done */
    COLUMBA_EVENT_NODE_UP,   /* `text`: the node that can be reached now */
    COLUMBA_EVENT_NODE_DOWN, /* `text`: the node and why it cannot be reached */
};

struct columba_event {
    enum columba_event_type type;
    struct columba_future *future;
    const char *text; /* until the next columba_event_next or dispatch */
};

/* The next event, false if there is none. Events of futures wait until they are taken, the future
 * was waited for, given a callback, or destroyed; of nodes' events the newest 64 are kept. */
COLUMBA_API bool columba_event_next(struct columba_client *client, struct columba_event *out_event);

/* --- call: what calls have in common; reaching nodes ------------------------------------------ */

/* Given to every call; NULL: all of it by default. */
struct columba_call {
    size_t size;                          /* 0, or sizeof */
    enum columba_consistency consistency; /* DEFAULT: the client's */
    uint32_t timeout_ms;                  /* 0: the client's */
    /* For a service identity: the nodes check the call as if this user had made it, and reject it
     * if that device was unlinked. A call that no user may make fails. NULL: the service's own. */
    const char *as_user;
    const char *as_device; /* may be NULL */
    /* For a caller that repeats calls by itself, with or without `as_user`: when the call was first
     * made, by columba_client_time_ms. Give every attempt the same time, and each later call a
     * greater one. A call that would undo a later write fails with TOO_LATE. Row writes take it as
     * their timestamp, and columba_mark_read and columba_conversation_clear without a message
     * cover no newer one. 0: now, and the library handles TOO_LATE. */
    uint64_t made_at_ms;
};

/* A call for a user: initialise it with COLUMBA_CALL_AS, and pass the address of `call`. */
struct columba_call_as {
    struct columba_call call;
};
#define COLUMBA_CALL_AS(user, device)                                                              \
    {                                                                                              \
        {                                                                                          \
            0, COLUMBA_CONSISTENCY_DEFAULT, 0, (user), (device), 0                                 \
        }                                                                                          \
    }

/* Done when a first node has been reached and knows us: it tells early what is wrong, and from then
 * on messages have their ids as soon as they are sent (columba_future_message). NO_NODE,
 * PROTOCOL_VERSION, WRONG_CLUSTER, TIMEOUT. */
COLUMBA_API struct columba_future *columba_connect(struct columba_client *client,
                                                   const struct columba_call *call);

/* The cluster's Unix time, whatever this machine's clock says. 0 until a node has been reached. */
COLUMBA_API uint64_t columba_client_time_ms(struct columba_client *client);

/* A round trip to a node: "HOST[:PORT]" of any node of the cluster, its name, or NULL for any.
 * NO_NODE, TIMEOUT, NOT_FOUND (no such node). */
COLUMBA_API struct columba_future *columba_ping(struct columba_client *client, const char *node,
                                                const struct columba_call *call);

/* --- send: messages --------------------------------------------------------------------------- */

#define COLUMBA_TYPE_TEXT 1
#define COLUMBA_TYPE_IMAGE 2
#define COLUMBA_TYPE_FILE 3
#define COLUMBA_TYPE_AUDIO 4
#define COLUMBA_TYPE_VIDEO 5
#define COLUMBA_TYPE_SYSTEM 6
#define COLUMBA_TYPE_SECURE 7 /* columba_secure.h gives it to what it seals; it seals nothing */

#define COLUMBA_MENTIONS_MAX 64
#define COLUMBA_MEDIA_HASH_BYTES 32
#define COLUMBA_LIFETIME_MAX_S 316224000 /* ten years */

/* What a message says beside its text. Nodes can read it; where a key is set, the body is bound to
 * it, so they cannot change it. */
struct columba_envelope {
    struct columba_id reply_to; /* a message of the same conversation, there or not; zero: none */
    const struct columba_id *mentions; /* users (columba_user_id), in any order */
    size_t mention_count;              /* at most COLUMBA_MENTIONS_MAX */
    bool mentions_everybody;
    /* How long the message is to be read, in seconds from the time in its id; 0: for ever; at most
     * COLUMBA_LIFETIME_MAX_S. */
    uint32_t lifetime_s;
    uint64_t media_bytes;      /* the size of what media_url names; 0: not said */
    const uint8_t *media_hash; /* its hash, COLUMBA_MEDIA_HASH_BYTES of the application's; NULL */
};

struct columba_message_send {
    size_t size;      /* 0, or sizeof */
    const char *from; /* user */
    const char *to;   /* conversation */
    const void *body;
    size_t body_bytes;
    uint8_t type;          /* 0: COLUMBA_TYPE_TEXT */
    const char *media_url; /* NULL: none */
    /* NULL: the library makes one. To repeat a send whose outcome is not known, give the id it
     * had, and the same body and created_at_ms. */
    const struct columba_id *message;
    uint64_t created_at_ms; /* 0: the time in the id; at most COLUMBA_TIME_MAX_MS */
    const struct columba_envelope *envelope; /* NULL: nothing beside the text */
    /* In place of `to`, a user: the direct conversation with it, which is made if there is none. */
    const char *to_user;
    /* A message whose id is older than this when it arrives, behind a newer message, gets a new id,
     * so that it does not count as read. columba_future_message has that id when the call is done,
     * and repeating the send with either id stores one message. 0: COLUMBA_MOVE_AFTER_MS, which is
     * also the minimum. Pass COLUMBA_MOVE_NEVER for a body that you have bound to its id. */
    uint32_t move_after_ms;
};
#define COLUMBA_MOVE_AFTER_MS 2000
/* The message keeps its id. If it is late, it may count as read before anybody has seen it. */
#define COLUMBA_MOVE_NEVER 4294967295u

/* Sends a message that the nodes can read, unless an application key is set; for the members'
 * devices alone: columba_secure_send. Its id carries the nodes' time, whatever the device's clock
 * says. Errors: UNKNOWN_CONVERSATION, NOT_A_MEMBER, NOT_ALLOWED (only admins send there; or this
 * client has the sender's keys open, and they encrypt there), TOO_LARGE, CLOCK_AHEAD, ID_CONFLICT,
 * WRONG_SENDER, INVALID (a name), and those of any call. */
COLUMBA_API struct columba_future *columba_send(struct columba_client *client,
                                                const struct columba_message_send *send,
                                                const struct columba_call *call);
/* The message id of a columba_send: there as soon as the call returned, or, where the client had
 * not reached any node yet, as soon as it has. Until then it is zero, and nothing was sent; so it
 * is at the end of a call that was refused for its arguments, or never reached a node. A late
 * message gets a new id, so read it again when the call is done. */
COLUMBA_API struct columba_id columba_future_message(const struct columba_future *future);

/* --- change: messages that were sent -------------------------------------------------------- */

struct columba_message_edit {
    size_t size;      /* 0, or sizeof */
    const char *from; /* the message's sender */
    const char *conversation;
    struct columba_id message;
    const void *body; /* in the old one's place */
    size_t body_bytes;
    uint8_t type;          /* 0: it stays; COLUMBA_TYPE_TEXT if the medium is removed */
    const char *media_url; /* NULL: it stays, with its size and hash; "": none any more */
    /* NULL: the library makes one. To repeat an edit whose outcome is not known, give the id it had
     * (columba_future_change), and the same body and edited_at_ms. */
    const struct columba_id *change;
    uint64_t edited_at_ms; /* 0: the time in the change's id; at most COLUMBA_TIME_MAX_MS */
    /* What the new text mentions (nobody is told anew), and its medium. What the message replies to
     * and its lifetime stay as they are: here they are INVALID. NULL: the mentions stay. */
    const struct columba_envelope *envelope;
};

/* Puts another text in the place of a message's, sealed like it if a key is set. Of two edits the
 * later one is shown; each has the number of the one it followed, and one more, so two that raced
 * count as one. Repeated with the change's id it is one edit, and never takes the place of a later
 * one. Members with a log of their own are told. Errors: UNKNOWN_MESSAGE, NOT_THE_SENDER (somebody
 * else sent it), MESSAGE_DELETED, UNKNOWN_CONVERSATION, NOT_A_MEMBER, TOO_LARGE, CLOCK_AHEAD,
 * WRONG_SENDER (the change's id was made for somebody else), ID_CONFLICT (it names another change),
 * NOT_ALLOWED (only admins send there, or the message is end-to-end encrypted), INVALID, and those
 * of any call. Unless type, media_url and envelope are all given, the message is read first, and
 * the edit fails if it cannot keep them: WRONG_KEY (the key does not authenticate them), UNDECIDED,
 * MALFORMED. */
COLUMBA_API struct columba_future *columba_edit(struct columba_client *client,
                                                const struct columba_message_edit *edit,
                                                const struct columba_call *call);

/* For a service or an operator: delete anybody's message. `from` need not be a member. */
#define COLUMBA_DELETE_AS_MODERATOR 1u
/* Delete an end-to-end encrypted message on the nodes, although devices will keep it. */
#define COLUMBA_DELETE_UNSIGNED 2u

struct columba_message_delete {
    size_t size;      /* 0, or sizeof */
    const char *from; /* the message's sender */
    const char *conversation;
    struct columba_id message;
    const struct columba_id *change; /* as in columba_message_edit */
    bool only_for_me;                /* `from`, a current or former member, whoever sent it */
    uint64_t flags;                  /* COLUMBA_DELETE_… */
};

/* Deletes a message for everyone, for good: neither its text nor an edit's is returned by anything
 * again, whatever came at the same time or comes later. A page shows that it stood there and who
 * sent it; it is not unread any more. Deleting what is deleted is OK. Errors: as columba_edit's,
 * but MESSAGE_DELETED. Admins and owners may delete any message that they can read.
 * NOT_ALLOWED: it is end-to-end encrypted, which takes columba_secure_delete.
 *
 * only_for_me: the message stays for the others, and is gone from what `from` reads, on all of
 * their devices, and from their unread ones. If its sender deletes it for everyone later, everybody
 * sees that a message stood there. Errors: as columba_react's. */
COLUMBA_API struct columba_future *columba_delete(struct columba_client *client,
                                                  const struct columba_message_delete *delete_,
                                                  const struct columba_call *call);
struct columba_message_react {
    size_t size;      /* 0, or sizeof */
    const char *from; /* who reacts: any member */
    const char *conversation;
    struct columba_id message;
    const char *reaction;            /* at most COLUMBA_REACTION_MAX_BYTES; NULL or "": take back */
    const struct columba_id *change; /* as in columba_message_edit */
};

/* A member's one reaction to a message, in the place of an earlier one; sealed if a key is set.
 * Errors: as columba_edit's, but NOT_THE_SENDER, and it takes no right to send; UNKNOWN_MESSAGE
 * also of one that the member may not read; TOO_LARGE also if the message carries as many reactions
 * and columns as it can (36 KiB). */
COLUMBA_API struct columba_future *columba_react(struct columba_client *client,
                                                 const struct columba_message_react *react,
                                                 const struct columba_call *call);

struct columba_message_column {
    size_t size;      /* 0, or sizeof */
    const char *from; /* any member */
    const char *conversation;
    struct columba_id message;
    const char *name; /* 1 to COLUMBA_COLUMN_NAME_MAX_BYTES bytes, as names of users */
    const void *value;
    size_t value_bytes;              /* at most COLUMBA_COLUMN_MAX_BYTES; NULL or "" removes it */
    const struct columba_id *change; /* as in columba_message_edit */
};

/* A column of the application's on a message: whoever sets it last wins. The value is sealed if a
 * key is set, the name is not. Errors: as columba_react's. */
COLUMBA_API struct columba_future *columba_set_column(struct columba_client *client,
                                                      const struct columba_message_column *column,
                                                      const struct columba_call *call);
#define COLUMBA_PINS_MAX 50

struct columba_message_pin {
    size_t size;      /* 0, or sizeof */
    const char *from; /* any member */
    const char *conversation;
    struct columba_id message;
    bool is_taken_down;              /* else it is pinned */
    const struct columba_id *change; /* as in columba_message_edit */
};

/* Pins a message for all members, or takes it down; whoever does it last wins. columba_history with
 * only_pinned reads them. Errors: as columba_react's; TOO_MANY_PINS: COLUMBA_PINS_MAX are pinned
 * (those that are deleted or over do not count). */
COLUMBA_API struct columba_future *columba_pin(struct columba_client *client,
                                               const struct columba_message_pin *pin,
                                               const struct columba_call *call);
/* The id of the change that a columba_edit, _delete, _react, _set_column or _pin makes; when it is
 * there: as columba_future_message. */
COLUMBA_API struct columba_id columba_future_change(const struct columba_future *future);

/* --- conversation: conversations and their members -------------------------------------------- */

enum columba_kind {
    COLUMBA_KIND_BY_MEMBERS = 0, /* two: direct; more: group; over the fan-out limit: broadcast */
    COLUMBA_KIND_DIRECT = 1,
    COLUMBA_KIND_GROUP = 2,
    COLUMBA_KIND_BROADCAST = 3,
};

#define COLUMBA_AVATAR_MAX_BYTES 2048
#define COLUMBA_FIELDS_MAX 16
#define COLUMBA_FIELDS_MAX_BYTES 4096 /* all names and values together */

/* An application's field of a conversation or a profile. A list ends with a NULL name. */
struct columba_attribute {
    const char *name;  /* as that of a message's column; unique in its list */
    const char *value; /* UTF-8 */
};

/* What the nodes accept in a conversation. A setting only rises, so ENCRYPTED is permanent. */
enum columba_encryption {
    COLUMBA_ENCRYPTION_UNSET = 0,     /* both kinds */
    COLUMBA_ENCRYPTION_PLAIN = 1,     /* nothing that is end-to-end encrypted */
    COLUMBA_ENCRYPTION_ENCRYPTED = 2, /* nothing else */
};

struct columba_conversation_new {
    size_t size; /* 0, or sizeof */
    const char *name;
    const char *const *members; /* users; at most COLUMBA_MEMBERS_MAX in one call */
    size_t member_count;
    enum columba_kind kind;
    uint64_t created_at_ms; /* 0: now */
    /* The user who makes it: a member too, and its owner. Members are told of it. NULL: an
     * administrator or an import; the first member is the owner, and the first message tells. */
    const char *by;
    /* As in columba_conversation_change; ignored when joining. */
    const char *title;
    const char *avatar;
    const struct columba_attribute *fields;
    /* NOT_ALLOWED when joining one with another setting. UNSET: a new conversation is ENCRYPTED if
     * the client has the device keys of `by`. */
    enum columba_encryption encryption;
    /* If the name exists, add the missing members to that conversation, whoever owns it. */
    bool may_join;
    bool generates_name; /* `name` is NULL; see columba_future_conversation_name */
};

/* Creates a conversation. A name that exists fails with ALREADY_EXISTS, unless the call is a retry
 * with the same `made_at_ms` and members, `may_join` is set, or it is a columba_direct_name. With
 * created_at_ms and without `by` it is an import: who has left, or was removed, stays out. A direct
 * one with a third member is a group. Done when all members are in. INVALID, TOO_LARGE,
 * NOT_A_MEMBER (`by` is not in the one to join). */
COLUMBA_API struct columba_future *columba_conversation_create(
    struct columba_client *client, const struct columba_conversation_new *create,
    const struct columba_call *call);

/* The conversation that columba_conversation_create or a send to a user has used. After an erasure,
 * two users' direct conversation has another name than columba_direct_name. NULL: the future is of
 * another call, or has not succeeded. */
COLUMBA_API const char *columba_future_conversation_name(const struct columba_future *future);

/* Since when somebody who is added reads. */
enum columba_history_from { COLUMBA_HISTORY_FROM_START = 1, COLUMBA_HISTORY_FROM_JOINING = 2 };

enum columba_who { COLUMBA_WHO_ALL = 1, COLUMBA_WHO_ADMINS = 2 /* and owners */ };

#define COLUMBA_RETENTION_FOREVER UINT32_MAX

/* What is 0 or NULL stays as it is. */
struct columba_conversation_change {
    size_t size;    /* 0, or sizeof */
    const char *by; /* the user who does it; NULL: an administrator */
    const char *conversation;
    const char *title; /* one line, in any Unicode form; "": none any more */
    enum columba_history_from history;
    enum columba_who may_send;
    enum columba_who may_add;
    /* How long messages are to be read that are sent from then on, in seconds from the time in
     * their ids (as `lifetime_s` of an envelope; the shorter one counts). At most
     * COLUMBA_LIFETIME_MAX_S, or COLUMBA_RETENTION_FOREVER. */
    uint32_t retention_s;
    const char *avatar;                     /* one line, usually a URL; "": none */
    const struct columba_attribute *fields; /* replaces all fields */
    enum columba_encryption encryption;
};

/* Sets what holds for all members: admins and owners may, in a direct conversation both. Whoever
 * sends after it was acknowledged meets it, as columba_members_add. `history` is for those who are
 * added from then on. A client with the device keys of `by` encrypts a group's title and avatar,
 * unless `encryption` is PLAIN or its store writes plain messages there. UNKNOWN_CONVERSATION,
 * NOT_A_MEMBER, NOT_ALLOWED, INVALID, TOO_LARGE, and then the errors of columba_secure_send. */
COLUMBA_API struct columba_future *columba_conversation_set(
    struct columba_client *client, const struct columba_conversation_change *change,
    const struct columba_call *call);

/* The name of the direct conversation of two users, which is the same whoever asks: columba_send
 * with `to_user` makes it. To all other users it is an UNKNOWN_CONVERSATION. False, and nothing
 * written: one of them is no name, or both are one. */
COLUMBA_API bool columba_direct_name(const char *user, const char *other,
                                     char out_name[COLUMBA_NAME_MAX_BYTES + 1]);

struct columba_conversation {
    struct columba_id id;
    const char *name;
    enum columba_kind kind;
    uint64_t created_at_ms;
    uint64_t membership_version;
    bool is_channel;   /* more members than a message is fanned out to */
    const char *title; /* "": none */
    enum columba_history_from history;
    enum columba_who may_send;
    enum columba_who may_add;
    uint32_t retention_s; /* its own or, if shorter, the keyspace's; 0: messages stay */
    const char *avatar;   /* "": none */
    const struct columba_attribute *fields; /* never NULL */
};

/* UNKNOWN_CONVERSATION. */
COLUMBA_API struct columba_future *columba_conversation_get(struct columba_client *client,
                                                            const char *name,
                                                            const struct columba_call *call);
/* Of a columba_conversation_get that is done; NULL otherwise. */
COLUMBA_API const struct columba_conversation *columba_future_conversation(
    const struct columba_future *future);
/* The setting of that conversation (index 0), or of one in the result of columba_conversations.
 * UNSET if there is none. */
COLUMBA_API enum columba_encryption columba_future_encryption(const struct columba_future *future,
                                                              size_t index);

struct columba_members_read {
    size_t size; /* 0, or sizeof */
    const char *conversation;
    const struct columba_id *after; /* exclusive, a user's id; NULL: from the start */
    uint32_t limit;                 /* 0: COLUMBA_PAGE_MAX_ROWS */
    const char *reader;             /* the user who reads, a member; NULL: an administrator */
};

enum columba_role { COLUMBA_ROLE_MEMBER = 1, COLUMBA_ROLE_ADMIN = 2, COLUMBA_ROLE_OWNER = 3 };

struct columba_member {
    struct columba_id user;
    const char *name;
    struct columba_id delivered_up_to; /* message ids; zero: none yet */
    struct columba_id read_up_to;
    uint64_t joined_at_ms;
    enum columba_role role;
};

struct columba_member_page {
    const struct columba_member *members; /* by user id */
    size_t count;
    bool more; /* go on after the last one */
};

/* UNKNOWN_CONVERSATION, NOT_A_MEMBER. */
COLUMBA_API struct columba_future *columba_members(struct columba_client *client,
                                                   const struct columba_members_read *read,
                                                   const struct columba_call *call);
/* Of a columba_members that is done; NULL otherwise. */
COLUMBA_API const struct columba_member_page *columba_future_members(
    const struct columba_future *future);

struct columba_members_change {
    size_t size;    /* 0, or sizeof */
    const char *by; /* the user who does it; NULL: an administrator, who may do everything */
    const char *conversation;
    const char *const *members; /* users; at most COLUMBA_MEMBERS_MAX in one call */
    size_t member_count;
    enum columba_role role; /* to add with (0: a plain member), or to set */
};

/* Members come, go, or have another role. Whoever sends after such a call was acknowledged meets
 * it: nobody who was added is missed, nobody who was removed receives what is sent from then on.
 * What is so already stays so, and is no error. The members are told. Add: any member may; with a
 * role: owners. Remove: everybody themselves (they leave), admins plain members, owners everybody.
 * Set a role: owners. UNKNOWN_CONVERSATION; NOT_A_MEMBER (`by`, or a user to be removed or given a
 * role, was never in it); NOT_ALLOWED; INVALID; TOO_LARGE. */
COLUMBA_API struct columba_future *columba_members_add(struct columba_client *client,
                                                       const struct columba_members_change *change,
                                                       const struct columba_call *call);
COLUMBA_API struct columba_future *columba_members_remove(
    struct columba_client *client, const struct columba_members_change *change,
    const struct columba_call *call);
COLUMBA_API struct columba_future *columba_members_set_role(
    struct columba_client *client, const struct columba_members_change *change,
    const struct columba_call *call);

/* --- history: pages of messages --------------------------------------------------------------- */

struct columba_history_read {
    size_t size; /* 0, or sizeof */
    const char *conversation;
    const struct columba_id *before; /* exclusive; NULL: no bound */
    const struct columba_id *after;  /* exclusive; NULL: no bound */
    uint32_t limit;                  /* 0: 50; at most COLUMBA_PAGE_MAX_ROWS */
    bool oldest_first;               /* else newest first */
    bool without_deleted;            /* else it is shown that something stood there */
    uint8_t type;                    /* only messages of this type; 0: of any */
    const char *from;                /* only messages that this user sent; NULL: anybody's */
    /* The user who reads: what was sent while it was a member (from the start, if the conversation
     * was set so when it was added), without what it deleted for itself. NULL: an administrator,
     * who reads everything. */
    const char *reader;
    bool only_pinned; /* newest first; INVALID with oldest_first */
    /* Half of the limit (of two at least) up to this message, or before this time (Unix ms), and
     * half behind it.
     * Neither goes with before, after or only_pinned. NULL, 0: none. */
    const struct columba_id *around;
    uint64_t at_ms;
    /* A thread: only the direct replies to this message, without deleted ones. INVALID with
     * only_pinned. */
    const struct columba_id *replies_to;
    bool with_reply_counts; /* fills in reply_count, for which the node reads the replies */
};
#define COLUMBA_REPLY_COUNT_MAX 1000

struct columba_reaction {
    struct columba_id user;
    const char *text; /* "" with a problem */
    bool is_encrypted;
    enum columba_error_code problem; /* OK, WRONG_KEY */
};

struct columba_reaction_total {
    const char *text; /* "": all that are encrypted, or not among the 32 most frequent */
    uint64_t count;
};

struct columba_column {
    const char *name;
    const void *value; /* followed by a NUL that is not counted */
    size_t value_bytes;
    bool is_encrypted;
    enum columba_error_code problem; /* OK, WRONG_KEY */
};

struct columba_message {
    struct columba_id id;
    const char *from;
    const void *body; /* opened; followed by a NUL that is not counted */
    size_t body_bytes;
    const char *media_url; /* "" if there is none */
    uint64_t created_at_ms;
    uint64_t epoch;
    uint8_t type;
    /* It was stored sealed. With a key set, false means that whoever runs the nodes could read it
     * and could have written it. In a device's session and store (columba_secure.h) it is false
     * also for what has only the application's key. */
    bool is_encrypted;
    /* OK; WRONG_KEY: sealed, and no key is set, or with another key, or it was altered
     * (problem_text says which): body is empty then. MALFORMED: a stored message that does not
     * parse. UNDECIDED: two bodies were sent under its id, and a replica that would tell which one
     * stays is away; read again later: the same body then stays for ever. Its `from` is "" and
     * created_at_ms the id's. */
    enum columba_error_code problem;
    const char *problem_text; /* "" for OK */
    /* Edited so often (edits that raced count once), the last time then; body, type, media_url,
     * epoch and is_encrypted are the newest edit's. 0: never. */
    uint32_t edit_number;
    bool is_deleted; /* for everyone: nothing is left but id and from; created_at_ms is the id's */
    uint64_t edited_at_ms;
    const struct columba_reaction *reactions; /* by user id */
    size_t reaction_count;
    const struct columba_column *columns; /* of the application, by name */
    size_t column_count;
    /* Never NULL. Mentions and medium are the newest edit's. */
    const struct columba_envelope *envelope;
    /* When it is over, and whoever keeps a copy forgets it: by its own lifetime or, if that is
     * shorter, by what its conversation allowed when it was sent. 0: never. */
    uint64_t expires_at_ms;
    struct columba_id pinned_by; /* zero: it is not pinned */
    /* NULL: `reactions` is complete. Otherwise that has about the first thousand and the reader's
     * own, and these count all: most frequent first, up to one whose count is 0. */
    const struct columba_reaction_total *reaction_totals;
    /* With with_reply_counts: the messages in its thread, up to COLUMBA_REPLY_COUNT_MAX. */
    uint32_t reply_count;
    bool reply_count_is_at_least; /* counting stopped, and there may be more */
};

struct columba_history_page {
    const struct columba_message *messages; /* in the order asked for */
    size_t count;
    /* The bound was not reached: go on with before (oldest_first: after) set to `next`. A page may
     * hold fewer than asked for, even none, and there are more all the same: bodies are large, or
     * much of what was looked at is not to be shown. */
    bool more;
    /* Of a page around something: there are others in front of the first one, to be read in the
     * other order from `back` on. */
    bool more_back;
    struct columba_id next;
    struct columba_id back;
};

/* UNKNOWN_CONVERSATION, NOT_A_MEMBER (the reader never was one). */
COLUMBA_API struct columba_future *columba_history(struct columba_client *client,
                                                   const struct columba_history_read *read,
                                                   const struct columba_call *call);
/* Of a columba_history that is done; NULL otherwise. */
COLUMBA_API const struct columba_history_page *columba_future_history(
    const struct columba_future *future);

/* --- inbox: what is new for a user ------------------------------------------------------------ */

/* Where a page of an inbox ended: for the next columba_inbox of the same user, and nothing else. */
struct columba_inbox_cursor {
    uint8_t bytes[40];
};

/* Lists of an inbox, each in order of activity. What an application shows first are the pinned ones
 * and MAIN, asked for side by side. */
enum columba_inbox_list {
    COLUMBA_INBOX_ALL = 0,
    COLUMBA_INBOX_UNREAD = 1, /* with unread messages, or marked as unread */
    COLUMBA_INBOX_MAIN = 2,   /* neither pinned nor archived */
    COLUMBA_INBOX_PINNED = 3, /* and not archived */
    COLUMBA_INBOX_ARCHIVED = 4,
    /* Message requests that are neither archived nor left. None is UNREAD, MAIN or PINNED. */
    COLUMBA_INBOX_REQUESTS = 5,
};

/* Conversations on a page with their newest messages. */
#define COLUMBA_PREVIEWS_MAX 100

struct columba_inbox_read {
    size_t size; /* 0, or sizeof */
    const char *user;
    const struct columba_inbox_cursor
        *cursor;    /* a page's `next`, of the same list; NULL: the first */
    uint32_t limit; /* 0: 100; at most COLUMBA_INBOX_MAX_ROWS */
    enum columba_inbox_list list;
    /* With each conversation's newest message: a page then has at most COLUMBA_PREVIEWS_MAX. */
    bool with_previews;
    const char *conversation; /* only this one, if the user has it; NULL: all */
    /* With the titles that members have set, which takes a small request for each conversation. */
    bool with_titles;
    /* In place of `cursor`: go on behind this conversation's entry. NULL: the first page. */
    const struct columba_id *after;
    /* Ordered by conversation id, not by activity; page with `after`. Reads the whole list. */
    bool by_id;
};

struct columba_inbox_entry {
    struct columba_id conversation;
    const char *name;         /* the conversation's; "" if it cannot be found out now */
    struct columba_id last;   /* newest message; zero: none yet */
    struct columba_id marker; /* read up to here; zero: nothing */
    uint32_t unread;
    bool unread_is_at_least; /* there may be more than `unread` */
    bool has_unread;         /* false: a channel that cannot be read now, or is one too many */
    bool has_left;           /* the user is no member any more: nothing new comes */
    /* What the user has chosen with columba_inbox_set. */
    bool is_archived;
    bool is_pinned;
    bool is_marked_unread;
    uint64_t muted_until_ms; /* Unix ms; 0: not muted */
    uint32_t mentions;       /* unread messages that mention the user; counted up to 200 */
    /* What the user has begun to write, opened; "" if there is nothing, or it cannot be read:
     * draft_problem is WRONG_KEY then. */
    enum columba_error_code draft_problem;
    const char *draft;
    size_t draft_bytes;
    /* The newest message as a history shows it, without reactions and columns; of a deleted one,
     * that it was deleted. Where `last` has expired, or the user has deleted it for themselves, it
     * is the message before. NULL: it was not asked for, there is none, or it cannot be read now.
     */
    const struct columba_message *preview;
    /* What people call it: of a direct conversation the other user, if its name tells; of
     * another, with_titles, as it was set; else its name. */
    const char *title;
    bool is_request; /* a message request (columba_contact.h) that is not accepted */
    /* With with_titles: who added the user. Show it with `title`, which a stranger may have chosen.
     * "": a `direct:` conversation, no other user did, or it is not recorded. */
    const char *added_by;
    const struct columba_id *cleared_up_to; /* by columba_conversation_clear; NULL: never */
};

struct columba_inbox_page {
    const struct columba_inbox_entry *entries; /* newest `last` first, from page to page */
    size_t count;                              /* may be less than `limit` where others follow */
    bool more; /* go on with `next`; what gets a message meanwhile is at the front again */
    struct columba_inbox_cursor next;
};

/* A conversation is on the page that its newest message belongs to, however the nodes differ at
 * that moment. INVALID: a cursor that no page of this user's list gave. */
COLUMBA_API struct columba_future *columba_inbox(struct columba_client *client,
                                                 const struct columba_inbox_read *read,
                                                 const struct columba_call *call);
/* Of a columba_inbox that is done; NULL otherwise. */
COLUMBA_API const struct columba_inbox_page *columba_future_inbox(
    const struct columba_future *future);

#define COLUMBA_MUTED_FOR_EVER ((uint64_t)COLUMBA_TIME_MAX_MS)
#define COLUMBA_DRAFT_MAX_BYTES 4096

/* What to set of a conversation in a user's inbox, or'ed. */
#define COLUMBA_INBOX_SET_MUTED 1
#define COLUMBA_INBOX_SET_ARCHIVED 2
#define COLUMBA_INBOX_SET_PINNED 4
#define COLUMBA_INBOX_SET_MARKED_UNREAD 8
#define COLUMBA_INBOX_SET_DRAFT 16
#define COLUMBA_INBOX_SET_ACCEPTED 32 /* a message request is none any more; it has no value */

struct columba_inbox_choice {
    size_t size; /* 0, or sizeof */
    const char *user;
    const char *conversation;
    uint32_t set; /* COLUMBA_INBOX_SET_…: those below that are meant; the others stay */
    bool is_archived;
    bool is_pinned;
    bool is_marked_unread;   /* the read marker stays where it is */
    uint64_t muted_until_ms; /* 0: not muted */
    const char *draft;       /* sealed like a message if a key is set; NULL or "": none any more */
};

/* For all devices of the user. Two devices that set different things both get theirs; of two that
 * set the same, the later one does. UNKNOWN_CONVERSATION, NOT_A_MEMBER; INVALID: nothing to be set;
 * TOO_LARGE: a draft above COLUMBA_DRAFT_MAX_BYTES. */
COLUMBA_API struct columba_future *columba_inbox_set(struct columba_client *client,
                                                     const struct columba_inbox_choice *choice,
                                                     const struct columba_call *call);

/* Moves the user's read marker up to a message, or to the newest one if up_to is NULL; it never
 * moves back. A mark of unread stays. UNKNOWN_CONVERSATION; UNKNOWN_MESSAGE:
 * ahead of the newest one. */
COLUMBA_API struct columba_future *columba_mark_read(struct columba_client *client,
                                                     const char *user, const char *conversation,
                                                     const struct columba_id *up_to,
                                                     const struct columba_call *call);

/* --- receipts: who has got and read a message ------------------------------------------------- */

/*
 * Nothing is stored for each message: a member has two marks in a conversation, up to where
 * messages were delivered, and up to where they were read. They only move forward, and what was
 * read was delivered. A session marks as delivered what its device has confirmed; columba_mark_read
 * marks as read.
 */
enum columba_receipt_status {
    COLUMBA_RECEIPT_SENT = 1, /* stored by the nodes */
    COLUMBA_RECEIPT_DELIVERED = 2,
    COLUMBA_RECEIPT_READ = 3,
};

struct columba_receipt {
    struct columba_id user;
    const char *name;
    enum columba_receipt_status status;
};

struct columba_receipt_list {
    struct columba_id message;
    /* The least of the recipients': READ once all have read it. Without recipients SENT. */
    enum columba_receipt_status status;
    size_t delivered; /* so many of them, read or not */
    size_t read;
    /* The members but its sender, as far as they were there when it was sent; who has left does not
     * count any more. By user id. */
    const struct columba_receipt *receipts;
    size_t count;
};

/* Of a message, or of the newest one if `message` is NULL. UNKNOWN_CONVERSATION, UNKNOWN_MESSAGE;
 * TOO_LARGE: a channel. */
COLUMBA_API struct columba_future *columba_receipts(struct columba_client *client,
                                                    const char *conversation,
                                                    const struct columba_id *message,
                                                    const struct columba_call *call);
/* Of a columba_receipts that is done; NULL otherwise. */
COLUMBA_API const struct columba_receipt_list *columba_future_receipts(
    const struct columba_future *future);

/* For devices without a session: the user's messages up to this one have come. Never moves back.
 * INVALID; UNKNOWN_MESSAGE: ahead of the newest message; CLOCK_AHEAD: an id from the future;
 * NOT_A_MEMBER: the user never was one. */
COLUMBA_API struct columba_future *columba_mark_delivered(struct columba_client *client,
                                                          const char *user,
                                                          const char *conversation,
                                                          const struct columba_id *up_to,
                                                          const struct columba_call *call);

/* --- import: history that was written elsewhere ----------------------------------------------- */

struct columba_import_message {
    struct columba_id id; /* columba_message_id_make, the same each time */
    const char *from;
    const void *body;
    size_t body_bytes;
    uint64_t created_at_ms;
    uint8_t type;                            /* 0: COLUMBA_TYPE_TEXT */
    const char *media_url;                   /* NULL: none */
    const struct columba_envelope *envelope; /* NULL: nothing beside the text */
    uint32_t retention_s; /* it expires this long after its id's time at the latest; 0: no limit */
};

/* Stores messages as they are, sealed if a key is set, without telling anybody: no unread, no
 * fan-out. What is there already stays as it is. All or nothing is not promised: a call that failed
 * is repeated. At most COLUMBA_IMPORT_MAX_ROWS and COLUMBA_IMPORT_MAX_BYTES (TOO_LARGE). */
COLUMBA_API struct columba_future *columba_history_import(
    struct columba_client *client, const char *conversation,
    const struct columba_import_message *messages, size_t count, const struct columba_call *call);
/* Of a columba_history_import that is done: how many of its messages differ from what is stored
 * under their ids. What is stored was kept. 0 otherwise. */
COLUMBA_API uint32_t columba_future_differing(const struct columba_future *future);

struct columba_import_inbox {
    const char *user;
    const char *conversation;
    struct columba_id last;   /* newest message */
    struct columba_id marker; /* read up to here */
    bool is_channel;          /* the conversation is a channel */
};

/* Writes inbox rows of any users, and each marker as that member's read_up_to; what is there
 * already is only ever moved forward. At most COLUMBA_IMPORT_MAX_ROWS. */
COLUMBA_API struct columba_future *columba_inbox_import(struct columba_client *client,
                                                        const struct columba_import_inbox *rows,
                                                        size_t count,
                                                        const struct columba_call *call);

/* --- admin: questions to one node ------------------------------------------------------------- */

/* Asks one node: "HOST[:PORT]" of any node of the cluster, its name, or NULL for the first contact
 * that answers. Never repeated by the library. INVALID: an unknown command or wrong arguments;
 * NOT_FOUND: no such node. */
COLUMBA_API struct columba_future *columba_admin(struct columba_client *client, const char *node,
                                                 const char *command, const char *const *arguments,
                                                 size_t argument_count,
                                                 const struct columba_call *call);
/* The answer, one JSON object, of a columba_admin that is done; NULL otherwise. */
COLUMBA_API const char *columba_future_json(const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#include "columba_cas.h"
#include "columba_contact.h"
#include "columba_identity.h"
#include "columba_records.h"
#include "columba_row.h"
#include "columba_session.h"
#include "columba_table.h"

#endif
