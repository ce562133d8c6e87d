#include "tools/columba/import_export/import_names.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/import_export/import_overlaps.h"
#include "tools/import/alignment/chat_alignment.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_names.h"
#include "tools/import/alignment/chat_renames.h"

#define NAME_BYTES (COLUMBA_NAME_MAX_BYTES + 1)
#define TITLES_TRIED_MAX 64U

struct naming {
    struct chat_log *log;
    struct tool *tool;
    struct chat_conversation *conversation;
    bool has_failed; /* reported */
};

static void out_of_memory(struct naming *naming)
{
    if (!naming->has_failed) {
        tool_say(naming->tool, "out of memory");
    }
    naming->has_failed = true;
}

static bool conversation_exists(struct naming *naming, const char *name)
{
    struct columba_future *future =
        chat_answer_wait(naming->tool, columba_conversation_get(naming->tool->client, name, NULL),
                         name, &naming->has_failed);
    const bool exists = future != NULL;
    columba_future_destroy(future);
    return exists;
}

static void conversation_rename(struct naming *naming, const char *name)
{
    if (!chat_conversation_rename(naming->log, naming->tool, naming->conversation, name)) {
        out_of_memory(naming);
    }
}

/* ---- Telegram's chats ---- */

static bool page_has_message(const struct naming *naming, const struct columba_history_page *page)
{
    const struct chat_conversation *conversation = naming->conversation;
    for (size_t i = 0; i < page->count; i++) {
        const uint64_t ts_ms = columba_message_id_unix_ms(&page->messages[i].id);
        for (size_t at = chat_message_at(conversation, ts_ms);
             at < conversation->message_count && conversation->messages[at].ts_ms == ts_ms; at++) {
            if (chat_source_id_matches(naming->log, &conversation->messages[at],
                                       &page->messages[i])) {
                return true;
            }
        }
    }
    return false;
}

/* Everybody's private chat with one user has that user's id, so only a message proves that a
 * stored conversation is this chat. Returns whether the search is over. */
static bool candidate_try(struct naming *naming, const char *name)
{
    const struct columba_id after = chat_id_before(naming->conversation->messages[0].ts_ms);
    const struct columba_history_read read = {.conversation = name,
                                              .after = &after,
                                              .limit = COLUMBA_PAGE_MAX_ROWS,
                                              .oldest_first = true};
    struct columba_future *future =
        chat_answer_wait(naming->tool, columba_history(naming->tool->client, &read, NULL), name,
                         &naming->has_failed);
    const bool is_found =
        future != NULL && page_has_message(naming, columba_future_history(future));
    columba_future_destroy(future);
    if (is_found) {
        conversation_rename(naming, name);
    }
    return is_found || naming->has_failed;
}

static bool members_conversations_try(struct naming *naming, struct slice id)
{
    json_t *candidates =
        import_overlaps_candidates(naming->log, naming->tool, naming->conversation);
    const char *name;
    const json_t *unused;
    bool is_over = candidates == NULL;
    naming->has_failed |= is_over;
    json_object_foreach(candidates, name, unused)
    {
        if (!is_over && slice_equal(chat_telegram_id(name), id)) {
            is_over = candidate_try(naming, name);
        }
    }
    json_decref(candidates);
    return is_over;
}

/* A channel's only sender is the channel, which is renamed along with it. */
static void earlier_titles_try(struct naming *naming, struct slice id)
{
    static const char *const actions[] = {"create_channel: ", "edit_group_title: "};
    const struct chat_conversation *conversation = naming->conversation;
    size_t tried = 0;
    for (size_t i = conversation->message_count; i-- > 0 && tried < TITLES_TRIED_MAX;) {
        const struct chat_message *message = &conversation->messages[i];
        for (size_t a = 0; a < sizeof(actions) / sizeof(actions[0]); a++) {
            char title[NAME_BYTES];
            char name[NAME_BYTES];
            char normal[NAME_BYTES];
            if (message->type != COLUMBA_TYPE_SYSTEM ||
                strncmp(message->text, actions[a], strlen(actions[a])) != 0) {
                continue;
            }
            tried++;
            chat_name_clean(slice_of_text(message->text + strlen(actions[a])), title);
            const int size = snprintf(name, sizeof(name), "%s (%.*s)", title, (int)id.size,
                                      (const char *)id.data);
            if (size < NAME_BYTES && chat_name_normalize(name, normal) &&
                candidate_try(naming, normal)) {
                return;
            }
        }
    }
}

static void telegram_conversation_find(struct naming *naming)
{
    const struct chat_conversation *conversation = naming->conversation;
    const struct slice id = chat_telegram_id(conversation->name);
    if (id.size == 0 || conversation->message_count == 0 || naming->log->is_named_by_option ||
        conversation_exists(naming, conversation->name)) {
        return;
    }
    if (!members_conversations_try(naming, id)) {
        earlier_titles_try(naming, id);
    }
}

static void conversation_find(struct naming *naming)
{
    struct chat_conversation *conversation = naming->conversation;
    if (conversation->from_ms > 0 || naming->log->is_rewound) { /* it has been decided */
        const char *name = json_string_value(json_object_get(
            json_object_get(naming->log->renames, "conversations"), conversation->name));
        conversation->exported_name = name != NULL ? conversation->name : NULL;
        conversation->name = name != NULL ? name : conversation->name;
    } else if (strcmp(naming->log->format, "telegram") == 0) {
        telegram_conversation_find(naming);
    }
}

/* ---- Telegram's users ---- */

static const char *name_of_user(const json_t *users, const char *name)
{
    const struct slice id = chat_telegram_id(name);
    return json_string_value(json_object_getn(users, (const char *)id.data, id.size));
}

struct stored_members {
    struct naming *naming;
    json_t *users; /* id: name */
};

/* Of two members with one id, the one with the export's name is meant. */
static bool stored_member_add(struct tool *tool, void *user, const struct columba_member *member)
{
    struct stored_members *stored = user;
    const struct slice id = chat_telegram_id(member->name);
    const char *exported = name_of_user(stored->naming->log->users, member->name);
    (void)tool;
    if (exported == NULL || (name_of_user(stored->users, member->name) != NULL &&
                             strcmp(exported, member->name) != 0)) {
        return true;
    }
    if (json_object_setn_new_nocheck(stored->users, (const char *)id.data, id.size,
                                     json_string_nocheck(member->name)) != 0) {
        out_of_memory(stored->naming);
    }
    return !stored->naming->has_failed;
}

static void mention_replace(struct columba_envelope *envelope, const struct columba_id *from,
                            const struct columba_id *to)
{
    struct chat_mentions mentions = {.count = 0};
    for (size_t i = 0; i < envelope->mention_count; i++) {
        const bool is_renamed = memcmp(&envelope->mentions[i], from, sizeof(*from)) == 0;
        chat_mentions_add_id(&mentions, is_renamed ? to : &envelope->mentions[i]);
    }
    COLUMBA_ASSERT(mentions.count <= envelope->mention_count);
    memcpy((void *)envelope->mentions, mentions.users, mentions.count * sizeof(mentions.users[0]));
    envelope->mention_count = mentions.count;
}

static void user_rename(struct naming *naming, const char *exported, const char *stored)
{
    const struct columba_id from = columba_user_id(exported);
    const struct columba_id to = columba_user_id(stored);
    json_t *profile = json_object_get(naming->log->profiles, exported);
    for (size_t i = 0; i < naming->conversation->message_count; i++) {
        struct chat_message *message = &naming->conversation->messages[i];
        if (!message->is_present && message->source_id != NULL &&
            strcmp(message->sender, exported) == 0) {
            chat_message_rename(message, stored,
                                chat_hash(slice_of_text(message->source_id), stored));
        }
        if (message->envelope != NULL && message->envelope->mention_count > 0) {
            mention_replace((struct columba_envelope *)message->envelope, &from, &to);
        }
    }
    if (profile != NULL && json_object_set_nocheck(naming->log->profiles, stored, profile) == 0) {
        json_object_del(naming->log->profiles, exported);
    }
    if (!chat_rename_note(naming->log, naming->tool, exported, stored)) {
        out_of_memory(naming);
    }
}

/* NULL: no stored message has shown another name, or one of this conversation has this name. */
static const char *name_in_messages(const struct naming *naming, const char *exported)
{
    const char *stored = json_string_value(
        json_object_get(json_object_get(naming->log->renames, "senders"), exported));
    for (size_t i = 0; stored != NULL && i < naming->conversation->message_count; i++) {
        const struct chat_message *message = &naming->conversation->messages[i];
        if (message->is_present && strcmp(message->sender, exported) == 0) {
            return NULL;
        }
    }
    return stored;
}

/* A user's name is that of the stored member with their id, or else that of a stored message in any
 * conversation. The second keeps out a renamed user who has been removed. */
static void telegram_users_rename(struct naming *naming)
{
    struct chat_conversation *conversation = naming->conversation;
    struct stored_members members = {.naming = naming, .users = json_object()};
    if (conversation->exists &&
        !command_each_member(naming->tool, conversation->name, NULL, stored_member_add, &members)) {
        naming->has_failed = true;
    }
    for (size_t i = 0; i < conversation->member_count && !naming->has_failed; i++) {
        struct chat_member *member = &conversation->members[i];
        const char *exported = name_of_user(naming->log->users, member->name);
        const char *stored = name_of_user(members.users, member->name);
        if (exported != NULL && stored == NULL) {
            stored = name_in_messages(naming, exported);
        }
        if (exported == NULL || stored == NULL || strcmp(exported, stored) == 0) {
            continue;
        }
        const char *kept = chat_log_keep_name(naming->log, stored);
        if (kept == NULL) {
            out_of_memory(naming);
            break;
        }
        member->name = kept;
        user_rename(naming, exported, kept);
    }
    json_decref(members.users);
    chat_conversation_order(conversation);
}

static bool conversations_visit(struct naming *naming, void (*visit)(struct naming *naming))
{
    for (size_t i = 0; i < naming->log->conversation_count && !naming->has_failed; i++) {
        naming->conversation = &naming->log->conversations[i];
        visit(naming);
    }
    return !naming->has_failed;
}

bool import_align(struct chat_log *log, struct tool *tool, struct flight *flight)
{
    struct naming naming = {.log = log, .tool = tool};
    if (!conversations_visit(&naming, conversation_find) || !import_overlaps_find(log, tool) ||
        !chat_align(log, tool, flight)) {
        return false;
    }
    if (strcmp(log->format, "telegram") != 0) {
        return true;
    }
    if (conversations_visit(&naming, telegram_users_rename) && !chat_log_link_replies(log)) {
        out_of_memory(&naming);
    }
    return !naming.has_failed;
}
