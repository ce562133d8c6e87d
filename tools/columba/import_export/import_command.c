/*
 * import FILE. import_report.h has what it prints.
 *
 * First the whole file is compared with what is stored (import_names.h), and nothing is written if
 * that would store messages twice (import_repeats.h) or show them to the wrong users
 * (import_access.h). A dry run ends here.
 *
 * Then, for each part of the file (chat_log.h), one step after the other, each with many calls
 * under way:
 *   1. every conversation with its senders as members, made at the time of its first message;
 *      one that was not there gets the kind, title and rule of history that the file says
 *   2. which conversations are channels, and which are set otherwise than the file says
 *   3. the messages with their files (import_files.h), then those columns that a table's rows
 *      have (chat_columns.h)
 *   4. the members' inbox rows: newest message, everything read
 * The users' profiles follow the last part (import_profiles.h).
 *
 * Each step may be repeated without an effect, so an import that broke off is simply run again;
 * it then sends only the messages that the comparison did not find.
 * What one conversation is refused for is said, and the rest goes on; what is wrong with the
 * cluster itself ends the import.
 *
 * With --live: live_import.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/change.h"
#include "proto/pair.h"
#include "tools/import/chat_columns.h"
#include "tools/import/chat_log.h"
#include "tools/import/chat_options.h"
#include "tools/columba/columba_commands.h"
#include "tools/common/flight.h"
#include "tools/columba/import_export/import_files.h"
#include "tools/columba/import_export/import_names.h"
#include "tools/columba/import_export/import_overlaps.h"
#include "tools/columba/import_export/import_profiles.h"
#include "tools/columba/import_export/import_repeats.h"
#include "tools/columba/import_export/import_report.h"
#include "tools/columba/import_export/live_import.h"
#include "tools/common/progress.h"
#include "tools/records/full_export.h"

/* Enough to keep three nodes busy while each waits for its disk. */
#define CALLS_MAX 32u
#define BYTES_MAX (8u << 20)
/* Rows of a call share a commit; past some hundred nothing is gained, and others wait longer. */
#define BATCH_ROWS 500u
#define BATCH_BYTES (256u << 10)
/* Its files must all be uploaded well within the two hours for which an unsent one is kept. */
#define BATCH_FILES 64u
/* Of each message beside body and sender, as COLUMBA_IMPORT_MAX_BYTES counts. */
#define ROW_OVERHEAD_BYTES 160u
/* How long a dry run waits for a cluster that may not be running yet. */
#define DRY_RUN_CONNECT_MS 2000u

struct import {
    struct tool *tool;
    struct chat_log log;
    struct import_access access;
    enum import_overlap overlap;
    struct import_report report;
    struct flight flight;
    struct import_files files;
    bool *has_failed; /* of each conversation */
    bool *is_channel; /* of each conversation */
    bool *is_to_set;  /* of each conversation: it was not there, and the file has settings */
    uint64_t progress;
    bool is_aborted;
    bool lacks_fields; /* the cluster's format does */
    bool must_create_again;
    bool is_step_shown; /* by the bar; a file in parts has one bar, for its messages */
    struct columba_import_inbox rows[BATCH_ROWS]; /* of step 4, not yet sent */
    size_t row_owners[BATCH_ROWS];
    size_t row_count;
};

/* One call: what it was for. */
struct job {
    struct import *import;
    size_t conversation;
    uint64_t weight;    /* progress it makes */
    size_t owner_count; /* step 4: conversations of its rows */
    size_t owners[];
};

/* --- calls -------------------------------------------------------------------------------------
 */

static bool is_the_clusters(const struct columba_error_info *error)
{
    return error->retryable || error->code >= COLUMBA_ERROR_MALFORMED;
}

static void job_failed(struct job *job, const struct columba_error_info *error)
{
    struct import *import = job->import;
    import->has_failed[job->conversation] = true;
    for (size_t i = 0; i < job->owner_count; i++) {
        import->has_failed[job->owners[i]] = true;
    }
    if (import->report.problems++ < CHAT_PROBLEMS_SHOWN && !import->is_aborted) {
        char doing[COLUMBA_NAME_MAX_BYTES + 32];
        snprintf(doing, sizeof(doing), "importing %s",
                 import->log.conversations[job->conversation].name);
        tool_say_error(import->tool, doing, error);
    }
    import->is_aborted |= is_the_clusters(error);
}

static void job_differs(struct job *job, uint32_t count)
{
    struct import *import = job->import;
    import->report.differing += count;
    if (import->report.problems++ < CHAT_PROBLEMS_SHOWN) {
        tool_say(import->tool,
                 "importing %s: %u messages differ from the stored ones, which were kept",
                 import->log.conversations[job->conversation].name, count);
    }
}

/* Also how an import that broke off between making and setting is noticed by the next. */
static void settings_compare(struct job *job, const struct columba_conversation *stored)
{
    struct import *import = job->import;
    const struct chat_conversation *conversation = &import->log.conversations[job->conversation];
    const struct chat_settings *said = &conversation->settings;
    if (said->history && said->history != stored->history) {
        tool_say(import->tool,
                 "importing %s: the file has --history joining but the conversation does not; it "
                 "was left unchanged, so new members can read everything (change that with "
                 "conversation set)",
                 conversation->name);
    }
    bool differs = (said->kind && said->kind != stored->kind) ||
                   (said->title && strcmp(said->title, stored->title) != 0);
    if (differs) {
        tool_say(import->tool,
                 "importing %s: the conversation's kind or title differs from the file's and was "
                 "left unchanged",
                 conversation->name);
    }
}

static void job_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        job_failed(job, columba_future_error(future));
    } else if (columba_future_differing(future) > 0) {
        job_differs(job, columba_future_differing(future));
    } else if (columba_future_conversation(future)) {
        job->import->is_channel[job->conversation] =
            columba_future_conversation(future)->is_channel;
        settings_compare(job, columba_future_conversation(future));
    }
    job->import->progress += job->import->is_step_shown ? job->weight : 0;
    progress_set(job->import->progress);
    free(job);
}

static void lookup_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    if (columba_future_code(future) == COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        job->import->is_to_set[job->conversation] = true;
    } else if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        job_failed(job, columba_future_error(future));
    }
    free(job);
}

static void job_drop(struct import *import, struct job *job)
{
    tool_say(import->tool, "out of memory");
    import->is_aborted = true;
    free(job);
}

/* Settings follow at once, not as a step: to a second import the conversation is not new. */
static void create_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    struct import *import = job->import;
    if (columba_future_code(future) == COLUMBA_ERROR_NOT_SUPPORTED && !import->lacks_fields &&
        import->log.conversations[job->conversation].settings.source) {
        import->must_create_again = true;
        free(job);
        return;
    }
    if (columba_future_code(future) != COLUMBA_ERROR_OK || !import->is_to_set[job->conversation]) {
        job_landed(flight, future, job);
        return;
    }
    const struct chat_conversation *conversation = &import->log.conversations[job->conversation];
    const struct columba_conversation_change change = {.conversation = conversation->name,
                                                       .title = conversation->settings.title,
                                                       .history = conversation->settings.history};
    if (change.history) {
        tool_say(import->tool,
                 "importing %s: --history joining applies to members added from now on; the file's "
                 "members can read everything, even those who joined late",
                 conversation->name);
    }
    if (!flight_submit(flight, columba_conversation_set(flight->client, &change, NULL), 0,
                       job_landed, job)) {
        job_drop(import, job);
    }
}

/* Takes the future over, and waits for room. */
static void submit(struct import *import, struct columba_future *future, size_t bytes,
                   size_t conversation, uint64_t weight, flight_landed landed)
{
    struct job *job = malloc(sizeof(*job) + import->row_count * sizeof(size_t));
    if (job) {
        *job = (struct job){.import = import,
                            .conversation = conversation,
                            .weight = weight,
                            .owner_count = import->row_count};
        memcpy(job->owners, import->row_owners, import->row_count * sizeof(size_t));
    } else {
        columba_future_destroy(future);
    }
    if (!job || !flight_submit(&import->flight, future, bytes, landed, job)) {
        job_drop(import, job);
    }
    flight_wait_for_room(&import->flight);
}

static void step_begin(struct import *import, const char *label, uint64_t total)
{
    import->is_step_shown = !import->log.parts;
    if (import->is_step_shown) {
        import->progress = 0;
        progress_begin(label, total);
    }
}

static void step_end(struct import *import)
{
    flight_wait_for_all(&import->flight);
    progress_set(import->progress);
}

/* --- the four steps ----------------------------------------------------------------------------
 */

/* Never 0: by its date the nodes know an import, which puts nobody back who has gone. */
static uint64_t created_at(const struct chat_conversation *conversation)
{
    uint64_t at_ms = conversation->created_at_ms;
    if (at_ms == 0 && conversation->message_count > 0) {
        at_ms = conversation->messages[0].ts_ms;
    }
    return at_ms != 0 ? at_ms : (uint64_t)time(NULL) * 1000;
}

static void create_conversation(struct import *import, size_t number, const char **names)
{
    const struct chat_conversation *conversation = &import->log.conversations[number];
    size_t count = 0;
    if (conversation->owner) {
        names[count++] = conversation->owner;
    }
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        if (!member->has_left && member->name != conversation->owner) {
            names[count++] = member->name;
        }
    }
    /* Only an erasure takes a user out of a direct conversation. */
    if (count < 2 && conversation->members_are_all &&
        pair_is_named(slice_of_text(conversation->name))) {
        names[count++] = ERASED_SENDER;
    }
    const struct columba_attribute fields[] = {{IMPORT_SOURCE_FIELD, conversation->settings.source},
                                               {0}};
    const struct columba_conversation_new create = {
        .size = sizeof(create),
        .fields = conversation->settings.source && !import->lacks_fields ? fields : NULL,
        .name = conversation->name,
        .members = names,
        .member_count = count,
        .kind = conversation->settings.kind,
        .created_at_ms = created_at(conversation),
    };
    submit(import, columba_conversation_create(import->flight.client, &create, NULL),
           count * COLUMBA_ID_TEXT_BYTES, number, 1, create_landed);
}

/* Nodes give a kind to new conversations only, but would set the rest for any. */
static void find_new(struct import *import)
{
    for (size_t i = 0; i < import->log.conversation_count && !import->is_aborted; i++) {
        struct chat_conversation *conversation = &import->log.conversations[i];
        if (!import_access_withhold(&import->access, conversation)) {
            import->has_failed[i] = true;
        } else if (conversation->settings.title || conversation->settings.history) {
            submit(import,
                   columba_conversation_get(import->flight.client, conversation->name, NULL), 0, i,
                   0, lookup_landed);
        }
    }
    flight_wait_for_all(&import->flight);
}

static void create_conversations(struct import *import)
{
    step_begin(import, "conversations", import->log.conversation_count);
    for (size_t i = 0; i < import->log.conversation_count && !import->is_aborted; i++) {
        if (import->has_failed[i]) {
            continue;
        }
        const char **names = calloc(import->log.conversations[i].member_count + 1, sizeof(*names));
        if (!names) {
            tool_say(import->tool, "out of memory");
            import->is_aborted = true;
            break;
        }
        create_conversation(import, i, names);
        free((void *)names);
    }
    step_end(import);
}

static void remove_members(struct import *import)
{
    for (size_t i = 0; i < import->log.conversation_count && !import->is_aborted; i++) {
        if (!import->has_failed[i] &&
            !import_access_revoke(&import->access, &import->log.conversations[i])) {
            import->has_failed[i] = true;
        }
    }
}

/* The id only protects later imports, so this one goes on without it. */
static void source_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK &&
        columba_future_code(future) != COLUMBA_ERROR_NOT_SUPPORTED) {
        tool_warn(job->import->tool, "importing %s: cannot store its Slack id: %s",
                  job->import->log.conversations[job->conversation].name,
                  columba_future_error(future)->text);
    }
    free(job);
}

/* Creating a conversation that exists sets no field. */
static void source_add(struct import *import, size_t number,
                       const struct columba_conversation *stored)
{
    const struct chat_conversation *conversation = &import->log.conversations[number];
    struct columba_attribute fields[COLUMBA_FIELDS_MAX + 2] = {
        {IMPORT_SOURCE_FIELD, conversation->settings.source}};
    if (!conversation->settings.source || conversation->message_count == 0 ||
        import->lacks_fields) {
        return;
    }
    for (size_t i = 0; stored->fields[i].name; i++) {
        if (i == COLUMBA_FIELDS_MAX || strcmp(stored->fields[i].name, IMPORT_SOURCE_FIELD) == 0) {
            return;
        }
        fields[i + 1] = stored->fields[i];
    }
    const struct columba_conversation_change change = {
        .size = sizeof(change), .conversation = conversation->name, .fields = fields};
    struct job *job = malloc(sizeof(*job));
    if (job) {
        *job = (struct job){.import = import, .conversation = number};
    }
    struct flight *flight = &import->flight;
    if (!job || !flight_submit(flight, columba_conversation_set(flight->client, &change, NULL), 0,
                               source_landed, job)) {
        job_drop(import, job);
    }
}

static void channel_landed(struct flight *flight, struct columba_future *future, void *user)
{
    const struct job *job = user;
    if (columba_future_conversation(future)) {
        source_add(job->import, job->conversation, columba_future_conversation(future));
    }
    job_landed(flight, future, user);
}

static void find_channels(struct import *import)
{
    step_begin(import, "channels", import->log.conversation_count);
    for (size_t i = 0; i < import->log.conversation_count && !import->is_aborted; i++) {
        if (!import->has_failed[i]) {
            submit(import,
                   columba_conversation_get(import->flight.client,
                                            import->log.conversations[i].name, NULL),
                   0, i, 1, channel_landed);
        }
    }
    step_end(import);
}

/* As columba.h counts it. */
#define ENVELOPE_BYTES 1120u

static size_t message_bytes(const struct chat_message *message)
{
    return message->text_bytes + strlen(message->sender) +
           (import_file_is_due(message) ? COLUMBA_MEDIA_URL_MAX_BYTES : 0) +
           (message->envelope ? ENVELOPE_BYTES : 0) +
           (message->media_url ? strlen(message->media_url) : 0) + ROW_OVERHEAD_BYTES;
}

/* How many of the messages one call takes. */
static size_t batch_size(const struct chat_message *messages, size_t count, size_t *out_files)
{
    size_t taken = 0;
    size_t bytes = 0;
    *out_files = 0;
    while (taken < count && taken < BATCH_ROWS && *out_files < BATCH_FILES &&
           !messages[taken].is_stored &&
           (taken == 0 || bytes + message_bytes(&messages[taken]) <= BATCH_BYTES)) {
        bytes += message_bytes(&messages[taken]);
        *out_files +=
            import_file_is_due(&messages[taken]) || import_file_is_stored(&messages[taken]);
        taken++;
    }
    return taken;
}

static void batch_send(struct import *import, size_t number, const struct chat_message *messages,
                       size_t count)
{
    struct columba_import_message rows[BATCH_ROWS];
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        const struct chat_message *message = &messages[i];
        rows[i] = (struct columba_import_message){.id = message->id,
                                                  .from = message->sender,
                                                  .body = message->text,
                                                  .body_bytes = message->text_bytes,
                                                  .created_at_ms = message->ts_ms,
                                                  .type = message->type,
                                                  .media_url = message->media_url,
                                                  .envelope = message->envelope,
                                                  .retention_s = message->retention_s};
        bytes += message_bytes(message);
    }
    submit(import,
           columba_history_import(import->flight.client, import->log.conversations[number].name,
                                  rows, count, NULL),
           bytes, number, count, job_landed);
}

/* Sends as many of the messages as one call takes; returns how many. */
static size_t import_batch(struct import *import, size_t number, struct chat_message *messages,
                           size_t count)
{
    const struct chat_conversation *conversation = &import->log.conversations[number];
    size_t files = 0;
    if (messages[0].is_stored) {
        import_files_tie(&import->files, conversation, messages, 1);
        import->progress++;
        return 1;
    }
    const size_t taken = batch_size(messages, count, &files);
    if (files > 0 && !import_files_upload(&import->files, conversation, messages, taken)) {
        import->is_aborted = true;
        return taken;
    }
    batch_send(import, number, messages, taken);
    if (files > 0) {
        flight_wait_for_all(&import->flight);
    }
    if (files > 0 && !import->has_failed[number]) {
        import_files_tie(&import->files, conversation, messages, taken);
    }
    return taken;
}

static void import_messages(struct import *import)
{
    step_begin(import, "messages", import->log.message_count);
    import->is_step_shown = true;
    for (size_t i = 0; i < import->log.conversation_count; i++) {
        const struct chat_conversation *conversation = &import->log.conversations[i];
        size_t done = 0;
        while (done < conversation->message_count && !import->has_failed[i] &&
               !import->is_aborted) {
            done += import_batch(import, i, &conversation->messages[done],
                                 conversation->message_count - done);
        }
    }
    flight_wait_for_all(&import->files.flight);
    import->is_aborted |= import->files.has_failed;
    step_end(import);
}

static void import_columns(struct import *import)
{
    step_begin(import, "columns", import->log.message_count);
    for (size_t i = 0; i < import->log.conversation_count; i++) {
        const struct chat_conversation *conversation = &import->log.conversations[i];
        size_t left = conversation->message_count;
        while (left > 0 && !import->has_failed[i] && !import->is_aborted) {
            const struct chat_message *first =
                &conversation->messages[conversation->message_count - left];
            size_t count = 1;
            if (chat_columns_are_due(first)) {
                count = left < COLUMBA_RECORDS_MAX ? left : COLUMBA_RECORDS_MAX;
                submit(import,
                       chat_columns_write(import->flight.client, conversation->name, first, count),
                       count * ROW_OVERHEAD_BYTES, i, count, job_landed);
            }
            left -= count;
        }
    }
    step_end(import);
}

static void send_inbox_rows(struct import *import)
{
    if (import->row_count > 0 && !import->is_aborted) {
        submit(import,
               columba_inbox_import(import->flight.client, import->rows, import->row_count, NULL),
               import->row_count * sizeof(import->rows[0]), import->row_owners[0],
               import->row_count, job_landed);
    }
    import->row_count = 0;
}

static void add_inbox_row(struct import *import, size_t number, const struct chat_member *member)
{
    const struct chat_conversation *conversation = &import->log.conversations[number];
    struct columba_id newest = conversation->messages[conversation->message_count - 1].id;
    import->row_owners[import->row_count] = number;
    import->rows[import->row_count++] =
        (struct columba_import_inbox){.user = member->name,
                                      .conversation = conversation->name,
                                      .last = newest,
                                      .marker = member->has_marker ? member->marker : newest,
                                      .is_channel = import->is_channel[number]};
    if (import->row_count == BATCH_ROWS) {
        send_inbox_rows(import);
    }
}

static void import_inboxes(struct import *import)
{
    step_begin(import, "inboxes", import->report.members);
    for (size_t i = 0; i < import->log.conversation_count && !import->is_aborted; i++) {
        const struct chat_conversation *conversation = &import->log.conversations[i];
        bool is_due = conversation->message_count > 0 && conversation->until_ms == 0;
        for (size_t m = 0; m < conversation->member_count && !import->has_failed[i] && is_due;
             m++) {
            if (!conversation->members[m].has_left) {
                add_inbox_row(import, i, &conversation->members[m]);
            }
        }
    }
    send_inbox_rows(import);
    step_end(import);
}

/* --- the outcome -------------------------------------------------------------------------------
 */

static size_t count_failed(const struct import *import)
{
    size_t failed = 0;
    for (size_t i = 0; i < import->log.conversation_count; i++) {
        failed += import->has_failed[i] && import->log.conversations[i].until_ms == 0;
    }
    return failed;
}

static enum tool_exit finish(struct import *import)
{
    if (import->report.problems > CHAT_PROBLEMS_SHOWN) {
        tool_say(import->tool, "… %" PRIu64 " more failures",
                 import->report.problems - CHAT_PROBLEMS_SHOWN);
    }
    if (import->is_aborted) {
        tool_say(
            import->tool,
            "the import stopped early; what was imported is kept, and it is safe to run again");
        return TOOL_FAILED;
    }
    import->report.files = import->files.uploaded;
    return import_report_print(&import->report);
}

static bool part_align(struct import *import)
{
    return import_align(&import->log, import->tool, &import->flight) &&
           import_repeats_check(import->tool, &import->log, import->overlap,
                                &import->access.questions);
}

static bool part_check(struct import *import)
{
    const bool is_compared = import->report.is_compared;
    for (size_t i = 0; i < import->log.conversation_count; i++) {
        if (!import_access_check_files(&import->access, &import->log.conversations[i])) {
            return false;
        }
    }
    if (is_compared && !part_align(import)) {
        return false;
    }
    for (size_t i = 0; i < import->log.conversation_count; i++) {
        struct chat_conversation *conversation = &import->log.conversations[i];
        if (is_compared && !import_access_check(&import->access, conversation)) {
            return false;
        }
        if (!import_report_add(&import->report, &import->access, conversation)) {
            return false;
        }
    }
    return true;
}

/* Ends at the log's last part. False: the import must not begin (said). */
static bool log_check(struct import *import)
{
    bool is_checked;
    if (import->log.parts) {
        progress_begin("checking", import->log.total_messages);
    }
    do {
        is_checked = part_check(import);
        if (import->log.parts) {
            progress_set(import->report.messages);
        }
    } while (is_checked && chat_log_next(&import->log));
    progress_end();
    const uint64_t questions = import->access.questions;
    if (questions > CHAT_PROBLEMS_SHOWN) {
        tool_warn(import->tool, "… %" PRIu64 " more such conversations",
                  questions - CHAT_PROBLEMS_SHOWN);
    }
    if (questions > 0) {
        tool_warn(import->tool, "nothing was written");
    }
    return is_checked && questions == 0 && !import->log.has_failed;
}

static bool flags_renew(bool **flags, size_t count)
{
    free(*flags);
    *flags = calloc(count, sizeof(bool));
    return *flags != NULL;
}

/* A part that continues a conversation keeps what is known of it. False: failed (said). */
static bool import_part(struct import *import)
{
    size_t count = chat_log_new_conversations(&import->log);
    if (count > 0 &&
        !(flags_renew(&import->has_failed, count) && flags_renew(&import->is_channel, count) &&
          flags_renew(&import->is_to_set, count))) {
        tool_say(import->tool, "out of memory");
        return false;
    }
    if (import->log.is_rewound && !part_align(import)) {
        return false;
    }
    if (count > 0) {
        find_new(import);
        create_conversations(import);
        if (import->must_create_again && !import->lacks_fields) {
            import->lacks_fields = true;
            create_conversations(import);
        }
        remove_members(import);
        find_channels(import);
    }
    import_messages(import);
    if (import->log.is_table) {
        import_columns(import);
    }
    import_inboxes(import);
    import->report.failed += count_failed(import);
    return true;
}

static enum tool_exit import_log(struct import *import)
{
    bool is_done;
    progress_begin("messages", import->log.total_messages);
    do {
        is_done = import_part(import);
    } while (is_done && !import->is_aborted && chat_log_next(&import->log));
    progress_end();
    import->is_aborted |= !is_done || import->log.has_failed;
    if (!import->is_aborted &&
        !import_profiles(import->tool, &import->log, &import->report.profiles)) {
        import->is_aborted = true;
    }
    return finish(import);
}

/* The file is read first: what is wrong with it is known before anything is written. */
/* How the file is taken, beside what it is. */
struct import_way {
    int is_dry;
    int is_live;
    int admits_senders;
    int skips_files;
    char *readers;
    char *overlap;
    char *rate;
    char *devices;
};

/* `words` starts with the one for 1, and ends with NULL. 0: there is no value; -1: it is wrong. */
static int word_find(const char *value, const char *const *words)
{
    for (int i = 0; value && words[i]; i++) {
        if (strcmp(value, words[i]) == 0) {
            return i + 1;
        }
    }
    return value ? -1 : 0;
}

static bool choices_parse(struct import *import, const struct import_way *way)
{
    const int readers = word_find(way->readers, (const char *[]){"export", "stored", "both", NULL});
    const int overlap = word_find(way->overlap, (const char *[]){"add", "skip", NULL});
    if (readers < 0) {
        tool_wrong(import->tool, "--readers must be export, stored or both, not '%s'",
                   way->readers);
    } else if (overlap < 0) {
        tool_wrong(import->tool, "--overlap must be add or skip, not '%s'", way->overlap);
    } else if (way->is_live && (readers > 0 || overlap > 0)) {
        tool_wrong(import->tool, "--readers and --overlap do not apply with --live");
    } else {
        import->access.choice = (enum import_readers)readers;
        import->overlap = (enum import_overlap)overlap;
        return true;
    }
    return false;
}

/* A dry run also works without a cluster, so it asks only one that was named. */
static bool cluster_is_there(struct tool *tool)
{
    enum tool_exit ignored;
    const char *contact = tool->contact ? tool->contact : getenv("COLUMBA_CONTACT");
    if (!(tool_uses_gateway(tool) || (contact && contact[0])) || !tool_connect(tool, &ignored)) {
        return false;
    }
    const struct columba_call call = {.timeout_ms = tool->timeout ? 0 : DRY_RUN_CONNECT_MS};
    struct columba_future *future = columba_connect(tool->client, &call);
    const bool is_there = future && columba_future_wait(future) == COLUMBA_ERROR_OK;
    if (future && !is_there) {
        tool_warn(tool, "cannot compare with what is stored: %s",
                  columba_future_error(future)->text);
    }
    columba_future_destroy(future);
    return is_there;
}

static enum tool_exit run(struct import *import, struct chat_options *options,
                          const struct import_way *way)
{
    enum tool_exit result;
    struct tool *tool = import->tool;
    struct live_options live = {.admits_senders = way->admits_senders != 0};
    if ((way->rate && !tool_number(tool, "--rate", way->rate, 1, 1000000, &live.rate_per_s)) ||
        (way->devices &&
         !tool_number(tool, "--devices", way->devices, 1, 1000000, &live.devices_max))) {
        return TOOL_USAGE;
    }
    if ((way->rate || way->devices) && !way->is_live) {
        return tool_wrong(tool, "%s applies only with --live", way->rate ? "--rate" : "--devices");
    }
    if (!choices_parse(import, way)) {
        return TOOL_USAGE;
    }
    if (way->admits_senders && (!way->is_live || way->is_dry || options->membership.others)) {
        return tool_wrong(
            tool, "--all-senders applies only with --live, and without --dry-run or --not-member");
    }
    if (!way->is_live && full_import_applies(tool, options->formats)) {
        if (options->membership.members || options->membership.others) {
            return tool_wrong(tool, "--member and --not-member apply only to WhatsApp exports");
        }
        if (way->readers || way->overlap || options->user_names || options->channel_names) {
            return tool_wrong(
                tool, "--readers, --overlap and the --rename options apply only to chat logs");
        }
        return full_import(tool, tool->arguments[0], way->is_dry);
    }
    options->membership.must_be_certain = !way->admits_senders;
    options->needs_whole_log = way->is_live;
    if (!way->is_live && !way->skips_files) {
        options->files = tool->key_file ? CHAT_FILES_UNSAFE : CHAT_FILES_WANTED;
    }
    if (!chat_options_read(options, tool, tool->arguments[0], &import->log, &result)) {
        return result;
    }
    if (way->is_live && !way->is_dry) {
        return live_import(tool, &import->log, &live);
    }
    if (!way->is_dry && !tool_connect(tool, &result)) {
        return result;
    }
    import->access.tool = tool;
    import->access.log = &import->log;
    import->access.excluded = options->membership.others;
    import->access.lists_members = way->is_dry;
    import->report.tool = tool;
    import->report.log = &import->log;
    import->report.is_dry = way->is_dry;
    import->report.is_compared = !way->is_dry || (!way->is_live && cluster_is_there(tool));
    import->report.tells_names = way->is_dry || options->makes_names;
    import->flight =
        (struct flight){.client = tool->client, .calls_max = CALLS_MAX, .bytes_max = BYTES_MAX};
    if (!log_check(import)) {
        return TOOL_FAILED;
    }
    if (way->is_dry) {
        import->report.profiles = json_object_size(import->log.profiles);
        return import_report_print(&import->report);
    }
    if (import->log.parts && !chat_log_rewind(&import->log)) {
        return TOOL_FAILED;
    }
    import_files_init(&import->files, tool, &import->log);
    return import_log(import);
}

enum tool_exit import_command(struct tool *tool, int argc, const char **argv)
{
    struct chat_options options = {0};
    struct import_way way = {0};
    const struct poptOption table[] = {
        CHAT_OPTIONS(&options),
        {"dry-run", 0, POPT_ARG_NONE, &way.is_dry, 0,
         "check FILE and list who could read each conversation, without writing anything", NULL},
        {"readers", 0, POPT_ARG_STRING, &way.readers, 0,
         "members of a stored conversation that has others than FILE: export (remove the rest), "
         "stored (add nobody) or both (default: stop if anybody would gain access)",
         "WHO"},
        {"overlap", 0, POPT_ARG_STRING, &way.overlap, 0,
         "messages that look new but are like stored ones: add or skip (default: stop if many may "
         "be "
         "duplicates)",
         "WHAT"},
        {"without-files", 0, POPT_ARG_NONE, &way.skips_files, 0,
         "telegram, whatsapp: upload no files; messages keep the files' names", NULL},
        {"live", 0, POPT_ARG_NONE, &way.is_live, 0,
         "test the cluster: replay the messages now while users' devices connect and disconnect, "
         "then check that each device received what was sent",
         NULL},
        {"all-senders", 0, POPT_ARG_NONE, &way.admits_senders, 0,
         "with --live: make every sender a member, even one who left or was only quoted", NULL},
        {"rate", 0, POPT_ARG_STRING, &way.rate, 0,
         "with --live: messages per second (default: as many as possible)", "N"},
        {"devices", 0, POPT_ARG_STRING, &way.devices, 0,
         "with --live: maximum number of connected users (default: all)", "N"},
        TOOL_BUCKET_OPTION(tool),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    struct import *import = calloc(1, sizeof(*import));
    if (!import) {
        tool_say(tool, "out of memory");
        return TOOL_FAILED;
    }
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        import->tool = tool;
        result = run(import, &options, &way);
        chat_log_clear(&import->log);
    }
    import_members_clear(&import->access.members);
    disk_table_clear(&import->report.readers);
    free(import->has_failed);
    free(import->is_channel);
    free(import->is_to_set);
    free(import);
    free(way.readers);
    free(way.overlap);
    free(way.rate);
    free(way.devices);
    chat_options_clear(&options);
    return result;
}
