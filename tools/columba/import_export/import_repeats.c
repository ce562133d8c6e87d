#include "tools/columba/import_export/import_repeats.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_options.h"

/* More than are usually deleted or edited between two exports. Fewer only get a warning. */
#define MANY 5U
/* One or two may be a habit, such as a greeting. */
#define ECHOES_MIN 3U
/* Time zones differ by quarters of an hour. A whole day would match every daily routine. */
#define ZONE_STEP_MS INT64_C(900000)
#define ZONE_STEPS_MAX 95

struct line {
    uint32_t hash;
    uint64_t time_ms;
};

/* The lines that repeat a stored message at one distance. */
struct echoes {
    size_t count;
    uint64_t first_ms;
    uint64_t last_ms;
};

struct survey {
    const struct chat_log *log;
    struct chat_conversation *conversation;
    struct line *lines; /* those that look new, by hash */
    size_t line_count;
    /* Of the stored messages in and near the export's period: */
    uint64_t oldest_ms;
    uint64_t newest_ms;
    size_t unmatched; /* within the export's period */
    struct echoes echoes[2 * ZONE_STEPS_MAX + 1];
};

/* One of Columba's ids is the same in every export. */
static bool looks_new(const struct chat_message *message)
{
    return !message->is_present && !message->has_own_id;
}

static int line_order(const void *left, const void *right)
{
    const struct line *a = left;
    const struct line *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

/* A text that recurs, as a bot's does, shows no distance. */
static bool is_unique(const struct survey *survey, const struct line *line)
{
    return (line == survey->lines || line[-1].hash != line->hash) &&
           (line + 1 == survey->lines + survey->line_count || line[1].hash != line->hash);
}

static void echo_note(struct survey *survey, const struct columba_id *stored)
{
    const struct line wanted = {.hash = chat_id_hash(stored)};
    const struct line *line =
        bsearch(&wanted, survey->lines, survey->line_count, sizeof(wanted), line_order);
    if (line == NULL || !is_unique(survey, line)) {
        return;
    }
    const int64_t distance_ms =
        (int64_t)line->time_ms - (int64_t)columba_message_id_unix_ms(stored);
    const int64_t steps =
        (distance_ms + (distance_ms < 0 ? -ZONE_STEP_MS : ZONE_STEP_MS) / 2) / ZONE_STEP_MS;
    if (steps != 0 && llabs(steps) <= ZONE_STEPS_MAX &&
        llabs(distance_ms - steps * ZONE_STEP_MS) <= survey->log->drift_ms) {
        struct echoes *echoes = &survey->echoes[steps + ZONE_STEPS_MAX];
        echoes->first_ms = echoes->count == 0 ? line->time_ms : echoes->first_ms;
        echoes->last_ms = line->time_ms;
        echoes->count++;
    }
}

static bool stored_note(void *user, const struct columba_message *stored)
{
    struct survey *survey = user;
    const uint64_t time_ms = columba_message_id_unix_ms(&stored->id);
    const struct chat_period period = chat_period_of(survey->conversation, 0);
    survey->oldest_ms = time_ms < survey->oldest_ms ? time_ms : survey->oldest_ms;
    survey->newest_ms = time_ms;
    if (chat_message_find(survey->conversation, &stored->id) == NULL) {
        survey->unmatched += time_ms >= period.from_ms && time_ms < period.until_ms;
        echo_note(survey, &stored->id);
    }
    return true;
}

/* Without its ends, where two exports may meet in one minute. */
static bool is_in_stored_period(const struct survey *survey, uint64_t time_ms)
{
    return time_ms > survey->oldest_ms && time_ms < survey->newest_ms;
}

/* How much later the export's times are. 0: it does not repeat stored messages in that way. */
static int64_t zone_distance_ms(const struct survey *survey)
{
    int64_t best = 0;
    for (int64_t i = 1; i <= 2 * ZONE_STEPS_MAX; i++) {
        best = survey->echoes[i].count > survey->echoes[best].count ? i : best;
    }
    const struct echoes *echoes = &survey->echoes[best];
    size_t between = 0;
    for (size_t i = 0; i < survey->line_count; i++) {
        const struct line *line = &survey->lines[i];
        between += is_unique(survey, line) && line->time_ms >= echoes->first_ms &&
                   line->time_ms <= echoes->last_ms;
    }
    const bool is_shifted = echoes->count >= ECHOES_MIN && 2 * echoes->count > between;
    return is_shifted ? (best - ZONE_STEPS_MAX) * ZONE_STEP_MS : 0;
}

/* The lines that look new within the stored period. */
struct suspects {
    size_t count;
    size_t times; /* many lines at a few times are a burst that an earlier log has left out */
    uint64_t first_line;
};

static struct suspects suspects_count(const struct survey *survey)
{
    struct suspects suspects = {0};
    uint64_t last_ms = 0;
    for (size_t i = 0; i < survey->conversation->message_count; i++) {
        const struct chat_message *message = &survey->conversation->messages[i];
        if (looks_new(message) && is_in_stored_period(survey, message->ts_ms)) {
            suspects.first_line = suspects.count == 0 ? message->line : suspects.first_line;
            suspects.count++;
            suspects.times += message->ts_ms != last_ms;
            last_ms = message->ts_ms;
        }
    }
    COLUMBA_ASSERT(suspects.count <= survey->line_count);
    return suspects;
}

static void lines_skip(const struct survey *survey, struct chat_log *log)
{
    struct chat_conversation *conversation = survey->conversation;
    size_t kept = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message message = conversation->messages[i];
        if (!looks_new(&message) || !is_in_stored_period(survey, message.ts_ms)) {
            conversation->messages[kept] = message;
            kept++;
        }
    }
    log->message_count -= conversation->message_count - kept;
    conversation->message_count = kept;
}

static void survey_judge(const struct survey *survey, struct tool *tool, struct chat_log *log,
                         enum import_overlap choice, uint64_t *questions)
{
    const char *name = survey->conversation->name;
    const int64_t distance_ms = zone_distance_ms(survey);
    const struct suspects suspects = suspects_count(survey);
    const size_t count = suspects.count;
    const bool is_shown = *questions < CHAT_PROBLEMS_SHOWN && !log->is_rewound;
    if (distance_ms != 0) {
        (*questions)++;
        if (is_shown) {
            tool_say(tool,
                     "importing %s: its messages are already stored, with times that are %lld "
                     "minutes %s; pass the --timezone that gives those times, or --overlap add to "
                     "store them again",
                     name, llabs(distance_ms) / 60000, distance_ms > 0 ? "earlier" : "later");
        }
    } else if (count > 0 && choice == IMPORT_OVERLAP_SKIP) {
        if (!log->is_rewound) {
            tool_warn(tool,
                      "%s: %zu messages within the stored period were skipped, first %s %" PRIu64,
                      name, count, log->unit, suspects.first_line);
        }
        lines_skip(survey, log);
    } else if (survey->unmatched >= MANY && suspects.times >= MANY) {
        (*questions)++;
        if (is_shown) {
            tool_say(tool,
                     "importing %s: %zu messages look new (first %s %" PRIu64
                     "), but %zu others are stored in their period and may be the same; check "
                     "--timezone and --date-order, or pass --overlap skip or --overlap add",
                     name, count, log->unit, suspects.first_line, survey->unmatched);
        }
    } else if (count > 0 && survey->unmatched > 0 && log->drift_ms > 0 && is_shown) {
        tool_warn(tool,
                  "%s: %zu new messages (first %s %" PRIu64
                  ") may be other forms of stored ones; --overlap skip omits such messages",
                  name, count, log->unit, suspects.first_line);
    }
}

bool import_repeats_check(struct tool *tool, struct chat_log *log, enum import_overlap choice,
                          uint64_t *questions)
{
    if (choice == IMPORT_OVERLAP_ADD || (log->is_rewound && choice == IMPORT_OVERLAP_ASK)) {
        return true;
    }
    struct line *lines = calloc(log->message_count + 1, sizeof(*lines));
    if (lines == NULL) {
        tool_say(tool, "out of memory");
        return false;
    }
    bool is_read = true;
    for (size_t c = 0; is_read && c < log->conversation_count; c++) {
        struct chat_conversation *conversation = &log->conversations[c];
        struct survey survey = {
            .log = log, .conversation = conversation, .lines = lines, .oldest_ms = UINT64_MAX};
        for (size_t i = 0; conversation->exists && i < conversation->message_count; i++) {
            const struct chat_message *message = &conversation->messages[i];
            lines[survey.line_count] = (struct line){message->hash, message->ts_ms};
            survey.line_count += looks_new(message);
        }
        if (survey.line_count == 0) {
            continue;
        }
        qsort(lines, survey.line_count, sizeof(*lines), line_order);
        const struct chat_period period =
            chat_period_of(conversation, (ZONE_STEPS_MAX + 1) * ZONE_STEP_MS);
        is_read = chat_history_visit(tool, conversation->name, period, stored_note, &survey);
        if (is_read) {
            survey_judge(&survey, tool, log, choice, questions);
        }
    }
    free(lines);
    return is_read;
}
