/*
 * How often a random history is played. A build with sanitizers takes 15 to 30 times as long for
 * each, and is there for what they see, which the first fifth of the histories touches as well; the
 * others are played in the released build.
 */
#ifndef COLUMBA_TESTS_UNIT_ROUNDS_H
#define COLUMBA_TESTS_UNIT_ROUNDS_H

#ifdef __has_feature /* clang */
#if __has_feature(address_sanitizer)
#define ROUNDS_DIVISOR 5u
#endif
#elif defined(__SANITIZE_ADDRESS__)
#define ROUNDS_DIVISOR 5u
#endif
#ifndef ROUNDS_DIVISOR
#define ROUNDS_DIVISOR 1u
#endif

#define ROUNDS_OF(count) ((count) / ROUNDS_DIVISOR)

#endif
