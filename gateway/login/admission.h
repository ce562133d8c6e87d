/*
 * The device of an HTTP request. Where the token alone does not settle it, the cluster checks the
 * device first (columba_login_accept), and the request waits. The result is cached as a lease.
 */
#ifndef COLUMBA_GATEWAY_LOGIN_ADMISSION_H
#define COLUMBA_GATEWAY_LOGIN_ADMISSION_H

#include "gateway/http/http.h"
#include "gateway/login/login.h"

#define ADMISSION_NAME_HEADER "Columba-Device"
#define ADMISSION_SECRET_HEADER "Columba-Device-Secret"
/* The cache is direct-mapped. A device that loses its slot is checked again. */
#define ADMISSION_SLOTS 65536U

struct admissions {
    struct admission_lease {
        struct id key; /* of all that was checked */
        uint64_t checked_ms;
    } leases[ADMISSION_SLOTS];
    const struct admission *current; /* of the request that is being routed */
};

struct gateway;
typedef void (*admission_route)(struct gateway *gateway, struct http_request *request);

/* Calls `route`, at once or after the check, and also if that has failed. */
void admission_begin(struct gateway *gateway, struct http_request *request, admission_route route);
/* Inside that call: the request's user and device. False: see `status`. */
bool admission_claims(const struct gateway *gateway, struct claims *out_claims,
                      struct status *status);

#endif
