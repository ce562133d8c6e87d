/*
 * --trace: prints each request's trace on standard error. Under --format json it is one object:
 *
 *   {"program", "trace": {"request", "code", "detail", "coordinator", "consistency", "elapsed_ms",
 *    "attempts", "hedged", "repaired", "steps": [{"event", "attempt", "elapsed_us", "node",
 *    "message", "consistency", "needed", "code"}]}}
 */
#include <columba_trace.h>
#include <inttypes.h>

#include "base/assert.h"
#include "cli/printable.h"
#include "cli/progress.h"
#include "cli/tool.h"

struct wording {
    const char *name; /* in JSON */
    const char *text;
};

static const struct wording events[] = {
    [COLUMBA_TRACE_READ] = {"read", "read"},
    [COLUMBA_TRACE_WRITE] = {"write", "write"},
    [COLUMBA_TRACE_CONSENSUS] = {"consensus", "consensus"},
    [COLUMBA_TRACE_REPLICA] = {"replica", "replica"},
    [COLUMBA_TRACE_REQUEST] = {"request", "to"},
    [COLUMBA_TRACE_DIGEST] = {"digest", "of a digest to"},
    [COLUMBA_TRACE_REPAIR] = {"repair", "of a read repair to"},
    [COLUMBA_TRACE_RESPONSE] = {"response", "from"},
    [COLUMBA_TRACE_SPECULATION] = {"speculation", "a replica is late: speculative retry"},
    [COLUMBA_TRACE_SHARED] = {"shared", "waits for another request's work"},
    [COLUMBA_TRACE_DONE] = {"done", "answered by"},
    [COLUMBA_TRACE_SENT] = {"sent", "to"},
    [COLUMBA_TRACE_HEDGED] = {"hedged", "hedged to"},
};

static const struct wording details[] = {
    [COLUMBA_TRACE_COMPLETE] = {"complete", NULL},
    [COLUMBA_TRACE_CUT] = {"cut", "further steps were left out"},
    [COLUMBA_TRACE_RESTRICTED] = {"restricted",
                                  "replicas and repairs are shown only to a service or operator"},
    [COLUMBA_TRACE_UNFINISHED] = {"unfinished", "the coordinator did not respond"},
    [COLUMBA_TRACE_CLIENT_ONLY] =
        {"client_only", "only the client's steps are known: the node did not begin the request"},
};

/* The library may be newer than this program. */
static struct wording wording_of(const struct wording *table, size_t count, size_t number)
{
    const bool is_known = number < count && table[number].name != NULL;
    return is_known ? table[number] : (struct wording){"unknown", "unknown"};
}
#define WORDING_OF(table, number) wording_of(table, sizeof(table) / sizeof((table)[0]), number)

static json_t *text_json(const char *text)
{
    return text[0] != '\0' ? tool_json_text(text) : json_null();
}

static json_t *step_json(const struct columba_trace_step *step)
{
    return json_pack("{s:s, s:I, s:I, s:o, s:o, s:o, s:I, s:s}", "event",
                     WORDING_OF(events, step->event).name, "attempt", (json_int_t)step->attempt,
                     "elapsed_us", (json_int_t)step->elapsed_us, "node", text_json(step->node),
                     "message", text_json(step->message), "consistency",
                     text_json(step->consistency), "needed", (json_int_t)step->needed, "code",
                     columba_error_name(step->code));
}

static void json_print(const struct tool *tool, const struct columba_trace *trace)
{
    json_t *steps = json_array();
    for (size_t i = 0; i < trace->step_count; i++) {
        json_array_append_new(steps, step_json(&trace->steps[i]));
    }
    /* Without the coordinator's steps, nobody knows that nothing was repaired. */
    const bool knows_repairs = trace->was_repaired || trace->detail == COLUMBA_TRACE_COMPLETE;
    json_t *object = json_pack(
        "{s:s, s:{s:s, s:s, s:s, s:o, s:s, s:I, s:I, s:b, s:o, s:o}}", "program", tool->program,
        "trace", "request", trace->request, "code", columba_error_name(trace->code), "detail",
        WORDING_OF(details, trace->detail).name, "coordinator", text_json(trace->coordinator),
        "consistency", trace->consistency, "elapsed_ms", (json_int_t)trace->elapsed_ms, "attempts",
        (json_int_t)trace->attempts, "hedged", trace->was_hedged, "repaired",
        knows_repairs ? json_boolean(trace->was_repaired) : json_null(), "steps", steps);
    tool_json_line(stderr, object);
    json_decref(object);
}

static void word_print(const char *before, const char *word)
{
    if (word[0] != '\0') {
        fputs(before, stderr);
        printable_put(stderr, word);
    }
}

/* A step begins its line, and a replica continues that of its stage. */
static void step_print(const struct columba_trace_step *step)
{
    if (step->event == COLUMBA_TRACE_REPLICA) {
        word_print(" ", step->node);
        fputs(step->code == COLUMBA_ERROR_OK ? "" : " (down)", stderr);
        return;
    }
    if (step->event == COLUMBA_TRACE_SENT || step->event == COLUMBA_TRACE_HEDGED) {
        fprintf(stderr, "\n  #%" PRIu32 " client %5" PRIu64 "     ms ", step->attempt,
                step->elapsed_us / 1000);
    } else {
        fprintf(stderr, "\n  #%" PRIu32 " node   %9.3f ms ", step->attempt,
                (double)step->elapsed_us / 1000);
    }
    word_print(" ", step->message);
    word_print(" ", WORDING_OF(events, step->event).text);
    word_print(" ", step->node);
    word_print(" at ", step->consistency);
    if (step->needed > 0) {
        fprintf(stderr, ", needs %" PRIu32 " of", step->needed);
    }
    word_print(": ", step->code == COLUMBA_ERROR_OK ? "" : columba_error_name(step->code));
}

static void text_print(const struct columba_trace *trace)
{
    fprintf(stderr, "trace: %s %s in %" PRIu64 " ms", trace->request,
            columba_error_name(trace->code), trace->elapsed_ms);
    if (trace->attempts == 0) {
        fputs(", not sent\n", stderr);
        return;
    }
    word_print(", coordinator ", trace->coordinator);
    word_print(", consistency ", trace->consistency);
    fputs(trace->was_hedged ? ", hedged" : "", stderr);
    fputs(trace->was_repaired ? ", repaired" : "", stderr);
    for (size_t i = 0; i < trace->step_count; i++) {
        step_print(&trace->steps[i]);
    }
    const char *note = WORDING_OF(details, trace->detail).text;
    word_print("\n  ", note != NULL ? note : "");
    fputc('\n', stderr);
}

static void trace_print(const struct columba_trace *trace, void *user)
{
    const struct tool *tool = user;
    COLUMBA_ASSERT(tool->is_tracing);
    progress_hide();
    if (tool->is_json && !tool->is_csv) {
        json_print(tool, trace);
    } else {
        text_print(trace);
    }
}

void tool_trace_attach(struct tool *tool, struct columba_client *client)
{
    if (tool->is_tracing) {
        columba_client_set_trace(client, trace_print, tool);
    }
}
