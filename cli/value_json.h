/*
 * The keys and values of records (proto/record.h) as JSON, and back to the same bytes. A value
 * that its form cannot express is {"hex": "…"}, which is accepted for every form.
 */
#ifndef COLUMBA_CLI_VALUE_JSON_H
#define COLUMBA_CLI_VALUE_JSON_H

#include <jansson.h>

#include "base/arena.h"
#include "proto/record.h"

/* A decimal string above 2^53, which many JSON readers would round. */
json_t *number_to_json(uint64_t number);
/* An absent number is 0. */
bool number_from_json(const json_t *json, uint64_t *out_number);

/* NULL: no memory. */
json_t *value_to_json(enum record_form form, struct slice value);
/* The bytes are in the arena. False: not of this form, or the arena is full. */
bool value_from_json(enum record_form form, const json_t *json, struct arena *arena,
                     struct slice *out_value);

#endif
