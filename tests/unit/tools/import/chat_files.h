/*
 * Chat logs in a folder of the test's, what is read of them and what is said.
 */
#ifndef COLUMBA_TESTS_UNIT_CHAT_FILES_H
#define COLUMBA_TESTS_UNIT_CHAT_FILES_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tools/import/chat_names.h"
#include "tools/import/line_reader.h"
#include "tests/unit/support/directory.h"

#define NOW_MS UINT64_C(1800000000000)

static char *folder;
static char said[8192];
static struct chat_log chat;

static inline void complain(void *user, enum chat_remark remark, uint64_t line, const char *what)
{
    (void)user;
    size_t used = strlen(said);
    snprintf(said + used, sizeof(said) - used, "%c %" PRIu64 " %s\n", "bnf"[remark], line, what);
}

/* A ` stands for a quotation mark, and a \b for more blanks than a line may have. */
static inline void write_file(const char *name, const char *content)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    for (char *slash = strchr(path + strlen(folder) + 1, '/'); slash;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(path, 0700);
        *slash = '/';
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    for (; *content; content++) {
        if (*content == '\b') {
            fprintf(file, "%*s", (int)LINE_MAX_BYTES, "");
        } else {
            fputc(*content == '`' ? '"' : *content, file);
        }
    }
    assert_int_equal(fclose(file), 0);
}

static inline bool read_log(const char *format, const char *name, struct chat_log_options options)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    options.path = path;
    options.format = format;
    options.now_ms = NOW_MS;
    options.say = complain;
    said[0] = '\0';
    chat_log_clear(&chat);
    const size_t files = files_open();
    const bool is_read = chat_log_read(&chat, &options);
    assert_int_equal(files_open(), files);
    const char *failure = strstr(said, "f 0 ");
    assert_int_equal(is_read, failure == NULL);
    assert_true(!failure || strstr(failure + 1, "f 0 ") == NULL);
    uint64_t bad_lines = said[0] == 'b';
    for (const char *at = said; (at = strstr(at, "\nb ")) != NULL; at++) {
        bad_lines++;
    }
    assert_int_equal(chat.bad_lines, bad_lines);
    return is_read;
}

static inline void read_text(const char *format, const char *name, const char *content)
{
    write_file(name, content);
    if (!read_log(format, name, (struct chat_log_options){0})) {
        fail_msg("%s: %s", name, said);
    }
}

/* "sender@seconds:text|" of every message of a conversation. */
static inline void has(size_t number, const char *name, const char *expected)
{
    char found[4096] = "";
    assert_true(number < chat.conversation_count);
    const struct chat_conversation *conversation = &chat.conversations[number];
    assert_string_equal(conversation->name, name);
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        size_t used = strlen(found);
        snprintf(found + used, sizeof(found) - used, "%s@%" PRIu64 ":%s|", message->sender,
                 message->ts_ms / 1000, message->text);
    }
    assert_string_equal(found, expected);
}

static inline bool was_said(const char *text)
{
    return strstr(said, text) != NULL;
}

/* All that was read, then all that was said. What is usual is not shown: the conversation "log",
 * the day 2024-05-01, a whole second, the type text. */
static inline const char *outcome(void)
{
    static char text[16384];
    FILE *out = fmemopen(text, sizeof(text), "w");
    text[0] = '\0';
    for (size_t c = 0; chat.conversations && c < chat.conversation_count; c++) {
        const struct chat_conversation *in = &chat.conversations[c];
        if (strcmp(in->name, "log") != 0) {
            fprintf(out, "[%s] ", in->name);
        }
        for (size_t i = 0; i < in->message_count; i++) {
            const struct chat_message *message = &in->messages[i];
            char time[32];
            strftime(time, sizeof(time), "%F %T", gmtime(&(time_t){(time_t)message->ts_ms / 1000}));
            fputs(strncmp(time, "2024-05-01", 10) == 0 ? time + 11 : time, out);
            if (message->ts_ms % 1000 > 0) {
                fprintf(out, ".%03" PRIu64, message->ts_ms % 1000);
            }
            fprintf(out, " %s: %s", message->sender, message->text);
            if (message->type != COLUMBA_TYPE_TEXT || message->media_url) {
                fprintf(out, " {%s %s}", chat_type_name(message->type),
                        message->media_url ? message->media_url : "-");
            }
            fputc('|', out);
        }
    }
    fputs(said, out);
    fclose(out);
    for (char *at = text; (at = strchr(at, '"')) != NULL;) {
        *at = '`';
    }
    return text;
}

struct row {
    const char *content;
    const char *outcome;
};

/* Each row is the file "log", with its content where `frame` has %s. */
static inline void rows_are_read(const char *format, const char *frame, const struct row *rows)
{
    const char *gap = strstr(frame, "%s");
    for (; rows->content; rows++) {
        char content[4096];
        snprintf(content, sizeof(content), "%.*s%s%s", (int)(gap - frame), frame, rows->content,
                 gap + 2);
        write_file("log", content);
        bool is_read = read_log(format, "log",
                                (struct chat_log_options){.date = "2024-05-01", .timezone = "UTC"});
        if (strcmp(outcome(), rows->outcome) != 0) {
            fail_msg("%s is read as\n%s\nnot as\n%s", content, outcome(), rows->outcome);
        }
        assert_int_equal(is_read, !was_said("f 0 "));
    }
}

#define ROWS(format, frame, ...)                                                                   \
    rows_are_read(format, frame, (const struct row[]){__VA_ARGS__, {0}})
#define ONCE(what, unit) "n 0 " what " was skipped 1 times, first in " unit " 1\n"
#define NOT_UTF8(line)                                                                             \
    "f 0 line " line " is not valid UTF-8: name the file's encoding with --encoding, such as "     \
    "CP1252, or correct the line\n"
#define AMBIGUOUS                                                                                  \
    "f 0 cannot tell whether dates start with the day, the month or the year: pass --date-order "  \
    "dmy, mdy or ymd\n"
#define NO_PARENT "a reply's link to a message outside the file"
#define TOO_LONG "longer than 2 MiB, too long for a message\n"

/* 2024-05-01 00:00:00 UTC */
#define MAY_1 "1714521600"

static inline int make_folder(void **state)
{
    (void)state;
    setenv("TZ", "UTC", 1);
    tzset();
    folder = directory_create();
    return 0;
}

static inline int remove_folder(void **state)
{
    (void)state;
    chat_log_clear(&chat);
    directory_destroy(folder);
    return 0;
}

int chat_irc_tests(void);
int chat_made_tests(void);

#endif
