#include "node/shell/push/backlog.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/push/line.h"
#include "node/shell/push/recheck.h"

_Static_assert(BACKLOG_RECHECKS_MAX == PUSHER_BATCH_LINES, "a pass fills a call");

/* ---- collapsing ---- */

struct queued_line {
    struct push_line *line;
    uint32_t position;
};

/* Zero: they are for the same device and conversation. */
static int group_compare(const struct push_line *a, const struct push_line *b)
{
    int order = id_compare(&a->user, &b->user);
    order = order != 0 ? order : id_compare(&a->device, &b->device);
    return order != 0 ? order : id_compare(&a->conversation, &b->conversation);
}

static int newest_first(const void *left, const void *right)
{
    const struct push_line *a = ((const struct queued_line *)left)->line;
    const struct push_line *b = ((const struct queued_line *)right)->line;
    const int order = group_compare(a, b);
    return order != 0 ? order : id_compare(&b->message, &a->message);
}

/* Gathers the group with which `sorted` begins. Returns its size. */
static uint32_t group_gather(const struct queued_line *sorted, uint32_t count)
{
    const struct queued_line *first = sorted;
    uint32_t size = 1;
    for (; size < count && group_compare(sorted->line, sorted[size].line) == 0; size++) {
        first = sorted[size].position < first->position ? &sorted[size] : first;
    }
    struct list place;
    list_insert_after(&first->line->link, &place);
    for (uint32_t i = 0; i < size; i++) {
        sorted[i].line->is_covered = i > 0;
        list_remove(&sorted[i].line->link);
        list_insert_after(place.previous, &sorted[i].line->link);
    }
    list_remove(&place);
    return size;
}

/* A held line stays alone, since the service may fail on it. Without memory, all of them do. */
static void lines_collapse(struct pusher *pusher)
{
    struct queued_line *sorted = malloc(pusher->count * sizeof(*sorted));
    uint32_t count = 0;
    if (sorted == NULL) {
        return;
    }
    list_for_each(link, &pusher->lines)
    {
        struct push_line *line = container_of(link, struct push_line, link);
        if (!line->is_end && line->tries == 0) {
            COLUMBA_ASSERT(count < pusher->count);
            sorted[count] = (struct queued_line){.line = line, .position = count};
            count++;
        }
    }
    qsort(sorted, count, sizeof(*sorted), newest_first);
    for (uint32_t at = 0; at < count;) {
        at += group_gather(sorted + at, count - at);
    }
    free(sorted);
}

/* ---- rechecking ---- */

static void stale_lines_collect(struct pusher *pusher)
{
    struct backlog *backlog = &pusher->backlog;
    uint32_t sent = 0;
    backlog->count = 0;
    list_for_each(link, &pusher->lines)
    {
        struct push_line *line = container_of(link, struct push_line, link);
        if (!line_is_sent(line)) {
            continue;
        }
        if (line_is_stale(line, backlog->begun_ms)) {
            backlog->lines[backlog->count] = line;
            backlog->count++;
        }
        sent++;
        if (sent == BACKLOG_RECHECKS_MAX) {
            return;
        }
    }
}

static void pass_end(struct node *node)
{
    struct backlog *backlog = &node->pusher.backlog;
    uv_timer_stop(&backlog->timer);
    backlog->count = 0;
    backlog->started = 0;
    backlog->in_flight = 0;
    backlog->done(node);
}

static void pass_time_out(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct backlog *backlog = &node->pusher.backlog;
    for (uint32_t i = 0; i < backlog->started; i++) {
        if (backlog->lines[i] != NULL) {
            line_return(&node->pusher, backlog->lines[i]);
        }
    }
    pass_end(node);
}

static bool has_more(const struct node *node)
{
    const struct backlog *backlog = &node->pusher.backlog;
    return backlog->started < backlog->count &&
           uv_now(&node->loop) < backlog->begun_ms + BACKLOG_PASS_MS;
}

/* The core may answer before this returns. */
static void recheck_start(struct node *node)
{
    struct backlog *backlog = &node->pusher.backlog;
    const struct push_line *line = backlog->lines[backlog->started];
    const struct event event = {.type = EVENT_PUSH_RECHECK,
                                .recheck = {.id = backlog->first_id + backlog->started,
                                            .conversation = line->conversation,
                                            .message = line->message,
                                            .user = line->user,
                                            .device = line->device}};
    backlog->started++;
    backlog->in_flight++;
    turn_event(node, &event);
}

static void pass_continue(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct backlog *backlog = &node->pusher.backlog;
    const uint32_t at_once = rechecks_at_once(node);
    turn_begin(node);
    for (uint32_t slots = at_once - backlog->in_flight; slots > 0 && has_more(node); slots--) {
        recheck_start(node);
    }
    if (has_more(node) && backlog->in_flight < at_once) {
        uv_timer_start(timer, pass_continue, RECHECK_PAUSE_MS, 0);
    } else if (backlog->in_flight > 0) {
        uv_timer_start(timer, pass_time_out, RECHECK_TIMEOUT_MS, 0);
    } else {
        pass_end(node);
    }
}

static void line_obsolete(struct node *node, struct push_line *line)
{
    struct backlog *backlog = &node->pusher.backlog;
    struct push_line *older = line_drop(&node->pusher, &node->pusher.lines, line);
    node->counters.pushes_obsolete++;
    if (older != NULL && backlog->count < BACKLOG_RECHECKS_MAX) {
        backlog->lines[backlog->count] = older;
        backlog->count++;
    }
}

void backlog_rechecked(struct node *node, const struct push_target *answer)
{
    struct backlog *backlog = &node->pusher.backlog;
    const uint64_t index = answer->recheck_id - backlog->first_id;
    if (index >= backlog->started || backlog->lines[index] == NULL) {
        return;
    }
    struct push_line *line = backlog->lines[index];
    COLUMBA_ASSERT(backlog->in_flight > 0);
    backlog->lines[index] = NULL;
    backlog->in_flight--;
    if (answer->token.size == 0 && !answer->is_unknown) {
        line_obsolete(node, line);
    } else if (answer->is_unknown || !line_renew(node, line, answer)) {
        line_return(&node->pusher, line);
    }
    uv_timer_start(&backlog->timer, pass_continue, RECHECK_PAUSE_MS, 0);
}

void backlog_pass(struct node *node, void (*done)(struct node *node))
{
    struct backlog *backlog = &node->pusher.backlog;
    COLUMBA_ASSERT(backlog->count == 0 && node->pusher.handing == 0);
    backlog->done = done;
    backlog->begun_ms = uv_now(&node->loop);
    stale_lines_collect(&node->pusher);
    if (backlog->count == 0) {
        done(node);
        return;
    }
    lines_collapse(&node->pusher);
    stale_lines_collect(&node->pusher);
    backlog->first_id = recheck_ids_take(node, BACKLOG_RECHECKS_MAX);
    pass_continue(&backlog->timer);
}

void backlog_open(struct node *node)
{
    uv_timer_init(&node->loop, &node->pusher.backlog.timer);
    node->pusher.backlog.timer.data = node;
}

void backlog_close(struct node *node)
{
    node->pusher.backlog.started = 0; /* answers may still come */
    uv_close((uv_handle_t *)&node->pusher.backlog.timer, NULL);
}
