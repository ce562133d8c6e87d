#include "gateway/methods/suspension.h"

/* Spares a busy backend the read. */
#define REMEMBERED_MS 1000U
/* GetIdentity responds even while the cluster does not. */
#define OPTIONAL_TIMEOUT_MS 1000U

bool suspension_must_be_read(const struct call *call)
{
    const struct gateway *gateway = call->gateway;
    if (call->method->start != NULL ? !call->claims.is_admin : !gateway->is_ready) {
        return false;
    }
    const struct columba_id user = columba_user_id(call->claims.user);
    return uv_now(&gateway->loop) >= gateway->unsuspended.until_ms ||
           memcmp(&user, &gateway->unsuspended.user, sizeof(user)) != 0;
}

/* Any request on the user's behalf would do. */
struct columba_future *suspension_read(const struct call *call)
{
    struct columba_call_as options = COLUMBA_CALL_AS(call->claims.user, NULL);
    options.call.timeout_ms =
        call->method->start != NULL ? call->options.call.timeout_ms : OPTIONAL_TIMEOUT_MS;
    return columba_presence_get(call->client, call->claims.user, &options.call);
}

bool suspension_check(struct call *call)
{
    if (call->status.code == STATUS_OK) {
        call->gateway->unsuspended.user = columba_user_id(call->claims.user);
        call->gateway->unsuspended.until_ms = uv_now(&call->gateway->loop) + REMEMBERED_MS;
    } else if (call->method->start == NULL && call->status.cause != COLUMBA_ERROR_SUSPENDED) {
        call->status = (struct status){0};
    }
    return call->status.code == STATUS_OK;
}
