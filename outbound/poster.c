#include "outbound/poster.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/http/policy.h"
#include "outbound/transfer_thread.h"
#include "proto/webhook/signature.h"

#define PROBLEM_BYTES 192U
/* So that a changed file of authorities takes effect without a restart. */
#define AUTHORITIES_CACHED_S 300L

struct poster {
    struct poster_config config;
    struct transfer_thread *thread;
    struct list calls;
    uint64_t call_count;
    struct poster_outcome outcome;
};

struct poster_call {
    struct list link;
    struct transfer transfer;
    struct curl_slist *headers;
    uint64_t tag;
    char *response;
    size_t response_bytes;
    size_t response_max_bytes;
    bool is_truncated;
};

static void call_clear(struct poster *poster, struct poster_call *call)
{
    COLUMBA_ASSERT(poster->call_count > 0);
    curl_easy_cleanup(call->transfer.curl);
    curl_slist_free_all(call->headers);
    list_remove(&call->link);
    poster->call_count--;
}

static void call_free(struct poster_call *call)
{
    free(call->response);
    free(call);
}

static struct poster_outcome outcome_of(const struct poster_call *call)
{
    struct poster_outcome outcome = {.is_complete = call->transfer.result == CURLE_OK,
                                     .is_truncated = call->is_truncated};
    curl_off_t retry_after_s = 0;
    curl_easy_getinfo(call->transfer.curl, CURLINFO_RESPONSE_CODE, &outcome.status);
    curl_easy_getinfo(call->transfer.curl, CURLINFO_RETRY_AFTER, &retry_after_s);
    outcome.retry_after_s = retry_after_s > 0 ? (uint64_t)retry_after_s : 0;
    return outcome;
}

static void call_finish(void *context, struct transfer *transfer)
{
    struct poster *poster = context;
    struct poster_call *call = container_of(transfer, struct poster_call, transfer);
    const CURLcode result = transfer->result;
    poster->outcome = outcome_of(call);
    char problem[PROBLEM_BYTES] = "";
    if (result != CURLE_OK) {
        (void)snprintf(problem, sizeof(problem), "%s%s", curl_easy_strerror(result),
                       http_policy_advice(result));
    } else if (poster->outcome.status / 100 != 2) {
        (void)snprintf(problem, sizeof(problem), "HTTP status %ld", poster->outcome.status);
    }
    call_clear(poster, call);
    poster->config.done(poster->config.context, call->tag, problem[0] == '\0' ? NULL : problem,
                        slice_of(call->response, call->response_bytes));
    call_free(call);
}

static size_t response_append(char *bytes, size_t size, size_t count, void *context)
{
    struct poster_call *call = context;
    COLUMBA_ASSERT(size == 1 && call->response_bytes <= call->response_max_bytes);
    const size_t free_bytes = call->response_max_bytes - call->response_bytes;
    const size_t kept = count < free_bytes ? count : free_bytes;
    call->is_truncated = call->is_truncated || kept < count;
    if (kept == 0) {
        return count;
    }
    char *grown = realloc(call->response, call->response_bytes + kept);
    if (grown == NULL) {
        return 0;
    }
    memcpy(grown + call->response_bytes, bytes, kept);
    call->response = grown;
    call->response_bytes += kept;
    return count;
}

static bool call_prepare(const struct poster_config *config, struct poster_call *call,
                         const struct id *id, const char *body)
{
    CURL *curl = curl_easy_init();
    call->transfer.curl = curl;
    call->headers = curl_slist_append(NULL, config->is_lines ? "Content-Type: application/x-ndjson"
                                                             : "Content-Type: application/json");
    if (curl == NULL || call->headers == NULL || !http_policy_apply(curl_easy_setopt, curl, NULL)) {
        return false;
    }
    if (*config->secret != '\0' &&
        !webhook_sign(call->headers, config->secret, id, slice_of_text(body))) {
        return false;
    }
    curl_easy_setopt(curl, CURLOPT_URL, config->url);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)config->timeout_ms);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "columba");
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, call->headers);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, response_append);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, call);
    curl_easy_setopt(curl, CURLOPT_CA_CACHE_TIMEOUT, AUTHORITIES_CACHED_S);
    /* Otherwise a timeout holds up all calls until a hanging DNS lookup has ended. */
    curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
    return curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, body) == CURLE_OK;
}

bool poster_post(struct poster *poster, const struct id *id, const char *body, uint64_t tag)
{
    const struct poster_config *config = &poster->config;
    struct poster_call *call =
        poster->call_count < config->calls_max ? malloc(sizeof(*call)) : NULL;
    if (call == NULL) {
        return false;
    }
    *call = (struct poster_call){.tag = tag, .response_max_bytes = config->response_max_bytes};
    list_append(&poster->calls, &call->link);
    poster->call_count++;
    if (!call_prepare(config, call, id, body)) {
        call_clear(poster, call);
        call_free(call);
        return false;
    }
    transfer_thread_start(poster->thread, &call->transfer);
    return true;
}

struct poster_outcome poster_outcome(const struct poster *poster)
{
    return poster->outcome;
}

struct poster *poster_create(uv_loop_t *loop, const struct poster_config *config)
{
    curl_global_init(CURL_GLOBAL_DEFAULT); /* a failure shows in the first call */
    struct poster *poster = malloc(sizeof(*poster));
    if (poster == NULL) {
        return NULL;
    }
    *poster = (struct poster){.config = *config};
    if (config->response_max_bytes == 0) {
        poster->config.response_max_bytes = POSTER_RESPONSE_MAX_BYTES;
    }
    list_init(&poster->calls);
    poster->thread = transfer_thread_create(loop, config->calls_max, call_finish, poster);
    if (poster->thread == NULL) {
        free(poster);
        return NULL;
    }
    return poster;
}

void poster_destroy(struct poster *poster)
{
    if (poster == NULL) {
        return;
    }
    transfer_thread_destroy(poster->thread);
    list_for_each_safe(link, &poster->calls)
    {
        struct poster_call *call = container_of(link, struct poster_call, link);
        call_clear(poster, call);
        call_free(call);
    }
    free(poster);
}
