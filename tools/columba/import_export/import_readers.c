#include "tools/columba/import_export/import_readers.h"

#include <stdlib.h>

#include "tools/columba/columba_commands.h"
#include "tools/common/printable.h"

static bool name_write(const struct tool *tool, FILE *out, const char *name)
{
    if (!tool->is_json) {
        printable_put(out, name);
        return true;
    }
    json_t *text = json_string(name);
    const bool is_written = json_dumpf(text, out, JSON_ENCODE_ANY | JSON_ENSURE_ASCII) == 0;
    json_decref(text);
    return is_written;
}

static size_t members_count(const struct chat_conversation *conversation)
{
    size_t count = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        count += !conversation->members[i].has_left;
    }
    return count;
}

static bool users_write(const struct tool *tool, FILE *out,
                        const struct chat_conversation *conversation, bool has_left)
{
    const char *separator = "";
    bool is_written = true;
    for (size_t i = 0; is_written && i < conversation->member_count; i++) {
        if (conversation->members[i].has_left == has_left) {
            fputs(separator, out);
            is_written = name_write(tool, out, conversation->members[i].name);
            separator = tool->is_json ? "," : ", ";
        }
    }
    return is_written;
}

static bool entry_write(const struct tool *tool, FILE *out,
                        const struct chat_conversation *conversation)
{
    const size_t members = members_count(conversation);
    const char *const json[] = {"{\"conversation\":", ",\"members\":[", "],\"other_senders\":[",
                                "]}"};
    const char *const text[] = {
        "  ", members > 0 ? "\n    can read: " : "\n    has no members",
        members < conversation->member_count ? "\n    wrote, but cannot read: " : "", "\n"};
    const char *const *words = tool->is_json ? json : text;
    fputs(words[0], out);
    bool is_written = name_write(tool, out, conversation->name);
    fputs(words[1], out);
    is_written &= users_write(tool, out, conversation, false);
    fputs(words[2], out);
    is_written &= users_write(tool, out, conversation, true);
    fputs(words[3], out);
    return is_written && !ferror(out);
}

static bool list_check(struct tool *tool, const struct disk_table *list)
{
    if (list->problem) {
        tool_say(tool, "cannot list the members: %s; set TMPDIR to a folder with more free space",
                 list->problem);
    }
    return !list->problem;
}

bool import_readers_add(struct tool *tool, struct disk_table *list,
                        const struct chat_conversation *conversation)
{
    char *entry = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&entry, &size);
    const bool is_written = out && entry_write(tool, out, conversation);
    const bool is_closed = out && fclose(out) == 0;
    if (is_written && is_closed) {
        disk_table_add(list, slice_of("", 1), slice_of(entry, size));
    } else {
        tool_say(tool, "out of memory");
    }
    free(entry);
    return is_written && is_closed && list_check(tool, list);
}

bool import_readers_print(struct tool *tool, struct disk_table *list)
{
    const char *separator = "";
    for (disk_table_sort(list, TIES_AS_ADDED); list->has_row; disk_table_next(list)) {
        fputs(separator, stdout);
        fwrite(list->value.data, 1, list->value.size, stdout);
        separator = tool->is_json ? "," : "";
    }
    return list_check(tool, list);
}

struct comparison {
    const struct chat_conversation *conversation;
    size_t stored;
    size_t shared;
};

static bool member_compare(struct tool *tool, void *user, const struct columba_member *stored)
{
    struct comparison *comparison = user;
    (void)tool;
    comparison->stored++;
    for (size_t i = 0; i < comparison->conversation->member_count; i++) {
        const struct chat_member *member = &comparison->conversation->members[i];
        comparison->shared += !member->has_left && strcmp(member->name, stored->name) == 0;
    }
    return true;
}

bool import_readers_compare(struct tool *tool, const struct chat_conversation *conversation,
                            const char *stored, bool *out_are_equal)
{
    struct comparison comparison = {.conversation = conversation};
    if (!command_each_member(tool, stored, NULL, member_compare, &comparison)) {
        return false;
    }
    *out_are_equal =
        comparison.shared == comparison.stored && comparison.shared == members_count(conversation);
    return true;
}

bool import_readers_check(struct tool *tool, const struct chat_conversation *conversation)
{
    bool are_equal = false;
    if (!conversation->settings.is_name_guessed || !conversation->exists ||
        conversation->has_stored_message) {
        return true;
    }
    if (!import_readers_compare(tool, conversation, conversation->name, &are_equal)) {
        return false;
    }
    if (are_equal) {
        return true;
    }
    tool_say(
        tool,
        "importing %s: a conversation of this name has other members, who would read each "
        "other's messages; pass --conversation with another name, or with this one to merge them",
        conversation->name);
    return false;
}

struct exclusion {
    const char *conversation;
    char *const *names;
    bool holds;
};

static bool exclusion_check(struct tool *tool, void *user, const struct columba_member *stored)
{
    struct exclusion *exclusion = user;
    for (size_t i = 0; exclusion->names[i]; i++) {
        if (strcmp(exclusion->names[i], stored->name) == 0) {
            tool_say(tool,
                     "importing %s: '%s' is already a member, and --not-member removes nobody; "
                     "pass --conversation with another name",
                     exclusion->conversation, stored->name);
            exclusion->holds = false;
        }
    }
    return true;
}

bool import_readers_exclude(struct tool *tool, const struct chat_conversation *conversation,
                            char *const *names)
{
    struct exclusion exclusion = {
        .conversation = conversation->name, .names = names, .holds = true};
    if (!names || !conversation->exists) {
        return true;
    }
    return command_each_member(tool, conversation->name, NULL, exclusion_check, &exclusion) &&
           exclusion.holds;
}
