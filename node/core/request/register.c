/*
 * REGISTER_READ and REGISTER_CHANGE: a value that changes by compare-and-set
 * (coordinator/registers.h).
 */
#include "base/assert.h"
#include "node/core/coordinator/messages/epoch_screen.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/shared.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "ring/document.h"

static bool is_document(const struct id *id)
{
    static const struct id document = DOCUMENT_REGISTER;
    return id_equal(id, &document);
}

/* Who is in the ring is no client's to say. */
static bool is_for_nodes(const struct event *event, const struct id *id)
{
    return is_document(id) && event->request.connection != CONNECTION_OWN;
}

static size_t value_max_bytes(const struct id *id)
{
    return is_document(id) ? DOCUMENT_MAX_BYTES : REGISTER_VALUE_MAX_BYTES;
}

static void wish_admitted(struct core *core, struct op *op)
{
    const struct register_wish *wish = op->request;
    COLUMBA_ASSERT(wish->change.value.size <= value_max_bytes(&wish->change.id));
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    register_ask(core, op, &wish->change.id);
}

/* A user's read of the commit that ends an epoch. */
struct commit_read {
    struct register_wish wish; /* first, for register_ask */
    uint64_t epoch;
};

static void commit_reply(struct core *core, struct op *op)
{
    const struct register_wish *wish = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_REGISTER_STATE);
    if (message != NULL) {
        message->register_state = wish->told;
    }
    op_reply(core, op, message);
    op_end(core, op);
}

static void commit_hide(struct core *core, struct op *op)
{
    struct register_wish *wish = op->request;
    wish->told = (struct message_register_state){.revision = 0};
    commit_reply(core, op);
}

/* Each encrypted send reads the newest epoch's register. That is unset, and costs no more reads. */
static void commit_was_read(struct core *core, struct op *op)
{
    struct commit_read *read = op->request;
    struct message_register_state *state = &read->wish.told;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (state->revision == 0) {
        commit_reply(core, op);
    } else if (!op_keep(op, state->value, &state->value)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else {
        epoch_screen_begin(core, op, read->epoch, commit_reply, commit_hide);
    }
}

void request_register_read(struct core *core, const struct event *event)
{
    const struct message_register_read *request = &event->request.message->register_read;
    if (is_for_nodes(event, &request->id)) {
        request_reject(core, event, ERR_NOT_ALLOWED,
                       "this compare-and-set value is reserved for the nodes");
        return;
    }
    struct op *op = request_begin(core, event, 0, sizeof(struct commit_read));
    if (op == NULL) {
        return;
    }
    struct commit_read *read = op->request;
    struct register_wish *wish = &read->wish;
    wish->is_read = true;
    wish->change = (struct message_register_change){.id = request->id};
    const struct sharing_place place = {
        .kind = ID_REGISTER, .id = request->id, .name = request->name};
    if (!id_is_zero(&event->request.user) && sharing_epoch_of(&place, &read->epoch)) {
        wish->done = commit_was_read;
    }
    shared_read_admit(core, op, event, &place, wish_admitted);
}

void request_register_change(struct core *core, const struct event *event)
{
    const struct message_register_change *request = &event->request.message->register_change;
    if (is_for_nodes(event, &request->id)) {
        request_reject(core, event, ERR_NOT_ALLOWED,
                       "this compare-and-set value is reserved for the nodes");
        return;
    }
    if (request->value.size > value_max_bytes(&request->id)) {
        request_reject(core, event, ERR_TOO_LARGE,
                       "a compare-and-set value has at most 65,536 bytes");
        return;
    }
    if (id_is_zero(&request->operation) || request->revision == UINT64_MAX ||
        (request->is_removal && request->value.size > 0) ||
        (request->takes && (request->is_removal || request->value.size > 0))) {
        request_reject(core, event, ERR_INVALID,
                       "a compare-and-set needs an id, a revision and an optional value");
        return;
    }
    struct op *op = request_begin(core, event, 0, sizeof(struct register_wish));
    if (op == NULL) {
        return;
    }
    struct register_wish *wish = op->request;
    wish->change = *request;
    wish->change.name = slice_of(NULL, 0); /* it goes with this step */
    wish->is_taken_back = event->request.is_taken_back;
    if (!op_keep(op, request->value, &wish->change.value)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct sharing_place place = {
        .kind = ID_REGISTER, .id = request->id, .name = request->name};
    shared_write_admit(core, op, event, &place, wish_admitted);
}
