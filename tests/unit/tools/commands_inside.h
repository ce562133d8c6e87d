/*
 * The commands of columba and columbactl in this process: one takes a fraction of a program's
 * start, its allocations can fail (call_faults.h), and clock and terminal are the test's.
 */
#ifndef COLUMBA_TESTS_UNIT_COMMANDS_INSIDE_H
#define COLUMBA_TESTS_UNIT_COMMANDS_INSIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define INSIDE_BYTES 32768
#define ALLOCATIONS "malloc calloc realloc strdup strndup open_memstream"

extern struct inside {
    /* Of the last command. A ` stands for a quotation mark. */
    char line[8192];
    char out[INSIDE_BYTES];
    char err[INSIDE_BYTES];
    uint32_t timeout_ms; /* of its calls; 0: the library's */

    const char *input;
    bool is_terminal;
    bool is_output_piped;     /* at a terminal too */
    unsigned deaf_waits;      /* polls without an end that standard input would not wake */
    const char *const *typed; /* unseen, one after the other */
    _Atomic uint64_t now_ms;  /* of time(); a pause adds to it, and takes no time */
} inside;

/* In a folder of its own, which is the current one and that of data. */
void inside_begin(uint16_t port);
void inside_end(void);

/* The exit code. No file may be left open. */
__attribute__((format(printf, 1, 2))) int command(const char *format, ...);
__attribute__((format(printf, 1, 2))) int ctl_command(const char *format, ...);
/* The last command has ended so, and one of its streams has this text. */
void ended(int code, int expected, const char *text);
size_t times_in(const char *text, const char *part);
/* Appends; a ` stands for a quotation mark. */
__attribute__((format(printf, 2, 3))) void file_add(const char *path, const char *format, ...);
/* A line of the file "log". */
void log_add(const char *conversation, const char *sender, unsigned ts_ms, const char *text);

int commands_tests(void);
int commands_admin_tests(void);
int commands_kept_tests(void);
int commands_logs_tests(void);
int commands_device_tests(void);
int commands_reading_tests(void);
int commands_parts_tests(void);
int commands_chat_tests(void);
int commands_words_tests(void);
int commands_live_tests(void);
int commands_mishaps_tests(void);

#endif
