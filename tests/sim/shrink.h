/*
 * Finds few of a seed's faults with which it still fails: ever smaller stretches of the list are
 * left out, until no single fault can be (Zeller and Hildebrandt's delta debugging, 2002).
 *
 * Each trial is a process of its own, so a failed assertion is a failure like any other.
 */
#ifndef COLUMBA_SIM_SHRINK_H
#define COLUMBA_SIM_SHRINK_H

#include <stdio.h>

#include "tests/sim/faults/fault_list.h"

/* One run with the list. True: it found something. */
typedef bool shrink_trial(const void *context, struct fault_list *list);

/* Runs once with all faults. Ends with shrink_list_destroy. */
struct fault_list *shrink_list_create(shrink_trial *trial, const void *context, bool *out_fails);
void shrink_list_destroy(struct fault_list *list);
/* Leaves out what a list that fails does not need. */
void shrink_run(struct fault_list *list, shrink_trial *trial, const void *context);

/* The faults that are not left out, as "3,17" or "none". */
void shrink_numbers_print(const struct fault_list *list, FILE *file);
/* Leaves out all others. False: that names no faults of the list. */
bool shrink_numbers_keep(struct fault_list *list, const char *numbers);

#endif
