/*
 * Devices that are woken: every user has one with a token, and no session. The push service of each
 * host is slow and now and then refuses; whoever got a message as a member while the device was
 * known has to be woken for it at least once, whatever became of its coordinator, unless one of
 * the user's listeners has confirmed it in time, or it was read or deleted in time.
 *
 * The service rejects the last user's token once, and that device registers it again. The report of
 * the rejection may reach a node after that, and must then spare the new registration.
 */
#ifndef COLUMBA_SIM_PUSHES_H
#define COLUMBA_SIM_PUSHES_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/effect.h"
#include "tests/sim/world.h"

struct pushes;

/* NULL: this world has no push service. */
struct pushes *pushes_create(struct world *world, uint32_t endpoint);
void pushes_destroy(struct pushes *pushes);
/* Makes the devices known. */
void pushes_start(struct pushes *pushes);
bool pushes_is_done(const struct pushes *pushes);
/* A host's service was called for a device. False: it rejects the token. */
bool pushes_take(struct pushes *pushes, const struct push_target *target);
/* A device of the user sends its confirmation of the message. */
void pushes_confirm(struct pushes *pushes, uint32_t user, const struct id *conversation,
                    const struct id *message);
/* The user asks to move its read position. */
void pushes_read(struct pushes *pushes, uint32_t user, uint32_t conversation,
                 const struct id *up_to);
/* The message is about to be deleted for this user; UINT32_MAX: for everybody. */
void pushes_delete(struct pushes *pushes, uint32_t user, uint32_t conversation,
                   const struct id *message);
/* At the end. */
/* `dropped`: so many messages the nodes have counted as waking nobody, their queues being full. */
void pushes_check(const struct pushes *pushes, uint64_t dropped);

#endif
