/*
 * What the formats of other programs share: local times, names without marks, names out of the
 * path of a file.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_NAMES_H
#define COLUMBA_CLIENT_TOOLS_CHAT_NAMES_H

#include <columba.h>

#include "tools/import/chat_reading.h"

/* A local time, of the zone in TZ. */
struct chat_time {
    int year;
    int month; /* from 1 */
    int day;
    int second; /* of the day */
};

/* Of a time that is there twice the first, unless that lies before `last_ms`, the time of the line
 * before (0: none). False: there is no such day. */
bool chat_time_ms(const struct chat_time *time, int64_t last_ms, int64_t *out_ms);
/* The same, for seconds since 1970 on the local clock. */
int64_t chat_local_time_ms(int64_t local_s, int64_t last_ms);

/* Puts a name without marks of direction, byte order marks and space around it into `out_name`,
 * COLUMBA_NAME_MAX_BYTES + 1 bytes; spaces of every width are plain ones. A longer one is cut by a
 * whole character. */
void chat_name_clean(struct slice name, char *out_name);
/* options->conversation, or the file's name without endings; where that says nothing ("_chat", a
 * day) its folder's. False: neither tells one (said). */
bool chat_conversation_name(struct chat_reading *reading, char *out_name);
/* The same for any path, without regard to the option. */
bool chat_name_of_path(struct chat_reading *reading, const char *path, char *out_name);
/* Replaces `name` if one of `pairs` (options->user_names or channel_names) is about it, and notes
 * that pair under "used" in the log's renames. */
void chat_name_replace(struct chat_reading *reading, char *const *pairs, char *name);
/* Finds two names that differ only in letter case, width, or spaces and periods around them. 1:
 * found; 0: there are none; -1: no memory. */
int chat_names_find_similar(const struct name_index *names, const char *out_pair[2]);

struct chat_mentions {
    struct columba_id users[COLUMBA_MENTIONS_MAX]; /* ascending */
    size_t count;
    bool has_everybody;
    bool has_too_many;
};

/* Ignores what is no user's name. `mentions` may be NULL. */
void chat_mentions_add(struct chat_mentions *mentions, const char *name);
void chat_mentions_add_id(struct chat_mentions *mentions, const struct columba_id *id);
/* Gives the entry these mentions, if there are any. Both must outlive it. */
void chat_mentions_attach(struct chat_reading *reading, const struct chat_mentions *mentions,
                          struct columba_envelope *envelope, struct chat_entry *entry);

/* The kind of a file by the ending of its name. */
uint8_t chat_type_of_file(const char *name);
/* The same as a media type, such as "image/png". */
const char *chat_media_type_of_file(const char *name);

#endif
