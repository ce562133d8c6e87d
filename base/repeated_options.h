/*
 * popt silently keeps the last value of a repeated option. Scripts use that to override a default,
 * so the programs warn instead of failing.
 */
#ifndef COLUMBA_BASE_REPEATED_OPTIONS_H
#define COLUMBA_BASE_REPEATED_OPTIONS_H

#include <popt.h>

/* Without the values, which may be secrets. */
#define REPEATED_OPTION_WARNING "warning: --%s takes one value; only the last one is used"

/* Calls `found` once for each single-valued option that has different values. `table` and `flags`
 * are poptGetContext's; tables nest at most one level. */
void repeated_options_find(int argc, const char **argv, const struct poptOption *table,
                           unsigned flags, void (*found)(void *context, const char *name),
                           void *context);
/* A `found` that warns on standard error. Its context is the program's name. */
void repeated_option_print(void *program, const char *name);

#endif
