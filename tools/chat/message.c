/*
 * Messages of the store, as the screen shows them.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/chat/chat.h"

/* So much stands before a word that was found. */
#define BEFORE_WORD_BYTES 4
/* Before a message that is shown in one line, where no text pushes it out of sight. */
#define PLAIN_MARK "[not encrypted] "

uint64_t chat_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Of those from `from` on, how many are the same as it; 0: it was counted before. */
static size_t count_reaction(const struct columba_message *message, size_t from)
{
    const char *text = message->reactions[from].text;
    size_t count = 0;
    for (size_t i = 0; i < message->reaction_count; i++) {
        bool is_same = strcmp(message->reactions[i].text, text) == 0;
        if (is_same && i < from) {
            return 0;
        }
        count += is_same;
    }
    return count;
}

/* "👍 3  ❤" */
static char *reactions_text(const struct columba_message *message)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    const struct columba_reaction_total *totals = message->reaction_totals;
    for (size_t i = 0; out && totals && totals[i].count > 0; i++) {
        fprintf(out, "%s%s %zu", i > 0 ? "  " : "", totals[i].text[0] ? totals[i].text : "…",
                (size_t)totals[i].count);
    }
    for (size_t i = 0; out && !totals && i < message->reaction_count; i++) {
        size_t count = count_reaction(message, i);
        if (count > 0) {
            fprintf(out, "%s%s", i > 0 ? "  " : "", message->reactions[i].text);
        }
        if (count > 1) {
            fprintf(out, " %zu", count);
        }
    }
    if (out) {
        fclose(out);
    }
    return text;
}

/* NULL: it is no reply, or no memory. */
static char *reply_text(const struct talk *talk, const struct columba_message *message)
{
    const struct columba_id *replied = &message->envelope->reply_to;
    const struct post *post = talk_find(talk, replied);
    char *text = NULL;
    if (columba_id_is_zero(replied)) {
        return NULL;
    }
    if (!post) {
        return strdup("an earlier message");
    }
    return asprintf(&text, "%s%s: %s", post->is_exposed ? PLAIN_MARK : "", post->from,
                    post->is_deleted ? "deleted" : post->text) >= 0
               ? text
               : NULL;
}

static enum post_state state_of(const struct columba_stored_message *stored)
{
    static const enum post_state states[] = {
        [COLUMBA_MESSAGE_RECEIVED] = POST_STORED,     [COLUMBA_MESSAGE_QUEUED] = POST_QUEUED,
        [COLUMBA_MESSAGE_SENDING] = POST_SENDING,     [COLUMBA_MESSAGE_STORED] = POST_STORED,
        [COLUMBA_MESSAGE_DELIVERED] = POST_DELIVERED, [COLUMBA_MESSAGE_READ] = POST_READ,
        [COLUMBA_MESSAGE_FAILED] = POST_FAILED};
    return states[stored->change != 0 ? stored->change : stored->state];
}

/* One that waits has no id yet: it stands behind all others, in the order of the numbers. */
static struct columba_id place_of(const struct columba_stored_message *stored)
{
    struct columba_id place = stored->message.id;
    if (columba_id_is_zero(&place)) {
        memset(place.bytes, 0xff, 8);
        for (unsigned i = 0; i < 8; i++) {
            place.bytes[8 + i] = (uint8_t)(stored->number >> (56 - 8 * i));
        }
    }
    return place;
}

/* Why there is no text to be shown; NULL: there is one. */
static const char *trouble_of(const struct columba_message *message)
{
    return message->problem != COLUMBA_ERROR_OK ? message->problem_text : NULL;
}

/* Under the lock the nodes' words must not look like a member's. */
static bool is_exposed(bool is_under_lock, const struct columba_message *message)
{
    return is_under_lock && !message->is_encrypted && !message->is_deleted && !trouble_of(message);
}

/* In a line of its own, which no text pushes out of sight. NULL: there is nothing to warn of. */
static char *warning_of(const struct talk *talk, const struct columba_message *message)
{
    char *text = NULL;
    if (!is_exposed(talk->is_encrypted, message)) {
        return NULL;
    }
    const char *url = message->media_url;
    return asprintf(&text, "not encrypted%s%s", url[0] ? ": " : "", url) >= 0 ? text : NULL;
}

void chat_put_message(struct chat *chat, struct talk *talk,
                      const struct columba_stored_message *stored)
{
    const struct columba_message *message = &stored->message;
    char *reactions =
        message->reaction_count > 0 || message->reaction_totals ? reactions_text(message) : NULL;
    char *reply = reply_text(talk, message);
    enum post_state state = state_of(stored);
    const char *trouble = trouble_of(message);
    char *warning = warning_of(talk, message);
    const struct post post = {
        .id = place_of(stored),
        .number = stored->number,
        .from = message->from,
        .text = trouble ? "" : message->body,
        .text_bytes = trouble ? 0 : message->body_bytes,
        .remark = state == POST_FAILED ? stored->failure_text
                  : trouble            ? trouble
                  : warning            ? warning
                                       : message->media_url,
        .is_remark_trouble = trouble != NULL || warning != NULL || state == POST_FAILED,
        .reactions = reactions,
        .reply = reply,
        .at_ms = message->created_at_ms,
        .state = state,
        .is_own = strcmp(message->from, chat->user) == 0,
        .is_edited = message->edit_number > 0,
        .is_deleted = message->is_deleted,
        .is_exposed = is_exposed(talk->is_encrypted, message),
    };
    talk_put(talk, &post);
    free(reactions);
    free(reply);
    free(warning);
}

/* Of a text, the part that begins shortly before a word, if that is further on. */
static const char *part_with(const char *text, const char *wanted)
{
    char *word = strndup(wanted, strcspn(wanted, " "));
    const char *at = word ? strcasestr(text, word) : NULL;
    const char *begin = at ? at : text;
    while (begin > text && (at - begin < BEFORE_WORD_BYTES || begin[-1] != ' ')) {
        begin--;
    }
    free(word);
    return begin;
}

char *chat_line_of(const struct chat *chat, const struct columba_stored_conversation *conversation,
                   const struct columba_message *message, const char *wanted)
{
    char *text = NULL;
    bool is_own = strcmp(message->from, chat->user) == 0;
    const char *trouble = trouble_of(message);
    const char *said = message->is_deleted       ? "deleted"
                       : trouble                 ? trouble
                       : message->body_bytes > 0 ? message->body
                                                 : message->media_url;
    const char *part = part_with(said, wanted);
    const char *mark = is_exposed(conversation->is_encrypted, message) ? PLAIN_MARK : "";
    return asprintf(&text, "%s%s: %s%s", mark, is_own ? "you" : message->from,
                    part > said ? "…" : "", part) >= 0
               ? text
               : NULL;
}
