/*
 * columba_row_put, _delete, _get, _scan and their kin: rows of the application's own.
 *
 * A write without a condition is stamped here, once: whoever repeats it, through whichever node,
 * repeats the same one.
 */
#include <stdlib.h>

#include "base/hlc.h"
#include "base/name.h"
#include "client/calls/call_row.h"
#include "proto/sharing.h"
#include "proto/tables/table_name.h"
#include "proto/wide.h"
#include "ring/consistency.h"

_Static_assert((int)COLUMBA_RULE_SET + 1 == WIDE_ELEMENT, "a rule's kind is one more");
_Static_assert((int)COLUMBA_ROW_ABSENT == WIDE_IS_ABSENT, "a presence is the same number");
_Static_assert(COLUMBA_ROW_KEY_MAX_BYTES == WIDE_KEY_MAX_BYTES, "the header tells the limits");
_Static_assert(COLUMBA_ROW_PARTITION_MAX_BYTES == WIDE_PARTITION_MAX_BYTES, "… of partitions,");
_Static_assert(COLUMBA_ROW_COLUMN_NAME_MAX_BYTES == WIDE_NAME_MAX_BYTES, "… of names,");
_Static_assert(COLUMBA_ROW_VALUE_MAX_BYTES == WIDE_VALUE_MAX_BYTES, "… values,");
_Static_assert(COLUMBA_ROW_ELEMENT_MAX_BYTES == WIDE_ELEMENT_MAX_BYTES, "… elements");
_Static_assert(COLUMBA_ROW_MAX_BYTES == WIDE_ROW_MAX_BYTES, "… and rows");

/* ---- where ---- */

/* False: refused. */
static bool bytes_check(struct columba_future *future, const char *what, size_t size, size_t most)
{
    if (size == 0) {
        future_refuse(future, ERR_INVALID, "the %s is empty: it needs at least 1 byte", what);
        return false;
    }
    if (size > most) {
        future_refuse(future, ERR_TOO_LARGE, "the %s has %zu bytes, and the limit is %zu", what,
                      size, most);
        return false;
    }
    return true;
}

/* [table's name][0][partition's key], hashed: a name has no zero byte. `out_name` is set
 * where the nodes check or store it. */
static bool partition_id(struct columba_future *future, const char *table, struct slice partition,
                         struct id *out_id, struct slice *out_name)
{
    struct slice name;
    if (!call_name(future, "table", table, &name) ||
        !bytes_check(future, "partition key", partition.size, COLUMBA_ROW_PARTITION_MAX_BYTES)) {
        return false;
    }
    uint8_t buffer[COLUMBA_NAME_MAX_BYTES + 1 + COLUMBA_ROW_PARTITION_MAX_BYTES];
    struct writer both = writer_of(buffer, sizeof(buffer));
    writer_bytes(&both, name);
    writer_u8(&both, 0);
    writer_bytes(&both, partition);
    const bool is_stored = !table_is_reserved(name);
    name = writer_done(&both);
    *out_id = sharing_id(ID_WIDE, name);
    if (is_stored || sharing_needs_name(out_id)) {
        *out_name = slice_of(call_copy(future, name), name.size);
    }
    return !future->is_done;
}

static const struct id *partition_of_request(const struct message *message)
{
    switch (message->type) {
    case MESSAGE_WIDE_WRITE:
        return &message->wide_write.partition;
    case MESSAGE_WIDE_CHANGE:
        return &message->wide_change.partition;
    case MESSAGE_WIDE_CLEAR:
        return &message->wide_clear.partition;
    default:
        return &message->wide_read.partition;
    }
}

static void row_submit(struct columba_future *future)
{
    struct part *part = &future->first;
    const struct message *message = future->state;
    /* No other node could be asked in its stead. */
    part->request = (struct client_request){
        .node = CLIENT_NODE_ANY, .no_attempt_timeout = message->type == MESSAGE_WIDE_CHANGE};
    part->request.message = *message;
    part->request.may_restamp =
        (message->type == MESSAGE_WIDE_WRITE || message->type == MESSAGE_WIDE_CLEAR) &&
        future->may_restamp;
    call_route(part, PARTITION_WIDE, partition_of_request(message));
    call_submit(future, part);
}

/* ---- writing ---- */

/* False: refused. */
static bool column_check(struct columba_future *future, const struct columba_row_column *column,
                         bool is_removed)
{
    struct slice name;
    if (!call_name(future, "column", column->name, &name)) {
        return false;
    }
    bool is_set = column->rule == COLUMBA_RULE_SET;
    size_t most = is_set ? COLUMBA_ROW_ELEMENT_MAX_BYTES : COLUMBA_ROW_VALUE_MAX_BYTES;
    if (name.size > COLUMBA_ROW_COLUMN_NAME_MAX_BYTES || column->value_bytes > most) {
        bool is_name = name.size > COLUMBA_ROW_COLUMN_NAME_MAX_BYTES;
        future_refuse(future, ERR_TOO_LARGE,
                      "column %.64s…: its %s has %zu bytes, and the limit is %zu", column->name,
                      is_name  ? "name"
                      : is_set ? "element"
                               : "value",
                      is_name ? name.size : column->value_bytes,
                      is_name ? (size_t)COLUMBA_ROW_COLUMN_NAME_MAX_BYTES : most);
        return false;
    }
    const char *problem = NULL;
    if (column->lifetime_s > COLUMBA_LIFETIME_MAX_S) {
        problem = "has a TTL of more than ten years";
    } else if ((int)column->rule < 0 || column->rule > COLUMBA_RULE_SET) {
        problem = "has an unknown merge rule";
    } else if (!is_set && column->rule != COLUMBA_RULE_LAST && is_removed) {
        problem = "cannot be removed under its merge rule: remove the whole row";
    } else if (!is_set && column->rule != COLUMBA_RULE_LAST && column->lifetime_s != 0) {
        problem = "cannot have a TTL under its merge rule";
    }
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "column %s %s", column->name, problem);
    }
    return problem == NULL;
}

static int columns_order(const void *a, const void *b)
{
    return wide_column_compare(a, b);
}

/* In their order, which is how nodes take them. False: refused. */
static bool columns_sort(struct columba_future *future, struct wide_column *columns, size_t count)
{
    qsort(columns, count, sizeof(columns[0]), columns_order);
    for (size_t i = 1; i < count; i++) {
        if (wide_column_compare(&columns[i - 1], &columns[i]) == 0) {
            future_refuse(future, ERR_INVALID, "column %.*s is given twice",
                          (int)columns[i].name.size, (const char *)columns[i].name.data);
            return false;
        }
    }
    return true;
}

static bool columns_encode(struct columba_future *future, const struct wide_column *columns,
                           size_t count, struct slice *out_bytes)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += wide_column_size(&columns[i]);
    }
    if (size > COLUMBA_ROW_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE,
                      "the columns have %zu bytes, and the limit for a row is %d", size,
                      COLUMBA_ROW_MAX_BYTES);
        return false;
    }
    uint8_t *bytes = call_allocate(future, size + 1, 1);
    if (bytes == NULL) {
        return false;
    }
    struct writer writer = writer_of(bytes, size);
    for (size_t i = 0; i < count; i++) {
        wide_column_write(&writer, &columns[i]);
    }
    *out_bytes = writer_done(&writer);
    return true;
}

/* What is meant by columns that are given. */
enum columns_use { COLUMNS_PUT, COLUMNS_REMOVED, COLUMNS_HAD, COLUMNS_LACKED };

/* False: refused. */
static bool columns_take(struct columba_future *future, const struct columba_row_column *given,
                         size_t count, enum columns_use use, struct slice *out_bytes)
{
    const struct wide_column smallest = {.name = slice_of_text("a")};
    if (count > COLUMBA_ROW_MAX_BYTES / wide_column_size(&smallest)) {
        future_refuse(future, ERR_TOO_LARGE, "%zu columns exceed the limit of %d bytes for a row",
                      count, COLUMBA_ROW_MAX_BYTES);
        return false;
    }
    struct wide_column *columns = call_allocate(future, count + 1, sizeof(columns[0]));
    for (size_t i = 0; columns != NULL && i < count; i++) {
        const struct columba_row_column *column = &given[i];
        if (!column_check(future, column, use == COLUMNS_REMOVED)) {
            return false;
        }
        bool has_value =
            use == COLUMNS_PUT || use == COLUMNS_HAD || column->rule == COLUMBA_RULE_SET;
        columns[i] = (struct wide_column){
            .kind = (uint8_t)(column->rule + 1),
            .is_removed = use == COLUMNS_REMOVED,
            .expires_ms = use == COLUMNS_PUT ? column->lifetime_s * UINT64_C(1000) : 0,
            .name = slice_of_text(column->name),
            .value = has_value ? slice_of(column->value, column->value_bytes) : slice_of(NULL, 0),
        };
    }
    return columns != NULL && columns_sort(future, columns, count) &&
           columns_encode(future, columns, count, out_bytes);
}

uint64_t row_stamp_make(const struct columba_future *future)
{
    return future->made_at_ms != 0 ? hlc_of_unix_ms(future->made_at_ms)
                                   : client_write_stamp(future->client->core);
}

void row_write_timed(struct columba_future *future)
{
    struct message_wide_write *write = &((struct message *)future->state)->wide_write;
    write->reports_loss = !write->only_names;
    future->may_restamp = write->reports_loss && write->stamp == 0 && future->made_at_ms == 0;
    write->stamp = write->stamp != 0 ? write->stamp : row_stamp_make(future);
    future->stamp = write->stamp;
    row_submit(future);
}

/* A caller who repeats the call by itself is told a time that leads by twice the call's age.
 * Otherwise a distant one could never get past the writers of a busy row. */
void row_write_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct client_error *error = &part->request.error;
    const uint64_t now_ms = client_unix_ms(future->client->core);
    future->stamp = part->request.message.wide_write.stamp;
    if (error->code == ERR_TOO_LATE && future->made_at_ms != 0 && future->made_at_ms < now_ms) {
        const uint64_t lead_ms = 2 * (now_ms - future->made_at_ms);
        const uint64_t least_ms =
            now_ms + (lead_ms < CLOCK_CLIENT_DRAG_MAX_MS ? lead_ms : CLOCK_CLIENT_DRAG_MAX_MS);
        error->moved_to_ms = error->moved_to_ms > least_ms ? error->moved_to_ms : least_ms;
    }
    call_done_plain(part, answer);
}

bool row_key_check(struct columba_future *future, struct slice key)
{
    return bytes_check(future, "row key", key.size, COLUMBA_ROW_KEY_MAX_BYTES);
}

bool row_columns_encode(struct columba_future *future, const struct columba_row_column *columns,
                        size_t count, bool are_removed, struct slice *out_bytes)
{
    return columns_take(future, columns, count, are_removed ? COLUMNS_REMOVED : COLUMNS_PUT,
                        out_bytes);
}

struct message_wide_write *row_write_begin(struct columba_future *future, const char *table,
                                           struct slice partition)
{
    struct message *message = arena_allocate_zero(&future->arena, sizeof(*message));
    if (message == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    message->type = MESSAGE_WIDE_WRITE;
    future->state = message;
    struct message_wide_write *request = &message->wide_write;
    request->consistency = future->consistency;
    return partition_id(future, table, partition, &request->partition, &request->name) ? request
                                                                                       : NULL;
}

bool row_partition_fill(struct columba_future *future, const struct id *id, struct slice name,
                        struct columba_partition *out_partition)
{
    struct partition_name split;
    *out_partition = (struct columba_partition){.id = id_out(id)};
    if (!partition_name_split(name, &split)) {
        return true;
    }
    const char *copy = call_copy(future, name);
    if (copy != NULL) {
        out_partition->table = copy;
        out_partition->key = copy + split.table.size + 1;
        out_partition->key_bytes = split.key.size;
    }
    return copy != NULL;
}

/* Into future->state. False: refused. */
static bool write_take(struct columba_future *future, const struct columba_row_write *given,
                       bool is_removal)
{
    struct columba_row_write own;
    if (!call_arguments(future, given, &own, sizeof(own))) {
        return false;
    }
    const struct columba_row_write *write = &own;
    struct message_wide_write *request =
        row_write_begin(future, write->table, slice_of(write->partition, write->partition_bytes));
    if (request == NULL || !row_key_check(future, slice_of(write->row, write->row_bytes)) ||
        !columns_take(future, write->columns, write->column_count,
                      is_removal ? COLUMNS_REMOVED : COLUMNS_PUT, &request->columns)) {
        return false;
    }
    bool is_whole = is_removal && write->column_count == 0;
    if (write->replaces && is_removal) {
        future_refuse(future, ERR_INVALID, "`replaces` applies only to a put");
        return false;
    }
    if (write->for_good && !is_whole) {
        future_refuse(future, ERR_INVALID,
                      "a permanent removal covers the whole row: give no columns");
        return false;
    }
    if (!is_removal && write->column_count == 0) {
        future_refuse(future, ERR_INVALID, "there are no columns to put: a row needs at least one");
        return false;
    }
    request->removal = write->for_good               ? WIDE_REMOVES_FOR_GOOD
                       : is_whole || write->replaces ? WIDE_REMOVES_ROW
                                                     : WIDE_REMOVES_NOTHING;
    request->key =
        slice_of(call_copy(future, slice_of(write->row, write->row_bytes)), write->row_bytes);
    request->stamp = write->stamp;
    return request->key.data != NULL;
}

static struct columba_future *row_write(struct columba_client *client,
                                        const struct columba_row_write *write, bool is_removal,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, row_write_done);
    if (call_is_begun(future) && write_take(future, write, is_removal)) {
        call_when_timed(future, row_write_timed);
    }
    return call_end(future);
}

struct columba_future *columba_row_put(struct columba_client *client,
                                       const struct columba_row_write *write,
                                       const struct columba_call *call)
{
    return row_write(client, write, false, call);
}

struct columba_future *columba_row_delete(struct columba_client *client,
                                          const struct columba_row_write *write,
                                          const struct columba_call *call)
{
    return row_write(client, write, true, call);
}

/* ---- reading ---- */

/* False: no memory; the future has failed. */
static bool row_fill(struct columba_future *future, const struct message_wide_row *from,
                     struct columba_row *out_row)
{
    struct reader reader = reader_of(from->columns);
    struct wide_column column;
    size_t count = 0;
    while (wide_column_next(&reader, &column)) {
        count++;
    }
    struct columba_row_column *columns = call_allocate(future, count, sizeof(columns[0]));
    const void *key = columns == NULL ? NULL : call_copy(future, from->key);
    reader = reader_of(from->columns);
    for (size_t i = 0; key != NULL && wide_column_next(&reader, &column); i++) {
        columns[i] = (struct columba_row_column){.name = call_copy(future, column.name),
                                                 .value = call_copy(future, column.value),
                                                 .value_bytes = column.value.size,
                                                 .rule = (enum columba_rule)(column.kind - 1),
                                                 .expires_at_ms = column.expires_ms,
                                                 .stamp = column.stamp};
        if (columns[i].name == NULL || columns[i].value == NULL) {
            return false;
        }
    }
    *out_row = (struct columba_row){
        .row = key, .row_bytes = from->key.size, .columns = columns, .column_count = count};
    return key != NULL;
}

static void page_told(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_wide_page *page = &answer->wide_page;
    struct columba_row *rows = call_allocate(future, page->row_count + 1, sizeof(rows[0]));
    for (uint32_t i = 0; i < page->row_count; i++) {
        if (rows == NULL || !row_fill(future, &page->rows[i], &rows[i])) {
            return;
        }
    }
    const void *next = page->more ? call_copy(future, page->next) : NULL;
    if (rows == NULL || (page->more && next == NULL)) {
        return;
    }
    future->result_kind = RESULT_ROWS;
    future->result.rows = (struct columba_row_page){.rows = rows,
                                                    .row_count = page->row_count,
                                                    .more = page->more,
                                                    .next = next,
                                                    .next_bytes = page->more ? page->next.size : 0,
                                                    .was_changed = page->was_changed};
    future_done(future);
}

/* False: refused. */
static bool names_take(struct columba_future *future, const char *const *names, size_t count,
                       struct slice *out_names)
{
    if (count > COLUMBA_ROW_NAMES_MAX) {
        future_refuse(future, ERR_INVALID, "%zu column names: at most 64 can be requested at once",
                      count);
        return false;
    }
    size_t room = count * (1 + COLUMBA_ROW_COLUMN_NAME_MAX_BYTES);
    uint8_t *bytes = call_allocate(future, room + 1, 1);
    struct writer writer = writer_of(bytes, bytes == NULL ? 0 : room);
    for (size_t i = 0; bytes != NULL && i < count; i++) {
        struct slice name;
        if (!call_name(future, "column", names[i], &name)) {
            return false;
        }
        if (name.size > COLUMBA_ROW_COLUMN_NAME_MAX_BYTES) {
            future_refuse(future, ERR_TOO_LARGE, "the name of a column has at most %d bytes",
                          COLUMBA_ROW_COLUMN_NAME_MAX_BYTES);
            return false;
        }
        writer_sized(&writer, name);
    }
    *out_names = writer_done(&writer);
    return bytes != NULL;
}

/* The key as a bound, or the first one behind it. False: no memory. */
static bool bound_take(struct columba_future *future, struct slice key, bool is_behind,
                       struct slice *out_bound)
{
    const uint8_t *copy = call_copy(future, key); /* with a zero byte behind it */
    *out_bound = slice_of(copy, key.size + (is_behind ? 1 : 0));
    return copy != NULL;
}

/* False: refused. */
static bool cursor_take(struct columba_future *future, const struct columba_row_range *range,
                        struct message_wide_read *request)
{
    struct slice cursor = slice_of(range->cursor, range->cursor_bytes);
    if (range->cursor == NULL) {
        return true;
    }
    if (cursor.size > COLUMBA_ROW_KEY_MAX_BYTES || slice_compare(cursor, request->from) < 0 ||
        (request->to.size > 0 && slice_compare(cursor, request->to) >= 0)) {
        future_refuse(future, ERR_INVALID,
                      "the cursor is outside the range: it belongs to another scan");
        return false;
    }
    return range->backwards ? bound_take(future, cursor, false, &request->to)
                            : bound_take(future, cursor, true, &request->from);
}

/* Empty: no bound. False: refused. */
static bool range_take(struct columba_future *future, const struct columba_row_range *range,
                       struct message_wide_read *request)
{
    struct slice from = slice_of(range->from, range->from_bytes);
    struct slice to = slice_of(range->to, range->to_bytes);
    if (from.size > COLUMBA_ROW_KEY_MAX_BYTES || to.size > COLUMBA_ROW_KEY_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "a row's key has at most %d bytes",
                      COLUMBA_ROW_KEY_MAX_BYTES);
        return false;
    }
    if (range->limit > PAGE_MAX_ROWS) {
        future_refuse(future, ERR_TOO_LARGE, "a page has at most %u rows", PAGE_MAX_ROWS);
        return false;
    }
    if (to.size > 0 && slice_compare(from, to) > 0) {
        future_refuse(future, ERR_INVALID,
                      "the range ends before it begins: `from` must be the smaller key; set "
                      "`backwards` to reverse the order");
        return false;
    }
    return bound_take(future, from, false, &request->from) &&
           bound_take(future, to, false, &request->to) && cursor_take(future, range, request);
}

static struct message *read_begin(struct columba_future *future, const char *table,
                                  struct slice partition)
{
    struct message *message = arena_allocate_zero(&future->arena, sizeof(*message));
    if (message == NULL) {
        future_refuse(future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    message->type = MESSAGE_WIDE_READ;
    message->wide_read.consistency = future->consistency;
    future->state = message;
    struct message_wide_read *read = &message->wide_read;
    return partition_id(future, table, partition, &read->partition, &read->name) ? message : NULL;
}

/* ---- removing a range ---------------------------------------------------------------------------
 */

/* A new timestamp must not cover a write that this client has sent since the call began. */
static void page_submit(struct columba_future *future)
{
    struct message_wide_clear *clear = &((struct message *)future->state)->wide_clear;
    future->may_restamp =
        future->made_at_ms == 0 && client_write_stamp_is_last(future->client->core, clear->stamp);
    clear->reports_loss = future->may_restamp;
    row_submit(future);
}

static void clear_timed(struct columba_future *future)
{
    struct message_wide_clear *clear = &((struct message *)future->state)->wide_clear;
    clear->stamp = row_stamp_make(future);
    future->stamp = clear->stamp;
    page_submit(future);
}

/* A page after the other. The timestamp changes only where a page would have lost. */
static void page_cleared(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct message_wide_clear *clear = &((struct message *)future->state)->wide_clear;
    future->stamp = clear->stamp = part->request.message.wide_clear.stamp;
    if (!call_part_ok(part)) {
        return;
    }
    if (!answer->wide_page.more) {
        future_done(future);
    } else if (bound_take(future, answer->wide_page.next, true, &clear->from)) {
        page_submit(future);
    }
}

struct columba_future *columba_row_delete_range(struct columba_client *client,
                                                const struct columba_row_range *given,
                                                const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, page_cleared);
    struct columba_row_range range;
    if (!call_is_begun(future) || !call_arguments(future, given, &range, sizeof(range))) {
        return call_end(future);
    }
    /* The empty key precedes all others: it may stand for the start, but never for the end. */
    if (range.to != NULL && range.to_bytes == 0) {
        future_refuse(future, ERR_INVALID, "`to` is empty: leave it out to remove up to the end");
        return call_end(future);
    }
    struct message *message =
        read_begin(future, range.table, slice_of(range.partition, range.partition_bytes));
    if (message != NULL &&
        (range.cursor != NULL || range.backwards || range.limit != 0 || range.column_count != 0)) {
        future_refuse(future, ERR_INVALID,
                      "a range removal takes no cursor, direction, limit or columns");
    } else if (message != NULL && range_take(future, &range, &message->wide_read)) {
        const struct message_wide_read read = message->wide_read;
        *message = (struct message){.type = MESSAGE_WIDE_CLEAR,
                                    .wide_clear = {.partition = read.partition,
                                                   .from = read.from,
                                                   .to = read.to,
                                                   .consistency = read.consistency,
                                                   .name = read.name}};
        call_when_timed(future, clear_timed);
    }
    return call_end(future);
}

struct columba_future *columba_row_get(struct columba_client *client,
                                       const struct columba_row_read *given,
                                       const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, page_told);
    struct columba_row_read read;
    if (!call_is_begun(future) || !call_arguments(future, given, &read, sizeof(read))) {
        return call_end(future);
    }
    struct slice key = slice_of(read.row, read.row_bytes);
    struct message *message =
        read_begin(future, read.table, slice_of(read.partition, read.partition_bytes));
    if (message != NULL && bytes_check(future, "row key", key.size, COLUMBA_ROW_KEY_MAX_BYTES) &&
        bound_take(future, key, false, &message->wide_read.from) &&
        bound_take(future, key, true, &message->wide_read.to) &&
        names_take(future, read.columns, read.column_count, &message->wide_read.names)) {
        message->wide_read.limit = 1;
        message->wide_read.consistency = read.is_serial ? CONSISTENCY_SERIAL : future->consistency;
        row_submit(future);
    }
    return call_end(future);
}

struct columba_future *columba_row_scan(struct columba_client *client,
                                        const struct columba_row_range *given,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, page_told);
    struct columba_row_range range;
    if (!call_is_begun(future) || !call_arguments(future, given, &range, sizeof(range))) {
        return call_end(future);
    }
    struct message *message =
        read_begin(future, range.table, slice_of(range.partition, range.partition_bytes));
    if (message != NULL && range_take(future, &range, &message->wide_read) &&
        names_take(future, range.columns, range.column_count, &message->wide_read.names)) {
        message->wide_read.backwards = range.backwards;
        message->wide_read.limit = range.limit;
        row_submit(future);
    }
    return call_end(future);
}

/* ---- on a condition ---- */

/* The write in future->state becomes a change. False: refused. */
static bool condition_take(struct columba_future *future,
                           const struct columba_row_condition *condition)
{
    struct message *message = future->state;
    const struct message_wide_write write = message->wide_write;
    if (write.stamp != 0) {
        future_refuse(future, ERR_INVALID,
                      "a conditional write cannot set a timestamp: it gets one above the row's");
        return false;
    }
    if ((int)condition->presence < 0 || condition->presence > COLUMBA_ROW_ABSENT) {
        future_refuse(future, ERR_INVALID, "the condition has an invalid presence value");
        return false;
    }
    if (condition->presence == COLUMBA_ROW_EITHER && condition->has_count == 0 &&
        condition->lacks_count == 0 && !condition->allows_empty) {
        future_refuse(future, ERR_INVALID,
                      "the condition is empty: say what must hold, or write without a condition");
        return false;
    }
    *message = (struct message){.type = MESSAGE_WIDE_CHANGE,
                                .wide_change = {.partition = write.partition,
                                                .key = write.key,
                                                .columns = write.columns,
                                                .removal = write.removal,
                                                .presence = condition->presence,
                                                .name = write.name,
                                                .shows_named = true}};
    return columns_take(future, condition->has, condition->has_count, COLUMNS_HAD,
                        &message->wide_change.has) &&
           columns_take(future, condition->lacks, condition->lacks_count, COLUMNS_LACKED,
                        &message->wide_change.lacks);
}

static struct columba_future *row_change(struct columba_client *client,
                                         const struct columba_row_write *write,
                                         const struct columba_row_condition *given_condition,
                                         bool is_removal, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, page_told);
    struct columba_row_condition condition;
    if (!call_is_begun(future) ||
        !call_arguments(future, given_condition, &condition, sizeof(condition))) {
        return call_end(future);
    }
    if (write_take(future, write, is_removal) && condition_take(future, &condition)) {
        row_submit(future);
    }
    return call_end(future);
}

struct columba_future *columba_row_put_if(struct columba_client *client,
                                          const struct columba_row_write *write,
                                          const struct columba_row_condition *condition,
                                          const struct columba_call *call)
{
    return row_change(client, write, condition, false, call);
}

struct columba_future *columba_row_delete_if(struct columba_client *client,
                                             const struct columba_row_write *write,
                                             const struct columba_row_condition *condition,
                                             const struct columba_call *call)
{
    return row_change(client, write, condition, true, call);
}
