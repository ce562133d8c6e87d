/*
 * The check of a program's arguments where they enter the library.
 *
 * An argument struct begins with `size`, which is 0 or the struct's own size. A span is a pointer
 * with its length or count. A program that forgets the length would send, store or check nothing
 * and be told OK, so a span must have both or neither. The exceptions are "" for an empty value,
 * and the spans that their struct's `allows_empty` covers.
 *
 * tests/unit/client/calls/entrance_cases finds every span in the public headers, so the test
 * library_entrance fails for one that is missing here.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H
#define COLUMBA_CLIENT_RUNTIME_ARGUMENTS_H

#include <stddef.h>

#include "columba.h"
#include "client/include/columba_erase.h"
#include "client/include/columba_gateway.h"

enum span_kind {
    SPAN_END,      /* of a struct's spans */
    SPAN_VALUE,    /* bytes that may be "" */
    SPAN_NONEMPTY, /* a list, a bound or a cursor, for which empty would mean absent */
    SPAN_STRUCT,   /* one struct, or NULL; it has no length */
};

struct span_rule {
    enum span_kind kind;
    const char *without_length;
    const char *without_pointer;
    size_t pointer_offset;
    size_t length_offset;
    size_t allows_empty_offset; /* 0: no such field covers it */
    /* Of each item, if the pointer is to structs that have spans. */
    const struct span_rule *item_spans;
    size_t item_bytes;
    size_t items_max; /* the call rejects a greater count, so those items are not read */
};

#define SPAN_OF(span_kind, pointer, length)                                                        \
    .kind = (span_kind),                                                                           \
    .without_length =                                                                              \
        "`" #pointer "` is given, but `" #length "` is 0: give its length, or leave it out",       \
    .without_pointer = "`" #pointer "` is NULL, but `" #length "` is not 0"

/* The structs with spans that calls take directly. The phones' bundle renames only the symbols
 * that a file spells out. */
#define SPANNED_STRUCTS(X)                                                                         \
    X(cas_change, cas_change_spans)                                                                \
    X(conversation_new, conversation_new_spans)                                                    \
    X(erase_order, erase_order_spans)                                                              \
    X(import_message, import_message_spans)                                                        \
    X(jwt_claims, jwt_claims_spans)                                                                \
    X(members_change, members_change_spans)                                                        \
    X(message_column, message_column_spans)                                                        \
    X(message_edit, message_edit_spans)                                                            \
    X(message_send, message_send_spans)                                                            \
    X(record, record_spans)                                                                        \
    X(row_changes, row_changes_spans)                                                              \
    X(row_condition, row_condition_spans)                                                          \
    X(row_range, row_range_spans)                                                                  \
    X(row_read, row_read_spans)                                                                    \
    X(row_write, row_write_spans)                                                                  \
    X(session_new, session_new_spans)

#define SPANS_DECLARE(name, spans) extern const struct span_rule spans[];
SPANNED_STRUCTS(SPANS_DECLARE)
#define SPANS_SELECT(name, spans) struct columba_##name : (spans),
#define SPANS_OF(pointer) _Generic(*(pointer), SPANNED_STRUCTS(SPANS_SELECT) default : NULL)

/* These return NULL, or a static text that says why the arguments are rejected. */
const char *span_problem(const struct span_rule *span, const void *pointer, size_t length);
const char *arguments_copy(const void *given, void *out, size_t size,
                           const struct span_rule *spans);

/* Copies a program's struct of `size` bytes, and checks it. */
#define arguments_take(given, out, size) arguments_copy((given), (out), (size), SPANS_OF(out))
/* Check two parameters of a public function, which the text names. */
#define value_problem(pointer, bytes)                                                              \
    span_problem(&(struct span_rule){SPAN_OF(SPAN_VALUE, pointer, bytes)}, (pointer), (bytes))
#define list_problem(pointer, count, count_max)                                                    \
    span_problem(&(struct span_rule){SPAN_OF(SPAN_NONEMPTY, pointer, count),                       \
                                     .item_spans = SPANS_OF(pointer),                              \
                                     .item_bytes = sizeof(*(pointer)), .items_max = (count_max)},  \
                 (pointer), (count))

#endif
