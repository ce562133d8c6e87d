/*
 * changes [--from POSITION] [--follow]: changed records as JSON Lines. After each page comes
 * {"position": …}, which the consumer saves once it has processed the lines before it. Only the
 * consumer can know that: a line in a pipe has not been processed yet.
 */
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "cli/record_json.h"
#include "proto/record.h"
#include "tools/records/records_commands.h"

/* Each poll asks every node. */
#define POLL_INTERVAL_MS 200

struct follower {
    struct tool *tool;
    char *position;
    uint64_t types;
    int follows;
    bool has_page;
    bool is_failing;
    uint32_t nodes_unread;
};

enum poll_result { POLL_MORE, POLL_CAUGHT_UP, POLL_FAILED };

static bool types_parse(char *list, uint64_t *out_types)
{
    *out_types = list == NULL ? record_types_all() : 0;
    while (list != NULL) {
        const struct record_type *type = record_type_named(strsep(&list, ","));
        if (type == NULL) {
            return false;
        }
        *out_types |= UINT64_C(1) << type->number;
    }
    return true;
}

static bool page_print(struct follower *follower, const struct columba_record_page *page)
{
    if (page->nodes_unread > follower->nodes_unread) {
        tool_say(follower->tool,
                 "%u of the nodes did not respond: changes that only they logged will follow later",
                 page->nodes_unread);
    }
    follower->nodes_unread = page->nodes_unread;
    if (!record_page_print(follower->tool, stdout, page)) {
        return false;
    }
    if (follower->has_page && strcmp(follower->position, page->position) == 0) {
        return true;
    }
    follower->has_page = true;
    free(follower->position);
    follower->position = strdup(page->position);
    if (follower->position == NULL || printf("{\"position\":\"%s\"}\n", page->position) < 0 ||
        fflush(stdout) != 0) {
        tool_say(follower->tool, "cannot write the position: %s", strerror(errno));
        return false;
    }
    return true;
}

/* With --follow, an outage after the first page is reported once and waited out. */
static enum poll_result failure_report(struct follower *follower, struct columba_future *future)
{
    const enum columba_error_code code = columba_future_wait(future);
    const bool retries = follower->follows && follower->has_page && future != NULL &&
                         columba_future_error(future)->retryable;
    if (!retries || !follower->is_failing) {
        (void)tool_wait(follower->tool, future, "reading changes%s",
                        retries ? " (will retry)"
                        : code == COLUMBA_ERROR_POSITION_EXPIRED
                            ? " (take a new position, then 'columba export --all')"
                            : "");
    }
    follower->is_failing = true;
    return retries ? POLL_CAUGHT_UP : POLL_FAILED;
}

static enum poll_result poll_once(struct follower *follower)
{
    const struct columba_records_read read = {.position = follower->position,
                                              .types = follower->types};
    struct columba_future *future = columba_changes(follower->tool->client, &read, NULL);
    enum poll_result result = POLL_FAILED;
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        result = failure_report(follower, future);
    } else if (page_print(follower, columba_future_records(future))) {
        follower->is_failing = false;
        result = columba_future_records(future)->more ? POLL_MORE : POLL_CAUGHT_UP;
    }
    columba_future_destroy(future);
    return result;
}

static enum tool_exit run(struct follower *follower, char *types)
{
    struct tool *tool = follower->tool;
    enum tool_exit result;
    if (!types_parse(types, &follower->types)) {
        return tool_wrong(tool, "--types takes conversation, member, message, pin, inbox, "
                                "profile, suspension, unlink, "
                                "subscription, channel, row and contact, separated by commas");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    enum poll_result polled = poll_once(follower);
    for (; polled == POLL_MORE || (polled == POLL_CAUGHT_UP && follower->follows);
         polled = poll_once(follower)) {
        if (polled == POLL_CAUGHT_UP) {
            nanosleep(&(struct timespec){.tv_nsec = POLL_INTERVAL_MS * 1000000L}, NULL);
        }
    }
    tool->has_printed = polled != POLL_FAILED;
    return polled == POLL_FAILED ? TOOL_FAILED : TOOL_DONE;
}

enum tool_exit changes_command(struct tool *tool, int argc, const char **argv)
{
    struct follower follower = {.tool = tool};
    char *types = NULL;
    const struct poptOption table[] = {
        {"from", 0, POPT_ARG_STRING, &follower.position, 0,
         "resume at a position that was printed earlier (default: now)", "POSITION"},
        {"follow", 0, POPT_ARG_NONE, &follower.follows, 0, "keep waiting for changes", NULL},
        {"types", 0, POPT_ARG_STRING, &types, 0, "only these record types, such as message,member",
         "LIST"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 0, 0, &result)) {
        result = run(&follower, types);
    }
    free(follower.position);
    free(types);
    return result;
}
