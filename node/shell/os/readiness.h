/*
 * Tells the service manager that the node is ready, by the protocol of sd_notify(3). libsystemd is
 * not used because it opens a socket for each message, and the sandbox allows no new Unix socket.
 */
#ifndef COLUMBA_NODE_SHELL_READINESS_H
#define COLUMBA_NODE_SHELL_READINESS_H

#include "base/log.h"

/* Connects to NOTIFY_SOCKET and removes that variable, so that no child inherits it. Call it before
 * the sandbox is entered. -1: there is no manager, or it cannot be reached, which is logged. */
int readiness_open(struct log *log);
/* Sends READY=1, closes the socket and sets it to -1. Does nothing with -1. */
void readiness_report(int *socket);

#endif
