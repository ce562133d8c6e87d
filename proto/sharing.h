/*
 * What users share of the rows and values that belong to no conversation (WIDE_…, REGISTER_…). A
 * node knows these by an id only, so the id says it, in its last two bits:
 *
 *   SHARED_WITH_NOBODY    services have them
 *   SHARED_WITH_ALL       who reads or writes shows the name, which says who may
 *                         (sharing_readers_of, sharing_writers_of)
 *   SHARED_BY_OWNER       whose they are, writes them: the first 12 bytes are those of the user's
 *                         id, two of them the keyspace's. Others read what is public
 *                         (sharing_row_is_public)
 *
 * Which they are follows from the name: the library's own tables and registers for encrypted
 * conversations ("mls …") are shared, an application's are not.
 * Of a register that has an owner the name ends with the owner's id: "mls roster ID".
 */
#ifndef COLUMBA_PROTO_SHARING_H
#define COLUMBA_PROTO_SHARING_H

#include "base/id.h"

enum sharing { SHARED_WITH_NOBODY = 0, SHARED_WITH_ALL = 1, SHARED_BY_OWNER = 2 };

/* A user's mailbox of requests to send a message again, and of their answers. */
#define SHARING_RESENDS "mls resends"

/* Whether a register or table of this name is one of those shared ones. */
bool sharing_covers(struct slice name);
/* Of a register by its name, or of a partition by its table's name, a zero byte, and its key. */
struct id sharing_id(enum id_kind kind, struct slice name);

/* The register where something lies ready for whoever has a token with this key (trust/enrolment.h;
 * 32 bytes). Users have no other way to it. */
struct id sharing_token_id(const uint8_t *key);
/* The register that says which user makes this conversation; in its keyspace, and no user's. */
struct id sharing_maker_id(const struct id *conversation);
/* The register that decides between changes of this row; in its keyspace, and no user's. */
struct id sharing_row_id(const struct id *partition, struct slice key);

/* As far as the id tells. */
bool sharing_may_read(const struct id *id);
bool sharing_may_write(const struct id *id, const struct id *user);
/*
 * Whether other users may read a row that is SHARED_BY_OWNER. The id does not name the table, so
 * the row's key and one of its columns decide:
 *
 *   "mls devices", "mls packages"   any user, who needs them to add the owner to a group
 *   "mls files", "mls deletions"    whoever knows the file's or the message's id (`is_id_known`:
 *                                   all keys that the read covers begin with it)
 *   all others, such as archives    nobody
 */
bool sharing_row_is_public(struct slice key, struct slice column, bool is_id_known);

/*
 * Which users write what is SHARED_WITH_ALL:
 *
 *   register "mls claims …"                 all: each change claims a key package
 *   register "mls WORD CONVERSATION …"      the members of the conversation with this id
 *   tables "mls welcomes", "mls resends"    those of the one whose id the row's key begins with
 *   table "mls hidings"                     none but its user: sharing_is_private
 *   any other table                         those of the one whose id the partition's key begins
 * with
 */
enum sharing_writers { WRITERS_NONE, WRITERS_CLAIMANTS, WRITERS_MEMBERS };

struct sharing_place {
    enum id_kind kind;
    struct id id;
    struct slice name; /* as the one who asks says */
    struct slice row;  /* its key, or what all keys of a range begin with; empty: a register */
};

bool sharing_needs_name(const struct id *id);
/* Rows that no other user writes: hidings, whose partition's key begins with the user's name, and
 * the user's rows in the tables of file_rows.h. Of those, users read only their own ledger. Also
 * the user's own mailbox, which they must be able to empty. */
bool sharing_is_private(const struct sharing_place *place, const struct id *user);
/* NONE too, if the id is not the name's. The conversation, of MEMBERS, is in the id's keyspace. */
enum sharing_writers sharing_writers_of(const struct sharing_place *place,
                                        struct id *out_conversation);

/* Who reads it: those who write it, and those who were members before. But the welcomes of a device
 * are its user's to read: they would tell others with whom that user talks. */
enum sharing_readers { READERS_NOT_THIS_USER, READERS_THIS_USER, READERS_MEMBERS };

enum sharing_readers sharing_readers_of(const struct sharing_place *place, const struct id *user,
                                        struct id *out_conversation);

/*
 * Commits, welcomes and group infos list a group's devices, so a former member reads only those of
 * their own time, and the next commit, which removes their devices. Each belongs to an epoch, and
 * is hidden if the commit that ends `*out_epoch` was offered after the member left.
 *
 * SHARING_EPOCH_ANY: the read covers several epochs, and no former member needs it. False: the
 * place lists no devices. `place->row` is what all keys of the read begin with.
 */
#define SHARING_EPOCH_ANY UINT64_MAX
bool sharing_epoch_of(const struct sharing_place *place, uint64_t *out_epoch);
/* Where the offered commits of a group are: [epoch u64][hash], with the column "by". */
struct id sharing_commits_id(const struct id *conversation);

/* In the text of a RATE_LIMITED claim, if the limit concerns only that claim's device. */
#define SHARING_PAIR_LIMIT "limits.device_claims_per_day"

#endif
