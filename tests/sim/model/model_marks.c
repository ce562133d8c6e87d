/* What members put on messages: reactions, pins, and what they deleted for themselves. Each is a
 * list of attempts to set a value; the newest one wins, and whoever reads must not see an older one
 * than is known. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "proto/change.h"
#include "tests/sim/model/model.h"

struct model_put *model_put_add(struct model_message *message, uint32_t kind, uint32_t user,
                                struct slice value, uint64_t now_us)
{
    struct model_put *put = calloc(1, sizeof *put);
    COLUMBA_ASSERT(put != NULL && value.size <= sizeof put->value);
    *put = (struct model_put){.next = message->puts, .kind = kind, .user = user};
    put->change = (struct model_change){.asked_at_us = now_us, .known_at_us = NEVER};
    put->value_size = value.size;
    if (value.size > 0) {
        memcpy(put->value, value.data, value.size);
    }
    message->puts = put;
    return put;
}

void model_puts_free(struct model_message *message)
{
    while (message->puts != NULL) {
        struct model_put *next = message->puts->next;
        free(message->puts);
        message->puts = next;
    }
}

/* Two that set the same thing: a user's reaction, or the pin. */
static bool is_same(const struct model_put *a, const struct model_put *b)
{
    return a->kind == b->kind && (a->kind == CHANGE_PIN || a->user == b->user);
}

static bool has_value(const struct model_put *put, struct slice value)
{
    return slice_equal(slice_of(put->value, put->value_size), value);
}

/* May the value be there, although `known` is known to have been set? */
static bool may_follow(const struct model_message *message, const struct model_put *known,
                       struct slice shown)
{
    for (const struct model_put *put = message->puts; put != NULL; put = put->next) {
        bool is_older = put != known && put->change.known_at_us < known->change.asked_at_us;
        if (is_same(put, known) && has_value(put, shown) && !is_older &&
            !model_change_is_refused(&put->change)) {
            return true;
        }
    }
    return false;
}

/* Empty: none. */
static struct slice reaction_of(const struct message_history_row *row, const struct id *user)
{
    struct mark_reader reader;
    struct mark mark;
    mark_reader_init(&reader, row->marks);
    while (mark_next(&reader, &mark)) {
        if (mark.kind == MARK_REACTION && slice_equal(mark.key, slice_of(user->bytes, ID_BYTES))) {
            return mark.value;
        }
    }
    return slice_of(NULL, 0);
}

static struct slice shown_of(const struct model *model, const struct model_put *put,
                             const struct message_history_row *row)
{
    static const uint8_t pinned[1] = {1};
    if (put->kind == CHANGE_PIN) {
        return slice_of(pinned, id_is_zero(&row->pinned_by) ? 0 : 1);
    }
    return reaction_of(row, &model->users[put->user].id);
}

void model_puts_seen(struct model *model, const struct model_read *read, const struct id *reader,
                     const struct model_message *message, const struct message_history_row *row)
{
    for (const struct model_put *put = message->puts; put != NULL && read->is_quorum;
         put = put->next) {
        bool is_shown = put->kind != CHANGE_REACTION || !read->is_preview;
        bool is_known = is_shown && put->change.known_at_us < read->start_us;
        if (is_known && put->kind == CHANGE_HIDING) {
            if (id_equal(&model->users[put->user].id, reader)) {
                findings_add(model->findings, "%s read what user %u has deleted for themselves",
                             read->who, put->user);
            }
        } else if (is_known && !may_follow(message, put, shown_of(model, put, row))) {
            findings_add(model->findings, "%s read an older %s of user %u than one known",
                         read->who, put->kind == CHANGE_PIN ? "pin" : "reaction", put->user);
        }
    }
}

/* By the reader, perhaps: then nobody misses it in what they read. */
bool model_may_be_hidden(const struct model *model, const struct model_message *message,
                         const struct id *reader)
{
    for (const struct model_put *put = message->puts; put != NULL; put = put->next) {
        if (put->kind == CHANGE_HIDING && id_equal(&model->users[put->user].id, reader) &&
            !model_change_is_refused(&put->change)) {
            return true;
        }
    }
    return false;
}
