/* What an application tells the client about its network and its own life cycle. */
#include "client/runtime/held_files.h"
#include "client/runtime/http.h"
#include "client/runtime/login.h"

enum columba_error_code columba_options_set_single_address(struct columba_options *options)
{
    if (options == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    options->is_single_address = true;
    return COLUMBA_ERROR_OK;
}

void columba_client_suspend(struct columba_client *client)
{
    if (!library_is_own(client) || client->is_suspended) {
        return;
    }
    client->is_suspended = true;
    held_files_release(client);
    http_pool_close(client);
    library_now(client);
    client_suspend(client->core);
    library_effects(client);
    library_wake(client);
}

enum columba_error_code columba_client_resume(struct columba_client *client,
                                              struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    const char *refusal = library_refusal(client);
    if (refusal != NULL) {
        error_fill(error, ERR_INVALID, "%s", refusal);
        return error->code;
    }
    if (client->is_suspended) {
        /* The core comes first, because a store makes calls as soon as it has its file. */
        client->is_suspended = false;
        library_now(client);
        client_resume(client->core);
        if (!held_files_take(client, error)) {
            columba_client_suspend(client);
            return error->code;
        }
        alarms_retry(client);
        login_hasten(client->login);
        library_wake(client);
    }
    error_fill(error, COLUMBA_OK, "%s", "");
    return error->code;
}

void columba_client_network_changed(struct columba_client *client)
{
    if (!library_is_own(client) || client->is_suspended) {
        return;
    }
    client->resolver.is_stale = true; /* the new network has its own name servers */
    http_pool_close(client);
    library_now(client);
    client_reconnect(client->core, "the network changed");
    library_effects(client);
    alarms_retry(client);
    login_hasten(client->login);
    library_wake(client);
}
