#include "proto/shape.h"

#include "base/limits.h"
#include "proto/fields.h"

_Static_assert(sizeof(struct id) == ID_BYTES, "ids lie in a row without gaps");
_Static_assert(sizeof(struct message_outbox_entry) == 2 * ID_BYTES, "pairs of ids likewise");
_Static_assert(sizeof(enum columba_error) == sizeof(uint32_t), "errors are stored as numbers");

/* `self` is the struct that the table is of: each shape is a function, so that it has a scope. */
#define FIELD_SINGLE(of_kind, name) {.kind = of_kind, .offset = offsetof(self, name)},
#define FIELD_ARRAY(of_kind, name, count, max, element)                                            \
    {.kind = of_kind,                                                                              \
     .offset = offsetof(self, name),                                                               \
     .count_offset = offsetof(self, count),                                                        \
     .element_bytes = sizeof(element),                                                             \
     .count_max = (max)},
#define FIELD_ID(name) FIELD_SINGLE(SHAPE_ID, name)
#define FIELD_NAMED(name) FIELD_SINGLE(SHAPE_NAMED, name)
#define FIELD_BYTES(name) FIELD_SINGLE(SHAPE_BYTES, name)
#define FIELD_U32(name) FIELD_SINGLE(SHAPE_U32, name)
#define FIELD_U64(name) FIELD_SINGLE(SHAPE_U64, name)
#define FIELD_BOOL(name) FIELD_SINGLE(SHAPE_BOOL, name)
#define FIELD_BOOL_AS(name, as) FIELD_SINGLE(SHAPE_BOOL_AS, name)
#define FIELD_ERROR(name) FIELD_SINGLE(SHAPE_ERROR, name)
#define FIELD_FIXED64S(name, count, max) FIELD_ARRAY(SHAPE_FIXED64S, name, count, max, uint64_t)
#define FIELD_IDS(name, count, max, element) FIELD_ARRAY(SHAPE_IDS, name, count, max, element)
#define FIELD_TEXTS(name, count, max) FIELD_ARRAY(SHAPE_TEXTS, name, count, max, struct slice)
#define FIELD_ROWS(name, count, max, of, Row)                                                      \
    {.kind = SHAPE_ROWS,                                                                           \
     .offset = offsetof(self, name),                                                               \
     .count_offset = offsetof(self, count),                                                        \
     .element_bytes = sizeof(struct message_##of),                                                 \
     .count_max = (max),                                                                           \
     .row = shape_##of},
#define FIELD(kind, ...) FIELD_##kind(__VA_ARGS__)

#define DEFINE_SHAPE(Type, TABLE, name)                                                            \
    static const struct shape *shape_##name(void)                                                  \
    {                                                                                              \
        typedef struct message_##name self;                                                        \
        static const struct shape_field fields[] = {TABLE##_FIELDS(FIELD)};                        \
        enum { field_count = sizeof(fields) / sizeof(fields[0]) };                                 \
        static const struct shape shape = {                                                        \
            .fields = fields, .field_count = field_count, .bytes = sizeof(self)};                  \
        _Static_assert((int)field_count <= (int)SHAPE_FIELDS_MAX, "a bit for each field");         \
        return &shape;                                                                             \
    }

CODEC_ROWS(DEFINE_SHAPE)
#define X(NAME, number, member, Type) DEFINE_SHAPE(Type, NAME, member)
MESSAGE_TYPES(X)
#undef X

const struct shape *shape_of_message(uint8_t type)
{
    switch (type) {
#define X(TABLE, number, name, Type)                                                               \
    case MESSAGE_##TABLE:                                                                          \
        return shape_##name();
        MESSAGE_TYPES(X)
#undef X
    default:
        return NULL;
    }
}

const struct shape *shape_of_history_row(void)
{
    return shape_history_row();
}
