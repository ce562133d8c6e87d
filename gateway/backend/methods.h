/* The methods of BackendService, by subject, in tables like those of gateway/methods/methods.h. */
#ifndef COLUMBA_GATEWAY_BACKEND_METHODS_H
#define COLUMBA_GATEWAY_BACKEND_METHODS_H

#include "gateway/methods/fields.h"

extern const struct method row_methods[];
extern const struct method table_methods[];
extern const struct method record_methods[];
extern const struct method account_methods[];
extern const struct method report_methods[];

/* Each key or value is a oneof of a string and bytes. `selected` is its case. Unset: no data. */
struct slice either_read(const ProtobufCMessage *message, unsigned selected);
/* Sets the string field of this name or, for other bytes, the field that follows it. */
void either_write(struct call *call, ProtobufCMessage *message, const char *name,
                  struct slice bytes);

#endif
