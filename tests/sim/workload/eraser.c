#include "tests/sim/workload/eraser.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/core/machine/tasks.h"
#include "node/core/task/cleanup/erase.h"
#include "node/store/row/row.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"
#include "proto/sharing.h"
#include "proto/wide.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/faults/batch_eraser.h"

/* Part of every name and text that has to go. */
#define DOOMED "doomed"
#define KEPT "kept by the eraser"
#define PAUSE_MEAN_US 200000u
#define ERASE_PERMILLE 100u
#define REACT_PERMILLE 300u
#define KEPT_MAX 256u

struct eraser {
    struct world *world;
    struct caller caller;
    struct random random;
    struct batch_eraser *batches;
    struct erasure order;
    const char *users[2]; /* one of the first two names is erased */
    const char *rooms[2];
    unsigned rooms_created;
    unsigned uploads_stored; /* of the users in turn; none is ever sent */
    unsigned uploads_audited;
    uint64_t upload_stamp;
    struct id sending; /* zero: not a message that has to stay */
    struct id kept[KEPT_MAX];
    bool is_stored[KEPT_MAX];
    unsigned kept_count;
    bool is_finishing;
    bool is_idle; /* its last write has been answered */
    bool has_imported;
    uint16_t finishing_host;
    bool has_started; /* on that host */
};

static void step(void *context, uint64_t argument);

static void step_later(struct eraser *eraser)
{
    schedule_after(&eraser->world->schedule, 1 + random_exponential(&eraser->random, PAUSE_MEAN_US),
                   step, eraser, 0);
}

static void responded(void *context, const struct message *response)
{
    struct eraser *eraser = context;
    if (actor_outcome(response) == OUTCOME_DONE) {
        eraser->rooms_created += eraser->rooms_created < 2;
        if (!id_is_zero(&eraser->sending) && eraser->kept_count < KEPT_MAX) {
            eraser->kept[eraser->kept_count++] = eraser->sending;
        }
    }
    eraser->sending = (struct id){{0}};
    step_later(eraser);
}

static void room_create(struct eraser *eraser, uint16_t host)
{
    const struct message_member members[] = {{slice_of_text(eraser->users[0])},
                                             {slice_of_text(eraser->users[1])}};
    const struct message request = {
        .type = MESSAGE_CONVERSATION_CREATE,
        .conversation_create = {.name = slice_of_text(eraser->rooms[eraser->rooms_created]),
                                .members = members,
                                .member_count = 2,
                                .by = members[0].name,
                                .consistency = CONSISTENCY_QUORUM}};
    caller_call(&eraser->caller, host, &request, CALL_TIMEOUT_US, responded, eraser);
}

static void uploaded(void *context, const struct message *response)
{
    struct eraser *eraser = context;
    eraser->uploads_stored += actor_outcome(response) == OUTCOME_DONE;
    step_later(eraser);
}

static struct file_id upload_of(const char *user)
{
    return (struct file_id){.owner = id_of_name(ID_USER, slice_of_text(user))};
}

static void upload_store(struct eraser *eraser, uint16_t host)
{
    COLUMBA_ASSERT(eraser->uploads_stored < 2);
    if (eraser->upload_stamp == 0) {
        eraser->upload_stamp = hlc_of_unix_ms(caller_unix_ms(&eraser->caller));
    }
    uint8_t value[FILE_UPLOAD_OWNER_AT + 1] = {0};
    bytes_put_u32_be(value + FILE_UPLOAD_UNSENT_AT, FILE_UNSENT_UNSET_S);
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    struct writer columns = writer_of(bytes, sizeof(bytes));
    wide_column_write(&columns, &(struct wide_column){.kind = WIDE_LAST,
                                                      .name = slice_of_text(FILE_UPLOAD_COLUMN),
                                                      .value = slice_of(value, sizeof(value))});
    const struct file_id file = upload_of(eraser->users[eraser->uploads_stored]);
    const struct file_row entry = file_ledger_row(&file, true);
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct message request = {
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = sharing_id(ID_WIDE, file_partition_name(&entry, name)),
                       .key = slice_of(entry.key, entry.key_bytes),
                       .columns = writer_done(&columns),
                       .stamp = eraser->upload_stamp,
                       .consistency = CONSISTENCY_QUORUM}};
    caller_call(&eraser->caller, host, &request, CALL_TIMEOUT_US, uploaded, eraser);
}

static void user_write(struct eraser *eraser, uint16_t host)
{
    static const char reaction[] = "\0" DOOMED;
    const char *user = eraser->users[random_under(&eraser->random, 2)];
    const char *room = eraser->rooms[random_under(&eraser->random, 2)];
    const bool is_doomed = strstr(user, DOOMED) != NULL || strstr(room, DOOMED) != NULL;
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .sender = slice_of_text(user),
                                    .body = slice_of_text(is_doomed ? DOOMED : KEPT)};
    const struct id sender = id_of_name(ID_USER, content.sender);
    const struct id conversation = id_of_name(ID_CONVERSATION, slice_of_text(room));
    const struct id id =
        message_id_make(caller_unix_ms(&eraser->caller), random_next(&eraser->random), &sender);
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    content_encode(&content, bytes);
    struct message request = {.type = MESSAGE_SEND,
                              .send = {conversation, id, slice_of(bytes, content_size(&content)),
                                       .consistency = CONSISTENCY_QUORUM}};
    if (!is_doomed) {
        eraser->sending = id;
    } else if (eraser->kept_count > 0 && random_chance(&eraser->random, REACT_PERMILLE)) {
        request = (struct message){.type = MESSAGE_CHANGE,
                                   .change = {.conversation = conversation,
                                              .message = eraser->kept[eraser->kept_count - 1],
                                              .change = id,
                                              .kind = CHANGE_REACTION,
                                              .actor = content.sender,
                                              .content = slice_of(reaction, sizeof(reaction))}};
    }
    caller_call(&eraser->caller, host, &request, CALL_TIMEOUT_US, responded, eraser);
}

/* Ends a swept task, as the shell does after compacting. True: none is running. */
static bool host_is_idle(struct host *host)
{
    struct tasks *tasks = core_tasks(host->core);
    struct task *task = task_running(tasks, TASK_ERASE);
    if (task != NULL && erase_of(host->core)->state == ERASE_SWEPT) {
        task_end(tasks, task, host_unix_ms(host), COLUMBA_OK, NULL);
        return true;
    }
    return task == NULL;
}

static void step(void *context, uint64_t argument)
{
    (void)argument;
    struct eraser *eraser = context;
    struct world *world = eraser->world;
    struct host *host = world->hosts[random_under(&eraser->random, world->plan.node_count)];
    if (eraser->is_finishing) {
        eraser->is_idle = true;
        return;
    }
    if (world->is_calm || host->state != HOST_UP || world_is_lost(world, host->index)) {
        step_later(eraser);
    } else if (eraser->rooms_created < 2) {
        room_create(eraser, host->index);
    } else if (eraser->uploads_stored < 2) {
        upload_store(eraser, host->index);
    } else {
        if (world_now_us(world) > world->plan.faults_us / 2 &&
            random_chance(&eraser->random, ERASE_PERMILLE) && host_is_idle(host)) {
            (void)erase_start(host->core, &eraser->order);
        }
        user_write(eraser, host->index);
    }
}

static void imported(void *context, const struct message *response)
{
    struct eraser *eraser = context;
    eraser->has_imported = actor_outcome(response) == OUTCOME_DONE || eraser->rooms_created < 2;
    step_later(eraser);
}

static void doomed_import(struct eraser *eraser)
{
    struct world *world = eraser->world;
    const uint16_t host = (uint16_t)random_under(&eraser->random, world->plan.node_count);
    if (world->hosts[host]->state != HOST_UP || world_is_lost(world, host)) {
        return;
    }
    const struct slice name = slice_of_text(DOOMED);
    const struct content content = {.type = CONTENT_TYPE_TEXT, .sender = name, .body = name};
    const struct id user = id_of_name(ID_USER, name);
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    content_encode(&content, bytes);
    const struct message_history_row message = {
        .message = message_id_make(caller_unix_ms(&eraser->caller), 0, &user),
        .content = slice_of(bytes, content_size(&content))};
    const struct message_inbox_import_row entry = {
        .user = user, .conversation = id_of_name(ID_CONVERSATION, name), .last = message.message};
    struct message request = {.type = MESSAGE_INBOX_IMPORT,
                              .inbox_import = {.rows = &entry, .row_count = 1}};
    if (eraser->order.scope != ERASE_CONVERSATION) {
        request = (struct message){
            .type = MESSAGE_HISTORY_IMPORT,
            .history_import = {.conversation =
                                   id_of_name(ID_CONVERSATION, slice_of_text(eraser->rooms[1])),
                               .rows = &message,
                               .row_count = 1}};
    }
    eraser->is_idle = false;
    caller_call(&eraser->caller, host, &request, CALL_TIMEOUT_US, imported, eraser);
}

bool eraser_finish_batches(struct eraser *eraser)
{
    return eraser == NULL || batch_eraser_finish(eraser->batches);
}

bool eraser_finish(struct eraser *eraser)
{
    const bool are_batches_done = eraser_finish_batches(eraser);
    for (; eraser != NULL && eraser->finishing_host < (uint16_t)eraser->world->plan.node_count;
         eraser->finishing_host++) {
        struct host *host = eraser->world->hosts[eraser->finishing_host];
        eraser->is_finishing = true;
        if (world_is_lost(eraser->world, host->index)) {
            continue;
        }
        if (host->state != HOST_UP || !host_is_idle(host)) {
            return false;
        }
        if (!eraser->has_started) {
            eraser->has_started = erase_start(host->core, &eraser->order) != NULL;
            return false;
        }
        eraser->has_started = false;
    }
    if (eraser != NULL && eraser->is_idle && !eraser->has_imported) {
        doomed_import(eraser);
    }
    return eraser == NULL || (eraser->has_imported && are_batches_done);
}

static void audited(void *context, const struct message *response)
{
    struct eraser *eraser = context;
    eraser->uploads_audited += response != NULL && response->type == MESSAGE_WIDE_PAGE;
    eraser->is_idle = true;
}

bool eraser_audit(struct eraser *eraser)
{
    if (eraser == NULL || eraser->uploads_audited == 2) {
        return true;
    }
    COLUMBA_ASSERT(eraser->is_finishing);
    struct world *world = eraser->world;
    const uint16_t host = (uint16_t)random_under(&eraser->random, world->plan.node_count);
    if (!eraser->is_idle || world_is_lost(world, host)) {
        return false;
    }
    const struct file_id file = upload_of(eraser->users[eraser->uploads_audited]);
    const struct file_row entry = file_ledger_row(&file, true);
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct message request = {
        .type = MESSAGE_WIDE_READ,
        .wide_read = {.partition = sharing_id(ID_WIDE, file_partition_name(&entry, name)),
                      .consistency = CONSISTENCY_ALL}};
    eraser->is_idle = false;
    caller_call(&eraser->caller, host, &request, CALL_TIMEOUT_US, audited, eraser);
    return false;
}

static bool contains(struct slice bytes, const void *part, size_t size)
{
    return memmem(bytes.data, bytes.size, part, size) != NULL;
}

static void upload_inspect(struct eraser *eraser, struct slice key, struct slice row)
{
    uint8_t waits[4];
    bytes_put_u32_be(waits, FILE_UNSENT_UNSET_S);
    for (unsigned i = 0; i < eraser->uploads_stored; i++) {
        const struct file_id file = upload_of(eraser->users[i]);
        const bool is_doomed = strcmp(eraser->users[i], DOOMED) == 0;
        if (contains(key, &file, sizeof(file)) &&
            contains(row, waits, sizeof(waits)) == is_doomed) {
            findings_add(&eraser->world->findings, "an erasure %s the unsent upload of %s",
                         is_doomed ? "kept" : "released", eraser->users[i]);
        }
    }
}

static bool row_inspect(void *context, struct slice key, struct slice row)
{
    struct eraser *eraser = context;
    const uint8_t table = row_key_table(key);
    struct cell cell;
    const bool is_listed = table == TABLE_INBOX &&
                           contains(key, eraser->order.subject.bytes, ID_BYTES) &&
                           row_find(row, COLUMN_INBOX_LAST, &cell);
    if (is_listed || contains(row, DOOMED, strlen(DOOMED))) {
        findings_add(&eraser->world->findings, "a row of table %u has what was erased", table);
    }
    if (table == TABLE_WIDE) {
        upload_inspect(eraser, key, row);
    }
    if (table == TABLE_MESSAGE && contains(row, KEPT, strlen(KEPT))) {
        const struct id id = clustering_to_id(TABLE_MESSAGE, key.data + KEY_PREFIX_BYTES);
        for (unsigned i = 0; i < eraser->kept_count; i++) {
            eraser->is_stored[i] |= id_equal(&eraser->kept[i], &id);
        }
    }
    return true;
}

void eraser_check(struct eraser *eraser)
{
    if (eraser == NULL) {
        return;
    }
    batch_eraser_check(eraser->batches);
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_inspect,
                                     .context = eraser};
    for (uint16_t i = 0; i < (uint16_t)eraser->world->plan.node_count; i++) {
        struct engine *engine = eraser->world->hosts[i]->engine;
        if (!world_is_lost(eraser->world, i)) {
            const enum columba_error error = engine->table->scan(engine, &scan);
            COLUMBA_ASSERT(error == COLUMBA_OK);
        }
    }
    for (unsigned i = 0; i < eraser->kept_count; i++) {
        if (!eraser->is_stored[i]) {
            findings_add(&eraser->world->findings, "an erasure took another message with it");
        }
    }
}

struct eraser *eraser_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_ERASE)) {
        return NULL;
    }
    const bool is_user = world->options.seed / 2 % 2 == 0;
    const struct id subject =
        id_of_name(is_user ? ID_USER : ID_CONVERSATION, slice_of_text(DOOMED));
    struct eraser *eraser = malloc(sizeof(*eraser));
    COLUMBA_ASSERT(eraser != NULL);
    *eraser = (struct eraser){.world = world,
                              .order = {world_id(world, &subject),
                                        is_user ? ERASE_USER_AND_MESSAGES : ERASE_CONVERSATION},
                              .users = {is_user ? DOOMED : "founder", "bystander"},
                              .rooms = {is_user ? "attic" : DOOMED, "cellar"}};
    random_stream(&eraser->random, world->options.seed, STREAM_ERASER);
    caller_init(&eraser->caller, world, endpoint, 0);
    eraser->batches = batch_eraser_create(&eraser->caller, &eraser->random);
    step_later(eraser);
    return eraser;
}

void eraser_destroy(struct eraser *eraser)
{
    if (eraser != NULL) {
        caller_clear(&eraser->caller);
        free(eraser->batches);
        free(eraser);
    }
}
