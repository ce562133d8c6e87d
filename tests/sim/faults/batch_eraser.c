#include "tests/sim/faults/batch_eraser.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/tasks.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/cleanup/erase_request.h"
#include "node/store/row/row.h"
#include "proto/content.h"
#include "tests/sim/faults/rings.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"

#define SUBJECTS_MAX 100U
/* With two digits, a subject's name and the text of its messages. */
#define PREFIX "queued subject "
#define KEEPER "keeper"
#define ARCHIVE "archive"
#define STEP_US 200000U
#define DELAY_MS 2000U
#define SLOW_BYTES_PER_S (64U * KIB)
/* Low enough that many batches still end with a clean round. */
#define STRAY_PERMILLE 150U

enum script { MAKE_ARCHIVE, MAKE_ROOM, SEND, IMPORT, SUBMIT };

struct subject {
    char name[sizeof(PREFIX) + 2];
    char room[sizeof(PREFIX) + 2];
    const char *user;
    struct erasure order;
    uint32_t batch; /* once it is submitted: no earlier one completes it */
};

struct batch_eraser {
    struct world *world;
    struct caller *caller;
    struct random *random;
    struct subject subjects[SUBJECTS_MAX];
    unsigned submitted; /* the script is about the next one */
    unsigned complete;
    unsigned reread;
    enum script script;
    bool is_calling;
    bool is_finishing;
    bool is_over;
    uint16_t inspected_host;
};

static void responded(void *context, const struct message *response)
{
    struct batch_eraser *eraser = context;
    eraser->is_calling = false;
    if (actor_outcome(response) == OUTCOME_DONE) {
        eraser->script++;
    }
}

static void call(struct batch_eraser *eraser, uint16_t host, const struct message *request)
{
    eraser->is_calling = true;
    caller_call(eraser->caller, host, request, CALL_TIMEOUT_US, responded, eraser);
}

static void room_create(struct batch_eraser *eraser, uint16_t host, const char *room,
                        const char *owner)
{
    const struct message_member members[] = {{slice_of_text(owner)}, {slice_of_text("onlooker")}};
    call(eraser, host,
         &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                           .conversation_create = {.name = slice_of_text(room),
                                                   .members = members,
                                                   .member_count = 2,
                                                   .by = members[0].name,
                                                   .consistency = CONSISTENCY_QUORUM}});
}

static struct message_history_row message_make(struct batch_eraser *eraser,
                                               const struct subject *subject,
                                               uint8_t bytes[ACTOR_CONTENT_MAX_BYTES])
{
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .sender = slice_of_text(subject->user),
                                    .body = slice_of_text(subject->name)};
    const struct id sender = id_of_name(ID_USER, content.sender);
    content_encode(&content, bytes);
    return (struct message_history_row){
        .message =
            message_id_make(caller_unix_ms(eraser->caller), random_next(eraser->random), &sender),
        .content = slice_of(bytes, content_size(&content))};
}

static void message_write(struct batch_eraser *eraser, uint16_t host, const struct subject *subject)
{
    const struct id room = id_of_name(ID_CONVERSATION, slice_of_text(subject->room));
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
    const struct message_history_row row = message_make(eraser, subject, bytes);
    const struct message_inbox_import_row entry = {
        .user = id_of_name(ID_USER, slice_of_text("outsider")),
        .conversation = room,
        .last = row.message};
    struct message request = {
        .type = MESSAGE_SEND,
        .send = {room, row.message, row.content, .consistency = CONSISTENCY_QUORUM}};
    if (eraser->script == IMPORT && subject->order.scope == ERASE_CONVERSATION) {
        request = (struct message){.type = MESSAGE_INBOX_IMPORT,
                                   .inbox_import = {.rows = &entry, .row_count = 1}};
    } else if (eraser->script == IMPORT) {
        request =
            (struct message){.type = MESSAGE_HISTORY_IMPORT,
                             .history_import = {id_of_name(ID_CONVERSATION, slice_of_text(ARCHIVE)),
                                                &row, 1, CONSISTENCY_QUORUM}};
    }
    call(eraser, host, &request);
}

static void request_start(struct batch_eraser *eraser, struct host *host,
                          enum erase_request_kind kind, unsigned index)
{
    if (erase_of(host->core)->request_count >= 2) {
        return;
    }
    struct erase_request *request =
        erase_request_start(host->core, kind, &eraser->subjects[index].order);
    if (request != NULL) {
        request->asker = index;
    }
}

static void script_step(struct batch_eraser *eraser, struct host *host)
{
    const struct subject *subject = &eraser->subjects[eraser->submitted];
    if (eraser->script == MAKE_ARCHIVE) {
        room_create(eraser, host->index, ARCHIVE, KEEPER);
    } else if (eraser->script == MAKE_ROOM) {
        room_create(eraser, host->index, subject->room, subject->user);
    } else if (eraser->script == SUBMIT) {
        request_start(eraser, host, ERASE_SUBMIT, eraser->submitted);
    } else {
        message_write(eraser, host->index, subject);
    }
}

/* Subjects are submitted in turn, so one that is complete vouches for those before it. */
static void answer_take(struct batch_eraser *eraser, const struct erase_request *request)
{
    const struct erase_head *head = &request->head;
    const unsigned index = (unsigned)request->asker;
    if (request->kind == ERASE_SUBMIT) {
        if (index == eraser->submitted) {
            eraser->subjects[index].batch = request->queued_batch;
            eraser->submitted++;
            eraser->script = MAKE_ROOM;
        }
    } else if (!head->has_receipt) {
        findings_add(&eraser->world->findings, "submitted erasure %u is unknown", index);
    } else if (head->receipt_batch < head->stage.batch && index >= eraser->complete) {
        trace_note(&eraser->world->trace, "erasure %u is complete in batch %u", index,
                   head->receipt_batch);
        eraser->complete = index + 1;
        batch_eraser_check(eraser);
    }
}

/* Restores and ring changes follow a calm, and are to find some hosts in the middle of a pass. */
static bool is_held_back(const struct batch_eraser *eraser, const struct host *host,
                         const struct erase_batch *batch)
{
    const struct world *world = eraser->world;
    if (eraser->is_finishing || world->options.seed % 3 == 0) {
        return false;
    }
    if (!world->is_calm && rings_are_at_rest(world)) {
        return false;
    }
    const bool is_sweeping =
        batch->head.stage.phase == PHASE_SWEEP || batch->state == BATCH_SWEEPING;
    return host->index % 2 == 0 && is_sweeping;
}

/* Gives one replica a message of the subject, as a late repair would. */
static void stray_write(struct batch_eraser *eraser, struct host *host,
                        const struct subject *subject)
{
    const char *name = subject->order.scope == ERASE_CONVERSATION ? subject->room : ARCHIVE;
    const struct id room = id_of_name(ID_CONVERSATION, slice_of_text(name));
    struct row_key key = {.partition = world_id(eraser->world, &room),
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    if (!cluster_has_keyspace(&host->core->cluster, &key.partition)) {
        return;
    }
    const struct partition partition = partition_conversation(&host->core->cluster, &key.partition);
    if (!partition_is_here(&host->core->cluster, &partition)) {
        return;
    }
    uint8_t content[ACTOR_CONTENT_MAX_BYTES];
    const struct message_history_row message = message_make(eraser, subject, content);
    key.token = partition.token;
    clustering_of_id(TABLE_MESSAGE, &message.message, key.clustering);
    const struct key_bytes key_bytes = row_key_encode(&key);

    uint8_t bytes[2 * ACTOR_CONTENT_MAX_BYTES];
    struct row_writer row;
    row_writer_init(&row, bytes, sizeof(bytes));
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_MESSAGE_CONTENT, .value = message.content});
    trace_note(&eraser->world->trace, "host %u gets a stray row of %s", host->index, subject->name);
    (void)batch_merge(host->core, key_slice(&key_bytes), row_writer_done(&row), false);
    host_effects_drain(host);
    host_turn_soon(host);
}

/* A host that drains for a later round has yet to sweep in it, so the batch must erase the row. */
static void stray_play(struct batch_eraser *eraser, struct host *host)
{
    const struct erase_batch *batch = erase_of(host->core)->batch;
    if (batch->state != BATCH_DRAINING || batch->head.stage.round < 2) {
        return;
    }
    if (host->core->mode != NODE_SERVING || world_is_lost(eraser->world, host->index)) {
        return;
    }
    for (unsigned i = eraser->complete; i < eraser->submitted; i++) {
        if (eraser->subjects[i].batch == batch->head.stage.batch) {
            if (random_chance(eraser->random, STRAY_PERMILLE)) {
                stray_write(eraser, host, &eraser->subjects[i]);
            }
            return;
        }
    }
}

/* True: the host has nothing left to do. */
static bool shell_play(struct batch_eraser *eraser, struct host *host)
{
    struct erase *erase = erase_of(host->core);
    struct erase_batch *batch =
        erase_batch_configure(host->core, DELAY_MS, eraser->is_finishing ? 0 : SLOW_BYTES_PER_S);
    batch->paused_until_ms = is_held_back(eraser, host, batch) ? UINT64_MAX : 0;
    if (batch->state == BATCH_COMPACTION_DUE) {
        erase_batch_compacting(host->core);
        erase_batch_compacted(host->core, COLUMBA_OK);
    }
    for (uint32_t i = 0; i < erase->request_count; i++) {
        struct erase_request *request = erase->requests[i];
        if (request->step == ERASE_ANSWERED) {
            if (request->error == COLUMBA_OK) {
                answer_take(eraser, request);
            }
            erase_request_release(request);
        }
    }
    return erase->request_count == 0 && batch->state == BATCH_WAITING;
}

static bool host_takes_part(const struct host *host)
{
    return host->state == HOST_UP && host->core != NULL;
}

static void client_play(struct batch_eraser *eraser, struct host *host)
{
    const unsigned pending = eraser->submitted - eraser->complete;
    const bool is_resting = eraser->world->is_calm || eraser->is_finishing;
    if (is_resting && !eraser->is_finishing) {
        /* Before a lost host returns empty, everything is read at QUORUM, receipts too. */
        if (pending > 0 && eraser->world->lost_host != NODE_NONE) {
            eraser->reread++;
            request_start(eraser, host, ERASE_STATUS, eraser->complete + eraser->reread % pending);
        }
        return;
    }
    if (pending > 0) {
        request_start(eraser, host, ERASE_STATUS,
                      eraser->complete + (unsigned)random_under(eraser->random, pending));
    }
    if (eraser->is_calling || eraser->submitted == SUBJECTS_MAX) {
        return;
    }
    if (!is_resting || eraser->script == SUBMIT) {
        script_step(eraser, host);
    }
}

static void step(void *context, uint64_t argument)
{
    struct batch_eraser *eraser = context;
    struct world *world = eraser->world;
    struct host *chosen = world->hosts[random_under(eraser->random, world->plan.node_count)];
    bool is_idle = eraser->is_finishing;
    if (world->is_over) {
        return;
    }
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        if (host_takes_part(world->hosts[i])) {
            is_idle &= shell_play(eraser, world->hosts[i]) || world_is_lost(world, i);
            stray_play(eraser, world->hosts[i]);
        }
    }
    is_idle &= eraser->complete == eraser->submitted;
    eraser->is_over = is_idle && eraser->script != SUBMIT;
    if (eraser->is_over) {
        return;
    }
    if (host_takes_part(chosen) && !world_is_lost(world, chosen->index)) {
        client_play(eraser, chosen);
    }
    schedule_after(&world->schedule, STEP_US, step, eraser, argument);
}

bool batch_eraser_finish(struct batch_eraser *eraser)
{
    eraser->is_finishing = true;
    return eraser->is_over;
}

static bool row_inspect(void *context, struct slice key, struct slice row)
{
    const struct batch_eraser *eraser = context;
    struct cell cell;
    const bool has_text = memmem(row.data, row.size, PREFIX, strlen(PREFIX)) != NULL;
    const bool is_listed =
        row_key_table(key) == TABLE_INBOX && row_find(row, COLUMN_INBOX_LAST, &cell);
    for (unsigned i = 0; (has_text || is_listed) && i < eraser->complete; i++) {
        const struct subject *subject = &eraser->subjects[i];
        const void *found = is_listed
                                ? memmem(key.data, key.size, &subject->order.subject, ID_BYTES)
                                : memmem(row.data, row.size, subject->name, strlen(subject->name));
        if (found != NULL) {
            findings_add(&eraser->world->findings,
                         "erasure %u is complete, but host %u has a row of it in table %u", i,
                         eraser->inspected_host, row_key_table(key));
        }
    }
    return true;
}

static void damage_ignore(void *context, const char *text)
{
    (void)context;
    (void)text;
}

/* A restored host has its backup's rows until it is rebuilt, because there is no ledger here. */
void batch_eraser_check(struct batch_eraser *eraser)
{
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_inspect,
                                     .damaged = damage_ignore,
                                     .context = eraser};
    for (uint16_t i = 0; i < (uint16_t)eraser->world->plan.node_count; i++) {
        const struct host *host = eraser->world->hosts[i];
        if (!world_is_lost(eraser->world, i) && !host->disk->is_rebuilding) {
            eraser->inspected_host = i;
            const enum columba_error error = host->engine->table->scan(host->engine, &scan);
            COLUMBA_ASSERT(error == COLUMBA_OK);
        }
    }
}

struct batch_eraser *batch_eraser_create(struct caller *caller, struct random *random)
{
    struct batch_eraser *eraser = malloc(sizeof(*eraser));
    COLUMBA_ASSERT(eraser != NULL);
    *eraser = (struct batch_eraser){.world = caller->world, .caller = caller, .random = random};
    for (unsigned i = 0; i < SUBJECTS_MAX; i++) {
        struct subject *subject = &eraser->subjects[i];
        const bool is_user = i % 3 != 2;
        snprintf(subject->name, sizeof(subject->name), PREFIX "%02u", i % 100);
        snprintf(subject->room, sizeof(subject->room), "%s%02u", is_user ? "hall " : PREFIX,
                 i % 100);
        subject->user = is_user ? subject->name : KEEPER;
        const struct id id =
            id_of_name(is_user ? ID_USER : ID_CONVERSATION, slice_of_text(subject->name));
        subject->order = (struct erasure){world_id(eraser->world, &id),
                                          is_user ? ERASE_USER_AND_MESSAGES : ERASE_CONVERSATION};
    }
    schedule_after(&eraser->world->schedule, STEP_US, step, eraser, 0);
    return eraser;
}
