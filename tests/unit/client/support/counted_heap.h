/*
 * The blocks that our own code takes from the C library, in a program of one thread: none may be
 * left when it ends, or be written past, and any may be refused. The linker puts counted_heap.c in
 * front of these calls (tools/screen/CMakeLists.txt).
 */
#ifndef COLUMBA_TESTS_UNIT_COUNTED_HEAP_H
#define COLUMBA_TESTS_UNIT_COUNTED_HEAP_H

/* The one that counts it down to 0 is refused. */
extern unsigned heap_blocks_left;

/* 1, and it says so, if some were not given back: for the status of `main`. */
int heap_leaks(void);

#endif
