/*
 * What the parts of libcolumba share.
 *
 *   options.c, contacts.c, key_file.c   what a client is made from
 *   identity.c     identities for users
 *   library.c      the client: effects of the core carried out, dispatch, events
 *   socket.c       connections: addresses, bytes in and out
 *   socket_buffer.c, socket_channel.c   what socket.c works with: bytes on their way, and sealed
 * ones host.h         what the system does future.c       futures call.c         what all calls
 * have in common call_envelope.c   what a message says beside its text call_*.c       the calls,
 * one group each name_cache.c   names of conversations, by id alarm.c        what the library does
 * of its own accord at a time store/         the device's store (columba_store.h), on top of all of
 * these public.c       ids, names of errors and levels
 *
 * The core (client/core) decides; here its effects become system calls and its completions become
 * the results of futures. No code of the caller's runs but in dispatch_callbacks.
 */
#ifndef COLUMBA_CLIENT_LIBRARY_H
#define COLUMBA_CLIENT_LIBRARY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/error.h"
#include "base/list.h"
#include "client/core/client.h"
#include "client/core/seal.h"
#include "client/include/columba.h"
#include "client/include/columba_erase.h"
#include "client/include/columba_files.h"
#include "client/include/columba_gateway.h"
#include "client/include/columba_moderation.h"
#include "client/include/columba_profile.h"
#include "client/include/columba_report.h"
#include "client/include/columba_secure.h"
#include "client/include/columba_store.h"
#include "client/include/columba_trace.h"
#include "client/runtime/arguments.h"
#include "client/runtime/host.h"
#include "client/runtime/loads.h"
#include "proto/codec.h"
#include "proto/delegation.h"
#include "client/runtime/title_digests.h"
#include "proto/encryption.h"
#include "trust/enrolment.h"

/* Arguments and results of one call: the largest page, opened, twice over. */
#define FUTURE_ARENA_MAX_BYTES (8u * MIB)
/* Bytes of calls under way; more are refused with OVERLOADED before memory grows. */
#define CALL_BYTES_MAX (64u * MIB)
/* Futures kept for the next calls: as many as a busy program has under way. */
#define FUTURES_KEPT_MAX 1024u
/* News of nodes that nobody took. */
#define NODE_EVENTS_MAX 64u
/* Conversation names kept at least. A client that allows many requests serves many users. */
#define NAME_CACHE_SIZE 4096u
#define REQUESTS_PER_CACHED_NAME 4U
/* Of what handshakes remember: three rows for each node that was met, 64 bytes each. */
#define HANDSHAKE_MEMO_ROWS 512u
/* Lookups of names that one inbox page has under way at once. */
#define NAME_LOOKUPS_MAX 64u

struct columba_options {
    struct client_contact contacts[CLIENT_CONTACTS_MAX];
    uint32_t contact_count;
    bool has_own_contacts; /* not the default ones */
    char *contact_text;    /* what the contacts are views into */
    enum columba_consistency consistency;
    uint32_t timeout_ms;
    uint32_t connections_per_node;
    uint32_t heartbeat_ms;
    uint32_t requests_max;
    bool is_administrator;
    bool is_single_address;
    struct login_options *login; /* NULL: none of them is set */
    char cluster_name[COLUMBA_NAME_MAX_BYTES + 1];
    char keyspace[COLUMBA_KEYSPACE_MAX_BYTES + 1];
    struct seal_key *key;          /* locked memory; NULL: none */
    struct identity *identity;     /* the same */
    struct revoked_nodes *revoked; /* revocations.h */
    columba_log_callback log;      /* NULL: nobody listens */
    void *log_user;
    char error[COLUMBA_ERROR_TEXT_BYTES];
};

/* Gives options without contacts of their own the environment's. On failure, `error` has the
 * reason. */
enum columba_error_code options_locate(struct columba_options *options);

struct columba_future;
struct content;

#define FORKED_TEXT "the client was created by the parent process: create a new client after fork"

/* One request of a call. */
struct part {
    struct client_request request;
    struct columba_future *future;
    uint32_t index;
    bool is_under_way;
};

/* A part has ended: answer is NULL if part->request.error says so. */
typedef void (*part_done)(struct part *part, const struct message *answer);

enum result_kind {
    RESULT_NONE,
    RESULT_CONVERSATION,
    RESULT_MEMBERS,
    RESULT_HISTORY,
    RESULT_INBOX,
    RESULT_JSON,
    RESULT_DIFFERING,
    RESULT_SHARED,
    RESULT_SESSION,
    RESULT_PRESENCE,
    RESULT_DEVICES,
    RESULT_RECEIPTS,
    RESULT_CAS,
    RESULT_CONTACTS,
    RESULT_RECORDS,
    RESULT_NAMES,
    RESULT_ROWS,
    RESULT_TABLES,
    RESULT_PARTITIONS,
    RESULT_TABLE_SUMMARY,
    RESULT_PERSON,
    RESULT_GROUP,
    RESULT_FILE,
    RESULT_IDENTITY,
    RESULT_PROFILES,
    RESULT_CONVERSATIONS,
    RESULT_BANS,
    RESULT_ERASE,
    RESULT_FILES,
    RESULT_SWEEP_POSITION,
    RESULT_EVIDENCE,
    RESULT_REPORTS,
};

struct columba_future {
    struct columba_client *client; /* NULL: destroyed before */
    struct list link;              /* in client->futures */
    struct list done_link;         /* in client->callbacks or client->events */
    bool is_done;
    columba_callback callback;
    void *user;
    struct columba_error_info error;

    struct arena arena; /* arguments, then the result */
    uint64_t deadline_ms;
    uint64_t made_at_ms; /* as the caller gave it, or 0 */
    uint32_t consistency;
    struct delegation delegation;
    size_t bytes; /* counted in client->call_bytes */
    part_done step;
    struct part first;
    struct part *more; /* of calls that ask several things at once */
    uint32_t more_count;
    void *state;                                  /* of calls with several steps */
    void (*timed)(struct columba_future *future); /* call_when_timed: what is next … */
    part_done timed_step;                         /* … and hears what comes of it */
    struct columba_session *session;              /* that it is a page of, until it is done */
    void (*left)(struct columba_future *future);  /* hears that it is done, or destroyed before */

    /* Of a text that is not sealed for devices: guards are asked before each attempt. */
    struct plain_text {
        struct slice user; /* empty: the call has none */
        struct id conversation;
    } plain;

    /* calls/encrypted_titles.h */
    struct title_digests *digests;
    bool lacks_history; /* only of RESULT_MEMBERS: as the first row says */
    struct columba_future *titles_sync;
    void (*titles_synced)(struct columba_future *future, const struct columba_error_info *error);

    char *secret;                  /* in the arena, and wiped with the future */
    char *public_key;              /* in the arena */
    const char *conversation_name; /* in the arena: columba_future_conversation_name */
    struct columba_id message;
    uint64_t stamp;       /* of a row that is written */
    bool may_restamp;     /* the library chose it, and may choose another */
    uint32_t retention_s; /* of an encrypted message that is sent or opened: as it was sealed */
    struct slice proof;   /* of one that is opened: secure/reports/proof.h */
    const uint8_t *encryptions; /* of the conversations in the result */
    enum result_kind result_kind;
    union {
        struct columba_conversation conversation;
        struct columba_member_page members;
        struct columba_history_page history;
        struct columba_inbox_page inbox;
        const char *json;
        uint32_t differing;
        uint32_t shared;
        struct columba_session_page session;
        struct columba_presence presence;
        struct columba_device_list devices;
        struct columba_receipt_list receipts;
        struct columba_cas_value cas;
        struct columba_contact_page contacts;
        struct columba_record_page records;
        struct columba_name_page names;
        struct columba_row_page rows;
        struct columba_table_page tables;
        struct columba_partition_page partitions;
        struct columba_table_summary table_summary;
        struct columba_secure_user person;
        struct columba_secure_group group;
        struct columba_secure_file file;
        struct columba_profile_list profiles;
        struct columba_conversation_list conversations;
        struct columba_ban_page bans;
        struct columba_file_page files;
        const char *sweep_position;
    } result;
};

/* c-ares has a UDP and a TCP socket for each name server. */
#define RESOLVER_SOCKETS_MAX 16

/* Looks up names (resolver.h). */
struct resolver {
    struct ares_channeldata *channel; /* NULL: no name was asked for yet */
    struct list lookups;
    struct resolver_socket {
        int fd;
        short events;
    } sockets[RESOLVER_SOCKETS_MAX]; /* those that c-ares waits for */
    uint32_t socket_count;
    bool is_stale;
};

struct socket;

/* Rings once, inside a dispatch. */
struct alarm {
    struct list link; /* in client->alarms */
    uint64_t due_ms;  /* monotonic */
    void (*ring)(struct alarm *alarm);
    bool is_watching; /* alarm_watch */
    bool is_retry;    /* alarms_retry */
};

struct columba_client {
    struct client *core;
    uint8_t *owner; /* process_mark_create: 1 in its own process */
    columba_log_callback log;
    void *log_user;
    columba_trace_callback trace; /* NULL: requests are not traced */
    void *trace_user;
    struct list traces; /* of requests in flight: tracing.c */
    struct seal_key *key;
    struct identity *identity;     /* NULL: connections are plain */
    struct revoked_nodes *revoked; /* revocations.h */
    struct memo memo;              /* has rows from the first handshake on */
    struct client_login *login;    /* NULL: no gateway */
    uint64_t file_quota_bytes;     /* as the gateway says; 0: none */
    uint32_t file_unsent_s;        /* the same */
    bool is_single_address;
    bool is_suspended;
    uint64_t connections_made;
    uint32_t consistency;
    uint32_t timeout_ms;
    char first_contact[CLIENT_HOST_MAX_BYTES + 10];

    struct poller poller;
    uint64_t armed_ms; /* when the timer fires; UINT64_MAX: it does not */
    bool is_woken;
    bool is_dispatching;
    uint32_t done_count; /* futures, since the dispatch began */
    uint32_t dependents; /* open stores and key files: the last of all to be closed frees it */

    struct list held_files; /* struct held_file */

    struct http_pool *http_pool; /* NULL until the first http_create */
    bool has_warned_of_versions; /* in a bucket for files */

    struct list guards;    /* struct text_guard */
    struct list alarms;    /* that are set */
    uint64_t last_session; /* a device's later sessions have greater numbers */
    struct id last_own_id; /* of columba_message_id_next */
    struct loads loads;
    struct resolver resolver;
    struct list connecting;  /* sockets that have another address to try */
    struct socket **sockets; /* by the core's connection number; NULL: not open */
    uint32_t socket_count;
    struct list dirty;     /* sockets with bytes to write */
    struct list dead;      /* sockets to be freed after the events of a turn */
    struct arena decoding; /* of the frame at hand */

    struct list futures;
    struct list kept; /* futures for the next calls */
    uint32_t kept_count;
    size_t call_bytes;
    struct list callbacks; /* futures that are done and whose callback is due */
    struct list events;    /* futures that are done and have none */
    struct node_event {
        enum columba_event_type type;
        char text[CLIENT_TEXT_BYTES];
    } * node_events; /* a ring */
    uint32_t node_event_first;
    uint32_t node_event_count;
    struct node_event taken_event;

    struct name_cache_entry {
        struct id id;
        char *name;
    } * names;
    uint32_t name_count;
};

/* public.c */
struct columba_id id_out(const struct id *id);
struct id id_in(const struct columba_id *id);
void error_fill(struct columba_error_info *out_error, enum columba_error code, const char *format,
                ...) __attribute__((format(printf, 3, 4)));

/* contacts.c: views into `text`, which is changed. NULL, or what is wrong. */
const char *contacts_parse(char *text, struct client_contact *out_contacts, uint32_t *out_count);

/* key_file.c: COLUMBA_ERROR_OK and out_key, or what is wrong in out_text. */
enum columba_error key_file_read(const char *path, uint8_t *out_key, char *out_text,
                                 size_t text_size);

/* options.c: in locked memory; NULL: there is none, or no memory. */
struct identity *identity_copy(const struct identity *identity);
/* The cluster's first key, which names it for ever. Empty: connections are plain, or the first
 * login at a gateway is still to come. */
struct slice library_cluster_key(const struct columba_client *client);

/* library.c */
/* False: NULL, or this process is a child of the one that made it. */
bool library_is_own(const struct columba_client *client);
/* Why a call on this client is refused; NULL: it is not. */
const char *library_refusal(const struct columba_client *client);
void library_log(const struct columba_client *client, enum columba_log_level level,
                 const char *text);
uint64_t library_now(struct columba_client *client); /* tells the core; returns monotonic ms */
/* Carries out what the core wants done. */
void library_effects(struct columba_client *client);
/* Something was asked outside a dispatch: the descriptor has to become readable. */
void library_wake(struct columba_client *client);
/* Drops a reference, the application's or a dependent's. The last one frees the client. */
void library_release(struct columba_client *client);

/* socket.c */
void socket_open(struct columba_client *client, uint32_t number, struct slice host, uint16_t port);
void socket_close(struct columba_client *client, uint32_t number);
void socket_send(struct columba_client *client, uint32_t number, uint64_t request_id,
                 const struct message *message, const struct delegation *delegation);
void socket_ready(struct columba_client *client, struct socket *socket, uint32_t events);
void sockets_flush(struct columba_client *client);
/* Addresses that do not answer give way to the next ones. */
void sockets_tick(struct columba_client *client, uint64_t now_ms);
uint64_t sockets_due_ms(const struct columba_client *client);
void sockets_bury(struct columba_client *client); /* frees what was closed */
void sockets_destroy(struct columba_client *client);

/* future.c */
struct columba_future *future_create(struct columba_client *client);
void future_done(struct columba_future *future);
void future_fail(struct columba_future *future, const struct client_error *error);
__attribute__((format(printf, 3, 4))) void future_refuse(struct columba_future *future,
                                                         enum columba_error code,
                                                         const char *format, ...);
void future_cancel_parts(struct columba_future *future);
void future_free(struct columba_future *future);

/* call.c */
/* NULL without memory. A call that cannot be made is done already (call_is_begun). */
struct columba_future *call_begin(struct columba_client *client, const struct columba_call *call,
                                  part_done step);
/* The same for calls with a device's own keys, which reject `as_user`. */
struct columba_future *call_begin_own(struct columba_client *client,
                                      const struct columba_call *call);
static inline bool call_is_begun(const struct columba_future *future)
{
    return future != NULL && !future->is_done;
}
/* False if there is a problem (arguments.h), and the future is refused. */
bool call_accept(struct columba_future *future, const char *problem);
#define call_arguments(future, given, out, size)                                                   \
    call_accept((future), arguments_take(given, out, size))
/* False, and the future is refused. */
bool call_time(struct columba_future *future, uint64_t created_at_ms);
/* False, and the future is refused, if it is no name. */
bool call_name(struct columba_future *future, const char *what, const char *name,
               struct slice *out_name);
/* The id of the conversation of that name; false, and the future is refused, if it is no name. */
bool call_conversation(struct columba_future *future, const char *name, struct id *out_id);
/* What a device's store knows of its conversations' encryption, which is more than its keys do. */
struct text_policy {
    const char *user;
    enum encryption (*demands)(struct text_policy *policy, const struct id *conversation);
    /* False where the application has agreed to plain messages. */
    bool (*encrypts)(struct text_policy *policy, const struct id *conversation);
    void (*learn)(struct text_policy *policy, const struct id *conversation,
                  enum encryption setting);
    /* The proof of a stored message, in the arena; empty: there is none. */
    enum columba_error (*proof_find)(struct text_policy *policy, const struct id *conversation,
                                     const struct id *message, struct arena *arena,
                                     struct slice *out_proof);
    /* Shares the store's archive with a device that this one has linked, and joins the one that was
     * shared with this device. NULL: there is nothing to do. A read-only store has neither. */
    struct columba_future *(*archive_offer)(struct text_policy *policy, const char *device);
    struct columba_future *(*archive_offer_accept)(struct text_policy *policy);
    /* An encrypted title may have to be written for more devices. A read-only store has none. */
    void (*titles_wake)(struct text_policy *policy);
    /* Makes an idle session confirm at once that nothing is unread. A read-only store has none. */
    void (*catch_up)(struct text_policy *policy);
};
/* A device's keys on a client: they know where its user's texts have to be encrypted. */
struct text_guard {
    struct list link;
    const char *user;
    size_t members_max;         /* of a conversation that it can encrypt */
    struct text_policy *policy; /* NULL: no store is open */
    bool (*encrypts)(struct text_guard *guard, struct slice user, const struct id *conversation);
    /* columba_secure_clear, for a conversation that it encrypts. */
    struct columba_future *(*clear)(struct text_guard *guard, const char *conversation,
                                    const struct columba_id *up_to,
                                    const struct columba_call *call);
    /* Makes the digest of a title or an avatar, and with a `conversation` saves the text. */
    enum columba_error (*title_keep)(struct text_guard *guard, const struct id *conversation,
                                     struct slice text, char *out_digest);
    /* In the arena. NULL: it is unknown. */
    const char *(*title_find)(struct text_guard *guard, const struct id *conversation,
                              const struct title_digests *digests, enum title_part part,
                              struct arena *arena);
    /* Learns these titles, and lets the whole group read them. future->stamp: 1 if one is still
     * unknown. */
    struct columba_future *(*titles_sync)(struct text_guard *guard, const char *conversation,
                                          const struct title_digests *digests, enum title_sync mode,
                                          const struct columba_call *call);
};
/* Before a text that is not sealed for devices leaves. False, and the future is refused, where a
 * guard encrypts. */
bool call_may_be_plain(struct columba_future *future, struct slice user,
                       const struct id *conversation);
/* Before each attempt of any call. False, and the future has failed, where it has such a text and a
 * guard encrypts by now. */
bool call_may_go_on(struct columba_future *future);
/* A name, kept in the future's arena; NULL is nobody, and empty. */
bool call_user(struct columba_future *future, const char *what, const char *name,
               struct slice *out_name);
/* The id of the user who reads; zero for NULL. */
bool call_reader(struct columba_future *future, const char *name, struct id *out_reader);
/* Names of members, kept in the future's arena. */
bool call_members(struct columba_future *future, const char *const *names, size_t count,
                  const struct message_member **out_members);
/* Copies into the future's arena, NUL-terminated; NULL, and the future refused, without memory. */
void *call_copy(struct columba_future *future, struct slice bytes);
void *call_allocate(struct columba_future *future, size_t count, size_t size);
/* Fills in routing and time and hands it to the core. */
void call_submit(struct columba_future *future, struct part *part);
void call_route(struct part *part, enum partition_kind kind, const struct id *partition);
/* So many requests side by side: `next` uses a part that is free, `step` hears what came of it.
 * Without memory the future is refused. */
void call_parts_begin(struct columba_future *future, uint32_t count, part_done step,
                      void (*next)(struct columba_future *future, struct part *part));
/* The end of a turn that began outside a dispatch. Takes whatever call_begin has returned. */
struct columba_future *call_end(struct columba_future *future);
/* The step of calls that return nothing. */
void call_done_plain(struct part *part, const struct message *answer);
/* True: goes on; false: it failed, and so does the future. */
bool call_part_ok(struct part *part);

/* Of a read from the newest on. True: the page is empty but not the last; the next is asked for. */
bool call_history_goes_on(struct part *part, const struct message_history *page);
/* The ids just before (-1) and behind (1): bounds are exclusive. */
struct id call_id_beside(struct id id, int step);
/* The exclusive bound of the messages that are no newer than `made_at_ms`; zero without one. */
struct id call_id_bound(const struct columba_future *future);

/* A content's envelope and its body, sealed if there is a key. False: refused. */
struct call_content {
    struct slice conversation; /* name, for what is said of it */
    struct id conversation_id;
    struct id message;
    const char *from;
    const void *body;
    size_t body_bytes;
    const char *media_url;
    uint64_t created_at_ms;
    uint64_t epoch;
    const struct columba_envelope *envelope; /* NULL: none */
    uint8_t type;
    bool is_plain; /* not sealed yet: call_content_seal */
    enum seal_use use;
};
bool call_content_encode(struct columba_future *future, const struct call_content *content,
                         struct slice *out_bytes);
bool call_content_check(struct columba_future *future, const struct call_content *content,
                        struct slice *out_from);
/* False: no memory. */
bool call_content_put(struct columba_future *future, const struct content *content,
                      struct slice *out_bytes);
/* A content that was plain, sealed if there is a key. False: no memory. */
bool call_content_seal(struct columba_future *future, const struct id *conversation,
                       const struct id *message, enum seal_use use, struct content *content,
                       struct slice *out_bytes);

/* For calls that make an id: `timed` is called as soon as a node has told the time, which may be
 * now. What it needs has to lie in the future's memory: the caller's arguments may be gone. */
void call_when_timed(struct columba_future *future, void (*timed)(struct columba_future *future));

/* call_send.c: a send in steps, between which its caller stores what it has. The first two put
 * their result into the future's memory; false: refused. */
bool send_plain(struct columba_future *future, const struct columba_message_send *send,
                struct slice *out_content);
/* It gets the time of the message's id; and is sealed, if there is a key. */
bool send_time(struct columba_future *future, const struct id *message, struct slice plain,
               struct slice *out_content);
bool send_seal(struct columba_future *future, const struct id *conversation,
               const struct id *message, struct slice plain, struct slice *out_content);
struct columba_future *send_sealed(struct columba_client *client, const struct id *conversation,
                                   const struct id *message, struct slice content,
                                   uint32_t move_after_ms);
/* A device's own ciphertext. Its move_after_ms is the protocol's, in which 0 means never. */
struct columba_future *send_encrypted(struct columba_client *client,
                                      const struct columba_message_send *send,
                                      const struct columba_call *call);
/* The protocol's move_after_ms for a program's message. */
uint32_t send_move_after_ms_of(const struct columba_message_send *send);
/* move_after_ms for a message that has been moved so often. It doubles and finally stops, so that a
 * slow link or a rate limit cannot keep a message moving. */
#define SEND_MOVES_MAX 8u
uint32_t send_move_after_ms(uint32_t first_ms, uint32_t moves);
/* Of the conversation with `to_user`. False: the future is refused. */
bool send_direct_name(struct columba_future *future, const struct columba_message_send *send,
                      char out_name[COLUMBA_NAME_MAX_BYTES + 1]);

/* call_change.c: a reaction that is sealed already, for the members' devices. */
struct columba_future *react_sealed(struct columba_client *client,
                                    const struct columba_message_react *react, struct slice sealed,
                                    const struct columba_call *call);

/* call_envelope.c */
extern const struct columba_envelope call_no_envelope;
/* False, and the future is refused. */
bool call_envelope_check(struct columba_future *future, const struct columba_envelope *envelope,
                         const char *media_url, enum seal_use use);
/* Into a content; what was checked. False: no memory. */
bool call_envelope_put(struct columba_future *future, const struct columba_envelope *envelope,
                       struct content *content);
/* Of a message as it was sent and as it is shown: the same, or its newest edit. NULL: no memory. */
const struct columba_envelope *call_envelope_get(struct columba_future *future,
                                                 const struct content *sent,
                                                 const struct content *shown);

/* call_history.c: a row as callers see it. False: no memory; the future has failed. */
bool call_message_fill(struct columba_future *future, const struct id *conversation,
                       const struct message_history_row *row, struct columba_message *out);

/* When the message's time is over, in Unix ms; 0: never. */
uint64_t call_expiry(const struct message_history_row *row);
/* Of a filled message and its reactions, where there are a device's keys: is_encrypted says that a
 * device has signed, which the application's key does not show. */
void call_message_vouch(struct columba_message *message, bool is_signed);

/* An answer as callers see it. False: no memory; the future has failed. */
bool call_history_fill(struct columba_future *future, const struct message_history_read *read,
                       const struct message_history *answer, struct columba_history_page *out_page);

/* call_around.c: half of the limit older than the middle, which is among them, and half newer. */
void call_around_submit(struct columba_future *future, const struct message_history_read *read,
                        const struct id *middle);
/* call_receipts.c: asks for these marks to be moved; the call is begun. */
void call_mark_delivered(struct columba_future *future, struct slice user,
                         const struct message_delivered_mark *marks, uint32_t count);

/* call_session.c: nothing is under way any more. */
void session_forget(struct columba_session *session);
/* Cancels its request, and goes on as one that was just opened without a cursor. */
void session_restart(struct columba_session *session);
/* Who opens the messages of a session's pages before these are handed out. */
struct session_opener {
    /* May be NULL. False: the request is held until session_admitted or session_unadmitted. */
    bool (*admits)(struct session_opener *opener);
    /* Ends with session_opened, or with session_unopened: then the page comes again. */
    void (*open)(struct session_opener *opener);
    /* The application has what was handed out. */
    void (*taken)(struct session_opener *opener);
    /* The nodes know that, and no page follows. */
    void (*closed)(struct session_opener *opener);
    struct columba_future *page; /* NULL: none, or nobody waits for it any more */
    size_t event_room;           /* of that page */
    struct columba_future *held; /* NULL: no request is */
};
/* Both do nothing if no request is held. */
void session_admitted(struct session_opener *opener);
void session_unadmitted(struct session_opener *opener, const struct columba_error_info *error);
void session_open_by(struct columba_session *session, struct session_opener *opener);
/* Events of the opener's page, to be changed. */
struct columba_session_event *session_events(struct session_opener *opener, size_t *out_count);
/* Behind the others. False: no memory, and the page has failed. */
bool session_event_add(struct session_opener *opener, const struct columba_session_event *event);
/* The application is not told of this one. */
void session_event_drop(struct session_opener *opener, size_t event);
void session_opened(struct session_opener *opener);
void session_unopened(struct session_opener *opener, const struct columba_error_info *error);
/* What an event's row is, in a conversation that is encrypted for devices. */
enum row_origin {
    ROW_OF_NODES, /* as the nodes have it */
    ROW_OPENED,   /* what it has of text, edit and reactions this device has opened; of a deletion:
                      the sender's device has signed it */
    ROW_WRAPPED,  /* `edited` is the wrap of an edit or a reaction (wrap.h), with its proof */
    ROW_REFUSED   /* nothing in it is to be believed */
};
/* Of an event of a page that is done: its message as the nodes have it, or opened, which lives as
 * long as the future. False: it is about none, or says nothing. */
bool session_row(const struct columba_future *future, const struct columba_session_event *event,
                 struct message_history_row *out_row);
enum row_origin session_row_origin(const struct columba_future *future,
                                   const struct columba_session_event *event);
/* Of a JOINED or LEFT event: its membership version, also where `membership` is NULL. */
uint64_t session_membership_version(const struct columba_future *future,
                                    const struct columba_session_event *event);
/* The opener's. `row`: NULL leaves it as it is. False: no memory, and the page has failed. */
bool session_row_set(struct columba_future *future, const struct columba_session_event *event,
                     enum row_origin origin, const struct message_history_row *row);

/* call_inbox.c, for the device's store: the membership version that decided `has_left` in this
 * entry of a page that is not ordered by id. 0: the node does not say. */
uint64_t inbox_left_version(const struct columba_future *future, size_t entry);

/* secure/secure.c, for the device's store: whether the keys are this device's, on this client. */
bool secure_is_of(const struct columba_secure *secure, const struct columba_client *client,
                  const char *user, const char *device);
const char *secure_device_name(const struct columba_secure *secure);
bool secure_is_sealed(const struct columba_secure *secure);
/* False for NULL. */
bool secure_allows_moderation(const struct columba_secure *secure);
/* Adds a reference, which columba_secure_close drops. Accepts NULL. */
void secure_retain(struct columba_secure *secure);
/* Whether the device has written or read an encrypted message there. */
bool secure_has_group(const struct columba_secure *secure, const struct id *conversation);
/* The same, of one in which it has sent or read a message. */
bool secure_has_used_group(const struct columba_secure *secure, const struct id *conversation);
/* Both may be NULL. */
void secure_set_policy(struct columba_secure *secure, struct text_policy *policy);
/* For a read-only store, of which only proof_find is used. It yields to a store that writes. */
void secure_lend_proofs(struct columba_secure *secure, struct text_policy *policy, bool is_lent);
/* A new session in the place of the device's, which goes on behind a cursor, and belongs to the
 * device. NULL, and the reason. */
struct columba_session *secure_session_begin(struct columba_secure *secure, struct slice cursor,
                                             struct columba_error_info *out_error);
/* A content that was queued (send_plain, send_time), under an id that stays the same however often
 * it is sent. */
struct columba_future *secure_send_content(struct columba_secure *secure, const char *conversation,
                                           const struct id *message, struct slice content,
                                           uint32_t move_after_ms);
/* columba_secure_edit, with a sharing mark (secure/resend/bundle.h). */
struct columba_future *secure_edit(struct columba_secure *secure,
                                   const struct columba_message_edit *given, uint64_t mark,
                                   const struct columba_call *call);
/* Opens a message that was read by itself, and whose content is encrypted for devices.
 * `out_content` is then in the future's memory; empty: this device cannot read it. */
struct columba_future *secure_open_content(struct columba_secure *secure,
                                           const struct id *conversation,
                                           const struct message_history_row *row,
                                           struct slice *out_content);
/* A second text, or somebody else's change, was opened under a message's id, and refused: counts
 * that, and tells the user. */
void secure_note_second_text(struct columba_secure *secure, const struct id *conversation,
                             const struct id *message, struct slice sender);
/* A problem for columba_secure_next_notice, unless the same one is waiting there. */
void secure_notice_add(struct columba_secure *secure, const char *user, const char *text);
/* Whether the key is in the user's own device list, as far as the file knows. True if it fails. */
bool secure_lists_key(const struct columba_secure *secure, struct slice key);
/* Whether the device has ever encrypted a text. */
bool secure_has_sent(const struct columba_secure *secure);
/* secure/own_text.c: a row of the history with its text and its edit opened, in the arena. False:
 * this device has not written both, or has them no more. */
bool secure_own_row(struct columba_secure *secure, const struct id *conversation,
                    const struct message_history_row *row, struct arena *arena,
                    struct message_history_row *out_row);

/* alarm.c */
void alarm_init(struct alarm *alarm, void (*ring)(struct alarm *alarm));
void alarm_set(struct columba_client *client, struct alarm *alarm, uint64_t after_ms);
/* While it is set it also rings as soon as a descriptor of `inner` is ready, or one of another
 * alarm that watches; until `inner` is closed. False: errno. */
bool alarm_watch(struct columba_client *client, struct alarm *alarm, const struct poller *inner);
/* Such a descriptor is ready. */
void alarms_hasten(struct columba_client *client);
/* The network is back: the alarms of work that is backing off become due. */
void alarms_retry(struct columba_client *client);
void alarm_clear(struct alarm *alarm);
uint64_t alarms_due_ms(const struct columba_client *client); /* UINT64_MAX: none is set */
void alarms_ring(struct columba_client *client, uint64_t now_ms);

/* name_cache.c */
const char *name_cache_find(struct columba_client *client, const struct id *id);
void name_cache_put(struct columba_client *client, const struct id *id, struct slice name);
void name_cache_destroy(struct columba_client *client);

#endif
