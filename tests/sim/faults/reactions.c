#include "tests/sim/faults/reactions.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/store/row/key.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/tally.h"
#include "tests/sim/host/host.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

#define ROOM "applause"
#define MEMBERS 9u
/* With one column from each member, three reactions still fit the row. */
#define COLUMN_BYTES 3725u
#define MESSAGES_MAX 12u
#define TEXTS 3u
#define PAUSE_MEAN_US 50000u

/* As marks. A text's length is its index, and the first removes a reaction. */
static const struct slice texts[TEXTS] = {
    {NULL, 0}, {(const uint8_t *)"\0a", 2}, {(const uint8_t *)"\0bb", 3}};

enum step {
    STEP_CREATE,
    STEP_SEND,
    STEP_FILL,
    STEP_REACT,
    STEP_COUNT,
    STEP_CHANGE,
    STEP_RECOUNT,
    STEP_DELETE,
    STEPS
};

struct fan {
    struct reactions *all;
    char name[16];
    struct message request; /* repeated until it is acknowledged */
    size_t text;
    bool has_retried; /* a failed attempt may still surface, and win over another text */
};

struct reactions {
    struct world *world;
    struct caller caller;
    struct random random;
    struct id room;
    struct fan fans[MEMBERS];
    struct message_member members[MEMBERS];
    uint8_t content[ACTOR_CONTENT_MAX_BYTES];
    struct id messages[MESSAGES_MAX];
    bool is_crowded[MESSAGES_MAX];
    uint32_t count; /* of finished messages */
    enum step step;
    uint32_t running;
};

static bool is_deleted(uint32_t message)
{
    return message % 2 == 0;
}

static void totals_check(struct reactions *all, const struct message_history *page)
{
    uint64_t expected[TEXTS] = {0};
    uint64_t found[TEXTS] = {0};
    struct slice text;
    uint64_t count;
    /* It may have expired, or all reactions were admitted before the first filled the row. */
    if (page->row_count == 0 || !id_equal(&page->rows->message, &all->messages[all->count]) ||
        page->rows->totals.size == 0) {
        return;
    }
    all->is_crowded[all->count] = true;
    for (struct reader tally = reader_of(page->rows->totals); tally_next(&tally, &text, &count);) {
        COLUMBA_ASSERT(text.size < TEXTS);
        found[text.size] = count;
    }
    for (uint32_t i = 0; i < MEMBERS; i++) {
        expected[all->fans[i].text]++;
    }
    for (size_t i = 1; i < TEXTS; i++) {
        if (found[i] != expected[i]) {
            findings_add(&all->world->findings, "a reaction of %u members is counted %u times",
                         (unsigned)expected[i], (unsigned)found[i]);
        }
    }
}

static void request_send(void *context, uint64_t argument);
static void step_begin(struct reactions *all);

static void request_later(struct fan *fan)
{
    struct reactions *all = fan->all;
    if (!all->world->is_calm && !all->world->is_over) {
        schedule_after(&all->world->schedule, 1 + random_exponential(&all->random, PAUSE_MEAN_US),
                       request_send, fan, 0);
    }
}

static void step_finish(struct reactions *all)
{
    all->step++;
    if (all->step == (is_deleted(all->count) ? STEPS : STEP_DELETE)) {
        all->step = STEP_SEND;
        all->count++;
    }
    if (all->count < MESSAGES_MAX) {
        step_begin(all);
    }
}

static void answered(void *context, const struct message *answer)
{
    struct fan *fan = context;
    struct reactions *all = fan->all;
    if (answer != NULL && answer->type == MESSAGE_HISTORY) {
        totals_check(all, &answer->history);
    } else if (actor_outcome(answer) != OUTCOME_DONE) {
        fan->has_retried |= all->step == STEP_REACT;
        request_later(fan);
        return;
    }
    COLUMBA_ASSERT(all->running > 0);
    all->running--;
    if (all->running == 0) {
        step_finish(all);
    }
}

static struct id id_make(const struct fan *fan)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(fan->name));
    return message_id_make(UNIX_EPOCH_MS + world_now_us(fan->all->world) / MICROSECONDS_PER_MS,
                           random_next(&fan->all->random), &user);
}

/* A retry that may have outlived its record is rejected (change_is_outlived). */
static void old_reaction_renew(struct fan *fan)
{
    const struct world *world = fan->all->world;
    struct message_change *change = &fan->request.change;
    const uint64_t now_ms = UNIX_EPOCH_MS + world_now_us(world) / MICROSECONDS_PER_MS;
    if (fan->request.type == MESSAGE_CHANGE && change->kind == CHANGE_REACTION &&
        message_id_unix_ms(&change->change) + world->plan.core.records_kept_ms / 4 < now_ms) {
        change->change = id_make(fan);
    }
}

static void request_send(void *context, uint64_t argument)
{
    (void)argument;
    struct fan *fan = context;
    struct reactions *all = fan->all;
    const uint16_t host = (uint16_t)random_under(&all->random, all->world->plan.node_count);
    old_reaction_renew(fan);
    caller_call(&all->caller, host, &fan->request, CALL_TIMEOUT_US, answered, fan);
}

static struct message change_make(const struct fan *fan, enum change_kind kind, struct slice mark)
{
    return (struct message){.type = MESSAGE_CHANGE,
                            .change = {.conversation = fan->all->room,
                                       .message = fan->all->messages[fan->all->count],
                                       .change = id_make(fan),
                                       .kind = kind,
                                       .actor = slice_of_text(fan->name),
                                       .key = slice_of_text(kind == CHANGE_COLUMN ? fan->name : ""),
                                       .content = mark}};
}

static struct message send_make(const struct fan *fan)
{
    struct reactions *all = fan->all;
    const struct content content = {.type = CONTENT_TYPE_TEXT, .sender = slice_of_text(fan->name)};
    content_encode(&content, all->content);
    all->messages[all->count] = id_make(fan);
    return (struct message){.type = MESSAGE_SEND,
                            .send = {.conversation = all->room,
                                     .message = all->messages[all->count],
                                     .content = slice_of(all->content, content_size(&content))}};
}

static struct message request_make(struct fan *fan)
{
    static const uint8_t column[COLUMN_BYTES];
    struct reactions *all = fan->all;
    switch (all->step) {
    case STEP_CREATE:
        return (struct message){.type = MESSAGE_CONVERSATION_CREATE,
                                .conversation_create = {.name = slice_of_text(ROOM),
                                                        .members = all->members,
                                                        .member_count = MEMBERS}};
    case STEP_SEND:
        return send_make(fan);
    case STEP_FILL:
        fan->has_retried = false;
        return change_make(fan, CHANGE_COLUMN, slice_of(column, sizeof(column)));
    case STEP_REACT:
    case STEP_CHANGE:
        fan->text = fan->has_retried ? fan->text : random_under(&all->random, TEXTS);
        return change_make(fan, CHANGE_REACTION, texts[fan->text]);
    case STEP_DELETE:
        return change_make(fan, CHANGE_DELETION, texts[0]);
    default:
        return (struct message){.type = MESSAGE_HISTORY_READ,
                                .history_read = {.conversation = all->room, .limit = 1}};
    }
}

static void step_begin(struct reactions *all)
{
    const bool is_wave =
        all->step == STEP_FILL || all->step == STEP_REACT || all->step == STEP_CHANGE;
    all->running = is_wave ? MEMBERS : 1;
    for (uint32_t i = 0; i < all->running; i++) {
        all->fans[i].request = request_make(&all->fans[i]);
        request_later(&all->fans[i]);
    }
}

struct census {
    const struct reactions *all;
    bool has_rows[MESSAGES_MAX];
};

static bool row_note(void *context, struct slice key, struct slice row)
{
    (void)row;
    struct census *census = context;
    for (uint32_t i = 0; table_follows_message(row_key_table(key)) && i < census->all->count; i++) {
        census->has_rows[i] |=
            memcmp(key.data + KEY_PREFIX_BYTES, census->all->messages[i].bytes, ID_BYTES) == 0;
    }
    return true;
}

const char *reactions_rows_problem(const struct reactions *reactions)
{
    const struct world *world = reactions->world;
    struct census census = {.all = reactions};
    const struct key_bytes begin = tokens_begin_key(0);
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct engine_scan scan = {.tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = row_note,
                                     .context = &census};
    for (uint16_t i = 0; i < (uint16_t)world->plan.node_count; i++) {
        struct engine *engine = world->hosts[i]->engine;
        if (!world_is_lost(world, i) && engine->table->scan(engine, &scan) != COLUMBA_OK) {
            return "the reactions cannot be read";
        }
    }
    for (uint32_t i = 0; i < reactions->count; i++) {
        if (reactions->is_crowded[i] && census.has_rows[i] == is_deleted(i)) {
            return is_deleted(i) ? "reactions outlive their message"
                                 : "a message has lost its reactions";
        }
    }
    return NULL;
}

struct reactions *reactions_create(struct world *world, uint32_t endpoint)
{
    if (!world_has(world, EXTRA_REACTIONS)) {
        return NULL;
    }
    struct reactions *all = malloc(sizeof(*all));
    COLUMBA_ASSERT(all != NULL);
    *all = (struct reactions){.world = world,
                              .room = id_of_name(ID_CONVERSATION, slice_of_text(ROOM))};
    /* Their ids begin with one of two bytes, so that they race for the same tallies. */
    for (uint32_t number = 1000, found = 0; found < MEMBERS; number++) {
        struct fan *fan = &all->fans[found];
        fan->all = all;
        snprintf(fan->name, sizeof(fan->name), "f%u", number);
        all->members[found].name = slice_of_text(fan->name);
        found += id_of_name(ID_USER, all->members[found].name).bytes[0] < 2 ? 1 : 0;
    }
    random_stream(&all->random, world->options.seed, STREAM_REACTIONS);
    caller_init(&all->caller, world, endpoint, 0);
    step_begin(all);
    return all;
}

void reactions_destroy(struct reactions *reactions)
{
    if (reactions != NULL) {
        caller_clear(&reactions->caller);
        free(reactions);
    }
}
