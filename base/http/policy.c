#include "base/http/policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

/* A proxy would reach its own loopback, and could read what was meant to stay on this machine. */
#define LOOPBACK_HOSTS "localhost,127.0.0.0/8,::1"

/* NULL: it is unset or empty. */
static const char *variable_of(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : NULL;
}

/* The option replaces libcurl's own reading of no_proxy, so it has to include that list. */
static bool loopback_exempt(http_option_set *set, CURL *easy)
{
    const char *listed = variable_of("no_proxy");
    listed = listed != NULL ? listed : variable_of("NO_PROXY");
    if (listed == NULL) {
        return set(easy, CURLOPT_NOPROXY, LOOPBACK_HOSTS) == CURLE_OK;
    }
    if (strcmp(listed, "*") == 0) { /* a wildcard only when it stands alone */
        return http_policy_bypass_proxy(set, easy);
    }
    const size_t size = sizeof(LOOPBACK_HOSTS ",") + strlen(listed);
    char *hosts = malloc(size);
    if (hosts == NULL) {
        return false;
    }
    (void)snprintf(hosts, size, LOOPBACK_HOSTS ",%s", listed);
    const CURLcode result = set(easy, CURLOPT_NOPROXY, hosts);
    free(hosts);
    return result == CURLE_OK;
}

static bool authorities_trust(http_option_set *set, CURL *easy, const char *ca_file)
{
    const char *file = ca_file != NULL ? ca_file : variable_of("SSL_CERT_FILE");
#ifdef _WIN32
    /* Schannel would demand a revocation list, which a private authority rarely publishes. */
    const long options = file != NULL ? CURLSSLOPT_REVOKE_BEST_EFFORT : 0;
    const CURLcode result = set(easy, CURLOPT_SSL_OPTIONS, options);
#else
    const CURLcode result = set(easy, CURLOPT_CAPATH, (const char *)NULL);
#endif
    return (result == CURLE_OK || result == CURLE_NOT_BUILT_IN) &&
           (file == NULL || set(easy, CURLOPT_CAINFO, file) == CURLE_OK);
}

bool http_policy_apply(http_option_set *set, CURL *easy, const char *ca_file)
{
    COLUMBA_ASSERT(easy != NULL);
    return set(easy, CURLOPT_PROTOCOLS_STR, "http,https") == CURLE_OK &&
           set(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK && loopback_exempt(set, easy) &&
           authorities_trust(set, easy, ca_file);
}

bool http_policy_bypass_proxy(http_option_set *set, CURL *easy)
{
    return set(easy, CURLOPT_PROXY, "") == CURLE_OK;
}

const char *http_policy_advice(CURLcode result)
{
    const bool is_untrusted =
        result == CURLE_PEER_FAILED_VERIFICATION || result == CURLE_SSL_CACERT_BADFILE;
    return is_untrusted ? "; for a private authority, set SSL_CERT_FILE" : "";
}
