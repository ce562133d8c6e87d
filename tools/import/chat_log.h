/*
 * A chat log in memory: the messages of a file in one of the formats of chat_format.h, grouped by
 * conversation and sorted by time, with the id that every message has in Columba.
 *
 * Ids follow from what the file says, so that it can be imported again and compared:
 *
 *   time   of the message
 *   bits   its place among those of its conversation at that time (20 bits, from the middle of
 *          their range on), then a hash of sender and text, or of the id it had where it comes
 *          from (22 bits)
 *
 * Messages of one coarse stamp (a second, a minute) so keep the order of their file. Places lie
 * apart, so that another file can bring lines between them; where something is stored at a time
 * already they follow from that (chat_alignment.h), so that files that overlap meet in the same
 * ids. A message whose id is one of Columba's (from an export) keeps it.
 *
 * What is out of order within a conversation is sorted, and said: stable, so that equal times keep
 * the order of the file, and turned round where the whole conversation runs newest first. Rows of
 * a table with equal times are in the order of their ids, if those are numbers or TIMEUUIDs.
 *
 * A bad line is reported by its number and left out. A log that exceeds options->memory_bytes is
 * sorted on disk, and the struct holds one part of it at a time: see chat_log_next.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_LOG_H
#define COLUMBA_CLIENT_TOOLS_CHAT_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <columba.h>
#include <jansson.h>

#include "base/arena.h"
#include "base/slice.h"
#include "tools/dates/date_order.h"
#include "tools/import/byte_source.h"
#include "tools/import/export_files.h"
#include "tools/import/name_index.h"

/* A place's bits, and those of the hash below them. */
#define CHAT_HASH_BITS 22u
#define CHAT_PLACES_MAX (1u << 20)
#define CHAT_PLACE_FIRST (CHAT_PLACES_MAX / 2)

struct chat_message {
    const char *sender;
    const char *text;                        /* may hold NUL */
    const char *media_url;                   /* NULL: none */
    const struct columba_envelope *envelope; /* NULL: nothing beside the text */
    /* In the source system, or NULL: its id, its parent's id, and a type that Columba lacks. */
    const char *source_id;
    const char *source_reply_to;
    const char *source_type;
    /* No pointers from here on: chat_spool.c copies the rest. */
    uint64_t ts_ms;
    uint64_t line;
    uint64_t twin_text_hash; /* of a stored message that words it differently; 0: there is none */
    uint64_t variant_hash;   /* of the text with WhatsApp's marker or without, whichever `text` is
                                not; 0: none */
    struct columba_id id;
    uint32_t text_bytes;
    uint32_t sender_number;
    uint32_t hash;
    uint32_t twin_hash;   /* in that stored message's id */
    uint32_t place;       /* among those of its time */
    uint32_t retention_s; /* of the conversation that it was exported from; 0: none */
    uint32_t file;        /* in the log's `files`, counted from 1; 0: it brings none along */
    uint32_t log_number;  /* of the input's file that it is from */
    uint32_t merged_logs; /* a bit for each file, modulo 32, that has had this message too */
    uint8_t type;
    uint8_t status;          /* enum columba_receipt_status; 0: not said */
    bool has_own_id;         /* Columba's: it stays */
    bool has_foreign_id;     /* its hash is of that, not of its text */
    bool is_stored;          /* with the same content, so it is not sent again */
    bool is_present;         /* its id is stored, with whatever content */
    bool is_uploaded;        /* media_url is that of its file in the file store */
    bool lacks_upload;       /* it has a `file`, but is stored with only the name of that */
    bool has_stored_columns; /* chat_columns.h */
    bool is_ciphertext;      /* the source system encrypted it */
    bool may_lack_url;       /* stored without it, also as text, which counts as equal */
    bool may_be_uploaded;    /* the URL of a stored file counts as equal to its media URL */
    bool may_lack_mentions;  /* here or where it is stored, which counts as equal */
    bool may_be_medium;      /* WhatsApp: another export may have another text for it */
    bool is_paired;          /* with a stored medium, by sender and time alone */
    bool is_other_version;   /* likewise with a stored text, where one of the two is edited */
    bool is_renamed;         /* its sender is the stored one, not the export's */
    bool lacks_parent;       /* source_reply_to is not in the file */
};

struct chat_member {
    const char *name;
    uint32_t number; /* among the log's senders; a conversation's members ascend by it */
    /* Where an export says it: what the member had read, zero for nothing. Else everything. */
    struct columba_id marker;
    bool has_marker;
    bool has_left; /* has written, but is not a member */
};

/* What a file says of a conversation itself. 0, NULL: not said. */
struct chat_settings {
    enum columba_kind kind;
    enum columba_history_from history;
    const char *title;
    const char *source;   /* its id in the source system: "slack:C1" */
    bool is_name_guessed; /* another chat can have it too */
};

struct chat_conversation {
    const char *name;
    struct chat_message *messages;
    size_t message_count;
    struct chat_member *members; /* its senders and those the file names, each once */
    size_t member_count;
    const char *owner; /* the `name` of the member that the file names first; NULL: it names none */
    bool members_are_all;   /* that the file names: who else has written has left */
    uint64_t created_at_ms; /* 0: not said */
    struct chat_settings settings;
    const char *exported_name; /* where `name` has become a stored one; else NULL */
    bool exists;               /* in the cluster; chat_align sets it if there are messages */
    size_t unordered;          /* messages that stood after a later one */
    uint64_t unordered_line;
    /* If it spans several parts: the id times that this part covers. 0: no bound. */
    uint64_t from_ms;
    uint64_t until_ms; /* exclusive */
};

struct chat_period {
    uint64_t from_ms;
    uint64_t until_ms; /* exclusive; 0: no bound */
};

struct chat_log {
    struct chat_conversation *conversations; /* in the order of their first message */
    size_t conversation_count;
    size_t message_count;
    struct arena arena; /* owns texts and names */
    struct name_index names;
    struct name_index senders;
    struct chat_message *messages;
    struct chat_member *members;
    /* Of the whole file: */
    const char *format;
    const char *unit;        /* what lines are here: "line", "message" */
    uint64_t total_messages; /* including duplicates */
    uint64_t bad_lines;
    uint64_t unused_files;
    uint32_t drift_ms; /* by which two exports may disagree on a message's time */
    bool has_several_files;
    bool is_named_by_option;
    bool pairs_edits; /* an edited message has no id, and is recognised by sender and time */
    bool is_table;    /* its rows have no order, and their ids are kept as columns */
    bool has_states;  /* it says what was delivered or read: table/chat_state.h */
    bool has_replies;
    bool has_failed;
    bool is_rewound;                /* everything about it has been reported */
    json_t *presence;               /* what chat_presence.h knows */
    struct export_files *files;     /* may be NULL */
    json_t *profiles;               /* user: {"display_name", "avatar"}; may be NULL */
    json_t *users;                  /* Telegram's, id: name; may be NULL */
    json_t *renames;                /* what is known of names that are stored otherwise */
    struct chat_parts *parts;       /* NULL: it is all in memory */
    struct disk_table *earlier_ids; /* of this conversation's earlier parts; may be NULL */
    struct disk_table *inbox;       /* table/inbox_table.h; may be NULL */
};

enum chat_remark {
    CHAT_BAD_LINE, /* left out; counted in bad_lines */
    CHAT_NOTE,     /* good to know */
    CHAT_FAILED,   /* the file cannot be read */
};

/* Told of each bad line, of what is left out or looks wrong, and of a file that cannot be read.
 * Line 0: the file as a whole. */
typedef void (*chat_log_say)(void *user, enum chat_remark remark, uint64_t line, const char *what);

enum csv_content { CSV_CONTENT_UNSET, CSV_CONTENT_TEXT, CSV_CONTENT_HEX, CSV_CONTENT_BASE64 };

/* What is zero is detected. */
struct csv_options {
    char **columns; /* "FIELD=COLUMN", ending with NULL */
    char *header;   /* column names, separated by commas */
    char *dialect;
    char *time_format;
    char *nulls;     /* separated by commas */
    char **statuses; /* "WORD=STATUS", ending with NULL */
    char *inbox;     /* path of the table with the unread counts */
    int is_all_read;
    int is_verbatim;
    char separator;
    enum csv_content content;
};

/* For senders of whom a WhatsApp export does not tell whether they are members. */
struct chat_membership {
    bool must_be_certain; /* the reading fails for such a sender who is in neither list */
    char **members;       /* ends with NULL, or is NULL */
    char **others;        /* likewise */
};

enum chat_files {
    CHAT_FILES_IGNORED, /* messages keep the names of their files, and nothing is reported */
    CHAT_FILES_WANTED,
    CHAT_FILES_UNSAFE, /* the texts get an application key, which cannot protect a file */
};

struct chat_log_options {
    const char *path;   /* "-": standard input */
    const char *format; /* NULL: it is detected */
    const char
        *conversation;    /* of formats whose files do not name it; NULL: from the file's name */
    const char *date;     /* of an IRC log whose lines have none: "2024-05-01"; NULL */
    char **user_names;    /* "EXPORTED=NAME", ending with NULL; or NULL */
    char **channel_names; /* likewise */
    const char *timezone; /* of stamps without one; NULL: UTC */
    bool is_unordered;    /* lines out of order are expected */
    bool adds_edits;      /* WhatsApp: each version of an edited message is a message */
    uint64_t now_ms;      /* bounds the times that are taken */
    enum date_order date_order;
    enum chat_files files;
    struct input_settings input;
    struct csv_options csv;
    struct chat_membership membership;
    size_t memory_bytes; /* roughly, of one part; 0: no limit */
    chat_log_say say;
    void *user;
};

/* Reads the file to its end. False: it cannot be read or memory has run out (said). Either way
 * chat_log_clear. */
bool chat_log_read(struct chat_log *log, const struct chat_log_options *options);
/* Replaces this part with the next. False: it was the last, or has_failed is set (said). */
bool chat_log_next(struct chat_log *log);
/* Returns to the first of several parts. False: has_failed is set (said). */
bool chat_log_rewind(struct chat_log *log);
/* How many conversations start in this part. */
size_t chat_log_new_conversations(const struct chat_log *log);
/* Points replies at their parents again, after ids have changed. False: no memory. */
bool chat_log_link_replies(struct chat_log *log);
void chat_log_clear(struct chat_log *log);

/* How far apart the places of so many messages of one time are. */
uint32_t chat_place_step(size_t count);
/* The place and hash in an id. */
uint64_t chat_id_bits(const struct columba_id *id);
uint32_t chat_id_hash(const struct columba_id *id);
/* The hash for an id. `what`: the message's id in the source system, or else its text. */
uint32_t chat_hash(struct slice what, const char *sender);
/* Whether a text with this XXH3 hash is the message's, in any form that an import stores. */
bool chat_message_has_text(const struct chat_message *message, uint64_t text_hash);
/* A bit for each of the input's files, modulo 32, that has the message. */
uint32_t chat_message_logs(const struct chat_message *message);
/* Gives a message the id of its time and place. */
void chat_message_make_id(struct chat_message *message);
/* Messages in the order of ids, after places have changed. */
void chat_conversation_order(struct chat_conversation *conversation);
/* Sorts the messages and gives them their ids again, after times have changed. False: too many
 * have one time. */
bool chat_conversation_renumber(struct chat_conversation *conversation);
/* The first message whose id has this time or a later one. */
size_t chat_message_at(const struct chat_conversation *conversation, uint64_t time_ms);
/* NULL: no message has this id. */
const struct chat_message *chat_message_find(const struct chat_conversation *conversation,
                                             const struct columba_id *id);
/* Whether the URL is that of a file in Columba's file store. */
bool chat_url_is_of_upload(const char *url);
/* What differs; NULL if nothing does. */
const char *chat_message_difference(const struct chat_message *expected,
                                    const struct columba_message *got);

#endif
