#include "tools/columba/import_export/import_repeats.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <xxhash.h>

#include "base/assert.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_names.h"
#include "tools/import/chat_options.h"

/* More than are usually deleted or edited between two exports. Fewer only get a warning. */
#define MANY 5U
/* One or two may be a habit, such as a greeting. */
#define ECHOES_MIN 3U
/* Time zones differ by quarters of an hour. A whole day would match every daily routine. */
#define ZONE_STEP_MS INT64_C(900000)
#define ZONE_STEPS_MAX 95
/* One export may have seconds, and the other only minutes. */
#define NEAR_MS 61000U
/* Lines that are searched for each stored message: keeps the work linear. */
#define SEARCHED_MAX 1000U

struct line {
    uint64_t hash;
    uint64_t time_ms;
    size_t at; /* among the conversation's messages */
};

/* What a line has in common with a stored message that has no line. */
enum likeness {
    LIKE_TEXT = 1, /* sender and a text that no other line has, anywhere in the export's period */
    LIKE_TWIN = 2, /* sender, text and minute */
    LIKE_TIME = 4, /* sender and time, in WhatsApp, whose exports are complete and have no ids */
};

/* The lines that repeat a stored message at one distance. */
struct echoes {
    size_t count;
    uint64_t first_ms;
    uint64_t last_ms;
};

struct survey {
    const struct chat_log *log;
    const struct chat_conversation *conversation;
    struct line *lines; /* those that look new, by the hash in their ids */
    struct line *texts; /* the same, by the hash of sender and text */
    size_t line_count;
    uint8_t *likeness; /* of each message */
    /* Of the stored messages in and near the export's period: */
    uint64_t oldest_ms;
    uint64_t newest_ms;
    size_t unmatched; /* within the export's period */
    struct echoes echoes[2 * ZONE_STEPS_MAX + 1];
    bool is_swapped;
};

/* One of Columba's ids is the same in every export. */
static bool looks_new(const struct chat_message *message)
{
    return !message->is_present && !message->has_own_id;
}

static uint64_t text_hash(const char *sender, const void *text, size_t text_bytes)
{
    return XXH3_64bits_withSeed(text, text_bytes, XXH3_64bits(sender, strlen(sender)));
}

static int line_order(const void *left, const void *right)
{
    const struct line *a = left;
    const struct line *b = right;
    if (a->hash != b->hash) {
        return a->hash > b->hash ? 1 : -1;
    }
    if (a->time_ms != b->time_ms) {
        return a->time_ms > b->time_ms ? 1 : -1;
    }
    return (a->at > b->at) - (a->at < b->at);
}

/* The first line with this hash at or after this time, or where it would be. */
static size_t line_at(const struct survey *survey, const struct line *lines, uint64_t hash,
                      uint64_t time_ms)
{
    const struct line wanted = {.hash = hash, .time_ms = time_ms};
    size_t low = 0;
    for (size_t high = survey->line_count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (line_order(&lines[middle], &wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* A text that recurs, as a bot's does, proves nothing. NULL: not exactly one line has the hash. */
static const struct line *unique_find(const struct survey *survey, const struct line *lines,
                                      uint64_t hash)
{
    const size_t at = line_at(survey, lines, hash, 0);
    const bool is_unique = at < survey->line_count && lines[at].hash == hash &&
                           (at + 1 == survey->line_count || lines[at + 1].hash != hash);
    return is_unique ? &lines[at] : NULL;
}

static void echo_note(struct survey *survey, const struct columba_id *stored)
{
    const struct line *line = unique_find(survey, survey->lines, chat_id_hash(stored));
    if (line == NULL) {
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

/* Each stored message is the twin of at most one line. Returns whether it has found one. */
static bool twin_mark(struct survey *survey, uint64_t hash, uint64_t time_ms)
{
    const size_t first =
        line_at(survey, survey->texts, hash, time_ms > NEAR_MS ? time_ms - NEAR_MS : 0);
    for (size_t i = first; i < survey->line_count && i - first < SEARCHED_MAX; i++) {
        const struct line *line = &survey->texts[i];
        if (line->hash != hash || line->time_ms > time_ms + NEAR_MS) {
            break;
        }
        if ((survey->likeness[line->at] & LIKE_TWIN) == 0) {
            survey->likeness[line->at] |= LIKE_TWIN;
            return true;
        }
    }
    return false;
}

static void time_mark(struct survey *survey, const char *sender, uint64_t time_ms)
{
    const struct chat_conversation *conversation = survey->conversation;
    const uint64_t drift_ms = survey->log->drift_ms;
    const size_t first = chat_message_at(conversation, time_ms > drift_ms ? time_ms - drift_ms : 0);
    for (size_t i = first; i < conversation->message_count && i - first < SEARCHED_MAX &&
                           conversation->messages[i].ts_ms <= time_ms + drift_ms;
         i++) {
        const struct chat_message *message = &conversation->messages[i];
        if (looks_new(message) && (survey->likeness[i] & (LIKE_TWIN | LIKE_TIME)) == 0 &&
            strcmp(message->sender, sender) == 0) {
            survey->likeness[i] |= LIKE_TIME;
            return;
        }
    }
}

static bool stored_note(void *user, const struct columba_message *stored)
{
    struct survey *survey = user;
    const uint64_t time_ms = columba_message_id_unix_ms(&stored->id);
    const struct chat_period period = chat_period_of(survey->conversation, NEAR_MS);
    survey->oldest_ms = time_ms < survey->oldest_ms ? time_ms : survey->oldest_ms;
    survey->newest_ms = time_ms;
    if (chat_message_find(survey->conversation, &stored->id) != NULL) {
        return true;
    }
    echo_note(survey, &stored->id);
    if (time_ms < period.from_ms || time_ms >= period.until_ms) {
        return true;
    }
    survey->unmatched++;
    const uint64_t hash = text_hash(stored->from, stored->body, stored->body_bytes);
    const struct line *line = unique_find(survey, survey->texts, hash);
    if (line != NULL) {
        survey->likeness[line->at] |= LIKE_TEXT;
    }
    if (!twin_mark(survey, hash, time_ms) && survey->log->drift_ms > 0) {
        time_mark(survey, stored->from, time_ms);
    }
    return true;
}

/* False: the swap gives no other date. */
static bool time_swap(uint64_t time_ms, int64_t *out_ms)
{
    const time_t seconds = (time_t)(time_ms / 1000);
    struct tm parts = {0};
    localtime_r(&seconds, &parts);
    const struct chat_time swapped = {.year = parts.tm_year + 1900,
                                      .month = parts.tm_mday,
                                      .day = parts.tm_mon + 1,
                                      .second =
                                          (parts.tm_hour * 60 + parts.tm_min) * 60 + parts.tm_sec};
    return swapped.day != swapped.month && chat_time_ms(&swapped, 0, out_ms) && *out_ms > NEAR_MS;
}

struct swap_search {
    uint32_t hash;
    bool is_found;
};

static bool swap_seek(void *user, const struct columba_message *stored)
{
    struct swap_search *search = user;
    search->is_found = chat_id_hash(&stored->id) == search->hash;
    return !search->is_found;
}

/* Only WhatsApp and tables have dates of either order. False: failed (reported). */
static bool swap_find(struct survey *survey, struct tool *tool, const char *stored)
{
    const struct chat_conversation *conversation = survey->conversation;
    const uint64_t drift_ms = survey->log->drift_ms;
    size_t found = 0;
    if (drift_ms == 0 && !survey->log->is_table) {
        return true;
    }
    for (size_t i = 0; i < conversation->message_count && found < ECHOES_MIN; i++) {
        const struct chat_message *message = &conversation->messages[i];
        struct swap_search search = {.hash = message->hash};
        int64_t time_ms = 0;
        if (!looks_new(message) || !time_swap(message->ts_ms, &time_ms)) {
            continue;
        }
        const struct chat_period second = {(uint64_t)time_ms - drift_ms,
                                           (uint64_t)time_ms + drift_ms + 1000};
        if (!chat_history_visit(tool, stored, second, swap_seek, &search)) {
            return false;
        }
        if (!search.is_found) {
            break;
        }
        found++;
    }
    survey->is_swapped = found >= ECHOES_MIN;
    return true;
}

static void survey_clear(struct survey *survey)
{
    free(survey->lines);
    free(survey->texts);
    free(survey->likeness);
}

/* Compares its conversation with the one named `stored`. False: failed (reported). Either way
 * survey_clear. */
static bool survey_take(struct survey *survey, struct tool *tool, const char *stored)
{
    const struct chat_conversation *conversation = survey->conversation;
    COLUMBA_ASSERT(survey->line_count == 0);
    survey->oldest_ms = UINT64_MAX;
    survey->lines = calloc(conversation->message_count + 1, sizeof(*survey->lines));
    survey->texts = calloc(conversation->message_count + 1, sizeof(*survey->texts));
    survey->likeness = calloc(conversation->message_count + 1, sizeof(*survey->likeness));
    if (survey->lines == NULL || survey->texts == NULL || survey->likeness == NULL) {
        tool_say(tool, "out of memory");
        return false;
    }
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        if (looks_new(message)) {
            const uint64_t hash = text_hash(message->sender, message->text, message->text_bytes);
            survey->lines[survey->line_count] = (struct line){message->hash, message->ts_ms, i};
            survey->texts[survey->line_count] = (struct line){hash, message->ts_ms, i};
            survey->line_count++;
        }
    }
    if (survey->line_count == 0) {
        return true;
    }
    qsort(survey->lines, survey->line_count, sizeof(struct line), line_order);
    qsort(survey->texts, survey->line_count, sizeof(struct line), line_order);
    const struct chat_period period =
        chat_period_of(conversation, (ZONE_STEPS_MAX + 1) * ZONE_STEP_MS);
    return chat_history_visit(tool, stored, period, stored_note, survey) &&
           swap_find(survey, tool, stored);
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
        between += unique_find(survey, survey->lines, line->hash) != NULL &&
                   line->time_ms >= echoes->first_ms && line->time_ms <= echoes->last_ms;
    }
    /* The lines of one minute may be a single notice that a bot repeats. */
    const bool is_notice =
        echoes->last_ms - echoes->first_ms < NEAR_MS && 2 * echoes->count <= survey->line_count;
    const bool is_shifted =
        echoes->count >= ECHOES_MIN && 2 * echoes->count > between && !is_notice;
    return is_shifted ? (best - ZONE_STEPS_MAX) * ZONE_STEP_MS : 0;
}

/* The lines that look new, counted by what they are like. */
struct suspects {
    size_t within;   /* the stored period, whatever they are like */
    size_t count;    /* that are evidence of duplicates */
    size_t twins;    /* --overlap skip omits these and the next */
    size_t doubtful; /* only their sender and time are stored, so they may be new */
    uint64_t first_line;
};

static struct suspects suspects_count(const struct survey *survey)
{
    struct suspects suspects = {0};
    /* Elsewhere, two parts of one period may both have a bot's recurring text. */
    const unsigned evidence =
        survey->log->drift_ms > 0 ? LIKE_TEXT | LIKE_TWIN | LIKE_TIME : LIKE_TEXT;
    for (size_t i = 0; i < survey->conversation->message_count; i++) {
        const struct chat_message *message = &survey->conversation->messages[i];
        const unsigned likeness = survey->likeness[i];
        suspects.within += looks_new(message) && message->ts_ms >= survey->oldest_ms &&
                           message->ts_ms <= survey->newest_ms;
        suspects.twins += (likeness & LIKE_TWIN) != 0;
        suspects.doubtful += (likeness & (LIKE_TWIN | LIKE_TIME)) == LIKE_TIME;
        if ((likeness & evidence) != 0) {
            suspects.first_line = suspects.count == 0 ? message->line : suspects.first_line;
            suspects.count++;
        }
    }
    COLUMBA_ASSERT(suspects.count <= survey->line_count);
    return suspects;
}

static void lines_skip(const struct survey *survey, struct tool *tool, struct chat_log *log,
                       struct chat_conversation *conversation)
{
    size_t kept = 0;
    uint64_t first_line = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        if ((survey->likeness[i] & (LIKE_TWIN | LIKE_TIME)) == 0) {
            conversation->messages[kept] = conversation->messages[i];
            kept++;
        } else if (kept == i) {
            first_line = conversation->messages[i].line;
        }
    }
    const size_t skipped = conversation->message_count - kept;
    if (!log->is_rewound) {
        tool_warn(tool,
                  "%s: %zu messages that are like stored ones were skipped, first %s %" PRIu64,
                  conversation->name, skipped, log->unit, first_line);
    }
    log->message_count -= skipped;
    conversation->message_count = kept;
}

/* Returns whether it is a reason to stop. */
static bool shift_report(const struct survey *survey, struct tool *tool, bool is_shown)
{
    const char *name = survey->conversation->name;
    const int64_t distance_ms = zone_distance_ms(survey);
    if (is_shown && distance_ms != 0) {
        tool_say(tool,
                 "importing %s: its messages are already stored, with times that are %lld "
                 "minutes %s; pass the --timezone that gives those times, or --overlap add to "
                 "store them again",
                 name, llabs(distance_ms) / 60000, distance_ms > 0 ? "earlier" : "later");
    } else if (is_shown && survey->is_swapped) {
        tool_say(
            tool,
            "importing %s: its messages are already stored, with day and month swapped; pass "
            "the other --date-order if the stored dates are right, or else --conversation with "
            "a new name; --overlap add stores them again",
            name);
    }
    return distance_ms != 0 || survey->is_swapped;
}

static void survey_judge(const struct survey *survey, struct tool *tool, struct chat_log *log,
                         struct chat_conversation *conversation, enum import_overlap choice,
                         uint64_t *questions)
{
    const struct suspects suspects = suspects_count(survey);
    const bool is_shown = *questions < CHAT_PROBLEMS_SHOWN && !log->is_rewound;
    const bool are_many = suspects.count >= MANY && (2 * suspects.count > suspects.within ||
                                                     2 * suspects.count > survey->unmatched);
    const bool are_twins = suspects.doubtful == 0 && 2 * suspects.twins > suspects.count;
    const char *advice = are_twins
                             ? "--overlap skip omits those whose sender, text and minute are stored"
                             : "check --timezone and --encoding";
    if (shift_report(survey, tool, is_shown)) {
        (*questions)++;
    } else if (choice == IMPORT_OVERLAP_SKIP && suspects.twins + suspects.doubtful > 0 &&
               (!are_many || 2 * (suspects.twins + suspects.doubtful) > suspects.count)) {
        lines_skip(survey, tool, log, conversation);
    } else if (are_many) {
        (*questions)++;
        if (is_shown) {
            tool_say(tool,
                     "importing %s: %zu messages look new (first %s %" PRIu64
                     "), but are like stored ones in text or time; %s; --overlap add stores all",
                     conversation->name, suspects.count, log->unit, suspects.first_line, advice);
        }
    } else if (suspects.count > 0 && log->drift_ms > 0 && is_shown) {
        tool_warn(tool,
                  "%s: %zu new messages (first %s %" PRIu64 ") may be other forms of stored ones",
                  conversation->name, suspects.count, log->unit, suspects.first_line);
    }
}

bool import_repeats_check(struct tool *tool, struct chat_log *log, enum import_overlap choice,
                          uint64_t *questions)
{
    if (choice == IMPORT_OVERLAP_ADD || (log->is_rewound && choice == IMPORT_OVERLAP_ASK)) {
        return true;
    }
    bool is_read = true;
    for (size_t c = 0; is_read && c < log->conversation_count; c++) {
        struct chat_conversation *conversation = &log->conversations[c];
        struct survey survey = {.log = log, .conversation = conversation};
        is_read = !conversation->exists || survey_take(&survey, tool, conversation->name);
        if (is_read && survey.line_count > 0) {
            survey_judge(&survey, tool, log, conversation, choice, questions);
        }
        survey_clear(&survey);
    }
    return is_read;
}

bool import_repeats_find_shift(struct tool *tool, const struct chat_log *log,
                               const struct chat_conversation *conversation, const char *stored,
                               bool *out_is_shifted)
{
    struct survey survey = {.log = log, .conversation = conversation};
    const bool is_read = survey_take(&survey, tool, stored);
    if (is_read) {
        *out_is_shifted = zone_distance_ms(&survey) != 0 || survey.is_swapped;
    }
    survey_clear(&survey);
    return is_read;
}
