/*
 * Devices with encrypted conversations, and nodes that do what each question asks, at once: rows,
 * registers, members and messages in memory. A test can look at all that the nodes have, change it,
 * and let devices go on one question at a time.
 */
#ifndef COLUMBA_TESTS_SECURE_WORLD_H
#define COLUMBA_TESTS_SECURE_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>

#include "tests/unit/support/directory.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/file.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/refusal.h"
#include "client/secure/groups/trail.h"
#include "client/secure/messages/withheld.h"
#include "proto/content.h"
#include "tests/unit/client/secure/secure_asks.h"
#include "tests/unit/client/secure/secure_nodes.h"

static const char *world_conversation; /* of the tasks that begin now */
static char folder[64];
static uint64_t ids;

static inline void world_begin(void)
{
    assert_true(sodium_init() >= 0);
    snprintf(folder, sizeof(folder), "%s/columba-secure-XXXXXX", directory_temporary_short());
    assert_non_null(mkdtemp(folder));
    world_conversation = "garden";
    member_count = 0;
    memset(members_joined_ms, 0, sizeof(members_joined_ms));
    members_version = UINT64_C(1) << 40;
    has_more_members = false;
    clock_looks = 0;
    retention_s = 0;
    entry_count = 0;
    sent_count = 0;
}

static inline void world_end(void)
{
    char command[128];
    snprintf(command, sizeof(command), "rm -r %s", folder);
    assert_int_equal(system(command), 0);
    for (size_t i = 0; i < entry_count; i++) {
        free(entries[i].key);
        free(entries[i].value);
        for (size_t j = 0; j < entries[i].column_count; j++) {
            free(entries[i].columns[j].value);
        }
    }
    memset(entries, 0, entry_count * sizeof(entries[0]));
    for (size_t i = 0; i < sent_count; i++) {
        free(sents[i].body);
    }
}

static inline void readers_note(const struct device *device, struct sent *sent)
{
    struct mls_credential_view member;
    sent->reader_count = 0;
    for (uint32_t leaf = 0; mls_group_next_member(device->group->mls, &leaf, &member); leaf++) {
        struct slice user = credential_user(member.identity);
        snprintf(sent->readers[sent->reader_count++], sizeof(sent->readers[0]), "%.*s/%.*s",
                 (int)user.size, (const char *)user.data,
                 (int)(member.identity.size - user.size - 1),
                 (const char *)user.data + user.size + 1);
    }
}

/* Carries out the device's question, which is not told what came of it. */
static inline struct told world_do(const struct device *device)
{
    size_t before = sent_count;
    ask_check(device, &device->ask);
    struct told told = world_carry_out(&device->ask);
    if (sent_count > before && mls_group_member_count(device->group->mls) <= 16) {
        readers_note(device, &sents[before]);
    }
    return told;
}

/* Between two steps the file is free, and nothing is left over for the next call of MLS. */
static inline void assert_is_at_rest(const struct device *device)
{
    assert_true(sqlite3_get_autocommit(device->database.handle));
    for (unsigned i = 0; i < device->database.statement_count; i++) {
        assert_false(sqlite3_stmt_busy(device->database.statements[i].prepared));
    }
    assert_true(!device->can_wait && device->storing == NULL && device->joined_by.size == 0);
    assert_int_equal(device->ask.type == ASK_NOTHING, list_is_empty(&device->tasks));
    if (device->ask.type == ASK_NOTHING) {
        assert_true(device->draft == NULL && device->gathered == NULL);
        assert_true(device->bundle.commit.data == NULL && device->step.commit.size == 0);
        assert_true(device->series.count == 0 && device->arena.used_bytes == 0);
    }
}

/* A step that neither asks nor ends would have its task begin anew, and take up its conversation.
 */
static inline void world_answer(struct device *device, const struct answer *answer)
{
    struct task *task = device_task(device);
    task->conversation_id.bytes[0] ^= 0x80;
    device_answer(device, answer);
    assert_false(id_equal(&device->conversation, &task->conversation_id));
    task->conversation_id.bytes[0] ^= 0x80;
    assert_is_at_rest(device);
}

/* An answer lives no longer than the call that brings it. */
static inline void answer_lend(struct device *device, struct answer answer)
{
    struct columba_cas_value value = *answer.value;
    struct columba_row_column *columns = answer_columns[0];
    const size_t count = answer_page.row_count == 1 ? answer_rows[0].column_count : 0;
    value.value = value.value == NULL ? NULL : copy_of(value.value, value.value_bytes);
    for (size_t i = 0; i < count; i++) {
        columns[i].value = copy_of(columns[i].value, columns[i].value_bytes);
    }
    answer.value = &value;
    world_answer(device, &answer);
    for (size_t i = 0; i < count; i++) {
        sodium_memzero((void *)columns[i].value, columns[i].value_bytes);
        free((void *)columns[i].value);
    }
    if (value.value != NULL) {
        sodium_memzero((void *)value.value, value.value_bytes);
        free((void *)value.value);
    }
}

/* Nothing is carried out, and the device is told this. */
static inline void world_pretend(struct device *device, struct answer answer)
{
    static const struct columba_error_info fine = {.code = COLUMBA_ERROR_OK};
    answer.error = &fine;
    world_answer(device, &answer);
}

static inline void world_refuse(struct device *device, enum columba_error code)
{
    struct columba_error_info error;
    error_fill(&error, code, "%s", error_text(code));
    world_answer(device, &(struct answer){.error = &error});
}

/* Carries out the device's question, and tells it what came of it, or that nobody knows (if
 * `failure` is not OK). False: it has none. */
static inline bool world_step_but(struct device *device, enum columba_error failure)
{
    struct columba_error_info error;
    if (device->ask.type == ASK_NOTHING) {
        return false;
    }
    struct told told = world_do(device);
    enum columba_error code = failure != COLUMBA_OK ? failure : told.error;
    error_fill(&error, code, "%s", code == COLUMBA_OK ? "" : error_text(code));
    told.page.members = told.members;
    const struct id id = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct columba_inbox_entry garden = {.conversation = id_out(&id)};
    const struct columba_inbox_page inbox = {.entries = &garden, .count = 1};
    answer_lend(device, (struct answer){.error = &error,
                                        .value = &told.value,
                                        .rows = &answer_page,
                                        .members = &told.page,
                                        .conversation = &told.conversation,
                                        .inbox = &inbox});
    return true;
}

static inline bool world_step(struct device *device)
{
    return world_step_but(device, COLUMBA_OK);
}

/* ---- devices ---- */

/* Each look at the clock is a second later. */
static inline uint64_t world_now_s(void *context)
{
    (void)context;
    return (uint64_t)time(NULL) + ++clock_looks;
}

static uint64_t still_s;

static inline uint64_t still_now_s(void *context)
{
    (void)context;
    return still_s;
}

static inline void clock_stops(struct device *device)
{
    still_s = (uint64_t)time(NULL);
    device->environment.now_s = still_now_s;
}

static inline struct device *device_of(const char *user, const char *name)
{
    char path[160];
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    snprintf(path, sizeof(path), "%s/%s-%s", folder, user, name);
    struct device *device = device_open(path, user, name, NULL, &error);
    assert_string_equal(error.text, "");
    assert_non_null(device);
    device->environment.now_s = world_now_s;
    /* No number of a group is an epoch by chance, or fits into less than it has. */
    database_begin(&device->database, DATABASE_WRITE);
    database_do_once(&device->database, "INSERT INTO sqlite_sequence SELECT 'groups', 1 << 36 "
                                        "WHERE 'groups' NOT IN (SELECT name FROM sqlite_sequence)");
    assert_int_equal(database_end(&device->database), COLUMBA_OK);
    return device;
}

/* A task and what came of it. */
struct doing {
    struct task task;
    const char *names[8];
    bool is_done;
    enum columba_error_code code;
    char said[COLUMBA_ERROR_TEXT_BYTES];
    char text[256];
};

static inline void doing_done(struct task *task, const struct columba_error_info *error)
{
    struct doing *doing = container_of(task, struct doing, task);
    doing->is_done = true;
    doing->code = error->code;
    snprintf(doing->said, sizeof(doing->said), "%s", error->text);
    if (strcmp(error->text, NOT_IN_TEXT) == 0 || strcmp(error->text, NOT_LISTED_TEXT) == 0) {
        assert_int_equal(error->code, COLUMBA_ERROR_NOT_ALLOWED);
    }
    assert_true(strcmp(error->text, READ_FIRST_TEXT) != 0 ||
                error->code == COLUMBA_ERROR_STALE_MEMBERS);
    assert_true(task->problem == COLUMBA_OK || task->problem == ERR_WRONG_KEY);
    assert_int_equal(task->problem == COLUMBA_OK, task->problem_text[0] == '\0');
    assert_int_equal(error->code == COLUMBA_ERROR_OK, error->text[0] == '\0');
    if (strstr(error->text, "an encrypted conversation has") != NULL) {
        assert_true(error->code == COLUMBA_ERROR_TOO_LARGE &&
                    strstr(error->text, " 4096 ") != NULL);
    }
    struct content content = {.body = task->body};
    if (task->begin == message_read && task->problem == COLUMBA_OK &&
        error->code == COLUMBA_ERROR_OK) {
        assert_true(task->kind == TEXT_REACTION ||
                    content_decode(task->body, &content) == COLUMBA_OK);
        snprintf(doing->text, sizeof(doing->text), "%.*s", (int)content.body.size,
                 (const char *)content.body.data);
    } else if (task->begin == message_read) {
        assert_true(error->code != COLUMBA_ERROR_OK || task->body.size == 0);
        snprintf(doing->text, sizeof(doing->text), "[%s]", task->problem_text);
    }
}

/* The worst that the task before may have left, wherever it was broken off. */
static inline void leftovers_spoil(struct device *device)
{
    void *const gone = (void *)(uintptr_t)8;
    device->races = device->waits = device->claim_rounds = device->quiet_looks = 1000;
    device->member_pages = 31;
    device->newcomer_count = device->unclaimed_count = device->owner_count = device->place =
        device->place_count = 1000;
    device->revision = device->ending = device->claim = device->members_version =
        device->read_epoch = 1000;
    device->doubted = device->retention_s = 1;
    device->until = device->members_left = 0;
    device->is_lost = device->is_announced = device->is_offered = device->is_alerted = true;
    device->has_news = device->has_bad_packages = device->has_barred = device->has_turn = true;
    device->has_too_many = device->may_be_invited = device->is_for_reading = device->is_refresh =
        true;
    device->setback = (struct setback){.is_marked = true, .was_seen = true, .is_astray = true};
    device->cursor = device->sender = device->shown = device->sealed = slice_of(gone, 1);
    device->change = device->commit = device->welcome = device->info = slice_of(gone, 38);
    device->leavers = device->doubtful = device->members = (struct names){gone, 1};
    device->absent = device->problem = gone;
    device->alert.pages = gone;
    device->widen = task_finish;
    device->found = device->followed = device->own_looked = device->own_offered = device->admitted =
        NULL;
    device->claimed = device->committed = device->settled = device->listed = device->entered = NULL;
    device->returned = device->rollback.next = NULL;
}

static inline void doing_begin(struct device *device, struct doing *doing, task_step step)
{
    if (list_is_empty(&device->tasks)) {
        leftovers_spoil(device);
    }
    doing->task.begin = step;
    doing->task.conversation = world_conversation;
    doing->task.conversation_id = id_of_name(ID_CONVERSATION, slice_of_text(world_conversation));
    doing->task.done = doing_done;
    device_do(device, &doing->task);
    assert_is_at_rest(device);
}

static inline void doing_end(struct device *device, const struct doing *doing)
{
    for (unsigned i = 0; i < 100000 && !doing->is_done; i++) {
        assert_true(world_step(device));
    }
    assert_true(doing->is_done);
}

static inline void change_begin(struct device *device, struct doing *doing, task_step step,
                                const char *name)
{
    *doing = (struct doing){.names = {name}, .task = {.members = doing->names, .member_count = 1}};
    doing_begin(device, doing, step);
}

/* Whether its question is to change a register whose name begins so. */
static inline bool changes(const struct device *device, const char *kind)
{
    return device->ask.type == ASK_REGISTER_CHANGE &&
           strncmp(device->ask.of.cas.name, kind, strlen(kind)) == 0;
}

static inline void go_to_the_register(struct device *device)
{
    while (!changes(device, "mls epoch")) {
        assert_true(world_step(device));
    }
}

/* The register of the commit that ends an epoch of the garden. */
static inline struct entry *epoch_register(uint64_t epoch)
{
    char name[100], id[ID_TEXT_BYTES];
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    id_to_text(&garden, id);
    snprintf(name, sizeof(name), "mls epoch %s %u", id, (unsigned)epoch);
    return register_of(name, true);
}

static inline void register_set(struct entry *entry, const void *value, size_t size)
{
    uint8_t *copy = copy_of(value, size);
    free(entry->value);
    entry->value = copy;
    entry->size = size;
    entry->revision++;
}

static inline void publish(struct device *device)
{
    struct doing doing = {.is_done = false};
    doing_begin(device, &doing, packages_publish);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
}

/* Devices have read all that came, but in tests that say otherwise. */
static bool is_backlog_kept;

static inline void all_read(struct device *device)
{
    if (!is_backlog_kept) {
        assert_int_equal(file_all_read(device), COLUMBA_OK);
    }
}

static inline struct device *published(const char *user, const char *name)
{
    struct device *device = device_of(user, name);
    publish(device);
    return device;
}

/* What the application does with a name, of a user or a device, and digits: NULL for none. */
static inline struct doing person_do(struct device *device, task_step step, const char *name,
                                     const char *digits)
{
    struct doing doing = {.names = {name}};
    doing.task.members = doing.names;
    doing.task.member_count = 1;
    doing.task.digits = digits;
    doing_begin(device, &doing, step);
    doing_end(device, &doing);
    return doing;
}

/* All groups of the device get its user's devices. */
static inline void update(struct device *device)
{
    struct doing doing;
    device->updated = 0;
    do {
        doing = person_do(device, members_update, "", NULL);
        assert_string_equal(doing.said, "");
    } while (doing.task.has_more);
}

static inline const char *digits_of(const struct device *device)
{
    static char digits[ROSTER_DIGITS_BYTES];
    roster_device_digits(slice_of_text(device->user), slice_of_text(device->name),
                         mls_identity_signature_key(device->identity), digits);
    return digits;
}

/* Another device of the same user, let in by this one. */
static inline struct device *linked(struct device *by, const char *name)
{
    struct device *device = published(by->user, name);
    struct doing doing = person_do(by, people_link, name, digits_of(device));
    assert_string_equal(doing.said, "");
    update(by);
    return device;
}

static inline struct columba_id next_id(const char *user)
{
    ids++;
    return columba_message_id_make((uint64_t)time(NULL) * 1000 + ids, ids, user);
}

/* What a message says; until the test ends. */
static inline struct slice content_of(const char *user, const char *text)
{
    static uint8_t contents[4096][512];
    static unsigned next;
    const struct content content = {
        .type = COLUMBA_TYPE_TEXT, .sender = slice_of_text(user), .body = slice_of_text(text)};
    uint8_t *bytes = contents[next++ % 4096];
    assert_true(content_size(&content) <= sizeof(contents[0]));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

static inline struct doing say_begin(const struct device *device, const char *text)
{
    return (struct doing){
        .task = {.message = next_id(device->user), .body = content_of(device->user, text)}};
}

/* Its place among what was sent. */
static inline size_t say(struct device *device, const char *text)
{
    struct doing doing = say_begin(device, text);
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return sent_count - 1;
}

/* An edit or a reaction of a message that was sent. */
static inline size_t amend(struct device *device, uint8_t kind, size_t number, const char *text)
{
    struct doing doing = {
        .task = {.kind = kind,
                 .message = sents[number].id,
                 .change = next_id(device->user),
                 .body = kind == TEXT_EDIT ? content_of(device->user, text) : slice_of_text(text)}};
    all_read(device);
    doing_begin(device, &doing, message_send);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    return sent_count - 1;
}

/* The counts in the order of enum refusal, a digit each: "01000000". */
static inline const char *refusals_of(struct device *device)
{
    static char digits[REFUSAL_KINDS + 1];
    struct refusals refusals;
    assert_int_equal(refusals_read(device, &refusals), COLUMBA_OK);
    for (unsigned kind = 0; kind < REFUSAL_KINDS; kind++) {
        assert_true(refusals.counts[kind] < 10);
        digits[kind] = (char)('0' + refusals.counts[kind]);
    }
    return digits;
}

/* What the device makes of a message; until the next call. */
static inline const char *hear_as(struct device *device, size_t number, const char *from)
{
    static struct doing doing;
    const struct sent *sent = &sents[number];
    doing = (struct doing){.task = {.message = sent->id,
                                    .kind = sent->kind,
                                    .from = from,
                                    .body = slice_of(sent->body, sent->size)}};
    doing_begin(device, &doing, message_read);
    doing_end(device, &doing);
    assert_string_equal(doing.said, "");
    if (sent->kind == TEXT_MESSAGE && doing.task.problem == COLUMBA_OK) { /* as its page would */
        const struct id message = id_in(&sent->id);
        assert_int_equal(withheld_settle(device, &doing.task.conversation_id, &message),
                         COLUMBA_OK);
    }
    return doing.text;
}

static inline const char *hear(struct device *device, size_t number)
{
    return hear_as(device, number, sents[number].from);
}

static inline const char *change(struct device *device, task_step step, const char *name)
{
    static struct doing doing;
    doing = (struct doing){.names = {name}};
    doing.task.members = doing.names;
    doing.task.member_count = 1;
    all_read(device);
    doing_begin(device, &doing, step);
    doing_end(device, &doing);
    return doing.said;
}

#endif
