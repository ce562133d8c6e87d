#include "tools/columba/import_export/import_access.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/alignment/chat_renames.h"
#include "tools/import/chat_options.h"
#include "tools/import/text_buffer.h"

struct search {
    const struct chat_conversation *conversation;
    bool is_found;
};

static bool unexported_seek(void *user, const struct columba_message *stored)
{
    struct search *search = user;
    search->is_found =
        !stored->is_deleted && chat_message_find(search->conversation, &stored->id) == NULL;
    return !search->is_found;
}

static bool unexported_find(struct import_access *access,
                            const struct chat_conversation *conversation)
{
    const struct chat_period period = {conversation->from_ms, conversation->until_ms};
    struct search search = {.conversation = conversation};
    const bool is_read =
        chat_history_visit(access->tool, conversation->name, period, unexported_seek, &search);
    access->has_unexported = search.is_found;
    return is_read;
}

/* --not-member must not seem to work for somebody who stays a member. */
static void exclusions_check(struct import_access *access, const char *conversation)
{
    for (size_t i = 0; access->excluded != NULL && access->excluded[i] != NULL; i++) {
        if (json_object_get(access->members.stored, access->excluded[i]) != NULL) {
            tool_say(
                access->tool,
                "importing %s: '%s' is already a member, and --not-member removes nobody; pass "
                "--readers export, or --conversation with another name",
                conversation, access->excluded[i]);
            access->questions++;
        }
    }
}

/* The option that keeps two chats apart, or that makes two names one user. */
static const char *alternative_of(const struct chat_log *log)
{
    if (strcmp(log->format, "slack") == 0) {
        return "; for another channel pass --rename-channel, and for a renamed user --rename-user";
    }
    if (strcmp(log->format, "whatsapp") == 0) {
        return "; for another chat pass --conversation, and for a renamed contact --rename-user";
    }
    return strcmp(log->format, "jsonl") == 0 ? "" : "; for another chat pass --conversation";
}

static void question_ask(struct import_access *access, const char *conversation)
{
    const struct import_members *members = &access->members;
    access->questions++;
    if (access->questions > CHAT_PROBLEMS_SHOWN) {
        return;
    }
    if (access->adds_messages) {
        import_users_report(access->tool, conversation, members->absent, tool_say,
                            "these would read new messages, but are not members in the export");
    }
    if (access->has_unexported) {
        import_users_report(access->tool, conversation, members->newcomers, tool_say,
                            "these would join, and read stored messages that the export lacks");
    }
    tool_say(access->tool,
             "importing %s: say who its members are, with --readers export, stored or both%s",
             conversation, alternative_of(access->log));
}

static void conversation_judge(struct import_access *access, const char *conversation)
{
    const struct import_members *members = &access->members;
    if (members->are_all) {
        import_users_report(
            access->tool, conversation, members->former, tool_warn,
            "these are members in the export, but have left the stored conversation and "
            "stay out until you run 'columba members add'");
    }
    if (access->choice == IMPORT_READERS_STORED) {
        import_users_report(access->tool, conversation, members->newcomers, tool_warn,
                            "--readers stored does not add");
    }
    if (access->choice == IMPORT_READERS_EXPORT) {
        import_users_report(access->tool, conversation, members->absent, tool_warn,
                            "--readers export removes");
        return;
    }
    exclusions_check(access, conversation);
    if (access->choice != IMPORT_READERS_ASK) {
        return;
    }
    if (access->has_unexported ||
        (access->adds_messages && json_object_size(members->absent) > 0)) {
        question_ask(access, conversation);
        return;
    }
    import_users_report(access->tool, conversation, members->absent, tool_warn,
                        "these stay members, although they are not in the export (see --readers)");
}

bool import_access_check(struct import_access *access, struct chat_conversation *conversation)
{
    COLUMBA_ASSERT(!access->log->is_rewound);
    if (!import_members_may_be_all(access->log, conversation) && !access->lists_members &&
        access->choice == IMPORT_READERS_ASK) {
        import_members_clear(&access->members);
        return true;
    }
    if (conversation->from_ms == 0) {
        access->adds_messages = false;
        access->has_unexported = false;
    }
    for (size_t i = 0; i < conversation->message_count; i++) {
        access->adds_messages |= !conversation->messages[i].is_present;
    }
    if (!import_members_read(&access->members, access->tool, access->log, conversation)) {
        return false;
    }
    if (access->members.are_all && access->choice == IMPORT_READERS_ASK &&
        !access->has_unexported && json_object_size(access->members.newcomers) > 0 &&
        !unexported_find(access, conversation)) {
        return false;
    }
    if (conversation->until_ms == 0) {
        conversation_judge(access, conversation->name);
    }
    return true;
}

/* ---- between the files of one input ---- */

static uint32_t files_of(const json_t *entry)
{
    return (uint32_t)json_integer_value(entry);
}

/* `senders`: the files in which each writes. `sets`: for each set of files, how many messages of
 * each sender are in exactly those. */
static bool files_note(json_t *senders, json_t *sets, const struct chat_conversation *conversation)
{
    int failure = 0;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        const uint32_t files = chat_message_logs(message);
        const uint32_t all = files | files_of(json_object_get(senders, message->sender));
        char key[sizeof("4294967295")];
        snprintf(key, sizeof(key), "%" PRIu32, files);
        json_t *counts = json_child(sets, key);
        const json_int_t count = json_integer_value(json_object_get(counts, message->sender));
        failure |= json_object_set_new_nocheck(senders, message->sender, json_integer(all));
        failure |= json_object_set_new_nocheck(counts, message->sender, json_integer(count + 1));
    }
    return failure == 0;
}

static bool is_dialogue(json_t *counts)
{
    json_int_t sum = 0;
    const char *unused;
    const json_t *count;
    json_object_foreach(counts, unused, count)
    {
        sum += json_integer_value(count);
    }
    return json_object_size(counts) > 1 && sum >= CHAT_DIALOGUE_MIN;
}

/* Whether some message is in none of the `own` files. Files that share a dialogue count as one. */
static bool reads_other_file(json_t *sets, uint32_t own)
{
    bool has_other = false;
    for (uint32_t before = 0; before != own;) {
        const char *key;
        json_t *counts;
        before = own;
        has_other = false;
        json_object_foreach(sets, key, counts)
        {
            const uint32_t files = (uint32_t)strtoul(key, NULL, 10);
            has_other |= (files & own) == 0;
            own |= (files & own) != 0 && (files & ~own) != 0 && is_dialogue(counts) ? files : 0;
        }
    }
    return has_other;
}

bool import_access_check_files(struct import_access *access,
                               const struct chat_conversation *conversation)
{
    const struct chat_log *log = access->log;
    const json_t *chats =
        json_object_get(json_object_get(log->renames, "chats"), conversation->name);
    COLUMBA_ASSERT(!log->is_rewound);
    if (!log->has_several_files || !log->is_named_by_option ||
        access->choice == IMPORT_READERS_BOTH ||
        (strcmp(log->format, "whatsapp") != 0 && json_object_size(chats) <= 1)) {
        return true;
    }
    json_t *senders = json_child(log->renames, "files of senders");
    json_t *sets = json_child(log->renames, "files of messages");
    if (conversation->from_ms == 0) {
        json_object_clear(senders);
        json_object_clear(sets);
    }
    json_t *users = json_object();
    bool has_memory = files_note(senders, sets, conversation);
    for (size_t i = 0; conversation->until_ms == 0 && i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        if (!member->has_left &&
            reads_other_file(sets, files_of(json_object_get(senders, member->name)))) {
            has_memory &= json_object_set_new_nocheck(users, member->name, json_true()) == 0;
        }
    }
    if (!has_memory) {
        tool_say(access->tool, "out of memory");
    } else if (json_object_size(users) > 0) {
        access->questions++;
        import_users_report(access->tool, conversation->name, users, tool_say,
                            "these would read messages from files in which they do not occur");
        tool_say(access->tool,
                 "importing %s: import each file alone with a --conversation of its own, or pass "
                 "--readers both if all files are of one chat",
                 conversation->name);
    }
    json_decref(users);
    return has_memory;
}

/* ---- while writing ---- */

bool import_access_withhold(struct import_access *access, struct chat_conversation *conversation)
{
    if (access->choice != IMPORT_READERS_STORED) {
        return true;
    }
    if (!import_members_read(&access->members, access->tool, access->log, conversation)) {
        return false;
    }
    for (size_t i = 0; i < conversation->member_count; i++) {
        struct chat_member *member = &conversation->members[i];
        member->has_left |= json_object_get(access->members.newcomers, member->name) != NULL;
    }
    if (json_object_get(access->members.newcomers, conversation->owner) != NULL) {
        conversation->owner = NULL;
    }
    return true;
}

bool import_access_revoke(struct import_access *access, struct chat_conversation *conversation)
{
    if (access->choice != IMPORT_READERS_EXPORT) {
        return true;
    }
    return import_members_read(&access->members, access->tool, access->log, conversation) &&
           import_members_remove(access->tool, conversation->name, access->members.absent);
}
