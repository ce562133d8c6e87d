/*
 * Effects: what the core wants to have done after a step (core.h).
 */
#ifndef COLUMBA_NODE_CORE_EFFECT_H
#define COLUMBA_NODE_CORE_EFFECT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/id.h"
#include "base/slice.h"
#include "node/store/scan/scan.h"
#include "proto/act.h"
#include "proto/message.h"

enum effect_type {
    EFFECT_REPLY = 1,  /* answer a request, on its connection; dropped if that is gone */
    EFFECT_SEND,       /* a request to a peer; may be lost (the core has timeouts) */
    EFFECT_MERGE,      /* into the open batch: rows space */
    EFFECT_PUT,        /* into the open batch: local space */
    EFFECT_REMOVE,     /* into the open batch: local space */
    EFFECT_DROP,       /* into the open batch: a row of the rows space goes */
    EFFECT_READ,       /* scan; answered by EVENT_READ_DONE, in any order */
    EFFECT_PUSH,       /* wake a device; the last of a message is answered by EVENT_PUSHED */
    EFFECT_NOTE,       /* a change of members, for the audit log: before it is sent to anybody */
    EFFECT_CHECK,      /* have the backend check a text; always answered by EVENT_CHECKED */
    EFFECT_INGEST,     /* into the open batch: a merge for the open table (store/engine/engine.h) */
    EFFECT_INGEST_END, /* the open batch ends that table */
};

/* An act that was allowed and changes something. If it fails it is noted again, with the error. */
struct act_note {
    uint64_t request_id; /* that asked for it; it may have been answered */
    struct id conversation;
    uint64_t version;
    bool is_new; /* it makes the conversation */
    uint8_t ban; /* enum ban_change; the record then names those whose ban changes */
    struct act_record record;
    struct id actor; /* zero: an administrator, or the node that hands a conversation on */
    struct id owner; /* who becomes one by making it, or as an heir; zero: nobody */
    struct message_status status;
};

/* A device that is to be woken, and for what. */
struct push_target {
    struct id conversation;
    struct id message;
    struct slice user;   /* name */
    struct slice device; /* name */
    struct slice token;  /* empty: there are no more devices for this message */
    bool is_urgent;      /* somebody waits for an answer: a conversation of two */
    bool is_unknown;     /* a recheck without a token: it failed; otherwise nothing is due */
    struct slice conversation_name;
    struct slice sender; /* name; empty: the user was erased */
    uint32_t badge;      /* task/delivery/badge.h */
    uint64_t registered; /* the write timestamp of the token */
    uint64_t badge_ms;   /* when the count began; of two badges, the later one is right */
    uint64_t recheck_id; /* not 0: this is the one answer to that EVENT_PUSH_RECHECK */
};

enum check_kind {
    CHECK_SEND,
    CHECK_EDIT,
    CHECK_REACTION,
    CHECK_COLUMN,
    CHECK_CONVERSATION,
    CHECK_PROFILE,
};

struct check_detail {
    bool is_set; /* false: the request leaves it as it is */
    struct slice value;
};

/* What a user wants to write, while it waits for the backend's verdict. */
struct check_subject {
    uint64_t check_id;
    enum check_kind kind;
    struct id partition; /* the conversation, or the user of a profile */
    struct slice conversation_name;
    struct slice user; /* name; a send or an edit has it in its content */
    /* Of a send, an edit, a reaction or a column. */
    struct id message;
    struct slice content; /* valid: proto/content.h, or a mark of proto/change.h */
    struct slice column;
    /* Of a conversation or a profile. */
    bool is_new;
    struct check_detail title; /* or display name */
    struct check_detail avatar;
    struct check_detail fields; /* base/details.h */
};

struct effect {
    enum effect_type type;
    union {
        struct {
            uint64_t connection;
            uint64_t request_id;
            const struct message *message;
        } reply;
        struct {
            uint16_t node;
            uint64_t request_id;
            const struct message *message;
        } send;
        struct {
            struct slice key;
            struct slice value; /* empty for EFFECT_REMOVE and _DROP */
        } write;
        struct {
            uint64_t read_id;
            struct read_query query; /* its slices: copy them if the read goes to another thread */
        } read;
        struct push_target push;
        const struct act_note *note;
        const struct check_subject *check;
    };
};

#endif
