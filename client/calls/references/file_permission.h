/*
 * A user may use another's file only if they can read it now. The check searches the file's
 * references for a profile, or a conversation of that user, which still has it.
 *
 * Two searches take turns, and the first to find one ends the check:
 *
 *   the scan    reads every reference, which is quick for a file with few uses. Only it can deny.
 *   the lookup  goes through the user's inbox, newest first, and reads only the references of each
 *               conversation. References sort by author, so it tries the file's owner,
 *               FILE_INDEX_AUTHOR and, in a small conversation, the members.
 */
#ifndef COLUMBA_CLIENT_CALLS_REFERENCES_FILE_PERMISSION_H
#define COLUMBA_CLIENT_CALLS_REFERENCES_FILE_PERMISSION_H

#include "client/calls/references/referrer.h"

typedef void file_permission_done(struct columba_future *future, bool is_granted);

/* A forward on a user's behalf repeats its reference under this author, so these references sort by
 * conversation. Only a service can write them, and a sweep treats them like any other. */
#define FILE_INDEX_AUTHOR ((const struct id){{0}})

#define PERMISSION_INBOX_PAGE 32U
#define PERMISSION_MEMBERS_MAX 4U

struct reference_range {
    uint8_t from[WIDE_KEY_MAX_BYTES + 1];
    size_t from_bytes;
    uint8_t to[2 * ID_BYTES + 1 + ID_BYTES + 1];
    size_t to_bytes;
    bool has_more;
};

struct file_permission {
    file_permission_done *done;
    struct referrer source;
    bool is_on_nodes;
    uint8_t name[FILE_PARTITION_NAME_BYTES]; /* of the references' partition */
    unsigned turns;
    struct reference_range scan;
    struct reference_range lookup;
    struct reference_range *range; /* the one that was read last */

    /* What the lookup has yet to try. Both lists are taken from their end. */
    struct id conversation;
    struct id authors[PERMISSION_MEMBERS_MAX + 2];
    size_t author_count;
    struct id conversations[PERMISSION_INBOX_PAGE];
    size_t conversation_count;
    struct message_inbox_read inbox;
    bool inbox_has_more;
};

/* For the user on whose behalf the future acts. It makes `permission` the future's state, and drops
 * the delegation, because only a service may read references. An error ends the future instead of
 * calling `done`. */
void file_permission_check(struct columba_future *future, struct file_permission *permission,
                           const struct file_address *file, file_permission_done *done);

#endif
