#include "client/runtime/arguments.h"

#include <string.h>

#include "base/assert.h"

#define FIELDS(type, span_kind, pointer, length)                                                   \
    SPAN_OF(span_kind, pointer, length),                                                           \
        .pointer_offset = offsetof(struct columba_##type, pointer),                                \
        .length_offset = offsetof(struct columba_##type, length)
#define ITEMS(type) .item_spans = type##_spans, .item_bytes = sizeof(struct columba_##type)

#define VALUE(type, pointer) FIELDS(type, SPAN_VALUE, pointer, pointer##_bytes)
#define POSITION(type, pointer) FIELDS(type, SPAN_NONEMPTY, pointer, pointer##_bytes)
#define LIST(type, pointer, count) FIELDS(type, SPAN_NONEMPTY, pointer, count)
#define LIST_OF(type, pointer, count, item, count_max)                                             \
    LIST(type, pointer, count), ITEMS(item), .items_max = (count_max)
#define COLUMNS(type, pointer, count) LIST_OF(type, pointer, count, row_column, SIZE_MAX)
#define STRUCT(type, pointer)                                                                      \
    .kind = SPAN_STRUCT, .pointer_offset = offsetof(struct columba_##type, pointer),               \
    ITEMS(pointer), .items_max = 1
#define OR_EMPTY(type) .allows_empty_offset = offsetof(struct columba_##type, allows_empty)
#define END .kind = SPAN_END

/* clang-format off */
static const struct span_rule envelope_spans[] = {{LIST(envelope, mentions, mention_count)}, {END}};
const struct span_rule message_send_spans[] = {
    {VALUE(message_send, body)}, {STRUCT(message_send, envelope)}, {END}};
const struct span_rule message_edit_spans[] = {
    {VALUE(message_edit, body)}, {STRUCT(message_edit, envelope)}, {END}};
const struct span_rule import_message_spans[] = {
    {VALUE(import_message, body)}, {STRUCT(import_message, envelope)}, {END}};
const struct span_rule message_column_spans[] = {{VALUE(message_column, value)}, {END}};

const struct span_rule conversation_new_spans[] = {
    {LIST(conversation_new, members, member_count)}, {END}};
const struct span_rule members_change_spans[] = {{LIST(members_change, members, member_count)}, {END}};
const struct span_rule session_new_spans[] = {{POSITION(session_new, cursor)}, {END}};
const struct span_rule erase_order_spans[] = {{POSITION(erase_order, cursor)}, {END}};
const struct span_rule jwt_claims_spans[] = {{LIST(jwt_claims, audiences, audience_count)}, {END}};
const struct span_rule cas_change_spans[] = {{VALUE(cas_change, value)}, {END}};

/* The row calls reject a key of "" themselves, with a text that suits commands and HTTP too. */
static const struct span_rule row_column_spans[] = {{VALUE(row_column, value)}, {END}};
static const struct span_rule row_change_spans[] = {
    {VALUE(row_change, row)}, {COLUMNS(row_change, columns, column_count)}, {END}};
const struct span_rule row_changes_spans[] = {
    {VALUE(row_changes, partition)},
    {LIST_OF(row_changes, changes, change_count, row_change, COLUMBA_ROW_BATCH_MAX_ROWS)}, {END}};
const struct span_rule row_write_spans[] = {
    {VALUE(row_write, partition)}, {VALUE(row_write, row)},
    {COLUMNS(row_write, columns, column_count), OR_EMPTY(row_write)}, {END}};
const struct span_rule row_condition_spans[] = {
    {COLUMNS(row_condition, has, has_count), OR_EMPTY(row_condition)},
    {COLUMNS(row_condition, lacks, lacks_count), OR_EMPTY(row_condition)}, {END}};
const struct span_rule row_read_spans[] = {
    {VALUE(row_read, partition)}, {VALUE(row_read, row)},
    {LIST(row_read, columns, column_count)}, {END}};
const struct span_rule row_range_spans[] = {
    {VALUE(row_range, partition)}, {POSITION(row_range, cursor)},
    {POSITION(row_range, from), OR_EMPTY(row_range)},
    {POSITION(row_range, to), OR_EMPTY(row_range)},
    {LIST(row_range, columns, column_count), OR_EMPTY(row_range)}, {END}};

static const struct span_rule partition_spans[] = {{VALUE(partition, key)}, {END}};
static const struct span_rule field_spans[] = {{VALUE(field, key)}, {VALUE(field, value)}, {END}};
const struct span_rule record_spans[] = {
    {VALUE(record, key)}, {LIST_OF(record, fields, field_count, field, SIZE_MAX)},
    {STRUCT(record, partition)}, {END}};
/* clang-format on */

/* The tables above have no cycle, and nest three deep. */
/* NOLINTBEGIN(misc-no-recursion) */
static const char *spans_problem(const struct span_rule *spans, const char *owner)
{
    const char *problem = NULL;
    for (const struct span_rule *span = spans; problem == NULL && span->kind != SPAN_END; span++) {
        const void *pointer = NULL;
        memcpy((void *)&pointer, owner + span->pointer_offset, sizeof(pointer));
        size_t length = pointer != NULL ? 1 : 0;
        if (span->kind != SPAN_STRUCT) {
            memcpy(&length, owner + span->length_offset, sizeof(length));
        }
        const bool allows_empty =
            span->allows_empty_offset != 0 && owner[span->allows_empty_offset] != 0;
        problem = allows_empty && length == 0 ? NULL : span_problem(span, pointer, length);
    }
    return problem;
}

const char *span_problem(const struct span_rule *span, const void *pointer, size_t length)
{
    COLUMBA_ASSERT(span->kind != SPAN_END);
    const char *bytes = pointer;
    if (bytes == NULL) {
        return length == 0 ? NULL : span->without_pointer;
    }
    if (length == 0) {
        return span->kind == SPAN_VALUE && bytes[0] == '\0' ? NULL : span->without_length;
    }
    if (span->item_spans == NULL || length > span->items_max) {
        return NULL;
    }
    const char *problem = NULL;
    for (size_t i = 0; problem == NULL && i < length; i++) {
        problem = spans_problem(span->item_spans, bytes + (i * span->item_bytes));
    }
    return problem;
}
/* NOLINTEND(misc-no-recursion) */

const char *arguments_copy(const void *given, void *out, size_t size, const struct span_rule *spans)
{
    size_t said = 0;
    COLUMBA_ASSERT(size >= sizeof(said));
    if (given == NULL) {
        return "the call's arguments are missing (NULL)";
    }
    memcpy(&said, given, sizeof(said));
    if (said != 0 && said != size) {
        return "the call's arguments have a wrong `size`: leave it 0";
    }
    memcpy(out, given, size);
    return spans != NULL ? spans_problem(spans, out) : NULL;
}
