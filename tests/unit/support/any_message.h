/*
 * Messages of any content, made by their shapes. Of what values, the test says that includes this:
 * it defines what stands first here.
 */
#ifndef COLUMBA_TESTS_ANY_MESSAGE_H
#define COLUMBA_TESTS_ANY_MESSAGE_H

#include <string.h>

#include "base/arena.h"
#include "proto/message.h"
#include "proto/shape.h"
#include "rows.h"

static struct id an_id(void);
static uint64_t a_number(void);
static struct slice some_bytes(void);

#define BODY_OFFSET offsetof(struct message, hello)
#define ARRAY_MAX 6u

static struct random chance;
static struct arena arena; /* what messages point to */

static inline uint32_t below(uint32_t bound)
{
    return random_below(&chance, bound);
}

static inline void fill(const struct shape *shape, uint8_t *out);

static inline void array_fill(const struct shape_field *field, uint8_t *out)
{
    uint32_t count = below(1 + (field->count_max < ARRAY_MAX ? field->count_max : ARRAY_MAX));
    uint8_t *elements = arena_allocate_zero(&arena, (count + 1) * (size_t)field->element_bytes);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t *element = elements + i * (size_t)field->element_bytes;
        if (field->kind == SHAPE_ROWS) {
            fill(field->row(), element);
        } else if (field->kind == SHAPE_IDS) {
            for (size_t at = 0; at < field->element_bytes; at += ID_BYTES) {
                struct id id = an_id();
                memcpy(element + at, id.bytes, ID_BYTES);
            }
        } else if (field->kind == SHAPE_TEXTS) {
            struct slice text = some_bytes();
            memcpy(element, &text, sizeof text);
        } else {
            uint64_t number = a_number();
            memcpy(element, &number, sizeof number);
        }
    }
    memcpy(out + field->offset, &elements, sizeof elements);
    memcpy(out + field->count_offset, &count, sizeof count);
}

static inline void field_fill(const struct shape_field *field, uint8_t *out)
{
    uint8_t *place = out + field->offset;
    uint64_t number = a_number();
    uint32_t low = (uint32_t)number;
    struct slice bytes;
    struct id id;
    switch ((enum shape_kind)field->kind) {
    case SHAPE_ID:
    case SHAPE_NAMED:
        id = an_id();
        memcpy(place, &id, sizeof id);
        break;
    case SHAPE_BYTES:
        bytes = some_bytes();
        memcpy(place, &bytes, sizeof bytes);
        break;
    case SHAPE_U64:
        memcpy(place, &number, sizeof number);
        break;
    case SHAPE_U32:
        memcpy(place, &low, sizeof low);
        break;
    case SHAPE_ERROR:
        low = below(30);
        memcpy(place, &low, sizeof low);
        break;
    case SHAPE_BOOL:
    case SHAPE_BOOL_AS:
        *place = below(2) != 0;
        break;
    default:
        array_fill(field, out);
        break;
    }
}

/* Most fields are as nobody set them. */
static inline void fill(const struct shape *shape, uint8_t *out)
{
    uint32_t dense = below(3);
    for (unsigned i = 0; i < shape->field_count; i++) {
        if (below(3) <= dense) {
            field_fill(&shape->fields[i], out);
        }
    }
}

#endif
