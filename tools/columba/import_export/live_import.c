#include "tools/columba/import_export/live_import.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/progress.h"
#include "tools/columba/import_export/import_members.h"
#include "tools/columba/import_export/live_devices.h"
#include "tools/common/flight.h"

#define CALLS_MAX 64u
#define BYTES_MAX (8u << 20)
#define ATTEMPTS_MAX 10u
/* A user reads with one of so many messages that come. */
#define READS_EACH 16u
/* When all has come: for what comes too often. */
#define QUIET_SECONDS 2
/* What one replica was not told of is found by comparing, every 15 s. */
#define SILENT_SECONDS 45
#define INBOX_ROWS 500u

/* Of the file. */
struct line {
    struct chat_message *message;
    uint32_t conversation;
};

struct live {
    struct tool *tool;
    struct chat_log *log;
    struct live_devices devices;
    struct flight flight;
    struct line *lines;
    uint64_t came; /* to users, for READS_EACH */
    struct live_options options;
    double began;
    bool is_aborted;
    uint64_t again;
    uint64_t repeated;
    uint64_t missing;
    uint64_t extra;
    uint64_t unread_wrong;
};

/* A call that is repeated until its outcome is known. */
struct job {
    struct live *live;
    struct chat_message *message; /* a send; NULL: none */
    struct chat_member *member;   /* a mark; NULL: none */
    struct columba_id mark;       /* all 0: the newest message */
    uint32_t conversation;
    uint32_t attempts;
};

static struct columba_client *client_of(const struct live *live)
{
    return live->devices.clients.each[0];
}

static const char *conversation_name(const struct live *live, uint32_t conversation)
{
    return live->log->conversations[conversation].name;
}

/* ---- calls ---- */

static struct columba_future *job_ask(const struct job *job)
{
    const struct live *live = job->live;
    const char *conversation = conversation_name(live, job->conversation);
    if (job->member) {
        return columba_mark_read(client_of(live), job->member->name, conversation,
                                 columba_id_is_zero(&job->mark) ? NULL : &job->mark, NULL);
    }
    const struct chat_message *message = job->message;
    const struct columba_message_send send = {.from = message->sender,
                                              .to = conversation,
                                              .body = message->text,
                                              .body_bytes = message->text_bytes,
                                              .type = message->type,
                                              .media_url = message->media_url,
                                              .message = job->attempts > 0 ? &message->id : NULL,
                                              .move_after_ms = COLUMBA_MOVE_NEVER};
    return columba_send(client_of(live), &send, NULL);
}

static void job_landed(struct flight *flight, struct columba_future *future, void *user);

static void job_submit(struct job *job)
{
    struct columba_future *future = job_ask(job);
    if (!flight_submit(&job->live->flight, future, 0, job_landed, job)) {
        tool_say(job->live->tool, "out of memory");
        job->live->is_aborted = true;
        free(job);
    }
}

/* An inbox that has not got the message yet cannot be read up to it. */
static bool may_pass(const struct job *job, const struct columba_error_info *error)
{
    return job->attempts < ATTEMPTS_MAX &&
           (error->retryable || error->code == COLUMBA_ERROR_NO_NODE ||
            (job->member && error->code == COLUMBA_ERROR_UNKNOWN_MESSAGE));
}

static void job_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    struct live *live = job->live;
    (void)flight;
    if (job->message) {
        job->message->id = columba_future_message(future);
    }
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        const struct columba_error_info *error = columba_future_error(future);
        job->attempts++;
        if (may_pass(job, error) && !live->is_aborted) {
            job_submit(job);
            return;
        }
        tool_say_error(live->tool, job->message ? "sending" : "marking as read", error);
        if (error->code == COLUMBA_ERROR_NOT_A_MEMBER && !live->is_aborted) {
            tool_say(live->tool, "pass --all-senders to add former members again");
        }
        live->is_aborted = true;
    } else if (job->member && memcmp(&job->mark, &job->member->marker, sizeof(job->mark)) > 0) {
        job->member->marker = job->mark;
    }
    free(job);
}

static void job_begin(struct live *live, const struct job *first)
{
    struct job *job = malloc(sizeof(*job));
    if (!job) {
        tool_say(live->tool, "out of memory");
        live->is_aborted = true;
        return;
    }
    *job = *first;
    job->live = live;
    job_submit(job);
}

/* ---- what users do ---- */

static int member_order(const void *number, const void *member)
{
    uint32_t first = *(const uint32_t *)number;
    uint32_t second = ((const struct chat_member *)member)->number;
    return (first > second) - (first < second);
}

static struct chat_member *member_find(const struct live *live, const struct live_device *device,
                                       const char *conversation, uint32_t *out_conversation)
{
    if (!name_index_add(&live->log->names, conversation, out_conversation) ||
        *out_conversation >= live->log->conversation_count) {
        return NULL;
    }
    const struct chat_conversation *in = &live->log->conversations[*out_conversation];
    uint32_t number = (uint32_t)((size_t)(device - live->devices.all) * live->devices.users_each);
    return bsearch(&number, in->members, in->member_count, sizeof(in->members[0]), member_order);
}

/* NULL: this one has none. */
static struct live_device *device_of(const struct live *live, const struct chat_member *member)
{
    size_t each = live->devices.users_each;
    return member->number % each == 0 ? &live->devices.all[member->number / each] : NULL;
}

static void message_came(void *context, struct live_device *device,
                         const struct columba_session_event *event)
{
    struct live *live = context;
    bool is_busy = live->flight.calls >= CALLS_MAX;
    if (live->came++ % READS_EACH != 0 || is_busy || live->is_aborted) {
        return;
    }
    struct job job = {.mark = event->message.id};
    job.member = member_find(live, device, event->name, &job.conversation);
    if (job.member) {
        job_begin(live, &job);
    }
}

/* ---- from the file's begin to its end ---- */

static int line_order(const void *left, const void *right)
{
    const struct line *first = left;
    const struct line *second = right;
    return (first->message->line > second->message->line) -
           (first->message->line < second->message->line);
}

static bool lines_make(struct live *live)
{
    const struct chat_log *log = live->log;
    size_t count = 0;
    live->lines = calloc(log->message_count + 1, sizeof(live->lines[0]));
    for (uint32_t c = 0; live->lines && c < log->conversation_count; c++) {
        for (size_t i = 0; i < log->conversations[c].message_count; i++) {
            live->lines[count++] =
                (struct line){.message = &log->conversations[c].messages[i], .conversation = c};
        }
    }
    if (count > 0) {
        qsort(live->lines, count, sizeof(live->lines[0]), line_order);
    }
    if (!live->lines) {
        tool_say(live->tool, "out of memory");
    }
    return live->lines != NULL;
}

static void calls_wait(struct live *live, size_t calls_max)
{
    while (live->flight.calls > calls_max) {
        live_devices_turn(&live->devices, 100);
    }
}

/* Whoever was told to have read something in the file has read nothing here. */
static void conversation_create(struct live *live, struct chat_conversation *conversation)
{
    const char **names = calloc(conversation->member_count + 1, sizeof(*names));
    for (size_t i = 0; names && i < conversation->member_count; i++) {
        names[i] = conversation->members[i].name;
        conversation->members[i].marker = (struct columba_id){{0}};
    }
    /* With a date it is an import, which brings back nobody who was removed. */
    const uint64_t created_at_ms = live->options.admits_senders ? 0 : (uint64_t)time(NULL) * 1000;
    struct columba_conversation_new create = {.name = conversation->name,
                                              .members =
                                                  conversation->member_count > 0 ? names : NULL,
                                              .member_count = conversation->member_count,
                                              .created_at_ms = created_at_ms,
                                              .may_join = live->options.admits_senders};
    struct columba_future *future =
        names ? columba_conversation_create(client_of(live), &create, NULL) : NULL;
    /* A stranger's conversation gives another error. */
    if (future && columba_future_wait(future) == COLUMBA_ERROR_ALREADY_EXISTS) {
        columba_future_destroy(future);
        create.may_join = true;
        future = columba_conversation_create(client_of(live), &create, NULL);
    }
    live->is_aborted |= !tool_wait(live->tool, future, "creating a conversation");
    columba_future_destroy(future);
    free((void *)names);
}

static void conversations_create(struct live *live)
{
    for (size_t i = 0; i < live->log->conversation_count && !live->is_aborted; i++) {
        conversation_create(live, &live->log->conversations[i]);
    }
}

/* What is there already, also of an earlier replay, is read and does not count. */
static void everything_read(struct live *live)
{
    for (uint32_t c = 0; c < live->log->conversation_count; c++) {
        struct chat_conversation *conversation = &live->log->conversations[c];
        for (size_t i = 0; i < conversation->member_count && !live->is_aborted; i++) {
            job_begin(live, &(struct job){.member = &conversation->members[i], .conversation = c});
            calls_wait(live, CALLS_MAX);
        }
    }
    calls_wait(live, 0);
}

static void unlinked(struct flight *flight, struct columba_future *future, void *user)
{
    struct live *live = user;
    enum columba_error_code code = columba_future_code(future);
    (void)flight;
    if (code != COLUMBA_ERROR_OK && code != COLUMBA_ERROR_NOT_FOUND) {
        tool_say_error(live->tool, "unlinking a device", columba_future_error(future));
        live->is_aborted = true;
    }
}

/* Else the nodes keep for them what comes later. */
static void devices_unlink(struct live *live)
{
    for (size_t i = 0; i < live->devices.count && !live->is_aborted; i++) {
        struct columba_future *future = columba_device_unlink(
            client_of(live), live->devices.all[i].user, live->devices.name, NULL);
        if (!flight_submit(&live->flight, future, 0, unlinked, live)) {
            tool_say(live->tool, "out of memory");
            live->is_aborted = true;
        }
        calls_wait(live, CALLS_MAX);
    }
    calls_wait(live, 0);
}

static double seconds_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void due_wait(struct live *live, size_t number)
{
    double due = (double)number / (double)live->options.rate_per_s;
    while (live->options.rate_per_s > 0 && seconds_now() - live->began < due) {
        live_devices_turn(&live->devices, 1);
    }
}

static void replay(struct live *live)
{
    size_t total = live->log->message_count;
    live->began = seconds_now();
    progress_begin("messages", total);
    for (size_t i = 0; i < total && !live->is_aborted; i++) {
        live_devices_come_and_go(&live->devices, i, total);
        job_begin(live, &(struct job){.message = live->lines[i].message,
                                      .conversation = live->lines[i].conversation});
        live_devices_turn(&live->devices, 0);
        calls_wait(live, CALLS_MAX);
        due_wait(live, i + 1);
        progress_set(i);
    }
    live_devices_come_and_go(&live->devices, total, total);
    calls_wait(live, 0);
    progress_end();
}

static void expectations_make(struct live *live)
{
    for (size_t c = 0; c < live->log->conversation_count; c++) {
        const struct chat_conversation *conversation = &live->log->conversations[c];
        for (size_t i = 0; i < conversation->member_count; i++) {
            struct live_device *device = device_of(live, &conversation->members[i]);
            if (device) {
                device->expected += conversation->message_count;
            }
        }
    }
}

static bool has_all_come(const struct live *live)
{
    for (size_t i = 0; i < live->devices.count; i++) {
        const struct live_device *device = &live->devices.all[i];
        if (!device->is_lost && device->told_count < device->expected) {
            return false;
        }
    }
    return true;
}

static void arrivals_wait(struct live *live)
{
    time_t latest = time(NULL);
    uint64_t events = live->devices.events;
    while (time(NULL) - latest <= (has_all_come(live) ? QUIET_SECONDS : SILENT_SECONDS)) {
        live_devices_turn(&live->devices, 100);
        latest = live->devices.events > events ? time(NULL) : latest;
        events = live->devices.events;
    }
    calls_wait(live, 0);
}

/* ---- what came of it ---- */

static size_t told_first(const struct live_device *device, const struct columba_id *message)
{
    size_t low = 0;
    size_t high = device->told_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (memcmp(&device->told[middle].message, message, sizeof(*message)) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool was_told(const struct live_device *device, const struct columba_id *message)
{
    size_t at = told_first(device, message);
    return at < device->told_count &&
           memcmp(&device->told[at].message, message, sizeof(*message)) == 0;
}

/* Counts what came more than once, and returns how many messages came. */
static size_t told_count_each(struct live *live, const struct live_device *device)
{
    size_t messages = device->told_count > 0;
    for (size_t i = 1; i < device->told_count; i++) {
        const struct live_told *one = &device->told[i];
        const struct live_told *before = one - 1;
        if (memcmp(&one->message, &before->message, sizeof(one->message)) != 0) {
            messages++;
        } else if (one->session == before->session) {
            live->repeated++;
        } else {
            live->again++;
        }
    }
    return messages;
}

/* What came and was not missing is extra. */
static void devices_check(struct live *live)
{
    live_devices_sort(&live->devices);
    for (size_t i = 0; i < live->devices.count; i++) {
        live->extra += told_count_each(live, &live->devices.all[i]);
    }
    for (size_t c = 0; c < live->log->conversation_count; c++) {
        const struct chat_conversation *conversation = &live->log->conversations[c];
        for (size_t m = 0; m < conversation->member_count; m++) {
            struct live_device *device = device_of(live, &conversation->members[m]);
            for (size_t i = 0; device && i < conversation->message_count; i++) {
                bool is_told = was_told(device, &conversation->messages[i].id);
                live->extra -= is_told;
                live->missing += !is_told;
            }
        }
    }
}

/* Others' messages above what was read. */
static uint32_t unread_count(const struct chat_conversation *conversation,
                             const struct chat_member *member)
{
    uint32_t unread = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        unread += memcmp(&message->id, &member->marker, sizeof(message->id)) > 0 &&
                  strcmp(message->sender, member->name) != 0;
    }
    return unread;
}

static void entry_check(struct live *live, const struct live_device *device,
                        const struct columba_inbox_entry *entry)
{
    uint32_t number = 0;
    const struct chat_member *member = member_find(live, device, entry->name, &number);
    if (!member || !entry->has_unread || entry->unread_is_at_least) {
        return; /* not of this log, or not counted to the end */
    }
    uint32_t unread = unread_count(&live->log->conversations[number], member);
    if (unread != entry->unread) {
        tool_say(live->tool, "%s has %u unread messages in %s, not %u", device->user, entry->unread,
                 entry->name, unread);
        live->unread_wrong++;
    }
}

struct inbox {
    struct live *live;
    const struct live_device *device;
};

static void inbox_read(struct inbox *inbox, const struct columba_inbox_cursor *cursor);

static void inbox_came(struct flight *flight, struct columba_future *future, void *user)
{
    struct inbox *inbox = user;
    struct live *live = inbox->live;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    (void)flight;
    for (size_t i = 0; page && i < page->count; i++) {
        entry_check(live, inbox->device, &page->entries[i]);
    }
    if (page && page->more) {
        inbox_read(inbox, &page->next);
        return;
    }
    if (!page) {
        tool_say_error(live->tool, "reading an inbox", columba_future_error(future));
        live->is_aborted = true;
    }
    free(inbox);
}

static void inbox_read(struct inbox *inbox, const struct columba_inbox_cursor *cursor)
{
    struct live *live = inbox->live;
    const struct columba_inbox_read read = {
        .user = inbox->device->user, .cursor = cursor, .limit = INBOX_ROWS};
    if (!flight_submit(&live->flight, columba_inbox(client_of(live), &read, NULL), 0, inbox_came,
                       inbox)) {
        tool_say(live->tool, "out of memory");
        live->is_aborted = true;
        free(inbox);
    }
}

static void inboxes_check(struct live *live)
{
    for (size_t i = 0; i < live->devices.count && !live->is_aborted; i++) {
        struct inbox *inbox = malloc(sizeof(*inbox));
        if (!inbox) {
            tool_say(live->tool, "out of memory");
            live->is_aborted = true;
            break;
        }
        *inbox = (struct inbox){.live = live, .device = &live->devices.all[i]};
        inbox_read(inbox, NULL);
        calls_wait(live, CALLS_MAX);
    }
    calls_wait(live, 0);
}

static enum tool_exit print_outcome(struct live *live, double seconds)
{
    const struct live_devices *devices = &live->devices;
    json_t *outcome = json_pack(
        "{s:I, s:I, s:I, s:I, s:I, s:f, s:I, s:I, s:I, s:I, s:I}", "messages",
        (json_int_t)live->log->message_count, "conversations",
        (json_int_t)live->log->conversation_count, "devices", (json_int_t)devices->count, "events",
        (json_int_t)devices->events, "departures", (json_int_t)devices->departures, "seconds",
        seconds, "again", (json_int_t)live->again, "repeated", (json_int_t)live->repeated,
        "missing", (json_int_t)live->missing, "extra", (json_int_t)live->extra, "unread_wrong",
        (json_int_t)live->unread_wrong);
    if (live->tool->is_json) {
        tool_print_json(live->tool, outcome);
    } else {
        printf("%zu messages in %zu conversations, delivered to %zu devices in %.1f s; %" PRIu64
               " missing, %" PRIu64 " unexpected, %" PRIu64 " duplicated; %" PRIu64
               " unread counts are wrong\n",
               live->log->message_count, live->log->conversation_count, devices->count, seconds,
               live->missing, live->extra, live->repeated, live->unread_wrong);
        json_decref(outcome);
    }
    if (live->log->bad_lines > 0) {
        tool_say(live->tool, "skipped %" PRIu64 " bad lines", live->log->bad_lines);
        return TOOL_FAILED;
    }
    bool is_good = live->missing + live->extra + live->repeated + live->unread_wrong == 0;
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit live_run(struct live *live)
{
    struct live_devices *devices = &live->devices;
    devices->told_of = message_came;
    devices->context = live;
    if (!lines_make(live) ||
        !live_devices_open(devices, live->tool, live->log->senders.names, live->log->senders.count,
                           live->options.devices_max)) {
        return TOOL_FAILED;
    }
    live->flight =
        (struct flight){.client = client_of(live), .calls_max = CALLS_MAX, .bytes_max = BYTES_MAX};
    conversations_create(live);
    everything_read(live);
    if (live->is_aborted || !live_devices_begin(devices)) {
        return TOOL_FAILED;
    }
    tool_say(live->tool, "%zu devices connected; sending", devices->count);
    replay(live);
    double seconds = seconds_now() - live->began;
    if (!live->is_aborted) {
        expectations_make(live);
        arrivals_wait(live);
        devices_check(live);
        inboxes_check(live);
        live_devices_leave(devices);
        devices_unlink(live);
    }
    return live->is_aborted ? TOOL_FAILED : print_outcome(live, seconds);
}

/* Only members can send, so a replay would let every sender read. */
static bool senders_check(struct tool *tool, const struct chat_conversation *conversation)
{
    for (size_t i = 0; i < conversation->member_count; i++) {
        if (conversation->members[i].has_left) {
            tool_say(tool,
                     "%s wrote in %s but is not a member, and --live sends only as members: pass "
                     "--all-senders to let every sender read, or import without --live",
                     conversation->members[i].name, conversation->name);
            return false;
        }
    }
    return true;
}

/* A name that comes from the file's may be that of other people's conversation. */
static bool namesake_check(struct tool *tool, const struct chat_log *log,
                           struct chat_conversation *conversation)
{
    enum tool_exit ignored;
    if (!conversation->settings.is_name_guessed) {
        return true;
    }
    if (!tool->client && !tool_connect(tool, &ignored)) {
        return false;
    }
    struct columba_future *found = columba_conversation_get(tool->client, conversation->name, NULL);
    conversation->exists = columba_future_wait(found) != COLUMBA_ERROR_UNKNOWN_CONVERSATION;
    columba_future_destroy(found);
    struct import_members members = {0};
    const bool is_read = import_members_read(&members, tool, log, conversation);
    const bool are_equal = !members.are_all || json_object_size(members.absent) +
                                                       json_object_size(members.newcomers) +
                                                       json_object_size(members.former) ==
                                                   0;
    import_members_clear(&members);
    if (!is_read) {
        return false;
    }
    if (!are_equal) {
        tool_say(tool,
                 "importing %s: a conversation of this name has other members, who would read each "
                 "other's messages; pass --conversation with another name, or with this one to "
                 "merge them",
                 conversation->name);
    }
    return are_equal;
}

enum tool_exit live_import(struct tool *tool, struct chat_log *log,
                           const struct live_options *options)
{
    for (size_t i = 0; i < log->conversation_count; i++) {
        if ((!options->admits_senders && !senders_check(tool, &log->conversations[i])) ||
            !namesake_check(tool, log, &log->conversations[i])) {
            return TOOL_FAILED;
        }
    }
    struct live live = {.tool = tool, .log = log, .options = *options};
    enum tool_exit result = live_run(&live);
    live_devices_close(&live.devices);
    free(live.lines);
    return result;
}
