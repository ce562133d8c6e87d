/*
 * The options of the commands that read a chat log, and how the log is read by them: what is wrong
 * with it is said, the first of many.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_OPTIONS_H
#define COLUMBA_CLIENT_TOOLS_CHAT_OPTIONS_H

#include "client/tools/import/chat_log.h"
#include "client/tools/common/tool.h"

/* Bad lines, differences and failures that are said; the rest is counted. */
#define CHAT_PROBLEMS_SHOWN 20u

struct chat_options {
    char **formats; /* --format is the output's too: text, json */
    char *conversation;
    char *date;
    char *timezone;
    int sort;
    /* Set by chat_options_read. */
    struct tool *tool;
    const char *path;
    const char *unit;
    uint64_t bad_lines;
    bool makes_names; /* the file is another program's: what is what here is our choice */
};

#define CHAT_OPTIONS(options)                                                                      \
    {"format",                                                                                     \
     0,                                                                                            \
     POPT_ARG_ARGV,                                                                                \
     &(options)->formats,                                                                          \
     0,                                                                                            \
     "format of FILE: jsonl (default), slack, telegram, whatsapp or irc; or of the output: text "  \
     "or json",                                                                                    \
     "FORMAT"},                                                                                    \
        {"conversation",                                                                           \
         0,                                                                                        \
         POPT_ARG_STRING,                                                                          \
         &(options)->conversation,                                                                 \
         0,                                                                                        \
         "conversation name for whatsapp and irc (default: the file's name, or its folder's for "  \
         "_chat.txt or a date)",                                                                   \
         "NAME"},                                                                                  \
        {"date",           0, POPT_ARG_STRING,                                                     \
         &(options)->date, 0, "date of the first line of an IRC log that has only times",          \
         "YYYY-MM-DD"},                                                                            \
        {"timezone",                                                                               \
         0,                                                                                        \
         POPT_ARG_STRING,                                                                          \
         &(options)->timezone,                                                                     \
         0,                                                                                        \
         "time zone of times without one, such as Europe/Berlin (default UTC)",                    \
         "ZONE"},                                                                                  \
    {                                                                                              \
        "sort", 0, POPT_ARG_NONE, &(options)->sort, 0,                                             \
            "sort out-of-order messages without a warning", NULL                                   \
    }

/* Reads the file, with messages, and gives the tool more time for its calls unless --timeout has
 * told it. False: the file cannot be read, or an option is wrong: *out_exit. */
bool chat_options_read(struct chat_options *options, struct tool *tool, const char *path,
                       struct chat_log *log, enum tool_exit *out_exit);
void chat_options_clear(struct chat_options *options);

#endif
