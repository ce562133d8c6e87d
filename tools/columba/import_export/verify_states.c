#include "tools/columba/import_export/verify_states.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tools/import/chat_options.h"

#define DIFFERENCE_BYTES 96

/* One read of an inbox. */
struct job {
    struct verify_states *states;
    size_t unread;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char user[COLUMBA_NAME_MAX_BYTES + 1];
};

static void point_out(struct verify_states *states, const char *conversation, const char *user,
                      const char *what)
{
    if (*states->problems < CHAT_PROBLEMS_SHOWN) {
        tool_say(states->members.tool, "%s: member '%s': %s", conversation, user, what);
    }
    *states->problems += 1;
    states->different++;
}

static void inbox_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct job *job = user;
    const struct columba_inbox_page *page = columba_future_inbox(future);
    (void)flight;
    if (page == NULL) {
        member_states_fail(&job->states->members, "reading an inbox", future);
    } else if (page->count == 0) {
        point_out(job->states, job->conversation, job->user, "the inbox lacks the conversation");
    } else if (page->entries[0].has_unread && page->entries[0].unread != job->unread) {
        char what[DIFFERENCE_BYTES];
        snprintf(what, sizeof(what), "has %u unread messages, but %zu in the file",
                 page->entries[0].unread, job->unread);
        point_out(job->states, job->conversation, job->user, what);
    }
    free(job);
}

static void inbox_check(struct verify_states *states, const struct member_state *member)
{
    struct job *job = malloc(sizeof(*job));
    struct columba_future *future = NULL;
    if (job != NULL) {
        *job = (struct job){.states = states, .unread = member->unread->count};
        snprintf(job->conversation, sizeof(job->conversation), "%s", member->conversation->name);
        snprintf(job->user, sizeof(job->user), "%s", member->stored->name);
        const struct columba_inbox_read read = {.user = job->user,
                                                .conversation = job->conversation};
        future = columba_inbox(states->members.tool->client, &read, NULL);
    }
    if (!member_states_submit(&states->members, future, 0, inbox_landed, job)) {
        free(job);
    }
}

static int order(const struct columba_id *a, const struct columba_id *b)
{
    return memcmp(a->bytes, b->bytes, sizeof(a->bytes));
}

/* NULL: there is none. */
static const char *receipt_difference(const struct member_state *member)
{
    const struct columba_member *stored = member->stored;
    const int read = order(&stored->read_up_to, &member->expected.read_up_to);
    if (read != 0) {
        return read > 0 ? "has read more than in the file" : "has read less than in the file";
    }
    /* What was read was delivered. */
    const bool is_read_further = order(&stored->read_up_to, &stored->delivered_up_to) > 0;
    const int delivered = order(is_read_further ? &stored->read_up_to : &stored->delivered_up_to,
                                &member->expected.delivered_up_to);
    if (delivered != 0) {
        return delivered > 0 ? "has received more than in the file"
                             : "has received less than in the file";
    }
    return NULL;
}

static void member_check(void *user, const struct member_state *member)
{
    struct verify_states *states = user;
    const char *difference = receipt_difference(member);
    if (difference != NULL) {
        point_out(states, member->conversation->name, member->stored->name, difference);
    } else {
        inbox_check(states, member);
    }
}

bool verify_states_check(struct verify_states *states)
{
    struct member_states *members = &states->members;
    COLUMBA_ASSERT(members->log->has_states);
    for (size_t i = 0; i < members->log->conversation_count; i++) {
        const struct chat_conversation *conversation = &members->log->conversations[i];
        if (member_states_add(members, conversation) && conversation->until_ms == 0 &&
            members->timeline.count > 0) {
            member_states_visit(members, conversation, member_check, states);
        }
    }
    flight_wait_for_all(members->flight);
    return !members->has_failed;
}
