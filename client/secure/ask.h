/* What a device asks of the nodes, and what it is answered. */
#ifndef COLUMBA_CLIENT_SECURE_ASK_H
#define COLUMBA_CLIENT_SECURE_ASK_H

#include "base/slice.h"
#include "client/include/columba.h"
#include "client/include/columba_cas.h"
#include "client/include/columba_row.h"
#include "client/runtime/title_digests.h"

enum ask_type {
    ASK_NOTHING = 0,
    ASK_REGISTER,        /* reads `name` */
    ASK_REGISTER_CHANGE, /* `cas` */
    ASK_PUT,             /* `write` */
    ASK_GET,             /* `read` */
    ASK_SCAN,            /* `range` */
    ASK_CLEAR,           /* `range` */
    ASK_CONVERSATION,    /* `name` */
    ASK_MEMBERS,         /* `members` */
    ASK_ADD,             /* `change` */
    ASK_REMOVE,          /* `change` */
    ASK_SEND,            /* `send` */
    ASK_EDIT,            /* `edit` */
    ASK_REACT,           /* `react` */
    ASK_DELETE,          /* `deletion` */
    ASK_INBOX,           /* `inbox` */
    ASK_BAN,             /* `change` */
    ASK_CLEAR_CHAT,      /* `deletion`, of all up to its message */
    ASK_ENCRYPT,         /* `change`, without members: sets the conversation to encrypted */
    ASK_DELETE_ROW,      /* `write` */
    ASK_SIGNAL,          /* `change`: its one member has mail */
};

/* As columba.h describes them; what they point to lives until the answer. */
struct ask {
    enum ask_type type;
    bool may_fail;     /* the task goes on without an answer: who hears it looks for an error */
    uint32_t after_ms; /* a pause before it; shorter where the call has little time */
    bool renews_time;  /* a long task gets on: its call has all of its time again */
    enum columba_consistency consistency;
    bool falls_back; /* after UNAVAILABLE it is repeated at the default level */
    union {
        const char *name;
        struct columba_cas_change cas;
        struct columba_row_write write;
        struct columba_row_read read;
        struct columba_row_range range;
        struct columba_members_read members;
        struct columba_members_change change;
        struct columba_message_send send;
        struct columba_message_edit edit;
        struct sealed_reaction {
            struct columba_message_react react; /* but the reaction */
            struct slice sealed;
        } react;
        struct columba_message_delete deletion;
        struct columba_inbox_read inbox;
    } of;
};

/* Lives until device_answer returns. */
struct answer {
    const struct columba_error_info *error; /* its code is OK where all went well */
    const struct columba_cas_value *value;
    const struct columba_row_page *rows;
    const struct columba_member_page *members;
    bool lacks_history; /* the first of `members` does */
    const struct columba_conversation *conversation;
    bool lacks_setting;                  /* `conversation` accepts both plain text and ciphertext */
    bool is_plain;                       /* … or only plain text */
    const struct title_digests *digests; /* of `conversation` */
    const struct columba_inbox_page *inbox;
};

#endif
