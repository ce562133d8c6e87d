/*
 * Who is in a conversation: its row and its members, read from its replicas page by page.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_H
#define COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_H

#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/members_cache.h"
#include "node/core/machine/op.h"
#include "proto/act.h"
#include "node/store/row/row.h"

/* On the wire and on disk. */
enum conversation_kind { KIND_DIRECT = 1, KIND_GROUP = 2, KIND_BROADCAST = 3 };

/* Which members are read; by the version of the act that brought them in, or by name. */
struct members_choice {
    uint64_t only;   /* just those of this act; 0: all. Of the act that made it a channel: all */
    uint64_t before; /* just those of earlier acts; 0: all */
    struct audience audience; /* just those whom a message is for; all zero: all */
    bool with_former;         /* of that audience, also those who have left since */
    /* Just those of these users who are members, at most CONTENT_MENTIONS_MAX: ids, 16 bytes each,
     * ascending. Empty: all. Of the conversation's own row nothing is read then. */
    struct slice among;
    enum consistency level; /* 0: that of the keyspace's reads */
};

/* What was read; everything lies in the operation's arena. */
struct members_load {
    struct id conversation;
    enum consistency level;
    op_next *next;

    bool found;       /* the conversation's row */
    struct slice row; /* … which is kept only for an act */
    bool is_erased;
    bool has_erased_peer; /* one of a direct conversation's two users was erased */
    uint32_t kind;
    struct slice name;
    uint64_t created_at_ms;
    uint64_t version;
    uint64_t first_version; /* of the act that created it */
    struct slice title;
    uint64_t title_version; /* of the act that set it */
    struct slice avatar;
    uint64_t avatar_version;
    struct slice fields;
    uint64_t fields_version;
    uint8_t history;  /* enum history_from */
    uint8_t may_send; /* enum who_may */
    uint8_t may_add;
    uint8_t encryption;     /* proto/encryption.h */
    bool has_blocked;       /* one of the two has blocked the other */
    struct id cleared;      /* the newest message that a member of a group has cleared */
    uint32_t retention_s;   /* of what is sent; 0: for ever */
    uint64_t channel_since; /* the version of the act that made it one; 0: it is none by decision */
    /* More members than are fanned out to; then not all of them were read. */
    bool is_channel;
    struct id *users; /* ascending */
    uint32_t count;
    /* `choice.only`: of them, those whom that act brought in. */
    struct id *brought;
    uint32_t brought_count;
    struct members_choice choice;
    uint32_t users_max;
    bool differs; /* members_differ */
};

/*
 * Reads them at the level, into op->load; `next` is called with op->status. The members of a
 * conversation that exists are cached; one that does not exist is OK, and not found.
 */
void members_load(struct core *core, struct op *op, const struct id *conversation,
                  enum consistency level, op_next *next);

/* Only the conversation's own row: nobody's name, and a channel by no more than their number is not
 * known to be one. */
void members_load_none(struct core *core, struct op *op, const struct id *conversation,
                       enum consistency level, op_next *next);

/* The same for some of the members of a channel, which are not cached. */
void members_choose(struct core *core, struct op *op, const struct id *conversation,
                    const struct members_choice *choice, op_next *next);

/* For how long what is sent to the conversation is kept: as it says or its keyspace, whichever is
 * less.
 */
uint32_t members_retention(const struct core *core, const struct id *conversation, uint32_t own_s);

struct coordinated_read;
/* Did the replicas that were read differ in what acts write? What a minority had of it was given to
 * the others by this read, and whoever read them a moment before knows nothing of it. */
bool members_differ(const struct coordinated_read *read);

/* Is the member a row tells of in? One who joined and did not leave: a replica that was down when
 * they joined may have no more of them than what they have read. */
bool member_is_in(struct slice row);

#endif
