#include "tests/sim/faults/community.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/encryption.h"
#include "proto/report.h"
#include "proto/wide.h"
#include "tests/sim/workload/actor.h"
#include "tests/sim/workload/caller.h"

#define GUEST "visitor"
#define GUEST_SIZED "\7" GUEST
#define PAUSE_MEAN_US 10000U
#define EXPIRY_PAUSE_MEAN_US 50000U
#define DRIFT_MAX_MS 100U
/* A step that gets nowhere, such as a send with an id from a wrong clock, ends its round. */
#define TRIES_MAX 300U

enum step {
    CREATE,
    LISTEN,
    SEND_PARENT,
    SEND_KEPT,
    SEND_DELETED,
    SEND_EXPIRING,
    DELETE,
    SET_DETAILS,
    GET_DETAILS,
    BAN,
    ADD_BANNED,
    LIST_BANS,
    HEAR_REMOVAL,
    UNBAN,
    ADD_AGAIN,
    SET_PROFILE,
    GET_PROFILE,
    GET_PRESENCE,
    BLOCK,
    GET_BLOCKED_PROFILE,
    CREATE_DIRECT,
    SEND_BLOCKED,
    CREATE_HALF,
    ADD_BLOCKER,
    SEND_BLOCKED_LATER,
    AWAIT_EXPIRY,
    READ_THREAD,
    COUNT_REPLIES,
    CLEAR,
    READ_CLEARED,
    SEND_LAST,
    CLEAR_LAST,
    SEND_IN_FLIGHT,
    SUSPEND,
    LISTEN_SUSPENDED,
    LIFT,
    LISTEN_AGAIN,
    REPORT,
    DELETE_REPORTED,
    READ_REPORT,
    ENCRYPT,
    UNDO_ENCRYPTION,
    SEND_PLAIN,
    STEPS
};

struct round {
    char name[24]; /* of the owner and the group; from letter 2 or 3 on, of a direct one */
    enum step step;
    uint32_t tries;
    struct id ids[STEPS];      /* of messages and changes, kept for retries */
    bool may_come_late[STEPS]; /* an attempt with an unknown outcome may undo a later step */
};

struct community {
    struct world *world;
    struct caller backend;
    struct caller guest;
    struct random random;
    struct round round;
    uint32_t rounds;
    uint64_t sessions;
    uint8_t content[ACTOR_CONTENT_MAX_BYTES];
};

static const struct message_member guest = {{(const uint8_t *)GUEST, sizeof(GUEST) - 1}};

/* ---- requests ---- */

static struct id step_id(struct community *community, struct slice sender)
{
    struct id *id = &community->round.ids[community->round.step];
    const struct id user = id_of_name(ID_USER, sender);
    if (id_is_zero(id)) {
        const struct id *parent = &community->round.ids[SEND_PARENT];
        const uint64_t unix_ms =
            id_is_zero(parent) ? caller_unix_ms(&community->backend) : message_id_unix_ms(parent);
        *id = message_id_make(unix_ms, community->round.step, &user);
    }
    return *id;
}

static struct message send_of(struct community *community, const char *conversation)
{
    const struct round *round = &community->round;
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .sender = guest.name,
                              .lifetime_s = round->step == SEND_EXPIRING ? 1 : 0};
    if (round->step != SEND_PARENT) {
        content.reply_to = round->ids[SEND_PARENT];
    }
    content_encode(&content, community->content);
    return (struct message){
        MESSAGE_SEND, .send = {id_of_name(ID_CONVERSATION, slice_of_text(conversation)),
                               step_id(community, guest.name),
                               .content = slice_of(community->content, content_size(&content))}};
}

/* The first has a new id. The second was made just before it, and arrives after the clearing. */
static struct message racing_send_of(struct community *community)
{
    struct round *round = &community->round;
    const struct id user = id_of_name(ID_USER, guest.name);
    if (id_is_zero(&round->ids[SEND_LAST])) {
        const uint64_t unix_ms = caller_unix_ms(&community->backend);
        round->ids[SEND_LAST] = message_id_make(unix_ms, SEND_LAST, &user);
        round->ids[SEND_IN_FLIGHT] = message_id_make(unix_ms - 1, SEND_IN_FLIGHT, &user);
    }
    struct message send = send_of(community, round->name);
    send.send.move_after_ms = round->step == SEND_IN_FLIGHT ? 1 : 0;
    return send;
}

#define REQUEST(type, member, ...) ((struct message){MESSAGE_##type, .member = {__VA_ARGS__}})

static struct message request_of(struct community *community, const struct message_member both[2])
{
    const struct round *round = &community->round;
    const struct slice name = slice_of_text(round->name);
    const struct id owner = id_of_name(ID_USER, name);
    const struct id group = id_of_name(ID_CONVERSATION, name);
    switch (round->step) {
    case CREATE:
        return REQUEST(CONVERSATION_CREATE, conversation_create, name, .kind = 2, .members = both,
                       .member_count = 2, .title = name);
    case CREATE_DIRECT:
        return REQUEST(CONVERSATION_CREATE, conversation_create, slice_of_text(round->name + 1),
                       .members = both, .member_count = 2);
    case SEND_PARENT:
    case SEND_KEPT:
    case SEND_DELETED:
    case SEND_EXPIRING:
    case SEND_PLAIN:
        return send_of(community, round->name);
    case SEND_BLOCKED:
        return send_of(community, round->name + 1);
    case CREATE_HALF:
        return REQUEST(CONVERSATION_CREATE, conversation_create, slice_of_text(round->name + 2),
                       .members = &guest, .member_count = 1);
    case ADD_BLOCKER:
        return REQUEST(MEMBERS_CHANGE, members_change,
                       id_of_name(ID_CONVERSATION, slice_of_text(round->name + 2)), .kind = ACT_ADD,
                       .members = both, .member_count = 1);
    case SEND_BLOCKED_LATER:
        return send_of(community, round->name + 2);
    case SEND_LAST:
    case SEND_IN_FLIGHT:
        return racing_send_of(community);
    case CLEAR_LAST: /* a replica that missed it would accept the message under its old id */
        return REQUEST(CONVERSATION_CLEAR, conversation_clear, owner, group,
                       .up_to = round->ids[SEND_LAST], .consistency = CONSISTENCY_ALL);
    case DELETE:
        return REQUEST(CHANGE, change, group, round->ids[SEND_DELETED],
                       step_id(community, guest.name), CHANGE_DELETION, .actor = guest.name);
    case SET_DETAILS:
        return REQUEST(CONVERSATION_SET, conversation_set, group, name, .avatar = name,
                       .sets_avatar = true);
    case ENCRYPT:
    case UNDO_ENCRYPTION:
        return REQUEST(CONVERSATION_SET, conversation_set, group, name,
                       .encryption =
                           round->step == ENCRYPT ? ENCRYPTION_END_TO_END : ENCRYPTION_PLAIN);
    case GET_DETAILS:
        return REQUEST(CONVERSATION_GET, conversation_get, .conversation = group);
    case BAN:
    case UNBAN:
        return REQUEST(MEMBERS_CHANGE, members_change, group, name,
                       round->step == BAN ? BAN_SET : BAN_LIFT, .members = &guest,
                       .member_count = 1);
    case ADD_BANNED:
    case ADD_AGAIN:
        return REQUEST(MEMBERS_CHANGE, members_change, group, name, ACT_ADD, .members = &guest,
                       .member_count = 1);
    case LIST_BANS:
        return REQUEST(BANS_READ, bans_read, group, .reader = owner);
    case SET_PROFILE:
        return REQUEST(PROFILE_SET, profile_set, name, name, .sets_display_name = true,
                       .sets_presence = true, .hides_presence = true);
    case GET_PROFILE:
    case GET_BLOCKED_PROFILE:
        return REQUEST(PROFILE_READ, profile_read, .user = owner);
    case GET_PRESENCE:
        return REQUEST(PRESENCE_READ, presence_read, owner);
    case BLOCK:
        return REQUEST(CONTACT_SET, contact_set, name, guest.name, .rule = CONTACT_BLOCKED);
    case AWAIT_EXPIRY:
        return REQUEST(HISTORY_READ, history_read, group, .after = round->ids[SEND_DELETED]);
    case READ_THREAD:
        return REQUEST(HISTORY_READ, history_read, group, .replies_to = round->ids[SEND_PARENT]);
    case COUNT_REPLIES:
        return REQUEST(HISTORY_READ, history_read, group, round->ids[SEND_KEPT],
                       .with_reply_counts = true);
    case CLEAR:
        return REQUEST(CONVERSATION_CLEAR, conversation_clear, owner, group,
                       .up_to = round->ids[SEND_PARENT]);
    case READ_CLEARED:
        return REQUEST(HISTORY_READ, history_read, group, round->ids[SEND_DELETED],
                       .reader = owner);
    case REPORT:
        return REQUEST(REPORT, report, group, name, name, guest.name,
                       .message = round->ids[SEND_KEPT]);
    case DELETE_REPORTED:
        return REQUEST(CHANGE, change, group, round->ids[SEND_KEPT], step_id(community, name),
                       CHANGE_DELETION, .actor = name, .flags = CHANGE_AS_MODERATOR);
    case READ_REPORT:
        return REQUEST(WIDE_READ, wide_read, .partition = report_partition(0));
    case SUSPEND:
    case LIFT:
        return REQUEST(USER_SUSPEND, user_suspend, name, .is_suspended = round->step == SUSPEND);
    default:
        community->sessions++;
        return REQUEST(SYNC, sync, owner, id_of_name(ID_DEVICE, name), community->sessions,
                       .has_waited = true);
    }
}

/* ---- checks; each returns whether the step is finished ---- */

static bool demand(struct community *community, bool holds, const char *otherwise)
{
    if (!holds) {
        findings_add(&community->world->findings, "%s, step %u: %s", community->round.name,
                     (unsigned)community->round.step, otherwise);
    }
    return true;
}

static bool page_check(struct community *community, const struct message_history *page)
{
    const struct round *round = &community->round;
    /* A wrong clock may show the expired reply again. */
    const uint32_t most = community->world->has_wild_clocks && round->step != READ_CLEARED ? 2 : 1;
    if (round->step == AWAIT_EXPIRY) {
        /* Each node expires messages by its own clock, so wait for the slowest. */
        const uint64_t expired_ms = message_id_unix_ms(&round->ids[SEND_EXPIRING]) + 1000 +
                                    community->world->plan.skew_max_ms + DRIFT_MAX_MS;
        return page->row_count == 0 && caller_unix_ms(&community->backend) > expired_ms;
    }
    if (round->step == COUNT_REPLIES) {
        return demand(community,
                      page->row_count == 1 && page->rows[0].reply_count >= 1 &&
                          page->rows[0].reply_count <= most,
                      "the reply count is wrong");
    }
    return demand(community,
                  page->row_count >= 1 && page->row_count <= most &&
                      id_equal(&page->rows[page->row_count - 1].message, &round->ids[SEND_KEPT]),
                  round->step == READ_THREAD ? "the thread is wrong" : "the cleared page is wrong");
}

static bool removal_check(struct community *community, const struct message_sync_events *page)
{
    for (uint32_t i = 0; i < page->event_count; i++) {
        if (page->events[i].act_kind == ACT_REMOVE) {
            return demand(community,
                          slice_equal(page->events[i].user_names, slice_of_text(GUEST_SIZED)),
                          "the event does not name who was removed");
        }
    }
    /* Only a session's first page is read. Listeners check that no event is lost. */
    return community->round.tries > TRIES_MAX / 10;
}

static bool report_check(struct community *community, const struct message_wide_page *page)
{
    for (uint32_t i = 0; i < page->row_count; i++) {
        struct reader columns = reader_of(page->rows[i].columns);
        struct wide_column chunk;
        struct stored_report report;
        if (wide_column_next(&columns, &chunk) && report_decode(chunk.value, &report) &&
            id_equal(&report.message, &community->round.ids[SEND_KEPT]) &&
            report.content.size > 0) {
            return true;
        }
    }
    /* A wrong clock may expire the report. */
    return demand(community, page->more || community->world->has_wild_clocks,
                  "a report or its copy of the message is lost");
}

static bool success_check(struct community *community, const struct message *answer)
{
    const struct slice name = slice_of_text(community->round.name);
    switch (community->round.step) {
    case GET_DETAILS:
        return demand(community,
                      slice_equal(answer->conversation.title, name) &&
                          slice_equal(answer->conversation.avatar, name),
                      "details are lost");
    case ADD_BANNED:
        return demand(community, false, "a banned user is added");
    case LIST_BANS:
        return demand(community, slice_equal(answer->bans.names, slice_of_text(GUEST_SIZED)),
                      "the ban is not listed");
    case HEAR_REMOVAL:
        return removal_check(community, &answer->sync_events);
    case READ_REPORT:
        return report_check(community, &answer->wide_page);
    case GET_PROFILE:
        return demand(community, slice_equal(answer->profile.display_name, name),
                      "a profile is lost");
    case GET_PRESENCE:
        return demand(community, answer->presence.seen_ms == 0, "hidden presence shows");
    case GET_BLOCKED_PROFILE:
        return demand(community, answer->profile.display_name.size == 0,
                      "a blocked user reads the profile");
    case SEND_BLOCKED:
    case SEND_BLOCKED_LATER:
        return demand(community, false, "a blocked user sends");
    case SEND_IN_FLIGHT:
        return demand(community, community->world->has_wild_clocks,
                      "a message is stored behind a clearing");
    case UNDO_ENCRYPTION:
    case SEND_PLAIN:
        return demand(community, false, "an encrypted conversation accepts plain text");
    case LISTEN_SUSPENDED:
        return demand(community, false, "a suspended user listens");
    default:
        return answer->type != MESSAGE_HISTORY ||
               (!answer->history.more && page_check(community, &answer->history));
    }
}

static bool failure_check(struct community *community, const struct message_status *status)
{
    struct round *round = &community->round;
    const enum step step = round->step;
    round->may_come_late[step] |= status->outcome_unknown;
    if (status->error == ERR_NOT_ALLOWED) {
        return demand(community,
                      step == UNDO_ENCRYPTION || step == SEND_PLAIN || step == ADD_BANNED ||
                          step == SEND_BLOCKED || step == SEND_BLOCKED_LATER ||
                          (step == ADD_AGAIN && round->may_come_late[BAN]),
                      "an allowed request is rejected");
    }
    if (status->error == ERR_SUSPENDED) {
        return demand(community, step == LISTEN_SUSPENDED || round->may_come_late[SUSPEND],
                      "a lifted suspension holds");
    }
    return (status->error == ERR_MESSAGE_EXPIRED && step == SEND_EXPIRING) ||
           (status->error == ERR_TOO_LATE && step == SEND_IN_FLIGHT);
}

/* ---- the script ---- */

static void step_run(void *context, uint64_t argument);

static void step_schedule(struct community *community)
{
    struct round *round = &community->round;
    if (round->step == STEPS || round->tries == TRIES_MAX) {
        trace_note(&community->world->trace, "community: round ends at step %u",
                   (unsigned)round->step);
        community->rounds++;
        *round = (struct round){.step = CREATE};
        (void)snprintf(round->name, sizeof(round->name), "founder%u", community->rounds);
    }
    const uint32_t mean_us = round->step == AWAIT_EXPIRY || round->step == SEND_IN_FLIGHT
                                 ? EXPIRY_PAUSE_MEAN_US
                                 : PAUSE_MEAN_US;
    schedule_after(&community->world->schedule, 1 + random_exponential(&community->random, mean_us),
                   step_run, community, 0);
}

static void step_answered(void *context, const struct message *answer)
{
    static const struct message silence = {
        MESSAGE_STATUS, .status = {.error = ERR_TIMEOUT, .outcome_unknown = true}};
    struct community *community = context;
    answer = answer != NULL ? answer : &silence;
    const bool has_failed = answer->type == MESSAGE_STATUS && answer->status.error != COLUMBA_OK;
    community->round.tries++;
    if (has_failed ? failure_check(community, &answer->status) : success_check(community, answer)) {
        community->round.step++;
        community->round.tries = 0;
    }
    step_schedule(community);
}

static void step_run(void *context, uint64_t argument)
{
    (void)argument;
    struct community *community = context;
    const struct world *world = community->world;
    if (world->is_calm || world->is_over) {
        return;
    }
    const struct message_member both[] = {{slice_of_text(community->round.name)}, guest};
    const struct message request = request_of(community, both);
    const bool is_guests =
        request.type == MESSAGE_PROFILE_READ || request.type == MESSAGE_PRESENCE_READ;
    caller_call(is_guests ? &community->guest : &community->backend,
                (uint16_t)random_under(&community->random, world->plan.node_count), &request,
                CALL_TIMEOUT_US, step_answered, community);
}

static void audit_answered(void *context, const struct message *answer)
{
    demand(context, answer != NULL && answer->type == MESSAGE_WIDE_PAGE,
           "the reports cannot be read from all replicas");
}

void community_audit(struct community *community)
{
    if (community == NULL) {
        return;
    }
    struct message read = REQUEST(WIDE_READ, wide_read, .partition = report_partition(0),
                                  .consistency = CONSISTENCY_ALL);
    uint16_t host = 0;
    while (world_is_lost(community->world, host)) {
        host++;
    }
    caller_call(&community->backend, host, &read, CALL_TIMEOUT_US, audit_answered, community);
    read.wide_read.partition = report_index_partition(0);
    caller_call(&community->backend, host, &read, CALL_TIMEOUT_US, audit_answered, community);
}

struct id community_identity(const struct community *community, uint32_t endpoint)
{
    struct id user = {{0}};
    if (community != NULL && endpoint == community->guest.endpoint) {
        user = id_of_name(ID_USER, guest.name);
        id_keyspace_set(&user,
                        community->world->topology->keyspaces[community->guest.keyspace].number);
    }
    return user;
}

struct community *community_create(struct world *world, uint32_t first_endpoint)
{
    if (!world_has(world, EXTRA_COMMUNITY)) {
        return NULL;
    }
    struct community *community = calloc(1, sizeof(*community));
    COLUMBA_ASSERT(community != NULL);
    community->world = world;
    community->round.tries = TRIES_MAX;
    random_stream(&community->random, world->options.seed, STREAM_COMMUNITY);
    caller_init(&community->backend, world, first_endpoint, 0);
    caller_init(&community->guest, world, first_endpoint + 1, 0);
    step_schedule(community);
    return community;
}

void community_destroy(struct community *community)
{
    if (community != NULL) {
        caller_clear(&community->backend);
        caller_clear(&community->guest);
        free(community);
    }
}
