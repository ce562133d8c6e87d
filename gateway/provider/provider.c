#include "gateway/provider/provider.h"

#include <curl/curl.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/list.h"
#include "gateway/provider/jwks.h"

/* Anyone can send tokens with unknown keys, and must not flood the provider through us. */
#define PAUSE_MS 2000U
#define NO_KEYS "no signing key for RS256 (2048 bits or more), ES256, ES384 or EdDSA"

static void on_due(uv_timer_t *timer);

const char *provider_option(const struct provider_config *config)
{
    if (config->issuer != NULL) {
        return "--oidc-issuer";
    }
    return config->url != NULL ? "--jwks-url" : NULL;
}

static void fetch_schedule(struct provider *provider)
{
    COLUMBA_ASSERT(!provider->is_fetching);
    const bool is_urgent = provider->is_wanted || provider->problem[0] != '\0';
    const uint64_t due_ms =
        provider->ended_ms + (is_urgent ? PAUSE_MS : provider->config->refresh_s * 1000);
    const uint64_t now_ms = uv_now(provider->timer.loop);
    uv_timer_start(&provider->timer, on_due, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

/* Returns the problem, or NULL. */
static const char *keys_replace(struct provider *provider, struct slice document)
{
    uint8_t digest[sizeof(provider->digest)];
    crypto_generichash(digest, sizeof(digest), document.data, document.size, NULL, 0);
    const bool is_changed = memcmp(digest, provider->digest, sizeof(digest)) != 0;
    if (is_changed) {
        struct jws_set fresh;
        const char *problem = jwks_parse(document, &fresh);
        if (problem != NULL) {
            return problem;
        }
        jws_set_clear(&provider->keys.set);
        provider->keys.set = fresh;
        memcpy(provider->digest, digest, sizeof(digest));
        login_forget(provider->login);
    }
    if (is_changed && provider->keys.set.count == 0) {
        log_warning(provider->log, "jwks_empty", "%s has " NO_KEYS,
                    provider_option(provider->config));
    } else if (is_changed || provider->last_success + 1 < provider->fetches) {
        log_info(provider->log, "jwks_loaded", "keys in use from %s: %u",
                 provider_option(provider->config), provider->keys.set.count);
    }
    return NULL;
}

static void on_fetched(uv_work_t *work, int status)
{
    struct provider *provider = container_of(work, struct provider, work);
    struct download *download = &provider->download;
    COLUMBA_ASSERT(status == 0 && provider->is_fetching);
    provider->is_fetching = false;
    if (atomic_load(&download->is_cancelled)) {
        return;
    }
    const char *problem =
        download->problem[0] != '\0'
            ? download->problem
            : keys_replace(provider, slice_of(download->body, download->body_bytes));
    if (problem == NULL) {
        provider->last_success = provider->fetches;
    } else {
        provider->failures++;
    }
    /* A wrong issuer shows only once the provider responds, which may be after an outage. */
    const bool is_new_rejection = provider->discovery == DISCOVERY_REJECTED &&
                                  strcmp(download->problem, provider->problem) != 0;
    if (problem != NULL && (provider->last_success + 1 == provider->fetches || is_new_rejection)) {
        log_warning(provider->log, "jwks_failed", "%s: %s; retrying, with %u keys in use",
                    provider_option(provider->config), problem, provider->keys.set.count);
    }
    const char *without_failure = provider->keys.set.count == 0 ? NO_KEYS : "";
    snprintf(provider->problem, sizeof(provider->problem), "%s",
             problem != NULL ? problem : without_failure);
    provider->ended_ms = uv_now(work->loop);
    fetch_schedule(provider);
}

static void on_work(uv_work_t *work)
{
    struct provider *provider = container_of(work, struct provider, work);
    const struct provider_config *config = provider->config;
    if (config->issuer == NULL) {
        download_run(&provider->download, config->url);
        return;
    }
    char url[DISCOVERY_URL_BYTES];
    provider->discovery = discovery_run(&provider->download, config->issuer, url);
    if (provider->discovery == DISCOVERY_FOUND) {
        download_run(&provider->download, url);
    }
}

static void on_due(uv_timer_t *timer)
{
    struct provider *provider = container_of(timer, struct provider, timer);
    COLUMBA_ASSERT(!provider->is_fetching);
    provider->is_fetching = true;
    provider->is_wanted = false;
    provider->fetches++;
    uv_queue_work(timer->loop, &provider->work, on_work, on_fetched);
}

void provider_refresh(struct provider *provider)
{
    provider->is_wanted = true;
    if (provider->config != NULL && !provider->is_fetching) {
        fetch_schedule(provider);
    }
}

static bool key_request(struct login_provider *keys, uint64_t token)
{
    struct provider *provider = container_of(keys, struct provider, keys);
    struct provider_miss *miss = &provider->misses[token % PROVIDER_MISS_SLOTS];
    if (miss->token != token) {
        *miss = (struct provider_miss){token, provider->fetches};
    }
    provider_refresh(provider);
    return provider->last_success <= miss->fetches || keys->set.count == 0;
}

void provider_start(struct provider *provider, const struct provider_config *config,
                    uv_loop_t *loop, struct login *login, struct log *log)
{
    if (provider_option(config) == NULL) {
        return;
    }
    curl_global_init(CURL_GLOBAL_DEFAULT); /* a failure shows in the first fetch */
    provider->keys.key_request = key_request;
    provider->config = config;
    provider->login = login;
    provider->log = log;
    provider->download.ca_file = config->ca_file;
    login->provider = &provider->keys;
    uv_timer_init(loop, &provider->timer);
    on_due(&provider->timer);
}

bool provider_is_ready(const struct provider *provider)
{
    return provider->config == NULL || provider->keys.set.count > 0;
}

void provider_stop(struct provider *provider)
{
    if (provider->config != NULL) {
        atomic_store(&provider->download.is_cancelled, true);
        uv_close((uv_handle_t *)&provider->timer, NULL);
        provider->login->provider = NULL;
        jws_set_clear(&provider->keys.set);
    }
}
