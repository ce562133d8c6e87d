#include "gateway/reload.h"

#include <columba_identity.h>

#include "base/assert.h"

/* A renewal reconnects every client, so an unchanged identity is left alone. */
static bool identity_renew(struct gateway *gateway, struct keyring *fresh)
{
    const struct gateway_config *config = gateway->config;
    if (fresh->identity == NULL || strcmp(fresh->identity, config->keyring->identity) == 0) {
        return true;
    }
    struct columba_error_info error;
    if (columba_client_set_identity(config->client, fresh->identity, &error) != COLUMBA_ERROR_OK) {
        snprintf(fresh->problem, sizeof(fresh->problem), "--identity %s: %s",
                 config->files->identity, error.text);
        return false;
    }
    /* These hold the same identity as that client, so they accept the same renewal. */
    columba_options_set_identity(config->options, fresh->identity);
    sessions_set_identity(&gateway->sessions, fresh->identity);
    return true;
}

void gateway_reload(struct gateway *gateway)
{
    struct keyring *keyring = gateway->config->keyring;
    struct keyring fresh;
    provider_refresh(&gateway->provider);
    if (!keyring_load(&fresh, gateway->config->files) || !identity_renew(gateway, &fresh)) {
        log_error(&gateway->log, "reload_failed", "%s; the previous keys stay in use",
                  fresh.problem);
        keyring_clear(&fresh);
        gateway->failed_reloads++;
        return;
    }
    COLUMBA_ASSERT((fresh.tls == NULL) == (keyring->tls == NULL));
    keyring_clear(keyring);
    *keyring = fresh;
    sodium_memzero(&fresh, sizeof(fresh));
    gateway->http.config.tls = keyring->tls;
    login_forget(&gateway->login);
    if (keyring->warning[0] != '\0') {
        log_warning(&gateway->log, "key_file", "%s", keyring->warning);
    }
    log_info(&gateway->log, "reloaded", "reloaded keys and certificates; JWT keys in use: %u",
             keyring->jwt.count);
}
