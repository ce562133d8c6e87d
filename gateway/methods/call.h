/*
 * One RPC, from its decoded request to its response. A method's `start` makes one library call, and
 * its `fill` copies the result into the response. Errors collect in `status`.
 */
#ifndef COLUMBA_GATEWAY_CALL_H
#define COLUMBA_GATEWAY_CALL_H

#include "gateway/gateway.h"

struct call {
    struct gateway *gateway;
    struct http_request *request;
    const struct method *method;
    const ProtobufCMethodDescriptor *descriptor;
    bool is_backend; /* of BackendService: it has no claims */
    bool is_json;
    uint64_t started_ns;
    struct claims claims;
    struct user_ticket ticket;
    struct columba_client *client;
    /* For every library call. `as_user` is NULL for an administrator, which is also what the
     * library's `by` and `reader` take for one. */
    struct columba_call_as options;
    struct columba_future *future;
    struct status status;
    void (*next)(struct call *call);
    /* Of a write without a call time that may start once more: call_time.h. */
    struct {
        char *input; /* the request in binary, which the call frees; NULL: it may not */
        size_t input_bytes;
        uint64_t made_at_ms;
        uint32_t timeout_ms; /* of both attempts */
    } restart;
    void *state; /* of a method with several steps; see call_keep */
    size_t state_bytes;
    union {
        char conversation[COLUMBA_NAME_MAX_BYTES + 1]; /* of Send and Delete */
        struct session *session;                       /* of Sync */
        bool is_conditional;                           /* of a write to a row or value */
    };
};

/* What keeps a late or repeated copy of a call from doing harm. */
enum repeat {
    REPEAT_UNSTATED,  /* a bug: every method needs an answer */
    REPEAT_READ,      /* it changes nothing */
    REPEAT_KEY,       /* its idempotency key names what it creates */
    REPEAT_CALL_TIME, /* it undoes and covers nothing newer than its time: call_time.h */
    REPEAT_STAMP,     /* the same, but a wrong time can cost its effect without an error */
    REPEAT_REVISION,  /* it applies only to the revision that it names */
    REPEAT_PERMANENT, /* no call undoes it, so it undoes none */
    REPEAT_CURSOR,    /* it confirms only the events before its cursor */
    REPEAT_EPHEMERAL, /* it stores nothing */
    REPEAT_ERASURE,   /* it also erases what the same name has stored since the first copy */
};

struct method {
    const char *name;
    enum repeat repeat;
    /* `input` is the method's request type, valid until the return. Returns NULL after an error.
     * A method without `start` does not ask the cluster. */
    struct columba_future *(*start)(struct call *call, const void *input);
    /* `output` is the response type, and may point into the future. NULL: the response is empty. */
    void (*fill)(struct call *call, void *output);
    /* Runs in place of call_finish when the future is done. Optional. */
    void (*done)(struct call *call);
    uint32_t timeout_ms; /* 0: the gateway's */
    bool is_long_poll;
};

/* NULL: out of memory. */
struct call *call_create(struct gateway *gateway, struct http_request *request,
                         const ProtobufCServiceDescriptor *service, const struct method *method);
/* Takes the future, in place of an earlier one. With NULL the call fails at once. */
void call_await(struct call *call, struct columba_future *future);
/* The same, and `next` runs in place of the method's `done`. */
void call_then(struct call *call, struct columba_future *future, void (*next)(struct call *call));
/* Replaces `state` with a copy of the bytes, which the call frees. NULL: see the status. */
void *call_keep(struct call *call, const void *data, size_t bytes);
/* Responds with the status or else the result, and frees the call and its future. */
void call_finish(struct call *call);
/* The calls that may leave the user queue continue in `next`, in later iterations of the loop. */
void calls_resume(struct gateway *gateway);
/* Fails the calls whose time has run out in the user queue. */
void calls_expire(struct gateway *gateway);

#endif
