/*
 * The places of a file's messages within one stamp, when something is stored at that time already.
 *
 * A line that says what a stored message says is that message, and gets its id; of equal lines as
 * many are stored ones as there are. So no message is made twice, whatever a file leaves out. The
 * others are new: each run of them goes in front of the stored line that follows it in the file,
 * and behind all that is stored where none follows.
 *
 * WhatsApp has no ids, and each export writes a photo differently: under another number, in another
 * language, or as omitted. So a medium that meets nothing is paired with a stored one of its sender
 * that nothing has met. So is a text, if one of the two is marked as edited, the order fits, and
 * the line before it is stored. Otherwise one export may only begin where the other one ends.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_PLACES_H
#define COLUMBA_CLIENT_TOOLS_CHAT_PLACES_H

#include "tools/import/chat_log.h"

/* What is kept of a stored message. */
struct chat_stored {
    struct columba_id id;
    uint64_t text_hash;
    bool has_text;      /* as it was sent: not edited, deleted, or sealed with another key */
    bool has_other_key; /* than the import, or only one of them has a key */
    bool is_file;
    bool may_be_medium;
    bool may_be_edited;
    bool may_be_notice;
    bool has_upload;
};

struct chat_stamp {
    struct chat_message *messages; /* of the file, in its order */
    size_t count;
    const struct chat_stored *stored; /* in the order of ids */
    size_t stored_count;
    bool ends_file; /* and does not begin it: where nothing meets, its lines come first */
    bool pairs_edits;
    bool follows_stored; /* the line before its first one is stored */
};

struct chat_stored chat_stored_of(const struct columba_message *message);

/* Gives the messages their places and ids. `out_displaced`: new ones for which there was no room
 * where the file has them. False: no memory. */
bool chat_places_find(const struct chat_stamp *stamp, size_t *out_displaced);

#endif
