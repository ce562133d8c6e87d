/*
 * verify FILE: {"messages", "missing", "extra", "different", "conversations", "bad_lines",
 *               "unsealed", "unchecked"}; also "members_missing" and "members_extra", if any;
 *               "states_different" if a table says what was read (verify_states.h)
 *
 * Reads every conversation of the file from its first message to its last, page by page, several
 * at a time, and walks through page and file together: by id it is known whether a message of the
 * file is missing or one was added, then sender, text and time are compared. Pages must come in
 * ascending order. Exit 0 only if nothing is missing, extra, different or, with a key, unsealed,
 * the members are the same (import_members.h), and every line of the file was good.
 * What could not be read is unchecked, not missing.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/progress.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/import_export/import_members.h"
#include "tools/columba/import_export/import_names.h"
#include "tools/columba/import_export/import_rows.h"
#include "tools/columba/import_export/verify_states.h"
#include "tools/common/flight.h"
#include "tools/import/alignment/chat_history.h"
#include "tools/import/chat_columns.h"
#include "tools/import/chat_log.h"
#include "tools/import/chat_options.h"
#include "tools/import/chat_presence.h"

/* Conversations read at once; each has one page under way. */
#define CALLS_MAX 16u

struct verify {
    struct tool *tool;
    struct chat_log log;
    struct flight flight;
    struct verify_states states;
    uint64_t messages; /* of the parts so far */
    uint64_t conversations;
    uint64_t missing;
    uint64_t extra;
    uint64_t different;
    uint64_t unsealed; /* stored in plain text although a key is set */
    uint64_t members_missing;
    uint64_t members_extra;
    uint64_t problems;
    uint64_t checked; /* messages of the file that were found, or found missing */
    bool has_failed;  /* a conversation could not be read to its end */
    bool is_aborted;
};

/* The walk through one conversation. */
struct walk {
    struct verify *verify;
    const struct chat_conversation *conversation;
    size_t next; /* message of the file that is expected */
    struct columba_id after;
    bool has_after;
};

/* Names a difference, the first of them only: a wrong key makes every message one. */
static void point_out(struct walk *walk, const struct columba_id *id, const char *what)
{
    if (walk->verify->problems++ < CHAT_PROBLEMS_SHOWN) {
        char text[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(id, text);
        tool_say(walk->verify->tool, "%s: message %s: %s", walk->conversation->name, text, what);
    }
}

static int order(const struct columba_id *a, const struct columba_id *b)
{
    return memcmp(a->bytes, b->bytes, sizeof(a->bytes));
}

/* All that the file has below `id` (NULL: to its end) was not there. */
static void skip_missing(struct walk *walk, const struct columba_id *id)
{
    const struct chat_conversation *conversation = walk->conversation;
    while (walk->next < conversation->message_count &&
           (!id || order(&conversation->messages[walk->next].id, id) < 0)) {
        walk->verify->missing++;
        point_out(walk, &conversation->messages[walk->next].id, "missing");
        walk->next++;
        walk->verify->checked++;
    }
}

static void compare(struct walk *walk, const struct columba_message *got)
{
    struct verify *verify = walk->verify;
    const struct chat_conversation *conversation = walk->conversation;
    if (walk->has_after && order(&got->id, &walk->after) <= 0) {
        verify->different++;
        point_out(walk, &got->id, "out of order");
        return;
    }
    walk->after = got->id;
    walk->has_after = true;
    skip_missing(walk, &got->id);
    if (walk->next == conversation->message_count ||
        order(&conversation->messages[walk->next].id, &got->id) != 0) {
        if (!got->is_deleted) { /* what is left of that no export has */
            verify->extra++;
            point_out(walk, &got->id, "not in the file");
        }
        return;
    }
    const char *what = chat_message_difference(&conversation->messages[walk->next], got);
    if (!what && verify->log.is_table &&
        !chat_columns_match(&conversation->messages[walk->next], got)) {
        what = "a source_ column is missing or different";
    }
    if (what) {
        verify->different++;
        point_out(walk, &got->id, what);
    }
    if (verify->tool->key_file && !got->is_encrypted && !got->is_deleted) {
        verify->unsealed++;
        point_out(walk, &got->id, "not sealed");
    }
    walk->next++;
    verify->checked++;
}

/* --- reading -----------------------------------------------------------------------------------
 */

static void page_landed(struct flight *flight, struct columba_future *future, void *user);

static void read_page(struct walk *walk)
{
    const struct columba_id before = chat_id_before(walk->conversation->until_ms);
    const struct columba_history_read read = {.conversation = walk->conversation->name,
                                              .after = walk->has_after ? &walk->after : NULL,
                                              .before =
                                                  walk->conversation->until_ms > 0 ? &before : NULL,
                                              .limit = COLUMBA_PAGE_MAX_ROWS,
                                              .oldest_first = true};
    struct flight *flight = &walk->verify->flight;
    if (!flight_submit(flight, columba_history(flight->client, &read, NULL), 0, page_landed,
                       walk)) {
        tool_say(walk->verify->tool, "out of memory");
        walk->verify->has_failed = true;
        free(walk);
    }
}

static void page_failed(struct walk *walk, const struct columba_error_info *error)
{
    struct verify *verify = walk->verify;
    if (error->code == COLUMBA_ERROR_UNKNOWN_CONVERSATION) {
        skip_missing(walk, NULL);
    } else {
        verify->has_failed = true;
        if (!verify->is_aborted) {
            char doing[COLUMBA_NAME_MAX_BYTES + 32];
            snprintf(doing, sizeof(doing), "reading %s", walk->conversation->name);
            tool_say_error(verify->tool, doing, error);
        }
        verify->is_aborted |= error->retryable || error->code >= COLUMBA_ERROR_MALFORMED;
    }
    free(walk);
}

static void page_landed(struct flight *flight, struct columba_future *future, void *user)
{
    struct walk *walk = user;
    (void)flight;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        page_failed(walk, columba_future_error(future));
        return;
    }
    const struct columba_history_page *page = columba_future_history(future);
    for (size_t i = 0; i < page->count; i++) {
        compare(walk, &page->messages[i]);
    }
    progress_set(walk->verify->checked);
    if (page->more) {
        walk->after = page->next;
        walk->has_after = true;
        read_page(walk);
        return;
    }
    skip_missing(walk, NULL);
    free(walk);
}

static void read_conversations(struct verify *verify)
{
    for (size_t i = 0; i < verify->log.conversation_count && !verify->is_aborted; i++) {
        struct walk *walk = calloc(1, sizeof(*walk));
        if (!walk) {
            tool_say(verify->tool, "out of memory");
            verify->has_failed = true;
            break;
        }
        walk->verify = verify;
        walk->conversation = &verify->log.conversations[i];
        walk->has_after = walk->conversation->from_ms > 0;
        walk->after = chat_id_before(walk->conversation->from_ms);
        read_page(walk);
        flight_wait_for_room(&verify->flight);
    }
    flight_wait_for_all(&verify->flight);
}

/* The import may have been told about a doubtful sender either way. */
static uint64_t members_point_out(struct verify *verify,
                                  const struct chat_conversation *conversation, json_t *users,
                                  const char *what)
{
    uint64_t count = 0;
    const char *name;
    const json_t *unused;
    json_object_foreach(users, name, unused)
    {
        if (chat_presence_is_doubtful(&verify->log, conversation, name)) {
            continue;
        }
        count++;
        if (verify->problems++ < CHAT_PROBLEMS_SHOWN) {
            tool_say(verify->tool, "%s: member '%s': %s", conversation->name, name, what);
        }
    }
    return count;
}

/* An export cannot know who joins after its end. */
static void late_members_drop(struct verify *verify, const struct chat_conversation *conversation,
                              json_t *absent)
{
    const size_t count = conversation->message_count;
    const uint64_t end_ms = count > 0
                                ? columba_message_id_unix_ms(&conversation->messages[count - 1].id)
                                : conversation->created_at_ms;
    const size_t before = json_object_size(absent);
    const char *name;
    const json_t *joined_ms;
    void *next;
    json_object_foreach_safe(absent, next, name, joined_ms)
    {
        if ((uint64_t)json_integer_value(joined_ms) > end_ms) {
            json_object_del(absent, name);
        }
    }
    if (json_object_size(absent) < before) {
        tool_warn(verify->tool, "%s: %zu members joined after the file's last message",
                  conversation->name, before - json_object_size(absent));
    }
}

static void compare_members(struct verify *verify)
{
    struct import_members members = {0};
    for (size_t i = 0; i < verify->log.conversation_count && !verify->has_failed; i++) {
        struct chat_conversation *conversation = &verify->log.conversations[i];
        if (conversation->until_ms > 0) {
            continue;
        }
        verify->has_failed =
            !import_members_read(&members, verify->tool, &verify->log, conversation);
        if (!verify->has_failed) {
            late_members_drop(verify, conversation, members.absent);
            verify->members_missing +=
                members_point_out(verify, conversation, members.newcomers, "missing");
            verify->members_extra +=
                members_point_out(verify, conversation, members.absent, "not a member in the file");
        }
        if (!verify->has_failed && members.are_all && json_object_size(members.former) > 0) {
            tool_warn(verify->tool, "%s: %zu members in the file have left, such as '%s'",
                      conversation->name, json_object_size(members.former),
                      json_object_iter_key(json_object_iter(members.former)));
        }
    }
    import_members_clear(&members);
}

/* After a failure of the cluster, the remaining parts are only counted. */
static bool verify_part(struct verify *verify)
{
    struct chat_log *log = &verify->log;
    if (!verify->is_aborted && !import_align(log, verify->tool, &verify->flight)) {
        return false;
    }
    if (verify->conversations == 0) {
        progress_begin("verify", log->total_messages);
    }
    verify->messages += log->message_count;
    verify->conversations += chat_log_new_conversations(log);
    read_conversations(verify);
    compare_members(verify);
    if (log->has_states && !verify->has_failed) {
        verify->has_failed = !verify_states_check(&verify->states);
    }
    return true;
}

/* --- the outcome -------------------------------------------------------------------------------
 */

static enum tool_exit finish(struct verify *verify)
{
    struct tool *tool = verify->tool;
    const uint64_t unchecked = verify->messages - verify->checked;
    const bool members_differ = verify->members_missing > 0 || verify->members_extra > 0;
    if (verify->problems > CHAT_PROBLEMS_SHOWN) {
        tool_say(tool, "… %" PRIu64 " more differences", verify->problems - CHAT_PROBLEMS_SHOWN);
    }
    if (verify->unsealed > 0) {
        tool_say(tool,
                 "%" PRIu64 " messages are stored unencrypted although a key is set: the nodes' "
                 "operator can read them and could have forged them",
                 verify->unsealed);
    }
    if (tool->is_json) {
        json_t *outcome = json_pack(
            "{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "messages", (json_int_t)verify->messages,
            "missing", (json_int_t)verify->missing, "extra", (json_int_t)verify->extra, "different",
            (json_int_t)verify->different, "conversations", (json_int_t)verify->conversations,
            "bad_lines", (json_int_t)verify->log.bad_lines, "unsealed",
            (json_int_t)verify->unsealed, "unchecked", (json_int_t)unchecked);
        if (members_differ) {
            json_object_set_new(outcome, "members_missing",
                                json_integer((json_int_t)verify->members_missing));
            json_object_set_new(outcome, "members_extra",
                                json_integer((json_int_t)verify->members_extra));
        }
        if (verify->log.has_states) {
            json_object_set_new(outcome, "states_different",
                                json_integer((json_int_t)verify->states.different));
        }
        tool_print_json(tool, outcome);
    } else {
        printf("%" PRIu64 " messages, %" PRIu64 " missing, %" PRIu64 " extra, %" PRIu64
               " different",
               verify->messages, verify->missing, verify->extra, verify->different);
        if (unchecked > 0) {
            printf(", %" PRIu64 " unchecked", unchecked);
        }
        if (members_differ) {
            printf("; members: %" PRIu64 " missing, %" PRIu64 " extra", verify->members_missing,
                   verify->members_extra);
        }
        if (verify->states.different > 0) {
            printf("; %" PRIu64 " members have other receipts or unread counts",
                   verify->states.different);
        }
        putchar('\n');
    }
    bool is_good = !verify->has_failed && !members_differ && verify->missing == 0 &&
                   verify->extra == 0 && verify->different == 0 && verify->unsealed == 0 &&
                   verify->log.bad_lines == 0 && verify->states.different == 0;
    return is_good ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit run(struct verify *verify, struct chat_options *options)
{
    enum tool_exit result;
    struct tool *tool = verify->tool;
    if (import_rows_applies(options)) {
        return import_rows(tool, options, IMPORT_ROWS_VERIFY);
    }
    if (!chat_options_read(options, tool, tool->arguments[0], &verify->log, &result) ||
        !tool_connect(tool, &result)) {
        return result;
    }
    verify->flight =
        (struct flight){.client = tool->client, .calls_max = CALLS_MAX, .bytes_max = SIZE_MAX};
    verify->states = (struct verify_states){
        .members = {.tool = tool, .log = &verify->log, .flight = &verify->flight},
        .problems = &verify->problems};
    bool is_checked;
    do {
        is_checked = verify_part(verify);
    } while (is_checked && chat_log_next(&verify->log));
    progress_end();
    return is_checked && !verify->log.has_failed ? finish(verify) : TOOL_FAILED;
}

enum tool_exit verify_command(struct tool *tool, int argc, const char **argv)
{
    struct chat_options options = {0};
    struct verify verify = {.tool = tool};
    const struct poptOption table[] = {CHAT_OPTIONS(&options), POPT_TABLEEND};
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        result = run(&verify, &options);
        member_states_clear(&verify.states.members);
        chat_log_clear(&verify.log);
    }
    chat_options_clear(&options);
    return result;
}
