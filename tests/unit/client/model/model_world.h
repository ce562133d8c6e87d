/*
 * The world of test_device_model: one whole node with RocksDB and keys, and clients of the shared
 * libcolumba, in one thread and on the clock of stepped_cluster.h. Time passes only when the test
 * says so, and every random byte follows from the seed.
 */
#ifndef COLUMBA_TESTS_UNIT_MODEL_WORLD_H
#define COLUMBA_TESTS_UNIT_MODEL_WORLD_H

#include <stdint.h>

#include "columba.h"

constexpr uint64_t SECOND_MS = 1000;
constexpr uint64_t MINUTE_MS = 60 * SECOND_MS;
/* Of users' logs, in a world with gaps. A node trims nothing in its first minute. */
constexpr uint64_t SHORT_RETENTION_MS = MINUTE_MS;
/* A write of this size is an upload that world_delay_upload holds back. */
constexpr size_t UPLOAD_BYTES = 8000;

void world_open(uint64_t seed, const char *folder, bool has_gaps);
void world_close(void);

/* Adds a line to the story, which is printed if the seed fails. */
[[gnu::format(printf, 1, 2)]] void story_add(const char *format, ...);
/* Ends the seed's process. */
[[noreturn, gnu::format(printf, 1, 2)]] void story_fail(const char *format, ...);

/* A client with the user's own identity; for nullptr, with a service's. */
struct columba_client *world_connect(const char *user);
void world_disconnect(struct columba_client *client);

/* A Unix time as the story prints it. */
double world_story_s(uint64_t unix_ms);
uint64_t world_now_ms(void);
void world_pass(uint64_t duration_ms);
/* Lets time pass until the future is done. The caller still owns it. */
const struct columba_error_info *world_await(struct columba_future *future);
/* The same for a call that must succeed. Destroys the future. */
void world_call(const char *what, struct columba_future *future);

/* The client's next upload stays in the network, and the client stands still from then on. */
void world_delay_upload(struct columba_client *client);
bool world_has_delayed_upload(void);
void world_deliver_upload(void);

void world_back_up(void);
/* As `columbad --restore` does, from the last backup. */
void world_restore(void);

#endif
