/*
 * popt silently keeps the last value of a repeated option. Scripts use that to override a default,
 * so the programs warn instead of failing. It also accepts an empty value, which they reject.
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

/* As the `val` of an option, says that an empty value is meant, such as a title that it removes. */
#define OPTION_MAY_BE_EMPTY 0x100
#define OPTION_EMPTY_PROBLEM "is empty: give it a value, or omit it"

/* The name of the first option with an empty value and without that mark, or NULL. Such a value
 * usually comes from an unset variable, and must not select the option's default. */
const char *empty_option_find(int argc, const char **argv, const struct poptOption *table,
                              unsigned flags);

#endif
