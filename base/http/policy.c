#include "base/http/policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

/* A proxy would reach its own loopback, and could read what was meant to stay on this machine. */
#define LOOPBACK_HOSTS "localhost,127.0.0.0/8,::1"

struct authorities {
    const char *file;
    const char *folder;
};

/* NULL: it is unset or empty. */
static const char *variable_of(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

/* The option replaces libcurl's own reading of no_proxy, so it has to include that list. */
static bool loopback_exempt(const struct http_policy *policy, CURL *easy)
{
    const char *listed = variable_of("no_proxy");
    listed = listed != NULL ? listed : variable_of("NO_PROXY");
    if (listed == NULL) {
        return policy->set(easy, CURLOPT_NOPROXY, LOOPBACK_HOSTS) == CURLE_OK;
    }
    if (strcmp(listed, "*") == 0) { /* a wildcard only when it stands alone */
        return http_policy_bypass_proxy(policy, easy);
    }
    const size_t size = sizeof(LOOPBACK_HOSTS ",") + strlen(listed);
    char *hosts = malloc(size);
    if (hosts == NULL) {
        return false;
    }
    (void)snprintf(hosts, size, LOOPBACK_HOSTS ",%s", listed);
    const CURLcode result = policy->set(easy, CURLOPT_NOPROXY, hosts);
    free(hosts);
    return result == CURLE_OK;
}

/* False: this system lacks the source. With neither a bundle nor a folder, as on Windows, the TLS
 * library uses the system's store. */
static bool authorities_find(const struct http_policy *policy, CURL *easy,
                             struct authorities *out_found)
{
    char *bundle = NULL;
    char *folder = NULL;
    (void)policy->get(easy, CURLINFO_CAINFO, &bundle);
    (void)policy->get(easy, CURLINFO_CAPATH, &folder);
    struct authorities found = {0};
    if (policy->authorities == HTTP_AUTHORITIES_ENVIRONMENT) {
        found.file = variable_of("SSL_CERT_FILE"); /* libcurl itself does not read it */
    } else if (policy->authorities == HTTP_AUTHORITIES_BUNDLE) {
        found.file = bundle;
    } else {
        found.folder = folder;
    }
    const bool is_store = policy->authorities == HTTP_AUTHORITIES_BUNDLE && folder == NULL;
    if (found.file == NULL && found.folder == NULL && !is_store) {
        return false;
    }
    *out_found = found;
    return true;
}

static bool authorities_trust(const struct http_policy *policy, CURL *easy,
                              struct authorities trusted)
{
#ifdef _WIN32
    /* Schannel would demand a revocation list, which a private authority rarely publishes. */
    const long options = trusted.file != NULL ? CURLSSLOPT_REVOKE_BEST_EFFORT : 0;
    const CURLcode result = policy->set(easy, CURLOPT_SSL_OPTIONS, options);
#else
    const CURLcode result = policy->set(easy, CURLOPT_CAPATH, trusted.folder);
#endif
    if (result != CURLE_OK && result != CURLE_NOT_BUILT_IN) {
        return false;
    }
    return policy->set(easy, CURLOPT_CAINFO, trusted.file) == CURLE_OK;
}

static void authorities_advance(struct http_policy *policy)
{
    policy->authorities = (policy->authorities + 1) % HTTP_AUTHORITIES_COUNT;
}

bool http_policy_apply(struct http_policy *policy, CURL *easy, const char *ca_file)
{
    COLUMBA_ASSERT(easy != NULL && policy->authorities < HTTP_AUTHORITIES_COUNT);
    struct authorities trusted = {.file = ca_file};
    policy->has_ca_file = ca_file != NULL;
    /* It ends, because the bundle or the folder is always found. */
    while (ca_file == NULL && !authorities_find(policy, easy, &trusted)) {
        authorities_advance(policy);
    }
    policy->first = policy->authorities;
    if (policy->set(easy, CURLOPT_PROTOCOLS_STR, "http,https") != CURLE_OK) {
        return false;
    }
    if (policy->set(easy, CURLOPT_NOSIGNAL, 1L) != CURLE_OK) {
        return false;
    }
    if (!loopback_exempt(policy, easy)) {
        return false;
    }
    return authorities_trust(policy, easy, trusted);
}

bool http_policy_bypass_proxy(const struct http_policy *policy, CURL *easy)
{
    return policy->set(easy, CURLOPT_PROXY, "") == CURLE_OK;
}

static bool is_untrusted(CURLcode result)
{
    return result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE;
}

bool http_policy_retry(struct http_policy *policy, CURL *easy, CURLcode result)
{
    if (policy->has_ca_file || !is_untrusted(result)) {
        policy->first = policy->authorities;
        return false;
    }
    struct authorities trusted;
    do {
        authorities_advance(policy);
    } while (!authorities_find(policy, easy, &trusted));
    const bool is_set = authorities_trust(policy, easy, trusted);
    return is_set && policy->authorities != policy->first;
}

const char *http_policy_advice(CURLcode result)
{
    return is_untrusted(result) ? "; for a private authority, set SSL_CERT_FILE" : "";
}
