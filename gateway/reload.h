/* SIGHUP: new keys and certificates, without closing an HTTP connection. */
#ifndef COLUMBA_GATEWAY_RELOAD_H
#define COLUMBA_GATEWAY_RELOAD_H

#include "gateway/gateway.h"

/* Applies all files or, if one is unusable, none. Logs the outcome. */
void gateway_reload(struct gateway *gateway);

#endif
