/* columba_cas and columba_cas_read: values that change by compare-and-set. */
#include <sodium.h>

#include "client/runtime/library.h"
#include "proto/sharing.h"

static void value_told(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_register_state *state = &answer->register_state;
    /* An earlier attempt may have done it, before all that followed. */
    if (state->is_unsure && part->request.may_be_applied) {
        future_refuse(future, ERR_OUTCOME_UNKNOWN,
                      "a response was lost, and the value has changed too often since to tell "
                      "whether this call succeeded: read it");
        future->error.outcome_unknown = true;
        return;
    }
    const void *value = state->is_set ? call_copy(future, state->value) : NULL;
    if (state->is_set && value == NULL) {
        return;
    }
    future->result_kind = RESULT_CAS;
    future->result.cas = (struct columba_cas_value){.revision = state->revision,
                                                    .value = value,
                                                    .value_bytes = state->value.size,
                                                    .was_changed = state->was_changed};
    future_done(future);
}

/* Empty where the nodes do not ask for it. */
static struct slice name_shown(struct columba_future *future, const struct id *id,
                               struct slice name)
{
    return sharing_needs_name(id) ? slice_of(call_copy(future, name), name.size)
                                  : slice_of(NULL, 0);
}

static void register_submit(struct columba_future *future, const struct id *id,
                            const struct message *message)
{
    struct part *part = &future->first;
    if (future->is_done) {
        return; /* there was no memory for the name */
    }
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = *message;
    call_route(part, PARTITION_REGISTER, id);
    call_submit(future, part);
}

struct columba_future *columba_cas_read(struct columba_client *client, const char *name,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, value_told);
    struct slice kept;
    if (call_is_begun(future) && call_name(future, "value", name, &kept)) {
        struct id id = sharing_id(ID_REGISTER, kept);
        const struct message message = {
            .type = MESSAGE_REGISTER_READ,
            .register_read = {.id = id, .name = name_shown(future, &id, kept)}};
        register_submit(future, &id, &message);
    }
    return call_end(future);
}

static bool change_check(struct columba_future *future, const struct columba_cas_change *change)
{
    if (change->value_bytes > COLUMBA_CAS_VALUE_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "the value has %zu bytes, and the limit is %d",
                      change->value_bytes, COLUMBA_CAS_VALUE_MAX_BYTES);
        return false;
    }
    return true;
}

struct columba_future *columba_cas(struct columba_client *client,
                                   const struct columba_cas_change *given,
                                   const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, value_told);
    struct columba_cas_change change;
    struct slice name;
    if (!call_is_begun(future) || !call_arguments(future, given, &change, sizeof(change)) ||
        !call_name(future, "value", change.name, &name) || !change_check(future, &change)) {
        return call_end(future);
    }
    const void *value = call_copy(future, slice_of(change.value, change.value_bytes));
    if (value == NULL) {
        return call_end(future);
    }
    struct id id = sharing_id(ID_REGISTER, name);
    struct message message = {.type = MESSAGE_REGISTER_CHANGE,
                              .register_change = {.id = id,
                                                  .revision = change.revision,
                                                  .value = slice_of(value, change.value_bytes),
                                                  .is_removal = change.value == NULL,
                                                  .name = name_shown(future, &id, name)}};
    randombytes_buf(message.register_change.operation.bytes, ID_BYTES);
    register_submit(future, &id, &message);
    return call_end(future);
}
