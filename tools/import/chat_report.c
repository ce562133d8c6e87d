/*
 * What reading a chat log reports: bad lines at once, and what was skipped or assumed as totals.
 */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "tools/import/chat_reading.h"
#include "tools/import/input.h"

#define SENTENCE_BYTES 768

static void say(struct chat_reading *reading, enum chat_remark remark, uint64_t line,
                const char *format, va_list arguments)
{
    char text[SENTENCE_BYTES];
    int used = 0;
    if (reading->log->is_rewound && remark != CHAT_FAILED) {
        return;
    }
    if (reading->file && reading->input->is_collection) {
        const char *name = reading->file->path + strlen(reading->options->path);
        used = snprintf(text, sizeof(text), "%.200s: ", name + (name[0] == '/'));
    }
    vsnprintf(text + used, sizeof(text) - (size_t)used, format, arguments);
    reading->options->say(reading->options->user, remark, line, text);
}

void chat_reading_bad(struct chat_reading *reading, uint64_t line, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    reading->log->bad_lines += !reading->log->is_rewound;
    say(reading, CHAT_BAD_LINE, line, format, arguments);
    va_end(arguments);
}

void chat_reading_note(struct chat_reading *reading, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    say(reading, CHAT_NOTE, 0, format, arguments);
    va_end(arguments);
}

bool chat_reading_fail(struct chat_reading *reading, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (!reading->log->has_failed) {
        say(reading, CHAT_FAILED, 0, format, arguments);
    }
    reading->log->has_failed = true;
    va_end(arguments);
    return false;
}

void chat_reading_leave_out(struct chat_reading *reading, uint64_t line, const char *what)
{
    for (size_t i = 0; i < CHAT_LEFT_OUT_MAX; i++) {
        struct chat_left_out *left = &reading->left_out[i];
        if (left->count == 0) {
            snprintf(left->what, sizeof(left->what), "%s",
                     i + 1 < CHAT_LEFT_OUT_MAX ? what : "other content");
            left->line = line;
        }
        if (strncmp(left->what, what, sizeof(left->what) - 1) == 0 || i + 1 == CHAT_LEFT_OUT_MAX) {
            left->count++;
            return;
        }
    }
}

bool chat_reading_date_order(struct chat_reading *reading, const struct date_evidence *evidence,
                             enum date_order *out_order)
{
    *out_order = date_evidence_decide(evidence);
    return *out_order ||
           chat_reading_fail(reading, "cannot tell whether dates start with the day, the month or "
                                      "the year: pass --date-order dmy, mdy or ymd");
}

void chat_reading_unordered(struct chat_reading *reading, size_t count, uint64_t first_line)
{
    if (count > 0 && (reading->unordered == 0 || first_line < reading->unordered_line)) {
        reading->unordered_line = first_line;
    }
    reading->unordered += count;
    reading->unordered_conversations += count > 0;
}

static void order_report(struct chat_reading *reading)
{
    if (reading->unordered > 0 && !reading->options->is_unordered && !reading->log->is_table) {
        reading->options->say(reading->options->user, CHAT_NOTE, reading->unordered_line,
                              "this message is older than an earlier one in its conversation");
        chat_reading_note(
            reading,
            "%" PRIu64 " messages in %" PRIu64
            " conversations were out of time order and have been sorted (--sort hides this note)",
            reading->unordered, reading->unordered_conversations);
    }
}

void chat_reading_summarize(struct chat_reading *reading)
{
    if (reading->log->is_rewound) {
        return;
    }
    if (reading->has_local_times && !reading->options->timezone &&
        reading->log->total_messages > 0) {
        chat_reading_note(reading, "the file's times have no zone and are read as UTC; set one "
                                   "with --timezone, such as Europe/Berlin");
    }
    for (size_t i = 0; i < CHAT_LEFT_OUT_MAX && reading->left_out[i].count > 0; i++) {
        struct chat_left_out *left = &reading->left_out[i];
        chat_reading_note(reading, "%s was skipped %" PRIu64 " times, first in %s %" PRIu64,
                          left->what, left->count, reading->log->unit, left->line);
        left->count = 0;
    }
    if (reading->seconds > 0) {
        chat_reading_note(reading,
                          "%" PRIu64 " times are too small for milliseconds and were read as "
                          "seconds, first in line %" PRIu64,
                          reading->seconds, reading->seconds_line);
    }
    order_report(reading);
    reading->has_local_times = false;
    reading->seconds = reading->unordered = 0;
}
