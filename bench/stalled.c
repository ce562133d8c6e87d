#include "bench/stalled.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "bench/bare.h"
#include "bench/load.h"

#define CONVERSATION "bench-stalled"
#define SENDER "bench-stalled"
#define PAGES 8u
/* 700 KiB: nearly the largest page that there is. */
#define PAGE_ROWS 100u
#define BODY_BYTES 7168u
/* The system takes little on a connection's behalf: all of its refusals, and never a page. */
#define RECEIVE_BYTES 8192
#define REFUSALS_MAX_BYTES 2048
#define LOOK_MS 100u
#define PATIENCE_US 120000000u

struct outcome {
    json_int_t before_bytes;
    json_int_t most_bytes;
    uint32_t cut_off;
    uint32_t refused;
    uint32_t held; /* with a part of a page, or without any answer */
    bool is_node_busy;
    double seconds;
};

/* The same messages in every run. */
static bool page_make(struct tool *tool)
{
    static const char body[BODY_BYTES];
    const char *const members[] = {SENDER};
    const struct columba_conversation_new create = {
        .name = CONVERSATION, .members = members, .member_count = 1, .may_join = true};
    struct columba_future *future = columba_conversation_create(tool->client, &create, NULL);
    bool is_good = tool_wait(tool, future, "creating a conversation");
    columba_future_destroy(future);
    for (uint64_t ms = 1; is_good && ms <= PAGE_ROWS; ms++) {
        const struct columba_import_message message = {.id = columba_message_id_make(ms, 0, SENDER),
                                                       .from = SENDER,
                                                       .body = body,
                                                       .body_bytes = sizeof(body),
                                                       .created_at_ms = ms};
        future = columba_history_import(tool->client, CONVERSATION, &message, 1, NULL);
        is_good = tool_wait(tool, future, "storing a page");
        columba_future_destroy(future);
    }
    return is_good;
}

/* Administrators have places of their own: all of the clients' are left to the crowd, and the node
 * answers while it refuses those. */
static bool administrator_become(struct tool *tool)
{
    enum tool_exit ignored;
    columba_client_destroy(tool->client);
    tool->client = NULL;
    tool->is_administrator = true;
    return tool_connect(tool, &ignored);
}

static bool node_look(const struct bare_crowd *crowd, struct outcome *outcome)
{
    json_t *info = bare_crowd_info(crowd);
    json_int_t bytes = json_integer_value(json_object_get(info, "rss_bytes"));
    const json_t *shell = json_object_get(info, "shell");
    outcome->most_bytes = bytes > outcome->most_bytes ? bytes : outcome->most_bytes;
    /* This question is a request, too. */
    outcome->is_node_busy = json_integer_value(json_object_get(shell, "requests")) > 1 ||
                            json_integer_value(json_object_get(shell, "output_bytes")) > 0;
    json_decref(info);
    return bytes > 0;
}

static void crowd_look(const struct bare_crowd *crowd, struct outcome *outcome)
{
    outcome->cut_off = outcome->refused = outcome->held = 0;
    for (uint32_t i = 0; i < crowd->count; i++) {
        struct pollfd ended = {.fd = crowd->connections[i].fd, .events = POLLRDHUP};
        int bytes = 0;
        if (poll(&ended, 1, 0) > 0) {
            outcome->cut_off++;
        } else if (ioctl(ended.fd, FIONREAD, &bytes) == 0 && bytes > 0 &&
                   bytes <= REFUSALS_MAX_BYTES) {
            outcome->refused++;
        } else {
            outcome->held++;
        }
    }
}

static bool pages_ask(struct bare_crowd *crowd)
{
    const struct message read = {
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text(CONVERSATION)),
                         .limit = PAGE_ROWS}};
    for (uint32_t i = 0; i < crowd->count; i++) {
        if (!bare_send(&crowd->connections[i], &read, PAGES)) {
            tool_say(crowd->tool, "connection %u: %s", i + 1, strerror(errno));
            return false;
        }
    }
    return true;
}

static bool watch(const struct bare_crowd *crowd, struct outcome *outcome)
{
    const uint64_t began_us = load_now_us();
    do {
        usleep(LOOK_MS * 1000);
        if (!node_look(crowd, outcome)) {
            return false;
        }
        if (!outcome->is_node_busy) {
            crowd_look(crowd, outcome);
        }
    } while ((outcome->is_node_busy || outcome->held > 0) &&
             load_now_us() - began_us < PATIENCE_US);
    crowd_look(crowd, outcome);
    outcome->seconds = (double)(load_now_us() - began_us) / 1e6;
    return true;
}

static void print(const struct bare_crowd *crowd, const struct outcome *outcome)
{
    const bool is_encrypted = crowd->connections[0].channel.is_open;
    if (crowd->tool->is_json) {
        tool_print_json(crowd->tool,
                        json_pack("{s:s, s:i, s:b, s:I, s:I, s:i, s:i, s:i, s:f}", "mode",
                                  "stalled", "connections", (int)crowd->count, "encrypted",
                                  is_encrypted, "rss_before_bytes", outcome->before_bytes,
                                  "rss_most_bytes", outcome->most_bytes, "cut_off",
                                  (int)outcome->cut_off, "refused", (int)outcome->refused, "held",
                                  (int)outcome->held, "seconds", outcome->seconds));
        return;
    }
    printf("stalled: %u %s connections, %.1f MiB of the node's memory at most (%.1f MiB before); "
           "after %.1f s %u are closed, %u only had requests rejected, %u are still open\n",
           crowd->count, is_encrypted ? "encrypted" : "plain",
           (double)outcome->most_bytes / 1048576, (double)outcome->before_bytes / 1048576,
           outcome->seconds, outcome->cut_off, outcome->refused, outcome->held);
}

bool stalled_run(struct tool *tool, uint32_t connections)
{
    struct bare_crowd crowd;
    struct outcome outcome = {0};
    bool is_good = bare_crowd_init(&crowd, tool) && page_make(tool) && administrator_become(tool) &&
                   node_look(&crowd, &outcome);
    outcome.before_bytes = outcome.most_bytes;
    is_good = is_good && bare_crowd_open(&crowd, connections, RECEIVE_BYTES) && pages_ask(&crowd) &&
              watch(&crowd, &outcome);
    if (is_good) {
        print(&crowd, &outcome);
    }
    if (is_good && outcome.held > 0) {
        tool_say(tool, "%u connections were neither answered nor closed", outcome.held);
    }
    bare_crowd_close(&crowd);
    return is_good && outcome.held == 0;
}
