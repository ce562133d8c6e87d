/*
 * Heap sort: in place, without allocation (the C library's qsort may allocate), never worse than
 * n log n.
 */
#ifndef COLUMBA_BASE_SORT_H
#define COLUMBA_BASE_SORT_H

#include <stddef.h>

#define SORT_ELEMENT_MAX_BYTES 192u

/* Negative, zero or positive, as for memcmp. */
typedef int sort_compare(const void *a, const void *b);

/* Elements of at most so many bytes. Those that compare equal come in any order, but in the same on
 * every machine: the tokens that nodes get depend on it. */
void sort_heap(void *elements, size_t count, size_t element_bytes, sort_compare *compare);

#endif
