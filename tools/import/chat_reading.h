/*
 * How the formats hand over what they read: one entry for each message, members that did not
 * write, bad lines and notes. What every format has in common is checked here: names, times,
 * sizes.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_READING_H
#define COLUMBA_CLIENT_TOOLS_CHAT_READING_H

#include "base/slice.h"
#include "tools/import/chat_log.h"
#include "tools/import/text_buffer.h"

/* A clock may be wrong by this much before a time counts as one of the future. */
#define CHAT_AHEAD_MAX_MS 60000u
/* Times below are those of 1973 in milliseconds, and look like seconds. */
#define CHAT_SECONDS_MAX 100000000000

/* What an entry's media URL is. */
enum chat_media {
    CHAT_MEDIA_URL,        /* the application's own, or there is none */
    CHAT_MEDIA_LINK,       /* to a file that stays with the other program */
    CHAT_MEDIA_OMITTED,    /* at most the name of a file that was not exported */
    CHAT_MEDIA_PATH,       /* from the log's folder, written by the other program */
    CHAT_MEDIA_TYPED_NAME, /* of a file beside the log, which the sender may have typed */
};

/* One message. The texts need to live during the call only. */
struct chat_entry {
    struct slice conversation;
    struct slice sender;
    struct slice text;
    struct slice caption;     /* `text` without what may be WhatsApp's marker; data NULL: none */
    struct slice media_url;   /* size 0: none */
    struct slice id;          /* what it was called where it comes from; size 0: nothing */
    struct slice reply_to;    /* the `id` of the message that it answers; size 0: none */
    struct slice source_type; /* the name of a type that Columba lacks */
    const struct columba_envelope *envelope; /* NULL: nothing beside the text */
    int64_t ts_ms;
    uint8_t type;   /* 0: text */
    uint8_t status; /* as in struct chat_message */
    enum chat_media media;
    bool is_ciphertext;
    bool stores_caption; /* in place of `text`, which still makes the id */
    bool may_be_medium;  /* these three as in struct chat_message */
    bool may_lack_url;
    bool may_lack_mentions;
    bool may_be_seconds; /* ts_ms is a number that somebody's script wrote */
    uint32_t retention_s;
    uint64_t line;
};

/* What a line says of its conversation. 0, size 0: not said. */
struct chat_heading {
    uint64_t created_at_ms;
    bool members_are_all; /* those that the file names are all that it has now */
    enum columba_kind kind;
    enum columba_history_from history;
    struct slice title;
    const char *source; /* as in struct chat_settings */
};

/* Things of one kind that are left out are told once, with their number. */
#define CHAT_LEFT_OUT_MAX 16u
#define CHAT_LEFT_OUT_BYTES 64u

struct chat_left_out {
    char what[CHAT_LEFT_OUT_BYTES];
    uint64_t count;
    uint64_t line;
};

struct chat_draft;
struct chat_draft_member;
struct chat_draft_created;

struct chat_reading {
    struct chat_log *log;
    const struct chat_log_options *options;
    const struct input *input;
    const struct input_file *file; /* that is being read; may be NULL */
    struct chat_spool *spool;      /* NULL while everything fits in memory */
    json_t *departures;            /* conversation: {user: the latest} (chat_presence.c) */
    json_t *claims;                /* conversation: the source that has this name */
    struct chat_draft *drafts;
    size_t draft_count;
    size_t draft_capacity;
    struct chat_draft_member *members;
    size_t member_count;
    size_t member_capacity;
    struct chat_draft_created *created;
    size_t created_count;
    size_t created_capacity;
    struct chat_left_out left_out[CHAT_LEFT_OUT_MAX];
    uint64_t seconds; /* times that were read as seconds */
    uint64_t seconds_line;
    uint64_t unordered;
    uint64_t unordered_conversations;
    uint64_t unordered_line;
    bool has_local_times;
    const struct input_file *checked_file; /* chat_media.c: the log that the next is about */
    bool shares_folder;                    /* with another log */
};

/* False: no memory, the reading ends. A bad entry is said and left out. */
bool chat_reading_take(struct chat_reading *reading, const struct chat_entry *entry);
/* A member of the conversation, whether it writes or not. `marker`: what it has read; NULL: not
 * said. False: no memory. */
bool chat_reading_member(struct chat_reading *reading, struct slice conversation,
                         struct slice member, const struct columba_id *marker, uint64_t line);
/* A member who, unlike the first named one, does not become the owner. False: no memory. */
bool chat_reading_recipient(struct chat_reading *reading, struct slice conversation,
                            struct slice recipient, uint64_t line);
/* A sender who is not a member. False: no memory. */
bool chat_reading_outsider(struct chat_reading *reading, struct slice conversation,
                           struct slice sender);
/* What the export says of a user; "" for nothing. What no profile can hold is left out. False: no
 * memory. */
bool chat_reading_profile(struct chat_reading *reading, const char *user, const char *display_name,
                          const char *avatar);
/* The name that Columba has for it, in COLUMBA_NAME_MAX_BYTES + 1 bytes. False: it is no name. */
bool chat_name_normalize(const char *name, char *out_name);
/* Another chat can have this conversation's name too. False: no memory. */
bool chat_reading_guessed_name(struct chat_reading *reading, struct slice conversation);
/* Removes the NUL bytes, which phones and crashes leave in text files, from a line that is followed
 * by one. */
void chat_line_strip_nul(char *line, size_t size);
/* False: no memory. */
bool chat_reading_created(struct chat_reading *reading, struct slice conversation,
                          const struct chat_heading *heading, uint64_t line);
__attribute__((format(printf, 3, 4))) void chat_reading_bad(struct chat_reading *reading,
                                                            uint64_t line, const char *format, ...);
__attribute__((format(printf, 2, 3))) void chat_reading_note(struct chat_reading *reading,
                                                             const char *format, ...);
/* Returns false. Only the first failure is said. */
__attribute__((format(printf, 2, 3))) bool chat_reading_fail(struct chat_reading *reading,
                                                             const char *format, ...);
/* False: the evidence does not decide (said). */
bool chat_reading_date_order(struct chat_reading *reading, const struct date_evidence *evidence,
                             enum date_order *out_order);
/* Counts the messages of one conversation that were out of order. */
void chat_reading_unordered(struct chat_reading *reading, size_t count, uint64_t first_line);
/* Says what was counted since the last call. */
void chat_reading_summarize(struct chat_reading *reading);
/* "reactions": counted, and told at the end. */
void chat_reading_leave_out(struct chat_reading *reading, uint64_t line, const char *what);
/* A message type by name ("image"); 0: there is none. */
uint8_t chat_type_of_name(const char *name);
/* NULL: it has none. */
const char *chat_type_name(uint8_t type);
/* "direct", "group", "broadcast". */
const char *chat_kind_name(enum columba_kind kind);

#endif
