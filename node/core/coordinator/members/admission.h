/*
 * Admission: may this user act in this conversation? Answered from the coordinator's cache, or by a
 * read of the members. Below a quorum a replica that is behind may deny what a quorum knows, so a
 * denial is confirmed at the keyspace's level.
 *
 * The name of a direct conversation says who talks: to all others it is one that does not exist.
 *
 * When a message has come to a thousand members, each of them marks it as delivered: who finds that
 * the members are being read for another one waits for that.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ADMISSION_H
#define COLUMBA_NODE_CORE_COORDINATOR_ADMISSION_H

#include "node/core/machine/op.h"
#include "proto/encryption.h"

enum admission_wants {
    ADMIT_MEMBER = 0, /* to be in it is enough */
    ADMIT_SPEAKING,   /* … and not to be blocked there */
    ADMIT_SENDING,    /* … and to have the right to send there */
    ADMIT_MARKING,    /* to have been in it is enough */
    ADMIT_READING,    /* the same; `reads` says when */
    /* To be in it now, whatever the cache says: for reads, and for writes to other partitions.
     * No replica judges those by the version of its members. */
    ADMIT_PRESENT,
};

struct admission {
    struct id conversation;
    struct id user; /* zero: anybody, it is enough that the conversation exists */
    /* The result, on OK. */
    bool is_channel;
    uint64_t channel_since;      /* the act that made it one, so that its members follow it; or 0 */
    uint64_t membership_version; /* at which the members were loaded */
    bool only_admins_send;
    bool has_blocked;
    uint8_t encryption;   /* the setting */
    bool is_blocked;      /* the user is, in a direct conversation; known where its row was read */
    bool is_erased;       /* the conversation, or the user's membership */
    uint32_t retention_s; /* of what is sent there; 0: for ever */
    struct slice reads;   /* ADMIT_READING: coordinator/reading.h */
    struct id cleared;    /* these two are known where the user's row was read */
    uint8_t role;
    struct id cleared_by_any; /* members.h */

    op_next *next;
    uint8_t wants;        /* enum admission_wants */
    bool is_pair;         /* proto/pair.h */
    bool load_confirms;   /* the conversation is read at the keyspace's level: a denial counts */
    bool member_confirms; /* the same, of a channel's member */
    struct list loading;  /* in core.admissions, while the members are read for the first time */
    struct list waiting;  /* operations that look into the cache again when they are */
};

/* `user` may be NULL for anybody. `next` is called with op->status: OK, UNKNOWN_CONVERSATION,
 * NOT_A_MEMBER, NOT_ALLOWED, or why it could not be found out; on OK op->admission has the result.
 */
void admission_begin(struct core *core, struct op *op, const struct id *conversation,
                     const struct id *user, enum admission_wants wants, op_next *next);
/* After an admission that was OK: does the conversation take a text of this kind? True: op->status
 * says so. False: the setting may be outdated, and `next` is called again when it has been read. */
bool admission_check_encryption(struct core *core, struct op *op, enum encryption kind);

#endif
