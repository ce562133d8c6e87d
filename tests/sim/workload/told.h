/*
 * What a host tells a device: an event that is on no disk could be told, and then never have
 * happened. As the answer leaves it is in a host's log, or what it tells of is on a quorum.
 */
#ifndef COLUMBA_SIM_TOLD_H
#define COLUMBA_SIM_TOLD_H

#include "tests/sim/host/host.h"

void told_check(const struct host *host, const struct message_sync_events *events);
/* … and a sender: while its range moves, a replica that stays has the message on its disk. */
void told_check_acknowledged(const struct host *host, const struct host_send *send);

#endif
