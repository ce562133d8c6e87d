#include "tools/columba/import_export/import_writing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/progress.h"
#include "proto/change.h"
#include "proto/pair.h"
#include "tools/columba/import_export/import_files.h"
#include "tools/columba/import_export/import_overlaps.h"
#include "tools/columba/import_export/import_profiles.h"
#include "tools/columba/import_export/import_states.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_columns.h"
#include "tools/import/chat_options.h"

/* Rows of a call share a commit; past some hundred nothing is gained, and others wait longer. */
#define BATCH_ROWS 500u
#define BATCH_BYTES (256u << 10)
/* Its files must all be uploaded well within the two hours for which an unsent one is kept. */
#define BATCH_FILES 64u
/* Of each message beside body and sender, as COLUMBA_IMPORT_MAX_BYTES counts. */
#define ROW_OVERHEAD_BYTES 160u

struct import {
    struct tool *tool;
    struct import_plan *plan;
    struct chat_log *log;
    struct flight *flight;
    struct import_files files;
    struct import_states states;
    bool *has_failed; /* of each conversation */
    bool *is_channel; /* of each conversation */
    uint64_t progress;
    bool is_aborted;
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
    if (import->plan->report.problems++ < CHAT_PROBLEMS_SHOWN && !import->is_aborted) {
        char doing[COLUMBA_NAME_MAX_BYTES + 32];
        snprintf(doing, sizeof(doing), "importing %s",
                 import->log->conversations[job->conversation].name);
        tool_say_error(import->tool, doing, error);
    }
    import->is_aborted |= is_the_clusters(error);
}

static void job_differs(struct job *job, uint32_t count)
{
    struct import *import = job->import;
    import->plan->report.differing += count;
    if (import->plan->report.problems++ < CHAT_PROBLEMS_SHOWN) {
        tool_say(import->tool,
                 "importing %s: %u messages differ from the stored ones, which were kept",
                 import->log->conversations[job->conversation].name, count);
    }
}

/* Also how an import that broke off between making and setting is noticed by the next. */
static void settings_compare(struct job *job, const struct columba_conversation *stored)
{
    struct import *import = job->import;
    const struct chat_conversation *conversation = &import->log->conversations[job->conversation];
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

static void job_drop(struct import *import, struct job *job)
{
    tool_say(import->tool, "out of memory");
    import->is_aborted = true;
    free(job);
}

/* Nodes give a kind to new conversations only, but would set these for any. */
static bool has_settings(const struct chat_conversation *conversation)
{
    return conversation->settings.title || conversation->settings.history;
}

/* Settings follow at once, not as a step: to a second import the conversation is not new. */
static struct columba_future *creation_request(struct import *import, size_t number, bool may_join);

static void join_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    struct import *import = job->import;
    const struct chat_conversation *conversation = &import->log->conversations[job->conversation];
    if (columba_future_code(future) != COLUMBA_ERROR_OK || conversation->exists ||
        !has_settings(conversation)) {
        job_landed(flight, future, job);
        return;
    }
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
/* A repeated import resumes. A stranger's conversation gives another error. */
static void create_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    if (columba_future_code(future) != COLUMBA_ERROR_ALREADY_EXISTS) {
        join_landed(flight, future, job);
    } else if (!flight_submit(flight, creation_request(job->import, job->conversation, true), 0,
                              join_landed, job)) {
        job_drop(job->import, job);
    }
}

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
    if (!job || !flight_submit(import->flight, future, bytes, landed, job)) {
        job_drop(import, job);
    }
    flight_wait_for_room(import->flight);
}

static void step_begin(struct import *import, const char *label, uint64_t total)
{
    import->is_step_shown = !import->log->parts;
    if (import->is_step_shown) {
        import->progress = 0;
        progress_begin(label, total);
    }
}

static void step_end(struct import *import)
{
    flight_wait_for_all(import->flight);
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

/* NULL: no memory. */
static struct columba_future *creation_request(struct import *import, size_t number, bool may_join)
{
    const struct chat_conversation *conversation = &import->log->conversations[number];
    const char **names = calloc(conversation->member_count + 1, sizeof(*names));
    if (!names) {
        return NULL;
    }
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
        .fields = conversation->settings.source ? fields : NULL,
        .name = conversation->name,
        .members = count > 0 ? names : NULL,
        .member_count = count,
        .kind = conversation->settings.kind,
        .created_at_ms = created_at(conversation),
        .may_join = may_join,
    };
    struct columba_future *future =
        columba_conversation_create(import->flight->client, &create, NULL);
    free((void *)names);
    return future;
}

static void lookup_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    if (columba_future_code(future) == COLUMBA_ERROR_OK) {
        job->import->log->conversations[job->conversation].exists = true;
    } else if (columba_future_code(future) != COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        job_failed(job, columba_future_error(future));
    }
    free(job);
}

static void prepare_conversations(struct import *import)
{
    for (size_t i = 0; i < import->log->conversation_count && !import->is_aborted; i++) {
        struct chat_conversation *conversation = &import->log->conversations[i];
        if (!import_access_withhold(&import->plan->access, conversation)) {
            import->has_failed[i] = true;
        } else if (has_settings(conversation) && !conversation->exists) {
            submit(import,
                   columba_conversation_get(import->flight->client, conversation->name, NULL), 0, i,
                   0, lookup_landed);
        }
    }
    flight_wait_for_all(import->flight);
}

static void create_conversations(struct import *import)
{
    step_begin(import, "conversations", import->log->conversation_count);
    for (size_t i = 0; i < import->log->conversation_count && !import->is_aborted; i++) {
        if (import->has_failed[i]) {
            continue;
        }
        const bool may_join = import->plan->access.choice != IMPORT_READERS_ASK;
        submit(import, creation_request(import, i, may_join),
               import->log->conversations[i].member_count * COLUMBA_ID_TEXT_BYTES, i, 1,
               create_landed);
    }
    step_end(import);
}

static void remove_members(struct import *import)
{
    for (size_t i = 0; i < import->log->conversation_count && !import->is_aborted; i++) {
        if (!import->has_failed[i] &&
            !import_access_revoke(&import->plan->access, &import->log->conversations[i])) {
            import->has_failed[i] = true;
        }
    }
}

/* The id only protects later imports, so this one goes on without it. */
static void source_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        tool_warn(job->import->tool, "importing %s: cannot store its Slack id: %s",
                  job->import->log->conversations[job->conversation].name,
                  columba_future_error(future)->text);
    }
    free(job);
}

/* Creating a conversation that exists sets no field. */
static void source_add(struct import *import, size_t number,
                       const struct columba_conversation *stored)
{
    const struct chat_conversation *conversation = &import->log->conversations[number];
    struct columba_attribute fields[COLUMBA_FIELDS_MAX + 2] = {
        {IMPORT_SOURCE_FIELD, conversation->settings.source}};
    if (!conversation->settings.source || conversation->message_count == 0) {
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
    struct flight *flight = import->flight;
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
    step_begin(import, "channels", import->log->conversation_count);
    for (size_t i = 0; i < import->log->conversation_count && !import->is_aborted; i++) {
        if (!import->has_failed[i]) {
            submit(import,
                   columba_conversation_get(import->flight->client,
                                            import->log->conversations[i].name, NULL),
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
           columba_history_import(import->flight->client, import->log->conversations[number].name,
                                  rows, count, NULL),
           bytes, number, count, job_landed);
}

/* Sends as many of the messages as one call takes; returns how many. */
static size_t import_batch(struct import *import, size_t number, struct chat_message *messages,
                           size_t count)
{
    const struct chat_conversation *conversation = &import->log->conversations[number];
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
        flight_wait_for_all(import->flight);
    }
    if (files > 0 && !import->has_failed[number]) {
        import_files_tie(&import->files, conversation, messages, taken);
    }
    return taken;
}

static void import_messages(struct import *import)
{
    step_begin(import, "messages", import->log->message_count);
    import->is_step_shown = true;
    for (size_t i = 0; i < import->log->conversation_count; i++) {
        const struct chat_conversation *conversation = &import->log->conversations[i];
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
    step_begin(import, "columns", import->log->message_count);
    for (size_t i = 0; i < import->log->conversation_count; i++) {
        const struct chat_conversation *conversation = &import->log->conversations[i];
        size_t left = conversation->message_count;
        while (left > 0 && !import->has_failed[i] && !import->is_aborted) {
            const struct chat_message *first =
                &conversation->messages[conversation->message_count - left];
            size_t count = 1;
            if (chat_columns_are_due(first)) {
                count = left < COLUMBA_RECORDS_MAX ? left : COLUMBA_RECORDS_MAX;
                submit(import,
                       chat_columns_write(import->flight->client, conversation->name, first, count),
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
               columba_inbox_import(import->flight->client, import->rows, import->row_count, NULL),
               import->row_count * sizeof(import->rows[0]), import->row_owners[0],
               import->row_count, job_landed);
    }
    import->row_count = 0;
}

/* Returns whether a table leaves the member unread messages. */
static bool add_inbox_row(struct import *import, size_t number, const struct chat_member *member)
{
    const struct chat_conversation *conversation = &import->log->conversations[number];
    struct columba_id newest = conversation->messages[conversation->message_count - 1].id;
    struct chat_state state = {.read_up_to = member->has_marker ? member->marker : newest};
    if (import->log->has_states &&
        !member_states_find(&import->states.members, conversation->name, member->name, &state)) {
        return false;
    }
    import->row_owners[import->row_count] = number;
    import->rows[import->row_count++] =
        (struct columba_import_inbox){.user = member->name,
                                      .conversation = conversation->name,
                                      .last = newest,
                                      .marker = state.read_up_to,
                                      .is_channel = import->is_channel[number]};
    if (import->row_count == BATCH_ROWS) {
        send_inbox_rows(import);
    }
    return state.has_unread;
}

static void import_inboxes(struct import *import)
{
    step_begin(import, "inboxes", import->plan->report.members);
    for (size_t i = 0; i < import->log->conversation_count && !import->is_aborted; i++) {
        const struct chat_conversation *conversation = &import->log->conversations[i];
        bool is_due = conversation->message_count > 0 && conversation->until_ms == 0;
        bool has_unread = false;
        if (import->log->has_states) {
            import->is_aborted |= !member_states_add(&import->states.members, conversation);
        }
        for (size_t m = 0; m < conversation->member_count && !import->has_failed[i] && is_due;
             m++) {
            if (!conversation->members[m].has_left) {
                has_unread |= add_inbox_row(import, i, &conversation->members[m]);
            }
        }
        if (has_unread && !import->has_failed[i] && !import->is_aborted) {
            import_states_write(&import->states, conversation);
        }
    }
    send_inbox_rows(import);
    step_end(import);
    import->is_aborted |= import->states.members.has_failed;
}

/* --- the outcome -------------------------------------------------------------------------------
 */

static size_t count_failed(const struct import *import)
{
    size_t failed = 0;
    for (size_t i = 0; i < import->log->conversation_count; i++) {
        failed += import->has_failed[i] && import->log->conversations[i].until_ms == 0;
    }
    return failed;
}

static enum tool_exit finish(struct import *import)
{
    if (import->plan->report.problems > CHAT_PROBLEMS_SHOWN) {
        tool_say(import->tool, "… %" PRIu64 " more failures",
                 import->plan->report.problems - CHAT_PROBLEMS_SHOWN);
    }
    if (import->is_aborted) {
        tool_say(
            import->tool,
            "the import stopped early; what was imported is kept, and it is safe to run again");
        return TOOL_FAILED;
    }
    import_states_report(&import->states);
    import->plan->report.files = import->files.uploaded;
    return import_report_print(&import->plan->report);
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
    size_t count = chat_log_new_conversations(import->log);
    if (count > 0 &&
        !(flags_renew(&import->has_failed, count) && flags_renew(&import->is_channel, count))) {
        tool_say(import->tool, "out of memory");
        return false;
    }
    if (import->log->is_rewound && !import_plan_align(import->plan)) {
        return false;
    }
    if (count > 0) {
        prepare_conversations(import);
        create_conversations(import);
        remove_members(import);
        find_channels(import);
    }
    import_messages(import);
    if (import->log->is_table) {
        import_columns(import);
    }
    import_inboxes(import);
    import->plan->report.failed += count_failed(import);
    return true;
}

static enum tool_exit import_log(struct import *import)
{
    bool is_done;
    progress_begin("messages", import->log->total_messages);
    do {
        is_done = import_part(import);
    } while (is_done && !import->is_aborted && chat_log_next(import->log));
    progress_end();
    import->is_aborted |= !is_done || import->log->has_failed;
    if (!import->is_aborted &&
        !import_profiles(import->tool, import->log, &import->plan->report.profiles)) {
        import->is_aborted = true;
    }
    return finish(import);
}

enum tool_exit import_write(struct import_plan *plan)
{
    struct import import = {
        .tool = plan->tool, .plan = plan, .log = &plan->log, .flight = &plan->flight};
    if (plan->log.parts && !chat_log_rewind(&plan->log)) {
        return TOOL_FAILED;
    }
    import_files_init(&import.files, plan->tool, &plan->log);
    import.states.members =
        (struct member_states){.tool = plan->tool, .log = &plan->log, .flight = &plan->flight};
    const enum tool_exit result = import_log(&import);
    member_states_clear(&import.states.members);
    free(import.has_failed);
    free(import.is_channel);
    return result;
}
