#include "bench/rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "bench/report.h"

#define PARTITIONS_DEFAULT 1000u
#define PARTITION_ROWS 60u
#define PAGE_ROWS 50u
#define VALUE_BYTES 240u
#define SECONDS_DEFAULT 10.0
#define WARMUP_S 2.0
#define IN_FLIGHT_DEFAULT 512u
#define KEY_BYTES 32u
/* Only bounds a fill whose requests fail. */
#define FILL_MAX_S 7200.0

struct rows {
    const char *prefix;
    uint64_t partitions;
    uint64_t random;
    uint8_t value[VALUE_BYTES];
};

/* Every row in turn, so that all are there soon. */
static struct columba_future *put(struct load *load, void *context, uint64_t number,
                                  uint32_t *out_kind)
{
    struct rows *rows = context;
    char partition[KEY_BYTES], row[KEY_BYTES];
    uint64_t stamp = random_split(&rows->random);
    memcpy(rows->value, &stamp, sizeof(stamp));
    *out_kind = 0;
    const struct columba_row_column columns[] = {
        {.name = "number", .value = &number, .value_bytes = sizeof(number)},
        {.name = "value", .value = rows->value, .value_bytes = VALUE_BYTES}};
    const int partition_bytes = snprintf(partition, sizeof(partition), "%.16s-%" PRIu64,
                                         rows->prefix, number % rows->partitions);
    const int row_bytes =
        snprintf(row, sizeof(row), "%08" PRIu64, number / rows->partitions % PARTITION_ROWS);
    return columba_row_put(load->client,
                           &(struct columba_row_write){.table = "bench",
                                                       .partition = partition,
                                                       .partition_bytes = (size_t)partition_bytes,
                                                       .row = row,
                                                       .row_bytes = (size_t)row_bytes,
                                                       .columns = columns,
                                                       .column_count = 2},
                           NULL);
}

/* A value that does not compress, so that the data are as large as they seem. */
static struct columba_future *fill(struct load *load, void *context, uint64_t number,
                                   uint32_t *out_kind)
{
    struct rows *rows = context;
    for (size_t at = 0; at < VALUE_BYTES; at += sizeof(uint64_t)) {
        const uint64_t bytes = random_split(&rows->random);
        memcpy(rows->value + at, &bytes, sizeof(bytes));
    }
    return put(load, context, number, out_kind);
}

static struct columba_future *overwrite(struct load *load, void *context, uint64_t number,
                                        uint32_t *out_kind)
{
    struct rows *rows = context;
    (void)number;
    return fill(load, context, random_split(&rows->random), out_kind);
}

static struct columba_future *get(struct load *load, void *context, uint64_t number,
                                  uint32_t *out_kind)
{
    struct rows *rows = context;
    char partition[KEY_BYTES], row[KEY_BYTES];
    (void)number;
    *out_kind = 0;
    const int partition_bytes =
        snprintf(partition, sizeof(partition), "%.16s-%" PRIu64, rows->prefix,
                 random_split(&rows->random) % rows->partitions);
    const int row_bytes =
        snprintf(row, sizeof(row), "%08" PRIu64, random_split(&rows->random) % PARTITION_ROWS);
    return columba_row_get(load->client,
                           &(struct columba_row_read){.table = "bench",
                                                      .partition = partition,
                                                      .partition_bytes = (size_t)partition_bytes,
                                                      .row = row,
                                                      .row_bytes = (size_t)row_bytes},
                           NULL);
}

static struct columba_future *scan(struct load *load, void *context, uint64_t number,
                                   uint32_t *out_kind)
{
    struct rows *rows = context;
    char partition[KEY_BYTES];
    (void)number;
    *out_kind = 0;
    const int partition_bytes =
        snprintf(partition, sizeof(partition), "%.16s-%" PRIu64, rows->prefix,
                 random_split(&rows->random) % rows->partitions);
    return columba_row_scan(load->client,
                            &(struct columba_row_range){.table = "bench",
                                                        .partition = partition,
                                                        .partition_bytes = (size_t)partition_bytes,
                                                        .limit = PAGE_ROWS},
                            NULL);
}

static bool lacks_row(const struct columba_future *future)
{
    return columba_future_rows(future)->row_count != 1;
}

static bool lacks_page(const struct columba_future *future)
{
    return columba_future_rows(future)->row_count != PAGE_ROWS;
}

static const struct part {
    const char *name;
    const char *text;
    load_issue issue;
    bool (*is_empty)(const struct columba_future *future);
} parts[] = {{"put", "rows put", put, NULL},
             {"get", "rows read", get, NULL},
             {"scan", "pages of 50 rows", scan, NULL}};

/* For --only. The others rely on an earlier fill. */
static const struct part single_parts[] = {{"fill", "", fill, NULL},
                                           {"put", "", overwrite, NULL},
                                           {"get", "", get, lacks_row},
                                           {"scan", "", scan, lacks_page}};

static void part_print(const struct part *part, const struct report *report, json_t *all)
{
    json_object_set_new(all, part->name,
                        json_pack("{s:f, s:f, s:f, s:f, s:I}", "ops_per_s", report->ops_per_s,
                                  "p50_us", report->p50_us, "p99_us", report->p99_us,
                                  "node_cpu_us_per_op", report->node_cpu_us_per_op, "errors",
                                  (json_int_t)report->errors));
}

/* Without `all`, it prints a report of its own. False: it failed (said). */
static bool part_run(struct tool *tool, const struct part *part, struct rows *rows,
                     struct load_options options, json_t *all)
{
    struct load *load = calloc(1, sizeof(*load));
    if (!load) {
        tool_say(tool, "out of memory");
        return false;
    }
    *load = (struct load){.client = tool->client,
                          .options = options,
                          .is_empty = part->is_empty,
                          .issue = part->issue,
                          .context = rows,
                          .program = tool->program,
                          .label = part->name};
    bool is_good = load_run(load);
    if (is_good && all == NULL) {
        const struct report report = report_of_load(part->name, load);
        report_print(&report, load, tool->is_json);
        tool->has_printed = true;
        is_good = report.errors == 0;
    } else if (is_good) {
        const struct report report = report_of_load(part->name, load);
        part_print(part, &report, all);
        is_good = report.errors == 0;
        if (!tool->is_json) {
            printf("%-16s %8.0f/s   p50 %.1f ms, p99 %.1f ms, node CPU %.0f µs each, %" PRIu64
                   " errors\n",
                   part->text, report.ops_per_s, report.p50_us / 1e3, report.p99_us / 1e3,
                   report.node_cpu_us_per_op, report.errors);
            fflush(stdout);
        }
    }
    load_clear(load);
    free(load);
    return is_good;
}

static enum tool_exit single_run(struct tool *tool, const char *name, struct rows *rows,
                                 struct load_options options)
{
    enum tool_exit result;
    for (size_t i = 0; i < sizeof(single_parts) / sizeof(single_parts[0]); i++) {
        if (strcmp(single_parts[i].name, name) != 0) {
            continue;
        }
        if (!tool_connect(tool, &result)) {
            return result;
        }
        if (single_parts[i].issue == fill) {
            options.warmup_s = 0;
            options.seconds = FILL_MAX_S;
            options.requests_max = rows->partitions * PARTITION_ROWS;
        }
        return part_run(tool, &single_parts[i], rows, options, NULL) ? TOOL_DONE : TOOL_FAILED;
    }
    return tool_wrong(tool, "--only must be fill, put, get or scan, not '%s'", name);
}

enum tool_exit rows_command(struct tool *tool, int argc, const char **argv)
{
    char *partitions = NULL, *prefix = NULL, *only = NULL;
    struct load_options options = {
        .warmup_s = WARMUP_S, .seconds = SECONDS_DEFAULT, .in_flight_max = IN_FLIGHT_DEFAULT};
    struct rows rows = {.partitions = PARTITIONS_DEFAULT, .random = load_now_us() | 1u};
    const struct poptOption table[] = {
        {"seconds", 0, POPT_ARG_DOUBLE, &options.seconds, 0,
         "seconds for each of put, read and scan (default 10)", "N"},
        {"partitions", 0, POPT_ARG_STRING, &partitions, 0,
         "partitions of 60 rows each (default 1000)", "N"},
        {"prefix", 0, POPT_ARG_STRING, &prefix, 0, "prefix of the partition keys (default rows)",
         "NAME"},
        {"warmup", 0, POPT_ARG_DOUBLE, &options.warmup_s, 0,
         "seconds of warm-up before each (default 2)", "N"},
        {"only", 0, POPT_ARG_STRING, &only, 0,
         "fill: write every row once; put, get or scan: measure that on the filled table", "KIND"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 0, 0, &result)) {
        result = TOOL_USAGE;
        rows.prefix = prefix ? prefix : "rows";
        if (!(options.seconds > 0)) {
            result = tool_wrong(tool, "--seconds must be above 0");
        } else if (!(options.warmup_s >= 0)) {
            result = tool_wrong(tool, "--warmup must not be negative");
        } else if (partitions && !tool_number(tool, "--partitions", partitions, 1, UINT32_MAX,
                                              &rows.partitions)) {
            result = TOOL_USAGE;
        } else if (only) {
            result = single_run(tool, only, &rows, options);
        } else if (tool_connect(tool, &result)) {
            json_t *all = json_pack("{s:s}", "mode", "rows");
            bool is_good = true;
            for (size_t i = 0; is_good && i < sizeof(parts) / sizeof(parts[0]); i++) {
                is_good = part_run(tool, &parts[i], &rows, options, all);
            }
            if (tool->is_json) {
                tool_print_json(tool, all);
            } else {
                json_decref(all);
            }
            result = is_good ? TOOL_DONE : TOOL_FAILED;
        }
    }
    free(partitions);
    free(prefix);
    free(only);
    return result;
}
