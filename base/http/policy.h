/*
 * The settings that every libcurl handle gets, in nodes, gateways and the library
 * (docs/reference/outbound-http.md).
 *
 *   protocols    HTTP and HTTPS; redirects are not followed
 *   proxies      those of the environment, but never for loopback
 *   authorities  one file: the caller's, or else SSL_CERT_FILE, or else the system's bundle
 *
 * No folder of authorities is set, because libcurl caches the parsed file only then. Otherwise each
 * connection parses the system's bundle, which takes 100 ms.
 */
#ifndef COLUMBA_BASE_HTTP_POLICY_H
#define COLUMBA_BASE_HTTP_POLICY_H

#include <curl/curl.h>
#include <stdbool.h>

/* curl_easy_setopt, which the library for macOS loads at run time. */
typedef CURLcode http_option_set(CURL *easy, CURLoption option, ...);

/* `ca_file` is a PEM file or NULL. False: no memory, or libcurl lacks an option. */
bool http_policy_apply(http_option_set *set, CURL *easy, const char *ca_file);
/* For S3, which is reached directly whatever the environment says. */
bool http_policy_bypass_proxy(http_option_set *set, CURL *easy);
/* What to append to libcurl's text for this result; it may be empty. */
const char *http_policy_advice(CURLcode result);

#endif
