#include "tools/columba/import_export/member_states.h"

#include <stdlib.h>

#include "base/assert.h"
#include "tools/columba/columba_commands.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/disk_table.h"

struct walk {
    struct member_states *states;
    const struct columba_conversation *conversation;
    json_t *names; /* of the table's members */
    struct chat_unread *unread;
    member_states_visitor visit;
    void *user;
};

/* Returns false. */
static bool out_of_memory(struct member_states *states)
{
    tool_say(states->tool, "out of memory");
    states->has_failed = true;
    return false;
}

bool member_states_add(struct member_states *states, const struct chat_conversation *part)
{
    COLUMBA_ASSERT(states->log->has_states);
    return !states->has_failed &&
           (chat_timeline_add(&states->timeline, part) || out_of_memory(states));
}

bool member_states_find(struct member_states *states, const char *conversation, const char *user,
                        struct chat_state *out_state)
{
    if (!states->has_failed &&
        !chat_state_find(&states->timeline, states->log, conversation, user, out_state)) {
        tool_say(
            states->tool,
            "cannot search the rows of --inbox: %s; set TMPDIR to a folder with more free space",
            states->log->inbox->problem);
        states->has_failed = true;
    }
    return !states->has_failed;
}

static bool member_visit(struct tool *tool, void *user, const struct columba_member *stored)
{
    const struct walk *walk = user;
    struct member_state member = {
        .conversation = walk->conversation, .stored = stored, .unread = walk->unread};
    (void)tool;
    if (json_object_get(walk->names, stored->name) != NULL &&
        member_states_find(walk->states, walk->conversation->name, stored->name,
                           &member.expected)) {
        chat_state_unread(&walk->states->timeline, &member.expected, walk->unread);
        walk->visit(walk->user, &member);
    }
    return !walk->states->has_failed;
}

/* NULL: no memory. */
static json_t *names_of(const struct chat_conversation *conversation)
{
    json_t *names = json_object();
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        if (!member->has_left &&
            json_object_set_new_nocheck(names, member->name, json_true()) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

bool member_states_visit(struct member_states *states, const struct chat_conversation *conversation,
                         member_states_visitor visit, void *user)
{
    COLUMBA_ASSERT(conversation->until_ms == 0);
    struct tool *tool = states->tool;
    struct columba_future *found =
        chat_answer_wait(tool, columba_conversation_get(tool->client, conversation->name, NULL),
                         conversation->name, &states->has_failed);
    if (found == NULL) {
        return !states->has_failed;
    }
    struct walk walk = {.states = states,
                        .conversation = columba_future_conversation(found),
                        .names = names_of(conversation),
                        .unread = malloc(sizeof(*walk.unread)),
                        .visit = visit,
                        .user = user};
    if (walk.names == NULL || walk.unread == NULL) {
        out_of_memory(states);
    } else if (!command_each_member(tool, conversation->name, NULL, member_visit, &walk)) {
        states->has_failed = true;
    }
    free(walk.unread);
    json_decref(walk.names);
    columba_future_destroy(found);
    return !states->has_failed;
}

bool member_states_submit(struct member_states *states, struct columba_future *future, size_t bytes,
                          flight_landed landed, void *job)
{
    if (!flight_submit(states->flight, future, bytes, landed, job)) {
        return out_of_memory(states);
    }
    flight_wait_for_room(states->flight);
    return true;
}

void member_states_fail(struct member_states *states, const char *doing,
                        const struct columba_future *future)
{
    COLUMBA_ASSERT(columba_future_code(future) != COLUMBA_ERROR_OK);
    if (!states->has_failed) {
        tool_say_error(states->tool, doing, columba_future_error(future));
    }
    states->has_failed = true;
}

void member_states_clear(struct member_states *states)
{
    chat_timeline_clear(&states->timeline);
}
