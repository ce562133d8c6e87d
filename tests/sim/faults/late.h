/*
 * Late sends (node/core/request/send_late.h). Each message has an old id, and several attempts race
 * through different hosts, some as a first attempt that is still in flight.
 *
 * Checked: all attempts are acknowledged with one id; the history has the message once, under that
 * id, and no fence; a message whose attempts were all late does not keep its id.
 */
#ifndef COLUMBA_SIM_LATE_H
#define COLUMBA_SIM_LATE_H

#include "tests/sim/world.h"

/* NULL without the extra. */
struct late_sender *late_sender_create(struct world *world, uint32_t endpoint);
void late_sender_destroy(struct late_sender *sender);

#endif
