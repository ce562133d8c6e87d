/*
 * What the store has, on the screen: its lists are brought up to date, and what is new is shown.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/chat/chat.h"

/* Conversations that are followed; all are read only while somebody looks for one. */
#define TALKS_FOLLOWED 200u
#define POSTS_FIRST 100u
#define TYPING_SHOWN_MS 10000

/* ---- conversations ---- */

/* The new text of a message that is being edited is none. */
static struct draft *draft_of(struct talk *talk)
{
    return talk->editing ? &talk->aside : &talk->draft;
}

/* Of the one that is open, what is on the screen counts. */
static void take_draft(struct chat *chat, struct talk *talk, const char *draft)
{
    if (talk != chat->shown && strcmp(draft_text(draft_of(talk)), draft) != 0) {
        draft_clear(draft_of(talk));
        draft_insert(draft_of(talk), slice_of_text(draft), COLUMBA_BODY_MAX_BYTES);
    }
}

static void take_talk(struct chat *chat, const struct columba_stored_conversation *stored)
{
    struct talk *talk = chat_talk(chat, stored);
    if (!talk) {
        return;
    }
    if (memcmp(&stored->marker, &talk->read_up_to, sizeof(stored->marker)) > 0) {
        talk->read_up_to = stored->marker;
    }
    /* One in which nothing was said yet is new. */
    talk->at_ms = stored->active_ms > 0 ? stored->active_ms
                  : talk->at_ms > 0     ? talk->at_ms
                                        : chat_now_ms();
    talk->is_counted = stored->has_unread;
    talk->is_request = stored->is_request;
    talk->is_encrypted = stored->is_encrypted;
    talk->is_pinned = stored->is_pinned;
    talk->is_archived = stored->is_archived;
    talk->is_marked_unread = stored->is_marked_unread;
    talk->muted_until_ms = stored->muted_until_ms;
    screen_count(chat->screen, talk, stored->unread);
    talk_set_writer(talk, stored->typing[0] ? stored->typing : NULL,
                    chat_now_ms() + TYPING_SHOWN_MS);
    take_draft(chat, talk, stored->draft);
    char *preview =
        stored->newest ? chat_line_of(chat, stored, &stored->newest->message, "") : NULL;
    if (preview || talk->preview) { /* the one that was shown may be hidden now */
        talk_set_preview(talk, preview ? preview : "");
        free(preview);
    }
    screen_changed(chat->screen, talk);
}

static uint32_t talks_wanted(const struct screen *screen)
{
    bool is_last = screen->talk_count >= TALKS_FOLLOWED &&
                   screen->chosen == screen->talks[screen->talk_count - 1];
    bool is_looking = screen->mode == SCREEN_IN_LIST && (screen->question.bytes > 0 || is_last);
    return is_looking ? COLUMBA_LIST_MAX_ROWS : TALKS_FOLLOWED;
}

/* Rows that later changes move are at most where they were put. */
static size_t rows_changed(const struct columba_list_change *changes, size_t count)
{
    size_t end = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_shown = changes[i].type != COLUMBA_LIST_REMOVE;
        end = is_shown && changes[i].to >= end ? changes[i].to + 1 : end;
    }
    return end;
}

static void take_talks(struct chat *chat, struct columba_list *list)
{
    const struct columba_list_change *changes;
    size_t count = columba_list_update(list, &changes);
    size_t end = rows_changed(changes, count);
    for (size_t row = 0; row < end && row < columba_list_count(list); row++) {
        take_talk(chat, columba_list_conversation(list, row));
    }
}

static void update_talks(struct chat *chat)
{
    uint32_t wanted = chat->looks_at_all ? COLUMBA_LIST_MAX_ROWS : talks_wanted(chat->screen);
    chat->looks_at_all = false;
    if (wanted != chat->talk_limit) {
        chat->talk_limit = wanted;
        columba_list_set_limit(chat->talks, wanted);
    }
    take_talks(chat, chat->talks);
    take_talks(chat, chat->asking);
}

/* NULL: nobody else has written there last. */
static const char *asker_of(const struct chat *chat, const struct talk *talk)
{
    for (size_t row = 0; row < columba_list_count(chat->asking); row++) {
        const struct columba_stored_conversation *stored =
            columba_list_conversation(chat->asking, row);
        if (strcmp(stored->name, talk->name) == 0 && stored->newest &&
            stored->newest->state == COLUMBA_MESSAGE_RECEIVED) {
            return stored->newest->message.from;
        }
    }
    return NULL;
}

void chat_block(struct chat *chat, const struct talk *talk, const char *user)
{
    const char *name = user ? user : asker_of(chat, talk);
    if (!name) {
        screen_notice(chat->screen, true, "select their message, then press d and b");
    } else if (columba_store_block(chat->store, name, true) != COLUMBA_ERROR_OK) {
        screen_notice(chat->screen, true, "%s", columba_store_error(chat->store));
    } else {
        screen_notice(chat->screen, false, "%s is blocked (undo with columba contacts)", name);
    }
}

/* ---- messages that were found ---- */

static void show_hits(struct chat *chat)
{
    screen_begin_hits(chat->screen);
    for (size_t row = 0; row < columba_list_count(chat->hits); row++) {
        const struct columba_stored_message *stored = columba_list_message(chat->hits, row);
        const struct columba_stored_conversation *place =
            columba_list_conversation(chat->hits, row);
        struct talk *talk = chat_talk(chat, place);
        char *text = talk ? chat_line_of(chat, place, &stored->message, chat->searched) : NULL;
        if (text) {
            screen_put_hit(chat->screen, talk, stored->number, stored->message.created_at_ms, text);
            free(text);
        }
    }
}

static void update_hits(struct chat *chat)
{
    const char *wanted = screen_search(chat->screen);
    if (strcmp(wanted, chat->searched ? chat->searched : "") != 0) {
        columba_list_destroy(chat->hits);
        free(chat->searched);
        chat->searched = strdup(wanted);
        chat->hits =
            wanted[0] ? columba_store_search(chat->store, wanted, NULL, SCREEN_HITS_MAX) : NULL;
        screen_begin_hits(chat->screen);
    }
    if (chat->hits && chat->searched && columba_list_update(chat->hits, NULL) > 0) {
        show_hits(chat);
    }
}

/* ---- messages ---- */

/* What is older comes from the nodes, while one is in reach; a list is as long as it may be, or has
 * as much text. */
static bool may_grow(const struct chat *chat, size_t count)
{
    const struct columba_stored_message *last =
        count > 0 ? columba_list_message(chat->posts, count - 1) : NULL;
    bool is_coming = !last || last->is_hole_before;
    return is_coming ? chat->state != COLUMBA_STORE_OFFLINE
                     : count >= chat->post_limit && count < COLUMBA_LIST_MAX_ROWS;
}

static void update_posts(struct chat *chat)
{
    struct talk *talk = chat->shown;
    size_t changes = columba_list_update(chat->posts, NULL);
    size_t count = columba_list_count(chat->posts);
    bool has_more = columba_list_has_more(chat->posts);
    const struct columba_stored_conversation *stored = columba_list_conversation(chat->posts, 0);
    talk->is_encrypted = stored && stored->is_encrypted;
    if (changes > 0) {
        talk_trim(talk, 0);
        for (size_t row = count; row-- > 0;) {
            chat_put_message(chat, talk, columba_list_message(chat->posts, row));
        }
        screen_changed(chat->screen, talk);
    }
    bool is_all = !has_more || !may_grow(chat, count);
    if (talk->is_loading && (count > chat->posts_loaded || is_all)) {
        screen_loaded(chat->screen, talk, !is_all);
    }
    talk->has_older = !is_all;
}

static void draft_is(struct chat *chat, const char *text)
{
    char *copy = strdup(text);
    if (copy) {
        free(chat->draft);
        chat->draft = copy;
    }
}

void chat_keep_draft(struct chat *chat)
{
    struct talk *talk = chat->shown;
    const struct columba_stored_conversation *stored = columba_list_conversation(chat->posts, 0);
    if (!stored || !chat->draft) {
        return;
    }
    struct draft *draft = draft_of(talk);
    if (strcmp(draft_text(draft), chat->draft) != 0) {
        columba_store_set_draft(chat->store, talk->name, draft_text(draft));
        draft_is(chat, draft_text(draft));
    } else if (strcmp(stored->draft, chat->draft) != 0) {
        draft_clear(draft);
        draft_insert(draft, slice_of_text(stored->draft), COLUMBA_BODY_MAX_BYTES);
        draft_is(chat, stored->draft);
    }
}

void chat_show(struct chat *chat, struct talk *talk)
{
    if (talk != chat->shown) {
        chat_keep_draft(chat);
        columba_list_destroy(chat->posts);
        chat->post_limit = POSTS_FIRST;
        chat->posts = columba_store_messages(chat->store, talk->name, chat->post_limit);
        chat->shown = chat->posts ? talk : NULL;
        draft_is(chat, draft_text(draft_of(talk)));
    }
    chat->posts_loaded = 0;
}

void chat_show_older(struct chat *chat)
{
    chat->posts_loaded = columba_list_count(chat->posts);
    if (chat->post_limit < COLUMBA_LIST_MAX_ROWS) {
        /* Each time more: every one reads them all. */
        chat->post_limit += chat->post_limit / 2;
        columba_list_set_limit(chat->posts, chat->post_limit);
    }
}

/* ---- how it stands ---- */

static void update_state(struct chat *chat)
{
    struct columba_store_status status;
    columba_store_status_get(chat->store, &status);
    bool has_come = status.state != chat->state && (status.state == COLUMBA_STORE_LIVE ||
                                                    status.state == COLUMBA_STORE_NEEDS_LINK);
    bool is_in_trouble = status.error.code != COLUMBA_ERROR_OK;
    bool is_away = status.state == COLUMBA_STORE_OFFLINE && is_in_trouble;
    bool is_unlinked = status.error.code == COLUMBA_ERROR_UNLINKED;
    chat->looks_at_all |= has_come || chat->talk_limit == 0;
    chat->state = status.state;
    screen_stand(chat->screen,
                 is_away         ? "offline: messages will be sent later"
                 : is_unlinked   ? "unlinked: use a new --device"
                 : is_in_trouble ? status.error.text
                                 : "",
                 is_away);
    if (has_come && chat->shown) {
        chat_load_members(chat, chat->shown);
    }
}

void chat_update(struct chat *chat)
{
    update_state(chat);
    update_talks(chat);
    update_hits(chat);
    if (chat->posts) {
        update_posts(chat);
    }
}

void chat_forget_view(struct chat *chat)
{
    columba_list_destroy(chat->posts);
    columba_list_destroy(chat->talks);
    columba_list_destroy(chat->asking);
    columba_list_destroy(chat->hits);
    free(chat->searched);
    free(chat->draft);
}
