/*
 * One file of JSON lines, and what is said when it is read.
 */
#ifndef COLUMBA_TESTS_UNIT_CHAT_LOG_FILE_H
#define COLUMBA_TESTS_UNIT_CHAT_LOG_FILE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "tools/import/chat_log.h"

#define NOW_MS UINT64_C(1700000000000)
#define COMPLAINTS_MAX 16

static struct {
    uint64_t lines[COMPLAINTS_MAX];
    char texts[COMPLAINTS_MAX][256];
    size_t count;
} said;

static char path[] = "/tmp/columba-chat-log-XXXXXX";

static struct {
    char text[2048];
} notes;

static inline void complain(void *user, enum chat_remark remark, uint64_t line, const char *what)
{
    (void)user;
    if (remark == CHAT_NOTE) {
        size_t used = strlen(notes.text);
        snprintf(notes.text + used, sizeof(notes.text) - used, "%u: %s\n", (unsigned)line, what);
        return;
    }
    if (said.count < COMPLAINTS_MAX) {
        said.lines[said.count] = line;
        snprintf(said.texts[said.count], sizeof(said.texts[0]), "%s", what);
    }
    said.count++;
}

static inline void write_file(const char *content, size_t size, bool is_compressed)
{
    gzFile file = gzopen(path, is_compressed ? "wb" : "wbT");
    assert_non_null(file);
    assert_int_equal(gzwrite(file, content, (unsigned)size), (int)size);
    assert_int_equal(gzclose(file), Z_OK);
}

static inline bool read_path(struct chat_log *log, const char *file)
{
    const struct chat_log_options options = {.path = file, .now_ms = NOW_MS, .say = complain};
    said.count = 0;
    notes.text[0] = '\0';
    return chat_log_read(log, &options);
}

static inline bool read_text(struct chat_log *log, const char *content)
{
    write_file(content, strlen(content), false);
    return read_path(log, path);
}

static inline int make_path(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    return fd < 0 ? -1 : close(fd);
}

static inline int remove_path(void **state)
{
    (void)state;
    return unlink(path);
}

#define LINE(conversation, sender, ts_ms, text)                                                    \
    "{\"conversation\":\"" conversation "\",\"sender\":\"" sender "\",\"ts_ms\":" ts_ms            \
    ",\"text\":\"" text "\"}\n"

static inline int id_order(const struct chat_message *a, const struct chat_message *b)
{
    return memcmp(a->id.bytes, b->id.bytes, sizeof(a->id.bytes));
}

int chat_log_bytes_tests(void);

#endif
