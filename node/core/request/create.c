/*
 * CONVERSATION_CREATE: makes a conversation, or on request adds the members it lacks to one that is
 * there (members/creation.h), as one act (coordinator/act.h). Who makes it is its owner; if nobody
 * says so, who is named first.
 */
#include "base/assert.h"
#include "base/details.h"
#include "base/name.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/import_members.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/pair.h"

static struct slice member_at(const struct message_conversation_create *request, uint32_t i)
{
    COLUMBA_ASSERT(i < request->member_count || request->by.size > 0);
    return i < request->member_count ? request->members[i].name : request->by;
}

/* A name that is made for two users is for these alone. */
static bool pair_fits(const struct message_conversation_create *request)
{
    uint32_t count = request->member_count + (request->by.size > 0 ? 1 : 0);
    struct slice first = count == 0 ? slice_of(NULL, 0) : member_at(request, 0);
    struct slice second = {0};
    for (uint32_t i = 1; i < count; i++) {
        struct slice member = member_at(request, i);
        if (slice_equal(member, first)) {
            continue;
        }
        if (second.size > 0 && !slice_equal(member, second)) {
            return false;
        }
        second = member;
    }
    return second.size > 0 &&
           pair_generation_of(first, second, request->name) < PAIR_GENERATIONS_MAX;
}

static const char *create_problem(const struct message_conversation_create *request)
{
    if (name_problem(request->name) != NULL) {
        return "the conversation's name " NAME_RULE;
    }
    if (request->member_count + (request->by.size > 0 ? 1 : 0) > ACT_SUBJECTS_MAX) {
        return "more than 997 members in one request: create with the first, then add the others";
    }
    if (request->kind > KIND_BROADCAST) {
        return "the kind must be 1 (direct), 2 (group) or 3 (broadcast)";
    }
    if (request->if_exists > IF_EXISTS_JOIN) {
        return "if_exists must be 1 (fail) or 2 (join)";
    }
    if (request->created_at_ms > TIME_MAX_MS) {
        return "created_at is after the year 9999; give milliseconds since 1970";
    }
    if (request->by.size > 0 && name_problem(request->by) != NULL) {
        return "the creator's name " NAME_RULE;
    }
    if (!request_names_members(request->members, request->member_count)) {
        return "a member's name " NAME_RULE;
    }
    if (pair_is_named(request->name) && !pair_fits(request) && !import_members_lack_peer(request)) {
        return "names that begin with 'direct:' are reserved for the direct conversation of those "
               "two users";
    }
    if (request->encryption > ENCRYPTION_END_TO_END) {
        return "encryption must be 1 (plain) or 2 (encrypted)";
    }
    if (title_problem(request->title) != NULL) {
        return "a title " TITLE_RULE;
    }
    return details_problem(request->avatar, request->fields);
}

static bool details_keep(struct op *op, const struct message_conversation_create *request)
{
    struct act_settings *settings = &op->act->settings;
    settings->encryption = (uint8_t)request->encryption;
    settings->has_title = request->title.size > 0;
    settings->has_avatar = request->avatar.size > 0;
    settings->has_fields = request->fields.size > 0;
    return op_keep(op, request->title, &settings->title) &&
           op_keep(op, request->avatar, &settings->avatar) &&
           op_keep(op, request->fields, &settings->fields);
}

/* Whoever makes it is in it. */
static bool members_keep(struct op *op, const struct message_conversation_create *request)
{
    COLUMBA_ASSERT(op->act != NULL && request->member_count <= ACT_SUBJECTS_MAX);
    uint32_t count = request->member_count;
    struct message_member *members = op_allocate(op, (count + 1) * sizeof(*members));
    if (members == NULL) {
        return false;
    }
    if (count > 0) {
        memcpy(members, request->members, count * sizeof(*members));
    }
    if (request->by.size > 0) {
        members[count++].name = request->by;
    }
    return act_subjects_keep(op, op->act, members, count);
}

static struct id owner_of(const struct message_conversation_create *request,
                          const struct id *conversation)
{
    if (pair_is_named(request->name)) {
        return (struct id){{0}}; /* both are equal */
    }
    if (request->by.size > 0) {
        return id_of_name_beside(conversation, ID_USER, request->by);
    }
    return request->member_count == 0
               ? (struct id){{0}}
               : id_of_name_beside(conversation, ID_USER, request->members[0].name);
}

/* Waits for a read, so its names move into the operation's arena. */
static bool create_keep(struct op *op, const struct message_conversation_create *request,
                        uint16_t keyspace)
{
    COLUMBA_ASSERT(request->kind <= KIND_BROADCAST && request->name.size > 0); /* create_problem */
    struct id conversation = id_of_name(ID_CONVERSATION, request->name);
    struct act *act = op->act = op_allocate(op, sizeof(*act));
    if (act == NULL) {
        return false;
    }
    id_keyspace_set(&conversation, keyspace);
    *act = (struct act){.conversation = conversation,
                        .kind = ACT_ADD,
                        .role = MEMBER_PLAIN,
                        .creates = true,
                        .creation = {.if_exists = request->if_exists, .called = request->called},
                        .conversation_kind =
                            pair_is_named(request->name) ? KIND_DIRECT : request->kind,
                        .created_at_ms = request->created_at_ms,
                        .owner = owner_of(request, &conversation)};
    return op_keep(op, request->name, &act->name) && act_actor_keep(op, act, request->by) &&
           members_keep(op, request) && details_keep(op, request);
}

/* A claim needs a quorum of all data centres, so a service makes none at a level that was chosen to
 * do without one. */
static bool claims_name(const struct core *core, const struct op *op, const struct event *event)
{
    const struct act *act = op->act;
    return !pair_is_named(act->name) &&
           (!id_is_zero(&event->request.user) ||
            !level_is_weak(level_for_writing(core, op, &act->conversation)));
}

/* Zero: the act does not begin a later generation of a direct conversation. */
static struct id predecessor_of(const struct act *act)
{
    if (!pair_is_named(act->name)) {
        return (struct id){};
    }
    COLUMBA_ASSERT(act->subject_count == 2); /* pair_fits */
    const struct slice a = act->subjects[0].name;
    const struct slice b = act->subjects[1].name;
    const uint32_t generation = pair_generation_of(a, b, act->name);
    if (generation == 0) {
        return (struct id){};
    }
    uint8_t name[NAME_MAX_BYTES];
    const size_t size = pair_generation_name(a, b, generation - 1, name);
    return id_of_name_beside(&act->conversation, ID_CONVERSATION, slice_of(name, size));
}

void request_conversation_create(struct core *core, const struct event *event)
{
    const struct message_conversation_create *request =
        &event->request.message->conversation_create;
    const char *problem = create_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, 0);
    if (op == NULL) {
        return;
    }
    if (!create_keep(op, request, event->request.keyspace)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    creation_identify(op->act);
    op->act->creation.claims_name = claims_name(core, op, event);
    act_call_keep(core, op->act, event);
    op->act->needs_verdict = backend_check_applies(core, event, CHECK_CONVERSATION);
    op->act->is_users_own = !id_is_zero(&event->request.user);
    if (request->created_at_ms != 0 && request->by.size == 0) {
        import_members_begin(core, op);
        return;
    }
    op->act->creation.predecessor = predecessor_of(op->act);
    act_begin(core, op);
}
