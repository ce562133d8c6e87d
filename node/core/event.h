/*
 * Events: what a shell tells the core (core.h).
 */
#ifndef COLUMBA_NODE_CORE_EVENT_H
#define COLUMBA_NODE_CORE_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/disk_reserve.h"
#include "base/error.h"
#include "base/id.h"
#include "base/slice.h"

struct message;

/* Nodes are named by handles: small numbers that stay theirs as long as the process lives, whatever
 * their position in the topology (core_config.handles). */
#define NODE_NONE UINT16_MAX
/* The connection of requests that a shell makes itself, as a client would. */
#define CONNECTION_OWN UINT64_MAX

enum event_type {
    EVENT_REQUEST = 1, /* a client's or a peer's request */
    EVENT_ANSWER,      /* a peer's answer to an EFFECT_SEND */
    EVENT_COMMITTED,
    EVENT_READ_DONE,
    EVENT_PEER,    /* a peer's state changed */
    EVENT_STARTED, /* once, first: the core reads its outbox and what is left of users' logs */
    EVENT_CLOCK,   /* this node's clock was compared with the others', and may be trusted or not */
    EVENT_PUSHED,  /* all devices that are to be woken for a message have been */
    EVENT_DISK,    /* the disk is full, or has room again: engine.h, is_full */
    EVENT_HINTS,   /* an administrator's order about what is kept for others */
    EVENT_REPAIR,  /* rows are to be compared with the other replicas' now */
    EVENT_FOLD,    /* the node stops: some users' events go from memory into their logs */
    EVENT_TICK,    /* nothing but time; due at core_next_deadline_ms */
    EVENT_UNREGISTERED, /* the push service has rejected a device's token permanently */
    EVENT_CHECKED,      /* the answer to an EFFECT_CHECK */
    EVENT_PUSH_RECHECK, /* is a notification that has waited still due? Answered by EFFECT_PUSH */
    EVENT_DISCONNECTED, /* a client's connection has closed; one for each user who polled on it */
};

struct push_recheck {
    uint64_t id;            /* not 0 */
    struct id conversation; /* with its keyspace, like the user */
    struct id message;
    struct id user;
    struct id device;
};

struct check_verdict {
    uint64_t check_id;
    enum columba_error error; /* COLUMBA_OK: the text may be written */
    struct slice text;        /* for the sender; copied */
};

struct event {
    enum event_type type;
    uint64_t clock; /* of the frame, for REQUEST and ANSWER; 0: none */
    union {
        struct {
            uint64_t connection; /* the shell's name for it; never reused */
            uint64_t request_id;
            uint16_t node; /* the peer, or NODE_NONE for a client */
            /* Whom the client speaks for, and nobody else; zero: for everybody. What it is known
             * by is the shell's. */
            struct id user;
            /* REGISTER_CHANGE of the shell's own: those alone are asked who had the range before
             * the ring began to change (registers.h). */
            bool is_taken_back;
            bool is_traced;    /* trace_steps.h */
            uint16_t keyspace; /* the client's; all ids in the message are in it (keyspace.h) */
            const struct message *message;
        } request;
        struct {
            uint16_t node;
            uint64_t request_id;
            const struct message *message;
        } answer;
        struct {
            uint64_t connection;
            struct id user;
        } disconnected;
        struct {
            uint64_t batch; /* this one and all before it */
            enum columba_error error;
        } committed;
        struct {
            uint64_t read_id;
            enum columba_error error; /* COLUMBA_OK, ERR_CORRUPT, ERR_IO, … */
            struct slice packed;      /* as scan_run made it */
            uint32_t row_count;
            bool more; /* a limit ended it */
        } read_done;
        struct {
            uint16_t node;
            bool alive;       /* what gossip says */
            bool connected;   /* requests can reach it now */
            bool has_stopped; /* in order, as one does that starts again */
        } peer;
        struct {
            struct id conversation;
            struct id message;
            bool is_done; /* false: some found no room, and all are to be woken again later */
        } pushed;
        struct {
            struct id user; /* with its keyspace */
            struct id device;
            uint64_t registered; /* push_target.registered */
        } unregistered;
        struct check_verdict checked;
        struct push_recheck recheck;
        struct {
            bool is_full; /* the replica takes no more writes; it reads, folds and forgets */
            enum disk_reserve reserve; /* the exceptions, while it is full */
        } disk;
        struct {
            bool are_paused; /* nothing of it is sent, from now on */
            bool gives_up;   /* all there is is dropped */
        } hints;
        struct {
            uint64_t after; /* tokens: behind this one, up to the other one; alike: all */
            uint64_t up_to;
            uint64_t tables; /* a bit for each, by its number; 0: all */
        } repair;
        struct {
            bool is_trusted; /* false: clients' requests are refused, CLOCK_WRONG */
            bool
                is_disputed; /* the others show another time, though no majority says it is wrong */
            bool lacks_majority; /* none has confirmed it since the start, or since it was set */
            /* The last confirmed time less the monotonic clock, by which the core goes on while its
             * own clock is not confirmed. 0: there is none. */
            int64_t confirmed_base_ms;
            struct slice text; /* says how wrong it is, to those who are refused; copied */
        } clock_judged;
    };
};

#endif
