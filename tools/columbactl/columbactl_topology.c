#include "tools/columbactl/columbactl_topology.h"

#include <libsmartcols/libsmartcols.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/columbactl_tasks.h"

#define ASK_INTERVAL_NS 200000000
/* While nodes start again one after the other, all are there at one of so many looks. */
#define LOOKS_MAX 10u
/* The node that gathers may not be one that can be reached from here. */
#define GATHERER_MS 2000u
/* A node that is frozen must not use up the whole time of a wait. */
#define LOOK_MS 10000u
/* A wait names its reason after this time, and a new reason no more often. */
#define TELL_S 3
#define REASON_BYTES 1024u

static json_int_t number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

/* Which step is its next. */
static const char *progress_text(const json_t *node, json_int_t version)
{
    const char *state = show_text(node, "state");
    if (!json_is_true(json_object_get(node, "there"))) {
        return "unreachable";
    }
    if (number_of(node, "version") < version) {
        return "on an older ring version";
    }
    if (number_of(node, "refuses") < version) {
        return "waiting for other nodes";
    }
    if (json_is_true(json_object_get(node, "rebuilding"))) {
        return "rebuilding";
    }
    if (number_of(node, "settled") < version) {
        return strcmp(state, "joining") == 0   ? "receiving its ranges"
               : strcmp(state, "leaving") == 0 ? "handing over its ranges"
                                               : "streaming or cleaning up";
    }
    return "done";
}

static void nodes_show(const json_t *answer)
{
    json_int_t version = number_of(answer, "version");
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *node;
    scols_table_new_column(table, "Node", 0, 0);
    scols_table_new_column(table, "Address", 0, 0);
    scols_table_new_column(table, "State", 0, 0);
    scols_table_new_column(table, "Progress", 0, 0);
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        scols_line_set_data(line, 0, show_text(node, "name"));
        scols_line_set_data(line, 1, show_text(node, "address"));
        scols_line_set_data(line, 2, show_text(node, "state"));
        scols_line_set_data(line, 3, progress_text(node, version));
    }
    scols_print_table(table);
    scols_unref_table(table);
}

/* What would be, had it been asked in earnest. */
static void plan_show(const json_t *answer)
{
    struct libscols_table *table = scols_new_table();
    char size[SHOW_BYTES];
    size_t i;
    const json_t *move;
    scols_table_new_column(table, "Node", 0, 0);
    scols_table_new_column(table, "Receives", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Size", 0, SCOLS_FL_RIGHT);
    json_array_foreach(json_object_get(answer, "moves"), i, move)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        char share[SHOW_BYTES];
        snprintf(share, sizeof share, "%.1f%% of all data",
                 100 * json_number_value(json_object_get(move, "share")));
        show_bytes(json_object_get(move, "bytes"), size);
        scols_line_set_data(line, 0, show_text(move, "node"));
        scols_line_set_data(line, 1, share);
        scols_line_set_data(line, 2, size);
    }
    scols_print_table(table);
    scols_unref_table(table);
    show_bytes(json_object_get(answer, "bytes"), size);
    printf("Nothing was changed. It would move %s, in about %" JSON_INTEGER_FORMAT " s\n", size,
           number_of(answer, "seconds"));
}

static void history_show(const json_t *history)
{
    size_t i;
    const json_t *entry;
    json_array_foreach(history, i, entry)
    {
        char when[SHOW_TIME_BYTES];
        show_time(number_of(entry, "unix_ms"), when);
        printf("%s  version %" JSON_INTEGER_FORMAT ": %s\n", when, number_of(entry, "version"),
               show_text(entry, "text"));
    }
    if (json_array_size(history) == 0) {
        puts("The ring has not changed since this node joined.");
    }
}

static void peers_show(const json_t *answer)
{
    struct libscols_table *table = scols_new_table();
    size_t i;
    const json_t *peer;
    scols_table_new_column(table, "Node", 0, 0);
    scols_table_new_column(table, "Address", 0, 0);
    scols_table_new_column(table, "Connection", 0, 0);
    scols_table_new_column(table, "Unsent", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Hints", 0, SCOLS_FL_RIGHT);
    json_array_foreach(json_object_get(answer, "peers"), i, peer)
    {
        struct libscols_line *line = scols_table_new_line(table, NULL);
        char unsent[SHOW_BYTES];
        char missed[SHOW_BYTES];
        show_bytes(json_object_get(peer, "unsent_bytes"), unsent);
        show_bytes(json_object_get(peer, "hint_bytes"), missed);
        scols_line_set_data(line, 0, show_text(peer, "name"));
        scols_line_set_data(line, 1, show_text(peer, "address"));
        scols_line_set_data(line, 2,
                            json_is_true(json_object_get(peer, "connected")) ? "open" : "none");
        scols_line_set_data(line, 3, unsent);
        scols_line_set_data(line, 4, missed);
    }
    scols_print_table(table);
    scols_unref_table(table);
}

void show_netstats(const json_t *answer)
{
    const json_t *tasks = json_object_get(answer, "tasks");
    char received[SHOW_BYTES];
    char sent[SHOW_BYTES];
    size_t i;
    const json_t *task;
    show_bytes(json_object_get(answer, "received_bytes"), received);
    show_bytes(json_object_get(answer, "sent_bytes"), sent);
    printf("Node: %s, received %s, sent %s since it started\n", show_text(answer, "node"), received,
           sent);
    peers_show(answer);
    json_array_foreach(tasks, i, task)
    {
        char progress[TASK_PROGRESS_BYTES];
        show_progress(task, progress);
        printf("%s: %s\n", show_text(task, "kind"), progress);
    }
    if (json_array_size(tasks) == 0) {
        puts("No ranges are streaming to this node.");
    }
    if (number_of(answer, "streamed_rows") > 0) {
        show_bytes(json_object_get(answer, "streamed_bytes"), received);
        printf("%" JSON_INTEGER_FORMAT " rows were streamed to it, %s\n",
               number_of(answer, "streamed_rows"), received);
    }
    printf("%" JSON_INTEGER_FORMAT " repair segments are pending\n",
           number_of(answer, "comparisons_left"));
}

static void factors_print(const json_t *factors)
{
    const char *datacenter;
    const json_t *factor;
    bool is_first = true;
    json_object_foreach((json_t *)(uintptr_t)factors, datacenter, factor)
    {
        printf("%s%s=%" JSON_INTEGER_FORMAT, is_first ? "" : ",", datacenter,
               json_integer_value(factor));
        is_first = false;
    }
}

static void replication_show(const json_t *answer)
{
    const json_t *becomes = json_object_get(answer, "becomes");
    printf("Replicas: ");
    factors_print(json_object_get(answer, "replication"));
    if (json_is_object(becomes)) {
        printf(", becoming ");
        factors_print(becomes);
    }
    putchar('\n');
}

void show_topology(const json_t *answer)
{
    const char *waits_for = json_string_value(json_object_get(answer, "waits_for"));
    const json_t *history = json_object_get(answer, "history");
    json_int_t version = number_of(answer, "version");
    if (history != NULL) {
        history_show(history);
        return;
    }
    if (json_object_get(answer, "moves") != NULL) {
        plan_show(answer);
        return;
    }
    if (!json_is_array(json_object_get(answer, "nodes"))) {
        printf("The ring is changing: version %" JSON_INTEGER_FORMAT
               ". 'columbactl topology wait' waits until it is stable\n",
               version);
        return;
    }
    printf("Ring version %" JSON_INTEGER_FORMAT ", %s\n", version,
           json_is_true(json_object_get(answer, "changing"))     ? "changing"
           : json_is_false(json_object_get(answer, "confirmed")) ? "not confirmed by a quorum"
                                                                 : "stable");
    replication_show(answer);
    nodes_show(answer);
    if (waits_for != NULL) {
        printf("Queued: %s\n", waits_for);
    }
}

/* Nothing is under way, as that node sees it. */
static bool is_at_rest(const json_t *answer)
{
    return json_is_false(json_object_get(answer, "changing")) &&
           json_is_null(json_object_get(answer, "waits_for"));
}

/* How the ring is: `word` is show or agreed. NULL: that node does not say. */
static struct columba_future *topology_ask(struct tool *tool, const char *node, const char *word,
                                           json_t **out_answer)
{
    struct columba_future *asked = columba_admin(tool->client, node, "topology", &word, 1, NULL);
    if (asked == NULL || columba_future_wait(asked) != COLUMBA_ERROR_OK) {
        columba_future_destroy(asked);
        return NULL;
    }
    *out_answer = json_loads(columba_future_json(asked), 0, NULL);
    return asked;
}

/* … and nobody takes anything that was sent by an older one: then it can be changed again. */
static bool is_known_to_all(const json_t *answer, json_int_t version)
{
    const json_t *node;
    size_t i;
    bool is = number_of(answer, "version") >= version;
    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        is = is && (!json_is_true(json_object_get(node, "there")) ||
                    number_of(node, "refuses") >= version);
    }
    return is;
}

/* ---- waiting ---- */

/* *out_answer stays NULL if the node does not say in time; the future has the error. */
static struct columba_future *look(struct tool *tool, const char *node, const char *word,
                                   uint32_t timeout_ms, json_t **out_answer)
{
    const struct columba_call call = {.size = sizeof call, .timeout_ms = timeout_ms};
    struct columba_future *asked = columba_admin(tool->client, node, "topology", &word, 1, &call);
    if (asked != NULL && columba_future_wait(asked) == COLUMBA_ERROR_OK) {
        *out_answer = json_loads(columba_future_json(asked), 0, NULL);
    }
    return asked;
}

/* Nodes reload during a change. */
static bool was_cut_off(const struct columba_future *asked)
{
    return asked != NULL && columba_future_code(asked) == COLUMBA_ERROR_DISCONNECTED;
}

struct columba_future *topology_show(struct tool *tool, const char *node)
{
    static const char *const show = "show";
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_NS};
    for (unsigned looks = 0; looks < LOOKS_MAX; looks++) {
        json_t *answer = NULL;
        struct columba_future *asked = look(tool, node, "agreed", GATHERER_MS, &answer);
        if (answer != NULL) {
            json_decref(answer);
            return asked;
        }
        const bool is_busy =
            was_cut_off(asked) ||
            (asked != NULL && strstr(columba_future_error(asked)->text, "is being read") != NULL);
        columba_future_destroy(asked);
        if (!is_busy) {
            break;
        }
        nanosleep(&pause, NULL);
    }
    return columba_admin(tool->client, node, "topology", &show, 1, NULL);
}

enum goal {
    GOAL_VERSION, /* all nodes have applied a version */
    GOAL_REST,    /* the ring can be changed again */
    GOAL_HEALTH,  /* … and every replica counts, as every node sees it */
};

struct wait {
    enum goal goal;
    json_int_t version;
    char reason[REASON_BYTES]; /* why the last look did not end it */
};

/* False: the wait is not over, and wait->reason says why. */
static bool is_reached(struct wait *wait, const json_t *answer)
{
    const char *waits_for = json_string_value(json_object_get(answer, "waits_for"));
    const json_t *member;
    size_t i;
    if (wait->goal == GOAL_VERSION) {
        snprintf(wait->reason, REASON_BYTES,
                 "the change is committed, but not all nodes have applied it yet");
        return is_known_to_all(answer, wait->version);
    }
    if (!is_at_rest(answer)) {
        snprintf(wait->reason, REASON_BYTES, "%s",
                 waits_for != NULL ? waits_for : "the ring change has not finished");
        return false;
    }
    json_array_foreach(json_object_get(answer, "nodes"), i, member)
    {
        if (wait->goal == GOAL_HEALTH && json_is_true(json_object_get(member, "rebuilding"))) {
            snprintf(wait->reason, REASON_BYTES,
                     "%s is rebuilding its data and is excluded from quorums",
                     show_text(member, "name"));
            return false;
        }
    }
    return true;
}

/* Each coordinator has its own view of the replicas. One that the others reach, but this machine
 * does not, holds nothing up. */
static bool do_others_agree(struct tool *tool, struct wait *wait, const json_t *answer)
{
    const json_t *member;
    size_t i;
    bool agree = true;
    json_array_foreach(json_object_get(answer, "nodes"), i, member)
    {
        const char *name = show_text(member, "name");
        json_t *view = NULL;
        if (agree && strcmp(name, show_text(answer, "node")) != 0) {
            struct columba_future *asked = look(tool, name, "show", GATHERER_MS, &view);
            agree = view == NULL || is_reached(wait, view);
            columba_future_destroy(asked);
            json_decref(view);
        }
    }
    return agree;
}

/* The answer that ends the wait; NULL: not yet. */
static struct columba_future *wait_look(struct tool *tool, const char *node, struct wait *wait)
{
    json_t *answer = NULL;
    /* Whichever node answers may not have heard of the change that is waited for. */
    struct columba_future *asked =
        look(tool, node, wait->goal == GOAL_VERSION ? "show" : "agreed",
             tool->timeout_ms < LOOK_MS ? tool->timeout_ms : LOOK_MS, &answer);
    const bool is_over = answer != NULL && is_reached(wait, answer) &&
                         (wait->goal != GOAL_HEALTH || do_others_agree(tool, wait, answer));
    if (answer == NULL) {
        const bool has_failed = asked != NULL && columba_future_code(asked) != COLUMBA_ERROR_OK;
        snprintf(wait->reason, REASON_BYTES, "the state of the ring is not known%s%s",
                 has_failed ? ": " : "", has_failed ? columba_future_error(asked)->text : "");
    }
    json_decref(answer);
    if (is_over) {
        return asked;
    }
    columba_future_destroy(asked);
    return NULL;
}

static struct columba_future *follow(struct tool *tool, const char *node, enum goal goal,
                                     json_int_t version)
{
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_NS};
    const time_t until = time(NULL) + tool->timeout_ms / 1000;
    time_t tell_at = time(NULL) + TELL_S;
    struct wait wait = {.goal = goal, .version = version};
    char told[REASON_BYTES] = "";
    do {
        struct columba_future *reached = wait_look(tool, node, &wait);
        if (reached != NULL) {
            return reached;
        }
        if (time(NULL) >= tell_at && strcmp(told, wait.reason) != 0) {
            tool_say(tool, "waiting: %s", wait.reason);
            memcpy(told, wait.reason, sizeof told);
            tell_at = time(NULL) + TELL_S;
        }
        nanosleep(&pause, NULL);
    } while (!wait_has_expired(tool) && time(NULL) <= until);
    tool_say(tool, "%s: see 'columbactl topology show'", wait.reason);
    return NULL;
}

struct columba_future *topology_follow(struct tool *tool, const char *node)
{
    return follow(tool, node, GOAL_REST, 0);
}

struct columba_future *topology_await_health(struct tool *tool, const char *node)
{
    return follow(tool, node, GOAL_HEALTH, 0);
}

struct columba_future *topology_reach(struct tool *tool, json_int_t version)
{
    return follow(tool, NULL, GOAL_VERSION, version);
}

/* ---- changing ---- */

enum outlook {
    OUTLOOK_REST,  /* nothing is under way */
    OUTLOOK_BUSY,  /* … or something that will end by itself */
    OUTLOOK_STUCK, /* somebody who has to take part is away */
};

static enum outlook outlook_of(const json_t *answer)
{
    bool are_there = answer != NULL;
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(answer, "nodes"), i, member)
    {
        are_there = are_there && json_is_true(json_object_get(member, "there"));
    }
    return is_at_rest(answer) ? OUTLOOK_REST : are_there ? OUTLOOK_BUSY : OUTLOOK_STUCK;
}

static enum outlook outlook_ask(struct tool *tool, const char *node)
{
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_NS};
    enum outlook outlook = OUTLOOK_STUCK;
    for (unsigned i = 0; i < LOOKS_MAX && outlook == OUTLOOK_STUCK; i++) {
        json_t *answer = NULL;
        if (i > 0) {
            nanosleep(&pause, NULL);
        }
        columba_future_destroy(topology_ask(tool, node, "show", &answer));
        outlook = outlook_of(answer);
        json_decref(answer);
    }
    return outlook;
}

/* The first that is there and stays: whoever looks finds the same one. NULL: it does not answer. */
static const char *gatherer_find(struct tool *tool, const json_t *ring)
{
    static const char *const show = "show";
    const struct columba_call call = {.size = sizeof call, .timeout_ms = GATHERER_MS};
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(ring, "nodes"), i, member)
    {
        if (json_is_true(json_object_get(member, "there")) &&
            strcmp(show_text(member, "state"), "normal") == 0) {
            const char *name = show_text(member, "name");
            struct columba_future *asked =
                columba_admin(tool->client, name, "topology", &show, 1, &call);
            bool answers = asked != NULL && columba_future_wait(asked) == COLUMBA_ERROR_OK;
            columba_future_destroy(asked);
            return answers ? name : NULL;
        }
    }
    return NULL;
}

static bool is_dry(const struct tool *tool)
{
    const size_t count = tool->argument_count;
    return count > 0 && strcmp(tool->arguments[count - 1], "--dry-run") == 0;
}

/* What one node is asked for at the same time begins together: so all ask the same one. The answer
 * has come. */
static struct columba_future *change_ask(struct tool *tool, const char *node)
{
    const char *const *arguments = tool->arguments;
    size_t count = tool->argument_count;
    json_t *ring = NULL;
    if (!is_dry(tool) &&
        (strcmp(tool->command, "decommission") == 0 || strcmp(tool->command, "move") == 0)) {
        columba_future_destroy(topology_ask(tool, node, "show", &ring));
    }
    const char *gatherer = gatherer_find(tool, ring);
    const char *meant = show_text(ring, "node");
    if (gatherer != NULL && count == 0) {
        arguments = &meant;
        count = 1;
    }
    struct columba_future *asked =
        columba_admin(tool->client, gatherer != NULL ? gatherer : node, tool->command,
                      count > 0 ? arguments : NULL, count, NULL);
    if (asked != NULL) {
        (void)columba_future_wait(asked);
    }
    json_decref(ring);
    return asked;
}

/* False: it takes too long, which was said. */
static bool rest_await(struct tool *tool, const char *node)
{
    struct columba_future *rest = topology_follow(tool, node);
    const bool has_come = rest != NULL;
    columba_future_destroy(rest);
    return has_come;
}

struct columba_future *topology_change(struct tool *tool, const char *node)
{
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_NS};
    bool is_told = false;
    for (unsigned rests = 0;;) {
        struct columba_future *asked = change_ask(tool, node);
        if (is_dry(tool) || asked == NULL ||
            columba_future_code(asked) != COLUMBA_ERROR_UNAVAILABLE) {
            return asked;
        }
        /* What stood in the way may be over by now, or not be known to this node yet. */
        const enum outlook outlook = outlook_ask(tool, node);
        rests = outlook == OUTLOOK_REST ? rests + 1 : 0;
        if (outlook == OUTLOOK_STUCK || rests == LOOKS_MAX || wait_has_expired(tool)) {
            return asked;
        }
        if (!is_told && outlook == OUTLOOK_BUSY) {
            tool_say(tool, "%s: this change is queued", columba_future_error(asked)->text);
            is_told = true;
        }
        if (outlook == OUTLOOK_REST) {
            nanosleep(&pause, NULL);
        } else if (!rest_await(tool, node)) {
            return asked;
        }
        columba_future_destroy(asked);
    }
}

/* After any other refusal the next change may be another one than that which was meant. */
static bool is_too_early(const struct columba_future *asked)
{
    return asked != NULL && columba_future_code(asked) == COLUMBA_ERROR_UNAVAILABLE &&
           strstr(columba_future_error(asked)->text, "does not work by that yet") != NULL;
}

struct columba_future *topology_abort(struct tool *tool, const char *node)
{
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_NS};
    struct columba_future *asked = topology_show(tool, node);
    if (asked == NULL || columba_future_wait(asked) != COLUMBA_ERROR_OK) {
        return asked;
    }
    char version[sizeof("-9223372036854775808")];
    json_t *ring = json_loads(columba_future_json(asked), 0, NULL);
    snprintf(version, sizeof version, "%" JSON_INTEGER_FORMAT, number_of(ring, "newest"));
    json_decref(ring);
    const char *arguments[ARGUMENTS_MAX + 3] = {"abort", version};
    memcpy(arguments + 2, tool->arguments + 1, (tool->argument_count - 1) * sizeof(*arguments));
    for (unsigned looks = 1;; looks++) {
        columba_future_destroy(asked);
        asked = columba_admin(tool->client, node, "topology", arguments, tool->argument_count + 1,
                              NULL);
        if (asked != NULL) {
            (void)columba_future_wait(asked);
        }
        if (looks == LOOKS_MAX || !(is_too_early(asked) || was_cut_off(asked))) {
            return asked;
        }
        nanosleep(&pause, NULL);
    }
}
