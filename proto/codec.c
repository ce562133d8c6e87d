#include "proto/codec.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "proto/shape.h"

/* Protobuf's own. */
enum wire_type {
    WIRE_VARINT = 0,
    WIRE_64BIT = 1,
    WIRE_SIZED = 2,
    WIRE_GROUP = 3,
    WIRE_GROUP_END = 4,
    WIRE_32BIT = 5
};

#define FIELD_NUMBER_MAX ((1u << 29) - 1)
#define TAG_MAX_BYTES 5u
#define VARINT_MAX_BYTES 10u
#define GROUP_DEPTH_MAX 100u /* as protobuf's own parsers */

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "fixed numbers lie as on the wire");

/* The struct of a message's own type: all members of the union lie at one place. */
#define BODY_OFFSET offsetof(struct message, hello)

static uint32_t u32_at(const uint8_t *place)
{
    uint32_t value;
    memcpy(&value, place, sizeof value);
    return value;
}

static uint64_t u64_at(const uint8_t *place)
{
    uint64_t value;
    memcpy(&value, place, sizeof value);
    return value;
}

static struct slice slice_at(const uint8_t *place)
{
    struct slice value;
    memcpy(&value, place, sizeof value);
    return value;
}

static uint8_t *array_at(const uint8_t *place)
{
    uint8_t *value;
    memcpy(&value, place, sizeof value);
    return value;
}

/* --- out -------------------------------------------------------------------------------------
 *
 * From the last byte to the first: so the length of a row is known when it is to be written, in
 * front of it. The same steps count first how much room is needed. */

struct tail {
    uint8_t *end; /* NULL: only counted */
    size_t size;
};

static void put_bytes(struct tail *tail, const void *bytes, size_t size)
{
    tail->size += size;
    if (tail->end != NULL && size > 0) {
        memcpy(tail->end - tail->size, bytes, size);
    }
}

static void put_long_varint(struct tail *tail, uint64_t value)
{
    tail->size += (unsigned)(64 - __builtin_clzll(value) + 6) / 7;
    if (tail->end == NULL) {
        return;
    }
    uint8_t *out = tail->end - tail->size;
    for (; value >= 0x80; value >>= 7) {
        *out++ = (uint8_t)(value | 0x80);
    }
    *out = (uint8_t)value;
}

static inline void put_varint(struct tail *tail, uint64_t value)
{
    if (value >= 0x80) {
        put_long_varint(tail, value);
        return;
    }
    tail->size++; /* nearly every tag and length */
    if (tail->end != NULL) {
        *(tail->end - tail->size) = (uint8_t)value;
    }
}

static void put_tag(struct tail *tail, unsigned number, enum wire_type type)
{
    put_varint(tail, number << 3 | type);
}

static void put_number(struct tail *tail, unsigned number, uint64_t value)
{
    if (value != 0) {
        put_varint(tail, value);
        put_tag(tail, number, WIRE_VARINT);
    }
}

__attribute__((always_inline)) static inline void put_sized(struct tail *tail, unsigned number,
                                                            const void *bytes, size_t size)
{
    put_bytes(tail, bytes, size);
    put_varint(tail, size);
    put_tag(tail, number, WIRE_SIZED);
}

static enum columba_error put_struct(struct tail *tail, const struct shape *shape,
                                     const uint8_t *in);

static void put_history_row(struct tail *tail, const uint8_t *in);

__attribute__((always_inline)) static inline enum columba_error put_rows(
    struct tail *tail, unsigned number, const struct shape_field *field, const uint8_t *rows,
    uint32_t count)
{
    const struct shape *shape = field->row();
    const bool is_history = shape == shape_of_history_row();
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK && count-- > 0) {
        size_t behind = tail->size;
        const uint8_t *row = rows + (size_t)count * field->element_bytes;
        if (is_history) {
            put_history_row(tail, row);
        } else {
            error = put_struct(tail, shape, row);
        }
        put_varint(tail, tail->size - behind);
        put_tag(tail, number, WIRE_SIZED);
    }
    return error;
}

__attribute__((always_inline)) static inline enum columba_error put_array(
    struct tail *tail, unsigned number, const struct shape_field *field, const uint8_t *in)
{
    const uint8_t *elements = array_at(in + field->offset);
    uint32_t count = u32_at(in + field->count_offset);
    if (count > field->count_max) {
        return ERR_TOO_LARGE;
    }
    if (field->kind == SHAPE_ROWS) {
        return put_rows(tail, number, field, elements, count);
    }
    if (field->kind == SHAPE_TEXTS) {
        while (count-- > 0) {
            struct slice text = slice_at(elements + count * sizeof(struct slice));
            put_sized(tail, number, text.data, text.size);
        }
    } else if (count > 0) {
        put_sized(tail, number, elements, (size_t)count * field->element_bytes);
    }
    return COLUMBA_OK;
}

/* Most of what nodes tell each other is ids, so they have a way of their own: in two words, of
 * which the first is without what `mask` lacks. */
__attribute__((always_inline)) static inline void put_id(struct tail *tail, unsigned number,
                                                         const uint8_t *place, uint64_t mask)
{
    const uint64_t first = u64_at(place) & mask;
    const uint64_t second = u64_at(place + sizeof first);
    if ((first | second) == 0) {
        return;
    }
    tail->size += 1 + ID_BYTES;
    if (tail->end != NULL) {
        uint8_t *out = tail->end - tail->size;
        *out = ID_BYTES;
        memcpy(out + 1, &first, sizeof first);
        memcpy(out + 1 + sizeof first, &second, sizeof second);
    }
    put_tag(tail, number, WIRE_SIZED);
}

/* What is zero or empty is left out. */
__attribute__((always_inline)) static inline enum columba_error put_field(
    struct tail *tail, unsigned number, const struct shape_field *field, const uint8_t *in)
{
    const uint8_t *place = in + field->offset;
    struct slice bytes;
    switch ((enum shape_kind)field->kind) {
    case SHAPE_ID:
        put_id(tail, number, place, UINT64_MAX);
        return COLUMBA_OK;
    case SHAPE_NAMED:
        put_id(tail, number, place, ~(UINT64_C(0xffff) << (8 * ID_KEYSPACE_OFFSET)));
        return COLUMBA_OK;
    case SHAPE_BYTES:
        bytes = slice_at(place);
        if (bytes.size > 0) {
            put_sized(tail, number, bytes.data, bytes.size);
        }
        return COLUMBA_OK;
    case SHAPE_U32:
    case SHAPE_ERROR:
        put_number(tail, number, u32_at(place));
        return COLUMBA_OK;
    case SHAPE_U64:
        put_number(tail, number, u64_at(place));
        return COLUMBA_OK;
    case SHAPE_BOOL:
    case SHAPE_BOOL_AS:
        put_number(tail, number, *place);
        return COLUMBA_OK;
    default:
        return put_array(tail, number, field, in);
    }
}

static enum columba_error put_struct(struct tail *tail, const struct shape *shape,
                                     const uint8_t *in)
{
    enum columba_error error = COLUMBA_OK;
    for (unsigned number = shape->field_count; error == COLUMBA_OK && number > 0; number--) {
        error = put_field(tail, number, &shape->fields[number - 1], in);
    }
    return error;
}

/* Most fields that a node encodes are the empty ones of a page's rows. Unrolled over a constant
 * table, each costs a comparison instead of an indirect jump. */
__attribute__((noinline)) static void put_history_row(struct tail *tail, const uint8_t *in)
{
#define FIELD(of_kind, name)                                                                       \
    {.kind = SHAPE_##of_kind, .offset = offsetof(struct message_history_row, name)},
    static const struct shape_field fields[] = {HISTORY_ROW_FIELDS(FIELD)};
#undef FIELD
#pragma GCC unroll 32
    for (unsigned number = sizeof fields / sizeof fields[0]; number > 0; number--) {
        (void)put_field(tail, number, &fields[number - 1], in); /* only arrays can fail */
    }
}

enum columba_error codec_prepare(const struct message *message, struct codec_encoding *out_encoding)
{
    const struct shape *shape = shape_of_message((uint8_t)message->type);
    COLUMBA_ASSERT(shape != NULL);
    struct tail counted = {.end = NULL};
    enum columba_error error = put_struct(&counted, shape, (const uint8_t *)message + BODY_OFFSET);
    if (error == COLUMBA_OK && counted.size > FRAME_PAYLOAD_MAX_BYTES) {
        error = ERR_TOO_LARGE;
    }
    if (error == COLUMBA_OK) {
        *out_encoding = (struct codec_encoding){
            .message = message, .shape = shape, .payload_bytes = counted.size};
    }
    return error;
}

void codec_encode(const struct codec_encoding *encoding, uint64_t request_id, uint64_t clock,
                  uint8_t *out_bytes)
{
    const struct message *message = encoding->message;
    struct tail tail = {.end = out_bytes + FRAME_HEADER_BYTES + encoding->payload_bytes};
    enum columba_error error =
        put_struct(&tail, encoding->shape, (const uint8_t *)message + BODY_OFFSET);
    COLUMBA_ASSERT(error == COLUMBA_OK && tail.size == encoding->payload_bytes);
    struct frame frame = {
        .payload_bytes = (uint32_t)encoding->payload_bytes,
        .type = (uint8_t)message->type,
        .request_id = request_id,
        .clock = clock,
    };
    frame_header_encode(out_bytes, &frame);
}

/* --- in --------------------------------------------------------------------------------------
 *
 * One pass. The elements of an array are counted when the first one comes, so what is too much is
 * refused before there is memory for it. */

struct input {
    const uint8_t *at;
    const uint8_t *end;
};

/* A field as it stands on the wire. */
struct wire_field {
    uint32_t number;
    enum wire_type type;
    uint64_t value;     /* VARINT */
    struct slice bytes; /* SIZED */
};

struct decoding {
    struct arena *arena;
    uint32_t elements; /* fields met so far, known or not */
};

static bool take_varint(struct input *input, unsigned bytes_max, uint64_t *out_value)
{
    if (input->at < input->end && *input->at < 0x80) {
        *out_value = *input->at++;
        return true;
    }
    uint64_t value = 0;
    for (unsigned i = 0; i < bytes_max && input->at < input->end; i++) {
        uint8_t byte = *input->at++;
        value |= (uint64_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80) {
            *out_value = value;
            return true;
        }
    }
    return false;
}

static bool take_bytes(struct input *input, uint64_t size, struct slice *out_bytes)
{
    if ((uint64_t)(input->end - input->at) < size) {
        return false;
    }
    *out_bytes = slice_of(input->at, (size_t)size);
    input->at += size;
    return true;
}

static inline bool take_value(struct input *input, struct wire_field *out_field)
{
    switch (out_field->type) {
    case WIRE_VARINT:
        return take_varint(input, VARINT_MAX_BYTES, &out_field->value);
    case WIRE_64BIT:
        return take_bytes(input, sizeof(uint64_t), &out_field->bytes);
    case WIRE_SIZED:
        return take_varint(input, TAG_MAX_BYTES, &out_field->value) &&
               take_bytes(input, out_field->value, &out_field->bytes);
    case WIRE_32BIT:
        return take_bytes(input, sizeof(uint32_t), &out_field->bytes);
    default:
        return false;
    }
}

static inline bool take_tag(struct input *input, struct wire_field *out_field)
{
    uint64_t tag;
    if (!take_varint(input, TAG_MAX_BYTES, &tag) || tag >> 3 == 0 || tag >> 3 > FIELD_NUMBER_MAX) {
        return false;
    }
    out_field->number = (uint32_t)(tag >> 3);
    out_field->type = (enum wire_type)(tag & 7);
    return true;
}

/* This schema has no groups, but a field that is not known may be one. Returns where the group that
 * has just begun ends; NULL: it does not. */
__attribute__((cold, noinline)) static const uint8_t *group_end(struct input input, uint32_t number)
{
    uint32_t open[GROUP_DEPTH_MAX];
    unsigned depth = 0;
    struct wire_field field;
    open[depth++] = number;
    while (depth > 0) {
        if (!take_tag(&input, &field)) {
            return NULL;
        }
        if (field.type == WIRE_GROUP && depth < GROUP_DEPTH_MAX) {
            open[depth++] = field.number;
        } else if (field.type == WIRE_GROUP_END && field.number == open[depth - 1]) {
            depth--;
        } else if (!take_value(&input, &field)) {
            return NULL;
        }
    }
    return input.at;
}

/* False: this is no field. */
static inline bool take_field(struct input *input, struct wire_field *out_field)
{
    if (!take_tag(input, out_field)) {
        return false;
    }
    if (take_value(input, out_field)) {
        return true;
    }
    input->at = out_field->type == WIRE_GROUP ? group_end(*input, out_field->number) : NULL;
    return input->at != NULL;
}

/* Fields of this number from here on, as far as the decoding can get. */
static uint32_t fields_left(struct input input, uint32_t number)
{
    uint32_t count = 0;
    struct wire_field field;
    for (uint32_t left = FRAME_ELEMENTS_MAX; left > 0 && input.at < input.end; left--) {
        if (!take_field(&input, &field)) {
            break;
        }
        count += field.number == number ? 1 : 0;
    }
    return count;
}

static enum columba_error get_struct(struct decoding *decoding, const struct shape *shape,
                                     struct slice bytes, uint8_t *out);

/* Ids in a row are one bytes field. */
static enum columba_error get_ids(const struct shape_field *field, struct slice bytes, uint8_t *out)
{
    uint32_t count = (uint32_t)(bytes.size / field->element_bytes);
    if (bytes.size % field->element_bytes != 0) {
        return ERR_MALFORMED;
    }
    if (count > field->count_max) {
        return ERR_TOO_LARGE;
    }
    memcpy(out + field->offset, &bytes.data, sizeof bytes.data);
    memcpy(out + field->count_offset, &count, sizeof count);
    return COLUMBA_OK;
}

/* Bytes in the fields of this number from here on, as far as the decoding can get. */
static size_t fixed64_bytes_left(struct input input, uint32_t number)
{
    size_t size = 0;
    struct wire_field field;
    for (uint32_t left = FRAME_ELEMENTS_MAX; left > 0 && input.at < input.end; left--) {
        if (!take_field(&input, &field)) {
            break;
        }
        if (field.number == number && (field.type == WIRE_SIZED || field.type == WIRE_64BIT)) {
            size += field.bytes.size;
        }
    }
    return size;
}

/* A piece of a repeated fixed64: one number, or several packed. They are copied, because on the
 * wire they may lie at any address. */
__attribute__((noinline)) static enum columba_error get_fixed64s(struct decoding *decoding,
                                                                 const struct shape_field *field,
                                                                 uint32_t number,
                                                                 struct slice piece,
                                                                 struct input rest, uint8_t *out)
{
    uint32_t count = u32_at(out + field->count_offset);
    uint8_t *elements = array_at(out + field->offset);
    if (piece.size == 0 || piece.size % sizeof(uint64_t) != 0) {
        return piece.size == 0 ? COLUMBA_OK : ERR_MALFORMED;
    }
    if (count == 0) {
        size_t total = (piece.size + fixed64_bytes_left(rest, number)) / sizeof(uint64_t);
        if (total > field->count_max) {
            return ERR_TOO_LARGE;
        }
        elements = arena_allocate_array(decoding->arena, total, sizeof(uint64_t));
        if (elements == NULL) {
            return ERR_NO_MEMORY;
        }
        memcpy(out + field->offset, &elements, sizeof elements);
    }
    memcpy(elements + count * sizeof(uint64_t), piece.data, piece.size);
    count += (uint32_t)(piece.size / sizeof(uint64_t));
    memcpy(out + field->count_offset, &count, sizeof count);
    return COLUMBA_OK;
}

/* One of an array's elements; `rest` is what stands behind it. */
static enum columba_error get_element(struct decoding *decoding, const struct shape_field *field,
                                      const struct wire_field *wire, struct input rest,
                                      uint8_t *out)
{
    uint32_t count = u32_at(out + field->count_offset);
    uint8_t *elements = array_at(out + field->offset);
    if (count == 0) {
        uint32_t all = 1 + fields_left(rest, wire->number);
        if (all > field->count_max) {
            return ERR_TOO_LARGE;
        }
        elements = arena_allocate_array(decoding->arena, all, field->element_bytes);
        if (elements == NULL) {
            return ERR_NO_MEMORY;
        }
        memcpy(out + field->offset, &elements, sizeof elements);
    }
    uint8_t *element = elements + (size_t)count * field->element_bytes;
    count++;
    memcpy(out + field->count_offset, &count, sizeof count);
    if (field->kind == SHAPE_TEXTS) {
        memcpy(element, &wire->bytes, sizeof wire->bytes);
        return COLUMBA_OK;
    }
    return get_struct(decoding, field->row(), wire->bytes, element);
}

static enum columba_error get_number(const struct shape_field *field, uint64_t value, uint8_t *out)
{
    uint8_t *place = out + field->offset;
    uint32_t low = (uint32_t)value;
    switch ((enum shape_kind)field->kind) {
    case SHAPE_U64:
        memcpy(place, &value, sizeof value);
        break;
    case SHAPE_ERROR:
        low = (uint32_t)error_from_number(low);
        memcpy(place, &low, sizeof low);
        break;
    case SHAPE_U32:
        memcpy(place, &low, sizeof low);
        break;
    default:
        *place = value != 0;
        break;
    }
    return COLUMBA_OK;
}

/* Of a field that comes several times the last one counts. */
static enum columba_error get_single(const struct shape_field *field, const struct wire_field *wire,
                                     uint8_t *out)
{
    if (wire->type == WIRE_VARINT) {
        return get_number(field, wire->value, out);
    }
    if (field->kind == SHAPE_BYTES) {
        memcpy(out + field->offset, &wire->bytes, sizeof wire->bytes);
        return COLUMBA_OK;
    }
    if (field->kind > SHAPE_NAMED) {
        return get_ids(field, wire->bytes, out);
    }
    if (wire->bytes.size != ID_BYTES) {
        memset(out + field->offset, 0, ID_BYTES); /* empty is the same as absent */
        return wire->bytes.size == 0 ? COLUMBA_OK : ERR_MALFORMED;
    }
    memcpy(out + field->offset, wire->bytes.data, ID_BYTES);
    if (field->kind == SHAPE_NAMED) { /* whoever sends it has no say in where it is */
        memset(out + field->offset + ID_KEYSPACE_OFFSET, 0, sizeof(uint16_t));
    }
    return COLUMBA_OK;
}

static enum wire_type wire_type_of(const struct shape_field *field)
{
    bool is_number = field->kind >= SHAPE_U32 && field->kind <= SHAPE_ERROR;
    return is_number ? WIRE_VARINT : WIRE_SIZED;
}

static enum columba_error get_struct(struct decoding *decoding, const struct shape *shape,
                                     struct slice bytes, uint8_t *out)
{
    struct wire_field wire = {0};
    enum columba_error error = COLUMBA_OK;
    memset(out, 0, shape->bytes);
    if (bytes.size == 0) {
        return COLUMBA_OK; /* it may have no pointer */
    }
    struct input input = {.at = bytes.data, .end = bytes.data + bytes.size};
    while (error == COLUMBA_OK && input.at < input.end) {
        if (!take_field(&input, &wire)) {
            return ERR_MALFORMED;
        }
        if (++decoding->elements > FRAME_ELEMENTS_MAX) {
            return ERR_TOO_LARGE;
        }
        if (wire.number > shape->field_count) {
            continue; /* of a later version */
        }
        const struct shape_field *field = &shape->fields[wire.number - 1];
        if (wire.type != wire_type_of(field) &&
            (wire.type != WIRE_64BIT || field->kind != SHAPE_FIXED64S)) {
            return ERR_MALFORMED;
        }
        if (field->kind < SHAPE_FIXED64S || field->kind == SHAPE_IDS) {
            error = get_single(field, &wire, out);
        } else if (field->kind == SHAPE_FIXED64S) {
            error = get_fixed64s(decoding, field, wire.number, wire.bytes, input, out);
        } else {
            error = get_element(decoding, field, &wire, input, out);
        }
    }
    return error;
}

enum columba_error codec_decode(uint8_t type, struct slice payload, struct arena *arena,
                                struct message *out_message)
{
    const struct shape *shape = shape_of_message(type);
    if (shape == NULL) {
        return ERR_NOT_SUPPORTED;
    }
    if (payload.size > FRAME_PAYLOAD_MAX_BYTES) {
        return ERR_TOO_LARGE;
    }
    struct decoding decoding = {.arena = arena};
    struct message message;
    uint8_t *body = (uint8_t *)&message + BODY_OFFSET;
    enum columba_error error = get_struct(&decoding, shape, payload, body);
    if (error == COLUMBA_OK) {
        out_message->type = (enum message_type)type;
        memcpy((uint8_t *)out_message + BODY_OFFSET, body, shape->bytes);
    }
    return error;
}
