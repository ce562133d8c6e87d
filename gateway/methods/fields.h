/*
 * Converts between the schema's fields and the library's values. After a failure these functions
 * set the call's status and return a harmless value, so that a method checks once, with
 * input_is_valid. Output needs no check. Results live in the gateway's arenas.
 */
#ifndef COLUMBA_GATEWAY_FIELDS_H
#define COLUMBA_GATEWAY_FIELDS_H

#include "gateway/methods/call.h"

bool input_is_valid(const struct call *call);
/* Fails the call with invalid_argument unless the condition holds. */
void input_require(struct call *call, bool condition, const char *problem);
/* NULL for "". */
const char *input_optional(const char *text);
/* NULL for an empty list, as the library wants it. */
const char *const *input_names(char *const *names, size_t count);
struct columba_id input_id(struct call *call, const char *field, const char *text);
/* NULL for "". */
const struct columba_id *input_optional_id(struct call *call, const char *field, const char *text);
/* The id of the message or change that the key stands for, on every gateway. NULL for "". */
const struct columba_id *input_idempotency_key(struct call *call, const char *text);
/* NULL, which keeps the fields, if there are none and `is_cleared` is false. */
const struct columba_attribute *input_attributes(struct call *call,
                                                 Columba__V1__Attribute *const *fields,
                                                 size_t count, bool is_cleared);

void *output_allocate(struct call *call, size_t size);
/* "" for the zero id. */
char *output_id(struct call *call, struct columba_id id);
/* The bytes and a NUL. */
char *output_copy(struct call *call, struct slice bytes);
/* Native clients can store any bytes; what is not UTF-8 is replaced, so that the page stays
 * readable. */
char *output_text(struct call *call, const char *text);
/* An array of pointers to `count` messages with default values. */
void *output_list(struct call *call, const ProtobufCMessageDescriptor *type, size_t count,
                  size_t *out_count);
char **output_texts(struct call *call, const char *const *texts, size_t count, size_t *out_count);
Columba__V1__Attribute **output_attributes(struct call *call,
                                           const struct columba_attribute *fields,
                                           size_t *out_count);
void output_message_fill(struct call *call, const struct columba_message *message,
                         Columba__V1__Message *out);
/* NULL for NULL. */
Columba__V1__Message *output_message(struct call *call, const struct columba_message *message);

#endif
