/*
 * The blocking client's connections, plain or sealed. With COLUMBA_TEST_SEALED in the environment
 * all nodes of a test have identities, and its clients are operators: what a test says of frames
 * then holds for those that come and go in records.
 */
#ifndef COLUMBA_TESTS_SHELL_SEALED_H
#define COLUMBA_TESTS_SHELL_SEALED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "trust/channel.h"

struct sealed;

bool sealed_is_on(void);
struct identity sealed_node(const char *name);
/* Writes it into the file. */
void sealed_node_make(const char *name, const char *path);

/* The operator that clients are. */
struct identity sealed_tester(void);
/* On a socket that is connected. NULL: the other end did not take part. */
struct sealed *sealed_begin(int socket, const struct identity *identity);
/* The same, of one who remembers; `setup` needs no fresh secret. */
struct sealed *sealed_begin_with(int socket, struct channel_setup setup);
/* The end that was called, which has met nobody. */
struct sealed *sealed_answer(int socket, const struct identity *identity);
enum noise_pattern sealed_pattern(const struct sealed *sealed);
/* What it has sent, as far as the first few hundred bytes go. */
struct slice sealed_recording(const struct sealed *sealed);
void sealed_end(struct sealed *sealed);
void sealed_write(struct sealed *sealed, int socket, const void *bytes, size_t size);
/* What recv would return. */
int sealed_receive(struct sealed *sealed, int socket, void *out, size_t size);

#endif
