/* The methods of BackendService, by subject, in tables like those of gateway/methods/methods.h. */
#ifndef COLUMBA_GATEWAY_BACKEND_METHODS_H
#define COLUMBA_GATEWAY_BACKEND_METHODS_H

#include "gateway/methods/fields.h"

extern const struct method row_methods[];
extern const struct method record_methods[];
extern const struct method account_methods[];
extern const struct method report_methods[];

#endif
