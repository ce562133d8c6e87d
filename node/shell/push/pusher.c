#include "node/shell/push/pusher.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/node.h"
#include "node/shell/push/line.h"

static bool line_is_erased(const struct push_line *line, const struct erasure *erasure)
{
    const struct id *subject = &erasure->subject;
    if (line->is_end || id_keyspace(&line->conversation) != id_keyspace(subject)) {
        return false;
    }
    return erasure->scope == ERASE_CONVERSATION
               ? id_equal(&line->conversation, subject)
               : id_equal(&line->user, subject) || message_id_is_of_sender(&line->message, subject);
}

static void lines_erase(struct pusher *pusher, struct list *lines, const struct erasure *erasure)
{
    list_for_each_safe(link, lines)
    {
        struct push_line *line = container_of(link, struct push_line, link);
        if (line_is_erased(line, erasure)) {
            pusher->suspects = 0; /* it may have been the bad one */
            (void)line_drop(pusher, lines, line);
        }
    }
}

/* A call or a pass refers to lines, so none may move or go. */
static bool is_busy(const struct pusher *pusher)
{
    return pusher->handing > 0 || pusher->backlog.count > 0;
}

static void erasure_apply(struct pusher *pusher)
{
    while (pusher->erasure_count > 0 && !is_busy(pusher)) {
        pusher->erasure_count--;
        lines_erase(pusher, &pusher->lines, &pusher->erasures[pusher->erasure_count]);
        lines_erase(pusher, &pusher->held, &pusher->erasures[pusher->erasure_count]);
    }
}

bool pusher_erase(struct node *node, const struct erasures *erasures, size_t *given)
{
    struct pusher *pusher = &node->pusher;
    if (!pusher->is_open || pusher->count == 0) {
        return true;
    }
    for (; *given < erasures->count && pusher->erasure_count < PUSHER_ERASURES_MAX; (*given)++) {
        pusher->erasures[pusher->erasure_count] = erasures->all[*given];
        pusher->erasure_count++;
    }
    erasure_apply(pusher);
    return *given == erasures->count && pusher->erasure_count == 0;
}

/* ---- handing over ---- */

static bool is_held(struct pusher *pusher, const struct id *message)
{
    list_for_each(link, &pusher->held)
    {
        if (id_equal(&container_of(link, struct push_line, link)->message, message)) {
            return true;
        }
    }
    return false;
}

static void lines_taken(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    uint32_t taken = pusher->handing;
    pusher->handing = 0;
    for (uint32_t i = 0; i < taken; i++) {
        struct push_line *line = container_of(pusher->lines.next, struct push_line, link);
        list_remove(&line->link);
        if (line->is_end && is_held(pusher, &line->message)) {
            list_append(&pusher->held, &line->link);
            continue;
        }
        pusher->count -= line->is_end ? 0 : 1;
        pusher->held_count -= line->tries > 0 ? 1 : 0;
        node->counters.pushes_collapsed += line->is_covered ? 1 : 0;
        if (line->is_end) {
            turn_event(node, &(struct event){.type = EVENT_PUSHED,
                                             .pushed = {.conversation = line->conversation,
                                                        .message = line->message,
                                                        .is_done = !line->is_cut}});
        }
        free(line);
    }
}

static void hand_over(uv_timer_t *timer);

static const char *service_name(const struct node *node)
{
    return *node->config->push_command != '\0' ? "push_command" : "push_url";
}

static void held_are_due(uv_timer_t *timer)
{
    struct pusher *pusher = &((struct node *)timer->data)->pusher;
    if (!uv_is_active((uv_handle_t *)&pusher->timer)) {
        hand_over(&pusher->timer);
    }
}

/* To the front, where they precede the ends of their messages. */
static void held_release(struct pusher *pusher)
{
    if (is_busy(pusher) || pusher->suspects > 0 ||
        uv_is_active((uv_handle_t *)&pusher->held_timer)) {
        return;
    }
    while (!list_is_empty(&pusher->held)) {
        struct list *last = pusher->held.previous;
        list_remove(last);
        list_prepend(&pusher->lines, last);
    }
}

static void line_hold(struct pusher *pusher, struct push_line *line)
{
    if (line->tries == 0) {
        line->accepted = pusher->accepted;
        pusher->held_count++;
    }
    COLUMBA_ASSERT(pusher->held_count <= PUSHER_HELD_MAX);
    line->tries++;
    if (list_is_empty(&pusher->held)) {
        uv_timer_start(&pusher->held_timer, held_are_due, PUSHER_WAIT_MAX_MS, 0);
    }
    list_remove(&line->link);
    list_append(&pusher->held, &line->link);
    pusher->handing--;
}

static void rejection_note(struct node *node, const struct push_line *line)
{
    char message[ID_TEXT_BYTES];
    node->counters.pushes_rejected++;
    if (uv_now(&node->loop) >= node->pusher.warn_after_ms) {
        node->pusher.warn_after_ms = uv_now(&node->loop) + PUSHER_WAIT_MAX_MS;
        id_to_text(&line->message, message);
        log_warning(node->log, "push",
                    "dropped a notification for message %s that %s rejected: %s. pushes_rejected "
                    "counts them",
                    message, service_name(node), node->pusher.call.problem);
    }
}

/* Returns how long to wait. */
static uint64_t failure_note(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    unsigned doublings = pusher->failures < 6 ? pusher->failures : 6;
    uint64_t wait_ms = 1000u << doublings;
    wait_ms = wait_ms < PUSHER_WAIT_MAX_MS ? wait_ms : PUSHER_WAIT_MAX_MS;
    node->counters.pushes_failed++;
    if (pusher->failures++ == 0) {
        log_warning(node->log, "push",
                    "%u notifications were not accepted by %s: %s. They will be retried",
                    pusher->call.line_count, service_name(node), pusher->call.problem);
    }
    return wait_ms > pusher->call.retry_after_ms ? wait_ms : pusher->call.retry_after_ms;
}

static struct push_line *first_handed(struct pusher *pusher)
{
    COLUMBA_ASSERT(pusher->call.line_count > 0);
    struct list *link = pusher->lines.next;
    while (!line_is_sent(container_of(link, struct push_line, link))) {
        link = link->next;
    }
    return container_of(link, struct push_line, link);
}

static bool blames_a_line(const struct pusher *pusher, const struct push_line *first)
{
    if (pusher->call.blame != PUSH_BLAME_UNKNOWN) {
        return pusher->call.blame == PUSH_BLAME_LINE;
    }
    const bool persists =
        pusher->suspects > 0 || pusher->failures >= PUSHER_FAILURES_BEFORE_HALVING;
    return first->tries > 0 || (persists && pusher->held_count < PUSHER_HELD_MAX);
}

/* Never during an outage: the service must have accepted other lines meanwhile. */
static bool is_hopeless(const struct pusher *pusher, const struct push_line *line)
{
    return line->tries > 0 && pusher->accepted > line->accepted &&
           (line->tries >= PUSHER_HELD_TRIES || pusher->held_count == PUSHER_HELD_MAX);
}

/* Returns how long to wait. */
static uint64_t call_failed(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    struct push_line *line = first_handed(pusher);
    const bool is_of_line = blames_a_line(pusher, line);
    uint64_t wait_ms = 0;
    pusher->suspects = 0;
    if (!is_of_line) {
        wait_ms = failure_note(node);
    } else if (pusher->call.line_count > 1) {
        pusher->suspects = pusher->call.line_count;
    } else if (pusher->call.blame == PUSH_BLAME_LINE || is_hopeless(pusher, line)) {
        pusher->failures = 0; /* the service works */
        rejection_note(node, line);
        lines_taken(node);
    } else {
        wait_ms = line->tries == 0 ? failure_note(node) : 0;
        line_hold(pusher, line);
        lines_taken(node);
    }
    pusher->handing = 0;
    return wait_ms;
}

static void tokens_clear(struct node *node)
{
    const struct push_call *call = &node->pusher.call;
    COLUMBA_ASSERT(call->line_count <= node->pusher.handing);
    struct list *link = node->pusher.lines.next;
    for (uint32_t position = 0; position < call->line_count; link = link->next) {
        const struct push_line *line = container_of(link, struct push_line, link);
        if (!line_is_sent(line)) {
            continue;
        }
        const bool has_keyspace =
            topology_keyspace_by_number(node->topology, id_keyspace(&line->user)) != NULL;
        if (call->is_unregistered[position] && has_keyspace) {
            node->counters.push_tokens_unregistered++;
            turn_event(node, &(struct event){.type = EVENT_UNREGISTERED,
                                             .unregistered = {.user = line->user,
                                                              .device = line->device,
                                                              .registered = line->registered}});
        }
        position++;
    }
}

static void call_accepted(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    const uint32_t lines = pusher->call.line_count;
    if (lines > 0) {
        pusher->failures = 0;
        pusher->accepted++;
    }
    pusher->suspects = lines > 0 && pusher->suspects > lines ? pusher->suspects - lines : 0;
    tokens_clear(node);
    lines_taken(node);
}

static void call_done(struct node *node, const char *problem)
{
    struct pusher *pusher = &node->pusher;
    free(pusher->call.body);
    pusher->call.body = NULL;
    if (pusher->is_closing) {
        return;
    }
    turn_begin(node);
    uint64_t wait_ms = 0;
    if (problem == NULL) {
        call_accepted(node);
    } else {
        wait_ms = call_failed(node);
    }
    held_release(pusher);
    if (!list_is_empty(&pusher->lines)) {
        uv_timer_start(&pusher->timer, hand_over, wait_ms, 0);
    }
}

static void line_write(struct push_call *call, const struct push_line *line, FILE *body)
{
    COLUMBA_ASSERT(line_is_sent(line) && call->line_count < PUSHER_BATCH_LINES);
    if (call->is_json) {
        fprintf(body, "%s%s", call->line_count == 0 ? "{\"notifications\":[" : ",", line->text);
    } else {
        fprintf(body, "%s\n", line->text);
    }
    call->line_count++;
}

/* The lines at the front, as one text. */
static bool call_make(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    struct push_call *call = &pusher->call;
    size_t size = 0;
    uint32_t count = 0;
    uint32_t covered = 0;
    uint32_t lines_max = pusher->suspects > 0 ? (pusher->suspects + 1) / 2 : PUSHER_BATCH_LINES;
    *call = (struct push_call){.node = node, .done = call_done};
    call->is_json = *node->config->push_command == '\0' && node->config->push_format != 0;
    FILE *body = open_memstream(&call->body, &size);
    if (body == NULL) {
        return false;
    }
    list_for_each(link, &pusher->lines)
    {
        const struct push_line *line = container_of(link, struct push_line, link);
        if (line->is_covered) {
            covered++;
            continue;
        }
        if (line_is_stale(line, pusher->backlog.begun_ms)) {
            break;
        }
        lines_max = line->tries > 0 ? 1 : lines_max;
        if (count == PUSHER_BATCH_LINES || (!line->is_end && call->line_count >= lines_max)) {
            break;
        }
        count++;
        if (!line->is_end) {
            line_write(call, line, body);
        }
    }
    if (call->is_json && call->line_count > 0) {
        fputs("]}", body);
    }
    bool failed = ferror(body) != 0;
    if (fclose(body) != 0 || failed) {
        free(call->body);
        call->body = NULL;
        return false;
    }
    call->body_bytes = size;
    pusher->handing = count + covered;
    return true;
}

static void call_begin(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    if (!call_make(node)) {
        uv_timer_start(&pusher->timer, hand_over, PUSHER_WAIT_MAX_MS, 0);
    } else if (pusher->call.body_bytes == 0) {
        call_done(node, NULL); /* nobody is to be woken */
    } else if (*node->config->push_command != '\0') {
        push_command_run(node);
    } else {
        push_url_post(node);
    }
}

static void hand_over(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct pusher *pusher = &node->pusher;
    erasure_apply(pusher);
    held_release(pusher);
    if (!list_is_empty(&pusher->lines) && !is_busy(pusher)) {
        backlog_pass(node, call_begin);
    }
}

void pusher_add(struct node *node, const struct push_target *target)
{
    struct pusher *pusher = &node->pusher;
    if (target->recheck_id != 0) {
        backlog_rechecked(node, target);
        relay_link_rechecked(node, target);
        return;
    }
    if (!line_add(node, target)) {
        return;
    }
    if (!is_busy(pusher) && !uv_is_active((uv_handle_t *)&pusher->timer)) {
        uv_timer_start(&pusher->timer, hand_over, PUSHER_GATHER_MS, 0);
    }
}

/* ---- life ---- */

void pusher_open(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    list_init(&pusher->lines);
    list_init(&pusher->held);
    uv_timer_init(&node->loop, &pusher->held_timer);
    pusher->held_timer.data = node;
    uv_timer_init(&node->loop, &pusher->timer);
    uv_timer_init(&node->loop, &pusher->patience);
    pusher->timer.data = pusher->patience.data = node;
    uv_timer_init(&node->loop, &pusher->connection_timer);
    backlog_open(node);
    relay_link_open(node);
    pusher->is_open = true;
}

void pusher_close(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    if (!pusher->is_open || pusher->is_closing) {
        return;
    }
    pusher->is_closing = true;
    push_command_stop(node);
    backlog_close(node);
    relay_link_close(node);
    uv_close((uv_handle_t *)&pusher->timer, NULL);
    uv_close((uv_handle_t *)&pusher->held_timer, NULL);
    uv_close((uv_handle_t *)&pusher->patience, NULL);
    push_url_stop(node);
}

void pusher_clear(struct node *node)
{
    struct pusher *pusher = &node->pusher;
    free(pusher->call.body);
    if (!pusher->is_open) {
        return;
    }
    list_for_each_safe(link, &pusher->held)
    {
        free(container_of(link, struct push_line, link));
    }
    list_for_each_safe(link, &pusher->lines)
    {
        free(container_of(link, struct push_line, link));
    }
}
