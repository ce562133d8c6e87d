/*
 * Assertions state what the code relies on; a failed one is our own bug and stops the process in
 * every build. Bad input is never asserted on: it gets an error.
 */
#ifndef COLUMBA_BASE_ASSERT_H
#define COLUMBA_BASE_ASSERT_H

/* Prints expression and place, then aborts. */
__attribute__((noreturn)) void columba_assert_failed(const char *expression, const char *file,
                                                     int line);

#ifdef __wasm__ /* Browsers download every string, and the place identifies the assertion. */
#define COLUMBA_ASSERT(expression)                                                                 \
    ((expression) ? (void)0 : columba_assert_failed("", __FILE__, __LINE__))
#else
#define COLUMBA_ASSERT(expression)                                                                 \
    ((expression) ? (void)0 : columba_assert_failed(#expression, __FILE__, __LINE__))
#endif

#endif
