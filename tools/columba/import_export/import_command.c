/*
 * import FILE reads the file, checks it against what is stored (import_plan.h) and writes it
 * (import_writing.h). import_report.h has what it prints. With --live: live_import.h.
 * With --table: import_rows.h.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/columba/columba_commands.h"
#include "tools/columba/import_export/import_rows.h"
#include "tools/columba/import_export/import_writing.h"
#include "tools/columba/import_export/live_import.h"
#include "tools/import/chat_options.h"
#include "tools/records/full_export.h"

/* Enough to keep three nodes busy while each waits for its disk. */
#define CALLS_MAX 32u
#define BYTES_MAX (8u << 20)
/* How long a dry run waits for a cluster that may not be running yet. */
#define DRY_RUN_CONNECT_MS 2000u

/* How the file is taken, beside what it is. */
struct import_way {
    int is_dry;
    int is_live;
    int admits_senders;
    int skips_files;
    int replaces;
    char *readers;
    char *overlap;
    char *rate;
    char *devices;
};

/* `words` starts with the one for 1, and ends with NULL. 0: there is no value; -1: it is wrong. */
static int word_find(const char *value, const char *const *words)
{
    for (int i = 0; value && words[i]; i++) {
        if (strcmp(value, words[i]) == 0) {
            return i + 1;
        }
    }
    return value ? -1 : 0;
}

static bool choices_parse(struct import_plan *plan, const struct import_way *way)
{
    const int readers = word_find(way->readers, (const char *[]){"export", "stored", "both", NULL});
    const int overlap = word_find(way->overlap, (const char *[]){"add", "skip", NULL});
    if (readers < 0) {
        tool_wrong(plan->tool, "--readers must be export, stored or both, not '%s'", way->readers);
    } else if (overlap < 0) {
        tool_wrong(plan->tool, "--overlap must be add or skip, not '%s'", way->overlap);
    } else if (way->is_live && (readers > 0 || overlap > 0)) {
        tool_wrong(plan->tool, "--readers and --overlap do not apply with --live");
    } else {
        plan->access.choice = (enum import_readers)readers;
        plan->overlap = (enum import_overlap)overlap;
        return true;
    }
    return false;
}

/* A dry run also works without a cluster, so it asks only one that was named. */
static bool cluster_is_there(struct tool *tool)
{
    enum tool_exit ignored;
    const char *contact = tool->contact ? tool->contact : getenv("COLUMBA_CONTACT");
    if (!(tool_uses_gateway(tool) || contact) || !tool_connect(tool, &ignored)) {
        return false;
    }
    const struct columba_call call = {.timeout_ms = tool->timeout ? 0 : DRY_RUN_CONNECT_MS};
    struct columba_future *future = columba_connect(tool->client, &call);
    const bool is_there = future && columba_future_wait(future) == COLUMBA_ERROR_OK;
    if (future && !is_there) {
        tool_warn(tool, "cannot compare with what is stored: %s",
                  columba_future_error(future)->text);
    }
    columba_future_destroy(future);
    return is_there;
}

static enum tool_exit rows_run(struct tool *tool, struct chat_options *options,
                               const struct import_way *way)
{
    if (way->is_live || way->readers || way->overlap) {
        return tool_wrong(tool, "--live, --readers and --overlap do not apply with --table");
    }
    if (way->is_dry) {
        return import_rows(tool, options, IMPORT_ROWS_DRY_RUN);
    }
    return import_rows(tool, options, way->replaces ? IMPORT_ROWS_REPLACE : IMPORT_ROWS_ADD);
}

static enum tool_exit run(struct import_plan *plan, struct chat_options *options,
                          const struct import_way *way)
{
    enum tool_exit result;
    struct tool *tool = plan->tool;
    struct live_options live = {.admits_senders = way->admits_senders != 0};
    if ((way->rate && !tool_number(tool, "--rate", way->rate, 1, 1000000, &live.rate_per_s)) ||
        (way->devices &&
         !tool_number(tool, "--devices", way->devices, 1, 1000000, &live.devices_max))) {
        return TOOL_USAGE;
    }
    if ((way->rate || way->devices) && !way->is_live) {
        return tool_wrong(tool, "%s applies only with --live", way->rate ? "--rate" : "--devices");
    }
    if (!choices_parse(plan, way)) {
        return TOOL_USAGE;
    }
    if (way->admits_senders && (!way->is_live || way->is_dry || options->membership.others)) {
        return tool_wrong(
            tool, "--all-senders applies only with --live, and without --dry-run or --not-member");
    }
    if (import_rows_applies(options)) {
        return rows_run(tool, options, way);
    }
    if (way->replaces) {
        return tool_wrong(tool, "--replace applies only with --table");
    }
    const bool names_states = options->csv.inbox || options->csv.statuses;
    if (way->is_live && names_states) {
        return tool_wrong(tool, "--inbox and --status do not apply with --live");
    }
    options->csv.is_all_read |= way->is_live;
    if (!way->is_live && !names_states && full_import_applies(tool, options->formats)) {
        if (options->membership.members || options->membership.others) {
            return tool_wrong(tool, "--member and --not-member apply only to WhatsApp exports");
        }
        if (way->readers || way->overlap || options->user_names || options->channel_names) {
            return tool_wrong(
                tool, "--readers, --overlap and the --rename options apply only to chat logs");
        }
        return full_import(tool, tool->arguments[0], way->is_dry);
    }
    options->membership.must_be_certain = !way->admits_senders;
    options->needs_whole_log = way->is_live;
    if (!way->is_live && !way->skips_files) {
        options->files = tool->key_file ? CHAT_FILES_UNSAFE : CHAT_FILES_WANTED;
    }
    if (!chat_options_read(options, tool, tool->arguments[0], &plan->log, &result)) {
        return result;
    }
    if (way->is_live && !way->is_dry) {
        return live_import(tool, &plan->log, &live);
    }
    if (!way->is_dry && !tool_connect(tool, &result)) {
        return result;
    }
    plan->access.tool = tool;
    plan->access.log = &plan->log;
    plan->access.excluded = options->membership.others;
    plan->access.lists_members = way->is_dry;
    plan->report.tool = tool;
    plan->report.log = &plan->log;
    plan->report.is_dry = way->is_dry;
    plan->report.is_compared = !way->is_dry || (!way->is_live && cluster_is_there(tool));
    plan->report.tells_names = way->is_dry || options->makes_names;
    plan->flight =
        (struct flight){.client = tool->client, .calls_max = CALLS_MAX, .bytes_max = BYTES_MAX};
    if (!import_plan_check(plan)) {
        return TOOL_FAILED;
    }
    if (way->is_dry) {
        plan->report.profiles = json_object_size(plan->log.profiles);
        return import_report_print(&plan->report);
    }
    return import_write(plan);
}

enum tool_exit import_command(struct tool *tool, int argc, const char **argv)
{
    struct chat_options options = {0};
    struct import_way way = {0};
    const struct poptOption table[] = {
        CHAT_OPTIONS(&options),
        {"dry-run", 0, POPT_ARG_NONE, &way.is_dry, 0,
         "check FILE and list who could read each conversation, without writing anything", NULL},
        {"readers", 0, POPT_ARG_STRING, &way.readers, 0,
         "members of a stored conversation that has others than FILE: export (remove the rest), "
         "stored (add nobody) or both (default: stop if anybody would gain access)",
         "WHO"},
        {"overlap", 0, POPT_ARG_STRING, &way.overlap, 0,
         "messages that look new but are like stored ones: add or skip (default: stop if many may "
         "be duplicates)",
         "WHAT"},
        {"replace", 0, POPT_ARG_NONE, &way.replaces, 0,
         "with --table: overwrite stored rows that differ from FILE (default: keep them)", NULL},
        {"without-files", 0, POPT_ARG_NONE, &way.skips_files, 0,
         "telegram, whatsapp: upload no files; messages keep the files' names", NULL},
        {"live", 0, POPT_ARG_NONE, &way.is_live, 0,
         "test the cluster: replay the messages now while users' devices connect and disconnect, "
         "then check that each device received what was sent",
         NULL},
        {"all-senders", 0, POPT_ARG_NONE, &way.admits_senders, 0,
         "with --live: make every sender a member, even one who left or was only quoted", NULL},
        {"rate", 0, POPT_ARG_STRING, &way.rate, 0,
         "with --live: messages per second (default: as many as possible)", "N"},
        {"devices", 0, POPT_ARG_STRING, &way.devices, 0,
         "with --live: maximum number of connected users (default: all)", "N"},
        TOOL_BUCKET_OPTION(tool),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    struct import_plan *plan = calloc(1, sizeof(*plan));
    if (!plan) {
        tool_say(tool, "out of memory");
        return TOOL_FAILED;
    }
    if (tool_parse(tool, argc, argv, table, 1, 1, &result)) {
        plan->tool = tool;
        result = run(plan, &options, &way);
        chat_log_clear(&plan->log);
    }
    import_members_clear(&plan->access.members);
    disk_table_clear(&plan->report.readers);
    free(plan);
    free(way.readers);
    free(way.overlap);
    free(way.rate);
    free(way.devices);
    chat_options_clear(&options);
    return result;
}
