#include "tools/columba/import_export/import_report.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "cli/printable.h"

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

enum standing { STANDING_MEMBER, STANDING_OUTSIDER, STANDING_FORMER, STANDING_COUNT };

/* After the import. `member`: NULL for a user whom the export does not name. */
static enum standing standing_of(const struct import_access *access, const char *name,
                                 const struct chat_member *member)
{
    const struct import_members *members = &access->members;
    if (json_object_get(members->former, name) != NULL ||
        (access->choice == IMPORT_READERS_EXPORT &&
         json_object_get(members->absent, name) != NULL)) {
        return STANDING_FORMER;
    }
    if (json_object_get(members->stored, name) != NULL) {
        return STANDING_MEMBER;
    }
    COLUMBA_ASSERT(member != NULL);
    const bool is_withheld = access->choice == IMPORT_READERS_STORED &&
                             json_object_get(members->newcomers, name) != NULL;
    return member->has_left || is_withheld ? STANDING_OUTSIDER : STANDING_MEMBER;
}

/* Fills one set of names for each standing, the export's users first. False: no memory. */
static bool users_sort(const struct import_access *access,
                       const struct chat_conversation *conversation, json_t *const *users)
{
    int failure = 0;
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        failure |= json_object_set_new_nocheck(users[standing_of(access, member->name, member)],
                                               member->name, json_true());
    }
    const char *name;
    const json_t *unused;
    json_object_foreach(access->members.stored, name, unused)
    {
        failure |=
            json_object_set_new_nocheck(users[standing_of(access, name, NULL)], name, json_true());
    }
    return failure == 0;
}

static bool users_write(const struct tool *tool, FILE *out, json_t *users)
{
    const char *separator = "";
    const char *name;
    const json_t *unused;
    json_object_foreach(users, name, unused)
    {
        fputs(separator, out);
        if (!name_write(tool, out, name)) {
            return false;
        }
        separator = tool->is_json ? "," : ", ";
    }
    return true;
}

static bool entry_write(const struct tool *tool, FILE *out, const char *conversation,
                        json_t *const *users)
{
    const bool has_former = json_object_size(users[STANDING_FORMER]) > 0;
    const char *const json[] = {"{\"conversation\":", ",\"members\":[", "],\"other_senders\":[",
                                has_former ? "],\"former_members\":[" : "", "]}"};
    const char *const text[] = {
        "  ",
        json_object_size(users[STANDING_MEMBER]) > 0 ? "\n    can read: " : "\n    has no members",
        json_object_size(users[STANDING_OUTSIDER]) > 0 ? "\n    wrote, but cannot read: " : "",
        has_former ? "\n    left, and cannot read what is added: " : "", "\n"};
    const char *const *words = tool->is_json ? json : text;
    fputs(words[0], out);
    bool is_written = name_write(tool, out, conversation);
    for (enum standing standing = STANDING_MEMBER; standing < STANDING_COUNT; standing++) {
        fputs(words[1 + standing], out);
        is_written &= users_write(tool, out, users[standing]);
    }
    fputs(words[1 + STANDING_COUNT], out);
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

static bool readers_add(struct tool *tool, struct disk_table *list, const char *conversation,
                        json_t *const *users)
{
    char *entry = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&entry, &size);
    const bool is_written = out && entry_write(tool, out, conversation, users);
    const bool is_closed = out && fclose(out) == 0;
    if (is_written && is_closed) {
        disk_table_add(list, slice_of("", 1), slice_of(entry, size));
    } else {
        tool_say(tool, "out of memory");
    }
    free(entry);
    return is_written && is_closed && list_check(tool, list);
}

static bool readers_print(struct tool *tool, struct disk_table *list)
{
    const char *separator = "";
    for (disk_table_sort(list, TIES_AS_ADDED); list->has_row; disk_table_next(list)) {
        fputs(separator, stdout);
        fwrite(list->value.data, 1, list->value.size, stdout);
        separator = tool->is_json ? "," : "";
    }
    return list_check(tool, list);
}

static bool conversation_add(struct import_report *report, const struct import_access *access,
                             const struct chat_conversation *conversation)
{
    json_t *const users[STANDING_COUNT] = {json_object(), json_object(), json_object()};
    bool is_added = users_sort(access, conversation, users);
    if (!is_added) {
        tool_say(report->tool, "out of memory");
    } else if (report->is_dry) {
        is_added = readers_add(report->tool, &report->readers, conversation->name, users);
    }
    for (size_t i = 0; i < conversation->member_count; i++) {
        const struct chat_member *member = &conversation->members[i];
        const enum standing standing = standing_of(access, member->name, member);
        report->outsiders += member->has_left && standing == STANDING_OUTSIDER;
        report->members +=
            !member->has_left && (standing == STANDING_MEMBER || !access->members.are_all);
    }
    if (report->conversations < IMPORT_NAMES_SHOWN) {
        snprintf(report->names[report->conversations], sizeof(report->names[0]), "%s",
                 conversation->name);
    }
    report->conversations++;
    for (enum standing standing = STANDING_MEMBER; standing < STANDING_COUNT; standing++) {
        json_decref(users[standing]);
    }
    return is_added;
}

bool import_report_add(struct import_report *report, const struct import_access *access,
                       const struct chat_conversation *conversation)
{
    report->messages += conversation->message_count;
    for (size_t i = 0; i < conversation->message_count; i++) {
        const struct chat_message *message = &conversation->messages[i];
        report->files += message->file != 0 && !message->is_stored;
        report->stored += message->is_stored;
        report->file_less += message->is_stored && message->lacks_upload;
    }
    return conversation->until_ms > 0 || conversation_add(report, access, conversation);
}

static size_t count_named(const struct import_report *report)
{
    size_t count = report->tells_names ? report->conversations : 0;
    return count < IMPORT_NAMES_SHOWN ? count : IMPORT_NAMES_SHOWN;
}

static json_t *names_json(const struct import_report *report)
{
    json_t *names = json_array();
    for (size_t i = 0; i < count_named(report); i++) {
        json_array_append_new(names, json_string(report->names[i]));
    }
    return names;
}

static void print_names(const struct import_report *report)
{
    size_t count = count_named(report);
    for (size_t i = 0; i < count; i++) {
        fputs("  ", stdout);
        printable_put(stdout, report->names[i]);
        putchar('\n');
    }
    if (count > 0 && count < report->conversations) {
        printf("  … %zu more\n", report->conversations - count);
    }
}

/* Up to the items of "readers", which may not fit in memory. */
static void print_json_head(struct tool *tool, json_t *outcome)
{
    char *text = json_dumps(outcome, JSON_COMPACT);
    if (text) {
        text[strlen(text) - 1] = ',';
    }
    printable_json(stdout, text ? text : "{\"error\":{\"code\":\"NO_MEMORY\"},");
    fputs("\"readers\":[", stdout);
    tool->has_printed = true;
    free(text);
    json_decref(outcome);
}

static void print_outcome(struct import_report *report)
{
    if (report->tool->is_json) {
        json_t *outcome = json_pack(
            "{s:I, s:I, s:I, s:I, s:I, s:I}", "messages", (json_int_t)report->messages,
            "conversations", (json_int_t)report->conversations, "members",
            (json_int_t)report->members, "bad_lines", (json_int_t)report->log->bad_lines, "failed",
            (json_int_t)report->failed, "differing", (json_int_t)report->differing);
        if (report->files > 0) {
            json_object_set_new(outcome, "files", json_integer((json_int_t)report->files));
        }
        if (report->profiles > 0) {
            json_object_set_new(outcome, "profiles", json_integer((json_int_t)report->profiles));
        }
        if (report->log->unused_files > 0) {
            json_object_set_new(outcome, "unused_files",
                                json_integer((json_int_t)report->log->unused_files));
        }
        if (report->is_dry) {
            json_object_set_new(outcome, "dry_run", json_true());
        }
        if (report->is_dry && report->is_compared) {
            json_object_set_new(outcome, "compared", json_true());
        }
        if (report->tells_names) {
            json_object_set_new(outcome, "names", names_json(report));
        }
        (report->is_dry ? print_json_head : tool_print_json)(report->tool, outcome);
        return;
    }
    printf("%" PRIu64 " messages in %zu conversations with %" PRIu64 " members; %" PRIu64
           " bad lines, %zu conversations failed%s\n",
           report->messages, report->conversations, report->members, report->log->bad_lines,
           report->failed, report->is_dry ? "; nothing was written (--dry-run)" : "");
    if (report->files > 0 || report->profiles > 0) {
        printf("%" PRIu64 " files and %" PRIu64 " profiles\n", report->files, report->profiles);
    }
    if (!report->is_dry) {
        print_names(report);
    }
}

static void remarks_print(const struct import_report *report)
{
    if (report->log->parts && report->stored > 0) {
        tool_say(report->tool,
                 "resumed: %" PRIu64 " messages were already stored and were not sent again",
                 report->stored);
    }
    if (report->file_less > 0) {
        tool_say(report->tool,
                 "%" PRIu64 " files were skipped, because their messages are already stored "
                 "without them and an import never adds a file to a message",
                 report->file_less);
    }
    if (report->differing > 0) {
        tool_say(report->tool,
                 "%" PRIu64
                 " messages differ from the stored messages with the same ids, which were kept; "
                 "the key, the text or the file has changed ('columba verify' lists them)",
                 report->differing);
    }
    if (report->outsiders > 0 && report->tells_names) {
        tool_say(report->tool,
                 "%" PRIu64 " senders had left or may only be quoted, and were not made members; "
                 "--dry-run lists them",
                 report->outsiders);
    }
}

enum tool_exit import_report_print(struct import_report *report)
{
    bool is_good = report->failed == 0 && report->log->bad_lines == 0 && report->differing == 0;
    if (!report->is_dry) {
        remarks_print(report);
    }
    if (!report->is_compared && report->conversations > 0) {
        tool_warn(report->tool, "no cluster was read (see --contact), so this holds only for "
                                "conversations that are not stored yet");
    }
    print_outcome(report);
    if (report->is_dry) {
        is_good &= readers_print(report->tool, &report->readers);
        fputs(report->tool->is_json ? "]}\n" : "", stdout);
    }
    return is_good ? TOOL_DONE : TOOL_FAILED;
}
