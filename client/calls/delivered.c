#include "client/calls/delivered.h"

#include <stdlib.h>

#include "client/runtime/library.h"

#define MARKS_FIRST 16u

static struct message_delivered_mark *mark_of(struct delivered_marks *marks,
                                              const struct id *conversation)
{
    for (uint32_t i = 0; i < marks->count; i++) {
        if (id_equal(&marks->marks[i].conversation, conversation)) {
            return &marks->marks[i];
        }
    }
    if (marks->count == marks->capacity) {
        uint32_t capacity = marks->capacity == 0 ? MARKS_FIRST : 2 * marks->capacity;
        struct message_delivered_mark *grown = realloc(marks->marks, capacity * sizeof(*grown));
        if (grown == NULL) {
            return NULL;
        }
        marks->marks = grown;
        marks->capacity = capacity;
    }
    struct message_delivered_mark *mark = &marks->marks[marks->count++];
    *mark = (struct message_delivered_mark){.conversation = *conversation};
    return mark;
}

static void marks_raise(struct delivered_marks *marks, const struct message_delivered_mark *to,
                        uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct message_delivered_mark *mark = mark_of(marks, &to[i].conversation);
        if (mark != NULL && id_compare(&mark->up_to, &to[i].up_to) < 0) {
            mark->up_to = to[i].up_to;
        }
    }
}

static void marks_tell(struct delivered *delivered);

/* What could not be told is told with what comes next; but not a mark whose message is gone, with
 * all behind it: that one is refused for good, and the others of its request are set. */
static void marks_told(struct columba_future *future, void *user)
{
    struct delivered *delivered = user;
    const struct message *request = &future->first.request.message;
    enum columba_error_code code = columba_future_code(future);
    bool is_told = code == COLUMBA_ERROR_OK || code == COLUMBA_ERROR_UNKNOWN_MESSAGE;
    is_told = is_told || code == COLUMBA_ERROR_NOT_A_MEMBER;
    if (!is_told && request->type == MESSAGE_MARK_DELIVERED) {
        marks_raise(&delivered->confirmed, request->mark_delivered.marks,
                    request->mark_delivered.mark_count);
    }
    delivered->telling = NULL;
    is_told = is_told && future->client != NULL; /* a session may outlive its client */
    columba_future_destroy(future);
    if (is_told) {
        marks_tell(delivered);
    }
}

static void marks_tell(struct delivered *delivered)
{
    struct delivered_marks *marks = &delivered->confirmed;
    if (delivered->telling != NULL || marks->count == 0) {
        return;
    }
    struct columba_future *future = call_begin(delivered->client, NULL, call_done_plain);
    if (future == NULL) {
        return;
    }
    delivered->telling = future;
    columba_future_set_callback(future, marks_told, delivered);
    if (call_is_begun(future)) {
        uint32_t count = marks->count < DELIVERED_MARKS_MAX ? marks->count : DELIVERED_MARKS_MAX;
        call_mark_delivered(future, slice_of_text(delivered->user),
                            marks->marks + marks->count - count, count);
        if (future->first.request.message.type == MESSAGE_MARK_DELIVERED) { /* it had memory */
            marks->count -= count;
        }
    }
    call_end(future);
}

void delivered_give(struct delivered *delivered, const struct id *conversation,
                    const struct id *message)
{
    marks_raise(&delivered->given,
                &(struct message_delivered_mark){.conversation = *conversation, .up_to = *message},
                1);
}

void delivered_confirm(struct delivered *delivered)
{
    marks_raise(&delivered->confirmed, delivered->given.marks, delivered->given.count);
    delivered->given.count = 0;
    marks_tell(delivered);
}

void delivered_clear(struct delivered *delivered)
{
    columba_future_destroy(delivered->telling);
    free(delivered->user);
    free(delivered->given.marks);
    free(delivered->confirmed.marks);
    *delivered = (struct delivered){0};
}
