/*
 * Shapes: how each message's struct lies in memory and on the wire, made from the tables of fields
 * (fields.h). The codec goes by them in both directions; nothing else knows protobuf's bytes.
 */
#ifndef COLUMBA_PROTO_SHAPE_H
#define COLUMBA_PROTO_SHAPE_H

#include <stddef.h>
#include <stdint.h>

/* As in fields.h. */
enum shape_kind {
    SHAPE_ID,
    SHAPE_NAMED,
    SHAPE_BYTES,
    SHAPE_U32,
    SHAPE_U64,
    SHAPE_BOOL,
    SHAPE_BOOL_AS,
    SHAPE_ERROR,
    SHAPE_FIXED64S,
    SHAPE_IDS,
    SHAPE_TEXTS, /* the first that may come several times */
    SHAPE_ROWS,
};

/* The numbers of fields are their places, counted from 1. */
#define SHAPE_FIELDS_MAX 32u

struct shape;

struct shape_field {
    uint8_t kind;           /* enum shape_kind */
    uint16_t offset;        /* of the member */
    uint16_t count_offset;  /* of an array's count */
    uint16_t element_bytes; /* of an array */
    uint32_t count_max;
    const struct shape *(*row)(void); /* ROWS */
};

struct shape {
    const struct shape_field *fields;
    uint16_t field_count;
    uint16_t bytes; /* of the struct */
};

/* NULL: there is no message of this type. */
const struct shape *shape_of_message(uint8_t type);
const struct shape *shape_of_history_row(void);

#endif
