#include "proto/keyspace.h"

#include <string.h>

#include "proto/shape.h"

/* Where none is named it stays so. */
static void id_enter(uint8_t *place, uint16_t keyspace)
{
    struct id id;
    memcpy(&id, place, sizeof id);
    if (!id_is_zero(&id)) {
        id_keyspace_set(&id, keyspace);
        memcpy(place, &id, sizeof id);
    }
}

/* Rows have no rows of their own in what clients ask. */
static void fields_enter(const struct shape *shape, uint8_t *of, uint16_t keyspace)
{
    for (unsigned i = 0; i < shape->field_count; i++) {
        if (shape->fields[i].kind == SHAPE_NAMED) {
            id_enter(of + shape->fields[i].offset, keyspace);
        }
    }
}

static void rows_enter(const struct shape_field *field, const uint8_t *of, uint16_t keyspace)
{
    uint8_t *rows;
    uint32_t count;
    memcpy(&rows, of + field->offset, sizeof rows);
    memcpy(&count, of + field->count_offset, sizeof count);
    for (uint32_t i = 0; i < count; i++) {
        fields_enter(field->row(), rows + (size_t)i * field->element_bytes, keyspace);
    }
}

void keyspace_enter(struct message *message, uint16_t keyspace)
{
    const struct shape *shape = shape_of_message((uint8_t)message->type);
    uint8_t *body = (uint8_t *)message + offsetof(struct message, hello);
    if (keyspace == 0) {
        return; /* as they are decoded */
    }
    fields_enter(shape, body, keyspace);
    for (unsigned i = 0; i < shape->field_count; i++) {
        if (shape->fields[i].kind == SHAPE_ROWS) {
            rows_enter(&shape->fields[i], body, keyspace);
        }
    }
}
