/*
 * conversation create NAME --member USER …: {"conversation", "id", "members_given", "is_channel"}
 * conversation show NAME:    {"conversation", "id", "kind", "created_at_ms", "membership_version",
 *                             "is_channel", "title", "history", "may_send", "may_add",
 *                             "retention_s", and where set "avatar" and "fields"}
 * conversation members NAME [--as USER]:
 *                            {"conversation", "members": [{"name", "id", "read_up_to", "role",
 *                             "joined_at_ms"}, …]}
 * conversation leave NAME:   {"conversation", "left": USER}
 * conversation clear NAME:   {"conversation", "cleared_for": USER}
 * conversation bans NAME [--as USER]: {"conversation", "bans": [name, …]}
 * conversation list USER:    {"user", "conversations": [name, …]}      by name
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <columba_moderation.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"
#include "tools/import/chat_reading.h"

static void print_line(const char *text)
{
    printable_put(stdout, text);
    putchar('\n');
}

/* ---- create ------------------------------------------------------------------------------------
 */

static void print_created(struct tool *tool, const char *name, size_t member_count,
                          const struct columba_conversation *conversation)
{
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:o, s:I, s:b}", "conversation", name, "id",
                                        command_id_json(&conversation->id), "members_given",
                                        (json_int_t)member_count, "is_channel",
                                        conversation->is_channel));
    } else {
        char id[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&conversation->id, id);
        printf("%s\n", id);
    }
}

static bool print_conversation(struct tool *tool, const char *name, size_t member_count)
{
    struct columba_future *got = columba_conversation_get(tool->client, name, NULL);
    bool is_done = tool_wait(tool, got, "reading conversation %s", name);
    if (is_done) {
        print_created(tool, name, member_count, columba_future_conversation(got));
    }
    columba_future_destroy(got);
    return is_done;
}

static bool create(struct tool *tool, const struct columba_conversation_new *request)
{
    struct columba_future *created = columba_conversation_create(tool->client, request, NULL);
    bool is_done = tool_wait(tool, created, "creating conversation %s",
                             request->generates_name ? "with a generated name" : request->name);
    const char *name = columba_future_conversation_name(created);
    if (is_done && !tool->is_json &&
        (request->generates_name || strcmp(name, request->name) != 0)) {
        print_line(name); /* the caller does not know it, and commands take no ids */
    } else if (is_done) {
        is_done = print_conversation(tool, name, request->member_count);
    }
    columba_future_destroy(created);
    return is_done;
}

/* `--member a b c` reads naturally too: what follows the name are members. */
static enum tool_exit create_given(struct tool *tool, char **given, const char *encryption_text,
                                   struct columba_conversation_new request)
{
    enum tool_exit result;
    size_t given_count = 0;
    while (given && given[given_count]) {
        given_count++;
    }
    if (request.generates_name && (tool->argument_count > 1 || request.may_join)) {
        return tool_wrong(tool, "--generate-name takes neither a NAME nor --join");
    }
    size_t count = given_count + (request.generates_name ? 0 : tool->argument_count - 2);
    int encryption;
    if (!command_encryption_parse(tool, encryption_text, &encryption)) {
        return TOOL_USAGE;
    }
    if (count == 0 && request.by == NULL) {
        return tool_wrong(tool, "a conversation needs members: pass --member USER");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const char **members = calloc(count + 1, sizeof(*members));
    if (!members) {
        tool_say(tool, "out of memory");
        return TOOL_FAILED;
    }
    for (size_t i = 0; i < count; i++) {
        members[i] = i < given_count ? given[i] : tool->arguments[2 + i - given_count];
    }
    request.name = request.generates_name ? NULL : tool->arguments[1];
    request.members = count > 0 ? members : NULL;
    request.member_count = count;
    request.encryption = (enum columba_encryption)encryption;
    result = create(tool, &request) ? TOOL_DONE : TOOL_FAILED;
    free((void *)members);
    return result;
}

/* ---- show --------------------------------------------------------------------------------------
 */

/* In the largest unit it is a number of, as --retention takes it. */
static void print_kept(uint32_t seconds)
{
    static const struct {
        char unit;
        uint32_t seconds;
    } units[] = {{'d', 86400}, {'h', 3600}, {'m', 60}, {'s', 1}};
    size_t i = 0;
    while (seconds % units[i].seconds != 0) {
        i++;
    }
    printf("kept     %u%c\n", seconds / units[i].seconds, units[i].unit);
}

static void print_shown(struct tool *tool, const struct columba_conversation *conversation,
                        enum columba_encryption encryption)
{
    if (tool->is_json) {
        json_t *shown = json_pack(
            "{s:s, s:o, s:s, s:o, s:I, s:b, s:s, s:s, s:s, s:s, s:I}", "conversation",
            conversation->name, "id", command_id_json(&conversation->id), "kind",
            chat_kind_name(conversation->kind), "created_at_ms",
            command_time_json(conversation->created_at_ms), "membership_version",
            (json_int_t)conversation->membership_version, "is_channel", conversation->is_channel,
            "title", conversation->title, "history", command_history_name(conversation->history),
            "may_send", command_who_name(conversation->may_send), "may_add",
            command_who_name(conversation->may_add), "retention_s",
            (json_int_t)conversation->retention_s);
        if (encryption != COLUMBA_ENCRYPTION_UNSET) {
            json_object_set_new(shown, "encryption",
                                json_string(command_encryption_name(encryption)));
        }
        tool_print_json(tool, details_add_json(shown, conversation->avatar, conversation->fields));
        return;
    }
    char id[COLUMBA_ID_TEXT_BYTES];
    char time[COMMAND_TIME_BYTES];
    columba_id_to_text(&conversation->id, id);
    command_time_text(conversation->created_at_ms, time);
    print_line(conversation->name);
    printf("id       %s\nkind     %s%s\ncreated  %s\n", id, chat_kind_name(conversation->kind),
           conversation->is_channel ? ", a channel" : "", time);
    if (conversation->title[0]) {
        printf("title    ");
        print_line(conversation->title);
    }
    details_print(conversation->avatar, conversation->fields);
    printf("history  from %s\nsend     %s\nadd      %s\n",
           command_history_name(conversation->history), command_who_name(conversation->may_send),
           command_who_name(conversation->may_add));
    if (encryption != COLUMBA_ENCRYPTION_UNSET) {
        printf("messages %s\n", command_encryption_name(encryption));
    }
    if (conversation->retention_s > 0) {
        print_kept(conversation->retention_s);
    }
}

static bool show(struct tool *tool, const char *name, const char *reader)
{
    (void)reader;
    struct columba_future *got = columba_conversation_get(tool->client, name, NULL);
    bool is_done = tool_wait(tool, got, "reading conversation %s", name);
    if (is_done) {
        print_shown(tool, columba_future_conversation(got), columba_future_encryption(got, 0));
    }
    columba_future_destroy(got);
    return is_done;
}

/* ---- members -----------------------------------------------------------------------------------
 */

static bool add_member(struct tool *tool, void *user, const struct columba_member *member)
{
    (void)tool;
    return json_array_append_new(user, json_pack("{s:s, s:o, s:o, s:s, s:o}", "name", member->name,
                                                 "id", command_id_json(&member->user), "read_up_to",
                                                 command_id_json(&member->read_up_to), "role",
                                                 command_role_name(member->role), "joined_at_ms",
                                                 command_time_json(member->joined_at_ms))) == 0;
}

bool command_each_member(struct tool *tool, const char *name, const char *reader,
                         bool (*each)(struct tool *tool, void *user,
                                      const struct columba_member *member),
                         void *user)
{
    struct columba_id after;
    bool has_after = false;
    bool more = true;
    bool is_good = true;
    while (more && is_good) {
        const struct columba_members_read read = {
            .conversation = name, .after = has_after ? &after : NULL, .reader = reader};
        struct columba_future *future = columba_members(tool->client, &read, NULL);
        is_good = tool_wait(tool, future, "reading the members of %s", name);
        const struct columba_member_page *page = is_good ? columba_future_members(future) : NULL;
        for (size_t i = 0; page && i < page->count && is_good; i++) {
            is_good = each(tool, user, &page->members[i]);
            after = page->members[i].user;
            has_after = true;
        }
        more = page && page->more && page->count > 0;
        columba_future_destroy(future);
    }
    return is_good;
}

static bool print_member(struct tool *tool, void *user, const struct columba_member *member)
{
    bool *is_anyone = user;
    (void)tool;
    *is_anyone = true;
    print_line(member->name);
    return true;
}

/* The members of a conversation that is not there are nobody, without an error. */
static bool exists(struct tool *tool, const char *name)
{
    struct columba_future *got = columba_conversation_get(tool->client, name, NULL);
    bool is_there = tool_wait(tool, got, "reading conversation %s", name);
    columba_future_destroy(got);
    return is_there;
}

static bool show_members(struct tool *tool, const char *name, const char *reader)
{
    bool is_anyone = false;
    if (!tool->is_json) {
        return command_each_member(tool, name, reader, print_member, &is_anyone) &&
               (is_anyone || exists(tool, name));
    }
    json_t *members = json_array();
    bool is_done = command_each_member(tool, name, reader, add_member, members) &&
                   (json_array_size(members) > 0 || exists(tool, name));
    if (is_done) {
        tool_print_json(tool, json_pack("{s:s, s:O}", "conversation", name, "members", members));
    }
    json_decref(members);
    return is_done;
}

static bool show_bans(struct tool *tool, const char *name, const char *reader)
{
    struct columba_id after;
    struct columba_members_read read = {.conversation = name, .reader = reader};
    json_t *bans = json_array();
    bool is_read = true;
    for (bool more = true; more;) {
        struct columba_future *future = columba_bans(tool->client, &read, NULL);
        is_read = tool_wait(tool, future, "reading the bans of %s", name);
        const struct columba_ban_page *page = columba_future_bans(future);
        for (size_t i = 0; is_read && i < page->count; i++) {
            if (tool->is_json) {
                json_array_append_new(bans, tool_json_text(page->users[i]));
            } else {
                print_line(page->users[i]);
            }
        }
        more = is_read && page->more;
        if (more) {
            after = page->next;
            read.after = &after;
        }
        columba_future_destroy(future);
    }
    if (is_read && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:O}", "conversation", name, "bans", bans));
    }
    json_decref(bans);
    return is_read;
}

/* ---- list --------------------------------------------------------------------------------------
 */

static int name_order(const void *left, const void *right)
{
    return strcmp(*(const char *const *)left, *(const char *const *)right);
}

static bool list(struct tool *tool, const char *user, const char *reader)
{
    (void)reader;
    struct command_names names = {0};
    bool is_done = command_conversations_of(tool, user, false, &names);
    if (is_done && names.count > 0) {
        qsort((void *)names.names, names.count, sizeof(*names.names), name_order);
    }
    if (is_done && tool->is_json) {
        json_t *listed = json_array();
        for (size_t i = 0; i < names.count; i++) {
            json_array_append_new(listed, json_string(names.names[i]));
        }
        tool_print_json(tool, json_pack("{s:s, s:o}", "user", user, "conversations", listed));
    }
    for (size_t i = 0; is_done && i < names.count && !tool->is_json; i++) {
        print_line(names.names[i]);
    }
    command_names_clear(&names);
    return is_done;
}

/* ---- leave -------------------------------------------------------------------------------------
 */

static enum tool_exit leave(struct tool *tool, const char *name, const char *user)
{
    enum tool_exit result;
    if (user == NULL) {
        return tool_wrong(tool, "--by USER is missing: name the member who leaves");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const struct columba_members_change change = {
        .by = user, .conversation = name, .members = &user, .member_count = 1};
    struct columba_future *left = columba_members_remove(tool->client, &change, NULL);
    bool is_done = tool_wait(tool, left, "leaving %s", name);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "conversation", name, "left", user));
    }
    columba_future_destroy(left);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit clear(struct tool *tool, const char *name, const char *user)
{
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future =
        columba_conversation_clear(tool->client, user, name, NULL, NULL);
    const bool is_done = tool_wait(tool, future, "clearing %s", name);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "conversation", name, "cleared_for", user));
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

/* ---- the command -------------------------------------------------------------------------------
 */

struct conversation_options {
    char **members;
    char *by;
    char *reader;
    char *history;
    char *may_send;
    char *may_add;
    char *retention;
    char *encryption;
    char *title;
    struct details_options details;
    int may_join;
    int generates_name;
};

static enum tool_exit run_set(struct tool *tool, const struct conversation_options *options)
{
    bool is_title = strcmp(tool->arguments[0], "title") == 0;
    if (options->members || tool->argument_count != (is_title ? 3 : 2)) {
        return tool_wrong(tool, "conversation %s",
                          is_title ? "expected: title NAME TITLE" : "expected: set NAME");
    }
    return command_set(
        tool, tool->arguments[1],
        &(struct command_settings){.by = options->by,
                                   .title = is_title ? tool->arguments[2] : options->title,
                                   .avatar = options->details.avatar,
                                   .fields = options->details.fields,
                                   .history = options->history,
                                   .may_send = options->may_send,
                                   .may_add = options->may_add,
                                   .encryption = options->encryption,
                                   .retention = options->retention});
}

/* An option that `what` does not look at; NULL: none. */
static const char *misplaced(const struct conversation_options *options, const char *what)
{
    bool is_set = strcmp(what, "title") == 0 || strcmp(what, "set") == 0;
    if (options->reader && strcmp(what, "members") != 0 && strcmp(what, "bans") != 0) {
        return "--as applies only to conversation members and bans";
    }
    if (strcmp(what, "set") != 0 && strcmp(what, "create") != 0 &&
        (options->title || options->details.avatar || options->details.fields)) {
        return "--title, --avatar and --field apply only to conversation create and set";
    }
    if ((options->may_join || options->generates_name) && strcmp(what, "create") != 0) {
        return "--join and --generate-name apply only to conversation create";
    }
    if (options->encryption && !is_set && strcmp(what, "create") != 0) {
        return "--encryption applies only to conversation create and set";
    }
    if (!is_set &&
        (options->history || options->may_send || options->may_add || options->retention)) {
        return "--history, --may-send, --may-add and --retention apply only to conversation set";
    }
    return NULL;
}

static enum tool_exit run(struct tool *tool, const struct conversation_options *options)
{
    char **given = options->members;
    const char *by = options->by;
    static const struct {
        const char *name;
        bool (*run)(struct tool *tool, const char *name, const char *reader);
    } readers[] = {{"show", show}, {"members", show_members}, {"bans", show_bans}, {"list", list}};
    const char *what = tool->arguments[0];
    if (tool->argument_count < 2 && !options->generates_name) {
        return tool_wrong(tool, "%s is missing", strcmp(what, "list") == 0 ? "USER" : "NAME");
    }
    if (misplaced(options, what)) {
        return tool_wrong(tool, "%s", misplaced(options, what));
    }
    if (strcmp(what, "create") == 0) {
        return create_given(
            tool, given, options->encryption,
            (struct columba_conversation_new){.by = by,
                                              .may_join = options->may_join,
                                              .generates_name = options->generates_name,
                                              .title = options->title,
                                              .avatar = options->details.avatar,
                                              .fields = options->details.fields});
    }
    if (strcmp(what, "title") == 0 || strcmp(what, "set") == 0) {
        return run_set(tool, options);
    }
    for (size_t i = 0; i < sizeof(readers) / sizeof(readers[0]); i++) {
        if (strcmp(what, readers[i].name) == 0) {
            enum tool_exit result;
            if (given || by || tool->argument_count > 2) {
                return tool_wrong(tool, "conversation %s takes one name", what);
            }
            if (!tool_connect(tool, &result)) {
                return result;
            }
            return readers[i].run(tool, tool->arguments[1], options->reader) ? TOOL_DONE
                                                                             : TOOL_FAILED;
        }
    }
    if (strcmp(what, "clear") == 0) {
        return given || !by || tool->argument_count > 2
                   ? tool_wrong(tool, "expected: conversation clear NAME --by USER")
                   : clear(tool, tool->arguments[1], by);
    }
    if (strcmp(what, "leave") == 0) {
        return given || tool->argument_count > 2
                   ? tool_wrong(tool, "expected: conversation leave NAME --by USER")
                   : leave(tool, tool->arguments[1], by);
    }
    return tool_wrong(tool,
                      "conversation %s: unknown sub-command; use create, leave, title, set, show, "
                      "members, bans, clear or list",
                      what);
}

enum tool_exit conversation_command(struct tool *tool, int argc, const char **argv)
{
    struct conversation_options given = {0};
    const struct poptOption options[] = {
        {"by", 0, POPT_ARG_STRING, &given.by, 0, "act as this user", "USER"},
        {"as", 0, POPT_ARG_STRING, &given.reader, 0, "members, bans: show what this user may see",
         "USER"},
        {"member", 0, POPT_ARG_ARGV, &given.members, 0, "create: a member; repeat for each one",
         "USER"},
        {"join", 0, POPT_ARG_NONE, &given.may_join, 0,
         "create: if NAME exists, add the members to it, whoever owns it", NULL},
        {"generate-name", 0, POPT_ARG_NONE, &given.generates_name, 0,
         "create: generate a name in place of NAME, and print it", NULL},
        {"history", 0, POPT_ARG_STRING, &given.history, 0,
         "set: where a new member's history begins: start or joining", "SINCE"},
        {"may-send", 0, POPT_ARG_STRING, &given.may_send, 0, "set: who may send: all or admins",
         "WHO"},
        {"may-add", 0, POPT_ARG_STRING, &given.may_add, 0,
         "set: who may add members: all or admins", "WHO"},
        {"retention", 0, POPT_ARG_STRING, &given.retention, 0,
         "set: how long new messages are kept: 24h, 30d or forever", "TIME"},
        {"encryption", 0, POPT_ARG_STRING, &given.encryption, 0,
         "create, set: which messages it accepts: plain, or encrypted, which is permanent", "KIND"},
        {"title", 0, POPT_ARG_STRING, &given.title, OPTION_MAY_BE_EMPTY,
         "set the title; '' removes it", "TITLE"},
        details_avatar_option(&given.details),
        details_field_option(&given.details),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, options, 1, (size_t)argc, &result)) {
        result = details_parse(tool, &given.details) ? run(tool, &given) : TOOL_USAGE;
    }
    free(given.by);
    free(given.title);
    details_clear(&given.details);
    free(given.reader);
    free(given.history);
    free(given.may_send);
    free(given.may_add);
    free(given.retention);
    free(given.encryption);
    for (size_t i = 0; given.members && given.members[i]; i++) {
        free(given.members[i]);
    }
    free((void *)given.members);
    return result;
}
