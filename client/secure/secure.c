/*
 * columba_secure.h on a client: the device's tasks become futures.
 */
#include <stdio.h>
#include <stdlib.h>

#include "client/runtime/device_name.h"
#include "client/runtime/login.h"
#include "base/name.h"
#include "client/include/columba_secure.h"
#include "client/secure/messages/event.h"
#include "client/secure/copy.h"
#include "client/secure/file.h"
#include "client/secure/groups/title.h"
#include "client/secure/handover.h"
#include "client/secure/job.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/messages/withheld.h"
#include "client/secure/recovery/checkpoint.h"
#include "proto/content.h"

/* Key packages are looked after so often; after a failure sooner. */
#define PUBLISH_EACH_MS (15u * 60u * 1000u)
#define PUBLISH_AGAIN_MS 2000u
#define JOB_ARENA_MAX_BYTES (4u * MIB)

/* ---- jobs ---- */

struct job *job_new(struct columba_secure *secure, task_step step,
                    void (*done)(struct task *, const struct columba_error_info *))
{
    struct job *job = calloc(1, sizeof(*job));
    if (job != NULL) {
        job->task.begin = step;
        job->task.done = done;
        job->secure = secure;
        alarm_init(&job->later, NULL);
        arena_init(&job->arena, memory_wiped(), JOB_ARENA_MAX_BYTES);
        list_append(&secure->jobs, &job->link);
    }
    return job;
}

void job_free(struct job *job)
{
    list_remove(&job->link);
    alarm_clear(&job->later);
    columba_future_destroy(job->asking);
    arena_clear(&job->arena);
    free(job);
}

/* With a NUL behind it. */
void *job_copy(struct job *job, struct slice bytes)
{
    uint8_t *copy = arena_allocate_zero(&job->arena, bytes.size + 1);
    if (copy != NULL && bytes.size > 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return copy;
}

void job_begin(struct job *job)
{
    struct columba_secure *secure = job->secure;
    job->is_begun = true;
    device_do(secure->device, &job->task);
    secure_go(secure);
}

/* The future ends without it. A task that has begun goes on. */
static void job_left(struct columba_future *future)
{
    struct job *job = future->state;
    future->left = NULL;
    job->future = NULL;
    if (!job->is_begun) {
        job_free(job);
    }
}

void job_wait(struct columba_future *future, struct job *job)
{
    future->state = job;
    future->left = job_left;
    job->future = future;
}

void job_end(struct job *job, const struct columba_error_info *error)
{
    struct columba_future *future = job->future;
    const uint32_t retention_s = job->task.retention_s;
    job_free(job);
    if (future != NULL) {
        future->left = NULL;
        future->error = *error;
        future->retention_s = retention_s;
        future_done(future);
    }
}

void job_refuse(struct job *job, struct columba_future *future)
{
    if (job != NULL) {
        job_free(job);
    }
    future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
}

static void left_out_log(const struct job *job)
{
    const struct task *task = &job->task;
    char text[COLUMBA_NAME_MAX_BYTES + 128];
    if (task->begin == message_send && task->kind == TEXT_MESSAGE &&
        file_awaits_member(job->secure->device, &task->conversation_id)) {
        snprintf(text, sizeof(text),
                 "some members of %s have no encrypting device, and cannot read the message",
                 task->conversation);
        library_log(job->secure->client, COLUMBA_LOG_WARNING, text);
    }
}

/* The same free bits at the present time, and below the ids of the messages that follow it. */
static struct id id_at_present(struct client *client, const struct id *old, const struct id *sender)
{
    const struct id fresh = client_message_id(client, sender);
    const uint64_t now_ms = message_id_unix_ms(&fresh);
    const struct id moved = message_id_at(old, now_ms, sender);
    return id_compare(&moved, &fresh) <= 0 ? moved : message_id_at(old, now_ms - 1, sender);
}

/* True: the job has begun again under a new id. That is the one which the nodes name, so that a
 * repeated call arrives at it too. A store instead finds its new id in the future. */
static bool job_move(struct job *job)
{
    struct task *task = &job->task;
    struct device *device = job->secure->device;
    const struct id old = id_in(&task->message);
    const struct id sender = id_of_name(ID_USER, slice_of_text(device->user));
    (void)moves_abandon(device, task); /* else the text goes with its age */
    if (task->is_queued) {
        const struct id moved = id_at_present(job->secure->client->core, &old, &sender);
        job->future->message = id_out(&moved);
        return false;
    }
    if (job->moved_to_ms <= message_id_unix_ms(&old)) {
        return false;
    }
    const struct id moved = message_id_at(&old, job->moved_to_ms, &sender);
    task->message = id_out(&moved);
    task->move_after_ms = send_move_after_ms(task->move_after_ms >> job->moves, job->moves + 1);
    job->moves++;
    device_do(device, task);
    return true;
}

/* The members were added in any case, and a store tries again to pass the title on. */
static void add_synced(struct task *task, const struct columba_error_info *error)
{
    struct columba_error_info none;
    (void)error;
    error_fill(&none, COLUMBA_OK, "%s", "");
    job_end(container_of(task, struct job, task), &none);
}

static void job_done(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    const bool moves =
        error->code == COLUMBA_ERROR_TOO_LATE && task_may_move(task) && job->future != NULL;
    if (moves && job_move(job)) {
        return;
    }
    /* After a failure the caller repeats the first id, which readers know all copies by. */
    if (error->code == COLUMBA_ERROR_OK && job->moves > 0 && job->future != NULL) {
        job->future->message = task->message;
    }
    if (error->code == COLUMBA_ERROR_OK) {
        left_out_log(job);
    }
    if (error->code == COLUMBA_ERROR_OK && task->begin == members_add &&
        titles_exist(job->secure->device, &task->conversation_id)) {
        task->begin = titles_sync;
        task->done = add_synced;
        task->shut_out = NULL;
        task->title_sync = TITLE_SYNC_CURRENT;
        device_do(job->secure->device, task);
        return;
    }
    if (!admission_ask(job, error)) {
        job_end(job, error);
    }
}

/* ---- reading ---- */

static void event_next(struct columba_secure *secure);

/* A store keeps that there is no text, and not why. */
static void problem_log(const struct columba_secure *secure, const struct task *task)
{
    char id[COLUMBA_ID_TEXT_BYTES], text[COLUMBA_ERROR_TEXT_BYTES];
    if (task->problem != COLUMBA_OK && !task->was_taken) {
        columba_id_to_text(&task->message, id);
        snprintf(text, sizeof(text), "message %s cannot be read: %s", id, task->problem_text);
        library_log(secure->client, COLUMBA_LOG_INFO, text);
    }
}

static void event_read(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    struct columba_secure *secure = job->secure;
    struct session_opener *opener = &secure->opener;
    bool is_awaited = opener->page != NULL && job->page == secure->pages;
    size_t count;
    if (is_awaited && error->code != COLUMBA_ERROR_OK) {
        session_unopened(opener, error);
    } else if (is_awaited) {
        struct columba_session_event *events = session_events(opener, &count);
        bool is_told = true;
        problem_log(secure, task);
        /* Nodes tell some changes twice. A store has to hear of each. */
        if (task->was_taken && task->kind != TEXT_MESSAGE && !secure->has_store) {
            session_event_drop(opener, secure->event);
        } else {
            is_told = event_open(secure->device, opener->page, &events[secure->event++], task);
        }
        if (is_told) {
            event_next(secure);
        }
    } else if (!secure->has_given) {
        (void)file_texts_again(secure->device); /* its page was given up: page_begin */
    }
    job_free(job);
}

static void event_begin(struct columba_secure *secure, const struct columba_session_event *event,
                        const struct sealed *sealed)
{
    struct job *job = job_new(secure, sealed->read, event_read);
    if (job != NULL) {
        job->page = secure->pages;
        job->task.kind = sealed->kind;
        job->task.message = event->message.id;
        job->task.conversation_id = id_in(&event->conversation);
        job->task.told_name = job_copy(job, slice_of_text(event->name));
        job->task.from = job_copy(job, slice_of_text(sealed->from));
        job->task.body = slice_of(job_copy(job, sealed->body), sealed->body.size);
    }
    if (job == NULL || job->task.from == NULL || job->task.body.data == NULL) {
        struct columba_error_info error;
        error_fill(&error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        session_unopened(&secure->opener, &error);
        if (job != NULL) {
            job_free(job);
        }
        return;
    }
    device_do(secure->device, &job->task);
}

/* What has changed about users' devices, behind what came. */
static bool notice_add(void *context, struct slice user, struct slice text, bool is_problem)
{
    struct columba_secure *secure = context;
    struct columba_future *page = secure->opener.page;
    const char *said = call_copy(page, text), *by = said == NULL ? NULL : call_copy(page, user);
    if (by == NULL) {
        return false;
    }
    struct columba_session_event event = {
        .type = COLUMBA_SESSION_DEVICES,
        .name = "",
        .by = by,
        .is_own = strcmp(by, secure->device->user) == 0,
        .message = {.from = "",
                    .body = is_problem ? "" : said,
                    .body_bytes = is_problem ? 0 : text.size,
                    .media_url = "",
                    .problem = is_problem ? COLUMBA_ERROR_WRONG_KEY : COLUMBA_ERROR_OK,
                    .problem_text = is_problem ? said : "",
                    .envelope = &call_no_envelope}};
    return session_event_add(&secure->opener, &event);
}

static enum columba_error messages_note(struct device *device,
                                        const struct columba_session_event *events, size_t count)
{
    database_begin(&device->database, DATABASE_WRITE);
    for (size_t i = 0; i < count; i++) {
        const struct columba_message *message = &events[i].message;
        const struct id conversation = id_in(&events[i].conversation), id = id_in(&message->id);
        if (events[i].type == COLUMBA_SESSION_MESSAGE && message->is_encrypted &&
            message->problem == COLUMBA_ERROR_OK) {
            withheld_note_given(device, &conversation, &id);
        }
    }
    return database_end(&device->database);
}

/* With what the device's file has said. */
static void page_fail(struct columba_secure *secure)
{
    struct columba_error_info info;
    error_fill(&info, secure->device->database.error, "%s", secure->device->database.text);
    session_unopened(&secure->opener, &info);
}

/* The page is on the disk before the application has it, and so before it is confirmed. */
static void event_next(struct columba_secure *secure)
{
    size_t count;
    struct columba_session_event *events = session_events(&secure->opener, &count);
    struct columba_future *page = secure->opener.page;
    struct sealed sealed;
    while (secure->event < count && !event_sealed(page, &events[secure->event], &sealed)) {
        event_count_refused(secure->device, page, &events[secure->event++]);
    }
    if (page->is_done) {
        return; /* there was no memory for them */
    }
    if (secure->event < count) {
        secure->has_read = true;
        event_begin(secure, &events[secure->event], &sealed);
        return;
    }
    enum columba_error error =
        secure->has_read ? messages_note(secure->device, events, count) : COLUMBA_OK;
    if (error == COLUMBA_OK && page->result.session.is_complete) {
        withheld_judge(secure->device);
    }
    const uint64_t noticed = secure->device->noticed;
    if (error == COLUMBA_OK && !secure->has_store) {
        error = known_notices(secure->device, notice_add, secure);
    }
    if (error == COLUMBA_OK && secure->has_read) {
        error = file_make_sure(secure->device);
    }
    if (error != COLUMBA_OK) {
        secure->device->noticed = noticed; /* else the next question takes them as told */
        if (!page->is_done) {              /* as where there was no memory for them */
            page_fail(secure);
        }
        return;
    }
    secure->has_given = secure->has_read;
    if (secure->opener.page->result.session.is_complete) {
        (void)file_all_read(secure->device); /* else it is asked to read again before it sends */
    }
    admission_hear(secure, events, count, page->result.session.is_complete);
    session_opened(&secure->opener);
}

/* What was handed out will not come again. */
static void page_confirmed(struct session_opener *opener)
{
    struct columba_secure *secure = container_of(opener, struct columba_secure, opener);
    if (secure->has_given && file_texts_given(secure->device) == COLUMBA_OK) {
        secure->has_given = secure->has_read = false;
    }
}

static void checkpoint_written(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    struct columba_secure *secure = job->secure;
    const bool is_awaited = secure->opener.page != NULL && job->page == secure->pages;
    if (is_awaited && error->code != COLUMBA_ERROR_OK) {
        session_unopened(&secure->opener, error);
    } else if (is_awaited) {
        event_next(secure);
    }
    job_free(job);
}

static void checkpoint_begin(struct columba_secure *secure)
{
    struct job *job = job_new(secure, checkpoint_write, checkpoint_written);
    if (job == NULL) {
        struct columba_error_info error;
        error_fill(&error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        session_unopened(&secure->opener, &error);
        return;
    }
    job->page = secure->pages;
    device_do(secure->device, &job->task);
}

static bool page_has_gap(struct columba_secure *secure)
{
    size_t count;
    const struct columba_session_event *events = session_events(&secure->opener, &count);
    for (size_t i = 0; i < count; i++) {
        if (events[i].type == COLUMBA_SESSION_GAP) {
            return true;
        }
    }
    return false;
}

/* That this page has come shows that the one before was confirmed, if it was handed out. Else its
 * texts are nobody's yet, and need not be among those that come now. */
static void page_begin(struct columba_secure *secure)
{
    page_confirmed(&secure->opener);
    if (secure->has_given || (secure->has_read && file_texts_again(secure->device) != COLUMBA_OK)) {
        page_fail(secure); /* the texts of two pages would be confirmed as one */
        return;
    }
    secure->pages++;
    secure->event = 0;
    secure->has_read = false;
    if (secure->has_store && page_has_gap(secure)) {
        checkpoint_begin(secure);
    } else {
        event_next(secure);
    }
    secure_go(secure);
}

/* The first page waits until others can add the device: a program that only looks what has come
 * would end before. */
static void page_open(struct session_opener *opener)
{
    struct columba_secure *secure = container_of(opener, struct columba_secure, opener);
    if (secure->has_tried_to_publish) {
        page_begin(secure);
    }
}

static void page_taken(struct session_opener *opener)
{
    struct columba_secure *secure = container_of(opener, struct columba_secure, opener);
    if (secure->has_store) {
        page_confirmed(opener); /* by its file, which has the texts and the cursor */
    } else {
        known_notices_taken(secure->device);
    }
}

/* ---- a message that no page has brought ---- */

static void content_read(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (job->future != NULL && error->code == COLUMBA_ERROR_OK) {
        problem_log(job->secure, task);
        void *copy = task->problem == COLUMBA_OK ? call_copy(job->future, task->body) : NULL;
        *job->opened = slice_of(copy, copy != NULL ? task->body.size : 0);
        if (copy != NULL) {
            const struct id message = id_in(&task->message);
            (void)withheld_settle(job->secure->device, &task->conversation_id, &message);
            struct columba_future *future = job->future;
            future->proof = slice_of(call_copy(future, task->proof), task->proof.size);
        }
    }
    job_end(job, error);
}

static struct columba_future *text_open(struct columba_secure *secure,
                                        const struct id *conversation, const struct id *message,
                                        uint8_t kind, const struct content *content,
                                        struct slice *out_content)
{
    struct columba_future *future = call_begin(secure->client, NULL, call_done_plain);
    if (!call_is_begun(future)) {
        return call_end(future);
    }
    struct job *job = job_new(secure, message_read, content_read);
    if (job != NULL) {
        job->opened = out_content;
        job->task.message = id_out(message);
        job->task.kind = kind;
        job->task.conversation_id = *conversation;
        job->task.from = job_copy(job, content->sender);
        job->task.body = slice_of(job_copy(job, content->body), content->body.size);
    }
    if (job == NULL || job->task.from == NULL || job->task.body.data == NULL) {
        job_refuse(job, future);
    } else {
        job_wait(future, job);
        job_begin(job);
    }
    return call_end(future);
}

struct columba_future *secure_open_content(struct columba_secure *secure,
                                           const struct id *conversation,
                                           const struct message_history_row *row,
                                           struct slice *out_content)
{
    struct content content = {.type = 0};
    (void)content_decode(row->content, &content); /* what is none does not open */
    return text_open(secure, conversation, &row->message, TEXT_MESSAGE, &content, out_content);
}

struct columba_future *secure_open_text(struct columba_secure *secure,
                                        const struct id *conversation,
                                        const struct columba_message *message,
                                        struct slice *out_content)
{
    const struct id id = id_in(&message->id);
    const struct content content = {.sender = slice_of_text(message->from),
                                    .body = slice_of(message->body, message->body_bytes)};
    const uint8_t kind = message->edit_number > 0 ? TEXT_EDIT : TEXT_MESSAGE;
    return text_open(secure, conversation, &id, kind, &content, out_content);
}

struct columba_session *columba_secure_session(struct columba_secure *secure)
{
    return secure == NULL ? NULL : secure->session;
}

/* ---- key packages ---- */

static void published(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    struct columba_secure *secure = job->secure;
    bool is_first = !secure->has_tried_to_publish;
    char text[COLUMBA_ERROR_TEXT_BYTES + 80];
    secure->has_tried_to_publish = true;
    bool was_published = secure->is_published;
    secure->is_published = error->code == COLUMBA_ERROR_OK;
    if (!secure->is_published && (is_first || was_published)) {
        snprintf(text, sizeof(text),
                 "other members cannot add this device to conversations yet: %s", error->text);
        library_log(secure->client, COLUMBA_LOG_WARNING, text);
    }
    /* Such a client rings its retries when it connects, so an offline phone need not keep trying.
     */
    const bool is_offline =
        secure->client->is_single_address && !client_is_connected(secure->client->core);
    secure->publishing.is_retry = !secure->is_published;
    alarm_set(secure->client, &secure->publishing,
              secure->is_published || is_offline ? PUBLISH_EACH_MS : PUBLISH_AGAIN_MS);
    job_free(job);
    standing_published(secure, error);
    if (secure->is_published) {
        person_update(secure);
    }
    if (is_first && secure->opener.page != NULL) {
        page_begin(secure);
    }
}

void secure_publish(struct columba_secure *secure)
{
    struct job *job = job_new(secure, packages_publish, published);
    if (job == NULL) {
        alarm_set(secure->client, &secure->publishing, PUBLISH_AGAIN_MS);
    } else {
        job_begin(job);
    }
}

static void publish(struct alarm *alarm)
{
    secure_publish(container_of(alarm, struct columba_secure, publishing));
}

/* ---- open and close ---- */

static bool guard_encrypts(struct text_guard *guard, struct slice user,
                           const struct id *conversation)
{
    const struct columba_secure *secure = container_of(guard, struct columba_secure, guard);
    if (!slice_equal(user, slice_of_text(secure->device->user))) {
        return false;
    }
    return guard->policy != NULL
               ? guard->policy->demands(guard->policy, conversation) == ENCRYPTION_END_TO_END
               : file_group_number(secure->device, conversation) != 0;
}

static struct columba_future *guard_clear(struct text_guard *guard, const char *conversation,
                                          const struct columba_id *up_to,
                                          const struct columba_call *call)
{
    return columba_secure_clear(container_of(guard, struct columba_secure, guard), conversation,
                                up_to, call);
}

/* NULL, and why. */
static struct device *device_of_cluster(const struct columba_client *client,
                                        const struct columba_secure_new *open,
                                        struct columba_error_info *out_error)
{
    const struct file_secret secret = {open->store_key, open->passphrase};
    struct device *device = device_open(open->path, open->user, open->device, &secret, out_error);
    if (device == NULL) {
        return NULL;
    }
    if (!database_bind_now(&device->database, library_cluster_key(client), out_error)) {
        device_close(device);
        return NULL;
    }
    return device;
}

/* The session judges the names, so it is opened first; and again if the file has chosen one. */
static bool device_begin(struct columba_secure *secure, const struct columba_secure_new *open,
                         struct columba_error_info *out_error)
{
    struct columba_session_new names = {.user = open->user,
                                        .device = open->device != NULL ? open->device : "unnamed"};
    secure->session = columba_session_open(secure->client, &names, out_error);
    if (secure->session == NULL) {
        return false;
    }
    secure->device = device_of_cluster(secure->client, open, out_error);
    if (secure->device != NULL && open->device == NULL) {
        names.device = secure->device->name;
        columba_session_destroy(secure->session);
        secure->session = columba_session_open(secure->client, &names, out_error);
    }
    return secure->device != NULL && secure->session != NULL;
}

static void file_hold(struct columba_secure *secure)
{
    if (!secure->is_shared) {
        /* It is ours alone, so its transactions need not take and give back locks. */
        database_do_once(&secure->device->database, "PRAGMA locking_mode = EXCLUSIVE");
    }
    scrub_begin(&secure->scrub, secure->client, &secure->device->database);
    standing_begin(secure);
}

static void work_end(struct columba_secure *secure)
{
    standing_end(secure);
    scrub_end(&secure->scrub);
    questions_clear(secure);
    alarm_clear(&secure->publishing);
    columba_future_destroy(secure->sweeping);
    transfers_end(secure);
    while (!list_is_empty(&secure->jobs)) {
        struct job *job = container_of(secure->jobs.next, struct job, link);
        if (job->future != NULL) {
            job->future->left = NULL;
            future_refuse(job->future, ERR_CANCELLED, "the device was closed");
        }
        job_free(job);
    }
}

static void secure_release(struct held_file *held)
{
    struct columba_secure *secure = container_of(held, struct columba_secure, held);
    session_restart(secure->session);
    work_end(secure);
    device_release(secure->device);
    secure->asking = NULL;
    secure->sweeping = NULL;
    secure->sweep_due_ms = 0;
    secure->has_read = false;
    secure->has_given = false;
    secure->has_tried_to_publish = false;
    secure->is_published = false;
}

static bool secure_bind(struct held_file *held, struct slice cluster,
                        struct columba_error_info *out_error)
{
    const struct columba_secure *secure = container_of(held, struct columba_secure, held);
    return database_bind_now(&secure->device->database, cluster, out_error);
}

static bool secure_take(struct held_file *held, struct columba_error_info *out_error)
{
    struct columba_secure *secure = container_of(held, struct columba_secure, held);
    if (!file_open(secure->device, NULL, out_error)) {
        device_release(secure->device);
        return false;
    }
    session_restart(secure->session); /* it must be newer than the other process's */
    file_hold(secure);
    secure_publish(secure);
    return true;
}

static const char *secret_refusal(const struct columba_secure_new *open)
{
    if (open->flags > COLUMBA_SECURE_PLAIN_FILE) {
        return "flags has a bit that this version of the library does not know";
    }
    const bool is_decided = open->store_key != NULL || open->passphrase != NULL || open->flags != 0;
    return !is_decided && database_file_is_new(open->path) ? FILE_SECRET_MISSING_TEXT : NULL;
}

static struct columba_secure *secure_open(struct columba_client *client,
                                          const struct columba_secure_new *given, bool is_shared,
                                          struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct columba_secure_new open;
    const char *refusal = library_refusal(client);
    refusal = refusal != NULL ? refusal : arguments_take(given, &open, sizeof(open));
    if (refusal == NULL && (open.path == NULL || open.path[0] == '\0')) {
        refusal = "a device needs a path, a user and a name";
    }
    refusal = refusal != NULL ? refusal : secret_refusal(&open);
    if (refusal != NULL) {
        error_fill(error, ERR_INVALID, "%s", refusal);
        return NULL;
    }
    if (held_files_are_released(client)) {
        error_fill(error, ERR_IN_USE, RELEASED_TEXT);
        return NULL;
    }
    open.device = device_name_of(client, open.device);
    if (!login_check_owner(client->login, open.user, open.device, error)) {
        return NULL;
    }
    struct columba_secure *secure = calloc(1, sizeof(*secure));
    if (secure == NULL) {
        error_fill(error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    secure->client = client;
    list_init(&secure->jobs);
    questions_init(secure);
    list_init(&secure->transfers);
    alarm_init(&secure->publishing, publish);
    if (!device_begin(secure, &open, error)) {
        device_close(secure->device);
        columba_session_destroy(secure->session);
        free(secure);
        return NULL;
    }
    secure->is_shared = is_shared;
    file_hold(secure);
    device_speak_as(secure->device, client->identity);
    secure->device->allows_moderation = open.allows_moderation;
    secure->opener.admits = standing_admits;
    secure->opener.open = page_open;
    secure->opener.taken = page_taken;
    secure->opener.closed = page_confirmed;
    session_open_by(secure->session, &secure->opener);
    secure->guard.user = secure->device->user;
    secure->guard.members_max = GROUP_DEVICES_MAX;
    secure->guard.encrypts = guard_encrypts;
    secure->guard.clear = guard_clear;
    secure_offer_titles(secure);
    client->dependents++;
    login_set_owner(client->login, open.user, secure->device->name, LOGIN_KEY_FILE,
                    mls_identity_seed(secure->device->identity));
    secure->held =
        (struct held_file){.release = secure_release, .take = secure_take, .bind = secure_bind};
    list_append(&client->held_files, &secure->held.link);
    list_init(&secure->guard.link);
    list_append(&client->guards, &secure->guard.link);
    secure_publish(secure);
    error_fill(error, COLUMBA_OK, "%s", "");
    return secure;
}

struct columba_secure *columba_secure_open(struct columba_client *client,
                                           const struct columba_secure_new *given,
                                           struct columba_error_info *out_error)
{
    return secure_open(client, given, false, out_error);
}

struct columba_secure *secure_open_shared(struct columba_client *client,
                                          const struct columba_secure_new *given,
                                          struct columba_error_info *out_error)
{
    return secure_open(client, given, true, out_error);
}

void columba_secure_close(struct columba_secure *secure)
{
    if (secure == NULL) {
        return;
    }
    if (secure->dependents > 0) {
        secure->dependents--;
        return;
    }
    struct columba_client *client = secure->client;
    list_remove(&secure->guard.link);
    columba_session_destroy(secure->session);
    if (!secure->held.is_released) {
        work_end(secure);
    }
    list_remove(&secure->held.link);
    device_close(secure->device);
    free(secure);
    library_release(client);
}

/* ---- calls ---- */

/* NULL: the future is refused, or there is none. */
static struct job *call_job(struct columba_secure *secure, struct columba_future *future,
                            task_step step, const char *by, const char *conversation)
{
    struct slice name;
    if (by != NULL && strcmp(by, secure->device->user) != 0) {
        future_refuse(future, ERR_INVALID, "the device is %s's, not %s's", secure->device->user,
                      by);
        return NULL;
    }
    if (!call_name(future, "conversation", conversation, &name)) {
        return NULL;
    }
    struct job *job = job_new(secure, step, job_done);
    if (job != NULL) {
        job->task.conversation = job_copy(job, name);
        job->task.conversation_id = id_of_name(ID_CONVERSATION, name);
    }
    if (job == NULL || job->task.conversation == NULL) {
        job_refuse(job, future);
        return NULL;
    }
    return job;
}

/* What is sealed says the time of its first id. */
static bool content_time(struct columba_future *future, struct job *job,
                         const struct columba_id *id)
{
    struct id timed = id_in(id);
    struct slice content;
    return send_time(future, &timed, job->task.body, &content) &&
           (job->task.body = slice_of(job_copy(job, content), content.size)).data != NULL;
}

static void text_timed(struct columba_future *future)
{
    struct job *job = future->state;
    struct task *task = &job->task;
    bool is_message = task->begin == message_send && task->kind == TEXT_MESSAGE;
    bool has_time = task->begin == message_send && task->kind != TEXT_REACTION;
    struct columba_id *id = is_message ? &task->message : &task->change;
    if (columba_id_is_zero(id)) {
        struct id sender = id_of_name(ID_USER, slice_of_text(job->secure->device->user));
        const struct id reply_to = is_message ? content_parent(task->body) : (struct id){{0}};
        struct id made = is_message ? client_message_id_in(future->client->core, &sender,
                                                           &task->conversation_id, &reply_to)
                                    : client_message_id(future->client->core, &sender);
        *id = id_out(&made);
    }
    if (!task->is_queued) {
        future->message = *id;
    }
    if (!has_time || task->is_queued || content_time(future, job, id)) {
        job_begin(job);
    } else if (!future->is_done) {
        future_refuse(future, ERR_NO_MEMORY, "%s",
                      error_text(ERR_NO_MEMORY)); /* and the job goes */
    }
}

/* `id`: of the message, or of its change; NULL: one is made. */
static void text_begin(struct columba_secure *secure, struct columba_future *future,
                       const struct task *task, const struct columba_id *id, const char *from,
                       const char *conversation)
{
    struct content content;
    if (task->kind != TEXT_REACTION && content_decode(task->body, &content) == COLUMBA_OK &&
        content.type == CONTENT_TYPE_SYSTEM) {
        future_refuse(future, ERR_NOT_ALLOWED, "%s", CONTENT_SYSTEM_REFUSAL);
        return;
    }
    struct job *job = call_job(secure, future, task->begin, from, conversation);
    if (job == NULL) {
        return;
    }
    struct columba_id made = id != NULL ? *id : (struct columba_id){{0}};
    bool is_message = task->begin == message_send && task->kind == TEXT_MESSAGE;
    job->task.kind = task->kind;
    job->task.move_after_ms = task->move_after_ms;
    job->task.is_queued = task->is_queued;
    job->task.keeps = task->keeps;
    job->task.message = is_message ? made : task->message;
    job->task.change = made;
    job->task.body = slice_of(job_copy(job, task->body), task->body.size);
    if (job->task.body.data == NULL) {
        job_refuse(job, future);
        return;
    }
    job_wait(future, job);
    call_when_timed(future, text_timed);
}

struct columba_future *secure_send_content(struct columba_secure *secure, const char *conversation,
                                           const struct id *message, struct slice content,
                                           uint32_t move_after_ms)
{
    struct columba_future *future = call_begin(secure->client, NULL, call_done_plain);
    if (call_is_begun(future)) {
        const struct task text = {.begin = message_send,
                                  .kind = TEXT_MESSAGE,
                                  .body = content,
                                  .move_after_ms = move_after_ms,
                                  .is_queued = true};
        const struct columba_id id = id_out(message);
        future->message = (struct columba_id){{0}}; /* until job_move has a new id for it */
        text_begin(secure, future, &text, &id, NULL, conversation);
    }
    return call_end(future);
}

/* A content in the future's memory. False: it is refused. */
static bool text_make(const struct columba_secure *secure, struct columba_future *future,
                      const struct call_content *given, struct slice *out_content)
{
    struct call_content content = *given;
    if (content.body_bytes > COLUMBA_SECURE_BODY_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "the text has %zu bytes, and the limit is %d",
                      content.body_bytes, COLUMBA_SECURE_BODY_MAX_BYTES);
        return false;
    }
    if (content.created_at_ms != 0) {
        future_refuse(future, ERR_INVALID, "an encrypted message takes its time from its id");
        return false;
    }
    content.from = secure->device->user;
    content.is_plain = true;
    return call_content_encode(future, &content, out_content);
}

struct columba_future *columba_secure_send(struct columba_secure *secure,
                                           const struct columba_message_send *given,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_message_send send;
    struct task text = {.begin = message_send, .kind = TEXT_MESSAGE};
    if (!call_is_begun(future) || !call_arguments(future, given, &send, sizeof(send))) {
        return call_end(future);
    }
    if (send.to_user != NULL) {
        future_refuse(future, ERR_INVALID, "an encrypted message needs a conversation (to)");
        return call_end(future);
    }
    const struct call_content content = {.body = send.body,
                                         .body_bytes = send.body_bytes,
                                         .media_url = send.media_url,
                                         .created_at_ms = send.created_at_ms,
                                         .envelope = send.envelope,
                                         .type = send.type,
                                         .use = SEAL_USE_BODY};
    if (text_make(secure, future, &content, &text.body)) {
        text.move_after_ms = send_move_after_ms_of(&send);
        text_begin(secure, future, &text, send.message, send.from, send.to);
    }
    return call_end(future);
}

struct columba_future *columba_secure_edit(struct columba_secure *secure,
                                           const struct columba_message_edit *edit,
                                           const struct columba_call *call)
{
    return secure_edit(secure, edit, 0, call);
}

struct columba_future *secure_edit(struct columba_secure *secure,
                                   const struct columba_message_edit *given, uint64_t mark,
                                   const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_message_edit edit;
    if (!call_is_begun(future) || !call_arguments(future, given, &edit, sizeof(edit))) {
        return call_end(future);
    }
    struct task text = {.begin = message_send, .kind = TEXT_EDIT, .message = edit.message};
    text.keeps.medium = edit.media_url == NULL;
    text.keeps.type = edit.type == 0 && (text.keeps.medium || edit.media_url[0] != '\0');
    text.keeps.mentions = edit.envelope == NULL;
    const struct call_content content = {.body = edit.body,
                                         .body_bytes = edit.body_bytes,
                                         .media_url = edit.media_url,
                                         .created_at_ms = edit.edited_at_ms,
                                         .epoch = mark,
                                         .envelope = edit.envelope,
                                         .type = edit.type,
                                         .use = SEAL_USE_EDIT};
    if (text_make(secure, future, &content, &text.body)) {
        text_begin(secure, future, &text, edit.change, edit.from, edit.conversation);
    }
    return call_end(future);
}

struct columba_future *columba_secure_react(struct columba_secure *secure,
                                            const struct columba_message_react *given,
                                            const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_message_react react;
    if (!call_is_begun(future) || !call_arguments(future, given, &react, sizeof(react))) {
        return call_end(future);
    }
    const struct task text = {.begin = message_send,
                              .kind = TEXT_REACTION,
                              .message = react.message,
                              .body = slice_of_text(react.reaction != NULL ? react.reaction : "")};
    if (text.body.size > COLUMBA_REACTION_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "the reaction has %zu bytes, and the limit is %d",
                      text.body.size, COLUMBA_REACTION_MAX_BYTES);
    } else {
        text_begin(secure, future, &text, react.change, react.from, react.conversation);
    }
    return call_end(future);
}

struct columba_future *columba_secure_delete(struct columba_secure *secure,
                                             const struct columba_message_delete *given,
                                             const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_message_delete own;
    if (call_is_begun(future) && call_arguments(future, given, &own, sizeof(own))) {
        const struct task task = {.begin = own.only_for_me ? message_hide : message_delete,
                                  .message = own.message};
        text_begin(secure, future, &task, own.change, own.from, own.conversation);
    }
    return call_end(future);
}

struct columba_future *columba_secure_clear(struct columba_secure *secure, const char *conversation,
                                            const struct columba_id *up_to,
                                            const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    if (call_is_begun(future) && (up_to == NULL || columba_id_is_zero(up_to))) {
        future_refuse(future, ERR_INVALID, "give the id of the newest message to clear");
    } else if (call_is_begun(future)) {
        const struct task task = {.begin = chat_clear, .message = *up_to};
        text_begin(secure, future, &task, NULL, NULL, conversation);
    }
    return call_end(future);
}

static void clearing_checked(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    if (job->future != NULL && task->is_proven) {
        job->future->message = task->message;
    }
    job_end(job, error);
}

struct columba_future *secure_clearing_check(struct columba_secure *secure,
                                             const char *conversation, const struct id *up_to)
{
    struct columba_future *future = call_begin_own(secure->client, NULL);
    struct job *job =
        call_is_begun(future) ? call_job(secure, future, clearing_read, NULL, conversation) : NULL;
    if (job != NULL) {
        job->task.message = id_out(up_to);
        job->task.done = clearing_checked;
        job_wait(future, job);
        job_begin(job);
    }
    return call_end(future);
}

/* For a task of the store's that knows its conversation by id. */
static struct columba_future *task_call(struct columba_secure *secure, const struct task *task)
{
    struct columba_future *future = call_begin_own(secure->client, NULL);
    if (call_is_begun(future)) {
        struct job *job = job_new(secure, task->begin, task->done);
        if (job == NULL) {
            job_refuse(job, future);
        } else {
            job->task.conversation_id = task->conversation_id;
            job->task.message = task->message;
            job->task.is_probe = task->is_probe;
            job_wait(future, job);
            job_begin(job);
        }
    }
    return call_end(future);
}

struct columba_future *secure_hiding_check(struct columba_secure *secure,
                                           const struct id *conversation, const struct id *message)
{
    return task_call(secure, &(struct task){.begin = hiding_read,
                                            .done = clearing_checked,
                                            .conversation_id = *conversation,
                                            .message = id_out(message),
                                            .is_probe = true});
}

static struct columba_future *members_call(struct columba_secure *secure, task_step step,
                                           const struct columba_members_change *given,
                                           const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct columba_members_change change;
    const struct message_member *members;
    if (!call_is_begun(future) || !call_arguments(future, given, &change, sizeof(change)) ||
        !call_members(future, change.members, change.member_count, &members)) {
        return call_end(future);
    }
    if (change.member_count == 0) {
        future_refuse(future, ERR_INVALID, "no members were given");
        return call_end(future);
    }
    struct job *job = call_job(secure, future, step, change.by, change.conversation);
    const char **names =
        job == NULL ? NULL
                    : arena_allocate_array(&job->arena, change.member_count, sizeof(names[0]));
    for (size_t i = 0; names != NULL && i < change.member_count; i++) {
        names[i] = job_copy(job, slice_of_text(change.members[i]));
        names = names[i] == NULL ? NULL : names;
    }
    if (job != NULL && names == NULL) {
        job_refuse(job, future);
    } else if (job != NULL) {
        job->task.members = names;
        job->task.member_count = change.member_count;
        job->task.role = change.role;
        struct text_policy *policy = secure->guard.policy;
        const struct id id = id_of_name(ID_CONVERSATION, slice_of_text(change.conversation));
        job->task.needs_no_group =
            policy != NULL && policy->demands(policy, &id) == ENCRYPTION_PLAIN;
        job_wait(future, job);
        job_begin(job);
    }
    return call_end(future);
}

struct columba_future *columba_secure_add(struct columba_secure *secure,
                                          const struct columba_members_change *change,
                                          const struct columba_call *call)
{
    return members_call(secure, members_add, change, call);
}

struct columba_future *columba_secure_remove(struct columba_secure *secure,
                                             const struct columba_members_change *change,
                                             const struct columba_call *call)
{
    return members_call(secure, members_remove, change, call);
}

struct columba_future *columba_secure_ban(struct columba_secure *secure,
                                          const struct columba_members_change *change,
                                          const struct columba_call *call)
{
    return members_call(secure, members_ban, change, call);
}

/* False: no memory, and the future has failed. */
static bool waiting_copy(struct columba_future *future, const struct names *waiting)
{
    const char **names = call_allocate(future, waiting->count + 1, sizeof(names[0]));
    for (size_t i = 0; names != NULL && i < waiting->count; i++) {
        names[i] = call_copy(future, slice_of_text(waiting->names[i]));
        names = names[i] == NULL ? NULL : names;
    }
    future->result.group.waiting = names;
    future->result.group.waiting_count = waiting->count;
    return names != NULL;
}

static void group_told(struct task *task, const struct columba_error_info *error)
{
    struct job *job = container_of(task, struct job, task);
    struct columba_future *future = job->future;
    const struct device *device = job->secure->device;
    if (future != NULL && error->code == COLUMBA_ERROR_OK) {
        char *digits = call_allocate(future, ROSTER_DIGITS_BYTES, 1);
        if (digits == NULL) {
            job_free(job);
            return;
        }
        group_digits(device, digits);
        future->result_kind = RESULT_GROUP;
        future->result.group = (struct columba_secure_group){
            .epoch = mls_group_epoch(device->group->mls),
            .device_count = mls_group_member_count(device->group->mls),
            .digits = digits};
        if (!waiting_copy(future, &device->members)) {
            job_free(job);
            return;
        }
    }
    job_end(job, error);
}

static void users_list(struct device *device)
{
    if (!file_group(device)) {
        return;
    }
    if (!group_is_ours(device)) {
        task_fail(device, ERR_NOT_ALLOWED, NOT_IN_TEXT);
    } else if (group_users(device, &device->members)) {
        task_finish(device);
    }
}

struct columba_future *secure_group_users(struct columba_secure *secure,
                                          const struct id *conversation)
{
    return task_call(
        secure,
        &(struct task){.begin = users_list, .done = group_told, .conversation_id = *conversation});
}

static void group_found(struct task *task, const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_OK) {
        task->begin = members_waiting;
        task->done = group_told;
        device_do(container_of(task, struct job, task)->secure->device, task);
    } else {
        job_done(task, error);
    }
}

struct columba_future *columba_secure_compare(struct columba_secure *secure,
                                              const char *conversation,
                                              const struct columba_call *call)
{
    struct columba_future *future = call_begin_own(secure == NULL ? NULL : secure->client, call);
    struct job *job =
        call_is_begun(future) ? call_job(secure, future, group_look, NULL, conversation) : NULL;
    if (job != NULL) {
        job->task.done = group_found;
        job_wait(future, job);
        job_begin(job);
    }
    return call_end(future);
}
