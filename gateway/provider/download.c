#include "gateway/provider/download.h"

#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/http/policy.h"

#define TIMEOUT_MS 10000L

_Static_assert(DOWNLOAD_PROBLEM_BYTES >= CURL_ERROR_SIZE, "libcurl writes into it");

static bool part_is(const char *url, CURLUPart part, const char *value)
{
    CURLU *parsed = curl_url();
    char *text = NULL;
    const bool is_equal =
        parsed != NULL && curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_get(parsed, part, &text, 0) == CURLUE_OK && strcmp(text, value) == 0;
    curl_free(text);
    curl_url_cleanup(parsed);
    return is_equal;
}

static bool is_loopback(const char *url)
{
    return part_is(url, CURLUPART_HOST, "localhost") || part_is(url, CURLUPART_HOST, "127.0.0.1") ||
           part_is(url, CURLUPART_HOST, "[::1]");
}

bool download_url_is_safe(const char *url)
{
    return part_is(url, CURLUPART_SCHEME, "https") ||
           (part_is(url, CURLUPART_SCHEME, "http") && is_loopback(url));
}

static size_t on_data(char *data, size_t size, size_t count, void *context)
{
    struct download *download = context;
    COLUMBA_ASSERT(size == 1 && download->body_bytes <= DOWNLOAD_MAX_BYTES);
    if (count > DOWNLOAD_MAX_BYTES - download->body_bytes) {
        return 0;
    }
    memcpy(download->body + download->body_bytes, data, count);
    download->body_bytes += count;
    return count;
}

static int on_progress(void *context, curl_off_t to_receive, curl_off_t received,
                       curl_off_t to_send, curl_off_t sent)
{
    struct download *download = context;
    (void)to_receive;
    (void)received;
    (void)to_send;
    (void)sent;
    return atomic_load(&download->is_cancelled);
}

static CURLcode transfer(CURL *curl, struct download *download, const char *url)
{
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "columba-gateway");
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, download->problem);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, download);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, download);
    return http_policy_apply(curl_easy_setopt, curl, download->ca_file) ? curl_easy_perform(curl)
                                                                        : CURLE_FAILED_INIT;
}

void download_run(struct download *download, const char *url)
{
    char *problem = download->problem;
    long status = 0;
    problem[0] = '\0';
    download->body_bytes = 0;
    CURL *curl = curl_easy_init();
    const CURLcode result = curl == NULL ? CURLE_FAILED_INIT : transfer(curl, download, url);
    if (result == CURLE_OK) {
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    }
    curl_easy_cleanup(curl);
    if (status == 200) {
        problem[0] = '\0';
    } else if (result == CURLE_OK) {
        snprintf(problem, DOWNLOAD_PROBLEM_BYTES, "HTTP status %ld%s", status,
                 status / 100 == 3 ? "; redirects are not followed" : "");
    } else if (result == CURLE_WRITE_ERROR) {
        snprintf(problem, DOWNLOAD_PROBLEM_BYTES, "the response is larger than %u bytes",
                 DOWNLOAD_MAX_BYTES);
    } else if (problem[0] == '\0') {
        snprintf(problem, DOWNLOAD_PROBLEM_BYTES, "%s", curl_easy_strerror(result));
    }
}
