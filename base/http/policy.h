/*
 * The settings that every libcurl handle gets, in nodes, gateways and the library
 * (docs/reference/outbound-http.md).
 *
 *   protocols    HTTP and HTTPS; redirects are not followed
 *   proxies      those of the environment, but never for loopback
 *   authorities  only the caller's file if there is one; otherwise SSL_CERT_FILE's and the system's
 *
 * libcurl caches the parsed authorities only if they come from one file and no folder is set.
 * Otherwise each connection parses the system's bundle, which takes 100 ms. So a handle trusts one
 * source at a time, and a failed verification is repeated with the next source.
 */
#ifndef COLUMBA_BASE_HTTP_POLICY_H
#define COLUMBA_BASE_HTTP_POLICY_H

#include <curl/curl.h>
#include <stdbool.h>

enum http_authorities {
    HTTP_AUTHORITIES_ENVIRONMENT,
    HTTP_AUTHORITIES_BUNDLE,
    HTTP_AUTHORITIES_FOLDER,
    HTTP_AUTHORITIES_COUNT,
};

/* Of one easy handle. */
struct http_policy {
    /* The library loads libcurl at run time. */
    __typeof__(curl_easy_setopt) *set;
    __typeof__(curl_easy_getinfo) *get;
    /* The source in use. Starting from the one that last succeeded saves handshakes. */
    enum http_authorities authorities;
    enum http_authorities first; /* of this request */
    bool has_ca_file;
};

/* For programs that link libcurl. */
#define HTTP_POLICY_LINKED(start)                                                                  \
    ((struct http_policy){                                                                         \
        .set = curl_easy_setopt, .get = curl_easy_getinfo, .authorities = (start)})

/* `ca_file` is a PEM file or NULL. False: no memory, or libcurl lacks an option. */
bool http_policy_apply(struct http_policy *policy, CURL *easy, const char *ca_file);
/* For S3, which is reached directly whatever the environment says. */
bool http_policy_bypass_proxy(const struct http_policy *policy, CURL *easy);
/* Call it after each transfer. True: run the transfer again, now with other authorities. The
 * handshake has failed, so the server has not seen the request. */
bool http_policy_retry(struct http_policy *policy, CURL *easy, CURLcode result);
/* What to append to libcurl's text for this result; it may be empty. */
const char *http_policy_advice(CURLcode result);

#endif
