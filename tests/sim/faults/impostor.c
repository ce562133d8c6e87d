#include "tests/sim/faults/impostor.h"

#include <string.h>

#include "node/core/state.h"
#include "tests/sim/host/host.h"
#include "tests/sim/faults/lies.h"

#define FORGED_PERMILLE 100u
#define ALTERED_PERMILLE 20u
#define DOUBLED_PERMILLE 20u

static bool strikes(struct host *host, uint32_t permille)
{
    const struct world *world = host->world;
    return world_has(world, EXTRA_IMPOSTORS) && !world->is_calm &&
           world->plan.climate == CLIMATE_FOUL && random_chance(&host->impostor.random, permille);
}

/* NULL: it is over, or is not watched. */
static struct impostor_question *question_of(struct host *host, uint64_t request_id)
{
    const struct op *op = op_find_running(host->core, request_id);
    bool is_watched = op != NULL && op->index < IMPOSTOR_OPERATIONS;
    return is_watched ? &host->impostor.questions[op->index] : NULL;
}

static struct message relayed_make(struct host *host, const struct effect *send)
{
    const struct message_write *write = &send->send.message->write;
    const struct id *named = write->relay_count > 0
                                 ? &write->relay[0]
                                 : cluster_host_id(&host->core->cluster, send->send.node);
    return (struct message){.type = MESSAGE_RELAYED,
                            .relayed = {.operation = send->send.request_id, .host = *named}};
}

/* What does harm if it is believed: all is done, and there is nothing. It points to nothing. */
static struct message answer_make(const struct message *question)
{
    const struct message_ballot *ballot = &question->ballot;
    switch (question->type) {
    case MESSAGE_READ:
        return (struct message){.type = MESSAGE_ROWS};
    case MESSAGE_LOG_READ:
        return (struct message){
            .type = MESSAGE_LOG,
            .log = {.incarnation = question->log_read.incarnation, .up_to = UINT64_MAX - 1}};
    case MESSAGE_LOGS_READ:
        return (struct message){.type = MESSAGE_LOGS};
    case MESSAGE_COMPARE:
        return (struct message){.type = MESSAGE_COMPARED, .compared = {.is_rebuilding = true}};
    case MESSAGE_LISTENING:
        return (struct message){.type = MESSAGE_LISTENING,
                                .listening = {.user = question->listening.user,
                                              .listens = true,
                                              .confirmed = slice_of_text("any device's id.")}};
    case MESSAGE_BALLOT:
        return (struct message){
            .type = MESSAGE_VOTE,
            .vote = {.is_granted = ballot->step != BALLOT_READ,
                     .promised = ballot->number,
                     .accepted = ballot->step == BALLOT_ACCEPT ? ballot->number : 0}};
    default:
        return (struct message){.type = MESSAGE_WRITTEN};
    }
}

void impostor_overhear(struct host *host, const struct effect *send)
{
    struct impostor_question *question =
        world_has(host->world, EXTRA_IMPOSTORS) ? question_of(host, send->send.request_id) : NULL;
    if (question == NULL) {
        return;
    }
    if (question->request_id != send->send.request_id) {
        *question = (struct impostor_question){.request_id = send->send.request_id};
    }
    host_set_add(&question->asked, send->send.node);
    if (!strikes(host, FORGED_PERMILLE)) {
        return;
    }
    bool relays =
        send->send.message->type == MESSAGE_WRITE && random_chance(&host->impostor.random, 700);
    const struct message forged =
        relays ? relayed_make(host, send) : answer_make(send->send.message);
    struct input *input = host_input(host, INPUT_FORGED, slice_of(&forged, sizeof forged));
    input->number = send->send.request_id;
    input->from = send->send.node;
}

/* Who has been asked by now may say what it likes of itself: nobody could tell. */
static bool is_impostor(struct host *host, uint16_t node, const struct input *input,
                        const struct message *forged)
{
    const struct cluster *cluster = &host->core->cluster;
    const struct impostor_question *question = question_of(host, input->number);
    if (question == NULL || question->request_id != input->number || node == host->index ||
        node == input->from || cluster->peers[node].position == POSITION_NONE) {
        return false;
    }
    return forged->type == MESSAGE_RELAYED
               ? !id_equal(cluster_host_id(cluster, node), &forged->relayed.host)
               : !host_set_has(&question->asked, node);
}

void impostor_step(struct host *host, const struct input *input)
{
    struct message forged;
    memcpy(&forged, input->bytes, sizeof forged);
    uint16_t node = (uint16_t)random_under(&host->impostor.random, host->core->cluster.peer_count);
    if (!is_impostor(host, node, input, &forged)) {
        return;
    }
    trace_note(&host->world->trace, "host %u hears a %s of %u, though it has asked %u", host->index,
               message_type_name(forged.type), node, input->from);
    struct event event = {
        .type = EVENT_ANSWER,
        .answer = {.node = node, .request_id = input->number, .message = &forged}};
    if (forged.type == MESSAGE_RELAYED) { /* nobody answers it, on whichever connection */
        event = (struct event){
            .type = EVENT_REQUEST,
            .request = {.connection = CONNECTION_OWN, .node = node, .message = &forged}};
    }
    core_step(host->core, &event);
}

bool impostor_reply(struct host *host, const struct effect *reply)
{
    struct message answer = *reply->reply.message;
    bool is_altered = strikes(host, ALTERED_PERMILLE) &&
                      host_link_is_of_peer(host, reply->reply.connection) &&
                      lies_alter_others(&host->impostor.random, &answer);
    bool is_doubled = !is_altered && strikes(host, DOUBLED_PERMILLE) &&
                      host_link_is_of_peer(host, reply->reply.connection);
    if (is_altered || is_doubled) {
        trace_note(&host->world->trace, "host %u %s a %s", host->index,
                   is_altered ? "alters" : "doubles",
                   message_type_name(reply->reply.message->type));
        host_frame_send(host, reply->reply.connection, reply->reply.request_id, &answer);
    }
    return is_altered && random_chance(&host->impostor.random, 700);
}
