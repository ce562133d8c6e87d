/*
 * What is stored of an act: a change of who is in a conversation, of a member's role, or of what is
 * set for all. One cell (node/store/row/schema.h: CHANGE.ACT), so that devices can be told who did
 * what, and whoever takes the telling over knows whom it concerns.
 *
 *   act  [format u8 = 1][kind u8][role | flags u8][actor's name sized][count varint] user 16 *
 * count
 *
 * An act is named by its membership version, twice, in the place of a message's id.
 */
#ifndef COLUMBA_PROTO_ACT_H
#define COLUMBA_PROTO_ACT_H

#include <stddef.h>

#include "base/error.h"
#include "base/id.h"
#include "base/limits.h"
#include "base/slice.h"

/* On the wire and on disk. */
enum act_kind {
    ACT_ADD = 1,
    ACT_REMOVE = 2, /* or leaves: then the actor is the one it concerns */
    ACT_ROLE = 3,
    ACT_SET = 4, /* what is set for all */
};

/* On the wire and on disk. */
enum member_role { MEMBER_PLAIN = 1, MEMBER_ADMIN = 2, MEMBER_OWNER = 3 };

/* On the wire and on disk, where they share a byte with the role. */
enum act_flag {
    ACT_RENAMES = 0x10,
    ACT_ENCRYPTS = 0x20,
    ACT_ERASES = 0x40, /* the messages of the one user whom it concerns */
};

/* From when on somebody who is added reads. On the wire and on disk. */
enum history_from { HISTORY_FROM_START = 1, HISTORY_FROM_JOINING = 2 };

/* Members whom one act concerns: with the conversation's row, the act's own and that of an heir
 * they are as many rows as a write may have. */
#define ACT_SUBJECTS_MAX (WRITE_MAX_ROWS - 3u)

/* In place of a retention in seconds: none any more. */
#define RETENTION_FOREVER UINT32_MAX

/* On the wire and on disk. */
enum who_may { ALL_MEMBERS_MAY = 1, ADMINS_MAY = 2 };

struct act_record {
    uint8_t kind;         /* enum act_kind */
    uint8_t role;         /* that they have now; REMOVE: MEMBER_OWNER if one was */
    uint8_t flags;        /* enum act_flag */
    struct slice by;      /* the actor's name; empty: an administrator of the cluster */
    const uint8_t *users; /* whom it concerns, 16 bytes each, ascending */
    uint32_t user_count;
};

size_t act_record_size(const struct act_record *record);
/* Writes act_record_size bytes. */
void act_record_encode(const struct act_record *record, uint8_t *out_bytes);
/* Views into `bytes`. Kinds that are not known are let through. ERR_MALFORMED. */
enum columba_error act_record_decode(struct slice bytes, struct act_record *out_record);

/* Beside it stands a record as of a change (proto/change.h), by which devices are told who did it:
 * of this kind, with the first user whom it concerns in place of a message. */
#define ACT_CHANGE_KIND 128u

struct id act_id_of_version(uint64_t version);
uint64_t act_version_of_id(const struct id *act);

#endif
