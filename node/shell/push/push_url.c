/* push_url: one POST for each batch of lines, on a thread of libuv's pool. */
#include <curl/curl.h>

#include "node/shell/node.h"

/* What the service answers is of no concern; its status is. */
static size_t answer_pass_over(char *bytes, size_t size, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return size * count;
}

static void post(struct push_call *call, CURL *curl, struct curl_slist *headers)
{
    long status = 0;
    curl_easy_setopt(curl, CURLOPT_URL, call->node->config->push_url);
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)call->body_bytes);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, call->body);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, answer_pass_over);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)PUSHER_TIMEOUT_MS);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    CURLcode failed = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (failed != CURLE_OK) {
        snprintf(call->problem, sizeof call->problem, "%s", curl_easy_strerror(failed));
    } else if (status / 100 != 2) {
        snprintf(call->problem, sizeof call->problem, "it answered with HTTP status %ld", status);
    }
}

static void post_run(uv_work_t *work)
{
    struct push_call *call = &((struct node *)work->data)->pusher.call;
    CURL *curl = curl_easy_init();
    struct curl_slist *headers = curl_slist_append(NULL, "Content-Type: application/x-ndjson");
    if (curl == NULL || headers == NULL) {
        snprintf(call->problem, sizeof call->problem, "out of memory");
    } else {
        post(call, curl, headers);
    }
    curl_slist_free_all(headers);
    curl_easy_cleanup(curl);
}

static void post_done(uv_work_t *work, int status)
{
    struct node *node = work->data;
    struct push_call *call = &node->pusher.call;
    (void)status;
    call->done(node, call->problem[0] == '\0' ? NULL : call->problem);
}

void push_url_post(struct node *node)
{
    node->pusher.work.data = node;
    uv_queue_work(&node->loop, &node->pusher.work, post_run, post_done);
}
