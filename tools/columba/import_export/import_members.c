#include "tools/columba/import_export/import_members.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/assert.h"
#include "tools/columba/columba_commands.h"
#include "tools/import/alignment/chat_history.h"

/* Of the names in one message, which must leave space for its advice. */
#define NAMES_BYTES 400U

void import_users_report(struct tool *tool, const char *conversation, json_t *users,
                         void (*say)(struct tool *tool, const char *format, ...), const char *what)
{
    char names[NAMES_BYTES + COLUMBA_NAME_MAX_BYTES + sizeof(", ''")];
    size_t used = 0;
    size_t left = json_object_size(users);
    const char *name;
    const json_t *unused;
    json_object_foreach(users, name, unused)
    {
        used += (size_t)snprintf(names + used, sizeof(names) - used, "%s'%s'", used > 0 ? ", " : "",
                                 name);
        COLUMBA_ASSERT(used < sizeof(names));
        left--;
        if (used >= NAMES_BYTES || left == 0) {
            say(tool, "importing %s: %s: %s", conversation, what, names);
            used = 0;
        }
    }
}

bool import_members_may_be_all(const struct chat_log *log,
                               const struct chat_conversation *conversation)
{
    if (strcmp(log->format, "slack") == 0 || strcmp(log->format, "telegram") == 0 ||
        strcmp(log->format, "whatsapp") == 0) {
        return true;
    }
    /* The export of a user who has left has an empty list, which says nothing about the others. */
    return conversation->settings.is_name_guessed ||
           (conversation->members_are_all && conversation->owner != NULL);
}

static bool name_add(struct tool *tool, json_t *names, const char *name, json_t *value)
{
    if (json_object_set_new_nocheck(names, name, value) != 0) {
        tool_say(tool, "out of memory");
        return false;
    }
    return true;
}

static bool stored_add(struct tool *tool, void *names, const struct columba_member *member)
{
    return name_add(tool, names, member->name, json_integer((json_int_t)member->joined_at_ms));
}

/* NULL: failed (reported). */
static json_t *import_members_list(struct tool *tool, const char *conversation)
{
    json_t *names = json_object();
    if (!command_each_member(tool, conversation, NULL, stored_add, names)) {
        json_decref(names);
        return NULL;
    }
    return names;
}

bool import_members_remove(struct tool *tool, const char *conversation, json_t *users)
{
    const char *name;
    const json_t *unused;
    json_object_foreach(users, name, unused)
    {
        const struct columba_members_change change = {
            .conversation = conversation, .members = &name, .member_count = 1};
        struct columba_future *future = columba_members_remove(tool->client, &change, NULL);
        const bool is_removed = tool_wait(tool, future, "removing %s from %s", name, conversation);
        columba_future_destroy(future);
        if (!is_removed) {
            return false;
        }
    }
    return true;
}

/* No call lists former members, but the nodes let only those read who are or were members. */
static bool outsider_add(struct import_members *members, struct tool *tool,
                         const char *conversation, const char *user)
{
    const struct columba_history_read read = {
        .conversation = conversation, .limit = 1, .reader = user};
    struct columba_future *future = columba_history(tool->client, &read, NULL);
    const bool is_new = future != NULL && columba_future_wait(future) == COLUMBA_ERROR_NOT_A_MEMBER;
    const bool is_known =
        is_new || tool_wait(tool, future, "reading the members of %s", conversation);
    columba_future_destroy(future);
    return is_known &&
           name_add(tool, is_new ? members->newcomers : members->former, user, json_true());
}

/* A private IRC log is named after one of its two users. Any other log may be a day of a channel,
 * whose senders change from day to day. */
static bool is_private_log(const struct chat_conversation *conversation, json_t *stored)
{
    size_t exported_others = 0;
    size_t stored_others = 0;
    const char *name;
    const json_t *unused;
    for (size_t i = 0; i < conversation->member_count; i++) {
        exported_others += strcasecmp(conversation->members[i].name, conversation->name) != 0;
    }
    json_object_foreach(stored, name, unused)
    {
        stored_others += strcasecmp(name, conversation->name) != 0;
    }
    const bool has_nick =
        exported_others < conversation->member_count || stored_others < json_object_size(stored);
    return has_nick && exported_others == 1 && stored_others == 1;
}

static bool is_other_private_log(const struct chat_conversation *conversation, json_t *stored)
{
    for (size_t i = 0; i < conversation->member_count; i++) {
        const char *name = conversation->members[i].name;
        if (strcasecmp(name, conversation->name) != 0 && json_object_get(stored, name) == NULL) {
            return is_private_log(conversation, stored);
        }
    }
    return false;
}

bool import_members_read(struct import_members *members, struct tool *tool,
                         const struct chat_log *log, struct chat_conversation *conversation)
{
    import_members_clear(members);
    if (!chat_existence_find(tool, conversation)) {
        return false;
    }
    if (!conversation->exists) {
        return true;
    }
    *members = (struct import_members){.stored = import_members_list(tool, conversation->name),
                                       .absent = json_object(),
                                       .newcomers = json_object(),
                                       .former = json_object()};
    if (members->stored == NULL) {
        return false;
    }
    members->are_all =
        import_members_may_be_all(log, conversation) &&
        (strcmp(log->format, "irc") != 0 || is_other_private_log(conversation, members->stored));
    if (members->are_all && json_object_update(members->absent, members->stored) != 0) {
        tool_say(tool, "out of memory");
        return false;
    }
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        if (member->has_left) {
            continue;
        }
        json_object_del(members->absent, member->name);
        if (json_object_get(members->stored, member->name) == NULL &&
            !outsider_add(members, tool, conversation->name, member->name)) {
            return false;
        }
    }
    return true;
}

void import_members_clear(struct import_members *members)
{
    json_decref(members->stored);
    json_decref(members->absent);
    json_decref(members->newcomers);
    json_decref(members->former);
    *members = (struct import_members){0};
}

bool import_members_compare(struct tool *tool, const struct chat_conversation *conversation,
                            const char *stored, bool *out_are_equal)
{
    json_t *names = import_members_list(tool, stored);
    const bool is_read = names != NULL;
    size_t count = 0;
    size_t shared = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        count += !member->has_left;
        shared += !member->has_left && json_object_get(names, member->name) != NULL;
    }
    COLUMBA_ASSERT(shared <= count);
    if (is_read) {
        *out_are_equal = shared == count && shared == json_object_size(names);
    }
    json_decref(names);
    return is_read;
}
