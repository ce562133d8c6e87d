/* The application's own data: rows, and compare-and-set values. */
#include "base/assert.h"
#include "gateway/backend/methods.h"
#include "gateway/codec/codec.h"
#include "gateway/methods/call_time.h"

struct slice either_read(const ProtobufCMessage *message, unsigned selected)
{
    if (selected == 0) {
        return slice_of(NULL, 0);
    }
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field(message->descriptor, selected);
    const void *value = (const char *)message + field->offset;
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        return slice_of_text(*(char *const *)value);
    }
    COLUMBA_ASSERT(field->type == PROTOBUF_C_TYPE_BYTES);
    const ProtobufCBinaryData *bytes = value;
    return bytes->len == 0 ? slice_of_text("") : slice_of(bytes->data, bytes->len);
}

void either_write(struct call *call, ProtobufCMessage *message, const char *name,
                  struct slice bytes)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(message->descriptor, name);
    COLUMBA_ASSERT(field[1].type == PROTOBUF_C_TYPE_BYTES && field[1].offset == field->offset);
    void *value = (char *)message + field->offset;
    uint32_t *selected = (void *)((char *)message + field->quantifier_offset);
    if (codec_is_text(bytes)) {
        *selected = field->id;
        *(char **)value = output_copy(call, bytes);
    } else {
        *selected = field[1].id;
        *(ProtobufCBinaryData *)value = (ProtobufCBinaryData){bytes.size, (uint8_t *)bytes.data};
    }
}

static const struct columba_call *options_at(struct call *call, Columba__V1__Consistency level)
{
    call->options.call.consistency = (enum columba_consistency)level;
    return &call->options.call;
}

/* Clients repeat a call after `unavailable`, and would take their own write for a rival's. */
static void write_done(struct call *call)
{
    const struct columba_error_info *error = columba_future_error(call->future);
    if (call->is_conditional && error->outcome_unknown) {
        status_fail(&call->status, STATUS_ABORTED,
                    "the write may have been applied; read before you repeat it: %s", error->text);
        call->status.cause = error->code;
    }
    call_finish(call);
}

static void row_fill(struct call *call, const struct columba_row *row, Columba__V1__Row *out)
{
    either_write(call, &out->base, "row", slice_of(row->row, row->row_bytes));
    out->columns =
        output_list(call, &columba__v1__column__descriptor, row->column_count, &out->n_columns);
    for (size_t i = 0; i < out->n_columns; i++) {
        const struct columba_row_column *column = &row->columns[i];
        out->columns[i]->name = output_text(call, column->name);
        out->columns[i]->rule = (Columba__V1__MergeRule)column->rule;
        out->columns[i]->stamp = (int64_t)column->stamp;
        out->columns[i]->expires_at_ms = (int64_t)column->expires_at_ms;
        either_write(call, &out->columns[i]->base, "text",
                     slice_of(column->value, column->value_bytes));
    }
}

/* NULL: the result has no row. */
static Columba__V1__Row *row_output(struct call *call)
{
    const struct columba_row_page *page = columba_future_rows(call->future);
    Columba__V1__Row *out =
        page == NULL || page->row_count == 0 ? NULL : output_allocate(call, sizeof(*out));
    if (out != NULL) {
        columba__v1__row__init(out);
        row_fill(call, &page->rows[0], out);
    }
    return out;
}

static const struct columba_row_column *columns_read(struct call *call,
                                                     Columba__V1__Column *const *given,
                                                     size_t count)
{
    if (count == 0) {
        return NULL;
    }
    struct columba_row_column *columns =
        arena_allocate_array(&call->gateway->request_arena, count + 1, sizeof(*columns));
    if (columns == NULL) {
        status_no_memory(&call->status);
        return NULL;
    }
    for (size_t i = 0; i < count; i++) {
        const struct slice value = either_read(&given[i]->base, given[i]->value_case);
        columns[i] = (struct columba_row_column){.name = given[i]->name,
                                                 .value = value.data,
                                                 .value_bytes = value.size,
                                                 .rule = (enum columba_rule)given[i]->rule,
                                                 .lifetime_s = given[i]->ttl_seconds};
    }
    return columns;
}

static struct columba_row_condition condition_read(struct call *call,
                                                   const Columba__V1__Condition *given)
{
    struct columba_row_condition condition = {.size = 0};
    call->is_conditional = given != NULL;
    if (given != NULL) {
        call_time_forbid_restart(call);
        condition.presence = (enum columba_row_presence)given->presence;
        condition.has = columns_read(call, given->has, given->n_has);
        condition.has_count = given->n_has;
        condition.lacks = columns_read(call, given->lacks, given->n_lacks);
        condition.lacks_count = given->n_lacks;
    }
    return condition;
}

static struct columba_row_write write_of(struct call *call, const char *table,
                                         struct slice partition, struct slice row, int64_t stamp)
{
    input_require(call, stamp >= 0, "stamp: must not be negative");
    return (struct columba_row_write){.table = table,
                                      .partition = partition.data,
                                      .partition_bytes = partition.size,
                                      .row = row.data,
                                      .row_bytes = row.size,
                                      .stamp = (uint64_t)stamp};
}

static struct columba_future *put_start(struct call *call, const void *input)
{
    const Columba__V1__PutRowRequest *request = input;
    struct columba_row_write write =
        write_of(call, request->table, either_read(input, request->partition_key_case),
                 either_read(input, request->row_key_case), request->stamp);
    write.columns = columns_read(call, request->columns, request->n_columns);
    write.column_count = request->n_columns;
    write.replaces = request->replace;
    const struct columba_row_condition condition = condition_read(call, request->condition);
    const struct columba_call *options = options_at(call, request->consistency);
    if (!input_is_valid(call)) {
        return NULL;
    }
    return call->is_conditional ? columba_row_put_if(call->client, &write, &condition, options)
                                : columba_row_put(call->client, &write, options);
}

static void put_fill(struct call *call, void *output)
{
    Columba__V1__PutRowResponse *response = output;
    response->applied = !call->is_conditional || columba_future_rows(call->future)->was_changed;
    response->row = row_output(call);
    response->stamp = (int64_t)columba_future_stamp(call->future);
}

static struct columba_future *delete_start(struct call *call, const void *input)
{
    const Columba__V1__DeleteRowRequest *request = input;
    struct columba_row_write write =
        write_of(call, request->table, either_read(input, request->partition_key_case),
                 either_read(input, request->row_key_case), request->stamp);
    write.columns = columns_read(call, request->columns, request->n_columns);
    write.column_count = request->n_columns;
    write.for_good = request->permanently;
    input_require(call,
                  request->n_columns > 0 ? !request->all : request->all || request->permanently,
                  "give either `columns`, or set `all` to delete the whole row");
    const struct columba_row_condition condition = condition_read(call, request->condition);
    const struct columba_call *options = options_at(call, request->consistency);
    if (!input_is_valid(call)) {
        return NULL;
    }
    return call->is_conditional ? columba_row_delete_if(call->client, &write, &condition, options)
                                : columba_row_delete(call->client, &write, options);
}

static void delete_fill(struct call *call, void *output)
{
    Columba__V1__DeleteRowResponse *response = output;
    response->applied = !call->is_conditional || columba_future_rows(call->future)->was_changed;
    response->row = row_output(call);
    response->stamp = (int64_t)columba_future_stamp(call->future);
}

static struct columba_future *batch_start(struct call *call, const void *input)
{
    const Columba__V1__WriteRowsRequest *request = input;
    const struct slice partition = either_read(input, request->partition_key_case);
    struct columba_row_change *changes = arena_allocate_array(
        &call->gateway->request_arena, request->n_changes + 1, sizeof(*changes));
    if (changes == NULL) {
        status_no_memory(&call->status);
        return NULL;
    }
    for (size_t i = 0; i < request->n_changes; i++) {
        const Columba__V1__RowChange *given = request->changes[i];
        const struct slice row = either_read(&given->base, given->row_key_case);
        changes[i] = (struct columba_row_change){
            .action = (enum columba_row_action)given->action,
            .row = row.data,
            .row_bytes = row.size,
            .columns = columns_read(call, given->columns, given->n_columns),
            .column_count = given->n_columns};
    }
    const struct columba_row_changes batch = {.table = request->table,
                                              .partition = partition.data,
                                              .partition_bytes = partition.size,
                                              .changes = request->n_changes > 0 ? changes : NULL,
                                              .change_count = request->n_changes,
                                              .stamp = (uint64_t)request->stamp};
    input_require(call, request->stamp >= 0, "stamp: must not be negative");
    return input_is_valid(call)
               ? columba_row_batch(call->client, &batch, options_at(call, request->consistency))
               : NULL;
}

static void batch_fill(struct call *call, void *output)
{
    Columba__V1__WriteRowsResponse *response = output;
    response->stamp = (int64_t)columba_future_stamp(call->future);
}

static struct columba_row_range range_of(const char *table, struct slice partition,
                                         struct slice start, struct slice end)
{
    return (struct columba_row_range){.table = table,
                                      .partition = partition.data,
                                      .partition_bytes = partition.size,
                                      .from = start.data,
                                      .from_bytes = start.size,
                                      .to = end.data,
                                      .to_bytes = end.size};
}

static struct columba_future *delete_range_start(struct call *call, const void *input)
{
    const Columba__V1__DeleteRowsRequest *request = input;
    const struct columba_row_range range = range_of(
        request->table, either_read(input, request->partition_key_case),
        either_read(input, request->start_key_case), either_read(input, request->end_key_case));
    input_require(call, request->all == (range.from == NULL && range.to == NULL),
                  "give either `start`, `end` or both, or set `all` to delete every row");
    return input_is_valid(call) ? columba_row_delete_range(call->client, &range,
                                                           options_at(call, request->consistency))
                                : NULL;
}

static struct columba_future *get_start(struct call *call, const void *input)
{
    const Columba__V1__GetRowRequest *request = input;
    const struct slice partition = either_read(input, request->partition_key_case);
    const struct slice row = either_read(input, request->row_key_case);
    const struct columba_row_read read = {.table = request->table,
                                          .partition = partition.data,
                                          .partition_bytes = partition.size,
                                          .row = row.data,
                                          .row_bytes = row.size,
                                          .columns =
                                              input_names(request->columns, request->n_columns),
                                          .column_count = request->n_columns,
                                          .is_serial = request->serial};
    return columba_row_get(call->client, &read, options_at(call, request->consistency));
}

static void get_fill(struct call *call, void *output)
{
    Columba__V1__GetRowResponse *response = output;
    response->row = row_output(call);
}

static struct columba_future *scan_start(struct call *call, const void *input)
{
    const Columba__V1__ScanRowsRequest *request = input;
    struct columba_row_range range = range_of(
        request->table, either_read(input, request->partition_key_case),
        either_read(input, request->start_key_case), either_read(input, request->end_key_case));
    range.cursor = request->cursor.len > 0 ? request->cursor.data : NULL;
    range.cursor_bytes = request->cursor.len;
    range.backwards = request->backwards;
    range.limit = request->limit;
    range.columns = input_names(request->columns, request->n_columns);
    range.column_count = request->n_columns;
    return columba_row_scan(call->client, &range, options_at(call, request->consistency));
}

static void scan_fill(struct call *call, void *output)
{
    Columba__V1__ScanRowsResponse *response = output;
    const struct columba_row_page *page = columba_future_rows(call->future);
    response->rows =
        output_list(call, &columba__v1__row__descriptor, page->row_count, &response->n_rows);
    for (size_t i = 0; i < response->n_rows; i++) {
        row_fill(call, &page->rows[i], response->rows[i]);
    }
    response->next = (ProtobufCBinaryData){page->next_bytes, (uint8_t *)page->next};
}

static Columba__V1__CasValue *value_output(struct call *call)
{
    const struct columba_cas_value *value = columba_future_cas(call->future);
    Columba__V1__CasValue *out = output_allocate(call, sizeof(*out));
    if (out == NULL) {
        return NULL;
    }
    columba__v1__cas_value__init(out);
    out->revision = (int64_t)value->revision;
    if (value->value != NULL) {
        either_write(call, &out->base, "text", slice_of(value->value, value->value_bytes));
    }
    return out;
}

static struct columba_future *value_start(struct call *call, const void *input)
{
    const Columba__V1__GetValueRequest *request = input;
    return columba_cas_read(call->client, request->name, &call->options.call);
}

static void value_fill(struct call *call, void *output)
{
    Columba__V1__GetValueResponse *response = output;
    response->value = value_output(call);
}

static struct columba_future *cas_start(struct call *call, const void *input)
{
    const Columba__V1__CompareAndSetRequest *request = input;
    const struct slice value = either_read(input, request->value_case);
    const struct columba_cas_change change = {.name = request->name,
                                              .revision = (uint64_t)request->revision,
                                              .value = value.data,
                                              .value_bytes = value.size};
    call->is_conditional = true;
    input_require(call, request->revision >= 0, "revision: must not be negative");
    return input_is_valid(call) ? columba_cas(call->client, &change, &call->options.call) : NULL;
}

static void cas_fill(struct call *call, void *output)
{
    Columba__V1__CompareAndSetResponse *response = output;
    response->applied = columba_future_cas(call->future)->was_changed;
    response->value = value_output(call);
}

const struct method row_methods[] = {
    {.name = "PutRow",
     .repeat = REPEAT_STAMP,
     .start = put_start,
     .fill = put_fill,
     .done = write_done},
    {.name = "DeleteRow",
     .repeat = REPEAT_STAMP,
     .start = delete_start,
     .fill = delete_fill,
     .done = write_done},
    {.name = "DeleteRows", .repeat = REPEAT_STAMP, .start = delete_range_start},
    {.name = "WriteRows", .repeat = REPEAT_STAMP, .start = batch_start, .fill = batch_fill},
    {.name = "GetRow", .repeat = REPEAT_READ, .start = get_start, .fill = get_fill},
    {.name = "ScanRows", .repeat = REPEAT_READ, .start = scan_start, .fill = scan_fill},
    {.name = "GetValue", .repeat = REPEAT_READ, .start = value_start, .fill = value_fill},
    {.name = "CompareAndSet",
     .repeat = REPEAT_REVISION,
     .start = cas_start,
     .fill = cas_fill,
     .done = write_done},
    {.name = NULL},
};
