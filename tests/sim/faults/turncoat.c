#include "tests/sim/faults/turncoat.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/happening.h"
#include "proto/record.h"
#include "proto/wide.h"
#include "tests/sim/faults/copies.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/agent.h"

#define OWNER "turncoat"
#define FRIEND "bystander"
#define NEWCOMER "newcomer"
#define GROUP "weathervane"
#define QUIZ "quiz"
#define ON "on"

#define PAUSE_MEAN_US 60000U
#define COPIED_PERMILLE 500U
#define LOST_PERMILLE 200U
/* With the nodes' skew, a question is then within what they accept. */
#define QUESTION_LEAD_MAX_MS 3000U
#define SECRET_COPIES 4U
#define RECORDS_BYTES 1024U
#define PROFILE_RECORD 16U

/* The first steps are made once, in this order. Then each turn is a random one of the others. */
#define SWITCHES(X)                                                                                \
    X(BLOCK)                                                                                       \
    X(SUSPENSION)                                                                                  \
    X(PROFILE) X(ARCHIVED) X(REACTION) X(PIN) X(MEMBER) X(BAN) X(ROLE) X(TITLE) X(ROW) X(RANGE)
enum step {
    CREATE_QUIZ,
    CREATE_GROUP,
    HIDE_HISTORY,
    SEND_SECRET,
    ADD_NEWCOMER,
#define X(name) SWITCH_##name,
    SWITCHES(X)
#undef X
        SPY_HISTORY,
    SPY_INBOX,
    SPY_EVENTS,
    /* These are here for their copies, which must upset none of the above. */
    TYPE,
    READ_PRESENCE,
    READ_DEVICES,
    SET_TOKEN,
    CLEAR_QUIZ,
    EXPORT_PROFILES,
    IMPORT_PROFILES,
    ASK,
    READ_QUESTION,
    ANSWER,
    STEPS
};

static const char *const switch_names[STEPS] = {
#define X(name) [SWITCH_##name] = #name,
    SWITCHES(X)
#undef X
};

enum position { POSITION_UNKNOWN, POSITION_OFF, POSITION_ON };

struct turncoat {
    struct world *world;
    struct agent owner;
    struct agent friend;
    struct random random;
    enum step step;
    enum position wanted; /* by the call in flight; unknown: it reads */
    enum position positions[STEPS];
    struct id secret;
    struct id question; /* the newest that the owner has read */
    uint64_t sessions;
    /* Those whom the switches add and ban have new names after each doubt. */
    uint32_t doubts;
    uint32_t copied_doubts;
    uint32_t copied_acts_ended; /* when the call in flight began */
    bool has_stray_row;         /* a write to the range may still be on its way */
    char name[24];
    uint8_t records[RECORDS_BYTES];
    size_t records_bytes;
    struct message_member member;
    uint8_t bytes[ACTOR_CONTENT_MAX_BYTES];
};

#define REQUEST(type, member, ...) ((struct message){MESSAGE_##type, .member = {__VA_ARGS__}})

static struct id user_id(const char *name)
{
    return id_of_name(ID_USER, slice_of_text(name));
}

static struct id conversation_id(const char *name)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(name));
}

static struct id table_id(enum step step)
{
    return id_of_name(ID_WIDE, slice_of_text(switch_names[step]));
}

static const char *subject_name(struct turncoat *turncoat)
{
    (void)snprintf(turncoat->name, sizeof(turncoat->name), "%s%u",
                   turncoat->step == SWITCH_BAN ? "outlaw" : "waverer", turncoat->doubts);
    return turncoat->name;
}

/* ---- requests ---- */

static struct message send_of(struct turncoat *turncoat, const char *conversation,
                              const char *sender, struct id message)
{
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text(sender), .body = slice_of_text(ON)};
    content_encode(&content, turncoat->bytes);
    return REQUEST(SEND, send, conversation_id(conversation), message,
                   .content = slice_of(turncoat->bytes, content_size(&content)));
}

static struct message members_change_of(struct turncoat *turncoat, const char *name, uint32_t kind,
                                        uint32_t role)
{
    turncoat->member.name = slice_of_text(name);
    return REQUEST(MEMBERS_CHANGE, members_change, conversation_id(GROUP), slice_of_text(OWNER),
                   kind, role, &turncoat->member, .member_count = 1);
}

static struct message change_of(struct turncoat *turncoat, uint32_t kind, struct slice content)
{
    const struct id owner = user_id(OWNER);
    return REQUEST(CHANGE, change, conversation_id(GROUP), turncoat->secret,
                   agent_message_id(&turncoat->owner, &owner), kind, slice_of_text(OWNER),
                   .content = content);
}

static struct slice columns_of(struct turncoat *turncoat, struct slice value)
{
    struct writer columns = writer_of(turncoat->bytes, sizeof(turncoat->bytes));
    wide_column_write(&columns, &(struct wide_column){
                                    .kind = WIDE_LAST, .name = slice_of_text(ON), .value = value});
    return writer_done(&columns);
}

static struct message range_write(struct turncoat *turncoat, bool is_on)
{
    const uint64_t stamp = client_write_stamp(turncoat->owner.client);
    if (!is_on) {
        return REQUEST(WIDE_CLEAR, wide_clear, table_id(SWITCH_RANGE), .stamp = stamp);
    }
    return REQUEST(WIDE_WRITE, wide_write, table_id(SWITCH_RANGE), slice_of_text(OWNER),
                   columns_of(turncoat, slice_of_text(ON)), .stamp = stamp);
}

static struct message switch_write(struct turncoat *turncoat, bool is_on)
{
    const struct slice owner = slice_of_text(OWNER);
    const struct slice text = slice_of_text(is_on ? ON : "");
    switch (turncoat->step) {
    case SWITCH_BLOCK:
        return REQUEST(CONTACT_SET, contact_set, owner, slice_of_text("suitor"),
                       .rule = is_on ? CONTACT_BLOCKED : CONTACT_ALLOWED);
    case SWITCH_SUSPENSION:
        return REQUEST(USER_SUSPEND, user_suspend, slice_of_text("suspect"), .is_suspended = is_on);
    case SWITCH_PROFILE:
        return REQUEST(PROFILE_SET, profile_set, owner, text, .sets_display_name = true);
    case SWITCH_ARCHIVED:
        return REQUEST(INBOX_SET, inbox_set, user_id(OWNER), conversation_id(GROUP),
                       INBOX_CHOICE_ARCHIVED, .is_archived = is_on);
    case SWITCH_REACTION:
        return change_of(turncoat, CHANGE_REACTION, slice_of("\0" ON, is_on ? sizeof(ON) : 0));
    case SWITCH_PIN:
        return change_of(turncoat, is_on ? CHANGE_PIN : CHANGE_UNPIN, slice_of(NULL, 0));
    case SWITCH_MEMBER:
        return members_change_of(turncoat, subject_name(turncoat), is_on ? ACT_ADD : ACT_REMOVE, 0);
    case SWITCH_BAN:
        return members_change_of(turncoat, subject_name(turncoat), is_on ? BAN_SET : BAN_LIFT, 0);
    case SWITCH_ROLE:
        return members_change_of(turncoat, FRIEND, ACT_ROLE, is_on ? MEMBER_ADMIN : MEMBER_PLAIN);
    case SWITCH_TITLE:
        return REQUEST(CONVERSATION_SET, conversation_set, conversation_id(GROUP), owner, text,
                       .sets_title = true);
    case SWITCH_ROW:
        return REQUEST(WIDE_CHANGE, wide_change, table_id(SWITCH_ROW), owner,
                       .columns = columns_of(turncoat, text));
    default:
        COLUMBA_ASSERT(turncoat->step == SWITCH_RANGE);
        return range_write(turncoat, is_on);
    }
}

static struct message switch_read(const struct turncoat *turncoat)
{
    const struct id group = conversation_id(GROUP);
    switch (turncoat->step) {
    case SWITCH_BLOCK:
        return REQUEST(CONTACTS_READ, contacts_read, .user = user_id(OWNER));
    case SWITCH_SUSPENSION:
        return REQUEST(PROFILE_READ, profile_read, .user = user_id("suspect"));
    case SWITCH_PROFILE:
        return REQUEST(PROFILE_READ, profile_read, .user = user_id(OWNER));
    case SWITCH_ARCHIVED:
        return REQUEST(INBOX_READ, inbox_read, user_id(OWNER), .conversation = group);
    case SWITCH_REACTION:
    case SWITCH_PIN:
        return REQUEST(HISTORY_READ, history_read, .conversation = group);
    case SWITCH_MEMBER:
    case SWITCH_ROLE:
        return REQUEST(MEMBERS_READ, members_read, .conversation = group);
    case SWITCH_BAN:
        return REQUEST(BANS_READ, bans_read, .conversation = group);
    case SWITCH_TITLE:
        return REQUEST(CONVERSATION_GET, conversation_get, .conversation = group);
    default:
        return REQUEST(WIDE_READ, wide_read, .partition = table_id(turncoat->step));
    }
}

static struct message question_of(struct turncoat *turncoat)
{
    const struct id friend = user_id(FRIEND);
    const bool is_fast = random_chance(&turncoat->random, 500);
    const uint64_t lead_ms = is_fast ? random_under(&turncoat->random, QUESTION_LEAD_MAX_MS) : 0;
    return send_of(turncoat, QUIZ, FRIEND,
                   message_id_make(agent_unix_ms(&turncoat->friend) + lead_ms,
                                   random_next(&turncoat->random), &friend));
}

static struct message answer_of(struct turncoat *turncoat)
{
    const struct id owner = user_id(OWNER);
    const struct id quiz = conversation_id(QUIZ);
    const struct id answer = agent_message_id_in(&turncoat->owner, &owner, &quiz);
    /* The nodes would reject an id that is further ahead, so the guarantee ends there. */
    const bool is_in_reach =
        message_id_unix_ms(&turncoat->question) < message_id_unix_ms(&answer) + CLOCK_AHEAD_MAX_MS;
    if (id_compare(&answer, &turncoat->question) <= 0 && is_in_reach &&
        !turncoat->world->has_wild_clocks) {
        findings_add(&turncoat->world->findings, "an answer sorts before its question");
    }
    return send_of(turncoat, QUIZ, OWNER, answer);
}

static struct message request_of(struct turncoat *turncoat)
{
    const struct id owner = user_id(OWNER);
    const struct id group = conversation_id(GROUP);
    const struct id newcomer = user_id(NEWCOMER);
    switch (turncoat->step) {
    case CREATE_QUIZ:
    case CREATE_GROUP:
        turncoat->member.name = slice_of_text(FRIEND);
        return REQUEST(CONVERSATION_CREATE, conversation_create,
                       slice_of_text(turncoat->step == CREATE_QUIZ ? QUIZ : GROUP), .kind = 2,
                       .members = &turncoat->member, .member_count = 1, .by = slice_of_text(OWNER));
    case HIDE_HISTORY:
        return REQUEST(CONVERSATION_SET, conversation_set, group, .history = HISTORY_FROM_JOINING);
    case SEND_SECRET:
        if (id_is_zero(&turncoat->secret)) {
            turncoat->secret = agent_message_id(&turncoat->owner, &owner);
        }
        return send_of(turncoat, GROUP, OWNER, turncoat->secret);
    case ADD_NEWCOMER:
        return members_change_of(turncoat, NEWCOMER, ACT_ADD, 0);
    case SPY_HISTORY:
        return REQUEST(HISTORY_READ, history_read, group, .reader = newcomer);
    case SPY_INBOX:
        return REQUEST(INBOX_READ, inbox_read, newcomer, .with_previews = true);
    case SPY_EVENTS:
        turncoat->sessions++;
        return REQUEST(SYNC, sync, newcomer, id_of_name(ID_DEVICE, slice_of_text(NEWCOMER)),
                       turncoat->sessions, .has_waited = true);
    case TYPE:
        return REQUEST(TYPING, typing, group, .from = slice_of_text(OWNER));
    case READ_PRESENCE:
        return REQUEST(PRESENCE_READ, presence_read, newcomer);
    case READ_DEVICES:
        return REQUEST(DEVICES_READ, devices_read, .user = newcomer);
    case SET_TOKEN:
        return REQUEST(DEVICE_SET, device_set, slice_of_text("hermit"), slice_of_text("phone"),
                       .push_token = slice_of_text(ON));
    case CLEAR_QUIZ:
        return REQUEST(CONVERSATION_CLEAR, conversation_clear, owner, conversation_id(QUIZ),
                       .up_to = turncoat->question);
    case EXPORT_PROFILES:
        return REQUEST(RECORDS_READ, records_read, .types = UINT64_C(1) << PROFILE_RECORD,
                       .limit = 1);
    case IMPORT_PROFILES:
        return REQUEST(RECORDS_MERGE, records_merge,
                       .packed = slice_of(turncoat->records, turncoat->records_bytes));
    case ASK:
        return question_of(turncoat);
    case READ_QUESTION:
        return REQUEST(HISTORY_READ, history_read, conversation_id(QUIZ), .limit = 1);
    case ANSWER:
        return answer_of(turncoat);
    default:
        return turncoat->wanted == POSITION_UNKNOWN
                   ? switch_read(turncoat)
                   : switch_write(turncoat, turncoat->wanted == POSITION_ON);
    }
}

/* ---- what the responses show ---- */

static enum position position_of(bool is_on)
{
    return is_on ? POSITION_ON : POSITION_OFF;
}

/* 0: no member. */
static uint32_t role_find(const struct message_members *members, const char *name)
{
    for (uint32_t i = 0; i < members->row_count; i++) {
        if (slice_equal(members->rows[i].name, slice_of_text(name))) {
            return members->rows[i].role;
        }
    }
    return 0;
}

static enum position secret_position(enum step step, const struct message_history *page)
{
    if (page->row_count == 0 || page->rows[0].is_undecided) {
        return POSITION_UNKNOWN;
    }
    if (step == SWITCH_PIN) {
        return position_of(!id_is_zero(&page->rows[0].pinned_by));
    }
    struct mark_reader marks;
    struct mark mark;
    mark_reader_init(&marks, page->rows[0].marks);
    return position_of(mark_next(&marks, &mark) && mark.value.size > 0);
}

static enum position row_position(const struct message_wide_page *page)
{
    struct reader columns =
        reader_of(page->row_count > 0 ? page->rows[0].columns : (struct slice){0});
    struct wide_column column;
    return position_of(wide_column_next(&columns, &column) && column.value.size > 0);
}

static bool ban_find(const struct message_bans *bans, const char *name)
{
    struct reader names = reader_of(bans->names);
    while (reader_left(&names) > 0) {
        if (slice_equal(reader_sized(&names), slice_of_text(name))) {
            return true;
        }
    }
    return false;
}

static enum position position_read(struct turncoat *turncoat, const struct message *answer)
{
    const enum step step = turncoat->step;
    switch (step) {
    case SWITCH_BLOCK:
        return position_of(answer->contacts.row_count > 0 &&
                           answer->contacts.rows[0].rule == CONTACT_BLOCKED);
    case SWITCH_SUSPENSION:
        return position_of(answer->profile.is_suspended);
    case SWITCH_PROFILE:
        return position_of(answer->profile.display_name.size > 0);
    case SWITCH_ARCHIVED: /* the inbox lists the group only after the fan-out */
        return answer->inbox.row_count == 0 ? POSITION_UNKNOWN
                                            : position_of(answer->inbox.rows[0].is_archived);
    case SWITCH_REACTION:
    case SWITCH_PIN:
        return secret_position(step, &answer->history);
    case SWITCH_MEMBER:
        return position_of(role_find(&answer->members, subject_name(turncoat)) != 0);
    case SWITCH_ROLE:
        return position_of(role_find(&answer->members, FRIEND) == MEMBER_ADMIN);
    case SWITCH_BAN:
        return position_of(ban_find(&answer->bans, subject_name(turncoat)));
    case SWITCH_TITLE:
        return position_of(answer->conversation.title.size > 0);
    default:
        return row_position(&answer->wide_page);
    }
}

static bool inbox_shows_secret(const struct message_inbox *inbox)
{
    const bool has_preview = inbox->preview_count > 0 && inbox->previews[0].content.size > 0;
    return has_preview || (inbox->row_count > 0 && inbox->rows[0].unread > 0);
}

/* Once the record of a change is purged, its event names no message, actor or kind. It only asks
 * the device to reload the conversation. */
static bool is_purged(struct turncoat *turncoat, const struct message_sync_event *event)
{
    const uint64_t purged_ms =
        message_id_unix_ms(&event->message) + turncoat->world->plan.core.records_kept_ms;
    return event->record.size == 0 && purged_ms < agent_unix_ms(&turncoat->owner);
}

static bool events_show_secret(struct turncoat *turncoat, const struct message_sync_events *page)
{
    for (uint32_t i = 0; i < page->event_count; i++) {
        const struct message_sync_event *event = &page->events[i];
        if (event->kind == HAPPENED_MESSAGE ||
            (event->kind == HAPPENED_CHANGE && !is_purged(turncoat, event))) {
            return true;
        }
    }
    return page->row_count > 0;
}

static const char *success_problem(struct turncoat *turncoat, const struct message *answer)
{
    switch (turncoat->step) {
    case SPY_HISTORY:
        return answer->history.row_count > 0 ? "a newcomer's history shows a hidden message" : NULL;
    case SPY_INBOX:
        return inbox_shows_secret(&answer->inbox) ? "a newcomer's inbox shows a hidden message"
                                                  : NULL;
    case SPY_EVENTS:
        return events_show_secret(turncoat, &answer->sync_events)
                   ? "a newcomer's device gets a hidden message, or a change to it"
                   : NULL;
    case EXPORT_PROFILES:
        if (answer->records.packed.size > 0 && answer->records.packed.size <= RECORDS_BYTES) {
            turncoat->records_bytes = answer->records.packed.size;
            memcpy(turncoat->records, answer->records.packed.data, turncoat->records_bytes);
        }
        return NULL;
    case READ_QUESTION:
        if (answer->history.row_count > 0) {
            turncoat->question = answer->history.rows[0].message;
        }
        return NULL;
    default:
        return NULL;
    }
}

static bool is_act(enum step step)
{
    return step == SWITCH_MEMBER || step == SWITCH_BAN || step == SWITCH_ROLE ||
           step == SWITCH_TITLE;
}

/* An act that only a minority has stored may appear later, also the loser of two that ran at the
 * same moment (docs/internals/design/conversations.md, "Limits"). True: that may be so now. */
static bool acts_doubt(struct turncoat *turncoat, bool has_own_doubt)
{
    const struct world *world = turncoat->world;
    const bool has_raced =
        turncoat->wanted != POSITION_UNKNOWN && world->copied_acts != turncoat->copied_acts_ended;
    const bool has_doubt =
        has_own_doubt || has_raced || turncoat->copied_doubts != world->copied_acts_in_doubt;
    if (has_doubt) {
        turncoat->copied_doubts = world->copied_acts_in_doubt;
        turncoat->doubts++;
        turncoat->positions[SWITCH_MEMBER] = POSITION_UNKNOWN;
        turncoat->positions[SWITCH_BAN] = POSITION_UNKNOWN;
        turncoat->positions[SWITCH_ROLE] = POSITION_UNKNOWN;
        turncoat->positions[SWITCH_TITLE] = POSITION_UNKNOWN;
    }
    return has_doubt || (turncoat->wanted == POSITION_UNKNOWN && world->copied_acts_in_flight > 0);
}

/* Deleting a range removes only the rows that it finds (docs/reference/guarantees.md). */
static void range_answered(struct turncoat *turncoat, bool has_failed)
{
    if (turncoat->wanted == POSITION_ON) {
        turncoat->has_stray_row = has_failed;
    } else if (turncoat->has_stray_row) {
        turncoat->positions[SWITCH_RANGE] = POSITION_UNKNOWN;
    }
}

static void switch_answered(struct turncoat *turncoat, const struct message *answer,
                            bool has_failed)
{
    enum position *position = &turncoat->positions[turncoat->step];
    if (is_act(turncoat->step) &&
        acts_doubt(turncoat, has_failed && answer->status.outcome_unknown)) {
        return;
    }
    if (turncoat->wanted != POSITION_UNKNOWN) {
        if (!has_failed || answer->status.outcome_unknown) {
            *position = has_failed ? POSITION_UNKNOWN : turncoat->wanted;
        }
        if (turncoat->step == SWITCH_RANGE) {
            range_answered(turncoat, has_failed);
        }
        return;
    }
    const enum position found = has_failed ? POSITION_UNKNOWN : position_read(turncoat, answer);
    if (found != POSITION_UNKNOWN && *position != POSITION_UNKNOWN && found != *position &&
        !turncoat->world->has_wild_clocks) {
        findings_add(&turncoat->world->findings, "%s: an earlier call has undone a later one",
                     switch_names[turncoat->step]);
    }
}

/* ---- turns ---- */

static void turn_take(void *context, uint64_t argument);

static void turn_schedule(struct turncoat *turncoat)
{
    schedule_after(&turncoat->world->schedule,
                   1 + random_exponential(&turncoat->random, PAUSE_MEAN_US), turn_take, turncoat,
                   0);
}

static void step_choose(struct turncoat *turncoat, bool has_failed)
{
    if (turncoat->step < SWITCH_BLOCK && has_failed) {
        return;
    }
    if (turncoat->step < ADD_NEWCOMER || turncoat->step == ASK || turncoat->step == READ_QUESTION) {
        turncoat->step++;
    } else {
        turncoat->step = (enum step)random_between(&turncoat->random, SWITCH_BLOCK, ASK);
    }
    const bool writes = random_chance(&turncoat->random, 500);
    turncoat->wanted =
        writes ? position_of(random_chance(&turncoat->random, 500)) : POSITION_UNKNOWN;
}

/* Each switch has a lane of its own, and any node may coordinate. */
static struct id lane_of(const struct turncoat *turncoat)
{
    return id_of_bytes(slice_of(&turncoat->step, sizeof(turncoat->step)));
}

static void step_answered(void *context, const struct message *answer)
{
    struct turncoat *turncoat = context;
    const bool has_failed = answer->type == MESSAGE_STATUS && answer->status.error != COLUMBA_OK;
    const char *problem = has_failed ? NULL : success_problem(turncoat, answer);
    if (problem != NULL && !turncoat->world->has_wild_clocks) {
        findings_add(&turncoat->world->findings, "%s", problem);
    }
    if (switch_names[turncoat->step] != NULL) {
        switch_answered(turncoat, answer, has_failed);
    }
    for (unsigned i = 0; turncoat->step == SEND_SECRET && !has_failed && i < SECRET_COPIES; i++) {
        const struct message secret = request_of(turncoat);
        const struct id partition = lane_of(turncoat);
        agent_lose(&turncoat->owner, &secret, &partition);
    }
    step_choose(turncoat, has_failed);
    turn_schedule(turncoat);
}

static void turn_take(void *context, uint64_t argument)
{
    (void)argument;
    struct turncoat *turncoat = context;
    if (turncoat->world->is_calm || turncoat->world->is_over) {
        return;
    }
    const bool owner_is_ready = agent_knows_time(&turncoat->owner);
    if (!agent_knows_time(&turncoat->friend) || !owner_is_ready) {
        turn_schedule(turncoat);
        return;
    }
    const struct id partition = lane_of(turncoat);
    const bool switches =
        switch_names[turncoat->step] != NULL && turncoat->wanted != POSITION_UNKNOWN;
    if (switches && random_chance(&turncoat->random, LOST_PERMILLE)) {
        const struct message opposite = switch_write(turncoat, turncoat->wanted != POSITION_ON);
        agent_lose(&turncoat->owner, &opposite, &partition);
        turncoat->positions[turncoat->step] = POSITION_UNKNOWN;
        turncoat->has_stray_row = turncoat->has_stray_row || turncoat->step == SWITCH_RANGE;
    }
    turncoat->copied_acts_ended =
        turncoat->world->copied_acts - turncoat->world->copied_acts_in_flight;
    const struct message request = request_of(turncoat);
    trace_note(&turncoat->world->trace, "turncoat: step %u, position %u", (unsigned)turncoat->step,
               (unsigned)turncoat->wanted);
    const bool listens = request.type == MESSAGE_SYNC;
    agent_ask(turncoat->step == ASK ? &turncoat->friend : &turncoat->owner, &request,
              listens ? PARTITION_USER : PARTITION_CONVERSATION,
              listens ? &request.sync.user : &partition, step_answered, turncoat);
}

struct turncoat *turncoat_create(struct world *world, uint32_t first_endpoint)
{
    if (!world_has(world, EXTRA_TURNCOAT)) {
        return NULL;
    }
    struct turncoat *turncoat = calloc(1, sizeof(*turncoat));
    COLUMBA_ASSERT(turncoat != NULL);
    turncoat->world = world;
    random_stream(&turncoat->random, world->options.seed, STREAM_TURNCOAT);
    agent_init(&turncoat->owner, world, first_endpoint, 0, random_next(&turncoat->random));
    agent_init(&turncoat->friend, world, first_endpoint + 1, 0, random_next(&turncoat->random));
    turncoat->owner.copied_permille = COPIED_PERMILLE;
    turn_schedule(turncoat);
    return turncoat;
}

bool turncoat_owns(const struct id *partition)
{
    const struct id row = table_id(SWITCH_ROW);
    const struct id range = table_id(SWITCH_RANGE);
    return id_equal(partition, &row) || id_equal(partition, &range);
}

void turncoat_stop(struct turncoat *turncoat)
{
    if (turncoat != NULL) {
        agent_clear(&turncoat->owner);
        agent_clear(&turncoat->friend);
    }
}
