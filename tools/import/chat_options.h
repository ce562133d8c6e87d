/*
 * The options of the commands that read a chat log, and how the log is read by them: what is wrong
 * with it is said, the first of many.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_OPTIONS_H
#define COLUMBA_CLIENT_TOOLS_CHAT_OPTIONS_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* Bad lines, differences and failures that are said; the rest is counted. */
#define CHAT_PROBLEMS_SHOWN 20u

struct chat_options {
    char **formats; /* --format is the output's too: text, json */
    char *conversation;
    char **user_names;
    char **channel_names;
    char *date;
    char *timezone;
    int sort;
    int adds_edits;
    char *date_order;
    char *encoding;
    char *expansion_max;
    char *memory;
    char *separator;
    char *content_encoding;
    char *table; /* these three make the file rows */
    char *partition_key;
    char *row_key;
    struct csv_options csv;
    struct chat_membership membership;
    enum chat_files files;
    bool needs_whole_log; /* in memory, whatever its size */
    /* Set by chat_options_read. */
    struct tool *tool;
    const char *path;
    const struct chat_log *log;
    uint64_t bad_lines;
    bool makes_names; /* the file is another program's: what is what here is our choice */
};

/* clang-format off */
#define CHAT_OPTIONS(options) \
    {"format", 0, POPT_ARG_ARGV, &(options)->formats, 0, \
     "format of FILE: jsonl, csv, slack, telegram, whatsapp, irc or records (default: " \
     "detected); or of the output: text or json", "FORMAT"}, \
    {"conversation", 0, POPT_ARG_STRING, &(options)->conversation, 0, \
     "conversation name for whatsapp and irc (default: the file's name, or its folder's for " \
     "_chat.txt or a date), and for csv rows without one", "NAME"}, \
    {"rename-user", 0, POPT_ARG_ARGV, &(options)->user_names, 0, \
     "slack, whatsapp: the export's user FROM is the user TO; repeatable", "FROM=TO"}, \
    {"rename-channel", 0, POPT_ARG_ARGV, &(options)->channel_names, 0, \
     "slack: the export's channel FROM is the conversation TO; repeatable", "FROM=TO"}, \
    {"member", 0, POPT_ARG_ARGV, &(options)->membership.members, 0, \
     "whatsapp: this sender is a member, although the lines could be pasted; repeatable", \
     "NAME"}, \
    {"not-member", 0, POPT_ARG_ARGV, &(options)->membership.others, 0, \
     "whatsapp: this sender may not read the chat; repeatable", "NAME"}, \
    {"date", 0, POPT_ARG_STRING, &(options)->date, 0, \
     "date of the first line of an IRC log that has only times", "YYYY-MM-DD"}, \
    {"date-order", 0, POPT_ARG_STRING, &(options)->date_order, 0, \
     "dmy, mdy or ymd, for dates such as 04/03/24 (default: detected)", "ORDER"}, \
    {"timezone", 0, POPT_ARG_STRING, &(options)->timezone, 0, \
     "time zone of times without one, such as Europe/Berlin (default UTC)", "ZONE"}, \
    {"encoding", 0, POPT_ARG_STRING, &(options)->encoding, 0, \
     "text encoding, such as CP1251 (default UTF-8); a byte order mark overrides it", "NAME"}, \
    {"add-edits", 0, POPT_ARG_NONE, &(options)->adds_edits, 0, \
     "whatsapp: treat each version of an edited message as a message of its own", NULL}, \
    {"column", 0, POPT_ARG_ARGV, &(options)->csv.columns, 0, \
     "csv: read FIELD from this column, as in sender_id=author; repeatable", "FIELD=NAME"}, \
    {"header", 0, POPT_ARG_STRING, &(options)->csv.header, 0, \
     "csv: names of all columns, for a file without a header", "NAME,..."}, \
    {"separator", 0, POPT_ARG_STRING, &(options)->separator, 0, \
     "csv: field separator, or tab (default: detected)", "CHAR"}, \
    {"dialect", 0, POPT_ARG_STRING, &(options)->csv.dialect, 0, \
     "csv: standard, cqlsh, cqlsh-old, dsbulk, postgres-text, mysql, plain or columba " \
     "(default: stop if the file has two readings)", "NAME"}, \
    {"null", 0, POPT_ARG_STRING, &(options)->csv.nulls, OPTION_MAY_BE_EMPTY, \
     "csv: words that mean no value, except in the content (default: NULL, NA, None and the " \
     "like)", "WORD,..."}, \
    {"verbatim", 0, POPT_ARG_NONE, &(options)->csv.is_verbatim, 0, \
     "csv: no spreadsheet has padded the cells or changed the ids; take them as they are", \
     NULL}, \
    {"time-format", 0, POPT_ARG_STRING, &(options)->csv.time_format, 0, \
     "csv: strptime pattern of created_at, or what its numbers count: unix, dotnet, filetime or " \
     "apple (default: detected)", "PATTERN"}, \
    {"content-encoding", 0, POPT_ARG_STRING, &(options)->content_encoding, 0, \
     "csv: text (default), or hex or base64 for a binary content column", "NAME"}, \
    {"inbox", 0, POPT_ARG_STRING, &(options)->csv.inbox, 0, \
     "csv: take unread counts and members from this table of user_id, conversation_id and " \
     "unread_count", "FILE"}, \
    {"status", 0, POPT_ARG_ARGV, &(options)->csv.statuses, 0, \
     "csv: this value of the status column means sent, delivered or read; repeatable", \
     "WORD=STATUS"}, \
    {"all-read", 0, POPT_ARG_NONE, &(options)->csv.is_all_read, 0, \
     "csv: every message is read, whatever its status", NULL}, \
    {"table", 0, POPT_ARG_STRING, &(options)->table, 0, \
     "csv: FILE holds rows of this table instead of messages", "NAME"}, \
    {"partition-key", 0, POPT_ARG_STRING, &(options)->partition_key, 0, \
     "with --table: the columns of the partition key", "NAME,..."}, \
    {"row-key", 0, POPT_ARG_STRING, &(options)->row_key, 0, \
     "with --table: the clustering columns (default: one row in each partition)", "NAME,..."}, \
    {"sort-memory", 0, POPT_ARG_STRING, &(options)->memory, 0, \
     "memory for messages; larger input is sorted in TMPDIR (default 64)", "MIB"}, \
    {"max-expansion", 0, POPT_ARG_STRING, &(options)->expansion_max, 0, \
     "reject compressed input that expands more than N times, plus 64 MiB (default 200)", "N"}, \
    {"sort", 0, POPT_ARG_NONE, &(options)->sort, 0, \
     "sort out-of-order messages without a warning", NULL}
/* clang-format on */

/* The part of chat_options_read before the reading, for a file that is read in another way. `log`
 * gives the unit of its messages. False: an option is wrong (said). */
bool chat_options_check(struct chat_options *options, struct tool *tool, const char *path,
                        const struct chat_log *log, struct chat_log_options *out_how);
/* Reads the file, with messages, and gives the tool more time for its calls unless --timeout has
 * told it. False: the file cannot be read, or an option is wrong: *out_exit. */
bool chat_options_read(struct chat_options *options, struct tool *tool, const char *path,
                       struct chat_log *log, enum tool_exit *out_exit);
void chat_options_clear(struct chat_options *options);

#endif
