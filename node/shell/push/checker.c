#include "node/shell/push/checker.h"

#include <stdlib.h>

#include "node/shell/node.h"
#include "node/shell/push/check_request.h"
#include "node/shell/push/check_response.h"

#define WARNING_PAUSE_MS 60000U

static struct check_verdict outage_decide(struct node *node, uint64_t check_id, const char *problem)
{
    const bool allows = node->config->send_check_allows_outage != 0;
    node->counters.send_checks_failed++;
    if (node_now_ms(node) >= node->checker.warn_after_ms) {
        node->checker.warn_after_ms = node_now_ms(node) + WARNING_PAUSE_MS;
        log_warning(node->log, "send_check", "send_check_url failed: %s. Messages are %s", problem,
                    allows ? "sent unchecked" : "rejected until it works");
    }
    return (struct check_verdict){
        .check_id = check_id,
        .error = allows ? COLUMBA_OK : ERR_UNAVAILABLE,
        .text = slice_of_text(allows ? "" : "the backend could not check the message; try again")};
}

static void on_response(void *context, uint64_t check_id, const char *problem, struct slice body)
{
    struct node *node = context;
    const struct poster_outcome outcome = poster_outcome(node->checker.poster);
    const struct check_response response = check_response_decode(&outcome, body);
    struct event event = {.type = EVENT_CHECKED, .checked = {.check_id = check_id}};
    turn_begin(node);
    node->checker.is_failing = response.decision == CHECK_OUTAGE;
    if (response.decision == CHECK_OUTAGE) {
        const char *malformed = "its response is not JSON with \"allow\": true or false";
        event.checked = outage_decide(node, check_id, problem != NULL ? problem : malformed);
    } else if (response.decision == CHECK_REJECTED) {
        node->counters.send_checks_rejected++;
        event.checked.error = ERR_REJECTED;
        event.checked.text = slice_of(response.reason, response.reason_bytes);
    }
    turn_event(node, &event);
}

/* NULL: no memory, or the keyspace was dropped. */
static char *body_make(const struct node *node, const struct check_subject *subject)
{
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_number(node->topology, id_keyspace(&subject->partition));
    return keyspace == NULL ? NULL
                            : check_request_encode(subject, keyspace->name, node->turn.unix_ms);
}

static bool check_post(struct node *node, const struct check_subject *subject)
{
    struct checker *checker = &node->checker;
    if (checker->poster == NULL && node->mode != NODE_STOPPING) {
        const struct poster_config config = {.url = node->config->send_check_url,
                                             .secret = node->config->send_check_secret,
                                             .timeout_ms = node->config->send_check_timeout_ms,
                                             .calls_max = node->config->send_check_calls_max,
                                             .response_max_bytes = CHECK_RESPONSE_MAX_BYTES,
                                             .done = on_response,
                                             .context = node};
        checker->poster = poster_create(&node->loop, &config);
    }
    char *body = checker->poster == NULL ? NULL : body_make(node, subject);
    if (body == NULL) {
        return false;
    }
    /* Not the message's id, under which a sender can try different texts. */
    const struct id id = id_of_bytes(slice_of_text(body));
    const bool is_posted = poster_post(checker->poster, &id, body, subject->check_id);
    free(body);
    return is_posted;
}

bool checker_start(struct node *node, const struct check_subject *subject,
                   struct check_verdict *out_verdict)
{
    node->counters.send_checks++;
    if (check_post(node, subject)) {
        return true;
    }
    if (node->checker.is_failing) {
        *out_verdict = outage_decide(node, subject->check_id, "too many calls are in flight");
    } else {
        node->counters.requests_refused++;
        *out_verdict = (struct check_verdict){
            .check_id = subject->check_id,
            .error = ERR_OVERLOADED,
            .text = slice_of_text("too many messages wait for the backend (send_check_calls)")};
    }
    return false;
}

void checker_close(struct node *node)
{
    poster_destroy(node->checker.poster);
    node->checker.poster = NULL;
}
