/*
 * What the files of the bridge share.
 *
 * A method is a chain of steps. A step writes fields to `result`, and the call is done when it
 * returns, unless it has called bridge_await or bridge_wait:
 *
 *     AWAITING  the next step runs when `future` is done
 *     WAITING   the next step runs when the store has changed
 *     DONE      the response is ready for the binding
 *     WATCHING  the binding has the response, and `list` yields events until the call is aborted
 */
#ifndef COLUMBA_CLIENT_BRIDGE_INTERNAL_H
#define COLUMBA_CLIENT_BRIDGE_INTERNAL_H

#include "client/app/app.h"
#include "client/bridge/bridge.h"
#include "client/bridge/input.h"
#include "client/bridge/output.h"
#include "client/runtime/library.h"

/* Calls in flight and watches: far more than a screen needs, and few enough to search in a list. */
#define BRIDGE_CALLS_MAX 1024u

struct bridge_call;
typedef void (*bridge_step)(struct bridge_call *call, const struct input *input);

struct bridge_method {
    const char *name;     /* NULL ends a table */
    const char *required; /* for input_require */
    bridge_step begin;
};

/* An event that reports a state, and is left out while that stays the same. */
struct bridge_report {
    bool is_due;
    uint8_t last_hash[16];
};

struct bridge_call {
    struct list link; /* in bridge->calls */
    struct columba_bridge *bridge;
    uint32_t id;
    enum { BRIDGE_AWAITING, BRIDGE_WAITING, BRIDGE_DONE, BRIDGE_WATCHING } state;
    struct input input;
    struct output result;
    struct columba_error_info error; /* replaces the result */
    bridge_step next;
    struct columba_future *future;
    bool handles_failure; /* the next step runs even if the future has failed */
    uint8_t *file;        /* to upload, or downloaded */
    size_t file_bytes;
    bool returns_file;
    struct bridge_progress {
        bool is_wanted;
        bool is_due;
        uint64_t bytes;
        uint64_t total_bytes;
    } progress;
    struct slice decrypted;              /* preview.c: in the memory of `future` */
    uint32_t edit_number;                /* preview.c: of what is decrypted */
    struct notification *notification;   /* notification.c, until the call is done */
    enum columba_contact_rule strangers; /* from one page of contacts, for the end of the result */
    bool is_watch;
    struct columba_list *list;
    struct bridge_report report;
};

struct columba_bridge {
    sqlite3 *parser;
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char device[COLUMBA_NAME_MAX_BYTES + 1];
    struct columba_id user_id;
    struct columba_client *client;
    struct columba_app *app;       /* NULL: opening has failed, or this is a reader */
    struct columba_secure *secure; /* these two are the app's */
    struct columba_store *store;
    struct bridge_reader {
        struct key_source *keys;
        struct columba_store *store; /* for store_peek; NULL: this is no reader */
    } reader;
    bool is_suspended;
    bool is_copy;                                 /* preview.c */
    struct columba_store_status suspended_status; /* as it was before */
    struct columba_archive_status suspended_archive;

    struct list calls; /* oldest first */
    uint32_t call_count;
    size_t file_bytes; /* of all calls */
    bool has_changed;
    bool may_have_notice;
    bool needs_token;
    struct bridge_report status;
    struct bridge_report notice;

    /* platform/hosted */
    uint32_t last_stream;
    bool owes_close; /* the binding has been told to open that stream, and not yet to close it */

    /* What the binding is reading. */
    char *output;
    struct bridge_call *answered;
    char no_memory[128];
};

/* call.c */
/* NULL: no memory. */
struct bridge_call *bridge_call_create(struct columba_bridge *bridge, uint32_t id);
void bridge_call_destroy(struct bridge_call *call);
struct bridge_call *bridge_call_find(struct columba_bridge *bridge, uint32_t id);
void bridge_call_run(struct bridge_call *call, bridge_step step);
void bridge_call_cancel(struct bridge_call *call, const char *reason);
/* Allocates `file`. False: the call has failed. */
bool bridge_call_reserve(struct bridge_call *call, uint64_t file_bytes);
/* Takes the future, and destroys the previous one. `next` may be NULL. */
void bridge_await(struct bridge_call *call, struct columba_future *future, bridge_step next);
/* Fails the call instead if the store has stopped. */
void bridge_wait(struct bridge_call *call, bridge_step next);
/* `text` NULL: the error's own. */
void bridge_fail(struct bridge_call *call, enum columba_error code, const char *text);
/* Takes the result of a function of the store. False: the call has failed. */
bool bridge_check(struct bridge_call *call, enum columba_error_code code);

/* render.c: without a `key`, these write fields into the object that is open. */
/* Nothing for OK. */
void render_error(struct output *output, const char *key, enum columba_error_code code,
                  const char *text);
/* Nothing for zero. */
void render_id(struct output *output, const char *key, const struct columba_id *id);
const char *render_role_name(enum columba_role role);
void render_attachment(struct output *output, const struct columba_attachment *attachment);
void render_details(struct output *output, const char *avatar,
                    const struct columba_attribute *fields);
void render_encryption(struct output *output, enum columba_encryption setting);
void render_membership(struct output *output, const struct columba_session_event *event);
void render_message(struct output *output, const struct columba_bridge *bridge,
                    const struct columba_stored_message *stored, const char *conversation,
                    const struct columba_id *conversation_id);
void render_conversation(struct output *output, const struct columba_bridge *bridge,
                         const struct columba_stored_conversation *conversation);
void render_status(struct output *output, const struct columba_bridge *bridge);

/* lists.c: the fields of a watch's event. */
void bridge_watch_render(struct bridge_call *watch, struct output *output);

/* attachments.c: brings call->progress up to date. */
bool bridge_progress_is_due(struct bridge_call *call);

/* preview.c: shows the message `sealed` with the content in call->decrypted, or fails the call. */
void bridge_decrypted_show(struct bridge_call *call, const struct id *conversation,
                           const struct columba_message *sealed,
                           void (*show)(struct bridge_call *call,
                                        const struct columba_stored_message *stored));

/* notification.c. Accepts NULL. */
void bridge_notification_destroy(struct notification *notification);

/* lifecycle.c */
void bridge_device_open(struct bridge_call *call, struct slice key);
void bridge_device_close(struct columba_bridge *bridge);

/* Each in the file of its name. */
extern const struct bridge_method bridge_attachments[], bridge_conversations[], bridge_devices[],
    bridge_lifecycle[], bridge_lists[], bridge_messages[], bridge_notification[], bridge_preview[],
    bridge_profiles[], bridge_recovery[];

#endif
