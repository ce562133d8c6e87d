#include "bench/ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "tools/common/flight.h"

#define HASH_DIGITS 16
#define NAME_COLUMN (COLUMBA_ID_TEXT_BYTES + HASH_DIGITS + 1)

struct verification {
    struct flight flight;
    struct tool *tool;
    uint64_t lines;
    uint64_t found;
    uint64_t errors;
};

struct lookup {
    struct verification *verification;
    struct ledger_entry entry;
};

struct ledger_entry ledger_entry_of(const struct columba_message_send *send)
{
    struct ledger_entry entry = {.body_hash = XXH3_64bits(send->body, send->body_bytes)};
    COLUMBA_ASSERT(strlen(send->to) < sizeof entry.conversation);
    (void)snprintf(entry.conversation, sizeof entry.conversation, "%s", send->to);
    return entry;
}

void ledger_append(FILE *ledger, const struct ledger_entry *entry)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    COLUMBA_ASSERT(!columba_id_is_zero(&entry->message));
    columba_id_to_text(&entry->message, id);
    (void)fprintf(ledger, "%s %016" PRIx64 " %s\n", id, entry->body_hash, entry->conversation);
}

static bool entry_parse(char *line, struct ledger_entry *out_entry)
{
    const size_t size = strcspn(line, "\r\n");
    if (size <= NAME_COLUMN || size >= NAME_COLUMN + LEDGER_NAME_BYTES) {
        return false;
    }
    char *end;
    line[size] = '\0';
    line[COLUMBA_ID_TEXT_BYTES - 1] = '\0';
    out_entry->body_hash = strtoull(line + COLUMBA_ID_TEXT_BYTES, &end, 16);
    if (end != line + NAME_COLUMN - 1) {
        return false;
    }
    memcpy(out_entry->conversation, line + NAME_COLUMN, size - NAME_COLUMN + 1);
    return columba_id_from_text(line, &out_entry->message);
}

/* NULL: the message is as it was sent. */
static const char *problem_of(const struct columba_future *future, const struct ledger_entry *entry)
{
    const struct columba_history_page *page = columba_future_history(future);
    if (page == NULL) {
        return columba_error_name(columba_future_code(future));
    }
    const struct columba_message *message = page->messages;
    if (page->count == 0 || memcmp(&message->id, &entry->message, sizeof message->id) != 0) {
        return "lost";
    }
    return XXH3_64bits(message->body, message->body_bytes) == entry->body_hash ? NULL : "altered";
}

static void lookup_done(struct flight *flight, struct columba_future *future, void *job)
{
    (void)flight;
    struct lookup *lookup = job;
    struct verification *verification = lookup->verification;
    const char *problem = problem_of(future, &lookup->entry);
    verification->found += problem == NULL;
    verification->errors += problem != NULL;
    if (problem != NULL && verification->errors <= LOAD_PROBLEMS_SHOWN) {
        char id[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&lookup->entry.message, id);
        tool_say(verification->tool, "message %s: %s", id, problem);
    }
    free(lookup);
}

static struct columba_id id_after(struct columba_id id)
{
    for (size_t i = sizeof id.bytes; i > 0; i--) {
        id.bytes[i - 1]++;
        if (id.bytes[i - 1] != 0) {
            break;
        }
    }
    return id;
}

/* False: no memory. */
static bool lookup_start(struct verification *verification, const struct ledger_entry *entry)
{
    struct lookup *lookup = malloc(sizeof *lookup);
    if (lookup == NULL) {
        return false;
    }
    *lookup = (struct lookup){verification, *entry};
    const struct columba_id before = id_after(entry->message);
    const struct columba_history_read read = {
        .conversation = entry->conversation, .before = &before, .limit = 1};
    struct flight *flight = &verification->flight;
    if (!flight_submit(flight, columba_history(flight->client, &read, NULL), 0, lookup_done,
                       lookup)) {
        free(lookup);
        return false;
    }
    flight_wait_for_room(flight);
    return true;
}

/* Returns what is wrong with the last line that was read. NULL: nothing. */
static const char *lines_verify(struct verification *verification, FILE *file, double rate_per_s)
{
    char line[NAME_COLUMN + LEDGER_NAME_BYTES + 2];
    const uint64_t start_us = load_now_us();
    const double interval_us = rate_per_s > 0 ? 1e6 / rate_per_s : 0;
    while (fgets(line, sizeof line, file) != NULL) {
        struct ledger_entry entry;
        verification->lines++;
        if (!entry_parse(line, &entry)) {
            return "not a ledger entry: give a file that `chat --ledger` wrote";
        }
        if (!lookup_start(verification, &entry)) {
            return "out of memory";
        }
        while ((double)(load_now_us() - start_us) < (double)verification->lines * interval_us) {
            columba_dispatch(verification->flight.client, 2);
        }
    }
    return ferror(file) ? strerror(errno) : NULL;
}

bool ledger_verify(struct tool *tool, const char *path, const struct load_options *options)
{
    struct verification verification = {
        .flight = {.client = tool->client, .calls_max = options->in_flight_max, .bytes_max = 1},
        .tool = tool};
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        tool_say(tool, "cannot read %s: %s", path, strerror(errno));
        return false;
    }
    const char *problem = lines_verify(&verification, file, options->rate_per_s);
    (void)fclose(file);
    flight_wait_for_all(&verification.flight);
    if (problem != NULL) {
        tool_say(tool, "%s:%" PRIu64 ": %s", path, verification.lines, problem);
        return false;
    }
    COLUMBA_ASSERT(verification.found + verification.errors == verification.lines);
    printf(tool->is_json ? "{\"mode\":\"verify\",\"ops\":%" PRIu64 ",\"errors\":%" PRIu64 "}\n"
                         : "verify: %" PRIu64 " messages intact, %" PRIu64 " errors\n",
           verification.found, verification.errors);
    tool->has_printed = true;
    return verification.errors == 0;
}
