/* Listing, measuring and clearing the tables of rows. All state is in the caller's cursor. */
#include "gateway/backend/methods.h"
#include "gateway/methods/call_time.h"

static char *next_output(const char *next)
{
    return next == NULL ? "" : (char *)next;
}

/* NULL: the unnamed partitions. */
static const char *table_input(struct call *call, const char *table, bool is_unnamed)
{
    input_require(call, is_unnamed == (table[0] == '\0'), "table: give either it or `unnamed`");
    return is_unnamed ? NULL : table;
}

static struct columba_future *tables_start(struct call *call, const void *input)
{
    const Columba__V1__ListTablesRequest *request = input;
    return columba_tables(call->client, input_optional(request->cursor), &call->options.call);
}

static void tables_fill(struct call *call, void *output)
{
    Columba__V1__ListTablesResponse *response = output;
    const struct columba_table_page *page = columba_future_tables(call->future);
    response->tables = output_texts(call, page->tables, page->count, &response->n_tables);
    response->next = next_output(page->next);
}

static struct columba_future *partitions_start(struct call *call, const void *input)
{
    const Columba__V1__ListPartitionsRequest *request = input;
    const char *table = table_input(call, request->table, request->unnamed);
    return input_is_valid(call)
               ? columba_partitions(call->client, table, input_optional(request->cursor),
                                    request->limit, &call->options.call)
               : NULL;
}

static void partitions_fill(struct call *call, void *output)
{
    Columba__V1__ListPartitionsResponse *response = output;
    const struct columba_partition_page *page = columba_future_partitions(call->future);
    response->partitions = (Columba__V1__Partition **)output_list(
        call, &columba__v1__partition__descriptor, page->count, &response->n_partitions);
    for (size_t i = 0; i < response->n_partitions; i++) {
        const struct columba_partition *partition = &page->partitions[i];
        response->partitions[i]->id = output_id(call, partition->id);
        if (partition->table != NULL) {
            either_write(call, &response->partitions[i]->base, "partition",
                         slice_of(partition->key, partition->key_bytes));
        }
    }
    response->next = next_output(page->next);
}

static struct columba_future *name_start(struct call *call, const void *input)
{
    const Columba__V1__NamePartitionRequest *request = input;
    const struct slice key = either_read(input, request->partition_key_case);
    return columba_partition_name(call->client, request->table, key.data, key.size,
                                  &call->options.call);
}

static Columba__V1__TableSummary *summary_output(struct call *call)
{
    const struct columba_table_summary *summary = columba_future_table_summary(call->future);
    Columba__V1__TableSummary *out = output_allocate(call, sizeof(*out));
    if (out != NULL) {
        columba__v1__table_summary__init(out);
        out->exists = summary->exists;
        out->partitions = (int64_t)summary->partitions;
        out->rows = (int64_t)summary->rows;
        out->bytes = (int64_t)summary->bytes;
        out->estimated = summary->is_estimate;
    }
    return out;
}

static struct columba_future *stats_start(struct call *call, const void *input)
{
    const Columba__V1__GetTableStatsRequest *request = input;
    const char *table = table_input(call, request->table, request->unnamed);
    return input_is_valid(call)
               ? columba_table_stats(call->client, table, input_optional(request->cursor),
                                     &call->options.call)
               : NULL;
}

static void stats_fill(struct call *call, void *output)
{
    Columba__V1__GetTableStatsResponse *response = output;
    response->summary = summary_output(call);
    response->next = next_output(columba_future_table_summary(call->future)->next);
}

static struct columba_future *clear_start(struct call *call, const void *input)
{
    const Columba__V1__ClearTableRequest *request = input;
    input_require(call, strcmp(request->confirm, request->table) == 0,
                  "confirm: must repeat the table's name, because this cannot be undone");
    if (!input_is_valid(call)) {
        return NULL;
    }
    call_time_forbid_restart(call); /* a second attempt would not count what the first deleted */
    const char *cursor = input_optional(request->cursor);
    return request->drop
               ? columba_table_drop(call->client, request->table, cursor, &call->options.call)
               : columba_table_truncate(call->client, request->table, cursor, &call->options.call);
}

static void clear_fill(struct call *call, void *output)
{
    Columba__V1__ClearTableResponse *response = output;
    response->summary = summary_output(call);
    response->next = next_output(columba_future_table_summary(call->future)->next);
}

const struct method table_methods[] = {
    {.name = "ListTables", .repeat = REPEAT_READ, .start = tables_start, .fill = tables_fill},
    {.name = "ListPartitions",
     .repeat = REPEAT_READ,
     .start = partitions_start,
     .fill = partitions_fill},
    {.name = "NamePartition", .repeat = REPEAT_PERMANENT, .start = name_start},
    {.name = "GetTableStats", .repeat = REPEAT_READ, .start = stats_start, .fill = stats_fill},
    {.name = "ClearTable", .repeat = REPEAT_STAMP, .start = clear_start, .fill = clear_fill},
    {.name = NULL},
};
