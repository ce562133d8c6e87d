#include "node/core/request/shared.h"

#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/machine/answer.h"

void shared_write_admit(struct core *core, struct op *op, const struct event *event,
                        const struct sharing_place *place, op_next *next)
{
    COLUMBA_ASSERT(place->kind == ID_REGISTER || place->kind == ID_WIDE);
    const struct id *user = &event->request.user;
    struct id conversation;
    if (id_is_zero(user) || !sharing_needs_name(&place->id) || sharing_is_private(place, user)) {
        next(core, op); /* a service's, or the user's own; or request_may has judged it */
        return;
    }
    switch (sharing_writers_of(place, &conversation)) {
    case WRITERS_MEMBERS:
        admission_begin(core, op, &conversation, user, ADMIT_PRESENT, next);
        break;
    case WRITERS_CLAIMANTS:
        COLUMBA_ASSERT(event->request.message->type == MESSAGE_REGISTER_CHANGE);
        if (throttle_lets_claim(core, op, user, &event->request.message->register_change)) {
            next(core, op);
        }
        break;
    case WRITERS_NONE:
        op_refuse(core, op, ERR_FORBIDDEN,
                  "only members may write an encrypted conversation's data, and this request does "
                  "not identify the conversation");
        break;
    }
}

void shared_read_admit(struct core *core, struct op *op, const struct event *event,
                       const struct sharing_place *place, op_next *next)
{
    COLUMBA_ASSERT(place->kind == ID_REGISTER || place->kind == ID_WIDE);
    const struct id *user = &event->request.user;
    struct id conversation;
    const bool is_judged = id_is_zero(user) || !sharing_needs_name(&place->id);
    switch (is_judged ? READERS_THIS_USER : sharing_readers_of(place, user, &conversation)) {
    case READERS_MEMBERS:
        admission_begin(core, op, &conversation, user, ADMIT_MARKING, next);
        break;
    case READERS_THIS_USER:
        next(core, op);
        break;
    case READERS_NOT_THIS_USER:
        op_refuse(core, op, ERR_FORBIDDEN,
                  "only members may read an encrypted conversation's data, and only a device's "
                  "user may read its welcomes");
        break;
    }
}
