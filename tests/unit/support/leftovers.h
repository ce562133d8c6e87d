/*
 * A program that has leftovers.c fails at its end if it has left a file or a connection open, or
 * memory that its own code, JSON or YAML have taken. Such memory also begins with nonsense when it
 * is new, and when it was freed. Where there is a sanitizer, memory is left to that.
 */
#ifndef COLUMBA_TESTS_UNIT_LEFTOVERS_H
#define COLUMBA_TESTS_UNIT_LEFTOVERS_H

#define LEFTOVERS_SECRET_BYTES 32u

/* A program may define it: parts of the paths of more libraries whose memory counts, then NULL. */
extern const char *const leftovers_libraries[] __attribute__((weak));

/* The memory that is taken now stays for good. */
void leftovers_accept(void);

/* Looks for a copy of it in what this thread frees from now on; a few at a time. */
void leftovers_secret_add(const void *secret);
/* How often one was found. They are forgotten. */
unsigned leftovers_secrets_found(void);

#endif
